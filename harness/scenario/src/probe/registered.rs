//! Checks how many instances of a service Nomad's service discovery lists.

use std::collections::BTreeSet;
use std::fmt;

use async_trait::async_trait;
use rehearse_job::json::text;
use rehearse_nomad::client::types::ClientStatus;
use rehearse_nomad::client::{ApiError, Query, segment};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use serde::Serialize;
use serde_json::Value;

use super::evidence::{EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, of_running};
use super::look::{answer, done_if};
use super::{Condition, CountBound, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::{StepContext, fresh};

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "registered",
    about: "Nomad's service discovery lists this many instances of a service",
    args: &[
        ArgumentSyntax::required("service", ArgumentType::Text, "its name"),
        ArgumentSyntax::required(
            "instances",
            ArgumentType::ExactCount { from: 0 },
            "how many",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Registered(RegisteredProbe {
            service: args.text("service"),
            instances: CountBound::required(args, "instances"),
        })
    },
};

/// Nomad lists this many instances of a service.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RegisteredProbe {
    /// Its name.
    pub service: String,
    /// How many.
    pub instances: CountBound,
}

impl fmt::Display for RegisteredProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let instances = self.instances.counted("registered instance");
        write!(f, "{instances} of `{}`", self.service)
    }
}

#[async_trait]
impl Probe for RegisteredProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let found = answer!(registrations(agents, &self.service).await).len();
        done_if(self.instances.allows(found), format!("{found} registered"))
    }

    /// An instance stays registered until its client removes it, or its node is down.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let listed = registrations(agents, &self.service).await;
        let listed = listed.map_err(|error| error.to_string())?;
        let jobs: BTreeSet<&str> = listed.iter().map(|entry| text(entry, "JobID")).collect();
        let ids: BTreeSet<&str> = listed.iter().map(|entry| text(entry, "AllocID")).collect();
        let agents = fresh::with_ended_tasks(context, agents).await;
        let mut evidence = Vec::new();
        for job in jobs {
            evidence.extend(of_running(context, &agents, job).await?);
            let all = agents.job_allocations(job).await;
            for alloc in all.map_err(|error| error.to_string())? {
                let client = EvidenceSubject::Agent(AgentName(alloc.node_name.clone()));
                let may_run = matches!(
                    alloc.client_status,
                    ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown
                );
                if ids.contains(alloc.id.as_str())
                    && !may_run
                    && context.last_change_of(&client).is_some()
                {
                    evidence.push(ProbeEvidence {
                        about: client,
                        time: None,
                        doubt: format!("`{}` no longer runs on `{}`", alloc.name, alloc.node_name),
                        if_old: OnStaleEvidence::Wait,
                    });
                }
            }
        }
        Ok(evidence)
    }

    /// The services of the built-in jobs are named after them.
    fn jobs(&self) -> Vec<&str> {
        vec![&self.service]
    }
}

async fn registrations(agents: &AgentDirectory, service: &str) -> Result<Vec<Value>, ApiError> {
    let path = &format!("service/{}", segment(service));
    let listed = agents
        .ask(|api| async move { api.get_value(path, &Query::default()).await })
        .await?;
    Ok(listed.value.as_array().cloned().unwrap_or_default())
}
