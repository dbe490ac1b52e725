//! Finds what a version of a job assumes about production, and the version before it did not.

use std::collections::BTreeSet;

use super::{Assumption, ChangeKind, FittedJob, JobSettingPath, queries};

impl FittedJob {
    /// Returns the assumptions that its old version did not need, each with its setting.
    pub fn new_assumptions(&self, old: Option<&Self>) -> Vec<(JobSettingPath, Assumption)> {
        let known = old.map(Self::assumptions).unwrap_or_default();
        let mut new: Vec<(JobSettingPath, Assumption)> = Vec::new();
        for (setting_path, fact, mut keys) in self.assumptions() {
            let mut same = known
                .iter()
                .filter(|(_, old, _)| old.implies(&fact))
                .peekable();
            let is_known = same.peek().is_some();
            for (.., old_keys) in same {
                keys.retain(|key| !old_keys.contains(key));
            }
            let setting_path = match keys.first() {
                Some(key) if is_known => setting_path.with_text(key),
                None if is_known => continue,
                _ => setting_path,
            };
            if new.iter().all(|(_, other)| *other != fact) {
                new.push((setting_path, fact));
            }
        }
        new
    }

    /// Returns each assumption with its setting, and with the keys that templates read if it is about a secret.
    fn assumptions(&self) -> Vec<(JobSettingPath, Assumption, BTreeSet<String>)> {
        let (queries, mut all) = (queries::of_job(&self.job), Vec::new());
        for change in self.changes.all() {
            if let ChangeKind::Assumption(fact) = &change.kind {
                let keys = queries::keys_for(fact, &queries);
                all.push((change.spot.clone(), fact.clone(), keys));
            }
        }
        all
    }
}
