//! Determines what a cluster offers to jobs by asking its servers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_jobspec::types::{Constraint, Node};
use rehearse_nomad::client::types::{Node as ApiNode, NodeStatus};
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::spec::ClusterSpec;
use rehearse_nomad::twin::OriginalCluster;

use super::provided::get;
use super::requirement::NodeResource;
use super::{NomadVariables, WithheldParts};
use crate::json::{field_texts, text};

/// What a cluster offers to jobs.
#[derive(Clone, Debug, Default)]
pub struct ClusterFeatures {
    /// Its ready clients.
    pub(super) nodes: Vec<Node>,
    /// The MHz and MiB that clients keep from the scheduler, by their names.
    pub(super) reserved: BTreeMap<String, [u64; 2]>,
    /// Its regions, beginning with that of the servers.
    pub(super) regions: Vec<String>,
    /// The names of the clients that have a host volume, by its name.
    pub(super) volumes: BTreeMap<String, BTreeSet<String>>,
    /// Host volumes whose replacement has the same data on all clients.
    pub(super) shared_volumes: BTreeSet<String>,
    /// The groups that have one instance and no canary in some version, by the ID of their job and their name.
    pub(super) single_groups: BTreeSet<[String; 2]>,
    /// Programs that its clients do not have.
    pub missing: BTreeSet<String>,
    /// Why clients cannot run containers, if this is known.
    pub no_containers: Option<String>,
    /// An image with the built-in program, for containers.
    pub own_image: Option<String>,
    /// Images that are not available, with the reasons.
    pub no_image: BTreeMap<String, String>,
    /// Whether artifacts must not be downloaded.
    pub no_downloads: bool,
    /// Images of which the registry says that they do not exist.
    pub unknown_images: BTreeSet<String>,
    /// What one job must not send to other machines.
    pub withheld: WithheldParts,
    /// Whether tasks reach only their cluster.
    pub is_closed: bool,
    pub production: ProductionFacts,
    /// How the cluster was made.
    pub spec: Option<ClusterSpec>,
    /// The values that constraints have required of all of `nodes`, by their attributes.
    pub(super) required: BTreeMap<String, String>,
    /// The namespaces that have a Nomad service already, by the name of the service.
    pub(super) services: BTreeMap<String, BTreeSet<String>>,
    /// The namespaces in which jobs may stay. A job of any other one runs in `default`.
    pub namespaces: BTreeSet<String>,
}

/// What the user has said about production.
#[derive(Clone, Default)]
pub struct ProductionFacts {
    /// The clients of host volumes, by their names.
    pub volume_clients: BTreeMap<String, Vec<String>>,
    /// The file or folder of this machine that clients get, by its path there or by the name of a host volume.
    pub files: BTreeMap<String, std::path::PathBuf>,
    pub variables: NomadVariables,
    /// The ID of a job, the name of a file, and the ACL policy in it.
    pub policies: Vec<[String; 3]>,
    /// The values of `--fact`.
    pub facts: Vec<String>,
    pub has_client_count: bool,
    pub has_client_arch: bool,
    pub secrets: NomadVariables,
    pub consul_keys: Vec<String>,
    /// The keys that the user has set for some or all agents.
    pub agent_keys: BTreeSet<String>,
    /// The inventory of `--like`.
    pub original: Option<Arc<OriginalCluster>>,
    /// The file, the namespace and the ID in that file of each job that runs here already, by its namespace and ID here.
    pub deployed: BTreeMap<[String; 2], [String; 3]>,
}

impl std::fmt::Debug for ProductionFacts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The variables may be secrets.
        f.debug_struct("Production").finish_non_exhaustive()
    }
}

impl ClusterFeatures {
    /// Asks a server.
    pub async fn look(api: &Api) -> Result<Self, ApiError> {
        let (mut nodes, mut volumes) = (Vec::new(), BTreeMap::<_, BTreeSet<_>>::new());
        let mut reserved = BTreeMap::new();
        for stub in api.nodes().await? {
            if stub.status != NodeStatus::Ready {
                continue;
            }
            let whole = get(api, &format!("node/{}", stub.id)).await?;
            for (name, _) in whole["HostVolumes"].as_object().into_iter().flatten() {
                let clients = volumes.entry(name.clone()).or_default();
                clients.insert(stub.name.clone());
            }
            let kept = &whole["ReservedResources"];
            let kept = [&kept["Cpu"]["CpuShares"], &kept["Memory"]["MemoryMB"]];
            reserved.insert(
                stub.name.clone(),
                kept.map(|kept| kept.as_u64().unwrap_or(0)),
            );
            nodes.push(to_agent_node(api.node(&stub.id).await?));
        }
        let own = api.agent_self_whole().await?;
        let region = own["config"]["Region"].as_str().unwrap_or("global");
        Ok(Self {
            nodes,
            reserved,
            services: registered_services(api).await,
            regions: vec![region.to_owned()],
            volumes,
            ..Self::default()
        })
    }

    /// Returns whether a client has a working driver with this name.
    pub fn offers(&self, driver: &str) -> bool {
        self.nodes
            .iter()
            .any(|node| node.drivers.get(driver).is_some_and(|info| info.healthy))
    }

    /// Replaces each `${attr.NAME}` that has the same value on all clients.
    pub fn with_attributes(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (name, value) in self.nodes.iter().take(1).flat_map(|node| &node.attributes) {
            if self.values::<String>(name).all(|other| other == *value) {
                text = text.replace(&format!("${{attr.{name}}}"), value);
            }
        }
        text
    }

    /// Returns whether the cluster has simulated agents.
    pub(super) fn is_simulated(&self) -> bool {
        self.has("rehearse.simulated")
    }

