//! Syntax that Terraform supported up to version 0.11, and that later versions refuse. It is replaced
//! with current syntax of the same length, so that all positions stay the same.

use std::cell::Cell;

use crate::eval::Scope;
use crate::slips;
use crate::source::{Site, Source, SyntaxError, with_masks};
use crate::text::{Mistake, parse_body_or_mistake};
use crate::value::Value;

/// The maximum number of replacements in a file. For each, the file is parsed once more.
const REPLACEMENTS_MAX: usize = 500;

/// Returns whether texts are written for Terraform 0.11: all references are in quotes.
pub fn is_outdated<'a>(texts: impl Iterator<Item = &'a str>) -> bool {
    const ROOTS: &[&str] = &[
        "var.",
        "local.",
        "data.",
        "module.",
        "aws_",
        "file(",
        "templatefile(",
    ];
    let mut quoted = false;
    let lines = texts.flat_map(str::lines).map(str::trim_start);
    for line in lines.filter(|line| !line.starts_with(['#', '/', '*'])) {
        let Some((_, value)) = line.split_once('=') else {
            continue;
        };
        let value = value.trim_start_matches(['[', ' ', '\t']);
        if ROOTS.iter().any(|root| value.starts_with(root)) {
            return false;
        }
        quoted |= value.starts_with("\"${");
    }
    quoted
}

/// Converts `true` and `false` to 1 and 0 in a module for Terraform 0.11, as in `count = "${1 - var.enabled}"`.
/// Returns other values unchanged.
pub fn bool_as_number(value: Value, scope: &Scope<'_>, site: &Site) -> Value {
    match (value, scope.names.filter(|names| names.is_outdated())) {
        (Value::Bool(flag), Some(names)) => {
            let message = "`true` and `false` are not numbers: write `CONDITION ? 1 : 0`";
            names.note_outdated(site, message);
            Value::whole(usize::from(flag))
        }
        (value, _) => value,
    }
}

/// Converts 1 and 0 to `true` and `false` in a module for Terraform 0.11. Returns other values unchanged.
pub(crate) fn number_as_bool(value: Value, scope: &Scope<'_>, site: &Site) -> Value {
    let is_bit = value == Value::whole(0) || value == Value::whole(1);
    match scope.names.filter(|names| is_bit && names.is_outdated()) {
        Some(names) => {
            names.note_outdated(site, "a number is not a condition: write `NUMBER == 1`");
            Value::Bool(value == Value::whole(1))
        }
        None => value,
    }
}

/// Parses a file for Terraform 0.11. Also returns what later versions refuse, and the current syntax.
///
/// Fails at the first position that neither version can parse.
pub fn parse_body(
    source: &Source,
) -> Result<(hcl_edit::structure::Body, Vec<(Site, String)>), SyntaxError> {
    let mut text = source.text.clone();
    let mut notes = Vec::new();
    loop {
        let mistake = Cell::new(Mistake::Other);
        let parse = |masked: &str| {
            parse_body_or_mistake(masked).map_err(|(error, kind)| {
                mistake.set(kind);
                error
            })
        };
        let error = match with_masks(&text, parse) {
            Ok(body) => return Ok((body, notes)),
            Err(error) => error,
        };
        let fixed = (notes.len() < REPLACEMENTS_MAX).then(|| match mistake.get() {
            Mistake::SetTwice => set_twice(&text, error.offset),
            Mistake::UnclosedText => {
                escaped(&text, error.offset).or_else(|| joined(&text, error.offset))
            }
            Mistake::Other => fix(&text, error.offset),
        });
        let Some((next, note)) = fixed.flatten() else {
            return Err(error.in_file(&source.path));
        };
        notes.push((source.site(error.offset), note));
        text = next;
    }
}

/// Replaces the syntax at an offset with the current one. Also returns a message about the change.
fn fix(text: &str, offset: usize) -> Option<(String, String)> {
    let rest = text.get(offset..)?;
    let before = text.get(..offset)?;
    match rest.chars().next()? {
        '"' if before.ends_with('\\') => escaped(text, offset),
        '\\' => escaped(text, offset),
        '"' => quoted_name(text, offset),
        ',' => {
            let message = "remove the comma after the argument".to_owned();
            Some((separated(text, offset)?, message))
        }
        // `output node.address {`
        '.' => {
            let line = before.rsplit('\n').next().unwrap_or_default().trim_start();
            let is_name = |c: char| c.is_alphanumeric() || " _-".contains(c);
            line.chars().all(is_name).then(|| {
                let message = "a name cannot contain a dot: use `_`".to_owned();
                (replaced(text, offset, 1, "_"), message)
            })
        }
        // `{ a = 1 b = 2 }`
        letter if letter.is_alphabetic() && before.ends_with([' ', '\t']) => {
            let message = "put each argument on a separate line".to_owned();
            Some((separated(text, offset - 1)?, message))
        }
        _ => None,
    }
}

