//! Determines which variables affect the output. For example, the name of a key pair does not, so it
//! needs no value.

use rehearse_hcl::value::{Cause, Why};
use rehearse_terraform::{TerraformConfiguration, without_keys};

use super::machines::provisioning;
use crate::aws::causes;

/// Resources that define machines, and who can reach them. These are the beginnings of resource types.
const SHOWN_RESOURCES: &[&str] = &[
    "aws_autoscaling_group",
    "aws_ebs_volume",
    "aws_instance",
    "aws_launch_configuration",
    "aws_launch_template",
    "aws_security_group",
    "aws_spot_instance_request",
    "aws_subnet",
    "aws_volume_attachment",
    "aws_vpc_security_group",
];
/// Their arguments that are not in the output.
const HIDDEN_ARGUMENTS: &[&str] = &["description", "key_name", "name", "name_prefix", "vpc_id"];

/// Returns whether a variable without a value leaves any part of the output unknown. The configuration
/// must have been read without a value for it.
pub fn affects_output(configuration: &TerraformConfiguration, variable: &str) -> bool {
    let variable = format!("var.{variable}");
    let is_caused_by_it = |cause: &Cause| cause.why == Why::NoValue && cause.what == variable;
    let providers = configuration
        .providers
        .iter()
        .filter(|provider| provider.name == "aws");
    let mut values = Vec::new();
    for provider in providers {
        values.extend(provider.attributes.get("region"));
        values.extend(provider.attributes.get("default_tags"));
    }
    values.extend(provisioning::all_provisioners(configuration).flat_map(|(_, all)| all.values()));
    let mut parts = configuration.unevaluated.iter();
    causes(values).any(|cause| is_caused_by_it(&cause))
        || parts.any(|part| is_caused_by_it(&part.cause) && is_shown(&part.address))
        || is_used_in_uncounted_block(configuration, &variable)
}

/// Returns whether a variable is used in a block whose number of instances is unknown. Nothing in such
/// blocks was evaluated, so this searches their text.
fn is_used_in_uncounted_block(configuration: &TerraformConfiguration, variable: &str) -> bool {
    let parts = configuration.unevaluated.iter();
    let mut uncounted =
        parts.filter(|part| part.address.ends_with("[*]") && is_shown(&part.address));
    uncounted.any(|part| {
        let mut sources = configuration.sources.iter();
        let source = sources.find(|source| source.path == part.site.file);
        let text = source.map_or("", |source| source.text.as_str());
        let lines = text.lines().skip(part.site.line.saturating_sub(1));
        let mut lines = lines.take_while(|line| *line != "}");
        lines.any(|line| {
            let argument = line.split('=').next().unwrap_or_default().trim();
            let mut names = line.split(|c: char| !c.is_alphanumeric() && !"._-".contains(c));
            let is_variable =
                |name: &str| name == variable || name.starts_with(&format!("{variable}."));
            !HIDDEN_ARGUMENTS.contains(&argument) && names.any(is_variable)
        })
    })
}

/// Returns whether an address is in the output. It may be that of a module, of several resources with
/// an unknown number, or of a value.
fn is_shown(address: &str) -> bool {
    let plain = without_keys(address);
    let mut parts: Vec<&str> = plain.split('.').collect();
    while parts.first() == Some(&"module") {
        parts.drain(..parts.len().min(2));
    }
    match parts.as_slice() {
        [] => true,
        [kind, _, rest @ ..] => {
            let shown = SHOWN_RESOURCES.iter().any(|shown| kind.starts_with(shown));
            let of_machine = !kind.contains("security_group") && *kind != "aws_subnet";
            let argument = rest.first().copied().unwrap_or_default();
            shown && !HIDDEN_ARGUMENTS.contains(&argument) && (of_machine || argument != "tags")
        }
        [_] => false,
    }
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    #[test]
    fn variables_in_provisioners_are_needed_if_they_change_the_machine() {
        let text = r##"
variable "remote" {}
variable "local" {}
resource "aws_instance" "server" {
  provisioner "remote-exec" {
    inline = ["echo ${var.remote}"]
  }
  provisioner "local-exec" {
    command = "echo ${var.local}"
  }
}
"##;
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let inputs = VariableInputs {
            missing_is_unknown: true,
            ..VariableInputs::default()
        };
        let configuration = read(dir.path(), &inputs).unwrap();
        assert!(affects_output(&configuration, "remote"));
        assert!(!affects_output(&configuration, "local"));
    }

    #[test]
    fn attributes_that_define_machines_are_shown() {
        for (address, shown) in [
            ("aws_instance.server[0].ami", true),
            ("module.a[\"x.y\"].aws_instance.server[*]", true),
            ("module.a[*]", true),
            ("aws_vpc_security_group_ingress_rule.a.cidr_ipv4", true),
            ("aws_instance.server.key_name", false),
            ("aws_security_group.a.tags", false),
            ("aws_route53_record.a.zone_id", false),
            ("data.aws_instance.a.id", false),
            ("var.size", false),
        ] {
            assert_eq!(is_shown(address), shown, "{address}");
        }
    }
}
