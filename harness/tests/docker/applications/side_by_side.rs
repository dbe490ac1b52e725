//! Several clusters at the same time give the results of one, and say that they shared the machine.

use serde_json::Value;

use super::assert_line;
use super::folders::add;
use super::mistakes::SPREAD;
use crate::Sandbox;

crate::tests! {
    scenarios_share_the_machine_by_default_and_repetitions_do_not: [Agents, Variant],
    further_clusters_start_the_jobs_again_and_find_their_mistakes: [Agents, Variant],
}

/// Runs a command with the default number of clusters. Returns its exit code, its output, and its reports.
async fn rehearse(sandbox: &Sandbox, line: &str) -> (i32, String, Vec<Value>) {
    let mut command = sandbox.rehearse();
    command
        .args(line.split(' '))
        .args(["--engine=simulator", "--time-scale=3"])
        .args(["--report", "reports"])
        .current_dir(sandbox.folder.path())
        .env_remove("REHEARSE_JOBS");
    let (code, out, err) = sandbox.texts(command).await;
    let results = sandbox.folder.path().join("reports/results.json");
    let results = std::fs::read(results).expect(&err);
    (code, out + &err, serde_json::from_slice(&results).unwrap())
}

async fn scenarios_share_the_machine_by_default_and_repetitions_do_not() {
    let sandbox = Sandbox::without_docker().await;
    for name in ["a", "b", "c", "d"] {
        let script = format!(
            "scenario \"{name}\" {{\n description = \"a leader\"\n \
             cluster {{\n servers = 1\n clients = 1\n }}\n \
             expect \"leader\" {{\n throughout = \"1s\"\n }}\n}}\n"
        );
        std::fs::write(sandbox.folder.path().join(format!("{name}.hcl")), script).unwrap();
    }
    let (code, text, reports) = rehearse(&sandbox, "run a.hcl b.hcl c.hcl d.hcl").await;
    assert_eq!(code, 0, "{text}");
    assert_ne!(reports[0]["cluster"], reports[1]["cluster"]);
    assert_line(&text, &["passed", "beside", "other run"]);

    let (code, text, reports) = rehearse(&sandbox, "run a.hcl --repeat=4").await;
    assert_eq!(code, 0, "{text}");
    assert_eq!(reports[0]["cluster"], reports[1]["cluster"]);
    assert!(!text.contains("beside"), "{text}");
}

async fn further_clusters_start_the_jobs_again_and_find_their_mistakes() {
    let sandbox = Sandbox::without_docker().await;
    let affinity = r#"affinity {
      attribute = "${node.unique.name}"
      operator  = "!="
      value     = "client-1"
      weight    = -100"#;
    add(&sandbox, "web", &[(SPREAD, affinity)]);
    let (code, text, reports) = rehearse(&sandbox, "job test jobs --jobs=2").await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["web ", "failed", "client-loss"]);
    assert_line(&text, &["were on one node", "`affinity`"]);

    let of = |scenario| Vec::from_iter(reports.iter().filter(|run| run["scenario"] == scenario));
    let starts = of("job-start");
    assert_eq!(starts.len(), 2, "{text}");
    assert_ne!(starts[0]["cluster"], starts[1]["cluster"]);
    assert_eq!(starts[0]["runs_beside"], Value::Null);
    assert_eq!(of("job-rollout")[0]["runs_beside"], 1);
}
