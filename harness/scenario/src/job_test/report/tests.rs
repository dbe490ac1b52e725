use std::sync::Arc;

use rehearse_nomad::finding::RunFindingSubject;

use super::*;
use crate::job::adapt::{Assumption, JobDiff, JobSettings, JobSourceMap, ParsedJobFile, TaskRun};
use crate::job::observed::{JobSymptom, ObservedJob, RequestFailureCause};
use crate::job::stage::{TaskProgress, TaskStage};
use crate::report::{Report, index_page, markdown_summary};
use crate::scenario::{JOB_START, Scenario};
use Verdict::{Failed, Inconclusive, Passed};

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

fn record_tasks(observed: &mut ObservedJob, ending: &str) {
    for task in ["changed", "other"] {
        let has_run = match ending {
            "stand-in" | "registered" => false,
            "other task is a stand-in" => task == "changed",
            "changed task is idle" => task == "other",
            _ => true,
        };
        let run = if has_run {
            TaskRun::Ran
        } else {
            TaskRun::Never("idle")
        };
        let tasks = &mut observed.coverage.tasks;
        tasks.insert(("g".to_owned(), task.to_owned()), run);
    }

    let (stage, has_stopped) = match ending {
        "stand-in" => (TaskStage::Prepared, false),
        "registered" => (TaskStage::Accepted, false),
        "waits for a secret" | "broken template" => (TaskStage::Placed, true),
        "directory" | "secret" | "busy" | "broken" => (TaskStage::Started, true),
        "crashes" | "crashes at once" | "crashes later" => (TaskStage::Started, true),
        _ => (TaskStage::Healthy, false),
    };
    let progress = TaskProgress { stage, has_stopped };
    observed.stages.record("g.changed".to_owned(), progress);
}

/// Returns the runs of the job `web`, if it ends in this way.
fn runs(ending: &str) -> Vec<Report> {
    let cause = RunFindingKind::Cause.with("why").at("web.hcl:3");
    let start = |verdict, findings| vec![run("web", JOB_START, verdict, findings)];
    let rollout = |findings| {
        vec![
            run("web", JOB_START, Passed, Vec::new()),
            run("web", "job-rollout", Failed, findings),
        ]
    };
    let mut observed = ObservedJob {
        substitutes: ["directory".to_owned()].into(),
        ..ObservedJob::default()
    };
    let (ending, error) = ending.split_once(": ").unwrap_or((ending, "no key"));
    observed.errors.insert(error.to_owned());
    record_tasks(&mut observed, ending);
    let mut runs = match ending {
        "rejected" | "no cluster" | "absent" => Vec::new(),
        "works" | "changed task is idle" => start(Passed, Vec::new()),
        "only the old version" => {
            observed.has_next = true;
            start(Passed, Vec::new())
        }
        "stand-in" | "other task is a stand-in" => {
            (observed.first_stand_ins, observed.last_stand_ins) = (1, 1);
            let stand_in = Assumption::Program("a".to_owned()).stand_in("web", "web.hcl:1", &[]);
            start(Passed, Vec::from_iter(stand_in))
        }
        "registered" => start(
            Passed,
            vec![RunFindingKind::Unproven.with("only registered")],
        ),
        "directory" | "secret" | "waits for a secret" => {
            let substitute = ending.trim_start_matches("waits for a ");
            observed.suspects.insert(substitute.to_owned());
            observed.substitutes.insert(substitute.to_owned());
            start(
                Inconclusive,
                vec![cause, RunFindingKind::Substitute.with(ending)],
            )
        }
        // Alone, it ends the run before anything is observed.
        "mistake" => {
            return start(
                Failed,
                vec![RunFindingKind::Cause.with(error).at("web.hcl:3")],
            );
        }
        "busy" => start(Inconclusive, vec![cause]),
        "broken" | "broken template" => start(Failed, vec![cause]),
        "loses requests" | "loses data" => {
            observed.symptoms.insert(match ending {
                "loses data" => JobSymptom::LostData("g".to_owned()),
                _ => JobSymptom::Incident("g".to_owned(), RequestFailureCause::Stop),
            });
            rollout(vec![cause])
        }
        "fails somehow" => rollout(vec![cause]),
        "crashes" | "crashes at once" | "crashes later" => {
            observed.was_updated_and_healthy = ending == "crashes later";
            observed.has_next = observed.was_updated_and_healthy;
            observed.fails_where_old_started = ending == "crashes at once";
            rollout(vec![cause, RunFindingKind::Down.with("web")])
        }
        other => panic!("{other}"),
    };
    for run in &mut runs {
        run.observed.insert("web".to_owned(), observed.clone());
    }
    runs
}

