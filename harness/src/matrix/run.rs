//! Runs one cell. It is a `rehearse run` of its own, so that it means exactly what that command means.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rehearse_nomad::escape;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_scenario::files;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use super::MatrixCell;
use crate::failure::Failure;
use crate::runs::{self, CONFIRMATIONS};

/// The file in a cell's folder that shows that it has run to its end.
pub(super) const RECEIPT: &str = "cell.json";

/// Options that the cell itself decides, or with which something else would run.
const OF_THE_CELL: &[&str] = &[
    "arch",
    "server-arch",
    "client-arch",
    "agent-arch",
    "engine",
    "nomad-version",
    "report",
    "seed",
    "strict",
    "cluster",
    "fleet",
    "list",
];

#[derive(Serialize, Deserialize)]
pub(super) struct Receipt {
    pub(super) scenarios: Vec<String>,
    pub(super) has_passed: bool,
    /// The first error that the command has printed.
    pub(super) error: Option<String>,
}

fn option_name(word: &str) -> Option<&str> {
    word.strip_prefix("--")?
        .split('=')
        .next()
        .filter(|name| !name.is_empty())
}

/// Checks a word that was typed for `rehearse run`.
pub fn check_typed_option(word: &str) -> Result<(), String> {
    match option_name(word) {
        Some(name) if OF_THE_CELL.contains(&name) => Err(format!(
            "a cell cannot have `--{name}`: the matrix decides that"
        )),
        _ => Ok(()),
    }
}

pub(super) fn check_written_option(word: &str) -> Result<(), String> {
    match option_name(word) {
        None => Err("expected an option with its value, such as `--job=jobs`".to_owned()),
        Some(name) if CONFIRMATIONS.contains(&name) || name == "render" => Err(format!(
            "`--{name}` is a confirmation: type it after `rehearse matrix run --`"
        )),
        Some(_) => check_typed_option(word),
    }
}

impl MatrixCell {
    /// Returns the folder of its reports.
    pub(crate) fn folder(&self, reports: &Path) -> Result<PathBuf, Failure> {
        let name = &self.name;
        let is_plain = name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-_.+".contains(letter));
        if !is_plain || name.starts_with(['.', '-']) {
            return Err(Failure::input(escape::line(&format!(
                "the cell `{name}` cannot be a directory: use letters, digits and `-` in its name"
            ))));
        }
        Ok(reports.join(name))
    }

    /// Removes the results of an earlier run, so that they cannot count for this one.
    pub fn forget_results(&self, reports: &Path) -> Result<(), Failure> {
        let folder = self.folder(reports)?;
        let _lock = runs::prepare_folder(&folder)?;
        match std::fs::remove_file(folder.join(RECEIPT)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(Failure::environment(error))
            }
            _ => Ok(()),
        }
    }

    fn command(&self, folder: &Path, seed: u64) -> io::Result<Command> {
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(["run", "--format=text", "--engine", &self.engine, "--report"])
            .arg(folder);
        command.args([format!("--arch={}", self.arch), format!("--seed={seed}")]);
        if let Some(version) = &self.version {
            command.arg(format!("--nomad-version={version}"));
        }
        command.args(&self.options);
        if self.has_names {
            command.arg("--").args(&self.scenarios);
        }

        let is_strict = self.engine != "simulator";
        command
            .env("REHEARSE_STRICT", is_strict.to_string())
            .env_remove("GITHUB_STEP_SUMMARY");
        command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        Ok(command)
    }

    /// Runs its scenarios, and passes each line about them to `progress`. Returns how `run` has ended.
    pub async fn run(
        &self,
        reports: &Path,
        seed: u64,
        interrupt: &Interrupt,
        progress: &dyn Fn(&str),
    ) -> Result<ExitStatus, Failure> {
        let folder = self.folder(reports)?;
        let mut child = self
            .command(&folder, seed)
            .and_then(|mut command| command.spawn())
            .map_err(Failure::environment)?;
        let mut lines = BufReader::new(child.stderr.take().expect("it is piped")).lines();
        let mut to_interrupt = child.id().map(|id| Pid::from_raw(id.cast_signed()));
        let mut error = None;
        loop {
            let line = tokio::select! {
                line = lines.next_line() => line,
                () = interrupt.raised(), if to_interrupt.is_some() => {
                    // It removes its cluster before it ends. It may have got Ctrl-C itself, after which SIGTERM would
                    // end it at once.
                    let _has_ended = to_interrupt.take().map(|id| kill(id, Signal::SIGHUP));
                    continue;
                }
            };
            let Ok(Some(line)) = line else { break };
            error = error.or(line.strip_prefix("error: ").map(str::to_owned));
            progress(&line);
        }
        let status = child.wait().await.map_err(Failure::environment)?;
        let receipt = Receipt {
            scenarios: self.scenarios.clone(),
            has_passed: status.success(),
            error,
        };
        files::write_whole(
            &folder.join(RECEIPT),
            &rehearse_scenario::report::to_json(&receipt),
        )
        .map_err(Failure::environment)?;
        Ok(status)
    }
}
