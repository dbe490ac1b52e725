// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::nomad_harness::{Agent as _, Cluster as _, ClusterBuilder as _, advisories as _, agent_config as _, aws as _, boot as _, causes as _, cluster as _, conformance as _, directory as _, docker as _, doctor as _, emulation as _, engine as _, environment as _, escape as _, fault as _, files as _, grammar as _, job_check as _, lint as _, matrix as _, measure as _, nomad as _, own_job as _, owner as _, parity as _, pick as _, pki as _, poll as _, probe as _, process as _, progress as _, report as _, runner as _, scenario as _, settings as _, shrink as _, slowness as _, soak as _, spec as _, spent as _, stand_in as _, step as _, target as _, terraform as _, time_scale as _, timeline as _, tls as _, workload as _};
#[cfg(feature = "testcontainers")]
use ::nomad_harness::{dev_agent as _};
use ::nomad_harness::advisories::{Advisory as _, Kind as _, cautions as _, instead_of as _, is_cve as _, is_enterprise as _, of as _};
use ::nomad_harness::agent_config::{CLIENT_COMPUTE_MHZ as _, CLIENT_MEMORY_MB as _, CONFIG_DIR as _, CONFIG_FILE as _, ConfigError as _, DATA_DIR as _, HOME_DIR as _, KeyFault as _, KeyFaultKind as _, ReportedConfig as _, Secrets as _, TLS_DIR as _, Told as _, alloc_mounts_line as _, check_settings as _, fault as _, parse_agent_self as _, render as _, substitutions as _, told as _, volume_folders as _};
use ::nomad_harness::aws::{Aws as _, AwsError as _, Caller as _, Credentials as _, CredentialsError as _, Instance as _, InstanceState as _, Invocation as _, Patience as _, Service as _};
use ::nomad_harness::boot::{Again as _, BootError as _, BootFile as _, Booted as _, Call as _, End as _, IMAGE_CONFIGURES as _, Kind as _, RUNS_AS as _, Run as _, Subject as _, Terms as _, WentOn as _, agent_files as _, all_missing as _, boot as _, consul_denies as _, consul_joins as _, ended as _, installs_nomad as _, is_only_installed as _, missing_agent_files as _, nothing_to_run as _, outcome as _, render as _, starts_agent as _, starts_agent_of as _, subjects as _, usual_configuration as _, usual_configuration_of_both as _};
use ::nomad_harness::causes::{with_causes as _};
use ::nomad_harness::cluster::{Agent as _, Cluster as _, ClusterBuilder as _, StartError as _};
use ::nomad_harness::conformance::{Broken as _, Case as _, Counts as _, Kept as _, Law as _, Options as _, Outcome as _, Score as _, cases as _, run as _};
#[cfg(feature = "testcontainers")]
use ::nomad_harness::dev_agent::{DevAgent as _, DevAgentError as _};
use ::nomad_harness::directory::{Directory as _, Entry as _};
use ::nomad_harness::docker::{Attachment as _, ConnectError as _, ContainerFacts as _, ContainerPlan as _, ContainerState as _, Death as _, Docker as _, DockerEngine as _, DockerError as _, EngineFacts as _, EngineSaid as _, ImageFacts as _, LabelFilter as _, Labels as _, LayerPlan as _, Limits as _, Login as _, NetworkFacts as _, NetworkPlan as _, Origin as _, Output as _, PublishedPort as _, Running as _, SubnetTaken as _, Surroundings as _, Trouble as _, VolumeFacts as _, VolumePlan as _, archive as _, connect as _, free_subnets as _, is_named as _, labels as _, probe as _, remove_labelled as _};
use ::nomad_harness::docker::archive::{Content as _, ImageArchive as _, ImageRecipe as _, Member as _, bundle as _, upload as _};
use ::nomad_harness::docker::labels::{AGENT as _, CLUSTER as _, ENGINE as _, EPHEMERAL as _, EXPIRES as _, FOLDER as _, KEEPER as _, ORIGIN as _, OWNER as _, PROXY as _, READY as _, RESPONDER as _, ROLE as _, RUN as _, SPEC as _, TOOL as _, get as _, is_agent as _, is_tool as _, of_tool as _};
use ::nomad_harness::docker::probe::{EngineReport as _, Privilege as _, Specimen as _, Trial as _};
use ::nomad_harness::doctor::{Containers as _, Emulation as _, EngineEvidence as _, Evidence as _, Finding as _, HostEvidence as _, LABEL as _, Level as _, NoEngine as _, NomadEvidence as _, Registration as _, Trial as _, can_start as _, judge as _, look as _};
use ::nomad_harness::emulation::{End as _, Fault as _, NotWorking as _, Place as _, ProbeError as _, Rates as _, Working as _, fault_in_log as _, judge as _, mend as _, probe as _, repair_command as _};
use ::nomad_harness::engine::{ElfError as _, EngineError as _, EngineKind as _, EngineRequest as _, License as _, LicenseError as _, Next as _, Program as _, ReleaseError as _, ReleaseSource as _, TESTED as _, UnknownEngine as _, asks_aws as _, license as _, provide as _, provide_each as _, provide_next as _, release as _, tested_text as _, workbench as _};
use ::nomad_harness::engine::release::{DownloadError as _, FINGERPRINT as _, KEY_ADDRESS as _, OnProgress as _, Progress as _, RELEASES as _, ReleaseError as _, ReleaseSource as _, SignatureError as _, Stage as _, Unavailable as _, UnpackError as _, available as _, cautions as _, is_enterprise as _, is_known as _, last_patches as _, nearest as _, newest as _, printable as _};
use ::nomad_harness::environment::{AwsEnvironment as _, Environment as _, is_executable as _};
use ::nomad_harness::escape::{Lines as _, html as _, joined as _, json as _, line as _, lines as _, markdown as _, words as _, workflow as _, xml as _};
use ::nomad_harness::fault::{FAULTS as _, Fault as _, drain as _};
use ::nomad_harness::files::{lock_within as _, replace as _};
use ::nomad_harness::grammar::{Arg as _, Args as _, JobText as _, Need as _, Number as _, Type as _, Value as _, Word as _, nearest as _, suggest as _};
use ::nomad_harness::job_check::{About as _, Checked as _, FileError as _, Finding as _, Ground as _, OLDEST as _, Place as _, REHEARSED_DRIVERS as _, SIZE_MAX as _, Severity as _, check as _, check_with as _, read as _, undeclared as _};
use ::nomad_harness::lint::{Effect as _, Finding as _, JobFile as _, JobFileError as _, OUTDATED as _, Rule as _, Severity as _, check as _, nomad_version as _, rules as _, sarif as _, text as _};
use ::nomad_harness::matrix::{Cell as _, Matrix as _, MatrixError as _, Occasion as _, Problem as _, read as _};
use ::nomad_harness::measure::{Measure as _, longest_pause as _, quantile as _};
use ::nomad_harness::nomad::{AllocFile as _, Answer as _, Api as _, ApiConfig as _, ApiError as _, Call as _, Exchange as _, Place as _, Query as _, Reply as _, SERVER_HOLD as _, Stream as _, Token as _, cause as _, segment as _, types as _};
use ::nomad_harness::nomad::cause::{lines as _, of as _};
use ::nomad_harness::nomad::types::{AclToken as _, AgentSelf as _, AgentSelfConfig as _, AllocDeploymentStatus as _, AllocStub as _, AllocatedNetwork as _, AllocatedResources as _, Allocation as _, AutopilotHealth as _, Deployment as _, DeploymentState as _, DeploymentUpdate as _, DesiredUpdates as _, DrainSpec as _, DriverInfo as _, Evaluation as _, GossipKeys as _, Job as _, JobPlan as _, JobRegistered as _, JobVersions as _, Member as _, Members as _, Node as _, NodeEvent as _, NodeStub as _, NodeUpdate as _, PlanAnnotations as _, Port as _, PortMapping as _, RaftConfiguration as _, RaftServer as _, ServerHealth as _, SharedResources as _, TaskEvent as _, TaskGroup as _, TaskState as _, Token as _, UpdateStrategy as _, VersionInfo as _};
use ::nomad_harness::own_job::{OwnJob as _, OwnService as _, replace_sample_service as _};
use ::nomad_harness::owner::{Owner as _, OwnerError as _, now_secs as _};
use ::nomad_harness::parity::{Comparison as _, Drift as _, NotCompared as _, Side as _, SideError as _, TimerRow as _, Tolerance as _, ToleranceError as _, Tolerances as _, compare as _, config as _, drifts as _, runs as _, to_html as _, to_markdown as _, to_text as _};
use ::nomad_harness::parity::config::{Agent as _, Configurations as _, Difference as _, Said as _, Setting as _, SourcedValue as _, Span as _, Window as _, compare as _};
use ::nomad_harness::parity::drifts::{to_html as _, to_markdown as _, to_text as _};
use ::nomad_harness::parity::runs::{Comparison as _, MeasureRow as _, SCHEMA as _, ScenarioRow as _, SideReport as _, compare as _};
use ::nomad_harness::pick::{BY_NAME as _, PICKS as _, Pick as _, PickError as _};
use ::nomad_harness::pki::{Certificate as _, CreateError as _, Finding as _, GOSSIP_FILE as _, Report as _, RotateError as _, TfvarsError as _, create as _, folder_of as _, has_tfvar as _, inspect as _, operator_network as _, read_tfvar as _, rotate as _, write_tfvars as _};
use ::nomad_harness::poll::{Look as _, PollError as _, eventually as _, hold as _, rest as _, throughout as _};
use ::nomad_harness::probe::{Condition as _, PROBES as _, allocations as _, canaries as _, completed as _, deployment as _, drained as _, http as _, leader as _, members as _, no_leader as _, nodes as _, own_services as _, same_allocations as _, service as _, version as _, versions as _, voters as _};
use ::nomad_harness::probe::allocations::{WORD as _, in_words as _, look as _};
use ::nomad_harness::probe::canaries::{WORD as _, look as _};
use ::nomad_harness::probe::completed::{WORD as _, look as _};
use ::nomad_harness::probe::deployment::{WORD as _, in_words as _, look as _};
use ::nomad_harness::probe::drained::{WORD as _, look as _};
use ::nomad_harness::probe::http::{GetError as _, check_health as _, get as _};
use ::nomad_harness::probe::leader::{WORD as _, look as _};
use ::nomad_harness::probe::members::{WORD as _, look as _};
use ::nomad_harness::probe::no_leader::{WORD as _, look as _};
use ::nomad_harness::probe::nodes::{WORD as _, look as _};
use ::nomad_harness::probe::own_services::{look as _};
use ::nomad_harness::probe::same_allocations::{WORD as _, look as _};
use ::nomad_harness::probe::service::{ANSWER_WITHIN as _, Place as _, WORD as _, look as _, place as _, said as _};
use ::nomad_harness::probe::version::{WORD as _, look as _};
use ::nomad_harness::probe::versions::{WORD as _, look as _};
use ::nomad_harness::probe::voters::{WORD as _, look as _};
use ::nomad_harness::process::{DIFFERENCE as _, ID as _, Processes as _, TASKS as _, docker_or_processes as _, needs_namespaces as _};
use ::nomad_harness::progress::{Event as _, Progress as _};
use ::nomad_harness::report::{AgentReport as _, Answer as _, Configuration as _, Configured as _, NotRead as _, Report as _, SCHEMA as _, StepReport as _, Verdict as _, combined_verdict as _, live_line as _, ranges as _, summary as _, to_html as _, to_index as _, to_json as _, to_junit as _, to_markdown as _, windows as _};
use ::nomad_harness::report::windows::{FaultWindow as _, Leaderless as _, fault_windows as _, leaderless as _};
use ::nomad_harness::runner::{Folder as _, FolderError as _, Interrupt as _, Interrupter as _, Options as _, PAGE as _, UndoScope as _, Undone as _, run as _, undo_remaining_changes as _, write_whole as _};
use ::nomad_harness::scenario::{ENDING as _, Incident as _, LibraryError as _, OUTAGES as _, Problem as _, Scenario as _, Script as _, ScriptError as _, Variable as _, built_in as _, built_in_scripts as _, chosen as _, duration as _, duration_or_seconds as _, format as _, job_names as _, read as _, reference as _, scripts as _};
use ::nomad_harness::settings::{CLUSTER as _, PREFIX as _, Setting as _, SettingsError as _, key as _, read as _, top_level_text as _, variable as _};
use ::nomad_harness::shrink::{Steps as _, failure_signature as _, minimize as _};
use ::nomad_harness::slowness::{Slowness as _};
use ::nomad_harness::soak::{Plan as _, faults as _, name as _, script as _};
use ::nomad_harness::spec::{Adopted as _, AdoptedSetting as _, Adoption as _, AgentName as _, AgentPlan as _, Arch as _, ArchError as _, CLIENTS_MAX as _, Cloud as _, CloudJoin as _, CloudMachine as _, ClusterSpec as _, DataSize as _, DataSizeError as _, Filter as _, HTTP_PORT as _, Ports as _, Pull as _, PullError as _, RPC_PORT as _, Role as _, SERF_PORT as _, SERVER_HOST_FIRST as _, STAND_IN as _, STAND_IN_ADDRESS as _, STAND_IN_INSTANCE as _, SpecError as _, SpecProblem as _, Subnet as _, SubnetError as _, Substitution as _, Transport as _, closed_line as _, is_closed as _, member_address as _, other_address as _};
use ::nomad_harness::spent::{Spent as _, accounted as _, held as _, so_far as _, waited as _};
use ::nomad_harness::stand_in::{AdaptedJob as _, ClusterFeatures as _, Difference as _, Image as _, Login as _, ParsedJob as _, Prepared as _, Shape as _, Variables as _, create_given_variables as _, create_variables as _, fit_together as _, prepare as _, read as _, remove_variables as _, variables as _};
use ::nomad_harness::step::{Call as _, Certificate as _, Choice as _, Cut as _, FORMS as _, Form as _, Injection as _, Label as _, Ledger as _, Left as _, Object as _, Place as _, Scene as _, Statement as _, Step as _, StepError as _, TokenSent as _, check_path as _, heal_all as _, journal as _, measure_in as _};
use ::nomad_harness::step::journal::{Change as _, Entry as _, Journal as _, changes_of_dead_runs as _};
use ::nomad_harness::target::{AgentInfo as _, AgentState as _, Capability as _, CertificateKind as _, ControlError as _, EngineInfo as _, ExecOutput as _, Line as _, Paper as _, Said as _, Signer as _, Target as _, Traffic as _, Unsupported as _, Way as _, all_agents as _, aws as _, docker as _};
use ::nomad_harness::target::aws::{Access as _, AccessError as _, AttachedAgent as _, Attachment as _, AttachmentError as _, Discovery as _, Done as _, Entry as _, Journal as _, JournalError as _, LeverError as _, LiveCluster as _, Machines as _, Refused as _, Row as _, Seen as _, Waits as _, capabilities as _, discover as _, names_production as _};
use ::nomad_harness::target::docker::{AgentRecord as _, CliFiles as _, ClusterSummary as _, DockerCluster as _, Folder as _, FolderError as _, Health as _, LifecycleError as _, Lock as _, Missing as _, OpenError as _, Options as _, PaperError as _, Phase as _, Record as _, RestartError as _, StateRoot as _, Sweep as _, SweepError as _, Swept as _, Unready as _, UpError as _, UpgradeError as _, anew as _, bring_up as _, check as _, list as _, recreate_hint as _, sweep as _, tear_down as _};
use ::nomad_harness::terraform::{Basis as _, Configuration as _, EvalError as _, Field as _, Inputs as _, Key as _, Number as _, PlanJsonError as _, Provider as _, ReadError as _, Remark as _, Requirements as _, Resource as _, STANDARD_INPUT as _, ToldError as _, Type as _, Unevaluated as _, Variable as _, VariableError as _, VariableOption as _, aws as _, definition as _, eval as _, functions as _, is_private_file as _, provenance as _, read as _, read_plan_json as _, read_stream as _, read_text as _, read_told as _, resource as _, source as _, value as _, variables as _, without_keys as _, workspace as _};
use ::nomad_harness::terraform::aws::{AdoptError as _, AgentFiles as _, Agents as _, AwsCluster as _, Direction as _, Disk as _, Fact as _, Image as _, Machine as _, Metadata as _, Peer as _, Places as _, PossibleSubnet as _, Rollout as _, Rule as _, Secrets as _, Setting as _, Setup as _, Step as _, Unreadable as _, UserData as _, Witness as _, WrittenFile as _, adopt as _, affects_output as _, arch_of as _, cloud_config as _, consul_join_problems as _, image_downloads as _, join_problems as _, joined_by_script as _, may_not_describe as _, names_a_secret as _, parts as _, playbook_near as _, runs_ansible as _, steps as _};
use ::nomad_harness::terraform::aws::cloud_config::{CloudConfig as _, CloudFile as _, read as _};
use ::nomad_harness::terraform::aws::parts::{JINJA as _, Part as _, ignored as _, parts as _};
use ::nomad_harness::terraform::definition::{Declared as _, Definition as _, DefinitionError as _, ResourceId as _};
use ::nomad_harness::terraform::eval::{EvalError as _, Evaluated as _, Found as _, Names as _, Scope as _, eval as _, eval_code as _, fault as _, text_of as _, unsupported_error as _};
use ::nomad_harness::terraform::functions::{cleaned as _, from_json as _, gzip as _, reads_files as _};
use ::nomad_harness::terraform::provenance::{LineSites as _, Provenance as _};
use ::nomad_harness::terraform::resource::{CONNECTION_HOST as _, Key as _, Lifecycle as _, Resource as _};
use ::nomad_harness::terraform::source::{Code as _, Origin as _, Site as _, Source as _, SyntaxError as _, parse_body as _, parse_expression as _, parse_value as _};
use ::nomad_harness::terraform::value::{Cause as _, ResourceValue as _, Unknown as _, Value as _, Why as _};
use ::nomad_harness::terraform::variables::{Given as _, Inputs as _, PLACEHOLDER as _, Variable as _, VariableError as _, VariableOption as _, check_conditions as _, examples as _, gather as _};
use ::nomad_harness::terraform::workspace::{DEFAULT as _, StateError as _, data_folder as _, selected as _, state_file as _};
use ::nomad_harness::time_scale::{MACHINE as _, NoTimeScale as _, TimeScale as _};
use ::nomad_harness::timeline::{Event as _, Kind as _, Listener as _, Recorder as _, Sample as _, Series as _, Slice as _, Standing as _, Stretch as _, Stretches as _, Timeline as _, millis as _};
use ::nomad_harness::tls::{Authority as _, CA_FILE as _, CA_KEY_FILE as _, LeafKind as _, Pair as _, TlsError as _, leaf_files as _};
use ::nomad_harness::workload::{Breach as _, Outcome as _, Running as _, WORKLOADS as _, WRITER_JOB_PREFIX as _, Workload as _};
fn matrix_Cell(it: &nomad_harness::matrix::Cell) {
    match it {
        nomad_harness::matrix::Cell { name: a0, when: a1, engine: a2, version: a3, arch: a4, emulated: a5, runner: a6, scenarios: a7 } => {
            let _: &String = a0;
            let _: &Vec<nomad_harness::matrix::Occasion> = a1;
            let _: &String = a2;
            let _: &Option<semver::Version> = a3;
            let _: &rehearse_nomad::spec::Arch = a4;
            let _: &bool = a5;
            let _: &String = a6;
            let _: &Vec<String> = a7; }
    }
}
fn matrix_Cell_Traits() where nomad_harness::matrix::Cell: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn matrix_Matrix(it: &nomad_harness::matrix::Matrix) {
    match it {
        nomad_harness::matrix::Matrix { cells: a0 } => {
            let _: &Vec<nomad_harness::matrix::Cell> = a0; }
    }
}
fn matrix_Matrix_on(a0: &nomad_harness::matrix::Matrix, a1: nomad_harness::matrix::Occasion) { let _: Vec<&nomad_harness::matrix::Cell> = nomad_harness::matrix::Matrix::on(a0, a1); }
fn matrix_Matrix_Traits() where nomad_harness::matrix::Matrix: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn matrix_MatrixError(it: &nomad_harness::matrix::MatrixError) {
    match it {
        nomad_harness::matrix::MatrixError { file: a0, problems: a1 } => {
            let _: &String = a0;
            let _: &Vec<nomad_harness::matrix::Problem> = a1; }
    }
}
fn matrix_MatrixError_Traits() where nomad_harness::matrix::MatrixError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn matrix_Occasion(it: &nomad_harness::matrix::Occasion) {
    match it {
        nomad_harness::matrix::Occasion::Change {  } => { }
        nomad_harness::matrix::Occasion::Nightly {  } => { }
    }
}
fn matrix_Occasion_ALL() { let _: &[(&'static str, nomad_harness::matrix::Occasion); 2] = &nomad_harness::matrix::Occasion::ALL; }
fn matrix_Occasion_Traits() where nomad_harness::matrix::Occasion: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn matrix_Problem(it: &nomad_harness::matrix::Problem) {
    match it {
        nomad_harness::matrix::Problem { line: a0, column: a1, message: a2 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &String = a2; }
    }
}
fn matrix_Problem_Traits() where nomad_harness::matrix::Problem: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn matrix_read(a0: &str, a1: &str, a2: &[String]) { let _: Result<nomad_harness::matrix::Matrix, nomad_harness::matrix::MatrixError> = nomad_harness::matrix::read(a0, a1, a2); }
fn settings_CLUSTER() { let _: &&str = &nomad_harness::settings::CLUSTER; }
fn settings_PREFIX() { let _: &&str = &nomad_harness::settings::PREFIX; }
fn settings_Setting(it: &nomad_harness::settings::Setting) {
    match it {
        nomad_harness::settings::Setting { path: a0, key: a1, values: a2, place: a3 } => {
            let _: &Vec<String> = a0;
            let _: &String = a1;
            let _: &Vec<String> = a2;
            let _: &String = a3; }
    }
}
fn settings_Setting_Traits() where nomad_harness::settings::Setting: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn settings_SettingsError(it: &nomad_harness::settings::SettingsError) {
    match it {
        nomad_harness::settings::SettingsError { 0: a0 } => {
            let _: &Vec<String> = a0; }
    }
}
fn settings_SettingsError_Traits() where nomad_harness::settings::SettingsError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn settings_key(a0: &str) { let _: String = nomad_harness::settings::key(a0); }
fn settings_read(a0: &str, a1: &str, a3: &dyn Fn(&nomad_harness::settings::Setting) -> Option<String>) { let _: Result<Vec<nomad_harness::settings::Setting>, nomad_harness::settings::SettingsError> = nomad_harness::settings::read(a0, a1, any(), a3); }
fn settings_top_level_text(a0: &str, a1: &str) { let _: Option<String> = nomad_harness::settings::top_level_text(a0, a1); }
fn settings_variable() { let _: Option<String> = nomad_harness::settings::variable(any()); }
