//! A fault, a probe and a need that exist only in tests. They are added as `docs/adding.md` says.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::directory::Directory;
use rehearse_nomad::poll::Look;
use rehearse_nomad::target::Capability;
use serde::{Deserialize, Serialize};

use crate::fault::{Effect, FaultWord};
use crate::grammar::{Arg, Type, Word};
use crate::need::ClusterNeed;
use crate::pick::Pick;
use crate::probe::evidence::{Grounds, first_hand};
use crate::probe::{AnyProbe, Probe};
use crate::step::Scene;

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

pub(crate) const PROBE: Word<AnyProbe> = Word {
    name: "test_log",
    about: "the log of an agent has this text",
    args: &[
        Arg::required("on", Type::Agents, "which agents"),
        Arg::required("contains", Type::Text, "the text"),
    ],
    takes: &[],
    build: |args| {
        AnyProbe::TestLog(TestLog {
            on: Pick::of(args.word("on")),
            text: args.text("contains"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct TestLog {
    on: Pick,
    text: String,
}

impl fmt::Display for TestLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the log of {}", self.text, self.on)
    }
}

#[async_trait]
impl Probe for TestLog {
    async fn look(&self, scene: &Scene<'_>, _: &Directory) -> Look<String> {
        let picked = match scene.pick(&self.on).await {
            Ok(picked) => picked,
            Err(error) => return Look::Silent(error.to_string()),
        };
        for agent in picked {
            match scene.target.logs(&agent, 1000).await {
                Ok(log) if log.contains(&self.text) => {
                    return Look::Done(format!("`{agent}` has it"));
                }
                Ok(_) => {}
                Err(error) => return Look::Silent(error.to_string()),
            }
        }
        Look::NotYet("no log has it".to_owned())
    }

    async fn evidence(&self, _: &Scene<'_>, _: &Directory) -> Grounds {
        first_hand()
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job())
    }

    fn needs(&self) -> Vec<ClusterNeed> {
        vec![JOURNAL]
    }
}
