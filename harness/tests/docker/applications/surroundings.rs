//! What tasks get from outside of their cluster: other hosts, artifacts, and the files of their clients.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc;
use std::time::Duration;

use rehearse_nomad::poll::{PollOutcome, eventually};

use super::folders::write;
use crate::needs::find;
use crate::{COMMAND_MAX, Sandbox, containers};

crate::tests! {
    tasks_of_a_closed_cluster_reach_only_the_allowed_host: [Docker, Routes, Namespaces],
    the_closed_network_excuses_only_a_task_that_it_has_blocked: [Docker, Variant],
    tasks_on_the_users_own_machines_are_kept_inside_too: [Docker, Routes, Namespaces, Nightly],
    only_an_open_cluster_lets_tasks_out_by_ipv6: [Docker, Routes, Namespaces, Nightly],
    nomad_itself_gets_an_artifact_from_a_host_that_its_task_cannot_reach: [Docker, Routes, Namespaces, Nomad, Variant],
    nomad_itself_keeps_a_yearly_job_inside_by_default: [Docker, Routes, Namespaces, Nomad, Variant],
    plain_jobs_work_on_a_kept_cluster_of_nomad_itself_and_stay_inside: [Docker, Routes, Namespaces, Nomad],
    a_scenario_names_the_closed_network_that_has_blocked_its_job: [Docker, Routes, Namespaces, Variant],
    any_user_may_change_a_copy_or_a_substitute_but_not_the_original: [Docker],
}

/// A web server with two addresses, in a network namespace of its own. That ends with the test's process.
pub(super) struct Outside {
    pub(super) addresses: [String; 2],
    /// The address and the path of each request.
    requests: mpsc::Receiver<String>,
}

fn ip(arguments: &str) {
    let status = Command::new("ip").args(arguments.split(' ')).status();
    assert!(status.expect("`ip` is installed").success(), "{arguments}");
}

/// Serves in a new network namespace, which these calls of `ip` set up. Returns the address and path of each request.
fn serve(set_up: Vec<String>, address: &'static str) -> mpsc::Receiver<String> {
    let (sender, requests) = mpsc::channel();
    let (is_ready, ready) = mpsc::channel();
    std::thread::spawn(move || {
        #[cfg(target_os = "linux")]
        nix::sched::unshare(nix::sched::CloneFlags::CLONE_NEWNET).unwrap();
        for arguments in set_up {
            ip(&arguments);
        }
        let listener = TcpListener::bind(address).unwrap();
        is_ready.send(()).unwrap();
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
            let path = head.first().and_then(|line| line.split(' ').nth(1));
            let own = stream.local_addr().unwrap().ip();
            let _ended = sender.send(format!("{own}{}", path.unwrap_or_default()));
            let _gone = stream.write_all(b"HTTP/1.0 200 OK\r\n\r\nfrom outside\n");
        }
    });
    ready.recv().unwrap();
    requests
}

impl Outside {
    pub(super) fn start() -> Self {
        // From the range for benchmarks.
        let [third, block]: [u8; 2] = rand::random();
        let address = move |host: u8| format!("198.19.{third}.{}", (block & 0xF8) + host);
        let link = format!("rehearse{third:02x}{block:02x}");
        let peer = format!(
            "link add out type veth peer name {link} netns {}",
            std::process::id()
        );
        let set_up = [
            peer,
            format!("address add {}/29 dev out", address(2)),
            format!("address add {}/29 dev out", address(3)),
            "link set out up".to_owned(),
            format!("route add default via {}", address(1)),
        ];
        let requests = serve(set_up.to_vec(), "0.0.0.0:80");
        ip(&format!("address add {}/29 dev {link}", address(1)));
        ip(&format!("link set {link} up"));
        Self {
            addresses: [address(2), address(3)],
            requests,
        }
    }

    /// Starts one that is connected to a container by IPv6, as on an engine that gives it to all networks.
    fn beside(container: &str) -> Self {
        let inspect = ["inspect", "--format={{.State.Pid}}", container];
        let printed = Command::new("docker").args(inspect).output().unwrap();
        let process = String::from_utf8(printed.stdout).unwrap();
        let process = process.trim();
        let addresses = ["fd19::2", "fd19::3"].map(str::to_owned);
        let mut set_up = vec![format!(
            "link add out type veth peer name six netns {process}"
        )];
        for address in &addresses {
            set_up.push(format!("address add {address}/64 dev out nodad"));
        }
        set_up.push("link set out up".to_owned());
        let requests = serve(set_up, "[::]:80");
        let script = "echo 0 >/proc/sys/net/ipv6/conf/six/disable_ipv6 && \
                      ip address add fd19::1/64 dev six nodad && ip link set six up";
        let inside = ["--target", process, "--net", "sh", "-c", script];
        let status = Command::new("nsenter").args(inside).status();
        assert!(status.unwrap().success());
        Self {
            addresses,
            requests,
        }
    }

