//! Health checks of the services that an allocation registers with Nomad: whether the port is open, and
//! whether it answers. Together with the tasks, they determine whether the allocation is healthy.
//!
//! As in Nomad, the first check runs after half an interval, only the last result counts, and all
//! results are removed when the allocation is going to end. The timeout of a check is not scaled like
//! Nomad's timers, because the checked programs do not run faster.
//!
//! Not supported: `check_restart`, HTTPS.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderName, HeaderValue, Method, Request, StatusCode, header};
use http_body_util::BodyExt as _;
use hyper::client::conn::http1;
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Allocation, SECOND, Service, ServiceCheck};
use rehearse_tools::{stream, task};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::runner::View;
use crate::rpc::in_gos_words;

/// The maximum size in bytes of a stored HTTP answer. It is only stored if its status is not 200.
const MAX_OUTPUT: usize = 3 << 10;

/// The last result of a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CheckResult {
    #[serde(rename = "ID")]
    pub id: String,
    /// `healthiness`, or `readiness` if deployments do not wait for it.
    pub mode: &'static str,
    /// `success`, `failure`, or `pending`.
    pub status: &'static str,
    #[serde(skip_serializing_if = "is_zero")]
    pub status_code: u16,
    pub output: String,
    /// Seconds since the epoch.
    pub timestamp: i64,
    pub group: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub task: String,
    pub service: String,
    pub check: String,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde's signature")]
fn is_zero(code: &u16) -> bool {
    *code == 0
}

/// A check, with the address of its service.
#[derive(Clone, Debug)]
struct CheckRunner {
    check: ServiceCheck,
    /// Address and port, or why they are unknown.
    address: Result<(String, u16), String>,
    /// The result before the first check.
    pending: CheckResult,
}

/// The checks of one allocation.
pub(super) struct Checks {
    view: watch::Sender<View>,
    running: BTreeMap<String, JoinHandle<()>>,
    /// Since when all of them allow the allocation to be healthy.
    since: Option<Nanos>,
}

impl Drop for Checks {
    fn drop(&mut self) {
        self.running.values().for_each(JoinHandle::abort);
    }
}

impl Checks {
    /// Creates an empty list. The results are written to `view`.
    pub(super) fn new(view: watch::Sender<View>) -> Self {
        Self {
            view,
            running: BTreeMap::new(),
            since: None,
        }
    }

    /// Starts new checks, and stops those that the job no longer contains.
    pub(super) fn update(&mut self, alloc: &Allocation, node_ip: &str) {
        let wanted = check_runners(alloc, node_ip);
        let gone: Vec<String> = self
            .running
            .keys()
            .filter(|id| !wanted.contains_key(*id))
            .cloned()
            .collect();
        for id in gone {
            self.stop_one(&id);
        }
        for (id, runner) in wanted {
            if self.running.contains_key(&id) {
                continue;
            }
            let pending = runner.pending.clone();
            self.view
                .send_modify(|view| drop(view.checks.insert(id.clone(), pending)));
            let running = task::spawn(runner.run_repeatedly(self.view.clone()));
            self.running.insert(id, running);
        }
    }

    /// Stops all checks and removes their results.
    pub(super) fn stop(&mut self) {
        let all: Vec<String> = self.running.keys().cloned().collect();
        for id in all {
            self.stop_one(&id);
        }
        self.since = None;
    }

    fn stop_one(&mut self, id: &str) {
        if let Some(running) = self.running.remove(id) {
            running.abort();
        }
        self.view.send_modify(|view| drop(view.checks.remove(id)));
    }

    /// Returns since when the results allow the allocation to be healthy; `None` if they do not.
    pub(super) fn passing_since(&mut self, now: Nanos) -> Option<Nanos> {
        let view = self.view.borrow();
        let passes = |result: &CheckResult| match result.status {
            "success" => true,
            "failure" => result.mode == "readiness",
            _ => false,
        };
        self.since = if view.checks.values().all(passes) {
            self.since.or(Some(now))
        } else {
            None
        };
        self.since
    }
}

