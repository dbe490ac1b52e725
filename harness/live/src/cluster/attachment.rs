//! Reads the outputs of `terraform/`, from `terraform output -json`, `terraform show -json`, or a state
//! file. `terraform/outputs.tf` defines them.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use rehearse_nomad::spec::{AgentName, Role};
use serde::Deserialize;
use serde_json::Value;

/// A cluster on AWS, as Terraform's outputs describe it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AwsClusterDescription {
    pub name: String,
    pub aws_region: String,
    pub nomad_version: String,
    /// The tag of all its machines. Machines without it are never changed. It is empty if they were found in a
    /// state instead.
    pub tag: (String, String),
    /// Its agents, servers first.
    pub agents: Vec<AttachedAgent>,
    /// The files for the access to Nomad.
    pub access: ApiCredentialFiles,
}

/// An agent with its machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttachedAgent {
    pub name: AgentName,
    pub role: Role,
    /// The ID of the machine.
    pub instance_id: String,
    /// Its private address, which does not change.
    pub private_ip: Ipv4Addr,
}

/// Files on this machine that are needed to access Nomad's API. What the outputs do not name is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiCredentialFiles {
    /// The authority's certificate.
    pub ca_file: PathBuf,
    /// The operator's certificate.
    pub cert_file: PathBuf,
    pub key_file: PathBuf,
    /// The management token.
    pub token_file: PathBuf,
    /// The name in the servers' certificates, e.g. `server.global.nomad`.
    pub tls_server_name: String,
}

/// Why the file does not describe a cluster.
#[derive(Debug, thiserror::Error)]
pub enum AttachmentError {
    #[error("`{from}` is not JSON: {reason}")]
    NotJson { from: String, reason: String },
    #[error("`{from}` has no outputs: run `terraform apply` first, or the cluster was destroyed")]
    Empty { from: String },
    /// Outputs are missing or invalid.
    #[error("`{from}` does not describe a cluster: {}", .problems.join("; "))]
    Wrong {
        from: String,
        /// All problems.
        problems: Vec<String>,
    },
}

impl AttachmentError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        Some(match self {
            Self::NotJson { .. } => "terraform output -json > cluster.json".to_owned(),
            Self::Empty { .. } => "terraform apply && terraform output -json > cluster.json".into(),
            Self::Wrong { .. } => {
                "terraform output cluster    # terraform/outputs.tf shows the expected content"
                    .into()
            }
        })
    }
}

/// The cluster in Terraform's outputs.
#[derive(Deserialize)]
struct TerraformClusterOutput {
    name: String,
    aws_region: String,
    nomad_version: String,
    cluster_tag: Tag,
    agents: BTreeMap<String, TerraformAgentOutput>,
}

#[derive(Deserialize)]
struct Tag {
    key: String,
    value: String,
}

/// One agent in Terraform's outputs.
#[derive(Deserialize)]
struct TerraformAgentOutput {
    role: Role,
    instance_id: String,
    private_ip: Ipv4Addr,
}

impl AwsClusterDescription {
    /// Parses the outputs. `from` is the name of the file for messages.
    ///
    /// Fails with [`AttachmentError`], with all problems at once.
    pub fn read(text: &str, from: &str) -> Result<Self, AttachmentError> {
        let value = parse(text, from)?;
        let outputs = outputs_in(&value);
        if outputs.as_object().is_none_or(serde_json::Map::is_empty) {
            return Err(AttachmentError::Empty {
                from: from.to_owned(),
            });
        }
        let mut problems = Vec::new();
        let cluster = &outputs["cluster"]["value"];
        match TerraformClusterOutput::deserialize(cluster) {
            Ok(cluster) => {
                validate(&cluster, &mut problems);
                if problems.is_empty() {
                    return Ok(Self::of(cluster, access(outputs)));
                }
            }
            Err(_) if cluster.is_null() => problems.push("there is no output `cluster`".to_owned()),
            Err(error) => problems.push(format!("output `cluster`: {error}")),
        }
        Err(AttachmentError::Wrong {
            from: from.to_owned(),
            problems,
        })
    }

    fn of(cluster: TerraformClusterOutput, access: ApiCredentialFiles) -> Self {
        let agents = cluster
            .agents
            .into_iter()
            .map(|(name, agent)| AttachedAgent {
                name: AgentName(name),
                role: agent.role,
                instance_id: agent.instance_id,
                private_ip: agent.private_ip,
            });
        let mut agents: Vec<AttachedAgent> = agents.collect();
        agents.sort_by(|agent, other| (agent.role, &agent.name).cmp(&(other.role, &other.name)));
        Self {
            name: cluster.name,
            aws_region: cluster.aws_region,
            nomad_version: cluster.nomad_version,
            tag: (cluster.cluster_tag.key, cluster.cluster_tag.value),
            agents,
            access,
        }
    }

    pub(crate) fn instance_ids(&self) -> Vec<&str> {
        self.agents
            .iter()
            .map(|agent| agent.instance_id.as_str())
            .collect()
    }

    /// Returns the agent with this name.
    pub fn agent(&self, name: &AgentName) -> Option<&AttachedAgent> {
        self.agents.iter().find(|agent| agent.name == *name)
    }
}

pub(crate) fn parse(text: &str, from: &str) -> Result<Value, AttachmentError> {
    serde_json::from_str(text).map_err(|error| AttachmentError::NotJson {
        from: from.to_owned(),
        reason: error.to_string(),
    })
}

