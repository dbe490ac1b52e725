//! Finds the values that came into a job from outside: what it has after rendering, and the user's files lack.

use std::collections::HashSet;
use std::ops::Range;

use rehearse_nomad::secrets::RunSecrets;
use serde_json::Value;

/// A job, or the text of one that cannot be parsed, beside the files that it was made of.
pub(super) struct RenderedJob<'j> {
    /// The user's files.
    pub(super) written: &'j str,
    /// What the command has made of them.
    pub(super) rendered: &'j str,
    pub(super) parsed: Option<Value>,
}

impl RenderedJob<'_> {
    /// Returns the values that were put into it. Those of `environment` are known exactly. Of others, the beginning and
    /// the end are only known up to a word.
    pub(super) fn values_from_outside(&self, environment: &[String]) -> RunSecrets {
        let mut secrets = RunSecrets::default();
        let escaped = escaped_strings(self.rendered);
        for value in environment {
            let is_put_into = |text: &str| {
                let mut lines = value.lines().map(str::trim);
                lines.any(|line| text.contains(line) && !self.written.contains(line))
            };
            if is_put_into(self.rendered) {
                secrets.add(value);
            }
            for (spelling, text) in &escaped {
                if text == value && is_put_into(text) {
                    secrets.add(value);
                    secrets.add(spelling);
                }
            }
        }

        let written = HashSet::<&str>::from_iter(words(self.written).map(|(word, _)| word));
        let mut new = HashSet::<&str>::from_iter(words(self.rendered).map(|(word, _)| word));
        new.retain(|word| !written.contains(word));
        // Only the values of a job count: a template may get its keywords from another one.
        let texts = match &self.parsed {
            Some(job) => texts_in(job),
            None => vec![self.rendered.to_owned()],
        };
        for part in texts.iter().flat_map(|text| text.split(['\n', '"'])) {
            add_new_parts(&mut secrets, part, &new, self.parsed.is_none());
        }
        secrets
    }
}

/// Adds each sequence of new words in a line, and the words themselves. Of a sentence, the ordinary words stay, because
/// our messages have them, too. But a parser may quote any word of a file that it rejects.
fn add_new_parts(secrets: &mut RunSecrets, line: &str, new: &HashSet<&str>, is_rejected: bool) {
    let all = Vec::from_iter(words(line));
    for sequence in all.split(|(word, _)| !new.contains(word)) {
        let (Some((_, first)), Some((_, last))) = (sequence.first(), sequence.last()) else {
            continue;
        };
        let whole = &line[first.start..last.end];
        secrets.add(whole);
        let parts = whole
            .split_whitespace()
            .chain(sequence.iter().map(|(word, _)| *word));
        for part in parts {
            if is_rejected || !part.chars().all(|letter| letter.is_ascii_lowercase()) {
                secrets.add(part);
            }
        }
    }
}

/// Returns the JSON strings with escapes in a text, as they are written and as they are read. Each template engine has
/// its own choice of escapes.
fn escaped_strings(text: &str) -> Vec<(&str, String)> {
    let strings = regex::regex!(r#""((?:[^"\\\n]|\\.)*)""#).captures_iter(text);
    strings
        .map(|found| found.extract())
        .filter(|(_, [inside])| inside.contains('\\'))
        .filter_map(|(whole, [inside])| Some((inside, serde_json::from_str(whole).ok()?)))
        .collect()
}

fn words(text: &str) -> impl Iterator<Item = (&str, Range<usize>)> {
    let found = regex::regex!(r"\w+").find_iter(text);
    found.map(|word| (word.as_str(), word.range()))
}

fn texts_in(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) => vec![text.clone()],
        Value::Number(number) => vec![number.to_string()],
        Value::Array(items) => items.iter().flat_map(texts_in).collect(),
        Value::Object(members) => members.values().flat_map(texts_in).collect(),
        Value::Null | Value::Bool(_) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_the_file_lacks_is_hidden_but_not_a_keyword_or_a_word_of_a_sentence() {
        let job = RenderedJob {
            written: r#"url = "db://$LOGIN@database/shop" args = "-p$PIN" about = "$TEXT""#,
            rendered: r#"constraint {} url = "db://robot:Open.Sesame42@database/shop" args = "-pa!b?c#d" about = "the service failed""#,
            parsed: Some(json!([
                "db://robot:Open.Sesame42@database/shop",
                "-pa!b?c#d",
                "the service failed",
                "restart",
            ])),
        };
        let secrets = job.values_from_outside(&["a!b?c#d".to_owned(), "database".to_owned()]);
        for (text, shown) in [
            (
                "db://robot:Open.Sesame42@database",
                "db://(secret)@database",
            ),
            ("Sesame42, a!b?c#d", "(secret), (secret)"),
            ("the service failed", "(secret)"),
            ("constraint service restart", "constraint service restart"),
        ] {
            assert_eq!(secrets.hidden(text), shown);
        }
    }

    #[test]
    fn a_value_that_the_template_has_escaped_is_hidden_with_and_without_its_escapes() {
        let value = "it's <pass> & wörd";
        let spelling = r"it\u0027s \u003cpass\u003e \u0026 w\u00f6rd";
        let job = RenderedJob {
            written: "pass = {{ word | tojson }}",
            rendered: &format!(r#"pass = "{spelling}""#),
            parsed: Some(json!([value])),
        };
        let secrets = job.values_from_outside(&[value.to_owned()]);
        let text = format!("{value}, {spelling}");
        assert_eq!(secrets.hidden(&text), "(secret), (secret)");
    }
}
