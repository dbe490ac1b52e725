//! Chooses the agents for a step. This happens when the step runs, because e.g. the leader is not known
//! before. Random choices use the run's seed, so that a run can be repeated.

mod companion;
mod location;

use std::fmt;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rehearse_nomad::client::{Api, ApiError, SERVER_HOLD};
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::{joined, quoted};
use rehearse_nomad::poll::{self, PollError};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::Capability;
use serde::{Deserialize, Serialize};

use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword, KeywordArguments};
use crate::probe::leader;

pub use self::location::{ClusterLocations, ClusterZones, LocationKind};

/// A way to choose agents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AgentSelector {
    Leader,
    /// A random server that is not the leader.
    Follower,
    /// All servers except the leader.
    Followers,
    /// All servers, the leader last.
    FollowersThenLeader,
    /// A random agent with this role.
    Any(Role),
    /// As many random servers as possible, but fewer than half.
    Minority,
    /// The smallest random majority of the servers.
    Majority,
    /// All agents with this role.
    All(Role),
    /// All agents, clients first. Faults are healed in reverse order, so the servers are healed first.
    Everyone,
    /// All agents of the datacenter, node pool or class with this name.
    Located(LocationKind, String),
    /// All agents, of which a `for_each` takes one zone at a time.
    Zones,
    /// Agents with these names.
    Named(Vec<AgentName>),
    /// The client that runs the first running allocation of a job.
    NodeRunning {
        job: String,
    },
    /// The current agent or zone of a `for_each`.
    Each,
    /// The agents that were chosen by the last step that chose any.
    Last,
    ConsulLeader,
    /// The smallest random majority of Consul's servers that has its leader.
    ConsulMajority,
    /// The Consul agent on the client that [`Self::NodeRunning`] chooses.
    ConsulBeside {
        job: String,
    },
    /// The Vault server.
    Vault,
}

const LOCATION_NAME: &[ArgumentSyntax] = &[ArgumentSyntax::required(
    "name",
    ArgumentType::Text,
    "its name",
)];

/// The syntax of all ways to choose agents.
pub(crate) const PICKS: &[Keyword<AgentSelector>] = &[
    Keyword::plain("leader", "the leading server", |_| AgentSelector::Leader),
    Keyword::plain("follower", "a random server that does not lead", |_| {
        AgentSelector::Follower
    }),
    Keyword::plain("followers", "every server that does not lead", |_| {
        AgentSelector::Followers
    }),
    Keyword::plain(
        "followers_then_leader",
        "every server, with the leader last: the order for a `for_each` that upgrades them",
        |_| AgentSelector::FollowersThenLeader,
    ),
    Keyword {
        name: "any",
        about: "a random agent of a role",
        args: &[ArgumentSyntax::required(
            "role",
            ArgumentType::Role,
            "the role",
        )],
        takes: &[],
        build: |args| AgentSelector::Any(required_role(args)),
    },
    Keyword {
        name: "all",
        about: "every agent of a role",
        args: &[ArgumentSyntax::required(
            "role",
            ArgumentType::Role,
            "the role",
        )],
        takes: &[],
        build: |args| AgentSelector::All(required_role(args)),
    },
    Keyword::plain(
        "everyone",
        "every agent; inside a `region` block, every agent of that region",
        |_| AgentSelector::Everyone,
    ),
    Keyword {
        name: "datacenter",
        about: "every server and client of a datacenter",
        args: LOCATION_NAME,
        takes: &[],
        build: |args| AgentSelector::Located(LocationKind::Datacenter, args.text("name")),
    },
    Keyword {
        name: "node_pool",
        about: "every client of a node pool",
        args: LOCATION_NAME,
        takes: &[],
        build: |args| AgentSelector::Located(LocationKind::NodePool, args.text("name")),
    },
    Keyword {
        name: "node_class",
        about: "every client of a node class",
        args: LOCATION_NAME,
        takes: &[],
        build: |args| AgentSelector::Located(LocationKind::NodeClass, args.text("name")),
    },
    Keyword::plain(
        "zones",
        "only for `for_each`: all agents of one [zone](#zones) after the other, with the leader's zone last",
        |_| AgentSelector::Zones,
    ),
    Keyword::plain(
        "minority",
        "random servers: as many as possible, but fewer than half",
        |_| AgentSelector::Minority,
    ),
    Keyword::plain("majority", "random servers: just more than half", |_| {
        AgentSelector::Majority
    }),
    Keyword {
        name: "node_running",
        about: "the client that runs the first running allocation of a job",
        args: &[ArgumentSyntax::required(
            "job",
            ArgumentType::Job,
            "which job",
        )],
        takes: &[],
        build: |args| AgentSelector::NodeRunning {
            job: args.text("job"),
        },
    },
    Keyword::plain(
        "each",
        "the current agent or zone; only inside `for_each`",
        |_| AgentSelector::Each,
    ),
    Keyword::plain("last", "the agents that the last step chose", |_| {
        AgentSelector::Last
    }),
    Keyword::plain(
        "consul_leader",
        "Consul's leader, without the Nomad server beside it",
        |_| AgentSelector::ConsulLeader,
    ),
    Keyword::plain(
        "consul_majority",
        "Consul's leader and random other Consul servers: just more than half",
        |_| AgentSelector::ConsulMajority,
    ),
    Keyword {
        name: "consul_beside",
        about: "the Consul agent on the client that `node_running` chooses",
        args: &[ArgumentSyntax::required(
            "job",
            ArgumentType::Job,
            "which job",
        )],
        takes: &[],
        build: |args| AgentSelector::ConsulBeside {
            job: args.text("job"),
        },
    },
    Keyword::plain("vault", "the Vault server", |_| AgentSelector::Vault),
];

