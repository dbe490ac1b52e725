//! Checks services and their health checks.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;
use rehearse_hcl::duration;

use super::{Rules, Violations, ports};
use crate::types::{SECOND, Service, ServiceCheck, TaskGroup};

/// The shortest interval and timeout of a check.
const MIN_TIME: i64 = SECOND;

/// Returns the errors in the services of a group.
pub(super) fn group_errors(group: &TaskGroup, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    let in_tasks = group
        .tasks
        .iter()
        .flat_map(|task| task.services.iter().flatten());
    let all: Vec<_> = group.services.iter().flatten().chain(in_tasks).collect();
    for (i, service) in group.services.iter().flatten().enumerate() {
        let title = format!("Service[{i}] {} validation failed", service.name);
        found.push_titled(Some(("service", i)), &title, errors(service));
        let known = |name: &str| group.tasks.iter().any(|task| task.name == name);
        let checks = service.checks.iter().flatten();
        for check in checks.filter(|check| !check.task_name.is_empty()) {
            found.push_if(
                !known(&check.task_name),
                format!(
                    "Check {} invalid: refers to non-existent task {}",
                    check.name, check.task_name
                ),
            );
        }
    }
    let duplicates = duplicates(group);
    found.push_if(
        !duplicates.is_empty() && rules.since(&[(1, 3, 3)]),
        format!("Services are not unique: {}", duplicates.join(", ")),
    );
    let first = all.first().map(|service| &service.provider);
    found.push_if(
        all.iter().any(|service| Some(&service.provider) != first),
        "Multiple service providers used: task group services must use the same provider",
    );
    found
}

/// Returns services with the same name, port and owner. They would have the same ID.
fn duplicates(group: &TaskGroup) -> Vec<String> {
    let group_services = group
        .services
        .iter()
        .flatten()
        .map(|service| ("group", service));
    let task_services = group.tasks.iter().flat_map(|task| {
        let services = task.services.iter().flatten();
        services.map(|service| (task.name.as_str(), service))
    });
    let mut seen = BTreeSet::new();
    let mut duplicates = BTreeSet::new();
    for (place, service) in group_services.chain(task_services) {
        let port = match service.port_label.as_str() {
            "" => String::new(),
            label => format!(":{label}"),
        };
        let id = format!("{place}->{}{port}", service.name);
        if !seen.insert(id.clone()) {
            duplicates.insert(id);
        }
    }
    duplicates.into_iter().collect()
}

/// Returns the errors in a task's services.
pub(super) fn task_errors(services: Option<&[Service]>) -> Violations {
    let mut found = Violations::default();
    let mut seen = BTreeSet::new();
    for (i, service) in services.unwrap_or_default().iter().enumerate() {
        let title = format!("service[{i}] {:?} validation failed", service.name);
        found.push_titled(Some(("service", i)), &title, errors(service));
        found.push_if(
            !seen.insert((&service.name, &service.port_label)),
            format!("service {:?} is duplicate", service.name),
        );
        let mut checks = BTreeSet::new();
        for check in service.checks.iter().flatten() {
            found.push_if(
                !checks.insert(&check.name),
                format!("check {:?} is duplicate", check.name),
            );
        }
    }
    found
}

fn errors(service: &Service) -> Violations {
    let mut found = Violations::default();
    found.push_if(
        !is_name(&service.name),
        format!(
            "Service name must be valid per RFC 1123 and can contain only alphanumeric characters or \
             dashes and must be no longer than 63 characters: {:?}",
            service.name
        ),
    );
    let on_update = service.on_update.as_str();
    let words = ["", "require_healthy", "ignore_warnings", "ignore"];
    found.push_if(
        !words.contains(&on_update),
        format!(
            "Service on_update must be \"require_healthy\", \"ignore_warnings\", or \"ignore\"; \
             not {on_update:?}"
        ),
    );
    let provider = service.provider.as_str();
    found.push_if(
        !matches!(provider, "consul" | "nomad"),
        format!("Service provider must be \"consul\", or \"nomad\"; not {provider:?}"),
    );
    let is_consul = provider == "consul";
    for check in service.checks.iter().flatten() {
        let needs_port = ports::needs_port(&check.check_type);
        if needs_port && service.port_label.is_empty() && check.port_label.is_empty() {
            found.push(format!(
                "Check {} invalid: check requires a port but neither check nor service {:?} have a port",
                check.name, service.name
            ));
        } else if let Some(why) = check_error(check, is_consul) {
            found.push(if is_consul {
                format!("Check {} invalid: {why}", check.name)
            } else {
                why
            });
        }
    }
    found
}

