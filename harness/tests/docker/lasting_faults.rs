//! A network fault or a limit outlasts each way to start its agent, and ends when it is healed. There is a test for each
//! such fault, each way, and both kinds of local cluster. A fault in an agent's files outlasts the steps that write them.

use std::collections::BTreeMap;
use std::time::Duration;

use nomad_harness::{Agent, Cluster, ClusterExt as _};
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _};
use rehearse_cluster::engine::EngineRequest;
use rehearse_nomad::agent_config::{CONFIG_DIR, CONFIG_FILE};
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::target::{AgentState, Capability, LocalTarget as _, Target as _};
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::scenario;
use rehearse_scenario::step::{ActiveFaults, StepContext, StepError, StepPosition};

use crate::Sandbox;
use crate::needs::{Need, Test, find};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Start {
    Kill,
    Stop,
    Restart,
    Wipe,
    Upgrade,
    Configure,
    Command,
    Rust,
}

const STARTS: [Start; 8] = [
    Start::Kill,
    Start::Stop,
    Start::Restart,
    Start::Wipe,
    Start::Upgrade,
    Start::Configure,
    Start::Command,
    Start::Rust,
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Runtime {
    Docker,
    Processes,
}

type Case = (Fault, Start, Runtime);

/// All other cases are nightly.
const NOT_NIGHTLY: [Case; 2] = [
    (Fault::Detach, Start::Kill, Runtime::Docker),
    (Fault::BlockRpc, Start::Command, Runtime::Processes),
];

const FAULTS_IN_FILES: [Fault; 5] = [
    Fault::ExpiredCertificate,
    Fault::ForeignCertificate,
    Fault::BrokenReload,
    Fault::WrongGossipKey,
    Fault::Ec2Away,
];

const SOON: Duration = Duration::from_secs(60);
const TICK: Duration = Duration::from_millis(50);

pub(crate) fn tests() -> Vec<Test> {
    let mut tests = Vec::new();
    for fault in Fault::all() {
        if !fault.is_of_machine() {
            continue;
        }
        for start in STARTS {
            tests.push(test((fault, start, Runtime::Docker)));
            tests.push(test((fault, start, Runtime::Processes)));
        }
    }
    for fault in FAULTS_IN_FILES {
        tests.push(test_of_files(fault, Runtime::Processes));
        // It needs loopback addresses.
        if fault != Fault::Ec2Away {
            tests.push(test_of_files(fault, Runtime::Docker));
        }
    }
    tests
}

fn test_of_files(fault: Fault, runtime: Runtime) -> Test {
    let mut needs = match runtime {
        Runtime::Docker => vec![Need::Nomad, Need::Docker],
        Runtime::Processes => vec![Need::Nomad, Need::Agents],
    };
    if (fault, runtime) != (Fault::ExpiredCertificate, Runtime::Processes) {
        needs.push(Need::Nightly);
    }

    let agents = match fault {
        Fault::Ec2Away => "simulated_agents",
        _ => "nomad_itself",
    };
    let name = format!("lasting_faults::{fault}_outlasts_upgrades_{runtime:?}_on_{agents}");
    Test::new(&name.to_lowercase(), &needs, move || {
        upgrade_with(fault, runtime)
    })
}

async fn upgrade_with(fault: Fault, runtime: Runtime) {
    let sandbox = match runtime {
        Runtime::Docker => Sandbox::new().await,
        Runtime::Processes => Sandbox::without_docker().await,
    };
    let mut builder = sandbox.builder().servers(1).clients(1);
    // The tested Nomad cannot ask a simulated EC2 API.
    if fault != Fault::Ec2Away {
        let mut engine = find::nomad_engine();
        engine.upgrade_to = Some(find::nomad().unwrap().display().to_string());
        builder = builder.engine_request(engine);
    }
    if runtime == Runtime::Docker {
        builder = builder.closed_network(&[]);
    }
    let cluster = builder.start().await.unwrap();
    let name = match fault {
        Fault::WrongGossipKey => "server-1",
        _ => "client-1",
    };
    let agent = cluster.agent(name).unwrap();
    let scene = StepContext::new(
        cluster.target(),
        TimelineRecorder::new(None),
        ActiveFaults::default(),
        1,
    );

    let inject = format!("inject \"{fault}\" {{ on = \"{name}\" }}");
    play(&scene, "", &inject).await.unwrap();
    let mut steps = vec![format!("upgrade {{ on = \"{name}\" }}")];
    if matches!(fault, Fault::ExpiredCertificate | Fault::ForeignCertificate) {
        steps.push(format!("downgrade {{ on = \"{name}\" }}"));
        steps.push(format!(
            "upgrade {{\non = \"{name}\"\nkeep_tasks = true\n}}"
        ));
    }
    let mut earlier = inject.clone();
    for step in steps {
        play(&scene, &earlier, &step).await.unwrap();
        wait_for_fault_in_files(&cluster, agent, fault, &step).await;
        earlier = format!("{earlier}\n{step}");
    }

    let heal = format!("heal \"{fault}\" {{}}");
    play(&scene, &inject, &heal).await.unwrap();
    wait_until_it_listens(agent).await;
    assert!(fault != Fault::WrongGossipKey || has_right_gossip_key(&cluster, agent).await);
    drop(scene);
    cluster.tear_down().await.unwrap();
}

async fn wait_for_fault_in_files(cluster: &Cluster, agent: Agent<'_>, fault: Fault, step: &str) {
    let target = cluster.target();
    let refusals = target.ec2_refusals().await;
    let look = || async {
        let is_there = match fault {
            Fault::BrokenReload => agent.state().await.unwrap() != AgentState::Running,
            Fault::WrongGossipKey => !has_right_gossip_key(cluster, agent).await,
            Fault::Ec2Away => target.ec2_refusals().await > refusals,
            _ => fault.trace(target, agent.name(), None).await.is_some(),
        };
        if is_there {
            PollOutcome::Done(())
        } else {
            PollOutcome::NotYet("the agent has no fault".to_owned())
        }
    };
    let what = format!("`{fault}` outlasts `{step}`");
    eventually(SOON, TICK, &what, look).await.unwrap();
}

/// Looks at the configuration, which decides once the keyring is wiped.
async fn has_right_gossip_key(cluster: &Cluster, agent: Agent<'_>) -> bool {
    let target = cluster.target();
    let path = format!("{CONFIG_DIR}/{CONFIG_FILE}");
    let tar = target
        .docker()
        .download(target.container(agent.name()), &path);
    String::from_utf8_lossy(&tar.await.unwrap()).contains(&target.gossip_key().unwrap())
}

fn test(case: Case) -> Test {
    let (fault, start, runtime) = case;
    let mut needs = match runtime {
        Runtime::Docker => vec![Need::Nomad, Need::Docker],
        Runtime::Processes => vec![Need::Nomad, Need::Agents, Need::Namespaces],
    };
    match fault.needs() {
        Some(Capability::Delay | Capability::Loss) => needs.push(Need::Netem),
        Some(Capability::Throttle | Capability::Squeeze) => needs.push(Need::Limits),
        _ => {}
    }
    if NOT_NIGHTLY.contains(&case) {
        needs.push(Need::Variant);
    } else {
        needs.push(Need::Nightly);
    }

    let name = format!("lasting_faults::{fault}_outlasts_{start:?}_{runtime:?}_on_nomad_itself");
    Test::new(&name.to_lowercase(), &needs, move || run(case))
}

async fn run((fault, start, runtime): Case) {
    let sandbox = match runtime {
        Runtime::Docker => Sandbox::new().await,
        Runtime::Processes => Sandbox::without_docker().await,
    };
    let cluster = start_cluster(&sandbox, fault, start).await;
    let agent = match start {
        // `configure` leaves the container of a client running.
        Start::Configure => cluster.agent("server-3").unwrap(),
        _ => cluster.agent("client-1").unwrap(),
    };
    let name = agent.name().as_str();
    let scene = StepContext::new(
        cluster.target(),
        TimelineRecorder::new(None),
        ActiveFaults::default(),
        1,
    );
    let inject = format!("inject \"{fault}\" {{ on = \"{name}\" }}");
    let has_effect = || has_effect(&cluster, agent, fault);
    assert!(!has_effect().await, "before the fault");

    match start {
        Start::Command => {
            let words = ["inject", fault.name(), name, "--cluster", cluster.name()];
            sandbox.run_ok(&words).await;
        }
        Start::Rust => cluster.inject(fault, agent).await.unwrap(),
        _ => play(&scene, "", &inject).await.unwrap(),
    }
    assert!(has_effect().await, "before the start");

    let is_kept = restart(&sandbox, &cluster, &scene, agent, fault, start).await;
    assert_eq!(has_effect().await, is_kept, "after the start");

    match start {
        Start::Command => drop(sandbox.run_ok(&["heal", cluster.name()]).await),
        Start::Rust => cluster.heal().await.unwrap(),
        _ => {
            let heal = format!("heal \"{fault}\" {{}}");
            play(&scene, &inject, &heal).await.unwrap();
        }
    }
    assert!(!has_effect().await, "after healing");

    agent.kill().await.unwrap();
    agent.start().await.unwrap();
    assert!(!has_effect().await, "after one more start");
    drop(scene);
    cluster.tear_down().await.unwrap();
}

async fn start_cluster(sandbox: &Sandbox, fault: Fault, start: Start) -> Cluster {
    let mut engine: EngineRequest = find::nomad_engine();
    if start == Start::Upgrade {
        engine.upgrade_to = Some(find::nomad().unwrap().display().to_string());
    }

    let mut builder = sandbox.builder().engine_request(engine);
    builder = match start {
        Start::Configure => builder.servers(3).clients(0),
        _ => builder.servers(1).clients(1),
    };
    if sandbox.docker.processes().is_some() {
        builder = builder.all_faults();
    } else {
        builder = builder.closed_network(&[]);
    }
    if fault == Fault::FullDisk {
        builder = builder.data_size(Some("128MiB".parse().unwrap()));
    }
    builder.start().await.unwrap()
}

/// Ends the agent, and starts it again. Returns whether it should still have its fault.
async fn restart(
    sandbox: &Sandbox,
    cluster: &Cluster,
    scene: &StepContext<'_>,
    agent: Agent<'_>,
    fault: Fault,
    start: Start,
) -> bool {
    let name = agent.name().as_str();
    let on = format!("on = \"{name}\"");
    let word = format!("{start:?}").to_lowercase();
    let steps = match start {
        Start::Kill | Start::Stop | Start::Wipe => {
            format!("inject \"{word}\" {{ {on} }}\nheal \"{word}\" {{}}")
        }
        Start::Restart | Start::Upgrade => format!("{word} {{ {on} }}"),
        Start::Configure => {
            format!("configure {{\n{on}\nset = {{ \"server.heartbeat_grace\" = \"11s\" }}\n}}")
        }
        Start::Command => {
            sandbox.run_ok(&["stop", cluster.name(), name]).await;
            let (code, _, messages) = sandbox.run(&["start", cluster.name()]).await;
            assert_eq!(code, 0, "{messages}");
            // `start` undoes a limit with which the agent ends, and says so.
            return !(fault.takes_down() && messages.contains("note: undid"));
        }
        Start::Rust => {
            agent.kill().await.unwrap();
            let started = agent.start().await;
            assert!(started.is_ok() || fault.takes_down(), "{started:?}");
            return true;
        }
    };

    match play(scene, "", &steps).await {
        // With a limit, the agent may not get far enough to respond.
        Err(StepError::Failed { why, .. }) if !fault.is_of_network() => {
            assert!(why.contains("responds after its start"), "{why}");
        }
        played => played.unwrap(),
    }
    true
}

/// Plays steps. `earlier` is a step that was played before, and that they refer to.
async fn play(scene: &StepContext<'_>, earlier: &str, steps: &str) -> Result<(), StepError> {
    let text = format!("scenario \"t\" {{\ndescription = \"a\"\n{earlier}\n{steps}\n}}\n");
    let scenario = scenario::read("t.scenario.hcl", &text, None, &BTreeMap::new()).unwrap();
    for step in &scenario.steps[earlier.lines().count()..] {
        step.play(scene, StepPosition::new(1, 1)).await?;
    }
    Ok(())
}

/// Asks the kernel or Docker whether the fault is there. For a fault that drops packets, it tries to connect.
async fn has_effect(cluster: &Cluster, agent: Agent<'_>, fault: Fault) -> bool {
    let target = cluster.target();
    if !fault.is_of_network() {
        let limits = target.limits(agent.name()).await.unwrap();
        let expected = match fault {
            Fault::Starve => "0.01 processors",
            Fault::LittleMemory => "bytes of memory",
            Fault::FullDisk => "bytes fill its disk",
            _ => panic!("this test cannot see the effect of `{fault}`"),
        };
        return limits.contains(expected);
    }

    wait_until_it_listens(agent).await;
    let port = match fault {
        Fault::Delay | Fault::Loss | Fault::Rate => {
            let state = target.network_state(agent.name()).await.unwrap();
            return state.contains("queue tbf") || state.contains("queue netem");
        }
        Fault::BlockHttp => 4646,
        Fault::BlockGossip => 4648,
        _ => 4647,
    };
    let server = cluster.agent("server-1").unwrap().info().address;
    let address = format!("{server}:{port}");
    let reach = ["/usr/local/bin/rehearse-agent", "net", "reach", &address].map(str::to_owned);
    let output = target.exec(agent.name(), &reach).await.unwrap();
    match output.text.trim().strip_prefix(&address) {
        Some(" open") => false,
        Some(" silent: packets are lost") => true,
        _ => panic!("{output:?}"),
    }
}

/// Shows that the agent is not held back any more.
async fn wait_until_it_listens(agent: Agent<'_>) {
    let api = agent.api().without_token();
    let look = || async {
        assert_eq!(agent.state().await.unwrap(), AgentState::Running);
        match api.get_value("none", &Default::default()).await {
            Ok(_) | Err(rehearse_nomad::client::ApiError::Status { .. }) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    let listens = eventually(SOON, TICK, "the agent responds", look).await;
    listens.unwrap();
}
