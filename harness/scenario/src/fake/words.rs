//! A fault, a probe and a need that exist only in tests. They are added as `docs/adding.md` says.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;
use serde::{Deserialize, Serialize};

use crate::fault::{Effect, FaultWord};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::need::ClusterNeed;
use crate::pick::AgentSelector;
use crate::probe::evidence::{Grounds, first_hand};
use crate::probe::{AnyProbe, Probe};
use crate::step::StepContext;

const JOURNAL: ClusterNeed = ClusterNeed::Added {
    word: "test-journal",
    how_to_enable: Some("rehearse up"),
    is_met_by: |target| target.journal().is_some(),
};

pub(crate) const FAULT: FaultWord = FaultWord {
    name: "test-crash",
    about: "kills an agent",
    needs: &[ClusterNeed::Released(Capability::Kill), JOURNAL],
    takes_down: true,
    inject: |target, agent, _| target.kill(agent),
    heal: |target, agent| target.start(agent),
    effect: Effect::Process,
};

pub(crate) const PROBE: Keyword<AnyProbe> = Keyword {
    name: "test_log",
    about: "the log of an agent has this text",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents"),
        ArgumentSyntax::required("contains", ArgumentType::Text, "the text"),
    ],
    takes: &[],
    build: |args| {
        AnyProbe::TestLog(TestLog {
            on: AgentSelector::of(args.word("on")),
            text: args.text("contains"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct TestLog {
    on: AgentSelector,
    text: String,
}

impl fmt::Display for TestLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the log of {}", self.text, self.on)
    }
}

#[async_trait]
impl Probe for TestLog {
    async fn look(&self, context: &StepContext<'_>, _: &AgentDirectory) -> PollOutcome<String> {
        let picked = match context.pick(&self.on).await {
            Ok(picked) => picked,
            Err(error) => return PollOutcome::Silent(error.to_string()),
        };
        for agent in picked {
            match context.target.logs(&agent, 1000).await {
                Ok(log) if log.contains(&self.text) => {
                    return PollOutcome::Done(format!("`{agent}` has it"));
                }
                Ok(_) => {}
                Err(error) => return PollOutcome::Silent(error.to_string()),
            }
        }
        PollOutcome::NotYet("no log has it".to_owned())
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job())
    }

    fn needs(&self) -> Vec<ClusterNeed> {
        vec![JOURNAL]
    }
}
