//! Tests with typical job files, mostly on a cluster that only has the driver `raw_exec`.

use std::collections::BTreeMap;

use rehearse_jobspec::types::{DriverInfo, Node};
use rehearse_nomad::spec::{AgentName, Arch, ClusterSpec, Role};

use super::*;

/// Returns three clients in `dc1` with the driver `raw_exec`.
pub(super) fn features() -> ClusterFeatures {
    let node = |number: usize| Node {
        name: format!("client-{number}"),
        datacenter: "dc1".to_owned(),
        node_pool: "default".to_owned(),
        attributes: [
            ("kernel.name", "linux"),
            ("rehearse.simulated", "true"),
            ("cpu.totalcompute", "4000"),
            ("memory.totalbytes", "4294967296"),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into(),
        drivers: BTreeMap::from([(
            "raw_exec".to_owned(),
            DriverInfo {
                detected: true,
                healthy: true,
                ..DriverInfo::default()
            },
        )]),
        ..Node::default()
    };
    ClusterFeatures {
        nodes: (1..=3).map(node).collect(),
        regions: vec!["global".to_owned()],
        volumes: [("shared".to_owned(), ["client-1".to_owned()].into())].into(),
        missing: BTreeSet::from(["fake-service".to_owned()]),
        ..ClusterFeatures::default()
    }
}

fn adapted(text: &str) -> FittedJob {
    let read = read(text, &Values::default());
    let draft = read.unwrap_or_else(|errors| panic!("{errors:?}"));
    draft.fitted(&features())
}

/// Returns the errors for which the servers would refuse a job.
fn refusals(adapted: &FittedJob) -> Vec<String> {
    let job: types::Job = serde_json::from_value(adapted.job.clone()).expect("a job");
    jobspec::validate(&job)
}

fn difference_texts(adapted: &FittedJob) -> Vec<String> {
    adapted
        .changes
        .differences()
        .iter()
        .map(ToString::to_string)
        .collect()
}

fn shape_of<'t>(jobs: impl Iterator<Item = (&'t str, Values)>) -> ClusterShape {
    let files: Vec<_> = jobs
        .map(|(text, values)| ParsedJobFile::read(text, |_| values))
        .collect();
    ClusterShape::of(files.iter())
}

#[test]
fn values_that_simulated_agents_refuse_are_left_out() {
    let config = json!({ "command": "/bin/sleep", "work_dir": "/tmp" });
    let tasks = json!([{ "Name": "t", "Driver": "raw_exec", "Config": config }]);
    let groups = json!([{ "Name": "g", "Tasks": tasks }]);
    let job = json!({ "ID": "web", "AllAtOnce": true, "TaskGroups": groups });
    let job = ParsedJob::of(job).fitted(&features()).job;
    assert_eq!(job["AllAtOnce"], false);
    let config = &job["TaskGroups"][0]["Tasks"][0]["Config"];
    assert_eq!(*config, json!({ "command": "/bin/sleep" }));
}

const WEB: &str = r#"
job "web" {
  datacenters = ["dc1"]
  group "app" {
    count = 2
    network {
      mode = "bridge"
      port "http" { to = 80 }
      port "admin" {}
    }
    volume "data" {
      type   = "host"
      source = "data"
    }
    service {
      name = "web"
      port = "http"
      check {
        type     = "http"
        path     = "/health"
        interval = "10s"
        timeout  = "2s"
      }
    }
    task "server" {
      driver = "docker"
      user   = "www-data"
      config {
        image = "nginx:1.25"
        ports = ["http"]
      }
      artifact {
        source = "https://example.com/a.tar"
      }
      template {
        data        = "{{ with secret \"kv/web\" }}{{ .Data.password }}{{ end }}"
        destination = "secrets/env"
        env         = true
      }
      vault {
        policies = ["web"]
      }
      volume_mount {
        volume      = "data"
        destination = "/data"
      }
    }
  }
}
"#;

#[test]
fn variables_in_an_image_name_are_not_passed_to_the_workload() {
    let adapted = adapted(&WEB.replace("nginx:1.25", "nginx:${version}"));
    let task = &adapted.job["TaskGroups"][0]["Tasks"][0];
    assert_eq!(task["Config"]["args"][2], "nginx:version");
}

#[test]
fn a_docker_job_with_consul_is_replaced_and_all_differences_are_listed() {
    let adapted = adapted(WEB);
    assert_eq!(refusals(&adapted), Vec::<String>::new());
    let group = &adapted.job["TaskGroups"][0];
    let task = &group["Tasks"][0];
    assert_eq!(task["Driver"], "raw_exec");
    let args = json!(["stand-in", "-version", "nginx:1.25", "-ports", "http,admin"]);
    assert_eq!(task["Config"]["args"], args);
    assert_eq!(group["Services"][0]["Provider"], "nomad");
    assert_eq!(adapted.stand_ins, ["app.server"]);
    assert!(task["Templates"][0]["EmbeddedTmpl"].is_string(), "{task}");
    let difference_texts = difference_texts(&adapted);
    for (at, expected) in [
        "`app.server`: `nginx:1.25`: no client has the driver `docker`",
        "`app.server`: `secret \"kv/web\"` in a template",
        "`app.server`: Vault",
        "`app`: network mode `bridge`",
        "`app`: Consul services: registered with Nomad (web)",
    ]
    .iter()
    .enumerate()
    {
        assert!(
            difference_texts[at].starts_with(expected),
            "{expected}: {difference_texts:#?}"
        );
    }
    assert_eq!(
        difference_texts.len(),
        5,
        "what only the program would use is not reported: {difference_texts:#?}"
    );
}

