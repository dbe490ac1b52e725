//! The first command on a machine that belongs to a company: with its routes, its proxy, and its CI containers.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::http::StatusCode;
use nomad_harness::engine::release;
use nomad_harness::spec::Arch;
use tokio::process::Command;

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    routes_to_all_private_networks_are_named_and_a_subnet_can_be_chosen: [Docker, Namespaces],
    a_tag_of_the_user_outlives_the_image_of_an_older_program: [Docker],
    root_in_an_ordinary_container_runs_nomad_itself: [Docker, Nomad, Machines],
    a_default_release_that_does_not_come_up_is_replaced_by_nomad_itself: [Agents, Nomad],
    a_skip_that_the_options_show_starts_no_cluster: [Agents],
    a_wrong_setting_fails_the_check_but_not_a_run_that_skips_it: [Agents],
    a_dead_docker_proxy_is_a_problem_of_this_machine: [Docker],
    in_ci_only_a_missing_network_leads_to_the_simulator: [Agents],
    without_a_download_a_cached_release_of_nomad_itself_runs: [Agents, Nomad],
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

async fn a_tag_of_the_user_outlives_the_image_of_an_older_program() {
    let mut sandbox = Sandbox::new().await;
    let program = sandbox.folder.path().join("rehearse-agent");
    sandbox.environment.agent = Some(program.clone());
    let mine = format!("mine:{}", std::process::id());
    let mut images = Vec::new();
    for ending in [b"one", b"two"] {
        let bytes = [
            std::fs::read(env!("CARGO_BIN_EXE_rehearse")).unwrap(),
            ending.to_vec(),
        ]
        .concat();
        std::fs::copy(env!("CARGO_BIN_EXE_rehearse"), &program).unwrap();
        std::fs::write(&program, bytes).unwrap();
        let cluster = sandbox
            .builder()
            .servers(1)
            .clients(0)
            .start()
            .await
            .unwrap();
        images.push(
            cluster
                .target()
                .record()
                .images()
                .into_iter()
                .next()
                .unwrap(),
        );
        cluster.tear_down().await.unwrap();
        if let [first] = &images[..] {
            assert!(
                Command::new("docker")
                    .args(["tag", first, &mine])
                    .status()
                    .await
                    .unwrap()
                    .success()
            );
        }
    }
    let mut kept = Vec::new();
    for tag in [&images[0], &images[1], &mine] {
        kept.push(sandbox.docker.image(tag).await.unwrap().is_some());
        drop(sandbox.docker.remove_image(tag).await);
    }
    assert_eq!(kept, [false, true, true]);
}

async fn root_in_an_ordinary_container_runs_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let debian = format!("rehearse-test-debian:{}", std::process::id());
    let import = r#"set -o pipefail; root=$(../ci/machines.sh --paths | sed -n 's/^image=//p')
        tar -c -C "${root:?}" --exclude=./usr/share --exclude='./usr/lib/python*' . | docker import - "$0""#;
    let mut command = Command::new("bash");
    command
        .args(["-c", import, &debian])
        .current_dir(env!("CARGO_MANIFEST_DIR"));
    let (code, _, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{err}");
    let script = "/rehearse run job-rollout --strict --target process --engine binary --nomad-binary /nomad --pull never \
                  && ! pgrep -a -u nobody";
    let mut command = Command::new("docker");
    command.args([
        "run",
        "--rm",
        "--init",
        "--pull=never",
        "--network=none",
        "--env=REHEARSE_TEST_LOAD=patient",
    ]);
    command.arg(format!(
        "--volume={}:/rehearse:ro",
        env!("CARGO_BIN_EXE_rehearse")
    ));
    command.arg(format!(
        "--volume={}:/nomad:ro",
        find::nomad().unwrap().display()
    ));
    command.args([&debian, "sh", "-c", script]);
    let (code, out, err) = sandbox.texts(command).await;
    sandbox.docker.remove_image(&debian).await.unwrap();
    assert!(code == 0 && out.contains("1 passed"), "{code}: {out}{err}");
}

