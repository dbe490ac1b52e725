//! `run app` and `job check` on a folder: each job gets its own answer.

use super::mistakes::{ARGS, BASH, Change, MORE, SINGLE, SPREAD, WRITES};
use super::{assert_line, job, run};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    each_job_gets_its_own_answer: [Agents, Variant],
    a_pull_request_rolls_out_only_what_it_changes: [Agents, Nightly],
    a_drain_does_not_hide_that_all_instances_are_on_one_node: [Agents, Nightly],
    a_named_scenario_asks_more_of_one_instance: [Agents, Nightly],
    a_program_that_opens_another_port_first_passes: [Docker, Nightly],
    the_check_of_files_knows_what_a_run_knows: [],
    nomad_itself_gets_consul_if_a_job_needs_it_unless_the_mock_is_chosen: [Docker, Nomad, Consul, Variant],
}

const SMALL: [&str; 3] = ["--job=jobs", "--servers=1", "--clients=2"];
pub(super) const NO_RESTART: Change = ("network {", "restart { attempts = 0 }\n network {");
const SCRIPT: [Change; 5] = [
    SINGLE,
    NO_RESTART,
    BASH,
    (ARGS, r#"["local/run.sh"]"#),
    (
        MORE,
        "template {\n destination = \"local/run.sh\"\n data = file(\"run.sh\")\n }",
    ),
];
const WORKS: &str = "exec rehearse-agent workload\n";

pub(super) fn write(sandbox: &Sandbox, name: &str, text: &str) {
    let folder = sandbox.folder.path().join("jobs");
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join(name), text).unwrap();
}

pub(super) fn add(sandbox: &Sandbox, name: &str, changes: &[(&str, &str)]) {
    let text = std::fs::read_to_string(job(sandbox, name, changes)).unwrap();
    write(sandbox, &format!("{name}.nomad"), &text);
}

async fn each_job_gets_its_own_answer() {
    let sandbox = Sandbox::without_docker().await;
    let template = |more| {
        format!(
            "template {{\n destination = \"local/a\"\n splay = \"0s\"\n data = \"{{{{ nomadService \\\"typo\\\" }}}}\"\n {more}\n }}"
        )
    };
    let signal = template("change_mode = \"signal\"\n change_signal = \"SIGKILL\"");
    let once = r#"["-c", "mkdir local/lock && exec rehearse-agent workload"]"#;
    add(
        &sandbox,
        "good",
        &[
            SINGLE,
            ("port \"http\" {}", "port \"http\" {}\n port \"udp\" {}"),
            ("update {", "namespace = \"shop\"\n update {"),
        ],
    );
    add(&sandbox, "typo", &[("count ", "cuont ")]);
    add(&sandbox, "crash", &SCRIPT);
    write(&sandbox, "run.sh", "true\ncd /netcta\n");
    add(&sandbox, "writer", &[SINGLE, BASH, WRITES]);
    add(&sandbox, "reload", &[SINGLE, NO_RESTART, (MORE, &signal)]);
    add(
        &sandbox,
        "locked",
        &[SINGLE, NO_RESTART, BASH, (ARGS, once)],
    );
    let (code, text) = run(&sandbox, &[&["app"], &SMALL[..]].concat()).await;
    assert_eq!(code, 30, "{text}");
    for line in [
        &["good ", "passed", "start, rollout, restart", "paused for"][..],
        &["typo ", "failed", "start", "typo.nomad:6"],
        &["failed: ", "netcta"],
        &["crash ", "failed", "start", "jobs/run.sh:2"],
        &["writer ", "failed", "rollout"],
        &["failed: data was lost", "alloc/data/orders"],
        &["locked ", "failed", "restart"],
        &["reload ", "failed", "template", "reload.nomad:38"],
        &["`reload` needs the job `typo`"],
        &["only beside the job"],
        &["jobs: 1 passed, 5 failed, 0 not tested"],
    ] {
        assert_line(&text, line);
    }
    assert!(!text.contains("fact = ["), "{text}");
}

