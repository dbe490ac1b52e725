//! Runs the user's own test on this machine.

use std::fmt;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::timeline::TimelineEventKind;
use serde::{Deserialize, Serialize};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

use super::check_addresses::Addresses;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

const WITHIN: Duration = Duration::from_mins(5);
/// How much of the end of its output is kept.
const OUTPUT_BYTES: usize = 16 << 10;
/// How many of the last lines are in the timeline.
const RECORDED_LINES: usize = 40;
/// How many of them are in the step's result.
const SHOWN_LINES: usize = 3;

/// Runs `$1`. When standard input closes, everything that it has started is killed. That also happens if this program
/// is killed.
const GUARD: &str =
    r#"exec 3<&0 </dev/null 2>&1; (read _ <&3; kill -s KILL 0) >/dev/null 2>&1 & sh -c "$1" 3<&-"#;

/// Adds `$2` to the hosts that are not reached through a proxy. Programs differ in which variable they prefer.
const WITHOUT_PROXY: &str = r#"export no_proxy="${no_proxy:-$NO_PROXY}" NO_PROXY="${NO_PROXY:-$no_proxy}"
[ "$no_proxy" = '*' ] || no_proxy=${no_proxy:+$no_proxy,}$2
[ "$NO_PROXY" = '*' ] || NO_PROXY=${NO_PROXY:+$NO_PROXY,}$2
"#;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "check",
    topic: Topic::Checks,
    about: "runs a command on your machine, like [`--check`](job-test-reference.md#your-own-test), and fails \
            unless it exits with 0. It needs `rehearse run --allow-commands`",
    args: &[
        ArgumentSyntax::required("command", ArgumentType::Text, "the command, for `sh`"),
        ArgumentSyntax::optional(
            "phase",
            ArgumentType::Choice(&["before", "after"]),
            "the value of `REHEARSE_PHASE`; default: `\"before\"` until the first fault",
        ),
        ArgumentSyntax::optional(
            "within",
            ArgumentType::Duration,
            "how long it may take; default: 5 minutes",
        ),
    ],
    example: r#"check {
  command = "./smoke-test.sh"
}"#,
    build: |statement| {
        Step::Check(Check {
            command: statement.args.text("command"),
            phase: statement.args.opt_choice("phase"),
            within: statement.args.opt_duration("within").unwrap_or(WITHIN),
        })
    },
    ..StepSyntax::USUAL
};

/// When a check runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CheckPhase {
    /// Before the fault.
    Before,
    After,
}

impl fmt::Display for CheckPhase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Before => "before",
            Self::After => "after",
        })
    }
}

/// The step `check`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Check {
    /// The command, for `sh`.
    pub command: String,
    /// What the command is told; default: whether there was a fault so far.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<CheckPhase>,
    #[serde(with = "super::seconds")]
    pub within: Duration,
}

impl Check {
    pub fn in_phase(command: &str, phase: CheckPhase) -> Self {
        Self {
            command: command.to_owned(),
            phase: Some(phase),
            within: WITHIN,
        }
    }
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "check with `{}`", self.command)
    }
}

