//! Checks services and their health checks, as far as the simulated agent does not support them.

use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_jobspec::jobspec::ports::{self, PortUser};

use super::group::Group;
use super::{ValidationResult, filled, task};

/// The maximum length of `notes` in Consul.
const NOTES_MAX: usize = 255;

/// Options that count the results of a check. Only Consul supports them.
const CONSUL_COUNTERS: &[&str] = &[
    "success_before_passing",
    "failures_before_critical",
    "failures_before_warning",
];

/// Returns the values of `address_mode`. The first one is only for services, not for checks.
fn address_modes(verdict: &ValidationResult) -> &'static [&'static str] {
    let modes = &["auto", "", "host", "driver", "alloc", "alloc_ipv6"];
    if verdict.since(&[(1, 10, 4)]) {
        modes
    } else {
        &modes[..5]
    }
}

pub(super) fn validate(group: &Group<'_>, verdict: &mut ValidationResult) {
    for service in group.block.blocks("service") {
        validate_service(service, verdict);
        validate_group_service(service, group, verdict);
    }
    for task in &group.tasks {
        for service in task.blocks("service") {
            validate_service(service, verdict);
            validate_task_service(service, task, verdict);
        }
        validate_task_ports(group, task, verdict);
    }
}

/// Checks the rules that are the same for services of groups and of tasks.
fn validate_service(service: &JobFileBlock, verdict: &mut ValidationResult) {
    verdict.one_of(service, "address_mode", address_modes(verdict), |mode| {
        format!("invalid `address_mode` `{mode}`: use auto, host, driver, alloc or alloc_ipv6")
    });
    if filled(service, "address").is_some() {
        verdict.one_of(service, "address_mode", &["", "auto"], |_| {
            "a service with `address` needs `address_mode = \"auto\"`".to_owned()
        });
    }
    if let Some(identity) = service.block("identity") {
        let has_none = identity.texts("aud").is_some_and(|aud| aud.is_empty());
        let message = "`identity` of a service needs an `aud`";
        verdict.refuse_if(has_none, identity.at, message);
    }
    // Consul is the default.
    let provider = service.str("provider");
    let is_in_consul = provider.map(|name| matches!(name, "" | "consul"));
    if is_in_consul == Some(true) {
        validate_cluster(service, "Consul", verdict);
        let kinds = [
            "",
            "api-gateway",
            "ingress-gateway",
            "mesh-gateway",
            "terminating-gateway",
        ];
        let known = kinds[1..].join(", ");
        verdict.one_of(service, "kind", &kinds, |kind| {
            format!("invalid `kind` `{kind}`: use one of {known}")
        });
    }
    for check in service.blocks("check") {
        validate_check(check, service, verdict);
        match is_in_consul {
            Some(true) => validate_consul_check(check, service, verdict),
            Some(false) => validate_nomad_check(check, service, verdict),
            None => {}
        }
    }
}

/// Reports another cluster of Consul or Vault than `default`, which requires Nomad Enterprise.
pub(super) fn validate_cluster(block: &JobFileBlock, what: &str, verdict: &mut ValidationResult) {
    let cluster = block.text("cluster").unwrap_or_default();
    if !matches!(cluster.as_str(), "" | "default") {
        let what = format!("a {what} cluster other than `default`");
        verdict.refuse_without_enterprise(block.place("cluster"), &what);
    }
}

fn validate_check(check: &JobFileBlock, service: &JobFileBlock, verdict: &mut ValidationResult) {
    let kind = check.text("type").unwrap_or_default().to_lowercase();
    if kind == "script" && check.str("command") == Some("") {
        verdict.refuse(check.at, "a check of type script needs a `command`");
    }
    let known = ["", "passing", "warning", "critical"];
    verdict.one_of(check, "initial_status", &known, |status| {
        format!("invalid `initial_status` `{status}`: use passing, warning or critical")
    });
    let modes = &address_modes(verdict)[1..];
    verdict.one_of(check, "address_mode", modes, |mode| {
        format!("invalid `address_mode` `{mode}` of a check: use host, driver, alloc or alloc_ipv6")
    });
    if let Some(restart) = CheckRestart::of(check, service) {
        restart.validate(check, service, verdict);
    }
}

/// `check_restart` of a check. Missing values are inherited from the service.
struct CheckRestart {
    at: usize,
    limit: Option<i64>,
    grace: Option<i64>,
    ignores_warnings: Option<bool>,
}

