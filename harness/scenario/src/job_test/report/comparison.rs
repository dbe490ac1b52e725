//! Compares a job that has not passed with its version before a change.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use super::trial::{Evidence, Trial};
use crate::job::stage::TaskStage;

/// Why a job counts for the exit code of `--since`, or why it does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Worse,
    NoWorse,
    /// There is no old version, and a substitute may be what stops this one.
    NewJob,
    /// A substitute that the old version did not get may be what stops this one.
    NewSubstitute,
}

#[derive(Clone)]
pub(super) struct VersionComparison {
    pub(super) relation: Relation,
    /// Says how the old version did.
    pub(super) finding: RunFinding,
}

impl VersionComparison {
    fn new(relation: Relation, text: impl Into<String>) -> Self {
        let finding = match relation {
            Relation::Worse => RunFindingKind::Worse.with(text),
            Relation::NoWorse => RunFindingKind::NoWorse.with(text),
            Relation::NewJob | Relation::NewSubstitute => RunFindingKind::Note
                .with(text)
                .after(RunFindingKind::Worse.prefix()),
        };
        Self { relation, finding }
    }

    /// Reads a finding of a stored report.
    pub(super) fn stored(finding: &RunFinding) -> Option<Self> {
        let relation = match finding.kind {
            RunFindingKind::Worse => Relation::Worse,
            RunFindingKind::NoWorse => Relation::NoWorse,
            _ => return None,
        };
        let finding = finding.clone();
        Some(Self { relation, finding })
    }

    pub(super) fn of_new_job(new: &Trial) -> Option<Self> {
        matches!(new.evidence, Evidence::Unproven | Evidence::Excused)
            .then(|| Self::new(Relation::NewJob, "it did not exist"))
    }

    /// Returns `None` if the new version has passed, or if the runs of either version have not come to a result.
    pub(super) fn between(old: &Trial, new: &Trial) -> Option<Self> {
        if matches!(new.evidence, Evidence::Works | Evidence::Abandoned)
            || !new.has_result()
            || !old.has_result()
        {
            return None;
        }
        if new.needs_new_substitute(old) {
            let text = "it needed no such substitute";
            return Some(Self::new(Relation::NewSubstitute, text));
        }
        if !new.has_failed() {
            return Some(Self::new(Relation::NoWorse, "it was not tested either"));
        }

        let worse = |text: String| Some(Self::new(Relation::Worse, text));
        if let Some(stage) = new.observed.stages.lost_stage(&old.observed.stages) {
            return worse(got_as_far_as(stage));
        }
        if old.evidence == Evidence::Works {
            return worse("it passed this run".to_owned());
        }
        // In production, the old version has what it lacks here.
        if new.evidence >= Evidence::Fails && old.evidence < Evidence::Fails {
            return worse("only a substitute kept it from being tested".to_owned());
        }
        if new.has_new_mistake(old) {
            return worse("it did not have this mistake".to_owned());
        }

        let has_passed_all_stages = [old, new]
            .iter()
            .all(|trial| trial.observed.stages.first_stop().is_none());
        let text = match &old.reason {
            _ if new.has_same_symptoms(old) => "it stopped in the same way".to_owned(),
            Some(reason) => format!("it had another error: {}", reason.text),
            None => "it did not pass either".to_owned(),
        };
        if has_passed_all_stages && old.has_failed() && !new.has_same_symptoms(old) {
            return worse(text);
        }
        Some(Self::new(Relation::NoWorse, text))
    }
}

/// Also describes a version that has stopped there.
pub(super) fn got_as_far_as(stage: TaskStage) -> String {
    format!("it got as far as `{stage}`")
}