/// Returns all checks of an allocation's services, by their IDs.
fn check_runners(alloc: &Allocation, node_ip: &str) -> BTreeMap<String, CheckRunner> {
    let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    let Some(group) = groups.into_iter().find(|g| g.name == alloc.task_group) else {
        return BTreeMap::new();
    };
    let task_services = group.tasks.iter().flat_map(|task| &task.services);
    let services = group.services.iter().chain(task_services).flatten();
    let mut found = BTreeMap::new();
    for service in services.filter(|service| service.provider == "nomad") {
        for check in service.checks.iter().flatten() {
            let runner = CheckRunner::new(alloc, node_ip, service, check);
            found.insert(runner.pending.id.clone(), runner);
        }
    }
    found
}

impl CheckRunner {
    fn new(alloc: &Allocation, node_ip: &str, service: &Service, check: &ServiceCheck) -> Self {
        let label = match check.port_label.as_str() {
            "" => &service.port_label,
            own => own,
        };
        let port = alloc.ports.iter().find(|port| port.label == *label);
        let address = match (port, label.parse()) {
            (Some(port), _) => Ok((port.host_ip.clone(), port.value)),
            (None, Ok(number)) => Ok((node_ip.to_owned(), number)),
            (None, Err(_)) => Err(format!("invalid port {label:?}: port label not found")),
        };
        let pending = CheckResult {
            id: check_id(alloc, service, check),
            mode: if check.is_readiness() {
                "readiness"
            } else {
                "healthiness"
            },
            status: "pending",
            output: "nomad: waiting to run".to_owned(),
            timestamp: clock::now() / SECOND,
            group: alloc.name.clone(),
            task: check.task_name.clone(),
            service: service.name.clone(),
            check: check.name.clone(),
            ..CheckResult::default()
        };
        Self {
            check: check.clone(),
            address,
            pending,
        }
    }

    async fn run_repeatedly(self, view: watch::Sender<View>) {
        let interval = clock::scaled_nanos(self.check.interval);
        let mut pause = interval / 2;
        loop {
            clock::sleep(pause).await;
            let result = self.run_once().await;
            view.send_modify(|view| drop(view.checks.insert(result.id.clone(), result)));
            pause = interval;
        }
    }

    async fn run_once(&self) -> CheckResult {
        let nanos = u64::try_from(self.check.timeout).unwrap_or(0);
        let answer = tokio::time::timeout(Duration::from_nanos(nanos), self.probe()).await;
        let (status, status_code, output) = match answer {
            Ok(Ok((code, output))) => {
                let fails = code != 0 && code >= 400;
                (if fails { "failure" } else { "success" }, code, output)
            }
            Ok(Err(why)) => ("failure", 0, why),
            Err(_elapsed) => ("failure", 0, self.timeout_message()),
        };
        CheckResult {
            status,
            status_code,
            output,
            timestamp: clock::now() / SECOND,
            ..self.pending.clone()
        }
    }

    /// Returns Nomad's message for a check without an answer in time.
    fn timeout_message(&self) -> String {
        let (address, port) = self.address.clone().unwrap_or_default();
        if self.is_http() {
            let (method, path) = (self.method(), &self.check.path);
            let method = format!("{}{}", &method[..1], method[1..].to_lowercase());
            let url = format!("http://{address}:{port}{path}");
            format!("nomad: {method} {url:?}: context deadline exceeded")
        } else {
            format!("dial tcp {address}:{port}: i/o timeout")
        }
    }

    fn is_http(&self) -> bool {
        self.check.check_type.eq_ignore_ascii_case("http")
    }

    fn method(&self) -> &str {
        match self.check.method.as_str() {
            "" => "GET",
            method => method,
        }
    }

    /// Returns the status code (0 for TCP) and the output.
    async fn probe(&self) -> Result<(u16, String), String> {
        let (address, port) = self.address.clone()?;
        let place = format!("{address}:{port}");
        let tcp = TcpStream::connect((address, port)).await;
        let tcp = tcp.map_err(|error| format!("dial tcp {place}: {}", in_gos_words(&error)));
        if !self.is_http() {
            return tcp.map(|_open| (0, "nomad: tcp ok".to_owned()));
        }
        let answered = match tcp {
            Ok(tcp) => self.send_request(tcp, &place).await,
            Err(why) => Err(why),
        };
        answered.map_err(|why| format!("nomad: {why}"))
    }

