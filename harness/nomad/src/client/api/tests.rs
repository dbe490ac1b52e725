//! Tests the client with a server that returns what each test needs.

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use axum::routing::{any, get};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;

use super::*;
use crate::tls::{CertificateAndKey, CertificateAuthority};

async fn serve(router: Router) -> Api {
    let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0))
        .await
        .expect("a port of this machine");
    let addr = format!("http://{}", listener.local_addr().expect("it is bound"));
    tokio::spawn(async move { axum::serve(listener, router).await });
    client(addr)
}

fn client(addr: String) -> Api {
    Api::new(ApiConfig {
        addr,
        ca_pem: String::new(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: Some(Token::new("very-secret")),
    })
    .expect("a plain address")
}

fn status(status: u16, body: &str) -> ApiError {
    ApiError::Status {
        call: Call {
            method: "GET",
            path: "/v1/x".into(),
            addr: "https://127.0.0.1:1".into(),
        },
        status,
        body: body.into(),
    }
}

#[tokio::test]
async fn a_list_is_read_without_pages() {
    let list = |uri: axum::http::Uri| async move {
        match uri.query().unwrap() {
            "namespace=a" => (StatusCode::OK, "[1, 2, 3]"),
            "namespace=empty" => (StatusCode::OK, "null"),
            _ => (StatusCode::BAD_REQUEST, "pages may never end"),
        }
    };
    let api = serve(Router::new().route("/v1/jobs", get(list))).await;
    for (namespace, expected) in [("a", vec![1, 2, 3]), ("empty", Vec::new())] {
        let query = Query::default().param("namespace", namespace);
        assert_eq!(api.get_list::<u8>("jobs", &query).await.unwrap(), expected);
    }
}

#[test]
fn only_temporary_errors_are_retryable() {
    for temporary in [
        "No cluster leader",
        "Not ready to serve consistent reads",
        "rpc error: failed to get conn: dial tcp 10.0.0.2:4647: connect: connection refused",
        "rpc error: EOF",
        "EOF",
        "rpc error: lead thread didn't get connection",
        "rpc error: leadership lost while committing log",
        "write /data/server/raft/raft.db: no space left on device",
        "rpc error: raft is already shutdown",
    ] {
        assert!(status(500, temporary).is_retryable(), "{temporary}");
    }
    for permanent in [
        "1 error occurred:\n\t* Missing job datacenters",
        "rpc error: Permission denied",
        "job \"x\" not found",
    ] {
        assert!(!status(500, permanent).is_retryable(), "{permanent}");
    }
    assert!(!status(403, "Permission denied").is_retryable());
    assert!(status(429, "too many connections").is_retryable());
}

#[test]
fn a_call_surely_changed_nothing_only_if_it_never_reached_a_leader() {
    assert!(status(400, "ACL token not found").is_unknown_token());
    assert!(status(403, "Permission denied").is_unknown_token());
    assert!(!status(400, "bad").is_unknown_token());
    assert!(status(400, "bad").surely_not_applied());
    assert!(status(500, "No cluster leader").surely_not_applied());
    assert!(status(500, "rpc error: No cluster leader").surely_not_applied());
    assert!(!status(500, "rpc error: EOF").surely_not_applied());
    assert!(!status(500, "leadership lost while committing log").surely_not_applied());
}

#[test]
fn a_secret_is_never_shown() {
    let api = client("http://127.0.0.1:1".into());
    assert!(!format!("{api:?}").contains("very-secret"));
    assert!(!format!("{:?}", api.token()).contains("very-secret"));
}

#[test]
fn invalid_certificates_are_reported_before_any_request() {
    let config = ApiConfig {
        addr: "https://127.0.0.1:1".into(),
        ca_pem: "not a certificate".into(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: None,
    };
    let error = Api::new(config).expect_err("there is no authority in it");
    assert!(
        error
            .to_string()
            .contains("the authority for https://127.0.0.1:1")
    );
    assert!(matches!(
        Api::new(ApiConfig {
            addr: "127.0.0.1:4646".into(),
            ca_pem: String::new(),
            cert_pem: String::new(),
            key_pem: String::new(),
            token: None,
        }),
        Err(ApiError::BadAddress { .. })
    ));
}

#[tokio::test]
async fn a_closed_port_is_unreachable_and_retryable() {
    let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let addr = format!("http://{}", listener.local_addr().expect("it is bound"));
    drop(listener);
    let error = client(addr).leader().await.expect_err("the port is closed");
    assert!(matches!(error, ApiError::Unreachable { .. }), "{error:?}");
    assert!(!error.is_tls_refusal(), "{error:?}");
    assert!(error.is_retryable() && error.surely_not_applied());
}

#[tokio::test]
async fn a_missing_reply_times_out() {
    let router = Router::new().route(
        "/v1/status/leader",
        get(|| async { std::future::pending::<()>().await }),
    );
    let api = serve(router).await.timeout(Duration::from_millis(50));
    let error = api.leader().await.expect_err("it never answers");
    assert!(matches!(error, ApiError::TimedOut { .. }), "{error:?}");
    assert!(!error.surely_not_applied());
}

#[tokio::test]
async fn the_headers_of_replies_are_read() {
    let router = Router::new().route(
        "/v1/nodes",
        get(|headers: HeaderMap, uri: axum::http::Uri| async move {
            assert_eq!(headers["x-nomad-token"], "very-secret");
            let query = uri.query().unwrap_or_default();
            assert_eq!(query, "stale=true&index=7&wait=2000ms");
            (
                [
                    ("x-nomad-index", "42"),
                    ("x-nomad-knownleader", "false"),
                    ("x-nomad-lastcontact", "1500"),
                ],
                "[]",
            )
        }),
    );
    let api = serve(router).await;
    let query = Query::default().stale().blocking(7, Duration::from_secs(2));
    let reply = api.get::<Value>("nodes", &query).await.expect("a reply");
    assert_eq!(reply.index, Some(42));
    assert_eq!(reply.known_leader, Some(false));
    assert_eq!(reply.last_contact, Some(Duration::from_millis(1500)));
}

#[tokio::test]
async fn empty_and_null_replies_are_not_errors() {
    let router = Router::new()
        .route("/v1/job/x/deployment", get(|| async { "null" }))
        .route("/v1/job/x/allocations", get(|| async { "null" }))
        .route("/v1/nodes", get(|| async { "" }))
        .route(
            "/v1/job/x",
            get(|| async { r#"{"ID":"x","Meta":null,"TaskGroups":null,"New":1}"# }),
        );
    let api = serve(router).await;
    assert_eq!(api.latest_deployment("x").await.expect("a reply"), None);
    assert_eq!(api.job_allocations("x").await.expect("a reply"), []);
    assert_eq!(api.nodes().await.expect("a reply"), []);
    assert_eq!(api.job("x").await.expect("a reply").id, "x");
}

#[tokio::test]
async fn an_unhealthy_cluster_is_not_an_error() {
    let router = Router::new().route(
        "/v1/operator/autopilot/health",
        get(|| async {
            let body = r#"{"Healthy":false,"Servers":[{"Name":"server-1.global"}]}"#;
            (StatusCode::TOO_MANY_REQUESTS, body)
        }),
    );
    let health = serve(router).await.autopilot_health().await;
    let health = health.expect("429 carries a body");
    assert!(!health.healthy);
    assert_eq!(health.servers[0].name, "server-1.global");
}

#[tokio::test]
async fn an_error_contains_the_agents_message() {
    let refuse = || async {
        let message = "job not found\n";
        (StatusCode::NOT_FOUND, message).into_response()
    };
    let api = serve(Router::new().fallback(any(refuse))).await;
    let error = api.job("a/b").await.expect_err("404");
    assert_eq!(error.status(), Some(404));
    assert_eq!(error.body(), Some("job not found"));
    let text = error.to_string();
    assert!(text.starts_with("`GET /v1/job/a%2Fb` at http://"), "{text}");
    assert!(text.ends_with("HTTP 404: job not found"), "{text}");
}

/// Returns a server on which the evaluation of a stop is pending for this many reads, and the requests that it gets.
async fn slow_scheduler(pending_reads: usize) -> (Api, Arc<std::sync::Mutex<Vec<String>>>) {
    let requests = Arc::new(std::sync::Mutex::new(Vec::new()));
    let seen = requests.clone();
    let answer = move |method: Method, uri: axum::http::Uri| async move {
        let mut seen = seen.lock().unwrap();
        seen.push(format!("{method} {uri}"));
        match method {
            Method::DELETE => r#"{"EvalID":"stop"}"#,
            _ if seen.len() <= pending_reads.saturating_add(1) => r#"{"Status":"pending"}"#,
            _ => r#"{"Status":"complete"}"#,
        }
    };
    (serve(Router::new().fallback(answer)).await, requests)
}

#[tokio::test]
async fn a_job_is_purged_only_after_its_stop_was_evaluated() {
    let (api, requests) = slow_scheduler(1).await;
    let stale = api.stale();
    let purged = stale.purge_job("web", Duration::from_secs(60)).await;
    purged.expect("the evaluation ends");
    let expected = [
        "DELETE /v1/job/web?purge=false&stale=true",
        "GET /v1/evaluation/stop",
        "GET /v1/evaluation/stop",
        "DELETE /v1/job/web?purge=true&stale=true",
    ];
    assert_eq!(*requests.lock().unwrap(), expected);
}

#[tokio::test]
async fn a_job_whose_stop_is_never_evaluated_is_not_purged() {
    let (api, requests) = slow_scheduler(usize::MAX).await;
    let purged = api.purge_job("web", Duration::from_millis(100)).await;
    let error = purged.expect_err("the evaluation stays pending");
    assert!(!error.is_retryable(), "{error}");
    let requests = requests.lock().unwrap();
    assert!(
        !requests
            .iter()
            .any(|request| request.contains("purge=true"))
    );
}

#[tokio::test]
async fn a_client_for_a_namespace_names_it_in_its_calls() {
    let (api, requests) = slow_scheduler(0).await;
    let api = api.in_namespace("old").in_namespace("shop");
    api.stop_job("web", false).await.expect("a reply");
    let expected = ["DELETE /v1/job/web?purge=false&namespace=shop"];
    assert_eq!(*requests.lock().unwrap(), expected);
}

#[tokio::test]
async fn a_stream_that_stays_silent_or_is_dropped_has_its_status() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    for (body, is_dropped) in [("", false), ("", true), ("2\r\n{}\r\n", true)] {
        let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0))
            .await
            .unwrap();
        let api = client(format!("http://{}", listener.local_addr().unwrap()));
        let server = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
            let reply = format!("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{body}");
            stream.write_all(reply.as_bytes()).await.unwrap();
            (!is_dropped).then_some(stream)
        };
        let request = Exchange::new("GET", "event/stream");
        let (answer, _open) =
            tokio::join!(api.listen(&request, Duration::from_millis(200)), server);
        let answer = answer.expect("there was a status");
        assert_eq!(
            (answer.status, answer.body.is_empty()),
            (200, body.is_empty())
        );
    }
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn an_agent_with_a_new_address_is_reached_with_its_old_name() {
    // The same port on two addresses of this machine.
    let first = tokio::net::TcpListener::bind(("127.0.0.1", 0))
        .await
        .unwrap();
    let port = first.local_addr().unwrap().port();
    let second = tokio::net::TcpListener::bind(("127.0.0.2", port)).await;
    let second = second.expect("all of 127.0.0.0/8 is this machine's on Linux");
    for (listener, leader) in [(first, "one:4647"), (second, "two:4647")] {
        let answer = move || async move { axum::Json(leader) };
        let router = axum::Router::new().fallback(answer);
        tokio::spawn(async move { axum::serve(listener, router).await });
    }
    let place = SharedAddress::new(([127, 0, 0, 1], port).into());
    let config = ApiConfig {
        addr: format!("http://server.global.nomad:{port}"),
        ca_pem: String::new(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: None,
    };
    let api = Api::at(config, place.clone()).unwrap();
    assert_eq!(api.leader().await.unwrap().as_deref(), Some("one:4647"));
    place.move_to(([127, 0, 0, 2], port).into());
    // An existing connection would still use the old address. Clones that were made earlier use the new
    // address, too.
    let moved = api.showing(None).unwrap();
    assert_eq!(moved.leader().await.unwrap().as_deref(), Some("two:4647"));
}

/// Calls a TLS server that only accepts certificates of its own authority. The client trusts the authority `trusted`,
/// and presents a certificate of `presented`.
async fn handshake_error(
    own: &CertificateAuthority,
    trusted: &CertificateAuthority,
    presented: &CertificateAuthority,
) -> ApiError {
    let der = |pair: &CertificateAndKey| {
        CertificateDer::from_pem_slice(pair.certificate.as_bytes()).unwrap()
    };
    let provider = crate::tls::provider();
    let mut roots = rustls::RootCertStore::empty();
    roots.add(der(own.pair())).unwrap();
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
    let leaf = own.server_leaf(vec!["127.0.0.1".to_owned()]).unwrap();
    let key = PrivateKeyDer::from_pem_slice(leaf.key.as_bytes()).unwrap();
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier.build().unwrap())
        .with_single_cert(vec![der(&leaf)], key)
        .unwrap();
    let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let addr = format!("https://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut connection = rustls::ServerConnection::new(config.into()).unwrap();
        connection.complete_io(&mut stream).unwrap_err();
        // Closing the connection could discard the alert before the client has read it.
        stream
    });
    let caller = presented.cli_leaf().unwrap();
    let api = Api::new(ApiConfig {
        addr,
        ca_pem: trusted.pair().certificate.clone(),
        cert_pem: caller.certificate,
        key_pem: caller.key,
        token: None,
    });
    let error = api.unwrap().leader().await.unwrap_err();
    server.join().unwrap();
    error
}

#[tokio::test]
async fn a_failed_handshake_shows_which_side_refused_the_other() {
    let authority =
        || CertificateAuthority::new("global", time::OffsetDateTime::now_utc()).unwrap();
    let (own, foreign) = (authority(), authority());

    let by_agent = handshake_error(&own, &own, &foreign).await;
    assert!(by_agent.is_tls_refusal(), "{by_agent}");
    assert!(by_agent.certificate_problem().is_none(), "{by_agent}");

    let by_client = handshake_error(&own, &foreign, &own).await;
    assert!(!by_client.is_tls_refusal(), "{by_client}");
    assert!(by_client.certificate_problem().is_some(), "{by_client}");
}
