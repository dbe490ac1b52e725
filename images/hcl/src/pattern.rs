//! Reads regular expressions as Go does, in which Nomad and Terraform are written.
//!
//! The crate `regex` matches in the same way, but its syntax differs: it has more, and its `\w` is not only ASCII. So
//! each part of a pattern is translated, and what Go does not know is refused.

use regex::Regex;

/// The maximum number of repetitions in Go.
const REPEAT_MAX: u32 = 1000;

/// Compiles a pattern in Go's syntax. The error is one line.
pub fn compile(pattern: &str) -> Result<Regex, String> {
    let compiled = translate(pattern)
        .map_err(str::to_owned)
        .and_then(|translated| Regex::new(&translated).map_err(|error| reason(&error)));
    compiled.map_err(|why| format!("error parsing regexp: {why}: `{pattern}`"))
}

/// The lines before the last one show the translated pattern, which the user has not written.
fn reason(error: &regex::Error) -> String {
    let text = error.to_string();
    let last = text.lines().last().unwrap_or_default();
    last.trim_start_matches("error: ").to_owned()
}

fn translate(pattern: &str) -> Result<String, &'static str> {
    let mut rest = Rest(pattern);
    let mut translated = String::new();
    let mut is_after_repetition = false;
    while !rest.0.is_empty() {
        let repetition = rest.repetition()?;
        if repetition.is_some() && is_after_repetition {
            return Err("invalid nested repetition operator");
        }
        is_after_repetition = repetition.is_some();
        match repetition {
            Some(operator) => translated += operator,
            None => translated += &rest.item()?,
        }
    }
    Ok(translated)
}

fn literal(character: char) -> String {
    regex::escape(character.encode_utf8(&mut [0; 4]))
}

/// The part of a pattern that is not read yet. A method that returns `None` has read nothing.
struct Rest<'p>(&'p str);

impl<'p> Rest<'p> {
    fn takes(&mut self, start: &str) -> bool {
        let after = self.0.strip_prefix(start);
        self.0 = after.unwrap_or(self.0);
        after.is_some()
    }

