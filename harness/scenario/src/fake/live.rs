//! The parts of the fake cluster's API that only the guard of a live cluster uses.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::{Method, StatusCode};
use rehearse_nomad::spec::AgentName;
use serde_json::{Value, json};

const SERVER_ID: &str = "5e1f0c3a";

#[derive(Default)]
pub(crate) struct Live {
    pub(crate) variables: BTreeMap<String, Value>,
    pub(crate) ineligible: BTreeSet<AgentName>,
    /// The services of another team, each with the node of its only allocation.
    pub(crate) team: BTreeMap<String, AgentName>,
    /// Whether its owner has removed the mark for faults.
    pub(crate) is_unmarked: bool,
    /// How often the nodes were listed.
    pub(crate) node_lists: u64,
    index: u64,
}

impl Live {
    /// Returns `None` for a request that is not for this part.
    pub(super) fn answer(
        &mut self,
        method: &Method,
        path: &str,
        query: &str,
        body: &Value,
    ) -> Option<Result<Value, StatusCode>> {
        if let Some(path) = path.strip_prefix("var/") {
            return Some(self.variable(method, path, query, body));
        }
        let team = self.team.iter();
        Some(Ok(match Vec::from_iter(path.split('/'))[..] {
            ["namespace", _] if self.is_unmarked => return Some(Err(StatusCode::NOT_FOUND)),
            ["namespace", name] => json!({ "Name": name, "Description": SERVER_ID }),
            ["vars" | "deployments"] => json!([]),
            ["agent", "members"] => {
                let tags = json!({ "expect": "3", "id": SERVER_ID, "region": "global" });
                json!({ "Members": [{ "Tags": tags }] })
            }
            ["jobs"] => team
                .map(|(id, _)| json!({ "ID": id, "Namespace": "team", "Type": "service", "Status": "running" }))
                .collect(),
            ["allocations"] => team.map(|(id, node)| allocation(id, node)).collect(),
            ["node", id] => json!({ "ID": id, "SchedulingEligibility": self.eligibility(id) }),
            ["node", id, "eligibility" | "drain"] => {
                let node = AgentName(id.to_owned());
                if body["Eligibility"] == "eligible" || body["MarkEligible"] == true {
                    self.ineligible.remove(&node);
                } else {
                    self.ineligible.insert(node);
                }
                json!({})
            }
            ["nodes"] => {
                self.node_lists += 1;
                return None;
            }
            _ => return None,
        }))
    }

    pub(super) fn eligibility(&self, node: &str) -> &'static str {
        if self.ineligible.contains(&AgentName(node.to_owned())) {
            "ineligible"
        } else {
            "eligible"
        }
    }

    fn variable(
        &mut self,
        method: &Method,
        path: &str,
        query: &str,
        body: &Value,
    ) -> Result<Value, StatusCode> {
        let stored = self.variables.get(path).cloned();
        if method == Method::GET {
            return stored.ok_or(StatusCode::NOT_FOUND);
        }
        let index = stored.and_then(|stored| stored["ModifyIndex"].as_u64());
        let expected = format!("cas={}", index.unwrap_or(0));
        if !query.split('&').any(|parameter| parameter == expected) {
            return Err(StatusCode::CONFLICT);
        }
        if method == Method::DELETE {
            self.variables.remove(path);
        } else {
            self.index += 1;
            let variable = json!({ "Items": body["Items"], "ModifyIndex": self.index });
            self.variables.insert(path.to_owned(), variable);
        }
        Ok(json!({}))
    }
}

fn allocation(job: &str, node: &AgentName) -> Value {
    json!({
        "ID": job, "Name": job, "JobID": job, "Namespace": "team", "NodeName": node,
        "ClientStatus": "running", "DesiredStatus": "run",
    })
}
