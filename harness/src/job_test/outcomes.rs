//! Creates the outcome of each job for `job test`, and decides those that need no run.

use rehearse_job::adapt::JobProfile;
use rehearse_job_test::JobTestMode;
use rehearse_job_test::report::JobOutcomes;
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::secrets::RunSecrets;
use semver::Version;

use super::JobsUnderTest;
use crate::deploy::UserJob;
use crate::failure::Failure;

impl JobsUnderTest {
    /// Returns an open outcome for each job that runs, and those of the changed inputs that no job reads.
    pub fn outcomes(&self, criteria: Criteria) -> JobOutcomes {
        let mut outcomes = JobOutcomes::default();
        outcomes.mode = self.mode;
        outcomes.criteria = self.criteria(criteria);
        outcomes.is_about_change = self.has_since();
        // The runs of `run app` name their jobs themselves.
        if self.mode == JobTestMode::JobTest {
            for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
                outcomes.add_job(&profile.id, job.name());
            }
        }
        for (name, why) in self.since.iter().flat_map(|since| &since.unread.unfollowed) {
            outcomes.add_unread(name, why.clone());
        }
        outcomes
    }

    /// Adds the skipped jobs that have changed, which are only checked.
    pub fn add_skipped_jobs(
        &self,
        version: &Version,
        secrets: &RunSecrets,
        outcomes: &mut JobOutcomes,
    ) {
        let Some(since) = &self.since else { return };
        for job in since
            .changed_skipped
            .iter()
            .map(|index| &self.skipped[*index])
        {
            let id = job.profile().id;
            let failure = job.check(version).err();
            let reason = failure.map(|failure| rejection(job, &id, version, &failure, secrets));
            outcomes.add_skipped(&id, job.name(), reason);
        }
    }

    /// Finds the files that are rejected without a cluster. They get no run, and cause none of other jobs.
    pub fn set_aside_rejected(&mut self, version: &Version) {
        for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
            if job.check(version).is_err() {
                self.rejected.push(profile.id);
            }
        }
        if !self.rejected.is_empty() {
            self.keep_affected();
        }
    }

    pub fn are_all_rejected(&self) -> bool {
        self.profiles_to_run().is_empty()
    }

    /// Decides the jobs that were set aside. Returns the errors to print: the summary will not repeat them.
    pub fn add_rejected_files(
        &self,
        version: &Version,
        secrets: &RunSecrets,
        outcomes: &mut JobOutcomes,
    ) -> Vec<String> {
        let mut errors = Vec::new();
        for (job, JobProfile { id, .. }) in self.files.jobs.iter().zip(self.profiles()) {
            if !self.rejected.contains(&id) {
                continue;
            }
            let Err(failure) = job.check(version) else {
                continue;
            };
            let old = self.old_version_of(&id);
            if old.is_some_and(|old| old.check(version).is_ok()) {
                outcomes.record_valid_old_version(&id);
            }
            let reason = rejection(job, &id, version, &failure, secrets);
            outcomes.reject(&reason);
            if outcomes.take_over_reason(&id) {
                let mut error = failure.text().trim_end().to_owned();
                error.extend(reason.remedy.map(|remedy| format!("\n  note: {remedy}")));
                secrets.hide(&mut error);
                errors.push(error);
            }
        }
        errors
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
