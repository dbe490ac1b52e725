//! The exact cluster of a scenario.

use std::collections::BTreeMap;
use std::fmt;

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Target;
use serde::Serialize;

use super::{Action, ArgumentDependency, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::scenario::agents_per_region;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "cluster",
    topic: Topic::Structure,
    about: "as the first step: the exact size and the settings of the cluster, where `needs` is only a minimum. The \
            scenario is skipped on any other cluster",
    args: &[
        ArgumentSyntax::optional("servers", ArgumentType::Rate, "how many: 1, 3 or 5"),
        ArgumentSyntax::optional("clients", ArgumentType::Count, "how many"),
        ArgumentSyntax::optional(
            "set",
            ArgumentType::Texts,
            "settings of the agents, as for `--set`",
        ),
    ],
    choice: ArgumentDependency::AtLeastOne(&["servers", "clients", "set"]),
    example: r#"cluster {
  servers = 1
  set     = { "server.heartbeat_grace" = "5s" }
}"#,
    build: |statement| {
        Step::Cluster(ExactCluster {
            servers: statement.args.opt_size("servers"),
            clients: statement.args.opt_size("clients"),
            set: statement.args.opt_texts("set").unwrap_or_default(),
        })
    },
    ..StepSyntax::USUAL
};

/// The cluster that a scenario must run on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ExactCluster {
    /// The number of servers in each region.
    pub servers: Option<usize>,
    /// The number of clients in each region.
    pub clients: Option<usize>,
    /// Settings of the agents.
    pub set: BTreeMap<String, String>,
}

impl ExactCluster {
    /// Returns the first thing that a target does not have.
    pub(crate) fn missing_on(&self, target: &dyn Target) -> Option<String> {
        let size = [(Role::Server, self.servers), (Role::Client, self.clients)]
            .into_iter()
            .find_map(|(role, wanted)| {
                let wanted = wanted?;
                (agents_per_region(target, role) != wanted).then(|| format!("`--{role}s {wanted}`"))
            });
        let setting = self
            .set
            .iter()
            .find(|(key, value)| target.setting(key) != Some(value));
        size.or(
            setting.map(|(key, value)| UserOption::Set.with(format!("{key}={value}")).to_string())
        )
    }
}

impl fmt::Display for ExactCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("check the cluster's size and settings")
    }
}

impl Action for ExactCluster {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        match self.missing_on(context.target) {
            Some(what) => Err(StepError::Inconclusive {
                why: format!("the cluster was not started with {what}"),
            }),
            None => Ok("as the scenario says".to_owned()),
        }
    }
}
