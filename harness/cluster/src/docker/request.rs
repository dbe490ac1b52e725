//! Converts a container's plan to the body of the request that creates it.
//!
//! The types of mounts are parsed, because the name of their enum differs between versions of bollard.

use std::collections::HashMap;

use bollard::models;

use super::{ContainerPlan, NetworkAttachment, VolumePlan};

/// Largest size of a container's log file: enough to find any error, but limited for a cluster that
/// runs for weeks.
const LOG_SIZE_MAX: &str = "20m";

/// Returns the body of the request.
pub(super) fn body(plan: &ContainerPlan) -> models::ContainerCreateBody {
    let exposed = plan
        .ports
        .iter()
        .map(|port| format!("{}/tcp", port.container))
        .collect();
    models::ContainerCreateBody {
        hostname: Some(plan.hostname.clone()).filter(|name| !name.is_empty()),
        user: Some(plan.user.clone()),
        working_dir: plan.working_directory.clone(),
        env: Some(plan.env.clone()),
        image: Some(plan.image.clone()),
        // The command is used as the entry point, so that the image's own entry point does not run.
        entrypoint: Some(plan.command.clone()),
        labels: Some(plan.labels.clone().into_iter().collect()),
        exposed_ports: Some(exposed),
        host_config: Some(host(plan)),
        networking_config: networking(plan),
        ..models::ContainerCreateBody::default()
    }
}

fn host(plan: &ContainerPlan) -> models::HostConfig {
    let mut ports = HashMap::new();
    for port in &plan.ports {
        let binding = models::PortBinding {
            host_ip: Some("127.0.0.1".to_owned()),
            host_port: Some(port.host.to_string()),
        };
        ports.insert(format!("{}/tcp", port.container), Some(vec![binding]));
    }
    let uses_engine = plan.engine_socket.is_some();
    let socket = plan.engine_socket.iter().map(|path| models::Mount {
        target: Some(rehearse_tools::docker::ENGINE_SOCKET.to_owned()),
        source: Some(path.clone()),
        typ: "bind".parse().ok(),
        ..models::Mount::default()
    });
    let extra_hosts = plan
        .hosts
        .iter()
        .map(|(name, address)| format!("{name}:{address}"))
        .collect();
    let dns = match plan.labels.get(rehearse_tools::docker::DNS) {
        Some(server) => Some(vec![server.clone()]),
        // Docker would pass unknown names on to this machine's name servers.
        None if plan.labels.contains_key(super::labels::SEALED) => {
            Some(vec!["127.0.0.1".to_owned()])
        }
        None => None,
    };
    models::HostConfig {
        extra_hosts: Some(extra_hosts),
        dns,
        network_mode: plan.network.mode(),
        port_bindings: Some(ports),
        mounts: Some(plan.volumes.iter().map(mount).chain(socket).collect()),
        cap_drop: uses_engine.then(|| vec!["ALL".to_owned()]),
        // SELinux does not let a confined process use the socket.
        security_opt: uses_engine.then(|| vec!["label=disable".to_owned()]),
        init: Some(plan.init),
        cap_add: Some(plan.capabilities.clone()),
        sysctls: Some(plan.sysctls.clone().into_iter().collect()),
        log_config: Some(models::HostConfigLogConfig {
            typ: Some("json-file".to_owned()),
            config: Some(HashMap::from([
                ("max-size".to_owned(), LOG_SIZE_MAX.to_owned()),
                ("max-file".to_owned(), "2".to_owned()),
            ])),
        }),
        ..models::HostConfig::default()
    }
}

fn mount(volume: &VolumePlan) -> models::Mount {
    models::Mount {
        target: Some(volume.path.clone()),
        source: Some(volume.name.clone()),
        typ: "volume".parse().ok(),
        volume_options: Some(models::MountVolumeOptions {
            labels: Some(volume.labels.clone().into_iter().collect()),
            driver_config: volume
                .size
                .map(|size| models::MountVolumeOptionsDriverConfig {
                    name: Some("local".to_owned()),
                    options: Some(in_memory(size)),
                }),
            ..models::MountVolumeOptions::default()
        }),
        ..models::Mount::default()
    }
}

/// Driver options for a volume of a fixed size. A volume in memory is the only kind that every engine
/// supports.
pub(super) fn in_memory(size: u64) -> HashMap<String, String> {
    let options = [
        ("type", "tmpfs".to_owned()),
        ("device", "tmpfs".to_owned()),
        ("o", format!("size={size}")),
    ];
    let options = options.map(|(key, value)| (key.to_owned(), value));
    HashMap::from(options)
}

fn networking(plan: &ContainerPlan) -> Option<models::NetworkingConfig> {
    let NetworkAttachment::Network {
        id,
        address,
        link_local,
    } = &plan.network
    else {
        return None;
    };
    let endpoint = models::EndpointSettings {
        ipam_config: Some(models::EndpointIpamConfig {
            ipv4_address: Some(address.to_string()),
            link_local_ips: link_local.map(|address| vec![address.to_string()]),
            ..models::EndpointIpamConfig::default()
        }),
        ..models::EndpointSettings::default()
    };
    Some(models::NetworkingConfig {
        endpoints_config: Some(HashMap::from([(id.clone(), endpoint)])),
    })
}
