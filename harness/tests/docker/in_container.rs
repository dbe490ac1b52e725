//! A process that does not share the daemon's loopback interface, as in a container or with Docker-in-Docker. It runs
//! in a network of its own, and has only the daemon's API. `ci/checks/outside.sh FOLDER --inside` uses real containers.

use std::io::ErrorKind;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use nomad_harness::{ClusterExt as _, TestResult};
use rehearse_cluster::docker::{ContainerState, labels};
use rehearse_nomad::client::Api;
use rehearse_nomad::poll::{PollOutcome, eventually, rest};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream, UnixStream};
use tokio::process::Command;

use super::leftovers::word_after;
use super::no_route::Laptop;
use super::{Sandbox, as_written, companions, needs};

crate::tests! {
    a_test_reaches_agents_and_tasks_through_dockers_api: [Docker, Namespaces],
    commands_use_a_cluster_of_the_host_over_tcp: [Docker, Namespaces, Nightly],
    a_configuration_boots_over_tcp: [Docker, Namespaces, Nightly],
    consul_and_vault_start_beside_nomad_itself: [Docker, Namespaces, Nomad, Consul, Vault, Nightly],
    nothing_is_left_if_a_run_is_killed_with_its_reaper: [Docker, Namespaces, Nightly],
    nothing_is_left_if_the_start_of_nomad_itself_is_killed_with_its_reaper: [Docker, Namespaces, Nomad, Variant],
    nothing_is_left_if_a_container_in_the_hosts_network_is_killed: [Docker, Namespaces, Nightly],
    a_proxy_that_closes_idle_streams_does_not_end_a_run: [Docker, Namespaces, Nightly],
    nothing_is_created_without_the_deputy: [Docker, Namespaces, Nightly],
    a_daemon_that_forbids_the_relay_is_reported_with_a_way_out: [Docker, Namespaces, Nightly],
}

const SOON: Duration = Duration::from_secs(60);
const TICK: Duration = Duration::from_millis(50);
/// After this time without a byte, the daemon's proxy closes the stream of a command.
const IDLE_MAX: Duration = Duration::from_secs(8);

/// A network whose only way out is the daemon's API at a TCP port.
struct RemoteDaemon<'a> {
    sandbox: &'a Sandbox,
    network: Laptop,
    address: String,
    /// The first line of each request.
    requests: Arc<Mutex<Vec<String>>>,
}

impl<'a> RemoteDaemon<'a> {
    /// It rejects the requests whose first line has the text `forbidden`.
    async fn new(sandbox: &'a Sandbox, forbidden: Option<&'static str>) -> Self {
        let network = Laptop::without_ports();
        let listener = network.inside(|| std::net::TcpListener::bind("127.0.0.1:0"));
        let listener = listener.await.unwrap();
        listener.set_nonblocking(true).unwrap();
        let listener = TcpListener::from_std(listener).unwrap();
        let address = format!("tcp://{}", listener.local_addr().unwrap());
        let socket = sandbox.docker.socket().expect("the daemon has a socket");
        let requests = Arc::default();
        let log = Arc::clone(&requests);
        tokio::spawn(async move {
            while let Ok((caller, _)) = listener.accept().await {
                tokio::spawn(forward(caller, socket.clone(), forbidden, Arc::clone(&log)));
            }
        });
        Self {
            sandbox,
            network,
            address,
            requests,
        }
    }

