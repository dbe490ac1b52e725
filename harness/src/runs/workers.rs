//! Worker pool: each worker owns a cluster and takes the next scenario from a shared queue. It prefers scenarios that
//! its cluster already fits, so that few clusters are created.

use std::sync::{Arc, Mutex};

use futures::future::join_all;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_cluster::local::{ClusterLock, LocalCluster};
use rehearse_cluster::process;
use rehearse_diagnosis::PreparedRun;
use rehearse_job_test::{JobTestMode, RunPurpose};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::target::{Capability, Target as _};
use rehearse_scenario::report::Report;
use rehearse_scenario::runner::{self, ClusterFate, ReportFolder, RunRequest};
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::Step;

use super::cluster_count::{self, ClusterCount};
use super::cluster_slot::ClusterSlot;
use super::history::History;
use super::{NewClusters, Reporter, ScenarioRun, Size, SubmittedFiles, own_jobs, passed};
use crate::access::{nomad_variables, working_server};
use crate::deploy::launch::JobInputs;
use crate::failure::Failure;
use crate::host::CallingProgram;
use crate::ignored_settings;
use crate::job_test::batches::Capacity;
use crate::job_test::kept_jobs::RunningJobs;
use crate::job_test::{JobsUnderTest, RunQueue, SupportingJobs, Turn, stragglers};

/// Where the clusters for the runs come from.
pub enum ClusterSource {
    /// An existing cluster, which is kept.
    Existing {
        name: String,
        engine: Arc<dyn AgentRuntime>,
        /// Prevents other commands from removing the cluster or running scenarios on it.
        _lock: ClusterLock,
    },
    /// New clusters, which are removed afterwards.
    New {
        /// The engine that runs them.
        engine: Arc<dyn AgentRuntime>,
        new: Box<NewClusters>,
    },
}

/// Returns the options of scenarios for [`repeat_command`](super::repeat_command).
pub type RepeatOptions<'o> = dyn Fn(&[&Scenario]) -> String + Sync + 'o;

/// How to run the scenarios.
pub struct RunOptions<'o> {
    pub host: CallingProgram<'o>,
    /// `None` if no command can repeat the runs.
    pub repeat_options: Option<&'o RepeatOptions<'o>>,
    pub clusters: &'o ClusterSource,
    pub reporter: &'o Reporter,
    /// What all runs are given.
    pub each_run: RunRequest,
    /// Whether only the verdict matters, so that nobody waits for a new cluster to recover.
    pub is_trial: bool,
    pub cluster_count: ClusterCount,
    /// The command with which scenarios may restart the Docker engine.
    pub restart_engine_with: Option<&'o str>,
    /// Jobs of the user that scenarios watch.
    pub watched: Option<&'o JobsUnderTest>,
    /// What the job files that a scenario submits are given.
    pub job_inputs: JobInputs,
    /// Whether the steps of scenario files may run commands on this machine.
    pub allow_commands: bool,
}

impl<'o> RunOptions<'o> {
    /// Returns the options for runs that follow each other, without jobs or commands of the user.
    pub fn new(
        host: &CallingProgram<'o>,
        clusters: &'o ClusterSource,
        reporter: &'o Reporter,
    ) -> Self {
        Self {
            host: *host,
            clusters,
            reporter,
            repeat_options: None,
            each_run: RunRequest::default(),
            is_trial: false,
            cluster_count: ClusterCount::AtMost(1),
            restart_engine_with: None,
            watched: None,
            job_inputs: JobInputs::default(),
            allow_commands: false,
        }
    }

    fn cluster_fate(&self, run: &ScenarioRun, queue: &RunQueue) -> ClusterFate {
        let is_last = run.part == RunPurpose::Alone && queue.is_empty();
        match self.clusters {
            ClusterSource::Existing { .. } => ClusterFate::Stays,
            ClusterSource::New { .. } if self.is_trial => ClusterFate::Removed,
            ClusterSource::New { .. } if is_last => ClusterFate::LastUse,
            ClusterSource::New { .. } => ClusterFate::Replaceable,
        }
    }

