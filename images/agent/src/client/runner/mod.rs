//! Runs an allocation: its tasks, their common status, and the allocation's health.

mod status;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDeploymentStatus, AllocDesiredStatus, Allocation, Task, TaskGroup,
    TaskState, TaskStateKind, unregistrable_service,
};
use tokio::sync::{mpsc, watch};

use super::checks::{CheckResult, Checks};
use super::events;
use super::health::HealthRule;
use super::store::{Record, Store};
use super::task::{AllocContext, TaskCommand, TaskReport};
use super::updates::Updates;
use crate::drivers::TaskHandle;

/// How often the health is evaluated.
const HEALTH_TICK: Duration = Duration::from_millis(500);

/// A message from the client to the runner of an allocation.
#[derive(Debug)]
pub(super) enum Message {
    /// The servers changed the allocation.
    Update(Arc<Allocation>),
    /// A user restarts one task, or all.
    Restart {
        /// The task; `None` for all.
        task: Option<String>,
        /// Whether to restart tasks that have ended.
        include_ended: bool,
    },
    /// A user sends a signal to one task, or to all.
    Signal(Option<String>, Signal),
    /// The allocation was collected. Stop it and delete its data.
    Destroy,
}

/// The state of an allocation on this node.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    pub namespace: String,
    pub tasks: BTreeMap<String, TaskState>,
    /// The first process of each running task. Its ID is also that of the process group.
    pub processes: BTreeMap<String, i32>,
    /// The containers of running tasks, if they have any.
    pub containers: BTreeMap<String, String>,
    /// The last results of its services' health checks, by their IDs.
    pub checks: BTreeMap<String, CheckResult>,
}

/// Returns when a server last answered.
pub(super) type LastContact = Arc<dyn Fn() -> Nanos + Send + Sync>;

/// The data that a runner needs.
pub(super) struct Setup {
    pub(super) context: Arc<AllocContext>,
    pub(super) store: Store,
    pub(super) updates: Updates,
    pub(super) last_contact: LastContact,
    pub(super) messages: mpsc::UnboundedReceiver<Message>,
    /// Becomes true when nothing of the allocation runs any more.
    pub(super) done: watch::Sender<bool>,
    /// The same value of the allocation that this one replaces, if that is on this node.
    pub(super) previous: Option<watch::Receiver<bool>>,
}

/// The runner of an allocation.
pub(super) struct AllocRunner {
    setup: Setup,
    alloc: watch::Sender<Arc<Allocation>>,
    states: BTreeMap<String, TaskState>,
    started: BTreeMap<String, Nanos>,
    commands: BTreeMap<String, mpsc::UnboundedSender<TaskCommand>>,
    processes: BTreeMap<String, TaskHandle>,
    view: watch::Sender<View>,
    /// Sender for reports from tasks. Each task gets a copy.
    report_sender: mpsc::UnboundedSender<(String, TaskReport)>,
    /// Tasks that must wait for others.
    waiting: BTreeSet<String>,
    /// Tasks that have started at least once.
    ran: BTreeSet<String>,
    deployment_status: Option<AllocDeploymentStatus>,
    health: Option<HealthRule>,
    checks: Checks,
    killing: bool,
}

impl AllocRunner {
    /// Creates the runner of an allocation, with its stored state.
    pub(super) fn new(setup: Setup, alloc: Arc<Allocation>, record: Option<Record>) -> Self {
        let record = record.unwrap_or_default();
        let mut states = record.task_states;
        for task in tasks_of(&alloc) {
            states.entry(task.name).or_default();
        }
        let health = HealthRule::of(&alloc, clock::now());
        let view = watch::Sender::new(View {
            namespace: alloc.namespace.clone(),
            tasks: states.clone(),
            ..View::default()
        });
        Self {
            checks: Checks::new(view.clone()),
            setup,
            alloc: watch::Sender::new(alloc),
            states,
            started: BTreeMap::new(),
            commands: BTreeMap::new(),
            processes: record.processes,
            view,
            // Replaced in `run`.
            report_sender: mpsc::unbounded_channel().0,
            waiting: BTreeSet::new(),
            ran: BTreeSet::new(),
            deployment_status: record.deployment_status,
            health,
            killing: false,
        }
    }

    /// Returns the current state, which is kept up to date.
    pub(super) fn view(&self) -> watch::Receiver<View> {
        self.view.subscribe()
    }

    /// Runs until the allocation is destroyed.
    pub(super) async fn run(mut self) {
        let (report_sender, mut reports) = mpsc::unbounded_channel();
        self.report_sender = report_sender;
        if self.wait_for_previous().await {
            let unregistrable = unregistrable_service(&self.alloc.borrow());
            match unregistrable {
                Some(why) => self.fail_setup(&why),
                None => self.start_all(),
            }
        } else {
            self.mark_all_dead();
        }
        self.publish();
        loop {
            let ticks = self.health.is_some() || self.contact_timeout().is_some();
            tokio::select! {
                message = self.setup.messages.recv() => match message {
                    None => return,
                    Some(Message::Destroy) => {
                        self.destroy(&mut reports).await;
                        return;
                    }
                    Some(message) => self.handle(message),
                },
                Some((task, report)) = reports.recv() => {
                    self.handle_report(&task, report);
                    while let Ok((task, report)) = reports.try_recv() {
                        self.handle_report(&task, report);
                    }
                    self.evaluate_health();
                    self.publish();
                }
                () = clock::sleep(clock::scaled(HEALTH_TICK)), if ticks => {
                    let has_changed = self.evaluate_health() | self.stop_if_disconnected();
                    if has_changed {
                        self.publish();
                    }
                }
            }
        }
    }

