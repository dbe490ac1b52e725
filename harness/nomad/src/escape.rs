//! Escapes text from users' files, clusters or AWS before it is shown, with one function for each
//! format. Such text can never end a line, start a tag, or move the cursor. Invisible characters are
//! shown as e.g. `\n` or `\u{202e}`, so that nothing is hidden.
//!
//! JSON needs this only on terminals ([`json`]). The output of `exec` and logs in files are not
//! changed.

use std::fmt::Write as _;

/// Returns whether a character is invisible or changes how others are shown: control characters, and
/// characters that change the direction of writing, have no width, or end a line.
fn is_hidden(letter: char) -> bool {
    letter.is_control()
        || matches!(letter,
            '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}'
            | '\u{e0000}'..='\u{e007f}')
}

/// Escapes invisible characters, except those in `keeps`.
fn visible(text: &str, keeps: &[char]) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            _ if keeps.contains(&letter) || !is_hidden(letter) => shown.push(letter),
            '\n' => shown.push_str("\\n"),
            '\r' => shown.push_str("\\r"),
            '\t' => shown.push_str("\\t"),
            _ => put(&mut shown, format_args!("\\u{{{:x}}}", u32::from(letter))),
        }
    }
    shown
}

fn put(text: &mut String, more: std::fmt::Arguments<'_>) {
    text.write_fmt(more).expect("a string takes all");
}

/// Escapes text for a line on a terminal or in the log of a build. It stays on one line and cannot
/// contain control codes.
pub fn line(text: &str) -> String {
    workflow(&visible(text, &[]))
}

/// Escapes text for a part of a line, e.g. the cause of an error. Several lines are joined with spaces.
pub fn words(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    visible(&words.join(" "), &[])
}

/// Escapes text with several lines for a terminal or the log of a build. The line ends must be ours:
/// text from others must be escaped with [`line`] first.
pub fn lines(text: &str) -> String {
    // The line ends of Windows are also accepted.
    let text = visible(&text.replace("\r\n", "\n"), &['\n', '\t']);
    text.split('\n')
        .map(workflow)
        .collect::<Vec<_>>()
        .join("\n")
}

/// Returns one line for each text.
pub fn joined(texts: &[String]) -> String {
    let texts = texts.iter().map(|text| line(text));
    texts.collect::<Vec<_>>().join("\n")
}

/// Collects lines of text. Each `writeln!` adds one, and the text in it cannot end the line.
#[derive(Debug, Default)]
pub struct EscapedLines(String);

impl EscapedLines {
    /// Adds a line. This is for `writeln!`; only the line end at the end of `text` is used as one.
    ///
    /// Never fails.
    pub fn write_fmt(&mut self, text: std::fmt::Arguments<'_>) -> std::fmt::Result {
        let text = text.to_string();
        self.0
            .push_str(&line(text.strip_suffix('\n').unwrap_or(&text)));
        self.0.push('\n');
        Ok(())
    }

    /// Returns all lines, each with a line end.
    pub fn into_text(self) -> String {
        self.0
    }
}

/// Escapes a line for the log of a build. GitHub (`::error::`, `##[error]`) and other build servers
/// (`##vso[`, `##teamcity[`) execute some lines as commands. A backslash prevents this.
pub fn workflow(line: &str) -> String {
    let trimmed = line.trim_start();
    let is_command = trimmed
        .strip_prefix("::")
        .is_some_and(|rest| rest.contains("::"));
    let (blanks, trimmed) = line.split_at(line.len() - trimmed.len());
    let mut safe = blanks.to_owned();
    if is_command {
        safe.push('\\');
    }
    let mut before = ' ';
    for (at, letter) in trimmed.char_indices() {
        if before == '#'
            && letter == '#'
            && trimmed[at + 1..]
                .trim_start_matches(|c: char| c.is_ascii_alphanumeric())
                .starts_with('[')
        {
            safe.push('\\');
        }
        safe.push(letter);
        before = letter;
    }
    safe
}

/// Escapes the message of an annotation in GitHub Actions.
pub fn annotation(text: &str) -> String {
    line(text).replace('%', "%25")
}

/// Escapes JSON for a terminal or the log of a build, without changing its meaning.
pub fn json(json: &str) -> String {
    let mut safe = String::with_capacity(json.len());
    for letter in json.chars() {
        if letter == '\n' || !is_hidden(letter) {
            safe.push(letter);
            continue;
        }
        for unit in letter.encode_utf16(&mut [0; 2]) {
            put(&mut safe, format_args!("\\u{unit:04x}"));
        }
    }
    // `##` only appears in strings.
    safe.replace("##", "#\\u0023")
}

/// Escapes text for HTML, for content and for quoted attributes.
pub fn html(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in visible(text, &['\n', '\t']).chars() {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            other => escaped.push(other),
        }
    }
    escaped
}

