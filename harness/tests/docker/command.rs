//! The command `rehearse`: its output and exit codes.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::AsyncBufReadExt as _;

use super::Sandbox;

crate::tests! {
    up_status_env_stop_start_down: [Docker],
    a_renamed_program_works_in_containers: [Docker],
    invalid_input_gives_exit_code_2_and_a_hint: [Docker],
    a_file_that_is_not_nomad_is_refused: [Docker],
    without_an_engine_the_exit_code_is_10: [Docker],
    a_cluster_that_does_not_come_up_gives_exit_code_20_and_the_agents_logs: [Agents, Variant],
    reports_are_written_to_the_given_folder_and_can_be_compared: [Agents],
    an_interrupted_run_heals_its_faults_and_gives_exit_code_31: [Agents],
    a_command_that_fails_early_removes_the_reports_of_an_earlier_one: [],
    a_cluster_has_one_run_at_a_time_and_belongs_to_its_state_folder: [Docker, Variant],
    the_tour_runs_all_steps_and_leaves_only_its_report: [Agents, Variant],
    options_are_read_from_rehearse_hcl: [Agents],
}

/// Time limit for `up` on a busy machine.
const UP_MAX: Duration = Duration::from_secs(120);

async fn up_status_env_stop_start_down() {
    let sandbox = Sandbox::new().await;
    // Standard error is closed, as by `2>&1 | head -1`. The command must not fail.
    let (reader, unread) = std::io::pipe().unwrap();
    drop(reader);
    let mut up = sandbox.rehearse();
    up.args(["up", "walk", "--engine", "simulator", "--clients", "2"]);
    let up = up.stdout(Stdio::piped()).stderr(unread).spawn().unwrap();
    let up = tokio::time::timeout(UP_MAX, up.wait_with_output());
    let up = up.await.expect("it ends").unwrap();
    let out = String::from_utf8_lossy(&up.stdout);
    assert!(out.starts_with("cluster `walk` is ready after "), "{out}");
    let arch = rehearse_nomad::spec::Arch::host().expect("Docker is here");
    let engine = format!("3 servers on {arch}, 2 clients on {arch}, SIMULATED agent");
    assert!(out.contains(&engine), "{out}");

    let status = sandbox
        .run_ok(&["status", "walk", "--format", "json"])
        .await;
    let status: serde_json::Value = serde_json::from_str(&status).unwrap();
    assert_eq!(status["agents"].as_array().unwrap().len(), 5);
    assert_eq!(status["nomad"]["nodes"].as_array().unwrap().len(), 2);
    let text = sandbox.run_ok(&["status", "walk"]).await;
    assert!(text.contains("SIMULATED"), "{text}");
    assert!(text.contains("3 voters"), "{text}");

    let env = sandbox.run_ok(&["env", "walk", "--format", "json"]).await;
    let env: serde_json::Map<String, serde_json::Value> = serde_json::from_str(&env).unwrap();
    for key in ["NOMAD_CACERT", "NOMAD_CLIENT_CERT", "NOMAD_CLIENT_KEY"] {
        let path = env[key].as_str().unwrap();
        assert!(std::path::Path::new(path).is_file(), "{key} {path}");
    }
    let address = env["NOMAD_ADDR"].clone();
    assert!(address.as_str().unwrap().starts_with("https://127.0.0.1:"));

    sandbox.run_ok(&["stop", "walk", "client-2"]).await;
    let listed = sandbox.run_ok(&["ls"]).await;
    assert!(listed.contains("4 of 5 agents running"), "{listed}");
    sandbox.run_ok(&["start", "walk", "client-2"]).await;
    sandbox.run_ok(&["stop", "walk"]).await;
    assert!(sandbox.run_ok(&["ls"]).await.contains("stopped"));
    sandbox.run_ok(&["start", "walk"]).await;
    let again = sandbox.run_ok(&["env", "walk", "--format", "json"]).await;
    assert!(
        again.contains(address.as_str().unwrap()),
        "the same address after a stop"
    );

    let logs = sandbox.run_ok(&["logs", "walk", "-n", "3"]).await;
    assert!(logs.contains("server-1 | "), "{logs}");
    let (code, _, err) = sandbox.run(&["logs", "walk", "--format", "json"]).await;
    assert!(
        code == 2 && err.contains("`--format json` cannot be used"),
        "{err}"
    );
    let (code, out, _) = sandbox
        .run(&[
            "exec",
            "walk",
            "client-1",
            "--",
            "/usr/local/bin/rehearse-agent",
            "df",
            "-kP",
            "/",
        ])
        .await;
    assert_eq!(code, 0, "{out}");
    assert!(out.starts_with("Filesystem"), "{out}");

    sandbox.run_ok(&["down", "walk"]).await;
    sandbox.assert_nothing_left("walk").await;
}

