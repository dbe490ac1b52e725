//! The values that a run must never print or write.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::spelling::snake_case;
use crate::target::Target;

/// Shorter values would be found in harmless texts.
const LENGTH_MIN: usize = 6;
/// Usual values, which reports need and anybody could guess.
const ORDINARY: &str =
    "default enabled disabled warning production staging development localhost 127.0.0.1 0.0.0.0";
/// Is shown in place of a secret.
pub const MASK: &str = "(secret)";

/// The secrets of a run.
#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
pub struct RunSecrets {
    /// The longest first, because one may contain another.
    values: BTreeSet<(Reverse<usize>, String)>,
    /// What reports show anyway, such as the name of a job. No part of it is a secret.
    public: BTreeSet<String>,
}

impl RunSecrets {
    /// Adds a value. Its lines, its quoted parts and the password of an address are also found alone, and all of them
    /// with the escapes of a quoted text.
    pub fn add(&mut self, value: &str) {
        let quoted = value.split('"').skip(1).step_by(2);
        let parts = value.lines().chain(quoted).chain(password_in(value));
        for line in parts.map(str::trim).filter(|line| line.len() >= LENGTH_MIN) {
            let escaped = line.replace('\\', "\\\\").replace('"', "\\\"");
            for text in [line.to_owned(), escaped] {
                self.values.insert((Reverse(text.len()), text));
            }
        }
    }

    pub fn add_public(&mut self, name: &str) {
        self.public.insert(name.to_owned());
    }

    pub fn add_all(&mut self, other: &Self) {
        self.public.extend(other.public.iter().cloned());
        self.values.extend(other.values.iter().cloned());
    }

    /// Returns these secrets together with those of the cluster.
    #[must_use]
    pub fn with_tokens_of(&self, target: &dyn Target) -> Self {
        let mut secrets = self.clone();
        for agent in target.agents() {
            secrets.add_public(&agent.name.0);
            if let Some(token) = target.api(&agent.name).token() {
                secrets.add(token.secret());
            }
        }
        for companion in target.companions() {
            secrets.add(companion.token.secret());
        }
        secrets
    }

    fn is_public(&self, value: &str) -> bool {
        ORDINARY.split(' ').any(|word| word == value)
            || self.public.iter().any(|name| name.contains(value))
    }

    pub fn are_in(&self, text: &str) -> bool {
        let mut values = self.values.iter();
        values.any(|(_, secret)| text.contains(secret) && !self.is_public(secret))
    }

    /// Replaces each secret in a text.
    pub fn hide(&self, text: &mut String) {
        for (_, secret) in &self.values {
            if text.contains(secret) && !self.is_public(secret) {
                // The value may be `secret` itself.
                let parts = text.split(MASK).map(|part| part.replace(secret, MASK));
                *text = parts.collect::<Vec<_>>().join(MASK);
            }
        }
    }
}

/// Returns whether a field or a variable with this name may hold a secret, so that its value must not be shown.
pub fn is_secret_name(name: &str) -> bool {
    const ANYWHERE: &[&str] = &[
        "apikey",
        "credential",
        "licence",
        "license",
        "passphrase",
        "passw",
        "secret",
        "token",
    ];
    const WORDS: &[&str] = &["auth", "key", "keys"];
    const ENDINGS: &[&str] = &[
        "auth",
        "authorization",
        "cookie",
        "encrypt",
        "key",
        "pass",
        "pwd",
        "secret_id",
    ];
    /// The place, the name or the lifetime of a secret is not secret.
    const ABOUT_A_SECRET: &[&str] = &[
        "arn",
        "arns",
        "dir",
        "enabled",
        "file",
        "helper",
        "id",
        "ids",
        "interval",
        "length",
        "method",
        "name",
        "names",
        "path",
        "prefix",
        "threshold",
        "ttl",
        "version",
    ];
    let name = snake_case(name);
    let mut words = name.split(|letter: char| !letter.is_alphabetic());
    let last_word = name.rsplit('_').next().unwrap_or_default();
    // Capital letters in the middle of a word must not hide it.
    let letters = name.replace('_', "");
    let mentions_secret = ANYWHERE.iter().any(|part| letters.contains(part))
        || words.any(|word| WORDS.contains(&word));
    ENDINGS.iter().any(|ending| name.ends_with(ending))
        || mentions_secret && !ABOUT_A_SECRET.contains(&last_word)
}

/// Returns the password of an address such as `postgres://app:PASSWORD@db/shop`.
pub fn password_in(text: &str) -> Option<&str> {
    let authority = text.split_once("://")?.1.split(['/', ' ']).next()?;
    Some(authority.rsplit_once('@')?.0.split_once(':')?.1)
}

/// Returns whether a text looks as if it held a secret, whatever its own name is.
pub(crate) fn may_contain_secret(text: &str) -> bool {
    let lower_case = text.to_lowercase();
    lower_case.contains("bearer ")
        || lower_case.contains("private key")
        || text.split_whitespace().any(may_be_address_with_login)
        || names_secret_part(text)
}

fn may_be_address_with_login(word: &str) -> bool {
    match word.split_once('@') {
        Some((before, after)) => before.contains(':') && !after.starts_with("sha256:"),
        None => word.contains("://") && word.contains('?'),
    }
}

/// Returns whether a text has a part such as `--token`, `password=` or `"api_key":`.
fn names_secret_part(text: &str) -> bool {
    let ends_name = |letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter);
    let options = text.split(ends_name).filter(|word| word.starts_with('-'));
    let assigned = text.split_inclusive(['=', ':']).filter_map(|piece| {
        let before = piece.strip_suffix(['=', ':'])?;
        before.trim_end_matches(ends_name).rsplit(ends_name).next()
    });
    options.chain(assigned).any(is_secret_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_recognised_in_any_spelling_of_its_name() {
        for name in [
            "api_key",
            "APIKey",
            "x-api-key",
            "key2",
            "SecretID",
            "dbPassWord",
            "PGPASS",
            "auth_header",
            "LicenseEnv",
        ] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in [
            "author",
            "keyspace",
            "key_name",
            "TokenTTL",
            "RootKeyGCInterval",
            "tls.key_file",
        ] {
            assert!(!is_secret_name(name), "{name}");
        }
    }

    #[test]
    fn names_and_ordinary_values_stay_and_hiding_twice_changes_nothing() {
        let mut secrets = RunSecrets::default();
        for value in ["1", "true", "default", "shopfront", "secret"] {
            secrets.add(value);
        }
        secrets.add_public("shopfront-web");
        let mut text = "1 true default shopfront secret".to_owned();
        secrets.hide(&mut text);
        secrets.hide(&mut text);
        assert_eq!(text, "1 true default shopfront (secret)");
    }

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