/// Escapes text for XML, for content and for quoted attributes.
pub fn xml(text: &str) -> String {
    // XML readers replace line ends in attributes with spaces, unless they are escaped.
    let text = html(text).replace('\n', "&#10;").replace('\t', "&#9;");
    // XML does not allow these two characters.
    text.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

/// Escapes text for GitHub's Markdown, in cells of tables and elsewhere in a line. Text between
/// backticks is shown as code. Lines are joined with spaces.
pub fn markdown(text: &str) -> String {
    let text = visible(text, &['\n']).replace('\n', " ");
    let parts: Vec<&str> = text.split('`').collect();
    let mut escaped = String::with_capacity(text.len());
    for (index, part) in parts.iter().enumerate() {
        let (is_code, is_last) = (index % 2 == 1, index + 1 == parts.len());
        match is_code {
            // Backslashes and `&lt;` have no effect between backticks.
            true if !is_last && part.contains(['&', '<', '|', '\\']) => {
                put(
                    &mut escaped,
                    format_args!("<code>{}</code>", in_markdown(part)),
                );
            }
            true if !is_last && !part.trim().is_empty() => {
                put(&mut escaped, format_args!("`{part}`"));
            }
            // A single backtick, or two with nothing between them.
            true if is_last => put(&mut escaped, format_args!("\\`{}", in_markdown(part))),
            true => put(&mut escaped, format_args!("\\`{part}\\`")),
            false => escaped.push_str(&in_markdown(part)),
        }
    }
    escaped
}

fn in_markdown(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut letters = text.chars().peekable();
    let mut before = ' ';
    while let Some(letter) = letters.next() {
        let begins_word = letters.peek().is_some_and(|next| next.is_alphanumeric());
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '\\' | '*' | '[' | ']' | '|' | '~' => escaped.extend(['\\', letter]),
            '_' if !(begins_word && before.is_alphanumeric()) => escaped.push_str("\\_"),
            // Do not mention users or issues: a character without width is added after the sign.
            '@' | '#' if begins_word => put(&mut escaped, format_args!("{letter}&#8203;")),
            other => escaped.push(other),
        }
        before = letter;
    }
    escaped
}

/// Quotes a word for a shell, if needed.
pub fn shell(word: &str) -> String {
    // `shlex` would quote options such as `a=1,2`. That is only needed for the first word of a command.
    let is_plain = word
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "_-./:=,+@%".contains(c));
    if !word.is_empty() && is_plain {
        return word.to_owned();
    }
    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.expect("only NUL can be refused").into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_stays_one_line_and_shows_invisible_characters() {
        assert_eq!(
            line("a\n::error::b\u{1b}]0;t\u{7} \u{202e}c\u{200b}\u{9b}31m"),
            "a\\n::error::b\\u{1b}]0;t\\u{7} \\u{202e}c\\u{200b}\\u{9b}31m"
        );
        assert_eq!(
            words(" a\nerror: b\u{1b}\r\n\t* c\n"),
            "a error: b\\u{1b} * c"
        );
        assert_eq!(line("größe 😀 `x`\\n"), "größe 😀 `x`\\n");
        assert_eq!(lines("a\r\n\tb\u{1b}"), "a\n\tb\\u{1b}");
    }

    #[test]
    fn lines_cannot_be_commands_of_a_build_server() {
        for (text, safe) in [
            ("::error file=x::forged", "\\::error file=x::forged"),
            ("  ::stop-commands::x", "  \\::stop-commands::x"),
            ("a ##[error]forged", "a #\\#[error]forged"),
            ("###[error]forged", "##\\#[error]forged"),
            ("##vso[task.complete]", "#\\#vso[task.complete]"),
            ("::1 is here", "::1 is here"),
            ("## Heading [a]", "## Heading [a]"),
            ("a::b::c", "a::b::c"),
        ] {
            assert_eq!(workflow(text), safe);
        }
        assert_eq!(lines("a\n::error::b"), "a\n\\::error::b");
    }

    #[test]
    fn the_meaning_of_json_does_not_change() {
        let text = "##[error]\u{9b}\u{202e}\u{e0041}\n";
        let safe = json(&serde_json::to_string(text).unwrap());
        assert!(safe.is_ascii() && !safe.contains("##["), "{safe}");
        assert_eq!(serde_json::from_str::<String>(&safe).unwrap(), text);
    }

    #[test]
    fn text_cannot_add_tags_or_end_attributes_in_html_and_xml() {
        let text = "<b a=\"x\" c='y'>&]]>\u{202e}\u{0}";
        let safe = "&lt;b a=&quot;x&quot; c=&#39;y&#39;&gt;&amp;]]&gt;\\u{202e}\\u{0}";
        assert_eq!(html(text), safe);
        assert_eq!(xml(text), safe);
        assert_eq!(xml("a\nb\u{ffff}"), "a&#10;b\u{fffd}");
    }

    #[test]
    fn markdown_shows_the_text_unchanged() {
        for (text, safe) in [
            (
                "GET `/v1/<script>|]]>`",
                "GET <code>/v1/&lt;script>\\|\\]\\]></code>",
            ),
            ("`server-2` of leaderless_ms", "`server-2` of leaderless_ms"),
            ("a | b\n# c", "a \\| b # c"),
            (
                "[a](http://b) @user #12 _x_",
                "\\[a\\](http://b) @&#8203;user #&#8203;12 \\_x\\_",
            ),
            ("a ` b", "a \\` b"),
            ("``x", "\\`\\`x"),
        ] {
            assert_eq!(markdown(text), safe);
        }
    }
}
