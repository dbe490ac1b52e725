// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_live::{aws as _, cluster as _};
use ::rehearse_live::aws::{Aws as _, AwsError as _, Caller as _, Credentials as _, CredentialsError as _, Instance as _, InstanceState as _, Invocation as _, Patience as _, Service as _};
use ::rehearse_live::cluster::{Access as _, AccessError as _, AttachedAgent as _, Attachment as _, AttachmentError as _, Discovery as _, Done as _, Entry as _, Journal as _, JournalError as _, LeverError as _, LiveCluster as _, Machines as _, Refused as _, Row as _, Seen as _, Waits as _, capabilities as _, discover as _, names_production as _};
fn aws_Aws(it: &rehearse_live::aws::Aws) {
    match it {
        rehearse_live::aws::Aws { .. } => { }
    }
}
async fn aws_Aws_instances(a0: &rehearse_live::aws::Aws, a1: &[String]) { let _: Result<Vec<rehearse_live::aws::Instance>, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::instances(a0, a1).await; }
async fn aws_Aws_instances_with_tag(a0: &rehearse_live::aws::Aws, a1: &str, a2: &str) { let _: Result<Vec<rehearse_live::aws::Instance>, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::instances_with_tag(a0, a1, a2).await; }
async fn aws_Aws_stop_instance(a0: &rehearse_live::aws::Aws, a1: &str) { let _: Result<(), rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::stop_instance(a0, a1).await; }
async fn aws_Aws_start_instance(a0: &rehearse_live::aws::Aws, a1: &str) { let _: Result<(), rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::start_instance(a0, a1).await; }
async fn aws_Aws_reboot_instance(a0: &rehearse_live::aws::Aws, a1: &str) { let _: Result<(), rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::reboot_instance(a0, a1).await; }
async fn aws_Aws_terminate_instance(a0: &rehearse_live::aws::Aws, a1: &str) { let _: Result<(), rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::terminate_instance(a0, a1).await; }
async fn aws_Aws_reached_by_ssm(a0: &rehearse_live::aws::Aws, a1: &[String]) { let _: Result<std::collections::BTreeSet<String>, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::reached_by_ssm(a0, a1).await; }
async fn aws_Aws_send_command(a0: &rehearse_live::aws::Aws, a1: &str, a2: &str, a3: u64) { let _: Result<String, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::send_command(a0, a1, a2, a3).await; }
async fn aws_Aws_command(a0: &rehearse_live::aws::Aws, a1: &str, a2: &str) { let _: Result<Option<rehearse_live::aws::Invocation>, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::command(a0, a1, a2).await; }
async fn aws_Aws_caller(a0: &rehearse_live::aws::Aws) { let _: Result<rehearse_live::aws::Caller, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::caller(a0).await; }
fn aws_Aws_new(a0: &rehearse_nomad::environment::AwsEnvironment, a1: &str, a2: rehearse_live::aws::Patience) { let _: Result<rehearse_live::aws::Aws, rehearse_live::aws::AwsError> = rehearse_live::aws::Aws::new(a0, a1, a2); }
fn aws_Aws_region(a0: &rehearse_live::aws::Aws) { let _: &str = rehearse_live::aws::Aws::region(a0); }
fn aws_Aws_endpoint(a0: &rehearse_live::aws::Aws, a1: rehearse_live::aws::Service) { let _: String = rehearse_live::aws::Aws::endpoint(a0, a1); }
fn aws_Aws_Traits() where rehearse_live::aws::Aws: Send + Sync + std::fmt::Debug {}
fn aws_AwsError(it: &rehearse_live::aws::AwsError) {
    match it {
        rehearse_live::aws::AwsError::Client { reason: a0 } => {
            let _: &String = a0; }
        rehearse_live::aws::AwsError::Credentials { 0: a0 } => {
            let _: &rehearse_live::aws::CredentialsError = a0; }
        rehearse_live::aws::AwsError::Unreachable { action: a0, endpoint: a1, reason: a2, tries: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u32 = a3; }
        rehearse_live::aws::AwsError::Refused { service: a0, action: a1, region: a2, status: a3, code: a4, message: a5, tries: a6 } => {
            let _: &rehearse_live::aws::Service = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u16 = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &u32 = a6; }
        rehearse_live::aws::AwsError::Unreadable { action: a0, reason: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn aws_AwsError_is_passing(a0: &rehearse_live::aws::AwsError) { let _: bool = rehearse_live::aws::AwsError::is_passing(a0); }
fn aws_AwsError_code(a0: &rehearse_live::aws::AwsError) { let _: Option<&str> = rehearse_live::aws::AwsError::code(a0); }
fn aws_AwsError_is_of_ended_credentials(a0: &rehearse_live::aws::AwsError) { let _: bool = rehearse_live::aws::AwsError::is_of_ended_credentials(a0); }
fn aws_AwsError_is_no_such_instance(a0: &rehearse_live::aws::AwsError) { let _: bool = rehearse_live::aws::AwsError::is_no_such_instance(a0); }
fn aws_AwsError_hint(a0: &rehearse_live::aws::AwsError) { let _: Option<String> = rehearse_live::aws::AwsError::hint(a0); }
fn aws_AwsError_Traits() where rehearse_live::aws::AwsError: From<rehearse_live::aws::CredentialsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_live::cluster::LeverError: From<rehearse_live::aws::AwsError> {}
fn aws_Caller(it: &rehearse_live::aws::Caller) {
    match it {
        rehearse_live::aws::Caller { account: a0, arn: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn aws_Caller_Traits() where rehearse_live::aws::Caller: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_Credentials(it: &rehearse_live::aws::Credentials) {
    match it {
        rehearse_live::aws::Credentials { .. } => { }
    }
}
fn aws_Credentials_Traits() where rehearse_live::aws::Credentials: Clone + Default + Send + Sync + std::fmt::Debug {}
fn aws_CredentialsError(it: &rehearse_live::aws::CredentialsError) {
    match it {
        rehearse_live::aws::CredentialsError::None { tried: a0 } => {
            let _: &Vec<String> = a0; }
        rehearse_live::aws::CredentialsError::NoProfile { profile: a0, files: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_live::aws::CredentialsError::NotRead { profile: a0, by: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_live::aws::CredentialsError::Identity { variable: a0 } => {
            let _: &&'static str = a0; }
        rehearse_live::aws::CredentialsError::Command { reason: a0 } => {
            let _: &String = a0; }
        rehearse_live::aws::CredentialsError::Half { missing: a0 } => {
            let _: &String = a0; }
        rehearse_live::aws::CredentialsError::Process { profile: a0, reason: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn aws_CredentialsError_hint(a0: &rehearse_live::aws::CredentialsError) { let _: Option<String> = rehearse_live::aws::CredentialsError::hint(a0); }
fn aws_CredentialsError_Traits() where rehearse_live::aws::AwsError: From<rehearse_live::aws::CredentialsError>, rehearse_live::aws::CredentialsError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn aws_Instance(it: &rehearse_live::aws::Instance) {
    match it {
        rehearse_live::aws::Instance { id: a0, state: a1, private_ip: a2, public_ip: a3, architecture: a4, instance_type: a5, zone: a6, tags: a7 } => {
            let _: &String = a0;
            let _: &rehearse_live::aws::InstanceState = a1;
            let _: &Option<std::net::Ipv4Addr> = a2;
            let _: &Option<std::net::Ipv4Addr> = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &std::collections::BTreeMap<String, String> = a7; }
    }
}
fn aws_Instance_Traits() where rehearse_live::aws::Instance: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_InstanceState(it: &rehearse_live::aws::InstanceState) {
    match it {
        rehearse_live::aws::InstanceState::Pending {  } => { }
        rehearse_live::aws::InstanceState::Running {  } => { }
        rehearse_live::aws::InstanceState::Stopping {  } => { }
        rehearse_live::aws::InstanceState::Stopped {  } => { }
        rehearse_live::aws::InstanceState::ShuttingDown {  } => { }
        rehearse_live::aws::InstanceState::Terminated {  } => { }
    }
}
fn aws_InstanceState_Traits() where rehearse_live::aws::InstanceState: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn aws_Invocation(it: &rehearse_live::aws::Invocation) {
    match it {
        rehearse_live::aws::Invocation { status: a0, code: a1, output: a2, errors: a3 } => {
            let _: &String = a0;
            let _: &i64 = a1;
            let _: &String = a2;
            let _: &String = a3; }
    }
}
fn aws_Invocation_is_over(a0: &rehearse_live::aws::Invocation) { let _: bool = rehearse_live::aws::Invocation::is_over(a0); }
fn aws_Invocation_Traits() where rehearse_live::aws::Invocation: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_Patience(it: &rehearse_live::aws::Patience) {
    match it {
        rehearse_live::aws::Patience { attempts: a0, pause: a1, longest: a2 } => {
            let _: &u32 = a0;
            let _: &std::time::Duration = a1;
            let _: &std::time::Duration = a2; }
    }
}
fn aws_Patience_Traits() where rehearse_live::aws::Patience: Clone + Copy + Default + Send + Sync + std::fmt::Debug {}
fn aws_Service(it: &rehearse_live::aws::Service) {
    match it {
        rehearse_live::aws::Service::Ec2 {  } => { }
        rehearse_live::aws::Service::Ssm {  } => { }
        rehearse_live::aws::Service::Sts {  } => { }
    }
}
fn aws_Service_word(a0: rehearse_live::aws::Service) { let _: &'static str = rehearse_live::aws::Service::word(a0); }
fn aws_Service_Traits() where rehearse_live::aws::Service: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn cluster_Access(it: &rehearse_live::cluster::Access) {
    match it {
        rehearse_live::cluster::Access { ca_file: a0, cert_file: a1, key_file: a2, token_file: a3, tls_server_name: a4 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::path::PathBuf = a2;
            let _: &std::path::PathBuf = a3;
            let _: &String = a4; }
    }
}
fn cluster_Access_Traits() where rehearse_live::cluster::Access: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn cluster_AccessError(it: &rehearse_live::cluster::AccessError) {
    match it {
        rehearse_live::cluster::AccessError::File { what: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
        rehearse_live::cluster::AccessError::Api { 0: a0 } => {
            let _: &rehearse_nomad::client::ApiError = a0; }
        rehearse_live::cluster::AccessError::NoAddress { agent: a0, state: a1 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1; }
    }
}
fn cluster_AccessError_hint(a0: &rehearse_live::cluster::AccessError) { let _: Option<String> = rehearse_live::cluster::AccessError::hint(a0); }
fn cluster_AccessError_Traits() where rehearse_live::cluster::AccessError: From<rehearse_nomad::client::ApiError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cluster_AttachedAgent(it: &rehearse_live::cluster::AttachedAgent) {
    match it {
        rehearse_live::cluster::AttachedAgent { name: a0, role: a1, instance_id: a2, private_ip: a3 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &String = a2;
            let _: &std::net::Ipv4Addr = a3; }
    }
}
fn cluster_AttachedAgent_Traits() where rehearse_live::cluster::AttachedAgent: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn cluster_Attachment(it: &rehearse_live::cluster::Attachment) {
    match it {
        rehearse_live::cluster::Attachment { name: a0, aws_region: a1, nomad_version: a2, tag: a3, agents: a4, access: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &(String, String) = a3;
            let _: &Vec<rehearse_live::cluster::AttachedAgent> = a4;
            let _: &rehearse_live::cluster::Access = a5; }
    }
}
fn cluster_Attachment_read(a0: &str, a1: &str) { let _: Result<rehearse_live::cluster::Attachment, rehearse_live::cluster::AttachmentError> = rehearse_live::cluster::Attachment::read(a0, a1); }
fn cluster_Attachment_agent(a0: &rehearse_live::cluster::Attachment, a1: &rehearse_nomad::spec::AgentName) { let _: Option<&rehearse_live::cluster::AttachedAgent> = rehearse_live::cluster::Attachment::agent(a0, a1); }
fn cluster_Attachment_Traits() where rehearse_live::cluster::Attachment: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn cluster_AttachmentError(it: &rehearse_live::cluster::AttachmentError) {
    match it {
        rehearse_live::cluster::AttachmentError::NotJson { from: a0, reason: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_live::cluster::AttachmentError::Empty { from: a0 } => {
            let _: &String = a0; }
        rehearse_live::cluster::AttachmentError::Wrong { from: a0, problems: a1 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1; }
    }
}
fn cluster_AttachmentError_hint(a0: &rehearse_live::cluster::AttachmentError) { let _: Option<String> = rehearse_live::cluster::AttachmentError::hint(a0); }
fn cluster_AttachmentError_Traits() where rehearse_live::cluster::AttachmentError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cluster_Discovery(it: &rehearse_live::cluster::Discovery) {
    match it {
        rehearse_live::cluster::Discovery { account: a0, caller: a1, seen: a2, reached: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<rehearse_live::cluster::Seen> = a2;
            let _: &Result<std::collections::BTreeSet<String>, String> = a3; }
    }
}
fn cluster_Discovery_refusals(a0: &rehearse_live::cluster::Discovery) { let _: Vec<String> = rehearse_live::cluster::Discovery::refusals(a0); }
fn cluster_Discovery_instance(a0: &rehearse_live::cluster::Discovery, a1: &rehearse_nomad::spec::AgentName) { let _: Option<&rehearse_live::aws::Instance> = rehearse_live::cluster::Discovery::instance(a0, a1); }
fn cluster_Discovery_without_ssm(a0: &rehearse_live::cluster::Discovery) { let _: Option<String> = rehearse_live::cluster::Discovery::without_ssm(a0); }
fn cluster_Discovery_text(a0: &rehearse_live::cluster::Discovery, a1: &rehearse_live::cluster::Attachment) { let _: String = rehearse_live::cluster::Discovery::text(a0, a1); }
fn cluster_Discovery_rows(a0: &rehearse_live::cluster::Discovery) { let _: Vec<rehearse_live::cluster::Row> = rehearse_live::cluster::Discovery::rows(a0); }
fn cluster_Discovery_Traits() where rehearse_live::cluster::Discovery: Clone + Send + Sync + std::fmt::Debug {}
fn cluster_Done(it: &rehearse_live::cluster::Done) {
    match it {
        rehearse_live::cluster::Done::Stop {  } => { }
        rehearse_live::cluster::Done::Reboot {  } => { }
        rehearse_live::cluster::Done::Terminate {  } => { }
        rehearse_live::cluster::Done::Kill {  } => { }
        rehearse_live::cluster::Done::Pause {  } => { }
        rehearse_live::cluster::Done::Drain {  } => { }
        rehearse_live::cluster::Done::Isolate { peers: a0 } => {
            let _: &Vec<std::net::Ipv4Addr> = a0; }
    }
}
fn cluster_Done_verb(a0: &rehearse_live::cluster::Done) { let _: &'static str = rehearse_live::cluster::Done::verb(a0); }
fn cluster_Done_undoing(a0: &rehearse_live::cluster::Done) { let _: Option<&'static str> = rehearse_live::cluster::Done::undoing(a0); }
fn cluster_Done_Traits() where rehearse_live::cluster::Done: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn cluster_Entry(it: &rehearse_live::cluster::Entry) {
    match it {
        rehearse_live::cluster::Entry { number: a0, at: a1, agent: a2, instance_id: a3, done: a4 } => {
            let _: &u64 = a0;
            let _: &String = a1;
            let _: &rehearse_nomad::spec::AgentName = a2;
            let _: &String = a3;
            let _: &rehearse_live::cluster::Done = a4; }
    }
}
fn cluster_Entry_Traits() where rehearse_live::cluster::Entry: Clone + Eq + PartialEq + Send + Sync + rehearse_nomad::journal::Numbered + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn cluster_Journal(it: &rehearse_live::cluster::Journal) {
    match it {
        rehearse_live::cluster::Journal { .. } => { }
    }
}
fn cluster_Journal_place(a0: &std::path::Path, a1: &str, a2: &str, a3: &str) { let _: std::path::PathBuf = rehearse_live::cluster::Journal::place(a0, a1, a2, a3); }
fn cluster_Journal_open(a0: &std::path::Path) { let _: Result<rehearse_live::cluster::Journal, rehearse_nomad::journal::JournalError> = rehearse_live::cluster::Journal::open(a0); }
fn cluster_Journal_path(a0: &rehearse_live::cluster::Journal) { let _: &std::path::Path = rehearse_live::cluster::Journal::path(a0); }
fn cluster_Journal_unhealed(a0: &rehearse_live::cluster::Journal) { let _: Vec<rehearse_live::cluster::Entry> = rehearse_live::cluster::Journal::unhealed(a0); }
fn cluster_Journal_about_to(a0: &mut rehearse_live::cluster::Journal, a1: &rehearse_nomad::spec::AgentName, a2: &str, a3: rehearse_live::cluster::Done) { let _: Result<u64, rehearse_nomad::journal::JournalError> = rehearse_live::cluster::Journal::about_to(a0, a1, a2, a3); }
fn cluster_Journal_healed(a0: &mut rehearse_live::cluster::Journal, a1: u64) { let _: Result<(), rehearse_nomad::journal::JournalError> = rehearse_live::cluster::Journal::healed(a0, a1); }
fn cluster_Journal_Traits() where rehearse_live::cluster::Journal: Send + Sync + std::fmt::Debug {}
fn cluster_LeverError(it: &rehearse_live::cluster::LeverError) {
    match it {
        rehearse_live::cluster::LeverError::Refused { 0: a0 } => {
            let _: &rehearse_live::cluster::Refused = a0; }
        rehearse_live::cluster::LeverError::NoAgent { agent: a0, known: a1 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1; }
        rehearse_live::cluster::LeverError::Journal { 0: a0 } => {
            let _: &rehearse_nomad::journal::JournalError = a0; }
        rehearse_live::cluster::LeverError::Aws { 0: a0 } => {
            let _: &rehearse_live::aws::AwsError = a0; }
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
fn cluster_LeverError_hint(a0: &rehearse_live::cluster::LeverError) { let _: Option<String> = rehearse_live::cluster::LeverError::hint(a0); }
fn cluster_LeverError_Traits() where rehearse_live::cluster::LeverError: From<rehearse_live::aws::AwsError> + From<rehearse_live::cluster::Refused> + From<rehearse_nomad::journal::JournalError> + From<rehearse_nomad::poll::PollError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cluster_LiveCluster(it: &rehearse_live::cluster::LiveCluster) {
    match it {
        rehearse_live::cluster::LiveCluster { .. } => { }
    }
}
fn cluster_LiveCluster_new(a0: rehearse_live::cluster::Machines, a1: &rehearse_live::cluster::Discovery) { let _: Result<rehearse_live::cluster::LiveCluster, rehearse_live::cluster::AccessError> = rehearse_live::cluster::LiveCluster::new(a0, a1); }
fn cluster_LiveCluster_machines(a0: &rehearse_live::cluster::LiveCluster) { let _: &rehearse_live::cluster::Machines = rehearse_live::cluster::LiveCluster::machines(a0); }
fn cluster_LiveCluster_without_ssm(a0: &rehearse_live::cluster::LiveCluster) { let _: Option<&str> = rehearse_live::cluster::LiveCluster::without_ssm(a0); }
fn cluster_LiveCluster_Traits() where rehearse_live::cluster::LiveCluster: Send + Sync + rehearse_nomad::target::Target + std::fmt::Debug {}
fn cluster_Machines(it: &rehearse_live::cluster::Machines) {
    match it {
        rehearse_live::cluster::Machines { .. } => { }
    }
}
fn cluster_Machines_new(a0: rehearse_live::cluster::Attachment, a1: std::sync::Arc<rehearse_live::aws::Aws>, a2: rehearse_live::cluster::Waits, a3: rehearse_live::cluster::Journal) { let _: rehearse_live::cluster::Machines = rehearse_live::cluster::Machines::new(a0, a1, a2, a3); }
fn cluster_Machines_attachment(a0: &rehearse_live::cluster::Machines) { let _: &rehearse_live::cluster::Attachment = rehearse_live::cluster::Machines::attachment(a0); }
fn cluster_Machines_waits(a0: &rehearse_live::cluster::Machines) { let _: &rehearse_live::cluster::Waits = rehearse_live::cluster::Machines::waits(a0); }
fn cluster_Machines_unhealed(a0: &rehearse_live::cluster::Machines) { let _: Vec<rehearse_live::cluster::Entry> = rehearse_live::cluster::Machines::unhealed(a0); }
fn cluster_Machines_permit(a0: &rehearse_live::cluster::Machines, a1: &rehearse_live::cluster::Discovery) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::permit(a0, a1); }
async fn cluster_Machines_look(a0: &rehearse_live::cluster::Machines) { let _: Result<std::collections::BTreeMap<String, rehearse_live::aws::Instance>, rehearse_live::aws::AwsError> = rehearse_live::cluster::Machines::look(a0).await; }
async fn cluster_Machines_stop(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::stop(a0, a1).await; }
async fn cluster_Machines_start(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<rehearse_live::aws::Instance, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::start(a0, a1).await; }
async fn cluster_Machines_start_all(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<rehearse_live::aws::Instance, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::start_all(a0, a1).await; }
async fn cluster_Machines_record_drain(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: bool) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::record_drain(a0, a1, a2).await; }
async fn cluster_Machines_node_goes(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: bool) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::node_goes(a0, a1, a2).await; }
async fn cluster_Machines_reboot(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::reboot(a0, a1).await; }
async fn cluster_Machines_terminate(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::terminate(a0, a1).await; }
async fn cluster_Machines_kill(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::kill(a0, a1).await; }
async fn cluster_Machines_pause(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::pause(a0, a1).await; }
async fn cluster_Machines_resume(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::resume(a0, a1).await; }
async fn cluster_Machines_isolate(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: &[std::net::Ipv4Addr]) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::isolate(a0, a1, a2).await; }
async fn cluster_Machines_rejoin(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::rejoin(a0, a1).await; }
async fn cluster_Machines_undo(a0: &rehearse_live::cluster::Machines, a1: &rehearse_live::cluster::Entry) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::undo(a0, a1).await; }
fn cluster_Machines_forget(a0: &rehearse_live::cluster::Machines, a1: &rehearse_live::cluster::Entry) { let _: Result<(), rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::forget(a0, a1); }
async fn cluster_Machines_run(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: &str) { let _: Result<rehearse_live::aws::Invocation, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::run(a0, a1, a2).await; }
async fn cluster_Machines_exec(a0: &rehearse_live::cluster::Machines, a1: &rehearse_nomad::spec::AgentName, a2: &str) { let _: Result<rehearse_live::aws::Invocation, rehearse_live::cluster::LeverError> = rehearse_live::cluster::Machines::exec(a0, a1, a2).await; }
fn cluster_Machines_Traits() where rehearse_live::cluster::Machines: Send + Sync + std::fmt::Debug {}
fn cluster_Refused(it: &rehearse_live::cluster::Refused) {
    match it {
        rehearse_live::cluster::Refused { name: a0, reasons: a1 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1; }
    }
}
fn cluster_Refused_hint(a0: &rehearse_live::cluster::Refused) { let _: String = rehearse_live::cluster::Refused::hint(a0); }
fn cluster_Refused_Traits() where rehearse_live::cluster::LeverError: From<rehearse_live::cluster::Refused>, rehearse_live::cluster::Refused: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cluster_Row(it: &rehearse_live::cluster::Row) {
    match it {
        rehearse_live::cluster::Row { agent: a0, instance_id: a1, state: a2, private_ip: a3, public_ip: a4, touch: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5; }
    }
}
fn cluster_Row_Traits() where rehearse_live::cluster::Row: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn cluster_Seen(it: &rehearse_live::cluster::Seen) {
    match it {
        rehearse_live::cluster::Seen { agent: a0, instance: a1, refusal: a2 } => {
            let _: &rehearse_live::cluster::AttachedAgent = a0;
            let _: &Option<rehearse_live::aws::Instance> = a1;
            let _: &Option<String> = a2; }
    }
}
fn cluster_Seen_Traits() where rehearse_live::cluster::Seen: Clone + Send + Sync + std::fmt::Debug {}
fn cluster_Waits(it: &rehearse_live::cluster::Waits) {
    match it {
        rehearse_live::cluster::Waits { power: a0, script: a1, agent: a2, interval: a3 } => {
            let _: &std::time::Duration = a0;
            let _: &std::time::Duration = a1;
            let _: &std::time::Duration = a2;
            let _: &std::time::Duration = a3; }
    }
}
fn cluster_Waits_Traits() where rehearse_live::cluster::Waits: Clone + Copy + Default + Send + Sync + std::fmt::Debug {}
fn cluster_capabilities(a0: bool) { let _: std::collections::BTreeSet<rehearse_nomad::target::Capability> = rehearse_live::cluster::capabilities(a0); }
async fn cluster_discover(a0: &rehearse_live::cluster::Attachment, a1: &rehearse_live::aws::Aws) { let _: Result<rehearse_live::cluster::Discovery, rehearse_live::aws::AwsError> = rehearse_live::cluster::discover(a0, a1).await; }
fn cluster_names_production(a0: &str) { let _: bool = rehearse_live::cluster::names_production(a0); }
