//! Replaces values that only AWS and other providers know with placeholders, so that user data that
//! contains them can be executed.

use std::collections::BTreeSet;
use std::path::Path;

use rehearse_hcl::value::Why;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{PLACEHOLDER, Role, public_address};
use rehearse_terraform::{TerraformConfiguration, VariableInputs, read};

use super::downloads;
use super::made_up::made_up_values;
use crate::aws::machines::profile::MachineProfile;
use crate::aws::machines::{is_module_or_machine, provisioning};
use crate::aws::network::hosts;
use crate::aws::{AwsCluster, PlannedMachine};

/// The AWS region if the configuration takes it from the environment.
pub(crate) const DEFAULT_REGION: &str = "us-east-1";

impl AwsCluster {
    /// Sets a text to execute ([`UserData::stood_in`](crate::aws::UserData)) for user data that is not
    /// completely known, and completes the files and scripts of provisioners. Values from providers are
    /// made up in the form that the configuration gives them, or replaced with [`PLACEHOLDER`]. Downloads get the same
    /// values. `dir` and `inputs` are those from which the cluster was read.
    pub fn fill_in_placeholders(&mut self, dir: &Path, inputs: &VariableInputs) {
        let mut inputs = inputs.clone();
        inputs.assumptions.splice(0..0, self.assumed.clone());
        inputs.random_placeholders = true;
        let Ok(original) = read(dir, &inputs) else {
            return;
        };
        // Set addresses first, because other values may depend on them.
        let hosts = hosts::assumptions(&original, self);
        let mut assumed: BTreeSet<String> = hosts.iter().map(|(name, _)| name.clone()).collect();
        inputs.assumptions.splice(0..0, hosts);
        let Some(configuration) = read_with_made_up_values(&original, dir, &mut inputs) else {
            return;
        };
        let mut filled = Self::of(&configuration, dir);
        // Placeholders are all the same, so references between resources must be followed before they are set.
        for machine in &mut self.machines {
            if let Some(mut completed) = filled.machine(&machine.address).cloned() {
                completed.use_named_images(&machine.named_images);
                machine.equipment = Some(MachineProfile::of(&configuration, &completed));
            }
        }
        let secrets = downloads::secrets(&original, &configuration, &self.secrets);
        for download in downloads::configured_content(&configuration, dir)
            .into_iter()
            .chain(secrets)
        {
            if !self.available_downloads.contains(&download) {
                self.available_downloads.push(download);
            }
        }
        let mut missing = values_from_providers(&filled.machines, &configuration);
        // Each value may reveal other unknown ones, so repeat this. Each value is set once.
        while !missing.is_empty() {
            let new_missing = missing.difference(&assumed);
            let new_missing =
                new_missing.map(|address| (address.clone(), self.placeholder_for(address)));
            inputs.assumptions.extend(new_missing);
            assumed.append(&mut missing);
            let Ok(configuration) = read(dir, &inputs) else {
                return;
            };
            filled = Self::of(&configuration, dir);
            missing = values_from_providers(&filled.machines, &configuration);
            missing.retain(|address| !assumed.contains(address));
        }
        for machine in &mut self.machines {
            let Some(completed) = filled.machine(&machine.address) else {
                continue;
            };
            machine.setup.clone_from(&completed.setup);
            // Agents search for a tag with the same made-up value.
            (machine.tags, machine.tags_whole) = (completed.tags.clone(), completed.tags_whole);
            machine.scaling_group.clone_from(&completed.scaling_group);
            let unknown_tags = &completed.unknown_tags;
            machine.unknown_tags.clone_from(unknown_tags);
            let data = &completed.user_data;
            if !machine.user_data.unknown.is_empty() {
                let text = data.text.clone();
                machine.user_data.stood_in = text.filter(|_| data.unknown.is_empty());
            }
        }
    }
}

