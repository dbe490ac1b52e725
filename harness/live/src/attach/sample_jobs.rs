//! Where and under which names the sample jobs of the next scenario run on a live cluster.

use std::collections::BTreeSet;

use rehearse_nomad::spec::{AgentName, Role};
use serde_json::Value;

use super::agents::LiveAgents;
use super::sample::{PYTHON, SampleClients, needs_built_in_program, spread_over_nodes};

/// Built-in scenarios expect their jobs on this many clients.
const USUAL_CLIENTS: usize = 3;

#[derive(Default)]
pub struct SampleJobs {
    /// How many clients the scenario asks for. It counts only if it is more than usual.
    pub wanted_clients: usize,
    /// The jobs get an instance on a client other than these, if there is one.
    pub spared: BTreeSet<AgentName>,
    /// The end of the jobs' IDs.
    pub suffix: String,
    /// The path of the built-in program. Local clusters have it, but no Python.
    pub program: Option<String>,
    /// The agents whose machines have no Python; `None` if that is not known.
    pub(crate) without_python: Option<Vec<AgentName>>,
}

impl SampleJobs {
    /// Returns the first agents that have a node. Those that are spared come last, and otherwise servers do.
    pub(super) fn clients<'r>(&self, roster: &'r LiveAgents) -> SampleClients<'r> {
        let mut agents = Vec::from_iter(roster.agents.iter().filter(|agent| agent.node.is_some()));
        agents.sort_by_key(|agent| {
            (
                self.spared.contains(&agent.name),
                agent.role == Role::Server,
            )
        });
        agents.truncate(self.wanted_clients.max(USUAL_CLIENTS));
        SampleClients(agents)
    }

    pub(super) fn fit(&self, job: &mut Value, roster: &LiveAgents) {
        for key in ["ID", "Name"] {
            if let Value::String(name) = &mut job[key] {
                *name += &self.suffix;
            }
        }

        let clients = self.clients(roster);
        clients.place(job, &roster.region);
        if !self.spared.is_empty() {
            spread_over_nodes(job);
        }
        if self.program.is_none() {
            clients.replace_program(job);
        }
    }

    /// Returns how a job from [`Self::fit`] runs here, or why it cannot.
    pub(super) fn describe(&self, job: &Value, roster: &LiveAgents) -> Result<String, String> {
        if self.program.is_some() {
            return Ok(
                "this is a local cluster, so the sample jobs run the built-in program".to_owned(),
            );
        }
        let clients = self.clients(roster);
        let Some(driver) = clients.driver() else {
            return Err(format!(
                "the sample jobs need one driver on all their clients, but `raw_exec` is missing on {}, and `exec` on {}; use `--job FILE`",
                clients.without("raw_exec"),
                clients.without("exec")
            ));
        };
        if needs_built_in_program(job) {
            return Err(format!(
                "the sample job {} needs a program that only local clusters have",
                job["ID"]
            ));
        }
        let Some(without) = &self.without_python else {
            return Ok(format!(
                "the sample jobs use the driver `{driver}`, and assume that the clients have `{PYTHON}`"
            ));
        };
        match clients
            .0
            .iter()
            .find(|client| without.contains(&client.name))
        {
            Some(client) => Err(format!(
                "the sample jobs need `{PYTHON}`, which `{}` lacks; use `--job FILE`",
                client.name
            )),
            None => Ok(format!(
                "the sample jobs use the driver `{driver}` and the clients' `{PYTHON}`"
            )),
        }
    }
}
