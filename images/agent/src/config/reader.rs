//! Reads the known keys of a block, and reports all others, because Nomad refuses unknown keys.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rehearse_hcl::duration;
use rehearse_jobspec::config::hcl::{Block, Item, Value};
use rehearse_jobspec::config::keys::Key;
use rehearse_jobspec::version;

/// Accepted in every followed version, although the table of Nomad's keys has them only in later ones, or not at all.
const TOLERATED: &[&str] = &[
    "client.preferred_address_family",
    "keyring",
    "reporting.address",
    "reporting.export_interval",
    "reporting.snapshot_retention_time",
    "server.license_env",
    "telemetry.disable_allocation_hook_metrics",
    "telemetry.disable_quota_utilization_metrics",
    "telemetry.include_alloc_metadata_in_metrics",
    "vault.addr",
    "vault.connection_retry_interval",
    "vault.role",
];

/// The problems, and other results except values.
#[derive(Debug, Default)]
pub(super) struct ConfigRemarks {
    /// One line per problem, in the order of the file.
    pub(super) problems: Vec<String>,
    /// Known keys that have no effect, with their paths.
    pub(super) inert: BTreeSet<String>,
}

/// A block that is being read. Keys that were not read at the end have no effect, or are unexpected.
pub(super) struct Reader<'a> {
    block: &'a Block,
    path: String,
    read_keys: BTreeSet<&'static str>,
    findings: &'a mut ConfigRemarks,
}

impl<'a> Reader<'a> {
    pub(super) fn new(block: &'a Block, path: &str, findings: &'a mut ConfigRemarks) -> Self {
        Self {
            block,
            path: path.to_owned(),
            read_keys: BTreeSet::new(),
            findings,
        }
    }

