//! Determines what AWS would answer to agents that look for servers there (`provider=aws`): the
//! machines with their tags and roles, and who may ask. If that is unknown or not supported here, the
//! agents get addresses instead, and the reason is reported.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::spec::{AgentName, Cloud, CloudJoin, CloudMachine};
use rehearse_terraform::TerraformConfiguration;

use super::joining::is_join;
use super::permissions::{self, Permission, RolePermissions};
use super::policy::one_or_more;
use crate::aws::{AwsCluster, PlaceholderMatcher, PlannedMachine, TerraformFact};

/// Returns how the agents find their servers here; `None` if no agent asks a cloud.
pub(crate) fn cloud_join(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Option<CloudJoin> {
    answers_to(configuration, cluster, join_texts)
}

/// Like [`cloud_join`], also for the machines' Consul agents.
pub fn cloud_join_with_consul(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Option<CloudJoin> {
    answers_to(configuration, cluster, |machine| {
        [join_texts(machine), machine.agent.consul_joins.clone()].concat()
    })
}

fn answers_to(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    texts_of: fn(&PlannedMachine) -> Vec<String>,
) -> Option<CloudJoin> {
    let texts = BTreeSet::from_iter(cluster.machines.iter().flat_map(texts_of));
    if texts.is_empty() {
        return None;
    }
    Some(match simulate_cloud(configuration, cluster, &texts) {
        Ok(cloud) => CloudJoin::Answered(cloud),
        Err(why) => CloudJoin::Replaced(why),
    })
}

/// Returns the join texts of a machine's agent, if any of them asks a cloud. Unknown parts are in `<`
/// and `>`.
fn join_texts(machine: &PlannedMachine) -> Vec<String> {
    let mut join_texts = Vec::new();
    for setting in machine.agent.settings() {
        let texts = Vec::from_iter(one_or_more(&setting.value.to_json()).iter().map(unquoted));
        if is_join(&setting.key) && texts.iter().any(|text| text.contains("provider=")) {
            join_texts.extend(texts);
        }
    }
    join_texts
}

fn unquoted(value: &serde_json::Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

fn simulate_cloud(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    texts: &BTreeSet<String>,
) -> Result<Cloud, String> {
    let mut searched_regions = BTreeSet::new();
    let mut keys = BTreeSet::new();
    for text in texts {
        let mut machines = cluster.machines.iter();
        if text.contains(['$', '`'])
            || machines.any(|machine| machine.user_data.may_be_unknown(text))
        {
            return Err("their search text is unknown before the machine starts".to_owned());
        }
        let arguments = parse_join_text(text)?;
        if let Some(value) = arguments.get("tag_value")
            && cluster.machines.iter().all(|machine| {
                PlaceholderMatcher::of(machine).is_in(value)
                    && !machine.tags.values().any(|own| own == value)
            })
        {
            return Err("only AWS knows the tag that they search for".to_owned());
        }
        searched_regions.extend(arguments.get("region").cloned());
        keys.extend(arguments.get("tag_key").cloned());
    }
    let regions: BTreeSet<&String> = cluster
        .machines
        .iter()
        .filter_map(|machine| machine.region.known())
        .collect();
    if regions.len() > 1 {
        return Err(
            "the machines are in several regions, but only one is simulated here".to_owned(),
        );
    }
    let region = match (&cluster.region, searched_regions.first()) {
        (TerraformFact::Known { value, .. }, _) => value.clone(),
        // The provider may get its region from the environment. Then the join texts usually contain it.
        (_, Some(named)) => named.clone(),
        _ => crate::aws::user_data::placeholders::DEFAULT_REGION.to_owned(),
    };
    searched_regions.insert(region.clone());
    if let Some(unsupported) = searched_regions.iter().find(|region| !is_region(region)) {
        return Err(format!(
            "the EC2 API of the region `{unsupported}` is not under amazonaws.com"
        ));
    }
    let mut unsure = BTreeSet::new();
    let mut machines = Vec::new();
    for machine in &cluster.machines {
        if let Some(key) = keys.iter().find(|key| !machine.is_tag_known(key)) {
            let address = &machine.address;
            return Err(format!(
                "the tag `{key}` of `{address}` is unknown before `terraform apply`"
            ));
        }
        let granted = permissions::role_permissions(configuration, machine);
        if let Some(granted) = &granted
            && let Permission::Unknown(why) = &granted.may_describe
        {
            unsure.insert(format!(
                "cannot check whether roles may call ec2:DescribeInstances: {why}"
            ));
        }
        machines.push(describe(machine, &region, granted));
    }
    Ok(Cloud {
        region,
        asked: searched_regions,
        machines,
        unsure: unsure.into_iter().collect(),
    })
}

/// Returns whether a text is a region. Regions become part of host names.
fn is_region(text: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
        && !text.starts_with("cn-")
}

/// Parses a join text. The error says why it is not supported here.
fn parse_join_text(text: &str) -> Result<BTreeMap<String, String>, String> {
    if !text.contains('=') {
        return Err("they also contain addresses".to_owned());
    }
    let arguments = rehearse_tools::cloud::arguments(text).map_err(|error| error.to_string())?;
    let argument = |name: &str| arguments.get(name).map(String::as_str).unwrap_or_default();
    if argument("provider") != "aws" {
        return Err(format!(
            "they ask `{}`, but only AWS is simulated here",
            argument("provider")
        ));
    }
    // These arguments of go-discover's `aws` are not supported here.
    let has = |name: &str| arguments.contains_key(name);
    let why = if has("access_key_id") || has("secret_access_key") {
        "they contain AWS keys, which are not copied"
    } else if has("endpoint") {
        "they set an endpoint"
    } else if has("service") {
        "they ask ECS, which is not simulated here"
    } else if !["", "private_v4"].contains(&argument("addr_type")) {
        "they ask for public addresses, which do not exist here"
    } else {
        return Ok(arguments);
    };
    Err(why.to_owned())
}

fn describe(
    machine: &PlannedMachine,
    region: &str,
    granted: Option<RolePermissions>,
) -> CloudMachine {
    let permission = granted.as_ref().map(|granted| &granted.may_describe);
    let may_describe = matches!(
        permission,
        Some(Permission::Allowed | Permission::Unknown(_))
    );
    CloudMachine {
        agent: AgentName(machine.name.known_or("")),
        instance_type: machine.instance_type.known_or("t3.small"),
        image: machine.image.known_or("ami-00000000000000000"),
        zone: machine.zone(region),
        tags: machine.tags_in_ec2(),
        metadata: !machine.metadata.endpoint.is("disabled"),
        tokens: machine.metadata.tokens.is("required"),
        shows_tags: machine.metadata.tags.is("enabled"),
        role: granted.map(|granted| granted.role),
        may_describe,
    }
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;
    use crate::aws::GROUP_TAG;

    /// Returns the tags with which EC2 answers a search for this key, or why it gets no answer.
    fn tags(group: &str, key: &str) -> Result<BTreeMap<String, String>, String> {
        let dir = tempfile::tempdir().unwrap();
        let text = format!(
            "data \"aws_default_tags\" \"all\" {{}}\nresource \"aws_autoscaling_group\" \"server\" {{\n{group}\n}}\n"
        );
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let cluster = AwsCluster::of(&configuration, dir.path());
        let search = format!("provider=aws tag_key={key} tag_value=shop");
        let mut cloud = simulate_cloud(&configuration, &cluster, &[search].into())?;
        Ok(cloud.machines.remove(0).tags)
    }

    #[test]
    fn agents_find_a_group_by_the_tag_that_aws_adds() {
        let unknown_tags = "name = \"shop\"\ndynamic \"tag\" {\nfor_each = data.aws_default_tags.all.tags\ncontent {}\n}";
        assert_eq!(tags(unknown_tags, GROUP_TAG).unwrap()[GROUP_TAG], "shop");
        for (group, key) in [
            (unknown_tags, "role"),
            ("name_prefix = \"shop\"", GROUP_TAG),
            ("name = \"shop\"", "aws:ec2launchtemplate:version"),
        ] {
            let why = tags(group, key).unwrap_err();
            assert!(why.contains("is unknown before"), "{why}");
        }
    }
}
