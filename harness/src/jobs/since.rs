//! `--since`: finds the jobs that a change has touched, and what they were before it.

use super::old_tree::{OldTree, whole_text};
use super::{Files, UserJob, Watched};
use crate::adapt::{Profile, Substitute};
use crate::failure::Failure;
use crate::own_job::Application;

/// What a change has done to the jobs.
#[derive(Default)]
pub(crate) struct Since {
    pub(super) changed: Vec<String>,
    deleted: Vec<String>,
    /// The old versions of the changed jobs that are services, and their IDs.
    pub(super) old: Vec<UserJob>,
    pub(super) old_ids: Vec<String>,
    /// All jobs before the change.
    before: Vec<UserJob>,
    pub(super) old_profiles: Vec<Profile>,
}

fn copy(old: &UserJob) -> UserJob {
    old.with_values_in(old.source.clone())
}

/// Returns these IDs, and those of the jobs that they need.
fn with_needed(mut ids: Vec<String>, all: &[Profile]) -> Vec<String> {
    let own = all.iter().filter(|job| ids.contains(&job.id));
    let needed = Vec::from_iter(own.flat_map(|job| job.needs(all)));
    ids.extend(needed);
    ids
}

impl Watched {
    /// Aims the runs at the jobs that have changed since the current branch has left a commit. `patterns` are those that
    /// have found the jobs. Returns warnings.
    pub fn compare_with(
        &mut self,
        commit: &str,
        patterns: &[String],
    ) -> Result<Vec<String>, Failure> {
        let tree = OldTree::of(commit, patterns)?;
        let mut since = Since::default();
        for job in tree.jobs(patterns, &self.files.given)? {
            let profile = job.profile();
            if !self.skipped.contains(&profile.id) {
                since.before.push(job);
                since.old_profiles.push(profile);
            }
        }
        let profiles = self.profiles();
        let mut old = Vec::from_iter(&since.before);
        let mut changed = Vec::from_iter(self.files.jobs.iter().zip(&profiles));
        changed.retain(|(job, _)| {
            let text = whole_text(job);
            let same = old
                .iter()
                .position(|old| old.source.text.lines().eq(text.lines()));
            same.map(|at| old.remove(at)).is_none()
        });
        for (job, profile) in changed {
            if profile.is_service
                && let Some(at) = old
                    .iter()
                    .position(|old| old.file.service_id() == job.file.id())
            {
                since.old.push(copy(old.remove(at)));
                since.old_ids.push(profile.id.clone());
            }
            since.changed.push(profile.id.clone());
        }
        for Profile { id, .. } in &since.old_profiles {
            if profiles.iter().all(|job| job.id != *id) {
                since.deleted.push(id.clone());
            }
        }
        self.since = Some(since);
        let mut warnings = Vec::new();
        if tree.lacks_merge_base {
            warnings.push(format!(
                "warning: git does not know where this branch has left `{commit}`, so later changes there count as yours; try: {}",
                tree.how_to_fetch()
            ));
        }
        Ok(warnings)
    }

    /// Returns the IDs of the jobs that have changed, if they were compared.
    pub fn changed(&self) -> Option<&[String]> {
        Some(&self.since.as_ref()?.changed)
    }

    /// Returns the IDs of the jobs that the change has removed.
    pub fn deleted(&self) -> &[String] {
        self.since.as_ref().map_or(&[], |since| &since.deleted)
    }

