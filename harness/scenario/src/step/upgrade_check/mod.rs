//! Will an upgrade break this cluster? Both versions are asked the same questions, and only differences count: what
//! the old one refuses here is not the upgrade's fault.

mod clients;
mod files;
mod forecast;
mod guide;
mod jobs;
mod objects;
mod refusal;
mod state;

use std::fmt;
use std::time::Duration;

use rehearse_jobspec::config::hcl::Block;
use rehearse_nomad::advisories;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::first_few;
use rehearse_nomad::target::Capability;
use semver::Version;
use serde::Serialize;
use serde_json::Value;

use self::forecast::Forecast;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::Topic;

/// For lists and snapshots of large clusters.
const ANSWERS_WITHIN: Duration = Duration::from_secs(120);
/// How many requests are sent at the same time.
const AT_ONCE: usize = 4;
/// How many names a message lists.
const NAMES_MAX: usize = 5;

pub(super) const BEFORE: StepSyntax = StepSyntax {
    name: "before_upgrade",
    topic: Topic::Upgrades,
    about: "records the servers' state and what they say about each job, and fails if the next version cannot load that state",
    example: "before_upgrade {}",
    build: |_| Step::BeforeUpgrade(BeforeUpgrade),
    ..StepSyntax::USUAL
};

pub(super) const AFTER: StepSyntax = StepSyntax {
    name: "after_upgrade",
    topic: Topic::Upgrades,
    about: "fails if the upgraded servers have lost something since `before_upgrade`, or would reject, restart or partly \
            ignore a job, or reject the files of `--agent-config`",
    example: "after_upgrade {}",
    build: |_| Step::AfterUpgrade(AfterUpgrade),
    ..BEFORE
};

/// What the old version reports of a cluster before an upgrade, with a snapshot of its state.
pub(super) struct StateBeforeUpgrade {
    state: state::State,
    jobs: Vec<jobs::StoredJob>,
    nodes: Vec<Value>,
    objects: Vec<objects::Object>,
    snapshot: Vec<u8>,
}

/// What is upgraded.
struct Upgrade<'u> {
    old: Version,
    new: Version,
    jobs: &'u [jobs::StoredJob],
    nodes: &'u [Value],
    /// The name and the configuration of each of the user's agents.
    agents: Vec<(&'u str, Block)>,
    /// Whether those come from files. An inventory does not show a block that sets nothing.
    has_files: bool,
}

/// Lists the first few names.
fn some_of(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    first_few(NAMES_MAX, names.into_iter().map(|name| format!("`{name}`")))
}

/// Returns the message of an agent as one line.
fn one_line(text: &str) -> String {
    let lines = text
        .lines()
        .map(|line| line.trim().trim_start_matches("* "));
    let lines = lines.map(|line| {
        line.split_once(" occurred:").map_or(line, |(head, _)| {
            head.rsplit_once(": ").map_or("", |(place, _)| place)
        })
    });
    lines
        .filter(|line| !line.is_empty())
        .collect::<Vec<_>>()
        .join(": ")
}

/// Returns a server, and both versions.
fn parties(context: &StepContext<'_>) -> Result<(Api, Version, Version), StepError> {
    let agents = context.untouched();
    let old = context.target.engine().version.parse();
    match (agents.servers().next(), old, context.target.next_version()) {
        (Some(server), Ok(old), Some(new)) => Ok((server.api.timeout(ANSWERS_WITHIN), old, new)),
        _ => Err(StepError::inconclusive(
            "there is no server with a next version",
        )),
    }
}

/// The step `before_upgrade`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BeforeUpgrade;

impl fmt::Display for BeforeUpgrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("record the state and the jobs")
    }
}