/// Users may rename the program, e.g. to its version.
async fn a_renamed_program_works_in_containers() {
    let sandbox = Sandbox::new().await;
    let renamed = sandbox.folder.path().join("rehearse-0.1");
    std::fs::copy(env!("CARGO_BIN_EXE_rehearse"), &renamed).expect("there is room");
    let size = ["--servers", "1", "--clients", "1"];
    let up = ["up", "renamed", "--engine", "simulator"];
    for args in [[&up[..], &size].concat(), vec!["down", "renamed"]] {
        let mut run = tokio::process::Command::new(&renamed);
        run.args(&args)
            .env("XDG_STATE_HOME", sandbox.folder.path())
            .env_remove("REHEARSE_AGENT")
            .env("PATH", "")
            .kill_on_drop(true);
        let output = sandbox.output(run).await;
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{args:?}: {text}");
    }
    sandbox.assert_nothing_left("renamed").await;
}

impl Sandbox {
    /// Checks that a command fails with exit code 2, this error and this hint.
    async fn assert_refused(&self, args: &[&str], problem: &str, hint: &str) {
        let (code, out, err) = self.run(args).await;
        assert_eq!(code, 2, "{args:?}\n{out}\n{err}");
        assert!(err.contains("error: "), "{args:?}: {err}");
        assert!(err.contains(problem), "{args:?}: {err}");
        assert!(err.contains(hint), "{args:?}: {err}");
        self.assert_nothing_left("x").await;
    }
}

async fn invalid_input_gives_exit_code_2_and_a_hint() {
    let sandbox = Sandbox::new().await;
    let args = ["up", "Bad_Name", "--servers", "2"];
    let problem = "invalid number of servers `2`: expected 1, 3 or 5";
    sandbox
        .assert_refused(&args, problem, "hint: rehearse up --servers 3")
        .await;
    let set = "server.raft_multi=1";
    let args = ["up", "x", "--engine", "simulator", "--set", set];
    let problem = "unknown agent configuration key `server.raft_multi`";
    sandbox.assert_refused(&args, problem, "").await;
    let args = ["up", "x", "--engine", "image"];
    let problem = "engine `image` needs an image";
    sandbox
        .assert_refused(&args, problem, "hint: rehearse up")
        .await;
    for command in ["status", "down"] {
        let problem = "there is no cluster `nowhere`";
        let args = [command, "nowhere"];
        sandbox
            .assert_refused(&args, problem, "hint: rehearse ls")
            .await;
    }
}

async fn a_file_that_is_not_nomad_is_refused() {
    let sandbox = Sandbox::new().await;
    let up = ["up", "x", "--engine", "binary", "--nomad-binary"];
    let with = |file| [up.as_slice(), &[file]].concat();
    let file = sandbox.folder.path().join("nomad");
    std::fs::write(&file, "not a program").unwrap();
    let file = file.to_str().unwrap();
    let problem = format!("`{file}` is not an executable file");
    let hint = format!("hint: chmod +x {file}");
    sandbox.assert_refused(&with(file), &problem, &hint).await;
    sandbox
        .assert_refused(&with("/bin/true"), "is not Nomad", "")
        .await;
    let args = [with("/bin/true").as_slice(), &["--arch", "s390x"]].concat();
    let hint = "hint: rehearse up --nomad-binary s390x=PATH";
    sandbox.assert_refused(&args, "expected s390x", hint).await;
}

async fn without_an_engine_the_exit_code_is_10() {
    let sandbox = Sandbox::new().await;
    let mut command = sandbox.rehearse();
    command
        .env("DOCKER_HOST", "unix:///nonexistent.sock")
        .arg("ls");
    let output = sandbox.output(command).await;
    assert_eq!(output.status.code(), Some(10));
    let err = String::from_utf8_lossy(&output.stderr);
    assert!(
        err.starts_with("error: cannot reach a Docker daemon at `unix:///nonexistent.sock`"),
        "{err}"
    );
    assert!(err.contains("\n  hint: "), "{err}");
}

