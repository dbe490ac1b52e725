//! What a change has done to a job: the settings that differ between two versions, after parsing. It is the only
//! place that decides this.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rehearse_jobspec::jobspec::JobFileBlock;
use serde_json::Value;

use super::{JobSettingPath, ParsedJobFile, has_word};

/// One version of a job, without its comments and its layout.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobSettings {
    job: Block,
    /// The whole file, if the blocks do not say everything about it: see [`ParsedJobFile::fingerprint`].
    fingerprint: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Block {
    attributes: BTreeMap<String, Attribute>,
    /// By their type and their label.
    blocks: BTreeMap<(String, String), Vec<Block>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Attribute {
    /// As JSON.
    Known(String),
    /// Only Nomad can compute it. It is the same in two versions only if their fingerprints are.
    Unknown,
}

impl JobSettings {
    /// `hcl` has the blocks of `file`: it is the same, or the translation of a job in JSON. `rewrite` changes each text
    /// of the job, for paths that depend on where its repository is checked out.
    pub fn of(
        file: &ParsedJobFile,
        hcl: &ParsedJobFile,
        rewrite: &dyn Fn(String) -> String,
    ) -> Self {
        let repeatable = hcl.repeatable_blocks();
        let blocks = repeatable.as_ref().or(hcl.blocks());
        let job = blocks.and_then(|file| file.block("job"));
        Self {
            job: job.map(|job| Block::of(job, rewrite)).unwrap_or_default(),
            fingerprint: file.fingerprint().map(rewrite),
        }
    }
}

impl Block {
    fn of(written: &JobFileBlock, rewrite: &dyn Fn(String) -> String) -> Self {
        let mut block = Self::default();
        for (name, value) in written.attribute_values() {
            match value.and_then(|value| serde_json::to_value(value).ok()) {
                Some(value) => block.set(name, &value, rewrite),
                None => drop(block.attributes.insert(name.to_owned(), Attribute::Unknown)),
            }
        }
        for inner in written.blocks_by_type().flatten() {
            let key = (inner.name.clone(), inner.label().to_owned());
            let same_kind = block.blocks.entry(key).or_default();
            same_kind.push(Self::of(inner, rewrite));
        }
        block
    }

    /// `env = { ... }` is the same as `env { ... }`.
    fn set(&mut self, name: &str, value: &Value, rewrite: &dyn Fn(String) -> String) {
        let Value::Object(members) = value else {
            let known = Attribute::Known(rewrite(value.to_string()));
            self.attributes.insert(name.to_owned(), known);
            return;
        };
        let mut inner = Self::default();
        for (name, member) in members {
            inner.set(name, member, rewrite);
        }
        let key = (name.to_owned(), String::new());
        self.blocks.entry(key).or_default().push(inner);
    }
}

impl Attribute {
    /// Returns the elements of a list, or the lines of a text.
    fn parts(&self) -> Vec<String> {
        let Self::Known(json) = self else {
            return Vec::new();
        };
        match serde_json::from_str(json).unwrap_or_default() {
            Value::String(text) => text.split('\n').map(str::to_owned).collect(),
            Value::Array(items) => {
                let text = |item: &Value| item.as_str().map_or(item.to_string(), str::to_owned);
                items.iter().map(text).collect()
            }
            other => vec![other.to_string()],
        }
    }
}

/// A setting that a change has added, changed or removed.
#[derive(Clone, Debug)]
pub(crate) struct ChangedSetting {
    pub(crate) spot: JobSettingPath,
    /// The elements or lines that its old value did not have.
    added: Vec<String>,
}

impl ChangedSetting {
    /// Returns one of which no single element or line is known to be new.
    fn whole(setting_path: JobSettingPath) -> Self {
        Self {
            spot: setting_path,
            added: Vec::new(),
        }
    }
}

/// The settings in which a job differs from its old version.
#[derive(Clone, Debug, Default)]
pub struct JobDiff {
    settings: Vec<ChangedSetting>,
}

impl JobDiff {
    /// Without an old version, every setting is new.
    pub fn between(old: Option<&JobSettings>, new: &JobSettings) -> Self {
        let none = JobSettings::default();
        let has_other_text = old.is_none_or(|old| old.fingerprint != new.fingerprint);
        let mut walk = Walk {
            settings: Vec::new(),
            other_text: new.fingerprint.as_deref().filter(|_| has_other_text),
        };
        walk.block(
            "job",
            &JobSettingPath::default(),
            &old.unwrap_or(&none).job,
            &new.job,
        );
        if has_other_text && walk.settings.is_empty() {
            walk.add(JobSettingPath::default());
        }
        Self {
            settings: walk.settings,
        }
    }

    /// Adds the settings that name a file or a volume whose content has changed.
    /// Returns whether there are any.
    pub fn add_readers_of(&mut self, name: &str, job: &JobSettings) -> bool {
        let count = self.settings.len();
        for setting in Self::between(None, job).settings {
            let is_source = setting.spot.path().ends_with(".source") && setting.added == [name];
            let is_path =
                name.starts_with('/') && setting.added.iter().any(|part| has_word(part, name));
            if is_source || is_path {
                self.add_input(setting.spot);
            }
        }
        self.settings.len() > count
    }

    /// Adds a setting whose own value is the same, but not that of an input.
    pub fn add_input(&mut self, setting_path: JobSettingPath) {
        self.settings.push(ChangedSetting::whole(setting_path));
    }

    pub fn is_empty(&self) -> bool {
        self.settings.is_empty()
    }

    #[cfg(test)]
    pub(crate) fn settings(&self) -> &[ChangedSetting] {
        &self.settings
    }
}

/// Compares two versions block by block.
struct Walk<'s> {
    settings: Vec<ChangedSetting>,
    /// The fingerprint of the new version, if the old one had another.
    other_text: Option<&'s str>,
}

