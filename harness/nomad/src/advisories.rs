//! Lists releases of Nomad to avoid, with the reason and the release to use instead: bugs that break a
//! cluster, and known vulnerabilities. `lint`, upgrades, the page of a run and `--verbose` show
//! them, and the engine that downloads releases rejects a withdrawn one.
//!
//! Sources: Nomad's changelog and upgrade guide. The affected versions are from HashiCorp's CVE
//! records, because the changelog of 2.0.4 uses other CVE numbers.

use rehearse_jobspec::jobspec::releases::NEWEST;
use semver::Version;

/// Major, minor and patch.
type Triple = (u64, u64, u64);

/// The build metadata of Enterprise versions.
const ENTERPRISE: &str = "ent";

/// How serious a known problem of a Nomad release is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdvisoryKind {
    /// HashiCorp has withdrawn the release.
    Withdrawn,
    /// Servers lose state, crash or stop working.
    Broken,
    /// Another function does not work.
    Faulty,
    /// A vulnerability, with its CVE number.
    Cve(&'static str),
}

/// A problem in a range of releases.
#[derive(Debug)]
pub struct Advisory {
    /// How serious it is.
    pub kind: AdvisoryKind,
    /// What happens.
    pub what: &'static str,
    /// The first release with the problem.
    first: Triple,
    /// The first release without it, if one is known.
    fixed: Option<Triple>,
    /// The releases that fix it in older minor versions, which only continue as Enterprise builds.
    enterprise: &'static [Triple],
}

const fn fault(kind: AdvisoryKind, first: Triple, fixed: Triple, what: &'static str) -> Advisory {
    Advisory {
        kind,
        what,
        first,
        fixed: Some(fixed),
        enterprise: &[],
    }
}

const fn cve(
    number: &'static str,
    first: Triple,
    fixed: Triple,
    enterprise: &'static [Triple],
    what: &'static str,
) -> Advisory {
    Advisory {
        kind: AdvisoryKind::Cve(number),
        what,
        first,
        fixed: Some(fixed),
        enterprise,
    }
}

/// Seen on 1.11.3. The changelog does not mention it: the fix is in `nomad/plan_apply.go`. No source says that
/// an Enterprise build of 1.11 has it.
pub const CRASH_ON_PURGE: Advisory = fault(
    AdvisoryKind::Broken,
    (1, 11, 2),
    (2, 0, 0),
    "purging a job while it is being scheduled can crash the leader",
);

/// Seen on 1.9.7. The executor sets its `oom_score_adj` to 0, and calls a nil function if that fails (Nomad's pull
/// request 26401).
pub const CRASH_ON_OOM_SCORE: Advisory = fault(
    AdvisoryKind::Faulty,
    (1, 9, 2),
    (1, 10, 4),
    "a client that is not root starts no `raw_exec` task if it may not reset `oom_score_adj`, as in a desktop session",
);

/// Seen on 2.1.1. The servers set the job's field `Placed` (Nomad's pull request 28643), and `SpecChanged` takes that for a
/// change. The changelog does not mention it.
pub const BATCH_JOB_RUNS_AGAIN: Advisory = Advisory {
    kind: AdvisoryKind::Faulty,
    what: "a finished batch job runs again when it is submitted again unchanged",
    first: (2, 1, 0),
    fixed: None,
    enterprise: &[],
};