async fn a_default_release_that_does_not_come_up_is_replaced_by_nomad_itself() {
    let sandbox = Sandbox::without_docker().await;
    let (folder, newest) = (sandbox.folder.path(), release::newest().to_string());
    let broken = [newest.as_str(), "2.0.5"];
    for version in broken {
        let source = format!(
            r#"int puts(const char *); int main(int count, char **words) {{ puts("Nomad v{version}"); return words[1][0] == 'a'; }}"#
        );
        std::fs::write(folder.join("broken.c"), source).unwrap();
        let built = Command::new("cc")
            .args(["broken.c", "-o", "broken"])
            .current_dir(folder)
            .status();
        assert!(built.await.unwrap().success());
        cache_release(folder, version, &folder.join("broken"));
    }
    cache_release(folder, "1.11.3", &find::nomad().unwrap());
    let named = format!("--nomad-version={newest}");
    for (option, exit) in [
        (named.as_str(), 20),
        ("--set=server.raft_multiplier=2", 20),
        ("--pull=never", 0),
    ] {
        let mut command = sandbox.rehearse();
        command.args([
            "up",
            "--engine=release",
            "--servers=1",
            "--clients=0",
            option,
        ]);
        command
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .env("REHEARSE_RELEASES", "http://127.0.0.1:1");
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, exit, "{option}: {out}{err}");
        for version in broken {
            let note = format!("trying an older release, because Nomad {version} did not come up");
            assert_eq!(err.contains(&note), exit == 0, "{err}");
        }
    }
    sandbox.run_ok(&["down"]).await;
    let printed = up_with_cache(&sandbox, "http://127.0.0.1:1").await;
    assert!(
        printed.contains("did not come up on this machine")
            && printed.matches("engine: ").count() == 1,
        "{printed}"
    );
}

/// Starts and removes a cluster with the default engine. Returns its progress.
async fn up_with_cache(sandbox: &Sandbox, mirror: &str) -> String {
    let mut command = sandbox.rehearse();
    command
        .args(["up", "--engine=auto", "--servers=1", "--clients=0"])
        .env("PATH", "");
    command
        .env("XDG_CACHE_HOME", sandbox.folder.path().join("cache"))
        .env("REHEARSE_RELEASES", mirror);
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    sandbox.run_ok(&["down"]).await;
    err
}

async fn without_a_download_a_cached_release_of_nomad_itself_runs() {
    let sandbox = Sandbox::without_docker().await;
    cache_release(sandbox.folder.path(), "1.11.3", &find::nomad().unwrap());
    // Only a second request learns that this mirror lacks the newest release.
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mirror = format!("http://{}", listener.local_addr().unwrap());
    static WAS_ASKED: AtomicBool = AtomicBool::new(false);
    let answer = || async {
        if WAS_ASKED.swap(true, Ordering::Relaxed) {
            StatusCode::NOT_FOUND
        } else {
            StatusCode::SERVICE_UNAVAILABLE
        }
    };
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
    for (mirror, cause) in [
        (mirror.as_str(), "(404)"),
        ("http://127.0.0.1:1", "refused"),
    ] {
        let printed = up_with_cache(&sandbox, mirror).await;
        assert!(
            printed.contains("engine: Nomad 1.11.3") && printed.contains(cause),
            "{printed}"
        );
    }
}

async fn in_ci_only_a_missing_network_leads_to_the_simulator() {
    let sandbox = Sandbox::without_docker().await;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let busy = format!("http://{}", listener.local_addr().unwrap());
    let router = axum::Router::new().fallback(|| async { StatusCode::TOO_MANY_REQUESTS });
    tokio::spawn(axum::serve(listener, router).into_future());
    for (mirror, variable, expected, text) in [
        (busy.as_str(), "CI", 10, "REHEARSE_ENGINE=simulator"),
        (
            "http://127.0.0.1:1",
            "GITHUB_ACTIONS",
            0,
            "::warning title=SIMULATED::",
        ),
    ] {
        let mut command = sandbox.rehearse();
        command
            .args(["up", "--engine=auto", "--servers=1", "--clients=0"])
            .envs([
                ("PATH", ""),
                (variable, "true"),
                ("REHEARSE_RELEASES", mirror),
                ("REHEARSE_RELEASE_KEY_ADDRESS", mirror),
            ])
            .env("XDG_CACHE_HOME", sandbox.folder.path().join("cache"));
        let (code, _, err) = sandbox.texts(command).await;
        assert!(code == expected && err.contains(text), "{code}: {err}");
    }
    sandbox.run_ok(&["down"]).await;
}