/// Returns a change to the task `g.changed`.
fn diff(is_new_job: bool) -> ChangeSinceCommit {
    let [old, new] = ["a", "b"].map(|user| {
        let text = format!(
            "job \"web\" {{\n group \"g\" {{\n task \"changed\" {{ user = \"{user}\" }}\n }}\n}}\n"
        );
        ParsedJobFile::read(&text, |_| Default::default())
    });
    let outline = JobSourceMap::read("web.hcl", &new.text, new.blocks(), &|line| {
        format!("web.hcl:{line}")
    });
    let [old, new] = [old, new].map(|file| JobSettings::of(&file, &file, &|text| text));
    ChangeSinceCommit::Diff(Arc::new(
        JobDiff::between((!is_new_job).then_some(&old), &new).with_outline(outline),
    ))
}

/// Returns the outcome of `web` before it is compared. It is a changed job if it has an old version.
fn outcomes(old: Option<&str>, new: &str) -> JobOutcomes {
    let mut outcomes = JobOutcomes {
        mode: JobTestMode::JobTest,
        ..JobOutcomes::default()
    };
    outcomes.add_job(
        "web",
        "web.hcl",
        old.map_or(ChangeSinceCommit::None, |old| diff(old == "absent")),
    );
    if new == "rejected" {
        outcomes.reject(&RunFindingKind::Problem.with("a typo").of_job("web"));
    }
    if let Some(mut start) = old.and_then(|old| runs(old).into_iter().next()) {
        for observed in start.observed.values_mut() {
            observed.is_baseline = true;
        }
        outcomes.record_old_start(&start);
    }
    for run in runs(new) {
        outcomes.record(&run);
    }
    outcomes
}

/// What all outputs must say: the row, the headline, the annotation, and the verdict without and with `--fail-on untested`.
#[derive(Clone, Copy)]
struct Expected(
    &'static str,
    &'static str,
    Option<&'static str>,
    [Verdict; 2],
);

const PASSED: Expected = Expected("passed", "passed: ", None, [Passed; 2]);
const FAILED: Expected = Expected("failed", "failed: `web`", Some("error"), [Failed; 2]);
const NOT_TESTED: Expected = Expected(
    "not tested",
    "not tested: `web`",
    Some("warning"),
    [Inconclusive; 2],
);
const DID_NOT_RUN: &str = "not tested: the change to `web` did not run";
const UNTESTED_CHANGE: Expected = Expected(
    "not tested",
    DID_NOT_RUN,
    Some("warning"),
    [Inconclusive; 2],
);
const UNTESTED_BUT_GREEN: Expected = Expected(
    "not tested",
    DID_NOT_RUN,
    Some("warning"),
    [Passed, Inconclusive],
);
const STOPS_AS_BEFORE: Expected = Expected(
    "failed",
    DID_NOT_RUN,
    Some("warning"),
    [Passed, Inconclusive],
);
const NO_WORSE: Expected = Expected("failed", "no worse than before: `web`", None, [Passed; 2]);

