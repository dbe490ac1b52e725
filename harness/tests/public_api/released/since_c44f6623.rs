// Written by ci/public_api.py. Do not edit.
mod of_nomad_harness {
use crate::any;
use ::nomad_harness::{ClusterExt as _, Deployment as _, EngineKind as _, Failure as _, Gate as _, Job as _, Rehearsal as _, Results as _, Terraform as _, TestResult as _, compare as _, prelude as _, scenario_tests as _};
#[cfg(feature = "testcontainers")]
use ::nomad_harness::{testcontainers as _};
use ::nomad_harness::prelude::{Arch as _, Cluster as _, ClusterExt as _, Deployment as _, EngineKind as _, Fault as _, Gate as _, Job as _, Rehearsal as _, Report as _, Terraform as _, TestResult as _, Verdict as _, compare as _, scenario_tests as _};
#[cfg(feature = "testcontainers")]
use ::nomad_harness::prelude::{AsyncRunner as _, ContainerAsync as _, GenericImage as _, ImageExt as _, WaitFor as _};
use ::nomad_harness::report::{NoSuchMeasure as _};
async fn ClusterExt_deploy(a0: &rehearse_cluster::Cluster, a1: impl Into<nomad_harness::Job>) { let _: Result<nomad_harness::Deployment<'_>, nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::deploy(a0, a1).await; }
async fn ClusterExt_inject(a0: &rehearse_cluster::Cluster, a1: rehearse_scenario::fault::Fault, a2: rehearse_cluster::Agent<'_>) { let _: Result<(), nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::inject(a0, a1, a2).await; }
async fn ClusterExt_drain(a0: &rehearse_cluster::Cluster, a1: rehearse_cluster::Agent<'_>) { let _: Result<(), nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::drain(a0, a1).await; }
async fn ClusterExt_heal(a0: &rehearse_cluster::Cluster) { let _: Result<(), nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::heal(a0).await; }
async fn ClusterExt_env(a0: &rehearse_cluster::Cluster) { let _: Result<std::collections::BTreeMap<&'static str, String>, nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::env(a0).await; }
fn Deployment<'c>(it: &nomad_harness::Deployment<'c>) {
    match it {
        nomad_harness::Deployment { .. } => { }
    }
}
fn Deployment_id(a0: &nomad_harness::Deployment<'_>) { let _: &str = nomad_harness::Deployment::<'_>::id(a0); }
fn Deployment_changes(a0: &nomad_harness::Deployment<'_>) { let _: &[String] = nomad_harness::Deployment::<'_>::changes(a0); }
async fn Deployment_url(a0: &nomad_harness::Deployment<'_>, a1: &str) { let _: Result<String, nomad_harness::Failure> = nomad_harness::Deployment::<'_>::url(a0, a1).await; }
async fn Deployment_address(a0: &nomad_harness::Deployment<'_>, a1: &str) { let _: Result<std::net::SocketAddr, nomad_harness::Failure> = nomad_harness::Deployment::<'_>::address(a0, a1).await; }
fn Deployment_Traits() where nomad_harness::Deployment<'static>: Send + Sync + std::fmt::Debug {}
fn Failure(it: &nomad_harness::Failure) {
    match it {
        nomad_harness::Failure { .. } => { }
    }
}
fn Failure_Traits() where nomad_harness::Failure: From<rehearse_cluster::StartError> + From<rehearse_live::cluster::AccessError> + From<rehearse_live::cluster::AttachmentError> + From<rehearse_live::cluster::JournalError> + From<rehearse_live::cluster::LeverError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn Job(it: &nomad_harness::Job) {
    match it {
        nomad_harness::Job { .. } => { }
    }
}
fn Job_file(a0: impl Into<std::path::PathBuf>) { let _: nomad_harness::Job = nomad_harness::Job::file(a0); }
fn Job_var(a0: nomad_harness::Job, a1: impl Into<String>, a2: impl std::string::ToString) { let _: nomad_harness::Job = nomad_harness::Job::var(a0, a1, a2); }
fn Job_var_file(a0: nomad_harness::Job, a1: impl Into<std::path::PathBuf>) { let _: nomad_harness::Job = nomad_harness::Job::var_file(a0, a1); }
fn Job_nomad_var(a0: nomad_harness::Job, a1: impl Into<String>, a2: impl Into<String>, a3: impl std::string::ToString) { let _: nomad_harness::Job = nomad_harness::Job::nomad_var(a0, a1, a2, a3); }
fn Job_allow_stand_ins(a0: nomad_harness::Job) { let _: nomad_harness::Job = nomad_harness::Job::allow_stand_ins(a0); }
fn Job_strict(a0: nomad_harness::Job) { let _: nomad_harness::Job = nomad_harness::Job::strict(a0); }
fn Job_fact(a0: nomad_harness::Job, a1: impl Into<String>) { let _: nomad_harness::Job = nomad_harness::Job::fact(a0, a1); }
fn Job_acl_policy(a0: nomad_harness::Job, a1: impl Into<std::path::PathBuf>) { let _: nomad_harness::Job = nomad_harness::Job::acl_policy(a0, a1); }
fn Job_timeout(a0: nomad_harness::Job, a1: std::time::Duration) { let _: nomad_harness::Job = nomad_harness::Job::timeout(a0, a1); }
fn Job_Traits() where nomad_harness::Job: Clone + From<&'static nomad_harness::Job> + From<&'static str> + Send + Sync {}
fn Rehearsal(it: &nomad_harness::Rehearsal) {
    match it {
        nomad_harness::Rehearsal { .. } => { }
    }
}
fn Rehearsal_new(a0: impl Into<String>) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::new(a0); }
fn Rehearsal_job(a0: nomad_harness::Rehearsal, a1: impl Into<nomad_harness::Job>) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::job(a0, a1); }
fn Rehearsal_new_version(a0: nomad_harness::Rehearsal, a1: impl Into<nomad_harness::Job>) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::new_version(a0, a1); }
fn Rehearsal_request(a0: nomad_harness::Rehearsal, a1: impl Into<String>) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::request(a0, a1); }
fn Rehearsal_var(a0: nomad_harness::Rehearsal, a1: impl Into<String>, a2: impl std::string::ToString) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::var(a0, a1, a2); }
fn Rehearsal_seed(a0: nomad_harness::Rehearsal, a1: u64) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::seed(a0, a1); }
fn Rehearsal_allow_commands(a0: nomad_harness::Rehearsal) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::allow_commands(a0); }
fn Rehearsal_expect(a0: nomad_harness::Rehearsal, a1: rehearse_scenario::report::Verdict) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::expect(a0, a1); }
fn Rehearsal_cluster(a0: nomad_harness::Rehearsal, a1: rehearse_cluster::ClusterBuilder) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::cluster(a0, a1); }
fn Rehearsal_terraform(a0: nomad_harness::Rehearsal, a1: nomad_harness::Terraform) { let _: nomad_harness::Rehearsal = nomad_harness::Rehearsal::terraform(a0, a1); }
async fn Rehearsal_run(a0: &nomad_harness::Rehearsal) { let _: Result<rehearse_scenario::report::Report, nomad_harness::Failure> = nomad_harness::Rehearsal::run(a0).await; }
async fn Rehearsal_run_on(a0: &nomad_harness::Rehearsal, a1: &rehearse_cluster::Cluster) { let _: Result<rehearse_scenario::report::Report, nomad_harness::Failure> = nomad_harness::Rehearsal::run_on(a0, a1).await; }
fn Rehearsal_Traits() where nomad_harness::Rehearsal: Clone + Send + Sync {}
fn Results(it: &nomad_harness::Results) {
    match it {
        nomad_harness::Results { .. } => { }
    }
}
fn Results_Traits() where nomad_harness::Results: Clone + From<&'static rehearse_scenario::report::Report> + From<&'static std::path::Path> + From<&'static str> + Send + Sync + std::fmt::Debug {}
fn Terraform(it: &nomad_harness::Terraform) {
    match it {
        nomad_harness::Terraform { .. } => { }
    }
}
async fn Terraform_boot(a0: &nomad_harness::Terraform) { let _: Result<rehearse_cluster::Cluster, nomad_harness::Failure> = nomad_harness::Terraform::boot(a0).await; }
async fn Terraform_boot_with(a0: &nomad_harness::Terraform, a1: rehearse_cluster::ClusterBuilder) { let _: Result<rehearse_cluster::Cluster, nomad_harness::Failure> = nomad_harness::Terraform::boot_with(a0, a1).await; }
fn Terraform_folder(a0: impl Into<std::path::PathBuf>) { let _: nomad_harness::Terraform = nomad_harness::Terraform::folder(a0); }
fn Terraform_var(a0: nomad_harness::Terraform, a1: impl Into<String>, a2: impl std::string::ToString) { let _: nomad_harness::Terraform = nomad_harness::Terraform::var(a0, a1, a2); }
fn Terraform_var_file(a0: nomad_harness::Terraform, a1: impl Into<std::path::PathBuf>) { let _: nomad_harness::Terraform = nomad_harness::Terraform::var_file(a0, a1); }
fn Terraform_assume(a0: nomad_harness::Terraform, a1: impl Into<String>, a2: impl std::string::ToString) { let _: nomad_harness::Terraform = nomad_harness::Terraform::assume(a0, a1, a2); }
fn Terraform_leave_out(a0: nomad_harness::Terraform, a1: impl Into<String>) { let _: nomad_harness::Terraform = nomad_harness::Terraform::leave_out(a0, a1); }
fn Terraform_as_written(a0: nomad_harness::Terraform) { let _: nomad_harness::Terraform = nomad_harness::Terraform::as_written(a0); }
fn Terraform_real_packages(a0: nomad_harness::Terraform) { let _: nomad_harness::Terraform = nomad_harness::Terraform::real_packages(a0); }
fn Terraform_Traits() where nomad_harness::Terraform: Clone + Send + Sync {}
fn compare(a0: impl Into<nomad_harness::Results>, a1: impl Into<nomad_harness::Results>, a2: nomad_harness::Gate) { let _: Result<(), nomad_harness::Failure> = nomad_harness::compare(a0, a1, a2); }
}
mod of_rehearse_cluster {
use crate::any;
#[cfg(feature = "testcontainers")]
use ::rehearse_cluster::{testcontainers as _};
async fn Cluster_api(a0: &rehearse_cluster::Cluster) { let _: Result<rehearse_nomad::client::Api, rehearse_nomad::client::ApiError> = rehearse_cluster::Cluster::api(a0).await; }
fn Cluster_network(a0: &rehearse_cluster::Cluster) { let _: Result<String, rehearse_nomad::target::ControlError> = rehearse_cluster::Cluster::network(a0); }
async fn Cluster_cut_off(a0: &rehearse_cluster::Cluster, a1: &str) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Cluster::cut_off(a0, a1).await; }
fn Cluster_log_folder(a0: &rehearse_cluster::Cluster) { let _: &std::path::Path = rehearse_cluster::Cluster::log_folder(a0); }
fn ClusterBuilder_nomad_version(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::nomad_version(a0, a1); }
fn ClusterBuilder_nomad_binary(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<std::path::PathBuf>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::nomad_binary(a0, a1); }
fn ClusterBuilder_subnet(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_nomad::spec::Subnet) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::subnet(a0, a1); }
async fn ClusterBuilder_shared(a0: rehearse_cluster::ClusterBuilder) { let _: Result<rehearse_cluster::Cluster, rehearse_cluster::StartError> = rehearse_cluster::ClusterBuilder::shared(a0).await; }
}
mod of_rehearse_scenario {
use crate::any;
use ::rehearse_scenario::report::{NoSuchMeasure as _};
fn Gate(it: &nomad_harness::Gate) {
    match it {
        nomad_harness::Gate::Verdicts {  } => { }
        nomad_harness::Gate::All {  } => { }
        _ => {}
    }
}
fn Gate_Traits() where nomad_harness::Gate: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn probe_http_GetError_Traits() where rehearse_scenario::probe::http::GetError: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn report_NoSuchMeasure(it: &rehearse_scenario::report::NoSuchMeasure) {
    match it {
        rehearse_scenario::report::NoSuchMeasure { .. } => { }
    }
}
fn report_NoSuchMeasure_Traits() where rehearse_scenario::report::NoSuchMeasure: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn report_Report_measure(a0: &rehearse_scenario::report::Report, a1: &str) { let _: Result<f64, rehearse_scenario::report::NoSuchMeasure> = rehearse_scenario::report::Report::measure(a0, a1); }
}
