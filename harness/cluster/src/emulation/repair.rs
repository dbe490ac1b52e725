//! The command that repairs broken emulation. It depends on who provides the emulators on this machine.

use std::path::Path;

use rehearse_nomad::emulation::EmulationFailure;
use rehearse_nomad::spec::Arch;

use super::probe::REPOSITORY;

/// The suggested version of the usual image of emulators. It handles netlink lists correctly. `latest`
/// may not: on many machines it is an old image that was pulled long ago.
const BINFMT_IMAGE: &str = "tonistiigi/binfmt:qemu-v10.2.3-68";

/// Where containers run, as far as it decides how to repair emulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DockerHostKind {
    /// Docker Desktop: emulators are its own.
    DockerDesktop,
    /// A job of GitHub Actions.
    GithubActions,
    /// This machine's own engine, on Debian or a derivative, started in a source tree of `rehearse`.
    DebianSources,
    /// Any other engine.
    Elsewhere,
}

impl DockerHostKind {
    /// Finds out where containers run: `system` is the engine's name for its machine (empty if it was
    /// not asked), `local` whether the engine runs on this machine, `github_actions` whether this is a
    /// job of GitHub Actions.
    pub(crate) fn find(system: &str, local: bool, github_actions: bool) -> Self {
        if system == "Docker Desktop" {
            Self::DockerDesktop
        } else if github_actions {
            Self::GithubActions
        } else if local
            && Path::new("/etc/debian_version").exists()
            && Path::new("ci/qemu.sh").exists()
        {
            Self::DebianSources
        } else {
            Self::Elsewhere
        }
    }
}

/// Returns the command to type (or, for GitHub Actions, the line to write in the workflow) that repairs
/// the fault. A comment after `#` explains it.
pub(crate) fn repair_command(
    fault: &EmulationFailure,
    arch: Arch,
    place: DockerHostKind,
) -> String {
    if let EmulationFailure::OtherArch { .. } = fault {
        return format!(
            "docker image rm -f $(docker image ls -q {REPOSITORY})    # a foreign one has {arch}'s name"
        );
    }
    match place {
        DockerHostKind::DebianSources => format!("sudo ci/qemu.sh {arch}"),
        DockerHostKind::GithubActions => format!(
            "uses: docker/setup-qemu-action    # with: {{ image: {BINFMT_IMAGE}, platforms: {arch} }}"
        ),
        DockerHostKind::DockerDesktop if *fault != EmulationFailure::NotRegistered => {
            "docker desktop update    # its emulators come with it".to_owned()
        }
        DockerHostKind::DockerDesktop | DockerHostKind::Elsewhere => {
            let binfmt = format!("docker run --privileged --rm {BINFMT_IMAGE}");
            let install = format!("{binfmt} --install {arch}");
            match fault {
                EmulationFailure::NotRegistered => install,
                // `--install` skips an architecture that already has an emulator, even a broken one.
                _ => format!("{binfmt} --uninstall qemu-{} && {install}", qemu_name(arch)),
            }
        }
    }
}

/// QEMU's name for the architecture.
pub(crate) fn qemu_name(arch: Arch) -> &'static str {
    match arch {
        Arch::Amd64 => "x86_64",
        Arch::Arm64 => "aarch64",
        Arch::S390x => "s390x",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLACES: [DockerHostKind; 4] = [
        DockerHostKind::DockerDesktop,
        DockerHostKind::GithubActions,
        DockerHostKind::DebianSources,
        DockerHostKind::Elsewhere,
    ];

    #[test]
    fn every_fault_has_a_command_everywhere() {
        let faults = [
            EmulationFailure::NotRegistered,
            EmulationFailure::WithoutF,
            EmulationFailure::Netlink,
            EmulationFailure::Crash { signal: 11 },
            EmulationFailure::OtherArch {
                seen: "amd64 little-endian".to_owned(),
            },
        ];
        for fault in faults {
            for place in PLACES {
                let command = repair_command(&fault, Arch::S390x, place);
                assert!(!command.trim().is_empty(), "{fault:?} {place:?}");
                assert!(!command.contains('\n'), "{command}");
            }
        }
    }

    #[test]
    fn a_broken_emulator_is_removed_before_a_good_one_is_installed() {
        let command = repair_command(
            &EmulationFailure::Netlink,
            Arch::S390x,
            DockerHostKind::Elsewhere,
        );
        let (first, second) = command.split_once(" && ").expect("two commands");
        assert!(first.ends_with("--uninstall qemu-s390x"), "{command}");
        assert!(second.ends_with("--install s390x"), "{command}");
        let command = repair_command(
            &EmulationFailure::NotRegistered,
            Arch::Arm64,
            DockerHostKind::Elsewhere,
        );
        assert!(command.ends_with("--install arm64"), "{command}");
        assert!(!command.contains("--uninstall"), "{command}");
    }
}
