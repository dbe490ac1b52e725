//! Finds mistakes in a cluster's configuration before the cluster is created. Each file here contains a
//! table of rules. A rule uses the parsed configuration (`aws::AwsCluster`), never AWS itself. Unknown
//! parts are not checked, which `agent-configuration-unseen`, `api-exposure-unknown`,
//! `variable-without-value` and `not-evaluated` report. `needed.rs` lists the arguments that rules read.
//!
//! A comment `# rehearse:ignore RULE reason` in the same line or the one above suppresses a finding.

mod access;
mod agent;
mod change;
mod commands;
mod exposure;
mod firewall;
mod format;
mod image;
mod jobs;
mod joining;
mod key_files;
mod keys;
mod needed;
mod network;
mod obstacles;
mod script;
mod secrets;
mod subject;
mod topology;
mod transport;
mod unknown;
mod values;
mod versions;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::Path;

use rehearse_hcl::source::Site;
use rehearse_terraform::TerraformConfiguration;
use serde::Serialize;

use self::subject::Subject;
use crate::aws::AwsCluster;

pub use self::format::{folded, sarif, text};
pub use self::obstacles::{JoinObstacle, JoinObstacleKind, obstacles};

/// How serious a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LintSeverity {
    /// The cluster is insecure, or will not work.
    Error,
    /// It works until something happens.
    Warning,
    /// Good to know, or something that could not be checked.
    Note,
}

/// How a finding affects the cluster, the worst first. Findings are reported in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LintImpact {
    /// Anybody on the internet controls the cluster.
    Exposed,
    /// Machines are not created, or agents do not start or do not find each other.
    Start,
    /// The cluster runs, but jobs do not.
    Jobs,
    /// It works until something happens or changes.
    Later,
    /// Others can access it.
    Open,
    /// It was not checked.
    Unjudged,
}

pub struct Rule {
    /// Its name, which findings and `rehearse:ignore` use.
    pub id: &'static str,
    /// How serious it is.
    pub severity: LintSeverity,
    /// How it affects the cluster.
    pub effect: LintImpact,
    /// Why it matters.
    pub why: &'static str,
    /// How to fix it.
    pub mend: &'static str,
    check: fn(&Subject<'_>) -> Vec<Hit>,
}

impl std::fmt::Debug for Rule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Rule")
            .field("id", &self.id)
            .field("severity", &self.severity)
            .finish_non_exhaustive()
    }
}

/// A violation that a rule found.
struct Hit {
    site: Site,
    message: String,
    /// The addresses of the machines that have it.
    machines: Vec<String>,
}

impl Hit {
    fn new(site: &Site, message: impl Into<String>) -> Self {
        Self {
            site: site.clone(),
            message: message.into(),
            machines: Vec::new(),
        }
    }
}

/// A finding of `rehearse lint`, with its place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LintFinding {
    /// The rule's name.
    pub rule: &'static str,
    /// How serious it is.
    pub severity: LintSeverity,
    /// How it affects the cluster.
    pub effect: LintImpact,
    /// The place.
    pub site: Site,
    /// The place in a file. For a value from an option or the environment, this is the declaration of the variable.
    #[serde(skip)]
    pub in_file: Option<Site>,
    pub message: String,
    /// Why it matters.
    pub why: &'static str,
    /// How to fix it.
    pub mend: &'static str,
}

impl LintFinding {
    /// Returns whether it is certain that the cluster or a job would not work.
    pub fn is_broken(&self) -> bool {
        self.severity == LintSeverity::Error
            && matches!(self.effect, LintImpact::Start | LintImpact::Jobs)
    }

    /// Returns whether nobody would want such a cluster: it is exposed or broken. The other findings are advice.
    pub fn is_grave(&self) -> bool {
        self.effect == LintImpact::Exposed || self.is_broken()
    }

    /// Returns whether it reports a module that is not downloaded. That may contain the whole cluster.
    pub fn is_missing_module(&self) -> bool {
        self.rule == unknown::NOT_DOWNLOADED
    }

    /// Returns whether it reports that the settings of agents were not seen.
    pub fn is_unseen_agent(&self) -> bool {
        self.rule == transport::UNSEEN
    }

    /// Returns whether it reports an API without ACLs that the internet may reach.
    pub fn is_unknown_exposure(&self) -> bool {
        self.rule == exposure::UNKNOWN
    }

    /// Returns whether it reports a variable without a value that a rule needs.
    pub fn is_missing_variable(&self) -> bool {
        self.rule == unknown::WITHOUT_VALUE
    }
}

