//! The socket of the Task API, which needs a short path.

use super::Sandbox;
use super::needs::find;

crate::tests! {
    a_task_has_the_socket_and_its_directory_is_removed_on_nomad_itself: [Agents, Nomad],
    a_run_that_misses_the_socket_is_inconclusive_on_nomad_itself: [Agents, Namespaces, Nomad, Nightly],
}

/// The task's name is the longest that works in a container.
const JOB: &str = r#"job "api" {
  type = "batch"
  group "g" {
    task "a-name-of-thirty-one-characters" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo $NOMAD_ALLOC_DIR >SEEN; test -S secrets/api.sock && echo found"]
      }
    }
  }
}"#;

/// Returns the exit code and the output of a run that waits for the task to find the socket.
async fn run(sandbox: &Sandbox, within: &str, options: &[&str]) -> (i32, String) {
    let scenario = format!(
        r#"scenario "socket" {{
          description = "a task finds the socket"
          cluster {{
            servers = 1
            clients = 1
          }}
          submit {{ job = "api.nomad.hcl" }}
          expect "task_output" {{
            job      = "api"
            contains = "found"
            within   = "{within}"
          }}
        }}"#
    );
    let folder = sandbox.folder.path();
    let job = JOB.replace("SEEN", &folder.join("seen").display().to_string());
    std::fs::write(folder.join("api.nomad.hcl"), job).unwrap();
    std::fs::write(folder.join("socket.hcl"), scenario).unwrap();

    let nomad = find::nomad().unwrap().display().to_string();
    let mut args = vec!["run", "socket.hcl"];
    args.extend(["--engine=binary", "--nomad-binary", &nomad]);
    args.extend(options);
    let (code, out, err) = sandbox.run(&args).await;
    (code, out + &err)
}

async fn a_task_has_the_socket_and_its_directory_is_removed_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let (code, output) = run(&sandbox, "60s", &[]).await;
    assert_eq!(code, 0, "{output}");

    let seen = std::fs::read_to_string(sandbox.folder.path().join("seen")).unwrap();
    let alloc_dir = std::path::Path::new(seen.trim()).ancestors().nth(2);
    assert!(!alloc_dir.unwrap().exists(), "{seen}");
    sandbox.assert_nothing_left().await;
}

async fn a_run_that_misses_the_socket_is_inconclusive_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let (code, output) = run(&sandbox, "5s", &["--data-size=256MiB"]).await;
    assert_eq!(code, 31, "{output}");
    assert!(output.contains("no socket of the Task API"), "{output}");
}
