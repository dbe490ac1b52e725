//! The first command on a machine that belongs to a company: with its routes, its proxy, and its CI containers.

use tokio::process::Command;

use crate::Sandbox;

crate::tests! {
    routes_to_all_private_networks_are_named_and_a_subnet_can_be_chosen: [Docker, Namespaces],
}

const ONE_SERVER: [&str; 3] = ["--engine=simulator", "--servers=1", "--clients=0"];

async fn routes_to_all_private_networks_are_named_and_a_subnet_can_be_chosen() {
    let sandbox = Sandbox::new().await;
    let script = r#"ip link set lo up
        for route in 0.0.0.0/1 128.0.0.0/1 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16; do ip route add $route dev lo; done
        "$0" up routed --target=process "$@" && "$0" down routed && "$0" up routed --target=docker "$@""#;
    let mut command = Command::new("unshare");
    command.args(["--net", "sh", "-c", script, env!("CARGO_BIN_EXE_rehearse")]);
    command
        .args(ONE_SERVER)
        .env("XDG_STATE_HOME", sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert!(code == 10 && out.contains("is ready"), "{code}: {out}{err}");
    assert!(
        err.contains("routes to 10.0.0.0/8, 172.16.0.0/12") && err.contains("--subnet"),
        "{err}"
    );

    sandbox
        .run_ok(&[&["up", "routed", "--subnet=10.76.5.0/24"], &ONE_SERVER[..]].concat())
        .await;
    let status = sandbox.run_ok(&["status", "routed", "--format=json"]).await;
    assert!(status.contains("10.76.5.11"), "{status}");
    sandbox.run_ok(&["down", "routed"]).await;
}
