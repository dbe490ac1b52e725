//! Compares two descriptions of the same cluster: from the configuration's files, and from Terraform's own output.

use std::collections::BTreeSet;

use serde::Serialize;

use super::user_data::sha1;
use super::{AwsCluster, PlannedMachine, TerraformFact, UserData};

/// The result of the comparison.
#[derive(Debug, Default, Serialize)]
pub struct MachineComparison {
    /// Number of machines that are completely equal.
    pub alike: usize,
    /// Number of machines that are equal where they could be compared, but have parts that are unknown.
    pub alike_in_part: usize,
    /// The differences, as readable text.
    pub differences: Vec<String>,
    /// What is unknown on one or both sides, as readable text.
    pub not_compared: Vec<String>,
}

impl AwsCluster {
    /// Compares the cluster with another description of it. If a value is unknown on one side, it is
    /// neither equal nor a difference.
    pub fn against(&self, other: &Self) -> MachineComparison {
        let mut witness = MachineComparison::default();
        for machine in &self.machines {
            let Some(twin) = other.machine(&machine.address) else {
                witness.differences.push(format!(
                    "`{}` ({}) is missing",
                    machine.address, machine.site
                ));
                continue;
            };
            let before = (witness.differences.len(), witness.not_compared.len());
            witness.compare(machine, twin);
            let differ = witness.differences.len() > before.0;
            let has_unknown = witness.not_compared.len() > before.1;
            witness.alike += usize::from(!differ && !has_unknown);
            witness.alike_in_part += usize::from(!differ && has_unknown);
        }
        for machine in &other.machines {
            if self.machine(&machine.address).is_none() {
                witness.differences.push(format!(
                    "`{}` exists only in Terraform's output",
                    machine.address
                ));
            }
        }
        for text in witness
            .differences
            .iter_mut()
            .chain(&mut witness.not_compared)
        {
            self.secrets.hide(text);
            other.secrets.hide(text);
        }
        witness
    }
}

/// The value on one side.
enum Side {
    Value(String),
    /// There is nothing.
    Nothing,
    /// It is not set, so the default of AWS or of the image applies.
    NotSet,
    /// It is unknown, with the reason.
    Unknown(String),
}

impl<T: std::fmt::Display> From<&TerraformFact<T>> for Side {
    fn from(fact: &TerraformFact<T>) -> Self {
        match fact {
            TerraformFact::Known { value, .. } => Self::Value(value.to_string()),
            TerraformFact::Unknown { expression, .. } => Self::Unknown(format!("<{expression}>")),
            TerraformFact::Absent => Self::NotSet,
        }
    }
}

impl MachineComparison {
    fn compare(&mut self, machine: &PlannedMachine, twin: &PlannedMachine) {
        // Compressed text was decompressed on both sides. Its digest would be that of the compressed data.
        let texts = [machine, twin].map(|machine| {
            let text = machine.user_data.text.as_deref();
            text.filter(|_| machine.user_data.unknown.is_empty())
        });
        let digests = match texts {
            [Some(here), Some(there)] => [sha1(here), sha1(there)].map(Side::Value),
            _ => [machine, twin].map(|machine| digest(&machine.user_data)),
        };
        self.compare_values(machine, "user data of sha1", digests);
        let sides_of = |fact: fn(&PlannedMachine) -> Side| [fact(machine), fact(twin)];
        for (what, sides) in [
            ("the type", sides_of(|own| (&own.instance_type).into())),
            ("the image", sides_of(|own| (&own.image).into())),
            ("the number", sides_of(|own| (&own.count).into())),
        ] {
            self.compare_values(machine, what, sides);
        }
        let names: BTreeSet<&String> = machine.tags.keys().chain(twin.tags.keys()).collect();
        for name in names {
            let sides = [machine, twin].map(|machine| tag(machine, name));
            self.compare_values(machine, &format!("the tag `{name}`"), sides);
        }
        let additional = sides_of(|machine| {
            if machine.tags_whole {
                Side::Nothing
            } else {
                Side::Unknown("some of them are unknown".to_owned())
            }
        });
        self.compare_values(machine, "additional tags", additional);
    }