const CASES: &[(Option<&str>, &str, Expected)] = &[
    (None, "works", PASSED),
    (None, "rejected", FAILED),
    (None, "broken", FAILED),
    (None, "loses data", FAILED),
    (None, "no cluster", NOT_TESTED),
    (None, "stand-in", NOT_TESTED),
    (None, "registered", NOT_TESTED),
    (None, "secret", NOT_TESTED),
    (None, "busy", NOT_TESTED),
    (Some("works"), "works", PASSED),
    (Some("works"), "rejected", FAILED),
    (Some("works"), "broken", FAILED),
    (Some("works"), "directory", FAILED),
    (Some("works"), "secret", UNTESTED_BUT_GREEN),
    (Some("works"), "stand-in", UNTESTED_BUT_GREEN),
    (Some("works"), "busy", UNTESTED_CHANGE),
    (Some("works"), "only the old version", UNTESTED_CHANGE),
    (Some("absent"), "works", PASSED),
    (Some("absent"), "secret", UNTESTED_BUT_GREEN),
    (Some("absent"), "stand-in", UNTESTED_BUT_GREEN),
    (Some("absent"), "broken", FAILED),
    (Some("absent"), "busy", UNTESTED_CHANGE),
    (Some("stand-in"), "stand-in", UNTESTED_BUT_GREEN),
    (Some("works"), "changed task is idle", UNTESTED_BUT_GREEN),
    (Some("stand-in"), "other task is a stand-in", PASSED),
    (Some("fails somehow"), "fails somehow", FAILED),
    (Some("stand-in"), "directory", UNTESTED_BUT_GREEN),
    (Some("stand-in"), "broken", FAILED),
    (Some("registered"), "registered", UNTESTED_BUT_GREEN),
    (Some("secret"), "secret", UNTESTED_BUT_GREEN),
    (Some("secret"), "secret: a typo", UNTESTED_BUT_GREEN),
    (Some("secret"), "waits for a secret", FAILED),
    (Some("waits for a secret"), "secret", UNTESTED_BUT_GREEN),
    (Some("waits for a secret"), "broken template", FAILED),
    (Some("secret"), "stand-in", UNTESTED_BUT_GREEN),
    (Some("secret"), "broken: a typo", FAILED),
    (Some("secret"), "loses requests", FAILED),
    (Some("busy"), "broken", FAILED),
    (Some("busy"), "secret", UNTESTED_CHANGE),
    (Some("rejected"), "rejected", STOPS_AS_BEFORE),
    (Some("broken"), "rejected", FAILED),
    (Some("works"), "mistake", FAILED),
    (Some("broken"), "mistake", FAILED),
    (Some("mistake"), "mistake", STOPS_AS_BEFORE),
    (Some("mistake"), "mistake: no node", FAILED),
    (Some("broken"), "works", PASSED),
    (Some("broken"), "broken", STOPS_AS_BEFORE),
    (Some("broken"), "broken: a typo", STOPS_AS_BEFORE),
    (Some("broken"), "broken template", FAILED),
    (Some("broken template"), "broken", STOPS_AS_BEFORE),
    (Some("broken"), "busy", UNTESTED_CHANGE),
    (Some("broken"), "loses requests", NO_WORSE),
    (Some("loses requests"), "loses requests", NO_WORSE),
    (Some("loses requests"), "loses data", FAILED),
    (Some("loses requests"), "crashes", FAILED),
    (Some("loses requests"), "directory", FAILED),
    (Some("crashes"), "crashes", NO_WORSE),
    (Some("crashes"), "crashes later", NO_WORSE),
    (Some("crashes later"), "crashes", NO_WORSE),
    (Some("crashes later"), "crashes later: a typo", NO_WORSE),
    (Some("loses requests"), "crashes later", FAILED),
];

#[test]
fn each_result_is_the_same_in_all_outputs_alone_and_beside_a_healthy_job() {
    for &(old, new, expected) in CASES {
        let (mut jobs, mut reports) = (outcomes(old, new), runs(new));
        if let Some(old) = old {
            jobs.compare(&outcomes(None, old));
        }
        for is_alone in [true, false] {
            if !is_alone {
                reports.push(run("other", JOB_START, Passed, Vec::new()));
                jobs.record(reports.last().unwrap());
            }
            for is_strict in [false, true] {
                jobs.of_changes.fails_on_untested = is_strict;
                let case =
                    format!("from {old:?} to {new:?}, alone: {is_alone}, strict: {is_strict}");
                assert_outputs(&jobs, &reports, expected, &case);
            }
        }
    }
}

fn assert_outputs(jobs: &JobOutcomes, reports: &[Report], expected: Expected, case: &str) {
    let Expected(result, headline, level, verdicts) = expected;
    let verdict = verdicts[usize::from(jobs.of_changes.fails_on_untested)];
    assert_eq!(jobs.verdict(&[]), verdict, "{case}");

    let table = JobTestTable::new(jobs, reports).unwrap();
    let text = table.text(reports, false, |_, rows| rows.concat().join("|"));
    assert!(
        text.starts_with(headline) && text.contains(&format!("web|{result}|")),
        "{case}: {text}"
    );

    let summary = markdown_summary(reports, Some(&table.markdown()));
    let word = headline.split(':').next().unwrap();
    assert!(
        summary.starts_with(&format!("## {word}")),
        "{case}: {summary}"
    );
    assert!(
        summary.contains(&format!("| web | {result} |")),
        "{case}: {summary}"
    );

    let runs = &Vec::from_iter(reports.iter().map(|run| (run, None)));
    let page = index_page(runs, Some(&table.render(runs)), verdict);
    assert!(page.contains(&format!("\"verdict\">{word}<")), "{case}");
    assert!(
        page.contains(&format!("<td>web</td><td>{result}</td>")),
        "{case}"
    );

    let objects = table.json();
    let web = objects
        .iter()
        .find(|object| object["job"] == "web")
        .unwrap();
    assert_eq!(web["result"], result.replace(' ', "-"), "{case}");
    assert_eq!(web["untested_change"], headline == DID_NOT_RUN, "{case}");

    let counts = format!(
        "tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\"",
        jobs.jobs.len(),
        u8::from(verdict == Failed),
        u8::from(verdict == Inconclusive),
        u8::from(verdict == Passed && result != "passed"),
    );
    assert!(table.junit().contains(&counts), "{case}: {}", table.junit());

    let annotations = annotations(jobs, reports);
    let levels = Vec::from_iter(annotations.iter().map(|(level, _)| *level));
    assert_eq!(levels, level.as_slice(), "{case}");
    for (_, finding) in annotations {
        assert_eq!(finding.places[0].file, "web.hcl", "{case}");
        assert_eq!(
            finding.text.contains("did not run"),
            headline == DID_NOT_RUN,
            "{case}"
        );
    }
}

