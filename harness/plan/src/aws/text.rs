//! Prints the cluster as readable text.

use std::collections::BTreeSet;

use rehearse_hcl::value::Why;
use rehearse_nomad::escape::EscapedLines;
use rehearse_nomad::spec::Role;
use rehearse_nomad::width;
use rehearse_terraform::UnevaluatedPart;
use rehearse_terraform::workspace::DEFAULT;

use super::machines::creates_machines;
use super::{
    AwsCluster, InstanceMetadataOptions, MachineVolume, PlannedMachine, RulePeer,
    SecurityGroupRule, TerraformFact, roles,
};
use crate::lists::{counted, joined};

/// Returns the text. With `all`, it also lists each attribute that AWS chooses.
pub(super) fn render(cluster: &AwsCluster, all: bool) -> String {
    let mut text = EscapedLines::default();
    write_machines(cluster, &mut text).expect("writing to memory does not fail");
    write_firewall(cluster, &mut text).expect("writing to memory does not fail");
    write_unevaluated(cluster, all, &mut text).expect("writing to memory does not fail");
    text.into_text()
}

fn write_machines(cluster: &AwsCluster, text: &mut EscapedLines) -> std::fmt::Result {
    let without_role = cluster
        .machines
        .iter()
        .filter(|machine| machine.role.is_none());
    let without_role = match without_role.count() {
        0 => String::new(),
        1 => ", 1 machine with an unknown role".to_owned(),
        count => format!(", {count} machines with unknown roles"),
    };
    let mut not_read = Vec::from_iter(not_downloaded(cluster));
    not_read.extend(cluster.refused.iter().map(|part| {
        let place = part.cause.site.exact();
        format!("error in `{}`: {}  {place}", part.address, part.cause.what)
    }));
    if let Some(first) = not_read.first().filter(|_| cluster.machines.is_empty()) {
        writeln!(text, "servers and clients are unknown: {first}")?;
        for more in &not_read[1..] {
            writeln!(text, "  and: {more}")?;
        }
    } else {
        writeln!(
            text,
            "{}, {}{without_role} in {}",
            number_with_role(cluster, Role::Server),
            number_with_role(cluster, Role::Client),
            regions(cluster)
        )?;
        for part in not_read {
            writeln!(text, "not read: {part}")?;
        }
    }
    if let Some(workspace) = cluster.workspace.iter().find(|name| *name != DEFAULT) {
        writeln!(text, "workspace `{workspace}`")?;
    }
    let uncounted = uncounted(cluster);
    if !uncounted.is_empty() {
        writeln!(
            text,
            "not counted, because their number is unknown: {uncounted}"
        )?;
    }
    let several_regions = region_names(cluster).len() > 1;
    for machine in &cluster.machines {
        writeln!(text)?;
        let role = machine
            .role
            .map_or_else(|| "role unknown".to_owned(), |role| role.to_string());
        let count = match machine.assumed_count() {
            1 => String::new(),
            count => format!(", {count} of them"),
        };
        writeln!(
            text,
            "{} ({role}{count}) {}  {}",
            machine.name, machine.address, machine.site
        )?;
        let rows = rows_of_machine(machine, several_regions).into_iter();
        for (name, value, site) in rows.filter(|(_, value, _)| !value.is_empty()) {
            writeln!(text, "  {name:<12} {value}  {site}")?;
        }
    }
    Ok(())
}

/// Returns the regions of the machines. If there is only one, also returns where it is set.
fn regions(cluster: &AwsCluster) -> String {
    let regions = region_names(cluster);
    match &cluster.region {
        _ if regions.len() > 1 => joined(regions, " and "),
        TerraformFact::Absent => "the region of `AWS_REGION`".to_owned(),
        region => format!("{region}{}", place_suffix(region)),
    }
}

fn region_names(cluster: &AwsCluster) -> BTreeSet<String> {
    let machines = cluster.machines.iter();
    machines.map(|machine| machine.region.to_string()).collect()
}

/// Returns a message about modules that are not downloaded yet, with the command for it.
pub fn not_downloaded(cluster: &AwsCluster) -> Option<String> {
    let mut names: Vec<String> = cluster
        .unevaluated
        .iter()
        .filter(|part| part.is_absent_module())
        .map(|part| format!("`{}`", part.address))
        .collect();
    names.dedup();
    let verb = match names.len() {
        0 => return None,
        1 => "is",
        _ => "are",
    };
    let names = names.join(", ");
    let message = format!("{names} {verb} not downloaded: run `terraform get` or `terraform init`");
    Some(message)
}

