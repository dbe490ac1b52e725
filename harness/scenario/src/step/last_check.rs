//! The check before "passed". A step may end before the agent that it has started fails, so after the last one, each agent
//! that should be running must answer, and each such server must have applied its log.

use std::time::Duration;

use futures::future::{join_all, try_join_all};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;

use super::agreement::{self, Comparison, INTERVAL, RaftState};
use super::{StepContext, StepError};

/// How long agents may need after a start. This includes an election.
const WITHIN: Duration = Duration::from_secs(60);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);

/// Finds the agents whose API this machine does not reach, e.g. because of a firewall. It comes before the first step.
pub(crate) async fn prepare(context: &StepContext<'_>) {
    let agents = context.everywhere();
    let silent = agents.all().iter().map(|agent| async move {
        let is_silent = match answers(&api(context, agent)).await {
            Ok(()) => false,
            // A local agent is only slow.
            Err(ApiError::TimedOut { .. }) => context.target.is_live(),
            Err(_) => true,
        };
        is_silent.then(|| agent.info.name.clone())
    });
    let silent = join_all(silent).await.into_iter().flatten().collect();
    context.lock().out_of_reach = silent;
}

/// Checks a run whose steps have all passed.
pub(crate) async fn run(context: &StepContext<'_>) -> Result<(), StepError> {
    let agents = working(context);
    let check = async {
        try_join_all(agents.all().iter().map(|agent| wait_for(context, agent))).await?;
        for region in agents.by_region() {
            compare_servers(context, &region).await?;
        }
        Ok(())
    };
    context.unless_cut(check).await
}

/// Returns how the servers disagree, which may be why a step has waited in vain.
pub(crate) async fn disagreement(context: &StepContext<'_>) -> Option<String> {
    for region in working(context).by_region() {
        let compared = async { Ok(agreement::compare_now(context, &region).await) };
        if let Err(difference) = context.unless_cut(compared).await.ok()? {
            return Some(difference.to_string());
        }
    }
    None
}

/// Returns the agents that have no active fault, and can be asked.
fn working(context: &StepContext<'_>) -> AgentDirectory {
    let left_out = &context.ledger.touched() | &context.lock().out_of_reach;
    context.everywhere().without(&left_out)
}

fn api(context: &StepContext<'_>, agent: &AgentWithApi) -> Api {
    agent.api.stale().timeout(context.allowed(ANSWER_WITHIN))
}

/// Any answer counts, also a refusal of our token or certificate.
fn is_answer(error: &ApiError) -> bool {
    error.status().is_some() || error.is_tls_refusal() || error.certificate_problem().is_some()
}

async fn answers(api: &Api) -> Result<(), ApiError> {
    // It may not reach the other agents, and every real path asks them.
    match api.get_value("none", &Query::default()).await {
        Err(error) if !is_answer(&error) => Err(error),
        _ => Ok(()),
    }
}

/// Waits until an agent answers, and has applied what it knows to be committed.
async fn wait_for(context: &StepContext<'_>, agent: &AgentWithApi) -> Result<(), StepError> {
    let api = api(context, agent);
    let what = format!("`{}` works after the last step", agent.info.name);
    let look = || async {
        if let Err(error) = answers(&api).await {
            return PollOutcome::Silent(error.to_string());
        }
        if agent.info.role != Role::Server {
            return PollOutcome::Done(());
        }
        match RaftState::read(&api).await {
            Ok(raft) if !raft.has_applied(raft.committed) => PollOutcome::NotYet(format!(
                "it has applied its log up to index {} of {}",
                raft.applied, raft.committed
            )),
            // A server that has just started does not know the token. The comparison waits for that.
            Err(error) if !is_answer(&error) => PollOutcome::Silent(error.to_string()),
            _ => PollOutcome::Done(()),
        }
    };
    Ok(context.wait(limit(context), INTERVAL, &what, look).await?)
}

fn limit(context: &StepContext<'_>) -> Duration {
    context.allowed(context.inputs.last_check_within.unwrap_or(WITHIN))
}

async fn compare_servers(
    context: &StepContext<'_>,
    region: &AgentDirectory,
) -> Result<(), StepError> {
    let Some(comparison) = Comparison::of(context, region) else {
        return Ok(());
    };
    let not_tested = |why: &str| {
        context.add_finding(RunFindingKind::Warning.with(format!(
            "it was not tested whether the servers that have started again apply their log: {why}"
        )));
        Ok(())
    };
    let (left_out, removed) = (region.left_out(), context.ledger.removed());
    let missing = left_out
        .servers()
        .filter(|server| !removed.contains(&server.info.name));
    if missing.count() >= region.servers().count() {
        return not_tested("most servers have a fault, or cannot be asked");
    }
    if context.lock().changes.has_expected_no_leader {
        return not_tested("the scenario ends without a leader");
    }
    let what = "all servers have applied their log after the last step";
    match context
        .wait(limit(context), INTERVAL, what, || comparison.look())
        .await
    {
        Ok(None) => Ok(()),
        Ok(Some(difference)) => Err(comparison.failure(difference).await),
        // Such a scenario may cut a server off on purpose, without a fault, or may leave it without our token.
        Err(late) if !context.permanent_changes().is_empty() || context.bootstraps_itself => {
            Err(StepError::inconclusive(format!(
                "{late}; that may be due to the scenario's own change of the cluster"
            )))
        }
        Err(late) => Err(late.into()),
    }
}
