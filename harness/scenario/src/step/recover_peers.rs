//! Recovers servers that cannot elect a leader, as Nomad's guide "Outage recovery" describes it: writes their
//! addresses to `peers.json`.

use std::fmt;

use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::readdress::while_stopped;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::Topic;
use crate::pick::agent_names;

const TIMELINE_NAME: &str = "recover peers";

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "recover_peers",
    topic: Topic::Servers,
    about: "writes `peers.json` for all servers, with their current addresses, and restarts them. Use it if \
            Raft has only their old addresses",
    example: "recover_peers {}",
    build: |_| Step::RecoverPeers(RecoverPeers),
    ..StepSyntax::USUAL
};

/// The step `recover_peers`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RecoverPeers;

impl fmt::Display for RecoverPeers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("write `peers.json` and restart the servers")
    }
}

impl Action for RecoverPeers {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let names = agent_names(&context.untouched(), Role::Server);
        let mut addresses = Vec::new();
        let write_peers = async {
            addresses = context.target.local()?.give_peers(&names).await?;
            Ok(())
        };
        while_stopped(context, &names, TIMELINE_NAME, write_peers).await?;
        Ok(format!(
            "`peers.json` has the addresses {}",
            addresses.join(", ")
        ))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Reconfigure]
    }
}
