//! Finds the lines of a script that never run, because they are in a branch with a constant condition.
//! A template often contains e.g. `if ${TLS_ENABLED}`, which is constant after rendering. Variables
//! with constant values, e.g. `ROLE=server`, are also followed.

use rehearse_shell::{ShellScript, is_shell_script};

use super::parts::{UserDataPart, ignored, join_commands, parts};

/// Returns user data without the comments and dead branches of its scripts. Line numbers do not change.
pub(crate) fn without_dead_branches(text: &str) -> String {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    for (part, first) in parts(text) {
        let (script, numbers) = match part {
            UserDataPart::Script(script) | UserDataPart::Hook(script)
                if is_shell_script(&script) =>
            {
                let numbers: Vec<usize> = (1..=script.lines().count()).collect();
                (script, numbers)
            }
            UserDataPart::CloudConfig(config) => {
                join_commands(&config.commands, &config.command_lines)
            }
            _ => continue,
        };
        for ((old, new), number) in script.lines().zip(used_text(&script).lines()).zip(numbers) {
            // A line that is encoded, or that begins an item of a list, stays.
            if let Some(line) = lines.get_mut((first + number).saturating_sub(1))
                && let Some(indentation) = line.strip_suffix(old)
                && indentation.trim().is_empty()
                && old != new
            {
                *line = format!("{indentation}{new}").trim_end().to_owned();
            }
        }
    }
    let cleaned: String = lines
        .iter()
        .flat_map(|line| [line.as_str(), "\n"])
        .collect();
    // In YAML, the first line of a text sets its indentation.
    if ignored(&cleaned).len() > ignored(text).len() {
        text.to_owned()
    } else {
        cleaned
    }
}

/// Replaces what does not run with spaces.
fn used_text(script: &str) -> String {
    let mut is_used = vec![true; script.len()];
    for span in ShellScript::read(script).unused {
        if span.start > 0 || !script.starts_with("#!") {
            is_used[span].fill(false);
        }
    }
    script
        .char_indices()
        .map(|(at, c)| if is_used[at] || c == '\n' { c } else { ' ' })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the remaining lines, without empty ones.
    fn remaining_lines(text: &str) -> Vec<String> {
        let text = used_text(text);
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
                assert_eq!(used_text(&script).lines().count(), script.lines().count());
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
        assert!(!used_text(script).contains("! x"));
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
