//! Passes a browser's requests on to a server, with the cluster's certificate and token.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use nomad_harness::causes::with_causes;
use nomad_harness::nomad::Api;
use reqwest::Body;
use tokio::net::TcpListener;

use super::guard::{Access, Guard, page_that_opens};

/// A request is kept in memory, so that it can be sent to another server.
const BODY_MAX: usize = 64 << 20;
const TOKEN: &str = "x-nomad-token";

type Error = Box<dyn std::error::Error + Send + Sync>;

struct Proxy {
    guard: Guard,
    servers: Vec<Api>,
    /// The server that answered last. If it is gone, e.g. after `rehearse inject kill leader`, the next one is used.
    current: AtomicUsize,
}

pub async fn serve(listener: TcpListener, guard: Guard, servers: Vec<Api>) {
    let current = AtomicUsize::new(0);
    let proxy = Arc::new(Proxy {
        guard,
        servers,
        current,
    });
    while let Ok((stream, _)) = listener.accept().await {
        let proxy = proxy.clone();
        let service = service_fn(move |request| {
            let proxy = proxy.clone();
            async move { Ok::<_, Infallible>(proxy.answer(request).await) }
        });
        let connection = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        // Errors are ignored: the browser may close the connection at any time.
        tokio::spawn(async move { connection.with_upgrades().await.is_ok() });
    }
}

impl Proxy {
    async fn answer(&self, request: Request<Incoming>) -> Response<Body> {
        let response = match self.guard.check(&request) {
            Access::First { cookie } => Response::builder()
                .status(StatusCode::OK)
                .header(header::CONTENT_TYPE, "text/html")
                .header(header::SET_COOKIE, cookie)
                .body(page_that_opens("/ui/").into()),
            Access::Refused => plain_text(
                StatusCode::FORBIDDEN,
                "Only the browser that opened the link has access. For a new link, start `rehearse ui` again.\n".to_owned(),
            ),
            Access::Allowed => match self.pass_on(request).await {
                Ok(response) => Ok(response),
                Err(error) => plain_text(StatusCode::BAD_GATEWAY, with_causes(error.as_ref())),
            },
        };
        response.expect("the headers are constants and digits")
    }

    async fn pass_on(&self, mut request: Request<Incoming>) -> Result<Response<Body>, Error> {
        let browser = hyper::upgrade::on(&mut request);
        let (mut head, body) = request.into_parts();
        let body = Limited::new(body, BODY_MAX).collect().await?.to_bytes();
        for name in [
            header::HOST,
            header::ORIGIN,
            header::COOKIE,
            header::TRANSFER_ENCODING,
        ] {
            head.headers.remove(name);
        }
        // A user who signs in with another token sees what that one allows.
        let has_token = head
            .headers
            .get(TOKEN)
            .is_some_and(|token| !token.is_empty());
        if let Some(token) = self
            .servers
            .first()
            .and_then(Api::token)
            .filter(|_| !has_token)
        {
            head.headers
                .insert(TOKEN, HeaderValue::from_str(token.secret())?);
        }
        let mut path = head
            .uri
            .path_and_query()
            .map_or("/", |path| path.as_str())
            .to_owned();
        if !has_token {
            // Otherwise, `exec` takes the token from the first message of its WebSocket, where the UI has none.
            path = path.replace("ws_handshake=true", "ws_handshake=false");
        }
        let first = self.current.load(Ordering::Relaxed);
        for at in (first..self.servers.len()).chain(0..first) {
            let server = &self.servers[at];
            // A paused server keeps its connections open, and the request itself may wait for minutes by design.
            let is_last = (at + 1) % self.servers.len() == first;
            let sign_of_life = server.stale().timeout(std::time::Duration::from_secs(2));
            if !is_last
                && sign_of_life
                    .leader()
                    .await
                    .is_err_and(|error| error.status().is_none())
            {
                continue;
            }
            let call = server
                .http()
                .request(head.method.clone(), format!("{}{path}", server.addr()));
            match call
                .headers(head.headers.clone())
                .body(body.clone())
                .send()
                .await
            {
                Err(error) if error.is_connect() => {}
                answer => {
                    self.current.store(at, Ordering::Relaxed);
                    return Ok(response_of(answer?, browser));
                }
            }
        }
        Err("no server of the cluster answers".into())
    }
}

fn plain_text(status: StatusCode, text: String) -> hyper::http::Result<Response<Body>> {
    Response::builder()
        .status(status)
        .header(header::CONTENT_TYPE, "text/plain; charset=utf-8")
        .body(text.into())
}

/// Returns a server's answer. If it opens a WebSocket, also connects that with the browser.
fn response_of(answer: reqwest::Response, browser: OnUpgrade) -> Response<Body> {
    if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
        return answer.into();
    }
    let mut response = Response::new(Body::default());
    *response.status_mut() = answer.status();
    *response.headers_mut() = answer.headers().clone();
    tokio::spawn(async move {
        let (mut server, browser) = (answer.upgrade().await.ok()?, browser.await.ok()?);
        tokio::io::copy_bidirectional(&mut server, &mut TokioIo::new(browser))
            .await
            .ok()
    });
    response
}
