//! Worker pool: each worker owns a cluster and takes the next scenario from a shared queue. It prefers scenarios that
//! its cluster already fits, so that few clusters are created.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use futures::future::join_all;

use super::app::{Part, RunningJobs};
use super::cluster_slot::{ClusterSlot, NoCluster};
use super::{NewClusters, Reporter, ScenarioRun, Size, ignored_settings, passed};
use crate::docker::DockerEngine;
use crate::docker::probe::EngineReport;
use crate::environment::Environment;
use crate::failure::Failure;
use crate::finding::{Finding, Kind};
use crate::host::Host;
use crate::jobs::{Watched, WithJobs};
use crate::process;
use crate::runner::{self, Folder, Interrupt, RunRequest};
use crate::scenario::Scenario;
use crate::target::docker::{DockerCluster, Lock};
use crate::target::{Capability, Target as _};

/// Memory that one agent needs, in MiB: twice the measured use.
const SIMULATED_AGENT: u64 = 40;
const NOMAD_AGENT: u64 = 200;
/// The share of this machine's memory that clusters may use, in percent.
const MEMORY_SHARE: u64 = 75;

/// Where the clusters for the runs come from.
pub enum ClusterSource {
    /// An existing cluster, which is kept.
    Existing {
        name: String,
        engine: Arc<dyn DockerEngine>,
        /// Prevents other commands from removing the cluster or running scenarios on it.
        _lock: Lock,
    },
    /// New clusters, which are removed afterwards.
    New {
        /// The engine that runs them.
        engine: Arc<dyn DockerEngine>,
        new: Box<NewClusters>,
    },
}

/// How to run the scenarios.
pub struct RunOptions<'o> {
    pub environment: &'o Environment,
    /// Returns the options of a scenario for [`repeat_command`](super::repeat_command), if a command can repeat it.
    pub repeat_options: Option<&'o dyn Fn(&Scenario) -> String>,
    pub clusters: &'o ClusterSource,
    pub reporter: &'o Reporter,
    /// Keep the cluster and its jobs if a run does not pass.
    pub keep_failed: bool,
    /// Whether only the verdict matters, so that nobody waits for a new cluster to recover.
    pub is_trial: bool,
    pub interrupt: Interrupt,
    /// Maximum number of clusters at the same time.
    pub jobs: usize,
    /// The command with which scenarios may restart the Docker engine.
    pub restart_engine_with: Option<&'o str>,
    /// For a soak: stop making faults after this time.
    pub until: Option<std::time::Duration>,
    /// Jobs of the user that scenarios watch.
    pub watched: Option<&'o Watched>,
    /// Whether the steps of scenario files may run commands on this machine.
    pub allow_commands: bool,
    /// The configurations that an upgrade must accept.
    pub agent_files: &'o [runner::AgentFiles],
    pub test: &'o runner::TestInputs,
}

impl<'o> RunOptions<'o> {
    /// Returns the options for runs that follow each other, without jobs or commands of the user.
    pub fn new(host: &Host<'o>, clusters: &'o ClusterSource, reporter: &'o Reporter) -> Self {
        Self {
            environment: host.environment,
            test: host.test,
            clusters,
            reporter,
            repeat_options: None,
            keep_failed: false,
            is_trial: false,
            interrupt: Interrupt::never(),
            jobs: 1,
            restart_engine_with: None,
            until: None,
            watched: None,
            allow_commands: false,
            agent_files: &[],
        }
    }

    fn folder_for(&self, run: &ScenarioRun) -> Result<Folder, Failure> {
        let reports = &self.reporter.folder;
        match self.repeat_options {
            Some(options) => run.folder(reports, &options(&run.scenario)),
            None => Folder::create(reports, &run.scenario.name).map_err(Failure::environment),
        }
    }
}

/// The runs that no worker has taken yet, with their numbers and the clusters that they need.
struct Queue {
    runs: Mutex<VecDeque<(usize, Size, ScenarioRun)>>,
    /// Set when no further run may start.
    closed: AtomicBool,
}

impl Queue {
    /// Returns the next run that needs a cluster of this size, or the first one if there is none.
    fn take(&self, size: Option<&Size>) -> Option<(usize, Size, ScenarioRun)> {
        if self.closed.load(Ordering::Relaxed) {
            return None;
        }
        let mut runs = self.runs.lock().unwrap_or_else(PoisonError::into_inner);
        // The runs of `app` keep their order.
        let fits = runs
            .iter()
            .position(|(_, needed, run)| Some(needed) == size || run.part != Part::Alone);
        runs.remove(fits.unwrap_or(0))
    }

