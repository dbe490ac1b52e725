//! Reads what the user's token may do. Nomad has no dry run for a drain or a transfer of leadership.

use rehearse_live::attach::AttachError;
use serde_json::Value;

use crate::nomad::{Api, Query, segment};

/// What the token may do, besides reading and submitting jobs.
#[derive(Clone, Copy)]
pub(super) struct Rights {
    pub(super) has_acls: bool,
    pub(super) is_management: bool,
    pub(super) writes_nodes: bool,
    pub(super) writes_operator: bool,
}

impl Rights {
    pub(super) async fn of(api: &Api) -> Result<Self, AttachError> {
        // Every run reads these, to see that the cluster is healthy.
        api.raft_configuration().await?;
        api.autopilot_health().await?;
        let has_acls = api.agent_self_whole().await?["config"]["ACL"]["Enabled"] == true;
        let token = match api.token() {
            Some(_) if has_acls => read(api, "acl/token/self").await?,
            _ => serde_json::json!({ "Policies": ["anonymous"] }),
        };
        let is_management = !has_acls || token["Type"] == "management";
        let mut rights = Self {
            has_acls,
            is_management,
            writes_nodes: is_management,
            writes_operator: is_management,
        };
        if !is_management {
            for name in policy_names(api, &token).await? {
                let policy = read(api, &format!("acl/policy/{}", in_path(&name))).await?;
                rights.writes_nodes |= policy["RulesJSON"]["Node"]["Policy"] == "write";
                rights.writes_operator |= policy["RulesJSON"]["Operator"]["Policy"] == "write";
            }
        }
        Ok(rights)
    }
}

async fn policy_names(api: &Api, token: &Value) -> Result<Vec<Value>, AttachError> {
    let mut names = token["Policies"].as_array().cloned().unwrap_or_default();
    for role in token["Roles"].as_array().into_iter().flatten() {
        let role = read(api, &format!("acl/role/{}", in_path(&role["ID"]))).await?;
        let policies = role["Policies"].as_array().into_iter().flatten();
        names.extend(policies.map(|policy| policy["Name"].clone()));
    }
    Ok(names)
}

fn in_path(name: &Value) -> String {
    segment(name.as_str().unwrap_or_default())
}

/// A token may name a policy or a role that does not exist.
async fn read(api: &Api, path: &str) -> Result<Value, AttachError> {
    match api.get_value(path, &Query::default()).await {
        Err(error) if error.status() == Some(404) => Ok(Value::Null),
        reply => Ok(reply?.value),
    }
}
