//! How `rehearse up --from` found the configuration of the agents, and what it prints about that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_hcl::value::Cause;
use rehearse_plan::aws::{AwsCluster, PlannedMachine};
use rehearse_plan::lists::{grouped, machine_and_others};

use super::agents::AgentSetup;
use crate::BootableMachine;
use crate::as_written::FinishedBoot;
use crate::machines::made_up_note;
use crate::paths::without_our_paths;

/// What one command concludes from the boots of all machines: how the configuration of each agent was found.
#[derive(Default)]
pub struct BootSummary {
    /// Number of machines whose user data was executed.
    pub(super) executed: usize,
    /// Machines whose user data was not executed, with the reason.
    pub(super) not_executed: Vec<String>,
    /// Notes about the execution, each with its machine.
    pub(super) notes: Vec<(String, String)>,
    /// Values that only AWS knows, and that were made up.
    pub(super) made_up: Vec<Cause>,
    /// Machines whose agents find the servers only through a Consul agent that denies their requests.
    pub(super) denied: Vec<String>,
    /// What configures an agent and does not run here, e.g. Ansible, by the address of its machine.
    pub(super) configured_elsewhere: BTreeMap<String, String>,
    /// The paths of the agents' files that are made up, so that the user data could run.
    pub(super) made_up_files: BTreeSet<String>,
    /// What the user data did, by the addresses of the machines that nothing else sets up.
    pub(super) boots: BTreeMap<String, Arc<FinishedBoot>>,
}

impl BootSummary {
    /// Returns the machines that have an agent, each with the paths and texts of its configuration.
    pub fn agent_files(&self) -> impl Iterator<Item = (String, Vec<(String, String)>)> {
        let all = self
            .boots
            .iter()
            .map(|(address, boot)| (address.clone(), crate::agent_files(&boot.ran)));
        all.filter(|(_, files)| !files.is_empty())
    }

    /// Gives a machine the agent that its user data has set up.
    pub(super) fn take_over(
        &mut self,
        agent: AgentSetup,
        machine: &mut PlannedMachine,
        subject: &BootableMachine,
    ) {
        let name = machine.name.clone();
        machine.booted(&agent.files);
        // A name that AWS chooses does not show which machine it is.
        if let Some(booted) = machine.name.known()
            && booted.contains(&subject.hostname())
        {
            machine.name = name;
        }
        machine.agent.has_consul = agent.has_consul;
        machine.agent.consul_joins = agent.consul_joins;
        if agent.consul_denies && machine.agent.joins().is_empty() {
            self.denied.push(machine.address.clone());
        }
        if agent.is_configured_by_image {
            self.configured_elsewhere
                .insert(machine.address.clone(), "its image".to_owned());
            self.made_up_files
                .extend(agent.files.into_iter().map(|(path, _)| path));
        }
        self.executed += 1;
        let notes = agent.notes.into_iter();
        self.notes
            .extend(notes.map(|note| (machine.address.clone(), note)));
    }

    /// Returns why agents would find no server on AWS because Consul denies their requests. A single server needs no
    /// other one.
    pub(super) fn denied(&self, cluster: &AwsCluster) -> Option<String> {
        let servers = cluster.assumed_servers();
        let mut names = Vec::new();
        for machine in &cluster.machines {
            let is_alone = machine.is_server() && servers < 2;
            if self.denied.contains(&machine.address) && !is_alone {
                names.push(format!("`{}`", machine.address));
            }
        }
        (!names.is_empty()).then(|| {
            format!(
                "Nomad finds its servers through Consul, but Consul denies its requests on {}: its `default_policy` is `deny`, and Nomad has no token",
                names.join(", ")
            )
        })
    }

    /// Returns a line for each fact.
    pub(super) fn lines(self) -> Vec<String> {
        let mut lines = Vec::new();
        if self.executed > 0 {
            lines.extend(made_up_note(&self.made_up));
        }
        let notes = self.notes.into_iter();
        for (note, machines) in grouped(notes.map(|(machine, note)| (note, machine))) {
            let names = machine_and_others(&machines[0], machines.len());
            lines.push(format!("{names}: {note}"));
        }
        lines.extend(self.not_executed);
        Vec::from_iter(lines.iter().map(|line| without_our_paths(line)))
    }
}