async fn a_drain_does_not_hide_that_all_instances_are_on_one_node() {
    let sandbox = Sandbox::without_docker().await;
    let affinity = r#"affinity {
      attribute = "${node.unique.name}"
      operator  = "!="
      value     = "client-1"
      weight    = -100"#;
    add(&sandbox, "web", &[(SPREAD, affinity)]);
    let (code, text) = run(&sandbox, &["app", "--job=jobs", "--servers=1"]).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["web ", "failed", "client-loss"]);
    assert_line(&text, &["were on one node", "`affinity`"]);
}

async fn a_pull_request_rolls_out_only_what_it_changes() {
    let sandbox = Sandbox::without_docker().await;
    let commit = || {
        let script =
            "git init -q && git add jobs && git -c user.name=a -c user.email=a@b commit -qm jobs";
        let mut shell = std::process::Command::new("sh");
        assert!(
            shell
                .args(["-c", script])
                .current_dir(sandbox.folder.path())
                .status()
                .unwrap()
                .success()
        );
    };
    let since = async |commit: &str| {
        let mut command = sandbox.rehearse();
        command
            .args([
                "run",
                "app",
                "--engine=simulator",
                "--time-scale=5",
                "--since",
                commit,
            ])
            .args(SMALL);
        command
            .current_dir(sandbox.folder.path())
            .env("GITHUB_ACTIONS", "true")
            .env_remove("GITHUB_WORKSPACE");
        let (code, out, err) = sandbox.texts(command).await;
        (code, out + &err)
    };
    add(&sandbox, "web", &SCRIPT);
    add(&sandbox, "other", &[]);
    write(&sandbox, "run.sh", WORKS);
    commit();
    let (code, text) = since("HEAD").await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["no job has changed"]);
    assert_eq!(since("no-such-branch").await.0, 2);

    write(&sandbox, "run.sh", "true\nx%0A::error::forged\n");
    let (code, text) = since("HEAD").await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["web ", "failed", "rollout"]);
    assert_line(&text, &["::error file=jobs/run.sh,line=2::", "x%250A"]);
    assert!(
        text.lines()
            .any(|line| line.split_whitespace().eq(["other", "passed", "start"])),
        "{text}"
    );

    commit();
    write(&sandbox, "run.sh", WORKS);
    let (code, text) = since("HEAD").await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["the old version of `web` does not start"]);
}

async fn a_named_scenario_asks_more_of_one_instance() {
    let sandbox = Sandbox::without_docker().await;
    let pin =
        "constraint {\n attribute = \"${attr.unique.hostname}\"\n value = \"nas\"\n }\n network {";
    add(&sandbox, "web", &[SINGLE, ("network {", pin)]);
    for (arguments, expected, line) in [
        (&["job-rollout"][..], 0, "`web` paused for"),
        (
            &["job-rollout", "--request=http://web/"],
            30,
            "has one instance",
        ),
        (
            &["node-drain"],
            30,
            "its `constraint` allows no other client",
        ),
    ] {
        let (code, text) = run(&sandbox, &[arguments, &SMALL].concat()).await;
        assert_eq!(code, expected, "{text}");
        assert_line(&text, &[line]);
    }
}

async fn a_program_that_opens_another_port_first_passes() {
    let sandbox = Sandbox::new().await;
    let slow =
        r#"["-c", "rehearse-agent workload -port 8099 & sleep 80; exec rehearse-agent workload"]"#;
    add(&sandbox, "web", &[SINGLE, BASH, (ARGS, slow)]);
    let mut command = sandbox.rehearse();
    command
        .args(["run", "job-start", "--engine=simulator"])
        .args(SMALL)
        .current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    assert_line(&err, &["waiting for `web.g[0]`", ":8099", "cannot connect"]);
    assert!(!err.contains("fail"), "{err}");
}

