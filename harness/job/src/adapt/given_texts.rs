//! Tells which texts of a job come from the user, and which from the placeholder of a variable. The user's are those
//! that the file has when it is evaluated without placeholders. So a value is followed through locals and functions.

use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::JobFileBlock;
use serde_json::Value;

#[derive(Debug, Default)]
pub(super) struct JobOrigins {
    pub(super) given: GivenTexts,
    /// Also has the texts in which only a version is made up.
    pub(super) given_with_tags: GivenTexts,
}

/// The known texts of a job, each with the name of its attribute or key. `None` if no variable is made up.
#[derive(Default)]
pub(super) struct GivenTexts(Option<BTreeSet<(String, String)>>);

impl std::fmt::Debug for GivenTexts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The texts may be secrets.
        f.debug_struct("GivenTexts").finish_non_exhaustive()
    }
}

impl GivenTexts {
    pub(super) fn of(file: &JobFileBlock) -> Self {
        let mut texts = BTreeSet::new();
        let mut open = Vec::from_iter(file.block("job"));
        while let Some(block) = open.pop() {
            for (name, value) in block.attribute_values() {
                let value = serde_json::to_value(value).unwrap_or_default();
                texts.extend(named_texts(name, &value));
            }
            open.extend(block.blocks_by_type().flatten());
        }
        Self(Some(texts))
    }

    pub(super) fn has(&self, name: &str, text: &str) -> bool {
        let key = (name.to_owned(), text.to_owned());
        self.0.as_ref().is_none_or(|texts| texts.contains(&key))
    }
}

/// Returns the texts in a value, each with the name of the innermost key. Nomad turns numbers and booleans into texts.
pub(super) fn named_texts(name: &str, value: &Value) -> Vec<(String, String)> {
    match value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![(name.to_owned(), text.clone())],
        Value::Bool(_) | Value::Number(_) => vec![(name.to_owned(), value.to_string())],
        Value::Array(items) => items
            .iter()
            .flat_map(|item| named_texts(name, item))
            .collect(),
        Value::Object(fields) => {
            let fields = fields.iter();
            fields
                .flat_map(|(name, field)| named_texts(name, field))
                .collect()
        }
    }
}