async fn a_cluster_that_does_not_come_up_gives_exit_code_20_and_the_agents_logs() {
    let sandbox = Sandbox::without_docker().await;
    // The servers wait for more servers than there are, so none becomes the leader. The time is enough for each to
    // log this.
    let (code, _, err) = sandbox
        .run(&[
            "up",
            "late",
            "--engine",
            "simulator",
            "--clients",
            "0",
            "--timeout",
            "10",
            "--set",
            "server.server_join.retry_join=[\"10.255.255.1\"]",
        ])
        .await;
    assert_eq!(code, 20, "{err}");
    assert!(
        err.contains("cluster `late` was not ready within 10.0 s"),
        "{err}"
    );
    assert!(
        err.contains("missing: every server agrees on one leader"),
        "{err}"
    );
    assert!(err.contains("last lines of `server-"), "{err}");
    sandbox.assert_nothing_left("late").await;
}

async fn reports_are_written_to_the_given_folder_and_can_be_compared() {
    let sandbox = Sandbox::without_docker().await;
    let file = sandbox.folder.path().join("small.scenario.hcl");
    let script = "scenario \"small\" {\n  description = \"one leader\"\n\n  \
                  expect \"leader\" {\n    within = \"15s\"\n  }\n}\n";
    std::fs::write(&file, script).unwrap();
    // A file is in the way. This must be reported before anything starts.
    let blocked = sandbox.folder.path().join("blocked");
    std::fs::write(&blocked, "").unwrap();
    let args = |report: &std::path::Path| {
        let words = ["run", file.to_str().unwrap(), "--engine", "simulator"];
        let more = ["--seed", "3", "--repeat", "2", "--jobs", "2", "--report"];
        let all = words.into_iter().chain(more).map(str::to_owned);
        all.chain([report.display().to_string()])
            .collect::<Vec<_>>()
    };
    let run = |args: Vec<String>| {
        let mut command = sandbox.rehearse();
        command.args(args);
        command
    };
    let refused = sandbox.output(run(args(&blocked))).await;
    assert_eq!(refused.status.code(), Some(10));
    let err = String::from_utf8_lossy(&refused.stderr);
    assert!(err.starts_with("error: cannot write"), "{err}");
    assert!(!err.contains("engine:"), "nothing was started: {err}");

    let reports = sandbox.folder.path().join("reports");
    let output = sandbox.output(run(args(&reports))).await;
    let err = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{err}");
    for name in ["index.html", "junit.xml", "results.json", "summary.md"] {
        assert!(reports.join(name).is_file(), "{name}");
    }
    let folders: Vec<_> = std::fs::read_dir(&reports)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_dir())
        .collect();
    assert_eq!(folders.len(), 2, "one directory for each run");
    for folder in &folders {
        let page = std::fs::read_to_string(folder.join("report.html")).unwrap();
        assert!(page.contains("SIMULATED"));
    }
    let sides: Vec<_> = folders.iter().map(|path| path.to_str().unwrap()).collect();
    let compare = ["compare", sides[0], sides[1], "--verbose"];
    let text = sandbox.run_ok(&compare).await;
    assert!(text.starts_with("passed: the verdicts agree"), "{text}");
    assert!(text.contains("SIMULATED"), "{text}");

    let silent = "a client that stops answering is down after";
    let usual = format!("predicted: {silent} 20 to 30 s on all sides");
    assert!(text.contains(&usual), "{text}");
    assert_has_configuration(&folders[0].join("result.json"));
    // The comparison with a cluster that has another configuration must show the difference.
    let other = sandbox.folder.path().join("other");
    let mut words = args(&other);
    words.extend(["--set", "server.heartbeat_grace=42s"].map(str::to_owned));
    let output = sandbox.output(run(words)).await;
    let err = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{err}");
    let (code, text, err) = sandbox
        .run(&["compare", sides[0], other.to_str().unwrap()])
        .await;
    assert_eq!(code, 40, "{text}{err}");
    assert!(text.contains(": 10s in "), "the default is known: {text}");
    for drift in ["server.heartbeat_grace of server-1", silent] {
        assert!(text.contains(&format!("drift: {drift}")), "{text}");
    }
    assert!(
        text.contains("42s in ") && text.contains("52 to 62 s in "),
        "{text}"
    );
}

