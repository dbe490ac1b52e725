//! Rules about TLS, gossip encryption and ACLs that are disabled or incomplete.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use semver::Version;

use super::subject::{Subject, agent_site, is_filled_in, is_never_written, per_place};
use super::{Effect, Hit, Rule, Severity};
use crate::spec::Role;
use crate::terraform::aws::{Machine, Setting, Unreadable};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "tls-off",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "without TLS, everyone in the network can read tokens and job files, and can pretend to be an agent",
        mend: "set `tls { http = true, rpc = true, ca_file, cert_file, key_file, verify_server_hostname = true, verify_https_client = true }` on every agent",
        check: tls_off,
    },
    Rule {
        id: "tls-half-on",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "with only one of the two, the other port is not encrypted",
        mend: "set both `tls.http` and `tls.rpc`",
        check: partly_enabled_tls,
    },
    Rule {
        id: "tls-hostname-unverified",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "every certificate of the authority, even that of a client, is accepted as that of a \
              server, and its owner can take part in Raft",
        mend: "set `tls.verify_server_hostname = true`",
        check: |subject| {
            unset(
                subject,
                "tls.verify_server_hostname",
                "every certificate of the authority is accepted as that of a server",
            )
        },
    },
    Rule {
        id: "tls-clients-unverified",
        severity: Severity::Warning,
        effect: Effect::Open,
        why: "the API then also answers without a certificate, and only a token protects the cluster",
        mend: "set `tls.verify_https_client = true`, and give the operator the `cli` certificate",
        check: |subject| {
            unset(
                subject,
                "tls.verify_https_client",
                "the API answers without a client certificate",
            )
        },
    },
    Rule {
        id: "tls-files-missing",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "with TLS, an agent without its files, or with empty ones, exits at once, and the boot script does not notice. From Nomad 2.0.0 on, any setting of `tls` needs the files, even if TLS is off",
        mend: "set `ca_file`, `cert_file` and `key_file`, write these files before the agent starts, and make the script fail if they are empty. If the image contains them, write `# rehearse:ignore tls-files-missing ...`",
        check: tls_files,
    },
    Rule {
        id: "gossip-off",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "without a key, everyone who reaches port 4648 can join the servers' gossip, and read or disturb it",
        mend: "set `server.encrypt` on every server (`rehearse pki create` creates a key)",
        check: |subject| {
            let without = subject
                .configured_as(Role::Server)
                .into_iter()
                .filter(|machine| machine.agent.get("server.encrypt").is_none());
            per_place(without.map(|machine| {
                (
                    machine,
                    agent_site(machine),
                    "gossip is not encrypted: `server.encrypt` is not set".to_owned(),
                )
            }))
        },
    },
    Rule {
        id: "gossip-key-invalid",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "Nomad only starts with a key of 16, 24 or 32 bytes in standard base64",
        mend: "create a key with `rehearse pki create` or `nomad operator gossip keyring generate`",
        check: gossip_key,
    },
    Rule {
        id: "acl-off",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "without ACLs, everyone who reaches the API can run any program on the clients",
        mend: "set `acl { enabled = true }` on servers and clients, and bootstrap once",
        check: |subject| acl(subject, Role::Server),
    },
    Rule {
        id: "acl-off-on-clients",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "everyone can read the logs and files of tasks on a client without ACLs",
        mend: "set `acl { enabled = true }` on clients, too",
        check: |subject| acl(subject, Role::Client),
    },
    Rule {
        id: "agent-configuration-invalid",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "an agent exits at once if it cannot parse a file. For agents, all versions of Nomad read HCL 1, without expressions",
        mend: "correct the file, and check it before you put it into the user data (`nomad config validate`, from Nomad 1.3 on)",
        check: invalid,
    },
    Rule {
        id: "agent-configuration-unseen",
        severity: Severity::Note,
        effect: Effect::Unjudged,
        why: "only configurations in the user data can be checked. TLS, gossip, ACLs and joining of these machines were not checked",
        mend: "if you linted a saved plan, lint its folder instead. Otherwise, `rehearse up --from DIR` checks the files that the boot leaves",
        check: missing_configuration,
    },
];

