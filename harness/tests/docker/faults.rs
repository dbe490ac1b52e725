//! Faults: their effect on the cluster, and that healing removes them completely.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use nomad_harness::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::client::Query;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentState, Capability, Line, LocalTarget as _, Target as _};
use rehearse_scenario::fault::Fault;

use super::Sandbox;

crate::tests! {
    isolation_drops_packets_in_both_directions: [Docker],
    a_network_fault_covers_an_agent_that_is_added_later: [Docker, Variant],
    a_slow_line_has_the_requested_rate_and_heals_completely: [Docker],
    a_late_line_has_the_requested_delay_and_heals_completely: [Docker, Netem],
    an_agent_with_a_damaged_log_stops_and_healing_resets_its_data_once: [Docker],
    a_full_disk_stops_the_agent_and_healing_loses_no_data: [Docker],
    the_clock_of_each_agent_can_be_set: [Docker],
    faults_on_one_server: [Docker],
    little_memory_sets_a_limit_above_the_current_use_and_healing_removes_it: [Docker, Limits],
}

const SOON: Duration = Duration::from_secs(30);
const TICK: Duration = Duration::from_millis(50);

async fn isolation_drops_packets_in_both_directions() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let (server, client) = (
        cluster.agent("server-1").unwrap(),
        cluster.agent("client-1").unwrap(),
    );
    let peers: Vec<AgentName> = vec![server.name().clone()];
    let target = cluster.target();
    let before = target.network_state(client.name()).await.unwrap();
    client.isolate().await.unwrap();
    assert_ne!(target.network_state(client.name()).await.unwrap(), before);
    // This machine still reaches it.
    let anonymous = client.api().without_token();
    anonymous
        .get_value("agent/health", &Query::default())
        .await
        .unwrap();
    // A client forwards reads to a server. When it is isolated, it must wait instead of failing at once.
    let start = Instant::now();
    let api = client.api().timeout(Duration::from_secs(2));
    let error = api.nodes().await.unwrap_err();
    assert!(
        start.elapsed() > Duration::from_millis(900),
        "the cut was noticed at once: {error}"
    );
    client.heal().await.unwrap();
    let passes = || async {
        match client.api().nodes().await {
            Ok(nodes) => PollOutcome::Done(nodes),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    let nodes = eventually(SOON, TICK, "the client finds its server again", passes).await;
    assert_eq!(nodes.unwrap().len(), 1);
    assert_eq!(target.network_state(client.name()).await.unwrap(), before);

    // `start` also heals an isolation that a killed run left.
    client.isolate_from(&peers).await.unwrap();
    target.pause(server.name()).await.unwrap();
    let all = [server.name().clone(), client.name().clone()];
    target.start_agents(&all, &[]).await.unwrap();
    assert_eq!(
        target.state(server.name()).await.unwrap(),
        AgentState::Running
    );
    assert_eq!(target.network_state(client.name()).await.unwrap(), before);
    cluster.tear_down().await.unwrap();
}

async fn a_network_fault_covers_an_agent_that_is_added_later() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().servers(1).clients(3).closed_network(&[]);
    let cluster = builder.start().await.unwrap();
    let target = cluster.target();
    let cases = [
        (Fault::Isolate, "client-1", "silent"),
        (Fault::BlockHttp, "client-2", "silent"),
        (Fault::Detach, "client-3", "open"),
    ];
    for (fault, name, _) in cases {
        let agent = cluster.agent(name).unwrap();
        fault.inject(target, agent.name(), &[]).await.unwrap();
    }
    // Testing a capability must not undo a fault either.
    let server = cluster.agent("server-1").unwrap();
    Fault::BlockGossip
        .inject(target, server.name(), &[])
        .await
        .unwrap();
    let blocked = target.network_state(server.name()).await.unwrap();
    assert_eq!(target.lacks(Capability::Block).await, None);
    assert_eq!(target.network_state(server.name()).await.unwrap(), blocked);

    let new = target
        .add_agent(Role::Client, false, &BTreeMap::new())
        .await
        .unwrap();
    for (fault, name, expected) in cases {
        let address = format!("{}:4646", cluster.agent(name).unwrap().info().address);
        let reach = ["/usr/local/bin/rehearse-agent", "net", "reach", &address].map(str::to_owned);
        let output = target.exec(&new, &reach).await.unwrap();
        assert!(output.text.contains(expected), "{fault}: {output:?}");
    }
    cluster.tear_down().await.unwrap();
}

async fn a_slow_line_has_the_requested_rate_and_heals_completely() {
    // 72 kB of random digits are still at least 37 kB when compressed: one second at 256 kbit/s.
    assert_line_is_bad(Capability::Rate, Line::Slow { kbit_per_s: 256 }, "tbf", 700).await;
}

