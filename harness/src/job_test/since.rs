//! `--since`: finds the jobs that a change has touched, and what they were before it.

use std::collections::BTreeSet;
use std::path::Path;

use rehearse_cluster::local::ClusterRequest;
use rehearse_job::adapt::{JobProfile, Substitute};
use rehearse_job::json::{all_tasks, list};
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::accept::{Acceptance, Criteria};
use rehearse_nomad::escape;
use rehearse_nomad::spelling::suggest;
use rehearse_plan::job_check::{JobSourceText, is_job_file};
use serde_json::{Value, json};

use super::JobsUnderTest;
use super::old_jobs::{OldJob, OptionsBeforeChange};
use super::old_tree::OldTree;
use super::render::Rendering;
use super::tree_copy::resolved;
use super::unfollowed::UnreadFiles;
use super::versions::{Ancestor, VersionComparison};
use crate::deploy::{UserJob, VariableRecipients};
use crate::failure::Failure;
use crate::host::CallingProgram;

/// What a change has done to the jobs.
pub(crate) struct Since {
    /// The old versions read their files and artifacts in it.
    _tree: OldTree,
    pub(crate) changed: Vec<ChangedJob>,
    deleted: Vec<String>,
    /// The old versions of the changed jobs, as far as they had one.
    pub(crate) old: Vec<UserJob>,
    /// The positions of the skipped jobs that have changed.
    pub(crate) changed_skipped: Vec<usize>,
    pub(crate) unread: UnreadFiles,
    /// The entries of `accept` that the change has added to `rehearse.hcl`.
    added_entries: Vec<Acceptance>,
    /// Whether it has chosen another Nomad, Consul or Vault there.
    has_other_versions: bool,
    /// All jobs before the change.
    pub(crate) old_profiles: Vec<JobProfile>,
}

pub(crate) struct ChangedJob {
    pub(crate) id: String,
    /// Its position in [`Since::old`].
    pub(crate) old: Option<usize>,
    /// Whether the runs start its old version, and then roll out the new one.
    pub(crate) rolls_out: bool,
    /// Whether it has a template that its old version lacks, or mounts differently.
    pub(crate) has_other_templates: bool,
}

/// The options that choose what the jobs run on.
const VERSIONS: [&str; 3] = ["consul_version", "nomad_version", "vault_version"];

/// Returns each template, with the mounts through which its task's container may see it.
fn templates(job: &Value) -> Vec<Value> {
    let mut found = Vec::new();
    for (_, task) in all_tasks(job) {
        let mounts = ["mount", "mounts", "volumes"].map(|key| &task["Config"][key]);
        let templates = list(task, "Templates").iter();
        found.extend(templates.map(|template| json!([template, mounts])));
    }
    found
}

fn has_other_templates(old: &UserJob, new: &UserJob) -> bool {
    let [old, new] = [old, new].map(|job| templates(&job.file.to_json().unwrap_or_default()));
    new.iter().any(|template| !old.contains(template))
}

/// Returns these IDs, and those of the jobs that they need.
fn with_needed(mut ids: Vec<String>, all: &[JobProfile]) -> Vec<String> {
    let own = all.iter().filter(|job| ids.contains(&job.id));
    let needed = Vec::from_iter(own.flat_map(|job| job.needs(all)));
    ids.extend(needed);
    ids
}

