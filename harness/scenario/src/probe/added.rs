//! The probes that [`Condition`] has no variant for, because it is released.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::{Deserialize, Serialize};

use super::evidence::Grounds;
use super::{Condition, client_tasks, log, node, placement, settled};
use crate::grammar::Keyword;
use crate::pick::AgentSelector;
use crate::step::StepContext;
use rehearse_nomad::target::Capability;

/// What `expect` checks. `Display` completes the sentence "expect ...".
#[async_trait]
pub(crate) trait Probe: fmt::Display + Sync {
    /// Checks it once. `agents` are those that are expected to work.
    async fn look(&self, context: &StepContext<'_>, agents: &AgentDirectory)
    -> PollOutcome<String>;
    /// Returns what the answer rests on, after `look` has found it true. It counts only if that is new enough.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds;
    /// Returns the jobs that it refers to.
    fn jobs(&self) -> Vec<&str>;
    fn needs(&self) -> Vec<Capability>;
    /// Returns whether it needs a server of Nomad. If not, it can be checked while all of them are down.
    fn asks_servers(&self) -> bool {
        true
    }
    /// Returns how long a step without a limit waits for it on a calm machine.
    fn patience(&self) -> Duration {
        super::PATIENCE
    }
    /// Returns the shortest pause between two checks, if they are expensive.
    fn interval_min(&self) -> Duration {
        Duration::ZERO
    }
    /// Returns its choice of agents, which the step replaces by their names.
    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        None
    }
    /// Returns the job that it is about, which the step replaces by the bare ID.
    fn job_mut(&mut self) -> Option<&mut String> {
        None
    }
    /// Returns its variant, if it has one.
    fn released(&self) -> Option<&Condition> {
        None
    }
}

macro_rules! added_probes {
    ($($(#[$cfg:meta])? $name:ident($data:ty) as $word:path,)+) => {
        pub(crate) const ADDED_PROBES: &[Keyword<AnyProbe>] = &[$($(#[$cfg])? $word,)+];

        /// A probe of either table.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum AnyProbe {
            Released(Condition),
            $($(#[$cfg])? $name($data),)+
        }

        impl AnyProbe {
            pub fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
                match self {
                    Self::Released(_) => None,
                    $($(#[$cfg])? Self::$name(probe) => probe.agents_mut(),)+
                }
            }

            pub(crate) fn job_mut(&mut self) -> Option<&mut String> {
                match self {
                    Self::Released(condition) => condition.job_mut(),
                    $($(#[$cfg])? Self::$name(probe) => probe.job_mut(),)+
                }
            }

            pub(crate) fn get(&self) -> &dyn Probe {
                match self {
                    Self::Released(condition) => condition,
                    $($(#[$cfg])? Self::$name(probe) => probe,)+
                }
            }
        }
    };
}

added_probes! {
    Node(node::NodeStatusProbe) as node::WORD,
    Placement(placement::Placement) as placement::WORD,
    Log(log::Log) as log::WORD,
    Settled(settled::SettledProbe) as settled::WORD,
    ClientTasks(client_tasks::ClientTasks) as client_tasks::WORD,
}