/// Checks that a result has the agents' configuration, without secrets and paths.
fn assert_has_configuration(result: &std::path::Path) {
    let written = std::fs::read_to_string(result).unwrap();
    let result: serde_json::Value = serde_json::from_str(&written).unwrap();
    let text = &result["configuration"];
    assert!(text["not_read"].is_null(), "{text}");
    let servers = &text["agents"][0]["settings"];
    assert_eq!(servers["server.encrypt"], "set", "{text}");
    assert_eq!(servers["tls.verify_https_client"], true, "{text}");
    assert!(!text.to_string().contains("/etc/nomad.d"), "{text}");
}

async fn an_interrupted_run_heals_its_faults_and_gives_exit_code_31() {
    let sandbox = Sandbox::without_docker().await;
    let file = sandbox.folder.path().join("long.scenario.hcl");
    let script = "scenario \"long\" {\n  description = \"a follower is frozen\"\n\n  \
                  inject \"pause\" {\n    on = follower\n  }\n  hold {\n    lasting = \"5m\"\n  }\n}\n";
    std::fs::write(&file, script).unwrap();
    let reports = sandbox.folder.path().join("reports");
    let mut command = sandbox.rehearse();
    command
        .args([
            "run",
            file.to_str().unwrap(),
            "--engine",
            "simulator",
            "--repeat",
            "2",
        ])
        .args(["--report", reports.to_str().unwrap()])
        .stderr(Stdio::piped())
        .stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let pid = nix::unistd::Pid::from_raw(i32::try_from(child.id().unwrap()).unwrap());
    let mut lines = tokio::io::BufReader::new(child.stderr.take().unwrap()).lines();
    let mut text = String::new();
    while let Some(line) = lines.next_line().await.unwrap() {
        text.push_str(&line);
        text.push('\n');
        if line.contains("injected: pause") {
            // Other commands cannot remove the cluster of the run, although its name is printed.
            let mut words = text.split('`');
            let cluster = words.find(|word| word.starts_with("run-")).unwrap();
            let (code, _, err) = sandbox.run(&["down", cluster]).await;
            assert!(code == 2 && err.contains("in use by"), "{err}");
            nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGINT).unwrap();
        }
    }
    let output = child.wait_with_output().await.unwrap();
    assert_eq!(output.status.code(), Some(31), "{text}");
    assert!(text.contains("healed: pause"), "{text}");
    assert!(text.contains("not run: long"), "{text}");
    let out = String::from_utf8_lossy(&output.stdout);
    assert!(out.contains("interrupted"), "{out}");
    let results = std::fs::read_to_string(reports.join("results.json")).unwrap();
    let results: serde_json::Value = serde_json::from_str(&results).unwrap();
    assert_eq!(results.as_array().unwrap().len(), 2);
    assert_eq!(results[0]["verdict"], "inconclusive");
    assert_eq!(results[1]["verdict"], "skipped");
    assert_eq!(results[1]["not_run"], true);
    let junit = std::fs::read_to_string(reports.join("junit.xml")).unwrap();
    let counts = r#"tests="2" failures="0" errors="2" skipped="0""#;
    assert!(junit.contains(counts), "{junit}");
    let page = std::fs::read_to_string(reports.join("index.html")).unwrap();
    assert!(page.contains("1 inconclusive, 1 not run"), "{page}");
    let cluster = results[0]["cluster"].as_str().unwrap();
    sandbox.assert_nothing_left(cluster).await;
}

