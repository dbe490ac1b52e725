//! Reads the log of the shims. It contains each call of a program that would have changed the
//! machine or used the network, with its arguments.

use rehearse_plan::lists::joined;
use serde::{Deserialize, Serialize};

/// Separates the fields of a record.
const FIELD: char = '\u{1f}';
/// Ends a record.
const RECORD: char = '\u{1e}';

/// The purpose of a call that a shim has recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ShimCallKind {
    /// A package manager would install or download something.
    Install,
    /// Something would be downloaded.
    Download,
    /// A download would be unpacked.
    Unpack,
    /// A checksum or signature would be checked.
    Verify,
    /// A user or group would be created or changed.
    Account,
    /// A service would be started, enabled, ...
    Service,
    /// An agent would be started without the service manager.
    Start,
    /// A request to AWS.
    Cloud,
    /// A request to the agent, which does not run here.
    Agent,
    /// The script would wait.
    Wait,
    /// The machine itself would be changed or queried.
    Machine,
}

/// A call of a program that a shim replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShimCall {
    /// The number of the run, from 1.
    pub run: usize,
    /// Its purpose.
    pub kind: ShimCallKind,
    pub program: String,
    /// Its arguments.
    pub words: Vec<String>,
    /// The number of calls. Repeated requests in a waiting loop, and equal successive calls, are combined.
    pub times: usize,
}

impl ShimCall {
    pub(crate) fn has_word(&self, wanted: &str) -> bool {
        self.words.iter().any(|word| word == wanted)
    }

    pub(crate) fn has_any(&self, wanted: &[&str]) -> bool {
        wanted.iter().any(|word| self.has_word(word))
    }

    /// Returns it as a readable line.
    pub(crate) fn line(&self) -> String {
        let line = joined([&self.program].into_iter().chain(&self.words), " ").replace('\n', " ");
        if self.times == 1 {
            line
        } else {
            format!("{line} ({} times)", self.times)
        }
    }
}

/// Parses the log. If the time limit ended the script, an incomplete last record is ignored.
pub(super) fn read(text: &str) -> Vec<ShimCall> {
    let mut calls: Vec<ShimCall> = Vec::new();
    for new in text.split_terminator(RECORD).filter_map(parse_record) {
        // The order only matters for calls that change something, not for waiting and requests.
        let is_poll = matches!(
            new.kind,
            ShimCallKind::Wait | ShimCallKind::Agent | ShimCallKind::Download
        );
        let lookback = if is_poll { calls.len() } else { 1 };
        match calls
            .iter_mut()
            .rev()
            .take(lookback)
            .find(|call| is_same(call, &new))
        {
            Some(call) => call.times += 1,
            None => calls.push(new),
        }
    }
    calls
}

fn is_same(call: &ShimCall, other: &ShimCall) -> bool {
    (call.run, call.kind, &call.program, &call.words)
        == (other.run, other.kind, &other.program, &other.words)
}

fn parse_record(record: &str) -> Option<ShimCall> {
    // Each field ends with the separator.
    let mut fields = record.strip_suffix(FIELD).unwrap_or(record).split(FIELD);
    let run = fields.next()?.trim().parse().ok()?;
    let kind = serde_json::from_value(fields.next()?.into()).unwrap_or(ShimCallKind::Machine);
    Some(ShimCall {
        run,
        kind,
        program: fields.next()?.to_owned(),
        words: fields.map(str::to_owned).collect(),
        times: 1,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_may_contain_spaces_and_newlines() {
        let text = "1\u{1f}service\u{1f}systemctl\u{1f}restart\u{1f}nomad\u{1e}2\u{1f}cloud\u{1f}aws\u{1f}a b\nc\u{1e}3\u{1f}wa";
        let calls = read(text);
        assert_eq!(calls.len(), 2, "a truncated record is ignored");
        assert_eq!((calls[0].run, calls[0].kind), (1, ShimCallKind::Service));
        assert_eq!(calls[0].line(), "systemctl restart nomad");
        assert_eq!(calls[1].words, ["a b\nc"]);
        assert_eq!(calls[1].line(), "aws a b c");
    }

    #[test]
    fn polling_calls_are_combined_and_changes_keep_their_order() {
        let record = |kind: &str, words: &str| format!("1\u{1f}{kind}\u{1f}p\u{1f}{words}\u{1e}");
        let iteration = record("agent", "status") + &record("wait", "5");
        let calls = read(&iteration.repeat(1000));
        let counts: Vec<_> = calls.iter().map(|call| (call.kind, call.times)).collect();
        assert_eq!(
            counts,
            [(ShimCallKind::Agent, 1000), (ShimCallKind::Wait, 1000)]
        );
        let service = record("service", "stop") + &record("service", "start");
        assert_eq!(read(&service.repeat(2)).len(), 4);
        assert_eq!(
            read(&record("service", "stop").repeat(2))[0].line(),
            "p stop (2 times)"
        );
    }
}
