//! Clients that read and write registers through any of the servers, and record their requests with the
//! time and the result.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::Request;
use bytes::Bytes;
use http_body_util::BodyExt as _;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rehearse_jobspec::clock;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use super::cluster::TestCluster;
use super::register::{Call, Operation};
use crate::rpc::{Pool, RpcError};

const CLIENTS: u64 = 4;
/// The number of registers. Those with even numbers are jobs, the others are variables.
const REGISTERS: usize = 6;
/// The timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The pause after each response.
const PAUSE: Duration = Duration::from_millis(15);

/// The status if there was no connection, so that the request was not sent.
const NOT_SENT: u16 = 0;

/// Running clients.
pub(super) struct Clients {
    shared: Arc<Shared>,
    tasks: Vec<JoinHandle<()>>,
}

/// The state that all clients of a history share.
struct Shared {
    pool: Pool,
    servers: Vec<SocketAddr>,
    /// A logical clock: if two moments do not overlap, the later one has the higher number.
    moment: AtomicU64,
    /// Counts the written values, so that each value is only written once.
    value: AtomicU64,
    ends: AtomicBool,
    calls: Mutex<Vec<Call>>,
}

/// The last known state of a register.
#[derive(Clone, Copy, Default)]
struct Register {
    value: Option<u64>,
    index: u64,
}

/// Starts the clients.
pub(super) fn start(cluster: &TestCluster, seed: u64) -> Clients {
    let shared = Arc::new(Shared {
        pool: Pool::new(None),
        servers: (0..cluster.size())
            .map(|server| cluster.api(server))
            .collect(),
        moment: AtomicU64::new(0),
        value: AtomicU64::new(1),
        ends: AtomicBool::new(false),
        calls: Mutex::default(),
    });
    let work = |number| {
        let shared = Arc::clone(&shared);
        let rng = StdRng::seed_from_u64(seed.wrapping_mul(1_000_003).wrapping_add(number));
        tokio::spawn(async move { shared.work(rng).await })
    };
    Clients {
        tasks: (0..CLIENTS).map(work).collect(),
        shared,
    }
}

impl Clients {
    /// Stops the clients, reads all registers through all servers, and returns all requests.
    pub(super) async fn end(self, cluster: &TestCluster) -> Vec<Call> {
        self.shared.ends.store(true, Ordering::Relaxed);
        for task in self.tasks {
            task.await.expect("no client panics");
        }
        for key in 0..REGISTERS {
            for server in 0..cluster.size() {
                let mut read = None;
                for _ in 0..10 {
                    read = self.shared.read(key, cluster.api(server)).await;
                    if read.is_some() {
                        break;
                    }
                }
                assert!(
                    read.is_some(),
                    "the server does not answer after the cluster was healed"
                );
            }
        }
        let mut calls = self
            .shared
            .calls
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        std::mem::take(&mut calls)
    }
}

impl Shared {
    async fn work(&self, mut rng: StdRng) {
        let mut seen = [Register::default(); REGISTERS];
        while !self.ends.load(Ordering::Relaxed) {
            let key = rng.random_range(0..REGISTERS);
            let at = self.servers[rng.random_range(0..self.servers.len())];
            let last = &mut seen[key];
            if rng.random_bool(0.5) {
                if let Some(read) = self.read(key, at).await {
                    *last = read;
                }
            } else if is_job(key) {
                self.write_job(key, at).await;
            } else {
                self.swap_variable(key, at, last).await;
            }
            clock::sleep(PAUSE).await;
        }
    }

    fn now(&self) -> u64 {
        self.moment.fetch_add(1, Ordering::SeqCst)
    }

    fn record(&self, key: usize, operation: Operation, from: u64, is_answered: bool) {
        let to = is_answered.then(|| self.now());
        let call = Call {
            key,
            operation,
            from,
            to,
        };
        let mut calls = self.calls.lock().unwrap_or_else(PoisonError::into_inner);
        calls.push(call);
    }

