//! Damaged clusters: after a killed run, and after parts were removed without `rehearse`.

use std::process::Stdio;

use rehearse_cluster::docker::labels;
use tokio::io::AsyncBufReadExt as _;

use super::Sandbox;

crate::tests! {
    faults_of_a_killed_run_are_reported_and_undone: [Docker],
    every_command_reports_missing_parts_of_a_cluster: [Agents],
    the_next_command_completes_an_interrupted_down: [Docker, Variant],
    text_from_a_cluster_is_escaped: [Docker, Variant],
}

/// Starts a small cluster.
async fn up(sandbox: &Sandbox, name: &str) {
    let size = ["--servers", "1", "--clients", "1"];
    let args = [&["up", name, "--engine", "simulator"], &size[..]].concat();
    sandbox.run_ok(&args).await;
}

const CUT: &str = r#"scenario "cut" {
  description = "a client is cut off for long"
  needs {
    servers = 1
    clients = 1
  }
  submit {
    job = builtin.whoami
  }
  inject "isolate" {
    on = "client-1"
  }
  hold {
    lasting = "5m"
  }
}
"#;

/// Starts a scenario, and returns its process when it has made its fault.
async fn cut(sandbox: &Sandbox, name: &str) -> tokio::process::Child {
    let file = sandbox.folder.path().join("cut.scenario.hcl");
    std::fs::write(&file, CUT).unwrap();
    let mut command = sandbox.rehearse();
    command
        .arg("run")
        .arg(&file)
        .args(["--cluster", name, "--report"]);
    command.arg(sandbox.folder.path().join("reports"));
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut run = command.spawn().unwrap();
    let mut lines = tokio::io::BufReader::new(run.stderr.take().unwrap()).lines();
    loop {
        let line = lines.next_line().await.unwrap().expect("it goes on");
        if line.contains("injected: isolate") {
            return run;
        }
    }
}

async fn faults_of_a_killed_run_are_reported_and_undone() {
    let sandbox = Sandbox::new().await;
    up(&sandbox, "hurt").await;
    let left = "left this on cluster `hurt`: `isolate` on `client-1`, the job `whoami`";
    for undo in [["heal", "hurt"], ["start", "hurt"]] {
        let mut run = cut(&sandbox, "hurt").await;
        // While the run is alive, its fault is neither undone nor reported.
        let (code, _, err) = sandbox.run(&undo).await;
        assert!(
            code == 2 && err.contains("in use by another process"),
            "{err}"
        );
        let (_, _, err) = sandbox.run(&["ls"]).await;
        assert!(!err.contains("left this on"), "{err}");
        run.kill().await.unwrap();
        for looks in [&["ls"][..], &["status", "hurt"]] {
            let (code, _, err) = sandbox.run(looks).await;
            assert_eq!(code, 0, "{err}");
            assert!(err.contains(left), "{looks:?}: {err}");
            assert!(err.contains("hint: rehearse heal hurt"), "{looks:?}: {err}");
        }
        sandbox.run_ok(&undo).await;
        let (_, out, err) = sandbox.run(&["job", "status", "--cluster", "hurt"]).await;
        assert!(out.contains("no jobs"), "{undo:?}: {out}{err}");
        assert!(!err.contains("left this on"), "{err}");
    }
    sandbox.run_ok(&["down", "hurt"]).await;
    sandbox.assert_nothing_left("hurt").await;
}

/// Checks that every command that needs a complete cluster reports the missing part, and that `down` works.
async fn assert_reported(sandbox: &Sandbox, name: &str, missing: &str) {
    let hint = format!("rehearse down {name} && rehearse up {name}");
    let listed = sandbox.run_ok(&["ls"]).await;
    assert!(listed.contains(&format!("broken: {missing}")), "{listed}");
    let on = ["run", "leader-failover", "--cluster", name];
    let up = ["up", name, "--engine", "simulator"];
    for args in [&["status", name][..], &["start", name], &up, &on] {
        let reports = sandbox.folder.path().join("reports");
        let mut command = sandbox.rehearse();
        command.args(args).env("REHEARSE_REPORT", reports);
        let output = sandbox.output(command).await;
        let err = String::from_utf8_lossy(&output.stderr);
        // `status` fails only if there is nothing left to show.
        let shows = args[0] == "status" && !missing.starts_with("its keys");
        let code = if shows { 0 } else { 10 };
        assert_eq!(output.status.code(), Some(code), "{args:?}: {err}");
        assert!(
            err.contains(&format!("broken: {missing}")),
            "{args:?}: {err}"
        );
        assert!(err.contains(&hint), "{args:?}: {err}");
    }
    sandbox.run_ok(&["down", name]).await;
    sandbox.assert_nothing_left(name).await;
}

