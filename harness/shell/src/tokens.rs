//! The tokens of a script: words with their quotes and expansions, comments, and here-documents.

use regex::regex;

use super::syntax::{List, Mistake, Parser};

const SEPARATORS: [char; 11] = [' ', '\r', '\t', '\n', ';', '&', '|', '(', ')', '<', '>'];

#[derive(Default)]
pub(super) struct Word {
    pub pieces: Vec<Piece>,
    pub is_quoted: bool,
    /// The commands in `$(...)`, `<(...)` and backticks.
    pub substitutions: Vec<List>,
}

pub(super) enum Piece {
    /// Without its quotes.
    Literal(String),
    /// What the shell or Terraform replaces, as it is written.
    Expansion(String),
}

impl Word {
    fn of(piece: Piece) -> Self {
        Self {
            pieces: vec![piece],
            ..Self::default()
        }
    }

    /// Returns it without quotes. Nothing is expanded.
    pub fn text(&self) -> String {
        self.pieces
            .iter()
            .map(|(Piece::Literal(text) | Piece::Expansion(text))| text.as_str())
            .collect()
    }

    fn push(&mut self, more: &str) {
        match self.pieces.last_mut() {
            Some(Piece::Literal(text)) => text.push_str(more),
            _ => self.pieces.push(Piece::Literal(more.to_owned())),
        }
    }
}

fn unknown_at(text: &str) -> Option<&str> {
    // What Terraform does not know yet: `<aws_instance.a.id>`, `<join(",", a)>`, but not `<input >output`.
    let unknown = regex!(r"^<[A-Za-z_][^\s<>]*(?:(?:\(| [?=!+*])[^<>\n]*[^\s<>])?>");
    if !text.starts_with('<') {
        return None;
    }
    Some(unknown.find(text)?.as_str())
}

pub(super) fn ends_word(rest: &str) -> bool {
    rest.is_empty()
        || (rest.starts_with(SEPARATORS)
            && !rest.starts_with("<(")
            && !rest.starts_with(">(")
            && unknown_at(rest).is_none())
}

pub(super) fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

impl<'a> Parser<'a> {
    pub fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    pub fn take(&mut self, text: &str) -> bool {
        self.take_any(&[text]).is_some()
    }

