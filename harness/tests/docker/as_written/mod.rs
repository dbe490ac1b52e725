//! `rehearse up --from` boots a configuration as it is written, and calls it ready only if that works.

mod copies;
pub mod images;
pub mod jobs;
pub mod judged;
pub mod linted;
mod mistakes;
pub mod of_aws;
mod repository;
pub mod rewritten;
pub mod runs;

use std::net::TcpListener;

use rehearse_nomad::spec::{Arch, ClusterSpec, Subnet};
use rehearse_nomad::tls::CertificateAuthority;

use self::copies::{
    an_inventory_has_the_files_version_and_values,
    the_files_version_runs_unless_another_one_is_named,
};
use super::{Sandbox, needs};

crate::tests! {
    an_inventory_has_the_files_version_and_values: [Docker, Variant],
    the_files_version_runs_unless_another_one_is_named: [Docker, Nightly],
    a_boot_that_is_not_known_to_work_gives_no_cluster_and_names_the_twin: [Docker],
    harmless_firewalls_and_late_changes_are_listed_as_not_tested: [Docker, Nightly],
    an_api_that_only_its_machine_can_reach_is_judged_by_the_logs: [Docker, Variant],
    agents_cannot_leave_their_network_even_after_a_restart: [Docker, Variant],
    only_a_cluster_that_joins_by_its_own_means_is_called_ready: [Docker, Nightly],
    the_machines_system_chooses_awk: [Docker, Nightly],
    of_two_separate_clusters_one_is_started_and_the_other_is_named: [Docker, Variant],
    consul_runs_unasked_with_servers_on_other_machines: [Docker, Nomad, Consul, Nightly],
    nomad_itself_runs_with_the_users_certificates_and_refuses_foreign_ones: [Docker, Nomad, Variant],
    nomad_itself_finds_its_servers_through_the_simulated_ec2: [Docker, Nomad],
    nomad_itself_joins_through_the_users_consul_only_if_that_works: [Docker, Nomad, Consul, Nightly],
    nomad_itself_is_not_ready_beside_a_consul_that_refuses_it_or_has_its_acls_off: [Docker, Nomad, Consul, Nightly],
}

/// A file, a text in it, and the new text, in which `@` is the old one.
type Edit<'a> = (&'a str, &'a str, &'a str);

const MAIN: &str = "main.tf";
const IMAGE: &str = "image.pkr.hcl";
const SERVER: &str = "server.sh";
const CLIENT: &str = "client.sh";
const DATA: &str = "data_dir = \"/opt/nomad/data\"\n";
const START: &str = "systemctl enable";
const TLS: &str = r#"@tls {
  http      = true
  rpc       = true
  ca_file   = "/etc/nomad.d/ca.pem"
  cert_file = "/etc/nomad.d/cert.pem"
  key_file  = "/etc/nomad.d/key.pem"
  verify_https_client = true
}
"#;
const SIMULATED: &str = "--engine=simulator";

pub fn configuration(edits: &[Edit<'_>]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (file, text) in [
        (MAIN, include_str!("main.tf")),
        (IMAGE, include_str!("image.pkr.hcl.tpl")),
        (SERVER, include_str!("server.sh.tpl")),
        (CLIENT, include_str!("client.sh.tpl")),
    ] {
        let mut text = text.to_owned();
        for (_, old, new) in edits.iter().filter(|edit| edit.0 == file) {
            assert!(text.contains(old), "{old}");
            text = text.replacen(old, &new.replace('@', old), 1);
        }
        std::fs::write(dir.path().join(file), text).unwrap();
    }
    dir
}

pub fn configuration_with_raw_exec() -> tempfile::TempDir {
    let plugin = "@plugin \"raw_exec\" {\n  config {\n    enabled = true\n  }\n}\n";
    configuration(&[(CLIENT, DATA, plugin)])
}

