//! Keeps a list of a job's instances. It asks the leader every 100 ms. If that fails, it accepts a stale answer, so
//! that instances are also found while there is no leader.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use futures::future::join_all;

use super::{Context, Load};
use crate::job::Endpoint;
use crate::job::request::Question;
use crate::mutex::lock;
use crate::nomad::types::AllocStub;
use crate::nomad::{Api, Query};
use crate::poll;
use crate::probe::http::Port;
use crate::probe::service;

/// How often the list is read.
const INTERVAL: Duration = Duration::from_millis(100);
/// How long one server may take to answer before the next one is asked.
const ANSWER_WITHIN: Duration = Duration::from_millis(500);

/// For how long a service of the user still gets requests after Nomad has begun to stop it. No proxy learns of that at
/// once, and most need longer.
const PROXY_DELAY: Duration = Duration::from_secs(1);

/// How long a task may need to open its port after Nomad reports it as running. After that, it gets requests anyway.
const LISTENS_WITHIN: Duration = Duration::from_secs(2);

#[derive(Clone, Debug)]
pub(super) struct Instance {
    pub(super) alloc: String,
    /// Its name, e.g. `whoami.web[0]`.
    pub(super) name: String,
    pub(super) node: String,
    pub(super) at: (Ipv4Addr, u16),
    /// The load for its version of the job.
    pub(super) load: Arc<Load>,
    /// Whether it belongs to a deployment, which determines its health.
    in_deployment: bool,
    /// Whether it was ever healthy. After an in-place update, the instance belongs to a new deployment that
    /// has not checked its health yet, but it still answers requests.
    was_healthy: bool,
    /// Whether it should run, and does.
    running: bool,
    /// `false` if it is known to be unhealthy, `None` if its deployment has not decided yet.
    healthy: Option<bool>,
    /// Until when it may still open its port, if it is new and no deployment waits for that.
    starting_until: Option<Instant>,
    /// When the last list without its stop was read, if it is being stopped now.
    stopping_since: Option<Instant>,
    /// The earliest time at which that stop can have begun. A stale list may lack a stop that has begun already.
    earliest_stop: Option<Instant>,
    /// For a service of the user: the address of its health check.
    check_at: Option<(Ipv4Addr, u16)>,
    /// Whether it has passed that check since the last start of a task.
    has_passed_check: bool,
    /// When it first passed it.
    first_passed: Option<Instant>,
    /// How often its tasks were restarted.
    restarts: u64,
}

impl Instance {
    fn is_starting(&self) -> bool {
        !self.has_passed_check
            && self
                .starting_until
                .is_some_and(|until| Instant::now() < until)
    }

    fn health(&self) -> Option<bool> {
        self.healthy
            .filter(|healthy| !(*healthy && self.is_starting()))
    }
}

/// The list, shared between the task that updates it and the one that sends requests.
pub(super) struct Instances<'l> {
    context: &'l Context,
    load: &'l Load,
    known: Mutex<BTreeMap<String, Instance>>,
    /// When the list was last read.
    last_refresh: Mutex<Option<Instant>>,
    /// When it was last read from the leader.
    last_from_leader: Mutex<Option<Instant>>,
    /// The position of the server through which the leader is asked first.
    forwarder: AtomicUsize,
    /// The highest index of all answers so far.
    highest_index: Mutex<u64>,
    /// The version of the job when the load began.
    first_version: OnceLock<u64>,
    /// With [`Load::route`]: the load for each version of the job.
    routes: Mutex<BTreeMap<u64, Load>>,
}

/// Returns the healthy instances. If there are none, a new instance gets requests as soon as it runs, because its
/// deployment only considers it healthy after `min_healthy_time`.
fn healthy_or_new(known: &BTreeMap<String, Instance>) -> Vec<Instance> {
    let healthy = running_with_health(known, Some(true));
    if healthy.is_empty() {
        running_with_health(known, None)
    } else {
        healthy
    }
}

