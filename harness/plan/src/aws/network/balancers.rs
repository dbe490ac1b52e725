//! Load balancers through which anybody on the internet reaches, or may reach, a port of a machine.

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;
use rehearse_terraform::{Resource, TerraformConfiguration};

use super::admission::{AttachedGroups, Opening, includes_internet};
use super::firewall::{is_internet, may_contain_private_addresses};
use crate::aws::machines::whole_number;
use crate::aws::{AwsCluster, PlannedMachine, RulePeer, addresses, flattened};

/// A port of a load balancer that forwards everybody's requests.
pub(crate) struct OpenListener<'a> {
    pub balancer: &'a Resource,
    pub port: usize,
    /// Where it forwards.
    pub site: Site,
    /// What is unknown, unless the way is certainly open.
    pub doubt: Option<String>,
    /// Whether the machine sees the address of the caller, and not that of the balancer.
    keeps_source: bool,
}

/// Returns the listeners that lead or may lead from the internet to a TCP port of a machine.
pub(crate) fn open_listeners<'a>(
    configuration: &'a TerraformConfiguration,
    cluster: &AwsCluster,
    machine: &PlannedMachine,
    port: u16,
) -> Vec<OpenListener<'a>> {
    let Some(resource) = configuration.resource(&machine.address) else {
        return Vec::new();
    };
    let target = BalancerTarget {
        configuration,
        resource,
        port: port.into(),
    };

    let mut listeners = target.classic_listeners();
    for group in of_kind(configuration, "target_group").filter(|group| target.is_in(group)) {
        listeners.extend(listeners_for(configuration, group));
    }
    listeners.retain_mut(|listener| {
        let public = listener.is_public(configuration, cluster);
        let admitted = listener.is_admitted(configuration, cluster, machine, port);
        if public == Ok(false) || admitted == Ok(false) {
            return false;
        }
        listener.doubt = public.and(admitted).err();
        true
    });
    listeners
}

/// A port of an instance, or of the machines of an autoscaling group.
struct BalancerTarget<'a> {
    configuration: &'a TerraformConfiguration,
    resource: &'a Resource,
    port: usize,
}

impl<'a> BalancerTarget<'a> {
    fn has_port(&self, resource: &Resource, path: &str) -> bool {
        whole_number(resource, path).known() == Some(&self.port)
    }

    fn is_in(&self, group: &Resource) -> bool {
        let mut attachments = of_kind(self.configuration, "target_group_attachment");
        let is_attached = attachments.any(|attachment| {
            let with_port = if attachment.given("port").is_some() {
                attachment
            } else {
                group
            };
            names(attachment, "target_id", self.resource)
                && names(attachment, "target_group_arn", group)
                && self.has_port(with_port, "port")
        });
        is_attached || self.has_port(group, "port") && self.is_scaled_into(group)
    }

    /// Returns whether it is an autoscaling group whose machines join a target group or a classic balancer.
    fn is_scaled_into(&self, front: &Resource) -> bool {
        let kinds = [
            "aws_autoscaling_attachment",
            "aws_autoscaling_traffic_source_attachment",
        ];
        let attachments = kinds
            .into_iter()
            .flat_map(|kind| self.configuration.resources_of_type(kind))
            .filter(|attachment| names(attachment, "autoscaling_group_name", self.resource));
        let fields = [
            "alb_target_group_arn",
            "elb",
            "lb_target_group_arn",
            "load_balancers",
            "target_group_arns",
        ];
        attachments.chain([self.resource]).any(|source| {
            fields.iter().any(|field| names(source, field, front))
                || blocks(source, "traffic_source")
                    .any(|block| names(source, &format!("{block}.identifier"), front))
        })
    }

    fn classic_listeners(&self) -> Vec<OpenListener<'a>> {
        let mut listeners = Vec::new();
        for balancer in self.configuration.resources_of_type("aws_elb") {
            let mut attachments = self.configuration.resources_of_type("aws_elb_attachment");
            let is_member = names(balancer, "instances", self.resource)
                || self.is_scaled_into(balancer)
                || attachments.any(|attachment| {
                    names(attachment, "elb", balancer)
                        && names(attachment, "instance", self.resource)
                });
            for block in blocks(balancer, "listener") {
                if is_member
                    && self.has_port(balancer, &format!("{block}.instance_port"))
                    && let Some(&port) = whole_number(balancer, &format!("{block}.lb_port")).known()
                {
                    listeners.push(OpenListener {
                        balancer,
                        port,
                        site: balancer.site_of(&block),
                        doubt: None,
                        keeps_source: false,
                    });
                }
            }
        }
        listeners
    }
}

/// Returns the listeners that forward to a target group without asking who calls.
fn listeners_for<'a>(
    configuration: &'a TerraformConfiguration,
    group: &Resource,
) -> Vec<OpenListener<'a>> {
    let listeners = of_kind(configuration, "listener").filter_map(|listener| {
        let mode = listener.given("mutual_authentication[0].mode");
        let takes_anybody =
            mode.is_none_or(|mode| matches!(mode.as_str(), Some("off" | "passthrough")));
        if !takes_anybody || listener.text("protocol").is_some_and(|name| name == "UDP") {
            return None;
        }

        let mut rules = of_kind(configuration, "listener_rule")
            .filter(|rule| names(rule, "listener_arn", listener) && is_for_anybody(rule));
        let site = forwards(listener, "default_action", group)
            .or_else(|| rules.find_map(|rule| forwards(rule, "action", group)))?;
        let mut balancers = ["aws_lb", "aws_alb"]
            .into_iter()
            .flat_map(|kind| configuration.resources_of_type(kind));
        let balancer = balancers.find(|balancer| names(listener, "load_balancer_arn", balancer))?;
        Some(OpenListener {
            balancer,
            port: *whole_number(listener, "port").known()?,
            site,
            doubt: None,
            keeps_source: is_for_networks(balancer) && keeps_source(group),
        })
    });
    listeners.collect()
}

