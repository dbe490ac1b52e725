//! `job run`, `deploy` and `dispatch` succeed only if the allocations work.

use std::path::PathBuf;
use std::time::Duration;

use nomad_harness::{Cluster, ClusterBuilder, ClusterExt as _, FailureKind, Job};
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_nomad::poll::{PollOutcome, eventually};

use super::needs::find;
use super::{SOON, Sandbox, TICK};

crate::tests! {
    a_job_without_a_deployment_must_pass_its_checks: [Agents],
    a_job_without_a_deployment_must_pass_its_checks_on_nomad_itself: [Agents, Namespaces, Nomad, Nightly],
    job_run_prints_no_value_of_a_variable: [Agents],
    a_task_may_crash_until_a_job_beside_it_has_done_its_work: [Agents, Variant],
    deploy_reports_a_crashing_task_in_its_own_words_before_nomad_gives_up: [Agents, Long],
    a_task_that_nomad_has_killed_is_no_success: [Agents],
    a_task_that_nomad_has_killed_is_no_success_on_nomad_itself: [Agents, Namespaces, Nomad, Nightly],
}

const CHECKED: &str = r#"
variable "path" {}
job "TYPE" {
  datacenters = ["dc1"]
  type        = "TYPE"
  group "g" {
    update { max_parallel = 0 }
    network {
      port "http" {}
    }
    service {
      name     = "TYPE"
      provider = "nomad"
      port     = "http"
      check {
        name     = "is-ready"
        type     = "http"
        path     = var.path
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
    }
  }
}"#;

/// The task exits with 0 when it is killed, so only its events tell that it has not finished.
const ENDLESS: &str = r#"
job "NAME" {
  datacenters = ["dc1"]
  type        = "batch"
  PARAMETERIZED
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "trap 'exit 0' INT TERM; while sleep 0.1; do :; done"]
      }
    }
  }
}"#;

const TALKATIVE: &str = r#"
variable "word" {}
job "NAME" {
  datacenters = ["dc1"]
  type        = "batch"
  group "g" {
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo login refused: ${var.word} >&2; exit 1"]
      }
    }
  }
}"#;

/// Nomad would restart it for an hour.
const CRASHING: &str = r#"
job "api" {
  group "g" {
    restart {
      attempts = 3600
      interval = "2h"
      delay    = "1s"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo '`--timeout` must be positive' >&2; exit 2"]
      }
    }
  }
}"#;

async fn deploy_reports_a_crashing_task_in_its_own_words_before_nomad_gives_up() {
    let sandbox = Sandbox::new();
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();

    let job = Job::file(write(&sandbox, "api.hcl", CRASHING));
    let failure = cluster.deploy(job).await.err().unwrap();

    // Without a result in time, it would be inconclusive.
    assert_eq!(failure.kind(), FailureKind::Failed, "{failure}");
    let text = failure.to_string();
    assert!(text.contains("`--timeout` must be positive"), "{text}");
    cluster.tear_down().await.unwrap();
}

/// It takes longer than a task may keep crashing if it is alone.
const MIGRATION: &str = r#"
job "migrate" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "sleep 20; touch DONE"]
      }
    }
  }
}"#;

async fn a_task_may_crash_until_a_job_beside_it_has_done_its_work() {
    let sandbox = Sandbox::new();
    let done = sandbox.folder.path().join("done").display().to_string();
    let api = CRASHING
        .replace("exit 2", &format!("test -e {done} && exec sleep 600"))
        .replace(
            "restart {",
            "update { min_healthy_time = \"3s\" }\nrestart {",
        );
    write(&sandbox, "api.nomad.hcl", &api);
    write(
        &sandbox,
        "migrate.nomad.hcl",
        &MIGRATION.replace("DONE", &done),
    );

    let up = ["up", "--servers=1", "--clients=1", "--job=*.nomad.hcl"];
    sandbox.run_ok(&up).await;
    sandbox.run_ok(&["down"]).await;
}

fn write(sandbox: &Sandbox, name: &str, text: &str) -> PathBuf {
    let path = sandbox.folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    path
}

