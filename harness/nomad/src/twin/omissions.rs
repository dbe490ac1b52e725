//! What a twin does not copy, and why.

use std::collections::{BTreeMap, BTreeSet};

/// How many names one note has at most.
const NAMES_MAX: usize = 40;
/// From this number on, the keys of a block are shown as `BLOCK.*`.
const WHOLE_BLOCK: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Omission {
    NotRead,
    Checksum,
    Secret,
    Invalid,
    NotInVersion,
    Refused,
    OtherNodes,
    /// With the reason that `--from` gives.
    Unusable(&'static str),
    NotAllowed,
    Own,
}

impl Omission {
    fn why(self) -> &'static str {
        match self {
            Self::NotRead => "not in the inventory",
            Self::Checksum => "stored as checksums; see `rehearse inventory --plain-values`",
            Self::Secret => "secret",
            Self::Invalid => "an address, or not a value that is safe to write",
            Self::NotInVersion => "this version of Nomad lacks them",
            Self::Refused => "the twin's servers did not accept them",
            Self::OtherNodes => "the values of nodes that have no copy",
            Self::Unusable(why) => why,
            Self::NotAllowed => "they may need other machines, files or privileges",
            Self::Own => "the twin has its own",
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Omissions(BTreeMap<Omission, BTreeSet<String>>);

impl Omissions {
    pub fn add(&mut self, omission: Omission, name: impl Into<String>) {
        self.0.entry(omission).or_default().insert(name.into());
    }

    /// Returns one line for each reason.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(omission, keys)| {
            format!(
                "not copied ({}): {}",
                omission.why(),
                listed(&by_block(keys))
            )
        })
    }
}

fn by_block(keys: &BTreeSet<String>) -> Vec<String> {
    let mut blocks: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for key in keys {
        let block = key.rsplit_once('.').map_or("", |(block, _)| block);
        blocks.entry(block).or_default().push(key);
    }

    let mut names = Vec::new();
    for (block, keys) in blocks {
        // The other keys of these blocks are mostly copied.
        let is_mixed = ["", "client", "client.meta", "server"].contains(&block);
        if keys.len() >= WHOLE_BLOCK && !is_mixed {
            names.push(format!("{block}.*"));
        } else {
            names.extend(keys.into_iter().map(str::to_owned));
        }
    }
    names
}

pub(super) fn listed(names: &[String]) -> String {
    let shown = names[..names.len().min(NAMES_MAX)].join(", ");
    match names.len().saturating_sub(NAMES_MAX) {
        0 => shown,
        more => format!("{shown}, and {more} more"),
    }
}
