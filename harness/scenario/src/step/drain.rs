//! Drains clients' nodes with the options that Nomad offers. It counts as the fault `drain`: the step
//! `heal "drain" {}` ends it, and so does the end of the run.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::client::types::DrainSpec;
use rehearse_nomad::timeline::TimelineEventKind;

use super::evidence::Unchecked;
use super::{Step, StepContext, StepError, StepSyntax};
use crate::fault::{self, Fault};
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::quoted;
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "drain",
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
    build: |statement| Step::Drain {
        on: AgentSelector::of(statement.args.word("on")),
        deadline: statement.args.opt_duration("deadline"),
        force: statement.args.is_on("force"),
        ignore_system_jobs: statement.args.is_on("ignore_system_jobs"),
    },
    ..StepSyntax::USUAL
};

/// Returns the drain's options as Nomad expects them: the deadline is in nanoseconds, 0 means none, and a
/// negative value stops the allocations at once.
pub(super) fn spec(deadline: Option<Duration>, force: bool, ignore_system_jobs: bool) -> DrainSpec {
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

/// Writes a description of the drain.
pub(super) fn write_description(
    f: &mut fmt::Formatter<'_>,
    on: &AgentSelector,
    deadline: Option<Duration>,
    force: bool,
    ignore_system_jobs: bool,
) -> fmt::Result {
    write!(f, "drain {on}")?;
    if let Some(deadline) = deadline {
        write!(f, " within {} s", super::seconds::rounded(deadline))?;
    }
    if force {
        f.write_str(" at once")?;
    }
    if ignore_system_jobs {
        f.write_str(", system jobs left alone")?;
    }
    Ok(())
}

pub(super) async fn run(
    context: &StepContext<'_>,
    on: &AgentSelector,
    spec: &DrainSpec,
) -> Result<String, StepError> {
    let picked = context.pick(on).await?;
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
