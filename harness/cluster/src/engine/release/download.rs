//! Downloads files from a release server. Large files continue after an interrupted transfer.
//!
//! Certificates are verified with the machine's own root certificates (including `SSL_CERT_FILE`),
//! because mirrors often use an internal authority. Proxies are taken from the usual variables, but not
//! used for this machine itself.

use std::error::Error;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reqwest::header::{CONTENT_RANGE, RANGE};
use reqwest::redirect::Policy;
use reqwest::{Client, Method, Response, StatusCode};
use tokio::io::AsyncWriteExt as _;

/// How many times an interrupted transfer is continued within one call. It is only continued if it
/// received something.
const RESUMPTIONS: u32 = 20;

/// The pauses before a request is sent again to a server that is away for a moment.
const RETRY_AFTER: [Duration; 3] = [
    Duration::from_millis(500),
    Duration::from_millis(1500),
    Duration::from_secs(3),
];

/// Size limit in bytes. The real files have 30 to 170 MB.
const LARGEST: u64 = 2 << 30;

/// Why a file could not be downloaded.
#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    /// The server does not have this file.
    #[error("`{url}` does not exist (404)")]
    NotFound { url: String },
    #[error("`{url}` returned {status}, expected 200")]
    Status { url: String, status: StatusCode },
    /// The server did not accept a connection.
    #[error("`{url}` cannot be reached")]
    Unreachable {
        url: String,
        #[source]
        source: reqwest::Error,
    },
    /// The server sent nothing for too long.
    #[error("`{url}` sent nothing for {}, after {}", seconds(.after), amount(*.received, *.total))]
    Stalled {
        url: String,
        /// Bytes received so far, including earlier transfers.
        received: u64,
        /// Size of the file in bytes, if the server reported it.
        total: Option<u64>,
        /// How long nothing was received.
        after: Duration,
    },
    /// The server was reached, but failed before the end of the file.
    #[error("the transfer of `{url}` was interrupted after {}", amount(*.received, *.total))]
    Broken {
        url: String,
        /// Bytes received so far, including earlier transfers.
        received: u64,
        /// Size of the file in bytes, if the server reported it.
        total: Option<u64>,
        #[source]
        source: Option<reqwest::Error>,
    },
    /// The file is too large.
    #[error("refusing `{url}`: larger than the {limit}-byte limit")]
    TooLarge { url: String, limit: u64 },
    #[error("cannot write `{}`", .path.display())]
    Disk {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("`{url}` cannot be trusted: this machine has no root certificates")]
    NoRoots { url: String },
    /// The HTTP client could not be created.
    #[error("cannot set up TLS")]
    Tls(#[source] Box<dyn std::error::Error + Send + Sync>),
}

impl DownloadError {
    /// Returns whether this machine does not trust the server's certificate.
    pub(crate) fn is_untrusted(&self) -> bool {
        let is_of_certificate = |cause: &(dyn Error + 'static)| {
            matches!(
                cause.downcast_ref(),
                Some(rustls::Error::InvalidCertificate(_))
            )
        };
        causes(self).any(is_of_certificate) || matches!(self, Self::NoRoots { .. })
    }
}

/// Returns an error and its causes, also those that an `io::Error` wraps, which `source` skips.
fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| {
        match error.downcast_ref().and_then(io::Error::get_ref) {
            Some(inner) => Some(inner),
            None => error.source(),
        }
    })
}

/// An HTTP client for release servers.
#[derive(Debug)]
pub(crate) struct ReleaseClient {
    /// Uses the machine's proxy, if there is one.
    proxied: Client,
    /// For servers on this machine, without the proxy.
    direct: Client,
    stall: Duration,
    has_no_roots: bool,
    /// Whether a server has responded to any request.
    has_responded: AtomicBool,
}

/// Called after each received piece, with the bytes received so far and the size of the file.
pub(super) type ProgressCallback<'a> = &'a (dyn Fn(u64, Option<u64>) + Sync);