    async fn send_request(&self, tcp: TcpStream, place: &str) -> Result<(u16, String), String> {
        let request = self.request(place)?;
        let (mut sender, connection) = http1::handshake(stream::boxed(tcp))
            .await
            .map_err(|error| error.to_string())?;
        let response = async {
            let answer = sender.send_request(request).await;
            let answer = answer.map_err(|error| error.to_string())?;
            let status = answer.status();
            if status == StatusCode::OK {
                return Ok((status.as_u16(), "nomad: http ok".to_owned()));
            }
            let mut received = Vec::new();
            let mut body = answer.into_body();
            while let Some(Ok(frame)) = body.frame().await {
                received.extend_from_slice(frame.data_ref().map_or(&[], |data| data.as_ref()));
                if received.len() >= MAX_OUTPUT {
                    break;
                }
            }
            received.truncate(MAX_OUTPUT);
            let output = String::from_utf8_lossy(&received).into_owned();
            Ok((status.as_u16(), output))
        };
        tokio::select! {
            answer = response => answer,
            Err(error) = connection => Err(error.to_string()),
        }
    }

    fn request(&self, place: &str) -> Result<Request<Body>, String> {
        let method = Method::from_bytes(self.method().as_bytes());
        let path = match self.check.path.as_str() {
            path if path.starts_with('/') => path.to_owned(),
            path => format!("/{path}"),
        };
        let mut request = Request::builder()
            .method(method.map_err(|error| error.to_string())?)
            .uri(path)
            .header(header::HOST, place)
            .header(
                header::USER_AGENT,
                concat!("rehearse/", env!("CARGO_PKG_VERSION")),
            )
            .body(Body::from(self.check.body.clone()))
            .map_err(|error| error.to_string())?;
        for (name, values) in self.check.header.iter().flatten() {
            let name: HeaderName = name.parse().map_err(|_| format!("bad header {name:?}"))?;
            request.headers_mut().remove(&name);
            for value in values {
                let value: Result<HeaderValue, _> = value.parse();
                let value = value.map_err(|error| error.to_string())?;
                request.headers_mut().append(name.clone(), value);
            }
        }
        Ok(request)
    }
}