    /// Returns how long it keeps running without contact to the servers; `None` for no limit.
    fn contact_timeout(&self) -> Option<Nanos> {
        if self.killing {
            return None;
        }
        group_of(&self.alloc.borrow())?.stop_on_client_after()
    }

    /// Stops it if there was no contact to the servers for too long. Returns whether it did.
    fn stop_if_disconnected(&mut self) -> bool {
        let last_contact = (self.setup.last_contact)();
        let Some(timeout) = self.contact_timeout().filter(|_| last_contact > 0) else {
            return false;
        };
        let silence = u64::try_from(clock::now() - last_contact).unwrap_or(0);
        if Duration::from_nanos(silence) < clock::scaled_nanos(timeout) {
            return false;
        }
        tracing::info!(target: "client.alloc_runner", alloc_id = self.alloc.borrow().id, "stopping alloc due to heartbeat");
        self.health = None;
        self.kill(None);
        true
    }

    fn is_wanted(&self) -> bool {
        self.alloc.borrow().desired_status == AllocDesiredStatus::Run
    }

    /// Waits until the allocation that this one replaces has released its ports. Returns false if this
    /// one is no longer wanted then.
    async fn wait_for_previous(&mut self) -> bool {
        let Some(mut previous) = self.setup.previous.take() else {
            return self.is_wanted();
        };
        loop {
            tokio::select! {
                // An error means that the other runner no longer exists.
                _ended = previous.wait_for(|done| *done) => return self.is_wanted(),
                message = self.setup.messages.recv() => match message {
                    Some(Message::Update(alloc)) => {
                        self.alloc.send_replace(alloc);
                        if !self.is_wanted() {
                            return false;
                        }
                    }
                    Some(Message::Destroy) | None => return false,
                    Some(Message::Restart { .. } | Message::Signal(..)) => {}
                },
            }
        }
    }

    /// Starts the health checks of its services, if the allocation is wanted.
    fn update_checks(&mut self) {
        let alloc = Arc::clone(&self.alloc.borrow());
        let ip = self.setup.context.node.node_resources.ip.as_str();
        self.checks.update(&alloc, ip);
    }

    fn handle(&mut self, message: Message) {
        match message {
            Message::Update(alloc) => self.update(alloc),
            Message::Restart {
                task,
                include_ended,
            } => {
                let reason = match task {
                    Some(_) => "User requested task to restart",
                    None if include_ended => "User requested all tasks to restart",
                    None => "User requested running tasks to restart",
                };
                self.send_command(task.as_deref(), || TaskCommand::Restart(reason));
                if include_ended {
                    self.restart_ended_tasks(reason);
                }
            }
            Message::Signal(task, signal) => {
                self.send_command(task.as_deref(), || TaskCommand::Signal(signal))
            }
            Message::Destroy => {}
        }
    }

    fn send_command(&self, task: Option<&str>, command: impl Fn() -> TaskCommand) {
        for (name, commands) in &self.commands {
            if task.is_none_or(|task| task == name) {
                // Fails if the task has ended.
                let _ended = commands.send(command());
            }
        }
    }

    fn update(&mut self, alloc: Arc<Allocation>) {
        let old = self.alloc.send_replace(Arc::clone(&alloc));
        if alloc.deployment_id != old.deployment_id {
            self.deployment_status = None;
            self.health = HealthRule::of(&alloc, clock::now());
        } else if alloc
            .deployment_status
            .as_ref()
            .is_some_and(|s| s.healthy.is_some())
        {
            // The servers already know its health.
            self.health = None;
        }
        if alloc.desired_status != AllocDesiredStatus::Run && !self.is_done() {
            self.health = None;
            self.kill(None);
        } else if !self.killing && !self.is_done() {
            self.update_checks();
        }
        if self.is_wanted() && alloc.client_status == AllocClientStatus::Unknown {
            // The servers had lost contact, so the state must be reported again.
            for state in self.states.values_mut() {
                events::push(state, events::reconnected());
            }
            self.publish();
        }
        self.save();
    }

    fn is_done(&self) -> bool {
        self.states.values().all(|s| s.state == TaskStateKind::Dead)
    }

    async fn destroy(&mut self, reports: &mut mpsc::UnboundedReceiver<(String, TaskReport)>) {
        self.kill(None);
        // There are no more reports when all task runners have ended.
        while !self.is_done() {
            match reports.recv().await {
                Some((task, report)) => self.handle_report(&task, report),
                None => break,
            }
        }
        let id = self.alloc.borrow().id.clone();
        let gone = self
            .setup
            .store
            .remove(&id)
            .and_then(|()| std::fs::remove_dir_all(&self.setup.context.alloc_dir));
        if let Err(error) = gone {
            tracing::debug!(target: "client.gc", alloc_id = id, %error, "allocation directory not removed");
        }
        self.setup.done.send_replace(true);
    }
}

fn group_of(alloc: &Allocation) -> Option<&TaskGroup> {
    let mut groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    groups.find(|group| group.name == alloc.task_group)
}

/// Returns the tasks of an allocation's group.
fn tasks_of(alloc: &Allocation) -> Vec<Task> {
    let group = group_of(alloc);
    group.map(|group| group.tasks.clone()).unwrap_or_default()
}