    /// Returns whether a client is connected to Consul.
    pub(super) fn has_consul(&self) -> bool {
        self.has("consul.version")
    }

    pub(super) fn has_vault(&self) -> bool {
        self.has("vault.version")
    }

    /// Returns whether the agents are those of the user's Terraform configuration.
    pub(super) fn is_adopted(&self) -> bool {
        self.spec
            .as_ref()
            .is_some_and(|spec| spec.adoption.is_some())
    }

    /// Returns whether the cluster is like one whose inventory is known.
    pub(super) fn is_twin(&self) -> bool {
        self.production.original.is_some()
    }

    /// Returns whether the user has chosen a setting of the agents, so that a job must agree with it.
    pub(super) fn is_given(&self, key: &str) -> bool {
        let Some(spec) = &self.spec else { return false };
        self.is_adopted()
            || spec.set.contains_key(key)
            || self.production.agent_keys.contains(key)
            || key == "datacenter" && spec.datacenter != "dc1"
            || key == "region" && spec.region != "global"
    }

    /// Returns whether clients have a setting only because a job has asked for it.
    pub(super) fn is_made_up(&self, key: &str) -> bool {
        !self.production.agent_keys.contains(key)
            && self.agent_settings().any(|own| own.contains_key(key))
    }

    fn agent_settings(&self) -> impl Iterator<Item = &BTreeMap<String, String>> {
        let specs = self.spec.iter();
        specs.flat_map(|spec| spec.agent_settings.values())
    }

    /// Returns whether production has just as many clients.
    pub(super) fn has_all_clients(&self) -> bool {
        if self.is_twin() {
            return false;
        }
        // Otherwise, we have decided how many of them are of each kind.
        let kinds: BTreeSet<_> = self.agent_settings().collect();
        self.is_adopted() || self.production.has_client_count && kinds.len() < 2
    }

    /// Returns whether a setting is on here, but off on all clients of the user's configuration.
    pub(super) fn is_off_in_production(&self, key: &str) -> bool {
        let agents = self
            .spec
            .iter()
            .flat_map(|spec| &spec.adoption)
            .flat_map(|adoption| &adoption.agents);
        let mut clients = agents
            .filter(|agent| {
                self.nodes
                    .iter()
                    .any(|node| node.name == agent.name.as_str())
            })
            .peekable();
        clients.peek().is_some()
            && clients.all(|agent| agent.substitutions.iter().any(|change| change.key == key))
    }

    /// Returns whether a client has this attribute.
    pub(super) fn has(&self, attribute: &str) -> bool {
        self.values::<String>(attribute).next().is_some()
    }

    /// Returns the clients' values of an attribute, as far as they can be parsed.
    fn values<T: std::str::FromStr>(&self, attribute: &str) -> impl Iterator<Item = T> {
        let nodes = self.nodes.iter();
        nodes.filter_map(move |node| node.attributes.get(attribute)?.parse().ok())
    }

    /// Returns the oldest version of Nomad on the clients.
    pub(super) fn oldest_nomad(&self) -> Option<semver::Version> {
        self.values("nomad.version").min()
    }

    /// Returns whether clients do not download artifacts.
    pub(super) fn never_downloads(&self) -> bool {
        self.is_simulated() || self.no_downloads
    }

    /// Returns whether a client satisfies a constraint.
    pub(super) fn satisfies(&self, constraint: &Constraint) -> bool {
        self.nodes
            .iter()
            .any(|node| rehearse_jobspec::constraint::meets_constraint(constraint, node))
    }

    /// Returns how many MHz or MiB of a client the scheduler may use.
    pub(super) fn capacity(&self, node: &Node, resource: NodeResource) -> Option<u64> {
        let total = |attribute: &str| node.attributes.get(attribute)?.parse::<u64>().ok();
        let [cpu, memory] = self.reserved.get(&node.name).copied().unwrap_or_default();
        Some(match resource {
            NodeResource::Cpu => total("cpu.totalcompute")?.saturating_sub(cpu),
            NodeResource::Memory => (total("memory.totalbytes")? >> 20).saturating_sub(memory),
        })
    }

    /// Returns the highest value of a numeric attribute on one client.
    pub(super) fn highest(&self, attribute: &str) -> u64 {
        self.values(attribute).max().unwrap_or(u64::MAX)
    }
}

async fn registered_services(api: &Api) -> BTreeMap<String, BTreeSet<String>> {
    // Nomad before 1.3 has no services.
    let listed = get(&api.in_namespace("*"), "services")
        .await
        .unwrap_or_default();
    let mut services = BTreeMap::<_, BTreeSet<_>>::new();
    for of_namespace in listed.as_array().into_iter().flatten() {
        for name in field_texts(of_namespace, "Services", "ServiceName") {
            let namespace = text(of_namespace, "Namespace").to_owned();
            services
                .entry(name.to_owned())
                .or_default()
                .insert(namespace);
        }
    }
    services
}

fn to_agent_node(api_node: ApiNode) -> Node {
    let drivers = api_node.drivers.into_iter().map(|(name, info)| {
        let info = rehearse_jobspec::types::DriverInfo {
            detected: info.detected,
            healthy: info.healthy,
            ..rehearse_jobspec::types::DriverInfo::default()
        };
        (name, info)
    });
    Node {
        id: api_node.id,
        name: api_node.name,
        datacenter: api_node.datacenter,
        node_class: api_node.node_class,
        node_pool: api_node.node_pool,
        attributes: api_node.attributes,
        meta: api_node.meta,
        drivers: drivers.collect(),
        ..Node::default()
    }
}
