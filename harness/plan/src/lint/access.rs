//! Rules about the machine itself: metadata service, disks, files, identity.

use rehearse_hcl::value::Value;
use rehearse_nomad::spec::Role;

use super::joining::Fault;
use super::key_files::readable;
use super::subject::{Subject, per_machine, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{PlannedMachine, TerraformFact, reads_all_parameters};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "metadata-v1",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "with version 1 of the metadata service, anyone who can make a program on the machine fetch a URL gets the machine's credentials",
        mend: "set `metadata_options { http_tokens = \"required\" }`",
        check: metadata,
    },
    Rule {
        id: "metadata-hops",
        severity: LintSeverity::Warning,
        effect: LintImpact::Open,
        why: "with more than one hop, tasks in bridge mode can reach the metadata service and use the machine's role",
        mend: "set `metadata_options { http_put_response_hop_limit = 1 }`",
        check: |subject| {
            per_machine(subject.machines(), |machine| {
                let hops = machine.metadata.hops.known().filter(|hops| **hops > 1)?;
                let message = format!("the hop limit of the metadata service is {hops}");
                Some((machine.metadata.hops.site()?.clone(), message))
            })
        },
    },
    Rule {
        id: "disk-not-encrypted",
        severity: LintSeverity::Error,
        effect: LintImpact::Stored,
        why: "the servers' disks contain the Raft log, tokens and keys, and so do their snapshots",
        mend: "set `encrypted = true` on every disk",
        check: disks,
    },
    Rule {
        id: "clients-read-all-parameters",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "tasks can use their client's role, so they can read the servers' secrets. `AmazonSSMManagedInstanceCore` is enough for that, whatever narrower policy the role also has",
        mend: "add a `Deny` of `ssm:GetParameter*`, with the clients' own parameters as `not_resources`. Then replace the secrets",
        check: all_parameters,
    },
    Rule {
        id: "key-readable-by-others",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "every user of the machine can read the private key, and so can every task",
        mend: "write it with mode 0600 (`umask 077` first, or `install -m 0600`), owned by the user that runs the agent",
        check: |subject| subject.in_user_data(|machine| readable(&machine.user_data)),
    },
    Rule {
        id: "ssh-key-in-configuration",
        severity: LintSeverity::Warning,
        effect: LintImpact::Open,
        why: "people keep a shared SSH key after they leave, and SSH needs an open port 22",
        mend: "use Session Manager: attach `AmazonSSMManagedInstanceCore` to the role, and deny it the parameters of others. It needs no key and no open port",
        check: |subject| {
            subject.of_type("aws_key_pair", "", |key| {
                Some(format!("`{}` is the SSH key of all machines", key.address))
            })
        },
    },
];

/// Returns whether a machine's own block sets this attribute to an unknown value.
fn is_unknown(subject: &Subject<'_>, machine: &PlannedMachine, name: &str) -> bool {
    let own = subject.configuration.resource(&machine.address);
    own.and_then(|own| own.field(name)?.unknown("")).is_some()
}

/// Returns the hits that a default of the account or the image decides, and then the certain ones.
fn with_defaults(by_default: Vec<Fault<'_>>, certain: Vec<Fault<'_>>) -> Vec<Hit> {
    let mut hits = per_place(by_default);
    for hit in &mut hits {
        hit.is_by_default = true;
    }
    hits.extend(per_place(certain));
    hits
}

fn metadata(subject: &Subject<'_>) -> Vec<Hit> {
    let (mut by_default, mut certain) = (Vec::new(), Vec::new());
    for machine in subject.machines() {
        let metadata = &machine.metadata;
        if metadata.endpoint.is("disabled") {
            continue;
        }
        match &metadata.tokens {
            TerraformFact::Known { value, site } if value != "required" => {
                let message = format!(
                    "version 1 of the metadata service is enabled (`http_tokens` is `{value}`)"
                );
                certain.push((machine, site.clone(), message));
            }
            TerraformFact::Absent => {
                let why = if metadata.without_effect {
                    "a spot request ignores `metadata_options` (use an `aws_instance` with `instance_market_options`)"
                } else {
                    "`http_tokens` is not set"
                };
                let message = format!(
                    "{why}: version 1 of the metadata service is enabled, unless the image or the account requires tokens"
                );
                by_default.push((machine, metadata.site.clone(), message));
            }
            TerraformFact::Known { .. } | TerraformFact::Unknown { .. } => {}
        }
    }
    with_defaults(by_default, certain)
}

fn all_parameters(subject: &Subject<'_>) -> Vec<Hit> {
    let secret = subject
        .configuration
        .resources_of_type("aws_ssm_parameter")
        .filter(|parameter| parameter.field("type").and_then(Value::as_str) == Some("SecureString"))
        .max_by_key(|parameter| parameter.address.contains("server"));
    per_machine(subject.of_role(Role::Client), |machine| {
        let secret = secret?;
        let role = reads_all_parameters(subject.configuration, machine)?;
        let message = format!(
            "`{}` may read all parameters of the account, such as `{}`",
            role.address, secret.address
        );
        Some((role.site.clone(), message))
    })
}

fn disks(subject: &Subject<'_>) -> Vec<Hit> {
    let (mut by_default, mut certain) = (Vec::new(), Vec::new());
    for machine in subject.machines() {
        let attached = machine.disks.iter().all(|disk| disk.volume.is_some());
        if attached && !is_unknown(subject, machine, "root_block_device") {
            by_default.push((
                machine,
                machine.disks_site.clone(),
                "the root disk is not configured. It is only encrypted if that is the account's default"
                    .to_owned(),
            ));
        }
        for disk in &machine.disks {
            let (hits, site, state) = match &disk.encrypted {
                TerraformFact::Known { value: true, .. } | TerraformFact::Unknown { .. } => {
                    continue;
                }
                TerraformFact::Known { site, .. } => (&mut certain, site, "not encrypted"),
                TerraformFact::Absent => (
                    &mut by_default,
                    &disk.site,
                    "only encrypted if that is the account's default",
                ),
            };
            let message = format!("disk `{}` is {state}", disk.device);
            hits.push((machine, site.clone(), message));
        }
    }
    with_defaults(by_default, certain)
}
