//! Creates a task's environment, and replaces `${...}` in its command, arguments and variables.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_jobspec::types::{Allocation, Job, Node, Task, TaskGroup};

use crate::scheduler::combined_meta;

/// Variables of the host that Nomad does not pass on (`env.denylist`).
const DENIED_VARIABLES: &[&str] = &[
    "CONSUL_TOKEN",
    "CONSUL_HTTP_TOKEN",
    "CONSUL_HTTP_TOKEN_FILE",
    "NOMAD_TOKEN",
    "VAULT_TOKEN",
    "NOMAD_LICENSE",
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "GOOGLE_APPLICATION_CREDENTIALS",
];

/// The directories of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TaskDirs {
    /// `alloc/<id>/alloc`, which the tasks of a group share.
    pub(super) shared: PathBuf,
    /// `alloc/<id>/<task>`, the working directory.
    pub(super) task: PathBuf,
}

impl TaskDirs {
    /// Returns the directories in an allocation's directory.
    pub(super) fn in_alloc_dir(alloc_dir: &Path, task: &str) -> Self {
        Self {
            shared: alloc_dir.join("alloc"),
            task: alloc_dir.join(task),
        }
    }

    /// Returns the directories as the task sees them in a container.
    pub(super) fn in_container() -> Self {
        Self {
            shared: PathBuf::from("/alloc"),
            task: PathBuf::from("/"),
        }
    }

    /// Returns `NOMAD_TASK_DIR`.
    pub(super) fn local(&self) -> PathBuf {
        self.task.join("local")
    }

    /// Returns `NOMAD_SECRETS_DIR`.
    pub(super) fn secrets(&self) -> PathBuf {
        self.task.join("secrets")
    }

    /// Returns the directory for the task's output.
    pub(super) fn logs(&self) -> PathBuf {
        self.shared.join("logs")
    }
}

/// The values of `${...}` for a task, and the environment of its process.
#[derive(Clone, Debug)]
pub(super) struct TaskEnv {
    vars: BTreeMap<String, String>,
    node: BTreeMap<String, String>,
}

/// The data from which an environment is created.
pub(super) struct EnvSource<'a> {
    pub(super) node: &'a Node,
    pub(super) region: &'a str,
    pub(super) alloc: &'a Allocation,
    pub(super) job: &'a Job,
    pub(super) group: &'a TaskGroup,
    pub(super) task: &'a Task,
    pub(super) dirs: &'a TaskDirs,
}

impl TaskEnv {
    /// Creates the environment, starting with the host's variables.
    pub(super) fn new(
        source: &EnvSource<'_>,
        host: impl Iterator<Item = (String, String)>,
    ) -> Self {
        let mut env = Self {
            vars: host
                .filter(|(name, _)| !DENIED_VARIABLES.contains(&name.as_str()))
                .collect(),
            node: node_values(source.node),
        };
        env.vars.extend(identity(source));
        if !source.job.parent_id.is_empty() {
            let parent = source.job.parent_id.clone();
            env.vars.insert("NOMAD_JOB_PARENT_ID".to_owned(), parent);
        }
        env.vars.extend(ports(source));
        for (key, value) in combined_meta(source.job, source.group, source.task) {
            let value = env.replace(&value);
            let key = variable_name(&key);
            env.vars
                .insert(format!("NOMAD_META_{}", key.to_uppercase()), value.clone());
            env.vars.insert(format!("NOMAD_META_{key}"), value);
        }
        for (key, value) in source.task.env.iter().flatten() {
            let (key, value) = (env.replace(key), env.replace(value));
            env.vars.insert(key, value);
        }
        env
    }

    /// Adds variables. They replace existing ones.
    pub(super) fn add(&mut self, variables: Vec<(String, String)>) {
        self.vars.extend(variables);
    }

    /// Returns the complete environment.
    pub(super) fn vars(&self) -> &BTreeMap<String, String> {
        &self.vars
    }

