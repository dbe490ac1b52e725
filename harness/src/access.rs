//! What a user needs to work with a local cluster: an agent to talk to, its variables, and the faults that it supports.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, Target};
use rehearse_scenario::fault::Fault;

use crate::failure::Failure;

/// Returns the agent whose address is handed out to the user, in the cluster's first region.
pub async fn lasting_agent(cluster: &LocalCluster) -> AgentInfo {
    lasting_agent_except(cluster, &BTreeSet::new()).await
}

/// Returns the server for the commands of a scenario, whose faults may hit any client.
pub(crate) async fn working_server(cluster: &LocalCluster) -> AgentInfo {
    let agents = cluster.agents().iter();
    let clients = agents.filter(|agent| agent.role == Role::Client);
    lasting_agent_except(cluster, &clients.map(|agent| agent.name.clone()).collect()).await
}

async fn lasting_agent_except(cluster: &LocalCluster, except: &BTreeSet<AgentName>) -> AgentInfo {
    let agents = AgentDirectory::of(cluster).of_region(None).without(except);
    match agents.lasting_agent().await {
        Some(agent) => agent.info.clone(),
        None => cluster.agents()[0].clone(),
    }
}

/// Returns the variables that the command lines and API clients of Nomad, Consul and Vault read.
pub fn nomad_variables(
    cluster: &LocalCluster,
    agent: &AgentInfo,
) -> BTreeMap<&'static str, String> {
    let spec = &cluster.record().spec;
    let files = cluster.folder().cli_files(&spec.region);
    let region = agent.region.as_ref().unwrap_or(&spec.region);
    let api = cluster.api(&agent.name);
    let token = api.token().map(|token| token.secret().to_owned());
    let mut all = BTreeMap::from([
        ("NOMAD_ADDR", agent.api_addr.clone()),
        ("NOMAD_REGION", region.clone()),
        ("NOMAD_TOKEN", token.unwrap_or_default()),
        ("NOMAD_CACERT", files.ca.display().to_string()),
        ("NOMAD_CLIENT_CERT", files.certificate.display().to_string()),
        ("NOMAD_CLIENT_KEY", files.key.display().to_string()),
    ]);
    for companion in cluster
        .companions()
        .iter()
        .filter(|companion| companion.machine.iter().all(|name| *name == agent.name))
    {
        let [address, token, authority] = match companion.product {
            Product::Consul => ["CONSUL_HTTP_ADDR", "CONSUL_HTTP_TOKEN", "CONSUL_CACERT"],
            Product::Vault => ["VAULT_ADDR", "VAULT_TOKEN", "VAULT_CACERT"],
        };
        let file = cluster.folder().companions_authority();
        all.insert(address, companion.api_addr());
        all.insert(token, companion.token.secret().to_owned());
        all.insert(authority, file.display().to_string());
    }
    let name = cluster
        .as_written()
        .and_then(|access| access.tls_names.get(&agent.name));
    all.extend(name.map(|name| ("NOMAD_TLS_SERVER_NAME", name.clone())));
    if cluster.as_written().is_some() && name.is_none() {
        // With these files, `nomad operator api` would use HTTPS. Empty values replace those of another cluster.
        all.extend(
            ["NOMAD_CACERT", "NOMAD_CLIENT_CERT", "NOMAD_CLIENT_KEY"]
                .map(|key| (key, String::new())),
        );
    }
    all
}

/// Refuses a fault that a cluster does not support.
pub async fn check_fault(cluster: &LocalCluster, fault: Fault) -> Result<(), Failure> {
    let name = cluster.name();
    let Some(needed) = fault.needs() else {
        return Ok(());
    };
    if !cluster.capabilities().contains(&needed) {
        let problem = format!("cluster `{name}` does not support `{fault}`");
        let hint = needed.how_to_enable();
        return Err(Failure::new(Exit::WrongInput, hint, problem));
    }
    if let Some(why) = cluster.why_unavailable(needed).await {
        return Err(Failure::environment(format!(
            "`{fault}` does not work here: {why}"
        )));
    }
    Ok(())
}
