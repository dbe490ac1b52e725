//! Runs scenarios on the user's own cluster, for `--target aws` and `--target nomad`.
//!
//! `needs.rs` judges the steps, `jobs.rs` the jobs, and `risk/` the harm. `protected.rs` chooses the nodes to spare,
//! and `last_dry_run.rs` binds `--yes` to what was shown. `lever.rs` takes a single fault through the same steps.
//! `harness/tests/machines/` has the test machines.

mod heal;
mod jobs;
mod last_dry_run;
mod lever;
mod needs;
mod own_names;
mod plan;
mod protected;
mod reach;
mod replacing;
mod risk;
mod skip;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rehearse_diagnosis::PreparedRun;
use rehearse_job::JobName;
use rehearse_job_test::ScenarioJobs;
use rehearse_live::attach::{
    AttachError, AttachedCluster, AttachedMachines, DiscoveredCluster, LiveClusterFolder,
    ReadableCluster,
};
use rehearse_live::cluster::{MachineChange, MachineJournalEntry};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::setting::ValueStorage;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{ControlError, Target};
use rehearse_scenario::guard::{
    ChangesToUndo, ClusterHealth, ExistingJobs, LEASE, Lease, LeaseError, LeasePurpose,
    LiveRunGuard,
};
use rehearse_scenario::{inventory, runner};

pub use self::heal::{
    HealOutcome, heal_by_address, heal_on_aws, to_undo_by_address, to_undo_on_aws,
};
pub use self::lever::{Lever, LeverFault};
pub use self::plan::PlannedRun;
use self::risk::OnStop;
use crate::failure::Failure;
use crate::job_test::{JobsUnderTest, RunQueue, WrittenJobs};
use crate::mark::MissingMark;
use crate::runs::{RepeatOptions, Reporter, ScenarioRun};

/// What the user asks for, and allows, in runs on a live cluster.
pub struct LiveRunRequest<'a> {
    /// What all runs are given.
    pub each_run: runner::RunRequest,
    pub repeat_options: &'a RepeatOptions<'a>,
    pub watched: Option<&'a JobsUnderTest>,
    /// The IDs of existing jobs that a run may replace.
    pub replaceable: &'a [String],
    pub allow_commands: bool,
    /// Whether the user has named the scenarios.
    pub has_names: bool,
    /// Whether `stop` may stop machines on a cluster with other jobs.
    pub stop_machines: bool,
    pub is_dry_run: bool,
    /// The command that undoes what a run has left.
    pub heal_command: &'a str,
    /// The path of the built-in program, if `NOMAD_ADDR` leads to a cluster of `rehearse up`.
    pub local_program: Option<String>,
}

/// A live cluster that has passed the safeguards.
pub struct LiveSession<'a> {
    cluster: AttachedCluster,
    survey: DiscoveredCluster,
    request: LiveRunRequest<'a>,
    scenario_jobs: Option<ScenarioJobs>,
    inventory: Inventory,
    /// Only a dry run goes on without the mark.
    missing_mark: Option<MissingMark>,
    /// `None` for scenarios.
    lever: Option<LeverFault>,
    has_acls: bool,
    has_variables: bool,
    /// What ran there before the next scenario.
    existing_jobs: ExistingJobs,
    /// What is wrong with the servers and the nodes.
    problems: Vec<String>,
    /// See [`ClusterHealth::can_spare_server`].
    can_spare_server: bool,
    /// See [`ClusterHealth::old_nodes`].
    old_nodes: BTreeSet<String>,
    /// See [`risk::read_disks`].
    without_sticky_disk: BTreeSet<JobName>,
    settings: Vec<(AgentName, OnStop)>,
    /// Is part of the names of the run's own jobs.
    run_word: String,
}