    /// Returns a variable or the node's address for a template.
    pub(super) fn template_value(&self, name: &str) -> Option<String> {
        let values = match name {
            rehearse_jobspec::template::ADDRESS => &self.node,
            _ => &self.vars,
        };
        values.get(name).cloned()
    }

    /// Replaces each `${...}` with a known value. Others are not changed.
    pub(super) fn replace(&self, text: &str) -> String {
        let mut out = String::new();
        let mut rest = text;
        while let Some(at) = rest.find("${") {
            out.push_str(&rest[..at]);
            rest = &rest[at..];
            let Some(end) = rest.find('}') else {
                break;
            };
            let (whole, after) = rest.split_at(end + 1);
            let name = &whole[2..end];
            out.push_str(self.lookup(name.trim()).unwrap_or(whole));
            rest = after;
        }
        out.push_str(rest);
        out
    }

    fn lookup(&self, name: &str) -> Option<&str> {
        let quoted = name
            .strip_prefix("env[\"")
            .and_then(|n| n.strip_suffix("\"]"))
            .or_else(|| name.strip_prefix("env."));
        let found = match quoted {
            Some(name) => self.vars.get(name),
            None => self.vars.get(name).or_else(|| self.node.get(name)),
        };
        found.map(String::as_str)
    }
}

fn identity(source: &EnvSource<'_>) -> Vec<(String, String)> {
    let EnvSource {
        node,
        alloc,
        job,
        group,
        task,
        dirs,
        ..
    } = source;
    let resources = task.resources.clone().unwrap_or_default();
    let index = alloc
        .name
        .rsplit_once('[')
        .and_then(|(_, i)| i.strip_suffix(']'));
    let show = |path: &Path| path.display().to_string();
    [
        ("ALLOC_ID", alloc.id.clone()),
        ("SHORT_ALLOC_ID", alloc.id.chars().take(8).collect()),
        ("ALLOC_NAME", alloc.name.clone()),
        ("ALLOC_INDEX", index.unwrap_or("0").to_owned()),
        ("JOB_ID", job.id.clone()),
        ("JOB_NAME", job.name.clone()),
        ("GROUP_NAME", group.name.clone()),
        ("TASK_NAME", task.name.clone()),
        ("NAMESPACE", alloc.namespace.clone()),
        ("DC", node.datacenter.clone()),
        ("REGION", source.region.to_owned()),
        ("CPU_LIMIT", resources.cpu.to_string()),
        ("MEMORY_LIMIT", resources.memory_mb.to_string()),
        ("ALLOC_DIR", show(&dirs.shared)),
        ("TASK_DIR", show(&dirs.local())),
        ("SECRETS_DIR", show(&dirs.secrets())),
    ]
    .into_iter()
    .map(|(name, value)| (format!("NOMAD_{name}"), value))
    .collect()
}

fn ports(source: &EnvSource<'_>) -> Vec<(String, String)> {
    let mut vars = Vec::new();
    for port in &source.alloc.ports {
        let label = variable_name(&port.label);
        let ip = &port.host_ip;
        let host = port.value.to_string();
        let alloc_port = if port.to > 0 {
            port.to.to_string()
        } else {
            host.clone()
        };
        for (name, value) in [
            ("IP", ip.clone()),
            ("PORT", alloc_port.clone()),
            ("ADDR", format!("{ip}:{host}")),
            ("HOST_IP", ip.clone()),
            ("HOST_PORT", host.clone()),
            ("HOST_ADDR", format!("{ip}:{host}")),
            ("ALLOC_PORT", alloc_port.clone()),
        ] {
            vars.push((format!("NOMAD_{name}_{label}"), value));
        }
    }
    vars
}

/// Replaces characters that are not allowed in shell variables with `_`.
fn variable_name(name: &str) -> String {
    let keep = |c: char| c.is_ascii_alphanumeric() || c == '_';
    name.chars()
        .map(|c| if keep(c) { c } else { '_' })
        .collect()
}