async fn job_run_prints_no_value_of_a_variable() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "--servers=1", "--clients=1"]).await;
    std::fs::create_dir(sandbox.folder.path().join("jobs")).unwrap();
    for name in ["alone", "jobs/one", "jobs/two"] {
        let job = TALKATIVE.replace("NAME", &name.replace('/', "-"));
        write(&sandbox, &format!("{name}.nomad.hcl"), &job);
    }

    // Messages cut a line of this length.
    let word = format!("--var=word={}", "MadeUp42".repeat(40));
    for path in ["alone.nomad.hcl", "jobs"] {
        let (code, out, err) = sandbox.run(&["job", "run", path, &word]).await;
        let printed = out + &err;
        assert_eq!(code, 30, "{printed}");
        assert!(printed.contains("login refused: (secret)"), "{printed}");
        assert!(!printed.contains("MadeUp"), "{printed}");
    }
    sandbox.run_ok(&["down"]).await;
}

async fn a_job_without_a_deployment_must_pass_its_checks() {
    checks_decide(&[]).await;
}

async fn a_job_without_a_deployment_must_pass_its_checks_on_nomad_itself() {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    checks_decide(&["--engine=binary", &binary]).await;
}

async fn checks_decide(options: &[&str]) {
    let sandbox = Sandbox::new();
    let up = ["up", "--servers=1", "--clients=1"];
    sandbox.run_ok(&[&up, options].concat()).await;
    let run = async |kind: &str| {
        let file = format!("{kind}.hcl");
        write(&sandbox, &file, &CHECKED.replace("TYPE", kind));
        sandbox
            .run_ok(&["job", "run", &file, "--var=path=/health"])
            .await;

        let wrong = ["job", "run", &file, "--var=path=/absent"];
        // The first run only starts the task. On a busy machine, that may take longer than its timeout.
        let look = || async {
            let (code, out, err) = sandbox.run(&[&wrong[..], &["--timeout=2s"]].concat()).await;
            assert_ne!(code, 0, "{out}{err}");
            let result = out.lines().find(|line| line.starts_with("no result"));
            match result {
                Some(line) if code == 31 && line.contains("check `is-ready`") => {
                    PollOutcome::Done(())
                }
                _ => PollOutcome::NotYet(format!("{code}: {out}{err}")),
            }
        };
        eventually(3 * SOON, TICK, kind, look).await.unwrap();
    };
    tokio::join!(run("service"), run("system"));
    sandbox.run_ok(&["down"]).await;
}

async fn a_task_that_nomad_has_killed_is_no_success() {
    let sandbox = Sandbox::new();
    killed_tasks_fail(&sandbox, sandbox.builder()).await;
}

async fn a_task_that_nomad_has_killed_is_no_success_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let builder = Cluster::builder()
        .nomad_binary(find::nomad().unwrap())
        .engine(rehearse_cluster::engine::EngineKind::Binary)
        .environment(sandbox.environment())
        .as_processes();
    killed_tasks_fail(&sandbox, builder).await;
}

async fn killed_tasks_fail(sandbox: &Sandbox, builder: ClusterBuilder) {
    let cluster = builder.servers(1).clients(1).start().await.unwrap();
    let job = |name: &str, block: &str| {
        let text = ENDLESS
            .replace("NAME", name)
            .replace("PARAMETERIZED", block);
        Job::file(write(sandbox, &format!("{name}.hcl"), &text)).timeout(Duration::from_secs(60))
    };

    let parent = cluster.deploy(job("parent", "parameterized {}")).await;
    let parent = parent.unwrap();
    let (dispatched, ()) = tokio::join!(parent.dispatch(&[], None), stop_running_job(&cluster));
    let error = dispatched.unwrap_err().to_string();
    assert!(error.contains("killed before it had finished"), "{error}");

    let (deployed, ()) = tokio::join!(cluster.deploy(job("once", "")), stop_running_job(&cluster));
    let error = deployed.unwrap_err().to_string();
    assert!(error.contains("killed before it had finished"), "{error}");
    cluster.tear_down().await.unwrap();
}

async fn stop_running_job(cluster: &Cluster) {
    let api = cluster.api().await.unwrap();
    let look = || async {
        let all = api.all_allocations().await.unwrap();
        match all.into_iter().find(|alloc| alloc.is_running()) {
            Some(alloc) => PollOutcome::Done(alloc.job_id),
            None => PollOutcome::NotYet("nothing runs".to_owned()),
        }
    };
    let job = eventually(3 * SOON, TICK, "a task", look).await.unwrap();
    api.stop_job(&job, false).await.unwrap();
}
