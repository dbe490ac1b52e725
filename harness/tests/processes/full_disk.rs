//! A machine whose disk is nearly full.

use tokio::process::Command;

use super::Sandbox;
use super::needs::find;

crate::tests! {
    a_client_of_nomad_itself_keeps_the_output_of_a_finished_task: [Agents, Namespaces, Nomad],
}

const JOB: &str = r#"job "once" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/echo"
        args    = ["done"]
      }
    }
  }
}"#;

const SCENARIO: &str = r#"scenario "output" {
  description = "the output of a task outlives it"
  cluster {
    servers = 1
    clients = 1
  }
  submit { job = "once.nomad.hcl" }
  expect "completed" {
    job         = "once"
    allocations = 1
  }
  expect "task_output" {
    job        = "once"
    contains   = "done"
    throughout = "1s"
  }
}"#;

/// Runs a command for which `/var/tmp`, where clients keep their allocations, is 94 % full.
const FILL_DISK: &str =
    r#"mount -t tmpfs -o size=16m tmpfs /var/tmp && fallocate -l 15m /var/tmp/full && exec "$@""#;

async fn a_client_of_nomad_itself_keeps_the_output_of_a_finished_task() {
    let sandbox = Sandbox::new();
    let folder = sandbox.folder.path();
    std::fs::write(folder.join("once.nomad.hcl"), JOB).unwrap();
    std::fs::write(folder.join("output.hcl"), SCENARIO).unwrap();

    let mut command = Command::new("unshare");
    command
        .args(["--mount", "sh", "-c", FILL_DISK, "sh"])
        .arg(env!("CARGO_BIN_EXE_rehearse"))
        .args(["run", "output.hcl", "--engine=binary", "--nomad-binary"])
        .arg(find::nomad().unwrap());
    let mut command = sandbox.confined(command);
    command.envs(super::needs::MUST_PASS);
    let (code, out, err) = sandbox.texts(command).await;

    assert_eq!(code, 0, "{out}\n{err}");
    sandbox.assert_nothing_left().await;
}