/// Returns the number of machines with a role, including those in groups, e.g. `3 servers`.
fn number_with_role(cluster: &AwsCluster, role: Role) -> String {
    let counts = || cluster.of_role(role).map(|machine| machine.count.known());
    let known: usize = counts().flatten().sum();
    let unread = cluster.unevaluated.iter().filter(|part| {
        let creates_machines = if part.is_absent_module() {
            may_create_machines(&part.address)
        } else {
            is_uncounted(part)
        };
        creates_machines && roles::role_of_address(&part.address) == Some(role)
    });
    let unread: BTreeSet<&String> = unread.map(|part| &part.address).collect();
    let unknown = counts().filter(Option::is_none).count() + unread.len();
    let text = counted(known, role);
    match unknown {
        0 => text,
        _ if known == 0 => format!("an unknown number of {role}s"),
        1 => format!("{text} and a group of {role}s of unknown size"),
        _ => format!("{text} and {unknown} groups of {role}s of unknown size"),
    }
}

/// Returns whether a module that was not read may create machines, according to its name.
fn may_create_machines(address: &str) -> bool {
    const OTHERS: &[&str] = &[
        "alb", "dns", "elb", "group", "iam", "lb", "nlb", "policies", "policy", "role", "rules",
        "security", "sg", "vpc",
    ];
    let name = address.rsplit('.').next().unwrap_or_default();
    let mut words = name.split(['_', '-']);
    !words.any(|word| OTHERS.contains(&word))
}

/// Returns the blocks that create machines, but are not counted.
pub(super) fn uncounted(cluster: &AwsCluster) -> String {
    let mut names: Vec<String> = cluster
        .unevaluated
        .iter()
        .filter(|part| is_uncounted(part))
        .map(|part| match part.cause.option() {
            Some(_) => format!("`{}` (by `{}`)", part.address, part.cause.what),
            None => format!("`{}`", part.address),
        })
        .collect();
    names.dedup();
    names.join(", ")
}

/// Returns whether a part creates machines whose number is unknown.
fn is_uncounted(part: &UnevaluatedPart) -> bool {
    match part.address.strip_suffix("[*]") {
        Some(several) => creates_machines(several),
        None => part.cause.why == Why::Kind,
    }
}

fn rows_of_machine(
    machine: &PlannedMachine,
    several_regions: bool,
) -> Vec<(&'static str, String, String)> {
    let arch = machine.arch.map_or_else(
        || "architecture unknown".to_owned(),
        |arch| arch.to_string(),
    );
    let (kind, image, data) = (&machine.instance_type, &machine.image, &machine.user_data);
    let kinds = joined(
        [kind.to_string()].iter().chain(&machine.other_types),
        " or ",
    );
    let location = match &machine.spots[..] {
        [] => machine.place.to_string(),
        subnets => joined(subnets, ", "),
    };
    let disks_site = joined(machine.disks.first().map(|disk| &disk.site), "");
    let tokens_site = place_suffix(&machine.metadata.tokens);
    let disks = machine.disks.iter().map(disk_text);
    let tags = machine
        .shown_tags
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    let mut rows = vec![
        ("type", format!("{kinds} ({arch})"), place_suffix(kind)),
        ("image", image.to_string(), place_suffix(image)),
        ("place", location, place_suffix(&machine.place)),
        ("metadata", metadata(&machine.metadata), tokens_site),
        ("disks", joined(disks, "; "), disks_site),
        ("tags", joined(tags, " "), machine.tags_site.to_string()),
        ("groups", machine.groups.join(" "), String::new()),
        ("user data", user_data(machine), data.site.to_string()),
        ("role from", machine.role_from.clone(), String::new()),
    ];
    if several_regions {
        let region = &machine.region;
        rows.insert(0, ("region", region.to_string(), place_suffix(region)));
    }
    for (site, what) in machine.agent.edits() {
        rows.push(("agent", what, site.to_string()));
    }
    for (join, site) in machine.agent.joins_as_written() {
        rows.push(("joins", join, site.to_string()));
    }
    rows
}

