//! The steps of a scenario. A step is plain data: it can be printed, stored in a report and parsed from a
//! script. Running it changes the [`StepContext`].
//!
//! - `fresh.rs` decides which evidence counts for a pass, and `last_check.rs` checks the agents after the last step.
//! - `limit.rs` has the two kinds of time limit, `wait.rs` what a busy machine does to them, and
//!   `crate::failure_kind` says what load can explain.
//! - `reasons.rs` adds Nomad's explanation to the failure of any probe.
//! - `jobs.rs` gives a step the agents of its job's namespace. A new step that names a job needs a line in its
//!   `job_mut`.

mod active_faults;
mod agreement;
mod authority;
mod background;
mod bootstrap;
mod call;
mod call_path;
mod carrier;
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
pub(crate) mod inputs;
mod jobs;
pub mod journal;
mod json_path;
pub(crate) mod last_check;
mod limit;
mod measure;
mod membership;
mod operator;
mod options;
mod output_marks;
mod panic;
mod parallel;
mod play;
mod poststop;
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
pub(crate) mod slowdown;
mod snapshot;
mod stop_job;
mod submit;
mod submitted;
mod syntax;
mod table;
mod time_scale;
mod transfer;
mod upgrade;
pub(crate) mod upgrade_check;
mod wait;
mod write;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Capability;
use serde::{Deserialize, Serialize};

use self::expect::When;
use self::table::steps;
use crate::fault::Fault;
use crate::pick::AgentSelector;
use crate::probe::{AnyProbe, Condition, Probe};
use crate::workload::{HttpLoad, Workload};

pub(crate) use active_faults::ActiveFault;
pub use active_faults::ActiveFaults;
pub use call::{ApiCallStep, ClientCertificateChoice, TokenSent};
pub use check::CheckPhase;
pub use cluster::ExactCluster;
pub use context::{Cut, StepContext};
pub(crate) use disturb::Disturbance;
pub(crate) use dropped::DroppedJob;
pub use error::StepError;
pub use heal::heal_all;
pub(crate) use heartbeats::last_heartbeat;
pub(crate) use inject::inject_and_check;
pub use jobs::JobToRemove;
pub(crate) use jobs::{JobLifetime, RunJob};
pub use json_path::check_path;
pub use limit::StepLimit;
pub use options::StepOptions;
pub(crate) use output_marks::OutputMark;
pub(crate) use panic::has_panicked_natively;
pub use play::StepPosition;
pub(crate) use poststop::PoststopCheck;
pub use region::measure_in;
pub(crate) use saved::placeholder;
pub use syntax::{ArgumentDependency, BlockLabel, BlockLabelKind, ParsedStepBlock, StepSyntax};