impl<'a> LiveSession<'a> {
    /// Connects to the cluster on these machines.
    pub async fn on_aws(
        attached: &mut AttachedMachines,
        request: LiveRunRequest<'a>,
    ) -> Result<Self, Failure> {
        let machines = attached.machines()?;
        machines.permit(&attached.discovery)?;
        refuse_leftovers(&attached.folder, &request)?;
        let discovered = match attached.survey().await {
            Ok(discovered) => discovered,
            Err(error) => {
                // Another run may be the reason why an agent is missing.
                if let Ok(discovered) = attached.survey_again(&[]).await {
                    check_lease(&discovered, &request).await?;
                }
                return Err(error.into());
            }
        };
        check_lease(&discovered, &request).await?;
        let missing_mark = check_mark(&discovered, &request).await?;
        if !request.is_dry_run && !attached.is_declared {
            discovered.check_listed()?;
        }
        let (jobs, namespace) = read_jobs(&discovered, &request).await?;
        let nomad = discovered.connect(&namespace).await?;
        let cluster = attached.live(machines, nomad).await;
        Self::new(
            cluster,
            discovered,
            Some(&attached.addresses),
            jobs,
            missing_mark,
            request,
        )
        .await
    }

    /// Connects to the cluster at `NOMAD_ADDR`.
    pub async fn by_address(
        discovered: DiscoveredCluster,
        request: LiveRunRequest<'a>,
    ) -> Result<Self, Failure> {
        let lock = discovered.lock()?;
        refuse_leftovers(&discovered.folder, &request)?;
        check_lease(&discovered, &request).await?;
        let missing_mark = check_mark(&discovered, &request).await?;
        if !request.is_dry_run {
            discovered.check_listed()?;
        }
        let (jobs, namespace) = read_jobs(&discovered, &request).await?;
        let mut nomad = discovered.connect(&namespace).await?;
        if let Some(program) = &request.local_program {
            nomad.samples.program = Some(program.clone());
        }
        Self::new(
            AttachedCluster::Nomad(Box::new(nomad), lock),
            discovered,
            None,
            jobs,
            missing_mark,
            request,
        )
        .await
    }

    async fn new(
        cluster: AttachedCluster,
        discovered: DiscoveredCluster,
        addresses: Option<&BTreeSet<Ipv4Addr>>,
        jobs: Option<WrittenJobs>,
        missing_mark: Option<MissingMark>,
        request: LiveRunRequest<'a>,
    ) -> Result<Self, Failure> {
        let target = cluster.target();
        let scenario_jobs = jobs.map(|jobs| jobs.into_application(target)).transpose()?;
        let agent = discovered
            .api
            .agent_self_whole()
            .await
            .map_err(AttachError::from)?;
        // A server that has just started is not healthy yet. With `--yes`, the scenarios report what remains.
        if let Err(error) = runner::wait_until_healthy(target).await
            && request.is_dry_run
        {
            return Err(
                Failure::environment(format!("the cluster is not healthy: {error}"))
                    .hint("nomad operator autopilot health; nomad node status"),
            );
        }
        let health = ClusterHealth::read(&discovered.api).await;
        let health = health.map_err(AttachError::from)?;
        let old_nodes = health.old_nodes(addresses);
        discovered.save(cluster.nomad().namespace(), request.is_dry_run)?;
        let mut settings = Vec::new();
        if cluster.machines().is_some() {
            settings = risk::read_settings(target).await;
        }
        let readable = Box::pin(ReadableCluster::of_run(&discovered, cluster.nomad())).await?;
        let mut session = Self {
            has_variables: Lease::is_possible(&discovered.api)
                .await
                .map_err(AttachError::from)?,
            inventory: Box::pin(inventory::read(&readable, ValueStorage::Checksums)).await,
            existing_jobs: ExistingJobs::default(),
            problems: health.problems(&old_nodes),
            can_spare_server: health.can_spare_server(),
            old_nodes,
            missing_mark,
            lever: None,
            without_sticky_disk: BTreeSet::new(),
            settings,
            run_word: format!("{:06x}", rand::random::<u32>() >> 8),
            cluster,
            survey: discovered,
            request,
            scenario_jobs,
            has_acls: agent["config"]["ACL"]["Enabled"] == true,
        };
        session.take_census().await?;
        session.without_sticky_disk =
            risk::read_disks(&session.survey.api, &session.existing_jobs).await;
        Ok(session)
    }

