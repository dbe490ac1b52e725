//! The command that repeats a run, and options that carry secrets or spoil a cluster.

use super::Sandbox;

crate::tests! {
    a_cluster_that_cannot_place_jobs_is_not_ready: [Agents],
    a_failure_on_a_used_cluster_names_the_earlier_scenarios: [Agents],
    values_of_jobs_reach_no_report_and_the_run_can_be_repeated: [Agents],
}

async fn run(sandbox: &Sandbox, line: &str) -> (i32, String) {
    let (code, out, err) = sandbox.run(&Vec::from_iter(line.split(' '))).await;
    (code, out + &err)
}

async fn a_cluster_that_cannot_place_jobs_is_not_ready() {
    let sandbox = Sandbox::new();
    let line = "up --servers 1 --clients 1 --set server.num_schedulers=0";
    let (code, text) = run(&sandbox, line).await;
    assert_eq!(code, 20, "{text}");
    assert!(
        text.contains("a server schedules jobs: `server-1` has `num_schedulers = 0`"),
        "{text}"
    );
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
    assert!(
        text.contains("rerun: rehearse run b c d --seed 7"),
        "{text}"
    );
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
        args    = ["-c", "echo shopfront got ${var.a} ${var.b} ${var.c} >&2; exit 1"]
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
    let line = "run job-start --servers=1 --clients=1 --report=out --job=deploy.nomad.hcl --job-var=a=MadeUpOne \
            --job-var-file=values --nomad-var=other:db=shopfront --nomad-var=other:dir=deploy";
    let mut command = sandbox.rehearse(&Vec::from_iter(line.split(' ')));
    command.env("NOMAD_VAR_c", "MadeUpThree");
    let output = sandbox.output(command).await;
    let mut text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(
        text.contains("shopfront got (secret) (secret) (secret)"),
        "{text}"
    );
    for file in glob::glob(&format!("{}/out/**/*.*", folder.display())).unwrap() {
        text += &std::fs::read_to_string(file.unwrap()).unwrap();
    }
    assert!(text.contains("<html") && !text.contains("MadeUp"), "{text}");

    let (_, again) = text
        .lines()
        .find_map(|line| line.split_once("rerun: "))
        .unwrap();
    let mut shell = std::process::Command::new("sh");
    shell
        .args(["-c", &format!("printf '[%s]' {again}")])
        .envs([("SECRET_DB", "x"), ("SECRET_DIR", "x")]);
    assert!(String::from_utf8_lossy(&shell.output().unwrap().stderr).contains("SECRET_A"));
    let words =
        String::from_utf8(shell.env("SECRET_A", "it's $1").output().unwrap().stdout).unwrap();
    assert!(
        words.contains("[deploy.nomad.hcl][--job-var][a=it's $1]"),
        "{words}"
    );
}
