//! The entries of the log. All changes to [`super::State`] are commands.
//!
//! A command contains everything that its effect depends on (IDs, times and random choices are set by
//! its creator), so that applying it has the same result on all servers and after each restart.

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AclPolicy, AclRole, AclToken, AllocClientStatus, Allocation, Deployment, DeploymentStatus,
    DesiredTransition, DrainStrategy, Evaluation, Job, JobSubmission, Namespace, Node,
    NodeEligibility, NodeStatus, RootKey, ScalingEvent, Variable,
};
use serde::{Deserialize, Serialize};

/// The scheduler's result for an evaluation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Plan {
    /// The evaluation for which it was created.
    pub eval_id: String,
    /// Running allocations to stop (or mark lost): `desired_status`, `desired_description`,
    /// `client_status` (lost, unknown), `followup_eval_id` are taken from these.
    pub stops: Vec<Allocation>,
    /// New allocations, and in-place updates of existing ones (same ID, new `job`).
    pub placements: Vec<Allocation>,
    /// A deployment to create, or to replace completely.
    pub deployment: Option<Deployment>,
    /// Older deployments that end: ID, status, description.
    pub deployment_updates: Vec<(String, DeploymentStatus, String)>,
}

/// A change of a node's drain.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum DrainChange {
    /// It starts, or is changed.
    Set {
        strategy: DrainStrategy,
        /// The token of the request; empty without ACLs.
        accessor_id: String,
        /// The metadata of the request.
        meta: Option<BTreeMap<String, String>>,
    },
    /// An operator cancels it.
    Cancel {
        /// Whether the node becomes eligible again.
        mark_eligible: bool,
        /// As for [`DrainChange::Set`].
        accessor_id: String,
        /// As for [`DrainChange::Set`].
        meta: Option<BTreeMap<String, String>>,
    },
    /// The node is empty, or the deadline was reached.
    Complete {
        /// Whether the deadline was reached.
        deadlined: bool,
    },
}

/// A log entry.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Command {
    /// The first entry of a new leader. It changes nothing, but commits everything before it.
    Barrier,
    /// A client registers, possibly again.
    NodeRegister {
        node: Node,
        now: Nanos,
    },
    /// A node became ready because of a heartbeat, or down because of a missing one. `evals` are those
    /// of its jobs.
    NodeStatus {
        id: String,
        status: NodeStatus,
        message: String,
        now: Nanos,
        evals: Vec<Evaluation>,
    },
    NodeEligibility {
        id: String,
        eligibility: NodeEligibility,
        now: Nanos,
        evals: Vec<Evaluation>,
    },
    /// Starts, changes or (without a strategy) ends a drain.
    NodeDrain {
        id: String,
        change: DrainChange,
        now: Nanos,
        evals: Vec<Evaluation>,
    },
    NodeDeregister {
        id: String,
        evals: Vec<Evaluation>,
    },
    /// Registers a new version, or the same one again. Applying the command sets `version` and the
    /// indexes. `enforce_index` is the `job_modify_index` that the current job must have (0: it must
    /// not exist).
    JobRegister {
        job: Job,
        eval: Option<Evaluation>,
        #[serde(default)]
        enforce_index: Option<u64>,
        #[serde(default)]
        submission: Option<JobSubmission>,
        now: Nanos,
    },
    /// Stores a scaling event. If `scale` also registers the job, both are in the same entry.
    ScalingEvent {
        namespace: String,
        job_id: String,
        group: String,
        event: ScalingEvent,
    },
    JobDeregister {
        namespace: String,
        id: String,
        purge: bool,
        eval: Option<Evaluation>,
        now: Nanos,
    },
    JobStable {
        namespace: String,
        id: String,
        version: u64,
        stable: bool,
    },
    EvalUpsert {
        evals: Vec<Evaluation>,
    },
    /// `eval` is the evaluation with its new status, which is stored together with the plan's effect.
    PlanResult {
        plan: Plan,
        now: Nanos,
    },
    /// The reports of clients. Only `id`, `client_status`, `client_description`, `task_states` and
    /// `deployment_status` are used.
    AllocClientUpdate {
        allocs: Vec<Allocation>,
        evals: Vec<Evaluation>,
        now: Nanos,
    },
    AllocTransition {
        ids: Vec<String>,
        transition: DesiredTransition,
        evals: Vec<Evaluation>,
        now: Nanos,
    },
    /// Sets the client status of allocations without their client (lost, unknown).
    AllocServerStatus {
        ids: Vec<String>,
        status: AllocClientStatus,
        description: String,
        now: Nanos,
    },
    /// Ends, pauses or resumes a deployment. `job` is the older version to which the job is reverted.
    DeploymentStatus {
        id: String,
        status: DeploymentStatus,
        description: String,
        job: Option<Job>,
        eval: Option<Evaluation>,
        now: Nanos,
    },
    DeploymentPromote {
        id: String,
        groups: Option<Vec<String>>,
        eval: Option<Evaluation>,
        now: Nanos,
    },
    DeploymentHealth {
        id: String,
        healthy: Vec<String>,
        unhealthy: Vec<String>,
        eval: Option<Evaluation>,
        now: Nanos,
    },
    AclBootstrap {
        token: AclToken,
    },
    AclTokenUpsert {
        tokens: Vec<AclToken>,
    },
    AclTokenDelete {
        accessors: Vec<String>,
    },
    AclPolicyUpsert {
        policies: Vec<AclPolicy>,
    },
    AclPolicyDelete {
        names: Vec<String>,
    },
    AclRoleUpsert {
        roles: Vec<AclRole>,
    },
    AclRoleDelete {
        ids: Vec<String>,
    },
    NamespaceUpsert {
        namespaces: Vec<Namespace>,
    },
    NamespaceDelete {
        names: Vec<String>,
    },
    Autopilot {
        config: serde_json::Value,
        cas: Option<u64>,
    },
    SchedulerConfig {
        config: serde_json::Value,
        cas: Option<u64>,
    },
    /// `cas` is the index that the stored variable must have (0: it must not exist).
    VariableSet {
        variable: Variable,
        cas: Option<u64>,
    },
    VariableDelete {
        namespace: String,
        path: String,
        cas: Option<u64>,
    },
    RootKeyRotate {
        key: RootKey,
    },
    RootKeyDelete {
        id: String,
    },
    ServiceDelete {
        ids: Vec<String>,
    },
    /// Replaces everything with an operator's snapshot: the archive in base64, from [`super::wrap`]. It
    /// is compressed, because it is a single entry that must reach all servers before the leader's
    /// lease ends.
    Restore {
        archive: String,
    },
    /// Garbage collection: removes these objects by ID, and `jobs` by [`super::State::job_key`].
    Reap {
        evals: Vec<String>,
        allocs: Vec<String>,
        deployments: Vec<String>,
        jobs: Vec<String>,
    },
    /// Several commands with the same index. If one is refused, the others are still applied.
    Batch {
        commands: Vec<Command>,
    },
}

/// The result of applying a command, for its creator.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Applied {
    /// The index of the entry.
    pub index: u64,
    /// Why nothing was changed: a refusal by the state machine (bootstrap already done, check-and-set
    /// conflict, enforced index).
    pub refused: Option<String>,
}