    async fn take_census(&mut self) -> Result<(), Failure> {
        let existing_jobs = self.ask(async |api| ExistingJobs::take(&api).await).await;
        self.existing_jobs = existing_jobs.map_err(AttachError::from)?;
        if self.has_reason_to_keep_machines_on() {
            self.keep_machines_on();
        }
        Ok(())
    }

    fn has_reason_to_keep_machines_on(&self) -> bool {
        !self.existing_jobs.jobs.is_empty() && !self.request.stop_machines
    }

    fn keep_machines_on(&mut self) {
        self.cluster
            .keep_machines_on("other jobs run here, so that needs `--stop-machines`");
    }

    /// Writes the cluster's inventory into a report directory, and returns its file.
    pub fn store_inventory(&self, reports: &Path, secrets: RunSecrets) -> Result<PathBuf, Failure> {
        let stored = rehearse_compare::store_inventory(self.inventory.clone(), reports, secrets);
        Ok(stored.map_err(Failure::environment)?.file.into())
    }

    /// Returns what the user should know about the cluster.
    pub fn warnings(&self) -> &[String] {
        &self.problems
    }

    /// Returns why `--yes` would be refused after this dry run.
    pub fn missing_mark(&self) -> Option<&MissingMark> {
        self.missing_mark.as_ref()
    }

    /// Returns a line for each job that is there: where its allocations run.
    pub fn other_jobs(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (name, job) in &self.existing_jobs.jobs {
            let mut nodes = Vec::from_iter(job.running().map(|alloc| alloc.node_name.as_str()));
            let count = nodes.len();
            nodes.sort_by_key(|node| (node.len(), *node));
            nodes.dedup();
            lines.push(match count {
                0 => format!("{name} has no running allocation"),
                1 => format!("{name} has 1 allocation on {}", nodes[0]),
                _ => format!(
                    "{name} has {count} allocations on {}",
                    rehearse_scenario::report::ranges(nodes)
                ),
            });
        }
        lines
    }

