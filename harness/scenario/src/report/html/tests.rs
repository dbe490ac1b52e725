//! Tests of the HTML pages.

use rehearse_nomad::client::types::{ClientStatus, EvalStatus, Evaluation};
use rehearse_nomad::finding::{FileLocation, RunFindingKind};
use rehearse_nomad::measure::Measure;
use rehearse_nomad::spec::{AgentName, Role};
use serde_json::Value;

use super::*;
use crate::report::allocations::{ReportedTask, ReportedTaskEvent};
use crate::report::tests::to_index;
use crate::report::{Configuration, Report, SCHEMA, Verdict};

/// A browser would run or load this if it were not escaped.
const EVIL: &str = "x\"'></style><script src=//evil.example>alert(1)</script>\
                    <img src=x onerror=alert(1)>`<svg onload=alert(1)>";

fn report() -> Report {
    let text = include_str!("fixtures/result.json");
    serde_json::from_str(text).expect("a report of ours")
}

fn timeline() -> Timeline {
    let text = include_str!("fixtures/timeline.json");
    serde_json::from_str(text).expect("a timeline of ours")
}

/// Returns a report with the configuration of some agents, and one agent that did not answer.
fn configured() -> Report {
    let server = |number| AgentName::new(Role::Server, number);
    let settings = [
        ("server.heartbeat_grace".to_owned(), "42s".into()),
        ("telemetry.prometheus_metrics".to_owned(), true.into()),
    ];
    let answer = Ok((settings.into(), vec!["telemetry".to_owned()]));
    let silent = Err("no reply within `10s`".to_owned());
    Report {
        configuration: Some(Configuration::of(vec![
            (server(1), Role::Server, answer.clone()),
            (server(2), Role::Server, answer),
            (server(3), Role::Server, silent),
        ])),
        ..report()
    }
}

#[test]
fn the_page_shows_the_configuration_of_the_agents() {
    let html = run_page(&configured(), &timeline());
    for part in [
        "Configuration of the agents",
        "<th>server-1..2</th>",
        "<td><code>server.heartbeat_grace</code></td><td>42s</td><td></td>",
        "<td>true</td><td>ignored by the simulator</td>",
        "<code>server-3</code> was not read: no reply within <code>10s</code>",
    ] {
        assert!(html.contains(part), "{part}");
    }
    assert!(!run_page(&report(), &timeline()).contains("Configuration of the agents"));
    let json = crate::report::to_json(&configured());
    assert_eq!(
        crate::report::schema::schema_errors(&json, "result"),
        Vec::<String>::new()
    );
}

/// Replaces all texts in a value by malicious ones, except those whose type does not allow it.
fn with_malicious_texts<T: serde::Serialize + serde::de::DeserializeOwned>(original: &T) -> T {
    let unchanged_keys = ["verdict", "role", "arch", "kind", "standing"];
    fn walk(value: &mut Value, key: &str, unchanged_keys: &[&str]) {
        match value {
            Value::String(text) if !unchanged_keys.contains(&key) => *text = EVIL.to_owned(),
            Value::Array(all) => all
                .iter_mut()
                .for_each(|element| walk(element, key, unchanged_keys)),
            Value::Object(all) => all
                .iter_mut()
                .for_each(|(key, one)| walk(one, key, unchanged_keys)),
            _ => {}
        }
    }
    let mut value = serde_json::to_value(original).expect("plain data");
    walk(&mut value, "", &unchanged_keys);
    serde_json::from_value(value).expect("the same form")
}

/// Returns the contents of all tags of a page, without `<` and `>`.
fn tags(html: &str) -> Vec<&str> {
    html.split('<')
        .skip(1)
        .map(|rest| rest.split('>').next().unwrap_or(rest))
        .collect()
}

fn assert_harmless(html: &str) {
    let known = [
        "!doctype", "a", "b", "body", "br", "code", "dd", "details", "div", "dl", "dt", "footer",
        "h1", "h2", "head", "header", "html", "i", "li", "main", "meta", "ol", "p", "path",
        "section", "small", "span", "strong", "style", "summary", "svg", "table", "tbody", "td",
        "th", "thead", "title", "tr", "ul",
    ];
    for tag in tags(html) {
        let name = tag.trim_start_matches('/').split([' ', '\n', '/']).next();
        assert!(
            known.contains(&name.unwrap_or_default()),
            "a strange tag: <{tag}>"
        );
        let quoted: Vec<&str> = tag.split('"').step_by(2).collect();
        let attributes = quoted.concat();
        for word in ["onload", "onerror", "src", "script"] {
            assert!(!attributes.contains(word), "a strange attribute: <{tag}>");
        }
    }
    // An address is harmless as text, but in another attribute or in a style the browser would load it.
    let values = tags(html).into_iter().flat_map(|tag| {
        let parts: Vec<&str> = tag.split('"').collect();
        let pairs = parts
            .as_chunks()
            .0
            .iter()
            .map(|&[name, value]| (name, value));
        pairs.collect::<Vec<_>>()
    });
    let values = values.filter(|(name, _)| !name.ends_with(" title="));
    let styles = html.split("<style>").skip(1);
    let styles = styles.filter_map(|rest| rest.split("</style>").next());
    for part in values.map(|(_, value)| value).chain(styles) {
        for word in ["://", "url(", "@import"] {
            assert!(!part.contains(word), "it comes from elsewhere: {part}");
        }
    }
}

