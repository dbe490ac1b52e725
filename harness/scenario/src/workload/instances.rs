//! Keeps a list of a job's instances, which it reads every 100 ms. It accepts a stale one, so that instances are also
//! found while there is no leader.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant, SystemTime};

use futures::future::join_all;
use rehearse_job::ServiceEndpoint;
use rehearse_job::http_check::PortCheck;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::{AllocStub, ClientStatus};
use rehearse_nomad::directory::MaybeStale;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll;
use tokio::sync::Notify;

use super::load::AllowedRequestLoss;
use super::stop_window::{ListingTime, PROXY_DELAY, StopWindow};
use super::{HttpLoad, WorkloadContext};
use crate::probe::http::TaskPort;
use crate::probe::service::{self, VersionedAllocation};

/// How often the list is read.
const INTERVAL: Duration = Duration::from_millis(100);
/// How long a server may take to answer before the others are asked.
const ANSWER_WITHIN: Duration = Duration::from_millis(500);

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
    pub(super) load: Arc<HttpLoad>,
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
    /// For a service of the user that must lose no request, and that may get its signal before the last one.
    stop_window: Option<StopWindow>,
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
    context: &'l WorkloadContext,
    load: &'l HttpLoad,
    known: Mutex<BTreeMap<String, Instance>>,
    /// When the list was last read.
    last_refresh: Mutex<Option<Instant>>,
    /// When it was last read from the leader.
    last_from_leader: Mutex<Option<Instant>>,
    /// The last list.
    listed: Mutex<Vec<AllocStub>>,
    has_new_list: Notify,
    /// The running allocations that have no such service or port.
    unrelated: Mutex<BTreeSet<String>>,
    /// The highest index of all answers so far.
    highest_index: Mutex<u64>,
    /// The list when the load began.
    first_list: OnceLock<Vec<AllocStub>>,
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
    pub(super) fn of(context: &'l WorkloadContext, load: &'l HttpLoad) -> Self {
        Self {
            context,
            load,
            known: Mutex::default(),
            last_refresh: Mutex::default(),
            last_from_leader: Mutex::default(),
            listed: Mutex::default(),
            has_new_list: Notify::new(),
            unrelated: Mutex::default(),
            highest_index: Mutex::default(),
            first_list: OnceLock::new(),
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
                Some(_)
                    if instance
                        .stop_window
                        .is_some_and(|stop| stop.needs_request()) =>
                {
                    true
                }
                Some(since) => !endpoint.is_static && since.elapsed() < delay,
                None => instance.running,
            };
            if is_listed && instance.has_passed_check {
                routable.push(instance.clone());
            }
        }
        routable
    }

    /// Takes note of a request that is about to be sent.
    pub(super) fn record_request(&self, alloc: &str) {
        if let Some(instance) = lock(&self.known).get_mut(alloc)
            && let Some(window) = &mut instance.stop_window
        {
            window.record_request(Instant::now());
        }
    }

    /// Returns the windows of the instances that were meant to get requests, by their allocations.
    pub(super) fn stop_windows(&self) -> Vec<(String, StopWindow)> {
        let mut windows = Vec::new();
        for instance in lock(&self.known).values() {
            if let Some(window) = instance.stop_window
                && (instance.first_passed.is_some() || self.was_running(&instance.alloc))
            {
                windows.push((instance.alloc.clone(), window));
            }
        }
        windows
    }

    /// Returns whether an allocation ran when the load began.
    fn was_running(&self, alloc: &str) -> bool {
        let mut first_list = self.first_list.get().into_iter().flatten();
        first_list.any(|first| first.id == alloc && first.is_running())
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

    /// Returns when the list was last read.
    pub(super) fn last_read(&self) -> Option<Instant> {
        *lock(&self.last_refresh)
    }

    /// Returns whether a list of this age is older than a proxy's would be, because the API or this machine is slow.
    pub(super) fn is_outdated(&self, age: Duration) -> bool {
        age >= self.context.time_scale.exact(PROXY_DELAY)
    }

    /// Returns whether an allocation runs whose address has not been read yet.
    pub(super) fn awaits_address(&self) -> bool {
        self.without_address().iter().any(AllocStub::is_running)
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

    /// Updates the list forever. No part waits for another.
    pub(super) async fn keep_updated(&self) {
        let list = async {
            loop {
                self.read_list().await;
                poll::rest(INTERVAL).await;
            }
        };
        let add = async {
            loop {
                self.has_new_list.notified().await;
                self.add_new().await;
            }
        };
        let check = async {
            loop {
                self.check_new().await;
                poll::rest(INTERVAL).await;
            }
        };
        let ((), (), ()) = tokio::join!(list, add, check);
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
                None if new.is_starting() => &PortCheck::Open,
                None => return,
            };
            let port = TaskPort::of(&self.context.agents(), new.check_at.unwrap_or(new.at));
            let has_passed = port.ask(check, within).await.is_ok();
            if let Some(instance) = lock(&self.known).get_mut(&new.alloc) {
                instance.has_passed_check = has_passed && instance.restarts == new.restarts;
                instance.first_passed = instance.first_passed.or(has_passed.then(Instant::now));
            }
        });
        join_all(checks).await;
    }

    /// Reads the list and the new addresses once.
    pub(super) async fn refresh(&self) {
        self.read_list().await;
        self.add_new().await;
    }

    /// If that fails, the list stays as it was.
    async fn read_list(&self) {
        let (agents, started_at) = (self.context.agents(), Instant::now());
        let job = &self.load.job;
        let read =
            |api: Api| async move { api.job_allocations_since(job, 0, Duration::ZERO).await };
        let Ok(list) = (agents.read_or_stale(self.context.allowed(ANSWER_WITHIN), read)).await
        else {
            return;
        };
        let is_from_leader = matches!(list, MaybeStale::Consistent(_));
        let list = list.into_value();
        // A server that has just been restarted may return an old state.
        let index = list.index.unwrap_or(0);
        if index < *lock(&self.highest_index) {
            return;
        }
        *lock(&self.highest_index) = index;
        self.first_list.get_or_init(|| list.value.clone());
        for alloc in &list.value {
            self.update(alloc);
        }
        *lock(&self.listed) = list.value;
        *lock(&self.last_refresh) = Some(started_at);
        if is_from_leader {
            *lock(&self.last_from_leader) = Some(started_at);
        }
        self.has_new_list.notify_one();
    }

    fn without_address(&self) -> Vec<AllocStub> {
        let (known, unrelated) = (lock(&self.known), lock(&self.unrelated));
        let listed = lock(&self.listed);
        let new = listed.iter().filter(|alloc| {
            alloc.client_status == ClientStatus::Running
                && !known.contains_key(&alloc.id)
                && !unrelated.contains(&alloc.id)
        });
        new.cloned().collect()
    }

    /// Reads the addresses of the new allocations.
    async fn add_new(&self) {
        let agents = &self.context.agents();
        let reads = self.without_address().into_iter().map(|alloc| async move {
            let Ok(placed) = VersionedAllocation::read(agents, &alloc.id).await else {
                return;
            };
            let Some(instance) = self.instance_of(&alloc, &placed) else {
                lock(&self.unrelated).insert(alloc.id);
                return;
            };
            lock(&self.known).insert(alloc.id.clone(), instance);
            // The list may have changed meanwhile.
            let now = lock(&self.listed)
                .iter()
                .find(|now| now.id == alloc.id)
                .cloned();
            self.update(&now.unwrap_or(alloc));
        });
        join_all(reads).await;
    }

    /// In another version, the service may have another group, port or check.
    fn load_for(&self, alloc: &AllocStub, placed: &VersionedAllocation) -> Option<HttpLoad> {
        if let Some(name) = &self.load.route {
            let endpoint = ServiceEndpoint::named(&placed.job, name).ok()?;
            let mut load = self.load.clone();
            (load.port, load.endpoint) = (endpoint.service.port.clone(), Some(endpoint));
            return Some(load);
        }
        let first_versions = self.first_list.get()?.iter().map(|first| first.job_version);
        let is_next = alloc.job_version > first_versions.max().unwrap_or(0);
        let next = self.load.next.as_deref().filter(|_| is_next);
        Some(next.unwrap_or(self.load).clone())
    }

    /// Updates an instance, if it is known.
    fn update(&self, alloc: &AllocStub) {
        let last_refresh = *lock(&self.last_refresh);
        let last_from_leader = *lock(&self.last_from_leader);
        let mut known = lock(&self.known);
        let Some(instance) = known.get_mut(&alloc.id) else {
            return;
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
            let has_crashed = matches!(
                alloc.client_status,
                ClientStatus::Failed | ClientStatus::Lost
            );
            instance.earliest_stop = last_from_leader
                .filter(|_| !has_crashed)
                .or(instance.stopping_since);
        }
        if let Some(window) = &mut instance.stop_window
            && let Some(earliest_stop) = instance.earliest_stop
        {
            let time = ListingTime {
                earliest_stop,
                now: Instant::now(),
                wall_clock: SystemTime::now(),
            };
            window.update(alloc, time);
        }
    }

    /// Returns `None` if the allocation has no such service or port.
    fn instance_of(&self, alloc: &AllocStub, placed: &VersionedAllocation) -> Option<Instance> {
        let load = self.load_for(alloc, placed)?;
        let place = placed.address(&load.port);
        let check_at = match &load.endpoint {
            Some(endpoint) if !endpoint.belongs_to(alloc) => return None,
            Some(endpoint) => placed.address(&endpoint.check_port).at,
            None => None,
        };
        let is_replacement = !place.in_deployment && !self.was_running(&alloc.id);
        let is_stop_judged = load.loss == AllowedRequestLoss::Nothing
            && load.endpoint.as_ref().is_some_and(|to| !to.is_static);
        let stop_window = StopWindow::of(placed.group(), self.context.time_scale);
        Some(Instance {
            alloc: alloc.id.clone(),
            name: alloc.name.clone(),
            node: alloc.node_name.clone(),
            at: place.at?,
            load: Arc::new(load),
            in_deployment: place.in_deployment,
            was_healthy: false,
            running: false,
            healthy: None,
            starting_until: is_replacement
                .then(|| Instant::now() + self.context.allowed(LISTENS_WITHIN)),
            stopping_since: None,
            earliest_stop: None,
            stop_window: stop_window.filter(|_| is_stop_judged),
            check_at,
            has_passed_check: false,
            first_passed: None,
            restarts: 0,
        })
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
            load: Arc::new(HttpLoad::of_script(String::new(), String::new(), 1, false)),
            in_deployment: true,
            was_healthy: false,
            running,
            healthy,
            starting_until: None,
            stopping_since: None,
            earliest_stop: None,
            stop_window: None,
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
