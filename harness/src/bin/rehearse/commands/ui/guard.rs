//! Decides who may use the UI. Every request gets the management token, so other users of this machine and other pages
//! in the browser must be kept out.

use std::net::SocketAddr;
use std::sync::Mutex;

use hyper::header::{CONTENT_TYPE, COOKIE, HeaderName, HeaderValue, SET_COOKIE};
use hyper::{Request, Response, StatusCode};
use nomad_harness::proxy;

const TOKEN: &str = "x-nomad-token";

/// What to do with a request.
#[derive(Debug, PartialEq, Eq)]
enum Access {
    /// It has opened the link. It gets this cookie.
    First {
        cookie: String,
    },
    Allowed,
    Refused,
}

pub struct Guard {
    host: SocketAddr,
    /// The path of the link, until it is used.
    link: Mutex<Option<String>>,
    /// `NAME=VALUE`. Browsers share cookies between ports, so the name contains the port.
    cookie: String,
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

/// Returns a page that goes on to an address. After a redirect from another site, browsers would not send the cookie.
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
            cookie: format!("rehearse-{}={}", address.port(), random()),
        }
    }

    pub fn link(&self) -> String {
        let path = self.link.lock().ok().and_then(|path| path.clone());
        format!("http://{}{}", self.host, path.unwrap_or_default())
    }

    /// Returns the filter that gives the allowed requests this token.
    pub fn into_filter(self, token: Option<HeaderValue>) -> proxy::ProxyFilter {
        Box::new(move |request| match self.check(request) {
            Access::First { cookie } => {
                let page = Response::builder()
                    .header(CONTENT_TYPE, "text/html")
                    .header(SET_COOKIE, cookie);
                Some(
                    page.body(page_that_opens("/ui/").into())
                        .expect("the headers are constants and digits"),
                )
            }
            Access::Refused => {
                let text = "Only the browser that opened the link has access. For a new link, start `rehearse ui` again.\n";
                Some(proxy::plain_text(StatusCode::FORBIDDEN, text.to_owned()))
            }
            // A user who signs in with another token sees what that one allows.
            Access::Allowed
                if request
                    .headers()
                    .get(TOKEN)
                    .is_some_and(|own| !own.is_empty()) =>
            {
                None
            }
            Access::Allowed => {
                if let Some(token) = &token {
                    request.headers_mut().insert(TOKEN, token.clone());
                }
                // Otherwise, `exec` takes the token from the first message of its WebSocket, where the UI has none.
                let uri = request
                    .uri()
                    .to_string()
                    .replace("ws_handshake=true", "ws_handshake=false");
                if let Ok(uri) = uri.parse() {
                    *request.uri_mut() = uri;
                }
                None
            }
        })
    }

    fn check<B>(&self, request: &Request<B>) -> Access {
        if !proxy::is_direct(request.headers(), self.host) {
            return Access::Refused;
        }
        let path = request.uri().path();
        if let Ok(mut link) = self.link.lock()
            && link.take_if(|link| is_same(link, path)).is_some()
        {
            let cookie = format!("{}; Path=/; HttpOnly; SameSite=Strict", self.cookie);
            return Access::First { cookie };
        }
        // A page on another port of 127.0.0.1 gets the cookie sent, and its images have no `Origin`.
        let site = request.headers().get("sec-fetch-site");
        let is_our_page = site.is_none_or(|site| site == "same-origin" || site == "none");
        let mut cookies = header_values(request, COOKIE).flat_map(|line| line.split(';'));
        if is_our_page && cookies.any(|cookie| is_same(cookie.trim(), &self.cookie)) {
            Access::Allowed
        } else {
            Access::Refused
        }
    }
}

fn header_values<B>(request: &Request<B>, name: HeaderName) -> impl Iterator<Item = &str> {
    let values = request.headers().get_all(name);
    values
        .into_iter()
        .map(|value| value.to_str().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_browser_that_opened_the_link_gets_access() {
        let guard = Guard::new("127.0.0.1:8000".parse().unwrap());
        let check = |path: &str, headers: &[(&str, &str)]| {
            let add = |request: hyper::http::request::Builder, (name, value): &(&str, &str)| {
                request.header(*name, *value)
            };
            guard.check(
                &headers
                    .iter()
                    .fold(Request::get(path), add)
                    .body(())
                    .unwrap(),
            )
        };
        let (link, host) = (guard.link(), ("host", "127.0.0.1:8000"));
        assert_eq!(check("/open/0", &[host]), Access::Refused);
        assert_eq!(
            check(&link, &[("host", "other.example:8000")]),
            Access::Refused
        );
        let Access::First { cookie } = check(&link, &[host]) else {
            panic!("the link does not work");
        };
        assert_eq!(check(&link, &[host]), Access::Refused, "it works once");
        let cookies = format!("a=b; {}", cookie.split(';').next().unwrap());
        let cookie = ("cookie", cookies.as_str());
        let own = [
            host,
            cookie,
            ("origin", "http://127.0.0.1:8000"),
            ("sec-fetch-site", "same-origin"),
        ];
        assert_eq!(check("/v1/jobs", &own), Access::Allowed);
        for headers in [
            &[host][..],
            &[cookie],
            &[host, ("cookie", "rehearse-8000=0")],
            &[("host", "other.example:8000"), cookie],
            &[host, cookie, ("origin", "http://127.0.0.1:8001")],
            &[host, cookie, ("origin", "null")],
            &[host, cookie, ("sec-fetch-site", "same-site")],
        ] {
            assert_eq!(check("/v1/jobs", headers), Access::Refused, "{headers:?}");
        }
    }
}
