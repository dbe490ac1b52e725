//! All defects that can be planted, with their names for command lines and their effects for the log.

/// A defect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plant {
    /// No server starts an election after the first one.
    NoFailover,
    /// The fourth and later registrations of a job are acknowledged, but lost.
    LostWrite,
    /// All requests are allowed, with any token.
    AclOpen,
    /// Tokens are still valid after their expiration.
    TokenNeverExpires,
    /// HTTPS and RPC do not require a certificate.
    NoClientCertificate,
    /// Gossip is not encrypted, and accepts messages from any server.
    GossipKeyIgnored,
    /// Consistent reads are answered from the local state.
    StaleReads,
    /// Blocking queries return immediately.
    WaitIgnored,
    /// Listeners do not get earlier events.
    EventsLost,
    /// Jobs are registered with any `enforce_index`.
    EnforceIndexIgnored,
    /// Variables are written with any check-and-set index.
    CasIgnored,
    /// Restoring a snapshot does not restore the jobs.
    RestoreDropsJobs,
    /// Allocations of a lost node are not replaced.
    LostNodeKept,
    /// System jobs are not started on new nodes.
    NewNodeMissed,
    /// A drain does not move the first allocation of each group.
    DrainLeavesOne,
    /// Blocked evaluations are never processed again.
    BlockedForEver,
    ConstraintsIgnored,
    /// Several allocations on a node can get the same static port.
    PortGivenTwice,
    /// Failed deployments are not reverted.
    NoAutoRevert,
    /// Healthy canaries are never promoted.
    NoAutoPromote,
    /// Deployments replace all allocations at once.
    MaxParallelIgnored,
    /// Allocations are healthy as soon as they are running.
    MinHealthyTimeIgnored,
    /// Deployments without progress never fail.
    ProgressDeadlineIgnored,
    /// Scaling is acknowledged, but does not change the count.
    ScaleCountIgnored,
    /// A revert is acknowledged, but registers the current version.
    RevertIgnored,
    /// Failed tasks are not restarted on their node.
    RestartsIgnored,
    /// Failed allocations are not replaced.
    NotRescheduled,
    /// Tasks are killed without a signal to stop.
    KillTimeoutIgnored,
    /// Services of stopped allocations stay registered.
    ServiceKept,
    /// A write is only acknowledged after all servers have it.
    WriteWaitsForAll,
    /// Entries are acknowledged before they are in the file.
    WritesNotSynced,
    /// A new leader considers all nodes lost.
    NewLeaderLosesNodes,
    /// A leader that has replaced another one does not detect silent nodes.
    SilenceUnnoticed,
    /// A leader that has replaced another one refuses nodes that register again.
    ReturnRefused,
    /// A leader that has replaced another one does not make nodes eligible again.
    IneligibleForEver,
    /// A restarted client registers as another node.
    NodeIdForgotten,
    /// A new leader starts periodic jobs once more.
    LaunchesRepeated,
    /// Data that was encrypted with an older root key cannot be read.
    OldRootKeyLost,
    /// A leader that has replaced another one does not renew the identities of nodes.
    IdentitiesNotRenewed,
    /// A client sends no more heartbeats after a server has refused one.
    RefusedForEver,
    /// After a failed reload, an agent keeps running, but ignores all later reloads.
    ReloadForgotten,
    /// A reload does not change the trusted authorities.
    AuthorityNotReloaded,
    /// A client only uses the servers in its configuration, and ignores those in replies.
    OldServersKept,
    /// A server ignores `peers.json`.
    PeersFileIgnored,
    /// An agent stops searching for servers in a cloud after the first error.
    SearchGivenUp,
}

/// A row of the table.
pub(super) struct Planted {
    pub(super) plant: Plant,
    pub(super) name: &'static str,
    pub(super) effect: &'static str,
}

impl Planted {
    const fn new(plant: Plant, name: &'static str, effect: &'static str) -> Self {
        Self {
            plant,
            name,
            effect,
        }
    }
}

