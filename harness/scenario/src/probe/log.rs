//! Searches the logs of agents for a text.

use std::fmt;
use std::sync::LazyLock;
use std::time::SystemTime;

use async_trait::async_trait;
use regex::Regex;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;
use serde::Serialize;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::evidence::{EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, instant_of};
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::pick::AgentSelector;
use crate::step::{StepContext, fresh};

pub(crate) const LINES: usize = 10_000;

/// The time of a line of the log, as text or as JSON. Only in JSON does the zone have a colon.
static TIME: LazyLock<Regex> = LazyLock::new(|| {
    let time = r"[0-9-]{10}T[0-9:]{8}\.[0-9]+";
    let pattern =
        format!(r#"(?m)(?:^ *|"@timestamp":")({time})(?:Z|([+-][0-9]{{2}}):?([0-9]{{2}}))"#);
    Regex::new(&pattern).expect("it is valid")
});

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "log",
    about: "one of these agents of real Nomad has the text in the last 10,000 lines of its log. The scenario gets a new \
            cluster; on an existing one, only lines from after the run began count. A line from before the agent's last \
            change does not count, except for `throughout` and `never`",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents"),
        ArgumentSyntax::required("contains", ArgumentType::Text, "the text"),
    ],
    takes: &[],
    build: |args| {
        Condition::Log(Log {
            on: AgentSelector::of(args.word("on")),
            text: args.text("contains"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Log {
    on: AgentSelector,
    text: String,
}

impl fmt::Display for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the log of {}", self.text, self.on)
    }
}

#[async_trait]
impl Probe for Log {
    async fn look(&self, context: &StepContext<'_>, _: &AgentDirectory) -> PollOutcome<String> {
        for agent in self.on.names() {
            match context.log_of_run(agent).await {
                Ok(log) if log.contains(&self.text) => {
                    return PollOutcome::Done(format!("`{agent}` has logged it"));
                }
                Ok(_) => {}
                Err(why) => return PollOutcome::Silent(why),
            }
        }
        PollOutcome::NotYet("it was not logged".to_owned())
    }

    async fn evidence(&self, context: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        let mut matches = Vec::new();
        for agent in self.on.names() {
            // Another of these agents may have the text.
            let log = context.log_of_run(agent).await.unwrap_or_default();
            let Some(position) = log.rfind(&self.text) else {
                continue;
            };
            matches.push(ProbeEvidence {
                about: EvidenceSubject::Past(agent.clone()),
                time: instant_of(time_at(&log, position)),
                doubt: format!("`{agent}` logged that before its last change"),
                if_old: OnStaleEvidence::WaitUnlessThroughout,
            });
        }
        Ok(Vec::from_iter(matches.into_iter().max_by_key(|found| {
            (!fresh::is_outdated(context, found), found.time)
        })))
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job())
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad]
    }

    fn asks_servers(&self) -> bool {
        self.on.asks_servers()
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

/// Returns when the line at this position was logged. One without a time gets that of the next one.
pub(super) fn time_at(log: &str, position: usize) -> SystemTime {
    let start = log[..position].rfind('\n').map_or(0, |end| end + 1);
    first_time(&log[start..]).map_or_else(SystemTime::now, SystemTime::from)
}

/// Returns the time of the first line that has one.
pub(crate) fn first_time(log: &str) -> Option<OffsetDateTime> {
    let parts = TIME.captures(log)?;
    let zone = match (parts.get(2), parts.get(3)) {
        (Some(hours), Some(minutes)) => format!("{}:{}", hours.as_str(), minutes.as_str()),
        _ => "Z".to_owned(),
    };
    OffsetDateTime::parse(&format!("{}{zone}", &parts[1]), &Rfc3339).ok()
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    #[test]
    fn a_line_has_its_own_time_or_that_of_the_next_one() {
        let earlier = "    1970-01-01T00:00:01.000Z [INFO]  agent: earlier\n";
        for lines in [
            "    1970-01-01T00:01:00.500Z [INFO]  client: wanted",
            "    1970-01-01T01:01:00.500+0100 [INFO]  client: wanted",
            r#"{"@message":"wanted","@timestamp":"1970-01-01T01:01:00.500000+01:00"}"#,
            "==> wanted\n    1970-01-01T00:01:00.500Z [INFO]  agent: later",
        ] {
            let log = format!("{earlier}{lines}\n");
            let time = time_at(&log, log.find("wanted").unwrap());
            assert_eq!(time, UNIX_EPOCH + Duration::from_millis(60_500), "{lines}");
        }
    }
}
