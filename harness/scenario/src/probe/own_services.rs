//! Checks whether the services of a user's job answer, as their own health checks would.

use futures::future::join_all;

use super::http;
use super::service::{ANSWER_WITHIN, place};
use crate::directory::Directory;
use crate::nomad::types::AllocStub;
use crate::own_job::OwnService;
use crate::poll::Look;

/// Checks that exactly `instances` instances run, and that all services of each answer.
pub async fn look(
    agents: &Directory,
    job: &str,
    instances: usize,
    services: &[OwnService],
) -> Look<String> {
    let allocations = match agents.job_allocations(job).await {
        Ok(allocations) => allocations,
        Err(error) => return Look::failed(&error),
    };
    let running: Vec<&AllocStub> = allocations
        .iter()
        .filter(|alloc| alloc.is_running())
        .collect();
    let checks = running
        .iter()
        .flat_map(|alloc| services.iter().map(|service| check(agents, alloc, service)));
    let problems: Vec<String> = join_all(checks).await.into_iter().flatten().collect();
    if running.len() == instances && problems.is_empty() {
        return Look::Done(format!("{instances} instances answer"));
    }
    let mut seen = format!("{} of {instances} instances are running", running.len());
    if !problems.is_empty() {
        seen.push_str(&format!(": {}", problems.join("; ")));
    }
    Look::NotYet(seen)
}

/// Returns why a service of an instance does not count as healthy. Returns `None` for an instance without the service's
/// port, because it belongs to another group.
async fn check(agents: &Directory, alloc: &AllocStub, service: &OwnService) -> Option<String> {
    let name = &alloc.name;
    let place = match place(agents, &alloc.id, &service.port).await {
        Ok(place) => place,
        Err(error) => return Some(error.to_string()),
    };
    let at = place.at?;
    if place.in_deployment && !alloc.is_healthy() {
        return Some(format!("`{name}` is not healthy yet"));
    }
    let answer = http::Port::of(agents, at)
        .check_health(service.path.as_deref(), ANSWER_WITHIN)
        .await;
    let error = answer.err()?;
    Some(format!("`{name}`, port `{}`: {error}", service.port))
}
