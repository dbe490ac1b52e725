//! What earlier releases have stored still opens. `stored/README.md` says how each file was made.

use std::fs;
use std::path::Path;
use std::process::Command;

use nomad_harness::Cluster;
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_cluster::local::StateRoot;
use rehearse_live::cluster::{MachineChange, MachineJournal};
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_scenario::report::{Report, Verdict};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

crate::tests! {
    a_cluster_folder_opens: [],
    a_secured_cluster_of_from_opens_with_its_inventory: [],
    a_heal_journal_opens: [],
    the_report_of_each_release_opens: [],
    twins_accepted_findings_capacity_and_certificates_are_read_whole: [],
    a_job_test_opens_with_all_its_runs: [],
    an_inventory_equals_itself_and_differs_from_a_changed_copy: [],
    an_inventory_with_plain_values_gives_a_twin_its_settings: [],
}

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stored");

fn a_cluster_folder_opens() {
    let root = tempfile::tempdir().unwrap();
    let folder = root.path().join("released");
    fs::create_dir(&folder).unwrap();
    fs::copy(
        Path::new(STORED).join("cluster.json"),
        folder.join("cluster.json"),
    )
    .unwrap();
    let record = StateRoot::new(root.path())
        .cluster("released")
        .read()
        .unwrap();
    assert_eq!(record.spec.name.as_str(), "released");
    let agents: Vec<_> = record.agents.iter().map(|agent| &agent.container).collect();
    assert_eq!(
        agents,
        ["rehearse-released-server-1", "rehearse-released-client-1"]
    );
}

fn a_secured_cluster_of_from_opens_with_its_inventory() {
    let stored = format!("{STORED}/16773a2e");
    let record = StateRoot::new(&stored).cluster("secured").read().unwrap();
    let client = &record.spec.adoption.unwrap().agents[1];
    assert_eq!(client.setting("client.enabled").unwrap().value, true);
    assert!(client.substitutions.iter().any(|own| own.key == "tls.http"));

    let inventory = format!("{stored}/inventory.json");
    let compared = Command::new(env!("CARGO_BIN_EXE_rehearse"))
        .args(["compare", &inventory, &inventory])
        .output()
        .unwrap();
    // The settings of the server that `--from` had added were never read.
    let text = String::from_utf8_lossy(&compared.stdout);
    assert!(
        compared.status.code() == Some(31) && text.contains("our-server"),
        "{compared:?}"
    );
}

fn a_heal_journal_opens() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("journal");
    fs::copy(Path::new(STORED).join("heal-journal"), &path).unwrap();
    let left = MachineJournal::open(&path).unwrap().unhealed();
    let left: Vec<_> = left
        .into_iter()
        .map(|entry| (entry.instance_id, entry.done))
        .collect();
    let peers = vec!["10.0.0.4".parse().unwrap()];
    let expected = [
        ("i-3".to_owned(), MachineChange::Terminate),
        ("i-2".to_owned(), MachineChange::Isolate { peers }),
    ];
    assert_eq!(left, expected);
}

fn the_report_of_each_release_opens() {
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("page.html");
    // The first is of d1cb1e89.
    for (file, scenario) in [
        ("result.json", "mutual-tls-refusals"),
        ("659847d4/result.json", "job-rollout"),
        ("80a7fefd/result.json", "job-rollout"),
        ("c44f6623/result.json", "job-rollout"),
        ("de9ecd8c/result.json", "job-rollout"),
        ("1cf4235a/result.json", "job-rollout"),
        ("58854b1b/result.json", "job-rollout"),
        ("58854b1b/scheduler-soak/result.json", "soak"),
        ("80f090ea/result.json", "job-rollout"),
        ("5cc14e45/result.json", "job-rollout"),
        ("0529b715/result.json", "job-rollout"),
        ("0529b715/capacity/result.json", "capacity"),
    ] {
        let path = format!("{STORED}/{file}");
        let report: Report = serde_json::from_slice(&fs::read(&path).unwrap()).expect(file);
        assert_eq!(report.verdict, Verdict::Passed, "{file}");
        let compared = Command::new(env!("CARGO_BIN_EXE_rehearse"))
            .args(["compare", &path, &path, "--format", "json", "--html"])
            .arg(&page)
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&compared.stderr);
        assert_eq!(compared.status.code(), Some(0), "{file}: {errors}");
        let json = String::from_utf8(compared.stdout).unwrap();
        assert!(json.contains(scenario), "{file}: {json}");
        for measure in &report.measures {
            assert!(json.contains(&measure.name), "{file}: {json}");
        }
        assert!(fs::read_to_string(&page).unwrap().contains(scenario));
        fs::remove_file(&page).unwrap();
    }
}

