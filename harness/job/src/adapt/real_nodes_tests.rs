//! Tests with the inventory of four nodes for services, one of which has volumes, and of a builder.

use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_nomad::twin::{OriginalCluster, Twin};

use super::*;

const JOB: &str = r#"job "app" {
  datacenters = ["eu"]
  # job
  group "g" {
    # group
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
      }
      # task
    }
  }
}
"#;
const VOLUME: &str = "volume \"v\" {\n type = \"host\"\n source = \"packages\"\n}\n";
const STATIC_PORT: &str = "network {\n port \"p\" { static = 2222 }\n}\n";
const CANARY: &str = "update {\n canary = 1\n}\n";

fn inventory() -> Value {
    let names = [json!(["a", "b", "c"]), json!(["store"]), json!(["builder"])];
    let main = [
        json!({ "datacenter": "eu", "client.node_class": "app" }),
        json!({
            "datacenter": "eu",
            "client.node_class": "app",
            "client.host_volume.packages.read_only": false,
            "client.host_volume.certs.read_only": true,
        }),
        json!({ "datacenter": "us", "client.node_class": "builder", "client.node_pool": "ci" }),
    ];
    let node = json!({
        "node.Drivers.raw_exec.Healthy": true,
        "node.Drivers.raw_exec.Attributes.driver.raw_exec": "true",
        "node.Attributes.os.name": "debian",
        "node.Meta.rack": "r1",
        "node.Meta.role": "a value with checksum b348",
    });
    let size = json!({ "cpu_mhz": 9000, "memory_mb": 17000, "reserved_cpu_mhz": 0, "reserved_memory_mb": 1000 });

    let mut file = json!({
        "agents": [{ "name": "server", "role": "server", "arch": "amd64", "emulated": false }],
        "schema": 1, "cluster": "prod", "started_at": "",
        "engine": { "kind": "nomad", "version": "1.11.3", "simulated": false },
        "configuration": { "not_read": [{ "agent": "server", "why": "no route" }] },
        "inventory": {
            "cluster": { "namespace.default": "present", "namespace.shop": "present" },
            "not_read": {},
        },
    });
    for (names, main) in names.iter().zip(main) {
        json::push(
            &mut file["configuration"]["agents"],
            json!({ "role": "client", "names": names, "settings": main }),
        );
        json::push(
            &mut file["inventory"]["machines"]["agents"],
            json!({ "role": "client", "names": names, "settings": node }),
        );
        for name in names.as_array().unwrap() {
            json::push(
                &mut file["agents"],
                json!({ "name": name, "role": "client", "arch": "amd64", "emulated": false }),
            );
            file["inventory"]["capacity"][name.as_str().unwrap()] = size.clone();
        }
    }
    file
}

fn twin(inventory: &Value) -> Twin {
    Twin::of(OriginalCluster::parse("prod", &inventory.to_string()).unwrap())
}

/// Returns three clients in another datacenter, of which the second has the volume.
fn cluster(inventory: &Value) -> ClusterFeatures {
    let mut features = tests::features();
    features.volumes = [("packages".to_owned(), ["client-2".to_owned()].into())].into();
    features.production.original = Some(twin(inventory).original);
    features
}

/// Returns the job with a text in place of a part of it.
fn file(part: &str, text: &str) -> ParsedJobFile {
    assert!(JOB.contains(part), "{part}");
    ParsedJobFile::read(&JOB.replace(part, text), |_| Values::default())
}

fn fitted(part: &str, text: &str, features: &ClusterFeatures) -> FittedJob {
    ParsedJob::of(file(part, text).to_json().unwrap()).fitted(features)
}

fn constraint(attribute: &str, operator: &str, value: &str) -> String {
    let value = match value {
        "" => String::new(),
        value => format!("value = \"{value}\"\n"),
    };
    format!(
        "constraint {{\n attribute = \"${{{attribute}}}\"\n operator = \"{operator}\"\n {value}}}\n"
    )
}