    fn folder_for(&self, run: &ScenarioRun, history: &History) -> Result<ReportFolder, Failure> {
        let reports = &self.reporter.folder;
        let folder = match self.repeat_options {
            Some(options) => run.folder(self.reporter, &options(&[&run.scenario]))?,
            None => {
                ReportFolder::create(reports, &run.scenario.name).map_err(Failure::environment)?
            }
        };
        // The command of `job test` repeats the earlier runs anyway.
        let Some(note) = history
            .note()
            .filter(|_| self.reporter.mode() != JobTestMode::JobTest)
        else {
            return Ok(folder);
        };
        let options = self.repeat_options;
        Ok(folder.after_other_runs(note, options.map(|options| history.command(run, options))))
    }
}

/// The runs that no worker has taken yet.
pub(crate) type SharedRunQueue = Mutex<RunQueue>;

/// Runs all scenarios. Returns the names of those that were not started.
pub async fn run_all(
    options: &RunOptions<'_>,
    runs: Vec<ScenarioRun>,
) -> Result<Vec<String>, Failure> {
    let mut batches = Vec::new();
    let (mut clusters, mut workers) = (1, 1);
    if let ClusterSource::New { new, engine } = options.clusters {
        new.fit_version(&runs, options.watched);
        let (machine, is_simulated) = (engine.report().await?, new.is_simulated());
        let capacity = Capacity::of(&machine, is_simulated);
        batches = own_jobs::batches(options, capacity)?;
        let sizes = runs.iter().map(|run| options.clusters.size_for(run));
        let agents = sizes.map(|size| size.agents()).max().unwrap_or(0);
        clusters = cluster_count::choose(options, &machine, agents, is_simulated, &runs).await;
        workers = clusters;
        if options.cluster_count == ClusterCount::Automatic
            && let Some(jobs) = options.watched
        {
            workers = workers.min(capacity.copies_of(&jobs.profiles_to_run()));
        }
        new.start_turns.limit_to(machine.processors);
    }
    let mut schedule = RunQueue::new(runs, options.watched);
    schedule.may_split = options.reporter.mode() == JobTestMode::JobTest && clusters > 1;
    schedule.may_share_app = workers > 1 && own_jobs::runs_are_independent(options);
    let mut left = Vec::new();
    let mut has_kept_cluster = false;
    for mut queue in schedule.in_batches(&batches, options.reporter) {
        if has_kept_cluster {
            queue.close();
        }
        if workers > 1 {
            queue.begin_without_faults();
        }
        let queue = Mutex::new(queue);
        for outcome in join_all((0..workers).map(|worker| work(options, &queue, worker))).await {
            outcome?;
        }
        has_kept_cluster = options.each_run.keep && lock(&queue).is_closed();
        left.extend(lock(&queue).left());
    }
    Ok(left)
}

/// One worker: runs scenarios until the queue has none for it, then removes its cluster.
pub(crate) async fn work(
    options: &RunOptions<'_>,
    queue: &SharedRunQueue,
    worker: usize,
) -> Result<(), Failure> {
    let size_for = |run: &ScenarioRun| options.clusters.size_for(run);
    let mut slot = ClusterSlot::new(options);
    let mut is_kept = Ok(false);
    while !options.each_run.interrupt.is_raised() {
        let fits = |run: &ScenarioRun| slot.size().is_none_or(|size| *size == size_for(run));
        let turn = lock(queue).next_turn(worker, fits, |run| options.reporter.plan(run));
        let (number, run) = match turn {
            Turn::Run(number, run) => (number, *run),
            Turn::Wait(run_ended) => {
                run_ended.await;
                continue;
            }
            Turn::End => break,
        };
        let size = size_for(&run);
        is_kept = match why_skipped(options, &run.scenario, &size) {
            Some(why) => skip(options, number, &run, why).await.map(|()| false),
            None => Box::pin(run_one(options, queue, &mut slot, (number, size, run))).await,
        };
        if matches!(is_kept, Ok(true) | Err(_)) {
            lock(queue).close();
        }
    }
    lock(queue).end_run(worker);
    let cleared = slot.clear(matches!(is_kept, Ok(true))).await;
    is_kept.and(cleared)
}

