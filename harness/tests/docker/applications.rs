//! `run --job` with small jobs that each have one mistake. The run must name it, with its line.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::{Sandbox, needs};

crate::tests! {
    nomad_itself_shows_each_mistake_of_a_rollout: [Docker, Nomad],
    nomad_itself_shows_a_template_that_restarts_all_instances: [Docker, Nomad],
    real_requests_and_the_users_check_decide: [Agents],
    instances_on_one_node_fail_its_loss: [Agents],
    a_stand_in_is_rolled_out_and_shows_nothing_about_the_program: [Agents],
    a_rollout_that_is_reverted_fails: [Agents],
    requests_follow_the_service_of_the_new_version: [Agents],
    a_scenario_runs_commands_only_if_that_is_allowed: [Agents],
    a_refused_registry_password_is_an_error: [Docker],
}

/// A well-made job. Each mistake replaces a part of it.
const GOOD: &str = r#"job "NAME" {
  update {
    min_healthy_time = "1s"
  }
  group "g" {
    count          = 2
    shutdown_delay = "2s"
    spread {
      attribute = "${node.unique.id}"
    }
    network {
      port "http" {}
    }
    service {
      name     = "NAME"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "t" {
      driver       = "raw_exec"
      kill_timeout = "1s"
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
      # more
    }
  }
}
"#;

/// Writes the well-made job with these replacements, and returns its path.
fn job(sandbox: &Sandbox, name: &str, changes: &[(&str, &str)]) -> String {
    let text = changes
        .iter()
        .fold(GOOD.replace("NAME", name), |text, (from, to)| {
            assert!(text.contains(from), "{from}");
            text.replace(from, to)
        });
    let path = sandbox.folder.path().join(format!("{name}.nomad.hcl"));
    std::fs::write(&path, text).unwrap();
    path.display().to_string()
}

/// Writes a job that runs a script, in which `serve` stands for the web server.
fn script(sandbox: &Sandbox, name: &str, text: &str) -> String {
    let args = format!(
        "[\"-c\", \"{}\"]",
        text.replace("serve", "/usr/local/bin/rehearse-agent workload")
    );
    let restart = "restart {\n delay = \"1s\"\n attempts = 50\n }";
    let changes = [
        ("/usr/local/bin/rehearse-agent", "bash"),
        ("[\"workload\"]", args.as_str()),
        ("# more", restart),
    ];
    job(sandbox, name, &changes)
}

/// Runs a scenario. Returns the exit code and all output.
async fn run(sandbox: &Sandbox, args: &[&str]) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command.arg("run").args(args).args(["--report", "reports"]);
    command.current_dir(sandbox.folder.path());
    if !args.contains(&"--engine") {
        command.args(["--engine", "simulator", "--time-scale", "3"]);
    }
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

#[track_caller]
fn assert_line(text: &str, parts: &[&str]) {
    let found = text
        .lines()
        .any(|line| parts.iter().all(|part| line.contains(part)));
    assert!(found, "no line has {parts:?}:\n{text}");
}

fn page(sandbox: &Sandbox) -> String {
    let folders = std::fs::read_dir(sandbox.folder.path().join("reports")).unwrap();
    let pages = folders
        .filter_map(|one| std::fs::read_to_string(one.ok()?.path().join("report.html")).ok());
    pages.collect()
}

const SLOW: (&str, &str) = ("[\"workload\"]", "[\"workload\", \"-start-delay\", \"2s\"]");

/// Runs `job-rollout` with all jobs of the sandbox, and returns the output.
async fn failed_rollout_on_nomad(sandbox: &Sandbox, option: &str) -> String {
    let nomad = format!("--nomad-binary={}", needs::find::nomad().unwrap().display());
    let args = [
        "job-rollout",
        "--job=*.nomad.hcl",
        "--var=requests=10",
        "--engine",
        "binary",
        &nomad,
        option,
    ];
    let (code, text) = run(sandbox, &args).await;
    assert_eq!(code, 30, "{text}");
    text
}

