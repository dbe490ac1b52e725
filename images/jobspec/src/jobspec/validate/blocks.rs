//! The blocks of a job file with the values of their attributes. `dynamic` blocks are expanded.
//!
//! This contains all blocks, including those that the simulated agent ignores. It does not know the
//! types of values. The methods that read a value choose its type.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use hcl_edit::structure::{Body, Structure};
use rehearse_hcl::duration::{self, Nanos};

use super::violations::Field;
use crate::jobspec::reader::{Reader, start_of};
use crate::jobspec::values::text_of;

/// A block of a job file, or the whole file.
#[derive(Clone, Debug, Default)]
pub struct JobFileBlock {
    /// Its type, e.g. `job`, `group`; empty for the file.
    pub name: String,
    pub labels: Vec<String>,
    /// Its byte offset.
    pub at: usize,
    attributes: Vec<Attribute>,
    /// Nested blocks by type, because they are searched once for each group.
    blocks: BTreeMap<String, Vec<JobFileBlock>>,
    /// For the whole file: the files that its functions have read, or have tried to.
    pub read_files: BTreeSet<PathBuf>,
}

#[derive(Clone, Debug)]
struct Attribute {
    name: String,
    at: usize,
    /// `None` if the value is unknown.
    value: Option<hcl::Value>,
    /// The value as a text, if it can be one.
    text: Option<String>,
}

/// Reads the blocks of a file.
pub(in crate::jobspec) fn read_blocks(reader: &Reader<'_>, body: &Body) -> JobFileBlock {
    let mut found = JobFileBlock::default();
    for structure in body {
        match structure {
            Structure::Attribute(attribute) => {
                let value = reader.evaluator.eval(&attribute.value).ok();
                // As in Nomad, null means that it is not set.
                if value.as_ref().is_some_and(hcl::Value::is_null) {
                    continue;
                }
                found.attributes.push(Attribute {
                    name: attribute.key.to_string(),
                    at: start_of(&attribute.value),
                    text: value.as_ref().and_then(|value| text_of(value).ok()),
                    value,
                });
            }
            Structure::Block(block) => {
                let labels = block.labels.iter();
                let name = block.ident.to_string();
                let nested = JobFileBlock {
                    name: name.clone(),
                    labels: labels.map(|label| label.as_str().to_owned()).collect(),
                    at: start_of(&block.ident),
                    ..read_blocks(reader, &block.body)
                };
                found.blocks.entry(name).or_default().push(nested);
            }
        }
    }
    found
}

impl JobFileBlock {
    /// Returns its first label; empty if there is none.
    pub fn label(&self) -> &str {
        self.labels.first().map_or("", String::as_str)
    }

    /// Returns the nested blocks of a type.
    pub fn blocks<'w>(&'w self, name: &str) -> impl Iterator<Item = &'w JobFileBlock> + use<'w> {
        self.blocks.get(name).into_iter().flatten()
    }

    /// Returns the first nested block of a type.
    pub fn block(&self, name: &str) -> Option<&JobFileBlock> {
        self.blocks.get(name)?.first()
    }

    /// Returns its nested blocks, in one list for each type.
    pub fn blocks_by_type(&self) -> impl Iterator<Item = &[JobFileBlock]> {
        self.blocks.values().map(Vec::as_slice)
    }

    pub fn attribute_places(&self) -> impl Iterator<Item = (&str, usize)> {
        self.attributes
            .iter()
            .map(|attribute| (attribute.name.as_str(), attribute.at))
    }

    /// Returns the name and the value of each attribute; `None` for a value that is unknown.
    pub fn attribute_values(&self) -> impl Iterator<Item = (&str, Option<&hcl::Value>)> {
        self.attributes
            .iter()
            .map(|attribute| (attribute.name.as_str(), attribute.value.as_ref()))
    }

    fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes
            .iter()
            .find(|attribute| attribute.name == name)
    }

    /// Returns whether an attribute is set.
    pub fn has(&self, name: &str) -> bool {
        self.attribute(name).is_some()
    }

    /// Returns the position of an attribute's value, or of the block if the attribute is missing.
    pub fn place(&self, name: &str) -> usize {
        self.attribute(name)
            .map_or(self.at, |attribute| attribute.at)
    }

    /// Returns the position at the end of a path. The error has that of the last block on the way that is written.
    pub(super) fn follow(&self, path: &[Field]) -> Result<usize, usize> {
        let [(name, number), rest @ ..] = path else {
            return Ok(self.at);
        };
        match self.blocks(name).nth(*number) {
            Some(block) => block.follow(rest),
            None if self.has(name) => Ok(self.place(name)),
            None => Err(self.at),
        }
    }

    /// Returns the groups of a job in Nomad's order. A task without a group gets its own, after the others.
    pub fn groups(&self) -> impl Iterator<Item = &JobFileBlock> {
        self.blocks("group").chain(self.blocks("task"))
    }

    /// Returns a value, or `default` if it is missing; `None` if it is unknown or has another type.
    fn value<T>(
        &self,
        name: &str,
        default: T,
        convert: impl FnOnce(&hcl::Value) -> Option<T>,
    ) -> Option<T> {
        match self.attribute(name) {
            None => Some(default),
            Some(attribute) => convert(attribute.value.as_ref()?),
        }
    }

    /// Returns a text; empty if it is missing. Like the following methods, returns `None` if the value is unknown.
    pub fn text(&self, name: &str) -> Option<String> {
        self.str(name).map(str::to_owned)
    }

    /// Like [`JobFileBlock::text`], without a copy.
    pub fn str(&self, name: &str) -> Option<&str> {
        self.attribute(name)
            .map_or(Some(""), |attribute| attribute.text.as_deref())
    }

    /// Returns an integer.
    pub fn int(&self, name: &str, default: i64) -> Option<i64> {
        self.value(name, default, |value| match value {
            hcl::Value::Number(number) => number.as_i64(),
            hcl::Value::String(text) => text.trim().parse().ok(),
            _ => None,
        })
    }

    /// Returns a boolean; false if it is missing.
    pub fn bool(&self, name: &str) -> Option<bool> {
        self.value(name, false, |value| text_of(value).ok()?.parse().ok())
    }

    /// Returns a duration, which may be a text or a number of nanoseconds.
    pub fn duration(&self, name: &str, default: Nanos) -> Option<Nanos> {
        self.value(name, default, |value| match value {
            hcl::Value::Number(number) => number.as_i64(),
            other => duration::parse(&text_of(other).ok()?).ok(),
        })
    }

    /// Returns a list of texts.
    pub fn texts(&self, name: &str) -> Option<Vec<String>> {
        self.value(name, Vec::new(), |value| {
            let list = value.as_array()?.iter();
            list.map(|element| text_of(element).ok()).collect()
        })
    }

    /// Returns a map of texts, which may be a block or an attribute. Unknown values are omitted.
    pub fn map(&self, name: &str) -> BTreeMap<String, String> {
        let from_attribute = self
            .attribute(name)
            .and_then(|attribute| attribute.value.as_ref());
        let from_attribute = from_attribute.and_then(hcl::Value::as_object).into_iter();
        let from_attribute = from_attribute
            .flatten()
            .filter_map(|(key, value)| Some((key.clone(), text_of(value).ok()?)));
        let from_blocks = self.blocks(name).flat_map(|block| &block.attributes);
        let from_blocks = from_blocks
            .filter_map(|attribute| Some((attribute.name.clone(), attribute.text.clone()?)));
        from_attribute.chain(from_blocks).collect()
    }
}
