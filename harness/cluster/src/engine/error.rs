//! The reasons why there is no program for the agents, each with a command that fixes it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;
use semver::Version;

use super::{ElfError, LicenseError, ReleaseError};
use crate::docker::DockerError;

/// Why there is no program for the agents.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// The option changes Nomad's timers or rules.
    #[error("`{option}` works only with simulated agents, not with real Nomad")]
    SimulatorOnly { option: String },
    #[error("simulated agents need the Cargo feature `simulator`")]
    SimulatorNotCompiled,
    /// An Enterprise build without a valid licence.
    #[error(transparent)]
    License(#[from] LicenseError),
    /// There is no such defect.
    #[error(transparent)]
    UnknownPlant(#[from] rehearse_tools::plant::UnknownPlant),
    #[error("the simulator needs a Linux program for {arch}: {reason}")]
    NoSimulator {
        arch: Arch,
        /// What was not found.
        reason: String,
    },
    /// No binary was given, and none is on `PATH`.
    #[error("no Nomad binary for {arch}: none was given, and there is no `nomad` on PATH")]
    NoBinary { arch: Arch },
    #[error("there is no file `{}`", .path.display())]
    NoSuchFile { path: PathBuf },
    /// A folder was given instead of the program.
    #[error("`{}` is a directory, expected the program itself{}", .path.display(), if .holds.is_some() { "" } else { ", and there is no `nomad` in it" })]
    IsFolder {
        path: PathBuf,
        /// The program in that folder, if there is one.
        holds: Option<PathBuf>,
        /// The architecture that it was given for.
        arch: Arch,
    },
    #[error("`{}` is not an executable file", .path.display())]
    NotExecutable { path: PathBuf },
    /// The file is not an ELF program, or a library is missing.
    #[error("`{}` cannot run in a Linux container", .path.display())]
    Elf {
        path: PathBuf,
        #[source]
        source: ElfError,
    },
    /// The file is for another architecture.
    #[error("`{}` is built for {found}, expected {expected}", .path.display())]
    OtherArch {
        path: PathBuf,
        found: String,
        /// The architecture that is needed.
        expected: Arch,
    },
    /// The program does not report that it is Nomad.
    #[error(
        "`{subject}` is not Nomad: `nomad version` should print `Nomad v1.x.y`, it printed `{said}`"
    )]
    NotNomad {
        /// The file or the image.
        subject: String,
        said: String,
    },
    /// The version is not the expected one.
    #[error("`{subject}` is Nomad {found}, expected {expected}")]
    OtherVersion {
        /// The file or the image.
        subject: String,
        found: Version,
        expected: Version,
    },
    #[error("engine `image` needs an image")]
    NoImage,
    #[error("cannot pull image `{reference}` for {arch}")]
    Pull {
        /// The name of the image.
        reference: String,
        arch: Arch,
        #[source]
        source: DockerError,
    },
    /// The image is for another architecture.
    #[error("image `{reference}` is built for {found}, expected {expected}")]
    ImageArch {
        /// The name of the image.
        reference: String,
        found: String,
        /// The architecture that is needed.
        expected: Arch,
    },
    #[error("cannot get the release of Nomad {version} for {arch}")]
    Release {
        version: Version,
        arch: Arch,
        #[source]
        source: Box<ReleaseError>,
    },
    /// The release that the user's machines install is not in the cache.
    #[error("your files install Nomad {version}, and {} forbids its download", UserOption::Pull.with("never"))]
    DownloadForbidden { version: Version },
    #[error("a simulated agent can be upgraded to a version (e.g. `1.8.4`), not to `{asked}`")]
    SimulatedUpgrade {
        /// The requested upgrade.
        asked: String,
    },
    /// The programs for the architectures differ in kind or version.
    #[error("the agents' programs differ: {}", labels_text(.0))]
    Unlike(BTreeMap<Arch, String>),
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
    #[error("cannot make an image for running scripts: {missing}")]
    NoWorkbench {
        /// What is missing.
        missing: String,
    },
    #[error("{what} needs containers, but the agents of this cluster run as processes")]
    NeedsContainers {
        /// What needs containers.
        what: String,
    },
    /// A file for the image could not be read, or a program did not answer in time.
    #[error("{}", if is_timeout(.0) { "this machine is too slow" } else { "cannot make the agents' image" })]
    Assembly(#[source] std::io::Error),
    #[error("cannot run `nomad` to read a job")]
    Command(#[source] std::io::Error),
}

impl EngineError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        let simulator = UserOption::Engine.with("simulator");
        let or_simulator = format!("or {}", simulator.in_hint());
        let hint = match self {
            Self::NoSimulator { arch, .. }
                if Arch::host() != Some(*arch) || !cfg!(target_os = "linux") =>
            {
                return Some(super::foreign::install_command(
                    &rehearse_nomad::environment::Environment::of_process().cache_root,
                ));
            }
            Self::NoSimulator { .. } => {
                "REHEARSE_AGENT=PATH    # the `rehearse` of a release archive"
            }
            Self::SimulatorNotCompiled => {
                "add `features = [\"simulator\"]` to `nomad-harness` or `rehearse-cluster` in Cargo.toml"
            }
            Self::SimulatorOnly { option } => &format!("{} {option}", simulator.in_command("up")),
            Self::License(_) => &format!(
                "{}    # or NOMAD_LICENSE_PATH; a version without +ent needs none",
                UserOption::License.with("FILE").in_command("up")
            ),
            Self::NoWorkbench { .. } => {
                "rehearse plan DIR --run --boot-image REFERENCE    # e.g. amazonlinux:2023 or ubuntu:22.04"
            }
            Self::Assembly(error) if is_timeout(error) => {
                &UserOption::Timeout.with("10m").in_command("up")
            }
            Self::Elf {
                source: ElfError::Missing { .. },
                ..
            } => &format!(
                "{}    # an image that has this library; {or_simulator}",
                UserOption::BaseImage.with("REFERENCE").in_command("up")
            ),
            Self::NeedsContainers { .. } => &UserOption::Target.with("docker").in_command("up"),
            Self::NoImage => &format!(
                "{} {}",
                UserOption::Engine.with("image").in_command("up"),
                UserOption::Image.with("hashicorp/nomad:1.8.3").in_hint()
            ),
            Self::Release { source, .. } => return source.hint(),
            Self::Pull { source, .. } if source.hint().is_none() => &format!(
                "docker login    # or use a REFERENCE that `docker pull` can get, {or_simulator}"
            ),
            Self::Docker(error) | Self::Pull { source: error, .. } => return error.hint(),
            _ => return self.hint_for_binary(),
        };
        Some(hint.to_owned())
    }

    /// Returns the command that names a Nomad which works.
    fn hint_for_binary(&self) -> Option<String> {
        let binary = |path: &str| UserOption::NomadBinary.with(path);
        let simulator = UserOption::Engine.with("simulator");
        let or_simulator = format!("or {}", simulator.in_hint());
        Some(match self {
            Self::NoBinary { arch } if Arch::host() != Some(*arch) => format!(
                "{}, {or_simulator}",
                binary(&format!("{arch}=PATH")).in_command("up")
            ),
            Self::NoBinary { .. } => {
                format!("{}, {or_simulator}", binary("PATH").in_command("up"))
            }
            Self::DownloadForbidden { .. } => format!(
                "{}, or {}, {or_simulator}",
                UserOption::Pull.with("missing").in_hint(),
                binary("PATH").in_hint()
            ),
            Self::IsFolder { holds, arch, .. } => {
                let program = match holds {
                    Some(program) => program.display().to_string(),
                    None => "PATH".to_owned(),
                };
                let arch = if Some(*arch) == Arch::host() {
                    String::new()
                } else {
                    format!("{arch}=")
                };
                binary(&format!("{arch}{program}")).in_command("up")
            }
            Self::NotExecutable { path } => format!("chmod +x {}", path.display()),
            Self::OtherArch { expected, .. } => {
                binary(&format!("{expected}=PATH")).in_command("up")
            }
            Self::Unlike(_) => format!(
                "{}    # or {} for each architecture",
                simulator.in_command("up"),
                binary("ARCH=PATH").in_hint()
            ),
            _ => return None,
        })
    }
}

fn is_timeout(error: &std::io::Error) -> bool {
    error.kind() == std::io::ErrorKind::TimedOut
}

fn labels_text(labels: &BTreeMap<Arch, String>) -> String {
    let texts: Vec<String> = labels
        .iter()
        .map(|(arch, label)| format!("{label} for {arch}"))
        .collect();
    texts.join(", ")
}
