//! `rehearse run --job`: runs scenarios with the user's own services instead of the sample service.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_job::adapt::{FittedJob, JobProfile, Substitute, TemplateChange};
use rehearse_job::{JobSettingLocations, ScenarioJob};
use rehearse_job_test::{JobTestMode, ScenarioJobs};
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::client::Api;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{Pull, Role};
use rehearse_nomad::spelling::suggest;
use rehearse_nomad::target::Target;
use serde_json::{Value, json};

use super::old_versions::OldVersions;
use super::render::RenderedTree;
use super::since::Since;
use crate::deploy::files::UserJobFiles;
use crate::deploy::launch::{JobCluster, JobInputs};
use crate::deploy::{FittedUserJob, UserJob, VariableRecipients};
use crate::failure::Failure;

/// How long a server may take to parse a large job.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// The first Nomad whose templates can ask whether a variable exists.
const TEMPLATE_CHANGES_SINCE: semver::Version = semver::Version::new(1, 7, 0);

/// How many clients the scenarios of `app` need.
const CLIENTS_FOR_FAULTS: usize = 3;

/// Jobs that scenarios watch.
#[derive(Default)]
pub struct JobsUnderTest {
    pub files: UserJobFiles,
    /// IDs of jobs that already run on the cluster.
    pub(crate) ids: Vec<String>,
    pub(crate) next_versions: Vec<UserJob>,
    /// What decides whether they work. It has no jobs yet.
    pub(crate) tests: ScenarioJobs,
    /// Whether a scenario that has no place for them is an error.
    pub(crate) must_run: bool,
    pub mode: JobTestMode,
    /// The IDs of the jobs whose files were rejected before any cluster.
    pub(crate) rejected: Vec<String>,
    /// Why a cluster has rejected some of the files.
    pub(crate) rejections: Mutex<Vec<RunFinding>>,
    /// Whether `job-template` is among the scenarios.
    pub changes_templates: bool,
    pub(crate) since: Option<Since>,
    pub(crate) rendered: Option<RenderedTree>,
    /// The jobs that the user has left out, and the IDs that name them.
    pub(crate) skipped: Vec<UserJob>,
    pub(crate) skipped_ids: Vec<String>,
    /// The absolute paths of the supporting jobs.
    pub(crate) supporting_files: Vec<PathBuf>,
}

/// The jobs as they run on one cluster.
pub(crate) struct FittedJobs {
    pub(crate) scenario_jobs: ScenarioJobs,
    /// What was changed for that.
    pub(crate) findings: Vec<RunFinding>,
    /// The IDs of the jobs that the change of `--since` has made invalid.
    pub(crate) newly_invalid: Vec<String>,
}

/// Jobs in the API's format, and the versions that replace some of them in a rollout.
#[derive(Default)]
pub(crate) struct Versions {
    pub(crate) first: Vec<(Value, JobSettingLocations)>,
    pub(crate) next: Vec<(Value, JobSettingLocations)>,
}

impl Versions {
    /// Adds jobs that run on the cluster, as they are registered.
    pub(crate) async fn add_running(&mut self, api: &Api, ids: &[String]) -> Result<(), Failure> {
        for id in ids {
            match api.job_whole(id).await {
                Err(error) if error.status() == Some(404) => {
                    let problem = format!(
                        "{}: no such file, and no such job on the cluster",
                        UserOption::Job.with(id)
                    );
                    return Err(Failure::input(problem).hint("rehearse job status"));
                }
                job => self.first.push((job?, JobSettingLocations::default())),
            }
        }
        Ok(())
    }

    pub(crate) fn add_next(
        &mut self,
        file: &str,
        job: Value,
        lines: JobSettingLocations,
    ) -> Result<(), Failure> {
        if self.first.iter().all(|(first, _)| first["ID"] != job["ID"]) {
            let id = job["ID"].as_str().unwrap_or_default();
            return Err(Failure::input(format!(
                "{}: {file} has the job `{id}`, which is not among those to test",
                UserOption::NewVersion
            )));
        }
        let is_batch = job["Type"]
            .as_str()
            .is_some_and(|kind| kind.ends_with("batch"));
        if is_batch && self.first.iter().all(|(first, _)| *first != job) {
            return Err(Failure::input(format!(
                "{}: {file} has a batch job, which Nomad does not roll out: name it like the other jobs",
                UserOption::NewVersion
            )));
        }
        self.next.push((job, lines));
        Ok(())
    }

