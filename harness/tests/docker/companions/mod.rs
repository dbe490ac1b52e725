//! Real Consul and Vault beside real Nomad.

pub mod scenarios;

use std::os::unix::fs::PermissionsExt as _;

use nomad_harness::Source;
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_cluster::docker::labels;
use rehearse_nomad::poll::{PollOutcome, eventually};

use super::needs::find;
use super::{COMMAND_MAX, Sandbox};

crate::tests! {
    a_job_on_nomad_itself_uses_both_also_after_a_restart: [Docker, Nomad, Consul, Vault],
    the_library_starts_both_beside_nomad_itself_and_they_need_a_token: [Docker, Nomad, Consul, Vault, Nightly],
    nothing_is_left_of_them_after_a_killed_start_of_nomad_itself: [Docker, Nomad, Consul, Vault, Nightly],
    nomad_itself_is_not_ready_if_a_setting_locks_tasks_out: [Docker, Nomad, Consul, Vault, Nightly],
    a_request_that_cannot_work_is_refused_without_its_secret: [Docker],
}

const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/docker/companions");

pub fn consul() -> String {
    format!("--consul-binary={}", find::consul().unwrap().display())
}

pub fn with_both(sandbox: &Sandbox, words: &str) -> tokio::process::Command {
    let mut command = sandbox.rehearse();
    command
        .args(words.split_whitespace())
        .args(["--engine=binary", &consul()]);
    command.arg("--nomad-binary").arg(find::nomad().unwrap());
    command.arg("--vault-binary").arg(find::vault().unwrap());
    command
}

async fn a_job_on_nomad_itself_uses_both_also_after_a_restart() {
    let sandbox = Sandbox::new().await;
    // The client can only find its server through Consul.
    let mut up = with_both(
        &sandbox,
        "up both --servers=1 --clients=1 --set client.servers=[]",
    );
    up.args([
        "--vault-secret=kv/data/shop:password=sesame",
        "--vault-secret=kv/data/shop:user=ali",
        &format!("--job={HERE}/reader.nomad.hcl"),
    ]);
    let (code, out, err) = sandbox.texts(up).await;
    let mut said = out + &err;
    assert!(
        code == 0 && said.contains("`shop/size`") && !said.contains("`kv/data/shop`"),
        "{said}"
    );

    let (scenario, report) = (
        format!("{HERE}/reads.scenario.hcl"),
        sandbox.folder.path().join("report"),
    );
    let reads = [
        "run",
        &scenario,
        "--cluster=both",
        "--report",
        report.to_str().unwrap(),
    ];
    for command in [
        &reads[..],
        &["stop", "both"],
        &["start", "both"],
        &reads,
        &["status", "both"],
        &["logs", "both", "vault.server"],
        &["logs", "both", "consul.server-1"],
    ] {
        said += &sandbox.run_ok(command).await;
    }
    assert_eq!(said.matches("1 passed").count(), 2, "{said}");
    assert!(
        said.contains("Vault server started") && said.contains("Consul agent running"),
        "{said}"
    );

    let file = sandbox.environment.state_root.join("both/companions.json");
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let stored: serde_json::Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    let secrets = [
        "consul_token",
        "vault_token",
        "agent_token",
        "unseal_key",
        "gossip_key",
    ]
    .map(|name| stored[name].as_str().unwrap());
    assert!(
        !secrets
            .iter()
            .chain(&["sesame"])
            .any(|phrase| said.contains(phrase))
    );
    let env = sandbox.run_ok(&["env", "both"]).await;
    assert!(secrets[..2].iter().all(|token| env.contains(token)));
    sandbox.run_ok(&["down", "both"]).await;
    sandbox.assert_nothing_left("both").await;
}