    async fn spawn(&self, mut command: Command) -> tokio::process::Child {
        command
            .env("DOCKER_HOST", &self.address)
            .env("REHEARSE_ENGINE", "simulator")
            .envs(needs::MUST_PASS)
            .current_dir(self.sandbox.folder.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        self.network.inside(move || command.spawn()).await.unwrap()
    }

    /// Runs a command that must end with this exit code, and returns all that it printed.
    async fn expect(&self, code: i32, command: Command) -> String {
        let output = self.spawn(command).await.wait_with_output().await.unwrap();
        let printed = [output.stdout, output.stderr].concat();
        let printed = String::from_utf8_lossy(&printed).into_owned();
        assert_eq!(output.status.code(), Some(code), "{printed}");
        printed
    }

    async fn run(&self, code: i32, line: &str) -> String {
        let mut command = self.sandbox.rehearse();
        command.args(line.split(' '));
        self.expect(code, command).await
    }
}

/// Each request has a connection of its own.
async fn forward(
    caller: TcpStream,
    socket: String,
    forbidden: Option<&str>,
    requests: Arc<Mutex<Vec<String>>>,
) -> std::io::Result<()> {
    caller.set_nodelay(true)?;
    let (mut caller, mut line) = (BufReader::new(caller), String::new());
    caller.read_line(&mut line).await?;
    requests.lock().unwrap().push(line.clone());
    if forbidden.is_some_and(|text| line.contains(text)) {
        let refusal = b"HTTP/1.1 403 Forbidden\r\nContent-Length: 8\r\n\r\nnot here";
        caller.write_all(refusal).await?;
        tokio::io::copy(&mut caller, &mut tokio::io::sink()).await?;
        return Ok(());
    }
    let mut daemon = UnixStream::connect(socket).await?;
    daemon.write_all(line.as_bytes()).await?;
    if line.contains("/exec/") {
        return copy_until_idle(caller, daemon).await;
    }
    tokio::io::copy_bidirectional(&mut caller, &mut daemon).await?;
    Ok(())
}

async fn copy_until_idle(
    mut caller: BufReader<TcpStream>,
    mut daemon: UnixStream,
) -> std::io::Result<()> {
    let (mut request, mut response) = (vec![0; 65536], vec![0; 65536]);
    loop {
        tokio::select! {
            read = caller.read(&mut request) => match read? {
                0 => return Ok(()),
                size => daemon.write_all(&request[..size]).await?,
            },
            read = daemon.read(&mut response) => match read? {
                0 => return Ok(()),
                size => caller.write_all(&response[..size]).await?,
            },
            () = rest(IDLE_MAX) => return Ok(()),
        }
    }
}

async fn until_it_responds(api: &Api) -> TestResult {
    let look = || async {
        match api.leader().await {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    Ok(eventually(SOON, TICK, "a response", look).await?)
}

async fn until_it_refuses(api: &Api) -> TestResult {
    let look = || async {
        match TcpStream::connect(api.addr().trim_start_matches("https://")).await {
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => PollOutcome::Done(()),
            other => PollOutcome::NotYet(format!("{other:?}")),
        }
    };
    Ok(eventually(SOON, TICK, "a closed port", look).await?)
}

async fn a_test_reaches_agents_and_tasks_through_dockers_api() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().servers(1).clients(1);
    let docker = sandbox.docker.clone();
    let test = async move || -> TestResult<String> {
        let cluster = builder.start().await?;
        let job = concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl");
        let url = cluster.deploy(job).await?.url("http").await?;
        let http = reqwest::Client::builder().no_proxy().build()?;
        let answer = http.get(url).send().await?.text().await?;
        assert!(answer.contains("client-1"), "{answer}");

        let client = cluster.agent("client-1").unwrap();
        client.kill().await?;
        until_it_refuses(&client.api()).await?;
        // A restart of the engine ends the relay, too.
        let name = cluster.name().to_owned();
        let relay = format!("rehearse-{name}.relay");
        docker.stop_container(&relay, 0).await?;
        docker.start_container(&relay).await?;
        client.start().await?;
        until_it_responds(&client.api()).await?;
        cluster.tear_down().await?;
        Ok(name)
    };
    let name = Laptop::without_ports().test(test).await;
    sandbox.assert_nothing_left(&name).await;
}

async fn commands_use_a_cluster_of_the_host_over_tcp() {
    let sandbox = Sandbox::new().await;
    sandbox.run_ok(&["up", "far", "--engine=simulator"]).await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let scenarios = "run leader-failover leader-isolated job-rollout --cluster far";
    let printed = daemon.run(0, scenarios).await;
    assert!(printed.contains("3 passed"), "{printed}");

    let printed = daemon.run(10, "env far").await;
    assert!(printed.contains("hint: rehearse proxy far"), "{printed}");
    let mut proxy = sandbox.rehearse();
    let ask = "curl -sf --noproxy '*' $NOMAD_ADDR/v1/status/leader";
    proxy.args(["proxy", "far", "--", "sh", "-c", ask]);
    let printed = daemon.expect(0, proxy).await;
    assert!(printed.contains(":4647"), "{printed}");
    daemon.run(0, "down far").await;
    sandbox.assert_nothing_left("far").await;
}

async fn a_configuration_boots_over_tcp() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let configuration = as_written::configuration(&[]);
    let up = format!("up far-boot --from {}", configuration.path().display());
    let printed = daemon.run(0, &up).await;
    assert!(printed.contains("rehearse proxy far-boot"), "{printed}");
    let status = daemon.run(0, "status far-boot --json").await;
    assert!(status.contains(":4647"), "{status}");
    daemon.run(0, "down far-boot").await;
    sandbox.assert_nothing_left("far-boot").await;
}

async fn consul_and_vault_start_beside_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let up = companions::with_both(&sandbox, "up far-both --servers=1 --clients=1");
    daemon.expect(0, up).await;
    daemon.run(0, "stop far-both").await;
    daemon.run(0, "start far-both").await;
    let status = daemon.run(0, "status far-both").await;
    assert!(status.contains("unsealed"), "{status}");
    assert!(!status.contains("no response"), "{status}");
    daemon.run(0, "down far-both").await;
    sandbox.assert_nothing_left("far-both").await;
}

