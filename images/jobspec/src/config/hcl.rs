//! Parses HCL 1, the language of Nomad's agent configuration, into a tree of values.
//!
//! It differs from HCL 2 in job files: keys may be in quotes (`options { "driver.allowlist" = "x" }`),
//! which parsers for HCL 2 refuse, and there are no expressions. `a "b" { }` means `a = { b = { } }`,
//! as in HashiCorp's own decoder.

use crate::hcl1_tokens::{Token, Tokens, is_in_word};

/// The maximum nesting depth of blocks and lists. Nomad's own configuration has five levels.
const DEPTH_MAX: usize = 64;

/// Line and column, from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// Line, from 1; 0 in JSON.
    pub line: usize,
    /// Column in characters, from 1; 0 in JSON.
    pub column: usize,
}

/// The value of a key.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// A text in quotes, or between `<<MARK` and `MARK`.
    Text(String),
    /// An integer or a fraction.
    Number(f64),
    /// `true` or `false`.
    Bool(bool),
    /// `[...]`.
    List(Vec<Value>),
    /// `{...}`, with or without `=`.
    Block(Block),
}

/// Keys and values in the order of the file. Each key is unique.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Block {
    pub items: Vec<Item>,
}

/// A key and its value.
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    /// The key, without quotes.
    pub key: String,
    pub value: Value,
    /// The position of the key that sets the value.
    pub at: Position,
}

impl Block {
    /// Returns the value at a dotted path, e.g. `server.raft_boltdb`.
    pub fn get(&self, path: &str) -> Option<&Value> {
        let (key, rest) = match path.split_once('.') {
            Some((key, rest)) => (key, Some(rest)),
            None => (path, None),
        };
        let value = &self.items.iter().find(|item| item.key == key)?.value;
        match (rest, value) {
            (None, value) => Some(value),
            (Some(rest), Value::Block(inner)) => inner.get(rest),
            (Some(_), _) => None,
        }
    }

    /// Adds an item. Blocks are merged, lists are joined, and other values are replaced.
    pub(super) fn put(&mut self, item: Item) {
        let Some(old) = self.items.iter_mut().find(|old| old.key == item.key) else {
            self.items.push(item);
            return;
        };
        match (&mut old.value, item.value) {
            (Value::Block(old), Value::Block(new)) => old.merge(new),
            (Value::List(old), Value::List(new)) => {
                for value in new {
                    if !old.contains(&value) {
                        old.push(value);
                    }
                }
            }
            (value, new) => {
                *value = new;
                old.at = item.at;
            }
        }
    }

    /// Adds all items of `other`. Its values have priority.
    pub fn merge(&mut self, other: Self) {
        for item in other.items {
            self.put(item);
        }
    }
}

/// A syntax error with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    pub at: Position,
    pub problem: String,
}

/// Parses a file.
///
/// Fails if the text is not valid HCL 1.
pub fn parse(text: &str) -> Result<Block, SyntaxError> {
    let tokens = Tokens::new(text);
    Parser { tokens, depth: 0 }.items(Token::End)
}

struct Parser<'a> {
    tokens: Tokens<'a>,
    /// The current nesting depth.
    depth: usize,
}

