//! Runs every command in the README and in `docs/`, and compares its output with the one shown there. The commands
//! run on simulated agents, and also on real Nomad if `REHEARSE_NOMAD_BINARY` is set. Commands that do not run are
//! marked with a reason. `REHEARSE_DOCUMENTS_SHOW=1` prints the whole output, which helps when you write
//! documentation.

mod agents;
pub mod page;
mod shell;
pub mod shown;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use agents::Agents;
use page::Step;
use regex::Regex;
use shell::Shell;
use shown::Comparison;

use super::Sandbox;

crate::tests! {
    no_document_with_commands_is_forgotten: [],
    nomad_101_is_right: [Docker, Nomad, Nightly],
    scenarios_reports_and_the_rest_are_right: [Docker, Nightly],
    the_aws_pages_are_right: [Docker, Nightly],
    the_readme_is_right_on_nomad_itself: [Docker, Nomad, Images, Nightly],
    nomad_101_is_right_on_nomad_itself: [Docker, Nomad, Nightly],
    scenarios_and_reports_are_right_on_nomad_itself: [Docker, Nomad, Nightly],
    the_aws_pages_are_right_on_nomad_itself: [Docker, Nomad, Nightly],
    wrong_output_in_a_document_is_found: [],
    wrong_output_in_a_document_is_found_on_nomad_itself: [Docker, Nomad, Nightly],
}

/// Documents that share a terminal, and a cluster if they need one.
const SESSIONS: &[&[&str]] = &[
    &["README.md"],
    &[
        "docs/nomad-101/README.md",
        "docs/nomad-101/1-what-nomad-is.md",
        "docs/nomad-101/2-servers-and-clients.md",
        "docs/nomad-101/3-jobs.md",
        "docs/nomad-101/4-drivers.md",
        "docs/nomad-101/5-job-file.md",
        "docs/nomad-101/6-security.md",
        "docs/nomad-101/7-ways-to-deploy.md",
        "docs/nomad-101/8-to-aws.md",
    ],
    &[
        "docs/install.md",
        "docs/clusters.md",
        "docs/without-docker.md",
        "docs/jobs.md",
        "docs/your-jobs.md",
        "docs/pull-requests.md",
        "docs/job-test-reference.md",
        "docs/consul-vault.md",
        "docs/upgrades.md",
        "docs/capacity.md",
        "docs/writing-scenarios.md",
        "docs/running-scenarios.md",
        "docs/scheduler-soak.md",
        "docs/fleet.md",
        "docs/in-ci.md",
        "docs/reports.md",
        "docs/comparing.md",
        "docs/twin.md",
        "docs/conformance.md",
        "docs/s390x.md",
        "docs/platforms.md",
        "CONTRIBUTING.md",
        // Last, because it changes the environment for later commands.
        "docs/configuration.md",
    ],
    &[
        "docs/aws-check.md",
        "docs/aws-local.md",
        "docs/drift.md",
        "docs/aws-live.md",
    ],
];

/// Documents that are about simulated agents. Their commands do not run on real Nomad.
const OF_THE_SIMULATOR: &[&str] = &[
    "docs/conformance.md",
    "docs/s390x.md",
    "docs/configuration.md",
];

/// Names of clusters in the documentation. Here they get a prefix, so that the tests do not touch clusters of the
/// user.
const CLUSTERS: &[&str] = &["default", "demo", "aws"];

/// Replaces `cargo run`, which would build everything a second time.
const CARGO: &str =
    "#!/bin/sh\n[ \"$1 $2\" = 'run --' ] || exit 127\nshift 2\nexec rehearse \"$@\"\n";

fn source() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Reads the commands of a document.
fn steps(document: &str) -> Result<Vec<Step>, String> {
    let text = std::fs::read_to_string(source().join(document)).expect("the document exists");
    page::read(&text).map_err(|problems| {
        let lines = problems.lines().map(|line| format!("{document}:{line}\n"));
        lines.collect()
    })
}

fn all_documents() -> Vec<String> {
    let top = source();
    let mut found = vec!["README.md".to_owned(), "CONTRIBUTING.md".to_owned()];
    let mut folders = vec![top.join("docs")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ext| ext == "md") {
                let name = path.strip_prefix(&top).expect("below the top");
                found.push(name.display().to_string());
            }
        }
    }
    found
}

fn no_document_with_commands_is_forgotten() {
    let mut problems = String::new();
    for document in all_documents() {
        match steps(&document) {
            Err(text) => problems.push_str(&text),
            Ok(steps) => {
                let typed = SESSIONS.concat().contains(&document.as_str());
                if !steps.is_empty() && !typed {
                    let _ = writeln!(problems, "{document} is missing in SESSIONS");
                }
            }
        }
    }
    assert!(problems.is_empty(), "{problems}");
}