    pub(crate) fn into_application(
        self,
        tests: &ScenarioJobs,
        target: &dyn Target,
    ) -> Result<ScenarioJobs, Failure> {
        let clients = crate::deploy::nodes(target).len();
        let mut scenario_jobs = tests.clone();
        scenario_jobs.is_live = target.is_live();
        for (job, lines) in self.first {
            let next = self.next.iter().find(|(next, _)| next["ID"] == job["ID"]);
            let (next, next_lines) = next.cloned().unzip();
            let job = ScenarioJob::new(job, next, &[], clients);
            scenario_jobs
                .jobs
                .push(job.with_lines(lines, next_lines.unwrap_or_default()));
        }
        if scenario_jobs.mistakes.is_empty() {
            scenario_jobs.check_names().map_err(Failure::input)?;
        }
        Ok(scenario_jobs)
    }
}

impl JobsUnderTest {
    /// Finds the files. For an existing cluster, a name without a file is the ID of a job that runs there.
    pub fn find(
        names: &[String],
        given: JobInputs,
        new_version: Option<&Path>,
        tests: ScenarioJobs,
        existing_cluster: bool,
    ) -> Result<Self, Failure> {
        let (ids, patterns): (Vec<String>, Vec<String>) = names
            .iter()
            .cloned()
            .partition(|name| existing_cluster && !names_files(name));
        let next_versions = match new_version {
            Some(path) => UserJob::read(path, &given, VariableRecipients::SeveralJobs)?,
            None => Vec::new(),
        };
        let mut files = UserJobFiles::find(&patterns, given)?;
        for next in &next_versions {
            // The next version may be in the same folder as the old one.
            let versions = files
                .jobs
                .iter()
                .filter(|job| job.file.service_id() == next.file.service_id())
                .count();
            if let Ok(path) = Path::new(next.name()).canonicalize()
                && versions > 1
            {
                files.jobs.retain(|job| {
                    Path::new(job.name()).canonicalize().ok().as_ref() != Some(&path)
                });
            }
        }
        Ok(Self {
            next_versions,
            files,
            ids,
            tests,
            ..Self::default()
        })
    }

    /// Leaves out jobs by their IDs. Returns a warning for each ID that no job has.
    pub fn skip(&mut self, ids: &[String]) -> Vec<String> {
        if ids.is_empty() {
            return Vec::new();
        }
        let known = Vec::from_iter(self.files.jobs.iter().map(|job| job.profile().id));
        let mut warnings = Vec::new();
        for id in ids.iter().filter(|id| !known.contains(id)) {
            let hint = suggest(id, known.iter().map(String::as_str));
            warnings.push(format!(
                "warning: `--skip-job`: there is no job `{id}`{hint}"
            ));
        }
        self.skipped_ids = ids.to_vec();
        self.leave_out_skipped();
        warnings
    }

    pub(crate) fn leave_out_skipped(&mut self) {
        let ids = &self.skipped_ids;
        let skipped = self.files.retain(|id| ids.iter().all(|other| other != id));
        self.skipped.extend(skipped);
    }

    /// Returns whether the user has given a command that tests the jobs.
    pub(crate) fn has_check(&self) -> bool {
        self.tests.check.is_some()
    }

    /// Like [`Self::profiles`], without the jobs whose files were rejected before any cluster.
    pub(crate) fn profiles_to_run(&self) -> Vec<JobProfile> {
        let mut profiles = self.profiles();
        profiles.retain(|job| !self.rejected.contains(&job.id));
        profiles
    }

    /// The variables of `--render`, of a pack, of Terraform and of a broken file are not known.
    pub(crate) fn may_have_other_variables(&self, jobs: &[&UserJob]) -> bool {
        self.rendered.is_some()
            || jobs
                .iter()
                .any(|job| job.source.values.is_some() || job.file.has_syntax_error)
    }