#[test]
fn malicious_texts_are_escaped() {
    let (report, timeline) = (
        with_malicious_texts(&configured()),
        with_malicious_texts(&timeline()),
    );
    assert!(
        report.scenario.contains("<script"),
        "the check checks nothing"
    );
    assert_harmless(&run_page(&report, &timeline));
    let runs = [(&report, Some(EVIL.to_owned()))];
    assert_harmless(&to_index(&runs));
}

#[test]
fn the_page_needs_no_other_files() {
    let html = run_page(&report(), &timeline());
    assert_harmless(&html);
    assert!(html.contains("default-src 'none'"));
    for part in [
        "Measured",
        "Timeline",
        "Steps",
        "Elections",
        "Deployments",
        "All ",
    ] {
        assert!(html.contains(part), "no {part}");
    }
}

#[test]
fn a_simulated_run_says_so_and_one_of_nomad_does_not() {
    let mut report = report();
    assert!(run_page(&report, &timeline()).contains("<strong>SIMULATED</strong>"));
    assert!(to_index(&[(&report, None)]).contains("<strong>SIMULATED</strong>"));
    report.engine.simulated = false;
    assert!(!run_page(&report, &timeline()).contains("<strong>SIMULATED</strong>"));
}

#[test]
fn an_emulated_run_says_so() {
    let mut report = report();
    assert!(!run_page(&report, &timeline()).contains("EMULATED</strong>"));
    report.agents[0].emulated = true;
    let html = run_page(&report, &timeline());
    assert!(html.contains("<strong>EMULATED</strong>"));
    assert!(html.contains("(emulated)"), "the architecture says it too");
}

#[test]
fn the_timeline_shows_faults_and_leaders() {
    let html = run_page(&report(), &timeline());
    assert!(
        html.contains("class=\"band fault\""),
        "faults run through all lanes"
    );
    assert!(html.contains("class=\"is leader\""));
    assert!(html.contains("class=\"band leaderless\""));
    assert!(
        html.contains("class=\"in\""),
        "the fault stands on its agent"
    );
}

/// Returns the texts that are between `open` and `close`.
fn between<'h>(html: &'h str, open: &str, close: &str) -> Vec<&'h str> {
    let rests = html.split(open).skip(1);
    rests.filter_map(|rest| rest.split(close).next()).collect()
}

/// Returns an allocation that is healthy until the end of the run.
fn healthy_allocation() -> ReportedAllocation {
    let start = ReportedTaskEvent {
        at_ms: 1_500.0,
        kind: "Started".to_owned(),
        ..ReportedTaskEvent::default()
    };
    let task = ReportedTask {
        events: vec![start],
        output: Some(vec!["listening".to_owned()]),
    };
    ReportedAllocation {
        status: ClientStatus::Running,
        healthy_ms: Some(2_500.0),
        tasks: [("web".to_owned(), task)].into(),
        ..ReportedAllocation::default()
    }
}

#[test]
fn the_reason_is_followed_by_the_timeline_and_the_steps() {
    let mut report = report();
    report.reason = Some("3 requests failed".to_owned());
    report.steps[15].verdict = Verdict::Failed;
    report.failed_step_location = Some(FileLocation {
        file: "<api>.hcl".to_owned(),
        line: Some(24),
    });
    report
        .findings
        .push(RunFindingKind::Advice.with("set `tolerant`"));
    report.engine.simulated = false;
    report.evaluations = vec![Evaluation {
        status: EvalStatus::Blocked,
        ..Evaluation::default()
    }];
    let log = "2026-11-28T09:43:05.000Z [ERROR] raft: failed to heartbeat".to_owned();
    let logs = [(AgentName::new(Role::Server, 2), log)];

    let html = with_evidence(&report, &timeline(), &[healthy_allocation()], &logs);

    let (head, _) = html.split_once("<h2>").expect("it has sections");
    assert!(head.contains("Step 16 of 16 (&lt;api&gt;.hcl:24): 3 requests failed"));
    assert!(head.contains("Advice:</strong> set <code>tolerant</code>"));
    assert_eq!(
        between(&html, "<h2>", "</h2>"),
        [
            "Timeline",
            "Steps",
            "Last output of the tasks",
            "Last evaluations",
            "Last errors of the agents during the run",
            "Measured",
            "Elections",
            "Deployments",
            "Notes",
            "Advisories for Nomad 1.8.3",
        ]
    );
}

