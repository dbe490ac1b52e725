//! Runs the commands of a document like one shell: variables and the current folder are kept from one command to the
//! next.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::signal::unix::{SignalKind, signal};

/// Time limit for a command.
const LONGEST: Duration = Duration::from_secs(150);

/// A script that runs one command with the state of the previous ones. Its arguments are the command, and the path
/// where the state is kept.
const ONE_COMMAND: &str = r#"
exec 2>&1
# What was unset stays so.
if [ -e "$2/environment" ]; then unset ${!REHEARSE_@}; . "$2/environment"; cd "$(cat "$2/folder")"; fi
eval "$1"
code=$?
declare -px > "$2/environment"
pwd > "$2/folder"
exit $code
"#;

pub struct Shell {
    /// The folder in which the commands start.
    pub work: PathBuf,
    keep: PathBuf,
    environment: Vec<(&'static str, String)>,
}

impl Shell {
    /// Creates a shell. `top` is a temporary folder, `source` the source tree.
    pub fn open(top: &Path, source: &Path, environment: Vec<(&'static str, String)>) -> Self {
        let (work, keep) = (top.join("work"), top.join("shell"));
        for folder in [&work, &keep] {
            std::fs::create_dir_all(folder).expect("a folder");
        }
        for name in ["jobs", "scenarios", "terraform", "ci"] {
            crate::copy(&source.join(name), &work.join(name));
        }
        Self {
            work,
            keep,
            environment,
        }
    }

    /// Runs a command. Returns exit code and output.
    pub async fn run(&self, command: &str, interrupted: bool) -> (i32, String) {
        if interrupted {
            let_children_be_interrupted();
        }
        let mut shell = tokio::process::Command::new("bash");
        shell
            .args(["-c", ONE_COMMAND, "bash", command])
            .arg(&self.keep)
            .current_dir(&self.work)
            // The session decides which agents are used.
            .env_remove("REHEARSE_NOMAD_BINARY")
            .envs(self.environment.iter().map(|(key, value)| (*key, value)))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .process_group(0)
            .kill_on_drop(true);
        let mut child = shell.spawn().expect("bash is there");
        let group = child.id().and_then(|id| i32::try_from(id).ok());
        let group = nix::unistd::Pid::from_raw(group.expect("it has just begun"));
        let mut out = child.stdout.take().expect("piped");
        let mut text = Vec::new();
        let all = async {
            if interrupted {
                let mut some = [0; 4096];
                let read = out.read(&mut some).await.expect("a pipe");
                text.extend_from_slice(&some[..read]);
                let _ = nix::sys::signal::killpg(group, nix::sys::signal::Signal::SIGINT);
            }
            out.read_to_end(&mut text).await.expect("a pipe");
            child.wait().await.expect("a child")
        };
        let status = tokio::time::timeout(LONGEST, all).await;
        let text = String::from_utf8_lossy(&text).into_owned();
        match status {
            // The signal ended it, with or without a handler.
            Ok(status) if interrupted && matches!(status.code(), None | Some(130)) => (0, text),
            Ok(status) => (status.code().unwrap_or(-1), text),
            Err(_) => {
                let _ = nix::sys::signal::killpg(group, nix::sys::signal::Signal::SIGKILL);
                (-1, format!("{text}\n(no end within {LONGEST:?})"))
            }
        }
    }
}

/// A script ignores SIGINT for what it starts with `&`, and children inherit that. They do not inherit a handler, so
/// this sets one if the signal is ignored.
fn let_children_be_interrupted() {
    let mut probe = std::process::Command::new("sh");
    let status = probe.args(["-c", "kill -INT $$"]).status();
    if status.expect("sh is there").success() {
        // The handler stays for the life of the process.
        drop(signal(SignalKind::interrupt()).expect("a handler"));
    }
}
