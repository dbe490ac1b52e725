//! Recovers servers that cannot elect a leader, as Nomad's guide "Outage recovery" describes it: writes their
//! addresses to `peers.json`.

use rehearse_nomad::spec::Role;

use super::readdress::while_stopped;
use super::{Step, StepContext, StepError, StepSyntax};
use crate::pick::agent_names;

const TIMELINE_NAME: &str = "recover peers";

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "recover_peers",
    about: "writes `peers.json` for all servers, with their current addresses, and restarts them. Use it if \
            Raft has only their old addresses",
    example: "recover_peers {}",
    build: |_| Step::RecoverPeers,
    ..StepSyntax::USUAL
};

pub(super) async fn run(context: &StepContext<'_>) -> Result<String, StepError> {
    let names = agent_names(&context.untouched(), Role::Server);
    let mut addresses = Vec::new();
    let write_peers = async {
        addresses = context.target.give_peers(&names).await?;
        Ok(())
    };
    while_stopped(context, &names, TIMELINE_NAME, write_peers).await?;
    Ok(format!(
        "`peers.json` has the addresses {}",
        addresses.join(", ")
    ))
}
