//! `--target aws` and `--target nomad`, on machines that have nothing of ours: see `tests/machines/README.md`.

pub mod dry_run;
mod guard;
pub mod lost;
mod machines;
pub mod sample;
pub mod shared;
mod team;
pub mod twin;

use serde_json::Value;

use self::machines::{Machines, TASK_PORTS, in_repository};
use crate::needs::find;

crate::tests! {
    our_terraform_gives_the_same_results_here_and_live_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Variant],
    a_private_cluster_is_tested_and_healed_through_ssh_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
    an_address_is_enough_and_the_users_job_comes_back_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
    every_offered_scenario_passes_with_our_terraform_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
    every_offered_scenario_passes_with_drain_on_shutdown_on_nomad_itself: [Nomad, Docker, Namespaces, Machines, Nightly],
}

const AWS: &str = "--target aws --attach infra";

/// Returns the scenarios that would run. `patterns` are their names, or empty.
async fn offered(machines: &Machines, patterns: &str) -> Vec<String> {
    let dry_run = machines
        .json(&format!(
            "rehearse run {patterns} {AWS} --stop-machines --format json"
        ))
        .await;
    let scenarios = dry_run["scenarios"].as_array().unwrap().iter();
    let offered = scenarios.filter(|scenario| scenario["skipped"].is_null());
    let names: Vec<_> = offered
        .map(|scenario| scenario["name"].as_str().unwrap().to_owned())
        .collect();
    assert!(names.len() >= 14, "{dry_run:#}");
    names
}

async fn our_terraform_gives_the_same_results_here_and_live_on_nomad_itself() {
    let mut machines = Machines::of_our_terraform().await;
    an_inventory_only_describes(&machines).await;
    let unasked = offered(&machines, "").await;
    for (name, is_offered) in [
        ("client-loss", false),
        ("node-drain", false),
        ("leader-failover", true),
        ("rolling-restart", true),
        ("quorum-loss-and-recovery", false),
        ("all-clients-restart", false),
        ("system-job-and-new-client", false),
    ] {
        assert_eq!(
            unasked.iter().any(|offered| offered == name),
            is_offered,
            "{name}"
        );
    }
    assert_eq!(
        machines.read("calls.jsonl").matches("SendCommand").count(),
        1
    );
    let scripts = in_repository("harness/live/src/cluster/scripts");
    let inspect = ["agent.sh", "inspect.sh"]
        .map(|name| std::fs::read_to_string(scripts.join(name)).unwrap())
        .concat();
    for line in machines.read("calls.jsonl").lines() {
        let call: Value = serde_json::from_str(line).unwrap();
        let action = call["Action"].as_str().unwrap();
        let only_reads =
            action.starts_with("Describe") || action.starts_with("Get") || call["DryRun"] == "true";
        assert!(
            only_reads || call["Parameters"]["commands"] == Value::from_iter(inspect.lines()),
            "the dry run sent {call}"
        );
    }

    // The outputs name another version than the one that runs.
    let run = "rehearse run leader-failover job-rollout";
    let live = machines.after_dry_run(&format!("{run} {AWS}")).await;
    machines
        .expect(
            &format!("{live} --report live"),
            0,
            &[
                "2 passed",
                "Nomad 1.11.3 (aws)",
                "other jobs: 0 of 5 lost an allocation",
            ],
        )
        .await;
    lost::a_killed_run_is_healed(&machines, true).await;
    machines.remove().await;

    the_local_copy_has_no_drift(&machines, run).await;
    // Only the test machines have `tests/machines/guest/client.hcl`.
    let expected = [
        "verdicts agree; 4 differences",
        "drift: client.cpu_total_compute",
        "drift: client.options.fingerprint.denylist",
        "drift: node.Drivers.docker of client-1..3",
        "drift: client.options.driver.allowlist",
    ];
    machines
        .expect("rehearse compare local live", 40, &expected)
        .await;
}

async fn an_inventory_only_describes(machines: &Machines) {
    let inventory = "rehearse inventory --attach infra --report live-inventory";
    machines
        .expect(inventory, 0, &["3 servers and 3 clients"])
        .await;
    for line in machines.read("calls.jsonl").lines() {
        let call: Value = serde_json::from_str(line).unwrap();
        let action = call["Action"].as_str().unwrap();
        assert!(
            ["DescribeInstances", "GetCallerIdentity"].contains(&action),
            "{call}"
        );
    }
}

/// Runs the rest of the README's drift check, and `run` on the same cluster.
async fn the_local_copy_has_no_drift(machines: &Machines, run: &str) {
    let name = format!("drift-{}", rand::random::<u32>());
    let mut up = machines.command(&format!(
        "rehearse up {name} --from infra --engine binary -var raw_exec=true -var nomad_version=1.11.3"
    ));
    up.args(["-var", TASK_PORTS, "--nomad-binary"])
        .arg(find::nomad().unwrap());
    machines.expect_of(up, 0, &[]).await;
    let inventory = format!("rehearse inventory {name} --report local-inventory");
    machines
        .expect(&inventory, 0, &["3 servers and 3 clients"])
        .await;
    let run = format!("{run} --cluster {name} --report local");
    machines.expect(&run, 0, &["2 passed"]).await;
    machines
        .expect(&format!("rehearse down {name}"), 0, &[])
        .await;
    // These differences are real: see `tests/machines/guest/client.hcl`.
    let compare = "rehearse compare local-inventory live-inventory \
                   --tolerance node.Drivers.docker=free --tolerance client.options=free \
                   --tolerance client.cpu_total_compute=free";
    machines.expect(compare, 0, &["4 accepted"]).await;
}

