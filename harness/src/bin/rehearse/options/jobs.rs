//! The options that name the user's own jobs, for `up` and `run`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use nomad_harness::deploy::launch::JobInputs;
use nomad_harness::deploy::{JobsToStart, UserJobFiles};
use nomad_harness::failure::Failure;
use nomad_harness::job_test::{
    ChangedOption, JobsUnderTest, OldTree, OptionsBeforeChange, RenderCommand, SupportingJobs,
};
use nomad_harness::runs::ScenarioSelection;
use rehearse_cluster::local::ClusterRequest;
use rehearse_hcl::duration;
use rehearse_job_test::{JobTestMode, ScenarioJobs, UserRequest};
use rehearse_jobspec::jobspec::Values;

use crate::command_line::effect::CommandInvocation;
use crate::context::Context;
use crate::options::job_variables::{self, JobVariableArgs};
use crate::print::output;

/// Options that name the user's own job files.
#[derive(clap::Args)]
struct FileArgs {
    /// Run this job file, or those in this directory. May be repeated. It can also be a pattern such as
    /// `jobs/*.nomad.hcl`, `-` for standard input, a Terraform directory with `nomad_job` resources, or the
    /// directory of a Nomad Pack. What must be assumed about production is printed.
    #[arg(long = "job", value_name = "PATTERN")]
    job_files: Vec<String>,
    /// Set a variable of the job files. May be repeated.
    #[arg(long, requires = "job_files", value_name = "NAME=VALUE")]
    job_var: Vec<String>,
    /// File with values of the job files' variables. May be repeated.
    #[arg(long, requires = "job_files", value_name = "FILE")]
    job_var_file: Vec<PathBuf>,
    #[command(flatten)]
    production: job_variables::JobInputArgs,
}

impl FileArgs {
    fn given(&self) -> Result<JobInputs, Failure> {
        let values = job_variables::values(&self.job_var, &self.job_var_file)?;
        self.production.inputs(values)
    }

    /// Without jobs, the host volumes and files are for the new cluster itself.
    fn add_client_data(
        &self,
        request: &mut ClusterRequest,
        given: &CommandInvocation,
    ) -> Result<(), Failure> {
        if self.job_files.is_empty() && given.has_effect("host-volume") {
            request.client_data = self.production.client_data()?;
            // Only its user data says which clients a configuration has.
            if !given.has_configuration() {
                request.client_data.check_for(&request.spec)?;
            }
        }
        Ok(())
    }
}

/// Options for the user's own jobs.
#[derive(clap::Args)]
pub struct JobArgs {
    #[command(flatten)]
    files: FileArgs,
    /// How long to wait for each job, e.g. `90s` or `5m`, in addition to the time for which it must be
    /// healthy according to its file.
    #[arg(long, requires = "job_files", value_name = "TIME", default_value = "120s", value_parser = duration::parse_or_seconds)]
    job_timeout: Duration,
}

impl JobArgs {
    pub fn add_client_data(
        &self,
        request: &mut ClusterRequest,
        context: &Context,
    ) -> Result<(), Failure> {
        self.files.add_client_data(request, &context.invocation)
    }

    /// Finds and reads the files.
    pub fn read(&self) -> Result<JobsToStart, Failure> {
        let files = UserJobFiles::find(&self.files.job_files, self.files.given()?)?;
        output::each_message(&files.left_out(&self.files.job_files));
        Ok(JobsToStart {
            files,
            within: self.job_timeout,
        })
    }
}

