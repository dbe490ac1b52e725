//! Runs a command in an agent's container.

use std::time::Duration;

use rehearse_nomad::poll::{Look, eventually};
use rehearse_nomad::spec::AgentName;

use super::options::with_options;
use super::{Form, Scene, Step, StepError, saved};
use crate::failure_kind::FailureKind;
use crate::grammar::{Arg, Type};
use crate::lists::quoted;
use crate::pick::Pick;

const INTERVAL: Duration = Duration::from_millis(500);

pub(super) const FORM: Form = Form {
    name: "exec",
    about: "runs a command in an agent's container, without a shell, and checks its exit code and output",
    args: &[
        Arg::required("on", Type::Agents, "in which agent's container"),
        Arg::required("command", Type::Words, "the program and its arguments"),
        Arg::optional(
            "exit_code",
            Type::Count,
            "the exit code that it must have; default: 0",
        ),
        Arg::optional("contains", Type::Text, "text that it must print"),
        Arg::optional("within", Type::Duration, "tries again for this long"),
    ],
    example: r#"exec {
  on       = leader
  command  = ["/usr/local/bin/rehearse-agent", "net", "state"]
  contains = "route"
}"#,
    build: |statement| {
        let step = Step::Exec {
            on: Pick::of(statement.args.word("on")),
            command: statement.args.words("command"),
            exit_code: i64::try_from(statement.args.opt_count("exit_code").unwrap_or(0))
                .unwrap_or(i64::MAX),
            contains: statement.args.opt_text("contains"),
        };
        with_options(step, &statement.args)
    },
    ..Form::USUAL
};

pub(super) async fn run(
    scene: &Scene<'_>,
    on: &Pick,
    command: &[String],
    exit_code: i64,
    contains: Option<&str>,
) -> Result<String, StepError> {
    let picked = scene.pick(on).await?;
    let command: Vec<String> = command
        .iter()
        .map(|word| saved::fill(scene, word))
        .collect();
    let contains = contains.map(|text| saved::fill(scene, text));
    let once = || run_once(scene, &picked, &command, exit_code, contains.as_deref());
    let Some(within) = scene.options.within else {
        return once().await;
    };
    eventually(scene.allowed(within), INTERVAL, "the command", || async {
        match once().await {
            Err(StepError::Failed { why, .. }) => Look::NotYet(why),
            outcome => Look::Done(outcome),
        }
    })
    .await?
}

async fn run_once(
    scene: &Scene<'_>,
    picked: &[AgentName],
    command: &[String],
    exit_code: i64,
    contains: Option<&str>,
) -> Result<String, StepError> {
    for agent in picked {
        let called = scene.target.called(agent);
        let output = scene.target.exec(agent, command).await?;
        let shown: String = output.text.trim().chars().take(200).collect();
        if output.code != exit_code {
            return Err(FailureKind::WrongAnswer.error(format!(
                "on {called} it exited with code {}: {shown}",
                output.code
            )));
        }
        if let Some(text) = contains.filter(|text| !output.text.contains(*text)) {
            return Err(FailureKind::WrongAnswer.error(format!(
                "on {called} it did not print `{text}`, but: {shown}"
            )));
        }
    }
    Ok(format!(
        "exited with code {exit_code} on {}",
        quoted(picked)
    ))
}
