//! Replays whole command lines of the releases, and compares exit codes and JSON fields with theirs.
//!
//! A file in `sessions/` is run from top to bottom by `sh`, in a folder with `inputs/` and today's `jobs/`, `terraform/`
//! and `examples/`. The variables in [`Shell::command`] ask for JSON and for simulated agents as processes.
//!
//! ```text
//! $ touch a                      prepares the next lines
//! d1cb1e89$ rehearse status      a line, after the first release that offered it
//!   exit 0 80a7fefd c44f6623     its exit code, and the releases whose programs have ended with it
//!   .agents[] name:string        an object in the output of these programs, and its fields
//! ```
//!
//! With `REHEARSE_TEST_RELEASE=FOLDER/rehearse-COMMIT`, the tests run that program, and add its answers to the files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::{Value, json};

crate::tests! {
    lines_without_a_cluster_still_work: [Long],
    lines_on_a_cluster_still_work: [Agents],
    lines_of_job_test_still_work: [Agents],
    lines_with_nomad_itself_still_work: [Agents, Nomad],
    slow_lines_still_work: [Agents, Nightly],
    lines_with_docker_still_work: [Docker, Nightly],
    another_exit_code_and_a_lost_field_are_found: [],
}

const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");
/// The oldest comes first.
const RELEASES: [&str; 8] = [
    "d1cb1e89", "659847d4", "80a7fefd", "c44f6623", "de9ecd8c", "1cf4235a", "58854b1b", "80f090ea",
];

fn lines_without_a_cluster_still_work() {
    Shell::new("process").replay("files");
}

fn lines_on_a_cluster_still_work() {
    Shell::new("process").replay("cluster");
}

fn lines_of_job_test_still_work() {
    Shell::new("process").replay("job-test");
}

fn lines_with_nomad_itself_still_work() {
    let shell = Shell::new("process");
    let nomad = crate::needs::find::nomad().unwrap();
    std::os::unix::fs::symlink(nomad, shell.folder.path().join("nomad")).unwrap();
    shell.replay("nomad");
}

fn slow_lines_still_work() {
    Shell::new("process").replay("slow");
}

fn lines_with_docker_still_work() {
    Shell::new("docker").replay("docker");
}

fn another_exit_code_and_a_lost_field_are_found() {
    let lines = read("d1cb1e89$ rehearse\n  exit 0 d1cb1e89\n  .a[] b:number\n");
    for (exit, output, differences) in [
        (0, json!({ "a": [{ "b": 1, "new": 2 }] }), 0),
        (2, json!({ "a": [{ "b": 1 }] }), 1),
        (0, json!({ "a": [{ "b": "1" }] }), 1),
        (0, json!({ "a": [{ "c": 1 }] }), 1),
        (0, json!({ "a": [] }), 1),
    ] {
        let answer = Answer::new(Some(exit), output.to_string().as_bytes());
        assert_eq!(
            answer.lacks(&lines[0].expected).len(),
            differences,
            "{output}"
        );
    }
}

#[derive(Default)]
struct Answer {
    exit: Option<i32>,
    /// The fields of each object, as `name:type`.
    objects: BTreeMap<String, BTreeSet<String>>,
}

impl Answer {
    fn new(exit: Option<i32>, output: &[u8]) -> Self {
        let mut answer = Self {
            exit,
            ..Self::default()
        };
        let values = serde_json::Deserializer::from_slice(output).into_iter();
        for value in values.map_while(Result::ok) {
            answer.add_fields("", &value);
        }
        answer
    }

    fn add_fields(&mut self, path: &str, value: &Value) {
        for element in value.as_array().into_iter().flatten() {
            self.add_fields(&format!("{path}[]"), element);
            // Scripts look for a measurement by its name.
            if let Some(name) = element["name"]
                .as_str()
                .filter(|_| path.ends_with(".measures"))
            {
                self.add(path, name.to_owned());
            }
        }
        for (name, field) in value.as_object().into_iter().flatten() {
            let kind = match field {
                Value::Null => continue,
                Value::Bool(_) => "bool",
                Value::Number(_) => "number",
                Value::String(_) => "string",
                Value::Array(_) => "list",
                Value::Object(_) => "object",
            };
            let name = name.replace(' ', "%20");
            self.add(path, format!("{name}:{kind}"));
            self.add_fields(&format!("{path}.{name}"), field);
        }
    }

    fn add(&mut self, path: &str, field: String) {
        let path = format!(".{}", path.trim_start_matches('.'));
        self.objects.entry(path).or_default().insert(field);
    }

    fn lacks(&self, expected: &Self) -> Vec<String> {
        if self.exit != expected.exit {
            return vec![format!(
                "exit code {:?}, expected {:?}",
                self.exit, expected.exit
            )];
        }
        let mut lacking = Vec::new();
        for (path, fields) in &expected.objects {
            let present = self.objects.get(path).cloned().unwrap_or_default();
            lacking.extend(
                fields
                    .difference(&present)
                    .map(|field| format!("`{path}` lacks `{field}`")),
            );
        }
        lacking
    }
}

/// A line of a session, with the indented ones below it.
#[derive(Default)]
struct Line {
    text: String,
    expected: Answer,
    sources: BTreeSet<String>,
}

impl Line {
    /// Adds the answer of a release. Returns false if an earlier one had another exit code, which stays.
    fn record(&mut self, release: &str, answer: Answer) -> bool {
        self.expected.exit = self.expected.exit.or(answer.exit);
        if self.expected.exit != answer.exit {
            return false;
        }
        self.sources.insert(release.to_owned());
        for (path, fields) in answer.objects {
            self.expected
                .objects
                .entry(path)
                .or_default()
                .extend(fields);
        }
        true
    }
}

