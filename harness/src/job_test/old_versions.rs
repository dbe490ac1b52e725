//! `--since`: decides which changed jobs start in their old versions, and why.

use std::collections::BTreeMap;

use rehearse_job::OldVersionUse;
use rehearse_job::adapt::JobSettingPath;
use rehearse_job::json::text_or;
use rehearse_job_test::ScenarioJobs;
use rehearse_nomad::accept::Criteria;
use serde_json::{Value, json};

use super::since::Since;
use crate::deploy::FittedUserJob;
use crate::deploy::launch::JobInputs;
use crate::failure::Failure;

/// What has become of the old versions on one cluster.
#[derive(Default)]
pub(super) struct OldVersions {
    /// By the IDs of the jobs that start in their old versions.
    uses: BTreeMap<String, OldVersionUse>,
    /// The IDs of the jobs that have a mistake now, and had none.
    pub(super) newly_invalid: Vec<String>,
}

impl OldVersions {
    /// Puts the old versions that must start in place of today's `jobs`, and returns these.
    pub(super) fn put_first(
        &mut self,
        since: &Since,
        jobs: &mut [FittedUserJob],
        old: Vec<Result<FittedUserJob, Failure>>,
        given: &JobInputs,
        criteria: &Criteria,
    ) -> Vec<FittedUserJob> {
        let mut old_jobs = Vec::from_iter(old.into_iter().map(Result::ok));
        let mut next = Vec::new();
        for changed in &since.changed {
            let Some(new) = jobs.iter_mut().find(|job| job.fitted.id() == changed.id) else {
                continue;
            };
            let old = changed.old.and_then(|index| old_jobs[index].take());
            new.warn_of_new_assumptions(old.as_ref(), given);
            let Some(mut old) = old.filter(|old| old.mistakes().is_empty()) else {
                continue;
            };

            let is_rejected = new.fitted.written.is_null();
            if !is_rejected
                && let Some(setting) = fixed_setting(&old.fitted.written, &new.fitted.written)
            {
                let why = format!(
                    "Nomad rejects an update that changes `{setting}`, so the old job must be purged first"
                );
                new.fitted
                    .changes
                    .mistake(JobSettingPath::new("", setting), why);
            }
            if is_rejected || !new.mistakes().is_empty() {
                self.newly_invalid.push(changed.id.clone());
                continue;
            }

            let purpose = if changed.rolls_out
                && old.fitted.has_own_program()
                && new.fitted.has_own_program()
            {
                OldVersionUse::Rollout
            } else if criteria.may_accept_stop_of(&changed.id) {
                OldVersionUse::Comparison
            } else {
                continue;
            };
            self.uses.insert(changed.id.clone(), purpose);
            old.fitted.job["ID"] = json!(changed.id);
            next.push(std::mem::replace(new, old));
        }
        next
    }

    pub(super) fn mark(&self, scenario_jobs: &mut ScenarioJobs, criteria: &Criteria) {
        for job in &mut scenario_jobs.jobs {
            job.old_version = self.uses.get(&job.id).copied();
            job.ends_at_first_crash = job.old_version.is_some();
            // Otherwise it might seem to get further than a new version with the same defect.
            if job.old_version.is_some() && !criteria.may_accept_stop_of(&job.id) {
                job.hurry_old_version();
            }
        }
    }
}

/// Returns a setting that differs between two versions, although a job must keep it. Nomad would say so only in a
/// rollout, which batch jobs and stand-ins do not get.
fn fixed_setting(old: &Value, new: &Value) -> Option<&'static str> {
    let differs = |field, default| text_or(old, field, default) != text_or(new, field, default);
    let is_added_or_removed = |field: &str| old[field].is_null() != new[field].is_null();
    if differs("Namespace", "default") {
        // That is another job.
        None
    } else if differs("Type", "service") {
        Some("type")
    } else if is_added_or_removed("Periodic") {
        Some("periodic")
    } else if is_added_or_removed("ParameterizedJob") {
        Some("parameterized")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_keeps_its_type_and_its_way_to_launch() {
        let batch = json!({ "Type": "batch" });
        let periodic = |cron| json!({ "Type": "batch", "Periodic": { "Spec": cron } });
        let parameterized = json!({ "Type": "batch", "ParameterizedJob": {} });
        for (old, new, expected) in [
            (json!({}), json!({ "Type": "service" }), None),
            (json!({}), batch.clone(), Some("type")),
            (json!({ "Namespace": "shop" }), batch.clone(), None),
            (batch.clone(), periodic("@daily"), Some("periodic")),
            (periodic("@daily"), periodic("@hourly"), None),
            (parameterized, batch, Some("parameterized")),
        ] {
            assert_eq!(fixed_setting(&old, &new), expected, "{old} to {new}");
        }
    }
}