/// Returns the place of the action that forwards to a target group, unless another one authenticates.
fn forwards(resource: &Resource, actions: &str, group: &Resource) -> Option<Site> {
    // Beside `forward`, a rule can only have actions that authenticate.
    if resource.list(actions).len() != 1 {
        return None;
    }
    let action = format!("{actions}[0]");
    let weighted = format!("{action}.forward[0].target_group");
    let is_target = names(resource, &format!("{action}.target_group_arn"), group)
        || blocks(resource, &weighted).any(|block| names(resource, &format!("{block}.arn"), group));
    (is_target && resource.text(&format!("{action}.type"))? == "forward")
        .then(|| resource.site_of(&action))
}

/// Returns whether a listener's rule asks neither for an address nor for a header, which may be a secret.
fn is_for_anybody(rule: &Resource) -> bool {
    let is_open = |condition: String| {
        let sources = format!("{condition}.source_ip[0].values");
        let mut networks = rule.list(&sources).iter().filter_map(Value::as_str);
        rule.field(&format!("{condition}.http_header[0]")).is_none()
            && (rule.field(&sources).is_none() || networks.any(is_internet))
    };
    !rule.is_unknown("condition") && blocks(rule, "condition").all(is_open)
}

fn is_for_networks(balancer: &Resource) -> bool {
    balancer
        .text("load_balancer_type")
        .is_some_and(|kind| kind == "network")
}

/// By default, a network balancer keeps the caller's address for instances, but not for targets of the type `ip`.
fn keeps_source(group: &Resource) -> bool {
    match group.given("preserve_client_ip") {
        Some(flag) => flag.as_bool() != Some(false),
        None => group.text("target_type").is_none_or(|kind| kind != "ip"),
    }
}

impl OpenListener<'_> {
    /// Returns `None` for a network balancer without groups, which lets everybody in.
    fn groups(&self, configuration: &TerraformConfiguration) -> Option<AttachedGroups> {
        let named = addresses(self.balancer.field("security_groups"));
        if named.is_empty() && is_for_networks(self.balancer) {
            return None;
        }
        let subnets = addresses(self.balancer.field("subnets"));
        Some(AttachedGroups::named_or_default(
            configuration,
            named,
            &subnets,
        ))
    }

    /// The error says what is unknown.
    fn is_public(
        &self,
        configuration: &TerraformConfiguration,
        cluster: &AwsCluster,
    ) -> Result<bool, String> {
        let is_internal = self
            .balancer
            .given("internal")
            .map_or(Some(false), Value::as_bool);
        let Ok(port) = u16::try_from(self.port) else {
            return Ok(false);
        };
        let is_open = self.groups(configuration).map_or(Ok(true), |groups| {
            is_any_open(&groups.openings(configuration, cluster, port, includes_internet))
        });
        match (is_internal, is_open) {
            (Some(true), _) | (_, Ok(false)) => Ok(false),
            (Some(false), is_open) => is_open,
            (None, _) => Err("it is not known whether it is `internal`".to_owned()),
        }
    }

    /// Returns whether the machine's security groups let in what it forwards. The error says what is unknown.
    fn is_admitted(
        &self,
        configuration: &TerraformConfiguration,
        cluster: &AwsCluster,
        machine: &PlannedMachine,
        port: u16,
    ) -> Result<bool, String> {
        let own_groups = self.groups(configuration);
        let is_caller = |peer: &RulePeer| match peer {
            RulePeer::Group(group) => {
                Some(own_groups.as_ref().is_some_and(|own| own.contains(group)))
            }
            _ if self.keeps_source => includes_internet(peer),
            _ if peer.name().ends_with("/32") => Some(false),
            RulePeer::Cidr(cidr) => Some(is_internet(cidr) || may_contain_private_addresses(cidr)),
            RulePeer::Unknown(expression) => expression.ends_with(".cidr_block").then_some(true),
        };
        let groups = AttachedGroups::of_machine(configuration, machine);
        is_any_open(&groups.openings(configuration, cluster, port, is_caller))
    }
}

/// The error says what is unknown.
fn is_any_open(openings: &[Opening<'_>]) -> Result<bool, String> {
    let mut answer = Ok(false);
    for Opening { group, doubt, .. } in openings {
        match doubt {
            Some(doubt) => answer = Err(format!("in `{group}`, {doubt}")),
            None => return Ok(true),
        }
    }
    answer
}

/// Returns the resources `aws_lb_KIND`, which may also be written `aws_alb_KIND`.
fn of_kind<'a>(
    configuration: &'a TerraformConfiguration,
    kind: &'a str,
) -> impl Iterator<Item = &'a Resource> {
    let types = ["aws_lb_", "aws_alb_"].into_iter();
    types.flat_map(move |start| configuration.resources_of_type(&format!("{start}{kind}")))
}

/// Returns the paths of repeated blocks.
fn blocks(resource: &Resource, path: &str) -> impl Iterator<Item = String> {
    (0..resource.list(path).len()).map(move |index| format!("{path}[{index}]"))
}

/// Returns whether a field refers to another resource, or has its name, ID or address.
fn names(resource: &Resource, path: &str, other: &Resource) -> bool {
    let mut values = resource.field(path).into_iter().flat_map(flattened);
    values.any(|value| match value {
        Value::Unknown(unknown) => unknown
            .expression
            .rsplit_once('.')
            .is_some_and(|(address, _)| address == other.address),
        Value::String(_) => ["arn", "id", "name", "private_ip"]
            .iter()
            .any(|name| other.field(name) == Some(value)),
        _ => false,
    })
}
