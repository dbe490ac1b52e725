//! Splits HCL 1 into tokens, for the agents' configuration and for old job files.

use rehearse_hcl::text::block_comment_length;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Token<'a> {
    /// A name, a number or a boolean.
    Word(&'a str),
    /// What stands between quotes, with its escapes.
    Text(&'a str),
    /// `mark` is all that follows `<<` in its line.
    Heredoc {
        mark: &'a str,
        lines: &'a str,
    },
    /// Any other character.
    Sign(char),
    /// Why the rest of the file cannot be read.
    Invalid(&'static str),
    End,
}

/// The tokens of a text that are not read yet, without white space and comments.
#[derive(Clone)]
pub(crate) struct Tokens<'a> {
    /// Begins with the next token.
    pub(crate) rest: &'a str,
    /// The line of the next token, from 1.
    pub(crate) line: usize,
    /// Its column in characters, from 1.
    pub(crate) column: usize,
}

impl<'a> Tokens<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let mut tokens = Self {
            rest: text,
            line: 1,
            column: 1,
        };
        tokens.advance(0);
        tokens
    }

    pub(crate) fn peek(&self) -> Token<'a> {
        first_token(self.rest).0
    }

    pub(crate) fn take(&mut self) -> Token<'a> {
        let (token, length) = first_token(self.rest);
        self.advance(length);
        token
    }

    /// Takes the next token if it is this sign.
    pub(crate) fn skip(&mut self, sign: char) -> bool {
        let is_next = self.peek() == Token::Sign(sign);
        if is_next {
            self.take();
        }
        is_next
    }

    /// Goes to the first token after so many bytes.
    fn advance(&mut self, length: usize) {
        let mut rest = self.rest[length..].trim_start();
        while let Some(length) = comment_length(rest) {
            rest = rest[length..].trim_start();
        }
        for c in self.rest[..self.rest.len() - rest.len()].chars() {
            self.line += usize::from(c == '\n');
            self.column = if c == '\n' { 1 } else { self.column + 1 };
        }
        self.rest = rest;
    }
}

fn comment_length(text: &str) -> Option<usize> {
    if text.starts_with('#') || text.starts_with("//") {
        return Some(text.find('\n').unwrap_or(text.len()));
    }
    block_comment_length(text)
}

/// Returns a token and its length in bytes.
fn first_token(text: &str) -> (Token<'_>, usize) {
    let invalid = |why| (Token::Invalid(why), text.len());
    match text.chars().next() {
        None => (Token::End, 0),
        Some('"') => quoted(text).unwrap_or(invalid("text is not closed by `\"`")),
        Some('<') if text.starts_with("<<") => {
            heredoc(text).unwrap_or(invalid("text is not closed by the word after `<<`"))
        }
        Some('/') if text.starts_with("/*") => invalid("comment is not closed"),
        Some(c) if is_in_word(c) => {
            let length = text.find(|c| !is_in_word(c)).unwrap_or(text.len());
            (Token::Word(&text[..length]), length)
        }
        Some(c) => (Token::Sign(c), c.len_utf8()),
    }
}

pub(crate) fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '+')
}

/// Quotes inside of `${...}` do not end the text.
fn quoted(text: &str) -> Option<(Token<'_>, usize)> {
    let mut depth = 0_usize;
    let mut chars = text.char_indices().skip(1);
    loop {
        match chars.next()? {
            (at, '"') if depth == 0 => return Some((Token::Text(&text[1..at]), at + 1)),
            (_, '\n') => return None,
            (_, '\\') => _ = chars.next(),
            (at, '{') if text[..at].ends_with('$') => depth += 1,
            (_, '}') => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
}

fn heredoc(text: &str) -> Option<(Token<'_>, usize)> {
    let begin = text.find('\n')? + 1;
    let mark = text[2..begin].trim_end_matches(['\r', '\n']);
    let name = mark.trim().trim_start_matches('-');
    let mut end = begin;
    for line in text[begin..].split_inclusive('\n') {
        if line.trim() == name && !name.is_empty() {
            let lines = &text[begin..end];
            return Some((Token::Heredoc { mark, lines }, end + line.len()));
        }
        end += line.len();
    }
    None
}
