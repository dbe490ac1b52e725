//! Tests which settings of adopted agents are kept, changed and left out.

use serde_json::json;

use super::*;
use crate::spec::{AdoptedSetting, AgentName, Arch, Subnet};

pub(in crate::agent_config) fn adopted(
    role: Role,
    settings: &[(&str, serde_json::Value)],
) -> Adopted {
    Adopted {
        name: AgentName(format!("web-{role}")),
        role,
        is_client: false,
        host: "10.0.0.7".to_owned(),
        by_consul: false,
        settings: settings
            .iter()
            .map(|(key, value)| AdoptedSetting {
                key: (*key).to_owned(),
                value: value.clone(),
                place: "server.hcl.tpl:3".to_owned(),
            })
            .collect(),
        substitutions: Vec::new(),
    }
}

pub(in crate::agent_config) fn written(
    adopted: &Adopted,
    version: &str,
) -> (String, Vec<Substitution>) {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    (spec.servers, spec.clients) = (1, 0);
    let version = version.parse().unwrap();
    let subnet: Subnet = "10.20.0.0/24".parse().unwrap();
    let mut plan = ClusterSpec::new("demo", Arch::Amd64).plan(subnet);
    let at = plan
        .iter()
        .position(|planned| planned.role == adopted.role)
        .unwrap();
    plan[at].name = adopted.name.clone();
    let site = AgentInCluster {
        spec: &spec,
        plan: &plan,
        agent: &plan[at],
    };
    let text = tree(adopted, site, &version, "c2VjcmV0").write();
    (
        text,
        substitutions(adopted, &spec, &plan, &plan[at], &version),
    )
}

#[test]
fn keys_without_a_declared_change_keep_their_values() {
    let adopted = adopted(
        Role::Server,
        &[
            ("name", json!("web-server")),
            ("data_dir", json!("/opt/nomad/data")),
            ("server.enabled", json!(true)),
            ("server.heartbeat_grace", json!("42s")),
            ("server.encrypt", json!("theirs")),
            (
                "server.server_join.retry_join",
                json!(["provider=aws tag_key=a tag_value=b"]),
            ),
            ("telemetry.prometheus_metrics", json!(true)),
        ],
    );
    let (text, declared) = written(&adopted, "1.8.3");
    assert!(text.contains("heartbeat_grace = \"42s\""), "{text}");
    assert!(text.contains("encrypt = \"c2VjcmV0\""), "{text}");
    assert!(
        text.contains("retry_join = [\"10.20.0.12:4648\", \"10.20.0.13:4648\"]"),
        "{text}"
    );
    let keys: Vec<&str> = declared.iter().map(|change| change.key.as_str()).collect();
    assert!(keys.contains(&"disable_update_check"), "{keys:?}");
    assert!(!keys.contains(&"data_dir"), "it is the same: {keys:?}");
    let gossip = declared
        .iter()
        .find(|change| change.key == "server.encrypt")
        .unwrap();
    assert_eq!(gossip.theirs.as_deref(), Some("a secret"));
    let shown = format!("{declared:?}");
    assert!(
        !shown.contains("c2VjcmV0") && !shown.contains("\"theirs\")"),
        "no secret is shown: {shown}"
    );
    // Every key of the file has its original value, or the change is declared.
    for line in ["prometheus_metrics = true", "name = \"web-server\""] {
        assert!(text.contains(line), "{text}");
    }
}

#[test]
fn tls_and_access_control_are_enabled_and_this_is_declared() {
    let settings = [
        ("client.enabled", json!(true)),
        ("tls.http", json!(false)),
        ("tls.rpc", json!(true)),
    ];
    let (text, declared) = written(&adopted(Role::Client, &settings), "1.8.3");
    assert!(text.contains("http = true"), "{text}");
    let theirs = |key: &str| {
        let found = declared.iter().find(|change| change.key == key);
        found.map(|change| change.theirs.clone())
    };
    assert_eq!(theirs("tls.http"), Some(Some("false".to_owned())));
    assert_eq!(theirs("tls.rpc"), None, "it is the same");
    assert_eq!(theirs("acl.enabled"), Some(None));
}

