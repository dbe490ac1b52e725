//! Text from users' files, clusters and AWS is escaped in every output. It cannot start a new line, control the
//! terminal, run a command of a CI server, or add HTML tags and table cells.

use std::path::Path;
use std::process::Command;

use rehearse_compare::{Comparison, ComparisonSide, Gate, Tolerances};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::timeline::Timeline;
use rehearse_scenario::report::{self, Report};
use serde_json::{Value, json};

crate::tests! {
    reports_escape_hostile_text: [],
    comparisons_escape_hostile_text: [],
    commands_escape_hostile_text_from_files: [],
}

/// A text that could do harm as a name, tag, description or output of a job.
const HOSTILE: &str = "x\n::error file=a::FORGED\r\nerror: FORGED\n# FORGED\n| FORGED | y |\u{1b}]0;title\u{7}\
                       \u{9b}31m\u{202e}txt\u{200b}\u{2028}##[error]FORGED]]></script><img src=x onerror=alert(1)>\
                       `b`|c|[l](http://x)&amp;\"'";

/// The same text, quoted for HCL and JSON.
fn quoted() -> String {
    serde_json::to_string(HOSTILE).unwrap()
}

/// Inserts it into every string of a value, if the type allows it.
fn with_hostile_text<T: serde::Serialize + serde::de::DeserializeOwned>(text: &str) -> T {
    fn walk(value: &mut Value, key: &str) {
        let fixed = ["verdict", "role", "arch", "kind", "standing", "started_at"];
        match value {
            Value::String(text) if !fixed.contains(&key) => *text = HOSTILE.to_owned(),
            Value::Array(all) => all.iter_mut().for_each(|element| walk(element, key)),
            Value::Object(all) => all.iter_mut().for_each(|(key, one)| walk(one, key)),
            _ => {}
        }
    }
    let mut value = serde_json::from_str(text).unwrap();
    walk(&mut value, "");
    serde_json::from_value(value).unwrap()
}

fn a_report() -> Report {
    let stored = include_str!("../../scenario/src/report/html/fixtures/result.json");
    let mut stored: Value = serde_json::from_str(stored).unwrap();
    let effect = json!({ "job": "", "group": "", "kind": "pinned", "instances": 1, "of": 1, "tries": 1, "reason": "" });
    stored["capacity"] = json!({
        "nodes": [{ "name": "", "zone": "", "instances": 1, "cpu_percent": 1, "memory_percent": 1 }],
        "cases": [{ "event": { "zone": "" }, "tries": 1, "effects": [effect] }],
        "unplaced": [effect],
        "on_one_node": [{ "job": "", "group": "", "instances": 1, "node": "" }],
    });
    let mut report: Report = with_hostile_text(&stored.to_string());
    report.verdict = report::Verdict::Failed;
    report.reason = Some(HOSTILE.to_owned());
    report.findings = vec![
        RunFindingKind::Cause.with(HOSTILE),
        RunFindingKind::Note.with(HOSTILE),
    ];
    report
}

fn timeline() -> Timeline {
    with_hostile_text(include_str!(
        "../../scenario/src/report/html/fixtures/timeline.json"
    ))
}

fn is_hidden(letter: char) -> bool {
    (letter.is_control() && letter != '\n')
        || "\u{200b}\u{200e}\u{202a}\u{202e}\u{2028}\u{2066}\u{feff}".contains(letter)
}

/// Fails if the text could forge lines or control a terminal or CI server.
fn assert_harmless_lines(what: &str, text: &str) {
    assert!(
        text.contains("FORGED"),
        "{what}: the hostile text is missing"
    );
    for line in text.lines() {
        let begin = line.trim_start();
        let forged = ["::", "error: FORGED", "# FORGED", "| FORGED"];
        let is_forged = forged.iter().any(|forged| begin.starts_with(forged));
        assert!(!is_forged, "{what}: a line is forged: {line:?}");
        assert!(!line.contains("##["), "{what}: a command: {line:?}");
        assert!(!line.contains(is_hidden), "{what}: a code: {line:?}");
    }
}

/// Fails if the text has a meaning in Markdown. GitHub's rules count: a backslash, or code between backticks or tags,
/// escapes a character.
fn assert_harmless_markdown(what: &str, text: &str) {
    assert!(
        text.contains("FORGED"),
        "{what}: the hostile text is missing"
    );
    assert!(!text.contains(is_hidden), "{what}: a code: {text:?}");
    assert!(
        !text.contains("<img") && !text.contains("</script"),
        "{what}: a tag: {text}"
    );
    assert!(!text.contains("[l]("), "{what}: a link: {text}");
    let mut columns = None;
    for line in text.lines() {
        let forged = ["# FORGED", "| FORGED", "::"];
        let is_forged = forged.iter().any(|forged| line.starts_with(forged));
        assert!(!is_forged, "{what}: a line is forged: {line}");
        let cells = line.replace("\\|", "").matches('|').count();
        if line.starts_with('|') {
            assert_eq!(
                *columns.get_or_insert(cells),
                cells,
                "{what}: a cell: {line}"
            );
        } else {
            columns = None;
        }
    }
}

