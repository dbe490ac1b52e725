//! Tests starting and removing clusters, with a Docker engine in memory.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::spec::{AgentName, Arch, ClusterSpec};
use rehearse_nomad::target::{AgentState, Capability, ControlError, Target as _};
use semver::Version;

use super::folder::ClusterFolder;
use super::*;
use crate::docker::fake::{FakeContainer, FakeDocker, NOMAD_IMAGE};
use crate::docker::{
    AgentRuntime as _, ContainerPlan, DockerErrorKind, Labels, NetworkFacts, NetworkPlan, labels,
};
use crate::engine::{AgentProgram, EngineKind, EngineRequest, UpgradeProgram};
use crate::progress::{ProgressEvent, ProgressReporter};

struct TestEngine {
    docker: Arc<FakeDocker>,
    environment: Environment,
    /// How long a start waits for the agents, which never answer here.
    timeout: Duration,
    _folder: tempfile::TempDir,
}

/// For a test that needs the result of asking the agents.
const UNTIL_ASKED: Duration = Duration::from_secs(3);

impl TestEngine {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self {
            docker: Arc::new(FakeDocker::new()),
            timeout: Duration::from_millis(120),
            environment: Environment {
                state_root: folder.path().join("state"),
                cache_root: folder.path().join("cache"),
                // Any program of the agents' architecture, because nothing runs here.
                agent: Some(
                    concat!(
                        env!("CARGO_MANIFEST_DIR"),
                        "/../../images/probe/probe-amd64"
                    )
                    .into(),
                ),
                ..Environment::default()
            },
            _folder: folder,
        }
    }

    /// Returns one whose images can run the built-in program.
    fn with_built_in() -> Self {
        let engine = Self::new();
        let output = "Nomad v1.8.3\nFilesystem 1024-blocks\n".to_owned();
        let outputs = vec![("rehearse-version".to_owned(), output)];
        engine.docker.with(|state| state.outputs = outputs);
        engine
    }

    /// Returns one with a cluster `demo` that was kept after it did not become ready, because no agent
    /// answers.
    async fn with_cluster() -> Self {
        let engine = Self::new();
        let outcome = engine
            .up_with(&spec(), true, &ProgressReporter::silent())
            .await;
        outcome.unwrap_err();
        engine
    }

    fn root(&self) -> StateRoot {
        StateRoot::new(&self.environment.state_root)
    }

    async fn open(&self) -> LocalCluster {
        let root = self.root();
        let cluster = LocalCluster::open("demo", &root, self.docker.clone());
        cluster.await.unwrap()
    }

    async fn up(&self, spec: &ClusterSpec) -> Result<LocalCluster, UpError> {
        self.up_with(spec, false, &ProgressReporter::silent()).await
    }

    async fn up_with(
        &self,
        spec: &ClusterSpec,
        keep: bool,
        progress: &ProgressReporter,
    ) -> Result<LocalCluster, UpError> {
        let never = Box::pin(std::future::pending());
        self.up_until(spec, keep, progress, never).await
    }

    async fn up_until(
        &self,
        spec: &ClusterSpec,
        keep: bool,
        progress: &ProgressReporter,
        interrupt: futures::future::BoxFuture<'_, ()>,
    ) -> Result<LocalCluster, UpError> {
        let mut request = request_for_image(spec);
        // The image lacks the program that closes a network.
        request.job_network = JobNetwork::Open;
        request.timeout = Some(self.timeout);
        request.keep = keep;
        request
            .start(&self.environment, self.docker.clone(), progress, interrupt)
            .await
    }

    /// Checks that no object in the engine and no folder is left.
    fn assert_nothing_left(&self, after: &str) {
        assert_eq!(self.docker.left(), Vec::<String>::new(), "{after}");
        let folders = self.root().clusters().unwrap();
        assert!(folders.is_empty(), "{after}: {folders:?}");
    }
}

fn request_for_image(spec: &ClusterSpec) -> ClusterRequest {
    let engine = EngineRequest {
        kind: EngineKind::Image,
        image: Some(NOMAD_IMAGE.to_owned()),
        ..EngineRequest::default()
    };
    ClusterRequest::new(spec.clone(), engine)
}

fn spec() -> ClusterSpec {
    ClusterSpec::new("demo", Arch::Amd64)
}

fn spec_of_fixed_size() -> ClusterSpec {
    ClusterSpec {
        data_size: Some("64MiB".parse().unwrap()),
        ..spec()
    }
}

/// Returns labels of a run whose process is gone.
fn tags_of_the_dead(run: &str, cluster: &str) -> Labels {
    let this = OwnerProcess::this().to_string();
    let dead = this.rsplit_once('/').unwrap().0.to_owned() + "/1";
    [
        (labels::RUN, run),
        (labels::CLUSTER, cluster),
        (labels::OWNER, &dead),
    ]
    .map(|(key, value)| (key.to_owned(), value.to_owned()))
    .into()
}

