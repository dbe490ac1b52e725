//! Tests the order of tasks with `lifecycle` hooks, using real processes that write a log.

use rehearse_jobspec::template::Question;
use rehearse_jobspec::types::{AllocClientStatus, AllocDesiredStatus, Job, TaskStateKind};
use serde_json::json;

use super::tests::{Rig, alloc};
use crate::scheduler::world::from_hcl;

/// Returns a job whose group has these tasks: name, content of the `lifecycle` block (empty for a main
/// task), script.
fn job(kind: &str, tasks: &[(&str, &str, &str)]) -> Job {
    let mut text = String::new();
    for (name, lifecycle, script) in tasks {
        let lifecycle = match *lifecycle {
            "" => String::new(),
            inside => format!("lifecycle {{\n{inside}\n}}"),
        };
        text.push_str(&format!(
            r#"
task "{name}" {{
  driver = "raw_exec"
  {lifecycle}
  config {{
    command = "sh"
    args    = ["-c", <<EOT
say() {{ echo "{name} $1" >> "$NOMAD_ALLOC_DIR/turns"; }}
{script}
EOT
    ]
  }}
  restart {{
    attempts = 0
    mode     = "fail"
  }}
}}
"#
        ));
    }
    from_hcl(&format!(
        "job \"j\" {{\n type = \"{kind}\"\n group \"g\" {{\n{text}\n}}\n}}\n"
    ))
}

