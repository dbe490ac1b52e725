//! Decides whether a changed file is an input of a job: a job or its Terraform names it, or it sets a job's variable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use regex::regex;
use rehearse_jobspec::jobspec::ValuesFile;
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check::read_in_any_encoding;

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

/// The text of a job, or of all Terraform files of a directory.
struct Code {
    /// It is absolute.
    directory: PathBuf,
    without_comments: String,
}

impl Code {
    fn new(directory: &Path, text: &str) -> Self {
        let comment = regex!(r"(?m)(^|\s)(#|//).*");
        Self {
            directory: resolved(&Path::new(".").join(directory)),
            without_comments: comment.replace_all(text, "").into_owned(),
        }
    }

    /// For a file among the jobs, its name is enough. Any other needs its path, because many have the same name.
    fn names(&self, file: &ChangedFile) -> bool {
        let is_near = file.top.is_some() || file.absolute.parent() == Some(&self.directory);
        let mut outer = self.directory.ancestors();
        let path = outer.find_map(|outer| file.absolute.strip_prefix(outer).ok());
        let (Some(path), Some(name)) = (path, file.absolute.file_name()) else {
            return false;
        };

        if is_near {
            self.has_path(&name.to_string_lossy())
        } else if path == name {
            self.has_path(&format!("../{}", path.display()))
        } else {
            self.has_path(&path.to_string_lossy())
        }
    }

    fn has_path(&self, path: &str) -> bool {
        let text = &self.without_comments;
        let is_in_name = |letter: char| letter.is_alphanumeric() || "_-.".contains(letter);
        text.match_indices(path).any(|(at, _)| {
            let (before, after) = (&text[..at], &text[at + path.len()..]);
            // A plain word is more often a label, as in `job "web"`.
            let is_path =
                path.contains(['.', '/']) || before.ends_with('/') || before.ends_with("(\"");
            is_path
                && !before.ends_with(is_in_name)
                && !after.starts_with(is_in_name)
                && !after.starts_with('/')
        })
    }

    fn has_job_resource(&self) -> bool {
        regex!(r#"(?m)^\s*resource\s+"?nomad_job\b"#).is_match(&self.without_comments)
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
        let mut users = Self {
            jobs: Vec::new(),
            terraform: BTreeMap::new(),
        };
        let mut files = BTreeSet::new();
        for pattern in patterns {
            files.extend(listing::files(Path::new(pattern), ListingDepth::All).unwrap_or_default());
        }
        for job in jobs {
            let directory = Path::new(job.name()).with_file_name("");
            files.extend(listing::files(&directory, ListingDepth::Top).unwrap_or_default());
            users
                .jobs
                .push((job, Code::new(&directory, &job.source.text)));
        }

        let mut texts: BTreeMap<PathBuf, String> = BTreeMap::new();
        for path in files {
            if path.extension().is_some_and(|ending| ending == "tf")
                && !known.contains(&resolved(&path))
                && let Some(directory) = path.parent()
                && let Ok(text) = read_in_any_encoding(&path)
            {
                *texts.entry(directory.to_owned()).or_default() += &(text + "\n");
            }
        }
        let job_files = jobs
            .iter()
            .filter_map(|job| Path::new(job.name()).file_name()?.to_str());
        for (directory, text) in texts {
            let code = Code::new(&directory, &text);
            if code.has_job_resource() || job_files.clone().any(|name| code.has_path(name)) {
                users.terraform.insert(directory, code);
            }
        }
        users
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
        let (directory, code) = self.terraform.iter().find(|(_, code)| {
            (is_terraform && file.absolute.parent() == Some(&code.directory)) || code.names(file)
        })?;

        let directory = directory.display();
        Some(if code.has_job_resource() {
            format!("Terraform makes jobs of it. To test it, name `{directory}`")
        } else {
            format!(
                "the Terraform in `{directory}` may give it to a job. To test it, set the job's variables with `--job-var-file`"
            )
        })
    }

    fn named_by_job(&self, file: &ChangedFile) -> Option<String> {
        let (job, _) = self.jobs.iter().find(|(_, code)| code.names(file))?;
        Some(format!(
            "the job `{}` names it, but does not get it here. If clients have it, add `--client-files`",
            job.profile().id
        ))
    }

    fn sets_variable(&self, file: &ChangedFile) -> Option<String> {
        let owner = |name: &String| {
            let mut jobs = self.jobs.iter();
            jobs.find(|(job, _)| job.file.declared.contains(name))
        };
        let mut declared = self.jobs.iter().flat_map(|(job, _)| &job.file.declared);
        if !declared.any(|name| file.text.contains(name)) || file.name.ends_with("rehearse.hcl") {
            return None;
        }

        // If the change has broken it, its old version shows what it is.
        let names = names_set_by(&file.name, &file.text).or_else(|| {
            let old = read_in_any_encoding(file.old.as_deref()?).ok()?;
            names_set_by(&file.name, &old)
        })?;
        // A `package.json`, or a file of other Terraform, may share a name such as `version` by chance.
        let may_be_chance = file.top.is_none() || rehearse_hcl::text::is_json(&file.text);
        if may_be_chance && names.iter().any(|name| owner(name).is_none()) {
            return None;
        }

        let (name, (job, _)) = names.iter().find_map(|name| Some((name, owner(name)?)))?;
        Some(format!(
            "it sets `{name}`, a variable of the job `{}`. To test it, add `--job-var-file {}`",
            job.profile().id,
            rehearse_nomad::escape::shell(&file.name.to_string_lossy())
        ))
    }
}

/// Returns the names of the variables in a variable file; `None` if it is not one.
fn names_set_by(file: &Path, text: &str) -> Option<Vec<String>> {
    let values = ValuesFile::read(&file.to_string_lossy(), text).ok()?;
    Some(values.to_json().as_object()?.keys().cloned().collect())
}
