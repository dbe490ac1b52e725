//! Gets the servers' addresses from AWS for the simulated agent, in the same way as go-discover's `aws`
//! (`provider/aws/aws_discover.go`). The region comes from the join text or from the identity document,
//! and the keys from the text, the environment or the machine's role. Then one `DescribeInstances`
//! request finds the running machines with the tag.
//!
//! Not supported: a shared credentials file, ECS, and addresses other than private IPv4 addresses.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{Method, Request, StatusCode};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use rehearse_jobspec::clock;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use serde::Deserialize;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::sign::{self, Keys};
use super::{LOG_PREFIX, METADATA};
use crate::stream::{self, Stream};

/// The timeout of a request. Usually, a response takes some milliseconds.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The requested lifetime of a metadata token in seconds, as in AWS's SDK.
const TOKEN_LIFE: &str = "21600";
/// The folder with the trusted authorities, if `SSL_CERT_DIR` is not set.
const TRUST_FOLDER: &str = "/etc/ssl/certs";

/// A join text cannot be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{text}`: {problem} (expected `provider=aws tag_key=KEY tag_value=VALUE`)")]
pub struct ArgumentsError {
    text: String,
    problem: String,
}

/// Parses a join text in go-discover's format (`config.go`): `KEY=VALUE` separated by spaces. Keys and
/// values that contain spaces or `=` are in double quotes.
pub fn arguments(text: &str) -> Result<BTreeMap<String, String>, ArgumentsError> {
    let failed = |problem: String| ArgumentsError {
        text: text.to_owned(),
        problem,
    };
    let mut found = BTreeMap::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (key, after) = word(rest).map_err(failed)?;
        if key.is_empty() {
            return Err(failed(
                "a value that contains `=` must be in quotes".to_owned(),
            ));
        }
        let after = after.trim_start().strip_prefix('=');
        let after = after.ok_or_else(|| failed(format!("`{key}` has no `=`")))?;
        let (value, after) = word(after.trim_start()).map_err(failed)?;
        if value.is_empty() {
            return Err(failed(format!("`{key}` has no value")));
        }
        if found.insert(key.clone(), value).is_some() {
            return Err(failed(format!("`{key}` is there twice")));
        }
        rest = after.trim_start();
    }
    Ok(found)
}

/// Splits off a word, which may be in quotes.
fn word(text: &str) -> Result<(String, &str), String> {
    let Some(quoted) = text.strip_prefix('"') else {
        let end = text.find([' ', '=']).unwrap_or(text.len());
        return Ok((text[..end].to_owned(), &text[end..]));
    };
    let mut word = String::new();
    let mut letters = quoted.char_indices();
    while let Some((at, letter)) = letters.next() {
        match letter {
            '"' => return Ok((word, &quoted[at + 1..])),
            '\\' => word.extend(letters.next().map(|(_, escaped)| escaped)),
            plain => word.push(plain),
        }
    }
    Err("a quote is not closed".to_owned())
}

/// Why the addresses are unknown, with go-discover's messages.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// The join text cannot be parsed.
    #[error(transparent)]
    Arguments(#[from] ArgumentsError),
    /// The join text is for another cloud.
    #[error("discover: unknown provider {0}")]
    Provider(String),
    /// The region is not set, and the metadata service did not return it.
    #[error("{LOG_PREFIX}GetInstanceIdentityDocument failed: {0}")]
    Document(String),
    /// EC2 cannot be reached, or refuses the request.
    #[error("{LOG_PREFIX}DescribeInstancesInput failed: {0}")]
    Describe(String),
}

/// The addresses of AWS's services.
#[derive(Clone, Debug)]
pub struct Discovery {
    /// The metadata service.
    metadata: SocketAddr,
    /// EC2, if it is not found by its name.
    ec2: Option<SocketAddr>,
    /// The folder with the trusted authorities.
    trust: PathBuf,
}

impl Default for Discovery {
    fn default() -> Self {
        let trust = std::env::var_os("SSL_CERT_DIR").map(PathBuf::from);
        Self {
            metadata: SocketAddr::new(METADATA.into(), 80),
            ec2: None,
            trust: trust.unwrap_or_else(|| PathBuf::from(TRUST_FOLDER)),
        }
    }
}

/// The identity document of the metadata service.
#[derive(Deserialize)]
struct Document {
    region: String,
}

/// Access keys.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Credentials {
    access_key_id: String,
    secret_access_key: String,
    token: Option<String>,
}