#[test]
fn the_legend_has_only_what_the_timeline_shows() {
    let report = report();
    let legend_with = |allocations: &[ReportedAllocation]| {
        let html = with_evidence(&report, &timeline(), allocations, &[]);
        let legend = between(&html, "<p class=\"legend\">", "</p>").concat();
        between(&legend, "</i>", "</span>").join("; ")
    };
    let agents = "leader; follower; ready; reports no leader; silent or down; fault; no leader";
    let dots = "leader, allocation or task changes; agent stops or starts to respond; \
                deployment changes";
    assert_eq!(legend_with(&[]), format!("{agents}; {dots}"));

    let mut allocation = healthy_allocation();
    let healthy = "allocation runs; allocation is healthy";
    assert_eq!(
        legend_with(std::slice::from_ref(&allocation)),
        format!("{agents}; {healthy}; {dots}")
    );

    allocation.stop_ms = Some(9_000.0);
    assert_eq!(
        legend_with(&[allocation]),
        format!("{agents}; {healthy}; allocation is being stopped; {dots}")
    );
}

#[test]
fn each_symbol_of_the_legend_has_its_own_colour() {
    let style = include_str!("style.css");
    let schemes = between(style, ":root {", "}");
    assert_eq!(schemes.len(), 2, "a light and a dark one");

    let classes = "leader follower ready ineligible no-leader silent fault leaderless unchecked running \
                   unhealthy stopping waiting dot reach died deployment";
    for scheme in schemes {
        let mut colours = std::collections::BTreeSet::new();
        for class in classes.split(' ') {
            let rules = between(style, &format!(".{class} {{"), "}").concat();
            assert!(rules.contains(&format!("var(--{class})")), "{class}");
            let colour = between(scheme, &format!("--{class}: "), ";")[0];
            assert!(colours.insert(colour), "{class}: {colour}");
        }
    }
}

#[test]
fn failed_requests_have_one_count_and_latencies_are_those_of_successful_ones() {
    let report = Report {
        measures: vec![
            Measure::count("requests_lost", 264),
            Measure::count("requests_lost_to_stops", 21),
        ],
        ..report()
    };
    let mut timeline = timeline();
    timeline.series.truncate(1);
    timeline.series[0].slices[0].failed = 264 + 21;

    let html = run_page(&report, &timeline);

    let texts = between(&html, ">", "<").join("");
    assert!(texts.contains("requests_lost264"), "{texts}");
    assert!(!texts.contains("285"), "{texts}");
    assert!(texts.contains("successful and failed"), "{texts}");
    assert!(texts.contains("latency of successful requests"), "{texts}");
}

#[test]
fn only_a_run_on_nomad_has_the_advisories_of_its_version() {
    let page_of = |version: &str, simulated| {
        let mut report = report();
        report.engine.version = version.to_owned();
        report.engine.simulated = simulated;
        run_page(&report, &timeline())
    };
    let html = page_of("1.11.3", false);
    for part in [
        "<h2>Advisories for Nomad 1.11.3</h2>",
        "can crash the leader; fixed in 2.0.0",
        "(CVE-2026-119168); fixed in 2.1.1",
    ] {
        assert!(html.contains(part), "{part}");
    }
    let open_bug = "submitted again unchanged; no fix is known";
    assert!(page_of("2.1.1", false).contains(open_bug) && !html.contains(open_bug));
    assert!(page_of("99.0.0", false).contains("Nomad 99.0.0 is newer than"));
    assert!(!page_of("1.11.3", true).contains("Advisories"));
    assert!(!page_of("unknown", false).contains("Advisories"));
}

#[test]
fn a_report_without_a_timeline_also_gets_a_page() {
    let bare = Report {
        steps: Vec::new(),
        measures: Vec::new(),
        agents: Vec::new(),
        ..report()
    };
    assert_eq!(bare.schema, SCHEMA);
    let html = run_page(&bare, &Timeline::default());
    assert_harmless(&html);
    assert!(!html.contains("<h2>Timeline</h2>"));
}

#[test]
fn the_first_page_shows_what_other_jobs_have_lost() {
    let mut full = report();
    full.findings
        .push(RunFindingKind::OtherJobs.with("1 of 2 lost an allocation"));
    assert!(!index::index_page(&[(&full, None)], None, full.verdict).contains("Other people"));
    full.findings
        .push(RunFindingKind::OtherJobs.with("`<db>` lost 1 allocation"));
    let html = index::index_page(&[(&full, None)], None, full.verdict);
    assert!(
        html.contains("<code>&lt;db&gt;</code> lost 1 allocation"),
        "{html}"
    );
}
