//! The values that a command must never print or write. A value is one of them because of where it came from, not
//! because of how it looks.

mod packed;
mod url;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use serde_json::Value;

pub use self::packed::decoded_base64;
pub use self::url::{password_in, with_hosts_only};
use crate::setting::SettingPath;
use crate::target::Target;

/// Shorter values would be found in harmless texts.
const LENGTH_MIN: usize = 6;
/// The same for values that are certainly secrets.
const SENSITIVE_LENGTH_MIN: usize = 4;
/// Messages cut long lines. From this length on, the beginning of a value is hidden, too.
const BEGINNING_MIN: usize = 20;
/// Usual values, which reports need and anybody could guess.
const ORDINARY: &str =
    "default enabled disabled warning production staging development localhost 127.0.0.1 0.0.0.0";
/// Is shown in place of a secret.
pub const MASK: &str = "(secret)";

/// The secrets of a run.
#[derive(Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RunSecrets {
    /// The longest first, because one may contain another.
    values: BTreeSet<(Reverse<usize>, String)>,
    /// What reports show anyway, such as the name of a job. No part of it is a secret.
    public: BTreeSet<String>,
    /// Those that are certainly secrets, however short or usual they are.
    #[serde(default)]
    sensitive: BTreeSet<String>,
    /// What is shown in place of some of the values, such as `${var.NAME}`. The others get [`MASK`].
    #[serde(default)]
    labels: BTreeMap<String, String>,
}

impl fmt::Debug for RunSecrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} secrets", self.values.len())
    }
}

impl RunSecrets {
    /// Adds a value. Its lines, its quoted parts and the password of an address are also found alone, and all of them
    /// with the escapes of a quoted text or a URL, and in base64.
    pub fn add(&mut self, value: &str) {
        for text in forms_of(value) {
            self.labels.remove(&text);
            self.values.insert((Reverse(text.len()), text));
        }
    }

    /// Like [`Self::add`], for a value that is shown as a label. The agents' settings in a report may contain it.
    pub fn add_as(&mut self, value: &str, label: &str) {
        for text in forms_of(value) {
            if self.values.insert((Reverse(text.len()), text.clone())) {
                self.labels.insert(text, label.to_owned());
            }
        }
    }

    /// Adds a value that is certainly a secret, such as that of a `sensitive` variable of Terraform. A very short one
    /// is only found as a whole text.
    pub fn add_sensitive(&mut self, value: &str) {
        for line in value.lines().map(str::trim) {
            if line.is_empty() || is_pem_boundary(line) {
                continue;
            }
            self.sensitive.insert(line.to_owned());
            self.add(line);
            if line.len() >= SENSITIVE_LENGTH_MIN {
                let texts = spellings(line).map(|text| (Reverse(text.len()), text));
                self.values.extend(texts);
            }
        }
    }

    /// Adds the login and the query of each URL in a text.
    pub fn add_urls_in(&mut self, text: &str) {
        url::secret_parts(text).for_each(|part| self.add(part));
    }

    /// Like [`Self::add_urls_in`]. Of the whole URL, only the host is shown, because its path may have a token.
    pub fn add_whole_urls_in(&mut self, text: &str) {
        self.add_urls_in(text);
        for whole in url::with_more_than_host(text) {
            self.add_as(whole.trim_end_matches('/'), &with_hosts_only(whole));
        }
    }

    /// Adds what a report does not store of an agent's setting.
    pub fn add_setting(&mut self, key: &str, value: &str) {
        if SettingPath::parse(key).is_secret() {
            self.add(value);
        }
        self.add_whole_urls_in(value);
    }

    pub fn add_settings(&mut self, settings: &BTreeMap<String, String>) {
        for (key, value) in settings {
            self.add_setting(key, value);
        }
    }

    pub fn add_public(&mut self, name: &str) {
        self.public.insert(name.to_owned());
    }

    pub fn add_all(&mut self, other: &Self) {
        self.public.extend(other.public.iter().cloned());
        for value in &other.values {
            let text = &value.1;
            match (self.values.insert(value.clone()), other.labels.get(text)) {
                (true, Some(label)) => self.labels.insert(text.clone(), label.clone()),
                (false, None) => self.labels.remove(text),
                _ => None,
            };
        }
        self.sensitive.extend(other.sensitive.iter().cloned());
    }

