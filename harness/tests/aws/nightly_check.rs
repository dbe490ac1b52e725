//! The manual's nightly check, on a mock of a production cluster.

use std::process::Output;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fake_nomad::{FakeNomad, Machine, TOKEN};
use crate::moto::rehearse;

crate::tests! {
    a_group_may_scale_but_one_of_its_nodes_must_take_work: [],
    a_cluster_whose_nodes_nomad_has_forgotten_does_not_pass: [],
    an_older_inventory_stays_but_does_not_pass_for_one_that_failed: [],
    an_older_pass_does_not_stand_in_for_a_run_that_could_not_attach: [],
    a_node_that_is_down_counts_only_while_its_machine_runs: [],
    a_machine_must_get_an_agent_unless_it_boots_or_the_baseline_has_its_group_without_one: [],
    the_printed_block_accepts_the_parts_that_were_not_read_and_no_new_one: [],
}

const BY_ADDRESS: &str = "--target=nomad";
const BY_TAG: &str = "--attach-tag=env=prod";
const LONG_AGO: &str = "2020-01-01T00:00:00.000Z";

struct Check {
    nomad: FakeNomad,
    source: &'static str,
    folder: TempDir,
}

impl Check {
    /// Takes no inventory yet. The server is also a client, and two more clients are in the pool `batch`.
    async fn of(source: &'static str) -> Self {
        let nomad = FakeNomad::start(3).await;
        let folder = tempfile::tempdir().unwrap();
        let check = Self {
            nomad,
            source,
            folder,
        };
        check.set_in_batch("NodePool", &json!("batch"));
        check
    }

    fn set_in_batch(&self, field: &str, value: &Value) {
        for node in &mut self.nomad.world().nodes[1..] {
            node[field] = value.clone();
        }
    }

    fn add_machine(&self, group: &'static str, launched: &'static str) {
        let mut world = self.nomad.world();
        let number = world.instances;
        world.instances += 1;
        world.machines.insert(
            number,
            Machine {
                group,
                address: "",
                launched,
            },
        );
    }

    async fn run(&self, words: &[&str], report: &str) -> Output {
        rehearse(self.folder.path())
            .args(words)
            .args([self.source, "--report", report])
            .env("NOMAD_ADDR", self.nomad.address())
            .env("NOMAD_TOKEN", TOKEN)
            .env("AWS_ENDPOINT_URL", self.nomad.address())
            .output()
            .await
            .unwrap()
    }

    async fn take(&self, report: &str) -> Output {
        let output = self.run(&["inventory"], report).await;
        assert!(matches!(output.status.code(), Some(0 | 31)), "{output:?}");
        output
    }

    async fn compare(&self, words: &str) -> Output {
        rehearse(self.folder.path())
            .args(["compare", "--tolerance=clients=free"])
            .args(words.split_whitespace())
            .output()
            .await
            .unwrap()
    }

    async fn tonight(&self) -> Output {
        self.take("tonight").await;
        self.compare("baseline tonight").await
    }
}

#[track_caller]
fn expect(output: &Output, code: i32, texts: &[&str]) {
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    let printed = String::from_utf8_lossy(&output.stdout);
    for text in texts {
        assert!(printed.contains(text), "{text}\n{printed}");
    }
}

