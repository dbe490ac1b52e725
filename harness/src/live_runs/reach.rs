//! Works out from a scenario's steps which agents it may hit, and how many at once. It asks nothing itself.

use std::collections::BTreeSet;

use rehearse_nomad::spec::{AgentName, Role};
use rehearse_scenario::fault::Fault;
use rehearse_scenario::pick::{AgentSelector, ClusterLocations};
use rehearse_scenario::report::ranges;
use rehearse_scenario::step::{ForEach, Heal, InRegion, Parallel, Step};

/// The agents of a cluster.
#[derive(Default)]
pub(super) struct Agents {
    pub(super) servers: Vec<AgentName>,
    pub(super) clients: Vec<AgentName>,
    /// Also servers may have nodes.
    pub(super) nodes: Vec<AgentName>,
    /// Where the run's own jobs may be placed.
    pub(super) own_nodes: Vec<AgentName>,
    /// A step that may choose any client takes one of these only if there is no other.
    pub(super) avoided: BTreeSet<AgentName>,
    /// Empty unless a step chooses by them.
    pub(super) locations: ClusterLocations,
}

impl Agents {
    fn preferred(&self, among: &[AgentName]) -> Vec<AgentName> {
        let mut free = among.to_vec();
        free.retain(|agent| !self.avoided.contains(agent));
        if free.is_empty() {
            among.to_vec()
        } else {
            free
        }
    }
}

/// So many of these agents. Which ones may show only during the run.
#[derive(Clone, Default)]
pub(super) struct Choice {
    pub(super) among: Vec<AgentName>,
    pub(super) count: usize,
    pub(super) words: String,
    /// The same for faults that hit the same agents.
    number: usize,
    /// Whether they are hit one after the other.
    is_in_turn: bool,
    is_leader: bool,
}

#[derive(Clone)]
pub(super) struct Hit {
    pub(super) fault: Fault,
    pub(super) on: Choice,
    /// Whether a `stop` is only for the agent.
    pub(super) keeps_tasks: bool,
}

impl Hit {
    pub(super) fn is_one_of(&self, faults: &[Fault]) -> bool {
        faults.contains(&self.fault)
    }

    pub(super) fn is_about_node(&self) -> bool {
        self.fault.is_of_node()
    }
}

#[derive(Default)]
pub(super) struct Reach {
    pub(super) agents: Agents,
    pub(super) hits: Vec<Hit>,
    pub(super) loses_majority: bool,
    active: Vec<Hit>,
    last: Choice,
    each: Choice,
    choices: usize,
}

impl Reach {
    pub(super) fn of(steps: &[Step], agents: Agents) -> Self {
        let mut reach = Self {
            agents,
            ..Self::default()
        };
        reach.follow_in_order(steps);
        reach
    }

    /// Returns the nodes whose allocations may stop or move, and how many of these nodes at most.
    pub(super) fn nodes(&self) -> (BTreeSet<&AgentName>, usize) {
        let hits = self
            .hits
            .iter()
            .filter(|hit| hit.fault != Fault::Ineligible);
        let mut nodes: BTreeSet<_> = hits.clone().flat_map(|hit| &hit.on.among).collect();
        nodes.retain(|agent| self.agents.nodes.contains(agent));
        let count = count(hits, &self.agents.nodes, true).min(nodes.len());
        (nodes, count)
    }

    /// Returns whether a server may leave heartbeats unanswered while their timers run. A new leader starts them again.
    pub(super) fn may_swallow_heartbeats(&self) -> bool {
        self.hits.iter().any(|hit| {
            hit.is_one_of(&[Fault::Pause, Fault::Isolate, Fault::Partition])
                && hit
                    .on
                    .among
                    .iter()
                    .any(|agent| self.agents.servers.contains(agent))
                && (!hit.on.is_leader || self.loses_majority)
        })
    }

    pub(super) fn hits_all_clients(&self) -> bool {
        let nodes = &self.agents.nodes;
        !nodes.is_empty() && count(self.hits.iter(), nodes, true) >= nodes.len()
    }

    fn follow_in_order(&mut self, steps: &[Step]) {
        for step in steps {
            self.follow(step);
            self.active.retain(|hit| hit.fault != Fault::Restart);
        }
    }

    fn follow(&mut self, step: &Step) {
        let fault = match step {
            Step::Parallel(Parallel { steps }) => {
                return steps.iter().for_each(|step| self.follow(step));
            }
            Step::ForEach(ForEach { agents, steps }) => return self.follow_for_each(agents, steps),
            Step::InRegion(InRegion { steps, .. }) => return self.follow_in_order(steps),
            // Only the faults of servers are followed to their end.
            Step::Heal(Heal {
                of: Some(Role::Client),
                ..
            }) => None,
            Step::Heal(Heal { fault, .. }) => return self.active.retain(|hit| hit.fault != *fault),
            Step::Restart(_) => Some(Fault::Restart),
            Step::Drain(_) => Some(Fault::Drain),
            _ => step.injected(),
        };
        let on = step.agents().map(|pick| self.choose(&pick));
        let keeps_tasks = match step {
            Step::Inject(inject) => inject.stop.keep_tasks,
            Step::Restart(restart) => restart.stop.keep_tasks,
            _ => false,
        };
        if let Some((fault, on)) = fault.zip(on) {
            let hit = Hit {
                fault,
                on,
                keeps_tasks,
            };
            self.hits.push(hit.clone());
            if !hit.is_about_node() {
                self.active.push(hit);
                self.check_majority(false);
            }
        }
    }

