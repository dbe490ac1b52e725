//! Answers the agents of an adopted cluster in place of AWS. This is one more container in the
//! cluster's network, with the built-in program as `cloud serve`. It also has the address of the
//! metadata service, and the agents' hosts files contain EC2's names with its address, so no request
//! leaves the network. It lives as long as the cluster.

use std::net::Ipv4Addr;

use rehearse_nomad::spec::{Adoption, Arch, CloudMachine};
use rehearse_nomad::tls::{CertificateAuthority, TlsError};
use rehearse_tools::cloud::{
    AUTHORITY_FILE, CERTIFICATE_FILE, Cloud, KEY_FILE, MACHINES_FILE, METADATA, Machine,
};

use super::LocalCluster;
use super::folder::{ClusterRecord, ToolImage};
use super::plan::Common;
use super::tool::ToolError;
use crate::docker::{ContainerPlan, NetworkAttachment, archive, labels, read_log};
use crate::engine::{AGENT_USER, BUILT_IN};

/// The folder for its files, in its container.
const FOLDER: &str = "/etc/rehearse";
/// The path of its authority in the agents' containers. Go programs trust every file in this folder.
pub(super) const TRUST_FILE: &str = "/etc/ssl/certs/rehearse-aws.pem";
/// How many lines of its log are read.
const LOG_LINES: usize = 50;

/// Returns the data for its answers; `None` if the agents do not use AWS.
pub(super) fn cloud(record: &ClusterRecord) -> Option<&rehearse_nomad::spec::Cloud> {
    record.spec.adoption.as_ref().and_then(Adoption::answered)
}

/// Returns the name of its container. Names of agents never contain a full stop.
fn name(record: &ClusterRecord) -> String {
    format!("rehearse-{}.aws", record.spec.name)
}

/// Returns the plan of its container.
pub(super) fn container(
    common: &Common,
    record: &ClusterRecord,
    tools: &ToolImage,
    network: &str,
) -> ContainerPlan {
    let arguments = ["cloud", "serve", FOLDER];
    ContainerPlan {
        hostname: "aws".to_owned(),
        network: NetworkAttachment::Network {
            id: network.to_owned(),
            address: record.subnet.responder(),
            link_local: Some(METADATA),
        },
        // It listens on ports 80 and 443 without being root.
        sysctls: [("net.ipv4.ip_unprivileged_port_start".into(), "0".into())].into(),
        ..tools.helper(name(record), labels::RESPONDER, &common.labels, &arguments)
    }
}

/// Returns a tar archive with its files: the machines, and a certificate for EC2's names, signed by the
/// cluster's own authority.
pub(super) fn files(
    record: &ClusterRecord,
    cloud: &rehearse_nomad::spec::Cloud,
    authority: &CertificateAuthority,
) -> Result<bytes::Bytes, TlsError> {
    let answered = Cloud {
        region: cloud.region.clone(),
        machines: cloud
            .machines
            .iter()
            .filter_map(|machine| machine_of(record, machine))
            .collect(),
    };
    let machines = serde_json::to_string(&answered).expect("machines are plain data");
    let leaf = authority.server_leaf(cloud.hosts().collect())?;
    let file = |name: &str| format!("{FOLDER}/{name}");
    let files = [
        (file(MACHINES_FILE), machines.as_str()),
        (file(AUTHORITY_FILE), authority.pair().certificate.as_str()),
        (file(CERTIFICATE_FILE), leaf.certificate.as_str()),
        (file(KEY_FILE), leaf.key.as_str()),
    ];
    Ok(archive::upload(AGENT_USER, &[(FOLDER, 0o700)], &files))
}

fn machine_of(record: &ClusterRecord, machine: &CloudMachine) -> Option<Machine> {
    let agent = record.agent(&machine.agent)?;
    let architecture = match agent.plan.arch {
        Arch::Arm64 => "arm64",
        // AWS has no s390x machines.
        Arch::Amd64 | Arch::S390x => "x86_64",
    };
    Some(Machine {
        name: machine.agent.to_string(),
        address: agent.plan.address,
        link_local: agent.plan.link_local(),
        instance_type: machine.instance_type.clone(),
        image: machine.image.clone(),
        zone: machine.zone.clone(),
        architecture: architecture.to_owned(),
        tags: machine.tags.clone(),
        metadata: machine.metadata,
        tokens: machine.tokens,
        shows_tags: machine.shows_tags,
        role: machine.role.clone(),
        may_describe: machine.may_describe,
    })
}

impl LocalCluster {
    /// Starts the container that answers in place of AWS, if the cluster has one, and waits until it
    /// answers. It must start before the agents: up to 1.9.3, Nomad never repeats a request that
    /// failed.
    pub(super) async fn start_responder(&self) -> Result<(), ToolError> {
        if cloud(&self.record).is_none() {
            return Ok(());
        }
        let container = name(&self.record);
        self.docker.start_container(&container).await?;
        let listeners = [(METADATA, 80), (Ipv4Addr::LOCALHOST, 443)];
        let [metadata, ec2] = listeners.map(|(address, port)| format!("{address}:{port}"));
        let both = format!("{metadata},{ec2}");
        let command = [
            BUILT_IN, "after", "-tcp", &both, "--", BUILT_IN, "net", "reach", &metadata, &ec2,
        ];
        let command = command.map(str::to_owned);
        let running = self.docker.exec(&container, &command).await?;
        let output = read_log(running.output).await?;
        if output
            .lines()
            .filter(|line| line.ends_with(" open"))
            .count()
            == listeners.len()
        {
            return Ok(());
        }
        Err(ToolError::Failed {
            command: format!("{BUILT_IN} cloud serve {FOLDER}"),
            code: self.docker.exec_code(&running.id).await?,
            said: self.responder_log().await.join("; "),
        })
    }

    /// Returns the last lines of its log.
    async fn responder_log(&self) -> Vec<String> {
        let log = self
            .docker
            .logs(&name(&self.record), Some(LOG_LINES), false);
        let text = read_log(log)
            .await
            .unwrap_or_else(|error| error.to_string());
        text.lines().map(str::to_owned).collect()
    }

    /// Returns the errors that it returned to the agents, without duplicates. They explain why a
    /// cluster does not find itself.
    pub(super) async fn ec2_answers(&self) -> Vec<String> {
        if cloud(&self.record).is_none() {
            return Vec::new();
        }
        let mut errors = Vec::new();
        for line in self.responder_log().await {
            let Some((address, rest)) = line
                .strip_prefix("ec2 ")
                .and_then(|text| text.split_once(' '))
            else {
                continue;
            };
            let sender = self
                .agents
                .iter()
                .find(|agent| agent.address.to_string() == address);
            let agent = match sender {
                Some(agent) => format!("`{}`", agent.name),
                None => address.to_owned(),
            };
            let message = rest.split_once(": ").map_or(rest, |(_, message)| message);
            let line = format!("{agent}: {message}");
            if !errors.contains(&line) {
                errors.push(line);
            }
        }
        errors
    }
}
