//! A recorded boot keeps its verdict if its scripts, units and settings are written in another way.

use std::path::Path;

use regex::{Captures, Regex};
use serde_json::Value;

use super::judged::judge_folder;
use super::mistakes::{DOUBTFUL, HEALTHY, OF_FILES, OF_JOINING, OF_SCRIPTS, UNFINISHED};
use super::{CLIENT, SERVER, configuration};
use crate::recordings;
use crate::rewrite::Rewriter;

crate::tests! {
    a_rewritten_boot_has_the_same_verdict_and_blames_the_same_lines: [],
}

const OTHER_UNIT: &str = "nomad-main";

fn a_rewritten_boot_has_the_same_verdict_and_blames_the_same_lines() {
    let (mut rewriter, mut wrong) = (Rewriter::new(), Vec::new());
    let place = Regex::new(r"(server|client)\.sh:(\d+)").unwrap();
    for (name, edits, _) in [
        HEALTHY, OF_SCRIPTS, OF_FILES, OF_JOINING, DOUBTFUL, UNFINISHED,
    ]
    .concat()
    {
        let folder = configuration(edits);
        let mut recording = recordings::read(&format!("boots/{name}"));
        let expected = judge_folder(folder.path(), recording.clone());
        let [server, client] = [SERVER, CLIENT].map(|file| {
            let machine = &mut recording["machines"]
                [format!("aws_instance.{}", file.trim_end_matches(".sh"))];
            let ran = &mut machine["ran"];
            rewrite_files(ran, &rewriter.noise());
            rewrite_script(
                &mut rewriter,
                &folder.path().join(file),
                &mut ran["booted"]["first"],
            )
        });
        let (exit, text) = judge_folder(folder.path(), recording);
        let text = place.replace_all(&text, |found: &Captures<'_>| {
            let (_, origins) = if &found[1] == "server" {
                &server
            } else {
                &client
            };
            format!(
                "{}.sh:{}",
                &found[1],
                origins[found[2].parse::<usize>().unwrap() - 1]
            )
        });
        let seen = (exit, text.replace(OTHER_UNIT, "nomad"));
        if seen != expected {
            wrong.push(format!(
                "case {name}: {expected:?}\nbecame {seen:?}\n{}\n{}",
                server.0, client.0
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

/// Also moves the line at which the recorded run has stopped.
fn rewrite_script(rewriter: &mut Rewriter, file: &Path, run: &mut Value) -> (String, Vec<usize>) {
    let (old, recorded) = (std::fs::read_to_string(file).unwrap(), run.to_string());
    let failed = Vec::from_iter(
        old.lines()
            .filter(|line| recorded.contains(&format!("{line:?}"))),
    );
    let (new, origins) = rewriter.script(&old, &failed);
    std::fs::write(file, &new).unwrap();
    for (number, text) in [
        ("/line/0", "/line/1"),
        ("/went_on/0/line", "/went_on/0/text"),
    ] {
        let text = run.pointer(text).and_then(Value::as_str);
        let find = |script: &str| script.lines().position(|line| Some(line) == text);
        if let (Some(before), Some(after)) = (find(&old), find(&new)) {
            let number = run.pointer_mut(number).unwrap();
            *number = (number.as_u64().unwrap() + (after - before) as u64).into();
        }
    }
    (new, origins)
}

/// Adds a comment to settings and units, breaks the agent's command, and gives its unit another name.
fn rewrite_files(ran: &mut Value, comment: &str) {
    for (files, content) in [("/texts", ""), ("/disk/entries", "/content/Text")] {
        for (path, file) in ran.pointer_mut(files).unwrap().as_object_mut().unwrap() {
            if let Some(Value::String(text)) = file.pointer_mut(content)
                && [".hcl", ".service", "/start"]
                    .iter()
                    .any(|end| path.ends_with(end))
            {
                *text = text.replace("nomad agent -", "nomad \\\n  'agent' -")
                    + &format!("\n# {comment}\n");
            }
        }
    }
    let disk = ran["disk"]["entries"].as_object_mut().unwrap();
    for (mut path, entry) in std::mem::take(disk) {
        if ["/nomad.service", "/services/nomad", "/enabled/nomad"]
            .iter()
            .any(|end| path.ends_with(end))
        {
            path = path.replace("nomad", OTHER_UNIT);
        }
        disk.insert(path, entry);
    }
}
