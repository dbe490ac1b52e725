//! Runs the probe in a container of the Docker engine. This needs no network and no registry, because
//! the program is included in this binary (a few kilobytes). It is not run in an image build: BuildKit
//! may bring its own emulators, so `RUN` can work where `docker run` does not.

use std::time::Duration;

use futures::TryStreamExt as _;
use rehearse_nomad::emulation::{BrokenEmulation, EmulationProbeEnd, WorkingEmulation, judge};
use rehearse_nomad::spec::Arch;

use super::{DockerHostKind, repair_command};
use crate::docker::archive::{ArchiveContent, ImageRecipe};
use crate::docker::{AgentRuntime, ContainerPlan, DockerError, Labels, labels};

/// How long the probe may run. Emulated, it takes 0.5 s; a probe that needs longer than this hangs.
const RUN_MAX: Duration = Duration::from_secs(20);
/// How many bytes of its log are read. It writes less than one thousand.
const LOG_MAX: usize = 64 * 1024;
/// Repository of the probe's images.
pub(super) const REPOSITORY: &str = "localhost/rehearse/probe";
/// Path of the program in these images.
const PROGRAM: &str = "/probe";

/// Why it is not known whether an architecture works, or why it does not.
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    /// Programs of this architecture do not work.
    #[error(transparent)]
    NotWorking(#[from] BrokenEmulation),
    /// A request to Docker failed.
    #[error(transparent)]
    Docker(#[from] DockerError),
    #[error("cannot make the probe's image")]
    Image(#[source] std::io::Error),
}

impl ProbeError {
    /// Returns the command that repairs it.
    pub(crate) fn hint(&self, place: DockerHostKind) -> Option<String> {
        match self {
            Self::NotWorking(why) => Some(repair_command(&why.fault, why.arch, place)),
            Self::Docker(error) => error.hint(),
            Self::Image(_) => None,
        }
    }
}

/// The program for an architecture. Its source is beside it, and a test checks that they belong
/// together.
fn program(arch: Arch) -> &'static [u8] {
    match arch {
        Arch::Amd64 => include_bytes!("../../carried/probe/probe-amd64"),
        Arch::Arm64 => include_bytes!("../../carried/probe/probe-arm64"),
        Arch::S390x => include_bytes!("../../carried/probe/probe-s390x"),
    }
}

/// Finds out whether programs of the architecture work in the engine's containers. `own` are labels for
/// the container, so that it can be found and removed after a crash.
pub async fn probe(
    docker: &dyn AgentRuntime,
    arch: Arch,
    own: &Labels,
) -> Result<WorkingEmulation, ProbeError> {
    let image = load_probe_image(docker, arch).await?;
    let plan = container(arch, image, own);
    let id = docker.create_container(&plan).await?;
    let ran = run(docker, &id).await;
    let removed = docker.remove_container(&id).await;
    let (log, end) = ran?;
    removed?;
    Ok(judge(arch, &log, end)?)
}

/// Loads the probe's image into the engine, if it is not there yet.
async fn load_probe_image(docker: &dyn AgentRuntime, arch: Arch) -> Result<String, ProbeError> {
    let mut recipe = ImageRecipe::new(arch);
    recipe.file(PROGRAM, 0o755, ArchiveContent::Bytes(program(arch)));
    let origin = (labels::ORIGIN.to_owned(), format!("probe {arch}"));
    recipe.labels.extend([origin]);
    let archive = recipe.seal(REPOSITORY).map_err(ProbeError::Image)?;
    let name = archive.name().to_owned();
    if docker.image(&name).await?.is_none() {
        docker.load_image(&name, archive.stream()).await?;
    }
    Ok(name)
}

fn container(arch: Arch, image: String, own: &Labels) -> ContainerPlan {
    let name = format!("rehearse-probe-{arch}-{}", uuid::Uuid::new_v4().simple());
    ContainerPlan {
        // Not root: an agent is not root either.
        user: "10001:10001".to_owned(),
        hostname: "probe".to_owned(),
        labels: own.clone(),
        ..ContainerPlan::alone(name, image, arch.platform(), vec![PROGRAM.to_owned()])
    }
}

/// Runs the container and returns its log and how it ended.
async fn run(
    docker: &dyn AgentRuntime,
    id: &str,
) -> Result<(String, EmulationProbeEnd), DockerError> {
    if let Err(error) = docker.start_container(id).await {
        // Some runtimes report here what others write to the log.
        return match rehearse_nomad::emulation::fault_in_log(&error.source.0) {
            Some(_) => Ok((error.source.0, EmulationProbeEnd::Exited(255))),
            None => Err(error),
        };
    }
    let end = match tokio::time::timeout(RUN_MAX, docker.wait_container(id)).await {
        Ok(code) => EmulationProbeEnd::Exited(code?),
        Err(_) => EmulationProbeEnd::StillRunning(RUN_MAX),
    };
    let mut output = docker.logs(id, None, false);
    let mut log = Vec::new();
    while let Some(piece) = output.try_next().await? {
        log.extend_from_slice(piece.bytes());
        if log.len() > LOG_MAX {
            break;
        }
    }
    Ok((String::from_utf8_lossy(&log).into_owned(), end))
}

#[cfg(test)]
mod tests {
    use sha2::{Digest as _, Sha256};

    use super::*;

    /// Content of the files that the programs are made from, and of the programs, by name.
    const FILES: [(&str, &[u8]); 8] = [
        ("probe.c", include_bytes!("../../carried/probe/probe.c")),
        ("build.sh", include_bytes!("../../carried/probe/build.sh")),
        (
            "arch/amd64.h",
            include_bytes!("../../carried/probe/arch/amd64.h"),
        ),
        (
            "arch/arm64.h",
            include_bytes!("../../carried/probe/arch/arm64.h"),
        ),
        (
            "arch/s390x.h",
            include_bytes!("../../carried/probe/arch/s390x.h"),
        ),
        (
            "probe-amd64",
            include_bytes!("../../carried/probe/probe-amd64"),
        ),
        (
            "probe-arm64",
            include_bytes!("../../carried/probe/probe-arm64"),
        ),
        (
            "probe-s390x",
            include_bytes!("../../carried/probe/probe-s390x"),
        ),
    ];

    #[test]
    fn the_programs_are_those_of_the_source_beside_them() {
        let listed = include_str!("../../carried/probe/SHA256SUMS");
        assert_eq!(listed.lines().count(), FILES.len());
        for (name, content) in FILES {
            let sum = hex::encode(Sha256::digest(content));
            assert!(
                listed.lines().any(|line| line == format!("{sum}  {name}")),
                "`{name}` was changed: run images/probe/build.sh in the build image \
                 (ci/probe.sh) and commit what it makes"
            );
        }
    }

    #[test]
    fn each_program_is_built_for_its_architecture() {
        // ELF: byte 5 is the byte order (1 little, 2 big), bytes 18 and 19 the machine.
        for (arch, order, machine) in [
            (Arch::Amd64, 1, 62_u16.to_le_bytes()),
            (Arch::Arm64, 1, 183_u16.to_le_bytes()),
            (Arch::S390x, 2, 22_u16.to_be_bytes()),
        ] {
            let program = program(arch);
            assert_eq!(program[..4], *b"\x7fELF");
            assert_eq!(
                (program[5], &program[18..20]),
                (order, &machine[..]),
                "{arch}"
            );
            assert!(program.len() < 16384, "{arch}: {} bytes", program.len());
        }
    }
}
