//! The jobs of another team, and everything that a run must leave as it was.

use std::time::Duration;

use rehearse_nomad::poll::{self, PollOutcome};
use serde_json::{Value, json};

use super::machines::Machines;

pub const SECRET: &str = "made-up-password-of-the-team";

/// Prints `active` on a machine without any trace of a fault.
pub const FAULTS: &str = "systemctl is-active nomad; systemctl show nomad -p Restart | grep =no; \
                          ps -o stat= -C nomad | grep T; ip route show type blackhole; nft list tables | grep rehearse; \
                          find /run/rehearse* /run/systemd/system /run/systemd/transient -name 'rehearse*'";
const REST: &str = "pgrep -f 'workload[.]py'; pgrep -cf '^/machine/nomad agent'; find /tmp -name 'rehearse*'; \
                    cat /proc/sys/net/ipv4/conf/all/rp_filter";

pub fn job(namespace: &str, id: &str, kind: &str, count: usize) -> Value {
    let task = json!({
        "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/sleep", "args": ["infinity"] },
        "Env": { "PASSWORD": SECRET }, "Resources": { "CPU": 20, "MemoryMB": 32 },
    });
    let mut group = json!({ "Name": "main", "Count": count, "Tasks": [task] });
    if kind == "service" {
        for block in ["Update", "Migrate"] {
            group[block] =
                json!({ "MaxParallel": 3, "HealthCheck": "task_states", "MinHealthyTime": 1 });
        }
    }
    json!({ "Job": { "ID": id, "Namespace": namespace, "Type": kind, "TaskGroups": [group] } })
}

/// Waits until `look` returns what is expected.
pub async fn until<T: PartialEq<U> + std::fmt::Debug, U: std::fmt::Debug>(
    expected: U,
    look: impl AsyncFn() -> T,
) {
    let (within, interval) = (Duration::from_secs(120), Duration::from_millis(500));
    let waited = poll::eventually(within, interval, "the state", async || match look().await {
        seen if seen == expected => PollOutcome::Done(()),
        seen => PollOutcome::NotYet(format!("{seen:#?}")),
    });
    waited
        .await
        .unwrap_or_else(|error| panic!("{error}\nexpected: {expected:#?}"));
}

impl Machines {
    /// Starts nine allocations: a service, a system job, and on each node a database that cannot move.
    pub(super) async fn start_team(&self) {
        self.put("namespace", json!({ "Name": "team" })).await;
        self.put("jobs", job("team", "api", "service", 3)).await;
        self.put("jobs", job("team", "logs", "system", 1)).await;
        for (number, node) in (1..).zip(self.node_ids().await) {
            let mut database = job("team", &format!("db-{number}"), "service", 1);
            database["Job"]["Constraints"] =
                json!([{ "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": node }]);
            self.put("jobs", database).await;
        }
        until(9, async || self.running().await.len()).await;
    }

    /// Returns the IDs of the nodes of `client-1`, `client-2` and so on.
    pub async fn node_ids(&self) -> Vec<String> {
        let mut nodes = self.lines("nodes", &["Name", "ID"]).await;
        nodes.sort_by_key(String::len);
        nodes
            .iter()
            .map(|line| line.split('"').nth(3).unwrap().to_owned())
            .collect()
    }

    /// Returns a sorted line for each item of a list.
    async fn lines(&self, path: &str, keys: &[&str]) -> Vec<String> {
        let answer = self.get(&format!("{path}?namespace=*")).await;
        let Some(items) = answer.as_array().or(answer["Servers"].as_array()) else {
            return vec![answer.to_string()];
        };
        let mut lines =
            Vec::from_iter(items.iter().map(|item| {
                Value::from_iter(keys.iter().map(|key| item[key].clone())).to_string()
            }));
        lines.sort();
        lines
    }

    async fn running(&self) -> Vec<String> {
        let mut lines = self.lines("allocations", &["JobID", "ClientStatus"]).await;
        lines.retain(|line| line.contains("running"));
        lines
    }

    /// Returns a line with the ID of each allocation that runs in a namespace.
    pub async fn running_ids(&self, namespace: &str) -> Vec<String> {
        let keys = ["Namespace", "ClientStatus", "DesiredStatus", "JobID", "ID"];
        let mut lines = self.lines("allocations", &keys).await;
        lines.retain(|line| line.starts_with(&format!(r#"["{namespace}","running","run","#)));
        lines
    }

    /// Describes the jobs, the nodes, the servers, the variables and the machines.
    pub async fn state(&self) -> Vec<String> {
        [
            self.running().await,
            self.lines("jobs", &["ID", "JobModifyIndex"]).await,
            self.lines("nodes", &["ID", "Status", "SchedulingEligibility"])
                .await,
            self.lines("operator/autopilot/health", &["ID", "Voter", "Healthy"])
                .await,
            self.lines("vars", &["Path"]).await,
            self.on(0..6, &format!("{FAULTS}; {REST}")).await,
        ]
        .concat()
    }

    pub async fn returns_to(&self, before: &[String]) {
        until(before, async || self.state().await).await;
    }

    /// Restarts machines' agents after a script has changed their files.
    pub async fn reconfigure(&self, machines: std::ops::Range<usize>, script: &str) {
        let before = self.state().await;
        let script = format!(
            "set -e; systemctl stop nomad; {script}; systemctl daemon-reload; systemctl start nomad"
        );
        self.on(machines.clone(), &script).await;
        until(vec!["1"; machines.len()], async || {
            self.on(machines.clone(), "ss -Hltn sport 4646 | wc -l")
                .await
        })
        .await;
        self.returns_to(&before).await;
    }

    pub async fn set_drain_on_shutdown(&self) {
        let settings =
            r#"leave_on_interrupt = true\nclient {\ndrain_on_shutdown {\ndeadline = "10s"\n}\n}\n"#;
        self.reconfigure(
            3..6,
            &format!("printf '{settings}' > /etc/nomad.d/zz-leave.hcl"),
        )
        .await;
    }
}
