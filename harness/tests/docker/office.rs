//! The first command on a machine that belongs to a company: with its routes, its proxy, and its CI containers.

use std::path::Path;

use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_cluster::engine::{DEFAULT_VERSION, release};
use rehearse_nomad::spec::Arch;
use tokio::process::Command;

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    routes_to_all_private_networks_are_named_and_a_subnet_can_be_chosen: [Docker, Namespaces],
    a_tag_of_the_user_outlives_the_image_of_an_older_program: [Docker, Variant],
    root_in_an_ordinary_container_runs_nomad_itself: [Docker, Nomad, Machines, Variant],
    the_default_release_is_2_1_1_also_for_what_needs_a_recent_one: [Agents],
    a_kept_cluster_of_nomad_itself_keeps_its_version: [Agents, Nomad, Variant],
    a_running_cluster_names_the_version_that_a_job_needs: [Agents],
    a_session_in_which_nomad_itself_starts_no_task_makes_a_run_inconclusive: [Nightly, Namespaces, Versions],
    a_skip_that_the_options_show_starts_no_cluster: [Agents],
    a_wrong_setting_fails_the_check_but_not_a_run_that_skips_it: [Agents],
    a_dead_docker_proxy_is_a_problem_of_this_machine: [Docker, Variant],
    without_nomad_only_a_demonstration_runs: [Agents],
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

/// A desktop session has a lower limit for `oom_score_adj`. Setting one needs `CAP_SYS_RESOURCE`, which containers lack, so
/// a read-only `/proc` denies the write here.
async fn a_session_in_which_nomad_itself_starts_no_task_makes_a_run_inconclusive() {
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path();
    let job = r#"job "a" {
  group "a" {
    task "a" {
      driver = "raw_exec"
      config { command = "/no/such/program" }
    }
  }
}"#;
    let scenario = r#"scenario "a" {
  description = "the task runs"
  cluster {
    servers = 1
    clients = 1
  }
  submit { job = "a.nomad.hcl" }
  expect "allocations" {
    job     = "a"
    running = 1
    within  = "5s"
  }
}"#;
    std::fs::write(folder.join("a.nomad.hcl"), job).unwrap();
    std::fs::write(folder.join("a.scenario.hcl"), scenario).unwrap();
    let script = r#"set -e; rm -f program nomad; cp "$0" program; cp "$1" nomad; chown -R nobody .
        mount -o "remount,bind,$2" /proc
        HOME=$PWD REHEARSE_AGENT=$PWD/program exec setpriv --reuid=65534 --regid=65534 --clear-groups \
            ./program $3 --target=process --engine=binary --nomad-binary=./nomad"#;

    // The task fails in each case, but only Nomad 1.9.7 with a denied write has an excuse.
    let (run, job_test) = ("run a.scenario.hcl", "job test a.nomad.hcl --servers=1");
    for (version, access, line, expected) in [
        ("1.9.7", "ro", run, 31),
        ("1.9.7", "ro", job_test, 31),
        ("1.9.7", "rw", run, 30),
        ("1.11.3", "ro", run, 30),
    ] {
        let mut command = Command::new("unshare");
        command
            .args([
                "--mount",
                "sh",
                "-c",
                script,
                env!("CARGO_BIN_EXE_rehearse"),
            ])
            .args([&find::nomad_of(version).unwrap(), access, line])
            .current_dir(folder)
            .env("XDG_STATE_HOME", folder)
            .env("XDG_CACHE_HOME", folder)
            .env("REHEARSE_TEST_LOAD", "calm");
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, expected, "{version}, {access}, {line}: {out}{err}");
        let names_cause = out.contains("the clients may not reset `oom_score_adj`");
        assert_eq!(
            names_cause,
            expected == 31,
            "{version}, {access}, {line}: {out}"
        );
    }
}

/// Writes `old.nomad.hcl`, which Nomad 2.0.5 accepts, and `new.nomad.hcl`, which needs 2.0.6.
fn write_old_and_new_job(folder: &Path) {
    for (name, delay) in [("old", "5s"), ("new", "1s")] {
        let job = format!(
            r#"job "a" {{
  group "a" {{
    reschedule {{ delay = "{delay}" }}
    task "a" {{
      driver = "raw_exec"
      config {{ command = "/bin/true" }}
    }}
  }}
}}"#
        );
        std::fs::write(folder.join(format!("{name}.nomad.hcl")), job).unwrap();
    }
}

/// Caches a program that has this version, accepts any job, and fails as an agent.
pub async fn cache_broken_release(folder: &Path, version: &str) {
    let source = format!(
        r#"int puts(const char *);
        int main(int count, char **words) {{
            puts(words[1][0] == 'j' ? "{{\"Job\": {{\"ID\": \"a\"}}}}" : "Nomad v{version}");
            return words[1][0] == 'a';
        }}"#
    );
    std::fs::write(folder.join("broken.c"), source).unwrap();
    let built = Command::new("cc")
        .args(["broken.c", "-o", "broken"])
        .current_dir(folder)
        .status();
    assert!(built.await.unwrap().success());
    cache_release(folder, version, &folder.join("broken"));
}

