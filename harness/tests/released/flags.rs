use std::process::Command;

crate::tests! {
    every_released_option_is_accepted: [Long],
    a_removed_option_is_found: [],
}

/// Each line of `flags.txt` is a command with one option. The test adds `--help`, so that nothing runs. If an option
/// was removed, or does not accept its value any more, the command fails before it prints the help.
fn every_released_option_is_accepted() {
    let lines = include_str!("flags.txt").lines();
    let lines: Vec<&str> = lines.filter(|line| !line.is_empty()).collect();
    assert!(lines.len() > 300, "only {} options", lines.len());
    let refused: Vec<String> = lines.into_iter().filter_map(refusal).collect();
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

fn a_removed_option_is_found() {
    assert!(refusal("up --no-such-option").is_some());
    assert!(refusal("up --servers many").is_some());
}

fn refusal(line: &str) -> Option<String> {
    let command = Command::new(env!("CARGO_BIN_EXE_rehearse"))
        .args(line.split(' '))
        .arg("--help")
        .env_clear()
        .output()
        .expect("the command starts");
    let error = String::from_utf8_lossy(&command.stderr);
    (!command.status.success()).then(|| format!("rehearse {line}: {}", error.trim()))
}
