//! `expect "settled"`: the cluster is as its registered jobs say, and stays so for a moment.

mod feasibility;
mod known;
mod last_seen;
mod objects;
mod read;
mod rules;
#[cfg(test)]
mod tests;
mod view;
mod violation;
mod wanted;

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::NodeStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::first_few;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::target::{Capability, Target};
use serde::Serialize;

pub use self::known::KnownBug;
pub(crate) use self::last_seen::remember_allocations;
use self::objects::SettledProbeJob;
use self::read::Selection;
pub use self::read::read_health;
pub use self::rules::SchedulerRule;
use self::view::View;
pub(crate) use self::violation::{Violation, Violations};
use self::wanted::{State, Wait, Wanted};
use super::evidence::{Grounds, of_heartbeats};
use super::health::AllocationCheckStatus;
use super::look::answer;
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::{JobLifetime, StepContext, fresh};

/// Longer than the 200 ms for which clients batch their updates, and the 250 ms of the deployment watcher.
const MOMENT: Duration = Duration::from_millis(600);
/// Longer than the shortest reschedule delay, which is 5 s.
const STALLED_AFTER: Duration = Duration::from_secs(9);

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "settled",
    about: "on real Nomad, each allocation that the jobs want works or rightly waits, and nothing changes for a moment. \
            A group that has never run fails, and any other wait is a warning: see [the rules](scheduler-soak.md#the-rules)",
    args: &[
        ArgumentSyntax::optional(
            "job",
            ArgumentType::Job,
            "only this job; default: all jobs, and on a live cluster those of the run's namespace",
        ),
        ArgumentSyntax::optional(
            "keep_going",
            ArgumentType::Flag,
            "`true`: if a job breaks a rule, the step fails but the run continues, and later `settled` checks \
             skip that job. To save time, the step also stops waiting once the cluster is stuck: no client, drain or \
             evaluation has work left, and nothing has changed for 9 s",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Settled(SettledProbe {
            job: args.opt_text("job"),
            keep_going: args.is_on("keep_going"),
            must_be_whole: false,
        })
    },
};

/// The probe of `expect "settled"`: the cluster is as its registered jobs say, and stays so for a moment.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SettledProbe {
    job: Option<String>,
    pub(crate) keep_going: bool,
    /// Whether an allocation that rightly waits is not enough.
    #[serde(skip)]
    must_be_whole: bool,
}

/// What one look has found in all jobs.
#[derive(Default)]
struct Judged {
    violations: Vec<Violation>,
    waits: Vec<String>,
    /// Those that the scenario has not expected, with Nomad's reasons.
    unexpected_waits: Vec<String>,
    /// Why it is not known whether an allocation works.
    unknown: Option<String>,
}

impl fmt::Display for SettledProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.job {
            Some(job) => write!(f, "`{job}` settled"),
            None => f.write_str("all jobs settled"),
        }
    }
}