fn running_with_health(known: &BTreeMap<String, Instance>, health: Option<bool>) -> Vec<Instance> {
    known
        .values()
        .filter(|instance| instance.running && instance.health() == health)
        .cloned()
        .collect()
}

impl<'l> Instances<'l> {
    pub(super) fn of(context: &'l Context, load: &'l Load) -> Self {
        Self {
            context,
            load,
            known: Mutex::default(),
            last_refresh: Mutex::default(),
            last_from_leader: Mutex::default(),
            forwarder: AtomicUsize::new(0),
            highest_index: Mutex::default(),
            first_version: OnceLock::new(),
            routes: Mutex::default(),
        }
    }

    /// Returns the instances that get requests, always in the same order. For a service of the user, they are
    /// chosen as by a proxy with health checks.
    pub(super) fn routable(&self) -> Vec<Instance> {
        let known = lock(&self.known);
        let Some(endpoint) = &self.load.endpoint else {
            return healthy_or_new(&known);
        };
        let delay = self.context.time_scale.exact(PROXY_DELAY);
        let mut routable = Vec::new();
        for instance in known.values() {
            let is_listed = match instance.stopping_since {
                Some(since) => !endpoint.is_static && since.elapsed() < delay,
                None => instance.running,
            };
            if is_listed && instance.has_passed_check {
                routable.push(instance.clone());
            }
        }
        routable
    }

    /// Returns whether a request that ended at this time may have failed because Nomad was stopping the
    /// instance.
    pub(super) fn was_being_stopped(&self, alloc: &str, ended: Instant) -> bool {
        let known = lock(&self.known);
        known
            .get(alloc)
            .and_then(|instance| instance.earliest_stop)
            .is_some_and(|after| ended >= after)
    }

    /// Returns when each allocation first passed its check.
    pub(super) fn ready_ms(&self) -> BTreeMap<String, f64> {
        let mut ready_ms = BTreeMap::new();
        for instance in lock(&self.known).values() {
            if let Some(passed) = instance.first_passed {
                ready_ms.insert(instance.alloc.clone(), self.context.recorder.at_ms(passed));
            }
        }
        ready_ms
    }

    /// Updates the list forever.
    pub(super) async fn keep_updated(&self) {
        // Few health checks need no exact list, and many jobs would keep the servers busy.
        let is_sparse = self.load.is_check && self.load.rate <= super::load::SPARSE_RATE;
        let interval = if is_sparse { 5 * INTERVAL } else { INTERVAL };
        let list = async {
            loop {
                // Without a leader, each attempt takes its whole time limit.
                self.refresh_through(1).await;
                poll::rest(interval).await;
            }
        };
        let check = async {
            loop {
                self.check_new().await;
                poll::rest(interval).await;
            }
        };
        let ((), ()) = tokio::join!(list, check);
    }

    /// Asks the health check of each instance that has not passed it yet.
    pub(super) async fn check_new(&self) {
        let new: Vec<Instance> = lock(&self.known)
            .values()
            .filter(|instance| instance.running && !instance.has_passed_check)
            .cloned()
            .collect();
        let within = self.context.allowed(service::ANSWER_WITHIN);
        let checks = new.iter().map(|new| async move {
            let check = match &new.load.endpoint {
                Some(endpoint) => &endpoint.check,
                None if new.is_starting() => &Question::Open,
                None => return,
            };
            let port = Port::of(&self.context.agents(), new.check_at.unwrap_or(new.at));
            let has_passed = port.ask(check, within).await.is_ok();
            if let Some(instance) = lock(&self.known).get_mut(&new.alloc) {
                instance.has_passed_check = has_passed && instance.restarts == new.restarts;
                instance.first_passed = instance.first_passed.or(has_passed.then(Instant::now));
            }
        });
        join_all(checks).await;
    }

    /// Reads the list once. If that fails, it stays as it was.
    pub(super) async fn refresh(&self) {
        self.refresh_through(self.context.agents().servers().count())
            .await;
    }

