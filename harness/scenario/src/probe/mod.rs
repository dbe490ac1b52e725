//! Probes. Each checks the state of a running cluster once; `poll.rs` decides how often and for how long to
//! repeat that. The result contains a description for reports.
//!
//! `health.rs` decides whether an allocation works, for all probes and for tests. `settled/` has the scheduler's rules,
//! its known bugs, and the reasons for which an allocation may wait. `evidence.rs` dates what a probe has seen.

mod added;
pub mod allocations;
mod any_certificate;
pub mod canaries;
mod client_tasks;
pub mod completed;
mod consul_leader;
pub(crate) mod consul_services;
pub mod deployment;
pub mod drained;
pub(crate) mod evidence;
pub mod health;
pub mod http;
pub mod leader;
pub(crate) mod log;
pub(crate) mod look;
pub mod members;
pub mod no_leader;
mod node;
pub mod nodes;
pub mod own_services;
mod placement;
pub mod same_allocations;
pub mod service;
pub(crate) mod settled;
mod tasks;
pub mod version;
pub mod versions;
pub mod voters;

use std::fmt;
use std::time::Duration;

use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Capability;
use serde::{Deserialize, Serialize};

use self::evidence::{Grounds, first_hand, of_answering, of_running, of_scheduler};
use crate::grammar::{Keyword, KeywordArguments};
use crate::job::{ExpectedAllocations, OwnService, ServiceEndpoint};
use crate::plural::counted;
use crate::step::{StepContext, fresh};

pub(crate) use self::added::{ADDED_PROBES, AnyProbe, Probe};
pub(crate) use self::allocations::evaluation_details;
pub use self::settled::wait_until_whole;
pub use self::tasks::output_in;
pub use crate::job::http_check::HttpCheck;

/// How long a step without a limit waits. Nomad retries an evaluation that went to a lost server after 60 s.
const PATIENCE: Duration = Duration::from_secs(90);
/// A client repeats a failed heartbeat, and then a failed registration, each after up to 30 s.
const PATIENCE_WITH_CLIENTS: Duration = Duration::from_secs(120);
/// The leader checks all members every 60 s, before autopilot does its work. Consul's agents take up to 2 minutes to
/// compare their services with the catalog.
const PATIENCE_WITH_GOSSIP: Duration = Duration::from_secs(180);
/// Each allocation is a process that this machine has to start.
const PATIENCE_PER_ALLOCATION: Duration = Duration::from_secs(2);

/// Generates the list of probes from a table with their data, their syntax in scripts, their implementation,
/// what their answer rests on, and their description in reports. If the condition is about a job, `job` is the field with its ID.
macro_rules! probes {
    (($scene:ident, $agents:ident, $f:ident) $(
        $(#[$doc:meta])* $name:ident $({ $($(#[$of:meta])* $field:ident: $kind:ty,)+ })?
        $(by $module:ident)? $(as $word:path)?, $(job: $job:ident,)? looks: $look:expr, rests_on: $grounds:expr, says: $says:expr;
    )+) => {
        /// The syntax of the probes that are a [`Condition`].
        pub const PROBES: &[Keyword<Condition>] = &[$($($module::WORD,)? $($word,)?)+];

        /// A condition that can be true or false.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Condition {
            $($(#[$doc])* $name $({ $($(#[$of])* $field: $kind,)+ })?,)+
        }

        impl Condition {
            /// Checks the condition once. `agents` are those that are expected to work.
            pub async fn look(&self, $agents: &AgentDirectory) -> PollOutcome<String> {
                match self {
                    $(Self::$name $({ $($field,)+ })? => $look,)+
                }
            }

            #[allow(unused_variables, reason = "the evidence depends on only some fields")]
            async fn grounds(&self, $scene: &StepContext<'_>, $agents: &AgentDirectory) -> Grounds {
                match self {
                    $(Self::$name $({ $($field,)+ })? => $grounds,)+
                }
            }

            /// Returns the job that the condition is about, if any.
            pub fn job(&self) -> Option<&str> {
                match self {
                    $($(Self::$name { $job, .. } => Some($job),)?)+
                    _ => None,
                }
            }

            pub(crate) fn job_mut(&mut self) -> Option<&mut String> {
                match self {
                    $($(Self::$name { $job, .. } => Some($job),)?)+
                    _ => None,
                }
            }
        }

        impl fmt::Display for Condition {
            #[allow(unused_variables, reason = "descriptions leave out some fields")]
            fn fmt(&self, $f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$name $({ $($field,)+ })? => $says,)+
                }
            }
        }
    };
}

