//! The command `rehearse` and the library on clusters of plain processes.

use rehearse_cluster::process::ProcessRuntime;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::AgentState;

use super::Sandbox;

crate::tests! {
    commands_find_the_cluster_by_its_name: [Agents],
    a_killed_leader_is_replaced_and_tasks_end_with_their_client: [Agents],
    scenarios_that_need_more_than_processes_are_skipped_with_a_reason: [Agents, Variant],
    processes_do_not_replace_a_docker_engine_that_the_user_named: [Agents],
    without_docker_only_a_demonstration_runs_on_the_host: [Agents, Namespaces],
    a_scenario_with_an_error_is_refused_and_not_shrunk: [Agents],
    a_terminal_keeps_only_the_faults_of_a_run_unless_it_is_verbose: [Agents, Variant],
    a_terminal_shows_the_limits_and_three_other_measurements: [Agents],
    errors_show_the_line_of_each_kind_of_file_but_no_secret: [Agents],
    files_in_another_encoding_are_refused_with_the_reason: [Agents],
}

/// Returns the path of a sample job.
pub(super) fn job(name: &str) -> String {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../jobs");
    root.join(format!("{name}.nomad.hcl")).display().to_string()
}

async fn commands_find_the_cluster_by_its_name() {
    let sandbox = Sandbox::new();
    let (code, out, err) = sandbox.run(&["up", "demo"]).await;
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains("3 servers on"), "{out}");
    assert!(
        err.contains("jobs run as processes of this machine"),
        "the note must be printed by `up`: {err}"
    );
    let (code, _, err) = sandbox.run(&["up", "demo"]).await;
    assert_eq!(code, 2, "{err}");
    let listed = sandbox.run_ok(&["ls"]).await;
    // There may be other clusters, with longer names.
    let demo = listed.lines().find(|line| line.starts_with("demo "));
    assert!(demo.unwrap().contains(" running "), "{listed}");
    let job = job("whoami");
    sandbox
        .run_ok(&["job", "run", &job, "--cluster", "demo"])
        .await;
    let status = sandbox.run_ok(&["status", "demo"]).await;
    assert!(status.contains("whoami"), "{status}");
    let words = [
        "exec",
        "demo",
        "client-1",
        "--",
        "sh",
        "-c",
        "echo $HOME; pwd; exit 3",
    ];
    let (code, out, _) = sandbox.run(&words).await;
    let own = sandbox.folder.path().display().to_string();
    assert!(
        code == 3 && out.lines().all(|line| line.starts_with(&own)),
        "{code} {out}"
    );
    let log = sandbox
        .run_ok(&["logs", "demo", "server-1", "-n", "3"])
        .await;
    assert_eq!(log.lines().count(), 3, "{log}");
    sandbox.run_ok(&["stop", "demo", "server-1"]).await;
    let status = sandbox.run_ok(&["status", "demo"]).await;
    assert!(status.contains("exited"), "{status}");
    let started = sandbox
        .run_ok(&["start", "demo", "server-1", "client-1"])
        .await;
    assert!(started.contains("started `server-1` of"), "{started}");
    let ran = "already running in cluster `demo`: `client-1`";
    assert!(started.contains(ran), "{started}");
    sandbox.run_ok(&["down", "demo"]).await;
    sandbox.assert_nothing_left().await;
}

async fn a_killed_leader_is_replaced_and_tasks_end_with_their_client() {
    let sandbox = Sandbox::new();
    let cluster = sandbox.builder().start().await.unwrap();
    let leader = cluster.leader().await.unwrap();
    leader.kill().await.unwrap();
    assert!(matches!(
        leader.state().await.unwrap(),
        AgentState::Exited { code: 137, .. }
    ));
    leader.start().await.unwrap();
    assert_eq!(leader.state().await.unwrap(), AgentState::Running);
    let client = cluster.clients().next().unwrap();
    client.pause().await.unwrap();
    assert_eq!(client.state().await.unwrap(), AgentState::Paused);
    client.resume().await.unwrap();
    assert_eq!(client.state().await.unwrap(), AgentState::Running);
    assert_eq!(client.role(), Role::Client);
    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left().await;
}