/// Returns a `rehearse` with which all its processes end, as in a container.
fn as_first_process(sandbox: &Sandbox, line: &str) -> Command {
    let mut command = Command::new("unshare");
    command.args(["--pid", "--mount-proc", "--kill-child"]);
    command
        .arg(env!("CARGO_BIN_EXE_rehearse"))
        .args(line.split(' '));
    command.env("XDG_STATE_HOME", sandbox.folder.path());
    command.env("REHEARSE_PULL", "never").kill_on_drop(true);
    command.env_remove("REHEARSE_NOMAD_BINARY");
    command.current_dir(sandbox.folder.path());
    command
}

async fn kill_and_expect_nothing_left(
    sandbox: &Sandbox,
    mut child: tokio::process::Child,
    cluster: &str,
) {
    child.kill().await.unwrap();

    let folder = sandbox.environment.state_root.join(cluster);
    std::fs::remove_dir_all(folder).expect("the reaper was killed, too");
    let look = || async {
        match sandbox.left_of(cluster).await {
            left if left.is_empty() => PollOutcome::Done(()),
            left => PollOutcome::NotYet(left.join(", ")),
        }
    };
    let waited = eventually(SOON, 10 * TICK, "nothing is left", look).await;
    sandbox.run(&["down", cluster]).await;
    waited.unwrap();
}

/// Returns the name of the sandbox's cluster, as soon as a container with this role runs.
async fn cluster_with(sandbox: &Sandbox, role: &str) -> String {
    let look = || async {
        let filter = [(labels::ROLE, Some(role))];
        let all = sandbox.docker.containers(&filter).await.unwrap();
        let own = all.iter().find(|container| {
            let folder = std::path::Path::new(&container.labels[labels::FOLDER]);
            folder.starts_with(sandbox.folder.path()) && container.state == ContainerState::Running
        });
        match own {
            Some(container) => PollOutcome::Done(container.labels[labels::CLUSTER].clone()),
            None => PollOutcome::NotYet("none runs".to_owned()),
        }
    };
    eventually(2 * SOON, TICK, role, look).await.unwrap()
}

