//! What a probe's answer rests on, and how old that is. `step/fresh.rs` decides whether it counts.

use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use futures::future::join_all;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::{AllocStub, EvalStatus};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::spec::AgentName;

use crate::fault::Fault;
use crate::step::{StepContext, fresh, last_heartbeat};

/// How long a server with a fault may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// What Nomad names as the cause of an evaluation after a job was changed.
const CHANGES_OF_JOBS: [&str; 3] = ["job-register", "job-scaling", "job-deregister"];

/// What a probe's evidence is about: something that a step can change.
#[derive(Clone, Debug)]
pub(crate) enum EvidenceSubject {
    Agent(AgentName),
    /// The contact of a client with the servers. It changes with the client, and with each server.
    Node(AgentName),
    /// What has happened on an agent. It is new from the beginning of the last change, so also during it.
    Past(AgentName),
    Job(String),
}

/// What happens if evidence is older than the last change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnStaleEvidence {
    /// The step waits for newer evidence, within its limit.
    Wait,
    /// The step waits, also beyond its limit, because a client sends a heartbeat only every 10 to 20 s.
    WaitForHeartbeat,
    /// The step fails, because there will be no newer evidence.
    Fail,
    /// Like `Wait`, but `throughout` accepts it: that watches a state, whenever it began.
    WaitUnlessThroughout,
    /// The step passes with a warning, because this machine has no way to get newer evidence.
    CannotAsk,
}

/// Something that the servers have heard or worked out earlier, and on which a probe's answer rests.
#[derive(Clone, Debug)]
pub struct ProbeEvidence {
    pub(crate) about: EvidenceSubject,
    /// When it was true; `None` if there is none, or its age is unknown.
    pub(crate) time: Option<Instant>,
    /// What is wrong if it is too old.
    pub(crate) doubt: String,
    pub(crate) if_old: OnStaleEvidence,
}

/// Everything that an answer rests on, or why that cannot be read.
pub(crate) type Grounds = Result<Vec<ProbeEvidence>, String>;

/// For an answer that the agents or tasks concerned have just given themselves, or that is the leader's own decision.
pub(crate) fn first_hand() -> Grounds {
    Ok(Vec::new())
}

/// Converts a time of the clock. One in the future is now.
pub(super) fn instant_of(time: SystemTime) -> Option<Instant> {
    Instant::now().checked_sub(time.elapsed().unwrap_or_default())
}

/// Converts a time in nanoseconds since 1970.
pub(super) fn at_nanos(nanos: i64) -> Option<Instant> {
    instant_of(UNIX_EPOCH + Duration::from_nanos(nanos.unsigned_abs()))
}

/// For something that has happened in an allocation. The first part is about its job.
pub(super) fn of_the_past(
    alloc: &AllocStub,
    time: Option<Instant>,
    subject: &str,
) -> Vec<ProbeEvidence> {
    let (job, client) = (&alloc.job_id, &alloc.node_name);
    let evidence = |about, name| ProbeEvidence {
        about,
        time,
        doubt: format!("{subject} older than the last change of `{name}`"),
        if_old: OnStaleEvidence::WaitUnlessThroughout,
    };
    vec![
        evidence(EvidenceSubject::Job(job.clone()), job),
        evidence(EvidenceSubject::Past(AgentName(client.clone())), client),
    ]
}

/// For an answer about a job's allocations. They look as before a change until the scheduler has seen it.
pub(super) async fn of_scheduler(agents: &AgentDirectory, job: &str) -> Grounds {
    let evaluations = agents.ask(|api| async move { api.job_evaluations(job).await });
    let is_unseen = match evaluations.await {
        Ok(all) => all.iter().any(|evaluation| {
            evaluation.status == EvalStatus::Pending
                && CHANGES_OF_JOBS.contains(&evaluation.triggered_by.as_str())
        }),
        Err(error) => error.is_of_this_server(),
    };
    Ok(vec![ProbeEvidence {
        about: EvidenceSubject::Job(job.to_owned()),
        time: (!is_unseen).then(Instant::now),
        doubt: format!("the scheduler has not seen the last change of `{job}` yet"),
        if_old: OnStaleEvidence::Wait,
    }])
}

/// For an answer that counts a job's running allocations. One on a client with an active fault counts only if that client
/// has sent a heartbeat since.
pub(super) async fn of_running(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
) -> Grounds {
    of_allocations(context, agents, job, &context.clients_out_of_contact()).await
}

/// For an answer that a job's instances have just given themselves, so that their clients need no contact.
pub(super) async fn of_answering(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
) -> Grounds {
    of_allocations(context, agents, job, &BTreeSet::new()).await
}