/// Options for jobs that scenarios watch.
#[derive(clap::Args)]
pub struct WatchArgs {
    #[command(flatten)]
    files: FileArgs,
    /// The next version of the job, for scenarios that update it [default: the same job with another
    /// `meta`].
    #[arg(long, requires = "job_files", value_name = "FILE")]
    new_version: Option<PathBuf>,
    /// Run this command with `sh` in a copy of your files, and test the jobs that it prints, or else those that it leaves
    /// there. With `--since`, the old files are rendered, too. It gets each side's variables as `NOMAD_VAR_NAME`.
    #[arg(long, conflicts_with = "new_version", value_name = "COMMAND", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    render: Option<String>,
    /// Leave out this job, e.g. one that cannot be tested here. May be repeated.
    #[arg(long, value_name = "JOB")]
    skip_job: Vec<String>,
    /// With `app`: roll out only the jobs that have changed since your branch left this commit of git, starting from their
    /// old versions.
    #[arg(
        long,
        requires = "job_files",
        conflicts_with = "new_version",
        value_name = "REF"
    )]
    since: Option<String>,
    /// With `--since`: set a variable for the old versions only, e.g. to the image that runs today. May be repeated.
    #[arg(long, requires = "since", value_name = "NAME=VALUE")]
    old_var: Vec<String>,
    /// Send this request during the fault, e.g. `http://web/orders`. The host is a service of your jobs, which may be
    /// your proxy. A status of 400 or more is a failure. May be repeated [default: the jobs' health checks].
    #[arg(long, requires = "job_files", value_name = "URL")]
    request: Vec<String>,
    /// A header of these requests, e.g. `Host: shop.test`. May be repeated.
    #[arg(long, requires = "request", value_name = "NAME: VALUE")]
    request_header: Vec<String>,
    /// A text that each response to these requests must contain.
    #[arg(long, requires = "request", value_name = "TEXT")]
    request_expect: Option<String>,
    /// Run your own test before the fault and after the healing. It gets `NOMAD_*`, `REHEARSE_SERVICE_NAME` with the
    /// address of each service, and `REHEARSE_PHASE` (`before` or `after`). The run fails unless it exits with 0.
    #[arg(long, requires = "job_files", value_name = "COMMAND", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    check: Option<String>,
    /// The job whose node gets the fault, or that is rolled out [default: the node of the first job; a rollout of all].
    #[arg(long, requires = "job_files", value_name = "JOB")]
    aim: Option<String>,
}

impl WatchArgs {
    pub fn add_client_data(
        &self,
        request: &mut ClusterRequest,
        context: &Context,
    ) -> Result<(), Failure> {
        self.files.add_client_data(request, &context.invocation)
    }

    /// Returns what the job files of scenarios are given.
    pub fn inputs_for_submitted(&self) -> Result<JobInputs, Failure> {
        if self.has_jobs() {
            return Ok(JobInputs::default());
        }
        self.files.given()
    }

    pub fn has_jobs(&self) -> bool {
        !self.files.job_files.is_empty()
    }

    pub fn has_since(&self) -> bool {
        self.since.is_some()
    }

    /// Finds the jobs, if any were named.
    pub fn read(
        &self,
        existing_cluster: bool,
        mode: JobTestMode,
        context: &Context,
    ) -> Result<Option<JobsUnderTest>, Failure> {
        if !self.has_jobs() {
            return Ok(None);
        }
        let mut watched = self.find(self.files.given()?, existing_cluster, context)?;
        watched.mode = mode;
        self.narrow(&mut watched)?;
        Ok(Some(watched))
    }

    /// Finds the jobs of `job test`, which also get `--var` and `--var-file`, and its supporting jobs. Selects its scenarios.
    pub async fn read_for_test(
        &self,
        variables: &JobVariableArgs,
        request: &ClusterRequest,
        context: &Context,
    ) -> Result<(JobsUnderTest, SupportingJobs, ScenarioSelection), Failure> {
        let (vars, files) = self.variables(Some(variables), &[], context);
        let values = job_variables::values(&vars, &files)?;
        let mut watched = self.find(self.files.production.inputs(values)?, false, context)?;
        let values = job_variables::values(&variables.vars, &[])?.arguments;
        let selection = ScenarioSelection::for_job_test(values, &watched)?;
        watched.mode = JobTestMode::JobTest;
        self.narrow(&mut watched)?;
        let blocks = context.settings.supporting_jobs.clone();
        let supporting_jobs = SupportingJobs::read(blocks, &watched.files.given)?;
        watched.rely_on(&supporting_jobs)?;
        Box::pin(supporting_jobs.check_jobs(request, &context.host())).await?;
        self.compare(&mut watched, Some(variables), request, context)
            .await?;
        Ok((watched, supporting_jobs, selection))
    }

    /// Returns the values of the jobs' variables and the files with more, as they were before these options changed.
    fn variables(
        &self,
        of_test: Option<&JobVariableArgs>,
        changed: &[ChangedOption],
        context: &Context,
    ) -> (Vec<String>, Vec<PathBuf>) {
        let job_vars = before(changed, "job_var", &self.files.job_var);
        let job_files = before(changed, "job_var_file", &self.files.job_var_file);
        let Some(of_test) = of_test else {
            return (job_vars, job_files);
        };
        let vars = before(changed, "var", &of_test.vars);
        let files = before(changed, "var_file", &of_test.var_file);
        (
            merged(context, ("var", &vars), ("job-var", &job_vars)),
            merged(context, ("var-file", &files), ("job-var-file", &job_files)),
        )
    }