async fn scenarios_that_need_more_than_processes_are_skipped_with_a_reason() {
    let sandbox = Sandbox::new();
    let run = "run acl-default-deny leader-isolated engine-restart --time-scale 5";
    let run: Vec<&str> = run.split(' ').collect();
    let (code, out, err) = sandbox.run(&run).await;
    assert_eq!(code, 31, "{out}{err}");
    assert!(out.contains("there is no engine to restart"), "{out}{err}");
    match ProcessRuntime::new(&sandbox.environment())
        .lacks_namespaces()
        .await
    {
        None => assert!(out.contains("2 passed, 1 skipped"), "{out}{err}"),
        Some(why) => {
            assert!(out.contains("1 passed, 2 skipped"), "{out}{err}");
            assert!(out.contains(&why), "{out}{err}");
            let builder = sandbox.builder().data_size(Some("64MiB".parse().unwrap()));
            let error = builder.start().await.unwrap_err().to_string();
            assert!(error.contains(&why), "{error}");
        }
    }
    sandbox.assert_nothing_left().await;
}

async fn processes_do_not_replace_a_docker_engine_that_the_user_named() {
    let sandbox = Sandbox::new();
    let command = |args: &[&str]| {
        let mut command = sandbox.rehearse(args);
        command.env_remove("REHEARSE_TARGET");
        command
    };
    let nowhere = format!("unix://{}/none.sock", sandbox.folder.path().display());
    let mut named = command(&["up", "demo"]);
    named.env("DOCKER_HOST", &nowhere);
    let output = sandbox.output(named).await;
    let err = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(10), "{err}");
    assert!(err.contains("cannot reach a Docker daemon"), "{err}");
    sandbox.assert_nothing_left().await;
}

async fn without_docker_only_a_demonstration_runs_on_the_host() {
    let sandbox = Sandbox::new();
    let folder = sandbox.folder.path();
    let without_docker = async |line: &str| {
        let hide_docker = r#"mount -t tmpfs none /run && exec "$@""#;
        let mut command = tokio::process::Command::new("unshare");
        command.args(["--mount", "sh", "-c", hide_docker, "sh"]);
        command.arg(env!("CARGO_BIN_EXE_rehearse"));
        command.args(line.split(' ')).arg("--engine=simulator");
        command.env_clear().current_dir(folder);
        command.envs(["HOME", "XDG_STATE_HOME", "XDG_RUNTIME_DIR"].map(|name| (name, folder)));
        command.envs(crate::needs::MUST_PASS);
        sandbox.texts(command).await
    };
    let notes = folder.join("notes.txt");
    std::fs::write(&notes, "mine").unwrap();
    let job = format!(
        r#"job "cleanup" {{
  type = "batch"
  periodic {{ cron = "0 3 * * *" }}
  task "old-files" {{
    driver = "exec"
    config {{
      command = "/bin/rm"
      args    = [{notes:?}]
    }}
  }}
}}"#
    );
    std::fs::write(folder.join("cleanup.nomad.hcl"), job).unwrap();

    for line in [
        "run app --job cleanup.nomad.hcl",
        "job test cleanup.nomad.hcl --job-network open",
        "up --job cleanup.nomad.hcl",
        "up",
        "soak --for 10s",
        "run acl-default-deny --target docker",
    ] {
        let (code, out, err) = without_docker(line).await;
        let names_way_out = err.contains("--target process");
        assert!(code == 10 && names_way_out, "{line}: {code}\n{out}{err}");
    }
    assert!(notes.exists());

    // A daemon that listens is not absent.
    let listener = tokio::net::UnixListener::bind(folder.join("docker.sock")).unwrap();
    let hang_up = async move {
        loop {
            listener.accept().await.unwrap();
        }
    };
    let (code, out, err) = tokio::select! {
        texts = without_docker("run acl-default-deny") => texts,
        texts = hang_up => texts,
    };
    assert_eq!(code, 10, "{out}{err}");

    let (code, out, err) = without_docker("run acl-default-deny").await;
    assert!(code == 0 && err.contains("run as processes"), "{out}{err}");
    sandbox.assert_nothing_left().await;
}