/// An allocation of a service does not count on a node that is being drained.
async fn of_allocations(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
    out_of_contact: &BTreeSet<AgentName>,
) -> Grounds {
    let mut evidence = of_scheduler(agents, job).await?;
    let drained = context.ledger.agents_with(|fault| fault == Fault::Drain);
    if out_of_contact.is_empty() && drained.is_empty() {
        return Ok(evidence);
    }
    let allocations = fresh::with_ended_tasks(context, agents)
        .await
        .job_allocations(job)
        .await;
    let mut allocations = allocations.map_err(|error| error.to_string())?;
    allocations.retain(|alloc| alloc.is_running());
    for client in context.agents.clients() {
        let name = &client.info.name;
        let Some(alloc) = allocations
            .iter()
            .find(|alloc| alloc.node_name == name.as_str())
        else {
            continue;
        };
        let mut part = ProbeEvidence {
            about: EvidenceSubject::Agent(name.clone()),
            time: None,
            doubt: format!("`{}` is on `{name}`, which has an active fault", alloc.name),
            if_old: OnStaleEvidence::Wait,
        };
        if out_of_contact.contains(name) {
            let heartbeat = of_heartbeat(context, client).await;
            (part.time, part.if_old) = (heartbeat.time, heartbeat.if_old);
            evidence.push(part);
        } else if drained.contains(name) {
            let registered = agents.ask(|api| async move { api.job(job).await }).await;
            if registered.map_err(|error| error.to_string())?.job_type == "service" {
                evidence.push(part);
            }
        }
    }
    Ok(evidence)
}

/// For an answer that the nodes of these clients are ready. That is as old as their last heartbeats.
pub(super) async fn of_heartbeats(
    context: &StepContext<'_>,
    mut clients: Vec<&AgentWithApi>,
) -> Vec<ProbeEvidence> {
    clients.retain(|client| {
        let node = EvidenceSubject::Node(client.info.name.clone());
        context.last_change_of(&node).is_some()
    });
    let heartbeats = clients.iter().map(|client| of_heartbeat(context, client));
    join_all(heartbeats).await
}

async fn of_heartbeat(context: &StepContext<'_>, client: &AgentWithApi) -> ProbeEvidence {
    let (name, asked) = (&client.info.name, Instant::now());
    let is_halted = context.ledger.is_halted(name);
    let without_api = context
        .ledger
        .agents_with(|fault| fault == Fault::BlockHttp);
    if !is_halted && (context.is_out_of_reach(name) || without_api.contains(name)) {
        return ProbeEvidence {
            about: EvidenceSubject::Node(name.clone()),
            time: None,
            doubt: format!("this machine cannot ask `{name}` for its last heartbeat"),
            if_old: OnStaleEvidence::CannotAsk,
        };
    }
    let age = if is_halted {
        Err("it does not run".to_owned())
    } else {
        last_heartbeat(client).await.1
    };
    let (time, doubt) = match &age {
        Ok(Some(age)) => (asked.checked_sub(*age), "has sent no new heartbeat".into()),
        Ok(None) => (None, "has not registered since its start".into()),
        Err(why) => (None, format!("does not respond: {why}")),
    };
    // After its own fault, a client must at least be back within the step's limit.
    let is_away = time.is_none()
        && context
            .last_change_of(&EvidenceSubject::Agent(name.clone()))
            .is_some();
    ProbeEvidence {
        about: EvidenceSubject::Node(name.clone()),
        time,
        doubt: format!("`{name}` {doubt}"),
        if_old: if is_away {
            OnStaleEvidence::Wait
        } else {
            OnStaleEvidence::WaitForHeartbeat
        },
    }
}

/// For an answer that these servers work, although they have a fault. That is as old as their last contact with the
/// leader.
pub(super) async fn of_contacts(
    context: &StepContext<'_>,
    servers: Vec<&AgentWithApi>,
) -> Vec<ProbeEvidence> {
    let servers = servers.into_iter().filter(|server| !server.api.is_shared());
    let contacts = servers.map(|server| async move {
        let name = &server.info.name;
        let time = match last_contact(context, server).await {
            // Whether the other servers accept this certificate is for them to say.
            Err(error) if error.certificate_problem().is_some() => return None,
            time => time.ok().flatten(),
        };
        Some(ProbeEvidence {
            about: EvidenceSubject::Agent(name.clone()),
            time,
            doubt: format!("`{name}` has not heard from the leader since its fault"),
            if_old: OnStaleEvidence::Wait,
        })
    });
    join_all(contacts).await.into_iter().flatten().collect()
}

async fn last_contact(
    context: &StepContext<'_>,
    server: &AgentWithApi,
) -> Result<Option<Instant>, ApiError> {
    let api = server.api.stale().timeout(context.allowed(ANSWER_WITHIN));
    let asked = Instant::now();
    let own = api.agent_self().await?;
    let Some(age) = own.stat("raft", "last_contact") else {
        // Simulated agents only tell whether they still know a leader.
        return Ok(api.leader().await?.map(|_| asked));
    };
    let nanos = rehearse_hcl::duration::parse(age).ok();
    let age = nanos.and_then(|nanos| nanos.try_into().ok());
    Ok(age.and_then(|age| asked.checked_sub(Duration::from_nanos(age))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::{Defects, FakeTarget};

    #[tokio::test(flavor = "multi_thread")]
    async fn a_refused_token_does_not_show_that_the_scheduler_has_seen_a_change() {
        let defects = Defects {
            refuses_token_at: Some(("job/web/evaluations", u32::MAX)),
            ..Defects::default()
        };
        let agents = AgentDirectory::of(&FakeTarget::start(Duration::ZERO, defects).await);
        assert_eq!(of_scheduler(&agents, "web").await.unwrap()[0].time, None);
        assert_ne!(of_scheduler(&agents, "other").await.unwrap()[0].time, None);
    }
}