#[test]
fn a_job_that_the_cluster_can_run_is_not_changed() {
    let adapted = adapted(
        "job \"a\" {\n group \"g\" {\n network {\n port \"http\" {}\n }\n service {\n provider = \"nomad\"\n port = \
         \"http\"\n }\n task \"t\" {\n driver = \"raw_exec\"\n config {\n command = \"/bin/a\"\n }\n }\n }\n}",
    );
    assert_eq!(difference_texts(&adapted), Vec::<String>::new());
    assert_eq!(
        adapted.job["TaskGroups"][0]["Tasks"][0]["Config"],
        json!({ "command": "/bin/a" })
    );
}

#[test]
fn requirements_that_no_client_satisfies_are_removed() {
    let adapted = adapted(
        r#"
job "db" {
  region      = "eu"
  datacenters = ["paris"]
  constraint {
    attribute = "${attr.kernel.name}"
    value     = "linux"
  }
  constraint {
    attribute = "${node.class}"
    value     = "storage"
  }
  group "g" {
    count = 5
    constraint {
      operator = "distinct_hosts"
      value    = "true"
    }
    constraint {
      operator  = "distinct_property"
      attribute = "${meta.rack}"
    }
    task "t" {
      driver = "docker"
      config { image = "postgres" }
      resources {
        cpu    = 8000
        memory = 16000
      }
    }
  }
}"#,
    );
    assert_eq!(refusals(&adapted), Vec::<String>::new());
    let job = &adapted.job;
    assert_eq!(
        (&job["Region"], &job["Datacenters"]),
        (&json!("global"), &json!(["dc1"]))
    );
    assert_eq!(job["Constraints"].as_array().map(Vec::len), Some(1));
    let group = &job["TaskGroups"][0];
    assert_eq!(group["Constraints"].as_array().map(Vec::len), Some(1));
    assert_eq!(group["Count"], 3);
    assert_eq!(group["Tasks"][0]["Resources"]["CPU"], 2000);
    assert_eq!(group["Tasks"][0]["Resources"]["MemoryMB"], 2048);
    assert_eq!(
        adapted.changes.differences().len(),
        8,
        "{:#?}",
        difference_texts(&adapted)
    );
    let storage = difference_texts(&adapted)
        .into_iter()
        .find(|change| change.contains("storage"));
    assert!(storage.is_some(), "{:#?}", difference_texts(&adapted));
}

#[test]
fn requirements_must_be_satisfied_by_the_same_client() {
    let mut features = features();
    for (node, (datacenter, class)) in
        features
            .nodes
            .iter_mut()
            .zip([("a", "x"), ("a", "y"), ("b", "z")])
    {
        (node.datacenter, node.node_class) = (datacenter.to_owned(), class.to_owned());
    }
    let adapted = |class: &str| {
        let text = format!(
            "job \"j\" {{\n datacenters = [\"a\"]\n constraint {{\n attribute = \"${{node.class}}\"\n value = \"{class}\"\n }}\n \
             group \"g\" {{\n count = 3\n constraint {{\n distinct_hosts = true\n }}\n task \"t\" {{\n driver = \"docker\"\n }}\n }}\n}}"
        );
        let adapted = read(&text, &Values::default())
            .expect("it is right")
            .fitted(&features);
        (
            adapted.job["Constraints"].as_array().map_or(0, Vec::len),
            adapted.job["TaskGroups"][0]["Count"].clone(),
        )
    };
    assert_eq!(adapted("x"), (1, json!(1)));
    assert_eq!(
        adapted("z"),
        (0, json!(2)),
        "the only such client is elsewhere"
    );
}

#[test]
fn groups_that_their_job_keeps_apart_divide_too_few_clients() {
    let counts = |wanted: [u64; 2]| {
        let group = |name, count| json!({ "Name": name, "Count": count, "Tasks": [{ "Name": "t", "Driver": "docker" }] });
        let groups = [group("a", wanted[0]), group("b", wanted[1])];
        let job = json!({ "ID": "j", "Constraints": [{ "Operand": "distinct_hosts" }], "TaskGroups": groups });
        let job = ParsedJob::of(job).fitted(&features()).job;
        [0, 1].map(|index| job["TaskGroups"][index]["Count"].clone())
    };
    assert_eq!(counts([2, 1]), [2, 1]);
    assert_eq!(counts([5, 2]), [1, 1]);
}

#[test]
fn a_job_without_a_pool_runs_in_any_pool_if_the_default_is_empty() {
    let mut features = features();
    for (pool, expected) in [("default", "default"), ("", "default"), ("gpu", "all")] {
        for node in &mut features.nodes {
            node.node_pool = pool.to_owned();
        }
        let text = "job \"a\" {\n group \"g\" {\n task \"t\" {\n driver = \"raw_exec\"\n config {\n command = \"a\"\n }\n }\n }\n}";
        let adapted = read(text, &Values::default())
            .expect("it is right")
            .fitted(&features);
        assert_eq!(adapted.job["NodePool"], expected, "{pool}");
    }
}

#[test]
fn ports_of_tasks_are_moved_to_their_group() {
    let adapted = adapted(
        r#"
job "old" {
  group "g" {
    task "a" {
      driver = "docker"
      config {
        image    = "a"
        port_map { http = 80 }
      }
      resources {
        network {
          port "http" {}
        }
      }
      service {
        port = "http"
        check {
          type     = "script"
          command  = "/bin/true"
          interval = "1s"
          timeout  = "1s"
        }
      }
    }
    task "b" {
      driver = "docker"
      config { image = "b" }
      resources {
        network {
          port "http" { static = 9000 }
        }
      }
      service {
        name = "b"
        port = "http"
      }
    }
  }
}"#,
    );
    assert_eq!(refusals(&adapted), Vec::<String>::new());
    let group = &adapted.job["TaskGroups"][0];
    let network = &group["Networks"][0];
    assert_eq!(network["DynamicPorts"][0]["Label"], "http");
    assert_eq!(network["ReservedPorts"][0]["Label"], "b-http");
    let ports = |task: usize| group["Tasks"][task]["Config"]["args"][4].clone();
    assert_eq!((ports(0), ports(1)), (json!("http"), json!("b-http")));
    assert_eq!(group["Tasks"][1]["Services"][0]["PortLabel"], "b-http");
}

