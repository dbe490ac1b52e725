//! What a test does with its jobs: mocks, output, volumes, and the cause of lost requests.

use std::path::PathBuf;
use std::time::Duration;

use axum::Router;
use nomad_harness::StartError;
use nomad_harness::prelude::*;
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _};
use tokio::net::TcpListener;

use super::Sandbox;
use super::needs::find;

crate::tests! {
    tasks_in_a_closed_network_get_a_mock_and_files: [Docker, Variant],
    tasks_get_a_mock_files_and_a_host_volume_on_nomad_itself: [Docker, Nomad, Variant],
    tasks_of_processes_reach_a_mock: [Agents],
    tasks_of_processes_with_own_networks_reach_a_mock: [Agents, Namespaces],
    a_lost_request_has_its_cause_and_line: [Docker],
    up_gives_clients_a_volume_and_files_without_a_job: [Docker],
}

/// Prints the mock's answer, and the files.
const CALLER: &str = r#"
variable "host" {}
variable "port" {}
job "caller" {
  datacenters = ["dc1"]
  group "g" {
    update { min_healthy_time = "1s" }
    VOLUME
    task "t" {
      driver = "DRIVER"
      MOUNT
      config {
        PROGRAM
        args = ["-c", <<-EOF
          exec 3<>/dev/tcp/${var.host}/${var.port}
          printf 'GET / HTTP/1.0\r\n\r\n' >&3
          while read -r line || [ -n "$line" ]; do echo "$line"; done <&3
          for file in /srv/docs/page /data/page; do [ -e $file ] && echo "$file: $(<$file)"; done
          while sleep 0.1; do :; done
        EOF
        ]
      }
    }
  }
}"#;

const WEB: &str = r#"job "web" {
  datacenters = ["dc1"]
  group "g" {
    count = 2
    update { min_healthy_time = "1s" }
    network {
      port "http" {}
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", var.version]
      }
    }
  }
}
variable "version" { default = "1" }"#;

