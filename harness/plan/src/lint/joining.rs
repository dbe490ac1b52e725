//! Rules about how agents find their servers.

use std::collections::{BTreeMap, BTreeSet};

use regex::regex;
use rehearse_hcl::source::Site;
use rehearse_nomad::spec::Role;
use rehearse_shell::{ScriptWords, ShellCommand};

use super::obstacles::{self, may_join_otherwise};
use super::subject::{Subject, is_filled_in, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule, commands};
use crate::aws::{
    PlannedMachine, SystemdUnit, TerraformFact, distrusts_ec2, joins_by_consul, may_not_describe,
    services,
};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "join-tag-on-clients",
        severity: LintSeverity::Error,
        effect: LintImpact::Later,
        why: "agents then find clients instead of servers: joining fails or takes minutes",
        mend: "give the join tag only to servers",
        check: clients_with_tag,
    },
    Rule {
        id: "join-tag-missing",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "other agents cannot find a server without the tag",
        mend: "give every server the tag of `retry_join`",
        check: servers_without_tag,
    },
    Rule {
        id: "join-incomplete",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "if `tag_key` or `tag_value` is missing, AWS rejects the search",
        mend: "write both: `provider=aws tag_key=KEY tag_value=VALUE`",
        check: check_arguments,
    },
    Rule {
        id: "join-variable-unset",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "the shell replaces an unset variable with nothing, so the agent searches for servers \
              with an incomplete text and finds none",
        mend: "set the variable in the script. If Terraform should fill it in, read the script with `templatefile(FILE, { NAME = VALUE })`, not with `file`",
        check: check_variables,
    },
    Rule {
        id: "join-without-region",
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "without `region=`, Nomad asks the metadata service for the region, and containers cannot reach it with a hop limit of 1",
        mend: "add `region=...` to the `provider=aws` text",
        check: |subject| {
            in_searches(subject, |(_, arguments, _)| {
                (!arguments.contains_key("region"))
                    .then(|| "the join text has no region".to_owned())
            })
        },
    },
    Rule {
        id: "join-region-differs",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "the agents search in a region without any of these machines, and find no server",
        mend: "set `region=...` to the provider's region, with the same variable",
        check: |subject| {
            per_place(cloud_joins(subject).filter_map(|join| wrong_region(subject, &join)))
        },
    },
    Rule {
        id: "discovery-gives-up",
        severity: LintSeverity::Error,
        effect: LintImpact::Later,
        why: "up to 1.9.3, Nomad stops searching after the first error. If the role is attached a second too late, the agent stays alone until it is restarted",
        mend: "use Nomad 1.9.4 or later, or start the agent only after a search has succeeded",
        check: |subject| {
            in_searches(subject, |(machine, ..)| {
                let version = subject.version_before(machine, semver::Version::new(1, 9, 4))?;
                Some(format!(
                    "Nomad {version} stops searching for servers after the first error"
                ))
            })
        },
    },
    Rule {
        id: "discovery-without-role",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "to find the servers, agents need `ec2:DescribeInstances`. Without a role, EC2 rejects every search",
        mend: "attach an instance profile whose role may call `ec2:DescribeInstances`",
        check: |subject| per_place(cloud_joins(subject).filter_map(|join| refusal(subject, &join))),
    },
    Rule {
        id: "join-address-wrong",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "if none of its addresses leads to a server, a server stays alone, and a client never registers",
        mend: "pass the servers' `private_ip` to the template, or use `provider=aws tag_key=KEY tag_value=VALUE`",
        check: obstacles::wrong_addresses,
    },
    Rule {
        id: "region-without-servers",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "a client only registers with the servers of its own Nomad region",
        mend: "set the same `region` on servers and clients. The default is `global`",
        check: obstacles::region_without_servers,
    },
    Rule {
        id: "join-absent",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "without the addresses of servers, servers stay alone, and clients never register",
        mend: "set `server_join { retry_join = [...] }` on servers and clients",
        check: |subject| {
            let has_several_servers = subject.number_of(Role::Server) > Some(1);
            subject.in_settings(&[], |machine| {
                let needs_others = machine.role? == Role::Client || has_several_servers;
                (needs_others && machine.agent.joins().is_empty() && !mentions_join(machine))
                    .then_some("has no addresses of servers to join")
            })
        },
    },
];

