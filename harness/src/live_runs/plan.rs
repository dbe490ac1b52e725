//! Works out, without changing anything, what a scenario would do to a live cluster, or why it cannot run there. The
//! dry run prints this, and the real run follows it.

use std::collections::BTreeSet;

use rehearse_diagnosis::PreparedRun;
use rehearse_live::attach::MachineCapabilities;
use rehearse_nomad::client::segment;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, Capability};
use rehearse_scenario::fault::Fault;
use rehearse_scenario::guard::{DryRunLimits, DryRunPlan, ExistingJobs, listed};
use rehearse_scenario::pick::{AgentSelector, ClusterLocations, PickError};
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{ForEach, Parallel, Step};

use super::jobs::Stop;
use super::needs::{self, Facts, injects};
use super::reach::{Agents, Reach};
use super::risk::{OnStop, ScenarioRisk};
use super::skip::SkipReason;
use super::{LeverFault, LiveSession, own_names, protected};
use crate::deploy::nodes;
use crate::failure::Failure;
use crate::job_test::JobsUnderTest;
use crate::runs::ScenarioRun;

/// What a run would do.
pub struct PlannedRun {
    /// With the user's jobs, if there are any.
    pub run: PreparedRun,
    /// The jobs that were on the cluster before this run.
    pub(super) others: ExistingJobs,
    pub(super) limits: DryRunLimits,
    /// Sentences on what it does to the machines and to other jobs.
    pub effects: Vec<String>,
    /// How it differs from a local run.
    pub(super) notes: Vec<String>,
    /// Why it cannot run.
    pub skipped: Option<SkipReason>,
}

impl PlannedRun {
    pub fn why_skipped(&self) -> Option<String> {
        Some(self.skipped.as_ref()?.text(&self.run.scenario))
    }

    /// Returns what it assumes, and how it differs from a local run.
    pub fn notes(&self) -> Vec<String> {
        rehearse_nomad::finding::to_notes(&self.run.request.findings)
    }
}