fn missing_configuration(subject: &Subject<'_>) -> Vec<Hit> {
    // A machine without a role does not run Nomad, e.g. a bastion. But if no machine has a role,
    // nothing can be checked, and this must be reported.
    let machines = subject.machines();
    let no_roles = machines.iter().all(|machine| machine.role.is_none());
    let unconfigured = machines.iter().filter(|machine| {
        let agent = &machine.agent;
        let none = agent.is_empty() && agent.edited.is_empty() && agent.unreadable.is_empty();
        none && (machine.role.is_some() || no_roles)
    });
    let message = if no_roles {
        "found no configuration of an agent, and cannot determine whether this is a server or a client"
    } else {
        "the agent's configuration was not found in the user data"
    };
    let unconfigured = unconfigured.map(|machine| {
        let data = &machine.user_data;
        let message = if data.text.is_none() && data.sha1.is_some() {
            "the plan contains only the SHA-1 of the user data, not its text: lint the folder of the configuration instead"
        } else {
            message
        };
        (machine, data.site.clone(), message.to_owned())
    });
    let unread = unreadable(machines, false).map(|(machine, file)| {
        let message = format!("cannot read `{}`: {}", file.path, file.reason);
        (machine, file.site.clone(), message)
    });
    let edited = machines.iter().flat_map(|machine| {
        machine.agent.edited.iter().map(move |(path, line, site)| {
            let message = format!(
                "line {line} of the user data changes `{path}` later, so missing settings of this agent were not checked"
            );
            (machine, site.clone(), message)
        })
    });
    per_place(unconfigured.chain(unread).chain(edited))
}

/// Returns the agents' files that cannot be parsed. `sure` selects those that the agent certainly gets
/// in this form, or the others.
fn unreadable(
    machines: &[Machine],
    is_certain: bool,
) -> impl Iterator<Item = (&Machine, &Unreadable)> {
    machines.iter().flat_map(move |machine| {
        let files = machine.agent.unreadable.iter();
        files
            .filter(move |file| file.whole == is_certain)
            .map(move |file| (machine, file))
    })
}

fn invalid(subject: &Subject<'_>) -> Vec<Hit> {
    let invalid = unreadable(subject.machines(), true)
        .map(|(machine, file)| (machine, file.site.clone(), file.message()));
    per_place(invalid)
}

fn has_tls(machine: &Machine) -> bool {
    machine.agent.flag("tls.http") == Some(true) || machine.agent.flag("tls.rpc") == Some(true)
}

fn tls_off(subject: &Subject<'_>) -> Vec<Hit> {
    let without = subject
        .configured()
        .into_iter()
        .filter(|machine| machine.role.is_some() && !has_tls(machine));
    per_place(without.map(|machine| {
        let site = machine
            .agent
            .get("tls.http")
            .map_or_else(|| agent_site(machine), |setting| setting.site);
        (machine, site, "TLS is off".to_owned())
    }))
}

fn partly_enabled_tls(subject: &Subject<'_>) -> Vec<Hit> {
    let partly_enabled = subject
        .configured()
        .into_iter()
        .filter(|machine| has_tls(machine))
        .filter_map(|machine| {
            let missing = ["tls.http", "tls.rpc"]
                .into_iter()
                .find(|key| machine.agent.flag(key) != Some(true))?;
            let site = machine
                .agent
                .get(missing)
                .or_else(|| machine.agent.get("tls.http"))
                .or_else(|| machine.agent.get("tls.rpc"))?
                .site;
            Some((
                machine,
                site,
                format!("`{missing}` is off, but the other is on"),
            ))
        });
    per_place(partly_enabled)
}

