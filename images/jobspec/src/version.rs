//! An agent has two versions of Nomad: the one whose behaviour it follows, and the one that it reports.
//!
//! They only differ during the test of an upgrade: an upgraded agent reports the new version, but its
//! behaviour does not change. All agents of a cluster follow the same version, because all servers must
//! apply a log entry in the same way.

use std::sync::OnceLock;

use semver::Version;

/// Environment variable with the version of Nomad whose behaviour an agent follows, e.g. `1.10.5`.
pub const FOLLOWED: &str = "REHEARSE_FOLLOWED_VERSION";

/// Environment variable with the version that an agent reports, if it differs from the one that it
/// follows.
pub const ANNOUNCED: &str = "REHEARSE_ANNOUNCED_VERSION";

/// The oldest version that can be followed.
pub const OLDEST: Version = Version::new(1, 8, 0);

/// The newest version that can be followed, and the default.
pub const NEWEST: Version = Version::new(2, 0, 5);

static FOLLOWS: OnceLock<Version> = OnceLock::new();
static ANNOUNCES: OnceLock<String> = OnceLock::new();

/// The agent does not support the behaviour of this version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot follow Nomad `{0}`: expected a version from {OLDEST} to {NEWEST}")]
pub struct CannotFollow(String);

/// Parses a version to follow, e.g. `1.10.5`. For Enterprise builds (`1.10.5+ent`), it is the
/// corresponding Community edition.
///
/// Fails with [`CannotFollow`] for anything that is not a version between [`OLDEST`] and [`NEWEST`].
pub fn parse(text: &str) -> Result<Version, CannotFollow> {
    let cannot = || CannotFollow(text.to_owned());
    let given: Version = text.parse().map_err(|_| cannot())?;
    let version = Version::new(given.major, given.minor, given.patch);
    let is_supported = given.pre.is_empty() && (OLDEST..=NEWEST).contains(&version);
    is_supported.then_some(version).ok_or_else(cannot)
}

/// Sets the version to follow. It must only be called once, at the start.
pub fn follow(version: Version) {
    FOLLOWS
        .set(version)
        .expect("the version is set once, before anything runs");
}

/// Returns the version whose behaviour the agent follows. Code whose behaviour depends on the version
/// uses it: `followed() >= Version::new(2, 0, 1)`.
pub fn followed() -> Version {
    if let Some(version) = IN_THIS_TEST.with_borrow(Clone::clone) {
        return version;
    }
    FOLLOWS.get().cloned().unwrap_or(NEWEST)
}

// Not only in `cfg(test)`, because the tests of other crates set it too.
thread_local! {
    static IN_THIS_TEST: std::cell::RefCell<Option<Version>> = const { std::cell::RefCell::new(None) };
}

/// Sets the followed version on this test's thread.
pub fn follow_in_this_test(major: u64, minor: u64, patch: u64) {
    IN_THIS_TEST.set(Some(Version::new(major, minor, patch)));
}

/// Sets the reported version. It must only be called once, at the start.
pub fn announce(version: String) {
    ANNOUNCES
        .set(version)
        .expect("the version is set once, before anything runs");
}

/// Returns the version that the agent reports to others. It must not change the agent's behaviour.
pub fn announced() -> String {
    let announced = ANNOUNCES.get().cloned();
    announced.unwrap_or_else(|| followed().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_from_the_oldest_to_the_newest_can_be_followed() {
        assert_eq!(parse("1.8.0"), Ok(OLDEST));
        assert_eq!(parse("1.10.5+ent"), Ok(Version::new(1, 10, 5)));
        assert_eq!(parse("2.0.5"), Ok(NEWEST));
        for text in ["1.7.7", "2.0.6", "2.0.0-beta.1", "2", "latest", ""] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains(&format!("`{text}`")), "{error}");
        }
    }

    #[test]
    fn an_agent_announces_the_version_that_it_follows() {
        assert_eq!(announced(), "2.0.5");
        follow_in_this_test(1, 9, 7);
        assert_eq!(
            (followed(), announced()),
            (Version::new(1, 9, 7), "1.9.7".to_owned())
        );
    }
}