#[test]
fn cloud_discovery_is_kept_if_its_requests_are_answered() {
    let mut adopted = adopted(
        Role::Server,
        &[
            (
                "server.server_join.retry_join",
                json!(["provider=aws tag_key=a tag_value=b secret_access_key=hush"]),
            ),
            ("server.retry_join", json!(["10.0.0.1", "10.9.9.9:4648"])),
        ],
    );
    let version: Version = "1.8.3".parse().unwrap();
    let plan = ClusterSpec::new("demo", Arch::Amd64).plan("10.20.0.0/24".parse().unwrap());
    adopted.name = plan[0].name.clone();
    let mut other = adopted.clone();
    (other.name, other.host) = (plan[1].name.clone(), "10.0.0.1".to_owned());
    let configure = |cloud: Option<CloudJoin>| {
        let mut spec = ClusterSpec::new("demo", Arch::Amd64);
        spec.adoption = Some(crate::spec::Adoption {
            source: "terraform".to_owned(),
            prefer: None,
            reading: Vec::new(),
            agents: vec![adopted.clone(), other.clone()],
            closed_there: Vec::new(),
            filters: Vec::new(),
            cloud,
            joined: None,
            version: None,
        });
        let site = AgentInCluster {
            spec: &spec,
            plan: &plan,
            agent: &plan[0],
        };
        let text = tree(&adopted, site, &version, "").write();
        let declared = substitutions(&adopted, &spec, &plan, &plan[0], &version);
        let key = |key: &str| declared.iter().find(|change| change.key == key).cloned();
        let join = key("server.server_join.retry_join");
        let plain = key("server.retry_join").unwrap();
        assert_eq!(plain.why, "the addresses that these machines have here");
        // The other address does not work in the original cluster either.
        assert_eq!(plain.ours.unwrap(), "[\"10.20.0.12\", \"10.9.9.9:4648\"]");
        (text, join)
    };
    let answered = CloudJoin::Answered(crate::spec::Cloud {
        region: "us-east-2".to_owned(),
        asked: ["us-east-2".to_owned()].into(),
        machines: Vec::new(),
        unsure: Vec::new(),
    });
    let (text, join) = configure(Some(answered));
    assert!(text.contains("provider=aws tag_key=a"), "{text}");
    assert_eq!(join, None);
    let replaced = CloudJoin::Replaced("this Nomad cannot ask AWS".to_owned());
    let (text, join) = configure(Some(replaced));
    assert!(!text.contains("provider="), "{text}");
    let join = join.unwrap();
    assert_eq!(
        join.why,
        "this Nomad cannot ask AWS: the servers' addresses"
    );
    assert_eq!(join.theirs.as_deref(), Some("a secret"));
    assert!(join.ours.unwrap().contains("10.20.0.12:4648"));
}

#[test]
fn a_key_that_this_version_does_not_support_is_left_out_and_declared() {
    let adopted = adopted(
        Role::Client,
        &[
            ("client.enabled", json!(true)),
            ("client.node_pool", json!("web")),
            ("client.sprocket", json!(1)),
            ("consul.token", json!("c0ffee")),
        ],
    );
    let (text, declared) = written(&adopted, "1.1.2");
    assert!(
        !text.contains("node_pool") && !text.contains("sprocket"),
        "{text}"
    );
    let why = |key: &str| {
        declared
            .iter()
            .find(|change| change.key == key)
            .unwrap()
            .why
            .clone()
    };
    assert!(why("client.node_pool").contains("1.1.2"));
    assert!(why("client.sprocket").contains("not a known"));
    assert!(why("consul.token").contains("does not have what it configures"));
    let shown = format!("{declared:?}");
    assert!(!shown.contains("c0ffee"), "{shown}");
    let (text, _) = written(&adopted, "1.8.3");
    assert!(text.contains("node_pool = \"web\""), "{text}");
}
