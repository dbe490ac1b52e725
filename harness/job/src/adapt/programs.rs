//! Finds the programs that a task calls on its client: its command, and the commands in shell scripts.

use std::collections::BTreeSet;

use regex::regex;
use rehearse_shell::{SHELLS, ShellScript, file_name, interpreter};
use serde_json::Value;

use crate::json::{list, strings, text};

/// Programs that run scripts in other languages.
const INTERPRETERS: &[&str] = &[
    "node", "perl", "php", "python", "python2", "python3", "ruby",
];
/// Commands of Bash itself, which `sh` may report as missing.
const BUILT_IN: &[&str] = &[
    "declare",
    "disown",
    "exec",
    "let",
    "mapfile",
    "popd",
    "pushd",
    "readarray",
    "shopt",
    "source",
    "typeset",
];

/// Returns the names and paths of all programs and scripts that a task calls.
pub(super) fn called_programs(task: &Value) -> BTreeSet<String> {
    let config = &task["Config"];
    // Nomad takes the command as one path, even if it has spaces.
    let program = text(config, "command");
    if program.trim().is_empty() {
        return BTreeSet::new();
    }
    let args = strings(config, "args");
    let mut found = BTreeSet::from([program.to_owned()]);
    let name = file_name(program);
    let is_shell = SHELLS.contains(&name);
    if !is_shell && !INTERPRETERS.contains(&name) {
        found.extend(programs_in_template(task, program));
        return found;
    }
    // `-c` can be combined with other options, e.g. `-exc`.
    let code_option = args
        .iter()
        .position(|arg| arg.starts_with('-') && !arg.starts_with("--") && arg.contains('c'));
    let has_code = !is_shell
        && args
            .iter()
            .any(|arg| matches!(*arg, "-c" | "-e" | "-m" | "-r"));
    match code_option.map(|index| args.get(index + 1)) {
        Some(Some(script)) if is_shell => found.extend(commands(script)),
        Some(_) => {}
        None if has_code => {}
        None => {
            let mut files = args
                .iter()
                .filter(|arg| !arg.starts_with('-') && !arg.is_empty());
            if let Some(file) = files.next().filter(|file| file.contains(['/', '.'])) {
                found.insert((*file).to_owned());
                if is_shell {
                    found.extend(programs_in_template(task, file));
                }
            }
        }
    }
    found
}

/// Returns the program that the user means, if the rest of the task's `command` belongs into `args`.
pub(super) fn first_of_several_words(task: &Value) -> Option<&str> {
    let command = text(&task["Config"], "command");
    command
        .split_whitespace()
        .next()
        .filter(|word| *word != command)
}

/// Returns a file's path relative to the task's folder, for all ways to write that folder.
pub fn path_in_task_dir(path: &str) -> Option<&str> {
    let starts = ["${NOMAD_TASK_DIR}/", "/local/", "./local/", "local/"];
    let found = starts.iter().find_map(|start| path.strip_prefix(start));
    found.or_else(|| path.strip_prefix("$NOMAD_TASK_DIR/"))
}

/// Returns the template that creates a file in the task's folder.
pub(super) fn template_of<'t>(task: &'t Value, path: &str) -> Option<&'t Value> {
    let file = path_in_task_dir(path)?;
    let mut templates = list(task, "Templates").iter();
    templates.find(|template| path_in_task_dir(text(template, "DestPath")) == Some(file))
}

/// Returns the programs that a script calls, if a template creates the script.
fn programs_in_template(task: &Value, path: &str) -> BTreeSet<String> {
    let Some(template) = template_of(task, path) else {
        return BTreeSet::new();
    };
    let script = text(template, "EmbeddedTmpl").trim_start();
    let Some((program, _)) = interpreter(script) else {
        return commands(script);
    };
    let mut found = BTreeSet::from([program.to_owned()]);
    if SHELLS.contains(&file_name(program)) {
        found.extend(commands(script));
    }
    found
}