    /// Returns all versions of the jobs that run or are checked.
    pub fn all_versions(&self) -> Vec<&UserJob> {
        let mut jobs = self.files.all();
        jobs.extend(self.other_versions());
        for index in self.since.iter().flat_map(|since| &since.changed_skipped) {
            jobs.push(&self.skipped[*index]);
        }
        jobs
    }

    /// See [`UserJobFiles::check_for`].
    pub fn check_for(&mut self, request: &ClusterRequest) -> Result<(), Failure> {
        let mut results = self.files.check_each(request, &self.next_versions);
        let count = self.files.jobs.len();
        if self.mode.is_app() && results[..count].iter().any(Result::is_ok) {
            results.drain(..count);
        }
        results.into_iter().collect()
    }

    /// Adapts a new cluster to the jobs. For `app`, a twin starts only the groups of clients that they can use.
    pub(crate) fn adapt_cluster(&self, request: &mut ClusterRequest) {
        // The runs for a change inject no faults into agents.
        let is_change = self.mode == JobTestMode::JobTest && self.has_since();
        if is_change
            && request.twin.is_none()
            && request.fixed_count(Role::Client).is_none()
            && self.fit_on_one_client()
        {
            request.spec.clients = 1;
        }
        if let Some(twin) = &mut request.twin
            && self.mode.is_app()
        {
            let least = if is_change { 1 } else { CLIENTS_FOR_FAULTS };
            let versions = self.files.jobs.iter().chain(self.other_versions());
            for job in versions.filter_map(|job| job.file.to_json()) {
                let production = &self.files.given.production;
                production.ask_for_clients(&job, least, twin);
            }
            if is_change && twin.has_needs() && request.fixed_count(Role::Client).is_none() {
                // Otherwise, other groups would fill up for scenarios that do not run.
                request.spec.clients = 1;
            }
            request.fit_to_twin();
        }
        self.files.adapt_cluster(request);
    }

    fn fit_on_one_client(&self) -> bool {
        let old = Vec::from_iter(self.other_versions().iter().map(UserJob::profile));
        let fit = |jobs: &[JobProfile]| {
            jobs.iter().all(|job| !job.needs_several_clients)
                && jobs.iter().filter(|job| job.has_static_port).count() <= 1
        };
        self.files.given.production.volume_clients.is_empty() && fit(&self.profiles()) && fit(&old)
    }

    /// Returns why the default release is too old for a job that runs or is checked.
    pub(crate) fn why_newer_nomad(&self) -> Option<String> {
        let others = self.all_versions().split_off(self.files.jobs.len());
        self.files.why_newer_nomad(others)
    }

    /// Describes the jobs of the files, and then those that run already.
    pub fn profiles(&self) -> Vec<JobProfile> {
        let mut all: Vec<JobProfile> = Vec::new();
        for mut profile in self.files.jobs.iter().map(UserJob::profile) {
            for old in self.since.iter().flat_map(|since| &since.old_profiles) {
                if old.id == profile.id {
                    profile.add_services_of(old);
                }
            }
            // As on the cluster, a second job with this ID gets a number.
            let (own, mut number) = (profile.id.clone(), 1);
            while all.iter().any(|other| other.id == profile.id) {
                number += 1;
                profile.id = format!("{own}-{number}");
            }
            all.push(profile);
        }
        for id in &self.ids {
            let mut profile = JobProfile::of(&json!({ "ID": id }));
            profile.has_several = true;
            all.push(profile);
        }
        all
    }

    /// Returns whether `app` disturbs a job.
    pub(crate) fn is_aimed_at(&self, job: &JobProfile) -> bool {
        job.is_service
            && !self.rejected.contains(&job.id)
            && self.tests.aim.iter().all(|aim| *aim == job.id)
            && (self.since.is_none() || self.change_of(&job.id).is_some())
    }

    pub(crate) fn has_next(&self, id: &str) -> bool {
        let mut given = self.next_versions.iter();
        self.change_of(id).is_some_and(|job| job.rolls_out)
            || given.any(|job| job.file.service_id().as_deref() == Some(id))
    }

    /// Returns whether a job gets the test for a change: by `--since`, or by `--new-version`.
    pub(crate) fn is_changed(&self, id: &str) -> bool {
        self.change_of(id).is_some() || self.has_next(id)
    }

