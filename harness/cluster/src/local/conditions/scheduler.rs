//! Checks that a server schedules jobs. Without one, Nomad looks healthy and accepts jobs, but never places them.

use rehearse_nomad::client::{Api, Query};
use rehearse_nomad::target::AgentInfo;
use serde_json::Value;

use super::tracker::Unmet;

/// The scheduler that collects garbage, and places no job.
const CORE_SCHEDULER: &str = "_core";

pub(super) async fn check(servers: &[(&AgentInfo, Api)]) -> Result<(), Unmet> {
    let mut reasons = Vec::new();
    for (agent, api) in servers {
        let itself = api.get_value("agent/self", &Query::default()).await;
        let itself = itself.map_err(|error| Unmet::from_error(agent, &error))?;
        match obstacle(&itself.value["config"]["Server"]) {
            Some(setting) => reasons.push(format!("{} has {setting}", agent.called())),
            None => return Ok(()),
        }
    }

    let mut unmet = Unmet::not_yet(None, reasons.join(", "));
    unmet.hopeless = true;
    Err(unmet)
}

/// Returns the setting of the block `server` that keeps a server from placing jobs.
fn obstacle(server: &Value) -> Option<&'static str> {
    if server["NumSchedulers"] == 0 {
        return Some("`num_schedulers = 0`");
    }
    if server["DefaultSchedulerConfig"]["PauseEvalBroker"] == true {
        return Some("`pause_eval_broker = true`");
    }
    // An empty list enables all.
    let enabled = server["EnabledSchedulers"].as_array()?;
    let has_only_core = !enabled.is_empty() && enabled.iter().all(|name| name == CORE_SCHEDULER);
    has_only_core.then_some("no type of job in `enabled_schedulers`")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_server_places_jobs_unless_a_setting_prevents_that() {
        for server in [
            json!({ "NumSchedulers": null, "EnabledSchedulers": null }),
            json!({ "NumSchedulers": 1, "EnabledSchedulers": [] }),
            json!({ "EnabledSchedulers": ["batch", "_core"] }),
            json!({ "DefaultSchedulerConfig": { "PauseEvalBroker": false } }),
        ] {
            assert_eq!(obstacle(&server), None, "{server}");
        }
        for (server, setting) in [
            (json!({ "NumSchedulers": 0 }), "num_schedulers"),
            (
                json!({ "EnabledSchedulers": ["_core"] }),
                "enabled_schedulers",
            ),
            (
                json!({ "DefaultSchedulerConfig": { "PauseEvalBroker": true } }),
                "pause_eval_broker",
            ),
        ] {
            assert!(obstacle(&server).unwrap().contains(setting), "{server}");
        }
    }
}
