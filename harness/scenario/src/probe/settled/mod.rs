//! `expect "settled"`: the cluster is as its registered jobs say, and stays so for a moment.

mod feasibility;
mod known;
mod rules;
#[cfg(test)]
mod tests;
mod view;

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

pub(crate) use self::rules::Rule;
use self::view::{Alloc, Job, View};
use super::evidence::{Grounds, of_heartbeats};
use super::look::answer;
use super::{AnyProbe, Probe};
use crate::directory::Directory;
use crate::grammar::{Arg, Type, Word};
use crate::lists::first_few;
use crate::need::ClusterNeed;
use crate::nomad::ApiError;
use crate::nomad::types::Evaluation;
use crate::plural::counted;
use crate::poll::{self, Look};
use crate::step::{Scene, fresh};
use crate::target::{Capability, Target};

/// Longer than the 200 ms for which clients batch their updates, and the 250 ms of the deployment watcher.
const MOMENT: Duration = Duration::from_millis(600);
/// Longer than the shortest reschedule delay, which is 5 s.
const STALLED_AFTER: Duration = Duration::from_secs(9);

pub(super) const WORD: Word<AnyProbe> = Word {
    name: "settled",
    about: "on real Nomad, the cluster is as its registered jobs say, and does not change for a moment: see \
            [the rules](scheduler-soak.md#the-rules)",
    args: &[
        Arg::optional(
            "job",
            Type::Job,
            "only this job; default: all jobs of the namespace",
        ),
        Arg::optional(
            "keep_going",
            Type::Flag,
            "`true`: if a job breaks a rule, the step fails but the run continues, and later `settled` checks \
             skip that job. To save time, the step also stops waiting once the cluster is stuck: no client, drain or \
             evaluation has work left, and nothing has changed for 9 s",
        ),
    ],
    takes: &[],
    build: |args| {
        AnyProbe::Settled(Settled {
            job: args.opt_text("job"),
            keep_going: args.is_on("keep_going"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Settled {
    job: Option<String>,
    pub(crate) keep_going: bool,
}

/// A job that breaks a rule, with the evidence, which a later garbage collection would remove.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Violation {
    pub rule: Rule,
    /// The ID under which the job was submitted.
    pub job: String,
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known_bug: Option<String>,
    /// The number of the step that found it.
    pub step: usize,
    pub allocations: Vec<String>,
    #[serde(skip)]
    pub evaluations: Vec<Evaluation>,
}

/// What the checks of a run have found.
#[derive(Default)]
pub(crate) struct Violations {
    /// Those of the last look.
    pub latest: Vec<Violation>,
    /// Those that have failed a step.
    pub confirmed: Vec<Violation>,
}

impl Violations {
    /// Ends a step. If it has failed, what its last look found is confirmed. Returns whether there is any.
    pub(crate) fn end_step(&mut self, step: usize, has_failed: bool) -> bool {
        let latest = std::mem::take(&mut self.latest);
        let confirms = has_failed && !latest.is_empty();
        if confirms {
            self.confirmed
                .extend(latest.into_iter().map(|found| Violation { step, ..found }));
        }
        confirms
    }
}

impl Violation {
    fn find(view: &View, job: &Job, version: &str) -> Option<Self> {
        let (rule, text) = rules::first_broken(view, job)?;
        Some(Self {
            rule,
            job: job.root().to_owned(),
            text,
            known_bug: version
                .parse()
                .ok()
                .and_then(|version| known::identify(&version, rule, view, job))
                .map(ToString::to_string),
            step: 0,
            allocations: view.allocations_of(job).map(Alloc::describe).collect(),
            evaluations: view
                .evaluations_of(job)
                .map(|eval| eval.info.clone())
                .collect(),
        })
    }

    /// Returns what equal failures of other jobs and runs have in common.
    pub(crate) fn signature(&self) -> String {
        match &self.known_bug {
            Some(bug) => format!("rule `{}`, like a known bug: {bug}", self.rule),
            None => format!("rule `{}`, like no known bug", self.rule),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "job `{}` breaks the rule `{}`: {}",
            self.job, self.rule, self.text
        )
    }
}

impl fmt::Display for Settled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.job {
            Some(job) => write!(f, "`{job}` settled"),
            None => f.write_str("all jobs settled"),
        }
    }
}

impl Settled {
    async fn read(&self, scene: &Scene<'_>, agents: &Directory) -> Result<View, ApiError> {
        let broken = Vec::from_iter(
            scene
                .violations()
                .confirmed
                .iter()
                .map(|found| found.job.clone()),
        );
        let is_judged = &|id: &str| match &self.job {
            Some(job) => job == id,
            None => broken.iter().all(|job| job != id),
        };
        let mut view = agents
            .ask(|api| async move { View::read(&api, is_judged).await })
            .await?;
        view.faulty = scene
            .clients_out_of_contact()
            .into_iter()
            .map(|name| name.0)
            .collect();
        let agents = fresh::with_ended_tasks(scene, agents).await;
        for alloc in &mut view.allocations {
            if agents.has_ended_with_client(alloc) {
                "pending".clone_into(&mut alloc.stub.client_status);
            }
        }
        Ok(view)
    }

    /// Returns whether the state stays the same for some time. That also shows that `view` is consistent.
    async fn stays(
        &self,
        scene: &Scene<'_>,
        agents: &Directory,
        view: &View,
        time: Duration,
    ) -> Result<bool, ApiError> {
        for _ in 0..time.as_millis().div_ceil(MOMENT.as_millis()) {
            poll::rest(MOMENT).await;
            if self.read(scene, agents).await? != *view {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Returns what is unsettled about the nodes themselves.
fn unsettled_node(scene: &Scene<'_>, view: &View) -> Option<String> {
    let clients = scene
        .agents
        .clients()
        .map(|client| client.info.name.as_str());
    for name in clients.filter(|name| !view.faulty.contains(*name)) {
        let mut nodes = view.nodes.iter().map(|node| &node.info);
        match nodes.find(|node| node.name == name && node.status == "ready") {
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
impl Probe for Settled {
    async fn look(&self, scene: &Scene<'_>, agents: &Directory) -> Look<String> {
        let view = self
            .read(scene, agents)
            .await
            .inspect_err(|_| scene.violations().latest.clear());
        let view = answer!(view);
        let version = &scene.target.engine().version;
        let found = Vec::from_iter(
            view.jobs
                .iter()
                .filter_map(|job| Violation::find(&view, job, version)),
        );
        scene.violations().latest.clone_from(&found);
        let node = unsettled_node(scene, &view);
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
            if self.keep_going
                && is_idle
                && answer!(self.stays(scene, agents, &view, STALLED_AFTER).await)
            {
                return Look::Never(seen);
            }
            // A view costs three requests for each job.
            poll::rest(MOMENT).await;
            return Look::NotYet(seen);
        }
        if self.job.is_some() && view.jobs.is_empty() {
            return Look::NotYet("the job is not registered".to_owned());
        }
        if !answer!(self.stays(scene, agents, &view, MOMENT).await) {
            return Look::NotYet("no rule is broken, but the state keeps changing".to_owned());
        }
        let mut seen = format!("{} settled", counted(view.jobs.len(), "job"));
        for job in &view.jobs {
            if let Some(what) = rules::waits_for(&view, job) {
                seen += &format!("; `{}` waits for {what}", job.id);
            }
        }
        Look::Done(seen)
    }

    async fn evidence(&self, scene: &Scene<'_>, agents: &Directory) -> Grounds {
        Ok(of_heartbeats(scene, agents.clients().collect()).await)
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.job.as_deref())
    }

    fn needs(&self) -> Vec<ClusterNeed> {
        vec![Capability::RealNomad.into()]
    }
}

/// Waits outside of a run until a job has settled, and waits for nothing. The `faulty` agents are not asked.
pub fn wait_until_whole<'a>(
    target: &'a dyn Target,
    job: &'a str,
    faulty: &'a std::collections::BTreeSet<crate::spec::AgentName>,
    within: Duration,
) -> futures::future::BoxFuture<'a, Result<(), poll::PollError>> {
    Box::pin(async move {
        let scene = Scene::without_run(target);
        // Any agent may have been restarted, so each is entered once.
        for agent in target.agents() {
            let fault = crate::step::ActiveFault {
                fault: crate::fault::Fault::Kill.into(),
                agent: agent.name.clone(),
            };
            scene.ledger.add(fault.fault, &fault.agent);
            if !faulty.contains(&fault.agent) {
                scene.ledger.remove(&fault);
            }
        }
        let (agents, probe) = (
            scene.untouched(),
            Settled {
                job: Some(job.to_owned()),
                keep_going: false,
            },
        );
        let look = || async {
            let seen = probe.look(&scene, &agents).await;
            let view = answer!(probe.read(&scene, &agents).await);
            view.jobs
                .iter()
                .find_map(|job| rules::waits_for(&view, job))
                .map_or(seen, |what| Look::NotYet(format!("it waits for {what}")))
        };
        poll::eventually(within, Duration::ZERO, &probe.to_string(), look)
            .await
            .map(drop)
    })
}