impl Walk<'_> {
    fn add(&mut self, setting_path: JobSettingPath) {
        self.settings.push(ChangedSetting::whole(setting_path));
    }

    /// `kind` is the type of both blocks.
    fn block(&mut self, kind: &str, setting_path: &JobSettingPath, old: &Block, new: &Block) {
        for (name, attribute) in &new.attributes {
            let before = old.attributes.get(name);
            match (attribute, self.other_text) {
                (Attribute::Unknown, Some(_)) => self.add(setting_path.join(name)),
                (Attribute::Known(_), _) if before != Some(attribute) => {
                    let kept =
                        BTreeSet::from_iter(before.map(Attribute::parts).unwrap_or_default());
                    let mut added = attribute.parts();
                    added.retain(|part| !kept.contains(part));
                    self.settings.push(ChangedSetting {
                        spot: setting_path.join(name),
                        added,
                    });
                }
                _ => {}
            }
        }
        for name in old.attributes.keys() {
            if !new.attributes.contains_key(name) {
                self.add(setting_path.join(name));
            }
        }
        for key in BTreeSet::from_iter(old.blocks.keys().chain(new.blocks.keys())) {
            let [old, new] =
                [old, new].map(|block| block.blocks.get(key).map_or(&[][..], Vec::as_slice));
            self.blocks_of_one_kind((kind, setting_path), key, old, new);
        }
    }

    /// A block that is inserted or removed does not change those after it.
    fn blocks_of_one_kind(
        &mut self,
        (outer, setting_path): (&str, &JobSettingPath),
        (kind, label): &(String, String),
        old: &[Block],
        new: &[Block],
    ) {
        let (partners, removed) = pair(old, new);
        let (none, mut previous) = (Block::default(), None);
        for (index, (block, partner)) in new.iter().zip(partners).enumerate() {
            let (inner, count) = (
                setting_path.of_block(outer, kind, label, index),
                self.settings.len(),
            );
            let before = partner.map_or(&none, |partner| &old[partner]);
            self.block(kind, &inner, before, block);
            // Of two templates that set a variable, the later one wins.
            let has_moved = kind == "template" && partner < previous;
            if self.settings.len() == count && (partner.is_none() || has_moved) {
                self.add(inner);
            }
            previous = previous.max(partner);
        }
        for index in new.len()..new.len() + removed {
            // It belongs to the block around it, because a task that is gone cannot run.
            self.add(setting_path.of_block("", kind, label, index));
        }
    }
}

/// Returns the old block that each new one comes from, and how many old ones are left over. Equal blocks are paired
/// first, and then the others in their order.
fn pair(old: &[Block], new: &[Block]) -> (Vec<Option<usize>>, usize) {
    let mut unpaired: BTreeMap<&Block, VecDeque<usize>> = BTreeMap::new();
    for (index, block) in old.iter().enumerate() {
        unpaired.entry(block).or_default().push_back(index);
    }
    let mut partners = Vec::new();
    for block in new {
        partners.push(unpaired.get_mut(block).and_then(VecDeque::pop_front));
    }
    let mut others = BTreeSet::from_iter(unpaired.into_values().flatten());
    for partner in partners.iter_mut().filter(|partner| partner.is_none()) {
        *partner = others.pop_first();
    }
    (partners, others.len())
}