/// The job with the template is not rolled out, so that all its instances run when the other one moves.
async fn nomad_itself_shows_a_template_that_restarts_all_instances() {
    let sandbox = Sandbox::new().await;
    let template = "template {\n destination = \"local/a\"\n splay = \"0s\"\n \
                    data = \"{{ range nomadService \\\"other\\\" }}{{ .Port }}{{ end }}\"\n }";
    job(&sandbox, "other", &[]);
    job(&sandbox, "together", &[("# more", template), SLOW]);
    let text = failed_rollout_on_nomad(&sandbox, "--aim=other").await;
    assert_line(
        &text,
        &[
            "a template",
            "of `together.g` at once",
            "together.nomad.hcl:32",
        ],
    );
}

/// The parts of the line about each mistake.
const MISTAKES: &[[&str; 3]] = &[
    ["`early.g[", "first answered", "early.nomad.hcl:3"],
    ["warning: `hasty.g[", "`shutdown_delay", "hasty.nomad.hcl:5"],
    [
        "`single.g` has one instance",
        "`count`",
        "single.nomad.hcl:6",
    ],
    [
        "warning: `stubborn.g[",
        "`kill_timeout`",
        "stubborn.nomad.hcl:27",
    ],
    [
        "warning: data was lost",
        "`alloc/data/orders`",
        "writer.nomad.hcl:5",
    ],
    [
        "exited with 1",
        "`fatal: planted`",
        "`min_healthy_time`, crash.nomad.hcl:3",
    ],
    [
        "failed ",
        "7 of 7 tasks ran their own program",
        "only health checks were asked",
    ],
];

async fn nomad_itself_shows_each_mistake_of_a_rollout() {
    let sandbox = Sandbox::new().await;
    job(&sandbox, "good", &[SLOW]);
    job(&sandbox, "hasty", &[("shutdown_delay = \"2s\"", "")]);
    job(
        &sandbox,
        "single",
        &[("count          = 2", "count = 1"), SLOW],
    );
    let slower = (SLOW.0, "[\"workload\", \"-start-delay\", \"8s\"]");
    job(
        &sandbox,
        "early",
        &[
            ("update {", "update {\n health_check = \"task_states\""),
            slower,
        ],
    );
    script(&sandbox, "stubborn", "trap '' INT TERM; serve & sleep 600");
    script(
        &sandbox,
        "writer",
        "echo 1 >>$NOMAD_ALLOC_DIR/data/orders; exec serve",
    );
    let crash = "[ $NOMAD_META_rehearse_rollout ] || exec serve; serve -fail-after 7s; echo fatal: planted >&2; exit 1";
    script(&sandbox, "crash", crash);
    let text = failed_rollout_on_nomad(&sandbox, "--var=watch=5s").await;
    for parts in MISTAKES {
        assert_line(&text, parts);
    }
    assert!(
        !text.contains("good.nomad.hcl:") && !text.contains("tolerant"),
        "{text}"
    );
    assert_line(&page(&sandbox), &["fatal: planted</pre>"]);
}

async fn real_requests_and_the_users_check_decide() {
    let sandbox = Sandbox::without_docker().await;
    let web = job(&sandbox, "web", &[]);
    let rollout = |url| ["job-rollout", "--job", &web, "--request", url];
    let check =
        "echo \"$REHEARSE_PHASE $REHEARSE_SERVICE_WEB $NOMAD_TOKEN\"; [ $REHEARSE_PHASE = before ]";
    let (code, text) = run(
        &sandbox,
        &[&rollout("http://web/")[..], &["--check", check]].concat(),
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &[
            "failed: ",
            "your check (after the fault)",
            "after 1",
            "(secret)",
        ],
    );
    assert_line(&text, &["web_requests_lost_to_stops", " 0"]);

    let (code, text) = run(&sandbox, &rollout("http://web/orders")).await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &[
            "failed: ",
            "HTTP 404",
            "`/health`",
            "web.nomad.hcl:20",
            "is green",
        ],
    );

    job(&sandbox, "web", &[("shutdown_delay = \"2s\"", "")]);
    let (code, text) = run(&sandbox, &rollout("http://web/")).await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &["failed: ", "add `shutdown_delay", "web.nomad.hcl:5"],
    );
}

