//! Reads the user's jobs as they were at a commit, with the files and the values that they had then.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check::{JobFileError, JobSourceText, SourceError, is_job_file};

use super::old_tree::OldTree;
use super::render::{RenderCommand, Rendering};
use super::tree_copy::resolved;
use crate::deploy::job_paths;
use crate::deploy::launch::JobInputs;
use crate::deploy::{UserJob, VariableRecipients, read_values};
use crate::failure::Failure;

/// The options as they would be with the old `rehearse.hcl`.
#[derive(Default)]
pub struct OptionsBeforeChange {
    /// The values of the jobs' variables.
    pub arguments: BTreeMap<String, String>,
    /// Those of `arguments` that come from `--old-var`.
    pub old_values: BTreeMap<String, String>,
    pub var_files: Vec<PathBuf>,
    pub skipped: Vec<String>,
    pub render: Option<RenderCommand>,
    /// All that have changed.
    pub changed: Vec<ChangedOption>,
}

/// An option whose value in `rehearse.hcl` has changed.
pub struct ChangedOption {
    pub key: String,
    pub before: Vec<String>,
    pub now: Vec<String>,
}

pub(crate) struct OldJob {
    /// It reads its files in the old tree.
    pub(crate) job: UserJob,
    /// False if it has read a file of today that the change has added or edited.
    pub(crate) is_whole: bool,
    /// The absolute path that its file has today. It may be deleted.
    pub(crate) path: Option<PathBuf>,
    /// The name that this file gets if today's patterns find it.
    pub(crate) name_today: Option<PathBuf>,
}

impl OldTree {
    pub(crate) fn values(&self, options: &OptionsBeforeChange) -> Result<Values, Failure> {
        let mut values = read_values(options.arguments.clone(), &[])?;
        let paths = options.var_files.iter();
        for path in paths.filter_map(|path| self.old_input(path)) {
            // One that was invalid has set nothing.
            if let Ok(old) = read_values(BTreeMap::new(), &[path]) {
                values.files.extend(old.files);
            }
        }
        Ok(values)
    }

    /// Returns the jobs that the patterns would have found. `rendering` is what `--render` has made of this tree.
    pub(super) fn jobs(
        &self,
        patterns: &[String],
        rendering: Option<&Rendering>,
        values: &Values,
        given: &JobInputs,
    ) -> Result<Vec<OldJob>, Failure> {
        let today = match rendering {
            Some(_) => self.copy.outermost_paths(),
            None => job_paths(patterns)?,
        };
        let mut paths = Vec::new();
        if rendering.is_none() {
            paths.extend(today.iter().filter_map(|path| self.find(path)));
        }
        for path in patterns
            .iter()
            .flat_map(|pattern| self.copy.matches(pattern))
        {
            if !paths.contains(&path) {
                paths.push(path);
            }
        }

        let mut sources = rendering.map_or(Vec::new(), |made| made.printed_jobs(&paths));
        if sources.is_empty() {
            for path in paths {
                sources.extend(readable_jobs(&path, values, &given.terraform_environment));
            }
            if let Some(made) = rendering {
                let read = sources.into_iter();
                sources = read.map(|job| made.with_its_template(job)).collect();
            }
        }

        let mut jobs: Vec<OldJob> = Vec::new();
        for source in sources {
            let old = self.read(source, values, rendering, &today);
            if !jobs.iter().any(|other| other.job.is_same(&old.job)) {
                jobs.push(old);
            }
        }
        Ok(jobs)
    }

    /// Returns the jobs of all deleted files, if a pattern found nothing at the commit: they may have moved there.
    pub(crate) fn moved_jobs(&self, patterns: &[String], values: &Values) -> Vec<OldJob> {
        let is_new = |pattern: &String| self.copy.matches(pattern).is_empty();
        let mut jobs = Vec::new();
        if !patterns.iter().any(is_new) {
            return jobs;
        }
        for deleted in self.changed.iter().filter(|path| !path.exists()) {
            if let Some(path) = self.find(deleted)
                && is_job_file(&path) == Ok(true)
                && let Ok(sources) = JobSourceText::read_all(&path, values, &BTreeMap::new())
            {
                jobs.extend(
                    sources
                        .into_iter()
                        .map(|source| self.read(source, values, None, &[])),
                );
            }
        }
        jobs
    }

    fn read(
        &self,
        source: JobSourceText,
        values: &Values,
        rendering: Option<&Rendering>,
        today: &[PathBuf],
    ) -> OldJob {
        let (file, root) = (PathBuf::from(&source.name), self.copy.root());
        let values = Values {
            folders: self.copy.folders_for(&file),
            ..values.clone()
        };
        let mut job = UserJob::of(source, &values, VariableRecipients::SeveralJobs);
        if let Some(made) = rendering {
            made.add_secrets(&mut job, &self.copy);
        }
        let lacks_file = job.file.read_files().any(|path| {
            path.exists() && self.has_changed(path) && !resolved(path).starts_with(&root)
        });
        self.copy.adopt(&mut job, |path| !self.has_changed(path));
        // In a directory of today, Nomad would read today's files. A resource of Terraform names only such a one.
        for own in [&mut job.file.values, &mut job.file.given] {
            own.folders.retain(|folder| folder.starts_with(&root));
            if own.folders.is_empty() {
                own.folders.push(values.folders[0].clone());
            }
        }

        job.source.rename_files(&|path| {
            let name = path.strip_prefix(&root).unwrap_or(path);
            format!("{}:{}", self.name, name.display()).into()
        });
        let name_today = self.copy.name_today(&file, today);
        // A file without an ID is known by its name, so both versions need the same.
        if job.profile().id == job.name()
            && let Some(name) = &name_today
        {
            job.source.name = name.display().to_string();
        }
        self.use_tracked_artifacts(&mut job);
        OldJob {
            job,
            is_whole: !lacks_file,
            path: self.copy.today(&file),
            name_today,
        }
    }
}

/// Returns the jobs at a path. One that cannot be read counts as new, because the change may be what mends it.
fn readable_jobs(
    path: &Path,
    values: &Values,
    environment: &BTreeMap<String, String>,
) -> Vec<JobSourceText> {
    match JobSourceText::read_all(path, values, environment) {
        Ok(jobs) => jobs,
        Err(SourceError::Rendered(JobFileError::File(_))) => {
            listing::files(path, ListingDepth::All)
                .unwrap_or_default()
                .iter()
                .filter(|file| is_job_file(file) == Ok(true))
                .flat_map(|file| readable_jobs(file, values, environment))
                .collect()
        }
        Err(_) => Vec::new(),
    }
}
