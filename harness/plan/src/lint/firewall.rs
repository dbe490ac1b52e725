//! Rules about security groups that are too open, or too closed.

use std::collections::BTreeSet;

use rehearse_nomad::spec::{HTTP_PORT, RPC_PORT, Role, SERF_PORT};

use super::subject::Subject;
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{AttachedGroups, PlannedMachine, RuleDirection, RulePeer, SecurityGroupRule};

/// A port of an agent: its key in the configuration, and its default number.
type Listener = (&'static str, u16);
const HTTP: Listener = ("ports.http", HTTP_PORT);
const RPC: Listener = ("ports.rpc", RPC_PORT);
const SERF: Listener = ("ports.serf", SERF_PORT);

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "agent-port-open-to-world",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "anyone who can reach the agents' ports can attack the cluster, and scanners find an \
              open port 4646 within hours",
        mend: "allow port 4646 only from the operator's network and between clients, and ports 4647 and 4648 only from the cluster's security groups",
        check: open_to_world,
    },
    Rule {
        id: "servers-cannot-talk",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "without ports 4647 (RPC, Raft) and 4648 (gossip, TCP and UDP) between them, the servers cannot elect a leader",
        mend: "allow these ports from the servers' security group to itself",
        check: |subject| closed_to_servers(subject, Role::Server),
    },
    Rule {
        id: "gossip-udp-closed",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "gossip uses UDP first. Without it, servers are reported as failed and alive again and again",
        mend: "allow port 4648 between servers for UDP as well as for TCP",
        check: |subject| missing_rules(subject, Role::Server, &[("udp", SERF)]),
    },
    Rule {
        id: "clients-cannot-reach-servers",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "clients register and send heartbeats to port 4647 of the servers. Without it, no node becomes ready",
        mend: "allow port 4647 from the clients' security group to that of the servers",
        check: |subject| closed_to_servers(subject, Role::Client),
    },
    Rule {
        id: "api-unreachable",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "the command `nomad` and `rehearse --target aws` cannot reach the cluster from outside",
        mend: "allow port 4646 of the servers from the operator's network",
        check: |subject| Vec::from_iter(api_unreachable(subject)),
    },
    Rule {
        id: "gossip-open-to-clients",
        severity: LintSeverity::Warning,
        effect: LintImpact::Open,
        why: "clients do not use gossip. A task that reaches port 4648 could attack the servers",
        mend: "allow port 4648 only from the servers' security group",
        check: gossip_to_clients,
    },
];

/// Returns a port of a machine; `None` if its configuration sets it to an unknown value.
fn port_number(machine: &PlannedMachine, (key, default): Listener) -> Option<u16> {
    machine.port(key, default)
}

fn open_to_world(subject: &Subject<'_>) -> Vec<Hit> {
    let agents = agents_with_groups(subject);
    let mut hits = Vec::new();
    for rule in certain_ingress(subject).filter(|rule| rule.is_world()) {
        if is_about_agents(rule, &agents) {
            let message = format!(
                "`{}` opens the agents' ports to the whole internet",
                rule.group
            );
            hits.push(Hit::new(&rule.site, message));
        }
    }
    hits
}

/// Returns the machines that may run Nomad, with their security groups.
pub(super) fn agents_with_groups<'a>(
    subject: &Subject<'a>,
) -> Vec<(&'a PlannedMachine, AttachedGroups)> {
    let agents = subject
        .machines()
        .iter()
        .filter(|machine| !machine.runs_another_program());
    agents
        .map(|machine| {
            (
                machine,
                AttachedGroups::of_machine(subject.configuration, machine),
            )
        })
        .collect()
}

/// Returns whether a rule is in a group of one of these agents, and covers one of its ports.
pub(super) fn is_about_agents(
    rule: &SecurityGroupRule,
    agents: &[(&PlannedMachine, AttachedGroups)],
) -> bool {
    agents
        .iter()
        .filter(|(_, groups)| groups.contains(&rule.group))
        .flat_map(|(machine, _)| [HTTP, RPC, SERF].map(|port| port_number(machine, port)))
        .flatten()
        .any(|port| rule.covers("tcp", port.into()) || rule.covers("udp", port.into()))
}

fn certain_ingress<'a>(subject: &Subject<'a>) -> impl Iterator<Item = &'a SecurityGroupRule> {
    let rules = subject.cluster.rules.iter();
    rules.filter(|rule| rule.direction == RuleDirection::Ingress && !rule.is_unclear)
}

/// Returns the ports of the servers that an agent needs.
fn needed_ports(from: Role) -> &'static [(&'static str, Listener)] {
    match from {
        Role::Server => &[("tcp", RPC), ("tcp", SERF)],
        Role::Client => &[("tcp", RPC)],
    }
}

fn closed_to_servers(subject: &Subject<'_>, from: Role) -> Vec<Hit> {
    let mut hits = cut_off(subject, from);
    hits.extend(missing_rules(subject, from, needed_ports(from)));
    hits
}