fn disk_text(disk: &MachineVolume) -> String {
    let encrypted = match &disk.encrypted {
        TerraformFact::Known { value: true, .. } => "encrypted",
        TerraformFact::Known { value: false, .. } => "not encrypted",
        TerraformFact::Unknown { .. } => "encryption unknown",
        TerraformFact::Absent => "encryption by the account's default",
    };
    let volume = disk.volume.iter().map(|volume| format!(" ({volume})"));
    let device = format!("{}{}", disk.device, volume.collect::<String>());
    format!("{device} {} GiB, {encrypted}", disk.size_gib)
}

/// Returns the configured options of the metadata service. The image and the account determine the others.
fn metadata(options: &InstanceMetadataOptions) -> String {
    let tokens = match &options.tokens {
        TerraformFact::Absent => "tokens by default".to_owned(),
        tokens => format!("tokens {tokens}"),
    };
    match &options.hops {
        TerraformFact::Absent => tokens,
        TerraformFact::Known { value: 1, .. } => format!("{tokens}, 1 hop"),
        hops => format!("{tokens}, {hops} hops"),
    }
}

fn user_data(machine: &PlannedMachine) -> String {
    let data = &machine.user_data;
    let size = data.text.as_ref().map_or(0, String::len);
    let state = match (&data.text, &data.sha1) {
        (None, Some(sha1)) => return format!("SHA-1 {sha1}, without its text"),
        (None, None) => {
            return data.unknown.first().map_or_else(
                || "none".to_owned(),
                |cause| format!("unknown: {}: {}", cause.what, cause.why),
            );
        }
        (Some(_), Some(sha1)) => format!("sha1 {sha1}"),
        (Some(_), None) if data.unknown.is_empty() => "zipped".to_owned(),
        (Some(_), None) => counted(data.unknown.len(), "part") + " unknown",
    };
    let files: Vec<&str> = data.files.iter().map(|file| file.path.as_str()).collect();
    let mut more = String::new();
    if !files.is_empty() {
        more.push_str(&format!("; writes {}", files.join(", ")));
    }
    if !data.unread.is_empty() {
        more.push_str(&format!("; not read: {}", joined(&data.unread, ", ")));
    }
    format!("{size} bytes, {state}{more}")
}

fn place_suffix<T>(fact: &TerraformFact<T>) -> String {
    fact.site()
        .map_or_else(String::new, |site| format!("  {site}"))
}

fn write_firewall(cluster: &AwsCluster, text: &mut EscapedLines) -> std::fmt::Result {
    writeln!(text)?;
    writeln!(text, "open ports")?;
    for rule in &cluster.rules {
        let peer = match &rule.peer {
            RulePeer::Cidr(cidr) => cidr.clone(),
            RulePeer::Group(group) => group.clone(),
            RulePeer::Unknown(what) => format!("<{what}>"),
        };
        let arrow = if rule.direction == super::RuleDirection::Ingress {
            "from"
        } else {
            "to"
        };
        writeln!(
            text,
            "  {} {arrow:<4} {} {}  {}",
            width::padded(&rule.group, 40),
            width::padded(&peer, 40),
            allowed_traffic(rule),
            rule.site
        )?;
    }
    Ok(())
}

/// Returns what a rule allows, e.g. `tcp 4646-4648`. For ICMP, the numbers are type and code.
fn allowed_traffic(rule: &SecurityGroupRule) -> String {
    if rule.is_unclear {
        return "unknown ports".to_owned();
    }
    if rule.is_icmp() {
        let what = match (rule.from_port, rule.to_port) {
            (Some(kind @ 0..), Some(code @ 0..)) => format!("type {kind} code {code}"),
            (Some(kind @ 0..), _) => format!("type {kind}"),
            _ => "all".to_owned(),
        };
        return format!("{} {what}", rule.protocol);
    }
    let ports = match rule.ports() {
        None => "all ports".to_owned(),
        Some((first, last)) if first == last => first.to_string(),
        Some((first, last)) => format!("{first}-{last}"),
    };
    let protocol = match rule.protocol.as_str() {
        "-1" => "all",
        protocol => protocol,
    };
    format!("{protocol} {ports}")
}

