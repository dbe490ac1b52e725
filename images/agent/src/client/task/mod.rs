//! Runs a task: starts its process, restarts it according to its policy, and stops it on request.

mod folders;
mod start;
mod template_data;

use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::template::Answers;
use rehearse_jobspec::types::{Allocation, JobType, Node, SECOND, Task, TaskEvent};
use rehearse_tools::plant::{self, Plant};
use tokio::sync::{mpsc, watch};

use super::identity::Identity;
use super::lifecycle::Phase;
use super::restarts::{RestartDecision, RestartTracker};
use super::taskenv::TaskDirs;
use super::{Servers, events};
use crate::drivers::docker::{self, Docker};
use crate::drivers::raw_exec::{self, Exit, signal_named};
use crate::drivers::{RunningTask, TaskHandle};

/// Nomad's default for `client.max_kill_timeout`.
const MAX_KILL_TIMEOUT: Nanos = 30 * SECOND;

/// Returns how long a task may take to end after it is asked to.
pub(super) fn kill_timeout(task: &Task) -> Nanos {
    task.kill_timeout
        .unwrap_or(5 * SECOND)
        .min(MAX_KILL_TIMEOUT)
}

/// The data that all tasks of an allocation share.
pub(super) struct AllocContext {
    pub(super) node: Arc<Node>,
    pub(super) region: String,
    /// `data_dir/alloc/<id>`.
    pub(super) alloc_dir: std::path::PathBuf,
    /// The container engine, if the client has one.
    pub(super) docker: Option<Docker>,
    /// The servers, which return data for templates.
    pub(super) servers: Arc<dyn Servers>,
    /// The node's identity for requests to the servers.
    pub(super) identity: Identity,
}

/// How often the data for templates is requested again. Nomad uses a blocking query instead.
const TEMPLATE_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The driver for tasks in containers.
const DOCKER: &str = "docker";

/// A message from the allocation to its task.
#[derive(Debug)]
pub(super) enum TaskCommand {
    /// Stop. If the reason is not obvious, it is added as an event.
    Kill {
        reason: Option<TaskEvent>,
        /// The group's delay before it stops, which is scaled.
        delay: Duration,
    },
    /// Restart because a user requested it, with the reason for the event.
    Restart(&'static str),
    /// Send a signal.
    Signal(Signal),
}

/// A report from a task to its allocation.
#[derive(Debug)]
pub(super) enum TaskReport {
    /// Something happened.
    Event(TaskEvent),
    /// Its process or container runs.
    Running {
        /// Data to find it again after a restart of the agent.
        process: TaskHandle,
    },
    /// It ended and will be started again.
    Restarting,
    /// It has ended permanently.
    Dead {
        /// Whether it failed.
        failed: bool,
    },
}

/// How a process ended.
enum RunResult {
    Exited(Exit),
    Killed,
    Restart,
    /// The client is ending, but the process continues.
    Abandoned,
}

/// What a running task waits for.
enum Wakeup {
    Command(Option<TaskCommand>),
    /// It is time to check whether the data for its templates changed.
    CheckTemplates,
}

pub(super) struct TaskRunner {
    pub(super) name: String,
    pub(super) context: Arc<AllocContext>,
    /// The current version of the allocation from the servers.
    pub(super) alloc: watch::Receiver<Arc<Allocation>>,
    pub(super) commands: mpsc::UnboundedReceiver<TaskCommand>,
    pub(super) reports: mpsc::UnboundedSender<(String, TaskReport)>,
    /// Its process, if it already runs.
    pub(super) existing: Option<TaskHandle>,
    /// The servers' data for its templates.
    pub(super) answers: Answers,
}

impl TaskRunner {
    /// Runs the task until it ends permanently.
    pub(super) async fn run(mut self) {
        if self.existing.is_none() {
            self.event(events::setup());
        }
        let failed = match self.create_dirs().and_then(|()| self.write_payload()) {
            Ok(()) => self.keep_running().await,
            Err(why) => {
                self.event(events::setup_failure(&why));
                Some(true)
            }
        };
        if let Some(failed) = failed {
            self.send_report(TaskReport::Dead { failed });
        }
    }

    fn send_report(&self, report: TaskReport) {
        // Fails if the allocation's runner has ended.
        let _ended = self.reports.send((self.name.clone(), report));
    }

    fn event(&self, event: TaskEvent) {
        self.send_report(TaskReport::Event(event));
    }

    /// Returns the task from the current version of the job.
    fn task(&self) -> Option<Task> {
        let alloc = self.alloc.borrow();
        let job = alloc.job.as_ref()?;
        let group = job
            .task_groups
            .iter()
            .find(|g| g.name == alloc.task_group)?;
        group.tasks.iter().find(|t| t.name == self.name).cloned()
    }

    fn dirs(&self) -> TaskDirs {
        TaskDirs::in_alloc_dir(&self.context.alloc_dir, &self.name)
    }