/// Returns the programs of a shell script. The arms of a `case` are often for other systems, and do not count.
fn commands(text: &str) -> BTreeSet<String> {
    let action_pattern = regex!(r"(?s)\{\{.*?\}\}");
    let script = ShellScript::read(&action_pattern.replace_all(text, "$${action}"));
    let mut found = BTreeSet::new();
    // No stand-in may hide a mistake. But a template may have none once it is rendered.
    if script.mistake.is_some() && !action_pattern.is_match(text) {
        return found;
    }
    for pipeline in &script.pipelines {
        if pipeline.context.is_in_open_case {
            continue;
        }
        for command in &pipeline.commands {
            for word in command.wrappers().chain(command.words.first()) {
                found.insert(word.replace("$HOME/", "~/").replace("${HOME}/", "~/"));
            }
        }
    }
    found.retain(|word| {
        is_plain_path(word)
            && !script.functions.contains(word)
            && !BUILT_IN.contains(&word.as_str())
    });
    found
}

fn is_plain_path(word: &str) -> bool {
    let path = word.strip_prefix("~/").unwrap_or(word);
    path.chars()
        .all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '/' | '+' | '-'))
        && path.starts_with(|c: char| c.is_alphanumeric() || matches!(c, '.' | '/'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn found_programs(command: &str, args: &[&str]) -> String {
        let template = json!({
            "DestPath": "${NOMAD_TASK_DIR}/run.sh",
            "EmbeddedTmpl": "#!/usr/bin/env bash\nset -e\nconsul members | wc -l\n",
        });
        let config = json!({ "command": command, "args": args });
        let found = called_programs(&json!({ "Config": config, "Templates": [template] }));
        found.into_iter().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn programs_are_found_in_commands_and_shell_scripts() {
        for (command, args, expected) in [
            ("/bin/sleep", vec!["10"], "/bin/sleep"),
            ("/My Work/sh", vec!["-c", "ls"], "/My Work/sh ls"),
            (
                "/bin/sh",
                vec![
                    "-c",
                    "cd /x && exec java -jar \"a; b\" ; while true; do sleep 5; done",
                ],
                "/bin/sh cd java sleep true",
            ),
            (
                "bash",
                vec![
                    "-exc",
                    "A=1 B=$(date +%s); go() { ls; }; go; $B 'x | y' # z",
                ],
                "bash date ls",
            ),
            (
                "bash",
                vec!["-c", "cat <<EOF\nnope 1\nEOF\nls"],
                "bash cat ls",
            ),
            (
                "bash",
                vec![
                    "-c",
                    "sudo run {{ env \"A\" }}\n{{ if x }}\nls {{ end }}\n{{ .cmd }} y",
                ],
                "bash ls run sudo",
            ),
            (
                "bash",
                vec!["-c", "~/bin/a -x && $HOME/b"],
                "bash ~/b ~/bin/a",
            ),
            (
                "bash",
                vec!["-c", "ls 2>&1 >|out; i=$((i+1)); a=(x y); wc >&2"],
                "bash ls wc",
            ),
            ("bash", vec!["-c", "case $1 in a) x;; esac; ls"], "bash ls"),
            ("bash", vec!["-c", "# in case\nsource a; 'ls'"], "bash ls"),
            ("bash", vec!["-c", "echo 'not closed"], "bash"),
            ("bash", vec!["/opt/run.sh", "x"], "/opt/run.sh bash"),
            (
                "bash",
                vec!["local/run.sh"],
                "bash consul local/run.sh set wc",
            ),
            ("local/run.sh", vec![], "bash consul local/run.sh set wc"),
            ("python3", vec!["-c", "import os"], "python3"),
            ("python3", vec!["local/run.sh"], "local/run.sh python3"),
            ("python3", vec!["-m", "http.server"], "python3"),
        ] {
            assert_eq!(
                found_programs(command, &args),
                expected,
                "{command} {args:?}"
            );
        }
    }
}