/// Otherwise the reports could be mistaken for results of the command that failed.
async fn a_command_that_fails_early_removes_the_reports_of_an_earlier_one() {
    let folder = tempfile::tempdir().unwrap();
    let reports = folder.path().join("reports");
    let names = ["results.json", "junit.xml", "summary.md", "index.html"];
    let run = async |scenario: &str| {
        std::fs::create_dir_all(&reports).unwrap();
        for name in names {
            std::fs::write(reports.join(name), "of yesterday").unwrap();
        }
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
        let args = ["run", scenario, "leader-pause", "--repeat", "2", "--report"];
        command.args(args).arg(&reports).current_dir(folder.path());
        let output = command.env("DOCKER_HOST", "unix:///nonexistent");
        let code = output.output().await.unwrap().status.code();
        let read = |name| std::fs::read_to_string(reports.join(name)).ok();
        (code, names.map(read))
    };
    let (code, [results, junit, summary, page]) = run("follower-loss").await;
    assert_eq!(code, Some(10));
    let results: serde_json::Value = serde_json::from_str(&results.unwrap()).unwrap();
    assert_eq!(results.as_array().unwrap().len(), 4);
    let junit = junit.unwrap();
    let counts = r#"tests="4" failures="0" errors="4" skipped="0""#;
    assert!(junit.contains(counts), "{junit}");
    assert!(junit.contains("not run: "), "{junit}");
    assert!(summary.unwrap().contains("follower-loss"));
    assert!(page.unwrap().contains("4 not run"));
    // If the scenario is unknown, no reports are written.
    let (code, files) = run("no-such-scenario").await;
    assert_eq!((code, files), (Some(2), [None, None, None, None]));
}

/// A run that only waits, and its output.
struct Idle {
    child: tokio::process::Child,
    lines: tokio::io::Lines<tokio::io::BufReader<tokio::process::ChildStderr>>,
    pid: u32,
    cluster: String,
}

impl Idle {
    async fn begin(sandbox: &Sandbox, args: &[&str]) -> Self {
        let mut command = sandbox.rehearse();
        command.args(args).arg("--verbose").stderr(Stdio::piped());
        let mut child = command.stdout(Stdio::null()).spawn().unwrap();
        let pid = child.id().unwrap();
        let mut lines = tokio::io::BufReader::new(child.stderr.take().unwrap()).lines();
        let mut cluster = None;
        loop {
            let line = lines.next_line().await.unwrap().expect("it begins");
            if let Some((_, name)) = line.split_once("on cluster `") {
                cluster = name.split('`').next().map(str::to_owned);
            }
            if line.contains("step 1 of 1") {
                break;
            }
        }
        Self {
            child,
            lines,
            pid,
            cluster: cluster.expect("it names its cluster"),
        }
    }

    /// Checks that another command on its cluster is refused.
    async fn assert_refuses(&self, sandbox: &Sandbox, args: &[&str]) {
        let (code, out, err) = sandbox.run(args).await;
        assert_eq!(code, 2, "{args:?}\n{out}\n{err}");
        let (cluster, pid) = (&self.cluster, self.pid);
        for expected in [
            format!("cluster `{cluster}` is in use by another process ({pid})"),
            format!("hint: kill {pid}"),
        ] {
            assert!(err.contains(&expected), "{args:?}: {err}");
        }
    }

    async fn interrupt(mut self) {
        let pid = nix::unistd::Pid::from_raw(i32::try_from(self.pid).unwrap());
        nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGTERM).unwrap();
        while self.lines.next_line().await.unwrap().is_some() {}
        assert_eq!(self.child.wait().await.unwrap().code(), Some(31));
    }
}

async fn a_cluster_has_one_run_at_a_time_and_belongs_to_its_state_folder() {
    let sandbox = Sandbox::new().await;
    sandbox
        .run_ok(&["up", "busy", "--engine", "simulator"])
        .await;
    let file = sandbox.folder.path().join("idle.scenario.hcl");
    let script = "scenario \"idle\" {\n  description = \"nothing happens\"\n\n  \
                  hold {\n    lasting = \"5m\"\n  }\n}\n";
    std::fs::write(&file, script).unwrap();
    let reports = sandbox.folder.path().join("reports");
    let run = ["run", file.to_str().unwrap(), "--report"];
    let run = [&run[..], &[reports.to_str().unwrap()]].concat();
    let on_busy = [&run[..], &["--cluster", "busy"]].concat();

    let idle = Idle::begin(&sandbox, &on_busy).await;
    idle.assert_refuses(&sandbox, &["down", "busy"]).await;
    let second = sandbox.folder.path().join("second");
    let second = [&run[..3], &[second.to_str().unwrap(), "--cluster", "busy"]].concat();
    idle.assert_refuses(&sandbox, &second).await;
    idle.interrupt().await;

    // A run also locks a cluster that it created itself.
    let idle = Idle::begin(&sandbox, &[&run[..], &["--engine", "simulator"]].concat()).await;
    idle.assert_refuses(&sandbox, &["down", &idle.cluster])
        .await;
    idle.interrupt().await;

    // Commands with another state folder.
    for verb in ["status", "down"] {
        let mut elsewhere = sandbox.rehearse();
        elsewhere.args([verb, "busy"]);
        elsewhere.env("XDG_STATE_HOME", sandbox.folder.path().join("other"));
        let output = sandbox.output(elsewhere).await;
        let err = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{err}");
        let state = sandbox.folder.path().display();
        for expected in [
            format!("the keys of cluster `busy` are in `{state}/rehearse/busy`"),
            format!("hint: export XDG_STATE_HOME={state}\n"),
        ] {
            assert!(err.contains(&expected), "{expected}\n{err}");
        }
    }
    sandbox.run_ok(&["down", "busy"]).await;
    sandbox.assert_nothing_left("busy").await;
}

