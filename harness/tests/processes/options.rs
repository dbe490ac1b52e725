//! The command that repeats a run, and options that carry secrets or spoil a cluster.

use std::process::Output;

use super::Sandbox;

crate::tests! {
    a_cluster_that_cannot_place_jobs_is_not_ready: [Agents],
    a_check_of_the_sample_job_is_asked_of_the_users_job_or_does_not_pass: [Agents],
    a_failure_on_a_used_cluster_names_the_earlier_scenarios: [Agents],
    values_of_jobs_reach_no_report_and_the_run_can_be_repeated: [Agents],
}

async fn run(sandbox: &Sandbox, line: &str) -> (i32, String) {
    let (code, out, err) = sandbox.run(&Vec::from_iter(line.split(' '))).await;
    (code, out + &err)
}

async fn a_cluster_that_cannot_place_jobs_is_not_ready() {
    let sandbox = Sandbox::new();
    for (setting, why) in [
        ("num_schedulers=0", "no server runs a scheduler"),
        (
            "enabled_schedulers=[\"batch\"]",
            "no server runs a scheduler",
        ),
        (
            "default_scheduler_config.pause_eval_broker=true",
            "the evaluation broker is paused",
        ),
    ] {
        let line = format!("up --servers 1 --clients 1 --set server.{setting}");
        let (code, text) = run(&sandbox, &line).await;
        assert_eq!(code, 20, "{text}");
        let expected = format!("the servers schedule service jobs: {why}");
        assert!(text.contains(&expected), "{text}");
    }
    sandbox.assert_nothing_left().await;
}

async fn a_check_of_the_sample_job_is_asked_of_the_users_job_or_does_not_pass() {
    const JOB: &str = r#"job "web" {
  update {
    min_healthy_time = "1s"
  }
  group "web" {
    count = 2
    task "server" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["600"]
      }
    }
  }
}"#;
    let sandbox = Sandbox::new();
    let folder = sandbox.folder.path();
    std::fs::write(folder.join("web.nomad.hcl"), JOB).unwrap();
    for (name, probe, arguments) in [
        ("two-each", "allocations", "running = 3\nper_node = 2"),
        ("one-each", "allocations", "running = 3\nper_node = 1"),
        ("first", "version", "number = 0"),
    ] {
        let text = format!(
            "scenario \"{name}\" {{\ndescription = \"a\"\nneeds {{\nservers = 1\nclients = 1\n}}\n\
             submit {{ job = builtin.whoami }}\nexpect \"deployment\" {{ job = \"whoami\" }}\n\
             expect \"{probe}\" {{\njob = \"whoami\"\n{arguments}\nthroughout = \"1s\"\n}}\n}}\n"
        );
        std::fs::write(folder.join(format!("{name}.scenario.hcl")), text).unwrap();
    }
    let options = "--job web.nomad.hcl --servers 1 --clients 1";
    for (files, exit, expected) in [
        ("one-each.scenario.hcl", 30, "on 1 node, at most 2 on one"),
        ("first.scenario.hcl", 2, "(expect `whoami` at version 0"),
        (
            "two-each.scenario.hcl first.scenario.hcl",
            31,
            "your jobs did not run",
        ),
    ] {
        let (code, text) = run(&sandbox, &format!("run {files} {options}")).await;
        assert!(code == exit && text.contains(expected), "{code}: {text}");
    }
    sandbox.assert_nothing_left().await;
}

async fn a_failure_on_a_used_cluster_names_the_earlier_scenarios() {
    let sandbox = Sandbox::new();
    let folder = sandbox.folder.path().join("scenarios");
    std::fs::create_dir(&folder).unwrap();
    for (name, clients, status) in [("a", 1, 200), ("b", 0, 200), ("c", 0, 200), ("d", 0, 404)] {
        let text = format!(
            "scenario \"{name}\" {{\ndescription = \"a\"\ncluster {{\nservers = 1\nclients = {clients}\n}}\n\
             call {{\nmethod = \"GET\"\npath = \"/v1/jobs\"\nstatus = {status}\n}}\n}}\n"
        );
        std::fs::write(folder.join(format!("{name}.scenario.hcl")), text).unwrap();
    }
    let line = "run a b c d --seed 7 --time-scale 10 --report out";
    let (code, text) = run(&sandbox, line).await;
    assert_eq!(code, 30, "{text}");
    // `a` had another cluster, and `c` has passed.
    assert!(text.contains("rehearse run b c d --seed 7"), "{text}");
    assert!(text.contains("may have affected it: b, c\n"), "{text}");
    let results = std::fs::read_to_string(sandbox.folder.path().join("out/results.json"));
    assert!(results.unwrap().contains("rehearse run c --seed 7"));
    sandbox.assert_nothing_left().await;
}

const LEAKY: &str = r#"
variable "a" {}
variable "b" {}
variable "c" {}
job "shopfront" {
  type = "batch"
  group "g" {
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo shopfront got ${var.a} ${var.b} ${var.c} @WORD@ @MORE@ >&2; exit $(echo ${var.a} | wc -c)"]
      }
    }
  }
}
"#;

async fn values_of_jobs_reach_no_report_and_the_run_can_be_repeated() {
    let sandbox = Sandbox::new();
    let folder = sandbox.folder.path();
    std::fs::write(folder.join("deploy.nomad.hcl"), LEAKY).unwrap();
    std::fs::write(folder.join("values"), "b = \"MadeUpTwo\"\n").unwrap();
    std::fs::write(
        folder.join("rehearse.hcl"),
        "nomad_var = [\"a:b=MadeUpFour\"]\n",
    )
    .unwrap();
    let line = "run job-start --servers=1 --clients=1 --report=out --job=deploy.nomad.hcl --job-var=a=MadeUpOne \
            --job-var-file=values";
    let render =
        "--render=sed s/@WORD@/$WORD/ deploy.nomad.hcl | sed s/@MORE@/$(echo eviFpUedaM | rev)/";
    let mut command = sandbox.rehearse(&Vec::from_iter(line.split(' ').chain([render])));
    command.envs([("NOMAD_VAR_c", "MadeUpThree"), ("WORD", "MadeUpSix")]);
    command.env("REHEARSE_CONFIG", "rehearse.hcl");
    let mut shell = tokio::process::Command::new("sh");
    for (name, value) in command.as_std().get_envs() {
        match value {
            Some(value) => shell.env(name, value),
            None => shell.env_remove(name),
        };
    }

    let printed =
        |output: Output| String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let mut text = printed(sandbox.output(command).await);
    let cause = [
        "exited with 10",
        "shopfront got (secret) (secret) (secret) (secret)",
    ];
    assert!(cause.iter().all(|part| text.contains(part)), "{text}");
    for file in glob::glob(&format!("{}/out/**/*.*", folder.display())).unwrap() {
        text += &std::fs::read_to_string(file.unwrap()).unwrap();
    }
    assert!(text.contains("<html") && !text.contains("MadeUp"), "{text}");

    // The exit code of the task is the length of a secret.
    let (_, again) = text
        .lines()
        .find_map(|line| line.split_once("rerun: "))
        .unwrap();
    assert!(!again.contains("--nomad-var"), "it is in the file: {again}");
    shell.args(["-c", again]).current_dir(folder);
    let text = printed(shell.output().await.unwrap());
    assert!(cause.iter().all(|part| text.contains(part)), "{text}");
}