fn logged_lines(rig: &Rig, id: &str) -> Vec<String> {
    let path = rig.client().alloc_dir(id).join("alloc/turns");
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

const PRESTART: &str = "hook = \"prestart\"";
const SIDECAR: &str = "hook = \"prestart\"\nsidecar = true";
const POSTSTART: &str = "hook = \"poststart\"";
const POSTSTOP: &str = "hook = \"poststop\"";

#[tokio::test]
async fn tasks_run_in_the_order_of_their_hooks() {
    let rig = Rig::start();
    let tasks = [
        ("after", POSTSTOP, "say runs"),
        ("main", "", "say runs; sleep 0.3; say ends"),
        (
            "side",
            SIDECAR,
            "trap 'say ends; exit' INT; say runs; while true; do sleep 0.02; done",
        ),
        ("before", PRESTART, "sleep 0.1; say runs"),
        ("then", POSTSTART, "sleep 0.1; say runs"),
    ];
    rig.servers.set_alloc(alloc("a1", job("batch", &tasks)));
    let done = rig
        .servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
    let seen = logged_lines(&rig, "a1");
    let at = |entry: &str| {
        let found = seen.iter().position(|line| line == entry);
        found.unwrap_or_else(|| panic!("no `{entry}` in {seen:?}"))
    };
    assert!(at("before runs") < at("main runs"), "{seen:?}");
    assert!(at("side runs") < at("main runs"), "{seen:?}");
    assert!(at("main runs") < at("then runs"), "{seen:?}");
    assert!(at("main ends") < at("side ends"), "{seen:?}");
    assert_eq!(at("after runs"), seen.len() - 1, "{seen:?}");
    let events = &done.task_states["side"].events;
    assert!(
        events.iter().any(|e| e.event_type == "Main Tasks Dead"),
        "{events:?}"
    );
    assert!(done.task_states.values().all(|task| !task.failed));
}

#[tokio::test]
async fn hooks_run_in_order_without_a_main_task() {
    let rig = Rig::start();
    let tasks = [
        ("after", POSTSTOP, "say runs"),
        ("then", POSTSTART, "say runs"),
        ("before", PRESTART, "sleep 0.2; say runs"),
    ];
    rig.servers.set_alloc(alloc("a1", job("batch", &tasks)));
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
    assert_eq!(
        logged_lines(&rig, "a1"),
        ["before runs", "then runs", "after runs"]
    );
}

#[tokio::test]
async fn a_failed_prestart_task_prevents_the_main_task() {
    let rig = Rig::start();
    let tasks = [
        ("before", PRESTART, "exit 3"),
        ("main", "", "say runs; exec sleep 1000"),
        ("after", POSTSTOP, "say runs"),
    ];
    rig.servers.set_alloc(alloc("a1", job("service", &tasks)));
    let all_dead = |a: &rehearse_jobspec::types::Allocation| {
        let mut tasks = a.task_states.values();
        a.task_states.len() == 3 && tasks.all(|task| task.state == TaskStateKind::Dead)
    };
    let failed = rig.servers.wait_until("a1", "over", all_dead).await;
    assert_eq!(failed.client_status, AllocClientStatus::Failed);
    assert_eq!(logged_lines(&rig, "a1"), ["after runs"]);
    let events = &failed.task_states["main"].events;
    assert!(
        events.iter().any(|e| e.event_type == "Sibling Task Failed"),
        "{events:?}"
    );
}

#[tokio::test]
async fn a_stopped_allocation_runs_its_poststop_task() {
    let rig = Rig::start();
    let tasks = [
        ("main", "", "say runs; exec sleep 1000"),
        ("after", POSTSTOP, "say runs"),
    ];
    rig.servers.set_alloc(alloc("a1", job("service", &tasks)));
    let runs = |_: &rehearse_jobspec::types::Allocation| logged_lines(&rig, "a1") == ["main runs"];
    rig.servers.wait_until("a1", "running", runs).await;
    rig.servers
        .change_alloc("a1", |a| a.desired_status = AllocDesiredStatus::Stop);
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
    assert_eq!(logged_lines(&rig, "a1"), ["main runs", "after runs"]);
}

#[tokio::test]
async fn a_restart_can_include_ended_tasks() {
    let rig = Rig::start();
    let tasks = [
        ("before", PRESTART, "say runs"),
        ("main", "", "say runs; exec sleep 1000"),
    ];
    rig.servers.set_alloc(alloc("a1", job("service", &tasks)));
    let lines = |n: usize| {
        let rig = &rig;
        move |_: &rehearse_jobspec::types::Allocation| logged_lines(rig, "a1").len() == n
    };
    rig.servers.wait_until("a1", "running", lines(2)).await;
    rig.client().restart("a1", None, false).expect("it runs");
    rig.servers
        .wait_until("a1", "running again", lines(3))
        .await;
    rig.client().restart("a1", None, true).expect("it runs");
    rig.servers
        .wait_until("a1", "running a third time", lines(5))
        .await;
    let count = logged_lines(&rig, "a1")
        .iter()
        .filter(|t| *t == "before runs")
        .count();
    assert_eq!(count, 2);
    rig.servers
        .change_alloc("a1", |a| a.desired_status = AllocDesiredStatus::Stop);
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
}

#[tokio::test]
async fn a_dispatched_payload_is_in_the_tasks_directory() {
    let rig = Rig::start();
    let mut job = job(
        "batch",
        &[(
            "main",
            "",
            "cat local/in/data >> \"$NOMAD_ALLOC_DIR/turns\"",
        )],
    );
    job.payload = Some("aGVsbG8K".to_owned());
    job.task_groups[0].tasks[0].dispatch_payload = Some(rehearse_jobspec::types::DispatchPayload {
        file: "in/data".to_owned(),
    });
    rig.servers.set_alloc(alloc("a1", job));
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
    assert_eq!(logged_lines(&rig, "a1"), ["hello"]);
}

#[tokio::test]
async fn templates_are_written_before_the_task_starts() {
    let rig = Rig::start();
    let mut job = job(
        "batch",
        &[(
            "main",
            "",
            "cat local/conf >> \"$NOMAD_ALLOC_DIR/turns\"; echo $COLOUR >> \"$NOMAD_ALLOC_DIR/turns\"",
        )],
    );
    let template = |path: &str, text: &str, envvars| rehearse_jobspec::types::Template {
        dest_path: path.to_owned(),
        embedded_tmpl: text.to_owned(),
        envvars,
        ..rehearse_jobspec::types::Template::default()
    };
    job.task_groups[0].tasks[0].templates = Some(vec![
        template(
            "local/conf",
            "task {{ env \"NOMAD_TASK_NAME\" | toUpper }}\n",
            false,
        ),
        template("${NOMAD_SECRETS_DIR}/vars", "COLOUR=\"dark red\"\n", true),
    ]);
    rig.servers.set_alloc(alloc("a1", job));
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
    assert_eq!(logged_lines(&rig, "a1"), ["task MAIN", "dark red"]);
}

/// Returns a template that prints a service's ports and a variable.
fn template_with_data(change_mode: &str) -> rehearse_jobspec::types::Template {
    rehearse_jobspec::types::Template {
        dest_path: "local/conf".to_owned(),
        embedded_tmpl: "{{ with nomadVar \"nomad/jobs/j\" }}{{ .colour }}{{ end }}\
                        {{ range nomadService \"db\" }} {{ .Port }}{{ end }}\n"
            .to_owned(),
        change_mode: change_mode.to_owned(),
        change_signal: "SIGHUP".to_owned(),
        ..rehearse_jobspec::types::Template::default()
    }
}

#[tokio::test]
async fn a_template_waits_for_its_data_and_is_updated() {
    let service = || Question::Service("db".to_owned());
    for (change_mode, script, expected) in [
        (
            "restart",
            "cat local/conf >> \"$NOMAD_ALLOC_DIR/turns\"; exec sleep 1000",
            ["red 1", "red 2"],
        ),
        (
            "signal",
            "trap 'cat local/conf >> \"$NOMAD_ALLOC_DIR/turns\"' HUP; cat local/conf >> \"$NOMAD_ALLOC_DIR/turns\"; \
             while true; do sleep 0.02; done",
            ["red 1", "red 2"],
        ),
    ] {
        let rig = Rig::start();
        let mut job = job("service", &[("main", "", script)]);
        job.task_groups[0].tasks[0].templates = Some(vec![template_with_data(change_mode)]);
        rig.servers
            .set_template_data(service(), json!([{ "Port": 1 }]));
        rig.servers.set_alloc(alloc("a1", job));
        let waits = |a: &rehearse_jobspec::types::Allocation| {
            let mut events = a.task_states.values().flat_map(|task| &task.events);
            events.any(|event| event.display_message == "Missing: nomad.var.block(nomad/jobs/j)")
        };
        rig.servers.wait_until("a1", "waiting", waits).await;
        let variable = Question::Variable("nomad/jobs/j".to_owned());
        rig.servers
            .set_template_data(variable, json!({ "colour": "red" }));
        let lines = |n: usize| {
            let rig = &rig;
            move |_: &rehearse_jobspec::types::Allocation| logged_lines(rig, "a1").len() == n
        };
        rig.servers.wait_until("a1", "running", lines(1)).await;
        rig.servers
            .set_template_data(service(), json!([{ "Port": 2 }]));
        rig.servers.wait_until("a1", "two lines", lines(2)).await;
        assert_eq!(logged_lines(&rig, "a1"), expected, "{change_mode}");
        rig.servers
            .change_alloc("a1", |a| a.desired_status = AllocDesiredStatus::Stop);
        rig.servers
            .wait_for_status("a1", AllocClientStatus::Complete)
            .await;
    }
}

#[tokio::test]
async fn a_task_that_waits_for_template_data_can_be_stopped() {
    let rig = Rig::start();
    let mut job = job("service", &[("main", "", "exec sleep 1000")]);
    job.task_groups[0].tasks[0].templates = Some(vec![template_with_data("noop")]);
    rig.servers.set_alloc(alloc("a1", job));
    let waits = |a: &rehearse_jobspec::types::Allocation| {
        let mut events = a.task_states.values().flat_map(|task| &task.events);
        events.any(|event| event.event_type == "Template")
    };
    rig.servers.wait_until("a1", "waiting", waits).await;
    rig.servers
        .change_alloc("a1", |a| a.desired_status = AllocDesiredStatus::Stop);
    rig.servers
        .wait_for_status("a1", AllocClientStatus::Complete)
        .await;
}