async fn a_scenario_with_an_error_is_refused_and_not_shrunk() {
    let sandbox = Sandbox::new();
    let text =
        "scenario \"a\" {\n  description = \"a\"\n  inject \"kill\" {\n    on = nobody\n  }\n}\n";
    std::fs::write(sandbox.folder.path().join("a.scenario.hcl"), text).expect("a file");
    let (code, _, stderr) = sandbox.run(&["soak", "--shrink", "a.scenario.hcl"]).await;
    assert_eq!(code, 2, "{stderr}");
    assert!(
        stderr.contains("a.scenario.hcl:4:10: unknown pick `nobody`"),
        "{stderr}"
    );
}

/// Runs the command on a terminal. Returns all that it wrote, and the lines that stay on the screen.
async fn on_terminal(sandbox: &Sandbox, args: &str) -> (String, Vec<String>) {
    let (code, written, kept) = on_terminal_of_width(sandbox, 200, args).await;
    assert_eq!(code, 0, "{written}");
    (written, kept)
}

/// Like [`on_terminal`], and first returns the exit code.
pub(super) async fn on_terminal_of_width(
    sandbox: &Sandbox,
    columns: usize,
    args: &str,
) -> (i32, String, Vec<String>) {
    let plain = sandbox.rehearse(&[]);
    let plain = plain.as_std();
    let mut script = tokio::process::Command::new("script");
    let line = format!("stty cols {columns} rows 50; exec \"$PROGRAM\" {args}");
    script.args(["--quiet", "--return", "--command", &line, "/dev/null"]);
    for (name, value) in plain.get_envs() {
        match value {
            Some(value) => script.env(name, value),
            None => script.env_remove(name),
        };
    }
    script.env("PROGRAM", plain.get_program());
    script.envs([("SHELL", "/bin/sh"), ("TERM", "xterm")]);
    script.env_remove("NO_COLOR");
    script.current_dir(sandbox.folder.path()).kill_on_drop(true);
    script.stdin(std::process::Stdio::null());
    let output = sandbox.output(script).await;
    let written = String::from_utf8_lossy(&output.stdout).into_owned();
    const ERASE_LINE: &str = "\u{1b}[2K";
    let lines = written.lines();
    let kept = lines.filter_map(|line| line.rsplit(ERASE_LINE).next());
    let kept = kept.map(str::to_owned).collect();
    (output.status.code().unwrap_or(-1), written, kept)
}

async fn a_terminal_keeps_only_the_faults_of_a_run_unless_it_is_verbose() {
    let sandbox = Sandbox::new();
    let scenario = r#"scenario "brief" {
  description = "a client is killed"
  hold {
    lasting = "1s"
  }
  inject "kill" {
    on = any(client)
  }
}
"#;
    std::fs::write(sandbox.folder.path().join("brief.scenario.hcl"), scenario).unwrap();
    let has = |lines: &[String], words: &str| lines.iter().any(|line| line.contains(words));

    let (written, kept) = on_terminal(&sandbox, "run brief.scenario.hcl").await;
    assert!(written.contains("step 1 of 2"), "{written}");
    assert!(!has(&kept, "step 1 of 2"), "{kept:#?}");
    assert!(
        has(&kept, "injected: kill") && has(&kept, "1 passed"),
        "{kept:#?}"
    );

    let (_, kept) = on_terminal(&sandbox, "run brief.scenario.hcl --verbose").await;
    assert!(has(&kept, "step 1 of 2"), "{kept:#?}");
    let (_, _, log) = sandbox.run(&["run", "brief.scenario.hcl"]).await;
    assert!(
        log.contains("injected: kill") && !log.contains("step 1 of 2"),
        "{log}"
    );

    let failing = scenario.replace(
        "  inject",
        "  expect \"no_leader\" { within = \"1s\" }\n  inject",
    );
    std::fs::write(sandbox.folder.path().join("brief.scenario.hcl"), failing).unwrap();
    let (_, _, log) = sandbox.run(&["run", "brief.scenario.hcl"]).await;
    assert!(
        log.contains("step 1 of 3") && log.contains("FAILED"),
        "{log}"
    );
}

