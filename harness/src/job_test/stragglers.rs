//! A job that does not become healthy keeps its run waiting until its `healthy_deadline`, and no fault may disturb that
//! wait. So the jobs that are ready go on with their runs on a second cluster.

use std::sync::Mutex;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rehearse_cluster::local::LocalCluster;
use rehearse_diagnosis::{JobsOfRun, PreparedRun};
use rehearse_job_test::RunPurpose;
use rehearse_nomad::mutex::lock;
use rehearse_scenario::report::Report;
use tokio::sync::{mpsc, oneshot};

use super::RunQueue;
use crate::failure::Failure;
use crate::runs::workers::{SharedRunQueue, work};
use crate::runs::{RunOptions, ScenarioRun};

/// Runs a scenario, and beside it the later runs that it would hold up.
pub(crate) async fn run(
    options: &RunOptions<'_>,
    queue: &SharedRunQueue,
    run: &ScenarioRun,
    cluster: &LocalCluster,
    mut prepared: PreparedRun,
) -> Result<Report, Failure> {
    let (sender, mut stragglers) = mpsc::channel(1);
    if let JobsOfRun::Watched(jobs) = &mut prepared.jobs
        && jobs.requests.is_empty()
        && !jobs.has_check
        && holds_up_others(&lock(queue), run)
    {
        jobs.stragglers = Some(sender);
    }
    let (is_running, ended) = oneshot::channel::<()>();
    let own = prepared.run(cluster).inspect(|_| drop(is_running));
    let others = async {
        tokio::select! {
            biased;
            _ = ended => Ok(()),
            Some(jobs) = stragglers.recv() => run_others(options, queue, run, jobs).await,
        }
    };
    let (report, others) = futures::join!(own, others);
    others.map(|()| report)
}

/// Returns whether the later runs wait for this one, and could go on elsewhere.
fn holds_up_others(queue: &RunQueue, run: &ScenarioRun) -> bool {
    let is_rollout = matches!(run.part, RunPurpose::Rollout(_));
    queue.may_split && (run.is_first_start() || is_rollout && !queue.may_share_app)
}

/// It is boxed, because a worker calls it and it starts a worker.
fn run_others<'r>(
    options: &'r RunOptions<'_>,
    queue: &'r SharedRunQueue,
    run: &'r ScenarioRun,
    stragglers: Vec<String>,
) -> BoxFuture<'r, Result<(), Failure>> {
    Box::pin(async move {
        let reporter = options.reporter;
        let others = lock(queue).split_off(run, &stragglers, |run| reporter.plan(run));
        if others.is_empty() {
            return Ok(());
        }
        let names = stragglers.join(", ");
        reporter.printer().progress(&format!(
            "still waiting for {names}; the other jobs continue on a second cluster"
        ));
        work(options, &Mutex::new(others), 0).await
    })
}
