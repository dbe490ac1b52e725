//! Compares what `cluster-upgrade` says about a snapshot with a real upgrade of the same server and client.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_scenario::report::Verdict;
use serde_json::{Value, json};

use super::snapshots::up;
use crate::needs::find;
use crate::{COMMAND_MAX, Sandbox};

crate::tests! {
    the_forecast_from_1_7_to_1_9_comes_true: [Nightly, Docker, Versions],
    the_forecast_from_1_9_to_1_11_comes_true: [Nightly, Docker, Versions],
    what_cannot_run_here_is_still_judged: [Nightly, Docker, Versions],
}

/// The name of a job and its task, and further lines for the job, the group and the task.
type Job = [&'static str; 4];

#[rustfmt::skip]
const JOBS: &[Job] = &[
    ["plain", "", "", ""],
    ["alloc", "", "", ""],
    ["hcl1", "", "", ""],
    ["two", "", "count = 2", ""],
    ["urgent", "priority = 150", "", ""],
    ["listed", "datacenters = var.places", "", ""],
    ["system", "type = \"system\"", "", ""],
    ["staggered", "type = \"system\"", "update { stagger = \"60s\" }", ""],
    ["batch", "type = \"batch\"", "", ""],
    ["sysbatch", "type = \"sysbatch\"\n datacenters = var.places", "", ""],
    ["retried", "type = \"sysbatch\"", "reschedule {\n attempts = 1\n interval = \"1h\"\n delay = \"5s\"\n delay_function = \"constant\"\n }", ""],
    ["periodic", "type = \"batch\"\n periodic { crons = [\"0 0 30 11 *\"] }", "", ""],
    ["dispatched", "type = \"batch\"\n parameterized {}", "", ""],
    ["canary", "", "update {\n canary = 1\n auto_promote = true\n }", ""],
    ["spread", "", "spread { attribute = \"${node.datacenter}\" }", ""],
    ["sticky", "", "ephemeral_disk { sticky = true }", ""],
    ["port", "", "network {\n port \"http\" { static = 8123 }\n }", ""],
    ["service", "", "service { provider = \"nomad\" }", ""],
    ["scaled", "", "scaling { max = 3 }", ""],
    ["identity", "", "", "identity { env = true }"],
    ["linux", "", "constraint {\n attribute = \"${attr.kernel.name}\"\n operator = \"=\"\n value = \"linux\"\n }", ""],
    ["disk", "", "constraint {\n attribute = \"${attr.unique.storage.bytesfree}\"\n operator = \"is_set\"\n value = \"\"\n }", ""],
    ["pinned", "", "constraint {\n attribute = \"${attr.nomad.version}\"\n operator = \"semver\"\n value = \"< 1.10.0\"\n }", ""],
    ["uuid", "", "", "template {\n destination = \"local/a\"\n data = \"{{ if sprig_uuidv4 }}a{{ end }}\"\n }"],
    ["home", "", "", "template {\n destination = \"local/a\"\n data = \"{{ sprig_env `NONE` }}\"\n }"],
    ["upper", "", "", "template {\n destination = \"local/a\"\n data = \"{{ sprig_upper `a` }}\"\n }"],
    ["quoted", "", "", "template {\n destination = \"local/a\"\n data = \"sprig_env {{ `sprig_env` }}\"\n }"],
    ["nested", "", "", "template {\n destination = \"local/a\"\n data = \"{{ define `a` }}b{{ end }}{{ executeTemplate `a` }}\"\n }"],
    ["catalog", "", "", "template {\n destination = \"local/a\"\n data = \"{{ range nomadService `none` }}a{{ end }}\"\n }"],
    ["signal", "", "", "kill_signal = \"SIGTERM\""],
    ["action", "", "", "action \"a\" { command = \"true\" }"],
    ["quiet", "", "", "logs { disabled = true }"],
];

const SERVER: &str =
    "data_dir = \"/data\"\nserver {\n enabled = true\n job_max_priority = 200\n}\n";

const UPGRADE: &str = r#"scenario "real" {
  description = "the server and the client are upgraded"
  cluster {
    servers = 1
    clients = 1
  }
  upgrade { on = "server-1" }
  expect "leader" { within = "60s" }
  upgrade {
    on         = "client-1"
    keep_tasks = true
  }
}"#;

