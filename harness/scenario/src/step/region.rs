//! Runs steps in one of the cluster's regions: they only choose and ask agents of that region. All other
//! steps run in the first region.

use std::fmt;

use serde::Serialize;

use super::{Action, BlockLabelKind, Step, StepContext, StepError, StepSyntax, describe_all};
use crate::grammar::Topic;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "region",
    topic: Topic::Structure,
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
    build: |statement| {
        Step::InRegion(InRegion {
            region: statement.region(),
            steps: statement.steps,
        })
    },
    ..StepSyntax::USUAL
};

/// Returns the name of a measurement that was made in a region.
pub(crate) fn measure_in(region: Option<&str>, name: &str) -> String {
    match region {
        Some(region) => format!("{}_{name}", region.replace('-', "_")),
        None => name.to_owned(),
    }
}

/// The step `region`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct InRegion {
    pub region: String,
    pub steps: Vec<Step>,
}

impl fmt::Display for InRegion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "in region `{}`: {}",
            self.region,
            describe_all(&self.steps)
        )
    }
}

impl Action for InRegion {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self { region, steps } = self;
        let there = context.in_region(region);
        for (number, step) in steps.iter().enumerate() {
            step.play(&there, context.position.inner(number + 1))
                .await?;
        }
        Ok(format!("done in region `{region}`"))
    }

    fn inner(&self) -> &[Step] {
        &self.steps
    }

    fn inner_mut(&mut self) -> &mut [Step] {
        &mut self.steps
    }
}