fn mentions_join(machine: &PlannedMachine) -> bool {
    let empty_join = regex!(r#"\b(?:retry_join|start_join)"?\s*[=:]\s*\[\s*\]"#);
    // A command, Consul, or a key that is set at boot may add the servers. An empty list is not filled later.
    let words = machine.user_data.words();
    let text = empty_join.replace_all(words.as_str(), "");
    let keys = ["retry_join", "start_join"];
    // Nomad ignores them outside of `server` and `client`.
    let misplaced = machine.agent.settings().into_iter().any(|setting| {
        let own = setting.key.strip_prefix("server_join.");
        keys.contains(&own.unwrap_or(&setting.key))
    });
    super::subject::downloads_settings(machine)
        || joins_by_command(&words)
        || (!misplaced && keys.iter().any(|key| text.contains(key)))
}

/// Returns whether a command, an option or Consul may tell an agent where the servers are.
pub(super) fn joins_by_command(words: &ScriptWords) -> bool {
    words.mention(&["server join", "server-join", "agent/join", "consul"])
        || words.have_option(&["join", "retry-join", "servers", "update-servers"])
}

type Join<'a> = (&'a PlannedMachine, BTreeMap<String, String>, Site);

/// A machine, a place, and what is wrong there.
pub(super) type Fault<'a> = (&'a PlannedMachine, Site, String);

/// Returns each `provider=aws` text, with its machine, arguments and place.
fn cloud_joins<'a>(subject: &Subject<'a>) -> impl Iterator<Item = Join<'a>> {
    subject.partly_configured().flat_map(searches_of)
}

/// Reports the problem of each search at its setting.
fn in_searches(subject: &Subject<'_>, problem: impl Fn(&Join<'_>) -> Option<String>) -> Vec<Hit> {
    let joins = cloud_joins(subject);
    per_place(joins.filter_map(|join| Some((join.0, join.2.clone(), problem(&join)?))))
}

fn searches_of(machine: &PlannedMachine) -> Vec<Join<'_>> {
    let mut joins = Vec::new();
    for (text, site) in machine.agent.joins() {
        // An unknown part may contain spaces, which Nomad would refuse.
        let arguments = rehearse_tools::cloud::arguments(&text).unwrap_or_else(|_| {
            let pairs = text
                .split_whitespace()
                .filter_map(|argument| argument.split_once('='));
            pairs
                .map(|(name, value)| (name.to_owned(), value.trim_matches(['"', '\'']).to_owned()))
                .collect()
        });
        if arguments
            .get("provider")
            .is_some_and(|provider| provider == "aws")
        {
            joins.push((machine, arguments, site));
        }
    }
    joins
}

/// Reports why a client, or every server, has only searches that find no server.
pub(super) fn hopeless_searches(subject: &Subject<'_>) -> Vec<Hit> {
    let mut faults = Vec::new();
    if subject.number_of(Role::Server) > Some(1) {
        let servers = subject.cluster.of_role(Role::Server);
        let all: Option<Vec<_>> = servers
            .map(|server| why_all_searches_fail(subject, server))
            .collect();
        faults.extend(all.into_iter().flatten().flatten());
    }
    for client in subject.of_role(Role::Client) {
        faults.extend(why_all_searches_fail(subject, client).into_iter().flatten());
    }
    per_place(faults)
}

