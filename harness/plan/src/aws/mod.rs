//! Describes a configuration as a Nomad cluster on AWS: machines with their roles, user data, tags and
//! disks, and which of them can reach each other. Each fact contains its place in the configuration.

mod adopt;
mod comparison;
mod fact;
mod machines;
mod needed;
mod network;
mod roles;
mod secrets;
#[cfg(test)]
mod tests;
mod text;
mod user_data;

use std::collections::{BTreeMap, HashSet};
use std::io::Read as _;
use std::path::Path;
use std::sync::OnceLock;

use rehearse_hcl::encoding::TEXT_BYTES_MAX;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Cause, Value};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::Role;
use rehearse_terraform::{
    ConfigurationInput, Resource, TerraformConfiguration, TerraformDiagnostic, UnevaluatedPart,
    without_keys,
};
use serde::Serialize;

use crate::lists::{grouped, quoted};

pub use self::adopt::{AdoptError, Agents, adopt};
pub(crate) use self::adopt::{adopted, joins_by_consul};
pub use self::comparison::MachineComparison;
pub use self::fact::TerraformFact;
pub use self::machines::GROUP_TAG;
pub use self::machines::ansible::{playbook_near, runs_ansible};
pub use self::machines::packer::PackerImage;
pub(crate) use self::machines::packer::PackerTemplates;
pub(crate) use self::machines::processors::arch_of;
pub use self::machines::provisioning::{CopiedFile, ProvisioningStep};
pub(crate) use self::machines::provisioning::{all_provisioners, folder_files};
pub use self::machines::{
    InstanceMetadataOptions, MachineVolume, PlannedMachine, UserData, UserDataRollout,
};
pub use self::needed::affects_output;
pub(crate) use self::network::acls::blocks_internet;
pub(crate) use self::network::admission::{AttachedGroups, includes_internet};
pub(crate) use self::network::balancers::open_listeners;
pub use self::network::cloud::cloud_join_with_consul;
pub use self::network::consul::consul_join_problems;
pub use self::network::firewall::{RuleDirection, RulePeer, SecurityGroupRule};
pub use self::network::hosts::PublicAddress;
pub use self::network::joining::joined_by_script;
pub(crate) use self::network::joining::{
    JoinProblem, is_join, isolated_agents, wrong_server_count,
};
pub(crate) use self::network::permissions::{
    distrusts_ec2, may_not_describe, place_of_policy, reads_all_parameters,
};
pub use self::network::subnets::PossibleSubnet;
pub(crate) use self::network::written_rules::causes_in_rules;
pub use self::roles::other_programs::sets_up_nomad;
pub use self::secrets::secrets_of_variables;
pub use self::text::not_downloaded;
pub use self::user_data::agent_files::{AgentConfigEntry, MergedAgentConfig, UnparsedAgentFile};
pub use self::user_data::downloads::image_downloads;
pub use self::user_data::jinja::render_templates;
pub use self::user_data::made_up::{PlaceholderMatcher, pem_body, source_of_invalid_key};
pub use self::user_data::parts;
pub use self::user_data::places::TextOrigins;
pub use self::user_data::script::WrittenFile;
pub(crate) use self::user_data::script::{edits, written_files};
pub(crate) use self::user_data::services;
pub use self::user_data::services::{config_options, config_paths};
pub use self::user_data::steps::{CloudInitScript, steps};
pub use self::user_data::unit::SystemdUnit;
pub use self::user_data::unread::UnreadPart;
pub use self::user_data::words::words_of;

/// The cluster of a configuration.
#[derive(Clone, Debug, Serialize)]
pub struct AwsCluster {
    /// The kind of input.
    pub basis: ConfigurationInput,
    /// AWS region: that of all machines, or of the provider without an alias.
    pub region: TerraformFact<String>,
    /// Terraform's workspace, if the input was a folder with a configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workspace: Option<String>,
    /// Machines that run agents, servers first.
    pub machines: Vec<PlannedMachine>,
    /// Rules of security groups.
    pub rules: Vec<SecurityGroupRule>,
    #[serde(skip)]
    rule_index: OnceLock<network::admission::RuleIndex>,
    /// Whether all rules are known: the number of each kind of group is known, and all modules were read.
    pub rules_are_whole: bool,
    /// Security groups: address → place.
    pub groups: BTreeMap<String, Site>,
    /// Names of the root module's outputs.
    pub outputs: Vec<String>,
    /// What could not be evaluated.
    pub unevaluated: Vec<UnevaluatedPart>,
    /// What Terraform would warn about or refuse.
    pub remarks: Vec<TerraformDiagnostic>,
    /// Required versions of Terraform and of providers.
    pub requirements: BTreeMap<String, TerraformFact<String>>,
    /// What Terraform itself hides. Output needs [`Self::secrets_for_output`].
    #[serde(skip)]
    pub secrets: RunSecrets,
    /// The address of each machine as its user data sees it: the one in the configuration, or a
    /// placeholder for the one that AWS chooses. The keys are addresses of resources.
    #[serde(skip)]
    pub hosts: BTreeMap<String, String>,
    /// Downloads and parameters that the configuration itself contains: `s3://BUCKET/KEY`, `secret:NAME`.
    #[serde(skip)]
    pub available_downloads: Vec<(String, String)>,
    /// Assumed values of lists that only AWS knows, used to count the machines: address and value.
    #[serde(skip)]
    pub assumed: Vec<(String, String)>,
    /// Modules and machines with errors that Terraform would also report. They are not contained here.
    #[serde(skip)]
    pub refused: Vec<UnevaluatedPart>,
}