impl Discovery {
    /// Uses other addresses, for tests.
    #[cfg(test)]
    pub(super) fn at(metadata: SocketAddr, ec2: SocketAddr, trust: PathBuf) -> Self {
        Self {
            metadata,
            ec2: Some(ec2),
            trust,
        }
    }

    /// Returns the private addresses of the machines that match a join text. It is not an error if
    /// there are none.
    pub async fn addresses(&self, text: &str) -> Result<Vec<Ipv4Addr>, JoinError> {
        let arguments = arguments(text)?;
        let argument = |name: &str| arguments.get(name).map(String::as_str).unwrap_or_default();
        if argument("provider") != "aws" {
            return Err(JoinError::Provider(argument("provider").to_owned()));
        }
        let region = match argument("region") {
            "" => with_timeout(self.region())
                .await
                .map_err(JoinError::Document)?,
            region => region.to_owned(),
        };
        let filter = format!("tag:{}", argument("tag_key"));
        let parameters = [
            ("Action", "DescribeInstances"),
            ("Filter.1.Name", filter.as_str()),
            ("Filter.1.Value.1", argument("tag_value")),
            ("Filter.2.Name", "instance-state-name"),
            ("Filter.2.Value.1", "running"),
            ("Version", "2016-11-15"),
        ]
        .map(|(name, value)| format!("{}={}", sign::escaped(name), sign::escaped(value)));
        let describe = async {
            let keys = self.keys(argument("access_key_id"), argument("secret_access_key"));
            let keys = keys.await?;
            let endpoint = argument("endpoint");
            self.describe(&region, &keys, parameters.join("&"), endpoint)
                .await
        };
        with_timeout(describe).await.map_err(JoinError::Describe)
    }

    async fn region(&self) -> Result<String, String> {
        let path = "/latest/dynamic/instance-identity/document";
        let text = self.get_metadata(path).await?;
        let document: Document = serde_json::from_str(&text).map_err(|error| error.to_string())?;
        Ok(document.region)
    }

    async fn keys(&self, id: &str, secret: &str) -> Result<Credentials, String> {
        let set = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let own = (!id.is_empty() && !secret.is_empty()).then(|| Credentials {
            access_key_id: id.to_owned(),
            secret_access_key: secret.to_owned(),
            token: None,
        });
        let environment = || {
            Some(Credentials {
                access_key_id: set("AWS_ACCESS_KEY_ID")?,
                secret_access_key: set("AWS_SECRET_ACCESS_KEY")?,
                token: set("AWS_SESSION_TOKEN"),
            })
        };
        if let Some(found) = own.or_else(environment) {
            return Ok(found);
        }
        let no_credentials =
            |why: String| format!("NoCredentialProviders: no valid providers in chain: {why}");
        let path = "/latest/meta-data/iam/security-credentials/";
        let roles = self.get_metadata(path).await.map_err(no_credentials)?;
        let role = roles.lines().next().unwrap_or_default();
        let text = self.get_metadata(&format!("{path}{role}")).await;
        serde_json::from_str(&text.map_err(no_credentials)?)
            .map_err(|error| no_credentials(error.to_string()))
    }

    /// Gets a text from the metadata service, with version 2 of its protocol.
    async fn get_metadata(&self, path: &str) -> Result<String, String> {
        let send_request = async |method: Method, path: &str, header: (&str, &str)| {
            let request = Request::builder()
                .method(method)
                .uri(path)
                .header("host", METADATA.to_string())
                .header(header.0, header.1)
                .body(Full::default())
                .map_err(error_text)?;
            let stream = TcpStream::connect(self.metadata)
                .await
                .map_err(error_text)?;
            match send(stream::boxed(stream), request).await? {
                (StatusCode::OK, text) => Ok(text),
                (status, _) => Err(format!("EC2MetadataError: {path}: status {status}")),
            }
        };
        let life = ("x-aws-ec2-metadata-token-ttl-seconds", TOKEN_LIFE);
        let token = send_request(Method::PUT, "/latest/api/token", life).await?;
        send_request(Method::GET, path, ("x-aws-ec2-metadata-token", &token)).await
    }

