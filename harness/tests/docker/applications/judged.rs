//! Judges each run of `mistakes.rs` from its recording, and records it again on real Nomad.

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rehearse_diagnosis::WatchedRecording;
use rehearse_nomad::accept::{Acceptance, ConcernKind, Criteria};
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject, to_notes};
use rehearse_scenario::report::Verdict;
use rehearse_scenario::runner::HostProblems;
use serde_json::{Value, json};

use super::mistakes::{CASES, Case, Expected, Found, LIVE};
use super::{assert_line, job};
use crate::needs::{Need, Test, find};
use crate::{Sandbox, recordings};

pub(crate) fn tests() -> Vec<Test> {
    let mut tests = vec![
        Test::new(
            "applications::edited::rules",
            &[],
            super::rules::each_other_rule_finds_its_planted_mistake,
        ),
        Test::new(
            "applications::recorded::rules",
            &[],
            super::rules::each_rule_speaks_for_its_own_cases_and_no_others,
        ),
        Test::new(
            "applications::recorded::wording",
            &[],
            the_wording_is_as_in_the_snapshot,
        ),
        Test::new(
            "applications::recorded::entries",
            &[],
            a_failure_is_accepted_by_its_own_entries_and_by_no_others,
        ),
        Test::new(
            "applications::edited::out-of-memory",
            &[],
            a_task_that_is_out_of_memory_is_named,
        ),
        Test::new(
            "applications::edited::ended-although-healthy",
            &[],
            a_service_that_its_leader_ends_fails_although_it_was_healthy,
        ),
        Test::new(
            "applications::edited::volume-stays",
            &[],
            a_volume_that_stays_behind_is_named,
        ),
        Test::new(
            "applications::edited::not-ready",
            &[],
            a_request_to_an_instance_that_is_not_ready_is_explained,
        ),
        Test::new(
            "applications::edited::substitutes",
            &[],
            a_substitute_excuses_only_a_job_that_has_never_worked,
        ),
        Test::new(
            "applications::edited::other-folder",
            &[],
            data_beside_a_volume_fails_its_job,
        ),
    ];
    tests.extend(CASES.iter().flat_map(tests_of));
    tests
}

fn tests_of(case: &'static Case) -> [Test; 3] {
    let name = |module| format!("applications::{module}::{}", case.name);
    let when = if case.name == LIVE {
        Need::Variant
    } else {
        Need::Nightly
    };
    let needs = [Need::Docker, Need::Nomad, when];
    [
        Test::new(&name("recorded"), &[], move || {
            assert_judged(case, &recordings::read(&file(case)))
        }),
        Test::new(&name("rewritten"), &[], move || {
            comments_and_other_names_change_no_finding(case)
        }),
        Test::new(&name("record"), &needs, move || record(case)),
    ]
}

pub(super) fn file(case: &Case) -> String {
    format!("runs/{}", case.name)
}

pub(super) fn findings(
    recording: &Value,
    load: HostProblems,
) -> (Verdict, Option<String>, Vec<RunFinding>) {
    let mut recording: WatchedRecording = serde_json::from_value(recording.clone()).unwrap();
    recording.run.load = load;
    let mut findings = Vec::new();
    let (verdict, reason) = recording.judge(&Criteria::default(), &mut findings);
    (verdict, reason, findings)
}

/// Returns the verdict, and the reason and the notes as lines.
fn judge(recording: &Value, load: HostProblems) -> (Verdict, String) {
    let (verdict, reason, findings) = findings(recording, load);
    findings.iter().for_each(assert_fields_agree_with_text);
    let mut lines = to_notes(&findings);
    lines.extend(reason);
    (verdict, lines.join("\n"))
}

fn assert_fields_agree_with_text(finding: &RunFinding) {
    let pattern = regex::Regex::new(r"[\w./-]+\.hcl:\d+").unwrap();
    let mut named = Vec::new();
    for place in pattern.find_iter(&finding.text) {
        if !named.contains(&place.as_str()) {
            named.push(place.as_str());
        }
    }
    let places = Vec::from_iter(finding.places.iter().map(ToString::to_string));
    assert_eq!(places, named, "{finding:?}");
    if matches!(
        finding.kind,
        RunFindingKind::Cause | RunFindingKind::Warning
    ) {
        assert!(
            matches!(
                finding.subjects[..],
                [RunFindingSubject::Job(_)]
                    | [RunFindingSubject::Job(_), RunFindingSubject::Entry(_)]
            ),
            "{finding:?}"
        );
    }
}

