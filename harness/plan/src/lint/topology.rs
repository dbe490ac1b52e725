//! Rules about the number, the location and the size of machines.

use std::collections::BTreeSet;

use rehearse_hcl::Number;
use rehearse_hcl::value::Value;
use rehearse_nomad::spec::Role;

use super::subject::{Subject, agent_site, per_machine, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{PlannedMachine, TerraformFact};
use crate::lists::{counted, joined};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "even-servers",
        severity: LintSeverity::Error,
        effect: LintImpact::Later,
        why: "an even number of servers tolerates no more failures than one server fewer, and if the network splits it in halves, neither half works",
        mend: "use 3 or 5 servers",
        check: |subject| {
            let is_even = |number: usize| number > 0 && number.is_multiple_of(2);
            if has_redundancy_zones(subject) {
                return Vec::new();
            }
            check_server_numbers(subject, is_even)
        },
    },
    Rule {
        id: "single-server",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "if the only server stops, nothing is scheduled. If its disk is lost, so is the state of the cluster",
        mend: "use 3 or 5 servers",
        check: |subject| check_server_numbers(subject, |number| number == 1),
    },
    Rule {
        id: "expect-mismatch",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "before the first election, the servers wait for `bootstrap_expect` servers. If it is too high, they wait forever. If it is too low, there may be two clusters",
        mend: "set `server.bootstrap_expect` to the number of servers",
        check: expect,
    },
    Rule {
        id: "servers-in-one-zone",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "if the zone fails, the majority of the servers is lost, and the cluster stops",
        mend: "distribute the servers over three availability zones",
        check: |subject| Vec::from_iter(one_zone(subject)),
    },
    Rule {
        id: "servers-places-unknown",
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "the zones of the servers are unknown, so it was not checked whether the cluster survives the loss of a zone",
        mend: "set what AWS would return (`--assume ADDRESS=VALUE`), or set a subnet for each server",
        check: unknown_places,
    },
    Rule {
        id: "server-also-client",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "tasks on a server compete with Raft for disk and memory, and a task that breaks out of its isolation controls a server",
        mend: "run servers and clients on separate machines",
        check: |subject| {
            subject.in_settings(&["client.enabled"], |PlannedMachine { agent, .. }| {
                (agent.is_on("server.enabled") && agent.is_on("client.enabled"))
                    .then_some("is both a server and a client")
            })
        },
    },
    Rule {
        id: "mixed-architectures",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "images and artifacts for one architecture fail on nodes with the other",
        mend: "use one architecture, or constrain jobs by `${attr.cpu.arch}`",
        check: |subject| {
            let clients = subject.of_role(Role::Client);
            let archs = BTreeSet::from_iter(clients.iter().filter_map(|client| client.arch));
            let names = joined(&archs, " and ");
            let message = format!("the clients have different architectures: {names}");
            let last = clients.last().filter(|_| archs.len() > 1);
            Vec::from_iter(last.map(|client| Hit::new(&client.site, message)))
        },
    },
];

/// Reports clusters with a wrong number of servers. If there are several clusters, the message contains the region.
fn check_server_numbers(subject: &Subject<'_>, is_wrong: impl Fn(usize) -> bool) -> Vec<Hit> {
    let clusters = subject.clusters();
    let mut hits = Vec::new();
    for (servers, number) in &clusters {
        if let Some(number) = *number
            && is_wrong(number)
            && let Some(server) = servers.first()
        {
            let mut message = match number {
                1 => "one server".to_owned(),
                _ => format!("{number} servers"),
            };
            if clusters.len() > 1 {
                message += &format!(" in {}", server.region);
            }
            hits.push(Hit::new(&server.site, message));
        }
    }
    hits
}

/// Returns whether there are redundancy zones. Then only one server in each zone votes, so the number
/// of servers does not matter.
fn has_redundancy_zones(subject: &Subject<'_>) -> bool {
    let mut servers = subject.of_role(Role::Server).into_iter();
    servers.any(|server| server.agent.get("server.redundancy_zone").is_some())
}

