//! Tests which nodes are ready, and the report of what is missing.

use std::collections::BTreeMap;

use rehearse_nomad::client::types::{DriverInfo, NodeStub};
use rehearse_nomad::spec::Arch;

use super::*;

fn node(status: &str, eligibility: &str, healthy: bool) -> NodeStub {
    let driver = DriverInfo {
        detected: true,
        healthy,
        health_description: "Undetected".to_owned(),
        ..DriverInfo::default()
    };
    NodeStub {
        name: "client-1".to_owned(),
        status: status.to_owned().into(),
        scheduling_eligibility: eligibility.to_owned().into(),
        drivers: BTreeMap::from([("raw_exec".to_owned(), driver)]),
        ..NodeStub::default()
    }
}

#[test]
fn a_node_is_ready_only_if_it_is_eligible_and_its_driver_is_healthy() {
    let seen = |node| unready_node(Some(&node)).unwrap_or_default();
    assert_eq!(seen(node("ready", "eligible", true)), "");
    assert_eq!(
        seen(node("initializing", "eligible", true)),
        "is initializing"
    );
    assert_eq!(seen(node("ready", "ineligible", true)), "is ineligible");
    assert!(
        seen(node("ready", "eligible", false)).contains("unhealthy driver `raw_exec`: Undetected")
    );
    assert_eq!(unready_node(None).unwrap(), "is not registered");
    let mut bare = node("ready", "eligible", true);
    bare.drivers.clear();
    assert_eq!(seen(bare), "has no driver `raw_exec`");
}

#[tokio::test]
async fn every_unmet_condition_is_reported_after_the_deadline() {
    let progress = ProgressReporter::silent();
    let conditions = [Condition::Leader, Condition::Nodes];
    let deadline = StartDeadline::new(Some(Duration::from_millis(80)), Duration::MAX);
    let tracker = Tracker::new(Some("west"), &deadline, &progress, &conditions);
    let agent = AgentInfo {
        name: AgentName::new(Role::Client, 2),
        role: Role::Client,
        region: Some("west".to_owned()),
        address: [10, 0, 0, 1].into(),
        arch: Arch::S390x,
        emulated: true,
        api_addr: String::new(),
    };
    let never = || async {
        let seen = format!("{} is initializing", agent.called());
        Err::<(), _>(Unmet::not_yet(Some(&agent), seen))
    };
    let (leader, nodes) = futures::join!(
        tracker.wait_for(Condition::Leader, || async { Ok::<(), Unmet>(()) }),
        tracker.wait_for(Condition::Nodes, never)
    );
    leader.unwrap();
    let unready = unready(&tracker, &nodes.unwrap_err());
    assert!(!unready.hopeless);
    assert_eq!(unready.missing.len(), 1, "{unready:?}");
    assert_eq!(unready.missing[0].agent, Some(agent.name));
    assert_eq!(
        unready.missing[0].to_string(),
        "region `west`: every node is ready and eligible, with healthy drivers: `client-2` on s390x (emulated) is \
         initializing"
    );
}

#[tokio::test]
async fn a_condition_that_cannot_be_met_is_reported_alone() {
    let progress = ProgressReporter::silent();
    let conditions = [Condition::Leader, Condition::Scheduler];
    let deadline = StartDeadline::new(Some(Duration::from_secs(60)), Duration::MAX);
    let tracker = Tracker::new(None, &deadline, &progress, &conditions);
    let hopeless = || async { Err::<(), _>(Unmet::for_good("none has a scheduler")) };
    let error = tracker.wait_for(Condition::Scheduler, hopeless).await;
    assert_eq!(
        unready(&tracker, &error.unwrap_err()).lines(),
        "\n  missing: the servers schedule service jobs: none has a scheduler"
    );
}