#[test]
fn a_fact_confirms_an_untested_change_but_no_failure_and_no_missing_run() {
    for &(old, new, Expected(.., [_, unconfirmed])) in CASES {
        let Some(old) = old else { continue };
        let mut jobs = outcomes(Some(old), new);
        jobs.of_changes.fails_on_untested = true;
        jobs.compare(&outcomes(None, old));
        for subject in jobs.jobs[0]
            .untested
            .clone()
            .into_iter()
            .flat_map(|part| part.finding.subjects)
        {
            if let RunFindingSubject::Fact(fact) = subject {
                jobs.of_changes.facts.push(fact);
            }
        }
        jobs.compare(&outcomes(None, old));
        let is_cut_short = ["busy", "only the old version"].contains(&new);
        let expected = match unconfirmed {
            Inconclusive if !is_cut_short => Passed,
            other => other,
        };
        assert_eq!(jobs.verdict(&[]), expected, "from {old} to {new}");
    }
}

#[test]
fn only_fail_on_untested_offers_a_fact_and_the_row_says_how_far_a_job_got() {
    for is_strict in [false, true] {
        let mut jobs = outcomes(Some("secret"), "secret");
        jobs.of_changes.fails_on_untested = is_strict;
        jobs.compare(&JobOutcomes::default());
        let reports = runs("secret");
        let table = JobTestTable::new(&jobs, &reports).unwrap();
        let text = table.text(&reports, false, |_, rows| rows.concat().join("|"));
        assert!(text.contains("it got as far as `started`"), "{text}");
        assert_eq!(text.contains("--fact change="), is_strict, "{text}");
    }
}

#[test]
fn skipping_a_job_is_offered_only_if_another_one_remains() {
    let (mut jobs, mut reports) = (outcomes(None, "secret"), runs("secret"));
    let alone = JobTestTable::new(&jobs, &reports).unwrap().hints();
    assert_eq!(alone, [""; 0]);

    reports.push(run("other", JOB_START, Passed, Vec::new()));
    jobs.record(reports.last().unwrap());
    let beside_another = JobTestTable::new(&jobs, &reports).unwrap().hints();
    assert!(beside_another.concat().contains("`--skip-job web`"));
}

#[test]
fn advice_does_not_make_a_rejection_another_one() {
    let error = RunFindingKind::Problem.with("a typo").of_job("web");
    let mut jobs = outcomes(Some("rejected"), "no cluster");
    jobs.reject(&error.clone().with_remedy("; ", "set a variable"));
    jobs.record_old_check("web", Some(error));
    assert_eq!(
        jobs.compare(&JobOutcomes::default())[0].kind,
        RunFindingKind::NoWorse
    );
}

#[test]
fn the_old_version_runs_again_only_if_its_start_does_not_decide() {
    for (old, new, expected) in [
        ("works", "works", None),
        ("works", "crashes at once", None),
        ("works", "stand-in", None),
        ("broken", "broken", None),
        ("secret", "loses requests", None),
        ("works", "crashes", Some("job-rollout")),
        ("works", "loses requests", Some("job-rollout")),
        ("busy", "broken", Some(JOB_START)),
        ("no cluster", "broken", Some(JOB_START)),
    ] {
        let open = outcomes(Some(old), new).to_compare();
        assert_eq!(
            open.first().map(|(_, scenario)| scenario.as_str()),
            expected,
            "from {old} to {new}"
        );
    }
}

#[test]
fn the_headline_is_not_green_while_a_run_is_missing() {
    let (mut jobs, reports) = (outcomes(None, "works"), runs("works"));
    jobs.record_missing_run();
    assert_eq!(
        JobTestTable::new(&jobs, &reports).unwrap().headline().0,
        Inconclusive
    );
}