fn expect(subject: &Subject<'_>) -> Vec<Hit> {
    let clusters = subject.clusters();
    if subject.number_of(Role::Server).is_none() {
        return Vec::new();
    }
    per_machine(subject.partly_configured(), |machine| {
        let (_, number) = clusters
            .iter()
            .find(|(servers, _)| servers.iter().any(|server| std::ptr::eq(*server, machine)))?;
        let Some(setting) = machine.agent.get("server.bootstrap_expect") else {
            // The option may reach the command line through a variable.
            if machine.user_data.words().have_option(&["bootstrap-expect"])
                || !machine.agent.is_known()
                || super::subject::downloads_settings(machine)
                || super::agent::keeps_package_file(machine)
            {
                return None;
            }
            let message = "`bootstrap_expect` is not set, so the servers elect no leader";
            return Some((agent_site(machine), message.to_owned()));
        };
        let number = (*number)?;
        let expected = setting.value.as_number().and_then(Number::as_usize)?;
        // Each instance of a module may be a cluster of its own.
        let module = machine.address.rsplit_once("aws_")?.0;
        let beside = subject
            .cluster
            .of_role(Role::Server)
            .filter(|other| other.address.starts_with(module));
        (expected != number && (expected < 2 || beside.count() != expected)).then(|| {
            let are = if number == 1 { "is" } else { "are" };
            let servers = counted(number, "server");
            let message = format!("`bootstrap_expect` is {expected}, but there {are} {servers}");
            (setting.site, message)
        })
    })
}

/// Returns the known locations of three or more servers, and a hit for those that are unknown.
fn spread(subject: &Subject<'_>) -> (BTreeSet<String>, Vec<Hit>) {
    if subject.number_of(Role::Server) < Some(3) {
        return Default::default();
    }
    let (mut known, mut unknown) = (BTreeSet::new(), Vec::new());
    for server in subject.of_role(Role::Server) {
        for place in possible_places(subject, server) {
            let site = server.place.site().unwrap_or(&server.site).clone();
            match place {
                Ok(place) => drop(known.insert(place)),
                Err(what) => unknown.push((server, site, format!("its zone is unknown ({what})"))),
            }
        }
    }
    (known, per_place(unknown))
}

/// Returns the possible locations of a machine, or of the machines in a group. The error says why one is unknown.
fn possible_places(subject: &Subject<'_>, server: &PlannedMachine) -> Vec<Result<String, String>> {
    let own = subject.configuration.resource(&server.address);
    let zones = ["vpc_zone_identifier", "availability_zones"];
    let listed = own.and_then(|group| zones.iter().find_map(|name| group.field(name)?.elements()));
    if let Some(listed) = listed {
        return listed
            .iter()
            .map(|zone| match zone {
                Value::Unknown(unknown) => place_of_expression(subject, &unknown.expression),
                zone => zone
                    .to_text()
                    .ok_or_else(|| format!("`{}`", zone.to_json())),
            })
            .collect();
    }
    vec![match &server.place {
        TerraformFact::Known { value, .. } => Ok(value.clone()),
        TerraformFact::Unknown { expression, .. } => place_of_expression(subject, expression),
        // AWS chooses a location for each machine.
        TerraformFact::Absent => Err("no subnet is named".to_owned()),
    }]
}

/// Only for an attribute of a single subnet does the same expression mean the same location.
fn place_of_expression(subject: &Subject<'_>, expression: &str) -> Result<String, String> {
    let (address, _) = expression.rsplit_once('.').unwrap_or_default();
    match subject.configuration.resource(address) {
        Some(resource) if resource.id.kind == "aws_subnet" => Ok(expression.to_owned()),
        _ => Err(format!("`{expression}`")),
    }
}

fn one_zone(subject: &Subject<'_>) -> Option<Hit> {
    let (known, unknown) = spread(subject);
    let (place, number) = (known.first()?, subject.number_of(Role::Server)?);
    let server = subject.cluster.of_role(Role::Server).next()?;
    let site = server.place.site().unwrap_or(&server.site);
    let message = format!("all {number} servers are in the same place: {place}");
    (known.len() == 1 && unknown.is_empty()).then(|| Hit::new(site, message))
}

fn unknown_places(subject: &Subject<'_>) -> Vec<Hit> {
    let (known, unknown) = spread(subject);
    if known.len() < 2 { unknown } else { Vec::new() }
}