async fn the_library_starts_both_beside_nomad_itself_and_they_need_a_token() {
    let sandbox = Sandbox::new().await;
    let builder = sandbox
        .builder()
        .engine_request(find::nomad_engine())
        .servers(1)
        .clients(1);
    let builder = builder
        .consul(Source::binary(find::consul().unwrap()))
        .vault(Source::binary(find::vault().unwrap()))
        .consul_key("shop/size", "abc")
        .vault_secret("kv/data/shop", "user", "ali");
    let cluster = builder.start().await.unwrap();
    let consul = cluster.companion("consul.client-1").unwrap();
    let key = consul.get("kv/shop/size").await.unwrap();
    assert_eq!(key[0]["Value"], "YWJj"); // in Base64
    let vault = cluster.companion("vault.server").unwrap();
    let secret = vault.get("kv/data/shop").await.unwrap();
    assert_eq!(secret["data"]["data"]["user"], "ali");
    let body = serde_json::json!({ "policy": "# empty" });
    for (name, path) in [
        ("consul.client-1", "kv/a"),
        ("vault.server", "sys/policies/acl/a"),
    ] {
        let mut one = cluster.companion(name).unwrap();
        one.put(path, &body).await.unwrap();
        one.token = rehearse_nomad::client::Token::new("anonymous".to_owned());
        assert_eq!(
            one.put(path, &body).await.unwrap_err().status(),
            Some(403),
            "{name}"
        );
    }
    let agent = cluster
        .companion("consul.client-1")
        .unwrap()
        .get("agent/self")
        .await
        .unwrap();
    assert_eq!(agent["Stats"]["serf_lan"]["encrypted"], "true");
    assert_eq!(agent["DebugConfig"]["DisableUpdateCheck"], true);
    cluster.tear_down().await.unwrap();
}

async fn nothing_is_left_of_them_after_a_killed_start_of_nomad_itself() {
    let sandbox = Sandbox::new().await;
    for role in ["vault", "consul"] {
        let mut child = with_both(&sandbox, "up halfway").spawn().unwrap();
        let exists = || async {
            let filter = [
                (labels::CLUSTER, Some("halfway")),
                (labels::ROLE, Some(role)),
            ];
            sandbox
                .docker
                .containers(&filter)
                .await
                .unwrap()
                .pop()
                .map_or(PollOutcome::NotYet("none".to_owned()), PollOutcome::Done)
        };
        eventually(
            COMMAND_MAX,
            std::time::Duration::from_millis(20),
            role,
            exists,
        )
        .await
        .unwrap();
        child.kill().await.unwrap();
        sandbox.run_ok(&["sweep"]).await;
        sandbox.assert_nothing_left("halfway").await;
    }
}

async fn nomad_itself_is_not_ready_if_a_setting_locks_tasks_out() {
    let sandbox = Sandbox::new().await;
    let up = |settings| {
        with_both(
            &sandbox,
            &format!("up locked --servers=1 --clients=1 {settings}"),
        )
    };
    for (settings, product) in [
        ("--set vault.jwt_auth_backend_path=other", "Vault"),
        (r#"--set vault.default_identity.aud=["other"]"#, "Vault"),
        (r#"--set consul.task_identity.aud=["other"]"#, "Consul"),
    ] {
        let (code, _, err) = sandbox.texts(up(settings)).await;
        assert!(
            code == 20 && err.contains(&format!("a task cannot use {product}")),
            "{settings}: {err}"
        );
        sandbox.assert_nothing_left("locked").await;
    }
    let harmless =
        r#"--set vault.default_identity.ttl=2h --set consul.task_identity.aud=["consul.io"]"#;
    let (code, _, err) = sandbox.texts(up(harmless)).await;
    assert_eq!(code, 0, "{err}");
    sandbox.run_ok(&["down", "locked"]).await;
}

async fn a_request_that_cannot_work_is_refused_without_its_secret() {
    let sandbox = Sandbox::new().await;
    for (option, why) in [
        (
            "--consul-binary=consul",
            "need real Nomad, but the agents are simulated",
        ),
        ("--consul-key=a=sesame", "`--consul-key` needs `--consul`"),
        ("--consul-key=sesame", "expected `KEY=VALUE`"),
        (
            "--vault-secret=kv/a:b=sesame",
            "`--vault-secret` needs `--vault`",
        ),
        ("--vault-secret=b=sesame", "PATH:KEY=VALUE"),
    ] {
        let (code, _, err) = sandbox
            .run(&["up", "refused", "--engine=simulator", option])
            .await;
        assert!(
            code == 2 && err.contains(why) && !err.contains("sesame"),
            "{code}: {err}"
        );
        sandbox.assert_nothing_left("refused").await;
    }
}