/// Reports the ports at which a client reaches no server, or no server reaches another one.
pub(super) fn cut_off(subject: &Subject<'_>, from: Role) -> Vec<Hit> {
    let servers = subject.of_role(Role::Server);
    let mut hits = Vec::new();
    for port in needed_ports(from) {
        let senders = subject
            .cluster
            .of_role(from)
            .filter(|sender| sender.count.known() != Some(&0));
        let mut closed = senders.map(|sender| closed_on_all(subject, sender, &servers, *port));
        hits.extend(match from {
            Role::Server => closed.reduce(|first, next| next.and(first)).flatten(),
            Role::Client => closed.find_map(|hit| hit),
        });
    }
    hits
}

fn closed_on_all(
    subject: &Subject<'_>,
    sender: &PlannedMachine,
    servers: &[&PlannedMachine],
    port: (&str, Listener),
) -> Option<Hit> {
    let is_group = sender.count.known().is_some_and(|count| *count > 1);
    let mut first = None;
    for server in servers {
        if is_group || !std::ptr::eq(sender, *server) {
            first.get_or_insert(missing_rule(subject, sender, server, port)?);
        }
    }
    first
}

/// Checks the way from the first machine of a role to the first server.
fn missing_rules(subject: &Subject<'_>, from: Role, ports: &[(&str, Listener)]) -> Vec<Hit> {
    let first = |role| subject.cluster.of_role(role).next();
    if from == Role::Server && subject.number_of(from) == Some(1) {
        return Vec::new();
    }
    ports
        .iter()
        .filter_map(|port| missing_rule(subject, first(from)?, first(Role::Server)?, *port))
        .collect()
}

fn missing_rule(
    subject: &Subject<'_>,
    sender: &PlannedMachine,
    server: &PlannedMachine,
    (protocol, listener): (&str, Listener),
) -> Option<Hit> {
    let cluster = subject.cluster;
    if !cluster.knows_rules_of(sender) || !cluster.knows_rules_of(server) {
        return None;
    }
    let port = port_number(server, listener)?;
    let (rule, machine) = if !cluster.opens(sender, server, protocol, port) {
        ("rule", server)
    } else if !cluster.lets_out(sender, server, protocol, port) {
        ("outgoing rule", sender)
    } else {
        return None;
    };
    let site = cluster.groups.get(machine.groups.first()?)?;
    let from = sender.role?;
    Some(Hit::new(
        site,
        format!("no {rule} allows {port}/{protocol} from {from}s to servers"),
    ))
}

fn api_unreachable(subject: &Subject<'_>) -> Option<Hit> {
    let cluster = subject.cluster;
    let server = cluster.of_role(Role::Server).next()?;
    let port = port_number(server, HTTP).filter(|_| cluster.knows_rules_of(server))?;
    // A bastion is in the configuration, but not in the cluster.
    let agents = cluster.machines.iter().filter(|agent| agent.role.is_some());
    let agent_groups = BTreeSet::from_iter(agents.flat_map(|machine| &machine.groups));
    let is_closed = cluster
        .rules_to(server, port.into())
        .all(|rule| matches!(&rule.peer, RulePeer::Group(group) if agent_groups.contains(group)));
    let site = cluster.groups.get(server.groups.first()?)?;
    let message = format!("no rule allows the servers' API ({port}) from outside the cluster");
    is_closed.then(|| Hit::new(site, message))
}

fn gossip_to_clients(subject: &Subject<'_>) -> Vec<Hit> {
    let clients = subject.of_role(Role::Client);
    let servers = subject.of_role(Role::Server);
    let mut hits = Vec::new();
    for rule in certain_ingress(subject) {
        // In this order, because there are few servers, and there may be many clients.
        if let Some(port) = opened_gossip_port(rule, &servers)
            && clients.iter().any(|client| allows_client(rule, client))
        {
            let explanation = match &rule.peer {
                RulePeer::Cidr(cidr) => format!(": their subnets are in `{cidr}`"),
                RulePeer::Group(_) | RulePeer::Unknown(_) => String::new(),
            };
            let message = format!(
                "`{}` allows gossip ({port}) from clients{explanation}",
                rule.group
            );
            hits.push(Hit::new(&rule.site, message));
        }
    }
    hits
}

/// Returns the gossip port that a rule opens on servers.
fn opened_gossip_port(rule: &SecurityGroupRule, servers: &[&PlannedMachine]) -> Option<u16> {
    servers
        .iter()
        .filter(|server| server.groups.contains(&rule.group))
        .filter_map(|server| port_number(server, SERF))
        .find(|port| rule.covers("tcp", (*port).into()))
}

fn allows_client(rule: &SecurityGroupRule, client: &PlannedMachine) -> bool {
    match &rule.peer {
        RulePeer::Group(group) => client.groups.contains(group),
        // `agent-port-open-to-world` reports rules for the whole internet.
        RulePeer::Cidr(_) => !rule.is_world() && rule.is_network_of(client),
        RulePeer::Unknown(_) => false,
    }
}