fn why_all_searches_fail<'a>(
    subject: &Subject<'a>,
    machine: &'a PlannedMachine,
) -> Option<Vec<Fault<'a>>> {
    let searches = searches_of(machine);
    if may_join_otherwise(machine)
        || ((machine.agent.has_consul || machine.agent.has_remote_consul())
            && joins_by_consul(machine, machine.role?))
        || searches.len() != machine.agent.joins_as_written().len()
    {
        return None;
    }
    let mut faults = Vec::new();
    for join in &searches {
        match refusal(subject, join).or_else(|| wrong_region(subject, join)) {
            Some(fault) => faults.push(fault),
            None => faults.extend(tag_of_no_server(subject, searched_tag(join)?)?),
        }
    }
    Some(faults)
}

/// Returns why EC2 refuses a search.
fn refusal<'a>(subject: &Subject<'_>, (machine, arguments, _): &Join<'a>) -> Option<Fault<'a>> {
    if arguments.contains_key("access_key_id")
        || machine.user_data.words().mention(&["AWS_ACCESS_KEY_ID="])
    {
        return None;
    }
    if let Some(site) = distrusts_ec2(subject.configuration, machine) {
        let message =
            "its role does not trust `ec2.amazonaws.com`, so it cannot search for servers";
        return Some((machine, site, message.to_owned()));
    }
    let message = if machine.profile == TerraformFact::Absent {
        "has no `iam_instance_profile`, so it cannot find the servers through EC2".to_owned()
    } else {
        let role = may_not_describe(subject.configuration, machine)?;
        let place = crate::aws::place_of_policy(subject.configuration, machine, "ec2")?;
        format!("no policy allows role `{role}` to call `ec2:DescribeInstances` on `*` ({place})")
    };
    Some((machine, machine.site.clone(), message))
}

fn wrong_region<'a>(
    subject: &Subject<'_>,
    (machine, arguments, site): &Join<'a>,
) -> Option<Fault<'a>> {
    let searched = arguments
        .get("region")
        .filter(|region| !region.is_empty() && !is_filled_in(machine, region))?;
    let mut wanted = subject.of_role(Role::Server);
    if wanted.is_empty() {
        wanted.extend(subject.machines());
    }
    let mut regions = BTreeSet::new();
    for other in wanted {
        let region = other.region.known().filter(|region| *region != searched)?;
        regions.insert(format!("`{region}`"));
    }
    let regions = Vec::from_iter(regions).join(" and ");
    let message =
        format!("searches for servers in `{searched}`, but the machines are in {regions}");
    Some((machine, site.clone(), message))
}

fn check_arguments(subject: &Subject<'_>) -> Vec<Hit> {
    in_searches(subject, |(_, arguments, _)| {
        let mut names = ["tag_key", "tag_value"].into_iter();
        let missing = names.find(|name| !arguments.contains_key(*name))?;
        // For ECS, other arguments are used.
        (!arguments.contains_key("service")).then(|| format!("`provider=aws` without `{missing}`"))
    })
}

fn check_variables(subject: &Subject<'_>) -> Vec<Hit> {
    // `$NAME`, `${NAME}` and `${NAME:...}` in a text for the shell.
    let shell_variable = regex!(r"\$\{?(?<name>[A-Za-z_][A-Za-z0-9_]*)");
    let mut hits = Vec::new();
    for machine in subject.configured() {
        for (join, site) in machine.agent.joins_as_written() {
            let mut names = shell_variable.captures_iter(&join);
            let unset = names.find(|found| !may_be_set(&found["name"], machine));
            if let Some(found) = unset {
                let message = format!(
                    "the join text contains `{}`, which nothing in the user data sets: `{join}`",
                    &found["name"]
                );
                hits.push((machine, site, message));
            }
        }
    }
    per_place(hits)
}

