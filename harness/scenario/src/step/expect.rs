//! Waits until a condition is true, and measures how long that took. In scripts, the same step can also check
//! that a condition is always or never true.

use std::time::{Duration, Instant};

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::timeline::millis;
use serde::{Deserialize, Serialize};

use super::reasons::with_reasons;
use super::{
    AddedStep, ArgumentDependency, BlockLabelKind, ParsedStepBlock, Step, StepContext, StepError,
    StepLimit, StepSyntax, agreement, fresh, hold,
};
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::pick::AgentSelector;
use crate::probe::{AnyProbe, Condition, Probe};

/// How often to check. Most conditions take a second or more, and each check needs some API calls.
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "expect",
    about: "waits until a probe is true, with [patience](#time-limits) unless a time is given. \
            Agents with an active fault are not asked, unless all servers have one: \
            then those with a fault in the network between agents are asked",
    label: BlockLabelKind::Probe,
    args: &[
        ArgumentSyntax::optional(
            "within",
            ArgumentType::Duration,
            "passes if it becomes true within this time, which a busy machine does not extend",
        ),
        ArgumentSyntax::optional(
            "throughout",
            ArgumentType::Duration,
            "passes if it is true the whole time",
        ),
        ArgumentSyntax::optional(
            "never",
            ArgumentType::Duration,
            "passes if it is never true during this time; inconclusive if there was no response for most of it",
        ),
        ArgumentSyntax::optional(
            "measured_as",
            ArgumentType::NewMeasure,
            "stores under this name how long it took to become true",
        ),
    ],
    choice: ArgumentDependency::AtMostOne(&["within", "throughout", "never"]),
    steps: false,
    example: r#"expect "leader" {
  within = "15s"
}"#,
    build,
};

/// When a probe must be true.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum When {
    /// Before the step's patience ends.
    Eventually,
    Within,
    Throughout,
    Never,
}

impl When {
    pub(super) fn of(limit: StepLimit) -> Self {
        match limit {
            StepLimit::Stated(_) => Self::Within,
            StepLimit::Patience(_) => Self::Eventually,
        }
    }

    fn limit(self, time: Duration) -> StepLimit {
        match self {
            Self::Eventually => StepLimit::Patience(time),
            Self::Within | Self::Throughout | Self::Never => StepLimit::Stated(time),
        }
    }

    pub(super) fn describe(self, that: &dyn Probe, time: Duration) -> String {
        let seconds = super::seconds::rounded(time);
        match self {
            Self::Eventually => format!("expect {that}"),
            Self::Within => format!("expect {that} within {seconds} s"),
            Self::Throughout => format!("expect {that} for {seconds} s"),
            Self::Never => format!("expect never {that} for {seconds} s"),
        }
    }
}

fn build(statement: ParsedStepBlock) -> Step {
    let (that, args) = (statement.probe(), &statement.args);
    let measured_as = args.opt_text("measured_as");
    let times = ["within", "throughout", "never"].map(|name| args.opt_duration(name));
    let (when, time) = match times {
        [Some(time), _, _] => (When::Within, time),
        [_, Some(time), _] => (When::Throughout, time),
        [_, _, Some(time)] => (When::Never, time),
        _ => (When::Eventually, that.get().patience()),
    };
    match (that.get().released().cloned(), when) {
        (Some(that), When::Eventually | When::Within) => Step::Expect {
            that,
            limit: when.limit(time),
            measured_as,
        },
        (Some(that), When::Never) => Step::Never {
            that,
            lasting: time,
        },
        (Some(that), When::Throughout) => Step::Hold {
            that: Some(that),
            lasting: time,
        },
        (None, _) => Step::carrying(AddedStep::Expect {
            that,
            when,
            time,
            measured_as,
        }),
    }
}

impl Step {
    /// Returns whether the run continues after this step has found violations.
    pub(crate) fn keeps_going(&self) -> bool {
        matches!(self.carried(), Some(AddedStep::Expect { that: AnyProbe::Settled(probe), .. }) if probe.keep_going)
    }

    /// Returns whether it or a step inside searches an agent's log, which must then have no lines of other runs.
    pub fn reads_logs(&self) -> bool {
        matches!(
            self.carried(),
            Some(AddedStep::Expect {
                that: AnyProbe::Log(_),
                ..
            })
        ) || self.inner().iter().any(Self::reads_logs)
    }
}

/// The probe's agents are chosen once, so that all checks are about the same ones.
pub(super) async fn run_added(
    context: &StepContext<'_>,
    that: &AnyProbe,
    when: When,
    time: Duration,
    measured_as: Option<&str>,
) -> Result<String, StepError> {
    let mut that = that.clone();
    if let Some(on) = that.agents_mut() {
        *on = AgentSelector::Named(context.pick(on).await?);
    }
    let outcome = match when {
        When::Eventually | When::Within => {
            let (limit, start) = (when.limit(time), Instant::now());
            let outcome = run(context, that.get(), limit, measured_as).await;
            if outcome.is_err() && !context.violations().latest.is_empty() {
                context.record_wrong_state(limit, start);
            }
            outcome
        }
        When::Throughout => hold::throughout(context, that.get(), time).await,
        When::Never => hold::never(context, that.get(), time).await,
    };

    if matches!(that, AnyProbe::Settled(_)) && when != When::Never && outcome.is_ok() {
        let waits = std::mem::take(&mut context.violations().accepted_waits);
        for wait in waits {
            let text = format!("\"expect {}\" has passed, but {wait}", that.get());
            context.add_finding(RunFindingKind::Warning.with(text));
        }
    }
    outcome
}

pub(super) async fn run(
    context: &StepContext<'_>,
    that: &dyn Probe,
    limit: StepLimit,
    measured_as: Option<&str>,
) -> Result<String, StepError> {
    let what = that.to_string();
    let agents = context.agents_for(that, &what)?;
    let start = Instant::now();
    let interval = that
        .released()
        .map_or(INTERVAL, interval)
        .max(that.interval_min())
        .max(context.inputs.pause_between_looks());
    let wait = context.wait_for_state(limit, interval, &what, || {
        Box::pin(fresh::look_with_evidence(context, that, &agents))
    });
    let answer = match wait.await {
        Ok(answer) => answer,
        Err(error) => return Err(with_reasons(context, error.into(), that, &agents).await),
    };
    let seen = fresh::confirm(context, that, &agents, answer, start + limit.time()).await?;
    if let Some(name) = measured_as {
        let measure = Measure::new(name, millis(start.elapsed()));
        context.lock().measures.push(measure);
    }
    // Healthy voters have caught up, and the next steps may restart the last server that has the right state.
    if let Some(Condition::Voters { .. }) = that.released() {
        Box::pin(agreement::compare_now(context, &agents)).await?;
    }
    Ok(seen)
}

/// Returns the pause between two checks. Listing a thousand allocations ten times a second would keep a core busy.
fn interval(that: &Condition) -> Duration {
    match that {
        Condition::Completed { allocations, .. } => {
            INTERVAL * u32::try_from(allocations / 100).unwrap_or(1).clamp(1, 20)
        }
        // Each check sends requests to programs of the user.
        Condition::OwnJob { .. } | Condition::Answers { .. } => INTERVAL * 3,
        _ => INTERVAL,
    }
}
