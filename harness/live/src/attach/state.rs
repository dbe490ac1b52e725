//! Finds the machines in anybody's Terraform state.

use std::collections::BTreeSet;

use serde_json::Value;

/// The machines that a state manages. Data sources are other people's machines.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Managed {
    pub(super) instances: BTreeSet<String>,
    /// The names of autoscaling groups.
    pub(super) groups: BTreeSet<String>,
    /// The regions of AWS in which they are.
    pub(super) regions: BTreeSet<String>,
}

impl Managed {
    /// Reads a state file, or the output of `terraform show -json`.
    pub(super) fn of(state: &Value) -> Self {
        let mut managed = Self::default();
        for resource in items(&state["resources"]) {
            for instance in items(&resource["instances"]) {
                managed.add(resource, &instance["attributes"]);
            }
        }
        let mut modules = vec![&state["values"]["root_module"]];
        while let Some(module) = modules.pop() {
            for resource in items(&module["resources"]) {
                managed.add(resource, &resource["values"]);
            }
            modules.extend(items(&module["child_modules"]));
        }
        managed
    }

    pub(super) fn is_empty(&self) -> bool {
        self.instances.is_empty() && self.groups.is_empty()
    }

    fn add(&mut self, resource: &Value, attributes: &Value) {
        let (set, key) = match (resource["mode"].as_str(), resource["type"].as_str()) {
            (Some("managed"), Some("aws_instance")) => (&mut self.instances, "id"),
            (Some("managed"), Some("aws_spot_instance_request")) => {
                (&mut self.instances, "spot_instance_id")
            }
            (Some("managed"), Some("aws_autoscaling_group")) => (&mut self.groups, "name"),
            _ => return,
        };
        if let Some(name) = attributes[key].as_str().filter(|name| !name.is_empty()) {
            set.insert(name.to_owned());
        }
        let region = attributes["arn"]
            .as_str()
            .and_then(|arn| arn.split(':').nth(3));
        // The region becomes a part of the host name that gets signed requests.
        if let Some(region) = region.filter(|region| is_word(region)) {
            self.regions.insert(region.to_owned());
        }
    }
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn managed_machines_are_found_in_both_formats_and_data_sources_are_not() {
        let resources = [
            (
                "managed",
                "aws_instance",
                json!({ "id": "i-1", "arn": "arn:aws:ec2:eu-west-1:1:instance/i-1" }),
            ),
            (
                "data",
                "aws_instance",
                json!({ "id": "i-2", "arn": "arn:aws:ec2:us-east-1:1:instance/i-2" }),
            ),
            (
                "managed",
                "aws_autoscaling_group",
                json!({ "name": "workers" }),
            ),
            ("managed", "aws_vpc", json!({ "id": "vpc-1" })),
        ];
        let stored = resources.clone().map(|(mode, kind, values)| {
            json!({ "mode": mode, "type": kind, "instances": [{ "attributes": values }] })
        });
        let shown = resources
            .map(|(mode, kind, values)| json!({ "mode": mode, "type": kind, "values": values }));
        let expected = Managed {
            instances: ["i-1".to_owned()].into(),
            groups: ["workers".to_owned()].into(),
            regions: ["eu-west-1".to_owned()].into(),
        };
        assert_eq!(Managed::of(&json!({ "resources": stored })), expected);
        let module = json!({ "child_modules": [{ "resources": shown }] });
        assert_eq!(
            Managed::of(&json!({ "values": { "root_module": module } })),
            expected
        );
    }
}
