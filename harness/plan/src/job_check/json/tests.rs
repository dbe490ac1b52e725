//! Tests jobs in JSON. Nomad 1.11.3 accepts and refuses the same ones.

use super::super::{CheckedJobFile, check};
use super::*;
use crate::job_check::CheckOptions;

const JOB: &str = r#"{
  "ID": "web",
  "Datacenters": ["dc1"],
  "TaskGroups": [{
    "Name": "g",
    "Tasks": [{ "Name": "t", "Driver": "docker", "Config": { "image": "web:1" } }]
  }]
}"#;

fn checked(text: &str, version: Option<&str>) -> CheckedJobFile {
    let options = CheckOptions {
        version: version.map(|text| text.parse().unwrap()),
        ..CheckOptions::default()
    };
    check("a.json", text, &options)
}

fn messages(text: &str, version: Option<&str>) -> Vec<String> {
    let findings = checked(text, version).findings.into_iter();
    let findings = findings.filter(|finding| finding.severity != JobFindingSeverity::Note);
    findings.map(|finding| finding.to_string()).collect()
}

/// Returns the job with more fields of its group, in line 6.
fn with(fields: &str) -> String {
    JOB.replace("    \"Tasks\"", &format!("{fields},\n\"Tasks\""))
}

#[test]
fn a_job_is_read_with_and_without_its_wrapper_and_in_any_case() {
    assert!(
        checked(&format!("\u{feff}{JOB}"), None).findings[0]
            .message
            .contains("byte order mark")
    );
    let wrapped = format!(" {{ \"Job\": {JOB}, \"EnforceIndex\": true }}");
    for text in [JOB, &wrapped, &wrapped.to_lowercase()] {
        let found = checked(text, None);
        assert_eq!(found.findings, [], "{text}");
        assert_eq!(
            (found.job.as_deref(), found.drivers),
            (Some("web"), vec!["docker".to_owned()])
        );
        assert!(is_job(text));
    }
    assert!(!is_job(r#"{ "name": "a package" }"#));
}

/// Fields of the group, and the beginning of the finding.
const MISTAKES: &[(&str, &str)] = &[
    (
        r#""Count": -1"#,
        "error: a.json:6:10: Task group count can't be negative",
    ),
    (
        r#""Count": "2""#,
        "error: a.json:6:10: `Count`: expected a whole number, found `\"2\"`",
    ),
    (
        r#""Count": 1.0"#,
        "error: a.json:6:10: `Count`: expected a whole number, found `1.0`",
    ),
    (
        r#""ShutdownDelay": "5s""#,
        "error: a.json:6:18: `ShutdownDelay`: expected a number of nanoseconds, found `\"5s\"`",
    ),
    (
        r#""Meta": {"a.b": 1}"#,
        "error: a.json:6:17: `a.b`: expected a string, found `1`",
    ),
    (
        r#""Networks": {}"#,
        "error: a.json:6:13: `Networks`: expected a list, found `{}`",
    ),
    (
        r#""Services": [null]"#,
        "error: a.json:6:14: `Services`: expected an object, found `null`",
    ),
    (
        r#""EphemeralDisk": {"SizeMB": 0}"#,
        "error: a.json:6:29: minimum DiskMB value is 10; got 0",
    ),
    (
        r#""Constraints": [{"LTarget": "${node.class}", "RTarget": "a"}]"#,
        "error: a.json:6:17: each of `Constraints` needs an `Operand`, e.g. `=`",
    ),
    (
        r#""Volumes": {"v": {"Type": "nfs", "Source": "a"}}"#,
        "warning: a.json:6:27: Nomad silently ignores a volume",
    ),
    (
        r#""Networks": [{"ReservedPorts": [{"Label": "a", "Value": 80}, {"Label": "b", "Value": 80}]}]"#,
        "error: a.json:6:62: ",
    ),
    (
        r#""Cuont": 2"#,
        "warning: a.json:6:10: Nomad ignores the unknown field `Cuont` (did you mean `Count`?)",
    ),
    (
        r#""Restart": {"Attempts": 1}"#,
        "warning: a.json:6:12: Nomad ignores the unknown field `Restart` (did you mean `RestartPolicy`?)",
    ),
    (
        r#""Count": 1,"#,
        "error: a.json:6:12: invalid JSON: key must be a string",
    ),
];

#[test]
fn mistakes_are_reported_at_their_place_in_the_json() {
    for (fields, expected) in MISTAKES {
        let found = messages(&with(fields), None);
        assert!(
            found.iter().any(|message| message.starts_with(expected)),
            "{expected}: {found:#?}"
        );
    }
    for (wrong, expected) in [
        ("[null]", "must be non-empty"),
        ("[\"a\"], \"Stop\": 1", "`Stop`: expected `true`"),
    ] {
        let found = messages(&JOB.replace("[\"dc1\"]", wrong), None).concat();
        assert!(
            found.starts_with("error") && found.contains(expected),
            "{found}"
        );
    }
    let no_id = messages(&JOB.replace("\"ID\"", "\"Name\""), None);
    assert_eq!(no_id, ["error: a.json:1:1: Missing job ID"]);
    let after = messages(&format!("{JOB}\n}}"), None);
    assert_eq!(
        after,
        ["warning: a.json:9:1: Nomad ignores everything after the end of the job"]
    );
}

#[test]
fn a_message_has_the_api_names_of_its_fields() {
    let periodic = JOB.replace(
        r#""ID""#,
        r#""Type": "batch", "Periodic": {"Spec": "@daily"}, "ID""#,
    );
    let found = messages(&periodic, None).concat();
    assert!(
        found.contains("(in JSON, `cron` is `Spec`, `crons` is `Specs`)"),
        "{found}"
    );
    let small_disk = with(r#""EphemeralDisk": {"SizeMB": 10}"#);
    let found = messages(&small_disk, None).concat();
    assert!(found.contains("`size` is `SizeMB`"), "{found}");
}

#[test]
fn texts_are_never_evaluated() {
    let text = JOB.replace("\"web\"", r#""${var.a}%{if}\"\\\né""#);
    assert_eq!(
        checked(&text, None).job.as_deref(),
        Some("${var.a}%{if}\"\\\né")
    );
}

#[test]
fn an_older_version_ignores_a_newer_field() {
    let text = with(r#""Disconnect": { "Reconcile": "wrong" }"#);
    assert!(checked(&text, Some("1.8.0")).is_refused());
    let expected = "warning: a.json:6:15: Nomad ignores `Disconnect` before 1.8.0";
    assert_eq!(messages(&text, Some("1.7.7")), [expected]);
    assert_eq!(checked(&text, Some("1.7.7")).from, Version::new(1, 8, 0));
}

/// The file is the output of `nomad job inspect` of Nomad 1.11.3.
#[test]
fn the_defaults_that_servers_add_are_no_mistakes() {
    let text = include_str!("inspected.json");
    assert_eq!(messages(text, Some("1.11.3")), [""; 0]);
}

#[test]
fn hcl_in_the_syntax_of_json_is_neither_accepted_nor_called_invalid() {
    let found = checked(r#"{ "job": { "web": { "group": {} } } }"#, None);
    let kinds: Vec<_> = found
        .findings
        .iter()
        .map(|finding| (finding.severity, finding.about))
        .collect();
    assert_eq!(
        kinds,
        [(JobFindingSeverity::Error, JobFindingSubject::Rehearsal)]
    );
}