async fn a_group_may_scale_but_one_of_its_nodes_must_take_work() {
    for (field, value, state) in [
        ("Status", json!("down"), "down"),
        ("Status", json!("disconnected"), "disconnected"),
        ("SchedulingEligibility", json!("ineligible"), "ineligible"),
        ("Drain", json!(true), "draining"),
        (
            "NodeResources",
            json!({ "Cpu": { "CpuShares": 0 } }),
            "without CPU or memory",
        ),
    ] {
        let check = Check::of(BY_ADDRESS).await;
        check.take("baseline").await;
        check.nomad.world().nodes[1][field] = value.clone();
        let counted = format!("; 1 of 3 nodes in `tonight` cannot take work (1 {state})");
        expect(&check.tonight().await, 0, &[&counted]);

        check.set_in_batch(field, &value);
        let named = format!("cannot take work: `batch` (2 {state})");
        expect(&check.take("tonight").await, 0, &[&named]);
        let drift = format!("drift: ready.batch: 2 ready in `baseline`, 2 {state} in `tonight`");
        let expected = [drift.as_str(), "including all of `batch`"];
        expect(&check.compare("baseline tonight").await, 40, &expected);
        expect(&check.compare("tonight baseline").await, 40, &[]);
        expect(
            &check.compare("tonight tonight").await,
            0,
            &["2 of 3 nodes"],
        );
        let accepted = "baseline tonight --tolerance ready.batch=free";
        expect(&check.compare(accepted).await, 0, &["accepted"]);

        check.nomad.world().nodes.truncate(1);
        check.take("later").await;
        let expected = ["drift: ready.batch: 2 ready in `baseline`, no nodes in `later`"];
        expect(&check.compare("baseline later").await, 40, &expected);
        expect(&check.compare("later baseline").await, 40, &[]);
        let accepted = "baseline later --tolerance ready.batch=free";
        expect(&check.compare(accepted).await, 0, &[]);
        expect(&check.compare("tonight later").await, 0, &[]);
    }
}

async fn the_printed_block_accepts_the_parts_that_were_not_read_and_no_new_one() {
    let check = Check::of(BY_ADDRESS).await;
    let deny = |agent, path| check.nomad.replace(agent, path, 403, Value::Null);
    deny(1, "agent/self");
    deny(0, "namespaces");
    check.take("baseline").await;
    expect(&check.tonight().await, 31, &["4 parts not read"]);
    let own_key = "not_read.configuration.clients.batch.box-1=free";
    let block = [own_key, "not_read.namespace=free"];
    expect(
        &check.compare("baseline tonight --verbose").await,
        31,
        &block,
    );
    let accepting =
        |key| format!("baseline tonight --tolerance {key} --tolerance not_read.namespace=free");
    let first_line = "passed: no differences in the inventories, apart from 4 accepted\n";
    expect(&check.compare(&accepting(own_key)).await, 0, &[first_line]);

    deny(2, "agent/self");
    check.take("tonight").await;
    let new_gap = "not read: configuration of client-2: in `tonight`";
    expect(&check.compare(&accepting(own_key)).await, 31, &[new_gap]);
    let group_key = "not_read.configuration.clients.batch=free";
    expect(
        &check.compare("baseline tonight --verbose").await,
        31,
        &[group_key],
    );
    expect(
        &check.compare(&accepting(group_key)).await,
        0,
        &[first_line],
    );

    deny(0, "node/pools");
    check.take("tonight").await;
    expect(
        &check.compare(&accepting(group_key)).await,
        31,
        &["1 part not read"],
    );
    check.set_in_batch("Meta", &json!({ "env": "changed" }));
    check.take("tonight").await;
    expect(
        &check.compare(&accepting(group_key)).await,
        40,
        &["drift: client.meta.env"],
    );
}

async fn a_cluster_whose_nodes_nomad_has_forgotten_does_not_pass() {
    let check = Check::of(BY_ADDRESS).await;
    let only_server = json!({
        "config": { "Server": { "Enabled": true }, "Client": { "Enabled": false } },
        "member": { "Tags": { "id": "s" } },
    });
    check.nomad.replace(0, "agent/self", 200, only_server);
    check.take("baseline").await;
    check.nomad.replace(0, "nodes", 200, json!([]));
    let expected = [
        "; `tonight` has no node of `batch`",
        "drift: ready.batch: 2 ready",
    ];
    expect(&check.tonight().await, 40, &expected);
}

