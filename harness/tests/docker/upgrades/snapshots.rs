//! Clusters with the state of another one.

use std::path::Path;
use std::time::Duration;

use rehearse_cluster::local::{LocalCluster, StateRoot};
use rehearse_nomad::client::{Api, Query};
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::target::Target as _;
use rehearse_scenario::guard::FaultMark;
use rehearse_scenario::report::Verdict;
use serde_json::{Value, json};

use super::nomad;
use crate::needs::find;
use crate::{COMMAND_MAX, Sandbox};

crate::tests! {
    nomad_itself_runs_no_task_of_a_snapshot_and_has_no_way_out: [Docker, Routes, Nomad],
    an_upgrade_of_nomad_itself_names_each_problem_and_no_secret: [Nightly, Docker, Versions],
    a_job_that_nomad_itself_would_restart_is_named_with_its_field: [Nightly, Docker, Versions],
    a_missing_root_key_does_not_fail_an_upgrade_of_nomad_itself: [Nightly, Docker, Versions],
}

const SECRET: &str = "Open-Sesame-42";
const MARK: &str = "rehearse-faults-north";

/// Returns a job with further lines for itself and its group.
fn job(id: &str, of_job: &str, of_group: &str) -> String {
    let task = format!(
        "driver = \"raw_exec\"\nconfig {{\ncommand = \"sleep\"\nargs = [\"600\"]\n}}\nenv {{\nPASSWORD = \"{SECRET}\"\n}}"
    );
    format!(
        "job \"{id}\" {{\n{of_job}\ngroup \"main\" {{\n{of_group}\ntask \"{id}\" {{\n{task}\n}}\n}}\n}}"
    )
}

pub(super) async fn up(
    sandbox: &Sandbox,
    name: &str,
    nomad: &str,
    more: &[&str],
) -> (LocalCluster, Api) {
    let (code, out, err) = sandbox
        .run(
            &[
                &[
                    "up",
                    name,
                    "--servers=1",
                    "--engine=binary",
                    "--nomad-binary",
                    nomad,
                ],
                more,
            ]
            .concat(),
        )
        .await;
    assert!(code == 0 && !(out + &err).contains(SECRET), "{err}");
    let cluster = LocalCluster::open(
        name,
        &StateRoot::new(&sandbox.environment.state_root),
        sandbox.docker.clone(),
    )
    .await
    .unwrap();
    let api = cluster.api(&cluster.agents()[0].name);
    (cluster, api)
}

async fn count(api: &Api, path: &str) -> usize {
    api.get::<Vec<Value>>(path, &Query::default())
        .await
        .unwrap()
        .value
        .len()
}

async fn wait_for(api: &Api, path: &str, least: usize) {
    let look = || async {
        if count(api, path).await >= least {
            PollOutcome::Done(())
        } else {
            PollOutcome::NotYet("too few".to_owned())
        }
    };
    eventually(COMMAND_MAX, Duration::from_millis(100), path, look)
        .await
        .unwrap();
}

async fn why_unmarked(api: &Api) -> Option<String> {
    let unmarked = FaultMark::of_region("north").missing(api).await.unwrap();
    unmarked.map(|unmarked| unmarked.why)
}

/// Runs jobs, marks the cluster for faults, and returns the path of a snapshot.
async fn production(sandbox: &Sandbox, name: &str, nomad: &str, jobs: &[String]) -> String {
    let (_, api) = up(sandbox, name, nomad, &["--clients=1", "--region=north"]).await;
    api.post_value("var/db", &json!({ "Items": { "password": SECRET } }))
        .await
        .unwrap();
    for text in jobs {
        api.register(&api.parse_job(text).await.unwrap())
            .await
            .unwrap();
    }
    wait_for(&api, "allocations", jobs.len()).await;
    let servers = api.members().await.unwrap().members;
    let mark = json!({ "Name": MARK, "Description": servers[0].tags["id"] });
    api.post_value("namespace", &mark).await.unwrap();
    assert_eq!(why_unmarked(&api).await, None);

    let path = sandbox.folder.path().join("production.snap");
    std::fs::write(&path, api.snapshot().await.unwrap()).unwrap();
    sandbox.run_ok(&["down", name]).await;
    path.display().to_string()
}

