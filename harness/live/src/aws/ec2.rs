//! Machines: their description, starting and stopping.

use std::collections::BTreeMap;
use std::fmt;
use std::net::Ipv4Addr;

use roxmltree::Node;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::hazards::properties;
use super::{AwsClient, AwsError};

/// The tag that AWS gives to the machines of an autoscaling group.
pub(crate) const GROUP_TAG: &str = "aws:autoscaling:groupName";

/// Marks a machine that we have stopped, so that `heal` finds it from any computer.
pub(crate) const STOPPED_TAG: &str = "rehearse:stopped";

/// The limit of AWS for the values of a filter.
const IDS_MAX: usize = 200;

/// The state of a machine, with EC2's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstanceState {
    /// It is starting.
    Pending,
    Running,
    Stopping,
    /// It is stopped and can be started again.
    Stopped,
    /// It is being terminated.
    ShuttingDown,
    /// It was deleted and cannot be started again.
    Terminated,
}

impl InstanceState {
    pub(crate) fn is_gone(self) -> bool {
        matches!(self, Self::ShuttingDown | Self::Terminated)
    }
}

impl fmt::Display for InstanceState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Pending => "pending",
            Self::Running => "running",
            Self::Stopping => "stopping",
            Self::Stopped => "stopped",
            Self::ShuttingDown => "shutting-down",
            Self::Terminated => "terminated",
        })
    }
}

/// A machine, as EC2 describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ec2Instance {
    /// `i-...`.
    pub id: String,
    pub state: InstanceState,
    /// Its private address; `None` after it was terminated.
    pub private_ip: Option<Ipv4Addr>,
    /// Its public address, while it is running.
    pub public_ip: Option<Ipv4Addr>,
    /// `x86_64` or `arm64`.
    pub architecture: String,
    pub instance_type: String,
    pub zone: String,
    pub tags: BTreeMap<String, String>,
}

impl AwsClient {
    /// Returns these instances. If one does not exist, AWS returns an error.
    pub async fn instances(&self, ids: &[String]) -> Result<Vec<Ec2Instance>, AwsError> {
        let wanted = numbered("InstanceId", ids.iter().map(String::as_str));
        self.describe(wanted).await
    }

    /// Returns the instances with a tag, in any state.
    pub(crate) async fn instances_with_tag(
        &self,
        key: &str,
        value: &str,
    ) -> Result<Vec<Ec2Instance>, AwsError> {
        self.describe_matching(&format!("tag:{key}"), &[value])
            .await
    }

    /// Returns those of these instances that exist.
    pub(crate) async fn existing_instances(
        &self,
        ids: &[&str],
    ) -> Result<Vec<Ec2Instance>, AwsError> {
        let mut found = Vec::new();
        for ids in ids.chunks(IDS_MAX) {
            found.extend(self.describe_matching("instance-id", ids).await?);
        }
        Ok(found)
    }

    /// Returns when each of these machines was last started, if EC2 says so.
    pub(crate) async fn launch_times(&self, ids: &[&str]) -> BTreeMap<String, OffsetDateTime> {
        let mut times = BTreeMap::new();
        for ids in ids.chunks(IDS_MAX) {
            let wanted = numbered("InstanceId", ids.iter().copied());
            let pages = self.pages("DescribeInstances", wanted).await;
            for (id, text) in properties(pages, "instanceId", "launchTime") {
                if let Ok(time) = OffsetDateTime::parse(&text, &Rfc3339) {
                    times.insert(id, time);
                }
            }
        }
        times
    }

    /// Gives a machine [`STOPPED_TAG`] with this value.
    pub(crate) async fn tag_as_stopped(&self, id: &str, value: &str) -> Result<(), AwsError> {
        self.ec2("CreateTags", &stopped_tag(&[id], value))
            .await
            .map(drop)
    }

    /// Removes [`STOPPED_TAG`] from a machine, if it has this value.
    pub(crate) async fn untag_as_stopped(&self, id: &str, value: &str) -> Result<(), AwsError> {
        self.ec2("DeleteTags", &stopped_tag(&[id], value))
            .await
            .map(drop)
    }

    /// Checks the permissions for [`AwsClient::tag_as_stopped`], without doing it.
    pub(crate) async fn may_tag(&self, ids: &[&str]) -> Result<(), AwsError> {
        self.dry_run(["DeleteTags", "CreateTags"], stopped_tag(ids, "true"))
            .await
    }

    /// Returns why a machine has last changed its state, if EC2 says so.
    pub(crate) async fn state_reason(&self, id: &str) -> Option<String> {
        let wanted = numbered("InstanceId", [id]);
        let xml = self.ec2("DescribeInstances", &wanted).await.ok()?;
        let document = roxmltree::Document::parse(&xml).ok()?;
        let reason = document
            .descendants()
            .find_map(|item| child(item, "stateReason"))?;
        Some(text(reason, "message").to_owned()).filter(|message| !message.is_empty())
    }

    /// Checks the permissions to stop and start these machines, without doing it.
    pub(crate) async fn may_stop_and_start(&self, ids: &[&str]) -> Result<(), AwsError> {
        let parameters = numbered("InstanceId", ids.iter().copied());
        self.dry_run(["StartInstances", "StopInstances"], parameters)
            .await
    }

    /// A dry run always ends with an error. A server that ignores `DryRun` shows it at the first action, which must be
    /// the harmless one.
    async fn dry_run(
        &self,
        actions: [&str; 2],
        mut parameters: Vec<(String, String)>,
    ) -> Result<(), AwsError> {
        parameters.push(("DryRun".to_owned(), "true".to_owned()));
        for action in actions {
            match self.ec2(action, &parameters).await {
                Err(error) if error.code() == Some("DryRunOperation") => {}
                answer => return answer.map(drop),
            }
        }
        Ok(())
    }

