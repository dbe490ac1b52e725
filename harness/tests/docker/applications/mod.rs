//! `run --job` with small jobs that each have one mistake. The run must name it, with its line.

pub mod causes;
pub mod changes;
pub mod folders;
pub mod hints;
pub mod judged;
pub mod like;
mod mistakes;
pub mod read_by_nomad;
pub mod registry_logins;
pub mod rendered;
pub mod results;
mod rules;
pub mod side_by_side;
pub mod stand_ins;
pub mod supporting;
pub mod surroundings;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::Sandbox;

crate::tests! {
    real_requests_and_the_users_check_decide: [Agents],
    a_well_made_job_survives_the_loss_of_a_client: [Agents, Variant],
    a_stand_in_is_rolled_out_and_shows_nothing_about_the_program: [Agents, Variant],
    requests_follow_the_service_of_the_new_version: [Agents, Variant],
    a_scenario_runs_commands_only_if_that_is_allowed: [Agents],
    a_refused_registry_password_is_an_error: [Docker],
    a_check_finds_the_services_that_an_earlier_run_has_started: [Agents, Variant],
    only_health_checks_are_refused_on_request_and_not_by_strict: [Agents, Variant],
    app_tests_a_folder_and_stops_at_a_mistake: [Agents, Nightly],
    app_rolls_out_a_new_version_wherever_it_is_aimed: [Agents, Nightly],
    a_made_up_value_excuses_only_the_mistake_that_it_causes: [Agents],
    an_image_that_the_registry_lacks_is_a_mistake: [Docker],
    nomad_judges_the_users_policy: [Docker, Nomad, Nightly],
    a_private_image_is_no_mistake_and_its_reason_is_printed_once: [Docker, Variant],
    an_image_for_another_architecture_is_a_mistake_only_if_one_was_named: [Docker, Nightly],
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

/// Runs a scenario. Returns the exit code and all output.
async fn run(sandbox: &Sandbox, args: &[&str]) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command.arg("run").args(args).args(["--report", "reports"]);
    command.current_dir(sandbox.folder.path());
    command.args(["--engine", "simulator", "--time-scale", "3"]);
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
    assert_line(&text, &["web_requests_lost", " 0"]);

    let (code, text) = run(&sandbox, &rollout("http://web/orders")).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["failed: ", "HTTP 404"]);
    assert_line(
        &text,
        &["warning: ", "`/health`", "web.nomad.hcl:20", "is green"],
    );
}