    fn follow_for_each(&mut self, agents: &AgentSelector, steps: &[Step]) {
        if *agents == AgentSelector::Zones {
            return self.follow_zones(steps);
        }

        let mut each = self.choose(agents);
        each.is_in_turn = true;
        each.words += ", one after the other";
        let outer = std::mem::replace(&mut self.each, each);
        self.follow_in_order(steps);
        // What a turn has not healed adds up.
        self.check_majority(true);
        self.each = outer;
    }

    fn follow_zones(&mut self, steps: &[Step]) {
        let outer = self.each.clone();
        for (zone, agents) in self.agents.locations.zones().known {
            self.each = self.choose(&AgentSelector::Named(agents));
            self.each.words = format!("{} (zone `{zone}`)", self.each.words);
            self.follow_in_order(steps);
        }
        self.each = outer;
    }

    fn check_majority(&mut self, over_all_turns: bool) {
        let servers = &self.agents.servers;
        self.loses_majority |=
            2 * count(self.active.iter(), servers, over_all_turns) >= servers.len();
    }

    fn choose(&mut self, pick: &AgentSelector) -> Choice {
        let (servers, clients) = (&self.agents.servers, &self.agents.clients);
        let (among, count) = match pick {
            AgentSelector::Each => return self.each.clone(),
            AgentSelector::Last => {
                let plural = if self.last.count == 1 { "" } else { "s" };
                return Choice {
                    words: format!("the same machine{plural}"),
                    ..self.last.clone()
                };
            }
            AgentSelector::Leader | AgentSelector::Follower | AgentSelector::Any(Role::Server) => {
                (servers.clone(), 1)
            }
            AgentSelector::Followers => (servers.clone(), servers.len().saturating_sub(1)),
            AgentSelector::Minority => (servers.clone(), servers.len().saturating_sub(1) / 2),
            AgentSelector::Majority => (servers.clone(), servers.len() / 2 + 1),
            AgentSelector::All(Role::Server) | AgentSelector::FollowersThenLeader => {
                (servers.clone(), servers.len())
            }
            AgentSelector::Any(Role::Client) => (self.agents.preferred(clients), 1),
            AgentSelector::All(Role::Client) => (clients.clone(), clients.len()),
            AgentSelector::Everyone | AgentSelector::Zones => (
                [&servers[..], clients].concat(),
                servers.len() + clients.len(),
            ),
            AgentSelector::Named(names) => (names.clone(), names.len()),
            AgentSelector::Located(kind, name) => {
                let inside = self.agents.locations.agents_in(*kind, name);
                let count = inside.len();
                (inside, count)
            }
            // Only local clusters have them.
            AgentSelector::ConsulLeader
            | AgentSelector::ConsulMajority
            | AgentSelector::ConsulBeside { .. }
            | AgentSelector::Vault => (Vec::new(), 0),
            AgentSelector::NodeRunning { .. } => (self.agents.preferred(&self.agents.own_nodes), 1),
        };
        let names = ranges(among.iter().map(AgentName::as_str));
        let words = match pick {
            _ if count >= among.len() => names,
            AgentSelector::Leader | AgentSelector::Follower | AgentSelector::Followers => {
                format!("{pick} among {names}")
            }
            _ => format!("{count} of {names}"),
        };
        self.choices += 1;
        self.last = Choice {
            among,
            count,
            words,
            number: self.choices,
            is_in_turn: false,
            is_leader: *pick == AgentSelector::Leader,
        };
        self.last.clone()
    }
}

/// Returns how many of these agents the hits reach at most.
fn count<'h>(
    hits: impl Iterator<Item = &'h Hit>,
    agents: &[AgentName],
    over_all_turns: bool,
) -> usize {
    let (mut choices, mut possible, mut sum) = (BTreeSet::new(), BTreeSet::new(), 0);
    for Hit { on, .. } in hits.filter(|hit| choices.insert(hit.on.number)) {
        let among = on.among.iter().filter(|agent| agents.contains(agent));
        let reached = among.clone().count().min(on.count);
        let is_single = on.is_in_turn && !over_all_turns;
        sum += if is_single { reached.min(1) } else { reached };
        possible.extend(among);
    }
    sum.min(possible.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_is_judged_by_what_it_hits_at_once() {
        let scenarios = rehearse_scenario::scenario::built_in();
        let names =
            |role, count| Vec::from_iter((1..=count).map(|number| AgentName::new(role, number)));
        for (name, servers, loses_majority, nodes) in [
            ("job-rollout", 3, false, 0),
            ("leader-failover", 3, false, 0),
            ("leader-failover", 2, true, 0),
            ("rolling-restart", 3, false, 0),
            ("quorum-loss-and-recovery", 5, true, 0),
            ("spot-notice", 3, false, 1),
            ("system-job-and-new-client", 3, false, 2),
            ("all-clients-restart", 3, false, 3),
            ("cluster-stop-start", 3, true, 3),
        ] {
            let clients = names(Role::Client, 3);
            let agents = Agents {
                servers: names(Role::Server, servers),
                nodes: clients.clone(),
                own_nodes: clients.clone(),
                clients,
                ..Agents::default()
            };
            let scenario = scenarios
                .iter()
                .find(|scenario| scenario.name == name)
                .unwrap();
            let reach = Reach::of(&scenario.steps, agents);
            assert_eq!(
                (
                    reach.loses_majority,
                    reach.nodes().1,
                    reach.hits_all_clients()
                ),
                (loses_majority, nodes, nodes == 3),
                "{name}"
            );
        }
    }
}
