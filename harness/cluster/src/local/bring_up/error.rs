//! The reasons why a cluster did not come up, each with a message and a command that fixes it.

use rehearse_nomad::agent_config::ConfigError;
use rehearse_nomad::cause_of_end;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::environment::DOCKER_SOCKET;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, RPC_PORT, Role, SERF_PORT, SpecError, is_closed};
use rehearse_nomad::tls::TlsError;

use super::hint;
use crate::docker::{DockerError, SubnetTaken};
use crate::emulation::ProbeError;
use crate::engine::EngineError;
use crate::engine::companion::CompanionError;
use crate::local::conditions::NotReadyError;
use crate::local::folder::ClusterFolderError;
use crate::local::own_setting::RefusedSetting;
use crate::local::plan::AgentSetupError;
use crate::local::snapshot::SnapshotError;
use crate::local::sweep::SweepError;
use crate::local::tool::ToolError;
use crate::local::{ClientDataError, CloseError, ClusterUnreachable, lifecycle};
use crate::log_excerpt::{last_text, log_text};

/// Why a cluster did not come up.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// The specification is invalid.
    #[error(transparent)]
    Spec(#[from] SpecError),
    /// Simulated agents support only one region.
    #[error("{engine} cannot federate the regions `{}`: use real Nomad", regions.join("`, `"))]
    NoFederation {
        engine: String,
        /// The requested regions.
        regions: Vec<String>,
    },
    /// Extra settings that the agents' version does not read.
    #[error("{}", lines(.0))]
    Settings(Vec<ConfigError>),
    #[error("cluster `{name}` already exists ({state})")]
    NameTaken {
        name: String,
        /// The state of that cluster, or the Docker engine's message.
        state: String,
    },
    #[error("cluster `{name}` already exists, but it is broken: {missing}")]
    Broken {
        name: String,
        /// What is missing, e.g. `its network is gone`.
        missing: String,
    },
    /// The cluster's folder cannot be used, or another process works on the same cluster.
    #[error(transparent)]
    Folder(#[from] ClusterFolderError),
    /// There is no program for the agents.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// Programs of the agents' architecture do not work here.
    #[error("{source}")]
    Emulation {
        source: ProbeError,
        /// The command that fixes it on this machine.
        hint: Option<String>,
    },
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
    /// There is no free network.
    #[error(transparent)]
    Subnet(#[from] SubnetTaken),
    /// Leftovers of an earlier `up` could not be removed.
    #[error(transparent)]
    Sweep(#[from] SweepError),
    /// Certificates could not be created.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// An agent's files could not be created.
    #[error(transparent)]
    Files(#[from] AgentSetupError),
    /// An agent rejects one of the user's settings.
    #[error(transparent)]
    RefusedSetting(Box<RefusedSetting>),
    /// Consul or Vault is not usable.
    #[error(transparent)]
    Companion(#[from] CompanionError),
    /// The state of another cluster cannot be restored.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The network cannot keep the tasks inside the cluster.
    #[error(transparent)]
    CloseNetwork(#[from] CloseError),
    /// The clients cannot get their host volumes or files.
    #[error(transparent)]
    ClientData(#[from] ClientDataError),
    /// There is no way from this process to the agents' API.
    #[error(transparent)]
    Unreachable(ClusterUnreachable),
    /// An environment variable that the library reads is invalid.
    #[error("`{name}` is invalid: {why}")]
    Variable { name: &'static str, why: String },
    #[error("cannot share a cluster with other tests")]
    Sharing(#[source] std::io::Error),
    /// A client of the HTTP API could not be created.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// Data of a fixed size need the built-in program, which the agents' image does not contain.
    #[error(
        "{} needs the program `rehearse-agent`, which the agents' image does not contain",
        UserOption::DataSize
    )]
    NoKeeper,
    #[error("cannot block the ports that the security groups of {agent} block: {source}")]
    Ports {
        /// The agent, with its architecture if it is emulated.
        agent: String,
        source: ToolError,
    },
    /// The container that answers in place of AWS does not start.
    #[error("cannot start the replacement for EC2 and the metadata service: {0}")]
    Responder(#[source] ToolError),
    #[error("cannot start the container that removes the cluster if this process is killed")]
    Deputy(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// An agent ended before the cluster was ready.
    #[error(
        "{called} of cluster `{cluster}` ended with exit code {code}{} while the cluster was starting{}",
        signal(*.code),
        end_text(.agent, *.code, .log)
    )]
    Died {
        cluster: String,
        agent: AgentName,
        /// The agent, with its architecture if it is emulated.
        called: String,
        /// Its exit code.
        code: i64,
        /// The end of its log, with the cause.
        log: String,
        /// Whether the cluster was only for this process, so that the next one has another name.
        is_ephemeral: bool,
    },
    /// The cluster was not ready in time.
    #[error(
        "{}{}{}",
        unready_text(.cluster, .unready, .closed, .agent.as_ref(), .log),
        closed_text(.closed),
        ec2_text(.told)
    )]
    NotReady {
        cluster: String,
        /// The unmet conditions.
        unready: NotReadyError,
        /// The agents' ports that security groups block, e.g. `clients to servers: 4648/tcp`.
        closed: Vec<String>,
        /// The answers of the simulated EC2 API to the agents, e.g. `` `server-1`: found: nobody``.
        told: Vec<String>,
        /// The agent whose log is shown.
        agent: Option<AgentName>,
        /// The end of its log.
        log: String,
        /// Whether the cluster was kept.
        kept: bool,
        /// As for [`UpError::Died`].
        is_ephemeral: bool,
    },
    /// A signal interrupted the start.
    #[error(
        "interrupted while cluster `{cluster}` was starting; everything that was created was removed"
    )]
    Interrupted { cluster: String },
}

impl UpError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Spec(error) => error.hint(),
            Self::NameTaken { name, .. } => Some(format!(
                "rehearse down {name}    # or: rehearse up OTHER_NAME"
            )),
            Self::Broken { name, .. } => Some(lifecycle::recreate_hint(name)),
            Self::Folder(error) => error.hint(),
            Self::Engine(error) => error.hint(),
            Self::Companion(error) => error.hint(),
            Self::CloseNetwork(error) => error.hint(),
            Self::Unreachable(error) => Some(error.hint()),
            Self::RefusedSetting(error) => Some(error.hint()),
            Self::Snapshot(_) => Some(format!(
                "{}    # or {}: what your servers run",
                UserOption::NomadVersion.with("VERSION").in_hint(),
                UserOption::NomadBinary.with("PATH").in_hint()
            )),
            Self::Emulation { hint, .. } => hint.clone(),
            Self::NoFederation { .. } => Some(
                format!(
                    "{}    # or {}, release, image",
                    UserOption::Region.with("REGION").in_command("up"),
                    UserOption::Engine.with("binary").in_hint()
                ),
            ),
            Self::Docker(error) => error.hint(),
            Self::Subnet(error) => error.hint(),
            Self::Sweep(error) => error.hint(),
            Self::NoKeeper => {
                Some("rehearse up ...    # without --data-size, or without --image".to_owned())
            }
            Self::Ports { .. } => Some(
"rehearse doctor    # tests packet filters".to_owned(),
            ),
            Self::Deputy(_) => Some(format!(
                "export {DOCKER_SOCKET}=PATH    # the daemon's socket on its own host; the daemon must also allow `exec`"
            )),
            Self::Responder(_) => Some(
                "rehearse up ... --static-join    # uses the servers' addresses instead of `provider=aws`"
                    .to_owned(),
            ),
            Self::NotReady {
                cluster,
                agent: Some(agent),
                kept: true,
                ..
            } => Some(format!("rehearse logs {cluster} {agent}")),
            Self::Died {
                cluster,
                code,
                log,
                is_ephemeral,
                ..
            } => {
                let cause = own_cause(*code, log).unwrap_or_default();
                let fix = hint::for_cause(&cause);
                fix.or_else(|| (!is_ephemeral).then(|| hint::keep(cluster)))
            }
            Self::NotReady {
                is_ephemeral: true,
                unready,
                ..
            } => (!unready.hopeless).then(|| format!(
                "{}    # to wait longer",
                UserOption::Timeout.with("TIME").in_hint()
            )),
            Self::NotReady { cluster, .. } => Some(hint::keep(cluster)),
            _ => None,
        }
    }
}