/// All known problems. Vulnerabilities are ordered by severity, the worst first.
const ADVISORIES: &[Advisory] = &[
    fault(
        AdvisoryKind::Broken,
        (1, 2, 0),
        (1, 2, 2),
        "a system job with a constraint on the node class crashes the servers",
    ),
    fault(
        AdvisoryKind::Broken,
        (1, 4, 0),
        (1, 4, 1),
        "servers older than 1.4 crash during the upgrade when a server with 1.4.0 becomes the leader",
    ),
    fault(
        AdvisoryKind::Faulty,
        (1, 5, 4),
        (1, 5, 5),
        "jobs that are older than the upgrade lose the logs of rescheduled allocations",
    ),
    fault(
        AdvisoryKind::Broken,
        (1, 7, 0),
        (1, 7, 1),
        "keys are not copied to the other servers, and workload identities are rejected after a change of leader",
    ),
    fault(
        AdvisoryKind::Broken,
        (1, 7, 0),
        (1, 7, 2),
        "the scheduler crashes on nodes without reservable CPU cores",
    ),
    fault(
        AdvisoryKind::Withdrawn,
        (1, 9, 2),
        (1, 9, 3),
        "servers can lose the cluster's whole state when they are upgraded to it",
    ),
    CRASH_ON_OOM_SCORE,
    fault(
        AdvisoryKind::Broken,
        (1, 11, 0),
        (1, 11, 2),
        "deploying a system job can crash the leader",
    ),
    CRASH_ON_PURGE,
    fault(
        AdvisoryKind::Faulty,
        (2, 0, 1),
        (2, 0, 2),
        "requests for the node pool `all` are rejected, and the UI's pages for clients and topology do not open",
    ),
    BATCH_JOB_RUNS_AGAIN,
    // The records of the next two say that Enterprise 2.1.0 is fixed, but the fixes are in the notes of 2.1.1.
    cve(
        "CVE-2026-119168",
        (1, 1, 0),
        (2, 1, 1),
        &[(1, 10, 18), (1, 11, 12)],
        "a task can reach files of its host through a link when its data is migrated",
    ),
    cve(
        "CVE-2026-107347",
        (1, 1, 0),
        (2, 1, 1),
        &[(1, 10, 18), (1, 11, 12)],
        "a task can write files of its host through a link in place of its payload or a log",
    ),
    cve(
        "CVE-2026-14891",
        (1, 1, 0),
        (2, 0, 4),
        &[(1, 10, 14), (1, 11, 8)],
        "a Docker task can mount any directory of its host",
    ),
    cve(
        "CVE-2026-7474",
        (1, 10, 0),
        (2, 0, 1),
        &[(1, 10, 11), (1, 11, 5)],
        "users who may create host volumes can run any program of a client",
    ),
    cve(
        "CVE-2026-6959",
        (1, 1, 0),
        (2, 0, 1),
        &[(1, 10, 11), (1, 11, 5)],
        "a task can read and write files of its host through its log",
    ),
    cve(
        "CVE-2026-14373",
        (1, 1, 0),
        (2, 0, 4),
        &[(1, 10, 14), (1, 11, 8)],
        "a Docker task can join the host's namespaces without `allow_privileged`",
    ),
    cve(
        "CVE-2026-14896",
        (1, 10, 0),
        (2, 0, 4),
        &[(1, 10, 14), (1, 11, 8)],
        "host volumes of another namespace can be deleted",
    ),
    cve(
        "CVE-2026-102260",
        (1, 1, 0),
        (2, 1, 1),
        &[(1, 10, 18), (1, 11, 12)],
        "IDs, host volumes and scaling policies of other namespaces can be read",
    ),
    cve(
        "CVE-2025-4922",
        (1, 4, 0),
        (1, 10, 2),
        &[(1, 8, 14), (1, 9, 10)],
        "a job gets the policies of jobs whose name begins like its own",
    ),
    cve(
        "CVE-2024-12678",
        (1, 4, 0),
        (1, 9, 4),
        &[(1, 7, 16), (1, 8, 8)],
        "users who may read allocations can take the identity of their tasks",
    ),
    cve(
        "CVE-2025-1296",
        (1, 1, 0),
        (1, 9, 7),
        &[(1, 7, 19), (1, 8, 11)],
        "audit logs contain tokens and client secrets",
    ),
    cve(
        "CVE-2025-0937",
        (1, 1, 0),
        (1, 9, 6),
        &[(1, 7, 18), (1, 8, 10)],
        "the event stream shows events of other namespaces",
    ),
    cve(
        "CVE-2024-10975",
        (1, 3, 0),
        (1, 9, 2),
        &[(1, 7, 15), (1, 8, 7)],
        "CSI volumes can be created in another namespace",
    ),
];

impl Advisory {
    /// Returns what happens, with the CVE number of a vulnerability.
    pub fn named(&self) -> String {
        match self.kind {
            AdvisoryKind::Cve(number) => format!("{} ({number})", self.what),
            _ => self.what.to_owned(),
        }
    }

