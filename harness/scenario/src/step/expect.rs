//! Waits until a condition is true, and measures how long that took. In scripts, the same step can also check
//! that a condition is always or never true.

use std::fmt;
use std::time::{Duration, Instant};

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::target::Capability;
use rehearse_nomad::timeline::millis;
use serde::Serialize;

use super::reasons::with_reasons;
use super::time_scale::RunTimes;
use super::{
    Action, ArgumentDependency, BlockLabelKind, ParsedStepBlock, Step, StepContext, StepError,
    StepLimit, StepSyntax, agreement, fresh, throughout,
};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;
use crate::probe::{CompletedProbe, Condition, OwnJobProbe};

/// How often to check. Most conditions take a second or more, and each check needs some API calls.
const INTERVAL: Duration = Duration::from_millis(100);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "expect",
    topic: Topic::Checks,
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
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum When {
    /// Before the step's patience ends. A busy machine gets more time.
    Eventually,
    /// Within the time that the scenario states.
    Within,
    Throughout,
    Never,
}

/// The step `expect`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Expect {
    pub that: Condition,
    pub when: When,
    #[serde(with = "super::seconds")]
    pub time: Duration,
    /// The name of the measurement of how long it took, if it is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured_as: Option<String>,
}

fn build(statement: ParsedStepBlock) -> Step {
    let that = statement.probe();
    let times = ["within", "throughout", "never"].map(|name| statement.args.opt_duration(name));
    let (when, time) = match times {
        [Some(time), _, _] => (When::Within, time),
        [_, Some(time), _] => (When::Throughout, time),
        [_, _, Some(time)] => (When::Never, time),
        _ => (When::Eventually, that.probe().patience()),
    };
    let measured_as = statement.args.opt_text("measured_as");
    Step::Expect(Expect {
        that,
        when,
        time,
        measured_as,
    })
}

impl Expect {
    pub fn new(that: Condition, when: When, time: Duration) -> Self {
        Self {
            that,
            when,
            time,
            measured_as: None,
        }
    }

    /// Returns whether it ends as soon as its probe is true.
    pub fn waits(&self) -> bool {
        matches!(self.when, When::Eventually | When::Within)
    }

    async fn wait(
        &self,
        context: &StepContext<'_>,
        that: &Condition,
        limit: StepLimit,
    ) -> Result<String, StepError> {
        let start = Instant::now();
        let outcome = wait_until_true(context, that, limit, self.measured_as.as_deref()).await;
        if outcome.is_err() && self.is_settled() && !context.violations().latest.is_empty() {
            context.record_wrong_state(limit, start);
        }
        outcome
    }

    fn is_settled(&self) -> bool {
        matches!(self.that, Condition::Settled(_))
    }
}

impl fmt::Display for Expect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let that = &self.that;
        let seconds = super::seconds::rounded(self.time);
        match self.when {
            When::Eventually => write!(f, "expect {that}"),
            When::Within => write!(f, "expect {that} within {seconds} s"),
            When::Throughout => write!(f, "expect {that} for {seconds} s"),
            When::Never => write!(f, "expect never {that} for {seconds} s"),
        }
    }
}

impl Action for Expect {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        // The probe's agents are chosen once, so that all checks are about the same ones.
        let mut that = self.that.clone();
        if let Some(on) = that.agents_mut() {
            *on = AgentSelector::Named(context.pick(on).await?);
        }
        let that = &that;

        let seen = match self.when {
            When::Eventually => {
                self.wait(context, that, StepLimit::Patience(self.time))
                    .await?
            }
            When::Within => {
                self.wait(context, that, StepLimit::Stated(self.time))
                    .await?
            }
            When::Throughout => throughout::always(context, that, self.time).await?,
            When::Never => return throughout::never(context, that, self.time).await,
        };

        if self.is_settled() {
            let waits = std::mem::take(&mut context.violations().accepted_waits);
            for wait in waits {
                let text = format!("\"expect {that}\" has passed, but {wait}");
                context.add_finding(RunFindingKind::Warning.with(text));
            }
        }
        Ok(seen)
    }

    fn needs(&self) -> Vec<Capability> {
        self.that.probe().needs()
    }

    fn jobs(&self) -> Vec<String> {
        self.that
            .probe()
            .jobs()
            .into_iter()
            .map(str::to_owned)
            .collect()
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        self.that.probe_mut()?.job_mut()
    }

    fn adapt_times(&mut self, times: RunTimes) {
        if !self.waits() {
            self.time = times.watched(self.time);
            return;
        }
        self.time = times.limit(self.time);
        // The user's programs are no faster, so their grace is not shortened.
        if let Condition::OwnJob(OwnJobProbe { expected, .. }) = &self.that {
            let shortened = times.scale_of_limits.allowed(expected.grace);
            self.time += expected.grace.saturating_sub(shortened);
        }
    }

    fn states_limit(&self) -> bool {
        self.when == When::Within
    }
}

impl Step {
    /// Returns the condition of a step `expect`.
    pub fn condition(&self) -> Option<&Condition> {
        match self {
            Self::Expect(expect) => Some(&expect.that),
            _ => None,
        }
    }

    /// Returns the condition that the step waits for.
    pub fn awaited(&self) -> Option<&Condition> {
        match self {
            Self::Expect(expect) if expect.waits() => Some(&expect.that),
            _ => None,
        }
    }

    /// Returns whether the run continues after this step has found violations.
    pub(crate) fn keeps_going(&self) -> bool {
        matches!(self, Self::Expect(Expect { that: Condition::Settled(probe), .. }) if probe.keep_going)
    }

    /// Returns whether it or a step inside searches an agent's log.
    pub fn reads_logs(&self) -> bool {
        match self {
            Self::Expect(expect) => matches!(expect.that, Condition::Log(_)),
            _ => self.inner().iter().any(Self::reads_logs),
        }
    }
}

async fn wait_until_true(
    context: &StepContext<'_>,
    that: &Condition,
    limit: StepLimit,
    measured_as: Option<&str>,
) -> Result<String, StepError> {
    let what = that.to_string();
    let agents = context.agents_for(that.probe(), &what)?;
    let start = Instant::now();
    let interval = interval(that)
        .max(that.probe().interval_min())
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
    if matches!(that, Condition::Voters(_)) {
        Box::pin(agreement::compare_now(context, &agents)).await?;
    }
    Ok(seen)
}

/// Returns the pause between two checks. Listing a thousand allocations ten times a second would keep a core busy.
fn interval(that: &Condition) -> Duration {
    match that {
        Condition::Completed(CompletedProbe { allocations, .. }) => {
            INTERVAL
                * u32::try_from(allocations.lowest() / 100)
                    .unwrap_or(1)
                    .clamp(1, 20)
        }
        // Each check sends requests to programs of the user.
        Condition::OwnJob(_) | Condition::Answers(_) => INTERVAL * 3,
        _ => INTERVAL,
    }
}