    fn close(&self) {
        self.closed.store(true, Ordering::Relaxed);
    }
}

/// Runs all scenarios. Returns the names of those that were not started.
pub async fn run_all(
    options: &RunOptions<'_>,
    runs: Vec<ScenarioRun>,
) -> Result<Vec<String>, Failure> {
    let (ClusterSource::Existing { engine: docker, .. }
    | ClusterSource::New { engine: docker, .. }) = options.clusters;
    let queued: VecDeque<_> = runs
        .into_iter()
        .enumerate()
        .map(|(number, run)| (number, options.clusters.size_for(&run), run))
        .collect();
    let jobs = match options.clusters {
        ClusterSource::Existing { .. } => 1,
        ClusterSource::New { new, .. } => {
            if let Some(why) = new.weak_boot() {
                options.reporter.weak_boot.get_or_init(|| why);
            }
            let machine = docker.report().await?;
            let largest = queued.iter().map(|(_, size, _)| size.agents()).max();
            let most = max_clusters(&machine, largest.unwrap_or(0), new.is_simulated());
            let jobs = options.jobs.min(most).min(queued.len()).max(1);
            if most < options.jobs.min(queued.len()) {
                options.reporter.message(&format!(
                    "running {jobs} instead of {} clusters at the same time: the engine's machine has \
                     {} processors and {} MiB of memory",
                    options.jobs,
                    machine.processors,
                    machine.memory >> 20
                ));
            }
            jobs
        }
    };
    let queue = Queue {
        runs: Mutex::new(queued),
        closed: AtomicBool::new(false),
    };
    let workers = (0..jobs).map(|_| {
        let slot = ClusterSlot::new(options, docker.clone());
        work(options, &queue, slot)
    });
    let outcomes = join_all(workers).await;
    let left = queue
        .runs
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    for outcome in outcomes {
        outcome?;
    }
    Ok(left
        .into_iter()
        .map(|(_, _, run)| run.scenario.name)
        .collect())
}

/// One worker: runs scenarios until the queue is empty or closed, then removes its cluster.
async fn work(
    options: &RunOptions<'_>,
    queue: &Queue,
    mut slot: ClusterSlot<'_>,
) -> Result<(), Failure> {
    let mut kept = false;
    let outcome = loop {
        if options.interrupt.is_raised() {
            break Ok(());
        }
        let Some(next) = queue.take(slot.size()) else {
            break Ok(());
        };
        let (number, size, run) = &next;
        let done = match why_skipped(options, &run.scenario, size) {
            Some(why) => skip(options, *number, run, why).await.map(|()| false),
            None => Box::pin(run_one(options, queue, &mut slot, next)).await,
        };
        match done {
            Ok(keep) => kept = keep,
            Err(failure) => {
                queue.close();
                break Err(failure);
            }
        }
        if kept {
            queue.close();
            break Ok(());
        }
    };
    let cleared = slot.clear(kept).await;
    outcome.and(cleared)
}

/// Returns why it is no use to create a cluster for a scenario.
fn why_skipped(options: &RunOptions<'_>, scenario: &Scenario, size: &Size) -> Option<String> {
    let ClusterSource::New { new, engine } = options.clusters else {
        if !scenario.steps.iter().any(crate::step::Step::configures) {
            return None;
        }
        return Some(format!(
            "scenario `{}` would leave your cluster with other settings: run it without `--on`",
            scenario.name
        ));
    };
    let missing = scenario.needs().into_iter().find(|&needed| match needed {
        Capability::RestartEngine => {
            engine.processes().is_none() && options.restart_engine_with.is_none()
        }
        Capability::Readdress => engine.processes().is_none(),
        _ => new.rules_out(needed),
    });
    if let Some(missing) = missing {
        let (name, word, how) = (&scenario.name, missing.word(), missing.how_to_enable()?);
        return Some(format!(
            "scenario `{name}` needs `{word}`, which its cluster would not support (to get it: {how})"
        ));
    }
    // The user's jobs take the place of the scenario's.
    if new.is_simulated()
        && options.watched.is_none()
        && let Some(why) = scenario.not_simulated()
    {
        return Some(why);
    }
    new.wrong_agents(scenario, size)
}

async fn skip(
    options: &RunOptions<'_>,
    number: usize,
    run: &ScenarioRun,
    why: String,
) -> Result<(), Failure> {
    let request = RunRequest {
        seed: run.seed,
        folder: Some(options.folder_for(run)?),
        secrets: options.reporter.secrets().clone(),
        ..RunRequest::default()
    };
    let report = runner::skip(&run.scenario, None, request, why).await;
    options.reporter.add(number, report);
    Ok(())
}

