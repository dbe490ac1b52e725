//! One of the user's jobs, with the place that it comes from.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use agent::jobspec::{Values, ValuesFile};
use semver::Version;

use super::launch::JobInputs;
use crate::adapt::JobFile;
use crate::advisories;
use crate::excerpt::Excerpts;
use crate::failure::Failure;
use crate::finding::{Finding, Kind};
use crate::job_check::{self, About, CheckOptions, JobText, Severity, unrendered};
use crate::own_job::Lines;

/// A job that was read and parsed.
pub struct UserJob {
    pub source: JobText,
    pub(crate) file: JobFile,
}

/// Whom the values of variables are for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ValuesFor {
    /// A value whose variable the job does not declare is an error.
    OneJob,
    /// Each job gets only those that it declares.
    SeveralJobs,
}

impl UserJob {
    /// Reads the jobs at a path.
    pub fn read(
        path: &Path,
        given: &JobInputs,
        values_for: ValuesFor,
    ) -> Result<Vec<Self>, Failure> {
        let sources = JobText::read_all(path, &given.values, &given.terraform_environment);
        let mut jobs = Vec::new();
        for source in sources.map_err(Failure::input)? {
            let file = JobFile::read(&source.text, |declared| match &source.values {
                Some(values) => values.clone(),
                None if values_for == ValuesFor::OneJob => given.values.clone(),
                None => given.values.for_variables(declared),
            });
            if file.has_syntax_error
                && let Some((_, message)) = unrendered::find(&source.name, &source.text)
            {
                return Err(Failure::input(format!("{}: {message}", source.name)));
            }
            jobs.push(Self { source, file });
        }
        Ok(jobs)
    }

    /// Returns its file, or where else it comes from.
    pub fn name(&self) -> &str {
        &self.source.name
    }

    /// Refuses the file if this version of Nomad would. Otherwise returns what may still make its tasks fail.
    pub(super) fn check(
        &self,
        version: &Version,
        reads_hcl1: bool,
    ) -> Result<Vec<Finding>, Failure> {
        // What only Nomad Enterprise accepts is an assumption.
        let version = Version {
            build: "ent".parse().unwrap_or_default(),
            ..version.clone()
        };
        let is_known = advisories::newer_than_known(&version).is_none();
        let text = if reads_hcl1 || version < Version::new(1, 9, 0) {
            &self.file.prepared.text
        } else {
            &self.source.text
        };
        let options = CheckOptions {
            version: Some(version),
            ..CheckOptions::default()
        };
        let (mut errors, mut doubts, mut excerpts) = (Vec::new(), Vec::new(), Excerpts::default());
        for mut finding in
            job_check::check_with(self.name(), text, &options, &self.file.given).findings
        {
            let in_text = finding.place;
            self.source.relocate(&mut finding);
            let (file, message) = (&finding.file, &finding.message);
            match (finding.severity, finding.about, finding.place) {
                (Severity::Error, About::Names | About::Values | About::Version, Some(place))
                    if is_known =>
                {
                    let excerpt = excerpts
                        .of_text(text, place.line, place.column)
                        .filter(|_| in_text == finding.place);
                    errors.push((
                        crate::escape::line(&format!(
                            "{file}:{}:{}: {message}",
                            place.line, place.column
                        )),
                        excerpt,
                    ));
                }
                (Severity::Warning, About::Port | About::Driver, Some(place)) => {
                    let place = format!("{file}:{}", place.line);
                    doubts.push(Kind::Warning.with(message).naming(&place));
                }
                _ => {}
            }
        }
        if errors.is_empty() {
            return Ok(doubts);
        }
        let failure = Failure::in_files(errors);
        Err(if self.file.is_hcl1 {
            failure.hint("--nomad-version 1.8.4    # if you submit this file with `-hcl1`")
        } else {
            failure
        })
    }

    /// Returns the places of its settings.
    pub(super) fn lines(&self) -> Lines {
        Lines::read(self.name(), &self.file, &|line| {
            self.source.site(line).to_string()
        })
    }
}

/// Collects the values of variables, as `nomad job run` does: also from files and the environment.
pub fn read_values(
    arguments: BTreeMap<String, String>,
    var_files: &[PathBuf],
) -> Result<Values, Failure> {
    let environment = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.to_str()?.strip_prefix("NOMAD_VAR_")?.to_owned();
        Some((name, value.into_string().ok()?))
    });
    Ok(Values {
        arguments,
        files: files(var_files)?,
        environment: environment.collect(),
    })
}

fn files(paths: &[PathBuf]) -> Result<Vec<ValuesFile>, Failure> {
    let files = paths.iter().map(|path| {
        let name = path.display().to_string();
        let text = job_check::read(path).map_err(Failure::input)?;
        ValuesFile::read(&name, &text).map_err(|errors| super::wrong(&name, None, &errors))
    });
    files.collect()
}