/// Submits a job with its file, as `nomad job run -var 'places=["dc1"]'` does.
async fn submit(api: &Api, [id, of_job, of_group, of_task]: Job) -> Result<Value, ApiError> {
    let seconds = if of_job.contains("batch") { 0 } else { 3600 };
    let mut task = format!("{of_task}\nresources {{\n cpu = 10\n memory = 32\n}}");
    if !task.contains("driver") {
        task += &format!(
            "\ndriver = \"raw_exec\"\nconfig {{\n command = \"sleep\"\n args = [\"{seconds}\"]\n}}"
        );
    }
    let mut text = format!(
        "job \"{id}\" {{\n{of_job}\ngroup \"g\" {{\n{of_group}\ntask \"{id}\" {{\n{task}\n}}\n}}\n}}\n"
    );
    let (format, variables, flags) = if id == "hcl1" {
        text = text.replace("cpu = 10", "cpu = 10,");
        ("hcl1", "", json!({}))
    } else {
        text += "variable \"places\" { type = list(string) }\n";
        (
            "hcl2",
            "places = [\"dc1\"]",
            json!({ "places": "[\"dc1\"]" }),
        )
    };
    let job = api
        .post_value(
            "jobs/parse",
            &json!({ "JobHCL": text, "HCLv1": id == "hcl1", "Variables": variables }),
        )
        .await?;
    let submission = json!({ "Source": text, "Format": format, "VariableFlags": flags });
    api.post_value("jobs", &json!({ "Job": job, "Submission": submission }))
        .await
}

/// Waits until nothing is about to start. Returns the IDs of each job's allocations that run or have succeeded.
async fn settled(api: &Api) -> BTreeMap<String, BTreeSet<String>> {
    let all = async |path| {
        api.get::<Vec<Value>>(path, &Query::default())
            .await
            .unwrap()
            .value
    };
    let look = || async {
        let is_planning = all("evaluations")
            .await
            .iter()
            .any(|eval| eval["Status"] == "pending" && eval["WaitUntil"].is_null());
        let allocations = all("allocations").await;
        let mut good = BTreeMap::<String, BTreeSet<String>>::new();
        for alloc in &allocations {
            let is_batch = alloc["JobType"].as_str().unwrap().ends_with("batch");
            let must_end = is_batch || alloc["DesiredStatus"] != "run";
            if is_planning
                || alloc["ClientStatus"] == "pending"
                || must_end && alloc["ClientStatus"] == "running"
            {
                return PollOutcome::NotYet(alloc.to_string());
            }
            if alloc["ClientStatus"] == if is_batch { "complete" } else { "running" } {
                good.entry(alloc["JobID"].as_str().unwrap().to_owned())
                    .or_default()
                    .insert(alloc["ID"].to_string());
            }
        }
        PollOutcome::Done(good)
    };
    eventually(COMMAND_MAX, Duration::from_secs(1), "the jobs", look)
        .await
        .unwrap()
}

/// Returns the problems that `cluster-upgrade` finds in a cluster's state.
async fn forecast(sandbox: &Sandbox, api: &Api, [old, new]: &[String; 2]) -> String {
    let [snapshot, config] = ["state.snap", "server.hcl"]
        .map(|name| sandbox.folder.path().join(name).display().to_string());
    std::fs::write(&snapshot, api.snapshot().await.unwrap()).unwrap();
    std::fs::write(&config, SERVER).unwrap();
    let args = [
        "cluster-upgrade",
        "--snapshot",
        &snapshot,
        "--agent-config",
        &config,
        "--upgrade-to",
        new,
    ];
    let report = super::run(sandbox, old, &args, Verdict::Failed).await;
    eprintln!("{:?}\n{}", report.reason, report.notes().join("\n"));
    assert!(
        !report
            .notes()
            .iter()
            .any(|note| note.starts_with("assumed: "))
    );
    let others = report
        .notes()
        .into_iter()
        .filter(|note| note.starts_with("also: "));
    Vec::from_iter(others.chain(report.reason)).join("\n")
}

