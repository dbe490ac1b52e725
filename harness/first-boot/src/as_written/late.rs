//! Files that change after the agent has started. Without a restart, it runs with what it has read before.

use std::collections::BTreeMap;

use rehearse_nomad::finding::Finding;
use rehearse_plan::aws::config_options;
use rehearse_terraform::source::Site;

use super::agent::Agent;
use crate::agent::{is_of_package, is_read};
use crate::disk::parent;
use crate::verdict::{BootFinding as _, problem};

/// Where the shims copy the usual folders of configuration at each start.
pub(super) const COPIES: &str = "/rehearse/at-start";
/// What would make an agent that ends at its start read the later files.
pub(super) const RESTART: &str = "a restart by systemd";

impl Agent {
    /// Goes back to the configuration that it read at its start.
    pub fn without_late_changes(mut self) -> Result<Self, Finding> {
        let last = self.boot.ran.agent_files();
        self.late = self.changed_files(&last);
        if self.late.is_empty() {
            return Ok(self);
        }
        let earlier = self
            .late
            .iter()
            .filter_map(|(path, text)| Some((path.clone(), text.clone()?)));
        let mut files: Vec<_> = last
            .into_iter()
            .filter(|(path, _)| !self.late.contains_key(path))
            .chain(earlier)
            .collect();
        files.sort();
        let mut before = self.machine.clone();
        before.booted(&files);
        let is_of_package = matches!(&files[..], [(_, text)] if is_of_package(text));
        if is_of_package || before.agent.role() != self.machine.agent.role() {
            let (name, place) = (&self.machine.name, self.lines.with("systemctl"));
            let text = format!(
                "`{name}` starts Nomad before it writes its configuration, and does not restart it"
            );
            let doubt = self
                .may_read_again()
                .or((!is_of_package).then(|| RESTART.to_owned()));
            return Err(problem(&self.machine, text, &place).excused_by(doubt));
        }
        self.lines.relocate(&mut before.agent, self.disk());
        before.agent.has_consul = self.machine.agent.has_consul;
        before.agent.consul_joins = self.machine.agent.consul_joins;
        self.machine.agent = before.agent;
        Ok(self)
    }

    fn changed_files(&self, last: &[(String, String)]) -> BTreeMap<String, Option<String>> {
        let (disk, options) = (self.disk(), config_options(&self.start.arguments));
        let copied = disk
            .entries
            .keys()
            .filter_map(|path| path.strip_prefix(COPIES));
        let paths = copied.chain(last.iter().map(|(path, _)| path.as_str()));
        // An agent that an image has started starts again at the boot.
        let paths = paths.filter(|path| {
            !self.boot.has_guessed_image
                && options.iter().any(|option| is_read(path, option))
                && disk
                    .get(&format!("{COPIES}{}/copied", parent(path)))
                    .is_some()
        });
        paths
            .map(|path| (path, disk.text(&format!("{COPIES}{path}"))))
            .filter(|(path, text)| disk.text(path) != *text)
            .map(|(path, text)| (path.to_owned(), text.map(str::to_owned)))
            .collect()
    }

    /// Returns something that does not happen here, and that may make it read its late changes.
    pub fn may_read_again(&self) -> Option<String> {
        let words = self.machine.user_data.words();
        let signals = words.mention_with("nomad", &[" reload", "kill"]);
        let other = self
            .boot
            .skipped_part()
            .or(self.boot.other_source())
            .or(self.outside.clone());
        other
            .or(signals.then(|| "a signal to the agent".to_owned()))
            .filter(|_| !self.late.is_empty())
    }

    /// Returns a sentence about its first late change.
    pub fn late_change(&self) -> Option<(String, Site)> {
        let (name, path) = (&self.machine.name, self.late.keys().next()?);
        let text =
            format!("`{name}` changes {path} after Nomad has started, and does not restart it");
        Some((text, self.lines.with(path)))
    }
}
