//! Finds the old version of each job, and decides whether the two are the same. A real Nomad reads both, unless all that
//! it would read is the same.

use std::collections::BTreeSet;
use std::path::Path;

use regex::regex;
use rehearse_cluster::local::ClusterRequest;
use rehearse_plan::job_check::{self, JobSourceText};
use serde_json::{Value, json};

use super::old_jobs::OldJob;
use crate::deploy::{UserJob, VariableRecipients, read_for_new_cluster};
use crate::failure::Failure;
use crate::host::CallingProgram;

/// What a job of today was before the change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ancestor {
    None,
    /// The position of the old job.
    Same(usize),
    Other(usize),
}

impl Ancestor {
    pub(super) fn position(self) -> Option<usize> {
        match self {
            Self::None => None,
            Self::Same(position) | Self::Other(position) => Some(position),
        }
    }
}

/// Compares the jobs of today with those of before.
pub(super) struct VersionComparison<'a> {
    pub(super) jobs: &'a [&'a UserJob],
    pub(super) before: &'a [OldJob],
    /// Whether any file that a job could read differs between the two trees.
    pub(super) have_files_changed: bool,
    pub(super) request: &'a ClusterRequest,
    pub(super) host: &'a CallingProgram<'a>,
}

type PairingRule<'r> = &'r dyn Fn(&Summary, &Summary) -> bool;

impl VersionComparison<'_> {
    /// Returns the ancestor of each job.
    pub(super) async fn ancestors(&self) -> Result<Vec<Ancestor>, Failure> {
        let mut free = BTreeSet::from_iter(0..self.before.len());
        let mut ancestors = self.with_same_ingredients(&mut free);
        let open = (0..self.jobs.len()).filter(|index| ancestors[*index] == Ancestor::None);
        let new = Vec::from_iter(open.map(|index| JobVersion::of(index, self.jobs[index])));
        if new.is_empty() {
            return Ok(ancestors);
        }

        let old = free.into_iter();
        let old = Vec::from_iter(old.map(|index| JobVersion::of(index, &self.before[index].job)));
        let mut to_read = Vec::new();
        for version in new.iter().chain(&old) {
            to_read.push(version.job);
            to_read.extend(&version.repeatable);
        }
        read_for_new_cluster(&to_read, self.request, self.host).await?;

        let new = Vec::from_iter(new.iter().map(JobVersion::summary));
        let mut old = Vec::from_iter(old.iter().map(JobVersion::summary));
        // Several files may have the same ID, so equal jobs are paired first, then those in the same file.
        let rules: [PairingRule<'_>; 3] = [
            &|new, old| self.is_same(new, old),
            &|new, old| {
                let name = Path::new(self.jobs[new.position].name());
                self.before[old.position].name_today.as_deref() == Some(name)
            },
            &|_, _| true,
        ];
        for rule in rules {
            for new in &new {
                if ancestors[new.position] == Ancestor::None
                    && let Some(at) = old
                        .iter()
                        .position(|old| old.id == new.id && rule(new, old))
                {
                    let old = old.remove(at);
                    ancestors[new.position] = if self.is_same(new, &old) {
                        Ancestor::Same(old.position)
                    } else {
                        Ancestor::Other(old.position)
                    };
                }
            }
        }
        Ok(ancestors)
    }

    fn is_same(&self, new: &Summary, old: &Summary) -> bool {
        new.content.is_some() && new.content == old.content && self.before[old.position].is_whole
    }

    /// Pairs the jobs that no parser could tell apart, and takes their old versions out of `free`.
    fn with_same_ingredients(&self, free: &mut BTreeSet<usize>) -> Vec<Ancestor> {
        let before = Vec::from_iter(self.before.iter().map(|old| Ingredients::of(&old.job)));
        let mut ancestors = Vec::new();
        for job in self.jobs {
            let may_read_others = job.may_read_files()
                && !job.file.is_understood()
                && self.have_files_changed
                && !self.request.engine.is_simulated();
            let ingredients = Ingredients::of(job);
            let same = free.iter().copied().find(|old| {
                !may_read_others && before[*old] == ingredients && self.before[*old].is_whole
            });
            if let Some(old) = same {
                free.remove(&old);
            }
            ancestors.push(same.map_or(Ancestor::None, Ancestor::Same));
        }
        ancestors
    }
}

/// All that a job is made of, as far as our parser can tell which files it reads.
#[derive(PartialEq)]
struct Ingredients {
    text: Vec<u8>,
    variables: Value,
    variable_files: Vec<Vec<u8>>,
    read_files: BTreeSet<Vec<u8>>,
    /// Only this shows the results of `fileset` and `fileexists`.
    evaluated: Option<String>,
}

impl Ingredients {
    fn of(job: &UserJob) -> Self {
        let values = &job.file.values;
        let text = match job.source.check_encoding() {
            Ok(()) => job.with_own_paths(&job.source.text).into_bytes(),
            Err(_) => job.source.bytes().to_vec(),
        };
        let read_files = job.file.read_files().filter(|path| path.is_file());
        let evaluated = job.may_read_files().then(|| {
            let repeatable = repeatable(job);
            own_content(repeatable.as_ref().unwrap_or(job))
        });
        Self {
            text,
            variables: json!([values.arguments, values.environment]),
            variable_files: crate::deploy::variable_files(values),
            read_files: read_files
                .filter_map(|path| job_check::read_bytes(path).ok())
                .collect(),
            evaluated,
        }
    }
}

/// One version of a job, before Nomad has read it.
struct JobVersion<'j> {
    position: usize,
    job: &'j UserJob,
    repeatable: Option<UserJob>,
}

struct Summary {
    position: usize,
    id: String,
    /// `None` if it is rejected, or not known.
    content: Option<Value>,
}

impl<'j> JobVersion<'j> {
    fn of(position: usize, job: &'j UserJob) -> Self {
        Self {
            position,
            job,
            repeatable: repeatable(job),
        }
    }

    fn summary(&self) -> Summary {
        let job = self.repeatable.as_ref().unwrap_or(self.job);
        let content = match job.by_nomad() {
            Some(reading) => (self.job.is_parsed_by_nomad())
                .then(|| Some(json!([reading.job()?, reading.is_hcl1])))
                .flatten(),
            None => (job.file.is_understood() && self.job.source.check_encoding().is_ok())
                .then(|| own_content(job).into()),
        };
        // A deployment now needs a value for a variable that has lost its default, even if nothing uses it.
        let mut unset = Vec::from_iter(job.file.values.arguments.keys());
        unset.retain(|name| !job.file.given.arguments.contains_key(*name));
        Summary {
            position: self.position,
            id: self.job.profile().id,
            content: content.map(|content| json!([content, unset])),
        }
    }
}

fn own_content(job: &UserJob) -> String {
    job.with_own_paths(&job.file.evaluated().to_string())
}

/// Returns the job with a constant in place of `uuidv4()`, if it calls that.
fn repeatable(job: &UserJob) -> Option<UserJob> {
    let call = regex!(r"\buuidv4\s*\(\s*\)");
    if !call.is_match(&job.source.text) {
        return None;
    }
    let text = call.replace_all(&job.source.text, "\"4c5e0d1a-7b39-4f62-8a04-d3e19b6f27c8\"");
    let mut source = JobSourceText::of_file(job.name(), text.into_owned());
    let values = &job.file.given;
    source.values = Some(values.clone());
    Some(UserJob {
        copied_tree: job.copied_tree.clone(),
        ..UserJob::of(source, values, VariableRecipients::SeveralJobs)
    })
}
