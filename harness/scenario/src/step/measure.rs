//! Checks the measurements of earlier steps against limits.

use std::fmt;

use rehearse_nomad::measure::Measure;

use super::{ArgumentDependency, BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::joined;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "measure",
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
    build: |statement| Step::Measure {
        name: statement.measure(),
        at_most: statement.args.opt_number("at_most"),
        at_least: statement.args.opt_number("at_least"),
    },
};

/// Writes a description of the limits.
pub(super) fn write_description(
    f: &mut fmt::Formatter<'_>,
    name: &str,
    at_most: Option<f64>,
    at_least: Option<f64>,
) -> fmt::Result {
    write!(f, "expect {name}")?;
    if let Some(limit) = at_least {
        write!(f, " at least {limit}")?;
    }
    match at_most {
        Some(limit) => write!(f, " at most {limit}"),
        None => Ok(()),
    }
}

pub(super) fn run(
    context: &StepContext<'_>,
    name: &str,
    at_most: Option<f64>,
    at_least: Option<f64>,
) -> Result<String, StepError> {
    if context.losses.has_judged(name) {
        return Ok(format!("`{name}` is left to `--accept`"));
    }

    let measures = &mut context.lock().measures;
    let mut limited = Vec::new();
    for measure in measures.iter_mut().filter(|measure| measure.name == name) {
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

/// Returns whether a slow machine moves a number in the direction in which it has left its limits. The name may begin
/// with that of a region or a service.
fn is_like_on_slow_machine(measure: &Measure) -> bool {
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