    /// Returns the IDs of the changed jobs, and of those that need a changed or a deleted one; `None` without `--since`.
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
        let is_touched = |id: &String| since.changed.contains(id) || since.deleted.contains(id);
        let affected = all[..count]
            .iter()
            .filter(|job| is_touched(&job.id) || job.needs(&all).iter().any(is_touched));
        Some(affected.map(|job| job.id.clone()).collect())
    }

    /// Leaves out the jobs that have nothing to do with the change. The user's own tests may use any job.
    pub fn keep_affected(&mut self) {
        let Some(mut ids) = self.affected().filter(|_| !self.tests.has_tests()) else {
            return;
        };
        ids.extend(self.tests.aim.clone());
        let profiles = self.profiles();
        let ids = with_needed(ids, &profiles);
        // Jobs with the same ID stay together, so that they keep their numbers.
        let jobs = self.files.jobs.iter().zip(&profiles);
        let kept = jobs.filter(|(_, profile)| ids.contains(&profile.id));
        let kept = Vec::from_iter(kept.map(|(job, _)| job.profile().id));
        self.files.retain(|id| kept.iter().any(|own| own == id));
    }

    pub(super) fn old_version_of(&self, id: &str) -> Option<&UserJob> {
        let since = self.since.as_ref()?;
        since
            .before
            .get(since.old_profiles.iter().position(|old| old.id == id)?)
    }

    /// Returns whether it stands for a service that the change has removed. Production will lack that, too.
    pub(super) fn has_removed(&self, substitute: &Substitute) -> bool {
        let old = self.since.iter().flat_map(|since| &since.old_profiles);
        old.flat_map(|old| &old.provides)
            .any(|name| substitute.is_for_service(name))
    }

    /// Marks the jobs whose start shows how they were before the change.
    pub(super) fn mark_old_versions(&self, application: &mut Application) {
        let Some(since) = &self.since else {
            for job in &mut application.jobs {
                job.is_baseline = self.is_baseline;
            }
            return;
        };
        let mut differing = Vec::from_iter(since.changed.iter().chain(&since.deleted));
        differing.retain(|id| {
            !application
                .jobs
                .iter()
                .any(|job| job.id == **id && job.has_next())
        });
        for job in &mut application.jobs {
            let old = since.old_profiles.iter().find(|old| old.id == job.id);
            let needed = old
                .map(|old| old.needs(&since.old_profiles))
                .unwrap_or_default();
            // The user's own tests may use any job.
            job.is_baseline = !differing
                .iter()
                .any(|id| self.tests.has_tests() || **id == job.id || needed.contains(id));
            if job.has_next() {
                job.hurry_old_version();
            }
        }
    }

    /// Returns the same jobs as they were before the change, with those that they needed then.
    pub(crate) fn before_change(&self) -> Option<Self> {
        let since = self.since.as_ref()?;
        let mut ids = Vec::from_iter(self.files.jobs.iter().map(|job| job.profile().id));
        if self.tests.has_tests() {
            ids.extend_from_slice(&since.deleted);
        }
        let ids = with_needed(ids, &since.old_profiles);
        let mut files = Files {
            jobs: since.before.iter().map(copy).collect(),
            given: self.files.given.clone(),
        };
        files.retain(|id| ids.iter().any(|own| own == id));
        let policies = &mut files.given.production.policies;
        policies.retain(|[job, ..]| since.old_profiles.iter().any(|old| old.id == *job));
        Some(Self {
            files,
            tests: Application {
                aim: None,
                ..self.tests.clone()
            },
            is_app: true,
            is_baseline: true,
            changes_templates: self.changes_templates,
            ..Self::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::jobs::launch::JobInputs;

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

    fn compared(pattern: &Path, commit: &str) -> Result<Watched, Failure> {
        let patterns = [pattern.display().to_string()];
        let mut watched = Watched {
            files: Files::find(&patterns, JobInputs::default())?,
            ..Watched::default()
        };
        assert_eq!(watched.compare_with(commit, &patterns)?, [""; 0]);
        Ok(watched)
    }

    fn ids(watched: &Watched) -> String {
        Vec::from_iter(watched.profiles().into_iter().map(|job| job.id)).join(" ")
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
        for (change, now, before) in [
            (edit("other", "v1"), "other", "other"),
            (edit("front", "v1"), "backend db front", "backend db front"),
            (edit("db", "v1"), "backend db front", "backend db front"),
            (
                edit("backend", "name = \"backend\"").replace("/v2/", "/name = \"api\"/"),
                "backend db front",
                "backend db front",
            ),
            (
                "rm backend.nomad.hcl".to_owned(),
                "front",
                "backend db front",
            ),
            ("rm other.nomad.hcl".to_owned(), "", ""),
            (on_main, "", ""),
        ] {
            let folder = repository();
            shell(folder.path(), &change);
            for pattern in [folder.path().to_owned(), folder.path().join("*.hcl")] {
                let mut watched = compared(&pattern, "main").unwrap();
                watched.keep_affected();
                assert_eq!(ids(&watched), now, "{change}");
                let old = ids(&watched.before_change().unwrap());
                let mut old = Vec::from_iter(old.split_whitespace());
                old.sort_unstable();
                assert_eq!(old.join(" "), before, "{change}");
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
        let watched = compared(clone.path(), "origin/main").unwrap();
        assert_eq!(watched.affected(), Some(Vec::new()));
    }
}