async fn every_command_reports_missing_parts_of_a_cluster() {
    let sandbox = Sandbox::without_docker().await;
    let filter = [(labels::CLUSTER, Some("part"))];
    up(&sandbox, "part").await;
    let containers = sandbox.docker.containers(&filter).await.unwrap();
    let client = containers
        .iter()
        .find(|container| container.name.ends_with("client-1"));
    sandbox
        .docker
        .remove_container(&client.unwrap().id)
        .await
        .unwrap();
    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl");
    let mut run = sandbox.rehearse();
    run.args(["job", "run", job, "--cluster", "part", "--timeout", "3s"]);
    let output = sandbox.output(run).await;
    let err = String::from_utf8_lossy(&output.stderr);
    assert!(err.contains("broken: `client-1` is gone"), "{err}");
    assert_reported(&sandbox, "part", "`client-1` is gone").await;

    up(&sandbox, "part").await;
    for one in sandbox.docker.containers(&filter).await.unwrap() {
        sandbox.docker.remove_container(&one.id).await.unwrap();
    }
    let networks = sandbox.docker.networks().await.unwrap();
    let ours = networks
        .iter()
        .find(|network| network.name == "rehearse-part");
    sandbox
        .docker
        .remove_network(&ours.unwrap().id)
        .await
        .unwrap();
    let missing = "all its containers and its network are gone";
    assert_reported(&sandbox, "part", missing).await;

    up(&sandbox, "part").await;
    std::fs::remove_dir_all(sandbox.environment.state_root.join("part")).unwrap();
    assert_reported(&sandbox, "part", "its keys (in `").await;
}

async fn the_next_command_completes_an_interrupted_down() {
    let sandbox = Sandbox::new().await;
    for next in [&["ls"][..], &["status", "cut"], &["sweep"]] {
        up(&sandbox, "cut").await;
        let mut down = sandbox.rehearse();
        down.args(["down", "cut"]).stderr(Stdio::piped());
        let mut down = down.stdout(Stdio::null()).spawn().unwrap();
        let mut lines = tokio::io::BufReader::new(down.stderr.take().unwrap()).lines();
        let begun = lines.next_line().await.unwrap().unwrap_or_default();
        assert!(begun.contains("removing cluster"), "{begun}");
        down.kill().await.unwrap();
        let (_, out, err) = sandbox.run(next).await;
        assert!(!out.contains("cut  "), "{out}{err}");
        sandbox.assert_nothing_left("cut").await;
    }
}

/// A text that could do harm in a terminal or a CI log.
const HOSTILE: &str =
    r#""x\n::error file=a::FORGED\r\nerror: FORGED\u001b]0;title\u0007##[error]FORGED""#;

async fn text_from_a_cluster_is_escaped() {
    let sandbox = Sandbox::new().await;
    up(&sandbox, "text").await;
    let file = sandbox.folder.path().join("hostile.nomad.hcl");
    let group = format!(
        "group {HOSTILE} {{\n    restart {{\n      attempts = 0\n      mode = \"fail\"\n    }}\n    task \"t\" {{\n      \
         driver = \"raw_exec\"\n      config {{\n        command = {HOSTILE}\n      }}\n    }}\n  }}"
    );
    let job = format!("job \"=j::error::FORGED\" {{\n  datacenters = [\"dc1\"]\n  {group}\n}}\n");
    std::fs::write(&file, job).unwrap();
    let id = "=j::error::FORGED";
    let commands: [&[&str]; 5] = [
        &["job", "run", file.to_str().unwrap(), "--timeout", "5s"],
        &["job", "status", id],
        &["job", "logs", id],
        &["status"],
        // An error message of the cluster.
        &["job", "status", "x\nerror: FORGED"],
    ];
    for args in commands {
        // The output of tasks is unchanged for other programs, and escaped in a CI log.
        let mut command = sandbox.rehearse();
        command.args(args).env("CI", "true");
        let output = sandbox.output(command).await;
        let shown = [output.stdout, output.stderr].concat();
        let both = String::from_utf8_lossy(&shown);
        assert!(both.contains("FORGED"), "{args:?} checks nothing: {both}");
        for line in both.lines() {
            let begin = line.trim_start();
            let forged = begin.starts_with("::") || begin.starts_with("error: FORGED");
            assert!(!forged && !line.contains("##["), "{args:?}: {line:?}");
            assert!(!line.contains(char::is_control), "{args:?}: {line:?}");
        }
    }
    sandbox.run_ok(&["down", "text"]).await;
}
