//! Servers that have all lost their data no longer know our token. This gives it to them again, so that later steps see
//! the cluster, and not only its refusals.

use std::time::Duration;

use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::{AgentName, Role};

use super::{Step, StepContext, StepError};
use crate::pick::agent_names;

/// The servers must first find each other, and elect a leader.
const WITHIN: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(200);

impl Step {
    pub(crate) fn bootstraps(&self) -> bool {
        match self {
            Self::Call(call) => call.path.starts_with("/v1/acl/bootstrap"),
            step => matches!(step, Self::Restore(_)),
        }
    }
}

/// Bootstraps the ACLs if these agents, which have just started without data, include all servers.
pub(super) async fn if_all_are_empty(
    context: &StepContext<'_>,
    empty: &[AgentName],
) -> Result<(), StepError> {
    // Other regions copy their tokens from the first.
    let agents = context.in_first_region().agents;
    let agents = agents.without(&context.ledger.removed());
    let servers = agent_names(&agents, Role::Server);
    if context.bootstraps_itself || !servers.iter().all(|server| empty.contains(server)) {
        return Ok(());
    }
    let Some(server) = agents.servers().next() else {
        return Ok(());
    };
    context.record_permanent_change(
        "all servers lost their data, and their ACLs were bootstrapped again",
    );
    let secret = server.api.token().map(|token| token.secret());
    let what = "bootstrapping the ACLs again";
    let waited = context.wait(context.allowed(WITHIN), INTERVAL, what, || async {
        match server.api.without_token().acl_bootstrap(secret).await {
            Ok(made) if Some(made.secret_id.secret()) == secret => PollOutcome::Done(()),
            Ok(_) => PollOutcome::Never("Nomad before 1.3.2 cannot get the same token".to_owned()),
            // ACLs are off, or the answer to an earlier attempt was lost.
            Err(error) if error.status() == Some(400) => PollOutcome::Done(()),
            Err(error) => PollOutcome::Silent(error.to_string()),
        }
    });
    context
        .unless_cut(async { waited.await.map_err(StepError::inconclusive) })
        .await
}