#[tokio::test]
async fn nothing_is_left_if_any_call_fails() {
    // Two calls to find out the version, one to read the image's accounts, one to add the built-in program
    // to the image, two to test it, one for the network, and three for each of six agents.
    let calls = 2 + 1 + 1 + 2 + 1 + 3 * 6;
    assert_eq!(failures_of(&spec(), TestEngine::new).await, calls);
    // Two more calls for the container that keeps their data.
    let fixed = failures_of(&spec_of_fixed_size(), TestEngine::with_built_in).await;
    assert_eq!(fixed, calls + 2);
}

/// Fails one call after the other. Returns how many calls there are.
async fn failures_of(spec: &ClusterSpec, new_engine: impl Fn() -> TestEngine) -> usize {
    let mut failures = 0;
    for number in 0.. {
        let engine = new_engine();
        engine
            .docker
            .with(|state| state.fails = Some((number, DockerErrorKind::Other)));
        let outcome = engine.up(spec).await;
        let call = engine.docker.with(|state| state.calls.get(number).cloned());
        let Some(call) = call else { break };
        let error = outcome.expect_err(&call);
        engine.assert_nothing_left(&format!("{call}: {error}"));
        failures += 1;
    }
    failures
}

#[tokio::test]
async fn data_of_a_fixed_size_need_the_built_in_program() {
    let engine = TestEngine::new();
    let error = engine.up(&spec_of_fixed_size()).await.unwrap_err();
    assert!(matches!(error, UpError::NoKeeper), "{error}");
    assert!(error.hint().unwrap().contains("without --data-size"));
    engine.assert_nothing_left("no keeper");
}

#[tokio::test]
async fn data_of_a_fixed_size_are_kept_by_a_container_that_is_removed_with_the_cluster() {
    let engine = TestEngine::with_built_in();
    let spec = spec_of_fixed_size();
    let kept = engine
        .up_with(&spec, true, &ProgressReporter::silent())
        .await;
    kept.unwrap_err();
    let root = engine.root();
    let cluster = engine.open().await;
    let containers = engine.docker.with(|state| state.containers.clone());
    let agents: Vec<_> = containers
        .values()
        .filter(|made| labels::is_agent(&made.plan.labels))
        .map(|made| &made.plan)
        .collect();
    let keeper = containers
        .iter()
        .find(|(_, made)| made.plan.name == "rehearse-demo-keeper");
    let (keeper_id, keeper) = keeper.unwrap();
    assert_eq!((agents.len(), containers.len()), (6, 7));
    for agent in agents {
        let own = &agent.volumes[0];
        assert_eq!(own.size, Some(64 << 20));
        let there = keeper
            .plan
            .volumes
            .iter()
            .find(|volume| volume.name == own.name);
        let there = there.unwrap();
        assert_eq!((there.size, &there.labels), (own.size, &own.labels));
    }

    let listed = list(engine.docker.as_ref(), &root).await.unwrap();
    assert_eq!(
        (listed[0].agents, &listed[0].health),
        (6, &LocalClusterState::Running)
    );
    assert!(cluster.capabilities().contains(&Capability::Fill));
    assert_eq!(cluster.lacks(Capability::Fill).await, None);

    // Docker or the machine stops.
    engine.docker.die(keeper_id, 137);
    let lost = "the agents' data were in memory and are lost";
    assert_eq!(cluster.lacks(Capability::Fill).await.unwrap(), lost);
    let agent = cluster.agents()[0].name.clone();
    cluster.kill(&agent).await.unwrap();
    let error = cluster.start_agents(&[agent], &[]).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "the data of cluster `demo` were in memory (`--data-size`) and are lost"
    );
    assert!(error.hint().unwrap().starts_with("rehearse down demo"));
    let silent = ProgressReporter::silent();
    tear_down("demo", engine.docker.as_ref(), &root, &silent)
        .await
        .unwrap();
    engine.assert_nothing_left("down");
}

#[tokio::test]
async fn an_unready_cluster_is_removed_and_its_unmet_conditions_are_reported() {
    let mut engine = TestEngine::new();
    engine.timeout = UNTIL_ASKED;
    let mut error = engine.up(&spec()).await.unwrap_err();
    let UpError::NotReady { unready, .. } = &error else {
        panic!("{error}");
    };
    let names: Vec<&str> = unready
        .missing
        .iter()
        .map(|m| m.condition.as_str())
        .collect();
    assert_eq!(names.len(), 6, "{names:?}");
    let text = error.to_string();
    assert!(
        text.starts_with("cluster `demo` was not ready within "),
        "{text}"
    );
    assert!(text.contains("every server agrees on one leader: `server-1`: no connection"));
    assert!(text.ends_with("`server-1` logged nothing"), "{text}");
    assert_eq!(
        error.hint().unwrap(),
        "--keep    # keeps the containers, for: rehearse logs demo AGENT"
    );
    engine.assert_nothing_left("timeout");

    // The next cluster of a run has another name.
    if let UpError::NotReady { is_ephemeral, .. } = &mut error {
        *is_ephemeral = true;
    }
    assert_eq!(error.hint().unwrap(), "--timeout TIME    # to wait longer");
}