impl SettledProbe {
    async fn read(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> Result<View, ApiError> {
        let must_exist = context
            .registered_jobs()
            .into_iter()
            .filter(|job| job.lifetime == JobLifetime::Lasting);
        let faulty = context.clients_out_of_contact().into_iter();
        let mut selection = Selection {
            only: self.job.as_ref().map(|id| context.job_name(id)),
            without: BTreeSet::new(),
            must_exist: must_exist.map(|job| job.name).collect(),
            faulty: faulty.map(|name| name.0).collect(),
        };
        let mut agents = fresh::with_ended_tasks(context, agents).await;
        if self.job.is_none() {
            selection.without = context.violations().broken_jobs();
            agents = context.in_all_namespaces(&agents);
        }
        let mut view = View::read(&agents, &selection).await?;

        let mut violations = context.violations();
        let last_seen = violations.last_seen_in(context.region_of_agents());
        last_seen.exchange_with(&mut view);
        if self.job.is_none() {
            last_seen.keep_only(&view.jobs);
        }
        Ok(view)
    }

    /// A soak draws jobs that fit nowhere, so all its waits are intended. Every release has saved one with `keep_going`.
    fn is_of_soak(&self, context: &StepContext<'_>) -> bool {
        let jobs = context.registered_jobs();
        self.keep_going && !jobs.is_empty() && jobs.iter().all(|job| job.is_sample)
    }

    /// Adds a job's first broken rule to `judged`, or else its waits.
    fn judge(
        &self,
        context: &StepContext<'_>,
        view: &View,
        job: &SettledProbeJob,
        judged: &mut Judged,
    ) {
        let wanted = Wanted::of(view, job);
        for state in wanted.states() {
            if let State::Unknown(why) = state {
                judged.unknown = Some(why.clone());
            }
        }
        if let Some(violation) = Violation::find(context, view, job, &wanted) {
            judged.violations.push(violation);
            return;
        }

        let is_soak = self.is_of_soak(context);
        let (expected, unexpected): (Vec<&str>, Vec<&str>) = wanted
            .never_run(view, job)
            .into_iter()
            .partition(|group| is_soak || context.has_expected_wait(&job.root(), group));
        if let Some(group) = unexpected.first() {
            let text = format!("the group `{group}` has never run an allocation");
            let violation = Violation::new(context, view, job, SchedulerRule::Count, text);
            judged.violations.push(violation);
            return;
        }

        for wait in wanted.waits() {
            let mut text = format!("`{}` waits for {wait}", job.name().label());
            judged.waits.push(text.clone());
            match wait {
                _ if is_soak => continue,
                Wait::Node(group) if expected.contains(&group.as_str()) => continue,
                Wait::Node(_) => text += &context.reasons_in_words(&view.reasons(job)),
                _ => {}
            }
            judged.unexpected_waits.push(text);
        }
    }

    /// A job that the run has stopped may be gone. Of any other, nobody can tell then how it has ended.
    fn names_unknown_job(&self, context: &StepContext<'_>, view: &View) -> bool {
        let Some(id) = &self.job else { return false };
        let mut submitted = context.registered_jobs().into_iter();
        view.registered_jobs() == 0
            && !submitted
                .any(|job| job.lifetime == JobLifetime::Stopped && job.name == context.job_name(id))
    }

    /// Returns whether the state stays the same for some time. That also shows that `view` is consistent.
    async fn stays(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
        view: &View,
        time: Duration,
    ) -> Result<bool, ApiError> {
        for _ in 0..time.as_millis().div_ceil(MOMENT.as_millis()) {
            poll::rest(MOMENT).await;
            if self.read(context, agents).await? != *view {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Returns what is unsettled about the nodes themselves.
fn unsettled_node(context: &StepContext<'_>, view: &View) -> Option<String> {
    let clients = context
        .agents
        .clients()
        .map(|client| client.info.name.as_str());
    for name in clients.filter(|name| !view.faulty.contains(*name)) {
        let mut nodes = view.nodes.iter().map(|node| &node.info);
        match nodes.find(|node| node.name == name && node.status == NodeStatus::Ready) {
            None => {
                return Some(format!(
                    "`{name}` has no active fault, but its node is not ready"
                ));
            }
            Some(node) if node.drain => return Some(format!("`{name}` is draining")),
            Some(_) => {}
        }
    }
    None
}

#[async_trait]
impl Probe for SettledProbe {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        let view = self
            .read(context, agents)
            .await
            .inspect_err(|_| context.violations().latest.clear());
        let view = answer!(view);
        let mut judged = Judged::default();
        for job in &view.jobs {
            self.judge(context, &view, job, &mut judged);
        }
        let Judged {
            violations: found,
            waits,
            unexpected_waits,
            unknown,
        } = judged;
        let before = std::mem::replace(&mut context.violations().latest, found.clone());
        let node = unsettled_node(context, &view);
        if !found.is_empty() || node.is_some() {
            let is_idle = node.is_none()
                && !view
                    .jobs
                    .iter()
                    .any(|job| rules::is_in_progress(&view, job));
            let seen = first_few(
                2,
                node.into_iter()
                    .chain(found.iter().map(ToString::to_string)),
            );
            // The first look returns at once, so that a short limit still ends with what is wrong.
            if self.keep_going
                && is_idle
                && !before.is_empty()
                && answer!(self.stays(context, agents, &view, STALLED_AFTER).await)
            {
                return PollOutcome::Never(seen);
            }
            // A view costs two requests for each job.
            poll::rest(MOMENT).await;
            return PollOutcome::NotYet(seen);
        }
        if let Some(why) = unknown {
            return PollOutcome::Silent(why);
        }
        if self.must_be_whole && !waits.is_empty() {
            return PollOutcome::NotYet(unexpected_waits.join("; "));
        }
        if self.names_unknown_job(context, &view) {
            return PollOutcome::NotYet("the job is not registered".to_owned());
        }
        if !answer!(self.stays(context, agents, &view, MOMENT).await) {
            return PollOutcome::NotYet(
                "no rule is broken, but the state keeps changing".to_owned(),
            );
        }
        context.violations().accepted_waits = unexpected_waits;
        let mut seen = vec![format!(
            "{} settled",
            counted(view.registered_jobs(), "job")
        )];
        seen.extend(waits);
        if view
            .checks
            .values()
            .any(|checks| *checks == AllocationCheckStatus::OutOfReach)
        {
            seen.push("checks in Consul were not read".to_owned());
        }
        PollOutcome::Done(seen.join("; "))
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        Ok(of_heartbeats(context, agents.clients().collect()).await)
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.job.as_deref())
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        self.job.as_mut()
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad]
    }
}

/// Waits outside of a run until a job has settled, and waits for nothing. The `faulty` agents are not asked.
pub fn wait_until_whole<'a>(
    target: &'a dyn Target,
    job: &'a rehearse_job::JobName,
    faulty: &'a BTreeSet<rehearse_nomad::spec::AgentName>,
    within: Duration,
) -> futures::future::BoxFuture<'a, Result<(), poll::PollError>> {
    Box::pin(async move {
        let context = StepContext::without_run(target).in_namespace(&job.namespace);
        // Any agent may have been restarted, so each is entered once.
        for agent in target.agents() {
            let fault = crate::step::ActiveFault {
                fault: crate::fault::Fault::Kill,
                agent: agent.name.clone(),
            };
            context.ledger.add(fault.fault, &fault.agent);
            if !faulty.contains(&fault.agent) {
                context.ledger.remove(&fault);
            }
        }
        let (agents, probe) = (
            context.untouched(),
            SettledProbe {
                job: Some(job.id.clone()),
                keep_going: false,
                must_be_whole: true,
            },
        );
        let look = || probe.look(&context, &agents);
        poll::eventually(within, Duration::ZERO, &probe.to_string(), look)
            .await
            .map(drop)
    })
}