    /// A read without a response contains no information, so it is not recorded.
    async fn read(&self, key: usize, at: SocketAddr) -> Option<Register> {
        let from = self.now();
        let (status, body) = self.send(at, "GET", &path(key), Value::Null).await?;
        let seen = match status {
            200 => parse_register(key, &body),
            404 => Register::default(),
            _ => return None,
        };
        self.record(key, Operation::Read(seen.value), from, true);
        Some(seen)
    }

    async fn write_job(&self, key: usize, at: SocketAddr) {
        let (from, value) = (self.now(), self.value.fetch_add(1, Ordering::Relaxed));
        let id = name(key);
        // The job runs nothing. Only its metadata matters.
        let job = json!({
            "ID": id, "Name": id, "Type": "service", "Datacenters": ["dc1"],
            "Meta": { "value": value.to_string() },
            "TaskGroups": [{ "Name": "none", "Count": 0, "Tasks": [{
                "Name": "none", "Driver": "raw_exec", "Config": { "command": "/bin/true" },
            }] }],
        });
        let answer = self.send(at, "PUT", "/v1/jobs", json!({ "Job": job }));
        let answer = answer.await.map(|(status, _)| status);
        if answer != Some(NOT_SENT) {
            self.record(key, Operation::Write(value), from, answer == Some(200));
        }
    }

    async fn swap_variable(&self, key: usize, at: SocketAddr, last: &mut Register) {
        let (from, new) = (self.now(), self.value.fetch_add(1, Ordering::Relaxed));
        let old = last.value;
        let path = format!("{}?cas={}", path(key), last.index);
        let body = json!({ "Path": name(key), "Items": { "value": new.to_string() } });
        match self.send(at, "PUT", &path, body).await {
            Some((200, stored)) => {
                self.record(key, Operation::Swap { old, new }, from, true);
                *last = Register {
                    value: Some(new),
                    index: stored["ModifyIndex"].as_u64().unwrap_or(0),
                };
            }
            // The request was refused, because the register has changed. It had no effect.
            Some((409 | NOT_SENT, _)) => {}
            _ => self.record(key, Operation::Swap { old, new }, from, false),
        }
    }

    /// Returns the status and the body of the response; `None` if there was none.
    async fn send(
        &self,
        at: SocketAddr,
        method: &str,
        path: &str,
        body: Value,
    ) -> Option<(u16, Value)> {
        let body = match body {
            Value::Null => Bytes::new(),
            body => Bytes::from(body.to_string()),
        };
        let request = Request::builder().method(method).uri(path).body(body);
        let request = request.expect("methods and paths are legal");
        let exchange = async {
            let reply = match self.pool.call(at, request).await {
                Ok(reply) => reply,
                Err(RpcError::Connect { .. }) => return Some((NOT_SENT, Value::Null)),
                Err(RpcError::Broken { .. }) => return None,
            };
            let status = reply.status().as_u16();
            let body = reply.into_body().collect().await.ok()?.to_bytes();
            Some((status, serde_json::from_slice(&body).unwrap_or_default()))
        };
        tokio::time::timeout(TIMEOUT, exchange).await.ok()?
    }
}

fn is_job(key: usize) -> bool {
    key % 2 == 0
}

fn name(key: usize) -> String {
    format!("register-{key}")
}

fn path(key: usize) -> String {
    let folder = if is_job(key) { "job" } else { "var" };
    format!("/v1/{folder}/{}", name(key))
}

fn parse_register(key: usize, body: &Value) -> Register {
    let (table, index) = if is_job(key) {
        ("Meta", "JobModifyIndex")
    } else {
        ("Items", "ModifyIndex")
    };
    let value = body[table]["value"].as_str();
    Register {
        value: value.and_then(|text| text.parse().ok()),
        index: body[index].as_u64().unwrap_or(0),
    }
}
