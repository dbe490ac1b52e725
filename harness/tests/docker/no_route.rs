//! A machine without a route to containers, as with Docker Desktop. The command runs in a network that has only a
//! loopback interface, to which the test forwards the published ports. `in_container.rs` forwards none.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use nomad_harness::{ClusterExt as _, TestResult};
use rehearse_nomad::poll::rest;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};

use super::Sandbox;

crate::tests! {
    scenarios_reach_tasks_through_the_relay: [Docker, Namespaces, Nightly],
    the_users_check_reaches_tasks_of_nomad_itself_through_the_relay: [Docker, Namespaces, Nomad, Variant],
    a_test_reaches_its_job_through_the_relay: [Docker, Namespaces],
    a_relay_that_is_gone_is_not_blamed_on_the_job: [Docker, Namespaces, Nightly],
}

/// A thread in a network of its own. Its sockets and its child processes are in that network.
#[derive(Clone)]
pub struct Laptop(mpsc::Sender<Box<dyn FnOnce() + Send>>);

impl Laptop {
    pub fn without_ports() -> Self {
        let (sender, work) = mpsc::channel::<Box<dyn FnOnce() + Send>>();
        let runtime = tokio::runtime::Handle::current();
        std::thread::spawn(move || {
            let _entered = runtime.enter();
            #[cfg(target_os = "linux")]
            nix::sched::unshare(nix::sched::CloneFlags::CLONE_NEWNET).unwrap();
            let up = std::process::Command::new("ip")
                .args(["link", "set", "lo", "up"])
                .status();
            assert!(up.expect("`ip` is installed").success());
            work.into_iter().for_each(|work| work());
        });
        Self(sender)
    }

    /// Also forwards the ports of the sandbox's clusters, as long as the test runs.
    fn new(sandbox: &Sandbox) -> Self {
        let laptop = Self::without_ports();
        tokio::spawn(
            laptop
                .clone()
                .forward_ports(sandbox.environment.state_root.clone()),
        );
        laptop
    }

    pub async fn inside<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let (sender, result) = tokio::sync::oneshot::channel();
        self.0.send(Box::new(|| drop(sender.send(work())))).unwrap();
        result.await.unwrap()
    }

    /// Runs a test of the library in a runtime of its own. New threads are in the same network.
    pub async fn test<T: Send + 'static>(
        &self,
        test: impl AsyncFnOnce() -> TestResult<T> + Send + 'static,
    ) -> T {
        let start = || std::thread::spawn(|| tokio::runtime::Runtime::new()?.block_on(test()));
        let thread = self.inside(start).await;
        let outcome = tokio::task::spawn_blocking(|| thread.join().unwrap()).await;
        outcome.unwrap().unwrap()
    }

    async fn forward_ports(self, state: PathBuf) {
        let mut forwarded = BTreeSet::new();
        loop {
            for port in published_ports(&state) {
                if forwarded.contains(&port) {
                    continue;
                }
                // This fails while the command itself tests whether the port is free.
                let bind = move || std::net::TcpListener::bind(("127.0.0.1", port));
                if let Ok(listener) = self.inside(bind).await {
                    forwarded.insert(port);
                    listener.set_nonblocking(true).unwrap();
                    tokio::spawn(forward(TcpListener::from_std(listener).unwrap(), port));
                }
            }
            rest(Duration::from_millis(20)).await;
        }
    }

    /// Runs the command, and returns its exit code and all that it printed.
    async fn run(&self, sandbox: &Sandbox, line: &str) -> (Option<i32>, String) {
        let mut command = sandbox.rehearse();
        command
            .args(line.split(' '))
            .current_dir(sandbox.folder.path());
        command.env("REHEARSE_ENGINE", "simulator");
        // This starts the process at once.
        let output = self.inside(move || command.output()).await.await.unwrap();
        let printed = [output.stdout, output.stderr].concat();
        (
            output.status.code(),
            String::from_utf8_lossy(&printed).into_owned(),
        )
    }
}

