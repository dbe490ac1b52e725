//! Serves a cluster's API without TLS on 127.0.0.1. Each request goes to a working server, with the client certificate.

mod servers;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt as _, stream};
use hyper::body::Incoming;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Target as _;
use reqwest::Body;
use tokio::net::TcpListener;
use tokio::sync::oneshot;

use self::servers::Servers;
use crate::access::nomad_variables;
use crate::failure::Failure;

/// The pause after a failed `accept`, e.g. for lack of file descriptors.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(50);
const GIVEN_UP: &str = "the server reaches no leader any more; send the request again";

type Error = Box<dyn std::error::Error + Send + Sync>;
/// A callback of the proxy that may change a request, or return the response to it.
pub type ProxyFilter = Box<dyn Fn(&mut Request<Incoming>) -> Option<Response<Body>> + Send + Sync>;

/// A proxy that adds no token. It ends when this is dropped.
pub struct ApiProxy {
    pub address: SocketAddr,
    _stop: oneshot::Sender<()>,
}

impl ApiProxy {
    /// It has its own thread and connections, so that a test may block its runtime with a synchronous client.
    pub fn start(cluster: &LocalCluster) -> Result<Self, Failure> {
        // The machines of `--from` may have no TLS.
        let own = cluster
            .folder()
            .read_cli(&cluster.record().spec.region)
            .ok();
        let pair = own
            .as_ref()
            .map(|(_, pair)| (pair.certificate.as_str(), pair.key.as_str()));
        let servers = servers_of(cluster).with_clients(|api| api.showing(pair))?;
        Self::spawn(servers).map_err(Failure::environment)
    }

    fn spawn(servers: AgentDirectory) -> std::io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let (address, (stop, stopped)) = (listener.local_addr()?, oneshot::channel());
        let filter: ProxyFilter = Box::new(move |request| {
            let refusal =
                "This address accepts no requests from web pages, or for other host names.\n";
            (!is_direct(request.headers(), address))
                .then(|| plain_text(StatusCode::FORBIDDEN, refusal.to_owned()))
        });
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let listener = {
            let _context = runtime.enter();
            TcpListener::from_std(listener)?
        };
        let serving = Box::pin(serve(listener, filter, None, servers));
        std::thread::spawn(move || {
            drop(runtime.block_on(futures::future::select(serving, stopped)))
        });
        Ok(Self {
            address,
            _stop: stop,
        })
    }

    /// Returns `NOMAD_ADDR` and `NOMAD_TOKEN` for the proxy at this address.
    pub fn variables(
        cluster: &LocalCluster,
        address: SocketAddr,
    ) -> BTreeMap<&'static str, String> {
        let mut variables = nomad_variables(cluster, &cluster.agents()[0]);
        variables.retain(|name, _| *name == "NOMAD_TOKEN");
        variables.insert("NOMAD_ADDR", format!("http://{address}"));
        variables
    }
}

/// Returns whether a request is for this address, and not from another site. Another `Host` is a page whose DNS entry
/// points to 127.0.0.1.
pub fn is_direct(headers: &HeaderMap, address: SocketAddr) -> bool {
    let is_for = |host: String| {
        let mut origins = headers.get_all(header::ORIGIN).iter();
        headers.get_all(header::HOST).iter().eq([&host])
            && origins.all(|origin| *origin == format!("http://{host}"))
    };
    is_for(address.to_string()) || is_for(format!("localhost:{}", address.port()))
}

pub fn servers_of(cluster: &LocalCluster) -> AgentDirectory {
    let agents = AgentDirectory::of(cluster).of_region(None);
    let clients = agents.of_role(Role::Client);
    agents.without(&clients.map(|client| client.info.name.clone()).collect())
}

struct Proxy {
    filter: ProxyFilter,
    page_script: Option<&'static str>,
    servers: Servers,
}

/// `page_script` is the path of a script that the pages of Nomad's UI load before their own.
pub async fn serve(
    listener: TcpListener,
    filter: ProxyFilter,
    page_script: Option<&'static str>,
    servers: AgentDirectory,
) {
    let servers = Servers::new(servers);
    let proxy = Arc::new(Proxy {
        filter,
        page_script,
        servers,
    });
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            poll::rest(ACCEPT_AGAIN_AFTER).await;
            continue;
        };
        let proxy = proxy.clone();
        let service = service_fn(move |request| {
            let proxy = proxy.clone();
            async move { Ok::<_, Infallible>(proxy.answer(request).await) }
        });
        let connection = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        // Errors are ignored: the client may close the connection at any time.
        tokio::spawn(async move { connection.with_upgrades().await.is_ok() });
    }
}

