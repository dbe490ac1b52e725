//! Rules about how agents find their servers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;

use super::subject::{Subject, agent_site, is_filled_in, per_place};
use super::{Effect, Hit, Rule, Severity};
use crate::spec::Role;
use crate::terraform::aws::{Fact, Machine, may_not_describe};
use crate::terraform::source::Site;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "join-tag-on-clients",
        severity: Severity::Error,
        effect: Effect::Later,
        why: "agents then find clients instead of servers: joining fails or takes minutes",
        mend: "give the join tag only to servers",
        check: |subject| {
            check_tags(
                subject,
                |machine, role| machine.role == Some(Role::Client) && role,
                "is a client with the tag that finds the servers",
            )
        },
    },
    Rule {
        id: "join-tag-missing",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "other agents cannot find a server without the tag",
        mend: "give every server the tag of `retry_join`",
        check: |subject| {
            check_tags(
                subject,
                |machine, has| machine.role == Some(Role::Server) && !has,
                "does not have the tag that finds the servers",
            )
        },
    },
    Rule {
        id: "join-incomplete",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "if `tag_key` or `tag_value` is missing, AWS refuses the search",
        mend: "write both: `provider=aws tag_key=KEY tag_value=VALUE`",
        check: check_arguments,
    },
    Rule {
        id: "join-variable-unset",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "the shell replaces an unset variable with nothing, so the agent searches for servers \
              with an incomplete text and finds none",
        mend: "set the variable in the script. If Terraform should fill it in, read the script with `templatefile(FILE, { NAME = VALUE })`, not with `file`",
        check: check_variables,
    },
    Rule {
        id: "join-without-region",
        severity: Severity::Note,
        effect: Effect::Unjudged,
        why: "without `region=`, Nomad asks the metadata service for the region, and containers cannot reach it with a hop limit of 1",
        mend: "add `region=...` to the `provider=aws` text",
        check: |subject| {
            per_place(
                cloud_joins(subject)
                    .into_iter()
                    .filter(|(_, arguments, _)| !arguments.contains_key("region"))
                    .map(|(machine, _, site)| {
                        (machine, site, "the join text has no region".to_owned())
                    }),
            )
        },
    },
    Rule {
        id: "join-region-differs",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "the agents search in a region without any of these machines, and find no server",
        mend: "set `region=...` to the provider's region, with the same variable",
        check: check_region,
    },
    Rule {
        id: "discovery-gives-up",
        severity: Severity::Error,
        effect: Effect::Later,
        why: "up to 1.9.3, Nomad stops searching after the first error. If the role is attached a second too late, the agent stays alone until it is restarted",
        mend: "use Nomad 1.9.4 or later, or start the agent only after a search has succeeded",
        check: |subject| {
            let joins = cloud_joins(subject).into_iter();
            per_place(joins.filter_map(|(machine, _, site)| {
                let version = subject.version_before(machine, (1, 9, 4))?;
                let message =
                    format!("Nomad {version} stops searching for servers after the first error");
                Some((machine, site, message))
            }))
        },
    },
    Rule {
        id: "discovery-without-role",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "to find the servers, agents need `ec2:DescribeInstances`. Without a role, EC2 refuses every search",
        mend: "attach an instance profile whose role may call `ec2:DescribeInstances`",
        check: |subject| {
            per_place(
                cloud_joins(subject)
                    .into_iter()
                    .filter(|(_, arguments, _)| !arguments.contains_key("access_key_id"))
                    .filter_map(|(machine, _, _)| {
                        let message = if machine.profile == Fact::Absent {
                            "has no role that allows it to find the servers through EC2".to_owned()
                        } else {
                            let role = may_not_describe(subject.configuration, machine)?;
                            format!(
                                "no policy allows role `{role}` to call `ec2:DescribeInstances`"
                            )
                        };
                        Some((machine, machine.site.clone(), message))
                    }),
            )
        },
    },
    Rule {
        id: "join-absent",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "without the addresses of servers, servers stay alone, and clients never register",
        mend: "set `server_join { retry_join = [...] }` on servers and clients",
        check: |subject| {
            let without_others =
                subject
                    .configured()
                    .into_iter()
                    .filter(|machine| match machine.role {
                        Some(Role::Server) => subject
                            .number_of(Role::Server)
                            .is_some_and(|number| number > 1),
                        role => role.is_some(),
                    });
            per_place(
                without_others
                    .filter(|machine| machine.agent.joins().is_empty() && !mentions_join(machine))
                    .map(|machine| {
                        (
                            machine,
                            agent_site(machine),
                            "has no addresses of servers to join".to_owned(),
                        )
                    }),
            )
        },
    },
];

fn mentions_join(machine: &Machine) -> bool {
    // A command, Consul, or a key that is set at boot may add the servers. An empty list is not filled later.
    let text = machine.user_data.run.as_deref().unwrap_or_default();
    let text = EMPTY_JOIN.replace_all(text, "");
    let keys = ["retry_join", "start_join"];
    // Nomad ignores them outside of `server` and `client`.
    let misplaced = machine.agent.settings().into_iter().any(|setting| {
        let own = setting.key.strip_prefix("server_join.");
        keys.contains(&own.unwrap_or(&setting.key))
    });
    let mentions = |words: &[&str]| words.iter().any(|word| text.contains(word));
    mentions(&["server join", "retry-join", "consul"]) || (!misplaced && mentions(&keys))
}

static EMPTY_JOIN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"\b(?:retry_join|start_join)"?\s*[=:]\s*\[\s*\]"#).expect("a valid pattern")
});

