//! Will an upgrade break this cluster? Both versions are asked the same questions, and only differences count: what
//! the old one refuses here, e.g. for lack of Vault, is not the upgrade's fault.

mod files;
mod jobs;
mod state;

use std::time::Duration;

use rehearse_nomad::advisories;
use semver::Version;

use super::{Choice, Form, Label, Scene, Step, StepError};
use crate::failure_kind::FailureKind;
use crate::nomad::{Api, ApiError};
use crate::report::notes::Note;

/// For lists and snapshots of large clusters.
const ANSWERS_WITHIN: Duration = Duration::from_secs(120);
/// How many requests are sent at the same time.
const AT_ONCE: usize = 4;
/// How many names a message lists.
const NAMES_MAX: usize = 5;

pub(super) const BEFORE: Form = Form {
    name: "before_upgrade",
    about: "records the servers' state and what they say about each job, and fails if the next version cannot load that state",
    label: Label::None,
    args: &[],
    choice: Choice::Free,
    steps: false,
    example: "before_upgrade {}",
    build: |_| Step::BeforeUpgrade,
};

pub(super) const AFTER: Form = Form {
    name: "after_upgrade",
    about: "fails if the upgraded servers have lost something since `before_upgrade`, or would refuse, restart or partly \
            ignore a job, or refuse the files of `--agent-config`",
    example: "after_upgrade {}",
    build: |_| Step::AfterUpgrade,
    ..BEFORE
};

pub(super) struct Before {
    state: state::State,
    jobs: Vec<jobs::Job>,
    snapshot: Vec<u8>,
}

#[derive(Default)]
struct Findings {
    problems: Vec<String>,
    warnings: Vec<String>,
    facts: Vec<String>,
    not_tested: Vec<String>,
}

/// Lists the first few names.
fn some_of(names: &[impl AsRef<str>]) -> String {
    let first: Vec<&str> = names.iter().take(NAMES_MAX).map(AsRef::as_ref).collect();
    match names.len() - first.len() {
        0 => format!("`{}`", first.join("`, `")),
        more => format!("`{}` and {more} more", first.join("`, `")),
    }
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
fn parties(scene: &Scene<'_>) -> Result<(Api, Version, Version), StepError> {
    let api = scene
        .untouched()
        .servers()
        .next()
        .map(|one| one.api.timeout(ANSWERS_WITHIN));
    let versions = scene
        .target
        .engine()
        .version
        .parse()
        .ok()
        .zip(scene.target.next_version());
    let (api, (old, new)) = api
        .zip(versions)
        .ok_or_else(|| unknown("there is no server with a next version"))?;
    Ok((api, old, new))
}

fn unknown(why: impl ToString) -> StepError {
    StepError::Inconclusive {
        why: why.to_string(),
    }
}

pub(super) async fn before(scene: &Scene<'_>) -> Result<String, StepError> {
    let (api, _, new) = parties(scene)?;
    let read = async {
        let state = state::read(&api).await?;
        Ok::<_, ApiError>(Before {
            jobs: jobs::read(&api, &state.live_jobs).await?,
            state,
            snapshot: api.snapshot().await?,
        })
    };
    let before = read.await.map_err(unknown)?;
    if files::loads(scene, true, &before.snapshot).await == Some(false)
        && files::loads(scene, false, &before.snapshot).await == Some(true)
    {
        return Err(FailureKind::Refused.error(format!(
            "Nomad {new} cannot load this state: `nomad operator snapshot state` shows why"
        )));
    }
    let seen = before.state.to_string();
    scene.lock().before = Some(before);
    Ok(seen)
}

pub(super) async fn after(scene: &Scene<'_>) -> Result<String, StepError> {
    let (api, old, new) = parties(scene)?;
    let before = scene.lock().before.take();
    let before = before
        .filter(|_| scene.upgraded().is_some())
        .ok_or_else(|| unknown("this needs `before_upgrade` and `upgrade` first"))?;
    let mut found = Findings::default();
    state::compare(
        &before.state,
        &state::read(&api).await.map_err(unknown)?,
        &mut found,
    );
    jobs::compare(&api, &before.jobs, (&old, &new), &mut found)
        .await
        .map_err(unknown)?;
    files::compare(scene, &new, &mut found).await?;
    found
        .problems
        .extend(scene.request.unsupported.iter().cloned());
    found.facts.extend(
        scene
            .request
            .unsupported
            .is_empty()
            .then(|| format!("Nomad supports an upgrade from {old} to {new}")),
    );
    found.warnings.extend(advisories::cautions(&new));
    found.facts.extend(advisories::cautions(&old));
    let later = api.snapshot().await.map_err(unknown)?;
    match (
        files::loads(scene, false, &before.snapshot).await,
        files::loads(scene, false, &later).await,
    ) {
        (Some(true), Some(true)) => found.facts.push(format!(
            "the way back: {old} loads a snapshot from before the upgrade, and one from after it"
        )),
        (Some(true), Some(false)) => found.warnings.push(format!(
            "the way back: {old} loads only a snapshot from before the upgrade, so keep one"
        )),
        // That command is broken in 1.6.
        _ if scene.target.has_snapshot() => found.facts.push(format!("the way back: new servers of {old} have loaded your snapshot; a later one was not tested")),
        _ => found.not_tested.push("the way back".to_owned()),
    }
    found
        .not_tested
        .extend((!scene.target.has_snapshot()).then(|| "your state (`--snapshot`)".to_owned()));
    found.not_tested.push(
        "`vault` blocks, and what only clients check, such as the `config` of tasks".to_owned(),
    );
    report(scene, found)
}

fn report(scene: &Scene<'_>, found: Findings) -> Result<String, StepError> {
    let (notes, mut problems) = (&mut scene.lock().notes, found.problems.into_iter());
    let first = problems.next();
    notes.extend(problems.map(|text| Note::Also.with(&text)));
    notes.extend(found.warnings.iter().map(|text| Note::Warning.with(text)));
    notes.extend(
        found
            .not_tested
            .iter()
            .map(|text| format!("not tested: {text}")),
    );
    notes.extend(found.facts);
    first.map_or(Ok("no problem found".to_owned()), |why| {
        Err(FailureKind::Refused.error(why))
    })
}
