//! Tests with the files and calls that result from a first boot.

use super::super::{Again, BootFile, ScriptEnd, ScriptRun, ShimCall};
use super::*;

fn call(kind: ShimCallKind, program: &str, words: &[&str]) -> ShimCall {
    ShimCall {
        run: 1,
        kind,
        program: program.to_owned(),
        words: words.iter().map(|word| (*word).to_owned()).collect(),
        times: 1,
    }
}

fn booted(files: &[(&str, &str)], started: &[&str]) -> BootedMachine {
    let file = |(path, text): &(&str, &str)| BootFile {
        text: Some((*text).to_owned()),
        ..BootFile::empty(path)
    };
    let start = call(ShimCallKind::Start, "nomad", started);
    BootedMachine {
        machine: "server-1".to_owned(),
        first: ScriptRun {
            end: ScriptEnd::Exited(0),
            millis: 0,
            line: None,
            went_on: Vec::new(),
            said: Vec::new(),
            lacking: std::collections::BTreeSet::new(),
        },
        again: Again::NotTried,
        files: files.iter().map(file).collect(),
        calls: if started.is_empty() {
            Vec::new()
        } else {
            vec![start]
        },
        unread: Vec::new(),
        notes: Vec::new(),
    }
}

fn config_files(files: &[(&str, &str)], started: &[&str]) -> Vec<String> {
    agent_files(&booted(files, started))
        .into_iter()
        .map(|(path, _)| path)
        .collect()
}

#[test]
fn consul_denies_nomad_only_without_a_token() {
    let denies = |consul: &str, nomad: &str| {
        let files = [
            ("/etc/consul.d/a.json", consul),
            ("/etc/nomad.d/a.hcl", nomad),
        ];
        consul_denies(&booted(&files, &[]))
    };
    let json = r#"{"acl": {"enabled": true, "default_policy": "deny"}}"#;
    assert!(denies(json, "client {}"));
    assert!(!denies(json, "consul {\n  token = \"a\"\n}"));
    let tokens = "acl {\n  default_policy = \"deny\"\n  tokens {\n    default = \"a\"\n  }\n}";
    assert!(!denies(tokens, "client {}"));
    assert!(!denies(
        r#"{"acl": {"default_policy": "allow"}}"#,
        "client {}"
    ));
    let script = call(ShimCallKind::Agent, "consul", &["acl", "bootstrap"]);
    let changed = BootedMachine {
        calls: vec![script],
        ..booted(&[("/etc/consul.d/a.json", json)], &[])
    };
    assert!(!consul_denies(&changed));
}

#[test]
fn addresses_that_a_script_passes_to_the_running_agent_are_used() {
    let settings_after = |words: &[&str]| {
        let call = call(ShimCallKind::Agent, "nomad", words);
        let booted = BootedMachine {
            calls: vec![call],
            ..booted(&[], &[])
        };
        agent_files(&booted).pop().map(|(_, text)| text)
    };
    let joined = "server {\nserver_join {\nstart_join = [\"192.0.2.10\"]\n}\n}\n";
    for words in [
        [
            "server",
            "join",
            "-address=http://192.0.2.11:4646",
            "192.0.2.10",
        ]
        .as_slice(),
        &["server-join", "-address", "http://a:4646", "192.0.2.10"],
    ] {
        assert_eq!(settings_after(words).as_deref(), Some(joined), "{words:?}");
    }
    let servers = settings_after(&["node", "config", "-update-servers", "a:4647", "b:4647"]);
    let expected = "client {\nservers = [\"a:4647\", \"b:4647\"]\n}\n";
    assert_eq!(servers.as_deref(), Some(expected));
    assert_eq!(settings_after(&["server", "members"]), None);
}

#[test]
fn the_default_folder_is_read_in_alphabetical_order() {
    let files = [
        ("/etc/nomad.d/server.hcl", "server {}"),
        ("/etc/nomad.d/base.hcl", "name = \"a\""),
        ("/etc/nomad.d/nomad.env", ""),
        ("/etc/nomad.d/tls/x.hcl", ""),
        ("/etc/nomad.d/.hidden.hcl", ""),
        ("/opt/nomad/jobs/web.nomad.hcl", "job \"web\" {}"),
    ];
    let found = config_files(&files, &[]);
    assert_eq!(found, ["/etc/nomad.d/base.hcl", "/etc/nomad.d/server.hcl"]);
}

