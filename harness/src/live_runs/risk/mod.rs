//! Says in sentences what a scenario does to the machines and to other people's jobs.

mod losses;

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use rehearse_job::JobName;
use rehearse_live::attach::{AutoscalingGroup, MachineCapabilities};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{Capability, Target};
use rehearse_scenario::fault::Fault;
use rehearse_scenario::guard::ExistingJobs;
use rehearse_scenario::report::ranges;

pub(super) use self::losses::read_disks;
use super::LeverFault;
use super::reach::{Agents, Hit, Reach};

/// What an agent's settings make it do when it is stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnStop {
    Drains,
    LeavesRaft,
    Unknown,
}

/// Asks each agent for these settings.
pub(super) async fn read_settings(target: &dyn Target) -> Vec<(AgentName, OnStop)> {
    let answers = target.agents().iter().map(async |agent| {
        let api = target.api(&agent.name);
        if api.is_shared() {
            None
        } else {
            api.agent_self_whole().await.ok()
        }
    });
    let mut settings = Vec::new();
    for (agent, answer) in target.agents().iter().zip(join_all(answers).await) {
        let config = &answer.unwrap_or_default()["config"];
        let leaves = config["LeaveOnInt"] == true || config["LeaveOnTerm"] == true;
        if config.is_null() {
            settings.push((agent.name.clone(), OnStop::Unknown));
        }
        if leaves && config["Client"]["Drain"].is_object() {
            settings.push((agent.name.clone(), OnStop::Drains));
        }
        if leaves && agent.role == Role::Server {
            settings.push((agent.name.clone(), OnStop::LeavesRaft));
        }
    }
    settings
}

/// What one scenario would do to the machines and to the other jobs of one live cluster.
pub(super) struct ScenarioRisk<'a> {
    pub(super) reach: Reach,
    pub(super) abilities: &'a MachineCapabilities,
    pub(super) settings: &'a [(AgentName, OnStop)],
    pub(super) others: &'a ExistingJobs,
    /// See [`super::protected::nodes`].
    pub(super) spared: &'a BTreeSet<AgentName>,
    /// See [`read_disks`].
    pub(super) without_sticky_disk: &'a BTreeSet<JobName>,
    /// If the only step stands for a fault of `lever`.
    pub(super) lever: Option<LeverFault>,
    pub(super) can_spare_server: bool,
}

