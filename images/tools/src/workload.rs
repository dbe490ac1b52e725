//! `workload`: the small web server of the sample jobs, for the simulator and real Nomad.
//!
//! Its reply identifies the instance (version, job, allocation, node), so that a probe sees how a
//! deployment or a failure affects the service. Before it ends, it completes running requests, like a
//! well-behaved service. It can also fail on request.

use std::io::Write as _;
use std::net::Ipv4Addr;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::IntoResponse;
use axum::routing::get;
use axum::{Json, Router};
use rehearse_hcl::duration;
use rehearse_jobspec::clock;
use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// The maximum time for `/wait`.
const LONGEST_WAIT: Duration = Duration::from_secs(60);

const USAGE: &str =
    "usage: workload [-version V] [-port N] [-start-delay 2s] [-fail-after 2s] [-exit CODE]

A web server on 0.0.0.0 (or $NOMAD_IP_http, if that is a loopback address), port -port or
$NOMAD_PORT_http:
  /             who answers, as JSON
  /health       200
  /wait/500ms   answers after that time
SIGTERM or SIGINT: finishes the requests that it has begun, and exits with 0.
  -version-file reads its version from this file, for each request
  -start-delay  waits before it listens
  -fail-after   exits by itself after that time, with -exit (1)
  -exit         without -fail-after: exits at once with that code, serving nothing";

/// The reply to `/`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Whoami {
    pub version: String,
    /// Job ID.
    pub job: String,
    /// Allocation ID.
    pub alloc: String,
    /// Index in the allocation's name.
    pub alloc_index: String,
    /// `$NODE`, which the sample jobs set to the node's name; otherwise the host's name.
    pub node: String,
    /// RFC 3339.
    pub time: String,
}

/// The arguments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Options {
    version: String,
    version_file: Option<String>,
    port: Option<u16>,
    start_delay: Duration,
    fail_after: Option<Duration>,
    exit: Option<u8>,
}

/// Runs the workload. `args` are the arguments after `workload`.
pub(crate) fn run(args: &[String]) -> ExitCode {
    run_task(parse(args), USAGE, serve)
}

/// Runs one of the programs for sample jobs, or says what is wrong with its arguments.
pub(crate) fn run_task<T>(
    options: Result<T, String>,
    usage: &str,
    serve: impl AsyncFnOnce(T) -> ExitCode,
) -> ExitCode {
    let options = match options {
        Ok(options) => options,
        Err(problem) => {
            say(&format!("error: {problem}\n{usage}"));
            return ExitCode::from(2);
        }
    };
    match crate::task::runtime() {
        Ok(runtime) => runtime.block_on(serve(options)),
        Err(error) => {
            say(&format!("error: no runtime: {error}"));
            ExitCode::FAILURE
        }
    }
}

/// Prints a line to the task's log. It is not an error if the log is closed.
pub(crate) fn say(line: &str) {
    let mut out = std::io::stdout().lock();
    let _unread = writeln!(out, "{line}");
}

fn parse(args: &[String]) -> Result<Options, String> {
    let mut options = Options {
        version: "0".to_owned(),
        ..Options::default()
    };
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        let flag = arg.trim_start_matches('-');
        let (flag, inline) = match flag.split_once('=') {
            Some((flag, value)) => (flag, Some(value.to_owned())),
            None => (flag, None),
        };
        let known = [
            "version",
            "version-file",
            "port",
            "start-delay",
            "fail-after",
            "exit",
        ]
        .contains(&flag);
        if !arg.starts_with('-') || !known {
            return Err(format!("unknown argument `{arg}`"));
        }
        let value = inline
            .or_else(|| args.next().cloned())
            .ok_or_else(|| format!("`-{flag}` needs a value"))?;
        let time = || duration::parse_unsigned(&value);
        match flag {
            "version" => options.version = value,
            "version-file" => options.version_file = Some(value),
            "port" => options.port = Some(number(flag, &value)?),
            "start-delay" => options.start_delay = time()?,
            "fail-after" => options.fail_after = Some(time()?),
            _ => options.exit = Some(number(flag, &value)?),
        }
    }
    if options.port.is_none() {
        let from_nomad = std::env::var("NOMAD_PORT_http").ok();
        options.port = from_nomad.map(|p| number("port", &p)).transpose()?;
    }
    Ok(options)
}

fn number<T: std::str::FromStr>(flag: &str, value: &str) -> Result<T, String> {
    value
        .parse()
        .map_err(|_| format!("`-{flag}`: `{value}` is not a number that fits"))
}

struct Served {
    whoami: Whoami,
    version_file: Option<String>,
    requests: AtomicU64,
}

pub(crate) fn whoami(version: &str) -> Whoami {
    let var = |name: &str| std::env::var(name).unwrap_or_default();
    let host = || {
        let name = nix::unistd::gethostname().ok();
        name.and_then(|n| n.into_string().ok()).unwrap_or_default()
    };
    Whoami {
        version: version.to_owned(),
        job: var("NOMAD_JOB_NAME"),
        alloc: var("NOMAD_ALLOC_ID"),
        alloc_index: var("NOMAD_ALLOC_INDEX"),
        node: std::env::var("NODE").unwrap_or_else(|_| host()),
        time: String::new(),
    }
}

