//! Runs scenarios on the user's own cluster, for `--target aws` and `--target nomad`.

mod heal;
mod jobs;
mod needs;
mod plan;

use std::path::Path;

use rehearse_live::attach::{AttachError, Folder, Live};
pub use rehearse_live::attach::{Attached, Description, MachineSearch, Operator, Survey};

pub use self::heal::{Healed, heal_by_address, heal_on_aws, to_undo};
pub use self::plan::PlannedRun;
use crate::causes::with_causes;
use crate::failure::Failure;
use crate::fault::Fault;
use crate::finding::Kind;
use crate::jobs::{Watched, WrittenJobs};
use crate::nomad::Api;
use crate::own_job::Application;
use crate::runner::{self, Interrupt};
use crate::runs::{Reporter, ScenarioRun};
use crate::target::aws::{Done, Entry};
use crate::target::{ControlError, Target};

/// What the user asks for, and allows.
pub struct Request<'a> {
    pub watched: Option<&'a Watched>,
    /// The IDs of existing jobs that a run may replace.
    pub replaceable: &'a [String],
    pub allow_commands: bool,
    pub is_dry_run: bool,
    /// The command that undoes what a run has left.
    pub heal_command: &'a str,
    /// The path of the built-in program, if `NOMAD_ADDR` leads to a cluster of `rehearse up`.
    pub local_program: Option<String>,
}

/// Where the results go.
pub struct Reporting<'a> {
    pub reporter: &'a Reporter,
    pub reports: &'a Path,
    pub repeat_options: &'a str,
    pub keep_failed: bool,
    pub interrupt: Interrupt,
}

/// A live cluster that has passed the safeguards.
pub struct Session<'a> {
    cluster: Live,
    survey: Survey,
    request: Request<'a>,
    application: Option<Application>,
    has_acls: bool,
}

impl<'a> Session<'a> {
    /// Connects to the cluster on these machines.
    pub async fn on_aws(attached: &mut Attached, request: Request<'a>) -> Result<Self, Failure> {
        let machines = attached.machines()?;
        machines.permit(&attached.discovery)?;
        refuse_leftovers(&attached.folder, &request)?;
        let survey = attached.survey().await?;
        if !request.is_dry_run && !attached.is_declared {
            survey.check_listed()?;
        }
        let (jobs, namespace) = read_jobs(&survey, &request).await?;
        let nomad = survey.connect(&namespace).await?;
        Self::new(attached.live(machines, nomad).await, survey, jobs, request).await
    }

    /// Connects to the cluster at `NOMAD_ADDR`.
    pub async fn by_address(survey: Survey, request: Request<'a>) -> Result<Self, Failure> {
        let lock = survey.lock()?;
        refuse_leftovers(&survey.folder, &request)?;
        if !request.is_dry_run {
            survey.check_listed()?;
        }
        let (jobs, namespace) = read_jobs(&survey, &request).await?;
        let mut nomad = survey.connect(&namespace).await?;
        if let Some(program) = &request.local_program {
            nomad.set_program(program.clone());
        }
        Self::new(Live::Nomad(Box::new(nomad), lock), survey, jobs, request).await
    }

    async fn new(
        cluster: Live,
        survey: Survey,
        jobs: Option<WrittenJobs>,
        request: Request<'a>,
    ) -> Result<Self, Failure> {
        let target = cluster.target();
        let application = jobs.map(|jobs| jobs.into_application(target)).transpose()?;
        let agent = survey
            .api
            .agent_self_whole()
            .await
            .map_err(AttachError::from)?;
        if request.is_dry_run {
            runner::wait_until_healthy(target).await.map_err(|error| {
                Failure::environment(format!("the cluster is not healthy: {error}"))
                    .hint("nomad operator autopilot health; nomad node status")
            })?;
        }
        survey.save(cluster.nomad().namespace(), request.is_dry_run)?;
        Ok(Self {
            cluster,
            survey,
            request,
            application,
            has_acls: agent["config"]["ACL"]["Enabled"] == true,
        })
    }

    fn target(&self) -> &dyn Target {
        self.cluster.target()
    }

    /// Returns a line about each agent, and about each node that is left alone.
    pub fn agent_lines(&self) -> Vec<String> {
        self.cluster.nomad().lines()
    }