impl ScenarioRisk<'_> {
    /// Returns why a fault does not work on a machine that it may hit.
    pub(super) fn obstacle(&self) -> Option<String> {
        let Agents {
            servers, clients, ..
        } = &self.reach.agents;
        for hit in &self.reach.hits {
            let mut named = hit.on.among.iter();
            if let Some(agent) =
                named.find(|agent| !servers.contains(agent) && !clients.contains(agent))
            {
                return Some(format!(
                    "it needs `{agent}`, which is down, not eligible, or not there"
                ));
            }
            if self.lever.is_some_and(LeverFault::is_by_ec2) {
                continue;
            }
            let needs = hit.fault.needs();
            let for_tasks = hit.keeps_tasks.then_some(Capability::KeepTasks);
            for capability in needs.into_iter().chain(for_tasks) {
                let mut agents = hit.on.among.iter();
                if let Some(why) = agents.find_map(|agent| self.abilities.lacks(agent, capability))
                {
                    return Some(format!("it needs `{}`: {why}", capability.word()));
                }
            }
        }
        None
    }

    /// Returns why the scenario does not run even if it is named.
    pub(super) fn why_forbidden(&self) -> Option<String> {
        let may_be_final = match self.lever {
            Some(LeverFault::Terminate) => true,
            Some(LeverFault::Stop) => self.abilities.why_machines_stay_on.is_some(),
            _ => false,
        };
        if !may_be_final || self.can_spare_server {
            return None;
        }

        let servers = self.agents_where(|_, agent| self.reach.agents.servers.contains(agent));
        let server = servers.first()?;
        Some(format!(
            "without `{server}`, the servers lose their majority, and its machine may never come back"
        ))
    }

    /// Returns why the scenario must be asked for by name, if other people's jobs run here.
    pub(super) fn why_drastic(&self) -> Option<&'static str> {
        if self.others.jobs.is_empty() {
            None
        } else if self.reach.loses_majority {
            Some("loses the majority of the servers")
        } else if self.reach.hits_all_clients() {
            Some("hits all clients")
        } else if !self.stopped_machines().is_empty() {
            Some("stops a machine")
        } else if self
            .groups()
            .values()
            .any(|group| group.follows_balancer != Some(false))
        {
            Some("may make an autoscaling group replace a machine")
        } else if self
            .reach
            .nodes()
            .0
            .iter()
            .any(|node| self.spared.contains(*node))
        {
            Some("may hit a node with their allocations")
        } else if self
            .announced()
            .iter()
            .any(|(_, job)| self.may_lose_a_whole_group(job))
        {
            Some("may stop all instances of one of them")
        } else if self.reach.may_swallow_heartbeats() {
            Some("may cost any node its heartbeats")
        } else {
            None
        }
    }

    pub(super) fn sentences(&self) -> Vec<String> {
        let mut actions = Vec::from_iter(self.reach.hits.iter().map(|hit| self.action(hit)));
        actions.dedup();
        let mut sentences = Vec::new();
        if !actions.is_empty() {
            sentences.push(format!("It {}.", actions.join(", then ")));
        }
        if self.reach.loses_majority {
            sentences.push(
                "The servers lose their majority, so for a while no job can be placed or changed."
                    .to_owned(),
            );
        }
        sentences.extend(self.on_stopped_machines());
        sentences.extend(self.on_settings());
        for (name, group) in self.groups() {
            match group.follows_balancer {
                Some(true) => sentences.push(format!(
                    "The autoscaling group `{name}` uses a load balancer's health check, so it may replace a machine whose agent is down."
                )),
                None => sentences.push(format!(
                    "The health check of the autoscaling group `{name}` could not be read. That of a load balancer may replace the machine."
                )),
                Some(false) => {}
            }
        }
        if !self.others.jobs.is_empty() && !actions.is_empty() {
            sentences.extend(self.on_other_jobs());
        }
        sentences
    }

    /// Returns the agents that may be stopped, and then do this.
    pub(super) fn on_stop(&self, effect: OnStop) -> Vec<&AgentName> {
        self.agents_where(|hit, agent| {
            hit.is_one_of(&[Fault::Stop, Fault::Restart])
                && self.settings.contains(&(agent.clone(), effect))
        })
    }

    fn agents_where(&self, matches: impl Fn(&Hit, &AgentName) -> bool) -> Vec<&AgentName> {
        let Reach { agents, hits, .. } = &self.reach;
        let all = agents.servers.iter().chain(&agents.clients);
        all.filter(|agent| {
            hits.iter()
                .any(|hit| hit.on.among.contains(agent) && matches(hit, agent))
        })
        .collect()
    }

    fn stops_machine(&self, hit: &Hit, agent: &AgentName) -> bool {
        if let Some(lever) = self.lever {
            return lever == LeverFault::Stop;
        }

        match hit.fault {
            Fault::Stop if hit.keeps_tasks && self.reach.agents.nodes.contains(agent) => false,
            Fault::Stop => self.abilities.stops_machine(agent),
            Fault::Restart => !self.abilities.has_service(agent),
            _ => false,
        }
    }

    fn stopped_machines(&self) -> Vec<&AgentName> {
        self.agents_where(|hit, agent| self.stops_machine(hit, agent))
    }

    fn groups(&self) -> BTreeMap<&str, &AutoscalingGroup> {
        let agents = self.agents_where(|_, _| true).into_iter();
        let groups = agents.filter_map(|agent| self.abilities.groups.get(agent));
        groups.map(|group| (group.name.as_str(), group)).collect()
    }

    fn action(&self, hit: &Hit) -> String {
        let agents = &hit.on.words;
        let part = if hit
            .on
            .among
            .iter()
            .any(|agent| self.stops_machine(hit, agent))
        {
            "the machine of"
        } else {
            "the service `nomad` on"
        };
        match hit.fault {
            _ if self.lever == Some(LeverFault::Reboot) => {
                format!("reboots the machine of {agents}")
            }
            _ if self.lever == Some(LeverFault::Terminate) => {
                format!("deletes the machine of {agents}, which cannot be undone")
            }
            Fault::Kill => format!("kills the agent on {agents}"),
            Fault::Pause => format!("freezes the agent on {agents}"),
            Fault::Stop => format!("stops {part} {agents}"),
            Fault::Restart => format!("restarts {part} {agents}"),
            Fault::Isolate | Fault::Partition => {
                format!("blocks the way to the other machines on {agents}")
            }
            Fault::Detach => format!("blocks the way to the servers on {agents}"),
            Fault::Drain => format!("drains {agents}"),
            Fault::Ineligible => format!("keeps new work away from {agents}"),
            _ => format!("injects `{}` into {agents}", hit.fault),
        }
    }

    fn on_stopped_machines(&self) -> Vec<String> {
        let (stopped, agents) = (self.stopped_machines(), &self.reach.agents);
        if stopped.is_empty() {
            return Vec::new();
        }
        let mut sentences = Vec::new();
        let certain = self.agents_where(|hit, agent| {
            self.stops_machine(hit, agent) && hit.on.count >= hit.on.among.len()
        });
        if certain.len() > 1 && certain.len() == agents.servers.len() + agents.clients.len() {
            sentences.push(format!("It stops all {} machines.", certain.len()));
        }
        if self.lever.is_some()
            && let Some(why) = &self.abilities.why_machines_stay_on
        {
            sentences.push(format!("No scenario would stop this machine: {why}."));
        }
        let remedy = if self.abilities.may_tag {
            "run `rehearse heal` on another"
        } else {
            "start it yourself. Other computers cannot heal it without `ec2:CreateTags` and `ec2:DeleteTags`"
        };
        sentences.push(format!(
            "A stopped machine cannot start by itself: if this computer is lost, {remedy}."
        ));
        for (has_store, which) in [(Some(&true), "the"), (None, "any")] {
            let mut erased = stopped.clone();
            erased.retain(|agent| self.abilities.instance_stores.get(*agent) == has_store);
            if !erased.is_empty() {
                sentences.push(format!(
                    "The stop erases {which} instance store of {}.",
                    names(&erased)
                ));
            }
        }
        if self.abilities.may_have_encrypted_volumes {
            sentences.push("If a disk is encrypted with a key of your own, its machine starts again only with `kms:CreateGrant`.".to_owned());
        }
        sentences
    }

    fn on_settings(&self) -> Vec<String> {
        let drains = if self.lever.is_some() {
            "`drain_on_shutdown` empties the node, and it stays ineligible until `nomad node eligibility -enable`"
        } else {
            "`drain_on_shutdown` empties the node and leaves it ineligible. The run makes it eligible again, which Nomad would not"
        };
        let mut sentences = Vec::new();
        for (effect, what) in [
            (OnStop::Drains, drains),
            (
                OnStop::LeavesRaft,
                "`leave_on_interrupt` or `leave_on_terminate` may take the server out of Raft. If too many leave, only `peers.json` brings the cluster back",
            ),
            (
                OnStop::Unknown,
                "the settings could not be read. With `drain_on_shutdown`, a stop would empty the node",
            ),
        ] {
            let agents = self.on_stop(effect);
            if !agents.is_empty() {
                sentences.push(format!("On {}, {what}.", names(&agents)));
            }
        }
        sentences
    }
}

fn names(agents: &[&AgentName]) -> String {
    ranges(agents.iter().map(|agent| agent.as_str()))
}

#[cfg(test)]
mod tests;
