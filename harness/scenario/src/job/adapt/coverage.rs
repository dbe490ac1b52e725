//! Which settings of a change have not run: those of a task that never ran, and those that were left out or replaced.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::setting::checksum;

use super::diff::ChangedSetting;
use super::{
    Assumption, ChangeKind, FittedJob, JobDiff, JobSettingPath, ReplacedSettings, queries,
};

/// Whether a task has run its own program. Of several runs, the highest counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TaskRun {
    /// With the reason.
    Never(&'static str),
    /// It should end by itself, and has only crashed.
    Failed,
    Ran,
}

/// How much of one version of a job has run as it is written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct JobCoverage {
    /// By the names of the group and the task.
    pub(crate) tasks: BTreeMap<(String, String), TaskRun>,
    pub(crate) replaced: Vec<ReplacedSettings>,
}

impl JobCoverage {
    /// Takes another run into account.
    pub(crate) fn add(&mut self, other: Self) {
        for (task, run) in other.tasks {
            let known = self.tasks.entry(task).or_insert(run);
            *known = run.max(*known);
        }
        for replaced in other.replaced {
            if !self.replaced.contains(&replaced) {
                self.replaced.push(replaced);
            }
        }
    }

    pub(crate) fn has_run_any_task(&self) -> bool {
        self.tasks.values().any(|run| *run == TaskRun::Ran)
    }

    /// Returns the widest part of the job in which nothing has run, if a setting of `owner` is in one, and the reason.
    fn idle_part(&self, owner: &str) -> Option<(String, &str)> {
        let task_name = |(group, task): &(String, String)| format!("{group}.{task}");
        let mut names = self.tasks.keys();
        let own = names.find(|names| task_name(names) == owner);
        let group = own.map_or(owner, |(group, _)| group.as_str());
        let part = ["", group, owner].into_iter().find(|part| {
            let mut tasks = self.tasks.iter();
            !tasks.any(|(names, run)| {
                *run == TaskRun::Ran
                    && (part.is_empty() || names.0 == *part || task_name(names) == *part)
            })
        })?;
        let mut tasks = self.tasks.iter();
        let Some((names, run)) = tasks
            .find(|(names, _)| owner.is_empty() || names.0 == owner || task_name(names) == owner)
        else {
            return Some((part.to_owned(), "it has no task"));
        };
        let whole_task = JobSettingPath::new(&task_name(names), "");
        let mut replaced = self.replaced.iter();
        let stand_in = replaced.find(|replaced| replaced.scope == whole_task);
        let why = match (stand_in, run) {
            (Some(stand_in), _) => stand_in.what.as_str(),
            (None, TaskRun::Never(why)) => why,
            (None, _) => "its task did not complete",
        };
        Some((part.to_owned(), why))
    }
}

/// A part of a change that has not run.
#[derive(Clone, Debug)]
pub struct UntestedChange {
    /// Names it and its line, and says how to test it.
    pub(crate) finding: RunFinding,
    /// The value of `--fact` that confirms this change, and no later one.
    fact: String,
    /// An assumption that names the same value.
    assumption: Option<Assumption>,
}

impl UntestedChange {
    /// `subject` names the part in the fact, and `content` is what has changed there.
    pub fn new(finding: RunFinding, subject: &str, content: &str) -> Self {
        let fact = format!("change={subject}@{:04x}", checksum(content));
        Self::with_fact(finding, fact, None)
    }

    fn with_fact(mut finding: RunFinding, fact: String, assumption: Option<Assumption>) -> Self {
        finding.kind = RunFindingKind::Unproven;
        Self {
            finding: finding.about(RunFindingSubject::Fact(fact.clone())),
            fact,
            assumption,
        }
    }

    /// Adds how to confirm it, which only `--fail-on untested` asks for.
    pub(crate) fn with_confirmation(self) -> Self {
        let remedy = format!("If it is right, add `--fact {}`", escape::shell(&self.fact));
        Self {
            finding: self.finding.with_remedy(". ", remedy),
            ..self
        }
    }

    pub(crate) fn is_confirmed_by(&self, facts: &[String]) -> bool {
        let assumption = self.assumption.as_ref();
        facts.contains(&self.fact) || assumption.is_some_and(|fact| fact.is_confirmed_by(facts))
    }
}

impl JobDiff {
    /// Returns the parts of the change that have not run.
    pub(crate) fn untested(
        &self,
        job: &str,
        coverage: &JobCoverage,
        secrets: &RunSecrets,
    ) -> Vec<UntestedChange> {
        let mut idle: BTreeMap<String, (&str, Vec<&ChangedSetting>)> = BTreeMap::new();
        let mut others = Vec::new();
        for setting in self.settings() {
            match coverage.idle_part(setting.spot.owner()) {
                // That is all that this line asks for.
                _ if setting.spot.path() == "count" && setting.value == "0" => {}
                Some((part, why)) => idle
                    .entry(part)
                    .or_insert((why, Vec::new()))
                    .1
                    .push(setting),
                None => others.push(setting),
            }
        }
        let mut untested = Vec::new();
        for (part, (why, settings)) in idle {
            let finding = self.did_not_run(job, &settings, "", why);
            untested.push(Self::part(
                job,
                &JobSettingPath::new(&part, ""),
                &settings,
                finding,
            ));
        }
        for scope in self.needs_purge() {
            let mut settings = others.clone();
            settings.retain(|setting| scope.contains(&setting.spot));
            if !settings.is_empty() {
                let why = "Nomad rejects it as an update, so the old job must be purged first";
                let finding = self.did_not_run(job, &settings, "", why);
                untested.push(Self::part(job, scope, &settings, finding));
            }
        }
        for replaced in &coverage.replaced {
            let mut settings = others.clone();
            settings.retain(|setting| setting.is_in(&replaced.scope));
            if !settings.is_empty() {
                untested.push(self.replaced_part(job, replaced, &settings, secrets));
            }
        }
        for part in &mut untested {
            secrets.hide(&mut part.finding.text);
        }
        untested
    }

