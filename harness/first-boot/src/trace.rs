//! Finds the line of a script that was executed last, with the shell's trace.
//!
//! `bash` writes line numbers. Debian's `sh` does not, so the line is found by the words of the
//! command. The trace contains them after expansion.

use std::sync::LazyLock;

use regex::{Regex, regex};

use super::scripts::Script;

static TRACE_LINE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(?<depth>\++)rehearse:(?:(?<part>[^:]*):)?(?<line>\d*):(?<words>.*)")
        .expect("a valid pattern")
});

/// Which last line is wanted: the one at which a script ended, or the current one of a script that did not end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LastLine {
    /// The last line of the script itself. Background commands (`exec > >(tee ...)`) and subshells
    /// (`$(...)`) may write to the trace later. Commands of an exit trap do not count.
    Ended,
    /// The last line of anything that runs.
    Running,
}

/// Returns the last line of a part in a trace, from 1. For commands of traps, `bash` writes line 1, so
/// line 1 is ignored.
pub(super) fn last_line(trace: &str, part: &Script, last: LastLine) -> Option<usize> {
    let mut numbered = None;
    let mut nested = None;
    let mut commands: Vec<&str> = Vec::new();
    for found in trace.lines().filter_map(|line| TRACE_LINE.captures(line)) {
        if found
            .name("part")
            .is_some_and(|name| !name.is_empty() && name.as_str() != part.name)
        {
            continue;
        }
        let is_subshell = last == LastLine::Ended && found["depth"].len() > 1;
        match found["line"].parse::<usize>() {
            Ok(line) if line > 1 && is_subshell => nested = Some(line),
            Ok(line) if line > 1 => numbered = Some(line),
            Ok(_) if last == LastLine::Ended && numbered.is_some() => break,
            Ok(_) => {}
            Err(_) => commands.push(found.name("words").map_or("", |words| words.as_str())),
        }
    }
    numbered
        .or(nested)
        .or_else(|| find_by_words(&commands, &part.text))
}

/// A shell's last message may have a second line, with the line's text or with the end of the file.
fn rejection(output: &[String]) -> Option<regex::Captures<'_>> {
    // The messages that bash prints when it stops at a line before executing it. The trace does not contain that line.
    let rejected = regex!(
        r"(?i)^\S*?(?<part>[^/\s]+): (?:line )?(?<line>\d+): .*?(?:(?<unset>unbound variable|parameter not set)|parameter null or not set|interpreter not found|(?<grammar>bad substitution|bad interpreter|readonly variable|illegal option.*|syntax error(?: near|: un|: [\x22re]).*|unexpected EOF.*|here-document at line (?<start>\d+) delimited.*)|syntax error.*)$"
    );
    let last_two = &output[output.len().saturating_sub(2)..];
    last_two.iter().find_map(|line| rejected.captures(line))
}

/// Returns the line that the shell could not execute, if the end of the output reports one.
pub(super) fn rejected_line(output: &[String], part: &str) -> Option<usize> {
    let found = rejection(output).filter(|found| &found["part"] == part)?;
    found
        .name("start")
        .or(found.name("line"))?
        .as_str()
        .parse()
        .ok()
}

/// Returns whether the shell would reject the user data on any machine.
pub(super) fn breaks_grammar(output: &[String]) -> bool {
    rejection(output).is_some_and(|found| {
        found.name("grammar").is_some() && found[0].starts_with("/rehearse/parts/")
    })
}

/// Returns whether `set -u` has ended the script.
pub(super) fn lacks_variable(output: &[String]) -> bool {
    rejection(output).is_some_and(|found| found.name("unset").is_some())
}

/// Returns whether the trace does not show what happens after a line of a script.
pub(super) fn ends_trace(line: &str) -> bool {
    // A command after which the trace has no lines, or none with numbers.
    let ends_trace_pattern = regex!(r"\bPS4=|\bset \+(?:[a-z]*x|o xtrace)");
    ends_trace_pattern.is_match(rehearse_shell::ScriptWords::of_script(line).as_str())
}

/// A failed command, as `trace.sh` records it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FailedCommand {
    /// The file name of the script.
    pub(super) part: String,
    /// The line of that script, from 1.
    pub(super) line: usize,
    /// The exit code.
    pub(super) code: i64,
}