async fn instances_on_one_node_fail_its_loss() {
    let sandbox = Sandbox::without_docker().await;
    let web = job(&sandbox, "web", &[]);
    let (code, text) = run(&sandbox, &["client-loss", "--job", &web]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["web_service_gap_ms", "<="]);

    let constraint = "constraint {\n value = \"client-1\"\n attribute = \"${node.unique.name}\"";
    job(
        &sandbox,
        "web",
        &[(
            "spread {\n      attribute = \"${node.unique.id}\"",
            constraint,
        )],
    );
    let (code, text) = run(&sandbox, &["client-loss", "--job", &web]).await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &[
            "failed: ",
            "were on one node",
            "`constraint`",
            "web.nomad.hcl:8",
        ],
    );
}

async fn a_stand_in_is_rolled_out_and_shows_nothing_about_the_program() {
    let sandbox = Sandbox::without_docker().await;
    let missing = ("/usr/local/bin/rehearse-agent", "/no/such/program");
    let next = sandbox.folder.path().join("next.hcl");
    std::fs::rename(job(&sandbox, "web", &[missing, ("workload", "two")]), next).unwrap();
    let web = job(&sandbox, "web", &[missing]);
    let (code, text) = run(
        &sandbox,
        &["job-rollout", "--job", &web, "--new-version", "next.hcl"],
    )
    .await;
    assert_eq!(code, 0, "{text}");
    assert_line(
        &text,
        &[
            "passed ",
            "0 of 1 tasks",
            "shows nothing about your programs",
        ],
    );
    assert_line(&text, &["replacing_most", " 1 <="]);

    let (code, text) = run(
        &sandbox,
        &["job-rollout", "--job", &web, "--new-version", &web],
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["failed: ", "nothing was rolled out"]);
}

async fn a_rollout_that_is_reverted_fails() {
    let sandbox = Sandbox::without_docker().await;
    let reverts = "update {\n auto_revert = true\n canary = 1\n auto_promote = true\n healthy_deadline = \"5s\"\n progress_deadline = \"6s\"";
    let next = job(
        &sandbox,
        "web",
        &[
            ("update {", reverts),
            ("/health", "/none"),
            ("# more", "env { V = 2 }"),
        ],
    );
    std::fs::rename(next, sandbox.folder.path().join("next.hcl")).unwrap();
    let web = job(
        &sandbox,
        "web",
        &[("update {", "update {\n auto_revert = true")],
    );
    let (code, text) = run(
        &sandbox,
        &["job-rollout", "--job", &web, "--new-version", "next.hcl"],
    )
    .await;
    // A busy machine can explain a missed deadline, so only the step's verdict is the same under any load.
    let results = std::fs::read(sandbox.folder.path().join("reports/results.json")).unwrap();
    let results: serde_json::Value = serde_json::from_slice(&results).unwrap();
    let last_step = results[0]["steps"].as_array().unwrap().last().unwrap();
    assert_eq!(last_step["verdict"], "failed", "{text}");
    let is_excused = text.contains("which may have caused this failure");
    assert_eq!(code, if is_excused { 31 } else { 30 }, "{text}");
    assert_line(
        &text,
        &[
            "the rollout of `web` failed",
            "never became healthy (next.hcl:25)",
        ],
    );
}