    fn sorted_requests(&self) -> Vec<String> {
        let mut requests = Vec::from_iter(self.requests.try_iter());
        requests.sort();
        requests
    }
}

/// Returns a group whose task runs a script once. `config` and `more` go into its `config` and into the task.
pub(super) fn group(name: &str, driver: &str, [config, more]: [&str; 2], script: &str) -> String {
    let program = if driver == "docker" {
        "entrypoint = [\"bash\"]"
    } else {
        "command = \"bash\""
    };
    format!(
        "group \"{name}\" {{\n restart {{ attempts = 0 }}\n reschedule {{ attempts = 0 }}\n task \"t\" {{\n \
         driver = \"{driver}\"\n {more}\n config {{\n {config}\n {program}\n args = [\"-c\", \"{script}\"]\n }}\n }}\n }}\n"
    )
}

/// Writes a batch job, and returns its path.
fn batch_job(sandbox: &Sandbox, id: &str, groups: &str) -> String {
    let text = format!("job \"{id}\" {{\n type = \"batch\"\n {groups}}}\n");
    write(sandbox, "job.nomad", &text);
    let path = sandbox.folder.path().join("jobs/job.nomad");
    path.display().to_string()
}

async fn tasks_of_a_closed_cluster_reach_only_the_allowed_host() {
    assert_tasks_stay_inside("closed", &["--servers=1", "--clients=1"], "client-1").await;
}

