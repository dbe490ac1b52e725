//! Finds the files that a script writes with here-documents.
//!
//! The script is not executed: branches of an `if` are always included, and shell variables are not
//! replaced. The only exceptions are variables in paths that are set once to a constant. This is
//! sufficient to find the agent's configuration.

use std::sync::LazyLock;

use regex::Regex;
use serde::Serialize;

use super::shell::Variables;

/// A file that a script writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct WrittenFile {
    /// Its path, as written in the script. Variables that are set once to a constant are replaced.
    pub path: String,
    pub content: String,
    /// Line of the script that contains the first line of the content, from 1.
    pub first_line: usize,
    /// Whether the shell replaces `$NAME` and `$(command)` in the content.
    pub expands: bool,
    /// Whether it is appended to an existing file.
    pub appends: bool,
    /// Its mode, if the command that writes it sets one.
    pub mode: Option<String>,
    /// Line of a later command that changes it.
    pub edited: Option<usize>,
}

static HEREDOC: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"<<(?<dash>-?)\s*(?:'(?<single>[^']+)'|"(?<double>[^"]+)"|(?<bare>\\?[A-Za-z_][A-Za-z0-9_]*))"#).expect("a valid pattern")
});
static REDIRECT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?<append>>?)>\s*"?(?<path>[^\s;|&"<>]+)"?"#).expect("a valid pattern")
});
static TEE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"\btee\s+(?<append>-a\s+|--append\s+)?"?(?<path>[^\s;|&"<>-][^\s;|&"<>]*)"?"#)
        .expect("a valid pattern")
});
static PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:^|\s)"?(?<path>/[^\s;|&"<>]+)"?(?:\s+(?<mode>0?[0-7]{3})\b)?"#)
        .expect("a valid pattern")
});

/// `install -m 0600 /dev/stdin FILE`, which writes its standard input to a file.
static INSTALL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\b(?:install|cp)\s(?<before>[^;|&<>]*?)/dev/stdin\s+(?<path>[^\s;|&<>-][^\s;|&<>]*)(?<after>[^;|&<>]*)")
        .expect("a valid pattern")
});
static MODE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:^|\s)(?:-[a-zA-Z]*m\s*|--mode[=\s]\s*)(?<mode>[0-7]{3,4})(?:\s|$)")
        .expect("a valid pattern")
});

/// An open here-document, with the text that ends it.
pub(crate) struct HereDocument {
    marker: String,
    strips_tabs: bool,
}

impl HereDocument {
    /// Returns the here-document that a line opens. `<<<` is not one, and comments are ignored.
    pub(crate) fn begin(line: &str) -> Option<Self> {
        if line.trim_start().starts_with('#') || line.contains("<<<") {
            return None;
        }
        let opener = HEREDOC.captures(line)?;
        let names = ["single", "double", "bare"];
        let word = names.iter().find_map(|name| opener.name(name))?;
        Some(Self {
            marker: word.as_str().trim_start_matches('\\').to_owned(),
            strips_tabs: &opener["dash"] == "-",
        })
    }

    /// Returns whether this line is its end.
    pub(crate) fn ends_with(&self, line: &str) -> bool {
        self.document_text(line) == self.marker
    }

    /// Returns a line of the document as it is written.
    fn document_text<'a>(&self, line: &'a str) -> &'a str {
        if self.strips_tabs {
            line.trim_start_matches('\t')
        } else {
            line
        }
    }
}

