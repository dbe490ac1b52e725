//! Machines that differ from the one that runs the tests: their settings and layouts are imitated.

use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use nomad_harness::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_cluster::engine::ProgramProvider;
use rehearse_cluster::progress::ProgressReporter;
use rehearse_nomad::spec::Arch;
use rehearse_nomad::target::{LocalTarget as _, Target as _, Traffic, Way};
use tokio::process::Command;

use super::{Sandbox, needs};

crate::tests! {
    faults_work_with_the_network_settings_of_systemd: [Docker, Namespaces],
    a_fault_that_the_kernel_ignores_is_an_error: [Docker, Namespaces],
    agents_start_with_the_library_folder_of_arch: [Docker, Namespaces],
    an_active_conda_environment_does_not_stop_a_cluster: [Docker],
    a_demonstration_replaces_a_missing_release_but_not_a_wrong_one: [Agents, Variant],
    a_slow_nomad_gets_as_long_as_the_timeout_allows: [Agents, Variant],
    a_shim_of_asdf_or_mise_leads_to_nomad_itself: [Agents, Nomad],
    nomad_itself_runs_tasks_on_a_base_image_without_its_user: [Docker, Nomad, Variant],
}

const TOOL: &str = "/usr/local/bin/rehearse-agent";

/// Runs a shell command in the network of the cluster's first server.
async fn in_network(cluster: &Cluster, script: &str) {
    let container = cluster
        .target()
        .container(cluster.servers().next().unwrap().name());
    let docker = bollard::Docker::connect_with_defaults()
        .unwrap()
        .negotiate_version()
        .await
        .unwrap();
    let state = docker
        .inspect_container(container, None)
        .await
        .unwrap()
        .state;
    let network = format!("--net=/proc/{}/ns/net", state.unwrap().pid.unwrap());
    let status = Command::new("nsenter")
        .args([&network, "sh", "-c", script])
        .status();
    assert!(status.await.unwrap().success(), "{script}");
}

/// Returns whether the client can connect to the server.
async fn connects(cluster: &Cluster) -> bool {
    let (server, client) = (
        cluster.servers().next().unwrap(),
        cluster.clients().next().unwrap(),
    );
    let reach = [
        TOOL,
        "net",
        "reach",
        &format!("{}:4646", server.info().address),
    ]
    .map(str::to_owned);
    let output = cluster.target().exec(client.name(), &reach).await.unwrap();
    assert_eq!(output.code, 0, "{output:?}");
    output.text.trim().ends_with(" open")
}

async fn faults_work_with_the_network_settings_of_systemd() {
    const LOOSE: &str = "echo 2 >/proc/sys/net/ipv4/conf/eth0/rp_filter";
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let (server, client) = (
        cluster.servers().next().unwrap(),
        cluster.clients().next().unwrap(),
    );
    in_network(&cluster, LOOSE).await;
    assert!(connects(&cluster).await);
    let peers = [client.name().clone()];
    cluster
        .target()
        .block(server.name(), &peers, Way::In, Traffic::All)
        .await
        .unwrap();
    assert!(!connects(&cluster).await, "incoming packets are dropped");
    server.heal().await.unwrap();
    assert!(connects(&cluster).await);

    // This is how `up --from` closes ports.
    let (program, from) = (env!("CARGO_BIN_EXE_rehearse"), client.info().address);
    in_network(
        &cluster,
        &format!("{LOOSE} && '{program}' net filter 10001 {from}=tcp:4646-4646"),
    )
    .await;
    assert!(!connects(&cluster).await, "the port is closed");
}

async fn a_fault_that_the_kernel_ignores_is_an_error() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    in_network(&cluster, "echo 2 >/proc/sys/net/ipv4/conf/all/rp_filter").await;
    let error = cluster
        .servers()
        .next()
        .unwrap()
        .isolate()
        .await
        .unwrap_err();
    let text = rehearse_nomad::causes::with_causes(&error);
    assert!(
        text.contains("no effect: the kernel still accepts packets"),
        "{text}"
    );
}

