//! Sorts the changed files that no job has read. One that is known to be a source or an input of a job is not tested;
//! the others are only named.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use regex::regex;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check::{is_job_file, read_in_any_encoding};
use rehearse_scenario::job::adapt::{JobSettingPath, UntestedChange};
use serde_json::Value;

use super::old_tree::OldTree;
use super::tree_copy::resolved;
use super::{ChangedOption, JobsUnderTest};
use crate::deploy::UserJob;

/// The options that choose what the jobs run on.
const VERSIONS: [&str; 3] = ["consul_version", "nomad_version", "vault_version"];

/// The variables of all jobs.
type Declared<'j> = BTreeSet<&'j String>;

#[derive(Default)]
pub(crate) struct UnreadFiles {
    /// By their names.
    pub(crate) unfollowed: BTreeMap<String, UntestedChange>,
    pub(crate) others: Vec<String>,
}

impl UnreadFiles {
    /// Sorts the changed files in the directories among `patterns`. `known` are the old jobs' files.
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
        }
        let var_files = given.values.files.iter().map(|file| &file.name);
        let policies = given.production.policies.iter().map(|[_, file, _]| file);
        known.extend(
            var_files
                .chain(policies)
                .map(|name| resolved(Path::new(name))),
        );
        known.extend(given.production.files.values().map(|path| resolved(path)));
        let mut files = Self::default();
        for (name, top) in changed_below(tree, patterns) {
            if resolved(&name).ancestors().any(|path| known.contains(path)) {
                continue;
            }
            let text = name.is_file().then(|| read_in_any_encoding(&name).ok());
            let text = text.flatten().unwrap_or_default();
            let shown = name.display().to_string();
            match why_unread(&name, &text, &top, &known, copy.is_some()) {
                Some(why) => files.add(&shown, &shown, &why, &text),
                None => files.others.push(shown),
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
                self.add(&file.name, &file.name, &why, &values.to_string());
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
                    .outline()
                    .place(&JobSettingPath::of_variable(&name))
                    .to_owned();
                let why = "another value overrides it. To test it, do not set the variable";
                self.add(&subject, &place, why, &default.to_string());
            }
        }
    }

    /// Adds the options that choose a version. Both sides of a comparison would get the new one.
    pub(crate) fn add_versions(&mut self, changed: &[ChangedOption]) {
        for ChangedOption {
            key, now, place, ..
        } in changed
        {
            if VERSIONS.contains(&key.as_str()) {
                let why = "it changes no job. To test all jobs with it, leave out `--since`";
                self.add(key, place, why, &now.concat());
            }
        }
    }

    fn add(&mut self, name: &str, place: &str, why: &str, content: &str) {
        let text = format!("the change to `{name}` did not run: {why}");
        let finding = RunFindingKind::Unproven.with(text).at(place);
        let untested = UntestedChange::new(finding, name, content);
        self.unfollowed.insert(name.to_owned(), untested);
    }
}

/// Returns each changed file in the directories among the patterns, or in one that they link to, with that directory.
fn changed_below(tree: &OldTree, patterns: &[String]) -> BTreeMap<PathBuf, PathBuf> {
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
    let mut files = BTreeMap::new();
    for top in directories {
        let absolute = resolved(&top);
        for path in &tree.changed {
            if let Ok(rest) = path.strip_prefix(&absolute)
                && !rest.iter().any(|part| listing::is_ignored(Path::new(part)))
            {
                files.insert(top.join(rest), top.clone());
            }
        }
    }
    files
}

/// If a file below `top` is a source or an input of a job, returns why no job has read it.
fn why_unread(
    file: &Path,
    text: &str,
    top: &Path,
    known: &BTreeSet<PathBuf>,
    is_rendered: bool,
) -> Option<String> {
    let (name, exists) = (file.file_name()?.to_string_lossy(), file.is_file());
    let ends_with = |endings: &[&str]| endings.iter().any(|end| name.ends_with(end));
    let directories = file.ancestors().skip(1);
    for directory in directories.take_while(|directory| directory.starts_with(top)) {
        let shown = directory.display();
        // A pack that is named has been rendered without its deleted files.
        let is_pack = directory.join("metadata.hcl").is_file() && (exists || directory != top);
        if is_pack && !is_rendered && ends_with(&[".tpl", "variables.hcl"]) {
            return Some(format!("it belongs to a pack. To test it, name `{shown}`"));
        }
        let resources = unread_job_resources(directory, known);
        let is_terraform = Some(directory) == file.parent() && ends_with(&[".tf", ".tfvars"]);
        if !resources.is_empty() && (is_terraform || resources.contains(&*name)) {
            return Some(format!(
                "Terraform makes jobs of it. To test it, name `{shown}`"
            ));
        }
    }
    let may_be_job =
        name.contains(".nomad") || ends_with(&[".hcl", ".job", ".j2", ".tftpl", ".tmpl", ".tpl"]);
    let has_task = regex!(r#"(?m)^\s*task\s+[^\s={].*\{"#).is_match(text);
    let has_job = regex!(r#"(?m)^\s*job\s+[^\s={].*\{"#).is_match(text);
    let why = if !exists {
        return None;
    } else if is_rendered && may_be_job && has_job {
        "`--render` has made no job of it"
    } else if is_job_file(file) == Ok(true) {
        "it is left out of its directory. To test it, name the file"
    } else if !is_rendered && may_be_job && has_task {
        "it has a task, but is not read as a job. To check it, name the file, or render it with `--render COMMAND`"
    } else {
        return None;
    };
    Some(why.to_owned())
}

/// Returns the text of the directory's files that have a `nomad_job` resource, unless they were read.
fn unread_job_resources(directory: &Path, known: &BTreeSet<PathBuf>) -> String {
    let mut texts = String::new();
    for path in listing::files(directory, ListingDepth::Top).unwrap_or_default() {
        if path.extension().is_some_and(|ending| ending == "tf")
            && !known.contains(&resolved(&path))
            && let Ok(text) = read_in_any_encoding(&path)
            && regex!(r#"(?m)^\s*resource\s+"?nomad_job\b"#).is_match(&text)
        {
            texts += &text;
        }
    }
    texts
}
