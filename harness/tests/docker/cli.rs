//! The real `nomad` command on a simulated cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rehearse_nomad::poll::{PollOutcome, eventually};

use super::Sandbox;
use crate::needs::find;

crate::tests! {
    the_nomad_command_shows_the_cluster_and_manages_access_and_drains: [Agents, Nomad],
    the_nomad_command_plans_runs_changes_and_stops_a_job: [Agents, Nomad, Variant],
    the_nomad_command_promotes_and_fails_deployments: [Agents, Nomad],
}

const SOON: Duration = Duration::from_secs(40);
const TICK: Duration = Duration::from_millis(200);

/// The command, and its cluster.
struct Cli<'s> {
    sandbox: &'s Sandbox,
    program: PathBuf,
    cluster: &'static str,
    environment: BTreeMap<String, String>,
}

impl<'s> Cli<'s> {
    /// Starts a cluster for the command.
    async fn up(sandbox: &'s Sandbox, cluster: &'static str) -> Self {
        sandbox
            .run_ok(&["up", cluster, "--engine", "simulator"])
            .await;
        let text = sandbox.run_ok(&["env", cluster, "--format", "json"]).await;
        Self {
            sandbox,
            program: find::nomad().unwrap(),
            cluster,
            environment: serde_json::from_str(&text).unwrap(),
        }
    }

    async fn down(self) {
        self.sandbox.run_ok(&["down", self.cluster]).await;
        self.sandbox.assert_nothing_left(self.cluster).await;
    }

    /// Runs the command. Returns exit code and output.
    async fn run(&self, args: &[&str]) -> (i32, String) {
        let running = tokio::process::Command::new(&self.program)
            .args(args)
            .env_clear()
            .envs(&self.environment)
            .kill_on_drop(true)
            .output();
        let output = tokio::time::timeout(Duration::from_secs(60), running).await;
        let output = output.unwrap_or_else(|_| panic!("`nomad {args:?}` does not end"));
        let output = output.expect("it starts");
        let text = [output.stdout, output.stderr].concat();
        (
            output.status.code().unwrap_or(-1),
            String::from_utf8_lossy(&text).into_owned(),
        )
    }

    /// Runs the command, which must succeed and print all of these texts.
    async fn run_ok(&self, args: &[&str], words: &[&str]) -> String {
        let (code, text) = self.run(args).await;
        assert_eq!(code, 0, "nomad {args:?}\n{text}");
        for word in words {
            assert!(
                text.contains(word),
                "nomad {args:?}: no `{word}` in\n{text}"
            );
        }
        text
    }

    /// Repeats the command until it prints this text.
    async fn until(&self, args: &[&str], word: &str) -> String {
        let look = || async {
            let (code, text) = self.run(args).await;
            if code == 0 && text.contains(word) {
                PollOutcome::Done(text)
            } else {
                PollOutcome::NotYet(text)
            }
        };
        let what = format!("`{word}` in the output of nomad {args:?}");
        eventually(SOON, TICK, &what, look).await.unwrap()
    }

    /// Returns a field of an object, with a template.
    async fn field(&self, args: &[&str], template: &str) -> String {
        let (kind, rest) = args.split_at(2);
        let all = [kind, &["-t", template], rest].concat();
        self.run_ok(&all, &[]).await.trim().to_owned()
    }

    /// Waits until this version of a job is deployed.
    async fn deployed(&self, job: &str, version: u64) {
        let template = "{{.JobVersion}} {{.Status}}";
        let newest = ["job", "deployments", "-latest", "-t", template, job];
        self.until(&newest, &format!("{version} successful")).await;
    }

    /// Returns the ID of a running allocation of a job.
    async fn allocation(&self, job: &str) -> String {
        let text = self.run_ok(&["job", "status", "-verbose", job], &[]).await;
        let (_, rows) = text.split_once("\nAllocations\n").expect("it has some");
        let running = rows.lines().find(|row| row.contains(" running "));
        let id = running.and_then(|row| row.split_whitespace().next());
        id.expect("one runs").to_owned()
    }
}

/// Returns the path of a sample job.
fn job(name: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../jobs");
    root.join(format!("{name}.nomad.hcl")).display().to_string()
}

