//! The scripts that choose the checks for a change, and that go on with a run.

use std::collections::BTreeSet;
use std::process::Command;

use regex::regex;

use crate::{read, root};

/// Runs a script at the top of the repository, and returns its exit code and standard output.
fn bash(script: &str) -> (Option<i32>, String) {
    let mut command = Command::new("bash");
    command.args(["-euc", script]).current_dir(root());
    let output = command.env_remove("REHEARSE_CONTINUE").output().unwrap();
    (
        output.status.code(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

#[test]
#[ignore = "needs Bash 4 and a Git checkout"]
fn each_part_that_is_said_to_be_tied_has_a_file() {
    let (_, tied) = bash(
        r#". ci/lib/changed.sh; git ls-files | while read -r file; do parts_of_file "$file"; done"#,
    );
    let mut tied = BTreeSet::from_iter(tied.split_whitespace());
    tied.insert("changed");

    let script = read("ci/nightly.sh");
    let (_, list) = script.split_once("# Parts that are tied").unwrap();
    let (list, _) = list.split_once("# Parts for a release").unwrap();
    let listed = regex!(r"(?m)^#   (\S+)").captures_iter(list);
    let listed = BTreeSet::from_iter(listed.map(|line| line.extract::<1>().1[0]));
    assert_eq!(tied, listed);
}

#[test]
#[ignore = "needs Bash 4"]
fn a_run_goes_on_with_the_parts_that_have_not_passed_only_if_it_is_told_so() {
    let target = tempfile::tempdir().unwrap();
    let run = |variables: &str, second: &str| {
        let (code, out) = bash(&format!(
            "CARGO_TARGET_DIR='{}' {variables}; . ci/lib/results.sh; begin_run test
             run_and_note a echo ran a; run_and_note b eval 'echo ran b; {second}'; print_results",
            target.path().display()
        ));
        let ran = String::from_iter(out.lines().filter_map(|line| line.strip_prefix("ran ")));
        (code, ran, out.contains("in an earlier run"))
    };
    let go_on = "REHEARSE_CONTINUE=1";
    assert_eq!(run("", "false"), (Some(1), "ab".to_owned(), false));
    assert_eq!(run(go_on, "kill $$"), (None, "b".to_owned(), false));
    assert_eq!(run(go_on, "true"), (Some(0), "b".to_owned(), true));
    assert_eq!(run("", "true"), (Some(0), "ab".to_owned(), false));
}
