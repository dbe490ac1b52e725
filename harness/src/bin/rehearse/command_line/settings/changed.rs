//! Finds the options of a command whose values in `rehearse.hcl` have changed since a commit.

use std::path::{Path, PathBuf};

use clap::CommandFactory as _;
use nomad_harness::job_test::{ChangedOption, OldTree};
use nomad_harness::settings::{self, ProjectSetting, settable_key, variable};

use super::{FILE, NAMED, ProjectSettings, file, innermost, paths};
use crate::Cli;
use crate::command_line::effect::{CommandInvocation, name_of};

impl ProjectSettings {
    /// An option that the command line or the environment sets is the same on both sides.
    pub fn changed_since(
        &self,
        tree: &OldTree,
        invocation: &CommandInvocation,
    ) -> Vec<ChangedOption> {
        let current = std::env::current_dir().unwrap_or_default();
        let file = self.file.clone().or_else(|| deleted_file(tree, &current));
        let Some(file) = file.filter(|file| tree.has_changed(file)) else {
            return Vec::new();
        };
        let (mut old, mut new) = (old_entries(tree, &file), self.entries.clone());
        paths::resolve(&mut old, &file, &current);
        paths::resolve(&mut new, &file, &current);
        let command = Vec::from_iter(invocation.name.split(' ').map(str::to_owned));
        let mut changed = Vec::new();
        for arg in &invocation.args {
            let Some(key) = settable_key(arg) else {
                continue;
            };
            let [before, now] = [&old, &new].map(|entries| innermost(entries, &command, &key));
            let [before, now] =
                [before, now].map(|entry| entry.map_or(Vec::new(), |entry| entry.values.clone()));
            if before != now
                && !invocation.is_typed(name_of(arg))
                && variable(&command, arg)
                    .is_none_or(|name| crate::context::variable(&name).is_none())
            {
                changed.push(ChangedOption { key, before, now });
            }
        }
        changed
    }
}

fn deleted_file(tree: &OldTree, current: &Path) -> Option<PathBuf> {
    let mut files = current.ancestors().map(|above| above.join(FILE));
    files.find(|file| std::env::var_os(NAMED).is_none() && tree.find(file).is_some())
}

/// A file that was missing or invalid has set nothing.
fn old_entries(tree: &OldTree, file: &Path) -> Vec<ProjectSetting> {
    let text = tree.find(file).and_then(|old| file::text(&old).ok());
    let read = settings::read(FILE, &text.unwrap_or_default(), &Cli::command(), &|_| None);
    read.unwrap_or_default()
}
