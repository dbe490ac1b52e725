//! Finds the lines of a script that never run, because they are in a branch with a constant condition.
//! A template often contains e.g. `if ${TLS_ENABLED}`, which is constant after rendering. Variables
//! with constant values, e.g. `ROLE=server`, are also followed.

use std::sync::LazyLock;

use regex::Regex;

use super::script::{HereDocument, commands};
use super::shell::Variables;

/// An open `if` or `case`.
struct BranchingBlock {
    /// Whether the following lines may run; `None` if only the machine knows.
    runs: Option<bool>,
    /// Whether an earlier branch certainly ran, so no other one runs.
    is_decided: bool,
    /// Whether an earlier branch may have run.
    may_have_run: bool,
    /// For a `case`: the value that it compares, and whether the next line begins with a pattern.
    case: Option<(String, bool)>,
}

impl BranchingBlock {
    fn of(condition: &str) -> Self {
        let runs = truth(condition);
        Self {
            runs,
            is_decided: runs == Some(true),
            may_have_run: runs.is_none(),
            case: None,
        }
    }

    /// Goes to the next branch. `else` counts as a true condition.
    fn next_branch(&mut self, truth: Option<bool>) {
        self.runs = match truth {
            _ if self.is_decided => Some(false),
            // It may run or not.
            Some(true) if self.may_have_run => None,
            known => known,
        };
        self.is_decided |= truth == Some(true);
        self.may_have_run |= truth.is_none();
    }
}

/// What is known at one line of a script.
struct BranchFollower {
    blocks: Vec<BranchingBlock>,
    /// Variables that have one value in the whole script.
    constants: Variables,
    /// Those of them that certainly have this value here.
    known: Variables,
    /// The number of open loops and functions. It is unknown whether their commands run.
    uncertain_depth: usize,
}

/// Replaces lines that certainly do not run with empty ones, so that line numbers do not change.
#[must_use]
pub(crate) fn without_dead_branches(text: &str) -> String {
    let all = commands(text);
    let mut follower = BranchFollower {
        blocks: Vec::new(),
        constants: Variables::of(all.iter().map(|(_, command)| command.as_str())),
        known: Variables::default(),
        uncertain_depth: 0,
    };
    let mut here_document: Option<HereDocument> = None;
    let mut out = String::with_capacity(text.len());
    for line in text.lines() {
        let before = follower.blocks.len();
        let mut enclosing = before;
        if let Some(document) = &here_document {
            if document.ends_with(line) {
                here_document = None;
            }
        } else {
            // The line of an `if`, `else` or `fi` belongs to the surrounding block.
            if follower.follow(line) {
                let after = follower.blocks.len();
                enclosing = before.min(after);
                enclosing = enclosing.saturating_sub(usize::from(before == after));
            }
            here_document = HereDocument::begin(line);
        }
        let mut enclosing = follower.blocks.iter().take(enclosing);
        let is_dead = enclosing.any(|block| block.runs == Some(false));
        if !is_dead {
            out.push_str(line);
        }
        out.push('\n');
    }
    out
}

impl BranchFollower {
    /// Processes a line. Returns whether it only begins or ends a branch.
    fn follow(&mut self, line: &str) -> bool {
        let line = without_comment(line).trim();
        let word = line.split([' ', '\t', ';']).next().unwrap_or_default();
        let condition = |known: &Variables| {
            let rest = line[word.len()..].trim();
            let rest = rest.strip_suffix("then").unwrap_or(rest);
            known.expand(rest.trim().trim_end_matches(';').trim())
        };
        match word {
            // An `if` that ends in the same line is not followed.
            "if" if !CLOSED_IN_LINE.is_match(line) => self
                .blocks
                .push(BranchingBlock::of(&condition(&self.known))),
            "elif" => {
                let truth = truth(&condition(&self.known));
                if let Some(block) = self.blocks.last_mut() {
                    block.next_branch(truth);
                }
            }
            "else" => {
                if let Some(block) = self.blocks.last_mut() {
                    block.next_branch(Some(true));
                }
            }
            "fi" | "esac" => drop(self.blocks.pop()),
            "case" if !line.contains("esac") => {
                let value = condition(&self.known);
                let value = value.trim_end_matches(" in").trim_matches('"').to_owned();
                self.blocks.push(BranchingBlock {
                    runs: Some(false),
                    is_decided: false,
                    may_have_run: false,
                    case: Some((value, true)),
                });
            }
            _ => return self.pattern(line) || self.command(line),
        }
        true
    }

