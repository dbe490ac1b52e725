//! Reaches machines with the user's own `ssh` program and configuration. Host keys are always checked.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::{Output, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rehearse_nomad::escape;
use tokio::process::Command;

use super::{LiveClusterFolder, OperatorAccess};
use crate::aws::{Ec2Instance, SsmInvocation};

/// How long a login may take, also through a jump host.
pub(super) const LOGIN_WITHIN: Duration = Duration::from_secs(30);
/// The exit code of `ssh` for its own errors.
const SSH_FAILED: i32 = 255;
const OPTIONS: [&str; 7] = [
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=10",
    "-oServerAliveInterval=5",
    "-oRemoteCommand=none",
    "-oForwardAgent=no",
    // A shared connection would outlive this program, with the ports that it forwards.
    "-oControlPath=none",
];
/// Runs the script `$1` as root.
const AS_ROOT: &str = r#"[ "$(id -u)" = 0 ] || exec sudo -n sh -c "$1"; exec sh -c "$1""#;

/// A machine that is reached with `ssh`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SshHost {
    /// An ID that stays when its addresses change.
    pub(super) id: String,
    /// The public one comes first.
    pub(super) addresses: Vec<Ipv4Addr>,
}

impl SshHost {
    pub(super) fn new(id: &str, addresses: [Option<Ipv4Addr>; 2]) -> Self {
        let mut addresses: Vec<_> = addresses.into_iter().flatten().collect();
        addresses.dedup();
        Self {
            id: id.to_owned(),
            addresses,
        }
    }

    pub(crate) fn of(machine: &Ec2Instance) -> Self {
        Self::new(&machine.id, [machine.public_ip, machine.private_ip])
    }
}

/// What `ssh` said, or why it did not start.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct SshError(pub(super) String);

impl SshError {
    pub(super) fn of(stderr: &[u8]) -> Self {
        let text = String::from_utf8_lossy(stderr);
        let last = text.lines().rfind(|line| !line.trim().is_empty());
        Self(escape::line(
            last.unwrap_or("it ended without a message")
                .trim()
                .trim_start_matches("ssh: ")
                .trim_end_matches('.'),
        ))
    }
}

impl From<std::io::Error> for SshError {
    fn from(error: std::io::Error) -> Self {
        Self(error.to_string())
    }
}

/// A way to log in that has worked.
#[derive(Clone)]
pub(crate) struct Login {
    /// Options, and then the destination.
    pub(super) arguments: Vec<String>,
    /// The address from which the machine saw the connection come.
    pub(crate) comes_from: Option<Ipv4Addr>,
}

/// The user's `ssh`.
#[derive(Default)]
pub(crate) struct Ssh {
    program: Option<PathBuf>,
    config: Option<PathBuf>,
    /// Keeps the address by which the user's files know each machine. A stop gives it another one, but the same key.
    known_as_file: Option<PathBuf>,
    logins: Mutex<BTreeMap<SshHost, Login>>,
}

impl Ssh {
    pub(super) fn new(operator: &OperatorAccess, folder: Option<&LiveClusterFolder>) -> Self {
        Self {
            program: operator.environment.find_program("ssh"),
            config: operator.ssh_config.clone(),
            known_as_file: folder.map(|folder| folder.0.join("ssh-hosts.json")),
            logins: Mutex::default(),
        }
    }

    pub(super) fn command(&self) -> Result<Command, SshError> {
        let Some(program) = &self.program else {
            return Err(SshError("there is no `ssh` on PATH".to_owned()));
        };
        let mut command = Command::new(program);
        if let Some(config) = &self.config {
            command.arg("-F").arg(config);
        }
        // In its own process group it survives Ctrl-C, after which it is needed for healing.
        command
            .args(OPTIONS)
            .stdin(Stdio::null())
            .process_group(0)
            .kill_on_drop(true);
        Ok(command)
    }