pub(super) const TABLE: &[Planted] = &[
    Planted::new(
        Plant::NoFailover,
        "no-failover",
        "no server starts an election after the first one",
    ),
    Planted::new(
        Plant::LostWrite,
        "lost-write",
        "the fourth and later registrations of a job are acknowledged, but lost",
    ),
    Planted::new(
        Plant::AclOpen,
        "acl-open",
        "all requests are allowed, with any token",
    ),
    Planted::new(
        Plant::TokenNeverExpires,
        "token-never-expires",
        "tokens are still valid after their expiration",
    ),
    Planted::new(
        Plant::NoClientCertificate,
        "no-client-certificate",
        "HTTPS and RPC do not require a certificate",
    ),
    Planted::new(
        Plant::GossipKeyIgnored,
        "gossip-key-ignored",
        "gossip is not encrypted, and accepts messages from any server",
    ),
    Planted::new(
        Plant::StaleReads,
        "stale-reads",
        "consistent reads are answered from the local state",
    ),
    Planted::new(
        Plant::WaitIgnored,
        "wait-ignored",
        "blocking queries return immediately",
    ),
    Planted::new(
        Plant::EventsLost,
        "events-lost",
        "listeners do not get earlier events",
    ),
    Planted::new(
        Plant::EnforceIndexIgnored,
        "enforce-index-ignored",
        "jobs are registered with any `enforce_index`",
    ),
    Planted::new(
        Plant::CasIgnored,
        "cas-ignored",
        "variables are written with any check-and-set index",
    ),
    Planted::new(
        Plant::RestoreDropsJobs,
        "restore-drops-jobs",
        "restoring a snapshot does not restore the jobs",
    ),
    Planted::new(
        Plant::LostNodeKept,
        "lost-node-kept",
        "allocations of a lost node are not replaced",
    ),
    Planted::new(
        Plant::NewNodeMissed,
        "new-node-missed",
        "system jobs are not started on new nodes",
    ),
    Planted::new(
        Plant::DrainLeavesOne,
        "drain-leaves-one",
        "a drain does not move the first allocation of each group",
    ),
    Planted::new(
        Plant::BlockedForEver,
        "blocked-for-ever",
        "blocked evaluations are never processed again",
    ),
    Planted::new(
        Plant::ConstraintsIgnored,
        "constraints-ignored",
        "constraints are ignored",
    ),
    Planted::new(
        Plant::PortGivenTwice,
        "port-given-twice",
        "several allocations on a node can get the same static port",
    ),
    Planted::new(
        Plant::NoAutoRevert,
        "no-auto-revert",
        "failed deployments are not reverted",
    ),
    Planted::new(
        Plant::NoAutoPromote,
        "no-auto-promote",
        "healthy canaries are never promoted",
    ),
    Planted::new(
        Plant::MaxParallelIgnored,
        "max-parallel-ignored",
        "deployments replace all allocations at once",
    ),
    Planted::new(
        Plant::MinHealthyTimeIgnored,
        "min-healthy-time-ignored",
        "allocations are healthy as soon as they are running",
    ),
    Planted::new(
        Plant::ProgressDeadlineIgnored,
        "progress-deadline-ignored",
        "deployments without progress never fail",
    ),
    Planted::new(
        Plant::ScaleCountIgnored,
        "scale-count-ignored",
        "scaling is acknowledged, but does not change the count",
    ),
    Planted::new(
        Plant::RevertIgnored,
        "revert-ignored",
        "a revert is acknowledged, but registers the current version",
    ),
    Planted::new(
        Plant::RestartsIgnored,
        "restarts-ignored",
        "failed tasks are not restarted on their node",
    ),
    Planted::new(
        Plant::NotRescheduled,
        "not-rescheduled",
        "failed allocations are not replaced",
    ),
    Planted::new(
        Plant::KillTimeoutIgnored,
        "kill-timeout-ignored",
        "tasks are killed without a signal to stop",
    ),
    Planted::new(
        Plant::ServiceKept,
        "service-kept",
        "services of stopped allocations stay registered",
    ),
    Planted::new(
        Plant::WriteWaitsForAll,
        "write-waits-for-all",
        "a write is only acknowledged after all servers have it",
    ),
    Planted::new(
        Plant::WritesNotSynced,
        "writes-not-synced",
        "entries are acknowledged before they are in the file",
    ),
    Planted::new(
        Plant::NewLeaderLosesNodes,
        "new-leader-loses-nodes",
        "a new leader considers all nodes lost",
    ),
    Planted::new(
        Plant::SilenceUnnoticed,
        "silence-unnoticed",
        "a leader that has replaced another one does not detect silent nodes",
    ),
    Planted::new(
        Plant::ReturnRefused,
        "return-refused",
        "a leader that has replaced another one refuses nodes that register again",
    ),
    Planted::new(
        Plant::IneligibleForEver,
        "ineligible-for-ever",
        "a leader that has replaced another one does not make nodes eligible again",
    ),
    Planted::new(
        Plant::NodeIdForgotten,
        "node-id-forgotten",
        "a restarted client registers as another node",
    ),
    Planted::new(
        Plant::LaunchesRepeated,
        "launches-repeated",
        "a new leader starts periodic jobs once more",
    ),
    Planted::new(
        Plant::OldRootKeyLost,
        "old-root-key-lost",
        "variables written before the root key was rotated cannot be read",
    ),
    Planted::new(
        Plant::IdentitiesNotRenewed,
        "identities-not-renewed",
        "a leader that has replaced another one does not renew the identities of nodes",
    ),
    Planted::new(
        Plant::RefusedForEver,
        "refused-for-ever",
        "a client sends no more heartbeats after a server has refused one",
    ),
    Planted::new(
        Plant::ReloadForgotten,
        "reload-forgotten",
        "after a failed reload, an agent keeps running, but ignores all later reloads",
    ),
    Planted::new(
        Plant::AuthorityNotReloaded,
        "authority-not-reloaded",
        "a reload does not change the trusted authorities",
    ),
    Planted::new(
        Plant::OldServersKept,
        "old-servers-kept",
        "a client only uses the servers in its configuration, and ignores those in replies",
    ),
    Planted::new(
        Plant::PeersFileIgnored,
        "peers-file-ignored",
        "a server ignores `peers.json`",
    ),
    Planted::new(
        Plant::SearchGivenUp,
        "search-given-up",
        "an agent stops searching for servers in a cloud after the first error",
    ),
];