async fn a_late_line_has_the_requested_delay_and_heals_completely() {
    assert_line_is_bad(Capability::Delay, Line::Late { ms: 400 }, "netem", 400).await;
}

/// Checks that a large answer takes this long only while the line is bad.
async fn assert_line_is_bad(capability: Capability, line: Line, queue: &str, at_least_ms: u64) {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(0)
        .start()
        .await
        .unwrap();
    let (target, server) = (cluster.target(), cluster.agent("server-1").unwrap());
    let api = server.api();
    // 72 kB that cannot be compressed much: more than the burst that passes at once.
    let noise: String = (0..2000)
        .map(|_| uuid::Uuid::new_v4().to_string())
        .collect();
    let job = serde_json::json!({
        "ID": "large", "Name": "large", "Type": "service", "Datacenters": ["dc1"],
        "Meta": { "noise": noise },
        "TaskGroups": [{ "Name": "web", "Count": 1, "Tasks": [{
            "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/true" },
        }] }],
    });
    api.register(&job).await.unwrap();
    let read = async || {
        let began = Instant::now();
        let large = api.get_value("job/large", &Query::default()).await.unwrap();
        assert_eq!(large.value["Meta"]["noise"], noise);
        began.elapsed()
    };
    let before = target.network_state(server.name()).await.unwrap();
    assert_eq!(target.lacks(capability).await, None);
    if let Some(why) = target.lacks(Capability::Delay).await {
        assert!(why.contains("has no `netem`"), "{why}");
    }
    let quick = read().await;
    target.shape(server.name(), line).await.unwrap();
    let during = target.network_state(server.name()).await.unwrap();
    assert!(
        during.contains(&format!("queue {queue} interface")),
        "{during}"
    );
    let slow = read().await;
    server.heal().await.unwrap();
    let after = target.network_state(server.name()).await.unwrap();
    assert_eq!(after, before);
    let again = read().await;
    eprintln!("{line:?}: {quick:.0?}, then {slow:.0?}, then {again:.0?}");
    let least = Duration::from_millis(at_least_ms);
    assert!(slow >= least && quick < least && again < least);
    cluster.tear_down().await.unwrap();
}

