// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::agent::{BUILT_IN as _, TIME_SCALE as _, acl as _, client as _, client_agent as _, clock as _, cloud as _, config as _, consensus as _, deployments as _, docker as _, drivers as _, events as _, gossip as _, grants as _, hcl_text as _, http as _, ingress as _, is_part as _, job_diff as _, jobspec as _, leader as _, main as _, nearest as _, periodic as _, plant as _, processes as _, raft as _, rpc as _, scheduler as _, selftest as _, server as _, stand_in as _, state as _, tools as _, types as _, version as _, without_mark as _, workload as _};
use ::agent::acl::{Acl as _, Level as _, Policy as _, PolicyError as _, UnknownToken as _, policies_of as _};
use ::agent::client::{AllocRequestError as _, CheckResult as _, Client as _, ClientConfig as _, ClientStats as _, HeartbeatReply as _, Servers as _, ServersError as _, StartError as _, View as _, files as _, template as _};
use ::agent::client::files::{FileError as _, FileInfo as _, Logs as _, Origin as _, Piece as _, PieceStream as _, Source as _, follow as _, framed_body as _, list as _, locate as _, plain_body as _, resolve_file as _, stat as _};
use ::agent::client::template::{Answers as _, Call as _, Outcome as _, Question as _, not_simulated as _, render as _, survey as _, variables as _};
use ::agent::client_agent::{ClientAgent as _, ClientAgentError as _};
use ::agent::clock::{AHEAD_FILE as _, ahead as _, from_rfc3339 as _, machines as _, now as _, rfc3339 as _, scale as _, scaled as _, scaled_nanos as _, scaled_time as _, set_ahead as _, set_scale as _, sleep as _};
use ::agent::cloud::{AUTHORITY_FILE as _, Answer as _, ArgumentsError as _, AwsRequest as _, CERTIFICATE_FILE as _, Cloud as _, Discovery as _, Endpoint as _, JoinError as _, KEY_FILE as _, MACHINES_FILE as _, METADATA as _, Machine as _, Responder as _, arguments as _, run as _, sign as _};
use ::agent::cloud::sign::{Keys as _, Request as _, escaped as _, headers as _};
use ::agent::config::{Addresses as _, AgentConfig as _, AutopilotOptions as _, ClientOptions as _, ConfigError as _, Part as _, ServerOptions as _, hcl as _, load as _};
use ::agent::config::hcl::{Block as _, Item as _, Position as _, SyntaxError as _, Value as _, parse as _};
use ::agent::consensus::{Consensus as _, ConsensusError as _, KeyRequest as _, Leadership as _, Member as _, Membership as _, Peer as _, PeerChange as _};
use ::agent::deployments::{Advance as _, advance as _, failure_command as _, watcher_eval as _};
use ::agent::docker::{CLIENT as _, CLIENTS_DIR as _, CLIENT_DIR as _, ENGINE_SOCKET as _, ENGINE_VERSION as _, NETWORK as _, ROLE as _, RUN as _, SHARED_VOLUME as _, SOCKET as _, TASK as _, allows_capability as _, allows_security_option as _, run as _};
use ::agent::drivers::{RunningTask as _, TaskHandle as _, docker as _, raw_exec as _};
use ::agent::drivers::docker::{Container as _, ContainerContext as _, ContainerHandle as _, Docker as _, TaskConfig as _, config_problem as _};
use ::agent::drivers::raw_exec::{Exit as _, NOT_SIMULATED as _, Process as _, ProcessHandle as _, Rotation as _, StartError as _, TaskConfig as _, config_problem as _, signal_named as _};
use ::agent::events::{Batch as _, Event as _, EventLog as _, Removed as _, Subject as _, created as _, removed as _};
use ::agent::gossip::{Gossip as _, GossipError as _, GossipHandle as _, GossipSettings as _, Identity as _, KeyError as _, Keyring as _, KeyringError as _, Seal as _};
use ::agent::grants::{Attempt as _, Grants as _, main as _};
use ::agent::hcl_text::{SyntaxError as _, block_comment_length as _, parse_body as _, parse_expr as _, parse_job as _};
use ::agent::http::{AgentInfo as _, ApiError as _, ClientContext as _, Context as _, Forward as _, ForwardError as _, Forwarded as _, HOP_HEADER as _, NOT_LEADER_HEADER as _, Settings as _, client_router as _, gossip_rpc as _, own_router as _, router as _};
use ::agent::ingress::{run as _};
use ::agent::job_diff::{FieldDiff as _, GroupDiff as _, JobDiff as _, Kind as _, ObjectDiff as _, TaskDiff as _};
use ::agent::jobspec::{JobFileBlock as _, JobspecError as _, OmittedFields as _, Problem as _, Refusal as _, Type as _, Values as _, ValuesFile as _, add_missing as _, add_missing_values as _, canonicalize as _, complete as _, decode as _, duration as _, escapes as _, fields as _, from_hcl1 as _, parse as _, parse_as_written as _, parse_with_errors as _, placeholder_values as _, ports as _, read_blocks as _, refusals as _, releases as _, stored_weight as _, validate as _};
use ::agent::jobspec::duration::{Nanos as _, format as _, parse as _};
use ::agent::jobspec::fields::{Field as _, Fields as _, Form as _, Release as _, fields as _};
use ::agent::jobspec::ports::{Port as _, PortUser as _, errors as _, needs_port as _, unknown_port_errors as _};
use ::agent::jobspec::releases::{CHANGES as _, NEWEST as _, Release as _, has_change as _};
use ::agent::leader::{Age as _, AllocsReply as _, AllocsRequest as _, AutopilotConfig as _, Health as _, HeartbeatRequest as _, LeaderState as _, MayRequest as _, RegisterRequest as _, ServerHealth as _, UpdateRequest as _, autopilot_config as _, autopilot_health as _, default_scheduler_config as _, garbage as _, launch as _, new_eval as _, new_root_key as _, node_evals as _, rpc_routes as _, scheduler_config as _, start as _};
use ::agent::periodic::{child as _, next as _, offspring as _, problems as _};
use ::agent::plant::{Plant as _, UnknownPlant as _, VARIABLE as _, is as _, plant as _, planted as _};
use ::agent::processes::{AgentProcess as _, CLUSTER as _, ENDED as _, GROUPS as _, HOLDER as _, KEPT as _, STARTED as _, State as _, end_with_supervisor as _, group_folders as _, groups as _, guard as _, namespaces as _, remove_groups as _, supervise as _};
use ::agent::raft::{RaftSettings as _, RaftStatus as _, Replica as _, ReplicaError as _, Store as _, StoreError as _, TypeConfig as _, routes as _};
use ::agent::rpc::{Callee as _, Caller as _, Kind as _, Listener as _, ListenerError as _, Pool as _, REVERSE_PATH as _, Reverse as _, ReverseError as _, RpcError as _, ServerClient as _, Tls as _, TlsError as _, TlsSettings as _};
use ::agent::scheduler::{DesiredUpdates as _, Outcome as _, annotations as _, dry_run as _, matches_datacenter as _, meets_constraint as _, pattern_error as _, process as _};
use ::agent::selftest::{main as _};
use ::agent::server::{Server as _, ServerError as _};
use ::agent::stand_in::{run as _};
use ::agent::state::{Applied as _, ArchiveError as _, ArchiveMeta as _, Command as _, DrainChange as _, Evals as _, Plan as _, State as _, Table as _, multierror as _, pack as _, unpack as _, unwrap as _, wrap as _};
use ::agent::tools::{OTHER_NAMES as _, after as _, arguments as _, data as _, df as _, net as _};
use ::agent::types::{AclPolicy as _, AclRole as _, AclToken as _, Affinity as _, AllocClientStatus as _, AllocDeploymentStatus as _, AllocDesiredStatus as _, AllocMetrics as _, AllocatedPort as _, Allocation as _, Constraint as _, Deployment as _, DeploymentState as _, DeploymentStatus as _, DesiredTransition as _, Disconnect as _, DispatchPayload as _, DrainStatus as _, DrainStrategy as _, DriverInfo as _, EvalStatus as _, EvalTrigger as _, Evaluation as _, Hook as _, Job as _, JobStatus as _, JobSubmission as _, JobType as _, LastDrain as _, Lifecycle as _, LogConfig as _, MigrateStrategy as _, Namespace as _, NamespaceCapabilities as _, Nanos as _, Network as _, Node as _, NodeEligibility as _, NodeEvent as _, NodeResources as _, NodeScoreMeta as _, NodeStatus as _, Parameterized as _, Periodic as _, PolicyLink as _, Port as _, RescheduleEvent as _, ReschedulePolicy as _, Resources as _, RestartPolicy as _, RoleLink as _, RootKey as _, SECOND as _, Scaling as _, ScalingEvent as _, Service as _, ServiceCheck as _, ServiceInstance as _, Spread as _, SpreadTarget as _, Task as _, TaskEvent as _, TaskGroup as _, TaskState as _, TaskStateKind as _, Template as _, TokenType as _, UpdateStrategy as _, Variable as _, service_port as _, unregistrable_service as _};
use ::agent::version::{ANNOUNCED as _, CannotFollow as _, FOLLOWED as _, NEWEST as _, OLDEST as _, parse as _};
use ::agent::workload::{Whoami as _, run as _};
fn BUILT_IN() { let _: &&str = &agent::BUILT_IN; }
fn TIME_SCALE() { let _: &&str = &agent::TIME_SCALE; }
fn acl_Acl(it: &agent::acl::Acl) {
    match it {
        agent::acl::Acl { .. } => { }
    }
}
fn acl_Acl_disabled() { let _: agent::acl::Acl = agent::acl::Acl::disabled(); }
fn acl_Acl_of(a0: &agent::state::State, a1: &str, a2: rehearse_hcl::duration::Nanos) { let _: Result<agent::acl::Acl, agent::acl::UnknownToken> = agent::acl::Acl::of(a0, a1, a2); }
fn acl_Acl_token(a0: &agent::acl::Acl) { let _: Option<&std::sync::Arc<agent::types::AclToken>> = agent::acl::Acl::token(a0); }
fn acl_Acl_is_management(a0: &agent::acl::Acl) { let _: bool = agent::acl::Acl::is_management(a0); }
fn acl_Acl_allows(a0: &agent::acl::Acl, a1: &str, a2: &str) { let _: bool = agent::acl::Acl::allows(a0, a1, a2); }
fn acl_Acl_sees(a0: &agent::acl::Acl, a1: &str) { let _: bool = agent::acl::Acl::sees(a0, a1); }
fn acl_Acl_variable(a0: &agent::acl::Acl, a1: &str, a2: &str, a3: &str) { let _: bool = agent::acl::Acl::variable(a0, a1, a2, a3); }
fn acl_Acl_any_variable(a0: &agent::acl::Acl, a1: &str, a2: &str) { let _: bool = agent::acl::Acl::any_variable(a0, a1, a2); }
fn acl_Acl_node(a0: &agent::acl::Acl, a1: agent::acl::Level) { let _: bool = agent::acl::Acl::node(a0, a1); }
fn acl_Acl_agent(a0: &agent::acl::Acl, a1: agent::acl::Level) { let _: bool = agent::acl::Acl::agent(a0, a1); }
fn acl_Acl_operator(a0: &agent::acl::Acl, a1: agent::acl::Level) { let _: bool = agent::acl::Acl::operator(a0, a1); }
fn acl_Acl_Traits() where agent::acl::Acl: Clone + Send + Sync + std::fmt::Debug {}
fn acl_Level(it: &agent::acl::Level) {
    match it {
        agent::acl::Level::None {  } => { }
        agent::acl::Level::Deny {  } => { }
        agent::acl::Level::Read {  } => { }
        agent::acl::Level::Write {  } => { }
    }
}
fn acl_Level_Traits() where agent::acl::Level: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug {}
fn acl_Policy(it: &agent::acl::Policy) {
    match it {
        agent::acl::Policy { node: a0, agent: a1, operator: a2, .. } => {
            let _: &agent::acl::Level = a0;
            let _: &agent::acl::Level = a1;
            let _: &agent::acl::Level = a2; }
    }
}
fn acl_Policy_parse(a0: &str) { let _: Result<agent::acl::Policy, agent::acl::PolicyError> = agent::acl::Policy::parse(a0); }
fn acl_Policy_join(a0: &mut agent::acl::Policy, a1: agent::acl::Policy) { let _: () = agent::acl::Policy::join(a0, a1); }
fn acl_Policy_holds(a0: &agent::acl::Policy, a1: &str, a2: &str) { let _: bool = agent::acl::Policy::holds(a0, a1, a2); }
fn acl_Policy_holds_variable(a0: &agent::acl::Policy, a1: &str, a2: &str, a3: &str) { let _: bool = agent::acl::Policy::holds_variable(a0, a1, a2, a3); }
fn acl_Policy_holds_some_variable(a0: &agent::acl::Policy, a1: &str, a2: &str) { let _: bool = agent::acl::Policy::holds_some_variable(a0, a1, a2); }
fn acl_Policy_names(a0: &agent::acl::Policy, a1: &str) { let _: bool = agent::acl::Policy::names(a0, a1); }
fn acl_Policy_Traits() where agent::acl::Policy: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn acl_PolicyError(it: &agent::acl::PolicyError) {
    match it {
        agent::acl::PolicyError { .. } => { }
    }
}
fn acl_PolicyError_Traits() where agent::acl::PolicyError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn acl_UnknownToken(it: &agent::acl::UnknownToken) {
    match it {
        agent::acl::UnknownToken {  } => { }
    }
}
fn acl_UnknownToken_Traits() where agent::acl::UnknownToken: Clone + Copy + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn acl_policies_of<'a>(a0: &'a agent::state::State, a1: &'a agent::types::AclToken) { let _: std::collections::BTreeSet<&'a str> = agent::acl::policies_of(a0, a1); }
fn client_AllocRequestError(it: &agent::client::AllocRequestError) {
    match it {
        agent::client::AllocRequestError::UnknownAllocation { 0: a0 } => {
            let _: &String = a0; }
        agent::client::AllocRequestError::UnknownTask { 0: a0 } => {
            let _: &String = a0; }
        agent::client::AllocRequestError::NoTask {  } => { }
        agent::client::AllocRequestError::NotRunning {  } => { }
    }
}
fn client_AllocRequestError_Traits() where agent::client::AllocRequestError: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::http::ApiError: From<agent::client::AllocRequestError> {}
fn client_CheckResult(it: &agent::client::CheckResult) {
    match it {
        agent::client::CheckResult { id: a0, mode: a1, status: a2, status_code: a3, output: a4, timestamp: a5, group: a6, task: a7, service: a8, check: a9 } => {
            let _: &String = a0;
            let _: &&'static str = a1;
            let _: &&'static str = a2;
            let _: &u16 = a3;
            let _: &String = a4;
            let _: &i64 = a5;
            let _: &String = a6;
            let _: &String = a7;
            let _: &String = a8;
            let _: &String = a9; }
    }
}
fn client_CheckResult_Traits() where agent::client::CheckResult: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn client_Client(it: &agent::client::Client) {
    match it {
        agent::client::Client { .. } => { }
    }
}
fn client_Client_start(a0: agent::client::ClientConfig, a1: std::sync::Arc<dyn agent::client::Servers>) { let _: Result<agent::client::Client, agent::client::StartError> = agent::client::Client::start(a0, a1); }
fn client_Client_node_id(a0: &agent::client::Client) { let _: &str = agent::client::Client::node_id(a0); }
fn client_Client_stats(a0: &agent::client::Client) { let _: agent::client::ClientStats = agent::client::Client::stats(a0); }
fn client_Client_alloc_dir(a0: &agent::client::Client, a1: &str) { let _: std::path::PathBuf = agent::client::Client::alloc_dir(a0, a1); }
fn client_Client_allocation(a0: &agent::client::Client, a1: &str) { let _: Option<agent::client::View> = agent::client::Client::allocation(a0, a1); }
fn client_Client_checks(a0: &agent::client::Client, a1: &str) { let _: Option<std::collections::BTreeMap<String, agent::client::CheckResult>> = agent::client::Client::checks(a0, a1); }
async fn client_Client_usage(a0: &agent::client::Client, a1: &str) { let _: Option<serde_json::Value> = agent::client::Client::usage(a0, a1).await; }
fn client_Client_host_usage(a0: &agent::client::Client) { let _: serde_json::Value = agent::client::Client::host_usage(a0); }
fn client_Client_secret_id(a0: &agent::client::Client) { let _: &str = agent::client::Client::secret_id(a0); }
fn client_Client_restart(a0: &agent::client::Client, a1: &str, a2: Option<&str>, a3: bool) { let _: Result<(), agent::client::AllocRequestError> = agent::client::Client::restart(a0, a1, a2, a3); }
fn client_Client_signal(a0: &agent::client::Client, a1: &str, a2: Option<&str>, a3: &str) { let _: Result<(), agent::client::AllocRequestError> = agent::client::Client::signal(a0, a1, a2, a3); }
fn client_Client_Traits() where agent::client::Client: Send + Sync {}
fn client_ClientConfig(it: &agent::client::ClientConfig) {
    match it {
        agent::client::ClientConfig { data_dir: a0, name: a1, region: a2, datacenter: a3, node_class: a4, node_pool: a5, meta: a6, options: a7, cpu_total: a8, memory_mb: a9, min_dynamic_port: a10, max_dynamic_port: a11, ip: a12, http_addr: a13, tls_enabled: a14, raw_exec: a15, docker: a16, version: a17 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &std::collections::BTreeMap<String, String> = a6;
            let _: &std::collections::BTreeMap<String, String> = a7;
            let _: &Option<i64> = a8;
            let _: &Option<i64> = a9;
            let _: &u16 = a10;
            let _: &u16 = a11;
            let _: &std::net::Ipv4Addr = a12;
            let _: &std::net::SocketAddr = a13;
            let _: &bool = a14;
            let _: &bool = a15;
            let _: &Option<agent::drivers::docker::Docker> = a16;
            let _: &String = a17; }
    }
}
fn client_ClientConfig_Traits() where agent::client::ClientConfig: Clone + Send + Sync + std::fmt::Debug {}
fn client_ClientStats(it: &agent::client::ClientStats) {
    match it {
        agent::client::ClientStats { known_servers: a0, num_allocations: a1, last_heartbeat: a2, heartbeat_ttl: a3 } => {
            let _: &Vec<std::net::SocketAddr> = a0;
            let _: &usize = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &std::time::Duration = a3; }
    }
}
fn client_ClientStats_Traits() where agent::client::ClientStats: Clone + Default + Send + Sync + std::fmt::Debug {}
fn client_HeartbeatReply(it: &agent::client::HeartbeatReply) {
    match it {
        agent::client::HeartbeatReply { ttl: a0, servers: a1 } => {
            let _: &std::time::Duration = a0;
            let _: &Vec<std::net::SocketAddr> = a1; }
    }
}
fn client_HeartbeatReply_Traits() where agent::client::HeartbeatReply: Clone + Default + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn client_Servers_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl agent::client::Servers for Outside {
        fn register<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 agent::types::Node) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<agent::client::HeartbeatReply, agent::client::ServersError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn heartbeat<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str, _: agent::types::NodeStatus) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<agent::client::HeartbeatReply, agent::client::ServersError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn allocs<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str, _: u64, _: std::time::Duration) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(u64, Vec<agent::types::Allocation>), agent::client::ServersError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn update_allocs<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str, _: Vec<agent::types::Allocation>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), agent::client::ServersError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn template_data<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str, _: &'life3 str, _: &'life4 agent::client::template::Question) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Option<serde_json::Value>, agent::client::ServersError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { any() }
    }
}
fn client_Servers_Dyn(_: &dyn agent::client::Servers) {}
fn client_ServersError(it: &agent::client::ServersError) {
    match it {
        agent::client::ServersError::Unavailable { 0: a0 } => {
            let _: &String = a0; }
        agent::client::ServersError::Refused { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn client_ServersError_Traits() where agent::client::ServersError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn client_StartError(it: &agent::client::StartError) {
    match it {
        agent::client::StartError::State { action: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
    }
}
fn client_StartError_Traits() where agent::client::StartError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::client_agent::ClientAgentError: From<agent::client::StartError> {}
fn client_View(it: &agent::client::View) {
    match it {
        agent::client::View { namespace: a0, tasks: a1, processes: a2, containers: a3, checks: a4 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, agent::types::TaskState> = a1;
            let _: &std::collections::BTreeMap<String, i32> = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &std::collections::BTreeMap<String, agent::client::CheckResult> = a4; }
    }
}
fn client_View_Traits() where agent::client::View: Clone + Default + Send + Sync + std::fmt::Debug {}
fn client_files_FileError(it: &agent::client::files::FileError) {
    match it {
        agent::client::files::FileError::Escapes {  } => { }
        agent::client::files::FileError::Secret { 0: a0 } => {
            let _: &String = a0; }
        agent::client::files::FileError::System { action: a0, path: a1, problem: a2 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &String = a2; }
        agent::client::files::FileError::IsDirectory { 0: a0 } => {
            let _: &String = a0; }
        agent::client::files::FileError::NoLogs { task: a0, kind: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn client_files_FileError_Traits() where agent::client::files::FileError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::http::ApiError: From<agent::client::files::FileError> {}
fn client_files_FileInfo(it: &agent::client::files::FileInfo) {
    match it {
        agent::client::files::FileInfo { name: a0, is_dir: a1, size: a2, file_mode: a3, mod_time: a4, content_type: a5 } => {
            let _: &String = a0;
            let _: &bool = a1;
            let _: &u64 = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5; }
    }
}
fn client_files_FileInfo_Traits() where agent::client::files::FileInfo: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn client_files_Logs(it: &agent::client::files::Logs) {
    match it {
        agent::client::files::Logs { dir: a0, task: a1, kind: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn client_files_Logs_Traits() where agent::client::files::Logs: Clone + Send + Sync + std::fmt::Debug {}
fn client_files_Origin(it: &agent::client::files::Origin) {
    match it {
        agent::client::files::Origin::Start {  } => { }
        agent::client::files::Origin::End {  } => { }
    }
}
fn client_files_Origin_Traits() where agent::client::files::Origin: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_files_Piece(it: &agent::client::files::Piece) {
    match it {
        agent::client::files::Piece::Data { file: a0, offset: a1, data: a2 } => {
            let _: &String = a0;
            let _: &u64 = a1;
            let _: &bytes::Bytes = a2; }
        agent::client::files::Piece::Event { file: a0, event: a1 } => {
            let _: &String = a0;
            let _: &&'static str = a1; }
    }
}
fn client_files_Piece_Traits() where agent::client::files::Piece: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_files_PieceStream() { let _: &tokio::sync::mpsc::Receiver<agent::client::files::Piece> = &*any::<&agent::client::files::PieceStream>(); }
fn client_files_Source(it: &agent::client::files::Source) {
    match it {
        agent::client::files::Source::File { 0: a0, 1: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
        agent::client::files::Source::Logs { 0: a0 } => {
            let _: &agent::client::files::Logs = a0; }
    }
}
fn client_files_Source_Traits() where agent::client::files::Source: Clone + Send + Sync + std::fmt::Debug {}
fn client_files_follow(a0: agent::client::files::Source, a1: u64, a2: agent::client::files::Origin, a3: bool, a4: Option<u64>) { let _: Result<agent::client::files::PieceStream, agent::client::files::FileError> = agent::client::files::follow(a0, a1, a2, a3, a4); }
fn client_files_framed_body(a0: agent::client::files::PieceStream) { let _: axum::body::Body = agent::client::files::framed_body(a0); }
fn client_files_list(a0: &std::path::Path, a1: &str) { let _: Result<Vec<agent::client::files::FileInfo>, agent::client::files::FileError> = agent::client::files::list(a0, a1); }
fn client_files_locate(a0: &std::path::Path, a1: &str) { let _: Result<std::path::PathBuf, agent::client::files::FileError> = agent::client::files::locate(a0, a1); }
fn client_files_plain_body(a0: agent::client::files::PieceStream) { let _: axum::body::Body = agent::client::files::plain_body(a0); }
fn client_files_resolve_file(a0: &std::path::Path, a1: &str) { let _: Result<std::path::PathBuf, agent::client::files::FileError> = agent::client::files::resolve_file(a0, a1); }
fn client_files_stat(a0: &std::path::Path, a1: &str) { let _: Result<agent::client::files::FileInfo, agent::client::files::FileError> = agent::client::files::stat(a0, a1); }
fn client_template_Answers() { let _: &std::collections::BTreeMap<agent::client::template::Question, Option<serde_json::Value>> = &*any::<&agent::client::template::Answers>(); }
fn client_template_Call(it: &agent::client::template::Call) {
    match it {
        agent::client::template::Call { function: a0, arguments: a1, span: a2, argument_spans: a3, answer: a4, fields: a5 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1;
            let _: &std::ops::Range<usize> = a2;
            let _: &Vec<std::ops::Range<usize>> = a3;
            let _: &serde_json::Value = a4;
            let _: &Vec<String> = a5; }
    }
}
fn client_template_Call_Traits() where agent::client::template::Call: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_template_Outcome(it: &agent::client::template::Outcome) {
    match it {
        agent::client::template::Outcome::Text { 0: a0 } => {
            let _: &String = a0; }
        agent::client::template::Outcome::NeedsData { 0: a0 } => {
            let _: &std::collections::BTreeSet<agent::client::template::Question> = a0; }
    }
}
fn client_template_Outcome_Traits() where agent::client::template::Outcome: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn client_template_Question(it: &agent::client::template::Question) {
    match it {
        agent::client::template::Question::Variable { 0: a0 } => {
            let _: &String = a0; }
        agent::client::template::Question::Variables { 0: a0 } => {
            let _: &String = a0; }
        agent::client::template::Question::Service { 0: a0 } => {
            let _: &String = a0; }
        agent::client::template::Question::Services {  } => { }
    }
}
fn client_template_Question_Traits() where agent::client::template::Question: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn client_template_not_simulated(a0: &agent::types::Template) { let _: Option<String> = agent::client::template::not_simulated(a0); }
fn client_template_render(a0: &agent::types::Template, a1: &dyn Fn(&str) -> Option<String>, a2: &agent::client::template::Answers) { let _: Result<agent::client::template::Outcome, String> = agent::client::template::render(a0, a1, a2); }
fn client_template_survey(a0: &agent::types::Template, a1: &dyn Fn(&str) -> Option<String>) { let _: Result<Vec<agent::client::template::Call>, String> = agent::client::template::survey(a0, a1); }
fn client_template_variables(a0: &str) { let _: Result<Vec<(String, String)>, String> = agent::client::template::variables(a0); }
fn client_agent_ClientAgent(it: &agent::client_agent::ClientAgent) {
    match it {
        agent::client_agent::ClientAgent { .. } => { }
    }
}
async fn client_agent_ClientAgent_start(a0: &agent::config::AgentConfig, a1: &agent::config::ClientOptions, a2: agent::http::AgentInfo, a3: agent::rpc::Pool, a4: Option<std::sync::Arc<agent::rpc::Tls>>) { let _: Result<agent::client_agent::ClientAgent, agent::client_agent::ClientAgentError> = agent::client_agent::ClientAgent::start(a0, a1, a2, a3, a4).await; }
fn client_agent_ClientAgent_Traits() where agent::client_agent::ClientAgent: Send + Sync + std::fmt::Debug {}
fn client_agent_ClientAgentError(it: &agent::client_agent::ClientAgentError) {
    match it {
        agent::client_agent::ClientAgentError::Config { 0: a0 } => {
            let _: &agent::config::ConfigError = a0; }
        agent::client_agent::ClientAgentError::Listener { 0: a0 } => {
            let _: &agent::rpc::ListenerError = a0; }
        agent::client_agent::ClientAgentError::System { 0: a0 } => {
            let _: &std::io::Error = a0; }
        agent::client_agent::ClientAgentError::Client { 0: a0 } => {
            let _: &agent::client::StartError = a0; }
    }
}
fn client_agent_ClientAgentError_Traits() where agent::client_agent::ClientAgentError: From<agent::client::StartError> + From<agent::config::ConfigError> + From<agent::rpc::ListenerError> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn clock_AHEAD_FILE() { let _: &&str = &agent::clock::AHEAD_FILE; }
fn clock_ahead() { let _: i64 = agent::clock::ahead(); }
fn clock_from_rfc3339(a0: &str) { let _: Option<rehearse_hcl::duration::Nanos> = agent::clock::from_rfc3339(a0); }
fn clock_machines() { let _: rehearse_hcl::duration::Nanos = agent::clock::machines(); }
fn clock_now() { let _: rehearse_hcl::duration::Nanos = agent::clock::now(); }
fn clock_rfc3339(a0: rehearse_hcl::duration::Nanos) { let _: String = agent::clock::rfc3339(a0); }
fn clock_scale() { let _: f64 = agent::clock::scale(); }
fn clock_scaled(a0: std::time::Duration) { let _: std::time::Duration = agent::clock::scaled(a0); }
fn clock_scaled_nanos(a0: rehearse_hcl::duration::Nanos) { let _: std::time::Duration = agent::clock::scaled_nanos(a0); }
fn clock_scaled_time(a0: rehearse_hcl::duration::Nanos) { let _: rehearse_hcl::duration::Nanos = agent::clock::scaled_time(a0); }
fn clock_set_ahead(a0: i64) { let _: () = agent::clock::set_ahead(a0); }
fn clock_set_scale(a0: f64) { let _: () = agent::clock::set_scale(a0); }
async fn clock_sleep(a0: std::time::Duration) { let _: () = agent::clock::sleep(a0).await; }
fn cloud_AUTHORITY_FILE() { let _: &&str = &agent::cloud::AUTHORITY_FILE; }
fn cloud_Answer(it: &agent::cloud::Answer) {
    match it {
        agent::cloud::Answer { status: a0, content_type: a1, text: a2, extra: a3, log: a4 } => {
            let _: &axum::http::StatusCode = a0;
            let _: &&'static str = a1;
            let _: &String = a2;
            let _: &Option<(&'static str, String)> = a3;
            let _: &Option<String> = a4; }
    }
}
fn cloud_Answer_Traits() where agent::cloud::Answer: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn cloud_ArgumentsError(it: &agent::cloud::ArgumentsError) {
    match it {
        agent::cloud::ArgumentsError { .. } => { }
    }
}
fn cloud_ArgumentsError_Traits() where agent::cloud::ArgumentsError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::cloud::JoinError: From<agent::cloud::ArgumentsError> {}
fn cloud_AwsRequest(it: &agent::cloud::AwsRequest) {
    match it {
        agent::cloud::AwsRequest { from: a0, method: a1, uri: a2, headers: a3, body: a4 } => {
            let _: &std::net::IpAddr = a0;
            let _: &axum::http::Method = a1;
            let _: &axum::http::Uri = a2;
            let _: &axum::http::HeaderMap = a3;
            let _: &bytes::Bytes = a4; }
    }
}
fn cloud_AwsRequest_new(a0: std::net::IpAddr, a1: &str, a2: &str, a3: &[(&str, &str)], a4: &str) { let _: Option<agent::cloud::AwsRequest> = agent::cloud::AwsRequest::new(a0, a1, a2, a3, a4); }
fn cloud_AwsRequest_Traits() where agent::cloud::AwsRequest: Clone + Send + Sync + std::fmt::Debug {}
fn cloud_CERTIFICATE_FILE() { let _: &&str = &agent::cloud::CERTIFICATE_FILE; }
fn cloud_Cloud(it: &agent::cloud::Cloud) {
    match it {
        agent::cloud::Cloud { region: a0, machines: a1 } => {
            let _: &String = a0;
            let _: &Vec<agent::cloud::Machine> = a1; }
    }
}
fn cloud_Cloud_Traits() where agent::cloud::Cloud: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn cloud_Discovery(it: &agent::cloud::Discovery) {
    match it {
        agent::cloud::Discovery { .. } => { }
    }
}
async fn cloud_Discovery_addresses(a0: &agent::cloud::Discovery, a1: &str) { let _: Result<Vec<std::net::Ipv4Addr>, agent::cloud::JoinError> = agent::cloud::Discovery::addresses(a0, a1).await; }
fn cloud_Discovery_Traits() where agent::cloud::Discovery: Clone + Default + Send + Sync + std::fmt::Debug {}
fn cloud_Endpoint(it: &agent::cloud::Endpoint) {
    match it {
        agent::cloud::Endpoint { .. } => { }
    }
}
async fn cloud_Endpoint_start(a0: &[std::net::Ipv4Addr]) { let _: Result<agent::cloud::Endpoint, agent::rpc::ListenerError> = agent::cloud::Endpoint::start(a0).await; }
fn cloud_Endpoint_address(a0: &agent::cloud::Endpoint) { let _: std::net::SocketAddr = agent::cloud::Endpoint::address(a0); }
fn cloud_Endpoint_answer(a0: &agent::cloud::Endpoint, a1: bool) { let _: () = agent::cloud::Endpoint::answer(a0, a1); }
fn cloud_Endpoint_refused(a0: &agent::cloud::Endpoint) { let _: u64 = agent::cloud::Endpoint::refused(a0); }
fn cloud_Endpoint_join_text(a0: &agent::cloud::Endpoint) { let _: String = agent::cloud::Endpoint::join_text(a0); }
fn cloud_Endpoint_Traits() where agent::cloud::Endpoint: Send + Sync + std::fmt::Debug {}
fn cloud_JoinError(it: &agent::cloud::JoinError) {
    match it {
        agent::cloud::JoinError::Arguments { 0: a0 } => {
            let _: &agent::cloud::ArgumentsError = a0; }
        agent::cloud::JoinError::Provider { 0: a0 } => {
            let _: &String = a0; }
        agent::cloud::JoinError::Document { 0: a0 } => {
            let _: &String = a0; }
        agent::cloud::JoinError::Describe { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn cloud_JoinError_Traits() where agent::cloud::JoinError: From<agent::cloud::ArgumentsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn cloud_KEY_FILE() { let _: &&str = &agent::cloud::KEY_FILE; }
fn cloud_MACHINES_FILE() { let _: &&str = &agent::cloud::MACHINES_FILE; }
fn cloud_METADATA() { let _: &std::net::Ipv4Addr = &agent::cloud::METADATA; }
fn cloud_Machine(it: &agent::cloud::Machine) {
    match it {
        agent::cloud::Machine { name: a0, address: a1, link_local: a2, instance_type: a3, image: a4, zone: a5, architecture: a6, tags: a7, metadata: a8, tokens: a9, shows_tags: a10, role: a11, may_describe: a12 } => {
            let _: &String = a0;
            let _: &std::net::Ipv4Addr = a1;
            let _: &std::net::Ipv4Addr = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &std::collections::BTreeMap<String, String> = a7;
            let _: &bool = a8;
            let _: &bool = a9;
            let _: &bool = a10;
            let _: &Option<String> = a11;
            let _: &bool = a12; }
    }
}
fn cloud_Machine_instance_metadata(a0: &agent::cloud::Machine, a1: &str) { let _: std::collections::BTreeMap<String, String> = agent::cloud::Machine::instance_metadata(a0, a1); }
fn cloud_Machine_id(a0: &agent::cloud::Machine) { let _: String = agent::cloud::Machine::id(a0); }
fn cloud_Machine_Traits() where agent::cloud::Machine: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn cloud_Responder(it: &agent::cloud::Responder) {
    match it {
        agent::cloud::Responder { .. } => { }
    }
}
fn cloud_Responder_new(a0: agent::cloud::Cloud) { let _: agent::cloud::Responder = agent::cloud::Responder::new(a0); }
fn cloud_Responder_metadata(a0: &agent::cloud::Responder, a1: &agent::cloud::AwsRequest) { let _: agent::cloud::Answer = agent::cloud::Responder::metadata(a0, a1); }
fn cloud_Responder_ec2(a0: &agent::cloud::Responder, a1: &agent::cloud::AwsRequest) { let _: agent::cloud::Answer = agent::cloud::Responder::ec2(a0, a1); }
fn cloud_Responder_Traits() where agent::cloud::Responder: Send + Sync + std::fmt::Debug {}
fn cloud_arguments(a0: &str) { let _: Result<std::collections::BTreeMap<String, String>, agent::cloud::ArgumentsError> = agent::cloud::arguments(a0); }
fn cloud_run(a0: &[String]) { let _: std::process::ExitCode = agent::cloud::run(a0); }
fn cloud_sign_Keys<'a>(it: &agent::cloud::sign::Keys<'a>) {
    match it {
        agent::cloud::sign::Keys { id: a0, secret: a1, token: a2 } => {
            let _: &&'a str = a0;
            let _: &&'a str = a1;
            let _: &Option<&'a str> = a2; }
    }
}
fn cloud_sign_Keys_Traits() where agent::cloud::sign::Keys<'static>: Clone + Copy + Send + Sync {}
fn cloud_sign_Request<'a>(it: &agent::cloud::sign::Request<'a>) {
    match it {
        agent::cloud::sign::Request { method: a0, host: a1, path: a2, query: a3, headers: a4, body: a5 } => {
            let _: &&'a str = a0;
            let _: &&'a str = a1;
            let _: &&'a str = a2;
            let _: &&'a str = a3;
            let _: &&'a [(&'static str, String)] = a4;
            let _: &&'a [u8] = a5; }
    }
}
fn cloud_sign_Request_Traits() where agent::cloud::sign::Request<'static>: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn cloud_sign_escaped(a0: &str) { let _: String = agent::cloud::sign::escaped(a0); }
fn cloud_sign_headers(a0: &agent::cloud::sign::Request<'_>, a1: &agent::cloud::sign::Keys<'_>, a2: &str, a3: &str, a4: &str) { let _: Vec<(&'static str, String)> = agent::cloud::sign::headers(a0, a1, a2, a3, a4); }
fn config_Addresses(it: &agent::config::Addresses) {
    match it {
        agent::config::Addresses { http: a0, rpc: a1, serf: a2 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &std::net::SocketAddr = a1;
            let _: &std::net::SocketAddr = a2; }
    }
}
fn config_Addresses_Traits() where agent::config::Addresses: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_AgentConfig(it: &agent::config::AgentConfig) {
    match it {
        agent::config::AgentConfig { name: a0, region: a1, datacenter: a2, data_dir: a3, log_level: a4, bind: a5, advertise: a6, server: a7, client: a8, acl_enabled: a9, tls: a10, autopilot: a11, raw_exec: a12, inert: a13, shown: a14, files: a15 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &std::path::PathBuf = a3;
            let _: &String = a4;
            let _: &agent::config::Addresses = a5;
            let _: &agent::config::Addresses = a6;
            let _: &Option<agent::config::ServerOptions> = a7;
            let _: &Option<agent::config::ClientOptions> = a8;
            let _: &bool = a9;
            let _: &agent::rpc::TlsSettings = a10;
            let _: &agent::config::AutopilotOptions = a11;
            let _: &bool = a12;
            let _: &std::collections::BTreeSet<String> = a13;
            let _: &serde_json::Value = a14;
            let _: &agent::config::hcl::Block = a15; }
    }
}
fn config_AgentConfig_Traits() where agent::config::AgentConfig: Clone + Send + Sync + std::fmt::Debug {}
fn config_AutopilotOptions(it: &agent::config::AutopilotOptions) {
    match it {
        agent::config::AutopilotOptions { cleanup_dead_servers: a0, last_contact_threshold: a1, max_trailing_logs: a2, min_quorum: a3, server_stabilization_time: a4 } => {
            let _: &Option<bool> = a0;
            let _: &Option<std::time::Duration> = a1;
            let _: &Option<u64> = a2;
            let _: &Option<u64> = a3;
            let _: &Option<std::time::Duration> = a4; }
    }
}
fn config_AutopilotOptions_Traits() where agent::config::AutopilotOptions: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_ClientOptions(it: &agent::config::ClientOptions) {
    match it {
        agent::config::ClientOptions { servers: a0, node_class: a1, node_pool: a2, meta: a3, options: a4, network_interface: a5, cpu_total_compute: a6, memory_total_mb: a7, min_dynamic_port: a8, max_dynamic_port: a9 } => {
            let _: &Vec<String> = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &std::collections::BTreeMap<String, String> = a4;
            let _: &Option<String> = a5;
            let _: &Option<u64> = a6;
            let _: &Option<u64> = a7;
            let _: &u16 = a8;
            let _: &u16 = a9; }
    }
}
fn config_ClientOptions_task_ip(a0: &agent::config::ClientOptions, a1: std::net::SocketAddr) { let _: Result<std::net::Ipv4Addr, agent::config::ConfigError> = agent::config::ClientOptions::task_ip(a0, a1); }
fn config_ClientOptions_Traits() where agent::config::ClientOptions: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_ConfigError(it: &agent::config::ConfigError) {
    match it {
        agent::config::ConfigError { 0: a0 } => {
            let _: &Vec<String> = a0; }
    }
}
fn config_ConfigError_Traits() where agent::client_agent::ClientAgentError: From<agent::config::ConfigError>, agent::config::ConfigError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn config_Part<F: 'static>(it: &agent::config::Part<F>) {
    match it {
        agent::config::Part { key: a0, place: a1, rows: a2 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &&'static [(&'static str, &'static str, F)] = a2; }
    }
}
fn config_Part_rows<F: Copy>(a0: &agent::config::Part<F>) { let _: &dyn Iterator<Item = (String, String, F)> = &agent::config::Part::<F>::rows(a0); }
fn config_ServerOptions(it: &agent::config::ServerOptions) {
    match it {
        agent::config::ServerOptions { bootstrap_expect: a0, encrypt: a1, join: a2, raft_multiplier: a3, raft_snapshot_threshold: a4, raft_trailing_logs: a5, heartbeat_grace: a6, min_heartbeat_ttl: a7, max_heartbeats_per_second: a8, failover_heartbeat_ttl: a9, scheduler: a10 } => {
            let _: &u64 = a0;
            let _: &Option<Vec<u8>> = a1;
            let _: &Vec<String> = a2;
            let _: &u32 = a3;
            let _: &u64 = a4;
            let _: &u64 = a5;
            let _: &std::time::Duration = a6;
            let _: &std::time::Duration = a7;
            let _: &f64 = a8;
            let _: &std::time::Duration = a9;
            let _: &Option<serde_json::Value> = a10; }
    }
}
fn config_ServerOptions_Traits() where agent::config::ServerOptions: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_Block(it: &agent::config::hcl::Block) {
    match it {
        agent::config::hcl::Block { items: a0 } => {
            let _: &Vec<agent::config::hcl::Item> = a0; }
    }
}
fn config_hcl_Block_get(a0: &agent::config::hcl::Block, a1: &str) { let _: Option<&agent::config::hcl::Value> = agent::config::hcl::Block::get(a0, a1); }
fn config_hcl_Block_Traits() where agent::config::hcl::Block: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_Item(it: &agent::config::hcl::Item) {
    match it {
        agent::config::hcl::Item { key: a0, value: a1, at: a2 } => {
            let _: &String = a0;
            let _: &agent::config::hcl::Value = a1;
            let _: &agent::config::hcl::Position = a2; }
    }
}
fn config_hcl_Item_Traits() where agent::config::hcl::Item: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_Position(it: &agent::config::hcl::Position) {
    match it {
        agent::config::hcl::Position { line: a0, column: a1 } => {
            let _: &usize = a0;
            let _: &usize = a1; }
    }
}
fn config_hcl_Position_Traits() where agent::config::hcl::Position: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_SyntaxError(it: &agent::config::hcl::SyntaxError) {
    match it {
        agent::config::hcl::SyntaxError { at: a0, problem: a1 } => {
            let _: &agent::config::hcl::Position = a0;
            let _: &String = a1; }
    }
}
fn config_hcl_SyntaxError_Traits() where agent::config::hcl::SyntaxError: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_Value(it: &agent::config::hcl::Value) {
    match it {
        agent::config::hcl::Value::Text { 0: a0 } => {
            let _: &String = a0; }
        agent::config::hcl::Value::Number { 0: a0 } => {
            let _: &f64 = a0; }
        agent::config::hcl::Value::Bool { 0: a0 } => {
            let _: &bool = a0; }
        agent::config::hcl::Value::List { 0: a0 } => {
            let _: &Vec<agent::config::hcl::Value> = a0; }
        agent::config::hcl::Value::Block { 0: a0 } => {
            let _: &agent::config::hcl::Block = a0; }
    }
}
fn config_hcl_Value_Traits() where agent::config::hcl::Value: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn config_hcl_parse(a0: &str) { let _: Result<agent::config::hcl::Block, agent::config::hcl::SyntaxError> = agent::config::hcl::parse(a0); }
fn config_load(a0: &[std::path::PathBuf]) { let _: Result<agent::config::AgentConfig, agent::config::ConfigError> = agent::config::load(a0); }
fn consensus_Consensus_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl agent::consensus::Consensus for Outside {
        fn snapshot(self: &Self) -> std::sync::Arc<agent::state::State> { any() }
        fn applied(self: &Self) -> tokio::sync::watch::Receiver<u64> { any() }
        fn leadership(self: &Self) -> tokio::sync::watch::Receiver<agent::consensus::Leadership> { any() }
        fn propose<'life0, 'async_trait>(self: &'life0 Self, _: agent::state::Command) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<agent::state::Applied, agent::consensus::ConsensusError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn read_barrier<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), agent::consensus::ConsensusError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn change_peers<'life0, 'async_trait>(self: &'life0 Self, _: agent::consensus::PeerChange) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), agent::consensus::ConsensusError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn transfer_leadership<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), agent::consensus::ConsensusError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn peers(self: &Self) -> Vec<agent::consensus::Peer> { any() }
        fn events(self: &Self) -> std::sync::Arc<agent::events::EventLog> { any() }
        fn members(self: &Self) -> Vec<agent::consensus::Member> { any() }
    }
}
fn consensus_Consensus_Dyn(_: &dyn agent::consensus::Consensus) {}
fn consensus_ConsensusError(it: &agent::consensus::ConsensusError) {
    match it {
        agent::consensus::ConsensusError::NotLeader { 0: a0 } => {
            let _: &Option<std::net::SocketAddr> = a0; }
        agent::consensus::ConsensusError::NoQuorum { 0: a0 } => {
            let _: &String = a0; }
        agent::consensus::ConsensusError::Fatal { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn consensus_ConsensusError_Traits() where agent::consensus::ConsensusError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::http::ApiError: From<agent::consensus::ConsensusError> {}
fn consensus_KeyRequest(it: &agent::consensus::KeyRequest) {
    match it {
        agent::consensus::KeyRequest { verb: a0, key: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn consensus_KeyRequest_Traits() where agent::consensus::KeyRequest: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn consensus_Leadership(it: &agent::consensus::Leadership) {
    match it {
        agent::consensus::Leadership { term: a0, leader: a1, is_self: a2 } => {
            let _: &u64 = a0;
            let _: &Option<std::net::SocketAddr> = a1;
            let _: &bool = a2; }
    }
}
fn consensus_Leadership_Traits() where agent::consensus::Leadership: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn consensus_Member(it: &agent::consensus::Member) {
    match it {
        agent::consensus::Member { name: a0, address: a1, status: a2, tags: a3 } => {
            let _: &String = a0;
            let _: &std::net::SocketAddr = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn consensus_Member_Traits() where agent::consensus::Member: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn consensus_Membership_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl agent::consensus::Membership for Outside {
        fn join<'life0, 'async_trait>(self: &'life0 Self, _: Vec<String>) -> std::pin::Pin<Box<dyn std::future::Future<Output = (usize, Vec<String>)> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn leave_for<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: bool) -> std::pin::Pin<Box<dyn std::future::Future<Output = ()> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn keys<'life0, 'async_trait>(self: &'life0 Self, _: agent::consensus::KeyRequest) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<String>, String>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
    }
}
fn consensus_Membership_Dyn(_: &dyn agent::consensus::Membership) {}
fn consensus_Peer(it: &agent::consensus::Peer) {
    match it {
        agent::consensus::Peer { id: a0, name: a1, address: a2, voter: a3, last_index: a4, last_contact_ms: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &std::net::SocketAddr = a2;
            let _: &bool = a3;
            let _: &Option<u64> = a4;
            let _: &Option<u64> = a5; }
    }
}
fn consensus_Peer_Traits() where agent::consensus::Peer: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn consensus_PeerChange(it: &agent::consensus::PeerChange) {
    match it {
        agent::consensus::PeerChange::Add { id: a0, address: a1 } => {
            let _: &String = a0;
            let _: &std::net::SocketAddr = a1; }
        agent::consensus::PeerChange::Promote { id: a0 } => {
            let _: &String = a0; }
        agent::consensus::PeerChange::Remove { id: a0 } => {
            let _: &String = a0; }
    }
}
fn consensus_PeerChange_Traits() where agent::consensus::PeerChange: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn deployments_Advance(it: &agent::deployments::Advance) {
    match it {
        agent::deployments::Advance { commands: a0, wake_at: a1 } => {
            let _: &Vec<agent::state::Command> = a0;
            let _: &Option<rehearse_hcl::duration::Nanos> = a1; }
    }
}
fn deployments_Advance_Traits() where agent::deployments::Advance: Default + Send + Sync + std::fmt::Debug {}
fn deployments_advance(a0: &agent::state::State, a1: rehearse_hcl::duration::Nanos) { let _: agent::deployments::Advance = agent::deployments::advance(a0, a1); }
fn deployments_failure_command(a0: &agent::state::State, a1: &agent::types::Deployment, a2: &str, a3: bool, a4: rehearse_hcl::duration::Nanos) { let _: agent::state::Command = agent::deployments::failure_command(a0, a1, a2, a3, a4); }
fn deployments_watcher_eval(a0: &agent::state::State, a1: &agent::types::Deployment, a2: rehearse_hcl::duration::Nanos) { let _: Option<agent::types::Evaluation> = agent::deployments::watcher_eval(a0, a1, a2); }
fn docker_CLIENT() { let _: &&str = &agent::docker::CLIENT; }
fn docker_CLIENTS_DIR() { let _: &&str = &agent::docker::CLIENTS_DIR; }
fn docker_CLIENT_DIR() { let _: &&str = &agent::docker::CLIENT_DIR; }
fn docker_ENGINE_SOCKET() { let _: &&str = &agent::docker::ENGINE_SOCKET; }
fn docker_ENGINE_VERSION() { let _: &&str = &agent::docker::ENGINE_VERSION; }
fn docker_NETWORK() { let _: &&str = &agent::docker::NETWORK; }
fn docker_ROLE() { let _: &&str = &agent::docker::ROLE; }
fn docker_RUN() { let _: &&str = &agent::docker::RUN; }
fn docker_SHARED_VOLUME() { let _: &&str = &agent::docker::SHARED_VOLUME; }
fn docker_SOCKET() { let _: &&str = &agent::docker::SOCKET; }
fn docker_TASK() { let _: &&str = &agent::docker::TASK; }
fn docker_allows_capability(a0: &str) { let _: bool = agent::docker::allows_capability(a0); }
fn docker_allows_security_option(a0: &str) { let _: bool = agent::docker::allows_security_option(a0); }
fn docker_run(a0: &[String]) { let _: std::process::ExitCode = agent::docker::run(a0); }
fn drivers_RunningTask(it: &agent::drivers::RunningTask) {
    match it {
        agent::drivers::RunningTask::Process { 0: a0 } => {
            let _: &agent::drivers::raw_exec::Process = a0; }
        agent::drivers::RunningTask::Container { 0: a0 } => {
            let _: &agent::drivers::docker::Container = a0; }
    }
}
fn drivers_RunningTask_handle(a0: &agent::drivers::RunningTask) { let _: agent::drivers::TaskHandle = agent::drivers::RunningTask::handle(a0); }
async fn drivers_RunningTask_wait(a0: &mut agent::drivers::RunningTask) { let _: agent::drivers::raw_exec::Exit = agent::drivers::RunningTask::wait(a0).await; }
fn drivers_RunningTask_signal(a0: &agent::drivers::RunningTask) { let _: () = agent::drivers::RunningTask::signal(a0, any()); }
fn drivers_RunningTask_Traits() where agent::drivers::RunningTask: Send + Sync {}
fn drivers_TaskHandle(it: &agent::drivers::TaskHandle) {
    match it {
        agent::drivers::TaskHandle::Process { 0: a0 } => {
            let _: &agent::drivers::raw_exec::ProcessHandle = a0; }
        agent::drivers::TaskHandle::Container { 0: a0 } => {
            let _: &agent::drivers::docker::ContainerHandle = a0; }
    }
}
fn drivers_TaskHandle_is_recoverable(a0: &agent::drivers::TaskHandle) { let _: bool = agent::drivers::TaskHandle::is_recoverable(a0); }
fn drivers_TaskHandle_Traits() where agent::drivers::TaskHandle: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn drivers_docker_Container(it: &agent::drivers::docker::Container) {
    match it {
        agent::drivers::docker::Container { .. } => { }
    }
}
fn drivers_docker_Container_handle(a0: &agent::drivers::docker::Container) { let _: agent::drivers::docker::ContainerHandle = agent::drivers::docker::Container::handle(a0); }
async fn drivers_docker_Container_wait(a0: &mut agent::drivers::docker::Container) { let _: agent::drivers::raw_exec::Exit = agent::drivers::docker::Container::wait(a0).await; }
fn drivers_docker_Container_signal(a0: &agent::drivers::docker::Container) { let _: () = agent::drivers::docker::Container::signal(a0, any()); }
fn drivers_docker_Container_Traits() where agent::drivers::docker::Container: Send + Sync {}
fn drivers_docker_ContainerContext<'a>(it: &agent::drivers::docker::ContainerContext<'a>) {
    match it {
        agent::drivers::docker::ContainerContext { env: a0, user: a1, alloc: a2, ports: a3, cpu: a4, memory: a5, shared: a6, dir: a7 } => {
            let _: &&'a std::collections::BTreeMap<String, String> = a0;
            let _: &&'a str = a1;
            let _: &&'a str = a2;
            let _: &&'a [agent::types::AllocatedPort] = a3;
            let _: &i64 = a4;
            let _: &i64 = a5;
            let _: &&'a std::path::Path = a6;
            let _: &&'a std::path::Path = a7; }
    }
}
fn drivers_docker_ContainerContext_request(a0: &agent::drivers::docker::ContainerContext<'_>, a1: &serde_json::Map<String, serde_json::Value>) { let _: serde_json::Value = agent::drivers::docker::ContainerContext::<'_>::request(a0, a1); }
fn drivers_docker_ContainerContext_Traits() where agent::drivers::docker::ContainerContext<'static>: Send + Sync {}
fn drivers_docker_ContainerHandle(it: &agent::drivers::docker::ContainerHandle) {
    match it {
        agent::drivers::docker::ContainerHandle { container: a0 } => {
            let _: &String = a0; }
    }
}
fn drivers_docker_ContainerHandle_Traits() where agent::drivers::docker::ContainerHandle: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn drivers_docker_Docker(it: &agent::drivers::docker::Docker) {
    match it {
        agent::drivers::docker::Docker { version: a0, .. } => {
            let _: &String = a0; }
    }
}
fn drivers_docker_Docker_at(a0: &std::path::Path, a1: String) { let _: agent::drivers::docker::Docker = agent::drivers::docker::Docker::at(a0, a1); }
async fn drivers_docker_Docker_wait_until_ready(a0: &agent::drivers::docker::Docker) { let _: Result<(), String> = agent::drivers::docker::Docker::wait_until_ready(a0).await; }
async fn drivers_docker_Docker_must_pull(a0: &agent::drivers::docker::Docker, a1: &agent::drivers::docker::TaskConfig) { let _: Result<bool, String> = agent::drivers::docker::Docker::must_pull(a0, a1).await; }
async fn drivers_docker_Docker_pull(a0: &agent::drivers::docker::Docker, a1: &agent::drivers::docker::TaskConfig) { let _: Result<(), String> = agent::drivers::docker::Docker::pull(a0, a1).await; }
async fn drivers_docker_Docker_start(a0: &agent::drivers::docker::Docker, a1: &agent::drivers::docker::TaskConfig) { let _: Result<agent::drivers::docker::Container, String> = agent::drivers::docker::Docker::start(a0, a1).await; }
async fn drivers_docker_Docker_attach(a0: &agent::drivers::docker::Docker, a1: &agent::drivers::docker::TaskConfig, a2: &agent::drivers::docker::ContainerHandle) { let _: Option<agent::drivers::docker::Container> = agent::drivers::docker::Docker::attach(a0, a1, a2).await; }
fn drivers_docker_Docker_Traits() where agent::drivers::docker::Docker: Clone + Send + Sync + std::fmt::Debug {}
fn drivers_docker_TaskConfig(it: &agent::drivers::docker::TaskConfig) {
    match it {
        agent::drivers::docker::TaskConfig { name: a0, request: a1, login: a2, task: a3, log_dir: a4, rotation: a5 } => {
            let _: &String = a0;
            let _: &serde_json::Value = a1;
            let _: &Option<serde_json::Value> = a2;
            let _: &String = a3;
            let _: &std::path::PathBuf = a4;
            let _: &agent::drivers::raw_exec::Rotation = a5; }
    }
}
fn drivers_docker_TaskConfig_Traits() where agent::drivers::docker::TaskConfig: Clone + Send + Sync + std::fmt::Debug {}
fn drivers_docker_config_problem(a0: Option<&serde_json::Map<String, serde_json::Value>>) { let _: Option<String> = agent::drivers::docker::config_problem(a0); }
fn drivers_raw_exec_Exit(it: &agent::drivers::raw_exec::Exit) {
    match it {
        agent::drivers::raw_exec::Exit { code: a0, signal: a1, oom_killed: a2 } => {
            let _: &i32 = a0;
            let _: &i32 = a1;
            let _: &bool = a2; }
    }
}
fn drivers_raw_exec_Exit_is_success(a0: agent::drivers::raw_exec::Exit) { let _: bool = agent::drivers::raw_exec::Exit::is_success(a0); }
fn drivers_raw_exec_Exit_Traits() where agent::drivers::raw_exec::Exit: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn drivers_raw_exec_NOT_SIMULATED() { let _: &&[&str] = &agent::drivers::raw_exec::NOT_SIMULATED; }
fn drivers_raw_exec_Process(it: &agent::drivers::raw_exec::Process) {
    match it {
        agent::drivers::raw_exec::Process { .. } => { }
    }
}
fn drivers_raw_exec_Process_start(a0: &agent::drivers::raw_exec::TaskConfig) { let _: Result<agent::drivers::raw_exec::Process, agent::drivers::raw_exec::StartError> = agent::drivers::raw_exec::Process::start(a0); }
fn drivers_raw_exec_Process_attach(a0: &agent::drivers::raw_exec::TaskConfig, a1: agent::drivers::raw_exec::ProcessHandle) { let _: Option<agent::drivers::raw_exec::Process> = agent::drivers::raw_exec::Process::attach(a0, a1); }
fn drivers_raw_exec_Process_handle(a0: &agent::drivers::raw_exec::Process) { let _: agent::drivers::raw_exec::ProcessHandle = agent::drivers::raw_exec::Process::handle(a0); }
async fn drivers_raw_exec_Process_wait(a0: &mut agent::drivers::raw_exec::Process) { let _: agent::drivers::raw_exec::Exit = agent::drivers::raw_exec::Process::wait(a0).await; }
fn drivers_raw_exec_Process_signal(a0: &agent::drivers::raw_exec::Process) { let _: () = agent::drivers::raw_exec::Process::signal(a0, any()); }
fn drivers_raw_exec_Process_Traits() where agent::drivers::raw_exec::Process: Send + Sync {}
fn drivers_raw_exec_ProcessHandle(it: &agent::drivers::raw_exec::ProcessHandle) {
    match it {
        agent::drivers::raw_exec::ProcessHandle { pid: a0, started: a1 } => {
            let _: &i32 = a0;
            let _: &u64 = a1; }
    }
}
fn drivers_raw_exec_ProcessHandle_is_alive(a0: agent::drivers::raw_exec::ProcessHandle) { let _: bool = agent::drivers::raw_exec::ProcessHandle::is_alive(a0); }
fn drivers_raw_exec_ProcessHandle_Traits() where agent::drivers::raw_exec::ProcessHandle: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn drivers_raw_exec_Rotation(it: &agent::drivers::raw_exec::Rotation) {
    match it {
        agent::drivers::raw_exec::Rotation { max_files: a0, max_bytes: a1 } => {
            let _: &usize = a0;
            let _: &u64 = a1; }
    }
}
fn drivers_raw_exec_Rotation_Traits() where agent::drivers::raw_exec::Rotation: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn drivers_raw_exec_StartError(it: &agent::drivers::raw_exec::StartError) {
    match it {
        agent::drivers::raw_exec::StartError::NotFound { command: a0 } => {
            let _: &String = a0; }
        agent::drivers::raw_exec::StartError::NotExecutable { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        agent::drivers::raw_exec::StartError::Logs { dir: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        agent::drivers::raw_exec::StartError::Spawn { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
    }
}
fn drivers_raw_exec_StartError_Traits() where agent::drivers::raw_exec::StartError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn drivers_raw_exec_TaskConfig(it: &agent::drivers::raw_exec::TaskConfig) {
    match it {
        agent::drivers::raw_exec::TaskConfig { name: a0, command: a1, args: a2, env: a3, dir: a4, log_dir: a5, rotation: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<String> = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &std::path::PathBuf = a4;
            let _: &std::path::PathBuf = a5;
            let _: &agent::drivers::raw_exec::Rotation = a6; }
    }
}
fn drivers_raw_exec_TaskConfig_Traits() where agent::drivers::raw_exec::TaskConfig: Clone + Send + Sync + std::fmt::Debug {}
fn drivers_raw_exec_config_problem(a0: Option<&serde_json::Map<String, serde_json::Value>>) { let _: Option<String> = agent::drivers::raw_exec::config_problem(a0); }
fn drivers_raw_exec_signal_named(a0: &str) { let _: Option<_> = agent::drivers::raw_exec::signal_named(a0); }
fn events_Batch(it: &agent::events::Batch) {
    match it {
        agent::events::Batch { index: a0, events: a1 } => {
            let _: &u64 = a0;
            let _: &Vec<agent::events::Event> = a1; }
    }
}
fn events_Batch_Traits() where agent::events::Batch: Clone + Send + Sync + std::fmt::Debug {}
fn events_Event(it: &agent::events::Event) {
    match it {
        agent::events::Event { kind: a0, subject: a1 } => {
            let _: &&'static str = a0;
            let _: &agent::events::Subject = a1; }
    }
}
fn events_Event_Traits() where agent::events::Event: Clone + Send + Sync + std::fmt::Debug {}
fn events_EventLog(it: &agent::events::EventLog) {
    match it {
        agent::events::EventLog { .. } => { }
    }
}
fn events_EventLog_push(a0: &agent::events::EventLog, a1: u64, a2: Vec<agent::events::Event>) { let _: () = agent::events::EventLog::push(a0, a1, a2); }
fn events_EventLog_reset(a0: &agent::events::EventLog) { let _: () = agent::events::EventLog::reset(a0); }
fn events_EventLog_listen(a0: &agent::events::EventLog, a1: u64) { let _: tokio::sync::mpsc::Receiver<std::sync::Arc<agent::events::Batch>> = agent::events::EventLog::listen(a0, a1); }
fn events_EventLog_Traits() where agent::events::EventLog: Default + Send + Sync + std::fmt::Debug {}
fn events_Removed() { let _: &Vec<agent::events::Event> = &*any::<&agent::events::Removed>(); }
fn events_Subject(it: &agent::events::Subject) {
    match it {
        agent::events::Subject::Job { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Job> = a0; }
        agent::events::Subject::PurgedJob { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Job> = a0; }
        agent::events::Subject::Evaluation { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Evaluation> = a0; }
        agent::events::Subject::Allocation { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Allocation> = a0; }
        agent::events::Subject::Deployment { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Deployment> = a0; }
        agent::events::Subject::Node { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::Node> = a0; }
        agent::events::Subject::AclToken { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::AclToken> = a0; }
        agent::events::Subject::AclPolicy { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::AclPolicy> = a0; }
        agent::events::Subject::AclRole { 0: a0 } => {
            let _: &std::sync::Arc<agent::types::AclRole> = a0; }
    }
}
fn events_Subject_topic(a0: &agent::events::Subject) { let _: &'static str = agent::events::Subject::topic(a0); }
fn events_Subject_key(a0: &agent::events::Subject) { let _: &str = agent::events::Subject::key(a0); }
fn events_Subject_namespace(a0: &agent::events::Subject) { let _: &str = agent::events::Subject::namespace(a0); }
fn events_Subject_filter_keys(a0: &agent::events::Subject) { let _: Vec<&str> = agent::events::Subject::filter_keys(a0); }
fn events_Subject_Traits() where agent::events::Subject: Clone + Send + Sync + std::fmt::Debug {}
fn events_created(a0: &agent::state::State, a1: u64, a2: &agent::state::Command, a3: agent::events::Removed) { let _: Vec<agent::events::Event> = agent::events::created(a0, a1, a2, a3); }
fn events_removed(a0: &agent::state::State, a1: &agent::state::Command) { let _: agent::events::Removed = agent::events::removed(a0, a1); }
fn gossip_Gossip(it: &agent::gossip::Gossip) {
    match it {
        agent::gossip::Gossip { .. } => { }
    }
}
async fn gossip_Gossip_start(a0: agent::gossip::GossipSettings) { let _: Result<agent::gossip::Gossip, agent::gossip::GossipError> = agent::gossip::Gossip::start(a0).await; }
fn gossip_Gossip_members(a0: &agent::gossip::Gossip) { let _: tokio::sync::watch::Receiver<Vec<agent::consensus::Member>> = agent::gossip::Gossip::members(a0); }
fn gossip_Gossip_handle(a0: &agent::gossip::Gossip) { let _: agent::gossip::GossipHandle = agent::gossip::Gossip::handle(a0); }
fn gossip_Gossip_Traits() where agent::gossip::Gossip: Send + Sync + std::fmt::Debug {}
fn gossip_GossipError(it: &agent::gossip::GossipError) {
    match it {
        agent::gossip::GossipError::Bind { address: a0, source: a1 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &std::io::Error = a1; }
    }
}
fn gossip_GossipError_Traits() where agent::gossip::GossipError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::server::ServerError: From<agent::gossip::GossipError> {}
fn gossip_GossipHandle(it: &agent::gossip::GossipHandle) {
    match it {
        agent::gossip::GossipHandle { .. } => { }
    }
}
fn gossip_GossipHandle_Traits() where agent::gossip::GossipHandle: Clone + Send + Sync + agent::consensus::Membership + std::fmt::Debug {}
fn gossip_GossipSettings(it: &agent::gossip::GossipSettings) {
    match it {
        agent::gossip::GossipSettings { bind: a0, advertise: a1, name: a2, region: a3, datacenter: a4, id: a5, rpc: a6, expect: a7, join: a8, port: a9, keyring: a10, speed: a11 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &std::net::SocketAddr = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &uuid::Uuid = a5;
            let _: &std::net::SocketAddr = a6;
            let _: &u64 = a7;
            let _: &Vec<String> = a8;
            let _: &u16 = a9;
            let _: &Option<agent::gossip::Keyring> = a10;
            let _: &f64 = a11; }
    }
}
fn gossip_GossipSettings_Traits() where agent::gossip::GossipSettings: Clone + Send + Sync + std::fmt::Debug {}
fn gossip_Identity(it: &agent::gossip::Identity) {
    match it {
        agent::gossip::Identity { address: a0, .. } => {
            let _: &std::net::SocketAddr = a0; }
    }
}
fn gossip_Identity_Traits() where agent::gossip::Identity: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn gossip_KeyError(it: &agent::gossip::KeyError) {
    match it {
        agent::gossip::KeyError { 0: a0 } => {
            let _: &usize = a0; }
    }
}
fn gossip_KeyError_Traits() where agent::gossip::KeyError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::gossip::KeyringError: From<agent::gossip::KeyError> {}
fn gossip_Keyring(it: &agent::gossip::Keyring) {
    match it {
        agent::gossip::Keyring { .. } => { }
    }
}
fn gossip_Keyring_of(a0: &[u8]) { let _: Result<agent::gossip::Keyring, agent::gossip::KeyError> = agent::gossip::Keyring::of(a0); }
fn gossip_Keyring_open(a0: &std::path::Path, a1: &[u8]) { let _: Result<agent::gossip::Keyring, agent::gossip::KeyringError> = agent::gossip::Keyring::open(a0, a1); }
fn gossip_Keyring_list(a0: &agent::gossip::Keyring) { let _: Vec<String> = agent::gossip::Keyring::list(a0); }
fn gossip_Keyring_order(a0: &mut agent::gossip::Keyring, a1: &str, a2: &str) { let _: Result<Vec<String>, String> = agent::gossip::Keyring::order(a0, a1, a2); }
fn gossip_Keyring_Traits() where agent::gossip::Keyring: Clone + Send + Sync + std::fmt::Debug {}
fn gossip_KeyringError(it: &agent::gossip::KeyringError) {
    match it {
        agent::gossip::KeyringError::Key { 0: a0 } => {
            let _: &agent::gossip::KeyError = a0; }
        agent::gossip::KeyringError::File { path: a0, problem: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn gossip_KeyringError_Traits() where agent::gossip::KeyringError: From<agent::gossip::KeyError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::server::ServerError: From<agent::gossip::KeyringError> {}
fn gossip_Seal(it: &agent::gossip::Seal) {
    match it {
        agent::gossip::Seal { .. } => { }
    }
}
fn gossip_Seal_new(a0: &[u8]) { let _: Result<agent::gossip::Seal, agent::gossip::KeyError> = agent::gossip::Seal::new(a0); }
fn gossip_Seal_Traits() where agent::gossip::Seal: Clone + Send + Sync + std::fmt::Debug {}
fn grants_Attempt(it: &agent::grants::Attempt) {
    match it {
        agent::grants::Attempt::Works {  } => { }
        agent::grants::Attempt::Missing {  } => { }
        agent::grants::Attempt::Refused {  } => { }
        agent::grants::Attempt::Failed { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn grants_Attempt_Traits() where agent::grants::Attempt: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn grants_Grants(it: &agent::grants::Grants) {
    match it {
        agent::grants::Grants { architecture: a0, kernel: a1, capabilities: a2, cgroup: a3, inotify_watches: a4, inotify_instances: a5, memory_available: a6, netem: a7, nftables: a8, iptables: a9 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &std::collections::BTreeSet<String> = a2;
            let _: &Option<u8> = a3;
            let _: &Option<u64> = a4;
            let _: &Option<u64> = a5;
            let _: &Option<u64> = a6;
            let _: &agent::grants::Attempt = a7;
            let _: &agent::grants::Attempt = a8;
            let _: &agent::grants::Attempt = a9; }
    }
}
fn grants_Grants_perform() { let _: agent::grants::Grants = agent::grants::Grants::perform(); }
fn grants_Grants_Traits() where agent::grants::Grants: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn grants_main() { let _: std::process::ExitCode = agent::grants::main(); }
fn http_AgentInfo(it: &agent::http::AgentInfo) {
    match it {
        agent::http::AgentInfo { name: a0, region: a1, datacenter: a2, version: a3, rpc_addr: a4, http_addr: a5, bootstrap_expect: a6, config: a7, inert: a8, gossip_encrypted: a9 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &std::net::SocketAddr = a4;
            let _: &std::net::SocketAddr = a5;
            let _: &u64 = a6;
            let _: &serde_json::Value = a7;
            let _: &Vec<String> = a8;
            let _: &bool = a9; }
    }
}
fn http_AgentInfo_Traits() where agent::http::AgentInfo: Clone + Send + Sync + std::fmt::Debug {}
fn http_ApiError(it: &agent::http::ApiError) {
    match it {
        agent::http::ApiError { .. } => { }
    }
}
fn http_ApiError_new(a0: axum::http::StatusCode, a1: impl Into<String>) { let _: agent::http::ApiError = agent::http::ApiError::new(a0, a1); }
fn http_ApiError_bad(a0: impl Into<String>) { let _: agent::http::ApiError = agent::http::ApiError::bad(a0); }
fn http_ApiError_missing(a0: impl Into<String>) { let _: agent::http::ApiError = agent::http::ApiError::missing(a0); }
fn http_ApiError_server(a0: impl Into<String>) { let _: agent::http::ApiError = agent::http::ApiError::server(a0); }
fn http_ApiError_denied() { let _: agent::http::ApiError = agent::http::ApiError::denied(); }
fn http_ApiError_not_simulated(a0: &str) { let _: agent::http::ApiError = agent::http::ApiError::not_simulated(a0); }
fn http_ApiError_no_leader() { let _: agent::http::ApiError = agent::http::ApiError::no_leader(); }
fn http_ApiError_status(a0: &agent::http::ApiError) { let _: axum::http::StatusCode = agent::http::ApiError::status(a0); }
fn http_ApiError_Traits() where agent::http::ApiError: Clone + Eq + From<agent::client::AllocRequestError> + From<agent::client::files::FileError> + From<agent::consensus::ConsensusError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn http_ClientContext(it: &agent::http::ClientContext) {
    match it {
        agent::http::ClientContext { servers: a0, forward: a1, agent: a2, client: a3, acl_enabled: a4 } => {
            let _: &std::sync::Arc<dyn Fn() -> Vec<std::net::SocketAddr> + Send + Sync> = a0;
            let _: &std::sync::Arc<dyn agent::http::Forward> = a1;
            let _: &std::sync::Arc<agent::http::AgentInfo> = a2;
            let _: &std::sync::Arc<agent::client::Client> = a3;
            let _: &bool = a4; }
    }
}
fn http_ClientContext_Traits() where agent::http::ClientContext: Clone + Send + Sync {}
fn http_Context(it: &agent::http::Context) {
    match it {
        agent::http::Context { consensus: a0, forward: a1, agent: a2, settings: a3, membership: a4, leader: a5, clients: a6 } => {
            let _: &std::sync::Arc<dyn agent::consensus::Consensus> = a0;
            let _: &std::sync::Arc<dyn agent::http::Forward> = a1;
            let _: &std::sync::Arc<agent::http::AgentInfo> = a2;
            let _: &std::sync::Arc<agent::http::Settings> = a3;
            let _: &std::sync::Arc<dyn agent::consensus::Membership> = a4;
            let _: &std::sync::Arc<agent::leader::LeaderState> = a5;
            let _: &agent::rpc::Reverse = a6; }
    }
}
fn http_Context_new(a0: std::sync::Arc<dyn agent::consensus::Consensus>, a1: std::sync::Arc<dyn agent::http::Forward>, a2: agent::http::AgentInfo, a3: agent::http::Settings) { let _: agent::http::Context = agent::http::Context::new(a0, a1, a2, a3); }
fn http_Context_with_membership(a0: agent::http::Context, a1: std::sync::Arc<dyn agent::consensus::Membership>) { let _: agent::http::Context = agent::http::Context::with_membership(a0, a1); }
fn http_Context_Traits() where agent::http::Context: Clone + Send + Sync {}
fn http_Forward_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl agent::http::Forward for Outside {
        fn forward<'life0, 'async_trait>(self: &'life0 Self, _: std::net::SocketAddr, _: axum::http::Request<bytes::Bytes>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<axum::http::Response<axum::body::Body>, agent::http::ForwardError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
    }
}
fn http_Forward_Dyn(_: &dyn agent::http::Forward) {}
fn http_ForwardError(it: &agent::http::ForwardError) {
    match it {
        agent::http::ForwardError { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn http_ForwardError_Traits() where agent::http::ForwardError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn http_Forwarded(it: &agent::http::Forwarded) {
    match it {
        agent::http::Forwarded {  } => { }
    }
}
fn http_Forwarded_Traits() where agent::http::Forwarded: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn http_HOP_HEADER() { let _: &&str = &agent::http::HOP_HEADER; }
fn http_NOT_LEADER_HEADER() { let _: &&str = &agent::http::NOT_LEADER_HEADER; }
fn http_Settings(it: &agent::http::Settings) {
    match it {
        agent::http::Settings { acl_enabled: a0, min_heartbeat_ttl: a1, heartbeat_grace: a2, max_heartbeats_per_second: a3, failover_heartbeat_ttl: a4, rpc_hold: a5, autopilot: a6, scheduler: a7 } => {
            let _: &bool = a0;
            let _: &std::time::Duration = a1;
            let _: &std::time::Duration = a2;
            let _: &f64 = a3;
            let _: &std::time::Duration = a4;
            let _: &std::time::Duration = a5;
            let _: &agent::leader::AutopilotConfig = a6;
            let _: &Option<serde_json::Value> = a7; }
    }
}
fn http_Settings_wait_for_leader(a0: &agent::http::Settings) { let _: std::time::Duration = agent::http::Settings::wait_for_leader(a0); }
fn http_Settings_Traits() where agent::http::Settings: Clone + Default + Send + Sync + std::fmt::Debug {}
fn http_client_router(a0: agent::http::ClientContext) { let _: axum::routing::Router = agent::http::client_router(a0); }
fn http_gossip_rpc(a0: agent::http::Context, a1: Option<String>) { let _: axum::routing::Router = agent::http::gossip_rpc(a0, a1); }
fn http_own_router(a0: std::sync::Arc<agent::client::Client>) { let _: axum::routing::Router = agent::http::own_router(a0); }
fn http_router(a0: agent::http::Context) { let _: axum::routing::Router = agent::http::router(a0); }
fn ingress_run(a0: &[String]) { let _: std::process::ExitCode = agent::ingress::run(a0); }
fn is_part(a0: &str) { let _: bool = agent::is_part(a0); }
fn job_diff_FieldDiff(it: &agent::job_diff::FieldDiff) {
    match it {
        agent::job_diff::FieldDiff { name: a0, old: a1, new: a2, kind: a3, annotations: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &agent::job_diff::Kind = a3;
            let _: &Option<Vec<&'static str>> = a4; }
    }
}
fn job_diff_FieldDiff_Traits() where agent::job_diff::FieldDiff: Clone + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_diff_GroupDiff(it: &agent::job_diff::GroupDiff) {
    match it {
        agent::job_diff::GroupDiff { kind: a0, name: a1, fields: a2, objects: a3, tasks: a4, updates: a5 } => {
            let _: &agent::job_diff::Kind = a0;
            let _: &String = a1;
            let _: &Option<Vec<agent::job_diff::FieldDiff>> = a2;
            let _: &Option<Vec<agent::job_diff::ObjectDiff>> = a3;
            let _: &Option<Vec<agent::job_diff::TaskDiff>> = a4;
            let _: &Option<std::collections::BTreeMap<&'static str, usize>> = a5; }
    }
}
fn job_diff_GroupDiff_Traits() where agent::job_diff::GroupDiff: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_diff_JobDiff(it: &agent::job_diff::JobDiff) {
    match it {
        agent::job_diff::JobDiff { kind: a0, id: a1, fields: a2, objects: a3, task_groups: a4 } => {
            let _: &agent::job_diff::Kind = a0;
            let _: &String = a1;
            let _: &Option<Vec<agent::job_diff::FieldDiff>> = a2;
            let _: &Option<Vec<agent::job_diff::ObjectDiff>> = a3;
            let _: &Option<Vec<agent::job_diff::GroupDiff>> = a4; }
    }
}
fn job_diff_JobDiff_of(a0: Option<&agent::types::Job>, a1: &agent::types::Job) { let _: agent::job_diff::JobDiff = agent::job_diff::JobDiff::of(a0, a1); }
fn job_diff_JobDiff_annotate(a0: &mut agent::job_diff::JobDiff, a1: &std::collections::BTreeMap<String, agent::scheduler::DesiredUpdates>) { let _: () = agent::job_diff::JobDiff::annotate(a0, a1); }
fn job_diff_JobDiff_Traits() where agent::job_diff::JobDiff: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_diff_Kind(it: &agent::job_diff::Kind) {
    match it {
        agent::job_diff::Kind::Edited {  } => { }
        agent::job_diff::Kind::Added {  } => { }
        agent::job_diff::Kind::Deleted {  } => { }
        agent::job_diff::Kind::None {  } => { }
    }
}
fn job_diff_Kind_Traits() where agent::job_diff::Kind: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_diff_ObjectDiff(it: &agent::job_diff::ObjectDiff) {
    match it {
        agent::job_diff::ObjectDiff { name: a0, kind: a1, fields: a2, objects: a3 } => {
            let _: &&'static str = a0;
            let _: &agent::job_diff::Kind = a1;
            let _: &Option<Vec<agent::job_diff::FieldDiff>> = a2;
            let _: &Option<Vec<agent::job_diff::ObjectDiff>> = a3; }
    }
}
fn job_diff_ObjectDiff_Traits() where agent::job_diff::ObjectDiff: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_diff_TaskDiff(it: &agent::job_diff::TaskDiff) {
    match it {
        agent::job_diff::TaskDiff { kind: a0, name: a1, fields: a2, objects: a3, annotations: a4 } => {
            let _: &agent::job_diff::Kind = a0;
            let _: &String = a1;
            let _: &Option<Vec<agent::job_diff::FieldDiff>> = a2;
            let _: &Option<Vec<agent::job_diff::ObjectDiff>> = a3;
            let _: &Option<Vec<&'static str>> = a4; }
    }
}
fn job_diff_TaskDiff_Traits() where agent::job_diff::TaskDiff: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn jobspec_JobFileBlock(it: &agent::jobspec::JobFileBlock) {
    match it {
        agent::jobspec::JobFileBlock { name: a0, labels: a1, at: a2, .. } => {
            let _: &String = a0;
            let _: &Vec<String> = a1;
            let _: &usize = a2; }
    }
}
fn jobspec_JobFileBlock_label(a0: &agent::jobspec::JobFileBlock) { let _: &str = agent::jobspec::JobFileBlock::label(a0); }
fn jobspec_JobFileBlock_blocks<'w>(a0: &'w agent::jobspec::JobFileBlock, a1: &str) { let _: &dyn Iterator<Item = &'w agent::jobspec::JobFileBlock> = &agent::jobspec::JobFileBlock::blocks(a0, a1); }
fn jobspec_JobFileBlock_block(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: Option<&agent::jobspec::JobFileBlock> = agent::jobspec::JobFileBlock::block(a0, a1); }
fn jobspec_JobFileBlock_has(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: bool = agent::jobspec::JobFileBlock::has(a0, a1); }
fn jobspec_JobFileBlock_place(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: usize = agent::jobspec::JobFileBlock::place(a0, a1); }
fn jobspec_JobFileBlock_text(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: Option<String> = agent::jobspec::JobFileBlock::text(a0, a1); }
fn jobspec_JobFileBlock_int(a0: &agent::jobspec::JobFileBlock, a1: &str, a2: i64) { let _: Option<i64> = agent::jobspec::JobFileBlock::int(a0, a1, a2); }
fn jobspec_JobFileBlock_bool(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: Option<bool> = agent::jobspec::JobFileBlock::bool(a0, a1); }
fn jobspec_JobFileBlock_duration(a0: &agent::jobspec::JobFileBlock, a1: &str, a2: rehearse_hcl::duration::Nanos) { let _: Option<rehearse_hcl::duration::Nanos> = agent::jobspec::JobFileBlock::duration(a0, a1, a2); }
fn jobspec_JobFileBlock_texts(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: Option<Vec<String>> = agent::jobspec::JobFileBlock::texts(a0, a1); }
fn jobspec_JobFileBlock_map(a0: &agent::jobspec::JobFileBlock, a1: &str) { let _: std::collections::BTreeMap<String, String> = agent::jobspec::JobFileBlock::map(a0, a1); }
fn jobspec_JobFileBlock_Traits() where agent::jobspec::JobFileBlock: Clone + Default + Send + Sync + std::fmt::Debug {}
fn jobspec_JobspecError(it: &agent::jobspec::JobspecError) {
    match it {
        agent::jobspec::JobspecError { line: a0, column: a1, message: a2, kind: a3 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &String = a2;
            let _: &agent::jobspec::Problem = a3; }
    }
}
fn jobspec_JobspecError_Traits() where agent::jobspec::JobspecError: Clone + Eq + From<rehearse_hcl::text::SyntaxError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn jobspec_OmittedFields(it: &agent::jobspec::OmittedFields) {
    match it {
        agent::jobspec::OmittedFields { job_type: a0, counts: a1 } => {
            let _: &bool = a0;
            let _: &Vec<bool> = a1; }
    }
}
fn jobspec_OmittedFields_Traits() where agent::jobspec::OmittedFields: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn jobspec_Problem(it: &agent::jobspec::Problem) {
    match it {
        agent::jobspec::Problem::Other {  } => { }
        agent::jobspec::Problem::UnknownName { within: a0 } => {
            let _: &Option<String> = a0; }
        agent::jobspec::Problem::NoValue {  } => { }
        agent::jobspec::Problem::Undeclared { name: a0, file: a1 } => {
            let _: &String = a0;
            let _: &Option<String> = a1; }
        agent::jobspec::Problem::NotSimulated {  } => { }
        agent::jobspec::Problem::Unevaluated {  } => { }
    }
}
fn jobspec_Problem_Traits() where agent::jobspec::Problem: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug {}
fn jobspec_Refusal(it: &agent::jobspec::Refusal) {
    match it {
        agent::jobspec::Refusal { group: a0, task: a1, message: a2 } => {
            let _: &Option<usize> = a0;
            let _: &Option<usize> = a1;
            let _: &String = a2; }
    }
}
fn jobspec_Refusal_Traits() where agent::jobspec::Refusal: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn jobspec_Type(it: &agent::jobspec::Type) {
    match it {
        agent::jobspec::Type::Any {  } => { }
        agent::jobspec::Type::CheckedElsewhere {  } => { }
        agent::jobspec::Type::Text {  } => { }
        agent::jobspec::Type::Bool {  } => { }
        agent::jobspec::Type::Number {  } => { }
        agent::jobspec::Type::Integer { 0: a0, 1: a1 } => {
            let _: &i128 = a0;
            let _: &i128 = a1; }
        agent::jobspec::Type::Duration {  } => { }
        agent::jobspec::Type::Texts {  } => { }
        agent::jobspec::Type::Ports {  } => { }
        agent::jobspec::Type::Map {  } => { }
    }
}
fn jobspec_Type_Traits() where agent::jobspec::Type: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn jobspec_Values(it: &agent::jobspec::Values) {
    match it {
        agent::jobspec::Values { environment: a0, files: a1, arguments: a2 } => {
            let _: &std::collections::BTreeMap<String, String> = a0;
            let _: &Vec<agent::jobspec::ValuesFile> = a1;
            let _: &std::collections::BTreeMap<String, String> = a2; }
    }
}
fn jobspec_Values_has_value(a0: &agent::jobspec::Values, a1: &str) { let _: bool = agent::jobspec::Values::has_value(a0, a1); }
fn jobspec_Values_for_variables(a0: &agent::jobspec::Values, a1: &std::collections::BTreeSet<String>) { let _: agent::jobspec::Values = agent::jobspec::Values::for_variables(a0, a1); }
fn jobspec_Values_Traits() where agent::jobspec::Values: Clone + Default + Send + Sync + std::fmt::Debug {}
fn jobspec_ValuesFile(it: &agent::jobspec::ValuesFile) {
    match it {
        agent::jobspec::ValuesFile { name: a0, .. } => {
            let _: &String = a0; }
    }
}
fn jobspec_ValuesFile_of(a0: &str, a1: serde_json::Map<String, serde_json::Value>) { let _: agent::jobspec::ValuesFile = agent::jobspec::ValuesFile::of(a0, a1); }
fn jobspec_ValuesFile_read(a0: &str, a1: &str) { let _: Result<agent::jobspec::ValuesFile, Vec<agent::jobspec::JobspecError>> = agent::jobspec::ValuesFile::read(a0, a1); }
fn jobspec_ValuesFile_Traits() where agent::jobspec::ValuesFile: Clone + Send + Sync + std::fmt::Debug {}
fn jobspec_add_missing(a0: &mut serde_json::Map<String, serde_json::Value>, a1: &serde_json::Value) { let _: () = agent::jobspec::add_missing(a0, a1); }
fn jobspec_add_missing_values(a0: &mut serde_json::Value) { let _: () = agent::jobspec::add_missing_values(a0); }
fn jobspec_canonicalize(a0: &mut agent::types::Job) { let _: () = agent::jobspec::canonicalize(a0); }
fn jobspec_complete(a0: &str, a1: &agent::jobspec::Values) { let _: Result<String, Vec<agent::jobspec::JobspecError>> = agent::jobspec::complete(a0, a1); }
fn jobspec_decode(a0: Vec<u8>) { let _: Result<String, String> = agent::jobspec::decode(a0); }
fn jobspec_escapes(a0: &str) { let _: bool = agent::jobspec::escapes(a0); }
fn jobspec_fields_Field(it: &agent::jobspec::fields::Field) {
    match it {
        agent::jobspec::fields::Field { form: a0, first: a1, last: a2 } => {
            let _: &agent::jobspec::fields::Form = a0;
            let _: &Option<agent::jobspec::fields::Release> = a1;
            let _: &Option<agent::jobspec::fields::Release> = a2; }
    }
}
fn jobspec_fields_Field_Traits() where agent::jobspec::fields::Field: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn jobspec_fields_Fields() { let _: &std::collections::BTreeMap<&'static str, agent::jobspec::fields::Field> = &*any::<&agent::jobspec::fields::Fields>(); }
fn jobspec_fields_Form(it: &agent::jobspec::fields::Form) {
    match it {
        agent::jobspec::fields::Form::Attribute { value: a0, nullable: a1, required: a2 } => {
            let _: &agent::jobspec::Type = a0;
            let _: &bool = a1;
            let _: &bool = a2; }
        agent::jobspec::fields::Form::Block { label: a0, repeats: a1 } => {
            let _: &bool = a0;
            let _: &bool = a1; }
        agent::jobspec::fields::Form::Keys { value: a0, attribute: a1 } => {
            let _: &agent::jobspec::Type = a0;
            let _: &bool = a1; }
    }
}
fn jobspec_fields_Form_Traits() where agent::jobspec::fields::Form: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn jobspec_fields_Release() { let _: &[u64; 3] = &*any::<&agent::jobspec::fields::Release>(); }
fn jobspec_fields_fields(a0: &[&str]) { let _: Option<&'static agent::jobspec::fields::Fields> = agent::jobspec::fields::fields(a0); }
fn jobspec_from_hcl1(a0: &str) { let _: Option<String> = agent::jobspec::from_hcl1(a0); }
fn jobspec_parse(a0: &str, a1: &std::collections::BTreeMap<String, String>) { let _: Result<agent::types::Job, Vec<agent::jobspec::JobspecError>> = agent::jobspec::parse(a0, a1); }
fn jobspec_parse_as_written(a0: &str, a1: &std::collections::BTreeMap<String, String>) { let _: Result<(agent::types::Job, agent::jobspec::OmittedFields), Vec<agent::jobspec::JobspecError>> = agent::jobspec::parse_as_written(a0, a1); }
fn jobspec_parse_with_errors(a0: &str, a1: &hcl_edit::structure::Body, a2: &agent::jobspec::Values) { let _: (Option<agent::types::Job>, Vec<agent::jobspec::JobspecError>) = agent::jobspec::parse_with_errors(a0, a1, a2); }
fn jobspec_placeholder_values(a0: &hcl_edit::structure::Body, a1: &agent::jobspec::Values) { let _: std::collections::BTreeMap<String, String> = agent::jobspec::placeholder_values(a0, a1); }
fn jobspec_ports_Port<'a>(it: &agent::jobspec::ports::Port<'a>) {
    match it {
        agent::jobspec::ports::Port { label: a0, value: a1, to: a2, host_network: a3, ignore_collision: a4, at: a5 } => {
            let _: &&'a str = a0;
            let _: &i64 = a1;
            let _: &i64 = a2;
            let _: &&'a str = a3;
            let _: &bool = a4;
            let _: &usize = a5; }
    }
}
fn jobspec_ports_Port_Traits() where agent::jobspec::ports::Port<'static>: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn jobspec_ports_PortUser<'a>(it: &agent::jobspec::ports::PortUser<'a>) {
    match it {
        agent::jobspec::ports::PortUser { name: a0, port: a1, by_driver: a2, checks: a3, at: a4 } => {
            let _: &&'a str = a0;
            let _: &&'a str = a1;
            let _: &bool = a2;
            let _: &Vec<(&'a str, &'a str, bool)> = a3;
            let _: &usize = a4; }
    }
}
fn jobspec_ports_PortUser_Traits() where agent::jobspec::ports::PortUser<'static>: Clone + Send + Sync + std::fmt::Debug {}
fn jobspec_ports_errors(a0: &[agent::jobspec::ports::Port<'_>], a1: &[(&str, Vec<agent::jobspec::ports::Port<'_>>)]) { let _: Vec<(usize, String)> = agent::jobspec::ports::errors(a0, a1); }
fn jobspec_ports_needs_port(a0: &str) { let _: bool = agent::jobspec::ports::needs_port(a0); }
fn jobspec_ports_unknown_port_errors(a0: &[agent::jobspec::ports::PortUser<'_>], a1: &std::collections::BTreeSet<&str>) { let _: Vec<(usize, String)> = agent::jobspec::ports::unknown_port_errors(a0, a1); }
fn jobspec_read_blocks(a0: &str, a1: &hcl_edit::structure::Body, a2: &agent::jobspec::Values) { let _: agent::jobspec::JobFileBlock = agent::jobspec::read_blocks(a0, a1, a2); }
fn jobspec_refusals(a0: &agent::types::Job, a1: &semver::Version) { let _: Vec<agent::jobspec::Refusal> = agent::jobspec::refusals(a0, a1); }
fn jobspec_releases_CHANGES() { let _: &&[agent::jobspec::releases::Release] = &agent::jobspec::releases::CHANGES; }
fn jobspec_releases_Release() { let _: &(u64, u64, u64) = &*any::<&agent::jobspec::releases::Release>(); }
fn jobspec_releases_has_change(a0: &semver::Version, a1: &[agent::jobspec::releases::Release]) { let _: bool = agent::jobspec::releases::has_change(a0, a1); }
fn jobspec_stored_weight(a0: i64) { let _: i8 = agent::jobspec::stored_weight(a0); }
fn jobspec_validate(a0: &agent::types::Job) { let _: Vec<String> = agent::jobspec::validate(a0); }
fn leader_Age(it: &agent::leader::Age) {
    match it {
        agent::leader::Age::Any {  } => { }
        agent::leader::Age::Usual { 0: a0 } => {
            let _: &rehearse_hcl::duration::Nanos = a0; }
    }
}
fn leader_Age_Traits() where agent::leader::Age: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn leader_AllocsReply(it: &agent::leader::AllocsReply) {
    match it {
        agent::leader::AllocsReply { index: a0, allocs: a1 } => {
            let _: &u64 = a0;
            let _: &Vec<std::sync::Arc<agent::types::Allocation>> = a1; }
    }
}
fn leader_AllocsReply_Traits() where agent::leader::AllocsReply: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_AllocsRequest(it: &agent::leader::AllocsRequest) {
    match it {
        agent::leader::AllocsRequest { node_id: a0, secret_id: a1, index: a2, wait: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &std::time::Duration = a3; }
    }
}
fn leader_AllocsRequest_Traits() where agent::leader::AllocsRequest: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_AutopilotConfig(it: &agent::leader::AutopilotConfig) {
    match it {
        agent::leader::AutopilotConfig { cleanup_dead_servers: a0, last_contact_threshold: a1, max_trailing_logs: a2, min_quorum: a3, server_stabilization_time: a4, enable_redundancy_zones: a5, disable_upgrade_migration: a6, enable_custom_upgrades: a7, create_index: a8, modify_index: a9 } => {
            let _: &bool = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &u64 = a3;
            let _: &String = a4;
            let _: &bool = a5;
            let _: &bool = a6;
            let _: &bool = a7;
            let _: &u64 = a8;
            let _: &u64 = a9; }
    }
}
fn leader_AutopilotConfig_Traits() where agent::leader::AutopilotConfig: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_Health(it: &agent::leader::Health) {
    match it {
        agent::leader::Health { healthy: a0, failure_tolerance: a1, leader: a2, voters: a3, servers: a4 } => {
            let _: &bool = a0;
            let _: &usize = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<agent::leader::ServerHealth> = a4; }
    }
}
fn leader_Health_Traits() where agent::leader::Health: Clone + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn leader_HeartbeatRequest(it: &agent::leader::HeartbeatRequest) {
    match it {
        agent::leader::HeartbeatRequest { node_id: a0, secret_id: a1, status: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &agent::types::NodeStatus = a2; }
    }
}
fn leader_HeartbeatRequest_Traits() where agent::leader::HeartbeatRequest: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_LeaderState(it: &agent::leader::LeaderState) {
    match it {
        agent::leader::LeaderState { .. } => { }
    }
}
fn leader_LeaderState_heartbeats(a0: &agent::leader::LeaderState) { let _: usize = agent::leader::LeaderState::heartbeats(a0); }
fn leader_LeaderState_took_over(a0: &agent::leader::LeaderState) { let _: bool = agent::leader::LeaderState::took_over(a0); }
fn leader_LeaderState_forget_heartbeat(a0: &agent::leader::LeaderState, a1: &str) { let _: () = agent::leader::LeaderState::forget_heartbeat(a0, a1); }
fn leader_LeaderState_restart_tasks(a0: &agent::leader::LeaderState) { let _: () = agent::leader::LeaderState::restart_tasks(a0); }
fn leader_LeaderState_Traits() where agent::leader::LeaderState: Default + Send + Sync + std::fmt::Debug {}
fn leader_MayRequest(it: &agent::leader::MayRequest) {
    match it {
        agent::leader::MayRequest { token: a0, namespace: a1, capabilities: a2 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &Vec<String> = a2; }
    }
}
fn leader_MayRequest_Traits() where agent::leader::MayRequest: Clone + Default + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_RegisterRequest(it: &agent::leader::RegisterRequest) {
    match it {
        agent::leader::RegisterRequest { node: a0 } => {
            let _: &agent::types::Node = a0; }
    }
}
fn leader_RegisterRequest_Traits() where agent::leader::RegisterRequest: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_ServerHealth(it: &agent::leader::ServerHealth) {
    match it {
        agent::leader::ServerHealth { id: a0, name: a1, address: a2, serf_status: a3, version: a4, leader: a5, last_contact: a6, last_term: a7, last_index: a8, healthy: a9, voter: a10, stable_since: a11, since: a12 } => {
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
            let _: &String = a11;
            let _: &rehearse_hcl::duration::Nanos = a12; }
    }
}
fn leader_ServerHealth_Traits() where agent::leader::ServerHealth: Clone + Default + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn leader_UpdateRequest(it: &agent::leader::UpdateRequest) {
    match it {
        agent::leader::UpdateRequest { node_id: a0, secret_id: a1, allocs: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<agent::types::Allocation> = a2; }
    }
}
fn leader_UpdateRequest_Traits() where agent::leader::UpdateRequest: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn leader_autopilot_config(a0: &agent::http::Context) { let _: agent::leader::AutopilotConfig = agent::leader::autopilot_config(a0); }
fn leader_autopilot_health(a0: &agent::http::Context) { let _: agent::leader::Health = agent::leader::autopilot_health(a0); }
fn leader_default_scheduler_config() { let _: serde_json::Value = agent::leader::default_scheduler_config(); }
fn leader_garbage(a0: &agent::state::State, a1: agent::leader::Age) { let _: Option<agent::state::Command> = agent::leader::garbage(a0, a1); }
fn leader_launch(a0: &agent::types::Job, a1: rehearse_hcl::duration::Nanos, a2: rehearse_hcl::duration::Nanos) { let _: agent::state::Command = agent::leader::launch(a0, a1, a2); }
fn leader_new_eval(a0: &agent::types::Job, a1: agent::types::EvalTrigger, a2: rehearse_hcl::duration::Nanos) { let _: agent::types::Evaluation = agent::leader::new_eval(a0, a1, a2); }
fn leader_new_root_key() { let _: agent::types::RootKey = agent::leader::new_root_key(); }
fn leader_node_evals(a0: &agent::state::State, a1: &agent::types::Node, a2: rehearse_hcl::duration::Nanos) { let _: Vec<agent::types::Evaluation> = agent::leader::node_evals(a0, a1, a2); }
fn leader_rpc_routes(a0: agent::http::Context) { let _: axum::routing::Router = agent::leader::rpc_routes(a0); }
fn leader_scheduler_config(a0: &agent::http::Context) { let _: serde_json::Value = agent::leader::scheduler_config(a0); }
fn leader_start(a0: agent::http::Context) { let _: _ = agent::leader::start(a0); }
fn main(a0: &[String]) { let _: std::process::ExitCode = agent::main(a0); }
fn periodic_child(a0: &agent::types::Job, a1: rehearse_hcl::duration::Nanos) { let _: agent::types::Job = agent::periodic::child(a0, a1); }
fn periodic_next(a0: &agent::types::Periodic, a1: rehearse_hcl::duration::Nanos) { let _: Option<rehearse_hcl::duration::Nanos> = agent::periodic::next(a0, a1); }
fn periodic_offspring(a0: &agent::types::Job, a1: String) { let _: agent::types::Job = agent::periodic::offspring(a0, a1); }
fn periodic_problems(a0: &agent::types::Periodic) { let _: Vec<String> = agent::periodic::problems(a0); }
fn plant_Plant(it: &agent::plant::Plant) {
    match it {
        agent::plant::Plant::NoFailover {  } => { }
        agent::plant::Plant::LostWrite {  } => { }
        agent::plant::Plant::AclOpen {  } => { }
        agent::plant::Plant::TokenNeverExpires {  } => { }
        agent::plant::Plant::NoClientCertificate {  } => { }
        agent::plant::Plant::GossipKeyIgnored {  } => { }
        agent::plant::Plant::StaleReads {  } => { }
        agent::plant::Plant::WaitIgnored {  } => { }
        agent::plant::Plant::EventsLost {  } => { }
        agent::plant::Plant::EnforceIndexIgnored {  } => { }
        agent::plant::Plant::CasIgnored {  } => { }
        agent::plant::Plant::RestoreDropsJobs {  } => { }
        agent::plant::Plant::LostNodeKept {  } => { }
        agent::plant::Plant::NewNodeMissed {  } => { }
        agent::plant::Plant::DrainLeavesOne {  } => { }
        agent::plant::Plant::BlockedForEver {  } => { }
        agent::plant::Plant::ConstraintsIgnored {  } => { }
        agent::plant::Plant::PortGivenTwice {  } => { }
        agent::plant::Plant::NoAutoRevert {  } => { }
        agent::plant::Plant::NoAutoPromote {  } => { }
        agent::plant::Plant::MaxParallelIgnored {  } => { }
        agent::plant::Plant::MinHealthyTimeIgnored {  } => { }
        agent::plant::Plant::ProgressDeadlineIgnored {  } => { }
        agent::plant::Plant::ScaleCountIgnored {  } => { }
        agent::plant::Plant::RevertIgnored {  } => { }
        agent::plant::Plant::RestartsIgnored {  } => { }
        agent::plant::Plant::NotRescheduled {  } => { }
        agent::plant::Plant::KillTimeoutIgnored {  } => { }
        agent::plant::Plant::ServiceKept {  } => { }
        agent::plant::Plant::WriteWaitsForAll {  } => { }
        agent::plant::Plant::WritesNotSynced {  } => { }
        agent::plant::Plant::NewLeaderLosesNodes {  } => { }
        agent::plant::Plant::SilenceUnnoticed {  } => { }
        agent::plant::Plant::ReturnRefused {  } => { }
        agent::plant::Plant::IneligibleForEver {  } => { }
        agent::plant::Plant::NodeIdForgotten {  } => { }
        agent::plant::Plant::LaunchesRepeated {  } => { }
        agent::plant::Plant::OldRootKeyLost {  } => { }
        agent::plant::Plant::IdentitiesNotRenewed {  } => { }
        agent::plant::Plant::RefusedForEver {  } => { }
        agent::plant::Plant::ReloadForgotten {  } => { }
        agent::plant::Plant::AuthorityNotReloaded {  } => { }
        agent::plant::Plant::OldServersKept {  } => { }
        agent::plant::Plant::PeersFileIgnored {  } => { }
        agent::plant::Plant::SearchGivenUp {  } => { }
    }
}
fn plant_Plant_named(a0: &str) { let _: Result<agent::plant::Plant, agent::plant::UnknownPlant> = agent::plant::Plant::named(a0); }
fn plant_Plant_names() { let _: &dyn Iterator<Item = &'static str> = &agent::plant::Plant::names(); }
fn plant_Plant_name(a0: agent::plant::Plant) { let _: &'static str = agent::plant::Plant::name(a0); }
fn plant_Plant_effect(a0: agent::plant::Plant) { let _: &'static str = agent::plant::Plant::effect(a0); }
fn plant_Plant_Traits() where agent::plant::Plant: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn plant_UnknownPlant(it: &agent::plant::UnknownPlant) {
    match it {
        agent::plant::UnknownPlant { .. } => { }
    }
}
fn plant_UnknownPlant_Traits() where agent::plant::UnknownPlant: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn plant_VARIABLE() { let _: &&str = &agent::plant::VARIABLE; }
fn plant_is(a0: agent::plant::Plant) { let _: bool = agent::plant::is(a0); }
fn plant_plant(a0: agent::plant::Plant) { let _: () = agent::plant::plant(a0); }
fn plant_planted() { let _: Option<agent::plant::Plant> = agent::plant::planted(); }
fn processes_AgentProcess(it: &agent::processes::AgentProcess) {
    match it {
        agent::processes::AgentProcess { .. } => { }
    }
}
fn processes_AgentProcess_new(a0: impl Into<std::path::PathBuf>) { let _: agent::processes::AgentProcess = agent::processes::AgentProcess::new(a0); }
fn processes_AgentProcess_log(a0: &agent::processes::AgentProcess) { let _: std::path::PathBuf = agent::processes::AgentProcess::log(a0); }
fn processes_AgentProcess_state(a0: &agent::processes::AgentProcess) { let _: agent::processes::State = agent::processes::AgentProcess::state(a0); }
fn processes_AgentProcess_pid(a0: &agent::processes::AgentProcess) { let _: Option<i32> = agent::processes::AgentProcess::pid(a0); }
fn processes_AgentProcess_wait(a0: &agent::processes::AgentProcess) { let _: () = agent::processes::AgentProcess::wait(a0); }
fn processes_AgentProcess_signal(a0: &agent::processes::AgentProcess) { let _: std::io::Result<()> = agent::processes::AgentProcess::signal(a0, any()); }
fn processes_AgentProcess_freeze(a0: &agent::processes::AgentProcess, a1: bool) { let _: std::io::Result<()> = agent::processes::AgentProcess::freeze(a0, a1); }
fn processes_AgentProcess_end(a0: &agent::processes::AgentProcess) { let _: std::io::Result<()> = agent::processes::AgentProcess::end(a0); }
fn processes_AgentProcess_Traits() where agent::processes::AgentProcess: Clone + Send + Sync + std::fmt::Debug {}
fn processes_CLUSTER() { let _: &&str = &agent::processes::CLUSTER; }
fn processes_ENDED() { let _: &&str = &agent::processes::ENDED; }
fn processes_GROUPS() { let _: &&str = &agent::processes::GROUPS; }
fn processes_HOLDER() { let _: &&str = &agent::processes::HOLDER; }
fn processes_KEPT() { let _: &&str = &agent::processes::KEPT; }
fn processes_STARTED() { let _: &&str = &agent::processes::STARTED; }
fn processes_State(it: &agent::processes::State) {
    match it {
        agent::processes::State::Created {  } => { }
        agent::processes::State::Running {  } => { }
        agent::processes::State::Frozen {  } => { }
        agent::processes::State::Ended { 0: a0 } => {
            let _: &i32 = a0; }
    }
}
fn processes_State_Traits() where agent::processes::State: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn processes_end_with_supervisor() { let _: () = agent::processes::end_with_supervisor(); }
fn processes_group_folders(a0: &std::path::Path) { let _: Vec<std::path::PathBuf> = agent::processes::group_folders(a0); }
fn processes_groups(a0: &std::path::Path) { let _: Vec<std::path::PathBuf> = agent::processes::groups(a0); }
fn processes_guard(a0: &[String]) { let _: std::process::ExitCode = agent::processes::guard(a0); }
fn processes_namespaces(a0: &[String]) { let _: std::process::ExitCode = agent::processes::namespaces(a0); }
fn processes_remove_groups(a0: &std::path::Path) { let _: std::io::Result<()> = agent::processes::remove_groups(a0); }
fn processes_supervise(a0: &[String]) { let _: std::process::ExitCode = agent::processes::supervise(a0); }
fn raft_RaftSettings(it: &agent::raft::RaftSettings) {
    match it {
        agent::raft::RaftSettings { id: a0, folder: a1, address: a2, multiplier: a3, snapshot_threshold: a4, trailing_logs: a5 } => {
            let _: &uuid::Uuid = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::net::SocketAddr = a2;
            let _: &u32 = a3;
            let _: &u64 = a4;
            let _: &u64 = a5; }
    }
}
fn raft_RaftSettings_Traits() where agent::raft::RaftSettings: Clone + Send + Sync + std::fmt::Debug {}
fn raft_RaftStatus(it: &agent::raft::RaftStatus) {
    match it {
        agent::raft::RaftStatus { configured: a0 } => {
            let _: &bool = a0; }
    }
}
fn raft_RaftStatus_Traits() where agent::raft::RaftStatus: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn raft_Replica(it: &agent::raft::Replica) {
    match it {
        agent::raft::Replica { .. } => { }
    }
}
async fn raft_Replica_start(a0: agent::raft::RaftSettings, a1: agent::rpc::Pool, a2: tokio::sync::watch::Receiver<Vec<agent::consensus::Member>>) { let _: Result<agent::raft::Replica, agent::raft::ReplicaError> = agent::raft::Replica::start(a0, a1, a2).await; }
async fn raft_Replica_is_configured(a0: &agent::raft::Replica) { let _: bool = agent::raft::Replica::is_configured(a0).await; }
async fn raft_Replica_bootstrap(a0: &agent::raft::Replica, a1: &std::collections::BTreeMap<uuid::Uuid, std::net::SocketAddr>) { let _: Result<(), agent::raft::ReplicaError> = agent::raft::Replica::bootstrap(a0, a1).await; }
async fn raft_Replica_shut_down(a0: &agent::raft::Replica) { let _: () = agent::raft::Replica::shut_down(a0).await; }
async fn raft_Replica_failed(a0: &agent::raft::Replica) { let _: String = agent::raft::Replica::failed(a0).await; }
fn raft_Replica_Traits() where agent::raft::Replica: Clone + Send + Sync + agent::consensus::Consensus + std::fmt::Debug {}
fn raft_ReplicaError(it: &agent::raft::ReplicaError) {
    match it {
        agent::raft::ReplicaError::Store { 0: a0 } => {
            let _: &agent::raft::StoreError = a0; }
        agent::raft::ReplicaError::Raft { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn raft_ReplicaError_Traits() where agent::raft::ReplicaError: From<agent::raft::StoreError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::server::ServerError: From<agent::raft::ReplicaError> {}
fn raft_Store(it: &agent::raft::Store) {
    match it {
        agent::raft::Store { .. } => { }
    }
}
fn raft_Store_open(a0: &std::path::Path) { let _: Result<agent::raft::Store, agent::raft::StoreError> = agent::raft::Store::open(a0); }
fn raft_Store_Traits() where agent::raft::Store: Clone + Send + Sync + std::fmt::Debug {}
fn raft_StoreError(it: &agent::raft::StoreError) {
    match it {
        agent::raft::StoreError::Folder { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        agent::raft::StoreError::Open { path: a0, problem: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn raft_StoreError_Traits() where agent::raft::ReplicaError: From<agent::raft::StoreError>, agent::raft::StoreError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn raft_TypeConfig(it: &agent::raft::TypeConfig) {
    match it {
        agent::raft::TypeConfig {  } => { }
    }
}
fn raft_TypeConfig_Traits() where agent::raft::TypeConfig: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug {}
fn raft_routes(a0: &agent::raft::Replica, a1: Option<String>) { let _: axum::routing::Router = agent::raft::routes(a0, a1); }
fn rpc_Callee(it: &agent::rpc::Callee) {
    match it {
        agent::rpc::Callee { pool: a0, servers: a1, node_id: a2, secret_id: a3, router: a4 } => {
            let _: &agent::rpc::Pool = a0;
            let _: &std::sync::Arc<dyn Fn() -> Vec<std::net::SocketAddr> + Send + Sync> = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &axum::routing::Router = a4; }
    }
}
async fn rpc_Callee_keep(a0: agent::rpc::Callee) { let _: () = agent::rpc::Callee::keep(a0).await; }
fn rpc_Callee_Traits() where agent::rpc::Callee: Send + Sync {}
fn rpc_Caller(it: &agent::rpc::Caller) {
    match it {
        agent::rpc::Caller { address: a0, names: a1 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &std::sync::Arc<[String]> = a1; }
    }
}
fn rpc_Caller_is(a0: &agent::rpc::Caller, a1: &str, a2: &str) { let _: bool = agent::rpc::Caller::is(a0, a1, a2); }
fn rpc_Caller_Traits() where agent::rpc::Caller: Clone + Send + Sync + std::fmt::Debug {}
fn rpc_Kind(it: &agent::rpc::Kind) {
    match it {
        agent::rpc::Kind::Http {  } => { }
        agent::rpc::Kind::Rpc {  } => { }
    }
}
fn rpc_Kind_Traits() where agent::rpc::Kind: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn rpc_Listener(it: &agent::rpc::Listener) {
    match it {
        agent::rpc::Listener { .. } => { }
    }
}
async fn rpc_Listener_bind(a0: std::net::SocketAddr, a1: agent::rpc::Kind, a2: Option<std::sync::Arc<agent::rpc::Tls>>) { let _: Result<agent::rpc::Listener, agent::rpc::ListenerError> = agent::rpc::Listener::bind(a0, a1, a2).await; }
fn rpc_Listener_address(a0: &agent::rpc::Listener) { let _: std::io::Result<std::net::SocketAddr> = agent::rpc::Listener::address(a0); }
async fn rpc_Listener_serve(a0: agent::rpc::Listener, a1: axum::routing::Router) { let _: () = agent::rpc::Listener::serve(a0, a1).await; }
fn rpc_Listener_Traits() where agent::rpc::Listener: Send + Sync + std::fmt::Debug {}
fn rpc_ListenerError(it: &agent::rpc::ListenerError) {
    match it {
        agent::rpc::ListenerError { address: a0, kind: a1, source: a2 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &agent::rpc::Kind = a1;
            let _: &std::io::Error = a2; }
    }
}
fn rpc_ListenerError_Traits() where agent::client_agent::ClientAgentError: From<agent::rpc::ListenerError>, agent::rpc::ListenerError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, agent::server::ServerError: From<agent::rpc::ListenerError> {}
fn rpc_Pool(it: &agent::rpc::Pool) {
    match it {
        agent::rpc::Pool { .. } => { }
    }
}
fn rpc_Pool_new(a0: Option<std::sync::Arc<agent::rpc::Tls>>) { let _: agent::rpc::Pool = agent::rpc::Pool::new(a0); }
async fn rpc_Pool_call(a0: &agent::rpc::Pool, a1: std::net::SocketAddr, a2: axum::http::Request<bytes::Bytes>) { let _: Result<axum::http::Response<axum::body::Body>, agent::rpc::RpcError> = agent::rpc::Pool::call(a0, a1, a2).await; }
fn rpc_Pool_clear(a0: &agent::rpc::Pool) { let _: () = agent::rpc::Pool::clear(a0); }
fn rpc_Pool_Traits() where agent::rpc::Pool: Clone + Send + Sync + agent::http::Forward + std::fmt::Debug {}
fn rpc_REVERSE_PATH() { let _: &&str = &agent::rpc::REVERSE_PATH; }
fn rpc_Reverse(it: &agent::rpc::Reverse) {
    match it {
        agent::rpc::Reverse { .. } => { }
    }
}
fn rpc_Reverse_node_credentials(a0: &axum::http::HeaderMap) { let _: Option<(String, String)> = agent::rpc::Reverse::node_credentials(a0); }
fn rpc_Reverse_accept(a0: &agent::rpc::Reverse, a1: String, a2: axum::http::Request<axum::body::Body>) { let _: axum::http::Response<axum::body::Body> = agent::rpc::Reverse::accept(a0, a1, a2); }
async fn rpc_Reverse_ask(a0: &agent::rpc::Reverse, a1: &str, a2: axum::http::Request<bytes::Bytes>) { let _: Result<axum::http::Response<axum::body::Body>, agent::rpc::ReverseError> = agent::rpc::Reverse::ask(a0, a1, a2).await; }
fn rpc_Reverse_Traits() where agent::rpc::Reverse: Clone + Default + Send + Sync + std::fmt::Debug {}
fn rpc_ReverseError(it: &agent::rpc::ReverseError) {
    match it {
        agent::rpc::ReverseError::NoPath {  } => { }
        agent::rpc::ReverseError::Timeout {  } => { }
        agent::rpc::ReverseError::Broken {  } => { }
    }
}
fn rpc_ReverseError_Traits() where agent::rpc::ReverseError: Clone + Copy + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn rpc_RpcError(it: &agent::rpc::RpcError) {
    match it {
        agent::rpc::RpcError::Connect { to: a0, problem: a1 } => {
            let _: &std::net::SocketAddr = a0;
            let _: &String = a1; }
        agent::rpc::RpcError::Broken { problem: a0 } => {
            let _: &String = a0; }
    }
}
fn rpc_RpcError_Traits() where agent::rpc::RpcError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn rpc_ServerClient(it: &agent::rpc::ServerClient) {
    match it {
        agent::rpc::ServerClient { .. } => { }
    }
}
fn rpc_ServerClient_new(a0: agent::rpc::Pool, a1: Vec<std::net::SocketAddr>) { let _: agent::rpc::ServerClient = agent::rpc::ServerClient::new(a0, a1); }
fn rpc_ServerClient_servers(a0: &agent::rpc::ServerClient) { let _: Vec<std::net::SocketAddr> = agent::rpc::ServerClient::servers(a0); }
fn rpc_ServerClient_Traits() where agent::rpc::ServerClient: Send + Sync + agent::client::Servers + std::fmt::Debug {}
fn rpc_Tls(it: &agent::rpc::Tls) {
    match it {
        agent::rpc::Tls { .. } => { }
    }
}
fn rpc_Tls_load(a0: agent::rpc::TlsSettings) { let _: Result<agent::rpc::Tls, agent::rpc::TlsError> = agent::rpc::Tls::load(a0); }
fn rpc_Tls_reload(a0: &agent::rpc::Tls) { let _: Result<(), agent::rpc::TlsError> = agent::rpc::Tls::reload(a0); }
fn rpc_Tls_settings(a0: &agent::rpc::Tls) { let _: &agent::rpc::TlsSettings = agent::rpc::Tls::settings(a0); }
fn rpc_Tls_Traits() where agent::rpc::Tls: Send + Sync + std::fmt::Debug {}
fn rpc_TlsError(it: &agent::rpc::TlsError) {
    match it {
        agent::rpc::TlsError::Read { key: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
        agent::rpc::TlsError::Content { key: a0, path: a1, problem: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &String = a2; }
        agent::rpc::TlsError::Unusable { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &_ = a1; }
    }
}
fn rpc_TlsError_is_of_authority(a0: &agent::rpc::TlsError) { let _: bool = agent::rpc::TlsError::is_of_authority(a0); }
fn rpc_TlsError_Traits() where agent::rpc::TlsError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn rpc_TlsSettings(it: &agent::rpc::TlsSettings) {
    match it {
        agent::rpc::TlsSettings { http: a0, rpc: a1, verify_server_hostname: a2, verify_https_client: a3, ca_file: a4, cert_file: a5, key_file: a6, region: a7 } => {
            let _: &bool = a0;
            let _: &bool = a1;
            let _: &bool = a2;
            let _: &bool = a3;
            let _: &std::path::PathBuf = a4;
            let _: &std::path::PathBuf = a5;
            let _: &std::path::PathBuf = a6;
            let _: &String = a7; }
    }
}
fn rpc_TlsSettings_Traits() where agent::rpc::TlsSettings: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn scheduler_DesiredUpdates(it: &agent::scheduler::DesiredUpdates) {
    match it {
        agent::scheduler::DesiredUpdates { ignore: a0, place: a1, migrate: a2, stop: a3, in_place_update: a4, destructive_update: a5, canary: a6, preemptions: a7, disconnect: a8, reconnect: a9, reschedule_now: a10, reschedule_later: a11 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &usize = a3;
            let _: &usize = a4;
            let _: &usize = a5;
            let _: &usize = a6;
            let _: &usize = a7;
            let _: &usize = a8;
            let _: &usize = a9;
            let _: &usize = a10;
            let _: &usize = a11; }
    }
}
fn scheduler_DesiredUpdates_Traits() where agent::scheduler::DesiredUpdates: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn scheduler_Outcome(it: &agent::scheduler::Outcome) {
    match it {
        agent::scheduler::Outcome { plan: a0, evals: a1, desired: a2 } => {
            let _: &agent::state::Plan = a0;
            let _: &Vec<agent::types::Evaluation> = a1;
            let _: &std::collections::BTreeMap<String, agent::scheduler::DesiredUpdates> = a2; }
    }
}
fn scheduler_Outcome_is_noop(a0: &agent::scheduler::Outcome) { let _: bool = agent::scheduler::Outcome::is_noop(a0); }
fn scheduler_Outcome_Traits() where agent::scheduler::Outcome: Clone + Default + Send + Sync + std::fmt::Debug {}
fn scheduler_annotations(a0: &std::collections::BTreeMap<String, agent::scheduler::DesiredUpdates>) { let _: serde_json::Value = agent::scheduler::annotations(a0); }
fn scheduler_dry_run(a0: &agent::state::State, a1: &agent::types::Job, a2: rehearse_hcl::duration::Nanos) { let _: agent::scheduler::Outcome = agent::scheduler::dry_run(a0, a1, a2); }
fn scheduler_matches_datacenter(a0: &str, a1: &str) { let _: bool = agent::scheduler::matches_datacenter(a0, a1); }
fn scheduler_meets_constraint(a0: &agent::types::Constraint, a1: &agent::types::Node) { let _: bool = agent::scheduler::meets_constraint(a0, a1); }
fn scheduler_pattern_error(a0: &str) { let _: Option<String> = agent::scheduler::pattern_error(a0); }
fn scheduler_process(a0: &agent::state::State, a1: &agent::types::Evaluation, a2: rehearse_hcl::duration::Nanos) { let _: agent::scheduler::Outcome = agent::scheduler::process(a0, a1, a2); }
fn selftest_main(a0: &[String]) { let _: std::process::ExitCode = agent::selftest::main(a0); }
fn server_Server(it: &agent::server::Server) {
    match it {
        agent::server::Server { replica: a0, .. } => {
            let _: &agent::raft::Replica = a0; }
    }
}
async fn server_Server_start(a0: &agent::config::AgentConfig, a1: &agent::config::ServerOptions, a2: agent::http::AgentInfo, a3: agent::rpc::Pool, a4: Option<std::sync::Arc<agent::rpc::Tls>>) { let _: Result<agent::server::Server, agent::server::ServerError> = agent::server::Server::start(a0, a1, a2, a3, a4).await; }
async fn server_Server_shut_down(a0: agent::server::Server) { let _: () = agent::server::Server::shut_down(a0).await; }
fn server_Server_Traits() where agent::server::Server: Send + Sync + std::fmt::Debug {}
fn server_ServerError(it: &agent::server::ServerError) {
    match it {
        agent::server::ServerError::Listener { 0: a0 } => {
            let _: &agent::rpc::ListenerError = a0; }
        agent::server::ServerError::Gossip { 0: a0 } => {
            let _: &agent::gossip::GossipError = a0; }
        agent::server::ServerError::Key { 0: a0 } => {
            let _: &agent::gossip::KeyringError = a0; }
        agent::server::ServerError::Replica { 0: a0 } => {
            let _: &agent::raft::ReplicaError = a0; }
        agent::server::ServerError::DataDir { path: a0, problem: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn server_ServerError_Traits() where agent::server::ServerError: From<agent::gossip::GossipError> + From<agent::gossip::KeyringError> + From<agent::raft::ReplicaError> + From<agent::rpc::ListenerError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn stand_in_run(a0: &[String]) { let _: std::process::ExitCode = agent::stand_in::run(a0); }
fn state_Applied(it: &agent::state::Applied) {
    match it {
        agent::state::Applied { index: a0, refused: a1 } => {
            let _: &u64 = a0;
            let _: &Option<String> = a1; }
    }
}
fn state_Applied_Traits() where agent::state::Applied: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_ArchiveError(it: &agent::state::ArchiveError) {
    match it {
        agent::state::ArchiveError { .. } => { }
    }
}
fn state_ArchiveError_Traits() where agent::state::ArchiveError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn state_ArchiveMeta(it: &agent::state::ArchiveMeta) {
    match it {
        agent::state::ArchiveMeta { version: a0, id: a1, index: a2, term: a3, configuration: a4, size: a5 } => {
            let _: &u32 = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &u64 = a3;
            let _: &serde_json::Value = a4;
            let _: &usize = a5; }
    }
}
fn state_ArchiveMeta_new(a0: &agent::state::State, a1: u64, a2: i64, a3: &[(String, String)]) { let _: agent::state::ArchiveMeta = agent::state::ArchiveMeta::new(a0, a1, a2, a3); }
fn state_ArchiveMeta_Traits() where agent::state::ArchiveMeta: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_Command(it: &agent::state::Command) {
    match it {
        agent::state::Command::Barrier {  } => { }
        agent::state::Command::NodeRegister { node: a0, now: a1 } => {
            let _: &agent::types::Node = a0;
            let _: &rehearse_hcl::duration::Nanos = a1; }
        agent::state::Command::NodeStatus { id: a0, status: a1, message: a2, now: a3, evals: a4 } => {
            let _: &String = a0;
            let _: &agent::types::NodeStatus = a1;
            let _: &String = a2;
            let _: &rehearse_hcl::duration::Nanos = a3;
            let _: &Vec<agent::types::Evaluation> = a4; }
        agent::state::Command::NodeEligibility { id: a0, eligibility: a1, now: a2, evals: a3 } => {
            let _: &String = a0;
            let _: &agent::types::NodeEligibility = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &Vec<agent::types::Evaluation> = a3; }
        agent::state::Command::NodeDrain { id: a0, change: a1, now: a2, evals: a3 } => {
            let _: &String = a0;
            let _: &agent::state::DrainChange = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &Vec<agent::types::Evaluation> = a3; }
        agent::state::Command::NodeDeregister { id: a0, evals: a1 } => {
            let _: &String = a0;
            let _: &Vec<agent::types::Evaluation> = a1; }
        agent::state::Command::JobRegister { job: a0, eval: a1, enforce_index: a2, submission: a3, now: a4 } => {
            let _: &agent::types::Job = a0;
            let _: &Option<agent::types::Evaluation> = a1;
            let _: &Option<u64> = a2;
            let _: &Option<agent::types::JobSubmission> = a3;
            let _: &rehearse_hcl::duration::Nanos = a4; }
        agent::state::Command::ScalingEvent { namespace: a0, job_id: a1, group: a2, event: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &agent::types::ScalingEvent = a3; }
        agent::state::Command::JobDeregister { namespace: a0, id: a1, purge: a2, eval: a3, now: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &Option<agent::types::Evaluation> = a3;
            let _: &rehearse_hcl::duration::Nanos = a4; }
        agent::state::Command::JobStable { namespace: a0, id: a1, version: a2, stable: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &bool = a3; }
        agent::state::Command::EvalUpsert { evals: a0 } => {
            let _: &Vec<agent::types::Evaluation> = a0; }
        agent::state::Command::PlanResult { plan: a0, now: a1 } => {
            let _: &agent::state::Plan = a0;
            let _: &rehearse_hcl::duration::Nanos = a1; }
        agent::state::Command::AllocClientUpdate { allocs: a0, evals: a1, now: a2 } => {
            let _: &Vec<agent::types::Allocation> = a0;
            let _: &Vec<agent::types::Evaluation> = a1;
            let _: &rehearse_hcl::duration::Nanos = a2; }
        agent::state::Command::AllocTransition { ids: a0, transition: a1, evals: a2, now: a3 } => {
            let _: &Vec<String> = a0;
            let _: &agent::types::DesiredTransition = a1;
            let _: &Vec<agent::types::Evaluation> = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
        agent::state::Command::AllocServerStatus { ids: a0, status: a1, description: a2, now: a3 } => {
            let _: &Vec<String> = a0;
            let _: &agent::types::AllocClientStatus = a1;
            let _: &String = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
        agent::state::Command::DeploymentStatus { id: a0, status: a1, description: a2, job: a3, eval: a4, now: a5 } => {
            let _: &String = a0;
            let _: &agent::types::DeploymentStatus = a1;
            let _: &String = a2;
            let _: &Option<agent::types::Job> = a3;
            let _: &Option<agent::types::Evaluation> = a4;
            let _: &rehearse_hcl::duration::Nanos = a5; }
        agent::state::Command::DeploymentPromote { id: a0, groups: a1, eval: a2, now: a3 } => {
            let _: &String = a0;
            let _: &Option<Vec<String>> = a1;
            let _: &Option<agent::types::Evaluation> = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
        agent::state::Command::DeploymentHealth { id: a0, healthy: a1, unhealthy: a2, eval: a3, now: a4 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1;
            let _: &Vec<String> = a2;
            let _: &Option<agent::types::Evaluation> = a3;
            let _: &rehearse_hcl::duration::Nanos = a4; }
        agent::state::Command::AclBootstrap { token: a0 } => {
            let _: &agent::types::AclToken = a0; }
        agent::state::Command::AclTokenUpsert { tokens: a0 } => {
            let _: &Vec<agent::types::AclToken> = a0; }
        agent::state::Command::AclTokenDelete { accessors: a0 } => {
            let _: &Vec<String> = a0; }
        agent::state::Command::AclPolicyUpsert { policies: a0 } => {
            let _: &Vec<agent::types::AclPolicy> = a0; }
        agent::state::Command::AclPolicyDelete { names: a0 } => {
            let _: &Vec<String> = a0; }
        agent::state::Command::AclRoleUpsert { roles: a0 } => {
            let _: &Vec<agent::types::AclRole> = a0; }
        agent::state::Command::AclRoleDelete { ids: a0 } => {
            let _: &Vec<String> = a0; }
        agent::state::Command::NamespaceUpsert { namespaces: a0 } => {
            let _: &Vec<agent::types::Namespace> = a0; }
        agent::state::Command::NamespaceDelete { names: a0 } => {
            let _: &Vec<String> = a0; }
        agent::state::Command::Autopilot { config: a0, cas: a1 } => {
            let _: &serde_json::Value = a0;
            let _: &Option<u64> = a1; }
        agent::state::Command::SchedulerConfig { config: a0, cas: a1 } => {
            let _: &serde_json::Value = a0;
            let _: &Option<u64> = a1; }
        agent::state::Command::VariableSet { variable: a0, cas: a1 } => {
            let _: &agent::types::Variable = a0;
            let _: &Option<u64> = a1; }
        agent::state::Command::VariableDelete { namespace: a0, path: a1, cas: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Option<u64> = a2; }
        agent::state::Command::RootKeyRotate { key: a0 } => {
            let _: &agent::types::RootKey = a0; }
        agent::state::Command::RootKeyDelete { id: a0 } => {
            let _: &String = a0; }
        agent::state::Command::ServiceDelete { ids: a0 } => {
            let _: &Vec<String> = a0; }
        agent::state::Command::Restore { archive: a0 } => {
            let _: &String = a0; }
        agent::state::Command::Reap { evals: a0, allocs: a1, deployments: a2, jobs: a3 } => {
            let _: &Vec<String> = a0;
            let _: &Vec<String> = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3; }
        agent::state::Command::Batch { commands: a0 } => {
            let _: &Vec<agent::state::Command> = a0; }
    }
}
fn state_Command_Traits() where agent::state::Command: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_DrainChange(it: &agent::state::DrainChange) {
    match it {
        agent::state::DrainChange::Set { strategy: a0, accessor_id: a1, meta: a2 } => {
            let _: &agent::types::DrainStrategy = a0;
            let _: &String = a1;
            let _: &Option<std::collections::BTreeMap<String, String>> = a2; }
        agent::state::DrainChange::Cancel { mark_eligible: a0, accessor_id: a1, meta: a2 } => {
            let _: &bool = a0;
            let _: &String = a1;
            let _: &Option<std::collections::BTreeMap<String, String>> = a2; }
        agent::state::DrainChange::Complete { deadlined: a0 } => {
            let _: &bool = a0; }
    }
}
fn state_DrainChange_Traits() where agent::state::DrainChange: Clone + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_Evals(it: &agent::state::Evals) {
    match it {
        agent::state::Evals { .. } => { }
    }
}
fn state_Evals_put(a0: &mut agent::state::Evals, a1: std::sync::Arc<agent::types::Evaluation>) { let _: () = agent::state::Evals::put(a0, a1); }
fn state_Evals_remove(a0: &mut agent::state::Evals, a1: &str) { let _: bool = agent::state::Evals::remove(a0, a1); }
fn state_Evals_of_job(a0: &agent::state::Evals, a1: &str, a2: &str) { let _: &dyn Iterator<Item = &std::sync::Arc<agent::types::Evaluation>> = &agent::state::Evals::of_job(a0, a1, a2); }
fn state_Evals_open(a0: &agent::state::Evals) { let _: &dyn Iterator<Item = &std::sync::Arc<agent::types::Evaluation>> = &agent::state::Evals::open(a0); }
fn state_Evals_changed_at(a0: &agent::state::Evals, a1: u64) { let _: &dyn Iterator<Item = &std::sync::Arc<agent::types::Evaluation>> = &agent::state::Evals::changed_at(a0, a1); }
fn state_Evals_Traits() where agent::state::Evals: Clone + Default + From<std::collections::BTreeMap<String, std::sync::Arc<agent::types::Evaluation>>> + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::ops::Deref {}
fn state_Plan(it: &agent::state::Plan) {
    match it {
        agent::state::Plan { eval_id: a0, stops: a1, placements: a2, deployment: a3, deployment_updates: a4 } => {
            let _: &String = a0;
            let _: &Vec<agent::types::Allocation> = a1;
            let _: &Vec<agent::types::Allocation> = a2;
            let _: &Option<agent::types::Deployment> = a3;
            let _: &Vec<(String, agent::types::DeploymentStatus, String)> = a4; }
    }
}
fn state_Plan_Traits() where agent::state::Plan: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_State(it: &agent::state::State) {
    match it {
        agent::state::State { index: a0, index_shift: a1, restores: a2, table_index: a3, nodes: a4, jobs: a5, job_versions: a6, job_submissions: a7, periodic_launches: a8, scaling_events: a9, evals: a10, allocs: a11, deployments: a12, acl_tokens: a13, acl_policies: a14, acl_roles: a15, namespaces: a16, variables: a17, services: a18, root_keys: a19, acl_bootstrap_index: a20, autopilot: a21, scheduler_config: a22 } => {
            let _: &u64 = a0;
            let _: &u64 = a1;
            let _: &u64 = a2;
            let _: &std::collections::BTreeMap<agent::state::Table, u64> = a3;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Node>> = a4;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Job>> = a5;
            let _: &std::collections::BTreeMap<String, Vec<std::sync::Arc<agent::types::Job>>> = a6;
            let _: &std::collections::BTreeMap<String, Vec<std::sync::Arc<agent::types::JobSubmission>>> = a7;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::duration::Nanos> = a8;
            let _: &std::collections::BTreeMap<String, std::collections::BTreeMap<String, Vec<agent::types::ScalingEvent>>> = a9;
            let _: &agent::state::Evals = a10;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Allocation>> = a11;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Deployment>> = a12;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::AclToken>> = a13;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::AclPolicy>> = a14;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::AclRole>> = a15;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Namespace>> = a16;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::Variable>> = a17;
            let _: &std::collections::BTreeMap<String, std::sync::Arc<agent::types::ServiceInstance>> = a18;
            let _: &Vec<agent::types::RootKey> = a19;
            let _: &u64 = a20;
            let _: &Option<serde_json::Value> = a21;
            let _: &Option<serde_json::Value> = a22; }
    }
}
fn state_State_is_same_spec(a0: &agent::state::State, a1: &agent::types::Job) { let _: bool = agent::state::State::is_same_spec(a0, a1); }
fn state_State_apply(a0: &mut agent::state::State, a1: u64, a2: &agent::state::Command) { let _: agent::state::Applied = agent::state::State::apply(a0, a1, a2); }
fn state_State_pass(a0: &mut agent::state::State, a1: u64) { let _: agent::state::Applied = agent::state::State::pass(a0, a1); }
fn state_State_restore(a0: &mut agent::state::State, a1: u64, a2: Result<agent::state::State, agent::state::ArchiveError>) { let _: agent::state::Applied = agent::state::State::restore(a0, a1, a2); }
fn state_State_job_key(a0: &str, a1: &str) { let _: String = agent::state::State::job_key(a0, a1); }
fn state_State_namespace(a0: &agent::state::State, a1: &str) { let _: Option<std::sync::Arc<agent::types::Namespace>> = agent::state::State::namespace(a0, a1); }
fn state_State_all_namespaces(a0: &agent::state::State) { let _: Vec<std::sync::Arc<agent::types::Namespace>> = agent::state::State::all_namespaces(a0); }
fn state_State_job(a0: &agent::state::State, a1: &str, a2: &str) { let _: Option<&std::sync::Arc<agent::types::Job>> = agent::state::State::job(a0, a1, a2); }
fn state_State_versions_of(a0: &agent::state::State, a1: &str, a2: &str) { let _: &[std::sync::Arc<agent::types::Job>] = agent::state::State::versions_of(a0, a1, a2); }
fn state_State_submission_of(a0: &agent::state::State, a1: &str, a2: &str, a3: u64) { let _: Option<&std::sync::Arc<agent::types::JobSubmission>> = agent::state::State::submission_of(a0, a1, a2, a3); }
fn state_State_children_of<'a>(a0: &'a agent::state::State, a1: &'a agent::types::Job) { let _: &dyn Iterator<Item = &'a std::sync::Arc<agent::types::Job>> = &agent::state::State::children_of(a0, a1); }
fn state_State_allocs_of_job<'a>(a0: &'a agent::state::State, a1: &'a str, a2: &'a str) { let _: &dyn Iterator<Item = &'a std::sync::Arc<agent::types::Allocation>> = &agent::state::State::allocs_of_job(a0, a1, a2); }
fn state_State_allocs_of_node<'a>(a0: &'a agent::state::State, a1: &'a str) { let _: &dyn Iterator<Item = &'a std::sync::Arc<agent::types::Allocation>> = &agent::state::State::allocs_of_node(a0, a1); }
fn state_State_deployments_of_job(a0: &agent::state::State, a1: &str, a2: &str) { let _: Vec<std::sync::Arc<agent::types::Deployment>> = agent::state::State::deployments_of_job(a0, a1, a2); }
fn state_State_evals_of_job<'a>(a0: &'a agent::state::State, a1: &'a str, a2: &'a str, a3: agent::types::EvalStatus) { let _: &dyn Iterator<Item = &'a std::sync::Arc<agent::types::Evaluation>> = &agent::state::State::evals_of_job(a0, a1, a2, a3); }
fn state_State_index_of(a0: &agent::state::State, a1: agent::state::Table) { let _: u64 = agent::state::State::index_of(a0, a1); }
fn state_State_Traits() where agent::state::State: Clone + Default + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn state_Table(it: &agent::state::Table) {
    match it {
        agent::state::Table::Nodes {  } => { }
        agent::state::Table::Jobs {  } => { }
        agent::state::Table::Evals {  } => { }
        agent::state::Table::Allocs {  } => { }
        agent::state::Table::Deployments {  } => { }
        agent::state::Table::AclTokens {  } => { }
        agent::state::Table::AclPolicies {  } => { }
        agent::state::Table::AclRoles {  } => { }
        agent::state::Table::Namespaces {  } => { }
        agent::state::Table::Variables {  } => { }
        agent::state::Table::Services {  } => { }
        agent::state::Table::RootKeys {  } => { }
        agent::state::Table::Autopilot {  } => { }
        agent::state::Table::SchedulerConfig {  } => { }
    }
}
fn state_Table_Traits() where agent::state::Table: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::hash::Hash {}
fn state_multierror(a0: &[String]) { let _: String = agent::state::multierror(a0); }
fn state_pack(a0: &agent::state::State, a1: agent::state::ArchiveMeta) { let _: std::io::Result<Vec<u8>> = agent::state::pack(a0, a1); }
fn state_unpack(a0: &[u8]) { let _: Result<agent::state::State, agent::state::ArchiveError> = agent::state::unpack(a0); }
fn state_unwrap(a0: &str) { let _: Result<agent::state::State, agent::state::ArchiveError> = agent::state::unwrap(a0); }
fn state_wrap(a0: &[u8]) { let _: String = agent::state::wrap(a0); }
fn tools_OTHER_NAMES() { let _: &&[&str] = &agent::tools::OTHER_NAMES; }
fn tools_after(a0: &[String]) { let _: std::process::ExitCode = agent::tools::after(a0); }
fn tools_arguments() { let _: Vec<String> = agent::tools::arguments(); }
fn tools_data(a0: &[String]) { let _: std::process::ExitCode = agent::tools::data(a0); }
fn tools_df(a0: &[String]) { let _: std::process::ExitCode = agent::tools::df(a0); }
fn tools_net(a0: &[String]) { let _: std::process::ExitCode = agent::tools::net(a0); }
fn types_AclPolicy(it: &agent::types::AclPolicy) {
    match it {
        agent::types::AclPolicy { name: a0, description: a1, rules: a2, create_index: a3, modify_index: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u64 = a3;
            let _: &u64 = a4; }
    }
}
fn types_AclPolicy_Traits() where agent::types::AclPolicy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AclRole(it: &agent::types::AclRole) {
    match it {
        agent::types::AclRole { id: a0, name: a1, description: a2, policies: a3, create_index: a4, modify_index: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<Vec<agent::types::PolicyLink>> = a3;
            let _: &u64 = a4;
            let _: &u64 = a5; }
    }
}
fn types_AclRole_policy_names(a0: &agent::types::AclRole) { let _: &dyn Iterator<Item = &str> = &agent::types::AclRole::policy_names(a0); }
fn types_AclRole_Traits() where agent::types::AclRole: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AclToken(it: &agent::types::AclToken) {
    match it {
        agent::types::AclToken { accessor_id: a0, secret_id: a1, name: a2, token_type: a3, policies: a4, roles: a5, global: a6, create_time: a7, expiration_time: a8, expiration_ttl: a9, create_index: a10, modify_index: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &agent::types::TokenType = a3;
            let _: &Option<Vec<String>> = a4;
            let _: &Option<Vec<agent::types::RoleLink>> = a5;
            let _: &bool = a6;
            let _: &String = a7;
            let _: &rehearse_hcl::duration::Nanos = a8;
            let _: &rehearse_hcl::duration::Nanos = a9;
            let _: &u64 = a10;
            let _: &u64 = a11; }
    }
}
fn types_AclToken_has_expired(a0: &agent::types::AclToken, a1: rehearse_hcl::duration::Nanos) { let _: bool = agent::types::AclToken::has_expired(a0, a1); }
fn types_AclToken_Traits() where agent::types::AclToken: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Affinity(it: &agent::types::Affinity) {
    match it {
        agent::types::Affinity { l_target: a0, r_target: a1, operand: a2, weight: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &i64 = a3; }
    }
}
fn types_Affinity_Traits() where agent::types::Affinity: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AllocClientStatus(it: &agent::types::AllocClientStatus) {
    match it {
        agent::types::AllocClientStatus::Pending {  } => { }
        agent::types::AllocClientStatus::Running {  } => { }
        agent::types::AllocClientStatus::Complete {  } => { }
        agent::types::AllocClientStatus::Failed {  } => { }
        agent::types::AllocClientStatus::Lost {  } => { }
        agent::types::AllocClientStatus::Unknown {  } => { }
    }
}
fn types_AllocClientStatus_is_terminal(a0: agent::types::AllocClientStatus) { let _: bool = agent::types::AllocClientStatus::is_terminal(a0); }
fn types_AllocClientStatus_Traits() where agent::types::AllocClientStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AllocDeploymentStatus(it: &agent::types::AllocDeploymentStatus) {
    match it {
        agent::types::AllocDeploymentStatus { healthy: a0, timestamp: a1, canary: a2, modify_index: a3 } => {
            let _: &Option<bool> = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &u64 = a3; }
    }
}
fn types_AllocDeploymentStatus_Traits() where agent::types::AllocDeploymentStatus: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AllocDesiredStatus(it: &agent::types::AllocDesiredStatus) {
    match it {
        agent::types::AllocDesiredStatus::Run {  } => { }
        agent::types::AllocDesiredStatus::Stop {  } => { }
        agent::types::AllocDesiredStatus::Evict {  } => { }
    }
}
fn types_AllocDesiredStatus_Traits() where agent::types::AllocDesiredStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AllocMetrics(it: &agent::types::AllocMetrics) {
    match it {
        agent::types::AllocMetrics { nodes_evaluated: a0, nodes_filtered: a1, nodes_exhausted: a2, nodes_available: a3, class_filtered: a4, constraint_filtered: a5, class_exhausted: a6, dimension_exhausted: a7, score_meta_data: a8, allocation_time: a9, coalesced_failures: a10 } => {
            let _: &i64 = a0;
            let _: &i64 = a1;
            let _: &i64 = a2;
            let _: &std::collections::BTreeMap<String, i64> = a3;
            let _: &Option<std::collections::BTreeMap<String, i64>> = a4;
            let _: &Option<std::collections::BTreeMap<String, i64>> = a5;
            let _: &Option<std::collections::BTreeMap<String, i64>> = a6;
            let _: &Option<std::collections::BTreeMap<String, i64>> = a7;
            let _: &Option<Vec<agent::types::NodeScoreMeta>> = a8;
            let _: &rehearse_hcl::duration::Nanos = a9;
            let _: &i64 = a10; }
    }
}
fn types_AllocMetrics_Traits() where agent::types::AllocMetrics: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_AllocatedPort(it: &agent::types::AllocatedPort) {
    match it {
        agent::types::AllocatedPort { label: a0, value: a1, to: a2, host_ip: a3 } => {
            let _: &String = a0;
            let _: &u16 = a1;
            let _: &i64 = a2;
            let _: &String = a3; }
    }
}
fn types_AllocatedPort_Traits() where agent::types::AllocatedPort: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Allocation(it: &agent::types::Allocation) {
    match it {
        agent::types::Allocation { id: a0, eval_id: a1, name: a2, namespace: a3, node_id: a4, node_name: a5, job_id: a6, job: a7, task_group: a8, ports: a9, cpu: a10, memory_mb: a11, desired_status: a12, desired_description: a13, desired_transition: a14, client_status: a15, client_description: a16, task_states: a17, deployment_id: a18, deployment_status: a19, previous_allocation: a20, next_allocation: a21, followup_eval_id: a22, reschedules: a23, unknown_since: a24, metrics: a25, create_index: a26, modify_index: a27, alloc_modify_index: a28, create_time: a29, modify_time: a30 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &Option<agent::types::Job> = a7;
            let _: &String = a8;
            let _: &Vec<agent::types::AllocatedPort> = a9;
            let _: &i64 = a10;
            let _: &i64 = a11;
            let _: &agent::types::AllocDesiredStatus = a12;
            let _: &String = a13;
            let _: &agent::types::DesiredTransition = a14;
            let _: &agent::types::AllocClientStatus = a15;
            let _: &String = a16;
            let _: &std::collections::BTreeMap<String, agent::types::TaskState> = a17;
            let _: &String = a18;
            let _: &Option<agent::types::AllocDeploymentStatus> = a19;
            let _: &String = a20;
            let _: &String = a21;
            let _: &String = a22;
            let _: &Vec<agent::types::RescheduleEvent> = a23;
            let _: &rehearse_hcl::duration::Nanos = a24;
            let _: &Option<agent::types::AllocMetrics> = a25;
            let _: &u64 = a26;
            let _: &u64 = a27;
            let _: &u64 = a28;
            let _: &rehearse_hcl::duration::Nanos = a29;
            let _: &rehearse_hcl::duration::Nanos = a30; }
    }
}
fn types_Allocation_is_terminal(a0: &agent::types::Allocation) { let _: bool = agent::types::Allocation::is_terminal(a0); }
fn types_Allocation_job_version(a0: &agent::types::Allocation) { let _: u64 = agent::types::Allocation::job_version(a0); }
fn types_Allocation_Traits() where agent::types::Allocation: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Constraint(it: &agent::types::Constraint) {
    match it {
        agent::types::Constraint { l_target: a0, r_target: a1, operand: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn types_Constraint_Traits() where agent::types::Constraint: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Deployment(it: &agent::types::Deployment) {
    match it {
        agent::types::Deployment { id: a0, namespace: a1, job_id: a2, job_version: a3, job_modify_index: a4, job_spec_modify_index: a5, job_create_index: a6, is_multiregion: a7, task_groups: a8, status: a9, status_description: a10, create_index: a11, modify_index: a12, create_time: a13, modify_time: a14 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u64 = a3;
            let _: &u64 = a4;
            let _: &u64 = a5;
            let _: &u64 = a6;
            let _: &bool = a7;
            let _: &std::collections::BTreeMap<String, agent::types::DeploymentState> = a8;
            let _: &agent::types::DeploymentStatus = a9;
            let _: &String = a10;
            let _: &u64 = a11;
            let _: &u64 = a12;
            let _: &rehearse_hcl::duration::Nanos = a13;
            let _: &rehearse_hcl::duration::Nanos = a14; }
    }
}
fn types_Deployment_Traits() where agent::types::Deployment: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DeploymentState(it: &agent::types::DeploymentState) {
    match it {
        agent::types::DeploymentState { auto_revert: a0, auto_promote: a1, progress_deadline: a2, require_progress_by: a3, promoted: a4, placed_canaries: a5, desired_canaries: a6, desired_total: a7, placed_allocs: a8, healthy_allocs: a9, unhealthy_allocs: a10 } => {
            let _: &bool = a0;
            let _: &bool = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &rehearse_hcl::duration::Nanos = a3;
            let _: &bool = a4;
            let _: &Vec<String> = a5;
            let _: &i64 = a6;
            let _: &i64 = a7;
            let _: &i64 = a8;
            let _: &i64 = a9;
            let _: &i64 = a10; }
    }
}
fn types_DeploymentState_Traits() where agent::types::DeploymentState: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DeploymentStatus(it: &agent::types::DeploymentStatus) {
    match it {
        agent::types::DeploymentStatus::Running {  } => { }
        agent::types::DeploymentStatus::Paused {  } => { }
        agent::types::DeploymentStatus::Successful {  } => { }
        agent::types::DeploymentStatus::Failed {  } => { }
        agent::types::DeploymentStatus::Cancelled {  } => { }
    }
}
fn types_DeploymentStatus_is_active(a0: agent::types::DeploymentStatus) { let _: bool = agent::types::DeploymentStatus::is_active(a0); }
fn types_DeploymentStatus_Traits() where agent::types::DeploymentStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DesiredTransition(it: &agent::types::DesiredTransition) {
    match it {
        agent::types::DesiredTransition { migrate: a0, reschedule: a1, force_reschedule: a2, migrate_disable_placement: a3 } => {
            let _: &Option<bool> = a0;
            let _: &Option<bool> = a1;
            let _: &Option<bool> = a2;
            let _: &Option<bool> = a3; }
    }
}
fn types_DesiredTransition_Traits() where agent::types::DesiredTransition: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Disconnect(it: &agent::types::Disconnect) {
    match it {
        agent::types::Disconnect { lost_after: a0, stop_on_client_after: a1, replace: a2, reconcile: a3 } => {
            let _: &Option<rehearse_hcl::duration::Nanos> = a0;
            let _: &Option<rehearse_hcl::duration::Nanos> = a1;
            let _: &Option<bool> = a2;
            let _: &String = a3; }
    }
}
fn types_Disconnect_Traits() where agent::types::Disconnect: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DispatchPayload(it: &agent::types::DispatchPayload) {
    match it {
        agent::types::DispatchPayload { file: a0 } => {
            let _: &String = a0; }
    }
}
fn types_DispatchPayload_Traits() where agent::types::DispatchPayload: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DrainStatus(it: &agent::types::DrainStatus) {
    match it {
        agent::types::DrainStatus::Draining {  } => { }
        agent::types::DrainStatus::Complete {  } => { }
        agent::types::DrainStatus::Canceled {  } => { }
    }
}
fn types_DrainStatus_Traits() where agent::types::DrainStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DrainStrategy(it: &agent::types::DrainStrategy) {
    match it {
        agent::types::DrainStrategy { deadline: a0, ignore_system_jobs: a1, force_deadline: a2, started_at: a3 } => {
            let _: &rehearse_hcl::duration::Nanos = a0;
            let _: &bool = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
    }
}
fn types_DrainStrategy_Traits() where agent::types::DrainStrategy: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_DriverInfo(it: &agent::types::DriverInfo) {
    match it {
        agent::types::DriverInfo { attributes: a0, detected: a1, healthy: a2, health_description: a3, update_time: a4 } => {
            let _: &std::collections::BTreeMap<String, String> = a0;
            let _: &bool = a1;
            let _: &bool = a2;
            let _: &String = a3;
            let _: &String = a4; }
    }
}
fn types_DriverInfo_Traits() where agent::types::DriverInfo: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_EvalStatus(it: &agent::types::EvalStatus) {
    match it {
        agent::types::EvalStatus::Pending {  } => { }
        agent::types::EvalStatus::Blocked {  } => { }
        agent::types::EvalStatus::Complete {  } => { }
        agent::types::EvalStatus::Failed {  } => { }
        agent::types::EvalStatus::Canceled {  } => { }
    }
}
fn types_EvalStatus_Traits() where agent::types::EvalStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_EvalTrigger(it: &agent::types::EvalTrigger) {
    match it {
        agent::types::EvalTrigger::JobRegister {  } => { }
        agent::types::EvalTrigger::JobDeregister {  } => { }
        agent::types::EvalTrigger::PeriodicJob {  } => { }
        agent::types::EvalTrigger::NodeDrain {  } => { }
        agent::types::EvalTrigger::NodeUpdate {  } => { }
        agent::types::EvalTrigger::AllocStop {  } => { }
        agent::types::EvalTrigger::Scheduled {  } => { }
        agent::types::EvalTrigger::RollingUpdate {  } => { }
        agent::types::EvalTrigger::DeploymentWatcher {  } => { }
        agent::types::EvalTrigger::FailedFollowUp {  } => { }
        agent::types::EvalTrigger::MaxPlanAttempts {  } => { }
        agent::types::EvalTrigger::AllocFailure {  } => { }
        agent::types::EvalTrigger::QueuedAllocs {  } => { }
        agent::types::EvalTrigger::Preemption {  } => { }
        agent::types::EvalTrigger::JobScaling {  } => { }
        agent::types::EvalTrigger::MaxDisconnectTimeout {  } => { }
        agent::types::EvalTrigger::Reconnect {  } => { }
    }
}
fn types_EvalTrigger_Traits() where agent::types::EvalTrigger: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Evaluation(it: &agent::types::Evaluation) {
    match it {
        agent::types::Evaluation { id: a0, namespace: a1, priority: a2, eval_type: a3, triggered_by: a4, job_id: a5, job_modify_index: a6, node_id: a7, node_modify_index: a8, deployment_id: a9, status: a10, status_description: a11, wait_until: a12, next_eval: a13, previous_eval: a14, blocked_eval: a15, failed_tg_allocs: a16, queued_allocations: a17, plan_annotations: a18, snapshot_index: a19, create_index: a20, modify_index: a21, create_time: a22, modify_time: a23 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &i64 = a2;
            let _: &agent::types::JobType = a3;
            let _: &agent::types::EvalTrigger = a4;
            let _: &String = a5;
            let _: &u64 = a6;
            let _: &String = a7;
            let _: &u64 = a8;
            let _: &String = a9;
            let _: &agent::types::EvalStatus = a10;
            let _: &String = a11;
            let _: &rehearse_hcl::duration::Nanos = a12;
            let _: &String = a13;
            let _: &String = a14;
            let _: &String = a15;
            let _: &std::collections::BTreeMap<String, agent::types::AllocMetrics> = a16;
            let _: &std::collections::BTreeMap<String, i64> = a17;
            let _: &Option<serde_json::Value> = a18;
            let _: &u64 = a19;
            let _: &u64 = a20;
            let _: &u64 = a21;
            let _: &rehearse_hcl::duration::Nanos = a22;
            let _: &rehearse_hcl::duration::Nanos = a23; }
    }
}
fn types_Evaluation_Traits() where agent::types::Evaluation: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Hook(it: &agent::types::Hook) {
    match it {
        agent::types::Hook::Prestart {  } => { }
        agent::types::Hook::Poststart {  } => { }
        agent::types::Hook::Poststop {  } => { }
    }
}
fn types_Hook_Traits() where agent::types::Hook: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Job(it: &agent::types::Job) {
    match it {
        agent::types::Job { id: a0, parent_id: a1, name: a2, namespace: a3, region: a4, job_type: a5, priority: a6, all_at_once: a7, datacenters: a8, node_pool: a9, constraints: a10, affinities: a11, spreads: a12, task_groups: a13, update: a14, periodic: a15, parameterized_job: a16, payload: a17, dispatched: a18, dispatch_idempotency_token: a19, meta: a20, stop: a21, status: a22, status_description: a23, stable: a24, version: a25, submit_time: a26, create_index: a27, modify_index: a28, job_modify_index: a29 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &agent::types::JobType = a5;
            let _: &i64 = a6;
            let _: &bool = a7;
            let _: &Option<Vec<String>> = a8;
            let _: &String = a9;
            let _: &Option<Vec<agent::types::Constraint>> = a10;
            let _: &Option<Vec<agent::types::Affinity>> = a11;
            let _: &Option<Vec<agent::types::Spread>> = a12;
            let _: &Vec<agent::types::TaskGroup> = a13;
            let _: &Option<agent::types::UpdateStrategy> = a14;
            let _: &Option<agent::types::Periodic> = a15;
            let _: &Option<agent::types::Parameterized> = a16;
            let _: &Option<String> = a17;
            let _: &bool = a18;
            let _: &String = a19;
            let _: &Option<std::collections::BTreeMap<String, String>> = a20;
            let _: &bool = a21;
            let _: &agent::types::JobStatus = a22;
            let _: &String = a23;
            let _: &bool = a24;
            let _: &u64 = a25;
            let _: &rehearse_hcl::duration::Nanos = a26;
            let _: &u64 = a27;
            let _: &u64 = a28;
            let _: &u64 = a29; }
    }
}
fn types_Job_is_periodic(a0: &agent::types::Job) { let _: bool = agent::types::Job::is_periodic(a0); }
fn types_Job_is_parameterized(a0: &agent::types::Job) { let _: bool = agent::types::Job::is_parameterized(a0); }
fn types_Job_Traits() where agent::types::Job: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_JobStatus(it: &agent::types::JobStatus) {
    match it {
        agent::types::JobStatus::Pending {  } => { }
        agent::types::JobStatus::Running {  } => { }
        agent::types::JobStatus::Dead {  } => { }
    }
}
fn types_JobStatus_Traits() where agent::types::JobStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_JobSubmission(it: &agent::types::JobSubmission) {
    match it {
        agent::types::JobSubmission { source: a0, format: a1, variable_flags: a2, variables: a3, namespace: a4, job_id: a5, version: a6, job_modify_index: a7 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Option<std::collections::BTreeMap<String, String>> = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &u64 = a6;
            let _: &u64 = a7; }
    }
}
fn types_JobSubmission_size(a0: &agent::types::JobSubmission) { let _: usize = agent::types::JobSubmission::size(a0); }
fn types_JobSubmission_Traits() where agent::types::JobSubmission: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_JobType(it: &agent::types::JobType) {
    match it {
        agent::types::JobType::Service {  } => { }
        agent::types::JobType::Batch {  } => { }
        agent::types::JobType::System {  } => { }
        agent::types::JobType::Sysbatch {  } => { }
    }
}
fn types_JobType_Traits() where agent::types::JobType: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_LastDrain(it: &agent::types::LastDrain) {
    match it {
        agent::types::LastDrain { started_at: a0, updated_at: a1, status: a2, accessor_id: a3, meta: a4 } => {
            let _: &rehearse_hcl::duration::Nanos = a0;
            let _: &rehearse_hcl::duration::Nanos = a1;
            let _: &agent::types::DrainStatus = a2;
            let _: &String = a3;
            let _: &Option<std::collections::BTreeMap<String, String>> = a4; }
    }
}
fn types_LastDrain_Traits() where agent::types::LastDrain: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Lifecycle(it: &agent::types::Lifecycle) {
    match it {
        agent::types::Lifecycle { hook: a0, sidecar: a1 } => {
            let _: &agent::types::Hook = a0;
            let _: &bool = a1; }
    }
}
fn types_Lifecycle_Traits() where agent::types::Lifecycle: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_LogConfig(it: &agent::types::LogConfig) {
    match it {
        agent::types::LogConfig { max_files: a0, max_file_size_mb: a1 } => {
            let _: &i64 = a0;
            let _: &i64 = a1; }
    }
}
fn types_LogConfig_Traits() where agent::types::LogConfig: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_MigrateStrategy(it: &agent::types::MigrateStrategy) {
    match it {
        agent::types::MigrateStrategy { max_parallel: a0, health_check: a1, min_healthy_time: a2, healthy_deadline: a3 } => {
            let _: &i64 = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
    }
}
fn types_MigrateStrategy_Traits() where agent::types::MigrateStrategy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Namespace(it: &agent::types::Namespace) {
    match it {
        agent::types::Namespace { name: a0, description: a1, capabilities: a2, meta: a3, create_index: a4, modify_index: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Option<agent::types::NamespaceCapabilities> = a2;
            let _: &Option<std::collections::BTreeMap<String, String>> = a3;
            let _: &u64 = a4;
            let _: &u64 = a5; }
    }
}
fn types_Namespace_of_the_start() { let _: agent::types::Namespace = agent::types::Namespace::of_the_start(); }
fn types_Namespace_takes_driver(a0: &agent::types::Namespace, a1: &str) { let _: bool = agent::types::Namespace::takes_driver(a0, a1); }
fn types_Namespace_Traits() where agent::types::Namespace: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NamespaceCapabilities(it: &agent::types::NamespaceCapabilities) {
    match it {
        agent::types::NamespaceCapabilities { enabled_task_drivers: a0, disabled_task_drivers: a1 } => {
            let _: &Option<Vec<String>> = a0;
            let _: &Option<Vec<String>> = a1; }
    }
}
fn types_NamespaceCapabilities_Traits() where agent::types::NamespaceCapabilities: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Network(it: &agent::types::Network) {
    match it {
        agent::types::Network { mode: a0, device: a1, ip: a2, reserved_ports: a3, dynamic_ports: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<Vec<agent::types::Port>> = a3;
            let _: &Option<Vec<agent::types::Port>> = a4; }
    }
}
fn types_Network_Traits() where agent::types::Network: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Node(it: &agent::types::Node) {
    match it {
        agent::types::Node { id: a0, secret_id: a1, name: a2, datacenter: a3, node_class: a4, node_pool: a5, http_addr: a6, tls_enabled: a7, attributes: a8, meta: a9, links: a10, drivers: a11, node_resources: a12, status: a13, status_description: a14, scheduling_eligibility: a15, drain: a16, drain_strategy: a17, last_drain: a18, status_updated_at: a19, events: a20, create_index: a21, modify_index: a22 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &bool = a7;
            let _: &std::collections::BTreeMap<String, String> = a8;
            let _: &std::collections::BTreeMap<String, String> = a9;
            let _: &std::collections::BTreeMap<String, String> = a10;
            let _: &std::collections::BTreeMap<String, agent::types::DriverInfo> = a11;
            let _: &agent::types::NodeResources = a12;
            let _: &agent::types::NodeStatus = a13;
            let _: &String = a14;
            let _: &agent::types::NodeEligibility = a15;
            let _: &bool = a16;
            let _: &Option<agent::types::DrainStrategy> = a17;
            let _: &Option<agent::types::LastDrain> = a18;
            let _: &i64 = a19;
            let _: &Vec<agent::types::NodeEvent> = a20;
            let _: &u64 = a21;
            let _: &u64 = a22; }
    }
}
fn types_Node_Traits() where agent::types::Node: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NodeEligibility(it: &agent::types::NodeEligibility) {
    match it {
        agent::types::NodeEligibility::Eligible {  } => { }
        agent::types::NodeEligibility::Ineligible {  } => { }
    }
}
fn types_NodeEligibility_Traits() where agent::types::NodeEligibility: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NodeEvent(it: &agent::types::NodeEvent) {
    match it {
        agent::types::NodeEvent { message: a0, subsystem: a1, timestamp: a2, details: a3, create_index: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<std::collections::BTreeMap<String, String>> = a3;
            let _: &u64 = a4; }
    }
}
fn types_NodeEvent_Traits() where agent::types::NodeEvent: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NodeResources(it: &agent::types::NodeResources) {
    match it {
        agent::types::NodeResources { cpu_total: a0, memory_mb: a1, disk_mb: a2, min_dynamic_port: a3, max_dynamic_port: a4, ip: a5 } => {
            let _: &i64 = a0;
            let _: &i64 = a1;
            let _: &i64 = a2;
            let _: &u16 = a3;
            let _: &u16 = a4;
            let _: &String = a5; }
    }
}
fn types_NodeResources_Traits() where agent::types::NodeResources: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NodeScoreMeta(it: &agent::types::NodeScoreMeta) {
    match it {
        agent::types::NodeScoreMeta { node_id: a0, scores: a1, norm_score: a2 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, f64> = a1;
            let _: &f64 = a2; }
    }
}
fn types_NodeScoreMeta_Traits() where agent::types::NodeScoreMeta: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_NodeStatus(it: &agent::types::NodeStatus) {
    match it {
        agent::types::NodeStatus::Initializing {  } => { }
        agent::types::NodeStatus::Ready {  } => { }
        agent::types::NodeStatus::Down {  } => { }
        agent::types::NodeStatus::Disconnected {  } => { }
    }
}
fn types_NodeStatus_Traits() where agent::types::NodeStatus: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Parameterized(it: &agent::types::Parameterized) {
    match it {
        agent::types::Parameterized { payload: a0, meta_required: a1, meta_optional: a2 } => {
            let _: &String = a0;
            let _: &Option<Vec<String>> = a1;
            let _: &Option<Vec<String>> = a2; }
    }
}
fn types_Parameterized_Traits() where agent::types::Parameterized: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Periodic(it: &agent::types::Periodic) {
    match it {
        agent::types::Periodic { enabled: a0, spec: a1, specs: a2, spec_type: a3, prohibit_overlap: a4, time_zone: a5 } => {
            let _: &bool = a0;
            let _: &String = a1;
            let _: &Option<Vec<String>> = a2;
            let _: &String = a3;
            let _: &bool = a4;
            let _: &String = a5; }
    }
}
fn types_Periodic_Traits() where agent::types::Periodic: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_PolicyLink(it: &agent::types::PolicyLink) {
    match it {
        agent::types::PolicyLink { name: a0 } => {
            let _: &String = a0; }
    }
}
fn types_PolicyLink_Traits() where agent::types::PolicyLink: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Port(it: &agent::types::Port) {
    match it {
        agent::types::Port { label: a0, value: a1, to: a2, host_network: a3 } => {
            let _: &String = a0;
            let _: &u16 = a1;
            let _: &i64 = a2;
            let _: &String = a3; }
    }
}
fn types_Port_Traits() where agent::types::Port: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_RescheduleEvent(it: &agent::types::RescheduleEvent) {
    match it {
        agent::types::RescheduleEvent { reschedule_time: a0, prev_alloc_id: a1, prev_node_id: a2, delay: a3 } => {
            let _: &rehearse_hcl::duration::Nanos = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &rehearse_hcl::duration::Nanos = a3; }
    }
}
fn types_RescheduleEvent_Traits() where agent::types::RescheduleEvent: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_ReschedulePolicy(it: &agent::types::ReschedulePolicy) {
    match it {
        agent::types::ReschedulePolicy { attempts: a0, interval: a1, delay: a2, delay_function: a3, max_delay: a4, unlimited: a5 } => {
            let _: &i64 = a0;
            let _: &rehearse_hcl::duration::Nanos = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &String = a3;
            let _: &rehearse_hcl::duration::Nanos = a4;
            let _: &bool = a5; }
    }
}
fn types_ReschedulePolicy_Traits() where agent::types::ReschedulePolicy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Resources(it: &agent::types::Resources) {
    match it {
        agent::types::Resources { cpu: a0, memory_mb: a1, disk_mb: a2, networks: a3 } => {
            let _: &i64 = a0;
            let _: &i64 = a1;
            let _: &i64 = a2;
            let _: &Option<Vec<agent::types::Network>> = a3; }
    }
}
fn types_Resources_Traits() where agent::types::Resources: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_RestartPolicy(it: &agent::types::RestartPolicy) {
    match it {
        agent::types::RestartPolicy { attempts: a0, interval: a1, delay: a2, mode: a3 } => {
            let _: &i64 = a0;
            let _: &rehearse_hcl::duration::Nanos = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &String = a3; }
    }
}
fn types_RestartPolicy_Traits() where agent::types::RestartPolicy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_RoleLink(it: &agent::types::RoleLink) {
    match it {
        agent::types::RoleLink { id: a0, name: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn types_RoleLink_Traits() where agent::types::RoleLink: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_RootKey(it: &agent::types::RootKey) {
    match it {
        agent::types::RootKey { key_id: a0, algorithm: a1, create_time: a2, publish_time: a3, state: a4, create_index: a5, modify_index: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::duration::Nanos = a2;
            let _: &rehearse_hcl::duration::Nanos = a3;
            let _: &String = a4;
            let _: &u64 = a5;
            let _: &u64 = a6; }
    }
}
fn types_RootKey_Traits() where agent::types::RootKey: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_SECOND() { let _: &rehearse_hcl::duration::Nanos = &agent::types::SECOND; }
fn types_Scaling(it: &agent::types::Scaling) {
    match it {
        agent::types::Scaling { scaling_type: a0, min: a1, max: a2, enabled: a3, policy: a4 } => {
            let _: &String = a0;
            let _: &Option<i64> = a1;
            let _: &Option<i64> = a2;
            let _: &Option<bool> = a3;
            let _: &Option<serde_json::Map<String, serde_json::Value>> = a4; }
    }
}
fn types_Scaling_Traits() where agent::types::Scaling: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_ScalingEvent(it: &agent::types::ScalingEvent) {
    match it {
        agent::types::ScalingEvent { time: a0, previous_count: a1, count: a2, message: a3, error: a4, meta: a5, eval_id: a6, create_index: a7 } => {
            let _: &rehearse_hcl::duration::Nanos = a0;
            let _: &i64 = a1;
            let _: &Option<i64> = a2;
            let _: &String = a3;
            let _: &bool = a4;
            let _: &Option<std::collections::BTreeMap<String, serde_json::Value>> = a5;
            let _: &Option<String> = a6;
            let _: &u64 = a7; }
    }
}
fn types_ScalingEvent_Traits() where agent::types::ScalingEvent: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Service(it: &agent::types::Service) {
    match it {
        agent::types::Service { name: a0, task_name: a1, port_label: a2, provider: a3, tags: a4, on_update: a5, checks: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &Option<Vec<String>> = a4;
            let _: &String = a5;
            let _: &Option<Vec<agent::types::ServiceCheck>> = a6; }
    }
}
fn types_Service_Traits() where agent::types::Service: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_ServiceCheck(it: &agent::types::ServiceCheck) {
    match it {
        agent::types::ServiceCheck { name: a0, check_type: a1, path: a2, protocol: a3, method: a4, header: a5, body: a6, port_label: a7, task_name: a8, interval: a9, timeout: a10, on_update: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &Option<std::collections::BTreeMap<String, Vec<String>>> = a5;
            let _: &String = a6;
            let _: &String = a7;
            let _: &String = a8;
            let _: &rehearse_hcl::duration::Nanos = a9;
            let _: &rehearse_hcl::duration::Nanos = a10;
            let _: &String = a11; }
    }
}
fn types_ServiceCheck_is_readiness(a0: &agent::types::ServiceCheck) { let _: bool = agent::types::ServiceCheck::is_readiness(a0); }
fn types_ServiceCheck_Traits() where agent::types::ServiceCheck: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_ServiceInstance(it: &agent::types::ServiceInstance) {
    match it {
        agent::types::ServiceInstance { id: a0, service_name: a1, namespace: a2, node_id: a3, datacenter: a4, job_id: a5, alloc_id: a6, tags: a7, address: a8, port: a9, create_index: a10, modify_index: a11 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &Option<Vec<String>> = a7;
            let _: &String = a8;
            let _: &u64 = a9;
            let _: &u64 = a10;
            let _: &u64 = a11; }
    }
}
fn types_ServiceInstance_Traits() where agent::types::ServiceInstance: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Spread(it: &agent::types::Spread) {
    match it {
        agent::types::Spread { attribute: a0, weight: a1, spread_target: a2 } => {
            let _: &String = a0;
            let _: &i64 = a1;
            let _: &Option<Vec<agent::types::SpreadTarget>> = a2; }
    }
}
fn types_Spread_Traits() where agent::types::Spread: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_SpreadTarget(it: &agent::types::SpreadTarget) {
    match it {
        agent::types::SpreadTarget { value: a0, percent: a1 } => {
            let _: &String = a0;
            let _: &u8 = a1; }
    }
}
fn types_SpreadTarget_Traits() where agent::types::SpreadTarget: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Task(it: &agent::types::Task) {
    match it {
        agent::types::Task { name: a0, driver: a1, user: a2, config: a3, env: a4, services: a5, constraints: a6, affinities: a7, resources: a8, restart_policy: a9, meta: a10, kill_timeout: a11, kill_signal: a12, leader: a13, shutdown_delay: a14, log_config: a15, dispatch_payload: a16, lifecycle: a17, templates: a18 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<serde_json::Map<String, serde_json::Value>> = a3;
            let _: &Option<std::collections::BTreeMap<String, String>> = a4;
            let _: &Option<Vec<agent::types::Service>> = a5;
            let _: &Option<Vec<agent::types::Constraint>> = a6;
            let _: &Option<Vec<agent::types::Affinity>> = a7;
            let _: &Option<agent::types::Resources> = a8;
            let _: &Option<agent::types::RestartPolicy> = a9;
            let _: &Option<std::collections::BTreeMap<String, String>> = a10;
            let _: &Option<rehearse_hcl::duration::Nanos> = a11;
            let _: &String = a12;
            let _: &bool = a13;
            let _: &rehearse_hcl::duration::Nanos = a14;
            let _: &Option<agent::types::LogConfig> = a15;
            let _: &Option<agent::types::DispatchPayload> = a16;
            let _: &Option<agent::types::Lifecycle> = a17;
            let _: &Option<Vec<agent::types::Template>> = a18; }
    }
}
fn types_Task_Traits() where agent::types::Task: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_TaskEvent(it: &agent::types::TaskEvent) {
    match it {
        agent::types::TaskEvent { event_type: a0, time: a1, display_message: a2, details: a3 } => {
            let _: &String = a0;
            let _: &rehearse_hcl::duration::Nanos = a1;
            let _: &String = a2;
            let _: &std::collections::BTreeMap<String, String> = a3; }
    }
}
fn types_TaskEvent_Traits() where agent::types::TaskEvent: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_TaskGroup(it: &agent::types::TaskGroup) {
    match it {
        agent::types::TaskGroup { name: a0, count: a1, update: a2, migrate: a3, constraints: a4, affinities: a5, spreads: a6, restart_policy: a7, reschedule_policy: a8, networks: a9, services: a10, tasks: a11, scaling: a12, disconnect: a13, max_client_disconnect: a14, stop_after_client_disconnect: a15, prevent_reschedule_on_lost: a16, meta: a17, shutdown_delay: a18 } => {
            let _: &String = a0;
            let _: &i64 = a1;
            let _: &Option<agent::types::UpdateStrategy> = a2;
            let _: &Option<agent::types::MigrateStrategy> = a3;
            let _: &Option<Vec<agent::types::Constraint>> = a4;
            let _: &Option<Vec<agent::types::Affinity>> = a5;
            let _: &Option<Vec<agent::types::Spread>> = a6;
            let _: &Option<agent::types::RestartPolicy> = a7;
            let _: &Option<agent::types::ReschedulePolicy> = a8;
            let _: &Option<Vec<agent::types::Network>> = a9;
            let _: &Option<Vec<agent::types::Service>> = a10;
            let _: &Vec<agent::types::Task> = a11;
            let _: &Option<agent::types::Scaling> = a12;
            let _: &Option<agent::types::Disconnect> = a13;
            let _: &Option<rehearse_hcl::duration::Nanos> = a14;
            let _: &Option<rehearse_hcl::duration::Nanos> = a15;
            let _: &bool = a16;
            let _: &Option<std::collections::BTreeMap<String, String>> = a17;
            let _: &Option<rehearse_hcl::duration::Nanos> = a18; }
    }
}
fn types_TaskGroup_lost_after(a0: &agent::types::TaskGroup) { let _: Option<rehearse_hcl::duration::Nanos> = agent::types::TaskGroup::lost_after(a0); }
fn types_TaskGroup_stop_on_client_after(a0: &agent::types::TaskGroup) { let _: Option<rehearse_hcl::duration::Nanos> = agent::types::TaskGroup::stop_on_client_after(a0); }
fn types_TaskGroup_replaces_disconnected(a0: &agent::types::TaskGroup) { let _: bool = agent::types::TaskGroup::replaces_disconnected(a0); }
fn types_TaskGroup_reconcile(a0: &agent::types::TaskGroup) { let _: &str = agent::types::TaskGroup::reconcile(a0); }
fn types_TaskGroup_Traits() where agent::types::TaskGroup: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_TaskState(it: &agent::types::TaskState) {
    match it {
        agent::types::TaskState { state: a0, failed: a1, restarts: a2, last_restart: a3, started_at: a4, finished_at: a5, events: a6 } => {
            let _: &agent::types::TaskStateKind = a0;
            let _: &bool = a1;
            let _: &u64 = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &Vec<agent::types::TaskEvent> = a6; }
    }
}
fn types_TaskState_Traits() where agent::types::TaskState: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_TaskStateKind(it: &agent::types::TaskStateKind) {
    match it {
        agent::types::TaskStateKind::Pending {  } => { }
        agent::types::TaskStateKind::Running {  } => { }
        agent::types::TaskStateKind::Dead {  } => { }
    }
}
fn types_TaskStateKind_Traits() where agent::types::TaskStateKind: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Template(it: &agent::types::Template) {
    match it {
        agent::types::Template { source_path: a0, dest_path: a1, embedded_tmpl: a2, change_mode: a3, change_signal: a4, splay: a5, perms: a6, left_delim: a7, right_delim: a8, envvars: a9 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &rehearse_hcl::duration::Nanos = a5;
            let _: &String = a6;
            let _: &String = a7;
            let _: &String = a8;
            let _: &bool = a9; }
    }
}
fn types_Template_Traits() where agent::types::Template: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_TokenType(it: &agent::types::TokenType) {
    match it {
        agent::types::TokenType::Client {  } => { }
        agent::types::TokenType::Management {  } => { }
    }
}
fn types_TokenType_Traits() where agent::types::TokenType: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_UpdateStrategy(it: &agent::types::UpdateStrategy) {
    match it {
        agent::types::UpdateStrategy { stagger: a0, max_parallel: a1, health_check: a2, min_healthy_time: a3, healthy_deadline: a4, progress_deadline: a5, auto_revert: a6, auto_promote: a7, canary: a8 } => {
            let _: &rehearse_hcl::duration::Nanos = a0;
            let _: &i64 = a1;
            let _: &String = a2;
            let _: &rehearse_hcl::duration::Nanos = a3;
            let _: &rehearse_hcl::duration::Nanos = a4;
            let _: &rehearse_hcl::duration::Nanos = a5;
            let _: &bool = a6;
            let _: &bool = a7;
            let _: &i64 = a8; }
    }
}
fn types_UpdateStrategy_Traits() where agent::types::UpdateStrategy: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_Variable(it: &agent::types::Variable) {
    match it {
        agent::types::Variable { namespace: a0, path: a1, create_index: a2, modify_index: a3, create_time: a4, modify_time: a5, items: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &u64 = a2;
            let _: &u64 = a3;
            let _: &rehearse_hcl::duration::Nanos = a4;
            let _: &rehearse_hcl::duration::Nanos = a5;
            let _: &std::collections::BTreeMap<String, String> = a6; }
    }
}
fn types_Variable_Traits() where agent::types::Variable: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn types_service_port(a0: &agent::types::Allocation, a1: &str) { let _: Option<u16> = agent::types::service_port(a0, a1); }
fn types_unregistrable_service(a0: &agent::types::Allocation) { let _: Option<String> = agent::types::unregistrable_service(a0); }
fn version_ANNOUNCED() { let _: &&str = &agent::version::ANNOUNCED; }
fn version_CannotFollow(it: &agent::version::CannotFollow) {
    match it {
        agent::version::CannotFollow { .. } => { }
    }
}
fn version_CannotFollow_Traits() where agent::version::CannotFollow: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn version_FOLLOWED() { let _: &&str = &agent::version::FOLLOWED; }
fn version_NEWEST() { let _: &semver::Version = &agent::version::NEWEST; }
fn version_OLDEST() { let _: &semver::Version = &agent::version::OLDEST; }
fn version_parse(a0: &str) { let _: Result<semver::Version, agent::version::CannotFollow> = agent::version::parse(a0); }
fn workload_Whoami(it: &agent::workload::Whoami) {
    match it {
        agent::workload::Whoami { version: a0, job: a1, alloc: a2, alloc_index: a3, node: a4, time: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &String = a5; }
    }
}
fn workload_Whoami_Traits() where agent::workload::Whoami: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn workload_run(a0: &[String]) { let _: std::process::ExitCode = agent::workload::run(a0); }