    /// Goes to the next branch of a `case`. Returns whether the line contains only the pattern.
    fn pattern(&mut self, line: &str) -> bool {
        let Some(block) = self.blocks.last_mut() else {
            return false;
        };
        let Some((value, next)) = &mut block.case else {
            return false;
        };
        let begins = std::mem::replace(next, line.ends_with(";;") || (*next && line.is_empty()));
        let pattern = line.trim_start_matches('(').split_once(')');
        let Some((patterns, rest)) = pattern.filter(|_| begins) else {
            return false;
        };
        let results = patterns
            .split('|')
            .map(|pattern| pattern_matches(value, pattern.trim()));
        let truth = any_true(results);
        block.next_branch(truth);
        rest.trim().is_empty()
    }

    /// Records the variables that a command sets for all following lines.
    fn command(&mut self, line: &str) -> bool {
        let begins = |words: &[&str]| words.iter().any(|word| line.starts_with(word));
        let function =
            line.ends_with('{') && (line.contains("()") || line.starts_with("function "));
        if function || (begins(&["for ", "while ", "until "]) && !line.contains("done")) {
            self.uncertain_depth += 1;
        } else if line == "}" || line.split([' ', ';']).next() == Some("done") {
            self.uncertain_depth = self.uncertain_depth.saturating_sub(1);
        } else if self.uncertain_depth == 0
            && self.blocks.iter().all(|block| block.runs == Some(true))
        {
            self.known.copy_assigned(&self.constants, line);
        }
        false
    }
}

/// Returns a line of a script without the comment at its end.
fn without_comment(line: &str) -> &str {
    let mut quote = None;
    let mut before = ' ';
    for (at, letter) in line.char_indices() {
        match (quote, letter) {
            (None, '#') if before.is_whitespace() || before == ';' => return &line[..at],
            (None, '"' | '\'') if before != '\\' => quote = Some(letter),
            (Some(open), _) if letter == open && before != '\\' => quote = None,
            _ => {}
        }
        before = letter;
    }
    line
}

static CLOSED_IN_LINE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?:^|[\s;])fi(?:$|[\s;&|)])").expect("a valid pattern"));

/// Returns whether any value is true; `None` if that is unknown.
fn any_true(all: impl IntoIterator<Item = Option<bool>>) -> Option<bool> {
    let mut sure = Some(false);
    for one in all {
        match one {
            Some(true) => return Some(true),
            Some(false) => {}
            None => sure = None,
        }
    }
    sure
}

/// Returns whether a text matches a pattern of a `case`; `None` if that is unknown.
fn pattern_matches(text: &str, pattern: &str) -> Option<bool> {
    let bare = pattern.trim_matches(['"', '\'']);
    if bare == "*" {
        return Some(true);
    }
    let is_dynamic = |text: &str| text.contains(['$', '`', '*', '?', '[']);
    (!is_dynamic(text) && !is_dynamic(bare)).then_some(text == bare)
}

/// Returns the value of a condition; `None` if it is not constant.
fn truth(condition: &str) -> Option<bool> {
    if condition.contains(" || ") {
        return any_true(condition.split(" || ").map(truth));
    }
    if condition.contains(" && ") {
        // All are true if none is false.
        let parts = condition.split(" && ").map(truth);
        return any_true(parts.map(|part| part.map(|part| !part))).map(|part| !part);
    }
    let condition = condition.trim();
    if let Some(rest) = condition.strip_prefix("! ") {
        return truth(rest.trim()).map(|value| !value);
    }
    if condition.contains(['$', '`', '*', '?', '&', '|', ';', '<', '>', '(']) {
        return None;
    }
    let inner = ["[[", "["]
        .iter()
        .zip(["]]", "]"])
        .find_map(|(open, close)| {
            let inner = condition.strip_prefix(open)?.strip_suffix(close)?;
            inner.starts_with([' ', '\t']).then(|| inner.trim())
        });
    let Some(inner) = inner.or_else(|| condition.strip_prefix("test ")) else {
        return match condition {
            "true" | ":" => Some(true),
            "false" => Some(false),
            _ => None,
        };
    };
    let words: Vec<&str> = WORD.find_iter(inner).map(|word| word.as_str()).collect();
    let bare = |word: &str| word.trim_matches(['"', '\'']).to_owned();
    let number = |word: &str| bare(word).parse::<i64>().ok();
    match words.as_slice() {
        [left, "=" | "==", right] => Some(bare(left) == bare(right)),
        [left, "!=", right] => Some(bare(left) != bare(right)),
        [left, "-eq", right] => Some(number(left)? == number(right)?),
        [left, "-ne", right] => Some(number(left)? != number(right)?),
        [left, "-gt", right] => Some(number(left)? > number(right)?),
        [left, "-lt", right] => Some(number(left)? < number(right)?),
        ["-n", word] => Some(!bare(word).is_empty()),
        ["-z", word] => Some(bare(word).is_empty()),
        _ => None,
    }
}