/// Stores a program as if it had been downloaded.
fn cache_release(home: &Path, version: &str, program: &Path) {
    let folder = home.join(format!(
        "cache/rehearse/releases/{version}/{}",
        Arch::host().unwrap()
    ));
    std::fs::create_dir_all(&folder).unwrap();
    let length = std::fs::copy(program, folder.join("nomad")).unwrap();
    let record = serde_json::json!({ "zip_sha256": "", "sha256": "", "length": length, "key": "" });
    std::fs::write(folder.join("release.json"), record.to_string()).unwrap();
}

async fn a_skip_that_the_options_show_starts_no_cluster() {
    let sandbox = Sandbox::without_docker().await;
    for (arguments, why) in [
        (
            "leader-failover --engine=simulator --servers=1",
            "needs 3 servers",
        ),
        (
            "server-upgrade --engine=binary --nomad-binary=/no/such/nomad",
            "--upgrade-to",
        ),
        ("vault-away --engine=simulator", "(to get it: "),
    ] {
        let mut command = sandbox.rehearse();
        command
            .current_dir(sandbox.folder.path())
            .arg("run")
            .args(arguments.split(' '));
        let (code, out, err) = sandbox.texts(command).await;
        assert!(
            code == 31 && out.contains("1 skipped") && out.contains(why),
            "{code}: {out}{err}"
        );
        assert!(!err.contains("engine: "), "{err}");
    }
}

async fn a_wrong_setting_fails_the_check_but_not_a_run_that_skips_it() {
    let sandbox = Sandbox::without_docker().await;
    let file = sandbox.folder.path().join("typo.scenario.hcl");
    let text = r#"scenario "typo" {
        description = "a misspelt key"
        configure {
            on  = leader
            set = { "server.heartbeat_grase" = "5s" }
        }
    }"#;
    std::fs::write(&file, text).unwrap();
    for (arguments, expected) in [
        (["scenario", "check"], 2),
        (["run", "--engine=simulator"], 31),
    ] {
        let mut command = sandbox.rehearse();
        command
            .current_dir(sandbox.folder.path())
            .args(arguments)
            .arg(&file);
        let (code, out, err) = sandbox.texts(command).await;
        let suggestions = err.matches("`server.heartbeat_grace`").count();
        assert_eq!((code, suggestions), (expected, 1), "{out}{err}");
    }
}

async fn a_dead_docker_proxy_is_a_problem_of_this_machine() {
    const PROXY: &str = "rehearse-no-proxy.docker";
    let sandbox = Sandbox::new().await;
    let up = ["up", "no-proxy", "--engine=simulator"];
    sandbox.run_ok(&up).await;
    sandbox.docker.kill_container(PROXY).await.unwrap();
    sandbox.docker.wait_container(PROXY).await.unwrap();
    let run = [
        "job",
        "run",
        crate::containers::JOB,
        "-var",
        "image=localhost/none:1",
        "--cluster=no-proxy",
    ];
    let (code, out, err) = sandbox.run(&run).await;
    let cause = format!("`{PROXY}` has ended with exit code 137");
    assert!(code == 10 && err.contains(&cause), "{code}: {out}{err}");
    // This scenario has no containers.
    sandbox
        .run_ok(&["run", "mutual-tls-refusals", "--on=no-proxy"])
        .await;
    sandbox.run_ok(&["down", "no-proxy"]).await;
    sandbox.assert_nothing_left("no-proxy").await;
}
