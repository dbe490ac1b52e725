//! The shared state of a run's steps. Steps may run at the same time, so the parts that they change are
//! behind a lock that all clones share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, join_all};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rehearse_job::JobName;
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::journal::JournalError;
use rehearse_nomad::load::LoadHistory;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};
use semver::Version;

use super::capacity::result::CapacityResult;
use super::inputs::StepInputs;
use super::jobs::{JobToRemove, Registered};
use super::journal::RunJournal;
use super::{ActiveFault, ActiveFaults, StepError, StepPosition, measure_in};
use crate::fault::{AgentChange, Fault};
use crate::guard::LiveRunGuard;
use crate::pick::{AgentSelector, PickError, agent_names};
use crate::probe::Probe;
use crate::probe::settled::Violations;
use crate::workload::{LoadResults, RunningWorkload, StopReason, WorkloadOutcome};

/// Completes when the run must end at once, and returns the reason.
pub type Cut<'t> = Shared<BoxFuture<'t, String>>;

/// The shared state of a run's steps.
#[derive(Clone)]
pub struct StepContext<'t> {
    /// The cluster.
    pub target: &'t dyn Target,
    /// The agents of the steps' region; default: the cluster's first region.
    pub agents: AgentDirectory,
    /// Records events.
    pub recorder: TimelineRecorder,
    /// The active faults.
    pub ledger: ActiveFaults,
    /// The user's application, and what commands get.
    pub inputs: Arc<StepInputs>,
    /// The requests to the user's services that have failed.
    pub losses: LoadResults,
    pub(crate) load: LoadHistory,
    /// Whether the scenario's own steps give empty servers a token.
    pub(crate) bootstraps_itself: bool,
    /// Lets another process undo changes if this one is killed.
    pub(super) journal: Option<Arc<RunJournal>>,
    /// The namespace of the jobs that name none.
    pub(super) home: String,
    /// The region of the steps, if one was set by a step.
    region: Option<String>,
    /// The current agents of a `for_each`.
    each: Vec<AgentName>,
    /// The position of the current step.
    pub(super) position: StepPosition,
    pub(super) cut: Cut<'t>,
    /// Must complete before the first fault is injected.
    before_first_fault: Shared<BoxFuture<'t, ()>>,
    rng: Arc<Mutex<StdRng>>,
    shared: Arc<Mutex<SharedState>>,
    violations: Arc<Mutex<Violations>>,
}

/// The parts that steps change.
#[derive(Default)]
pub(super) struct SharedState {
    /// The values of earlier steps, by their placeholders.
    pub saved: BTreeMap<String, String>,
    /// By region and job.
    pub submitted: BTreeMap<(Option<String>, JobName), super::submitted::Submission>,
    /// The agents whose API this machine did not reach before the first step.
    pub out_of_reach: BTreeSet<AgentName>,
    pub changes: super::changes::Changes,
    /// By region, job and group.
    pub expected_waits: BTreeSet<(Option<String>, JobName, String)>,
    /// The jobs whose output a step searches, as the steps name them.
    pub searched_outputs: BTreeSet<String>,
    pub output_marks: BTreeMap<JobName, Vec<super::OutputMark>>,
    /// The end of each agent's log when the run began, or why it could not be read.
    pub log_marks: BTreeMap<AgentName, Result<String, String>>,
    pub has_excused_step: bool,
    /// The innermost step that has ended a `for_each`.
    pub failed_in_loop: Option<super::Step>,
    /// The state before an upgrade.
    pub before: Option<super::upgrade_check::StateBeforeUpgrade>,
    pub capacity: Option<CapacityResult>,
    /// What steps have to say in the report.
    pub findings: Vec<RunFinding>,
    last: Vec<AgentName>,
    /// Running workloads, each with its region if one was set by a step, and with the user's job that it watches.
    background: Vec<(Option<String>, Option<String>, RunningWorkload)>,
    pub dropped: BTreeMap<String, super::DroppedJob>,
    /// By job and group.
    pub unplaced: BTreeMap<(String, String), super::UnplacedGroup>,
    /// Whether a workload has failed that is not about one of the user's jobs.
    pub has_common_breach: bool,
    /// Whether a step has waited in vain while the servers answered.
    pub has_stayed_wrong: bool,
    /// How busy the machine was when a step missed a stated limit.
    pub slowdown_when_late: Option<f64>,
    /// Whether a job with containers was submitted.
    pub has_containers: bool,
    /// Whether a job that names the socket of the Task API was submitted.
    pub uses_task_api: bool,
    /// The IDs of the jobs that a `submit` has taken from a file of the user.
    pub submitted_files: BTreeSet<String>,
    pub measures: Vec<Measure>,
    pub jobs: Vec<JobToRemove>,
    pub registered: Vec<Registered>,
    /// The last snapshot of the servers' state.
    pub snapshot: Option<Arc<[u8]>>,
    /// The version to which agents are upgraded.
    pub upgraded: Option<Version>,
    /// How far the agents' clocks are ahead.
    pub skipped: Duration,
    /// The settings that steps have given to each agent.
    pub settings: BTreeMap<AgentName, BTreeMap<String, String>>,
    /// The agents that run the next version.
    pub on_next_version: BTreeSet<AgentName>,
    /// Changes that cannot be undone.
    permanent_changes: Vec<String>,
    pub(super) configured: super::configure::Configured,
    /// Whether a step needed something that is not simulated, so the scenario is skipped.
    pub not_simulated: bool,
}

