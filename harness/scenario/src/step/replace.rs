//! Removes servers permanently and starts new ones in their place.

use super::readdress::while_stopped;
use super::{Form, Scene, Step, StepError};
use crate::grammar::{Arg, Type};
use crate::lists::quoted;
use crate::pick::Pick;

const TIMELINE_NAME: &str = "replace";

pub(super) const FORM: Form = Form {
    name: "replace",
    about: "stops servers with SIGTERM for good, and starts new ones in their place: without data, and with another \
            address and another name in Nomad. This cannot be undone: the next scenario gets a new cluster",
    args: &[Arg::required("on", Type::Agents, "which servers")],
    example: r#"replace {
  on = follower
}"#,
    build: |statement| Step::Replace {
        on: Pick::of(statement.args.word("on")),
    },
    ..Form::USUAL
};

pub(super) async fn run(scene: &Scene<'_>, on: &Pick) -> Result<String, StepError> {
    let picked = scene.pick(on).await?;
    let names = quoted(&picked);
    scene.record_permanent_change(&format!("there are new servers in place of {names}"));
    let replaced = async {
        for server in &picked {
            scene.target.wipe(server).await?;
        }
        Ok(scene.target.readdress(&picked, true).await?)
    };
    while_stopped(scene, &picked, TIMELINE_NAME, replaced).await?;
    Box::pin(super::bootstrap::if_all_are_empty(scene, &picked)).await?;
    Ok(format!("new servers in place of {names}"))
}