impl LiveSession<'_> {
    /// Tries everything that a scenario needs, and skips it if it would do more than a dry run has `shown`.
    pub(super) async fn plan(
        &mut self,
        run: &ScenarioRun,
        digest: String,
        shown: Option<&DryRunPlan>,
    ) -> Result<PlannedRun, Failure> {
        let limits = DryRunLimits {
            region: self.survey.region().to_owned(),
            old_nodes: self.old_nodes.clone(),
            spared: shown.map(|shown| shown.spared.clone()).unwrap_or_default(),
            digest,
            ..DryRunLimits::default()
        };
        let mut plan = self.plan_within(run, limits).await?;
        if plan.skipped.is_none()
            && let Some(why) = shown.and_then(|shown| shown.exceeded_by(&plan.limits))
        {
            plan.skipped = Some(SkipReason::Obstacle(why));
            plan.limits.announced.clear();
            plan.effects.clear();
            plan.run.request.findings.clear();
        }
        Ok(plan)
    }

    /// Plans a scenario for the cluster as it is now, but allows nothing that was not `shown`.
    pub(super) async fn plan_again(
        &mut self,
        run: &ScenarioRun,
        shown: PlannedRun,
    ) -> Result<PlannedRun, Failure> {
        if shown.skipped.is_some() {
            return Ok(shown);
        }
        let mut plan = self.plan_within(run, shown.limits.clone()).await?;
        plan.limits.announced = shown.limits.announced;
        if plan.skipped.is_none() {
            let announced = format!("announced: {}", shown.effects.join(" "));
            plan.run
                .request
                .findings
                .push(RunFindingKind::Note.with(announced));
        }
        Ok(plan)
    }

    async fn plan_within(
        &mut self,
        run: &ScenarioRun,
        limits: DryRunLimits,
    ) -> Result<PlannedRun, Failure> {
        let is_built_in = run.is_built_in();
        let mut plan = self.prepare(run, is_built_in);
        plan.limits = limits;
        if let Some(why) = plan.run.scenario.certain_failure(self.target()).await {
            plan.effects = vec![format!("It injects nothing, and fails: {why}.")];
            plan.run.fail_at_once(why);
            return Ok(plan);
        }

        // A user's scenario may name its jobs anywhere, also in a command.
        let mut suffix = String::new();
        if is_built_in && plan.run.jobs.watched().is_none() {
            suffix = format!("-{}", self.run_word);
            own_names::add_suffix(&mut plan.run.scenario.steps, &suffix);
        }
        let mut spared = BTreeSet::new();
        if plan
            .run
            .scenario
            .all_steps()
            .into_iter()
            .any(needs::follows_job)
        {
            spared = self.spared(&plan);
        }
        let samples = &mut self.cluster.nomad_mut().samples;
        samples.wanted_clients = run.scenario.clients;
        samples.suffix = suffix;
        samples.spared = spared;

        plan.skipped = (self.missing_here(&plan.run.scenario).await).or_else(|| {
            needs::obstacle(&plan.run.scenario, is_built_in, &self.facts())
                .map(SkipReason::Obstacle)
        });
        if plan.skipped.is_none() {
            plan.skipped = match self.check_jobs(&plan.run.scenario, &mut plan.notes).await {
                Ok(replacements) => {
                    for replacement in &replacements {
                        plan.replace(replacement, self.cluster.nomad().namespace());
                    }
                    match self.locations_for(&plan.run.scenario).await {
                        Ok(locations) => self.assess_risk(&mut plan, run, locations).err(),
                        Err(why) => Some(why),
                    }
                }
                Err(Stop::Skip(why)) => Some(SkipReason::Obstacle(why)),
                Err(Stop::Error(failure)) => return Err(failure),
            };
        }
        if plan.skipped.is_some() {
            plan.run.request.findings.clear();
            return Ok(plan);
        }
        for step in plan.run.scenario.all_steps() {
            plan.notes.extend(self.note_on(step));
        }
        let mut seen = BTreeSet::new();
        for note in plan.notes.iter().filter(|note| seen.insert(*note)) {
            plan.run
                .request
                .findings
                .push(RunFindingKind::Note.with(note));
        }
        Ok(plan)
    }

    fn spared(&self, plan: &PlannedRun) -> BTreeSet<AgentName> {
        &plan.limits.spared | &protected::nodes(&plan.others, self.request.has_names)
    }

    /// Reads where the agents are, if a step chooses them by that.
    async fn locations_for(&self, scenario: &Scenario) -> Result<ClusterLocations, SkipReason> {
        let mut picks = scenario.all_steps().into_iter().filter_map(Step::agents);
        if !picks.any(|pick| matches!(pick, AgentSelector::Located(..) | AgentSelector::Zones)) {
            return Ok(ClusterLocations::default());
        }

        let agents = AgentDirectory::of(self.target());
        let locations = Box::pin(ClusterLocations::read_with_zones(self.target(), &agents)).await;
        locations.map_err(|error| SkipReason::Obstacle(PickError::NoLocations(error).to_string()))
    }

    /// Describes what the scenario puts at risk, or returns why it does not run.
    fn assess_risk(
        &self,
        plan: &mut PlannedRun,
        run: &ScenarioRun,
        locations: ClusterLocations,
    ) -> Result<(), SkipReason> {
        let (steps, no_machines) = (
            plan.run.scenario.all_steps(),
            MachineCapabilities::default(),
        );
        let has_only_samples = run.is_built_in() && plan.run.jobs.watched().is_none();
        let mut agents = self.agents(has_only_samples);
        agents.locations = locations;
        plan.limits.spared = self.spared(plan);
        // Nomad may place the user's own jobs on none of the free nodes.
        if has_only_samples || self.request.has_names {
            agents.avoided.clone_from(&plan.limits.spared);
        }
        let risk = ScenarioRisk {
            reach: Reach::of(&plan.run.scenario.steps, agents),
            abilities: self.cluster.abilities().unwrap_or(&no_machines),
            settings: &self.settings,
            others: &plan.others,
            spared: &plan.limits.spared,
            without_sticky_disk: &self.without_sticky_disk,
            lever: self.lever,
            can_spare_server: self.can_spare_server,
        };
        if let Some(why) = risk.obstacle().or_else(|| risk.why_forbidden()) {
            return Err(SkipReason::Obstacle(why));
        }
        let transfers = steps
            .iter()
            .any(|step| matches!(step, Step::TransferLeadership(_)));
        if !self.problems.is_empty() && (transfers || !risk.reach.hits.is_empty()) {
            return Err(SkipReason::Obstacle(format!(
                "the cluster is not healthy enough for a fault: {}. If a node's machine is gone for good, `nomad system gc` removes its entry",
                listed(&self.problems)
            )));
        }
        if let Some(agent) = risk.on_stop(OnStop::Drains).first()
            && run.is_built_in()
            && steps
                .iter()
                .any(|step| needs::expects_same_allocations(step))
        {
            return Err(SkipReason::Obstacle(format!(
                "`{agent}` has `drain_on_shutdown`, so a restart would stop all its allocations, and the scenario expects them to stay"
            )));
        }
        if !self.request.has_names
            && let Some(why) = risk.why_drastic()
        {
            return Err(SkipReason::NotNamed {
                risk: why.to_string(),
                argument: run.argument.clone(),
            });
        }
        let hit = risk.announced().into_iter().map(|(name, _)| name);
        let replaced = self
            .existing_jobs
            .jobs
            .keys()
            .filter(|name| !plan.others.jobs.contains_key(name));
        plan.limits.announced = hit.chain(replaced).cloned().collect();
        plan.effects = risk.sentences();
        plan.effects.extend(steps.into_iter().filter_map(effect_of));
        if plan.effects.is_empty() {
            plan.effects
                .push("It changes no machine and no node.".to_owned());
        }
        Ok(())
    }

    fn agents(&self, has_only_samples: bool) -> Agents {
        let target = self.target();
        let names = |wanted: &dyn Fn(&AgentInfo) -> bool| -> Vec<AgentName> {
            target
                .agents()
                .iter()
                .filter(|agent| wanted(agent))
                .map(|agent| agent.name.clone())
                .collect()
        };
        let nodes = names(&|agent| target.runs_tasks(&agent.name));
        Agents {
            servers: names(&|agent| agent.role == Role::Server),
            clients: names(&|agent| agent.role == Role::Client),
            own_nodes: if has_only_samples {
                self.cluster.nomad().sample_clients()
            } else {
                nodes.clone()
            },
            nodes,
            ..Agents::default()
        }
    }

    fn prepare(&self, run: &ScenarioRun, is_built_in: bool) -> PlannedRun {
        let each_run = self.request.each_run.clone();
        let PreparedRun {
            mut scenario,
            mut request,
            jobs,
        } = match self.scenario_jobs.clone() {
            Some(mut scenario_jobs) => {
                // Each run removes its jobs, so none is rolled out when the next one begins.
                scenario_jobs.aim_at(&run.part, &BTreeSet::new(), nodes(self.target()).len());
                scenario_jobs.prepare(&run.scenario, each_run, Vec::new())
            }
            None => PreparedRun::without_jobs(run.scenario.clone(), each_run),
        };
        let mut notes = Vec::new();
        request.replaceable_jobs = Some(self.request.replaceable.to_vec());
        let nomad = self.cluster.nomad();
        let variables = nomad.variables();
        if self.request.allow_commands || self.request.watched.is_some_and(JobsUnderTest::has_check)
        {
            request.command_variables = Some(variables);
        }
        if needs::fits_any_size(&scenario) {
            self.ask_for_fewer_agents(&mut scenario, is_built_in);
        }
        if nomad.namespace() != "default" {
            call_in_namespace(&mut scenario.steps, nomad.namespace());
        }
        let transfer = scenario
            .steps
            .windows(2)
            .position(|pair| matches!(pair, [Step::TransferLeadership(_), Step::Call(_)]));
        if let Some(index) =
            transfer.filter(|_| is_built_in && nomad.unreachable(Role::Server).is_some())
        {
            scenario.steps.remove(index + 1);
            notes.push("the chosen server cannot be asked whether it leads, so only the change of the leader is checked".to_owned());
        }
        PlannedRun {
            run: PreparedRun {
                scenario,
                request,
                jobs,
            },
            others: self.existing_jobs.clone(),
            limits: DryRunLimits::default(),
            effects: Vec::new(),
            notes,
            skipped: None,
        }
    }

    /// Lets a server that is also a client count as one. For a built-in scenario, one node is enough.
    fn ask_for_fewer_agents(&self, scenario: &mut Scenario, is_built_in: bool) {
        let Facts { servers, nodes, .. } = self.facts();
        if is_built_in {
            scenario.servers = scenario.servers.min(servers);
            scenario.clients = scenario.clients.min(nodes.max(1));
        }
        if nodes >= scenario.clients {
            scenario.clients = scenario.clients.min(self.target().agents().len() - servers);
        }
    }

    /// Returns what the cluster lacks for a scenario.
    async fn missing_here(&self, scenario: &Scenario) -> Option<SkipReason> {
        if self.lever.is_some_and(LeverFault::is_by_ec2) {
            return None;
        }

        if let Some(why) = self.missing_capability(scenario).await {
            return Some(SkipReason::Obstacle(why));
        }
        if let Some(why) = scenario.missing_on(self.target()) {
            return Some(SkipReason::Unsuitable(why));
        }
        let why = scenario.missing_zones(self.target()).await;
        why.map(SkipReason::Unsuitable)
    }

    async fn missing_capability(&self, scenario: &Scenario) -> Option<String> {
        let mut first = None;
        for capability in scenario.needs().difference(self.target().capabilities()) {
            let word = capability.word();
            match self.target().lacks(*capability).await {
                Some(why) => first = first.or(Some(format!("it needs `{word}`: {why}"))),
                None if self.request.has_names => {
                    return Some(format!("it needs `{word}`, which only local clusters have"));
                }
                // One reason, so that the plan has one line for all of them.
                None => return Some("it needs a local cluster".to_owned()),
            }
        }
        first
    }

    fn facts(&self) -> Facts {
        let (target, agents) = (self.target(), self.agents(false));
        Facts {
            region: self.survey.region().to_owned(),
            has_acls: self.has_acls,
            servers: agents.servers.len(),
            nodes: agents.nodes.len(),
            unreachable_server: self.unreachable(Role::Server),
            unreachable_client: self.unreachable(Role::Client),
            restarts_services: target.capabilities().contains(&Capability::KeepTasks),
        }
    }

    fn unreachable(&self, role: Role) -> Option<String> {
        let (agent, why) = self.cluster.nomad().unreachable(role)?;
        Some(format!("`{agent}` ({why})"))
    }

    /// Returns how a step differs from the same one on a local cluster.
    fn note_on(&self, step: &Step) -> Option<String> {
        let restarts = matches!(step, Step::Restart(_)) || injects(step, Fault::Restart);
        if needs::is_permanent(step) {
            Some(format!("this step is not undone: {step}"))
        } else if injects(step, Fault::Kill) || injects(step, Fault::Pause) {
            Some(
                "`kill` and `pause` hit only the agent, so a client's tasks keep running until Nomad gives up its node"
                    .to_owned(),
            )
        } else if restarts && self.facts().restarts_services {
            Some("`restart` restarts the service `nomad`, not the machine".to_owned())
        } else if injects(step, Fault::Stop)
            && self.lever.is_none()
            && self.facts().restarts_services
        {
            let why = self.cluster.abilities()?.why_machines_stay_on.as_ref()?;
            Some(format!(
                "`stop` stops the service `nomad`, not the machine: {why}"
            ))
        } else {
            None
        }
    }
}

/// Returns what a step does that is not a fault.
fn effect_of(step: &Step) -> Option<String> {
    match step {
        Step::TransferLeadership(transfer) => Some(format!("It makes {} the leader.", transfer.to)),
        Step::Exec(exec) => Some(format!("It runs a command as root on {}.", exec.on)),
        _ => None,
    }
}

/// Makes calls about a job use the namespace of the run, as all other steps do. In another one, the same ID may belong
/// to a job of the user.
fn call_in_namespace(steps: &mut [Step], namespace: &str) {
    for step in steps {
        match step {
            Step::Call(call)
                if call.path.starts_with("/v1/job/") && call.parameter("namespace").is_none() =>
            {
                let separator = if call.path.contains('?') { '&' } else { '?' };
                call.path += &format!("{separator}namespace={}", segment(namespace));
            }
            Step::Parallel(Parallel { steps }) | Step::ForEach(ForEach { steps, .. }) => {
                call_in_namespace(steps, namespace)
            }
            _ => {}
        }
    }
}