    /// Runs the process repeatedly, according to the restart policy. Returns whether the task failed;
    /// `None` if the client ends first.
    async fn keep_running(&mut self) -> Option<bool> {
        let kind = self.alloc.borrow().job.as_ref().map(|job| job.job_type);
        let phase = self.task().map(|task| Phase::of(&task));
        let is_batch = matches!(kind, Some(JobType::Batch | JobType::Sysbatch));
        // Tasks that prepare or clean up run once. Sidecars keep running.
        let on_success = match phase {
            Some(phase) if phase.is_ephemeral() => false,
            Some(phase) if phase.is_sidecar() => true,
            _ => !is_batch,
        };
        // As in Nomad, an update in place does not change the policy of a task that has started.
        let policy = self.task().and_then(|task| task.restart_policy);
        let policy = policy.unwrap_or_default();
        let mut restarts = RestartTracker::new(on_success, clock::now());
        loop {
            let Some(task) = self.task() else {
                self.event(events::driver_failure("the job has no such task"));
                return Some(true);
            };
            let config = task.config.as_ref();
            let problem = if task.driver == DOCKER {
                docker::config_problem(config)
            } else {
                raw_exec::config_problem(config)
            };
            if let Some(problem) = problem {
                self.event(events::failed_validation(&problem));
                self.event(events::not_restarting("Error was unrecoverable"));
                return Some(true);
            }
            let end = match self.run_once(&task).await {
                Ok(end) => end,
                Err(error) => {
                    self.event(events::driver_failure(&error));
                    self.event(events::not_restarting("Error was unrecoverable"));
                    return Some(true);
                }
            };
            let exit = match end {
                RunResult::Abandoned => return None,
                RunResult::Killed => return Some(false),
                RunResult::Restart => {
                    self.send_report(TaskReport::Restarting);
                    continue;
                }
                RunResult::Exited(exit) => exit,
            };
            self.event(events::terminated(exit));
            match restarts.after_exit(&policy, exit, clock::now()) {
                RestartDecision::Done => return Some(false),
                RestartDecision::Fail(reason) => {
                    self.event(events::not_restarting(&reason));
                    return Some(true);
                }
                RestartDecision::Restart {
                    delay,
                    reported_delay,
                    reason,
                } => {
                    self.event(events::restarting(reported_delay, reason));
                    self.send_report(TaskReport::Restarting);
                    if self.killed_while_waiting(delay).await {
                        return Some(false);
                    }
                }
            }
        }
    }

    /// Starts the task. Returns how it ended.
    async fn run_once(&mut self, task: &Task) -> Result<RunResult, String> {
        let existing = self.existing.take();
        let Some(env) = self.write_templates(task).await? else {
            return Ok(RunResult::Killed);
        };
        let running = self.start(task, existing.clone(), &env).await?;
        let process = running.handle();
        // The process that was found may have ended just now.
        if existing.as_ref() != Some(&process) {
            self.event(events::started());
        }
        self.send_report(TaskReport::Running { process });
        Ok(self.supervise(running).await)
    }

    /// Waits for the process to end, or stops it on request.
    async fn supervise(&mut self, mut process: RunningTask) -> RunResult {
        loop {
            let has_template_data = !self.answers.is_empty();
            let wakeup = tokio::select! {
                exit = process.wait() => return RunResult::Exited(exit),
                command = self.commands.recv() => Wakeup::Command(command),
                () = clock::sleep(clock::scaled(TEMPLATE_POLL_INTERVAL)), if has_template_data => Wakeup::CheckTemplates,
            };
            let command = match wakeup {
                Wakeup::Command(command) => command,
                Wakeup::CheckTemplates => match self.update_templates(&process).await {
                    Some(command) => Some(command),
                    None => continue,
                },
            };
            match command {
                Some(TaskCommand::Signal(signal)) => {
                    self.event(events::signaling(signal.as_str()));
                    process.signal(signal);
                }
                Some(TaskCommand::Restart(reason)) => {
                    self.event(events::restart_signaled(reason));
                    self.stop_process(process).await;
                    self.event(events::restarting(0, Some("")));
                    return RunResult::Restart;
                }
                Some(TaskCommand::Kill { reason, delay }) => {
                    if let Some(reason) = reason {
                        self.event(reason);
                    }
                    clock::sleep(delay).await;
                    let task = self.task().unwrap_or_default();
                    self.event(events::killing(kill_timeout(&task)));
                    self.stop_process(process).await;
                    self.event(events::killed());
                    return RunResult::Killed;
                }
                None => return RunResult::Abandoned,
            }
        }
    }

    /// Asks the process to end, and kills it after its `kill_timeout`.
    async fn stop_process(&mut self, mut process: RunningTask) {
        let task = self.task().unwrap_or_default();
        let timeout = kill_timeout(&task);
        clock::sleep(clock::scaled_nanos(task.shutdown_delay)).await;
        let stop_signal = if plant::is(Plant::KillTimeoutIgnored) {
            Signal::SIGKILL
        } else if task.driver == "docker" {
            signal_named(&task.kill_signal).unwrap_or(Signal::SIGTERM)
        } else {
            signal_named(&task.kill_signal).unwrap_or(Signal::SIGINT)
        };
        process.signal(stop_signal);
        let scaled_timeout = clock::scaled_nanos(timeout);
        let waited = tokio::time::timeout(scaled_timeout, process.wait()).await;
        let exit = if let Ok(exit) = waited {
            exit
        } else {
            process.signal(Signal::SIGKILL);
            process.wait().await
        };
        self.event(events::terminated(exit));
    }

    /// Waits before a restart. A restart by a user ends the waiting. Returns whether the task was killed.
    async fn killed_while_waiting(&mut self, delay: Duration) -> bool {
        let wait = clock::sleep(delay);
        tokio::pin!(wait);
        loop {
            tokio::select! {
                () = &mut wait => return false,
                command = self.commands.recv() => match command {
                    Some(TaskCommand::Kill { reason, .. }) => {
                        if let Some(reason) = reason {
                            self.event(reason);
                        }
                        return true;
                    }
                    Some(TaskCommand::Restart(_)) => return false,
                    Some(TaskCommand::Signal(_)) => {}
                    // The client is ending.
                    None => return true,
                },
            }
        }
    }
}
