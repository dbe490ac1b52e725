//! The library, as used in `cargo test`.

use std::time::Duration;

use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::client::types::NodeStatus;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::{AgentState, Target as _};

use super::Sandbox;

crate::tests! {
    a_cluster_is_secured_and_leaves_nothing_behind: [Agents],
    a_killed_leader_is_replaced_and_keeps_its_identity: [Agents],
    two_clusters_run_at_the_same_time: [Agents],
    a_dropped_cluster_of_processes_is_removed: [Agents],
    a_dropped_cluster_of_containers_is_removed: [Docker],
    a_cluster_can_have_five_servers_and_no_client: [Agents],
}

const SOON: Duration = Duration::from_secs(20);
const TICK: Duration = Duration::from_millis(50);

async fn a_cluster_is_secured_and_leaves_nothing_behind() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox.builder().start().await.unwrap();
    let name = cluster.name().to_owned();
    assert!(cluster.engine().simulated);
    assert_eq!(cluster.servers().count(), 3);
    assert_eq!(cluster.clients().count(), 3);
    for server in cluster.servers() {
        let api = server.api();
        let raft = api.raft_configuration().await.unwrap();
        assert_eq!(raft.servers.iter().filter(|peer| peer.voter).count(), 3);
        let refused = api.without_token().nodes().await.unwrap_err();
        assert_eq!(refused.status(), Some(403), "{refused}");
    }
    let nodes = cluster
        .agent("client-1")
        .unwrap()
        .api()
        .nodes()
        .await
        .unwrap();
    assert_eq!(nodes.len(), 3);
    assert!(nodes.iter().all(|node| node.status == NodeStatus::Ready));

    // Requests without a certificate of the cluster's authority are refused.
    let port = cluster.agents().next().unwrap().info().api_addr.clone();
    let plain = port.replace("https://", "http://");
    let stranger = rehearse_nomad::client::Api::new(rehearse_nomad::client::ApiConfig {
        addr: plain,
        ca_pem: String::new(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: None,
    });
    stranger.unwrap().leader().await.unwrap_err();

    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left(&name).await;
}

async fn a_killed_leader_is_replaced_and_keeps_its_identity() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox.builder().clients(0).start().await.unwrap();
    let old = cluster.leader().await.unwrap();
    let raft = old.api().raft_configuration().await.unwrap();
    let address = format!("{}:4647", old.info().address);
    let id = |raft: &rehearse_nomad::client::types::RaftConfiguration| {
        let peer = raft.servers.iter().find(|peer| peer.address == address);
        peer.map(|peer| peer.id.clone())
    };
    let before = id(&raft);
    old.kill().await.unwrap();
    assert!(matches!(
        old.state().await.unwrap(),
        AgentState::Exited { code: 137, .. }
    ));
    let survivor = cluster
        .servers()
        .find(|server| server.name() != old.name())
        .unwrap();
    let api = survivor.api();
    let look = || async {
        match api.leader().await {
            Ok(Some(leader)) if leader != address => PollOutcome::Done(()),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    eventually(SOON, TICK, "another leader", look)
        .await
        .unwrap();
    old.start().await.unwrap();
    let look = || async {
        match api.autopilot_health().await {
            Ok(health) if health.healthy && health.servers.len() == 3 => PollOutcome::Done(()),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    eventually(SOON, TICK, "a complete cluster", look)
        .await
        .unwrap();
    let after = id(&api.raft_configuration().await.unwrap());
    assert_eq!(before, after, "same address, same data, same ID");
    assert_eq!(
        old.api().leader().await.unwrap(),
        api.leader().await.unwrap()
    );
    cluster.tear_down().await.unwrap();
}

async fn two_clusters_run_at_the_same_time() {
    let sandbox = Sandbox::without_docker().await;
    let (one, other) = tokio::join!(
        sandbox.builder().servers(1).clients(1).start(),
        sandbox.builder().servers(1).clients(1).start()
    );
    let (one, other) = (one.unwrap(), other.unwrap());
    let (first, second) = (one.target().record(), other.target().record());
    assert!(!first.subnet.overlaps(second.subnet));
    let (api, stranger) = (
        one.leader().await.unwrap().api(),
        other.leader().await.unwrap().api(),
    );
    // Certificates and tokens of the other cluster are refused.
    let token = api.token().unwrap().clone();
    let refused = stranger.with_token(token).nodes().await.unwrap_err();
    assert_eq!(refused.status(), Some(403), "{refused}");
    one.tear_down().await.unwrap();
    assert_eq!(
        stranger.nodes().await.unwrap().len(),
        1,
        "the other cluster keeps running"
    );
    other.tear_down().await.unwrap();
}

async fn a_cluster_can_have_five_servers_and_no_client() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox
        .builder()
        .servers(5)
        .clients(0)
        .start()
        .await
        .unwrap();
    let roles: Vec<Role> = cluster.agents().map(|agent| agent.role()).collect();
    assert_eq!(roles, [Role::Server; 5]);
    let health = cluster
        .leader()
        .await
        .unwrap()
        .api()
        .autopilot_health()
        .await
        .unwrap();
    assert_eq!(health.failure_tolerance, 2);
    assert_eq!(cluster.target().name(), cluster.name());
    cluster.tear_down().await.unwrap();
}

async fn a_dropped_cluster_of_processes_is_removed() {
    is_removed_when_dropped(Sandbox::without_docker().await).await;
}

async fn a_dropped_cluster_of_containers_is_removed() {
    is_removed_when_dropped(Sandbox::new().await).await;
}

async fn is_removed_when_dropped(sandbox: Sandbox) {
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let name = cluster.name().to_owned();
    assert_ne!(sandbox.left_of(&name).await, Vec::<String>::new());
    drop(cluster);
    sandbox.assert_nothing_left(&name).await;
}
