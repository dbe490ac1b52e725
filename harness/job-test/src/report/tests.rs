use Verdict::{Failed, Inconclusive, Passed};
use rehearse_job::adapt::Assumption;
use rehearse_nomad::accept::ConcernKind;
use rehearse_nomad::finding::RunFindingSubject;
use rehearse_scenario::report::{Report, index_page, markdown_summary};
use rehearse_scenario::scenario::{JOB_START, Scenario};

use super::*;

fn run(job: &str, scenario: &str, verdict: Verdict, findings: Vec<RunFinding>) -> Report {
    let mut report = Report::not_started(&Scenario::new(scenario, ""), 1, "", None);
    (report.verdict, report.reason, report.not_run) = (verdict, None, false);
    report.findings = vec![RunFindingKind::Jobs.listing(&[job.to_owned()])];
    for finding in findings {
        report
            .findings
            .push(finding.about(RunFindingSubject::Job(job.to_owned())));
    }
    report
}

/// Returns the runs of the job `web`, if it ends in this way.
fn runs(ending: &str) -> Vec<Report> {
    let cause = |kind: ConcernKind| {
        kind.of("web")
            .with(RunFindingKind::Cause.with("why").at("web.hcl:3"))
    };
    let start = |verdict, findings| vec![run("web", JOB_START, verdict, findings)];
    match ending {
        "rejected" | "no cluster" => Vec::new(),
        "works" => start(Passed, Vec::new()),
        "only the old version" => {
            let mut runs = start(Passed, Vec::new());
            runs[0]
                .observed
                .entry("web".to_owned())
                .or_default()
                .has_next = true;
            runs
        }
        "stand-in" => {
            let stand_in = Assumption::Program("a".to_owned()).stand_in("web", "web.hcl:1", &[]);
            start(Passed, Vec::from_iter(stand_in))
        }
        "secret" => start(
            Inconclusive,
            vec![
                cause(ConcernKind::NotStarted),
                RunFindingKind::Substitute.with(ending),
            ],
        ),
        "busy" => start(Inconclusive, vec![RunFindingKind::Cause.with("why")]),
        "broken" => start(Failed, vec![cause(ConcernKind::Crash)]),
        "loses data" => vec![
            run("web", JOB_START, Passed, Vec::new()),
            run(
                "web",
                "job-stop",
                Failed,
                vec![cause(ConcernKind::LostData)],
            ),
        ],
        other => panic!("{other}"),
    }
}

fn without_runs(accepted: &[&str]) -> JobOutcomes {
    let mut outcomes = JobOutcomes {
        mode: JobTestMode::JobTest,
        ..JobOutcomes::default()
    };
    outcomes.criteria.accepted = accepted
        .iter()
        .map(|entry| entry.parse().unwrap())
        .collect();
    outcomes.add_job("web", "web.hcl");
    outcomes
}

fn reject(outcomes: &mut JobOutcomes) {
    outcomes.reject(&RunFindingKind::Problem.with("a typo").of_job("web"));
}

fn outcomes(ending: &str) -> JobOutcomes {
    let mut outcomes = without_runs(&[]);
    if ending == "rejected" {
        reject(&mut outcomes);
    }
    for run in runs(ending) {
        outcomes.record(&run);
    }
    outcomes
}

/// What all outputs must say: the result, the level of the annotation, and the verdict.
#[derive(Clone, Copy)]
struct Expected(&'static str, Option<&'static str>, Verdict);

const PASSED: Expected = Expected("passed", None, Passed);
const FAILED: Expected = Expected("failed", Some("error"), Failed);
const NOT_TESTED: Expected = Expected("not tested", Some("warning"), Inconclusive);

/// Each with the entry that accepts it.
const CASES: &[(&str, Expected, Option<&str>)] = &[
    ("works", PASSED, None),
    ("rejected", FAILED, Some("web:invalid")),
    ("broken", FAILED, Some("web:crash")),
    ("loses data", FAILED, Some("web:lost-data")),
    ("no cluster", NOT_TESTED, None),
    ("only the old version", NOT_TESTED, None),
    ("stand-in", NOT_TESTED, Some("web:stand-in")),
    ("secret", NOT_TESTED, Some("web:not-started")),
    ("busy", NOT_TESTED, None),
];

