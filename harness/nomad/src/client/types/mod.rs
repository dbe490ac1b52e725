//! Nomad's objects, with the fields that the harness reads. Every field has a default, because Nomad
//! leaves out empty fields, and older versions have fewer. The names are Nomad's own and documented in
//! its API reference. Times are nanoseconds since 1970 and durations are nanoseconds, unless stated
//! otherwise.

mod access;
mod agents;
mod allocations;
mod deployments;
mod jobs;
mod nodes;
mod status;

pub use self::access::{AclToken, Token};
pub use self::agents::{
    AgentSelf, AgentSelfConfig, AutopilotHealth, GossipKeys, Member, Members, RaftConfiguration,
    RaftServer, ServerHealth, VersionInfo,
};
pub use self::allocations::{
    AllocDeploymentStatus, AllocStub, AllocatedNetwork, AllocatedResources, Allocation, Port,
    PortMapping, SharedResources, TaskEvent, TaskState,
};
pub use self::deployments::{Deployment, DeploymentState, DeploymentUpdate, Evaluation};
pub use self::jobs::{
    DesiredUpdates, Job, JobPlan, JobRegistered, JobVersions, PlanAnnotations, TaskGroup,
    UpdateStrategy,
};
pub use self::nodes::{DrainSpec, DriverInfo, Node, NodeEvent, NodeStub, NodeUpdate};
pub use self::status::{
    ClientStatus, DeploymentStatus, DesiredStatus, Eligibility, EvalStatus, JobStatus,
    MemberStatus, NodeStatus, TaskStatus,
};
