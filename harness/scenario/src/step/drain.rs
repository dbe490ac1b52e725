//! Drains clients' nodes with the options that Nomad offers. It counts as the fault `drain`: the step
//! `heal "drain" {}` ends it, and so does the end of the run.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::client::types::DrainSpec;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::timeline::TimelineEventKind;
use serde::Serialize;

use super::evidence::Unchecked;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::fault::{self, Fault};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "drain",
    topic: Topic::Clients,
    about: "drains the nodes of clients: their allocations move according to each job's `migrate` block; \
            the nodes get no new work until `heal \"drain\" {}`",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which clients"),
        ArgumentSyntax::optional(
            "deadline",
            ArgumentType::Duration,
            "allocations that have not moved by then are stopped; default: no limit, as with `-no-deadline`",
        ),
        ArgumentSyntax::optional(
            "force",
            ArgumentType::Flag,
            "`true`: all allocations are stopped at once",
        ),
        ArgumentSyntax::optional(
            "ignore_system_jobs",
            ArgumentType::Flag,
            "`true`: allocations of system jobs stay",
        ),
    ],
    example: r#"drain {
  on       = node_running("whoami")
  deadline = "1m"
}"#,
    build: |statement| {
        Step::Drain(Drain {
            on: AgentSelector::of(statement.args.word("on")),
            deadline: statement.args.opt_duration("deadline"),
            force: statement.args.is_on("force"),
            ignore_system_jobs: statement.args.is_on("ignore_system_jobs"),
        })
    },
    ..StepSyntax::USUAL
};

/// Returns the drain's options as Nomad expects them: the deadline is in nanoseconds, 0 means none, and a
/// negative value stops the allocations at once.
fn spec(deadline: Option<Duration>, force: bool, ignore_system_jobs: bool) -> DrainSpec {
    let nanos = match deadline {
        _ if force => -1,
        Some(time) => i64::try_from(time.as_nanos()).unwrap_or(i64::MAX),
        None => 0,
    };
    DrainSpec {
        deadline: nanos,
        ignore_system_jobs,
    }
}

/// The step `drain`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Drain {
    pub on: AgentSelector,
    /// Allocations that have not moved by then are stopped. The time scale leaves it alone, because the clock of the
    /// cluster already runs faster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Duration>,
    pub force: bool,
    pub ignore_system_jobs: bool,
}

impl fmt::Display for Drain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "drain {}", self.on)?;
        if let Some(deadline) = self.deadline {
            write!(f, " within {} s", super::seconds::rounded(deadline))?;
        }
        if self.force {
            f.write_str(" at once")?;
        }
        if self.ignore_system_jobs {
            f.write_str(", system jobs left alone")?;
        }
        Ok(())
    }
}

impl Action for Drain {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let spec = &spec(self.deadline, self.force, self.ignore_system_jobs);
        let picked = context.pick(&self.on).await?;
        context.record_faults(Fault::Drain, &picked).await?;
        let drained = join_all(picked.iter().map(|agent| async move {
            let unchecked = Unchecked::before(context, Fault::Drain, agent).await;
            fault::drain(context.target, agent, spec).await?;
            let recorder = &context.recorder;
            recorder.record(
                TimelineEventKind::Injected,
                Some(agent),
                Fault::Drain.name(),
            );
            match unchecked {
                Some(unchecked) => unchecked.injected(context).await,
                None => Ok(()),
            }
        }))
        .await;
        for outcome in drained {
            outcome?;
        }
        Ok(format!("started draining {}", quoted(&picked)))
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_deadline_differs_from_force() {
        assert_eq!(spec(None, false, false).deadline, 0);
        assert!(spec(None, true, false).deadline < 0);
        let minute = spec(Some(Duration::from_secs(60)), false, true);
        assert_eq!(minute.deadline, 60_000_000_000);
        assert!(minute.ignore_system_jobs);
    }
}