fn twins_accepted_findings_capacity_and_certificates_are_read_whole() {
    fn assert_whole<T: DeserializeOwned + Serialize>(file: &str, parts: &[&str]) {
        let bytes = fs::read(format!("{STORED}/0529b715/{file}")).unwrap();
        let stored: Value = serde_json::from_slice(&bytes).unwrap();
        let read = json!(serde_json::from_slice::<T>(&bytes).expect(file));
        for part in parts {
            assert!(!stored[part].is_null(), "{file}: {part}");
            assert_eq!(read[part], stored[part], "{file}: {part}");
        }
    }

    assert_whole::<Report>("result.json", &["twin", "findings"]);
    assert_whole::<Report>("capacity/result.json", &["capacity"]);
    assert_whole::<Inventory>("inventory.json", &["certificates", "inventory"]);
}

fn a_job_test_opens_with_all_its_runs() {
    for release in ["5cc14e45", "0529b715"] {
        assert_has_all_runs(&format!("{STORED}/{release}/job-test"));
    }
}

fn assert_has_all_runs(stored: &str) {
    let compared = Command::new(env!("CARGO_BIN_EXE_rehearse"))
        .args(["compare", stored, stored, "--format", "json"])
        .output()
        .unwrap();
    let json = String::from_utf8(compared.stdout).unwrap();
    for part in [
        "job-start",
        "job-rollout",
        "node-drain",
        "client-loss",
        "leader-failover",
        "web_requests_lost",
    ] {
        assert!(json.contains(part), "{part}: {json}");
    }
}

fn an_inventory_with_plain_values_gives_a_twin_its_settings() {
    let builder = Cluster::builder().like(format!("{STORED}/5cc14e45"));
    let request = builder.into_setup().unwrap().request;
    assert_eq!((request.spec.servers, request.spec.clients), (1, 2));

    let settings = request.twin.unwrap().agent_settings(&request.spec);
    let of_client = &settings[&AgentName::new(Role::Client, 1)];
    assert!(
        of_client["client.meta.rack"].contains("r1"),
        "{of_client:?}"
    );
}

fn an_inventory_equals_itself_and_differs_from_a_changed_copy() {
    for release in ["58854b1b", "80f090ea", "5cc14e45", "0529b715"] {
        compare_with_copies(&format!("{STORED}/{release}/inventory.json"));
    }
}

fn compare_with_copies(stored: &str) {
    let text = fs::read_to_string(stored).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("inventory.json");
    // Nothing, a setting of the cluster, and one of the clients.
    for (old, new, code) in [
        ("", "", 0),
        ("binpack", "spread", 40),
        ("/opt/cni/bin", "/srv/cni/bin", 40),
    ] {
        fs::write(&copy, text.replace(old, new)).unwrap();
        let compared = Command::new(env!("CARGO_BIN_EXE_rehearse"))
            .args(["compare", stored])
            .arg(&copy)
            .current_dir(folder.path())
            .output()
            .unwrap();
        assert_eq!(
            compared.status.code(),
            Some(code),
            "{stored}, {new}: {compared:?}"
        );
    }
}
