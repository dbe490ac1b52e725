//! The types of changes to a job. [`Changes`] has no way to record one without its type.

use rehearse_nomad::remedy::Remedy;

use super::{Assumption, JobDifference, JobSettingPath};

/// What a change means for a verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// It cannot hide a mistake.
    Harmless,
    /// The job works only if this is true in production.
    Assumption(Assumption),
    /// A task gets an empty volume. This option fills it, if there is one.
    EmptyVolume(Option<Remedy>),
    /// It looks wrong, but Nomad runs the job.
    Warning,
    /// The job can work on no cluster, or contradicts what the user gave.
    Mistake,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobChange {
    pub kind: ChangeKind,
    pub spot: JobSettingPath,
    /// What is different here, or what is wrong. It is empty if the job runs as written.
    pub what: String,
    /// A place in another job that `what` names.
    pub other_place: Option<String>,
}

impl JobChange {
    /// Returns whether it quotes a value, which is written as in HCL.
    pub fn quotes(&self, value: &str) -> bool {
        let value = value.trim_matches(['[', ']', '"']);
        !value.is_empty() && super::has_word(&self.what, value)
    }
}

/// All changes to one job.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    all: Vec<JobChange>,
    /// What an inventory has answered, so that it need not be assumed.
    pub(super) known: Vec<Assumption>,
}

impl Changes {
    pub fn harmless(&mut self, owner: &str, what: impl Into<String>) {
        self.add(
            ChangeKind::Harmless,
            JobSettingPath::new(owner, ""),
            what,
            None,
        );
    }

    pub fn assume(
        &mut self,
        setting_path: JobSettingPath,
        fact: Assumption,
        what: impl Into<String>,
    ) {
        let kind = if self.is_known(&fact) {
            ChangeKind::Harmless
        } else {
            ChangeKind::Assumption(fact)
        };
        self.add(kind, setting_path, what, None);
    }

    pub(super) fn is_known(&self, fact: &Assumption) -> bool {
        self.known.iter().any(|known| match (known, fact) {
            // The amounts differ if some tasks never run at the same time.
            (Assumption::Size(name, _), Assumption::Size(other, _)) => name == other,
            _ => known == fact,
        })
    }

    pub fn mistake(&mut self, setting_path: JobSettingPath, why: impl Into<String>) {
        self.add(ChangeKind::Mistake, setting_path, why, None);
    }

    pub(super) fn empty_volume(
        &mut self,
        setting_path: JobSettingPath,
        option: Option<Remedy>,
        what: String,
    ) {
        self.add(ChangeKind::EmptyVolume(option), setting_path, what, None);
    }

    pub fn warn(&mut self, setting_path: JobSettingPath, why: impl Into<String>) {
        self.add(ChangeKind::Warning, setting_path, why, None);
    }

    /// Adds a mistake if the job cannot work, and a warning otherwise.
    pub(super) fn flaw(&mut self, is_fatal: bool, setting_path: JobSettingPath, why: String) {
        self.conflict(is_fatal, setting_path, "", why);
    }

    /// Adds a flaw that could also be mended at a place in another job.
    pub(super) fn conflict(
        &mut self,
        is_fatal: bool,
        setting_path: JobSettingPath,
        other_place: &str,
        why: String,
    ) {
        let kind = if is_fatal {
            ChangeKind::Mistake
        } else {
            ChangeKind::Warning
        };
        self.add(kind, setting_path, why, Some(other_place));
    }

    fn add(
        &mut self,
        kind: ChangeKind,
        setting_path: JobSettingPath,
        what: impl Into<String>,
        other: Option<&str>,
    ) {
        let change = JobChange {
            kind,
            spot: setting_path,
            what: what.into(),
            other_place: other.map(str::to_owned),
        };
        if !self.all.contains(&change) {
            self.all.push(change);
        }
    }

    pub fn all(&self) -> &[JobChange] {
        &self.all
    }

    /// Returns how the job on the cluster differs from its file.
    pub fn differences(&self) -> Vec<JobDifference> {
        let mut differences = Vec::new();
        for change in &self.all {
            let difference = JobDifference {
                place: change.spot.owner.clone(),
                what: change.what.clone(),
            };
            if !matches!(change.kind, ChangeKind::Mistake | ChangeKind::Warning)
                && !change.what.is_empty()
                && !differences.contains(&difference)
            {
                differences.push(difference);
            }
        }
        differences
    }
}
