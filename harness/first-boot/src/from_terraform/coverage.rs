//! Which parts of a configuration a local cluster tests.

use std::collections::BTreeSet;

use rehearse_cluster::local::ClusterRecord;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_plan::aws::AwsCluster;
use serde::{Serialize, Serializer};

use crate::verdict::BootFinding as _;

/// What a cluster that has come up shows about its Terraform configuration, and what stays untested.
#[derive(Clone, Default, Serialize)]
#[non_exhaustive]
pub struct ConfigurationCoverage {
    /// How many agents have the user's configuration.
    pub own_agents: usize,
    /// Why it is not known to come up on AWS; `None` after a good boot.
    #[serde(serialize_with = "as_verdict")]
    pub problem: Option<RunFinding>,
    /// Whether agents got the servers' addresses in place of their own way to find them.
    pub is_join_replaced: bool,
    /// Whether the configuration has only clients.
    pub has_our_server: bool,
    /// The other errors of `lint` in the agents' files, one for each rule.
    pub advice: Vec<String>,
    /// Parts that fail, although the agents come up.
    #[serde(serialize_with = "as_texts")]
    pub flaws: Vec<RunFinding>,
    pub tested: Vec<String>,
    /// The short names of what is not tested, and is needed for the start or the join.
    pub unproven: Vec<String>,
    #[serde(serialize_with = "as_texts")]
    pub not_tested: Vec<RunFinding>,
    /// What must be true on AWS, and was taken for granted here.
    #[serde(serialize_with = "as_texts")]
    pub assumed: Vec<RunFinding>,
    /// The keys that had other values in that boot.
    pub forced: BTreeSet<String>,
    /// The agents whose configuration is made up.
    #[serde(skip)]
    pub made_up_agents: Vec<String>,
    #[serde(skip)]
    pub(crate) knows_all_rules: bool,
}

impl ConfigurationCoverage {
    /// Returns what the secured cluster alone shows. `usual` has the addresses of the machines that got the usual
    /// configuration of their role.
    pub(super) fn of(aws: &AwsCluster, usual: &[String]) -> Self {
        let machines = &aws.machines;
        let made_up = machines.iter().filter(|machine| {
            usual.contains(&machine.address) || machine.address == super::our_server::ADDRESS
        });
        let made_up_agents = Vec::from_iter(made_up.map(|machine| machine.name.to_string()));
        let own_agents = machines.len() - made_up_agents.len();
        let (tested, not_tested) = match own_agents {
            0 => (
                "nothing of your agents".to_owned(),
                "your configuration: no agent has it",
            ),
            _ => (
                format!(
                    "the settings of {own_agents} of {} agents, except those above",
                    machines.len()
                ),
                "whether the machines start Nomad and join; your TLS, ACLs and gossip key",
            ),
        };
        let knows_all_rules = machines.iter().all(|machine| aws.knows_rules_of(machine));
        Self {
            own_agents,
            made_up_agents,
            tested: vec![tested],
            not_tested: vec![RunFindingKind::BootNotTested.with(not_tested)],
            knows_all_rules,
            ..Self::default()
        }
    }

    /// Adds what the agents' program leaves open.
    #[must_use]
    pub fn with_engine(mut self, record: &ClusterRecord) -> Self {
        let gap = match &record.spec.adoption {
            _ if record.engine.simulated => "real Nomad",
            Some(adoption) if adoption.version.is_some() => "your version of Nomad",
            _ => return self,
        };
        self.not_tested
            .insert(0, RunFindingKind::BootNotTested.with(gap));
        self
    }

    /// Returns why the cluster is not called ready, as the end of the sentence "it has started, but ...".
    #[must_use]
    pub fn why_not_ready(&self) -> Option<String> {
        if self.own_agents == 0 {
            return Some("without your configuration".to_owned());
        }
        if self.problem.is_some() {
            return Some("may not come up on AWS".to_owned());
        }
        let mut reasons = Vec::new();
        if !self.flaws.is_empty() {
            reasons.push("a part of it fails".to_owned());
        }
        match self.unproven.split_last() {
            None => {}
            Some((only, [])) => reasons.push(format!("the boot did not test {only}")),
            Some((last, others)) => reasons.push(format!(
                "the boot did not test {} or {last}",
                others.join(", ")
            )),
        }
        (!reasons.is_empty()).then(|| reasons.join(", and "))
    }

    /// Returns why the boot is not enough for `--strict`.
    #[doc(hidden)]
    #[must_use]
    pub fn weakness(&self) -> Option<&'static str> {
        if self.own_agents == 0 {
            return Some("no agent has your configuration");
        }
        if self.problem.is_some() {
            return Some("the cluster may not come up on AWS");
        }
        (!self.flaws.is_empty()).then_some("a part of the cluster fails")
    }

    /// Adds something that is not tested, and on which the start or the join depends.
    pub(crate) fn add_unproven(&mut self, what: &str, details: Option<&str>) {
        self.unproven.push(what.to_owned());
        match details {
            Some(details) => self.add(false, &format!("{what} ({details})")),
            None => self.add(false, what),
        }
    }

    pub(crate) fn add(&mut self, is_tested: bool, what: &str) {
        if is_tested {
            self.tested.push(what.to_owned());
        } else {
            self.not_tested
                .push(RunFindingKind::BootNotTested.with(what));
        }
    }
}

fn as_verdict<S: Serializer>(problem: &Option<RunFinding>, to: S) -> Result<S::Ok, S::Error> {
    problem.as_ref().map(RunFinding::verdict).serialize(to)
}

fn as_texts<S: Serializer>(findings: &[RunFinding], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(findings.iter().map(|finding| &finding.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_names_everything_that_the_start_needs_and_lacks() {
        let mut coverage = ConfigurationCoverage {
            own_agents: 1,
            ..ConfigurationCoverage::default()
        };
        coverage.add(false, "Vault");
        assert_eq!(coverage.why_not_ready(), None);
        for what in ["joining", "your certificates", "your image"] {
            coverage.add_unproven(what, Some("a reason"));
        }
        let unproven = "the boot did not test joining, your certificates or your image";
        assert_eq!(coverage.why_not_ready().unwrap(), unproven);
        assert_eq!(coverage.weakness(), None);
        coverage.flaws.push(RunFindingKind::Warning.with("a part"));
        let both = format!("a part of it fails, and {unproven}");
        assert_eq!(coverage.why_not_ready().unwrap(), both);
        assert!(coverage.weakness().is_some());
    }
}
