//! One of the user's jobs, with the place that it comes from.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use agent::jobspec::{Values, ValuesFile};

use super::launch::Given;
use crate::adapt::JobFile;
use crate::failure::Failure;
use crate::job_check::{self, JobText, unrendered};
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
    pub fn read(path: &Path, given: &Given, values_for: ValuesFor) -> Result<Vec<Self>, Failure> {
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