impl CheckRestart {
    fn of(check: &JobFileBlock, service: &JobFileBlock) -> Option<Self> {
        let (own, outer) = (check.block("check_restart"), service.block("check_restart"));
        let first = own.or(outer)?;
        let limit = match own.map_or(Some(0), |own| own.int("limit", 0)) {
            Some(..=0) if outer.is_some() => outer?.int("limit", 0),
            limit => limit,
        };
        let grace = own.filter(|own| own.has("grace")).or(outer).or(own)?;
        let ignores = |block: Option<&JobFileBlock>| {
            block.map_or(Some(false), |block| block.bool("ignore_warnings"))
        };
        Some(Self {
            at: first.at,
            limit,
            grace: grace.duration("grace", 0),
            ignores_warnings: ignores(own)
                .zip(ignores(outer))
                .map(|(own, outer)| own || outer),
        })
    }

    fn validate(
        &self,
        check: &JobFileBlock,
        service: &JobFileBlock,
        verdict: &mut ValidationResult,
    ) {
        let on_update = match check.text("on_update") {
            Some(own) if own.is_empty() => service.text("on_update"),
            own => own,
        };
        match on_update.as_deref() {
            Some("ignore") => {
                let message = "`check_restart` cannot be used with `on_update = \"ignore\"`";
                verdict.refuse(self.at, message);
            }
            Some("ignore_warnings") if self.ignores_warnings == Some(false) => {
                let message = "`on_update = \"ignore_warnings\"` needs `ignore_warnings = true` in \
                               `check_restart`";
                verdict.refuse(self.at, message);
            }
            _ => {}
        }
        for (name, value) in [("limit", self.limit), ("grace", self.grace)] {
            let message = format!("`{name}` in `check_restart` must not be less than 0");
            verdict.refuse_if(value.is_some_and(|value| value < 0), self.at, message);
        }
    }
}

fn validate_consul_check(
    check: &JobFileBlock,
    service: &JobFileBlock,
    verdict: &mut ValidationResult,
) {
    let Some(kind) = check.text("type") else {
        return;
    };
    let exposes = check.bool("expose") == Some(true);
    let lower = kind.to_lowercase();
    if exposes && !matches!(lower.as_str(), "http" | "grpc") {
        let message = "`expose` is for checks of type http or grpc";
        verdict.refuse(check.place("expose"), message);
    }
    for name in CONSUL_COUNTERS {
        let is_set = check.int(name, 0).is_some_and(|count| count > 0);
        let message = format!("`{name}` is for checks of type tcp, http or grpc, not `{kind}`");
        let wrong = is_set && !ports::needs_port(&kind);
        verdict.refuse_if(wrong, check.place(name), message);
    }
    let notes = check.text("notes").unwrap_or_default().len();
    let message = format!("`notes` has {notes} characters, at most {NOTES_MAX} are allowed");
    verdict.refuse_if(notes > NOTES_MAX, check.place("notes"), message);
    let connect = service.block("connect");
    let has_sidecar = connect.is_some_and(|connect| connect.block("sidecar_service").is_some());
    let message = "a service with a Connect sidecar cannot have a check of type tcp";
    verdict.refuse_if(kind == "tcp" && has_sidecar, check.at, message);
}

/// Reports options that health checks of Nomad's own services do not support.
fn validate_nomad_check(
    check: &JobFileBlock,
    service: &JobFileBlock,
    verdict: &mut ValidationResult,
) {
    let only = |name: &str| format!("`{name}` is for checks of Consul services only");
    let mut wrong = Vec::new();
    if check.bool("expose") == Some(true) {
        wrong.push("expose");
    }
    let counts = CONSUL_COUNTERS.iter().copied();
    wrong.extend(counts.filter(|name| check.int(name, 0).is_some_and(|count| count > 0)));
    if filled(check, "tls_server_name").is_some() {
        wrong.push("tls_server_name");
    }
    let verified = verdict.since(&[(1, 4, 13), (1, 5, 9), (1, 6, 2)]);
    let verifies = verified && !verdict.since(&[(1, 9, 6)]);
    if verifies && check.bool("tls_skip_verify") == Some(true) {
        wrong.push("tls_skip_verify");
    }
    for name in wrong {
        verdict.refuse(check.place(name), only(name));
    }
    if check.str("address_mode") == Some("driver") {
        let message = only("address_mode = \"driver\"");
        verdict.refuse(check.place("address_mode"), message);
    }
    let restart = CheckRestart::of(check, service);
    if let Some(restart) = restart.filter(|restart| restart.ignores_warnings == Some(true)) {
        verdict.refuse(restart.at, only("ignore_warnings"));
    }
}

