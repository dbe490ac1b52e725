//! Compares the errors with the answers of Nomad 1.6.5 to `PUT /v1/validate/job`. `nomad-1.6.5.json`
//! contains whole jobs with their errors. `refusals-of-nomad-1.6.5.json` contains one large job, with
//! the errors after changing a single value.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::*;
use crate::jobspec::canonicalize;

#[derive(Deserialize)]
struct Case {
    case: String,
    job: serde_json::Value,
    errors: Vec<String>,
}

/// The version that gave the answers.
const RECORDED_VERSION: Version = Version::new(1, 6, 5);

/// A case that the parser already rejects.
const REJECTED_BY_PARSER: &str = "type";

#[test]
fn errors_are_the_same_as_nomads() {
    let cases: Vec<Case> = serde_json::from_str(include_str!("nomad-1.6.5.json")).expect("JSON");
    assert!(cases.len() > 40);
    let mut wrong = Vec::new();
    for case in cases.iter().filter(|case| case.case != REJECTED_BY_PARSER) {
        let mut job: Job = serde_json::from_value(case.job.clone()).expect(&case.case);
        canonicalize(&mut job);
        let found: Vec<String> = validate_for(&job, &RECORDED_VERSION)
            .iter()
            .map(|e| comparable(e))
            .collect();
        let expected: Vec<String> = case.errors.iter().map(|e| comparable(e)).collect();
        if found != expected {
            wrong.push(format!(
                "{}:\n  expected {expected:?}\n  found    {found:?}",
                case.case
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[derive(Deserialize)]
struct RecordedErrors {
    job: serde_json::Value,
    cases: Vec<ChangedValue>,
}

/// A job in which one value is changed.
#[derive(Deserialize)]
struct ChangedValue {
    at: Vec<serde_json::Value>,
    is: serde_json::Value,
    errors: Vec<String>,
}

/// Returns whether the simulator intentionally gives another answer, or finds the error elsewhere.
fn is_intended_difference(case: &ChangedValue) -> bool {
    let last = case.at.last().and_then(|key| key.as_str());
    let elsewhere = [
        // Checked when the job is registered.
        "NodePool",
        "Payload",
        // Rejected because it is not simulated.
        "SizeMB",
        "Volumes",
        "VolumeMounts",
        "MemoryMaxMB",
    ];
    let is = |value: serde_json::Value| case.is == value;
    last.is_some_and(|key| elsewhere.contains(&key))
        // A job without a name gets its ID as the name.
        || (last == Some("Name") && case.at.len() == 1)
        // Nomad adds the missing values of any block, the simulator only those of missing blocks.
        || is(serde_json::json!({}))
        // Script checks, change scripts and cores are rejected because they are not simulated.
        || is("script".into())
        || !case.is["Cores"].is_null()
}

/// Returns the single errors, without their count and without intended differences.
fn single_errors(errors: &[String]) -> BTreeSet<String> {
    let lines = errors.iter().flat_map(|error| error.split('\n'));
    lines
        .map(|line| comparable(line.trim_start_matches(['\t', '*', ' '])))
        .filter(|line| !line.is_empty() && !line.ends_with(" occurred:"))
        .collect()
}

#[test]
fn errors_of_single_values_are_the_same_as_nomads() {
    let text = include_str!("refusals-of-nomad-1.6.5.json");
    let recorded: RecordedErrors = serde_json::from_str(text).expect("JSON");
    let mut wrong = Vec::new();
    let mut compared = 0;
    for case in recorded
        .cases
        .iter()
        .filter(|case| !is_intended_difference(case))
    {
        let mut job = recorded.job.clone();
        let place = case.at.iter().fold(&mut job, |value, key| match key {
            serde_json::Value::String(key) => &mut value[key.as_str()],
            key => &mut value[key.as_u64().expect("a number") as usize],
        });
        *place = case.is.clone();
        // Jobs that cannot be parsed get the answer 400 here.
        let Ok(mut job) = serde_json::from_value::<Job>(job) else {
            continue;
        };
        canonicalize(&mut job);
        compared += 1;
        let (found, expected) = (
            single_errors(&validate_for(&job, &RECORDED_VERSION)),
            single_errors(&case.errors),
        );
        if found != expected {
            wrong.push(format!(
                "{:?} = {}:\n  expected {expected:?}\n  found    {found:?}",
                case.at, case.is
            ));
        }
    }
    assert!(compared > 400, "{compared}");
    assert!(wrong.is_empty(), "{}: {}", wrong.len(), wrong.join("\n"));
}

/// Not compared with a real server, but with the source code of 1.8.3.
#[test]
fn service_names_and_disconnect_times_are_validated() {
    let errors = |kind: &str, group: &str| {
        let text = format!(
            "job \"j\" {{\n type = \"{kind}\"\n group \"g\" {{\n {group}\n task \"t\" {{\n driver = \
             \"raw_exec\"\n }}\n }}\n}}\n"
        );
        let mut job = crate::jobspec::parse(&text, &Default::default()).expect("it parses");
        canonicalize(&mut job);
        // Since 1.10.0, servers have other rules for disconnected clients.
        validate_for(&job, &Version::new(1, 9, 7))
    };
    let service = |name: &str| {
        let name = name.replace("${", "$${");
        format!("service {{\n name = \"{name}\"\n provider = \"nomad\"\n }}")
    };
    let longest = "a".repeat(63);
    for name in ["a", "whoami-2", "${NOMAD_JOB_NAME}-web", "A1", &longest] {
        assert_eq!(errors("service", &service(name)), [""; 0], "{name}");
    }
    let too_long = "a".repeat(64);
    for name in [
        "a.b",
        "-a",
        "a-",
        "my_service",
        "${NOMAD_JOB_NAME",
        &too_long,
    ] {
        let message = errors("service", &service(name)).join("\n");
        let wanted = format!("no longer than 63 characters: {name:?}");
        assert!(message.contains(&wanted), "{name}: {message}");
    }
    let twice = format!("{}\n{}", service("a"), service("a"));
    let message = errors("service", &twice).join("\n");
    assert!(
        message.contains("Services are not unique: group->a"),
        "{message}"
    );
    let other = format!("{}\n{}", service("a"), service("b"));
    assert_eq!(errors("service", &other), [""; 0]);
    let stop = |after: &str| format!("stop_after_client_disconnect = \"{after}\"");
    assert_eq!(errors("service", &stop("1m")), [""; 0]);
    assert_eq!(
        errors("batch", &stop("-1m")),
        ["stop_after_client_disconnect must be a positive value"]
    );
    assert_eq!(
        errors("system", &stop("1m")),
        ["stop_after_client_disconnect can only be set in batch and service jobs"]
    );
    let message = errors("service", "max_client_disconnect = \"-1m\"").join("\n");
    assert!(
        message.contains("max_client_disconnect cannot be negative"),
        "{message}"
    );
}

#[test]
fn validation_depends_on_the_simulated_version() {
    let task = serde_json::json!({ "Name": "alloc", "Driver": "raw_exec" });
    let job = serde_json::json!({ "ID": "j", "Name": "j", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
    let mut job: Job = serde_json::from_value(job).expect("a job");
    canonicalize(&mut job);
    assert!(
        validate(&job).join("\n").contains("alloc"),
        "from 1.11.0 on"
    );
    crate::version::follow_in_this_test(1, 10, 5);
    assert_eq!(validate(&job), [""; 0]);
}

/// Real servers accept this too. The client runs the tasks in the order of their hooks.
#[test]
fn a_group_may_only_have_tasks_with_hooks() {
    let text = "job \"j\" {\n group \"g\" {\n task \"t\" {\n driver = \"raw_exec\"\n leader = true\n \
                lifecycle {\n hook = \"poststart\"\n }\n }\n }\n}\n";
    let mut job = crate::jobspec::parse(text, &Default::default()).expect("it parses");
    canonicalize(&mut job);
    assert_eq!(validate(&job), [""; 0]);
}

/// Removes intended differences: a word that later versions changed, and messages of other libraries
/// for regular expressions and cron expressions.
fn comparable(error: &str) -> String {
    let error = error.replace("stanza", "block");
    let foreign = ["failed to compile: ", "Invalid cron spec "];
    let end = foreign.iter().filter_map(|text| error.find(text)).min();
    error[..end.unwrap_or(error.len())].to_owned()
}
