//! Checks whether agents that find each other through Consul would do so on AWS. For that, the Consul
//! agents must find their own servers. Which machines have the tag that they look for is not checked,
//! because Consul's servers may belong to another configuration.

use std::collections::BTreeMap;

use rehearse_terraform::TerraformConfiguration;

use super::permissions::{self, Permission};
use crate::aws::{AwsCluster, PlannedMachine};
use crate::lists::quoted;

/// Returns why Consul agents would find no servers: each reason once, with the machines. Empty if no
/// problem was found.
pub fn consul_join_problems(
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
) -> Vec<String> {
    if cluster.machines.len() < 2 {
        return Vec::new();
    }
    let mut machines_by_reason: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for machine in &cluster.machines {
        // An agent with configured server addresses does not need Consul.
        if !machine.agent.joins().is_empty() {
            continue;
        }
        let texts = machine.agent.consul_joins.iter();
        let results =
            Vec::from_iter(texts.map(|text| check_join_text(text, configuration, machine)));
        if let Some(Err(why)) = results.first()
            && results.iter().all(Result::is_err)
        {
            let names = machines_by_reason.entry(why.clone()).or_default();
            names.push(machine.label().clone());
        }
    }
    let mut problems = Vec::new();
    for (why, names) in machines_by_reason {
        problems.push(format!(
            "Nomad finds its servers through Consul, but Consul on {} finds no other agents: {why}",
            quoted(names)
        ));
    }
    problems
}

/// Checks whether EC2 would answer a join text of Consul.
fn check_join_text(
    text: &str,
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Result<(), String> {
    if !text.contains("provider=") {
        return Ok(());
    }
    let arguments = rehearse_tools::cloud::arguments(text);
    let arguments = arguments.map_err(|error| format!("it cannot read {error}"))?;
    let is_aws = arguments
        .get("provider")
        .is_some_and(|provider| provider == "aws");
    if !is_aws || arguments.contains_key("access_key_id") {
        return Ok(());
    }
    if let Some(site) = permissions::distrusts_ec2(configuration, machine) {
        return Err(format!(
            "its role does not trust `ec2.amazonaws.com`  {site}"
        ));
    }
    match permissions::role_permissions(configuration, machine) {
        None => Err(permissions::NO_PROFILE.to_owned()),
        Some(granted) if granted.may_describe == Permission::Refused => Err(format!(
            "role `{}` may not call ec2:DescribeInstances",
            granted.role
        )),
        Some(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn problems(profile: &str, text: &str) -> Vec<String> {
        let dir = tempfile::tempdir().unwrap();
        let machine = format!(
            "resource \"aws_instance\" \"server\" {{\n  count = 2\n  tags  = {{ Name = \"server-${{count.index}}\" }}\n  {profile}\n}}\n"
        );
        std::fs::write(dir.path().join("main.tf"), machine).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        let mut cluster = AwsCluster::of(&configuration, dir.path());
        for machine in &mut cluster.machines {
            machine.agent.consul_joins = vec![text.to_owned()];
        }
        consul_join_problems(&configuration, &cluster)
    }

    #[test]
    fn a_consul_join_problem_is_reported_once() {
        let profile = "iam_instance_profile = \"consul\"";
        let good = "provider=aws tag_key=a tag_value=b";
        assert_eq!(problems(profile, good), [""; 0]);
        assert_eq!(problems("", "10.0.0.1"), [""; 0]);
        let found = problems("", good);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].contains(
            "Consul on `server-0`, `server-1` finds no other agents: the machine has no"
        ));
        assert!(
            problems(profile, "provider=aws tag_key=a tag_value= region=")[0]
                .contains("it cannot read")
        );
    }
}
