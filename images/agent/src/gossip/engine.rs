//! The task that runs foca: it handles datagrams, foca's timers, and joining.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use foca::{AccumulatingRuntime, Foca, NoCustomBroadcast, OwnedNotification, Timer};
use rand_09::SeedableRng;
use rand_09::rngs::StdRng;
use rehearse_jobspec::clock;
use rehearse_tools::cloud::{self, Discovery};
use rehearse_tools::plant::{self, Plant};
use tokio::net::UdpSocket;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};

use super::codec::Json;
use super::requests::{JoinResult, Joining, Request};
use super::streams::{self, Received};
use super::{GossipSettings, Identity, Keyring, MESSAGE_MAX, timing};
use crate::config;
use crate::consensus::Member;

/// How often missing servers are asked to join at the beginning, when all of them start at about the
/// same time.
const JOIN_INTERVAL_AT_START: Duration = Duration::from_millis(150);
/// How long this first phase lasts.
const START_TIME: Duration = Duration::from_secs(15);
/// How often they are asked after it.
const JOIN_INTERVAL: Duration = Duration::from_secs(2);

/// If a server has not sent datagrams for this time, it also gets messages over TCP. The probes of
/// memberlist wait as long.
const UDP_TIMEOUT: Duration = Duration::from_secs(3);

/// The minimum time between two log lines about datagrams that cannot be decrypted.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// How long an operator's join waits for an answer.
const JOIN_TIMEOUT: Duration = Duration::from_secs(3);

/// The status of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Status {
    Alive,
    Failed,
    /// It failed, and was then removed by an operator or autopilot.
    Left,
}

impl Status {
    fn name(self) -> &'static str {
        match self {
            Self::Alive => "alive",
            Self::Failed => "failed",
            Self::Left => "left",
        }
    }
}

type Swim = Foca<Identity, Json, StdRng, NoCustomBroadcast>;

pub(super) struct Engine {
    settings: GossipSettings,
    socket: Arc<UdpSocket>,
    /// Messages that arrived over TCP.
    streams: mpsc::Receiver<Received>,
    /// When the last datagram of each server arrived.
    last_datagram: BTreeMap<SocketAddr, Instant>,
    foca: Swim,
    runtime: AccumulatingRuntime<Identity>,
    timers: BinaryHeap<Reverse<(Instant, Timer<Identity>)>>,
    /// All servers that were ever seen, by gossip address.
    roster: BTreeMap<SocketAddr, (Identity, Status)>,
    members: watch::Sender<Vec<Member>>,
    orders: mpsc::Receiver<Request>,
    joining: Vec<Joining>,
    started: Instant,
    next_join: Option<Instant>,
    complained: Option<Instant>,
}

impl Engine {
    pub(super) fn new(
        settings: GossipSettings,
        socket: Arc<UdpSocket>,
        streams: mpsc::Receiver<Received>,
        members: watch::Sender<Vec<Member>>,
        orders: mpsc::Receiver<Request>,
    ) -> Self {
        let identity = Identity::of(&settings);
        let foca = Foca::new(
            identity.clone(),
            timing(settings.speed),
            StdRng::from_os_rng(),
            Json,
        );
        let now = Instant::now();
        let mut engine = Self {
            roster: BTreeMap::from([(identity.address, (identity, Status::Alive))]),
            settings,
            socket,
            streams,
            last_datagram: BTreeMap::new(),
            foca,
            runtime: AccumulatingRuntime::new(),
            timers: BinaryHeap::new(),
            members,
            orders,
            joining: Vec::new(),
            started: now,
            next_join: Some(now),
            complained: None,
        };
        engine.publish();
        engine
    }

    pub(super) async fn run(mut self) {
        let mut buffer = vec![0_u8; usize::try_from(MESSAGE_MAX).expect("it is small")];
        loop {
            self.handle_due().await;
            let far = Instant::now() + Duration::from_secs(3600);
            let timer = self.timers.peek().map(|Reverse((at, _))| *at);
            let joins = self.joining.iter().map(|joining| joining.by).min();
            let deadline = [timer, self.next_join, joins]
                .into_iter()
                .flatten()
                .min()
                .unwrap_or(far);
            tokio::select! {
                received = timeout_at(deadline, self.socket.recv_from(&mut buffer)) => {
                    // An error only means that an earlier datagram was not delivered. This is noticed
                    // anyway, because there is no answer.
                    if let Ok(Ok((length, from))) = received {
                        self.last_datagram.insert(from, Instant::now());
                        self.received(&buffer[..length], from);
                    }
                }
                Some((message, from)) = self.streams.recv() => self.received(&message, from),
                Some(order) = self.orders.recv() => self.handle(order).await,
            }
            self.handle_output().await;
            self.answer_joins();
        }
    }

