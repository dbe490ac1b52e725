//! Runs a command in an agent's container.

use std::time::Duration;

use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;

use super::options::with_options;
use super::{Step, StepContext, StepError, StepSyntax, saved};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType};
use crate::lists::quoted;
use crate::pick::AgentSelector;

const INTERVAL: Duration = Duration::from_millis(500);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "exec",
    about: "runs a command in an agent's container, without a shell, and checks its exit code and output",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "in which agent's container"),
        ArgumentSyntax::required(
            "command",
            ArgumentType::Words,
            "the program and its arguments",
        ),
        ArgumentSyntax::optional(
            "exit_code",
            ArgumentType::Count,
            "the exit code that it must have; default: 0",
        ),
        ArgumentSyntax::optional("contains", ArgumentType::Text, "text that it must print"),
        ArgumentSyntax::optional(
            "within",
            ArgumentType::Duration,
            "tries again for this long",
        ),
    ],
    example: r#"exec {
  on       = leader
  command  = ["/usr/local/bin/rehearse-agent", "net", "state"]
  contains = "route"
}"#,
    build: |statement| {
        let step = Step::Exec {
            on: AgentSelector::of(statement.args.word("on")),
            command: statement.args.words("command"),
            exit_code: i64::try_from(statement.args.opt_count("exit_code").unwrap_or(0))
                .unwrap_or(i64::MAX),
            contains: statement.args.opt_text("contains"),
        };
        with_options(step, &statement.args)
    },
    ..StepSyntax::USUAL
};

pub(super) async fn run(
    context: &StepContext<'_>,
    on: &AgentSelector,
    command: &[String],
    exit_code: i64,
    contains: Option<&str>,
) -> Result<String, StepError> {
    let picked = context.pick(on).await?;
    let command: Vec<String> = command
        .iter()
        .map(|word| saved::fill(context, word))
        .collect();
    let contains = contains.map(|text| saved::fill(context, text));
    let once = || run_once(context, &picked, &command, exit_code, contains.as_deref());
    let Some(within) = context.options.within else {
        return once().await;
    };
    eventually(context.allowed(within), INTERVAL, "the command", || async {
        match once().await {
            Err(StepError::Failed { why, .. }) => PollOutcome::NotYet(why),
            outcome => PollOutcome::Done(outcome),
        }
    })
    .await?
}

async fn run_once(
    context: &StepContext<'_>,
    picked: &[AgentName],
    command: &[String],
    exit_code: i64,
    contains: Option<&str>,
) -> Result<String, StepError> {
    for agent in picked {
        let called = context.target.called(agent);
        let output = context.target.exec(agent, command).await?;
        let shown: String = output.text.trim().chars().take(200).collect();
        if output.code != exit_code {
            return Err(StepFailureKind::WrongAnswer.error(format!(
                "on {called} it exited with code {}: {shown}",
                output.code
            )));
        }
        if let Some(text) = contains.filter(|text| !output.text.contains(*text)) {
            return Err(StepFailureKind::WrongAnswer.error(format!(
                "on {called} it did not print `{text}`, but: {shown}"
            )));
        }
    }
    Ok(format!(
        "exited with code {exit_code} on {}",
        quoted(picked)
    ))
}
