// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_cluster::{Agent as _, Cluster as _, ClusterBuilder as _, agent_config as _, backend as _, causes as _, cluster as _, docker as _, doctor as _, emulation as _, engine as _, environment as _, escape as _, files as _, nomad as _, owner as _, pki as _, poll as _, process as _, progress as _, slowness as _, spec as _, target as _, time_scale as _, tls as _};
#[cfg(feature = "testcontainers")]
use ::rehearse_cluster::{dev_agent as _};
use ::rehearse_cluster::agent_config::{CLIENT_COMPUTE_MHZ as _, CLIENT_MEMORY_MB as _, CONFIG_DIR as _, CONFIG_FILE as _, ConfigError as _, DATA_DIR as _, HOME_DIR as _, KeyFault as _, KeyFaultKind as _, ReportedConfig as _, Secrets as _, TLS_DIR as _, Told as _, alloc_mounts_line as _, check_settings as _, fault as _, parse_agent_self as _, render as _, substitutions as _, told as _, volume_folders as _};
use ::rehearse_cluster::backend::{AgentRecord as _, CliFiles as _, ClusterSummary as _, DockerCluster as _, Folder as _, FolderError as _, Health as _, LifecycleError as _, Lock as _, Missing as _, OpenError as _, Options as _, PaperError as _, Phase as _, Record as _, RestartError as _, StateRoot as _, Sweep as _, SweepError as _, Swept as _, Unready as _, UpError as _, UpgradeError as _, anew as _, bring_up as _, check as _, list as _, recreate_hint as _, sweep as _, tear_down as _};
use ::rehearse_cluster::causes::{with_causes as _};
use ::rehearse_cluster::cluster::{Agent as _, Cluster as _, ClusterBuilder as _, StartError as _};
#[cfg(feature = "testcontainers")]
use ::rehearse_cluster::dev_agent::{DevAgent as _, DevAgentError as _};
use ::rehearse_cluster::docker::{Attachment as _, ConnectError as _, ContainerFacts as _, ContainerPlan as _, ContainerState as _, Death as _, Docker as _, DockerEngine as _, DockerError as _, EngineFacts as _, EngineSaid as _, ImageFacts as _, LabelFilter as _, Labels as _, LayerPlan as _, Limits as _, Login as _, NetworkFacts as _, NetworkPlan as _, Origin as _, Output as _, PublishedPort as _, Running as _, SubnetTaken as _, Surroundings as _, Trouble as _, VolumeFacts as _, VolumePlan as _, archive as _, connect as _, free_subnets as _, is_named as _, labels as _, probe as _, remove_labelled as _};
use ::rehearse_cluster::docker::archive::{Content as _, ImageArchive as _, ImageRecipe as _, Member as _, bundle as _, upload as _};
use ::rehearse_cluster::docker::labels::{AGENT as _, CLUSTER as _, ENGINE as _, EPHEMERAL as _, EXPIRES as _, FOLDER as _, KEEPER as _, ORIGIN as _, OWNER as _, PROXY as _, READY as _, RESPONDER as _, ROLE as _, RUN as _, SPEC as _, TOOL as _, get as _, is_agent as _, is_tool as _, of_tool as _};
use ::rehearse_cluster::docker::probe::{EngineReport as _, Privilege as _, Specimen as _, Trial as _};
use ::rehearse_cluster::doctor::{Containers as _, Emulation as _, EngineEvidence as _, Evidence as _, Finding as _, HostEvidence as _, LABEL as _, Level as _, NoEngine as _, NomadEvidence as _, Registration as _, Trial as _, can_start as _, judge as _, look as _};
use ::rehearse_cluster::emulation::{End as _, Fault as _, NotWorking as _, Place as _, ProbeError as _, Rates as _, Working as _, fault_in_log as _, judge as _, mend as _, probe as _, repair_command as _};
use ::rehearse_cluster::engine::{ElfError as _, EngineError as _, EngineKind as _, EngineRequest as _, License as _, LicenseError as _, Next as _, Program as _, ReleaseError as _, ReleaseSource as _, TESTED as _, UnknownEngine as _, asks_aws as _, license as _, provide as _, provide_each as _, provide_next as _, release as _, tested_text as _, workbench as _};
use ::rehearse_cluster::engine::release::{DownloadError as _, FINGERPRINT as _, KEY_ADDRESS as _, OnProgress as _, Progress as _, RELEASES as _, ReleaseError as _, ReleaseSource as _, SignatureError as _, Stage as _, Unavailable as _, UnpackError as _, available as _, cautions as _, is_enterprise as _, is_known as _, last_patches as _, nearest as _, newest as _, printable as _};
use ::rehearse_cluster::environment::{AwsEnvironment as _, Environment as _, is_executable as _};
use ::rehearse_cluster::escape::{Lines as _, html as _, joined as _, json as _, line as _, lines as _, markdown as _, words as _, workflow as _, xml as _};
use ::rehearse_cluster::files::{lock_within as _, replace as _};
use ::rehearse_cluster::nomad::{AllocFile as _, Answer as _, Api as _, ApiConfig as _, ApiError as _, Call as _, Exchange as _, Place as _, Query as _, Reply as _, SERVER_HOLD as _, Stream as _, Token as _, cause as _, segment as _, types as _};
use ::rehearse_cluster::nomad::cause::{lines as _, of as _};
use ::rehearse_cluster::nomad::types::{AclToken as _, AgentSelf as _, AgentSelfConfig as _, AllocDeploymentStatus as _, AllocStub as _, AllocatedNetwork as _, AllocatedResources as _, Allocation as _, AutopilotHealth as _, Deployment as _, DeploymentState as _, DeploymentUpdate as _, DesiredUpdates as _, DrainSpec as _, DriverInfo as _, Evaluation as _, GossipKeys as _, Job as _, JobPlan as _, JobRegistered as _, JobVersions as _, Member as _, Members as _, Node as _, NodeEvent as _, NodeStub as _, NodeUpdate as _, PlanAnnotations as _, Port as _, PortMapping as _, RaftConfiguration as _, RaftServer as _, ServerHealth as _, SharedResources as _, TaskEvent as _, TaskGroup as _, TaskState as _, Token as _, UpdateStrategy as _, VersionInfo as _};
use ::rehearse_cluster::owner::{Owner as _, OwnerError as _, now_secs as _};
use ::rehearse_cluster::pki::{Certificate as _, CreateError as _, Finding as _, GOSSIP_FILE as _, Report as _, RotateError as _, TfvarsError as _, create as _, folder_of as _, has_tfvar as _, inspect as _, operator_network as _, read_tfvar as _, rotate as _, write_tfvars as _};
use ::rehearse_cluster::poll::{Look as _, PollError as _, eventually as _, hold as _, rest as _, throughout as _};
use ::rehearse_cluster::process::{DIFFERENCE as _, ID as _, Processes as _, TASKS as _, docker_or_processes as _, needs_namespaces as _};
use ::rehearse_cluster::progress::{Event as _, Progress as _};
use ::rehearse_cluster::slowness::{Slowness as _};
use ::rehearse_cluster::spec::{Adopted as _, AdoptedSetting as _, Adoption as _, AgentName as _, AgentPlan as _, Arch as _, ArchError as _, CLIENTS_MAX as _, Cloud as _, CloudJoin as _, CloudMachine as _, ClusterSpec as _, DataSize as _, DataSizeError as _, Filter as _, HTTP_PORT as _, Ports as _, Pull as _, PullError as _, RPC_PORT as _, Role as _, SERF_PORT as _, SERVER_HOST_FIRST as _, STAND_IN as _, STAND_IN_ADDRESS as _, STAND_IN_INSTANCE as _, SpecError as _, SpecProblem as _, Subnet as _, SubnetError as _, Substitution as _, Transport as _, closed_line as _, is_closed as _, member_address as _, other_address as _};
use ::rehearse_cluster::target::{AgentInfo as _, AgentState as _, Capability as _, CertificateKind as _, ControlError as _, EngineInfo as _, ExecOutput as _, Line as _, Paper as _, Said as _, Signer as _, Target as _, Traffic as _, Unsupported as _, Way as _, all_agents as _};
use ::rehearse_cluster::time_scale::{MACHINE as _, NoTimeScale as _, TimeScale as _};
use ::rehearse_cluster::tls::{Authority as _, CA_FILE as _, CA_KEY_FILE as _, LeafKind as _, Pair as _, TlsError as _, leaf_files as _};
fn Agent<'a>(it: &rehearse_cluster::Agent<'a>) {
    match it {
        rehearse_cluster::Agent { .. } => { }
    }
}
fn Agent_name(a0: &rehearse_cluster::Agent<'_>) { let _: &rehearse_nomad::spec::AgentName = rehearse_cluster::Agent::<'_>::name(a0); }
fn Agent_role(a0: &rehearse_cluster::Agent<'_>) { let _: rehearse_nomad::spec::Role = rehearse_cluster::Agent::<'_>::role(a0); }
fn Agent_info(a0: &rehearse_cluster::Agent<'_>) { let _: &rehearse_nomad::target::AgentInfo = rehearse_cluster::Agent::<'_>::info(a0); }
fn Agent_api(a0: &rehearse_cluster::Agent<'_>) { let _: rehearse_nomad::client::Api = rehearse_cluster::Agent::<'_>::api(a0); }
async fn Agent_state(a0: &rehearse_cluster::Agent<'_>) { let _: Result<rehearse_nomad::target::AgentState, rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::state(a0).await; }
async fn Agent_kill(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::kill(a0).await; }
async fn Agent_stop(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::stop(a0).await; }
async fn Agent_start(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::start(a0).await; }
async fn Agent_pause(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::pause(a0).await; }
async fn Agent_resume(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::resume(a0).await; }
async fn Agent_isolate(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::isolate(a0).await; }
async fn Agent_isolate_from(a0: &rehearse_cluster::Agent<'_>, a1: &[rehearse_nomad::spec::AgentName]) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::isolate_from(a0, a1).await; }
async fn Agent_heal(a0: &rehearse_cluster::Agent<'_>) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::heal(a0).await; }
async fn Agent_logs(a0: &rehearse_cluster::Agent<'_>, a1: usize) { let _: Result<String, rehearse_nomad::target::ControlError> = rehearse_cluster::Agent::<'_>::logs(a0, a1).await; }
fn Agent_Traits() where rehearse_cluster::Agent<'static>: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn Cluster(it: &rehearse_cluster::Cluster) {
    match it {
        rehearse_cluster::Cluster { .. } => { }
    }
}
fn Cluster_builder() { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::Cluster::builder(); }
fn Cluster_name(a0: &rehearse_cluster::Cluster) { let _: &str = rehearse_cluster::Cluster::name(a0); }
fn Cluster_engine(a0: &rehearse_cluster::Cluster) { let _: &rehearse_nomad::target::EngineInfo = rehearse_cluster::Cluster::engine(a0); }
fn Cluster_target(a0: &rehearse_cluster::Cluster) { let _: &rehearse_cluster::backend::DockerCluster = rehearse_cluster::Cluster::target(a0); }
fn Cluster_agents(a0: &rehearse_cluster::Cluster) { let _: &dyn Iterator<Item = rehearse_cluster::Agent<'_>> = &rehearse_cluster::Cluster::agents(a0); }
fn Cluster_servers(a0: &rehearse_cluster::Cluster) { let _: &dyn Iterator<Item = rehearse_cluster::Agent<'_>> = &rehearse_cluster::Cluster::servers(a0); }
fn Cluster_clients(a0: &rehearse_cluster::Cluster) { let _: &dyn Iterator<Item = rehearse_cluster::Agent<'_>> = &rehearse_cluster::Cluster::clients(a0); }
fn Cluster_agent(a0: &rehearse_cluster::Cluster, a1: &str) { let _: Option<rehearse_cluster::Agent<'_>> = rehearse_cluster::Cluster::agent(a0, a1); }
async fn Cluster_leader(a0: &rehearse_cluster::Cluster) { let _: Result<rehearse_cluster::Agent<'_>, rehearse_nomad::client::ApiError> = rehearse_cluster::Cluster::leader(a0).await; }
async fn Cluster_tear_down(a0: rehearse_cluster::Cluster) { let _: Result<(), rehearse_cluster::backend::LifecycleError> = rehearse_cluster::Cluster::tear_down(a0).await; }
fn Cluster_Traits() where rehearse_cluster::Cluster: Send + Sync + std::fmt::Debug {}
fn ClusterBuilder(it: &rehearse_cluster::ClusterBuilder) {
    match it {
        rehearse_cluster::ClusterBuilder { .. } => { }
    }
}
fn ClusterBuilder_name(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::name(a0, a1); }
fn ClusterBuilder_servers(a0: rehearse_cluster::ClusterBuilder, a1: u16) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::servers(a0, a1); }
fn ClusterBuilder_clients(a0: rehearse_cluster::ClusterBuilder, a1: u16) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::clients(a0, a1); }
fn ClusterBuilder_region(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::region(a0, a1); }
fn ClusterBuilder_federated_with<R: Into<String>>(a0: rehearse_cluster::ClusterBuilder, a1: impl IntoIterator<Item = R>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::federated_with::<R>(a0, a1); }
fn ClusterBuilder_datacenter(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::datacenter(a0, a1); }
fn ClusterBuilder_arch(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_nomad::spec::Arch) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::arch(a0, a1); }
fn ClusterBuilder_role_arch(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_nomad::spec::Role, a2: rehearse_nomad::spec::Arch) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::role_arch(a0, a1, a2); }
fn ClusterBuilder_engine(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::engine::EngineKind) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::engine(a0, a1); }
fn ClusterBuilder_engine_request(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::engine::EngineRequest) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::engine_request(a0, a1); }
fn ClusterBuilder_time_scale(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_nomad::time_scale::TimeScale) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::time_scale(a0, a1); }
fn ClusterBuilder_plant(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::plant(a0, a1); }
fn ClusterBuilder_set(a0: rehearse_cluster::ClusterBuilder, a1: impl Into<String>, a2: impl Into<String>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::set(a0, a1, a2); }
fn ClusterBuilder_data_size(a0: rehearse_cluster::ClusterBuilder, a1: Option<rehearse_nomad::spec::DataSize>) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::data_size(a0, a1); }
fn ClusterBuilder_timeout(a0: rehearse_cluster::ClusterBuilder, a1: std::time::Duration) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::timeout(a0, a1); }
fn ClusterBuilder_progress(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_cluster::progress::Progress) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::progress(a0, a1); }
fn ClusterBuilder_environment(a0: rehearse_cluster::ClusterBuilder, a1: rehearse_nomad::environment::Environment) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::environment(a0, a1); }
fn ClusterBuilder_as_processes(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::as_processes(a0); }
fn ClusterBuilder_all_faults(a0: rehearse_cluster::ClusterBuilder) { let _: rehearse_cluster::ClusterBuilder = rehearse_cluster::ClusterBuilder::all_faults(a0); }
async fn ClusterBuilder_start(a0: rehearse_cluster::ClusterBuilder) { let _: Result<rehearse_cluster::Cluster, rehearse_cluster::cluster::StartError> = rehearse_cluster::ClusterBuilder::start(a0).await; }
fn ClusterBuilder_Traits() where rehearse_cluster::ClusterBuilder: Clone + Default + Send + Sync + std::fmt::Debug {}
fn backend_AgentRecord(it: &rehearse_cluster::backend::AgentRecord) {
    match it {
        rehearse_cluster::backend::AgentRecord { plan: a0, container: a1, api_port: a2, image: a3, emulated: a4, upgraded: a5 } => {
            let _: &rehearse_nomad::spec::AgentPlan = a0;
            let _: &String = a1;
            let _: &u16 = a2;
            let _: &String = a3;
            let _: &bool = a4;
            let _: &bool = a5; }
    }
}
fn backend_AgentRecord_info(a0: &rehearse_cluster::backend::AgentRecord) { let _: rehearse_nomad::target::AgentInfo = rehearse_cluster::backend::AgentRecord::info(a0); }
fn backend_AgentRecord_Traits() where rehearse_cluster::backend::AgentRecord: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn backend_CliFiles(it: &rehearse_cluster::backend::CliFiles) {
    match it {
        rehearse_cluster::backend::CliFiles { ca: a0, certificate: a1, key: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::path::PathBuf = a2; }
    }
}
fn backend_CliFiles_Traits() where rehearse_cluster::backend::CliFiles: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn backend_ClusterSummary(it: &rehearse_cluster::backend::ClusterSummary) {
    match it {
        rehearse_cluster::backend::ClusterSummary { name: a0, health: a1, engine: a2, agents: a3, folder: a4 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::backend::Health = a1;
            let _: &Option<String> = a2;
            let _: &usize = a3;
            let _: &Option<std::path::PathBuf> = a4; }
    }
}
fn backend_ClusterSummary_Traits() where rehearse_cluster::backend::ClusterSummary: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn backend_DockerCluster(it: &rehearse_cluster::backend::DockerCluster) {
    match it {
        rehearse_cluster::backend::DockerCluster { .. } => { }
    }
}
async fn backend_DockerCluster_configuration(a0: &rehearse_cluster::backend::DockerCluster, a1: &rehearse_nomad::spec::AgentName) { let _: Result<String, rehearse_cluster::docker::DockerError> = rehearse_cluster::backend::DockerCluster::configuration(a0, a1).await; }
fn backend_DockerCluster_allow_engine_restart(a0: &mut rehearse_cluster::backend::DockerCluster, a1: String) { let _: () = rehearse_cluster::backend::DockerCluster::allow_engine_restart(a0, a1); }
fn backend_DockerCluster_named(a0: &rehearse_cluster::backend::DockerCluster, a1: &[String]) { let _: Result<Vec<rehearse_nomad::spec::AgentName>, rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::DockerCluster::named(a0, a1); }
async fn backend_DockerCluster_stop_agents(a0: &rehearse_cluster::backend::DockerCluster, a1: &[rehearse_nomad::spec::AgentName]) { let _: Result<(), rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::DockerCluster::stop_agents(a0, a1).await; }
async fn backend_DockerCluster_start_agents(a0: &rehearse_cluster::backend::DockerCluster, a1: &[rehearse_nomad::spec::AgentName]) { let _: Result<Vec<rehearse_nomad::spec::AgentName>, rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::DockerCluster::start_agents(a0, a1).await; }
async fn backend_DockerCluster_wait_ready(a0: &rehearse_cluster::backend::DockerCluster, a1: std::time::Duration, a2: &rehearse_cluster::progress::Progress) { let _: Result<(), rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::DockerCluster::wait_ready(a0, a1, a2).await; }
async fn backend_DockerCluster_tear_down(a0: rehearse_cluster::backend::DockerCluster, a1: &rehearse_cluster::progress::Progress) { let _: Result<(), rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::DockerCluster::tear_down(a0, a1).await; }
async fn backend_DockerCluster_open(a0: &str, a1: &rehearse_cluster::backend::StateRoot, a2: std::sync::Arc<dyn rehearse_cluster::docker::DockerEngine>) { let _: Result<rehearse_cluster::backend::DockerCluster, rehearse_cluster::backend::OpenError> = rehearse_cluster::backend::DockerCluster::open(a0, a1, a2).await; }
fn backend_DockerCluster_keep_journal(a0: &mut rehearse_cluster::backend::DockerCluster) { let _: () = rehearse_cluster::backend::DockerCluster::keep_journal(a0); }
fn backend_DockerCluster_record(a0: &rehearse_cluster::backend::DockerCluster) { let _: &rehearse_cluster::backend::Record = rehearse_cluster::backend::DockerCluster::record(a0); }
fn backend_DockerCluster_folder(a0: &rehearse_cluster::backend::DockerCluster) { let _: &rehearse_cluster::backend::Folder = rehearse_cluster::backend::DockerCluster::folder(a0); }
fn backend_DockerCluster_docker(a0: &rehearse_cluster::backend::DockerCluster) { let _: &std::sync::Arc<dyn rehearse_cluster::docker::DockerEngine> = rehearse_cluster::backend::DockerCluster::docker(a0); }
fn backend_DockerCluster_engine_info(a0: &rehearse_cluster::backend::DockerCluster) { let _: &rehearse_nomad::target::EngineInfo = rehearse_cluster::backend::DockerCluster::engine_info(a0); }
fn backend_DockerCluster_container(a0: &rehearse_cluster::backend::DockerCluster, a1: &rehearse_nomad::spec::AgentName) { let _: &str = rehearse_cluster::backend::DockerCluster::container(a0, a1); }
fn backend_DockerCluster_Traits() where rehearse_cluster::backend::DockerCluster: Send + Sync + rehearse_nomad::target::Target + std::fmt::Debug {}
fn backend_Folder(it: &rehearse_cluster::backend::Folder) {
    match it {
        rehearse_cluster::backend::Folder { .. } => { }
    }
}
fn backend_Folder_write_secrets(a0: &rehearse_cluster::backend::Folder, a1: &str, a2: &rehearse_nomad::tls::Authority, a3: &rehearse_nomad::tls::Pair, a4: &str) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write_secrets(a0, a1, a2, a3, a4); }
fn backend_Folder_write_license(a0: &rehearse_cluster::backend::Folder, a1: &str) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write_license(a0, a1); }
fn backend_Folder_read_license(a0: &rehearse_cluster::backend::Folder) { let _: Result<Option<String>, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_license(a0); }
fn backend_Folder_write_gossip_key(a0: &rehearse_cluster::backend::Folder, a1: &str) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write_gossip_key(a0, a1); }
fn backend_Folder_read_gossip_key(a0: &rehearse_cluster::backend::Folder) { let _: Result<String, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_gossip_key(a0); }
fn backend_Folder_read_authority(a0: &rehearse_cluster::backend::Folder) { let _: Result<rehearse_nomad::tls::Pair, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_authority(a0); }
fn backend_Folder_write_token(a0: &rehearse_cluster::backend::Folder, a1: &rehearse_nomad::client::Token) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write_token(a0, a1); }
fn backend_Folder_read_token(a0: &rehearse_cluster::backend::Folder) { let _: Result<rehearse_nomad::client::Token, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_token(a0); }
fn backend_Folder_has_token(a0: &rehearse_cluster::backend::Folder) { let _: bool = rehearse_cluster::backend::Folder::has_token(a0); }
fn backend_Folder_read_cli(a0: &rehearse_cluster::backend::Folder, a1: &str) { let _: Result<(String, rehearse_nomad::tls::Pair), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_cli(a0, a1); }
fn backend_Folder_token_file(a0: &rehearse_cluster::backend::Folder) { let _: std::path::PathBuf = rehearse_cluster::backend::Folder::token_file(a0); }
fn backend_Folder_cli_files(a0: &rehearse_cluster::backend::Folder, a1: &str) { let _: rehearse_cluster::backend::CliFiles = rehearse_cluster::backend::Folder::cli_files(a0, a1); }
fn backend_Folder_name(a0: &rehearse_cluster::backend::Folder) { let _: &str = rehearse_cluster::backend::Folder::name(a0); }
fn backend_Folder_path(a0: &rehearse_cluster::backend::Folder) { let _: &std::path::Path = rehearse_cluster::backend::Folder::path(a0); }
fn backend_Folder_exists(a0: &rehearse_cluster::backend::Folder) { let _: bool = rehearse_cluster::backend::Folder::exists(a0); }
fn backend_Folder_read(a0: &rehearse_cluster::backend::Folder) { let _: Result<rehearse_cluster::backend::Record, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read(a0); }
fn backend_Folder_write(a0: &rehearse_cluster::backend::Folder, a1: &rehearse_cluster::backend::Record) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write(a0, a1); }
fn backend_Folder_write_boot_results(a0: &rehearse_cluster::backend::Folder, a1: &str) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::write_boot_results(a0, a1); }
fn backend_Folder_read_boot_results(a0: &rehearse_cluster::backend::Folder) { let _: Result<String, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::read_boot_results(a0); }
fn backend_Folder_journal(a0: &rehearse_cluster::backend::Folder) { let _: std::path::PathBuf = rehearse_cluster::backend::Folder::journal(a0); }
fn backend_Folder_remove(a0: &rehearse_cluster::backend::Folder) { let _: Result<(), rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::Folder::remove(a0); }
fn backend_Folder_Traits() where rehearse_cluster::backend::Folder: Clone + Send + Sync + std::fmt::Debug {}
fn backend_FolderError(it: &rehearse_cluster::backend::FolderError) {
    match it {
        rehearse_cluster::backend::FolderError::Absent { name: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::FolderError::Busy { name: a0, pid: a1 } => {
            let _: &String = a0;
            let _: &Option<u32> = a1; }
        rehearse_cluster::backend::FolderError::Unreadable { path: a0, reason: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::FolderError::Disk { action: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
    }
}
fn backend_FolderError_hint(a0: &rehearse_cluster::backend::FolderError) { let _: Option<String> = rehearse_cluster::backend::FolderError::hint(a0); }
fn backend_FolderError_Traits() where rehearse_cluster::backend::FolderError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::backend::LifecycleError: From<rehearse_cluster::backend::FolderError>, rehearse_cluster::backend::OpenError: From<rehearse_cluster::backend::FolderError>, rehearse_cluster::backend::PaperError: From<rehearse_cluster::backend::FolderError>, rehearse_cluster::backend::SweepError: From<rehearse_cluster::backend::FolderError>, rehearse_cluster::backend::UpError: From<rehearse_cluster::backend::FolderError>, rehearse_cluster::backend::UpgradeError: From<rehearse_cluster::backend::FolderError> {}
fn backend_Health(it: &rehearse_cluster::backend::Health) {
    match it {
        rehearse_cluster::backend::Health::Running {  } => { }
        rehearse_cluster::backend::Health::Partly { running: a0, total: a1 } => {
            let _: &usize = a0;
            let _: &usize = a1; }
        rehearse_cluster::backend::Health::Stopped {  } => { }
        rehearse_cluster::backend::Health::ComingUp {  } => { }
        rehearse_cluster::backend::Health::Garbage {  } => { }
        rehearse_cluster::backend::Health::Gone {  } => { }
        rehearse_cluster::backend::Health::Broken { missing: a0 } => {
            let _: &String = a0; }
    }
}
fn backend_Health_Traits() where rehearse_cluster::backend::Health: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn backend_LifecycleError(it: &rehearse_cluster::backend::LifecycleError) {
    match it {
        rehearse_cluster::backend::LifecycleError::Absent { name: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::LifecycleError::Elsewhere { name: a0, folder: a1 } => {
            let _: &String = a0;
            let _: &std::path::PathBuf = a1; }
        rehearse_cluster::backend::LifecycleError::OtherEngine { name: a0, folder: a1 } => {
            let _: &String = a0;
            let _: &std::path::PathBuf = a1; }
        rehearse_cluster::backend::LifecycleError::NoAgent { cluster: a0, agent: a1, known: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2; }
        rehearse_cluster::backend::LifecycleError::Broken { name: a0, missing: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::LifecycleError::InUse { name: a0, state: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::LifecycleError::Agent { action: a0, cluster: a1, agent: a2, source: a3 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &rehearse_cluster::docker::DockerError = a3; }
        rehearse_cluster::backend::LifecycleError::DataGone { cluster: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::LifecycleError::Ended { cluster: a0, agent: a1, called: a2, code: a3, log: a4, emulation: a5 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::AgentName = a1;
            let _: &String = a2;
            let _: &i64 = a3;
            let _: &String = a4;
            let _: &Option<rehearse_nomad::emulation::NotWorking> = a5; }
        rehearse_cluster::backend::LifecycleError::Ports { agent: a0, source: a1 } => {
            let _: &String = a0;
            let _: &_ = a1; }
        rehearse_cluster::backend::LifecycleError::Responder { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::LifecycleError::NotReady { name: a0, unready: a1 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::backend::Unready = a1; }
        rehearse_cluster::backend::LifecycleError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::LifecycleError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_cluster::backend::LifecycleError::Sweep { 0: a0 } => {
            let _: &rehearse_cluster::backend::SweepError = a0; }
    }
}
fn backend_LifecycleError_hint(a0: &rehearse_cluster::backend::LifecycleError) { let _: Option<String> = rehearse_cluster::backend::LifecycleError::hint(a0); }
fn backend_LifecycleError_Traits() where rehearse_cluster::backend::LifecycleError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::backend::SweepError> + From<rehearse_cluster::docker::DockerError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn backend_Lock(it: &rehearse_cluster::backend::Lock) {
    match it {
        rehearse_cluster::backend::Lock { .. } => { }
    }
}
fn backend_Lock_Traits() where rehearse_cluster::backend::Lock: Send + Sync + std::fmt::Debug {}
fn backend_Missing(it: &rehearse_cluster::backend::Missing) {
    match it {
        rehearse_cluster::backend::Missing { condition: a0, agent: a1, seen: a2 } => {
            let _: &String = a0;
            let _: &Option<rehearse_nomad::spec::AgentName> = a1;
            let _: &String = a2; }
    }
}
fn backend_Missing_Traits() where rehearse_cluster::backend::Missing: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn backend_OpenError(it: &rehearse_cluster::backend::OpenError) {
    match it {
        rehearse_cluster::backend::OpenError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::OpenError::HalfMade { name: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::OpenError::OtherDocker { name: a0, engine: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::OpenError::Api { name: a0, source: a1 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::client::ApiError = a1; }
        rehearse_cluster::backend::OpenError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
    }
}
fn backend_OpenError_hint(a0: &rehearse_cluster::backend::OpenError) { let _: Option<String> = rehearse_cluster::backend::OpenError::hint(a0); }
fn backend_OpenError_Traits() where rehearse_cluster::backend::OpenError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::docker::DockerError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn backend_Options(it: &rehearse_cluster::backend::Options) {
    match it {
        rehearse_cluster::backend::Options { timeout: a0, keep: a1, ephemeral: a2 } => {
            let _: &Option<std::time::Duration> = a0;
            let _: &bool = a1;
            let _: &bool = a2; }
    }
}
fn backend_Options_Traits() where rehearse_cluster::backend::Options: Clone + Default + Send + Sync + std::fmt::Debug {}
fn backend_PaperError(it: &rehearse_cluster::backend::PaperError) {
    match it {
        rehearse_cluster::backend::PaperError::Made { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::PaperError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::PaperError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
    }
}
fn backend_PaperError_Traits() where rehearse_cluster::backend::PaperError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::docker::DockerError> + From<rehearse_nomad::tls::TlsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::backend::UpgradeError: From<rehearse_cluster::backend::PaperError> {}
fn backend_Phase(it: &rehearse_cluster::backend::Phase) {
    match it {
        rehearse_cluster::backend::Phase::ComingUp {  } => { }
        rehearse_cluster::backend::Phase::Ready {  } => { }
        rehearse_cluster::backend::Phase::Kept {  } => { }
    }
}
fn backend_Phase_Traits() where rehearse_cluster::backend::Phase: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn backend_Record(it: &rehearse_cluster::backend::Record) {
    match it {
        rehearse_cluster::backend::Record { schema: a0, run: a1, owner: a2, phase: a3, created: a4, spec: a5, engine: a6, version: a7, next: a8, tools: a9, no_containers: a10, docker: a11, docker_version: a12, subnet: a13, agents: a14 } => {
            let _: &u32 = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &rehearse_cluster::backend::Phase = a3;
            let _: &u64 = a4;
            let _: &rehearse_nomad::spec::ClusterSpec = a5;
            let _: &rehearse_nomad::target::EngineInfo = a6;
            let _: &semver::Version = a7;
            let _: &Option<rehearse_cluster::engine::Next> = a8;
            let _: &Option<_> = a9;
            let _: &Option<String> = a10;
            let _: &String = a11;
            let _: &String = a12;
            let _: &rehearse_nomad::spec::Subnet = a13;
            let _: &Vec<rehearse_cluster::backend::AgentRecord> = a14; }
    }
}
fn backend_Record_schema() { let _: u32 = rehearse_cluster::backend::Record::schema(); }
fn backend_Record_images(a0: &rehearse_cluster::backend::Record) { let _: Vec<String> = rehearse_cluster::backend::Record::images(a0); }
fn backend_Record_agents_of(a0: &rehearse_cluster::backend::Record, a1: Option<&str>) { let _: &dyn Iterator<Item = &rehearse_cluster::backend::AgentRecord> = &rehearse_cluster::backend::Record::agents_of(a0, a1); }
fn backend_Record_Traits() where rehearse_cluster::backend::Record: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn backend_RestartError(it: &rehearse_cluster::backend::RestartError) {
    match it {
        rehearse_cluster::backend::RestartError::NotAllowed {  } => { }
        rehearse_cluster::backend::RestartError::Run { command: a0, source: a1 } => {
            let _: &String = a0;
            let _: &std::io::Error = a1; }
        rehearse_cluster::backend::RestartError::Failed { command: a0, status: a1 } => {
            let _: &String = a0;
            let _: &std::process::ExitStatus = a1; }
        rehearse_cluster::backend::RestartError::Endless { command: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::RestartError::WentOn { command: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::RestartError::Silent { 0: a0 } => {
            let _: &rehearse_nomad::poll::PollError = a0; }
    }
}
fn backend_RestartError_Traits() where rehearse_cluster::backend::RestartError: From<rehearse_nomad::poll::PollError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn backend_StateRoot(it: &rehearse_cluster::backend::StateRoot) {
    match it {
        rehearse_cluster::backend::StateRoot { .. } => { }
    }
}
fn backend_StateRoot_lock(a0: &rehearse_cluster::backend::StateRoot, a1: &str) { let _: Result<rehearse_cluster::backend::Lock, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::StateRoot::lock(a0, a1); }
fn backend_StateRoot_lock_if_possible(a0: &rehearse_cluster::backend::StateRoot, a1: &str) { let _: Result<Option<rehearse_cluster::backend::Lock>, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::StateRoot::lock_if_possible(a0, a1); }
fn backend_StateRoot_remove_stale_locks(a0: &rehearse_cluster::backend::StateRoot) { let _: () = rehearse_cluster::backend::StateRoot::remove_stale_locks(a0); }
fn backend_StateRoot_new(a0: impl Into<std::path::PathBuf>) { let _: rehearse_cluster::backend::StateRoot = rehearse_cluster::backend::StateRoot::new(a0); }
fn backend_StateRoot_cluster(a0: &rehearse_cluster::backend::StateRoot, a1: &str) { let _: rehearse_cluster::backend::Folder = rehearse_cluster::backend::StateRoot::cluster(a0, a1); }
fn backend_StateRoot_clusters(a0: &rehearse_cluster::backend::StateRoot) { let _: Result<Vec<rehearse_cluster::backend::Folder>, rehearse_cluster::backend::FolderError> = rehearse_cluster::backend::StateRoot::clusters(a0); }
fn backend_StateRoot_Traits() where rehearse_cluster::backend::StateRoot: Clone + Send + Sync + std::fmt::Debug {}
fn backend_Sweep(it: &rehearse_cluster::backend::Sweep) {
    match it {
        rehearse_cluster::backend::Sweep { swept: a0, stays: a1 } => {
            let _: &Vec<rehearse_cluster::backend::Swept> = a0;
            let _: &Vec<rehearse_cluster::backend::SweepError> = a1; }
    }
}
fn backend_Sweep_Traits() where rehearse_cluster::backend::Sweep: Default + Send + Sync + std::fmt::Debug {}
fn backend_SweepError(it: &rehearse_cluster::backend::SweepError) {
    match it {
        rehearse_cluster::backend::SweepError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_cluster::backend::SweepError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::SweepError::Stays { run: a0, cluster: a1, tries: a2, left: a3, networks_only: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &usize = a2;
            let _: &String = a3;
            let _: &bool = a4; }
    }
}
fn backend_SweepError_hint(a0: &rehearse_cluster::backend::SweepError) { let _: Option<String> = rehearse_cluster::backend::SweepError::hint(a0); }
fn backend_SweepError_Traits() where rehearse_cluster::backend::LifecycleError: From<rehearse_cluster::backend::SweepError>, rehearse_cluster::backend::SweepError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::docker::DockerError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::backend::UpError: From<rehearse_cluster::backend::SweepError> {}
fn backend_Swept(it: &rehearse_cluster::backend::Swept) {
    match it {
        rehearse_cluster::backend::Swept { cluster: a0, run: a1, containers: a2, networks: a3, volumes: a4, folder: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &usize = a2;
            let _: &usize = a3;
            let _: &usize = a4;
            let _: &bool = a5; }
    }
}
fn backend_Swept_Traits() where rehearse_cluster::backend::Swept: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn backend_Unready(it: &rehearse_cluster::backend::Unready) {
    match it {
        rehearse_cluster::backend::Unready { after: a0, missing: a1, hopeless: a2 } => {
            let _: &std::time::Duration = a0;
            let _: &Vec<rehearse_cluster::backend::Missing> = a1;
            let _: &bool = a2; }
    }
}
fn backend_Unready_Traits() where rehearse_cluster::backend::Unready: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn backend_UpError(it: &rehearse_cluster::backend::UpError) {
    match it {
        rehearse_cluster::backend::UpError::Spec { 0: a0 } => {
            let _: &rehearse_nomad::spec::SpecError = a0; }
        rehearse_cluster::backend::UpError::NoFederation { engine: a0, regions: a1 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1; }
        rehearse_cluster::backend::UpError::Settings { 0: a0 } => {
            let _: &Vec<rehearse_nomad::agent_config::ConfigError> = a0; }
        rehearse_cluster::backend::UpError::NameTaken { name: a0, state: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::UpError::Broken { name: a0, missing: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::backend::UpError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::UpError::Engine { 0: a0 } => {
            let _: &rehearse_cluster::engine::EngineError = a0; }
        rehearse_cluster::backend::UpError::Emulation { source: a0, hint: a1 } => {
            let _: &rehearse_cluster::emulation::ProbeError = a0;
            let _: &Option<String> = a1; }
        rehearse_cluster::backend::UpError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_cluster::backend::UpError::Subnet { 0: a0 } => {
            let _: &rehearse_cluster::docker::SubnetTaken = a0; }
        rehearse_cluster::backend::UpError::Sweep { 0: a0 } => {
            let _: &rehearse_cluster::backend::SweepError = a0; }
        rehearse_cluster::backend::UpError::Tls { 0: a0 } => {
            let _: &rehearse_nomad::tls::TlsError = a0; }
        rehearse_cluster::backend::UpError::Files { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::UpError::Api { 0: a0 } => {
            let _: &rehearse_nomad::client::ApiError = a0; }
        rehearse_cluster::backend::UpError::NoKeeper {  } => { }
        rehearse_cluster::backend::UpError::Ports { agent: a0, source: a1 } => {
            let _: &String = a0;
            let _: &_ = a1; }
        rehearse_cluster::backend::UpError::Responder { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::UpError::Died { cluster: a0, agent: a1, called: a2, code: a3, log: a4 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::AgentName = a1;
            let _: &String = a2;
            let _: &i64 = a3;
            let _: &String = a4; }
        rehearse_cluster::backend::UpError::NotReady { cluster: a0, unready: a1, closed: a2, told: a3, agent: a4, log: a5, kept: a6 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::backend::Unready = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3;
            let _: &Option<rehearse_nomad::spec::AgentName> = a4;
            let _: &String = a5;
            let _: &bool = a6; }
        rehearse_cluster::backend::UpError::Interrupted { cluster: a0 } => {
            let _: &String = a0; }
    }
}
fn backend_UpError_hint(a0: &rehearse_cluster::backend::UpError) { let _: Option<String> = rehearse_cluster::backend::UpError::hint(a0); }
fn backend_UpError_Traits() where rehearse_cluster::backend::UpError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::backend::SweepError> + From<rehearse_cluster::docker::DockerError> + From<rehearse_cluster::docker::SubnetTaken> + From<rehearse_cluster::engine::EngineError> + From<rehearse_nomad::client::ApiError> + From<rehearse_nomad::spec::SpecError> + From<rehearse_nomad::tls::TlsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::cluster::StartError: From<rehearse_cluster::backend::UpError> {}
fn backend_UpgradeError(it: &rehearse_cluster::backend::UpgradeError) {
    match it {
        rehearse_cluster::backend::UpgradeError::NoVersion {  } => { }
        rehearse_cluster::backend::UpgradeError::NoImage { image: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::backend::UpgradeError::Files { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::UpgradeError::Papers { 0: a0 } => {
            let _: &rehearse_cluster::backend::PaperError = a0; }
        rehearse_cluster::backend::UpgradeError::Folder { 0: a0 } => {
            let _: &rehearse_cluster::backend::FolderError = a0; }
        rehearse_cluster::backend::UpgradeError::Ports { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::backend::UpgradeError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
    }
}
fn backend_UpgradeError_Traits() where rehearse_cluster::backend::UpgradeError: From<rehearse_cluster::backend::FolderError> + From<rehearse_cluster::backend::PaperError> + From<rehearse_cluster::docker::DockerError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
async fn backend_bring_up(a0: &rehearse_nomad::spec::ClusterSpec, a1: &rehearse_cluster::engine::EngineRequest, a2: &rehearse_cluster::backend::Options, a3: &rehearse_nomad::environment::Environment, a4: std::sync::Arc<dyn rehearse_cluster::docker::DockerEngine>, a5: &rehearse_cluster::progress::Progress, a6: futures::future::BoxFuture<'_, ()>) { let _: Result<rehearse_cluster::backend::DockerCluster, rehearse_cluster::backend::UpError> = rehearse_cluster::backend::bring_up(a0, a1, a2, a3, a4, a5, a6).await; }
async fn backend_check(a0: &str, a1: &dyn rehearse_cluster::docker::DockerEngine, a2: &rehearse_cluster::backend::StateRoot) { let _: Result<(), rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::check(a0, a1, a2).await; }
async fn backend_list(a0: &dyn rehearse_cluster::docker::DockerEngine, a1: &rehearse_cluster::backend::StateRoot) { let _: Result<Vec<rehearse_cluster::backend::ClusterSummary>, rehearse_cluster::backend::SweepError> = rehearse_cluster::backend::list(a0, a1).await; }
fn backend_recreate_hint(a0: &str) { let _: String = rehearse_cluster::backend::recreate_hint(a0); }
async fn backend_sweep(a0: &dyn rehearse_cluster::docker::DockerEngine, a1: &rehearse_cluster::backend::StateRoot) { let _: Result<rehearse_cluster::backend::Sweep, rehearse_cluster::backend::SweepError> = rehearse_cluster::backend::sweep(a0, a1).await; }
async fn backend_tear_down(a0: &str, a1: &dyn rehearse_cluster::docker::DockerEngine, a2: &rehearse_cluster::backend::StateRoot, a3: &rehearse_cluster::progress::Progress) { let _: Result<Vec<rehearse_cluster::backend::Swept>, rehearse_cluster::backend::LifecycleError> = rehearse_cluster::backend::tear_down(a0, a1, a2, a3).await; }
fn cluster_StartError(it: &rehearse_cluster::cluster::StartError) {
    match it {
        rehearse_cluster::cluster::StartError::Arch {  } => { }
        rehearse_cluster::cluster::StartError::Connect { 0: a0 } => {
            let _: &rehearse_cluster::docker::ConnectError = a0; }
        rehearse_cluster::cluster::StartError::Up { 0: a0 } => {
            let _: &rehearse_cluster::backend::UpError = a0; }
    }
}
fn cluster_StartError_Traits() where rehearse_cluster::cluster::StartError: From<rehearse_cluster::backend::UpError> + From<rehearse_cluster::docker::ConnectError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgent(it: &rehearse_cluster::dev_agent::DevAgent) {
    match it {
        rehearse_cluster::dev_agent::DevAgent { .. } => { }
    }
}
#[cfg(feature = "testcontainers")]
async fn dev_agent_DevAgent_simulator() { let _: Result<rehearse_cluster::dev_agent::DevAgent, rehearse_cluster::dev_agent::DevAgentError> = rehearse_cluster::dev_agent::DevAgent::simulator().await; }
#[cfg(feature = "testcontainers")]
async fn dev_agent_DevAgent_of(a0: &rehearse_cluster::engine::EngineRequest, a1: &rehearse_nomad::environment::Environment) { let _: Result<rehearse_cluster::dev_agent::DevAgent, rehearse_cluster::dev_agent::DevAgentError> = rehearse_cluster::dev_agent::DevAgent::of(a0, a1).await; }
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgent_engine(a0: &rehearse_cluster::dev_agent::DevAgent) { let _: &rehearse_nomad::target::EngineInfo = rehearse_cluster::dev_agent::DevAgent::engine(a0); }
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgent_request(a0: &rehearse_cluster::dev_agent::DevAgent) { let _: _ = rehearse_cluster::dev_agent::DevAgent::request(a0); }
#[cfg(feature = "testcontainers")]
async fn dev_agent_DevAgent_api(a0: &rehearse_cluster::dev_agent::DevAgent) { let _: Result<rehearse_nomad::client::Api, rehearse_cluster::dev_agent::DevAgentError> = rehearse_cluster::dev_agent::DevAgent::api(a0, any()).await; }
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgent_Traits() where rehearse_cluster::dev_agent::DevAgent: Clone + Send + Sync + std::fmt::Debug {}
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgentError(it: &rehearse_cluster::dev_agent::DevAgentError) {
    match it {
        rehearse_cluster::dev_agent::DevAgentError::Arch {  } => { }
        rehearse_cluster::dev_agent::DevAgentError::Connect { 0: a0 } => {
            let _: &rehearse_cluster::docker::ConnectError = a0; }
        rehearse_cluster::dev_agent::DevAgentError::Engine { 0: a0 } => {
            let _: &rehearse_cluster::engine::EngineError = a0; }
        rehearse_cluster::dev_agent::DevAgentError::Container { 0: a0 } => {
            let _: &_ = a0; }
        rehearse_cluster::dev_agent::DevAgentError::Api { 0: a0 } => {
            let _: &rehearse_nomad::client::ApiError = a0; }
        rehearse_cluster::dev_agent::DevAgentError::NotReady { 0: a0 } => {
            let _: &rehearse_nomad::poll::PollError = a0; }
    }
}
#[cfg(feature = "testcontainers")]
fn dev_agent_DevAgentError_Traits() where rehearse_cluster::dev_agent::DevAgentError: From<rehearse_cluster::docker::ConnectError> + From<rehearse_cluster::engine::EngineError> + From<rehearse_nomad::client::ApiError> + From<rehearse_nomad::poll::PollError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn docker_Attachment(it: &rehearse_cluster::docker::Attachment) {
    match it {
        rehearse_cluster::docker::Attachment::None {  } => { }
        rehearse_cluster::docker::Attachment::Network { id: a0, address: a1, link_local: a2 } => {
            let _: &String = a0;
            let _: &std::net::Ipv4Addr = a1;
            let _: &Option<std::net::Ipv4Addr> = a2; }
        rehearse_cluster::docker::Attachment::Shared { container: a0 } => {
            let _: &String = a0; }
    }
}
fn docker_Attachment_Traits() where rehearse_cluster::docker::Attachment: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_ConnectError(it: &rehearse_cluster::docker::ConnectError) {
    match it {
        rehearse_cluster::docker::ConnectError::Unreachable { address: a0, reason: a1, origin: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_cluster::docker::Origin = a2; }
        rehearse_cluster::docker::ConnectError::Permission { address: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::docker::ConnectError::Scheme { address: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::docker::ConnectError::TooOld { address: a0, found: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::docker::ConnectError::Config { path: a0, reason: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
        rehearse_cluster::docker::ConnectError::Context { name: a0, reason: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn docker_ConnectError_hint(a0: &rehearse_cluster::docker::ConnectError) { let _: Option<String> = rehearse_cluster::docker::ConnectError::hint(a0); }
#[cfg(feature = "testcontainers")]
fn docker_ConnectError_Traits() where rehearse_cluster::cluster::StartError: From<rehearse_cluster::docker::ConnectError>, rehearse_cluster::dev_agent::DevAgentError: From<rehearse_cluster::docker::ConnectError>, rehearse_cluster::docker::ConnectError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn docker_ContainerFacts(it: &rehearse_cluster::docker::ContainerFacts) {
    match it {
        rehearse_cluster::docker::ContainerFacts { id: a0, name: a1, labels: a2, state: a3, image: a4, limits: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_cluster::docker::Labels = a2;
            let _: &rehearse_cluster::docker::ContainerState = a3;
            let _: &String = a4;
            let _: &rehearse_cluster::docker::Limits = a5; }
    }
}
fn docker_ContainerFacts_Traits() where rehearse_cluster::docker::ContainerFacts: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_ContainerPlan(it: &rehearse_cluster::docker::ContainerPlan) {
    match it {
        rehearse_cluster::docker::ContainerPlan { name: a0, image: a1, platform: a2, command: a3, env: a4, user: a5, hostname: a6, labels: a7, network: a8, hosts: a9, volumes: a10, ports: a11, init: a12, capabilities: a13, sysctls: a14, engine_socket: a15 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<String> = a4;
            let _: &String = a5;
            let _: &String = a6;
            let _: &rehearse_cluster::docker::Labels = a7;
            let _: &rehearse_cluster::docker::Attachment = a8;
            let _: &Vec<(String, std::net::Ipv4Addr)> = a9;
            let _: &Vec<rehearse_cluster::docker::VolumePlan> = a10;
            let _: &Vec<rehearse_cluster::docker::PublishedPort> = a11;
            let _: &bool = a12;
            let _: &Vec<String> = a13;
            let _: &rehearse_cluster::docker::Labels = a14;
            let _: &Option<String> = a15; }
    }
}
fn docker_ContainerPlan_alone(a0: String, a1: String, a2: String, a3: Vec<String>) { let _: rehearse_cluster::docker::ContainerPlan = rehearse_cluster::docker::ContainerPlan::alone(a0, a1, a2, a3); }
fn docker_ContainerPlan_Traits() where rehearse_cluster::docker::ContainerPlan: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_ContainerState(it: &rehearse_cluster::docker::ContainerState) {
    match it {
        rehearse_cluster::docker::ContainerState::Created {  } => { }
        rehearse_cluster::docker::ContainerState::Running {  } => { }
        rehearse_cluster::docker::ContainerState::Paused {  } => { }
        rehearse_cluster::docker::ContainerState::Exited { code: a0, oom_killed: a1 } => {
            let _: &i64 = a0;
            let _: &bool = a1; }
    }
}
fn docker_ContainerState_Traits() where rehearse_cluster::docker::ContainerState: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Death(it: &rehearse_cluster::docker::Death) {
    match it {
        rehearse_cluster::docker::Death { container: a0, labels: a1, code: a2 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::docker::Labels = a1;
            let _: &i64 = a2; }
    }
}
fn docker_Death_Traits() where rehearse_cluster::docker::Death: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Docker(it: &rehearse_cluster::docker::Docker) {
    match it {
        rehearse_cluster::docker::Docker { .. } => { }
    }
}
async fn docker_Docker_report(a0: &rehearse_cluster::docker::Docker) { let _: Result<rehearse_cluster::docker::probe::EngineReport, rehearse_cluster::docker::DockerError> = rehearse_cluster::docker::Docker::report(a0).await; }
async fn docker_Docker_try_container(a0: &rehearse_cluster::docker::Docker, a1: &rehearse_cluster::docker::probe::Specimen, a2: &str, a3: rehearse_cluster::docker::probe::Privilege) { let _: Result<rehearse_cluster::docker::probe::Trial, rehearse_cluster::docker::DockerError> = rehearse_cluster::docker::Docker::try_container(a0, a1, a2, a3).await; }
fn docker_Docker_Traits() where rehearse_cluster::docker::Docker: Clone + Send + Sync + rehearse_cluster::docker::DockerEngine + std::fmt::Debug {}
fn docker_DockerEngine_Required() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_cluster::docker::DockerEngine for Outside {
        fn facts<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::EngineFacts, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Option<rehearse_cluster::docker::ImageFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn images<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::ImageFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn load_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn layer_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::LayerPlan, _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pull_image<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn remove_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn networks<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::NetworkFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn create_network<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::NetworkPlan) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn remove_network<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn volumes<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::VolumeFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn create_volume<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 rehearse_cluster::docker::Labels) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn remove_volume<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn containers<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::ContainerFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::ContainerFacts, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn create_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::ContainerPlan) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn upload<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: bytes::Bytes) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn changes<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<String>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn download<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<bytes::Bytes, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn start_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: u32) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn kill_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn signal_container<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn limit_cpus<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: Option<f64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn memory_held<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<u64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn limit_memory<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: Option<u64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pause_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn unpause_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn remove_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn wait_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<i64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn logs(self: &Self, _: &str, _: Option<usize>, _: bool) -> futures::stream::BoxStream<'static, Result<rehearse_cluster::docker::Output, rehearse_cluster::docker::DockerError>> { any() }
        fn exec<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 [String]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::Running, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn exec_code<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<i64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn deaths(self: &Self, _: rehearse_cluster::docker::LabelFilter<'_>) -> futures::stream::BoxStream<'static, rehearse_cluster::docker::Death> { any() }
    }
}
fn docker_DockerEngine_All() {
    #[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]
    struct Outside;
    impl rehearse_cluster::docker::DockerEngine for Outside {
        fn processes(self: &Self) -> Option<&rehearse_cluster::process::Processes> { any() }
        fn socket(self: &Self) -> Option<String> { any() }
        fn report<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::probe::EngineReport, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn facts<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::EngineFacts, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Option<rehearse_cluster::docker::ImageFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn images<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::ImageFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn load_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn layer_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::LayerPlan, _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pull_image<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn pull_for_job<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: Option<rehearse_cluster::docker::Login>, _: &'life2 (dyn Fn(u64, u64) + Send + Sync)) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn remove_image<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn networks<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::NetworkFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn create_network<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::NetworkPlan) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn remove_network<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn volumes<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::VolumeFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn create_volume<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 rehearse_cluster::docker::Labels) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn remove_volume<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn containers<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: rehearse_cluster::docker::LabelFilter<'life1>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<rehearse_cluster::docker::ContainerFacts>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::ContainerFacts, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn create_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 rehearse_cluster::docker::ContainerPlan) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<String, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn upload<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: bytes::Bytes) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn changes<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<Vec<String>, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn download<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<bytes::Bytes, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn start_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn stop_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: u32) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn kill_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn signal_container<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn limit_cpus<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: Option<f64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn memory_held<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<u64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn limit_memory<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: Option<u64>) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn pause_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn unpause_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn remove_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<(), rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn wait_container<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<i64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn logs(self: &Self, _: &str, _: Option<usize>, _: bool) -> futures::stream::BoxStream<'static, Result<rehearse_cluster::docker::Output, rehearse_cluster::docker::DockerError>> { any() }
        fn exec<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _: &'life1 str, _: &'life2 [String]) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<rehearse_cluster::docker::Running, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { any() }
        fn exec_code<'life0, 'life1, 'async_trait>(self: &'life0 Self, _: &'life1 str) -> std::pin::Pin<Box<dyn std::future::Future<Output = Result<i64, rehearse_cluster::docker::DockerError>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { any() }
        fn deaths(self: &Self, _: rehearse_cluster::docker::LabelFilter<'_>) -> futures::stream::BoxStream<'static, rehearse_cluster::docker::Death> { any() }
    }
}
fn docker_DockerEngine_Dyn(_: &dyn rehearse_cluster::docker::DockerEngine) {}
fn docker_DockerError(it: &rehearse_cluster::docker::DockerError) {
    match it {
        rehearse_cluster::docker::DockerError { action: a0, object: a1, trouble: a2, source: a3 } => {
            let _: &&'static str = a0;
            let _: &String = a1;
            let _: &rehearse_cluster::docker::Trouble = a2;
            let _: &rehearse_cluster::docker::EngineSaid = a3; }
    }
}
fn docker_DockerError_hint(a0: &rehearse_cluster::docker::DockerError) { let _: Option<String> = rehearse_cluster::docker::DockerError::hint(a0); }
fn docker_DockerError_Traits() where rehearse_cluster::backend::LifecycleError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::backend::OpenError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::backend::PaperError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::backend::SweepError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::backend::UpError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::backend::UpgradeError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::docker::DockerError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::emulation::ProbeError: From<rehearse_cluster::docker::DockerError>, rehearse_cluster::engine::EngineError: From<rehearse_cluster::docker::DockerError> {}
fn docker_EngineFacts(it: &rehearse_cluster::docker::EngineFacts) {
    match it {
        rehearse_cluster::docker::EngineFacts { id: a0, version: a1, api_version: a2, arch: a3, local: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &bool = a4; }
    }
}
fn docker_EngineFacts_Traits() where rehearse_cluster::docker::EngineFacts: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_EngineSaid(it: &rehearse_cluster::docker::EngineSaid) {
    match it {
        rehearse_cluster::docker::EngineSaid { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn docker_EngineSaid_Traits() where rehearse_cluster::docker::EngineSaid: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn docker_ImageFacts(it: &rehearse_cluster::docker::ImageFacts) {
    match it {
        rehearse_cluster::docker::ImageFacts { id: a0, arch: a1, tags: a2, env: a3, labels: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3;
            let _: &rehearse_cluster::docker::Labels = a4; }
    }
}
fn docker_ImageFacts_Traits() where rehearse_cluster::docker::ImageFacts: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Labels() { let _: &std::collections::BTreeMap<String, String> = &*any::<&rehearse_cluster::docker::Labels>(); }
fn docker_LayerPlan(it: &rehearse_cluster::docker::LayerPlan) {
    match it {
        rehearse_cluster::docker::LayerPlan { name: a0, base: a1, platform: a2, env: a3, labels: a4, tool: a5 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &rehearse_cluster::docker::Labels = a4;
            let _: &rehearse_cluster::docker::Labels = a5; }
    }
}
fn docker_LayerPlan_Traits() where rehearse_cluster::docker::LayerPlan: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Limits(it: &rehearse_cluster::docker::Limits) {
    match it {
        rehearse_cluster::docker::Limits { cpus: a0, memory: a1 } => {
            let _: &Option<f64> = a0;
            let _: &Option<u64> = a1; }
    }
}
fn docker_Limits_Traits() where rehearse_cluster::docker::Limits: Clone + Copy + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Login(it: &rehearse_cluster::docker::Login) {
    match it {
        rehearse_cluster::docker::Login { user: a0, secret: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn docker_Login_Traits() where rehearse_cluster::docker::Login: Clone + Eq + PartialEq + Send + Sync {}
fn docker_NetworkFacts(it: &rehearse_cluster::docker::NetworkFacts) {
    match it {
        rehearse_cluster::docker::NetworkFacts { id: a0, name: a1, subnets: a2, labels: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<rehearse_nomad::spec::Subnet> = a2;
            let _: &rehearse_cluster::docker::Labels = a3; }
    }
}
fn docker_NetworkFacts_Traits() where rehearse_cluster::docker::NetworkFacts: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_NetworkPlan(it: &rehearse_cluster::docker::NetworkPlan) {
    match it {
        rehearse_cluster::docker::NetworkPlan { name: a0, subnet: a1, any: a2, labels: a3 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::Subnet = a1;
            let _: &Option<rehearse_nomad::spec::Subnet> = a2;
            let _: &rehearse_cluster::docker::Labels = a3; }
    }
}
fn docker_NetworkPlan_Traits() where rehearse_cluster::docker::NetworkPlan: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Origin(it: &rehearse_cluster::docker::Origin) {
    match it {
        rehearse_cluster::docker::Origin::Variable {  } => { }
        rehearse_cluster::docker::Origin::Context {  } => { }
        rehearse_cluster::docker::Origin::Usual {  } => { }
    }
}
fn docker_Origin_Traits() where rehearse_cluster::docker::Origin: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Output(it: &rehearse_cluster::docker::Output) {
    match it {
        rehearse_cluster::docker::Output::Out { 0: a0 } => {
            let _: &bytes::Bytes = a0; }
        rehearse_cluster::docker::Output::Err { 0: a0 } => {
            let _: &bytes::Bytes = a0; }
    }
}
fn docker_Output_bytes(a0: &rehearse_cluster::docker::Output) { let _: &bytes::Bytes = rehearse_cluster::docker::Output::bytes(a0); }
fn docker_Output_Traits() where rehearse_cluster::docker::Output: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_PublishedPort(it: &rehearse_cluster::docker::PublishedPort) {
    match it {
        rehearse_cluster::docker::PublishedPort { container: a0, host: a1 } => {
            let _: &u16 = a0;
            let _: &u16 = a1; }
    }
}
fn docker_PublishedPort_Traits() where rehearse_cluster::docker::PublishedPort: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_Running(it: &rehearse_cluster::docker::Running) {
    match it {
        rehearse_cluster::docker::Running { output: a0, id: a1 } => {
            let _: &futures::stream::BoxStream<'static, Result<rehearse_cluster::docker::Output, rehearse_cluster::docker::DockerError>> = a0;
            let _: &String = a1; }
    }
}
fn docker_Running_Traits() where rehearse_cluster::docker::Running: Send {}
fn docker_SubnetTaken(it: &rehearse_cluster::docker::SubnetTaken) {
    match it {
        rehearse_cluster::docker::SubnetTaken {  } => { }
    }
}
fn docker_SubnetTaken_hint(a0: &rehearse_cluster::docker::SubnetTaken) { let _: Option<String> = rehearse_cluster::docker::SubnetTaken::hint(a0); }
fn docker_SubnetTaken_Traits() where rehearse_cluster::backend::UpError: From<rehearse_cluster::docker::SubnetTaken>, rehearse_cluster::docker::SubnetTaken: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn docker_Surroundings(it: &rehearse_cluster::docker::Surroundings) {
    match it {
        rehearse_cluster::docker::Surroundings { .. } => { }
    }
}
fn docker_Surroundings_new(a0: &[rehearse_cluster::docker::NetworkFacts], a1: Option<&str>) { let _: rehearse_cluster::docker::Surroundings = rehearse_cluster::docker::Surroundings::new(a0, a1); }
fn docker_Surroundings_Traits() where rehearse_cluster::docker::Surroundings: Clone + Default + Send + Sync + std::fmt::Debug {}
fn docker_Trouble(it: &rehearse_cluster::docker::Trouble) {
    match it {
        rehearse_cluster::docker::Trouble::Unreachable {  } => { }
        rehearse_cluster::docker::Trouble::Permission {  } => { }
        rehearse_cluster::docker::Trouble::NotFound {  } => { }
        rehearse_cluster::docker::Trouble::Conflict {  } => { }
        rehearse_cluster::docker::Trouble::SubnetTaken {  } => { }
        rehearse_cluster::docker::Trouble::PortTaken {  } => { }
        rehearse_cluster::docker::Trouble::DiskFull {  } => { }
        rehearse_cluster::docker::Trouble::OtherPlatform {  } => { }
        rehearse_cluster::docker::Trouble::NotPermitted {  } => { }
        rehearse_cluster::docker::Trouble::NotFrozen {  } => { }
        rehearse_cluster::docker::Trouble::NoInit {  } => { }
        rehearse_cluster::docker::Trouble::Other {  } => { }
    }
}
fn docker_Trouble_Traits() where rehearse_cluster::docker::Trouble: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_VolumeFacts(it: &rehearse_cluster::docker::VolumeFacts) {
    match it {
        rehearse_cluster::docker::VolumeFacts { name: a0, labels: a1 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::docker::Labels = a1; }
    }
}
fn docker_VolumeFacts_Traits() where rehearse_cluster::docker::VolumeFacts: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_VolumePlan(it: &rehearse_cluster::docker::VolumePlan) {
    match it {
        rehearse_cluster::docker::VolumePlan { name: a0, path: a1, labels: a2, size: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_cluster::docker::Labels = a2;
            let _: &Option<u64> = a3; }
    }
}
fn docker_VolumePlan_Traits() where rehearse_cluster::docker::VolumePlan: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_archive_Content(it: &rehearse_cluster::docker::archive::Content) {
    match it {
        rehearse_cluster::docker::archive::Content::Text { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::docker::archive::Content::Bytes { 0: a0 } => {
            let _: &&'static [u8] = a0; }
        rehearse_cluster::docker::archive::Content::File { 0: a0 } => {
            let _: &std::path::PathBuf = a0; }
    }
}
fn docker_archive_Content_Traits() where rehearse_cluster::docker::archive::Content: Clone + Send + Sync + std::fmt::Debug {}
fn docker_archive_ImageArchive(it: &rehearse_cluster::docker::archive::ImageArchive) {
    match it {
        rehearse_cluster::docker::archive::ImageArchive { .. } => { }
    }
}
fn docker_archive_ImageArchive_name(a0: &rehearse_cluster::docker::archive::ImageArchive) { let _: &str = rehearse_cluster::docker::archive::ImageArchive::name(a0); }
fn docker_archive_ImageArchive_size(a0: &rehearse_cluster::docker::archive::ImageArchive) { let _: u64 = rehearse_cluster::docker::archive::ImageArchive::size(a0); }
fn docker_archive_ImageArchive_write(a0: &rehearse_cluster::docker::archive::ImageArchive, a1: impl std::io::Write) { let _: std::io::Result<()> = rehearse_cluster::docker::archive::ImageArchive::write(a0, a1); }
fn docker_archive_ImageArchive_stream(a0: rehearse_cluster::docker::archive::ImageArchive) { let _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>> = rehearse_cluster::docker::archive::ImageArchive::stream(a0); }
fn docker_archive_ImageArchive_layer(a0: rehearse_cluster::docker::archive::ImageArchive) { let _: futures::stream::BoxStream<'static, std::io::Result<bytes::Bytes>> = rehearse_cluster::docker::archive::ImageArchive::layer(a0); }
fn docker_archive_ImageArchive_recipe(a0: &rehearse_cluster::docker::archive::ImageArchive) { let _: &rehearse_cluster::docker::archive::ImageRecipe = rehearse_cluster::docker::archive::ImageArchive::recipe(a0); }
fn docker_archive_ImageArchive_Traits() where rehearse_cluster::docker::archive::ImageArchive: Send + Sync + std::fmt::Debug {}
fn docker_archive_ImageRecipe(it: &rehearse_cluster::docker::archive::ImageRecipe) {
    match it {
        rehearse_cluster::docker::archive::ImageRecipe { arch: a0, env: a1, labels: a2, base: a3, .. } => {
            let _: &rehearse_nomad::spec::Arch = a0;
            let _: &Vec<String> = a1;
            let _: &rehearse_cluster::docker::Labels = a2;
            let _: &Option<String> = a3; }
    }
}
fn docker_archive_ImageRecipe_new(a0: rehearse_nomad::spec::Arch) { let _: rehearse_cluster::docker::archive::ImageRecipe = rehearse_cluster::docker::archive::ImageRecipe::new(a0); }
fn docker_archive_ImageRecipe_folder(a0: &mut rehearse_cluster::docker::archive::ImageRecipe, a1: &str, a2: u32, a3: u32) { let _: () = rehearse_cluster::docker::archive::ImageRecipe::folder(a0, a1, a2, a3); }
fn docker_archive_ImageRecipe_file(a0: &mut rehearse_cluster::docker::archive::ImageRecipe, a1: &str, a2: u32, a3: rehearse_cluster::docker::archive::Content) { let _: () = rehearse_cluster::docker::archive::ImageRecipe::file(a0, a1, a2, a3); }
fn docker_archive_ImageRecipe_link(a0: &mut rehearse_cluster::docker::archive::ImageRecipe, a1: &str, a2: &str) { let _: () = rehearse_cluster::docker::archive::ImageRecipe::link(a0, a1, a2); }
fn docker_archive_ImageRecipe_fingerprint(a0: &rehearse_cluster::docker::archive::ImageRecipe) { let _: std::io::Result<String> = rehearse_cluster::docker::archive::ImageRecipe::fingerprint(a0); }
fn docker_archive_ImageRecipe_seal(a0: rehearse_cluster::docker::archive::ImageRecipe, a1: &str) { let _: std::io::Result<rehearse_cluster::docker::archive::ImageArchive> = rehearse_cluster::docker::archive::ImageRecipe::seal(a0, a1); }
fn docker_archive_ImageRecipe_Traits() where rehearse_cluster::docker::archive::ImageRecipe: Clone + Send + Sync + std::fmt::Debug {}
fn docker_archive_Member(it: &rehearse_cluster::docker::archive::Member) {
    match it {
        rehearse_cluster::docker::archive::Member { .. } => { }
    }
}
fn docker_archive_Member_file(a0: impl Into<String>, a1: u32, a2: &str) { let _: rehearse_cluster::docker::archive::Member = rehearse_cluster::docker::archive::Member::file(a0, a1, a2); }
fn docker_archive_Member_link(a0: impl Into<String>, a1: &str) { let _: rehearse_cluster::docker::archive::Member = rehearse_cluster::docker::archive::Member::link(a0, a1); }
fn docker_archive_Member_Traits() where rehearse_cluster::docker::archive::Member: Clone + Send + Sync + std::fmt::Debug {}
fn docker_archive_bundle(a0: &[rehearse_cluster::docker::archive::Member]) { let _: bytes::Bytes = rehearse_cluster::docker::archive::bundle(a0); }
fn docker_archive_upload(a0: u32, a1: &[(&str, u32)], a2: &[(String, &str)]) { let _: bytes::Bytes = rehearse_cluster::docker::archive::upload(a0, a1, a2); }
async fn docker_connect(a0: &rehearse_nomad::environment::Environment) { let _: Result<rehearse_cluster::docker::Docker, rehearse_cluster::docker::ConnectError> = rehearse_cluster::docker::connect(a0).await; }
fn docker_free_subnets(a0: &rehearse_cluster::docker::Surroundings, a1: &str) { let _: Result<Vec<rehearse_nomad::spec::Subnet>, rehearse_cluster::docker::SubnetTaken> = rehearse_cluster::docker::free_subnets(a0, a1); }
fn docker_is_named(a0: &rehearse_nomad::environment::Environment) { let _: bool = rehearse_cluster::docker::is_named(a0); }
fn docker_labels_AGENT() { let _: &&str = &rehearse_cluster::docker::labels::AGENT; }
fn docker_labels_CLUSTER() { let _: &&str = &rehearse_cluster::docker::labels::CLUSTER; }
fn docker_labels_ENGINE() { let _: &&str = &rehearse_cluster::docker::labels::ENGINE; }
fn docker_labels_EPHEMERAL() { let _: &&str = &rehearse_cluster::docker::labels::EPHEMERAL; }
fn docker_labels_EXPIRES() { let _: &&str = &rehearse_cluster::docker::labels::EXPIRES; }
fn docker_labels_FOLDER() { let _: &&str = &rehearse_cluster::docker::labels::FOLDER; }
fn docker_labels_KEEPER() { let _: &&str = &rehearse_cluster::docker::labels::KEEPER; }
fn docker_labels_ORIGIN() { let _: &&str = &rehearse_cluster::docker::labels::ORIGIN; }
fn docker_labels_OWNER() { let _: &&str = &rehearse_cluster::docker::labels::OWNER; }
fn docker_labels_PROXY() { let _: &&str = &rehearse_cluster::docker::labels::PROXY; }
fn docker_labels_READY() { let _: &&str = &rehearse_cluster::docker::labels::READY; }
fn docker_labels_RESPONDER() { let _: &&str = &rehearse_cluster::docker::labels::RESPONDER; }
fn docker_labels_ROLE() { let _: &&str = &rehearse_cluster::docker::labels::ROLE; }
fn docker_labels_RUN() { let _: &&str = &rehearse_cluster::docker::labels::RUN; }
fn docker_labels_SPEC() { let _: &&str = &rehearse_cluster::docker::labels::SPEC; }
fn docker_labels_TOOL() { let _: &&str = &rehearse_cluster::docker::labels::TOOL; }
fn docker_labels_get<'a>(a0: &'a rehearse_cluster::docker::Labels, a1: &str) { let _: Option<&'a str> = rehearse_cluster::docker::labels::get(a0, a1); }
fn docker_labels_is_agent(a0: &rehearse_cluster::docker::Labels) { let _: bool = rehearse_cluster::docker::labels::is_agent(a0); }
fn docker_labels_is_tool(a0: &rehearse_cluster::docker::Labels) { let _: bool = rehearse_cluster::docker::labels::is_tool(a0); }
fn docker_labels_of_tool(a0: &str) { let _: rehearse_cluster::docker::Labels = rehearse_cluster::docker::labels::of_tool(a0); }
fn docker_probe_EngineReport(it: &rehearse_cluster::docker::probe::EngineReport) {
    match it {
        rehearse_cluster::docker::probe::EngineReport { storage_driver: a0, root: a1, cgroup_version: a2, memory: a3, processors: a4, system: a5, rootless: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &u64 = a3;
            let _: &u64 = a4;
            let _: &String = a5;
            let _: &bool = a6; }
    }
}
fn docker_probe_EngineReport_Traits() where rehearse_cluster::docker::probe::EngineReport: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_probe_Privilege(it: &rehearse_cluster::docker::probe::Privilege) {
    match it {
        rehearse_cluster::docker::probe::Privilege::Usual {  } => { }
        rehearse_cluster::docker::probe::Privilege::Capability { 0: a0 } => {
            let _: &&'static str = a0; }
        rehearse_cluster::docker::probe::Privilege::All {  } => { }
    }
}
fn docker_probe_Privilege_Traits() where rehearse_cluster::docker::probe::Privilege: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn docker_probe_Specimen(it: &rehearse_cluster::docker::probe::Specimen) {
    match it {
        rehearse_cluster::docker::probe::Specimen { image: a0, platform: a1, command: a2, env: a3, labels: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3;
            let _: &rehearse_cluster::docker::Labels = a4; }
    }
}
fn docker_probe_Specimen_Traits() where rehearse_cluster::docker::probe::Specimen: Clone + Send + Sync + std::fmt::Debug {}
fn docker_probe_Trial(it: &rehearse_cluster::docker::probe::Trial) {
    match it {
        rehearse_cluster::docker::probe::Trial::Ran { code: a0, out: a1, err: a2 } => {
            let _: &i64 = a0;
            let _: &String = a1;
            let _: &String = a2; }
        rehearse_cluster::docker::probe::Trial::Refused { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::docker::probe::Trial::Hung { 0: a0 } => {
            let _: &std::time::Duration = a0; }
    }
}
fn docker_probe_Trial_Traits() where rehearse_cluster::docker::probe::Trial: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
async fn docker_remove_labelled(a0: &dyn rehearse_cluster::docker::DockerEngine, a1: &str, a2: &str) { let _: Result<(), rehearse_cluster::docker::DockerError> = rehearse_cluster::docker::remove_labelled(a0, a1, a2).await; }
fn doctor_Containers(it: &rehearse_cluster::doctor::Containers) {
    match it {
        rehearse_cluster::doctor::Containers { usual: a0, privileged: a1, capabilities: a2 } => {
            let _: &rehearse_cluster::doctor::Trial = a0;
            let _: &rehearse_cluster::doctor::Trial = a1;
            let _: &Vec<(&'static str, rehearse_cluster::doctor::Trial)> = a2; }
    }
}
fn doctor_Containers_Traits() where rehearse_cluster::doctor::Containers: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn doctor_Emulation() { let _: &Result<rehearse_nomad::emulation::Working, rehearse_nomad::emulation::NotWorking> = &*any::<&rehearse_cluster::doctor::Emulation>(); }
fn doctor_EngineEvidence(it: &rehearse_cluster::doctor::EngineEvidence) {
    match it {
        rehearse_cluster::doctor::EngineEvidence { facts: a0, report: a1, subnet: a2, containers: a3, emulation: a4, place: a5, disk_free: a6 } => {
            let _: &rehearse_cluster::docker::EngineFacts = a0;
            let _: &rehearse_cluster::docker::probe::EngineReport = a1;
            let _: &Result<String, rehearse_cluster::doctor::NoEngine> = a2;
            let _: &Result<rehearse_cluster::doctor::Containers, rehearse_cluster::doctor::NoEngine> = a3;
            let _: &Vec<(rehearse_nomad::spec::Arch, Result<rehearse_cluster::doctor::Emulation, rehearse_cluster::doctor::NoEngine>)> = a4;
            let _: &rehearse_cluster::emulation::Place = a5;
            let _: &Option<u64> = a6; }
    }
}
fn doctor_EngineEvidence_Traits() where rehearse_cluster::doctor::EngineEvidence: Clone + Send + Sync + std::fmt::Debug {}
fn doctor_Evidence(it: &rehearse_cluster::doctor::Evidence) {
    match it {
        rehearse_cluster::doctor::Evidence { engine: a0, host: a1, nomad: a2 } => {
            let _: &Result<rehearse_cluster::doctor::EngineEvidence, rehearse_cluster::doctor::NoEngine> = a0;
            let _: &rehearse_cluster::doctor::HostEvidence = a1;
            let _: &rehearse_cluster::doctor::NomadEvidence = a2; }
    }
}
fn doctor_Evidence_Traits() where rehearse_cluster::doctor::Evidence: Clone + Send + Sync + std::fmt::Debug {}
fn doctor_Finding(it: &rehearse_cluster::doctor::Finding) {
    match it {
        rehearse_cluster::doctor::Finding { subject: a0, level: a1, found: a2, cost: a3, mend: a4 } => {
            let _: &String = a0;
            let _: &rehearse_cluster::doctor::Level = a1;
            let _: &String = a2;
            let _: &Option<String> = a3;
            let _: &Option<String> = a4; }
    }
}
fn doctor_Finding_Traits() where rehearse_cluster::doctor::Finding: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn doctor_HostEvidence(it: &rehearse_cluster::doctor::HostEvidence) {
    match it {
        rehearse_cluster::doctor::HostEvidence { arch: a0, state_root: a1, state_refused: a2, state_free: a3, registrations: a4 } => {
            let _: &Option<rehearse_nomad::spec::Arch> = a0;
            let _: &std::path::PathBuf = a1;
            let _: &Option<String> = a2;
            let _: &Option<u64> = a3;
            let _: &Option<Vec<(rehearse_nomad::spec::Arch, rehearse_cluster::doctor::Registration)>> = a4; }
    }
}
fn doctor_HostEvidence_Traits() where rehearse_cluster::doctor::HostEvidence: Clone + Send + Sync + std::fmt::Debug {}
fn doctor_LABEL() { let _: &&str = &rehearse_cluster::doctor::LABEL; }
fn doctor_Level(it: &rehearse_cluster::doctor::Level) {
    match it {
        rehearse_cluster::doctor::Level::Ok {  } => { }
        rehearse_cluster::doctor::Level::Note {  } => { }
        rehearse_cluster::doctor::Level::Warn {  } => { }
        rehearse_cluster::doctor::Level::Fail {  } => { }
    }
}
fn doctor_Level_word(a0: rehearse_cluster::doctor::Level) { let _: &'static str = rehearse_cluster::doctor::Level::word(a0); }
fn doctor_Level_Traits() where rehearse_cluster::doctor::Level: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug + std::hash::Hash {}
fn doctor_NoEngine(it: &rehearse_cluster::doctor::NoEngine) {
    match it {
        rehearse_cluster::doctor::NoEngine { reason: a0, hint: a1 } => {
            let _: &String = a0;
            let _: &Option<String> = a1; }
    }
}
fn doctor_NoEngine_Traits() where rehearse_cluster::doctor::NoEngine: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn doctor_NomadEvidence(it: &rehearse_cluster::doctor::NomadEvidence) {
    match it {
        rehearse_cluster::doctor::NomadEvidence { on_path: a0, cached: a1, releases: a2, unreachable: a3 } => {
            let _: &Option<std::path::PathBuf> = a0;
            let _: &Vec<semver::Version> = a1;
            let _: &String = a2;
            let _: &Option<String> = a3; }
    }
}
fn doctor_NomadEvidence_Traits() where rehearse_cluster::doctor::NomadEvidence: Clone + Default + Send + Sync + std::fmt::Debug {}
fn doctor_Registration(it: &rehearse_cluster::doctor::Registration) {
    match it {
        rehearse_cluster::doctor::Registration { name: a0, enabled: a1, interpreter: a2, fixed: a3 } => {
            let _: &String = a0;
            let _: &bool = a1;
            let _: &String = a2;
            let _: &bool = a3; }
    }
}
fn doctor_Registration_Traits() where rehearse_cluster::doctor::Registration: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn doctor_Trial(it: &rehearse_cluster::doctor::Trial) {
    match it {
        rehearse_cluster::doctor::Trial::Ran { 0: a0 } => {
            let _: &Box<agent::grants::Grants> = a0; }
        rehearse_cluster::doctor::Trial::Refused { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::doctor::Trial::Broken { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn doctor_Trial_Traits() where rehearse_cluster::doctor::Trial: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn doctor_can_start(a0: &[rehearse_cluster::doctor::Finding]) { let _: bool = rehearse_cluster::doctor::can_start(a0); }
fn doctor_judge(a0: &rehearse_cluster::doctor::Evidence) { let _: Vec<rehearse_cluster::doctor::Finding> = rehearse_cluster::doctor::judge(a0); }
async fn doctor_look(a0: &rehearse_nomad::environment::Environment, a1: &str) { let _: rehearse_cluster::doctor::Evidence = rehearse_cluster::doctor::look(a0, a1).await; }
fn emulation_Place(it: &rehearse_cluster::emulation::Place) {
    match it {
        rehearse_cluster::emulation::Place::DockerDesktop {  } => { }
        rehearse_cluster::emulation::Place::GithubActions {  } => { }
        rehearse_cluster::emulation::Place::DebianSources {  } => { }
        rehearse_cluster::emulation::Place::Elsewhere {  } => { }
    }
}
fn emulation_Place_find(a0: &str, a1: bool, a2: bool) { let _: rehearse_cluster::emulation::Place = rehearse_cluster::emulation::Place::find(a0, a1, a2); }
fn emulation_Place_Traits() where rehearse_cluster::emulation::Place: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn emulation_ProbeError(it: &rehearse_cluster::emulation::ProbeError) {
    match it {
        rehearse_cluster::emulation::ProbeError::NotWorking { 0: a0 } => {
            let _: &rehearse_nomad::emulation::NotWorking = a0; }
        rehearse_cluster::emulation::ProbeError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_cluster::emulation::ProbeError::Image { 0: a0 } => {
            let _: &std::io::Error = a0; }
    }
}
fn emulation_ProbeError_hint(a0: &rehearse_cluster::emulation::ProbeError, a1: rehearse_cluster::emulation::Place) { let _: Option<String> = rehearse_cluster::emulation::ProbeError::hint(a0, a1); }
fn emulation_ProbeError_Traits() where rehearse_cluster::emulation::ProbeError: From<rehearse_cluster::docker::DockerError> + From<rehearse_nomad::emulation::NotWorking> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn emulation_mend(a0: &rehearse_nomad::emulation::Fault, a1: rehearse_nomad::spec::Arch, a2: rehearse_cluster::emulation::Place) { let _: String = rehearse_cluster::emulation::mend(a0, a1, a2); }
async fn emulation_probe(a0: &dyn rehearse_cluster::docker::DockerEngine, a1: rehearse_nomad::spec::Arch, a2: &rehearse_cluster::docker::Labels) { let _: Result<rehearse_nomad::emulation::Working, rehearse_cluster::emulation::ProbeError> = rehearse_cluster::emulation::probe(a0, a1, a2).await; }
fn emulation_repair_command(a0: &rehearse_nomad::emulation::Fault, a1: rehearse_nomad::spec::Arch, a2: rehearse_cluster::emulation::Place) { let _: String = rehearse_cluster::emulation::repair_command(a0, a1, a2); }
fn engine_ElfError(it: &rehearse_cluster::engine::ElfError) {
    match it {
        rehearse_cluster::engine::ElfError::Read { 0: a0 } => {
            let _: &std::io::Error = a0; }
        rehearse_cluster::engine::ElfError::NotElf { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::ElfError::Missing { library: a0, looked: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn engine_ElfError_Traits() where rehearse_cluster::engine::ElfError: From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_EngineError(it: &rehearse_cluster::engine::EngineError) {
    match it {
        rehearse_cluster::engine::EngineError::SimulatorOnly { option: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::EngineError::License { 0: a0 } => {
            let _: &rehearse_cluster::engine::LicenseError = a0; }
        rehearse_cluster::engine::EngineError::UnknownPlant { 0: a0 } => {
            let _: &agent::plant::UnknownPlant = a0; }
        rehearse_cluster::engine::EngineError::NoSimulator { arch: a0, reason: a1 } => {
            let _: &rehearse_nomad::spec::Arch = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::EngineError::NoBinary { arch: a0 } => {
            let _: &rehearse_nomad::spec::Arch = a0; }
        rehearse_cluster::engine::EngineError::NoSuchFile { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_cluster::engine::EngineError::IsFolder { path: a0, holds: a1, arch: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &Option<std::path::PathBuf> = a1;
            let _: &rehearse_nomad::spec::Arch = a2; }
        rehearse_cluster::engine::EngineError::NotExecutable { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_cluster::engine::EngineError::Elf { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &rehearse_cluster::engine::ElfError = a1; }
        rehearse_cluster::engine::EngineError::OtherArch { path: a0, found: a1, expected: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &rehearse_nomad::spec::Arch = a2; }
        rehearse_cluster::engine::EngineError::NotNomad { subject: a0, said: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::EngineError::OtherVersion { subject: a0, found: a1, expected: a2 } => {
            let _: &String = a0;
            let _: &semver::Version = a1;
            let _: &semver::Version = a2; }
        rehearse_cluster::engine::EngineError::NoImage {  } => { }
        rehearse_cluster::engine::EngineError::Pull { reference: a0, arch: a1, source: a2 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::Arch = a1;
            let _: &rehearse_cluster::docker::DockerError = a2; }
        rehearse_cluster::engine::EngineError::ImageArch { reference: a0, found: a1, expected: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_nomad::spec::Arch = a2; }
        rehearse_cluster::engine::EngineError::Release { version: a0, arch: a1, source: a2 } => {
            let _: &semver::Version = a0;
            let _: &rehearse_nomad::spec::Arch = a1;
            let _: &Box<rehearse_cluster::engine::ReleaseError> = a2; }
        rehearse_cluster::engine::EngineError::SimulatedUpgrade { asked: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::EngineError::Unlike { 0: a0 } => {
            let _: &std::collections::BTreeMap<rehearse_nomad::spec::Arch, String> = a0; }
        rehearse_cluster::engine::EngineError::Docker { 0: a0 } => {
            let _: &rehearse_cluster::docker::DockerError = a0; }
        rehearse_cluster::engine::EngineError::NoWorkbench { missing: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::EngineError::NeedsContainers { what: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::EngineError::Assembly { 0: a0 } => {
            let _: &std::io::Error = a0; }
    }
}
fn engine_EngineError_hint(a0: &rehearse_cluster::engine::EngineError) { let _: Option<String> = rehearse_cluster::engine::EngineError::hint(a0); }
#[cfg(feature = "testcontainers")]
fn engine_EngineError_Traits() where rehearse_cluster::backend::UpError: From<rehearse_cluster::engine::EngineError>, rehearse_cluster::dev_agent::DevAgentError: From<rehearse_cluster::engine::EngineError>, rehearse_cluster::engine::EngineError: From<agent::plant::UnknownPlant> + From<rehearse_cluster::docker::DockerError> + From<rehearse_cluster::engine::LicenseError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_EngineKind(it: &rehearse_cluster::engine::EngineKind) {
    match it {
        rehearse_cluster::engine::EngineKind::Auto {  } => { }
        rehearse_cluster::engine::EngineKind::Simulator {  } => { }
        rehearse_cluster::engine::EngineKind::Binary {  } => { }
        rehearse_cluster::engine::EngineKind::Release {  } => { }
        rehearse_cluster::engine::EngineKind::Image {  } => { }
    }
}
fn engine_EngineKind_ALL() { let _: &[(&'static str, rehearse_cluster::engine::EngineKind); 5] = &rehearse_cluster::engine::EngineKind::ALL; }
fn engine_EngineKind_Traits() where rehearse_cluster::engine::EngineKind: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::str::FromStr {}
fn engine_EngineRequest(it: &rehearse_cluster::engine::EngineRequest) {
    match it {
        rehearse_cluster::engine::EngineRequest { kind: a0, version: a1, binaries: a2, image: a3, base_image: a4, releases: a5, release_key: a6, license: a7, time_scale: a8, plant: a9, upgrade_to: a10 } => {
            let _: &rehearse_cluster::engine::EngineKind = a0;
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
fn engine_EngineRequest_Traits() where rehearse_cluster::engine::EngineRequest: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn engine_License(it: &rehearse_cluster::engine::License) {
    match it {
        rehearse_cluster::engine::License { .. } => { }
    }
}
fn engine_License_text(a0: &rehearse_cluster::engine::License) { let _: &str = rehearse_cluster::engine::License::text(a0); }
fn engine_License_Traits() where rehearse_cluster::engine::License: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn engine_LicenseError(it: &rehearse_cluster::engine::LicenseError) {
    match it {
        rehearse_cluster::engine::LicenseError::Missing { version: a0 } => {
            let _: &semver::Version = a0; }
        rehearse_cluster::engine::LicenseError::Unreadable { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_cluster::engine::LicenseError::Empty { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
    }
}
fn engine_LicenseError_Traits() where rehearse_cluster::engine::EngineError: From<rehearse_cluster::engine::LicenseError>, rehearse_cluster::engine::LicenseError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_Next(it: &rehearse_cluster::engine::Next) {
    match it {
        rehearse_cluster::engine::Next { version: a0, programs: a1 } => {
            let _: &semver::Version = a0;
            let _: &std::collections::BTreeMap<rehearse_nomad::spec::Arch, rehearse_cluster::engine::Program> = a1; }
    }
}
fn engine_Next_Traits() where rehearse_cluster::engine::Next: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn engine_Program(it: &rehearse_cluster::engine::Program) {
    match it {
        rehearse_cluster::engine::Program { info: a0, version: a1, image: a2, command: a3, env: a4, tools: a5, reason: a6 } => {
            let _: &rehearse_nomad::target::EngineInfo = a0;
            let _: &semver::Version = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<String> = a4;
            let _: &bool = a5;
            let _: &String = a6; }
    }
}
fn engine_Program_Traits() where rehearse_cluster::engine::Program: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn engine_ReleaseError(it: &rehearse_cluster::engine::ReleaseError) {
    match it {
        rehearse_cluster::engine::ReleaseError::Unavailable { 0: a0 } => {
            let _: &rehearse_cluster::engine::release::Unavailable = a0; }
        rehearse_cluster::engine::ReleaseError::NoSuchVersion { version: a0, base: a1, nearest: a2 } => {
            let _: &semver::Version = a0;
            let _: &String = a1;
            let _: &String = a2; }
        rehearse_cluster::engine::ReleaseError::NotBuilt { version: a0, arch: a1, base: a2, others: a3 } => {
            let _: &semver::Version = a0;
            let _: &rehearse_nomad::spec::Arch = a1;
            let _: &String = a2;
            let _: &String = a3; }
        rehearse_cluster::engine::ReleaseError::NoSignature { version: a0, base: a1 } => {
            let _: &semver::Version = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::ReleaseError::Untrusted { origin: a0, source: a1 } => {
            let _: &String = a0;
            let _: &Box<rehearse_cluster::engine::release::SignatureError> = a1; }
        rehearse_cluster::engine::ReleaseError::KeyFile { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_cluster::engine::ReleaseError::NoKey { cached: a0, source: a1 } => {
            let _: &Option<Box<rehearse_cluster::engine::release::SignatureError>> = a0;
            let _: &rehearse_cluster::engine::release::DownloadError = a1; }
        rehearse_cluster::engine::ReleaseError::WrongSum { file: a0, base: a1, expected: a2, seen: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &String = a3; }
        rehearse_cluster::engine::ReleaseError::Unpack { 0: a0 } => {
            let _: &rehearse_cluster::engine::release::UnpackError = a0; }
        rehearse_cluster::engine::ReleaseError::Download { 0: a0 } => {
            let _: &rehearse_cluster::engine::release::DownloadError = a0; }
        rehearse_cluster::engine::ReleaseError::NoCache {  } => { }
        rehearse_cluster::engine::ReleaseError::Disk { action: a0, path: a1, source: a2 } => {
            let _: &&'static str = a0;
            let _: &std::path::PathBuf = a1;
            let _: &std::io::Error = a2; }
        rehearse_cluster::engine::ReleaseError::Locked { path: a0, waited: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::time::Duration = a1; }
    }
}
fn engine_ReleaseError_hint(a0: &rehearse_cluster::engine::ReleaseError) { let _: Option<String> = rehearse_cluster::engine::ReleaseError::hint(a0); }
fn engine_ReleaseError_Traits() where rehearse_cluster::engine::ReleaseError: From<rehearse_cluster::engine::release::DownloadError> + From<rehearse_cluster::engine::release::Unavailable> + From<rehearse_cluster::engine::release::UnpackError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_ReleaseSource(it: &rehearse_cluster::engine::ReleaseSource) {
    match it {
        rehearse_cluster::engine::ReleaseSource { base: a0, cache: a1, key_file: a2, key_address: a3, fingerprint: a4, connect_timeout: a5, stall_timeout: a6, lock_timeout: a7 } => {
            let _: &String = a0;
            let _: &Option<std::path::PathBuf> = a1;
            let _: &Option<std::path::PathBuf> = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &std::time::Duration = a5;
            let _: &std::time::Duration = a6;
            let _: &std::time::Duration = a7; }
    }
}
fn engine_ReleaseSource_from_env() { let _: rehearse_cluster::engine::ReleaseSource = rehearse_cluster::engine::ReleaseSource::from_env(); }
fn engine_ReleaseSource_cached(a0: &rehearse_cluster::engine::ReleaseSource, a1: &semver::Version, a2: rehearse_nomad::spec::Arch) { let _: Option<std::path::PathBuf> = rehearse_cluster::engine::ReleaseSource::cached(a0, a1, a2); }
fn engine_ReleaseSource_cached_versions(a0: &rehearse_cluster::engine::ReleaseSource, a1: rehearse_nomad::spec::Arch) { let _: Vec<semver::Version> = rehearse_cluster::engine::ReleaseSource::cached_versions(a0, a1); }
async fn engine_ReleaseSource_reachable(a0: &rehearse_cluster::engine::ReleaseSource) { let _: Result<(), rehearse_cluster::engine::ReleaseError> = rehearse_cluster::engine::ReleaseSource::reachable(a0).await; }
async fn engine_ReleaseSource_fetch(a0: &rehearse_cluster::engine::ReleaseSource, a1: &semver::Version, a2: rehearse_nomad::spec::Arch, a3: rehearse_cluster::engine::release::OnProgress<'_>) { let _: Result<std::path::PathBuf, rehearse_cluster::engine::ReleaseError> = rehearse_cluster::engine::ReleaseSource::fetch(a0, a1, a2, a3).await; }
fn engine_ReleaseSource_Traits() where rehearse_cluster::engine::ReleaseSource: Clone + Send + Sync + std::fmt::Debug {}
fn engine_TESTED() { let _: &&[semver::Version] = &rehearse_cluster::engine::TESTED; }
fn engine_UnknownEngine(it: &rehearse_cluster::engine::UnknownEngine) {
    match it {
        rehearse_cluster::engine::UnknownEngine { .. } => { }
    }
}
fn engine_UnknownEngine_Traits() where rehearse_cluster::engine::UnknownEngine: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
async fn engine_asks_aws(a0: &rehearse_cluster::engine::Program, a1: rehearse_nomad::spec::Arch, a2: &rehearse_nomad::environment::Environment, a3: &dyn rehearse_cluster::docker::DockerEngine) { let _: Result<Option<bool>, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::asks_aws(a0, a1, a2, a3).await; }
fn engine_license(a0: &rehearse_cluster::engine::EngineRequest, a1: &semver::Version, a2: &rehearse_nomad::environment::Environment) { let _: Result<Option<rehearse_cluster::engine::License>, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::license(a0, a1, a2); }
async fn engine_provide(a0: &rehearse_cluster::engine::EngineRequest, a1: rehearse_nomad::spec::Arch, a2: &rehearse_nomad::environment::Environment, a3: &dyn rehearse_cluster::docker::DockerEngine, a4: &rehearse_cluster::progress::Progress) { let _: Result<rehearse_cluster::engine::Program, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::provide(a0, a1, a2, a3, a4).await; }
async fn engine_provide_each(a0: &rehearse_cluster::engine::EngineRequest, a1: &std::collections::BTreeSet<rehearse_nomad::spec::Arch>, a2: &rehearse_nomad::environment::Environment, a3: &dyn rehearse_cluster::docker::DockerEngine, a4: &rehearse_cluster::progress::Progress) { let _: Result<std::collections::BTreeMap<rehearse_nomad::spec::Arch, rehearse_cluster::engine::Program>, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::provide_each(a0, a1, a2, a3, a4).await; }
async fn engine_provide_next(a0: &rehearse_cluster::engine::EngineRequest, a1: &std::collections::BTreeMap<rehearse_nomad::spec::Arch, rehearse_cluster::engine::Program>, a2: &rehearse_nomad::environment::Environment, a3: &dyn rehearse_cluster::docker::DockerEngine, a4: &rehearse_cluster::progress::Progress) { let _: Result<Option<rehearse_cluster::engine::Next>, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::provide_next(a0, a1, a2, a3, a4).await; }
fn engine_release_DownloadError(it: &rehearse_cluster::engine::release::DownloadError) {
    match it {
        rehearse_cluster::engine::release::DownloadError::NotFound { url: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::release::DownloadError::Status { url: a0, status: a1 } => {
            let _: &String = a0;
            let _: &axum::http::StatusCode = a1; }
        rehearse_cluster::engine::release::DownloadError::Unreachable { url: a0, source: a1 } => {
            let _: &String = a0;
            let _: &_ = a1; }
        rehearse_cluster::engine::release::DownloadError::Stalled { url: a0, received: a1, total: a2, after: a3 } => {
            let _: &String = a0;
            let _: &u64 = a1;
            let _: &Option<u64> = a2;
            let _: &std::time::Duration = a3; }
        rehearse_cluster::engine::release::DownloadError::Broken { url: a0, received: a1, total: a2, source: a3 } => {
            let _: &String = a0;
            let _: &u64 = a1;
            let _: &Option<u64> = a2;
            let _: &Option<_> = a3; }
        rehearse_cluster::engine::release::DownloadError::TooLarge { url: a0, limit: a1 } => {
            let _: &String = a0;
            let _: &u64 = a1; }
        rehearse_cluster::engine::release::DownloadError::Disk { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_cluster::engine::release::DownloadError::NoRoots { url: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::release::DownloadError::Tls { 0: a0 } => {
            let _: &Box<dyn std::error::Error + Send + Sync> = a0; }
    }
}
fn engine_release_DownloadError_Traits() where rehearse_cluster::engine::ReleaseError: From<rehearse_cluster::engine::release::DownloadError>, rehearse_cluster::engine::release::DownloadError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_release_FINGERPRINT() { let _: &&str = &rehearse_cluster::engine::release::FINGERPRINT; }
fn engine_release_KEY_ADDRESS() { let _: &&str = &rehearse_cluster::engine::release::KEY_ADDRESS; }
fn engine_release_Progress(it: &rehearse_cluster::engine::release::Progress) {
    match it {
        rehearse_cluster::engine::release::Progress { stage: a0, received: a1, total: a2 } => {
            let _: &rehearse_cluster::engine::release::Stage = a0;
            let _: &u64 = a1;
            let _: &Option<u64> = a2; }
    }
}
fn engine_release_Progress_Traits() where rehearse_cluster::engine::release::Progress: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn engine_release_RELEASES() { let _: &&str = &rehearse_cluster::engine::release::RELEASES; }
fn engine_release_SignatureError(it: &rehearse_cluster::engine::release::SignatureError) {
    match it {
        rehearse_cluster::engine::release::SignatureError::NotAKey { 0: a0 } => {
            let _: &Option<_> = a0; }
        rehearse_cluster::engine::release::SignatureError::OtherKey { seen: a0, pinned: a1 } => {
            let _: &Vec<String> = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::release::SignatureError::Revoked { pinned: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::release::SignatureError::Expired { pinned: a0, on: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::release::SignatureError::NoSelfSignature { pinned: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::release::SignatureError::NotASignature { 0: a0 } => {
            let _: &Option<_> = a0; }
        rehearse_cluster::engine::release::SignatureError::WeakHash { hash: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::engine::release::SignatureError::ByAnother { issuer: a0, pinned: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::release::SignatureError::BadSubkey { subkey: a0, pinned: a1, reason: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &&'static str = a2; }
        rehearse_cluster::engine::release::SignatureError::Mismatch { signer: a0, source: a1 } => {
            let _: &String = a0;
            let _: &_ = a1; }
    }
}
fn engine_release_SignatureError_Traits() where rehearse_cluster::engine::release::SignatureError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_release_Stage(it: &rehearse_cluster::engine::release::Stage) {
    match it {
        rehearse_cluster::engine::release::Stage::Waiting {  } => { }
        rehearse_cluster::engine::release::Stage::Verifying {  } => { }
        rehearse_cluster::engine::release::Stage::Downloading {  } => { }
        rehearse_cluster::engine::release::Stage::Unpacking {  } => { }
    }
}
fn engine_release_Stage_Traits() where rehearse_cluster::engine::release::Stage: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn engine_release_Unavailable(it: &rehearse_cluster::engine::release::Unavailable) {
    match it {
        rehearse_cluster::engine::release::Unavailable::TooOld { version: a0 } => {
            let _: &semver::Version = a0; }
        rehearse_cluster::engine::release::Unavailable::NoSuchVersion { version: a0, nearest: a1 } => {
            let _: &semver::Version = a0;
            let _: &String = a1; }
        rehearse_cluster::engine::release::Unavailable::EnterpriseOnly { version: a0, last: a1 } => {
            let _: &semver::Version = a0;
            let _: &semver::Version = a1; }
        rehearse_cluster::engine::release::Unavailable::Withdrawn { version: a0, reason: a1, instead: a2 } => {
            let _: &semver::Version = a0;
            let _: &&'static str = a1;
            let _: &semver::Version = a2; }
        rehearse_cluster::engine::release::Unavailable::NoBuild { version: a0, arch: a1, exists: a2 } => {
            let _: &semver::Version = a0;
            let _: &rehearse_nomad::spec::Arch = a1;
            let _: &String = a2; }
    }
}
fn engine_release_Unavailable_hint(a0: &rehearse_cluster::engine::release::Unavailable) { let _: String = rehearse_cluster::engine::release::Unavailable::hint(a0); }
fn engine_release_Unavailable_Traits() where rehearse_cluster::engine::ReleaseError: From<rehearse_cluster::engine::release::Unavailable>, rehearse_cluster::engine::release::Unavailable: Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_release_UnpackError(it: &rehearse_cluster::engine::release::UnpackError) {
    match it {
        rehearse_cluster::engine::release::UnpackError::Zip { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &_ = a1; }
        rehearse_cluster::engine::release::UnpackError::TooLarge { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_cluster::engine::release::UnpackError::Disk { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
    }
}
fn engine_release_UnpackError_Traits() where rehearse_cluster::engine::ReleaseError: From<rehearse_cluster::engine::release::UnpackError>, rehearse_cluster::engine::release::UnpackError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn engine_release_available(a0: &semver::Version, a1: rehearse_nomad::spec::Arch) { let _: Result<(), rehearse_cluster::engine::release::Unavailable> = rehearse_cluster::engine::release::available(a0, a1); }
fn engine_release_is_known(a0: &semver::Version) { let _: bool = rehearse_cluster::engine::release::is_known(a0); }
fn engine_release_last_patches() { let _: Vec<semver::Version> = rehearse_cluster::engine::release::last_patches(); }
fn engine_release_nearest(a0: &semver::Version) { let _: String = rehearse_cluster::engine::release::nearest(a0); }
fn engine_release_newest() { let _: semver::Version = rehearse_cluster::engine::release::newest(); }
fn engine_release_printable(a0: &str) { let _: String = rehearse_cluster::engine::release::printable(a0); }
fn engine_tested_text(a0: &semver::Version) { let _: String = rehearse_cluster::engine::tested_text(a0); }
async fn engine_workbench(a0: Option<&str>, a1: rehearse_nomad::spec::Arch, a2: &rehearse_nomad::environment::Environment, a3: &dyn rehearse_cluster::docker::DockerEngine, a4: &rehearse_cluster::progress::Progress) { let _: Result<String, rehearse_cluster::engine::EngineError> = rehearse_cluster::engine::workbench(a0, a1, a2, a3, a4).await; }
fn pki_Certificate(it: &rehearse_cluster::pki::Certificate) {
    match it {
        rehearse_cluster::pki::Certificate { file: a0, subject: a1, issuer: a2, names: a3, not_before: a4, not_after: a5, authority: a6, algorithm: a7 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Vec<String> = a3;
            let _: &String = a4;
            let _: &String = a5;
            let _: &bool = a6;
            let _: &String = a7; }
    }
}
fn pki_Certificate_Traits() where rehearse_cluster::pki::Certificate: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn pki_CreateError(it: &rehearse_cluster::pki::CreateError) {
    match it {
        rehearse_cluster::pki::CreateError::Exists { 0: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_cluster::pki::CreateError::Region { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::pki::CreateError::Tls { 0: a0 } => {
            let _: &rehearse_nomad::tls::TlsError = a0; }
        rehearse_cluster::pki::CreateError::Io { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
    }
}
fn pki_CreateError_Traits() where rehearse_cluster::pki::CreateError: From<rehearse_nomad::tls::TlsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_cluster::pki::RotateError: From<rehearse_cluster::pki::CreateError> {}
fn pki_Finding(it: &rehearse_cluster::pki::Finding) {
    match it {
        rehearse_cluster::pki::Finding { fatal: a0, file: a1, message: a2 } => {
            let _: &bool = a0;
            let _: &std::path::PathBuf = a1;
            let _: &String = a2; }
    }
}
fn pki_Finding_Traits() where rehearse_cluster::pki::Finding: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn pki_GOSSIP_FILE() { let _: &&str = &rehearse_cluster::pki::GOSSIP_FILE; }
fn pki_Report(it: &rehearse_cluster::pki::Report) {
    match it {
        rehearse_cluster::pki::Report { certificates: a0, findings: a1 } => {
            let _: &Vec<rehearse_cluster::pki::Certificate> = a0;
            let _: &Vec<rehearse_cluster::pki::Finding> = a1; }
    }
}
fn pki_Report_is_sound(a0: &rehearse_cluster::pki::Report) { let _: bool = rehearse_cluster::pki::Report::is_sound(a0); }
fn pki_Report_Traits() where rehearse_cluster::pki::Report: Default + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn pki_RotateError(it: &rehearse_cluster::pki::RotateError) {
    match it {
        rehearse_cluster::pki::RotateError::Authority { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_cluster::pki::RotateError::Region { dir: a0, region: a1, file: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &std::path::PathBuf = a2; }
        rehearse_cluster::pki::RotateError::Refused { why: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::pki::RotateError::Tls { 0: a0 } => {
            let _: &rehearse_nomad::tls::TlsError = a0; }
        rehearse_cluster::pki::RotateError::Write { 0: a0 } => {
            let _: &rehearse_cluster::pki::CreateError = a0; }
    }
}
fn pki_RotateError_Traits() where rehearse_cluster::pki::RotateError: From<rehearse_cluster::pki::CreateError> + From<rehearse_nomad::tls::TlsError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn pki_TfvarsError(it: &rehearse_cluster::pki::TfvarsError) {
    match it {
        rehearse_cluster::pki::TfvarsError::Syntax { path: a0, line: a1, column: a2, message: a3 } => {
            let _: &std::path::PathBuf = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &String = a3; }
        rehearse_cluster::pki::TfvarsError::Io { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
    }
}
fn pki_TfvarsError_Traits() where rehearse_cluster::pki::TfvarsError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn pki_create(a0: &std::path::Path, a1: &str, a2: time::OffsetDateTime) { let _: Result<(), rehearse_cluster::pki::CreateError> = rehearse_cluster::pki::create(a0, a1, a2); }
fn pki_folder_of(a0: rehearse_nomad::tls::LeafKind) { let _: &'static str = rehearse_cluster::pki::folder_of(a0); }
fn pki_has_tfvar(a0: &std::path::Path, a1: &str) { let _: Result<bool, rehearse_cluster::pki::TfvarsError> = rehearse_cluster::pki::has_tfvar(a0, a1); }
fn pki_inspect(a0: &std::path::Path, a1: &str, a2: time::OffsetDateTime) { let _: rehearse_cluster::pki::Report = rehearse_cluster::pki::inspect(a0, a1, a2); }
fn pki_operator_network(a0: &str) { let _: Result<(), String> = rehearse_cluster::pki::operator_network(a0); }
fn pki_read_tfvar(a0: &std::path::Path, a1: &str) { let _: Result<Option<u64>, rehearse_cluster::pki::TfvarsError> = rehearse_cluster::pki::read_tfvar(a0, a1); }
fn pki_rotate(a0: &std::path::Path, a1: &str, a2: time::OffsetDateTime) { let _: Result<Vec<std::path::PathBuf>, rehearse_cluster::pki::RotateError> = rehearse_cluster::pki::rotate(a0, a1, a2); }
fn pki_write_tfvars(a0: &std::path::Path, a1: &[(&str, hcl_edit::expr::Expression)]) { let _: Result<(), rehearse_cluster::pki::TfvarsError> = rehearse_cluster::pki::write_tfvars(a0, a1); }
fn process_DIFFERENCE() { let _: &&str = &rehearse_cluster::process::DIFFERENCE; }
fn process_ID() { let _: &&str = &rehearse_cluster::process::ID; }
fn process_Processes(it: &rehearse_cluster::process::Processes) {
    match it {
        rehearse_cluster::process::Processes { .. } => { }
    }
}
async fn process_Processes_lacks_namespaces(a0: &rehearse_cluster::process::Processes) { let _: Option<String> = rehearse_cluster::process::Processes::lacks_namespaces(a0).await; }
fn process_Processes_new(a0: &rehearse_nomad::environment::Environment) { let _: rehearse_cluster::process::Processes = rehearse_cluster::process::Processes::new(a0); }
fn process_Processes_is_supported() { let _: bool = rehearse_cluster::process::Processes::is_supported(); }
fn process_Processes_Traits() where rehearse_cluster::process::Processes: Send + Sync + rehearse_cluster::docker::DockerEngine {}
fn process_TASKS() { let _: &&str = &rehearse_cluster::process::TASKS; }
async fn process_docker_or_processes(a0: &rehearse_nomad::environment::Environment, a1: &(dyn Fn(String) + Sync)) { let _: Result<std::sync::Arc<dyn rehearse_cluster::docker::DockerEngine>, rehearse_cluster::docker::ConnectError> = rehearse_cluster::process::docker_or_processes(a0, a1).await; }
fn process_needs_namespaces(a0: rehearse_nomad::target::Capability) { let _: bool = rehearse_cluster::process::needs_namespaces(a0); }
fn progress_Event(it: &rehearse_cluster::progress::Event) {
    match it {
        rehearse_cluster::progress::Event::Engine { label: a0, arch: a1, reason: a2 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::Arch = a1;
            let _: &String = a2; }
        rehearse_cluster::progress::Event::Download { received: a0, total: a1 } => {
            let _: &u64 = a0;
            let _: &Option<u64> = a1; }
        rehearse_cluster::progress::Event::Image { name: a0, bytes: a1 } => {
            let _: &String = a0;
            let _: &Option<u64> = a1; }
        rehearse_cluster::progress::Event::Started { agent: a0 } => {
            let _: &rehearse_nomad::spec::AgentName = a0; }
        rehearse_cluster::progress::Event::Waiting { condition: a0, seen: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_cluster::progress::Event::Met { condition: a0, after: a1 } => {
            let _: &String = a0;
            let _: &std::time::Duration = a1; }
        rehearse_cluster::progress::Event::Note { 0: a0 } => {
            let _: &String = a0; }
        rehearse_cluster::progress::Event::TearingDown { cluster: a0 } => {
            let _: &String = a0; }
    }
}
fn progress_Event_Traits() where rehearse_cluster::progress::Event: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn progress_Progress(it: &rehearse_cluster::progress::Progress) {
    match it {
        rehearse_cluster::progress::Progress { .. } => { }
    }
}
fn progress_Progress_new(a0: impl Fn(rehearse_cluster::progress::Event) + Send + Sync + 'static) { let _: rehearse_cluster::progress::Progress = rehearse_cluster::progress::Progress::new(a0); }
fn progress_Progress_silent() { let _: rehearse_cluster::progress::Progress = rehearse_cluster::progress::Progress::silent(); }
fn progress_Progress_report(a0: &rehearse_cluster::progress::Progress, a1: rehearse_cluster::progress::Event) { let _: () = rehearse_cluster::progress::Progress::report(a0, a1); }
fn progress_Progress_tell(a0: &rehearse_cluster::progress::Progress, a1: rehearse_cluster::progress::Event) { let _: () = rehearse_cluster::progress::Progress::tell(a0, a1); }
fn progress_Progress_Traits() where rehearse_cluster::progress::Progress: Clone + Send + Sync + std::fmt::Debug {}
