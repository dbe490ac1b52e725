//! What the scheduler and the agents said in a run that did not pass.

use rehearse_nomad::client::types::{EvalStatus, Evaluation};
use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::spec::AgentName;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::tables::{code, enclosed, section, table, table_row};
use crate::probe::evaluation_details;
use crate::probe::log::first_time;

const EVALUATIONS_PER_JOB: usize = 8;
const ERRORS_PER_AGENT: usize = 5;

/// Returns the last evaluations, unless all of them are routine. `all` are sorted by job, and the oldest first.
pub(super) fn evaluations(all: &[Evaluation]) -> String {
    let mut shown = Vec::new();
    for of_job in all.chunk_by(|eval, next| eval.job_id == next.job_id) {
        for (age, eval) in of_job.iter().rev().enumerate() {
            if age < EVALUATIONS_PER_JOB
                || matches!(eval.status, EvalStatus::Pending | EvalStatus::Blocked)
            {
                shown.push(eval);
            }
        }
    }
    if shown.iter().copied().all(is_routine) {
        return String::new();
    }

    let mut rows = String::new();
    for eval in shown {
        rows += &table_row(&[
            code(&eval.job_id),
            code(&format!("{:.8}", eval.id)),
            escaped(&eval.triggered_by),
            escaped(eval.status.as_str()),
            escaped(&evaluation_details(eval).join("; ")),
        ]);
    }
    let table = table(&["job", "ID", "triggered by", "status", "details"], &rows);
    section(
        "Last evaluations",
        &(enclosed("<div class=\"words\">", &table, "</div>")
            + "<p>The newest first. <code>evaluations.json</code> has all.</p>\n"),
    )
}

fn is_routine(eval: &Evaluation) -> bool {
    eval.status == EvalStatus::Complete && evaluation_details(eval).is_empty()
}

/// Returns the last errors that the agents have logged since the start of the run, which is in RFC 3339.
pub(super) fn errors(logs: &[(AgentName, String)], started_at: &str) -> String {
    let start = OffsetDateTime::parse(started_at, &Rfc3339).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let mut html = String::new();
    for (agent, log) in logs {
        let lines = last_distinct_errors(log, start);
        if !lines.is_empty() {
            html += &format!(
                "{}\n<pre>{}</pre>\n",
                code(agent.as_str()),
                escaped(&lines.join("\n"))
            );
        }
    }
    section("Last errors of the agents during the run", &html)
}

/// Lines count as the same if only their words with digits differ: times, IDs and addresses.
fn last_distinct_errors(log: &str, start: OffsetDateTime) -> Vec<&str> {
    let mut seen = std::collections::BTreeSet::new();
    let errors = log.lines().rev().filter(|line| line.contains("[ERROR]"));
    // An error without a time may be from the run.
    let of_run = errors.filter(|line| first_time(line).is_none_or(|time| time >= start));
    let distinct = of_run.filter(|line| {
        let words = line
            .split_whitespace()
            .filter(|word| !word.contains(|letter: char| letter.is_ascii_digit()));
        seen.insert(Vec::from_iter(words))
    });
    let mut lines = Vec::from_iter(distinct.take(ERRORS_PER_AGENT).map(str::trim));
    lines.reverse();
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: &str = "2026-11-28T09:43:00.180112Z";

    fn errors_in(log: &str, started_at: &str) -> String {
        let logs = [(AgentName("client-1".to_owned()), log.to_owned())];
        errors(&logs, started_at)
    }

    #[test]
    fn only_errors_since_the_start_of_the_run_are_shown() {
        for (time, is_shown) in [
            ("2026-11-28T09:43:00.179Z", false),
            ("2026-11-28T09:43:00.181Z", true),
            // As text, these two are in the opposite order.
            ("2026-11-28T10:42:59.000+0100", false),
            ("2026-11-28T04:43:01.000-0500", true),
            ("no time", true),
        ] {
            let html = errors_in(&format!("    {time} [ERROR] http: no such key\n"), START);
            assert_eq!(!html.is_empty(), is_shown, "{time}: {html}");
        }
    }

    #[test]
    fn all_errors_are_shown_if_the_start_of_the_run_is_unknown() {
        let html = errors_in("2026-11-28T09:43:00.179Z [ERROR] http: no such key\n", "");
        assert!(html.contains("no such key"), "{html}");
    }

    #[test]
    fn evaluations_are_shown_only_if_one_has_details_or_is_not_complete() {
        let evaluation = |status: &str, description: &str| Evaluation {
            status: status.to_owned().into(),
            status_description: description.to_owned(),
            ..Evaluation::default()
        };
        for (status, description, rows) in [
            ("complete", "", 0),
            ("complete", "created for delayed rescheduling", 2),
            ("pending", "", 2),
        ] {
            let html = evaluations(&[evaluation(status, description), evaluation("complete", "")]);
            assert_eq!(html.matches("<tr><td>").count(), rows, "{html}");
        }
    }

    #[test]
    fn a_repeated_error_does_not_push_out_the_cause() {
        let mut log = "10:00 [ERROR] allocation is <terminal>\n10:01 [INFO] fine\n".to_owned();
        log.extend((0..50).map(|attempt| format!("11:{attempt} [ERROR] retrying id={attempt}\n")));
        let html = errors_in(&log, START);
        let expected =
            "<pre>10:00 [ERROR] allocation is &lt;terminal&gt;\n11:49 [ERROR] retrying id=49</pre>";
        assert!(html.contains(expected), "{html}");
    }

    #[test]
    fn an_evaluation_that_still_waits_is_shown_however_old_it_is() {
        let mut all = vec![Evaluation::default(); 20];
        all[0].status = EvalStatus::Blocked;
        all[0].failed_tg_allocs = [(
            "web".to_owned(),
            serde_json::json!({ "NodesEvaluated": 3, "DimensionExhausted": { "cpu": 3 } }),
        )]
        .into();
        let html = evaluations(&all);
        assert!(
            html.contains("failed to place web: 3 nodes evaluated, 3 exhausted: cpu"),
            "{html}"
        );
        assert_eq!(html.matches("<tr><td>").count(), EVALUATIONS_PER_JOB + 1);
    }
}