async fn the_nomad_command_shows_the_cluster_and_manages_access_and_drains() {
    let sandbox = Sandbox::without_docker().await;
    let cli = Cli::up(&sandbox, "cli-look").await;
    cli.run_ok(
        &["server", "members"],
        &["server-1.global", "server-3.global", "alive"],
    )
    .await;
    cli.run_ok(&["node", "status"], &["client-1", "client-3", "ready"])
        .await;
    let nodes = cli.run_ok(&["node", "status", "-json"], &[]).await;
    let nodes: Vec<serde_json::Value> = serde_json::from_str(&nodes).unwrap();
    let node = nodes[0]["ID"].as_str().unwrap();
    cli.run_ok(
        &["node", "status", node],
        &[
            "Driver Status",
            "raw_exec",
            "Allocated Resources",
            "Node Events",
        ],
    )
    .await;
    cli.run_ok(&["node", "status", "-verbose", node], &["kernel.name"])
        .await;
    cli.run_ok(
        &["operator", "raft", "list-peers"],
        &["leader", "follower", "true"],
    )
    .await;
    cli.run_ok(
        &["operator", "autopilot", "get-config"],
        &["CleanupDeadServers", "200ms"],
    )
    .await;
    cli.run_ok(&["scaling", "policy", "list"], &["No policies found"])
        .await;
    access(&cli).await;
    drain(&cli, node).await;
    cli.down().await;
}

/// Tests policies and tokens.
async fn access(cli: &Cli<'_>) {
    let rules = cli.sandbox.folder.path().join("reader.hcl");
    std::fs::write(&rules, "namespace \"default\" { policy = \"read\" }").unwrap();
    let rules = rules.to_str().unwrap();
    cli.run_ok(
        &["acl", "policy", "apply", "reader", rules],
        &["Successfully wrote"],
    )
    .await;
    cli.run_ok(&["acl", "policy", "list"], &["reader"]).await;
    cli.run_ok(&["acl", "policy", "info", "reader"], &["Rules", "read"])
        .await;
    let made = cli
        .run_ok(
            &["acl", "token", "create", "-name=r", "-policy=reader"],
            &["Accessor ID", "Secret ID", "reader"],
        )
        .await;
    let line = |head: &str| {
        let line = made.lines().find(|line| line.starts_with(head)).unwrap();
        line.split('=').nth(1).unwrap().trim().to_owned()
    };
    let (accessor, secret) = (line("Accessor ID"), line("Secret ID"));
    cli.run_ok(&["acl", "token", "info", &accessor], &["client", "reader"])
        .await;
    cli.run_ok(&["acl", "token", "self"], &["management"]).await;
    let as_reader = format!("-token={secret}");
    cli.until(&["status", &as_reader], "No running jobs").await;
    let (code, text) = cli.run(&["node", "status", &as_reader]).await;
    assert!(
        code == 1 && text.contains("403 (Permission denied)"),
        "{text}"
    );
    cli.run_ok(
        &["acl", "token", "delete", &accessor],
        &["successfully deleted"],
    )
    .await;
    cli.run_ok(
        &["acl", "policy", "delete", "reader"],
        &["Successfully deleted"],
    )
    .await;
}

/// Drains a node, which the command follows.
async fn drain(cli: &Cli<'_>, node: &str) {
    cli.run_ok(
        &["node", "drain", "-enable", "-yes", "-deadline", "30s", node],
        &["Drain complete for node"],
    )
    .await;
    cli.run_ok(&["node", "status", node], &["ineligible"]).await;
    cli.run_ok(&["node", "eligibility", "-enable", node], &["eligible"])
        .await;
}

async fn the_nomad_command_plans_runs_changes_and_stops_a_job() {
    let sandbox = Sandbox::without_docker().await;
    let cli = Cli::up(&sandbox, "cli-jobs").await;
    let one = job("whoami");
    let (code, plan) = cli.run(&["job", "plan", &one]).await;
    // Exit code 1: the plan contains changes.
    let new = code == 1 && plan.contains("Job Modify Index: 0") && plan.contains("3 create");
    assert!(new, "{code}: {plan}");
    let ended = "finished with status \"complete\"";
    let ran = cli.run_ok(&["job", "run", &one], &[ended]).await;
    let eval = ran.split("Monitoring evaluation \"").nth(1).unwrap();
    let eval = eval.split('"').next().unwrap();
    let words = ["job-register", "complete"];
    cli.run_ok(&["eval", "status", eval], &words).await;
    cli.deployed("whoami", 0).await;
    cli.run_ok(&["job", "inspect", "whoami"], &["\"whoami\""])
        .await;
    allocation(&cli).await;
    changes(&cli).await;
    dispatch(&cli).await;
    cli.run_ok(&["job", "stop", "-detach", "-purge", "whoami"], &[])
        .await;
    let (code, gone) = cli.run(&["job", "status", "whoami"]).await;
    // Versions of the command differ in the case of "ID".
    let gone_now = code == 1 && gone.to_lowercase().contains("no job(s) with prefix or id");
    assert!(gone_now, "{code}: {gone}");
    cli.down().await;
}

