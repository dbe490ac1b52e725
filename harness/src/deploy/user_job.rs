//! One of the user's jobs, with the place that it comes from.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rehearse_cluster::engine::{DEFAULT_VERSION, release};
use rehearse_job::JobSettingLocations;
use rehearse_job::adapt::{JobProfile, NomadReading, ParsedJobFile};
use rehearse_jobspec::jobspec::{Problem, Values, ValuesFile};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::{advisories, escape};
use rehearse_plan::job_check::{
    self, CheckOptions, JobFinding, JobFindingSeverity, JobFindingSubject, JobSourceText,
    unrendered,
};
use semver::Version;

use super::launch::JobInputs;
use crate::excerpt::Excerpts;
use crate::failure::Failure;
use crate::newer_nomad;
use crate::secrets::{add_names, add_values, hide_value_of};

/// A job that was read and parsed.
#[derive(Clone)]
pub struct UserJob {
    pub source: JobSourceText,
    pub(crate) file: ParsedJobFile,
    /// The programs that a test has built, by the names of their tasks.
    pub(crate) programs: BTreeMap<String, PathBuf>,
    /// The files of the user's tree that it gets as artifacts, by their sources.
    pub(crate) tracked_artifacts: BTreeMap<String, PathBuf>,
    /// The ID of the job that its file had before the change of `--since`.
    pub(crate) former_id: Option<String>,
    /// If it reads its files in a copy of the user's tree: the path of the copy, and that of the tree.
    pub(crate) copied_tree: Option<(String, String)>,
}

/// Whether the given values of variables are meant for one job or for several.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum VariableRecipients {
    /// A value whose variable the job does not declare is an error.
    OneJob,
    /// Each job gets only those that it declares.
    SeveralJobs,
}

impl VariableRecipients {
    /// A folder has several jobs.
    pub fn at(path: &Path) -> Self {
        if path.is_dir() {
            Self::SeveralJobs
        } else {
            Self::OneJob
        }
    }
}

impl UserJob {
    /// Reads the jobs at a path.
    pub fn read(
        path: &Path,
        given: &JobInputs,
        values_for: VariableRecipients,
    ) -> Result<Vec<Self>, Failure> {
        let sources = JobSourceText::read_all(path, &given.values, &given.terraform_environment);
        let sources = sources.map_err(Failure::input)?.into_iter();
        Ok(sources
            .map(|source| Self::of(source, &given.values, values_for))
            .collect())
    }

    pub fn of(source: JobSourceText, values: &Values, values_for: VariableRecipients) -> Self {
        let file = ParsedJobFile::read(&source.text, |declared| match (&source.values, declared) {
            (Some(values), _) => values.clone(),
            (None, Some(declared)) if values_for == VariableRecipients::SeveralJobs => {
                values.for_variables(declared).beside(&source.name)
            }
            (None, _) => values.clone().beside(&source.name),
        });
        Self {
            source,
            file,
            programs: BTreeMap::new(),
            tracked_artifacts: BTreeMap::new(),
            former_id: None,
            copied_tree: None,
        }
    }

    /// Returns the values that it has got from the user, or by being rendered.
    pub fn secrets(&self) -> RunSecrets {
        let mut secrets = self.source.secrets.clone();
        add_values(&mut secrets, &self.file.given);
        add_names(&mut secrets, &self.file.to_json().unwrap_or_default());
        secrets.add_public(self.name());
        secrets
    }

    /// Replaces the path of its tree's copy in a text, e.g. in a result of `abspath`.
    pub(crate) fn with_own_paths(&self, text: &str) -> String {
        match &self.copied_tree {
            Some((copy, original)) => text.replace(copy, original),
            None => text.to_owned(),
        }
    }