async fn serve(options: Options) -> ExitCode {
    let whoami = whoami(&options.version);
    let name = format!(
        "workload version {} allocation {}",
        whoami.version, whoami.alloc
    );
    // Before the delay, so that signals end it during the delay, too.
    let (mut term, mut int) = match (
        signal(SignalKind::terminate()),
        signal(SignalKind::interrupt()),
    ) {
        (Ok(term), Ok(int)) => (term, int),
        (Err(error), _) | (_, Err(error)) => {
            say(&format!("error: cannot listen for signals: {error}"));
            return ExitCode::FAILURE;
        }
    };
    tokio::select! {
        () = clock::sleep(options.start_delay) => {}
        which = asked_to_end(&mut term, &mut int) => {
            say(&format!("{name} stopped by {which} before it listened"));
            return ExitCode::SUCCESS;
        }
    }
    if let (Some(code), None) = (options.exit, options.fail_after) {
        say(&format!("{name} exits with {code}, as told"));
        return ExitCode::from(code);
    }
    let Some(port) = options.port else {
        say(&format!(
            "error: no port: expected -port or NOMAD_PORT_http\n{USAGE}"
        ));
        return ExitCode::from(2);
    };
    let Some(listener) = listen(port).await else {
        return ExitCode::FAILURE;
    };
    say(&format!("{name} started, listening on port {port}"));
    let served = Arc::new(Served {
        whoami,
        version_file: options.version_file,
        requests: AtomicU64::new(0),
    });
    let (ended, mut reason) = tokio::sync::watch::channel("");
    let end = async move {
        let which = asked_to_end(&mut term, &mut int).await;
        ended.send_replace(which);
    };
    let server = axum::serve(listener, router(Arc::clone(&served))).with_graceful_shutdown(end);
    let fail = async {
        match options.fail_after {
            Some(after) => clock::sleep(after).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        result = server => {
            let requests = served.requests.load(Ordering::Relaxed);
            let which = *reason.borrow_and_update();
            say(&format!("{name} stopped by {which} after {requests} requests"));
            result.map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
        }
        () = fail => {
            let code = options.exit.unwrap_or(1);
            say(&format!("{name} fails with {code}, as told"));
            ExitCode::from(code)
        }
    }
}

/// Returns the address to listen on: all addresses in a separate network namespace. Agents without one
/// share the machine's network, where each of them has its own loopback address.
fn address() -> Ipv4Addr {
    let given = std::env::var("NOMAD_IP_http").ok();
    let given = given.and_then(|ip| ip.parse().ok());
    given
        .filter(Ipv4Addr::is_loopback)
        .unwrap_or(Ipv4Addr::UNSPECIFIED)
}

pub(crate) async fn listen(port: u16) -> Option<TcpListener> {
    match TcpListener::bind((address(), port)).await {
        Ok(listener) => Some(listener),
        Err(error) => {
            say(&format!("error: cannot listen on port {port}: {error}"));
            None
        }
    }
}

pub(crate) async fn asked_to_end(term: &mut Signal, int: &mut Signal) -> &'static str {
    tokio::select! {
        _ = term.recv() => "SIGTERM",
        _ = int.recv() => "SIGINT",
    }
}

fn router(served: Arc<Served>) -> Router {
    Router::new()
        .route("/", get(answer))
        .route("/health", get(async || StatusCode::OK))
        .route("/wait/{time}", get(wait))
        .with_state(served)
}

async fn answer(State(served): State<Arc<Served>>) -> Json<Whoami> {
    served.requests.fetch_add(1, Ordering::Relaxed);
    let of_file = served
        .version_file
        .as_ref()
        .and_then(|path| std::fs::read_to_string(path).ok());
    Json(Whoami {
        version: of_file.map_or_else(
            || served.whoami.version.clone(),
            |text| text.trim().to_owned(),
        ),
        time: clock::rfc3339(clock::now()),
        ..served.whoami.clone()
    })
}

async fn wait(state: State<Arc<Served>>, Path(time): Path<String>) -> axum::response::Response {
    match duration::parse_unsigned(&time) {
        Ok(time) if time <= LONGEST_WAIT => {
            clock::sleep(time).await;
            answer(state).await.into_response()
        }
        Ok(_) => (StatusCode::BAD_REQUEST, "at most 60s\n").into_response(),
        Err(problem) => (StatusCode::BAD_REQUEST, format!("{problem}\n")).into_response(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn options_can_have_one_or_two_dashes() {
        let expected = Options {
            version: "2".to_owned(),
            version_file: None,
            port: Some(80),
            start_delay: Duration::ZERO,
            fail_after: Some(Duration::from_secs(2)),
            exit: Some(3),
        };
        let text = "-version 2 -port 80 -fail-after 2s -exit 3";
        assert_eq!(parse(&args(text)), Ok(expected.clone()));
        let text = "--version=2 --port=80 --fail-after=2s --exit=3";
        assert_eq!(parse(&args(text)), Ok(expected));
    }

    #[test]
    fn errors_name_the_wrong_option() {
        for (text, named) in [
            ("-verzion 1", "`-verzion`"),
            ("-port", "`-port` needs a value"),
            ("-exit 300", "`300`"),
            ("-fail-after soon", "`soon` is not a duration"),
            ("stray", "`stray`"),
        ] {
            let problem = parse(&args(text)).expect_err(text);
            assert!(problem.contains(named), "{problem}");
        }
    }
}