fn validate_group_service(
    service: &JobFileBlock,
    group: &Group<'_>,
    verdict: &mut ValidationResult,
) {
    if service.str("address_mode") == Some("driver") {
        let message = "`address_mode = \"driver\"` is for services of a task, not of a group";
        verdict.refuse(service.place("address_mode"), message);
    }
    let of_task = service.text("task");
    for check in service.blocks("check") {
        let kind = check.text("type").unwrap_or_default();
        let own = check.text("task");
        let (Some(of_task), Some(own)) = (&of_task, own) else {
            continue;
        };
        let has_task = !of_task.is_empty() || !own.is_empty();
        if kind == "script" && !has_task {
            let message = "a script check of a group's service needs a `task` to run in";
            verdict.refuse(check.at, message);
        }
        if has_task && check.str("address_mode") == Some("driver") {
            let message = "`address_mode = \"driver\"` is for checks of a task's services";
            verdict.refuse(check.place("address_mode"), message);
        }
        // Since 1.4.0, a check inherits the task of its service. Until 1.4.2, that caused an error.
        let counted = !own.is_empty() || (has_task && verdict.since(&[(1, 4, 0)]));
        let refused = counted && !verdict.since(&[(1, 4, 2)]);
        let message = format!("`task` is for checks of type script or grpc, not `{kind}`");
        let wrong = refused && !matches!(kind.as_str(), "script" | "grpc");
        verdict.refuse_if(wrong, check.place("task"), message);
    }
    warn_of_unknown_port(service, group, verdict);
}

/// Warns of an unknown port in a service of a group. Nomad only looks it up when the group runs.
fn warn_of_unknown_port(service: &JobFileBlock, group: &Group<'_>, verdict: &mut ValidationResult) {
    let Some(port) = service.text("port").filter(|port| !port.is_empty()) else {
        return;
    };
    // The client replaces `${NOMAD_PORT_x}`. Nomad adds ports with names like `connect-...`.
    let is_filled_in = port.contains("${") || port.starts_with("connect-");
    let networks = group.networks();
    let of_tasks = group.tasks.iter().copied().flat_map(task::networks);
    let all = networks.into_iter().chain(of_tasks);
    let labels: Vec<&str> = all
        .flat_map(|network| network.blocks("port"))
        .map(JobFileBlock::label)
        .collect();
    if !is_filled_in && !labels.contains(&port.as_str()) && port.parse::<i64>().is_err() {
        let hint = rehearse_nomad::spelling::suggest(&port, labels);
        let message = format!(
            "no network of the group has a port `{port}`{hint}: Nomad accepts the job, but does not register the service"
        );
        verdict.warn(service.place("port"), message);
    }
}

fn validate_task_service(
    service: &JobFileBlock,
    task: &JobFileBlock,
    verdict: &mut ValidationResult,
) {
    for block in std::iter::once(service).chain(service.blocks("check")) {
        if let Some(mode @ ("alloc" | "alloc_ipv6")) = block.str("address_mode") {
            let message =
                format!("`address_mode = \"{mode}\"` is for services of a group, not of a task");
            verdict.refuse(block.place("address_mode"), message);
        }
    }
    if let Some(connect) = service.block("connect") {
        let message = "`connect` is for services of a group, not of a task";
        verdict.refuse(connect.at, message);
    }
    if let Some(other) = filled(service, "task").filter(|other| *other != task.label()) {
        let message = format!(
            "a service of task `{}` cannot belong to task `{other}`: remove `task`, or move the service to the group",
            task.label()
        );
        let holds = verdict.since(&[(1, 4, 0)]);
        verdict.refuse_if(holds, service.place("task"), message);
    }
    for check in service.blocks("check") {
        if check.bool("expose") == Some(true) {
            let message = "`expose` is for checks of a group's services, not of a task's";
            verdict.refuse(check.place("expose"), message);
        }
    }
}

/// Checks the ports in a task's services. They must be in the group's first network, or in the task's own.
fn validate_task_ports(group: &Group<'_>, task: &JobFileBlock, verdict: &mut ValidationResult) {
    let networks = group.networks().into_iter().take(1);
    let networks: Vec<_> = networks.chain(task::networks(task)).collect();
    let ports = networks.iter().flat_map(|network| network.blocks("port"));
    let labels: BTreeSet<&str> = ports.map(JobFileBlock::label).collect();
    let services: Vec<_> = task.blocks("service").filter_map(port_user).collect();
    let errors = ports::unknown_port_errors(&services, &labels);
    verdict.refused.extend(errors);
}

/// Returns the ports that a service uses; `None` if any is unknown.
fn port_user(service: &JobFileBlock) -> Option<PortUser<'_>> {
    let mut checks = Vec::new();
    for check in service.blocks("check") {
        let by_driver = check.str("address_mode")? == "driver";
        let (name, port) = (check.str("name")?, check.str("port")?);
        if ports::needs_port(check.str("type")?) {
            checks.push(ports::CheckedPort {
                check: name,
                port,
                by_driver,
                at: check.place("port"),
            });
        }
    }
    Some(PortUser {
        name: service.str("name").unwrap_or_default(),
        port: service.str("port")?,
        by_driver: service.str("address_mode")? == "driver",
        checks,
        at: service.place("port"),
    })
}