// This table is released. New probes go into `added.rs`.
probes! {
    (context, agents, f)

    /// All servers that should run report the same leader, which is one of them.
    Leader by leader,
    looks: leader::look_and_describe(agents).await,
    rests_on: first_hand(),
    says: f.write_str("one leader on all running servers");

    /// No server that should run knows a leader.
    NoLeader by no_leader,
    looks: no_leader::look(agents).await,
    rests_on: first_hand(),
    says: f.write_str("no leader on any running server");

    /// Each server sees this many servers alive in gossip.
    Members {
        /// How many; default: all servers without an active fault.
        alive: Option<usize>,
    } by members,
    looks: members::look(agents, or_all_agents(*alive, agents, Role::Server)).await,
    rests_on: members::evidence(context, agents).await,
    says: write!(f, "{} alive in gossip", counted_or_all(*alive, "server"));

    /// Each server sees this many different versions among the servers that are alive.
    Versions {
        /// How many.
        different: usize,
    } by versions,
    looks: versions::look(agents, *different).await,
    rests_on: versions::evidence(context, agents).await,
    says: match different {
        1 => f.write_str("one version among the servers"),
        _ => write!(f, "{different} versions among the servers"),
    };

    /// This many servers vote in Raft, and autopilot considers each of them healthy.
    Voters {
        /// How many; default: all servers without an active fault.
        healthy: Option<usize>,
    } by voters,
    looks: voters::look(agents, or_all_agents(*healthy, agents, Role::Server)).await,
    rests_on: voters::evidence(context, agents).await,
    says: write!(f, "{}", counted_or_all(*healthy, "healthy voter"));

    /// This many nodes are ready and eligible.
    Nodes {
        /// How many; default: all clients without an active fault.
        ready: Option<usize>,
    } by nodes,
    looks: match ready {
        Some(ready) => nodes::look(agents, *ready).await,
        None => nodes::look_at_all(agents).await,
    },
    rests_on: nodes::evidence(context, agents).await,
    says: write!(f, "{} ready and eligible", counted_or_all(*ready, "node"));

    /// This many nodes are completely drained.
    Drained {
        /// How many.
        nodes: usize,
    } by drained,
    looks: drained::look(agents, *nodes).await,
    rests_on: first_hand(),
    says: write!(f, "{} drained", counted(*nodes, "node"));

    /// This many allocations of a job run.
    Allocations {
        /// The job.
        job: String,
        /// How many.
        running: usize,
        /// The number of different nodes that they run on.
        nodes: Option<usize>,
        /// The highest number of allocations on one node.
        per_node: Option<usize>,
    } by allocations,
    job: job,
    looks: allocations::look(agents, job, *running, *nodes, *per_node).await,
    rests_on: allocations::evidence(context, agents, job, *running).await,
    says: allocations::write_description(f, job, *running, *nodes, *per_node);

    /// The first allocations of a job's newest version still run.
    SameAllocations {
        /// The job.
        job: String,
        /// How many.
        running: usize,
        /// Whether their tasks may have been restarted.
        restarts: bool,
    } by same_allocations,
    job: job,
    looks: same_allocations::look(agents, job, *running, *restarts).await,
    rests_on: same_allocations::evidence(context, agents, job).await,
    says: write!(f, "the same {} of `{job}` running", counted(*running, "allocation"));

    /// This many allocations of a job and the jobs that it created are complete, and there are no others.
    Completed {
        /// The job, which may be a periodic or parameterized one.
        job: String,
        /// How many.
        allocations: usize,
    } by completed,
    job: job,
    looks: completed::look(agents, job, *allocations).await,
    rests_on: of_scheduler(agents, job).await,
    says: write!(f, "{} of `{job}` complete", counted(*allocations, "allocation"));

    /// The latest deployment of a job's current version has ended.
    Deployment {
        /// The job.
        job: String,
        /// The status with which it ended: `successful` or `failed`.
        status: String,
    } by deployment,
    job: job,
    looks: deployment::look(agents, job, status).await,
    rests_on: first_hand(),
    says: write!(f, "the deployment of `{job}` {status}");

    /// This many canaries of a job's latest deployment are healthy and wait for a promotion.
    Canaries {
        /// The job.
        job: String,
        /// How many.
        healthy: usize,
    } by canaries,
    job: job,
    looks: canaries::look(agents, job, *healthy).await,
    rests_on: of_running(context, agents, job).await,
    says: write!(f, "{} of `{job}` waiting", canaries::healthy_in_words(*healthy));

    /// The job has this version.
    Version {
        /// The job.
        job: String,
        /// The version number, starting at 0.
        number: u64,
    } by version,
    job: job,
    looks: version::look(agents, job, *number).await,
    rests_on: first_hand(),
    says: write!(f, "`{job}` at version {number}");

    /// This many instances of a job are healthy, and each answers HTTP requests.
    Service {
        /// The job.
        job: String,
        /// The label of the port.
        port: String,
        /// How many.
        instances: usize,
        /// The version that each must report in its answer.
        version: Option<String>,
    } by service,
    job: job,
    looks: service::look(agents, job, port, *instances, version.as_deref()).await,
    rests_on: of_answering(context, agents, job).await,
    says: match version {
        Some(version) => write!(f, "{} of `{job}` answering as version `{version}`", counted(*instances, "instance")),
        None => write!(f, "{} of `{job}` answering", counted(*instances, "instance")),
    };

    /// A task of a job has had an event with a text.
    TaskEvent {
        /// The job.
        job: String,
        /// The text.
        contains: String,
    } as tasks::EVENT,
    job: job,
    looks: look::or_error(tasks::event(agents, job, contains).await),
    rests_on: tasks::evidence_of_event(agents, job, contains).await,
    says: write!(f, "an event of `{job}` with `{contains}`");

    /// This many allocations of a job have failed.
    FailedAllocations {
        /// The job.
        job: String,
        /// How many.
        count: usize,
    } as tasks::FAILED,
    job: job,
    looks: look::or_error(tasks::failed(agents, job, *count).await),
    rests_on: of_scheduler(agents, job).await,
    says: write!(f, "{} of `{job}`", counted(*count, "failed allocation"));

    /// A task of a job has written a text.
    TaskOutput {
        /// The job.
        job: String,
        /// The text.
        contains: String,
    } as tasks::OUTPUT,
    job: job,
    looks: look::or_error(tasks::output(agents, job, contains).await),
    rests_on: tasks::evidence_of_output(context, agents, job, contains).await,
    says: write!(f, "`{contains}` in the output of `{job}`");

    /// Nomad lists this many instances of a service.
    Registered {
        /// Its name.
        service: String,
        /// How many.
        instances: usize,
    } as tasks::REGISTERED,
    looks: look::or_error(tasks::registered(agents, service, *instances).await),
    rests_on: tasks::evidence_of_registered(context, agents, service).await,
    says: write!(f, "{} of `{service}`", counted(*instances, "registered instance"));

    /// All Consul servers that should run report the same leader, which has a quorum.
    ConsulLeader by consul_leader,
    looks: consul_leader::look(agents).await,
    rests_on: first_hand(),
    says: f.write_str("one leader on all running Consul servers");

    /// Consul lists exactly the running instances of a job as healthy.
    ConsulServices {
        /// The job.
        job: String,
    } by consul_services,
    job: job,
    looks: consul_services::look(agents, job).await,
    rests_on: of_running(context, agents, job).await,
    says: write!(f, "exactly the running instances of `{job}` healthy in Consul");

    /// All instances of a job of the user run, and their services answer. It cannot be written in scripts.
    OwnServices {
        /// The job.
        job: String,
        /// How many instances run.
        instances: usize,
        /// Its services.
        services: Vec<OwnService>,
    },
    job: job,
    looks: own_services::look(agents, job, *instances, services).await,
    rests_on: of_scheduler(agents, job).await,
    says: write!(f, "{} of `{job}` answering", counted(*instances, "instance"));

    /// A job of the user runs as its file says. It replaces the checks of the sample job, and cannot be written in
    /// scripts.
    OwnJob {
        /// The job.
        job: String,
        /// What must run.
        expected: ExpectedAllocations,
    },
    job: job,
    looks: own_services::look_at_job(agents, job, expected).await,
    rests_on: of_scheduler(agents, job).await,
    says: if expected.endpoints.is_empty() {
        write!(f, "your job `{job}` running")
    } else {
        write!(f, "your job `{job}` answering")
    };

    /// All instances of a service of the user answer a request. It cannot be written in scripts.
    Answers {
        /// The service.
        endpoint: Box<ServiceEndpoint>,
        /// The request.
        request: HttpCheck,
    },
    looks: own_services::look_at_answers(agents, endpoint, request).await,
    rests_on: first_hand(),
    says: write!(f, "`{}` answering `{request}`", endpoint.service.name);
}