#[tokio::test]
async fn a_kept_cluster_can_be_inspected_and_removed() {
    let mut engine = TestEngine::new();
    engine.timeout = UNTIL_ASKED;
    let error = engine
        .up_with(&spec(), true, &ProgressReporter::silent())
        .await
        .unwrap_err();
    assert_eq!(error.hint().unwrap(), "rehearse logs demo server-1");
    let swept = sweep(engine.docker.as_ref(), &engine.root()).await.unwrap();
    assert_eq!(swept.swept, [], "a kept cluster is not garbage");
    let root = engine.root();
    assert_eq!(engine.open().await.agents().len(), 6);
    let silent = ProgressReporter::silent();
    // Its process has ended, and `docker volume prune` removes the volume that marks it as ready.
    engine.docker.with(|state| {
        let dead = tags_of_the_dead("", "")[labels::OWNER].clone();
        let containers = state.containers.values_mut();
        let all = containers
            .map(|made| &mut made.plan.labels)
            .chain(state.networks.iter_mut().map(|network| &mut network.labels))
            .chain(state.volumes.iter_mut().map(|volume| &mut volume.labels));
        all.for_each(|tags| drop(tags.insert(labels::OWNER.to_owned(), dead.clone())));
    });
    engine
        .docker
        .remove_volume("rehearse-demo-ready")
        .await
        .unwrap();
    let swept = sweep(engine.docker.as_ref(), &root).await.unwrap();
    assert_eq!(swept.swept, [], "its directory says that it was ready");
    // As after `rehearse down "$NAME"` with an empty variable. The folder of all clusters is not a
    // cluster.
    for name in ["", ".", "..", "../demo", ".locks"] {
        let refused = tear_down(name, engine.docker.as_ref(), &root, &silent).await;
        let error = refused.unwrap_err().to_string();
        assert_eq!(error, format!("there is no cluster `{name}`"));
    }
    assert_eq!(
        engine.open().await.agents().len(),
        6,
        "its directory still exists"
    );
    let removed = tear_down("demo", engine.docker.as_ref(), &root, &silent).await;
    assert_eq!(removed.unwrap().len(), 1);
    engine.assert_nothing_left("down");
}

/// Gives a cluster a version to upgrade to.
fn add_next_version(folder: &ClusterFolder, tools: bool) {
    let mut record = folder.read().unwrap();
    let program = AgentProgram {
        info: record.engine.clone(),
        version: Version::new(1, 9, 4),
        image: "nomad:newer".to_owned(),
        command: vec!["/bin/newer".to_owned()],
        env: Vec::new(),
        tools,
        reason: "requested".to_owned(),
    };
    record.next = Some(UpgradeProgram {
        version: program.version.clone(),
        programs: [(Arch::Amd64, program)].into(),
    });
    folder.write(&record).unwrap();
}

#[tokio::test]
async fn a_client_of_an_older_cluster_is_upgraded_without_the_tool_that_its_image_lacks() {
    for (is_older, tool) in [(false, "unit"), (true, "after")] {
        let engine = TestEngine::with_cluster().await;
        let folder = engine.root().cluster("demo");
        add_next_version(&folder, true);
        if is_older {
            folder.write_programs(&BTreeMap::new()).unwrap();
        }
        let none = futures::stream::empty().boxed();
        engine.docker.load_image("nomad:newer", none).await.unwrap();
        let client = AgentName("client-1".to_owned());
        engine.open().await.upgrade(&client).await.unwrap();
        engine.docker.with(|state| {
            let mut plans = state.containers.values().map(|container| &container.plan);
            let upgraded = plans.find(|plan| plan.image == "nomad:newer").unwrap();
            assert_eq!(upgraded.command[1], tool);
        });
    }
}

