//! Decides whether a changed file is an input of a job: a job or its Terraform names it, or it sets a job's variable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rehearse_jobspec::jobspec::ValuesFile;
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check::searchable_text;

use super::code::Code;
use super::tree_copy::resolved;
use crate::deploy::UserJob;

/// A changed file that no job has read.
pub(super) struct ChangedFile {
    /// Its path as messages show it.
    pub(super) name: PathBuf,
    pub(super) absolute: PathBuf,
    /// The directory that the user has named, if the file is below one.
    pub(super) top: Option<PathBuf>,
    /// Empty if it is deleted.
    pub(super) text: String,
    /// Its copy from before the change.
    pub(super) old: Option<PathBuf>,
}

impl ChangedFile {
    fn is_in(&self, directory: &Path) -> bool {
        self.absolute.parent() == Some(&absolute(directory))
    }

    /// Returns whether code in a directory names it.
    fn is_named_by(&self, code: &Code, directory: &Path) -> bool {
        self.path_from(directory)
            .is_some_and(|path| code.has_path(&path.to_string_lossy()))
    }

    /// Returns the end of the path that code in a directory would have for it. For a file among the jobs, its name is
    /// enough. Any other needs more, because many have the same name.
    fn path_from(&self, directory: &Path) -> Option<PathBuf> {
        let name = self.absolute.file_name()?;
        if self.top.is_some() || self.is_in(directory) {
            return Some(name.into());
        }
        let path = absolute(directory)
            .ancestors()
            .find_map(|outer| self.absolute.strip_prefix(outer).ok())?;
        if path == name {
            Some(Path::new("..").join(name))
        } else {
            Some(path.to_owned())
        }
    }

    /// Returns the names that it sets, if it is a variable file. If the change has broken it, its old version counts.
    fn variables(&self) -> Option<Vec<String>> {
        let name = self.name.to_string_lossy();
        let values = match ValuesFile::read(&name, &self.text) {
            Ok(values) => values,
            Err(_) => ValuesFile::read(&name, &searchable_text(self.old.as_deref()?)?).ok()?,
        };
        Some(values.to_json().as_object()?.keys().cloned().collect())
    }
}

/// All that can make a file an input.
pub(super) struct InputUsers<'j> {
    jobs: Vec<(&'j UserJob, Code)>,
    /// The directories whose Terraform deploys jobs, and that was not read.
    terraform: BTreeMap<PathBuf, Code>,
}

impl<'j> InputUsers<'j> {
    /// `known` are the files that were read.
    pub(super) fn find(
        jobs: &[&'j UserJob],
        patterns: &[String],
        known: &BTreeSet<PathBuf>,
    ) -> Self {
        let mut terraform = unread_terraform(jobs, patterns, known);
        terraform
            .retain(|_, code| code.has_job_resource || jobs.iter().any(|job| names_job(code, job)));
        Self {
            jobs: jobs.iter().map(|job| (*job, code_of(job))).collect(),
            terraform,
        }
    }

    /// If a file is an input, returns why, and how to test it.
    pub(super) fn why_input(&self, file: &ChangedFile) -> Option<String> {
        self.used_by_terraform(file)
            .or_else(|| self.sets_variable(file))
            .or_else(|| self.named_by_job(file))
    }

    fn used_by_terraform(&self, file: &ChangedFile) -> Option<String> {
        let ending = file.name.extension().unwrap_or_default();
        let is_terraform = ending == "tf" || ending == "tfvars";
        let (directory, code) = self.terraform.iter().find(|(directory, code)| {
            (is_terraform && file.is_in(directory)) || file.is_named_by(code, directory)
        })?;

        let directory = directory.display();
        Some(if code.has_job_resource {
            format!("Terraform makes jobs of it. To test it, name `{directory}`")
        } else {
            format!(
                "the Terraform in `{directory}` may give it to a job. To test it, set the job's variables with `--job-var-file`"
            )
        })
    }

    fn named_by_job(&self, file: &ChangedFile) -> Option<String> {
        let (job, _) = self
            .jobs
            .iter()
            .find(|(job, code)| file.is_named_by(code, &directory_of(job)))?;
        Some(format!(
            "the job `{}` names it, but does not get it here. If clients have it, add `--client-files`",
            job.profile().id
        ))
    }

    fn sets_variable(&self, file: &ChangedFile) -> Option<String> {
        let mut declared = self.jobs.iter().flat_map(|(job, _)| &job.file.declared);
        if !declared.any(|name| file.text.contains(name)) || file.name.ends_with("rehearse.hcl") {
            return None;
        }

        let names = file.variables()?;
        // A `package.json`, or a file of other Terraform, may share a name such as `version` by chance.
        let may_be_chance = file.top.is_none() || rehearse_hcl::text::is_json(&file.text);
        if may_be_chance && names.iter().any(|name| self.job_with(name).is_none()) {
            return None;
        }

        let (name, job) = names
            .iter()
            .find_map(|name| Some((name, self.job_with(name)?)))?;
        Some(format!(
            "it sets `{name}`, a variable of the job `{}`. To test it, add `--job-var-file {}`",
            job.profile().id,
            rehearse_nomad::escape::shell(&file.name.to_string_lossy())
        ))
    }

    fn job_with(&self, variable: &str) -> Option<&UserJob> {
        let mut jobs = self.jobs.iter().map(|(job, _)| *job);
        jobs.find(|job| job.file.declared.contains(variable))
    }
}

/// Returns the code of the Terraform files that are below the patterns or beside a job, by their directories.
fn unread_terraform(
    jobs: &[&UserJob],
    patterns: &[String],
    known: &BTreeSet<PathBuf>,
) -> BTreeMap<PathBuf, Code> {
    let mut files = BTreeSet::new();
    for pattern in patterns {
        files.extend(listing::files(Path::new(pattern), ListingDepth::All).unwrap_or_default());
    }
    for job in jobs {
        files.extend(listing::files(&directory_of(job), ListingDepth::Top).unwrap_or_default());
    }

    let mut terraform: BTreeMap<PathBuf, Code> = BTreeMap::new();
    for path in files {
        if path.extension().is_some_and(|ending| ending == "tf")
            && !known.contains(&resolved(&path))
            && let Some(directory) = path.parent()
            && let Some(text) = searchable_text(&path)
        {
            terraform
                .entry(directory.to_owned())
                .or_default()
                .add(&text);
        }
    }
    terraform
}

fn names_job(code: &Code, job: &UserJob) -> bool {
    let name = Path::new(job.name()).file_name();
    name.is_some_and(|name| code.has_path(&name.to_string_lossy()))
}

fn code_of(job: &UserJob) -> Code {
    let mut code = Code::default();
    code.add(&job.source.text);
    code
}

fn directory_of(job: &UserJob) -> PathBuf {
    Path::new(job.name()).with_file_name("")
}

fn absolute(directory: &Path) -> PathBuf {
    resolved(&Path::new(".").join(directory))
}