static WORD: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#""[^"]*"|'[^']*'|[^\s"']+"#).expect("a valid pattern"));

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the remaining lines, without empty ones.
    fn remaining_lines(text: &str) -> Vec<String> {
        let text = without_dead_branches(text);
        let lines = text.lines().map(str::trim);
        let lines = lines.filter(|line| !line.is_empty());
        let keyword = |line: &&str| {
            let word = line.split([' ', ';']).next().unwrap_or_default();
            !["if", "elif", "else", "fi", "then"].contains(&word)
        };
        lines.filter(keyword).map(str::to_owned).collect()
    }

    #[test]
    fn branches_with_false_constant_conditions_are_removed() {
        for (condition, yes) in [
            ("true", true),
            ("false", false),
            ("! false", true),
            ("[ \"true\" = \"true\" ]", true),
            ("[[ false == true ]]", false),
            ("[ 'a' != \"a\" ]", false),
            ("[ -n \"\" ]", false),
            ("[ -z \"\" ]", true),
            ("[ -n \"x y\" ]", true),
            ("[ false == true ] || [ false == 1 ]", false),
            ("[ false == true ] || [ 1 -eq 1 ]", true),
            ("[ a = a ] && test b = a", false),
        ] {
            let kept = if yes { "a" } else { "b" };
            for script in [
                format!("if {condition}; then\na\nelse\nb\nfi\nc\n"),
                format!("if {condition}\nthen\n  a\nelse\n  b\nfi\nc\n"),
                format!("if {condition}; then # it's \"a\"\na\nelse # b\nb\nfi # end\nc\n"),
            ] {
                assert_eq!(remaining_lines(&script), [kept, "c"], "{script}");
                assert_eq!(
                    without_dead_branches(&script).lines().count(),
                    script.lines().count()
                );
            }
        }
    }

    #[test]
    fn branches_with_unknown_conditions_are_kept() {
        for condition in [
            "[ \"$X\" = \"true\" ]",
            "command -v nomad",
            "[ -f /etc/x ]",
            "true && test -f x",
            "[ `id -u` = 0 ]",
        ] {
            let script = format!("if {condition}; then\na\nelse\nb\nfi\n");
            assert_eq!(remaining_lines(&script), ["a", "b"], "{condition}");
        }
    }

    #[test]
    fn constant_variables_decide_conditions() {
        let script = |before: &str| {
            format!("{before}\nif [ \"$ROLE\" = \"server\" ]; then\na\nelse\nb\nfi\n")
        };
        let kept = |before: &str| {
            let all = remaining_lines(&script(before));
            (all.contains(&"a".to_owned()), all.contains(&"b".to_owned()))
        };
        assert_eq!(kept("ROLE=\"server\""), (true, false));
        assert_eq!(kept("export ROLE='client'"), (false, true));
        for assignment in [
            "ROLE=$(cat /etc/role)",
            "ROLE=server\nROLE=client",
            "if [ -f /etc/x ]; then\nROLE=server\nfi",
            "while read x; do\nROLE=server\ndone",
            "f() {\nROLE=server\n}",
        ] {
            assert_eq!(kept(assignment), (true, true), "{assignment}");
        }
    }

    #[test]
    fn a_case_runs_the_branch_with_the_matching_pattern() {
        let script = |value: &str| {
            format!(
                "case \"{value}\" in\n  server|both)\n    one\n    ;;\n  client) two ;;\n  *)\n    three\n    ;;\nesac\nfour\n"
            )
        };
        let kept = |value: &str| {
            let all = remaining_lines(&script(value)).concat();
            ["one", "two", "three", "four"].map(|word| all.contains(word))
        };
        assert_eq!(kept("server"), [true, false, false, true]);
        assert_eq!(kept("client"), [false, true, false, true]);
        assert_eq!(kept("other"), [false, false, true, true]);
        assert_eq!(kept("$1"), [true, true, true, true]);
    }

    #[test]
    fn nested_branches_are_followed() {
        let script = "if false; then\na\nif [ -f x ]; then\nb\nelse\nc\nfi\nd\nelif true; then\ne\nelif $X; then\nf\nelse\ng\nfi\nh\n";
        assert_eq!(remaining_lines(script), ["e", "h"]);
        let script = "if false; then\nif ! x; then\na\nfi\nfi\n";
        assert!(!without_dead_branches(script).contains("! x"));
        let script = "if $X; then\na\nelif true; then\nb\nelse\nc\nfi\nif false; then x; fi\ny\n";
        assert_eq!(remaining_lines(script), ["a", "b", "y"]);
    }

    #[test]
    fn keywords_in_here_documents_are_not_branches() {
        let script = "if false; then\ncat > /etc/a <<EOF\nfi\nelse\nEOF\na\nfi\nb\ncat > /etc/b <<'EOF'\nif false; then\nc\nEOF\nd\n";
        let kept = ["b", "cat > /etc/b <<'EOF'", "c", "EOF", "d"];
        assert_eq!(remaining_lines(script), kept);
    }
}
