//! The identities of nodes, which servers give to clients from Nomad 1.11.0 on. A client sends its identity with each
//! request. If less than a third of its lifetime is left, the reply to a heartbeat or a registration contains a new
//! one. Requests with an expired identity are refused, except for registrations (`nomad/node_endpoint.go`,
//! `nomad/structs/identity.go`).
//!
//! Unlike in Nomad, identities are not signed, because nodes authenticate with their secrets. An identity only consists
//! of the time at which it expires.

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::{clock, version};
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use crate::http::{ApiError, Context};

/// The header with the time at which an identity expires, in [`Nanos`] since the epoch. In a request, it is the current
/// identity of the client, and in a reply a new one.
pub(crate) const HEADER: &str = "authorization";

/// The first version of Nomad with these identities.
const SINCE: Version = Version::new(1, 11, 0);

/// The lifetime of an identity, which is the default of `node_identity_ttl` in node pools.
const LIFE: Duration = Duration::from_secs(24 * 3600);

/// Returns the time at which the identity in these headers expires; `None` if there is none.
pub(crate) fn end(headers: &HeaderMap) -> Option<Nanos> {
    headers.get(HEADER)?.to_str().ok()?.parse().ok()
}

/// Refuses requests with an expired identity, and renews identities that will expire soon. This middleware must come
/// after `gate`, so that it only runs on the leader.
pub(super) async fn judge(State(ctx): State<Context>, request: Request, next: Next) -> Response {
    if version::followed() < SINCE {
        return next.run(request).await;
    }
    let (shown, path) = (end(request.headers()), request.uri().path());
    let registers = path == "/client/register";
    let may_renew = registers || path == "/client/heartbeat";
    if !registers && shown.is_some_and(|end| end <= clock::now()) {
        return ApiError::denied().into_response();
    }
    let mut response = next.run(request).await;
    let now = clock::now();
    let took_over = ctx.leader.took_over();
    if may_renew && response.status().is_success() && is_due(shown, now, took_over) {
        let end = now.saturating_add(clock::scaled_time(life()));
        response
            .headers_mut()
            .insert(HEADER, HeaderValue::from(end));
    }
    response
}

fn life() -> Nanos {
    Nanos::try_from(LIFE.as_nanos()).unwrap_or(Nanos::MAX)
}

/// Returns whether a client gets a new identity. `shown` is the time at which the one in its request expires.
fn is_due(shown: Option<Nanos>, now: Nanos, took_over: bool) -> bool {
    let renewal_window = if took_over && plant::is(Plant::IdentitiesNotRenewed) {
        0
    } else {
        clock::scaled_time(life()) / 3
    };
    shown.is_none_or(|end| end - now < renewal_window)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Nanos = 3600 * 1_000_000_000;

    #[test]
    fn an_identity_is_renewed_in_the_last_third_of_its_life() {
        let now = 1000 * HOUR;
        for (left, renewed) in [(24, false), (9, false), (7, true), (-1, true)] {
            assert_eq!(
                is_due(Some(now + left * HOUR), now, false),
                renewed,
                "{left}"
            );
        }
        assert!(is_due(None, now, false));
    }

    #[test]
    fn the_defect_identities_not_renewed_only_has_an_effect_after_a_failover() {
        let _planted = plant::trial::plant(Plant::IdentitiesNotRenewed);
        let now = 1000 * HOUR;
        assert!(is_due(Some(now + HOUR), now, false));
        assert!(!is_due(Some(now + HOUR), now, true));
    }
}
