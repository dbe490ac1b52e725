//! The steps of a scenario. A step is plain data: it can be parsed from a script and printed. Running
//! it changes the [`StepContext`].
//!
//! - `action.rs` says what each kind of step implements, and `play.rs` what happens around it in a run.
//! - `fresh.rs` decides which evidence counts for a pass, and `last_check.rs` checks the agents after the last step.
//! - `limit.rs` has the two kinds of time limit, `wait.rs` what a busy machine does to them, and
//!   `crate::failure_kind` says what load can explain.
//! - `reasons.rs` adds Nomad's explanation to the failure of any probe.
//! - `jobs.rs` gives a step the agents of its job's namespace.

mod action;
mod active_faults;
mod agreement;
mod authority;
mod background;
mod bootstrap;
mod call;
mod call_path;
pub(crate) mod capacity;
mod changes;
mod check;
mod check_addresses;
mod cluster;
mod configure;
mod context;
mod dispatch;
mod disturb;
mod drain;
mod dropped;
mod error;
mod evidence;
mod exec;
mod expect;
mod expected_waits;
mod for_each;
pub(crate) mod fresh;
mod goroutines;
mod heal;
mod heartbeats;
mod hold;
mod inject;
pub mod inputs;
mod jobs;
pub mod journal;
mod json_path;
pub(crate) mod last_check;
mod limit;
mod log_marks;
mod measure;
mod membership;
mod operator;
mod options;
mod output_marks;
mod panic;
mod parallel;
mod play;
mod promote;
mod readdress;
mod reasons;
mod recover_peers;
mod region;
mod replace;
mod restart;
mod revert;
mod rotate;
pub(crate) mod sample_job;
mod saved;
mod scale;
mod seconds;
mod secret;
mod signal;
mod skip_time;
mod snapshot;
mod stop_allocations;
mod stop_job;
mod submit;
pub(crate) mod submitted;
mod syntax;
mod table;
mod throughout;
mod time_scale;
mod transfer;
mod unplaced;
mod upgrade;
pub(crate) mod upgrade_check;
mod wait;
mod write;

use self::action::Action;
use self::limit::StepLimit;
use self::table::steps;

pub(crate) use active_faults::ActiveFault;
pub use active_faults::ActiveFaults;
pub use background::{Start, StartLoad, StopAll, WatchRollout};
pub use call::{ApiCallStep, ClientCertificateChoice, TokenSent};
pub use check::{Check, CheckPhase};
pub use cluster::ExactCluster;
pub use context::{Cut, StepContext};
pub use dispatch::Dispatch;
pub use disturb::Disturbance;
pub use dropped::DroppedJob;
pub use error::StepError;
pub use expect::{Expect, When};
pub use for_each::ForEach;
pub use heal::{Heal, heal_all};
pub use heartbeats::WaitForHeartbeats;
pub(crate) use heartbeats::last_heartbeat;
pub use hold::Hold;
pub use inject::Inject;
pub(crate) use inject::inject_and_check;
pub(crate) use jobs::JobLifetime;
pub use jobs::JobToRemove;
pub(crate) use json_path::check_path;
pub use measure::Measure;
pub use operator::{Launch, PutVariable};
pub use options::StopOptions;
pub(crate) use output_marks::OutputMark;
pub(crate) use panic::has_panicked_natively;
pub use parallel::Parallel;
pub use play::StepPosition;
pub use promote::PromoteWhenHealthy;
pub use region::InRegion;
pub(crate) use region::measure_in;
pub use restart::Restart;
pub(crate) use saved::placeholder;
pub use secret::Secret;
pub use stop_allocations::StopAllocations;
pub use submit::{OwnSubmission, Register, Submit};
pub use syntax::{ArgumentDependency, BlockLabel, BlockLabelKind, ParsedStepBlock, StepSyntax};
pub use unplaced::UnplacedGroup;
pub use upgrade::Upgrade;