fn unset(subject: &Subject<'_>, key: &str, consequence: &str) -> Vec<Hit> {
    let without = subject
        .configured()
        .into_iter()
        .filter(|machine| has_tls(machine) && machine.agent.flag(key) != Some(true))
        .filter(|machine| {
            // A value that the shell sets is unknown.
            machine
                .agent
                .get(key)
                .is_none_or(|setting| setting.value.as_bool().is_some())
        });
    per_place(without.map(|machine| {
        let site = machine
            .agent
            .get(key)
            .or_else(|| machine.agent.get("tls.rpc"))
            .or_else(|| machine.agent.get("tls.http"))
            .map_or_else(|| agent_site(machine), |setting| setting.site);
        (machine, site, format!("`{key}` is not on: {consequence}"))
    }))
}

const TLS_FILES: [&str; 3] = ["tls.ca_file", "tls.cert_file", "tls.key_file"];

/// Returns the setting because of which an agent reads its TLS files when it starts. Since 2.0.0, this
/// also happens with TLS disabled, if the agent verifies certificates or has paths to them (Nomad's
/// `command/agent/tls_metrics.go`).
fn needs_tls_files(subject: &Subject<'_>, machine: &Machine) -> Option<Setting> {
    const FIRST: Version = Version::new(2, 0, 0);
    let agent = &machine.agent;
    for key in ["tls.rpc", "tls.http"] {
        if agent.flag(key) == Some(true) {
            return agent.get(key);
        }
    }
    if subject.version_of(machine)?.version < FIRST {
        return None;
    }
    for key in ["tls.verify_server_hostname", "tls.verify_https_client"] {
        if agent.flag(key) == Some(true) {
            return agent.get(key);
        }
    }
    TLS_FILES
        .into_iter()
        .filter_map(|key| agent.get(key))
        .find(|setting| setting.value.to_text().is_some_and(|path| !path.is_empty()))
}

fn tls_files(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for machine in subject.configured() {
        let Some(reason) = needs_tls_files(subject, machine) else {
            continue;
        };
        for key in TLS_FILES {
            let is_named =
                |named: &Setting| named.value.to_text().is_none_or(|path| !path.is_empty());
            let Some(setting) = machine.agent.get(key).filter(is_named) else {
                let site = reason.site.clone();
                hits.push((machine, site, format!("`{key}` is not set")));
                continue;
            };
            let path = setting.value.to_text().unwrap_or_default();
            let written: Vec<_> = machine
                .user_data
                .files
                .iter()
                .filter(|file| file.path == path)
                .collect();
            if !written.is_empty() && written.iter().all(|file| file.content.trim().is_empty()) {
                hits.push((machine, setting.site, format!("`{path}` is empty")));
            } else if written.is_empty() && is_never_written(machine, &path) {
                let message = format!("no command creates `{path}`, which `{key}` refers to");
                hits.push((machine, setting.site, message));
            }
        }
    }
    per_place(hits)
}

fn gossip_key(subject: &Subject<'_>) -> Vec<Hit> {
    let wrong = subject
        .partly_configured()
        .filter(|machine| machine.role == Some(Role::Server))
        .filter_map(|machine| {
            let setting = machine.agent.get("server.encrypt")?;
            let text = setting.value.to_text()?;
            if is_filled_in(machine, &text) {
                return None;
            }
            let problem = match STANDARD.decode(&text) {
                Ok(key) if [16, 24, 32].contains(&key.len()) => return None,
                Ok(key) => format!(
                    "the gossip key has {} bytes; 16, 24 or 32 are allowed",
                    key.len()
                ),
                Err(_) => "the gossip key is not standard base64".to_owned(),
            };
            Some((machine, setting.site, problem))
        });
    per_place(wrong)
}

fn acl(subject: &Subject<'_>, role: Role) -> Vec<Hit> {
    let without = subject
        .configured_as(role)
        .into_iter()
        .filter(|machine| machine.agent.flag("acl.enabled") != Some(true));
    per_place(without.map(|machine| {
        let site = machine
            .agent
            .get("acl.enabled")
            .map_or_else(|| agent_site(machine), |setting| setting.site);
        (machine, site, "ACLs are off".to_owned())
    }))
}
