//! What the simulated agent and the harness both need to read an agent's configuration.

pub mod hcl;
pub mod keys;
pub mod values;

/// The keys of a block in the files that belong to one of Nomad's types. The code that reads this JSON
/// has a separate, smaller table. If both used the same one, tests could not find wrong names.
pub struct Part<F: 'static> {
    /// The path of the block; empty for the top level.
    pub key: &'static str,
    /// The position in `config` of the response, as a JSON pointer.
    pub place: &'static str,
    /// The key in the block, the name of the field, and its format.
    pub rows: &'static [(&'static str, &'static str, F)],
}

impl<F: Copy> Part<F> {
    /// Returns the full path of each key, its full position, and its format.
    pub fn rows(&self) -> impl Iterator<Item = (String, String, F)> {
        self.rows.iter().map(|(key, field, form)| {
            let dot = if self.key.is_empty() { "" } else { "." };
            let key = format!("{}{dot}{key}", self.key);
            (key, format!("{}/{field}", self.place), *form)
        })
    }
}