    fn take_match(&mut self, start: &Regex) -> Option<regex::Captures<'p>> {
        let found = start.captures(self.0)?;
        self.0 = &self.0[found[0].len()..];
        Some(found)
    }

    fn take_char(&mut self) -> Option<char> {
        let first = self.0.chars().next()?;
        self.0 = &self.0[first.len_utf8()..];
        Some(first)
    }

    /// Reads an operator such as `*`, `+?` or `{2,5}`. Any other brace is an ordinary character.
    fn repetition(&mut self) -> Result<Option<&'p str>, &'static str> {
        let operator = regex::regex!(r"^(?:[*+?]|\{(0|[1-9][0-9]*)(?:,(0|[1-9][0-9]*)?)?\})\??");
        let Some(found) = self.take_match(operator) else {
            return Ok(None);
        };
        for count in found.iter().skip(1).flatten() {
            if count.as_str().parse().unwrap_or(u32::MAX) > REPEAT_MAX {
                return Err("invalid repeat count");
            }
        }
        Ok(found.get(0).map(|whole| whole.as_str()))
    }

    /// Reads anything but a repetition.
    fn item(&mut self) -> Result<String, &'static str> {
        if self.takes(r"\Q") {
            let (text, after) = self.0.split_once(r"\E").unwrap_or((self.0, ""));
            self.0 = after;
            return Ok(regex::escape(text));
        }
        if self.takes("[") {
            return self.class();
        }
        if self.0.starts_with("(?") {
            let group = regex::regex!(r"^\(\?(?:P?<[0-9A-Za-z_]+>|[imsU-]*[:)])");
            let found = self.take_match(group);
            return Ok(found.ok_or("invalid or unsupported Perl syntax")?[0].to_owned());
        }
        if let Some(boundary) = self.take_match(regex::regex!(r"^\\[bB]")) {
            return Ok(format!("(?-u:{})", &boundary[0]));
        }
        if let Some(operator) = self.take_match(regex::regex!(r"^(?:[()|.^$]|\\[Az])")) {
            return Ok(operator[0].to_owned());
        }
        match self.escaped_class() {
            Some(class) => Ok(class),
            None => self.character().map(literal),
        }
    }

    /// Reads what follows `[`. Go has no nested classes, and no operators such as `&&`.
    fn class(&mut self) -> Result<String, &'static str> {
        let start = if self.takes("^") { "[^" } else { "[" };
        let mut items = String::new();
        while items.is_empty() || !self.takes("]") {
            if let Some(named) = self.take_match(regex::regex!(r"^\[:\^?([a-z]*):\]")) {
                let known = regex::regex!(
                    "^(alnum|alpha|ascii|blank|cntrl|digit|graph|lower|print|punct|space|upper|word|xdigit)$"
                );
                if !known.is_match(&named[1]) {
                    return Err("invalid character class range");
                }
                items += &named[0];
            } else if let Some(class) = self.escaped_class() {
                items += &class;
            } else {
                items += &literal(self.character()?);
                if !self.0.starts_with("-]") && self.takes("-") {
                    items.push('-');
                    items += &literal(self.character()?);
                }
            }
        }
        Ok(format!("{start}{items}]"))
    }

    /// Reads a class such as `\w` or `\p{Greek}`.
    fn escaped_class(&mut self) -> Option<String> {
        let unicode = regex::regex!(r"^\\([pP])(?:\{(\^?)([A-Za-z_]+)\}|([A-Za-z]))");
        if let Some(found) = self.take_match(unicode) {
            let has_caret = found.get(2).is_some_and(|caret| !caret.is_empty());
            let letter = if (&found[1] == "P") == has_caret {
                'p'
            } else {
                'P'
            };
            let name = found.get(3).or(found.get(4))?.as_str();
            return Some(format!(r"\{letter}{{{name}}}"));
        }

        let found = self.take_match(regex::regex!(r"^\\(?:[dsw]|([DSW]))"))?;
        let negation = if found.get(1).is_some() { "^" } else { "" };
        let members = match &found[0] {
            r"\d" | r"\D" => "0-9",
            r"\s" | r"\S" => r"\t\n\f\r ",
            _ => "0-9A-Za-z_",
        };
        Some(format!("[{negation}{members}]"))
    }

    /// Reads one character, which may be escaped.
    fn character(&mut self) -> Result<char, &'static str> {
        const INVALID: &str = "invalid escape sequence";
        let of_code = |digits: &str, radix| {
            let code = u32::from_str_radix(digits, radix).ok();
            code.and_then(char::from_u32).ok_or(INVALID)
        };

        if !self.takes(r"\") {
            // Only in a class is a character read without a look at the end.
            return self.take_char().ok_or("missing closing ]");
        }
        // A single digit other than 0 would refer to a group.
        if let Some(octal) = self.take_match(regex::regex!("^(?:0[0-7]{0,2}|[1-7][0-7]{1,2})")) {
            return of_code(&octal[0], 8);
        }
        if let Some(hex) =
            self.take_match(regex::regex!(r"^x(?:[[:xdigit:]]{2}|\{[[:xdigit:]]+\})"))
        {
            return of_code(hex[0].trim_matches(['x', '{', '}']), 16);
        }
        match self.take_char() {
            None => Err("trailing backslash at end of expression"),
            Some('a') => Ok('\x07'),
            Some('f') => Ok('\x0c'),
            Some('n') => Ok('\n'),
            Some('r') => Ok('\r'),
            Some('t') => Ok('\t'),
            Some('v') => Ok('\x0b'),
            Some(sign) if sign.is_ascii() && !sign.is_ascii_alphanumeric() => Ok(sign),
            Some(_) => Err(INVALID),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A pattern, a text, and what Nomad 1.11.3 returns for `regex_replace(text, pattern, "#")`.
    const REPLACED: &[[&str; 3]] = &[
        [r"{\s+", "a {  b", "a #b"],
        ["{{.*}}", "a {{ b }}", "a #"],
        ["a{,2}", "aa{,2}", "a#"],
        ["a{02}", "aa{02}", "a#"],
        ["a{2,3}?", "aaaaa", "##a"],
        [r"\\{2}", r"a\\", "a#"],
        [r"\Qa.b\E+", "a.bb axb", "# axb"],
        [r"\Qa.b", "a.b axb", "# axb"],
        [r"\W", "aé-b", "a##b"],
        [r"\w+", "aéb", "#é#"],
        [r"\d", "1٣", "#٣"],
        [r"\s", "a\u{a0}b\x0bc d", "a\u{a0}b\x0bc#d"],
        [r"\b", "aé", "#a#é"],
        [r"\B", "ab é", "a#b #é#"],
        [r"\<a\>", "<a> a", "# a"],
        [r"\b{start}", "a{start} b", "a# b"],
        [r"\_\ \/", "_ /", "#"],
        [r"[\w-.]+", "a-b.c/d", "#/#"],
        [r"[^\W\d]", "a1é", "#1é"],
        ["[[a]", "[ab]", "##b]"],
        ["[]a]", "[ab]", "[#b#"],
        ["[^]a]", "[ab]", "#a#]"],
        ["[a&&b]", "a&c", "##c"],
        ["[+--]", "+,-.", "###."],
        ["[a-]", "a-b", "##b"],
        ["[~~]", "~a", "#a"],
        ["[[:^alpha:]]", "a1", "a#"],
        ["[:a:]", ":ab", "##b"],
        [r"[{]\p{Greek}", "{α{a", "#{a"],
        [r"\p{^Greek}", "aα", "#α"],
        [r"\PL", "a1", "a#"],
        [r"\x61\x{62}\143", "abc", "#"],
        ["(?i)É(?P<n>a)(?<m>b)(?:c)", "éABC", "#"],
        [r"\Aa|b\z", "aabb", "#ab#"],
        ["(?m)^a$", "a\na", "#\n#"],
        ["x*", "axb", "#a#b#"],
    ];

    /// Nomad 1.11.3 rejects these.
    const REJECTED: &[&str] = &[
        "a{1001}",
        "a{3,2}",
        "{2}",
        "a**",
        "a++",
        "a{2}{3}",
        "(",
        ")",
        "[a",
        "[z-a]",
        r"[a-\d]",
        r"[\b]",
        "[[:foo:]]",
        r"a\",
        "(?=a)",
        "(?x)a",
        r"(a)\1",
        r"\u0061",
        r"\Z",
        r"\E",
        r"\é",
        r"\p{Foo}",
    ];

    #[test]
    fn patterns_match_as_in_go() {
        for [pattern, text, expected] in REPLACED {
            let replaced = compile(pattern).unwrap().replace_all(text, "#");
            assert_eq!(replaced, *expected, "{pattern}");
        }
    }

    #[test]
    fn what_go_rejects_is_rejected_in_one_line_with_the_pattern() {
        for pattern in REJECTED {
            let error = compile(pattern).expect_err(pattern);
            assert!(error.ends_with(&format!("`{pattern}`")), "{error}");
            assert_eq!(error.lines().count(), 1, "{error}");
        }
    }
}
