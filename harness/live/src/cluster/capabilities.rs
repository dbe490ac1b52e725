//! Finds out which faults work on each machine, and what else they would cause. It changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Capability;

use super::{LiveMachines, MachineDiscovery, NEED_SSM, capabilities, scripts};
use crate::aws::{Ec2Instance, GROUP_TAG};

const NEED_SERVICE: [Capability; 3] = [Capability::Kill, Capability::Pause, Capability::KeepTasks];

/// Which faults work on the machines of a live cluster, and why others do not.
#[derive(Default)]
pub struct MachineCapabilities {
    /// What works on at least one machine.
    pub(super) capabilities: BTreeSet<Capability>,
    /// For each capability of other live clusters, the agents that lack it here, and why.
    pub(super) lacking: BTreeMap<Capability, BTreeMap<AgentName, String>>,
    /// Why EC2 must not stop the machines.
    pub why_machines_stay_on: Option<String>,
    /// The agents whose machines have no Python; `None` if that is not known.
    pub(super) without_python: Option<Vec<AgentName>>,
    /// Whether each machine has an instance store, where that is known.
    pub instance_stores: BTreeMap<AgentName, bool>,
    /// Also if the volumes could not be read.
    pub may_have_encrypted_volumes: bool,
    /// Whether a stopped machine is known to get the tag by which other computers heal it.
    pub may_tag: bool,
    /// The autoscaling group of each machine that has one.
    pub groups: BTreeMap<AgentName, AutoscalingGroup>,
}

/// An autoscaling group.
pub struct AutoscalingGroup {
    pub name: String,
    /// Whether it replaces a machine that fails a load balancer's check, if that is known.
    pub follows_balancer: Option<bool>,
}

impl MachineCapabilities {
    /// Returns what works if the machines are like those of `terraform/`.
    pub(super) fn assumed(machines: &LiveMachines, without_scripts: Option<String>) -> Self {
        let mut abilities = Self {
            capabilities: capabilities(without_scripts.is_none()),
            ..Self::default()
        };
        if let Some(why) = without_scripts {
            for agent in &machines.attachment().agents {
                abilities.remove(&agent.name, &NEED_SSM, &why);
            }
        }
        abilities
    }

    pub(super) async fn inspect(machines: &LiveMachines, discovery: &MachineDiscovery) -> Self {
        let mut abilities = Self::assumed(machines, None);
        abilities.capabilities.insert(Capability::KeepTasks);
        let agents = machines.attachment().agents.iter();
        let all: Vec<_> = agents
            .filter_map(|agent| Some((&agent.name, discovery.instance(&agent.name)?)))
            .collect();
        abilities.ask_aws(machines, &all).await;
        abilities.ask_machines(machines, &all).await;
        for (agent, _) in &all {
            if let Some(jump_host) = &machines.shell().jump_host {
                let why = format!("`ssh` reaches the other machines through `{jump_host}`");
                abilities.remove(agent, &[Capability::Isolate], &why);
                abilities.why_machines_stay_on = Some(why);
            }
            if let Some(why) = abilities.why_machines_stay_on.clone()
                && !abilities.has_service(agent)
            {
                abilities.remove(agent, &[Capability::StopStart], &why);
            }
        }
        for (capability, agents) in &abilities.lacking {
            if agents.len() == all.len() {
                abilities.capabilities.remove(capability);
            }
        }
        abilities
    }

    /// Returns why something does not work on an agent's machine.
    pub fn lacks(&self, agent: &AgentName, capability: Capability) -> Option<&String> {
        self.lacking.get(&capability)?.get(agent)
    }

    /// Returns whether an agent can be stopped without its machine.
    pub fn has_service(&self, agent: &AgentName) -> bool {
        self.capabilities.contains(&Capability::KeepTasks)
            && self.lacks(agent, Capability::KeepTasks).is_none()
    }

    /// Returns whether the fault `stop` stops an agent's whole machine.
    pub fn stops_machine(&self, agent: &AgentName) -> bool {
        self.why_machines_stay_on.is_none() || !self.has_service(agent)
    }

    async fn ask_machines(&mut self, machines: &LiveMachines, all: &[(&AgentName, &Ec2Instance)]) {
        let mut failed = machines.shell().unreached.clone();
        let (agents, reached): (Vec<_>, Vec<_>) = all
            .iter()
            .copied()
            .filter(|(agent, _)| !failed.contains_key(agent))
            .unzip();
        let mut without_python = Vec::new();
        for (agent, output) in agents
            .into_iter()
            .zip(machines.read_all(&reached, scripts::INSPECT).await)
        {
            let words: Vec<&str> = match &output {
                Ok(output) => output.lines().collect(),
                Err(error) => {
                    failed.insert(
                        agent.clone(),
                        format!("no script runs as root on `{agent}`: {error}"),
                    );
                    continue;
                }
            };
            if !words.contains(&"python") {
                without_python.push(agent.clone());
            }
            if !words.contains(&"agent") {
                let why = format!(
                    "on `{agent}`, the agent is not a process of the systemd service `nomad`"
                );
                self.remove(agent, &NEED_SERVICE, &why);
            }
            if !words.contains(&"enabled") {
                self.why_machines_stay_on = Some(format!(
                    "the service `nomad` is not enabled on `{agent}`, so it would not start after a boot"
                ));
            }
        }
        for (agent, why) in &failed {
            self.remove(agent, &NEED_SSM, why);
            self.remove(agent, &NEED_SERVICE, why);
        }
        self.without_python = failed.is_empty().then_some(without_python);
    }

    async fn ask_aws(&mut self, machines: &LiveMachines, all: &[(&AgentName, &Ec2Instance)]) {
        let (aws, ids) = (machines.aws(), machines.attachment().instance_ids());
        let groups = all
            .iter()
            .filter_map(|(_, machine)| machine.tags.get(GROUP_TAG));
        let checks = aws
            .health_checks(groups.map(String::as_str).collect())
            .await;
        let types = all
            .iter()
            .map(|(_, machine)| machine.instance_type.as_str());
        let stores = aws.instance_stores(types.collect()).await;
        for &(agent, machine) in all {
            if let Some(has_store) = stores.get(&machine.instance_type) {
                self.instance_stores
                    .insert(agent.clone(), has_store.eq_ignore_ascii_case("true"));
            }
            if let Some(name) = machine.tags.get(GROUP_TAG).cloned() {
                let follows_balancer = checks.get(&name).map(|checks| {
                    checks
                        .split(',')
                        .any(|check| ["ELB", "VPC_LATTICE"].contains(&check.trim()))
                });
                self.groups.insert(
                    agent.clone(),
                    AutoscalingGroup {
                        name,
                        follows_balancer,
                    },
                );
            }
        }
        self.may_have_encrypted_volumes = !aws.has_only_plain_volumes(&ids).await;
        self.why_machines_stay_on =
            if let Some(AutoscalingGroup { name, .. }) = self.groups.values().next() {
                Some(format!(
                    "the autoscaling group `{name}` would terminate a stopped machine"
                ))
            } else if aws.may_have_spot_instance(&ids).await {
                Some("a spot instance may not start again".to_owned())
            } else {
                let refusal = aws.may_stop_and_start(&ids).await.err();
                refusal.map(|error| error.to_string())
            };
        self.may_tag = self.why_machines_stay_on.is_none() && aws.may_tag(&ids).await.is_ok();
    }

    fn remove(&mut self, agent: &AgentName, capabilities: &[Capability], why: &str) {
        for capability in capabilities {
            let agents = self.lacking.entry(*capability).or_default();
            agents.insert(agent.clone(), why.to_owned());
        }
    }
}
