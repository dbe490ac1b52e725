//! Which parts of a configuration a local cluster tests.

use std::collections::BTreeSet;

use rehearse_cluster::local::ClusterRecord;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_plan::aws::AwsCluster;
use serde::{Serialize, Serializer};

/// What a cluster that has come up shows about its Terraform configuration, and what stays untested.
#[derive(Clone, Default, Serialize)]
#[non_exhaustive]
pub struct ConfigurationCoverage {
    /// How many agents have the user's configuration.
    pub own_agents: usize,
    /// Why it is not known to come up on AWS. The cluster is then not used.
    #[serde(skip)]
    pub problem: Option<RunFinding>,
    /// Whether agents got the servers' addresses in place of their own way to find them.
    pub is_join_replaced: bool,
    /// The other errors of `lint` in the agents' files, one for each rule.
    pub advice: Vec<String>,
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
    #[serde(skip)]
    pub(crate) knows_all_rules: bool,
}

impl ConfigurationCoverage {
    /// Returns what is known before the agents start.
    pub(super) fn of(aws: &AwsCluster) -> Self {
        let machines = &aws.machines;
        Self {
            own_agents: machines.len(),
            knows_all_rules: machines.iter().all(|machine| aws.knows_rules_of(machine)),
            ..Self::default()
        }
    }

    /// Adds the errors of `lint` that the boot does not show. With one, the cluster is not called ready.
    pub(super) fn add_guesses_of_lint(&mut self, guesses: Vec<RunFinding>) {
        if guesses.is_empty() {
            return;
        }
        self.add_unproven("what `rehearse lint` finds", None);
        for guess in guesses {
            self.assumed
                .push(guess.after("it comes up on AWS, although `rehearse lint` finds: "));
        }
    }

    /// Adds what the agents' program leaves open.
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

    /// Removes secrets from its texts.
    pub fn hide(&mut self, secrets: &RunSecrets) {
        let findings = self.not_tested.iter_mut().chain(&mut self.assumed);
        let findings = findings.chain(&mut self.problem);
        let texts = findings.map(|finding| &mut finding.text);
        for text in texts.chain(&mut self.advice).chain(&mut self.tested) {
            secrets.hide(text);
        }
    }

    /// Returns why the cluster is not called ready, as the end of the sentence "it has started, but ...".
    pub fn why_not_ready(&self) -> Option<String> {
        Some(match self.unproven.split_last()? {
            (only, []) => format!("the boot did not test {only}"),
            (last, others) => format!("the boot did not test {} or {last}", others.join(", ")),
        })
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

fn as_texts<S: Serializer>(findings: &[RunFinding], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(findings.iter().map(|finding| &finding.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_names_everything_that_the_start_needs_and_lacks() {
        let mut coverage = ConfigurationCoverage::default();
        coverage.add(false, "Vault");
        assert_eq!(coverage.why_not_ready(), None);
        for what in ["joining", "your certificates", "your image"] {
            coverage.add_unproven(what, Some("a reason"));
        }
        let unproven = "the boot did not test joining, your certificates or your image";
        assert_eq!(coverage.why_not_ready().unwrap(), unproven);
    }
}