/// Fails if the text adds a tag or an attribute to a page or an XML document.
fn assert_harmless_markup(what: &str, text: &str) {
    assert!(
        text.contains("FORGED"),
        "{what}: the hostile text is missing"
    );
    assert!(!text.contains(is_hidden), "{what}: a code");
    for tag in ["<img", "</script", "]]>", "<x"] {
        assert!(!text.contains(tag), "{what}: {tag}");
    }
}

fn reports_escape_hostile_text() {
    let (report, timeline) = (a_report(), timeline());
    let reports = [report.clone(), report];
    assert_harmless_lines("summary", &report::terminal_summary(&reports, false));
    for event in &timeline.events {
        let line = report::live_line(&reports[0].engine, &[], event);
        if let Some(line) = line.filter(|line| line.contains("FORGED")) {
            assert_eq!(line.lines().count(), 1, "{line}");
            assert_harmless_lines("live", &line);
        }
    }
    assert_harmless_markdown("summary.md", &report::markdown_summary(&reports, None));
    assert_harmless_markup("report.html", &report::run_page(&reports[0], &timeline));
    let runs = [(&reports[0], Some(HOSTILE.to_owned()))];
    assert_harmless_markup(
        "index.html",
        &report::index_page(&runs, None, report::Verdict::Failed),
    );
    let xml = report::junit_suite(&reports);
    assert_harmless_markup("junit.xml", &xml);
    let document = roxmltree::Document::parse(&xml).unwrap();
    let cases = document
        .descendants()
        .filter(|node| node.has_tag_name("testcase"));
    assert_eq!(cases.count(), 2);
}

fn comparisons_escape_hostile_text() {
    let scratch = tempfile::tempdir().unwrap();
    let sides = ["a", "b"].map(|name| {
        let folder = scratch.path().join(name);
        std::fs::create_dir(&folder).unwrap();
        let mut report = a_report();
        if name == "b" {
            report.verdict = report::Verdict::Passed;
        }
        std::fs::write(folder.join("result.json"), report::to_json(&report)).unwrap();
        ComparisonSide::read(&folder).unwrap()
    });
    let comparison = Comparison::of(&sides, &Tolerances::default(), Gate::All);
    assert_harmless_lines("compare", &comparison.to_text());
    assert_harmless_markdown("compare", &comparison.to_markdown());
    assert_harmless_markup("compare", &comparison.to_html());
}

/// Runs the command in a folder. Returns standard output and standard error.
fn rehearse(folder: &Path, args: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_rehearse"));
    let command = command.current_dir(folder).args(args);
    let output = command.env("REHEARSE_CONFIG", "").output().unwrap();
    let both = [output.stdout, output.stderr].concat();
    String::from_utf8(both).unwrap()
}

fn commands_escape_hostile_text_from_files() {
    let (scratch, text) = (tempfile::tempdir().unwrap(), quoted());
    let folder = scratch.path();
    let write = |name: &str, text: String| std::fs::write(folder.join(name), text).unwrap();
    std::fs::create_dir(folder.join("scenarios")).unwrap();
    write(
        "main.tf",
        format!(
            "provider \"aws\" {{\n  region = {text}\n}}\nresource \"aws_instance\" \"server\" {{\n  ami = {text}\n  \
             instance_type = {text}\n  tags = {{\n    Name = {text}\n    nomad = {text}\n  }}\n}}\n"
        ),
    );
    write(
        "a.nomad.hcl",
        format!(
            "job {text} {{\n  group {text} {{\n    task {text} {{\n      driver = {text}\n      config {{\n        \
             command = {text}\n      }}\n    }}\n  }}\n}}\n"
        ),
    );
    write(
        "scenarios/hostile.scenario.hcl",
        format!(
            "scenario \"hostile\" {{\n  description = {text}\n  expect \"deployment\" {{\n    job = {text}\n  }}\n}}\n"
        ),
    );
    let commands: [&[&str]; 7] = [
        &["lint", "."],
        &["plan", "."],
        &["job", "check", "a.nomad.hcl"],
        &["scenario", "list"],
        &["scenario", "show", "hostile"],
        &["scenario", "show", "hostile", "--format", "json"],
        &["lint", ".", "--format", "json"],
    ];
    for args in commands {
        assert_harmless_lines(&args.join(" "), &rehearse(folder, args));
    }
}
