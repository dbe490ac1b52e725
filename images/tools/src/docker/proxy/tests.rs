//! Tests the proxy with two clients, and an engine that only records its requests.

use std::sync::Mutex;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::{Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use rehearse_jobspec::clock;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::*;
use crate::docker::{CLIENT, EngineError, ROLE};

/// The engine has a container `task-N` for each client `client-N`, an image, and the events that the
/// test sends.
struct TestProxy {
    folder: tempfile::TempDir,
    requests: Arc<Mutex<Vec<String>>>,
    events: mpsc::UnboundedSender<Value>,
    _serving: tokio::task::JoinSet<()>,
}

type EventQueue = Arc<Mutex<Option<mpsc::UnboundedReceiver<Value>>>>;

fn answer(method: &Method, uri: &Uri, events: &EventQueue) -> Response {
    let parts: Vec<&str> = uri.path().trim_matches('/').split('/').collect();
    match (method.as_str(), parts.as_slice()) {
        ("GET", ["events"]) => {
            let receiver = events.lock().expect("not poisoned").take();
            let receiver = receiver.expect("events are requested once");
            let lines = futures::stream::unfold(receiver, |mut receiver| async {
                let line = receiver.recv().await?.to_string() + "\n";
                Some((Ok::<_, std::io::Error>(Bytes::from(line)), receiver))
            });
            Body::from_stream(lines).into_response()
        }
        ("GET", ["containers", "json"]) => {
            let filters = uri.query().unwrap_or_default();
            let number = ["1", "2"]
                .into_iter()
                .find(|number| filters.contains(&format!("client-{number}")));
            axum::Json(json!([{ "Id": format!("task-{}", number.unwrap_or("?")) }])).into_response()
        }
        ("GET", ["containers", id, "json"]) if id.starts_with("task-") => {
            let labels = json!({ CLIENT: id.replace("task", "client") });
            let container = json!({ "Id": id, "Config": { "Labels": labels } });
            axum::Json(container).into_response()
        }
        ("GET", ["containers", _, "json"]) => (StatusCode::NOT_FOUND, "{}").into_response(),
        ("GET", ["images", ..]) => axum::Json(json!({ "Id": "sha256:1" })).into_response(),
        _ => StatusCode::NO_CONTENT.into_response(),
    }
}

impl TestProxy {
    async fn start() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let requests = Arc::new(Mutex::new(Vec::new()));
        let (events, receiver) = mpsc::unbounded_channel();
        let receiver: EventQueue = Arc::new(Mutex::new(Some(receiver)));
        let socket = folder.path().join("engine.sock");
        let listener = UnixListener::bind(&socket).expect("a socket");
        let log = Arc::clone(&requests);
        let engine = Router::new().fallback(async move |method: Method, uri: Uri| {
            log.lock()
                .expect("not poisoned")
                .push(format!("{method} {uri}"));
            answer(&method, &uri, &receiver)
        });
        let clients = folder.path().join("clients");
        for name in ["client-1", "client-2"] {
            std::fs::create_dir_all(clients.join(name)).expect("a folder");
        }
        let options = Options {
            run: "r".to_owned(),
            network: "n".to_owned(),
            image: "i".to_owned(),
            no_pull: true,
        };
        let mut serving = super::start(options, (&socket, &clients)).expect("it starts");
        serving.spawn(async move { drop(axum::serve(listener, engine).await) });
        Self {
            folder,
            requests,
            events,
            _serving: serving,
        }
    }

    /// Sends a request as a client.
    async fn ask(&self, client: &str, method: Method, path: &str) -> Result<Value, StatusCode> {
        let socket = self.folder.path().join("clients").join(client).join(SOCKET);
        let answer = Engine::at(&socket).ask(method, path, None).await;
        answer.map_err(|error| match error {
            EngineError::Refused { status, .. } => status,
            EngineError::Unreachable(why) => panic!("{why}"),
        })
    }

    /// Returns the engine's requests that change something.
    fn changes(&self) -> Vec<String> {
        let requests = self.requests.lock().expect("not poisoned").clone();
        requests
            .into_iter()
            .filter(|line| !line.starts_with("GET"))
            .collect()
    }

    async fn wait_for_changes(&self, expected: &[&str]) {
        for _ in 0..500 {
            if self.changes() == expected {
                return;
            }
            clock::sleep(Duration::from_millis(10)).await;
        }
        panic!("{:?}", self.changes());
    }
}

#[tokio::test]
async fn drivers_cannot_remove_images() {
    let proxy = TestProxy::start().await;
    for path in ["/images/sha256:1?force=1", "/v1.41/images/nginx:1"] {
        let refused = proxy.ask("client-1", Method::DELETE, path).await;
        assert_eq!(refused, Err(StatusCode::CONFLICT), "{path}");
    }
    // The name of an existing image is not moved to another one.
    let pulled = proxy
        .ask(
            "client-1",
            Method::POST,
            "/images/create?fromImage=nginx&tag=1",
        )
        .await;
    assert!(pulled.is_ok());
    assert_eq!(proxy.changes(), Vec::<String>::new());
}

#[tokio::test]
async fn drivers_cannot_change_containers_of_other_clients() {
    let proxy = TestProxy::start().await;
    let listed = proxy
        .ask("client-1", Method::GET, "/containers/json?all=1")
        .await;
    assert_eq!(listed, Ok(json!([{ "Id": "task-1" }])));
    for (method, path) in [
        (Method::POST, "/containers/task-2/kill?signal=9"),
        (Method::POST, "/containers/task-2/stop"),
        (Method::DELETE, "/containers/task-2?force=1"),
        (Method::GET, "/containers/task-2/json"),
    ] {
        let refused = proxy.ask("client-1", method, path).await;
        assert_eq!(refused, Err(StatusCode::NOT_FOUND), "{path}");
    }
    assert_eq!(proxy.changes(), Vec::<String>::new());
    proxy
        .ask("client-2", Method::DELETE, "/containers/task-2?force=1")
        .await
        .expect("it belongs to the client");
    assert_eq!(proxy.changes(), ["DELETE /containers/task-2?force=1&v=1"]);
}

#[tokio::test]
async fn tasks_are_killed_and_paused_with_their_client() {
    let proxy = TestProxy::start().await;
    let send_event = |client: &str, action: &str| {
        let attributes = json!({ ROLE: "client", "name": client });
        let event = json!({ "Action": action, "Actor": { "ID": "c", "Attributes": attributes } });
        proxy.events.send(event).expect("the proxy is running");
    };
    send_event("client-1", "pause");
    send_event("client-1", "unpause");
    send_event("client-1", "exec_create: x");
    send_event("client-2", "die");
    let expected = [
        "POST /containers/task-1/pause",
        "POST /containers/task-1/unpause",
        "POST /containers/task-2/kill",
    ];
    proxy.wait_for_changes(&expected).await;
}