    /// A file may be named, and also be in a folder.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.name() == other.name() && self.source.text == other.source.text
    }

    /// Returns the job in the API's format, as far as that needs no Nomad.
    pub fn to_json(&self) -> Result<serde_json::Value, Failure> {
        let parsed = self.file.parsed();
        parsed.map_err(|errors| super::wrong(self.name(), Some(&self.source), &errors))?;
        Ok(self.file.to_json().unwrap_or_default())
    }

    /// Returns whether a real Nomad has made a job of the file.
    pub fn is_parsed_by_nomad(&self) -> bool {
        self.file
            .by_nomad()
            .is_some_and(|reading| reading.printed.is_some())
    }

    /// Refuses a template that is not rendered.
    pub(crate) fn check_rendered(&self) -> Result<(), Failure> {
        match unrendered::find(self.name(), &self.source.text) {
            Some((_, message)) if self.file.has_syntax_error && !self.is_parsed_by_nomad() => {
                Err(Failure::input(format!("{}: {message}", self.name())))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn profile(&self) -> JobProfile {
        let mut profile = JobProfile::of(&self.file.to_json().unwrap_or_default());
        if profile.id.is_empty() {
            let label = self
                .source
                .text
                .lines()
                .find_map(|line| line.strip_prefix("job \"")?.split('"').next());
            let known = label.or(self.former_id.as_deref());
            known.unwrap_or(self.name()).clone_into(&mut profile.id);
        }
        profile
    }

    /// Turns the refusal of its file into a finding.
    pub(crate) fn refusal(&self, version: &Version, failure: &Failure) -> RunFinding {
        let mut finding = RunFindingKind::Problem.with(failure.one_line());
        let mut errors = self.findings(version, &self.source.text);
        let of_servers = self.defer_to_nomad(&mut errors);
        let mut errors = errors.into_iter().chain(of_servers);
        if let Some(error) = errors.find(|error| {
            error.severity == JobFindingSeverity::Error
                && error.about != JobFindingSubject::Variable
        }) {
            finding = finding.at_all(error.place.map(|place| self.source.site(place.line)));
        }
        if self.has_placeholders() {
            finding = finding.with_remedy(
                "; ",
                format!(
                    "some of its variables have placeholder values: set them with {}",
                    UserOption::JobVar
                ),
            );
        }
        finding
    }

    fn findings(&self, version: &Version, text: &str) -> Vec<JobFinding> {
        let options = CheckOptions {
            version: Some(version.clone()),
            ..CheckOptions::default()
        };
        // The check looks beside the job by itself, and says so. A rendered job has its files in a copy.
        let mut values = self.file.given.clone();
        if values.folders[0] == Path::new(".") {
            values.folders.truncate(1);
        }
        job_check::check_with(self.name(), text, &options, &values).findings
    }

    /// Returns what Nomad has made of it, if one has read it.
    pub fn by_nomad(&self) -> Option<Arc<NomadReading>> {
        self.file.by_nomad()
    }

    /// Returns whether it exceeds a limit of its size, so that no Nomad gets to read it.
    pub fn is_too_large(&self) -> bool {
        self.file.is_too_large()
    }

    /// Returns the job that Nomad has read. Refuses it if a variable has a made-up value.
    pub(crate) fn as_written(&self, version: &Version) -> Result<serde_json::Value, Failure> {
        self.check(version)?;
        let name = self.name();
        if self.has_placeholders() {
            let problem =
                format!("{name}: a variable has no value, which may decide where the job fits");
            return Err(
                Failure::input_line(&problem).hint(UserOption::JobVar.with("NAME=VALUE").in_hint())
            );
        }
        let printed = self.by_nomad().and_then(|reading| reading.job());
        printed.ok_or_else(|| Failure::input_line(&format!("{name}: Nomad cannot read this job")))
    }

    fn has_placeholders(&self) -> bool {
        self.file.values.arguments != self.file.given.arguments
    }

    /// Returns why the default release is too old for it.
    pub(crate) fn why_newer_nomad(&self) -> Option<String> {
        newer_nomad::for_job(|version| {
            let mut findings = self.findings(version, &self.source.text);
            for finding in &mut findings {
                self.source.relocate(finding);
            }
            findings
        })
    }

    /// Returns its file, or where else it comes from.
    pub fn name(&self) -> &str {
        &self.source.name
    }

    /// Refuses the file if Nomad has, or if it could not start one of its tasks. Otherwise returns its warnings. If no
    /// Nomad has read it, our own checks judge it for simulated agents of this version.
    pub(crate) fn check(&self, simulated: &Version) -> Result<Vec<RunFinding>, Failure> {
        self.check_rendered()?;
        if !self.is_parsed_by_nomad() {
            self.source.check_encoding().map_err(Failure::input)?;
        }
        self.check_arguments()?;

        let reading = self.file.by_nomad();
        let version = reading
            .as_ref()
            .map_or(simulated, |reading| &reading.version);
        let is_hcl1 = reading
            .as_ref()
            .map_or(self.file.is_hcl1, |reading| reading.is_hcl1);
        let text = if is_hcl1 {
            &self.file.text
        } else {
            &self.source.text
        };
        let mut findings = self.findings_of_any_edition(version, text);
        let has_own_error = findings.iter().any(is_fatal);
        // A cluster's servers judge these themselves.
        drop(self.defer_to_nomad(&mut findings));
        let failure = match self.judge(findings) {
            Ok(warnings) => return Ok(warnings),
            Err(failure) => failure,
        };

        if self.file.is_hcl1 {
            return Err(failure.hint(format!(
                "{}    # if you submit this file with `-hcl1`",
                UserOption::NomadVersion.with("1.8.4").in_hint()
            )));
        }
        for newer in [DEFAULT_VERSION, release::newest()] {
            if newer > *version
                && has_own_error
                && !self
                    .findings_of_any_edition(&newer, text)
                    .iter()
                    .any(is_fatal)
            {
                return Err(failure.hint(format!(
                    "{}    # for a new cluster of real Nomad",
                    UserOption::NomadVersion.with(newer).in_hint()
                )));
            }
        }
        Err(failure)
    }

    /// Refuses a value for a variable that it does not declare. Nomad gets these in the environment, and would ignore it.
    pub(crate) fn check_arguments(&self) -> Result<(), Failure> {
        let mut errors = self.file.for_simulator().err().unwrap_or_default();
        errors.retain(|error| matches!(error.kind, Problem::Undeclared { .. }));
        if errors.is_empty() || self.file.has_syntax_error {
            return Ok(());
        }
        Err(super::wrong(self.name(), None, &errors))
    }

    /// Returns only what Nomad says against the file.
    #[cfg(feature = "live")]
    pub(crate) fn rejection_by_nomad(&self) -> Failure {
        let mut findings = Vec::new();
        drop(self.defer_to_nomad(&mut findings));
        let judged = self.judge(findings);
        judged.expect_err("Nomad has rejected the file")
    }

    fn findings_of_any_edition(&self, version: &Version, text: &str) -> Vec<JobFinding> {
        // What only Nomad Enterprise accepts is an assumption.
        let version = Version {
            build: "ent".parse().unwrap_or_default(),
            ..version.clone()
        };
        let mut findings = self.findings(&version, text);
        let is_known = advisories::newer_than_known(&version).is_none();
        findings.retain(|finding| !is_fatal(finding) || is_known && finding.place.is_some());
        findings
    }

    /// Fails with the errors among the findings, or returns their warnings.
    fn judge(&self, findings: Vec<JobFinding>) -> Result<Vec<RunFinding>, Failure> {
        let secrets = LazyCell::new(|| self.secrets());
        let mut remarks = Vec::new();
        let mut errors = Vec::new();
        let mut excerpts = Excerpts::default();
        for mut finding in findings {
            let in_text = finding.place;
            self.source.relocate(&mut finding);
            let (file, message) = (&finding.file, &secrets.hidden(&finding.message));
            match finding.place {
                Some(place) if is_fatal(&finding) => {
                    let excerpt =
                        in_text.and_then(|at| excerpts.of_job(&self.source, at.line, at.column));
                    let line = format!("{file}:{}:{}: {message}", place.line, place.column);
                    errors.push((escape::line(&line), excerpt));
                }
                None if is_fatal(&finding) => {
                    errors.push((escape::line(&format!("{file}: {message}")), None));
                }
                Some(place) if finding.severity == JobFindingSeverity::Warning => {
                    let place = format!("{file}:{}", place.line);
                    remarks.push(RunFindingKind::Warning.with(message).naming(&place));
                }
                _ => {}
            }
        }
        if errors.is_empty() {
            return Ok(remarks);
        }
        Err(Failure::in_files(errors))
    }

    /// Returns the places of its settings.
    pub(crate) fn lines(&self) -> JobSettingLocations {
        let mut lines = JobSettingLocations::read(self.name(), &self.file, &|line| {
            self.source.site(line).to_string()
        });
        lines.outline.written = self.source.written_by_place();
        lines.submission = self.submission();
        lines
    }

    /// Returns what `nomad job run` sends beside the job, without values that the file does not name.
    fn submission(&self) -> serde_json::Value {
        let source = &self.source.text;
        let mut flags = self.file.values.environment.clone();
        flags.extend(self.file.values.arguments.clone());
        flags.retain(|name, _| source.contains(name));
        let mut of_files = serde_json::Map::new();
        for file in &self.file.values.files {
            of_files.extend(file.to_json().as_object().cloned().unwrap_or_default());
        }
        let mut variables = String::new();
        for (name, value) in of_files.iter().filter(|(name, _)| source.contains(*name)) {
            variables += &rehearse_hcl::without_templates(&format!("{name} = {value}\n"));
        }
        let format = if self.file.job.is_some() {
            "json"
        } else {
            "hcl2"
        };
        serde_json::json!({ "Source": source, "Format": format, "VariableFlags": flags, "Variables": variables })
    }
}

/// Returns whether a finding keeps a job from running here. A missing value gets a placeholder, and a driver a stand-in.
fn is_fatal(finding: &JobFinding) -> bool {
    finding.severity == JobFindingSeverity::Error
        && matches!(
            finding.about,
            JobFindingSubject::Names
                | JobFindingSubject::Values
                | JobFindingSubject::Version
                | JobFindingSubject::Task
        )
}

/// Collects the values of variables, as `nomad job run` does: also from files and the environment.
pub fn read_values(
    arguments: BTreeMap<String, String>,
    var_files: &[PathBuf],
) -> Result<Values, Failure> {
    let mut files = Vec::new();
    for path in var_files {
        let name = path.display().to_string();
        let text = job_check::read(path).map_err(Failure::input)?;
        match ValuesFile::read(&name, &text) {
            Ok(file) => files.push(file),
            Err(mut errors) => {
                // A value without quotes is taken for a name, which its error repeats.
                for error in &mut errors {
                    let line = text.lines().nth(error.line.saturating_sub(1));
                    hide_value_of(line.unwrap_or_default(), &mut error.message);
                }
                return Err(super::wrong(&name, None, &errors));
            }
        }
    }
    Ok(Values {
        arguments,
        files,
        environment: crate::host::variables_with("NOMAD_VAR_"),
        ..Values::default()
    })
}