/// `too_old` are the jobs that the old version cannot run either.
async fn comes_true(name: &str, versions: [&str; 2], too_old: &[&str]) {
    let sandbox = Sandbox::new().await;
    let programs = versions.map(|version| find::nomad_of(version).unwrap());
    let options = [
        "--clients=1",
        "--set=server.job_max_priority=200",
        "--upgrade-to",
        &programs[1],
    ];
    let (_, api) = up(&sandbox, name, &programs[0], &options).await;
    let jobs = Vec::from_iter(
        JOBS.iter()
            .copied()
            .filter(|[id, ..]| !too_old.contains(id)),
    );
    for job in &jobs {
        submit(&api, *job).await.expect(job[0]);
    }
    let before = settled(&api).await;
    assert_eq!(
        before.len(),
        jobs.len() - 2,
        "all but `periodic` and `dispatched` run: {before:?}"
    );
    let problems = forecast(&sandbox, &api, &programs).await;

    let scenario = sandbox.folder.path().join("real.scenario.hcl");
    std::fs::write(&scenario, UPGRADE).unwrap();
    let report = format!("--report={}/real", sandbox.folder.path().display());
    sandbox
        .run_ok(&[
            "run",
            scenario.to_str().unwrap(),
            "--cluster",
            name,
            &report,
        ])
        .await;
    let mut broken = BTreeSet::new();
    for job in &jobs {
        if submit(&api, *job).await.is_err() {
            broken.insert(job[0]);
        }
    }
    let after = settled(&api).await;
    // A job may keep running, although it could not start again.
    for job in jobs
        .iter()
        .filter(|[id, ..]| before.contains_key(*id) && !broken.contains(id))
    {
        let mut stored = api.job_whole(job[0]).await.unwrap();
        stored["Meta"]["again"] = json!("yes");
        api.register(&stored).await.unwrap();
    }
    let again = settled(&api).await;
    for (id, first) in &before {
        if after.get(id) != Some(first) || again.get(id).is_none_or(|last| last.is_subset(first)) {
            broken.insert(id);
        }
    }
    let named = BTreeSet::from_iter(
        jobs.iter()
            .map(|job| job[0])
            .filter(|id| problems.contains(&format!("`{id}`"))),
    );
    sandbox.run_ok(&["down", name]).await;
    eprintln!("{} of {} jobs broke: {broken:?}", broken.len(), jobs.len());
    assert_eq!(named, broken);
}

async fn the_forecast_from_1_7_to_1_9_comes_true() {
    comes_true("to-1-9", ["1.7.7", "1.9.7"], &[]).await;
}

async fn the_forecast_from_1_9_to_1_11_comes_true() {
    comes_true("to-1-11", ["1.9.7", "1.11.3"], &["hcl1", "nested"]).await;
}

/// None of these jobs starts.
async fn what_cannot_run_here_is_still_judged() {
    let sandbox = Sandbox::new().await;
    let programs = ["1.7.7", "1.11.3"].map(|version| find::nomad_of(version).unwrap());
    let options = [
        "--clients=1",
        "--set=vault.enabled=true",
        "--set=vault.token=unused",
        "--set=vault.address=http://127.0.0.1:1",
    ];
    let (_, api) = up(&sandbox, "idle", &programs[0], &options).await;
    let docker =
        "driver = \"docker\"\nconfig {\n image = \"none\"\n auth { email = \"a@b.test\" }\n}";
    let waits = "type = \"batch\"\n parameterized {}";
    for job in [
        ["mailed", waits, "", docker],
        ["vaulted", "", "count = 0", "vault { policies = [\"a\"] }"],
        ["huge", waits, "count = 50001", "driver = \"none\""],
    ] {
        submit(&api, job).await.expect(job[0]);
    }
    let policy = json!({ "Name": "readers", "Rules": "node { policy = \"read\" }\nnodes { policy = \"read\" }" });
    api.post_value("acl/policy/readers", &policy).await.unwrap();
    let problems = forecast(&sandbox, &api, &programs).await;
    sandbox.run_ok(&["down", "idle"]).await;
    // The guide calls `auth.email` removed, but clients still accept it.
    assert!(!problems.contains("`mailed`"), "{problems}");
    for part in [
        "there is none in job `vaulted`",
        "would reject job `huge`",
        "the ACL policy `readers`",
    ] {
        assert!(problems.contains(part), "{part}");
    }
}
