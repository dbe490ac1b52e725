//! Reads `task` blocks.

use super::reader::BlockReader;
use super::{UnsimulatedPart, policies, services};
use crate::types::{
    DispatchPayload, Hook, Lifecycle, Network, Port, Resources, RestartPolicy, Task, Template,
};
use crate::{RAW_EXEC_NOT_SIMULATED, template};

/// Reads a `task` block. `restart` is the policy of its group.
pub(super) fn read(block: BlockReader<'_>, restart: &RestartPolicy) -> Task {
    let name = block.label();
    let driver = block.string("driver").unwrap_or_default();
    if driver == "raw_exec" {
        check_raw_exec_config(&block);
    }
    // Only tasks in containers can have another user here.
    let user = if driver == "docker" {
        block.string("user").unwrap_or_default()
    } else {
        String::new()
    };
    let task = Task {
        config: block.json("config"),
        env: block.string_map("env"),
        services: services::read(&block),
        constraints: policies::constraints(&block),
        affinities: policies::affinities(&block),
        resources: resources(&block),
        restart_policy: policies::restart(&block, restart),
        meta: block.string_map("meta"),
        kill_timeout: block.duration("kill_timeout"),
        kill_signal: block.string("kill_signal").unwrap_or_default(),
        leader: block.bool("leader").unwrap_or(false),
        shutdown_delay: block.duration("shutdown_delay").unwrap_or(0),
        log_config: policies::logs(&block),
        dispatch_payload: dispatch_payload(&block),
        lifecycle: lifecycle(&block),
        templates: templates(&block),
        name,
        driver,
        user,
    };
    block.finish();
    task
}

/// Reports options in the driver's block that are not simulated. As in Nomad, the client finds other
/// errors there: such a job can be registered, but its tasks fail.
fn check_raw_exec_config(task: &BlockReader<'_>) {
    let Some(config) = task.block("config") else {
        return;
    };
    for name in RAW_EXEC_NOT_SIMULATED {
        if config.has(name) {
            config.report_not_simulated_at(name, UnsimulatedPart::field(name, "config"));
        }
    }
}

/// Reads `template` blocks. Reports functions that are not simulated.
fn templates(task: &BlockReader<'_>) -> Option<Vec<Template>> {
    let mut all = Vec::new();
    for block in task.blocks("template") {
        let default = Template::default();
        let read = Template {
            source_path: block.string("source").unwrap_or_default(),
            dest_path: block.string("destination").unwrap_or_default(),
            embedded_tmpl: block.string("data").unwrap_or_default(),
            change_mode: block.string("change_mode").unwrap_or(default.change_mode),
            change_signal: block.string("change_signal").unwrap_or_default(),
            splay: block.duration("splay").unwrap_or(default.splay),
            perms: block.string("perms").unwrap_or(default.perms),
            left_delim: block.string("left_delimiter").unwrap_or(default.left_delim),
            right_delim: block
                .string("right_delimiter")
                .unwrap_or(default.right_delim),
            envvars: block.bool("env").unwrap_or(false),
        };
        if let Some(what) = template::not_simulated(&read) {
            let at = ["source", "data"].into_iter().find(|name| block.has(name));
            block.report_not_simulated_at(at.unwrap_or_default(), UnsimulatedPart::Template(what));
        }
        block.finish();
        all.push(read);
    }
    (!all.is_empty()).then_some(all)
}

fn lifecycle(task: &BlockReader<'_>) -> Option<Lifecycle> {
    let block = task.block("lifecycle")?;
    let hook = match block.string("hook").as_deref() {
        Some("prestart") => Hook::Prestart,
        Some("poststart") => Hook::Poststart,
        Some("poststop") => Hook::Poststop,
        Some(other) => {
            let text = format!("invalid hook `{other}`, expected prestart, poststart or poststop");
            block.report_at("hook", text);
            Hook::default()
        }
        None => Hook::default(),
    };
    let sidecar = block.bool("sidecar").unwrap_or(false);
    block.finish();
    Some(Lifecycle { hook, sidecar })
}

fn dispatch_payload(task: &BlockReader<'_>) -> Option<DispatchPayload> {
    let block = task.block("dispatch_payload")?;
    let file = block.string("file").unwrap_or_default();
    block.finish();
    Some(DispatchPayload { file })
}

fn resources(task: &BlockReader<'_>) -> Option<Resources> {
    let block = task.block("resources")?;
    // These are not simulated, but the task's services may use their ports.
    let networks = networks(&block);
    if networks.is_some() {
        block.report_not_simulated_at("network", UnsimulatedPart::field("network", "resources"));
    }
    let default = Resources::default();
    let resources = Resources {
        cpu: block.int("cpu").unwrap_or(default.cpu),
        memory_mb: block.int("memory").unwrap_or(default.memory_mb),
        disk_mb: block.int("disk").unwrap_or(default.disk_mb),
        networks,
    };
    block.finish();
    Some(resources)
}

/// Reads the `network` blocks of a group. Only one is simulated.
pub(super) fn networks(group: &BlockReader<'_>) -> Option<Vec<Network>> {
    let blocks = group.blocks("network");
    if let Some(second) = blocks.get(1) {
        second.report_not_simulated_at("", UnsimulatedPart::SecondNetwork);
    }
    let all: Vec<_> = blocks.into_iter().map(network).collect();
    (!all.is_empty()).then_some(all)
}

fn network(block: BlockReader<'_>) -> Network {
    let mode = block.string("mode").unwrap_or_default();
    if !matches!(mode.as_str(), "" | "host") {
        block.report_not_simulated_at("mode", UnsimulatedPart::NetworkMode(mode.clone()));
    }
    let mut network = Network {
        mode,
        ..Network::default()
    };
    for port in block.blocks("port") {
        let label = port.label();
        let to = port.int("to").unwrap_or(0);
        // Nomad also chooses the port if the number is negative.
        let fixed = port.int("static").unwrap_or(0).max(0);
        let value = u16::try_from(fixed).unwrap_or_else(|_| {
            port.report_at("static", format!("port {fixed} is outside 1 to 65535"));
            0
        });
        port.finish();
        let entry = Port {
            label,
            value,
            to,
            host_network: "default".to_owned(),
        };
        let list = if value == 0 {
            &mut network.dynamic_ports
        } else {
            &mut network.reserved_ports
        };
        list.get_or_insert_default().push(entry);
    }
    block.finish();
    network
}