impl JobsUnderTest {
    /// Aims the runs at the jobs that have changed since the commit of `tree`. `patterns` are those that have found
    /// the jobs, and the Nomad of `request` reads those that may differ. Returns warnings.
    pub async fn compare_with(
        &mut self,
        tree: OldTree,
        options: &OptionsBeforeChange,
        patterns: &[String],
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Vec<String>, Failure> {
        let values = tree.values(options)?;
        let mut warnings = Vec::new();
        let before = self.old_jobs(&tree, options, patterns, &values, &mut warnings)?;
        let jobs = Vec::from_iter(self.files.jobs.iter().chain(&self.skipped));
        let comparison = VersionComparison {
            jobs: &jobs,
            before: &before,
            have_files_changed: !tree.changed.is_empty() || self.rendered.is_some(),
            request,
            host,
        };
        let ancestors = comparison.ancestors().await?;
        self.check_old_values(options, &before, &ancestors)?;

        let mut old_files = BTreeSet::from_iter(before.iter().filter_map(|old| old.path.clone()));
        old_files.extend(self.supporting_files.clone());
        let mut unread = UnreadFiles::find(&tree, patterns, &jobs, self, old_files);
        let [declared, declared_before] = [jobs, before.iter().map(|old| &old.job).collect()]
            .map(|jobs| BTreeSet::from_iter(jobs.into_iter().flat_map(|job| &job.file.declared)));
        let now = (&self.files.given.values, &declared);
        unread.add_unused_values(&tree, now, (&values, &declared_before));
        if tree.lacks_merge_base {
            warnings.push(format!(
                "warning: git does not know where this branch has left `{}`, so later changes there count as yours; try: {}",
                tree.name,
                tree.how_to_fetch()
            ));
        }
        let mut since = self.changes(tree, &before, &ancestors, unread);
        for option in &options.changed {
            since.has_other_versions |= VERSIONS.contains(&option.key.as_str());
            if option.key == "accept" {
                let added = option
                    .now
                    .iter()
                    .filter(|entry| !option.before.contains(entry));
                since.added_entries = added.filter_map(|entry| entry.parse().ok()).collect();
            }
        }
        let secrets = &mut self.files.given.other_secrets;
        for value in options.old_values.values() {
            secrets.add(value);
        }
        for old in &since.old {
            secrets.add_all(&old.secrets());
        }
        self.since = Some(since);
        Ok(warnings)
    }

    /// Returns the jobs that the patterns found before the change.
    fn old_jobs(
        &mut self,
        tree: &OldTree,
        options: &OptionsBeforeChange,
        patterns: &[String],
        values: &Values,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<OldJob>, Failure> {
        let mut rendering = None;
        if let Some(command) = &options.render {
            // The change may have added the script that the command calls.
            let made = Rendering::of(command, &tree.copy).unwrap_or_else(|failure| {
                let warning = format!(
                    "warning: the jobs of `{}` are read as they are, because {}",
                    tree.name,
                    failure.one_line()
                );
                warnings.push(escape::line(&warning));
                Rendering::default()
            });
            rendering = Some(made);
        }
        let mut before = tree.jobs(patterns, rendering.as_ref(), values, &self.files.given)?;
        self.add_broken_files(&before)?;
        let jobs = Vec::from_iter(self.files.jobs.iter().chain(&self.skipped));
        let ids = BTreeSet::from_iter(jobs.iter().map(|job| job.profile().id));
        for moved in tree.moved_jobs(patterns, values) {
            if ids.contains(&moved.job.profile().id)
                && before.iter().all(|old| old.path != moved.path)
            {
                before.push(moved);
            }
        }
        // A job that is no longer skipped has never been tested.
        before.retain(|old| {
            let id = old.job.profile().id;
            !options.skipped.contains(&id) || self.skipped_ids.contains(&id)
        });
        Ok(before)
    }

    /// Refuses an `--old-var` that reaches no job. It would let a new image pass as no change.
    fn check_old_values(
        &self,
        options: &OptionsBeforeChange,
        before: &[OldJob],
        ancestors: &[Ancestor],
    ) -> Result<(), Failure> {
        let today = self.files.jobs.iter().chain(&self.skipped);
        let jobs = Vec::from_iter(today.chain(before.iter().map(|old| &old.job)));
        let declared = BTreeSet::from_iter(jobs.iter().flat_map(|job| &job.file.declared));
        let is_any_changed = ancestors
            .iter()
            .any(|old| !matches!(old, Ancestor::Same(_)));
        // Unknown variables show only by their effect.
        let may_have_others = self.may_have_other_variables(&jobs);

        let mut problems = Vec::new();
        for (name, value) in &options.old_values {
            let is_same = self.files.given.values.arguments.get(name) == Some(value);
            if declared.contains(name) || may_have_others && (is_any_changed || is_same) {
                continue;
            }
            let why = if self.rendered.is_some() {
                format!(", and `--render` gives the same jobs with another `NOMAD_VAR_{name}`")
            } else {
                suggest(name, declared.iter().map(|name| name.as_str()))
            };
            problems.push(format!(
                "`--old-var {name}=...`: no job declares this variable{why}"
            ));
        }
        if problems.is_empty() {
            return Ok(());
        }
        Err(Failure::input(escape::joined(&problems)))
    }

    /// A file that had a job, and that still exists, is not deleted. If it is no job any more, it must be rejected.
    fn add_broken_files(&mut self, before: &[OldJob]) -> Result<(), Failure> {
        let is_printed = self.rendered.as_ref().is_some_and(|tree| tree.is_printed);
        for old in before {
            let Some(name) = old.name_today.as_ref().filter(|name| name.is_file()) else {
                continue;
            };
            let mut jobs = self.files.jobs.iter_mut().chain(&mut self.skipped);
            let former_id = Some(old.job.profile().id);
            if let Some(job) = jobs.find(|job| Path::new(job.name()) == name) {
                job.former_id = former_id;
            } else if !is_printed && is_job_file(name) != Ok(true) {
                let source = JobSourceText::read(&name.display().to_string(), name);
                let source = source.map_err(Failure::input)?;
                let job = UserJob::of(
                    source,
                    &self.files.given.values,
                    VariableRecipients::SeveralJobs,
                );
                self.files.jobs.push(UserJob { former_id, ..job });
            }
        }
        self.leave_out_skipped();
        Ok(())
    }

    fn changes(
        &self,
        tree: OldTree,
        before: &[OldJob],
        ancestors: &[Ancestor],
        mut unread: UnreadFiles,
    ) -> Since {
        let jobs = self.files.jobs.iter().chain(&self.skipped);
        let profiles = self.profiles();
        let client_files = self.changed_client_files(&tree);
        let (mut changed, mut old_jobs, mut changed_skipped) = (Vec::new(), Vec::new(), Vec::new());
        for (index, (job, ancestor)) in jobs.zip(ancestors).enumerate() {
            let old = ancestor.position().map(|position| &before[position]);
            if let Some(old) = old.filter(|_| index < profiles.len()) {
                unread.add_overridden_defaults(job, &old.job.file.overridden_defaults());
            }
            let has_same_inputs = !self.has_changed_inputs(job, &tree, &client_files);
            let mut artifacts = job.tracked_artifacts.values();
            if matches!(ancestor, Ancestor::Same(_))
                && has_same_inputs
                && !artifacts.any(|file| tree.has_changed(file))
            {
                continue;
            }

            let Some(profile) = profiles.get(index) else {
                changed_skipped.push(index - profiles.len());
                continue;
            };
            // A cluster has only one version of the inputs.
            let can_start = |old: &OldJob| old.job.profile().has_service_instance() && old.is_whole;
            changed.push(ChangedJob {
                id: profile.id.clone(),
                has_other_templates: !has_same_inputs
                    || old.is_none_or(|old| has_other_templates(&old.job, job)),
                old: old.map(|_| old_jobs.len()),
                rolls_out: profile.is_service && has_same_inputs && old.is_some_and(can_start),
            });
            old_jobs.extend(old.map(|old| old.job.clone()));
        }
        let mut since = Since {
            _tree: tree,
            changed,
            deleted: Vec::new(),
            old: old_jobs,
            changed_skipped,
            unread,
            added_entries: Vec::new(),
            has_other_versions: false,
            old_profiles: Vec::new(),
        };
        for profile in before.iter().map(|old| old.job.profile()) {
            if self.skipped_ids.contains(&profile.id) {
                continue;
            }
            if profiles.iter().all(|job| job.id != profile.id) {
                since.deleted.push(profile.id.clone());
            }
            since.old_profiles.push(profile);
        }
        since
    }

    /// Returns each target of `--client-files` whose files have changed.
    fn changed_client_files(&self, tree: &OldTree) -> Vec<&str> {
        let mut changed = Vec::new();
        for (target, local) in &self.files.given.production.files {
            let local = resolved(local);
            if tree.changed.iter().any(|path| path.starts_with(&local)) {
                changed.push(target.as_str());
            }
        }
        changed
    }

    /// Returns whether a job gets a changed file of `--client-files` or `--acl-policy`.
    fn has_changed_inputs(&self, job: &UserJob, tree: &OldTree, client_files: &[&str]) -> bool {
        let mut policies = self.files.given.production.policies.iter();
        client_files
            .iter()
            .any(|target| job.file.uses_client_files(target))
            || policies
                .any(|[id, file, _]| tree.has_changed(Path::new(file)) && *id == job.profile().id)
    }

    pub fn has_since(&self) -> bool {
        self.since.is_some()
    }

    /// Tells the user's criteria which of their entries are part of the change.
    pub fn criteria(&self, given: Criteria) -> Criteria {
        let added = self.since.iter().flat_map(|since| &since.added_entries);
        Criteria {
            added: added.cloned().collect(),
            ..given
        }
    }

    /// Returns the IDs of the jobs that have changed.
    pub fn changed(&self) -> Vec<String> {
        let changed = self.since.iter().flat_map(|since| &since.changed);
        changed.map(|job| job.id.clone()).collect()
    }

    /// Returns the IDs of the skipped jobs that have changed.
    pub fn changed_but_skipped(&self) -> Vec<String> {
        let positions = self.since.iter().flat_map(|since| &since.changed_skipped);
        positions
            .map(|index| self.skipped[*index].profile().id)
            .collect()
    }

    /// Returns the changed sources and inputs of jobs that no run reads.
    pub fn unfollowed(&self) -> Vec<String> {
        let names = self
            .since
            .iter()
            .flat_map(|since| since.unread.unfollowed.keys());
        names.cloned().collect()
    }

    pub fn has_changes_without_run(&self) -> bool {
        !self.changed_but_skipped().is_empty() || !self.unfollowed().is_empty()
    }

    /// Returns the other changed files in the jobs' directories.
    pub fn other_changed_files(&self) -> &[String] {
        self.since
            .as_ref()
            .map_or(&[], |since| &since.unread.others)
    }

    pub(crate) fn change_of(&self, id: &str) -> Option<&ChangedJob> {
        self.since.as_ref()?.changed.iter().find(|job| job.id == id)
    }

    /// Returns the IDs of the jobs that the change has removed.
    pub fn deleted(&self) -> &[String] {
        self.since.as_ref().map_or(&[], |since| &since.deleted)
    }

    /// Returns the IDs of the changed jobs, and of those that need a changed or a deleted one; `None` without `--since`.
    /// Another version of Nomad affects all.
    pub fn affected(&self) -> Option<Vec<String>> {
        let since = self.since.as_ref()?;
        let mut all = self.profiles();
        let count = all.len();
        let deleted = since.old_profiles.iter();
        all.extend(
            deleted
                .filter(|old| since.deleted.contains(&old.id))
                .cloned(),
        );
        let is_touched = |id: &String| self.change_of(id).is_some() || since.deleted.contains(id);
        let runs_changed = |id: &String| is_touched(id) && !self.rejected.contains(id);
        let affected = all[..count].iter().filter(|job| {
            since.has_other_versions
                || is_touched(&job.id)
                || job.needs(&all).iter().any(runs_changed)
        });
        Some(affected.map(|job| job.id.clone()).collect())
    }

    /// Leaves out the jobs that have nothing to do with the change. The user's own tests may use any job.
    pub fn keep_affected(&mut self) {
        let Some(mut ids) = self.affected() else {
            return;
        };
        let rejected = Vec::from_iter(ids.extract_if(.., |id| self.rejected.contains(id)));
        if !ids.is_empty() {
            if self.tests.has_tests() {
                return;
            }
            ids.extend(self.tests.aim.clone());
        }
        let profiles = self.profiles();
        let ids = [with_needed(ids, &profiles), rejected].concat();
        // Jobs with the same ID stay together, so that they keep their numbers.
        let jobs = self.files.jobs.iter().zip(&profiles);
        let kept = jobs.filter(|(_, profile)| ids.contains(&profile.id));
        let kept = Vec::from_iter(kept.map(|(job, _)| job.profile().id));
        drop(self.files.retain(|id| kept.iter().any(|own| own == id)));
    }

    pub(crate) fn old_version_of(&self, id: &str) -> Option<&UserJob> {
        self.since.as_ref()?.old.get(self.change_of(id)?.old?)
    }

    /// Returns whether it stands for a service that the change has removed. Production will lack that, too.
    pub(crate) fn has_removed(&self, substitute: &Substitute) -> bool {
        let old = self.since.iter().flat_map(|since| &since.old_profiles);
        old.flat_map(|old| &old.provides)
            .any(|name| substitute.is_for_service(name))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use rehearse_cluster::engine::{EngineKind, EngineRequest};
    use rehearse_cluster::progress::ProgressReporter;
    use rehearse_nomad::environment::Environment;
    use rehearse_nomad::spec::{Arch, ClusterSpec};
    use rehearse_nomad::target::Target;
    use rehearse_nomad::timeline::TimelineListener;
    use rehearse_scenario::runner::TestInputs;

    use super::*;
    use crate::deploy::UserJobFiles;
    use crate::deploy::launch::JobInputs;
    use crate::host::Printer;

    struct Silent;

    impl Printer for Silent {
        fn message(&self, _: &str) {}

        fn progress(&self, _: &str) {}

        fn view(&self) -> Box<dyn AsRef<ProgressReporter> + Send + Sync> {
            Box::new(Box::new(ProgressReporter::silent()))
        }

        fn listener(&self, _: &str, _: &dyn Target) -> Option<TimelineListener> {
            None
        }
    }

    fn shell(folder: &Path, script: &str) {
        let git = "git() { command git -c user.name=a -c user.email=a@b.test \"$@\"; }";
        let mut command = std::process::Command::new("sh");
        command.args(["-ec", &format!("{git}; {script}")]);
        let output = command.current_dir(folder).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    }

    /// Returns a repository on the branch `work`, in which `front` needs `backend`, and that needs `db`.
    fn repository() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for (id, needed) in [
            ("front", "backend"),
            ("backend", "db"),
            ("db", "x"),
            ("other", "y"),
        ] {
            let task = format!(
                "task \"t\" {{\n driver = \"docker\"\n config {{ image = \"v1\" }}\n env {{ TO = \"{needed}.service.consul\" }}\n }}"
            );
            let text = format!(
                "job \"{id}\" {{\n group \"g\" {{\n service {{ name = \"{id}\" }}\n {task}\n }}\n}}\n"
            );
            std::fs::write(folder.path().join(format!("{id}.nomad.hcl")), text).unwrap();
        }
        let script = "git init -q; git checkout -qb main; git add .; git commit -qm a; git checkout -qb work";
        shell(folder.path(), script);
        folder
    }

    fn compared(pattern: &Path, commit: &str) -> Result<JobsUnderTest, Failure> {
        let patterns = [pattern.display().to_string()];
        let mut jobs_under_test = JobsUnderTest {
            files: UserJobFiles::find(&patterns, JobInputs::default())?,
            ..JobsUnderTest::default()
        };
        let tree = OldTree::of(commit, &patterns)?;
        let engine = EngineRequest {
            kind: EngineKind::Simulator,
            ..EngineRequest::default()
        };
        let request = ClusterRequest::new(ClusterSpec::new("test", Arch::Amd64), engine);
        let host = CallingProgram {
            environment: &Environment::of_process(),
            printer: &Silent,
            interrupted: || Box::pin(std::future::pending()),
            test: &TestInputs::default(),
        };
        let options = OptionsBeforeChange::default();
        let comparison = jobs_under_test.compare_with(tree, &options, &patterns, &request, &host);
        let warnings = comparison.now_or_never().expect("no Nomad reads them")?;
        assert_eq!(warnings, [""; 0]);
        Ok(jobs_under_test)
    }

    fn ids(jobs_under_test: &JobsUnderTest) -> String {
        Vec::from_iter(jobs_under_test.profiles().into_iter().map(|job| job.id)).join(" ")
    }

    #[test]
    fn a_change_starts_only_the_jobs_that_it_can_affect() {
        let edit = |job: &str, from: &str| {
            format!("sed 's/{from}/v2/' {job}.nomad.hcl >new; mv new {job}.nomad.hcl")
        };
        let on_main = format!(
            "git checkout -q main; {}; git commit -qam b; git checkout -q work",
            edit("other", "v1")
        );
        for (change, started) in [
            (edit("other", "v1"), "other"),
            (edit("front", "v1"), "backend db front"),
            (edit("db", "v1"), "backend db front"),
            (
                edit("backend", "name = \"backend\"").replace("/v2/", "/name = \"api\"/"),
                "backend db front",
            ),
            ("rm backend.nomad.hcl".to_owned(), "front"),
            ("rm other.nomad.hcl".to_owned(), ""),
            (on_main, ""),
        ] {
            let folder = repository();
            shell(folder.path(), &change);
            for pattern in [folder.path().to_owned(), folder.path().join("*.hcl")] {
                let mut jobs_under_test = compared(&pattern, "main").unwrap();
                jobs_under_test.keep_affected();
                assert_eq!(ids(&jobs_under_test), started, "{change}");
            }
        }
    }

    #[test]
    fn the_hint_for_a_shallow_clone_fetches_the_missing_branch() {
        let (origin, clone) = (repository(), tempfile::tempdir().unwrap());
        shell(origin.path(), "git commit -qm b --allow-empty");
        let script = format!(
            "git clone -q --depth 1 -b work 'file://{}' .",
            origin.path().display()
        );
        shell(clone.path(), &script);
        let failure = compared(clone.path(), "origin/main").err().unwrap();
        let text = failure.to_string();
        shell(clone.path(), text.split_once("hint: ").expect(&text).1);
        let jobs_under_test = compared(clone.path(), "origin/main").unwrap();
        assert_eq!(jobs_under_test.affected(), Some(Vec::new()));
    }

    #[test]
    fn a_template_changes_with_its_mounts_but_not_with_the_image() {
        let of = |image: &str, volume: &str| {
            let config = json!({ "image": image, "volumes": [volume] });
            let task = json!({ "Config": config, "Templates": [{ "DestPath": "local/a" }] });
            templates(&json!({ "TaskGroups": [{ "Tasks": [task] }] }))
        };
        let old = of("web:1", "local:/etc/web");
        assert_eq!(old, of("web:2", "local:/etc/web"));
        assert_ne!(old, of("web:1", "local/a:/etc/web/a"));
    }
}