impl ReleaseClient {
    /// Creates a client with limits for the time to connect and the time without data.
    pub(super) fn new(connect: Duration, stall: Duration) -> Result<Self, DownloadError> {
        Self::with_redirects(connect, stall, Policy::default)
    }

    pub(crate) fn with_redirects(
        connect: Duration,
        stall: Duration,
        redirects: fn() -> Policy,
    ) -> Result<Self, DownloadError> {
        let mut roots = rustls::RootCertStore::empty();
        let (known, _) =
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let provider = rehearse_nomad::tls::provider();
        let tls = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(tls_error)?
            .with_root_certificates(roots)
            .with_no_client_auth();
        let client = || {
            Client::builder()
                .use_preconfigured_tls(tls.clone())
                .connect_timeout(connect)
                .redirect(redirects())
                .user_agent(concat!("rehearse/", env!("CARGO_PKG_VERSION")))
        };
        Ok(Self {
            proxied: client().build().map_err(tls_error)?,
            direct: client().no_proxy().build().map_err(tls_error)?,
            stall,
            has_no_roots: known == 0,
            has_responded: AtomicBool::new(false),
        })
    }

    /// Downloads a small file.
    pub(crate) async fn get_small(
        &self,
        url: &str,
        limit: usize,
    ) -> Result<Vec<u8>, DownloadError> {
        let response = self.get(url, None).await?;
        check_status(url, &response)?;
        self.body(url, response, limit).await
    }

    pub(crate) async fn body(
        &self,
        url: &str,
        mut response: Response,
        limit: usize,
    ) -> Result<Vec<u8>, DownloadError> {
        let mut body = Vec::new();
        while let Some(piece) = self
            .piece(url, &mut response, body.len() as u64, None)
            .await?
        {
            body.extend_from_slice(&piece);
            if body.len() > limit {
                return Err(DownloadError::TooLarge {
                    url: shown(url),
                    limit: limit as u64,
                });
            }
        }
        Ok(body)
    }

    /// Sends only a `HEAD` request, to see whether the server answers.
    pub(super) async fn reachable(&self, url: &str) -> Result<StatusCode, DownloadError> {
        Ok(self.send(Method::HEAD, url, None).await?.status())
    }

    /// Downloads a file to `part`, which may already contain the first bytes.
    pub(super) async fn to_file(
        &self,
        url: &str,
        part: &Path,
        report: ProgressCallback<'_>,
    ) -> Result<(), DownloadError> {
        for _ in 0..RESUMPTIONS {
            let before = length(part).await?;
            match self.transfer(url, part, before, report).await {
                Err(
                    DownloadError::Broken { received, .. }
                    | DownloadError::Stalled { received, .. },
                ) if received > before => {
                    tracing::info!(
                        url = shown(url),
                        received,
                        "transfer interrupted, continuing it"
                    );
                }
                outcome => return outcome,
            }
        }
        let before = length(part).await?;
        self.transfer(url, part, before, report).await
    }

    /// Sends one request for the part of the file after `before` bytes.
    async fn transfer(
        &self,
        url: &str,
        part: &Path,
        before: u64,
        report: ProgressCallback<'_>,
    ) -> Result<(), DownloadError> {
        let mut response = self.get(url, (before > 0).then_some(before)).await?;
        let (at, total) = match position_of(&response, before) {
            Position::Complete => return Ok(()),
            Position::At(at, total) => (at, total),
            Position::Mismatch => {
                // The partial file is not the beginning of this file.
                remove(part).await?;
                response = self.get(url, None).await?;
                (0, response.content_length())
            }
        };
        check_status(url, &response)?;
        let disk = |source| disk_error(part, source);
        let mut file = tokio::fs::OpenOptions::new()
            .create(true)
            .append(at > 0)
            .write(true)
            .truncate(at == 0)
            .open(part)
            .await
            .map_err(disk)?;
        let mut received = at;
        report(received, total);
        let outcome = loop {
            match self.piece(url, &mut response, received, total).await {
                Ok(Some(piece)) => {
                    file.write_all(&piece).await.map_err(disk)?;
                    received += piece.len() as u64;
                    report(received, total);
                    if received > LARGEST {
                        break Err(DownloadError::TooLarge {
                            url: shown(url),
                            limit: LARGEST,
                        });
                    }
                }
                Ok(None) if total.is_some_and(|total| received < total) => {
                    break Err(DownloadError::Broken {
                        url: shown(url),
                        received,
                        total,
                        source: None,
                    });
                }
                Ok(None) => break Ok(()),
                Err(error) => break Err(error),
            }
        };
        // Keep what was received, even after an error, so that the next transfer can continue.
        file.flush().await.map_err(disk)?;
        outcome
    }

