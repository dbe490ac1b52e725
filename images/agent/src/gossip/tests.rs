//! Tests with servers on the loopback interface.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::watch;
use uuid::Uuid;

use super::{Gossip, GossipSettings, Keyring};
use crate::consensus::{KeyRequest, Member, Membership};
use crate::test_ports::free_port;

const TIMEOUT: Duration = Duration::from_secs(20);

fn settings(n: usize, addresses: &[SocketAddr], key: u8) -> GossipSettings {
    GossipSettings {
        bind: addresses[n],
        advertise: addresses[n],
        name: format!("server-{}.global", n + 1),
        region: "global".to_owned(),
        datacenter: "dc1".to_owned(),
        id: Uuid::new_v4(),
        rpc: SocketAddr::new(addresses[n].ip(), 4647),
        expect: 3,
        join: addresses.iter().map(SocketAddr::to_string).collect(),
        port: 4648,
        keyring: Some(Keyring::of(&[key; 32]).unwrap()),
        speed: 50.0,
    }
}

fn addresses(count: usize) -> Vec<SocketAddr> {
    let address = |_| SocketAddr::from(([127, 0, 0, 1], free_port()));
    (0..count).map(address).collect()
}

fn statuses(members: &[Member]) -> Vec<String> {
    members
        .iter()
        .map(|m| format!("{} {}", m.name, m.status))
        .collect()
}

async fn wait_for(members: &mut watch::Receiver<Vec<Member>>, wanted: &[&str]) -> Vec<Member> {
    let seen = members.wait_for(|members| statuses(members) == wanted);
    if let Ok(seen) = tokio::time::timeout(TIMEOUT, seen).await {
        return seen.unwrap().clone();
    }
    panic!("wanted {wanted:?}, saw {:?}", statuses(&members.borrow()));
}

const ALL: [&str; 3] = [
    "server-1.global alive",
    "server-2.global alive",
    "server-3.global alive",
];

#[tokio::test]
async fn servers_find_each_other_and_notice_a_death_and_a_return() {
    let at = addresses(3);
    let mut servers = Vec::new();
    for n in 0..3 {
        servers.push(Gossip::start(settings(n, &at, 1)).await.unwrap());
    }
    for server in &servers {
        let members = wait_for(&mut server.members(), &ALL).await;
        let tags = &members[2].tags;
        assert_eq!(tags["expect"], "3");
        assert_eq!(
            (tags["rpc_addr"].as_str(), tags["port"].as_str()),
            ("127.0.0.1", "4647")
        );
        assert_eq!(
            tags["build"],
            rehearse_jobspec::version::followed().to_string()
        );
    }
    drop(servers.pop());
    let failed = [ALL[0], ALL[1], "server-3.global failed"];
    wait_for(&mut servers[0].members(), &failed).await;
    wait_for(&mut servers[1].members(), &failed).await;
    servers.push(Gossip::start(settings(2, &at, 1)).await.unwrap());
    for server in &servers {
        wait_for(&mut server.members(), &ALL).await;
    }
}

/// Simulates a closed UDP port: datagrams are sent to ports without a listener.
#[tokio::test]
async fn servers_find_each_other_without_datagrams() {
    let at = addresses(3);
    let mut servers = Vec::new();
    for n in 0..3 {
        let unknown = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let listener = TcpListener::bind(at[n]).await.unwrap();
        servers.push(Gossip::on(unknown, listener, settings(n, &at, 1)));
    }
    for server in &servers {
        wait_for(&mut server.members(), &ALL).await;
    }
}

#[tokio::test]
async fn a_server_with_another_key_cannot_join() {
    let at = addresses(3);
    let first = Gossip::start(settings(0, &at, 1)).await.unwrap();
    let second = Gossip::start(settings(1, &at, 1)).await.unwrap();
    let stranger = Gossip::start(settings(2, &at, 2)).await.unwrap();
    wait_for(&mut first.members(), &ALL[..2]).await;
    wait_for(&mut second.members(), &ALL[..2]).await;
    // This is many times longer than the other two need.
    let mut members = first.members();
    let third = members.wait_for(|m| m.len() > 2);
    assert!(
        tokio::time::timeout(Duration::from_secs(1), third)
            .await
            .is_err()
    );
    assert_eq!(statuses(&stranger.members().borrow()), [ALL[2]]);
}

#[tokio::test]
async fn an_operator_can_join_servers_and_remove_dead_ones() {
    let at = addresses(3);
    let alone = |n: usize| GossipSettings {
        join: Vec::new(),
        ..settings(n, &at, 1)
    };
    let first = Gossip::start(alone(0)).await.unwrap();
    let second = Gossip::start(alone(1)).await.unwrap();
    let addresses = vec![at[1].to_string(), at[2].to_string()];
    let (joined, failures) = first.handle().join(addresses).await;
    assert_eq!(joined, 1);
    assert!(failures[0].contains(&at[2].to_string()), "{failures:?}");
    wait_for(&mut second.members(), &ALL[..2]).await;
    drop(second);
    let failed = [ALL[0], "server-2.global failed"];
    wait_for(&mut first.members(), &failed).await;
    first.handle().leave_for("server-1.global", false).await;
    first.handle().leave_for("server-2.global", false).await;
    let left = [ALL[0], "server-2.global left"];
    wait_for(&mut first.members(), &left).await;
    first.handle().leave_for("server-2.global", true).await;
    wait_for(&mut first.members(), &ALL[..1]).await;
    let _again = Gossip::start(alone(1)).await.unwrap();
    let (joined, _) = first.handle().join(vec![at[1].to_string()]).await;
    assert_eq!(joined, 1);
    wait_for(&mut first.members(), &ALL[..2]).await;
}

#[tokio::test]
async fn servers_stay_connected_while_the_key_is_rotated() {
    let at = addresses(2);
    let first = Gossip::start(settings(0, &at, 1)).await.unwrap();
    let second = Gossip::start(settings(1, &at, 1)).await.unwrap();
    wait_for(&mut first.members(), &ALL[..2]).await;
    let new = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, [2; 32]);
    for verb in ["install", "use"] {
        for server in [&first, &second] {
            let order = KeyRequest {
                verb: verb.to_owned(),
                key: new.clone(),
            };
            server.handle().keys(order).await.unwrap();
        }
    }
    drop(second);
    wait_for(&mut first.members(), &[ALL[0], "server-2.global failed"]).await;
    // Only servers with the new key can join again.
    let _second = Gossip::start(settings(1, &at, 2)).await.unwrap();
    wait_for(&mut first.members(), &ALL[..2]).await;
}

#[tokio::test]
async fn with_the_defect_gossip_key_ignored_other_servers_can_join() {
    let _planted =
        rehearse_tools::plant::trial::plant(rehearse_tools::plant::Plant::GossipKeyIgnored);
    let at = addresses(2);
    let first = Gossip::start(settings(0, &at, 1)).await.unwrap();
    let _stranger = Gossip::start(settings(1, &at, 2)).await.unwrap();
    wait_for(&mut first.members(), &ALL[..2]).await;
}
