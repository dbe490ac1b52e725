//! A mock of a Nomad cluster with ACLs, and of the AWS account that it runs in. It logs every request.
//!
//! Agent N is `box-N` on the instance `i-0N`, and has a port of its own. The first one is also the server.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use serde_json::{Value, json};
use tokio::net::TcpListener;

pub const TOKEN: &str = "token-that-only-reads";

pub struct Request {
    pub agent: usize,
    pub method: Method,
    pub has_token: bool,
}

#[derive(Clone, Copy, Default)]
pub struct Machine {
    pub group: &'static str,
    pub address: &'static str,
    pub launched: &'static str,
}

#[derive(Default)]
pub struct World {
    pub nodes: Vec<Value>,
    /// How many of the agents have an instance.
    pub instances: usize,
    /// By the number of the instance. Further ones have no agent.
    pub machines: BTreeMap<usize, Machine>,
    /// Status and body, by agent and path.
    pub replaced: BTreeMap<(usize, &'static str), (u16, Value)>,
    /// The status of only the next response, by agent and path.
    pub failing_once: Vec<(usize, &'static str, u16)>,
    pub requests: Vec<Request>,
    pub aws_actions: Vec<String>,
}

#[derive(Clone, Default)]
pub struct FakeNomad(Arc<Mutex<World>>);

impl FakeNomad {
    pub async fn start(agents: usize) -> Self {
        let fake = Self::default();
        fake.world().instances = agents;
        for agent in 0..agents {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            fake.world().nodes.push(json!({
                "ID": format!("id-{agent}"), "Name": format!("box-{agent}"), "Datacenter": "prod",
                "HTTPAddr": listener.local_addr().unwrap(), "Meta": { "env": "production" },
                "Status": "ready", "SchedulingEligibility": "eligible",
                "Attributes": { "nomad.version": "1.11.3", "unique.platform.aws.instance-id": format!("i-0{agent}") },
            }));
            let router = Router::new()
                .fallback(respond)
                .with_state((fake.clone(), agent));
            tokio::spawn(async move { axum::serve(listener, router).await });
        }
        fake
    }

    pub fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    pub fn replace(&self, agent: usize, path: &'static str, status: u16, body: Value) {
        self.world().replaced.insert((agent, path), (status, body));
    }

    /// Returns the address of the server, and of AWS.
    pub fn address(&self) -> String {
        format!(
            "http://{}",
            self.world().nodes[0]["HTTPAddr"].as_str().unwrap()
        )
    }
}

async fn respond(
    State((fake, agent)): State<(FakeNomad, usize)>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, String) {
    let mut world = fake.world();
    let Some(path) = uri.path().strip_prefix("/v1/") else {
        return (StatusCode::OK, world.aws(&body));
    };
    let has_token = headers
        .get("x-nomad-token")
        .is_some_and(|token| token == TOKEN);
    world.requests.push(Request {
        agent,
        method,
        has_token,
    });
    let mut failing = world.failing_once.iter();
    if let Some(index) = failing.position(|failure| (failure.0, failure.1) == (agent, path)) {
        let (_, _, status) = world.failing_once.remove(index);
        return (StatusCode::from_u16(status).unwrap(), String::new());
    }
    let (status, body) = match world.replaced.get(&(agent, path)) {
        Some(response) => response.clone(),
        None if path == "status/peers" => (200, json!(["127.0.0.1:4647"])),
        None if !has_token || path.contains("raft") => (403, json!("Permission denied")),
        None => world
            .nomad(agent, path)
            .map_or((404, Value::Null), |body| (200, body)),
    };
    (StatusCode::from_u16(status).unwrap(), body.to_string())
}

impl World {
    fn nomad(&self, agent: usize, path: &str) -> Option<Value> {
        let server = json!({ "Name": "box-0.prod", "Addr": "127.0.0.1", "Status": "alive", "Tags": { "id": "s" } });
        Some(match path {
            "agent/members" => json!({ "ServerRegion": "prod", "Members": [server] }),
            "agent/self" => json!({
                "config": { "Server": { "Enabled": agent == 0 }, "Client": { "Enabled": true } },
                "member": server,
                "stats": { "client": { "node_id": format!("id-{agent}") } },
            }),
            "nodes" => json!(self.nodes),
            "namespaces" | "node/pools" => json!([{ "Name": "default" }]),
            "operator/scheduler/configuration" => {
                json!({ "SchedulerConfig": { "SchedulerAlgorithm": "spread" } })
            }
            "operator/autopilot/configuration" => json!({ "MinQuorum": 0 }),
            _ => {
                let id = path.strip_prefix("node/")?;
                self.nodes.iter().find(|node| node["ID"] == id)?.clone()
            }
        })
    }

    /// Returns a response that fits both `GetCallerIdentity` and `DescribeInstances`.
    fn aws(&mut self, request: &str) -> String {
        self.aws_actions
            .push(request.split('&').next().unwrap().to_owned());
        let mut items = String::new();
        for number in 0..self.instances {
            let Machine {
                group,
                address,
                launched,
            } = self.machines.get(&number).copied().unwrap_or_default();
            items += &format!(
                "<item><instanceId>i-0{number}</instanceId><instanceState><name>running</name></instanceState>\
                 <privateIpAddress>{address}</privateIpAddress><launchTime>{launched}</launchTime>\
                 <tagSet><item><key>env</key><value>prod</value></item>\
                 <item><key>aws:autoscaling:groupName</key><value>{group}</value></item></tagSet></item>"
            );
        }
        format!(
            "<Response><Account>1</Account><Arn>reader</Arn>\
             <reservationSet><item><instancesSet>{items}</instancesSet></item></reservationSet></Response>"
        )
    }
}
