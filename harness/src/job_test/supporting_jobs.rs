//! Supporting jobs stand for what the user's jobs need in production, such as a database. Each cluster gets one more
//! client for them. Once they are up, that client is ineligible and hidden, so that no run sees or disrupts them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use futures::future::join_all;
use rehearse_cluster::local::{ClusterRequest, JobNetwork, LocalCluster};
use rehearse_job::adapt::{Assumption, ChangeKind};
use rehearse_job::json::list;
use rehearse_nomad::client::cause;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{AgentName, ClusterSpec, Role};
use rehearse_nomad::spelling::suggest;
use serde_json::json;

use super::JobsUnderTest;
use super::tree_copy::resolved;
use crate::deploy::launch::{JobCluster, JobInputs};
use crate::deploy::{
    FittedUserJob, JobsToStart, UserJob, UserJobFiles, VariableRecipients, read_for_new_cluster,
};
use crate::failure::Failure;
use crate::host::CallingProgram;

/// Nomad's default `healthy_deadline`.
const STARTS_WITHIN: Duration = Duration::from_mins(5);

/// A `supporting_job` block of `rehearse.hcl`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SupportingJobBlock {
    pub file: PathBuf,
    /// The service that each outside hostname leads to.
    pub hosts: BTreeMap<String, String>,
    /// Its position, e.g. `rehearse.hcl:3:1`.
    pub place: String,
}

impl SupportingJobBlock {
    fn problem(&self, why: &str) -> Failure {
        Failure::input_line(&format!("{}: {why}", self.place))
    }

    fn read_job(&self, given: &JobInputs) -> Result<UserJob, Failure> {
        let file = self.file.display();
        if !self.file.is_file() {
            return Err(self.problem(&format!("the supporting job `{file}` is not a file")));
        }
        let jobs = UserJob::read(&self.file, given, VariableRecipients::SeveralJobs)?;
        let Ok([job]) = <[UserJob; 1]>::try_from(jobs) else {
            return Err(self.problem(&format!("`{file}` must have exactly one job")));
        };
        Ok(job)
    }

    fn check_job(&self, job: &UserJob) -> Result<(), Failure> {
        if let Some(reading) = job.by_nomad() {
            job.check(&reading.version)?;
        } else if job.file.has_syntax_error
            && let Err(errors) = job.file.parsed()
        {
            return Err(crate::deploy::wrong(job.name(), Some(&job.source), &errors));
        }

        let file = self.file.display();
        let profile = job.profile();
        if !profile.has_service_instance() {
            return Err(self.problem(&format!(
                "the supporting job `{file}` must keep running: give it the type `service`, and load data in a `poststart` task"
            )));
        }
        for (host, service) in &self.hosts {
            if !profile.provides.contains(service) {
                let hint = suggest(service, profile.provides.iter().map(String::as_str));
                return Err(self.problem(&format!("`{file}` has no service `{service}`{hint}")));
            }
            if !profile.static_services.contains(service) {
                return Err(self.problem(&format!(
                    "the service `{service}` in `{file}` needs a `static` port: the one to which your jobs connect at `{host}`"
                )));
            }
        }
        Ok(())
    }
}

/// The supporting jobs of all clusters of a test.
pub struct SupportingJobs {
    /// In the order of the jobs.
    blocks: Vec<SupportingJobBlock>,
    to_start: JobsToStart,
    /// How often the tasks of each allocation had restarted when its job was up, by its ID.
    restarts: Mutex<BTreeMap<String, u64>>,
}

impl SupportingJobs {
    /// Reads the files. The jobs get the same values and files as those under test.
    pub fn read(blocks: Vec<SupportingJobBlock>, given: &JobInputs) -> Result<Self, Failure> {
        let mut jobs: Vec<UserJob> = Vec::new();
        for block in &blocks {
            let job = block.read_job(given)?;
            let id = job.profile().id;
            if jobs.iter().any(|other| other.profile().id == id) {
                return Err(block.problem(&format!("another supporting job has the ID `{id}`")));
            }
            jobs.push(job);
        }

        let mut given = given.clone();
        given.no_stand_ins = Some("a supporting job gets no stand-in");
        // These name the jobs under test, and their clients.
        given.production.policies.clear();
        given.production.volume_clients.clear();
        let to_start = JobsToStart {
            files: UserJobFiles { jobs, given },
            within: STARTS_WITHIN,
        };
        Ok(Self {
            blocks,
            to_start,
            restarts: Mutex::default(),
        })
    }

