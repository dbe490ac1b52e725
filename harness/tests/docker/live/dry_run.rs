//! What a dry run allows `--yes` to do.

use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::target::Target as _;
use serde_json::json;

use crate::Sandbox;

crate::tests! {
    yes_runs_only_the_steps_and_jobs_of_the_last_dry_run: [Agents],
}

const SCENARIO: &str = r#"scenario "own" {
  description = "there is a leader"
  needs {
    servers = 1
    clients = 1
  }
  expect "leader" { within = "30s" }
}"#;

const JOB: &str = r#"variable "seconds" { default = "600" }
job "idle" {
  meta { deployed = uuidv4() }
  group "main" {
    task "main" {
      driver = "raw_exec"
      env { SETTINGS = file("settings.txt") }
      config {
        command = "/bin/sleep"
        args    = [var.seconds]
      }
    }
  }
}"#;

#[derive(Clone, Copy, PartialEq)]
enum Expected {
    AsShown,
    /// A dry run names the mark.
    Unmarked,
    RefusedWithoutMark,
    RefusedWithOtherMark,
    Unbound,
    Changed,
}

impl Expected {
    #[track_caller]
    fn check(self, code: i32, printed: &str) {
        let (expected_code, text) = match self {
            Self::AsShown => (0, "SIMULATED"),
            Self::Unmarked => (0, "hint: nomad namespace apply -description"),
            Self::RefusedWithoutMark => (2, "there is no namespace `rehearse-faults-global`"),
            Self::RefusedWithOtherMark => (2, "names none of its servers"),
            Self::Unbound => (2, "`own` needs a dry run"),
            Self::Changed => (31, "have changed since"),
        };
        assert!(
            code == expected_code && printed.contains(text),
            "{code}: {printed}"
        );
    }
}

async fn yes_runs_only_the_steps_and_jobs_of_the_last_dry_run() {
    use Expected::{AsShown, Changed, RefusedWithOtherMark, RefusedWithoutMark, Unbound, Unmarked};

    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let agent = cluster.agent("server-1").unwrap();
    let variables = nomad_harness::access::nomad_variables(cluster.target(), agent.info());
    let folder = sandbox.folder.path();
    let write = |name: &str, text: &str| std::fs::write(folder.join(name), text).unwrap();
    let run = async |line: &str, expected: Expected| {
        let mut command = sandbox.rehearse();
        command
            .args(["run", "--target", "nomad"])
            .args(line.split(' '))
            .envs(&variables)
            .envs(crate::needs::MUST_PASS)
            .current_dir(folder);
        let (code, out, err) = sandbox.texts(command).await;
        expected.check(code, &format!("{line}\n{out}{err}"));
    };
    write("own.hcl", SCENARIO);
    run("job-rollout", Unmarked).await;
    run("job-rollout --yes", RefusedWithoutMark).await;
    let api = cluster.target().api(&agent.info().name);
    let mut mark = json!({ "Name": "rehearse-faults-global", "Description": "servers 5e1f0c3a" });
    api.post_value("namespace", &mark).await.unwrap();
    run("job-rollout --yes", RefusedWithOtherMark).await;
    mark["Description"] = json!(api.members().await.unwrap().members[0].tags["id"]);
    api.post_value("namespace", &mark).await.unwrap();

    run("job-rollout own.hcl --yes", Unbound).await;
    run("job-rollout own.hcl --seed 1", AsShown).await;
    run("own.hcl --yes --seed 2 --repeat 2", AsShown).await;
    write("own.hcl", &SCENARIO.replace("30s", "31s"));
    run("own.hcl --yes", Changed).await;
    run("own.hcl", AsShown).await;
    run("own.hcl --yes", AsShown).await;

    write(
        "own.hcl",
        &SCENARIO.replace("expect", "submit { job = builtin.whoami }\nexpect"),
    );
    write("idle.nomad.hcl", JOB);
    write("settings.txt", "first");
    run("own.hcl --job idle.nomad.hcl", AsShown).await;
    let yes = "own.hcl --job idle.nomad.hcl --yes";
    run(yes, AsShown).await;
    run(&format!("{yes} --job-var seconds=700"), Changed).await;
    run(&format!("{yes} --check true"), Changed).await;
    write("settings.txt", "second");
    run(yes, Changed).await;
    cluster.tear_down().await.unwrap();
}