#[test]
fn replaced_tasks_end_if_their_own_program_would() {
    const MAIN: &str = "task \"m\" {\n driver = \"java\"\n config {\n jar_path = \"m.jar\"\n }\n }";
    const PRESTART: &str = "lifecycle {\n hook = \"prestart\"\n }";
    const SIDECAR: &str = "lifecycle {\n hook = \"prestart\"\n sidecar = true\n }";
    for (kind, lifecycle, other, ends) in [
        ("service", "", "", false),
        ("batch", "", "", true),
        ("service", PRESTART, MAIN, true),
        ("service", SIDECAR, MAIN, false),
        // This task is the service itself.
        ("service", PRESTART, "", false),
        ("batch", PRESTART, "", true),
    ] {
        let adapted = adapted(&format!(
            "job \"a\" {{\n type = \"{kind}\"\n group \"g\" {{\n network {{\n port \"http\" {{}}\n }}\n task \"t\" {{\n \
             driver = \"java\"\n config {{\n jar_path = \"a.jar\"\n }}\n {lifecycle}\n }}\n {other}\n }}\n}}"
        ));
        let args = adapted.job["TaskGroups"][0]["Tasks"][0]["Config"]["args"].to_string();
        let case = format!("{kind} {lifecycle} {other}: {args}");
        assert_eq!(args.contains("-exits"), ends, "{case}");
        let is_first_to_stay = lifecycle != PRESTART || other.is_empty();
        assert_eq!(args.contains("-ports"), is_first_to_stay, "{case}");
    }
}

#[test]
fn invalid_jobs_are_refused() {
    let errors = read("job \"a\" {\n grup \"g\" {}\n}", &Values::default());
    let errors = errors.expect_err("there is no such block");
    assert!(errors[0].message.contains("grup"), "{errors:?}");
}

#[test]
fn a_new_cluster_has_the_clients_that_its_jobs_need() {
    let job = |name: &str, datacenter: &str, disk: &str| {
        format!(
            "job \"{name}\" {{\n datacenters = [\"{datacenter}\"]\n node_pool = \"gpu\"\n constraint {{\n attribute = \
             \"${{meta.disk}}\"\n value = \"{disk}\"\n }}\n group \"g\" {{\n count = 3\n task \"t\" {{\n driver = \
             \"docker\"\n resources {{\n cpu = 5000\n memory = 100\n }}\n }}\n }}\n}}"
        )
    };
    let shape = |texts: &[String]| {
        let texts = texts.iter().map(|text| (text.as_str(), Values::default()));
        shape_of(texts)
    };
    let spec = || ClusterSpec::new("demo", Arch::Amd64);
    let of = |spec: &ClusterSpec, number: u16| {
        let own = spec
            .agent_settings
            .get(&AgentName::new(Role::Client, number));
        let own = own
            .into_iter()
            .flatten()
            .map(|(key, value)| format!("{key}={value}"));
        own.collect::<Vec<String>>().join(" ")
    };
    let paris = "client.meta.disk=ssd client.node_pool=gpu datacenter=paris";
    let oslo = "client.meta.disk=hdd client.node_pool=gpu datacenter=oslo";
    // There is one kind of place, so all clients are the same.
    let same = shape(&[job("a", "paris", "ssd"), job("b", "pa*", "ssd")]);
    let mut shaped = spec();
    same.apply(&mut shaped, true);
    assert_eq!(
        (shaped.clients, of(&shaped, 1), of(&shaped, 3)),
        (3, paris.to_owned(), paris.to_owned())
    );
    assert_eq!(shaped.set["client.cpu_total_compute"], "30000");
    // There are two kinds of places. Each gets two clients, unless the number of clients is fixed.
    let both = shape(&[
        job("a", "paris", "ssd"),
        job("b", "oslo", "hdd"),
        job("c", "paris", "ssd"),
    ]);
    for (may_grow, clients) in [(true, 4), (false, 3)] {
        let mut shaped = spec();
        both.apply(&mut shaped, may_grow);
        let all: Vec<String> = (1..=clients).map(|number| of(&shaped, number)).collect();
        let expected = [paris, oslo, paris, oslo];
        assert_eq!(shaped.clients, clients);
        assert_eq!(all, expected[..usize::from(clients)]);
    }
    // A job without a pool uses the default one, so it needs another place.
    let plain =
        "job \"d\" {\n group \"g\" {\n task \"t\" {\n driver = \"docker\"\n }\n }\n}".to_owned();
    assert_eq!(shape(&[job("a", "paris", "ssd"), plain]).places.len(), 2);
    // Settings of the user are not changed.
    let mut shaped = spec();
    shaped
        .set
        .insert("client.node_pool".to_owned(), "own".to_owned());
    same.apply(&mut shaped, true);
    assert!(!of(&shaped, 1).contains("node_pool"), "{}", of(&shaped, 1));
}

#[test]
fn a_new_cluster_has_a_client_for_each_instance_with_a_fixed_port() {
    let job = |name: &str, datacenter: &str, count: usize, port: &str| {
        format!(
            "job \"{name}\" {{\n datacenters = [\"{datacenter}\"]\n group \"g\" {{\n count = {count}\n network {{\n \
             port \"http\" {{\n {port}\n }}\n }}\n task \"t\" {{\n driver = \"docker\"\n }}\n }}\n}}"
        )
    };
    let clients = |texts: &[String]| {
        let texts = texts.iter().map(|text| (text.as_str(), Values::default()));
        let mut spec = ClusterSpec::new("demo", Arch::Amd64);
        shape_of(texts).apply(&mut spec, true);
        let datacenter = |number: u16| {
            let own = spec
                .agent_settings
                .get(&AgentName::new(Role::Client, number));
            own.and_then(|own| own.get("datacenter").cloned())
                .unwrap_or_default()
        };
        (1..=spec.clients).map(datacenter).collect::<Vec<String>>()
    };
    assert_eq!(clients(&[job("four", "dc1", 4, "static = 9000")]).len(), 4);
    assert_eq!(clients(&[job("four", "dc1", 4, "")]).len(), 3);
    let several = clients(&[
        job("a", "dc1", 3, "static = 9000"),
        job("b", "dc2", 1, ""),
        job("c", "dc3", 1, ""),
    ]);
    let in_first = several
        .iter()
        .filter(|datacenter| *datacenter == "dc1")
        .count();
    assert_eq!((several.len(), in_first), (6, 3), "{several:?}");
}