/// Parses the records that `trace.sh` writes, one `PART:LINE:CODE` per line.
pub(super) fn failures(records: &str) -> Vec<FailedCommand> {
    records.lines().filter_map(parse_failure).collect()
}

fn parse_failure(record: &str) -> Option<FailedCommand> {
    let (part, rest) = record.split_once(':')?;
    let (line, code) = rest.split_once(':')?;
    Some(FailedCommand {
        part: part.to_owned(),
        line: line.parse().ok()?,
        code: code.parse().ok()?,
    })
}

/// Returns the line of the last failed command of a part.
pub(super) fn last_failure(failures: &[FailedCommand], part: &str) -> Option<usize> {
    let failure = failures.iter().rfind(|failure| failure.part == part)?;
    Some(failure.line)
}

/// Returns the commands in a trace, the last one first.
fn last_commands(trace: &str) -> impl Iterator<Item = &str> {
    let lines = trace.lines().rev();
    lines.filter_map(|line| Some(TRACE_LINE.captures(line)?.name("words")?.as_str()))
}

/// How many commands may lie between a call and the end that it causes.
const REACTION_MAX: usize = 20;
/// Commands with which a script reads an answer, waits, and gives up.
static REACTS: LazyLock<Regex> = LazyLock::new(|| {
    let programs = "awk|cut|date|die|echo|error|exit|export|fail|fatal|for|grep|head|info|journalctl|jq|local|log|\
        logger|printf|return|sed|sleep|tee|tr|warn";
    let comparison = r"(?:'?\[+'?|test) (?:-[nz]|.* (?:'?!?=+'?|-eq|-ne|-[gl][et])) ";
    Regex::new(&format!(
        r"^(?:(?:{programs})\b|{comparison}|\w+=|\(\(|systemctl status)"
    ))
    .expect("a valid pattern")
});

/// Returns the last program in a trace to whose answer the script has only reacted since.
pub(super) fn last_action(trace: &str) -> &str {
    let mut commands = last_commands(trace).take(REACTION_MAX);
    let last = commands.find(|command| !REACTS.is_match(command));
    let mut words = last.unwrap_or_default().split(' ');
    words
        .find(|word| *word != "sudo" && !word.starts_with('-'))
        .unwrap_or_default()
}

/// Returns whether a line of the output belongs to the trace.
pub(super) fn is_trace_line(line: &str) -> bool {
    TRACE_LINE.is_match(line)
}

/// Follows the commands through the script. Each command is assumed to be in the next line that contains
/// most of its words. Because of loops, the search continues at the top after the last line.
fn find_by_words(commands: &[&str], script: &str) -> Option<usize> {
    let lines: Vec<String> = script.lines().map(without_quoting).collect();
    let mut at = None;
    for command in commands {
        let words: Vec<&str> = command.split_whitespace().collect();
        let has = |count: usize, line: &str| {
            !line.starts_with('#') && contains_words(line, &words[..count])
        };
        let best = (1..=words.len())
            .rev()
            .find(|count| lines.iter().any(|line| has(*count, line)));
        let Some(best) = best else {
            continue;
        };
        let from = at.unwrap_or(0);
        let mut candidates = (from..lines.len()).chain(0..from);
        at = candidates.find(|index| has(best, &lines[*index])).or(at);
    }
    at.map(|line| line + 1)
}

/// Returns whether a line contains these words in this order, without others between them.
fn contains_words(line: &str, words: &[&str]) -> bool {
    let all: Vec<&str> = line.split_whitespace().collect();
    all.windows(words.len()).any(|window| {
        window
            .iter()
            .zip(words)
            .all(|(actual, word)| actual.trim_end_matches(';') == *word)
    })
}

