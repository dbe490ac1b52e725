//! Certificates: which clients are accepted.

use time::OffsetDateTime;

use super::answer::Expect as _;
use super::case::{Broken, Case, Law, ensure, law};
use super::fixture::Fixture;
use crate::nomad::{Api, ApiConfig, ApiError, Exchange};
use crate::spec::Role;
use rehearse_nomad::tls::Authority;

const SECTION: &str = "TLS";

pub(super) const CASES: &[Case] = &[
    law!(the_api_accepts_only_tls),
    law!(requests_without_a_certificate_are_refused),
    law!(certificates_of_another_authority_are_refused),
    law!(an_agents_certificate_is_signed_by_the_authority),
    law!(client_agents_also_require_a_certificate),
];

/// Sends a request with this configuration, and returns the HTTP status.
async fn ask(config: ApiConfig) -> Result<u16, ApiError> {
    let request = Exchange::new("GET", "status/leader");
    Ok(Api::new(config)?.exchange(&request).await?.status)
}

fn config(fixture: &Fixture, role: Role) -> Result<ApiConfig, Broken> {
    if fixture.authority.is_empty() {
        return Err(Broken::new("the cluster's authority is not known"));
    }
    Ok(ApiConfig {
        addr: fixture.first(role)?.info.api_addr.clone(),
        ca_pem: fixture.authority.clone(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: None,
    })
}

/// Returns another certificate authority.
fn other_authority(fixture: &Fixture) -> Result<Authority, Broken> {
    let made = Authority::new(&fixture.region, OffsetDateTime::now_utc());
    made.map_err(|error| Broken::new(error.to_string()))
}

/// Checks that the connection was refused.
fn refused(outcome: Result<u16, ApiError>) -> Law {
    match outcome {
        Err(ApiError::Unreachable { .. } | ApiError::Broken { .. }) => Ok(()),
        Err(error) => Err(Broken::from(error)),
        Ok(status) => Err(Broken::new(format!(
            "expected no answer, got HTTP {status}"
        ))),
    }
}

async fn the_api_accepts_only_tls(fixture: &Fixture) -> Law {
    let secure = config(fixture, Role::Server)?;
    let addr = secure.addr.replace("https://", "http://");
    let plain = ApiConfig { addr, ..secure };
    let request = Exchange::new("GET", "status/leader");
    let answer = Api::new(plain)?.exchange(&request).await?;
    answer.refused(400, "Client sent an HTTP request to an HTTPS server")
}

async fn requests_without_a_certificate_are_refused(fixture: &Fixture) -> Law {
    refused(ask(config(fixture, Role::Server)?).await)
}

async fn certificates_of_another_authority_are_refused(fixture: &Fixture) -> Law {
    let leaf = other_authority(fixture)?.cli_leaf();
    let leaf = leaf.map_err(|error| Broken::new(error.to_string()))?;
    let with_leaf = ApiConfig {
        cert_pem: leaf.certificate,
        key_pem: leaf.key,
        ..config(fixture, Role::Server)?
    };
    refused(ask(with_leaf).await)
}

async fn an_agents_certificate_is_signed_by_the_authority(fixture: &Fixture) -> Law {
    let believed = config(fixture, Role::Server)?;
    let other = other_authority(fixture)?.pair().certificate.clone();
    let outcome = ask(ApiConfig {
        ca_pem: other,
        ..believed
    })
    .await;
    let text = outcome.err().map(|error| error.to_string());
    let text = text.unwrap_or_default().to_lowercase();
    let refused = text.contains("certificate") || text.contains("unknownissuer");
    ensure!(
        refused,
        "a certificate of another authority was accepted: {text}"
    );
    Ok(())
}

async fn client_agents_also_require_a_certificate(fixture: &Fixture) -> Law {
    refused(ask(config(fixture, Role::Client)?).await)
}
