//! What a worker does with the user's jobs before and after a run.

use rehearse_cluster::engine::EngineRequest;
use rehearse_cluster::local::LocalCluster;
use rehearse_job_test::{JobTestMode, RunPurpose};
use rehearse_nomad::mutex::lock;
use rehearse_scenario::report::Report;
use serde_json::Value;

use super::workers::SharedRunQueue;
use super::{Reporter, RunOptions, ScenarioRun};
use crate::deploy::{nodes, read_for_cluster};
use crate::failure::Failure;
use crate::job_test::JobsUnderTest;
use crate::job_test::batches::{Capacity, divide};
use crate::job_test::kept_jobs::{self, RunningJobs};

/// Divides the jobs of `app`, unless the user's own tests may need any of them.
pub(super) fn batches(
    options: &RunOptions<'_>,
    capacity: Capacity,
) -> Result<Vec<Vec<String>>, Failure> {
    let Some(jobs) = options
        .watched
        .filter(|jobs| jobs.mode.is_app() && !jobs.tests.has_tests())
    else {
        return Ok(Vec::new());
    };

    let batches = divide(&jobs.profiles_to_run(), capacity)?;
    if batches.len() > 1 {
        options.reporter.printer().progress(&format!(
            "testing the jobs in {} batches: the engine's machine has {} CPUs and {} MiB of memory",
            batches.len(),
            capacity.processors,
            capacity.memory
        ));
    }
    Ok(batches)
}

/// Returns whether the runs of `app` give the same result in any order. They do not if a rollout brings another
/// version, or if an accepted failure ends the runs of its job.
pub(super) fn runs_are_independent(options: &RunOptions<'_>) -> bool {
    let has_changes = |jobs: &JobsUnderTest| jobs.has_since() || !jobs.next_versions.is_empty();
    options.reporter.criteria().accepted.is_empty() && !options.watched.is_some_and(has_changes)
}

/// Adapts the user's jobs to a cluster on which they do not run yet.
pub(super) async fn fit(
    options: &RunOptions<'_>,
    jobs_under_test: &JobsUnderTest,
    cluster: &LocalCluster,
) -> Result<RunningJobs, Failure> {
    let progress = |line: &str| options.reporter.printer().progress(line);
    let criteria = options.reporter.criteria();
    let fitted = jobs_under_test
        .application(cluster, &criteria, &progress)
        .await;
    for job in fitted.iter().flat_map(|fitted| &fitted.newly_invalid) {
        options.reporter.outcomes().record_valid_old_version(job);
    }
    if options.reporter.mode() == JobTestMode::JobTest {
        jobs_under_test
            .add_rejections(&mut options.reporter.outcomes(), options.reporter.secrets());
    }
    let fitted = fitted?;
    Ok(RunningJobs::new(fitted.scenario_jobs, fitted.findings))
}

/// Returns the user's jobs as the cluster's Nomad reads them. Nothing is adapted, so no variable may lack its value.
pub(super) async fn as_written(
    options: &RunOptions<'_>,
    jobs_under_test: &JobsUnderTest,
    cluster: &LocalCluster,
) -> Result<Vec<Value>, Failure> {
    let jobs = jobs_under_test.files.all();
    let engine = EngineRequest::default();
    read_for_cluster(&jobs, cluster, &engine, options.host.environment).await?;
    let version = &cluster.record().version;
    jobs.iter().map(|job| job.as_written(version)).collect()
}

/// Aims a run of `app` at its jobs. Returns whether there is anything to disturb.
pub(super) async fn aim(
    queue: &SharedRunQueue,
    run: &mut ScenarioRun,
    jobs: &mut RunningJobs,
    cluster: &LocalCluster,
) -> bool {
    let scenario_jobs = &mut jobs.scenario_jobs;
    lock(queue).prepare_jobs(run, scenario_jobs);
    // Those about the jobs of other batches belong to their runs.
    jobs.findings.retain(|finding| {
        run.batch.is_empty()
            || finding
                .jobs()
                .all(|job| run.batch.iter().any(|own| own == job))
    });
    if !run
        .part
        .retain(|id| scenario_jobs.jobs.iter().any(|job| job.id == *id))
    {
        return false;
    }
    let rolled_out = lock(queue).rolled_out(run).clone();
    let waiting = lock(queue).waiting_for(run);
    let is_needed = match &mut run.part {
        RunPurpose::NodeFault(aims) => {
            kept_jobs::choose_node(scenario_jobs, aims, &waiting, cluster)
                .await
                .unwrap_or(true)
        }
        part @ RunPurpose::Templates(_) => part.retain(|id| {
            scenario_jobs
                .jobs
                .iter()
                .any(|job| job.id == *id && !job.template_changes.is_empty())
        }),
        RunPurpose::Stop(groups, aims) => {
            aims.retain(|id| {
                let mut jobs = scenario_jobs.jobs.iter();
                jobs.any(|job| job.id == *id && !job.groups_to_stop(*groups).is_empty())
            });
            !aims.is_empty()
        }
        part @ RunPurpose::Restart(_) => part.retain(|id| {
            let mut jobs = scenario_jobs.jobs.iter();
            jobs.any(|job| job.id == *id && job.is_worth_restarting())
        }),
        _ => true,
    };
    scenario_jobs.aim_at(&run.part, &rolled_out, nodes(cluster).len());
    kept_jobs::note_lone_instances(scenario_jobs, cluster).await;
    is_needed
}

/// Puts a run back if it has started old versions that cannot be rolled out from. Returns whether it has.
pub(super) fn repeat_with_new_versions(
    reporter: &Reporter,
    queue: &SharedRunQueue,
    number: usize,
    run: &ScenarioRun,
    report: &Report,
) -> bool {
    let jobs = rehearse_diagnosis::old_versions_to_replace(report);
    if jobs.is_empty() {
        return false;
    }

    for job in jobs {
        if !report.has_passed(job) {
            reporter.message(&format!(
                "note: the old version of `{job}` does not start, so the new one starts without it"
            ));
        }
    }
    lock(queue).repeat_with_new_versions(number, run.clone(), report);
    true
}