/// Returns whether a boot script may set a shell variable.
fn may_be_set(name: &str, machine: &PlannedMachine) -> bool {
    const ALWAYS_SET: &[&str] = &["HOME", "HOSTNAME", "PWD", "USER"];
    let data = &machine.user_data;
    let scripts = commands::all_scripts(data);
    ALWAYS_SET.contains(&name)
        || scripts.iter().any(|script| script.variables.contains(name))
        || scripts
            .iter()
            .flat_map(|script| script.commands())
            .any(may_set_any_variable)
        || services::written(&data.files)
            .iter()
            .any(|service| !service.is_agent() && has_environment(&service.unit))
}

fn has_environment(unit: &SystemdUnit) -> bool {
    unit.last("Environment")
        .or(unit.last("EnvironmentFile"))
        .is_some()
}

fn may_set_any_variable(command: &ShellCommand) -> bool {
    match command.program() {
        "source" | "." | "eval" | "envsubst" => true,
        "export" => command.operands().any(|word| word.starts_with(['$', '`'])),
        _ => false,
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Tag<'a> {
    key: &'a str,
    value: &'a str,
}

impl Tag<'_> {
    /// Returns whether a machine has it; `None` if that is unknown.
    fn is_on(self, machine: &PlannedMachine) -> Option<bool> {
        match machine.tags.get(self.key) {
            // An unknown value may be the right one.
            Some(value) => Some(value == self.value || machine.known_tag(self.key).is_none()),
            None if machine.tags_whole && !machine.user_data.words().mention(&["create-tags"]) => {
                Some(false)
            }
            None => None,
        }
    }

    fn fault<'a>(self, machine: &'a PlannedMachine, what: &str) -> Fault<'a> {
        let mut message = format!(
            "{what} the tag that finds the servers (`{}` = `{}`)",
            self.key, self.value
        );
        if machine.address.contains("aws_spot_instance_request.") {
            message.push_str(": the tags of a spot request stay on it, and its instance has none");
        }
        (machine, machine.tags_site.clone(), message)
    }

    fn missing_on(self, server: &PlannedMachine) -> Option<Fault<'_>> {
        (!self.is_on(server)?).then(|| self.fault(server, "does not have"))
    }
}

/// Returns the tag of a search, unless it is unknown, a pattern, or one that AWS itself sets.
fn searched_tag<'a>((machine, arguments, _): &'a Join<'_>) -> Option<Tag<'a>> {
    let (key, value) = (arguments.get("tag_key")?, arguments.get("tag_value")?);
    if is_filled_in(machine, key)
        || is_filled_in(machine, value)
        || value.contains(['*', '?'])
        || key.starts_with("aws:")
    {
        return None;
    }
    Some(Tag { key, value })
}

fn tag_of_no_server<'a>(subject: &Subject<'a>, tag: Tag<'_>) -> Option<Vec<Fault<'a>>> {
    subject
        .cluster
        .of_role(Role::Server)
        .map(|server| tag.missing_on(server))
        .collect()
}

fn servers_without_tag(subject: &Subject<'_>) -> Vec<Hit> {
    let joins = Vec::from_iter(cloud_joins(subject));
    let mut faults = Vec::new();
    if let Some(tag) = joins.first().and_then(searched_tag) {
        for server in subject.of_role(Role::Server) {
            faults.extend(tag.missing_on(server));
        }
    }
    let only_ways = joins
        .iter()
        .filter(|(machine, ..)| machine.agent.joins().len() == 1);
    for tag in only_ways.filter_map(searched_tag).collect::<BTreeSet<_>>() {
        faults.extend(tag_of_no_server(subject, tag).into_iter().flatten());
    }
    per_place(faults)
}

fn clients_with_tag(subject: &Subject<'_>) -> Vec<Hit> {
    let joins = Vec::from_iter(cloud_joins(subject));
    let Some(tag) = joins.first().and_then(searched_tag) else {
        return Vec::new();
    };
    let clients = subject.cluster.of_role(Role::Client);
    let tagged = clients.filter(|client| tag.is_on(client) == Some(true));
    per_place(tagged.map(|client| tag.fault(client, "is a client with")))
}