async fn requests_follow_the_service_of_the_new_version() {
    let sandbox = Sandbox::without_docker().await;
    let roll_out = async |changes: &[(&str, &str)]| {
        std::fs::rename(
            job(&sandbox, "web", changes),
            sandbox.folder.path().join("next.hcl"),
        )
        .unwrap();
        let web = job(&sandbox, "web", &[]);
        run(
            &sandbox,
            &[
                "job-rollout",
                "--job",
                &web,
                "--new-version",
                "next.hcl",
                "--request",
                "http://web/",
            ],
        )
        .await
    };
    let (code, text) = roll_out(&[("name     = \"web\"", "name = \"shop\"")]).await;
    assert_eq!(code, 2, "{text}");
    assert_line(&text, &["has no service `web` (next.hcl:14)"]);

    // The check still asks the right port.
    let (code, text) = roll_out(&[
        ("port \"http\" {}", "port \"http\" {}\n port \"unused\" {}"),
        ("port     = \"http\"", "port = \"unused\""),
        ("check {", "check {\n port = \"http\""),
    ])
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["failed: ", "`web` answering `GET /`", "refused"]);
}

async fn a_scenario_runs_commands_only_if_that_is_allowed() {
    let sandbox = Sandbox::without_docker().await;
    let script = r#"scenario "own" {
      description = "a request of its own, and a command"
      submit { job = builtin.whoami }
      expect "deployment" {
        job    = "whoami"
        within = "90s"
      }
      start "load" {
        job    = "whoami"
        port   = "http"
        rate   = 20
        path   = "/health"
        expect = "not in the answer"
      }
      check { command = "touch ran" }
      hold { lasting = "1s" }
      stop {}
    }"#;
    let folder = sandbox.folder.path();
    std::fs::write(folder.join("own.scenario.hcl"), script).unwrap();
    let (code, text) = run(&sandbox, &["own.scenario.hcl"]).await;
    assert_eq!(code, 2, "{text}");
    assert_line(&text, &["--allow-commands"]);
    std::fs::write(folder.join("rehearse.hcl"), "allow_commands = true\n").unwrap();
    let (code, text) = run(&sandbox, &["own.scenario.hcl"]).await;
    assert_eq!((code, folder.join("ran").exists()), (2, false), "{text}");
    std::fs::remove_file(folder.join("rehearse.hcl")).unwrap();
    let (code, text) = run(&sandbox, &["own.scenario.hcl", "--allow-commands"]).await;
    assert_eq!((code, folder.join("ran").exists()), (30, true), "{text}");
    assert_line(&text, &["failed: ", "does not contain `not in the answer`"]);
}

async fn a_refused_registry_password_is_an_error() {
    let sandbox = Sandbox::new().await;
    let registry = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = registry.local_addr().unwrap();
    tokio::spawn(async move {
        let body = r#"{"errors":[{"code":"UNAUTHORIZED","message":"authentication required"}]}"#;
        let answer = format!(
            "HTTP/1.1 401 Unauthorized\r\nWww-Authenticate: Basic realm=\"test\"\r\nConnection: close\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        while let Ok((mut stream, _)) = registry.accept().await {
            if stream.read(&mut [0; 8192]).await.is_ok() {
                let _gone = stream.write_all(answer.as_bytes()).await.is_ok();
            }
        }
    });
    let config = format!(
        "image = \"{address}/private:1\"\n auth {{\n username = \"shop\"\n password = \"hunter22\"\n }}"
    );
    let web = job(
        &sandbox,
        "web",
        &[
            ("raw_exec", "docker"),
            ("command = \"/usr/local/bin/rehearse-agent\"", &config),
        ],
    );
    let up = [
        "up",
        "private",
        "--servers",
        "1",
        "--clients",
        "1",
        "--engine",
        "simulator",
        "--pull",
        "missing",
    ];
    let (code, out, err) = sandbox.run(&[&up[..], &["--job", &web]].concat()).await;
    sandbox.run_ok(&["down", "private"]).await;
    assert_eq!(code, 30, "{out}{err}");
    assert_line(&out, &["refuses the password of `shop`"]);
    assert!(!(out + &err).contains("hunter22"));
}
