//! The settings of AWS that make a fault worse than it looks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::ec2::{filter, numbered, text};
use super::{AwsClient, Service};

/// A private network may have a way to EC2, but none to autoscaling.
const GROUPS_WITHIN: Duration = Duration::from_secs(10);
/// The limit of AWS for the names in one request, unless it asks for longer pages.
const GROUPS_MAX: usize = 50;

/// One property of each thing, by its name. A thing is missing if AWS has not described it, e.g. for lack of a permission.
type Properties = BTreeMap<String, String>;

impl AwsClient {
    /// Returns whether one of these machines is a spot instance, or that could not be read.
    pub(crate) async fn may_have_spot_instance(&self, ids: &[&str]) -> bool {
        let wanted = numbered("InstanceId", ids.iter().copied());
        let pages = self.pages("DescribeInstances", wanted).await;
        if pages.is_empty() {
            return true;
        }
        let lifecycles = properties(pages, "instanceId", "instanceLifecycle");
        lifecycles.values().any(|lifecycle| lifecycle == "spot")
    }

    /// Returns whether each of these instance types has an instance store: `true` or `false`.
    pub(crate) async fn instance_stores(&self, types: BTreeSet<&str>) -> Properties {
        let wanted = numbered("InstanceType", types);
        let pages = self.pages("DescribeInstanceTypes", wanted).await;
        properties(pages, "instanceType", "instanceStorageSupported")
    }

    /// Returns whether all volumes of these machines are known to be without encryption.
    pub(crate) async fn has_only_plain_volumes(&self, ids: &[&str]) -> bool {
        let filter = filter("attachment.instance-id", ids);
        let pages = self.pages("DescribeVolumes", filter).await;
        let volumes = properties(pages, "volumeId", "encrypted");
        !volumes.is_empty() && volumes.values().all(|encrypted| encrypted == "false")
    }

    /// Returns the health checks of each of these autoscaling groups, e.g. `ELB,EBS`.
    pub(crate) async fn health_checks(&self, groups: BTreeSet<&str>) -> Properties {
        let mut checks = Properties::new();
        let read = async {
            for names in Vec::from_iter(groups).chunks(GROUPS_MAX) {
                let wanted = numbered("AutoScalingGroupNames.member", names.iter().copied());
                let action = "DescribeAutoScalingGroups";
                let mut next = Vec::new();
                loop {
                    let parameters = [&wanted[..], &next].concat();
                    let xml = self
                        .query(Service::AutoScaling, "2011-01-01", action, &parameters)
                        .await
                        .ok();
                    let token = xml.as_deref().and_then(next_token);
                    checks.extend(properties(xml, "AutoScalingGroupName", "HealthCheckType"));
                    let Some(token) = token else { break };
                    next = vec![("NextToken".to_owned(), token)];
                }
            }
        };
        // The groups that were not read by then are missing.
        let _timed_out = tokio::time::timeout(GROUPS_WITHIN, read).await;
        checks
    }

    /// Returns all pages of an answer of EC2, or none if one is missing.
    pub(super) async fn pages(&self, action: &str, wanted: Vec<(String, String)>) -> Vec<String> {
        let (mut pages, mut next) = (Vec::new(), Vec::new());
        loop {
            let Ok(xml) = self.ec2(action, &[&wanted[..], &next].concat()).await else {
                return Vec::new();
            };
            let token = next_token(&xml);
            pages.push(xml);
            let Some(token) = token else { return pages };
            next = vec![("NextToken".to_owned(), token)];
        }
    }
}

/// EC2 and autoscaling spell it differently.
fn next_token(xml: &str) -> Option<String> {
    let document = roxmltree::Document::parse(xml).ok()?;
    let mut elements = document.descendants();
    let token = elements.find(|item| item.tag_name().name().eq_ignore_ascii_case("nextToken"))?;
    Some(token.text()?.trim().to_owned()).filter(|token| !token.is_empty())
}

pub(super) fn properties(
    pages: impl IntoIterator<Item = String>,
    name: &str,
    property: &str,
) -> Properties {
    let mut found = Properties::new();
    for xml in pages {
        let Ok(document) = roxmltree::Document::parse(&xml) else {
            return Properties::new();
        };
        for item in document.descendants() {
            if !text(item, property).is_empty() {
                found.insert(text(item, name).to_owned(), text(item, property).to_owned());
            }
        }
    }
    found
}