    /// Finds the address of a machine at which the user can log in.
    pub(crate) async fn login(&self, host: &SshHost) -> Result<Login, SshError> {
        if let Some(login) = self.logins().get(host) {
            return Ok(login.clone());
        }
        let mut ways: Vec<_> = host
            .addresses
            .iter()
            .map(|address| (*address, *address))
            .collect();
        if let (Some(known_as), Some(address)) =
            (self.known_as().remove(&host.id), host.addresses.first())
            && !host.addresses.contains(&known_as)
        {
            ways.insert(0, (known_as, *address));
        }
        let mut first_error = None;
        for (known_as, address) in ways {
            match self.try_login(known_as, address).await {
                Ok(login) => {
                    self.remember(host, known_as, login.clone());
                    return Ok(login);
                }
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        Err(first_error.unwrap_or_else(|| SshError("the machine has no address".to_owned())))
    }

    /// Logs in at `address`, with the settings and the host key that the user has for `known_as`.
    async fn try_login(&self, known_as: Ipv4Addr, address: Ipv4Addr) -> Result<Login, SshError> {
        let settings = output(
            self.command()?.args(["-G", &known_as.to_string()]),
            LOGIN_WITHIN,
        )
        .await?;
        let settings = String::from_utf8_lossy(&settings.stdout);
        let settings: Vec<&str> = settings.lines().collect();
        let mut arguments = Vec::new();
        // `accept-new` still refuses a key that has changed.
        if !settings.contains(&"stricthostkeychecking accept-new") {
            arguments.push("-oStrictHostKeyChecking=yes".to_owned());
        }
        if address != known_as {
            arguments.push(format!("-oHostName={address}"));
            if !settings
                .iter()
                .any(|line| line.starts_with("hostkeyalias "))
            {
                arguments.push(format!("-oHostKeyAlias={known_as}"));
            }
        }
        arguments.push(known_as.to_string());
        let greeting = output(
            self.command()?.args(&arguments).arg("echo $SSH_CLIENT"),
            LOGIN_WITHIN,
        )
        .await?;
        if !greeting.status.success() {
            // AWS's images answer a login as root with the name of the right user.
            return Err(SshError::of(&[greeting.stderr, greeting.stdout].concat()));
        }
        let greeting = String::from_utf8_lossy(&greeting.stdout);
        let comes_from = greeting
            .split_whitespace()
            .rev()
            .find_map(|word| word.parse().ok());
        Ok(Login {
            arguments,
            comes_from,
        })
    }

    fn logins(&self) -> MutexGuard<'_, BTreeMap<SshHost, Login>> {
        self.logins.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn known_as(&self) -> BTreeMap<String, Ipv4Addr> {
        let Some(file) = &self.known_as_file else {
            return BTreeMap::new();
        };
        let text = std::fs::read_to_string(file).unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_default()
    }

    fn remember(&self, host: &SshHost, known_as: Ipv4Addr, login: Login) {
        let mut logins = self.logins();
        logins.insert(host.clone(), login);
        let mut all = self.known_as();
        if all.insert(host.id.clone(), known_as) != Some(known_as)
            && let Some(file) = &self.known_as_file
            && let Err(error) =
                rehearse_nomad::files::replace(file, &serde_json::json!(all).to_string())
        {
            tracing::warn!("cannot write `{}`: {error}", file.display());
        }
    }

    /// Runs a script, and returns its result as Systems Manager would.
    pub(crate) async fn run_as_root(
        &self,
        host: &SshHost,
        script: &str,
        within: Duration,
    ) -> Result<SsmInvocation, SshError> {
        let login = self.login(host).await?;
        let remote = format!(
            "sh -c {} sh {}",
            escape::shell(AS_ROOT),
            escape::shell(script)
        );
        let ended = output(self.command()?.args(&login.arguments).arg(remote), within).await?;
        Ok(SsmInvocation {
            status: if ended.status.success() {
                "Success"
            } else {
                "Failed"
            }
            .to_owned(),
            code: ended.status.code().unwrap_or(-1).into(),
            output: String::from_utf8_lossy(&ended.stdout).into_owned(),
            errors: String::from_utf8_lossy(&ended.stderr).into_owned(),
        })
    }
}

async fn output(command: &mut Command, within: Duration) -> Result<Output, SshError> {
    let Ok(output) = tokio::time::timeout(within, command.output()).await else {
        return Err(SshError(format!(
            "it did not end within {} s",
            within.as_secs()
        )));
    };
    match output? {
        output if output.status.code() == Some(SSH_FAILED) => Err(SshError::of(&output.stderr)),
        output => Ok(output),
    }
}
