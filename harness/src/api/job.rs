//! Describes a job file in code.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use rehearse_cluster::local::ClientData;
use rehearse_job::adapt::{NomadVariables, ParsedJob};
use rehearse_nomad::accept::{Acceptance, ConcernKind};
use rehearse_nomad::spelling::suggest;

use crate::Failure;
use crate::deploy::launch::JobInputs;
use crate::deploy::{UserJob, UserJobFiles, VariableRecipients, read_values};
use crate::host::terraform_environment;

pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(120);

/// A job file, with the values of its variables.
///
/// ```no_run
/// # use nomad_harness::prelude::*;
/// # async fn example(cluster: Cluster) -> TestResult {
/// let job = Job::file("jobs/shop.nomad.hcl")
///     .var("count", 2)
///     .nomad_var("nomad/jobs/shop", "currency", "EUR")
///     // In a file of `tests/`, the path is `env!("CARGO_BIN_EXE_shop")`.
///     .program("shop", "target/debug/shop");
/// cluster.deploy(job).await?;
/// # Ok(())
/// # }
/// ```
///
/// As with `rehearse job run`, the job is adapted to what the cluster offers, e.g. to its datacenter, and each
/// assumption is printed. A task that cannot run its own program is an error, unless you [accept](Job::accept) that.
#[derive(Clone)]
#[must_use = "a job does nothing until it is deployed"]
pub struct Job {
    pub(super) path: PathBuf,
    vars: BTreeMap<String, String>,
    var_files: Vec<PathBuf>,
    pub(super) timeout: Duration,
    nomad_vars: NomadVariables,
    allows_stand_ins: bool,
    is_strict: bool,
    facts: Vec<String>,
    accepted: Vec<String>,
    policies: Vec<PathBuf>,
    programs: BTreeMap<String, PathBuf>,
    client_data: ClientData,
}