fn memory(mib: u64) -> String {
    format!("resources {{\n memory = {mib}\n}}\n")
}

/// Returns the job's task with 9000 MiB, and a second one like it.
fn with_second_task(lifecycle: &str) -> String {
    let memory = memory(9000);
    format!(
        "{memory}}}\ntask \"u\" {{\n driver = \"raw_exec\"\n config {{\n command = \"/bin/true\"\n}}\n{memory}{lifecycle}"
    )
}

/// Returns the mistakes and the assumptions, each with its setting.
fn objections(job: &FittedJob) -> Vec<String> {
    let mut all = Vec::new();
    for JobChange {
        kind, spot, what, ..
    } in job.changes.all()
    {
        match kind {
            ChangeKind::Mistake => all.push(format!("{spot}: {what}")),
            ChangeKind::Assumption(fact) => {
                all.push(format!("{spot}: assumes that {}", fact.statement()))
            }
            _ => {}
        }
    }
    all
}

#[track_caller]
fn assert_only_objection(job: &FittedJob, parts: &[&str]) {
    let all = objections(job);
    let has_parts = |text: &String| parts.iter().all(|part| text.contains(part));
    assert!(all.len() == 1 && has_parts(&all[0]), "{parts:?}: {all:#?}");
}

#[test]
fn what_the_nodes_have_is_neither_assumed_nor_untested() {
    let features = cluster(&inventory());
    for (part, text) in [
        ("# job", "namespace = \"shop\"".to_owned()),
        ("[\"eu\"]", "[\"u*\"]\n node_pool = \"ci\"".to_owned()),
        ("# job", constraint("node.class", "=", "app")),
        ("# job", constraint("attr.os.name", "=", "debian")),
        ("# job", constraint("attr.driver.raw_exec", "=", "1")),
        ("# group", constraint("meta.rack", "regexp", "^r")),
        ("# group", constraint("meta.role", "is_set", "")),
        ("# group", format!("count = 4\n{STATIC_PORT}")),
        ("# group", format!("{STATIC_PORT}{CANARY}")),
        ("# task", memory(16000)),
        (
            "# task",
            with_second_task("lifecycle {\n hook = \"prestart\"\n}\n"),
        ),
    ] {
        let job = fitted(part, &text, &features);
        assert_eq!(objections(&job), [""; 0], "{text}");
    }
}

#[test]
fn a_job_that_no_node_takes_has_a_mistake_at_its_setting() {
    let features = cluster(&inventory());
    #[rustfmt::skip]
    let cases: [(&str, String, &[&str]); 11] = [
        ("\"eu\"", "\"ue\"".into(), &["datacenters: ", "its nodes have `eu`, `us`", "--fact datacenter=ue"]),
        ("# job", "node_pool = \"ci\"".into(), &["node_pool: ", "with the datacenter `eu` have `default`"]),
        ("# job", "namespace = \"shpo\"".into(), &["namespace: ", "only `default`, `shop`"]),
        ("# job", constraint("node.class", "=", "builder"), &["constraint.attribute: ", "have `app`"]),
        ("# group", constraint("meta.zone", "=", "a"), &["g.constraint.attribute: ", "have none"]),
        ("\"raw_exec\"", "\"exec\"".into(), &["g.t.driver: ", "have `raw_exec`"]),
        ("# group", VOLUME.replace("packages", "certs"), &["g.volume.v.source: ", "`certs` (read-only), `packages`"]),
        ("# task", memory(16001), &["g.t.resources.memory: ", "at most 16000"]),
        ("# task", with_second_task(""), &["resources.memory: ", "`memory = 18000`"]),
        ("# group", format!("count = 5\n{STATIC_PORT}"), &["g.count: ", "room for 4", "static port 2222"]),
        ("# group", format!("{VOLUME}{STATIC_PORT}{CANARY}"), &["g.update.canary: ", "`packages` have room for 1"]),
    ];
    for (part, text, expected) in cases {
        let mut all = objections(&fitted(part, &text, &features));
        all.retain(|objection| !objection.contains("as `exec` runs it"));
        let has_parts = |text: &String| expected.iter().all(|part| text.contains(part));
        assert!(all.len() == 1 && has_parts(&all[0]), "{text}: {all:#?}");
    }
}

