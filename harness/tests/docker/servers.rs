//! Commands choose a server that works, whichever one has a fault.

use std::time::Duration;

use rehearse_live::attach::ApiCredentials;
use rehearse_live::cluster::ApiCredentialFiles;
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::{Value, json};

use super::Sandbox;
use super::needs::find;

crate::tests! {
    all_commands_work_while_any_one_server_is_isolated: [Docker, Variant],
    all_commands_work_while_any_one_server_is_isolated_on_nomad_itself: [Docker, Nomad, Nightly],
    all_commands_work_while_any_one_server_is_paused_on_nomad_itself: [Docker, Nomad, Nightly],
    all_commands_work_while_any_one_server_is_killed_on_nomad_itself: [Docker, Nomad, Nightly],
    commands_that_need_no_leader_work_without_a_quorum: [Docker, Variant],
}

const SERVERS: [&str; 3] = ["server-1", "server-2", "server-3"];
const JOB: &str = r#"
variable "version" { default = "0" }
job "web" {
  datacenters = ["dc1"]
  group "g" {
    update {
      canary           = 1
      health_check     = "task_states"
      min_healthy_time = "100ms"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo hello; exec sleep 100${var.version}"]
      }
    }
  }
}"#;

/// Runs commands in the folder of a sandbox, on one cluster.
struct Site {
    sandbox: Sandbox,
    cluster: String,
}

impl Site {
    async fn new(cluster: &str) -> Self {
        Self {
            sandbox: Sandbox::new().await,
            cluster: cluster.to_owned(),
        }
    }

    fn folder(&self) -> &std::path::Path {
        self.sandbox.folder.path()
    }

    async fn run(&self, args: &[&str]) -> (i32, String, String) {
        let mut command = self.sandbox.rehearse();
        command
            .args(args)
            .env("REHEARSE_CLUSTER", &self.cluster)
            .current_dir(self.folder());
        self.sandbox.texts(command).await
    }

    async fn run_ok(&self, args: &[&str]) -> String {
        let (code, out, err) = self.run(args).await;
        assert_eq!(code, 0, "rehearse {args:?}\n{out}\n{err}");
        out
    }
}

async fn all_commands_work_while_any_one_server_is_isolated() {
    break_each_server("ask", "isolate", &["--engine=simulator"]).await;
}

async fn all_commands_work_while_any_one_server_is_isolated_on_nomad_itself() {
    break_each_server_of_nomad("isolate").await;
}

async fn all_commands_work_while_any_one_server_is_paused_on_nomad_itself() {
    break_each_server_of_nomad("pause").await;
}

async fn all_commands_work_while_any_one_server_is_killed_on_nomad_itself() {
    break_each_server_of_nomad("kill").await;
}

async fn break_each_server_of_nomad(fault: &str) {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    break_each_server(
        &format!("ask-{fault}"),
        fault,
        &["--engine=binary", &binary],
    )
    .await;
}

/// The commands start right after the fault. A leader stays in office until its turn, so some meet an election.
async fn break_each_server(name: &str, fault: &str, options: &[&str]) {
    let site = Site::new(name).await;
    for id in ["web", "steady", "other"] {
        let text = JOB.replace("\"web\"", &format!("{id:?}"));
        std::fs::write(site.folder().join(format!("{id}.hcl")), text).unwrap();
    }
    // A client needs up to 40 s to give up a server that is cut off. Nomad would mark it as down meanwhile.
    let grace = "--set=server.heartbeat_grace=5m";
    let up = [
        "up",
        name,
        "--clients=1",
        grace,
        "--job=web.hcl",
        "--job=steady.hcl",
    ];
    let started = json_of(&site, &[&up, options].concat()).await;
    let variables = json_of(&site, &["env"]).await;
    assert_eq!(started["env"]["NOMAD_ADDR"], variables["NOMAD_ADDR"]);

    for (version, broken) in (1..).zip(SERVERS) {
        site.run_ok(&["inject", fault, broken]).await;
        tokio::join!(
            check_views(&site, broken),
            check_addresses(&site, broken),
            check_old_address(&variables),
            check_inventory(&site, fault),
            check_reads(&site),
            check_writes(&site, version),
        );
        site.run_ok(&["heal"]).await;
        site.run_ok(&["start"]).await;
    }
    site.run_ok(&["down"]).await;
}

async fn json_of(site: &Site, args: &[&str]) -> Value {
    let output = site.run_ok(&[args, &["--format=json"]].concat()).await;
    serde_json::from_str(&output).unwrap()
}

