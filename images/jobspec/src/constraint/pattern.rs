//! Supports Go's syntax for regular expressions.

use std::borrow::Cow;

use regex::Regex;

/// The maximum number of repetitions in Go.
const REPEAT_MAX: u32 = 1000;

/// Returns why the pattern of a `regexp` constraint is invalid, in one line as in Go; `None` if it is valid.
pub(crate) fn pattern_error(pattern: &str) -> Option<String> {
    let error = compile(pattern).err()?;
    // The last line contains the reason. The lines before it show the position.
    let why = error.lines().last().unwrap_or_default();
    let why = why.trim_start_matches("error: ");
    Some(format!("error parsing regexp: {why}: `{pattern}`"))
}

/// Compiles a pattern.
pub(super) fn compile(pattern: &str) -> Result<Regex, String> {
    let translated = translate(pattern)?;
    Regex::new(&translated).map_err(|error| error.to_string())
}

/// Converts syntax that the crate `regex` does not support: text between `\Q` and `\E`, and braces that
/// are ordinary characters.
fn translate(pattern: &str) -> Result<Cow<'_, str>, String> {
    if !pattern.contains(['{', 'Q']) {
        return Ok(Cow::Borrowed(pattern));
    }
    let mut translated = String::new();
    let mut rest = pattern;
    let mut in_class = false;
    while let Some(c) = rest.chars().next() {
        if let Some(quoted) = rest.strip_prefix("\\Q") {
            let (text, after) = quoted.split_once("\\E").unwrap_or((quoted, ""));
            translated.push_str(&regex::escape(text));
            rest = after;
            continue;
        }
        let mut length = c.len_utf8();
        match c {
            '\\' => length += escape_length(&rest[length..]),
            '[' => in_class = true,
            ']' => in_class = false,
            '{' if !in_class => match max_repetitions(rest) {
                None => translated.push('\\'),
                Some(most) if most > REPEAT_MAX => return Err("invalid repeat count".to_owned()),
                Some(_) => {}
            },
            _ => {}
        }
        translated.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    Ok(Cow::Owned(translated))
}

/// Returns the length of the escape sequence after a backslash: `p{Greek}`, `x{10FFFF}`, or one character.
fn escape_length(after: &str) -> usize {
    let Some(first) = after.chars().next() else {
        return 0;
    };
    let braces = after.strip_prefix(['p', 'P', 'x']);
    match braces.filter(|rest| rest.starts_with('{')) {
        Some(rest) => rest.find('}').map_or(1, |end| end + 2),
        None => first.len_utf8(),
    }
}

/// Returns the highest number in `{2}`, `{2,}` or `{2,5}` at the beginning of a text.
fn max_repetitions(text: &str) -> Option<u32> {
    let (inner, _) = text.strip_prefix('{')?.split_once('}')?;
    let (least, most) = inner.split_once(',').unwrap_or((inner, ""));
    let number = |text: &str| {
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        digits.then(|| text.parse().unwrap_or(u32::MAX))
    };
    let least = number(least)?;
    match most {
        "" => Some(least),
        most => number(most).map(|most: u32| most.max(least)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_go() {
        for (pattern, text) in [
            (r"^\Qa.b\E+$", "a.bb"),
            (r"^\Qa.b", "a.b"),
            ("^{a}$", "{a}"),
            ("^a{2}$", "aa"),
            ("^a{2,3}$", "aaa"),
            (r"^\{a$", "{a"),
            (r"^[{]\p{Greek}$", "{α"),
            (r"^\x{61}\\{2}$", r"a\\"),
        ] {
            let compiled = compile(pattern).unwrap();
            assert!(compiled.is_match(text), "{pattern}");
        }
        assert!(!compile(r"^\Qa.b\E$").unwrap().is_match("axb"));
        for wrong in ["a{1001}", "(", r"a\", "(?=a)"] {
            assert!(pattern_error(wrong).is_some(), "{wrong}");
        }
    }
}