// `table.rs` explains the parts of an entry.
steps! {
    (context, place, f)

    // This table is released. New steps go into the second one, `AddedStep`.
    [
        /// A step.
        pub enum Step
    ]

    /// Checks that the cluster is exactly this one. It also carries each step that has no variant of its own.
    Cluster(wanted: ExactCluster) as cluster::FORM,
    interruptible: false,
    does: match &wanted.carried {
        Some(step) => Box::pin(step.run(context, place)).await,
        None => cluster::check(context, wanted),
    },
    says: match &wanted.carried {
        Some(step) => write!(f, "{step}"),
        None => f.write_str("check the cluster's size and settings"),
    };

    /// Starts one more client.
    AddClient as membership::ADD_CLIENT,
    needs: [Capability::AddClient],
    interruptible: false,
    does: membership::add_client(context).await,
    says: f.write_str("add a client");

    /// Registers a job from its text.
    Submit {
        /// The job's name in the step. The text contains its ID.
        name: String,
        /// The job in HCL.
        #[serde(skip_serializing, default)]
        hcl: String,
        /// The region to which the servers should forward the job, if it is not their own.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        to: Option<String>,
    } as submit::FORM,
    jobs: crate::scenario::job_id(hcl),
    does: submit::run(context, name, hcl, to.as_deref()).await,
    says: match to {
        Some(to) => write!(f, "submit `{name}` to region `{to}`"),
        None => write!(f, "submit `{name}`"),
    };

    /// Registers a job of the user that was parsed before the run.
    Register {
        /// Its ID.
        id: String,
        /// The job as the API expects it.
        #[serde(skip_serializing, default)]
        job: serde_json::Value,
    },
    jobs: [id],
    does: submit::register(context, id, job).await,
    says: write!(f, "register your job `{id}`");

    /// Waits until a condition is true.
    Expect {
        /// The condition.
        that: Condition,
        /// How long to wait.
        #[serde(flatten)]
        limit: StepLimit,
        /// The name of the measurement of how long it took, if it is stored.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        measured_as: Option<String>,
    } as expect::FORM,
    needs: that.needs(),
    jobs: that.jobs(),
    does: expect::run(context, that, *limit, measured_as.as_deref()).await,
    says: f.write_str(&When::of(*limit).describe(that, limit.time()));

    /// Waits for some time. If there is a condition, it must be true all the time.
    Hold {
        /// The condition.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        that: Option<Condition>,
        /// How long to wait.
        #[serde(with = "seconds")]
        lasting: Duration,
    } as hold::FORM,
    needs: that.iter().flat_map(Probe::needs),
    jobs: that.iter().flat_map(Probe::jobs),
    does: match that {
        Some(that) => hold::throughout(context, that, *lasting).await,
        None => hold::wait(*lasting).await,
    },
    says: match that {
        Some(that) => f.write_str(&When::Throughout.describe(that, *lasting)),
        None => write!(f, "wait {} s", seconds::rounded(*lasting)),
    };

    /// Waits until every client has sent a heartbeat to the current leader.
    WaitForHeartbeats as heartbeats::FORM,
    does: heartbeats::run(context).await,
    says: f.write_str("wait for a heartbeat from every client");

    /// Waits for some time, during which a condition must never be true.
    Never {
        /// The condition.
        that: Condition,
        /// How long to wait.
        #[serde(with = "seconds")]
        lasting: Duration,
    },
    needs: that.needs(),
    jobs: that.jobs(),
    does: hold::never(context, that, *lasting).await,
    says: f.write_str(&When::Never.describe(that, *lasting));

    /// Injects a fault into agents.
    Inject {
        /// The fault.
        fault: Fault,
        /// The agents.
        on: AgentSelector,
    } as inject::FORM,
    needs: fault.needs().into_iter().chain(on.needs()),
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: inject::run(context, *fault, on).await,
    says: write!(f, "{fault} {on}");

    /// Heals the active faults of one kind.
    Heal {
        /// The fault.
        fault: Fault,
        /// Heals only agents with this role; default: all.
        of: Option<Role>,
    } as heal::FORM,
    interruptible: false,
    disturbs: true,
    does: heal::run(context, *fault, *of).await,
    says: match of {
        None => write!(f, "heal {fault}"),
        Some(role) => write!(f, "heal {fault} of {role}s"),
    };

    /// Stops agents cleanly and starts them again. There is nothing to heal.
    Restart {
        /// The agents.
        on: AgentSelector,
    } as restart::FORM,
    needs: Fault::Restart.needs().into_iter().chain(on.needs()),
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: restart::run(context, on).await,
    says: write!(f, "stop and start {on}");

    /// Upgrades agents to the cluster's second version.
    Upgrade {
        /// The agents.
        on: AgentSelector,
    } as upgrade::FORM,
    needs: [Capability::Upgrade],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: upgrade::run(context, on).await,
    says: write!(f, "upgrade {on}");

    /// Records the state, and what the first version says about its jobs.
    BeforeUpgrade as upgrade_check::BEFORE,
    needs: [Capability::Upgrade, Capability::RealNomad],
    does: upgrade_check::before(context).await,
    says: f.write_str("record the state and the jobs");

    /// Compares that with the next version.
    AfterUpgrade as upgrade_check::AFTER,
    does: upgrade_check::after(context).await,
    says: f.write_str("compare the state, the jobs and the agents' files");

    /// Starts a workload that runs in parallel with the steps.
    Start {
        /// The workload.
        workload: Workload,
    } as background::START,
    jobs: workload.job(),
    does: Ok(background::start(context, workload).await),
    says: write!(f, "start {workload}");

    /// Starts a load with a request of its own, or on a service of the user.
    Load(load: Box<HttpLoad>),
    jobs: [&load.job],
    does: Ok(background::start_load(context, load).await),
    says: write!(f, "start {load}");

    /// Starts to watch the rollout of a job of the user.
    WatchRollout {
        /// The job.
        job: String,
        /// The beginning of the names of its measurements.
        prefix: String,
    },
    jobs: [job],
    does: Ok(background::watch_rollout(context, job, prefix).await),
    says: write!(f, "start watching the rollout of `{job}`");

    /// Stops all workloads, stores their measurements and checks whether they saw failures.
    StopAll as background::STOP,
    does: background::stop(context).await,
    says: f.write_str("stop the workloads and check their results");

    /// Checks an earlier measurement against limits.
    Measure {
        /// Its name.
        name: String,
        /// The highest value allowed.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        at_most: Option<f64>,
        /// The lowest value allowed.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        at_least: Option<f64>,
    } as measure::FORM,
    does: measure::run(context, name, *at_most, *at_least),
    says: measure::write_description(f, name, *at_most, *at_least);

    /// Changes the count of a group.
    Scale {
        /// The job.
        job: String,
        /// The group.
        group: String,
        /// The new number of instances.
        count: u32,
    } as scale::FORM,
    jobs: [job],
    does: scale::run(context, job, group, *count).await,
    says: write!(f, "scale group `{group}` of `{job}` to {count}");

    /// Promotes the canaries of a job's running deployment.
    Promote {
        /// The job.
        job: String,
    } as promote::FORM,
    jobs: [job],
    does: promote::run(context, job).await,
    says: write!(f, "promote the canaries of `{job}`");

    /// Waits until the canaries of a job are healthy, if it has any, and promotes them.
    PromoteWhenHealthy {
        /// The job.
        job: String,
        /// How long to wait on a calm machine.
        #[serde(with = "seconds")]
        within: Duration,
    },
    jobs: [job],
    does: promote::when_healthy(context, job, *within).await,
    says: write!(f, "promote the canaries of `{job}` when they are healthy");

    /// Starts a periodic job now.
    Launch {
        /// The job.
        job: String,
    } as operator::FORCE,
    jobs: [job],
    does: operator::launch(context, job).await,
    says: write!(f, "start your periodic job `{job}` now");

    /// Pauses a job's deployment.
    PauseDeployment {
        /// The job.
        job: String,
        /// Whether it continues instead.
        resume: bool,
    } as operator::PAUSE,
    jobs: [job],
    does: operator::pause(context, job, *resume).await,
    says: write!(f, "{} the deployment of `{job}`", if *resume { "resume" } else { "pause" });

    /// Writes a variable of Nomad.
    PutVariable {
        /// Its path.
        path: String,
        /// The keys and their values.
        #[serde(skip_serializing, default)]
        items: BTreeMap<String, String>,
    } as operator::VARIABLE,
    jobs: path.strip_prefix("nomad/jobs/").and_then(|rest| rest.split('/').next()),
    does: operator::put_variable(context, path, items).await,
    says: write!(f, "write the variable `{path}`");

    /// Goes back to an older version of a job, which becomes a new version.
    Revert {
        /// The job.
        job: String,
        /// The number of the older version.
        version: u64,
    } as revert::FORM,
    jobs: [job],
    does: revert::run(context, job, *version).await,
    says: write!(f, "revert `{job}` to version {version}");

    /// Stops a job.
    StopJob {
        /// The job.
        job: String,
        /// Whether to purge it from the servers' state.
        purge: bool,
    } as stop_job::FORM,
    jobs: [job],
    does: stop_job::run(context, job, *purge).await,
    says: if *purge {
        write!(f, "stop and purge job `{job}`")
    } else {
        write!(f, "stop job `{job}`")
    };

    /// Starts instances of a parameterized job.
    Dispatch {
        /// The job.
        job: String,
        /// The `meta` values of the instances.
        #[serde(skip_serializing_if = "BTreeMap::is_empty", default)]
        meta: BTreeMap<String, String>,
        /// The payload of the instances.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        payload: Option<String>,
        /// How many instances to start.
        times: usize,
    } as dispatch::FORM,
    jobs: [job],
    does: dispatch::run(context, job, meta, payload.as_deref(), *times).await,
    says: match times {
        1 => write!(f, "dispatch `{job}`"),
        _ => write!(f, "dispatch `{job}` {times} times"),
    };

    /// Sends a signal to the tasks of an allocation.
    Signal {
        /// The job.
        job: String,
        /// The signal, e.g. `SIGKILL`.
        signal: String,
    } as signal::FORM,
    jobs: [job],
    does: signal::run(context, job, signal).await,
    says: write!(f, "send {signal} to a task of `{job}`");

    /// Drains nodes. It is healed like the fault `drain`.
    Drain {
        /// The agents whose nodes are drained.
        on: AgentSelector,
        /// Allocations that have not moved by then are stopped.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        deadline: Option<Duration>,
        /// Whether to stop all allocations at once.
        force: bool,
        /// Whether to leave the allocations of system jobs on the node.
        ignore_system_jobs: bool,
    } as drain::FORM,
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: drain::run(context, on, &drain::spec(*deadline, *force, *ignore_system_jobs)).await,
    says: drain::write_description(f, on, *deadline, *force, *ignore_system_jobs);

    /// Transfers the leadership to another server.
    TransferLeadership {
        /// The new leader.
        to: AgentSelector,
    } as transfer::FORM,
    disturbs: true,
    agents: *to,
    does: transfer::run(context, to).await,
    says: write!(f, "transfer leadership to {to}");

    /// Sets keys of a secret in Vault.
    Secret {
        /// Its path.
        path: String,
        /// The keys and their values.
        #[serde(skip_serializing, default)]
        values: BTreeMap<String, String>,
    } as secret::FORM,
    needs: [Capability::Vault],
    does: secret::run(context, path, values).await,
    says: write!(f, "write the secret `{path}`");

    /// Takes a snapshot of the servers' state.
    Snapshot as snapshot::SNAPSHOT,
    does: snapshot::take(context).await,
    says: f.write_str("take a snapshot");

    /// Restores the last snapshot.
    Restore as snapshot::RESTORE,
    does: snapshot::restore(context).await,
    says: f.write_str("restore the snapshot");

    /// Replaces the gossip key of the servers.
    RotateGossipKey as rotate::GOSSIP_KEY,
    needs: [Capability::Reconfigure],
    interruptible: false,
    disturbs: true,
    does: rotate::gossip_key(context).await,
    says: f.write_str("rotate the gossip key");

    /// Gives agents new certificates.
    RotateCertificate {
        /// The agents.
        on: AgentSelector,
    } as rotate::CERTIFICATE,
    needs: [Capability::Reconfigure],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: rotate::certificate(context, on).await,
    says: write!(f, "rotate the certificate of {on}");

    /// Rotates the servers' root key.
    RotateRootKey as rotate::ROOT_KEY,
    disturbs: true,
    does: rotate::root_key(context).await,
    says: f.write_str("rotate the root key");

    /// Replaces the authority that servers and clients trust.
    RotateAuthority as authority::FORM,
    needs: [Capability::Reconfigure],
    interruptible: false,
    disturbs: true,
    does: authority::run(context).await,
    says: f.write_str("replace the CA");

    /// Sets only the agents' clocks ahead.
    SkipTime {
        /// By how much.
        #[serde(with = "seconds")]
        by: Duration,
    } as skip_time::FORM,
    needs: [Capability::Clock],
    disturbs: true,
    does: skip_time::run(context, *by).await,
    says: write!(f, "skip {} h", by.as_secs_f64() / 3600.0);

    /// Restarts servers with other addresses.
    Readdress {
        /// The servers.
        on: AgentSelector,
    } as readdress::FORM,
    needs: [Capability::Readdress],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: readdress::run(context, on).await,
    says: write!(f, "give {on} new addresses");

    /// Replaces servers by new ones.
    Replace {
        /// The servers to replace.
        on: AgentSelector,
    } as replace::FORM,
    needs: [Capability::Readdress, Capability::Wipe],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: replace::run(context, on).await,
    says: write!(f, "replace {on} with new servers");

    /// Writes the servers' addresses to their `peers.json`.
    RecoverPeers as recover_peers::FORM,
    needs: [Capability::Reconfigure],
    interruptible: false,
    disturbs: true,
    does: recover_peers::run(context).await,
    says: f.write_str("write `peers.json` and restart the servers");

    /// Runs a command in agents' containers.
    Exec {
        /// The agents.
        on: AgentSelector,
        /// The program and its arguments.
        command: Vec<String>,
        /// The expected exit code.
        exit_code: i64,
        /// A text that the output must contain.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        contains: Option<String>,
    } as exec::FORM,
    needs: [Capability::Exec],
    agents: *on,
    does: exec::run(context, on, command, *exit_code, contains.as_deref()).await,
    says: write!(f, "run `{}` on {on}", command.join(" "));

    /// Runs a command on this machine. Only `rehearse run` does that, and only if its command line allows it.
    Check {
        /// The command, for `sh`.
        command: String,
        /// What the command is told; default: whether there was a fault so far.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        phase: Option<CheckPhase>,
        /// The time limit.
        #[serde(with = "seconds")]
        within: Duration,
    } as check::FORM,
    does: check::run(context, command, *phase, *within).await,
    says: write!(f, "check with `{command}`");

    /// Calls the HTTP API and checks the answer.
    Call(call: ApiCallStep) as call::FORM,
    jobs: call.jobs(),
    does: call::run(context, call, &BTreeMap::new()).await,
    says: write!(f, "{call}");

    /// Like [`Step::Call`], and keeps values of the answer for later steps.
    CallAndSave {
        /// The call.
        call: ApiCallStep,
        /// The names of the values, and their paths in the answer.
        save: BTreeMap<String, String>,
    },
    jobs: call.jobs(),
    does: call::run(context, call, save).await,
    says: write!(f, "{call}");

    /// Runs steps at the same time.
    Parallel {
        /// The steps.
        steps: Vec<Step>,
    } as parallel::FORM,
    interruptible: false,
    does: parallel::run(context, steps, place).await,
    says: write_steps(f, "in parallel", steps);

    /// Runs steps for one agent after the other.
    ForEach {
        /// The agents.
        agents: AgentSelector,
        /// The steps.
        steps: Vec<Step>,
    } as for_each::FORM,
    interruptible: false,
    agents: *agents,
    does: for_each::run(context, agents, steps, place).await,
    says: write_steps(f, &format!("for each of {agents}"), steps);

    /// Runs steps in one of several regions.
    InRegion {
        /// Its name.
        region: String,
        /// The steps.
        steps: Vec<Step>,
    } as region::FORM,
    interruptible: false,
    does: region::run(context, region, steps, place).await,
    says: write_steps(f, &format!("in region `{region}`"), steps);

    /// Runs a step with further arguments.
    With {
        /// The arguments.
        options: StepOptions,
        /// The step.
        inner: Box<Step>,
    },
    needs: inner.needs().into_iter().chain(options.keep_tasks.then_some(Capability::KeepTasks)),
    does: options.excuse(context, Box::pin(inner.run(&context.with_options(*options), place)).await),
    says: write!(f, "{inner}{options}");

    [
        /// A step that [`Step`] has no variant for. [`Step::carrying`] makes it one.
        enum AddedStep
    ]

    /// `expect` with an added probe.
    Expect {
        that: AnyProbe,
        when: When,
        #[serde(with = "seconds")]
        time: Duration,
        measured_as: Option<String>,
    },
    needs: that.get().needs(),
    jobs: that.get().jobs(),
    does: Box::pin(expect::run_added(context, that, *when, *time, measured_as.as_deref())).await,
    says: f.write_str(&when.describe(that.get(), *time));

    /// Submits a generated job. The plan for a live cluster cannot announce it, and only local clusters can add clients.
    SampleJob(sample: sample_job::SampleJob) as sample_job::FORM,
    needs: [Capability::RealNomad, Capability::AddClient],
    jobs: [&sample.job],
    does: Box::pin(sample.submit(context)).await,
    says: write!(f, "{sample}");

    /// Restarts tasks of a job of the user, or changes their templates.
    Disturb(disturbance: Disturbance),
    jobs: [&disturbance.job],
    does: Box::pin(disturbance.run(context)).await,
    says: write!(f, "{disturbance}");

    /// Runs the `poststop` tasks of a job of the user.
    Poststop(stop: PoststopCheck),
    jobs: [&stop.job],
    does: Box::pin(stop.run(context)).await,
    says: write!(f, "{stop}");

    /// Starts a server, or a client with its own version or settings.
    AddAgent(new: membership::NewAgent) as membership::ADD_SERVER,
    needs: [Capability::RealNomad, Capability::AddClient].into_iter().chain(new.is_next.then_some(Capability::Upgrade)),
    interruptible: false,
    does: membership::add(context, new).await,
    says: write!(f, "add a {}{}", new.role, if new.is_next { " with the next version" } else { "" });

    /// Stops servers for good. Only a cluster that can get new agents may lose one, so never a live one.
    RemoveServer {
        on: AgentSelector,
    } as membership::REMOVE_SERVER,
    needs: [Capability::RealNomad, Capability::AddClient],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: membership::remove(context, on).await,
    says: write!(f, "remove {on} for good");

    /// Takes an upgrade back.
    Downgrade {
        on: AgentSelector,
    } as upgrade::DOWNGRADE,
    needs: [Capability::RealNomad, Capability::Upgrade],
    interruptible: false,
    disturbs: true,
    agents: *on,
    does: upgrade::take_back(context, on).await,
    says: write!(f, "downgrade {on}");

    /// Gives agents other settings. Its JSON was released without a tag, so it must stay the last entry.
    #[serde(untagged)]
    Configure(change: configure::Reconfiguration) as configure::FORM,
    needs: [Capability::RealNomad, Capability::Reconfigure, Capability::StopStart, Capability::KeepTasks],
    interruptible: false,
    disturbs: true,
    agents: change.on,
    does: configure::run(context, change).await,
    says: write!(f, "{change}");
}