/// Runs one scenario. Returns whether the cluster must be kept as it is.
async fn run_one(
    options: &RunOptions<'_>,
    queue: &Queue,
    slot: &mut ClusterSlot<'_>,
    (number, size, run): (usize, Size, ScenarioRun),
) -> Result<bool, Failure> {
    let folder = options.folder_for(&run)?;
    // A scenario of the user's may need its first steps, which would be left out for jobs that run already.
    let shares_jobs = run.part != Part::Alone
        && run.is_built_in()
        && matches!(options.clusters, ClusterSource::New { .. });
    if slot.jobs.is_some()
        && (!shares_jobs || run.part == Part::Start || slot.size() != Some(&size))
    {
        slot.remove().await?;
    }
    let mut jobs = slot.jobs.take();
    let cluster = match slot.cluster(&size).await {
        Ok(cluster) => cluster,
        Err(NoCluster::Interrupted) => {
            // Back into the queue, so that it is reported as not run.
            let mut runs = queue.runs.lock().unwrap_or_else(PoisonError::into_inner);
            runs.push_front((number, size, run));
            return Ok(false);
        }
        Err(NoCluster::Failed(failure)) => return Err(failure),
    };
    let mut findings = findings_on_cluster(options, cluster, &size, &run).await;
    let with_jobs = Box::pin(with_jobs(options, &run, cluster, &mut jobs)).await?;
    findings.extend(with_jobs.request.findings);
    let request = RunRequest {
        seed: run.seed,
        folder: Some(folder),
        keep_failed: options.keep_failed,
        interrupt: options.interrupt.clone(),
        listener: options
            .reporter
            .printer()
            .listener(&run.scenario.name, cluster),
        until: options.until,
        keeps_jobs: shares_jobs,
        is_last_on_cluster: options.is_trial
            && matches!(options.clusters, ClusterSource::New { .. }),
        findings,
        ..with_jobs.request
    };
    let report = runner::run_with(&with_jobs.scenario, cluster, request).await;
    options.reporter.add(number, report.clone());
    if !passed(&report) && options.keep_failed {
        return Ok(true);
    }
    if run.part == Part::Start && !passed(&report) {
        queue.close();
    }
    if let Some(jobs) = jobs.filter(|_| shares_jobs) {
        slot.jobs = tokio::select! {
            jobs = jobs.after(&run.part, &with_jobs.scenario, &report, cluster) => jobs,
            () = options.interrupt.raised() => None,
        };
    }
    if !report.cluster_fit || shares_jobs && slot.jobs.is_none() {
        give_up_cluster(options, queue, slot).await?;
    }
    Ok(false)
}

async fn give_up_cluster(
    options: &RunOptions<'_>,
    queue: &Queue,
    slot: &mut ClusterSlot<'_>,
) -> Result<(), Failure> {
    // An existing cluster cannot be replaced, and a damaged one would spoil the next results.
    if let ClusterSource::Existing { name, .. } = options.clusters {
        options.reporter.message(&format!(
            "cluster `{name}` was not fully restored: no further scenario runs on it"
        ));
        queue.close();
    }
    slot.remove().await
}

async fn findings_on_cluster(
    options: &RunOptions<'_>,
    cluster: &DockerCluster,
    size: &Size,
    run: &ScenarioRun,
) -> Vec<Finding> {
    let mut notes = ignored_settings::warnings(cluster).await;
    notes.extend(options.clusters.notes_on(size, run));
    let mut findings = Vec::from_iter(notes.iter().map(|note| Kind::Note.with(note)));
    if let ClusterSource::New { new, .. } = options.clusters
        && let Some(from) = &new.from
    {
        from.describe(cluster, options.reporter.printer());
        findings.extend(from.findings(cluster));
    }
    findings
}

