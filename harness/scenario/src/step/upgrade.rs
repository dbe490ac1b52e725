//! Upgrades agents to another version.

use futures::future::join_all;

use super::options::{self, STOP_WITHIN, with_options};
use super::{Choice, Form, Injection, Label, Scene, Step, StepError};
use crate::fault::Fault;
use crate::grammar::{Arg, Type};
use crate::pick::Pick;
use crate::target::AgentState;
use crate::timeline::Kind;

const TIMELINE_NAME: &str = "upgrade";

pub(super) const FORM: Form = Form {
    name: "upgrade",
    about: "stops agents with SIGTERM and starts them as the cluster's second version (`--upgrade-to`), \
            with the same data, address and name; simulated agents only report the next version \
            number. This cannot be undone: the next scenario gets a new cluster",
    label: Label::None,
    args: &[
        Arg::required("on", Type::Agents, "which agents"),
        STOP_WITHIN,
    ],
    choice: Choice::Free,
    steps: false,
    example: r#"upgrade {
  on = follower
}"#,
    build: |statement| {
        let on = Pick::of(statement.args.word("on"));
        with_options(Step::Upgrade { on }, &statement.args)
    },
};

pub(super) async fn run(scene: &Scene<'_>, on: &Pick) -> Result<String, StepError> {
    let Some(version) = scene.target.next_version() else {
        return Err(StepError::Inconclusive {
            why: format!("cluster `{}` has no second version", scene.target.name()),
        });
    };
    let picked = scene.pick(on).await?;
    scene.record_upgrade(&version);
    let (target, recorder) = (scene.target, &scene.recorder);
    for agent in &picked {
        // If this fails half-way, it is healed like a restart: by starting the agent.
        scene
            .record_fault(Fault::Restart, agent, TIMELINE_NAME)
            .await?;
    }
    let upgraded = join_all(picked.iter().map(|agent| async move {
        // A target would not report that it had to kill the agent.
        if target.state(agent).await? == AgentState::Running {
            options::stop(scene, agent).await?;
        }
        target.upgrade(agent).await?;
        recorder.record(Kind::Injected, Some(agent), TIMELINE_NAME);
        recorder.record(Kind::Healed, Some(agent), TIMELINE_NAME);
        Ok::<(), StepError>(())
    }))
    .await;
    for outcome in upgraded {
        outcome?;
    }
    let words: Vec<_> = picked.iter().map(|name| format!("`{name}`")).collect();
    for agent in picked {
        scene.mark_healed(&Injection {
            fault: Fault::Restart,
            agent,
        });
    }
    Ok(format!("{} started as {version}", words.join(", ")))
}
