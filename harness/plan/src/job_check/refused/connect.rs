//! Checks Consul Connect: sidecars, native services, gateways, and checks that go through a sidecar.

use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_jobspec::types::Job;

use super::group::Group;
use super::{ValidationResult, below};

/// The type of user IDs for a transparent proxy.
type Uid = u16;

/// Returns whether servers add a task to the group, for the proxy of a sidecar or gateway. They only do
/// so if the group has a network.
pub(super) fn adds_task(group: &Group<'_>) -> bool {
    let has = |proxy| !below(group.block, &["service", "connect", proxy]).is_empty();
    (has("sidecar_service") || has("gateway")) && !group.networks().is_empty()
}

/// Sets the port that servers add to the service of a terminating gateway if it has none.
pub(super) fn add_ports(written: &JobFileBlock, job: &mut Job) {
    for (block, group) in written.blocks("group").zip(&mut job.task_groups) {
        if block.block("network").is_none() {
            continue;
        }
        let services = group.services.iter_mut().flatten();
        for (service, read) in block.blocks("service").zip(services) {
            let is_terminating = !below(service, &["connect", "gateway", "terminating"]).is_empty();
            if is_terminating && read.port_label.is_empty() {
                read.port_label = format!("connect-terminating-{}", read.name);
            }
        }
    }
}

pub(super) fn validate(group: &Group<'_>, verdict: &mut ValidationResult) {
    let mut upstreams = BTreeSet::new();
    for service in group.block.blocks("service") {
        validate_exposed_checks(service, group, verdict);
        let Some(connect) = service.block("connect") else {
            continue;
        };
        if service.str("provider") == Some("nomad") {
            let message = "`connect` needs a Consul service, but `provider` is nomad";
            verdict.refuse(connect.at, message);
            continue;
        }
        let Some(native) = connect.bool("native") else {
            continue;
        };
        let sidecar = connect.block("sidecar_service");
        let gateway = connect.block("gateway");
        for task in connect.blocks("sidecar_task") {
            validate_sidecar_task(task, verdict);
        }
        let kinds = [native, sidecar.is_some(), gateway.is_some()];
        if kinds.into_iter().filter(|is_set| *is_set).count() != 1 {
            let message =
                "`connect` needs exactly one of `native = true`, `sidecar_service` and `gateway`";
            verdict.refuse(connect.at, message);
            continue;
        }
        if native {
            validate_native_service(service, connect, group, verdict);
        }
        if let Some(sidecar) = sidecar {
            validate_network_mode(sidecar.at, "a Connect sidecar", false, group, verdict);
            validate_sidecar_names(service, group, verdict);
            validate_upstreams(sidecar, &mut upstreams, verdict);
            validate_transparent_proxy(sidecar, group, verdict);
        }
        if let Some(gateway) = gateway {
            validate_network_mode(gateway.at, "a Connect gateway", true, group, verdict);
            let lacks_port = service.str("port") == Some("") && !group.networks().is_empty();
            validate_gateway(gateway, lacks_port, verdict);
        }
    }
}

/// Checks that the group has exactly one network, with a mode that proxies support.
fn validate_network_mode(
    at: usize,
    what: &str,
    takes_host: bool,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    let networks = group.networks();
    let [network] = networks.as_slice() else {
        let message = format!(
            "{what} needs exactly one `network` in its group, but there are {}",
            networks.len()
        );
        verdict.refuse(at, message);
        return;
    };
    let Some(mode) = network.text("mode") else {
        return;
    };
    let is_good = match mode.as_str() {
        "bridge" => true,
        "host" => takes_host,
        other => other.starts_with("cni/") && verdict.since(&[(1, 11, 0)]),
    };
    let host = if takes_host { "`host`, " } else { "" };
    let found = match mode.as_str() {
        "" => "it has none".to_owned(),
        other => format!("it is `{other}`"),
    };
    let message =
        format!("{what} needs a network with mode {host}`bridge` or `cni/...`, but {found}");
    verdict.refuse_if(!is_good, network.place("mode"), message);
}

fn validate_native_service(
    service: &JobFileBlock,
    connect: &JobFileBlock,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    if service.str("port") == Some("") {
        let message = "a Connect native service needs a `port`";
        verdict.refuse_if(verdict.since(&[(1, 9, 2)]), connect.at, message);
    }
    let Some(task) = service.text("task") else {
        return;
    };
    if task.is_empty() {
        // If there is only one task and a network, servers set it.
        let is_clear = group.tasks.len() == 1 && !group.networks().is_empty();
        let message = "a Connect native service needs a `task`";
        verdict.refuse_if(!is_clear, connect.at, message);
    } else if !group
        .tasks
        .iter()
        .any(|candidate| candidate.label() == task)
    {
        let message = format!("the group has no task `{task}`");
        verdict.refuse(service.place("task"), message);
    }
}