    /// Returns the first release with the problem.
    pub const fn since(&self) -> Version {
        let (major, minor, patch) = self.first;
        Version::new(major, minor, patch)
    }

    /// Returns whether a release has the problem.
    pub fn affects(&self, version: &Version) -> bool {
        let this = (version.major, version.minor, version.patch);
        let is_fixed_in_line = |&(major, minor, patch): &Triple| {
            (major, minor) == (version.major, version.minor) && patch <= version.patch
        };
        this >= self.first
            && self.fixed.is_none_or(|fixed| this < fixed)
            && !(is_enterprise(version) && self.enterprise.iter().any(is_fixed_in_line))
    }

    /// Returns the first release after `version` without the problem; `None` if `version` does not have
    /// it, or no fix is known.
    pub fn fixed_after(&self, version: &Version) -> Option<Version> {
        let fixed = self.fixed.filter(|_| self.affects(version))?;
        if !is_enterprise(version) {
            return Some(release(fixed, false));
        }
        let this = (version.major, version.minor, version.patch);
        let mut later = self.enterprise.iter().filter(|fixed| **fixed > this);
        Some(release(*later.next().unwrap_or(&fixed), true))
    }
}

fn release((major, minor, patch): Triple, enterprise: bool) -> Version {
    let mut version = Version::new(major, minor, patch);
    if enterprise {
        version.build = ENTERPRISE.parse().expect("it is valid build metadata");
    }
    version
}

/// Returns whether a version is an Enterprise build (`1.8.3+ent`, `1.8.3+ent.hsm`).
pub fn is_enterprise(version: &Version) -> bool {
    version.build.as_str().split('.').next() == Some(ENTERPRISE)
}

/// Returns all problems of a release.
pub fn all_of(version: &Version) -> impl Iterator<Item = &'static Advisory> {
    ADVISORIES
        .iter()
        .filter(|advisory| advisory.affects(version))
}

/// Returns the problems of a release that a later one fixes, and whose kind is accepted by `of`.
pub fn of(version: &Version, of: impl Fn(AdvisoryKind) -> bool) -> Vec<&'static Advisory> {
    let known = ADVISORIES.iter().filter(|advisory| of(advisory.kind));
    let known = known.filter(|advisory| advisory.fixed_after(version).is_some());
    known.collect()
}

/// Returns the first later release without any problem of these kinds.
pub fn instead_of(version: &Version, of: impl Fn(AdvisoryKind) -> bool) -> Version {
    let mut instead = version.clone();
    // This ends, because each step leads to a later release.
    loop {
        let known = ADVISORIES.iter().filter(|advisory| of(advisory.kind));
        match known
            .filter_map(|advisory| advisory.fixed_after(&instead))
            .max()
        {
            Some(later) => instead = later,
            None => return instead,
        }
    }
}

/// Returns whether it is a vulnerability.
pub(crate) fn is_cve(kind: AdvisoryKind) -> bool {
    matches!(kind, AdvisoryKind::Cve(_))
}

/// Returns the beginning of a note if a version is newer than all known ones. The caller adds what follows from it.
pub fn newer_than_known(version: &Version) -> Option<String> {
    let is_newer = version.cmp_precedence(&NEWEST).is_gt();
    is_newer.then(|| {
        format!("Nomad {version} is newer than {NEWEST}, the newest version that rehearse knows")
    })
}