/// Returns the check's ID. It is always the same for the same check of an allocation.
fn check_id(alloc: &Allocation, service: &Service, check: &ServiceCheck) -> String {
    let text = format!("{}\0{}\0{check:?}", alloc.id, service.name);
    let digest = Sha256::digest(text.as_bytes());
    hex::encode(&digest[..16])
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rehearse_jobspec::types::{AllocatedPort, Job, TaskGroup};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    /// Starts a server that always sends this reply. Returns its port and the last request.
    async fn start_server(reply: &'static str) -> (u16, Arc<std::sync::Mutex<String>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let port = listener.local_addr().expect("bound").port();
        let last_request = Arc::new(std::sync::Mutex::new(String::new()));
        let received = Arc::clone(&last_request);
        tokio::spawn(async move {
            while let Ok((mut tcp, _)) = listener.accept().await {
                let mut buffer = vec![0; 4096];
                let read = tcp.read(&mut buffer).await.unwrap_or(0);
                let text = String::from_utf8_lossy(&buffer[..read]).into_owned();
                *received.lock().expect("no test panics with it") = text;
                drop(tcp.write_all(reply.as_bytes()).await);
            }
        });
        (port, last_request)
    }

    fn check(kind: &str) -> ServiceCheck {
        ServiceCheck {
            name: kind.to_owned(),
            check_type: kind.to_owned(),
            path: "/health".to_owned(),
            interval: SECOND / 20,
            timeout: SECOND,
            ..ServiceCheck::default()
        }
    }

    fn alloc(port: u16, checks: Vec<ServiceCheck>) -> Allocation {
        let service = Service {
            name: "web".to_owned(),
            port_label: "http".to_owned(),
            provider: "nomad".to_owned(),
            checks: Some(checks),
            ..Service::default()
        };
        let group = TaskGroup {
            name: "g".to_owned(),
            services: Some(vec![service]),
            ..TaskGroup::default()
        };
        Allocation {
            id: "a1".to_owned(),
            name: "web.g[0]".to_owned(),
            task_group: "g".to_owned(),
            job: Some(Job {
                task_groups: vec![group],
                ..Job::default()
            }),
            ports: vec![AllocatedPort {
                label: "http".to_owned(),
                value: port,
                host_ip: "127.0.0.1".to_owned(),
                ..AllocatedPort::default()
            }],
            ..Allocation::default()
        }
    }

    async fn run_check(port: u16, check: ServiceCheck) -> CheckResult {
        let all = check_runners(&alloc(port, vec![check]), "127.0.0.1");
        let only = all.into_values().next().expect("one check");
        only.run_once().await
    }

    #[tokio::test]
    async fn checks_pass_for_an_open_port_and_a_good_answer() {
        let (port, seen) = start_server("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi").await;
        let tcp = run_check(port, check("tcp")).await;
        assert_eq!(
            (tcp.status, tcp.output.as_str()),
            ("success", "nomad: tcp ok")
        );
        let mut with_header = check("http");
        with_header.header = Some([("X-Mark".to_owned(), vec!["1".to_owned()])].into());
        let http = run_check(port, with_header).await;
        assert_eq!((http.status, http.status_code), ("success", 200));
        assert_eq!(http.output, "nomad: http ok");
        let seen = seen.lock().expect("no test panics with it").clone();
        assert!(seen.starts_with("GET /health HTTP/1.1"), "{seen}");
        assert!(seen.to_lowercase().contains("x-mark: 1"), "{seen}");
    }

    #[tokio::test]
    async fn failed_checks_report_the_reason() {
        let (port, _) = start_server("HTTP/1.1 503 No\r\nContent-Length: 4\r\n\r\nbusy").await;
        let busy = run_check(port, check("http")).await;
        assert_eq!((busy.status, busy.status_code), ("failure", 503));
        assert_eq!(busy.output, "busy");
        let closed = run_check(1, check("tcp")).await;
        assert_eq!(closed.status, "failure");
        assert_eq!(
            closed.output,
            "dial tcp 127.0.0.1:1: connect: connection refused"
        );
        let mut elsewhere = check("tcp");
        elsewhere.port_label = "other".to_owned();
        let nowhere = run_check(port, elsewhere).await;
        assert_eq!(
            nowhere.output,
            "invalid port \"other\": port label not found"
        );
    }

    #[tokio::test]
    async fn only_readiness_checks_may_fail() {
        let view = watch::Sender::new(View::default());
        let mut checks = Checks::new(view.clone());
        let mut ready = check("tcp");
        ready.on_update = "ignore".to_owned();
        let (port, _) = start_server("").await;
        checks.update(&alloc(port, vec![check("tcp"), ready.clone()]), "127.0.0.1");
        assert_eq!(checks.passing_since(5), None, "nothing was asked yet");
        let mut watching = view.subscribe();
        let all_found = |view: &View| view.checks.values().all(|check| check.status == "success");
        watching
            .wait_for(all_found)
            .await
            .expect("the sender is here");
        assert_eq!(checks.passing_since(7), Some(7));
        assert_eq!(checks.passing_since(9), Some(7));
        view.send_modify(|view| {
            for result in view.checks.values_mut() {
                result.status = "failure";
            }
        });
        assert_eq!(checks.passing_since(10), None);
        // After an in-place update, the job only has the check that may fail.
        checks.update(&alloc(1, vec![ready]), "127.0.0.1");
        view.send_modify(|view| {
            for result in view.checks.values_mut() {
                result.status = "failure";
            }
        });
        assert_eq!(view.borrow().checks.len(), 1);
        assert_eq!(checks.passing_since(11), Some(11));
        checks.stop();
        assert!(view.borrow().checks.is_empty());
    }
}