    /// Returns the whole change, for a job that has not started.
    pub(crate) fn all_untested(&self, job: &str) -> UntestedChange {
        let settings = Vec::from_iter(self.settings());
        let finding = self.did_not_run(job, &settings, "", "the job has not started");
        Self::part(job, &JobSettingPath::default(), &settings, finding)
    }

    fn replaced_part(
        &self,
        job: &str,
        by: &ReplacedSettings,
        settings: &[&ChangedSetting],
        secrets: &RunSecrets,
    ) -> UntestedChange {
        let mut finding = self.did_not_run(job, settings, by.scope.text(), &by.what);
        if let Some(option) = by.fact.as_ref().and_then(Assumption::option) {
            finding = finding.followed_by(format!(". To test it, add `{option}`"));
        }
        let of_value = by.fact.as_ref().and_then(Assumption::confirmation_of_value);
        match of_value.filter(|fact| !secrets.are_in(fact)) {
            Some(fact) => UntestedChange::with_fact(finding, fact, by.fact.clone()),
            None => Self::part(job, &by.scope, settings, finding),
        }
    }

    fn part(
        job: &str,
        setting_path: &JobSettingPath,
        settings: &[&ChangedSetting],
        finding: RunFinding,
    ) -> UntestedChange {
        let mut content = String::new();
        for ChangedSetting {
            spot: setting_path,
            value,
            ..
        } in settings
        {
            content += &format!("{setting_path} = {value}\n");
        }
        let subject = format!("{job}:{setting_path}");
        UntestedChange::new(finding, subject.trim_end_matches(':'), &content)
    }

    fn did_not_run(
        &self,
        job: &str,
        settings: &[&ChangedSetting],
        text: &str,
        why: &str,
    ) -> RunFinding {
        let Some((first, others)) = settings.split_first() else {
            return RunFindingKind::Unproven.with(why).of_job(job);
        };
        let subject = match (first.spot.to_string(), others.len()) {
            (name, 0) if name.is_empty() => "its file".to_owned(),
            (name, 0) => format!("`{name}`"),
            (name, more) => format!("`{name}` and {more} more"),
        };
        RunFindingKind::Unproven
            .with(format!("the change to {subject}"))
            .naming(self.place(first, text))
            .followed_by(format!(" did not run: {why}"))
            .of_job(job)
    }
}

impl FittedJob {
    /// Returns the assumptions that its old version did not need, each with its setting. A line that was replaced is
    /// not among them, because it counts as not tested.
    pub fn new_assumptions(
        &mut self,
        old: Option<&Self>,
        diff: &JobDiff,
    ) -> Vec<(JobSettingPath, Assumption)> {
        let known = old.map(Self::assumptions).unwrap_or_default();
        let mut new: Vec<(JobSettingPath, Assumption)> = Vec::new();
        for (setting_path, fact, mut keys) in self.assumptions() {
            let mut same = known
                .iter()
                .filter(|(_, old, _)| old.implies(&fact))
                .peekable();
            let is_known = same.peek().is_some();
            for (.., old_keys) in same {
                keys.retain(|key| !old_keys.contains(key));
            }
            let setting_path = match keys.first() {
                Some(key) if is_known => setting_path.with_text(key),
                None if is_known => continue,
                _ => setting_path,
            };
            if new.iter().all(|(_, other)| *other != fact) {
                new.push((setting_path, fact));
            }
        }
        // How a new volume is attached is a part of the assumption that it exists.
        self.changes.replaced.retain(|replaced| {
            !matches!(&replaced.fact, Some(volume @ (Assumption::Storage(_) | Assumption::HostVolume(_)))
                if new.iter().any(|(_, fact)| fact == volume))
        });
        for ReplacedSettings { scope, fact, .. } in &self.changes.replaced {
            let is_changed = diff.settings().iter().any(|setting| setting.is_in(scope));
            new.retain(|(_, other)| !is_changed || fact.as_ref() != Some(other));
        }
        new
    }

    /// Returns each assumption with its setting, and with the keys that templates read if it is about a secret.
    fn assumptions(&self) -> Vec<(JobSettingPath, Assumption, BTreeSet<String>)> {
        let (queries, mut all) = (queries::of_job(&self.job), Vec::new());
        for change in self.changes.all() {
            if let ChangeKind::Assumption(fact) = &change.kind {
                let keys = queries::keys_for(fact, &queries);
                all.push((change.spot.clone(), fact.clone(), keys));
            }
        }
        all
    }
}