    /// Reads the list once, and tries to reach the leader through this many servers.
    async fn refresh_through(&self, servers: usize) {
        let started_at = Instant::now();
        if let Some(listed) = self.list_from_leader(servers).await {
            self.apply(&listed).await;
            *lock(&self.last_from_leader) = Some(started_at);
        } else if let Some(listed) = self.stale_list().await {
            self.apply(&listed).await;
        } else {
            return;
        }
        *lock(&self.last_refresh) = Some(started_at);
    }

    async fn apply(&self, listed: &[AllocStub]) {
        let first_version = *self.first_version.get_or_init(|| {
            let versions = listed.iter().map(|alloc| alloc.job_version);
            versions.max().unwrap_or(0)
        });
        for alloc in listed {
            if self.update(alloc) || alloc.client_status != "running" {
                continue;
            }
            let next = self
                .load
                .next
                .as_deref()
                .filter(|_| alloc.job_version > first_version);
            let load = match &self.load.route {
                Some(name) => self.load_of_version(alloc, name).await,
                None => Some(next.unwrap_or(self.load).clone()),
            };
            let Some(load) = load else { continue };
            let belongs = load
                .endpoint
                .as_ref()
                .is_none_or(|endpoint| endpoint.belongs_to(alloc));
            if belongs {
                self.add(alloc, &load).await;
            }
        }
    }

    /// In another version, the service may have another group, port or check.
    async fn load_of_version(&self, alloc: &AllocStub, name: &str) -> Option<Load> {
        if let Some(load) = lock(&self.routes).get(&alloc.job_version) {
            return Some(load.clone());
        }
        let path = &format!("allocation/{}", alloc.id);
        let query = &Query::default().timeout(self.context.allowed(service::ANSWER_WITHIN));
        let agents = self.context.agents();
        let whole = agents.ask(|api| async move { api.get_value(path, query).await });
        let endpoint = Endpoint::named(&whole.await.ok()?.value["Job"], name).ok()?;
        let mut load = self.load.clone();
        (load.port, load.endpoint) = (endpoint.service.port.clone(), Some(endpoint));
        lock(&self.routes).insert(alloc.job_version, load.clone());
        Some(load)
    }

    async fn list_from_leader(&self, attempts: usize) -> Option<Vec<AllocStub>> {
        let agents = self.context.agents();
        let servers: Vec<_> = agents.servers().collect();
        for _ in 0..attempts {
            let position = self
                .forwarder
                .load(Ordering::Relaxed)
                .checked_rem(servers.len())?;
            if let Some(listed) = self.list(&servers[position].api).await {
                return Some(listed);
            }
            self.forwarder.store(position + 1, Ordering::Relaxed);
        }
        None
    }

    async fn stale_list(&self) -> Option<Vec<AllocStub>> {
        for server in self.context.agents().servers() {
            if let Some(listed) = self.list(&server.api.stale()).await {
                return Some(listed);
            }
        }
        None
    }

    /// A server that has just been restarted may return an old state. So answers with a lower index are ignored.
    async fn list(&self, api: &Api) -> Option<Vec<AllocStub>> {
        let api = api.timeout(self.context.allowed(ANSWER_WITHIN));
        let answer = api.job_allocations_since(&self.load.job, 0, Duration::ZERO);
        let answer = answer.await.ok()?;
        let index = answer.index.unwrap_or(0);
        let mut highest_index = lock(&self.highest_index);
        if index < *highest_index {
            return None;
        }
        *highest_index = index;
        Some(answer.value)
    }

