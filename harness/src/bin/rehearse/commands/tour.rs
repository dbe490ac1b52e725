//! `rehearse tour`: a tutorial in which each step runs a normal `rehearse` command.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::FromArgMatches as _;
use nomad_harness::failure::Failure;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::target::Target as _;

use crate::cleanup;
use crate::commands::dispatch;
use crate::context::Context;
use crate::options::engines::TargetArgs;
use crate::print::output;
use crate::signals;

/// Default name of the tour's cluster.
const NAME: &str = "tour";
/// The job that the tour runs.
const JOB: &str = "whoami";
/// The file of the job.
const JOB_TEXT: &str = include_str!("../../../../carried/jobs/whoami.nomad.hcl");

/// Take a tour of five minutes: start a cluster, run a job, kill the leader, remove it.
///
/// Waits for Enter before each step. The cluster is always removed at the end; the report stays.
#[derive(clap::Args)]
pub struct TourArgs {
    /// The cluster's name.
    #[arg(default_value = NAME)]
    name: String,
    /// Do not wait for Enter.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: TargetArgs,
}

/// A step of `rehearse tour`: an explanation, and the command.
struct TourStep {
    about: &'static str,
    command: &'static [&'static str],
}

/// The steps. `NAME` is replaced by the name of the cluster, `JOB` by the path of the job file.
const STEPS: &[TourStep] = &[
    TourStep {
        about: "This starts a cluster: three servers and three clients. Mutual TLS, a gossip key and ACLs are on, as in production.",
        command: &["up", "NAME"],
    },
    TourStep {
        about: "This shows the cluster. The servers elect a leader. A node is the \
                registration of a client.",
        command: &["status", "NAME"],
    },
    TourStep {
        about: "This runs a job: three instances of a small web server, one on each \
                client. You see each event until the deployment has finished.",
        command: &["job", "run", "JOB", "--cluster", "NAME"],
    },
    TourStep {
        about: "This opens Nomad's web UI in your browser, where you can look at the job.",
        command: &["ui", "NAME"],
    },
    TourStep {
        about: "This kills the leader, while clients write and send requests. The other \
                servers notice within 1 to 2 s and elect a new leader. The service keeps \
                responding.",
        command: &["run", "leader-failover", "--cluster", "NAME"],
    },
    TourStep {
        about: "This shows the cluster afterwards. Without `--once`, it is live until you \
                press q.",
        command: &["top", "NAME", "--once"],
    },
];

const LAST: TourStep = TourStep {
    about: "This removes everything: agents, data and keys.",
    command: &["down", "NAME"],
};

/// What the reader can do after the tour.
const ENDING: &str = "
That was the tour. To see the report of the run, type `rehearse report open`.
Now try your own jobs:
  rehearse job test DIR         # tests the job files in a directory
  rehearse scenario new NAME    # writes a scenario for you to edit";

/// Runs the command.
pub async fn run(args: TourArgs, context: &Context) -> Result<ExitCode, Failure> {
    if !args.yes && !std::io::stdin().is_terminal() {
        return Err(Failure::input(
            "the tour waits for Enter, and standard input is not a terminal",
        )
        .hint("rehearse tour --yes"));
    }
    let folder = tempfile::TempDir::with_prefix("rehearse-tour-").map_err(Failure::environment)?;
    let tour = Tour {
        args: &args,
        context,
        job_file: folder.path().join(format!("{JOB}.nomad.hcl")),
    };
    tour.run().await
}

struct Tour<'a> {
    args: &'a TourArgs,
    context: &'a Context,
    job_file: PathBuf,
}

