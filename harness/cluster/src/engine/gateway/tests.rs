//! All hosts of these tests are answered by servers of their own.

use std::sync::{Arc, Mutex};

use axum::http::Uri;
use axum::response::{IntoResponse as _, Redirect};

use super::*;

type Requests = Arc<Mutex<Vec<String>>>;

/// Starts a server that redirects to its query. Returns its address, and the paths that it was asked for.
async fn server() -> (String, Requests) {
    let requests = Requests::default();
    let seen = requests.clone();
    let router = axum::Router::new().fallback(move |uri: Uri| async move {
        seen.lock().unwrap().push(uri.path().to_owned());
        match (uri.path(), uri.query()) {
            (_, Some(target)) => Redirect::temporary(target).into_response(),
            ("/m/none_1.deb", _) => StatusCode::NOT_FOUND.into_response(),
            ("/m/busy", _) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
            _ => "content".into_response(),
        }
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    (address, requests)
}

async fn gateway() -> (PackageGateway, Requests, tempfile::TempDir) {
    let ((address, requests), cache) = (server().await, tempfile::tempdir().unwrap());
    let host = format!("files.test={address}/m").parse().unwrap();
    (
        PackageGateway::new(&[host], None, cache.path()).unwrap(),
        requests,
        cache,
    )
}

async fn get(gateway: &PackageGateway, path: &str) -> Result<String, Unfetched> {
    let answer = gateway
        .fetch("GET", &format!("https://files.test/{path}"))
        .await?;
    Ok(String::from_utf8(answer).unwrap())
}

#[tokio::test]
async fn only_get_and_head_leave() {
    let (gateway, requests, _cache) = gateway().await;
    for method in ["POST", "PUT", "DELETE", "CONNECT"] {
        assert!(matches!(
            gateway.fetch(method, "http://files.test/a").await,
            Err(Unfetched::Method)
        ));
    }
    assert!(
        gateway
            .fetch("HEAD", "http://files.test/../b")
            .await
            .unwrap()
            .ends_with(b"\r\n\r\n")
    );
    assert_eq!(*requests.lock().unwrap(), ["/m/b"]);
}

#[tokio::test]
async fn another_server_is_not_asked_even_after_a_redirect() {
    let ((gateway, _, _cache), (other, requests)) = (gateway().await, server().await);
    assert!(matches!(
        gateway.fetch("GET", &other).await,
        Err(Unfetched::Address)
    ));
    assert!(matches!(
        get(&gateway, &format!("a?{other}")).await,
        Err(Unfetched::Address)
    ));
    assert!(requests.lock().unwrap().is_empty());
    assert!(get(&gateway, "a?/m/b").await.unwrap().ends_with("content"));
    assert!(
        get(&gateway, "a?http://files.test/b")
            .await
            .unwrap()
            .starts_with("HTTP/1.1 307")
    );
    for host in [
        "sub.files.test",
        "files.test@other.test",
        "files.test:81",
        "notdebian.org",
        "debian.org.test",
    ] {
        assert!(
            gateway
                .source_of(&format!("http://{host}").parse().unwrap())
                .is_err(),
            "{host}"
        );
    }
}

#[tokio::test]
async fn a_404_is_an_answer_and_only_versioned_files_are_cached() {
    let (gateway, requests, _cache) = gateway().await;
    for _ in 0..2 {
        assert!(
            get(&gateway, "none_1.deb")
                .await
                .unwrap()
                .starts_with("HTTP/1.1 404")
        );
        for path in ["a_1.0_all.deb", "a-x86_64.zip"] {
            assert!(get(&gateway, path).await.unwrap().ends_with("content"));
        }
    }
    assert_eq!(
        requests.lock().unwrap()[3..],
        ["/m/none_1.deb", "/m/a-x86_64.zip"]
    );
    assert!(matches!(
        get(&gateway, "busy").await,
        Err(Unfetched::Status(_))
    ));
}

#[test]
fn only_other_hosts_can_be_allowed() {
    for text in [
        "",
        "*.test",
        "127.0.0.1",
        "https://a.test",
        "a.test:81",
        "a.test=b",
        "a.test=http://u:p@b.test",
    ] {
        assert!(text.parse::<AllowedHost>().is_err(), "{text}");
    }
}
