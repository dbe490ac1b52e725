//! Starts the machines of `tests/machines/`, and runs commands as their operator.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};
use tokio::sync::Mutex;

use crate::Sandbox;
use crate::needs::find;

/// Lets the operator's address reach the tasks of `terraform/`.
pub const TASK_PORTS: &str =
    r#"task_ports={ tasks = { from_port = 20000, to_port = 32000, cidrs = ["198.18.0.0/16"] } }"#;

/// A running cluster. It is removed when this is dropped, because the input of its process closes.
pub struct Machines {
    process: Child,
    /// Its input and output, until it is removed.
    control: Option<Mutex<(ChildStdin, Lines<BufReader<ChildStdout>>)>>,
    pub sandbox: Sandbox,
    variables: Vec<(String, String)>,
}

pub fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

impl Machines {
    /// Applies `terraform/`: TLS, ACLs, Systems Manager, and public addresses that change. `exec` does not work on
    /// these machines.
    pub async fn of_our_terraform() -> Self {
        let machines = Self::start(
            "terraform",
            &[
                "-var",
                TASK_PORTS,
                "-var",
                "raw_exec=true",
                "--new-addresses",
            ],
        )
        .await;
        machines.mark("global").await;
        machines
    }

    /// Applies a configuration with none of these.
    pub async fn private(options: &[&str]) -> Self {
        let machines = Self::unmarked(options).await;
        machines.mark("europe").await;
        machines
    }

    /// Like [`Self::private`], but its owner has not allowed faults.
    pub async fn unmarked(options: &[&str]) -> Self {
        Self::start("harness/tests/machines/private-cluster", options).await
    }

    async fn start(configuration: &str, options: &[&str]) -> Self {
        let sandbox = Sandbox::new().await;
        let mut process = Command::new(find::python_of_machines().unwrap())
            .arg(in_repository("harness/tests/machines/machines.py"))
            .arg(in_repository(configuration))
            .arg(sandbox.folder.path())
            .args(["--rehearse", env!("CARGO_BIN_EXE_rehearse")])
            .args(options)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        assert_eq!(lines.next_line().await.unwrap().as_deref(), Some("ready"));
        let mut machines = Self {
            control: Some(Mutex::new((process.stdin.take().unwrap(), lines))),
            process,
            sandbox,
            variables: Vec::new(),
        };
        for line in machines.read("env").lines() {
            let (name, value) = line.split_once('=').unwrap();
            machines.variables.push((name.to_owned(), value.to_owned()));
        }
        machines.start_team().await;
        machines
    }

    pub async fn mark(&self, region: &str) {
        let name = format!("rehearse-faults-{region}");
        let members = self.get("agent/members").await;
        let servers = members["Members"].as_array().unwrap().iter();
        let ids = Vec::from_iter(servers.map(|server| server["Tags"]["id"].as_str().unwrap()));
        let mark = json!({ "Name": name, "Description": ids.join(" ") });
        self.put("namespace", mark).await;
    }

    /// Removes the machines. The operator's folder stays.
    pub async fn remove(&mut self) {
        self.control = None;
        assert!(self.process.wait().await.unwrap().success());
    }