async fn a_well_made_job_survives_the_loss_of_a_client() {
    let sandbox = Sandbox::without_docker().await;
    let web = job(&sandbox, "web", &[]);
    let (code, text) = run(&sandbox, &["client-loss", "--job", &web]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["web_service_gap_ms", "<="]);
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
    assert_eq!(code, 31, "{text}");
    assert_line(
        &text,
        &["0 of 1 tasks", "shows nothing about your programs"],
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
    assert_line(&text, &["failed: ", "its service `web`"]);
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

/// Starts a registry that answers each request for an image with this error.
async fn registry(status: &'static str, code: &str) -> std::net::SocketAddr {
    let body = format!(r#"{{"errors":[{{"code":"{code}","message":"no"}}]}}"#);
    registry_with(status, "application/json", body).await
}

async fn registry_with(
    status: &'static str,
    kind: &'static str,
    body: String,
) -> std::net::SocketAddr {
    let registry = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = registry.local_addr().unwrap();
    tokio::spawn(async move {
        let answer = format!(
            "HTTP/1.1 {status}\r\nWww-Authenticate: Basic realm=\"test\"\r\nConnection: close\r\n\
             Content-Type: {kind}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        while let Ok((mut stream, _)) = registry.accept().await {
            if stream.read(&mut [0; 8192]).await.is_ok() {
                let _gone = stream.write_all(answer.as_bytes()).await.is_ok();
            }
        }
    });
    address
}

async fn an_image_that_the_registry_lacks_is_a_mistake() {
    let sandbox = Sandbox::new().await;
    let address = registry("404 Not Found", "MANIFEST_UNKNOWN").await;
    let config = format!("image = \"{address}/web:1\"\n ports = [\"http\"]");
    job(
        &sandbox,
        "web",
        &[
            ("raw_exec", "docker"),
            ("command = \"/usr/local/bin/rehearse-agent\"", &config),
        ],
    );
    let (code, text) = run(
        &sandbox,
        &[
            "job-start",
            "--job=.",
            "--servers=1",
            "--clients=1",
            "--pull=missing",
        ],
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["the registry says", "web.nomad.hcl:29"]);
}

async fn a_refused_registry_password_is_an_error() {
    let sandbox = Sandbox::new().await;
    let address = registry("401 Unauthorized", "UNAUTHORIZED").await;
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
    assert_line(&out, &["rejects the password of `shop`"]);
    assert!(!(out + &err).contains("hunter22"));
}

async fn app_tests_a_folder_and_stops_at_a_mistake() {
    let sandbox = Sandbox::without_docker().await;
    let template = "template {\n destination = \"local/a\"\n data = \"{{ with nomadVar \\\"nomad/jobs/web\\\" }}{{ .colour }}{{ end }}\"\n }";
    job(&sandbox, "web", &[("# more", template)]);
    let (code, text) = run(
        &sandbox,
        &["app", "--job=.", "--nomad-var=nomad/jobs/web:color=red"],
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["`colour`", "has only `color`", "web.nomad.hcl:34"]);
    assert_line(&text, &["1 failed, 5 not run"]);

    let (code, text) = run(
        &sandbox,
        &["app", "--job=.", "--var=requests=10", "--strict"],
    )
    .await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["web", "not tested", "rollout, drain, client-loss"]);
    assert_line(&text, &["5 inconclusive, with 1 assumption"]);
    assert_line(
        &text,
        &["`--strict` allows no assumption", "`nomad/jobs/web`"],
    );
}

async fn only_health_checks_are_refused_on_request_and_not_by_strict() {
    let sandbox = Sandbox::without_docker().await;
    job(&sandbox, "web", &[]);
    for (option, is_refused) in [("--strict", false), ("--require-requests", true)] {
        let (code, text) = run(
            &sandbox,
            &["job-rollout", "--job=.", "--var=requests=10", option],
        )
        .await;
        assert_eq!(code, if is_refused { 31 } else { 0 }, "{text}");
        assert_eq!(
            text.contains("`--require-requests` was given"),
            is_refused,
            "{text}"
        );
    }
}

async fn a_check_finds_the_services_that_an_earlier_run_has_started() {
    let sandbox = Sandbox::without_docker().await;
    job(&sandbox, "web", &[]);
    let check = "--check=printenv REHEARSE_SERVICE_WEB";
    let (code, text) = run(&sandbox, &["app", "--job=.", "--var=requests=10", check]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["5 passed"]);
}

async fn app_rolls_out_a_new_version_wherever_it_is_aimed() {
    let sandbox = Sandbox::without_docker().await;
    let next = sandbox.folder.path().join("next.hcl");
    std::fs::rename(
        job(&sandbox, "api", &[("\"workload\"", "\"no-such-command\"")]),
        &next,
    )
    .unwrap();
    job(&sandbox, "api", &[]);
    job(&sandbox, "web", &[]);
    let (code, text) = run(
        &sandbox,
        &[
            "app",
            "--job=*.nomad.hcl",
            "--aim=web",
            "--new-version=next.hcl",
            "--var=requests=10",
        ],
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["api", "rollout", "failed", "next.hcl:"]);

    let batch = (
        "update {\n    min_healthy_time = \"1s\"\n  }",
        "type = \"batch\"",
    );
    std::fs::rename(job(&sandbox, "api", &[batch, ("workload", "two")]), next).unwrap();
    job(&sandbox, "api", &[batch]);
    let (code, text) = run(
        &sandbox,
        &["app", "--job=*.nomad.hcl", "--new-version=next.hcl"],
    )
    .await;
    assert_eq!(code, 2, "{text}");
    assert_line(&text, &["next.hcl has a batch job"]);
}

async fn a_made_up_value_excuses_only_the_mistake_that_it_causes() {
    let sandbox = Sandbox::without_docker().await;
    for (more, expected) in [
        (
            "constraint {\n attribute = \"${attr.cpu.arch}\"\n value = var.kind\n }",
            0,
        ),
        (
            "template {\n destination = \"local/${var.kind}\"\n data = \"{{ secret `kv/a` }}\"\n }",
            30,
        ),
    ] {
        job(
            &sandbox,
            "web",
            &[("job \"", "variable \"kind\" {}\njob \""), ("# more", more)],
        );
        let (code, text) = run(
            &sandbox,
            &["job-start", "--job=.", "--servers=1", "--clients=1"],
        )
        .await;
        assert_eq!(code, expected, "{text}");
        assert_line(&text, &["--job-var kind=VALUE"]);
    }
}

async fn nomad_judges_the_users_policy() {
    let sandbox = Sandbox::new().await;
    let template = "template {\n destination = \"local/a\"\n data = \"{{ with nomadVar `db` }}{{ .user }}{{ end }}\"\n }";
    job(
        &sandbox,
        "web",
        &[
            ("# more", template),
            ("update {", "namespace = \"shop\"\n update {"),
        ],
    );
    for (namespace, expected, line) in [
        ("shop", 0, "1 passed"),
        ("default", 30, "which it may not read"),
        ("", 31, "an ACL policy lets this task read `db`"),
    ] {
        let rules = format!(
            "namespace \"{namespace}\" {{ variables {{ path \"db\" {{ capabilities = [\"read\"] }} }} }}"
        );
        std::fs::write(sandbox.folder.path().join("policy"), rules).unwrap();
        let mut command = sandbox.rehearse();
        command.current_dir(sandbox.folder.path());
        command.args(
            "run job-start --job=. --servers=1 --clients=1 --strict --fact=namespace=shop"
                .split(' '),
        );
        command
            .args([
                "--nomad-var=db:user=shop",
                "--engine=binary",
                "--nomad-binary",
            ])
            .arg(crate::needs::find::nomad().unwrap());
        if !namespace.is_empty() {
            command.arg("--acl-policy=web=policy");
        }
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, expected, "{out}{err}");
        assert_line(&out, &[line]);
    }
}

fn job_with_image(sandbox: &Sandbox, name: &str, image: &str) {
    let config = format!("image = \"{image}\"\n ports = [\"http\"]");
    let command = "command = \"/usr/local/bin/rehearse-agent\"";
    job(
        sandbox,
        name,
        &[mistakes::SINGLE, ("raw_exec", "docker"), (command, &config)],
    );
}

const START_WITH_PULLS: [&str; 5] = [
    "job-start",
    "--job=.",
    "--servers=1",
    "--clients=1",
    "--pull=missing",
];

async fn a_private_image_is_no_mistake_and_its_reason_is_printed_once() {
    let sandbox = Sandbox::new().await;
    let image = format!("{}/web:1", registry("403 Forbidden", "DENIED").await);
    job_with_image(&sandbox, "a", &image);
    job_with_image(&sandbox, "b", &image);
    let (code, text) = run(&sandbox, &START_WITH_PULLS).await;
    assert_eq!(code, 31, "{text}");
    let warning = format!("warning: cannot pull `{image}`: ");
    assert_eq!(text.matches(&warning).count(), 1, "{text}");
}

async fn an_image_for_another_architecture_is_a_mistake_only_if_one_was_named() {
    const INDEX: &str = "application/vnd.oci.image.index.v1+json";
    let sandbox = Sandbox::new().await;
    let manifest = serde_json::json!({
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "size": 2,
        "digest": format!("sha256:{}", "0".repeat(64)),
        "platform": { "architecture": "riscv64", "os": "linux" },
    });
    let index =
        serde_json::json!({ "schemaVersion": 2, "mediaType": INDEX, "manifests": [manifest] });
    let address = registry_with("200 OK", INDEX, index.to_string()).await;
    job_with_image(&sandbox, "web", &format!("{address}/web:1"));
    let (code, text) = run(&sandbox, &START_WITH_PULLS).await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["stand-in", "docker pull --platform linux/riscv64"]);

    let arch = format!("--arch={}", rehearse_nomad::spec::Arch::host().unwrap());
    let (code, text) = run(&sandbox, &[&START_WITH_PULLS[..], &[&arch]].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["was found only for riscv64"]);
}
