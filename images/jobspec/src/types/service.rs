//! Services, and the instances that allocations have registered with the servers
//! (`provider = "nomad"`).

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

use super::Allocation;

/// An instance of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceInstance {
    #[serde(rename = "ID")]
    pub id: String,
    pub service_name: String,
    pub namespace: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub datacenter: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    #[serde(rename = "AllocID")]
    pub alloc_id: String,
    pub tags: Option<Vec<String>>,
    pub address: String,
    pub port: u64,
    pub create_index: u64,
    pub modify_index: u64,
}

/// A service in a job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Service {
    pub name: String,
    pub task_name: String,
    pub port_label: String,
    pub provider: String,
    pub tags: Option<Vec<String>>,
    /// `require_healthy` or `ignore`: the default for its checks.
    pub on_update: String,
    pub checks: Option<Vec<ServiceCheck>>,
}

/// A periodic health check of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceCheck {
    pub name: String,
    /// `http` or `tcp`.
    #[serde(rename = "Type")]
    pub check_type: String,
    pub path: String,
    pub protocol: String,
    pub method: String,
    pub header: Option<BTreeMap<String, Vec<String>>>,
    pub body: String,
    /// The port of the service if it is empty.
    pub port_label: String,
    pub task_name: String,
    pub interval: Nanos,
    pub timeout: Nanos,
    pub on_update: String,
}

impl ServiceCheck {
    /// Returns whether a deployment ignores its result.
    pub fn is_readiness(&self) -> bool {
        self.on_update == "ignore"
    }
}

/// Returns the port of a service, from its `port`: a label, a number, or a variable such as `${NOMAD_PORT_http}`.
/// Returns 0 if it has none, and `None` if the allocation has no port with this label.
pub fn service_port(alloc: &Allocation, port: &str) -> Option<u16> {
    let variable = ["${NOMAD_PORT_", "${NOMAD_HOST_PORT_"].into_iter();
    let mut variable = variable.filter_map(|begin| port.strip_prefix(begin)?.strip_suffix('}'));
    let label = variable.next_back().unwrap_or(port);
    let known = alloc.ports.iter().find(|known| known.label == label);
    match known {
        Some(known) => Some(known.value),
        None if port.is_empty() || port.contains("${") => Some(0),
        None => port.parse().ok().filter(|number| *number > 0),
    }
}

/// Returns why Nomad's client cannot register the services of an allocation's group, if one has an unknown port.
/// Then all tasks of the allocation fail before they start.
pub fn unregistrable_service(alloc: &Allocation) -> Option<String> {
    let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    let group = groups
        .into_iter()
        .find(|group| group.name == alloc.task_group)?;
    let services = group.services.iter().flatten();
    let mut of_nomad = services.filter(|service| service.provider == "nomad");
    let service = of_nomad.find(|service| service_port(alloc, &service.port_label).is_none())?;
    Some(format!(
        "unable to get address for service {:?}: invalid port {:?}: port label not found",
        service.name, service.port_label
    ))
}
