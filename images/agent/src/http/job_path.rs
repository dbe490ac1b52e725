//! Slashes in job IDs: `job/a/b/plan` is for the job `a/b`, like `job/a%2Fb/plan`.
//!
//! Nomad checks the end of a path, and uses the rest as the ID. Here, the slashes of the ID are encoded
//! first, so that the router can match the parts of the path.

use axum::Router;
use axum::extract::Request;
use axum::http::Uri;
use axum::http::uri::PathAndQuery;
use axum::middleware::map_request;

/// What can follow after the ID.
const ENDS: &[&str] = &[
    "/allocations",
    "/deployment",
    "/deployments",
    "/dispatch",
    "/evaluate",
    "/evaluations",
    "/periodic/force",
    "/plan",
    "/revert",
    "/scale",
    "/services",
    "/stable",
    "/submission",
    "/summary",
    "/versions",
];

/// Ends of Nomad's paths that are not simulated. No route matches them, unless they are taken for a part of the ID.
const NOT_SIMULATED: &[&str] = &["/action", "/actions", "/dispatch/payload", "/tag"];

/// Returns the same routes. Both spellings of IDs work.
pub(crate) fn with_slashes_in_ids(routes: Router) -> Router {
    Router::new()
        .fallback_service(routes)
        .layer(map_request(encode))
}

async fn encode(mut request: Request) -> Request {
    if let Some(uri) = encoded(request.uri()) {
        *request.uri_mut() = uri;
    }
    request
}

/// Returns the encoded URI; `None` if it does not have to be changed.
fn encoded(uri: &Uri) -> Option<Uri> {
    let rest = uri.path().strip_prefix("/v1/job/")?;
    if NOT_SIMULATED.iter().any(|end| rest.ends_with(end)) {
        return None;
    }
    let end = ENDS.iter().find(|end| rest.ends_with(**end)).copied();
    let id = end.and_then(|end| rest.strip_suffix(end)).unwrap_or(rest);
    if !id.contains('/') || id.ends_with('/') {
        return None;
    }
    let query = uri
        .query()
        .map(|query| format!("?{query}"))
        .unwrap_or_default();
    let path = format!(
        "/v1/job/{}{}{query}",
        id.replace('/', "%2F"),
        end.unwrap_or_default()
    );
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(path.parse::<PathAndQuery>().ok()?);
    Uri::from_parts(parts).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_the_path_is_not_part_of_the_id() {
        let of = |path: &str| {
            let uri: Uri = path.parse().unwrap();
            encoded(&uri).map_or_else(|| path.to_owned(), |uri| uri.to_string())
        };
        for (path, expected) in [
            ("/v1/job/web", "/v1/job/web"),
            ("/v1/job/web/plan?a=b", "/v1/job/web/plan?a=b"),
            ("/v1/job/a/b", "/v1/job/a%2Fb"),
            ("/v1/job/a/b/plan?x=1", "/v1/job/a%2Fb/plan?x=1"),
            (
                "/v1/job/a/dispatch-1/summary",
                "/v1/job/a%2Fdispatch-1/summary",
            ),
            ("/v1/job/a/periodic/force", "/v1/job/a/periodic/force"),
            ("/v1/jobs/a/b", "/v1/jobs/a/b"),
        ] {
            assert_eq!(of(path), expected);
        }
    }
}