#[tokio::test]
async fn an_upgrade_changes_only_the_agents_program() {
    let engine = TestEngine::with_cluster().await;
    let root = engine.root();
    let folder = root.cluster("demo");
    add_next_version(&folder, false);
    let all = || {
        engine.docker.with(|state| {
            let one = |(id, made): (&String, &FakeContainer)| {
                let what = (id.clone(), made.plan.clone(), made.files.clone());
                (made.plan.name.clone(), what)
            };
            state.containers.iter().map(one).collect::<BTreeMap<_, _>>()
        })
    };
    let volumes = || engine.docker.with(|state| state.volumes.clone());
    let (before, volumes_before) = (all(), volumes());

    let cluster = engine.open().await;
    assert_eq!(cluster.next_version(), Some(Version::new(1, 9, 4)));
    assert_eq!(cluster.lacks(Capability::Upgrade).await, None);
    let agent = cluster.agents()[1].name.clone();
    let refused = cluster.upgrade(&agent).await.unwrap_err();
    let cause = with_causes(&refused);
    assert!(
        cause.contains("`nomad:newer`") && all() == before,
        "{cause}"
    );
    let none = futures::stream::empty().boxed();
    engine.docker.load_image("nomad:newer", none).await.unwrap();
    cluster.upgrade(&agent).await.unwrap();

    let after = all();
    assert_eq!(volumes(), volumes_before, "its data stays");
    assert!(before.keys().eq(after.keys()), "{:?}", after.keys());
    for (name, (id, plan, files)) in &before {
        let (new_id, new_plan, new_files) = &after[name];
        if !name.ends_with(&agent.0) {
            assert_eq!((id, plan, files), (new_id, new_plan, new_files));
            continue;
        }
        assert_ne!(id, new_id);
        assert_eq!(new_files, files);
        assert_eq!(new_plan.image, "nomad:newer");
        assert_eq!(new_plan.command[0], "/bin/newer");
        let as_before = ContainerPlan {
            image: plan.image.clone(),
            command: plan.command.clone(),
            env: plan.env.clone(),
            ..new_plan.clone()
        };
        assert_eq!(as_before, *plan);
    }
    let reason = cluster.lacks(Capability::Upgrade).await.unwrap();
    assert!(
        reason.starts_with("`server-2` was already upgraded"),
        "{reason}"
    );
    let record = folder.read().unwrap();
    let upgraded: Vec<bool> = record.agents.iter().map(|agent| agent.upgraded).collect();
    assert_eq!(upgraded, [false, true, false, false, false, false]);
    assert_eq!(record.agents[1].image, "nomad:newer");
}

/// Returns a cluster whose first server is isolated and killed.
async fn with_isolated_and_killed_server(engine: &TestEngine) -> (LocalCluster, AgentName) {
    let outcome = engine
        .up_with(&spec(), true, &ProgressReporter::silent())
        .await;
    outcome.unwrap_err();
    let cluster = engine.open().await;
    let server = cluster.agents()[0].name.clone();
    let peer = cluster.agents()[1].name.clone();
    cluster.isolate(&server, &[peer]).await.unwrap();
    cluster.kill(&server).await.unwrap();
    engine.docker.with(|state| state.calls.clear());
    (cluster, server)
}

#[tokio::test]
async fn an_agent_is_held_back_until_its_network_fault_is_restored() {
    let engine = TestEngine::with_built_in();
    let (cluster, server) = with_isolated_and_killed_server(&engine).await;
    cluster.start(&server).await.unwrap();

    let container = cluster.container(&server);
    let expected = [
        format!("copy files into container {container}"),
        format!("start container {container}"),
        format!("create container {container}-net-"),
        "start container".to_owned(),
        format!("copy files into container {container}"),
    ];
    engine.docker.with(|state| {
        assert_eq!(state.calls.len(), expected.len(), "{:#?}", state.calls);
        for (call, expected) in state.calls.iter().zip(&expected) {
            assert!(call.starts_with(expected), "{:#?}", state.calls);
        }
        for container in state.containers.values() {
            if container.plan.labels.contains_key(labels::AGENT) {
                assert_eq!(container.plan.command[1..3], ["after", "-hold"]);
            }
        }
    });
}

#[tokio::test]
async fn a_network_fault_can_be_healed_while_its_agent_is_stopped() {
    let engine = TestEngine::with_built_in();
    let (cluster, server) = with_isolated_and_killed_server(&engine).await;
    cluster.heal(&server).await.unwrap();
    cluster.start(&server).await.unwrap();

    let only_start = [format!("start container {}", cluster.container(&server))];
    assert_eq!(engine.docker.with(|state| state.calls.clone()), only_start);
}

#[tokio::test]
async fn a_container_of_an_earlier_release_starts_and_reports_its_interrupted_fault() {
    let engine = TestEngine::with_built_in();
    let (cluster, server) = with_isolated_and_killed_server(&engine).await;
    engine.docker.with(|state| {
        for container in state.containers.values_mut() {
            container.plan.labels.remove(labels::CAN_HOLD);
        }
    });

    let error = cluster.start(&server).await.unwrap_err();
    assert!(error.was_fault_interrupted(), "{error:?}");
    assert_eq!(cluster.state(&server).await.unwrap(), AgentState::Running);
}

#[tokio::test]
async fn freezing_an_agent_is_repeated_until_it_works() {
    let engine = TestEngine::with_cluster().await;
    let cluster = engine.open().await;
    let agent = cluster.agents()[1].name.clone();

    engine.docker.with(|state| state.freezes_refused = 3);
    cluster.pause(&agent).await.unwrap();
    assert_eq!(cluster.state(&agent).await.unwrap(), AgentState::Paused);
    cluster.resume(&agent).await.unwrap();

    engine
        .docker
        .with(|state| state.freezes_refused = usize::MAX);
    tokio::time::pause();
    let start = tokio::time::Instant::now();
    let error = cluster.pause(&agent).await.unwrap_err();
    assert_eq!(
        error.source.to_string(),
        "cannot pause container `rehearse-demo-server-2`"
    );
    assert!(start.elapsed() >= control::FREEZE_WITHIN);
    assert_eq!(cluster.state(&agent).await.unwrap(), AgentState::Running);
}

