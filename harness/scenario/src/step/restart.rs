//! Stops agents cleanly and starts them again, e.g. as in an upgrade.

use super::options::{KEEP_TASKS, STOP_WITHIN, with_options};
use super::{Form, Scene, Step, StepError, inject};
use crate::fault::Fault;
use crate::grammar::{Arg, Type};
use crate::pick::Pick;

pub(super) const FORM: Form = Form {
    name: "restart",
    about: "stops agents with SIGTERM and starts them again at once; there is nothing to heal, and \
            later steps treat them like any other agent",
    args: &[
        Arg::required("on", Type::Agents, "which agents"),
        STOP_WITHIN,
        KEEP_TASKS,
    ],
    example: r#"restart {
  on = leader
}"#,
    build: |statement| {
        let on = Pick::of(statement.args.word("on"));
        with_options(Step::Restart { on }, &statement.args)
    },
    ..Form::USUAL
};

pub(super) async fn run(scene: &Scene<'_>, on: &Pick) -> Result<String, StepError> {
    let picked = scene.pick_for_fault(on).await?;
    let seen = inject::inject_into(scene, Fault::Restart.into(), &picked).await?;
    for agent in &picked {
        scene.mark_restarted(agent);
    }
    Ok(seen)
}