/// Returns the files that a shell script writes with here-documents.
#[must_use]
pub fn written_files(script: &str) -> Vec<WrittenFile> {
    let lines: Vec<&str> = script.lines().collect();
    let all = commands(script);
    let variables = Variables::of(all.iter().map(|(_, command)| command.as_str()));
    let mut files = Vec::new();
    let mut at = 0;
    while at < lines.len() {
        let line = lines[at];
        at += 1;
        let (Some(document), Some(opener)) = (HereDocument::begin(line), HEREDOC.captures(line))
        else {
            continue;
        };
        let bare = opener.name("bare");
        let expands = bare.is_some_and(|bare| !bare.as_str().starts_with('\\'));
        let first_line = at + 1;
        let mut content = String::new();
        while at < lines.len() {
            let line = lines[at];
            at += 1;
            if document.ends_with(line) {
                break;
            }
            content.push_str(document.document_text(line));
            content.push('\n');
        }
        let command = HEREDOC.replace(line, " ").replace(['"', '\''], "");
        let command = variables.expand(&command);
        if let Some((path, appends, mode)) = written_file(&command) {
            files.push(WrittenFile {
                path,
                content,
                first_line,
                expands,
                appends,
                mode,
                edited: None,
            });
        }
    }
    files
}

/// Programs that can change a file in place: some with an option, some always.
static IN_PLACE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\b(?:(?:sed|gsed|perl|ruby|yq)\s(?:.*\s)?(?:-[a-zA-Z]*i|--in-?place)|(?:ed|ex|patch|crudini|augtool)\s)")
        .expect("a valid pattern")
});
/// Programs that print a changed version of their input.
static FILTER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"\b(?:envsubst|sed|gsed|awk|gawk|perl|ruby|python3?|jq|yq|gomplate|consul-template)\b",
    )
    .expect("a valid pattern")
});
/// Programs whose last argument is the file that they write.
static MOVES: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\b(?:mv|cp|install|rsync)\s").expect("a valid pattern"));

/// Returns the commands of a script with their line numbers, from 1. The content of here-documents is omitted.
#[must_use]
pub fn commands(script: &str) -> Vec<(usize, String)> {
    let mut commands: Vec<(usize, String)> = Vec::new();
    let mut here_document: Option<HereDocument> = None;
    let mut is_continued = false;
    for (index, line) in script.lines().enumerate() {
        if let Some(document) = &here_document {
            if document.ends_with(line) {
                here_document = None;
            }
            continue;
        }
        if line.trim_start().starts_with('#') {
            continue;
        }
        here_document = HereDocument::begin(line);
        if here_document.is_some() {
            continue;
        }
        let text = line.trim_end_matches('\\');
        match commands.last_mut() {
            Some((_, command)) if is_continued => command.push_str(text),
            _ => commands.push((index + 1, text.to_owned())),
        }
        is_continued = line.ends_with('\\');
    }
    commands
}

/// Returns whether a command changes a file: in place, by writing a changed copy of it, or by
/// overwriting it. If one of the two folders is an unknown variable, only the file names are compared.
#[must_use]
pub fn edits(command: &str, path: &str) -> bool {
    let is_separator = |c: char| c.is_whitespace() || "`;|&<>()".contains(c);
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
    let is_the_file = |word: &str| {
        let glob = word
            .strip_suffix("*.hcl")
            .or_else(|| word.strip_suffix('*'));
        let has_variable = word.contains('$') || path.contains('$');
        word == path
            || word == name
            || (has_variable && word.rsplit('/').next() == Some(name))
            || glob.is_some_and(|glob| {
                glob.trim_end_matches('/') == folder || (has_variable && glob.ends_with('/'))
            })
    };
    for piece in &split_commands(command) {
        let words: Vec<&str> = piece
            .split(is_separator)
            .filter(|word| !word.is_empty())
            .collect();
        if !words.iter().any(|word| is_the_file(word)) {
            continue;
        }
        let names_file = |found: regex::Captures<'_>| is_the_file(&found["path"]);
        let writes_file = REDIRECT.captures_iter(piece).any(names_file)
            || TEE.captures_iter(piece).any(names_file);
        let writes = REDIRECT.is_match(&piece.replace("2>", "")) || TEE.is_match(piece);
        let moves_to_file =
            MOVES.is_match(piece) && words.last().is_some_and(|word| is_the_file(word));
        if writes_file
            || moves_to_file
            || IN_PLACE.is_match(piece)
            || (FILTER.is_match(piece) && writes)
        {
            return true;
        }
    }
    false
}