/// No release comes up here, so each command ends after its choice.
async fn the_default_release_is_2_1_1_also_for_what_needs_a_recent_one() {
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path();
    for version in ["1.11.3", "2.0.5", "2.1.1"] {
        cache_broken_release(folder, version).await;
    }
    write_old_and_new_job(folder);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let empty_mirror = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, axum::Router::new()).into_future());

    for (line, expected) in [
        ("up", "2.1.1"),
        ("up --set http_disable_http2=true", "2.1.1"),
        ("run job-rollout --job old.nomad.hcl", "2.1.1"),
        ("job test new.nomad.hcl", "2.1.1"),
        ("up --nomad-version 2.0.5", "2.0.5"),
    ] {
        let mut command = sandbox.rehearse();
        command
            .args(line.split(' '))
            .arg("--engine=release")
            .current_dir(folder)
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .env("REHEARSE_RELEASES", &empty_mirror);
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, 20, "{line}: {out}{err}");

        let engines = Vec::from_iter(err.lines().filter(|line| line.contains("engine: ")));
        assert!(
            matches!(engines[..], [only] if only.contains(expected)),
            "{line}: {err}"
        );
        assert!(!err.contains("instead of the default"), "{line}: {err}");
    }
}

/// Its release is no longer the one that a command without options gets. That one would not start.
async fn a_kept_cluster_of_nomad_itself_keeps_its_version() {
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path();
    let nomad = find::nomad().unwrap();
    let printed = Command::new(&nomad).arg("version").output().await.unwrap();
    let printed = String::from_utf8(printed.stdout).unwrap();
    let version = printed.split_whitespace().nth(1).unwrap();
    let version = version.trim_start_matches('v');
    cache_broken_release(folder, &DEFAULT_VERSION.to_string()).await;
    cache_release(folder, version, &nomad);
    let run = async |line: &str| {
        let mut command = sandbox.rehearse();
        command
            .args(line.split(' '))
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .env("REHEARSE_ENGINE", "release");
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, 0, "{line}: {out}{err}");
        out
    };

    run(&format!(
        "up --servers=1 --clients=1 --nomad-version={version}"
    ))
    .await;
    run("stop").await;
    run("start").await;
    run("start --add-client").await;
    let status = run("status").await;
    run("down").await;
    assert_eq!(status.matches(" eligible").count(), 2, "{status}");
    assert!(status.contains(version), "{status}");
}

async fn a_running_cluster_names_the_version_that_a_job_needs() {
    let sandbox = Sandbox::without_docker().await;
    write_old_and_new_job(sandbox.folder.path());
    sandbox.run_ok(&[&["up"], &ONE_SERVER[..]].concat()).await;
    let mut command = sandbox.rehearse();
    command
        .args(["job", "run", "new.nomad.hcl"])
        .current_dir(sandbox.folder.path());
    let (code, _, err) = sandbox.texts(command).await;
    sandbox.run_ok(&["down"]).await;

    let hint = format!("hint: --nomad-version {}", release::newest());
    assert!(code == 2 && err.contains(&hint), "{code}: {err}");
}

/// The mirror has no release, and the cache has another one than the default.
async fn without_nomad_only_a_demonstration_runs() {
    const DEMONSTRATION: &str = "run acl-default-deny";
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path();
    cache_broken_release(folder, "1.11.3").await;
    write_old_and_new_job(folder);
    let own = "scenario \"own\" {\n description = \"a\"\n expect \"leader\" { within = \"9s\" }\n}";
    std::fs::write(folder.join("own.scenario.hcl"), own).unwrap();
    let matrix = format!(
        "cells \"a\" {{\n archs = [\"{}\"]\n versions = [\"1.9.7\"]\n scenarios = [\"job-rollout\"]\n}}",
        Arch::host().unwrap()
    );
    std::fs::write(folder.join("matrix.hcl"), matrix).unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let empty_mirror = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, axum::Router::new()).into_future());
    let run = async |line: &str, variable: (&str, &str), settings: &str| {
        std::fs::write(folder.join("rehearse.hcl"), settings).unwrap();
        let mut command = sandbox.rehearse();
        command
            .args(line.split(' '))
            .current_dir(folder)
            .env_remove("REHEARSE_ENGINE")
            .env("PATH", "")
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .env("REHEARSE_RELEASES", "http://127.0.0.1:1")
            .env("REHEARSE_RELEASE_KEY_ADDRESS", "http://127.0.0.1:1")
            .envs([variable]);
        let (code, out, err) = sandbox.texts(command).await;
        (code, out + &err)
    };

    let in_ci = ("CI", "true");
    for (line, variable, settings) in [
        ("job test old.nomad.hcl", in_ci, ""),
        ("job test old.nomad.hcl", ("CI", ""), ""),
        ("up", ("REHEARSE_RELEASES", empty_mirror.as_str()), ""),
        ("soak --for 10s", in_ci, ""),
        ("conformance", in_ci, ""),
        ("matrix run", in_ci, ""),
        ("run own.scenario.hcl", in_ci, ""),
        ("run acl-default-deny own.scenario.hcl", in_ci, ""),
        ("run job-rollout --job old.nomad.hcl", in_ci, ""),
        ("run acl-default-deny --servers 5", in_ci, ""),
        (DEMONSTRATION, ("REHEARSE_DATACENTER", "eu"), ""),
        (DEMONSTRATION, in_ci, "set = [\"log_level=DEBUG\"]"),
        ("tour --yes", in_ci, "set = [\"log_level=DEBUG\"]"),
    ] {
        let (code, text) = run(line, variable, settings).await;
        let names_ways_out = text.contains("REHEARSE_ENGINE=simulator");
        assert!(code == 10 && names_ways_out, "{line}: {code}\n{text}");
    }

    let (code, text) = run(DEMONSTRATION, in_ci, "seed = 1").await;
    assert!(code == 0 && text.contains("SIMULATED"), "{code}\n{text}");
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
            "follower-loss --engine=simulator --servers=1",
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
        .run_ok(&["run", "mutual-tls-refusals", "--cluster=no-proxy"])
        .await;
    sandbox.run_ok(&["down", "no-proxy"]).await;
    sandbox.assert_nothing_left("no-proxy").await;
}
