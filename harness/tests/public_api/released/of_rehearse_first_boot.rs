// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_first_boot::{Again as _, BootError as _, BootFile as _, Booted as _, Call as _, End as _, IMAGE_CONFIGURES as _, Kind as _, RUNS_AS as _, Run as _, Subject as _, Terms as _, WentOn as _, agent_files as _, all_missing as _, boot as _, consul_denies as _, consul_joins as _, ended as _, installs_nomad as _, is_only_installed as _, missing_agent_files as _, nothing_to_run as _, outcome as _, render as _, starts_agent as _, starts_agent_of as _, subjects as _, usual_configuration as _, usual_configuration_of_both as _};
fn Again(it: &rehearse_first_boot::Again) {
    match it {
        rehearse_first_boot::Again::Harmless {  } => { }
        rehearse_first_boot::Again::Changes { files: a0, restarts: a1 } => {
            let _: &Vec<String> = a0;
            let _: &Vec<String> = a1; }
        rehearse_first_boot::Again::Fails { 0: a0 } => {
            let _: &rehearse_first_boot::Run = a0; }
        rehearse_first_boot::Again::NotTried {  } => { }
    }
}
fn Again_Traits() where rehearse_first_boot::Again: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn BootError(it: &rehearse_first_boot::BootError) {
    match it {
        rehearse_first_boot::BootError::Engine { 0: a0 } => {
            let _: &rehearse_cluster::engine::EngineError = a0; }
        rehearse_first_boot::BootError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_first_boot::BootError::Archive { 0: a0 } => {
            let _: &std::io::Error = a0; }
    }
}
fn BootError_Traits() where rehearse_first_boot::BootError: From<rehearse_cluster::docker::DockerError> + From<rehearse_cluster::engine::EngineError> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn BootFile(it: &rehearse_first_boot::BootFile) {
    match it {
        rehearse_first_boot::BootFile { path: a0, mode: a1, owner: a2, bytes: a3, sha256: a4, text: a5, program: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u64 = a3;
            let _: &String = a4;
            let _: &Option<String> = a5;
            let _: &bool = a6; }
    }
}
fn BootFile_Traits() where rehearse_first_boot::BootFile: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Booted(it: &rehearse_first_boot::Booted) {
    match it {
        rehearse_first_boot::Booted { machine: a0, first: a1, again: a2, files: a3, calls: a4, unread: a5, notes: a6 } => {
            let _: &String = a0;
            let _: &rehearse_first_boot::Run = a1;
            let _: &rehearse_first_boot::Again = a2;
            let _: &Vec<rehearse_first_boot::BootFile> = a3;
            let _: &Vec<rehearse_first_boot::Call> = a4;
            let _: &Vec<String> = a5;
            let _: &Vec<String> = a6; }
    }
}
fn Booted_fails(a0: &rehearse_first_boot::Booted) { let _: bool = rehearse_first_boot::Booted::fails(a0); }
fn Booted_is_well(a0: &rehearse_first_boot::Booted) { let _: bool = rehearse_first_boot::Booted::is_well(a0); }
fn Booted_Traits() where rehearse_first_boot::Booted: Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Call(it: &rehearse_first_boot::Call) {
    match it {
        rehearse_first_boot::Call { run: a0, kind: a1, program: a2, words: a3, times: a4 } => {
            let _: &usize = a0;
            let _: &rehearse_first_boot::Kind = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &usize = a4; }
    }
}
fn Call_line(a0: &rehearse_first_boot::Call) { let _: String = rehearse_first_boot::Call::line(a0); }
fn Call_Traits() where rehearse_first_boot::Call: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn End(it: &rehearse_first_boot::End) {
    match it {
        rehearse_first_boot::End::Exited { 0: a0 } => {
            let _: &i64 = a0; }
        rehearse_first_boot::End::OverTime { 0: a0 } => {
            let _: &u64 = a0; }
    }
}
fn End_Traits() where rehearse_first_boot::End: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn IMAGE_CONFIGURES() { let _: &&str = &rehearse_first_boot::IMAGE_CONFIGURES; }
fn Kind(it: &rehearse_first_boot::Kind) {
    match it {
        rehearse_first_boot::Kind::Install {  } => { }
        rehearse_first_boot::Kind::Download {  } => { }
        rehearse_first_boot::Kind::Unpack {  } => { }
        rehearse_first_boot::Kind::Verify {  } => { }
        rehearse_first_boot::Kind::Account {  } => { }
        rehearse_first_boot::Kind::Service {  } => { }
        rehearse_first_boot::Kind::Start {  } => { }
        rehearse_first_boot::Kind::Cloud {  } => { }
        rehearse_first_boot::Kind::Agent {  } => { }
        rehearse_first_boot::Kind::Wait {  } => { }
        rehearse_first_boot::Kind::Machine {  } => { }
    }
}
fn Kind_Traits() where rehearse_first_boot::Kind: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn RUNS_AS() { let _: &&str = &rehearse_first_boot::RUNS_AS; }
fn Run(it: &rehearse_first_boot::Run) {
    match it {
        rehearse_first_boot::Run { end: a0, millis: a1, line: a2, went_on: a3, said: a4, lacking: a5 } => {
            let _: &rehearse_first_boot::End = a0;
            let _: &u64 = a1;
            let _: &Option<(usize, String)> = a2;
            let _: &Vec<rehearse_first_boot::WentOn> = a3;
            let _: &Vec<String> = a4;
            let _: &std::collections::BTreeSet<String> = a5; }
    }
}
fn Run_Traits() where rehearse_first_boot::Run: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Subject(it: &rehearse_first_boot::Subject) {
    match it {
        rehearse_first_boot::Subject { name: a0, label: a1, user_data: a2, secrets: a3, arch: a4, region: a5, zone: a6, answers: a7, setup: a8, image: a9, is_agent: a10, is_stock: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &rehearse_plan::aws::Secrets = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &std::collections::BTreeMap<String, String> = a7;
            let _: &Vec<rehearse_plan::aws::Setup> = a8;
            let _: &Option<std::sync::Arc<rehearse_plan::aws::Image>> = a9;
            let _: &bool = a10;
            let _: &bool = a11; }
    }
}
fn Subject_fingerprint(a0: &rehearse_first_boot::Subject, a1: &rehearse_first_boot::Terms) { let _: String = rehearse_first_boot::Subject::fingerprint(a0, a1); }
fn Subject_hostname(a0: &rehearse_first_boot::Subject) { let _: String = rehearse_first_boot::Subject::hostname(a0); }
fn Subject_is_bare(a0: &rehearse_first_boot::Subject) { let _: bool = rehearse_first_boot::Subject::is_bare(a0); }
fn Subject_Traits() where rehearse_first_boot::Subject: Clone + Send + Sync + std::fmt::Debug {}
fn Terms(it: &rehearse_first_boot::Terms) {
    match it {
        rehearse_first_boot::Terms { image: a0, platform: a1, limit: a2, run: a3, again: a4, started_is_enough: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &std::time::Duration = a2;
            let _: &String = a3;
            let _: &bool = a4;
            let _: &bool = a5; }
    }
}
fn Terms_Traits() where rehearse_first_boot::Terms: Clone + Send + Sync + std::fmt::Debug {}
fn WentOn(it: &rehearse_first_boot::WentOn) {
    match it {
        rehearse_first_boot::WentOn { line: a0, text: a1, code: a2 } => {
            let _: &usize = a0;
            let _: &String = a1;
            let _: &i64 = a2; }
    }
}
fn WentOn_Traits() where rehearse_first_boot::WentOn: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn agent_files(a0: &rehearse_first_boot::Booted) { let _: Vec<(String, String)> = rehearse_first_boot::agent_files(a0); }
fn all_missing(a0: &rehearse_first_boot::Booted) { let _: std::collections::BTreeSet<String> = rehearse_first_boot::all_missing(a0); }
async fn boot(a0: &dyn rehearse_cluster::docker::DockerEngine, a1: &rehearse_first_boot::Subject, a2: &rehearse_first_boot::Terms) { let _: Result<rehearse_first_boot::Booted, rehearse_first_boot::BootError> = rehearse_first_boot::boot(a0, a1, a2).await; }
fn consul_denies(a0: &rehearse_first_boot::Booted) { let _: bool = rehearse_first_boot::consul_denies(a0); }
fn consul_joins(a0: &rehearse_first_boot::Booted) { let _: Vec<String> = rehearse_first_boot::consul_joins(a0); }
fn ended(a0: &rehearse_first_boot::Run) { let _: String = rehearse_first_boot::ended(a0); }
fn installs_nomad(a0: &str) { let _: bool = rehearse_first_boot::installs_nomad(a0); }
fn is_only_installed(a0: &rehearse_first_boot::Booted) { let _: bool = rehearse_first_boot::is_only_installed(a0); }
fn missing_agent_files(a0: &rehearse_first_boot::Booted) { let _: std::collections::BTreeSet<String> = rehearse_first_boot::missing_agent_files(a0); }
fn nothing_to_run(a0: &str) { let _: Option<String> = rehearse_first_boot::nothing_to_run(a0); }
fn outcome(a0: &rehearse_first_boot::Run) { let _: String = rehearse_first_boot::outcome(a0); }
fn render(a0: &rehearse_first_boot::Booted) { let _: String = rehearse_first_boot::render(a0); }
fn starts_agent(a0: &rehearse_first_boot::Booted) { let _: bool = rehearse_first_boot::starts_agent(a0); }
fn starts_agent_of(a0: &rehearse_first_boot::Booted, a1: &str) { let _: bool = rehearse_first_boot::starts_agent_of(a0, a1); }
fn subjects(a0: &rehearse_plan::aws::AwsCluster, a1: &std::path::Path) { let _: (Vec<(usize, rehearse_first_boot::Subject)>, Vec<String>) = rehearse_first_boot::subjects(a0, a1); }
fn usual_configuration(a0: rehearse_nomad::spec::Role, a1: &str) { let _: String = rehearse_first_boot::usual_configuration(a0, a1); }
fn usual_configuration_of_both(a0: &str) { let _: String = rehearse_first_boot::usual_configuration_of_both(a0); }