async fn an_older_inventory_stays_but_does_not_pass_for_one_that_failed() {
    let check = Check::of(BY_ADDRESS).await;
    check.take("baseline").await;
    let file = check.folder.path().join("tonight/inventory.json");
    // A dry run takes an inventory, too.
    for words in [&["inventory"][..], &["run", "job-rollout"]] {
        expect(&check.tonight().await, 0, &[]);
        let older = std::fs::read(&file).unwrap();

        check.nomad.replace(0, "nodes", 403, Value::Null);
        expect(&check.run(words, "tonight").await, 2, &[]);
        assert_eq!(std::fs::read(&file).unwrap(), older);
        for sides in ["baseline tonight", "baseline tonight/inventory.json"] {
            let expected = [
                "inconclusive: nothing could be compared",
                "has written none",
            ];
            expect(&check.compare(sides).await, 31, &expected);
        }

        let nodes = json!(check.nomad.world().nodes);
        check.nomad.replace(0, "nodes", 200, nodes);
    }
}

async fn an_older_pass_does_not_stand_in_for_a_run_that_could_not_attach() {
    let check = Check::of(BY_ADDRESS).await;
    let older = check.folder.path().join("live/job-rollout-0");
    std::fs::create_dir_all(&older).unwrap();
    let passed = include_str!("../stored/5cc14e45/result.json");
    std::fs::write(older.join("result.json"), passed).unwrap();
    expect(&check.compare("live/job-rollout-0 live").await, 0, &[]);

    check.nomad.replace(0, "nodes", 403, Value::Null);
    let refused = check.run(&["run", "job-rollout", "--yes"], "live").await;
    expect(&refused, 2, &[]);
    let missing = "has no verdict for job-rollout (not run)";
    expect(
        &check.compare("live/job-rollout-0 live").await,
        31,
        &[missing],
    );
}

async fn a_node_that_is_down_counts_only_while_its_machine_runs() {
    let check = Check::of(BY_TAG).await;
    check.take("baseline").await;
    check.set_in_batch("Status", &json!("down"));
    check.nomad.world().nodes[1]["Address"] = json!("127.0.0.9");
    let machine = Machine {
        group: "workers",
        address: "127.0.0.9",
        launched: LONG_AGO,
    };
    check.nomad.world().machines.insert(1, machine);
    check.nomad.world().instances = 2;
    let expected = [
        "ready.batch: 2 ready in `baseline`, 1 down in",
        "drift: no_agent.workers: ",
    ];
    expect(&check.tonight().await, 40, &expected);

    check.nomad.world().instances = 1;
    let expected = [
        "failed: 1 difference in",
        "ready.batch: 2 ready in `baseline`, no nodes in",
    ];
    expect(&check.tonight().await, 40, &expected);
}

async fn a_machine_must_get_an_agent_unless_it_boots_or_the_baseline_has_its_group_without_one() {
    let mut check = Check::of(BY_ADDRESS).await;
    check.take("without-machines").await;
    check.source = BY_TAG;
    check.nomad.world().machines.entry(1).or_default().group = "workers";
    check.add_machine("bastion", LONG_AGO);
    expect(
        &check.take("baseline").await,
        0,
        &["no agent: `bastion` (i-03)"],
    );
    let named = "; no agent runs on 1 machine in `baseline` (i-03)";
    expect(
        &check.compare("without-machines baseline").await,
        0,
        &[named],
    );

    check.add_machine("bastion", LONG_AGO);
    check.add_machine("workers", "2999-01-01T00:00:00.000Z");
    expect(&check.tonight().await, 0, &[]);

    check.add_machine("workers", LONG_AGO);
    check.add_machine("never-started", LONG_AGO);
    let expected = [
        "2 differences in the inventories; no agent runs on 2 machines in `tonight` (i-07, i-06)",
        "drift: no_agent.workers: 0 in `baseline`, 1 in `tonight`",
        "drift: no_agent.never-started: ",
    ];
    expect(&check.tonight().await, 40, &expected);
    let expected = ["1 difference in", "drift: no_agent.workers: not known in"];
    expect(
        &check.compare("without-machines tonight").await,
        40,
        &expected,
    );
    let accepted = "baseline tonight --tolerance no_agent=free";
    expect(&check.compare(accepted).await, 0, &["2 accepted"]);
}
