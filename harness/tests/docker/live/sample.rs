//! The sample jobs run a script on live clusters, and the built-in program on local ones. Reports can be compared only if
//! both behave alike.

use std::process::Stdio;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use super::machines::in_repository;
use crate::needs::find;

crate::tests! {
    the_script_answers_and_stops_like_the_program: [Machines, Variant],
    the_script_fails_on_request_like_the_program: [Machines, Variant],
}

/// Returns the program and the script.
fn both(arguments: &str) -> [Command; 2] {
    let mut program = Command::new(env!("CARGO_BIN_EXE_rehearse"));
    program.arg("workload");
    let mut script = Command::new(find::python_of_machines().unwrap());
    script
        .args(["-I", "-S"])
        .arg(in_repository("harness/live/src/attach/workload.py"));
    [program, script].map(|mut command| {
        command
            .args(arguments.split(' '))
            .envs([
                ("NOMAD_IP_http", "127.0.0.1"),
                ("NOMAD_JOB_NAME", "web"),
                ("NOMAD_ALLOC_ID", "a-1"),
                ("NODE", "n"),
            ])
            .stdout(Stdio::piped())
            .kill_on_drop(true);
        command
    })
}

async fn send(port: u16, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
    let request = format!("{request} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    stream
}

/// Returns the status line, and the JSON without the time.
async fn answer(mut stream: TcpStream) -> (String, Value) {
    let mut text = String::new();
    stream.read_to_string(&mut text).await.unwrap();
    let mut body: Value =
        serde_json::from_str(text.split_once("\r\n\r\n").unwrap().1).unwrap_or_default();
    body["time"] = body["time"].is_string().into();
    (text.lines().next().unwrap().to_owned(), body)
}

async fn the_script_answers_and_stops_like_the_program() {
    let mut seen = Vec::new();
    for mut command in both("-version 7") {
        let port = TcpListener::bind("127.0.0.1:0")
            .await
            .unwrap()
            .local_addr()
            .unwrap()
            .port();
        let mut server = command
            .env("NOMAD_PORT_http", port.to_string())
            .spawn()
            .unwrap();
        let mut log = BufReader::new(server.stdout.take().unwrap()).lines();
        assert!(
            log.next_line()
                .await
                .unwrap()
                .unwrap()
                .contains("listening")
        );
        let slow = send(port, "GET /wait/2s").await;
        let mut answers = Vec::new();
        for request in [
            "GET /",
            "GET /?a=1",
            "HEAD /",
            "POST /",
            "GET /health",
            "GET /none",
            "GET /wait/2m",
        ] {
            answers.push(answer(send(port, request).await).await);
        }
        kill(
            Pid::from_raw(server.id().unwrap().try_into().unwrap()),
            Signal::SIGTERM,
        )
        .unwrap();
        assert_eq!(
            answer(slow).await.1["version"],
            "7",
            "a request that has begun is finished"
        );
        assert!(server.wait().await.unwrap().success());
        seen.push(answers);
    }
    assert_eq!(seen[0], seen[1]);
}

async fn the_script_fails_on_request_like_the_program() {
    for (arguments, code, after_ms) in [
        ("-exit 3", 3, 0),
        ("-start-delay 500ms -exit=0", 0, 500),
        ("-port 0 -fail-after 500ms", 1, 500),
        ("-port 0 -fail-after 0.1s -exit 4", 4, 100),
        ("-port 0 -fail-after soon", 2, 0),
        ("-colour red", 2, 0),
    ] {
        let mut logs = Vec::new();
        for mut command in both(arguments) {
            let start = Instant::now();
            let output = command.output().await.unwrap();
            assert_eq!(output.status.code(), Some(code), "{command:?}");
            assert!(
                start.elapsed() >= Duration::from_millis(after_ms),
                "{command:?}"
            );
            logs.push(String::from_utf8(output.stdout).unwrap());
        }
        assert!(code == 2 || logs[0] == logs[1], "{logs:?}");
    }
}
