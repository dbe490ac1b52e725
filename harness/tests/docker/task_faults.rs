//! A cut between agents also separates the containers of their tasks, from the first packet of those that start later.

use std::time::Duration;

use futures::StreamExt as _;
use nomad_harness::{Agent, Cluster, ClusterBuilder};
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _};
use rehearse_cluster::docker::{ContainerState, ExecChunk};
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_tools::docker::CLIENT;
use serde_json::json;

use super::{Sandbox, containers};
use crate::needs::find;

crate::tests! {
    a_restarted_task_stays_cut_off_in_a_closed_network_on_nomad_itself: [Docker, Nomad, Variant],
    a_restarted_task_stays_cut_off_in_an_open_network_on_nomad_itself: [Docker, Nomad, Nightly],
}

const SOON: Duration = Duration::from_secs(60);
const TICK: Duration = Duration::from_millis(100);
const BUILT_IN: &str = "/usr/local/bin/rehearse-agent";
const CRASH: &str = "/dev/shm/crash";

async fn a_restarted_task_stays_cut_off_in_a_closed_network_on_nomad_itself() {
    run(|builder| builder.name("cut-closed").closed_network(&[])).await;
}

async fn a_restarted_task_stays_cut_off_in_an_open_network_on_nomad_itself() {
    run(|builder| builder.name("cut-open").open_network()).await;
}

async fn run(choose_network: fn(ClusterBuilder) -> ClusterBuilder) {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().engine_request(find::nomad_engine());
    // The servers must not give up on the isolated client's task.
    let builder = builder.set("server.heartbeat_grace", "10m");
    let cluster = choose_network(builder.servers(1).clients(2));
    let cluster = cluster.start().await.unwrap();
    let [server, one, two] =
        ["server-1", "client-1", "client-2"].map(|name| cluster.agent(name).unwrap());
    let image = containers::image(&sandbox, cluster.name()).await;

    let peers = [server, one, two].map(|agent| format!("{}:4646", agent.info().address));
    let reach = format!("{BUILT_IN} net reach {}", peers.join(" "));
    let script = format!("{reach}; until [ -e {CRASH} ]; do sleep 0.1; done; exit 1");
    let job = json!({
        "ID": "caller", "Name": "caller", "Type": "system", "Datacenters": ["*"],
        "TaskGroups": [{
            "Name": "group",
            "RestartPolicy": { "Attempts": 9, "Delay": 100_000_000, "Mode": "fail" },
            "Tasks": [{
                "Name": "caller", "Driver": "docker", "KillSignal": "SIGKILL",
                "Config": { "image": image, "entrypoint": ["/bin/sh", "-c", script] },
            }],
        }],
    });
    server.api().register(&job).await.unwrap();
    let mut first = Caller::on(&cluster, one, &reach).await;
    let mut second = Caller::on(&cluster, two, &reach).await;
    assert_eq!(first.reached_at_start().await, [true, true, true]);

    one.isolate().await.unwrap();
    first.assert_reaches([false, true, false]).await;
    second.assert_reaches([true, false, true]).await;

    // The other side's own fault stays, and a frozen task is healed, too.
    two.isolate_from(&[server.name().clone()]).await.unwrap();
    one.pause().await.unwrap();
    first.wait_for(ContainerState::Paused).await;
    one.heal().await.unwrap();
    one.resume().await.unwrap();
    first.wait_for(ContainerState::Running).await;
    first.assert_reaches([true, true, true]).await;
    second.assert_reaches([false, true, true]).await;

    let name = cluster.name().to_owned();
    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left(&name).await;
    sandbox.docker.remove_image(&image).await.unwrap();
}

/// The task of one client. It begins with a connection to each agent.
struct Caller<'a> {
    cluster: &'a Cluster,
    client: Agent<'a>,
    reach: &'a str,
    container: String,
}

impl<'a> Caller<'a> {
    async fn on(cluster: &'a Cluster, client: Agent<'a>, reach: &'a str) -> Self {
        let mut caller = Self {
            cluster,
            client,
            reach,
            container: String::new(),
        };
        caller.wait_for_new_container().await;
        caller
    }

    /// Checks which agents it reaches now, and after Nomad has restarted it.
    async fn assert_reaches(&mut self, expected: [bool; 3]) {
        let client = self.client.name().clone();
        assert_eq!(
            reached(&self.run(self.reach).await),
            expected,
            "the task of {client}"
        );

        self.run(&format!(": > {CRASH}")).await;
        self.wait_for_new_container().await;
        assert_eq!(
            self.reached_at_start().await,
            expected,
            "the restarted task of {client}"
        );
    }

    async fn run(&self, script: &str) -> String {
        let command = ["/bin/sh", "-c", script].map(str::to_owned);
        let docker = self.cluster.target().docker();
        let running = docker.exec(&self.container, &command).await.unwrap();
        let output: Vec<_> = running.output.map(Result::unwrap).collect().await;
        ExecChunk::text_of(&output)
    }

    async fn reached_at_start(&self) -> Vec<bool> {
        let docker = self.cluster.target().docker();
        let look = || async {
            let log = docker.logs(&self.container, None, false);
            let log = ExecChunk::text_of(&log.map(Result::unwrap).collect::<Vec<_>>().await);
            match log.lines().count() {
                3 => PollOutcome::Done(reached(&log)),
                _ => PollOutcome::NotYet(log),
            }
        };
        eventually(SOON, TICK, "its first connections", look)
            .await
            .unwrap()
    }

    async fn wait_for_new_container(&mut self) {
        let target = self.cluster.target();
        let filter = [(CLIENT, Some(target.container(self.client.name())))];
        let look = || async {
            let mut all = target.docker().containers(&filter).await.unwrap();
            all.retain(|task| task.name.starts_with("caller") && task.id != self.container);
            match all
                .iter()
                .find(|task| task.state == ContainerState::Running)
            {
                Some(task) => PollOutcome::Done(task.id.clone()),
                None => PollOutcome::NotYet(format!("{all:?}")),
            }
        };
        self.container = eventually(SOON, TICK, "a new container", look)
            .await
            .unwrap();
    }

    /// Waits until all containers of its client are in this state.
    async fn wait_for(&self, state: ContainerState) {
        let target = self.cluster.target();
        let filter = [(CLIENT, Some(target.container(self.client.name())))];
        let look = || async {
            let all = target.docker().containers(&filter).await.unwrap();
            if all.iter().all(|task| task.state == state) {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet(format!("{all:?}"))
            }
        };
        eventually(SOON, TICK, "the tasks follow their client", look)
            .await
            .unwrap();
    }
}

fn reached(output: &str) -> Vec<bool> {
    let is_open = |line: &str| match line.split_once(' ') {
        Some((_, "open")) => true,
        Some((_, "silent: packets are lost")) => false,
        _ => panic!("{output}"),
    };
    output.lines().map(is_open).collect()
}