/// The results of a session.
#[derive(Debug, Default)]
struct Results {
    run: usize,
    compared: usize,
    not_run: BTreeMap<String, usize>,
    wrong: Vec<String>,
}

/// A terminal in which the commands of a session run.
struct Terminal {
    agents: Agents,
    shell: Shell,
    prefix: String,
    names: Regex,
}

impl Terminal {
    fn new(top: &Path, prefix: &str, agents: Agents) -> Self {
        let programs = top.join("programs");
        std::fs::create_dir_all(&programs).expect("a folder");
        let script = |name: &str, text: &str| {
            let path = programs.join(name);
            std::fs::write(&path, text).expect("a file");
            let mode = std::fs::Permissions::from_mode(0o755);
            std::fs::set_permissions(path, mode).expect("a file of ours");
        };
        script("cargo", CARGO);
        script("prepare", include_str!("prepare.sh"));
        script("xdg-open", "#!/bin/sh\nexit 0\n");
        let program = env!("CARGO_BIN_EXE_rehearse");
        std::os::unix::fs::symlink(program, programs.join("rehearse")).expect("a link");
        let nomad = agents.command();
        if let Some(nomad) = &nomad {
            std::os::unix::fs::symlink(nomad, programs.join("nomad")).expect("a link");
        }
        let path = std::env::var("PATH").unwrap_or_default();
        let path = format!("{}:{path}", programs.display());
        let state = top.join("state").display().to_string();
        let mut environment = vec![
            ("PATH", path),
            ("XDG_STATE_HOME", state),
            // Tests must not pull images.
            ("REHEARSE_PULL", "never".to_owned()),
            ("REHEARSE_TEST_LOAD", "calm".to_owned()),
            ("REHEARSE_AGENT", program.to_owned()),
            ("REHEARSE_CLUSTER", format!("{prefix}-default")),
        ];
        environment.extend(agents.environment());
        let names = CLUSTERS.join("|");
        let names =
            format!(r"(^|[ (])(rehearse up|down|status|heal|compare|--cluster) ({names})\b");
        Self {
            agents,
            shell: Shell::open(top, &source(), environment),
            prefix: prefix.to_owned(),
            names: Regex::new(&names).expect("a constant"),
        }
    }

    /// Returns what is wrong with the result of a command.
    fn check(&self, step: &Step, code: i32, text: &str, results: &mut Results) -> Option<String> {
        if code != step.code {
            return Some(format!("exit code {code}, expected {}", step.code));
        }
        if self.agents.are_nomad() && text.contains("SIMULATED") {
            return Some("prints SIMULATED, but the agents are real Nomad".to_owned());
        }
        let shown = step.shown.as_ref()?;
        results.compared += 1;
        Comparison::of(step, &self.agents)
            .compare(shown, &self.agents.without_notes(text))
            .err()
    }

    /// Runs the commands, and records their results.
    async fn run_all(&self, document: &str, steps: &[Step], results: &mut Results) {
        for step in steps {
            let reason = self.agents.cannot_run(step);
            if let Some(reason) = step.not_run.clone().or(reason) {
                *results.not_run.entry(reason).or_default() += 1;
                continue;
            }
            let by = format!("$1$2 {}-$3", self.prefix);
            let command = self.names.replace_all(&step.command, by);
            let begin = std::time::Instant::now();
            let (code, text) = self.shell.run(&command, step.interrupted).await;
            let text = text.replace(&format!("{}-", self.prefix), "");
            results.run += 1;
            eprintln!(
                "{document}:{}: {:.1?}: {command}",
                step.line,
                begin.elapsed()
            );
            if std::env::var_os("REHEARSE_DOCUMENTS_SHOW").is_some() {
                eprintln!("{text}");
            }
            let problem = self.check(step, code, &text, results);
            if let Some(problem) = problem {
                let place = format!("{document}:{}", step.line);
                let text = text.lines().map(|line| format!("    {line}\n"));
                let text: String = text.collect();
                results
                    .wrong
                    .push(format!("{place}: {command}\n  {problem}\n{text}"));
            }
        }
    }
}

/// Runs one session, and checks that it leaves nothing behind.
async fn session(number: usize, agents: Agents) {
    let sandbox = Sandbox::new().await;
    let prefix = format!("docs{}", std::process::id());
    let terminal = Terminal::new(sandbox.folder.path(), &prefix, agents);
    let mut results = Results::default();
    for document in SESSIONS[number] {
        let steps = steps(document).unwrap_or_else(|problems| panic!("{problems}"));
        if terminal.agents.are_nomad() && OF_THE_SIMULATOR.contains(document) {
            let reason = "of the simulated agent".to_owned();
            *results.not_run.entry(reason).or_default() += steps.len();
            continue;
        }
        terminal.run_all(document, &steps, &mut results).await;
    }
    for name in CLUSTERS {
        let cluster = format!("{prefix}-{name}");
        let left = sandbox.left_of(&cluster).await;
        if !left.is_empty() {
            terminal
                .shell
                .run(&format!("rehearse down {cluster}"), false)
                .await;
            results.wrong.push(format!("`{name}` is left: {left:?}"));
        }
    }
    eprintln!(
        "{}: {} commands typed, of {} the output compared; not run: {:?}",
        terminal.agents, results.run, results.compared, results.not_run
    );
    assert!(results.run > 0);
    assert!(results.wrong.is_empty(), "\n{}", results.wrong.join("\n"));
}