#[test]
fn a_program_is_only_replaced_if_clients_do_not_have_it() {
    let file = |driver: &str, command: &str, more: &str| {
        format!(
            "job \"a\" {{\n group \"g\" {{\n task \"t\" {{\n driver = \"{driver}\"\n config {{\n command = \
             \"{command}\"\n }}\n {more}\n }}\n }}\n}}"
        )
    };
    let script = "template {\n data = \"true\"\n destination = \"local/run.sh\"\n }";
    let artifact = "artifact {\n source = \"https://example.com/a\"\n }";
    for (driver, command, more, runs) in [
        ("raw_exec", "/bin/sleep", "", true),
        ("exec", "/bin/sleep", "", true),
        ("raw_exec", "fake-service", "", false),
        ("exec", "local/consul", artifact, false),
        ("raw_exec", "$${NOMAD_TASK_DIR}/consul", artifact, false),
        // Nothing would create this file in production either, so the client judges it.
        ("raw_exec", "local/consul", "", true),
        ("raw_exec", "local/run.sh", script, true),
    ] {
        let adapted = adapted(&file(driver, command, more));
        assert_eq!(
            adapted.stand_ins.is_empty(),
            runs,
            "{driver} {command}: {:#?}",
            difference_texts(&adapted)
        );
        assert_eq!(
            adapted.job["TaskGroups"][0]["Tasks"][0]["Driver"],
            "raw_exec"
        );
        let expected = usize::from(driver == "exec" || !runs);
        assert_eq!(
            adapted.changes.differences().len(),
            expected,
            "{:#?}",
            difference_texts(&adapted)
        );
    }
}

/// The job is used as Nomad itself parses it, including the parts that simulated agents ignore.
#[test]
fn missing_volumes_are_replaced() {
    let volume = |kind: &str, source: &str| json!({ "Type": kind, "Source": source });
    let mounts = json!([{ "Volume": "a", "Destination": "/a" }, { "Volume": "b", "Destination": "/b" }, { "Volume": "c", "Destination": "/c" }]);
    let volumes = json!({ "a": volume("host", "shared"), "b": volume("host", "other"), "c": volume("csi", "disk") });
    let adapted = |driver: &str, config: Value| {
        let task =
            json!({ "Name": "t", "Driver": driver, "Config": config, "VolumeMounts": mounts });
        let group = json!({ "Name": "g", "Volumes": volumes, "Tasks": [task] });
        let mut features = features_with_containers();
        for node in &mut features.nodes {
            node.attributes.remove("rehearse.simulated");
        }
        ParsedJob::of(json!({ "ID": "j", "TaskGroups": [group] })).fitted(&features)
    };
    let container = adapted("docker", json!({ "image": "nginx" }));
    let group = &container.job["TaskGroups"][0];
    assert_eq!(group["Volumes"], json!({ "a": volume("host", "shared") }));
    assert_eq!(group["Tasks"][0]["VolumeMounts"], json!([mounts[0]]));
    let mounted = |source: &str, target: &str| json!({ "type": "volume", "source": source, "target": target, "readonly": false });
    let expected = json!([
        mounted("substitute.other", "/b"),
        mounted("cluster.disk", "/c")
    ]);
    assert_eq!(group["Tasks"][0]["Config"]["mount"], expected);
    assert_eq!(
        difference_texts(&container),
        [
            "`g.t`: volume `b`: replaced by an empty one, on its client",
            "`g.t`: volume `c`: replaced by an empty one, shared by all clients",
            "`g`: host volume `other`: on client-3 (`--host-volume other=CLIENTS` changes that)",
        ]
    );
    assert_eq!(group["Constraints"][0]["RTarget"], "client-3");
    // A program without a container would need the volume in the client's own file system.
    let process = adapted("raw_exec", json!({ "command": "/bin/a" }));
    assert_eq!(process.stand_ins, ["g.t"]);
    assert!(
        difference_texts(&process)[0].contains("do not have its volume `b`"),
        "{:?}",
        difference_texts(&process)
    );
}

/// Returns clients that can also run containers, and an engine that does not have the image `none`.
pub(super) fn features_with_containers() -> ClusterFeatures {
    let mut features = features();
    for node in &mut features.nodes {
        let driver = node.drivers["raw_exec"].clone();
        node.drivers.insert("docker".to_owned(), driver);
    }
    features.own_image = Some("own:1".to_owned());
    features.no_image = BTreeMap::from([("none".to_owned(), "no such host".to_owned())]);
    features
}

fn job_with_containers(first: &str, second: &str) -> FittedJob {
    let task = |name: &str, image: &str| {
        format!(
            "task \"{name}\" {{\n driver = \"docker\"\n config {{\n image = \"{image}\"\n ports = [\"http\"]\n }}\n }}"
        )
    };
    let second = match second {
        "" => String::new(),
        image => task("b", image),
    };
    let text = format!(
        "job \"j\" {{\n group \"g\" {{\n network {{\n mode = \"bridge\"\n port \"http\" {{\n to = 80\n }}\n }}\n {}\n {second}\n }}\n}}",
        task("a", first)
    );
    let draft = read(&text, &Values::default()).expect("it is right");
    draft.fitted(&features_with_containers())
}