#[test]
fn only_the_started_unit_of_an_image_counts() {
    let unit = |role: &str| {
        format!("[Service]\nExecStart=/usr/bin/nomad agent -config /etc/nomad.d/{role}.hcl\n")
    };
    let files = [
        ("/etc/nomad.d/client.hcl", "client {}"),
        ("/etc/nomad.d/server.hcl", "server {}"),
        ("/etc/systemd/system/nomad-client.service", &unit("client")),
        ("/etc/systemd/system/nomad-server.service", &unit("server")),
    ];
    let after = |words: &[&str]| {
        let call = call(ShimCallKind::Service, "systemctl", words);
        let booted = BootedMachine {
            calls: vec![call],
            ..booted(&files, &[])
        };
        let files = agent_files(&booted).into_iter();
        files.map(|(path, _)| path).collect::<Vec<_>>()
    };
    let server = ["/etc/nomad.d/server.hcl"];
    assert_eq!(after(&["start", "nomad-server"]), server);
    assert_eq!(after(&["enable", "--now", "nomad-server.service"]), server);
    assert_eq!(after(&["stop", "nomad-server"]).len(), 2);
}

#[test]
fn only_files_named_in_the_start_command_are_read() {
    let unit = "[Service]\nExecStart=/usr/bin/nomad agent \\\n  -config /opt/n/a.hcl -config=\"/opt/n/d\"\n";
    let files = [
        ("/etc/nomad.d/nomad.hcl", "client {}"),
        ("/etc/systemd/system/nomad.service", unit),
        ("/opt/n/a.hcl", ""),
        ("/opt/n/b.hcl", ""),
        ("/opt/n/d/c.json", "{}"),
    ];
    assert_eq!(
        config_files(&files, &[]),
        ["/opt/n/a.hcl", "/opt/n/d/c.json"]
    );
    let started = ["agent", "-config=/opt/n/b.hcl"];
    assert_eq!(config_files(&files[2..], &started), ["/opt/n/b.hcl"]);
    let flags = [
        "agent",
        "-config=/opt/n/b.hcl",
        "-server",
        "-bootstrap-expect=3",
        "-retry-join",
        "10.0.0.1",
    ];
    assert_eq!(
        config_files(&files[2..], &flags),
        ["/opt/n/b.hcl", "the agent's command line"]
    );
    let dev = agent_files(&booted(&[], &["agent", "-dev", "-bind", "10.0.0.1"]));
    let expected = "bind_addr = \"10.0.0.1\"\nclient {\nenabled = true\n}\n\
                    server {\nbootstrap_expect = 1\n}\nserver {\nenabled = true\n}\n";
    assert_eq!(dev[0].1, expected);
    let other = [
        ("/etc/nomad.d/nomad.hcl", "client {}"),
        (
            "/etc/systemd/system/consul.service",
            "[Service]\nExecStart=/usr/bin/consul agent -config-dir /etc/consul.d\n",
        ),
    ];
    assert_eq!(config_files(&other, &[]), ["/etc/nomad.d/nomad.hcl"]);
}

#[test]
fn agents_may_run_in_containers() {
    let after = |files: &[(&str, &str)], words: &[&str]| BootedMachine {
        calls: vec![call(ShimCallKind::Machine, "docker", words)],
        ..booted(files, &[])
    };
    let join = "provider=aws tag_key=a tag_value=b";
    let consul = after(
        &[],
        &["run", "-d", "consul:1.0", "agent", "-retry-join", join],
    );
    assert!(starts_agent_of(&consul, "consul") && !starts_agent(&consul));
    assert_eq!(consul_joins(&consul), [join]);

    let compose = [(
        "/opt/compose.yml",
        "services:\n  a:\n    image: hashicorp/consul\n",
    )];
    assert!(starts_agent_of(
        &after(&compose, &["compose", "up", "-d"]),
        "consul"
    ));
    assert!(!starts_agent_of(
        &after(&compose, &["compose", "pull"]),
        "consul"
    ));

    let unit = "[Service]\nExecStart=/usr/bin/docker run -v /srv/n:/c hashicorp/nomad:1.6 agent -config /c\n";
    let files = [
        ("/etc/systemd/system/nomad.service", unit),
        ("/srv/n/a.hcl", ""),
    ];
    assert_eq!(config_files(&files, &[]), ["/srv/n/a.hcl"]);
}