/// Renames the files, and puts words that a diagnosis looks for into their names and into comments.
fn comments_and_other_names_change_no_finding(case: &Case) {
    const WORDS: [&str; 8] = [
        "assumed: a, b; c",
        "count",
        "static",
        "memory",
        "canary",
        "check_restart",
        "localhost 127.0.0.1",
        "web.nomad.hcl:1 | user",
    ];
    let recording = recordings::read(&file(case));
    let expected = meaning(&recording);
    for seed in 0..8 {
        let mut random = StdRng::seed_from_u64(seed);
        let ending = format!(" {}.hcl", WORDS.choose(&mut random).unwrap());
        let renamed = recording.to_string().replace(".nomad.hcl", &ending);
        let mut rewritten: Value = serde_json::from_str(&renamed).unwrap();
        for job in rewritten["seen"]["jobs"].as_array_mut().unwrap() {
            for version in ["first", "next"] {
                let lines = job.pointer_mut(&format!("/{version}/lines/outline/lines"));
                for line in lines.and_then(Value::as_array_mut).into_iter().flatten() {
                    let mark = ["#", "//"].choose(&mut random).unwrap();
                    let words = WORDS.choose(&mut random).unwrap();
                    line[1] = json!(format!("{} {mark} {words}", line[1].as_str().unwrap()));
                }
            }
        }
        assert_eq!(meaning(&rewritten), expected, "seed {seed}");
    }
}

/// Returns the verdict, and the kind, the subjects and the lines of each finding.
fn meaning(recording: &Value) -> Vec<Value> {
    let (verdict, _, findings) = findings(recording, HostProblems::calm());
    let mut meaning = vec![json!(verdict)];
    for finding in findings {
        let lines = Vec::from_iter(finding.places.iter().map(|place| place.line));
        meaning.push(json!([finding.kind, finding.subjects, lines]));
    }
    meaning
}

fn assert_judged(case: &Case, recording: &Value) {
    let (if_calm, if_busy) = match case.expected {
        Expected::Passes => (Verdict::Passed, Verdict::Passed),
        Expected::Fails => (Verdict::Failed, Verdict::Failed),
        Expected::FailsIfCalm => (Verdict::Failed, Verdict::Inconclusive),
    };
    for (load, expected) in [
        (HostProblems::calm(), if_calm),
        (HostProblems::busy(), if_busy),
    ] {
        let (verdict, reason, found) = findings(recording, load);
        assert_eq!(verdict, expected, "{reason:?}: {found:#?}");
        found.iter().for_each(assert_fields_agree_with_text);
        assert_found(case, reason.as_deref(), &found);
    }
}

fn assert_found(case: &Case, reason: Option<&str>, findings: &[RunFinding]) {
    for expected in case.found {
        let is_found = match *expected {
            Found::Concern(job, kind, places, quotes) => findings.iter().any(|finding| {
                Acceptance::of(finding) == Some(kind.of(job)) && names(finding, places, quotes)
            }),
            Found::Warning(job, places, quotes) => findings.iter().any(|finding| {
                finding.kind == RunFindingKind::Warning
                    && finding.is_about(job)
                    && names(finding, places, quotes)
            }),
            Found::Pause(job) => findings
                .iter()
                .any(|finding| finding.kind == RunFindingKind::Pause && finding.is_about(job)),
            Found::Reason(words) => reason.is_some_and(|reason| reason.contains(words)),
        };
        assert!(is_found, "no {expected:?}: {reason:?}: {findings:#?}");
    }

    let mut places = findings.iter().flat_map(|finding| &finding.places);
    let blames_good_job = places.any(|place| place.file == "good.nomad.hcl");
    assert!(!blames_good_job, "{findings:#?}");
    // That is an argument of scripts, which the user of `job test` has not written.
    let mut texts = findings
        .iter()
        .map(|finding| finding.text.as_str())
        .chain(reason);
    assert!(
        !texts.any(|text| text.contains("tolerant")),
        "{findings:#?}"
    );
}

fn names(finding: &RunFinding, places: &[&str], quotes: &[&str]) -> bool {
    let is_named = |place: &&str| finding.places.iter().any(|own| own.to_string() == *place);
    places.iter().all(is_named) && quotes.iter().all(|quote| finding.text.contains(quote))
}

fn the_wording_is_as_in_the_snapshot() {
    let texts = CASES.iter().map(|case| {
        let (verdict, text) = judge(&recordings::read(&file(case)), HostProblems::calm());
        format!("# {}: {verdict:?}\n{text}\n", case.name)
    });
    let texts = Vec::from_iter(texts).join("\n");
    insta::assert_snapshot!("wording", texts);
}

