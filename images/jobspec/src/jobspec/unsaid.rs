//! Determines what a job file omits, if the parsed job does not show it.

use hcl_edit::structure::{Block, Body};

/// What a job file omits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OmittedFields {
    /// Whether the job's type is missing, so it is a service.
    pub job_type: bool,
    /// For each group in the job's order: whether its count is missing, so it is 1.
    pub counts: Vec<bool>,
}

/// Checks a file, in which `dynamic` blocks must already be expanded.
pub(super) fn omitted_fields(body: &Body) -> OmittedFields {
    let Some(job) = body.get_blocks("job").next() else {
        return OmittedFields::default();
    };
    let groups = job.body.get_blocks("group");
    let groups = groups.map(|group: &Block| !group.body.has_attribute("count"));
    // A task without a group gets its own.
    let ungrouped_tasks = job.body.get_blocks("task").map(|_| true);
    OmittedFields {
        job_type: !job.body.has_attribute("type"),
        counts: groups.chain(ungrouped_tasks).collect(),
    }
}
