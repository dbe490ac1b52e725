//! The rule for all probes: evidence counts only if it is newer than the last change of what it is about.
//!
//! The servers answer with what they heard last. A node is listed as ready for up to 30 s after its client has gone, and
//! for 5 minutes after an election or a restore. Its allocations are listed as running for just as long. And a job that
//! was changed looks as before until the scheduler has seen it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::join_all;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::joined;
use rehearse_nomad::poll::PollOutcome;

use super::expect::When;
use super::heartbeats::LONGEST;
use super::{StepContext, StepError};
use crate::probe::Condition;
use crate::probe::evidence::{EvidenceSubject, OnStaleEvidence, ProbeEvidence};

const INTERVAL: Duration = Duration::from_millis(100);

/// A probe's answer that its condition is true, with those parts of its evidence that are too old.
pub(super) struct ResultWithStaleEvidence {
    seen: String,
    /// What keeps the step from passing.
    outdated: Vec<ProbeEvidence>,
    /// What the step passes with, and warns of.
    tolerated: Vec<ProbeEvidence>,
}

impl ResultWithStaleEvidence {
    fn has(&self, if_old: OnStaleEvidence) -> bool {
        self.outdated.iter().any(|old| old.if_old == if_old)
    }

    fn lacks_evidence(&self) -> bool {
        !self.outdated.is_empty()
    }

    fn doubts(&self) -> String {
        let all = self.outdated.iter().chain(&self.tolerated);
        joined(all.map(|old| &old.doubt))
    }

    fn with_doubts(&self) -> String {
        format!("{}, but {}", self.seen, self.doubts())
    }
}

/// Returns a list of these agents that knows when the tasks of each client have ended with it.
pub(crate) async fn with_ended_tasks(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
) -> AgentDirectory {
    let touched = context.ledger.ever_touched();
    let clients = context.agents.clients().map(|client| &client.info.name);
    let ends = clients
        .filter(|name| touched.contains(name))
        .map(|name| async { Some((name.clone(), context.target.tasks_ended_at(name).await?)) });
    let ends: BTreeMap<_, _> = join_all(ends).await.into_iter().flatten().collect();
    agents.with_ended_tasks(ends)
}

pub(crate) fn is_outdated(context: &StepContext<'_>, evidence: &ProbeEvidence) -> bool {
    evidence.time.is_none() || evidence.time < context.last_change_of(&evidence.about)
}

/// Checks a probe once, with its evidence. It is true only if nothing but heartbeats is missing.
pub(super) async fn look_with_evidence(
    context: &StepContext<'_>,
    that: &Condition,
    agents: &AgentDirectory,
) -> PollOutcome<ResultWithStaleEvidence> {
    match answer(context, that, agents, When::Within).await {
        PollOutcome::Done(answer)
            if answer.has(OnStaleEvidence::Wait)
                || answer.has(OnStaleEvidence::WaitUnlessThroughout) =>
        {
            PollOutcome::NotYet(answer.with_doubts())
        }
        other => other,
    }
}

async fn answer(
    context: &StepContext<'_>,
    that: &Condition,
    agents: &AgentDirectory,
    when: When,
) -> PollOutcome<ResultWithStaleEvidence> {
    let mut seen = match true_or_not(that.look(context, agents).await) {
        Ok(seen) => seen,
        Err(not_true) => return not_true,
    };
    let mut evidence = match that.probe().evidence(context, agents).await {
        Ok(evidence) => evidence,
        Err(why) => return PollOutcome::Silent(format!("{seen}, but {why}")),
    };
    // The answer itself must not be older than the evidence that it counts.
    if evidence
        .iter()
        .any(|part| part.if_old != OnStaleEvidence::CannotAsk)
    {
        seen = match true_or_not(that.look(context, agents).await) {
            Ok(seen) => seen,
            Err(not_true) => return not_true,
        };
    }
    evidence.retain(|part| is_outdated(context, part));
    let (tolerated, outdated) = evidence
        .into_iter()
        .partition(|old| is_tolerated(context, old, when));
    let answer = ResultWithStaleEvidence {
        seen,
        outdated,
        tolerated,
    };
    if answer.has(OnStaleEvidence::Fail) {
        return PollOutcome::Never(answer.with_doubts());
    }
    PollOutcome::Done(answer)
}