/// Adds the values that can be made up to `inputs`, and reads the configuration with them.
fn read_with_made_up_values(
    original: &TerraformConfiguration,
    dir: &Path,
    inputs: &mut VariableInputs,
) -> Option<TerraformConfiguration> {
    let mut values = made_up_values(original);
    let mut configuration = None;
    for _ in 0..ROUNDS_MAX {
        for (cause, value) in values {
            inputs
                .assumptions
                .push((cause.what, serde_json::json!(value).to_string()));
        }
        values = made_up_values(configuration.insert(read(dir, inputs).ok()?));
        if values.is_empty() {
            break;
        }
    }
    configuration
}

/// How often unknown values are replaced. After each round, others may appear.
const ROUNDS_MAX: usize = 4;

impl AwsCluster {
    /// Reads the configuration again if AWS decides how many machines there are, e.g. by
    /// `count = length(data.aws_subnets.x.ids)`. Each such list then gets three entries. Returns a message
    /// for each list. `dir` and `inputs` are those from which the cluster was read.
    pub fn assume_unknown_lists(
        &mut self,
        configuration: &mut TerraformConfiguration,
        dir: &Path,
        inputs: &VariableInputs,
    ) -> Vec<String> {
        let mut assumed: Vec<(String, String)> = Vec::new();
        for _ in 0..ROUNDS_MAX {
            let mut new = self.lists_that_determine_counts(configuration);
            new.retain(|(address, _)| assumed.iter().all(|(known, _)| known != address));
            if new.is_empty() {
                break;
            }
            assumed.extend(new);
            let mut inputs = inputs.clone();
            inputs.assumptions.splice(0..0, assumed.clone());
            let Ok(next) = read(dir, &inputs) else {
                break;
            };
            *configuration = next;
            *self = Self::of(configuration, dir);
            self.assumed.clone_from(&assumed);
        }
        let mut notes = Vec::new();
        for (address, value) in &self.assumed {
            notes.push(format!(
                "AWS decides the number of machines with `{address}`: using `{value}` (set it with {})",
                UserOption::Assume.with(format!("{address}=..."))
            ));
        }
        notes
    }

    /// Returns the lists from AWS that determine the number of machines, or of modules with machines.
    fn lists_that_determine_counts(
        &self,
        configuration: &TerraformConfiguration,
    ) -> Vec<(String, String)> {
        let mut lists = BTreeSet::new();
        for part in &configuration.unevaluated {
            let has_unknown_count = part
                .address
                .strip_suffix("[*]")
                .is_some_and(is_module_or_machine);
            if has_unknown_count && part.cause.why == Why::DataSource && is_list(&part.cause.what) {
                lists.insert(&part.cause.what);
            }
        }
        lists
            .into_iter()
            .map(|address| (address.clone(), self.placeholder_for(address)))
            .collect()
    }
}

/// Returns whether an attribute of a data source is a list of texts.
fn is_list(address: &str) -> bool {
    let name = address.rsplit('.').next().unwrap_or_default();
    ["names", "ids", "private_ips", "public_ips"].contains(&name) || name.ends_with("_ids")
}

impl AwsCluster {
    /// Returns a placeholder with the type of an attribute. For lists of IP addresses, it contains
    /// those of the servers.
    fn placeholder_for(&self, address: &str) -> String {
        let region = self.region.known().map_or(DEFAULT_REGION, String::as_str);
        let zones = ["a", "b", "c"].map(|letter| format!("{region}{letter}"));
        match address.rsplit('.').next().unwrap_or_default() {
            _ if address.contains("data.aws_region.") => region.to_owned(),
            "names" if address.contains("data.aws_availability_zones.") => {
                serde_json::json!(zones).to_string()
            }
            "private_ips" | "public_ips" => {
                let servers = self.of_role(Role::Server);
                let hosts = servers.filter_map(|server| self.hosts.get(&server.address));
                if address.ends_with("public_ips") {
                    let public = hosts
                        .filter_map(|host| host.parse().ok())
                        .map(public_address);
                    return serde_json::json!(public.collect::<Vec<_>>()).to_string();
                }
                serde_json::json!(hosts.collect::<Vec<_>>()).to_string()
            }
            _ if is_list(address) => {
                let several = [1, 2, 3].map(|number| format!("{PLACEHOLDER}-{number}"));
                serde_json::json!(several).to_string()
            }
            _ => PLACEHOLDER.to_owned(),
        }
    }
}

