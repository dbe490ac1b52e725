//! What is known without running a script: variables that have one value, and conditions that only use these.

use std::collections::{BTreeMap, BTreeSet};

use super::syntax::{Link, List, SyntaxNode};
use super::tokens::{Piece, Word};

/// Longer values count as unknown, because each assignment can double the length.
const VALUE_MAX: usize = 1024;

#[derive(Default)]
pub(super) struct Variables {
    /// `None` for one that has several values in the script, or an unknown one.
    pub values: BTreeMap<String, Option<String>>,
    /// Those that are certainly set at the current command.
    pub certain: BTreeSet<String>,
    /// Those of loops over several values. They are only known as a whole word.
    pub lists: BTreeSet<String>,
}

/// Returns the name in `$NAME` and `${NAME}`. For other expansions, the result is the name of no variable.
fn name_in(expansion: &str) -> &str {
    expansion.trim_start_matches('$').trim_matches(['{', '}'])
}

impl Variables {
    pub fn assign(&mut self, name: &str, value: Option<&str>) {
        let value =
            value.filter(|value| value.len() <= VALUE_MAX && !value.contains(['$', '`', '(', '<']));
        let known = self
            .values
            .entry(name.to_owned())
            .or_insert(value.map(str::to_owned));
        if known.as_deref() != value {
            *known = None;
        }
    }

    pub fn value_of(&self, expansion: &str) -> Option<&str> {
        self.values.get(name_in(expansion))?.as_deref()
    }

    /// Returns a word without quotes. What is unknown stays as it is written.
    pub fn expand(&self, word: &Word) -> String {
        let pieces = word.pieces.iter().map(|piece| match piece {
            Piece::Literal(text) => text.as_str(),
            Piece::Expansion(text) if self.lists.contains(name_in(text)) => text,
            Piece::Expansion(text) => self.value_of(text).unwrap_or(text),
        });
        pieces.collect()
    }

    /// Returns the value of a word, unless it is unknown or a pattern.
    fn constant(&self, word: &Word) -> Option<String> {
        for piece in &word.pieces {
            if let Piece::Expansion(text) = piece {
                self.value_of(text)?;
                self.certain.get(name_in(text))?;
            }
        }
        let text = self.expand(word);
        let is_pattern =
            text.contains(['*', '?', '{']) || (text.contains('[') && text.contains(']'));
        if is_pattern { None } else { Some(text) }
    }

    /// Returns whether an arm of a `case` matches; `None` if that is unknown.
    pub fn matches(&self, value: &Word, patterns: &[Word]) -> Option<bool> {
        let mut result = Some(false);
        for pattern in patterns {
            if !pattern.is_quoted && pattern.text() == "*" {
                return Some(true);
            }
            let both = self.constant(value).zip(self.constant(pattern));
            result = or(result, both.map(|(value, pattern)| value == pattern));
        }
        result
    }

    /// Returns whether a condition holds; `None` if that is unknown.
    pub fn truth(&self, condition: &List) -> Option<bool> {
        let mut result = Some(true);
        for link in condition.chains.last().into_iter().flatten() {
            result = self.truth_after(result, link);
        }
        result
    }

    pub fn truth_after(&self, before: Option<bool>, link: &Link) -> Option<bool> {
        let own = self
            .succeeds(link)
            .map(|succeeds| succeeds != link.is_negated);
        if link.follows_or {
            or(before, own)
        } else {
            not(or(not(before), not(own)))
        }
    }

    fn succeeds(&self, link: &Link) -> Option<bool> {
        let [stage] = link.stages.as_slice() else {
            return None;
        };
        let SyntaxNode::Simple(words) = &stage.node else {
            return None;
        };
        if !stage.redirects.is_empty() {
            return None;
        }
        let words: Vec<String> = words
            .iter()
            .map(|word| self.constant(word))
            .collect::<Option<_>>()?;
        match words
            .iter()
            .map(String::as_str)
            .collect::<Vec<_>>()
            .as_slice()
        {
            ["true" | ":"] => Some(true),
            ["false"] => Some(false),
            ["[", test @ .., "]"] | ["[[" | "test", test @ ..] => holds(test),
            _ => None,
        }
    }
}

fn holds(test: &[&str]) -> Option<bool> {
    let number = |word: &str| word.parse::<i64>().ok();
    Some(match test {
        [left, "=" | "==", right] => left == right,
        [left, "!=", right] => left != right,
        [left, "-eq", right] => number(left)? == number(right)?,
        [left, "-ne", right] => number(left)? != number(right)?,
        [left, "-gt", right] => number(left)? > number(right)?,
        [left, "-lt", right] => number(left)? < number(right)?,
        ["-n", word] => !word.is_empty(),
        ["-z", word] => word.is_empty(),
        _ => return None,
    })
}

pub(super) fn or(left: Option<bool>, right: Option<bool>) -> Option<bool> {
    if left == Some(true) || right == Some(true) {
        Some(true)
    } else {
        left.and(right)
    }
}

fn not(value: Option<bool>) -> Option<bool> {
    value.map(|value| !value)
}