fn is_tolerated(context: &StepContext<'_>, old: &ProbeEvidence, when: When) -> bool {
    if old.if_old == OnStaleEvidence::CannotAsk {
        return true;
    }
    if when != When::Throughout {
        return false;
    }
    // Scripts ask like this for how long the servers keep an agent that is gone.
    let faulty = context.ledger.touched();
    old.if_old == OnStaleEvidence::WaitUnlessThroughout
        || matches!(&old.about, EvidenceSubject::Agent(name) | EvidenceSubject::Node(name) if faulty.contains(name))
}

fn true_or_not<T>(look: PollOutcome<String>) -> Result<String, PollOutcome<T>> {
    match look {
        PollOutcome::Done(seen) => Ok(seen),
        PollOutcome::NotYet(seen) => Err(PollOutcome::NotYet(seen)),
        PollOutcome::Silent(why) => Err(PollOutcome::Silent(why)),
        PollOutcome::Never(seen) => Err(PollOutcome::Never(seen)),
    }
}

/// Completes a step `within`, and returns what it has seen. Until `deadline`, the condition may also become false and
/// true again.
pub(super) async fn confirm(
    context: &StepContext<'_>,
    that: &Condition,
    agents: &AgentDirectory,
    mut answer: ResultWithStaleEvidence,
    deadline: Instant,
) -> Result<String, StepError> {
    if answer.lacks_evidence() {
        let what = format!("{that}, with a new heartbeat from each");
        answer = wait_for_evidence(context, that, agents, (When::Within, deadline), &what).await?;
    }
    Ok(warn_of_old_state(context, that, answer))
}

/// Completes a step `throughout`, in which the condition was true all the time.
pub(super) async fn confirm_throughout(
    context: &StepContext<'_>,
    that: &Condition,
    agents: &AgentDirectory,
    seen: String,
) -> Result<String, StepError> {
    let evidence = that.probe().evidence(context, agents).await;
    if evidence.is_ok_and(|all| !all.iter().any(|part| is_outdated(context, part))) {
        return Ok(seen);
    }
    let (what, limit) = (that.to_string(), (When::Throughout, Instant::now()));
    let answer = wait_for_evidence(context, that, agents, limit, &what).await?;
    Ok(warn_of_old_state(
        context,
        that,
        ResultWithStaleEvidence { seen, ..answer },
    ))
}

/// Waits for as long as a heartbeat can take, or until `deadline` if that is later.
async fn wait_for_evidence(
    context: &StepContext<'_>,
    that: &Condition,
    agents: &AgentDirectory,
    (when, deadline): (When, Instant),
    what: &str,
) -> Result<ResultWithStaleEvidence, StepError> {
    let longest = context.allowed(context.scale_of_limits().allowed(LONGEST));
    let within = longest.max(deadline.saturating_duration_since(Instant::now()));
    let within = Duration::from_secs(within.as_secs());
    let answer = context.wait(within, INTERVAL, what, || async {
        match Box::pin(answer(context, that, agents, when)).await {
            PollOutcome::Done(answer) if answer.lacks_evidence() => {
                PollOutcome::NotYet(answer.with_doubts())
            }
            PollOutcome::NotYet(seen) if Instant::now() > deadline => PollOutcome::Never(seen),
            other => other,
        }
    });
    Ok(answer.await?)
}

/// Returns what a step that has passed has seen.
fn warn_of_old_state(
    context: &StepContext<'_>,
    that: &Condition,
    answer: ResultWithStaleEvidence,
) -> String {
    if answer.tolerated.is_empty() {
        return answer.seen;
    }
    let doubts = answer.doubts();
    context.add_finding(
        RunFindingKind::Warning.with(format!("\"expect {that}\" has passed, but {doubts}")),
    );
    answer.with_doubts()
}