fn write_unevaluated(cluster: &AwsCluster, all: bool, text: &mut EscapedLines) -> std::fmt::Result {
    let (later, rest): (Vec<_>, Vec<_>) = cluster
        .unevaluated
        .iter()
        .partition(|part| part.cause.why == Why::AfterApply);
    writeln!(text)?;
    writeln!(
        text,
        "not evaluated: {} ({} more are only known after `terraform apply`)",
        rest.len(),
        later.len()
    )?;
    for part in rest.iter().chain(later.iter().filter(|_| all)) {
        writeln!(
            text,
            "  {}: {}: {}  {}",
            part.address, part.cause.why, part.cause.what, part.cause.site
        )?;
    }
    for remark in &cluster.remarks {
        writeln!(text, "warning: {}  {}", remark.message, remark.site)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    #[test]
    fn the_first_line_counts_the_machines_of_groups() {
        let head = |number: &str| {
            let scratch = tempfile::tempdir().unwrap();
            let text = format!(
                r#"
provider "aws" {{ region = "us-east-2" }}
variable "number" {{ type = number }}
resource "aws_launch_template" "nomad" {{
  image_id      = "ami-1"
  instance_type = "t3.small"
}}
resource "aws_autoscaling_group" "server" {{
  desired_capacity = {number}
  launch_template {{ id = aws_launch_template.nomad.id }}
}}
resource "aws_instance" "client" {{
  ami           = "ami-1"
  instance_type = "t3.small"
}}
"#
            );
            std::fs::write(scratch.path().join("main.tf"), text).unwrap();
            let inputs = VariableInputs {
                missing_is_unknown: true,
                ..VariableInputs::default()
            };
            let configuration = read(scratch.path(), &inputs).unwrap();
            let text = render(&AwsCluster::of(&configuration, Path::new(".")), false);
            let first = text.lines().next().unwrap_or_default();
            first.split(" in us-east-2").next().unwrap().to_owned()
        };
        assert_eq!(head("3"), "3 servers, 1 client");
        let shown = |text: &str| {
            let scratch = tempfile::tempdir().unwrap();
            std::fs::write(scratch.path().join("main.tf"), text).unwrap();
            let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
            render(&AwsCluster::of(&configuration, Path::new(".")), false)
        };
        let text = shown(
            "data \"aws_availability_zones\" \"all\" {}\nresource \"aws_instance\" \"server\" {\n  count = length(data.aws_availability_zones.all.names)\n}\n",
        );
        assert!(
            text.contains("their number is unknown: `aws_instance.server[*]`"),
            "{text}"
        );
        let text = shown(
            "resource \"aws_instance\" \"a\" {\n  ami = \"ami-1\"\n}\nresource \"aws_instance\" \"b\" {\n  ami = \"ami-1\"\n}\n",
        );
        assert!(
            text.starts_with("0 servers, 0 clients, 2 machines with unknown roles in "),
            "{text}"
        );
        assert!(
            text.contains("metadata     tokens by default") && !text.contains("disks"),
            "{text}"
        );
        let text = shown(
            "module \"far\" {\n  source = \"example/far/aws\"\n}\nresource \"aws_instance\" \"server\" {\n  ami = module.far.image\n}\n",
        );
        assert!(text.starts_with("1 server, 0 clients"), "{text}");
        assert!(
            text.contains("\nnot read: `module.far` is not downloaded: run `terraform get`"),
            "{text}"
        );
        assert_eq!(head("var.number"), "an unknown number of servers, 1 client");
    }

    #[test]
    fn rules_of_icmp_have_types_and_codes_and_no_ports() {
        let rule = |protocol: &str, from: Option<i64>, to: Option<i64>| {
            allowed_traffic(&SecurityGroupRule {
                group: "aws_security_group.a".to_owned(),
                direction: crate::aws::RuleDirection::Ingress,
                protocol: protocol.to_owned(),
                from_port: from,
                to_port: to,
                is_unclear: false,
                peer: RulePeer::Cidr("10.0.0.0/8".to_owned()),
                site: rehearse_hcl::source::Site::start_of(Path::new("main.tf")),
            })
        };
        assert_eq!(rule("icmp", Some(-1), Some(-1)), "icmp all");
        assert_eq!(rule("icmpv6", None, None), "icmpv6 all");
        assert_eq!(rule("icmp", Some(8), Some(-1)), "icmp type 8");
        assert_eq!(rule("icmp", Some(8), Some(0)), "icmp type 8 code 0");
        assert_eq!(rule("tcp", Some(22), Some(22)), "tcp 22");
        assert_eq!(rule("udp", Some(1), Some(9)), "udp 1-9");
        assert_eq!(rule("-1", Some(0), Some(0)), "all all ports");
    }
}