impl Action for BeforeUpgrade {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let (api, _, new) = parties(context)?;
        let read = async {
            let state = state::read(&api).await?;
            Ok::<_, ApiError>(StateBeforeUpgrade {
                jobs: jobs::read(&context.recorder, &api, &state.live_jobs).await?,
                nodes: state::read_nodes(&api, &state).await?,
                // Only a copy may be written to.
                objects: if context.target.has_snapshot() {
                    objects::read(&api).await?
                } else {
                    Vec::new()
                },
                state,
                snapshot: api.snapshot().await?,
            })
        };
        let before = read.await.map_err(StepError::inconclusive)?;
        if files::loads(context, true, &before.snapshot).await == Some(false)
            && files::loads(context, false, &before.snapshot).await == Some(true)
        {
            return Err(StepFailureKind::Refused.error(format!(
                "Nomad {new} cannot load this state: `nomad operator snapshot state` shows why"
            )));
        }
        let seen = before.state.to_string();
        context.lock().before = Some(before);
        Ok(seen)
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Upgrade, Capability::RealNomad]
    }
}

/// The step `after_upgrade`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AfterUpgrade;

impl fmt::Display for AfterUpgrade {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("compare the state, the jobs and the agents' files")
    }
}

impl Action for AfterUpgrade {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let (api, old, new) = parties(context)?;
        let before = context.lock().before.take();
        let before = before
            .filter(|_| context.upgraded().is_some())
            .ok_or_else(|| {
                StepError::inconclusive("this needs `before_upgrade` and `upgrade` first")
            })?;
        let mut found = Forecast::default();
        let now = state::read(&api).await.map_err(StepError::inconclusive)?;
        state::compare(&before.state, &now, &mut found);
        let agents = files::configurations(&context.inputs, &mut found);
        let upgrade = Upgrade {
            old: old.clone(),
            new: new.clone(),
            jobs: &before.jobs,
            nodes: &before.nodes,
            agents,
            has_files: !context.inputs.agent_files.is_empty(),
        };
        jobs::compare(&context.recorder, &api, &upgrade, &mut found)
            .await
            .map_err(StepError::inconclusive)?;
        objects::compare(&api, &before.objects, &upgrade, &mut found)
            .await
            .map_err(StepError::inconclusive)?;
        Box::pin(clients::compare(context, &upgrade, &mut found)).await;
        files::compare(context, &new, &mut found).await?;
        guide::apply(&upgrade, &mut found);
        for why in &context.inputs.unsupported {
            found.add(RunFindingKind::Problem, why);
        }
        if context.inputs.unsupported.is_empty() {
            found.add(
                RunFindingKind::Note,
                format!("Nomad supports an upgrade of servers from {old} to {new}"),
            );
        }
        for (kind, version) in [
            (RunFindingKind::Warning, &new),
            (RunFindingKind::Note, &old),
        ] {
            for caution in advisories::cautions(version) {
                found.add(kind, caution);
            }
        }
        try_way_back(context, &before, &mut found).await?;
        if context.target.has_snapshot() {
            let text = "what happens when a server replays its Raft log, which a snapshot does not contain. `server-upgrade` tries that with a sample job";
            found.add(RunFindingKind::NotTested, text);
        }
        if before.jobs.is_empty() {
            found.without_jobs(context.inputs.has_job_files, context.target.has_snapshot());
        }
        found.verdict(before.jobs.len(), &mut context.lock().findings)
    }
}

async fn try_way_back(
    context: &StepContext<'_>,
    before: &StateBeforeUpgrade,
    found: &mut Forecast,
) -> Result<(), StepError> {
    let (api, old, _) = parties(context)?;
    let later = api.snapshot().await.map_err(StepError::inconclusive)?;
    match (
        files::loads(context, false, &before.snapshot).await,
        files::loads(context, false, &later).await,
    ) {
        (Some(true), Some(true)) => found.add(RunFindingKind::Note, format!(
            "the way back: {old} loads a snapshot from before the upgrade, and one from after it"
        )),
        (Some(true), Some(false)) => found.add(RunFindingKind::Warning, format!(
            "the way back: {old} loads only a snapshot from before the upgrade, so keep one"
        )),
        // That command is broken in 1.6.
        _ if context.target.has_snapshot() => found.add(RunFindingKind::Note, format!("the way back: new servers of {old} have loaded your snapshot; a later one was not tested")),
        _ => found.add(RunFindingKind::NotTested, "the way back"),
    }
    Ok(())
}
