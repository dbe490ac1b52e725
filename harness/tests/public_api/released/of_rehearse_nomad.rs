// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_nomad::{advisories as _, agent_config as _, causes as _, client as _, directory as _, emulation as _, environment as _, escape as _, files as _, interrupt as _, journal as _, measure as _, owner as _, poll as _, slowness as _, spec as _, spelling as _, spent as _, target as _, time_scale as _, timeline as _, tls as _};
use ::rehearse_nomad::advisories::{Advisory as _, Kind as _, cautions as _, instead_of as _, is_cve as _, is_enterprise as _, of as _};
use ::rehearse_nomad::agent_config::{CLIENT_COMPUTE_MHZ as _, CLIENT_MEMORY_MB as _, CONFIG_DIR as _, CONFIG_FILE as _, ConfigError as _, DATA_DIR as _, HOME_DIR as _, KeyFault as _, KeyFaultKind as _, ReportedConfig as _, Secrets as _, TLS_DIR as _, Told as _, alloc_mounts_line as _, check_settings as _, fault as _, parse_agent_self as _, render as _, substitutions as _, told as _, volume_folders as _};
use ::rehearse_nomad::causes::{with_causes as _};
use ::rehearse_nomad::client::{AllocFile as _, Answer as _, Api as _, ApiConfig as _, ApiError as _, Call as _, Exchange as _, Place as _, Query as _, Reply as _, SERVER_HOLD as _, Stream as _, Token as _, cause as _, segment as _, types as _};
use ::rehearse_nomad::client::cause::{lines as _, of as _};
use ::rehearse_nomad::client::types::{AclToken as _, AgentSelf as _, AgentSelfConfig as _, AllocDeploymentStatus as _, AllocStub as _, AllocatedNetwork as _, AllocatedResources as _, Allocation as _, AutopilotHealth as _, Deployment as _, DeploymentState as _, DeploymentUpdate as _, DesiredUpdates as _, DrainSpec as _, DriverInfo as _, Evaluation as _, GossipKeys as _, Job as _, JobPlan as _, JobRegistered as _, JobVersions as _, Member as _, Members as _, Node as _, NodeEvent as _, NodeStub as _, NodeUpdate as _, PlanAnnotations as _, Port as _, PortMapping as _, RaftConfiguration as _, RaftServer as _, ServerHealth as _, SharedResources as _, TaskEvent as _, TaskGroup as _, TaskState as _, Token as _, UpdateStrategy as _, VersionInfo as _};
use ::rehearse_nomad::directory::{Directory as _, Entry as _};
use ::rehearse_nomad::emulation::{End as _, Fault as _, NotWorking as _, Rates as _, Working as _, fault_in_log as _, judge as _};
use ::rehearse_nomad::environment::{AwsEnvironment as _, Environment as _, is_executable as _};
use ::rehearse_nomad::escape::{Lines as _, html as _, joined as _, json as _, line as _, lines as _, markdown as _, words as _, workflow as _, xml as _};
use ::rehearse_nomad::files::{lock_within as _, replace as _};
use ::rehearse_nomad::interrupt::{Interrupt as _, Interrupter as _};
use ::rehearse_nomad::journal::{Journal as _, JournalError as _, Numbered as _, look as _, now as _};
use ::rehearse_nomad::measure::{Measure as _, longest_pause as _, quantile as _};
use ::rehearse_nomad::owner::{Owner as _, OwnerError as _, now_secs as _};
use ::rehearse_nomad::poll::{Look as _, PollError as _, eventually as _, hold as _, rest as _, throughout as _};
use ::rehearse_nomad::slowness::{Slowness as _};
use ::rehearse_nomad::spec::{Adopted as _, AdoptedSetting as _, Adoption as _, AgentName as _, AgentPlan as _, Arch as _, ArchError as _, CLIENTS_MAX as _, Cloud as _, CloudJoin as _, CloudMachine as _, ClusterSpec as _, DataSize as _, DataSizeError as _, Filter as _, HTTP_PORT as _, Ports as _, Pull as _, PullError as _, RPC_PORT as _, Role as _, SERF_PORT as _, SERVER_HOST_FIRST as _, STAND_IN as _, STAND_IN_ADDRESS as _, STAND_IN_INSTANCE as _, SpecError as _, SpecProblem as _, Subnet as _, SubnetError as _, Substitution as _, Transport as _, closed_line as _, is_closed as _, member_address as _, other_address as _};
use ::rehearse_nomad::spelling::{nearest as _, suggest as _};
use ::rehearse_nomad::spent::{Spent as _, accounted as _, held as _, so_far as _, waited as _};
use ::rehearse_nomad::target::{AgentInfo as _, AgentState as _, Capability as _, CertificateKind as _, ControlError as _, EngineInfo as _, ExecOutput as _, Line as _, Paper as _, Said as _, Signer as _, Target as _, Traffic as _, Unsupported as _, Way as _, all_agents as _};
use ::rehearse_nomad::time_scale::{MACHINE as _, NoTimeScale as _, TimeScale as _};
use ::rehearse_nomad::timeline::{Event as _, Kind as _, Listener as _, Recorder as _, Sample as _, Series as _, Slice as _, Standing as _, Stretch as _, Stretches as _, Timeline as _, millis as _};
use ::rehearse_nomad::tls::{Authority as _, CA_FILE as _, CA_KEY_FILE as _, LeafKind as _, Pair as _, TlsError as _, leaf_files as _};
fn advisories_Advisory(it: &rehearse_nomad::advisories::Advisory) {
    match it {
        rehearse_nomad::advisories::Advisory { kind: a0, what: a1, .. } => {
            let _: &rehearse_nomad::advisories::Kind = a0;
            let _: &&'static str = a1; }
    }
}
fn advisories_Advisory_named(a0: &rehearse_nomad::advisories::Advisory) { let _: String = rehearse_nomad::advisories::Advisory::named(a0); }
fn advisories_Advisory_Traits() where rehearse_nomad::advisories::Advisory: Send + Sync + std::fmt::Debug {}
fn advisories_Kind(it: &rehearse_nomad::advisories::Kind) {
    match it {
        rehearse_nomad::advisories::Kind::Withdrawn {  } => { }
        rehearse_nomad::advisories::Kind::Broken {  } => { }
        rehearse_nomad::advisories::Kind::Faulty {  } => { }
        rehearse_nomad::advisories::Kind::Cve { 0: a0 } => {
            let _: &&'static str = a0; }
    }
}
fn advisories_Kind_Traits() where rehearse_nomad::advisories::Kind: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn advisories_cautions(a0: &semver::Version) { let _: Vec<String> = rehearse_nomad::advisories::cautions(a0); }
fn advisories_instead_of(a0: &semver::Version, a1: impl Fn(rehearse_nomad::advisories::Kind) -> bool) { let _: semver::Version = rehearse_nomad::advisories::instead_of(a0, a1); }
fn advisories_is_cve(a0: rehearse_nomad::advisories::Kind) { let _: bool = rehearse_nomad::advisories::is_cve(a0); }
fn advisories_is_enterprise(a0: &semver::Version) { let _: bool = rehearse_nomad::advisories::is_enterprise(a0); }
fn advisories_of(a0: &semver::Version, a1: impl Fn(rehearse_nomad::advisories::Kind) -> bool) { let _: Vec<&'static rehearse_nomad::advisories::Advisory> = rehearse_nomad::advisories::of(a0, a1); }
fn agent_config_CLIENT_COMPUTE_MHZ() { let _: &u32 = &rehearse_nomad::agent_config::CLIENT_COMPUTE_MHZ; }
fn agent_config_CLIENT_MEMORY_MB() { let _: &u32 = &rehearse_nomad::agent_config::CLIENT_MEMORY_MB; }
fn agent_config_CONFIG_DIR() { let _: &&str = &rehearse_nomad::agent_config::CONFIG_DIR; }
fn agent_config_CONFIG_FILE() { let _: &&str = &rehearse_nomad::agent_config::CONFIG_FILE; }
fn agent_config_ConfigError(it: &rehearse_nomad::agent_config::ConfigError) {
    match it {
        rehearse_nomad::agent_config::ConfigError::UnknownKey { key: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::agent_config::ConfigError::NotInVersion { key: a0, version: a1, first: a2, last: a3 } => {
            let _: &String = a0;
            let _: &semver::Version = a1;
            let _: &Option<(u64, u64, u64)> = a2;
            let _: &Option<(u64, u64, u64)> = a3; }
        rehearse_nomad::agent_config::ConfigError::Block { key: a0, known: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_nomad::agent_config::ConfigError::Reserved { key: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::agent_config::ConfigError::NotKept { agent: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::agent_config::ConfigError::TooOld { version: a0 } => {
            let _: &semver::Version = a0; }
    }
}
fn agent_config_ConfigError_Traits() where rehearse_nomad::agent_config::ConfigError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn agent_config_DATA_DIR() { let _: &&str = &rehearse_nomad::agent_config::DATA_DIR; }
fn agent_config_HOME_DIR() { let _: &&str = &rehearse_nomad::agent_config::HOME_DIR; }
fn agent_config_KeyFault(it: &rehearse_nomad::agent_config::KeyFault) {
    match it {
        rehearse_nomad::agent_config::KeyFault { kind: a0, fatal: a1, message: a2 } => {
            let _: &rehearse_nomad::agent_config::KeyFaultKind = a0;
            let _: &bool = a1;
            let _: &String = a2; }
    }
}
fn agent_config_KeyFault_Traits() where rehearse_nomad::agent_config::KeyFault: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn agent_config_KeyFaultKind(it: &rehearse_nomad::agent_config::KeyFaultKind) {
    match it {
        rehearse_nomad::agent_config::KeyFaultKind::Unknown {  } => { }
        rehearse_nomad::agent_config::KeyFaultKind::OtherVersion {  } => { }
    }
}
fn agent_config_KeyFaultKind_Traits() where rehearse_nomad::agent_config::KeyFaultKind: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn agent_config_ReportedConfig(it: &rehearse_nomad::agent_config::ReportedConfig) {
    match it {
        rehearse_nomad::agent_config::ReportedConfig { settings: a0, inert: a1 } => {
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a0;
            let _: &Vec<String> = a1; }
    }
}
fn agent_config_ReportedConfig_Traits() where rehearse_nomad::agent_config::ReportedConfig: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn agent_config_Secrets<'a>(it: &rehearse_nomad::agent_config::Secrets<'a>) {
    match it {
        rehearse_nomad::agent_config::Secrets { gossip_key: a0, replication_token: a1 } => {
            let _: &&'a str = a0;
            let _: &Option<&'a str> = a1; }
    }
}
fn agent_config_Secrets_Traits() where rehearse_nomad::agent_config::Secrets<'static>: Clone + Copy + Send + Sync {}
fn agent_config_TLS_DIR() { let _: &&str = &rehearse_nomad::agent_config::TLS_DIR; }
fn agent_config_alloc_mounts_line(a0: &semver::Version) { let _: String = rehearse_nomad::agent_config::alloc_mounts_line(a0); }
fn agent_config_check_settings(a0: &rehearse_nomad::spec::ClusterSpec, a1: &semver::Version) { let _: Result<(), Vec<rehearse_nomad::agent_config::ConfigError>> = rehearse_nomad::agent_config::check_settings(a0, a1); }
fn agent_config_fault(a0: &str, a1: Option<&semver::Version>) { let _: Option<rehearse_nomad::agent_config::KeyFault> = rehearse_nomad::agent_config::fault(a0, a1); }
fn agent_config_parse_agent_self(a0: &serde_json::Value) { let _: Option<rehearse_nomad::agent_config::ReportedConfig> = rehearse_nomad::agent_config::parse_agent_self(a0); }
fn agent_config_render(a0: &rehearse_nomad::spec::ClusterSpec, a1: &[rehearse_nomad::spec::AgentPlan], a2: &rehearse_nomad::spec::AgentPlan, a3: &semver::Version, a4: rehearse_nomad::agent_config::Secrets<'_>) { let _: Result<String, rehearse_nomad::agent_config::ConfigError> = rehearse_nomad::agent_config::render(a0, a1, a2, a3, a4); }
fn agent_config_substitutions(a0: &rehearse_nomad::spec::Adopted, a1: &rehearse_nomad::spec::ClusterSpec, a2: &[rehearse_nomad::spec::AgentPlan], a3: &rehearse_nomad::spec::AgentPlan, a4: &semver::Version) { let _: Vec<rehearse_nomad::spec::Substitution> = rehearse_nomad::agent_config::substitutions(a0, a1, a2, a3, a4); }
fn agent_config_volume_folders(a0: &rehearse_nomad::spec::ClusterSpec, a1: &rehearse_nomad::spec::AgentPlan) { let _: Vec<String> = rehearse_nomad::agent_config::volume_folders(a0, a1); }
fn causes_with_causes(a0: &dyn std::error::Error) { let _: String = rehearse_nomad::causes::with_causes(a0); }
fn client_AllocFile(it: &rehearse_nomad::client::AllocFile) {
    match it {
        rehearse_nomad::client::AllocFile { name: a0, is_dir: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
    }
}
fn client_AllocFile_Traits() where rehearse_nomad::client::AllocFile: Clone + Default + Eq + PartialEq + Send + Sync + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_Answer(it: &rehearse_nomad::client::Answer) {
    match it {
        rehearse_nomad::client::Answer { call: a0, status: a1, headers: a2, body: a3 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &u16 = a1;
            let _: &std::collections::BTreeMap<String, String> = a2;
            let _: &Vec<u8> = a3; }
    }
}
fn client_Answer_header(a0: &rehearse_nomad::client::Answer, a1: &str) { let _: Option<&str> = rehearse_nomad::client::Answer::header(a0, a1); }
fn client_Answer_text(a0: &rehearse_nomad::client::Answer) { let _: String = rehearse_nomad::client::Answer::text(a0); }
fn client_Answer_Traits() where rehearse_nomad::client::Answer: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_Api(it: &rehearse_nomad::client::Api) {
    match it {
        rehearse_nomad::client::Api { .. } => { }
    }
}
fn client_Api_new(a0: rehearse_nomad::client::ApiConfig) { let _: Result<rehearse_nomad::client::Api, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::new(a0); }
fn client_Api_at(a0: rehearse_nomad::client::ApiConfig, a1: rehearse_nomad::client::Place) { let _: Result<rehearse_nomad::client::Api, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::at(a0, a1); }
fn client_Api_showing(a0: &rehearse_nomad::client::Api, a1: Option<(&str, &str)>) { let _: Result<rehearse_nomad::client::Api, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::showing(a0, a1); }
fn client_Api_believe(a0: &rehearse_nomad::client::Api, a1: &str, a2: (&str, &str)) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::believe(a0, a1, a2); }
async fn client_Api_certificate_served(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<u8>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::certificate_served(a0).await; }
fn client_Api_with_token(a0: &rehearse_nomad::client::Api, a1: rehearse_nomad::client::Token) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::with_token(a0, a1); }
fn client_Api_with_program(a0: &rehearse_nomad::client::Api, a1: &str) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::with_program(a0, a1); }
fn client_Api_program(a0: &rehearse_nomad::client::Api) { let _: &str = rehearse_nomad::client::Api::program(a0); }
fn client_Api_without_token(a0: &rehearse_nomad::client::Api) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::without_token(a0); }
fn client_Api_stale(a0: &rehearse_nomad::client::Api) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::stale(a0); }
fn client_Api_timeout(a0: &rehearse_nomad::client::Api, a1: std::time::Duration) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::timeout(a0, a1); }
fn client_Api_in_region(a0: &rehearse_nomad::client::Api, a1: &str) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::in_region(a0, a1); }
fn client_Api_in_namespace(a0: &rehearse_nomad::client::Api, a1: &str) { let _: rehearse_nomad::client::Api = rehearse_nomad::client::Api::in_namespace(a0, a1); }
fn client_Api_addr(a0: &rehearse_nomad::client::Api) { let _: &str = rehearse_nomad::client::Api::addr(a0); }
fn client_Api_place(a0: &rehearse_nomad::client::Api) { let _: Option<std::net::SocketAddr> = rehearse_nomad::client::Api::place(a0); }
fn client_Api_token(a0: &rehearse_nomad::client::Api) { let _: Option<&rehearse_nomad::client::Token> = rehearse_nomad::client::Api::token(a0); }
async fn client_Api_get<T: serde::de::DeserializeOwned>(a0: &rehearse_nomad::client::Api, a1: &str, a2: &rehearse_nomad::client::Query) { let _: Result<rehearse_nomad::client::Reply<T>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::get::<T>(a0, a1, a2).await; }
async fn client_Api_get_value(a0: &rehearse_nomad::client::Api, a1: &str, a2: &rehearse_nomad::client::Query) { let _: Result<rehearse_nomad::client::Reply<serde_json::Value>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::get_value(a0, a1, a2).await; }
async fn client_Api_put<T: serde::de::DeserializeOwned>(a0: &rehearse_nomad::client::Api, a1: &str, a2: &rehearse_nomad::client::Query, a3: &serde_json::Value) { let _: Result<rehearse_nomad::client::Reply<T>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::put::<T>(a0, a1, a2, a3).await; }
async fn client_Api_post_value(a0: &rehearse_nomad::client::Api, a1: &str, a2: &serde_json::Value) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::post_value(a0, a1, a2).await; }
async fn client_Api_delete<T: serde::de::DeserializeOwned>(a0: &rehearse_nomad::client::Api, a1: &str, a2: &rehearse_nomad::client::Query) { let _: Result<rehearse_nomad::client::Reply<T>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::delete::<T>(a0, a1, a2).await; }
async fn client_Api_exchange(a0: &rehearse_nomad::client::Api, a1: &rehearse_nomad::client::Exchange) { let _: Result<rehearse_nomad::client::Answer, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::exchange(a0, a1).await; }
async fn client_Api_exchange_until(a0: &rehearse_nomad::client::Api, a1: &rehearse_nomad::client::Exchange, a2: impl Fn(&[u8]) -> bool + Send) { let _: Result<rehearse_nomad::client::Answer, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::exchange_until(a0, a1, a2).await; }
async fn client_Api_leader(a0: &rehearse_nomad::client::Api) { let _: Result<Option<String>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::leader(a0).await; }
async fn client_Api_peers(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<String>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::peers(a0).await; }
async fn client_Api_members(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::Members, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::members(a0).await; }
async fn client_Api_agent_self(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::AgentSelf, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::agent_self(a0).await; }
async fn client_Api_agent_self_whole(a0: &rehearse_nomad::client::Api) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::agent_self_whole(a0).await; }
async fn client_Api_raft_configuration(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::RaftConfiguration, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::raft_configuration(a0).await; }
async fn client_Api_autopilot_health(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::AutopilotHealth, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::autopilot_health(a0).await; }
async fn client_Api_acl_bootstrap(a0: &rehearse_nomad::client::Api, a1: Option<&str>) { let _: Result<rehearse_nomad::client::types::AclToken, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::acl_bootstrap(a0, a1).await; }
async fn client_Api_token_self(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::AclToken, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::token_self(a0).await; }
async fn client_Api_nodes(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<rehearse_nomad::client::types::NodeStub>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::nodes(a0).await; }
async fn client_Api_node(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::Node, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::node(a0, a1).await; }
async fn client_Api_parse_job(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::parse_job(a0, a1).await; }
async fn client_Api_register(a0: &rehearse_nomad::client::Api, a1: &serde_json::Value) { let _: Result<rehearse_nomad::client::types::JobRegistered, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::register(a0, a1).await; }
async fn client_Api_plan(a0: &rehearse_nomad::client::Api, a1: &serde_json::Value) { let _: Result<rehearse_nomad::client::types::JobPlan, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::plan(a0, a1).await; }
async fn client_Api_job(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::Job, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job(a0, a1).await; }
async fn client_Api_job_whole(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<serde_json::Value, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_whole(a0, a1).await; }
async fn client_Api_job_versions(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<rehearse_nomad::client::types::Job>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_versions(a0, a1).await; }
async fn client_Api_job_allocations(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<rehearse_nomad::client::types::AllocStub>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_allocations(a0, a1).await; }
async fn client_Api_job_allocations_since(a0: &rehearse_nomad::client::Api, a1: &str, a2: u64, a3: std::time::Duration) { let _: Result<rehearse_nomad::client::Reply<Vec<rehearse_nomad::client::types::AllocStub>>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_allocations_since(a0, a1, a2, a3).await; }
async fn client_Api_jobs_with_prefix(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<String>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::jobs_with_prefix(a0, a1).await; }
async fn client_Api_job_evaluations(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<rehearse_nomad::client::types::Evaluation>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_evaluations(a0, a1).await; }
async fn client_Api_deployments(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<rehearse_nomad::client::types::Deployment>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::deployments(a0).await; }
async fn client_Api_job_deployments(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<rehearse_nomad::client::types::Deployment>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::job_deployments(a0, a1).await; }
async fn client_Api_latest_deployment(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Option<rehearse_nomad::client::types::Deployment>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::latest_deployment(a0, a1).await; }
async fn client_Api_evaluation(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::Evaluation, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::evaluation(a0, a1).await; }
async fn client_Api_deployment(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::Deployment, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::deployment(a0, a1).await; }
async fn client_Api_promote_deployment(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::DeploymentUpdate, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::promote_deployment(a0, a1).await; }
async fn client_Api_fail_deployment(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::DeploymentUpdate, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::fail_deployment(a0, a1).await; }
async fn client_Api_stop_job(a0: &rehearse_nomad::client::Api, a1: &str, a2: bool) { let _: Result<rehearse_nomad::client::types::JobRegistered, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::stop_job(a0, a1, a2).await; }
async fn client_Api_scale(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str, a3: u32) { let _: Result<rehearse_nomad::client::types::JobRegistered, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::scale(a0, a1, a2, a3).await; }
async fn client_Api_revert_job(a0: &rehearse_nomad::client::Api, a1: &str, a2: u64) { let _: Result<rehearse_nomad::client::types::JobRegistered, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::revert_job(a0, a1, a2).await; }
async fn client_Api_dispatch_job(a0: &rehearse_nomad::client::Api, a1: &str, a2: &std::collections::BTreeMap<String, String>, a3: Option<&str>, a4: &str) { let _: Result<String, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::dispatch_job(a0, a1, a2, a3, a4).await; }
async fn client_Api_evaluate_job(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::JobRegistered, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::evaluate_job(a0, a1).await; }
async fn client_Api_allocation(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<rehearse_nomad::client::types::Allocation, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::allocation(a0, a1).await; }
async fn client_Api_set_eligibility(a0: &rehearse_nomad::client::Api, a1: &str, a2: bool) { let _: Result<rehearse_nomad::client::types::NodeUpdate, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::set_eligibility(a0, a1, a2).await; }
async fn client_Api_drain(a0: &rehearse_nomad::client::Api, a1: &str, a2: Option<&rehearse_nomad::client::types::DrainSpec>, a3: bool) { let _: Result<rehearse_nomad::client::types::NodeUpdate, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::drain(a0, a1, a2, a3).await; }
async fn client_Api_failing_checks(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<Vec<String>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::failing_checks(a0, a1).await; }
async fn client_Api_transfer_leadership(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::transfer_leadership(a0, a1).await; }
async fn client_Api_snapshot(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<u8>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::snapshot(a0).await; }
async fn client_Api_rotate_root_key(a0: &rehearse_nomad::client::Api) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::rotate_root_key(a0).await; }
async fn client_Api_restore(a0: &rehearse_nomad::client::Api, a1: &[u8]) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::restore(a0, a1).await; }
async fn client_Api_gossip_keys(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_nomad::client::types::GossipKeys, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::gossip_keys(a0).await; }
async fn client_Api_change_gossip_keys(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str) { let _: Result<rehearse_nomad::client::types::GossipKeys, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::change_gossip_keys(a0, a1, a2).await; }
async fn client_Api_make_management_token(a0: &rehearse_nomad::client::Api, a1: &str, a2: bool) { let _: Result<rehearse_nomad::client::types::AclToken, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::make_management_token(a0, a1, a2).await; }
async fn client_Api_delete_token(a0: &rehearse_nomad::client::Api, a1: &str) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::delete_token(a0, a1).await; }
async fn client_Api_signal_allocation(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::signal_allocation(a0, a1, a2).await; }
async fn client_Api_all_allocations(a0: &rehearse_nomad::client::Api) { let _: Result<Vec<rehearse_nomad::client::types::AllocStub>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::all_allocations(a0).await; }
async fn client_Api_allocation_files(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str) { let _: Result<Vec<rehearse_nomad::client::AllocFile>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::allocation_files(a0, a1, a2).await; }
async fn client_Api_allocation_file(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str) { let _: Result<Vec<u8>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::allocation_file(a0, a1, a2).await; }
async fn client_Api_task_output(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str, a3: rehearse_nomad::client::Stream) { let _: Result<Vec<u8>, rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::task_output(a0, a1, a2, a3).await; }
async fn client_Api_follow_task_output(a0: &rehearse_nomad::client::Api, a1: &str, a2: &str, a3: rehearse_nomad::client::Stream, a4: usize, a5: impl Fn(&[u8]) -> bool + Send) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_nomad::client::Api::follow_task_output(a0, a1, a2, a3, a4, a5).await; }
fn client_Api_Traits() where rehearse_nomad::client::Api: Clone + Send + Sync + std::fmt::Debug {}
fn client_ApiConfig(it: &rehearse_nomad::client::ApiConfig) {
    match it {
        rehearse_nomad::client::ApiConfig { addr: a0, ca_pem: a1, cert_pem: a2, key_pem: a3, token: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &Option<rehearse_nomad::client::Token> = a4; }
    }
}
fn client_ApiConfig_Traits() where rehearse_nomad::client::ApiConfig: Clone + Send + Sync + std::fmt::Debug {}
fn client_ApiError(it: &rehearse_nomad::client::ApiError) {
    match it {
        rehearse_nomad::client::ApiError::NoServer {  } => { }
        rehearse_nomad::client::ApiError::BadAddress { addr: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::client::ApiError::BadPem { what: a0, addr: a1, reason: a2 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &String = a2; }
        rehearse_nomad::client::ApiError::Client { 0: a0 } => {
            let _: &Box<dyn std::error::Error + Send + Sync> = a0; }
        rehearse_nomad::client::ApiError::Unreachable { call: a0, reason: a1 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &String = a1; }
        rehearse_nomad::client::ApiError::Broken { call: a0, reason: a1 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &String = a1; }
        rehearse_nomad::client::ApiError::TimedOut { call: a0, after: a1 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &std::time::Duration = a1; }
        rehearse_nomad::client::ApiError::Status { call: a0, status: a1, body: a2 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &u16 = a1;
            let _: &String = a2; }
        rehearse_nomad::client::ApiError::Decode { call: a0, reason: a1, body: a2 } => {
            let _: &rehearse_nomad::client::Call = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn client_ApiError_is_tls_refusal(a0: &rehearse_nomad::client::ApiError) { let _: bool = rehearse_nomad::client::ApiError::is_tls_refusal(a0); }
fn client_ApiError_certificate_problem(a0: &rehearse_nomad::client::ApiError) { let _: Option<&str> = rehearse_nomad::client::ApiError::certificate_problem(a0); }
fn client_ApiError_is_retryable(a0: &rehearse_nomad::client::ApiError) { let _: bool = rehearse_nomad::client::ApiError::is_retryable(a0); }
fn client_ApiError_surely_not_applied(a0: &rehearse_nomad::client::ApiError) { let _: bool = rehearse_nomad::client::ApiError::surely_not_applied(a0); }
fn client_ApiError_status(a0: &rehearse_nomad::client::ApiError) { let _: Option<u16> = rehearse_nomad::client::ApiError::status(a0); }
fn client_ApiError_is_unknown_token(a0: &rehearse_nomad::client::ApiError) { let _: bool = rehearse_nomad::client::ApiError::is_unknown_token(a0); }
fn client_ApiError_is_of_this_server(a0: &rehearse_nomad::client::ApiError) { let _: bool = rehearse_nomad::client::ApiError::is_of_this_server(a0); }
fn client_ApiError_body(a0: &rehearse_nomad::client::ApiError) { let _: Option<&str> = rehearse_nomad::client::ApiError::body(a0); }
fn client_ApiError_Traits() where rehearse_nomad::client::ApiError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn client_Call(it: &rehearse_nomad::client::Call) {
    match it {
        rehearse_nomad::client::Call { method: a0, path: a1, addr: a2 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn client_Call_Traits() where rehearse_nomad::client::Call: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn client_Exchange(it: &rehearse_nomad::client::Exchange) {
    match it {
        rehearse_nomad::client::Exchange { method: a0, path: a1, headers: a2, body: a3 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &Vec<(String, String)> = a2;
            let _: &Option<Vec<u8>> = a3; }
    }
}
fn client_Exchange_new(a0: &'static str, a1: &str) { let _: rehearse_nomad::client::Exchange = rehearse_nomad::client::Exchange::new(a0, a1); }
fn client_Exchange_at_root(a0: &'static str, a1: &str) { let _: rehearse_nomad::client::Exchange = rehearse_nomad::client::Exchange::at_root(a0, a1); }
fn client_Exchange_json(a0: rehearse_nomad::client::Exchange, a1: &serde_json::Value) { let _: rehearse_nomad::client::Exchange = rehearse_nomad::client::Exchange::json(a0, a1); }
fn client_Exchange_raw(a0: rehearse_nomad::client::Exchange, a1: impl Into<Vec<u8>>) { let _: rehearse_nomad::client::Exchange = rehearse_nomad::client::Exchange::raw(a0, a1); }
fn client_Exchange_header(a0: rehearse_nomad::client::Exchange, a1: &str, a2: &str) { let _: rehearse_nomad::client::Exchange = rehearse_nomad::client::Exchange::header(a0, a1, a2); }
fn client_Exchange_Traits() where rehearse_nomad::client::Exchange: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_Place(it: &rehearse_nomad::client::Place) {
    match it {
        rehearse_nomad::client::Place { .. } => { }
    }
}
fn client_Place_new(a0: std::net::SocketAddr) { let _: rehearse_nomad::client::Place = rehearse_nomad::client::Place::new(a0); }
fn client_Place_address(a0: &rehearse_nomad::client::Place) { let _: std::net::SocketAddr = rehearse_nomad::client::Place::address(a0); }
fn client_Place_move_to(a0: &rehearse_nomad::client::Place, a1: std::net::SocketAddr) { let _: () = rehearse_nomad::client::Place::move_to(a0, a1); }
fn client_Place_Traits() where rehearse_nomad::client::Place: Clone + Send + Sync + std::fmt::Debug {}
fn client_Query(it: &rehearse_nomad::client::Query) {
    match it {
        rehearse_nomad::client::Query { .. } => { }
    }
}
fn client_Query_stale(a0: rehearse_nomad::client::Query) { let _: rehearse_nomad::client::Query = rehearse_nomad::client::Query::stale(a0); }
fn client_Query_blocking(a0: rehearse_nomad::client::Query, a1: u64, a2: std::time::Duration) { let _: rehearse_nomad::client::Query = rehearse_nomad::client::Query::blocking(a0, a1, a2); }
fn client_Query_timeout(a0: rehearse_nomad::client::Query, a1: std::time::Duration) { let _: rehearse_nomad::client::Query = rehearse_nomad::client::Query::timeout(a0, a1); }
fn client_Query_param(a0: rehearse_nomad::client::Query, a1: impl Into<String>, a2: impl Into<String>) { let _: rehearse_nomad::client::Query = rehearse_nomad::client::Query::param(a0, a1, a2); }
fn client_Query_Traits() where rehearse_nomad::client::Query: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_Reply<T>(it: &rehearse_nomad::client::Reply<T>) {
    match it {
        rehearse_nomad::client::Reply { value: a0, index: a1, known_leader: a2, last_contact: a3, status: a4 } => {
            let _: &T = a0;
            let _: &Option<u64> = a1;
            let _: &Option<bool> = a2;
            let _: &Option<std::time::Duration> = a3;
            let _: &u16 = a4; }
    }
}
fn client_SERVER_HOLD() { let _: &std::time::Duration = &rehearse_nomad::client::SERVER_HOLD; }
fn client_Stream(it: &rehearse_nomad::client::Stream) {
    match it {
        rehearse_nomad::client::Stream::Stdout {  } => { }
        rehearse_nomad::client::Stream::Stderr {  } => { }
    }
}
fn client_Stream_Traits() where rehearse_nomad::client::Stream: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_Token(it: &rehearse_nomad::client::Token) {
    match it {
        rehearse_nomad::client::Token { .. } => { }
    }
}
fn client_Token_new(a0: impl Into<String>) { let _: rehearse_nomad::client::Token = rehearse_nomad::client::Token::new(a0); }
fn client_Token_secret(a0: &rehearse_nomad::client::Token) { let _: &str = rehearse_nomad::client::Token::secret(a0); }
fn client_Token_Traits() where rehearse_nomad::client::Token: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_cause_lines<'a>(a0: impl Iterator<Item = &'a rehearse_nomad::client::types::AllocStub>) { let _: Vec<String> = rehearse_nomad::client::cause::lines(a0); }
fn client_cause_of(a0: &rehearse_nomad::client::types::AllocStub) { let _: Option<String> = rehearse_nomad::client::cause::of(a0); }
fn client_segment(a0: &str) { let _: String = rehearse_nomad::client::segment(a0); }
fn client_types_AclToken(it: &rehearse_nomad::client::types::AclToken) {
    match it {
        rehearse_nomad::client::types::AclToken { accessor_id: a0, secret_id: a1, name: a2, token_type: a3, policies: a4, global: a5, create_index: a6, modify_index: a7 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::client::Token = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &Vec<String> = a4;
            let _: &bool = a5;
            let _: &u64 = a6;
            let _: &u64 = a7; }
    }
}
fn client_types_AclToken_Traits() where rehearse_nomad::client::types::AclToken: Clone + Default + PartialEq + Send + Sync + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AgentSelf(it: &rehearse_nomad::client::types::AgentSelf) {
    match it {
        rehearse_nomad::client::types::AgentSelf { config: a0, member: a1, stats: a2 } => {
            let _: &rehearse_nomad::client::types::AgentSelfConfig = a0;
            let _: &rehearse_nomad::client::types::Member = a1;
            let _: &std::collections::BTreeMap<String, std::collections::BTreeMap<String, String>> = a2; }
    }
}
fn client_types_AgentSelf_stat(a0: &rehearse_nomad::client::types::AgentSelf, a1: &str, a2: &str) { let _: Option<&str> = rehearse_nomad::client::types::AgentSelf::stat(a0, a1, a2); }
fn client_types_AgentSelf_Traits() where rehearse_nomad::client::types::AgentSelf: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AgentSelfConfig(it: &rehearse_nomad::client::types::AgentSelfConfig) {
    match it {
        rehearse_nomad::client::types::AgentSelfConfig { node_name: a0, region: a1, datacenter: a2, version: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &rehearse_nomad::client::types::VersionInfo = a3; }
    }
}
fn client_types_AgentSelfConfig_Traits() where rehearse_nomad::client::types::AgentSelfConfig: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AllocDeploymentStatus(it: &rehearse_nomad::client::types::AllocDeploymentStatus) {
    match it {
        rehearse_nomad::client::types::AllocDeploymentStatus { healthy: a0, timestamp: a1, canary: a2, modify_index: a3 } => {
            let _: &Option<bool> = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &u64 = a3; }
    }
}
fn client_types_AllocDeploymentStatus_Traits() where rehearse_nomad::client::types::AllocDeploymentStatus: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AllocStub(it: &rehearse_nomad::client::types::AllocStub) {
    match it {
        rehearse_nomad::client::types::AllocStub { id: a0, eval_id: a1, name: a2, node_id: a3, node_name: a4, job_id: a5, job_version: a6, task_group: a7, desired_status: a8, desired_description: a9, client_status: a10, client_description: a11, task_states: a12, deployment_status: a13, create_index: a14, modify_index: a15, create_time: a16, modify_time: a17 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &u64 = a6;
            let _: &String = a7;
            let _: &String = a8;
            let _: &String = a9;
            let _: &String = a10;
            let _: &String = a11;
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::TaskState> = a12;
            let _: &Option<rehearse_nomad::client::types::AllocDeploymentStatus> = a13;
            let _: &u64 = a14;
            let _: &u64 = a15;
            let _: &i64 = a16;
            let _: &i64 = a17; }
    }
}
fn client_types_AllocStub_is_running(a0: &rehearse_nomad::client::types::AllocStub) { let _: bool = rehearse_nomad::client::types::AllocStub::is_running(a0); }
fn client_types_AllocStub_is_told_to_stop(a0: &rehearse_nomad::client::types::AllocStub) { let _: bool = rehearse_nomad::client::types::AllocStub::is_told_to_stop(a0); }
fn client_types_AllocStub_is_healthy(a0: &rehearse_nomad::client::types::AllocStub) { let _: bool = rehearse_nomad::client::types::AllocStub::is_healthy(a0); }
fn client_types_AllocStub_Traits() where rehearse_nomad::client::types::AllocStub: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AllocatedNetwork(it: &rehearse_nomad::client::types::AllocatedNetwork) {
    match it {
        rehearse_nomad::client::types::AllocatedNetwork { ip: a0, dynamic_ports: a1, reserved_ports: a2 } => {
            let _: &String = a0;
            let _: &Vec<rehearse_nomad::client::types::Port> = a1;
            let _: &Vec<rehearse_nomad::client::types::Port> = a2; }
    }
}
fn client_types_AllocatedNetwork_Traits() where rehearse_nomad::client::types::AllocatedNetwork: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AllocatedResources(it: &rehearse_nomad::client::types::AllocatedResources) {
    match it {
        rehearse_nomad::client::types::AllocatedResources { shared: a0 } => {
            let _: &rehearse_nomad::client::types::SharedResources = a0; }
    }
}
fn client_types_AllocatedResources_Traits() where rehearse_nomad::client::types::AllocatedResources: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Allocation(it: &rehearse_nomad::client::types::Allocation) {
    match it {
        rehearse_nomad::client::types::Allocation { id: a0, name: a1, node_id: a2, node_name: a3, job_id: a4, task_group: a5, desired_status: a6, desired_description: a7, client_status: a8, client_description: a9, task_states: a10, deployment_status: a11, deployment_id: a12, previous_allocation: a13, allocated_resources: a14, create_index: a15, modify_index: a16, create_time: a17, modify_time: a18 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &String = a7;
            let _: &String = a8;
            let _: &String = a9;
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::TaskState> = a10;
            let _: &Option<rehearse_nomad::client::types::AllocDeploymentStatus> = a11;
            let _: &String = a12;
            let _: &String = a13;
            let _: &rehearse_nomad::client::types::AllocatedResources = a14;
            let _: &u64 = a15;
            let _: &u64 = a16;
            let _: &i64 = a17;
            let _: &i64 = a18; }
    }
}
fn client_types_Allocation_endpoint(a0: &rehearse_nomad::client::types::Allocation, a1: &str) { let _: Option<(std::net::Ipv4Addr, u16)> = rehearse_nomad::client::types::Allocation::endpoint(a0, a1); }
fn client_types_Allocation_Traits() where rehearse_nomad::client::types::Allocation: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_AutopilotHealth(it: &rehearse_nomad::client::types::AutopilotHealth) {
    match it {
        rehearse_nomad::client::types::AutopilotHealth { healthy: a0, failure_tolerance: a1, leader: a2, servers: a3 } => {
            let _: &bool = a0;
            let _: &i64 = a1;
            let _: &String = a2;
            let _: &Vec<rehearse_nomad::client::types::ServerHealth> = a3; }
    }
}
fn client_types_AutopilotHealth_Traits() where rehearse_nomad::client::types::AutopilotHealth: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Deployment(it: &rehearse_nomad::client::types::Deployment) {
    match it {
        rehearse_nomad::client::types::Deployment { id: a0, job_id: a1, job_version: a2, job_modify_index: a3, task_groups: a4, status: a5, status_description: a6, create_index: a7, modify_index: a8 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &u64 = a3;
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::DeploymentState> = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &u64 = a7;
            let _: &u64 = a8; }
    }
}
fn client_types_Deployment_Traits() where rehearse_nomad::client::types::Deployment: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_DeploymentState(it: &rehearse_nomad::client::types::DeploymentState) {
    match it {
        rehearse_nomad::client::types::DeploymentState { promoted: a0, placed_canaries: a1, desired_canaries: a2, desired_total: a3, placed_allocs: a4, healthy_allocs: a5, unhealthy_allocs: a6 } => {
            let _: &bool = a0;
            let _: &Vec<String> = a1;
            let _: &u32 = a2;
            let _: &u32 = a3;
            let _: &u32 = a4;
            let _: &u32 = a5;
            let _: &u32 = a6; }
    }
}
fn client_types_DeploymentState_Traits() where rehearse_nomad::client::types::DeploymentState: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_DeploymentUpdate(it: &rehearse_nomad::client::types::DeploymentUpdate) {
    match it {
        rehearse_nomad::client::types::DeploymentUpdate { eval_id: a0, deployment_modify_index: a1, reverted_job_version: a2, index: a3 } => {
            let _: &String = a0;
            let _: &u64 = a1;
            let _: &Option<u64> = a2;
            let _: &u64 = a3; }
    }
}
fn client_types_DeploymentUpdate_Traits() where rehearse_nomad::client::types::DeploymentUpdate: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_DesiredUpdates(it: &rehearse_nomad::client::types::DesiredUpdates) {
    match it {
        rehearse_nomad::client::types::DesiredUpdates { ignore: a0, place: a1, migrate: a2, stop: a3, in_place_update: a4, destructive_update: a5, canary: a6 } => {
            let _: &u64 = a0;
            let _: &u64 = a1;
            let _: &u64 = a2;
            let _: &u64 = a3;
            let _: &u64 = a4;
            let _: &u64 = a5;
            let _: &u64 = a6; }
    }
}
fn client_types_DesiredUpdates_Traits() where rehearse_nomad::client::types::DesiredUpdates: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_DrainSpec(it: &rehearse_nomad::client::types::DrainSpec) {
    match it {
        rehearse_nomad::client::types::DrainSpec { deadline: a0, ignore_system_jobs: a1 } => {
            let _: &i64 = a0;
            let _: &bool = a1; }
    }
}
fn client_types_DrainSpec_Traits() where rehearse_nomad::client::types::DrainSpec: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_DriverInfo(it: &rehearse_nomad::client::types::DriverInfo) {
    match it {
        rehearse_nomad::client::types::DriverInfo { detected: a0, healthy: a1, health_description: a2, attributes: a3 } => {
            let _: &bool = a0;
            let _: &bool = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn client_types_DriverInfo_Traits() where rehearse_nomad::client::types::DriverInfo: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Evaluation(it: &rehearse_nomad::client::types::Evaluation) {
    match it {
        rehearse_nomad::client::types::Evaluation { id: a0, eval_type: a1, triggered_by: a2, job_id: a3, deployment_id: a4, status: a5, status_description: a6, blocked_eval: a7, failed_tg_allocs: a8, queued_allocations: a9, create_index: a10, modify_index: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &String = a7;
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a8;
            let _: &std::collections::BTreeMap<String, i64> = a9;
            let _: &u64 = a10;
            let _: &u64 = a11; }
    }
}
fn client_types_Evaluation_Traits() where rehearse_nomad::client::types::Evaluation: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_GossipKeys(it: &rehearse_nomad::client::types::GossipKeys) {
    match it {
        rehearse_nomad::client::types::GossipKeys { messages: a0, keys: a1, num_nodes: a2 } => {
            let _: &std::collections::BTreeMap<String, String> = a0;
            let _: &std::collections::BTreeMap<String, u64> = a1;
            let _: &u64 = a2; }
    }
}
fn client_types_GossipKeys_Traits() where rehearse_nomad::client::types::GossipKeys: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Job(it: &rehearse_nomad::client::types::Job) {
    match it {
        rehearse_nomad::client::types::Job { id: a0, name: a1, job_type: a2, priority: a3, datacenters: a4, status: a5, stop: a6, stable: a7, version: a8, meta: a9, update: a10, task_groups: a11, submit_time: a12, create_index: a13, modify_index: a14, job_modify_index: a15 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &i64 = a3;
            let _: &Vec<String> = a4;
            let _: &String = a5;
            let _: &bool = a6;
            let _: &bool = a7;
            let _: &u64 = a8;
            let _: &std::collections::BTreeMap<String, String> = a9;
            let _: &Option<rehearse_nomad::client::types::UpdateStrategy> = a10;
            let _: &Vec<rehearse_nomad::client::types::TaskGroup> = a11;
            let _: &i64 = a12;
            let _: &u64 = a13;
            let _: &u64 = a14;
            let _: &u64 = a15; }
    }
}
fn client_types_Job_Traits() where rehearse_nomad::client::types::Job: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_JobPlan(it: &rehearse_nomad::client::types::JobPlan) {
    match it {
        rehearse_nomad::client::types::JobPlan { annotations: a0, failed_tg_allocs: a1, job_modify_index: a2, diff: a3, warnings: a4 } => {
            let _: &rehearse_nomad::client::types::PlanAnnotations = a0;
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a1;
            let _: &u64 = a2;
            let _: &serde_json::Value = a3;
            let _: &String = a4; }
    }
}
fn client_types_JobPlan_Traits() where rehearse_nomad::client::types::JobPlan: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_JobRegistered(it: &rehearse_nomad::client::types::JobRegistered) {
    match it {
        rehearse_nomad::client::types::JobRegistered { eval_id: a0, eval_create_index: a1, job_modify_index: a2, warnings: a3, index: a4 } => {
            let _: &String = a0;
            let _: &u64 = a1;
            let _: &u64 = a2;
            let _: &String = a3;
            let _: &u64 = a4; }
    }
}
fn client_types_JobRegistered_Traits() where rehearse_nomad::client::types::JobRegistered: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_JobVersions(it: &rehearse_nomad::client::types::JobVersions) {
    match it {
        rehearse_nomad::client::types::JobVersions { versions: a0 } => {
            let _: &Vec<rehearse_nomad::client::types::Job> = a0; }
    }
}
fn client_types_JobVersions_Traits() where rehearse_nomad::client::types::JobVersions: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Member(it: &rehearse_nomad::client::types::Member) {
    match it {
        rehearse_nomad::client::types::Member { name: a0, addr: a1, port: a2, tags: a3, status: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u16 = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &String = a4; }
    }
}
fn client_types_Member_Traits() where rehearse_nomad::client::types::Member: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Members(it: &rehearse_nomad::client::types::Members) {
    match it {
        rehearse_nomad::client::types::Members { server_name: a0, server_region: a1, server_dc: a2, members: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<rehearse_nomad::client::types::Member> = a3; }
    }
}
fn client_types_Members_own(a0: &rehearse_nomad::client::types::Members) { let _: &dyn Iterator<Item = &rehearse_nomad::client::types::Member> = &rehearse_nomad::client::types::Members::own(a0); }
fn client_types_Members_Traits() where rehearse_nomad::client::types::Members: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Node(it: &rehearse_nomad::client::types::Node) {
    match it {
        rehearse_nomad::client::types::Node { id: a0, name: a1, datacenter: a2, node_class: a3, node_pool: a4, http_addr: a5, tls_enabled: a6, attributes: a7, meta: a8, drain: a9, drain_strategy: a10, last_drain: a11, scheduling_eligibility: a12, status: a13, status_description: a14, status_updated_at: a15, drivers: a16, events: a17, create_index: a18, modify_index: a19 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &bool = a6;
            let _: &std::collections::BTreeMap<String, String> = a7;
            let _: &std::collections::BTreeMap<String, String> = a8;
            let _: &bool = a9;
            let _: &Option<serde_json::Value> = a10;
            let _: &Option<serde_json::Value> = a11;
            let _: &String = a12;
            let _: &String = a13;
            let _: &String = a14;
            let _: &i64 = a15;
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::DriverInfo> = a16;
            let _: &Vec<rehearse_nomad::client::types::NodeEvent> = a17;
            let _: &u64 = a18;
            let _: &u64 = a19; }
    }
}
fn client_types_Node_Traits() where rehearse_nomad::client::types::Node: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_NodeEvent(it: &rehearse_nomad::client::types::NodeEvent) {
    match it {
        rehearse_nomad::client::types::NodeEvent { message: a0, subsystem: a1, timestamp: a2, details: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn client_types_NodeEvent_Traits() where rehearse_nomad::client::types::NodeEvent: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_NodeStub(it: &rehearse_nomad::client::types::NodeStub) {
    match it {
        rehearse_nomad::client::types::NodeStub { id: a0, name: a1, address: a2, datacenter: a3, node_class: a4, node_pool: a5, version: a6, drain: a7, scheduling_eligibility: a8, status: a9, status_description: a10, drivers: a11, create_index: a12, modify_index: a13 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &bool = a7;
            let _: &String = a8;
            let _: &String = a9;
            let _: &String = a10;
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::DriverInfo> = a11;
            let _: &u64 = a12;
            let _: &u64 = a13; }
    }
}
fn client_types_NodeStub_Traits() where rehearse_nomad::client::types::NodeStub: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_NodeUpdate(it: &rehearse_nomad::client::types::NodeUpdate) {
    match it {
        rehearse_nomad::client::types::NodeUpdate { node_modify_index: a0, eval_ids: a1, eval_create_index: a2, index: a3 } => {
            let _: &u64 = a0;
            let _: &Vec<String> = a1;
            let _: &u64 = a2;
            let _: &u64 = a3; }
    }
}
fn client_types_NodeUpdate_Traits() where rehearse_nomad::client::types::NodeUpdate: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_PlanAnnotations(it: &rehearse_nomad::client::types::PlanAnnotations) {
    match it {
        rehearse_nomad::client::types::PlanAnnotations { desired_tg_updates: a0 } => {
            let _: &std::collections::BTreeMap<String, rehearse_nomad::client::types::DesiredUpdates> = a0; }
    }
}
fn client_types_PlanAnnotations_Traits() where rehearse_nomad::client::types::PlanAnnotations: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_Port(it: &rehearse_nomad::client::types::Port) {
    match it {
        rehearse_nomad::client::types::Port { label: a0, value: a1 } => {
            let _: &String = a0;
            let _: &u16 = a1; }
    }
}
fn client_types_Port_Traits() where rehearse_nomad::client::types::Port: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_PortMapping(it: &rehearse_nomad::client::types::PortMapping) {
    match it {
        rehearse_nomad::client::types::PortMapping { label: a0, value: a1, host_ip: a2 } => {
            let _: &String = a0;
            let _: &u16 = a1;
            let _: &String = a2; }
    }
}
fn client_types_PortMapping_Traits() where rehearse_nomad::client::types::PortMapping: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_RaftConfiguration(it: &rehearse_nomad::client::types::RaftConfiguration) {
    match it {
        rehearse_nomad::client::types::RaftConfiguration { servers: a0, index: a1 } => {
            let _: &Vec<rehearse_nomad::client::types::RaftServer> = a0;
            let _: &u64 = a1; }
    }
}
fn client_types_RaftConfiguration_Traits() where rehearse_nomad::client::types::RaftConfiguration: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_RaftServer(it: &rehearse_nomad::client::types::RaftServer) {
    match it {
        rehearse_nomad::client::types::RaftServer { id: a0, node: a1, address: a2, leader: a3, voter: a4, raft_protocol: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &bool = a3;
            let _: &bool = a4;
            let _: &String = a5; }
    }
}
fn client_types_RaftServer_Traits() where rehearse_nomad::client::types::RaftServer: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_ServerHealth(it: &rehearse_nomad::client::types::ServerHealth) {
    match it {
        rehearse_nomad::client::types::ServerHealth { id: a0, name: a1, address: a2, serf_status: a3, version: a4, leader: a5, last_contact: a6, last_term: a7, last_index: a8, healthy: a9, voter: a10, stable_since: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &bool = a5;
            let _: &String = a6;
            let _: &u64 = a7;
            let _: &u64 = a8;
            let _: &bool = a9;
            let _: &bool = a10;
            let _: &String = a11; }
    }
}
fn client_types_ServerHealth_Traits() where rehearse_nomad::client::types::ServerHealth: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_SharedResources(it: &rehearse_nomad::client::types::SharedResources) {
    match it {
        rehearse_nomad::client::types::SharedResources { networks: a0, ports: a1 } => {
            let _: &Vec<rehearse_nomad::client::types::AllocatedNetwork> = a0;
            let _: &Vec<rehearse_nomad::client::types::PortMapping> = a1; }
    }
}
fn client_types_SharedResources_Traits() where rehearse_nomad::client::types::SharedResources: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_TaskEvent(it: &rehearse_nomad::client::types::TaskEvent) {
    match it {
        rehearse_nomad::client::types::TaskEvent { event_type: a0, time: a1, display_message: a2, details: a3 } => {
            let _: &String = a0;
            let _: &i64 = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn client_types_TaskEvent_Traits() where rehearse_nomad::client::types::TaskEvent: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_TaskGroup(it: &rehearse_nomad::client::types::TaskGroup) {
    match it {
        rehearse_nomad::client::types::TaskGroup { name: a0, count: a1, update: a2, meta: a3 } => {
            let _: &String = a0;
            let _: &u32 = a1;
            let _: &Option<rehearse_nomad::client::types::UpdateStrategy> = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn client_types_TaskGroup_Traits() where rehearse_nomad::client::types::TaskGroup: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_TaskState(it: &rehearse_nomad::client::types::TaskState) {
    match it {
        rehearse_nomad::client::types::TaskState { state: a0, failed: a1, restarts: a2, events: a3 } => {
            let _: &String = a0;
            let _: &bool = a1;
            let _: &u64 = a2;
            let _: &Vec<rehearse_nomad::client::types::TaskEvent> = a3; }
    }
}
fn client_types_TaskState_Traits() where rehearse_nomad::client::types::TaskState: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_UpdateStrategy(it: &rehearse_nomad::client::types::UpdateStrategy) {
    match it {
        rehearse_nomad::client::types::UpdateStrategy { max_parallel: a0, min_healthy_time: a1, healthy_deadline: a2, progress_deadline: a3, canary: a4, health_check: a5, auto_revert: a6, auto_promote: a7 } => {
            let _: &u32 = a0;
            let _: &i64 = a1;
            let _: &i64 = a2;
            let _: &i64 = a3;
            let _: &u32 = a4;
            let _: &String = a5;
            let _: &bool = a6;
            let _: &bool = a7; }
    }
}
fn client_types_UpdateStrategy_Traits() where rehearse_nomad::client::types::UpdateStrategy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_types_VersionInfo(it: &rehearse_nomad::client::types::VersionInfo) {
    match it {
        rehearse_nomad::client::types::VersionInfo { revision: a0, version: a1, version_prerelease: a2, version_metadata: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3; }
    }
}
fn client_types_VersionInfo_Traits() where rehearse_nomad::client::types::VersionInfo: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn directory_Directory(it: &rehearse_nomad::directory::Directory) {
    match it {
        rehearse_nomad::directory::Directory { .. } => { }
    }
}
fn directory_Directory_of(a0: &dyn rehearse_nomad::target::Target) { let _: rehearse_nomad::directory::Directory = rehearse_nomad::directory::Directory::of(a0); }
fn directory_Directory_without(a0: &rehearse_nomad::directory::Directory, a1: &std::collections::BTreeSet<rehearse_nomad::spec::AgentName>) { let _: rehearse_nomad::directory::Directory = rehearse_nomad::directory::Directory::without(a0, a1); }
fn directory_Directory_of_region(a0: &rehearse_nomad::directory::Directory, a1: Option<&str>) { let _: rehearse_nomad::directory::Directory = rehearse_nomad::directory::Directory::of_region(a0, a1); }
fn directory_Directory_by_region(a0: &rehearse_nomad::directory::Directory) { let _: Vec<rehearse_nomad::directory::Directory> = rehearse_nomad::directory::Directory::by_region(a0); }
fn directory_Directory_all(a0: &rehearse_nomad::directory::Directory) { let _: &[rehearse_nomad::directory::Entry] = rehearse_nomad::directory::Directory::all(a0); }
fn directory_Directory_of_role(a0: &rehearse_nomad::directory::Directory, a1: rehearse_nomad::spec::Role) { let _: &dyn Iterator<Item = &rehearse_nomad::directory::Entry> = &rehearse_nomad::directory::Directory::of_role(a0, a1); }
fn directory_Directory_servers(a0: &rehearse_nomad::directory::Directory) { let _: &dyn Iterator<Item = &rehearse_nomad::directory::Entry> = &rehearse_nomad::directory::Directory::servers(a0); }
fn directory_Directory_get(a0: &rehearse_nomad::directory::Directory, a1: &rehearse_nomad::spec::AgentName) { let _: Option<&rehearse_nomad::directory::Entry> = rehearse_nomad::directory::Directory::get(a0, a1); }
fn directory_Directory_at(a0: &rehearse_nomad::directory::Directory, a1: &str) { let _: Option<&rehearse_nomad::directory::Entry> = rehearse_nomad::directory::Directory::at(a0, a1); }
fn directory_Directory_way_to(a0: &rehearse_nomad::directory::Directory, a1: (std::net::Ipv4Addr, u16)) { let _: (std::net::Ipv4Addr, u16) = rehearse_nomad::directory::Directory::way_to(a0, a1); }
async fn directory_Directory_ask<T, F, Fut>(a0: &rehearse_nomad::directory::Directory, a1: F) where F: Fn(rehearse_nomad::client::Api) -> Fut, Fut: std::future::Future<Output = Result<T, rehearse_nomad::client::ApiError>> { let _: Result<T, rehearse_nomad::client::ApiError> = rehearse_nomad::directory::Directory::ask::<T, F, Fut>(a0, a1).await; }
async fn directory_Directory_ask_while<T, F, Fut>(a0: &rehearse_nomad::directory::Directory, a1: impl Fn(&rehearse_nomad::client::ApiError) -> bool, a2: F) where F: Fn(rehearse_nomad::client::Api) -> Fut, Fut: std::future::Future<Output = Result<T, rehearse_nomad::client::ApiError>> { let _: Result<T, rehearse_nomad::client::ApiError> = rehearse_nomad::directory::Directory::ask_while::<T, F, Fut>(a0, a1, a2).await; }
async fn directory_Directory_job_allocations(a0: &rehearse_nomad::directory::Directory, a1: &str) { let _: Result<Vec<rehearse_nomad::client::types::AllocStub>, rehearse_nomad::client::ApiError> = rehearse_nomad::directory::Directory::job_allocations(a0, a1).await; }
fn directory_Directory_Traits() where rehearse_nomad::directory::Directory: Clone + Send + Sync + std::fmt::Debug {}
fn directory_Entry(it: &rehearse_nomad::directory::Entry) {
    match it {
        rehearse_nomad::directory::Entry { info: a0, api: a1 } => {
            let _: &rehearse_nomad::target::AgentInfo = a0;
            let _: &rehearse_nomad::client::Api = a1; }
    }
}
fn directory_Entry_Traits() where rehearse_nomad::directory::Entry: Clone + Send + Sync + std::fmt::Debug {}
fn emulation_End(it: &rehearse_nomad::emulation::End) {
    match it {
        rehearse_nomad::emulation::End::Exited { 0: a0 } => {
            let _: &i64 = a0; }
        rehearse_nomad::emulation::End::StillRunning { 0: a0 } => {
            let _: &std::time::Duration = a0; }
    }
}
fn emulation_End_Traits() where rehearse_nomad::emulation::End: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn emulation_Fault(it: &rehearse_nomad::emulation::Fault) {
    match it {
        rehearse_nomad::emulation::Fault::NotRegistered {  } => { }
        rehearse_nomad::emulation::Fault::WithoutF {  } => { }
        rehearse_nomad::emulation::Fault::Netlink {  } => { }
        rehearse_nomad::emulation::Fault::Processes {  } => { }
        rehearse_nomad::emulation::Fault::Signals {  } => { }
        rehearse_nomad::emulation::Fault::Timers {  } => { }
        rehearse_nomad::emulation::Fault::OtherArch { seen: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::emulation::Fault::Crash { signal: a0 } => {
            let _: &i64 = a0; }
        rehearse_nomad::emulation::Fault::Hang { after: a0 } => {
            let _: &std::time::Duration = a0; }
        rehearse_nomad::emulation::Fault::Unproved { code: a0 } => {
            let _: &i64 = a0; }
    }
}
fn emulation_Fault_Traits() where rehearse_nomad::emulation::Fault: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn emulation_NotWorking(it: &rehearse_nomad::emulation::NotWorking) {
    match it {
        rehearse_nomad::emulation::NotWorking { arch: a0, fault: a1, last_seen: a2 } => {
            let _: &rehearse_nomad::spec::Arch = a0;
            let _: &rehearse_nomad::emulation::Fault = a1;
            let _: &Option<String> = a2; }
    }
}
fn emulation_NotWorking_Traits() where rehearse_nomad::emulation::NotWorking: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn emulation_Rates(it: &rehearse_nomad::emulation::Rates) {
    match it {
        rehearse_nomad::emulation::Rates { starts: a0, json: a1, multiplications: a2 } => {
            let _: &u32 = a0;
            let _: &u32 = a1;
            let _: &u32 = a2; }
    }
}
fn emulation_Rates_times_slower_than(a0: &rehearse_nomad::emulation::Rates, a1: &rehearse_nomad::emulation::Rates) { let _: [(&'static str, f64); 3] = rehearse_nomad::emulation::Rates::times_slower_than(a0, a1); }
fn emulation_Rates_slowness_beside(a0: &rehearse_nomad::emulation::Rates, a1: &rehearse_nomad::emulation::Rates) { let _: f64 = rehearse_nomad::emulation::Rates::slowness_beside(a0, a1); }
fn emulation_Rates_Traits() where rehearse_nomad::emulation::Rates: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn emulation_Working(it: &rehearse_nomad::emulation::Working) {
    match it {
        rehearse_nomad::emulation::Working { arch: a0, rates: a1 } => {
            let _: &rehearse_nomad::spec::Arch = a0;
            let _: &rehearse_nomad::emulation::Rates = a1; }
    }
}
fn emulation_Working_Traits() where rehearse_nomad::emulation::Working: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn emulation_fault_in_log(a0: &str) { let _: Option<rehearse_nomad::emulation::Fault> = rehearse_nomad::emulation::fault_in_log(a0); }
fn emulation_judge(a0: rehearse_nomad::spec::Arch, a1: &str, a2: rehearse_nomad::emulation::End) { let _: Result<rehearse_nomad::emulation::Working, rehearse_nomad::emulation::NotWorking> = rehearse_nomad::emulation::judge(a0, a1, a2); }
fn environment_AwsEnvironment(it: &rehearse_nomad::environment::AwsEnvironment) {
    match it {
        rehearse_nomad::environment::AwsEnvironment { access_key_id: a0, secret_access_key: a1, session_token: a2, profile: a3, region: a4, credentials_file: a5, config_file: a6, endpoint: a7, endpoints: a8, ca_bundle: a9, max_attempts: a10, metadata_disabled: a11, metadata_endpoint: a12, web_identity: a13, container: a14, ignore_endpoints: a15, command: a16 } => {
            let _: &Option<String> = a0;
            let _: &Option<String> = a1;
            let _: &Option<String> = a2;
            let _: &Option<String> = a3;
            let _: &Option<String> = a4;
            let _: &Option<std::path::PathBuf> = a5;
            let _: &Option<std::path::PathBuf> = a6;
            let _: &Option<String> = a7;
            let _: &std::collections::BTreeMap<String, String> = a8;
            let _: &Option<std::path::PathBuf> = a9;
            let _: &Option<u32> = a10;
            let _: &bool = a11;
            let _: &Option<String> = a12;
            let _: &bool = a13;
            let _: &bool = a14;
            let _: &bool = a15;
            let _: &Option<std::path::PathBuf> = a16; }
    }
}
fn environment_AwsEnvironment_Traits() where rehearse_nomad::environment::AwsEnvironment: Clone + Default + Send + Sync + std::fmt::Debug {}
fn environment_Environment(it: &rehearse_nomad::environment::Environment) {
    match it {
        rehearse_nomad::environment::Environment { home: a0, state_root: a1, cache_root: a2, runtime_dir: a3, path: a4, agent: a5, is_program: a6, docker_host: a7, docker_context: a8, docker_tls: a9, docker_config: a10, license_path: a11, github_actions: a12, aws: a13 } => {
            let _: &Option<std::path::PathBuf> = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::path::PathBuf = a2;
            let _: &Option<std::path::PathBuf> = a3;
            let _: &Option<std::ffi::OsString> = a4;
            let _: &Option<std::path::PathBuf> = a5;
            let _: &bool = a6;
            let _: &Option<String> = a7;
            let _: &Option<String> = a8;
            let _: &bool = a9;
            let _: &Option<std::path::PathBuf> = a10;
            let _: &Option<std::path::PathBuf> = a11;
            let _: &bool = a12;
            let _: &rehearse_nomad::environment::AwsEnvironment = a13; }
    }
}
fn environment_Environment_of_process() { let _: rehearse_nomad::environment::Environment = rehearse_nomad::environment::Environment::of_process(); }
fn environment_Environment_find_program(a0: &rehearse_nomad::environment::Environment, a1: &str) { let _: Option<std::path::PathBuf> = rehearse_nomad::environment::Environment::find_program(a0, a1); }
fn environment_Environment_Traits() where rehearse_nomad::environment::Environment: Clone + Default + Send + Sync + std::fmt::Debug {}
fn environment_is_executable(a0: &std::path::Path) { let _: bool = rehearse_nomad::environment::is_executable(a0); }
fn escape_Lines(it: &rehearse_nomad::escape::Lines) {
    match it {
        rehearse_nomad::escape::Lines { .. } => { }
    }
}
fn escape_Lines_write_fmt(a0: &mut rehearse_nomad::escape::Lines, a1: std::fmt::Arguments<'_>) { let _: std::fmt::Result = rehearse_nomad::escape::Lines::write_fmt(a0, a1); }
fn escape_Lines_into_text(a0: rehearse_nomad::escape::Lines) { let _: String = rehearse_nomad::escape::Lines::into_text(a0); }
fn escape_Lines_Traits() where rehearse_nomad::escape::Lines: Default + Send + Sync + std::fmt::Debug {}
fn escape_html(a0: &str) { let _: String = rehearse_nomad::escape::html(a0); }
fn escape_joined(a0: &[String]) { let _: String = rehearse_nomad::escape::joined(a0); }
fn escape_json(a0: &str) { let _: String = rehearse_nomad::escape::json(a0); }
fn escape_line(a0: &str) { let _: String = rehearse_nomad::escape::line(a0); }
fn escape_lines(a0: &str) { let _: String = rehearse_nomad::escape::lines(a0); }
fn escape_markdown(a0: &str) { let _: String = rehearse_nomad::escape::markdown(a0); }
fn escape_words(a0: &str) { let _: String = rehearse_nomad::escape::words(a0); }
fn escape_workflow(a0: &str) { let _: String = rehearse_nomad::escape::workflow(a0); }
fn escape_xml(a0: &str) { let _: String = rehearse_nomad::escape::xml(a0); }
async fn files_lock_within(a0: &std::fs::File, a1: std::time::Duration, a2: impl Fn()) { let _: std::io::Result<bool> = rehearse_nomad::files::lock_within(a0, a1, a2).await; }
fn files_replace(a0: &std::path::Path, a1: &str) { let _: std::io::Result<()> = rehearse_nomad::files::replace(a0, a1); }
fn interrupt_Interrupt(it: &rehearse_nomad::interrupt::Interrupt) {
    match it {
        rehearse_nomad::interrupt::Interrupt { .. } => { }
    }
}
fn interrupt_Interrupt_new() { let _: (rehearse_nomad::interrupt::Interrupter, rehearse_nomad::interrupt::Interrupt) = rehearse_nomad::interrupt::Interrupt::new(); }
fn interrupt_Interrupt_never() { let _: rehearse_nomad::interrupt::Interrupt = rehearse_nomad::interrupt::Interrupt::never(); }
fn interrupt_Interrupt_is_raised(a0: &rehearse_nomad::interrupt::Interrupt) { let _: bool = rehearse_nomad::interrupt::Interrupt::is_raised(a0); }
async fn interrupt_Interrupt_raised(a0: &rehearse_nomad::interrupt::Interrupt) { let _: () = rehearse_nomad::interrupt::Interrupt::raised(a0).await; }
fn interrupt_Interrupt_Traits() where rehearse_nomad::interrupt::Interrupt: Clone + Send + Sync + std::fmt::Debug {}
fn interrupt_Interrupter(it: &rehearse_nomad::interrupt::Interrupter) {
    match it {
        rehearse_nomad::interrupt::Interrupter { .. } => { }
    }
}
fn interrupt_Interrupter_interrupt(a0: &rehearse_nomad::interrupt::Interrupter) { let _: () = rehearse_nomad::interrupt::Interrupter::interrupt(a0); }
fn interrupt_Interrupter_Traits() where rehearse_nomad::interrupt::Interrupter: Send + Sync + std::fmt::Debug {}
fn journal_Journal<E>(it: &rehearse_nomad::journal::Journal<E>) {
    match it {
        rehearse_nomad::journal::Journal { .. } => { }
    }
}
fn journal_Journal_open<E: rehearse_nomad::journal::Numbered>(a0: &std::path::Path) { let _: Result<rehearse_nomad::journal::Journal<E>, rehearse_nomad::journal::JournalError> = rehearse_nomad::journal::Journal::<E>::open(a0); }
fn journal_Journal_path<E: rehearse_nomad::journal::Numbered>(a0: &rehearse_nomad::journal::Journal<E>) { let _: &std::path::Path = rehearse_nomad::journal::Journal::<E>::path(a0); }
fn journal_Journal_unhealed<E: rehearse_nomad::journal::Numbered>(a0: &rehearse_nomad::journal::Journal<E>) { let _: Vec<E> = rehearse_nomad::journal::Journal::<E>::unhealed(a0); }
fn journal_Journal_about_to<E: rehearse_nomad::journal::Numbered>(a0: &mut rehearse_nomad::journal::Journal<E>, a1: impl FnOnce(u64) -> E) { let _: Result<u64, rehearse_nomad::journal::JournalError> = rehearse_nomad::journal::Journal::<E>::about_to(a0, a1); }
fn journal_Journal_healed<E: rehearse_nomad::journal::Numbered>(a0: &mut rehearse_nomad::journal::Journal<E>, a1: u64) { let _: Result<(), rehearse_nomad::journal::JournalError> = rehearse_nomad::journal::Journal::<E>::healed(a0, a1); }
fn journal_JournalError(it: &rehearse_nomad::journal::JournalError) {
    match it {
        rehearse_nomad::journal::JournalError::Busy { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_nomad::journal::JournalError::Unreadable { path: a0, line: a1, reason: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &usize = a1;
            let _: &String = a2; }
        rehearse_nomad::journal::JournalError::Disk { action: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
    }
}
fn journal_JournalError_Traits() where rehearse_nomad::journal::JournalError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn journal_Numbered_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_nomad::journal::Numbered for Outside {
        fn number(self: &Self) -> u64 { any() }
    }
}
fn journal_look<E: rehearse_nomad::journal::Numbered>(a0: &std::path::Path) { let _: Result<Vec<E>, rehearse_nomad::journal::JournalError> = rehearse_nomad::journal::look::<E>(a0); }
fn journal_now() { let _: String = rehearse_nomad::journal::now(); }
fn measure_Measure(it: &rehearse_nomad::measure::Measure) {
    match it {
        rehearse_nomad::measure::Measure { name: a0, value: a1, at_most: a2, at_least: a3 } => {
            let _: &String = a0;
            let _: &f64 = a1;
            let _: &Option<f64> = a2;
            let _: &Option<f64> = a3; }
    }
}
fn measure_Measure_new(a0: impl Into<String>, a1: f64) { let _: rehearse_nomad::measure::Measure = rehearse_nomad::measure::Measure::new(a0, a1); }
fn measure_Measure_count(a0: impl Into<String>, a1: usize) { let _: rehearse_nomad::measure::Measure = rehearse_nomad::measure::Measure::count(a0, a1); }
fn measure_Measure_is_within(a0: &rehearse_nomad::measure::Measure) { let _: bool = rehearse_nomad::measure::Measure::is_within(a0); }
fn measure_Measure_Traits() where rehearse_nomad::measure::Measure: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn measure_longest_pause(a0: impl IntoIterator<Item = std::time::Instant>, a1: (std::time::Instant, std::time::Instant)) { let _: (std::time::Instant, std::time::Duration) = rehearse_nomad::measure::longest_pause(a0, a1); }
fn measure_quantile(a0: &[f64], a1: f64) { let _: Option<f64> = rehearse_nomad::measure::quantile(a0, a1); }
fn owner_Owner(it: &rehearse_nomad::owner::Owner) {
    match it {
        rehearse_nomad::owner::Owner { .. } => { }
    }
}
fn owner_Owner_this() { let _: rehearse_nomad::owner::Owner = rehearse_nomad::owner::Owner::this(); }
fn owner_Owner_pid(a0: &rehearse_nomad::owner::Owner) { let _: u32 = rehearse_nomad::owner::Owner::pid(a0); }
fn owner_Owner_lives(a0: &rehearse_nomad::owner::Owner) { let _: Option<bool> = rehearse_nomad::owner::Owner::lives(a0); }
fn owner_Owner_expiry_soon(a0: &rehearse_nomad::owner::Owner) { let _: u64 = rehearse_nomad::owner::Owner::expiry_soon(a0); }
fn owner_Owner_Traits() where rehearse_nomad::owner::Owner: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn owner_OwnerError(it: &rehearse_nomad::owner::OwnerError) {
    match it {
        rehearse_nomad::owner::OwnerError { .. } => { }
    }
}
fn owner_OwnerError_Traits() where rehearse_nomad::owner::OwnerError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn owner_now_secs() { let _: u64 = rehearse_nomad::owner::now_secs(); }
fn poll_Look<T>(it: &rehearse_nomad::poll::Look<T>) {
    match it {
        rehearse_nomad::poll::Look::Done { 0: a0 } => {
            let _: &T = a0; }
        rehearse_nomad::poll::Look::NotYet { 0: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::poll::Look::Silent { 0: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::poll::Look::Never { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn poll_Look_failed<T>(a0: &rehearse_nomad::client::ApiError) { let _: rehearse_nomad::poll::Look<T> = rehearse_nomad::poll::Look::<T>::failed(a0); }
fn poll_PollError(it: &rehearse_nomad::poll::PollError) {
    match it {
        rehearse_nomad::poll::PollError::TimedOut { what: a0, after: a1, last_seen: a2 } => {
            let _: &String = a0;
            let _: &std::time::Duration = a1;
            let _: &String = a2; }
        rehearse_nomad::poll::PollError::Hopeless { what: a0, after: a1, seen: a2 } => {
            let _: &String = a0;
            let _: &std::time::Duration = a1;
            let _: &String = a2; }
        rehearse_nomad::poll::PollError::Broken { what: a0, after: a1, seen: a2 } => {
            let _: &String = a0;
            let _: &std::time::Duration = a1;
            let _: &String = a2; }
    }
}
fn poll_PollError_last_seen(a0: &rehearse_nomad::poll::PollError) { let _: &str = rehearse_nomad::poll::PollError::last_seen(a0); }
fn poll_PollError_Traits() where rehearse_nomad::poll::PollError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
async fn poll_eventually<T, F, Fut>(a0: std::time::Duration, a1: std::time::Duration, a2: &str, a3: F) where F: FnMut() -> Fut, Fut: std::future::Future<Output = rehearse_nomad::poll::Look<T>> { let _: Result<T, rehearse_nomad::poll::PollError> = rehearse_nomad::poll::eventually::<T, F, Fut>(a0, a1, a2, a3).await; }
async fn poll_hold(a0: std::time::Duration) { let _: () = rehearse_nomad::poll::hold(a0).await; }
async fn poll_rest(a0: std::time::Duration) { let _: () = rehearse_nomad::poll::rest(a0).await; }
async fn poll_throughout<F, Fut>(a0: std::time::Duration, a1: std::time::Duration, a2: &str, a3: F) where F: FnMut() -> Fut, Fut: std::future::Future<Output = Result<(), String>> { let _: Result<u64, rehearse_nomad::poll::PollError> = rehearse_nomad::poll::throughout::<F, Fut>(a0, a1, a2, a3).await; }
fn slowness_Slowness(it: &rehearse_nomad::slowness::Slowness) {
    match it {
        rehearse_nomad::slowness::Slowness { .. } => { }
    }
}
fn slowness_Slowness_of_ratio(a0: f64) { let _: rehearse_nomad::slowness::Slowness = rehearse_nomad::slowness::Slowness::of_ratio(a0); }
fn slowness_Slowness_is_one(a0: &rehearse_nomad::slowness::Slowness) { let _: bool = rehearse_nomad::slowness::Slowness::is_one(a0); }
fn slowness_Slowness_allowed(a0: rehearse_nomad::slowness::Slowness, a1: std::time::Duration) { let _: std::time::Duration = rehearse_nomad::slowness::Slowness::allowed(a0, a1); }
fn slowness_Slowness_allowed_ms(a0: rehearse_nomad::slowness::Slowness, a1: f64) { let _: f64 = rehearse_nomad::slowness::Slowness::allowed_ms(a0, a1); }
fn slowness_Slowness_Traits() where rehearse_nomad::slowness::Slowness: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn spec_Adopted(it: &rehearse_nomad::spec::Adopted) {
    match it {
        rehearse_nomad::spec::Adopted { name: a0, role: a1, is_client: a2, host: a3, by_consul: a4, settings: a5, substitutions: a6 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &bool = a2;
            let _: &String = a3;
            let _: &bool = a4;
            let _: &Vec<rehearse_nomad::spec::AdoptedSetting> = a5;
            let _: &Vec<rehearse_nomad::spec::Substitution> = a6; }
    }
}
fn spec_Adopted_Traits() where rehearse_nomad::spec::Adopted: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_AdoptedSetting(it: &rehearse_nomad::spec::AdoptedSetting) {
    match it {
        rehearse_nomad::spec::AdoptedSetting { key: a0, value: a1, place: a2 } => {
            let _: &String = a0;
            let _: &serde_json::Value = a1;
            let _: &String = a2; }
    }
}
fn spec_AdoptedSetting_Traits() where rehearse_nomad::spec::AdoptedSetting: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_Adoption(it: &rehearse_nomad::spec::Adoption) {
    match it {
        rehearse_nomad::spec::Adoption { source: a0, prefer: a1, agents: a2, reading: a3, closed_there: a4, filters: a5, cloud: a6, joined: a7, version: a8 } => {
            let _: &String = a0;
            let _: &Option<rehearse_nomad::spec::Subnet> = a1;
            let _: &Vec<rehearse_nomad::spec::Adopted> = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<String> = a4;
            let _: &Vec<rehearse_nomad::spec::Filter> = a5;
            let _: &Option<rehearse_nomad::spec::CloudJoin> = a6;
            let _: &Option<String> = a7;
            let _: &Option<rehearse_nomad::spec::Substitution> = a8; }
    }
}
fn spec_Adoption_answered(a0: &rehearse_nomad::spec::Adoption) { let _: Option<&rehearse_nomad::spec::Cloud> = rehearse_nomad::spec::Adoption::answered(a0); }
fn spec_Adoption_note(a0: &rehearse_nomad::spec::Adoption) { let _: String = rehearse_nomad::spec::Adoption::note(a0); }
fn spec_Adoption_runs(a0: &mut rehearse_nomad::spec::Adoption, a1: &semver::Version) { let _: () = rehearse_nomad::spec::Adoption::runs(a0, a1); }
fn spec_Adoption_is_both(a0: &rehearse_nomad::spec::Adoption, a1: &rehearse_nomad::spec::AgentName) { let _: bool = rehearse_nomad::spec::Adoption::is_both(a0, a1); }
fn spec_Adoption_agent_at(a0: &rehearse_nomad::spec::Adoption, a1: &str, a2: &rehearse_nomad::spec::AgentName) { let _: Option<&rehearse_nomad::spec::Adopted> = rehearse_nomad::spec::Adoption::agent_at(a0, a1, a2); }
fn spec_Adoption_filters_of(a0: &rehearse_nomad::spec::Adoption, a1: &rehearse_nomad::spec::AgentName) { let _: &dyn Iterator<Item = &rehearse_nomad::spec::Filter> = &rehearse_nomad::spec::Adoption::filters_of(a0, a1); }
fn spec_Adoption_Traits() where rehearse_nomad::spec::Adoption: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_AgentName(it: &rehearse_nomad::spec::AgentName) {
    match it {
        rehearse_nomad::spec::AgentName { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn spec_AgentName_new(a0: rehearse_nomad::spec::Role, a1: u16) { let _: rehearse_nomad::spec::AgentName = rehearse_nomad::spec::AgentName::new(a0, a1); }
fn spec_AgentName_in_region(a0: &str, a1: rehearse_nomad::spec::Role, a2: u16) { let _: rehearse_nomad::spec::AgentName = rehearse_nomad::spec::AgentName::in_region(a0, a1, a2); }
fn spec_AgentName_as_str(a0: &rehearse_nomad::spec::AgentName) { let _: &str = rehearse_nomad::spec::AgentName::as_str(a0); }
fn spec_AgentName_Traits() where rehearse_nomad::spec::AgentName: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash {}
fn spec_AgentPlan(it: &rehearse_nomad::spec::AgentPlan) {
    match it {
        rehearse_nomad::spec::AgentPlan { name: a0, role: a1, region: a2, address: a3, arch: a4 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &Option<String> = a2;
            let _: &std::net::Ipv4Addr = a3;
            let _: &rehearse_nomad::spec::Arch = a4; }
    }
}
fn spec_AgentPlan_link_local(a0: &rehearse_nomad::spec::AgentPlan) { let _: std::net::Ipv4Addr = rehearse_nomad::spec::AgentPlan::link_local(a0); }
fn spec_AgentPlan_Traits() where rehearse_nomad::spec::AgentPlan: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_Arch(it: &rehearse_nomad::spec::Arch) {
    match it {
        rehearse_nomad::spec::Arch::Amd64 {  } => { }
        rehearse_nomad::spec::Arch::Arm64 {  } => { }
        rehearse_nomad::spec::Arch::S390x {  } => { }
    }
}
fn spec_Arch_host() { let _: Option<rehearse_nomad::spec::Arch> = rehearse_nomad::spec::Arch::host(); }
fn spec_Arch_platform(a0: rehearse_nomad::spec::Arch) { let _: String = rehearse_nomad::spec::Arch::platform(a0); }
fn spec_Arch_Traits() where rehearse_nomad::spec::Arch: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::str::FromStr {}
fn spec_ArchError(it: &rehearse_nomad::spec::ArchError) {
    match it {
        rehearse_nomad::spec::ArchError { .. } => { }
    }
}
fn spec_ArchError_Traits() where rehearse_nomad::spec::ArchError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_CLIENTS_MAX() { let _: &u16 = &rehearse_nomad::spec::CLIENTS_MAX; }
fn spec_Cloud(it: &rehearse_nomad::spec::Cloud) {
    match it {
        rehearse_nomad::spec::Cloud { region: a0, asked: a1, machines: a2, unsure: a3 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeSet<String> = a1;
            let _: &Vec<rehearse_nomad::spec::CloudMachine> = a2;
            let _: &Vec<String> = a3; }
    }
}
fn spec_Cloud_hosts(a0: &rehearse_nomad::spec::Cloud) { let _: &dyn Iterator<Item = String> = &rehearse_nomad::spec::Cloud::hosts(a0); }
fn spec_Cloud_Traits() where rehearse_nomad::spec::Cloud: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_CloudJoin(it: &rehearse_nomad::spec::CloudJoin) {
    match it {
        rehearse_nomad::spec::CloudJoin::Answered { 0: a0 } => {
            let _: &rehearse_nomad::spec::Cloud = a0; }
        rehearse_nomad::spec::CloudJoin::Replaced { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn spec_CloudJoin_text(a0: &rehearse_nomad::spec::CloudJoin) { let _: String = rehearse_nomad::spec::CloudJoin::text(a0); }
fn spec_CloudJoin_Traits() where rehearse_nomad::spec::CloudJoin: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_CloudMachine(it: &rehearse_nomad::spec::CloudMachine) {
    match it {
        rehearse_nomad::spec::CloudMachine { agent: a0, instance_type: a1, image: a2, zone: a3, tags: a4, metadata: a5, tokens: a6, shows_tags: a7, role: a8, may_describe: a9 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &std::collections::BTreeMap<String, String> = a4;
            let _: &bool = a5;
            let _: &bool = a6;
            let _: &bool = a7;
            let _: &Option<String> = a8;
            let _: &bool = a9; }
    }
}
fn spec_CloudMachine_Traits() where rehearse_nomad::spec::CloudMachine: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_ClusterSpec(it: &rehearse_nomad::spec::ClusterSpec) {
    match it {
        rehearse_nomad::spec::ClusterSpec { name: a0, servers: a1, clients: a2, region: a3, further_regions: a4, datacenter: a5, arch: a6, agent_archs: a7, set: a8, agent_settings: a9, data_size: a10, all_faults: a11, adoption: a12, pull: a13 } => {
            let _: &String = a0;
            let _: &u16 = a1;
            let _: &u16 = a2;
            let _: &String = a3;
            let _: &Vec<String> = a4;
            let _: &String = a5;
            let _: &rehearse_nomad::spec::Arch = a6;
            let _: &std::collections::BTreeMap<rehearse_nomad::spec::AgentName, rehearse_nomad::spec::Arch> = a7;
            let _: &std::collections::BTreeMap<String, String> = a8;
            let _: &std::collections::BTreeMap<rehearse_nomad::spec::AgentName, std::collections::BTreeMap<String, String>> = a9;
            let _: &Option<rehearse_nomad::spec::DataSize> = a10;
            let _: &bool = a11;
            let _: &Option<rehearse_nomad::spec::Adoption> = a12;
            let _: &rehearse_nomad::spec::Pull = a13; }
    }
}
fn spec_ClusterSpec_plan(a0: &rehearse_nomad::spec::ClusterSpec, a1: rehearse_nomad::spec::Subnet) { let _: Vec<rehearse_nomad::spec::AgentPlan> = rehearse_nomad::spec::ClusterSpec::plan(a0, a1); }
fn spec_ClusterSpec_validate(a0: &rehearse_nomad::spec::ClusterSpec) { let _: Result<(), rehearse_nomad::spec::SpecError> = rehearse_nomad::spec::ClusterSpec::validate(a0); }
fn spec_ClusterSpec_new(a0: impl Into<String>, a1: rehearse_nomad::spec::Arch) { let _: rehearse_nomad::spec::ClusterSpec = rehearse_nomad::spec::ClusterSpec::new(a0, a1); }
fn spec_ClusterSpec_set_role_arch(a0: &mut rehearse_nomad::spec::ClusterSpec, a1: rehearse_nomad::spec::Role, a2: rehearse_nomad::spec::Arch) { let _: () = rehearse_nomad::spec::ClusterSpec::set_role_arch(a0, a1, a2); }
fn spec_ClusterSpec_regions(a0: &rehearse_nomad::spec::ClusterSpec) { let _: &dyn Iterator<Item = &str> = &rehearse_nomad::spec::ClusterSpec::regions(a0); }
fn spec_ClusterSpec_regions_of_agents(a0: &rehearse_nomad::spec::ClusterSpec) { let _: &dyn Iterator<Item = Option<&str>> = &rehearse_nomad::spec::ClusterSpec::regions_of_agents(a0); }
fn spec_ClusterSpec_region_of<'a>(a0: &'a rehearse_nomad::spec::ClusterSpec, a1: &'a rehearse_nomad::spec::AgentPlan) { let _: &'a str = rehearse_nomad::spec::ClusterSpec::region_of(a0, a1); }
fn spec_ClusterSpec_arch_of(a0: &rehearse_nomad::spec::ClusterSpec, a1: &rehearse_nomad::spec::AgentName) { let _: rehearse_nomad::spec::Arch = rehearse_nomad::spec::ClusterSpec::arch_of(a0, a1); }
fn spec_ClusterSpec_archs(a0: &rehearse_nomad::spec::ClusterSpec) { let _: std::collections::BTreeSet<rehearse_nomad::spec::Arch> = rehearse_nomad::spec::ClusterSpec::archs(a0); }
fn spec_ClusterSpec_archs_of(a0: &rehearse_nomad::spec::ClusterSpec, a1: rehearse_nomad::spec::Role) { let _: std::collections::BTreeSet<rehearse_nomad::spec::Arch> = rehearse_nomad::spec::ClusterSpec::archs_of(a0, a1); }
fn spec_ClusterSpec_Traits() where rehearse_nomad::spec::ClusterSpec: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_DataSize(it: &rehearse_nomad::spec::DataSize) {
    match it {
        rehearse_nomad::spec::DataSize { .. } => { }
    }
}
fn spec_DataSize_USUAL() { let _: &rehearse_nomad::spec::DataSize = &rehearse_nomad::spec::DataSize::USUAL; }
fn spec_DataSize_bytes(a0: rehearse_nomad::spec::DataSize) { let _: u64 = rehearse_nomad::spec::DataSize::bytes(a0); }
fn spec_DataSize_Traits() where String: From<rehearse_nomad::spec::DataSize>, rehearse_nomad::spec::DataSize: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::convert::TryFrom<String> + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn spec_DataSizeError(it: &rehearse_nomad::spec::DataSizeError) {
    match it {
        rehearse_nomad::spec::DataSizeError { .. } => { }
    }
}
fn spec_DataSizeError_Traits() where rehearse_nomad::spec::DataSizeError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_Filter(it: &rehearse_nomad::spec::Filter) {
    match it {
        rehearse_nomad::spec::Filter { to: a0, from: a1, closed: a2 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::AgentName = a1;
            let _: &Vec<rehearse_nomad::spec::Ports> = a2; }
    }
}
fn spec_Filter_Traits() where rehearse_nomad::spec::Filter: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_HTTP_PORT() { let _: &u16 = &rehearse_nomad::spec::HTTP_PORT; }
fn spec_Ports(it: &rehearse_nomad::spec::Ports) {
    match it {
        rehearse_nomad::spec::Ports { transport: a0, first: a1, last: a2 } => {
            let _: &rehearse_nomad::spec::Transport = a0;
            let _: &u16 = a1;
            let _: &u16 = a2; }
    }
}
fn spec_Ports_has(a0: &rehearse_nomad::spec::Ports, a1: rehearse_nomad::spec::Transport, a2: u16) { let _: bool = rehearse_nomad::spec::Ports::has(a0, a1, a2); }
fn spec_Ports_Traits() where rehearse_nomad::spec::Ports: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_Pull(it: &rehearse_nomad::spec::Pull) {
    match it {
        rehearse_nomad::spec::Pull::Missing {  } => { }
        rehearse_nomad::spec::Pull::Never {  } => { }
    }
}
fn spec_Pull_Traits() where rehearse_nomad::spec::Pull: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn spec_PullError(it: &rehearse_nomad::spec::PullError) {
    match it {
        rehearse_nomad::spec::PullError {  } => { }
    }
}
fn spec_PullError_Traits() where rehearse_nomad::spec::PullError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_RPC_PORT() { let _: &u16 = &rehearse_nomad::spec::RPC_PORT; }
fn spec_Role(it: &rehearse_nomad::spec::Role) {
    match it {
        rehearse_nomad::spec::Role::Server {  } => { }
        rehearse_nomad::spec::Role::Client {  } => { }
    }
}
fn spec_Role_Traits() where rehearse_nomad::spec::Role: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash, rehearse_nomad::tls::LeafKind: From<rehearse_nomad::spec::Role> {}
fn spec_SERF_PORT() { let _: &u16 = &rehearse_nomad::spec::SERF_PORT; }
fn spec_SERVER_HOST_FIRST() { let _: &u32 = &rehearse_nomad::spec::SERVER_HOST_FIRST; }
fn spec_STAND_IN() { let _: &&str = &rehearse_nomad::spec::STAND_IN; }
fn spec_STAND_IN_ADDRESS() { let _: &&str = &rehearse_nomad::spec::STAND_IN_ADDRESS; }
fn spec_STAND_IN_INSTANCE() { let _: &&str = &rehearse_nomad::spec::STAND_IN_INSTANCE; }
fn spec_SpecError(it: &rehearse_nomad::spec::SpecError) {
    match it {
        rehearse_nomad::spec::SpecError { problems: a0 } => {
            let _: &Vec<rehearse_nomad::spec::SpecProblem> = a0; }
    }
}
fn spec_SpecError_hint(a0: &rehearse_nomad::spec::SpecError) { let _: Option<String> = rehearse_nomad::spec::SpecError::hint(a0); }
fn spec_SpecError_Traits() where rehearse_nomad::spec::SpecError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_SpecProblem(it: &rehearse_nomad::spec::SpecProblem) {
    match it {
        rehearse_nomad::spec::SpecProblem::Name { name: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::spec::SpecProblem::Servers { servers: a0 } => {
            let _: &u16 = a0; }
        rehearse_nomad::spec::SpecProblem::Clients { clients: a0 } => {
            let _: &u16 = a0; }
        rehearse_nomad::spec::SpecProblem::NoSuchAgent { agent: a0, servers: a1, clients: a2 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &u16 = a1;
            let _: &u16 = a2; }
        rehearse_nomad::spec::SpecProblem::Region { region: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::spec::SpecProblem::FurtherRegion { region: a0 } => {
            let _: &String = a0; }
        rehearse_nomad::spec::SpecProblem::Regions { regions: a0, most: a1 } => {
            let _: &usize = a0;
            let _: &usize = a1; }
        rehearse_nomad::spec::SpecProblem::Datacenter { datacenter: a0 } => {
            let _: &String = a0; }
    }
}
fn spec_SpecProblem_Traits() where rehearse_nomad::spec::SpecProblem: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_Subnet(it: &rehearse_nomad::spec::Subnet) {
    match it {
        rehearse_nomad::spec::Subnet { .. } => { }
    }
}
fn spec_Subnet_new(a0: std::net::Ipv4Addr, a1: u8) { let _: Option<rehearse_nomad::spec::Subnet> = rehearse_nomad::spec::Subnet::new(a0, a1); }
fn spec_Subnet_host(a0: rehearse_nomad::spec::Subnet, a1: u32) { let _: std::net::Ipv4Addr = rehearse_nomad::spec::Subnet::host(a0, a1); }
fn spec_Subnet_gateway(a0: rehearse_nomad::spec::Subnet) { let _: std::net::Ipv4Addr = rehearse_nomad::spec::Subnet::gateway(a0); }
fn spec_Subnet_responder(a0: rehearse_nomad::spec::Subnet) { let _: std::net::Ipv4Addr = rehearse_nomad::spec::Subnet::responder(a0); }
fn spec_Subnet_overlaps(a0: rehearse_nomad::spec::Subnet, a1: rehearse_nomad::spec::Subnet) { let _: bool = rehearse_nomad::spec::Subnet::overlaps(a0, a1); }
fn spec_Subnet_prefix(a0: rehearse_nomad::spec::Subnet) { let _: u8 = rehearse_nomad::spec::Subnet::prefix(a0); }
fn spec_Subnet_Traits() where String: From<rehearse_nomad::spec::Subnet>, rehearse_nomad::spec::Subnet: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::convert::TryFrom<String> + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn spec_SubnetError(it: &rehearse_nomad::spec::SubnetError) {
    match it {
        rehearse_nomad::spec::SubnetError { .. } => { }
    }
}
fn spec_SubnetError_Traits() where rehearse_nomad::spec::SubnetError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn spec_Substitution(it: &rehearse_nomad::spec::Substitution) {
    match it {
        rehearse_nomad::spec::Substitution { key: a0, theirs: a1, ours: a2, why: a3, place: a4 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &Option<String> = a2;
            let _: &String = a3;
            let _: &Option<String> = a4; }
    }
}
fn spec_Substitution_Traits() where rehearse_nomad::spec::Substitution: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_Transport(it: &rehearse_nomad::spec::Transport) {
    match it {
        rehearse_nomad::spec::Transport::Tcp {  } => { }
        rehearse_nomad::spec::Transport::Udp {  } => { }
    }
}
fn spec_Transport_ALL() { let _: &[rehearse_nomad::spec::Transport; 2] = &rehearse_nomad::spec::Transport::ALL; }
fn spec_Transport_name(a0: rehearse_nomad::spec::Transport) { let _: &'static str = rehearse_nomad::spec::Transport::name(a0); }
fn spec_Transport_Traits() where rehearse_nomad::spec::Transport: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn spec_closed_line(a0: rehearse_nomad::spec::Role, a1: rehearse_nomad::spec::Role, a2: &[(rehearse_nomad::spec::Transport, u16)]) { let _: String = rehearse_nomad::spec::closed_line(a0, a1, a2); }
fn spec_is_closed(a0: &[String], a1: rehearse_nomad::spec::Role, a2: rehearse_nomad::spec::Role, a3: u16) { let _: bool = rehearse_nomad::spec::is_closed(a0, a1, a2, a3); }
fn spec_member_address(a0: std::net::Ipv4Addr, a1: usize) { let _: std::net::Ipv4Addr = rehearse_nomad::spec::member_address(a0, a1); }
fn spec_other_address(a0: std::net::Ipv4Addr) { let _: Option<std::net::Ipv4Addr> = rehearse_nomad::spec::other_address(a0); }
fn spelling_suggest<'k>(a0: &str, a1: impl IntoIterator<Item = &'k str> + Clone) { let _: String = rehearse_nomad::spelling::suggest(a0, a1); }
fn spent_Spent(it: &rehearse_nomad::spent::Spent) {
    match it {
        rehearse_nomad::spent::Spent { nomad_ms: a0, held_ms: a1, harness_ms: a2 } => {
            let _: &f64 = a0;
            let _: &f64 = a1;
            let _: &f64 = a2; }
    }
}
fn spent_Spent_overhead_percent(a0: &rehearse_nomad::spent::Spent) { let _: Option<f64> = rehearse_nomad::spent::Spent::overhead_percent(a0); }
fn spent_Spent_Traits() where rehearse_nomad::spent::Spent: Clone + Copy + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::iter::Sum {}
async fn spent_accounted<T>(a0: impl std::future::Future<Output = T>) { let _: T = rehearse_nomad::spent::accounted::<T>(a0).await; }
fn spent_held(a0: std::time::Instant, a1: std::time::Instant) { let _: () = rehearse_nomad::spent::held(a0, a1); }
fn spent_so_far(a0: f64) { let _: Option<rehearse_nomad::spent::Spent> = rehearse_nomad::spent::so_far(a0); }
fn spent_waited(a0: std::time::Instant, a1: std::time::Instant) { let _: () = rehearse_nomad::spent::waited(a0, a1); }
fn target_AgentInfo(it: &rehearse_nomad::target::AgentInfo) {
    match it {
        rehearse_nomad::target::AgentInfo { name: a0, role: a1, region: a2, address: a3, arch: a4, emulated: a5, api_addr: a6 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &Option<String> = a2;
            let _: &std::net::Ipv4Addr = a3;
            let _: &rehearse_nomad::spec::Arch = a4;
            let _: &bool = a5;
            let _: &String = a6; }
    }
}
fn target_AgentInfo_platform(a0: &rehearse_nomad::target::AgentInfo) { let _: String = rehearse_nomad::target::AgentInfo::platform(a0); }
fn target_AgentInfo_called(a0: &rehearse_nomad::target::AgentInfo) { let _: String = rehearse_nomad::target::AgentInfo::called(a0); }
fn target_AgentInfo_Traits() where rehearse_nomad::target::AgentInfo: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn target_AgentState(it: &rehearse_nomad::target::AgentState) {
    match it {
        rehearse_nomad::target::AgentState::Running {  } => { }
        rehearse_nomad::target::AgentState::Paused {  } => { }
        rehearse_nomad::target::AgentState::Exited { code: a0, oom_killed: a1 } => {
            let _: &i64 = a0;
            let _: &bool = a1; }
        rehearse_nomad::target::AgentState::Gone {  } => { }
    }
}
fn target_AgentState_Traits() where rehearse_nomad::target::AgentState: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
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
        _ => {}
    }
}
fn target_Capability_ALL() { let _: &[rehearse_nomad::target::Capability; 21] = &rehearse_nomad::target::Capability::ALL; }
fn target_Capability_how_to_enable(a0: rehearse_nomad::target::Capability) { let _: Option<&'static str> = rehearse_nomad::target::Capability::how_to_enable(a0); }
fn target_Capability_had_by(a0: rehearse_nomad::target::Capability) { let _: Option<&'static str> = rehearse_nomad::target::Capability::had_by(a0); }
fn target_Capability_word(a0: rehearse_nomad::target::Capability) { let _: String = rehearse_nomad::target::Capability::word(a0); }
fn target_Capability_Traits() where rehearse_nomad::target::Capability: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::hash::Hash {}
fn target_CertificateKind(it: &rehearse_nomad::target::CertificateKind) {
    match it {
        rehearse_nomad::target::CertificateKind::Own {  } => { }
        rehearse_nomad::target::CertificateKind::Expired {  } => { }
        rehearse_nomad::target::CertificateKind::Foreign {  } => { }
        rehearse_nomad::target::CertificateKind::OtherRegion {  } => { }
    }
}
fn target_CertificateKind_Traits() where rehearse_nomad::target::CertificateKind: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn target_ControlError(it: &rehearse_nomad::target::ControlError) {
    match it {
        rehearse_nomad::target::ControlError { action: a0, agent: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &Box<dyn std::error::Error + Send + Sync> = a2; }
    }
}
fn target_ControlError_Traits() where rehearse_nomad::target::ControlError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn target_EngineInfo(it: &rehearse_nomad::target::EngineInfo) {
    match it {
        rehearse_nomad::target::EngineInfo { kind: a0, version: a1, simulated: a2, time_scale: a3, slowness: a4, planted: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &rehearse_nomad::time_scale::TimeScale = a3;
            let _: &rehearse_nomad::slowness::Slowness = a4;
            let _: &Option<String> = a5; }
    }
}
fn target_EngineInfo_label(a0: &rehearse_nomad::target::EngineInfo) { let _: String = rehearse_nomad::target::EngineInfo::label(a0); }
fn target_EngineInfo_tag(a0: &rehearse_nomad::target::EngineInfo) { let _: String = rehearse_nomad::target::EngineInfo::tag(a0); }
fn target_EngineInfo_record(a0: &rehearse_nomad::target::EngineInfo) { let _: String = rehearse_nomad::target::EngineInfo::record(a0); }
fn target_EngineInfo_Traits() where rehearse_nomad::target::EngineInfo: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn target_ExecOutput(it: &rehearse_nomad::target::ExecOutput) {
    match it {
        rehearse_nomad::target::ExecOutput { code: a0, text: a1 } => {
            let _: &i64 = a0;
            let _: &String = a1; }
    }
}
fn target_ExecOutput_Traits() where rehearse_nomad::target::ExecOutput: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn target_Line(it: &rehearse_nomad::target::Line) {
    match it {
        rehearse_nomad::target::Line::Late { ms: a0 } => {
            let _: &u32 = a0; }
        rehearse_nomad::target::Line::Lossy { percent: a0 } => {
            let _: &u32 = a0; }
        rehearse_nomad::target::Line::Slow { kbit_per_s: a0 } => {
            let _: &u32 = a0; }
    }
}
fn target_Line_Traits() where rehearse_nomad::target::Line: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn target_Signer(it: &rehearse_nomad::target::Signer) {
    match it {
        rehearse_nomad::target::Signer { authority: a0, caller: a1 } => {
            let _: &rehearse_nomad::tls::Pair = a0;
            let _: &rehearse_nomad::tls::Pair = a1; }
    }
}
fn target_Signer_Traits() where rehearse_nomad::target::Signer: Clone + Send + Sync + std::fmt::Debug {}
fn target_Target_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_nomad::target::Target for Outside {
        fn name(self: &Self) -> &str { any() }
        fn engine(self: &Self) -> &rehearse_nomad::target::EngineInfo { any() }
        fn agents(self: &Self) -> &[rehearse_nomad::target::AgentInfo] { any() }
        fn capabilities(self: &Self) -> &std::collections::BTreeSet<rehearse_nomad::target::Capability> { any() }
        fn api(self: &Self, _: &rehearse_nomad::spec::AgentName) -> rehearse_nomad::client::Api { any() }
        fn state<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::target::AgentState, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn kill<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn start<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pause<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn resume<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn isolate<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: &'life2 [rehearse_nomad::spec::AgentName]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn heal<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn network_state<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn logs<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName, _: usize) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
    }
}
fn target_Target_All() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_nomad::target::Target for Outside {
        fn name(self: &Self) -> &str { any() }
        fn engine(self: &Self) -> &rehearse_nomad::target::EngineInfo { any() }
        fn agents(self: &Self) -> &[rehearse_nomad::target::AgentInfo] { any() }
        fn agent(self: &Self, _: &rehearse_nomad::spec::AgentName) -> Option<&rehearse_nomad::target::AgentInfo> { any() }
        fn called(self: &Self, _: &rehearse_nomad::spec::AgentName) -> String { any() }
        fn regions(self: &Self) -> Vec<&str> { any() }
        fn notes(self: &Self) -> Vec<String> { any() }
        fn disk(self: &Self) -> Option<&std::path::Path> { any() }
        fn journal(self: &Self) -> Option<std::path::PathBuf> { any() }
        fn capabilities(self: &Self) -> &std::collections::BTreeSet<rehearse_nomad::target::Capability> { any() }
        fn api(self: &Self, _: &rehearse_nomad::spec::AgentName) -> rehearse_nomad::client::Api { any() }
        fn state<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_nomad::target::AgentState, rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn kill<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_nomad::spec::AgentName) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_nomad::target::ControlError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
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
fn target_Target_Dyn(_: &dyn rehearse_nomad::target::Target) {}
fn target_Traffic(it: &rehearse_nomad::target::Traffic) {
    match it {
        rehearse_nomad::target::Traffic::All {  } => { }
        rehearse_nomad::target::Traffic::Http {  } => { }
        rehearse_nomad::target::Traffic::Rpc {  } => { }
        rehearse_nomad::target::Traffic::Gossip {  } => { }
    }
}
fn target_Traffic_Traits() where rehearse_nomad::target::Traffic: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn target_Unsupported(it: &rehearse_nomad::target::Unsupported) {
    match it {
        rehearse_nomad::target::Unsupported {  } => { }
    }
}
fn target_Unsupported_Traits() where rehearse_nomad::target::Unsupported: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn target_Way(it: &rehearse_nomad::target::Way) {
    match it {
        rehearse_nomad::target::Way::Both {  } => { }
        rehearse_nomad::target::Way::Out {  } => { }
        rehearse_nomad::target::Way::In {  } => { }
    }
}
fn target_Way_Traits() where rehearse_nomad::target::Way: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn target_all_agents() { let _: rehearse_nomad::spec::AgentName = rehearse_nomad::target::all_agents(); }
fn time_scale_MACHINE() { let _: &std::time::Duration = &rehearse_nomad::time_scale::MACHINE; }
fn time_scale_NoTimeScale(it: &rehearse_nomad::time_scale::NoTimeScale) {
    match it {
        rehearse_nomad::time_scale::NoTimeScale { .. } => { }
    }
}
fn time_scale_NoTimeScale_Traits() where rehearse_nomad::time_scale::NoTimeScale: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn time_scale_TimeScale(it: &rehearse_nomad::time_scale::TimeScale) {
    match it {
        rehearse_nomad::time_scale::TimeScale { .. } => { }
    }
}
fn time_scale_TimeScale_new(a0: u32) { let _: Result<rehearse_nomad::time_scale::TimeScale, rehearse_nomad::time_scale::NoTimeScale> = rehearse_nomad::time_scale::TimeScale::new(a0); }
fn time_scale_TimeScale_is_one(a0: &rehearse_nomad::time_scale::TimeScale) { let _: bool = rehearse_nomad::time_scale::TimeScale::is_one(a0); }
fn time_scale_TimeScale_allowed(a0: rehearse_nomad::time_scale::TimeScale, a1: std::time::Duration) { let _: std::time::Duration = rehearse_nomad::time_scale::TimeScale::allowed(a0, a1); }
fn time_scale_TimeScale_watched(a0: rehearse_nomad::time_scale::TimeScale, a1: std::time::Duration) { let _: std::time::Duration = rehearse_nomad::time_scale::TimeScale::watched(a0, a1); }
fn time_scale_TimeScale_exact(a0: rehearse_nomad::time_scale::TimeScale, a1: std::time::Duration) { let _: std::time::Duration = rehearse_nomad::time_scale::TimeScale::exact(a0, a1); }
fn time_scale_TimeScale_stretched(a0: rehearse_nomad::time_scale::TimeScale, a1: std::time::Duration) { let _: std::time::Duration = rehearse_nomad::time_scale::TimeScale::stretched(a0, a1); }
fn time_scale_TimeScale_allowed_ms(a0: rehearse_nomad::time_scale::TimeScale, a1: f64) { let _: f64 = rehearse_nomad::time_scale::TimeScale::allowed_ms(a0, a1); }
fn time_scale_TimeScale_exact_ms(a0: rehearse_nomad::time_scale::TimeScale, a1: f64) { let _: f64 = rehearse_nomad::time_scale::TimeScale::exact_ms(a0, a1); }
fn time_scale_TimeScale_Traits() where rehearse_nomad::time_scale::TimeScale: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn timeline_Event(it: &rehearse_nomad::timeline::Event) {
    match it {
        rehearse_nomad::timeline::Event { at_ms: a0, wall: a1, agent: a2, kind: a3, detail: a4 } => {
            let _: &f64 = a0;
            let _: &String = a1;
            let _: &Option<rehearse_nomad::spec::AgentName> = a2;
            let _: &rehearse_nomad::timeline::Kind = a3;
            let _: &String = a4; }
    }
}
fn timeline_Event_Traits() where rehearse_nomad::timeline::Event: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn timeline_Kind(it: &rehearse_nomad::timeline::Kind) {
    match it {
        rehearse_nomad::timeline::Kind::RunStarted {  } => { }
        rehearse_nomad::timeline::Kind::RunEnded {  } => { }
        rehearse_nomad::timeline::Kind::StepStarted {  } => { }
        rehearse_nomad::timeline::Kind::StepPassed {  } => { }
        rehearse_nomad::timeline::Kind::StepFailed {  } => { }
        rehearse_nomad::timeline::Kind::StepCut {  } => { }
        rehearse_nomad::timeline::Kind::Injecting {  } => { }
        rehearse_nomad::timeline::Kind::Injected {  } => { }
        rehearse_nomad::timeline::Kind::Healing {  } => { }
        rehearse_nomad::timeline::Kind::Healed {  } => { }
        rehearse_nomad::timeline::Kind::LeaderSeen {  } => { }
        rehearse_nomad::timeline::Kind::Reachability {  } => { }
        rehearse_nomad::timeline::Kind::Allocation {  } => { }
        rehearse_nomad::timeline::Kind::Deployment {  } => { }
        rehearse_nomad::timeline::Kind::Workload {  } => { }
        rehearse_nomad::timeline::Kind::Measured {  } => { }
        rehearse_nomad::timeline::Kind::AgentDied {  } => { }
        rehearse_nomad::timeline::Kind::Stalled {  } => { }
        rehearse_nomad::timeline::Kind::Note {  } => { }
    }
}
fn timeline_Kind_Traits() where rehearse_nomad::timeline::Kind: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::hash::Hash {}
fn timeline_Listener() { let _: &Box<dyn Fn(&rehearse_nomad::timeline::Event) + Send + Sync> = &*any::<&rehearse_nomad::timeline::Listener>(); }
fn timeline_Recorder(it: &rehearse_nomad::timeline::Recorder) {
    match it {
        rehearse_nomad::timeline::Recorder { .. } => { }
    }
}
fn timeline_Recorder_new(a0: Option<rehearse_nomad::timeline::Listener>) { let _: rehearse_nomad::timeline::Recorder = rehearse_nomad::timeline::Recorder::new(a0); }
fn timeline_Recorder_elapsed(a0: &rehearse_nomad::timeline::Recorder) { let _: std::time::Duration = rehearse_nomad::timeline::Recorder::elapsed(a0); }
fn timeline_Recorder_started_at(a0: &rehearse_nomad::timeline::Recorder) { let _: String = rehearse_nomad::timeline::Recorder::started_at(a0); }
fn timeline_Recorder_record(a0: &rehearse_nomad::timeline::Recorder, a1: rehearse_nomad::timeline::Kind, a2: Option<&rehearse_nomad::spec::AgentName>, a3: impl Into<String>) { let _: () = rehearse_nomad::timeline::Recorder::record(a0, a1, a2, a3); }
fn timeline_Recorder_record_at(a0: &rehearse_nomad::timeline::Recorder, a1: std::time::Instant, a2: rehearse_nomad::timeline::Kind, a3: Option<&rehearse_nomad::spec::AgentName>, a4: impl Into<String>) { let _: () = rehearse_nomad::timeline::Recorder::record_at(a0, a1, a2, a3, a4); }
fn timeline_Recorder_at_ms(a0: &rehearse_nomad::timeline::Recorder, a1: std::time::Instant) { let _: f64 = rehearse_nomad::timeline::Recorder::at_ms(a0, a1); }
fn timeline_Recorder_keep_stretches(a0: &rehearse_nomad::timeline::Recorder, a1: Vec<rehearse_nomad::timeline::Stretch>) { let _: () = rehearse_nomad::timeline::Recorder::keep_stretches(a0, a1); }
fn timeline_Recorder_keep_series(a0: &rehearse_nomad::timeline::Recorder, a1: rehearse_nomad::timeline::Series) { let _: () = rehearse_nomad::timeline::Recorder::keep_series(a0, a1); }
fn timeline_Recorder_timeline(a0: &rehearse_nomad::timeline::Recorder) { let _: rehearse_nomad::timeline::Timeline = rehearse_nomad::timeline::Recorder::timeline(a0); }
fn timeline_Recorder_Traits() where rehearse_nomad::timeline::Recorder: Clone + Send + Sync {}
fn timeline_Sample(it: &rehearse_nomad::timeline::Sample) {
    match it {
        rehearse_nomad::timeline::Sample { at_ms: a0, took_ms: a1 } => {
            let _: &f64 = a0;
            let _: &Option<f64> = a1; }
    }
}
fn timeline_Sample_Traits() where rehearse_nomad::timeline::Sample: Clone + Copy + PartialEq + Send + Sync + std::fmt::Debug {}
fn timeline_Series(it: &rehearse_nomad::timeline::Series) {
    match it {
        rehearse_nomad::timeline::Series { name: a0, slice_ms: a1, slices: a2 } => {
            let _: &String = a0;
            let _: &f64 = a1;
            let _: &Vec<rehearse_nomad::timeline::Slice> = a2; }
    }
}
fn timeline_Series_of(a0: impl Into<String>, a1: Vec<rehearse_nomad::timeline::Sample>) { let _: rehearse_nomad::timeline::Series = rehearse_nomad::timeline::Series::of(a0, a1); }
fn timeline_Series_Traits() where rehearse_nomad::timeline::Series: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn timeline_Slice(it: &rehearse_nomad::timeline::Slice) {
    match it {
        rehearse_nomad::timeline::Slice { from_ms: a0, ok: a1, failed: a2, p50_ms: a3, worst_ms: a4 } => {
            let _: &f64 = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &Option<f64> = a3;
            let _: &Option<f64> = a4; }
    }
}
fn timeline_Slice_Traits() where rehearse_nomad::timeline::Slice: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn timeline_Standing(it: &rehearse_nomad::timeline::Standing) {
    match it {
        rehearse_nomad::timeline::Standing::Leader {  } => { }
        rehearse_nomad::timeline::Standing::Follower {  } => { }
        rehearse_nomad::timeline::Standing::NoLeader {  } => { }
        rehearse_nomad::timeline::Standing::Silent {  } => { }
        rehearse_nomad::timeline::Standing::Ready {  } => { }
        rehearse_nomad::timeline::Standing::Ineligible {  } => { }
        rehearse_nomad::timeline::Standing::Down {  } => { }
    }
}
fn timeline_Standing_Traits() where rehearse_nomad::timeline::Standing: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::hash::Hash {}
fn timeline_Stretch(it: &rehearse_nomad::timeline::Stretch) {
    match it {
        rehearse_nomad::timeline::Stretch { agent: a0, standing: a1, from_ms: a2, to_ms: a3 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::timeline::Standing = a1;
            let _: &f64 = a2;
            let _: &f64 = a3; }
    }
}
fn timeline_Stretch_Traits() where rehearse_nomad::timeline::Stretch: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn timeline_Stretches(it: &rehearse_nomad::timeline::Stretches) {
    match it {
        rehearse_nomad::timeline::Stretches { .. } => { }
    }
}
fn timeline_Stretches_enter(a0: &mut rehearse_nomad::timeline::Stretches, a1: &rehearse_nomad::spec::AgentName, a2: rehearse_nomad::timeline::Standing, a3: f64) { let _: () = rehearse_nomad::timeline::Stretches::enter(a0, a1, a2, a3); }
fn timeline_Stretches_end(a0: rehearse_nomad::timeline::Stretches, a1: f64) { let _: Vec<rehearse_nomad::timeline::Stretch> = rehearse_nomad::timeline::Stretches::end(a0, a1); }
fn timeline_Stretches_Traits() where rehearse_nomad::timeline::Stretches: Clone + Default + Send + Sync + std::fmt::Debug {}
fn timeline_Timeline(it: &rehearse_nomad::timeline::Timeline) {
    match it {
        rehearse_nomad::timeline::Timeline { events: a0, stretches: a1, series: a2 } => {
            let _: &Vec<rehearse_nomad::timeline::Event> = a0;
            let _: &Vec<rehearse_nomad::timeline::Stretch> = a1;
            let _: &Vec<rehearse_nomad::timeline::Series> = a2; }
    }
}
fn timeline_Timeline_of(a0: &rehearse_nomad::timeline::Timeline, a1: rehearse_nomad::timeline::Kind) { let _: &dyn Iterator<Item = &rehearse_nomad::timeline::Event> = &rehearse_nomad::timeline::Timeline::of(a0, a1); }
fn timeline_Timeline_Traits() where rehearse_nomad::timeline::Timeline: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn timeline_millis(a0: std::time::Duration) { let _: f64 = rehearse_nomad::timeline::millis(a0); }
fn tls_Authority(it: &rehearse_nomad::tls::Authority) {
    match it {
        rehearse_nomad::tls::Authority { .. } => { }
    }
}
fn tls_Authority_reopen(a0: &str, a1: rehearse_nomad::tls::Pair, a2: time::OffsetDateTime) { let _: Result<rehearse_nomad::tls::Authority, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::reopen(a0, a1, a2); }
fn tls_Authority_new(a0: &str, a1: time::OffsetDateTime) { let _: Result<rehearse_nomad::tls::Authority, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::new(a0, a1); }
fn tls_Authority_of_pair(a0: &str, a1: rehearse_nomad::tls::Pair, a2: time::OffsetDateTime) { let _: Result<rehearse_nomad::tls::Authority, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::of_pair(a0, a1, a2); }
fn tls_Authority_pair(a0: &rehearse_nomad::tls::Authority) { let _: &rehearse_nomad::tls::Pair = rehearse_nomad::tls::Authority::pair(a0); }
fn tls_Authority_agent_leaf(a0: &rehearse_nomad::tls::Authority, a1: &rehearse_nomad::spec::AgentPlan) { let _: Result<rehearse_nomad::tls::Pair, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::agent_leaf(a0, a1); }
fn tls_Authority_cli_leaf(a0: &rehearse_nomad::tls::Authority) { let _: Result<rehearse_nomad::tls::Pair, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::cli_leaf(a0); }
fn tls_Authority_server_leaf(a0: &rehearse_nomad::tls::Authority, a1: Vec<String>) { let _: Result<rehearse_nomad::tls::Pair, rehearse_nomad::tls::TlsError> = rehearse_nomad::tls::Authority::server_leaf(a0, a1); }
fn tls_Authority_Traits() where rehearse_nomad::tls::Authority: Send + Sync {}
fn tls_CA_FILE() { let _: &&str = &rehearse_nomad::tls::CA_FILE; }
fn tls_CA_KEY_FILE() { let _: &&str = &rehearse_nomad::tls::CA_KEY_FILE; }
fn tls_LeafKind(it: &rehearse_nomad::tls::LeafKind) {
    match it {
        rehearse_nomad::tls::LeafKind::Server {  } => { }
        rehearse_nomad::tls::LeafKind::Client {  } => { }
        rehearse_nomad::tls::LeafKind::Cli {  } => { }
    }
}
fn tls_LeafKind_Traits() where rehearse_nomad::tls::LeafKind: Clone + Copy + Eq + From<rehearse_nomad::spec::Role> + PartialEq + Send + Sync + std::fmt::Debug {}
fn tls_Pair(it: &rehearse_nomad::tls::Pair) {
    match it {
        rehearse_nomad::tls::Pair { certificate: a0, key: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn tls_Pair_Traits() where rehearse_nomad::tls::Pair: Clone + Send + Sync + std::fmt::Debug {}
fn tls_TlsError(it: &rehearse_nomad::tls::TlsError) {
    match it {
        rehearse_nomad::tls::TlsError { .. } => { }
    }
}
fn tls_TlsError_Traits() where rehearse_nomad::tls::TlsError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn tls_leaf_files(a0: &str, a1: rehearse_nomad::tls::LeafKind) { let _: (String, String) = rehearse_nomad::tls::leaf_files(a0, a1); }
