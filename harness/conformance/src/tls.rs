//! Certificates: which clients are accepted.

use rehearse_nomad::client::{Api, ApiConfig, ApiError, Exchange};
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;
use rehearse_nomad::tls::CertificateAuthority;
use time::OffsetDateTime;

use super::answer::Expect as _;
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "TLS";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(the_api_accepts_only_tls),
    law!(requests_without_a_certificate_are_refused),
    law!(certificates_of_another_authority_are_refused),
    law!(an_agents_certificate_is_signed_by_the_authority),
    law!(client_agents_also_require_a_certificate),
];

/// Sends a request with this configuration, and returns the HTTP status or why there is none.
async fn ask(
    fixture: &Fixture,
    config: ApiConfig,
) -> Result<Result<u16, ApiError>, ConformanceFailure> {
    let (api, request) = (Api::new(config)?, Exchange::new("GET", "status/leader"));
    let look = || async {
        match api.exchange(&request).await {
            // In TLS 1.3, a refusal arrives after the caller's handshake has ended. The HTTP client can miss it, and
            // then only knows that the connection has ended, which proves nothing.
            Err(error @ ApiError::Broken { .. }) if !error.is_tls_refusal() => {
                PollOutcome::Silent(error.to_string())
            }
            outcome => PollOutcome::Done(Ok(outcome.map(|answer| answer.status))),
        }
    };
    fixture.until("a response or a TLS alert", look).await
}

fn config(fixture: &Fixture, role: Role) -> Result<ApiConfig, ConformanceFailure> {
    if fixture.authority.is_empty() {
        return Err(ConformanceFailure::new("the cluster's CA is not known"));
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
fn other_authority(fixture: &Fixture) -> Result<CertificateAuthority, ConformanceFailure> {
    let made = CertificateAuthority::new(&fixture.region, OffsetDateTime::now_utc());
    made.map_err(|error| ConformanceFailure::new(error.to_string()))
}

/// Checks that the agent refused the connection in the handshake. A closed port is not a refusal.
fn refused(outcome: Result<u16, ApiError>) -> ConformanceResult {
    match outcome {
        Err(error) if error.is_tls_refusal() => Ok(()),
        Err(error) => Err(ConformanceFailure::from(error)),
        Ok(status) => Err(ConformanceFailure::new(format!(
            "expected no response, got HTTP {status}"
        ))),
    }
}

async fn the_api_accepts_only_tls(fixture: &Fixture) -> ConformanceResult {
    let secure = config(fixture, Role::Server)?;
    let addr = secure.addr.replace("https://", "http://");
    let plain = ApiConfig { addr, ..secure };
    let request = Exchange::new("GET", "status/leader");
    let answer = Api::new(plain)?.exchange(&request).await?;
    answer.refused(400, "Client sent an HTTP request to an HTTPS server")
}

async fn requests_without_a_certificate_are_refused(fixture: &Fixture) -> ConformanceResult {
    refused(ask(fixture, config(fixture, Role::Server)?).await?)
}

async fn certificates_of_another_authority_are_refused(fixture: &Fixture) -> ConformanceResult {
    let leaf = other_authority(fixture)?.cli_leaf();
    let leaf = leaf.map_err(|error| ConformanceFailure::new(error.to_string()))?;
    let with_leaf = ApiConfig {
        cert_pem: leaf.certificate,
        key_pem: leaf.key,
        ..config(fixture, Role::Server)?
    };
    refused(ask(fixture, with_leaf).await?)
}

async fn an_agents_certificate_is_signed_by_the_authority(fixture: &Fixture) -> ConformanceResult {
    let own = config(fixture, Role::Server)?;
    let other = ApiConfig {
        ca_pem: other_authority(fixture)?.pair().certificate.clone(),
        ..own.clone()
    };
    for (config, is_trusted) in [(own, true), (other, false)] {
        let accepted = match ask(fixture, config).await? {
            Err(error) if error.certificate_problem().is_some() => false,
            // The agent asks for the caller's certificate only after its own was accepted.
            Err(error) if !error.is_tls_refusal() => return Err(error.into()),
            _ => true,
        };
        let whose = if is_trusted {
            "the cluster's"
        } else {
            "another"
        };
        ensure!(
            accepted == is_trusted,
            "accepted with {whose} CA: {accepted}"
        )?;
    }
    Ok(())
}

async fn client_agents_also_require_a_certificate(fixture: &Fixture) -> ConformanceResult {
    refused(ask(fixture, config(fixture, Role::Client)?).await?)
}