async fn nomad_101_is_right() {
    session(1, Agents::Simulated { time_scale: 4 }).await;
}

async fn scenarios_reports_and_the_rest_are_right() {
    session(2, Agents::Simulated { time_scale: 1 }).await;
}

async fn the_aws_pages_are_right() {
    session(3, Agents::Simulated { time_scale: 1 }).await;
}

async fn the_readme_is_right_on_nomad_itself() {
    session(0, Agents::nomad()).await;
}

async fn nomad_101_is_right_on_nomad_itself() {
    session(1, Agents::nomad()).await;
}

async fn scenarios_and_reports_are_right_on_nomad_itself() {
    session(2, Agents::nomad()).await;
}

async fn the_aws_pages_are_right_on_nomad_itself() {
    session(3, Agents::nomad()).await;
}

/// Planted errors: a line that is not printed, and a wrong exit code. Also checks that commands see the environment
/// and folder of those before them.
async fn wrong_output_in_a_document_is_found() {
    let folder = tempfile::tempdir().expect("a folder");
    let terminal = Terminal::new(folder.path(), "docs", Agents::Simulated { time_scale: 1 });
    let lies = "```console\n$ export A=1 && cd jobs\n$ echo $A; basename \"$PWD\"\n1\njobs\n$ echo 2\n3\n```\n\
                <!-- not run: long -->\n```sh\nfalse\n```\n```sh\nfalse\n```\n\
                <!-- run: ends with 1 -->\n```sh\nfalse\n```\n<!-- run: interrupted: echo -->\n```sh\necho on; exec sleep 100\n```\n";
    let mut results = Results::default();
    let steps = page::read(lies).unwrap();
    let began = std::time::Instant::now();
    terminal.run_all("lies", &steps, &mut results).await;
    assert!(began.elapsed().as_secs() < 100, "it was not interrupted");
    assert_eq!((results.run, results.compared), (6, 2), "{results:?}");
    assert_eq!(results.not_run["long"], 1);
    assert_eq!(results.wrong.len(), 2, "{:?}", results.wrong);
    assert!(results.wrong[0].contains("lies:6: echo 2\n  in the document, but not printed: `3`"));
    assert!(results.wrong[1].contains("exit code 1, expected 0"));
}

/// Planted errors on real Nomad: another engine, a simulated agent, a line that is not printed, and a wrong exit
/// code.
async fn wrong_output_in_a_document_is_found_on_nomad_itself() {
    let (sandbox, agents) = (Sandbox::new().await, Agents::nomad());
    let prefix = format!("docs{}", std::process::id());
    let terminal = Terminal::new(sandbox.folder.path(), &prefix, agents);
    let lies = "```console\n$ rehearse up --servers 1 --clients 1\n\
                engine: Nomad 1.11.3 (binary) for amd64: requested\n…\n\
                $ rehearse status\ncluster `default`: Nomad 0.0.1 (release)\n…\n\
                $ rehearse status\n…\nleader server-2.global; 1 voter;…\n…\n$ echo SIMULATED\n```\n\
                <!-- run: ends with 3 -->\n```sh\nrehearse down\n```\n<!-- run: from 99.0 -->\n```sh\nfalse\n```\n";
    let mut results = Results::default();
    let steps = page::read(lies).unwrap();
    terminal.run_all("lies", &steps, &mut results).await;
    assert_eq!((results.run, results.compared), (5, 3), "{results:?}");
    assert_eq!(results.not_run["Nomad 99.0 or later"], 1);
    let wrong = [
        "lies:5: rehearse status\n  in the document, but not printed: `cluster `default`: Nomad 0.0.1 (release)`",
        "lies:8: rehearse status\n  in the document, but not printed: `leader server-2.global; 1 voter;…`",
        "lies:12: echo SIMULATED\n  prints SIMULATED, but the agents are real Nomad",
        "lies:16: rehearse down\n  exit code 0, expected 3",
    ];
    assert_eq!(results.wrong.len(), wrong.len(), "{:#?}", results.wrong);
    for (seen, wrong) in results.wrong.iter().zip(wrong) {
        assert!(seen.starts_with(wrong), "{seen}");
    }
    sandbox
        .assert_nothing_left(&format!("{prefix}-default"))
        .await;
}
