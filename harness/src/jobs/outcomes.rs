//! Creates the outcome of each job for `job test`, and decides those that need no run.

use rehearse_nomad::secrets::RunSecrets;
use semver::Version;

use super::Watched;
use crate::failure::Failure;
use crate::finding::Finding;
use crate::host::lock;
use crate::report::app::JobOutcomes;

impl Watched {
    /// Returns an open outcome for each job.
    pub fn outcomes(&self) -> JobOutcomes {
        let mut outcomes = JobOutcomes::default();
        outcomes.decide_exit = true;
        for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
            let is_changed = self.changed().is_some_and(|ids| ids.contains(&profile.id));
            outcomes.add_job(&profile.id, job.name(), is_changed);
        }
        outcomes
    }

    /// Decides the jobs that `job check` rejects for this version of Nomad. Fails if that leaves none to run.
    pub fn check_files(
        &self,
        version: &Version,
        reads_hcl1: bool,
        outcomes: &mut JobOutcomes,
        secrets: &RunSecrets,
    ) -> Result<(), Failure> {
        let mut failures = Vec::new();
        for (job, profile) in self.files.jobs.iter().zip(self.profiles()) {
            let (id, Err(failure)) = (&profile.id, job.check(version, reads_hcl1)) else {
                continue;
            };
            outcomes.reject(&hidden(job.refusal(version, &failure).of_job(id), secrets));
            failures.push(failure);
            if let Some(old) = self.old_version_of(id) {
                let failure = old.check(version, reads_hcl1).err();
                let rejection = failure
                    .map(|failure| hidden(old.refusal(version, &failure).of_job(id), secrets));
                outcomes.record_old_check(id, rejection);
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

fn hidden(mut finding: Finding, secrets: &RunSecrets) -> Finding {
    secrets.hide(&mut finding.text);
    finding
}