    /// Returns whether a run changes the templates of a job. With `--since`, only new or changed ones are tested.
    pub(crate) fn tests_templates(&self, id: &str) -> bool {
        self.changes_templates
            && (!self.has_since()
                || self
                    .change_of(id)
                    .is_some_and(|job| job.has_other_templates))
    }

    /// Returns the old versions of `--since`, or the next ones of `--new-version`.
    fn other_versions(&self) -> &[UserJob] {
        self.since
            .as_ref()
            .map_or(&self.next_versions, |since| &since.old)
    }

    /// Adapts the jobs and their other versions to a cluster.
    pub(crate) async fn application(
        &self,
        cluster: &LocalCluster,
        criteria: &Criteria,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<FittedJobs, Failure> {
        let site = JobCluster::for_scenario(cluster, TIMEOUT, progress).await?;
        let (profiles, version) = (self.profiles(), &cluster.record().version);
        let mut results = self.files.fitted(&site, self.other_versions()).await?;
        let others = results.split_off(self.files.jobs.len());
        let (mut tests, mut findings) = (self.tests.clone(), Vec::new());
        let mut first = self.despite_refusals(results, &profiles, version, &mut tests.mistakes)?;
        let mut old_versions = OldVersions::default();
        let mut next = match &self.since {
            Some(since) => {
                old_versions.put_first(since, &mut first, others, &self.files.given, criteria)
            }
            None => given_next_versions(&first, others, cluster.record().spec.pull)?,
        };
        let is_history = |job: &FittedUserJob| {
            self.since.is_some() && next.iter().any(|new| new.fitted.id() == job.fitted.id())
        };
        for fitted_job in first.iter().filter(|job| !is_history(job)).chain(&next) {
            tests.mistakes.extend(fitted_job.mistakes());
            for finding in fitted_job.findings(&self.files.given) {
                if !findings.contains(&finding) {
                    findings.push(finding);
                }
            }
        }
        tests.mistakes.extend(untestable(&profiles, cluster));
        let mut changes = self.prepare(first.iter_mut().chain(&mut next), version);
        let fitted = first.iter().chain(&next).map(|job| &job.fitted);
        findings.extend(self.files.given.production.untested_room(fitted));
        add_needed_stand_ins(&mut first, &profiles);
        for job in first.iter_mut().chain(&mut next) {
            job.lines
                .substitutes
                .retain(|substitute| !self.has_removed(substitute));
        }
        let mut versions = Versions::default();
        versions
            .first
            .extend(first.into_iter().map(|job| (job.fitted.job, job.lines)));
        let server = site.servers.wait_for_server().await?.into_value();
        versions.add_running(&server.api, &self.ids).await?;
        for (index, job) in next.into_iter().enumerate() {
            match self.next_versions.get(index) {
                Some(file) => versions.add_next(file.name(), job.fitted.job, job.lines)?,
                None => versions.next.push((job.fitted.job, job.lines)),
            }
        }
        let mut scenario_jobs = versions.into_application(&tests, cluster)?;
        for (job, profile) in scenario_jobs.jobs.iter_mut().zip(&profiles) {
            job.needs = profile.needs(&profiles);
            // Nobody expects it to run without being asked, so it must not reach anything.
            if site.offer.is_closed {
                job.allow_dispatch();
            }
            job.template_changes = changes.remove(&job.id).unwrap_or_default();
        }
        old_versions.mark(&mut scenario_jobs, criteria);
        Ok(FittedJobs {
            scenario_jobs,
            findings,
            newly_invalid: old_versions.newly_invalid,
        })
    }

    /// Makes the last changes to the versions of jobs. Returns how a run can change their templates, by their IDs.
    fn prepare<'j>(
        &self,
        jobs: impl Iterator<Item = &'j mut FittedUserJob>,
        version: &semver::Version,
    ) -> BTreeMap<String, Vec<TemplateChange>> {
        let mut changes = BTreeMap::new();
        for job in jobs {
            let id = job.fitted.id().to_owned();
            if self.mode == JobTestMode::JobTest {
                job.fitted.limit_stand_ins();
            }
            job.lines.groups_with_real_room = job.fitted.groups_with_real_room();
            if self.tests_templates(&id) && *version >= TEMPLATE_CHANGES_SINCE {
                changes.insert(id, job.fitted.prepare_template_changes());
            }
        }
        changes
    }

