//! Faults and jobs that a killed run left on a cluster that the user keeps. Commands warn about them; `heal`, `start`
//! and the next run undo them.

use nomad_harness::failure::Failure;
use rehearse_cluster::local::ClusterFolder;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::runner::{self, UndoScope};
use rehearse_scenario::step::journal::{RunChange, left_by_dead_runs};

use crate::print::output;

/// Warns about faults and jobs that killed runs left on a cluster, and names the command that undoes them.
pub fn warn(folder: &ClusterFolder) {
    let warning = match left_by_dead_runs(&folder.journal()) {
        Ok(left) if left.is_empty() => return,
        Ok(left) => {
            let changes = Vec::from_iter(left.into_iter().map(|entry| entry.change));
            warning(folder.name(), &changes)
        }
        Err(error) => format!("warning: {}", with_causes(&error)),
    };
    output::message(&warning);
    output::message(&format!("  hint: rehearse heal {}", folder.name()));
}

fn warning(cluster: &str, left: &[RunChange]) -> String {
    let killed = left.iter().find_map(|change| match change {
        RunChange::Begin { scenario, .. } => Some(scenario),
        _ => None,
    });
    let things = list(left);
    match (killed, things.is_empty()) {
        (Some(scenario), false) => format!(
            "warning: a run of `{scenario}` was killed and left this on cluster `{cluster}`: {things}"
        ),
        (Some(scenario), true) => format!(
            "warning: a run of `{scenario}` was killed and may have left jobs on cluster `{cluster}`"
        ),
        (None, _) => format!("warning: this is still on cluster `{cluster}`: {things}"),
    }
}

/// Lists faults and jobs, the newest first.
pub fn list(left: &[RunChange]) -> String {
    let things = left
        .iter()
        .filter(|change| !matches!(change, RunChange::Begin { .. }));
    rehearse_plan::lists::joined(things, ", ")
}

/// Undoes what earlier runs left, except the `kept` faults, and prints what was undone.
pub async fn undo(
    cluster: &dyn Target,
    extent: UndoScope<'_>,
    kept: &[(Fault, AgentName)],
) -> Result<(), Failure> {
    let outcome = runner::undo_except(cluster, extent, kept).await?;
    if !outcome.undone.is_empty() {
        let things = list(&outcome.undone);
        output::message(&format!("note: undid what an earlier run left: {things}"));
    }
    if !outcome.left.is_empty() {
        let things = list(&outcome.left);
        output::message(&format!(
            "warning: this was left by an earlier run and cannot be undone: {things}"
        ));
    }
    for note in &outcome.notes {
        output::message(&format!("  {note}"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;
    use rehearse_scenario::fault::Fault;

    use super::*;

    #[test]
    fn the_warning_names_the_killed_run_and_what_it_left() {
        let fault = RunChange::Inject {
            fault: Fault::Isolate,
            agent: AgentName::new(Role::Server, 1),
        };
        let begin = RunChange::Begin {
            owner: String::new(),
            scenario: "leader-isolated".to_owned(),
        };
        assert_eq!(
            warning("usx", &[fault.clone(), begin.clone()]),
            "warning: a run of `leader-isolated` was killed and left this on cluster `usx`: `isolate` on `server-1`"
        );
        assert!(warning("usx", &[begin]).ends_with("may have left jobs on cluster `usx`"));
        assert!(warning("usx", &[fault]).starts_with("warning: this is still on"));
    }
}