#[test]
fn what_the_inventory_lacks_stays_an_assumption() {
    let features = cluster(&inventory());
    for attribute in [
        "meta.role",
        "attr.platform.aws.instance-type",
        "node.unique.name",
    ] {
        let job = fitted("# job", &constraint(attribute, "=", "x"), &features);
        assert_only_objection(&job, &["assumes that", attribute]);
    }

    let mut older = inventory();
    json::remove_fields(&mut older["inventory"], &["capacity"]);
    let job = fitted("# task", &memory(99000), &cluster(&older));
    assert_only_objection(&job, &["assumes that", "memory = 99000"]);

    let mut incomplete = inventory();
    json::push(
        &mut incomplete["agents"],
        json!({ "name": "unread", "role": "client", "arch": "amd64", "emulated": false }),
    );
    json::push(
        &mut incomplete["configuration"]["not_read"],
        json!({ "agent": "unread", "why": "no route" }),
    );
    let job = fitted("\"eu\"", "\"asia\"", &cluster(&incomplete));
    assert_only_objection(&job, &["assumes that", "`asia`"]);
}

#[test]
fn the_users_options_win_over_the_inventory() {
    let mistakes = |text: &str, change: fn(&mut ProductionFacts)| {
        let mut features = cluster(&inventory());
        change(&mut features.production);
        let mut all = objections(&fitted("# group", text, &features));
        all.retain(|objection| objection.contains("`prod`"));
        all.len()
    };
    let class = constraint("node.class", "=", "gpu");
    assert_eq!(mistakes(&class, |_| {}), 1);
    assert_eq!(
        mistakes(&class, |given| given.facts.push("node.class=gpu".into())),
        0
    );
    assert_eq!(
        mistakes(&class, |given| given
            .agent_keys
            .extend(["client.node_class".into()])),
        0
    );
    assert_eq!(
        mistakes(&format!("count = 300\n{STATIC_PORT}"), |given| given
            .facts
            .push("instances=300".into())),
        0
    );
    let name_clients = |given: &mut ProductionFacts| {
        given
            .volume_clients
            .insert("new".into(), vec!["client-1".into()]);
    };
    assert_eq!(
        mistakes(&VOLUME.replace("packages", "new"), name_clients),
        0
    );
}

#[test]
fn a_group_runs_on_the_clients_that_have_its_volume() {
    let job = fitted("# group", VOLUME, &cluster(&inventory()));
    assert_eq!(objections(&job), [""; 0]);
    let constraints = &job.job["TaskGroups"][0]["Constraints"];
    assert_eq!(constraints[0]["RTarget"], "client-2");
}

#[test]
fn a_canary_that_has_a_node_in_production_does_not_wait_for_a_client() {
    let text = format!("count = 3\n{STATIC_PORT}{CANARY}");
    let job = fitted("# group", &text, &cluster(&inventory()));
    assert_eq!(objections(&job), [""; 0]);
    assert_eq!(job.job["TaskGroups"][0]["Count"], 2);

    let mut features = cluster(&inventory());
    features.production.facts.push("instances=2".to_owned());
    let job = fitted(
        "# group",
        &format!("{VOLUME}{STATIC_PORT}{CANARY}"),
        &features,
    );
    assert_eq!(objections(&job), [""; 0]);
    assert_eq!(job.job["TaskGroups"][0]["Update"]["Canary"], 0);
}

