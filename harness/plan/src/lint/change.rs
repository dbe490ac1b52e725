//! Rules about what a change does to a running cluster.

use rehearse_hcl::source::Site;
use rehearse_nomad::spec::Role;
use rehearse_terraform::{ConfigurationInput, TerraformConfiguration};

use super::subject::{Subject, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::UserDataRollout;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "change-stops-all-servers",
        severity: LintSeverity::Error,
        effect: LintImpact::Later,
        why: "if the user data changes, Terraform stops and starts all servers at the same time: the quorum is lost, all public addresses change, and the new user data is not even run",
        mend: "set `lifecycle { ignore_changes = [ami, user_data] }`, and replace one server at a time (`terraform apply -replace=...`)",
        check: |subject| rollout(subject, Role::Server, UserDataRollout::InPlace),
    },
    Rule {
        id: "change-replaces-all-servers",
        severity: LintSeverity::Error,
        effect: LintImpact::Later,
        why: "with `user_data_replace_on_change`, one `apply` replaces all servers, and the cluster's data is lost",
        mend: "set `lifecycle { ignore_changes = [ami, user_data] }`, and replace one server at a time (`terraform apply -replace=...`)",
        check: |subject| rollout(subject, Role::Server, UserDataRollout::ReplacedAtOnce),
    },
    Rule {
        id: "change-stops-all-clients",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "if the user data changes, Terraform stops all clients and their tasks at the same time, and the new user data is not even run",
        mend: "set `lifecycle { ignore_changes = [ami, user_data] }`, and replace one client at a time after draining it",
        check: |subject| rollout(subject, Role::Client, UserDataRollout::InPlace),
    },
    Rule {
        id: "provider-not-pinned",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "the next `terraform init` may install another major version, which may handle user data differently",
        mend: "set `required_providers { aws = { source = \"hashicorp/aws\", version = \">= 5.100, < 7.0\" } }`, and commit the lock file",
        check: not_pinned,
    },
    Rule {
        id: "group-tags-refused",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "version 5.0 of the AWS provider removed `tags` of autoscaling groups and the data source `aws_subnet_ids`, so Terraform rejects the configuration",
        mend: "write a block `tag { key, value, propagate_at_launch }` for each tag, use `aws_subnets`, or require `version = \"~> 4.67\"`",
        check: |subject| {
            let configuration = subject.configuration;
            if configuration.basis != ConfigurationInput::Files
                || !allows_version(configuration, (5, 0))
            {
                return Vec::new();
            }
            let mut hits = Vec::new();
            for resource in &configuration.resources {
                let (site, what) = match resource.id.kind.as_str() {
                    "aws_autoscaling_group" if resource.field("tags").is_some() => {
                        (resource.site_of("tags"), "the argument `tags`")
                    }
                    "aws_subnet_ids" => (resource.site.clone(), "`aws_subnet_ids`"),
                    _ => continue,
                };
                let address = &resource.address;
                let message = format!("`{address}`: the AWS provider no longer has {what}");
                hits.push(Hit::new(&site, message));
            }
            hits
        },
    },
    Rule {
        id: "image-fixed-region-free",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "an image ID is only valid in one region. In other regions, the configuration fails or starts another image",
        mend: "find the image with `data \"aws_ami\"`, or with the public SSM parameters of the distribution",
        check: fixed_image,
    },
];

fn fixed_image(subject: &Subject<'_>) -> Vec<Hit> {
    let configuration = subject.configuration;
    // The output of Terraform contains the ID of an image, but not whether a data source returned it.
    if configuration.basis != ConfigurationInput::Files || !region_is_variable(subject) {
        return Vec::new();
    }
    per_place(subject.machines().iter().filter_map(|machine| {
        let image = machine.image.known()?;
        let site = machine.image.site()?.clone();
        // If the region is a variable, the image may be one too.
        let is_variable = configuration
            .variables
            .values()
            .any(|variable| !variable.default && variable.value.as_str() == Some(image.as_str()));
        if !image.starts_with("ami-") || is_variable {
            return None;
        }
        let message = format!("the image ID `{image}` is fixed, but the region is a variable");
        Some((machine, site, message))
    }))
}