#[async_trait::async_trait]
impl Probe for Condition {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        fresh::look(context, self, agents).await
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        self.grounds(context, agents).await
    }

    fn jobs(&self) -> Vec<&str> {
        match self {
            // The services of the built-in jobs are named after them.
            Self::Registered { service, .. } => vec![service],
            Self::Answers { endpoint, .. } => vec![&endpoint.service.job],
            _ => Vec::from_iter(self.job()),
        }
    }

    fn needs(&self) -> Vec<Capability> {
        match self {
            Self::ConsulLeader | Self::ConsulServices { .. } => vec![Capability::Consul],
            _ => Vec::new(),
        }
    }

    fn asks_servers(&self) -> bool {
        *self != Self::ConsulLeader
    }

    fn patience(&self) -> Duration {
        match self {
            Self::Nodes { .. } => PATIENCE_WITH_CLIENTS,
            Self::Voters { .. } | Self::ConsulServices { .. } => PATIENCE_WITH_GOSSIP,
            Self::Completed { allocations, .. } => {
                PATIENCE + PATIENCE_PER_ALLOCATION * u32::try_from(*allocations).unwrap_or(u32::MAX)
            }
            _ => PATIENCE,
        }
    }

    fn released(&self) -> Option<&Condition> {
        Some(self)
    }
}

/// Returns the name, the description and the arguments of each probe.
pub fn probe_words() -> impl Iterator<Item = Keyword<()>> + Clone {
    let added = ADDED_PROBES.iter().map(Keyword::syntax);
    PROBES.iter().map(Keyword::syntax).chain(added)
}

/// Creates the probe with this name from checked arguments.
pub(crate) fn build_probe(name: &str, args: &KeywordArguments) -> Option<AnyProbe> {
    if let Some(word) = PROBES.iter().find(|word| word.name == name) {
        return Some(AnyProbe::Released((word.build)(args)));
    }
    let word = ADDED_PROBES.iter().find(|word| word.name == name)?;
    Some((word.build)(args))
}

/// Returns the wanted number; default: the number of agents with this role. `agents` contains only those
/// without an active fault.
fn or_all_agents(wanted: Option<usize>, agents: &AgentDirectory, role: Role) -> usize {
    wanted.unwrap_or_else(|| agents.of_role(role).count())
}

/// Returns e.g. `2 nodes`, or `all nodes` if there is no number.
fn counted_or_all(count: Option<usize>, noun: &str) -> String {
    match count {
        Some(count) => counted(count, noun),
        None => format!("all {noun}s"),
    }
}