/// Returns why it is no use to create a cluster for a scenario.
fn why_skipped(options: &RunOptions<'_>, scenario: &Scenario, size: &Size) -> Option<String> {
    let ClusterSource::New { new, engine } = options.clusters else {
        if !scenario
            .steps
            .iter()
            .any(rehearse_scenario::step::Step::configures)
        {
            return None;
        }
        return Some(format!(
            "scenario `{}` would leave your cluster with other settings or agents: run it without {}",
            scenario.name,
            UserOption::Cluster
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
        return Some(format!("scenario `{}` {why}", scenario.name));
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
        folder: Some(options.folder_for(run, &History::default())?),
        secrets: options.reporter.secrets().clone(),
        criteria: options.reporter.criteria(),
        is_named: run.is_named(),
        ..RunRequest::default()
    };
    let report = runner::skip(&run.scenario, None, request, why).await;
    options.reporter.add(number, report);
    Ok(())
}

/// Runs one scenario. Returns whether the cluster must be kept as it is.
async fn run_one(
    options: &RunOptions<'_>,
    queue: &SharedRunQueue,
    slot: &mut ClusterSlot<'_>,
    (number, size, mut run): (usize, Size, ScenarioRun),
) -> Result<bool, Failure> {
    // The start of its cluster disturbs the others, too.
    let runs_beside = options.reporter.current_runs.begin();
    // A scenario of the user's may need its first steps, which would be left out for jobs that run already.
    let shares_jobs =
        run.part != RunPurpose::Alone && run.is_built_in() && options.clusters.is_new();
    let needs_new_jobs =
        !shares_jobs || run.part == RunPurpose::Start || slot.size() != Some(&size);
    let reads_logs = run.scenario.steps.iter().any(Step::reads_logs);
    if slot.jobs.is_some() && needs_new_jobs || reads_logs {
        slot.remove().await?;
    }
    let mut jobs = slot.jobs.take();
    let (cluster, history) = match slot.cluster(&size).await {
        Err(failure) if failure.code() == Exit::Interrupted => {
            // Back into the queue, so that it is reported as not run.
            lock(queue).put_back(number, run);
            return Ok(false);
        }
        cluster => cluster?,
    };
    if let Some(jobs_under_test) = options.watched
        && jobs.is_none()
        && run.scenario.exact_cluster().clients != Some(0)
        && !cluster.has_snapshot()
    {
        jobs = Some(Box::pin(own_jobs::fit(options, jobs_under_test, cluster)).await?);
    }
    let mut aimed = jobs.clone();
    if let Some(aimed) = aimed.as_mut().filter(|_| run.part != RunPurpose::Alone) {
        if !Box::pin(own_jobs::aim(queue, &mut run, aimed, cluster)).await {
            options.reporter.cancelled().insert(number);
            slot.jobs = jobs.filter(|_| shares_jobs);
            return Ok(false);
        }
        options.reporter.announce(number, &run);
    }
    let mut prepared = Box::pin(with_jobs(options, &run.scenario, cluster, aimed)).await?;
    complete(&mut prepared, options, cluster, history, &size, &run).await?;
    prepared.request.keeps_jobs = shares_jobs;
    prepared.request.cluster_fate = options.cluster_fate(&run, &lock(queue));
    prepared.request.runs_beside = runs_beside;
    prepare_cluster(options, cluster, &run, &prepared.request).await?;
    let scenario = prepared.scenario.clone();
    let report = stragglers::run(options, queue, &run, cluster, prepared).await?;
    check_supporting_jobs(options, cluster, &report).await?;
    if own_jobs::repeat_with_new_versions(options.reporter, queue, number, &run, &report) {
        if !report.cluster_fit {
            slot.remove().await?;
        }
        return Ok(false);
    }
    options.reporter.add(number, report.clone());
    if !passed(&report) && options.each_run.keep {
        return Ok(true);
    }
    let cancelled = lock(queue).add_result(&run, &report);
    options.reporter.cancelled().extend(cancelled);
    if let Some(jobs) = jobs.filter(|_| shares_jobs && !lock(queue).is_empty()) {
        slot.jobs = tokio::select! {
            jobs = jobs.after(&run.part, &scenario, &report, cluster) => jobs,
            () = options.each_run.interrupt.raised() => None,
        };
    }
    if !report.steps.is_empty() {
        slot.history.add(run);
    }
    if !report.cluster_fit || shares_jobs && slot.jobs.is_none() {
        give_up_cluster(options, queue, slot).await?;
    }
    Ok(false)
}

/// Fails if a run has not passed, and a supporting job is down.
async fn check_supporting_jobs(
    options: &RunOptions<'_>,
    cluster: &LocalCluster,
    report: &Report,
) -> Result<(), Failure> {
    match options.clusters.supporting_jobs() {
        Some(supporting_jobs) if !passed(report) => supporting_jobs.check_still_up(cluster).await,
        _ => Ok(()),
    }
}

async fn prepare_cluster(
    options: &RunOptions<'_>,
    cluster: &LocalCluster,
    run: &ScenarioRun,
    request: &RunRequest,
) -> Result<(), Failure> {
    if submits_own_jobs(run) {
        cluster.watch_egress().await.map_err(Failure::environment)?;
    }
    store_secrets(options, cluster, &run.scenario, request)
}

/// Returns whether the user's scenario submits a job file.
fn submits_own_jobs(run: &ScenarioRun) -> bool {
    let mut steps = run.scenario.all_steps().into_iter();
    !run.is_built_in() && steps.any(|step| matches!(step, Step::Submit(_)))
}

/// Keeps the secrets of a run out of the logs that are saved from a new cluster.
fn store_secrets(
    options: &RunOptions<'_>,
    cluster: &LocalCluster,
    scenario: &Scenario,
    request: &RunRequest,
) -> Result<(), Failure> {
    if !options.clusters.is_new() {
        return Ok(());
    }

    let mut secrets = scenario.secrets();
    secrets.add_all(&request.secrets);
    rehearse_cluster::local::store_secrets(cluster, &secrets).map_err(Failure::environment)
}

/// Makes sure that no further scenario runs on a cluster, which could spoil its results.
async fn give_up_cluster(
    options: &RunOptions<'_>,
    queue: &SharedRunQueue,
    slot: &mut ClusterSlot<'_>,
) -> Result<(), Failure> {
    // An existing cluster cannot be replaced.
    if let ClusterSource::Existing { name, .. } = options.clusters {
        options.reporter.message(&format!(
            "cluster `{name}` was not fully restored: no further scenario runs on it"
        ));
        lock(queue).close();
    }
    slot.remove().await
}

/// Adds to a request what the command and the cluster decide.
async fn complete(
    prepared: &mut PreparedRun,
    options: &RunOptions<'_>,
    cluster: &LocalCluster,
    history: &History,
    size: &Size,
    run: &ScenarioRun,
) -> Result<(), Failure> {
    let printer = options.reporter.printer();
    let mut notes = ignored_settings::warnings(cluster).await;
    notes.extend(options.clusters.notes_on(size, run));
    let twin = match options.clusters {
        ClusterSource::New { new, .. } => new.request.twin.as_ref(),
        ClusterSource::Existing { .. } => None,
    };
    // With the user's jobs, a finding says for which of them it holds.
    if let (Some(twin), None) = (twin, prepared.jobs.watched()) {
        notes.extend(twin.note_on_room(&cluster.record().spec));
    }
    let mut findings = Vec::from_iter(notes.iter().map(|note| RunFindingKind::Note.with(note)));
    if let ClusterSource::New { new, .. } = options.clusters
        && let Some(from) = &new.from
    {
        findings.extend(from.boot.findings(cluster));
    }

    let request = &mut prepared.request;
    request.findings.splice(0..0, findings);
    request.seed = run.seed;
    request.folder = Some(options.folder_for(run, history)?);
    request.criteria = options.reporter.criteria();
    request.is_named = run.is_named();
    request.listener = printer.listener(&run.scenario.name, cluster);
    request.twin_of = twin.map(|twin| twin.original.clone());
    Ok(())
}

/// Puts the user's jobs into a scenario, if there are any, and allows the commands that the user has allowed.
async fn with_jobs(
    options: &RunOptions<'_>,
    scenario: &Scenario,
    cluster: &LocalCluster,
    jobs: Option<RunningJobs>,
) -> Result<PreparedRun, Failure> {
    let each_run = options.each_run.clone();
    let mut with_jobs = match jobs {
        Some(jobs) => jobs
            .scenario_jobs
            .prepare(scenario, each_run, jobs.findings),
        None => PreparedRun::without_jobs(scenario.clone(), each_run),
    };
    if options.watched.is_none() && !cluster.has_snapshot() {
        let progress = |line: &str| options.reporter.printer().progress(line);
        let files = SubmittedFiles::of(scenario);
        Box::pin(files.fit(&mut with_jobs, &options.job_inputs, cluster, &progress)).await?;
    }
    let request = &mut with_jobs.request;
    request.has_job_files = options.watched.is_some();
    if let Some(jobs_under_test) = options.watched
        && scenario.checks_capacity()
    {
        request.written_jobs = own_jobs::as_written(options, jobs_under_test, cluster).await?;
    } else if with_jobs.jobs.watched().is_none()
        && options
            .watched
            .is_some_and(|jobs_under_test| jobs_under_test.must_run)
    {
        let findings = request.findings.iter();
        let why: String = findings.map(|finding| format!(": {finding}")).collect();
        return Err(Failure::input(format!(
            "scenario `{}` would not run your jobs{why}",
            scenario.name
        )));
    }
    crate::deploy::image_arch::check_steps(cluster, &scenario.steps, request).await;
    request.test = options.host.test.clone();
    if let Some(next) = cluster.next_version() {
        request.unsupported =
            rehearse_cluster::engine::unsupported_upgrade(&cluster.record().version, &next);
    }
    request.secrets.add_all(options.reporter.secrets());
    if let ClusterSource::New { new, .. } = options.clusters
        && let Some(from) = &new.from
    {
        request.secrets.add_all(&from.secrets);
    }
    for (_, text) in request.agent_files.iter().flat_map(|agent| &agent.files) {
        crate::secrets::add_agent_file(&mut request.secrets, text);
    }
    let only_checks =
        options.watched.is_some_and(JobsUnderTest::has_check) && scenario.first_command().is_none();
    if options.allow_commands || only_checks {
        let server = working_server(cluster).await;
        let variables = nomad_variables(cluster, &server);
        let variables = variables
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value));
        request.command_variables = Some(variables.collect());
    }
    Ok(with_jobs)
}

impl ClusterSource {
    pub(crate) fn engine(&self) -> &Arc<dyn AgentRuntime> {
        let (Self::Existing { engine, .. } | Self::New { engine, .. }) = self;
        engine
    }

    pub(super) fn supporting_jobs(&self) -> Option<&SupportingJobs> {
        match self {
            Self::New { new, .. } => new.supporting_jobs.as_ref(),
            Self::Existing { .. } => None,
        }
    }

    pub(crate) fn is_new(&self) -> bool {
        matches!(self, Self::New { .. })
    }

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