    /// Refuses the jobs that cannot support others, even if no cluster will start. Nomad is needed only for those that
    /// our parser does not understand.
    pub async fn check_jobs(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<(), Failure> {
        let mut doubtful = self.all();
        doubtful.retain(|job| !job.file.is_understood());
        read_for_new_cluster(&doubtful, request, host).await?;
        for (block, job) in self.blocks.iter().zip(self.all()) {
            block.check_job(job)?;
        }
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    /// Adds the values that the jobs get.
    pub fn add_secrets(&self, secrets: &mut RunSecrets) {
        secrets.add_all(&self.to_start.files.secrets());
    }

    pub fn all(&self) -> Vec<&UserJob> {
        self.to_start.files.all()
    }

    /// Refuses what cannot work on these clusters, and asks for Consul and Vault if the jobs use them.
    pub fn check_for(&mut self, request: &mut ClusterRequest) -> Result<(), Failure> {
        if let Some(block) = self.blocks.iter().find(|block| !block.hosts.is_empty())
            && !request.job_network.is_closed()
        {
            return Err(block.problem(
                &format!(
                    "`hosts` needs the closed network: with {} or {}, your jobs would reach the real hosts",
                    UserOption::JobNetwork.with("open"),
                    UserOption::Target.with("process")
                ),
            ));
        }
        self.to_start.files.add_companions(request);
        self.to_start.files.check_for(request, &[])?;
        // They never run in production.
        self.to_start.files.given.production.original = None;
        Ok(())
    }

    /// Adds their client to a new cluster, and lets their hostnames lead to it.
    pub(crate) fn add_client(&self, request: &mut ClusterRequest) {
        request.spec.clients = request.spec.clients.saturating_add(1);
        let client = own_client(&request.spec);
        if let Some(twin) = &mut request.twin {
            twin.plain_client = Some(client.clone());
        }
        for host in self.blocks.iter().flat_map(|block| block.hosts.keys()) {
            request.client_aliases.insert(host.clone(), client.clone());
        }
        if let JobNetwork::Closed(allowed) = &mut request.job_network {
            allowed.retain(|host| !request.client_aliases.contains_key(host));
        }
    }

    /// Starts the jobs on their client, waits until they are healthy, and hides that client.
    pub(crate) async fn start(
        &self,
        cluster: &mut LocalCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<(), Failure> {
        let client = own_client(&cluster.record().spec);
        cluster.hide_clients(|other| *other != client);
        self.start_on(&client, cluster, progress).await?;
        cluster.hide_clients(|other| *other == client);

        for allocation in self.allocations(cluster).await {
            if allocation.is_running() {
                lock(&self.restarts).insert(allocation.id.clone(), restarts(&allocation));
            }
        }
        Ok(())
    }

    /// Fails if one of the jobs has stopped or restarted since it was up. A run then says nothing about the others.
    pub(crate) async fn check_still_up(&self, cluster: &LocalCluster) -> Result<(), Failure> {
        for allocation in self.allocations(cluster).await {
            let Some(before) = lock(&self.restarts).get(&allocation.id).copied() else {
                continue;
            };
            if !allocation.is_running() || restarts(&allocation) > before {
                let why = cause::of_failed(&allocation).map(|why| format!(": {why}"));
                return Err(Failure::input_line(&format!(
                    "the supporting job `{}` did not keep running, so the last run says nothing about your jobs{}",
                    allocation.job_id,
                    why.unwrap_or_default()
                )));
            }
        }
        Ok(())
    }

    /// Returns none if no server responds, which the run itself reports.
    async fn allocations(&self, cluster: &LocalCluster) -> Vec<AllocStub> {
        let servers = AgentDirectory::of(cluster).of_region(None);
        let mut all = Vec::new();
        for job in &self.to_start.files.jobs {
            let allocations = servers.job_allocations(&job.profile().id).await;
            all.extend(allocations.unwrap_or_default());
        }
        all
    }

    async fn start_on(
        &self,
        client: &AgentName,
        cluster: &LocalCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<(), Failure> {
        let files = &self.to_start.files;
        let ids = Vec::from_iter(files.jobs.iter().map(|job| job.profile().id));
        progress(&escape::line(&format!(
            "starting the supporting jobs: {}",
            ids.join(", ")
        )));
        let mut site = JobCluster::for_scenario(cluster, STARTS_WITHIN, progress).await?;
        let fitted = files.fitted(&site, &[]).await?;

        site.progress = &|_event| {};
        let secrets = files.secrets().with_tokens_of(site.target);
        let mut starts = Vec::new();
        for ((block, file), job) in self.blocks.iter().zip(&files.jobs).zip(fitted) {
            let job = job.and_then(|job| pinned(job, block, client));
            starts.push(self.to_start.run_file(&site, file, job, &secrets));
        }
        for outcome in join_all(starts).await {
            if !outcome.is_up() {
                return Err(Failure::input(format!(
                    "a supporting job did not start, so your jobs were not tested\n{}",
                    outcome.text(false)
                )));
            }
        }

        let close = site.servers.ask_leader(|api| async move {
            for node in api.nodes().await? {
                if node.name == client.as_str() {
                    api.set_eligibility(&node.id, false).await?;
                }
            }
            Ok(())
        });
        Ok(close.await?)
    }
}

fn restarts(allocation: &AllocStub) -> u64 {
    let tasks = allocation.task_states.values();
    tasks.map(|task| task.restarts).sum()
}

fn own_client(spec: &ClusterSpec) -> AgentName {
    AgentName::new(Role::Client, spec.clients)
}

/// Binds a job to a client, and gives it one chance. Refuses it if its hostnames would lead to a port that it has lost.
fn pinned(
    mut job: FittedUserJob,
    block: &SupportingJobBlock,
    client: &AgentName,
) -> Result<FittedUserJob, Failure> {
    for change in job.fitted.changes.all() {
        if let ChangeKind::Assumption(Assumption::FreePort(port)) = change.kind
            && !block.hosts.is_empty()
        {
            return Err(block.problem(&format!(
                "it cannot have the static port {port}: another supporting job has it, or the cluster needs it"
            )));
        }
    }

    let mut constraints = list(&job.fitted.job, "Constraints").to_vec();
    constraints
        .push(json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": client }));
    job.fitted.job["Constraints"] = constraints.into();

    // The first failed allocation then fails the deployment, instead of being replaced for minutes.
    let groups = job.fitted.job["TaskGroups"].as_array_mut();
    for group in groups.into_iter().flatten() {
        if let Some(update) = group["Update"].as_object_mut() {
            update.insert("ProgressDeadline".to_owned(), 0.into());
        }
    }
    Ok(job)
}

impl JobsUnderTest {
    /// Leaves out the supporting jobs if they were found among these, and lets the others use their services.
    pub fn rely_on(&mut self, supporting: &SupportingJobs) -> Result<(), Failure> {
        let jobs = &supporting.to_start.files.jobs;
        for (block, own) in supporting.blocks.iter().zip(jobs) {
            let profile = own.profile();
            let is_same = |job: &UserJob| job.source.text == own.source.text;
            self.files.jobs.retain(|job| !is_same(job));
            self.skipped.retain(|job| !is_same(job));
            let mut others = self.files.jobs.iter();
            if let Some(other) = others.find(|job| job.profile().id == profile.id) {
                return Err(block.problem(&format!(
                    "the supporting job has the ID `{}`, as `{}` has: rename it, or add `--skip-job {}`",
                    profile.id,
                    other.name(),
                    escape::shell(&profile.id)
                )));
            }
            if self.files.jobs.is_empty() {
                return Err(block.problem("there is no job to test beside the supporting one"));
            }

            // An old version of it would replace it.
            self.skipped_ids.push(profile.id);
            self.supporting_files.push(resolved(&block.file));
            self.files
                .given
                .supporting_services
                .extend(profile.provides);
        }
        Ok(())
    }
}