async fn nothing_is_left_if_a_run_is_killed_with_its_reaper() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let run = as_first_process(&sandbox, "run leader-failover --job-network=closed");
    let mut child = daemon.spawn(run).await;
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let cluster = word_after(" on cluster `", &mut lines).await;
    kill_and_expect_nothing_left(&sandbox, child, &cluster).await;
}

async fn nothing_is_left_if_the_start_of_nomad_itself_is_killed_with_its_reaper() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let line = "run leader-failover --job-network=closed --engine=binary --nomad-binary";
    let mut run = as_first_process(&sandbox, line);
    run.arg(needs::find::nomad().unwrap());
    let child = daemon.spawn(run).await;
    let cluster = cluster_with(&sandbox, labels::RELAY).await;
    kill_and_expect_nothing_left(&sandbox, child, &cluster).await;

    let requests = daemon.requests.lock().unwrap().clone();
    let own_container = format!("name=rehearse-{cluster}");
    let changes = requests.iter().filter(|line| line.starts_with("POST"));
    let mut order = changes.filter(|line| {
        [
            &own_container,
            "/networks/create",
            "/volumes/create",
            "/exec/",
        ]
        .iter()
        .any(|text| line.contains(text))
    });
    for expected in [".deputy", "/exec/", "/networks/create"] {
        assert!(order.next().unwrap().contains(expected), "{requests:#?}");
    }
}

async fn nothing_is_left_if_a_container_in_the_hosts_network_is_killed() {
    let sandbox = Sandbox::new().await;
    let line = "run leader-failover --job-network=open --engine=simulator --target=docker";
    let child = as_first_process(&sandbox, line).spawn().unwrap();
    let cluster = cluster_with(&sandbox, "server").await;
    kill_and_expect_nothing_left(&sandbox, child, &cluster).await;
}

async fn a_proxy_that_closes_idle_streams_does_not_end_a_run() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, None).await;
    let lasting = 2 * IDLE_MAX.as_secs();
    let scenario = format!(
        "scenario \"idle\" {{\ndescription = \"a\"\nneeds {{\nservers = 1\nclients = 1\n}}\nhold {{ lasting = \"{lasting}s\" }}\n}}\n"
    );
    std::fs::write(sandbox.folder.path().join("idle.scenario.hcl"), scenario).unwrap();
    let printed = daemon
        .run(
            0,
            "run idle.scenario.hcl --servers=1 --clients=1 --job-network=closed",
        )
        .await;
    assert!(printed.contains("passed"), "{printed}");
}

async fn nothing_is_created_without_the_deputy() {
    let sandbox = Sandbox::new().await;
    let daemon = RemoteDaemon::new(&sandbox, Some("/exec")).await;
    let printed = daemon
        .run(10, "run leader-failover --job-network=closed")
        .await;
    for text in [
        "if this process is killed",
        "not here",
        "REHEARSE_DOCKER_SOCKET",
    ] {
        assert!(printed.contains(text), "{printed}");
    }

    let requests = daemon.requests.lock().unwrap().clone();
    assert!(
        !requests
            .iter()
            .any(|line| line.contains("/networks/create")),
        "{requests:#?}"
    );
    let name = requests
        .iter()
        .find_map(|line| line.split_once("name=rehearse-")?.1.split_once(".deputy"));
    sandbox.assert_nothing_left(name.unwrap().0).await;
}

async fn a_daemon_that_forbids_the_relay_is_reported_with_a_way_out() {
    let sandbox = Sandbox::new().await;
    for forbidden in ["/exec", "far-closed.relay"] {
        let daemon = RemoteDaemon::new(&sandbox, Some(forbidden)).await;
        let up = "up far-closed --servers=1 --clients=1";
        let printed = daemon.run(10, up).await;
        for text in ["another 127.0.0.1", "not here", "hint: --target process"] {
            assert!(printed.contains(text), "{forbidden}: {printed}");
        }
        sandbox.assert_nothing_left("far-closed").await;
    }
}