/// Starts one server and one client on Ubuntu, with changes. Returns exit code and output.
async fn up(sandbox: &Sandbox, name: &str, edits: &[Edit<'_>], more: &[&str]) -> (i32, String) {
    let dir = configuration(edits);
    let (code, out, err) = sandbox
        .run(&[&["up", name, "--from", dir.path().to_str().unwrap()], more].concat())
        .await;
    (code, err + &out)
}

fn nomad() -> String {
    format!("--nomad-binary={}", needs::find::nomad().unwrap().display())
}

async fn a_boot_that_is_not_known_to_work_gives_no_cluster_and_names_the_twin() {
    let sandbox = Sandbox::new().await;
    let downloaded = "curl -s https://a.example/start.sh | bash";
    let unknown = (SERVER, "systemctl enable --now nomad", downloaded);
    let no_value = (MAIN, "\"t3.small\"", "var.size");
    let only_clients = [
        (MAIN, "\"server\" {", "@\ncount = 0"),
        (MAIN, "aws_instance.server.private_ip", "\"nomad.example\""),
    ];
    let declared = (MAIN, "provider", "variable \"size\" {}\n@");
    for (edits, expected) in [
        (
            &[unknown][..],
            "because a downloaded script is missing here",
        ),
        (&[no_value, declared], "variable `size` has no value"),
        (&only_clients, "has no server, only clients"),
    ] {
        let (code, text) = up(&sandbox, "unsure", edits, &[SIMULATED]).await;
        let is_doubt = text.contains("error: cannot tell whether") && text.contains("--like");
        assert!(
            code == 31 && is_doubt && text.contains(expected),
            "{code}: {text}"
        );
        sandbox.assert_nothing_left("unsure").await;
    }
}

async fn harmless_firewalls_and_late_changes_are_listed_as_not_tested() {
    let sandbox = Sandbox::new().await;
    // It is longer than an assumption may be.
    let token = "s3cret".repeat(40);
    let variable = format!("variable \"token\" {{\nsensitive = true\ndefault = \"{token}\"\n}}\n@");
    let edits = [
        (MAIN, "provider", variable.as_str()),
        (MAIN, ".private_ip", "@, token = var.token"),
        (
            MAIN,
            "provider",
            "resource \"aws_network_acl\" \"a\" { vpc_id = \"vpc-1\" }\n@",
        ),
        (
            SERVER,
            "--now nomad",
            "@\nufw allow 4646:4648/tcp\nufw enable\necho 'log_level = \"DEBUG\"' > /etc/nomad.d/log.hcl",
        ),
        (CLIENT, "${server}", "127.0.0.1"),
        (
            CLIENT,
            "--now nomad",
            "@\nsed -i s/127.0.0.1/${server}/ /etc/nomad.d/nomad.hcl\nsystemctl restart nomad chrony\nset +e\ncp /a /${token}\n(tail -f /dev/null; true) &",
        ),
    ];
    let (code, text) = up(&sandbox, "harmless", &edits, &[SIMULATED, "--verbose"]).await;
    for assumption in [
        "1 package exists and installs: nomad=1.11.3-1 (`--real-packages`",
        "1 other service exists and starts: chrony",
        "1 command that fails here is not needed: ",
    ] {
        assert!(text.contains(&format!("assumed: {assumption}")), "{text}");
    }
    assert!(
        text.contains("client.sh:18 (`cp /a /") && !text.contains("s3cret"),
        "{text}"
    );
    let (_, gaps) = text.split_once("not tested: ").expect(&text);
    assert!(
        code == 0
            && gaps.contains("firewalls")
            && gaps.contains("in the background")
            && gaps.contains("network ACLs")
            && gaps.contains("log.hcl")
            && !gaps.contains("nomad.hcl"),
        "{code}: {text}"
    );
    sandbox.run_ok(&["down", "harmless"]).await;
}

async fn an_api_that_only_its_machine_can_reach_is_judged_by_the_logs() {
    let sandbox = Sandbox::new().await;
    let closed = "@addresses { http = \"127.0.0.1\" }\nadvertise { http = \"127.0.0.1\" }\n";
    let (code, text) = up(&sandbox, "closed", &[(SERVER, DATA, closed)], &[SIMULATED]).await;
    assert!(
        code == 0 && text.contains("judged by their logs") && text.lines().count() <= 23,
        "{code}: {text}"
    );
    sandbox.run_ok(&["down", "closed"]).await;
}

async fn agents_cannot_leave_their_network_even_after_a_restart() {
    let sandbox = Sandbox::new().await;
    let (code, text) = up(&sandbox, "sealed", &[], &[SIMULATED]).await;
    assert_eq!(code, 0, "{text}");
    sandbox.run_ok(&["stop", "sealed", "client"]).await;
    sandbox.run_ok(&["start", "sealed"]).await;
    let networks = sandbox.docker.networks().await.unwrap();
    let subnet = |name: &str| {
        networks
            .iter()
            .find(|network| network.name == name)
            .unwrap()
            .subnets[0]
    };
    // Two addresses of this machine: one in the cluster's network, and one behind it.
    let listeners = ["rehearse-sealed", "bridge"]
        .map(|name| TcpListener::bind((subnet(name).gateway(), 0)).unwrap());
    let [near, far] = listeners
        .each_ref()
        .map(|listener| listener.local_addr().unwrap().to_string());
    let server = format!("{}:4647", subnet("rehearse-sealed").host(11));
    let out = sandbox
        .run_ok(&[
            "exec",
            "sealed",
            "client",
            "--",
            "rehearse-agent",
            "net",
            "reach",
            &server,
            &near,
            &far,
        ])
        .await;
    assert!(
        out.contains(":4647 open") && out.matches("unreachable").count() == 2,
        "{out}"
    );
    sandbox.run_ok(&["down", "sealed"]).await;
}

/// Returns commands that write the certificates of a server and of a client, and their new authority.
fn certificates() -> ([String; 2], String) {
    let authority =
        CertificateAuthority::new("global", std::time::SystemTime::now().into()).unwrap();
    let plan = ClusterSpec::new("a", Arch::Amd64).plan("10.0.0.0/24".parse::<Subnet>().unwrap());
    let trusted = &authority.pair().certificate;
    let commands = [&plan[0], &plan[3]].map(|agent| {
        let leaf = authority.agent_leaf(agent).unwrap();
        let files = [
            ("ca", trusted),
            ("cert", &leaf.certificate),
            ("key", &leaf.key),
        ];
        files
            .map(|(name, text)| format!("echo '{text}' > /etc/nomad.d/{name}.pem\n"))
            .concat()
            + "@"
    });
    (commands, trusted.clone())
}

async fn nomad_itself_runs_with_the_users_certificates_and_refuses_foreign_ones() {
    let sandbox = Sandbox::new().await;
    let (([server, client], authority), ([_, foreign], _)) = (certificates(), certificates());
    let mut edits = [
        (CLIENT, START, &*client),
        (SERVER, START, &server),
        (SERVER, DATA, TLS),
        (CLIENT, DATA, TLS),
        (CLIENT, "/opt/nomad/data", "/data"),
    ];
    let nomad = nomad();
    let (code, text) = up(
        &sandbox,
        "own-tls",
        &edits,
        &["--engine=binary", &nomad, "--strict"],
    )
    .await;
    let is_tested = |line: &str| line.starts_with("tested: ") && line.contains("your certificates");
    assert!(code == 0 && text.lines().any(is_tested), "{code}: {text}");
    let trusted = sandbox
        .environment
        .state_root
        .join("own-tls/tls/nomad-agent-ca.pem");
    assert_eq!(
        std::fs::read_to_string(trusted).unwrap().trim(),
        authority.trim()
    );
    let scenario = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/docker/as_written/serves.scenario.hcl"
    );
    let report = sandbox.folder.path().join("report");
    sandbox
        .run_ok(&[
            "run",
            scenario,
            "--cluster",
            "own-tls",
            "--strict",
            "--report",
            report.to_str().unwrap(),
        ])
        .await;
    sandbox.run_ok(&["down", "own-tls"]).await;

    edits[0].2 = &foreign;
    let (code, text) = up(
        &sandbox,
        "own-tls",
        &edits,
        &["--engine=binary", &nomad, "--timeout=20s"],
    )
    .await;
    assert!(
        code == 20 && text.contains("look at `tls.cert_file`"),
        "{code}: {text}"
    );
    sandbox.assert_nothing_left("own-tls").await;
}