async fn check_views(site: &Site, broken: &str) {
    let (status, top) = tokio::join!(json_of(site, &["status"]), site.run_ok(&["top", "--once"]));
    let nomad = &status["nomad"];
    assert!(nomad["leader"].is_string(), "{broken}: {nomad}");
    assert!(nomad["trouble"].is_null(), "{broken}: {nomad}");
    assert_ne!(nomad["asked"], broken, "{nomad}");

    let leader = top.lines().find(|line| line.contains("  leader  "));
    assert!(leader.is_some_and(|line| !line.contains(broken)), "{top}");
    assert!(top.contains("evaluation "), "no events: {top}");
}

async fn check_addresses(site: &Site, broken: &str) {
    let script =
        r#"curl -sSf --noproxy '*' -H "X-Nomad-Token: $NOMAD_TOKEN" $NOMAD_ADDR/v1/job/web"#;
    let through_proxy = ["proxy", "--", "sh", "-c", script];
    let (chosen, job) = tokio::join!(json_of(site, &["env"]), site.run_ok(&through_proxy));
    assert!(job.contains(r#""ID":"web""#), "{broken}: {job}");

    let unusable = json_of(site, &["env", broken]).await;
    assert_ne!(chosen["NOMAD_ADDR"], unusable["NOMAD_ADDR"], "{broken}");
}

/// The variables of `env` from before the fault still lead to a leader.
async fn check_old_address(variables: &Value) {
    let variables = serde_json::from_value(variables.clone()).unwrap();
    let keys = ApiCredentials::read(&ApiCredentialFiles::default(), &variables);
    let api = keys.unwrap().api().unwrap();
    let look = || async {
        match api.job("web").await {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    let interval = Duration::from_millis(250);
    let waited = eventually(Duration::from_secs(90), interval, "the job", look);
    waited.await.unwrap();
}

/// An inventory has the settings of each agent, so it is incomplete if one does not respond.
async fn check_inventory(site: &Site, fault: &str) {
    let (code, out, err) = site.run(&["inventory"]).await;
    let expected = if fault == "isolate" { 0 } else { 31 };
    assert_eq!(code, expected, "{out}{err}");
}

async fn check_reads(site: &Site) {
    let (logs, all, one) = tokio::join!(
        site.run_ok(&["job", "logs", "steady"]),
        site.run_ok(&["job", "status"]),
        json_of(site, &["job", "status", "steady"]),
    );
    assert_eq!(logs, "steady.g[0] t | hello\n");
    assert!(all.contains("web"), "{all}");
    assert_eq!(one["job"]["Status"], json!("running"), "{one}");
}

async fn check_writes(site: &Site, version: u32) {
    let variable = format!("--var=version={version}");
    let rollout = async {
        let out = site.run_ok(&["job", "run", "web.hcl", &variable]).await;
        assert!(out.contains("the canaries are healthy"), "{out}");
        site.run_ok(&["job", "promote", "web"]).await;
    };
    let other = async {
        site.run_ok(&["job", "run", "other.hcl", &variable]).await;
        site.run_ok(&["job", "stop", "other", "--purge"]).await;
    };
    tokio::join!(rollout, other);
    site.run_ok(&["inject", "ineligible", "client-1"]).await;
}

async fn commands_that_need_no_leader_work_without_a_quorum() {
    let site = Site::new("ask-no-quorum").await;
    site.run_ok(&["up", "ask-no-quorum", "--engine=simulator", "--clients=0"])
        .await;
    let status = json_of(&site, &["status"]).await;
    let leader = status["nomad"]["asked"].as_str().unwrap();
    assert_ne!(
        json_of(&site, &["env"]).await,
        json_of(&site, &["env", leader]).await
    );

    let last = json_of(&site, &["env", "server-3"]).await;
    site.run_ok(&["inject", "kill", "server-1", "server-2"])
        .await;
    assert_eq!(json_of(&site, &["env"]).await, last);
    let status = json_of(&site, &["status"]).await;
    assert_eq!(status["nomad"]["asked"], "server-3", "{status}");

    site.run_ok(&["inject", "kill", "server-3"]).await;
    site.run_ok(&["env"]).await;
    let (code, _, err) = site.run(&["job", "status"]).await;
    assert!(code == 10 && err.contains("cannot connect"), "{code} {err}");
    site.run_ok(&["down"]).await;
}