fn node_values(node: &Node) -> BTreeMap<String, String> {
    let fields = [
        ("node.unique.id", &node.id),
        ("node.unique.name", &node.name),
        ("node.datacenter", &node.datacenter),
        ("node.class", &node.node_class),
        ("node.pool", &node.node_pool),
    ];
    let fields = fields.into_iter().map(|(k, v)| (k.to_owned(), v.clone()));
    let attributes = node
        .attributes
        .iter()
        .map(|(k, v)| (format!("attr.{k}"), v.clone()));
    let meta = node
        .meta
        .iter()
        .map(|(k, v)| (format!("meta.{k}"), v.clone()));
    fields.chain(attributes).chain(meta).collect()
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::AllocatedPort;

    use super::*;
    use crate::scheduler::world::job;

    fn env() -> TaskEnv {
        let mut job = job(
            1,
            "7",
            "meta {\n team = \"red\"\n \"my-key\" = \"${node.class}\"\n }"
                .replace("\"my-key\"", "my-key")
                .as_str(),
        );
        let task = &mut job.task_groups[0].tasks[0];
        let vars = task.env.get_or_insert_default();
        vars.insert(
            "WHO".to_owned(),
            "${NOMAD_ALLOC_NAME} on ${node.unique.name}".to_owned(),
        );
        let mut node = Node {
            name: "client-1".to_owned(),
            node_class: "small".to_owned(),
            datacenter: "dc1".to_owned(),
            ..Node::default()
        };
        node.attributes
            .insert("kernel.name".to_owned(), "linux".to_owned());
        let alloc = Allocation {
            id: "0123456789".to_owned(),
            name: "whoami.web[2]".to_owned(),
            ports: vec![AllocatedPort {
                label: "http-main".to_owned(),
                value: 20_001,
                to: 0,
                host_ip: "10.0.0.4".to_owned(),
            }],
            ..Allocation::default()
        };
        let dirs = TaskDirs::in_alloc_dir(Path::new("/opt/nomad/data/alloc/0123"), "server");
        let source = EnvSource {
            node: &node,
            region: "global",
            alloc: &alloc,
            job: &job,
            group: &job.task_groups[0],
            task: &job.task_groups[0].tasks[0],
            dirs: &dirs,
        };
        let host = [("PATH", "/bin"), ("VAULT_TOKEN", "secret")];
        TaskEnv::new(
            &source,
            host.map(|(k, v)| (k.to_owned(), v.to_owned())).into_iter(),
        )
    }

    #[test]
    fn the_environment_describes_the_task_and_its_node() {
        let env = env();
        for (name, value) in [
            ("NOMAD_ALLOC_ID", "0123456789"),
            ("NOMAD_ALLOC_INDEX", "2"),
            ("NOMAD_JOB_ID", "whoami"),
            ("NOMAD_GROUP_NAME", "web"),
            ("NOMAD_TASK_DIR", "/opt/nomad/data/alloc/0123/server/local"),
            ("NOMAD_ALLOC_DIR", "/opt/nomad/data/alloc/0123/alloc"),
            ("NOMAD_PORT_http_main", "20001"),
            ("NOMAD_ADDR_http_main", "10.0.0.4:20001"),
            ("NOMAD_CPU_LIMIT", "100"),
            ("NOMAD_META_team", "red"),
            ("NOMAD_META_TEAM", "red"),
            ("NOMAD_META_my_key", "small"),
            ("VERSION", "7"),
            ("WHO", "whoami.web[2] on client-1"),
            ("PATH", "/bin"),
        ] {
            assert_eq!(
                env.vars().get(name).map(String::as_str),
                Some(value),
                "{name}"
            );
        }
        assert!(!env.vars().contains_key("VAULT_TOKEN"));
    }

    #[test]
    fn unknown_references_are_not_changed() {
        let env = env();
        for (text, replaced) in [
            ("${attr.kernel.name}/${nothing}", "linux/${nothing}"),
            ("${env[\"PATH\"]}", "/bin"),
            ("$HOME ${", "$HOME ${"),
            ("-port=${NOMAD_PORT_http_main}", "-port=20001"),
        ] {
            assert_eq!(env.replace(text), replaced);
        }
    }
}