const SMALL: [&str; 7] = [
    "--engine",
    "simulator",
    "--servers",
    "1",
    "--clients",
    "0",
    "--quiet",
];

async fn agents_start_with_the_library_folder_of_arch() {
    // All libraries are beside the loader, in a folder that the loader does not search.
    const LAYOUT: &str = r#"libraries=/usr/lib/$(uname -m)-linux-gnu; [ -d /usr/lib64 ] && beside=/usr/lib64 || beside=$libraries
        mount --bind /dev/null /etc/ld.so.conf && mount --bind "$libraries" "$beside" && exec "$@""#;
    let sandbox = Sandbox::new().await;
    let own = sandbox.rehearse();
    let mut command = Command::new("unshare");
    command
        .args(["--mount", "sh", "-c", LAYOUT, "sh"])
        .arg(own.as_std().get_program());
    command.envs(
        own.as_std()
            .get_envs()
            .filter_map(|(name, value)| Some((name, value?))),
    );
    command.args(["up", "layout"]).args(SMALL);
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    sandbox
        .run_ok(&["exec", "layout", "server-1", "--", "bash", "-c", "ls /"])
        .await;
    sandbox.run_ok(&["down", "layout"]).await;
}

fn with_first_on_path(command: &mut Command, folder: &Path) {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::iter::once(folder.to_owned()).chain(std::env::split_paths(&path));
    command.env("PATH", std::env::join_paths(folders).unwrap());
}

async fn an_active_conda_environment_does_not_stop_a_cluster() {
    // `ls` is built as conda does it. `jq` and `curl` have lost their library.
    const BUILD: &str = r#"mkdir bin lib && echo 'int answer() { return 42; }' >a.c && echo 'int answer(); int main() { return answer(); }' >b.c
        cc -shared -fPIC a.c -o lib/libanswer.so && cc b.c -Llib -lanswer '-Wl,-rpath,$ORIGIN/../lib' -o bin/good
        cc b.c -Llib -lanswer -o bin/jq && cp bin/jq bin/curl && cp bin/good bin/ls"#;
    let sandbox = Sandbox::new().await;
    let conda = sandbox.folder.path().join("conda");
    std::fs::create_dir(&conda).unwrap();
    let built = Command::new("sh")
        .args(["-ec", BUILD])
        .current_dir(&conda)
        .status();
    assert!(built.await.unwrap().success());
    let mut command = sandbox.rehearse();
    with_first_on_path(&mut command, &conda.join("bin"));
    command.args(["up", "conda"]).args(SMALL);
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    let listed = sandbox
        .run_ok(&["exec", "conda", "server-1", "--", "ls", "/"])
        .await;
    assert!(
        listed.contains("usr"),
        "the system's `ls` is preferred: {listed}"
    );
    sandbox.run_ok(&["down", "conda"]).await;
}

/// Starts a release server that gives the same answer to every request. Returns its address.
async fn release_server(status: u16) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let answer = move || async move { (axum::http::StatusCode::from_u16(status).unwrap(), "text") };
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
    address
}

async fn a_demonstration_replaces_a_missing_release_but_not_a_wrong_one() {
    let sandbox = Sandbox::without_docker().await;
    let run = async |status, more: &[&str]| {
        let (mut command, server) = (sandbox.rehearse(), release_server(status).await);
        command
            .args(["run", "acl-default-deny", "--engine", "auto"])
            .args(more)
            .current_dir(sandbox.folder.path());
        command
            .env("PATH", "")
            .env("XDG_CACHE_HOME", sandbox.folder.path().join("cache"));
        command
            .env("REHEARSE_RELEASE_KEY_ADDRESS", &server)
            .env("REHEARSE_RELEASES", server);
        let (code, out, err) = sandbox.texts(command).await;
        (code, out + &err)
    };
    for (status, why) in [(403, "403"), (429, "429"), (404, "404")] {
        let (code, printed) = run(status, &[]).await;
        assert_eq!(code, 0, "{printed}");
        assert!(
            printed.contains("SIMULATED") && printed.contains(why),
            "{printed}"
        );
    }
    let (code, printed) = run(403, &["--nomad-version", "1.11.3"]).await;
    assert_eq!(code, 10, "a version was named: {printed}");
    let (code, printed) = run(200, &[]).await;
    assert_eq!(code, 10, "{printed}");
    assert!(
        printed.contains("not a detached OpenPGP signature"),
        "{printed}"
    );
}

