//! Checks whether effects of a fault remain in an agent's network or limits: compares their state after
//! healing with that before the first step.

use std::collections::BTreeMap;

use futures::FutureExt as _;
use futures::future::{BoxFuture, join_all};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{ControlError, Target};

use crate::scenario::Scenario;
use crate::step::StepContext;

/// The state of the agents' networks and limits, or the error why it is not known.
pub(super) type States = BTreeMap<AgentName, Result<String, String>>;

/// Reads the state of every agent, if the scenario injects faults.
pub(super) fn read_states<'t>(
    target: &'t dyn Target,
    scenario: &Scenario,
) -> BoxFuture<'t, States> {
    let injects = !scenario.needs().is_empty();
    let names = crate::fault::agents_where(target, |_| injects);
    async move { read_agent_states(target, &names).await }.boxed()
}

async fn read_agent_states(target: &dyn Target, names: &[AgentName]) -> States {
    join_all(names.iter().map(|name| async move {
        let state = async {
            let network = target.network_state(name).await?;
            Ok::<_, ControlError>(network + &target.limits(name).await?)
        };
        let state = state.await;
        (name.clone(), state.map_err(|error| with_causes(&error)))
    }))
    .await
    .into_iter()
    .collect()
}

/// The result of the comparison.
pub(super) struct Residue {
    /// Whether nothing has changed, as far as it could be compared.
    pub is_clean: bool,
    /// Notes for the report.
    pub notes: Vec<String>,
}

/// Compares the state of all agents that had a fault with their earlier state.
pub(super) async fn compare(context: &StepContext<'_>, before: States) -> Residue {
    let touched: Vec<_> = context
        .ledger
        .ever_touched()
        .into_iter()
        .filter(|name| before.contains_key(name))
        .collect();
    let after = read_agent_states(context.target, &touched).await;
    let (mut is_clean, mut notes) = (true, Vec::new());
    for (name, state) in after {
        match (&before[&name], &state) {
            (Ok(was), Ok(is)) if was == is => {}
            (Ok(was), Ok(is)) => {
                is_clean = false;
                notes.push(format!(
                    "the network or limits of `{name}` differ from before the run: {}",
                    first_difference(was, is)
                ));
            }
            (Err(why), _) | (_, Err(why)) => {
                notes.push(format!(
                    "`{name}`'s network and limits were not compared: {why}"
                ));
            }
        }
    }
    Residue { is_clean, notes }
}

fn first_difference(was: &str, is: &str) -> String {
    let missing_line = was.lines().find(|line| !is.lines().any(|l| l == *line));
    let new_line = is.lines().find(|line| !was.lines().any(|l| l == *line));
    match (missing_line, new_line) {
        (Some(missing_line), Some(new_line)) => format!("`{missing_line}` became `{new_line}`"),
        (Some(missing_line), None) => format!("`{missing_line}` is gone"),
        (None, Some(new_line)) => format!("`{new_line}` is new"),
        (None, None) => "the same lines in a different order".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_difference_is_reported() {
        assert_eq!(first_difference("a\nb", "a\nb\nc"), "`c` is new");
        assert_eq!(first_difference("a\nb", "a"), "`b` is gone");
        assert_eq!(first_difference("a", "b"), "`a` became `b`");
    }
}
