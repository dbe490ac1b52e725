//! One rule decides the result of every command, and every format shows that result.

use std::path::PathBuf;

use futures::future::join_all;
use nomad_harness::{ClusterExt as _, FailureKind, Job, Rehearsal};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::Value;

use super::needs::{self, find};
use super::{SOON, Sandbox, TICK};

crate::tests! {
    each_kind_of_result_is_the_same_in_every_command_and_format: [Agents, Long, Variant],
    each_kind_of_result_is_the_same_on_nomad_itself: [Agents, Namespaces, Nomad, Nightly],
    a_skip_counts_if_the_scenario_was_named_and_that_is_not_accepted: [Agents],
    a_command_locks_its_reports_and_is_an_error_in_junit_until_it_ends: [Agents],
}

const WEB: &str = r#"
job "web" {
  datacenters = ["dc1"]
  update { min_healthy_time = "200ms" }
  group "web" {
    count = 2
    network {
      port "http" {}
    }
    service {
      name     = "web"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "server" {
      driver         = "raw_exec"
      shutdown_delay = "2s"
      restart {
        attempts = 0
        mode     = "fail"
      }
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
    }
  }
}"#;

const NO_DELAY: (&str, &str) = (r#"shutdown_delay = "2s""#, "");
const NO_PROGRAM: (&str, &str) = ("/usr/local/bin/rehearse-agent", "/opt/shop/absent");
const NAMESPACE: (&str, &str) = ("  update {", "  namespace = \"shop\"\n  update {");
const CRASH: (&str, &str) = (r#"["workload"]"#, r#"["workload", "-fail-after", "1ms"]"#);
const GIVES_UP_SOON: (&str, &str) = (
    "{ min_healthy_time = \"200ms\" }",
    "{\n min_healthy_time = \"1s\"\n healthy_deadline = \"4s\"\n progress_deadline = \"5s\"\n }",
);

struct Case {
    edits: &'static [(&'static str, &'static str)],
    accepted: &'static [&'static str],
    is_strict: bool,
    /// The exit code of the commands that roll the job out, and of those that only start it. `None` if the case does not
    /// differ from another one there.
    codes: (i32, Option<i32>),
    /// A part of the output.
    shows: &'static str,
}

const GOOD: Case = Case {
    edits: &[],
    accepted: &[],
    is_strict: false,
    codes: (0, Some(0)),
    shows: "",
};

#[rustfmt::skip]
const CASES: [Case; 9] = [
    Case { edits: &[NAMESPACE], accepted: &["web:mock"], shows: "not needed here: `web:mock`", ..GOOD },
    Case { edits: &[NAMESPACE], is_strict: true, codes: (31, Some(31)), shows: "allows no assumption", ..GOOD },
    Case { edits: &[NO_DELAY], codes: (30, None), shows: "web:lost-requests", ..GOOD },
    Case { edits: &[NO_DELAY], accepted: &["web:lost-requests"], codes: (0, None), shows: "accepted: `web:lost-requests`", ..GOOD },
    Case { edits: &[NO_PROGRAM], codes: (31, Some(31)), shows: "web:stand-in", ..GOOD },
    Case { edits: &[NO_PROGRAM], accepted: &["web:stand-in"], shows: "accepted: `web:stand-in`", ..GOOD },
    Case { edits: &[CRASH, GIVES_UP_SOON], codes: (30, None), shows: "web:crash", ..GOOD },
    Case { edits: &[CRASH, GIVES_UP_SOON], accepted: &["web:crash"], codes: (0, None), shows: "accepted: `web:crash`", ..GOOD },
    Case { edits: &[CRASH, GIVES_UP_SOON], accepted: &["web:lost-requests", "web:stand-in"], codes: (30, Some(30)), shows: "exited with", ..GOOD },
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Command {
    Run,
    RunApp,
    JobTest,
    Matrix,
    Rehearsal,
    Up,
    JobRun,
    Deploy,
}

struct Trial<'t> {
    sandbox: Sandbox,
    case: &'t Case,
    /// The options that choose the agents.
    engine: &'t [String],
}

impl<'t> Trial<'t> {
    fn new(case: &'t Case, engine: &'t [String]) -> Self {
        let trial = Self {
            sandbox: Sandbox::new(),
            case,
            engine,
        };
        let mut job = WEB.to_owned();
        for (old, new) in case.edits {
            job = job.replace(old, new);
        }
        std::fs::write(trial.path("web.hcl"), job).unwrap();
        trial
    }

    fn path(&self, name: &str) -> PathBuf {
        self.sandbox.folder.path().join(name)
    }

    fn read(&self, report: &str) -> String {
        std::fs::read_to_string(self.path("target/rehearsals").join(report)).unwrap()
    }

    fn criteria(&self) -> Vec<String> {
        let entries = self
            .case
            .accepted
            .iter()
            .map(|entry| format!("--accept={entry}"));
        entries
            .chain(self.case.is_strict.then(|| "--strict".to_owned()))
            .collect()
    }

    fn cluster(&self) -> Vec<String> {
        [
            &["--servers=1", "--clients=1"].map(str::to_owned),
            self.engine,
        ]
        .concat()
    }

    async fn command(&self, words: &str, options: &[Vec<String>]) -> (i32, String) {
        let mut command = self.sandbox.rehearse(&Vec::from_iter(words.split(' ')));
        command.args(options.concat()).envs(needs::MUST_PASS);
        let (code, out, err) = self.sandbox.texts(command).await;
        (code, out + &err)
    }

    async fn library(&self, command: Command) -> (i32, String) {
        let mut job = Job::file(self.path("web.hcl"));
        for entry in self.case.accepted {
            job = job.accept(*entry);
        }
        if self.case.is_strict {
            job = job.strict();
        }

        let builder = self.sandbox.builder().servers(1).clients(1);
        let result = if command == Command::Deploy {
            let cluster = builder.start().await.unwrap();
            cluster.deploy(job).await.map(drop)
        } else {
            let rehearsal = Rehearsal::new("job-rollout").job(job).cluster(builder);
            rehearsal.run().await.map(drop)
        };
        match result {
            // It prints what it has accepted, and does not return it.
            Ok(()) => (0, self.case.shows.to_owned()),
            Err(error) if error.kind() == FailureKind::Failed => (30, error.to_string()),
            Err(error) if error.kind() == FailureKind::Inconclusive => (31, error.to_string()),
            Err(error) => panic!("{error}"),
        }
    }

    async fn run(&self, command: Command) -> (i32, String) {
        let options = [self.cluster(), self.criteria()];
        match command {
            Command::Run => {
                self.command("run job-rollout --job=web.hcl", &options)
                    .await
            }
            Command::RunApp => self.command("run app --job=web.hcl", &options).await,
            Command::JobTest => self.command("job test web.hcl", &options).await,
            Command::Rehearsal | Command::Deploy => self.library(command).await,
            Command::Matrix => {
                let accept = match self.case.accepted {
                    [] => String::new(),
                    entries => format!("accept = {entries:?}"),
                };
                let cells = format!(
                    "cells \"a\" {{\nengine = \"simulator\"\nscenarios = [\"job-rollout\"]\n{accept}\n}}"
                );
                std::fs::write(self.path("matrix.hcl"), cells).unwrap();
                self.command("matrix run -- --job=web.hcl", &[self.cluster()])
                    .await
            }
            Command::Up | Command::JobRun => {
                let result = if command == Command::Up {
                    self.command("up --job=web.hcl", &options).await
                } else {
                    assert_eq!(self.command("up", &[self.cluster()]).await.0, 0);
                    self.command("job run web.hcl", &[self.criteria()]).await
                };
                self.sandbox.run_ok(&["down"]).await;
                result
            }
        }
    }

    /// Checks that the files of a command say what its exit code does.
    fn assert_files(&self, code: i32, label: &str) {
        let (junit, page) = (self.read("junit.xml"), self.read("index.html"));
        let has = |element: &str| junit.contains(element);
        let of_junit = match (has("<failure"), has("<error")) {
            (true, _) => 30,
            (false, true) => 31,
            (false, false) => 0,
        };
        assert_eq!(of_junit, code, "{label}: {junit}");

        let (colour, words) = match code {
            0 => ("passed", ["passed", "accepted"]),
            30 => ("failed", ["failed"; 2]),
            _ => ("inconclusive", ["inconclusive", "not tested"]),
        };
        assert!(
            page.contains(&format!("class=\"hero {colour}\"")),
            "{label}: {page}"
        );
        let summary = self.read("summary.md");
        let is_in_row = |word: &&str| summary.contains(&format!(" {word} |"));
        assert!(words.iter().any(is_in_row), "{label}: {summary}");

        let runs: Vec<Value> = serde_json::from_str(&self.read("results.json")).unwrap();
        assert!(
            runs.iter().any(|run| run["verdict"] == colour),
            "{label}: {runs:?}"
        );
    }
}

async fn assert_case(command: Command, case: &Case, engine: &[String]) {
    let code = match command {
        // These have no such option.
        Command::JobRun | Command::Matrix if case.is_strict => return,
        Command::Up | Command::JobRun | Command::Deploy => case.codes.1,
        _ => Some(case.codes.0),
    };
    let Some(expected) = code else { return };
    let label = format!("{command:?} with {:?} and {:?}", case.edits, case.accepted);

    let trial = Trial::new(case, engine);
    let (code, text) = trial.run(command).await;
    assert_eq!(code, expected, "{label}: {text}");
    assert!(text.contains(case.shows), "{label}: {text}");
    if matches!(
        command,
        Command::Run | Command::RunApp | Command::JobTest | Command::Matrix
    ) {
        trial.assert_files(code, &label);
    }
    if command == Command::Run {
        let (compared, text) = trial
            .command("compare target/rehearsals target/rehearsals", &[])
            .await;
        assert_eq!(
            compared,
            if code == 30 { 40 } else { code },
            "{label}: {text}"
        );
    }
}

async fn each_kind_of_result_is_the_same_in_every_command_and_format() {
    use Command::{Deploy, JobRun, JobTest, Matrix, Rehearsal, Run, RunApp, Up};
    for command in [Run, RunApp, JobTest, Matrix, Rehearsal, Up, JobRun, Deploy] {
        join_all(CASES.iter().map(|case| assert_case(command, case, &[]))).await;
    }
}

async fn each_kind_of_result_is_the_same_on_nomad_itself() {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let engine = ["--engine=binary".to_owned(), binary];
    for case in &CASES {
        for command in [Command::JobTest, Command::JobRun] {
            assert_case(command, case, &engine).await;
        }
    }
}

/// Writes a scenario that only waits for so long, and one that no cluster of one client can run.
fn write_scenarios(sandbox: &Sandbox, lasting: &str) {
    let folder = sandbox.folder.path().join("scenarios");
    std::fs::create_dir(&folder).unwrap();
    for (name, clients) in [("small", 1), ("large", 2)] {
        let needs = format!("needs {{\nservers = 1\nclients = {clients}\n}}");
        let steps =
            format!("expect \"leader\" {{ within = \"60s\" }}\nhold {{ lasting = \"{lasting}\" }}");
        let text =
            format!("scenario \"{name}\" {{\ndescription = \"waits\"\n{needs}\n{steps}\n}}\n");
        std::fs::write(folder.join(format!("{name}.scenario.hcl")), text).unwrap();
    }
}

async fn a_skip_counts_if_the_scenario_was_named_and_that_is_not_accepted() {
    let trial = Trial::new(&GOOD, &[]);
    write_scenarios(&trial.sandbox, "1ms");
    let (code, text) = trial.command("run small large", &[trial.cluster()]).await;
    assert_eq!(code, 31, "{text}");
    assert!(text.contains("`--accept large:skipped`"), "{text}");
    assert!(
        trial
            .read("junit.xml")
            .contains(r#"errors="1" skipped="0""#)
    );

    // A typed entry does not replace those of the file.
    std::fs::write(trial.path("rehearse.hcl"), r#"accept = ["large:skipped"]"#).unwrap();
    let (code, text) = trial
        .command("run small large --accept=small:skipped", &[trial.cluster()])
        .await;
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("1 passed, 1 left out; accepted: `large:skipped`"),
        "{text}"
    );
    assert!(
        trial
            .read("junit.xml")
            .contains(r#"errors="0" skipped="1""#)
    );

    // Nor does the pass stay the last result after a command that cannot read the scenario.
    let compare = "compare target/rehearsals target/rehearsals";
    assert_eq!(trial.command(compare, &[]).await.0, 0);
    std::fs::write(trial.path("scenarios/small.scenario.hcl"), "scenario {").unwrap();
    assert_eq!(trial.command("run small", &[]).await.0, 2);
    assert_eq!(trial.command(compare, &[]).await.0, 31);
}

async fn a_command_locks_its_reports_and_is_an_error_in_junit_until_it_ends() {
    let trial = Trial::new(&GOOD, &[]);
    write_scenarios(&trial.sandbox, "10m");
    let mut first = trial
        .sandbox
        .rehearse(&["run", "small", "--quiet"])
        .spawn()
        .unwrap();
    let look = || async {
        if trial.path("target/rehearsals/index.html").exists() {
            PollOutcome::Done(())
        } else {
            PollOutcome::NotYet("there is no page".to_owned())
        }
    };
    eventually(SOON, TICK, "the first command begins", look)
        .await
        .unwrap();

    let (code, text) = trial.command("run small", &[]).await;
    assert_eq!(code, 2, "{text}");
    assert!(
        text.contains("another command is writing its reports"),
        "{text}"
    );

    first.kill().await.unwrap();
    let junit = trial.read("junit.xml");
    assert!(
        junit.contains(r#"tests="1" failures="0" errors="1""#),
        "{junit}"
    );
    trial.sandbox.run_ok(&["sweep"]).await;
}
