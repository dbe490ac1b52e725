//! Lets a twin stand for its original. The original is compared as its inventory had it, with all its machines. Only
//! what the twin has copied, or the user has chosen for it, has the value with which the twin ran.

use rehearse_nomad::inventory::{Inventory, TwinOrigin};
use rehearse_nomad::setting::{SettingPath, prefixes};
use rehearse_nomad::twin::keys_in_raft;

use super::cluster::{ComparedCluster, IN_RAFT, Setting};
use crate::outcome::Note;
use crate::side::is_live;

/// Returns the origin of a twin, if the other side may be its original. A live cluster has no name that says so: that
/// depends on how it was found.
pub(super) fn origin_against<'i>(own: &'i Inventory, other: &Inventory) -> Option<&'i TwinOrigin> {
    let origin = own.twin.as_deref()?;
    let has_its_name = other.twin.is_none() && other.cluster == origin.original.0.cluster;
    (is_live(&other.engine) || has_its_name).then_some(origin)
}

/// `label` is the name of the twin's side.
pub(super) fn note(origin: &TwinOrigin, label: &str) -> Note {
    let text = format!(
        "{label} is a twin of `{}`. For what it has not copied, the values in that inventory are compared.",
        origin.source
    );
    Note::new("TWIN", text)
}

impl<'a> ComparedCluster<'a> {
    /// Gives an original the values of its twin.
    pub fn take_values_of(&mut self, twin: &'a Inventory, origin: &TwinOrigin) {
        self.twin = Some(twin);
        let twin = ComparedCluster::read(twin, false);
        for (name, copy) in &origin.copies {
            let from = twin.agent_named(name.as_str());
            let to = self.agent_named(copy.of.as_str());
            let Some(agents) = from.zip(to).map(|(from, to)| [from.index, to.index]) else {
                continue;
            };
            for key in &copy.keys {
                // A block, such as a host volume, is a setting of its own.
                for key in prefixes(SettingPath::parse(key).name()) {
                    self.take_value(&twin, key, agents);
                }
            }
        }
        for (key, _) in keys_in_raft() {
            if self.settings.contains_key(&key) {
                self.take_value(&twin, &key, [IN_RAFT; 2]);
            }
        }
    }

    /// `from` is an agent of the twin, and `to` one of the original.
    fn take_value(&mut self, twin: &Self, key: &str, [from, to]: [usize; 2]) {
        let of_twin = twin.settings.get(key);
        match of_twin.and_then(|setting| Some((setting, setting.values.get(&from)?))) {
            Some((setting, value)) if self.has_read(setting, &self.agents[to]) => {
                let own = self.settings.entry(key.to_owned());
                let own = own.or_insert_with(|| Setting {
                    path: setting.path.clone(),
                    values: [].into(),
                    ..*setting
                });
                own.values.insert(to, value.clone());
            }
            // Simulated agents do not report all that they have.
            None if twin.details().is_some() => {
                if let Some(own) = self.settings.get_mut(key)
                    && twin.has_read(own, &twin.agents[from])
                {
                    own.values.remove(&to);
                }
            }
            _ => {}
        }
    }
}