fn write(sandbox: &Sandbox, name: &str, text: &str) -> PathBuf {
    let path = sandbox.folder.path().join(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(&path, text).unwrap();
    path
}

fn docs(sandbox: &Sandbox) -> PathBuf {
    write(sandbox, "docs/page", "hello");
    sandbox.folder.path().join("docs")
}

fn raw_caller(sandbox: &Sandbox) -> Job {
    let text = CALLER
        .replace("VOLUME", "")
        .replace("MOUNT", "")
        .replace("DRIVER", "raw_exec")
        .replace("PROGRAM", r#"command = "/bin/bash""#);
    Job::file(write(sandbox, "raw.hcl", &text))
}

fn container_caller(sandbox: &Sandbox) -> Job {
    let text = CALLER
        .replace("caller", "container")
        .replace(
            "VOLUME",
            "volume \"data\" {\ntype = \"host\"\nsource = \"data\"\n}",
        )
        .replace(
            "MOUNT",
            "volume_mount {\nvolume = \"data\"\ndestination = \"/data\"\n}",
        )
        .replace("DRIVER", "docker")
        .replace("PROGRAM", r#"image = "example.test/caller:1""#);
    Job::file(write(sandbox, "container.hcl", &text)).program("t", "/bin/bash")
}

async fn call_mock(cluster: &Cluster, caller: Job) -> Deployment {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let mock = Router::new().fallback(async || "the mock answers");
    tokio::spawn(axum::serve(listener, mock).into_future());

    let address = cluster.expose_host_port(port).await.unwrap();
    assert_eq!(cluster.expose_host_port(port).await.unwrap(), address);
    let job = caller.var("host", address.ip()).var("port", address.port());
    let caller = cluster.deploy(job).await.unwrap();
    caller
        .wait_for_output("t", "the mock answers")
        .await
        .unwrap();
    caller
}

async fn tasks_in_a_closed_network_get_a_mock_and_files() {
    let sandbox = Sandbox::new().await;
    get_a_mock_and_files(&sandbox, sandbox.builder()).await;
}

async fn tasks_get_a_mock_files_and_a_host_volume_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().engine_request(find::nomad_engine());
    let (cluster, container) = get_a_mock_and_files(&sandbox, builder).await;
    // The client has it, so nothing replaces it.
    let changes = container.changes().concat();
    assert!(!changes.contains("volume"), "{changes}");

    // Nomad does not start without the volume's folder.
    let client = cluster.agent("client-2").unwrap();
    cluster.inject(Fault::Wipe, &client).await.unwrap();
    cluster.heal().await.unwrap();
}

async fn get_a_mock_and_files(sandbox: &Sandbox, builder: ClusterBuilder) -> (Cluster, Deployment) {
    let cluster = builder
        .servers(1)
        .clients(2)
        .closed_network(&[])
        .host_volume("data", &["client-2"])
        .client_files("data", docs(sandbox))
        .client_files("/srv/docs", docs(sandbox))
        .start()
        .await
        .unwrap();
    let (raw, container) = tokio::join!(
        call_mock(&cluster, raw_caller(sandbox)),
        call_mock(&cluster, container_caller(sandbox))
    );
    raw.wait_for_output("t", "/srv/docs/page: hello")
        .await
        .unwrap();
    container
        .wait_for_output("t", "/data/page: hello")
        .await
        .unwrap();
    let instance = container.instances().await.unwrap().remove(0);
    assert_eq!(instance.client().name().as_str(), "client-2");

    let impatient = raw.with_timeout(Duration::from_secs(1));
    for (task, expected) in [("t", "the mock answers"), ("tt", "has no task `tt`")] {
        let error = impatient
            .wait_for_output(task, "goodbye")
            .await
            .unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
    (cluster, container)
}

async fn tasks_of_processes_reach_a_mock() {
    let sandbox = Sandbox::without_docker().await;
    let builder = sandbox.builder().servers(1).clients(1);
    let cluster = builder.clone().shared().await.unwrap();
    call_mock(&cluster, raw_caller(&sandbox)).await;

    let second = builder.shared().await;
    assert!(matches!(second, Err(StartError::SharedTwice)), "{second:?}");
    cluster.tear_down().await.unwrap();
}

async fn tasks_of_processes_with_own_networks_reach_a_mock() {
    let sandbox = Sandbox::without_docker().await;
    let builder = sandbox.builder().servers(1).clients(1).all_faults();
    let cluster = builder.start().await.unwrap();
    assert!(!cluster.inner().record().subnet.gateway().is_loopback());
    call_mock(&cluster, raw_caller(&sandbox)).await;
}

async fn a_lost_request_has_its_cause_and_line() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox.builder().servers(1).clients(1);
    let cluster = builder.start().await.unwrap();
    let job = Job::file(write(&sandbox, "web.hcl", WEB));
    let web = cluster.deploy(&job).await.unwrap();

    let traffic = web.traffic("http", "/health").await.unwrap();
    web.roll_out(job.var("version", 2)).await.unwrap();
    let report = traffic.stop().await.unwrap();
    let (cause, below) = report.cause().unwrap().split_once('\n').unwrap();
    assert!(cause.contains("add `shutdown_delay"), "{cause}");
    assert!(below.contains(r#"web.hcl:3 | group "g" {"#), "{below}");

    let traffic = web.traffic("http", "/health").await.unwrap();
    let client = cluster.agent("client-1").unwrap();
    client.restart().await.unwrap();
    let report = traffic.stop().await.unwrap();
    let cause = report.cause().unwrap();
    assert!(cause.contains("`client-1` was lost"), "{cause}");
    web.settled().await.unwrap();
}

async fn up_gives_clients_a_volume_and_files_without_a_job() {
    let sandbox = Sandbox::new().await;
    let files = format!("--client-files=data={}", docs(&sandbox).display());
    let up = [
        "up",
        "--engine=simulator",
        "--servers=1",
        "--clients=1",
        &files,
    ];
    let wrong = [&up[..], &["--host-volume=data=client-2"]].concat();
    let (code, _, error) = sandbox.run(&wrong).await;
    assert_eq!(code, 2, "{error}");
    assert!(error.contains("there is no client `client-2`"), "{error}");

    sandbox
        .run_ok(&[&up[..], &["--host-volume=data=client-1"]].concat())
        .await;
    let page = "/opt/nomad/data/volumes/data/page";
    let (_, text, error) = sandbox.run(&["exec", "client-1", "--", "cat", page]).await;
    sandbox.run_ok(&["down"]).await;
    assert_eq!(text, "hello", "{error}");
}