/// Returns a line without the characters that the shell removes.
fn without_quoting(line: &str) -> String {
    line.trim().replace(['"', '\'', '\\', '(', ')', '`'], "")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn last(trace: &str, name: &str, text: &str, last: LastLine) -> Option<usize> {
        let part = Script {
            shell: crate::scripts::Shell::Bash,
            name: name.to_owned(),
            flags: String::new(),
            text: text.to_owned(),
            lines: Vec::new(),
        };
        last_line(trace, &part, last)
    }

    #[test]
    fn lines_of_sourced_files_and_traps_are_ignored() {
        let trace = "+rehearse:00.bash:3:set -e\n++rehearse:00.bash:7:date\n+rehearse:os-release:9:ID=x\n+rehearse:00.bash:1:rm -rf /tmp/x\n";
        assert_eq!(last(trace, "00.bash", "", LastLine::Running), Some(7));
        assert_eq!(
            last("+rehearse:4:false\n", "00.sh", "", LastLine::Ended),
            Some(4)
        );
        assert_eq!(last("", "00.sh", "false\n", LastLine::Ended), None);
    }

    #[test]
    fn background_commands_and_exit_traps_are_not_the_last_line() {
        let trace = "+rehearse:00.bash:2:exec\n+rehearse:00.bash:3:trap cleanup EXIT\n+rehearse:00.bash:9:false\n\
            ++rehearse:00.bash:2:tee /var/log/x\n+rehearse:00.bash:1:cleanup\n+rehearse:00.bash:5:rm -rf /tmp/x\n";
        assert_eq!(last(trace, "00.bash", "", LastLine::Ended), Some(9));
        let inner = "++rehearse:00.bash:7:date\n";
        assert_eq!(last(inner, "00.bash", "", LastLine::Ended), Some(7));
    }

    #[test]
    fn a_rejected_line_is_found_in_the_error_message_of_bash() {
        let rejected =
            |line: &str| rejected_line(&["other".to_owned(), line.to_owned()], "00.bash");
        let at = "/rehearse/parts/00.bash: line 12: ";
        assert_eq!(rejected(&format!("{at}ADDR: unbound variable")), Some(12));
        assert_eq!(
            rejected(&format!("{at}syntax error near unexpected token `fi'")),
            Some(12)
        );
        assert_eq!(
            rejected(&format!("{at}ls: command not found")),
            None,
            "this line is in the trace"
        );
        assert_eq!(
            rejected("/opt/other.sh: line 12: x: unbound variable"),
            None
        );
        assert_eq!(rejected_line(&[], "00.bash"), None);
    }

    #[test]
    fn the_last_failure_is_found_for_each_part() {
        let all = failures("00.bash:3:1\n00.bash:8:127\n01.bash:2:1\nincomplete\n");
        assert_eq!(all.len(), 3);
        assert_eq!((all[1].line, all[1].code), (8, 127));
        assert_eq!(last_failure(&all, "00.bash"), Some(8));
        assert_eq!(last_failure(&all, "02.bash"), None);
    }

    #[test]
    fn lines_are_found_by_their_words_if_the_trace_has_no_numbers() {
        let script = "#!/bin/sh\n# sleep 5\nsleep 5\ncurl -o \"$TO\" x\nuntil nslookup 'a b' 2> /dev/null; do\n  sleep 5\ndone; date\n";
        let line = |commands: &[&str]| {
            let trace: String = commands
                .iter()
                .map(|command| format!("+rehearse::{command}\n"))
                .collect();
            last(&trace, "00.sh", script, LastLine::Ended)
        };
        assert_eq!(line(&["sleep 5"]), Some(3));
        assert_eq!(line(&["sleep 5", "curl -o /tmp/x x"]), Some(4), "expanded");
        let looped = ["sleep 5", "curl -o /t x", "nslookup a b", "sleep 5"];
        assert_eq!(line(&looped), Some(6), "the second of two equal lines");
        assert_eq!(line(&["nslookup a b", "sleep 5", "nslookup a b"]), Some(5));
        assert_eq!(line(&["unknown command"]), None);
    }

    #[test]
    fn a_script_reacts_to_an_answer_until_it_looks_at_something_else() {
        for command in [
            "sleep 2",
            "'[' -z '' ']'",
            "[[ 3 -ge 3 ]]",
            "TOKEN=",
            "exit 1",
        ] {
            assert!(REACTS.is_match(command), "{command}");
        }
        for command in [
            "true",
            "'[' -S /run/a.sock ']'",
            "ss -ltn",
            "logrotate -d a",
        ] {
            assert!(!REACTS.is_match(command), "{command}");
        }
    }
}
