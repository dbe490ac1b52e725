//! The labels of every Docker object that `rehearse` creates. There is no other database: leftovers of
//! a killed `rehearse` are found by these labels, and objects without them are never changed.

use rehearse_nomad::owner::OwnerProcess;

use super::{LabelFilter, Labels};

/// The cluster's name.
pub const CLUSTER: &str = "rehearse.cluster";
/// The run that made the object: one `rehearse up`. It is unique.
pub const RUN: &str = "rehearse.run";
/// `server`, `client`, [`TOOL`], [`RESPONDER`], [`PROXY`], [`KEEPER`], [`RELAY`], `deputy`, or `task`.
pub const ROLE: &str = "rehearse.role";
/// Role of short-lived helper containers.
pub(crate) const TOOL: &str = "tool";
/// Role of the container that answers in place of AWS.
pub(crate) const RESPONDER: &str = "responder";
/// Role of the container that answers clients in place of a Docker engine.
pub(crate) const PROXY: &str = "proxy";
/// Role of the container that keeps data in memory as long as the cluster exists.
pub(crate) const KEEPER: &str = "keeper";
/// Role of the container through which a machine without a route to containers reaches tasks.
pub const RELAY: &str = "relay";
/// Role of the container that removes its cluster if the reaper is killed.
pub(crate) const DEPUTY: &str = "deputy";
/// The agent's name.
pub const AGENT: &str = "rehearse.agent";
/// The process that made it: machine, boot, process ID and start time, as written by
/// [`rehearse_nomad::owner::OwnerProcess`].
pub(crate) const OWNER: &str = "rehearse.owner";
/// When a cluster that never became ready can be removed by anyone, in seconds since 1970.
pub(crate) const EXPIRES: &str = "rehearse.expires";
/// The cluster's folder on the owner's machine.
pub const FOLDER: &str = "rehearse.folder";
/// The agents' program, e.g. `simulator 1.8.3`.
pub(crate) const ENGINE: &str = "rehearse.engine";
/// On images: what they were made from, so that newer ones can replace them.
pub const ORIGIN: &str = "rehearse.origin";

/// Returns the label's value.
pub fn get<'a>(labels: &'a Labels, key: &str) -> Option<&'a str> {
    labels.get(key).map(String::as_str)
}

/// Returns whether the filter selects an object with these labels.
pub(crate) fn matches(labels: &Labels, filter: LabelFilter<'_>) -> bool {
    filter.iter().all(|(key, value)| {
        get(labels, key).is_some_and(|found| value.is_none_or(|value| value == found))
    })
}

/// Returns a new value for [`RUN`].
pub(crate) fn new_run() -> String {
    uuid::Uuid::new_v4().simple().to_string()[..12].to_owned()
}

pub(crate) fn set(labels: &mut Labels, key: &str, value: impl ToString) {
    labels.insert(key.to_owned(), value.to_string());
}

/// Returns whether an object belongs to a short-lived helper. Its labels may name the agent that it
/// helps.
pub(crate) fn is_tool(labels: &Labels) -> bool {
    get(labels, ROLE) == Some(TOOL)
}

/// Returns whether an object is the container of an agent.
pub(crate) fn is_agent(labels: &Labels) -> bool {
    get(labels, AGENT).is_some() && !is_tool(labels)
}

/// Returns the labels of a short-lived container without a cluster. If the process is killed, the next
/// sweep finds it by them.
pub fn of_tool(run: &str) -> Labels {
    let owner = OwnerProcess::this();
    [
        (RUN, run.to_owned()),
        (ROLE, TOOL.to_owned()),
        (OWNER, owner.to_string()),
        (EXPIRES, owner.expiry_soon().to_string()),
    ]
    .map(|(key, value)| (key.to_owned(), value))
    .into()
}

/// On containers that must not reach anything outside their cluster: the name of their network interface.
pub(crate) const SEALED: &str = "rehearse.sealed";
/// On containers whose agent can be held back after their start. Those of earlier releases lack it.
pub(crate) const CAN_HOLD: &str = "rehearse.can-hold";
/// Hash of the cluster's specification.
pub(crate) const SPEC: &str = "rehearse.spec";
/// `true` on clusters that end with the process that made them (in tests).
pub(crate) const EPHEMERAL: &str = "rehearse.ephemeral";
/// On the volume that marks a cluster as ready. A separate object is needed, because labels cannot be
/// changed later.
pub(crate) const READY: &str = "rehearse.ready";
/// On the containers of Consul and Vault: their name, e.g. `consul.client-1`.
pub(crate) const COMPANION: &str = "rehearse.companion";

/// Returns whether `rehearse` has given this tag to an image. The user's own tags and images can have our labels, too.
pub fn is_own_tag(tag: &str) -> bool {
    tag.starts_with("localhost/rehearse/")
}