fn validate_sidecar_names(
    service: &JobFileBlock,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    let name = service.text("name").unwrap_or_default();
    for (what, name, at) in [
        ("service", name.as_str(), service.place("name")),
        ("group", group.name, group.block.at),
    ] {
        // `${...}` is replaced before the name is checked.
        let written = name.split("${").map(|part| match part.split_once('}') {
            Some((_, after)) => after,
            None => part,
        });
        let written: String = written.collect();
        let message =
            format!("the name of a {what} with a Connect sidecar must be in lower case: `{name}`");
        verdict.refuse_if(written != written.to_lowercase(), at, message);
    }
}

/// Checks `sidecar_task`, which changes the task that servers add. A value of 0 changes nothing.
fn validate_sidecar_task(task: &JobFileBlock, verdict: &mut ValidationResult) {
    for resources in task.blocks("resources") {
        for (name, least, what) in [("cpu", 1, "CPU"), ("memory", 10, "MemoryMB")] {
            let value = resources.int(name, 0).unwrap_or(0);
            let message = format!("minimum {what} value is {least}; got {value}");
            let wrong = value != 0 && value < least;
            verdict.refuse_if(wrong, resources.place(name), message);
        }
    }
}

/// Checks that each upstream has its own address.
fn validate_upstreams(
    sidecar: &JobFileBlock,
    seen: &mut BTreeSet<String>,
    verdict: &mut ValidationResult,
) {
    for upstream in below(sidecar, &["proxy", "upstreams"]) {
        let (Some(socket), Some(address), Some(port)) = (
            upstream.text("local_bind_socket_path"),
            upstream.text("local_bind_address"),
            upstream.int("local_bind_port", 0),
        ) else {
            continue;
        };
        let listener = match socket.as_str() {
            "" => format!("{address}:{port}"),
            socket => socket.to_owned(),
        };
        let message = format!("another upstream of the group listens on `{listener}`");
        if !seen.insert(listener) {
            verdict.refuse_if(verdict.since(&[(1, 1, 2)]), upstream.at, message);
        }
    }
}

fn validate_transparent_proxy(
    sidecar: &JobFileBlock,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    let proxy = sidecar.block("proxy");
    let Some(block) = proxy.and_then(|proxy| proxy.block("transparent_proxy")) else {
        return;
    };
    let message = "a group with `transparent_proxy` can have only one `connect` block";
    let connected = below(group.block, &["service", "connect"]).len();
    verdict.refuse_if(connected > 1, block.at, message);
    let has_dns = !below(group.block, &["network", "dns"]).is_empty();
    let message = "`dns` in `network` needs `no_dns = true` in `transparent_proxy`";
    let wrong = has_dns && block.bool("no_dns") == Some(false);
    verdict.refuse_if(wrong, block.at, message);
    let mut users = block.texts("exclude_uids").unwrap_or_default();
    users.extend(block.text("uid").filter(|uid| !uid.is_empty()));
    for user in users {
        let message = format!("invalid user ID `{user}`: use a number up to {}", Uid::MAX);
        verdict.refuse_if(user.parse::<Uid>().is_err(), block.at, message);
    }
    for range in block.texts("exclude_outbound_cidrs").unwrap_or_default() {
        let message = format!("`{range}` is not an address range, expected one like `10.0.0.0/8`");
        let wrong = rehearse_nomad::spec::parse_network(&range).is_none();
        verdict.refuse_if(wrong, block.at, message);
    }
    for port in block.texts("exclude_inbound_ports").unwrap_or_default() {
        let is_known = port.parse::<u16>().is_ok() || is_static(&port, group);
        let message = format!(
            "`{port}` in `exclude_inbound_ports` is neither a number nor a port with `static`"
        );
        verdict.refuse_if(!is_known, block.at, message);
    }
}

fn validate_gateway(gateway: &JobFileBlock, lacks_port: bool, verdict: &mut ValidationResult) {
    let kinds = ["ingress", "terminating", "mesh"];
    let count = kinds.iter().filter(|kind| gateway.block(kind).is_some());
    if count.count() != 1 {
        let message = "`gateway` needs exactly one of `ingress`, `terminating` and `mesh`";
        verdict.refuse(gateway.at, message);
    }
    if let Some(proxy) = gateway.block("proxy") {
        validate_gateway_proxy(proxy, verdict);
    }
    for (kind, part) in [("ingress", "listener"), ("terminating", "service")] {
        if let Some(block) = gateway.block(kind) {
            let message = format!("`{kind}` needs a `{part}`");
            verdict.refuse_if(block.block(part).is_none(), block.at, message);
        }
    }
    for listener in below(gateway, &["ingress", "listener"]) {
        validate_listener(listener, verdict);
    }
    for linked in below(gateway, &["terminating", "service"]) {
        validate_linked_service(linked, verdict);
    }
    if let Some(mesh) = gateway.block("mesh") {
        let message = "the service of a mesh gateway needs a `port`";
        verdict.refuse_if(lacks_port, mesh.at, message);
    }
}