async fn a_slow_nomad_gets_as_long_as_the_timeout_allows() {
    const BUILD: &str = "echo 'int sleep(int); int main() { sleep(600); }' | cc -x c - -o nomad";
    let sandbox = Sandbox::without_docker().await;
    let built = Command::new("sh")
        .args(["-c", BUILD])
        .current_dir(sandbox.folder.path())
        .status();
    assert!(built.await.unwrap().success());
    let nomad = sandbox.folder.path().join("nomad").display().to_string();
    let (code, out, err) = sandbox
        .run(&[
            "up",
            "--engine",
            "binary",
            "--nomad-binary",
            &nomad,
            "--timeout",
            "21s",
        ])
        .await;
    assert!(
        code == 10 && err.contains("did not end within 21s"),
        "{code}: {out}{err}"
    );
}

async fn a_shim_of_asdf_or_mise_leads_to_nomad_itself() {
    let sandbox = Sandbox::without_docker().await;
    let nomad: PathBuf = needs::find::nomad().unwrap();
    for manager in ["asdf", "mise"] {
        let shims = sandbox.folder.path().join(manager).join("shims");
        std::fs::create_dir_all(&shims).unwrap();
        let script = |name: &str, text: String| {
            std::fs::write(shims.join(name), format!("#!/bin/sh\n{text}\n")).unwrap();
            std::fs::set_permissions(shims.join(name), std::fs::Permissions::from_mode(0o755))
                .unwrap();
        };
        script(
            manager,
            format!("[ \"$*\" = 'which nomad' ] && echo '{}'", nomad.display()),
        );
        match manager {
            "asdf" => script("nomad", "exec asdf exec nomad \"$@\"".to_owned()),
            _ => symlink(shims.join(manager), shims.join("nomad")).unwrap(),
        }
        let mut command = sandbox.rehearse();
        with_first_on_path(&mut command, &shims);
        command.args([
            "up",
            "--engine",
            "binary",
            "--servers",
            "1",
            "--clients",
            "0",
        ]);
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, 0, "{out}{err}");
        sandbox.run_ok(&["down"]).await;
    }
}

async fn nomad_itself_runs_tasks_on_a_base_image_without_its_user() {
    let sandbox = Sandbox::new().await;
    let (arch, silent) = (Arch::host().unwrap(), ProgressReporter::silent());
    let (request, docker) = (needs::find::nomad_engine(), sandbox.docker.as_ref());
    let usual = ProgramProvider::new(&sandbox.environment, docker, &silent)
        .provide(&request, arch)
        .await
        .unwrap();
    let accounts = "ubuntu:x:1000:1000::/:/bin/sh";
    let base = super::other_people::image_on(&sandbox, &usual.image, "/etc/passwd", accounts).await;
    let mut command = sandbox.rehearse();
    command.args([
        "up",
        "based",
        "--servers",
        "1",
        "--clients",
        "1",
        "--base-image",
        &base,
    ]);
    command
        .args(["--engine", "binary", "--nomad-binary"])
        .arg(needs::find::nomad().unwrap());
    command.args([
        "--job",
        concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl"),
    ]);
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    let found = sandbox
        .run_ok(&["exec", "based", "client-1", "--", "cat", "/etc/passwd"])
        .await;
    assert!(found.starts_with(&format!("{accounts}\nnomad:")), "{found}");
    let image = docker
        .container("rehearse-based-client-1")
        .await
        .unwrap()
        .image;
    sandbox.run_ok(&["down", "based"]).await;
    for image in [image, base] {
        docker.remove_image(&image).await.unwrap();
    }
}