async fn assert_refused(sandbox: &Sandbox, args: &[&str], why: &str) {
    let (code, _, err) = sandbox.run(args).await;
    assert!(code != 0 && err.contains(why), "{code}: {err}");
}

async fn nomad_itself_runs_no_task_of_a_snapshot_and_has_no_way_out() {
    let sandbox = Sandbox::new().await;
    let each_second = job(
        "invoices",
        "type = \"batch\"\nperiodic {\ncron = \"* * * * * * *\"\n}",
        "",
    );
    let snapshot = production(&sandbox, "copied", &nomad(), &[each_second]).await;
    let (cluster, api) = up(&sandbox, "copied", &nomad(), &["--snapshot", &snapshot]).await;
    assert_eq!(
        (cluster.regions(), cluster.agents().len()),
        (vec!["north"], 1)
    );
    assert_eq!(
        api.get_value("var/db", &Query::default())
            .await
            .unwrap()
            .value["Items"]["password"],
        SECRET
    );
    assert_eq!(
        why_unmarked(&api).await,
        Some(format!("the namespace `{MARK}` names none of its servers"))
    );
    let allocations = count(&api, "allocations").await;
    // Each time that it is due, the servers create a job.
    wait_for(&api, "jobs", count(&api, "jobs").await + 2).await;
    assert_eq!(count(&api, "allocations").await, allocations);
    assert_refused(&sandbox, &["start", "copied", "--add-client"], "--snapshot").await;

    let outside = std::net::TcpListener::bind((cluster.record().subnet.gateway(), 0)).unwrap();
    let connect = format!(
        ": </dev/tcp/{}",
        outside.local_addr().unwrap().to_string().replace(':', "/")
    );
    let tried = cluster
        .exec(
            &cluster.agents()[0].name,
            &["bash".to_owned(), "-c".to_owned(), connect],
        )
        .await
        .unwrap();
    assert!(
        tried.code == 1 && tried.text.contains("connect"),
        "{tried:?}"
    );
    let mut refused = api.job_whole("invoices").await.unwrap();
    refused["Type"] = json!(SECRET);
    assert!(
        api.plan(&refused)
            .await
            .unwrap_err()
            .to_string()
            .contains(SECRET)
    );
    assert!(
        !sandbox
            .run_ok(&["logs", "copied", "server-1"])
            .await
            .contains(SECRET)
    );
    sandbox.run_ok(&["down", "copied"]).await;
    sandbox.assert_nothing_left("copied").await;
    assert_damage_is_refused(&sandbox, snapshot).await;
}

async fn assert_damage_is_refused(sandbox: &Sandbox, snapshot: String) {
    let (whole, again) = (
        std::fs::read(&snapshot).unwrap(),
        [
            "up",
            "copied",
            "--engine=simulator",
            "--snapshot",
            &snapshot,
        ],
    );
    for (bytes, why) in [
        (&whole[..], "needs real Nomad"),
        (&whole[..whole.len() - 5], "cut short"),
        (&whole[1..], "not a snapshot"),
        (&[], "not a snapshot"),
    ] {
        std::fs::write(&snapshot, bytes).unwrap();
        assert_refused(sandbox, &again, why).await;
    }
}

pub fn all_text(path: &Path) -> String {
    match path.read_dir() {
        Ok(entries) => entries
            .map(|entry| all_text(&entry.unwrap().path()))
            .collect(),
        Err(_) => std::fs::read_to_string(path).unwrap(),
    }
}