/// Puts the user's jobs into a scenario, if there are any, and allows the commands that the user has allowed.
async fn with_jobs(
    options: &RunOptions<'_>,
    ScenarioRun { scenario, part, .. }: &ScenarioRun,
    cluster: &DockerCluster,
    jobs: &mut Option<RunningJobs>,
) -> Result<WithJobs, Failure> {
    let progress = |line: &str| options.reporter.printer().progress(line);
    if let Some(watched) = options.watched
        && jobs.is_none()
        && scenario.exact_cluster().clients != Some(0)
        && !cluster.has_snapshot()
    {
        *jobs = Some(RunningJobs::new(
            watched.application(cluster, &progress).await?,
        ));
    }
    let mut with_jobs = match jobs.clone() {
        Some(mut jobs) => {
            part.apply(&mut jobs.application, &jobs.rolled_out, cluster);
            WithJobs::of(scenario, Some(jobs.application), jobs.findings)
        }
        None => WithJobs::of(scenario, None, Vec::new()),
    };
    if with_jobs.request.application.is_none()
        && options.watched.is_some_and(|watched| watched.must_run)
    {
        let findings = with_jobs.request.findings.iter();
        let why: String = findings.map(|finding| format!(": {finding}")).collect();
        return Err(Failure::input(format!(
            "scenario `{}` would not run your jobs{why}",
            scenario.name
        )));
    }
    crate::jobs::image_arch::check_steps(cluster, &scenario.steps, &mut with_jobs.request).await;
    with_jobs.request.test = options.test.clone();
    with_jobs.request.agent_files = options.agent_files.to_vec();
    if let Some(next) = cluster.next_version() {
        with_jobs.request.unsupported =
            crate::engine::unsupported_upgrade(&cluster.record().version, &next);
    }
    with_jobs
        .request
        .secrets
        .add_all(options.reporter.secrets());
    for (_, text) in options.agent_files.iter().flat_map(|agent| &agent.files) {
        super::secrets::add_from_file(&mut with_jobs.request.secrets, text);
    }
    let only_checks =
        options.watched.is_some_and(Watched::has_check) && scenario.first_command().is_none();
    if options.allow_commands || only_checks {
        let variables = super::nomad_variables(cluster, &cluster.agents()[0]);
        let variables = variables
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value));
        with_jobs.request.command_variables = Some(variables.collect());
    }
    Ok(with_jobs)
}

impl ClusterSource {
    /// Returns a note for the report if a scenario does not run with the requested time scale or snapshot.
    fn notes_on(&self, size: &Size, run: &ScenarioRun) -> Option<String> {
        match self {
            Self::New { new, .. } if size.time_scale < new.time_scale() => Some(format!(
                "time scale {} instead of {}: the most that `{}` supports",
                size.time_scale,
                new.time_scale(),
                run.scenario.name
            )),
            Self::New { new, .. } if new.snapshot.is_some() && size.clients > 0 => {
                Some("without your snapshot, whose tasks would run on these clients".to_owned())
            }
            Self::Existing { .. } | Self::New { .. } => None,
        }
    }

    fn size_for(&self, run: &ScenarioRun) -> Size {
        match self {
            Self::Existing { .. } => Size::default(),
            Self::New { new, engine } => Size {
                all_faults: engine.processes().is_some()
                    && run
                        .scenario
                        .needs()
                        .into_iter()
                        .any(process::needs_namespaces),
                ..new.size_for(&run.scenario)
            },
        }
    }
}

/// Returns how many clusters a machine can run at the same time. Each uses about one core during an election, and
/// without free memory the kernel kills agents.
fn max_clusters(machine: &EngineReport, agents: u64, simulated: bool) -> usize {
    let each = if simulated {
        SIMULATED_AGENT
    } else {
        NOMAD_AGENT
    };
    let memory = (machine.memory >> 20) * MEMORY_SHARE / 100;
    let by_memory = memory / (each * agents).max(1);
    usize::try_from(by_memory.min(machine.processors).max(1)).unwrap_or(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_clusters_depends_on_memory_and_processors() {
        let machine = |memory_gib: u64, processors| EngineReport {
            memory: memory_gib << 30,
            processors,
            ..EngineReport::default()
        };
        assert_eq!(max_clusters(&machine(64, 4), 6, false), 4);
        assert_eq!(max_clusters(&machine(4, 16), 6, false), 2);
        assert_eq!(max_clusters(&machine(4, 16), 6, true), 12);
        assert_eq!(max_clusters(&machine(0, 0), 6, true), 1);
    }

    #[test]
    fn a_worker_prefers_runs_that_fit_its_cluster() {
        let run = |name: &str| ScenarioRun {
            part: Part::Alone,
            scenario: Scenario::new(name, ""),
            argument: name.to_owned(),
            seed: 1,
        };
        let (small, large) = (
            Size {
                servers: 3,
                ..Size::default()
            },
            Size {
                servers: 5,
                ..Size::default()
            },
        );
        let runs = [
            (0, small.clone(), run("a")),
            (1, large.clone(), run("b")),
            (2, small, run("c")),
        ];
        let queue = Queue {
            runs: Mutex::new(runs.into_iter().collect()),
            closed: AtomicBool::new(false),
        };
        let taken = |size: Option<&Size>| queue.take(size).map(|(number, ..)| number);
        assert_eq!(taken(Some(&large)), Some(1));
        assert_eq!(taken(Some(&large)), Some(0), "the next one if none fits");
        queue.close();
        assert_eq!(taken(None), None);
    }
}
