//! Runs steps in one of the cluster's regions: they only choose and ask agents of that region. All other
//! steps run in the first region.

use super::{BlockLabelKind, Step, StepContext, StepError, StepPosition, StepSyntax};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "region",
    about: "runs its steps in this region: they choose and ask only its agents. Measurements of \
            workloads started inside begin with the region's name, e.g. `west_leaderless_ms`. Steps \
            outside belong to the first region of `needs`",
    label: BlockLabelKind::Region,
    steps: true,
    example: r#"region "west" {
  inject "kill" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
}"#,
    build: |statement| Step::InRegion {
        region: statement.region(),
        steps: statement.steps,
    },
    ..StepSyntax::USUAL
};

/// Returns the name of a measurement that was made in a region.
pub fn measure_in(region: Option<&str>, name: &str) -> String {
    match region {
        Some(region) => format!("{}_{name}", region.replace('-', "_")),
        None => name.to_owned(),
    }
}

pub(super) async fn run(
    context: &StepContext<'_>,
    region: &str,
    steps: &[Step],
    place: &StepPosition,
) -> Result<String, StepError> {
    let there = context.in_region(region);
    for (number, step) in steps.iter().enumerate() {
        step.play(&there, place.inner(number + 1)).await?;
    }
    Ok(format!("done in region `{region}`"))
}
