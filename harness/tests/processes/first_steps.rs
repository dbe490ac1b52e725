//! What a new user reads: a failure, the next steps after a command, and the tour.

use std::collections::BTreeMap;

use super::Sandbox;
use super::command::on_terminal_of_width;
use super::needs::{self, find};

crate::tests! {
    a_failure_is_said_once_with_its_line_and_then_the_advice: [Agents],
    only_a_verbose_start_prints_advisories: [Agents],
    job_check_prints_no_advisories: [],
    a_shell_with_the_variables_of_a_cluster_is_told_when_they_are_outdated: [Agents],
    up_on_nomad_itself_names_the_web_ui: [Agents, Nomad],
    the_tour_leaves_the_default_cluster_alone: [Agents, Variant],
}

const LOSES_REQUESTS: &str = r#"scenario "loses" {
  description = "a client dies under load"
  cluster {
    servers = 1
  }
  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = 50
  }
  inject "kill" {
    on = node_running("whoami")
  }
  hold {
    lasting = "2s"
  }
  stop {}
}
"#;

const SMALL: [&str; 2] = ["--servers=1", "--clients=0"];

async fn a_failure_is_said_once_with_its_line_and_then_the_advice() {
    const REASON: &str = "of the requests to `whoami` failed; the first at";
    let sandbox = Sandbox::new();
    let file = sandbox.folder.path().join("loses.scenario.hcl");
    std::fs::write(file, LOSES_REQUESTS).unwrap();

    let (code, out, err) = sandbox.run(&["run", "loses.scenario.hcl"]).await;
    assert_eq!(code, 30, "{out}{err}");
    assert!(err.contains("FAILED step 7 of 7: stop"), "{err}");
    assert!(!err.contains(REASON), "{err}");
    assert_eq!(out.matches(REASON).count(), 1, "{out}");
    let lines: Vec<&str> = out.lines().collect();
    let step = "failed: `loses`, step 7 of 7 (loses.scenario.hcl:24): ";
    assert!(lines[1].starts_with(step), "{out}");
    assert!(lines[1].contains(REASON), "a pipe is not wrapped: {out}");
    assert!(!lines[1].contains("tolerant"), "{out}");
    assert!(lines[2].starts_with("    advice: if the"), "{out}");

    let args = "run loses.scenario.hcl --seed 1";
    let (code, _, screen) = on_terminal_of_width(&sandbox, 60, args).await;
    assert_eq!(code, 30, "{screen:#?}");
    let controls = regex::regex!(r"\x1b\[[0-9;?]*[a-zA-Z]|\r");
    let text = controls.replace_all(&screen.join("\n"), "").into_owned();
    let sentences = Vec::from_iter(text.split_whitespace()).join(" ");
    assert_eq!(sentences.matches(REASON).count(), 1, "{text}");
    let is_whole = |line: &str| {
        ["rerun:", "evidence:", "page:"]
            .iter()
            .any(|label| line.contains(label))
    };
    for line in text.lines().filter(|line| !is_whole(line)) {
        assert!(line.chars().count() <= 60, "{line}\n{text}");
    }
    assert!(text.contains("`tolerant = true`"), "{text}");
    assert!(
        text.contains("rehearse run loses.scenario.hcl --seed 1"),
        "{text}"
    );
}

async fn only_a_verbose_start_prints_advisories() {
    let sandbox = Sandbox::new();
    for (verbose, is_printed) in [(&[][..], false), (&["--verbose"], true)] {
        let up = [&["up", "--nomad-version=1.11.3"][..], &SMALL, verbose].concat();
        let (code, out, err) = sandbox.run(&up).await;
        assert_eq!(code, 0, "{out}{err}");
        assert_eq!(err.contains("avoid Nomad 1.11.3"), is_printed, "{err}");
        assert_eq!(err.contains("known vulnerabilities"), is_printed, "{err}");
        assert!(!out.contains("rehearse ui"), "there is no web UI: {out}");
        sandbox.run_ok(&["down"]).await;
    }
}

async fn job_check_prints_no_advisories() {
    let job = super::command::job("whoami");
    let check = ["job", "check", &job, "--nomad-version=1.11.3"];
    let (code, out, err) = Sandbox::new().run(&check).await;
    assert_eq!(code, 0, "{out}");
    assert!(err.lines().all(|line| line.contains("own parser")), "{err}");
}

async fn a_shell_with_the_variables_of_a_cluster_is_told_when_they_are_outdated() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "demo", "--clients=0"]).await;
    let env = ["env", "demo", "server-1", "--format=json"];
    let variables: BTreeMap<String, String> =
        serde_json::from_str(&sandbox.run_ok(&env).await).unwrap();
    assert_eq!(variables["NOMAD_CLI_SHOW_HINTS"], "false");
    let in_shell = async |line: &str| {
        let mut command = sandbox.rehearse(&Vec::from_iter(line.split(' ')));
        command.envs(&variables).envs(needs::MUST_PASS);
        let (code, out, err) = sandbox.texts(command).await;
        assert_eq!(code, 0, "{line}: {out}{err}");
        err
    };

    for (line, is_told) in [
        ("inject kill server-2", false),
        ("heal", false),
        ("inject kill server-1", true),
        ("heal", false),
        ("stop server-1", true),
        // No other server is left to switch to.
        ("stop", false),
    ] {
        let err = in_shell(line).await;
        let hint = r#"hint: eval "$(rehearse env demo)""#;
        assert_eq!(err.contains(hint), is_told, "{line}: {err}");
    }

    sandbox.run_ok(&["up", "other", SMALL[0], SMALL[1]]).await;
    let err = in_shell("down other").await;
    assert!(!err.contains("unset"), "{err}");
    let err = in_shell("down").await;
    let names = Vec::from_iter(variables.keys().cloned()).join(" ");
    assert!(err.contains(&format!("hint: unset {names}\n")), "{err}");
    sandbox.assert_nothing_left().await;
}

async fn up_on_nomad_itself_names_the_web_ui() {
    let sandbox = Sandbox::new();
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let up = ["up", "demo", "--engine=binary", &binary, SMALL[0], SMALL[1]];
    let out = sandbox.run_ok(&up).await;
    assert!(out.contains("\n  rehearse ui demo "), "{out}");
    sandbox.run_ok(&["down", "demo"]).await;
}

async fn the_tour_leaves_the_default_cluster_alone() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", SMALL[0], SMALL[1]]).await;

    let out = sandbox.run_ok(&["tour", "--yes"]).await;
    assert!(!out.contains("cluster `default`"), "{out}");
    assert!(out.contains("removed cluster `tour`"), "{out}");

    sandbox.run_ok(&["down"]).await;
    sandbox.assert_nothing_left().await;
}