#[tokio::test]
async fn the_engine_is_restarted_only_with_a_command_that_really_stops_it() {
    let engine = TestEngine::with_cluster().await;
    let mut cluster = engine.open().await;
    assert!(!cluster.capabilities().contains(&Capability::RestartEngine));
    let text_of = |error: ControlError| format!("{error}: {}", error.source);
    let error = cluster.restart_engine().await.unwrap_err();
    assert_eq!(
        text_of(error),
        "cannot restart the engine of `the cluster`: no command was given for it (`--restart-engine-with COMMAND`)"
    );

    cluster.allow_engine_restart("exit 3".to_owned());
    assert!(cluster.capabilities().contains(&Capability::RestartEngine));
    assert_eq!(cluster.lacks(Capability::RestartEngine).await, None);
    let error = text_of(cluster.restart_engine().await.unwrap_err());
    assert!(
        error.contains("`exit 3` failed with exit status: 3"),
        "{error}"
    );

    // A command that does not restart this engine.
    cluster.allow_engine_restart("true".to_owned());
    let error = text_of(cluster.restart_engine().await.unwrap_err());
    assert!(
        error.contains("`true` succeeded, but the engine did not stop within 3 s"),
        "{error}"
    );

    let docker = engine.docker.clone();
    let until_listeners = async |wanted: bool| {
        while (docker.listeners() > 0) != wanted {
            tokio::task::yield_now().await;
        }
    };
    until_listeners(false).await;
    let refusals = 3;
    let (outcome, ()) = futures::join!(cluster.restart_engine(), async {
        until_listeners(true).await;
        docker.restart(refusals);
    });
    outcome.unwrap();
    assert_eq!(engine.docker.with(|state| state.facts_refused), 0);
    for agent in cluster.agents() {
        let ended = cluster.state(&agent.name).await.unwrap();
        assert!(matches!(ended, AgentState::Exited { .. }), "{ended:?}");
        cluster.engine_is_back().await.unwrap();
        cluster.start(&agent.name).await.unwrap();
    }
}

#[tokio::test]
async fn the_engine_is_not_restarted_if_data_are_in_memory() {
    let engine = TestEngine::with_built_in();
    let spec = spec_of_fixed_size();
    let kept = engine
        .up_with(&spec, true, &ProgressReporter::silent())
        .await;
    kept.unwrap_err();
    let mut cluster = engine.open().await;
    cluster.allow_engine_restart("true".to_owned());
    let why = cluster.lacks(Capability::RestartEngine).await.unwrap();
    assert!(why.contains("in memory (`--data-size 64MiB`)"), "{why}");
}

#[tokio::test]
async fn an_agent_that_ends_is_reported_with_its_log() {
    let engine = TestEngine::new();
    engine.docker.with(|state| {
        state.dies = Some(("client-2".to_owned(), 1));
        let output = "==> Error starting agent: no disk\n".to_owned();
        state.outputs.push(("client-2".to_owned(), output));
    });
    let error = engine.up(&spec()).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "`client-2` of cluster `demo` ended with exit code 1 while the cluster was starting: no disk\n  \
         last lines of `client-2`:\n    ==> Error starting agent: no disk"
    );
    engine.assert_nothing_left("death");
}

#[tokio::test]
async fn an_image_that_cannot_be_closed_is_refused_by_default() {
    let engine = TestEngine::new();
    let (silent, never) = (ProgressReporter::silent(), Box::pin(std::future::pending()));
    let error = request_for_image(&spec())
        .start(&engine.environment, engine.docker.clone(), &silent, never)
        .await
        .unwrap_err();

    assert!(
        error.to_string().contains("cannot be kept inside"),
        "{error}"
    );
    assert!(error.hint().unwrap().starts_with("--job-network open"));
    engine.assert_nothing_left("the refusal");
}

#[tokio::test]
async fn the_log_of_an_agent_that_does_not_come_up_has_no_secret_of_its_settings() {
    let mut spec = spec();
    let key = "client.meta.api_token".to_owned();
    spec.set.insert(key, "OpenSesame42".to_owned());
    for dies in [Some(("server-1".to_owned(), 1)), None] {
        let engine = TestEngine::new();
        engine.docker.with(|state| {
            state.dies = dies;
            let output = "==> Error starting agent: invalid token OpenSesame42\n".to_owned();
            state.outputs.push(("server-1".to_owned(), output));
        });
        let error = engine.up(&spec).await.unwrap_err().to_string();
        assert!(error.contains("invalid token (secret)"), "{error}");
        assert!(!error.contains("Sesame"), "{error}");
    }
}