/// The internal name for a choice by names, which is written as the names themselves: `"server-1"`, or
/// `["server-1", "client-2"]`. Its arguments are the names.
pub(crate) const BY_NAME: &str = "named";

fn required_role(args: &KeywordArguments) -> Role {
    role(args, "role").expect("it is required, and checked before")
}

/// Returns the role in an argument; `None` if the argument is missing.
pub(crate) fn role(args: &KeywordArguments, name: &str) -> Option<Role> {
    let server = args.opt_text(name)? == "server";
    Some(if server { Role::Server } else { Role::Client })
}

impl AgentSelector {
    /// Returns whose processes it chooses, unless these are Nomad's.
    pub(crate) fn product(&self) -> Option<Product> {
        match self {
            Self::ConsulLeader | Self::ConsulMajority | Self::ConsulBeside { .. } => {
                Some(Product::Consul)
            }
            Self::Vault => Some(Product::Vault),
            _ => None,
        }
    }

    /// Returns the agents, if they are chosen already.
    pub(crate) fn names(&self) -> &[AgentName] {
        match self {
            Self::Named(names) => names,
            _ => &[],
        }
    }

    /// Returns the job by which it chooses.
    pub fn job(&self) -> Option<&str> {
        match self {
            Self::NodeRunning { job } | Self::ConsulBeside { job } => Some(job),
            _ => None,
        }
    }

    /// Returns whether it needs a server of Nomad that works, to ask it or to choose it.
    pub(crate) fn asks_servers(&self) -> bool {
        match self {
            Self::NodeRunning { .. } | Self::ConsulBeside { .. } | Self::Located(..) => true,
            Self::Named(_) | Self::Everyone => false,
            _ => self.may_choose(Role::Server),
        }
    }

    /// Returns the same choice by another job.
    pub(crate) fn by_job(&self, job: &str) -> Self {
        match self {
            Self::NodeRunning { .. } => Self::NodeRunning { job: job.into() },
            Self::ConsulBeside { .. } => Self::ConsulBeside { job: job.into() },
            other => other.clone(),
        }
    }

    /// Returns whether it may choose an agent with this role, as far as that is known before the run.
    pub fn may_choose(&self, role: Role) -> bool {
        match self {
            Self::Any(own) | Self::All(own) => *own == role,
            Self::Named(names) => names.iter().any(|name| has_role(name, role)),
            Self::Everyone | Self::Zones | Self::Located(LocationKind::Datacenter, _) => true,
            Self::NodeRunning { .. } | Self::Located(..) => role == Role::Client,
            Self::Leader
            | Self::Follower
            | Self::Followers
            | Self::FollowersThenLeader
            | Self::Minority
            | Self::Majority => role == Role::Server,
            Self::Each
            | Self::Last
            | Self::ConsulLeader
            | Self::ConsulMajority
            | Self::ConsulBeside { .. }
            | Self::Vault => false,
        }
    }

    pub(crate) fn needs(&self) -> Option<Capability> {
        self.product().map(|product| match product {
            Product::Consul => Capability::Consul,
            Product::Vault => Capability::Vault,
        })
    }

