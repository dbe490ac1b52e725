//! An HTTP request that a user has described, and what its answer must be.

use std::fmt;

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, Uri};
use serde::{Deserialize, Serialize};

/// An HTTP request. It succeeds if the status is below 400, and the answer contains `expect`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HttpCheck {
    /// Whether to use HTTPS. The certificate is not verified.
    pub tls: bool,
    /// In upper case.
    pub method: String,
    /// With the query.
    pub path: String,
    /// Names and values. They may be secrets, so they are not stored.
    #[serde(skip)]
    pub headers: Vec<(String, String)>,
    /// Not stored either.
    #[serde(skip)]
    pub body: String,
    /// A text that the answer must contain.
    pub expect: Option<String>,
}

impl HttpCheck {
    /// Returns a `GET` request.
    pub fn get(path: &str) -> Self {
        Self {
            tls: false,
            method: Method::GET.to_string(),
            path: path.to_owned(),
            headers: Vec::new(),
            body: String::new(),
            expect: None,
        }
    }

    /// Returns the value of the header `Host`, if it is set.
    pub fn host(&self) -> Option<&str> {
        let mut headers = self.headers.iter();
        let host = headers.find(|(name, _)| name.eq_ignore_ascii_case("host"));
        host.map(|(_, value)| value.as_str())
    }

    /// Returns what is sent, or why it cannot be sent. `host` is the default for the header `Host`.
    pub fn build(&self, host: &str) -> Result<hyper::Request<Full<Bytes>>, String> {
        let Self { method, path, .. } = self;
        let mut request = hyper::Request::new(Full::new(Bytes::from(self.body.clone())));
        *request.method_mut() = Method::from_bytes(method.as_bytes())
            .map_err(|_| format!("`{method}` is not an HTTP method"))?;
        let uri = path.parse::<Uri>().ok().filter(|_| path.starts_with('/'));
        *request.uri_mut() = uri.ok_or_else(|| {
            format!("the path `{path}` must begin with `/`, and have `%20` in place of a space")
        })?;
        let own = self.headers.iter();
        let own = own.map(|(name, value)| (name.as_str(), value.as_str()));
        for (name, value) in own.chain(self.host().is_none().then_some(("host", host))) {
            let key = HeaderName::from_bytes(name.as_bytes())
                .map_err(|_| format!("`{name}` is not the name of a header"))?;
            let value = HeaderValue::from_str(value)
                .map_err(|_| format!("the header `{name}` contains a control character"))?;
            request.headers_mut().append(key, value);
        }
        let close = HeaderValue::from_static("close");
        request.headers_mut().insert(header::CONNECTION, close);
        Ok(request)
    }
}

impl fmt::Display for HttpCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.path)
    }
}

/// The check that is made on a port: a request for the built-in web server's page, a TCP connection, or an HTTP
/// request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PortCheck {
    /// The page of the built-in web server, which names its allocation.
    Sample,
    /// Only whether it accepts a connection.
    Open,
    Http(HttpCheck),
}
