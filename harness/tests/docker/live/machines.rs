//! Starts the machines of `tests/machines/`, and runs commands as their operator.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::Sandbox;
use crate::needs::find;

/// Lets the operator's address reach the tasks of `terraform/`.
pub const TASK_PORTS: &str =
    r#"task_ports={ tasks = { from_port = 20000, to_port = 32000, cidrs = ["198.18.0.0/16"] } }"#;

/// A running cluster. It is removed when this is dropped, because the input of its process closes.
pub struct Machines {
    process: Child,
    pub sandbox: Sandbox,
    variables: Vec<(String, String)>,
}

pub fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

impl Machines {
    /// Applies `terraform/`: TLS, ACLs, Systems Manager, and public addresses that change. `exec` does not work in
    /// containers.
    pub async fn of_our_terraform() -> Self {
        Self::start(
            "terraform",
            &[
                "-var",
                TASK_PORTS,
                "-var",
                "raw_exec=true",
                "--new-addresses",
            ],
        )
        .await
    }

    /// Applies a configuration with none of these. Each test needs its own range of addresses.
    pub async fn private(cidr: &str) -> Self {
        Self::start(
            "harness/tests/machines/private-cluster",
            &["-var", &format!("cidr={cidr}")],
        )
        .await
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
            process,
            sandbox,
            variables: Vec::new(),
        };
        for line in machines.read("env").lines() {
            let (name, value) = line.split_once('=').unwrap();
            machines.variables.push((name.to_owned(), value.to_owned()));
        }
        machines
    }

    /// Removes the machines. The operator's folder stays.
    pub async fn remove(&mut self) {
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

    pub async fn expect_of(&self, command: Command, code: i32, texts: &[&str]) -> String {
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

    /// Runs these steps, and kills the run with SIGKILL after the last one.
    pub async fn kill_run_after(&self, steps: &str, options: &str) {
        let wait = "hold { lasting = \"10m\" }";
        self.write(
            "killed.scenario.hcl",
            &format!(
                "scenario \"killed\" {{\ndescription = \"it is killed\"\n{steps}\n{wait}\n}}\n"
            ),
        );
        let mut command = self.command(&format!(
            "rehearse run killed.scenario.hcl --verbose --yes {options}"
        ));
        let mut run = command.stderr(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(run.stderr.take().unwrap()).lines();
        let mut printed = String::new();
        while !printed.contains("wait 600 s") {
            let line = lines.next_line().await.unwrap();
            printed += &(line.unwrap_or_else(|| panic!("the run ended early:\n{printed}")) + "\n");
        }
        run.kill().await.unwrap();
    }

    /// Runs a script as root on each machine, not through `rehearse`. Returns what each has printed.
    pub async fn on_each(&self, script: &str) -> Vec<String> {
        let machines: Vec<Value> = serde_json::from_str(&self.read("machines.json")).unwrap();
        let mut outputs = Vec::new();
        for machine in machines {
            let mut docker = Command::new("docker");
            docker.args([
                "exec",
                machine["container"].as_str().unwrap(),
                "sh",
                "-c",
                script,
            ]);
            outputs.push(self.sandbox.texts(docker).await.1.trim().to_owned());
        }
        outputs
    }
}