    /// In `app`, a file that is refused becomes an empty job with a mistake.
    fn despite_refusals(
        &self,
        results: Vec<Result<FittedUserJob, Failure>>,
        profiles: &[JobProfile],
        version: &semver::Version,
        mistakes: &mut Vec<RunFinding>,
    ) -> Result<Vec<FittedUserJob>, Failure> {
        for ((result, file), profile) in results.iter().zip(&self.files.jobs).zip(profiles) {
            if let Err(failure) = result
                && self.mode.is_app()
                && failure.code() == Exit::WrongInput
            {
                mistakes.push(file.refusal(version, failure).of_job(&profile.id));
            }
        }
        lock(&self.rejections).clone_from(mistakes);
        if !self.mode.is_app() || results.iter().all(Result::is_err) {
            return results.into_iter().collect();
        }
        let mut jobs = Vec::new();
        for ((result, file), JobProfile { id, .. }) in
            results.into_iter().zip(&self.files.jobs).zip(profiles)
        {
            let mut job = match result {
                Err(failure) if failure.code() == Exit::WrongInput => FittedUserJob {
                    fitted: FittedJob::default(),
                    lines: file.lines(),
                    remarks: Vec::new(),
                    chosen_mocks: Vec::new(),
                    has_programs_of_test: false,
                },
                result => result?,
            };
            job.fitted.job["ID"] = json!(id);
            jobs.push(job);
        }
        Ok(jobs)
    }
}

/// Returns the versions of `--new-version`.
fn given_next_versions(
    first: &[FittedUserJob],
    next: Vec<Result<FittedUserJob, Failure>>,
    pull: Pull,
) -> Result<Vec<FittedUserJob>, Failure> {
    let mut next = next.into_iter().collect::<Result<Vec<_>, _>>()?;
    for new in &mut next {
        if pull == Pull::Never
            && let Some(old) = first.iter().find(|old| old.fitted.id() == new.fitted.id())
        {
            new.check_image_after(&old.fitted);
        }
    }
    Ok(next)
}

/// Returns a doubt for each job that needs a Consul or Vault which this cluster's tasks cannot use, also through others.
fn untestable(all: &[JobProfile], cluster: &LocalCluster) -> Vec<RunFinding> {
    let mut doubts = Vec::new();
    for job in all {
        let needed = job.needs(all);
        let why = all
            .iter()
            .filter(|other| other.id == job.id || needed.contains(&other.id))
            .flat_map(|other| &other.companions)
            .find_map(|product| cluster.why_unusable(*product));
        if let Some(why) = why {
            let text = format!("not tested, because {why}");
            doubts.push(RunFindingKind::Doubt.with(text).of_job(&job.id));
        }
    }
    doubts
}

/// A job may fail because one that it needs has a stand-in.
fn add_needed_stand_ins(jobs: &mut [FittedUserJob], all: &[JobProfile]) {
    let replaced = jobs.iter().filter(|job| !job.fitted.stand_ins.is_empty());
    let replaced = Vec::from_iter(replaced.map(|job| job.fitted.id().to_owned()));
    for (job, profile) in jobs.iter_mut().zip(all) {
        for id in profile.needs(all).iter().filter(|id| replaced.contains(id)) {
            job.lines.substitutes.push(Substitute::missing_job(id));
        }
    }
}

/// Returns whether this is a pattern, standard input or a path, and so cannot be the ID of a job.
fn names_files(name: &str) -> bool {
    name.contains(['*', '?', '/']) || name == "-" || Path::new(name).exists()
}

/// Adds the values that the jobs of a run get.
pub fn add_job_secrets(
    mut secrets: RunSecrets,
    jobs_under_test: Option<&JobsUnderTest>,
) -> RunSecrets {
    if let Some(jobs_under_test) = jobs_under_test {
        secrets.add_all(&jobs_under_test.files.secrets());
    }
    secrets
}
