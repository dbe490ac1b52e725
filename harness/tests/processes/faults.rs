//! Faults of networks, disks and limits on plain processes. They work as in containers if the system allows it, and
//! are removed completely.

use std::path::PathBuf;
use std::time::Duration;

use nomad_harness::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Capability, Target as _};
use rehearse_scenario::fault::Fault;

use super::{Sandbox, TICK};

crate::tests! {
    agents_have_separate_networks_disks_and_limits: [Namespaces, Limits],
    agents_on_this_machines_network_cannot_be_isolated: [Agents],
    an_agent_with_its_own_network_answers_right_after_a_restart: [Namespaces],
}

/// Returns the state of an agent's network, and the number of its blackhole routes.
async fn routes(cluster: &Cluster, agent: &AgentName) -> (String, usize) {
    let state = cluster.target().network_state(agent).await.unwrap();
    let cut = state.matches("protocol 82").count();
    (state, cut)
}

async fn agents_have_separate_networks_disks_and_limits() {
    let sandbox = Sandbox::new();
    let size = "64MiB".parse().unwrap();
    let builder = sandbox.builder().clients(1).data_size(Some(size));
    let cluster = builder.start().await.unwrap();
    let target = cluster.target();
    let leader = cluster.leader().await.unwrap();
    let others = cluster
        .servers()
        .filter(|server| server.name() != leader.name());
    let others: Vec<_> = others.map(|server| server.name().clone()).collect();
    for lever in [
        Capability::Isolate,
        Capability::Block,
        Capability::Fill,
        Capability::Throttle,
        Capability::Squeeze,
    ] {
        assert_eq!(target.lacks(lever).await, None, "{lever:?}");
    }

    let (before, cut) = routes(&cluster, &others[0]).await;
    assert_eq!(cut, 0, "{before}");
    target.isolate(&others[0], &others[1..]).await.unwrap();
    assert_eq!(routes(&cluster, &others[0]).await.1, 1);
    assert_eq!(routes(&cluster, &others[1]).await.1, 0);
    target.heal(&others[0]).await.unwrap();
    assert_eq!(routes(&cluster, &others[0]).await.0, before);

    assert_eq!(target.limits(&others[0]).await.unwrap(), "");
    for (fault, text) in [
        (Fault::FullDisk, "bytes fill its disk"),
        (Fault::Starve, "0.01 processors"),
        (Fault::LittleMemory, "bytes of memory"),
    ] {
        fault.inject(target, &others[0], &[]).await.unwrap();
        let limits = target.limits(&others[0]).await.unwrap();
        assert!(limits.contains(text), "{limits}");
        fault.heal(target, &others[0]).await.unwrap();
        assert_eq!(target.limits(&others[0]).await.unwrap(), "");
        assert_eq!(target.state(&others[0]).await.unwrap(), AgentState::Running);
    }
    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left().await;
}

async fn agents_on_this_machines_network_cannot_be_isolated() {
    let sandbox = Sandbox::new();
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(0)
        .start()
        .await
        .unwrap();
    let server = cluster.servers().next().unwrap();
    let why = cluster.target().lacks(Capability::Isolate).await.unwrap();
    assert!(why.contains("share this machine's network"), "{why}");
    let error = server.isolate_from(&[]).await.unwrap_err();
    assert!(
        error.source.to_string().contains("change the network of"),
        "{}",
        error.source
    );
    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left().await;
}

/// Returns the folder in `/proc` of a process whose `file` there contains all of these texts.
fn process_with(file: &str, texts: &[&str]) -> PathBuf {
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let found = processes.map(|entry| entry.path()).find(|process| {
        let content = std::fs::read_to_string(process.join(file)).unwrap_or_default();
        texts.iter().all(|text| content.contains(text))
    });
    found.unwrap_or_else(|| panic!("no process has {texts:?} in `{file}`"))
}

async fn an_agent_with_its_own_network_answers_right_after_a_restart() {
    let sandbox = Sandbox::new();
    let builder = sandbox.builder().servers(1).clients(0).all_faults();
    let cluster = builder.start().await.unwrap();
    let server = cluster.servers().next().unwrap();
    // Keep its old network alive, as a connection that is not closed yet would.
    let address = format!("-- {}\n", server.info().address);
    let network = process_with("net/fib_trie", &[&address]).join("ns/net");
    let _old_network = std::fs::File::open(network).unwrap();
    let folder = sandbox.folder.path().to_str().unwrap();
    let bridge = process_with("cmdline", &[folder, "namespaces\0hold"]).join("net/dev");
    let interfaces = || std::fs::read_to_string(&bridge).unwrap().lines().count();
    let before = interfaces();
    server.kill().await.unwrap();
    server.start().await.unwrap();
    let look = || async {
        match server.api().leader().await {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::Silent(error.to_string()),
        }
    };
    // This machine remembers a neighbour's hardware address for at least 15 s.
    let answers = eventually(Duration::from_secs(12), TICK, "the server responds", look).await;
    let after = interfaces();
    cluster.tear_down().await.unwrap();
    answers.unwrap();
    assert_eq!(after, before, "the old network is still connected");
}
