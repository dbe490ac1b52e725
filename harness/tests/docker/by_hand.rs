//! What people do with a cluster in their first hour: break it, look at its web UI, and run it in CI.

use std::process::Stdio;

use rehearse_cluster::local::{LocalCluster, StateRoot};
use rehearse_nomad::target::Target as _;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use super::{Sandbox, needs};

crate::tests! {
    injected_faults_stay_until_they_are_healed: [Agents],
    the_ui_of_nomad_itself_is_served_to_one_browser: [Agents, Nomad],
}

async fn injected_faults_stay_until_they_are_healed() {
    let sandbox = Sandbox::without_docker().await;
    sandbox
        .run_ok(&["up", "--engine", "simulator", "--clients", "1"])
        .await;
    let injected = sandbox.run_ok(&["inject", "kill", "leader"]).await;
    assert!(
        injected.starts_with("injected `kill` into `server-") && injected.contains("SIMULATED"),
        "{injected}"
    );
    sandbox.run_ok(&["inject", "pause", "client-1"]).await;
    let (_, status, warning) = sandbox.run(&["status"]).await;
    assert!(
        status.contains("exited") && status.contains("paused"),
        "{status}"
    );
    assert!(
        warning.contains("`pause` on `client-1`, `kill` on `server-"),
        "{warning}"
    );
    for wrong in [
        &["inject", "kil", "leader"][..],
        &["inject", "kill", "server-9"],
        &["ui", "--no-browser"],
    ] {
        let (code, _, err) = sandbox.run(wrong).await;
        assert_eq!(code, 2, "{err}");
    }
    let (code, _, err) = sandbox.run(&["inject", "drain", "server-1"]).await;
    assert_eq!(code, 31, "a server has no node: {err}");
    let healed = sandbox.run_ok(&["heal"]).await;
    assert_eq!(
        healed
            .lines()
            .filter(|line| line.starts_with("healed"))
            .count(),
        3,
        "{healed}"
    );
    let status = sandbox.run_ok(&["status"]).await;
    assert!(
        !status.contains("exited") && !status.contains("paused"),
        "{status}"
    );
    sandbox.run_ok(&["down"]).await;
}

async fn the_ui_of_nomad_itself_is_served_to_one_browser() {
    let sandbox = Sandbox::without_docker().await;
    let nomad = needs::find::nomad().unwrap().display().to_string();
    sandbox
        .run_ok(&[
            "up",
            "--engine",
            "binary",
            "--nomad-binary",
            &nomad,
            "--clients",
            "0",
        ])
        .await;
    let mut ui = sandbox.rehearse();
    let mut ui = ui
        .args(["ui", "--no-browser"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(ui.stdout.take().unwrap()).lines();
    let link = lines.next_line().await.unwrap().unwrap();
    let (site, _) = link.split_once("/open/").unwrap();

    let root = StateRoot::new(&sandbox.environment.state_root);
    let cluster = LocalCluster::open("default", &root, sandbox.docker.clone())
        .await
        .unwrap();
    let browser = cluster.api(&cluster.agents()[0].name).http();
    let get = async |address: &str, key: &str| {
        let request = browser.get(address).header("x-rehearse-key", key);
        request.send().await.unwrap()
    };
    let members = format!("{site}/v1/agent/members");
    assert_eq!(get(&members, "").await.status(), 403);
    let first = get(&link, "").await;
    // A browser would send a cookie to every other port of this host.
    assert_eq!(first.headers().get("set-cookie"), None);
    let first = first.text().await.unwrap();
    let key = first.split('\'').nth(3).expect(&first);
    assert_eq!(get(&link, "").await.status(), 403);
    let page = get(&format!("{site}/ui/"), "").await.text().await.unwrap();
    assert!(page.contains("nomad-ui"), "{page}");
    let (_, scripts) = page.split_once("<script").unwrap();
    assert!(scripts.starts_with(r#" src="/rehearse/key.js""#), "{page}");
    // This needs the token, and another server.
    let server_name = async || {
        let answer: serde_json::Value = get(&members, key).await.json().await.unwrap();
        answer["ServerName"].as_str().unwrap().to_owned()
    };
    let first = server_name().await;
    sandbox.run_ok(&["inject", "kill", &first]).await;
    assert_ne!(server_name().await, first);
    ui.kill().await.unwrap();
    sandbox.run_ok(&["down"]).await;
}