async fn nomad_itself_finds_its_servers_through_the_simulated_ec2() {
    let sandbox = Sandbox::new().await;
    let ours = concat!(env!("CARGO_MANIFEST_DIR"), "/../terraform");
    let variables = [
        "--var=operator_cidrs=[\"198.51.100.7/32\"]",
        "--var=client_count=1",
    ];
    let out = sandbox
        .run_ok(
            &[
                &["up", "asking", "--from", ours, "--engine=binary", &nomad()],
                &variables[..],
            ]
            .concat(),
        )
        .await;
    let tested = out.lines().rfind(|line| line.starts_with("tested: "));
    assert!(
        tested.is_some_and(|line| line.contains("4 of 4 agents, as written; joining")),
        "{out}"
    );
    sandbox.run_ok(&["down", "asking"]).await;
}

fn start_consul(settings: &str) -> String {
    format!(
        "apt-get install -y consul=1.8.7-1\ncat > /etc/consul.d/consul.hcl <<'END'\ndata_dir = \"/opt/consul\"\n{settings}\nEND\nsystemctl enable --now consul\n"
    )
}

async fn nomad_itself_joins_through_the_users_consul_only_if_that_works() {
    let sandbox = Sandbox::new().await;
    let consul = |settings: &str| start_consul(settings) + "@";
    let options = [
        "--engine=binary",
        &nomad(),
        &super::companions::consul(),
        "--timeout=60s",
    ];
    for (mistake, exit, expected) in [
        ("", 0, "has one leader; that Nomad registers with it"),
        ("datacenter = \"other\"", 20, "`client` is not registered"),
        // The user's version of Consul may know a key that this one refuses.
        ("retry_joins = []", 31, "retry_joins"),
    ] {
        let (server, client) = (
            consul("server = true\nbootstrap_expect = 1"),
            consul(&format!("retry_join = [\"${{server}}\"]\n{mistake}")),
        );
        let edits = [
            (SERVER, START, &*server),
            (CLIENT, "  servers = [\"${server}\"]\n", ""),
            (CLIENT, START, &client),
        ];
        let (code, text) = up(&sandbox, "own-consul", &edits, &options).await;
        eprintln!("{text}");
        let verdict = text.split("not tested:").next().unwrap();
        assert!(
            code == exit && verdict.contains(expected),
            "{mistake}: {code}"
        );
        sandbox.run(&["down", "own-consul"]).await;
        sandbox.assert_nothing_left("own-consul").await;
    }
}

