//! Makes the built-in jobs run on machines that have nothing of ours. Each job carries its program as a script, for the
//! Python that cloud-init needs anyway.

use std::collections::BTreeSet;

use rehearse_jobspec::BUILT_IN;
use serde_json::{Value, json};

use super::agents::{LiveAgentInfo, NodeFacts};
use super::state::items;

pub(super) const PYTHON: &str = "/usr/bin/python3";
/// Python needs about 10 MiB, and a little for each open request.
const MEMORY_MB: u64 = 64;
/// With `exec`, the deadlines of a deployment also cover the building of each task's chroot. With more than this, a
/// deployment that must fail would not do so within the limits of the scenarios.
const DEADLINE_PERCENT_FOR_EXEC: u64 = 250;

/// The lowest that Nomad takes, so that a sample job evicts nobody.
const PRIORITY: u64 = 1;

/// The clients on which sample jobs run.
pub(super) struct SampleClients<'a>(pub(super) Vec<&'a LiveAgentInfo>);

impl SampleClients<'_> {
    fn nodes(&self) -> impl Iterator<Item = &NodeFacts> {
        self.0.iter().filter_map(|agent| agent.node.as_ref())
    }

    /// Returns a driver that all have. `raw_exec` comes first, because local clusters use it.
    pub(super) fn driver(&self) -> Option<&'static str> {
        let mut drivers = ["raw_exec", "exec"].into_iter();
        drivers.find(|driver| self.nodes().all(|node| node.drivers.contains(*driver)))
    }

    /// Returns the names of those that lack a driver.
    pub(super) fn without(&self, driver: &str) -> String {
        let lacking = self.0.iter().filter(|agent| {
            agent
                .node
                .as_ref()
                .is_some_and(|node| !node.drivers.contains(driver))
        });
        Vec::from_iter(lacking.map(|agent| agent.name.as_str())).join(", ")
    }

    /// Lets a job run on these nodes, and on no others.
    pub(super) fn place(&self, job: &mut Value, region: &str) {
        let ids: Vec<&str> = self.nodes().map(|node| node.id.as_str()).collect();
        if ids.is_empty() {
            return;
        }
        job["Region"] = region.into();
        job["Priority"] = PRIORITY.into();
        job["Datacenters"] = json!(
            self.nodes()
                .map(|node| &node.datacenter)
                .collect::<BTreeSet<_>>()
        );
        let mut pools: Vec<&str> = self.nodes().map(|node| node.pool.as_str()).collect();
        pools.dedup();
        job["NodePool"] = if let [pool] = pools[..] { pool } else { "all" }.into();
        self.use_node_ids(job);
        for group in items_mut(job, "TaskGroups") {
            self.use_node_ids(group);
        }
        let only_these = json!({ "LTarget": "${node.unique.id}", "Operand": "regexp", "RTarget": ids.join("|") });
        push(&mut job["Constraints"], only_these);
    }

    /// Nomad does not know names such as `client-2`.
    fn use_node_ids(&self, block: &mut Value) {
        for key in ["Constraints", "Affinities"] {
            for rule in items_mut(block, key) {
                let agent = self
                    .0
                    .iter()
                    .find(|agent| rule["RTarget"] == agent.name.as_str());
                if let Some(node) = agent.and_then(|agent| agent.node.as_ref())
                    && rule["LTarget"] == "${node.unique.name}"
                {
                    rule["LTarget"] = "${node.unique.id}".into();
                    rule["RTarget"] = node.id.as_str().into();
                }
            }
        }
    }

    /// Replaces the built-in program in a job's tasks.
    pub(super) fn replace_program(&self, job: &mut Value) {
        let Some(driver) = self.driver() else {
            return;
        };
        for group in items_mut(job, "TaskGroups") {
            for task in items_mut(group, "Tasks") {
                if task["Config"]["command"] == BUILT_IN {
                    replace_in_task(task, driver);
                }
            }
            for deadline in ["HealthyDeadline", "ProgressDeadline"] {
                if let ("exec", Some(nanos)) = (driver, group["Update"][deadline].as_u64()) {
                    group["Update"][deadline] = (nanos / 100 * DEADLINE_PERCENT_FOR_EXEC).into();
                }
            }
        }
    }
}

/// Gives each node an instance of a service before any gets a second. Otherwise, Nomad prefers the nodes that are in use.
pub(super) fn spread_over_nodes(job: &mut Value) {
    if job["Type"] == "service" {
        let evenly = json!({ "Attribute": "${node.unique.id}", "Weight": 100 });
        push(&mut job["Spreads"], evenly);
    }
}

/// Returns whether a job needs a part of the built-in program that has no replacement.
pub(super) fn needs_built_in_program(job: &Value) -> bool {
    let mut tasks = items(&job["TaskGroups"])
        .iter()
        .flat_map(|group| items(&group["Tasks"]));
    tasks.any(|task| {
        task["Config"]["command"] == BUILT_IN || task["Config"]["entrypoint"][0] == BUILT_IN
    })
}

fn replace_in_task(task: &mut Value, driver: &str) {
    match items(&task["Config"]["args"]).to_vec().split_first() {
        Some((program, arguments)) if program == "workload" => {
            let script = ["-I", "-S", "${NOMAD_TASK_DIR}/workload.py"].map(Value::from);
            let arguments = [&script[..], arguments].concat();
            task["Config"] = json!({ "command": PYTHON, "args": arguments });
            task["Resources"]["MemoryMB"] = MEMORY_MB.into();
            let template = json!({
                "EmbeddedTmpl": include_str!("workload.py"),
                "DestPath": "local/workload.py",
                "ChangeMode": "noop",
            });
            push(&mut task["Templates"], template);
        }
        Some((program, arguments)) if program == "df" => {
            task["Config"] = json!({ "command": "/bin/df", "args": arguments });
        }
        _ => return,
    }
    if task["Driver"] == "raw_exec" {
        task["Driver"] = driver.into();
    }
}

fn items_mut<'v>(block: &'v mut Value, key: &str) -> impl Iterator<Item = &'v mut Value> + use<'v> {
    block
        .get_mut(key)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = json!([item]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attach::agents::tests::roster;

    #[test]
    fn a_sample_job_takes_its_place_and_its_driver_from_the_cluster() {
        let mut live_agents = roster(4);
        live_agents.number_without_machines(Default::default());
        let clients = SampleClients(live_agents.agents[1..4].iter().collect());
        let mut job = json!({ "Datacenters": ["dc1"], "TaskGroups": [{
            "Constraints": [{ "LTarget": "${node.unique.name}", "RTarget": "client-2" }],
            "Tasks": [{ "Driver": "raw_exec", "Config": { "command": BUILT_IN, "args": ["workload", "-exit", "0"] } }],
        }] });
        assert!(needs_built_in_program(&job));
        clients.place(&mut job, "eu");
        clients.replace_program(&mut job);
        assert!(!needs_built_in_program(&job));
        assert_eq!(
            json!([
                job["Region"],
                job["Datacenters"],
                job["NodePool"],
                job["Priority"]
            ]),
            json!(["eu", ["east"], "work", 1])
        );
        assert_eq!(job["Constraints"][0]["RTarget"], "node-2|node-3|node-4");
        assert_eq!(job["TaskGroups"][0]["Constraints"][0]["RTarget"], "node-3");
        assert_eq!(job["TaskGroups"][0]["Tasks"][0]["Driver"], "exec");
    }
}
