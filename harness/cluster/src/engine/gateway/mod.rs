//! Fetches files for containers that have no network: only with GET and HEAD, and only from allowed hosts.

mod door;
#[cfg(test)]
mod tests;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::remedy::UserOption;
use reqwest::header::LOCATION;
use reqwest::redirect::Policy;
use reqwest::{Method, Response, StatusCode, Url};
use sha2::{Digest as _, Sha256};

use super::release::{DownloadError, RELEASES, ReleaseClient, ReleaseSource};

/// The distributions, HashiCorp and Docker keep their repositories in these domains.
const DOMAINS: [&str; 5] = [
    "amazonlinux.com",
    "debian.org",
    "docker.com",
    "releases.hashicorp.com",
    "ubuntu.com",
];
const BYTES_MAX: usize = 1 << 30;
const REDIRECTS_MAX: usize = 10;
const KEPT_FOR: Duration = Duration::from_hours(30 * 24);

/// A value of `--allow-host`.
#[derive(Clone, Debug)]
pub struct AllowedHost {
    name: String,
    /// What answers in its place.
    mirror: Option<Url>,
}

#[derive(Debug, thiserror::Error)]
#[error(
    "expected a host name, an IPv4 address, or HOST=URL for a mirror without a password, such as `files.example=http://mirror.example/files`"
)]
pub struct WrongHost;

impl FromStr for AllowedHost {
    type Err = WrongHost;

    fn from_str(text: &str) -> Result<Self, WrongHost> {
        let (name, mirror) = match text.split_once('=') {
            Some((name, mirror)) => (name, Some(Url::parse(mirror).or(Err(WrongHost))?)),
            None => (text, None),
        };
        let name = name.to_lowercase();
        let url = Url::parse(&format!("http://{name}")).or(Err(WrongHost))?;
        let is_name = url.domain() == Some(&name) && !name.contains('*');
        let is_address = mirror.is_none()
            && name
                .parse::<std::net::Ipv4Addr>()
                .is_ok_and(|address| !address.is_loopback());
        if !(is_name || is_address) || !mirror.iter().all(is_plain) {
            return Err(WrongHost);
        }
        Ok(Self { name, mirror })
    }
}

impl AllowedHost {
    /// Returns the host that the tasks of a closed cluster may reach. A mirror is only for user data.
    pub fn for_tasks(&self) -> Option<String> {
        self.mirror.is_none().then(|| self.name.clone())
    }
}

fn is_plain(url: &Url) -> bool {
    ["http", "https"].contains(&url.scheme())
        && url.username().is_empty()
        && url.password().is_none()
}

/// Why the gateway has no answer. The real machine may get one.
#[derive(Debug, thiserror::Error)]
enum Unfetched {
    #[error("only GET and HEAD are sent")]
    Method,
    #[error("{} allows it", UserOption::AllowHost.with(.0))]
    Host(String),
    #[error("only host names with the usual ports are asked")]
    Address,
    #[error("the response was {0}")]
    Status(StatusCode),
    #[error("{}", with_causes(.0))]
    Download(#[from] DownloadError),
}

/// The only way out for user data that runs with real packages.
pub struct PackageGateway {
    hosts: Vec<AllowedHost>,
    cache: PathBuf,
    fetcher: ReleaseClient,
}

impl PackageGateway {
    /// `releases` is the user's mirror of HashiCorp's releases.
    pub fn new(
        hosts: &[AllowedHost],
        releases: Option<&str>,
        cache_root: &Path,
    ) -> Result<Self, DownloadError> {
        let (source, mut hosts) = (ReleaseSource::from_env(), hosts.to_vec());
        let releases = releases.unwrap_or(&source.base);
        if releases != RELEASES {
            let name = RELEASES.trim_start_matches("https://").to_owned();
            hosts.push(AllowedHost {
                name,
                mirror: releases.parse().ok(),
            });
        }
        let cache = cache_root.join("downloads");
        remove_old_files(&cache);
        let fetcher = ReleaseClient::with_redirects(
            source.connect_timeout,
            source.stall_timeout,
            Policy::none,
        )?;
        Ok(Self {
            hosts,
            cache,
            fetcher,
        })
    }

    fn check_host(&self, name: &str) -> Result<(), Unfetched> {
        let is_usual = DOMAINS
            .iter()
            .any(|domain| name == *domain || name.ends_with(&format!(".{domain}")));
        if is_usual || self.hosts.iter().any(|host| host.name == name) {
            Ok(())
        } else {
            Err(Unfetched::Host(name.to_owned()))
        }
    }

