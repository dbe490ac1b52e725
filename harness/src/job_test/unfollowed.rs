//! Sorts the changed files that no job has read. One that is known to be a source or an input of a job is not tested;
//! the others are only named.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use regex::regex;
use rehearse_job::adapt::JobSettingPath;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check::{is_job_file, searchable_text};
use serde_json::Value;

use super::JobsUnderTest;
use super::inputs::{ChangedFile, InputUsers};
use super::old_tree::OldTree;
use super::tree_copy::resolved;
use crate::deploy::UserJob;

/// The variables of all jobs.
type Declared<'j> = BTreeSet<&'j String>;

#[derive(Default)]
pub(crate) struct UnreadFiles {
    /// Why each was not read, by its name.
    pub(crate) unfollowed: BTreeMap<String, RunFinding>,
    pub(crate) others: Vec<String>,
}

impl UnreadFiles {
    /// Sorts the changed files. Only those in the directories among `patterns` are named. `known` are the old jobs' files.
    pub(crate) fn find(
        tree: &OldTree,
        patterns: &[String],
        jobs: &[&UserJob],
        under_test: &JobsUnderTest,
        mut known: BTreeSet<PathBuf>,
    ) -> Self {
        let given = &under_test.files.given;
        let copy = under_test.rendered.as_ref().map(|rendered| &rendered.copy);
        let today = |path: &PathBuf| {
            let path = resolved(path);
            copy.and_then(|copy| copy.today(&path)).unwrap_or(path)
        };
        for job in jobs {
            known.insert(resolved(Path::new(job.name())));
            let inputs = job.file.read_files().chain(&*job.source.rendered_from);
            known.extend(inputs.map(today));
            known.extend(job.tracked_artifacts.values().map(today));
        }
        let var_files = given.values.files.iter().map(|file| &file.name);
        let policies = given.production.policies.iter().map(|[_, file, _]| file);
        known.extend(
            var_files
                .chain(policies)
                .map(|name| resolved(Path::new(name))),
        );
        known.extend(given.production.files.values().map(|path| resolved(path)));

        let users = InputUsers::find(jobs, patterns, &known);
        let mut files = Self::default();
        for file in changed_files(tree, patterns, &known) {
            let shown = file.name.display().to_string();
            match users
                .why_input(&file)
                .or_else(|| why_unread_source(&file, copy.is_some()))
            {
                Some(why) => files.add(&shown, &shown, &why),
                None if file.top.is_some() => files.others.push(shown),
                None => {}
            }
        }
        files
    }

