//! `rehearse tour`: a tutorial in which each step runs a normal `rehearse` command.

use std::io::IsTerminal as _;
use std::path::Path;
use std::process::ExitCode;

use clap::FromArgMatches as _;
use nomad_harness::failure::Failure;
use rehearse_nomad::exit::Exit;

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
pub struct Args {
    /// The cluster's name.
    #[arg(default_value = NAME)]
    name: String,
    /// Do not wait for Enter.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: TargetArgs,
}

/// A step: an explanation, and the command.
struct Step {
    about: &'static str,
    command: &'static [&'static str],
}

/// The steps. `NAME` is replaced by the name of the cluster, `JOB` by the path of the job file.
const STEPS: &[Step] = &[
    Step {
        about: "This starts a cluster: three servers and three clients. Mutual TLS, a gossip key and ACLs are on, as in production.",
        command: &["up", "NAME"],
    },
    Step {
        about: "This shows the cluster. The servers elect a leader. A node is the \
                registration of a client.",
        command: &["status", "NAME"],
    },
    Step {
        about: "This runs a job: three instances of a small web server, one on each \
                client. You see each event until the deployment has finished.",
        command: &["job", "run", "JOB", "--cluster", "NAME"],
    },
    Step {
        about: "This kills the leader, while clients write and send requests. The other \
                servers notice within 1 to 2 s and elect a new leader. The service keeps \
                answering.",
        command: &["run", "leader-failover", "--on", "NAME"],
    },
    Step {
        about: "This shows the cluster afterwards. Without `--once`, it is live until you \
                press q.",
        command: &["top", "NAME", "--once"],
    },
];

const LAST: Step = Step {
    about: "This removes everything: agents, data and keys.",
    command: &["down", "NAME"],
};

/// Runs the command.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if !args.yes && !std::io::stdin().is_terminal() {
        return Err(Failure::input(
            "the tour waits for Enter, and standard input is not a terminal",
        )
        .hint("rehearse tour --yes"));
    }
    let folder = std::env::temp_dir().join(format!("rehearse-tour-{}", std::process::id()));
    std::fs::create_dir_all(&folder).map_err(Failure::environment)?;
    let tour = Tour {
        args: &args,
        context,
        folder: &folder,
    };
    let outcome = tour.run().await;
    // An error here does not matter: it is only one file in the temporary folder.
    drop(std::fs::remove_dir_all(&folder));
    outcome
}

struct Tour<'a> {
    args: &'a Args,
    context: &'a Context,
    folder: &'a Path,
}

impl Tour<'_> {
    async fn run(&self) -> Result<ExitCode, Failure> {
        let job = self.folder.join(format!("{JOB}.nomad.hcl"));
        std::fs::write(&job, JOB_TEXT).map_err(Failure::environment)?;
        let (first, rest) = STEPS.split_first().expect("there are steps");
        output::text(&format!(
            "{} steps. Press Ctrl-C to end the tour at any time.",
            STEPS.len() + 1
        ));
        // If `up` fails, it removes its cluster itself. Do not run `down` then: the name may belong to an older
        // cluster.
        match self.step(1, first, true).await? {
            Some(code) if code == ExitCode::SUCCESS => {}
            Some(code) => return Ok(code),
            None => return Ok(Exit::Interrupted.into()),
        }
        let mut outcome = Ok(Some(ExitCode::SUCCESS));
        for (number, step) in rest.iter().enumerate() {
            outcome = self.step(number + 2, step, false).await;
            if !matches!(&outcome, Ok(Some(code)) if *code == ExitCode::SUCCESS) {
                break;
            }
        }
        let removed = self.run_now(STEPS.len() + 1, &LAST).await;
        match outcome? {
            None => {
                removed?;
                Ok(Exit::Interrupted.into())
            }
            Some(code) if code != ExitCode::SUCCESS => {
                removed?;
                Ok(code)
            }
            Some(_) => {
                output::text(
                    "\nThat was the tour. To see the report of the run, type `rehearse report open`.\n\
                     Next: `rehearse up`, and the chapters in docs/nomad-101.",
                );
                removed
            }
        }
    }

    /// Waits for Enter, and runs the step. Returns `None` if the user interrupted it. A step that handles interrupts
    /// itself is not cancelled.
    async fn step(
        &self,
        number: usize,
        step: &Step,
        handles_interrupts: bool,
    ) -> Result<Option<ExitCode>, Failure> {
        self.print(number, step);
        if !self.args.yes {
            tokio::select! {
                () = enter() => {}
                () = signals::interrupted() => return Ok(None),
            }
        }
        let command = self.run_command(step);
        if handles_interrupts {
            return command.await.map(Some);
        }
        tokio::select! {
            outcome = command => outcome.map(Some),
            () = signals::interrupted() => Ok(None),
        }
    }

    /// Runs the step without waiting for Enter.
    async fn run_now(&self, number: usize, step: &Step) -> Result<ExitCode, Failure> {
        self.print(number, step);
        self.run_command(step).await
    }

    fn words(&self, step: &Step) -> Vec<String> {
        let job_file = self.folder.join(format!("{JOB}.nomad.hcl"));
        let mut words = Vec::new();
        for &word in step.command {
            words.push(match word {
                "NAME" => self.args.name.clone(),
                "JOB" => job_file.display().to_string(),
                word => word.to_owned(),
            });
        }
        if step.command[0] == "up" {
            words.extend(self.args.target.arguments());
        }
        words
    }

    fn print(&self, number: usize, step: &Step) {
        let command = self.words(step).join(" ");
        let prompt = if self.args.yes || number > STEPS.len() {
            ""
        } else {
            "    (Enter)"
        };
        let about = format!("[{number}/{}] {}", STEPS.len() + 1, step.about);
        let about = output::sentence(&about);
        output::text(&format!("\n{about}\n\n$ rehearse {command}{prompt}"));
    }

    /// Parses and runs the command of a step.
    async fn run_command(&self, step: &Step) -> Result<ExitCode, Failure> {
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