/// Returns the addresses of the values that are missing in user data and provisioners because a provider sets them.
fn values_from_providers(
    machines: &[PlannedMachine],
    configuration: &TerraformConfiguration,
) -> BTreeSet<String> {
    let causes = machines.iter().flat_map(|machine| {
        let provisioned = provisioning::unknown_parts(configuration, &machine.address);
        machine.user_data.unknown.iter().cloned().chain(provisioned)
    });
    causes
        .filter(|cause| matches!(cause.why, Why::AfterApply | Why::DataSource))
        .filter(|cause| cause.option().is_some())
        .map(|cause| cause.what)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aws::ProvisioningStep;

    fn text_to_execute(text: &str) -> Option<String> {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let inputs = VariableInputs::default();
        let configuration = read(dir.path(), &inputs).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        let before = cluster.machines[0].user_data.text.clone();
        cluster.fill_in_placeholders(dir.path(), &inputs);
        let data = cluster.machines.remove(0).user_data;
        assert_eq!(data.text, before, "what is shown stays as it is");
        data.stood_in
    }

    #[test]
    fn values_from_providers_are_replaced_even_if_they_depend_on_each_other() {
        let text = r##"
resource "vault_token" "gossip" {}
resource "aws_eip" "a" {}
locals {
  key = vault_token.gossip.id == "" ? "none" : aws_eip.a.public_ip
}
resource "aws_instance" "server" {
  user_data = "#!/bin/sh\necho ${vault_token.gossip.id} ${local.key}\n"
}
"##;
        let expected = "#!/bin/sh\necho stand-in stand-in\n";
        assert_eq!(text_to_execute(text).as_deref(), Some(expected));
    }

    #[test]
    fn provisioners_get_the_addresses_of_machines_and_made_up_values() {
        let text = r##"
resource "vault_token" "gossip" {}
resource "aws_instance" "server" {
  count = 2
  provisioner "remote-exec" {
    inline = ["sed -i s/IP/${self.private_ip}/ /etc/nomad.d/a.hcl"]
  }
  provisioner "file" {
    content     = "encrypt = \"${vault_token.gossip.id}\""
    destination = "/etc/nomad.d/b.hcl"
  }
}
"##;
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        assert!(cluster.machines[1].setup.is_empty());
        cluster.fill_in_placeholders(dir.path(), &VariableInputs::default());
        let host = &cluster.hosts[&cluster.machines[1].address];
        let expected = [
            ProvisioningStep::Script(format!(
                "#!/bin/sh\nsed -i s/IP/{host}/ /etc/nomad.d/a.hcl\n"
            )),
            ProvisioningStep::File {
                file: crate::aws::CopiedFile::new("b.hcl", "encrypt = \"stand-in\""),
                to: "/etc/nomad.d/b.hcl".to_owned(),
            },
        ];
        assert_eq!(cluster.machines[1].setup, expected);
    }

    #[test]
    fn resources_that_connect_to_a_machine_provision_it() {
        let text = r##"
resource "aws_instance" "server" {
  count = 2
}
resource "null_resource" "setup" {
  count = 2
  connection {
    host = aws_instance.server.*.private_ip[count.index]
  }
  provisioner "remote-exec" {
    inline = ["echo ${count.index}"]
  }
}
"##;
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        for _ in 0..2 {
            for (number, machine) in cluster.machines.iter().enumerate() {
                let script = format!("#!/bin/sh\necho {number}\n");
                assert_eq!(machine.setup, [ProvisioningStep::Script(script)]);
            }
            cluster.fill_in_placeholders(dir.path(), &VariableInputs::default());
        }
    }

    #[test]
    fn a_word_of_the_user_is_not_made_up() {
        for (value, expected) in [("1", false), ("aws_eip.a.id", true)] {
            let dir = tempfile::tempdir().unwrap();
            let text = r##"
resource "aws_eip" "a" {}
resource "aws_instance" "a" { user_data = "#!/bin/sh\na stand-in stand-in.example ${VALUE}" }
"##;
            std::fs::write(dir.path().join("main.tf"), text.replace("VALUE", value)).unwrap();
            let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
            let mut cluster = AwsCluster::of(&configuration, dir.path());
            cluster.fill_in_placeholders(dir.path(), &VariableInputs::default());
            let made_up = crate::aws::PlaceholderMatcher::of(&cluster.machines[0]);
            assert_eq!(made_up.is_in("stand-in:4647"), expected);
            assert!(made_up.is_in("stand-in for a token"));
            assert!(!made_up.is_in("stand-in.example:4647 # a stand-in for b"));
        }
    }

    #[test]
    fn a_made_up_value_has_the_type_that_its_use_needs() {
        let text = r##"
resource "aws_elasticache_cluster" "redis" {}
resource "hcp_consul_cluster" "main" {}
locals {
  config = jsondecode(base64decode(hcp_consul_cluster.main.consul_config_file))
}
resource "aws_instance" "server" {
  user_data = "#!/bin/sh\necho ${aws_elasticache_cluster.redis.cache_nodes[0].address} ${local.config["encrypt"]} ${join(",", local.config.retry_join)}\n"
}
"##;
        let expected = "#!/bin/sh\necho stand-in stand-in stand-in\n";
        assert_eq!(text_to_execute(text).as_deref(), Some(expected));
        assert_eq!(PLACEHOLDER, rehearse_terraform::variables::PLACEHOLDER);
    }

    #[test]
    fn lists_from_aws_determine_the_number_of_machines() {
        let dir = tempfile::tempdir().unwrap();
        let text = r##"
data "aws_subnets" "all" {}
data "aws_availability_zones" "all" {}
locals {
  zones = slice(data.aws_availability_zones.all.names, 0, 2)
}
resource "aws_instance" "server" {
  for_each = toset(data.aws_subnets.all.ids)
}
module "clients" {
  source   = "./m"
  for_each = toset(local.zones)
}
"##;
        std::fs::create_dir(dir.path().join("m")).unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let client = "resource \"aws_instance\" \"client\" {}\n";
        std::fs::write(dir.path().join("m/main.tf"), client).unwrap();
        let inputs = VariableInputs::default();
        let mut configuration = read(dir.path(), &inputs).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        assert_eq!(cluster.machines.len(), 0);
        let messages = cluster.assume_unknown_lists(&mut configuration, dir.path(), &inputs);
        let number = |role| cluster.of_role(role).count();
        assert_eq!((number(Role::Server), number(Role::Client)), (3, 2));
        assert_eq!(messages.len(), 2, "{messages:?}");
        assert!(
            messages[1].contains("`data.aws_subnets.all.ids`"),
            "{messages:?}"
        );
    }

    #[test]
    fn values_that_no_provider_sets_stay_unknown() {
        let machine_with = |function: &str| {
            format!(
                "resource \"aws_instance\" \"a\" {{\n  user_data = \"#!/bin/sh\\necho ${{{function}}}\\n\"\n}}\n"
            )
        };
        let id = "#!/bin/sh\necho 00000000-0000-4000-8000-000000000000\n";
        assert_eq!(
            text_to_execute(&machine_with("uuid()")).as_deref(),
            Some(id)
        );
        assert_eq!(text_to_execute(&machine_with("bcrypt(\"a\")")), None);
        let known = "resource \"aws_instance\" \"a\" {\n  user_data = \"#!/bin/sh\\n\"\n}\n";
        assert_eq!(text_to_execute(known), None);
        let list = "data \"aws_availability_zones\" \"all\" {}\nresource \"aws_instance\" \"a\" {\n  user_data = \"#!/bin/sh\\necho ${join(\",\", data.aws_availability_zones.all.names)}\\n\"\n}\n";
        assert_eq!(
            text_to_execute(list).as_deref(),
            Some("#!/bin/sh\necho us-east-1a,us-east-1b,us-east-1c\n")
        );
    }
}