    /// Handles everything that is due now.
    async fn handle_due(&mut self) {
        let now = Instant::now();
        while self
            .timers
            .peek()
            .is_some_and(|Reverse((at, _))| *at <= now)
        {
            if let Some(Reverse((_, timer))) = self.timers.pop() {
                if let Err(problem) = self.foca.handle_timer(timer, &mut self.runtime) {
                    tracing::debug!(target: "nomad.serf", %problem, "timer");
                }
            }
            self.handle_output().await;
        }
        if self.next_join.is_some_and(|at| at <= now) {
            self.join(now).await;
            self.handle_output().await;
        }
    }

    async fn handle(&mut self, request: Request) {
        match request {
            Request::Join { addresses, reply } => self.join_now(addresses, reply).await,
            Request::Leave { name, prune } => self.mark_as_left(&name, prune),
            Request::Keys { order, reply } => {
                let keys = match &mut self.settings.keyring {
                    Some(keyring) => keyring.order(&order.verb, &order.key),
                    None => Err("Keyring is empty (encryption not enabled)".to_owned()),
                };
                drop(reply.send(keys));
            }
        }
    }

    async fn join_now(&mut self, texts: Vec<String>, reply: oneshot::Sender<JoinResult>) {
        let mut waited = Vec::new();
        let mut failures = Vec::new();
        for text in texts {
            let Some(address) = config::resolve(&text, self.settings.port).await.pop() else {
                failures.push(format!("Failed to resolve {text}"));
                continue;
            };
            waited.push(address);
            self.announce(address);
        }
        self.joining.push(Joining {
            by: Instant::now() + JOIN_TIMEOUT,
            waited,
            failures,
            reply: Some(reply),
        });
    }

    fn announce(&mut self, address: SocketAddr) {
        let target = Identity::unknown(address);
        if let Err(problem) = self.foca.announce(target, &mut self.runtime) {
            tracing::debug!(target: "nomad.serf", %problem, "announce");
        }
    }

    /// Answers the joins whose addresses are all members now, or that have timed out.
    fn answer_joins(&mut self) {
        let now = Instant::now();
        for joining in &mut self.joining {
            let is_member = |address: &&SocketAddr| {
                let member = self.roster.get(address);
                member.is_some_and(|(_, status)| *status == Status::Alive)
            };
            let count = joining.waited.iter().filter(is_member).count();
            if count < joining.waited.len() && joining.by > now {
                continue;
            }
            let missing = joining.waited.iter().filter(|address| !is_member(address));
            let mut failures = std::mem::take(&mut joining.failures);
            failures.extend(missing.map(|address| {
                format!(
                    "Failed to join {}: dial udp {address}: i/o timeout",
                    address.ip()
                )
            }));
            if let Some(reply) = joining.reply.take() {
                drop(reply.send((count, failures)));
            }
        }
        self.joining.retain(|joining| joining.reply.is_some());
    }

    /// Marks a failed member as left. As in Serf, a member that is alive refutes this.
    fn mark_as_left(&mut self, name: &str, prune: bool) {
        let named = |identity: &Identity| identity.member("").name == name;
        let not_alive = |status: Status| status != Status::Alive;
        for (identity, status) in self.roster.values_mut() {
            if named(identity) && *status == Status::Failed {
                tracing::info!(target: "nomad.serf", "EventMemberLeave (forced): {name}");
                *status = Status::Left;
            }
        }
        if prune {
            self.roster
                .retain(|_, (identity, status)| !(named(identity) && not_alive(*status)));
        }
        self.publish();
    }

    /// Replaces join texts for a cloud with addresses. Returns `false` if the cloud returned an error and is not asked
    /// again.
    async fn discover(&mut self) -> bool {
        let mut addresses = Vec::new();
        for text in std::mem::take(&mut self.settings.join) {
            if !text.contains('=') {
                addresses.push(text);
                continue;
            }
            match Discovery::default().addresses(&text).await {
                // There are no servers yet, so try again later.
                Ok(found) if found.is_empty() => addresses.push(text),
                Ok(found) => addresses.extend(found.iter().map(ToString::to_string)),
                Err(error) => {
                    tracing::error!(target: "agent.joiner", join_config = text, %error, "discovering join addresses failed");
                    if cloud::gives_up() {
                        return false;
                    }
                    addresses.push(text);
                }
            }
        }
        self.settings.join = addresses;
        true
    }

