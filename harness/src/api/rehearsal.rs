//! Runs a scenario in a test.

use std::path::PathBuf;

use futures::future::BoxFuture;
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _, disclose};
use rehearse_cluster::local::folder_for_test;
use rehearse_cluster::{Cluster, ClusterBuilder};
use rehearse_job_test::{JobTestMode, ScenarioJobs, UserRequest};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_scenario::report::{self, Report, Verdict};
use rehearse_scenario::runner::{RunRequest, UserAgentConfig};
use rehearse_scenario::scenario::JOB_TEMPLATE;

use super::job::{Job, read_all, read_entries};
use super::test_host::{TestHost, for_test, print};
use crate::deploy::{read_for_cluster, read_for_new_cluster};
use crate::job_test::JobsUnderTest;
use crate::runs::{
    self, ClusterSource, NewClusters, Reporter, RunOptions, RunsSummary, ScenarioRun,
    ScenarioSelection,
};
use crate::{Failure, Outcome, Terraform, secrets};

/// A run of one scenario or of `app`, as with `rehearse run`. Its report is written to `target/rehearsals/`.
#[derive(Clone)]
#[must_use = "a rehearsal does nothing until it is run"]
pub struct Rehearsal {
    selection: ScenarioSelection,
    jobs: Vec<Job>,
    new_versions: Vec<Job>,
    requests: Vec<String>,
    headers: Vec<String>,
    expected_text: Option<String>,
    aim: Option<String>,
    check: Option<String>,
    seed: Option<u64>,
    allows_commands: bool,
    accepted: Vec<String>,
    expected: Verdict,
    builder: Option<ClusterBuilder>,
    terraform: Option<Terraform>,
    snapshot: Option<PathBuf>,
}

/// What was read from the user's files, before a cluster is started.
struct RehearsalInputs {
    runs: Vec<ScenarioRun>,
    watched: Option<JobsUnderTest>,
    agent_files: Vec<UserAgentConfig>,
}

impl Rehearsal {
    /// Takes the name of a scenario that is built in or in `scenarios/`, or the path of its file. `app` stands for all
    /// runs that test what the files of your jobs promise.
    pub fn new(scenario: impl Into<String>) -> Self {
        Self {
            selection: ScenarioSelection {
                patterns: vec![scenario.into()],
                ..ScenarioSelection::default()
            },
            jobs: Vec::new(),
            new_versions: Vec::new(),
            requests: Vec::new(),
            headers: Vec::new(),
            expected_text: None,
            aim: None,
            check: None,
            seed: None,
            allows_commands: false,
            accepted: Vec::new(),
            expected: Verdict::Passed,
            builder: None,
            terraform: None,
            snapshot: None,
        }
    }

    /// Runs this job in place of the scenario's sample job. May be repeated. If one of the jobs is
    /// [strict](Job::strict), all are.
    pub fn job(mut self, job: impl Into<Job>) -> Self {
        self.jobs.push(job.into());
        self.selection.has_jobs = true;
        self
    }

    /// Sets the next version of a job, for scenarios that update it. Default: the same job with another `meta`.
    pub fn new_version(mut self, job: impl Into<Job>) -> Self {
        self.new_versions.push(job.into());
        self
    }

    /// Sends this request during the fault, e.g. `http://web/orders`. The host is a service of your jobs. May be
    /// repeated. Default: the jobs' health checks.
    pub fn request(mut self, url: impl Into<String>) -> Self {
        self.requests.push(url.into());
        self
    }

