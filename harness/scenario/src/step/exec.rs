//! Runs a command in an agent's container.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax, saved};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

const INTERVAL: Duration = Duration::from_millis(500);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "exec",
    topic: Topic::Checks,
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
        Step::Exec(Exec {
            on: AgentSelector::of(statement.args.word("on")),
            command: statement.args.words("command"),
            exit_code: i64::try_from(statement.args.opt_count("exit_code").unwrap_or(0))
                .unwrap_or(i64::MAX),
            contains: statement.args.opt_text("contains"),
            within: statement.args.opt_duration("within"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `exec`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Exec {
    pub on: AgentSelector,
    /// The program and its arguments.
    pub command: Vec<String>,
    pub exit_code: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contains: Option<String>,
    /// How long to try again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Duration>,
}

impl fmt::Display for Exec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "run `{}` on {}", self.command.join(" "), self.on)?;
        if let Some(limit) = self.within {
            write!(f, " within {} s", super::seconds::rounded(limit))?;
        }
        Ok(())
    }
}

impl Action for Exec {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        let command: Vec<String> = self
            .command
            .iter()
            .map(|word| saved::fill(context, word))
            .collect();
        let contains = self
            .contains
            .as_ref()
            .map(|text| saved::fill(context, text));
        let once = || {
            run_once(
                context,
                &picked,
                &command,
                self.exit_code,
                contains.as_deref(),
            )
        };
        let Some(within) = self.within else {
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

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Exec]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn states_limit(&self) -> bool {
        self.within.is_some()
    }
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