    /// Announces this server to the configured servers that are not members yet.
    async fn join(&mut self, now: Instant) {
        let others = self.alive() - 1;
        let wanted = usize::try_from(self.settings.expect).unwrap_or(0).max(2) - 1;
        if self.settings.join.is_empty() || others >= wanted {
            if others > 0 {
                tracing::info!(target: "agent.joiner", initial_servers = others, agent_mode = "server", "retry join completed");
            }
            self.next_join = None;
            return;
        }
        if !self.discover().await {
            self.next_join = None;
            return;
        }
        for text in self.settings.join.clone() {
            for address in config::resolve(&text, self.settings.port).await {
                let member = self.roster.get(&address);
                if member.is_none_or(|(_, status)| *status != Status::Alive) {
                    self.announce(address);
                }
            }
        }
        let undiscovered = self.settings.join.iter().any(|text| text.contains('='));
        let soon = !undiscovered && now.duration_since(self.started) < START_TIME;
        self.next_join = Some(
            now + if soon {
                JOIN_INTERVAL_AT_START
            } else {
                JOIN_INTERVAL
            },
        );
    }

    fn received(&mut self, datagram: &[u8], from: SocketAddr) {
        let opened = match self.keyring() {
            None => Some(datagram.to_vec()),
            Some(keyring) => keyring.decrypt(datagram),
        };
        let Some(plain) = opened else {
            self.log_undecryptable(from);
            return;
        };
        if let Err(problem) = self.foca.handle_data(&plain, &mut self.runtime) {
            tracing::debug!(target: "nomad.serf", %from, %problem, "ignored a message");
        }
    }

    /// Returns the keys for datagrams.
    fn keyring(&self) -> Option<&Keyring> {
        let keyring = self.settings.keyring.as_ref();
        keyring.filter(|_| !plant::is(Plant::GossipKeyIgnored))
    }

    fn log_undecryptable(&mut self, from: SocketAddr) {
        let now = Instant::now();
        if self.complained.is_none_or(|at| now - at >= LOG_INTERVAL) {
            self.complained = Some(now);
            tracing::error!(target: "nomad.memberlist", %from, "failed to decrypt packet: no installed keys could decrypt the message");
        }
    }

    /// Sends and schedules what foca requests, and handles its notifications.
    async fn handle_output(&mut self) {
        while let Some((to, data)) = self.runtime.to_send() {
            let sealed = match self.keyring() {
                None => Some(data.to_vec()),
                Some(keyring) => keyring.encrypt(&data),
            };
            if let Some(sealed) = sealed {
                // If the member cannot be reached, foca notices this.
                drop(self.socket.send_to(&sealed, to.address).await);
                let silent = clock::scaled(UDP_TIMEOUT.div_f64(self.settings.speed));
                let last_datagram = self.last_datagram.get(&to.address);
                if last_datagram.is_none_or(|at| at.elapsed() > silent) {
                    streams::send(to.address, sealed);
                }
            }
        }
        let now = Instant::now();
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.timers.push(Reverse((now + after, timer)));
        }
        let mut changed = false;
        while let Some(notification) = self.runtime.to_notify() {
            changed |= self.note(notification);
        }
        if changed {
            self.publish();
        }
    }

    fn note(&mut self, notification: OwnedNotification<Identity>) -> bool {
        match notification {
            OwnedNotification::MemberUp(identity) => {
                let member = identity.member("alive");
                tracing::info!(target: "nomad.serf", "EventMemberJoin: {} {}", member.name, member.address.ip());
                self.roster
                    .insert(identity.address, (identity, Status::Alive));
            }
            OwnedNotification::MemberDown(identity) => {
                let member = identity.member("failed");
                tracing::info!(target: "nomad.serf", "EventMemberFailed: {} {}", member.name, member.address.ip());
                let before = self.roster.get(&identity.address);
                let status = match before {
                    Some((_, Status::Left)) => Status::Left,
                    _ => Status::Failed,
                };
                self.roster.insert(identity.address, (identity, status));
                // The server may come back at another or the same address, so it can be asked to join
                // again.
                self.next_join.get_or_insert(Instant::now() + JOIN_INTERVAL);
            }
            OwnedNotification::Rename(old, new) => {
                let before = self.roster.get(&old.address);
                let status = before.map_or(Status::Alive, |(_, status)| *status);
                self.roster.insert(new.address, (new, status));
            }
            OwnedNotification::Rejoin(itself) => {
                tracing::info!(target: "nomad.serf", "refuting a dead message about this server");
                self.roster.insert(itself.address, (itself, Status::Alive));
            }
            _ => return false,
        }
        true
    }

    fn alive(&self) -> usize {
        let statuses = self.roster.values().map(|(_, status)| *status);
        statuses.filter(|status| *status == Status::Alive).count()
    }

    fn publish(&mut self) {
        let mut members: Vec<Member> = self
            .roster
            .values()
            .map(|(identity, status)| identity.member(status.name()))
            .collect();
        members.sort_by(|a, b| a.name.cmp(&b.name));
        self.members.send_replace(members);
    }
}