    /// Converts a word of [`PICKS`], or [`BY_NAME`], with its arguments.
    ///
    /// # Panics
    /// If the word is unknown. The parser makes sure that this cannot happen.
    pub(crate) fn of((word, args): (&str, &KeywordArguments)) -> Self {
        if word == BY_NAME {
            let names = args.texts("names").into_values().map(AgentName);
            return Self::Named(names.collect());
        }
        let known = PICKS.iter().find(|known| known.name == word);
        (known.expect("a word that was looked up before").build)(args)
    }
}

impl fmt::Display for AgentSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("the leader"),
            Self::Follower => f.write_str("a follower"),
            Self::Followers => f.write_str("the followers"),
            Self::FollowersThenLeader => f.write_str("the servers, the leader last"),
            Self::Located(kind, name) => write!(f, "all agents of the {kind} `{name}`"),
            Self::Zones => f.write_str("the zones"),
            Self::Any(role) => write!(f, "any {role}"),
            Self::Minority => f.write_str("a minority of the servers"),
            Self::Majority => f.write_str("a majority of the servers"),
            Self::All(role) => write!(f, "all {role}s"),
            Self::Everyone => f.write_str("every agent"),
            Self::Named(names) => f.write_str(&quoted(names)),
            Self::NodeRunning { job } => write!(f, "a node running `{job}`"),
            Self::Each => f.write_str("each"),
            Self::Last => f.write_str("the same agents"),
            Self::ConsulLeader => f.write_str("Consul's leader"),
            Self::ConsulMajority => f.write_str("a majority of Consul's servers"),
            Self::ConsulBeside { job } => write!(f, "a Consul agent beside `{job}`"),
            Self::Vault => f.write_str("Vault"),
        }
    }
}

