//! Decides who may use the UI. Every request gets the management token, so other users of this machine and other pages
//! in the browser must be kept out.
//!
//! A cookie would not do, because browsers send it to all ports of its host. So the link puts a key into the browser's
//! `localStorage`, which is separate for each port, and `key.js` adds it to the UI's requests.

use std::net::SocketAddr;
use std::sync::Mutex;

use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};
use nomad_harness::proxy;
use reqwest::Body;

const TOKEN: &str = "x-nomad-token";
/// The name of the key in the storage, as a header, and as the last parameter of a WebSocket's address.
const KEY: &str = "x-rehearse-key";
pub const SCRIPT_PATH: &str = "/rehearse/key.js";
const SCRIPT: &str = include_str!("key.js");

/// What to do with a request.
#[derive(Debug, PartialEq, Eq)]
enum Access {
    /// It has opened the link, and gets the key.
    First,
    Script,
    /// It is for the UI's own files, which say nothing about the cluster.
    Public,
    Allowed,
    Refused,
}

pub struct Guard {
    host: SocketAddr,
    /// The path of the link, until it is used.
    link: Mutex<Option<String>>,
    key: String,
}

fn random() -> String {
    format!("{:032x}", rand::random::<u128>())
}

/// Compares secrets in a time that does not depend on where they differ.
fn is_same(text: &str, other: &str) -> bool {
    let differences = text
        .bytes()
        .zip(other.bytes())
        .fold(0, |all, (a, b)| all | (a ^ b));
    text.len() == other.len() && std::hint::black_box(differences) == 0
}

/// Returns a page that goes on to an address.
pub fn page_that_opens(address: &str) -> String {
    format!(
        "<!doctype html><meta http-equiv=\"refresh\" content=\"0;url={address}\"><title>Nomad</title>\n"
    )
}

impl Guard {
    pub fn new(address: SocketAddr) -> Self {
        Self {
            host: address,
            link: Mutex::new(Some(format!("/open/{}", random()))),
            key: random(),
        }
    }

    pub fn link(&self) -> String {
        let path = self.link.lock().ok().and_then(|path| path.clone());
        format!("http://{}{}", self.host, path.unwrap_or_default())
    }

    /// Returns the filter that gives the allowed requests this token.
    pub fn into_filter(self, token: Option<HeaderValue>) -> proxy::ProxyFilter {
        Box::new(move |request| match self.check(request) {
            Access::First => Some(own_file("text/html", self.page_with_key())),
            Access::Script => Some(own_file("text/javascript", SCRIPT.to_owned())),
            Access::Public => None,
            Access::Allowed => {
                add_token(request, token.as_ref());
                None
            }
            Access::Refused => {
                let text = "Only the browser that opened the link has access. For a new link, start `rehearse ui` again.\n";
                Some(proxy::plain_text(StatusCode::FORBIDDEN, text.to_owned()))
            }
        })
    }

    fn page_with_key(&self) -> String {
        let key = &self.key;
        format!(
            "<!doctype html><title>Nomad</title>\
             <script>localStorage.setItem('{KEY}', '{key}'); location.replace('/ui/')</script>\n"
        )
    }

    /// Also removes the key, which is not for Nomad.
    fn check<B>(&self, request: &mut Request<B>) -> Access {
        if !proxy::is_direct(request.headers(), self.host) {
            return Access::Refused;
        }
        if take_key(request).is_some_and(|key| is_same(&key, &self.key)) {
            return Access::Allowed;
        }
        if request.method() != Method::GET {
            return Access::Refused;
        }

        let path = request.uri().path();
        if let Ok(mut link) = self.link.lock()
            && link.take_if(|link| is_same(link, path)).is_some()
        {
            Access::First
        } else if path == SCRIPT_PATH {
            Access::Script
        } else if path == "/" || proxy::is_of_ui(request.uri()) {
            Access::Public
        } else {
            Access::Refused
        }
    }
}

fn take_key<B>(request: &mut Request<B>) -> Option<String> {
    if let Some(key) = request.headers_mut().remove(KEY) {
        return key.to_str().ok().map(str::to_owned);
    }
    let uri = request.uri().to_string();
    let (rest, key) = uri.rsplit_once(&format!("{KEY}="))?;
    *request.uri_mut() = rest.strip_suffix(['?', '&'])?.parse().ok()?;
    Some(key.to_owned())
}

fn add_token<B>(request: &mut Request<B>, token: Option<&HeaderValue>) {
    // A user who signs in with another token sees what that one allows.
    if request
        .headers()
        .get(TOKEN)
        .is_some_and(|own| !own.is_empty())
    {
        return;
    }
    if let Some(token) = token {
        request.headers_mut().insert(TOKEN, token.clone());
    }
    // Otherwise, `exec` takes the token from the first message of its WebSocket, where the UI has none.
    let uri = request.uri().to_string();
    if let Ok(uri) = uri
        .replace("ws_handshake=true", "ws_handshake=false")
        .parse()
    {
        *request.uri_mut() = uri;
    }
}

fn own_file(kind: &'static str, content: String) -> Response<Body> {
    let mut response = Response::new(content.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: (&str, &str) = ("host", "127.0.0.1:8000");

    fn guard() -> Guard {
        Guard::new(HOST.1.parse().unwrap())
    }

    fn get(path: &str, headers: &[(&str, &str)]) -> Request<()> {
        let mut request = Request::get(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        request.body(()).unwrap()
    }

    #[test]
    fn only_the_browser_that_opened_the_link_gets_access() {
        let guard = guard();
        let check = |path: &str, headers: &[(&str, &str)]| guard.check(&mut get(path, headers));
        let link = guard.link();
        assert_eq!(check("/open/0", &[HOST]), Access::Refused);
        assert_eq!(
            check(&link, &[("host", "other.example:8000")]),
            Access::Refused
        );
        assert_eq!(check(&link, &[HOST]), Access::First);
        assert_eq!(check(&link, &[HOST]), Access::Refused, "it works once");

        let key = (KEY, guard.key.as_str());
        let own = [HOST, key, ("origin", "http://127.0.0.1:8000")];
        assert_eq!(check("/v1/jobs", &own), Access::Allowed);
        for headers in [
            &[HOST][..],
            &[key],
            &[HOST, (KEY, "0")],
            &[("host", "other.example:8000"), key],
            &[HOST, key, ("origin", "http://127.0.0.1:8001")],
            &[HOST, key, ("origin", "null")],
        ] {
            assert_eq!(check("/v1/jobs", headers), Access::Refused, "{headers:?}");
        }
    }

    #[test]
    fn only_the_files_of_the_ui_need_no_key() {
        for (path, expected) in [
            ("/ui/jobs/web", Access::Public),
            (SCRIPT_PATH, Access::Script),
            ("/ui/../v1/jobs", Access::Refused),
            ("/ui/%2e%2e/v1/jobs", Access::Refused),
            ("/v1/jobs?next=/ui/", Access::Refused),
        ] {
            assert_eq!(guard().check(&mut get(path, &[HOST])), expected, "{path}");
        }
    }

    #[test]
    fn a_websocket_has_the_key_in_its_address_and_nomad_does_not_get_it() {
        let guard = guard();
        let mut request = get(&format!("/v1/exec?task=a&{KEY}={}", guard.key), &[HOST]);
        assert_eq!(guard.check(&mut request), Access::Allowed);
        assert_eq!(request.uri(), "/v1/exec?task=a");
    }
}
