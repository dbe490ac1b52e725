//! Tests all routes without a token.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};

use crate::solo::{Server, service};

/// The requests that need no token: method and path.
const PUBLIC: &[(&str, &str)] = &[
    ("GET", "/v1/status/leader"),
    ("GET", "/v1/status/peers"),
    ("GET", "/v1/regions"),
    ("GET", "/v1/agent/health"),
    ("GET", "/v1/metrics"),
    // It works only once, and before there are tokens.
    ("PUT", "/v1/acl/bootstrap"),
    // The Community edition has no licence.
    ("GET", "/v1/operator/license"),
    ("PUT", "/v1/operator/license"),
    // This is read before logging in.
    ("GET", "/v1/acl/auth-methods"),
    // It only returns what the sender may read.
    ("GET", "/v1/namespaces"),
    // Not simulated: the 501 contains no information.
    ("GET", "/v1/agent/servers"),
    ("PUT", "/v1/agent/servers"),
    ("DELETE", "/v1/agent/servers"),
    ("GET", "/v1/client/{*rest}"),
    ("PUT", "/v1/client/{*rest}"),
    ("DELETE", "/v1/client/{*rest}"),
];

/// Returns the paths of all routes of the API. They are read from the source code, so that new routes
/// are included.
fn paths() -> BTreeSet<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/http");
    let mut paths = BTreeSet::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let file = entry.unwrap().path();
        // The client agent asks its servers for permission.
        if !file.is_file() || file.ends_with("client.rs") {
            continue;
        }
        let text = std::fs::read_to_string(file).unwrap();
        for rest in text.split(".route(").skip(1) {
            let path = rest.trim_start().strip_prefix('"');
            let path = path.and_then(|rest| rest.split('"').next());
            paths.extend(path.filter(|p| p.starts_with("/v1/")).map(str::to_owned));
        }
    }
    paths
}

/// Returns a path with example values for its parameters.
fn filled(path: &str) -> String {
    let places = path.replace("{operation}", "list");
    let parts = places
        .split('/')
        .map(|part| if part.starts_with('{') { "web" } else { part });
    parts.collect::<Vec<_>>().join("/")
}

/// Returns a body with enough fields for all writes, so that the permissions are checked.
fn body() -> Value {
    let mut job = service(1);
    job["ID"] = json!("web");
    json!({
        "Job": job,
        "Name": "web",
        "JobID": "web",
        "JobHCL": "job \"web\" {}",
        "DeploymentID": "web",
        "NodeID": "web",
        "Eligibility": "eligible",
        "Target": { "Group": "web" },
        "Count": 1,
        "All": true,
        "Meta": {},
        "Items": { "k": "v" },
        "Prefix": "web",
        "Context": "all",
    })
}

#[tokio::test]
async fn only_public_routes_work_without_a_token() {
    let mut server = Server::secured().await;
    server.token = String::new();
    let paths = paths();
    assert!(paths.len() > 60, "the source was not read: {}", paths.len());
    let mut wrong = Vec::new();
    for path in &paths {
        let mut answered = false;
        for method in ["GET", "PUT", "DELETE"] {
            let at = filled(path);
            let at = match path.as_str() {
                "/v1/event/stream" => format!("{at}?topic=Job"),
                // Missing parameters are reported before missing permissions.
                files if files.starts_with("/v1/client/fs/") => {
                    format!("{at}?task=web&type=stdout&path=web")
                }
                "/v1/job/{id}/submission" => format!("{at}?version=0"),
                _ => at,
            };
            let reply = match method {
                "GET" => server.get(&at).await,
                "PUT" => server.put(&at, &body()).await,
                _ => server.delete(&at).await,
            };
            if reply.status == 405 {
                continue;
            }
            answered = true;
            // The status of a stream cannot change after its start, so it only ends. Streams of files
            // return 500.
            let denied = match path.as_str() {
                "/v1/event/stream" => reply.refusal() == (200, ""),
                "/v1/client/fs/cat/{alloc}"
                | "/v1/client/fs/logs/{alloc}"
                | "/v1/client/fs/readat/{alloc}"
                | "/v1/client/fs/stream/{alloc}" => reply.refusal() == (500, "Permission denied"),
                _ => reply.refusal() == (403, "Permission denied"),
            };
            let public = PUBLIC.contains(&(method, path.as_str()));
            if denied == public {
                wrong.push(format!("{method} {at}: {:?}", reply.refusal()));
            }
        }
        if !answered {
            wrong.push(format!("{path}: it supports none of the tested methods"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test]
async fn the_anonymous_policy_only_allows_its_own_rules() {
    let mut server = Server::secured().await;
    let rules = json!({ "Rules": "node { policy = \"read\" }" });
    server.put("/v1/acl/policy/anonymous", &rules).await;
    server.token = String::new();
    assert_eq!(server.get("/v1/nodes").await.status, 200);
    assert_eq!(server.get("/v1/agent/members").await.status, 200);
    assert_eq!(server.get("/v1/jobs").await.status, 403);
    assert_eq!(server.get("/v1/agent/self").await.status, 403);
}

#[tokio::test]
async fn tokens_expire() {
    let mut server = Server::secured().await;
    let token_request = |fields: Value| {
        let mut token = json!({ "Name": "short", "Type": "management" });
        for (key, value) in fields.as_object().unwrap() {
            token[key] = value.clone();
        }
        token
    };
    for (fields, text) in [
        (json!({ "ExpirationTTL": "1s" }), "cannot be less than 1m0s"),
        (
            json!({ "ExpirationTTL": "48h" }),
            "cannot be more than 24h0m0s",
        ),
        (json!({ "ExpirationTTL": "-1h" }), "should not be negative"),
        (json!({ "ExpirationTTL": "soon" }), "invalid duration"),
        (
            json!({ "ExpirationTime": "2001-01-01T00:00:00Z" }),
            "before create time",
        ),
        (
            json!({ "ExpirationTTL": "1h", "ExpirationTime": "2101-01-01T00:00:00Z" }),
            "only one may be",
        ),
    ] {
        let reply = server.put("/v1/acl/token", &token_request(fields)).await;
        assert_eq!(reply.status, 400);
        assert!(reply.text.contains(text), "{}", reply.text);
    }
    let hour = token_request(json!({ "ExpirationTTL": "1h" }));
    let token = server.put("/v1/acl/token", &hour).await.json();
    assert_eq!(token["ExpirationTTL"], "1h0m0s");
    let accessor = token["AccessorID"].as_str().unwrap().to_owned();
    let at =
        rehearse_jobspec::clock::from_rfc3339(token["ExpirationTime"].as_str().unwrap()).unwrap();
    let left = at - rehearse_jobspec::clock::now();
    assert!(
        (3_590_000_000_000..=3_600_000_000_000).contains(&left),
        "{left}"
    );
    let secret = token["SecretID"].as_str().unwrap().to_owned();
    let management = std::mem::replace(&mut server.token, secret);
    assert_eq!(server.get("/v1/jobs").await.status, 200);
    // Simulate that it was created an hour ago, so that it expires.
    let mut expired =
        rehearse_jobspec::types::AclToken::clone(&server.state().acl_tokens[&accessor]);
    expired.expiration_time = 1;
    let tokens = vec![expired];
    let command = crate::state::Command::AclTokenUpsert { tokens };
    server.ctx.consensus.propose(command).await.unwrap();
    let reply = server.get("/v1/jobs").await;
    assert_eq!(reply.refusal(), (403, "Permission denied"));
    server.token = management;
    assert_eq!(server.get("/v1/jobs").await.status, 200);
}
