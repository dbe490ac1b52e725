//! Files that change after the agent has started. Without a restart, it runs with what it has read before.

use std::collections::BTreeMap;

use rehearse_hcl::source::Site;
use rehearse_nomad::finding::RunFinding;
use rehearse_plan::aws::config_options;

use super::agent::BootedAgent;
use crate::agent::{is_of_package, is_read};
use crate::disk::parent;
use crate::verdict::{BootFinding as _, problem};

/// Where the shims copy the usual folders of configuration at each start.
pub(super) const COPIES: &str = "/rehearse/at-start";
/// What would make an agent that ends at its start read the later files.
pub(super) const RESTART: &str = "a restart by systemd";

impl BootedAgent {
    /// Goes back to the configuration that it read at its start.
    pub fn without_late_changes(mut self) -> Result<Self, RunFinding> {
        let mut files = self.boot.ran.agent_files();
        self.late = self.changed_files(&files);
        if self.late.is_empty() {
            return Ok(self);
        }
        files.retain(|(path, _)| !self.late.contains_key(path));
        for (path, earlier) in &self.late {
            files.extend(earlier.clone().map(|text| (path.clone(), text)));
        }
        files.sort();
        let mut before = self.machine.clone();
        before.booted(&files);
        let is_of_package = matches!(&files[..], [(_, text)] if is_of_package(text));
        if is_of_package || before.agent.role() != self.machine.agent.role() {
            let (name, place) = (&self.machine.name, self.place_of_start());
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
        let mut changed = BTreeMap::new();
        for path in copied.chain(last.iter().map(|(path, _)| path.as_str())) {
            let mark = disk.get(&format!("{COPIES}{}/copied", parent(path)));
            let earlier = disk.text(&format!("{COPIES}{path}"));
            // An agent that an image has started starts again at the boot.
            if !self.boot.has_guessed_image
                && options.iter().any(|option| is_read(path, option))
                && mark.is_some()
                && disk.text(path) != earlier
            {
                changed.insert(path.to_owned(), earlier.map(str::to_owned));
            }
        }
        changed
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
        Some((text, self.lines.with_after(path, &self.place_of_start())))
    }
}