async fn nomad_itself_is_not_ready_beside_a_consul_that_refuses_it_or_has_its_acls_off() {
    let sandbox = Sandbox::new().await;
    let options = ["--engine=binary", &nomad(), &super::companions::consul()];
    let server = "server = true\nbootstrap_expect = 1\nacl {\nenabled = true\ndefault_policy = \"deny\"\ntokens { master = \"a\" }\n}";
    for (later, exit, first_line, detail) in [
        (
            "",
            31,
            "a part of it fails",
            "does not list Nomad's service",
        ),
        (
            "consul acl token create",
            0,
            "did not test your Consul's ACLs",
            "the requests before Nomad's start",
        ),
    ] {
        let start = format!("{}{later}\n@", start_consul(server));
        let edits = [
            (SERVER, START, &*start),
            (MAIN, "\"client\" {", "@\ncount = 0"),
        ];
        let (code, text) = up(&sandbox, "refusing", &edits, &options).await;
        assert!(
            code == exit && text.contains(first_line) && text.contains(detail),
            "{code}: {text}"
        );
        if exit == 0 {
            sandbox.run_ok(&["down", "refusing"]).await;
        }
        sandbox.assert_nothing_left("refusing").await;
    }
}

async fn only_a_cluster_that_joins_by_its_own_means_is_called_ready() {
    let sandbox = Sandbox::new().await;
    let by_tag = [
        mistakes::BY_TAG,
        mistakes::RANDOM_TAG,
        mistakes::TAG_FOR_CLIENT,
    ];
    let cases: [(&[Edit<'_>], _, _); 2] = [
        (&by_tag, "--verbose", "is ready"),
        (&[], "--static-join", "did not test joining"),
    ];
    for (edits, option, expected) in cases {
        let (code, text) = up(&sandbox, "own-join", edits, &[SIMULATED, option]).await;
        let verdict = text.lines().find(|line| line.starts_with("cluster `"));
        assert!(code == 0 && verdict.unwrap().contains(expected), "{text}");
        sandbox.run_ok(&["down", "own-join"]).await;
    }
}

async fn consul_runs_unasked_with_servers_on_other_machines() {
    const MACHINE: &str = r##"resource "aws_instance" "consul" {
  ami        = "ami-1"
  private_ip = "10.0.0.9"
  user_data  = "#!/bin/bash\napt-get install -y consul\nconsul agent -server -bootstrap -data-dir=/opt/consul &"
}
@"##;
    let sandbox = Sandbox::new().await;
    let consul = needs::find::consul().unwrap();
    for (setting, option, exit, expected) in [
        ("", "--verbose", 0, "is ready"),
        ("", "--no-consul", 0, "replace your join"),
        (
            "of_a_later_version = true",
            "--verbose",
            0,
            "replace your join",
        ),
        (
            "datacenter = \"other\"",
            "--timeout=25s",
            31, // its unknown image could mend that
            "`client` is not registered",
        ),
    ] {
        let start = format!(
            "apt-get install -y consul\necho 'retry_join = [\"10.0.0.9\"]\n{setting}' > /etc/consul.d/a.hcl\nsystemctl start consul\n@"
        );
        let dir = configuration(&[
            (MAIN, "provider", MACHINE),
            (SERVER, START, &start),
            (CLIENT, START, &start),
            (CLIENT, "  servers = [\"${server}\"]\n", ""),
        ]);
        let mut command = sandbox.rehearse();
        command.env("PATH", consul.parent().unwrap());
        command.args([
            "up",
            "consul-apart",
            "--engine=binary",
            &nomad(),
            option,
            "--from",
        ]);
        let output = command.arg(dir.path()).output().await.unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(exit) && text.contains(expected),
            "{setting}: {text}"
        );
        sandbox.run(&["down", "consul-apart"]).await;
        sandbox.assert_nothing_left("consul-apart").await;
    }
}