/// All rules, with a table for each topic.
const RULE_TABLES: &[&[Rule]] = &[
    exposure::RULES,
    secrets::RULES,
    transport::RULES,
    access::RULES,
    firewall::RULES,
    network::RULES,
    joining::RULES,
    agent::RULES,
    topology::RULES,
    change::RULES,
    script::RULES,
    image::RULES,
    versions::RULES,
    keys::RULES,
    values::RULES,
    jobs::RULES,
    unknown::RULES,
];

pub fn rules() -> impl Iterator<Item = &'static Rule> {
    RULE_TABLES.iter().flat_map(|family| family.iter())
}

/// Returns Nomad's version according to the configuration, and where it is set.
pub fn nomad_version(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Option<(semver::Version, Site)> {
    let found = Subject::new(configuration, cluster, &[]).version?;
    Some((found.version, found.site))
}

/// Returns the names of the variables that have no value, and that a rule needs.
pub fn missing_variables(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> BTreeSet<String> {
    needed::missing_variables(&Subject::new(configuration, cluster, &[]))
}

/// Checks a configuration, and the jobs for its cluster, with all rules. Findings are sorted by their
/// effect, then by file and line.
pub fn check(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    jobs: &[crate::job_check::JobFileToCheck],
) -> Vec<LintFinding> {
    let whole = Subject::new(configuration, cluster, jobs);
    let separate = cluster.separate_clusters();
    // The rules themselves tell regions apart.
    if separate.is_empty() || whole.clusters().len() > 1 {
        return apply(rules(), &[whole]);
    }
    let mut subjects = Vec::from_iter(
        separate
            .iter()
            .map(|own| Subject::new(configuration, own, &[])),
    );
    // A job may be meant for any of them.
    subjects[0].jobs = whole.jobs;
    apply(rules(), &subjects)
}

/// Checks only whether the version of Nomad that a configuration installs is known, and has the agents' keys.
pub fn check_version(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Vec<LintFinding> {
    let wanted = [versions::NEWER_THAN_KNOWN, keys::OF_ANOTHER_VERSION];
    let rules = rules().filter(|rule| wanted.contains(&rule.id));
    apply(rules, &[Subject::new(configuration, cluster, &[])])
}

fn apply(rules: impl Iterator<Item = &'static Rule>, subjects: &[Subject<'_>]) -> Vec<LintFinding> {
    let mut files = BTreeMap::new();
    let mut findings: Vec<LintFinding> = Vec::new();
    let mut seen = HashSet::new();
    for rule in rules {
        let mut hits = Vec::from_iter(subjects.iter().flat_map(rule.check));
        hits.retain(|hit| {
            let file = &hit.site.file;
            let lines = files.entry(file.clone()).or_insert_with(|| lines_of(file));
            !is_suppressed(lines, hit.site.line, rule.id)
                && seen.insert((rule.id, hit.site.clone(), hit.message.clone()))
        });
        for hit in hits {
            findings.push(LintFinding {
                rule: rule.id,
                severity: rule.severity,
                effect: rule.effect,
                in_file: in_file(subjects[0].configuration, &hit.site),
                site: hit.site,
                message: hit.message,
                why: rule.why,
                mend: rule.mend,
            });
        }
    }
    findings.sort_by_key(|finding| {
        (
            finding.effect,
            finding.severity,
            finding.site.clone(),
            finding.rule,
        )
    });
    findings
}

/// Returns the place of a finding in a file. For an option, this is the declaration of the variable that it sets.
fn in_file(configuration: &TerraformConfiguration, site: &Site) -> Option<Site> {
    if site.line > 0 {
        return Some(site.clone());
    }
    let mut variables = configuration.variables.values();
    let variable = variables.find(|variable| variable.site == *site);
    variable.map(|variable| variable.declared.clone())
}

/// Returns whether a line, or the one above it, has a comment `rehearse:ignore` for a rule.
fn is_suppressed(lines: &[String], line: usize, rule: &str) -> bool {
    let near = lines.iter().take(line.max(1)).skip(line.saturating_sub(2));
    near.filter_map(|line| line.split_once("rehearse:ignore"))
        .any(|(_, rest)| rest.split_whitespace().next() == Some(rule))
}

fn lines_of(file: &Path) -> Vec<String> {
    rehearse_hcl::encoding::read_text(file)
        .map(|text| text.lines().map(str::to_owned).collect())
        .unwrap_or_default()
}
