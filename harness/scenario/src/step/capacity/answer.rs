//! Puts the result into sentences, and gives the verdict.

use rehearse_nomad::accept::Criteria;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::first_few;

use super::result::{CapacityCase, CapacityResult, CaseOutcome, EffectKind, SharedEffect};
use super::{NAMES_MAX, some_of};
use crate::failure_kind::StepFailureKind;
use crate::step::StepError;

/// How many sentences of one kind a summary gets. The page and `result.json` have all.
const SENTENCES_MAX: usize = 20;

/// Marks what the user has accepted, and adds the findings.
pub(super) fn give(
    result: &mut CapacityResult,
    criteria: &Criteria,
    findings: &mut Vec<RunFinding>,
) -> Result<String, StepError> {
    for effect in result.cases.iter_mut().flat_map(|case| &mut case.effects) {
        effect.accepted = (effect.entry()).is_some_and(|entry| criteria.accepts(&entry));
    }

    for case in &result.cases {
        if let Some(servers) = case.servers {
            findings.push(RunFindingKind::Seen.with(format!(
                "{} has {} of {}, so the cluster has no leader without it, and moves nothing",
                case.event,
                servers.lost,
                counted(servers.of, "server")
            )));
        }
    }
    let effects = result.by_job();
    for (outcome, kind) in [
        (CaseOutcome::Failed, RunFindingKind::Seen),
        (CaseOutcome::Unjudged, RunFindingKind::Unproven),
        (CaseOutcome::Survived, RunFindingKind::Warning),
        (CaseOutcome::Accepted, RunFindingKind::Note),
    ] {
        let alike = effects.iter().filter(|one| one.effect.outcome() == outcome);
        findings.extend(sentences(kind, &Vec::from_iter(alike), criteria));
    }
    findings.extend(about_present_state(result));
    verdict(&result.cases)
}

fn sentences(
    kind: RunFindingKind,
    effects: &[&SharedEffect<'_>],
    criteria: &Criteria,
) -> Vec<RunFinding> {
    let mut findings = Vec::new();
    let mut other_jobs = Vec::new();
    for shared in effects {
        let effect = shared.effect;
        // Each entry that is needed must show, or it would be called unused.
        if findings.len() >= SENTENCES_MAX && !effect.accepted {
            other_jobs.push(&effect.name.job);
            continue;
        }
        let mut finding = kind.with(sentence(shared));
        if let Some(entry) = effect.entry() {
            entry.attach_to(&mut finding);
            criteria.accept(&mut finding);
        }
        findings.push(finding);
    }

    other_jobs.dedup();
    if !other_jobs.is_empty() {
        findings.push(kind.with(format!("the page has more: {}", some_of(other_jobs))));
    }
    findings
}

fn sentence(shared: &SharedEffect<'_>) -> String {
    let effect = shared.effect;
    let cases = match shared.cases.len() {
        ..=NAMES_MAX => shared.cases.join(" or "),
        _ => format!("any of {}", first_few(NAMES_MAX, &shared.cases)),
    };
    let (count, when) = if shared.is_loss {
        let count = format!("{} of {}", effect.instances, counted(effect.of, "instance"));
        (count, format!("without {cases}"))
    } else {
        let count = counted(effect.instances, "instance");
        (count, format!("with {cases} submitted"))
    };
    let (name, reason) = (&effect.name, &effect.reason);
    match effect.kind {
        EffectKind::Unplaced | EffectKind::Pinned => {
            format!("{name}: {count} down {when}: {reason}")
        }
        EffectKind::Unjudged => format!("{name} {when}: {reason}"),
        EffectKind::Preempted => format!("{name}: {count} preempted {when}"),
    }
}

/// Returns what is true before any loss.
fn about_present_state(result: &CapacityResult) -> Vec<RunFinding> {
    let mut findings = Vec::new();
    for effect in result.unplaced.iter().take(SENTENCES_MAX) {
        findings.push(RunFindingKind::Warning.with(format!(
            "{}: {} without a place already: {}",
            effect.name,
            counted(effect.instances, "instance"),
            effect.reason
        )));
    }
    if let more @ 1.. = result.unplaced.len().saturating_sub(SENTENCES_MAX) {
        let groups = counted(more, "more group");
        let text = format!("the page has {groups} without a place");
        findings.push(RunFindingKind::Warning.with(text));
    }

    if !result.on_one_node.is_empty() {
        let groups = result.on_one_node.iter().map(|lone| {
            let place = format!("{} on `{}`", lone.instances, lone.node);
            format!("{} ({place})", lone.name)
        });
        findings.push(RunFindingKind::Note.with(format!(
            "all instances are on one node, so its loss is an outage until they have moved: {}",
            first_few(NAMES_MAX, groups)
        )));
    }
    findings
}

fn verdict(cases: &[CapacityCase]) -> Result<String, StepError> {
    let (losses, submissions): (Vec<_>, Vec<_>) = cases.iter().partition(|case| case.is_loss());
    let has_failed = |case: &&&CapacityCase| case.outcome() == CaseOutcome::Failed;

    let mut reasons = Vec::new();
    if let Some(case) = submissions.iter().find(has_failed) {
        reasons.push(format!("the cluster has no place for {}", case.event));
    }
    let failed = Vec::from_iter(losses.iter().filter(has_failed).map(|case| &case.event));
    let names = first_few(NAMES_MAX, &failed);
    match (failed.len(), losses.len()) {
        (0, _) => {}
        (_, 1) => reasons.push(format!("the cluster does not survive the loss of {names}")),
        (failed, all) => reasons.push(format!(
            "the cluster does not survive {failed} of {all} losses: {names}"
        )),
    }
    if !reasons.is_empty() {
        return Err(StepFailureKind::CannotRun.error(reasons.join("; ")));
    }

    let survived = losses.iter().map(|case| case.outcome());
    let survived = survived.filter(|outcome| *outcome == CaseOutcome::Survived);
    Ok(format!(
        "all instances find a place in {} of {}",
        survived.count(),
        counted(losses.len(), "case")
    ))
}