    /// Returns those that the agents' settings in a report must not contain. `compare` needs the others.
    pub fn for_settings(&self) -> Self {
        let mut secrets = self.clone();
        let labels = std::mem::take(&mut secrets.labels);
        secrets
            .values
            .retain(|(_, text)| !labels.contains_key(text));
        secrets
    }

    /// Returns these secrets together with those of the cluster.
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

    /// Returns whether a value is one of the names that reports show anyway.
    pub fn is_name(&self, value: &str) -> bool {
        self.public.contains(value)
    }

    fn is_public(&self, value: &str) -> bool {
        let is_usual = ORDINARY.split(' ').any(|word| word == value)
            || self.public.iter().any(|name| name.contains(value));
        is_usual && !self.sensitive.contains(value)
    }

    /// Returns whether a text is or contains a secret.
    pub fn are_in(&self, text: &str) -> bool {
        self.sensitive.contains(text) || !self.places_in(text).is_empty()
    }

    /// Returns the place of each secret in a text, and of the base64 that contains one, with what is shown there.
    fn places_in(&self, text: &str) -> Vec<(Range<usize>, &str)> {
        let mut places = self.plain_places_in(text);
        if !self.values.is_empty() {
            for (place, bytes) in decoded_base64(text) {
                let inside = String::from_utf8_lossy(&bytes);
                if !self.plain_places_in(&inside).is_empty() {
                    places.push((place, MASK));
                }
            }
        }
        places
    }

    fn plain_places_in(&self, text: &str) -> Vec<(Range<usize>, &str)> {
        let mut places = Vec::new();
        for (_, secret) in &self.values {
            let label = self.labels.get(secret);
            // A label stands for the whole value.
            let needed = match label {
                Some(_) => secret,
                None => &secret[..secret.ceil_char_boundary(BEGINNING_MIN)],
            };
            if !text.contains(needed) {
                continue;
            }
            for (start, _) in text.match_indices(needed) {
                let found = common_beginning(&text[start..], secret);
                if !self.is_public(found) {
                    let shown = label.map_or(MASK, String::as_str);
                    places.push((start..start + found.len(), shown));
                }
            }
        }
        if places.is_empty() {
            return places;
        }

        // The text may have been through here before, and a value may be `secret` itself, or the name of a variable.
        let labels = BTreeSet::from_iter(self.labels.values().map(String::as_str).chain([MASK]));
        let mut is_label = vec![false; text.len()];
        for label in labels {
            occurrences(text, label).for_each(|place| is_label[place].fill(true));
        }
        places.retain(|(place, _)| is_label[place.clone()].contains(&false));
        places
    }

    /// Replaces each secret in a text. Base64 that contains one is replaced as a whole.
    pub fn hide(&self, text: &mut String) {
        if self.sensitive.contains(text) {
            MASK.clone_into(text);
            return;
        }
        let mut places = self.places_in(text);
        if places.is_empty() {
            return;
        }

        places.sort_by_key(|(place, _)| (place.start, Reverse(place.end)));
        let mut hidden = String::new();
        let mut end = 0;
        for (place, shown) in places {
            if place.start >= end {
                hidden += &text[end..place.start];
                hidden += shown;
            }
            end = end.max(place.end);
        }
        *text = hidden + &text[end..];
    }

    /// Returns a copy of a text, in which the secrets are [replaced](Self::hide).
    pub fn hidden(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.hide(&mut text);
        text
    }

    /// Replaces each secret in all strings of a value.
    pub fn hide_in_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => self.hide(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.hide_in_json(item)),
            Value::Object(items) => items.values_mut().for_each(|item| self.hide_in_json(item)),
            _ => {}
        }
    }
}

/// Returns the texts that give a value away.
fn forms_of(value: &str) -> impl Iterator<Item = String> {
    let quoted = value.split('"').skip(1).step_by(2);
    let parts = value.lines().chain(quoted).chain(url::secret_parts(value));
    parts
        .map(str::trim)
        .filter(|part| part.len() >= LENGTH_MIN && !is_pem_boundary(part))
        .flat_map(spellings)
}