async fn the_tour_runs_all_steps_and_leaves_only_its_report() {
    let sandbox = Sandbox::without_docker().await;
    let mut command = sandbox.rehearse();
    command
        .args(["tour", "shown", "--yes"])
        .env("REHEARSE_ENGINE", "simulator")
        .current_dir(sandbox.folder.path());
    let output = sandbox.output(command).await;
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{out}\n{err}");
    for seen in [
        "[1/7] This starts a cluster",
        "$ rehearse up shown",
        "cluster `shown` is ready after",
        "deployment",
        "$ rehearse ui shown\nThis step is skipped, because simulated agents",
        "1 passed (SIMULATED",
        "Allocations: ",
        "[7/7] This removes everything",
        "That was the tour",
        "rehearse job test DIR",
        "rehearse scenario new NAME",
    ] {
        assert!(out.contains(seen), "{seen}\n{out}\n{err}");
    }
    sandbox.assert_nothing_left("shown").await;
    let page = sandbox.folder.path().join("target/rehearsals/index.html");
    assert!(page.exists());
    // Without a terminal and without `--yes`, the tour cannot wait for Enter.
    let (code, _, err) = sandbox.run(&["tour", "shown"]).await;
    assert_eq!(code, 2);
    assert!(err.contains("hint: rehearse tour --yes"), "{err}");
}

async fn options_are_read_from_rehearse_hcl() {
    let sandbox = Sandbox::without_docker().await;
    let below = sandbox.folder.path().join("a/b");
    std::fs::create_dir_all(&below).unwrap();
    let file = sandbox.folder.path().join("rehearse.hcl");
    let run = async |args: &[&str]| {
        let mut command = sandbox.rehearse();
        command.args(args).current_dir(&below);
        let output = sandbox.output(command).await;
        let printed = [output.stdout, output.stderr].concat();
        (
            output.status.code(),
            String::from_utf8_lossy(&printed).into_owned(),
        )
    };
    std::fs::write(&file, "engine = \"simulatr\"\nup {\n  server = 1\n}\n").unwrap();
    let (code, printed) = run(&["up"]).await;
    assert_eq!(code, Some(2), "{printed}");
    assert!(
        printed.contains("rehearse.hcl:1:10: `engine` of `up` cannot be `simulatr`"),
        "{printed}"
    );
    assert!(
        printed.contains("rehearse.hcl:3:3: unknown option `server`"),
        "{printed}"
    );
    assert!(printed.contains("did you mean `servers`?"), "{printed}");
    assert_eq!(
        run(&["--help"]).await.0,
        Some(0),
        "help is to be had all the same"
    );

    let text =
        "cluster = \"filed\"\nengine  = \"simulator\"\n\nup {\n  servers = 1\n  clients = 1\n}\n";
    std::fs::write(&file, text).unwrap();
    let (_, printed) = run(&["config", "show"]).await;
    assert!(printed.contains("rehearse.hcl:5:3  up"), "{printed}");
    let (code, printed) = run(&["up"]).await;
    assert_eq!(code, Some(0), "{printed}");
    assert!(
        printed.contains("cluster `filed` is ready after"),
        "{printed}"
    );
    assert!(printed.contains("1 server on "), "{printed}");
    let (code, printed) = run(&["down"]).await;
    assert_eq!(code, Some(0), "{printed}");
    sandbox.assert_nothing_left("filed").await;
}