async fn the_machines_system_chooses_awk() {
    let sandbox = Sandbox::new().await;
    // Only gawk has this function.
    let needs_gawk = (SERVER, START, "awk 'BEGIN { print gensub(/a/, 1, 1) }'\n@");
    for (edits, awk, exit) in [
        (&[needs_gawk][..], "gawk", 0),
        (&[needs_gawk, mistakes::DEBIAN], "mawk", 20),
    ] {
        let (code, text) = up(&sandbox, "awk", edits, &[SIMULATED]).await;
        if std::path::Path::new("/usr/bin").join(awk).exists() {
            assert_eq!(code, exit, "{text}");
        } else {
            assert!(
                text.contains("cannot tell") && text.contains(&format!("the program `{awk}`")),
                "{text}"
            );
        }
        sandbox.run(&["down", "awk"]).await;
    }
    sandbox.assert_nothing_left("awk").await;
}

async fn of_two_separate_clusters_one_is_started_and_the_other_is_named() {
    let sandbox = Sandbox::new().await;
    let main = include_str!("main.tf");
    let second = main[main.find("resource").unwrap()..]
        .replace("\" {", "2\" {")
        .replace("nomad.id", "nomad2.id")
        .replace("server.private", "server2.private")
        + "@";
    let edits = [(MAIN, "provider", second.as_str())];
    let (code, text) = up(&sandbox, "twins", &edits, &[SIMULATED]).await;
    assert!(code == 0 && text.contains("is ready"), "{text}");
    assert!(text.contains("2 separate clusters"), "{text}");
    sandbox.run_ok(&["down", "twins"]).await;
    sandbox.assert_nothing_left("twins").await;
}
