//! A small cluster of s390x agents, under QEMU unless this machine is s390x.

use rehearse_nomad::spec::Arch;
use serde_json::Value;

use super::Sandbox;
use crate::needs::find;

crate::tests! {
    jobs_and_faults_work_on_another_architecture: [Docker, Emulation],
}

const ARCH: Arch = Arch::S390x;

/// The scenario: a job, writes through all servers, and a network fault. A program of this machine's architecture
/// makes the fault in the network of an emulated agent.
const SCRIPT: &str = r#"
scenario "far" {
  description = "a cut-off leader is replaced, and no acknowledged write is lost"

  needs {
    servers = 3
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    within    = "90s"
  }
  start "leader_watch" {}
  start "writer" {
    rate = 5
  }
  inject "isolate" {
    on = leader
  }
  expect "leader" {
    within = "60s"
  }
  heal "isolate" {}
  expect "voters" {
    within = "120s"
  }
  stop {}
  measure "leaderless_ms" {
    at_most = "60s"
  }
}
"#;

async fn jobs_and_faults_work_on_another_architecture() {
    let mut sandbox = Sandbox::new().await;
    sandbox.environment.agent = Some(find::s390x_agent().unwrap());
    let arch = ARCH.to_string();
    let up = ["up", "far", "--clients", "1", "--arch", &arch];
    sandbox
        .run_ok(&[&up[..], &["--engine", "simulator"]].concat())
        .await;

    let status: Value =
        serde_json::from_str(&sandbox.run_ok(&["status", "far", "--format", "json"]).await)
            .unwrap();
    let agents = status["agents"].as_array().unwrap();
    assert_eq!(agents.len(), 4);
    let emulated = Arch::host() != Some(ARCH);
    for agent in agents {
        assert_eq!(agent["arch"], arch, "{agent}");
        assert_eq!(agent["emulated"], emulated, "{agent}");
    }

    // The program in the container reports its own architecture.
    let agent = "/usr/local/bin/rehearse-agent";
    let tried = sandbox
        .run_ok(&["exec", "far", "client-1", "--", agent, "selftest"])
        .await;
    assert!(tried.starts_with("arch s390x big-endian\n"), "{tried}");
    assert!(tried.ends_with("selftest ok\n"), "{tried}");

    let script = sandbox.folder.path().join("far.scenario.hcl");
    std::fs::write(&script, SCRIPT).unwrap();
    let reports = sandbox.folder.path().join("reports");
    let text = [
        script.to_str().unwrap(),
        "--report",
        reports.to_str().unwrap(),
    ];
    let ran = sandbox
        .run_ok(&[&["run", "--cluster", "far"], &text[..]].concat())
        .await;
    assert!(ran.contains("1 passed"), "{ran}");
    assert_eq!(ran.contains(", EMULATED: timeouts x"), emulated, "{ran}");
    assert!(
        sandbox
            .run_ok(&["logs", "far", "server-1"])
            .await
            .contains("nomad")
    );

    sandbox.run_ok(&["down", "far"]).await;
    sandbox.assert_nothing_left("far").await;
}