/// Returns whether a variable determines the provider's region. Its name must contain `region`, and the
/// provider must not set a constant.
fn region_is_variable(subject: &Subject<'_>) -> bool {
    let configuration = subject.configuration;
    let region = &subject.cluster.region;
    let varies = configuration.variables.iter().any(|(name, variable)| {
        let text = variable.value.to_text();
        let is_region = region
            .known()
            .is_none_or(|region| text.as_ref() == Some(region));
        name.contains("region") && !name.contains("nomad") && text.is_some() && is_region
    });
    varies
        && !region
            .site()
            .is_some_and(|site| assigns_constant(configuration, site))
}

/// Whether the line at this site assigns a text without interpolation.
fn assigns_constant(configuration: &TerraformConfiguration, site: &Site) -> bool {
    configuration
        .sources
        .iter()
        .find(|source| source.path == site.file)
        .and_then(|source| source.text.lines().nth(site.line.saturating_sub(1)))
        .and_then(|line| line.split_once('='))
        .is_some_and(|(_, value)| value.trim().starts_with('"') && !value.contains("${"))
}

fn major_and_minor(version: &str) -> Option<(u64, u64)> {
    let mut parts = version.trim().split('.').map(|part| part.parse().ok());
    Some((parts.next()??, parts.next().flatten().unwrap_or(0)))
}

/// Returns whether `terraform init` may install this version of the AWS provider or a later one.
fn allows_version(configuration: &TerraformConfiguration, (major, minor): (u64, u64)) -> bool {
    let requirements = &configuration.requirements;
    if let Some(locked) = requirements.locked.get("aws") {
        return major_and_minor(locked).is_some_and(|locked| locked >= (major, minor));
    }
    let constraint = requirements.providers.get("aws");
    let Some((Some(constraint), _)) = constraint else {
        return true;
    };
    // Each part of a constraint may exclude these versions.
    !constraint.split(',').any(|part| {
        let part = part.trim();
        let first_digit = part
            .find(|c: char| c.is_ascii_digit())
            .unwrap_or(part.len());
        let (sign, version) = part.split_at(first_digit);
        let Some(version) = major_and_minor(version) else {
            return false;
        };
        match sign.trim() {
            // Only the last number that is written may increase.
            "~>" if !part.contains('.') => false,
            "~>" if part.matches('.').count() == 1 => version.0 < major,
            "<" => version <= (major, minor),
            "" | "=" | "~>" | "<=" => version < (major, minor),
            _ => false,
        }
    })
}

/// Reports the place at which the version should be added: in the root module, wherever the machines are.
fn not_pinned(subject: &Subject<'_>) -> Vec<Hit> {
    let configuration = subject.configuration;
    // The output of Terraform does not contain the version constraint.
    if configuration.basis != ConfigurationInput::Files || subject.machines().is_empty() {
        return Vec::new();
    }
    let requirements = &configuration.requirements;
    let constraint = requirements.providers.get("aws");
    let pinned = constraint.is_some_and(|(version, _)| version.is_some());
    // `terraform init` keeps the version in the lock file.
    if pinned || requirements.locked.contains_key("aws") {
        return Vec::new();
    }
    let mut providers = configuration.providers.iter();
    let provider = providers.find(|provider| provider.name == "aws");
    let site = constraint
        .map(|(_, site)| site)
        .or(provider.map(|provider| &provider.site))
        .or(requirements.site.as_ref());
    Vec::from_iter(site.map(|site| Hit::new(site, "no version of the AWS provider is required")))
}

fn rollout(subject: &Subject<'_>, role: Role, rollout: UserDataRollout) -> Vec<Hit> {
    let several = subject.number_of(role).is_none_or(|number| number > 1);
    let verb = match rollout {
        UserDataRollout::InPlace => "stops",
        _ => "replaces",
    };
    subject.in_user_data(|machine| {
        machine.user_data.text.as_ref()?;
        (several && machine.role == Some(role) && machine.rollout == rollout)
            .then(|| format!("a change of the user data {verb} all {role}s at once"))
    })
}
