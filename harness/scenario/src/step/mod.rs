//! The steps of a scenario. A step is plain data: it can be printed, stored in a report and parsed from a
//! script. Running it changes the [`Scene`].

mod authority;
mod background;
mod call;
mod dispatch;
mod drain;
mod exec;
mod expect;
mod for_each;
mod form;
mod heal;
mod heartbeats;
mod hold;
mod inject;
pub mod journal;
mod json_path;
mod ledger;
mod measure;
mod parallel;
mod play;
mod promote;
mod readdress;
mod recover_peers;
mod region;
mod replace;
mod restart;
mod revert;
mod rotate;
mod scale;
mod scene;
mod signal;
mod skip_time;
mod snapshot;
mod stop_job;
mod submit;
mod time_scale;
mod transfer;
mod upgrade;
mod write;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::causes::with_causes;
use crate::fault::Fault;
use crate::journal::JournalError;
use crate::pick::{Pick, PickError};
use crate::poll::PollError;
use crate::probe::Condition;
use crate::spec::Role;
use crate::target::{Capability, ControlError};
use crate::workload::Workload;

pub use call::{Call, Certificate, TokenSent};
pub use form::{Choice, Form, Label, Object, Statement};
pub use heal::heal_all;
pub use json_path::check_path;
pub use ledger::{Injection, Ledger};
pub use play::Place;
pub use region::measure_in;
pub use scene::{Cut, Left, Scene};