/// Corrects an argument that a block sets twice. Terraform 0.11 used the later one, so the earlier one is removed. But
/// objects (`tag = {`) were blocks, so they are turned into blocks.
fn set_twice(text: &str, offset: usize) -> Option<(String, String)> {
    let (begin, end) = slips::earlier(text, offset, opened(text, offset))?;
    if let Some(name) = object_name(&text[offset..]) {
        let block = opened(text, offset).map_or(0, |begin| begin + 1);
        let message = format!("`{name}` is a block: write `{name} {{`");
        return Some((objects_to_blocks(text, block, name), message));
    }
    let length = end? - begin;
    let message = "this argument is set twice, and the later value is used: remove the earlier one"
        .to_owned();
    Some((replaced(text, begin, length, &" ".repeat(length)), message))
}

/// Returns the name of an argument that is an object: `tag` for `tag = {`.
fn object_name(text: &str) -> Option<&str> {
    let (name, value) = text.lines().next()?.split_once('=')?;
    value.trim_start().starts_with('{').then(|| name.trim())
}

/// Turns the arguments with this name into blocks, in the block whose content begins at an offset.
fn objects_to_blocks(text: &str, begin: usize, name: &str) -> String {
    let mut next = text[..begin].to_owned();
    let mut depth = 0_i32;
    for line in text[begin..].split_inclusive('\n') {
        let has_name = depth == 0 && object_name(line) == Some(name);
        next.push_str(&if has_name {
            line.replacen('=', " ", 1)
        } else {
            line.to_owned()
        });
        for sign in line.chars() {
            depth += i32::from(sign == '{') - i32::from(sign == '}');
        }
        if depth < 0 {
            break;
        }
    }
    next.push_str(&text[next.len()..]);
    next
}

fn replaced(text: &str, at: usize, length: usize, by: &str) -> String {
    format!("{}{by}{}", &text[..at], &text[at + length..])
}

/// Removes the quotes from `"Name" = "x"` in a block. If it is not a name, the block becomes an object.
fn quoted_name(text: &str, offset: usize) -> Option<(String, String)> {
    let line = text[offset + 1..].split('\n').next()?;
    let (name, value) = line.split_once('"')?;
    if !value.trim_start().starts_with(['=', '{', ':']) {
        return None;
    }
    let mut letters = name.chars();
    let is_name =
        letters.next()?.is_alphabetic() && letters.all(|c| c.is_alphanumeric() || "_-".contains(c));
    if is_name {
        let next = replaced(text, offset, 1, " ");
        let message = format!("write `{name}` without quotes");
        return Some((replaced(&next, offset + 1 + name.len(), 1, " "), message));
    }
    let begin = opened(text, offset)?;
    let blank = text[..begin].ends_with(' ').then(|| begin - 1)?;
    let line = text[..blank].rsplit('\n').next().unwrap_or_default().trim();
    let is_argument = !line.is_empty() && !line.contains(['"', '=', ' ']);
    is_argument.then(|| {
        let message = format!("`{line}` is an argument, not a block: write `{line} = {{`");
        (replaced(text, blank, 1, "="), message)
    })
}

/// Returns the position of the innermost open brace at an offset.
fn opened(text: &str, offset: usize) -> Option<usize> {
    let mut closed = 0;
    text[..offset].char_indices().rev().find_map(|(at, sign)| {
        match sign {
            '}' => closed += 1,
            '{' if closed == 0 => return Some(at),
            '{' => closed -= 1,
            _ => {}
        }
        None
    })
}

/// Ends the line at an offset. If the block begins in the same line, also breaks it after its opening
/// brace and before its closing one.
fn separated(text: &str, offset: usize) -> Option<String> {
    let mut next = replaced(text, offset, 1, "\n");
    let Some(begin) = opened(text, offset).filter(|begin| !text[*begin..offset].contains('\n'))
    else {
        return Some(next);
    };
    next = if next[begin + 1..].starts_with(' ') {
        replaced(&next, begin + 1, 1, "\n")
    } else {
        return None;
    };
    let line = next[offset + 1..]
        .find('\n')
        .map_or(next.len(), |end| offset + 1 + end);
    let end = next[offset + 1..line]
        .rfind('}')
        .map(|end| offset + 1 + end)?;
    if next[..end].ends_with(' ') {
        Some(replaced(&next, end - 1, 1, "\n"))
    } else {
        None
    }
}