impl<'t> StepContext<'t> {
    /// Creates the state of a run without faults and workloads.
    pub fn new(
        target: &'t dyn Target,
        recorder: TimelineRecorder,
        active_faults: ActiveFaults,
        seed: u64,
    ) -> Self {
        let agents = AgentDirectory::of(target).of_region(None);
        Self {
            target,
            home: agents.namespace().to_owned(),
            agents,
            recorder,
            ledger: active_faults,
            inputs: Arc::default(),
            losses: LoadResults::default(),
            load: LoadHistory::default(),
            bootstraps_itself: false,
            journal: None,
            region: None,
            each: Vec::new(),
            position: StepPosition::default(),
            cut: futures::future::pending().boxed().shared(),
            before_first_fault: futures::future::ready(()).boxed().shared(),
            rng: Arc::new(Mutex::new(StdRng::seed_from_u64(seed))),
            shared: Arc::default(),
            violations: Arc::default(),
        }
    }

    /// Creates the state for work outside of a run, whose events nobody reads.
    pub fn without_run(target: &'t dyn Target) -> Self {
        Self::new(
            target,
            TimelineRecorder::new(None),
            ActiveFaults::default(),
            0,
        )
    }

    /// Returns a copy that writes each change to a journal before it is made.
    pub(crate) fn journaled(self, journal: Option<Arc<RunJournal>>) -> Self {
        Self { journal, ..self }
    }

    /// Returns a copy whose steps end when `cut` completes.
    pub(crate) fn cut_by(&self, cut: Cut<'t>) -> Self {
        Self {
            cut,
            ..self.clone()
        }
    }

    /// Returns a copy that injects no fault before `first` completes. The caller must make sure that `first`
    /// makes progress even if no step waits for it.
    pub(crate) fn no_fault_before(&self, first: impl Future<Output = ()> + Send + 't) -> Self {
        Self {
            before_first_fault: first.boxed().shared(),
            ..self.clone()
        }
    }

    pub(crate) fn guard(&self) -> Option<&Arc<LiveRunGuard>> {
        self.inputs.guard.as_ref()
    }

    /// Returns the word by which the run knows its jobs; empty unless the cluster is a live one.
    pub(crate) fn run_word(&self) -> String {
        let word = self.guard().map(|guard| guard.lease.changes().run);
        word.unwrap_or_default()
    }

    /// Records a fault for all these agents. On a live cluster, it fails unless the fault may be injected now.
    pub(super) async fn record_faults(
        &self,
        fault: Fault,
        agents: &[AgentName],
    ) -> Result<(), StepError> {
        if let Some(guard) = self.guard() {
            self.before_first_fault.clone().await;
            guard.check_fault(self, fault, agents).boxed().await?;
        }
        let working = self.untouched();
        for agent in agents {
            self.record_fault(fault, agent, fault.name()).await?;
        }
        if let Some(guard) = self.guard() {
            guard
                .add_nodes(&working, fault, agents)
                .boxed()
                .await
                .map_err(StepError::inconclusive)?;
        }
        Ok(())
    }

