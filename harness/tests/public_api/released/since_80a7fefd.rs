// Written by ci/public_api.py. Do not edit.
mod of_nomad_harness {
use crate::any;
use ::nomad_harness::{Source as _, companion as _};
use ::nomad_harness::companion::{Companion as _, Product as _, SecretError as _, Store as _, consul_leader as _};
use ::nomad_harness::conformance::{Unfinished as _, check as _};
use ::nomad_harness::fault::{ALL_FAULTS as _};
use ::nomad_harness::nomad::{SharedAddress as _};
use ::nomad_harness::probe::{Request as _};
use ::nomad_harness::probe::service::{AllocAddress as _};
use ::nomad_harness::spec::{PLACEHOLDER as _, PLACEHOLDER_ADDRESS as _, PLACEHOLDER_INSTANCE as _};
use ::nomad_harness::step::{ExactCluster as _, Phase as _, StepOptions as _, StepPosition as _};
use ::nomad_harness::target::{Killed as _, STOP_WITHIN as _};
use ::nomad_harness::workload::{Load as _};
}
mod of_rehearse_cluster {
use crate::any;
use ::rehearse_cluster::{AgentName as _, AgentState as _, Api as _, ApiError as _, Arch as _, ControlError as _, EngineKind as _, Role as _, Source as _, StartError as _, TimeScale as _, companion as _};
use ::rehearse_cluster::companion::{Companion as _, Product as _, SecretError as _, Store as _, consul_leader as _};
use ::rehearse_cluster::nomad::{SharedAddress as _};
fn Cluster_target(a0: &rehearse_cluster::Cluster) { let _: _ = rehearse_cluster::Cluster::target(a0); }
fn Cluster_companion(a0: &rehearse_cluster::Cluster, a1: &str) { let _: Option<rehearse_nomad::companion::Companion> = rehearse_cluster::Cluster::companion(a0, a1); }
async fn Cluster_tear_down(a0: rehearse_cluster::Cluster) { let _: Result<(), _> = rehearse_cluster::Cluster::tear_down(a0).await; }
fn ClusterBuilder_engine(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::EngineKind) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::engine(a0, a1); }
fn ClusterBuilder_engine_request(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::engine_request(a0, any()); }
fn ClusterBuilder_consul(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::Source) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::consul(a0, a1); }
fn ClusterBuilder_vault(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::Source) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::vault(a0, a1); }
fn ClusterBuilder_progress(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::progress(a0, any()); }
fn ClusterBuilder_environment(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::environment(a0, any()); }
async fn ClusterBuilder_start(a0: rehearse_cluster::ClusterBuilder) { let _: Result<rehearse_cluster::Cluster, rehearse_cluster::StartError> = rehearse_cluster::ClusterBuilder::start(a0).await; }
fn EngineKind(it: &rehearse_cluster::EngineKind) {
    match it {
        rehearse_cluster::EngineKind::Auto {  } => { }
        rehearse_cluster::EngineKind::Simulator {  } => { }
        rehearse_cluster::EngineKind::Binary {  } => { }
        rehearse_cluster::EngineKind::Release {  } => { }
        rehearse_cluster::EngineKind::Image {  } => { }
    }
}
fn EngineKind_ALL() { let _: &[(&'static str, rehearse_cluster::EngineKind); 5] = &rehearse_cluster::EngineKind::ALL; }
fn EngineKind_Traits() where rehearse_cluster::EngineKind: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn Source(it: &rehearse_cluster::Source) {
    match it {
        rehearse_cluster::Source { binary: a0, version: a1, .. } => {
            let _: &Option<std::path::PathBuf> = a0;
            let _: &Option<semver::Version> = a1; }
    }
}
fn Source_binary(a0: impl Into<std::path::PathBuf>) { let _: rehearse_cluster::Source = rehearse_cluster::Source::binary(a0); }
fn Source_version(a0: semver::Version) { let _: rehearse_cluster::Source = rehearse_cluster::Source::version(a0); }
fn Source_Traits() where rehearse_cluster::Source: Clone + Default + Send + Sync + std::fmt::Debug {}
fn StartError(it: &rehearse_cluster::StartError) {
    match it {
        rehearse_cluster::StartError::Arch {  } => { }
        rehearse_cluster::StartError::Connect { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::StartError::Up { 0: a0 } => {
            let _: &_ = a0; }
    }
}
fn StartError_Traits() where rehearse_cluster::StartError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
}
mod of_rehearse_conformance {
use crate::any;
use ::rehearse_conformance::{Unfinished as _, check as _};
fn Options(it: &rehearse_conformance::Options) {
    match it {
        rehearse_conformance::Options { filter: a0, parallel: a1, authority: a2, datacenter: a3, region: a4, patience: a5, interrupt: a6 } => {
            let _: &Vec<String> = a0;
            let _: &usize = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &u32 = a5;
            let _: &nomad_harness::runner::Interrupt = a6; }
    }
}
fn Score_problems(a0: &rehearse_conformance::Score) { let _: String = rehearse_conformance::Score::problems(a0); }
fn Unfinished(it: &rehearse_conformance::Unfinished) {
    match it {
        rehearse_conformance::Unfinished { agent: a0, checked: a1, unchecked: a2, .. } => {
            let _: &Option<(rehearse_nomad::spec::AgentName, rehearse_nomad::target::AgentState)> = a0;
            let _: &rehearse_conformance::Score = a1;
            let _: &Vec<rehearse_conformance::Case> = a2; }
    }
}
fn Unfinished_Traits() where rehearse_conformance::Unfinished: Clone + Send + Sync + std::fmt::Debug {}
async fn check(a0: &dyn rehearse_nomad::target::Target, a1: &[rehearse_conformance::Case], a2: &semver::Version, a3: &rehearse_conformance::Options, a4: impl Fn(&rehearse_conformance::Outcome)) { let _: Result<rehearse_conformance::Score, Box<rehearse_conformance::Unfinished>> = rehearse_conformance::check(a0, a1, a2, a3, a4).await; }
}
mod of_rehearse_live {
use crate::any;
fn cluster_Discovery_instance(a0: &rehearse_live::cluster::Discovery, a1: &rehearse_nomad::spec::AgentName) { let _: Option<_> = rehearse_live::cluster::Discovery::instance(a0, a1); }
fn cluster_Entry_Traits() where rehearse_live::cluster::Entry: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn cluster_Journal_open(a0: &std::path::Path) { let _: Result<rehearse_live::cluster::Journal, rehearse_live::cluster::JournalError> = rehearse_live::cluster::Journal::open(a0); }
fn cluster_Journal_about_to(a0: &mut rehearse_live::cluster::Journal, a1: &rehearse_nomad::spec::AgentName, a2: &str, a3: rehearse_live::cluster::Done) { let _: Result<u64, rehearse_live::cluster::JournalError> = rehearse_live::cluster::Journal::about_to(a0, a1, a2, a3); }
fn cluster_Journal_healed(a0: &mut rehearse_live::cluster::Journal, a1: u64) { let _: Result<(), rehearse_live::cluster::JournalError> = rehearse_live::cluster::Journal::healed(a0, a1); }
fn cluster_LeverError(it: &rehearse_live::cluster::LeverError) {
    match it {
        rehearse_live::cluster::LeverError::Refused { 0: a0 } => {
            let _: &rehearse_live::cluster::Refused = a0; }
        rehearse_live::cluster::LeverError::NoAgent { agent: a0, known: a1 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1; }
        rehearse_live::cluster::LeverError::Journal { 0: a0 } => {
            let _: &rehearse_live::cluster::JournalError = a0; }
        rehearse_live::cluster::LeverError::Aws { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_live::cluster::LeverError::Waited { 0: a0 } => {
            let _: &rehearse_nomad::poll::PollError = a0; }
        rehearse_live::cluster::LeverError::Script { instance_id: a0, status: a1, code: a2, said: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &i64 = a2;
            let _: &String = a3; }
        rehearse_live::cluster::LeverError::ByNomad { agent: a0 } => {
            let _: &rehearse_nomad::spec::AgentName = a0; }
        rehearse_live::cluster::LeverError::Terminated { agent: a0 } => {
            let _: &rehearse_nomad::spec::AgentName = a0; }
    }
}
fn cluster_LeverError_Traits() where rehearse_live::cluster::LeverError: From<rehearse_live::cluster::JournalError> + From<rehearse_live::cluster::Refused> + From<rehearse_nomad::poll::PollError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cluster_Machines_new(a0: rehearse_live::cluster::Attachment, a2: rehearse_live::cluster::Waits, a3: rehearse_live::cluster::Journal) { let _: rehearse_live::cluster::Machines = rehearse_live::cluster::Machines::new(a0, any(), a2, a3); }
async fn cluster_Machines_look(a0: &rehearse_live::cluster::Machines) { let _: Result<std::collections::BTreeMap<String, _>, _> = rehearse_live::cluster::Machines::look(a0).await; }
async fn cluster_Machines_start(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<_, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::start(a0, a1).await; }
async fn cluster_Machines_start_all(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<_, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::start_all(a0, a1).await; }
async fn cluster_Machines_run(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: &str) { let _: Result<_, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::run(a0, a1, a2).await; }
async fn cluster_Machines_exec(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: &str) { let _: Result<_, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::exec(a0, a1, a2).await; }
fn cluster_Seen(it: &rehearse_live::cluster::Seen) {
    match it {
        rehearse_live::cluster::Seen { agent: a0, instance: a1, refusal: a2 } => {
            let _: &rehearse_live::cluster::AttachedAgent = a0;
            let _: &Option<_> = a1;
            let _: &Option<String> = a2; }
    }
}
async fn cluster_discover(a0: &rehearse_live::cluster::Attachment) { let _: Result<rehearse_live::cluster::Discovery, _> = rehearse_live::cluster::discover(a0, any()).await; }
}
mod of_rehearse_nomad {
use crate::any;
use ::rehearse_nomad::{companion as _};
use ::rehearse_nomad::client::{SharedAddress as _};
use ::rehearse_nomad::companion::{Companion as _, Product as _, SecretError as _, Store as _, consul_leader as _};
use ::rehearse_nomad::spec::{PLACEHOLDER as _, PLACEHOLDER_ADDRESS as _, PLACEHOLDER_INSTANCE as _};
use ::rehearse_nomad::target::{Killed as _, STOP_WITHIN as _};
fn runner_Interrupt(it: &nomad_harness::runner::Interrupt) {
    match it {
        nomad_harness::runner::Interrupt { .. } => { }
    }
}
fn runner_Interrupt_new() { let _: (nomad_harness::runner::Interrupter, nomad_harness::runner::Interrupt) = nomad_harness::runner::Interrupt::new(); }
fn runner_Interrupt_never() { let _: nomad_harness::runner::Interrupt = nomad_harness::runner::Interrupt::never(); }
fn runner_Interrupt_is_raised(a0: &nomad_harness::runner::Interrupt) { let _: bool = nomad_harness::runner::Interrupt::is_raised(a0); }
async fn runner_Interrupt_raised(a0: &nomad_harness::runner::Interrupt) { let _: () = nomad_harness::runner::Interrupt::raised(a0).await; }
fn runner_Interrupt_Traits() where nomad_harness::runner::Interrupt: Clone + Send + Sync + std::fmt::Debug {}
fn runner_Interrupter(it: &nomad_harness::runner::Interrupter) {
    match it {
        nomad_harness::runner::Interrupter { .. } => { }
    }
}
fn runner_Interrupter_interrupt(a0: &nomad_harness::runner::Interrupter) { let _: () = nomad_harness::runner::Interrupter::interrupt(a0); }
fn runner_Interrupter_Traits() where nomad_harness::runner::Interrupter: Send + Sync + std::fmt::Debug {}
fn cluster_JournalError(it: &rehearse_live::cluster::JournalError) {
    match it {
        rehearse_live::cluster::JournalError::Busy { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_live::cluster::JournalError::Unreadable { path: a0, line: a1, reason: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &usize = a1;
            let _: &String = a2; }
        rehearse_live::cluster::JournalError::Disk { action: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
    }
}
fn cluster_JournalError_Traits() where rehearse_live::cluster::JournalError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn client_Api_at(a0: rehearse_nomad::client::ApiConfig, a1: rehearse_nomad::client::SharedAddress) { let _: Result<rehearse_nomad::client::Api, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::at(a0, a1); }
async fn client_Api_listen(a0: &rehearse_nomad::client::Api, a1: &rehearse_nomad::client::Exchange, a2: std::time::Duration) { let _: Result<rehearse_nomad::client::Answer, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::listen(a0, a1, a2).await; }
async fn client_Api_purge_job(a0: &rehearse_nomad::client::Api, a1: &str, a2: std::time::Duration) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::purge_job(a0, a1, a2).await; }
fn client_ApiError_Traits() where rehearse_nomad::client::ApiError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_nomad::companion::SecretError: From<rehearse_nomad::client::ApiError> {}
fn client_SharedAddress(it: &rehearse_nomad::client::SharedAddress) {
    match it {
        rehearse_nomad::client::SharedAddress { .. } => { }
    }
}
fn client_SharedAddress_new(a0: std::net::SocketAddr) { let _: rehearse_nomad::client::SharedAddress = rehearse_nomad::client::SharedAddress::new(a0); }
fn client_SharedAddress_address(a0: &rehearse_nomad::client::SharedAddress) { let _: std::net::SocketAddr = rehearse_nomad::client::SharedAddress::address(a0); }
fn client_SharedAddress_move_to(a0: &rehearse_nomad::client::SharedAddress, a1: std::net::SocketAddr) { let _: () = rehearse_nomad::client::SharedAddress::move_to(a0, a1); }
fn client_SharedAddress_Traits() where rehearse_nomad::client::SharedAddress: Clone + Send + Sync + std::fmt::Debug {}
fn companion_Companion(it: &rehearse_nomad::companion::Companion) {
    match it {
        rehearse_nomad::companion::Companion { name: a0, product: a1, version: a2, address: a3, machine: a4, is_server: a5, token: a6, .. } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::companion::Product = a1;
            let _: &semver::Version = a2;
            let _: &std::net::Ipv4Addr = a3;
            let _: &Option<rehearse_nomad::spec::AgentName> = a4;
            let _: &bool = a5;
            let _: &rehearse_nomad::client::Token = a6; }
    }
}
async fn companion_Companion_set_key(a0: &rehearse_nomad::companion::Companion, a1: &str, a2: &str) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::companion::Companion::set_key(a0, a1, a2).await; }
async fn companion_Companion_set_secret(a0: &rehearse_nomad::companion::Companion, a1: &str, a2: impl IntoIterator<Item = (&String, &String)>) { let _: Result<(), rehearse_nomad::companion::SecretError> = rehearse_nomad::companion::Companion::set_secret(a0, a1, a2).await; }
fn companion_Companion_api_addr(a0: &rehearse_nomad::companion::Companion) { let _: String = rehearse_nomad::companion::Companion::api_addr(a0); }
async fn companion_Companion_get(a0: &rehearse_nomad::companion::Companion, a1: &str) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::companion::Companion::get(a0, a1).await; }
async fn companion_Companion_put(a0: &rehearse_nomad::companion::Companion, a1: &str, a2: &serde_json::Value) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::companion::Companion::put(a0, a1, a2).await; }
fn companion_Companion_Traits() where rehearse_nomad::companion::Companion: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn companion_Product(it: &rehearse_nomad::companion::Product) {
    match it {
        rehearse_nomad::companion::Product::Consul {  } => { }
        rehearse_nomad::companion::Product::Vault {  } => { }
    }
}
fn companion_Product_command(a0: rehearse_nomad::companion::Product) { let _: &'static str = rehearse_nomad::companion::Product::command(a0); }
fn companion_Product_of(a0: &str) { let _: Option<rehearse_nomad::companion::Product> = rehearse_nomad::companion::Product::of(a0); }
fn companion_Product_on(a0: rehearse_nomad::companion::Product, a1: Option<&rehearse_nomad::spec::AgentName>) { let _: rehearse_nomad::spec::AgentName = rehearse_nomad::companion::Product::on(a0, a1); }
fn companion_Product_Traits() where rehearse_nomad::companion::Product: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn companion_SecretError(it: &rehearse_nomad::companion::SecretError) {
    match it {
        rehearse_nomad::companion::SecretError::Path { 0: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::companion::SecretError::OtherStore { 0: a0, 1: a1 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::companion::Store = a1; }
        rehearse_nomad::companion::SecretError::Api { 0: a0 } => {
            let _: &rehearse_nomad::client::ApiError = a0; }
        _ => {}
    }
}
fn companion_SecretError_Traits() where rehearse_nomad::companion::SecretError: From<rehearse_nomad::client::ApiError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn companion_Store(it: &rehearse_nomad::companion::Store) {
    match it {
        rehearse_nomad::companion::Store::V1 {  } => { }
        rehearse_nomad::companion::Store::V2 {  } => { }
    }
}
fn companion_Store_Traits() where rehearse_nomad::companion::Store: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
async fn companion_consul_leader(a0: &[rehearse_nomad::companion::Companion]) { let _: rehearse_nomad::poll::Look<&rehearse_nomad::companion::Companion> = rehearse_nomad::companion::consul_leader(a0).await; }
fn directory_Directory_companions(a0: &rehearse_nomad::directory::Directory) { let _: &[rehearse_nomad::companion::Companion] = rehearse_nomad::directory::Directory::companions(a0); }
fn directory_Directory_left_out(a0: &rehearse_nomad::directory::Directory) { let _: rehearse_nomad::directory::Directory = rehearse_nomad::directory::Directory::left_out(a0); }
fn directory_Directory_with_ended_tasks(a0: &rehearse_nomad::directory::Directory, a1: std::collections::BTreeMap<rehearse_nomad::spec::AgentName, std::time::SystemTime>) { let _: rehearse_nomad::directory::Directory = rehearse_nomad::directory::Directory::with_ended_tasks(a0, a1); }
fn directory_Directory_clients(a0: &rehearse_nomad::directory::Directory) { let _: &dyn Iterator<Item = &rehearse_nomad::directory::Entry> = &rehearse_nomad::directory::Directory::clients(a0); }
fn spec_PLACEHOLDER() { let _: &&str = &rehearse_nomad::spec::PLACEHOLDER; }
fn spec_PLACEHOLDER_ADDRESS() { let _: &&str = &rehearse_nomad::spec::PLACEHOLDER_ADDRESS; }
fn spec_PLACEHOLDER_INSTANCE() { let _: &&str = &rehearse_nomad::spec::PLACEHOLDER_INSTANCE; }
fn spec_Role_Traits() where rehearse_nomad::spec::Role: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash {}
fn target_Capability(it: &rehearse_nomad::target::Capability) {
    match it {
        rehearse_nomad::target::Capability::Kill {  } => { }
        rehearse_nomad::target::Capability::StopStart {  } => { }
        rehearse_nomad::target::Capability::Pause {  } => { }
        rehearse_nomad::target::Capability::Isolate {  } => { }
        rehearse_nomad::target::Capability::Exec {  } => { }
        rehearse_nomad::target::Capability::Block {  } => { }
        rehearse_nomad::target::Capability::Delay {  } => { }
        rehearse_nomad::target::Capability::Loss {  } => { }
        rehearse_nomad::target::Capability::Rate {  } => { }
        rehearse_nomad::target::Capability::Wipe {  } => { }
        rehearse_nomad::target::Capability::Reconfigure {  } => { }
        rehearse_nomad::target::Capability::Throttle {  } => { }
        rehearse_nomad::target::Capability::Squeeze {  } => { }
        rehearse_nomad::target::Capability::Spoil {  } => { }
        rehearse_nomad::target::Capability::Fill {  } => { }
        rehearse_nomad::target::Capability::RestartEngine {  } => { }
        rehearse_nomad::target::Capability::Upgrade {  } => { }
        rehearse_nomad::target::Capability::Federation {  } => { }
        rehearse_nomad::target::Capability::Clock {  } => { }
        rehearse_nomad::target::Capability::Readdress {  } => { }
        rehearse_nomad::target::Capability::Ec2 {  } => { }
        rehearse_nomad::target::Capability::Consul {  } => { }
        rehearse_nomad::target::Capability::Vault {  } => { }
        rehearse_nomad::target::Capability::KeepTasks {  } => { }
        rehearse_nomad::target::Capability::AddClient {  } => { }
        rehearse_nomad::target::Capability::RealNomad {  } => { }
    }
}
fn target_Capability_all() { let _: &dyn Iterator<Item = rehearse_nomad::target::Capability> = &rehearse_nomad::target::Capability::all(); }
fn target_ControlError_was_killed(a0: &rehearse_nomad::target::ControlError) { let _: bool = rehearse_nomad::target::ControlError::was_killed(a0); }
fn target_EngineInfo(it: &rehearse_nomad::target::EngineInfo) {
    match it {
        rehearse_nomad::target::EngineInfo { kind: a0, version: a1, simulated: a2, time_scale: a3, slowness: a4, planted: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &rehearse_nomad::time_scale::TimeScale = a3;
            let _: &_ = a4;
            let _: &Option<String> = a5; }
    }
}
fn target_Killed(it: &rehearse_nomad::target::Killed) {
    match it {
        rehearse_nomad::target::Killed { 0: a0 } => {
            let _: &std::time::Duration = a0; }
    }
}
fn target_Killed_Traits() where rehearse_nomad::target::Killed: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn target_STOP_WITHIN() { let _: &std::time::Duration = &rehearse_nomad::target::STOP_WITHIN; }
fn target_Signer(it: &rehearse_nomad::target::Signer) {
    match it {
        rehearse_nomad::target::Signer { authority: a0, caller: a1 } => {
            let _: &_ = a0;
            let _: &_ = a1; }
    }
}
fn target_Target_All() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_nomad::target::Target for Outside {
        fn name(self: &Self) -> &str { any() }
        fn engine(self: &Self) -> &rehearse_nomad::target::EngineInfo { any() }
        fn agents(self: &Self) -> &[rehearse_nomad::target::AgentInfo] { any() }
        fn companions(self: &Self) -> Vec<rehearse_nomad::companion::Companion> { any() }
        fn agent(self: &Self, _: &rehearse_nomad::spec::AgentName) -> Option<&rehearse_nomad::target::AgentInfo> { any() }
        fn called(self: &Self, _: &rehearse_nomad::spec::AgentName) -> String { any() }
        fn regions(self: &Self) -> Vec<&str> { any() }
        fn setting(self: &Self, _: &str) -> Option<&str> { any() }
        fn has_snapshot(self: &Self) -> bool { any() }
        fn add_client<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::spec::AgentName, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn notes(self: &Self) -> Vec<String> { any() }
        fn disk(self: &Self) -> Option<&std::path::Path> { any() }
        fn journal(self: &Self) -> Option<std::path::PathBuf> { any() }
        fn capabilities(self: &Self) -> &std::collections::BTreeSet<rehearse_nomad::target::Capability> { any() }
        fn api(self: &Self, _: &rehearse_nomad::spec::AgentName) -> rehearse_nomad::client::Api { any() }
        fn state<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::target::AgentState, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn kill<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop_within<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: std::time::Duration) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn runs_tasks(self: &Self, _: &rehearse_nomad::spec::AgentName) -> bool { any() }
        fn stop_keeping_tasks<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: std::time::Duration) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn install_upgrade<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn tasks_ended_at<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Option<std::time::SystemTime>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn start<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pause<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn resume<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn isolate<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 [rehearse_nomad::spec::AgentName]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn heal<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn network_state<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn limits<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn logs<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: usize) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn record_drain<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: bool) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn node_goes<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: bool) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn lacks<'life0, 'async_trait>(self: &'life0 Self, _: rehearse_nomad::target::Capability) -> std::pin::Pin<Box<dyn std::future::Future<Output = Option<String>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn block<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 [rehearse_nomad::spec::AgentName], _: rehearse_nomad::target::Way, _: rehearse_nomad::target::Traffic) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn shape<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: rehearse_nomad::target::Line) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn wipe<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn give_certificate<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: rehearse_nomad::target::CertificateKind) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn caller_certificate<'life0, 'async_trait>(self: &'life0 Self, _: rehearse_nomad::target::CertificateKind) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(String, String), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn signer<'life0, 'async_trait>(self: &'life0 Self, _: rehearse_nomad::target::CertificateKind) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::target::Signer, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn give_authorities<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn keep_authority<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::target::Signer) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn reload<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn give_gossip_key<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 str, _: bool) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn gossip_key(self: &Self) -> Option<String> { any() }
        fn keep_gossip_key<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn throttle<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: Option<f64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn squeeze<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: Option<u64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn spoil_log<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn log_is_spoiled<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<bool, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn fill<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn unfill<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn restart_engine<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn engine_is_back<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn next_version(self: &Self) -> Option<semver::Version> { any() }
        fn upgrade<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn set_clock<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: u64) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn readdress<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 [rehearse_nomad::spec::AgentName], _: bool) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn give_peers<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 [rehearse_nomad::spec::AgentName]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<String>, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn search_by_ec2<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn ec2_answers<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<bool, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn ec2_refusals<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = u64> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn exec<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 [String]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::target::ExecOutput, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
    }
}
}
mod of_rehearse_scenario {
use crate::any;
use ::rehearse_scenario::fault::{ALL_FAULTS as _};
use ::rehearse_scenario::probe::{Request as _};
use ::rehearse_scenario::probe::service::{AllocAddress as _};
use ::rehearse_scenario::step::{ExactCluster as _, Phase as _, StepOptions as _, StepPosition as _};
use ::rehearse_scenario::workload::{Load as _};
fn fault_ALL_FAULTS() { let _: &&[rehearse_scenario::fault::Fault] = &rehearse_scenario::fault::ALL_FAULTS; }
fn fault_Fault(it: &rehearse_scenario::fault::Fault) {
    match it {
        rehearse_scenario::fault::Fault::Kill {  } => { }
        rehearse_scenario::fault::Fault::Stop {  } => { }
        rehearse_scenario::fault::Fault::Pause {  } => { }
        rehearse_scenario::fault::Fault::Restart {  } => { }
        rehearse_scenario::fault::Fault::Isolate {  } => { }
        rehearse_scenario::fault::Fault::Partition {  } => { }
        rehearse_scenario::fault::Fault::Detach {  } => { }
        rehearse_scenario::fault::Fault::Mute {  } => { }
        rehearse_scenario::fault::Fault::Deafen {  } => { }
        rehearse_scenario::fault::Fault::BlockHttp {  } => { }
        rehearse_scenario::fault::Fault::BlockRpc {  } => { }
        rehearse_scenario::fault::Fault::BlockGossip {  } => { }
        rehearse_scenario::fault::Fault::Delay {  } => { }
        rehearse_scenario::fault::Fault::Loss {  } => { }
        rehearse_scenario::fault::Fault::Rate {  } => { }
        rehearse_scenario::fault::Fault::Wipe {  } => { }
        rehearse_scenario::fault::Fault::CorruptLog {  } => { }
        rehearse_scenario::fault::Fault::ForeignCertificate {  } => { }
        rehearse_scenario::fault::Fault::ExpiredCertificate {  } => { }
        rehearse_scenario::fault::Fault::WrongGossipKey {  } => { }
        rehearse_scenario::fault::Fault::Starve {  } => { }
        rehearse_scenario::fault::Fault::LittleMemory {  } => { }
        rehearse_scenario::fault::Fault::FullDisk {  } => { }
        rehearse_scenario::fault::Fault::RestartEngine {  } => { }
        rehearse_scenario::fault::Fault::Ineligible {  } => { }
        rehearse_scenario::fault::Fault::Drain {  } => { }
        rehearse_scenario::fault::Fault::BrokenReload {  } => { }
        rehearse_scenario::fault::Fault::Clock {  } => { }
        rehearse_scenario::fault::Fault::Ec2Away {  } => { }
        rehearse_scenario::fault::Fault::Seal {  } => { }
    }
}
fn pick_PICKS() { let _: &&[_] = &rehearse_scenario::pick::PICKS; }
fn pick_Pick_of() { let _: rehearse_scenario::pick::Pick = rehearse_scenario::pick::Pick::of(any()); }
fn probe_Condition(it: &rehearse_scenario::probe::Condition) {
    match it {
        rehearse_scenario::probe::Condition::Leader {  } => { }
        rehearse_scenario::probe::Condition::NoLeader {  } => { }
        rehearse_scenario::probe::Condition::Members { alive: a0 } => {
            let _: &Option<usize> = a0; }
        rehearse_scenario::probe::Condition::Versions { different: a0 } => {
            let _: &usize = a0; }
        rehearse_scenario::probe::Condition::Voters { healthy: a0 } => {
            let _: &Option<usize> = a0; }
        rehearse_scenario::probe::Condition::Nodes { ready: a0 } => {
            let _: &Option<usize> = a0; }
        rehearse_scenario::probe::Condition::Drained { nodes: a0 } => {
            let _: &usize = a0; }
        rehearse_scenario::probe::Condition::Allocations { job: a0, running: a1, nodes: a2, per_node: a3 } => {
            let _: &String = a0;
            let _: &usize = a1;
            let _: &Option<usize> = a2;
            let _: &Option<usize> = a3; }
        rehearse_scenario::probe::Condition::SameAllocations { job: a0, running: a1, restarts: a2 } => {
            let _: &String = a0;
            let _: &usize = a1;
            let _: &bool = a2; }
        rehearse_scenario::probe::Condition::Completed { job: a0, allocations: a1 } => {
            let _: &String = a0;
            let _: &usize = a1; }
        rehearse_scenario::probe::Condition::Deployment { job: a0, status: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::probe::Condition::Canaries { job: a0, healthy: a1 } => {
            let _: &String = a0;
            let _: &usize = a1; }
        rehearse_scenario::probe::Condition::Version { job: a0, number: a1 } => {
            let _: &String = a0;
            let _: &u64 = a1; }
        rehearse_scenario::probe::Condition::Service { job: a0, port: a1, instances: a2, version: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &usize = a2;
            let _: &Option<String> = a3; }
        rehearse_scenario::probe::Condition::TaskEvent { job: a0, contains: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::probe::Condition::FailedAllocations { job: a0, count: a1 } => {
            let _: &String = a0;
            let _: &usize = a1; }
        rehearse_scenario::probe::Condition::TaskOutput { job: a0, contains: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::probe::Condition::Registered { service: a0, instances: a1 } => {
            let _: &String = a0;
            let _: &usize = a1; }
        rehearse_scenario::probe::Condition::ConsulLeader {  } => { }
        rehearse_scenario::probe::Condition::ConsulServices { job: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::probe::Condition::OwnServices { job: a0, instances: a1, services: a2 } => {
            let _: &String = a0;
            let _: &usize = a1;
            let _: &Vec<_> = a2; }
        rehearse_scenario::probe::Condition::OwnJob { job: a0, expected: a1 } => {
            let _: &String = a0;
            let _: &_ = a1; }
        rehearse_scenario::probe::Condition::Answers { endpoint: a0, request: a1 } => {
            let _: &Box<_> = a0;
            let _: &rehearse_scenario::probe::Request = a1; }
    }
}
fn probe_PROBES() { let _: &&[_] = &rehearse_scenario::probe::PROBES; }
fn probe_Request(it: &rehearse_scenario::probe::Request) {
    match it {
        rehearse_scenario::probe::Request { tls: a0, method: a1, path: a2, headers: a3, body: a4, expect: a5, .. } => {
            let _: &bool = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<(String, String)> = a3;
            let _: &String = a4;
            let _: &Option<String> = a5; }
    }
}
fn probe_Request_get(a0: &str) { let _: rehearse_scenario::probe::Request = rehearse_scenario::probe::Request::get(a0); }
fn probe_Request_Traits() where rehearse_scenario::probe::Request: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn probe_allocations_WORD() { let _: &_ = &rehearse_scenario::probe::allocations::WORD; }
fn probe_canaries_WORD() { let _: &_ = &rehearse_scenario::probe::canaries::WORD; }
fn probe_completed_WORD() { let _: &_ = &rehearse_scenario::probe::completed::WORD; }
fn probe_deployment_WORD() { let _: &_ = &rehearse_scenario::probe::deployment::WORD; }
fn probe_drained_WORD() { let _: &_ = &rehearse_scenario::probe::drained::WORD; }
fn probe_leader_WORD() { let _: &_ = &rehearse_scenario::probe::leader::WORD; }
fn probe_members_WORD() { let _: &_ = &rehearse_scenario::probe::members::WORD; }
fn probe_no_leader_WORD() { let _: &_ = &rehearse_scenario::probe::no_leader::WORD; }
fn probe_nodes_WORD() { let _: &_ = &rehearse_scenario::probe::nodes::WORD; }
async fn probe_own_services_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::own_services::look(a0, a1, a2, any()).await; }
fn probe_same_allocations_WORD() { let _: &_ = &rehearse_scenario::probe::same_allocations::WORD; }
fn probe_service_AllocAddress(it: &rehearse_scenario::probe::service::AllocAddress) {
    match it {
        rehearse_scenario::probe::service::AllocAddress { at: a0, in_deployment: a1 } => {
            let _: &Option<(std::net::Ipv4Addr, u16)> = a0;
            let _: &bool = a1; }
    }
}
fn probe_service_AllocAddress_Traits() where rehearse_scenario::probe::service::AllocAddress: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn probe_service_WORD() { let _: &_ = &rehearse_scenario::probe::service::WORD; }
async fn probe_service_place(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: &str) { let _: Result<rehearse_scenario::probe::service::AllocAddress, rehearse_nomad::client::ApiError> = rehearse_scenario::probe::service::place(a0, a1, a2).await; }
fn probe_version_WORD() { let _: &_ = &rehearse_scenario::probe::version::WORD; }
fn probe_versions_WORD() { let _: &_ = &rehearse_scenario::probe::versions::WORD; }
fn probe_voters_WORD() { let _: &_ = &rehearse_scenario::probe::voters::WORD; }
fn report_Report(it: &rehearse_scenario::report::Report) {
    match it {
        rehearse_scenario::report::Report { schema: a0, scenario: a1, description: a2, incidents: a3, verdict: a4, reason: a5, cluster: a6, agents: a7, configuration: a8, engine: a9, engine_label: a10, seed: a11, started_at: a12, took_ms: a13, spent: a14, steps_total: a15, steps: a16, steps_left_out: a17, measures: a18, notes: a19, cluster_fit: a20, evidence: a21, again: a22, not_run: a23 } => {
            let _: &u32 = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<rehearse_scenario::scenario::Incident> = a3;
            let _: &rehearse_scenario::report::Verdict = a4;
            let _: &Option<String> = a5;
            let _: &String = a6;
            let _: &Vec<rehearse_scenario::report::AgentReport> = a7;
            let _: &Option<rehearse_scenario::report::Configuration> = a8;
            let _: &rehearse_nomad::target::EngineInfo = a9;
            let _: &String = a10;
            let _: &u64 = a11;
            let _: &String = a12;
            let _: &f64 = a13;
            let _: &Option<_> = a14;
            let _: &usize = a15;
            let _: &Vec<rehearse_scenario::report::StepReport> = a16;
            let _: &usize = a17;
            let _: &Vec<rehearse_nomad::measure::Measure> = a18;
            let _: &Vec<String> = a19;
            let _: &bool = a20;
            let _: &Option<String> = a21;
            let _: &Option<String> = a22;
            let _: &bool = a23; }
    }
}
fn runner_Options(it: &rehearse_scenario::runner::Options) {
    match it {
        rehearse_scenario::runner::Options { seed: a0, folder: a1, keep_failed: a2, interrupt: a3, listener: a4, until: a5, notes: a6 } => {
            let _: &u64 = a0;
            let _: &Option<rehearse_scenario::runner::Folder> = a1;
            let _: &bool = a2;
            let _: &nomad_harness::runner::Interrupt = a3;
            let _: &Option<rehearse_nomad::timeline::Listener> = a4;
            let _: &Option<std::time::Duration> = a5;
            let _: &Vec<String> = a6; }
    }
}
async fn runner_undo_remaining_changes(a0: &dyn rehearse_nomad::target::Target, a1: rehearse_scenario::runner::UndoScope<'_>) { let _: Result<rehearse_scenario::runner::Undone, rehearse_live::cluster::JournalError> = rehearse_scenario::runner::undo_remaining_changes(a0, a1).await; }
fn scenario_Scenario_exact_cluster(a0: &rehearse_scenario::scenario::Scenario) { let _: rehearse_scenario::step::ExactCluster = rehearse_scenario::scenario::Scenario::exact_cluster(a0); }
fn scenario_Scenario_not_simulated(a0: &rehearse_scenario::scenario::Scenario) { let _: Option<String> = rehearse_scenario::scenario::Scenario::not_simulated(a0); }
fn step_ExactCluster(it: &rehearse_scenario::step::ExactCluster) {
    match it {
        rehearse_scenario::step::ExactCluster { servers: a0, clients: a1, set: a2, .. } => {
            let _: &Option<usize> = a0;
            let _: &Option<usize> = a1;
            let _: &std::collections::BTreeMap<String, String> = a2; }
    }
}
fn step_ExactCluster_Traits() where rehearse_scenario::step::ExactCluster: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn step_Form(it: &rehearse_scenario::step::Form) {
    match it {
        rehearse_scenario::step::Form { name: a0, about: a1, label: a2, args: a3, choice: a4, steps: a5, example: a6, build: a7 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &rehearse_scenario::step::Label = a2;
            let _: &&'static [_] = a3;
            let _: &rehearse_scenario::step::Choice = a4;
            let _: &bool = a5;
            let _: &&'static str = a6;
            let _: &fn(rehearse_scenario::step::Statement) -> rehearse_scenario::step::Step = a7; }
    }
}
fn step_Phase(it: &rehearse_scenario::step::Phase) {
    match it {
        rehearse_scenario::step::Phase::Before {  } => { }
        rehearse_scenario::step::Phase::After {  } => { }
        _ => {}
    }
}
fn step_Phase_Traits() where rehearse_scenario::step::Phase: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn step_Statement(it: &rehearse_scenario::step::Statement) {
    match it {
        rehearse_scenario::step::Statement { object: a0, args: a1, steps: a2 } => {
            let _: &Option<rehearse_scenario::step::Object> = a0;
            let _: &_ = a1;
            let _: &Vec<rehearse_scenario::step::Step> = a2; }
    }
}
fn step_Step(it: &rehearse_scenario::step::Step) {
    match it {
        rehearse_scenario::step::Step::Cluster { 0: a0 } => {
            let _: &rehearse_scenario::step::ExactCluster = a0; }
        rehearse_scenario::step::Step::AddClient {  } => { }
        rehearse_scenario::step::Step::Submit { name: a0, hcl: a1, to: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Option<String> = a2; }
        rehearse_scenario::step::Step::Register { id: a0, job: a1 } => {
            let _: &String = a0;
            let _: &serde_json::Value = a1; }
        rehearse_scenario::step::Step::Expect { that: a0, within: a1, measured_as: a2 } => {
            let _: &rehearse_scenario::probe::Condition = a0;
            let _: &std::time::Duration = a1;
            let _: &Option<String> = a2; }
        rehearse_scenario::step::Step::Hold { that: a0, lasting: a1 } => {
            let _: &Option<rehearse_scenario::probe::Condition> = a0;
            let _: &std::time::Duration = a1; }
        rehearse_scenario::step::Step::WaitForHeartbeats {  } => { }
        rehearse_scenario::step::Step::Never { that: a0, lasting: a1 } => {
            let _: &rehearse_scenario::probe::Condition = a0;
            let _: &std::time::Duration = a1; }
        rehearse_scenario::step::Step::Inject { fault: a0, on: a1 } => {
            let _: &rehearse_scenario::fault::Fault = a0;
            let _: &rehearse_scenario::pick::Pick = a1; }
        rehearse_scenario::step::Step::Heal { fault: a0, of: a1 } => {
            let _: &rehearse_scenario::fault::Fault = a0;
            let _: &Option<rehearse_nomad::spec::Role> = a1; }
        rehearse_scenario::step::Step::Restart { on: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::Upgrade { on: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::BeforeUpgrade {  } => { }
        rehearse_scenario::step::Step::AfterUpgrade {  } => { }
        rehearse_scenario::step::Step::Start { workload: a0 } => {
            let _: &rehearse_scenario::workload::Workload = a0; }
        rehearse_scenario::step::Step::Load { 0: a0 } => {
            let _: &Box<rehearse_scenario::workload::Load> = a0; }
        rehearse_scenario::step::Step::WatchRollout { job: a0, prefix: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::step::Step::StopAll {  } => { }
        rehearse_scenario::step::Step::Measure { name: a0, at_most: a1, at_least: a2 } => {
            let _: &String = a0;
            let _: &Option<f64> = a1;
            let _: &Option<f64> = a2; }
        rehearse_scenario::step::Step::Scale { job: a0, group: a1, count: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u32 = a2; }
        rehearse_scenario::step::Step::Promote { job: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::step::Step::PromoteWhenHealthy { job: a0, within: a1 } => {
            let _: &String = a0;
            let _: &std::time::Duration = a1; }
        rehearse_scenario::step::Step::Launch { job: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::step::Step::PauseDeployment { job: a0, resume: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
        rehearse_scenario::step::Step::PutVariable { path: a0, items: a1 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, String> = a1; }
        rehearse_scenario::step::Step::Revert { job: a0, version: a1 } => {
            let _: &String = a0;
            let _: &u64 = a1; }
        rehearse_scenario::step::Step::StopJob { job: a0, purge: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
        rehearse_scenario::step::Step::Dispatch { job: a0, meta: a1, payload: a2, times: a3 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, String> = a1;
            let _: &Option<String> = a2;
            let _: &usize = a3; }
        rehearse_scenario::step::Step::Signal { job: a0, signal: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::step::Step::Drain { on: a0, deadline: a1, force: a2, ignore_system_jobs: a3 } => {
            let _: &rehearse_scenario::pick::Pick = a0;
            let _: &Option<std::time::Duration> = a1;
            let _: &bool = a2;
            let _: &bool = a3; }
        rehearse_scenario::step::Step::TransferLeadership { to: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::Secret { path: a0, values: a1 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, String> = a1; }
        rehearse_scenario::step::Step::Snapshot {  } => { }
        rehearse_scenario::step::Step::Restore {  } => { }
        rehearse_scenario::step::Step::RotateGossipKey {  } => { }
        rehearse_scenario::step::Step::RotateCertificate { on: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::RotateRootKey {  } => { }
        rehearse_scenario::step::Step::RotateAuthority {  } => { }
        rehearse_scenario::step::Step::SkipTime { by: a0 } => {
            let _: &std::time::Duration = a0; }
        rehearse_scenario::step::Step::Readdress { on: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::Replace { on: a0 } => {
            let _: &rehearse_scenario::pick::Pick = a0; }
        rehearse_scenario::step::Step::RecoverPeers {  } => { }
        rehearse_scenario::step::Step::Exec { on: a0, command: a1, exit_code: a2, contains: a3 } => {
            let _: &rehearse_scenario::pick::Pick = a0;
            let _: &Vec<String> = a1;
            let _: &i64 = a2;
            let _: &Option<String> = a3; }
        rehearse_scenario::step::Step::Check { command: a0, phase: a1, within: a2 } => {
            let _: &String = a0;
            let _: &Option<rehearse_scenario::step::Phase> = a1;
            let _: &std::time::Duration = a2; }
        rehearse_scenario::step::Step::Call { 0: a0 } => {
            let _: &rehearse_scenario::step::Call = a0; }
        rehearse_scenario::step::Step::CallAndSave { call: a0, save: a1 } => {
            let _: &rehearse_scenario::step::Call = a0;
            let _: &std::collections::BTreeMap<String, String> = a1; }
        rehearse_scenario::step::Step::Parallel { steps: a0 } => {
            let _: &Vec<rehearse_scenario::step::Step> = a0; }
        rehearse_scenario::step::Step::ForEach { agents: a0, steps: a1 } => {
            let _: &rehearse_scenario::pick::Pick = a0;
            let _: &Vec<rehearse_scenario::step::Step> = a1; }
        rehearse_scenario::step::Step::InRegion { region: a0, steps: a1 } => {
            let _: &String = a0;
            let _: &Vec<rehearse_scenario::step::Step> = a1; }
        rehearse_scenario::step::Step::With { options: a0, inner: a1 } => {
            let _: &rehearse_scenario::step::StepOptions = a0;
            let _: &Box<rehearse_scenario::step::Step> = a1; }
    }
}
fn step_Step_play<'a>(a0: &'a rehearse_scenario::step::Step, a1: &'a rehearse_scenario::step::Scene<'_>, a2: rehearse_scenario::step::StepPosition) { let _: futures::future::BoxFuture<'a, Result<String, rehearse_scenario::step::StepError>> = rehearse_scenario::step::Step::play(a0, a1, a2); }
fn step_Step_in_time_of(a0: &rehearse_scenario::step::Step, a1: rehearse_nomad::time_scale::TimeScale) { let _: rehearse_scenario::step::Step = rehearse_scenario::step::Step::in_time_of(a0, a1, any()); }
fn step_StepError_Traits() where rehearse_scenario::step::StepError: From<rehearse_live::cluster::JournalError> + From<rehearse_nomad::poll::PollError> + From<rehearse_nomad::target::ControlError> + From<rehearse_scenario::pick::PickError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn step_StepOptions(it: &rehearse_scenario::step::StepOptions) {
    match it {
        rehearse_scenario::step::StepOptions { within: a0, paced: a1, keep_tasks: a2, .. } => {
            let _: &Option<std::time::Duration> = a0;
            let _: &bool = a1;
            let _: &bool = a2; }
    }
}
fn step_StepOptions_Traits() where rehearse_scenario::step::StepOptions: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn step_StepPosition(it: &rehearse_scenario::step::StepPosition) {
    match it {
        rehearse_scenario::step::StepPosition { .. } => { }
    }
}
fn step_StepPosition_new(a0: usize, a1: usize) { let _: rehearse_scenario::step::StepPosition = rehearse_scenario::step::StepPosition::new(a0, a1); }
fn step_StepPosition_Traits() where rehearse_scenario::step::StepPosition: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn step_journal_Entry_Traits() where rehearse_scenario::step::journal::Entry: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn step_journal_Journal_open(a0: &std::path::Path) { let _: Result<rehearse_scenario::step::journal::Journal, rehearse_live::cluster::JournalError> = rehearse_scenario::step::journal::Journal::open(a0); }
fn step_journal_Journal_begin(a0: &rehearse_scenario::step::journal::Journal, a1: &str) { let _: Result<(), rehearse_live::cluster::JournalError> = rehearse_scenario::step::journal::Journal::begin(a0, a1); }
fn step_journal_changes_of_dead_runs(a0: &std::path::Path) { let _: Result<Vec<rehearse_scenario::step::journal::Entry>, rehearse_live::cluster::JournalError> = rehearse_scenario::step::journal::changes_of_dead_runs(a0); }
fn workload_Load(it: &rehearse_scenario::workload::Load) {
    match it {
        rehearse_scenario::workload::Load { .. } => { }
    }
}
fn workload_Load_Traits() where rehearse_scenario::workload::Load: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn workload_WORKLOADS() { let _: &&[_] = &rehearse_scenario::workload::WORKLOADS; }
fn workload_Workload(it: &rehearse_scenario::workload::Workload) {
    match it {
        rehearse_scenario::workload::Workload::Writer { rate: a0 } => {
            let _: &u32 = a0; }
        rehearse_scenario::workload::Workload::Load { job: a0, port: a1, rate: a2, tolerant: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u32 = a2;
            let _: &bool = a3; }
        rehearse_scenario::workload::Workload::Service { service: a0, rate: a1, tolerant: a2 } => {
            let _: &_ = a0;
            let _: &u32 = a1;
            let _: &bool = a2; }
        rehearse_scenario::workload::Workload::LeaderWatch {  } => { }
        rehearse_scenario::workload::Workload::TermWatch {  } => { }
        rehearse_scenario::workload::Workload::Rollout { job: a0 } => {
            let _: &String = a0; }
    }
}
}
