//! The last events of Nomad's event stream, one line each.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::Duration;

use rehearse_nomad::client::{Api, ApiError, Exchange};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll;
use serde_json::Value;

/// Number of lines to keep: more than fit on a terminal.
const KEPT: usize = 200;
/// Reconnect after this many bytes, because the client keeps the whole stream in memory.
const STREAM_MAX: usize = 1 << 20;
/// Reconnect after this time.
const STREAM_FOR: Duration = Duration::from_mins(10);
/// Pause before reconnecting.
const PAUSE: Duration = Duration::from_millis(500);

/// The last events, as lines.
#[derive(Debug, Default)]
pub struct RecentEvents {
    lines: VecDeque<String>,
    index: u64,
}

impl RecentEvents {
    /// Returns the lines, the newest last.
    pub fn lines(&self) -> Vec<String> {
        self.lines.iter().cloned().collect()
    }

    /// Reads the complete lines of new data. Returns their length in bytes.
    fn read(&mut self, new: &[u8]) -> usize {
        let complete = new.iter().rposition(|b| *b == b'\n').map_or(0, |at| at + 1);
        for line in new[..complete].split(|b| *b == b'\n') {
            let Ok(frame) = serde_json::from_slice::<Value>(line) else {
                continue;
            };
            self.index = self.index.max(frame["Index"].as_u64().unwrap_or(0));
            for event in frame["Events"].as_array().into_iter().flatten() {
                self.add(event);
            }
        }
        complete
    }

    fn add(&mut self, event: &Value) {
        let Some(line) = line(event) else { return };
        if self.lines.back() != Some(&line) {
            self.lines.push_back(line);
        }
        if self.lines.len() > KEPT {
            self.lines.pop_front();
        }
    }
}

/// Follows the event stream of the leader. Reconnects forever.
pub async fn follow(servers: &AgentDirectory, events: &Mutex<RecentEvents>) {
    loop {
        // Whatever ended the stream, the next one continues after the last event.
        drop(servers.ask_leader(|api| read_stream(api, events)).await);
        poll::rest(PAUSE).await;
    }
}

/// Reads the stream of one server, from the last known event on.
pub async fn read_stream(api: Api, events: &Mutex<RecentEvents>) -> Result<(), ApiError> {
    let index = lock(events).index + 1;
    let request = Exchange::new(
        "GET",
        &format!("event/stream?topic=*&namespace=*&index={index}"),
    );
    let read = Mutex::new(0);
    let enough = |body: &[u8]| {
        let mut read = lock(&read);
        *read += lock(events).read(&body[*read..]);
        body.len() > STREAM_MAX
    };
    let api = api.timeout(STREAM_FOR);
    api.exchange_until(&request, enough).await.map(drop)
}

/// Describes an event. Returns `None` for events that are not shown, such as heartbeats.
fn line(event: &Value) -> Option<String> {
    let payload = &event["Payload"];
    if !payload.is_object() {
        return None;
    }
    let index = event["Index"].as_u64().unwrap_or(0);
    let description = match event["Topic"].as_str()? {
        "Job" => {
            let job = &payload["Job"];
            let version = job["Version"].as_u64().unwrap_or(0);
            let what = match event["Type"].as_str()? {
                "JobDeregistered" | "JobBatchDeregistered" => "stopped".to_owned(),
                _ => format!("version {version}, {}", text(job, "Status")),
            };
            format!("job `{}`: {what}", event["Key"].as_str()?)
        }
        "Evaluation" => {
            let eval = &payload["Evaluation"];
            let (why, status) = (text(eval, "TriggeredBy"), text(eval, "Status"));
            format!("evaluation {} ({why}): {status}", short_id(eval))
        }
        "Allocation" => {
            let alloc = &payload["Allocation"];
            let healthy = match alloc["DeploymentStatus"]["Healthy"].as_bool() {
                Some(true) => ", healthy",
                Some(false) => ", unhealthy",
                None => "",
            };
            let (name, node) = (text(alloc, "Name"), text(alloc, "NodeName"));
            let status = text(alloc, "ClientStatus");
            format!("{} {name} on {node}: {status}{healthy}", short_id(alloc))
        }
        "Deployment" => {
            let deployment = &payload["Deployment"];
            let job = text(deployment, "JobID");
            let status = text(deployment, "StatusDescription");
            format!("deployment {} of `{job}`: {status}", short_id(deployment))
        }
        "Node" => {
            let node = &payload["Node"];
            let (name, status) = (text(node, "Name"), text(node, "Status"));
            let eligible = text(node, "SchedulingEligibility");
            format!("node {name}: {status}, {eligible}")
        }
        _ => return None,
    };
    Some(format!("{index:>6}  {description}"))
}

fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or("")
}

fn short_id(object: &Value) -> String {
    text(object, "ID").chars().take(8).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn incomplete_events_are_read_later() {
        let frame = |index: u64, topic: &str, key: &str, payload: &str| {
            format!(
                "{{\"Index\":{index},\"Events\":[{{\"Topic\":\"{topic}\",\"Type\":\"T\",\"Key\":\"{key}\",\
                 \"Index\":{index},\"Payload\":{payload}}}]}}\n"
            )
        };
        let stream = [
            "{}\n".to_owned(),
            frame(7, "Job", "web", "{\"Job\":{\"Version\":2,\"Status\":\"running\"}}"),
            frame(8, "Allocation", "x", "{\"Allocation\":{\"ID\":\"0123456789\",\"Name\":\"web.g[0]\",\"NodeName\":\"client-1\",\"ClientStatus\":\"running\",\"DeploymentStatus\":null}}"),
            frame(9, "ACLToken", "x", "{}"),
        ]
        .concat();
        let mut events = RecentEvents::default();
        let half = stream.len() - 9;
        let read = events.read(&stream.as_bytes()[..half]);
        assert!(read < half);
        assert_eq!(events.index, 8);
        events.read(&stream.as_bytes()[read..]);
        let expected = [
            "     7  job `web`: version 2, running",
            "     8  01234567 web.g[0] on client-1: running",
        ];
        assert_eq!(events.lines(), expected);
        assert_eq!(events.index, 9);
    }
}