fn validate(cluster: &TerraformClusterOutput, problems: &mut Vec<String>) {
    if cluster.cluster_tag.key.is_empty() || cluster.cluster_tag.value.is_empty() {
        problems.push("output `cluster`: `cluster_tag` is empty".to_owned());
    }
    if !cluster
        .agents
        .values()
        .any(|agent| agent.role == Role::Server)
    {
        problems.push("output `cluster`: it has no server".to_owned());
    }
    let mut owners: BTreeMap<&str, &str> = BTreeMap::new();
    for (name, agent) in &cluster.agents {
        let id = agent.instance_id.as_str();
        let well_formed = id.strip_prefix("i-").is_some_and(|rest| {
            !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_hexdigit())
        });
        if !well_formed {
            problems.push(format!("`{name}`: `{id}` is not an instance ID"));
        }
        if let Some(other) = owners.insert(id, name) {
            problems.push(format!("`{other}` and `{name}` are both `{id}`"));
        }
    }
}

/// The outputs are at different places in `terraform show -json`, a state file and `terraform output -json`.
pub(crate) fn outputs_in(document: &Value) -> &Value {
    let places = ["/values/outputs", "/outputs"];
    let is_state = document["version"].is_number() || document["format_version"].is_string();
    match places.iter().find_map(|place| document.pointer(place)) {
        Some(outputs) => outputs,
        None if is_state => &Value::Null,
        None => document,
    }
}

pub(crate) fn access(outputs: &Value) -> ApiCredentialFiles {
    let text = |name: &str| outputs[name]["value"].as_str().unwrap_or_default();
    ApiCredentialFiles {
        ca_file: text("ca_file").into(),
        cert_file: text("cert_file").into(),
        key_file: text("key_file").into(),
        token_file: text("token_file").into(),
        tls_server_name: text("tls_server_name").into(),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use serde_json::json;

    /// Returns outputs like those of `terraform/` with these instances, half of them servers.
    pub(crate) fn outputs(ids: &[String]) -> Value {
        let agents: serde_json::Map<String, Value> = ids
            .iter()
            .enumerate()
            .map(|(index, id)| {
                let role = if index < ids.len().div_ceil(2) {
                    "server"
                } else {
                    "client"
                };
                let number = index % ids.len().div_ceil(2) + 1;
                let agent = json!({
                    "role": role, "instance_id": id, "private_ip": format!("10.0.1.{}", index + 10),
                    "public_ip": "203.0.113.1", "zone": "us-east-2a"
                });
                (format!("{role}-{number}"), agent)
            })
            .collect();
        let value = |value: Value| json!({ "value": value, "sensitive": false });
        json!({
            "ca_file": value("/nowhere/ca.pem".into()),
            "cert_file": value("/nowhere/cli.pem".into()),
            "key_file": value("/nowhere/cli-key.pem".into()),
            "token_file": value("/nowhere/bootstrap.token".into()),
            "tls_server_name": value("server.global.nomad".into()),
            "cluster": value(json!({
                "name": "demo", "aws_region": "us-east-2", "nomad_region": "global",
                "datacenter": "dc1", "nomad_version": "1.8.3", "architecture": "amd64",
                "cluster_tag": { "key": "rehearse-cluster", "value": "demo" },
                "join_tag": { "key": "x", "value": "y" }, "agents": agents,
            })),
        })
    }

    fn ids() -> Vec<String> {
        (1..=4).map(|number| format!("i-0{number}")).collect()
    }

    #[test]
    fn outputs_are_read_from_all_three_formats() {
        let outputs = outputs(&ids());
        let formats = [
            outputs.clone(),
            json!({ "version": 4, "outputs": outputs, "resources": [] }),
            json!({ "format_version": "1.0", "values": { "outputs": outputs } }),
        ];
        for format in formats {
            let read = AwsClusterDescription::read(&format.to_string(), "cluster.json").unwrap();
            let names: Vec<_> = read
                .agents
                .iter()
                .map(|agent| agent.name.as_str())
                .collect();
            assert_eq!(names, ["server-1", "server-2", "client-1", "client-2"]);
            assert_eq!(read.tag, ("rehearse-cluster".to_owned(), "demo".to_owned()));
        }
    }

    #[test]
    fn all_problems_are_reported_at_once() {
        for empty in [
            "{}",
            r#"{"version":4,"outputs":{}}"#,
            r#"{"format_version":"1.0"}"#,
        ] {
            let error = AwsClusterDescription::read(empty, "f").unwrap_err();
            assert!(matches!(error, AttachmentError::Empty { .. }), "{error}");
        }
        let error = AwsClusterDescription::read("resource {", "f").unwrap_err();
        assert!(matches!(error, AttachmentError::NotJson { .. }));
        let mut wrong = outputs(&["i-1".into(), "i-1".into(), "srv; rm -rf".into()]);
        wrong["cluster"]["value"]["cluster_tag"]["key"] = "".into();
        let error = AwsClusterDescription::read(&wrong.to_string(), "f")
            .unwrap_err()
            .to_string();
        for problem in [
            "`cluster_tag` is empty",
            "`server-1` and `server-2` are both `i-1`",
            "`client-1`: `srv; rm -rf` is not an instance ID",
        ] {
            assert!(error.contains(problem), "{error}");
        }
        let error = AwsClusterDescription::read(r#"{"vpc":{"value":"v"}}"#, "f")
            .unwrap_err()
            .to_string();
        assert!(error.contains("no output `cluster`"), "{error}");
    }
}
