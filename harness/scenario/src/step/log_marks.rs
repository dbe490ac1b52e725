//! An existing cluster's logs have lines from before the run. The clock of an agent may differ from ours, so the last
//! lines at the start of the run mark where the new ones begin.

use futures::future::join_all;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::AgentName;

use super::{Step, StepContext};
use crate::probe::log;

/// Some lines have no timestamp, and may be logged again. This many together are unique.
const LINES_OF_MARK: usize = 20;

impl StepContext<'_> {
    /// Marks the end of each agent's log, if one of these steps searches a log. A new cluster was started for this run.
    pub(crate) async fn mark_logs_for(&self, steps: &[Step]) {
        if self.inputs.is_cluster_new || !steps.iter().any(Step::reads_logs) {
            return;
        }
        let marks = self.target.agents().iter().map(|agent| async {
            let end = self.target.logs(&agent.name, LINES_OF_MARK).await;
            (agent.name.clone(), end.map_err(|error| with_causes(&error)))
        });
        let marks = join_all(marks).await;
        self.lock().log_marks.extend(marks);
    }

    /// Returns the last lines that an agent has logged since the run began, or why they are unknown.
    pub(crate) async fn log_of_run(&self, agent: &AgentName) -> Result<String, String> {
        let mark = self.lock().log_marks.get(agent).cloned().transpose();
        let mark =
            mark.map_err(|why| format!("it is not known which lines are from this run: {why}"))?;
        let log = self.target.logs(agent, log::LINES).await;
        let log = log.map_err(|error| with_causes(&error))?;
        Ok(after(&log, &mark.unwrap_or_default()).to_owned())
    }
}

/// Returns what follows a mark. `log` is only the end of a log, so it may begin within the mark, or after it.
fn after<'l>(log: &'l str, mark: &str) -> &'l str {
    if let Some((_, new)) = log.split_once(mark) {
        return new;
    }
    let mut ends_of_mark = mark.char_indices().map(|(start, _)| &mark[start..]);
    ends_of_mark
        .find_map(|end| log.strip_prefix(end))
        .unwrap_or(log)
}

#[cfg(test)]
mod tests {
    use super::after;

    #[test]
    fn only_what_follows_the_mark_is_new_wherever_the_end_of_the_log_begins() {
        let mark = "2 old\n3 old\n";
        for (log, new) in [
            ("1 old\n2 old\n3 old\n", ""),
            ("1 old\n2 old\n3 old\n4 new\n", "4 new\n"),
            ("3 old\n4 new\n", "4 new\n"),
            ("ld\n3 old\n4 new\n", "4 new\n"),
            ("4 new\n5 new\n", "4 new\n5 new\n"),
        ] {
            assert_eq!(after(log, mark), new, "{log}");
        }
        assert_eq!(after("1 new\n", ""), "1 new\n");
    }
}