fn validate_gateway_proxy(proxy: &JobFileBlock, verdict: &mut ValidationResult) {
    let kinds = ["", "STRICT_DNS", "LOGICAL_DNS"];
    verdict.one_of(proxy, "envoy_dns_discovery_type", &kinds, |kind| {
        format!("invalid DNS discovery `{kind}`: use STRICT_DNS or LOGICAL_DNS")
    });
    for address in proxy.blocks("envoy_gateway_bind_addresses") {
        let message = "`envoy_gateway_bind_addresses` needs an `address`";
        verdict.require(address, "address", message);
        let port = address.int("port", 0);
        let message = "`envoy_gateway_bind_addresses` needs a `port` above 0";
        let wrong = port.is_some_and(|port| port <= 0 && port != -1);
        verdict.refuse_if(wrong, address.place("port"), message);
    }
}

fn validate_listener(listener: &JobFileBlock, verdict: &mut ValidationResult) {
    if listener.int("port", 0).is_some_and(|port| port <= 0) {
        let message = "`listener` needs a `port` above 0";
        verdict.refuse(listener.place("port"), message);
    }
    let protocol = match listener.str("protocol") {
        None => return,
        Some("") => "tcp",
        Some(protocol) => protocol,
    };
    let is_known = match protocol {
        "tcp" | "http" => true,
        "http2" | "grpc" => verdict.since(&[(1, 2, 0)]),
        _ => false,
    };
    let message =
        format!("invalid protocol `{protocol}` of a listener: use tcp, http, http2 or grpc");
    verdict.refuse_if(!is_known, listener.place("protocol"), message);
    let services: Vec<_> = listener.blocks("service").collect();
    let message = "`listener` needs a `service`";
    verdict.refuse_if(services.is_empty(), listener.at, message);
    for service in services {
        let (Some(name), Some(hosts)) = (service.text("name"), service.texts("hosts")) else {
            continue;
        };
        let any = name == "*";
        let message = "`service` of a listener needs a `name`";
        verdict.refuse_if(name.is_empty(), service.at, message);
        let message = "a listener for tcp needs the name of one service, not `*`";
        verdict.refuse_if(any && protocol == "tcp", service.place("name"), message);
        let message =
            "`hosts` cannot be used with a tcp listener or with the wildcard service (`*`)";
        // Earlier versions require `hosts`.
        let optional = verdict.since(&[(1, 3, 10), (1, 4, 5)]);
        let wrong = !hosts.is_empty() && (protocol == "tcp" || (any && optional));
        verdict.refuse_if(wrong, service.place("hosts"), message);
        let message = format!("a listener for {protocol} needs `hosts`");
        let missing = hosts.is_empty() && !any && protocol != "tcp";
        verdict.refuse_if(!optional && missing, service.at, message);
    }
}

fn validate_linked_service(linked: &JobFileBlock, verdict: &mut ValidationResult) {
    let has = |name| linked.text(name).map(|text| !text.is_empty());
    verdict.require(linked, "name", "`service` of a gateway needs a `name`");
    let [Some(authority), Some(certificate), Some(key), Some(sni)] =
        ["ca_file", "cert_file", "key_file", "sni"].map(has)
    else {
        return;
    };
    let message = "`cert_file`, `key_file` and `sni` need a `ca_file`";
    let wrong = (certificate || key || sni) && !authority;
    verdict.refuse_if(wrong, linked.at, message);
    let message = "`cert_file` and `key_file` must be set together";
    verdict.refuse_if(certificate != key, linked.at, message);
}

/// Checks the health checks with which Consul uses the sidecar.
fn validate_exposed_checks(
    service: &JobFileBlock,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    let connect = service.block("connect");
    let sidecar = connect.and_then(|connect| connect.block("sidecar_service"));
    for check in service.blocks("check") {
        if check.bool("expose") != Some(true) {
            continue;
        }
        let at = check.place("expose");
        if sidecar.is_none() {
            let message = "`expose` needs a service with a Connect sidecar (`sidecar_service`)";
            verdict.refuse(at, message);
            continue;
        }
        validate_network_mode(at, "a check with `expose`", false, group, verdict);
        let path = check.text("path").unwrap_or_default();
        let port = service.text("port");
        if let Some(port) = port.filter(|_| path.starts_with('/'))
            && !is_static(&port, group)
            && !port.parse::<i64>().is_ok_and(|number| number > 0)
        {
            let message = format!(
                "`expose` needs the port number of the service in `port`, but it is `{port}`"
            );
            verdict.refuse(at, message);
        }
    }
}

/// Returns whether the port with this label has `static`.
fn is_static(port: &str, group: &Group<'_>) -> bool {
    let mut ports = below(group.block, &["network", "port"]).into_iter();
    ports.any(|block| block.label() == port && block.int("static", 0) != Some(0))
}