#[tokio::test]
async fn an_emulated_agent_that_ends_is_reported_with_the_broken_emulation() {
    let engine = TestEngine::with_cluster().await;
    let root = engine.root();
    let folder = root.cluster("demo");
    let mut record = folder.read().unwrap();
    record.agents[1].emulated = true;
    record.agents[1].plan.arch = Arch::S390x;
    folder.write(&record).unwrap();
    engine.docker.with(|state| {
        state.dies = Some(("server-".to_owned(), 255));
        // The message of the container's init: it looks for a shell, because it does not know the
        // format of the program.
        let output = "exec /usr/local/bin/nomad failed: No such file or directory\n".to_owned();
        state.outputs.push(("server-".to_owned(), output));
        let probed = "exec /probe: exec format error\n".to_owned();
        state.outputs.push(("probe".to_owned(), probed));
    });
    let cluster = engine.open().await;
    let names: Vec<AgentName> = cluster.agents().iter().map(|a| a.name.clone()).collect();

    cluster.stop_agents(&names).await.unwrap();
    let error = cluster.start_agents(&names[1..2], &[]).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "`server-2` on s390x (emulated) of cluster `demo` ended with exit code 255 after it was started: \
         s390x programs do not work in containers here: no emulator is registered; last seen: \
         `exec /probe: exec format error`\n  last lines of `server-2`:\n    \
         exec /usr/local/bin/nomad failed: No such file or directory"
    );
    assert_eq!(
        error.hint().unwrap(),
        "rehearse doctor    # shows how to fix the emulation"
    );
    // Emulation is not the cause for an agent of this machine's own architecture.
    let error = cluster.start_agents(&names[..1], &[]).await.unwrap_err();
    let start = "`server-1` of cluster `demo` ended with exit code 255 after it was started: \
                exec /usr/local/bin/nomad failed: No such file or directory\n";
    assert!(error.to_string().starts_with(start), "{error}");
    assert_eq!(error.hint().unwrap(), "rehearse logs demo server-1");
}

#[tokio::test]
async fn an_agent_that_runs_but_does_not_answer_is_returned() {
    let engine = TestEngine::with_cluster().await;
    let cluster = engine.open().await;
    let client = cluster.agents()[3].name.clone();
    cluster
        .stop_agents(std::slice::from_ref(&client))
        .await
        .unwrap();
    tokio::time::pause();
    let silent = cluster
        .start_agents(std::slice::from_ref(&client), &[])
        .await;
    assert_eq!(silent.unwrap(), [client]);
}

#[tokio::test]
async fn a_subnet_in_use_is_skipped() {
    let engine = TestEngine::new();
    engine.docker.with(|state| {
        state.hidden_subnets = vec!["10.208.0.0/13".parse().unwrap()];
    });
    let error = engine
        .up_with(&spec(), true, &ProgressReporter::silent())
        .await
        .unwrap_err();
    assert!(matches!(error, UpError::NotReady { .. }), "{error}");
    let record = engine.root().cluster("demo").read().unwrap();
    let taken: rehearse_nomad::spec::Subnet = "10.208.0.0/13".parse().unwrap();
    assert!(!taken.overlaps(record.subnet), "{}", record.subnet);
    let addresses = engine.docker.with(|state| {
        let of = |c: &crate::docker::fake::FakeContainer| c.plan.network.clone();
        state.containers.values().map(of).collect::<Vec<_>>()
    });
    for attachment in addresses {
        let crate::docker::NetworkAttachment::Network { address, .. } = attachment else {
            panic!("{attachment:?}");
        };
        let own = rehearse_nomad::spec::Subnet::new(address, 32).unwrap();
        assert!(record.subnet.overlaps(own), "{address}");
    }
}

#[tokio::test]
async fn a_port_in_use_is_replaced_and_recorded() {
    let engine = TestEngine::new();
    engine.docker.with(|state| state.ports_refused = 2);
    let error = engine
        .up_with(&spec(), true, &ProgressReporter::silent())
        .await
        .unwrap_err();
    assert!(matches!(error, UpError::NotReady { .. }), "{error}");
    let (ports, taken) = engine.docker.with(|state| {
        let port = |c: &crate::docker::fake::FakeContainer| c.plan.ports[0].host;
        let ports: Vec<u16> = state.containers.values().map(port).collect();
        (ports, state.taken_ports.clone())
    });
    assert_eq!(taken.len(), 2);
    assert_eq!(ports.len(), 6, "the refused ones were removed");
    assert!(ports.iter().all(|port| !taken.contains(port)));
    for agent in engine.open().await.agents() {
        let port: u16 = agent.api_addr.rsplit(':').next().unwrap().parse().unwrap();
        assert!(
            ports.contains(&port),
            "{} is not at {ports:?}",
            agent.api_addr
        );
    }
}

