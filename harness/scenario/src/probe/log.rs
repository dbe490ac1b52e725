//! Searches the logs of agents for a text.

use std::fmt;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

use super::{AnyProbe, Probe};
use crate::causes::with_causes;
use crate::directory::Directory;
use crate::grammar::{Arg, Type, Word};
use crate::pick::Pick;
use crate::poll::Look;
use crate::scenario::ClusterNeed;
use crate::step::Scene;
use crate::target::Capability;

const LINES: usize = 10_000;

pub(super) const WORD: Word<AnyProbe> = Word {
    name: "log",
    about: "one of these agents of real Nomad has the text in the last 10,000 lines of its log. The scenario gets a new \
            cluster; on an existing one, older lines count, too",
    args: &[
        Arg::required("on", Type::Agents, "which agents"),
        Arg::required("contains", Type::Text, "the text"),
    ],
    takes: &[],
    build: |args| {
        AnyProbe::Log(Log {
            on: Pick::of(args.word("on")),
            text: args.text("contains"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Log {
    on: Pick,
    text: String,
}

impl fmt::Display for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the log of {}", self.text, self.on)
    }
}

#[async_trait]
impl Probe for Log {
    async fn look(&self, scene: &Scene<'_>, _: &Directory) -> Look<String> {
        for agent in self.on.names() {
            match scene.target.logs(agent, LINES).await {
                Ok(log) if log.contains(&self.text) => {
                    return Look::Done(format!("`{agent}` has logged it"));
                }
                Ok(_) => {}
                Err(error) => return Look::Silent(with_causes(&error)),
            }
        }
        Look::NotYet("it was not logged".to_owned())
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job())
    }

    fn needs(&self) -> Vec<ClusterNeed> {
        vec![Capability::RealNomad.into()]
    }

    fn agents_mut(&mut self) -> Option<&mut Pick> {
        Some(&mut self.on)
    }
}