/// Writes a description of the steps inside a step.
fn write_steps(f: &mut fmt::Formatter<'_>, head: &str, steps: &[Step]) -> fmt::Result {
    let words: Vec<_> = steps.iter().map(ToString::to_string).collect();
    write!(f, "{head}: {}", words.join("; "))
}

/// Returns the steps in their order, including those inside others, and without the arguments of [`Step::With`].
pub(crate) fn all_steps(steps: &[Step]) -> Box<dyn Iterator<Item = &Step> + '_> {
    let steps = steps.iter().map(Step::plain);
    Box::new(steps.flat_map(|step| std::iter::once(step).chain(all_steps(step.inner()))))
}

impl Step {
    /// Returns the step without the arguments of [`Step::With`].
    pub(crate) fn plain(&self) -> &Self {
        match self {
            Self::With { inner, .. } => inner,
            step => step,
        }
    }

    fn plain_mut(&mut self) -> &mut Self {
        match self {
            Self::With { inner, .. } => inner,
            step => step,
        }
    }

    /// Returns the steps inside.
    pub fn inner(&self) -> &[Step] {
        match self {
            Self::Parallel { steps }
            | Self::ForEach { steps, .. }
            | Self::InRegion { steps, .. } => steps,
            _ => &[],
        }
    }
}
