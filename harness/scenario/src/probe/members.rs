//! Checks which servers are alive in gossip, from each server's point of view.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_nomad::client::types::{Member, MemberStatus, Members};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::joined;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, first_hand};
use super::{Condition, CountBound, Probe, counted_or_all};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::StepContext;

/// The faults with which a server takes no part in gossip, although it may run.
const END_GOSSIP: [Fault; 7] = [
    Fault::Isolate,
    Fault::Partition,
    Fault::Detach,
    Fault::Mute,
    Fault::Deafen,
    Fault::BlockGossip,
    Fault::WrongGossipKey,
];
/// How long a server with a fault may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "members",
    about: "every server sees this many servers of its region alive in gossip; gossip notices a dead \
            server only after 30 to 40 s",
    args: &[ArgumentSyntax::optional(
        "alive",
        ArgumentType::ExactCount { from: 0 },
        "how many; default: all servers without an active fault",
    )],
    takes: &[],
    build: |args| {
        Condition::Members(MembersProbe {
            alive: CountBound::given(args, "alive"),
        })
    },
};

/// Each server sees this many servers alive in gossip.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MembersProbe {
    /// How many; default: all servers without an active fault.
    pub alive: Option<CountBound>,
}

impl fmt::Display for MembersProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} alive in gossip",
            counted_or_all(self.alive, "server")
        )
    }
}

#[async_trait]
impl Probe for MembersProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let alive = self
            .alive
            .unwrap_or_else(|| agents.servers().count().into());
        let result = check_each_view(agents, |members| {
            let alive_members = members
                .own()
                .filter(|member| member.status == MemberStatus::Alive);
            let count = alive_members.count();
            if alive.allows(count) {
                return Ok(format!("{} alive", counted(count, "server")));
            }
            let words = members
                .own()
                .map(|member| format!("{} {}", member.name, member.status));
            Err(joined(words))
        });
        result.await
    }

    /// Returns the servers that count as alive only because the others have not noticed their fault yet.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let faulty = agents.left_out();
        if faulty.servers().next().is_none() {
            return first_hand();
        }

        let mut evidence = Vec::new();
        for member in alive(agents).await? {
            if let Some(server) = server_of(&faulty, &member)
                && has_left_gossip(context, server).await
            {
                let name = &server.info.name;
                evidence.push(ProbeEvidence {
                    about: EvidenceSubject::Agent(name.clone()),
                    time: None,
                    doubt: format!("the servers have not noticed the fault of `{name}` yet"),
                    if_old: OnStaleEvidence::Wait,
                });
            }
        }
        Ok(evidence)
    }
}

/// Checks each server's view of the gossip members with `check`. `check` returns a description of the view,
/// as `Ok` if it is as expected and as `Err` if not.
pub(super) async fn check_each_view(
    agents: &AgentDirectory,
    check: impl Fn(&Members) -> Result<String, String>,
) -> PollOutcome<String> {
    let views = join_all(agents.servers().map(|entry| async move {
        let members = entry.api.members().await;
        (&entry.info.name, members)
    }))
    .await;
    let (mut unexpected, mut errors, mut expected) = (Vec::new(), Vec::new(), None);
    for (name, members) in views {
        match members.map(|view| check(&view)) {
            Ok(Ok(seen)) => expected = Some(seen),
            Ok(Err(seen)) => unexpected.push(format!("`{name}` sees {seen}")),
            Err(error) => errors.push(error.to_string()),
        }
    }
    match expected {
        _ if !unexpected.is_empty() => {
            PollOutcome::NotYet([unexpected, errors].concat().join("; "))
        }
        _ if !errors.is_empty() => PollOutcome::Silent(errors.join("; ")),
        Some(seen) => PollOutcome::Done(seen),
        None => PollOutcome::Never("there is no server to ask".to_owned()),
    }
}

async fn has_left_gossip(context: &StepContext<'_>, server: &AgentWithApi) -> bool {
    let (name, faults) = (&server.info.name, &context.ledger);
    let cut_off = faults.agents_with(|fault| END_GOSSIP.contains(&fault));
    if faults.is_halted(name) || cut_off.contains(name) {
        return true;
    }
    if !faults.agents_with(Fault::takes_down).contains(name) {
        return false;
    }

    // Any response shows that it runs, also one with a wrong certificate.
    let api = server.api.timeout(context.allowed(ANSWER_WITHIN));
    api.members().await.is_err_and(|error| {
        error.status().is_none() && !error.is_tls_refusal() && error.certificate_problem().is_none()
    })
}

/// Returns the servers of this region that count as alive.
pub(super) async fn alive(agents: &AgentDirectory) -> Result<Vec<Member>, String> {
    let members = agents.ask(|api| async move { api.members().await }).await;
    let members = members.map_err(|error| error.to_string())?;
    let alive = members
        .own()
        .filter(|member| member.status == MemberStatus::Alive);
    Ok(alive.cloned().collect())
}

pub(super) fn server_of<'a>(
    agents: &'a AgentDirectory,
    member: &Member,
) -> Option<&'a AgentWithApi> {
    agents.at(&format!("{}:{}", member.addr, member.port))
}