/// Generates the list of steps from a table. An entry has the step's data, its syntax in scripts if it has its own
/// (`as`), and:
///
/// - `needs`, optional: the capabilities that the cluster must have.
/// - `interruptible: false`, optional: a fault that was injected half-way could not be healed, and steps that contain
///   others stop by themselves.
/// - `does`: the implementation.
/// - `says`: the description in logs and reports.
macro_rules! steps {
    (($scene:ident, $place:ident, $f:ident) $(
        $(#[$doc:meta])* $name:ident
        $({ $($(#[$of:meta])* $field:ident: $kind:ty,)+ })?
        $(($whole:ident: $type:ty))?
        $(as $form:path)?,
        $(needs: $needs:expr,)?
        $(interruptible: $interruptible:literal,)?
        does: $does:expr,
        says: $says:expr;
    )+) => {
        /// The syntax of all kinds of steps.
        pub const FORMS: &[Form] = &[$($($form,)?)+];

        /// A step.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case", tag = "step")]
        pub enum Step {
            $($(#[$doc])* $name $({ $($(#[$of])* $field: $kind,)+ })? $(($type))?,)+
        }

        impl Step {
            /// Runs the step. Returns what was observed at the end.
            async fn run(&self, $scene: &Scene<'_>, $place: &Place) -> Result<String, StepError> {
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => $does,)+
                }
            }

            /// Returns the capabilities that the step needs.
            #[must_use]
            #[allow(unused_variables, reason = "most needs do not depend on the data")]
            pub fn needs(&self) -> Vec<Capability> {
                let mut needs: Vec<_> = self.inner().iter().flat_map(Self::needs).collect();
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => { $(needs.extend($needs);)? })+
                }
                needs
            }

            fn can_be_interrupted(&self) -> bool {
                match self {
                    $($(Self::$name { .. } => $interruptible,)?)+
                    _ => true,
                }
            }
        }

        impl fmt::Display for Step {
            #[allow(unused_variables, reason = "not every field is printed")]
            fn fmt(&self, $f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$name $({ $($field,)+ })? $(($whole))? => $says,)+
                }
            }
        }
    };
}

steps! {
    (scene, place, f)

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
    does: submit::run(scene, name, hcl, to.as_deref()).await,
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
    does: submit::register(scene, id, job).await,
    says: write!(f, "register your job `{id}`");

    /// Waits until a condition is true.
    Expect {
        /// The condition.
        that: Condition,
        /// The time limit.
        #[serde(with = "seconds")]
        within: Duration,
        /// The name of the measurement of how long it took, if it is stored.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        measured_as: Option<String>,
    } as expect::FORM,
    does: expect::run(scene, that, *within, measured_as.as_deref()).await,
    says: write!(f, "expect {that} within {} s", within.as_secs_f64());

    /// Waits for some time. If there is a condition, it must be true all the time.
    Hold {
        /// The condition.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        that: Option<Condition>,
        /// How long to wait.
        #[serde(with = "seconds")]
        lasting: Duration,
    } as hold::FORM,
    does: hold::run(scene, that.as_ref(), *lasting).await,
    says: match that {
        Some(that) => write!(f, "expect {that} for {} s", lasting.as_secs_f64()),
        None => write!(f, "let {} s pass", lasting.as_secs_f64()),
    };

    /// Waits until every client has sent a heartbeat to the current leader.
    WaitForHeartbeats as heartbeats::FORM,
    does: heartbeats::run(scene).await,
    says: f.write_str("wait for a heartbeat of every client");

    /// Waits for some time, during which a condition must never be true.
    Never {
        /// The condition.
        that: Condition,
        /// How long to wait.
        #[serde(with = "seconds")]
        lasting: Duration,
    },
    does: hold::never(scene, that, *lasting).await,
    says: write!(f, "expect never {that} for {} s", lasting.as_secs_f64());

    /// Injects a fault into agents.
    Inject {
        /// The fault.
        fault: Fault,
        /// The agents.
        on: Pick,
    } as inject::FORM,
    needs: fault.needs(),
    interruptible: false,
    does: inject::run(scene, *fault, on).await,
    says: write!(f, "{fault} {on}");

    /// Heals the active faults of one kind.
    Heal {
        /// The fault.
        fault: Fault,
        /// Heals only agents with this role; default: all.
        of: Option<Role>,
    } as heal::FORM,
    interruptible: false,
    does: heal::run(scene, *fault, *of).await,
    says: match of {
        None => write!(f, "heal {fault}"),
        Some(role) => write!(f, "heal {fault} of {role}s"),
    };

    /// Stops agents cleanly and starts them again. There is nothing to heal.
    Restart {
        /// The agents.
        on: Pick,
    } as restart::FORM,
    needs: Fault::Restart.needs(),
    interruptible: false,
    does: restart::run(scene, on).await,
    says: write!(f, "stop and start {on}");

    /// Upgrades agents to the cluster's second version.
    Upgrade {
        /// The agents.
        on: Pick,
    } as upgrade::FORM,
    needs: [Capability::Upgrade],
    interruptible: false,
    does: upgrade::run(scene, on).await,
    says: write!(f, "upgrade {on}");

    /// Starts a workload that runs in parallel with the steps.
    Start {
        /// The workload.
        workload: Workload,
    } as background::START,
    does: Ok(background::start(scene, workload).await),
    says: write!(f, "start {workload}");

    /// Stops all workloads, stores their measurements and checks whether they saw failures.
    StopAll as background::STOP,
    does: background::stop(scene).await,
    says: f.write_str("stop the workloads and judge what they saw");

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
    does: measure::run(scene, name, *at_most, *at_least),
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
    does: scale::run(scene, job, group, *count).await,
    says: write!(f, "scale group `{group}` of `{job}` to {count}");

    /// Promotes the canaries of a job's running deployment.
    Promote {
        /// The job.
        job: String,
    } as promote::FORM,
    does: promote::run(scene, job).await,
    says: write!(f, "promote the canaries of `{job}`");

    /// Goes back to an older version of a job, which becomes a new version.
    Revert {
        /// The job.
        job: String,
        /// The number of the older version.
        version: u64,
    } as revert::FORM,
    does: revert::run(scene, job, *version).await,
    says: write!(f, "revert `{job}` to version {version}");

    /// Stops a job.
    StopJob {
        /// The job.
        job: String,
        /// Whether to purge it from the servers' state.
        purge: bool,
    } as stop_job::FORM,
    does: stop_job::run(scene, job, *purge).await,
    says: match purge {
        true => write!(f, "stop and purge job `{job}`"),
        false => write!(f, "stop job `{job}`"),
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
    does: dispatch::run(scene, job, meta, payload.as_deref(), *times).await,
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
    does: signal::run(scene, job, signal).await,
    says: write!(f, "send {signal} to a task of `{job}`");

    /// Drains nodes. It is healed like the fault `drain`.
    Drain {
        /// The agents whose nodes are drained.
        on: Pick,
        /// Allocations that have not moved by then are stopped.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        deadline: Option<Duration>,
        /// Whether to stop all allocations at once.
        force: bool,
        /// Whether to leave the allocations of system jobs on the node.
        ignore_system_jobs: bool,
    } as drain::FORM,
    interruptible: false,
    does: drain::run(scene, on, &drain::spec(*deadline, *force, *ignore_system_jobs)).await,
    says: drain::write_description(f, on, *deadline, *force, *ignore_system_jobs);

    /// Transfers the leadership to another server.
    TransferLeadership {
        /// The new leader.
        to: Pick,
    } as transfer::FORM,
    does: transfer::run(scene, to).await,
    says: write!(f, "hand the leadership to {to}");

    /// Takes a snapshot of the servers' state.
    Snapshot as snapshot::SNAPSHOT,
    does: snapshot::take(scene).await,
    says: f.write_str("take a snapshot");

    /// Restores the last snapshot.
    Restore as snapshot::RESTORE,
    does: snapshot::restore(scene).await,
    says: f.write_str("restore the snapshot");

    /// Replaces the gossip key of the servers.
    RotateGossipKey as rotate::GOSSIP_KEY,
    needs: [Capability::Reconfigure],
    interruptible: false,
    does: rotate::gossip_key(scene).await,
    says: f.write_str("rotate the gossip key");

    /// Gives agents new certificates.
    RotateCertificate {
        /// The agents.
        on: Pick,
    } as rotate::CERTIFICATE,
    needs: [Capability::Reconfigure],
    interruptible: false,
    does: rotate::certificate(scene, on).await,
    says: write!(f, "rotate the certificate of {on}");

    /// Rotates the servers' root key.
    RotateRootKey as rotate::ROOT_KEY,
    does: rotate::root_key(scene).await,
    says: f.write_str("rotate the root key");

    /// Replaces the authority that servers and clients trust.
    RotateAuthority as authority::FORM,
    needs: [Capability::Reconfigure],
    interruptible: false,
    does: authority::run(scene).await,
    says: f.write_str("replace the authority");

    /// Sets only the agents' clocks ahead.
    SkipTime {
        /// By how much.
        #[serde(with = "seconds")]
        by: Duration,
    } as skip_time::FORM,
    needs: [Capability::Clock],
    does: skip_time::run(scene, *by).await,
    says: write!(f, "skip {} h", by.as_secs_f64() / 3600.0);

    /// Restarts servers with other addresses.
    Readdress {
        /// The servers.
        on: Pick,
    } as readdress::FORM,
    needs: [Capability::Readdress],
    interruptible: false,
    does: readdress::run(scene, on).await,
    says: write!(f, "give {on} other addresses");

    /// Replaces servers by new ones.
    Replace {
        /// The servers to replace.
        on: Pick,
    } as replace::FORM,
    needs: [Capability::Readdress, Capability::Wipe],
    interruptible: false,
    does: replace::run(scene, on).await,
    says: write!(f, "replace {on} by new servers");

    /// Writes the servers' addresses to their `peers.json`.
    RecoverPeers as recover_peers::FORM,
    needs: [Capability::Reconfigure],
    interruptible: false,
    does: recover_peers::run(scene).await,
    says: f.write_str("write `peers.json` and restart the servers");

    /// Runs a command in agents' containers.
    Exec {
        /// The agents.
        on: Pick,
        /// The program and its arguments.
        command: Vec<String>,
        /// The expected exit code.
        exit_code: i64,
        /// A text that the output must contain.
        #[serde(skip_serializing_if = "Option::is_none", default)]
        contains: Option<String>,
    } as exec::FORM,
    needs: [Capability::Exec],
    does: exec::run(scene, on, command, *exit_code, contains.as_deref()).await,
    says: write!(f, "run `{}` at {on}", command.join(" "));

    /// Calls the HTTP API and checks the answer.
    Call(call: Call) as call::FORM,
    does: call::run(scene, call).await,
    says: write!(f, "{call}");

    /// Runs steps at the same time.
    Parallel {
        /// The steps.
        steps: Vec<Step>,
    } as parallel::FORM,
    interruptible: false,
    does: parallel::run(scene, steps, place).await,
    says: write_steps(f, "side by side", steps);

    /// Runs steps for one agent after the other.
    ForEach {
        /// The agents.
        agents: Pick,
        /// The steps.
        steps: Vec<Step>,
    } as for_each::FORM,
    interruptible: false,
    does: for_each::run(scene, agents, steps, place).await,
    says: write_steps(f, &format!("for each of {agents}"), steps);

    /// Runs steps in one of several regions.
    InRegion {
        /// Its name.
        region: String,
        /// The steps.
        steps: Vec<Step>,
    } as region::FORM,
    interruptible: false,
    does: region::run(scene, region, steps, place).await,
    says: write_steps(f, &format!("in region `{region}`"), steps);
}

/// Writes a description of the steps inside a step.
fn write_steps(f: &mut fmt::Formatter<'_>, head: &str, steps: &[Step]) -> fmt::Result {
    let words: Vec<_> = steps.iter().map(ToString::to_string).collect();
    write!(f, "{head}: {}", words.join("; "))
}

/// Writes durations as seconds in JSON.
mod seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(value: &Duration, s: S) -> Result<S::Ok, S::Error> {
        s.serialize_f64(value.as_secs_f64())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(d: D) -> Result<Duration, D::Error> {
        let seconds = f64::deserialize(d)?;
        Duration::try_from_secs_f64(seconds).map_err(serde::de::Error::custom)
    }
}

/// Why a step did not pass.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    /// The cluster did not behave as expected.
    #[error("{why}")]
    Failed {
        /// What was expected, and what was observed.
        why: String,
        /// Whether a slow machine could be the reason.
        timed: bool,
    },
    /// Something outside of Nomad went wrong, so the result is unknown.
    #[error("{why}")]
    Inconclusive {
        /// What went wrong.
        why: String,
    },
}

impl From<PollError> for StepError {
    fn from(error: PollError) -> Self {
        // All of these may be caused by a slow machine, including conditions that can never become true or
        // that did not hold throughout: if a client has no time to send its heartbeat, the servers consider
        // it lost and replace its allocations.
        Self::Failed {
            timed: true,
            why: error.to_string(),
        }
    }
}

impl From<PickError> for StepError {
    fn from(error: PickError) -> Self {
        Self::Failed {
            why: error.to_string(),
            timed: true,
        }
    }
}

impl From<ControlError> for StepError {
    fn from(error: ControlError) -> Self {
        Self::Inconclusive {
            why: with_causes(&error),
        }
    }
}

impl From<JournalError> for StepError {
    fn from(error: JournalError) -> Self {
        Self::Inconclusive {
            why: with_causes(&error),
        }
    }
}

impl Step {
    /// Returns the steps inside.
    #[must_use]
    pub fn inner(&self) -> &[Step] {
        match self {
            Self::Parallel { steps }
            | Self::ForEach { steps, .. }
            | Self::InRegion { steps, .. } => steps,
            _ => &[],
        }
    }
}