    /// Records a fault that is about to be injected. In the timeline it is called `word`.
    pub(super) async fn record_fault(
        &self,
        fault: Fault,
        agent: &AgentName,
        word: &str,
    ) -> Result<(), JournalError> {
        self.before_first_fault.clone().await;
        super::evidence::check_agent(self, agent).await;
        if let Some(journal) = &self.journal {
            let agent = agent.clone();
            journal.record_injection(&ActiveFault { fault, agent })?;
        }
        self.ledger
            .end_faults(agent, AgentChange::Inject(fault), &format!("`{word}`"));
        self.ledger.add(fault, agent);
        self.mark_outputs_on(agent).boxed().await;
        if fault.can_end_contact() {
            self.ledger.disturb(agent);
        }
        self.recorder
            .record(TimelineEventKind::Injecting, Some(agent), word);
        Ok(())
    }

    /// Records that the servers may have lost their contact with the clients, although there was no fault.
    pub(super) fn disturb_servers(&self) {
        for server in self.agents.servers() {
            self.ledger.disturb(&server.info.name);
        }
    }

    /// Marks a fault as healed.
    pub(super) fn mark_healed(&self, healed: &ActiveFault) {
        self.ledger.remove(healed);
        if healed.fault.takes_down() {
            self.ledger.record_start(&healed.agent);
        }
        // A server may have answered heartbeats while it was being stopped.
        if (self.target.agent(&healed.agent)).is_some_and(|agent| agent.role == Role::Server) {
            self.ledger.disturb(&healed.agent);
        }
        if let Some(journal) = &self.journal {
            journal.mark_healed(healed);
        }
    }

    /// Marks a restart as healed, because the agent has started.
    pub(super) fn mark_restarted(&self, agent: &AgentName) {
        let (fault, agent) = (Fault::Restart, agent.clone());
        self.mark_healed(&ActiveFault { fault, agent });
    }

    /// Returns a copy in which `each` is these agents.
    pub(super) fn with_current_agents(&self, agents: &[AgentName]) -> Self {
        Self {
            each: agents.to_vec(),
            ..self.clone()
        }
    }

    /// Returns a copy for one of the cluster's regions.
    pub(super) fn in_region(&self, region: &str) -> Self {
        let first = self.target.regions().first().copied() == Some(region);
        let further = (!first).then_some(region);
        Self {
            agents: self.everywhere().of_region(further),
            region: Some(region.to_owned()),
            ..self.clone()
        }
    }

    /// Returns a copy for the cluster's first region.
    pub(super) fn in_first_region(&self) -> Self {
        Self {
            agents: self.everywhere().of_region(None),
            region: None,
            ..self.clone()
        }
    }

    /// Returns a copy for the step at this position. It knows the agents that earlier steps have added.
    pub(super) fn for_step_at(&self, position: StepPosition) -> Self {
        Self {
            position,
            agents: self
                .everywhere()
                .of_region(self.region_of_agents().as_deref()),
            ..self.clone()
        }
    }

    /// Returns the agents of all regions.
    pub(crate) fn everywhere(&self) -> AgentDirectory {
        AgentDirectory::of(self.target)
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, SharedState> {
        lock(&self.shared)
    }

    pub(crate) fn violations(&self) -> MutexGuard<'_, Violations> {
        lock(&self.violations)
    }

    pub fn failed_in_loop(&self) -> Option<super::Step> {
        self.lock().failed_in_loop.clone()
    }

    /// Returns whether an optional step has failed since the last call.
    pub(crate) fn take_excused_step(&self) -> bool {
        std::mem::take(&mut self.lock().has_excused_step)
    }

    /// Returns the clients with an active fault that can keep their reports from the servers.
    pub(crate) fn clients_out_of_contact(&self) -> BTreeSet<AgentName> {
        let faulty = self.untouched().left_out();
        let mut names = self.ledger.agents_with(Fault::can_end_contact);
        names.retain(|name| faulty.clients().any(|client| client.info.name == *name));
        names
    }