    /// Says what happens if this computer is lost.
    pub fn safety_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if self.cluster.machines().is_some() {
            lines.push("If the run dies, each fault on a running machine ends by itself within two minutes.");
        }
        lines.push(if self.has_variables {
            "The drains and jobs of a dead run stay until `rehearse heal`, which works from any computer."
        } else {
            "This Nomad has no variables, so nothing keeps out a run from another computer, and only this one can heal drains and jobs."
        });
        lines.into_iter().map(str::to_owned).collect()
    }

    fn target(&self) -> &dyn Target {
        self.cluster.target()
    }

    /// Returns a line about each agent, and about each node that is left alone.
    pub fn agent_lines(&self) -> Vec<String> {
        self.cluster.nomad().lines()
    }

    /// Makes a call that changes nothing on a server that works.
    async fn ask<T>(&self, call: impl AsyncFn(Api) -> Result<T, ApiError>) -> Result<T, ApiError> {
        AgentDirectory::of(self.target()).ask(|api| call(api)).await
    }

    /// Returns the file in which its runs record what they must undo.
    pub fn journal(&self) -> Option<PathBuf> {
        self.target().journal()
    }

    /// Runs scenarios one after the other, each with the plan that was shown for it. Returns the names of those that were not started.
    pub async fn run_all(
        &mut self,
        runs: Vec<(ScenarioRun, PlannedRun)>,
        reporter: &Reporter,
        interrupt: Interrupt,
    ) -> Result<Vec<String>, Failure> {
        // Each scenario is planned again before it runs, and then gets it.
        self.request.each_run.interrupt = interrupt;
        let lease = self.take_lease("run").await?;
        let not_run = self.run_each(runs, reporter, &lease).await;
        if let Some(machines) = self.cluster.machines() {
            machines.cancel_commands().await;
        }
        if let Err(error) = lease.release().await {
            reporter.message(&lease_stays(&error.to_string()));
        }
        not_run
    }

    async fn take_lease(&self, command: &str) -> Result<Arc<Lease>, Failure> {
        let (agents, who) = (AgentDirectory::of(self.target()), who(command));
        let lease = Lease::take(&self.survey.api, &agents, &who, LeasePurpose::Run).await;
        let lease = lease.map_err(|error| lease_failure(error, self.request.heal_command))?;
        let changes = ChangesToUndo::new(&self.run_word, self.cluster.nomad().namespace());
        lease.continue_with(changes, self.survey.folder.changes_file());
        Ok(lease)
    }

    async fn run_each(
        &mut self,
        runs: Vec<(ScenarioRun, PlannedRun)>,
        reporter: &Reporter,
        lease: &Arc<Lease>,
    ) -> Result<Vec<String>, Failure> {
        let (runs, plans): (Vec<_>, Vec<_>) = runs.into_iter().unzip();
        let mut plans: BTreeMap<usize, PlannedRun> = plans.into_iter().enumerate().collect();
        // An earlier scenario may have moved a job to the nodes of a later one.
        let mut announced = BTreeSet::new();
        for plan in plans.values_mut() {
            announced.append(&mut plan.limits.announced);
            plan.limits.announced.clone_from(&announced);
        }
        let mut schedule = RunQueue::new(runs, self.request.watched);
        let mut is_restored = true;
        while is_restored
            && !self.request.each_run.interrupt.is_raised()
            && let Some(next) = schedule.next_run()
            && let Some(shown) = plans.remove(&next.0)
        {
            is_restored = self
                .run(next, shown, &mut schedule, reporter, lease)
                .await?;
        }
        let mut not_run = schedule.left();
        if !is_restored {
            let why = "further scenarios, because the cluster was not fully restored";
            not_run.insert(0, why.to_owned());
        }
        if self.survey.folder.has_changes() {
            reporter.message(&format!(
                "some changes have not been undone: {}",
                self.request.heal_command
            ));
        }
        Ok(not_run)
    }

    /// Returns whether the cluster is as it was before.
    async fn run(
        &mut self,
        (number, run): (usize, ScenarioRun),
        shown: PlannedRun,
        schedule: &mut RunQueue,
        reporter: &Reporter,
        lease: &Arc<Lease>,
    ) -> Result<bool, Failure> {
        self.take_census().await?;
        let mut plan = self.plan_again(&run, shown).await?;
        plan.run.request.secrets.add_all(reporter.secrets());
        let target = self.target();
        let repeat_options = (self.request.repeat_options)(&[&run.scenario]);
        let request = runner::RunRequest {
            seed: run.seed,
            folder: Some(run.folder(reporter, &repeat_options)?),
            criteria: reporter.criteria(),
            is_named: run.is_named(),
            listener: reporter.printer().listener(&run.scenario.name, target),
            guard: Some(LiveRunGuard::new(lease.clone(), plan.others, plan.limits)),
            inventory: Some(self.inventory.clone()),
            ..plan.run.request
        };
        let report = match plan.skipped {
            Some(why) => {
                runner::skip(
                    &run.scenario,
                    Some(target),
                    request,
                    why.text(&run.scenario),
                )
                .await
            }
            None => {
                let report = PreparedRun {
                    request,
                    ..plan.run
                }
                .run(target)
                .await;
                let cancelled = schedule.add_result(&run, &report);
                reporter.cancelled().extend(cancelled);
                report
            }
        };
        let may_go_on =
            report.cluster_fit && (crate::runs::passed(&report) || !self.request.each_run.keep);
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

/// Fails without the mark, unless it is a dry run.
async fn check_mark(
    discovered: &DiscoveredCluster,
    request: &LiveRunRequest<'_>,
) -> Result<Option<MissingMark>, Failure> {
    match MissingMark::find(&discovered.api, discovered.region()).await? {
        Some(missing) if !request.is_dry_run => Err(missing.refusal()),
        missing => Ok(missing),
    }
}

fn lease_stays(why: &str) -> String {
    format!("the variable `{LEASE}` keeps other runs out for two more minutes: {why}")
}

async fn check_lease(
    discovered: &DiscoveredCluster,
    request: &LiveRunRequest<'_>,
) -> Result<(), Failure> {
    let checked = Lease::check(&discovered.api, LeasePurpose::Run).await;
    checked
        .map(drop)
        .map_err(|error| lease_failure(error, request.heal_command))
}

fn lease_failure(error: LeaseError, heal_command: &str) -> Failure {
    let purge = |path: &str| format!("nomad var purge -namespace default {path}");
    let hint = match error {
        LeaseError::Api(error) => return AttachError::from(error).into(),
        LeaseError::Held(_) => format!(
            "wait for it, or stop it with `{}`; if it has died: {heal_command}",
            purge(LEASE)
        ),
        LeaseError::Leftovers(_) => heal_command.to_owned(),
        LeaseError::Unknown(path) => format!("{}    # if no run is using the cluster", purge(path)),
    };
    Failure::input(rehearse_nomad::escape::line(&error.to_string())).hint(hint)
}

/// Describes this process for the people whom its lease keeps waiting.
fn who(command: &str) -> String {
    let id = nix::unistd::getuid();
    let user = nix::unistd::User::from_uid(id)
        .ok()
        .flatten()
        .map_or(id.to_string(), |user| user.name);
    let host = nix::unistd::gethostname().unwrap_or_default();
    format!(
        "`rehearse {command}` of {user} on {}",
        host.to_string_lossy()
    )
}

fn refuse_leftovers(
    folder: &LiveClusterFolder,
    request: &LiveRunRequest<'_>,
) -> Result<(), Failure> {
    if folder.has_changes() {
        let problem =
            "changes of an earlier run have not been undone: they are still in the heal journal";
        return Err(Failure::input(problem).hint(request.heal_command));
    }
    Ok(())
}

/// Returns the user's jobs, and the namespace of the whole run.
async fn read_jobs(
    discovered: &DiscoveredCluster,
    request: &LiveRunRequest<'_>,
) -> Result<(Option<WrittenJobs>, String), Failure> {
    let Some(jobs_under_test) = request.watched else {
        return Ok((None, discovered.namespace().to_owned()));
    };
    let jobs = jobs_under_test
        .as_written(&discovered.api, discovered.region(), discovered.namespace())
        .await?;
    let namespace = jobs.namespace.clone();
    Ok((Some(jobs), namespace))
}

/// Undoes one entry of the machines' journal.
async fn undo(cluster: &dyn Target, entry: &MachineJournalEntry) -> Result<(), ControlError> {
    let agent = &entry.agent;
    match entry.done {
        // The lease has it, if it is still to be undone.
        MachineChange::Drain => cluster.record_drain(agent, false).await,
        MachineChange::Stop | MachineChange::Kill | MachineChange::Reboot => {
            match cluster.start(agent).await {
                // That fault is undone next.
                Err(error) if error.was_fault_interrupted() => Ok(()),
                started => started,
            }
        }
        MachineChange::Pause => cluster.resume(agent).await,
        MachineChange::Isolate { .. } => cluster.heal(agent).await,
        // Only `rehearse lever` terminates machines. This cannot be undone, so the entry stays.
        MachineChange::Terminate => Ok(()),
    }
}
