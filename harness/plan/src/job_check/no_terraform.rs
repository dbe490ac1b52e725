//! Stands in for `terraform/` without the feature `terraform`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hcl_edit::structure::Body;
use rehearse_jobspec::jobspec::{JobFileBlock, Values};
use rehearse_jobspec::types::Job;

use super::{FindingLog, JobSourceText, SourceError};

/// No configuration can be read, so there is no such cluster.
#[derive(Debug)]
pub enum AwsCluster {}

#[derive(Debug, thiserror::Error)]
#[error(
    "`{}` has Terraform files, which only the feature `terraform` of `nomad-harness` can read: turn it on, or name a \
    job file",
    .0.display()
)]
pub struct ReadError(PathBuf);

pub(super) fn read_jobs(
    folder: &Path,
    _: &Values,
    _: &BTreeMap<String, String>,
) -> Result<Vec<JobSourceText>, SourceError> {
    Err(ReadError(folder.to_owned()).into())
}

pub(super) fn check_on_aws(
    _: &Body,
    _: &JobFileBlock,
    _: &Job,
    aws: &AwsCluster,
    _: &mut FindingLog<'_>,
) {
    match *aws {}
}