async fn an_upgrade_of_nomad_itself_names_each_problem_and_no_secret() {
    let sandbox = Sandbox::new().await;
    let [older, old, new] =
        ["1.7.7", "1.9.7", "1.11.3"].map(|version| find::nomad_of(version).unwrap());
    let jobs = [
        job("fine", "", ""),
        job("edge", "", "max_client_disconnect = \"1h\""),
        job("fenced", "", "stop_after_client_disconnect = \"1h\""),
        job("alloc", "", ""),
        job(
            "sweep",
            "type = \"sysbatch\"",
            "reschedule {\nattempts = 1\ninterval = \"1h\"\ndelay = \"5s\"\ndelay_function = \"constant\"\n}",
        ),
    ];
    let snapshot = production(&sandbox, "outdated", &old, &jobs).await;
    assert_refused(
        &sandbox,
        &[
            "up",
            "outdated",
            "--engine=binary",
            "--nomad-binary",
            &older,
            "--snapshot",
            &snapshot,
        ],
        "too new for Nomad 1.7.7",
    )
    .await;
    let file = sandbox.folder.path().join("server.hcl");
    let file = file.display().to_string();
    std::fs::write(&file, format!("data_dir = \"/data\"\nserver {{\nenabled = true\n}}\nkeyring \"kms\" {{}}\nconsul {{\ntoken = \"{SECRET}\"\n}}\n")).unwrap();
    let report = super::run(
        &sandbox,
        &old,
        &[
            "cluster-upgrade",
            "--snapshot",
            &snapshot,
            "--upgrade-to",
            &new,
            "--agent-config",
            &file,
        ],
        Verdict::Failed,
    )
    .await;
    let said = format!(
        "{}\n{}",
        report.reason.as_ref().unwrap(),
        report.notes().join("\n")
    );
    eprintln!("{said}");
    for part in [
        "`max_client_disconnect` in job `edge`",
        "`stop_after_client_disconnect` in job `fenced`",
        "would reject job `alloc`",
        "would reject job `sweep`",
        "rejects the configuration",
        "everything is still there",
        "no problem was found in 1 of 5 jobs",
        "the way back: 1.9.7 loads",
    ] {
        assert!(said.contains(part), "{part}");
    }
    assert!(!all_text(&sandbox.folder.path().join("report")).contains(SECRET));
    sandbox.assert_nothing_left(&report.cluster).await;
}

async fn a_missing_root_key_does_not_fail_an_upgrade_of_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let all = ["1.7.7", "1.9.7", "1.11.3"].map(|version| find::nomad_of(version).unwrap());
    let snapshot = production(&sandbox, "keyless", &all[0], &[job("fine", "", "")]).await;
    for pair in all.windows(2) {
        let report = super::run(
            &sandbox,
            &pair[0],
            &[
                "cluster-upgrade",
                "--snapshot",
                &snapshot,
                "--upgrade-to",
                &pair[1],
            ],
            Verdict::Passed,
        )
        .await;
        assert!(
            report
                .notes()
                .iter()
                .any(|note| note.contains("for lack of their root key")),
            "{:?}",
            report.notes()
        );
    }
}

async fn a_job_that_nomad_itself_would_restart_is_named_with_its_field() {
    let sandbox = Sandbox::new().await;
    let [old, new] = ["1.6.3", "1.7.7"].map(|version| find::nomad_of(version).unwrap());
    let snapshot = production(
        &sandbox,
        "restarting",
        &old,
        &[job("agent", "type = \"system\"", "")],
    )
    .await;
    let report = super::run(
        &sandbox,
        &old,
        &[
            "cluster-upgrade",
            "--snapshot",
            &snapshot,
            "--upgrade-to",
            &new,
        ],
        Verdict::Failed,
    )
    .await;
    assert_eq!(
        report.reason.as_ref().unwrap(),
        "Nomad 1.7.7 would restart the unchanged job `agent`; its plan changes `main.Consul`"
    );
    // Snapshots of this version do not have the files of jobs.
    let notes = report.notes().join("\n");
    assert!(
        notes.contains("not tested: the files of 1 of 1 jobs"),
        "{notes}"
    );
}