/// Updates, reverts and scales the job.
async fn changes(cli: &Cli<'_>) {
    let two = job("whoami-v2");
    let (code, plan) = cli.run(&["job", "plan", &two]).await;
    let replaces = code == 1 && plan.contains("create/destroy update");
    assert!(replaces, "{code}: {plan}");
    cli.run_ok(
        &["job", "run", "-detach", &two],
        &["registration successful"],
    )
    .await;
    cli.deployed("whoami", 1).await;
    cli.run_ok(&["job", "revert", "-detach", "whoami", "0"], &[])
        .await;
    cli.deployed("whoami", 2).await;
    cli.run_ok(&["job", "scale", "-detach", "whoami", "web", "4"], &[])
        .await;
    cli.deployed("whoami", 3).await;
    cli.run_ok(&["job", "history", "whoami"], &["Version     = 3"])
        .await;
    let four = "{{range .TaskGroups}}count={{.Count}}{{end}}";
    cli.run_ok(&["job", "inspect", "-t", four, "whoami"], &["count=4"])
        .await;
}

/// Tests the commands about an allocation, its logs and its files.
async fn allocation(cli: &Cli<'_>) {
    let id = cli.allocation("whoami").await;
    let text = [
        "Client Status       = running",
        "Task \"server\" is \"running\"",
        "Started",
        "http",
    ];
    cli.run_ok(&["alloc", "status", &id], &text).await;
    cli.run_ok(&["alloc", "logs", "-stderr", &id], &[]).await;
    cli.run_ok(&["alloc", "logs", &id, "server"], &[]).await;
    cli.run_ok(&["alloc", "fs", &id], &["alloc/", "server/"])
        .await;
    cli.run_ok(&["alloc", "fs", "-stat", &id, "alloc/logs"], &["logs"])
        .await;
    cli.run_ok(&["alloc", "stop", "-detach", &id], &[]).await;
    cli.until(&["alloc", "status", &id], "= complete").await;
}

/// Dispatches a parameterized job.
async fn dispatch(cli: &Cli<'_>) {
    cli.run_ok(
        &["job", "run", &job("parameterized")],
        &["Job registration successful"],
    )
    .await;
    cli.run_ok(
        &["job", "dispatch", "-meta", "who=me", "parameterized"],
        &[
            "Dispatched Job ID = parameterized/dispatch-",
            "finished with status \"complete\"",
        ],
    )
    .await;
    cli.until(&["job", "status", "parameterized"], "  dead")
        .await;
}

async fn the_nomad_command_promotes_and_fails_deployments() {
    let sandbox = Sandbox::without_docker().await;
    let cli = Cli::up(&sandbox, "cli-canary").await;
    let canary = job("canary");
    let status = ["job", "status", "canary"];
    cli.run_ok(&["job", "run", "-detach", &canary], &[]).await;
    cli.until(&status, "Deployment completed successfully")
        .await;
    let newest = ["job", "deployments", "-latest", "canary"];
    cli.run_ok(
        &["job", "run", "-detach", "-var", "version=2", &canary],
        &[],
    )
    .await;
    cli.until(&newest, "requires manual promotion").await;
    let id = cli
        .field(&["job", "deployments", "-latest", "canary"], "{{.ID}}")
        .await;
    let healthy = "{{range .TaskGroups}}healthy={{.HealthyAllocs}}{{end}}";
    let look = ["deployment", "status", "-t", healthy, &id];
    cli.until(&look, "healthy=1").await;
    cli.run_ok(&["deployment", "promote", "-detach", &id], &[])
        .await;
    cli.until(
        &["deployment", "status", &id],
        "Deployment completed successfully",
    )
    .await;
    cli.run_ok(&["deployment", "list"], &["successful"]).await;
    cli.run_ok(
        &["job", "run", "-detach", "-var", "version=3", &canary],
        &[],
    )
    .await;
    cli.until(&newest, "requires manual promotion").await;
    let id = cli
        .field(&["job", "deployments", "-latest", "canary"], "{{.ID}}")
        .await;
    cli.run_ok(&["deployment", "fail", "-detach", &id], &[])
        .await;
    cli.until(
        &["deployment", "status", &id],
        "Deployment marked as failed",
    )
    .await;
    cli.run_ok(&["job", "stop", "-detach", "canary"], &[]).await;
    cli.until(&status, "dead (stopped)").await;
    cli.down().await;
}