async fn the_check_of_files_knows_what_a_run_knows() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "beside", &SCRIPT);
    write(&sandbox, "run.sh", WORKS);
    add(
        &sandbox,
        "closed",
        &[
            ("raw_exec", "docker"),
            ("config {", "config {\n image = \"a\""),
            (MORE, "vault {}"),
        ],
    );
    write(&sandbox, "nomad.job", "{% import 'a' as a %}\njob \"a\" {}");
    add(
        &sandbox,
        "described",
        &[(
            "job \"",
            "variable \"a\" {\n default = 1\n description = \"${var.a}\"\n}\njob \"",
        )],
    );
    for (name, data) in [
        ("unclosed", "{{ if true }}"),
        ("unknown", "{{ default 1 }}"),
    ] {
        let template = format!("template {{\n destination = \"local/a\"\n data = \"{data}\"\n }}");
        add(&sandbox, name, &[(MORE, &template)]);
    }
    for engine in ["binary", "simulator"] {
        let mut command = sandbox.rehearse();
        command
            .args(["job", "check", "jobs"])
            .current_dir(sandbox.folder.path())
            .env("REHEARSE_ENGINE", engine);
        let (code, text, _) = sandbox.texts(command).await;
        assert_eq!(code, 2, "{text}");
        assert_line(
            &text,
            &["warning: jobs/beside.nomad:35", "only beside the job"],
        );
        assert_line(&text, &["error: jobs/closed.nomad:28", "not in `ports`"]);
        assert_line(&text, &["error: jobs/nomad.job:1", "--render"]);
        assert_line(&text, &["error: jobs/described.nomad:3"]);
        assert_line(
            &text,
            &["error: jobs/unclosed.nomad:34", "`if` without `end`"],
        );
        assert_line(
            &text,
            &["error: jobs/unknown.nomad:34", "no function `default`"],
        );
        assert_eq!(text.matches("ok: ").count(), 1, "{text}");
        assert_eq!(text.contains("simulated"), engine == "simulator", "{text}");
    }
}

/// The job's script check fails, which only real Consul notices.
async fn nomad_itself_gets_consul_if_a_job_needs_it_unless_the_mock_is_chosen() {
    let sandbox = Sandbox::new().await;
    let script_check = r#"check {
        type     = "script"
        task     = "t"
        command  = "/bin/sh"
        args     = ["-c", "exit 2"]
        interval = "1s"
        timeout  = "1s"
      }
      check {"#;
    let deadline = "time = \"1s\"\n healthy_deadline = \"8s\"\n progress_deadline = \"9s\"";
    let changes = [
        SINGLE,
        ("provider = \"nomad\"", ""),
        ("check {", script_check),
        ("time = \"1s\"", deadline),
    ];
    add(&sandbox, "web", &changes);

    let (folder, consul) = (sandbox.folder.path(), find::consul().unwrap());
    let consul = Some(consul.as_path());
    for (program, option, expected, text) in [
        (None, "--pull=never", 10, "--no-consul"),
        (
            None,
            "--pull=missing",
            10,
            "cannot get the release of Consul",
        ),
        (
            Some("/bin/true".as_ref()),
            "--pull=never",
            2,
            "is not Consul",
        ),
        (consul, "--pull=never", 30, "check"),
        (None, "--no-consul", 0, "assume"),
    ] {
        let programs = tempfile::tempdir().unwrap();
        if let Some(program) = program {
            std::os::unix::fs::symlink(program, programs.path().join("consul")).unwrap();
        }
        let mut command = sandbox.rehearse();
        command
            .current_dir(folder)
            .env("PATH", programs.path())
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .env("REHEARSE_RELEASES", "http://127.0.0.1:1")
            .args(["run", "job-start", "--job=jobs", option])
            .args(["--servers=1", "--clients=1", "--engine=binary"])
            .arg("--nomad-binary")
            .arg(find::nomad().unwrap());
        let (code, out, err) = sandbox.texts(command).await;
        let printed = out + &err;
        assert!(
            code == expected && printed.contains(text),
            "{program:?}, {option}: {code}\n{printed}"
        );
    }
}
