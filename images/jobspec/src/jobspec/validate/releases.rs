//! Determines in which releases a rule of Nomad's servers applies.

use semver::Version;

/// The newest release whose rules are known. Those after [`crate::version::NEWEST`] are from release notes and pull
/// requests, and simulated agents do not follow them.
pub const NEWEST: Version = Version::new(2, 1, 1);

/// A release as major, minor and patch number.
pub type Release = (u64, u64, u64);

/// Releases that changed any rule. All releases between two of them have the same rules.
pub const CHANGES: &[Release] = &[
    (1, 1, 0),
    (1, 1, 1),
    (1, 1, 2),
    (1, 1, 5),
    (1, 1, 13),
    (1, 2, 0),
    (1, 2, 4),
    (1, 2, 7),
    (1, 3, 0),
    (1, 3, 3),
    (1, 3, 5),
    (1, 3, 10),
    (1, 3, 14),
    (1, 4, 0),
    (1, 4, 2),
    (1, 4, 5),
    (1, 4, 10),
    (1, 4, 13),
    (1, 5, 0),
    (1, 5, 6),
    (1, 5, 9),
    (1, 5, 12),
    (1, 6, 2),
    (1, 6, 5),
    (1, 7, 0),
    (1, 7, 2),
    (1, 7, 3),
    (1, 9, 2),
    (1, 9, 6),
    (1, 10, 0),
    (1, 10, 4),
    (1, 11, 0),
    (1, 11, 2),
    (2, 0, 1),
    (2, 0, 5),
    (2, 0, 6),
];

/// Returns whether `version` has a change. `since` contains the first release with it, or the first one
/// of each release line in ascending order.
///
/// # Panics
/// In debug builds, if a release is missing in [`CHANGES`].
pub fn has_change(version: &Version, since: &[Release]) -> bool {
    debug_assert!(
        since.iter().all(|release| CHANGES.contains(release)),
        "{since:?}"
    );
    let release = (version.major, version.minor, version.patch);
    let same_line = |change: &&Release| (change.0, change.1) == (release.0, release.1);
    let first = since.iter().find(same_line).or(since.last());
    first.is_some_and(|first| release >= *first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backported_rules_apply_from_the_release_of_each_line() {
        let since = &[(1, 1, 13), (1, 2, 7)];
        for (version, expected) in [
            ((1, 1, 12), false),
            ((1, 1, 13), true),
            ((1, 2, 6), false),
            ((1, 2, 7), true),
            ((1, 3, 0), true),
            ((2, 0, 5), true),
        ] {
            let version = Version::new(version.0, version.1, version.2);
            assert_eq!(has_change(&version, since), expected, "{version}");
        }
    }

    #[test]
    fn changes_are_sorted_and_no_newer_than_the_newest_release() {
        assert!(CHANGES.is_sorted());
        let newest = (NEWEST.major, NEWEST.minor, NEWEST.patch);
        assert!(CHANGES.iter().all(|change| *change <= newest));
    }
}