    /// Adds the values in files that no job gets, if they are new, or if a job has declared them before.
    pub(crate) fn add_unused_values(
        &mut self,
        tree: &OldTree,
        (now, declared): (&Values, &Declared<'_>),
        (old, declared_before): (&Values, &Declared<'_>),
    ) {
        for (index, file) in now.files.iter().enumerate() {
            let before = tree.old_input(Path::new(&file.name));
            let mut old_files = old.files.iter();
            let before = old_files.find(|old| before.as_deref() == Some(Path::new(&old.name)));
            let before = before.map(|file| file.to_json()).unwrap_or_default();
            let values = file.to_json();
            for (name, value) in values.as_object().into_iter().flatten() {
                let is_new = tree.has_changed(Path::new(&file.name)) && before[name] != *value;
                let mut later = now.files[index + 1..].iter();
                let why = if !declared.contains(name) && (is_new || declared_before.contains(name))
                {
                    format!("it sets `{name}`, which no job declares, and Nomad rejects that")
                } else if !is_new {
                    continue;
                } else if now.arguments.contains_key(name) {
                    format!("all jobs get `{name}` from an option. To test it, remove that option")
                } else if let Some(other) = later.find(|other| other.to_json().get(name).is_some())
                {
                    format!(
                        "all jobs get `{name}` from `{}`. To test it, name one job with its own file",
                        other.name
                    )
                } else {
                    continue;
                };
                self.add(&file.name, &file.name, &why);
            }
        }
    }

    /// Adds the changed defaults of variables that get another value here. Production may use them.
    pub(crate) fn add_overridden_defaults(&mut self, job: &UserJob, old: &BTreeMap<String, Value>) {
        // Terraform gives production the same values.
        if job.source.values.is_some() {
            return;
        }
        for (name, default) in job.file.overridden_defaults() {
            if old.get(&name).is_some_and(|before| *before != default) {
                let subject = format!("{}:var.{name}.default", job.profile().id);
                let place = job
                    .lines()
                    .outline
                    .place(&JobSettingPath::of_variable(&name))
                    .to_owned();
                let why = "another value overrides it. To test it, do not set the variable";
                self.add(&subject, &place, why);
            }
        }
    }

    fn add(&mut self, name: &str, place: &str, why: &str) {
        let text = format!("the change to `{name}` did not run: {why}");
        let finding = RunFindingKind::Unproven.with(text).at(place);
        self.unfollowed.insert(name.to_owned(), finding);
    }
}

/// Returns the changed files that are not `known`. The directories among the patterns include those that they link to.
fn changed_files(
    tree: &OldTree,
    patterns: &[String],
    known: &BTreeSet<PathBuf>,
) -> Vec<ChangedFile> {
    let mut directories = Vec::new();
    for top in patterns
        .iter()
        .map(PathBuf::from)
        .filter(|top| top.is_dir())
    {
        let links = listing::files(&top, ListingDepth::All).unwrap_or_default();
        directories.extend(links.into_iter().filter(|path| path.is_dir()));
        directories.push(top);
    }
    let directories = Vec::from_iter(directories.iter().map(|top| (top, resolved(top))));
    let current = resolved(Path::new("."));

    let mut files = Vec::new();
    for path in &tree.changed {
        if resolved(path)
            .ancestors()
            .any(|outer| known.contains(outer))
        {
            continue;
        }
        let below = directories.iter().rev().find_map(|(top, absolute)| {
            let rest = path.strip_prefix(absolute).ok()?;
            let is_hidden = rest.iter().any(|part| listing::is_ignored(Path::new(part)));
            (!is_hidden).then_some((*top, rest))
        });
        let name = match below {
            Some((top, rest)) => top.join(rest),
            None => path.strip_prefix(&current).unwrap_or(path).to_owned(),
        };
        files.push(ChangedFile {
            name,
            absolute: path.clone(),
            top: below.map(|(top, _)| top.clone()),
            text: searchable_text(path).unwrap_or_default(),
            old: tree.find(path),
        });
    }
    files
}

/// If a file among the jobs is the source of another one, returns why that was not read.
fn why_unread_source(file: &ChangedFile, is_rendered: bool) -> Option<String> {
    let top = file.top.as_deref()?;
    let name = file.name.file_name()?.to_string_lossy();
    let exists = file.name.is_file();
    let ends_with = |endings: &[&str]| endings.iter().any(|end| name.ends_with(end));

    if !is_rendered && ends_with(&[".tpl", "variables.hcl"]) {
        let directories = file.name.ancestors().skip(1);
        let mut directories = directories.take_while(|directory| directory.starts_with(top));
        // A pack that is named has been rendered without its deleted files.
        let is_pack = |directory: &&Path| {
            directory.join("metadata.hcl").is_file() && (exists || *directory != top)
        };
        if let Some(pack) = directories.find(is_pack) {
            return Some(format!(
                "it belongs to a pack. To test it, name `{}`",
                pack.display()
            ));
        }
    }

    let may_be_job =
        name.contains(".nomad") || ends_with(&[".hcl", ".job", ".j2", ".tftpl", ".tmpl", ".tpl"]);
    let has_task = regex!(r#"(?m)^\s*task\s+[^\s={].*\{"#).is_match(&file.text);
    let has_job = regex!(r#"(?m)^\s*job\s+[^\s={].*\{"#).is_match(&file.text);
    let why = if !exists {
        return None;
    } else if is_rendered && may_be_job && has_job {
        "`--render` has made no job of it"
    } else if is_job_file(&file.name) == Ok(true) {
        "it is left out of its directory. To test it, name the file"
    } else if !is_rendered && may_be_job && has_task {
        "it has a task, but is not read as a job. To check it, name the file, or render it with `--render COMMAND`"
    } else {
        return None;
    };
    Some(why.to_owned())
}
