//! The rules about an API without ACLs that the internet reaches, or may reach.

use regex::regex;
use rehearse_hcl::source::Site;
use rehearse_nomad::spec::HTTP_PORT;
use rehearse_shell::ScriptWords;

use super::subject::{Subject, downloads_settings, per_machine};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{
    AttachedGroups, PlannedMachine, ProvisioningStep, PublicAddress, RulePeer, folder_files,
    includes_internet, open_listeners,
};

/// The rule that reports an API without ACLs that the internet may reach.
pub(super) const UNKNOWN: &str = "api-exposure-unknown";

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "api-open-without-acls",
        severity: LintSeverity::Error,
        effect: LintImpact::Exposed,
        why: "anybody can run any program on the clients, with their roles on AWS, and read all jobs and variables. Scanners find such an API within hours",
        mend: "set `acl { enabled = true }` on all agents, and bootstrap once. Allow the port only from the operator's network, or make the load balancer `internal`",
        check: exposed,
    },
    Rule {
        id: UNKNOWN,
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "if the internet reaches an API without ACLs, anybody can run any program on the clients",
        mend: "set `acl { enabled = true }` on all agents, and bootstrap once. Or set the unknown value with `-var` or `--assume`. If you know that the way is closed, write `# rehearse:ignore api-exposure-unknown ...`",
        check: possibly_exposed,
    },
];

/// A way from the internet to an agent's API.
struct Way {
    site: Site,
    through: String,
    /// What is unknown, unless the way is certainly open.
    doubt: Option<String>,
}

fn exposed(subject: &Subject<'_>) -> Vec<Hit> {
    let lack_of = lack_of_protection(subject);
    per_machine(subject.machines(), |machine| {
        let Some(lack) = lack_of(machine) else {
            return Vec::new();
        };
        let certain = ways_to_api(subject, machine)
            .into_iter()
            .filter(|way| way.doubt.is_none());
        Vec::from_iter(certain.map(|Way { site, through, .. }| {
            (
                site,
                format!("the internet reaches the API through {through}, and {lack}"),
            )
        }))
    })
}

fn possibly_exposed(subject: &Subject<'_>) -> Vec<Hit> {
    let lack_of = lack_of_protection(subject);
    per_machine(subject.machines(), |machine| {
        // An agent that was not seen has a rule of its own.
        let Some(lack) = lack_of(machine).filter(|_| !machine.agent.is_unseen()) else {
            return Vec::new();
        };
        let mut problems = Vec::new();
        for Way {
            site,
            through,
            doubt,
        } in ways_to_api(subject, machine)
        {
            // A way that is certainly open is the worse finding.
            let Some(doubt) = doubt else {
                return Vec::new();
            };
            problems.push((
                site,
                format!("{lack}, and the internet may reach the API through {through}: {doubt}"),
            ));
        }
        problems
    })
}

/// Returns a function that says why the API of a machine counts as unprotected, if it does.
pub(super) fn lack_of_protection(
    subject: &Subject<'_>,
) -> impl Fn(&PlannedMachine) -> Option<&'static str> {
    let mut resources = subject.configuration.managed();
    let may_be_protected = resources.any(|resource| resource.id.kind.starts_with("nomad_acl_"))
        || subject
            .machines()
            .iter()
            .any(|machine| is_protected(machine).unwrap_or_else(|| mentions_protection(machine)))
        || subject
            .machines()
            .iter()
            .any(|machine| is_protected(machine).is_none())
            && has_file_with_acls(subject);
    move |machine| match is_protected(machine) {
        Some(false) => Some("ACLs are off"),
        // They are off by default.
        None if !may_be_protected => Some("nothing that was read turns ACLs on"),
        _ => None,
    }
}

/// Returns whether an agent has ACLs or mutual TLS, or may have; `None` if not all its settings are known.
fn is_protected(machine: &PlannedMachine) -> Option<bool> {
    let agent = &machine.agent;
    let asks_for_certificate =
        !agent.is_off("tls.http") && !agent.is_off("tls.verify_https_client");
    let is_known = agent.is_known() && (agent.executed || !downloads_settings(machine));
    is_known.then(|| asks_for_certificate || !agent.is_off("acl.enabled"))
}