impl AwsCluster {
    /// Returns the cluster of a configuration. `dir` is its folder. The files there are used to find
    /// files that machines download.
    pub fn of(configuration: &TerraformConfiguration, dir: &Path) -> Self {
        let places = TextOrigins::of(configuration, dir);
        let secrets = secrets::of(configuration);
        let mut machines = machines::machines(configuration, dir, &places, &secrets);
        for machine in &mut machines {
            machine.setup =
                machines::provisioning::for_machine(configuration, dir, &machine.address);
            roles::use_provisioners(machine);
            machine.vpc = adopt::separate::closed_vpc(configuration, machine);
            dir.clone_into(&mut machine.folder);
        }
        machines::image_search::tie_templates(configuration, dir, &mut machines);
        // Machines without a known role come last.
        machines.sort_by_key(|machine| {
            (
                machine.role.is_none(),
                machine.role,
                machine.address.clone(),
            )
        });
        let mut available_downloads = user_data::downloads::configured_content(configuration, dir);
        let scripts = machines.iter().filter_map(|own| own.user_data.text.clone());
        user_data::downloads::add_downloads(&mut available_downloads, scripts.collect(), dir);
        let mut unevaluated = configuration.unevaluated.clone();
        unevaluated.extend(machines::unsupported_resources(configuration));
        Self {
            basis: configuration.basis,
            hosts: network::hosts::hosts(configuration, &machines),
            available_downloads,
            region: region(configuration, &machines),
            workspace: configuration.workspace.clone(),
            machines,
            rules: network::written_rules::rules(configuration),
            rule_index: OnceLock::new(),
            rules_are_whole: network::firewall::are_all_rules_known(configuration),
            groups: network::firewall::groups(configuration),
            outputs: configuration.outputs.keys().cloned().collect(),
            unevaluated,
            remarks: configuration.remarks.clone(),
            assumed: Vec::new(),
            refused: rejected_blocks(configuration),
            requirements: requirements(configuration),
            secrets,
        }
    }

    /// Removes the machines that do not run Nomad, e.g. a bastion, unless it `stays`. Returns one message for each
    /// resource, or for each removed instance if other instances of its resource stay.
    pub fn take_out_others(&mut self, stays: impl Fn(&PlannedMachine) -> bool) -> Vec<String> {
        let others = Vec::from_iter(self.machines.extract_if(.., |machine| {
            machine.runs_another_program() && !stays(machine)
        }));
        let kept = self
            .machines
            .iter()
            .map(|machine| without_keys(&machine.address));
        let kept: HashSet<String> = kept.collect();
        let groups = grouped(others.iter().map(|PlannedMachine { address, .. }| {
            let resource = Some(without_keys(address)).filter(|name| !kept.contains(name));
            (resource.unwrap_or_else(|| address.clone()), address)
        }));
        groups
            .iter()
            .map(|(name, addresses)| match addresses.as_slice() {
                [address] => format!("`{address}` does not run Nomad, so it is left out"),
                several => format!(
                    "{} instances of `{name}` do not run Nomad, so they are left out",
                    several.len()
                ),
            })
            .collect()
    }

    /// Replaces each group with its machines. Each gets a unique name that is valid for a container.
    pub fn count_out(&mut self) {
        self.machines = self
            .machines
            .iter()
            .flat_map(PlannedMachine::each)
            .collect();
        let mut taken: Vec<String> = Vec::new();
        for machine in &mut self.machines {
            let name = machine.container_name(&taken);
            taken.push(name.clone());
            machine.name = TerraformFact::new(name, &machine.site);
        }
    }

    /// Removes the machines with a name or address, which may omit the keys. Returns a message.
    ///
    /// Fails if there is no such machine.
    pub fn take_out(&mut self, wanted: &str) -> Result<String, String> {
        let before = self.machines.len();
        let names = quoted(self.machines.iter().map(|machine| &machine.address));
        self.machines.retain(|machine| !is_called(machine, wanted));
        if self.machines.len() == before {
            return Err(format!("there is no machine `{wanted}`; there are {names}"));
        }
        Ok(format!("`{wanted}` is left out ({})", UserOption::LeaveOut))
    }

