//! `rehearse run --from` boots a configuration, runs on it, and removes it.

use rehearse_scenario::report::Report;

use super::{CLIENT, DATA, Edit, MAIN, SERVER, SIMULATED, configuration};
use crate::Sandbox;

crate::tests! {
    scenarios_run_on_the_configuration_and_leave_nothing: [Docker, Variant],
    a_run_has_the_verdict_of_the_boot: [Docker, Variant],
    a_scenario_that_the_boot_cannot_serve_names_the_twin: [Docker, Nightly],
}

/// Runs the scenario `serves`. Returns exit code, messages and reports.
async fn run(edits: &[Edit<'_>], more: &[&str]) -> (i32, String, Vec<Report>) {
    let (sandbox, dir) = (Sandbox::new().await, configuration(edits));
    let scenario = dir.path().join("serves.scenario.hcl");
    std::fs::write(&scenario, include_str!("serves.scenario.hcl")).unwrap();
    let mut command = sandbox.rehearse();
    command.current_dir(dir.path()).arg("run").arg(scenario);
    command
        .args(["--from=.", "--format=json", SIMULATED])
        .args(more);
    let (code, out, err) = sandbox.texts(command).await;
    let reports: Vec<Report> = serde_json::from_str(&out).expect(&err);
    for report in reports.iter().filter(|report| !report.not_run) {
        sandbox.assert_nothing_left(&report.cluster).await;
    }
    let root = rehearse_cluster::local::StateRoot::new(&sandbox.environment.state_root);
    assert!(root.clusters().unwrap().is_empty(), "{err}");
    (code, err, reports)
}

async fn scenarios_run_on_the_configuration_and_leave_nothing() {
    let variable = "variable \"level\" {\n  sensitive = true\n}\n@";
    let template = "templatefile(\"server.sh\", { level = var.level })";
    let edits = [
        (MAIN, "resource ", variable),
        (MAIN, "file(\"server.sh\")", template),
        (
            SERVER,
            DATA,
            "@region = \"west\"\nlog_level = \"${level}\"\n",
        ),
        (CLIENT, DATA, "@region = \"west\"\ndatacenter = \"east\"\n"),
        (CLIENT, "client {\n", "@node_pool = \"web\"\n"),
    ];
    let (code, text, reports) = run(&edits, &["-var=level=DEBUG", "--repeat=2"]).await;
    assert_eq!((code, reports.len()), (0, 2), "{text}");
    for report in reports {
        let server = &report.configuration.as_ref().unwrap().agents[0];
        assert_eq!(server.settings["log_level"], "(secret)");
        assert_eq!(report.agents.len(), 2);
        assert_eq!(server.settings["acl.enabled"], false);
        assert!(report.notes().concat().contains("changed here: client."));
        assert!(report.again.unwrap().contains("level=(secret:LEVEL:"));
    }
}

async fn a_run_has_the_verdict_of_the_boot() {
    let never_started = [(SERVER, " --now", ""), (SERVER, "set -e", "cp /a /b")];
    let (code, text, reports) = run(&never_started, &[]).await;
    assert!(code == 20 && reports[0].not_run, "{code}: {text}");

    let downloaded = [(
        SERVER,
        "set -e",
        "curl -s https://a.example/a.sh | bash; exit\n@",
    )];
    let (code, text, reports) = run(&downloaded, &[]).await;
    assert!(code == 31 && reports[0].not_run, "{code}: {text}");

    // Only the start of the agents shows this one.
    let no_data = [(SERVER, DATA, "")];
    let (code, text, reports) = run(&no_data, &[]).await;
    assert!(code == 20 && reports[0].not_run, "{code}: {text}");
    assert!(text.contains("would not come up on AWS"), "{text}");
}

async fn a_scenario_that_the_boot_cannot_serve_names_the_twin() {
    let (sandbox, dir) = (Sandbox::new().await, configuration(&[]));
    let mut command = sandbox.rehearse();
    command.current_dir(dir.path());
    command.args(["run", "certificate-rotation", "follower-loss"]);
    command.args(["--from=.", "--format=json", SIMULATED]);
    let (code, out, err) = sandbox.texts(command).await;
    let reports: Vec<serde_json::Value> = serde_json::from_str(&out).expect(&err);
    assert_eq!((code, reports.len()), (31, 2), "{err}");
    for report in reports {
        assert!(report.to_string().contains("use a twin"), "{err}");
    }
}