fn read(session: &str) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    for text in session.lines() {
        let (Some(indented), Some(line)) = (text.strip_prefix("  "), lines.last_mut()) else {
            lines.push(Line {
                text: text.to_owned(),
                ..Line::default()
            });
            continue;
        };
        let mut words = indented.split(' ').map(str::to_owned);
        let first = words.next().unwrap();
        if first == "exit" {
            line.expected.exit = Some(words.next().unwrap().parse().unwrap());
            line.sources = words.collect();
        } else {
            line.expected.objects.insert(first, words.collect());
        }
    }
    lines
}

fn written(lines: Vec<Line>) -> String {
    let mut text = String::new();
    for line in lines {
        writeln!(text, "{}", line.text).unwrap();
        if let Some(exit) = line.expected.exit {
            writeln!(
                text,
                "  exit {exit} {}",
                Vec::from_iter(line.sources).join(" ")
            )
            .unwrap();
        }
        for (path, fields) in line.expected.objects {
            writeln!(text, "  {path} {}", Vec::from_iter(fields).join(" ")).unwrap();
        }
    }
    text
}

fn position(release: &str) -> usize {
    let position = RELEASES.iter().position(|known| *known == release);
    position.unwrap_or_else(|| panic!("`{release}` is not in `RELEASES`"))
}

struct Shell {
    folder: tempfile::TempDir,
    target: &'static str,
    /// The release whose answers are being recorded.
    release: Option<String>,
}

impl Shell {
    fn new(target: &'static str) -> Self {
        let released = std::env::var("REHEARSE_TEST_RELEASE").ok();
        let program = released
            .as_deref()
            .unwrap_or(env!("CARGO_BIN_EXE_rehearse"));
        let shell = Self {
            folder: tempfile::tempdir().unwrap(),
            target,
            release: released
                .as_ref()
                .and_then(|path| path.rsplit('-').next())
                .map(str::to_owned),
        };
        let mut copy = shell.command(
            r#"test -x "$PROGRAM" && mkdir -p bin examples/cargo-test && ln -s "$PROGRAM" bin/rehearse &&
               cp -R "$HERE"/inputs/* "$TOP/jobs" . &&
               cp -R "$TOP/examples/cargo-test/infra" examples/cargo-test &&
               tar -C "$TOP" --exclude .terraform --exclude '*.tfvars' --exclude '*.tfstate*' -cf - terraform | tar -xf -"#,
        );
        copy.envs([
            ("PROGRAM", program),
            ("HERE", HERE),
            ("TOP", &format!("{HERE}/../../..")),
        ]);
        assert!(copy.status().unwrap().success());
        shell
    }

    fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    fn command(&self, line: &str) -> Command {
        let folder = self.folder.path().display();
        let mut command = Command::new("sh");
        command
            .args(["-c", line])
            .current_dir(self.folder.path())
            .stdin(Stdio::null())
            .env_clear()
            .envs(
                std::env::vars().filter(|(name, _)| name == "HOME" || name.starts_with("DOCKER_")),
            )
            .env(
                "PATH",
                format!("{folder}/bin:{}", std::env::var("PATH").unwrap()),
            )
            .env("XDG_STATE_HOME", self.state())
            .env("CHECKPOINT_DISABLE", "1")
            .env("REHEARSE_FORMAT", "json")
            .env("REHEARSE_ENGINE", "simulator")
            .env("REHEARSE_PULL", "never")
            .env("REHEARSE_TARGET", self.target)
            .env("REHEARSE_TEST_LOAD", "calm");
        if self.target == "process" {
            // `rehearse down` must not find the developer's own cluster.
            command.env("DOCKER_HOST", format!("unix://{folder}/none.sock"));
        }
        command
    }

    fn replay(&self, session: &str) {
        let file = Path::new(HERE).join(format!("sessions/{session}.txt"));
        let mut lines = read(&fs::read_to_string(&file).unwrap());
        assert!(!lines.is_empty());
        let problems: Vec<String> = lines.iter_mut().filter_map(|line| self.run(line)).collect();
        if self.release.is_some() {
            fs::write(file, written(lines)).unwrap();
        }
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    /// Returns how the answer differs from that of the releases.
    fn run(&self, line: &mut Line) -> Option<String> {
        if line.text.is_empty() || line.text.starts_with('#') {
            return None;
        }
        let (since, command) = line.text.split_once("$ ").expect("a command has a prompt");
        if since.is_empty() {
            assert!(
                self.command(command).status().unwrap().success(),
                "{command}"
            );
            return None;
        }
        if self
            .release
            .as_ref()
            .is_some_and(|release| position(release) < position(since))
        {
            return None;
        }
        let mut command = self.command(command);
        // Releases do not know the load `patient`.
        if line.expected.exit == Some(0) && self.release.is_none() {
            command.envs(crate::needs::MUST_PASS);
        }
        let output = command.output().unwrap();
        let answer = Answer::new(output.status.code(), &output.stdout);
        let lacking = answer.lacks(&line.expected);
        let is_right = match &self.release {
            Some(release) => line.record(release, answer),
            None => lacking.is_empty(),
        };
        let errors = String::from_utf8_lossy(&output.stderr);
        (!is_right).then(|| format!("{}\n{}\n{errors}", line.text, lacking.join("\n")))
    }
}

/// Removes the clusters that a failed session has left.
impl Drop for Shell {
    fn drop(&mut self) {
        let clusters = fs::read_dir(self.state().join("rehearse"));
        for cluster in clusters.into_iter().flatten().flatten() {
            if cluster.file_name() != ".locks" {
                let mut down = self.command(r#"rehearse down "$NAME""#);
                drop(down.env("NAME", cluster.file_name()).output());
            }
        }
    }
}
