//! Provides the program that agents can be upgraded to.
//!
//! For simulated agents, only the version number changes. This shows what an upgrade does to a cluster
//! (agents stop and start one after the other, with mixed versions), but not what changes in the new
//! version of Nomad.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::spec::Arch;
use semver::Version;
use serde::{Deserialize, Serialize};

use super::{AgentProgram, EngineError, EngineKind, EngineRequest, ProgramProvider, release};

/// The program for an upgrade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UpgradeProgram {
    /// The version that upgraded agents report.
    pub version: Version,
    /// The programs for each architecture of the cluster.
    pub programs: BTreeMap<Arch, AgentProgram>,
}

/// Provides the program that agents with the programs `now` can be upgraded to; `None` if none was
/// requested and there is no default. Reports which parts of such an upgrade Nomad does not support.
pub(crate) async fn next_of(
    supply: &ProgramProvider<'_>,
    request: &EngineRequest,
    now: &BTreeMap<Arch, AgentProgram>,
) -> Result<Option<UpgradeProgram>, EngineError> {
    let requested = request.upgrade_to.as_deref();
    let Some((arch, first)) = now.first_key_value() else {
        return Ok(None);
    };
    let next = if first.info.simulated {
        let version = match requested {
            Some(text) => text.parse().map_err(|_| EngineError::SimulatedUpgrade {
                asked: text.to_owned(),
            })?,
            None => Version::new(
                first.version.major,
                first.version.minor,
                first.version.patch + 1,
            ),
        };
        let mut programs = now.clone();
        for program in programs.values_mut() {
            program.env.push(format!(
                "{}={version}",
                rehearse_jobspec::version::ANNOUNCED
            ));
        }
        UpgradeProgram { version, programs }
    } else if let Some(requested) = requested {
        let archs = now.keys().copied().collect();
        let other = request_for(request, first, &archs, requested);
        let programs = supply.provide_each(&other, &archs).await?;
        let version = programs[arch].version.clone();
        UpgradeProgram { version, programs }
    } else {
        return Ok(None);
    };
    for warning in unsupported(&first.version, &next.version) {
        supply.progress.note(warning);
    }
    Ok(Some(next))
}

/// Returns the request for another version of the same kind of program.
fn request_for(
    request: &EngineRequest,
    now: &AgentProgram,
    archs: &BTreeSet<Arch>,
    requested: &str,
) -> EngineRequest {
    let mut other = EngineRequest {
        version: None,
        binaries: BTreeMap::new(),
        image: None,
        upgrade_to: None,
        ..request.clone()
    };
    if now.info.kind == EngineKind::Image.to_string() {
        other.kind = EngineKind::Image;
        other.image = Some(requested.to_owned());
    } else if let Ok(version) = requested.parse() {
        other.kind = EngineKind::Release;
        other.version = Some(version);
    } else {
        // A file is for one architecture. For other ones, the error names its architecture.
        other.kind = EngineKind::Binary;
        other.binaries = archs.iter().map(|arch| (*arch, requested.into())).collect();
    }
    other
}

/// How many minor versions can be skipped in one upgrade (Nomad's upgrade guide: 1.8 to 1.10, but not
/// to 1.11).
const MINOR_STEP_MAX: usize = 2;

/// Returns what Nomad does not support in an upgrade, according to its upgrade guide.
pub fn unsupported(from: &Version, to: &Version) -> Vec<String> {
    let mut warnings = Vec::new();
    if numbers(to) < numbers(from) {
        warnings.push(format!(
            "Nomad does not support a downgrade from {from} to {to}: servers need a new cluster, \
            and clients an empty data directory"
        ));
        return warnings;
    }
    let stops = stops(from, to);
    if !stops.is_empty() {
        warnings.push(format!(
            "Nomad does not support an upgrade from {from} to {to} at once: upgrade all agents to {} first",
            stops.join(", then to ")
        ));
    }
    if numbers(from) < (1, 6, 0) && numbers(to) >= (1, 9, 0) {
        warnings.push(format!(
            "servers from 1.9.0 on reject clients older than 1.6.0: until they are upgraded, clients \
            with {from} are shown as down, and their allocations as lost"
        ));
    }
    if numbers(from) < (1, 4, 0) && numbers(to) >= (1, 4, 0) {
        warnings.push(
            "servers from 1.4.0 on need `raft_protocol = 3`: clusters of rehearse have it, \
            others must set it before the upgrade if they run a version before 1.3"
                .to_owned(),
        );
    }
    warnings
}

/// Returns the three numbers of a version, without a suffix such as `+ent`.
fn numbers(version: &Version) -> (u64, u64, u64) {
    (version.major, version.minor, version.patch)
}

/// Returns the versions at which to stop, so that no step is too long.
fn stops(from: &Version, to: &Version) -> Vec<String> {
    let lines = release::last_patches();
    let mut stops = Vec::new();
    let (mut here, end) = (next_minor(&lines, from), next_minor(&lines, to));
    while here + MINOR_STEP_MAX < end {
        here += MINOR_STEP_MAX;
        stops.push(lines[here - 1].to_string());
    }
    stops
}

/// Returns the position of the first minor version above this one. A version above all known ones is one step after the
/// last.
fn next_minor(lines: &[Version], version: &Version) -> usize {
    lines
        .iter()
        .position(|line| (line.major, line.minor) > (version.major, version.minor))
        .unwrap_or(lines.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn warnings(from: &str, to: &str) -> String {
        unsupported(&from.parse().unwrap(), &to.parse().unwrap()).join("\n")
    }

    #[test]
    fn an_upgrade_that_nomad_supports_has_no_warnings() {
        for (from, to) in [
            ("1.8.3", "1.8.4"),
            ("1.8.4", "1.10.5"),
            ("1.10.5", "2.0.5"),
            ("1.6.10", "1.8.4+ent"),
            ("2.0.5", "2.0.5"),
            ("2.0.5", "2.1.0"),
        ] {
            assert_eq!(warnings(from, to), "", "{from} {to}");
        }
    }

    #[test]
    fn an_upgrade_over_many_versions_names_the_versions_to_stop_at() {
        let text = warnings("1.8.4", "2.0.5");
        assert!(text.ends_with("all agents to 1.10.5 first"), "{text}");
        let text = warnings("1.4.14", "2.0.5");
        let stops = "to 1.6.10, then to 1.8.4, then to 1.10.5 first";
        assert!(text.contains(stops), "{text}");
    }

    #[test]
    fn there_is_a_warning_before_servers_refuse_old_clients() {
        let refused = "reject clients older than 1.6.0";
        for (from, to, is_refused) in [
            ("1.5.17", "1.9.7", true),
            ("1.5.17", "2.0.5", true),
            ("1.6.0", "1.9.7", false),
            ("1.5.17", "1.8.4", false),
        ] {
            let text = warnings(from, to);
            assert_eq!(text.contains(refused), is_refused, "{from} {to}: {text}");
        }
    }

    #[test]
    fn there_is_a_warning_for_the_raft_protocol_and_a_downgrade() {
        assert!(warnings("1.3.16", "1.5.17").contains("`raft_protocol = 3`"));
        assert!(warnings("1.9.7", "1.8.4").starts_with("Nomad does not support a downgrade"));
    }
}
