//! Rules about the number, the location and the size of machines.

use std::collections::BTreeSet;

use super::subject::{Subject, agent_site, per_place};
use super::{Effect, Hit, Rule, Severity};
use crate::spec::Role;
use crate::terraform::Number;
use crate::terraform::aws::{Fact, Machine};
use crate::terraform::source::Site;
use crate::terraform::value::Value;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "even-servers",
        severity: Severity::Error,
        effect: Effect::Later,
        why: "an even number of servers tolerates no more failures than one server fewer, and if the network splits it in halves, neither half works",
        mend: "use 3 or 5 servers",
        check: |subject| {
            let is_even = |number: usize| number > 0 && number.is_multiple_of(2);
            if has_redundancy_zones(subject) {
                return Vec::new();
            }
            check_server_numbers(subject, is_even, |number| format!("{number} servers"))
        },
    },
    Rule {
        id: "single-server",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "if the only server stops, nothing is scheduled. If its disk is lost, so is the state of the cluster",
        mend: "use 3 or 5 servers",
        check: |subject| {
            check_server_numbers(subject, |number| number == 1, |_| "one server".to_owned())
        },
    },
    Rule {
        id: "expect-mismatch",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "before the first election, the servers wait for `bootstrap_expect` servers. If it is too high, they wait forever. If it is too low, there may be two clusters",
        mend: "set `server.bootstrap_expect` to the number of servers",
        check: expect,
    },
    Rule {
        id: "servers-in-one-zone",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "if the zone fails, the majority of the servers is lost, and the cluster stops",
        mend: "distribute the servers over three availability zones",
        check: one_zone,
    },
    Rule {
        id: "servers-places-unknown",
        severity: Severity::Note,
        effect: Effect::Unjudged,
        why: "the zones of the servers are unknown, so it was not checked whether the cluster survives the loss of a zone",
        mend: "set what AWS would return (`--assume ADDRESS=VALUE`), or set a subnet for each server",
        check: unknown_places,
    },
    Rule {
        id: "server-also-client",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "tasks on a server compete with Raft for disk and memory, and a task that breaks out of its isolation controls a server",
        mend: "run servers and clients on separate machines",
        check: |subject| {
            let both = subject.configured().into_iter().filter(|machine| {
                machine.agent.flag("server.enabled") == Some(true)
                    && machine.agent.flag("client.enabled") == Some(true)
            });
            per_place(both.map(|machine| {
                let site = machine
                    .agent
                    .get("client.enabled")
                    .map_or_else(|| agent_site(machine), |setting| setting.site);
                (machine, site, "is both a server and a client".to_owned())
            }))
        },
    },
    Rule {
        id: "mixed-architectures",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "images and artifacts for one architecture fail on nodes with the other",
        mend: "use one architecture, or constrain jobs by `${attr.cpu.arch}`",
        check: |subject| {
            let archs: BTreeSet<_> = subject
                .of_role(Role::Client)
                .iter()
                .filter_map(|client| client.arch)
                .collect();
            let names: Vec<String> = archs.iter().map(ToString::to_string).collect();
            match subject.of_role(Role::Client).last() {
                Some(client) if archs.len() > 1 => vec![Hit::new(
                    &client.site,
                    format!(
                        "the clients have different architectures: {}",
                        names.join(" and ")
                    ),
                )],
                _ => Vec::new(),
            }
        },
    },
];

