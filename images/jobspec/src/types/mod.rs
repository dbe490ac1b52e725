//! Nomad's objects, as in the API and in the Raft log.
//!
//! The names of the fields are those of Nomad's JSON (`PascalCase`, `ID` in capitals, durations in
//! nanoseconds), so that the HTTP API, the log and the snapshots can use the same types. These types
//! only contain data. The logic is in `scheduler`, `deployments` and other modules.

mod acl;
mod alloc;
mod deployment;
mod eval;
mod job;
mod namespace;
mod node;
mod root_key;
mod service;
mod submission;
mod variable;

pub use acl::{AclPolicy, AclRole, AclToken, PolicyLink, RoleLink, TokenType};
pub use alloc::{
    AllocClientStatus, AllocDeploymentStatus, AllocDesiredStatus, AllocMetrics, AllocatedPort,
    Allocation, DesiredTransition, NodeScoreMeta, RescheduleEvent, TaskEvent, TaskState,
    TaskStateKind,
};
pub use deployment::{Deployment, DeploymentState, DeploymentStatus};
pub use eval::{EvalStatus, EvalTrigger, Evaluation};
pub use job::{
    Affinity, Constraint, Disconnect, DispatchPayload, Hook, Job, JobStatus, JobType, Lifecycle,
    LogConfig, MigrateStrategy, Network, Parameterized, Periodic, Port, ReschedulePolicy,
    Resources, RestartPolicy, Scaling, ScalingEvent, Spread, SpreadTarget, Task, TaskGroup,
    Template, UpdateStrategy,
};
pub use namespace::{Namespace, NamespaceCapabilities};
pub use node::{
    DrainStatus, DrainStrategy, DriverInfo, LastDrain, Node, NodeEligibility, NodeEvent,
    NodeResources, NodeStatus,
};
pub use root_key::RootKey;
pub use service::{Service, ServiceCheck, ServiceInstance, service_port, unregistrable_service};
pub use submission::JobSubmission;
pub use variable::Variable;

pub use rehearse_hcl::duration::Nanos;

/// One second in [`Nanos`].
pub const SECOND: Nanos = 1_000_000_000;