impl Parser<'_> {
    fn at(&self) -> Position {
        let Tokens { line, column, .. } = self.tokens;
        Position { line, column }
    }

    fn error(&self, problem: impl Into<String>) -> SyntaxError {
        SyntaxError {
            at: self.at(),
            problem: problem.into(),
        }
    }

    fn unexpected(&self, wanted: &str) -> SyntaxError {
        match (self.tokens.peek(), self.tokens.rest.chars().next()) {
            (Token::Invalid(problem), _) => self.error(problem),
            (_, Some(c)) => self.error(format!("expected {wanted}, found `{c}`")),
            (_, None) => self.error(format!("expected {wanted}, found the end of the file")),
        }
    }

    /// Consumes the opening bracket, and parses what is inside.
    fn within<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, SyntaxError>,
    ) -> Result<T, SyntaxError> {
        if self.depth == DEPTH_MAX {
            return Err(self.error(format!("nested deeper than {DEPTH_MAX} brackets")));
        }
        self.tokens.take();
        self.depth += 1;
        let inner = read(self)?;
        self.depth -= 1;
        Ok(inner)
    }

    /// Parses items until `close`, which is not consumed.
    fn items(&mut self, close: Token<'_>) -> Result<Block, SyntaxError> {
        let mut block = Block::default();
        while self.tokens.peek() != close {
            block.put(self.item()?);
            while self.tokens.skip(',') {}
        }
        Ok(block)
    }

    fn item(&mut self) -> Result<Item, SyntaxError> {
        let at = self.at();
        let mut keys = vec![self.key("a key")?];
        while !self.tokens.skip('=') && self.tokens.peek() != Token::Sign('{') {
            if keys.len() == DEPTH_MAX {
                return Err(self.error(format!("a block with more than {DEPTH_MAX} labels")));
            }
            keys.push(self.key("`=` or `{`")?);
        }
        Ok(nest(keys, self.value()?, at))
    }

    fn key(&mut self, wanted: &str) -> Result<String, SyntaxError> {
        let key = match self.tokens.peek() {
            Token::Text(text) => self.quoted(text)?,
            Token::Word(word) if !word.contains('+') => word.to_owned(),
            _ => return Err(self.unexpected(wanted)),
        };
        self.tokens.take();
        Ok(key)
    }

    fn value(&mut self) -> Result<Value, SyntaxError> {
        let value = match self.tokens.peek() {
            Token::Text(text) => Value::Text(self.quoted(text)?),
            Token::Heredoc { mark, lines } => Value::Text(self.heredoc(mark, lines)?),
            Token::Word(word @ ("true" | "false")) => Value::Bool(word == "true"),
            Token::Word(word) => Value::Number(self.number(word)?),
            Token::Sign('[') => Value::List(self.within(Self::list)?),
            Token::Sign('{') => Value::Block(self.within(|inner| inner.items(Token::Sign('}')))?),
            _ => return Err(self.unexpected("a value")),
        };
        self.tokens.take();
        Ok(value)
    }

    /// Parses values until `]`, which is not consumed.
    fn list(&mut self) -> Result<Vec<Value>, SyntaxError> {
        let mut values = Vec::new();
        loop {
            while self.tokens.skip(',') {}
            if self.tokens.peek() == Token::Sign(']') {
                return Ok(values);
            }
            values.push(self.value()?);
            if !matches!(self.tokens.peek(), Token::Sign(',' | ']')) {
                return Err(self.unexpected("`,` or `]`"));
            }
        }
    }

    fn number(&self, word: &str) -> Result<f64, SyntaxError> {
        let number = match word.strip_prefix("0x") {
            Some(hex) => i64::from_str_radix(hex, 16).ok().map(|n| n as f64),
            None => word.parse().ok().filter(|n: &f64| n.is_finite()),
        };
        let problem = format!("expected a value, found `{word}` (texts are quoted)");
        number.ok_or_else(|| self.error(problem))
    }

    fn quoted(&self, written: &str) -> Result<String, SyntaxError> {
        let (mut text, mut chars) = (String::new(), written.chars());
        while let Some(c) = chars.next() {
            text.push(match c {
                '\\' => escape(&mut chars).ok_or_else(|| self.error("unknown escape in a text"))?,
                _ => c,
            });
        }
        Ok(text)
    }

    fn heredoc(&self, mark: &str, text: &str) -> Result<String, SyntaxError> {
        if !mark.chars().all(is_in_word) {
            return Err(self.error("expected a word and a new line after `<<`"));
        }
        let margin = |line: &str| line.len() - line.trim_ascii_start().len();
        let least = text.lines().map(margin).min();
        let cut = least.filter(|_| mark.starts_with('-')).unwrap_or(0);
        Ok(text.lines().flat_map(|line| [&line[cut..], "\n"]).collect())
    }
}

/// Reads what follows a backslash.
fn escape(chars: &mut std::str::Chars<'_>) -> Option<char> {
    let digits = match chars.next()? {
        'n' => return Some('\n'),
        't' => return Some('\t'),
        'r' => return Some('\r'),
        c @ ('"' | '\\') => return Some(c),
        'u' => 4,
        'U' => 8,
        'x' => 2,
        _ => return None,
    };
    let code: String = (0..digits).map(|_| chars.next()).collect::<Option<_>>()?;
    char::from_u32(u32::from_str_radix(&code, 16).ok()?)
}

/// Converts `a "b" { }` to `a = { b = { } }`.
fn nest(keys: Vec<String>, value: Value, at: Position) -> Item {
    let mut keys = keys.into_iter().rev();
    let innermost = keys.next().expect("an item has at least one key");
    let first = Item {
        key: innermost,
        value,
        at,
    };
    keys.fold(first, |item, key| Item {
        key,
        value: Value::Block(Block { items: vec![item] }),
        at,
    })
}

