//! `stand-in`: replaces a program that a client cannot run. It listens on the task's ports, answers all
//! requests, and ends as configured, so that the rest of the job can be tested.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::sync::Arc;

use axum::{Json, Router};
use nix::sys::signal::Signal;
use rehearse_jobspec::clock;
use tokio::net::UdpSocket;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::task;
use crate::upstreams::{self, Upstream};
use crate::workload::{Whoami, listen, run_task, say, whoami};

const USAGE: &str =
    "usage: stand-in [-version V] [-ports LABEL,LABEL] [-upstreams PORT=FILE,...] [-exits]
                [-end-on SIGNAL] [-mapped] [-- IGNORED...]

Listens on the ports of these labels, and answers every HTTP request with 200.
SIGTERM, SIGINT or SIGQUIT: finishes the requests that it has begun, and exits with 0.
  -upstreams  passes connections to a port of 127.0.0.1 on to the addresses in a file
  -exits    exits at once with 0, as a task does whose work is done
  -end-on   a further signal that ends it
  -mapped   it has a network of its own, so it listens on the ports that `to` names";

/// Signals that do not end a program.
const OTHER_SIGNALS: [Signal; 3] = [Signal::SIGHUP, Signal::SIGUSR1, Signal::SIGUSR2];
/// Signals that end a program.
const END_SIGNALS: [Signal; 3] = [Signal::SIGTERM, Signal::SIGINT, Signal::SIGQUIT];
/// The maximum size of a UDP packet.
const PACKET_MAX: usize = 65_535;

/// The arguments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Options {
    version: String,
    ports: Vec<String>,
    upstreams: Vec<Upstream>,
    exits: bool,
    is_mapped: bool,
    end_on: Option<Signal>,
}

/// Runs the program. `args` are the arguments after `stand-in`.
pub(crate) fn run(args: &[String]) -> ExitCode {
    run_task(parse(args), USAGE, async |options| serve(&options).await)
}

fn parse(args: &[String]) -> Result<Options, String> {
    let mut options = Options::default();
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        let mut value = || args.next().ok_or_else(|| format!("`{arg}` needs a value"));
        match arg.as_str() {
            // The words of the program that it replaces follow.
            "--" => break,
            "-mapped" => options.is_mapped = true,
            "-exits" => options.exits = true,
            "-version" => options.version.clone_from(value()?),
            "-ports" => options.ports = value()?.split(',').map(str::to_owned).collect(),
            "-upstreams" => options.upstreams = upstreams::parse(value()?)?,
            "-end-on" => {
                let name = value()?;
                let known = name.parse::<Signal>();
                options.end_on = Some(known.map_err(|_| format!("unknown signal `{name}`"))?);
            }
            other => return Err(format!("unknown argument `{other}`")),
        }
    }
    Ok(options)
}

/// Returns the number of each port. Unless it is mapped into the task's network, this is the client's port.
fn numbers(
    labels: &[String],
    is_mapped: bool,
    of: impl Fn(&str) -> Option<String>,
) -> Result<Vec<u16>, String> {
    let number = |label: &String| {
        let keep = |c: char| if c.is_ascii_alphanumeric() { c } else { '_' };
        let name: String = label.chars().map(keep).collect();
        let of_client = of(&format!("NOMAD_HOST_PORT_{name}")).filter(|_| !is_mapped);
        let found = of_client.or_else(|| of(&format!("NOMAD_PORT_{name}")));
        let number = found.and_then(|text| text.parse().ok());
        number.ok_or_else(|| format!("Nomad has not set the port `{label}`"))
    };
    let all: Result<BTreeSet<u16>, String> = labels.iter().map(number).collect();
    Ok(all?.into_iter().collect())
}

