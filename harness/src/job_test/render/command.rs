//! Runs the user's command in a copy of their files.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use rehearse_nomad::escape;
use rehearse_nomad::secrets::RunSecrets;

use crate::failure::Failure;
use crate::job_test::tree_copy::TreeCopy;

const WITHIN: Duration = Duration::from_mins(5);
const OUTPUT_BYTES_MAX: u64 = 100 << 20;
/// How many of its last lines the error shows.
const SHOWN_LINES: usize = 10;

/// Runs `$1`. When standard input closes, everything that it has started is killed. That also happens if this program
/// is killed.
const GUARD: &str =
    r#"exec 3<&0 </dev/null; (read _ <&3; kill -s KILL 0) >/dev/null 2>&1 & sh -c "$1" 3<&-"#;

/// The value of `--render`.
#[derive(Clone)]
pub struct RenderCommand {
    /// For `sh`.
    pub text: String,
    /// It runs in the copy of this directory.
    pub directory: PathBuf,
    /// The values of `--var` for its side, which it gets as `NOMAD_VAR_NAME`.
    pub variables: BTreeMap<String, String>,
}

impl RenderCommand {
    /// Returns the values of its environment, including those that it sets itself, as in `TAG=1.4 envsubst`.
    pub(super) fn environment(&self) -> Vec<String> {
        let inherited = std::env::vars_os().filter_map(|(_, value)| value.into_string().ok());
        let words = shlex::split(&self.text).unwrap_or_default();
        let assignment = regex::regex!(r"(?s)^\w+=(?<value>.*?);?$");
        let own = words
            .iter()
            .filter_map(|word| Some(assignment.captures(word)?["value"].to_owned()));
        inherited
            .chain(self.variables.values().cloned())
            .chain(own)
            .collect()
    }

    /// Returns its standard output.
    pub(super) fn run_in(&self, copy: &TreeCopy) -> Result<String, Failure> {
        let directory = copy.find(&self.directory).unwrap_or(copy.root());
        let output = copy
            .confine_links()
            .and_then(|()| self.output(&directory, WITHIN))
            .map_err(|error| Failure::environment(format!("`--render`: {error}")))?;

        if output.stdout.len().max(output.stderr.len()) as u64 == OUTPUT_BYTES_MAX {
            return Err(Failure::input("`--render` printed more than 100 MiB"));
        }
        if output.status.success() {
            let printed = rehearse_hcl::encoding::decode(&output.stdout)
                .map_err(|error| Failure::input(format!("the output of `--render`: {error}")))?;
            return Ok(copy.as_today(printed));
        }

        let printed = copy.as_today(&String::from_utf8_lossy(&output.stdout));
        let mut reason = copy.as_today(&String::from_utf8_lossy(&output.stderr));
        // Nomad Pack prints its errors to standard output. A job may contain secrets.
        if reason.trim().is_empty() && super::printed::split(&printed).is_empty() {
            reason = printed;
        }
        let mut secrets = RunSecrets::default();
        self.environment()
            .iter()
            .for_each(|value| secrets.add(value));
        secrets.add_public(&copy.original.to_string_lossy());
        secrets.hide(&mut reason);
        let lines = reason.lines().filter(|line| !line.trim().is_empty());
        let last_lines = Vec::from_iter(lines.rev().take(SHOWN_LINES));
        let mut problem = format!("`--render` ended with {}", output.status);
        for line in last_lines.into_iter().rev() {
            problem += &format!("\n  {}", escape::line(line));
        }
        Err(Failure::input(problem))
    }

    fn output(&self, directory: &Path, within: Duration) -> io::Result<Output> {
        let deadline = Instant::now() + within;
        let variables = self.variables.iter();
        let mut child = Command::new("sh")
            .args(["-c", GUARD, "sh", &self.text])
            .current_dir(directory)
            .env("NO_COLOR", "1")
            .envs(variables.map(|(name, value)| (format!("NOMAD_VAR_{name}"), value)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()?;
        let alive = child.stdin.take();
        let stdout = read_in_thread(child.stdout.take().expect("it is piped"));
        let stderr = read_in_thread(child.stderr.take().expect("it is piped"));

        let status = result_by(deadline, &in_thread(move || child.wait()))?;
        drop(alive);
        Ok(Output {
            status,
            stdout: result_by(deadline, &stdout)?,
            stderr: result_by(deadline, &stderr)?,
        })
    }
}

fn in_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Receiver<T> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(work()));
    receiver
}

fn read_in_thread(pipe: impl Read + Send + 'static) -> Receiver<io::Result<Vec<u8>>> {
    in_thread(move || {
        let mut bytes = Vec::new();
        pipe.take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    })
}

fn result_by<T>(deadline: Instant, receiver: &Receiver<io::Result<T>>) -> io::Result<T> {
    let result = receiver.recv_timeout(deadline.saturating_duration_since(Instant::now()));
    result.unwrap_or_else(|_| Err(io::Error::other("the command did not end within 5 minutes")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output(text: &str, within: Duration) -> io::Result<Output> {
        let command = RenderCommand {
            text: text.to_owned(),
            directory: PathBuf::new(),
            variables: BTreeMap::new(),
        };
        command.output(Path::new("/"), within)
    }

    #[test]
    fn neither_a_command_that_hangs_nor_its_background_process_is_waited_for() {
        let error = output("sleep 1000", Duration::ZERO).unwrap_err();
        assert!(error.to_string().contains("did not end"), "{error}");
        let ended = output("sleep 1000 & cat; echo done", WITHIN).unwrap();
        assert_eq!(ended.stdout, b"done\n");
    }
}