#[test]
fn a_container_is_only_replaced_if_its_image_is_missing() {
    let alone = job_with_containers("nginx", "");
    assert_eq!(difference_texts(&alone), Vec::<String>::new());
    let group = &alone.job["TaskGroups"][0];
    assert_eq!(group["Networks"][0]["DynamicPorts"][0]["To"], 80);
    assert_eq!(
        group["Tasks"][0]["Config"],
        json!({ "image": "nginx", "ports": ["http"] })
    );
    let missing = job_with_containers("none", "");
    assert_eq!(missing.stand_ins, ["g.a"]);
    assert!(
        difference_texts(&missing)[0].contains("`none`: the image is not available (no such host)"),
        "{:?}",
        difference_texts(&missing)
    );
}

#[test]
fn a_port_map_that_nomad_refuses_is_not_hidden() {
    let network = "network {\n port \"http\" {}\n }";
    let keeps_port_map = |of_group: &str, of_task: &str, ports: &str| {
        let text = format!(
            "job \"a\" {{\n group \"g\" {{\n {of_group}\n task \"t\" {{\n driver = \"docker\"\n config {{\n \
             image = \"a\"\n {ports}\n port_map {{ http = 80 }}\n }}\n resources {{\n {of_task}\n }}\n }}\n }}\n}}"
        );
        let draft = read(&text, &Values::default()).unwrap();
        let job = draft.fitted(&features_with_containers()).job;
        !job["TaskGroups"][0]["Tasks"][0]["Config"]["port_map"].is_null()
    };
    assert!(keeps_port_map(network, "", ""));
    assert!(!keeps_port_map(network, "", "ports = [\"http\"]"));
    assert!(!keeps_port_map("", network, ""));
}

#[test]
fn a_port_number_of_a_service_is_mapped_unless_the_container_uses_the_clients_network() {
    let network = |mode: &str| {
        let text = format!(
            "job \"a\" {{\n group \"g\" {{\n task \"t\" {{\n driver = \"docker\"\n config {{\n image = \"a\"\n \
             network_mode = \"{mode}\"\n }}\n service {{\n name = \"s\"\n port = 9090\n address_mode = \"driver\"\n \
             }}\n }}\n }}\n}}"
        );
        let draft = read(&text, &Values::default()).unwrap();
        draft.fitted(&features_with_containers()).job["TaskGroups"][0]["Networks"][0].clone()
    };
    assert_eq!(network("bridge")["DynamicPorts"][0]["To"], 9090);
    assert_eq!(network("host")["ReservedPorts"][0]["Value"], 9090);
}

#[test]
fn a_stand_in_does_not_listen_on_the_port_of_a_container() {
    let text = r#"
        job "j" {
          group "g" {
            network {
              port "own" {}
              port "other" {}
            }
            task "a" {
              driver = "docker"
              config { image = "none" }
            }
            task "b" {
              driver = "docker"
              config {
                image = "nginx"
                ports = ["other"]
              }
            }
          }
        }"#;
    let draft = read(text, &Values::default()).expect("it is right");
    let adapted = draft.fitted(&features_with_containers());
    let args = &adapted.job["TaskGroups"][0]["Tasks"][0]["Config"]["args"];
    assert_eq!(args[4], "own", "{args}");
}

#[test]
fn containers_of_a_group_in_bridge_mode_share_a_network() {
    let both = job_with_containers("nginx", "redis");
    assert_eq!(refusals(&both), Vec::<String>::new());
    let tasks = &both.job["TaskGroups"][0]["Tasks"];
    let holder = &tasks[0]["Config"];
    assert_eq!(
        (&holder["image"], &holder["ports"]),
        (&json!("own:1"), &json!(["http"]))
    );
    for task in [&tasks[1], &tasks[2]] {
        let mode = "container:rehearse-network-${NOMAD_ALLOC_ID}";
        assert_eq!(
            (&task["Config"]["network_mode"], &task["Config"]["ports"]),
            (&json!(mode), &Value::Null)
        );
    }
    // The built-in workload is not a container, so both tasks use the client's network.
    let mixed = job_with_containers("nginx", "none");
    let group = &mixed.job["TaskGroups"][0];
    assert_eq!(group["Tasks"][0]["Config"]["network_mode"], "host");
    assert_eq!(group["Networks"][0]["ReservedPorts"][0]["Value"], 80);
}

#[test]
fn checks_that_ignore_warnings_still_fail() {
    let text = WEB.replace(
        "path     = \"/health\"",
        "path = \"/health\"\n on_update = \"ignore_warnings\"",
    );
    let adapted = adapted(&text);
    let check = &adapted.job["TaskGroups"][0]["Services"][0]["Checks"][0];
    assert_eq!(check["OnUpdate"], "require_healthy");
}

#[test]
fn a_check_of_a_port_of_connect_uses_the_port_of_the_service() {
    let adapted = adapted(
        r#"
job "mesh" {
  group "gateway" {
    network {
      mode = "bridge"
      port "wan" {}
    }
    service {
      name = "mesh"
      port = "wan"
      connect {
        gateway {
          mesh {}
        }
      }
      check {
        type     = "tcp"
        port     = "connect-mesh-mesh-lan"
        interval = "10s"
        timeout  = "2s"
      }
    }
  }
}
"#,
    );
    let check = &adapted.job["TaskGroups"][0]["Services"][0]["Checks"][0];
    assert_eq!(text(check, "PortLabel"), "");
    let differences = difference_texts(&adapted).join("\n");
    assert!(
        differences.contains("`connect-mesh-mesh-lan` uses the service's own port"),
        "{differences}"
    );
}