async fn an_agent_with_a_damaged_log_stops_and_healing_resets_its_data_once() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox.builder().clients(0).start().await.unwrap();
    let (target, server) = (cluster.target(), cluster.agent("server-3").unwrap());
    let corrupt = Fault::CorruptLog;
    // Healing an agent without a damaged log changes nothing.
    corrupt.heal(target, server.name()).await.unwrap();
    assert_eq!(server.state().await.unwrap(), AgentState::Running);

    corrupt.inject(target, server.name(), &[]).await.unwrap();
    assert!(target.log_is_spoiled(server.name()).await.unwrap());
    let ended = || async {
        match server.state().await {
            Ok(AgentState::Exited { code, .. }) => PollOutcome::Done(code),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    let code = eventually(SOON, TICK, "the agent gives up", ended).await;
    assert_ne!(code.unwrap(), 0);
    let log = server.logs(20).await.unwrap();
    assert!(log.contains("/server/raft/raft.redb"), "{log}");

    corrupt.heal(target, server.name()).await.unwrap();
    assert!(!target.log_is_spoiled(server.name()).await.unwrap());
    let knows = || async {
        match server.api().stale().leader().await {
            Ok(Some(leader)) => PollOutcome::Done(leader),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    let leader = eventually(SOON, TICK, "it knows a leader again", knows).await;
    assert!(!leader.unwrap().is_empty());
    cluster.tear_down().await.unwrap();
}

async fn a_full_disk_stops_the_agent_and_healing_loses_no_data() {
    let sandbox = Sandbox::new().await;
    let size = Some("64MiB".parse().unwrap());
    let builder = sandbox.builder().name("full").clients(0).data_size(size);
    let cluster = builder.start().await.unwrap();
    let target = cluster.target();
    assert_eq!(target.lacks(Capability::Fill).await, None);
    let leader = cluster.leader().await.unwrap();
    let follower = cluster.servers().find(|s| s.name() != leader.name());
    let follower = follower.unwrap();
    assert_eq!(target.limits(follower.name()).await.unwrap(), "");

    let full = Fault::FullDisk;
    full.inject(target, follower.name(), &[]).await.unwrap();
    let filled = target.limits(follower.name()).await.unwrap();
    let bytes = filled.strip_suffix(" bytes fill its disk\n").unwrap();
    assert!((32 << 20..=64 << 20).contains(&bytes.parse::<u64>().unwrap()));
    // Writes until the remaining space is used up.
    let noise = "x".repeat(100_000);
    let job = serde_json::json!({
        "ID": "large", "Name": "large", "Type": "service", "Datacenters": ["dc1"],
        "Meta": { "noise": noise },
        "TaskGroups": [{ "Name": "web", "Count": 1, "Tasks": [{
            "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/true" },
        }] }],
    });
    let ended = || async {
        let registered = leader.api().register(&job).await;
        match (registered, follower.state().await) {
            (Ok(_), Ok(AgentState::Exited { code, .. })) => PollOutcome::Done(code),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    let code = eventually(SOON, TICK, "the agent gives up", ended).await;
    assert_ne!(code.unwrap(), 0);
    let log = follower.logs(20).await.unwrap();
    assert!(log.contains("no space left on device"), "{log}");
    // The agent's process has ended, but its data still exist.
    assert_eq!(target.limits(follower.name()).await.unwrap(), filled);

    full.heal(target, follower.name()).await.unwrap();
    full.heal(target, follower.name()).await.unwrap();
    assert_eq!(target.limits(follower.name()).await.unwrap(), "");
    let knows = || async {
        match follower.api().stale().job("large").await {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    eventually(SOON, TICK, "it has caught up", knows)
        .await
        .unwrap();
    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left("full").await;
}

/// These checks share a cluster. Each restores it.
async fn faults_on_one_server() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(0)
        .start()
        .await
        .unwrap();
    faults_that_do_not_apply_are_refused(&cluster).await;
    a_paused_agent_can_be_killed(&cluster).await;
    a_disk_without_a_size_limit_is_not_filled(&cluster).await;
    cluster.tear_down().await.unwrap();
}

async fn faults_that_do_not_apply_are_refused(cluster: &Cluster) {
    let server = cluster.agent("server-1").unwrap();
    let error = server.resume().await.unwrap_err();
    assert_eq!(error.to_string(), "cannot resume `server-1`");
    assert_eq!(
        error.source.to_string(),
        "its container is running, expected paused"
    );
    server.pause().await.unwrap();
    assert_eq!(server.state().await.unwrap(), AgentState::Paused);
    server.pause().await.unwrap_err();
    server.resume().await.unwrap();
    server.stop().await.unwrap();
    server.isolate_from(&[]).await.unwrap_err();
    server.start().await.unwrap();
    let log = server.logs(500).await.unwrap();
    assert!(log.contains("Nomad agent started!"), "{log}");
}

async fn a_paused_agent_can_be_killed(cluster: &Cluster) {
    let server = cluster.agent("server-1").unwrap();
    server.pause().await.unwrap();
    server.kill().await.unwrap();
    assert!(matches!(
        server.state().await.unwrap(),
        AgentState::Exited { .. }
    ));
    server.start().await.unwrap();
}

async fn little_memory_sets_a_limit_above_the_current_use_and_healing_removes_it() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().servers(1).clients(0);
    let cluster = builder.start().await.unwrap();
    let (target, server) = (cluster.target(), cluster.agent("server-1").unwrap());
    assert_eq!(target.lacks(Capability::Squeeze).await, None);
    assert_eq!(target.limits(server.name()).await.unwrap(), "");
    let little = Fault::LittleMemory;
    little.inject(target, server.name(), &[]).await.unwrap();
    let limits = target.limits(server.name()).await.unwrap();
    let bytes = limits.strip_suffix(" bytes of memory\n").unwrap();
    let mebibytes = bytes.parse::<u64>().unwrap() >> 20;
    assert!((9..200).contains(&mebibytes), "{limits}");

    little.heal(target, server.name()).await.unwrap();
    little.heal(target, server.name()).await.unwrap();
    assert_eq!(target.limits(server.name()).await.unwrap(), "");
    assert_eq!(server.state().await.unwrap(), AgentState::Running);
    cluster.tear_down().await.unwrap();
}

async fn a_disk_without_a_size_limit_is_not_filled(cluster: &Cluster) {
    let (target, server) = (cluster.target(), cluster.agent("server-1").unwrap());
    assert!(!target.capabilities().contains(&Capability::Fill));
    let error = target.fill(server.name()).await.unwrap_err();
    let text = error.source.to_string();
    assert!(text.contains("not `data fill /opt/nomad/data`"), "{text}");
}

async fn the_clock_of_each_agent_can_be_set() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    for agent in cluster.agents() {
        cluster.target().set_clock(agent.name(), 60).await.unwrap();
        let has_logged = || async {
            let log = agent.logs(20).await.unwrap();
            if log.contains("the clock is ahead") {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet(log)
            }
        };
        eventually(SOON, TICK, "a new time", has_logged)
            .await
            .unwrap();
    }
}