/// Converts JSON, which Nomad also accepts, to the same tree.
pub fn from_json(json: &serde_json::Value) -> Value {
    match json {
        serde_json::Value::Null => Value::Text(String::new()),
        serde_json::Value::Bool(flag) => Value::Bool(*flag),
        serde_json::Value::Number(number) => Value::Number(number.as_f64().unwrap_or_default()),
        serde_json::Value::String(text) => Value::Text(text.clone()),
        // In JSON, a repeated block is a list of objects.
        serde_json::Value::Array(list)
            if !list.is_empty() && list.iter().all(serde_json::Value::is_object) =>
        {
            let mut block = Block::default();
            for object in list {
                if let Value::Block(more) = from_json(object) {
                    block.merge(more);
                }
            }
            Value::Block(block)
        }
        serde_json::Value::Array(list) => Value::List(list.iter().map(from_json).collect()),
        serde_json::Value::Object(object) => {
            let mut block = Block::default();
            for (key, value) in object {
                block.put(Item {
                    key: key.clone(),
                    value: from_json(value),
                    at: Position::default(),
                });
            }
            Value::Block(block)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(block: &Block, path: &[&str]) -> Option<Value> {
        let (first, rest) = path.split_first()?;
        let item = block.items.iter().find(|item| item.key == *first)?;
        match (&item.value, rest) {
            (value, []) => Some(value.clone()),
            (Value::Block(inner), rest) => text(inner, rest),
            _ => None,
        }
    }

    #[test]
    fn blocks_labels_quoted_keys_and_comments_are_parsed() {
        let block = parse(
            "# a\nregion = \"eu\" // b\n/* c\n d */ client { options { \"driver.allowlist\" = \"raw_exec\" }\n\
             servers = [\"10.0.0.1\", \"10.0.0.2:4647\",] }\nplugin \"raw_exec\" { config { enabled = true } }\n\
             ports { http = 4646 }\ntext = <<-EOF\n  a\n   b\n  EOF\n",
        )
        .unwrap();
        assert_eq!(text(&block, &["region"]), Some(Value::Text("eu".into())));
        assert_eq!(
            text(&block, &["client", "options", "driver.allowlist"]),
            Some(Value::Text("raw_exec".into()))
        );
        assert_eq!(
            text(&block, &["plugin", "raw_exec", "config", "enabled"]),
            Some(Value::Bool(true))
        );
        assert_eq!(
            text(&block, &["ports", "http"]),
            Some(Value::Number(4646.0))
        );
        assert_eq!(text(&block, &["text"]), Some(Value::Text("a\n b\n".into())));
        let Some(Value::List(servers)) = text(&block, &["client", "servers"]) else {
            panic!("servers is a list");
        };
        assert_eq!(servers.len(), 2);
    }

    #[test]
    fn a_syntax_error_has_its_position() {
        let error = parse("a = 1\nserver {\n  enabled tru\n}").unwrap_err();
        assert_eq!(error.at.line, 4, "{error:?}");
        let error = parse("a = tru").unwrap_err();
        assert_eq!((error.at.line, error.at.column), (1, 5), "{error:?}");
        assert!(parse("a { b = 1").is_err());
        assert!(parse("a = \"b").is_err());
    }

    #[test]
    fn texts_end_where_they_do_for_nomad() {
        for (written, expected) in [
            ("a = <<X\r\nb\r\nX\r\n", "b\n"),
            ("a = <<-X\n b\n\u{a0}c\nX", " b\n\u{a0}c\n"),
            (r#"a = "${b["c"]}" # d"#, r#"${b["c"]}"#),
            (r#"a = "\u00e4\"\\""#, "ä\"\\"),
        ] {
            let block = parse(written).expect(written);
            assert_eq!(block.get("a"), Some(&Value::Text(expected.into())));
        }
        for wrong in ["\"b\nc = 1", "\"\\u41\"", "<< X\nX\n", "<<X\n", "/* b"] {
            let error = parse(&format!("\na = {wrong}")).expect_err(wrong);
            assert_eq!(error.at, Position { line: 2, column: 5 }, "{wrong}");
        }
    }

    #[test]
    fn deep_nesting_is_refused() {
        for (open, close) in [("a {\n", "}\n"), ("a = [", "]"), ("a ", "= 1")] {
            let text = open.repeat(200) + &close.repeat(200);
            let error = parse(&text.replace("[a = ", "[")).unwrap_err();
            assert!(error.problem.contains("64"), "{error:?}");
        }
        assert!(parse(&("a {\n".repeat(64) + &"}\n".repeat(64))).is_ok());
    }

    #[test]
    fn the_position_of_a_value_is_where_it_was_set_last() {
        let block = parse("a = 1\nb = 2\na = 3\n").unwrap();
        let places: Vec<_> = block
            .items
            .iter()
            .map(|item| (item.key.as_str(), item.at.line))
            .collect();
        assert_eq!(places, [("a", 3), ("b", 2)]);
    }

    #[test]
    fn later_values_have_priority_and_blocks_are_merged() {
        let mut block = parse("a = 1\nb { c = 1 d = [\"x\"] }").unwrap();
        block.merge(parse("a = 2\nb { e = 3 d = [\"x\", \"y\"] }").unwrap());
        assert_eq!(text(&block, &["a"]), Some(Value::Number(2.0)));
        assert_eq!(text(&block, &["b", "c"]), Some(Value::Number(1.0)));
        let xy = vec![Value::Text("x".into()), Value::Text("y".into())];
        assert_eq!(text(&block, &["b", "d"]), Some(Value::List(xy)));
    }
}