/// Returns a job as Nomad itself parses it, with these fields in its group and task.
fn parsed_by_nomad(group: Value, task: Value) -> FittedJob {
    let mut whole = json!({ "Name": "g", "Count": 1, "Tasks": [{ "Name": "t" }] });
    for (fields, to) in [(group, "/"), (task, "/Tasks/0")] {
        let to = whole
            .pointer_mut(to.trim_end_matches('/'))
            .expect("it is there");
        for (key, value) in fields.as_object().expect("an object") {
            to[key] = value.clone();
        }
    }
    let regions = json!({ "Regions": [{ "Name": "west" }] });
    let job =
        json!({ "ID": "j", "Type": "service", "Multiregion": regions, "TaskGroups": [whole] });
    let mut features = features();
    for node in &mut features.nodes {
        let free = (20_u64 << 30).to_string();
        node.attributes
            .insert("unique.storage.bytesfree".to_owned(), free);
        // These agents are Nomad itself.
        node.attributes.remove("rehearse.simulated");
    }
    ParsedJob::of(job).fitted(&features)
}

#[test]
fn disk_space_cores_and_regions_that_a_local_cluster_lacks_are_replaced() {
    let with_cores = json!({ "Cores": 2, "CPU": 0, "MemoryMB": 64 });
    let disk = json!({ "EphemeralDisk": { "SizeMB": 32_768 } });
    let program =
        json!({ "Driver": "raw_exec", "Config": { "command": "sleep" }, "Resources": with_cores });
    let adapted = parsed_by_nomad(disk, program);
    let group = &adapted.job["TaskGroups"][0];
    assert_eq!(group["EphemeralDisk"]["SizeMB"], 300);
    let resources = &group["Tasks"][0]["Resources"];
    assert_eq!(
        (&resources["CPU"], &resources["Cores"]),
        (&json!(2000), &Value::Null)
    );
    assert!(adapted.job["Multiregion"].is_null());
    assert_eq!(
        adapted.changes.differences().len(),
        3,
        "{:#?}",
        adapted.changes.differences()
    );
    // A stand-in needs no cores.
    let java = json!({ "Driver": "java", "Config": {}, "Resources": with_cores });
    let adapted = parsed_by_nomad(json!({}), java);
    let resources = &adapted.job["TaskGroups"][0]["Tasks"][0]["Resources"];
    assert_eq!(resources["CPU"], 100);
}

#[test]
fn names_and_the_api_of_a_missing_consul_are_listed() {
    let differences = |argument: &str, variable: &str| {
        let config = json!({ "command": "/bin/sleep", "args": [argument] });
        let tasks = json!([{ "Name": "t", "Driver": "raw_exec", "Config": config, "Env": { "A": variable } }]);
        let job = json!({ "ID": "web", "TaskGroups": [{ "Name": "g", "Tasks": tasks }] });
        let mut texts = difference_texts(&ParsedJob::of(job).fitted(&features()));
        texts.retain(|text| text.contains("Consul"));
        texts
    };
    assert_eq!(
        differences(
            "--address=http://127.0.0.1:8500/v1",
            "redis://u:secret@redis.service.consul:6379"
        ),
        [
            "`g.t`: `redis.service.consul`: does not resolve, because there is no Consul here (`--consul` adds it)",
            "`g.t`: port 8500: nothing responds, because there is no Consul here (`--consul` adds it)",
        ]
    );
    assert_eq!(
        differences("--providers.consul=false", "a:18500 8500"),
        [""; 0]
    );
}

/// Returns the type and the line of each change to a job with this text in its second line, its group and its task.
fn typed_changes([in_job, in_group, in_task]: [&str; 3]) -> Vec<(ChangeKind, String)> {
    let text = format!(
        "job \"a\" {{\n{in_job}\ngroup \"g\" {{\n{in_group}\ntask \"t\" {{\n{in_task}\n}}\n}}\n}}"
    );
    let file = ParsedJobFile::read(&text, |_| Values::default());
    let outline = JobSourceMap::read("a", &text, file.blocks(), &|line| line.to_string());
    let mut fitted = file
        .for_simulator()
        .unwrap()
        .fitted(&features_with_containers());
    check_services(&mut [&mut fitted], &features(), &|_, _| String::new());
    fitted
        .changes
        .all()
        .iter()
        .map(|change| (change.kind.clone(), outline.place(&change.spot).to_owned()))
        .collect()
}

const CONTAINER: &str = "driver = \"docker\"\nconfig { image = \"a\" }";

const UPSTREAM: &str = "service {\nconnect {\nsidecar_service {\nproxy {\nupstreams {\ndestination_name = \"my-api\"\nlocal_bind_port = 9000\n}\n}\n}\n}\n}";

#[test]
fn the_address_of_an_upstream_does_not_depend_on_another_variable() {
    let env = "env { A = \"${NOMAD_UPSTREAM_ADDR_my_api}/${NOMAD_UPSTREAM_PORT_my-api}\" }";
    let text = format!(
        "job \"a\" {{\ngroup \"g\" {{\n{UPSTREAM}\ntask \"t\" {{\n{CONTAINER}\n{env}\n}}\n}}\n}}"
    );
    let job = read(&text, &Values::default())
        .unwrap()
        .fitted(&features_with_containers())
        .job;
    assert_eq!(
        job["TaskGroups"][0]["Tasks"][1]["Env"]["A"],
        "127.0.0.1:9000/9000"
    );
}

#[test]
fn a_mistake_is_not_mended_and_has_its_line() {
    let template = |more: &str| {
        format!(
            "driver = \"exec\"\nconfig {{\ncommand = \"cat\"\nargs = [\"local/a\"]\n}}\ntemplate {{\ndestination = \"local/a\"\n{more}\n}}"
        )
    };
    let service = "network {\nport \"http\" {}\n}\nservice {\nname = \"db\"\nport = \"http\"\n}";
    assert_eq!(typed_changes(["", "", CONTAINER]), []);
    let checked = service.replace("service {", "service {\ncheck { type = \"tcp\" }");
    assert!(
        typed_changes(["", service, CONTAINER]).contains(&(ChangeKind::Warning, "13".to_owned()))
    );
    for (parts, line) in [
        (
            [
                "constraint {\nattribute = \"${attr.cpu.arch}\"\nvalue = \"x86_64\"\n}",
                "",
                CONTAINER,
            ],
            "3",
        ),
        (["", "", "driver = \"dokcer\""], "6"),
        (["", &checked, CONTAINER], "14"),
        (
            [
                "",
                "update { canary = 1 }\nvolume \"v\" {\ntype = \"csi\"\nsource = \"v\"\naccess_mode = \"single-node-writer\"\n}",
                CONTAINER,
            ],
            "8",
        ),
        (
            [
                "",
                &format!("service {{ name = \"my-api\" }}\n{UPSTREAM}"),
                CONTAINER,
            ],
            "10",
        ),
        (["", "", &template("perms = \"600\"\ndata = \"a\"")], "13"),
        (
            ["", "", &template("data = \"{{ secret \\\"kv/a\\\" }}\"")],
            "13",
        ),
        (
            [
                "",
                service,
                &template("data = \"{{ nomadService \\\"db\\\" }}\""),
            ],
            "19",
        ),
    ] {
        let changes = typed_changes(parts);
        assert!(
            changes.contains(&(ChangeKind::Mistake, line.to_owned())),
            "{parts:?}: {changes:?}"
        );
    }
}