/// Splits a line into single commands, without quotes, so that the arguments of one are not attributed
/// to another. Quoted text is not split, except for the script that a shell gets with `-c`.
fn split_commands(line: &str) -> Vec<String> {
    let mut pieces = vec![String::new()];
    let mut quote = None;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        let piece = pieces.last_mut().expect("there is always one");
        let is_quoted = quote.is_some() && !piece.contains(" -c ");
        match c {
            '"' | '\'' if quote == Some(c) => quote = None,
            '"' | '\'' if quote.is_none() => quote = Some(c),
            ';' if !is_quoted => pieces.push(String::new()),
            '&' if !is_quoted && chars.next_if_eq(&'&').is_some() => pieces.push(String::new()),
            c => piece.push(c),
        }
    }
    pieces
}

/// Returns the file that a command with a here-document writes. It comes after `>`, or is an argument
/// of `tee` or `install`, or is the first absolute path among the arguments of a function.
fn written_file(command: &str) -> Option<(String, bool, Option<String>)> {
    if let Some(redirect) = REDIRECT
        .captures(command)
        .filter(|redirect| !redirect["path"].starts_with("/dev/null"))
    {
        return Some((
            redirect["path"].to_owned(),
            !redirect["append"].is_empty(),
            None,
        ));
    }
    if let Some(tee) = TEE.captures(command) {
        return Some((tee["path"].to_owned(), tee.name("append").is_some(), None));
    }
    if let Some(install) = INSTALL.captures(command) {
        let options = format!("{} {}", &install["before"], &install["after"]);
        let mode = MODE.captures(&options).map(|mode| mode["mode"].to_owned());
        return Some((install["path"].to_owned(), false, mode));
    }
    let path = PATH.captures(command)?;
    Some((
        path["path"].to_owned(),
        false,
        path.name("mode").map(|mode| mode.as_str().to_owned()),
    ))
}

#[cfg(test)]
mod tests {
    use super::{commands, edits, written_files};

    #[test]
    fn commands_that_change_a_file_are_recognised() {
        let path = "/etc/nomad.d/server.hcl";
        for command in [
            "sed -i \"s/COUNT/3/g\" /etc/nomad.d/server.hcl",
            "sed -e s/a/b/ --in-place /etc/nomad.d/server.hcl",
            "cd /etc/nomad.d && sed -Ei 's/a/b/' server.hcl",
            "sed -i s/a/b/ /etc/nomad.d/*.hcl",
            "perl -pi -e 's/a/b/' /etc/nomad.d/server.hcl",
            "echo 'x = 1' >> /etc/nomad.d/server.hcl",
            "echo x | sudo tee -a /etc/nomad.d/server.hcl > /dev/null",
            "envsubst < /etc/nomad.d/server.hcl > /etc/nomad.d/real.hcl",
            "sed s/a/b/ /etc/nomad.d/server.hcl > /tmp/x && mv /tmp/x /etc/nomad.d/server.hcl",
            "mv /tmp/other.hcl /etc/nomad.d/server.hcl",
            "sed -i \"s/a/b; s/c/d/\" \"/etc/nomad.d\"/server.hcl",
            "bash -c 'cd /etc/nomad.d; sed -i s/a/b/ server.hcl'",
            "sed -i \"s/HOSTN/$HOSTNAME/\" $DIR/server.hcl",
            "sed -i s/a/b/ \"${DIR}/server.hcl\"",
            "sed -i s/a/b/ $DIR/*.hcl",
        ] {
            assert!(edits(command, path), "{command}");
        }
        for command in [
            "chown nomad /etc/nomad.d/server.hcl",
            "sed -n 1p /etc/nomad.d/server.hcl",
            "cat /etc/nomad.d/server.hcl 2> /dev/null",
            "sed -i s/a/b/ /etc/hosts && chmod 0640 /etc/nomad.d/server.hcl",
            "cp /etc/nomad.d/server.hcl /root/backup",
            "nomad agent -config /etc/nomad.d/server.hcl > /var/log/nomad.log 2>&1 &",
            "echo x > /etc/nomad.d/client.hcl",
            "sed -i s/a/b/ $DIR/client.hcl",
            "sed -i s/a/b/ /etc/other/server.hcl",
        ] {
            assert!(!edits(command, path), "{command}");
        }
    }

