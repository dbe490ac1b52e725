//! What needs a Terraform configuration: the jobs of its resources, and the checks of a job against its cluster.

mod migration;
mod reach;
mod resources;
mod unknown_values;

use hcl_edit::structure::Body;
use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_jobspec::types::Job;
pub(super) use rehearse_terraform::ReadError;

pub(super) use self::resources::read_jobs;
use super::FindingLog;
pub(super) use crate::aws::AwsCluster;

pub(super) fn check_on_aws(
    body: &Body,
    written: &JobFileBlock,
    job: &Job,
    aws: &AwsCluster,
    log: &mut FindingLog<'_>,
) {
    reach::check_against_clients(body, job, aws, log);
    migration::check(written, aws, log);
}
