//! Creates the outcome of each job for `job test`, and decides those that need no run.

use std::sync::Arc;

use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::job_test::report::{ChangeCriteria, ChangeSinceCommit, JobOutcomes};
use rehearse_scenario::mutex::lock;
use semver::Version;

use super::JobsUnderTest;
use crate::deploy::UserJob;
use crate::failure::Failure;

impl JobsUnderTest {
    /// Returns an open outcome for each job that runs.
    pub fn outcomes(&self, secrets: &RunSecrets) -> JobOutcomes {
        let mut outcomes = JobOutcomes::default();
        outcomes.mode = self.mode;
        outcomes.of_changes = ChangeCriteria {
            fails_on_untested: false,
            facts: self.files.given.production.facts.clone(),
            secrets: secrets.clone(),
        };
        for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
            let change = match self.change_of(&profile.id) {
                Some(changed) => ChangeSinceCommit::Diff(Arc::clone(&changed.diff)),
                None => ChangeSinceCommit::None,
            };
            outcomes.add_job(&profile.id, job.name(), change);
        }
        outcomes
    }

    /// Adds the changes that get no run: those of skipped jobs, which are only checked, and of files that no job reads.
    pub fn add_changes_without_run(
        &self,
        version: &Version,
        reads_hcl1: bool,
        outcomes: &mut JobOutcomes,
    ) {
        let Some(since) = &self.since else { return };
        let secrets = &outcomes.of_changes.secrets.clone();
        for job in since
            .changed_skipped
            .iter()
            .map(|index| &self.skipped[*index])
        {
            let id = job.profile().id;
            let failure = job.check(version, reads_hcl1).err();
            let reason = failure.map(|failure| rejection(job, &id, version, &failure, secrets));
            outcomes.add_job(&id, job.name(), ChangeSinceCommit::Skipped(reason));
        }
        for (name, untested) in &since.unread.unfollowed {
            outcomes.add_job(name, name, ChangeSinceCommit::Unfollowed(untested.clone()));
        }
    }

    /// Decides the jobs that `job check` rejects for this version of Nomad. Fails if that leaves none to run.
    pub fn check_files(
        &self,
        version: &Version,
        reads_hcl1: bool,
        outcomes: &mut JobOutcomes,
    ) -> Result<(), Failure> {
        let secrets = &outcomes.of_changes.secrets.clone();
        let mut failures = Vec::new();
        for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
            let (id, Err(failure)) = (&profile.id, job.check(version, reads_hcl1)) else {
                continue;
            };
            let reason = rejection(job, id, version, &failure, secrets);
            outcomes.reject(&reason);
            failures.push(failure);
            if self.has_since() && self.change_of(id).is_none() {
                outcomes.record_old_check(id, Some(reason));
            } else if let Some(old) = self.old_version_of(id) {
                let failure = old.check(version, reads_hcl1).err();
                let reason = failure.map(|failure| rejection(old, id, version, &failure, secrets));
                outcomes.record_old_check(id, reason);
            }
        }
        let is_any_left = failures.len() < self.files.jobs.len();
        match failures.into_iter().next() {
            Some(failure) if !is_any_left => Err(failure),
            _ => Ok(()),
        }
    }

    /// Decides the jobs that Nomad itself has rejected.
    pub(crate) fn add_rejections(&self, outcomes: &mut JobOutcomes, secrets: &RunSecrets) {
        for rejection in lock(&self.rejections).iter() {
            outcomes.reject(&hidden(rejection.clone(), secrets));
        }
    }
}

fn rejection(
    job: &UserJob,
    id: &str,
    version: &Version,
    failure: &Failure,
    secrets: &RunSecrets,
) -> RunFinding {
    hidden(job.refusal(version, failure).of_job(id), secrets)
}

fn hidden(mut finding: RunFinding, secrets: &RunSecrets) -> RunFinding {
    secrets.hide(&mut finding.text);
    finding
}