    /// Returns the agents without an active fault. Only these are expected to work.
    pub(crate) fn untouched(&self) -> AgentDirectory {
        let names = self.agents.all().iter();
        let names = names.map(|entry| entry.info.name.clone()).collect();
        let mut touched = self.ledger.touched();
        touched.retain(|name| Product::of(name.as_str()).is_some());
        touched.extend(self.ledger.touched_of(&names));
        self.agents.without(&touched)
    }

    /// Returns the agents that can be asked about the cluster's state: those without an active fault. If all
    /// servers have one, returns those whose fault only affects the network between agents, e.g. a blocked
    /// port.
    ///
    /// Fails with [`StepError::Inconclusive`] if there is no server to ask.
    pub(super) fn agents_to_ask(&self, what: &str) -> Result<AgentDirectory, StepError> {
        let untouched = self.untouched();
        if untouched.servers().next().is_some() {
            return Ok(untouched);
        }
        let mut unreachable = self.ledger.agents_with(|fault| !fault.is_of_network());
        let clients = agent_names(&self.agents, Role::Client).into_iter();
        unreachable.extend(clients.filter(|name| untouched.get(name).is_none()));
        unreachable.extend(self.ledger.removed());
        let reachable = self.agents.without(&unreachable);
        if reachable.servers().next().is_some() {
            return Ok(reachable);
        }
        let why = format!("{what}: every server has a fault, so none can be asked");
        Err(StepError::Inconclusive { why })
    }

    /// Like [`StepContext::agents_to_ask`], for a probe, which may need no server.
    pub(super) fn agents_for(
        &self,
        probe: &dyn Probe,
        what: &str,
    ) -> Result<AgentDirectory, StepError> {
        if probe.asks_servers() {
            self.agents_to_ask(what)
        } else {
            Ok(self.untouched())
        }
    }

    /// Chooses agents among those without an active fault.
    pub(crate) async fn pick(&self, pick: &AgentSelector) -> Result<Vec<AgentName>, StepError> {
        let picked = self.pick_for_fault(pick).await?;
        match picked.iter().find(|name| self.target.agent(name).is_none()) {
            Some(name) => Err(StepError::inconclusive(format!(
                "`{name}` is not an agent of Nomad: only `inject` and `restart` work on it"
            ))),
            None => Ok(picked),
        }
    }

    /// Like [`StepContext::pick`], including Consul and Vault.
    pub(super) async fn pick_for_fault(
        &self,
        pick: &AgentSelector,
    ) -> Result<Vec<AgentName>, PickError> {
        // Take a separate random generator before anything is awaited. So steps that run at the same time get
        // the same random numbers in each run with the same seed.
        let mut rng = self.new_rng();
        let known = match pick {
            AgentSelector::Each => Some(self.each.clone()),
            AgentSelector::Last => Some(self.lock().last.clone()),
            _ => None,
        };
        let pick = known.map_or_else(|| pick.clone(), AgentSelector::Named);
        // Agents that are chosen by name, or were chosen before, may have a fault.
        let among = match &pick {
            AgentSelector::Named(_) if self.region.is_none() => self.everywhere(),
            AgentSelector::Named(_) => self.agents.clone(),
            AgentSelector::Everyone if self.region.is_none() => Self {
                agents: self.everywhere(),
                ..self.clone()
            }
            .untouched(),
            _ => self.untouched(),
        };
        let (pick, among) = match pick.job() {
            Some(job) => {
                let name = self.find_job(job).map_err(|error| PickError::RunsNowhere {
                    job: job.to_owned(),
                    seen: error.to_string(),
                })?;
                (pick.by_job(&name.id), among.in_namespace(&name.namespace))
            }
            None => (pick, among),
        };
        let picked = match self.choose_free_client(&pick, &among, &mut rng).await {
            Some(picked) => picked,
            None => pick.choose(&among, &mut rng).await?,
        };
        self.lock().last.clone_from(&picked);
        Ok(picked)
    }