    pub fn take_any<'t>(&mut self, texts: &[&'t str]) -> Option<&'t str> {
        let text = texts.iter().find(|text| self.rest().starts_with(**text))?;
        self.at += text.len();
        Some(text)
    }

    fn take_bytes(&mut self, length: usize) -> &'a str {
        let taken = &self.rest()[..length];
        self.at += length;
        taken
    }

    fn take_char(&mut self) -> &'a str {
        self.take_bytes(self.rest().chars().next().map_or(0, char::len_utf8))
    }

    fn take_until(&mut self, is_end: impl Fn(char) -> bool) -> &'a str {
        self.take_bytes(self.rest().find(is_end).unwrap_or(self.rest().len()))
    }

    fn is_before(&self, end: char) -> bool {
        !self.rest().is_empty() && !self.rest().starts_with(end)
    }

    pub fn is_at_keyword(&self, word: &str) -> bool {
        self.rest()
            .strip_prefix(word)
            .is_some_and(|rest| ends_word(rest.trim_start_matches("\\\n")))
    }

    pub fn keyword(&mut self, word: &str) -> bool {
        self.skip_blanks();
        self.is_at_keyword(word) && self.take(word)
    }

    pub fn skip_blanks(&mut self) {
        while self.take_any(&[" ", "\r", "\t", "\\\n"]).is_some() {}
        if self.rest().starts_with('#') {
            let start = self.at;
            self.take_until(|c| c == '\n');
            self.comments.push(start..self.at);
        }
    }

    pub fn skip_lines(&mut self) {
        self.skip_blanks();
        while self.take("\n") {
            while self.documents_read < self.documents.len() {
                self.read_document();
            }
            self.skip_blanks();
        }
    }

    fn read_document(&mut self) {
        let mut document = std::mem::take(&mut self.documents[self.documents_read]);
        let start = self.at;
        loop {
            if self.rest().is_empty() {
                self.fail(start - 1, Mistake::Missing(document.marker.clone()));
                break;
            }
            let mut line = self.take_until(|c| c == '\n').trim_end_matches('\r');
            self.take("\n");
            if document.strips_tabs {
                line = line.trim_start_matches('\t');
            }
            if line == document.marker {
                break;
            }
            document.content.extend([line, "\n"]);
        }
        document.span = start..self.at;
        self.documents[self.documents_read] = document;
        self.documents_read += 1;
    }

    pub fn words(&mut self) -> Vec<Word> {
        std::iter::from_fn(|| self.word()).collect()
    }

    pub fn word(&mut self) -> Option<Word> {
        self.skip_blanks();
        if ends_word(self.rest()) {
            return None;
        }
        let mut word = Word::default();
        while !ends_word(self.rest()) {
            let start = self.at;
            if self.take_any(&["<(", ">("]).is_some() {
                word.substitutions.push(self.list_until(")"));
            } else if self
                .take_any(&["=(", "@(", "!(", "+(", "*(", "?("])
                .is_some()
            {
                self.deeper(|parser| parser.array_or_pattern(&mut word));
            } else {
                self.piece(&mut word);
                continue;
            }
            word.pieces.push(self.expansion_from(start));
        }
        Some(word)
    }

    fn expansion_from(&self, start: usize) -> Piece {
        Piece::Expansion(self.text[start..self.at].to_owned())
    }

    fn array_or_pattern(&mut self, word: &mut Word) {
        let start = self.at;
        self.skip_lines();
        while self.is_before(')') {
            if let Some(element) = self.word() {
                word.substitutions.extend(element.substitutions);
            } else if self.take("(") {
                self.deeper(|parser| parser.array_or_pattern(word));
            } else {
                self.take_char();
            }
            self.skip_lines();
        }
        self.expect(")", start);
    }

    /// Reads a quoted text, an expansion or a character.
    fn piece(&mut self, word: &mut Word) {
        let start = self.at;
        match self.take_any(&["\\\n", "\\", "'", "$'", "\""]) {
            None => return self.expansion_or_char(word),
            Some("\\\n") => return,
            Some("\\") => word.push(self.take_char()),
            Some("'") => {
                let text = self.take_until(|c| c == '\'');
                if text
                    .match_indices('<')
                    .any(|(at, _)| unknown_at(&text[at..]).is_some())
                {
                    word.pieces.push(Piece::Expansion(text.to_owned()));
                } else {
                    word.push(text);
                }
                self.expect("'", start);
            }
            Some("$'") => {
                self.skip_escaped_until('\'');
                self.expect("'", start);
                word.pieces.push(self.expansion_from(start));
            }
            Some(_) => self.double_quoted(word),
        }
        word.is_quoted = true;
    }

    fn skip_escaped_until(&mut self, end: char) {
        while self.is_before(end) {
            self.take("\\");
            self.take_char();
        }
    }

    fn double_quoted(&mut self, word: &mut Word) {
        let start = self.at;
        while self.is_before('"') {
            if let Some(escaped) = self.take_any(&["\\\"", "\\\\", "\\$", "\\`"]) {
                word.push(&escaped[1..]);
            } else if unknown_at(self.rest()).is_some_and(|text| text.matches('"').count() % 2 == 1)
            {
                word.push(self.take_char());
            } else if !self.take("\\\n") {
                self.expansion_or_char(word);
            }
        }
        self.expect("\"", start);
    }

    fn expansion_or_char(&mut self, word: &mut Word) {
        let start = self.at;
        if let Some(unknown) = unknown_at(self.rest()) {
            self.take(unknown);
        } else if self.take("`") {
            word.substitutions.push(self.backticks());
        } else if !self.take("$") {
            return word.push(self.take_char());
        } else if self.rest().starts_with("((") {
            self.arithmetic();
        } else if self.take("(") {
            word.substitutions.push(self.list_until(")"));
        } else if self.take("{") {
            let mut inner = Word::default();
            while self.is_before('}') {
                self.deeper(|parser| parser.piece(&mut inner));
            }
            self.expect("}", start);
            word.substitutions.extend(inner.substitutions);
        } else if self.take("[") {
            self.take_until(|c| c == ']');
        } else if !self.take("$") {
            self.take_until(|c| !is_in_name(c));
        }
        word.pieces.push(self.expansion_from(start));
    }

    /// A mistake between backticks does not end the script.
    fn backticks(&mut self) -> List {
        let (text, start, mistake) = (self.text, self.at, self.mistake.take());
        self.skip_escaped_until('`');
        (self.text, self.at) = (&text[..self.at], start);
        let list = self.script();
        (self.text, self.mistake) = (text, mistake);
        self.expect("`", start);
        list
    }

    /// Reads `((...))`.
    pub fn arithmetic(&mut self) -> Word {
        let start = self.at;
        self.expect("((", start);
        let mut open = 2_usize;
        while open > 0 {
            self.take_until(|c| c == '(' || c == ')');
            if self.take("(") {
                open += 1;
            } else {
                self.expect(")", start);
                open -= 1;
            }
        }
        Word::of(self.expansion_from(start))
    }

    /// Reads `[[ ... ]]`, in which operators are words.
    pub fn test_words(&mut self) -> Vec<Word> {
        let start = self.at;
        let mut words = Vec::new();
        while !self.rest().is_empty() && !self.is_at_keyword("]]") {
            if let Some(word) = self.word() {
                words.push(word);
            } else {
                let operator = self
                    .take_any(&["&&", "||"])
                    .unwrap_or_else(|| self.take_char());
                words.push(Word::of(Piece::Literal(operator.to_owned())));
                // In a regular expression, it begins no comment.
                self.take("#");
            }
            self.skip_lines();
        }
        self.expect("]]", start);
        words
    }
}
