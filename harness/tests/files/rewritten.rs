//! Scripts that are written in another way give the same results. `docker/as_written/rewritten.rs` has the boots.

use std::path::{Path, PathBuf};

use rehearse_job::adapt::ParsedJob;
use serde_json::json;

use crate::lint::{edited, edits, findings};
use crate::rewrite::Rewriter;

crate::tests! {
    lint_finds_the_same_in_rewritten_scripts: [],
    lint_finds_the_same_in_rewritten_scripts_without_a_fault: [Variant],
    lint_finds_the_same_in_all_other_rewritten_fixtures: [Nightly],
    a_rewritten_task_needs_the_same_programs: [],
}

fn changes_script(edit: &Path) -> bool {
    std::fs::read_to_string(edit).unwrap().contains(".sh.tpl\n")
}

fn lint_finds_the_same_in_rewritten_scripts() {
    assert_same_findings(
        edits("faults")
            .into_iter()
            .filter(|edit| changes_script(edit)),
    );
}

fn lint_finds_the_same_in_rewritten_scripts_without_a_fault() {
    let near = edits("near").into_iter();
    assert_same_findings(near.filter(|edit| changes_script(edit)));
}

fn lint_finds_the_same_in_all_other_rewritten_fixtures() {
    let all = edits("faults").into_iter().chain(edits("near"));
    assert_same_findings(all.filter(|edit| !changes_script(edit)));
}

fn assert_same_findings(edits: impl Iterator<Item = PathBuf>) {
    let rules = |dir: &Path| {
        let mut rules = Vec::from_iter(
            findings(dir)
                .iter()
                .map(|finding| (finding.rule, finding.severity)),
        );
        rules.sort();
        rules
    };
    let (mut rewriter, mut wrong) = (Rewriter::new(), Vec::new());
    for edit in edits {
        let folder = edited(&edit);
        let (expected, mut scripts) = (rules(folder.path()), String::new());
        for role in ["server", "client"] {
            let file = folder.path().join(format!("templates/{role}.sh.tpl"));
            let (script, _) = rewriter.script(&std::fs::read_to_string(&file).unwrap(), &[]);
            std::fs::write(file, &script).unwrap();
            scripts += &script;
        }
        let seen = rules(folder.path());
        if seen != expected {
            wrong.push(format!(
                "case {}: {expected:?}\nbecame {seen:?}\n{scripts}",
                edit.display()
            ));
        }
    }
    assert!(
        wrong.is_empty(),
        "seed {}\n{}",
        rewriter.seed,
        wrong.join("\n")
    );
}

fn a_rewritten_task_needs_the_same_programs() {
    let mut rewriter = Rewriter::new();
    for (script, expected) in [
        ("cd /srv\nexec python3 -m http.server", "cd echo python3 sh"),
        (
            "NAME() {\nredis-cli ping | grep PONG\n}\nNAME",
            "echo grep redis-cli sh",
        ),
        (
            "cat > a <<NAME\nruby a\nNAME\nnginx -p {{ env \"A\" }}",
            "cat echo nginx sh",
        ),
        (
            "NAME=node\nwhile sleep 1; do\n$NAME a.js\ndone",
            "echo node sh sleep",
        ),
    ] {
        for name in ["serve", "showcase", "java"].repeat(10) {
            let (script, _) = rewriter.script(
                &format!("#!/usr/bin/env sh\necho\n{}", script.replace("NAME", name)),
                &[],
            );
            for args in [json!(["-c", script]), json!(["local/run"])] {
                let task = json!({
                    "Driver": "raw_exec",
                    "Config": { "command": "sh", "args": args },
                    "Templates": [{ "DestPath": "local/run", "EmbeddedTmpl": script }],
                });
                let programs =
                    ParsedJob::of(json!({ "TaskGroups": [{ "Tasks": [task] }] })).programs();
                assert_eq!(
                    Vec::from_iter(programs).join(" "),
                    expected,
                    "seed {}\n{script}",
                    rewriter.seed
                );
            }
        }
    }
}