async fn the_closed_network_excuses_only_a_task_that_it_has_blocked() {
    let sandbox = Sandbox::new().await;
    let up = "up egress --engine=simulator --format=json --servers=1 --clients=1";
    let up = sandbox.run_ok(&Vec::from_iter(up.split(' '))).await;
    let up: serde_json::Value = serde_json::from_str(&up).unwrap();
    let subnet: rehearse_nomad::spec::Subnet = up["subnet"].as_str().unwrap().parse().unwrap();
    let image = containers::image(&sandbox, "egress").await;
    // Nothing listens there, so no query leaves the container.
    let config = format!("image = \"{image}\"\n dns_servers = [\"127.0.0.1\"]");
    let connects = format!(": </dev/udp/{}/9; sleep 1; exit 1", subnet.gateway());
    for (id, driver, script, excuse) in [
        ("program-typo", "raw_exec", "exit 1", None),
        (
            "program",
            "raw_exec",
            &connects,
            Some("its client refused a connection"),
        ),
        (
            "container",
            "docker",
            &connects,
            Some("its closed network refused a connection"),
        ),
        (
            "name",
            "docker",
            "curl -s db.shop.test",
            Some(r#"`supporting_job "FILE" { hosts = { "db.shop.test" = "SERVICE" } }`"#),
        ),
        ("closed-port", "docker", "curl 127.0.0.1:9", None),
    ] {
        let config = if driver == "docker" { &config } else { "" };
        let job = batch_job(&sandbox, id, &group("g", driver, [config, ""], script));
        let (code, out, err) = sandbox.run(&["job", "run", &job, "--cluster=egress"]).await;
        let text = out + &err;
        assert_eq!(code, 30, "{text}");
        assert_eq!(
            text.contains("--allow-host"),
            excuse.is_some(),
            "{id}: {text}"
        );
        assert!(
            text.contains(excuse.unwrap_or("exited with")),
            "{id}: {text}"
        );
    }

    // Docker cannot forward a query to this server. curl exits with 6 for an unknown name, and with 28 at its limit.
    let config = config.replace("127.0.0.1", &subnet.gateway().to_string());
    let groups = group("g", "docker", [&config, ""], "curl -s -m 4 db.shop.test");
    let job = batch_job(&sandbox, "unanswered", &groups);
    let (_, out, err) = sandbox.run(&["job", "run", &job, "--cluster=egress"]).await;
    let text = out + &err;
    assert!(text.contains("exited with 6,"), "{text}");
    assert!(text.contains("`db.shop.test` did not resolve"), "{text}");
    assert!(!text.contains("refused a connection"), "{text}");

    sandbox.run_ok(&["down", "egress"]).await;
    sandbox.assert_nothing_left("egress").await;
}

async fn tasks_on_the_users_own_machines_are_kept_inside_too() {
    let folder = crate::as_written::configuration_with_raw_exec();
    let from = ["--from", folder.path().to_str().unwrap()];
    assert_tasks_stay_inside("closed-from", &from, "client").await;
}

/// Starts a closed cluster with these options, and runs a job before and after the restart of its client.
async fn assert_tasks_stay_inside(cluster: &str, options: &[&str], client: &str) {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let [allowed, other] = &outside.addresses;
    let up = format!("up {cluster} --engine=simulator --format=json --allow-host={allowed}");
    let up = Vec::from_iter(up.split(' ').chain(options.iter().copied()));
    let up: serde_json::Value = serde_json::from_str(&sandbox.run_ok(&up).await).unwrap();
    let subnet: rehearse_nomad::spec::Subnet = up["subnet"].as_str().unwrap().parse().unwrap();
    let image = format!("image = \"{}\"", containers::image(&sandbox, cluster).await);
    let in_host_network = format!("{image}\n network_mode = \"host\"");
    let mut groups = String::new();
    for (name, driver, settings) in [
        ("container", "docker", [image.as_str(), "user = \"0\""]),
        ("host", "docker", [&in_host_network, "user = \"0\""]),
        ("program", "raw_exec", ["", ""]),
    ] {
        // Opening a socket for UDP sends nothing, but needs a route to this computer.
        let script = format!(
            "curl -m 9 {other}/{name}; (: </dev/udp/{}/9) && curl {allowed}/computer; curl {allowed}/{name}",
            subnet.gateway()
        );
        groups += &group(name, driver, settings, &script);
    }
    let expected = ["container", "host", "program"].map(|name| format!("{allowed}/{name}"));
    for id in ["first", "after-restart"] {
        let job = batch_job(&sandbox, id, &groups);
        sandbox
            .run_ok(&["job", "run", &job, "--cluster", cluster])
            .await;
        assert_eq!(outside.sorted_requests(), expected, "{id}");
        if id == "first" {
            sandbox.run_ok(&["stop", cluster, client]).await;
            sandbox.run_ok(&["start", cluster, client]).await;
        }
    }
    sandbox.run_ok(&["down", cluster]).await;
    sandbox.assert_nothing_left(cluster).await;
}

async fn only_an_open_cluster_lets_tasks_out_by_ipv6() {
    let sandbox = Sandbox::new().await;
    for (network, callers) in [("open", &["host", "program"][..]), ("closed", &[])] {
        let name = format!("six-{network}");
        let up =
            format!("up {name} --engine=simulator --servers=1 --clients=1 --job-network={network}");
        sandbox.run_ok(&Vec::from_iter(up.split(' '))).await;
        let outside = Outside::beside(&format!("rehearse-{name}-client-1"));
        let [address, _] = &outside.addresses;
        let image = containers::image(&sandbox, &name).await;
        let in_host_network = format!("image = \"{image}\"\n network_mode = \"host\"");
        let script = |path: &str| format!("curl -m 9 -g [{address}]/{path}; true");
        let groups = group("host", "docker", [&in_host_network, ""], &script("host"))
            + &group("program", "raw_exec", ["", ""], &script("program"));
        let job = batch_job(&sandbox, "six", &groups);
        sandbox
            .run_ok(&["job", "run", &job, "--cluster", &name])
            .await;
        let expected = Vec::from_iter(callers.iter().map(|path| format!("{address}/{path}")));
        assert_eq!(outside.sorted_requests(), expected, "{network}");
        sandbox.run_ok(&["down", &name]).await;
        sandbox.assert_nothing_left(&name).await;
    }
}

async fn nomad_itself_gets_an_artifact_from_a_host_that_its_task_cannot_reach() {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let [host, _] = &outside.addresses;
    let artifact =
        format!("artifact {{\n source = \"http://{host}/$${{attr.kernel.name}}.txt\"\n }}");
    let script = format!("curl -m 9 {host}/task; grep outside local/linux.txt");
    let job = batch_job(
        &sandbox,
        "get",
        &group("g", "raw_exec", ["", &artifact], &script),
    );
    let mut command = sandbox.rehearse();
    command
        .args([
            "job",
            "test",
            &job,
            "--servers=1",
            "--clients=1",
            "--pull=missing",
        ])
        .args(["--engine=binary", "--nomad-binary"])
        .arg(find::nomad().unwrap())
        .current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    assert_eq!(outside.sorted_requests(), [format!("{host}/linux.txt")]);
}

async fn nomad_itself_keeps_a_yearly_job_inside_by_default() {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let [billing, _] = &outside.addresses;
    let charge = group(
        "g",
        "raw_exec",
        ["", ""],
        &format!("curl -m 9 {billing}/charge"),
    );
    let yearly = format!("periodic {{ cron = \"0 3 1 1 *\" }}\n{charge}");
    let job = batch_job(&sandbox, "invoices", &yearly);

    let mut command = sandbox.rehearse();
    command
        .args(["run", "app", "--job", &job, "--servers=1", "--clients=1"])
        .args(["--engine=binary", "--nomad-binary"])
        .arg(find::nomad().unwrap())
        .current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(outside.sorted_requests(), [""; 0]);
    assert!(
        code == 31 && out.contains("--allow-host"),
        "{code}: {out}{err}"
    );
}

async fn plain_jobs_work_on_a_kept_cluster_of_nomad_itself_and_stay_inside() {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let nomad = find::nomad().unwrap();
    let mut command = sandbox.rehearse();
    command
        .args(["up", "kept", "--servers=1", "--clients=1", "--format=json"])
        .args(["--engine=binary", "--nomad-binary"])
        .arg(&nomad);
    let (code, out, err) = sandbox.texts(command).await;
    assert!(
        code == 0 && err.contains("--job-network open"),
        "{out}{err}"
    );
    let up: serde_json::Value = serde_json::from_str(&out).unwrap();

    let [host, _] = &outside.addresses;
    let image = containers::image(&sandbox, "kept").await;
    let config = format!("image = \"{image}\"\n ports = [\"http\"]");
    let script = format!("curl -m 9 {host}/task; exec rehearse-agent workload");
    let web = group("g", "docker", [&config, ""], &script).replacen(
        "restart {",
        "network {\n port \"http\" { static = 8080 }\n }\n restart {",
        1,
    );
    let variables: BTreeMap<String, String> = serde_json::from_value(up["env"].clone()).unwrap();
    let mut command = tokio::process::Command::new(&nomad);
    command
        .args(["job", "run", "-detach", &batch_job(&sandbox, "web", &web)])
        .envs(variables);
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");

    let client = up["agents"][1]["address"].as_str().unwrap();
    let url = format!("http://{client}:8080/health");
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let get = || async {
        let response = http.get(&url).send().await;
        match response.and_then(reqwest::Response::error_for_status) {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    };
    let answered = eventually(COMMAND_MAX, Duration::from_millis(200), &url, get).await;
    sandbox.run_ok(&["down", "kept"]).await;
    answered.unwrap();
    assert_eq!(outside.sorted_requests(), [""; 0]);
    sandbox.assert_nothing_left("kept").await;
}

async fn a_scenario_names_the_closed_network_that_has_blocked_its_job() {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let [host, _] = &outside.addresses;
    let script = format!("curl -m 9 {host}/task && sleep 600");
    batch_job(
        &sandbox,
        "caller",
        &group("g", "raw_exec", ["", ""], &script),
    );
    let scenario = r#"scenario "calls" {
  description = "the job reaches its database"
  cluster {
    servers = 1
    clients = 1
  }
  submit { job = "jobs/job.nomad" }
  hold { lasting = "3s" }
  expect "allocations" {
    job     = "caller"
    running = 1
    within  = "5s"
  }
}"#;
    std::fs::write(sandbox.folder.path().join("calls.scenario.hcl"), scenario).unwrap();

    let mut command = sandbox.rehearse();
    command
        .args(["run", "calls.scenario.hcl", "--engine=simulator"])
        .args(["--servers=1", "--clients=1"])
        .current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(outside.sorted_requests(), [""; 0]);
    assert!(
        code == 30 && out.contains("--allow-host"),
        "{code}: {out}{err}"
    );
}

async fn any_user_may_change_a_copy_or_a_substitute_but_not_the_original() {
    let sandbox = Sandbox::new().await;
    let up = [
        "up",
        "files",
        "--engine=simulator",
        "--servers=1",
        "--clients=1",
    ];
    sandbox.run_ok(&up).await;
    let image = containers::image(&sandbox, "files").await;
    let site = sandbox.folder.path().join("site");
    std::fs::create_dir(&site).unwrap();
    std::fs::write(site.join("page"), "original").unwrap();
    let config =
        format!("image = \"{image}\"\n volumes = [\"/srv/site:/copy\", \"/srv/db:/empty\"]");
    let script = "grep original /copy/page && echo new >/copy/page && touch /copy/more /empty/more";
    let groups = group("container", "docker", [&config, "user = \"4321\""], script)
        + &group(
            "program",
            "raw_exec",
            ["", ""],
            "grep original /srv/site/page",
        );
    let (job, files) = (
        batch_job(&sandbox, "files", &groups),
        format!("/srv/site={}", site.display()),
    );
    let run = [
        "job",
        "run",
        &job,
        "--cluster=files",
        "--client-files",
        &files,
    ];
    let text = sandbox.run_ok(&run).await;
    assert!(!text.contains("built-in web server"), "{text}");
    assert_eq!(
        std::fs::read_to_string(site.join("page")).unwrap(),
        "original"
    );
    assert!(!site.join("more").exists());
    sandbox.run_ok(&["down", "files"]).await;
    sandbox.assert_nothing_left("files").await;
}
