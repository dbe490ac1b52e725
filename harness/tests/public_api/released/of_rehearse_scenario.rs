// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_scenario::{fault as _, grammar as _, own_job as _, parity as _, pick as _, probe as _, report as _, runner as _, scenario as _, shrink as _, soak as _, stand_in as _, step as _, workload as _};
use ::rehearse_scenario::fault::{FAULTS as _, Fault as _, drain as _};
use ::rehearse_scenario::grammar::{Arg as _, Args as _, JobText as _, Need as _, Number as _, Type as _, Value as _, Word as _, nearest as _, suggest as _};
use ::rehearse_scenario::own_job::{OwnJob as _, OwnService as _, replace_sample_service as _};
use ::rehearse_scenario::parity::{Comparison as _, Drift as _, NotCompared as _, Side as _, SideError as _, TimerRow as _, Tolerance as _, ToleranceError as _, Tolerances as _, compare as _, config as _, drifts as _, runs as _, to_html as _, to_markdown as _, to_text as _};
use ::rehearse_scenario::parity::config::{Agent as _, Configurations as _, Difference as _, Said as _, Setting as _, SourcedValue as _, Span as _, Window as _, compare as _};
use ::rehearse_scenario::parity::drifts::{to_html as _, to_markdown as _, to_text as _};
use ::rehearse_scenario::parity::runs::{Comparison as _, MeasureRow as _, SCHEMA as _, ScenarioRow as _, SideReport as _, compare as _};
use ::rehearse_scenario::pick::{BY_NAME as _, PICKS as _, Pick as _, PickError as _};
use ::rehearse_scenario::probe::{Condition as _, PROBES as _, allocations as _, canaries as _, completed as _, deployment as _, drained as _, http as _, leader as _, members as _, no_leader as _, nodes as _, own_services as _, same_allocations as _, service as _, version as _, versions as _, voters as _};
use ::rehearse_scenario::probe::allocations::{WORD as _, in_words as _, look as _};
use ::rehearse_scenario::probe::canaries::{WORD as _, look as _};
use ::rehearse_scenario::probe::completed::{WORD as _, look as _};
use ::rehearse_scenario::probe::deployment::{WORD as _, in_words as _, look as _};
use ::rehearse_scenario::probe::drained::{WORD as _, look as _};
use ::rehearse_scenario::probe::http::{GetError as _, check_health as _, get as _};
use ::rehearse_scenario::probe::leader::{WORD as _, look as _};
use ::rehearse_scenario::probe::members::{WORD as _, look as _};
use ::rehearse_scenario::probe::no_leader::{WORD as _, look as _};
use ::rehearse_scenario::probe::nodes::{WORD as _, look as _};
use ::rehearse_scenario::probe::own_services::{look as _};
use ::rehearse_scenario::probe::same_allocations::{WORD as _, look as _};
use ::rehearse_scenario::probe::service::{ANSWER_WITHIN as _, Place as _, WORD as _, look as _, place as _, said as _};
use ::rehearse_scenario::probe::version::{WORD as _, look as _};
use ::rehearse_scenario::probe::versions::{WORD as _, look as _};
use ::rehearse_scenario::probe::voters::{WORD as _, look as _};
use ::rehearse_scenario::report::{AgentReport as _, Answer as _, Configuration as _, Configured as _, NotRead as _, Report as _, SCHEMA as _, StepReport as _, Verdict as _, combined_verdict as _, live_line as _, ranges as _, summary as _, to_html as _, to_index as _, to_json as _, to_junit as _, to_markdown as _, windows as _};
use ::rehearse_scenario::report::windows::{FaultWindow as _, Leaderless as _, fault_windows as _, leaderless as _};
use ::rehearse_scenario::runner::{Folder as _, FolderError as _, Interrupt as _, Interrupter as _, Options as _, PAGE as _, UndoScope as _, Undone as _, run as _, undo_remaining_changes as _, write_whole as _};
use ::rehearse_scenario::scenario::{ENDING as _, Incident as _, LibraryError as _, OUTAGES as _, Problem as _, Scenario as _, Script as _, ScriptError as _, Variable as _, built_in as _, built_in_scripts as _, chosen as _, duration as _, duration_or_seconds as _, format as _, job_names as _, read as _, reference as _, scripts as _};
use ::rehearse_scenario::shrink::{Steps as _, failure_signature as _, minimize as _};
use ::rehearse_scenario::soak::{Plan as _, faults as _, name as _, script as _};
use ::rehearse_scenario::stand_in::{AdaptedJob as _, ClusterFeatures as _, Difference as _, Image as _, Login as _, ParsedJob as _, Prepared as _, Shape as _, Variables as _, create_given_variables as _, create_variables as _, fit_together as _, prepare as _, read as _, remove_variables as _, variables as _};
use ::rehearse_scenario::step::{Call as _, Certificate as _, Choice as _, Cut as _, FORMS as _, Form as _, Injection as _, Label as _, Ledger as _, Left as _, Object as _, Place as _, Scene as _, Statement as _, Step as _, StepError as _, TokenSent as _, check_path as _, heal_all as _, journal as _, measure_in as _};
use ::rehearse_scenario::step::journal::{Change as _, Entry as _, Journal as _, changes_of_dead_runs as _};
use ::rehearse_scenario::workload::{Breach as _, Outcome as _, Running as _, WORKLOADS as _, WRITER_JOB_PREFIX as _, Workload as _};
fn fault_FAULTS() { let _: &[rehearse_scenario::fault::Fault; 29] = &rehearse_scenario::fault::FAULTS; }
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
        _ => {}
    }
}
async fn fault_Fault_dropped_packets(a0: rehearse_scenario::fault::Fault, a1: &dyn rehearse_nomad::target::Target, a2: &rehearse_nomad::spec::AgentName) { let _: Option<u64> = rehearse_scenario::fault::Fault::dropped_packets(a0, a1, a2).await; }
async fn fault_Fault_trace(a0: rehearse_scenario::fault::Fault, a1: &dyn rehearse_nomad::target::Target, a2: &rehearse_nomad::spec::AgentName, a3: Option<u64>) { let _: Option<String> = rehearse_scenario::fault::Fault::trace(a0, a1, a2, a3).await; }
fn fault_Fault_name(a0: rehearse_scenario::fault::Fault) { let _: &'static str = rehearse_scenario::fault::Fault::name(a0); }
fn fault_Fault_about(a0: rehearse_scenario::fault::Fault) { let _: &'static str = rehearse_scenario::fault::Fault::about(a0); }
fn fault_Fault_named(a0: &str) { let _: Option<rehearse_scenario::fault::Fault> = rehearse_scenario::fault::Fault::named(a0); }
fn fault_Fault_needs(a0: rehearse_scenario::fault::Fault) { let _: Option<rehearse_nomad::target::Capability> = rehearse_scenario::fault::Fault::needs(a0); }
fn fault_Fault_is_of_network(a0: rehearse_scenario::fault::Fault) { let _: bool = rehearse_scenario::fault::Fault::is_of_network(a0); }
fn fault_Fault_takes_down(a0: rehearse_scenario::fault::Fault) { let _: bool = rehearse_scenario::fault::Fault::takes_down(a0); }
async fn fault_Fault_inject(a0: rehearse_scenario::fault::Fault, a1: &dyn rehearse_nomad::target::Target, a2: &rehearse_nomad::spec::AgentName, a3: &[rehearse_nomad::spec::AgentName]) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_scenario::fault::Fault::inject(a0, a1, a2, a3).await; }
async fn fault_Fault_heal(a0: rehearse_scenario::fault::Fault, a1: &dyn rehearse_nomad::target::Target, a2: &rehearse_nomad::spec::AgentName) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_scenario::fault::Fault::heal(a0, a1, a2).await; }
fn fault_Fault_Traits() where rehearse_scenario::fault::Fault: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
async fn fault_drain(a0: &dyn rehearse_nomad::target::Target, a1: &rehearse_nomad::spec::AgentName, a2: &rehearse_nomad::client::types::DrainSpec) { let _: Result<(), rehearse_nomad::target::ControlError> = rehearse_scenario::fault::drain(a0, a1, a2).await; }
fn grammar_Arg(it: &rehearse_scenario::grammar::Arg) {
    match it {
        rehearse_scenario::grammar::Arg { name: a0, of: a1, need: a2, about: a3 } => {
            let _: &&'static str = a0;
            let _: &rehearse_scenario::grammar::Type = a1;
            let _: &rehearse_scenario::grammar::Need = a2;
            let _: &&'static str = a3; }
    }
}
fn grammar_Arg_required(a0: &'static str, a1: rehearse_scenario::grammar::Type, a2: &'static str) { let _: rehearse_scenario::grammar::Arg = rehearse_scenario::grammar::Arg::required(a0, a1, a2); }
fn grammar_Arg_optional(a0: &'static str, a1: rehearse_scenario::grammar::Type, a2: &'static str) { let _: rehearse_scenario::grammar::Arg = rehearse_scenario::grammar::Arg::optional(a0, a1, a2); }
fn grammar_Arg_Traits() where rehearse_scenario::grammar::Arg: Send + Sync {}
fn grammar_Args(it: &rehearse_scenario::grammar::Args) {
    match it {
        rehearse_scenario::grammar::Args { .. } => { }
    }
}
fn grammar_Args_put(a0: &mut rehearse_scenario::grammar::Args, a1: &'static str, a2: rehearse_scenario::grammar::Value) { let _: () = rehearse_scenario::grammar::Args::put(a0, a1, a2); }
fn grammar_Args_has(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: bool = rehearse_scenario::grammar::Args::has(a0, a1); }
fn grammar_Args_opt_size(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<usize> = rehearse_scenario::grammar::Args::opt_size(a0, a1); }
fn grammar_Args_rate(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: u32 = rehearse_scenario::grammar::Args::rate(a0, a1); }
fn grammar_Args_word(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: (&'static str, &rehearse_scenario::grammar::Args) = rehearse_scenario::grammar::Args::word(a0, a1); }
fn grammar_Args_opt_word(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<(&'static str, &rehearse_scenario::grammar::Args)> = rehearse_scenario::grammar::Args::opt_word(a0, a1); }
fn grammar_Args_opt_duration(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<std::time::Duration> = rehearse_scenario::grammar::Args::opt_duration(a0, a1); }
fn grammar_Args_duration(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: std::time::Duration = rehearse_scenario::grammar::Args::duration(a0, a1); }
fn grammar_Args_opt_count(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<u64> = rehearse_scenario::grammar::Args::opt_count(a0, a1); }
fn grammar_Args_count(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: u64 = rehearse_scenario::grammar::Args::count(a0, a1); }
fn grammar_Args_opt_number(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<f64> = rehearse_scenario::grammar::Args::opt_number(a0, a1); }
fn grammar_Args_number(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: f64 = rehearse_scenario::grammar::Args::number(a0, a1); }
fn grammar_Args_opt_text(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<String> = rehearse_scenario::grammar::Args::opt_text(a0, a1); }
fn grammar_Args_text(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: String = rehearse_scenario::grammar::Args::text(a0, a1); }
fn grammar_Args_opt_flag(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<bool> = rehearse_scenario::grammar::Args::opt_flag(a0, a1); }
fn grammar_Args_flag(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: bool = rehearse_scenario::grammar::Args::flag(a0, a1); }
fn grammar_Args_opt_job_text(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<rehearse_scenario::grammar::JobText> = rehearse_scenario::grammar::Args::opt_job_text(a0, a1); }
fn grammar_Args_job_text(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: rehearse_scenario::grammar::JobText = rehearse_scenario::grammar::Args::job_text(a0, a1); }
fn grammar_Args_opt_texts(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<std::collections::BTreeMap<String, String>> = rehearse_scenario::grammar::Args::opt_texts(a0, a1); }
fn grammar_Args_texts(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: std::collections::BTreeMap<String, String> = rehearse_scenario::grammar::Args::texts(a0, a1); }
fn grammar_Args_opt_words(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<Vec<String>> = rehearse_scenario::grammar::Args::opt_words(a0, a1); }
fn grammar_Args_words(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Vec<String> = rehearse_scenario::grammar::Args::words(a0, a1); }
fn grammar_Args_opt_json(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<serde_json::Value> = rehearse_scenario::grammar::Args::opt_json(a0, a1); }
fn grammar_Args_json(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: serde_json::Value = rehearse_scenario::grammar::Args::json(a0, a1); }
fn grammar_Args_opt_paths(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: Option<std::collections::BTreeMap<String, serde_json::Value>> = rehearse_scenario::grammar::Args::opt_paths(a0, a1); }
fn grammar_Args_paths(a0: &rehearse_scenario::grammar::Args, a1: &str) { let _: std::collections::BTreeMap<String, serde_json::Value> = rehearse_scenario::grammar::Args::paths(a0, a1); }
fn grammar_Args_Traits() where rehearse_scenario::grammar::Args: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn grammar_JobText(it: &rehearse_scenario::grammar::JobText) {
    match it {
        rehearse_scenario::grammar::JobText { name: a0, id: a1, hcl: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn grammar_JobText_Traits() where rehearse_scenario::grammar::JobText: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn grammar_Need(it: &rehearse_scenario::grammar::Need) {
    match it {
        rehearse_scenario::grammar::Need::Required {  } => { }
        rehearse_scenario::grammar::Need::Optional {  } => { }
    }
}
fn grammar_Need_Traits() where rehearse_scenario::grammar::Need: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn grammar_Number(it: &rehearse_scenario::grammar::Number) {
    match it {
        rehearse_scenario::grammar::Number { name: a0, about: a1 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1; }
    }
}
fn grammar_Number_Traits() where rehearse_scenario::grammar::Number: Send + Sync {}
fn grammar_Type(it: &rehearse_scenario::grammar::Type) {
    match it {
        rehearse_scenario::grammar::Type::Duration {  } => { }
        rehearse_scenario::grammar::Type::Count {  } => { }
        rehearse_scenario::grammar::Type::Rate {  } => { }
        rehearse_scenario::grammar::Type::Text {  } => { }
        rehearse_scenario::grammar::Type::Flag {  } => { }
        rehearse_scenario::grammar::Type::Job {  } => { }
        rehearse_scenario::grammar::Type::Port {  } => { }
        rehearse_scenario::grammar::Type::Group {  } => { }
        rehearse_scenario::grammar::Type::JobFile {  } => { }
        rehearse_scenario::grammar::Type::JobVariables {  } => { }
        rehearse_scenario::grammar::Type::Agents {  } => { }
        rehearse_scenario::grammar::Type::Role {  } => { }
        rehearse_scenario::grammar::Type::Region {  } => { }
        rehearse_scenario::grammar::Type::Choice { 0: a0 } => {
            let _: &&'static [&'static str] = a0; }
        rehearse_scenario::grammar::Type::Texts {  } => { }
        rehearse_scenario::grammar::Type::Words {  } => { }
        rehearse_scenario::grammar::Type::Json {  } => { }
        rehearse_scenario::grammar::Type::Paths {  } => { }
        rehearse_scenario::grammar::Type::Limit {  } => { }
        rehearse_scenario::grammar::Type::NewMeasure {  } => { }
    }
}
fn grammar_Type_Traits() where rehearse_scenario::grammar::Type: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn grammar_Value(it: &rehearse_scenario::grammar::Value) {
    match it {
        rehearse_scenario::grammar::Value::Duration { 0: a0 } => {
            let _: &std::time::Duration = a0; }
        rehearse_scenario::grammar::Value::Count { 0: a0 } => {
            let _: &u64 = a0; }
        rehearse_scenario::grammar::Value::Number { 0: a0 } => {
            let _: &f64 = a0; }
        rehearse_scenario::grammar::Value::Text { 0: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::grammar::Value::Flag { 0: a0 } => {
            let _: &bool = a0; }
        rehearse_scenario::grammar::Value::Job { 0: a0 } => {
            let _: &rehearse_scenario::grammar::JobText = a0; }
        rehearse_scenario::grammar::Value::Word { 0: a0, 1: a1 } => {
            let _: &&'static str = a0;
            let _: &rehearse_scenario::grammar::Args = a1; }
        rehearse_scenario::grammar::Value::Texts { 0: a0 } => {
            let _: &std::collections::BTreeMap<String, String> = a0; }
        rehearse_scenario::grammar::Value::Words { 0: a0 } => {
            let _: &Vec<String> = a0; }
        rehearse_scenario::grammar::Value::Json { 0: a0 } => {
            let _: &serde_json::Value = a0; }
        rehearse_scenario::grammar::Value::Paths { 0: a0 } => {
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a0; }
    }
}
fn grammar_Value_Traits() where rehearse_scenario::grammar::Value: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn grammar_Word<T: 'static>(it: &rehearse_scenario::grammar::Word<T>) {
    match it {
        rehearse_scenario::grammar::Word { name: a0, about: a1, args: a2, takes: a3, build: a4 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &&'static [rehearse_scenario::grammar::Arg] = a2;
            let _: &&'static [rehearse_scenario::grammar::Number] = a3;
            let _: &fn(&rehearse_scenario::grammar::Args) -> T = a4; }
    }
}
fn own_job_OwnJob(it: &rehearse_scenario::own_job::OwnJob) {
    match it {
        rehearse_scenario::own_job::OwnJob { id: a0, .. } => {
            let _: &String = a0; }
    }
}
fn own_job_OwnJob_new(a0: serde_json::Value, a1: Option<serde_json::Value>, a2: &[String], a3: usize) { let _: rehearse_scenario::own_job::OwnJob = rehearse_scenario::own_job::OwnJob::new(a0, a1, a2, a3); }
fn own_job_OwnJob_is_service(a0: &rehearse_scenario::own_job::OwnJob) { let _: bool = rehearse_scenario::own_job::OwnJob::is_service(a0); }
fn own_job_OwnJob_Traits() where rehearse_scenario::own_job::OwnJob: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn own_job_OwnService(it: &rehearse_scenario::own_job::OwnService) {
    match it {
        rehearse_scenario::own_job::OwnService { name: a0, job: a1, port: a2, path: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<String> = a3; }
    }
}
fn own_job_OwnService_measure_name(a0: &rehearse_scenario::own_job::OwnService, a1: &str) { let _: String = rehearse_scenario::own_job::OwnService::measure_name(a0, a1); }
fn own_job_OwnService_Traits() where rehearse_scenario::own_job::OwnService: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn own_job_replace_sample_service(a0: &rehearse_scenario::scenario::Scenario, a1: &[rehearse_scenario::own_job::OwnJob]) { let _: Result<rehearse_scenario::scenario::Scenario, String> = rehearse_scenario::own_job::replace_sample_service(a0, a1); }
fn parity_Comparison(it: &rehearse_scenario::parity::Comparison) {
    match it {
        rehearse_scenario::parity::Comparison { schema: a0, sides: a1, scenarios: a2, drifts: a3, not_compared: a4, warnings: a5, compared: a6, settings: a7, timers: a8 } => {
            let _: &u32 = a0;
            let _: &Vec<rehearse_scenario::parity::runs::SideReport> = a1;
            let _: &Vec<rehearse_scenario::parity::runs::ScenarioRow> = a2;
            let _: &Vec<rehearse_scenario::parity::Drift> = a3;
            let _: &Vec<rehearse_scenario::parity::NotCompared> = a4;
            let _: &Vec<String> = a5;
            let _: &usize = a6;
            let _: &usize = a7;
            let _: &Vec<rehearse_scenario::parity::TimerRow> = a8; }
    }
}
fn parity_Comparison_holds(a0: &rehearse_scenario::parity::Comparison) { let _: bool = rehearse_scenario::parity::Comparison::holds(a0); }
fn parity_Comparison_exit_code(a0: &rehearse_scenario::parity::Comparison) { let _: u8 = rehearse_scenario::parity::Comparison::exit_code(a0); }
fn parity_Comparison_Traits() where rehearse_scenario::parity::Comparison: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_Drift(it: &rehearse_scenario::parity::Drift) {
    match it {
        rehearse_scenario::parity::Drift { area: a0, of: a1, sides: a2, here: a3, there: a4, beyond: a5, place: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &(usize, usize) = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &Option<String> = a5;
            let _: &Option<String> = a6; }
    }
}
fn parity_Drift_Traits() where rehearse_scenario::parity::Drift: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn parity_NotCompared(it: &rehearse_scenario::parity::NotCompared) {
    match it {
        rehearse_scenario::parity::NotCompared { of: a0, why: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn parity_NotCompared_Traits() where rehearse_scenario::parity::NotCompared: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_Side(it: &rehearse_scenario::parity::Side) {
    match it {
        rehearse_scenario::parity::Side { name: a0, runs: a1 } => {
            let _: &String = a0;
            let _: &std::collections::BTreeMap<String, Vec<_>> = a1; }
    }
}
fn parity_Side_read(a0: &std::path::Path) { let _: Result<rehearse_scenario::parity::Side, rehearse_scenario::parity::SideError> = rehearse_scenario::parity::Side::read(a0); }
fn parity_Side_reports(a0: &rehearse_scenario::parity::Side) { let _: &dyn Iterator<Item = &rehearse_scenario::report::Report> = &rehearse_scenario::parity::Side::reports(a0); }
fn parity_Side_ground(a0: &rehearse_scenario::parity::Side) { let _: String = rehearse_scenario::parity::Side::ground(a0); }
fn parity_Side_is_simulated(a0: &rehearse_scenario::parity::Side) { let _: bool = rehearse_scenario::parity::Side::is_simulated(a0); }
fn parity_Side_Traits() where rehearse_scenario::parity::Side: Clone + Send + Sync + std::fmt::Debug {}
fn parity_SideError(it: &rehearse_scenario::parity::SideError) {
    match it {
        rehearse_scenario::parity::SideError::Read { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_scenario::parity::SideError::Json { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &serde_json::Error = a1; }
        rehearse_scenario::parity::SideError::Schema { path: a0, found: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &u32 = a1; }
        rehearse_scenario::parity::SideError::Empty { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
    }
}
fn parity_SideError_Traits() where rehearse_scenario::parity::SideError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn parity_TimerRow(it: &rehearse_scenario::parity::TimerRow) {
    match it {
        rehearse_scenario::parity::TimerRow { what: a0, spans: a1 } => {
            let _: &String = a0;
            let _: &Vec<Option<rehearse_scenario::parity::config::Span>> = a1; }
    }
}
fn parity_TimerRow_Traits() where rehearse_scenario::parity::TimerRow: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_Tolerance(it: &rehearse_scenario::parity::Tolerance) {
    match it {
        rehearse_scenario::parity::Tolerance::Ratio { times: a0, slack: a1 } => {
            let _: &f64 = a0;
            let _: &Option<f64> = a1; }
        rehearse_scenario::parity::Tolerance::Exact {  } => { }
        rehearse_scenario::parity::Tolerance::Free {  } => { }
    }
}
fn parity_Tolerance_broken_by(a0: rehearse_scenario::parity::Tolerance, a1: f64, a2: f64) { let _: Option<String> = rehearse_scenario::parity::Tolerance::broken_by(a0, a1, a2); }
fn parity_Tolerance_Traits() where rehearse_scenario::parity::Tolerance: Clone + Copy + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_ToleranceError(it: &rehearse_scenario::parity::ToleranceError) {
    match it {
        rehearse_scenario::parity::ToleranceError { .. } => { }
    }
}
fn parity_ToleranceError_Traits() where rehearse_scenario::parity::ToleranceError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn parity_Tolerances(it: &rehearse_scenario::parity::Tolerances) {
    match it {
        rehearse_scenario::parity::Tolerances { .. } => { }
    }
}
fn parity_Tolerances_add(a0: &mut rehearse_scenario::parity::Tolerances, a1: &str) { let _: Result<(), rehearse_scenario::parity::ToleranceError> = rehearse_scenario::parity::Tolerances::add(a0, a1); }
fn parity_Tolerances_set_slack(a0: &mut rehearse_scenario::parity::Tolerances, a1: f64) { let _: () = rehearse_scenario::parity::Tolerances::set_slack(a0, a1); }
fn parity_Tolerances_of(a0: &rehearse_scenario::parity::Tolerances, a1: &str) { let _: rehearse_scenario::parity::Tolerance = rehearse_scenario::parity::Tolerances::of(a0, a1); }
fn parity_Tolerances_Traits() where rehearse_scenario::parity::Tolerances: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_compare(a0: &[rehearse_scenario::parity::Side], a1: &rehearse_scenario::parity::Tolerances) { let _: rehearse_scenario::parity::Comparison = rehearse_scenario::parity::compare(a0, a1); }
fn parity_config_Agent(it: &rehearse_scenario::parity::config::Agent) {
    match it {
        rehearse_scenario::parity::config::Agent { name: a0, role: a1, settings: a2 } => {
            let _: &String = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &Vec<rehearse_scenario::parity::config::Setting> = a2; }
    }
}
fn parity_config_Agent_Traits() where rehearse_scenario::parity::config::Agent: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn parity_config_Configurations(it: &rehearse_scenario::parity::config::Configurations) {
    match it {
        rehearse_scenario::parity::config::Configurations { alike: a0, differences: a1, windows: a2, not_compared: a3, not_executed: a4 } => {
            let _: &usize = a0;
            let _: &Vec<rehearse_scenario::parity::config::Difference> = a1;
            let _: &Vec<rehearse_scenario::parity::config::Window> = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<String> = a4; }
    }
}
fn parity_config_Configurations_drifts(a0: &rehearse_scenario::parity::config::Configurations) { let _: &dyn Iterator<Item = &rehearse_scenario::parity::config::Difference> = &rehearse_scenario::parity::config::Configurations::drifts(a0); }
fn parity_config_Configurations_Traits() where rehearse_scenario::parity::config::Configurations: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn parity_config_Difference(it: &rehearse_scenario::parity::config::Difference) {
    match it {
        rehearse_scenario::parity::config::Difference { key: a0, agents: a1, here: a2, there: a3, declared: a4 } => {
            let _: &String = a0;
            let _: &Vec<String> = a1;
            let _: &rehearse_scenario::parity::config::SourcedValue = a2;
            let _: &rehearse_scenario::parity::config::SourcedValue = a3;
            let _: &Option<String> = a4; }
    }
}
fn parity_config_Difference_Traits() where rehearse_scenario::parity::config::Difference: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn parity_config_Said() { let _: &rehearse_scenario::parity::config::SourcedValue = &*any::<&rehearse_scenario::parity::config::Said>(); }
fn parity_config_Setting(it: &rehearse_scenario::parity::config::Setting) {
    match it {
        rehearse_scenario::parity::config::Setting { key: a0, value: a1, place: a2 } => {
            let _: &String = a0;
            let _: &serde_json::Value = a1;
            let _: &Option<String> = a2; }
    }
}
fn parity_config_Setting_Traits() where rehearse_scenario::parity::config::Setting: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn parity_config_SourcedValue(it: &rehearse_scenario::parity::config::SourcedValue) {
    match it {
        rehearse_scenario::parity::config::SourcedValue { value: a0, place: a1 } => {
            let _: &Option<String> = a0;
            let _: &Option<String> = a1; }
    }
}
fn parity_config_SourcedValue_Traits() where rehearse_scenario::parity::config::SourcedValue: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn parity_config_Span(it: &rehearse_scenario::parity::config::Span) {
    match it {
        rehearse_scenario::parity::config::Span { least_ms: a0, most_ms: a1 } => {
            let _: &u64 = a0;
            let _: &u64 = a1; }
    }
}
fn parity_config_Span_Traits() where rehearse_scenario::parity::config::Span: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn parity_config_Window(it: &rehearse_scenario::parity::config::Window) {
    match it {
        rehearse_scenario::parity::config::Window { what: a0, here: a1, there: a2 } => {
            let _: &String = a0;
            let _: &Option<rehearse_scenario::parity::config::Span> = a1;
            let _: &Option<rehearse_scenario::parity::config::Span> = a2; }
    }
}
fn parity_config_Window_Traits() where rehearse_scenario::parity::config::Window: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn parity_config_compare(a0: &[rehearse_scenario::parity::config::Agent], a1: &[rehearse_scenario::parity::config::Agent], a2: &dyn Fn(&rehearse_scenario::parity::config::Agent, &str) -> Option<String>) { let _: rehearse_scenario::parity::config::Configurations = rehearse_scenario::parity::config::compare(a0, a1, a2); }
fn parity_drifts_to_html(a0: &rehearse_scenario::parity::config::Configurations, a1: &str) { let _: String = rehearse_scenario::parity::drifts::to_html(a0, a1); }
fn parity_drifts_to_markdown(a0: &rehearse_scenario::parity::config::Configurations, a1: &str) { let _: String = rehearse_scenario::parity::drifts::to_markdown(a0, a1); }
fn parity_drifts_to_text(a0: &rehearse_scenario::parity::config::Configurations) { let _: String = rehearse_scenario::parity::drifts::to_text(a0); }
fn parity_runs_MeasureRow(it: &rehearse_scenario::parity::runs::MeasureRow) {
    match it {
        rehearse_scenario::parity::runs::MeasureRow { name: a0, values: a1, ratios: a2 } => {
            let _: &String = a0;
            let _: &Vec<Option<f64>> = a1;
            let _: &Vec<Option<f64>> = a2; }
    }
}
fn parity_runs_MeasureRow_Traits() where rehearse_scenario::parity::runs::MeasureRow: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_runs_SCHEMA() { let _: &u32 = &rehearse_scenario::parity::runs::SCHEMA; }
fn parity_runs_ScenarioRow(it: &rehearse_scenario::parity::runs::ScenarioRow) {
    match it {
        rehearse_scenario::parity::runs::ScenarioRow { scenario: a0, verdicts: a1, measures: a2 } => {
            let _: &String = a0;
            let _: &Vec<Option<rehearse_scenario::report::Verdict>> = a1;
            let _: &Vec<rehearse_scenario::parity::runs::MeasureRow> = a2; }
    }
}
fn parity_runs_ScenarioRow_Traits() where rehearse_scenario::parity::runs::ScenarioRow: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_runs_SideReport(it: &rehearse_scenario::parity::runs::SideReport) {
    match it {
        rehearse_scenario::parity::runs::SideReport { name: a0, ground: a1, simulated: a2, emulated: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &bool = a2;
            let _: &bool = a3; }
    }
}
fn parity_runs_SideReport_Traits() where rehearse_scenario::parity::runs::SideReport: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn parity_to_html(a0: &rehearse_scenario::parity::Comparison) { let _: String = rehearse_scenario::parity::to_html(a0); }
fn parity_to_markdown(a0: &rehearse_scenario::parity::Comparison) { let _: String = rehearse_scenario::parity::to_markdown(a0); }
fn parity_to_text(a0: &rehearse_scenario::parity::Comparison) { let _: String = rehearse_scenario::parity::to_text(a0); }
fn pick_BY_NAME() { let _: &&str = &rehearse_scenario::pick::BY_NAME; }
fn pick_PICKS() { let _: &&[rehearse_scenario::grammar::Word<rehearse_scenario::pick::Pick>] = &rehearse_scenario::pick::PICKS; }
fn pick_Pick(it: &rehearse_scenario::pick::Pick) {
    match it {
        rehearse_scenario::pick::Pick::Leader {  } => { }
        rehearse_scenario::pick::Pick::Follower {  } => { }
        rehearse_scenario::pick::Pick::Followers {  } => { }
        rehearse_scenario::pick::Pick::Any { 0: a0 } => {
            let _: &rehearse_nomad::spec::Role = a0; }
        rehearse_scenario::pick::Pick::Minority {  } => { }
        rehearse_scenario::pick::Pick::Majority {  } => { }
        rehearse_scenario::pick::Pick::All { 0: a0 } => {
            let _: &rehearse_nomad::spec::Role = a0; }
        rehearse_scenario::pick::Pick::Everyone {  } => { }
        rehearse_scenario::pick::Pick::Named { 0: a0 } => {
            let _: &Vec<rehearse_nomad::spec::AgentName> = a0; }
        rehearse_scenario::pick::Pick::NodeRunning { job: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::pick::Pick::Each {  } => { }
        rehearse_scenario::pick::Pick::Last {  } => { }
    }
}
fn pick_Pick_of(a0: (&str, &rehearse_scenario::grammar::Args)) { let _: rehearse_scenario::pick::Pick = rehearse_scenario::pick::Pick::of(a0); }
async fn pick_Pick_choose(a0: &rehearse_scenario::pick::Pick, a1: &rehearse_nomad::directory::Directory) { let _: Result<Vec<rehearse_nomad::spec::AgentName>, rehearse_scenario::pick::PickError> = rehearse_scenario::pick::Pick::choose(a0, a1, any()).await; }
fn pick_Pick_Traits() where rehearse_scenario::pick::Pick: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn pick_PickError(it: &rehearse_scenario::pick::PickError) {
    match it {
        rehearse_scenario::pick::PickError::NoLeader { 0: a0 } => {
            let _: &rehearse_nomad::poll::PollError = a0; }
        rehearse_scenario::pick::PickError::Nobody { pick: a0, known: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::pick::PickError::RunsNowhere { job: a0, seen: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn pick_PickError_Traits() where rehearse_scenario::pick::PickError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_scenario::step::StepError: From<rehearse_scenario::pick::PickError> {}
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
        rehearse_scenario::probe::Condition::OwnServices { job: a0, instances: a1, services: a2 } => {
            let _: &String = a0;
            let _: &usize = a1;
            let _: &Vec<rehearse_scenario::own_job::OwnService> = a2; }
        _ => {}
    }
}
async fn probe_Condition_look(a0: &rehearse_scenario::probe::Condition, a1: &rehearse_nomad::directory::Directory) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::Condition::look(a0, a1).await; }
fn probe_Condition_job(a0: &rehearse_scenario::probe::Condition) { let _: Option<&str> = rehearse_scenario::probe::Condition::job(a0); }
fn probe_Condition_Traits() where rehearse_scenario::probe::Condition: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn probe_PROBES() { let _: &&[rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition>] = &rehearse_scenario::probe::PROBES; }
fn probe_allocations_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::allocations::WORD; }
fn probe_allocations_in_words(a0: &[rehearse_nomad::client::types::AllocStub]) { let _: String = rehearse_scenario::probe::allocations::in_words(a0); }
async fn probe_allocations_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize, a3: Option<usize>, a4: Option<usize>) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::allocations::look(a0, a1, a2, a3, a4).await; }
fn probe_canaries_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::canaries::WORD; }
async fn probe_canaries_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::canaries::look(a0, a1, a2).await; }
fn probe_completed_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::completed::WORD; }
async fn probe_completed_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::completed::look(a0, a1, a2).await; }
fn probe_deployment_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::deployment::WORD; }
fn probe_deployment_in_words(a0: &rehearse_nomad::client::types::Deployment) { let _: String = rehearse_scenario::probe::deployment::in_words(a0); }
async fn probe_deployment_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: &str) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::deployment::look(a0, a1, a2).await; }
fn probe_drained_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::drained::WORD; }
async fn probe_drained_look(a0: &rehearse_nomad::directory::Directory, a1: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::drained::look(a0, a1).await; }
fn probe_http_GetError(it: &rehearse_scenario::probe::http::GetError) {
    match it {
        rehearse_scenario::probe::http::GetError::Connect { 0: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::probe::http::GetError::Broken { 0: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::probe::http::GetError::TimedOut { 0: a0 } => {
            let _: &std::time::Duration = a0; }
        rehearse_scenario::probe::http::GetError::Status { status: a0, body: a1 } => {
            let _: &u16 = a0;
            let _: &String = a1; }
    }
}
fn probe_http_GetError_Traits() where rehearse_scenario::probe::http::GetError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
async fn probe_http_check_health(a0: (std::net::Ipv4Addr, u16), a1: Option<&str>, a2: std::time::Duration) { let _: Result<String, rehearse_scenario::probe::http::GetError> = rehearse_scenario::probe::http::check_health(a0, a1, a2).await; }
async fn probe_http_get(a0: (std::net::Ipv4Addr, u16), a1: std::time::Duration) { let _: Result<String, rehearse_scenario::probe::http::GetError> = rehearse_scenario::probe::http::get(a0, a1).await; }
fn probe_leader_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::leader::WORD; }
async fn probe_leader_look(a0: &rehearse_nomad::directory::Directory) { let _: rehearse_nomad::poll::Look<rehearse_nomad::spec::AgentName> = rehearse_scenario::probe::leader::look(a0).await; }
fn probe_members_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::members::WORD; }
async fn probe_members_look(a0: &rehearse_nomad::directory::Directory, a1: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::members::look(a0, a1).await; }
fn probe_no_leader_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::no_leader::WORD; }
async fn probe_no_leader_look(a0: &rehearse_nomad::directory::Directory) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::no_leader::look(a0).await; }
fn probe_nodes_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::nodes::WORD; }
async fn probe_nodes_look(a0: &rehearse_nomad::directory::Directory, a1: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::nodes::look(a0, a1).await; }
async fn probe_own_services_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize, a3: &[rehearse_scenario::own_job::OwnService]) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::own_services::look(a0, a1, a2, a3).await; }
fn probe_same_allocations_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::same_allocations::WORD; }
async fn probe_same_allocations_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: usize, a3: bool) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::same_allocations::look(a0, a1, a2, a3).await; }
fn probe_service_ANSWER_WITHIN() { let _: &std::time::Duration = &rehearse_scenario::probe::service::ANSWER_WITHIN; }
fn probe_service_Place(it: &rehearse_scenario::probe::service::Place) {
    match it {
        rehearse_scenario::probe::service::Place { at: a0, in_deployment: a1 } => {
            let _: &Option<(std::net::Ipv4Addr, u16)> = a0;
            let _: &bool = a1; }
    }
}
fn probe_service_Place_Traits() where rehearse_scenario::probe::service::Place: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn probe_service_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::service::WORD; }
async fn probe_service_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: &str, a3: usize, a4: Option<&str>) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::service::look(a0, a1, a2, a3, a4).await; }
async fn probe_service_place(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: &str) { let _: Result<rehearse_scenario::probe::service::Place, rehearse_nomad::client::ApiError> = rehearse_scenario::probe::service::place(a0, a1, a2).await; }
fn probe_service_said(a0: &str, a1: &str) { let _: Option<String> = rehearse_scenario::probe::service::said(a0, a1); }
fn probe_version_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::version::WORD; }
async fn probe_version_look(a0: &rehearse_nomad::directory::Directory, a1: &str, a2: u64) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::version::look(a0, a1, a2).await; }
fn probe_versions_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::versions::WORD; }
async fn probe_versions_look(a0: &rehearse_nomad::directory::Directory, a1: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::versions::look(a0, a1).await; }
fn probe_voters_WORD() { let _: &rehearse_scenario::grammar::Word<rehearse_scenario::probe::Condition> = &rehearse_scenario::probe::voters::WORD; }
async fn probe_voters_look(a0: &rehearse_nomad::directory::Directory, a1: usize) { let _: rehearse_nomad::poll::Look<String> = rehearse_scenario::probe::voters::look(a0, a1).await; }
fn report_AgentReport(it: &rehearse_scenario::report::AgentReport) {
    match it {
        rehearse_scenario::report::AgentReport { name: a0, role: a1, arch: a2, emulated: a3 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &rehearse_nomad::spec::Role = a1;
            let _: &rehearse_nomad::spec::Arch = a2;
            let _: &bool = a3; }
    }
}
fn report_AgentReport_of(a0: &rehearse_nomad::target::AgentInfo) { let _: rehearse_scenario::report::AgentReport = rehearse_scenario::report::AgentReport::of(a0); }
fn report_AgentReport_Traits() where rehearse_scenario::report::AgentReport: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn report_Answer() { let _: &Result<(std::collections::BTreeMap<String, serde_json::Value>, Vec<String>), String> = &*any::<&rehearse_scenario::report::Answer>(); }
fn report_Configuration(it: &rehearse_scenario::report::Configuration) {
    match it {
        rehearse_scenario::report::Configuration { agents: a0, not_read: a1 } => {
            let _: &Vec<rehearse_scenario::report::Configured> = a0;
            let _: &Vec<rehearse_scenario::report::NotRead> = a1; }
    }
}
fn report_Configuration_of(a0: Vec<(rehearse_nomad::spec::AgentName, rehearse_nomad::spec::Role, rehearse_scenario::report::Answer)>) { let _: rehearse_scenario::report::Configuration = rehearse_scenario::report::Configuration::of(a0); }
fn report_Configuration_Traits() where rehearse_scenario::report::Configuration: Clone + Default + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn report_Configured(it: &rehearse_scenario::report::Configured) {
    match it {
        rehearse_scenario::report::Configured { role: a0, names: a1, settings: a2, inert: a3 } => {
            let _: &rehearse_nomad::spec::Role = a0;
            let _: &Vec<rehearse_nomad::spec::AgentName> = a1;
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a2;
            let _: &Vec<String> = a3; }
    }
}
fn report_Configured_has_effect(a0: &rehearse_scenario::report::Configured, a1: &str) { let _: bool = rehearse_scenario::report::Configured::has_effect(a0, a1); }
fn report_Configured_Traits() where rehearse_scenario::report::Configured: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn report_NotRead(it: &rehearse_scenario::report::NotRead) {
    match it {
        rehearse_scenario::report::NotRead { agent: a0, why: a1 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1; }
    }
}
fn report_NotRead_Traits() where rehearse_scenario::report::NotRead: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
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
            let _: &Option<rehearse_nomad::spent::Spent> = a14;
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
fn report_Report_not_started(a0: &rehearse_scenario::scenario::Scenario, a1: u64, a2: &str, a3: Option<&str>) { let _: rehearse_scenario::report::Report = rehearse_scenario::report::Report::not_started(a0, a1, a2, a3); }
fn report_Report_arch_label(a0: &rehearse_scenario::report::Report) { let _: String = rehearse_scenario::report::Report::arch_label(a0); }
fn report_Report_is_emulated(a0: &rehearse_scenario::report::Report) { let _: bool = rehearse_scenario::report::Report::is_emulated(a0); }
fn report_Report_Traits() where rehearse_scenario::report::Report: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn report_SCHEMA() { let _: &u32 = &rehearse_scenario::report::SCHEMA; }
fn report_StepReport(it: &rehearse_scenario::report::StepReport) {
    match it {
        rehearse_scenario::report::StepReport { number: a0, step: a1, verdict: a2, seen: a3, started_ms: a4, took_ms: a5 } => {
            let _: &usize = a0;
            let _: &String = a1;
            let _: &rehearse_scenario::report::Verdict = a2;
            let _: &String = a3;
            let _: &f64 = a4;
            let _: &f64 = a5; }
    }
}
fn report_StepReport_Traits() where rehearse_scenario::report::StepReport: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn report_Verdict(it: &rehearse_scenario::report::Verdict) {
    match it {
        rehearse_scenario::report::Verdict::Passed {  } => { }
        rehearse_scenario::report::Verdict::Skipped {  } => { }
        rehearse_scenario::report::Verdict::Inconclusive {  } => { }
        rehearse_scenario::report::Verdict::Failed {  } => { }
    }
}
fn report_Verdict_word(a0: rehearse_scenario::report::Verdict) { let _: &'static str = rehearse_scenario::report::Verdict::word(a0); }
fn report_Verdict_combine(a0: impl IntoIterator<Item = rehearse_scenario::report::Verdict>) { let _: rehearse_scenario::report::Verdict = rehearse_scenario::report::Verdict::combine(a0); }
fn report_Verdict_of_all(a0: impl IntoIterator<Item = rehearse_scenario::report::Verdict>) { let _: rehearse_scenario::report::Verdict = rehearse_scenario::report::Verdict::of_all(a0); }
fn report_Verdict_exit_code(a0: rehearse_scenario::report::Verdict) { let _: u8 = rehearse_scenario::report::Verdict::exit_code(a0); }
fn report_Verdict_Traits() where rehearse_scenario::report::Verdict: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display + std::hash::Hash {}
fn report_combined_verdict<'r>(a0: impl IntoIterator<Item = &'r rehearse_scenario::report::Report>) { let _: rehearse_scenario::report::Verdict = rehearse_scenario::report::combined_verdict(a0); }
fn report_live_line(a0: &rehearse_nomad::target::EngineInfo, a1: &[rehearse_nomad::target::AgentInfo], a2: &rehearse_nomad::timeline::Event) { let _: Option<String> = rehearse_scenario::report::live_line(a0, a1, a2); }
fn report_ranges<'a>(a0: impl IntoIterator<Item = &'a str>) { let _: String = rehearse_scenario::report::ranges(a0); }
fn report_summary(a0: &[rehearse_scenario::report::Report]) { let _: String = rehearse_scenario::report::summary(a0); }
fn report_to_html(a0: &rehearse_scenario::report::Report, a1: &rehearse_nomad::timeline::Timeline) { let _: String = rehearse_scenario::report::to_html(a0, a1); }
fn report_to_index(a0: &[(&rehearse_scenario::report::Report, Option<String>)]) { let _: String = rehearse_scenario::report::to_index(a0); }
fn report_to_json<T: serde::Serialize + ?Sized>(a0: &T) { let _: String = rehearse_scenario::report::to_json::<T>(a0); }
fn report_to_junit(a0: &[rehearse_scenario::report::Report]) { let _: String = rehearse_scenario::report::to_junit(a0); }
fn report_to_markdown(a0: &[rehearse_scenario::report::Report]) { let _: String = rehearse_scenario::report::to_markdown(a0); }
fn report_windows_FaultWindow(it: &rehearse_scenario::report::windows::FaultWindow) {
    match it {
        rehearse_scenario::report::windows::FaultWindow { agent: a0, fault: a1, from_ms: a2, to_ms: a3 } => {
            let _: &rehearse_nomad::spec::AgentName = a0;
            let _: &String = a1;
            let _: &f64 = a2;
            let _: &f64 = a3; }
    }
}
fn report_windows_FaultWindow_Traits() where rehearse_scenario::report::windows::FaultWindow: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn report_windows_Leaderless(it: &rehearse_scenario::report::windows::Leaderless) {
    match it {
        rehearse_scenario::report::windows::Leaderless { from_ms: a0, old: a1, end: a2 } => {
            let _: &f64 = a0;
            let _: &rehearse_nomad::spec::AgentName = a1;
            let _: &Option<(f64, rehearse_nomad::spec::AgentName)> = a2; }
    }
}
fn report_windows_Leaderless_Traits() where rehearse_scenario::report::windows::Leaderless: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn report_windows_fault_windows(a0: &rehearse_nomad::timeline::Timeline, a1: f64) { let _: Vec<rehearse_scenario::report::windows::FaultWindow> = rehearse_scenario::report::windows::fault_windows(a0, a1); }
fn report_windows_leaderless(a0: &rehearse_nomad::timeline::Timeline) { let _: Vec<rehearse_scenario::report::windows::Leaderless> = rehearse_scenario::report::windows::leaderless(a0); }
fn runner_Folder(it: &rehearse_scenario::runner::Folder) {
    match it {
        rehearse_scenario::runner::Folder { .. } => { }
    }
}
fn runner_Folder_create(a0: &std::path::Path, a1: &str) { let _: Result<rehearse_scenario::runner::Folder, rehearse_scenario::runner::FolderError> = rehearse_scenario::runner::Folder::create(a0, a1); }
fn runner_Folder_try_out(a0: &std::path::Path) { let _: Result<(), rehearse_scenario::runner::FolderError> = rehearse_scenario::runner::Folder::try_out(a0); }
fn runner_Folder_with_repeat_command(a0: rehearse_scenario::runner::Folder, a1: String) { let _: rehearse_scenario::runner::Folder = rehearse_scenario::runner::Folder::with_repeat_command(a0, a1); }
fn runner_Folder_path(a0: &rehearse_scenario::runner::Folder) { let _: &std::path::Path = rehearse_scenario::runner::Folder::path(a0); }
fn runner_Folder_Traits() where rehearse_scenario::runner::Folder: Send + Sync + std::fmt::Debug {}
fn runner_FolderError(it: &rehearse_scenario::runner::FolderError) {
    match it {
        rehearse_scenario::runner::FolderError { .. } => { }
    }
}
fn runner_FolderError_Traits() where rehearse_scenario::runner::FolderError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn runner_Options(it: &rehearse_scenario::runner::Options) {
    match it {
        rehearse_scenario::runner::Options { seed: a0, folder: a1, keep_failed: a2, interrupt: a3, listener: a4, until: a5, notes: a6 } => {
            let _: &u64 = a0;
            let _: &Option<rehearse_scenario::runner::Folder> = a1;
            let _: &bool = a2;
            let _: &rehearse_nomad::interrupt::Interrupt = a3;
            let _: &Option<rehearse_nomad::timeline::Listener> = a4;
            let _: &Option<std::time::Duration> = a5;
            let _: &Vec<String> = a6; }
    }
}
fn runner_Options_with_seed(a0: u64) { let _: rehearse_scenario::runner::Options = rehearse_scenario::runner::Options::with_seed(a0); }
fn runner_Options_Traits() where rehearse_scenario::runner::Options: Send + Sync {}
fn runner_PAGE() { let _: &&str = &rehearse_scenario::runner::PAGE; }
fn runner_UndoScope<'a>(it: &rehearse_scenario::runner::UndoScope<'a>) {
    match it {
        rehearse_scenario::runner::UndoScope::All {  } => { }
        rehearse_scenario::runner::UndoScope::ToStart { 0: a0 } => {
            let _: &&'a [rehearse_nomad::spec::AgentName] = a0; }
    }
}
fn runner_UndoScope_Traits() where rehearse_scenario::runner::UndoScope<'static>: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn runner_Undone(it: &rehearse_scenario::runner::Undone) {
    match it {
        rehearse_scenario::runner::Undone { undone: a0, left: a1, notes: a2 } => {
            let _: &Vec<rehearse_scenario::step::journal::Change> = a0;
            let _: &Vec<rehearse_scenario::step::journal::Change> = a1;
            let _: &Vec<String> = a2; }
    }
}
fn runner_Undone_Traits() where rehearse_scenario::runner::Undone: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
async fn runner_run(a0: &rehearse_scenario::scenario::Scenario, a1: &dyn rehearse_nomad::target::Target, a2: rehearse_scenario::runner::Options) { let _: rehearse_scenario::report::Report = rehearse_scenario::runner::run(a0, a1, a2).await; }
async fn runner_undo_remaining_changes(a0: &dyn rehearse_nomad::target::Target, a1: rehearse_scenario::runner::UndoScope<'_>) { let _: Result<rehearse_scenario::runner::Undone, rehearse_nomad::journal::JournalError> = rehearse_scenario::runner::undo_remaining_changes(a0, a1).await; }
fn runner_write_whole(a0: &std::path::Path, a1: &str) { let _: Result<(), rehearse_scenario::runner::FolderError> = rehearse_scenario::runner::write_whole(a0, a1); }
fn scenario_ENDING() { let _: &&str = &rehearse_scenario::scenario::ENDING; }
fn scenario_Incident(it: &rehearse_scenario::scenario::Incident) {
    match it {
        rehearse_scenario::scenario::Incident { what: a0, link: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn scenario_Incident_Traits() where rehearse_scenario::scenario::Incident: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn scenario_LibraryError(it: &rehearse_scenario::scenario::LibraryError) {
    match it {
        rehearse_scenario::scenario::LibraryError::Read { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_scenario::scenario::LibraryError::Unmatched { pattern: a0, hint: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn scenario_LibraryError_Traits() where rehearse_scenario::scenario::LibraryError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn scenario_OUTAGES() { let _: &&str = &rehearse_scenario::scenario::OUTAGES; }
fn scenario_Problem(it: &rehearse_scenario::scenario::Problem) {
    match it {
        rehearse_scenario::scenario::Problem { file: a0, line: a1, column: a2, message: a3 } => {
            let _: &String = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &String = a3; }
    }
}
fn scenario_Problem_Traits() where rehearse_scenario::scenario::Problem: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn scenario_Scenario(it: &rehearse_scenario::scenario::Scenario) {
    match it {
        rehearse_scenario::scenario::Scenario { name: a0, description: a1, incidents: a2, servers: a3, clients: a4, regions: a5, capabilities: a6, nomad: a7, max_time_scale: a8, variables: a9, steps: a10 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<rehearse_scenario::scenario::Incident> = a2;
            let _: &usize = a3;
            let _: &usize = a4;
            let _: &Vec<String> = a5;
            let _: &std::collections::BTreeSet<rehearse_nomad::target::Capability> = a6;
            let _: &Option<semver::VersionReq> = a7;
            let _: &Option<rehearse_nomad::time_scale::TimeScale> = a8;
            let _: &Vec<rehearse_scenario::scenario::Variable> = a9;
            let _: &Vec<rehearse_scenario::step::Step> = a10; }
    }
}
fn scenario_Scenario_new(a0: impl Into<String>, a1: impl Into<String>) { let _: rehearse_scenario::scenario::Scenario = rehearse_scenario::scenario::Scenario::new(a0, a1); }
fn scenario_Scenario_then(a0: rehearse_scenario::scenario::Scenario, a1: rehearse_scenario::step::Step) { let _: rehearse_scenario::scenario::Scenario = rehearse_scenario::scenario::Scenario::then(a0, a1); }
fn scenario_Scenario_needs(a0: &rehearse_scenario::scenario::Scenario) { let _: std::collections::BTreeSet<rehearse_nomad::target::Capability> = rehearse_scenario::scenario::Scenario::needs(a0); }
fn scenario_Scenario_data_size(a0: &rehearse_scenario::scenario::Scenario) { let _: Option<rehearse_nomad::spec::DataSize> = rehearse_scenario::scenario::Scenario::data_size(a0); }
fn scenario_Scenario_missing_on(a0: &rehearse_scenario::scenario::Scenario, a1: &dyn rehearse_nomad::target::Target) { let _: Option<String> = rehearse_scenario::scenario::Scenario::missing_on(a0, a1); }
fn scenario_Scenario_Traits() where rehearse_scenario::scenario::Scenario: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn scenario_Script(it: &rehearse_scenario::scenario::Script) {
    match it {
        rehearse_scenario::scenario::Script { name: a0, file: a1, text: a2, folder: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<std::path::PathBuf> = a3; }
    }
}
fn scenario_Script_at(a0: &std::path::Path) { let _: Result<rehearse_scenario::scenario::Script, rehearse_scenario::scenario::LibraryError> = rehearse_scenario::scenario::Script::at(a0); }
fn scenario_Script_read(a0: &rehearse_scenario::scenario::Script, a1: &std::collections::BTreeMap<String, String>) { let _: Result<rehearse_scenario::scenario::Scenario, rehearse_scenario::scenario::ScriptError> = rehearse_scenario::scenario::Script::read(a0, a1); }
fn scenario_Script_Traits() where rehearse_scenario::scenario::Script: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn scenario_ScriptError(it: &rehearse_scenario::scenario::ScriptError) {
    match it {
        rehearse_scenario::scenario::ScriptError { problems: a0 } => {
            let _: &Vec<rehearse_scenario::scenario::Problem> = a0; }
    }
}
fn scenario_ScriptError_Traits() where rehearse_scenario::scenario::ScriptError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn scenario_Variable(it: &rehearse_scenario::scenario::Variable) {
    match it {
        rehearse_scenario::scenario::Variable { name: a0, of: a1, description: a2, value: a3 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<serde_json::Value> = a3; }
    }
}
fn scenario_Variable_Traits() where rehearse_scenario::scenario::Variable: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn scenario_built_in() { let _: Vec<rehearse_scenario::scenario::Scenario> = rehearse_scenario::scenario::built_in(); }
fn scenario_built_in_scripts() { let _: Vec<rehearse_scenario::scenario::Script> = rehearse_scenario::scenario::built_in_scripts(); }
fn scenario_chosen(a0: &[String], a1: &std::path::Path) { let _: Result<Vec<rehearse_scenario::scenario::Script>, Vec<rehearse_scenario::scenario::LibraryError>> = rehearse_scenario::scenario::chosen(a0, a1); }
fn scenario_duration(a0: &str) { let _: Result<std::time::Duration, String> = rehearse_scenario::scenario::duration(a0); }
fn scenario_duration_or_seconds(a0: &str) { let _: Result<std::time::Duration, String> = rehearse_scenario::scenario::duration_or_seconds(a0); }
fn scenario_format(a0: &str, a1: &str) { let _: Result<String, rehearse_scenario::scenario::ScriptError> = rehearse_scenario::scenario::format(a0, a1); }
fn scenario_job_names() { let _: &dyn Iterator<Item = &'static str> = &rehearse_scenario::scenario::job_names(); }
fn scenario_read(a0: &str, a1: &str, a2: Option<&std::path::Path>, a3: &std::collections::BTreeMap<String, String>) { let _: Result<rehearse_scenario::scenario::Scenario, rehearse_scenario::scenario::ScriptError> = rehearse_scenario::scenario::read(a0, a1, a2, a3); }
fn scenario_reference() { let _: String = rehearse_scenario::scenario::reference(); }
fn scenario_scripts(a0: &std::path::Path) { let _: Result<Vec<rehearse_scenario::scenario::Script>, rehearse_scenario::scenario::LibraryError> = rehearse_scenario::scenario::scripts(a0); }
fn shrink_Steps(it: &rehearse_scenario::shrink::Steps) {
    match it {
        rehearse_scenario::shrink::Steps { .. } => { }
    }
}
fn shrink_Steps_of(a0: &str, a1: &str) { let _: Result<rehearse_scenario::shrink::Steps, rehearse_scenario::scenario::ScriptError> = rehearse_scenario::shrink::Steps::of(a0, a1); }
fn shrink_Steps_count(a0: &rehearse_scenario::shrink::Steps) { let _: usize = rehearse_scenario::shrink::Steps::count(a0); }
fn shrink_Steps_script_with(a0: &rehearse_scenario::shrink::Steps, a1: &[usize]) { let _: String = rehearse_scenario::shrink::Steps::script_with(a0, a1); }
fn shrink_Steps_without_faults(a0: &rehearse_scenario::shrink::Steps, a1: &[usize]) { let _: Vec<usize> = rehearse_scenario::shrink::Steps::without_faults(a0, a1); }
fn shrink_Steps_first_guesses(a0: &rehearse_scenario::shrink::Steps, a1: usize) { let _: [Vec<usize>; 2] = rehearse_scenario::shrink::Steps::first_guesses(a0, a1); }
fn shrink_Steps_valid_steps(a0: &rehearse_scenario::shrink::Steps, a1: &[usize]) { let _: Option<Vec<usize>> = rehearse_scenario::shrink::Steps::valid_steps(a0, a1); }
fn shrink_Steps_Traits() where rehearse_scenario::shrink::Steps: Clone + Send + Sync + std::fmt::Debug {}
fn shrink_failure_signature(a0: &rehearse_scenario::report::Report) { let _: Option<String> = rehearse_scenario::shrink::failure_signature(a0); }
async fn shrink_minimize(a0: Vec<usize>, a1: impl std::ops::AsyncFnMut(&[usize]) -> bool) { let _: Vec<usize> = rehearse_scenario::shrink::minimize(a0, a1).await; }
fn soak_Plan(it: &rehearse_scenario::soak::Plan) {
    match it {
        rehearse_scenario::soak::Plan { seed: a0, lasting: a1, without: a2 } => {
            let _: &u64 = a0;
            let _: &std::time::Duration = a1;
            let _: &std::collections::BTreeSet<String> = a2; }
    }
}
fn soak_Plan_Traits() where rehearse_scenario::soak::Plan: Clone + Send + Sync + std::fmt::Debug {}
fn soak_faults() { let _: std::collections::BTreeSet<&'static str> = rehearse_scenario::soak::faults(); }
fn soak_name(a0: u64) { let _: String = rehearse_scenario::soak::name(a0); }
fn soak_script(a0: &rehearse_scenario::soak::Plan) { let _: Option<String> = rehearse_scenario::soak::script(a0); }
fn stand_in_AdaptedJob(it: &rehearse_scenario::stand_in::AdaptedJob) {
    match it {
        rehearse_scenario::stand_in::AdaptedJob { job: a0, differences: a1, stand_ins: a2, variables: a3 } => {
            let _: &serde_json::Value = a0;
            let _: &Vec<rehearse_scenario::stand_in::Difference> = a1;
            let _: &Vec<String> = a2;
            let _: &rehearse_scenario::stand_in::Variables = a3; }
    }
}
fn stand_in_AdaptedJob_Traits() where rehearse_scenario::stand_in::AdaptedJob: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn stand_in_ClusterFeatures(it: &rehearse_scenario::stand_in::ClusterFeatures) {
    match it {
        rehearse_scenario::stand_in::ClusterFeatures { missing: a0, no_containers: a1, own_image: a2, no_image: a3, no_downloads: a4, .. } => {
            let _: &std::collections::BTreeSet<String> = a0;
            let _: &Option<String> = a1;
            let _: &Option<String> = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &bool = a4; }
    }
}
async fn stand_in_ClusterFeatures_look(a0: &rehearse_nomad::client::Api) { let _: Result<rehearse_scenario::stand_in::ClusterFeatures, rehearse_nomad::client::ApiError> = rehearse_scenario::stand_in::ClusterFeatures::look(a0).await; }
fn stand_in_ClusterFeatures_offers(a0: &rehearse_scenario::stand_in::ClusterFeatures, a1: &str) { let _: bool = rehearse_scenario::stand_in::ClusterFeatures::offers(a0, a1); }
fn stand_in_ClusterFeatures_Traits() where rehearse_scenario::stand_in::ClusterFeatures: Clone + Default + Send + Sync + std::fmt::Debug {}
fn stand_in_Difference(it: &rehearse_scenario::stand_in::Difference) {
    match it {
        rehearse_scenario::stand_in::Difference { place: a0, what: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn stand_in_Difference_Traits() where rehearse_scenario::stand_in::Difference: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn stand_in_Image(it: &rehearse_scenario::stand_in::Image) {
    match it {
        rehearse_scenario::stand_in::Image { name: a0, login: a1 } => {
            let _: &String = a0;
            let _: &Option<rehearse_scenario::stand_in::Login> = a1; }
    }
}
fn stand_in_Image_Traits() where rehearse_scenario::stand_in::Image: Clone + Eq + PartialEq + Send + Sync {}
fn stand_in_Login(it: &rehearse_scenario::stand_in::Login) {
    match it {
        rehearse_scenario::stand_in::Login { user: a0, password: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
    }
}
fn stand_in_Login_Traits() where rehearse_scenario::stand_in::Login: Clone + Eq + PartialEq + Send + Sync {}
fn stand_in_ParsedJob(it: &rehearse_scenario::stand_in::ParsedJob) {
    match it {
        rehearse_scenario::stand_in::ParsedJob { .. } => { }
    }
}
fn stand_in_ParsedJob_of(a0: serde_json::Value) { let _: rehearse_scenario::stand_in::ParsedJob = rehearse_scenario::stand_in::ParsedJob::of(a0); }
fn stand_in_ParsedJob_of_file(a0: rehearse_scenario::stand_in::ParsedJob, a1: &str, a2: &agent::jobspec::Values) { let _: rehearse_scenario::stand_in::ParsedJob = rehearse_scenario::stand_in::ParsedJob::of_file(a0, a1, a2); }
fn stand_in_ParsedJob_programs(a0: &rehearse_scenario::stand_in::ParsedJob) { let _: std::collections::BTreeSet<String> = rehearse_scenario::stand_in::ParsedJob::programs(a0); }
fn stand_in_ParsedJob_images(a0: &rehearse_scenario::stand_in::ParsedJob) { let _: Vec<rehearse_scenario::stand_in::Image> = rehearse_scenario::stand_in::ParsedJob::images(a0); }
fn stand_in_ParsedJob_fit(a0: rehearse_scenario::stand_in::ParsedJob, a1: &rehearse_scenario::stand_in::ClusterFeatures) { let _: rehearse_scenario::stand_in::AdaptedJob = rehearse_scenario::stand_in::ParsedJob::fit(a0, a1); }
fn stand_in_ParsedJob_Traits() where rehearse_scenario::stand_in::ParsedJob: Clone + Send + Sync + std::fmt::Debug {}
fn stand_in_Prepared(it: &rehearse_scenario::stand_in::Prepared) {
    match it {
        rehearse_scenario::stand_in::Prepared { text: a0, values: a1, job: a2, differences: a3 } => {
            let _: &String = a0;
            let _: &agent::jobspec::Values = a1;
            let _: &Option<serde_json::Value> = a2;
            let _: &Vec<rehearse_scenario::stand_in::Difference> = a3; }
    }
}
fn stand_in_Prepared_Traits() where rehearse_scenario::stand_in::Prepared: Clone + Send + Sync + std::fmt::Debug {}
fn stand_in_Shape(it: &rehearse_scenario::stand_in::Shape) {
    match it {
        rehearse_scenario::stand_in::Shape { places: a0, settings: a1 } => {
            let _: &Vec<_> = a0;
            let _: &std::collections::BTreeMap<String, String> = a1; }
    }
}
fn stand_in_Shape_of<'t>(a0: impl Iterator<Item = (&'t str, agent::jobspec::Values)>) { let _: rehearse_scenario::stand_in::Shape = rehearse_scenario::stand_in::Shape::of(a0); }
fn stand_in_Shape_apply(a0: &rehearse_scenario::stand_in::Shape, a1: &mut rehearse_nomad::spec::ClusterSpec, a2: bool) { let _: () = rehearse_scenario::stand_in::Shape::apply(a0, a1, a2); }
fn stand_in_Shape_Traits() where rehearse_scenario::stand_in::Shape: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn stand_in_Variables() { let _: &std::collections::BTreeMap<String, std::collections::BTreeMap<String, String>> = &*any::<&rehearse_scenario::stand_in::Variables>(); }
async fn stand_in_create_given_variables(a0: &rehearse_nomad::client::Api, a1: &rehearse_scenario::stand_in::Variables) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_scenario::stand_in::create_given_variables(a0, a1).await; }
async fn stand_in_create_variables(a0: &rehearse_nomad::client::Api, a1: &mut rehearse_scenario::stand_in::AdaptedJob, a2: &rehearse_scenario::stand_in::Variables) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_scenario::stand_in::create_variables(a0, a1, a2).await; }
fn stand_in_fit_together(a0: &mut [(String, &mut rehearse_scenario::stand_in::AdaptedJob)], a1: &rehearse_scenario::stand_in::ClusterFeatures) { let _: () = rehearse_scenario::stand_in::fit_together(a0, a1); }
fn stand_in_prepare(a0: &str, a1: &agent::jobspec::Values) { let _: rehearse_scenario::stand_in::Prepared = rehearse_scenario::stand_in::prepare(a0, a1); }
fn stand_in_read(a0: &str, a1: &agent::jobspec::Values) { let _: Result<rehearse_scenario::stand_in::ParsedJob, Vec<agent::jobspec::JobspecError>> = rehearse_scenario::stand_in::read(a0, a1); }
async fn stand_in_remove_variables(a0: &rehearse_nomad::client::Api, a1: &serde_json::Value) { let _: Result<(), rehearse_nomad::client::ApiError> = rehearse_scenario::stand_in::remove_variables(a0, a1).await; }
fn stand_in_variables(a0: &str) { let _: std::collections::BTreeSet<String> = rehearse_scenario::stand_in::variables(a0); }
fn step_Call(it: &rehearse_scenario::step::Call) {
    match it {
        rehearse_scenario::step::Call { method: a0, path: a1, body: a2, at: a3, token: a4, certificate: a5, status: a6, contains: a7, check: a8, within: a9 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Option<serde_json::Value> = a2;
            let _: &Option<rehearse_scenario::pick::Pick> = a3;
            let _: &rehearse_scenario::step::TokenSent = a4;
            let _: &rehearse_scenario::step::Certificate = a5;
            let _: &Option<u16> = a6;
            let _: &Option<String> = a7;
            let _: &std::collections::BTreeMap<String, serde_json::Value> = a8;
            let _: &Option<std::time::Duration> = a9; }
    }
}
fn step_Call_Traits() where rehearse_scenario::step::Call: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn step_Certificate(it: &rehearse_scenario::step::Certificate) {
    match it {
        rehearse_scenario::step::Certificate::Own {  } => { }
        rehearse_scenario::step::Certificate::None {  } => { }
        rehearse_scenario::step::Certificate::Foreign {  } => { }
        rehearse_scenario::step::Certificate::Expired {  } => { }
        rehearse_scenario::step::Certificate::OtherRegion {  } => { }
    }
}
fn step_Certificate_Traits() where rehearse_scenario::step::Certificate: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn step_Choice(it: &rehearse_scenario::step::Choice) {
    match it {
        rehearse_scenario::step::Choice::Free {  } => { }
        rehearse_scenario::step::Choice::ExactlyOne { 0: a0 } => {
            let _: &&'static [&'static str] = a0; }
        rehearse_scenario::step::Choice::AtLeastOne { 0: a0 } => {
            let _: &&'static [&'static str] = a0; }
    }
}
fn step_Choice_Traits() where rehearse_scenario::step::Choice: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn step_FORMS() { let _: &&[rehearse_scenario::step::Form] = &rehearse_scenario::step::FORMS; }
fn step_Form(it: &rehearse_scenario::step::Form) {
    match it {
        rehearse_scenario::step::Form { name: a0, about: a1, label: a2, args: a3, choice: a4, steps: a5, example: a6, build: a7 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &rehearse_scenario::step::Label = a2;
            let _: &&'static [rehearse_scenario::grammar::Arg] = a3;
            let _: &rehearse_scenario::step::Choice = a4;
            let _: &bool = a5;
            let _: &&'static str = a6;
            let _: &fn(rehearse_scenario::step::Statement) -> rehearse_scenario::step::Step = a7; }
    }
}
fn step_Form_Traits() where rehearse_scenario::step::Form: Send + Sync {}
fn step_Injection(it: &rehearse_scenario::step::Injection) {
    match it {
        rehearse_scenario::step::Injection { fault: a0, agent: a1 } => {
            let _: &rehearse_scenario::fault::Fault = a0;
            let _: &rehearse_nomad::spec::AgentName = a1; }
    }
}
fn step_Injection_Traits() where rehearse_scenario::step::Injection: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn step_Label(it: &rehearse_scenario::step::Label) {
    match it {
        rehearse_scenario::step::Label::None {  } => { }
        rehearse_scenario::step::Label::Probe {  } => { }
        rehearse_scenario::step::Label::Fault {  } => { }
        rehearse_scenario::step::Label::Workload {  } => { }
        rehearse_scenario::step::Label::Measure {  } => { }
        rehearse_scenario::step::Label::Region {  } => { }
    }
}
fn step_Label_Traits() where rehearse_scenario::step::Label: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn step_Ledger(it: &rehearse_scenario::step::Ledger) {
    match it {
        rehearse_scenario::step::Ledger { .. } => { }
    }
}
fn step_Ledger_enter(a0: &rehearse_scenario::step::Ledger, a1: rehearse_scenario::fault::Fault, a2: &rehearse_nomad::spec::AgentName) { let _: () = rehearse_scenario::step::Ledger::enter(a0, a1, a2); }
fn step_Ledger_strike(a0: &rehearse_scenario::step::Ledger, a1: &rehearse_scenario::step::Injection) { let _: () = rehearse_scenario::step::Ledger::strike(a0, a1); }
fn step_Ledger_entries(a0: &rehearse_scenario::step::Ledger) { let _: Vec<rehearse_scenario::step::Injection> = rehearse_scenario::step::Ledger::entries(a0); }
fn step_Ledger_touched(a0: &rehearse_scenario::step::Ledger) { let _: std::collections::BTreeSet<rehearse_nomad::spec::AgentName> = rehearse_scenario::step::Ledger::touched(a0); }
fn step_Ledger_touched_of(a0: &rehearse_scenario::step::Ledger, a1: &std::collections::BTreeSet<rehearse_nomad::spec::AgentName>) { let _: std::collections::BTreeSet<rehearse_nomad::spec::AgentName> = rehearse_scenario::step::Ledger::touched_of(a0, a1); }
fn step_Ledger_ever_touched(a0: &rehearse_scenario::step::Ledger) { let _: std::collections::BTreeSet<rehearse_nomad::spec::AgentName> = rehearse_scenario::step::Ledger::ever_touched(a0); }
fn step_Ledger_may_be_down(a0: &rehearse_scenario::step::Ledger) { let _: std::collections::BTreeSet<rehearse_nomad::spec::AgentName> = rehearse_scenario::step::Ledger::may_be_down(a0); }
fn step_Ledger_Traits() where rehearse_scenario::step::Ledger: Clone + Default + Send + Sync + std::fmt::Debug {}
fn step_Left(it: &rehearse_scenario::step::Left) {
    match it {
        rehearse_scenario::step::Left { id: a0, region: a1, before: a2 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &Option<serde_json::Value> = a2; }
    }
}
fn step_Left_Traits() where rehearse_scenario::step::Left: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn step_Object(it: &rehearse_scenario::step::Object) {
    match it {
        rehearse_scenario::step::Object::Probe { 0: a0 } => {
            let _: &rehearse_scenario::probe::Condition = a0; }
        rehearse_scenario::step::Object::Fault { 0: a0 } => {
            let _: &rehearse_scenario::fault::Fault = a0; }
        rehearse_scenario::step::Object::Workload { 0: a0 } => {
            let _: &rehearse_scenario::workload::Workload = a0; }
        rehearse_scenario::step::Object::Measure { 0: a0 } => {
            let _: &String = a0; }
        rehearse_scenario::step::Object::Region { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn step_Object_Traits() where rehearse_scenario::step::Object: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn step_Place(it: &rehearse_scenario::step::Place) {
    match it {
        rehearse_scenario::step::Place { .. } => { }
    }
}
fn step_Place_new(a0: usize, a1: usize) { let _: rehearse_scenario::step::Place = rehearse_scenario::step::Place::new(a0, a1); }
fn step_Place_Traits() where rehearse_scenario::step::Place: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn step_Scene<'t>(it: &rehearse_scenario::step::Scene<'t>) {
    match it {
        rehearse_scenario::step::Scene { target: a0, agents: a1, recorder: a2, ledger: a3, .. } => {
            let _: &&'t dyn rehearse_nomad::target::Target = a0;
            let _: &rehearse_nomad::directory::Directory = a1;
            let _: &rehearse_nomad::timeline::Recorder = a2;
            let _: &rehearse_scenario::step::Ledger = a3; }
    }
}
fn step_Scene_new<'t>(a0: &'t dyn rehearse_nomad::target::Target, a1: rehearse_nomad::timeline::Recorder, a2: rehearse_scenario::step::Ledger, a3: u64) { let _: rehearse_scenario::step::Scene<'t> = rehearse_scenario::step::Scene::<'t>::new(a0, a1, a2, a3); }
fn step_Scene_cut_by<'t>(a0: &rehearse_scenario::step::Scene<'t>, a1: rehearse_scenario::step::Cut<'t>) { let _: rehearse_scenario::step::Scene<'t> = rehearse_scenario::step::Scene::<'t>::cut_by(a0, a1); }
fn step_Scene_no_fault_before<'t>(a0: &rehearse_scenario::step::Scene<'t>, a1: impl std::future::Future<Output = ()> + Send + 't) { let _: rehearse_scenario::step::Scene<'t> = rehearse_scenario::step::Scene::<'t>::no_fault_before(a0, a1); }
fn step_Scene_everywhere<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: rehearse_nomad::directory::Directory = rehearse_scenario::step::Scene::<'t>::everywhere(a0); }
fn step_Scene_untouched<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: rehearse_nomad::directory::Directory = rehearse_scenario::step::Scene::<'t>::untouched(a0); }
fn step_Scene_allowed<'t>(a0: &rehearse_scenario::step::Scene<'t>, a1: std::time::Duration) { let _: std::time::Duration = rehearse_scenario::step::Scene::<'t>::allowed(a0, a1); }
fn step_Scene_measures<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: Vec<rehearse_nomad::measure::Measure> = rehearse_scenario::step::Scene::<'t>::measures(a0); }
fn step_Scene_jobs<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: Vec<rehearse_scenario::step::Left> = rehearse_scenario::step::Scene::<'t>::jobs(a0); }
fn step_Scene_upgraded<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: Option<semver::Version> = rehearse_scenario::step::Scene::<'t>::upgraded(a0); }
fn step_Scene_permanent_changes<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: Vec<String> = rehearse_scenario::step::Scene::<'t>::permanent_changes(a0); }
async fn step_Scene_stop_background<'t>(a0: &rehearse_scenario::step::Scene<'t>) { let _: Vec<rehearse_scenario::workload::Outcome> = rehearse_scenario::step::Scene::<'t>::stop_background(a0).await; }
fn step_Scene_Traits() where rehearse_scenario::step::Scene<'static>: Clone + Send + Sync {}
fn step_Statement(it: &rehearse_scenario::step::Statement) {
    match it {
        rehearse_scenario::step::Statement { object: a0, args: a1, steps: a2 } => {
            let _: &Option<rehearse_scenario::step::Object> = a0;
            let _: &rehearse_scenario::grammar::Args = a1;
            let _: &Vec<rehearse_scenario::step::Step> = a2; }
    }
}
fn step_Statement_Traits() where rehearse_scenario::step::Statement: Clone + Default + Send + Sync + std::fmt::Debug {}
fn step_Step(it: &rehearse_scenario::step::Step) {
    match it {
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
        rehearse_scenario::step::Step::Start { workload: a0 } => {
            let _: &rehearse_scenario::workload::Workload = a0; }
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
        rehearse_scenario::step::Step::Call { 0: a0 } => {
            let _: &rehearse_scenario::step::Call = a0; }
        rehearse_scenario::step::Step::Parallel { steps: a0 } => {
            let _: &Vec<rehearse_scenario::step::Step> = a0; }
        rehearse_scenario::step::Step::ForEach { agents: a0, steps: a1 } => {
            let _: &rehearse_scenario::pick::Pick = a0;
            let _: &Vec<rehearse_scenario::step::Step> = a1; }
        rehearse_scenario::step::Step::InRegion { region: a0, steps: a1 } => {
            let _: &String = a0;
            let _: &Vec<rehearse_scenario::step::Step> = a1; }
        _ => {}
    }
}
fn step_Step_play<'a>(a0: &'a rehearse_scenario::step::Step, a1: &'a rehearse_scenario::step::Scene<'_>, a2: rehearse_scenario::step::Place) { let _: futures::future::BoxFuture<'a, Result<String, rehearse_scenario::step::StepError>> = rehearse_scenario::step::Step::play(a0, a1, a2); }
fn step_Step_in_time_of(a0: &rehearse_scenario::step::Step, a1: rehearse_nomad::time_scale::TimeScale, a2: rehearse_nomad::slowness::Slowness) { let _: rehearse_scenario::step::Step = rehearse_scenario::step::Step::in_time_of(a0, a1, a2); }
fn step_Step_needs(a0: &rehearse_scenario::step::Step) { let _: Vec<rehearse_nomad::target::Capability> = rehearse_scenario::step::Step::needs(a0); }
fn step_Step_inner(a0: &rehearse_scenario::step::Step) { let _: &[rehearse_scenario::step::Step] = rehearse_scenario::step::Step::inner(a0); }
fn step_Step_Traits() where rehearse_scenario::step::Step: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn step_StepError(it: &rehearse_scenario::step::StepError) {
    match it {
        rehearse_scenario::step::StepError::Failed { why: a0, timed: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
        rehearse_scenario::step::StepError::Inconclusive { why: a0 } => {
            let _: &String = a0; }
    }
}
fn step_StepError_Traits() where rehearse_scenario::step::StepError: From<rehearse_nomad::journal::JournalError> + From<rehearse_nomad::poll::PollError> + From<rehearse_nomad::target::ControlError> + From<rehearse_scenario::pick::PickError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn step_TokenSent(it: &rehearse_scenario::step::TokenSent) {
    match it {
        rehearse_scenario::step::TokenSent::Management {  } => { }
        rehearse_scenario::step::TokenSent::None {  } => { }
        rehearse_scenario::step::TokenSent::Unknown {  } => { }
        rehearse_scenario::step::TokenSent::Revoked {  } => { }
        rehearse_scenario::step::TokenSent::Global {  } => { }
    }
}
fn step_TokenSent_Traits() where rehearse_scenario::step::TokenSent: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn step_check_path(a0: &str) { let _: Result<(), String> = rehearse_scenario::step::check_path(a0); }
async fn step_heal_all(a0: &rehearse_scenario::step::Scene<'_>) { let _: Vec<String> = rehearse_scenario::step::heal_all(a0).await; }
fn step_journal_Change(it: &rehearse_scenario::step::journal::Change) {
    match it {
        rehearse_scenario::step::journal::Change::Begin { owner: a0, scenario: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_scenario::step::journal::Change::Inject { fault: a0, agent: a1 } => {
            let _: &rehearse_scenario::fault::Fault = a0;
            let _: &rehearse_nomad::spec::AgentName = a1; }
        rehearse_scenario::step::journal::Change::Submit { id: a0, region: a1, before: a2 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &Option<serde_json::Value> = a2; }
    }
}
fn step_journal_Change_Traits() where rehearse_scenario::step::journal::Change: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
fn step_journal_Entry(it: &rehearse_scenario::step::journal::Entry) {
    match it {
        rehearse_scenario::step::journal::Entry { number: a0, at: a1, change: a2 } => {
            let _: &u64 = a0;
            let _: &String = a1;
            let _: &rehearse_scenario::step::journal::Change = a2; }
    }
}
fn step_journal_Entry_Traits() where rehearse_scenario::step::journal::Entry: Clone + Eq + PartialEq + Send + Sync + rehearse_nomad::journal::Numbered + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug {}
fn step_journal_Journal(it: &rehearse_scenario::step::journal::Journal) {
    match it {
        rehearse_scenario::step::journal::Journal { .. } => { }
    }
}
fn step_journal_Journal_open(a0: &std::path::Path) { let _: Result<rehearse_scenario::step::journal::Journal, rehearse_nomad::journal::JournalError> = rehearse_scenario::step::journal::Journal::open(a0); }
fn step_journal_Journal_begin(a0: &rehearse_scenario::step::journal::Journal, a1: &str) { let _: Result<(), rehearse_nomad::journal::JournalError> = rehearse_scenario::step::journal::Journal::begin(a0, a1); }
fn step_journal_Journal_not_undone(a0: &rehearse_scenario::step::journal::Journal) { let _: Vec<rehearse_scenario::step::journal::Entry> = rehearse_scenario::step::journal::Journal::not_undone(a0); }
fn step_journal_Journal_Traits() where rehearse_scenario::step::journal::Journal: Send + Sync + std::fmt::Debug {}
fn step_journal_changes_of_dead_runs(a0: &std::path::Path) { let _: Result<Vec<rehearse_scenario::step::journal::Entry>, rehearse_nomad::journal::JournalError> = rehearse_scenario::step::journal::changes_of_dead_runs(a0); }
fn step_measure_in(a0: Option<&str>, a1: &str) { let _: String = rehearse_scenario::step::measure_in(a0, a1); }
fn workload_Breach(it: &rehearse_scenario::workload::Breach) {
    match it {
        rehearse_scenario::workload::Breach { what: a0, timed: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
    }
}
fn workload_Breach_Traits() where rehearse_scenario::workload::Breach: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn workload_Outcome(it: &rehearse_scenario::workload::Outcome) {
    match it {
        rehearse_scenario::workload::Outcome { measures: a0, breaches: a1, summary: a2 } => {
            let _: &Vec<rehearse_nomad::measure::Measure> = a0;
            let _: &Vec<rehearse_scenario::workload::Breach> = a1;
            let _: &String = a2; }
    }
}
fn workload_Outcome_Traits() where rehearse_scenario::workload::Outcome: Clone + Default + Send + Sync + std::fmt::Debug {}
fn workload_Running(it: &rehearse_scenario::workload::Running) {
    match it {
        rehearse_scenario::workload::Running { .. } => { }
    }
}
async fn workload_Running_stop(a0: rehearse_scenario::workload::Running) { let _: rehearse_scenario::workload::Outcome = rehearse_scenario::workload::Running::stop(a0).await; }
fn workload_Running_Traits() where rehearse_scenario::workload::Running: Send + Sync {}
fn workload_WORKLOADS() { let _: &&[rehearse_scenario::grammar::Word<rehearse_scenario::workload::Workload>] = &rehearse_scenario::workload::WORKLOADS; }
fn workload_WRITER_JOB_PREFIX() { let _: &&str = &rehearse_scenario::workload::WRITER_JOB_PREFIX; }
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
            let _: &rehearse_scenario::own_job::OwnService = a0;
            let _: &u32 = a1;
            let _: &bool = a2; }
        rehearse_scenario::workload::Workload::LeaderWatch {  } => { }
        rehearse_scenario::workload::Workload::TermWatch {  } => { }
        rehearse_scenario::workload::Workload::Rollout { job: a0 } => {
            let _: &String = a0; }
    }
}
fn workload_Workload_start(a0: &rehearse_scenario::workload::Workload, a1: &rehearse_nomad::directory::Directory, a2: &rehearse_nomad::timeline::Recorder) { let _: rehearse_scenario::workload::Running = rehearse_scenario::workload::Workload::start(a0, a1, a2); }
fn workload_Workload_Traits() where rehearse_scenario::workload::Workload: Clone + PartialEq + Send + Sync + serde::Serialize + serde::de::DeserializeOwned + std::fmt::Debug + std::fmt::Display {}
