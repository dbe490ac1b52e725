//! A client judges the `config` of a container whose image is missing, and the stand-in's image fails no correct one.

use super::assert_line;
use super::folders::write;
use super::results::job_test;
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    nomad_itself_judges_a_config_without_its_image: [Docker, Nomad, Variant],
    nomad_itself_judges_the_keys_that_a_stand_in_replaces: [Docker, Nomad, Nightly],
    on_nomad_itself_a_stand_in_responds_in_each_kind_of_network: [Docker, Nomad, Nightly],
}

const IMAGE: &str = "image = \"localhost/no-such/image:1\"";
const PORTS: &str = "ports = [\"http\"]";
const NETWORK: &str = "network {\n port \"http\" { to = 80 }\n }";
const SERVICE: &str = r#"service {
  name     = "NAME"
  provider = "nomad"
  port     = "http"
  check {
    type     = "http"
    path     = "/"
    interval = "1s"
    timeout  = "1s"
  }
}"#;

/// Correct settings that depend on the content of an image, or on a download.
const NEEDS_ITS_IMAGE: &str = r#"user = "postgres"
artifact { source = "https://files.test/site.tgz" }
template {
  source      = "local/site/env.tpl"
  destination = "local/env"
  env         = true
}
resources { memory = 10 }
config {
  image           = "localhost/no-such/image:1"
  entrypoint      = ["/docker-entrypoint.sh", "--"]
  command         = "serve"
  args            = ["-port", "${NOMAD_PORT_http}", "${FROM_TEMPLATE}", "${meta.rack}"]
  ports           = ["http"]
  work_dir        = "/app"
  force_pull      = true
  readonly_rootfs = true
  cap_drop        = ["all"]
  group_add       = ["video"]
  volumes         = ["local/bin:/usr/local/bin:ro", "local/site/passwd:/etc/passwd", "/srv/data:/lib"]
  mount {
    type   = "bind"
    source = "local/site/conf"
    target = "/conf"
  }
  auth {
    username = "ci"
    password = "made-up"
  }
  healthchecks { disable = true }
  logging { type = "journald" }
}"#;

fn task(name: &str, body: &str) -> String {
    format!("task \"{name}\" {{\n driver = \"docker\"\n {body}\n }}")
}

fn config(more: &str) -> String {
    format!("config {{\n {IMAGE}\n {more}\n }}")
}

fn add_group(sandbox: &Sandbox, name: &str, parts: &[&str]) {
    let group = parts.join("\n").replace("NAME", name);
    let update = "update { min_healthy_time = \"1s\" }";
    let text = format!("job \"{name}\" {{\n {update}\n group \"g\" {{\n {group}\n }}\n}}\n");
    write(sandbox, &format!("{name}.nomad"), &text);
}

fn add_task(sandbox: &Sandbox, name: &str, body: &str) {
    add_group(sandbox, name, &[NETWORK, SERVICE, &task("t", body)]);
}

async fn on_nomad(sandbox: &Sandbox) -> (i32, String) {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let options = ["--engine=binary", &binary, "--pull=never", "--no-consul"];
    job_test(sandbox, &options).await
}

/// A stand-in that does not start is not tested either, but its row does not count it.
#[track_caller]
fn assert_started(text: &str, job: &str) {
    assert_line(
        text,
        &[&format!("{job} "), "not tested", "with ", " stand-in"],
    );
}

async fn nomad_itself_judges_a_config_without_its_image() {
    let sandbox = Sandbox::new().await;
    add_task(&sandbox, "right", NEEDS_ITS_IMAGE);
    let mounts = format!("{PORTS}\n mounts = [\"local:/srv\"]");
    add_task(&sandbox, "wrong", &config(&mounts));

    let (code, text) = on_nomad(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &["::error file=jobs/wrong.nomad", "failed to parse config"],
    );
    assert_started(&text, "right");
}

async fn nomad_itself_judges_the_keys_that_a_stand_in_replaces() {
    let sandbox = Sandbox::new().await;
    let mistakes = [
        // The missing file is a substitute, but cannot explain an unknown key.
        (
            "key",
            "cwd = \"/app\"\n volumes = [\"/etc/a.conf:/a.conf\"]",
        ),
        ("variable", "args = [\"${NO_SUCH}\"]"),
        ("entrypoint", "entrypoint = \"/start.sh\""),
        (
            "auth",
            "auth {\n user = \"ci\"\n password = \"hunter2\"\n }",
        ),
        ("devices", "devices = [\"/dev/fuse\"]"),
    ];
    for (name, mistake) in mistakes {
        add_task(&sandbox, name, &config(&format!("{PORTS}\n {mistake}")));
    }

    let (code, text) = on_nomad(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    for (name, _) in mistakes {
        let annotation = format!("::error file=jobs/{name}.nomad");
        assert_line(&text, &[&annotation, "failed to parse config"]);
    }
    assert!(!text.contains("hunter2"), "{text}");
}

async fn on_nomad_itself_a_stand_in_responds_in_each_kind_of_network() {
    let sandbox = Sandbox::new().await;
    add_task(&sandbox, "host", &config("network_mode = \"host\""));

    let bridge = NETWORK.replace("port", "mode = \"bridge\"\n port");
    let silent = task("a", &config(""));
    let server = task("b", &config(PORTS));
    add_group(&sandbox, "pair", &[&bridge, SERVICE, &silent, &server]);
    let privileged = task("a", &config("privileged = true"));
    add_group(&sandbox, "mixed", &[&bridge, SERVICE, &privileged, &server]);

    let port_map = config("port_map { http = 80 }");
    let body = format!(
        "{port_map}\n resources {{\n network {{\n port \"http\" {{}}\n }}\n }}\n {SERVICE}"
    );
    add_group(&sandbox, "mapped", &[&task("t", &body)]);

    let upstream = "upstreams {\n destination_name = \"db\"\n local_bind_port = 5432\n }";
    let connect = format!(
        "service {{\n name = \"mesh\"\n port = \"http\"\n connect {{\n sidecar_service {{\n proxy {{\n {upstream}\n }}\n }}\n }}\n }}"
    );
    let client = task("t", &config("args = [\"${NOMAD_UPSTREAM_ADDR_db}\"]"));
    add_group(&sandbox, "mesh", &[&bridge, &connect, &client]);

    let (code, text) = on_nomad(&sandbox).await;
    assert_eq!(code, 31, "{text}");
    for job in ["host", "pair", "mixed", "mapped", "mesh"] {
        assert_started(&text, job);
    }
}
