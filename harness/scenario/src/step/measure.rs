//! Checks the measurements of earlier steps against limits.

use std::fmt;

use rehearse_nomad::lists::joined;
use rehearse_nomad::measure;
use rehearse_nomad::remedy::UserOption;
use serde::Serialize;

use super::time_scale::RunTimes;
use super::{Action, ArgumentDependency, BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "measure",
    topic: Topic::Measurements,
    about: "checks a measured number against limits; if it was measured several times, every value must pass",
    label: BlockLabelKind::Measure,
    args: &[
        ArgumentSyntax::optional("at_most", ArgumentType::Limit, "the highest value allowed"),
        ArgumentSyntax::optional("at_least", ArgumentType::Limit, "the lowest value allowed"),
    ],
    choice: ArgumentDependency::AtLeastOne(&["at_most", "at_least"]),
    steps: false,
    example: r#"measure "leaderless_ms" {
  at_most = "15s"
}"#,
    build: |statement| {
        Step::Measure(Measure {
            name: statement.measure(),
            at_most: statement.args.opt_number("at_most"),
            at_least: statement.args.opt_number("at_least"),
        })
    },
};

/// The step `measure`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Measure {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<f64>,
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expect {}", self.name)?;
        if let Some(limit) = self.at_least {
            write!(f, " at least {limit}")?;
        }
        if let Some(limit) = self.at_most {
            write!(f, " at most {limit}")?;
        }
        Ok(())
    }
}

impl Action for Measure {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self {
            name,
            at_most,
            at_least,
        } = self;
        if context.losses.has_judged(name) {
            return Ok(format!("`{name}` is left to {}", UserOption::Accept));
        }

        let measures = &mut context.lock().measures;
        let mut limited = Vec::new();
        for measure in measures.iter_mut().filter(|measure| measure.name == *name) {
            measure.at_most = at_most.or(measure.at_most);
            measure.at_least = at_least.or(measure.at_least);
            limited.push(measure.clone());
        }
        if limited.is_empty() {
            let names = joined(measures.iter().map(|measure| &measure.name));
            let why = format!("`{name}` was not measured; available measurements: {names}");
            return Err(StepError::Inconclusive { why });
        }
        let values = joined(limited.iter().map(|measure| measure.value));
        let seen = format!("{name} is {values}");
        if limited.iter().all(|measure| measure.is_within()) {
            return Ok(seen);
        }
        let mut allowed = Vec::new();
        allowed.extend(at_least.map(|limit| format!("at least {limit}")));
        allowed.extend(at_most.map(|limit| format!("at most {limit}")));
        let mut outside = limited.iter().filter(|measure| !measure.is_within());
        let kind = if outside.all(is_like_on_slow_machine) {
            StepFailureKind::TooLate
        } else {
            StepFailureKind::BrokenPromise
        };
        Err(kind.error(format!("{seen}, expected {}", allowed.join(" and "))))
    }

    fn adapt_times(&mut self, times: RunTimes) {
        // The other measurements are counts, which do not depend on the time scale.
        if self.name.ends_with("_ms") {
            self.at_most = self.at_most.map(|limit| times.limit_ms(limit));
            self.at_least = self.at_least.map(|limit| times.scale.exact_ms(limit));
        }
    }

    fn states_limit(&self) -> bool {
        true
    }
}

/// Returns whether a slow machine moves a number in the direction in which it has left its limits. The name may begin
/// with that of a region or a service.
fn is_like_on_slow_machine(measure: &measure::Measure) -> bool {
    // A healthy leader may be replaced because its messages are late.
    const HIGHER: [&str; 6] = [
        "_ms",
        "_ms_p50",
        "_ms_p99",
        "leader_changes",
        "terms_led",
        "writes_failed",
    ];
    const LOWER: [&str; 2] = ["writes_acknowledged", "requests_answered"];
    let is_too_high = measure.at_most.is_some_and(|limit| measure.value > limit);
    let endings = if is_too_high { &HIGHER[..] } else { &LOWER };
    endings.iter().any(|end| measure.name.ends_with(end))
}