impl Tour<'_> {
    async fn run(&self) -> Result<ExitCode, Failure> {
        std::fs::write(&self.job_file, JOB_TEXT).map_err(Failure::environment)?;
        let (first, rest) = STEPS.split_first().expect("there are steps");
        output::text(&format!(
            "{} steps. Press Ctrl-C to end the tour at any time.",
            STEPS.len() + 1
        ));
        // If `up` fails, it removes its cluster itself. Do not run `down` then: the name may belong to an older
        // cluster.
        let code = self.step(1, first).await?;
        if code != ExitCode::SUCCESS {
            return Ok(code);
        }
        let cluster = self.context.open(&self.args.name).await?;
        if let Err(warning) = cluster.remove_after_exit(&self.context.environment) {
            output::message(&format!("warning: {warning}"));
        }

        let mut outcome = Ok(code);
        for (number, step) in rest.iter().enumerate() {
            outcome = self.step(number + 2, step).await;
            if !matches!(&outcome, Ok(code) if *code == ExitCode::SUCCESS) {
                break;
            }
        }
        cleanup::set_goal(format!("cluster `{}` is removed", self.args.name));
        self.print(STEPS.len() + 1, &LAST);
        let removed = self.run_command(&LAST).await;
        let code = outcome?;
        if code != ExitCode::SUCCESS {
            return removed.and(Ok(code));
        }
        output::text(ENDING);
        removed
    }

    /// Waits for Enter, and runs the step, unless the user interrupts it.
    async fn step(&self, number: usize, step: &TourStep) -> Result<ExitCode, Failure> {
        self.print(number, step);
        if !self.args.yes {
            tokio::select! {
                () = enter() => {}
                () = signals::interrupted() => return Ok(Exit::Interrupted.into()),
            }
        }
        if step.command[0] == "ui" {
            return self.show_ui(step).await;
        }
        let command = self.run_command(step);
        // `up` handles interrupts itself, so it is not cancelled.
        if step.command[0] == "up" {
            return command.await;
        }
        tokio::select! {
            outcome = command => outcome,
            () = signals::interrupted() => Ok(Exit::Interrupted.into()),
        }
    }

    /// Serves the web UI until Enter is pressed.
    async fn show_ui(&self, step: &TourStep) -> Result<ExitCode, Failure> {
        let is_simulated = self.context.open(&self.args.name).await?.engine().simulated;
        if is_simulated {
            output::line("This step is skipped, because simulated agents have no web UI.");
            return Ok(ExitCode::SUCCESS);
        }
        if self.args.yes {
            output::line("This step is skipped, because `--yes` does not wait for you.");
            return Ok(ExitCode::SUCCESS);
        }

        output::line("Press Enter again to close the UI and go on.");
        tokio::select! {
            // `ui` succeeds when it is interrupted.
            outcome = self.run_command(step) => outcome.map(|_| Exit::Interrupted.into()),
            () = enter() => Ok(ExitCode::SUCCESS),
        }
    }

    fn words(&self, step: &TourStep) -> Vec<String> {
        let mut words = Vec::new();
        for &word in step.command {
            words.push(match word {
                "NAME" => self.args.name.clone(),
                "JOB" => self.job_file.display().to_string(),
                word => word.to_owned(),
            });
        }
        if step.command[0] == "up" {
            words.extend(self.args.target.arguments());
        }
        words
    }

    fn print(&self, number: usize, step: &TourStep) {
        let command = self.words(step).join(" ");
        let prompt = if self.args.yes || number > STEPS.len() {
            ""
        } else {
            "    (Enter)"
        };
        let about = format!("[{number}/{}] {}", STEPS.len() + 1, step.about);
        output::text(&format!("\n{about}\n\n$ rehearse {command}{prompt}"));
    }

    /// Parses and runs the command of a step.
    async fn run_command(&self, step: &TourStep) -> Result<ExitCode, Failure> {
        let words = std::iter::once("rehearse".to_owned()).chain(self.words(step));
        let folder = std::env::current_dir().unwrap_or_default();
        let (command, _) = crate::command_line::settings::command_line(&folder);
        let matches = command
            .try_get_matches_from(words)
            .map_err(Failure::input)?;
        let cli = crate::Cli::from_arg_matches(&matches).map_err(Failure::input)?;
        Box::pin(dispatch(cli.command, self.context)).await
    }
}

/// Returns when Enter is pressed, or when standard input is closed.
async fn enter() {
    let reading = tokio::task::spawn_blocking(|| std::io::stdin().read_line(&mut String::new()));
    drop(reading.await);
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[test]
    fn the_command_of_every_step_is_valid() {
        for step in STEPS.iter().chain([&LAST]) {
            let words = std::iter::once("rehearse").chain(step.command.iter().copied());
            let parsed = crate::Cli::try_parse_from(words);
            assert!(
                parsed.is_ok(),
                "{:?}: {}",
                step.command,
                parsed.err().unwrap()
            );
        }
    }
}