    /// On a live cluster, chooses a client that the plan does not spare, if the step leaves a choice.
    async fn choose_free_client(
        &self,
        pick: &AgentSelector,
        among: &AgentDirectory,
        rng: &mut StdRng,
    ) -> Option<Vec<AgentName>> {
        let spared = &self.guard()?.limits.spared;
        if spared.is_empty()
            || !matches!(
                pick,
                AgentSelector::Any(Role::Client) | AgentSelector::NodeRunning { .. }
            )
        {
            return None;
        }
        pick.choose(&among.without(spared), rng).boxed().await.ok()
    }

    /// Returns a time limit, adapted to the speed of the agents.
    pub fn allowed(&self, limit: Duration) -> Duration {
        self.target.engine().slowness.allowed(limit)
    }

    pub(crate) fn is_out_of_reach(&self, agent: &AgentName) -> bool {
        self.lock().out_of_reach.contains(agent)
    }

    /// Adds something to the report, unless it is there already.
    pub(super) fn add_finding(&self, finding: RunFinding) {
        let findings = &mut self.lock().findings;
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }

    pub(crate) fn take_findings(&self) -> Vec<RunFinding> {
        std::mem::take(&mut self.lock().findings)
    }

    pub(crate) fn take_capacity(&self) -> Option<CapacityResult> {
        self.lock().capacity.take()
    }

    /// Returns a generator that follows from the run's seed.
    pub(super) fn new_rng(&self) -> StdRng {
        StdRng::from_rng(&mut *lock(&self.rng))
    }

    /// Returns all measurements so far, the oldest first.
    pub(crate) fn measures(&self) -> Vec<Measure> {
        self.lock().measures.clone()
    }

    pub(crate) fn region_of_agents(&self) -> Option<String> {
        let mut agents = self.agents.all().iter();
        agents.next().and_then(|entry| entry.info.region.clone())
    }

    /// Returns the version to which agents were upgraded, if any.
    pub(crate) fn upgraded(&self) -> Option<Version> {
        self.lock().upgraded.clone()
    }

    /// Returns whether the run has a job with containers. The user's jobs may be left from the run before.
    pub(crate) fn has_containers(&self) -> bool {
        let mut own = self.inputs.own_jobs.iter();
        self.lock().has_containers
            || own.any(|own| rehearse_job::adapt::has_containers(&own.first.job))
    }

    /// Returns why a job of the run lacks the socket of the Task API, if it names that.
    pub(crate) fn missing_task_api(&self) -> Option<String> {
        if !self.lock().uses_task_api {
            return None;
        }
        self.target.missing_task_api()
    }

    /// Records a change that cannot be undone, so that no other scenario uses the cluster.
    pub(super) fn record_permanent_change(&self, what: &str) {
        self.lock().permanent_changes.push(what.to_owned());
    }

    /// Returns the changes that cannot be undone.
    pub(crate) fn permanent_changes(&self) -> Vec<String> {
        self.lock().permanent_changes.clone()
    }

    /// Returns whether a step needed something that is not simulated.
    pub(crate) fn is_not_simulated(&self) -> bool {
        self.lock().not_simulated
    }

    pub(super) fn add_workload(&self, job: Option<&str>, running: RunningWorkload) {
        let job = job
            .filter(|_| self.inputs.judges_each_job)
            .map(str::to_owned);
        self.lock()
            .background
            .push((self.region.clone(), job, running));
    }

    /// Stops all workloads, stores their measurements and returns their results.
    pub async fn stop_background(&self) -> Vec<WorkloadOutcome> {
        self.stop_workloads(StopReason::AsPlanned).await
    }

    pub(crate) async fn stop_workloads(&self, reason: StopReason) -> Vec<WorkloadOutcome> {
        let running = std::mem::take(&mut self.lock().background);
        let stops = running
            .into_iter()
            .map(|(region, job, running)| async move {
                let mut outcome = running.stop_because(reason).await;
                for breach in &outcome.breaches {
                    match &job {
                        Some(job) => self.drop_job(job, &breach.what, breach.timed, false),
                        None => self.lock().has_common_breach = true,
                    }
                }
                for measure in &mut outcome.measures {
                    measure.name = measure_in(region.as_deref(), &measure.name);
                }
                outcome
            });
        let outcomes = join_all(stops).await;
        let measures = outcomes.iter().flat_map(|outcome| &outcome.measures);
        self.lock().measures.extend(measures.cloned());
        outcomes
    }
}