/// The driver `raw_exec` of an ordinary user has no limit for memory, so this changes a recorded crash.
fn a_task_that_is_out_of_memory_is_named() {
    let crash = recordings::read("runs/never-healthy").to_string();
    let killed = crash.replace(r#""oom_killed":"false""#, r#""oom_killed":"true""#);
    let (_, text) = judge(
        &serde_json::from_str(&killed).unwrap(),
        HostProblems::calm(),
    );
    assert_line(&text, &["more than its `memory`", "broken.nomad.hcl:27"]);
}

/// It is a race whether the wait sees a healthy instance, so this removes the traces of a wait that has failed.
fn a_service_that_its_leader_ends_fails_although_it_was_healthy() {
    let mut recording = recordings::read("runs/rescheduled");
    recording["steps"] = recordings::read("runs/well-made")["steps"].take();
    let seen = &mut recording["seen"];
    seen["dropped"] = json!({});
    let jobs = seen["jobs"].as_array_mut().unwrap();
    jobs.retain(|job| job["id"] == "led");
    let allocations = seen["allocations"].as_array_mut().unwrap();
    allocations.retain(|alloc| alloc["job"] == "led" && alloc["is_unhealthy"] == false);
    seen["deployments"] = json!([]);
    let (verdict, text) = judge(&recording, HostProblems::calm());
    assert_eq!(verdict, Verdict::Failed, "{text}");
    assert_line(&text, &["their `leader`", "led.nomad.hcl:42"]);
}

/// Only a task in a container has such a volume, and that would need an image.
fn a_volume_that_stays_behind_is_named() {
    let mut recording = recordings::read("runs/data-on-a-lost-client");
    let seen = &mut recording["seen"];
    seen["jobs"][0]["first"]["job"]["TaskGroups"][0]["Tasks"][0]["Config"]["mount"] =
        json!([{ "type": "volume", "source": "db", "target": "/db" }]);
    for allocation in seen["allocations"].as_array_mut().unwrap() {
        allocation["files"] = json!([]);
    }
    let (_, text) = judge(&recording, HostProblems::calm());
    assert_line(&text, &["warning: `web.g[", "`/db` stayed behind"]);
}

/// Gives all jobs of all cases a substitute that can make their programs fail.
fn a_substitute_excuses_only_a_job_that_has_never_worked() {
    let finding = RunFindingKind::Substitute.with("an empty directory");
    let substitutes = json!([{ "owner": "", "effect": { "From": "Started" }, "finding": finding, "keys": ["a"] }]);
    let mut excused = Vec::new();
    for case in CASES {
        let mut recording = recordings::read(&file(case));
        let (before, ..) = findings(&recording, HostProblems::calm());
        for job in recording["seen"]["jobs"].as_array_mut().unwrap() {
            for version in ["/first/lines", "/next/lines"] {
                if let Some(lines) = job.pointer_mut(version) {
                    lines["substitutes"] = substitutes.clone();
                }
            }
        }
        let (verdict, text) = judge(&recording, HostProblems::calm());
        assert_printed(case, &text);
        if verdict != before {
            assert_eq!(verdict, Verdict::Inconclusive, "{text}");
            assert_line(&text, &["possible cause: ", &finding.text]);
            excused.push(case.name);
        }
    }
    assert_eq!(
        excused,
        [
            "wrong-answer",
            "never-healthy",
            "wrong-checks",
            "restarted-too-early",
            "rescheduled"
        ]
    );
}

fn data_beside_a_volume_fails_its_job() {
    for (volume, is_empty, path, expected) in [
        (Some("/dtaa"), false, "/data/dump.rdb", Verdict::Failed),
        (
            Some("/var/lib/db"),
            false,
            "/var/lib/db/data",
            Verdict::Failed,
        ),
        (
            Some("/app/upload"),
            true,
            "/app/uploads/photo.jpg",
            Verdict::Failed,
        ),
        (Some("/data"), false, "/home/notes", Verdict::Passed),
        (None, false, "/data/dump.rdb", Verdict::Passed),
    ] {
        let mut recording = recordings::read("runs/well-made");
        let seen = &mut recording["seen"];
        let mounts = volume.map(|folder| json!([{ "type": "volume", "target": folder }]));
        seen["jobs"][0]["first"]["job"]["TaskGroups"][0]["Tasks"][0]["Config"]["mount"] =
            json!(mounts);
        let mut unsaved = serde_json::Map::new();
        for allocation in seen["allocations"].as_array().unwrap() {
            let id = allocation["id"].as_str().unwrap().to_owned();
            let empty_volume = volume.filter(|_| is_empty);
            unsaved.insert(
                id,
                json!({ "task": "t", "path": path, "empty_volume": empty_volume }),
            );
        }
        seen["unsaved"] = unsaved.into();
        let (verdict, text) = judge(&recording, HostProblems::calm());
        assert_eq!(verdict, expected, "{path}: {text}");
        assert_eq!(
            text.contains("data was lost"),
            verdict == Verdict::Failed,
            "{text}"
        );
    }
}

fn a_failure_is_accepted_by_its_own_entries_and_by_no_others() {
    for case in CASES {
        let value = recordings::read(&file(case));
        let (verdict, _, found) = findings(&value, HostProblems::calm());
        let own = Vec::from_iter(found.iter().filter_map(Acceptance::of));
        let mut recording: WatchedRecording = serde_json::from_value(value.clone()).unwrap();
        recording.run.load = HostProblems::calm();
        let with = |accepted| {
            let criteria = Criteria {
                accepted,
                ..Criteria::default()
            };
            recording.judge(&criteria, &mut Vec::new()).0
        };

        let jobs = value["seen"]["jobs"].as_array().unwrap().iter();
        let ids = jobs.map(|job| job["id"].as_str().unwrap());
        let all = ids.flat_map(|id| ConcernKind::ALL.map(|kind| kind.of(id)));
        let others = all.filter(|entry| !own.contains(entry));
        assert_eq!(with(others.collect()), verdict, "{}", case.name);

        // With an entry for requests, the step that stops a load would not have failed.
        let mut loads = value["seen"]["sent"].as_array().unwrap().iter();
        if loads.all(|load| load["breach"].is_null()) && !own.is_empty() {
            assert_eq!(with(own), Verdict::Passed, "{}", case.name);
        }
    }
}

/// Only a proxy answers before it is ready, so this adds such an answer to a recorded rollout.
fn a_request_to_an_instance_that_is_not_ready_is_explained() {
    let mut recording = recordings::read("runs/well-made");
    let new = recording["seen"]["allocations"][1].clone();
    let sent = &mut recording["seen"]["sent"][0];
    let answer = json!([new["id"], { "Error": { "Status": { "status": 503, "body": "" } } }]);
    sent["failures"] =
        json!([{ "sent_ms": new["healthy_ms"], "ended_ms": new["healthy_ms"], "answer": answer }]);
    sent["breach"] = json!({ "what": "a request failed", "timed": true });
    for (load, expected) in [
        (HostProblems::calm(), Verdict::Failed),
        (HostProblems::busy(), Verdict::Inconclusive),
    ] {
        let (verdict, text) = judge(&recording, load);
        assert_eq!(verdict, expected, "{text}");
        assert_line(
            &text,
            &["looked healthy before it was ready", "good.nomad.hcl:14"],
        );
    }
    recording["seen"]["sent"][0]["to"]["group"] = json!("proxy");
    let (_, text) = judge(&recording, HostProblems::calm());
    assert_line(
        &text,
        &["let the proxy check or retry", "good.nomad.hcl:14"],
    );
}

async fn record(case: &Case) {
    let sandbox = Sandbox::new().await;
    let folder = sandbox.folder.path();
    let mut command = sandbox.rehearse();
    command
        .current_dir(folder)
        .arg("run")
        .args(case.arguments.split(' '));
    command.args(["--job=*.nomad.hcl", "--report=reports", "--engine=binary"]);
    command.arg("--nomad-binary").arg(find::nomad().unwrap());
    if !case.arguments.starts_with("job-start") {
        command.arg("--var=requests=10");
    }
    if let Some(changes) = case.next {
        std::fs::rename(
            job(&sandbox, case.jobs[0].0, changes),
            folder.join("next.hcl"),
        )
        .unwrap();
        command.arg("--new-version=next.hcl");
    }
    for (name, changes) in case.jobs {
        job(&sandbox, name, changes);
    }
    let (code, printed, recording) = recordings::record(&sandbox, command).await;
    recordings::keep(&file(case), &recording);
    assert_judged(case, &recording);
    assert_eq!(
        code,
        if case.expected == Expected::Passes {
            0
        } else {
            30
        },
        "{printed}"
    );
    assert_printed(case, &printed);
    if case.name == "seven-jobs" {
        assert_line(
            &printed,
            &[
                "7 of 7 tasks ran their own program",
                "only health checks were asked",
            ],
        );
        assert_line(&pages(&sandbox), &["fatal: planted</pre>"]);
    }
}

/// A text has no kinds, so this checks only the places and the quotes.
fn assert_printed(case: &Case, printed: &str) {
    for found in case.found {
        match *found {
            Found::Concern(_, _, places, quotes) | Found::Warning(_, places, quotes) => {
                assert_line(printed, &[places, quotes].concat());
            }
            Found::Pause(job) => assert_line(printed, &[RunFindingKind::Pause.prefix(), job]),
            Found::Reason(words) => assert_line(printed, &[words]),
        }
    }
    assert!(
        !printed.contains("good.nomad.hcl:") && !printed.contains("tolerant"),
        "{printed}"
    );
}

fn pages(sandbox: &Sandbox) -> String {
    let folders = std::fs::read_dir(sandbox.folder.path().join("reports")).unwrap();
    folders
        .filter_map(|folder| std::fs::read_to_string(folder.ok()?.path().join("report.html")).ok())
        .collect()
}
