//! Checks how many versions of Nomad the servers run, from each server's point of view in gossip.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::MemberStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::{joined, tally};
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, first_hand, of_contacts};
use super::members::{alive, check_each_view, server_of};
use super::{Condition, CountBound, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "versions",
    about: "the live servers run this many different versions: 2 in the middle of an \
            upgrade, 1 before and after",
    args: &[ArgumentSyntax::required(
        "different",
        ArgumentType::ExactCount { from: 1 },
        "how many",
    )],
    takes: &[],
    build: |args| {
        Condition::Versions(VersionsProbe {
            different: CountBound::required(args, "different"),
        })
    },
};

/// Each server sees this many different versions among the servers that are alive.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct VersionsProbe {
    /// How many.
    pub different: CountBound,
}

impl fmt::Display for VersionsProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.different {
            CountBound::Exactly(1) => f.write_str("one version among the servers"),
            different => write!(f, "{} among the servers", different.counted("version")),
        }
    }
}

#[async_trait]
impl Probe for VersionsProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let result = check_each_view(agents, |members| {
            let alive = members
                .own()
                .filter(|member| member.status == MemberStatus::Alive);
            let count =
                tally(alive.map(|member| member.tags.get("build").map_or("", String::as_str)));
            let words = count
                .iter()
                .map(|(version, servers)| format!("{servers} of {version}"));
            let seen = joined(words);
            if self.different.allows(count.len()) {
                Ok(seen)
            } else {
                Err(seen)
            }
        });
        result.await
    }

    /// Returns the last contact of the servers with a fault whose version no other server runs.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let faulty = agents.left_out();
        if faulty.servers().next().is_none() {
            return first_hand();
        }
        let alive = alive(agents).await?;
        let (doubtful, sure): (Vec<_>, Vec<_>) = alive
            .iter()
            .partition(|member| server_of(&faulty, member).is_some());
        let decisive = doubtful.into_iter().filter(|member| {
            let version = member.tags.get("build");
            sure.iter().all(|other| other.tags.get("build") != version)
        });
        let servers = decisive.filter_map(|member| server_of(&faulty, member));
        Ok(of_contacts(context, servers.collect()).await)
    }
}