    fn compare_values(&mut self, machine: &PlannedMachine, what: &str, sides: [Side; 2]) {
        let (address, site) = (&machine.address, &machine.site);
        if matches!(sides, [Side::NotSet, Side::NotSet]) {
            return;
        }
        let (mut values, mut reasons) = (Vec::new(), Vec::new());
        for (side, place) in sides.into_iter().zip(["here", "in Terraform's output"]) {
            match side {
                Side::Value(value) => values.push(format!("`{value}`")),
                Side::Nothing => values.push("none".to_owned()),
                Side::Unknown(why) => reasons.push(format!("unknown {place} ({why})")),
                Side::NotSet => reasons.push(format!("not set {place}")),
            }
        }
        match &values[..] {
            [here, there] if here == there => {}
            [here, there] => self.differences.push(format!(
                "`{address}` has {what} {here} here ({site}), but {there} in Terraform's output"
            )),
            _ => {
                let line = format!("`{address}` ({site}): {what}: {}", reasons.join(", "));
                self.not_compared.push(line);
            }
        }
    }
}

fn digest(data: &UserData) -> Side {
    match (&data.sha1, data.unknown.first()) {
        (Some(sha1), _) => Side::Value(sha1.clone()),
        (None, Some(cause)) => Side::Unknown(format!("{}: {}", cause.what, cause.why)),
        (None, None) if data.text.is_some() => {
            Side::Unknown("the SHA-1 of the compressed text".to_owned())
        }
        (None, None) => Side::Nothing,
    }
}

fn tag(machine: &PlannedMachine, name: &str) -> Side {
    match machine.tags.get(name) {
        Some(value) if machine.known_tag(name).is_none() => Side::Unknown(value.clone()),
        Some(value) => Side::Value(value.clone()),
        None if machine.tags_whole => Side::Nothing,
        None => Side::Unknown("some tags are unknown".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn cluster(image: &str, suffix: &str) -> AwsCluster {
        let text = format!(
            r#"
variable "suffix" {{
  default   = "{suffix}"
  sensitive = true
}}
data "aws_ami" "any" {{}}
resource "aws_instance" "server" {{
  count         = 2
  ami           = {image}
  instance_type = "t3.small"
  tags          = {{ owner = var.suffix }}
}}
"#
        );
        parsed(&text)
    }

    fn parsed(text: &str) -> AwsCluster {
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        AwsCluster::of(&configuration, Path::new("."))
    }

    #[test]
    fn machines_that_are_equal_where_known_are_counted_as_partly_equal() {
        let known = cluster("\"ami-1\"", "s3cr3t");
        let partly_known = cluster("data.aws_ami.any.id", "s3cr3t");
        let counts = |cluster: &AwsCluster, other: &AwsCluster| {
            let witness = cluster.against(other);
            let found = (witness.differences.len(), witness.not_compared.len());
            (witness.alike, witness.alike_in_part, found)
        };
        assert_eq!(counts(&known, &known), (2, 0, (0, 0)));
        assert_eq!(counts(&known, &partly_known), (0, 2, (0, 2)));
        let other = cluster("data.aws_ami.any.id", "0th3r0ne");
        assert_eq!(counts(&known, &other), (0, 0, (2, 2)));
        let differences = known.against(&other).differences.join("\n");
        assert!(
            !differences.contains("s3cr3t") && !differences.contains("0th3r0ne"),
            "{differences}"
        );
    }

    #[test]
    fn a_tag_is_unknown_because_of_its_value_not_its_text() {
        let owner = |text: &str| cluster("\"ami-1\"", text);
        let witness = owner("A <a@example.com>").against(&owner("B <b@example.com>"));
        assert_eq!(
            (witness.differences.len(), witness.not_compared.len()),
            (2, 0)
        );
        assert_eq!(owner("<a>").against(&owner("<a>")).alike, 2);
    }

    #[test]
    fn a_machine_with_unknown_tags_is_not_completely_equal() {
        let group = |key: &str, value: &str| {
            let tag =
                format!("tag {{\nkey = {key}\nvalue = {value}\npropagate_at_launch = true\n}}");
            parsed(&format!(
                "data \"aws_ami\" \"any\" {{}}\nresource \"aws_autoscaling_group\" \"server\" {{\nmin_size = 1\n{tag}\n}}"
            ))
        };
        let counts = |cluster: &AwsCluster, other: &AwsCluster| {
            let witness = cluster.against(other);
            (
                witness.alike,
                witness.alike_in_part,
                witness.differences.len(),
            )
        };
        let known = group("\"a\"", "\"b\"");
        assert_eq!(counts(&known, &known), (1, 0, 0));
        let mut unknown_value = group("\"a\"", "data.aws_ami.any.id");
        unknown_value.machines[0].booted(&[]);
        assert_eq!(counts(&unknown_value, &known), (0, 1, 0));
        let unknown_key = group("data.aws_ami.any.id", "\"b\"");
        assert_eq!(counts(&unknown_key, &known), (0, 1, 0));
        assert_eq!(counts(&unknown_key, &group("null", "\"b\"")), (0, 1, 0));
    }
}