#[test]
fn a_stand_in_does_not_hide_an_unknown_port_label() {
    for (mode, label, expected) in [
        ("host", "http", false),
        ("host", "web", true),
        ("bridge", "web", false),
    ] {
        let network = format!("network {{\nmode = \"{mode}\"\nport \"http\" {{}}\n}}");
        let task =
            format!("driver = \"podman\"\nconfig {{\nimage = \"a\"\nports = [\"{label}\"]\n}}");
        let changes = typed_changes(["", &network, &task]);
        let has_mistake = changes.iter().any(|(kind, _)| *kind == ChangeKind::Mistake);
        assert_eq!(has_mistake, expected, "{mode}, {label}: {changes:?}");
    }
}

#[test]
fn an_assumption_has_its_line_and_only_its_own_fact_confirms_it() {
    let fact = Assumption::Datacenter("paris".to_owned());
    assert!(fact.is_confirmed_by(&["datacenter=paris".to_owned()]));
    assert!(!fact.is_confirmed_by(&["datacenter=oslo".to_owned()]));
    assert_eq!(
        typed_changes(["datacenters = [\"paris\"]", "", CONTAINER]),
        [(ChangeKind::Assumption(fact), "2".to_owned())]
    );
}

#[test]
fn a_constraint_that_excludes_the_tested_nomad_gets_a_warning() {
    let confirmed = "attr.nomad.version semver < 1.3.0";
    for (wanted, fact, expected) in [
        ("< 1.3.0", "", true),
        ("< 1.3.0", confirmed, false),
        (">= 1.3.0", "", false),
    ] {
        let mut features = features();
        let attributes = &mut features.nodes[0].attributes;
        attributes.insert("nomad.version".to_owned(), "1.11.3".to_owned());
        features.production.facts.push(fact.to_owned());
        let constraint =
            json!({ "LTarget": "${attr.nomad.version}", "Operand": "semver", "RTarget": wanted });
        let job = json!({ "ID": "job", "Constraints": [constraint], "TaskGroups": [] });
        let changes = ParsedJob::of(job).fitted(&features).changes;
        let mut all = changes.all().iter();
        let warns = all.any(|it| it.kind == ChangeKind::Warning && it.what.contains("`1.11.3`"));
        assert_eq!(warns, expected, "{wanted}, {fact}");
    }
}