    /// Updates a known instance. Returns whether it is known.
    fn update(&self, alloc: &AllocStub) -> bool {
        let last_refresh = *lock(&self.last_refresh);
        let last_from_leader = *lock(&self.last_from_leader);
        let mut known = lock(&self.known);
        let Some(instance) = known.get_mut(&alloc.id) else {
            return false;
        };
        instance.was_healthy |= alloc.is_healthy();
        let reported_health = alloc
            .deployment_status
            .as_ref()
            .and_then(|status| status.healthy);
        let was_healthy = instance.was_healthy || !instance.in_deployment;
        instance.healthy = reported_health.or(was_healthy.then_some(true));
        instance.running = alloc.is_running();
        let restarts = alloc.task_states.values().map(|task| task.restarts).sum();
        instance.has_passed_check &=
            std::mem::replace(&mut instance.restarts, restarts) == restarts;
        if alloc.is_told_to_stop() && instance.stopping_since.is_none() {
            instance.stopping_since = last_refresh.or_else(|| Some(Instant::now()));
            // A stop that only follows a crash must not excuse the requests that the crash has cost.
            let has_crashed = matches!(alloc.client_status.as_str(), "failed" | "lost");
            instance.earliest_stop = last_from_leader
                .filter(|_| !has_crashed)
                .or(instance.stopping_since);
        }
        true
    }

    async fn add(&self, alloc: &AllocStub, load: &Load) {
        let agents = &self.context.agents();
        let Ok(place) = service::place(agents, &alloc.id, &load.port).await else {
            return;
        };
        let Some(at) = place.at else { return };
        let check_at = match &load.endpoint {
            Some(endpoint) => match service::place(agents, &alloc.id, &endpoint.check_port).await {
                Ok(place) => place.at,
                Err(_) => return,
            },
            None => None,
        };
        let is_replacement = !place.in_deployment && lock(&self.last_refresh).is_some();
        let instance = Instance {
            alloc: alloc.id.clone(),
            name: alloc.name.clone(),
            node: alloc.node_name.clone(),
            at,
            load: Arc::new(load.clone()),
            in_deployment: place.in_deployment,
            was_healthy: false,
            running: false,
            healthy: None,
            starting_until: is_replacement
                .then(|| Instant::now() + self.context.allowed(LISTENS_WITHIN)),
            stopping_since: None,
            earliest_stop: None,
            check_at,
            has_passed_check: false,
            first_passed: None,
            restarts: 0,
        };
        lock(&self.known).insert(alloc.id.clone(), instance);
        self.update(alloc);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instance(alloc: &str, running: bool, healthy: Option<bool>) -> (String, Instance) {
        let instance = Instance {
            alloc: alloc.to_owned(),
            name: String::new(),
            node: String::new(),
            at: (Ipv4Addr::LOCALHOST, 80),
            load: Arc::new(Load::of_script(String::new(), String::new(), 1, false)),
            in_deployment: true,
            was_healthy: false,
            running,
            healthy,
            starting_until: None,
            stopping_since: None,
            earliest_stop: None,
            check_at: None,
            has_passed_check: false,
            first_passed: None,
            restarts: 0,
        };
        (alloc.to_owned(), instance)
    }

    #[test]
    fn a_replacement_gets_requests_when_it_listens_or_has_had_its_time() {
        for (seconds_left, listens, routable) in [(60, false, 1), (60, true, 2), (0, false, 2)] {
            let mut new = instance("new", true, Some(true));
            new.1.starting_until = Some(Instant::now() + Duration::from_secs(seconds_left));
            new.1.has_passed_check = listens;
            let known = [new, instance("old", true, Some(true))].into();
            assert_eq!(
                healthy_or_new(&known).len(),
                routable,
                "{seconds_left} {listens}"
            );
        }
    }

    #[test]
    fn a_new_instance_gets_requests_only_if_no_other_is_healthy() {
        let routable = |all: [(String, Instance); 3]| -> Vec<String> {
            let found = healthy_or_new(&all.into()).into_iter();
            found.map(|instance| instance.alloc).collect()
        };
        let new = instance("new", true, None);
        let bad = instance("bad", true, Some(false));
        let old = |running| instance("old", running, Some(true));
        assert_eq!(routable([new.clone(), bad.clone(), old(true)]), ["old"]);
        assert_eq!(routable([new, bad, old(false)]), ["new"]);
    }
}