#[test]
fn a_twin_gets_the_clients_that_a_job_can_use() {
    let production = cluster(&inventory()).production;
    let twin_for = |file: &ParsedJobFile| {
        let mut twin = twin(&inventory());
        production.ask_for_clients(&file.to_json().unwrap(), 1, &mut twin);
        twin
    };
    let classes = |part: &str, text: &str| {
        let twin = twin_for(&file(part, text));
        let clients = twin.clients(twin.client_count());
        Vec::from_iter(clients.iter().map(|nodes| nodes.class.as_str())).join(" ")
    };
    assert_eq!(classes("# job", ""), "app app");
    assert_eq!(
        classes("[\"eu\"]", "[\"*\"]\n node_pool = \"ci\""),
        "builder"
    );
    assert_eq!(
        classes("# group", &format!("count = 3\n{STATIC_PORT}{CANARY}")),
        "app app app app"
    );
}

/// Returns the memory of each client of a twin for these jobs.
fn memory_of_clients(files: &[&ParsedJobFile], clients: u16) -> Vec<String> {
    let mut twin = twin(&inventory());
    let production = cluster(&inventory()).production;
    production.make_room(files, &mut twin, clients);
    let mut spec = ClusterSpec::new("twin", Arch::Amd64);
    (spec.servers, spec.clients) = (0, clients);
    let agents = twin.agent_settings(&spec).into_values();
    agents
        .map(|settings| settings["client.memory_total_mb"].clone())
        .collect()
}

#[test]
fn clients_grow_only_for_a_job_that_has_more_nodes_in_production() {
    let large = file("# task", &memory(12000));
    // The second client is the builder, on which the job cannot run.
    assert_eq!(memory_of_clients(&[&large], 3), ["25000", "17000", "25000"]);
    assert_eq!(memory_of_clients(&[&large], 5), ["17000"; 5]);
}

/// Returns a cluster whose clients are the first nodes in `eu`, with this much memory.
fn copies(clients: usize, memory_mb: u64) -> ClusterFeatures {
    let mut features = cluster(&inventory());
    let mut node = features.nodes[0].clone();
    (node.datacenter, node.node_class) = ("eu".to_owned(), "app".to_owned());
    for (name, value) in [
        ("cpu.totalcompute", 9000),
        ("memory.totalbytes", memory_mb << 20),
    ] {
        node.attributes.insert(name.to_owned(), value.to_string());
    }
    features.reserved.insert(node.name.clone(), [0, 1000]);
    features.nodes = vec![node; clients];
    features
}

#[test]
fn room_is_judged_only_on_as_many_clients_of_the_same_size() {
    let is_judged = |text: &str, features: &ClusterFeatures| {
        let job = fitted("# group", text, features);
        let note = features.production.untested_room([&job].into_iter());
        let is_judged = !job.groups_with_real_room().is_empty();
        assert_eq!(note.unwrap().text.contains("`app`"), !is_judged);
        is_judged
    };
    assert!(is_judged("count = 4", &copies(4, 17000)));
    assert!(!is_judged("count = 4", &copies(3, 17000)));
    assert!(!is_judged("count = 4", &copies(5, 17000)));
    assert!(!is_judged("count = 4", &copies(4, 34000)));
    let hidden = constraint("meta.role", "=", "web");
    assert!(!is_judged(&hidden, &copies(4, 17000)));
}

#[test]
fn a_group_shrinks_only_if_it_does_not_fit_on_clients_that_are_not_productions() {
    let memory_for = |count: u64, mib: u64, features: &ClusterFeatures| {
        let text = JOB.replace("# group", &format!("count = {count}"));
        let text = text.replace("# task", &memory(mib));
        let job = read(&text, &Values::default()).unwrap().fitted(features);
        job.job["TaskGroups"][0]["Tasks"][0]["Resources"]["MemoryMB"].clone()
    };
    let mut plain = copies(4, 17000);
    assert_eq!(memory_for(5, 12000, &plain), 12000);

    plain.production.original = None;
    assert_eq!(memory_for(4, 16000, &plain), 16000);
    assert_eq!(memory_for(4, 16001, &plain), 8000);
    assert_eq!(memory_for(5, 12000, &plain), 8000);
}