/// Returns an explanation of an exit code that is caused by a signal; otherwise an empty text.
pub(in crate::local) fn signal(code: i64) -> &'static str {
    match code {
        137 => " (SIGKILL: sent by a user, or by the kernel because memory ran out)",
        139 => " (SIGSEGV)",
        143 => " (SIGTERM)",
        _ => "",
    }
}

fn lines(errors: &[ConfigError]) -> String {
    let lines: Vec<String> = errors.iter().map(ToString::to_string).collect();
    lines.join("\n")
}

/// Returns the cause from the log of an agent that ended. If a signal ended it, the log contains no cause.
fn own_cause(code: i64, log: &str) -> Option<String> {
    signal(code)
        .is_empty()
        .then(|| cause_of_end::cause(log))
        .flatten()
}

/// Returns why an agent ended, and the end of its log.
pub(in crate::local) fn end_text(agent: &AgentName, code: i64, log: &str) -> String {
    let cause = own_cause(code, log);
    let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
    format!("{cause}{}", last_text(agent, log))
}

fn unready_text(
    cluster: &str,
    unready: &NotReadyError,
    closed: &[String],
    agent: Option<&AgentName>,
    log: &str,
) -> String {
    let secs = unready.after.as_secs_f64();
    let verb = if unready.hopeless {
        "cannot become"
    } else {
        "was not"
    };
    let cause = blocking_rule(closed);
    let mut text = format!("cluster `{cluster}` {verb} ready within {secs:.1} s{cause}");
    text.push_str(&unready.lines());
    if let Some(agent) = agent {
        text.push_str(&log_text(agent, log));
    }
    text
}

/// Returns the cause if security groups block ports that every cluster needs.
pub fn blocking_rule(closed: &[String]) -> &'static str {
    let closed_for = |from: Role, port: u16| is_closed(closed, from, Role::Server, port);
    if closed_for(Role::Server, RPC_PORT) || closed_for(Role::Server, SERF_PORT) {
        ": its security groups close ports that the servers need between each other"
    } else if closed_for(Role::Client, RPC_PORT) {
        ": its security groups close the port that clients use to reach the servers"
    } else {
        ""
    }
}

fn closed_text(closed: &[String]) -> String {
    if closed.is_empty() {
        return String::new();
    }
    format!(
        "\n  closed by the security groups, both on AWS and here: {}",
        closed.join("; ")
    )
}

/// The maximum number of answers of the simulated EC2 API in an error.
const EC2_ANSWERS_MAX: usize = 8;

fn ec2_text(answers: &[String]) -> String {
    answers
        .iter()
        .take(EC2_ANSWERS_MAX)
        .map(|answer| format!("\n  the simulated EC2 returned {answer}"))
        .collect()
}
