//! Sets the clocks of simulated agents ahead, so that everything that is renewed daily is renewed now.

use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::time_scale::RunTimes;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::fault::AgentChange;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "skip_time",
    topic: Topic::Faults,
    about: "sets the clocks of all agents ahead, as if this time had passed; simulated agents only, and no machine's \
            clock is set. This cannot be undone: the next scenario gets a new cluster",
    args: &[ArgumentSyntax::required(
        "by",
        ArgumentType::Duration,
        "how much time",
    )],
    example: r#"skip_time {
  by = "17h"
}"#,
    build: |statement| {
        Step::SkipTime(SkipTime {
            by: statement.args.duration("by"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `skip_time`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SkipTime {
    #[serde(with = "super::seconds")]
    pub by: Duration,
}

impl fmt::Display for SkipTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "skip {} h", self.by.as_secs_f64() / 3600.0)
    }
}

impl Action for SkipTime {
    const DISTURBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        context.lock().skipped += self.by;
        let ahead = context.lock().skipped;
        let target = context.target.local()?;
        let agents = target.agents();
        let set = agents.iter().map(|agent| {
            let seconds = ahead.as_secs();
            target.set_clock(&agent.name, seconds)
        });
        for outcome in join_all(set).await {
            outcome?;
        }
        for agent in agents {
            context
                .ledger
                .end_faults(&agent.name, AgentChange::NewTime, "`skip_time`");
        }
        context.disturb_servers();
        let hours = ahead.as_secs_f64() / 3600.0;
        let seen = format!("the agents' clocks are {hours:.1} h ahead");
        context.record_permanent_change(&seen);
        Ok(seen)
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Clock]
    }

    fn adapt_times(&mut self, times: RunTimes) {
        self.by = times.scale.exact(self.by);
    }
}