// In the reference, the steps of a topic have this order.
steps! {
    Expect(expect::Expect) as expect::FORM,
    Hold(hold::Hold) as hold::FORM,
    Call(call::ApiCallStep) as call::FORM,
    Exec(exec::Exec) as exec::FORM,
    Check(check::Check) as check::FORM,

    Inject(inject::Inject) as inject::FORM,
    Heal(heal::Heal) as heal::FORM,
    Restart(restart::Restart) as restart::FORM,
    Signal(signal::Signal) as signal::FORM,
    SkipTime(skip_time::SkipTime) as skip_time::FORM,

    Start(background::Start) as background::START,
    #[serde(rename = "start")]
    Load(background::StartLoad),
    #[serde(rename = "stop")]
    StopAll(background::StopAll) as background::STOP,
    Measure(measure::Measure) as measure::FORM,

    Cluster(cluster::ExactCluster) as cluster::FORM,
    Parallel(parallel::Parallel) as parallel::FORM,
    ForEach(for_each::ForEach) as for_each::FORM,
    #[serde(rename = "region")]
    InRegion(region::InRegion) as region::FORM,

    Submit(submit::Submit) as submit::FORM,
    Scale(scale::Scale) as scale::FORM,
    StopJob(stop_job::StopJob) as stop_job::FORM,
    Dispatch(dispatch::Dispatch) as dispatch::FORM,
    #[serde(rename = "force_periodic")]
    Launch(operator::Launch) as operator::FORCE,
    PutVariable(operator::PutVariable) as operator::VARIABLE,
    SampleJob(sample_job::SampleJob) as sample_job::FORM,

    Promote(promote::Promote) as promote::FORM,
    PauseDeployment(operator::PauseDeployment) as operator::PAUSE,
    Revert(revert::Revert) as revert::FORM,

    Drain(drain::Drain) as drain::FORM,
    AddClient(membership::NewAgent) as membership::ADD_CLIENT,
    WaitForHeartbeats(heartbeats::WaitForHeartbeats) as heartbeats::FORM,
    CheckCapacity(capacity::CheckCapacity) as capacity::FORM,

    TransferLeadership(transfer::TransferLeadership) as transfer::FORM,
    AddServer(membership::NewAgent) as membership::ADD_SERVER,
    RemoveServer(membership::RemoveServer) as membership::REMOVE_SERVER,
    Replace(replace::Replace) as replace::FORM,
    Readdress(readdress::Readdress) as readdress::FORM,
    RecoverPeers(recover_peers::RecoverPeers) as recover_peers::FORM,
    Snapshot(snapshot::Snapshot) as snapshot::SNAPSHOT,
    Restore(snapshot::Restore) as snapshot::RESTORE,

    Upgrade(upgrade::Upgrade) as upgrade::FORM,
    Downgrade(upgrade::Downgrade) as upgrade::DOWNGRADE,
    BeforeUpgrade(upgrade_check::BeforeUpgrade) as upgrade_check::BEFORE,
    AfterUpgrade(upgrade_check::AfterUpgrade) as upgrade_check::AFTER,

    Configure(configure::Reconfiguration) as configure::FORM,
    RotateCertificate(rotate::RotateCertificate) as rotate::CERTIFICATE,
    RotateAuthority(authority::RotateAuthority) as authority::FORM,
    RotateGossipKey(rotate::RotateGossipKey) as rotate::GOSSIP_KEY,
    RotateRootKey(rotate::RotateRootKey) as rotate::ROOT_KEY,

    Secret(secret::Secret) as secret::FORM,

    // Only `job test` and the plan for a live cluster make these.
    Register(submit::Register),
    PromoteWhenHealthy(promote::PromoteWhenHealthy),
    WatchRollout(background::WatchRollout),
    Disturb(disturb::Disturbance),
    StopAllocations(stop_allocations::StopAllocations),
}

/// Returns the steps in their order, including those inside others.
pub fn all_steps(steps: &[Step]) -> Box<dyn Iterator<Item = &Step> + '_> {
    Box::new(
        steps
            .iter()
            .flat_map(|step| std::iter::once(step).chain(all_steps(step.inner()))),
    )
}

/// Returns a description of the steps inside a step.
fn describe_all(steps: &[Step]) -> String {
    let words: Vec<_> = steps.iter().map(Step::to_string).collect();
    words.join("; ")
}