/// No agent could be chosen.
#[derive(Debug, thiserror::Error)]
pub enum PickError {
    #[error("cannot determine the leader: {0}")]
    NoLeader(#[source] PollError),
    #[error("cannot ask the servers where the agents are: {0}")]
    NoLocations(#[source] ApiError),
    /// No agent has this role or name.
    #[error("no agent matches {pick}; there are {known}")]
    Nobody {
        /// A description of the choice.
        pick: String,
        /// The existing agents.
        known: String,
    },
    #[error("no running allocation of `{job}`: {seen}")]
    RunsNowhere {
        job: String,
        /// The states of its allocations.
        seen: String,
    },
}

/// How long to wait for a leader. An election takes 1 to 4 s in Nomad, and twice as long if the votes are
/// split.
const LEADER_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(50);

impl AgentSelector {
    /// Chooses among these agents.
    pub(crate) async fn choose(
        &self,
        agents: &AgentDirectory,
        rng: &mut StdRng,
    ) -> Result<Vec<AgentName>, PickError> {
        let chosen = match self {
            Self::Leader => vec![find_leader(agents).await?],
            Self::Follower => choose_one(&followers(agents).await?, rng),
            Self::Followers => followers(agents).await?,
            Self::FollowersThenLeader => {
                let leader = find_leader(agents).await?;
                let mut servers = agent_names(agents, Role::Server);
                servers.sort_by_key(|server| *server == leader);
                servers
            }
            Self::Located(kind, name) => Box::pin(self.located(agents, *kind, name)).await?,
            Self::Any(role) => choose_one(&agent_names(agents, *role), rng),
            Self::Minority => {
                choose_some(agent_names(agents, Role::Server), rng, |all| (all - 1) / 2)
            }
            Self::Majority => {
                choose_some(agent_names(agents, Role::Server), rng, |all| all / 2 + 1)
            }
            Self::All(role) => agent_names(agents, *role),
            Self::Everyone | Self::Zones => {
                let mut all = agent_names(agents, Role::Client);
                all.extend(agent_names(agents, Role::Server));
                all
            }
            Self::Named(wanted) => {
                let are_known = wanted.iter().all(|name| {
                    agents.get(name).is_some()
                        || agents
                            .companions()
                            .iter()
                            .any(|companion| companion.name == *name)
                });
                if are_known {
                    wanted.clone()
                } else {
                    Vec::new()
                }
            }
            Self::NodeRunning { job } => vec![first_node_running(agents, job).await?],
            Self::ConsulLeader => companion::leader_of_consul(agents).await?,
            Self::ConsulMajority => companion::majority_of_consul(agents, rng).await,
            Self::ConsulBeside { job } => companion::consul_beside(agents, job).await?,
            Self::Vault => companion::vault(agents),
            // The caller has already replaced these by names.
            Self::Each | Self::Last => Vec::new(),
        };
        if chosen.is_empty() {
            return Err(PickError::Nobody {
                pick: self.to_string(),
                known: joined(agents.all().iter().map(|entry| &entry.info.name)),
            });
        }
        Ok(chosen)
    }

    async fn located(
        &self,
        agents: &AgentDirectory,
        kind: LocationKind,
        name: &str,
    ) -> Result<Vec<AgentName>, PickError> {
        let locations = ClusterLocations::read(agents).await;
        let locations = locations.map_err(PickError::NoLocations)?;
        let inside = locations.agents_in(kind, name);
        if !inside.is_empty() {
            return Ok(inside);
        }

        let names = locations.names(kind);
        let known = if names.is_empty() {
            format!("no agents with a {kind}")
        } else {
            quoted(names)
        };
        let pick = self.to_string();
        Err(PickError::Nobody { pick, known })
    }
}

/// Returns whether an agent with this name has the role, e.g. `server-1` or `west-server-1`.
pub(crate) fn has_role(name: &AgentName, role: Role) -> bool {
    let stem = name.as_str().rsplit_once('-').map(|(stem, _)| stem);
    stem.is_some_and(|stem| stem.rsplit('-').next() == Some(&role.to_string()))
}

pub(crate) fn agent_names(agents: &AgentDirectory, role: Role) -> Vec<AgentName> {
    agents
        .of_role(role)
        .map(|entry| entry.info.name.clone())
        .collect()
}

fn choose_one(from: &[AgentName], rng: &mut StdRng) -> Vec<AgentName> {
    from.choose(rng).cloned().into_iter().collect()
}

fn choose_some(
    mut from: Vec<AgentName>,
    rng: &mut StdRng,
    how_many: impl Fn(usize) -> usize,
) -> Vec<AgentName> {
    if from.is_empty() {
        return from;
    }
    let wanted = how_many(from.len());
    from.shuffle(rng);
    from.truncate(wanted);
    from.sort();
    from
}

async fn find_leader(agents: &AgentDirectory) -> Result<AgentName, PickError> {
    let what = "all servers report the same leader";
    let leader = poll::eventually(LEADER_WITHIN, INTERVAL, what, || leader::look(agents));
    leader.await.map_err(PickError::NoLeader)
}

async fn followers(agents: &AgentDirectory) -> Result<Vec<AgentName>, PickError> {
    let leader = find_leader(agents).await?;
    let mut followers = agent_names(agents, Role::Server);
    followers.retain(|name| *name != leader);
    Ok(followers)
}

async fn first_node_running(agents: &AgentDirectory, job: &str) -> Result<AgentName, PickError> {
    let nowhere = |seen: String| PickError::RunsNowhere {
        job: job.to_owned(),
        seen,
    };
    // The leader may have just been killed.
    let read = |api: Api| async move { api.job_allocations(job).await };
    let allocations = agents.read_or_stale(SERVER_HOLD, read).await;
    let allocations = allocations
        .map_err(|error| nowhere(error.to_string()))?
        .into_value();
    let mut running: Vec<_> = allocations
        .iter()
        .filter(|alloc| alloc.is_running())
        .collect();
    running.sort_by(|a, b| a.name.cmp(&b.name));
    running
        .iter()
        .map(|alloc| AgentName(alloc.node_name.clone()))
        .find(|name| agents.get(name).is_some())
        .ok_or_else(|| nowhere(format!("{} allocations, none running", allocations.len())))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    fn servers(count: u16) -> Vec<AgentName> {
        (1..=count)
            .map(|number| AgentName::new(Role::Server, number))
            .collect()
    }

    #[test]
    fn a_minority_is_less_than_half_and_a_majority_is_more() {
        for (all, fewer, more) in [(3, 1, 2), (5, 2, 3)] {
            let mut rng = StdRng::seed_from_u64(1);
            assert_eq!(
                choose_some(servers(all), &mut rng, |n| (n - 1) / 2).len(),
                fewer
            );
            assert_eq!(
                choose_some(servers(all), &mut rng, |n| n / 2 + 1).len(),
                more
            );
        }
    }

    #[test]
    fn the_same_seed_picks_the_same_agents() {
        let picked = |seed| choose_one(&servers(5), &mut StdRng::seed_from_u64(seed));
        assert_eq!(picked(7), picked(7));
        let all: std::collections::BTreeSet<_> = (0..50).flat_map(picked).collect();
        assert_eq!(all.len(), 5, "every server can be picked");
    }
}