    async fn get(&self, url: &str, from: Option<u64>) -> Result<Response, DownloadError> {
        for pause in RETRY_AFTER {
            let sent = self.send(Method::GET, url, from).await;
            let is_temporary = match &sent {
                Ok(response) => {
                    response.status().is_server_error()
                        || response.status() == StatusCode::TOO_MANY_REQUESTS
                }
                // A machine without a network must learn that quickly.
                Err(DownloadError::Broken { .. } | DownloadError::Unreachable { .. }) => {
                    self.has_responded.load(Ordering::Relaxed)
                }
                Err(_) => false,
            };
            if !is_temporary {
                return sent;
            }
            rehearse_nomad::poll::rest(pause).await;
        }
        self.send(Method::GET, url, from).await
    }

    pub(crate) async fn send(
        &self,
        method: Method,
        url: &str,
        from: Option<u64>,
    ) -> Result<Response, DownloadError> {
        if self.has_no_roots && url.starts_with("https:") {
            return Err(DownloadError::NoRoots { url: shown(url) });
        }
        let mut request = self.client(url).request(method, url);
        if let Some(from) = from {
            request = request.header(RANGE, format!("bytes={from}-"));
        }
        match tokio::time::timeout(self.stall, request.send()).await {
            Ok(Ok(response)) => {
                self.has_responded.store(true, Ordering::Relaxed);
                Ok(response)
            }
            Ok(Err(source)) => Err(self.failed(url, from.unwrap_or(0), source.without_url())),
            Err(_) => Err(self.stalled(url, from.unwrap_or(0), None)),
        }
    }

    async fn piece(
        &self,
        url: &str,
        response: &mut Response,
        received: u64,
        total: Option<u64>,
    ) -> Result<Option<bytes::Bytes>, DownloadError> {
        match tokio::time::timeout(self.stall, response.chunk()).await {
            Ok(Ok(piece)) => Ok(piece),
            Ok(Err(source)) => Err(DownloadError::Broken {
                url: shown(url),
                received,
                total,
                source: Some(source.without_url()),
            }),
            Err(_) => Err(self.stalled(url, received, total)),
        }
    }

    /// Returns the error of a request that got no response.
    fn failed(&self, url: &str, received: u64, source: reqwest::Error) -> DownloadError {
        let url = shown(url);
        if source.is_builder() || source.is_connect() {
            return DownloadError::Unreachable { url, source };
        }
        DownloadError::Broken {
            url,
            received,
            total: None,
            source: Some(source),
        }
    }

    fn stalled(&self, url: &str, received: u64, total: Option<u64>) -> DownloadError {
        DownloadError::Stalled {
            url: shown(url),
            received,
            total,
            after: self.stall,
        }
    }

    fn client(&self, url: &str) -> &Client {
        let url = reqwest::Url::parse(url).ok();
        let host = url
            .as_ref()
            .and_then(reqwest::Url::host_str)
            .unwrap_or_default();
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        if host == "localhost" || address.is_ok_and(|address| address.is_loopback()) {
            &self.direct
        } else {
            &self.proxied
        }
    }
}