    async fn describe(
        &self,
        region: &str,
        keys: &Credentials,
        body: String,
        place: &str,
    ) -> Result<Vec<Ipv4Addr>, String> {
        let host = match (place, place.strip_prefix("http://")) {
            ("", _) => format!("ec2.{region}.amazonaws.com"),
            (_, Some(host)) => host.trim_end_matches('/').to_owned(),
            _ => {
                return Err(format!(
                    "endpoint `{place}` is not simulated: `http://HOST:PORT` is"
                ));
            }
        };
        let content = "application/x-www-form-urlencoded; charset=utf-8".to_owned();
        let own = [("content-type", content)];
        let signed = sign::headers(
            &sign::Request {
                method: "POST",
                host: &host,
                path: "/",
                query: "",
                headers: &own,
                body: body.as_bytes(),
            },
            &Keys {
                id: &keys.access_key_id,
                secret: &keys.secret_access_key,
                token: keys.token.as_deref(),
            },
            region,
            "ec2",
            &now(),
        );
        let mut request = Request::builder().method(Method::POST).uri("/");
        request = request.header("host", &host);
        for (name, value) in own.iter().chain(&signed) {
            request = request.header(*name, value);
        }
        let request = request.body(Full::from(body)).map_err(error_text)?;
        if !place.is_empty() {
            let stream = TcpStream::connect(host).await.map_err(error_text)?;
            let (status, text) = send(stream::boxed(stream), request).await?;
            return parse_response(status, &text);
        }
        let stream = match self.ec2 {
            Some(address) => TcpStream::connect(address).await,
            None => TcpStream::connect((host.as_str(), 443)).await,
        };
        let name = ServerName::try_from(host.clone()).map_err(error_text)?;
        let connector = TlsConnector::from(Arc::new(self.tls()?));
        let stream = connector.connect(name, stream.map_err(error_text)?);
        let (status, text) =
            send(stream::boxed(stream.await.map_err(error_text)?), request).await?;
        parse_response(status, &text)
    }

    /// Trusts all authorities in the folder, as Go programs do.
    fn tls(&self) -> Result<ClientConfig, String> {
        let mut roots = RootCertStore::empty();
        for entry in std::fs::read_dir(&self.trust)
            .into_iter()
            .flatten()
            .flatten()
        {
            let pem = std::fs::read(entry.path()).unwrap_or_default();
            roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
        }
        let provider = crate::connection::provider();
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(error_text)?;
        Ok(config.with_root_certificates(roots).with_no_client_auth())
    }
}

fn error_text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

async fn with_timeout<T>(request: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let response = tokio::time::timeout(TIMEOUT, request).await;
    response.unwrap_or_else(|_elapsed| Err(format!("no response within {TIMEOUT:?}")))
}

/// Returns the time in the form `20150830T123600Z`.
fn now() -> String {
    let text = clock::rfc3339(clock::now());
    let digits = text[..19].replace(['-', ':'], "");
    format!("{digits}Z")
}

/// Sends a request, and returns the status and the text of the response.
async fn send(
    stream: Stream,
    request: Request<Full<Bytes>>,
) -> Result<(StatusCode, String), String> {
    let connected = hyper::client::conn::http1::handshake(stream).await;
    let (mut sender, connection) = connected.map_err(error_text)?;
    let answer = async {
        let answer = sender.send_request(request).await.map_err(error_text)?;
        let status = answer.status();
        let body = answer.into_body().collect().await.map_err(error_text)?;
        let text = String::from_utf8_lossy(&body.to_bytes()).into_owned();
        Ok((status, text))
    };
    let driven = async {
        // If the connection fails, the request returns the error.
        drop(connection.await);
        std::future::pending().await
    };
    tokio::select! {
        answer = answer => answer,
        () = driven => unreachable!("it never ends"),
    }
}

/// Parses EC2's response. Returns the addresses, or the error in it.
fn parse_response(status: StatusCode, xml: &str) -> Result<Vec<Ipv4Addr>, String> {
    let document = roxmltree::Document::parse(xml)
        .map_err(|error| format!("SerializationError: status {status}: {error}"))?;
    let elements = |name: &'static str| {
        let nodes = document.descendants();
        nodes.filter(move |node| node.tag_name().name() == name)
    };
    if status != StatusCode::OK {
        let first = |name| elements(name).find_map(|node| node.text());
        let (code, message) = (first("Code"), first("Message"));
        let unknown = "UnknownError";
        return Err(format!(
            "{}: {}\n\tstatus code: {}",
            code.unwrap_or(unknown),
            message.unwrap_or_default(),
            status.as_u16()
        ));
    }
    let instances = elements("instancesSet").flat_map(|set| set.children());
    let address = |item: roxmltree::Node<'_, '_>| {
        let mut fields = item.children();
        let field = fields.find(|field| field.tag_name().name() == "privateIpAddress")?;
        field.text()?.trim().parse().ok()
    };
    Ok(instances.filter_map(address).collect())
}