impl Proxy {
    async fn answer(&self, mut request: Request<Incoming>) -> Response<Body> {
        if let Some(response) = (self.filter)(&mut request) {
            return response;
        }
        let response = self.pass_on(request).await;
        response.unwrap_or_else(|error| {
            plain_text(StatusCode::BAD_GATEWAY, with_causes(error.as_ref()))
        })
    }

    async fn pass_on(&self, mut request: Request<Incoming>) -> Result<Response<Body>, Error> {
        let client = hyper::upgrade::on(&mut request);
        let (mut head, body) = request.into_parts();
        for name in [
            header::HOST,
            header::ORIGIN,
            header::COOKIE,
            header::TRANSFER_ENCODING,
        ] {
            head.headers.remove(name);
        }
        let script = self.page_script.filter(|_| is_of_ui(&head.uri));
        if script.is_some() {
            head.headers.remove(header::ACCEPT_ENCODING);
        }
        let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
        let server = self
            .servers
            .choose(&head.uri)
            .await
            .ok_or("no server of the cluster responds")?;
        let url = format!("{}{path}", server.api.addr());
        let call = server.api.http().request(head.method, url);
        let call = call.headers(head.headers).body(Body::wrap(body));
        let given_up = self.servers.given_up(server);
        let respond = async {
            let answer = call.send().await?;
            match script {
                Some(script) if is_page(&answer) => page_with_script(answer, script).await,
                _ => Ok(response_of(answer, client, given_up.clone())),
            }
        };
        tokio::select! {
            response = respond => response,
            () = given_up.clone() => Err(GIVEN_UP.into()),
        }
    }
}

/// Returns whether a request is for a file of Nomad's UI. These are the same on all clusters.
pub fn is_of_ui(uri: &Uri) -> bool {
    // The request that is passed on has no `..` any more.
    let sent = reqwest::Url::parse(&format!("http://agent{}", uri.path()));
    sent.is_ok_and(|url| url.path().starts_with("/ui/"))
}

fn is_page(answer: &reqwest::Response) -> bool {
    let kind = answer.headers().get(header::CONTENT_TYPE);
    answer.status() == StatusCode::OK
        && kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"))
}

async fn page_with_script(
    answer: reqwest::Response,
    script: &str,
) -> Result<Response<Body>, Error> {
    let mut headers = answer.headers().clone();
    headers.remove(header::CONTENT_LENGTH);
    let page = answer.text().await?;
    let page = page.replacen(
        "<script",
        &format!("<script src=\"{script}\"></script><script"),
        1,
    );

    let mut response = Response::new(page.into());
    *response.headers_mut() = headers;
    Ok(response)
}

pub fn plain_text(status: StatusCode, text: String) -> Response<Body> {
    let mut response = Response::new(text.into());
    *response.status_mut() = status;
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("text/plain; charset=utf-8"),
    );
    response
}

/// Returns a server's response. If it opens a WebSocket, also connects that with the client. Both break off when the
/// server is given up.
fn response_of(
    answer: reqwest::Response,
    client: OnUpgrade,
    given_up: impl Future<Output = ()> + Send + 'static,
) -> Response<Body> {
    let mut response = Response::new(Body::default());
    *response.status_mut() = answer.status();
    *response.headers_mut() = answer.headers().clone();
    if answer.status() == StatusCode::SWITCHING_PROTOCOLS {
        let connect = async move {
            let (mut server, client) = (answer.upgrade().await.ok()?, client.await.ok()?);
            let mut client = TokioIo::new(client);
            tokio::io::copy_bidirectional(&mut server, &mut client)
                .await
                .ok()
        };
        tokio::spawn(futures::future::select(Box::pin(connect), Box::pin(given_up)).map(drop));
        return response;
    }
    let pieces = stream::try_unfold(
        (answer, Box::pin(given_up)),
        |(mut answer, mut given_up)| async {
            let piece = tokio::select! {
                biased;
                piece = answer.chunk() => piece?,
                () = &mut given_up => return Err(Error::from(GIVEN_UP)),
            };
            Ok(piece.map(|piece| (piece, (answer, given_up))))
        },
    );
    *response.body_mut() = Body::wrap_stream(pieces);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_address_and_localhost_are_direct() {
        for (host, origin, expected) in [
            ("127.0.0.1:8000", None, true),
            ("localhost:8000", None, true),
            ("localhost:8000", Some("http://localhost:8000"), true),
            ("localhost:8000", Some("http://localhost:3000"), false),
            ("localhost:8000", Some("null"), false),
            ("localhost:8001", None, false),
            ("localhost.example:8000", None, false),
            ("shop.localhost:8000", None, false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, HeaderValue::from_static(host));
            if let Some(origin) = origin {
                headers.insert(header::ORIGIN, HeaderValue::from_static(origin));
            }
            let address = (Ipv4Addr::LOCALHOST, 8000).into();
            assert_eq!(is_direct(&headers, address), expected, "{host} {origin:?}");
        }
    }
}
