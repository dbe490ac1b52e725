//! Probes. Each checks the state of a running cluster once; `poll.rs` decides how often and for how long to
//! repeat that. The result contains a description for reports.
//!
//! `health.rs` decides whether an allocation works, for all probes and for tests. `settled/` has the scheduler's rules,
//! its known bugs, and the reasons for which an allocation may wait. `evidence.rs` dates what a probe has seen.

mod allocations;
mod any_certificate;
pub(crate) mod bound;
mod canaries;
mod client_tasks;
mod completed;
mod consul_leader;
pub(crate) mod consul_services;
pub mod deployment;
pub mod drained;
pub(crate) mod evidence;
mod failed_allocations;
pub mod health;
pub mod http;
pub(crate) mod leader;
pub(crate) mod log;
pub(crate) mod look;
mod members;
mod no_leader;
mod node;
mod nodes;
mod other_job;
pub mod own_services;
mod placement;
mod registered;
mod same_allocations;
pub mod service;
pub mod settled;
mod table;
mod task_event;
mod task_output;
mod version;
mod versions;
mod voters;

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;

use self::evidence::Grounds;
use crate::grammar::Keyword;
use crate::pick::AgentSelector;
use crate::step::{StepContext, fresh};

pub(crate) use self::allocations::evaluation_details;
pub use self::bound::CountBound;
pub use self::other_job::OtherJob;
pub use self::settled::wait_until_whole;
pub use self::task_output::output_in;
pub use rehearse_job::http_check::HttpCheck;

/// How long a step without a limit waits. Nomad retries an evaluation that went to a lost server after 60 s.
const PATIENCE: Duration = Duration::from_secs(90);
/// A client repeats a failed heartbeat, and then a failed registration, each after up to 30 s.
const PATIENCE_WITH_CLIENTS: Duration = Duration::from_secs(120);
/// The leader checks all members every 60 s, before autopilot does its work. Consul's agents take up to 2 minutes to
/// compare their services with the catalog.
const PATIENCE_WITH_GOSSIP: Duration = Duration::from_secs(180);

table::probes! {
    Log(log::Log) as log::WORD in Checks,
    Allocations(allocations::AllocationsProbe) as allocations::WORD in Jobs,
    SameAllocations(same_allocations::SameAllocationsProbe) as same_allocations::WORD in Jobs,
    FailedAllocations(failed_allocations::FailedAllocationsProbe) as failed_allocations::WORD in Jobs,
    Completed(completed::CompletedProbe) as completed::WORD in Jobs,
    Placement(placement::Placement) as placement::WORD in Jobs,
    Settled(settled::SettledProbe) as settled::WORD in Jobs,
    Deployment(deployment::DeploymentProbe) as deployment::WORD in Deployments,
    Canaries(canaries::CanariesProbe) as canaries::WORD in Deployments,
    Version(version::VersionProbe) as version::WORD in Deployments,
    Service(service::ServiceProbe) as service::WORD in Tasks,
    Registered(registered::RegisteredProbe) as registered::WORD in Tasks,
    TaskEvent(task_event::TaskEventProbe) as task_event::WORD in Tasks,
    TaskOutput(task_output::TaskOutputProbe) as task_output::WORD in Tasks,
    ClientTasks(client_tasks::ClientTasks) as client_tasks::WORD in Tasks,
    Nodes(nodes::NodesProbe) as nodes::WORD in Clients,
    Node(node::NodeStatusProbe) as node::WORD in Clients,
    Drained(drained::DrainedProbe) as drained::WORD in Clients,
    Leader = leader::LeaderProbe as leader::WORD in Servers,
    NoLeader = no_leader::NoLeaderProbe as no_leader::WORD in Servers,
    Voters(voters::VotersProbe) as voters::WORD in Servers,
    Members(members::MembersProbe) as members::WORD in Servers,
    Versions(versions::VersionsProbe) as versions::WORD in Upgrades,
    ConsulLeader = consul_leader::ConsulLeaderProbe as consul_leader::WORD in Companions,
    ConsulServices(consul_services::ConsulServicesProbe) as consul_services::WORD in Companions,
    // These replace the checks of the sample job, and cannot be written in scripts.
    OwnJob(own_services::OwnJobProbe),
    Answers(own_services::AnswersProbe),
}

/// What `expect` checks. `Display` completes the sentence "expect ...".
#[async_trait]
pub trait Probe: fmt::Display + Sync {
    /// Checks it once. `agents` are those that are expected to work.
    async fn look(&self, context: &StepContext<'_>, agents: &AgentDirectory)
    -> PollOutcome<String>;

    /// Returns what the answer rests on, after `look` has found it true. It counts only if that is new enough.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds;

    /// Returns the job that it is about, if it asks the servers about one job and chooses no agents.
    fn job(&self) -> Option<&str> {
        None
    }

    /// Returns its argument that names a job, which the step replaces by the bare ID.
    fn job_mut(&mut self) -> Option<&mut String> {
        None
    }

    /// Returns all jobs that it refers to.
    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.job())
    }

    /// Returns its choice of agents, which the step replaces by their names.
    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        None
    }

    /// Returns the same check for the jobs that replace the sample job, or `None` if it cannot be asked of them. Only
    /// the sample job's count may change, and no argument may be lost.
    fn for_other_jobs(&self, _: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        None
    }

    /// Returns what the cluster must have.
    fn needs(&self) -> Vec<Capability> {
        Vec::new()
    }

    /// Returns whether it needs a server of Nomad. If not, it can be checked while all of them are down.
    fn asks_servers(&self) -> bool {
        true
    }

    /// Returns how long a step without a limit waits for it on a calm machine.
    fn patience(&self) -> Duration {
        PATIENCE
    }

    /// Returns the shortest pause between two checks, if they are expensive.
    fn interval_min(&self) -> Duration {
        Duration::ZERO
    }
}

impl Condition {
    /// Checks it once. Allocations whose tasks have ended with their client do not count as running.
    pub(crate) async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        if self.job().is_none() || matches!(self, Self::Deployment(_)) {
            return self.probe().look(context, agents).await;
        }
        let agents = fresh::with_ended_tasks(context, agents).await;
        self.probe().look(context, &agents).await
    }

    /// See [`Probe::asks_servers`].
    pub(crate) fn asks_servers(&self) -> bool {
        self.probe().asks_servers()
    }

    /// See [`Probe::job`].
    pub fn job(&self) -> Option<&str> {
        self.probe().job()
    }

    /// Returns its choice of agents, if it has one.
    pub fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        self.probe_mut()?.agents_mut()
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.probe().fmt(f)
    }
}

/// Returns e.g. `2 nodes`, or `all nodes` if there is no number.
fn counted_or_all(count: Option<CountBound>, noun: &str) -> String {
    match count {
        Some(count) => count.counted(noun),
        None => format!("all {noun}s"),
    }
}