impl Job {
    /// Uses this file, or the files in this folder. A relative path starts at the folder of your `Cargo.toml`, where cargo runs tests.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self {
            path: path.into(),
            vars: BTreeMap::new(),
            var_files: Vec::new(),
            timeout: DEFAULT_TIMEOUT,
            nomad_vars: NomadVariables::new(),
            allows_stand_ins: false,
            is_strict: false,
            facts: Vec::new(),
            accepted: Vec::new(),
            policies: Vec::new(),
            programs: BTreeMap::new(),
            client_data: ClientData::default(),
        }
    }

    /// Lets a task run this program, usually `env!("CARGO_BIN_EXE_name")`. `task` is its name, or `GROUP.TASK`.
    ///
    /// With the driver `docker`, an image with the program, its libraries and a shell replaces the task's image. With
    /// `raw_exec` and `exec`, the program replaces the command and its download. The arguments stay.
    ///
    /// The job is then [strict](Job::strict), and its deployment fails at the first panic.
    pub fn program(mut self, task: impl Into<String>, path: impl Into<PathBuf>) -> Self {
        self.programs.insert(task.into(), path.into());
        self
    }

    /// Says which clients have a host volume, e.g. `&["client-1"]` or `&["all"]`.
    pub fn host_volume(mut self, name: impl Into<String>, clients: &[&str]) -> Self {
        self.client_data.add_volume(name.into(), clients);
        self
    }

    /// Gives the clients a copy of a file or folder. `target` is its path there, or the name of a host volume.
    pub fn client_files(mut self, target: impl Into<String>, path: impl Into<PathBuf>) -> Self {
        self.client_data.add_files(&target.into(), path.into());
        self
    }

    /// Sets a variable of the file. It overrides [`Job::var_file`], which overrides `NOMAD_VAR_name`.
    pub fn var(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.vars.insert(name.into(), value.to_string());
        self
    }

    /// Adds a file with values of variables.
    pub fn var_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.var_files.push(path.into());
        self
    }

    /// Sets a key of the Nomad variable at `path`, for the job's templates.
    pub fn nomad_var(
        mut self,
        path: impl Into<String>,
        key: impl Into<String>,
        value: impl ToString,
    ) -> Self {
        self.nomad_vars
            .entry(path.into())
            .or_default()
            .insert(key.into(), value.to_string());
        self
    }

    /// Accepts a known finding, as `--accept` does, e.g. `web:lost-requests`. The error names the entry.
    pub fn accept(mut self, entry: impl Into<String>) -> Self {
        self.accepted.push(entry.into());
        self
    }

    /// [Accepts](Job::accept) `stand-in` for its jobs: a built-in web server takes the place of a task whose program or
    /// image is not here.
    pub fn allow_stand_ins(mut self) -> Self {
        self.allows_stand_ins = true;
        self
    }

    /// Makes the result inconclusive if something about production must be assumed, as `--strict` does.
    pub fn strict(mut self) -> Self {
        self.is_strict = true;
        self
    }

    /// Confirms an assumption, as `--fact` does, e.g. `namespace=shop`.
    pub fn fact(mut self, fact: impl Into<String>) -> Self {
        self.facts.push(fact.into());
        self
    }

    /// Attaches the ACL policy in this file to the job.
    pub fn acl_policy(mut self, path: impl Into<PathBuf>) -> Self {
        self.policies.push(path.into());
        self
    }

    /// Sets how long its deployment may take, in addition to its `min_healthy_time`. Default: 120 s. A scenario has its
    /// own limits.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// If no job of a folder has the task, all get the program, and refuse it later.
    fn assign_programs(&self, jobs: &mut [UserJob]) {
        for (task, path) in &self.programs {
            let has_task = |job: &UserJob| {
                let parsed = ParsedJob::of(job.file.to_json().unwrap_or_default());
                parsed.tasks_for_program(task).is_ok()
            };
            let is_unknown = !jobs.iter().any(has_task);
            for job in jobs.iter_mut().filter(|job| is_unknown || has_task(job)) {
                job.programs.insert(task.clone(), path.clone());
            }
        }
    }

    /// Reads the file. What must hold for it is added to `all`, so that the strictest job decides.
    pub(super) fn read_into(&self, all: &mut JobInputs) -> Result<Vec<UserJob>, Failure> {
        let given = JobInputs {
            values: read_values(self.vars.clone(), &self.var_files)?,
            terraform_environment: terraform_environment(),
            ..JobInputs::default()
        };
        let mut jobs = UserJob::read(&self.path, &given, VariableRecipients::at(&self.path))?;
        self.assign_programs(&mut jobs);
        let declared = jobs
            .iter()
            .flat_map(|job| &job.file.declared)
            .map(String::as_str);
        if let Some(name) = self
            .vars
            .keys()
            .find(|name| declared.clone().all(|known| known != *name))
            && jobs
                .iter()
                .all(|job| job.source.values.is_none() && !job.file.has_syntax_error)
        {
            return Err(Failure::input(format!(
                "{}: the job has no variable `{name}`{}",
                self.path.display(),
                suggest(name, declared)
            )));
        }
        let criteria = &mut all.criteria;
        criteria.is_strict |= self.is_strict || !self.programs.is_empty();
        criteria.accepted.extend(read_entries(&self.accepted)?);
        if self.allows_stand_ins {
            let ids = jobs.iter().filter_map(|job| job.file.id());
            criteria
                .accepted
                .extend(ids.map(|id| ConcernKind::StandIn.of(&id)));
        }
        all.production.facts.extend_from_slice(&self.facts);
        all.add_client_data(self.client_data.clone())?;
        for id in jobs.iter().filter_map(|job| job.file.id()) {
            for path in &self.policies {
                if let Some(warning) = all.add_policy(&id, path)? {
                    super::test_host::print(&warning);
                }
            }
        }
        all.other_secrets.add_all(&given.secrets());
        for (path, items) in self.nomad_vars.clone() {
            all.production
                .variables
                .entry(path)
                .or_default()
                .extend(items);
        }
        Ok(jobs)
    }
}

pub(super) fn read_entries(texts: &[String]) -> Result<Vec<Acceptance>, Failure> {
    let read = |text: &String| {
        let entry = text.parse();
        entry.map_err(|why| Failure::input_line(&format!("cannot accept `{text}`: {why}")))
    };
    texts.iter().map(read).collect()
}

pub(super) fn read_all(jobs: &[Job]) -> Result<UserJobFiles, Failure> {
    let mut files = UserJobFiles::default();
    for job in jobs {
        files.jobs.extend(job.read_into(&mut files.given)?);
    }
    let paths: Vec<_> = jobs.iter().map(|job| &job.path).collect();
    for line in files.left_out(&paths) {
        super::test_host::print(&line);
    }
    Ok(files)
}

impl From<&str> for Job {
    fn from(path: &str) -> Self {
        Self::file(path)
    }
}

impl From<&Self> for Job {
    fn from(job: &Self) -> Self {
        job.clone()
    }
}