type Join<'a> = (&'a Machine, BTreeMap<String, String>, Site);

/// Returns each `provider=aws` text, with its machine, arguments and place.
fn cloud_joins<'a>(subject: &Subject<'a>) -> Vec<Join<'a>> {
    let mut joins = Vec::new();
    for machine in subject.configured() {
        for (text, site) in machine.agent.joins() {
            let arguments: BTreeMap<String, String> = text
                .split_whitespace()
                .filter_map(|argument| argument.split_once('='))
                .map(|(name, value)| (name.to_owned(), value.trim_matches(['"', '\'']).to_owned()))
                .collect();
            if arguments
                .get("provider")
                .is_some_and(|provider| provider == "aws")
            {
                joins.push((machine, arguments, site));
            }
        }
    }
    joins
}

fn check_region(subject: &Subject<'_>) -> Vec<Hit> {
    let machines = subject.machines();
    let servers = || machines.iter().filter(|one| one.role == Some(Role::Server));
    let regions: Option<BTreeSet<&String>> = match servers().next() {
        Some(_) => servers().map(|one| one.region.known()).collect(),
        None => machines.iter().map(|one| one.region.known()).collect(),
    };
    let Some(regions) = regions else {
        return Vec::new();
    };
    let machine_regions: Vec<String> = regions.iter().map(|region| format!("`{region}`")).collect();
    let machine_regions = machine_regions.join(" and ");
    let joins = cloud_joins(subject).into_iter();
    per_place(joins.filter_map(|(machine, arguments, site)| {
        let searched_region = arguments.get("region")?;
        let known = !is_filled_in(machine, searched_region);
        (known && !regions.contains(searched_region)).then(|| {
            let message =
                format!("searches for servers in `{searched_region}`, but the machines are in {machine_regions}");
            (machine, site, message)
        })
    }))
}

fn check_arguments(subject: &Subject<'_>) -> Vec<Hit> {
    per_place(
        cloud_joins(subject)
            .into_iter()
            .filter_map(|(machine, arguments, site)| {
                let missing = ["tag_key", "tag_value"]
                    .into_iter()
                    .find(|name| !arguments.contains_key(*name))?;
                // For ECS, other arguments are used.
                (!arguments.contains_key("service"))
                    .then(|| (machine, site, format!("`provider=aws` without `{missing}`")))
            }),
    )
}

/// `$NAME`, `${NAME}` and `${NAME:...}` in a text for the shell.
static SHELL_VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$\{?(?<name>[A-Za-z_][A-Za-z0-9_]*)").expect("a valid pattern"));

fn check_variables(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for machine in subject.configured() {
        let text = machine.user_data.run.as_deref().unwrap_or_default();
        for (join, site) in machine.agent.joins_as_written() {
            let mut names = SHELL_VARIABLE.captures_iter(&join);
            let unset = names.find(|found| !may_be_set(&found["name"], text));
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
fn may_be_set(name: &str, script: &str) -> bool {
    const ALWAYS_SET: &[&str] = &["HOME", "HOSTNAME", "PWD", "USER"];
    ALWAYS_SET.contains(&name) || script.lines().any(|line| may_set(line, name))
}

/// Returns whether a line of a script may set a shell variable.
fn may_set(line: &str, name: &str) -> bool {
    // These may set any variable, the others only those that they name.
    const SET_ANY: &[&str] = &["source", ".", "eval", "envsubst"];
    const SET_NAMED: &[&str] = &["read", "for", "printf", "mapfile", "readarray"];
    let words: Vec<&str> = line.split_whitespace().collect();
    let has = |commands: &[&str]| words.iter().any(|word| commands.contains(word));
    let is_name = |word: &&str| word.trim_matches(['"', '\'', ';']) == name;
    let assigns = line.match_indices(name).any(|(at, _)| {
        let before = &line[..at];
        // `provider=aws region=...` sets no variable `region`.
        let begins = !before.ends_with(|c: char| c.is_alphanumeric() || "_${".contains(c))
            && !before.contains("provider=");
        let after = &line[at + name.len()..];
        begins && (after.starts_with('=') || after.starts_with("+="))
    });
    let exports_list = has(&["export"]) && line.contains("export $(");
    assigns || exports_list || has(SET_ANY) || (has(SET_NAMED) && words.iter().any(is_name))
}

fn check_tags(
    subject: &Subject<'_>,
    wrong: impl Fn(&Machine, bool) -> bool,
    what: &str,
) -> Vec<Hit> {
    let joins = cloud_joins(subject);
    let searched = joins.iter().find_map(|(machine, arguments, _)| {
        Some((
            machine,
            arguments.get("tag_key")?,
            arguments.get("tag_value")?,
        ))
    });
    let Some((searcher, key, value)) = searched else {
        return Vec::new();
    };
    if is_filled_in(searcher, key) || is_filled_in(searcher, value) {
        return Vec::new();
    }
    per_place(subject.machines().iter().filter_map(|machine| {
        let tag = machine.tags.get(key);
        if tag.is_none() && !machine.tags_whole {
            return None;
        }
        // An unknown value may be the right one.
        let has = tag.is_some_and(|tag| tag == value || machine.known_tag(key).is_none());
        let explanation = if machine.address.contains("aws_spot_instance_request.") {
            ": the tags of a spot request stay on it, and its instance has none"
        } else {
            ""
        };
        wrong(machine, has).then(|| {
            let message = format!("{what} (`{key}` = `{value}`){explanation}");
            (machine, machine.tags_site.clone(), message)
        })
    }))
}