#[test]
fn each_result_is_the_same_in_all_outputs_and_with_since() {
    for &(ending, expected, entry) in CASES {
        let (mut jobs, mut reports) = (outcomes(ending), runs(ending));
        for is_alone in [true, false] {
            if !is_alone {
                reports.push(run("other", JOB_START, Passed, Vec::new()));
                jobs.record(reports.last().unwrap());
            }
            for is_about_change in [false, true] {
                jobs.is_about_change = is_about_change;
                let case = format!("{ending}, alone: {is_alone}, since: {is_about_change}");
                assert_outputs(&jobs, &reports, expected, entry, &case);
            }
        }
    }
}

fn assert_outputs(
    jobs: &JobOutcomes,
    reports: &[Report],
    expected: Expected,
    entry: Option<&str>,
    case: &str,
) {
    let Expected(result, level, verdict) = expected;
    assert_eq!(jobs.verdict(&[]), verdict, "{case}");

    let table = JobTestTable::new(jobs, reports).unwrap();
    let text = table.text(reports, false, |_, rows| rows.concat().join("|"));
    assert!(
        text.starts_with(result) && text.contains(&format!("web|{result}|")),
        "{case}: {text}"
    );

    let summary = markdown_summary(reports, Some(&table.markdown()));
    assert!(
        summary.starts_with(&format!("## {result}")),
        "{case}: {summary}"
    );
    assert!(
        summary.contains(&format!("| web | {result} |")),
        "{case}: {summary}"
    );

    let runs = &Vec::from_iter(reports.iter().map(|run| (run, None)));
    let page = index_page(runs, Some(&table.render(runs)), verdict);
    assert!(page.contains(&format!("\"verdict\">{result}<")), "{case}");
    assert!(
        page.contains(&format!("<td>web</td><td>{result}</td>")),
        "{case}"
    );

    for output in [&text, &summary, &page] {
        assert_eq!(output.contains("accept = ["), entry.is_some(), "{case}");
        assert!(output.contains(entry.unwrap_or_default()), "{case}");
    }

    let objects = table.json();
    let web = objects
        .iter()
        .find(|object| object["job"] == "web")
        .unwrap();
    assert_eq!(web["result"], result.replace(' ', "-"), "{case}");

    let counts = format!(
        "tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"0\"",
        jobs.jobs.len(),
        u8::from(verdict == Failed),
        u8::from(verdict == Inconclusive),
    );
    assert!(table.junit().contains(&counts), "{case}: {}", table.junit());

    let annotations = annotations(jobs, reports);
    let levels = Vec::from_iter(annotations.iter().map(|(level, _)| *level));
    assert_eq!(levels, level.as_slice(), "{case}");
    for (_, finding) in annotations {
        assert_eq!(finding.places[0].file, "web.hcl", "{case}");
    }
}

#[test]
fn the_block_keeps_the_users_entries_and_is_valid_hcl() {
    let odd = "a\"${b}\\:stand-in";
    let mut jobs = without_runs(&[odd]);
    reject(&mut jobs);
    let body: serde_json::Value = hcl::from_str(&baseline::block(&jobs).join("\n")).unwrap();
    assert_eq!(body["job"]["test"]["accept"], json!([odd, "web:invalid"]));
}

#[test]
fn only_an_entry_that_the_change_adds_accepts_that_it_makes_a_job_invalid() {
    for (was_valid, is_added, expected) in [
        (false, false, Passed),
        (true, false, Failed),
        (true, true, Passed),
    ] {
        let mut jobs = without_runs(&["web:invalid"]);
        if is_added {
            jobs.criteria.added = jobs.criteria.accepted.clone();
        }
        if was_valid {
            jobs.record_valid_old_version("web");
        }
        reject(&mut jobs);
        assert_eq!(jobs.verdict(&[]), expected, "{was_valid}, {is_added}");
        assert_eq!(baseline::block(&jobs), [""; 0]);
    }
}

#[test]
fn the_headline_is_not_green_while_a_run_is_missing() {
    let (mut jobs, reports) = (outcomes("works"), runs("works"));
    jobs.record_missing_run(&["other".to_owned()]);
    assert_eq!(jobs.verdict(&[]), Passed);
    jobs.record_missing_run(&[]);
    assert_eq!(
        JobTestTable::new(&jobs, &reports).unwrap().headline().0,
        Inconclusive
    );
}