#[tokio::test]
async fn nothing_is_left_after_an_interrupt() {
    let engine = TestEngine::new();
    let (sender, receiver) = tokio::sync::oneshot::channel::<()>();
    let sender = std::sync::Mutex::new(Some(sender));
    let progress = ProgressReporter::new(move |event| {
        if matches!(event, ProgressEvent::Started { .. })
            && let Some(sender) = sender.lock().unwrap().take()
        {
            sender.send(()).unwrap();
        }
    });
    let interrupt = Box::pin(async { receiver.await.unwrap() });
    let error = engine
        .up_until(&spec(), true, &progress, interrupt)
        .await
        .unwrap_err();
    assert!(matches!(error, UpError::Interrupted { .. }), "{error}");
    engine.assert_nothing_left("interrupt, even with keep");
}

#[tokio::test]
async fn nothing_is_left_after_a_panic() {
    let engine = TestEngine::new();
    let progress = ProgressReporter::new(|event| {
        assert!(!matches!(event, ProgressEvent::Started { .. }), "planted");
    });
    let spec = spec();
    let up = engine.up_with(&spec, false, &progress);
    let outcome = futures::FutureExt::catch_unwind(std::panic::AssertUnwindSafe(up)).await;
    assert!(outcome.is_err(), "the panic is passed on");
    engine.assert_nothing_left("panic");
}

#[tokio::test]
async fn garbage_that_cannot_be_removed_is_reported_and_does_not_block_others() {
    let engine = TestEngine::new();
    let tags = [
        (labels::RUN, "r0"),
        (labels::CLUSTER, "old"),
        (labels::EXPIRES, "1"),
    ];
    let labels = tags.map(|(key, value)| (key.to_owned(), value.to_owned()));
    engine.docker.with(|state| {
        state.networks.push(NetworkFacts {
            id: "n0".to_owned(),
            name: "rehearse-old".to_owned(),
            subnets: Vec::new(),
            labels: labels.into(),
        });
        state.stuck_networks.push("n0".to_owned());
    });
    let notes = Arc::new(std::sync::Mutex::new(String::new()));
    let sink = notes.clone();
    let progress = ProgressReporter::new(move |event| {
        if let ProgressEvent::Note(note) = event {
            sink.lock().unwrap().push_str(&note);
        }
    });
    let error = engine.up_with(&spec(), false, &progress).await.unwrap_err();
    assert!(matches!(error, UpError::NotReady { .. }), "{error}");
    let notes = notes.lock().unwrap().clone();
    assert!(
        notes.contains(
            "could not remove run `r0` of cluster `old` in 5 tries: rehearse-old is left; sudo"
        ),
        "{notes}"
    );
    // Other garbage is still removed: here the objects of a killed `rehearse up`, and a folder.
    let tags = tags_of_the_dead("r1", "dead");
    let volume = engine.docker.create_volume("rehearse-dead-server-1", &tags);
    volume.await.unwrap();
    std::fs::create_dir_all(engine.root().cluster("half").path()).unwrap();
    let swept = sweep(engine.docker.as_ref(), &engine.root()).await.unwrap();
    let names: Vec<&str> = swept.swept.iter().map(|s| s.cluster.as_str()).collect();
    assert_eq!(names, ["dead", "half"]);
    let [error] = &swept.stays[..] else {
        panic!("{swept:?}");
    };
    assert!(matches!(error, SweepError::Stays { .. }), "{error}");
    assert!(error.hint().unwrap().contains("systemctl restart docker"));
}

#[tokio::test]
async fn a_name_in_use_is_refused_and_its_cluster_is_not_changed() {
    let engine = TestEngine::with_cluster().await;
    let before = engine.docker.left();
    let error = engine.up(&spec()).await.unwrap_err();
    assert_eq!(error.to_string(), "cluster `demo` already exists (running)");
    assert_eq!(
        error.hint().unwrap(),
        "rehearse down demo    # or: rehearse up OTHER_NAME"
    );
    assert_eq!(engine.docker.left(), before);
    let lock = engine.root().lock("other").unwrap();
    let error = engine
        .up(&ClusterSpec::new("other", Arch::Amd64))
        .await
        .unwrap_err();
    assert!(error.to_string().contains("by another process"), "{error}");
    drop(lock);
}

#[tokio::test]
async fn only_the_leftovers_of_a_killed_up_are_swept() {
    let engine = TestEngine::new();
    let foreign = NetworkPlan {
        name: "foreign".to_owned(),
        subnet: "10.1.2.0/24".parse().unwrap(),
        any: None,
        labels: Labels::new(),
    };
    engine.docker.create_network(&foreign).await.unwrap();
    let tags = tags_of_the_dead("r1", "demo");
    let network = NetworkPlan {
        name: "rehearse-demo".to_owned(),
        subnet: "10.1.3.0/24".parse().unwrap(),
        any: None,
        labels: tags.clone(),
    };
    engine.docker.create_network(&network).await.unwrap();
    engine
        .docker
        .create_volume("rehearse-demo-server-1", &tags)
        .await
        .unwrap();
    let SweepResult { swept, stays } = sweep(engine.docker.as_ref(), &engine.root()).await.unwrap();
    assert_eq!((swept.len(), stays.len()), (1, 0));
    assert_eq!(
        swept[0].to_string(),
        "removed what was left of `demo` (run r1): 1 network, 1 volume"
    );
    let networks = engine.docker.networks().await.unwrap();
    assert_eq!(networks.len(), 1);
    assert_eq!(networks[0].name, "foreign");
}