async fn a_terminal_shows_the_limits_and_three_other_measurements() {
    let sandbox = Sandbox::new();
    let mut scenario = "scenario \"many\" {\n description = \"five measurements\"\n".to_owned();
    for number in 1..=5 {
        scenario += &format!(
            "expect \"leader\" {{\n within = \"30s\"\n measured_as = \"wait_{number}_ms\"\n}}\n"
        );
    }
    scenario += "measure \"wait_5_ms\" { at_most = \"30s\" }\n}\n";
    std::fs::write(sandbox.folder.path().join("many.scenario.hcl"), scenario).unwrap();
    let shown = |text: &str| -> Vec<u32> {
        (1..=5)
            .filter(|number| text.contains(&format!("    wait_{number}_ms ")))
            .collect()
    };

    let (text, _) = on_terminal(&sandbox, "run many.scenario.hcl").await;
    assert_eq!(shown(&text), [1, 2, 3, 5], "{text}");
    let (text, _) = on_terminal(&sandbox, "run many.scenario.hcl --verbose").await;
    assert_eq!(shown(&text), [1, 2, 3, 4, 5], "{text}");
    let (_, piped, _) = sandbox.run(&["run", "many.scenario.hcl"]).await;
    assert_eq!(shown(&piped), [1, 2, 3, 4, 5], "{piped}");
}

async fn errors_show_the_line_of_each_kind_of_file_but_no_secret() {
    let scenario = "scenario \"a\" {\n  description = \"a\"\n  inject \"kil\" {}\n}\n";
    for (file, text, command, shown) in [
        (
            "a.scenario.hcl",
            scenario,
            "run a.scenario.hcl",
            "3 |   inject \"kil\" {}\n    |          ^^^^^\n",
        ),
        (
            "a.hcl",
            "job \"a\" {\n  typ = 1\n}\n",
            "job check a.hcl",
            "2 |   typ = 1\n    |   ^^^\n",
        ),
        (
            "main.tf",
            "locals {\n  a = = 1\n}\n",
            "lint",
            "2 |   a = = 1\n    |       ^\n",
        ),
        (
            "rehearse.hcl",
            "engin = 1\n",
            "ls",
            "1 | engin = ...\n    | ^^^^^\n",
        ),
        (
            "terraform.tfvars",
            "password = \"hunter2\" x\n",
            "lint",
            "terraform.tfvars:1:22:",
        ),
    ] {
        let sandbox = Sandbox::new();
        let variable = "variable \"password\" {}\n";
        std::fs::write(sandbox.folder.path().join("variables.tf"), variable).unwrap();
        std::fs::write(sandbox.folder.path().join(file), text).unwrap();
        let (code, out, err) = sandbox.run(&command.split(' ').collect::<Vec<_>>()).await;
        let printed = out + &err;
        assert_eq!(code, 2, "{printed}");
        assert!(printed.contains(shown), "{printed}");
        assert!(!printed.contains("hunter2"), "{printed}");
    }
}

async fn files_in_another_encoding_are_refused_with_the_reason() {
    let utf_16: Vec<u8> = "\u{feff}a = 1\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for (bytes, why) in [
        (&utf_16[..], "line 1 is not UTF-8"),
        (b"\n# \xe4\n", "line 2 is not UTF-8"),
    ] {
        for (file, command) in [
            ("a.scenario.hcl", "run a.scenario.hcl"),
            ("main.tf", "lint"),
            ("terraform.tfvars", "lint"),
            ("rehearse.hcl", "ls"),
        ] {
            let sandbox = Sandbox::new();
            std::fs::write(sandbox.folder.path().join("main.tf"), "").unwrap();
            std::fs::write(sandbox.folder.path().join(file), bytes).unwrap();
            let (code, _, err) = sandbox.run(&command.split(' ').collect::<Vec<_>>()).await;
            assert_eq!(code, 2, "{err}");
            assert!(
                err.contains(&format!("{why}: save the file as UTF-8")),
                "{file}: {err}"
            );
        }
    }
}