/// Returns reasons to take a later release: one sentence about its bugs and one about its vulnerabilities, if it
/// has any. For a release that is newer than all known ones, it says that they are unknown.
pub fn cautions(version: &Version) -> Vec<String> {
    let unknown = newer_than_known(version)
        .map(|newer| format!("{newer}: its changes and its bugs are unknown"));
    let mut cautions = Vec::from_iter(unknown);
    let faults = of(version, |kind| !is_cve(kind));
    if !faults.is_empty() {
        let what: Vec<&str> = faults.iter().map(|advisory| advisory.what).collect();
        let (what, instead) = (what.join("; "), instead_of(version, |kind| !is_cve(kind)));
        cautions.push(format!(
            "avoid Nomad {version}: {what} (fixed in {instead})"
        ));
    }
    if let [worst, others @ ..] = &of(version, is_cve)[..] {
        let more = match others.len() {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let (worst, instead) = (worst.named(), instead_of(version, is_cve));
        cautions.push(format!(
            "Nomad {version} has known vulnerabilities, fixed in {instead}: {worst}{more}"
        ));
    }
    cautions
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> Version {
        text.parse().unwrap()
    }

    #[test]
    fn releases_that_break_a_cluster_are_reported_with_the_reason_and_a_replacement() {
        for (bad, reason, fixed) in [
            ("1.2.1", "crashes the servers", "1.2.2"),
            ("1.4.0", "crash during the upgrade", "1.4.1"),
            ("1.7.0", "keys are not copied", "1.7.2"),
            ("1.9.2", "lose the cluster's whole state", "1.10.4"),
            ("1.10.3", "starts no `raw_exec` task", "1.10.4"),
            // 1.11.2 fixes this crash, but has the next one.
            ("1.11.0", "deploying a system job", "2.0.0"),
            ("1.11.1", "deploying a system job", "2.0.0"),
            ("1.11.2", "purging a job", "2.0.0"),
            ("1.11.3", "purging a job", "2.0.0"),
            ("2.0.1", "node pool `all`", "2.0.2"),
        ] {
            let warning = &cautions(&version(bad))[0];
            assert!(
                warning.starts_with(&format!("avoid Nomad {bad}: ")),
                "{warning}"
            );
            assert!(warning.contains(reason), "{warning}");
            assert!(
                warning.ends_with(&format!("(fixed in {fixed})")),
                "{warning}"
            );
            let remaining = of(&version(fixed), |kind| !is_cve(kind));
            assert!(remaining.is_empty(), "{fixed}: {remaining:?}");
        }
    }

    #[test]
    fn a_vulnerability_is_fixed_separately_in_each_minor_version() {
        let has = |text: &str, number| {
            let found = of(&version(text), |kind| kind == AdvisoryKind::Cve(number));
            !found.is_empty()
        };
        for (number, affected, free) in [
            ("CVE-2026-14891", "1.11.8", "1.11.8+ent"),
            ("CVE-2026-14891", "1.8.21+ent", "1.10.14+ent"),
            ("CVE-2026-14891", "2.0.3", "2.0.4"),
            ("CVE-2026-7474", "1.11.4+ent", "1.11.5+ent"),
            ("CVE-2026-7474", "1.10.0", "1.9.7"),
            ("CVE-2025-4922", "1.9.9+ent", "1.9.10+ent"),
            ("CVE-2025-4922", "1.10.1+ent", "1.10.2+ent"),
            ("CVE-2024-10975", "1.8.4", "1.8.7+ent"),
        ] {
            assert!(has(affected, number), "{number}: {affected}");
            assert!(!has(free, number), "{number}: {free}");
        }
    }

    #[test]
    fn the_recommended_release_has_no_known_vulnerability() {
        for (affected, instead) in [
            ("1.1.0", "2.1.1"),
            ("1.11.3", "2.1.1"),
            ("1.8.21+ent", "1.10.18+ent"),
            ("1.11.5+ent", "1.11.12+ent"),
            ("2.0.5", "2.1.1"),
            ("2.1.0", "2.1.1"),
            ("2.1.1", "2.1.1"),
        ] {
            let found = instead_of(&version(affected), is_cve);
            assert_eq!(found, version(instead), "{affected}");
        }
        assert!(cautions(&version("2.1.1")).is_empty());
        let warnings = cautions(&version("2.0.3"));
        assert_eq!(
            warnings,
            [
                "Nomad 2.0.3 has known vulnerabilities, fixed in 2.1.1: a task can reach files of its \
                 host through a link when its data is migrated (CVE-2026-119168) and 5 more"
            ]
        );
    }

    #[test]
    fn a_release_after_all_known_ones_is_not_called_safe() {
        for newer in ["2.1.2", "2.2.0-beta.1", "3.0.0+ent"] {
            let expected = format!(
                "Nomad {newer} is newer than 2.1.1, the newest version that rehearse knows: its changes and its bugs are unknown"
            );
            assert_eq!(cautions(&version(newer)), [expected]);
        }
        assert_eq!(cautions(&version("2.1.1+ent")), [""; 0]);
    }
}