    #[test]
    fn commands_do_not_include_the_content_of_here_documents() {
        let script = "#!/bin/sh\ncat > /etc/a <<EOF\nsed -i x /etc/a\nEOF\nsed -i \\\n  s/a/b/ /etc/a\ntrue\n";
        let lines: Vec<(usize, String)> = commands(script);
        assert_eq!(
            lines,
            [
                (5, "sed -i   s/a/b/ /etc/a".to_owned()),
                (7, "true".to_owned())
            ]
        );
    }

    #[test]
    fn the_usual_ways_to_write_a_file_are_recognised() {
        let script = "#!/bin/bash\ncat << EOF > /etc/a\none $X\nEOF\nsudo tee -a /etc/b <<'EOT' > /dev/null\ntwo\nEOT\ncat > /etc/c <<-\"X\"\n\tthree\n\tX\nplace /etc/d 0640 nomad << END\nfour\nEND\nread x <<< \"/etc/e\"\n";
        let files = written_files(script);
        let seen: Vec<_> = files
            .iter()
            .map(|file| {
                (
                    file.path.as_str(),
                    file.content.as_str(),
                    file.expands,
                    file.appends,
                    file.first_line,
                )
            })
            .collect();
        assert_eq!(
            seen,
            [
                ("/etc/a", "one $X\n", true, false, 3),
                ("/etc/b", "two\n", false, true, 6),
                ("/etc/c", "three\n", false, false, 9),
                ("/etc/d", "four\n", true, false, 12),
            ]
        );
        assert_eq!(files[3].mode.as_deref(), Some("0640"));
    }

    #[test]
    fn constant_variables_in_paths_are_replaced() {
        let script = "#!/bin/sh\nDIR=/etc/nomad.d\ncat > \"$DIR\"/a.hcl <<EOF\nEOF\ntee ${DIR}/b.hcl <<EOF\nEOF\ncat > $OTHER/c.hcl <<EOF\nEOF\n";
        let files = written_files(script);
        let paths: Vec<&str> = files.iter().map(|file| file.path.as_str()).collect();
        assert_eq!(
            paths,
            ["/etc/nomad.d/a.hcl", "/etc/nomad.d/b.hcl", "$OTHER/c.hcl"]
        );
    }

    #[test]
    fn files_that_install_writes_from_standard_input_are_found() {
        for command in [
            "install -m 0600 /dev/stdin /etc/nomad.d/a.hcl <<EOF",
            "sudo install -D -o nomad -m600 /dev/stdin \"/etc/nomad.d/a.hcl\" <<'EOF' && true",
            "cat <<EOF | install --mode=0600 /dev/stdin /etc/nomad.d/a.hcl",
            "install /dev/stdin /etc/nomad.d/a.hcl -Dm 0600 <<EOF > /dev/null",
        ] {
            let files = written_files(&format!("#!/bin/sh\n{command}\nx\nEOF\n"));
            let file = files.first().expect(command);
            assert_eq!(file.path, "/etc/nomad.d/a.hcl", "{command}");
            let mode = file.mode.as_deref().map(|mode| format!("{mode:0>4}"));
            assert_eq!(mode.as_deref(), Some("0600"), "{command}");
            assert_eq!(file.content, "x\n");
        }
    }
}
