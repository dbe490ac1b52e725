//! Runs the commands of `nomad` that read a job file and need no agent: on this machine, or else in the agents' image.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;
use semver::Version;

use super::{ANSWER_MAX, DEFAULT_VERSION, EngineError, EngineRequest, binary, shim};
use crate::docker::archive::bundle_private;
use crate::docker::{AgentRuntime, ContainerPlan, labels, run_and_remove};

/// Enough for the largest job file under emulation.
const WITHIN: Duration = Duration::from_mins(5);

/// `nomad job validate` first tries an agent, by default the user's own. No connection has this scheme.
const SETTINGS: [(&str, &str); 3] = [
    ("NOMAD_ADDR", "none://agent"),
    ("CHECKPOINT_DISABLE", "1"),
    ("NOMAD_CLI_NO_COLOR", "1"),
];

/// What `~` in a job's paths stands for, and what the program may need to start.
const INHERITED: [&str; 2] = ["HOME", "LD_LIBRARY_PATH"];

const CONTAINER_INPUTS: &str = "/tmp/rehearse";

/// A real `nomad`.
#[derive(Clone)]
pub struct NomadCommand {
    pub version: Version,
    location: Location,
}

#[derive(Clone)]
enum Location {
    Host(PathBuf),
    Image {
        docker: Arc<dyn AgentRuntime>,
        image: String,
        program: String,
        arch: Arch,
    },
}

/// One call with one job file. Values may be secrets, so none becomes an argument.
#[derive(Clone, Default)]
pub struct NomadCall {
    /// Those before the variable files and the job.
    pub arguments: Vec<&'static str>,
    /// The job file. Nomad's messages call it [`Self::FILE_NAME`].
    pub job: Vec<u8>,
    /// The values of `NOMAD_VAR_NAME`.
    pub variables: BTreeMap<String, String>,
    pub variable_files: Vec<Vec<u8>>,
    /// The absolute path of the working directory.
    pub directory: PathBuf,
    /// The absolute paths of the files that the job may read. A container gets only these.
    pub readable_files: BTreeSet<PathBuf>,
}

impl NomadCall {
    pub const FILE_NAME: &str = "stdin";

    fn environment(&self) -> Vec<(String, String)> {
        let mut environment = Vec::new();
        for (name, value) in SETTINGS {
            environment.push((name.to_owned(), value.to_owned()));
        }
        for (name, value) in &self.variables {
            environment.push((format!("NOMAD_VAR_{name}"), value.clone()));
        }
        environment
    }
}

/// What Nomad has printed.
pub enum NomadAnswer {
    Accepted(String),
    Rejected(String),
}

impl NomadAnswer {
    /// The exit code is 2 if the parser panics, which some files make it do.
    fn of(code: Option<i64>, output: String, errors: String) -> Result<Self, EngineError> {
        match code {
            Some(0) => Ok(Self::Accepted(output)),
            Some(1 | 2) => Ok(Self::Rejected(errors)),
            Some(code) => Err(failed(format!("it ended with code {code}"))),
            None => Err(failed("it was killed")),
        }
    }
}

