//! The versions and architectures that HashiCorp has published, as known when this was written. With
//! this table, a wrong version or architecture is rejected without network access. For versions that
//! are newer than the table, the server decides.
//!
//! Sources: the folders of releases.hashicorp.com, Nomad's changelog, and its issues 17440 and 18069
//! (s390x).

use rehearse_nomad::advisories::{self, AdvisoryKind, is_enterprise};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;
use semver::Version;

use crate::engine::DEFAULT_VERSION;

/// The last patch of each minor version of the Community Edition. Later patches of a closed minor
/// version exist only as Enterprise builds. There is no 1.12.
const LAST_PATCHES: &[(u64, u64, u64)] = &[
    (1, 1, 18),
    (1, 2, 16),
    (1, 3, 16),
    (1, 4, 14),
    (1, 5, 17),
    (1, 6, 10),
    (1, 7, 7),
    (1, 8, 4),
    (1, 9, 7),
    (1, 10, 5),
    (1, 11, 3),
    (2, 0, 7),
    (2, 1, 1),
];

/// Minor versions that may still get patches. Only the server knows whether there is a later one.
const OPEN_LINES: &[(u64, u64)] = &[(2, 0), (2, 1)];

/// First version with an s390x build (Enterprise only).
const FIRST_S390X: Version = Version::new(1, 7, 0);

/// A release that does not exist or is not supported, as known without network access.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum Unavailable {
    #[error("Nomad `{version}` is too old: the oldest supported version is `1.1.0`")]
    TooOld {
        /// The requested version.
        version: Version,
    },
    /// This version was never published.
    #[error("Nomad `{version}` does not exist; the nearest are {nearest}")]
    NoSuchVersion {
        /// The requested version.
        version: Version,
        /// The nearest versions.
        nearest: String,
    },
    /// Later patches of this minor version exist only as Enterprise builds.
    #[error(
        "Nomad `{version}` exists only as an Enterprise build; the last version that needs no licence is `{last}`"
    )]
    EnterpriseOnly {
        /// The requested version.
        version: Version,
        /// The last patch of the Community Edition with the same minor version.
        last: Version,
    },
    #[error("Nomad `{version}` was withdrawn by HashiCorp: {reason}; use `{instead}`")]
    Withdrawn {
        /// The requested version.
        version: Version,
        reason: &'static str,
        /// The version that fixed it.
        instead: Version,
    },
    #[error("HashiCorp publishes no Nomad `{version}` for `{arch}`: {exists}")]
    NoBuild {
        /// The requested version.
        version: Version,
        /// The requested architecture.
        arch: Arch,
        /// The builds that exist.
        exists: String,
    },
}

impl Unavailable {
    /// Returns a command that works.
    pub(crate) fn hint(&self) -> String {
        match self {
            Self::NoBuild { arch, .. } => format!(
                "{}    # a self-compiled Nomad; or {}",
                UserOption::NomadBinary
                    .with(format!("{arch}=PATH"))
                    .in_command("up"),
                UserOption::Engine.with("simulator").in_hint()
            ),
            Self::EnterpriseOnly { last, .. } => {
                UserOption::NomadVersion.with(last).in_command("up")
            }
            Self::Withdrawn { instead, .. } => {
                UserOption::NomadVersion.with(instead).in_command("up")
            }
            Self::TooOld { .. } | Self::NoSuchVersion { .. } => UserOption::NomadVersion
                .with(DEFAULT_VERSION)
                .in_command("up"),
        }
    }
}

/// Returns the newest version of the Community Edition in the table.
pub fn newest() -> Version {
    let (major, minor, patch) = LAST_PATCHES[LAST_PATCHES.len() - 1];
    Version::new(major, minor, patch)
}

/// Returns the last patch of each minor version of the Community Edition, oldest first.
pub(crate) fn last_patches() -> Vec<Version> {
    LAST_PATCHES
        .iter()
        .map(|&(major, minor, patch)| Version::new(major, minor, patch))
        .collect()
}

/// Returns whether the table contains the minor version. Newer ones may exist, but only the server
/// knows.
pub fn is_known(version: &Version) -> bool {
    let mut lines = LAST_PATCHES.iter();
    lines.any(|&(major, minor, _)| (major, minor) == (version.major, version.minor))
}

/// Checks that a release can exist.
///
/// Fails with [`Unavailable`], with the versions that exist, if it is known not to exist.
pub fn available(version: &Version, arch: Arch) -> Result<(), Unavailable> {
    check_version(version)?;
    check_withdrawn(version)?;
    check_arch(version, arch)
}

/// Returns the known versions near one that does not exist.
pub fn nearest(version: &Version) -> String {
    let mut known = last_patches();
    // A mirror may lack a known version.
    known.retain(|last| last != version);
    let order = |last: &&Version| (last.major, last.minor).cmp(&(version.major, version.minor));
    let below = known.iter().rfind(|last| order(last).is_lt());
    let same = known.iter().find(|last| order(last).is_eq());
    let above = known.iter().find(|last| order(last).is_gt());
    let near = [below, same, above].into_iter().flatten();
    let listed: Vec<String> = near.map(|last| format!("`{last}`")).collect();
    listed.join(", ")
}