/// Where the body of a response belongs in the file.
enum Position {
    /// The file is already complete.
    Complete,
    /// At this offset. The second value is the size of the file.
    At(u64, Option<u64>),
    /// It does not continue the partial file.
    Mismatch,
}

fn position_of(response: &Response, before: u64) -> Position {
    let range = response
        .headers()
        .get(CONTENT_RANGE)
        .and_then(|value| value.to_str().ok())
        .and_then(content_range);
    match (response.status(), range) {
        (StatusCode::PARTIAL_CONTENT, Some((Some(start), total))) if start == before => {
            Position::At(before, total)
        }
        (StatusCode::RANGE_NOT_SATISFIABLE, Some((None, Some(total)))) if total == before => {
            Position::Complete
        }
        (StatusCode::PARTIAL_CONTENT | StatusCode::RANGE_NOT_SATISFIABLE, _) => Position::Mismatch,
        _ => Position::At(0, response.content_length()),
    }
}

/// Parses `bytes 100-199/200` and `bytes */200`. Returns the start and the size of the file.
fn content_range(value: &str) -> Option<(Option<u64>, Option<u64>)> {
    let (range, total) = value.strip_prefix("bytes ")?.split_once('/')?;
    let start = match range.split_once('-') {
        Some((start, _)) => Some(start.parse().ok()?),
        None => None,
    };
    Some((start, total.parse().ok()))
}

fn disk_error(part: &Path, source: io::Error) -> DownloadError {
    let path = part.to_owned();
    DownloadError::Disk { path, source }
}

fn tls_error(source: impl std::error::Error + Send + Sync + 'static) -> DownloadError {
    DownloadError::Tls(Box::new(source))
}

fn check_status(url: &str, response: &Response) -> Result<(), DownloadError> {
    match response.status() {
        StatusCode::OK | StatusCode::PARTIAL_CONTENT => Ok(()),
        StatusCode::NOT_FOUND => Err(DownloadError::NotFound { url: shown(url) }),
        status => Err(DownloadError::Status {
            url: shown(url),
            status,
        }),
    }
}

/// Returns an address without the user and password, so that it can be printed.
pub(crate) fn shown(url: &str) -> String {
    match url.split_once("://") {
        Some((scheme, rest)) => {
            let host_ends = rest.find('/').unwrap_or(rest.len());
            let host_starts = rest[..host_ends].rfind('@').map_or(0, |at| at + 1);
            format!("{scheme}://{}", &rest[host_starts..])
        }
        None => url.to_owned(),
    }
}

fn amount(received: u64, total: Option<u64>) -> String {
    match total {
        Some(total) => format!("{received} of {total} bytes"),
        None => format!("{received} bytes"),
    }
}

fn seconds(duration: &Duration) -> String {
    format!("{}s", duration.as_secs_f64())
}

async fn length(part: &Path) -> Result<u64, DownloadError> {
    match tokio::fs::metadata(part).await {
        Ok(metadata) => Ok(metadata.len()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(0),
        Err(source) => Err(disk_error(part, source)),
    }
}

async fn remove(part: &Path) -> Result<(), DownloadError> {
    match tokio::fs::remove_file(part).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(disk_error(part, error)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mirrors_password_is_never_shown() {
        assert_eq!(
            shown("https://me:secret@mirror.example/hc/nomad"),
            "https://mirror.example/hc/nomad"
        );
        assert_eq!(
            shown("https://mirror.example/a@b"),
            "https://mirror.example/a@b"
        );
    }

    #[test]
    fn content_ranges_are_parsed() {
        assert_eq!(
            content_range("bytes 100-199/200"),
            Some((Some(100), Some(200)))
        );
        assert_eq!(content_range("bytes 100-199/*"), Some((Some(100), None)));
        assert_eq!(content_range("bytes */200"), Some((None, Some(200))));
        assert_eq!(content_range("items 1-2/3"), None);
    }
}