fn failed(why: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> EngineError {
    EngineError::Command(io::Error::other(why))
}

impl NomadCommand {
    /// Takes the program of agents. If they are processes, `image` is its path.
    pub(crate) fn of_agents(
        docker: Arc<dyn AgentRuntime>,
        image: &str,
        program: &str,
        arch: Arch,
        version: Version,
    ) -> Self {
        let location = match docker.processes() {
            Some(_) => Location::Host(image.into()),
            None => Location::Image {
                docker,
                image: image.to_owned(),
                program: program.to_owned(),
                arch,
            },
        };
        Self { version, location }
    }

    /// Looks for a Nomad on this machine, and downloads none: the binary that is named, that on `PATH`, or a cached
    /// release. It must have the version of the request, if that has one.
    pub async fn at_hand(environment: &Environment, request: &EngineRequest) -> Option<Self> {
        let arch = Arch::host()?;
        let release = request.version.as_ref().unwrap_or(&DEFAULT_VERSION).clone();
        let candidates = [
            request.binaries.get(&arch).cloned(),
            environment.find_program("nomad"),
            request.releases().cached(&release, arch),
        ];

        for path in candidates.into_iter().flatten() {
            let path = shim::resolve(environment, ANSWER_MAX, path).await;
            if let Ok(path) = std::path::absolute(path)
                && let Ok(version) = binary::native_version(&path, ANSWER_MAX).await
                && request.version.iter().all(|wanted| *wanted == version)
            {
                let location = Location::Host(path);
                return Some(Self { version, location });
            }
        }
        None
    }

    /// Fails if Nomad does not answer, which says nothing about the job.
    pub async fn run(&self, call: &NomadCall) -> Result<NomadAnswer, EngineError> {
        let running = async {
            match &self.location {
                Location::Host(path) => on_host(path, call).await,
                Location::Image {
                    docker,
                    image,
                    program,
                    arch,
                } => in_image(docker.as_ref(), image, program, *arch, call).await,
            }
        };
        let answer = tokio::time::timeout(WITHIN, Box::pin(running)).await;
        answer.unwrap_or_else(|_| Err(failed("it did not end within 5 minutes")))
    }
}

async fn on_host(program: &Path, call: &NomadCall) -> Result<NomadAnswer, EngineError> {
    let mut command = tokio::process::Command::new(program);
    command.args(&call.arguments).env_clear();
    for name in INHERITED {
        command.envs(std::env::var_os(name).map(|value| (name, value)));
    }
    command.envs(call.environment());

    // They have the mode 0600, and are removed at the end of the call.
    let mut files = Vec::new();
    for content in &call.variable_files {
        let mut file = tempfile::NamedTempFile::new().map_err(EngineError::Command)?;
        file.write_all(content).map_err(EngineError::Command)?;
        let path = std::path::absolute(file.path()).map_err(EngineError::Command)?;
        command.arg("-var-file").arg(path);
        files.push(file);
    }

    let output = command
        .arg("-")
        .stdin(unnamed_file(&call.job).map_err(EngineError::Command)?)
        .current_dir(&call.directory)
        .kill_on_drop(true)
        .output();
    let output = output.await.map_err(EngineError::Command)?;
    NomadAnswer::of(
        output.status.code().map(i64::from),
        String::from_utf8_lossy(&output.stdout).into_owned(),
        String::from_utf8_lossy(&output.stderr).into_owned(),
    )
}

fn unnamed_file(content: &[u8]) -> io::Result<std::fs::File> {
    let mut file = tempfile::tempfile()?;
    file.write_all(content)?;
    file.rewind()?;
    Ok(file)
}

/// The files are copied to the paths that they have here, because the daemon may be on another machine.
async fn in_image(
    docker: &dyn AgentRuntime,
    image: &str,
    program: &str,
    arch: Arch,
    call: &NomadCall,
) -> Result<NomadAnswer, EngineError> {
    let mut files = BTreeMap::new();
    for path in &call.readable_files {
        if let Ok(content) = std::fs::read(path) {
            files.insert(path.clone(), content);
        }
    }

    let mut command = vec![program.to_owned()];
    command.extend(call.arguments.iter().map(ToString::to_string));
    for (index, content) in call.variable_files.iter().enumerate() {
        let path = format!("{CONTAINER_INPUTS}/variables-{index}");
        files.insert(path.clone().into(), content.clone());
        command.push(format!("-var-file={path}"));
    }
    let job = format!("{CONTAINER_INPUTS}/{}", NomadCall::FILE_NAME);
    files.insert(job.clone().into(), call.job.clone());
    command.push(job);

    let mut environment = call.environment();
    environment.extend(std::env::var("HOME").map(|home| ("HOME".to_owned(), home)));
    let run = uuid::Uuid::new_v4().simple().to_string();
    let name = format!("rehearse-read-{}", &run[..12]);
    let plan = ContainerPlan {
        env: Vec::from_iter(
            environment
                .iter()
                .map(|(name, value)| format!("{name}={value}")),
        ),
        user: "0".to_owned(),
        working_directory: Some(call.directory.display().to_string()),
        labels: labels::of_tool(&run),
        ..ContainerPlan::alone(name, image.to_owned(), arch.platform(), command)
    };
    let archive = bundle_private(&files).map_err(EngineError::Command)?;
    let output = run_and_remove(docker, &plan, Some(archive)).await?;
    NomadAnswer::of(Some(output.code), output.text.clone(), output.text)
}