    /// Returns the machines of a role.
    pub fn of_role(&self, role: Role) -> impl Iterator<Item = &PlannedMachine> {
        self.machines
            .iter()
            .filter(move |machine| machine.role == Some(role))
    }

    /// Returns the number of servers. A group of unknown size counts as one.
    pub fn assumed_servers(&self) -> usize {
        self.of_role(Role::Server)
            .map(PlannedMachine::assumed_count)
            .sum()
    }

    pub fn machine(&self, address: &str) -> Option<&PlannedMachine> {
        self.machines
            .iter()
            .find(|machine| machine.address == address)
    }

    /// Returns the cluster as readable text.
    pub fn to_text(&self, all: bool) -> String {
        text::render(self, all)
    }
}

/// Returns modules and machines with errors, of which nothing was read.
fn rejected_blocks(configuration: &TerraformConfiguration) -> Vec<UnevaluatedPart> {
    let mut rejected = configuration.unevaluated.clone();
    rejected
        .retain(|part| part.cause.why.is_error() && machines::is_module_or_machine(&part.address));
    rejected
}

/// Whether this is the machine's name, its module, or its address with or without keys.
fn is_called(machine: &PlannedMachine, wanted: &str) -> bool {
    // In a module with several instances, this is the module.
    let block = machine.address.split('[').next();
    let name = machine.name.known().map(String::as_str);
    machine.address == wanted
        || without_keys(&machine.address) == wanted
        || block == Some(wanted)
        || name == Some(wanted)
        || wanted.starts_with("module.") && machine.address.starts_with(&format!("{wanted}."))
}

fn region(
    configuration: &TerraformConfiguration,
    machines: &[PlannedMachine],
) -> TerraformFact<String> {
    let mut regions = machines.iter().map(|machine| &machine.region);
    if let Some(first) = regions
        .next()
        .filter(|first| **first != TerraformFact::Absent)
        && regions.all(|region| region.to_string() == first.to_string())
    {
        return first.clone();
    }
    machines::region_of_provider(configuration, "aws")
}

fn requirements(configuration: &TerraformConfiguration) -> BTreeMap<String, TerraformFact<String>> {
    let requirements = &configuration.requirements;
    let terraform = requirements
        .terraform
        .clone()
        .map_or(TerraformFact::Absent, |(value, site)| {
            TerraformFact::Known { value, site }
        });
    let mut all = BTreeMap::from([("terraform".to_owned(), terraform)]);
    for (name, (version, site)) in &requirements.providers {
        let fact = version.clone().map_or(TerraformFact::Absent, |value| {
            TerraformFact::new(value, site)
        });
        all.insert(name.clone(), fact);
    }
    all
}

/// Decompresses data; `None` if the result is not text.
pub(crate) fn gunzip(bytes: &[u8]) -> Option<String> {
    let mut text = String::new();
    flate2::read::GzDecoder::new(bytes)
        .take(TEXT_BYTES_MAX)
        .read_to_string(&mut text)
        .ok()?;
    Some(text)
}

/// Returns the addresses of the resources to which a value refers, e.g. that of
/// `[aws_security_group.x.id]`.
pub(crate) fn addresses(value: Option<&Value>) -> Vec<String> {
    let values = value.into_iter().flat_map(flattened);
    Vec::from_iter(values.filter_map(|value| match value {
        Value::Unknown(unknown) => {
            let expression = unknown.expression.as_str();
            let address = [".id", ".name", ".arn"]
                .iter()
                .find_map(|attribute| expression.strip_suffix(attribute));
            Some(address.unwrap_or(expression).to_owned())
        }
        Value::String(text) => Some(text.clone()),
        _ => None,
    }))
}

/// Returns the elements of a list and of its nested lists, or a single value itself.
fn flattened(value: &Value) -> Vec<&Value> {
    match value.elements() {
        Some(elements) => elements.iter().flat_map(flattened).collect(),
        None => vec![value],
    }
}

/// Returns the address of the first resource to which a field refers.
pub(crate) fn reference(resource: &Resource, path: &str) -> Option<String> {
    addresses(resource.field(path)).into_iter().next()
}

/// Returns why parts of these values are unknown.
pub(crate) fn causes<'v>(
    values: impl IntoIterator<Item = &'v Value>,
) -> impl Iterator<Item = Cause> {
    let mut unknowns = Vec::new();
    for value in values {
        value.unknowns(&mut unknowns);
    }
    unknowns.into_iter().flat_map(|unknown| unknown.causes)
}