fn check_version(version: &Version) -> Result<(), Unavailable> {
    if (version.major, version.minor) < (1, 1) {
        return Err(Unavailable::TooOld {
            version: version.clone(),
        });
    }
    let line = LAST_PATCHES
        .iter()
        .find(|&&(major, minor, _)| (major, minor) == (version.major, version.minor));
    match line {
        Some(&(major, minor, last))
            if version.patch > last
                && !is_enterprise(version)
                && !OPEN_LINES.contains(&(major, minor)) =>
        {
            Err(Unavailable::EnterpriseOnly {
                version: version.clone(),
                last: Version::new(major, minor, last),
            })
        }
        // A minor version between two known ones was never published. One above all may be published
        // later.
        None if version < &newest() => Err(Unavailable::NoSuchVersion {
            version: version.clone(),
            nearest: nearest(version),
        }),
        _ => Ok(()),
    }
}

fn check_withdrawn(version: &Version) -> Result<(), Unavailable> {
    let withdrawn = |kind| kind == AdvisoryKind::Withdrawn;
    match advisories::of(version, withdrawn).first() {
        Some(advisory) => Err(Unavailable::Withdrawn {
            version: version.clone(),
            reason: advisory.what,
            instead: advisories::instead_of(version, withdrawn),
        }),
        None => Ok(()),
    }
}

fn check_arch(version: &Version, arch: Arch) -> Result<(), Unavailable> {
    if arch != Arch::S390x {
        return Ok(());
    }
    let base = Version::new(version.major, version.minor, version.patch);
    let exists = if base < FIRST_S390X {
        format!(
            "s390x exists only as an Enterprise build from `{FIRST_S390X}+ent` on (which needs a licence); \
             you have to compile the Community Edition yourself"
        )
    } else if !is_enterprise(version) {
        format!(
            "only `{base}+ent` is built for it (Enterprise, which needs a licence); you have to compile the Community Edition yourself"
        )
    } else {
        return Ok(());
    };
    Err(Unavailable::NoBuild {
        version: version.clone(),
        arch,
        exists,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> Version {
        Version::parse(text).unwrap()
    }

    #[test]
    fn every_known_last_patch_is_available_on_amd64_and_arm64() {
        for last in last_patches() {
            for arch in [Arch::Amd64, Arch::Arm64] {
                assert_eq!(available(&last, arch), Ok(()), "{last} {arch}");
            }
        }
    }

    #[test]
    fn the_newest_release_is_the_newest_one_whose_rules_are_known() {
        assert_eq!(newest(), rehearse_jobspec::jobspec::releases::NEWEST);
    }

    #[test]
    fn s390x_is_enterprise_only_from_1_7() {
        for (text, exists) in [
            ("1.8.3", Some("`1.8.3+ent`")),
            ("1.6.10", Some("`1.7.0+ent`")),
            ("1.6.10+ent", Some("`1.7.0+ent`")),
            ("1.7.0+ent", None),
            ("2.0.5+ent", None),
        ] {
            let answer = available(&version(text), Arch::S390x);
            match exists {
                None => assert_eq!(answer, Ok(()), "{text}"),
                Some(named) => {
                    let error = answer.unwrap_err();
                    let text = error.to_string();
                    assert!(text.contains(named) && text.contains("licence"), "{text}");
                    assert!(error.hint().contains("--nomad-binary s390x="), "{error:?}");
                }
            }
        }
    }

    #[test]
    fn a_version_is_not_near_itself() {
        assert_eq!(nearest(&version("1.8.4")), "`1.7.7`, `1.9.7`");
        for last in last_patches() {
            let near = nearest(&last);
            assert!(!near.is_empty(), "{last}");
            assert!(!near.contains(&format!("`{last}`")), "{last}: {near}");
        }
    }

    #[test]
    fn a_version_that_was_never_published_is_reported_with_the_nearest_ones() {
        let text = available(&version("1.12.0"), Arch::Amd64)
            .unwrap_err()
            .to_string();
        assert_eq!(
            text,
            "Nomad `1.12.0` does not exist; the nearest are `1.11.3`, `2.0.7`"
        );
    }

    #[test]
    fn later_patches_of_a_closed_minor_version_are_enterprise_builds() {
        for (later, last) in [("1.8.5", "`1.8.4`"), ("1.11.4", "`1.11.3`")] {
            let error = available(&version(later), Arch::Amd64).unwrap_err();
            assert!(error.to_string().contains(last), "{error}");
        }
        assert_eq!(available(&version("1.8.5+ent"), Arch::Amd64), Ok(()));
    }

    #[test]
    fn versions_newer_than_the_table_are_accepted() {
        for text in ["2.0.8", "2.1.2", "3.0.0", "2.2.0-beta.1"] {
            assert_eq!(available(&version(text), Arch::Amd64), Ok(()), "{text}");
        }
    }

    #[test]
    fn a_withdrawn_version_is_refused_with_the_reason_and_a_replacement() {
        let error = available(&version("1.9.2"), Arch::Amd64).unwrap_err();
        assert_eq!(
            error.to_string(),
            "Nomad `1.9.2` was withdrawn by HashiCorp: servers can lose the cluster's whole state \
             when they are upgraded to it; use `1.9.3`"
        );
        assert_eq!(error.hint(), "rehearse up --nomad-version 1.9.3");
        assert_eq!(available(&version("1.11.0"), Arch::Amd64), Ok(()));
    }

    #[test]
    fn versions_before_1_1_are_refused() {
        let error = available(&version("1.0.18"), Arch::Amd64).unwrap_err();
        assert!(matches!(error, Unavailable::TooOld { .. }), "{error}");
    }
}