    fn find(
        &self,
        given: JobInputs,
        existing_cluster: bool,
        context: &Context,
    ) -> Result<JobsUnderTest, Failure> {
        let mut requests = Vec::new();
        for url in &self.request {
            let request =
                UserRequest::parse(url, &self.request_header, self.request_expect.as_deref())
                    .map_err(|why| Failure::input(format!("`--request {url}`: {why}")))?;
            requests.push(request);
        }
        let tests = ScenarioJobs {
            requests,
            check: self.check.clone(),
            aim: self.aim.clone(),
            ..ScenarioJobs::default()
        };
        if let Some(text) = &self.render {
            let command = render_command(text, &given.values, context)?;
            let (jobs, warnings) =
                JobsUnderTest::rendered(&command, &self.files.job_files, given, tests)?;
            output::each_message(&warnings);
            return Ok(jobs);
        }
        let new_version = self.new_version.as_deref();
        JobsUnderTest::find(
            &self.files.job_files,
            given,
            new_version,
            tests,
            existing_cluster,
        )
    }

    /// Applies `--skip-job`, and finds the artifacts that come from the user's tree.
    fn narrow(&self, watched: &mut JobsUnderTest) -> Result<(), Failure> {
        let names = &self.files.job_files;
        if self.render.is_none() {
            output::each_message(&watched.files.left_out(names));
        }
        if watched.mode.is_app() {
            watched.use_tracked_artifacts();
        }
        output::each_message(&watched.skip(&self.skip_job));
        if !self.skip_job.is_empty() && watched.profiles().is_empty() {
            return Err(Failure::input("`--skip-job` leaves no job to test"));
        }
        Ok(())
    }

    /// Applies `--since`. The Nomad of `request` reads the jobs that may have changed.
    pub async fn compare(
        &self,
        watched: &mut JobsUnderTest,
        of_test: Option<&JobVariableArgs>,
        request: &ClusterRequest,
        context: &Context,
    ) -> Result<(), Failure> {
        let Some(commit) = &self.since else {
            return Ok(());
        };
        let tree = OldTree::of(commit, &self.files.job_files)?;
        let changed = context.settings.changed_since(&tree, &context.invocation);
        let (vars, var_files) = self.variables(of_test, &changed, context);
        // A value that was invalid has set nothing.
        let mut values = job_variables::values(&vars, &[]).unwrap_or_default();
        let old_values = job_variables::values(&self.old_var, &[])?.arguments;
        values.arguments.extend(old_values.clone());
        // Jobs that were templates before the setting was added need it, too.
        let render = before(&changed, "render", self.render.as_slice()).pop();
        let render = render.or_else(|| self.render.clone());
        let options = OptionsBeforeChange {
            render: render.and_then(|text| render_command(&text, &values, context).ok()),
            arguments: values.arguments,
            old_values,
            var_files,
            skipped: before(&changed, "skip_job", &self.skip_job),
            changed,
        };
        let (patterns, host) = (&self.files.job_files, context.host());
        let comparison = watched.compare_with(tree, &options, patterns, request, &host);
        output::each_message(&Box::pin(comparison).await?);
        Ok(())
    }
}

/// Like `--check`, a command runs only if the command line says so. That of `rehearse.hcl` runs in the file's directory.
fn render_command(
    text: &str,
    values: &Values,
    context: &Context,
) -> Result<RenderCommand, Failure> {
    let mut directory = Path::new(".");
    if !context.invocation.is_typed("render") {
        if !context.invocation.has("allow-commands") {
            let problem = "the setting `render` would run a command on this machine";
            return Err(Failure::input(problem).hint("--allow-commands    # if you trust it"));
        }
        let current = std::env::current_dir().unwrap_or_default();
        let of_file = context.settings.file.as_deref().and_then(Path::parent);
        directory = of_file
            .filter(|above| current.starts_with(above))
            .unwrap_or(directory);
    }
    Ok(RenderCommand {
        text: text.to_owned(),
        directory: Path::new(".").join(directory),
        variables: values.arguments.clone(),
    })
}

/// Returns the values that an option had, if it is among the changed ones, or else those of today.
fn before<T: Clone + From<String>>(changed: &[ChangedOption], key: &str, today: &[T]) -> Vec<T> {
    match changed.iter().find(|option| option.key == key) {
        Some(option) => option.before.iter().cloned().map(T::from).collect(),
        None => today.to_vec(),
    }
}

/// Joins the values of two options, so that those that win come last: the second one's, unless only the first is typed.
fn merged<T: Clone>(
    context: &Context,
    (first, of_first): (&str, &[T]),
    (second, of_second): (&str, &[T]),
) -> Vec<T> {
    if context.invocation.is_typed(first) && !context.invocation.is_typed(second) {
        [of_second, of_first].concat()
    } else {
        [of_first, of_second].concat()
    }
}
