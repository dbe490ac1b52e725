//! The state of a cluster at one moment, as it is shown.

/// A cluster at one moment.
#[derive(Clone, Debug, Default)]
pub struct ClusterState {
    /// The cluster's name.
    pub cluster: String,
    /// The program of its agents. Simulated agents are marked as such.
    pub engine: String,
    /// The time of day.
    pub time: String,
    /// The leader, as the server that was asked reports it.
    pub leader: Option<String>,
    /// The error, if some information is missing.
    pub error: Option<String>,
    /// Servers first.
    pub agents: Vec<TopAgent>,
    /// Running and pending ones first, then the newest first.
    pub allocations: Vec<TopAllocation>,
    /// The newest first.
    pub deployments: Vec<TopDeployment>,
    /// The newest last.
    pub events: Vec<String>,
}

/// An agent as `rehearse top` shows it: its process, and its state in Nomad.
#[derive(Clone, Debug, Default)]
pub struct TopAgent {
    /// E.g. `server-1`.
    pub name: String,
    /// State of its process.
    pub process: String,
    /// E.g. `amd64`.
    pub platform: String,
    /// For a server: its state in gossip. For a client: the status of its node.
    pub status: String,
    /// For a server: its role in Raft. For a client: its eligibility.
    pub role: String,
    /// For a server: its health according to autopilot. For a client: the number of its running allocations.
    pub health: String,
    /// Whether it is shown in red.
    pub has_problem: bool,
}

/// An allocation as `rehearse top` shows it.
#[derive(Clone, Debug, Default)]
pub struct TopAllocation {
    /// E.g. `whoami.web[0]`.
    pub name: String,
    /// The first characters of its ID.
    pub id: String,
    /// Its node.
    pub node: String,
    /// The job's version.
    pub version: u64,
    /// The client's status, and whether Nomad wants to stop it.
    pub status: String,
    /// Its health, if it belongs to a deployment.
    pub health: String,
    /// Whether it is running or pending.
    pub is_live: bool,
    /// Whether it failed, or its client is lost.
    pub has_problem: bool,
}

/// A deployment as `rehearse top` shows it.
#[derive(Clone, Debug, Default)]
pub struct TopDeployment {
    /// The job.
    pub job: String,
    /// The job's version.
    pub version: u64,
    /// E.g. `running`.
    pub status: String,
    /// E.g. `web 2 of 3 healthy`.
    pub groups: String,
    /// Whether it failed.
    pub has_problem: bool,
}