/// All keys and certificates of one kind have the same first and last lines.
fn is_pem_boundary(line: &str) -> bool {
    regex::regex!("^-----[A-Z0-9 ]+-----$").is_match(line)
}

/// Returns a line as it is, and with the escapes of a quoted text, of Go's JSON, of Python, of a shell and of a URL.
fn spellings(line: &str) -> impl Iterator<Item = String> + use<> {
    let quoted = line.replace('\\', "\\\\").replace('"', "\\\"");
    let json = quoted
        .replace('<', "\\u003c")
        .replace('>', "\\u003e")
        .replace('&', "\\u0026");
    let python = line.replace('\\', "\\\\").replace('\'', r"\'");
    let in_shell = line.replace('\'', r"'\''");
    let in_path = rehearse_hcl::percent_encode(line, b"");
    let in_query = in_path.replace("%20", "+");
    let escaped = [quoted, json, python, in_shell, in_path, in_query];
    escaped.into_iter().chain([line.to_owned()])
}

fn common_beginning<'t>(text: &'t str, other: &str) -> &'t str {
    let pairs = text.bytes().zip(other.bytes());
    let length = pairs.take_while(|(one, other)| one == other).count();
    &text[..text.floor_char_boundary(length)]
}

fn occurrences(text: &str, part: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices(part)
        .map(|(at, part)| at..at + part.len())
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn an_encoded_secret_is_hidden() {
        use base64::Engine as _;
        let base64 = |bytes: &[u8]| base64::engine::general_purpose::STANDARD.encode(bytes);

        let mut secrets = RunSecrets::default();
        secrets.add("Open&Sesame");
        let once = base64(b"pass = Open&Sesame");
        let harmless = base64(b"nothing to hide");
        let text = format!(r"Open%26Sesame Open\u0026Sesame {once} {harmless}");
        assert_eq!(
            secrets.hidden(&text),
            format!("(secret) (secret) (secret) {harmless}")
        );
    }

    #[test]
    fn a_secret_is_hidden_if_a_message_cuts_it_or_python_quotes_it() {
        let mut secrets = RunSecrets::default();
        let long = "OpenSesameÄ".repeat(30);
        secrets.add(&long);
        secrets.add(r#"it's "a\b""#);
        let text = format!(r#"key={}... 'it\'s "a\\b"' OpenSesame"#, &long[..120]);
        assert_eq!(
            secrets.hidden(&text),
            "key=(secret)... '(secret)' OpenSesame"
        );
    }

    #[test]
    fn a_key_is_hidden_also_if_it_is_written_in_one_line() {
        let key = "-----BEGIN KEY-----\nOpenSesame42\n-----END KEY-----";
        let in_one_line = key.replace('\n', " ").replace("42", "43");
        let mut secrets = RunSecrets::default();
        secrets.add(key);
        secrets.add_sensitive(&in_one_line);
        assert_eq!(secrets.hidden(key), key.replace("OpenSesame42", MASK));
        assert_eq!(secrets.hidden(&format!("{in_one_line}!")), "(secret)!");
    }

    #[test]
    fn a_label_is_shown_once_and_does_not_reach_the_settings() {
        let mut secrets = RunSecrets::default();
        secrets.add_as("gossip", "${var.gossip}");
        secrets.add_as("OpenSesame42", "${var.word}");
        secrets.add("OpenSesame42");
        let once = secrets.hidden("gossip OpenSesame42");
        assert_eq!(secrets.hidden(&once), "${var.gossip} (secret)");
        let in_settings = secrets.for_settings().hidden("gossip OpenSesame42");
        assert_eq!(in_settings, "gossip (secret)");
    }

    #[test]
    fn the_secrets_that_an_earlier_release_has_stored_are_read() {
        let stored = r#"{"values":[[12,"OpenSesame42"]],"public":["shop"]}"#;
        let secrets: RunSecrets = serde_json::from_str(stored).unwrap();
        assert_eq!(secrets.hidden("shop OpenSesame42"), "shop (secret)");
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
