//! The HTTP connections to AWS. This is one of the few files that use `reqwest`.

use std::path::Path;
use std::time::Duration;

use rehearse_nomad::environment::AwsEnvironment;
use rehearse_tools::cloud::sign::{self, Keys, Request};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use time::macros::format_description;

use super::credentials::Credentials;
use super::error::AwsError;

/// Timeout for a call. Calls to EC2 take one or two seconds.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum size of a reply in bytes. This is enough for thousands of instances.
const REPLY_SIZE_MAX: usize = 32 << 20;

/// The status and body of an HTTP response from AWS.
pub(super) struct AwsResponse {
    pub(super) status: u16,
    pub(super) text: String,
}

/// HTTP clients for AWS and for replacements of it.
pub(super) struct Wire {
    http: reqwest::Client,
    /// For the instance metadata service, which is either near or does not exist: without a proxy, and
    /// with a short timeout.
    near: reqwest::Client,
}

impl Wire {
    pub(super) fn new(environment: &AwsEnvironment) -> Result<Self, AwsError> {
        let mut roots = rustls::RootCertStore::empty();
        match &environment.ca_bundle {
            Some(path) => {
                add_bundle(&mut roots, path)
                    .map_err(|error| client_error(format!("`{}`: {error}", path.display())))?;
            }
            None => {
                roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            }
        }
        let provider = rehearse_nomad::tls::provider();
        let tls = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(client_error)?
            .with_root_certificates(roots)
            .with_no_client_auth();
        let http = client_builder(&tls).timeout(CALL_TIMEOUT);
        let near = client_builder(&tls)
            .no_proxy()
            .timeout(Duration::from_secs(1));
        Ok(Self {
            http: http.build().map_err(client_error)?,
            near: near.build().map_err(client_error)?,
        })
    }

    /// Signs and sends a request. The error says why there was no complete reply.
    pub(super) async fn post(
        &self,
        endpoint: &str,
        service: &str,
        region: &str,
        credentials: &Credentials,
        headers: &[(&'static str, String)],
        body: &str,
    ) -> Result<AwsResponse, String> {
        let url: reqwest::Url = format!("{endpoint}/")
            .parse()
            .map_err(|error| format!("`{endpoint}` is not a valid address: {error}"))?;
        let host = match (url.host_str(), url.port()) {
            (Some(host), Some(port)) => format!("{host}:{port}"),
            (Some(host), None) => host.to_owned(),
            (None, _) => return Err(format!("`{endpoint}` has no host")),
        };
        let request = Request {
            method: "POST",
            host: &host,
            path: url.path(),
            query: "",
            headers,
            body: body.as_bytes(),
        };
        let keys = Keys {
            id: &credentials.access_key_id,
            secret: &credentials.secret_access_key,
            token: credentials.session_token.as_deref(),
        };
        let long = format_description!("[year][month][day]T[hour][minute][second]Z");
        let now = time::OffsetDateTime::now_utc().format(&long);
        let now = now.expect("a time of this era");
        let signed = sign::headers(&request, &keys, region, service, &now);
        let mut builder = self.http.post(url.clone()).body(body.to_owned());
        for (name, value) in headers.iter().chain(&signed) {
            builder = builder.header(*name, value);
        }
        answer(builder).await
    }

    /// Sends a request to the instance metadata service.
    pub(super) async fn metadata(
        &self,
        method: &str,
        url: &str,
        headers: &[(&str, &str)],
    ) -> Result<AwsResponse, String> {
        let mut builder = match method {
            "PUT" => self.near.put(url),
            _ => self.near.get(url),
        };
        for (name, value) in headers {
            builder = builder.header(*name, *value);
        }
        answer(builder).await
    }
}

fn add_bundle(
    roots: &mut rustls::RootCertStore,
    path: &Path,
) -> Result<(), Box<dyn std::error::Error>> {
    for certificate in CertificateDer::pem_file_iter(path)? {
        roots.add(certificate?)?;
    }
    Ok(())
}

fn client_builder(tls: &rustls::ClientConfig) -> reqwest::ClientBuilder {
    reqwest::Client::builder()
        .http1_only()
        .redirect(reqwest::redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .user_agent(concat!("rehearse/", env!("CARGO_PKG_VERSION")))
        .use_preconfigured_tls(tls.clone())
}

fn client_error(reason: impl std::fmt::Display) -> AwsError {
    AwsError::Client {
        reason: reason.to_string(),
    }
}

async fn answer(request: reqwest::RequestBuilder) -> Result<AwsResponse, String> {
    let mut response = request.send().await.map_err(|error| innermost(&error))?;
    let status = response.status().as_u16();
    let mut bytes = Vec::new();
    while let Some(piece) = response.chunk().await.map_err(|error| innermost(&error))? {
        bytes.extend_from_slice(&piece);
        if bytes.len() > REPLY_SIZE_MAX {
            return Err(format!(
                "the response is longer than {} MiB",
                REPLY_SIZE_MAX >> 20
            ));
        }
    }
    Ok(AwsResponse {
        status,
        text: String::from_utf8_lossy(&bytes).into_owned(),
    })
}

/// Returns the text of the last cause. The outer ones repeat the address.
fn innermost(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return "no response in time".to_owned();
    }
    let mut last: &dyn std::error::Error = error;
    while let Some(source) = last.source() {
        last = source;
    }
    last.to_string()
}