/// Reports clusters with a wrong number of servers. If there are several clusters, the message contains the region.
fn check_server_numbers(
    subject: &Subject<'_>,
    is_wrong: impl Fn(usize) -> bool,
    describe: impl Fn(usize) -> String,
) -> Vec<Hit> {
    let clusters = subject.clusters();
    let mut hits = Vec::new();
    for (servers, number) in &clusters {
        if let Some(number) = *number
            && is_wrong(number)
            && let Some(server) = servers.first()
        {
            let place = match clusters.len() {
                1 => String::new(),
                _ => format!(" in {}", server.region),
            };
            hits.push(Hit::new(&server.site, describe(number) + &place));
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
    per_place(
        subject
            .partly_configured()
            .filter(|machine| machine.role == Some(Role::Server))
            .filter_map(|machine| {
                let Some(setting) = machine.agent.get("server.bootstrap_expect") else {
                    // The option may reach the command line through a variable.
                    if machine.user_data.words().have_option(&["bootstrap-expect"])
                        || !super::obstacles::is_known(machine)
                        || super::subject::downloads_settings(machine)
                        || super::agent::keeps_package_file(machine)
                    {
                        return None;
                    }
                    return Some((
                        machine,
                        agent_site(machine),
                        "`bootstrap_expect` is not set, so the servers elect no leader".to_owned(),
                    ));
                };
                let (_, number) = clusters.iter().find(|(servers, _)| {
                    servers.iter().any(|server| std::ptr::eq(*server, machine))
                })?;
                let number = (*number)?;
                let expected = setting.value.as_number().and_then(Number::as_usize)?;
                // Each instance of a module may be a cluster of its own.
                let module = machine.address.rsplit_once("aws_")?.0;
                let beside = subject
                    .cluster
                    .of_role(Role::Server)
                    .filter(|other| other.address.starts_with(module));
                (expected != number && (expected < 2 || beside.count() != expected)).then(|| {
                    let actual = match number {
                        1 => "is 1 server".to_owned(),
                        _ => format!("are {number} servers"),
                    };
                    let message = format!("`bootstrap_expect` is {expected}, but there {actual}");
                    (machine, setting.site, message)
                })
            }),
    )
}

/// The locations of the servers of a cluster: the known ones, and why others are unknown.
struct Spread<'a> {
    known: BTreeSet<String>,
    unknown: Vec<(&'a Machine, Site, String)>,
    servers: Vec<&'a Machine>,
}

fn spread<'a>(subject: &Subject<'a>) -> Option<Spread<'a>> {
    let servers = subject.of_role(Role::Server);
    let number = subject.number_of(Role::Server)?;
    if number < 3 {
        return None;
    }
    let mut spread = Spread {
        known: BTreeSet::new(),
        unknown: Vec::new(),
        servers,
    };
    for server in &spread.servers {
        let site = server.place.site().unwrap_or(&server.site);
        for place in possible_places(subject, server) {
            match place {
                Ok(place) => drop(spread.known.insert(place)),
                Err(what) => spread.unknown.push((server, site.clone(), what)),
            }
        }
    }
    Some(spread)
}

/// Returns the possible locations of a machine, or of the machines in a group. The error says why one is unknown.
fn possible_places(subject: &Subject<'_>, server: &Machine) -> Vec<Result<String, String>> {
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
        Fact::Known { value, .. } => Ok(value.clone()),
        Fact::Unknown { expression, .. } => place_of_expression(subject, expression),
        // AWS chooses a location for each machine.
        Fact::Absent => Err("no subnet is named".to_owned()),
    }]
}

fn place_of_expression(subject: &Subject<'_>, expression: &str) -> Result<String, String> {
    if is_one_subnet(subject, expression) {
        Ok(expression.to_owned())
    } else {
        Err(format!("`{expression}`"))
    }
}

/// Returns whether an expression is an attribute of a single subnet. Then the same expression means the
/// same location.
fn is_one_subnet(subject: &Subject<'_>, expression: &str) -> bool {
    let Some((address, _)) = expression.rsplit_once('.') else {
        return false;
    };
    let named = subject.configuration.resource(address);
    named.is_some_and(|resource| resource.id.kind == "aws_subnet")
}

fn one_zone(subject: &Subject<'_>) -> Vec<Hit> {
    let Some(spread) = spread(subject).filter(|spread| spread.unknown.is_empty()) else {
        return Vec::new();
    };
    match spread.known.first() {
        Some(place) if spread.known.len() == 1 => {
            let servers = &spread.servers;
            let site = servers[0].place.site().unwrap_or(&servers[0].site);
            let number = subject.number_of(Role::Server).unwrap_or(servers.len());
            let message = format!("all {number} servers are in the same place: {place}");
            vec![Hit::new(site, message)]
        }
        _ => Vec::new(),
    }
}

fn unknown_places(subject: &Subject<'_>) -> Vec<Hit> {
    let Some(spread) = spread(subject).filter(|spread| spread.known.len() < 2) else {
        return Vec::new();
    };
    per_place(
        spread
            .unknown
            .into_iter()
            .map(|(server, site, what)| (server, site, format!("its zone is unknown ({what})"))),
    )
}