    pub fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.sandbox.folder.path().join(file)).unwrap()
    }

    pub fn write(&self, file: &str, text: &str) {
        std::fs::write(self.sandbox.folder.path().join(file), text).unwrap();
    }

    /// Returns a command line of `rehearse` or `nomad`. It gets no variable that could lead it to a real account.
    pub fn command(&self, line: &str) -> Command {
        let words = shlex::split(line).unwrap();
        let mut command = match words[0].as_str() {
            "nomad" => Command::new(find::nomad().unwrap()),
            _ => self.sandbox.rehearse(),
        };
        if self.control.is_some() {
            command = in_their_network(command.as_std());
        }
        for (name, _) in std::env::vars()
            .filter(|(name, _)| name.starts_with("AWS_") || name.starts_with("NOMAD_"))
        {
            command.env_remove(name);
        }
        command
            .args(&words[1..])
            .envs(self.variables.clone())
            .env("REHEARSE_SSH_CONFIG", "ssh_config")
            .env("CHECKPOINT_DISABLE", "1")
            .current_dir(self.sandbox.folder.path());
        command
    }

    /// Runs a command line, which must end with this code and print these texts. Returns its standard output.
    pub async fn expect(&self, line: &str, code: i32, texts: &[&str]) -> String {
        self.expect_of(self.command(line), code, texts).await
    }

    pub async fn expect_of(&self, mut command: Command, code: i32, texts: &[&str]) -> String {
        if code == 0 {
            command.envs(crate::needs::MUST_PASS);
        }
        let line = format!("{:?}", command.as_std().get_args());
        let (ended, out, err) = self.sandbox.texts(command).await;
        assert_eq!(ended, code, "{line}\n{out}\n{err}");
        for text in texts {
            assert!(
                out.contains(text) || err.contains(text),
                "{line} did not print {text:?}\n{out}\n{err}"
            );
        }
        out
    }

    pub async fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.expect(line, 0, &[]).await).unwrap()
    }

    /// Returns a command line for another computer, which has nothing in its state folder.
    pub fn colleague(&self, line: &str) -> Command {
        let mut command = self.command(line);
        let folder = tempfile::tempdir_in(self.sandbox.folder.path()).unwrap();
        command.env("XDG_STATE_HOME", folder.keep());
        command
    }

    /// Returns a command line of `rehearse` that runs outside their network, where it reaches local clusters.
    pub fn local_command(&self, line: &str) -> Command {
        let mut command = self.sandbox.rehearse();
        command
            .args(&shlex::split(line).unwrap()[1..])
            .current_dir(self.sandbox.folder.path());
        command
    }

    /// Makes the dry run of a command line, and returns the line with `--yes`.
    pub async fn after_dry_run(&self, line: &str) -> String {
        self.expect(line, 0, &[]).await;
        format!("{line} --yes")
    }

    /// Writes a scenario with these steps, makes its dry run, and returns the command line that runs it.
    pub async fn scenario(&self, steps: &str, options: &str) -> String {
        let text = format!("scenario \"own\" {{\ndescription = \"a test\"\n{steps}\n}}\n");
        self.write("own.scenario.hcl", &text);
        let line = format!("rehearse run own.scenario.hcl --verbose {options}");
        self.after_dry_run(&line).await
    }

    /// Runs these steps, and returns when the run waits after the last one.
    pub async fn run_until_after(&self, steps: &str, options: &str) -> Waiting<'_> {
        let signal = format!("go-{}", rand::random::<u32>());
        let wait = format!(
            "call {{\nat = \"server-1\"\npath = \"/v1/namespace/{signal}\"\nwithin = \"10m\"\n}}"
        );
        let line = self.scenario(&format!("{steps}\n{wait}"), options).await;
        let mut command = self.command(&line);
        let mut run = command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(run.stderr.take().unwrap()).lines();
        let mut printed = String::new();
        while !printed.contains(&signal) {
            let line = lines.next_line().await.unwrap();
            printed += &(line.unwrap_or_else(|| panic!("the run ended early:\n{printed}")) + "\n");
        }
        Waiting {
            machines: self,
            run,
            lines,
            signal,
        }
    }

    pub fn lose_state_folder(&self) {
        std::fs::remove_dir_all(self.sandbox.folder.path().join("rehearse")).unwrap();
    }

    /// See `tests/machines/README.md`.
    pub async fn request(&self, request: Value) -> Value {
        let (input, output) = &mut *self.control.as_ref().unwrap().lock().await;
        input
            .write_all(format!("{request}\n").as_bytes())
            .await
            .unwrap();
        serde_json::from_str(&output.next_line().await.unwrap().unwrap()).unwrap()
    }

    /// Runs a script as root, not through `rehearse`. The servers are the machines 0 to 2. Returns what each has printed.
    pub async fn on(&self, machines: std::ops::Range<usize>, script: &str) -> Vec<String> {
        let outputs = self
            .request(json!({ "on": Vec::from_iter(machines), "script": script }))
            .await;
        serde_json::from_value(outputs).unwrap()
    }

    /// Reads from Nomad's API. If that fails, the answer has the key `error`.
    pub async fn get(&self, path: &str) -> Value {
        self.request(json!({ "nomad": path })).await
    }

    pub async fn put(&self, path: &str, body: Value) {
        let answer = self.request(json!({ "nomad": path, "body": body })).await;
        assert!(answer["error"].is_null(), "{path}: {answer}");
    }

    /// See `tests/machines/trouble.py`.
    pub async fn set_trouble(&self, name: &str, value: impl Into<Value>) {
        self.request(json!({ "trouble": name, "value": value.into() }))
            .await;
    }
}

fn in_their_network(inner: &std::process::Command) -> Command {
    let mut command = Command::new("nsenter");
    command
        .args(["--net=network", "--"])
        .arg(inner.get_program())
        .kill_on_drop(true);
    for (name, value) in inner.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command
}

/// A run that waits for the test.
pub struct Waiting<'m> {
    machines: &'m Machines,
    run: Child,
    lines: Lines<BufReader<ChildStderr>>,
    /// The namespace for which it waits.
    signal: String,
}

impl Waiting<'_> {
    /// Sends SIGKILL.
    pub async fn kill(mut self) {
        self.run.kill().await.unwrap();
    }

    /// Lets it go on. It must end with this code and print this text.
    pub async fn finish(self, code: i32, text: &str) {
        self.machines
            .put("namespace", json!({ "Name": self.signal }))
            .await;
        self.ends_by_itself(code, text).await;
    }

    pub async fn ends_by_itself(mut self, code: i32, text: &str) {
        let mut printed = String::new();
        while let Some(line) = self.lines.next_line().await.unwrap() {
            printed += &(line + "\n");
        }
        let output = self.run.wait_with_output().await.unwrap();
        printed += &String::from_utf8_lossy(&output.stdout);
        assert!(
            output.status.code() == Some(code) && printed.contains(text),
            "expected {code} and {text:?}: {}\n{printed}",
            output.status
        );
    }
}