#[test]
fn a_template_that_reads_consul_only_with_our_setting_is_an_assumption() {
    use rehearse_nomad::agent_config::CLIENT_CONSUL_TOKEN;

    for (version, function, identity, setting, is_assumed) in [
        ("2.0.4", "key", "other", "log_level", true),
        ("2.0.3", "key", "other", "log_level", false),
        ("2.0.4", "nomadVar", "other", "log_level", false),
        ("2.0.4", "key", "consul_default", "log_level", false),
        ("2.0.4", "key", "other", CLIENT_CONSUL_TOKEN, false),
    ] {
        let mut features = features();
        let attributes = &mut features.nodes[0].attributes;
        attributes.insert("nomad.version".to_owned(), version.to_owned());
        attributes.insert("consul.version".to_owned(), "1.8.7".to_owned());
        let spec = features.spec.insert(ClusterSpec::new("demo", Arch::Amd64));
        spec.set.insert(setting.to_owned(), String::new());
        let task = json!({
            "Name": "task",
            "Identities": [{ "Name": identity }],
            "Templates": [{ "EmbeddedTmpl": format!(r#"{{{{ {function} "a" }}}}"#) }],
        });
        let job = json!({ "ID": "job", "TaskGroups": [{ "Name": "group", "Tasks": [task] }] });
        let changes = ParsedJob::of(job).fitted(&features).changes;
        let expected = ChangeKind::Assumption(Assumption::ConsulToken);
        let has_it = changes.all().iter().any(|change| change.kind == expected);
        assert_eq!(
            has_it, is_assumed,
            "{version} {function} {identity} {setting}"
        );
    }
}

#[test]
fn a_file_of_a_task_is_known_by_each_of_its_mounts() {
    let task = json!({ "Config": {
        "volumes": ["local/site.conf:/etc/nginx/default.conf:ro", "local:/all"],
        "mount": [{ "source": "./local/site.conf", "target": "/second.conf" }],
    } });
    let mounts = super::queries::mounts_of_file(&task, "${NOMAD_TASK_DIR}/site.conf");
    let targets = Vec::from_iter(mounts.map(|(_, target)| target));
    assert_eq!(targets, ["/etc/nginx/default.conf", "/second.conf"]);
}

#[test]
fn the_queries_of_a_template_share_its_text() {
    let task = json!({ "Templates": [{ "EmbeddedTmpl": "{{ key `a` }}{{ key `b` }}" }] });
    let job = json!({ "TaskGroups": [{ "Tasks": [task] }] });
    let all = queries::of_job(&job);
    let [first, second] = [0, 1].map(|index| all[index].template.embedded_tmpl.as_ptr());
    assert_eq!(first, second);
}

#[test]
fn only_an_unauthenticated_path_can_be_read_without_a_vault_block() {
    let mut features = features();
    for node in &mut features.nodes {
        node.attributes
            .insert("vault.version".to_owned(), "1.20.0".to_owned());
    }
    assert!(features.has_vault());
    let given = [("certificate".to_owned(), "BEGIN".to_owned())];
    features.production.secrets = [("root/cert/ca".to_owned(), given.into())].into();
    for (path, field, kind, text) in [
        (
            "pki/cert/ca",
            "certificate",
            ChangeKind::Warning,
            "parseJSON",
        ),
        (
            "a/b/issuer/default/json",
            "ca_chain",
            ChangeKind::Warning,
            "parseJSON",
        ),
        ("root/cert/ca", "certificate", ChangeKind::Warning, "BEGIN"),
        ("kv/cert/web", "key", ChangeKind::Mistake, "with secret"),
        (
            "kv/data/cert/ca",
            "data.key",
            ChangeKind::Mistake,
            "with secret",
        ),
    ] {
        let data = format!("{{{{ with secret `{path}` }}}}{{{{ .Data.{field} }}}}{{{{ end }}}}");
        let mut task = json!({ "Name": "t", "Templates": [{ "EmbeddedTmpl": data }] });
        let mut changes = Changes::default();
        queries::check_templates(
            &json!({ "TaskGroups": [{ "Tasks": [task] }] }),
            &mut changes,
        );
        assert_eq!(changes.all()[0].kind, kind, "{path}");
        template_data::fit(
            &mut task,
            (&json!({ "ID": "j" }), "g"),
            &features,
            &mut changes,
        );
        assert!(task.to_string().contains(text), "{task}");
    }
}

#[test]
fn a_made_up_host_volume_leaves_a_node_for_each_instance() {
    let volume = |source: &str| json!({ "Type": "host", "Source": source });
    let apart = json!([{ "Operand": "distinct_hosts" }]);
    for (more, clients, mounted) in [
        (json!({}), "client-3", "substitute.a"),
        (json!({ "Count": 2 }), "", "cluster.a"),
        (json!({ "Update": { "Canary": 1 } }), "", "cluster.a"),
        (
            json!({ "Count": 2, "Constraints": apart }),
            "",
            "substitute.a",
        ),
        (
            json!({ "Volumes": { "a": volume("a"), "b": volume("named") } }),
            "client-1 client-1",
            "substitute.a",
        ),
    ] {
        let mounts = json!([{ "Volume": "a", "Destination": "/a" }]);
        let task = json!({ "Name": "t", "Driver": "docker", "Config": { "image": "nginx" }, "VolumeMounts": mounts });
        let mut group = json!({ "Name": "g", "Volumes": { "a": volume("a") }, "Tasks": [task] });
        for (key, value) in more.as_object().unwrap() {
            group[key] = value.clone();
        }
        let job = json!({ "ID": "j", "TaskGroups": [group] });
        let mut features = features_with_containers();
        features.production.volume_clients =
            [("named".to_owned(), vec!["client-1".to_owned()])].into();
        features.share_volumes_of(&job);
        let group = &fit(job, Changes::default(), &features).job["TaskGroups"][0];
        let bound = Vec::from_iter(json::field_texts(group, "Constraints", "RTarget"));
        assert_eq!(bound.join(" "), clients, "{more}");
        let mount = &group["Tasks"][0]["Config"]["mount"][0];
        assert_eq!(mount["source"], mounted, "{more}");
    }
}

#[test]
fn a_new_canary_does_not_put_a_host_volume_on_more_clients() {
    let version = |canaries: u64| {
        let volumes = json!({ "a": { "Type": "host", "Source": "a" } });
        let group = json!({ "Name": "g", "Volumes": volumes, "Update": { "Canary": canaries } });
        json!({ "ID": "j", "TaskGroups": [group] })
    };
    let mut features = features_with_containers();
    features.share_volumes_of(&version(0));
    features.share_volumes_of(&version(1));

    let group = &fit(version(1), Changes::default(), &features).job["TaskGroups"][0];
    let bound = Vec::from_iter(json::field_texts(group, "Constraints", "RTarget"));
    assert_eq!(bound, ["client-3"]);
}

#[test]
fn a_fact_has_spaces_around_an_operator_that_is_a_word() {
    for (operator, value, expected) in [
        ("set_contains_any", "edge", "meta.a set_contains_any edge"),
        ("is_set", "", "meta.a is_set"),
        ("=", "edge", "meta.a=edge"),
    ] {
        let fact = Assumption::Constraint(["${meta.a}", operator, value].map(str::to_owned));
        assert!(fact.finding("").text.contains(expected), "{expected}");
        assert!(fact.is_confirmed_by(&[expected.to_owned()]));
        assert!(fact.is_confirmed_by(&[expected.replace(' ', "")]));
        assert!(!fact.is_confirmed_by(&["meta.a".to_owned()]));
    }
}

#[test]
fn without_consul_a_service_of_another_namespace_gets_a_warning() {
    let warnings = |namespace_of_web: &str| {
        let template = json!({ "EmbeddedTmpl": r#"{{ range service "db" }}{{ .Port }}{{ end }}"# });
        let task = json!({ "Name": "t", "Templates": [template] });
        let job = json!({ "Namespace": namespace_of_web, "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
        let mut web = FittedJob {
            written: job.clone(),
            job,
            ..FittedJob::default()
        };
        let features = ClusterFeatures {
            services: [("db".to_owned(), ["team".to_owned()].into())].into(),
            ..ClusterFeatures::default()
        };
        check_services(&mut [&mut web], &features, &|_, _| String::new());
        let changes = web.changes.all().iter();
        changes
            .filter(|change| change.kind == ChangeKind::Warning)
            .count()
    };
    assert_eq!(warnings("team"), 0);
    assert_eq!(warnings("shop"), 1);
}