    fn take(&mut self, key: &'static str) -> Option<&'a Item> {
        self.read_keys.insert(key);
        self.block.items.iter().find(|item| item.key == key)
    }

    fn full(&self, key: &str) -> String {
        match self.path.as_str() {
            "" => key.to_owned(),
            path => format!("{path}.{key}"),
        }
    }

    /// Reports a problem with the value of `key`.
    pub(super) fn problem(&mut self, key: &str, problem: &str) {
        let at = self.block.items.iter().find(|item| item.key == key);
        let place = match at.map(|item| item.at) {
            Some(at) if at.line > 0 => format!("{}:{}: ", at.line, at.column),
            _ => String::new(),
        };
        let line = format!("{place}`{}`: {problem}", self.full(key));
        self.findings.problems.push(line);
    }

    fn wrong(&mut self, key: &str, wanted: &str) {
        self.problem(key, &format!("expected {wanted}"));
    }

    pub(super) fn text(&mut self, key: &'static str) -> Option<String> {
        match &self.take(key)?.value {
            Value::Text(text) => Some(text.clone()),
            Value::Number(number) => Some(number.to_string()),
            Value::Bool(flag) => Some(flag.to_string()),
            _ => {
                self.wrong(key, "a text");
                None
            }
        }
    }

    pub(super) fn flag(&mut self, key: &'static str) -> Option<bool> {
        let value = match &self.take(key)?.value {
            Value::Bool(flag) => Some(*flag),
            Value::Text(text) => match text.as_str() {
                "1" | "true" => Some(true),
                "0" | "false" => Some(false),
                _ => None,
            },
            _ => None,
        };
        if value.is_none() {
            self.wrong(key, "`true` or `false`");
        }
        value
    }

    pub(super) fn float(&mut self, key: &'static str) -> Option<f64> {
        let value = match &self.take(key)?.value {
            Value::Number(number) => Some(*number),
            Value::Text(text) => text.parse().ok(),
            _ => None,
        };
        if value.is_none() {
            self.wrong(key, "a number");
        }
        value
    }

    /// Returns a non-negative integer.
    pub(super) fn count(&mut self, key: &'static str) -> Option<u64> {
        let value = self.float(key)?;
        // All integers below 2^53 are exact in a float.
        if value.fract() == 0.0 && (0.0..9e15).contains(&value) {
            return Some(value as u64);
        }
        self.wrong(key, "a whole number");
        None
    }

    pub(super) fn port(&mut self, key: &'static str) -> Option<u16> {
        let value = self.count(key)?;
        let port = u16::try_from(value).ok();
        if port.is_none() {
            self.wrong(key, "a port, 0 to 65535");
        }
        port
    }

    pub(super) fn duration(&mut self, key: &'static str) -> Option<Duration> {
        let duration = match &self.take(key)?.value {
            Value::Text(text) => duration::parse_unsigned(text).ok(),
            // As in Go, numbers without a unit are nanoseconds.
            Value::Number(nanos) if *nanos >= 0.0 => Some(Duration::from_nanos(*nanos as u64)),
            _ => None,
        };
        if duration.is_none() {
            self.wrong(key, "a duration like `10s` or `1m30s`");
        }
        duration
    }

    pub(super) fn texts(&mut self, key: &'static str) -> Option<Vec<String>> {
        let list = match &self.take(key)?.value {
            Value::List(list) => list.clone(),
            single @ Value::Text(_) => vec![single.clone()],
            _ => Vec::new(),
        };
        let texts: Option<Vec<String>> = list
            .into_iter()
            .map(|value| match value {
                Value::Text(text) => Some(text),
                _ => None,
            })
            .collect();
        if texts.is_none() {
            self.wrong(key, "a list of strings");
        }
        texts
    }

    /// Returns a block with any keys and simple values.
    pub(super) fn map(&mut self, key: &'static str) -> Option<BTreeMap<String, String>> {
        let Value::Block(block) = &self.take(key)?.value else {
            self.wrong(key, "a block");
            return None;
        };
        let mut map = BTreeMap::new();
        for item in &block.items {
            let text = match &item.value {
                Value::Text(text) => text.clone(),
                Value::Number(number) => number.to_string(),
                Value::Bool(flag) => flag.to_string(),
                _ => {
                    self.wrong(key, "plain values");
                    continue;
                }
            };
            map.insert(item.key.clone(), text);
        }
        Some(map)
    }

    /// Reads an inner block, and reports its unexpected keys.
    pub(super) fn block<T>(
        &mut self,
        key: &'static str,
        read: impl FnOnce(&mut Reader<'_>) -> T,
    ) -> Option<T> {
        let Value::Block(block) = &self.take(key)?.value else {
            self.wrong(key, "a block");
            return None;
        };
        let path = self.full(key);
        let mut inner = Reader::new(block, &path, self.findings);
        let value = read(&mut inner);
        inner.finish();
        Some(value)
    }

    /// Reads all blocks `key "<label>" { ... }`. `read` gets the label of each.
    pub(super) fn labelled(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(&str, &mut Reader<'_>),
    ) {
        let Some(item) = self.take(key) else { return };
        let Value::Block(labels) = &item.value else {
            self.wrong(key, "a block");
            return;
        };
        for label in &labels.items {
            if let Value::Block(block) = &label.value {
                let path = format!("{}.{}", self.full(key), label.key);
                let mut inner = Reader::new(block, &path, self.findings);
                read(&label.key, &mut inner);
                inner.pass_over();
            } else {
                self.wrong(key, "a label and a block");
            }
        }
    }

    /// Accepts keys that exist in Nomad, but have no effect here.
    pub(super) fn inert(&mut self, keys: &[&'static str]) {
        for key in keys {
            if self.take(key).is_some() {
                let path = self.full(key);
                self.findings.inert.insert(path);
            }
        }
    }

    /// Returns the keys that were not read.
    fn unread(&self) -> Vec<&'a str> {
        let keys = self.block.items.iter().map(|item| item.key.as_str());
        keys.filter(|key| !self.read_keys.contains(key)).collect()
    }

    /// Accepts the keys that were not read, as keys without effect. Nomad does not check them in blocks that may occur
    /// several times.
    fn pass_over(self) {
        for key in self.unread() {
            let path = self.full(key);
            self.findings.inert.insert(path);
        }
    }

    /// Accepts the keys that were not read if Nomad has them. Reports the others, with Nomad's message.
    pub(super) fn finish(self) {
        let mut unexpected = Vec::new();
        for key in self.unread() {
            let path = self.full(key);
            if !key.contains('.') && is_accepted(&path) {
                self.findings.inert.insert(path);
            } else {
                unexpected.push(key);
            }
        }
        if !unexpected.is_empty() {
            let path = if self.path.is_empty() {
                String::new()
            } else {
                format!("{} ", self.path)
            };
            let line = format!("{path}unexpected keys {}", unexpected.join(", "));
            self.findings.problems.push(line);
        }
    }
}

/// Returns whether the followed version has a key or a block. What was removed since the oldest one is accepted, too.
fn is_accepted(path: &str) -> bool {
    let (followed, block) = (version::followed(), format!("{path}."));
    let mut keys = Key::all().filter(|key| key.path == path || key.path.starts_with(&block));
    TOLERATED.contains(&path)
        || keys.any(|key| key.is_supported_by(&followed) || key.is_supported_by(&version::OLDEST))
}