    /// Asks for pages, because a filtered call without them may time out in a large account.
    async fn describe_matching(
        &self,
        name: &str,
        values: &[&str],
    ) -> Result<Vec<Ec2Instance>, AwsError> {
        let mut parameters = filter(name, values);
        parameters.push(("MaxResults".to_owned(), "1000".to_owned()));
        self.describe(parameters).await
    }

    async fn describe(
        &self,
        parameters: Vec<(String, String)>,
    ) -> Result<Vec<Ec2Instance>, AwsError> {
        let mut found = Vec::new();
        let mut next = None;
        loop {
            let mut page_parameters = parameters.clone();
            page_parameters.extend(next.map(|token| ("NextToken".to_owned(), token)));
            let text = self.ec2("DescribeInstances", &page_parameters).await?;
            let (instances, more) = read_instances(&text)?;
            found.extend(instances);
            next = more;
            if next.is_none() {
                return Ok(found);
            }
        }
    }

    /// Stops a machine. Its disk is kept.
    pub(crate) async fn stop_instance(&self, id: &str) -> Result<(), AwsError> {
        self.change_state("StopInstances", id).await
    }

    /// Starts a stopped machine.
    pub(crate) async fn start_instance(&self, id: &str) -> Result<(), AwsError> {
        self.change_state("StartInstances", id).await
    }

    /// Reboots a machine. It keeps its addresses.
    pub(crate) async fn reboot_instance(&self, id: &str) -> Result<(), AwsError> {
        self.change_state("RebootInstances", id).await
    }

    /// Terminates a machine, which deletes it.
    pub(crate) async fn terminate_instance(&self, id: &str) -> Result<(), AwsError> {
        self.change_state("TerminateInstances", id).await
    }

    async fn change_state(&self, action: &str, id: &str) -> Result<(), AwsError> {
        let parameters = numbered("InstanceId", [id]);
        self.ec2(action, &parameters).await.map(drop)
    }
}

fn stopped_tag(ids: &[&str], value: &str) -> Vec<(String, String)> {
    let mut parameters = numbered("ResourceId", ids.iter().copied());
    parameters.push(("Tag.1.Key".to_owned(), STOPPED_TAG.to_owned()));
    parameters.push(("Tag.1.Value".to_owned(), value.to_owned()));
    parameters
}

pub(super) fn numbered<'a>(
    name: &str,
    values: impl IntoIterator<Item = &'a str>,
) -> Vec<(String, String)> {
    values
        .into_iter()
        .enumerate()
        .map(|(index, value)| (format!("{name}.{}", index + 1), value.to_owned()))
        .collect()
}

/// Returns the parameters for one filter.
pub(super) fn filter(name: &str, values: &[&str]) -> Vec<(String, String)> {
    let mut parameters = vec![("Filter.1.Name".to_owned(), name.to_owned())];
    parameters.extend(numbered("Filter.1.Value", values.iter().copied()));
    parameters
}

fn child<'a>(node: Node<'a, 'a>, name: &str) -> Option<Node<'a, 'a>> {
    node.children()
        .find(|child| child.tag_name().name() == name)
}

pub(super) fn text<'a>(node: Node<'a, 'a>, name: &str) -> &'a str {
    child(node, name)
        .and_then(|child| child.text())
        .unwrap_or_default()
        .trim()
}

/// Returns the elements `item` of a set.
fn items<'a>(node: Node<'a, 'a>, set: &str) -> impl Iterator<Item = Node<'a, 'a>> {
    child(node, set)
        .into_iter()
        .flat_map(|set| set.children())
        .filter(|item| item.tag_name().name() == "item")
}

/// Parses a page of instances, and the token of the next page.
pub(super) fn read_instances(xml: &str) -> Result<(Vec<Ec2Instance>, Option<String>), AwsError> {
    let unreadable = |reason: String| AwsError::unreadable("DescribeInstances", reason);
    let document =
        roxmltree::Document::parse(xml).map_err(|error| unreadable(error.to_string()))?;
    let root = document.root_element();
    if child(root, "reservationSet").is_none() {
        return Err(unreadable(format!(
            "no `reservationSet` in `{}`",
            root.tag_name().name()
        )));
    }
    let mut found = Vec::new();
    for item in
        items(root, "reservationSet").flat_map(|reservation| items(reservation, "instancesSet"))
    {
        found.push(instance(item).map_err(unreadable)?);
    }
    let more = Some(text(root, "nextToken")).filter(|token| !token.is_empty());
    Ok((found, more.map(str::to_owned)))
}

fn instance(item: Node<'_, '_>) -> Result<Ec2Instance, String> {
    let id = text(item, "instanceId").to_owned();
    let word = child(item, "instanceState").map_or("", |state| text(state, "name"));
    let state = match word {
        "pending" => InstanceState::Pending,
        "running" => InstanceState::Running,
        "stopping" => InstanceState::Stopping,
        "stopped" => InstanceState::Stopped,
        "shutting-down" => InstanceState::ShuttingDown,
        "terminated" => InstanceState::Terminated,
        other => return Err(format!("instance `{id}` has the unknown state `{other}`")),
    };
    let tags = items(item, "tagSet")
        .map(|tag| (text(tag, "key").to_owned(), text(tag, "value").to_owned()));
    Ok(Ec2Instance {
        state,
        private_ip: text(item, "privateIpAddress").parse().ok(),
        public_ip: text(item, "ipAddress").parse().ok(),
        architecture: text(item, "architecture").to_owned(),
        instance_type: text(item, "instanceType").to_owned(),
        zone: child(item, "placement")
            .map_or("", |place| text(place, "availabilityZone"))
            .to_owned(),
        tags: tags.collect(),
        id,
    })
}