async fn a_private_cluster_is_tested_and_healed_through_ssh_on_nomad_itself() {
    let mut machines = Machines::private(&[]).await;
    an_inventory_only_describes(&machines).await;
    machines.write(
        "careless",
        &format!(
            "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n{}",
            machines.read("ssh_config")
        ),
    );
    machines
        .expect(
            &format!("rehearse run leader-failover job-rollout {AWS} --ssh-config careless"),
            0,
            &[
                "skip `leader-failover`",
                "Host key verification failed",
                "skip `job-rollout`",
                "Allow TCP 20000-32000",
            ],
        )
        .await;

    // The last dry run has skipped the scenario, so it needs a new one.
    for (yes, expected) in [("", "run `leader-failover`"), (" --yes", "1 passed")] {
        let mut by_tag = machines.command(&format!(
            "rehearse run leader-failover --target aws --attach-tag Stack=batch{yes}"
        ));
        by_tag
            .env_remove("NOMAD_ADDR")
            .env("AWS_REGION", "eu-west-1");
        machines
            .expect_of(by_tag, 0, &[expected, "kill, pause, isolate (ssh)"])
            .await;
    }

    lost::a_killed_run_is_healed(&machines, false).await;
    assert!(
        !machines.read("calls.jsonl").contains("StopInstances"),
        "an autoscaling group would replace the machine"
    );
    machines.remove().await;
}

async fn an_address_is_enough_and_the_users_job_comes_back_on_nomad_itself() {
    let mut machines = Machines::private(&[]).await;
    machines.write("site.nomad.hcl", include_str!("site.nomad.hcl"));
    machines.expect("nomad namespace apply web", 0, &[]).await;
    machines
        .expect("nomad job run -var text=theirs site.nomad.hcl", 0, &[])
        .await;
    let inspect = "nomad job inspect -namespace web site";
    let before = machines.json(inspect).await;

    let expected = [
        "run `node-drain`",
        "`logs` (namespace `team`), `site` (namespace `web`).",
        "run `leadership-transfer`",
        "skip `leader-failover`",
    ];
    machines
        .expect(
            "rehearse run node-drain leadership-transfer leader-failover --target nomad",
            0,
            &expected,
        )
        .await;
    let rollout = "rehearse run job-rollout --target nomad --job site.nomad.hcl";
    machines.expect(rollout, 2, &["`text`"]).await;
    let beside = format!("{rollout} --job-var text=ours");
    let beside = machines.after_dry_run(&beside).await;
    machines.expect(&beside, 31, &["--replace-job site"]).await;
    assert_eq!(machines.json(inspect).await, before);

    let unchanged = "rehearse run leadership-transfer --target nomad --job site.nomad.hcl --job-var text=theirs --replace-job site";
    machines
        .expect(unchanged, 0, &["its first deployment is not tested"])
        .await;

    let tests = r#"--request http://site/ --request-expect ours --check 'http_proxy=http://127.0.0.1:1 curl -fsS $REHEARSE_SERVICE_SITE | grep ours'"#;
    let replace = format!("{rollout} --job-var text=ours --replace-job site {tests}");
    let replace = machines.after_dry_run(&replace).await;
    machines.expect(&replace, 0, &["1 passed"]).await;
    let after = machines.json(inspect).await;
    for key in ["TaskGroups", "Meta", "CreateIndex", "Stable"] {
        assert_eq!(after["Job"][key], before["Job"][key], "{key}");
    }
    machines
        .expect(
            "nomad job inspect -namespace web -hcl site",
            0,
            &["variable \"text\""],
        )
        .await;

    a_job_stays_in_the_namespace_that_it_names(&machines).await;
    lost::the_journals_alone_are_enough(&machines).await;
    machines.remove().await;
}

async fn a_job_stays_in_the_namespace_that_it_names(machines: &Machines) {
    let job = "job \"named\" {\n namespace = \"default\"\n task \"t\" {\n driver = \"raw_exec\"\n config { command = \"true\" }\n }\n}\n";
    machines.write("named.nomad.hcl", job);
    let scenario = "scenario \"named\" {\n description = \"it names one\"\n submit { job = \"named.nomad.hcl\" }\n}\n";
    machines.write("named.scenario.hcl", scenario);
    let mut dry_run = machines.command("rehearse run named.scenario.hcl --target nomad");
    dry_run.env("NOMAD_NAMESPACE", "web");
    machines
        .expect_of(dry_run, 0, &["needs NOMAD_NAMESPACE=default"])
        .await;
}

async fn every_offered_scenario_passes(mut machines: Machines) {
    let (before, mut failed) = (machines.state().await, Vec::new());
    let names = offered(&machines, "*").await;
    assert!(names.len() >= 20, "{names:?}");
    for name in names {
        // Earlier scenarios have moved the other jobs since the first dry run.
        let dry_run = format!("rehearse run {name} {AWS} --stop-machines");
        machines.expect(&dry_run, 0, &[]).await;
        let mut run = machines.command(&format!("{dry_run} --yes --strict"));
        if !run.status().await.unwrap().success() {
            failed.push(name);
        }
        machines.returns_to(&before).await;
    }
    machines.remove().await;
    assert!(failed.is_empty(), "{failed:?}");
}

async fn every_offered_scenario_passes_with_our_terraform_on_nomad_itself() {
    every_offered_scenario_passes(Machines::of_our_terraform().await).await;
}

async fn every_offered_scenario_passes_with_drain_on_shutdown_on_nomad_itself() {
    let machines = Machines::private(&[]).await;
    machines.set_drain_on_shutdown().await;
    every_offered_scenario_passes(machines).await;
}
