//! One of the user's jobs, with the place that it comes from.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_cluster::engine::{DEFAULT_VERSION, release};
use rehearse_jobspec::jobspec::{Values, ValuesFile};
use rehearse_nomad::advisories;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_plan::job_check::{
    self, CheckOptions, JobFindingSeverity, JobFindingSubject, JobSourceText, unrendered,
};
use rehearse_scenario::job::JobSettingLocations;
use rehearse_scenario::job::adapt::{JobProfile, JobSettings, JobSourceMap, ParsedJobFile};
use semver::Version;

use super::launch::JobInputs;
use crate::excerpt::Excerpts;
use crate::failure::Failure;
use crate::newer_nomad;
use crate::secrets::hide_value_of;

/// A job that was read and parsed.
pub struct UserJob {
    pub source: JobSourceText,
    pub(crate) file: ParsedJobFile,
    /// The programs that a test has built, by the names of their tasks.
    pub(crate) programs: BTreeMap<String, PathBuf>,
    /// The files of the user's tree that it gets as artifacts, by their sources.
    pub(crate) tracked_artifacts: BTreeMap<String, PathBuf>,
    /// The ID of the job that its file had before the change of `--since`.
    pub(crate) former_id: Option<String>,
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
        let file = ParsedJobFile::read(&source.text, |declared| match &source.values {
            Some(values) => values.clone(),
            None if values_for == VariableRecipients::OneJob => values.clone().beside(&source.name),
            None => values.for_variables(declared).beside(&source.name),
        });
        Self {
            source,
            file,
            programs: BTreeMap::new(),
            tracked_artifacts: BTreeMap::new(),
            former_id: None,
        }
    }

    /// Returns the same job from a text that contains its values and files.
    pub(crate) fn with_values_in(&self, source: JobSourceText) -> Self {
        let mut job = Self::of(source, &Values::default(), VariableRecipients::SeveralJobs);
        job.file.inherit_changes(&self.file);
        job.tracked_artifacts.clone_from(&self.tracked_artifacts);
        job
    }

    /// A file may be named, and also be in a folder.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.name() == other.name() && self.source.text == other.source.text
    }

    /// Refuses a template that is not rendered.
    pub(crate) fn check_rendered(&self) -> Result<(), Failure> {
        match unrendered::find(self.name(), &self.source.text) {
            Some((_, message)) if self.file.has_syntax_error => {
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

    /// For a job in the API's format, returns it as HCL, with the line of its file that each line comes from.
    fn translated(&self) -> Option<(ParsedJobFile, Vec<usize>)> {
        self.file.job.as_ref()?;
        let (text, lines) = job_check::api_job_as_hcl(&self.file.text)?;
        Some((ParsedJobFile::read(&text, |_| Values::default()), lines))
    }

    /// Returns what `--since` compares. See [`JobSettings::of`] for `rewrite`.
    pub(crate) fn settings(&self, rewrite: &dyn Fn(String) -> String) -> JobSettings {
        match self.translated() {
            Some((hcl, _)) => JobSettings::of(&self.file, &hcl, rewrite),
            None => JobSettings::of(&self.file, &self.file, rewrite),
        }
    }

    /// Returns the places of [`Self::settings`].
    pub(crate) fn outline(&self) -> JobSourceMap {
        let Some((hcl, lines)) = self.translated() else {
            return self.lines().outline;
        };
        let place = |line: usize| {
            let in_file = lines.get(line - 1).copied().unwrap_or(1);
            self.source.site(in_file).to_string()
        };
        JobSettingLocations::read(self.name(), &hcl, &place).outline
    }

    /// Turns the refusal of its file into a finding.
    pub(crate) fn refusal(&self, version: &Version, failure: &Failure) -> RunFinding {
        let mut finding = RunFindingKind::Problem.with(failure.one_line());
        let mut errors = self.findings(version, &self.source.text).into_iter();
        if let Some(error) = errors.find(|error| {
            error.severity == JobFindingSeverity::Error
                && error.about != JobFindingSubject::Variable
        }) {
            finding = finding.at_all(error.place.map(|place| self.source.site(place.line)));
        }
        if self.file.values.arguments != self.file.given.arguments {
            finding = finding.with_remedy(
                "; ",
                "some of its variables have placeholder values: set them with `--job-var`",
            );
        }
        finding
    }

    fn findings(&self, version: &Version, text: &str) -> Vec<job_check::JobFinding> {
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

    /// Refuses the file if this version of Nomad would, or could not start one of its tasks. Otherwise returns its warnings.
    pub(crate) fn check(
        &self,
        version: &Version,
        reads_hcl1: bool,
    ) -> Result<Vec<RunFinding>, Failure> {
        self.check_rendered()?;
        let failure = match self.check_with(version, reads_hcl1) {
            Ok(warnings) => return Ok(warnings),
            Err(failure) => failure,
        };

        if self.file.is_hcl1 {
            return Err(
                failure.hint("--nomad-version 1.8.4    # if you submit this file with `-hcl1`")
            );
        }
        for newer in [DEFAULT_VERSION, release::newest()] {
            if newer > *version && self.check_with(&newer, reads_hcl1).is_ok() {
                return Err(failure.hint(format!(
                    "--nomad-version {newer}    # for a new cluster of real Nomad"
                )));
            }
        }
        Err(failure)
    }

    fn check_with(&self, version: &Version, reads_hcl1: bool) -> Result<Vec<RunFinding>, Failure> {
        // What only Nomad Enterprise accepts is an assumption.
        let version = Version {
            build: "ent".parse().unwrap_or_default(),
            ..version.clone()
        };
        let is_known = advisories::newer_than_known(&version).is_none();
        let text = if self.file.is_hcl1 && (reads_hcl1 || version < Version::new(1, 9, 0)) {
            &self.file.text
        } else {
            &self.source.text
        };
        let mut remarks = Vec::new();
        let (mut errors, mut excerpts) = (Vec::new(), Excerpts::default());
        for mut finding in self.findings(&version, text) {
            let in_text = finding.place;
            self.source.relocate(&mut finding);
            let (file, message) = (&finding.file, &finding.message);
            match (finding.severity, finding.about, finding.place) {
                (
                    JobFindingSeverity::Error,
                    JobFindingSubject::Names
                    | JobFindingSubject::Values
                    | JobFindingSubject::Version
                    | JobFindingSubject::Task,
                    Some(place),
                ) if is_known => {
                    let excerpt = excerpts
                        .of_text(text, place.line, place.column)
                        .filter(|_| in_text == finding.place);
                    let line = format!("{file}:{}:{}: {message}", place.line, place.column);
                    errors.push((rehearse_nomad::escape::line(&line), excerpt));
                }
                (JobFindingSeverity::Warning, _, Some(place)) => {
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