/// Returns whether a name is a valid host name (RFC 1123). Variables in `${...}` may have any value.
fn is_name(name: &str) -> bool {
    static VARIABLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\$\{[a-zA-Z0-9_.-]+\}").expect("it compiles"));
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new("^(?i:[a-z0-9]|[a-z0-9][a-z0-9-]{0,61}[a-z0-9])$").expect("it compiles")
    });
    NAME.is_match(&VARIABLE.replace_all(name, "ENV-VAR"))
}

/// Returns the first error in a check. Nomad does not report more.
fn check_error(check: &ServiceCheck, is_consul: bool) -> Option<String> {
    let kind = check.check_type.to_lowercase();
    let kinds: &[&str] = if is_consul {
        &["grpc", "tcp", "http", "script"]
    } else {
        &["tcp", "http"]
    };
    if !kinds.contains(&kind.as_str()) {
        let kinds = kinds.join(", ");
        return Some(format!(
            "invalid check type ({kind:?}), must be one of {kinds}"
        ));
    }
    if let Some(wrong) = path_error(&check.path).filter(|_| kind == "http") {
        return Some(format!("http type must have {wrong}"));
    }
    let min_time = duration::format(MIN_TIME);
    match check.interval {
        0 => {
            let text = "missing required value interval. Interval cannot be less than";
            return Some(format!("{text} {min_time}"));
        }
        interval if interval < MIN_TIME => {
            let interval = duration::format(interval);
            return Some(format!(
                "interval ({interval}) cannot be lower than {min_time}"
            ));
        }
        _ => {}
    }
    match check.timeout {
        0 => {
            let text = "missing required value timeout. Timeout cannot be less than";
            return Some(format!("{text} {min_time}"));
        }
        timeout if timeout < MIN_TIME => {
            let timeout = duration::format(timeout);
            let text = "is lower than required minimum timeout";
            return Some(format!("timeout ({timeout}) {text} {min_time}"));
        }
        _ => {}
    }
    match check.on_update.as_str() {
        "" | "ignore" | "require_healthy" => {}
        "ignore_warnings" if is_consul => {}
        "ignore_warnings" => {
            let text = "on_update may only be set to ignore_warnings for Consul service checks";
            return Some(text.to_owned());
        }
        other => {
            return Some(format!(
                "on_update must be \"require_healthy\", \"ignore_warnings\", or \"ignore\"; got {other:?}"
            ));
        }
    }
    let known = [
        "", "GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH",
    ];
    // Consul allows any method.
    let method = check.method.to_uppercase();
    let checks_method = !is_consul && check.check_type == "http";
    (checks_method && !known.contains(&method.as_str())).then(|| {
        format!(
            "method type {:?} not supported in Nomad http check",
            check.method
        )
    })
}

/// Returns what is missing in the path of an HTTP check, according to Go's rules for addresses.
fn path_error(path: &str) -> Option<&'static str> {
    if path.is_empty() {
        return Some("http path");
    }
    let ends_scheme = |c: char| !c.is_ascii_alphanumeric() && !"+-.".contains(c);
    let starts_with_letter = path.starts_with(|c: char| c.is_ascii_alphabetic());
    match path.find(ends_scheme) {
        Some(at) if starts_with_letter && path[at..].starts_with(':') => {
            return Some("relative http path");
        }
        _ => {}
    }
    let before = path.split(['?', '#']).next().unwrap_or_default();
    let first = before.split('/').next().unwrap_or_default();
    let mut escaped = before.split('%').skip(1);
    let is_escape = |text: &str| {
        let digits = text.as_bytes().get(..2);
        digits.is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
    };
    let wrong = path.contains(|c: char| c.is_ascii_control())
        || first.contains(':')
        || !escaped.all(is_escape);
    wrong.then_some("valid http path")
}
