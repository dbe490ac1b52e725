//! Runs every rule of `diagnosis/` against all recordings. A rule must speak for its own cases, and for no others.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::finding::RunFindingKind;
use rehearse_scenario::runner::HostProblems;

use super::judged::{file, findings};
use super::mistakes::CASES;
use crate::recordings;

/// The words of each rule, and the jobs that it must speak for, as `CASE/JOB`.
#[rustfmt::skip]
const RULES: &[(&str, &str)] = &[
    ("exited with", "seven-jobs/crash never-healthy/broken never-ready/ends never-ready/lost rescheduled/flag rescheduled/script rescheduled/sidecar wrong-reloads/signal"),
    ("its output names `", "seven-jobs/crash never-ready/lost rescheduled/flag"),
    ("names a line of a template", "rescheduled/script"),
    ("so it did not revert", "seven-jobs/crash"),
    ("in the foreground", "never-ready/ends"),
    ("a `sidecar`", "rescheduled/sidecar"),
    ("its `change_signal`", "wrong-reloads/signal"),
    ("the `change_script`", "wrong-reloads/script"),
    ("changed and restarted", "template-restarts-all/together"),
    ("Nomad restarted", "never-healthy/sick"),
    ("`check_restart` ended", "restarted-too-early/web"),
    ("did not end on", "seven-jobs/stubborn"),
    ("the rollout of", "reverted/web new-check-path/web"),
    ("cannot start", "batch-cannot-start/report never-started/invalid"),
    ("waits for the variable", "never-ready/waits never-started/computed"),
    ("it works only if", "never-started/computed"),
    ("the prestart task", "never-ready/blocked"),
    ("their `leader`", "rescheduled/led"),
    ("HTTP 404", "wrong-answer/web reverted/web never-healthy/sick new-check-path/web"),
    ("is green all the same", "wrong-answer/web"),
    ("and its `timeout` is", "wrong-checks/late"),
    ("but the program listens on", "wrong-checks/port"),
    ("does not listen yet", "never-ready/slow"),
    ("runs too seldom", "wrong-checks/rare"),
    ("its whole `min_healthy_time`", "wrong-checks/hurried"),
    ("first responded", "seven-jobs/early"),
    ("add `shutdown_delay", "seven-jobs/hasty no-shutdown-delay/web stopped-wrongly/helped"),
    ("raise its `shutdown_delay`", "short-shutdown-delay/web"),
    ("a `kill_signal` that it can handle", "stopped-wrongly/killed"),
    ("lower `max_parallel`", "all-at-once/web"),
    ("has no group", "renamed-group/web"),
    ("has one instance", "one-instance/web"),
    ("were on one node", "on-one-node/web"),
    ("has its host volume", "host-volume/web"),
    ("finds no node", "no-node-left/web new-canary/web"),
    ("paused for", "seven-jobs/single wrong-reloads/signal"),
    ("migrate = true", "seven-jobs/writer"),
    ("they were only on", "data-on-a-lost-client/web"),
];

/// A pattern in the JSON of a recording, and its replacement.
type Edit = (&'static str, &'static str);

/// Rules that speak for no recording as it is, each with the edits that plant its mistake. `judged.rs` has those that
/// also check the verdict.
#[rustfmt::skip]
const PLANTED: &[(&str, &str, &[Edit])] = &[
    ("listens only on 127.0.0.1", "wrong-checks", &[("0.0.0.0:8099", "127.0.0.1:8099"), (r#""ports":\[\d+,\d+\]"#, r#""ports":[8099,8099]"#)]),
    ("accepts connections, but its check", "wrong-checks", &[(r#""failing_checks":\[\]"#, r#""failing_checks":["no"]"#)]),
    ("has started, but its check", "wrong-checks", &[(r#""failing_checks":\[\]"#, r#""failing_checks":["no"]"#), (r#""answers":"#, r#""answers":[],"ignored":"#)]),
    ("has no check, and accepts no TCP", "wrong-checks", &[NO_FAILURE, (r#""closed":\[\],"#, ""), (r#""answers":"#, r#""answers":[],"closed":"#)]),
    ("so it was not asked", "never-ready", &[NO_FAILURE, (r#""has_failed":true"#, r#""has_failed":false"#), (r#""closed":\[\],"#, ""), (r#""answers":"#, r#""answers":[],"closed":"#)]),
    ("was told to reload, but", "wrong-reloads", &[("Task hook failed", "Task hook message"), (r#""Config":\{"#, r#""Config":{"volumes":["local/a:/a"],"#)]),
    ("cannot start (report.nomad.hcl:1)", "batch-cannot-start", &[(r#""Config":\{"#, r#""Config":{"ports":["renamed"],"#), (r#""config\.args":\d+"#, r#""config.ports":0"#)]),
    ("raise its `kill_timeout`", "stopped-wrongly", &[("SIGKILL", "SIGTERM")]),
    ("replace the `affinity`", "on-one-node", &[(r#"\["Constraint","#, r#"["Affinity","#)]),
    ("allows no other client", "host-volume", &[(r#"\["HostVolume","#, r#"["Constraint","#)]),
    ("runs on only one client here", "one-instance", &[(r#""kind":"service""#, r#""kind":"system""#), (r#""on_one_client":\[\]"#, r#""on_one_client":["g"]"#)]),
];
const NO_FAILURE: Edit = (r#""dropped":"#, r#""ignored":"#);

pub(super) fn each_other_rule_finds_its_planted_mistake() {
    let mut silent = Vec::new();
    for (words, case, edits) in PLANTED {
        let speaks = |json: &str| {
            let (.., found) = findings(&serde_json::from_str(json).unwrap(), HostProblems::calm());
            found.iter().any(|finding| finding.text.contains(words))
        };
        let mut json = recordings::read(&format!("runs/{case}")).to_string();
        assert!(!speaks(&json), "{words}");
        for (pattern, new) in *edits {
            json = regex::Regex::new(pattern)
                .unwrap()
                .replace_all(&json, *new)
                .into_owned();
        }
        if !speaks(&json) {
            silent.push(words);
        }
    }
    assert!(silent.is_empty(), "{silent:?}");
}

pub(super) fn each_rule_speaks_for_its_own_cases_and_no_others() {
    let (mut spoken, mut wrong) = (BTreeMap::<_, BTreeSet<_>>::new(), Vec::new());
    for case in CASES {
        let mut recording = recordings::read(&file(case));
        // `job test` warns of more than a single scenario does.
        for mode in ["scenario", "app"] {
            recording["seen"]["mode"] = mode.into();
            for finding in findings(&recording, HostProblems::calm()).2 {
                let is_diagnosis =
                    !matches!(finding.kind, RunFindingKind::Seen | RunFindingKind::Output);
                let Some(job) = finding.jobs().next().filter(|_| is_diagnosis) else {
                    continue;
                };
                let subject = format!("{}/{job}", case.name);
                let rules = Vec::from_iter(
                    RULES
                        .iter()
                        .filter(|(words, _)| finding.text.contains(words)),
                );
                if rules.is_empty() {
                    wrong.push(format!("{subject}: no rule is listed for: {finding}"));
                }
                for (words, _) in rules {
                    spoken.entry(words).or_default().insert(subject.clone());
                }
            }
        }
    }
    for (words, own) in RULES {
        let found = spoken.remove(words).unwrap_or_default();
        if found != own.split(' ').map(str::to_owned).collect() {
            wrong.push(format!(
                "\"{words}\" speaks for {found:?}, and not for: {own}"
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
