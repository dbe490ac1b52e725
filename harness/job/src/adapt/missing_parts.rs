//! Parts of a job's file that the job type of simulated agents does not have, but that are replaced by something
//! else: volumes, Vault, and upstream services of Consul Connect.

use rehearse_jobspec::jobspec::JobFileBlock;
use serde_json::{Map, Value, json};

use crate::json::list_mut;

/// Adds these parts to a job that was parsed from the file.
pub(super) fn add(job: &mut Value, file: &JobFileBlock) {
    let Some(block) = file.block("job") else {
        return;
    };
    let groups = list_mut(job, "TaskGroups").iter_mut();
    for (group, written) in groups.zip(block.blocks("group")) {
        group["Volumes"] = volumes(written);
        services(group, written);
        let vault = written.block("vault").or(block.block("vault"));
        for (task, written) in list_mut(group, "Tasks")
            .iter_mut()
            .zip(written.blocks("task"))
        {
            services(task, written);
            task["Artifacts"] = written
                .blocks("artifact")
                .map(|artifact| json!({ "GetterSource": artifact.text("source") }))
                .collect();
            task["VolumeMounts"] = written.blocks("volume_mount").map(volume_mount).collect();
            if let Some(vault) = written.block("vault").or(vault) {
                let env = !vault.has("env") || vault.bool("env") == Some(true);
                task["Vault"] = json!({ "Env": env });
            }
        }
    }
}

fn volumes(group: &JobFileBlock) -> Value {
    let mut volumes = Map::new();
    for block in group.blocks("volume") {
        let volume = json!({
            "Type": block.text("type"),
            "Source": block.text("source"),
            "ReadOnly": block.bool("read_only"),
            "PerAlloc": block.bool("per_alloc"),
            "AccessMode": block.text("access_mode"),
        });
        volumes.insert(block.label().to_owned(), volume);
    }
    Value::Object(volumes)
}

fn volume_mount(block: &JobFileBlock) -> Value {
    json!({
        "Volume": block.text("volume"),
        "Destination": block.text("destination"),
        "ReadOnly": block.bool("read_only"),
    })
}

fn services(of: &mut Value, written: &JobFileBlock) {
    let services = list_mut(of, "Services").iter_mut();
    for (service, written) in services.zip(written.blocks("service")) {
        let Some(connect) = written.block("connect") else {
            continue;
        };
        let gateway = connect
            .block("gateway")
            .and_then(|gateway| gateway.block("terminating"));
        service["Connect"] = json!({ "Gateway": { "Terminating": gateway.map(|_| json!({})) } });
        let sidecar = connect.block("sidecar_service");
        let Some(proxy) = sidecar.and_then(|sidecar| sidecar.block("proxy")) else {
            continue;
        };
        let mut upstreams = Vec::new();
        for block in proxy.blocks("upstreams") {
            upstreams.push(json!({
                "DestinationName": block.text("destination_name"),
                "Datacenter": block.text("datacenter"),
                "DestinationPeer": block.text("destination_peer"),
                "LocalBindPort": block.int("local_bind_port", 0),
            }));
        }
        service["Connect"] = json!({ "SidecarService": { "Proxy": { "Upstreams": upstreams } } });
    }
}