    /// Returns the API of a server.
    fn api(&self) -> Api {
        self.target().api(&self.target().agents()[0].name)
    }

    /// Runs scenarios one after the other. Returns the names of those that were not started.
    pub async fn run_all(
        &mut self,
        runs: Vec<ScenarioRun>,
        reporting: &Reporting<'_>,
    ) -> Result<Vec<String>, Failure> {
        let mut not_run = Vec::new();
        for (number, run) in runs.into_iter().enumerate() {
            if reporting.interrupt.is_raised() || !not_run.is_empty() {
                not_run.push(run.scenario.name);
            } else if !self.run(number, &run, reporting).await? {
                not_run.push(
                    "further scenarios, because the jobs did not start or the cluster was not fully restored".to_owned(),
                );
            }
        }
        if self.survey.folder.has_changes() {
            reporting.reporter.message(&format!(
                "some changes have not been undone: {}",
                self.request.heal_command
            ));
        }
        Ok(not_run)
    }

    /// Returns whether the cluster is as it was before.
    async fn run(
        &mut self,
        number: usize,
        run: &ScenarioRun,
        reporting: &Reporting<'_>,
    ) -> Result<bool, Failure> {
        let mut plan = self.plan(run).await?;
        plan.request.secrets.add_all(reporting.reporter.secrets());
        let (target, reporter) = (self.target(), reporting.reporter);
        let request = runner::RunRequest {
            seed: run.seed,
            folder: Some(run.folder(reporting.reports, reporting.repeat_options)?),
            keep_failed: reporting.keep_failed,
            interrupt: reporting.interrupt.clone(),
            listener: reporter.printer().listener(&run.scenario.name, target),
            findings: Vec::from_iter(plan.notes.iter().map(|note| Kind::Note.with(note))),
            ..plan.request
        };
        let report = match plan.skipped {
            Some(why) => {
                let why = format!("scenario `{}` cannot run here: {why}", run.scenario.name);
                runner::skip(&run.scenario, Some(target), request, why).await
            }
            None => runner::run_with(&plan.scenario, target, request).await,
        };
        let may_go_on = report.cluster_fit
            && (crate::runs::passed(&report)
                || !reporting.keep_failed && run.part != crate::runs::Part::Start);
        reporter.add(number, report);
        if let Some(machines) = self.cluster.machines() {
            // Undoes what the run itself could not: e.g. a stop that AWS refused at first, or a process that was
            // paused and then killed.
            for entry in machines.unhealed() {
                if let Err(error) = undo(target, &entry).await {
                    reporter.message(&with_causes(&error));
                }
            }
            heal::leave_faults_to_machines(&self.survey.folder)?;
        }
        Ok(may_go_on && !self.survey.folder.has_changes())
    }
}

fn refuse_leftovers(folder: &Folder, request: &Request<'_>) -> Result<(), Failure> {
    if folder.has_changes() {
        let problem =
            "changes of an earlier run have not been undone: they are still in the heal journal";
        return Err(Failure::input(problem).hint(request.heal_command));
    }
    Ok(())
}

/// Returns the user's jobs, and the namespace of the whole run.
async fn read_jobs(
    survey: &Survey,
    request: &Request<'_>,
) -> Result<(Option<WrittenJobs>, String), Failure> {
    let Some(watched) = request.watched else {
        return Ok((None, survey.namespace().to_owned()));
    };
    let jobs = watched
        .as_written(&survey.api, survey.region(), survey.namespace())
        .await?;
    let namespace = jobs.namespace.clone();
    Ok((Some(jobs), namespace))
}

/// Undoes one entry of the machines' journal.
async fn undo(cluster: &dyn Target, entry: &Entry) -> Result<(), ControlError> {
    let agent = &entry.agent;
    match entry.done {
        Done::Drain => Fault::Drain.heal(cluster, agent).await,
        Done::Stop | Done::Kill | Done::Reboot => cluster.start(agent).await,
        Done::Pause => cluster.resume(agent).await,
        Done::Isolate { .. } => cluster.heal(agent).await,
        // Only `rehearse lever` terminates machines. This cannot be undone, so the entry stays.
        Done::Terminate => Ok(()),
    }
}