/// Removes the escapes from quotes in a template: `"${file(\"x\")}"`.
fn escaped(text: &str, offset: usize) -> Option<(String, String)> {
    let start = text[..offset].rfind('\n').map_or(0, |at| at + 1);
    let end = text[offset..]
        .find('\n')
        .map_or(text.len(), |at| offset + at);
    let mut line = text.as_bytes()[start..end].to_vec();
    let (mut depth, mut changed) = (0_usize, false);
    for at in 0..line.len() {
        match (line[at], line.get(at + 1)) {
            (b'$', Some(b'{')) => depth += 1,
            (b'}', _) => depth = depth.saturating_sub(1),
            (b'\\', Some(b'"')) if depth > 0 => {
                line[at] = b' ';
                changed = true;
            }
            _ => {}
        }
    }
    let line = String::from_utf8(line).ok().filter(|_| changed)?;
    let message = "write quotes between `${` and `}` without a backslash".to_owned();
    Some((replaced(text, start, end - start, &line), message))
}

/// Joins the lines of a text in quotes, up to the next quote.
fn joined(text: &str, offset: usize) -> Option<(String, String)> {
    let start = offset + 1;
    let (mut end, mut is_escaped) = (None, false);
    for (at, sign) in text.get(start..)?.char_indices() {
        if sign == '"' && !is_escaped {
            end = Some(start + at);
            break;
        }
        is_escaped = sign == '\\' && !is_escaped;
    }
    let lines = text.get(start..end?).filter(|lines| lines.contains('\n'))?;
    let line = lines.replace(['\r', '\n'], " ");
    let message = "write a quoted text on one line, with `\\n` for each line break".to_owned();
    Some((replaced(text, start, lines.len(), &line), message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_syntax_is_parsed_with_a_message_about_the_current_syntax() {
        for (old, today, line, message) in [
            (
                "tags {\n  \"Name\" = \"x\"\n}\n",
                "tags {\n  Name = \"x\"\n}\n",
                2,
                "write `Name` without quotes",
            ),
            (
                "a {\n  tags {\n    \"x/y\" = \"${b}\"\n    c = \"d\"\n  }\n}\n",
                "a {\n  tags = {\n    \"x/y\" = \"${b}\"\n    c = \"d\"\n  }\n}\n",
                3,
                "write `tags = {`",
            ),
            (
                "variable \"a\" { type = \"string\", default = \"b\" }\n",
                "variable \"a\" {\n type = \"string\"\n default = \"b\"\n}\n",
                1,
                "remove the comma",
            ),
            (
                "variable \"a\" { type = \"string\" default = \"b\" }\n",
                "variable \"a\" {\n type = \"string\"\n default = \"b\"\n}\n",
                1,
                "on a separate line",
            ),
            (
                "output a.b { value = 1 }\n",
                "output a_b { value = 1 }\n",
                1,
                "a name cannot contain a dot",
            ),
            (
                "a {\n  b = \"${c}\"\n  b = \"${d}\"\n}\n",
                "a {\n  b = \"${d}\"\n}\n",
                3,
                "this argument is set twice",
            ),
            (
                "a {\n  tag = {\n    b = 1\n  }\n  tag = {\n    b = 2\n  }\n  tag = {\n    b = 3\n  }\n}\n",
                "a {\n  tag {\n    b = 1\n  }\n  tag {\n    b = 2\n  }\n  tag {\n    b = 3\n  }\n}\n",
                5,
                "write `tag {`",
            ),
            (
                "a = <<X\n${b ?\n\"c\n \\\"d\\\"\" : \"\"}\nX\ne = 1\n",
                "a = <<X\n${b ?\n\"c  \\\"d\\\"\" : \"\"}\nX\ne = 1\n",
                3,
                "on one line",
            ),
            (
                "a = [\n  \"b \\\"${join(\\\",\\\", c)}\\\" d\",\n]\n",
                "a = [\n  \"b \\\"${join(\",\", c)}\\\" d\",\n]\n",
                2,
                "without a backslash",
            ),
            (
                "x = \"\\\"${file(\\\"a\\\")}\"\n",
                "x = \"\\\"${file(\"a\")}\"\n",
                1,
                "without a backslash",
            ),
        ] {
            let (body, notes) = parse_body(&Source::new("main.tf", old)).expect(old);
            let today = crate::text::parse_body(today).unwrap();
            assert_eq!(shape(&body), shape(&today), "{old}");
            let (site, first) = &notes[0];
            assert!(site.line == line && first.contains(message), "{notes:?}");
        }
        let error = parse_body(&Source::new("main.tf", "a = \n")).unwrap_err();
        assert_eq!(error.site.line, 1);
    }

    /// Returns a body without positions.
    fn shape(body: &hcl_edit::structure::Body) -> String {
        let text = body.to_string();
        let words = text.split_whitespace().map(str::to_owned);
        words.collect::<String>()
    }

    #[test]
    fn the_version_is_detected_by_the_quotes_around_references() {
        assert!(is_outdated(["a = \"${var.b}\"\n", "c = 1\n"].into_iter()));
        assert!(!is_outdated(
            ["a = \"${var.b}\"\n", "c = [var.d]\n"].into_iter()
        ));
        assert!(!is_outdated(
            ["a = \"b\"\n# c = \"${var.d}\"\n"].into_iter()
        ));
    }
}
