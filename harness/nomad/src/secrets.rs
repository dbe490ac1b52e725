//! The values that a run must never print or write.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::target::Target;

/// Shorter values would be found in harmless texts.
const LENGTH_MIN: usize = 6;

/// The secrets of a run.
#[derive(Clone, Default)]
pub struct RunSecrets {
    /// The longest first, because one may contain another.
    values: BTreeSet<(Reverse<usize>, String)>,
}

impl RunSecrets {
    /// Adds a value. Each of its lines is also found alone, and with the escapes of a quoted text.
    pub fn add(&mut self, value: &str) {
        for line in value
            .lines()
            .map(str::trim)
            .filter(|line| line.len() >= LENGTH_MIN)
        {
            let escaped = line.replace('\\', "\\\\").replace('"', "\\\"");
            for text in [line.to_owned(), escaped] {
                self.values.insert((Reverse(text.len()), text));
            }
        }
    }

    pub fn add_all(&mut self, other: &Self) {
        self.values.extend(other.values.iter().cloned());
    }

    /// Returns these secrets together with those of the cluster.
    #[must_use]
    pub fn with_tokens_of(&self, target: &dyn Target) -> Self {
        let mut secrets = self.clone();
        for agent in target.agents() {
            if let Some(token) = target.api(&agent.name).token() {
                secrets.add(token.secret());
            }
        }
        for companion in target.companions() {
            secrets.add(companion.token.secret());
        }
        secrets
    }

    /// Replaces each secret in a text.
    pub fn hide(&self, text: &mut String) {
        for (_, secret) in &self.values {
            if text.contains(secret) {
                *text = text.replace(secret, "(secret)");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_left_of_a_secret_that_contains_another_or_is_quoted() {
        let mut secrets = RunSecrets::default();
        for value in [
            "Sesame",
            "OpenSesame42",
            "say \"friend\"\r\nand enter",
            "web",
        ] {
            secrets.add(value);
        }
        let mut text = r#"web: OpenSesame42, "say \"friend\"", and enter"#.to_owned();
        secrets.hide(&mut text);
        assert_eq!(text, r#"web: (secret), "(secret)", (secret)"#);
    }
}
