//! Which parts of a configuration a local cluster tests.

use std::collections::BTreeSet;

use crate::verdict::BootFinding as _;

use rehearse_cluster::backend::Record;
use rehearse_nomad::finding::{Finding, Kind};
use rehearse_plan::aws::AwsCluster;
use serde::{Serialize, Serializer};

/// What a cluster that has come up shows about its configuration.
#[derive(Clone, Default, Serialize)]
#[non_exhaustive]
pub struct Coverage {
    /// How many agents have the user's configuration.
    pub own_agents: usize,
    /// Why it is not known to come up on AWS; `None` after a good boot.
    #[serde(serialize_with = "as_verdict")]
    pub problem: Option<Finding>,
    /// Whether agents got the servers' addresses in place of their own way to find them.
    pub is_join_replaced: bool,
    /// Whether the configuration has only clients.
    pub has_our_server: bool,
    /// The other errors of `lint` in the agents' files, one for each rule.
    pub advice: Vec<String>,
    pub tested: Vec<String>,
    #[serde(serialize_with = "as_texts")]
    pub not_tested: Vec<Finding>,
    /// What must be true on AWS, and was taken for granted here.
    #[serde(serialize_with = "as_texts")]
    pub assumed: Vec<Finding>,
    /// The keys that had other values in that boot.
    pub forced: BTreeSet<String>,
    #[serde(skip)]
    pub(crate) knows_all_rules: bool,
}

impl Coverage {
    /// Returns what the secured cluster alone shows. `usual` has the addresses of the machines that got the usual
    /// configuration of their role.
    pub(super) fn of(aws: &AwsCluster, usual: &[String]) -> Self {
        let machines = &aws.machines;
        let own_agents = machines
            .iter()
            .filter(|machine| {
                !usual.contains(&machine.address) && machine.address != super::our_server::ADDRESS
            })
            .count();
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
            tested: vec![tested],
            not_tested: vec![Kind::BootNotTested.with(not_tested)],
            knows_all_rules,
            ..Self::default()
        }
    }

    /// Adds what the agents' program leaves open.
    #[must_use]
    pub fn with_engine(mut self, record: &Record) -> Self {
        let gap = match &record.spec.adoption {
            _ if record.engine.simulated => "real Nomad",
            Some(adoption) if adoption.version.is_some() => "your version of Nomad",
            _ => return self,
        };
        self.not_tested.insert(0, Kind::BootNotTested.with(gap));
        self
    }

    /// Returns what the first line of the verdict must say about joining.
    #[must_use]
    pub fn replaced_join(&self) -> Option<&'static str> {
        if self.has_our_server {
            return Some(
                "with a server of ours, because you have only clients, so joining is not tested",
            );
        }
        self.is_join_replaced
            .then_some("the servers' addresses replace your join, which is not tested")
    }

    /// Returns why the boot is not enough for `--strict`.
    #[doc(hidden)]
    #[must_use]
    pub fn weakness(&self) -> Option<&'static str> {
        if self.own_agents == 0 {
            return Some("no agent has your configuration");
        }
        self.problem
            .is_some()
            .then_some("the cluster may not come up on AWS")
    }

    pub(crate) fn add(&mut self, is_tested: bool, what: &str) {
        if is_tested {
            self.tested.push(what.to_owned());
        } else {
            self.not_tested.push(Kind::BootNotTested.with(what));
        }
    }
}

fn as_verdict<S: Serializer>(problem: &Option<Finding>, to: S) -> Result<S::Ok, S::Error> {
    problem.as_ref().map(Finding::verdict).serialize(to)
}

fn as_texts<S: Serializer>(findings: &[Finding], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(findings.iter().map(|finding| &finding.text))
}
