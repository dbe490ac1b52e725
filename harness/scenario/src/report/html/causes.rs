//! What the scheduler and the agents said in a run that did not pass.

use rehearse_nomad::client::types::Evaluation;
use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::spec::AgentName;

use super::tables::{code, enclosed, section, table, table_row};
use crate::probe::evaluation_details;

const EVALUATIONS_PER_JOB: usize = 8;
const ERRORS_PER_AGENT: usize = 5;

/// `all` are sorted by job, and the oldest first.
pub(super) fn evaluations(all: &[Evaluation]) -> String {
    if all.is_empty() {
        return String::new();
    }
    let mut rows = String::new();
    for of_job in all.chunk_by(|eval, next| eval.job_id == next.job_id) {
        for (age, eval) in of_job.iter().rev().enumerate() {
            if age < EVALUATIONS_PER_JOB || matches!(eval.status.as_str(), "pending" | "blocked") {
                rows += &table_row(&[
                    code(&eval.job_id),
                    code(&format!("{:.8}", eval.id)),
                    escaped(&eval.triggered_by),
                    escaped(&eval.status),
                    escaped(&evaluation_details(eval).join("; ")),
                ]);
            }
        }
    }
    let table = table(&["job", "ID", "triggered by", "status", "details"], &rows);
    section(
        "Last evaluations",
        &(enclosed("<div class=\"words\">", &table, "</div>")
            + "<p>The newest first. <code>evaluations.json</code> has all.</p>\n"),
    )
}

pub(super) fn errors(logs: &[(AgentName, String)]) -> String {
    let mut html = String::new();
    for (agent, log) in logs {
        let lines = last_distinct_errors(log);
        if !lines.is_empty() {
            html += &format!(
                "{}\n<pre>{}</pre>\n",
                code(agent.as_str()),
                escaped(&lines.join("\n"))
            );
        }
    }
    section("Last errors of the agents", &html)
}

/// Lines count as the same if only their words with digits differ: times, IDs and addresses.
fn last_distinct_errors(log: &str) -> Vec<&str> {
    let mut seen = std::collections::BTreeSet::new();
    let errors = log.lines().rev().filter(|line| line.contains("[ERROR]"));
    let distinct = errors.filter(|line| {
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

    #[test]
    fn a_repeated_error_does_not_push_out_the_cause() {
        let mut log = "10:00 [ERROR] allocation is <terminal>\n10:01 [INFO] fine\n".to_owned();
        log.extend((0..50).map(|attempt| format!("11:{attempt} [ERROR] retrying id={attempt}\n")));
        let html = errors(&[(AgentName("client-1".to_owned()), log)]);
        let expected =
            "<pre>10:00 [ERROR] allocation is &lt;terminal&gt;\n11:49 [ERROR] retrying id=49</pre>";
        assert!(html.contains(expected), "{html}");
    }

    #[test]
    fn an_evaluation_that_still_waits_is_shown_however_old_it_is() {
        let mut all = vec![Evaluation::default(); 20];
        all[0].status = "blocked".to_owned();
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