fn published_ports(state: &Path) -> Vec<u16> {
    let mut ports = Vec::new();
    for folder in std::fs::read_dir(state).into_iter().flatten().flatten() {
        let read = |name: &str| -> Value {
            let text = std::fs::read(folder.path().join(name)).unwrap_or_default();
            serde_json::from_slice(&text).unwrap_or_default()
        };
        let cluster = read("cluster.json");
        let agents = cluster["agents"].as_array().into_iter().flatten();
        ports.extend(agents.map(|agent| agent["api_port"].clone()));
        ports.push(read("relay.json")["port"].clone());
    }
    ports
        .into_iter()
        .filter_map(|port| serde_json::from_value(port).ok())
        .collect()
}

async fn forward(listener: TcpListener, port: u16) {
    while let Ok((mut inside, _)) = listener.accept().await {
        tokio::spawn(async move {
            let mut outside = TcpStream::connect(("127.0.0.1", port)).await?;
            inside.set_nodelay(true).and(outside.set_nodelay(true))?;
            tokio::io::copy_bidirectional(&mut inside, &mut outside).await
        });
    }
}

async fn scenarios_reach_tasks_through_the_relay() {
    let sandbox = Sandbox::new().await;
    let laptop = Laptop::new(&sandbox);
    let (code, printed) = laptop
        .run(&sandbox, "run leader-failover job-rollout leader-isolated")
        .await;
    assert_eq!(code, Some(0), "{printed}");
    assert!(printed.contains("3 passed"), "{printed}");
}

async fn the_users_check_reaches_tasks_of_nomad_itself_through_the_relay() {
    let sandbox = Sandbox::new().await;
    let folder = sandbox.folder.path();
    std::fs::write(
        folder.join("job"),
        include_str!("../../../jobs/whoami.nomad.hcl"),
    )
    .unwrap();
    std::fs::write(
        folder.join("check"),
        "curl -sf --noproxy '*' $REHEARSE_SERVICE_HTTP",
    )
    .unwrap();
    std::os::unix::fs::symlink(super::needs::find::nomad().unwrap(), folder.join("nomad")).unwrap();
    let line = "run job-rollout --engine binary --nomad-binary ./nomad --job job --check sh<check --verbose";
    let (code, printed) = Laptop::new(&sandbox).run(&sandbox, line).await;
    assert_eq!(code, Some(0), "{printed}");
    assert!(
        printed.contains("passed (after): {\"version\""),
        "{printed}"
    );
}

async fn a_relay_that_is_gone_is_not_blamed_on_the_job() {
    let sandbox = Sandbox::new().await;
    let laptop = Laptop::new(&sandbox);
    let (code, printed) = laptop.run(&sandbox, "up no-route").await;
    assert_eq!(code, Some(0), "{printed}");
    let (code, printed) = laptop.run(&sandbox, "env no-route").await;
    assert_eq!(code, Some(0), "published ports are used: {printed}");
    sandbox
        .docker
        .remove_container("rehearse-no-route.relay")
        .await
        .unwrap();
    let (code, printed) = laptop
        .run(&sandbox, "run job-rollout --cluster no-route")
        .await;
    assert_eq!(code, Some(31), "{printed}");
    assert!(printed.contains("the cluster's relay failed"), "{printed}");
    sandbox.run_ok(&["down", "no-route"]).await;
    sandbox.assert_nothing_left("no-route").await;
}

async fn a_test_reaches_its_job_through_the_relay() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().servers(1).clients(1);
    let test = async move || -> TestResult<String> {
        let cluster = builder.start().await?;
        let job = concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl");
        let url = cluster.deploy(job).await?.url("http").await?;
        let client = reqwest::Client::builder().no_proxy().build()?;
        Ok(client.get(url).send().await?.text().await?)
    };
    let answer = Laptop::new(&sandbox).test(test).await;
    assert!(answer.contains("client-1"), "{answer}");
}