/// Returns whether anything that sets a machine up may turn on Nomad's ACLs or mutual TLS.
fn mentions_protection(machine: &PlannedMachine) -> bool {
    let of_image = machine.template.iter().map(|template| template.words());
    let provisioned = machine.setup.iter().map(ProvisioningStep::words);
    let words: ScriptWords = of_image
        .chain(provisioned)
        .chain([machine.user_data.words()])
        .collect();
    let protection = regex!(r"(?i)(?:\b|_)acls?(?:\b|_)|verify_https_client|nomad_token");
    let is_unread = machine.user_data.text.is_none() && !machine.user_data.is_absent();
    !machine.runs_another_program() && (is_unread || protection.is_match(words.as_str()))
}

/// Returns whether a file beside the configuration turns ACLs on. It may reach the machines in a way that is not read,
/// such as a secret or a bucket.
fn has_file_with_acls(subject: &Subject<'_>) -> bool {
    let root = subject.configuration.sources.first();
    let Some(dir) = root.and_then(|source| source.path.parent()) else {
        return false;
    };
    let block = regex!(r#"\bacl"?[\s=:]*\{[^}]*\benabled"?\s*[=:]\s*"?(true|[$%{])"#);
    let files = folder_files(&dir.join("."), true);
    files.iter().any(|file| block.is_match(&file.text))
}

/// Returns each way from the internet to an agent's API that is or may be open.
fn ways_to_api(subject: &Subject<'_>, machine: &PlannedMachine) -> Vec<Way> {
    let Subject {
        configuration,
        cluster,
        ..
    } = subject;
    let Some(port) = public_port(machine) else {
        return Vec::new();
    };
    let mut ways = Vec::new();
    for listener in open_listeners(configuration, cluster, machine, port) {
        ways.push(Way {
            site: listener.site,
            through: format!("port {} of `{}`", listener.port, listener.balancer.address),
            doubt: listener.doubt,
        });
    }

    // A group that opens all ports does not show that the machine runs Nomad.
    if machine.role.is_none() && machine.agent.is_unseen() {
        return ways;
    }
    let has_ipv4 = || PublicAddress::of(configuration, machine) != PublicAddress::Absent;
    let groups = AttachedGroups::of_machine(configuration, machine);
    for opening in groups.openings(configuration, cluster, port, includes_internet) {
        let is_reached = match opening.rule {
            Some((_, RulePeer::Cidr(cidr))) if cidr.contains(':') => {
                has_ipv6_address(subject, machine)
            }
            Some((_, RulePeer::Cidr(_))) => has_ipv4(),
            _ => has_ipv4() || has_ipv6_address(subject, machine),
        };
        if is_reached {
            ways.push(Way {
                site: opening.rule.map_or(&machine.site, |(site, _)| site).clone(),
                through: format!("port {port} of `{}`", opening.group),
                doubt: opening.doubt,
            });
        }
    }
    ways
}

/// Returns the port of the API, unless the machine has none that others can reach.
fn public_port(machine: &PlannedMachine) -> Option<u16> {
    let agent = &machine.agent;
    let address = agent
        .text("addresses.http")
        .or_else(|| agent.text("bind_addr"));
    let is_local = address.is_some_and(|address| {
        let mut all = address.split_whitespace();
        all.all(|address| address.starts_with("127.") || ["::1", "localhost"].contains(&address))
    });
    if is_local || machine.runs_another_program() || machine.count.known() == Some(&0) {
        return None;
    }
    machine.port("ports.http", HTTP_PORT)
}

fn has_ipv6_address(subject: &Subject<'_>, machine: &PlannedMachine) -> bool {
    let subnets = machine.spots.iter().map(|spot| &spot.subnet);
    let blocks = subnets
        .chain(&machine.launch_template)
        .chain([&machine.address]);
    let fields = [
        "assign_ipv6_address_on_creation",
        "ipv6_address_count",
        "ipv6_addresses[0]",
        "network_interfaces[0].ipv6_address_count",
    ];
    blocks
        .filter_map(|address| subject.configuration.resource(address))
        .flat_map(|block| fields.map(|field| block.text(field)))
        .flatten()
        .any(|value| value != "false" && value != "0")
}
