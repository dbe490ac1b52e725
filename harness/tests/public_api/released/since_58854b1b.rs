// Written by ci/public_api.py. Do not edit.
mod of_nomad_harness {
use crate::any;
use ::nomad_harness::{EngineRequest as _, StartError as _};
use ::nomad_harness::prelude::{Source as _};
fn ClusterExt_proxy_env(a0: &rehearse_cluster::Cluster) { let _: Result<std::collections::BTreeMap<&'static str, String>, nomad_harness::Failure> = <rehearse_cluster::Cluster as nomad_harness::ClusterExt>::proxy_env(a0); }
async fn Deployment_settled(a0: &nomad_harness::Deployment<'_>) { let _: Result<(), nomad_harness::Failure> = nomad_harness::Deployment::<'_>::settled(a0).await; }
fn Job_client_files(a0: nomad_harness::Job, a1: impl Into<String>, a2: impl Into<std::path::PathBuf>) { let _: nomad_harness::Job = nomad_harness::Job::client_files(a0, a1, a2); }
fn Terraform_image(a0: nomad_harness::Terraform, a1: impl Into<String>, a2: impl Into<String>) { let _: nomad_harness::Terraform = nomad_harness::Terraform::image(a0, a1, a2); }
}
mod of_rehearse_cluster {
use crate::any;
fn EngineRequest(it: &nomad_harness::EngineRequest) {
    match it {
        nomad_harness::EngineRequest { kind: a0, version: a1, binaries: a2, image: a3, base_image: a4, releases: a5, release_key: a6, license: a7, time_scale: a8, plant: a9, upgrade_to: a10 } => {
            let _: &rehearse_cluster::EngineKind = a0;
            let _: &Option<semver::Version> = a1;
            let _: &std::collections::BTreeMap<rehearse_nomad::spec::Arch, std::path::PathBuf> = a2;
            let _: &Option<String> = a3;
            let _: &Option<String> = a4;
            let _: &Option<String> = a5;
            let _: &Option<std::path::PathBuf> = a6;
            let _: &Option<std::path::PathBuf> = a7;
            let _: &rehearse_nomad::time_scale::TimeScale = a8;
            let _: &Option<String> = a9;
            let _: &Option<String> = a10; }
    }
}
fn EngineRequest_Traits() where nomad_harness::EngineRequest: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn ClusterBuilder_engine_request(a0: rehearse_cluster::ClusterBuilder, a1: nomad_harness::EngineRequest) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::engine_request(a0, a1); }
fn ClusterBuilder_closed_network(a0: rehearse_cluster::ClusterBuilder, a1: &[&str]) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::closed_network(a0, a1); }
fn ClusterBuilder_open_network(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::open_network(a0); }
#[cfg(feature = "testcontainers")]
async fn dev_agent_DevAgent_new() { let _: Result<rehearse_cluster::dev_agent::DevAgent, Box<dyn std::error::Error + Send + Sync>> = rehearse_cluster::dev_agent::DevAgent::new().await; }
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgent_Traits() where rehearse_cluster::dev_agent::DevAgent: Send + Sync {}
}
mod of_rehearse_conformance {
use crate::any;
fn Options(it: &rehearse_conformance::Options) {
    match it {
        rehearse_conformance::Options { filter: a0, parallel: a1, authority: a2, datacenter: a3, region: a4, patience: a5, interrupt: a6 } => {
            let _: &Vec<String> = a0;
            let _: &usize = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &u32 = a5;
            let _: &rehearse_scenario::runner::Interrupt = a6; }
    }
}
}
mod of_rehearse_nomad {
use crate::any;
fn runner_Interrupt(it: &rehearse_scenario::runner::Interrupt) {
    match it {
        rehearse_scenario::runner::Interrupt { .. } => { }
    }
}
fn runner_Interrupt_new() { let _: (rehearse_scenario::runner::Interrupter, rehearse_scenario::runner::Interrupt) = rehearse_scenario::runner::Interrupt::new(); }
fn runner_Interrupt_never() { let _: rehearse_scenario::runner::Interrupt = rehearse_scenario::runner::Interrupt::never(); }
fn runner_Interrupt_is_raised(a0: &rehearse_scenario::runner::Interrupt) { let _: bool = rehearse_scenario::runner::Interrupt::is_raised(a0); }
async fn runner_Interrupt_raised(a0: &rehearse_scenario::runner::Interrupt) { let _: () = rehearse_scenario::runner::Interrupt::raised(a0).await; }
fn runner_Interrupt_Traits() where rehearse_scenario::runner::Interrupt: Clone + Send + Sync + std::fmt::Debug {}
fn runner_Interrupter(it: &rehearse_scenario::runner::Interrupter) {
    match it {
        rehearse_scenario::runner::Interrupter { .. } => { }
    }
}
fn runner_Interrupter_interrupt(a0: &rehearse_scenario::runner::Interrupter) { let _: () = rehearse_scenario::runner::Interrupter::interrupt(a0); }
fn runner_Interrupter_Traits() where rehearse_scenario::runner::Interrupter: Send + Sync + std::fmt::Debug {}
}
mod of_rehearse_scenario {
use crate::any;
fn runner_Options(it: &rehearse_scenario::runner::Options) {
    match it {
        rehearse_scenario::runner::Options { seed: a0, folder: a1, keep_failed: a2, interrupt: a3, listener: a4, until: a5, notes: a6 } => {
            let _: &u64 = a0;
            let _: &Option<rehearse_scenario::runner::Folder> = a1;
            let _: &bool = a2;
            let _: &rehearse_scenario::runner::Interrupt = a3;
            let _: &Option<rehearse_nomad::timeline::Listener> = a4;
            let _: &Option<std::time::Duration> = a5;
            let _: &Vec<String> = a6; }
    }
}
fn step_StepOptions(it: &rehearse_scenario::step::StepOptions) {
    match it {
        rehearse_scenario::step::StepOptions { within: a0, paced: a1, keep_tasks: a2, refused: a3, .. } => {
            let _: &Option<std::time::Duration> = a0;
            let _: &bool = a1;
            let _: &bool = a2;
            let _: &bool = a3; }
    }
}
}