    /// Adds a header to all [requests](Rehearsal::request).
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push(format!("{name}: {value}"));
        self
    }

    /// Sets a text that each answer to a [request](Rehearsal::request) must contain.
    pub fn expect_text(mut self, text: impl Into<String>) -> Self {
        self.expected_text = Some(text.into());
        self
    }

    /// Names the job whose node gets the fault, or that is rolled out. Default: the first job's node; a rollout of all.
    pub fn aim(mut self, job: impl Into<String>) -> Self {
        self.aim = Some(job.into());
        self
    }

    /// Runs this shell command before the fault and after the healing, as `--check` does. It must exit with 0.
    pub fn check(mut self, command: impl Into<String>) -> Self {
        self.check = Some(command.into());
        self
    }

    /// Sets a variable of the scenario.
    pub fn var(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.selection.values.insert(name.into(), value.to_string());
        self
    }

    /// Sets the seed for random choices. Default: a random one, which is printed.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Allows the scenario's `check` steps to run commands on this machine.
    pub fn allow_commands(mut self) -> Self {
        self.allows_commands = true;
        self
    }

    /// Accepts a known finding, as `--accept` does, e.g. `web:lost-requests`. The error names the entry.
    pub fn accept(mut self, entry: impl Into<String>) -> Self {
        self.accepted.push(entry.into());
        self
    }

    /// Expects this verdict instead of [`Verdict::Passed`], e.g. to show that a scenario finds a mistake.
    pub fn expect(mut self, verdict: Verdict) -> Self {
        self.expected = verdict;
        self
    }

    /// Describes the cluster for [`Rehearsal::run`]. What it leaves open is as the scenario and the jobs need it.
    pub fn cluster(mut self, builder: ClusterBuilder) -> Self {
        self.builder = Some(builder);
        self
    }

    /// Lets [`Rehearsal::run`] use the agents of this configuration.
    pub fn terraform(mut self, terraform: Terraform) -> Self {
        self.terraform = Some(terraform);
        self
    }

    /// Gives the state in a file of `nomad operator snapshot save` to `capacity` or `cluster-upgrade`, like `--snapshot`.
    pub fn snapshot(mut self, path: impl Into<PathBuf>) -> Self {
        self.snapshot = Some(path.into());
        self
    }

    /// Runs the scenario on a new cluster, and removes that. Of `app`, it returns the report that decides.
    ///
    /// # Errors
    /// Unless the scenario has passed: also if it was skipped or inconclusive, or could not run your jobs. The error has
    /// the cause, the measurements, and the folder with the logs.
    pub async fn run(&self) -> Result<Report, Failure> {
        Ok(self.deciding(&self.verify().await?.reports).clone())
    }

    /// Like [`Rehearsal::run`], and returns all reports with their findings.
    ///
    /// # Errors
    /// As for [`Rehearsal::run`]. To get the findings of a failure, [expect](Rehearsal::expect) it.
    pub async fn verify(&self) -> Result<Outcome, Failure> {
        for_test(self.start(None)).await
    }

    /// Like [`Rehearsal::run_on`], and returns all reports with their findings.
    ///
    /// # Errors
    /// As for [`Rehearsal::verify`].
    pub async fn verify_on(&self, cluster: &Cluster) -> Result<Outcome, Failure> {
        for_test(self.start(Some(cluster))).await
    }

    /// With a box, these large futures are compiled here, and not in each of the user's test programs.
    fn start<'r>(&'r self, on: Option<&'r Cluster>) -> BoxFuture<'r, Result<Outcome, Failure>> {
        match on {
            Some(cluster) => Box::pin(self.on_existing(cluster)),
            None => Box::pin(self.on_new()),
        }
    }

    async fn on_new(&self) -> Result<Outcome, Failure> {
        let mut inputs = self.read(true)?;
        let test = TestHost::new(self.builder.clone().unwrap_or_default().into_setup()?);
        let request = &test.setup.request;
        if let Some(jobs_under_test) = &mut inputs.watched {
            // Only its configuration says which Nomad such a cluster gets.
            if self.terraform.is_none() || request.engine.names_nomad() {
                read_for_new_cluster(&jobs_under_test.all_versions(), request, &test.host())
                    .await?;
            }
            jobs_under_test.check_for(request)?;
        }
        let mut new = Box::new(NewClusters::like(request.clone()));
        if let Some(path) = &self.snapshot {
            if inputs.runs.iter().all(|run| run.scenario.clients > 0) {
                return Err(Failure::input(
                    "only scenarios without clients, such as `capacity`, get the snapshot",
                ));
            }
            new.snapshot = Some(runs::read_snapshot(path)?);
        }
        if let Some(terraform) = &self.terraform {
            inputs.agent_files = terraform.boot_for_runs(&mut new, &test).await?;
        }
        if let Some(jobs_under_test) = &inputs.watched {
            jobs_under_test.files.add_companions(&mut new.request);
        }
        let engine = test.setup.connect().await?;
        let clusters = ClusterSource::New { engine, new };
        self.play(inputs, &clusters, &test).await
    }

    /// Runs the scenario on this cluster. Afterwards, its faults are healed and its jobs are removed.
    ///
    /// # Errors
    /// As for [`Rehearsal::run`].
    pub async fn run_on(&self, cluster: &Cluster) -> Result<Report, Failure> {
        Ok(self
            .deciding(&self.verify_on(cluster).await?.reports)
            .clone())
    }

    async fn on_existing(&self, cluster: &Cluster) -> Result<Outcome, Failure> {
        if self.builder.is_some() || self.terraform.is_some() || self.snapshot.is_some() {
            return Err(Failure::input(
                "`cluster`, `terraform` and `snapshot` describe a new cluster: use `run` instead of `run_on`",
            ));
        }
        let (mut inputs, test) = (self.read(false)?, TestHost::new(cluster.setup().clone()));
        if let Some(jobs_under_test) = &mut inputs.watched {
            let (jobs, request) = (jobs_under_test.all_versions(), &test.setup.request);
            let environment = &test.setup.environment;
            read_for_cluster(&jobs, cluster.inner(), &request.engine, environment).await?;
            jobs_under_test.check_for(request)?;
            cluster
                .add_secrets(&jobs_under_test.files.secrets())
                .map_err(Failure::environment)?;
        }
        let clusters = ClusterSource::Existing {
            name: cluster.name().to_owned(),
            engine: cluster.inner().docker().clone(),
            _lock: test.host().root().lock(cluster.name())?,
        };
        // This stays if the run ends in any other way than with a restored cluster.
        let was_disturbed = std::mem::replace(&mut cluster.changes().is_disturbed, true);
        let outcome = self.play(inputs, &clusters, &test).await?;
        cluster.changes().is_disturbed =
            was_disturbed || outcome.reports.iter().any(|report| !report.cluster_fit);
        Ok(outcome)
    }

    fn read(&self, is_cluster_new: bool) -> Result<RehearsalInputs, Failure> {
        let scenarios = self.selection.scenarios(&self.selection.parse()?, &[])?;
        let mode = self.selection.mode();
        if scenarios.len() != 1 && !mode.is_app() {
            return Err(Failure::input(format!(
                "`{}` names several scenarios, and a rehearsal runs one",
                self.selection.patterns[0]
            )));
        }
        let (seed, mut runs) = (self.seed.unwrap_or_else(runs::random_seed), Vec::new());
        for (argument, scenario) in scenarios {
            if let Some(command) = scenario.first_command().filter(|_| !self.allows_commands) {
                let problem = format!(
                    "`{argument}` would run a command on this machine, which needs `Rehearsal::allow_commands`: {command}"
                );
                return Err(Failure::input_line(&problem));
            }
            runs.push(ScenarioRun::alone(scenario, argument, seed));
        }
        let mut jobs_under_test = self.read_jobs(mode)?;
        if let Some(jobs_under_test) = &mut jobs_under_test {
            jobs_under_test.changes_templates =
                is_cluster_new && runs.iter().any(|run| run.argument == JOB_TEMPLATE);
        }
        Ok(RehearsalInputs {
            runs,
            watched: jobs_under_test,
            agent_files: Vec::new(),
        })
    }

    fn read_jobs(&self, mode: JobTestMode) -> Result<Option<JobsUnderTest>, Failure> {
        if self.requests.is_empty() && (!self.headers.is_empty() || self.expected_text.is_some()) {
            return Err(Failure::input(
                "`header` and `expect_text` need a `request`",
            ));
        }
        if self.jobs.is_empty() {
            let needs_job = mode.is_app() || self.aim.is_some() || self.check.is_some();
            if self.requests.is_empty() && self.new_versions.is_empty() && !needs_job {
                return Ok(None);
            }
            return Err(Failure::input(
                "`app`, `aim`, `check`, `request` and `new_version` need a `job`",
            ));
        }
        let (mut files, mut next_versions) = (read_all(&self.jobs)?, Vec::new());
        for job in &self.new_versions {
            next_versions.extend(job.read_into(&mut files.given)?);
        }
        let mut tests = ScenarioJobs {
            aim: self.aim.clone(),
            check: self.check.clone(),
            ..ScenarioJobs::default()
        };
        for url in &self.requests {
            let request = UserRequest::parse(url, &self.headers, self.expected_text.as_deref());
            tests
                .requests
                .push(request.map_err(|why| Failure::input(format!("request `{url}`: {why}")))?);
        }
        Ok(Some(JobsUnderTest {
            files,
            next_versions,
            tests,
            must_run: !mode.is_app(),
            mode,
            ..JobsUnderTest::default()
        }))
    }

    async fn play(
        &self,
        inputs: RehearsalInputs,
        clusters: &ClusterSource,
        test: &TestHost,
    ) -> Result<Outcome, Failure> {
        let runs = match inputs.watched.as_ref().filter(|jobs| jobs.mode.is_app()) {
            Some(jobs) => crate::job_test::plan_app(inputs.runs, jobs, false),
            None => inputs.runs,
        };
        let folder = folder_for_test(match &runs[..] {
            [run] => &run.scenario.name,
            _ => &self.selection.patterns[0],
        });
        let secrets = secrets::of_cluster(&test.setup.request);
        let mut secrets = crate::job_test::add_job_secrets(secrets, inputs.watched.as_ref());
        for header in &self.headers {
            secrets::add_header(&mut secrets, header);
        }
        let of_jobs = inputs
            .watched
            .as_ref()
            .map(|jobs| jobs.files.given.criteria.clone());
        let mut criteria = of_jobs.unwrap_or_default();
        criteria.accepted.extend(read_entries(&self.accepted)?);
        let reporter = Reporter::open(&folder, &runs, secrets, test.clone()).judging_by(criteria);
        let options = RunOptions {
            each_run: RunRequest {
                keep: test.setup.request.keep,
                agent_files: inputs.agent_files.clone(),
                ..RunRequest::default()
            },
            watched: inputs.watched.as_ref(),
            allow_commands: self.allows_commands,
            ..RunOptions::new(&test.host(), clusters, &reporter)
        };
        let outcome = Box::pin(runs::run_all(&options, runs)).await;
        let RunsSummary {
            reports, verdict, ..
        } = reporter.finish(&outcome);
        outcome?;
        let summary = report::terminal_summary(&reports, false);
        for kind in [
            RunFindingKind::Accepted,
            RunFindingKind::Assumed,
            RunFindingKind::BootAssumed,
            RunFindingKind::OnlyChecks,
        ] {
            for finding in report::distinct(kind, &reports) {
                disclose(&finding.to_string());
            }
        }
        if verdict != self.expected {
            let deciding = reports.iter().find(|run| run.counts_as() == Some(verdict));
            let name = deciding.map_or(&self.selection.patterns[0], |run| &run.scenario);
            let text = format!(
                "the verdict of `{name}` is {verdict}, not {}\n{summary}",
                self.expected
            );
            let code = match self.expected {
                Verdict::Passed => verdict.into(),
                _ => Exit::Failed,
            };
            return Err(Failure::not_passed(code, text));
        }
        print(&summary);
        Ok(Outcome::of(reports))
    }

    /// Returns the first run that has the expected verdict, or else the first.
    fn deciding<'r>(&self, reports: &'r [Report]) -> &'r Report {
        let expected = reports.iter().find(|run| run.verdict == self.expected);
        expected
            .or(reports.first())
            .expect("the first run is never cancelled")
    }
}