#[tokio::test]
async fn settings_that_the_version_does_not_support_are_refused_before_anything_is_created() {
    let engine = TestEngine::new();
    let mut spec = spec();
    spec.set
        .insert("server.start_timeout".to_owned(), "1s".to_owned());
    spec.set
        .insert("client.colour".to_owned(), "red".to_owned());
    let error = engine.up(&spec).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "unknown agent configuration key `client.colour`\n\
         agent configuration key `server.start_timeout` was added in 1.10.1 and is unknown in \
         Nomad 1.8.3"
    );
    let made = engine
        .docker
        .with(|state| state.calls.iter().any(|c| c.contains("network")));
    assert!(!made);
    engine.assert_nothing_left("settings");
}

#[tokio::test]
async fn containers_are_made_as_planned() {
    let engine = TestEngine::with_cluster().await;
    let mut shown = engine.docker.with(|state| {
        let by_name = |name: &str| {
            let found = state
                .containers
                .values()
                .find(|c| c.plan.name.ends_with(name));
            found.unwrap().clone()
        };
        let (server, client) = (by_name("server-2"), by_name("client-3"));
        format!(
            "{:#?}\n{}\n\n{:#?}\n{}",
            server.plan,
            server.files.join("\n"),
            client.plan,
            client.files.join("\n")
        )
    });
    let record = engine.root().cluster("demo").read().unwrap();
    for (text, word) in [
        (record.run.clone(), "RUN"),
        (OwnerProcess::this().to_string(), "OWNER"),
        (engine.environment.state_root.display().to_string(), "STATE"),
    ] {
        shown = shown.replace(&text, word);
    }
    let network = record.subnet.to_string().replace(".0/24", ".");
    shown = shown.replace(&network, "NETWORK.");
    for agent in &record.agents {
        shown = shown.replace(&format!("host: {}", agent.api_port), "host: PORT");
    }
    let expires = digits_after(&shown, "\"rehearse.expires\": \"");
    shown = shown.replace(&expires, "EXPIRES");
    insta::assert_snapshot!(shown);
}

/// Returns the digits after `head`.
fn digits_after(text: &str, head: &str) -> String {
    let (_, rest) = text.split_once(head).unwrap();
    rest.chars().take_while(char::is_ascii_digit).collect()
}

#[tokio::test]
async fn an_enterprise_build_needs_a_licence_and_only_servers_get_it() {
    let mut engine = TestEngine::new();
    engine.docker.with(|state| {
        state.outputs = vec![(
            "rehearse-version".to_owned(),
            "Nomad v1.8.3+ent\n".to_owned(),
        )];
    });
    let refused = engine.up(&spec()).await.unwrap_err();
    assert!(
        refused.to_string().contains("Enterprise build"),
        "{refused}"
    );
    assert!(refused.hint().unwrap().contains("--license FILE"));
    engine.assert_nothing_left("without a licence");

    let secret = "02MV4UU43BK5HGYYTOJZWFQMTMNNEWU33JJZ5";
    let path = engine
        .environment
        .state_root
        .parent()
        .unwrap()
        .join("license");
    std::fs::write(&path, format!("{secret}\n")).unwrap();
    engine.environment.license_path = Some(path);
    // No agent answers here, and the cluster is kept for inspection.
    engine
        .up_with(&spec(), true, &ProgressReporter::silent())
        .await
        .unwrap_err();
    let containers = engine.docker.with(|state| state.containers.clone());
    let agents = containers.values().filter(|made| !made.files.is_empty());
    let mut seen = 0;
    for made in agents {
        let role = labels::get(&made.plan.labels, labels::ROLE).unwrap();
        let has = made
            .files
            .iter()
            .any(|file| file.ends_with("nomad.d/license.hclic"));
        assert_eq!(has, role == "server", "{:?}", made.files);
        assert!(!format!("{made:?}").contains(secret));
        seen += 1;
    }
    assert_eq!(seen, 6);
    let folder = engine.environment.state_root.join("demo");
    let kept = folder.join("license.hclic");
    assert_eq!(std::fs::read_to_string(&kept).unwrap(), secret);
    use std::os::unix::fs::PermissionsExt as _;
    assert_eq!(kept.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let record = std::fs::read_to_string(folder.join("cluster.json")).unwrap();
    assert!(record.contains("/etc/nomad.d/license.hclic"), "{record}");
    assert!(!record.contains(secret));
}