async fn serve(options: &Options) -> ExitCode {
    let name = format!("stand-in for `{}`", options.version);
    // Only print the names, because values may be secrets.
    let names: Vec<String> = std::env::vars_os()
        .map(|(name, _)| name.to_string_lossy().into_owned())
        .collect();
    say(&format!("{name}: its environment has {}", names.join(", ")));
    if options.exits {
        say(&format!("{name}: its work is done"));
        return ExitCode::SUCCESS;
    }
    let ports = match numbers(&options.ports, options.is_mapped, |name| {
        std::env::var(name).ok()
    }) {
        Ok(ports) => ports,
        Err(problem) => {
            say(&format!("error: {problem}"));
            return ExitCode::FAILURE;
        }
    };
    // Before the ports are open, so that a signal is always handled.
    let mut signals = match signals(options.end_on) {
        Ok(signals) => signals,
        Err(error) => {
            say(&format!("error: cannot listen for signals: {error}"));
            return ExitCode::FAILURE;
        }
    };
    let end = watch::Sender::new(false);
    let mut servers = JoinSet::new();
    for port in &ports {
        let Some(listener) = listen(*port).await else {
            return ExitCode::FAILURE;
        };
        let mut ended = end.subscribe();
        let end = async move {
            // If the sender was dropped, the program is ending anyway.
            let _gone = ended.wait_for(|ended| *ended).await;
        };
        let server = axum::serve(listener, router(whoami(&options.version)));
        servers.spawn(task::boxed(async move {
            server.with_graceful_shutdown(end).await
        }));
        task::spawn(echo(*port));
    }
    for upstream in &options.upstreams {
        task::spawn(upstreams::serve(upstream.clone()));
    }
    say(&format!("{name}: started, listening on {ports:?}"));
    while let Some((signal, ends)) = signals.recv().await {
        say(&format!("{name}: received {signal}"));
        if ends {
            break;
        }
    }
    end.send_replace(true);
    while servers.join_next().await.is_some() {}
    say(&format!("{name}: stopped"));
    ExitCode::SUCCESS
}

/// Returns a receiver for all signals, with the information whether they end the program.
fn signals(end_on: Option<Signal>) -> std::io::Result<mpsc::UnboundedReceiver<(Signal, bool)>> {
    let (sender, receiver) = mpsc::unbounded_channel();
    for kind in OTHER_SIGNALS.into_iter().chain(END_SIGNALS) {
        let ends = END_SIGNALS.contains(&kind) || end_on == Some(kind);
        let mut stream = signal(SignalKind::from_raw(kind as i32))?;
        let sender = sender.clone();
        task::spawn(async move {
            while stream.recv().await.is_some() && sender.send((kind, ends)).is_ok() {}
        });
    }
    Ok(receiver)
}

/// Sends each packet back. It is not an error if the task has already opened the UDP port.
async fn echo(port: u16) {
    let Ok(socket) = UdpSocket::bind(("0.0.0.0", port)).await else {
        return;
    };
    let mut packet = vec![0; PACKET_MAX];
    while let Ok((size, from)) = socket.recv_from(&mut packet).await {
        // The sender may have ended.
        let _gone = socket.send_to(&packet[..size], from).await;
    }
}

fn router(whoami: Whoami) -> Router {
    let whoami = Arc::new(whoami);
    Router::new().fallback(async move || {
        Json(Whoami {
            time: clock::rfc3339(clock::now()),
            ..Whoami::clone(&whoami)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn options_are_parsed_and_errors_name_the_option() {
        let expected = Options {
            version: "nginx:1".to_owned(),
            ports: vec!["http".to_owned(), "admin-ui".to_owned()],
            upstreams: Vec::new(),
            exits: false,
            is_mapped: true,
            end_on: Some(Signal::SIGUSR1),
        };
        let text = "-version nginx:1 -ports http,admin-ui -end-on SIGUSR1 -mapped -- nginx -exits";
        assert_eq!(parse(&args(text)), Ok(expected));
        for (text, named) in [
            ("-port 1", "`-port`"),
            ("-ports", "`-ports` needs a value"),
            ("-end-on SIGNOPE", "`SIGNOPE`"),
        ] {
            let problem = parse(&args(text)).expect_err(text);
            assert!(problem.contains(named), "{problem}");
        }
    }

    #[test]
    fn the_clients_port_is_used_unless_it_is_mapped_and_each_port_is_opened_once() {
        let labels = ["http", "admin-ui", "same"].map(str::to_owned);
        let given = |name: &str| {
            let value = match name {
                "NOMAD_HOST_PORT_http" | "NOMAD_PORT_same" => "20001",
                "NOMAD_PORT_http" => "80",
                "NOMAD_HOST_PORT_admin_ui" => "20002",
                _ => return None,
            };
            Some(value.to_owned())
        };
        assert_eq!(numbers(&labels, false, given), Ok(vec![20_001, 20_002]));
        assert_eq!(numbers(&labels[..1], true, given), Ok(vec![80]));
        let missing = numbers(&["none".to_owned()], false, given).expect_err("there is none");
        assert!(missing.contains("`none`"), "{missing}");
    }
}
