//! Works out, without changing anything, what a scenario would do to a live cluster, or why it cannot run there. The
//! dry run prints this, and the real run follows it.

use super::Session;
use super::needs::{self, Facts, injects};
use crate::failure::Failure;
use crate::fault::Fault;
use crate::jobs::WithJobs;
use crate::nomad::segment;
use crate::runner::RunRequest;
use crate::runs::ScenarioRun;
use crate::scenario::Scenario;
use crate::spec::Role;
use crate::step::Step;
use crate::target::Capability;

/// What a run would do.
pub struct PlannedRun {
    /// With the user's jobs, if there are any.
    pub scenario: Scenario,
    pub(super) request: RunRequest,
    /// What it does to the cluster, and what it assumes.
    pub notes: Vec<String>,
    /// Why it cannot run.
    pub skipped: Option<String>,
}

impl Session<'_> {
    /// Tries everything that a scenario needs. This only reads.
    pub async fn plan(&mut self, run: &ScenarioRun) -> Result<PlannedRun, Failure> {
        let is_built_in = run.is_built_in();
        let mut plan = self.prepare(run, is_built_in);
        self.cluster
            .nomad_mut()
            .set_sample_clients(run.scenario.clients);
        plan.skipped = (self.missing_capability(&plan.scenario).await)
            .or_else(|| plan.scenario.missing_on(self.target()))
            .or_else(|| needs::obstacle(&plan.scenario, is_built_in, &self.facts()));
        if plan.skipped.is_none() {
            plan.skipped = self.check_jobs(&mut plan.scenario, &mut plan.notes).await?;
        }
        for step in plan.scenario.all_steps() {
            plan.notes.extend(self.note_on(step));
        }
        let mut seen = std::collections::BTreeSet::new();
        plan.notes
            .retain(|note| plan.skipped.is_none() && seen.insert(note.clone()));
        Ok(plan)
    }

    fn prepare(&self, run: &ScenarioRun, is_built_in: bool) -> PlannedRun {
        let mut application = self.application.clone();
        if let Some(application) = &mut application {
            run.part.apply(
                application,
                &std::collections::BTreeSet::new(),
                self.target(),
            );
        }
        let WithJobs {
            mut scenario,
            mut request,
        } = WithJobs::of(&run.scenario, application, Vec::new());
        let mut notes = crate::finding::to_notes(&request.findings);
        request.replaceable_jobs = Some(self.request.replaceable.to_vec());
        let nomad = self.cluster.nomad();
        let variables = nomad.variables();
        if self.request.allow_commands
            || self
                .request
                .watched
                .is_some_and(|watched| watched.has_check())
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
            .position(|pair| matches!(pair, [Step::TransferLeadership { .. }, Step::Call(_)]));
        if let Some(index) =
            transfer.filter(|_| is_built_in && nomad.unreachable(Role::Server).is_some())
        {
            scenario.steps.remove(index + 1);
            notes.push("the chosen server cannot be asked whether it leads, so only the change of the leader is checked".to_owned());
        }
        PlannedRun {
            scenario,
            request,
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

    async fn missing_capability(&self, scenario: &Scenario) -> Option<String> {
        let mut first = None;
        for capability in scenario.needs().difference(self.target().capabilities()) {
            let word = capability.word();
            match self.target().lacks(*capability).await {
                Some(why) => first = first.or(Some(format!("it needs `{word}`: {why}"))),
                None => return Some(format!("it needs `{word}`, which only local clusters have")),
            }
        }
        first
    }

    fn facts(&self) -> Facts {
        let target = self.target();
        Facts {
            has_acls: self.has_acls,
            servers: target
                .agents()
                .iter()
                .filter(|agent| agent.role == Role::Server)
                .count(),
            nodes: target
                .agents()
                .iter()
                .filter(|agent| target.runs_tasks(&agent.name))
                .count(),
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
        let restarts = matches!(step, Step::Restart { .. }) || injects(step, Fault::Restart);
        if needs::is_permanent(step) {
            Some(format!("this step is not undone: {step}"))
        } else if injects(step, Fault::Kill) || injects(step, Fault::Pause) {
            Some(
                "`kill` and `pause` hit only the agent, so a client's tasks keep running"
                    .to_owned(),
            )
        } else if restarts
            && self
                .target()
                .capabilities()
                .contains(&Capability::KeepTasks)
        {
            Some("`restart` restarts the service `nomad`, not the machine".to_owned())
        } else if injects(step, Fault::Stop) {
            let why = self.cluster.why_machines_stay_on()?;
            Some(format!(
                "`stop` stops the service `nomad`, not the machine: {why}"
            ))
        } else {
            None
        }
    }
}

/// Makes calls about a job use the namespace of the run, as all other steps do. In another one, the same ID may belong
/// to a job of the user.
fn call_in_namespace(steps: &mut [Step], namespace: &str) {
    for step in steps {
        match step {
            Step::Call(call) | Step::CallAndSave { call, .. }
                if call.path.starts_with("/v1/job/") && call.parameter("namespace").is_none() =>
            {
                let separator = if call.path.contains('?') { '&' } else { '?' };
                call.path += &format!("{separator}namespace={}", segment(namespace));
            }
            Step::Parallel { steps } | Step::ForEach { steps, .. } => {
                call_in_namespace(steps, namespace)
            }
            _ => {}
        }
    }
}