impl Action for Check {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Some(variables) = &context.inputs.command_variables else {
            let why = "commands on this machine are not allowed".to_owned();
            return Err(StepError::Inconclusive { why });
        };
        let phase = self
            .phase
            .unwrap_or(if context.ledger.ever_touched().is_empty() {
                CheckPhase::Before
            } else {
                CheckPhase::After
            });
        let agents = context.agents_to_ask("the addresses of the services")?;
        let addresses = Addresses::of(context, &agents)
            .await
            .map_err(|why| StepError::inconclusive(format!("cannot find the services: {why}")))?;
        let mut shell = Command::new("sh");
        shell
            .args(["-c", &[WITHOUT_PROXY, GUARD].concat(), "sh", &self.command])
            .arg(Vec::from_iter(addresses.hosts.clone()).join(","))
            .envs(variables)
            .envs(address_variables(context, &agents))
            .envs(&addresses.variables)
            .env("REHEARSE_PHASE", phase.to_string());
        let mut output = Vec::new();
        let status = tokio::time::timeout(self.within, execute(shell, &mut output)).await;
        let output = String::from_utf8_lossy(&output);
        let lines: Vec<&str> = output
            .lines()
            .filter(|line| !line.trim().is_empty())
            .collect();
        for line in last_lines(&lines, RECORDED_LINES) {
            context
                .recorder
                .record(TimelineEventKind::Note, None, format!("check: {line}"));
        }
        let shown = match last_lines(&lines, SHOWN_LINES) {
            [] => String::new(),
            lines => format!(": {}", lines.join(" / ")),
        };
        let (what, kind) = match status {
            Ok(Ok(status)) if status.success() => return Ok(format!("passed ({phase}){shown}")),
            Ok(Ok(status)) => (format!("ended with {status}"), StepFailureKind::WrongAnswer),
            Ok(Err(error)) => {
                let why = format!("cannot run `sh`: {error}");
                return Err(StepError::Inconclusive { why });
            }
            Err(_) => (
                format!("did not end within {:?}", self.within),
                StepFailureKind::TooLate,
            ),
        };
        let why = format!("your check ({phase} the fault) {what}{shown}");
        Err(kind.error(why))
    }

    fn states_limit(&self) -> bool {
        true
    }
}

fn last_lines<'a>(lines: &'a [&'a str], count: usize) -> &'a [&'a str] {
    &lines[lines.len().saturating_sub(count)..]
}

/// Returns the variables that lead the `nomad` command to a server without a fault.
fn address_variables(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
) -> Vec<(&'static str, String)> {
    match agents.servers().next() {
        Some(server) if context.target.is_live() => server.api.address_variables(),
        Some(server) => vec![("NOMAD_ADDR", server.info.api_addr.clone())],
        None => Vec::new(),
    }
}

/// Runs the command with [`GUARD`], and collects the end of its output.
async fn execute(mut shell: Command, output: &mut Vec<u8>) -> std::io::Result<ExitStatus> {
    shell.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = shell.process_group(0).spawn()?;
    let alive = child.stdin.take();
    let mut stdout = child.stdout.take().expect("it is piped");
    let read = async {
        while stdout.read_buf(output).await? > 0 {
            output.drain(..output.len().saturating_sub(OUTPUT_BYTES));
        }
        Ok(())
    };
    let wait = async {
        let status = child.wait().await;
        drop(alive);
        status
    };
    Ok(tokio::try_join!(wait, read)?.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_users_exceptions_from_the_proxy_stay() {
        for (name, value, expected) in [
            ("other", "", "h h"),
            ("no_proxy", "a,b", "a,b,h a,b,h"),
            ("NO_PROXY", "a", "a,h a,h"),
            ("no_proxy", "*", "* *"),
        ] {
            let script = format!(r#"{WITHOUT_PROXY}printf %s "$no_proxy $NO_PROXY""#);
            let mut shell = std::process::Command::new("/bin/sh");
            shell
                .args(["-c", &script, "sh", "", "h"])
                .env_clear()
                .env(name, value);
            assert_eq!(
                String::from_utf8_lossy(&shell.output().unwrap().stdout),
                expected
            );
        }
    }

    #[tokio::test]
    async fn a_command_gives_its_status_and_output_and_leaves_no_process() {
        let mut shell = Command::new("sh");
        // The output only ends when `sleep` has ended, too.
        shell.args([
            "-c",
            GUARD,
            "sh",
            "sleep 600 & echo out; echo err >&2; exit 3",
        ]);
        let mut output = Vec::new();
        let status =
            tokio::time::timeout(Duration::from_secs(60), execute(shell, &mut output)).await;
        assert_eq!(status.unwrap().unwrap().code(), Some(3));
        assert_eq!(output, b"out\nerr\n");
    }
}