    /// Returns where an allowed address is fetched from.
    fn source_of(&self, url: &Url) -> Result<Url, Unfetched> {
        let name = url
            .domain()
            .filter(|_| is_plain(url) && url.port().is_none())
            .ok_or(Unfetched::Address)?;
        self.check_host(name)?;
        let mut hosts = self.hosts.iter().filter(|host| host.name == name);
        let Some(mut source) = hosts.find_map(|host| host.mirror.clone()) else {
            return Ok(url.clone());
        };
        source.set_path(&format!(
            "{}{}",
            source.path().trim_end_matches('/'),
            url.path()
        ));
        source.set_query(url.query());
        Ok(source)
    }

    /// Returns a whole HTTP response.
    async fn fetch(&self, method: &str, url: &str) -> Result<Vec<u8>, Unfetched> {
        let method = match method {
            "GET" => Method::GET,
            "HEAD" => Method::HEAD,
            _ => return Err(Unfetched::Method),
        };
        let url = Url::parse(url).or(Err(Unfetched::Address))?;
        let source = self.source_of(&url)?;
        let file = self
            .cache
            .join(hex::encode(Sha256::digest(format!("{method} {source}"))));
        if let Ok(answer) = tokio::fs::read(&file).await {
            return Ok(answer);
        }
        let response = self.send(&method, &url, &source).await?;
        let status = response.status();
        if status.as_u16() >= 400 && status != StatusCode::NOT_FOUND && status != StatusCode::GONE {
            return Err(Unfetched::Status(status));
        }
        let mut answer = format!("HTTP/1.1 {status}\r\nConnection: close\r\n").into_bytes();
        for name in [
            "Content-Disposition",
            "Content-Length",
            "Content-Type",
            "Last-Modified",
            "Location",
        ] {
            if let Some(value) = response.headers().get(name) {
                answer.extend([name.as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
            }
        }
        answer.extend(b"\r\n");
        answer.append(
            &mut self
                .fetcher
                .body(source.as_str(), response, BYTES_MAX)
                .await?,
        );
        if status == StatusCode::OK
            && never_changes(&url)
            && let Err(error) = self.store(&file, &answer)
        {
            tracing::debug!(%error, "download not cached");
        }
        Ok(answer)
    }

    /// Follows the redirects within a mirror. The container gets all others, as on AWS, and must ask again.
    async fn send(&self, method: &Method, url: &Url, source: &Url) -> Result<Response, Unfetched> {
        let mut next = source.clone();
        for _ in 0..REDIRECTS_MAX {
            let response = self
                .fetcher
                .send(method.clone(), next.as_str(), None)
                .await?;
            let Some(target) = redirect_of(&response) else {
                return Ok(response);
            };
            if source == url || target.origin() != source.origin() {
                self.source_of(&target)?;
                return Ok(response);
            }
            next = target;
        }
        Err(Unfetched::Status(StatusCode::LOOP_DETECTED))
    }

    fn store(&self, file: &Path, answer: &[u8]) -> std::io::Result<()> {
        std::fs::create_dir_all(&self.cache)?;
        let mut new = tempfile::NamedTempFile::new_in(&self.cache)?;
        new.write_all(answer)?;
        new.persist(file)?;
        Ok(())
    }
}

fn redirect_of(response: &Response) -> Option<Url> {
    let location = response
        .headers()
        .get(LOCATION)
        .filter(|_| response.status().is_redirection())?;
    response.url().join(location.to_str().ok()?).ok()
}

/// Other files are not cached: an old list of packages would not fit its new signature.
fn never_changes(url: &Url) -> bool {
    let name = url.path().rsplit('/').next().unwrap_or_default();
    let has_version = name
        .split(['_', '-'])
        .skip(1)
        .any(|part| part.starts_with(|c: char| c.is_ascii_digit()) && !part.starts_with("64."));
    url.path().contains("/by-hash/")
        || has_version
            && [".deb", ".rpm", ".zip"]
                .iter()
                .any(|end| name.ends_with(end))
}

fn remove_old_files(cache: &Path) {
    for file in std::fs::read_dir(cache).into_iter().flatten().flatten() {
        let written = file.metadata().and_then(|facts| facts.modified());
        if written.is_ok_and(|written| written.elapsed().is_ok_and(|age| age > KEPT_FOR)) {
            drop(std::fs::remove_file(file.path()));
        }
    }
}
