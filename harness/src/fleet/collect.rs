//! Submits the job of a fleet, and collects the reports from the folders of its workers while they run. Nomad removes
//! the folders some time after a worker has ended.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rehearse_nomad::client::types::{AllocStub, ClientStatus, Job, JobStatus};
use rehearse_nomad::client::{Api, ApiError, Stream};
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::poll;
use rehearse_nomad::timeline::Timeline;
use rehearse_scenario::files::{PAGE, write_whole};
use rehearse_scenario::report::{self, Report, Verdict};

use super::job::{self, FleetJob, REPORTS};
use super::share::Rest;
use super::{FleetRuns, label};
use crate::deploy::PURGE_WITHIN;
use crate::failure::Failure;
use crate::runs::{Reporter, ScenarioRun};

/// How often to look for new reports.
const INTERVAL: Duration = Duration::from_secs(2);
/// How long the cluster may be unreachable.
const UNREACHABLE_MAX: Duration = Duration::from_mins(10);
/// Exit codes that a worker would have on every node: a bug, and a wrong command line.
const PERMANENT: [&str; 2] = ["1", "2"];

/// Submits the job, or finds it if an interrupted command has submitted it, and collects all reports. If reports were
/// lost with their node, submits another job for these runs. Returns the names of the runs without a report.
pub async fn submit_and_collect(
    api: &Api,
    mut job: FleetJob<'_>,
    spread: &FleetRuns<'_>,
    reporter: &Reporter,
    interrupt: Interrupt,
) -> Result<Vec<String>, Failure> {
    let mut submitted = submit(api, &job, reporter).await?;
    let folder = folder_name(&submitted.job);
    let mut collector = Collector {
        api,
        spread,
        reporter,
        interrupt,
        folder: spread.reports.join(&folder),
        seen: BTreeSet::new(),
        left: (0..spread.runs.len()).collect(),
    };
    collector.take_collected();
    loop {
        let before = collector.left.len();
        let end = collector.follow(&job).await?;
        if end == End::Interrupted {
            return Ok(collector.left());
        }
        api.purge_job(&job.id, PURGE_WITHIN).await?;
        // If a new job has brought no report at all, another one would not either.
        let left = collector.left.len();
        let is_in_vain = left == before && !submitted.before;
        if left == 0 || end == End::Stopped || is_in_vain {
            return Ok(collector.left());
        }
        reporter.message(&format!(
            "repeating the runs without a report, e.g. because their node is gone: {left}"
        ));
        job.workers = job.workers.min(u32::try_from(left).unwrap_or(u32::MAX));
        job.rest = Some((Rest(collector.left.clone()), folder.clone()));
        submitted = submit(api, &job, reporter).await?;
    }
}

/// Why a job is no longer followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    /// It has ended, or all reports are there.
    Done,
    /// The user has stopped it.
    Stopped,
    /// The user has interrupted this command.
    Interrupted,
}

/// A job on the user's cluster.
struct Submitted {
    job: Job,
    /// An earlier command has submitted it.
    before: bool,
}

/// Returns the name of the folder for the reports of a job.
fn folder_name(job: &Job) -> String {
    if let Some(folder) = job.meta.get(job::FOLDER) {
        return folder.clone();
    }
    let second = job.submit_time / 1_000_000_000;
    format!("{}-{second}", job.id)
}

/// Submits the job, unless the cluster has it already.
async fn submit(
    api: &Api,
    wanted: &FleetJob<'_>,
    reporter: &Reporter,
) -> Result<Submitted, Failure> {
    let id = &wanted.id;
    match api.job(id).await {
        // A command removes its job at the end. This job still exists, so not all of its reports were collected.
        Ok(job) if !job.stop => {
            let state = match job.status {
                JobStatus::Dead => "has ended",
                _ => "is already running",
            };
            reporter.message(&format!(
                "collecting the reports of job `{id}`, which {state}"
            ));
            return Ok(Submitted { job, before: true });
        }
        // Purges the old job, so that its reports are not mistaken for those of the new one.
        Ok(_) => api.purge_job(id, PURGE_WITHIN).await?,
        Err(error) if error.status() == Some(404) => {}
        Err(error) => return Err(Failure::environment(error)),
    }
    let text = wanted.text().map_err(Failure::input)?;
    api.register(&api.parse_job(&text).await?).await?;
    let job = api.job(id).await?;
    reporter.message(&format!("submitted job `{id}`, collecting its reports"));
    Ok(Submitted { job, before: false })
}

/// Returns a worker that failed in a way that another node would not change, with its exit code.
fn permanent_failure(allocations: &[AllocStub]) -> Option<(&AllocStub, &str)> {
    allocations.iter().find_map(|alloc| {
        let events = alloc.task_states.values().flat_map(|task| &task.events);
        let mut codes = events.filter_map(|event| event.details.get("exit_code"));
        let code = codes.find(|code| PERMANENT.contains(&code.as_str()))?;
        Some((alloc, code.as_str()))
    })
}

/// Returns the last three lines that a worker wrote to standard error.
async fn stderr_tail(api: &Api, worker: &AllocStub) -> String {
    let task = worker.task_states.keys().next().map_or("", String::as_str);
    let end = api.end_of_task_output(&worker.id, task, Stream::Stderr, 32 << 10);
    let text = end.await.unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(3)..].join("; ")
}

/// Says why runs have no report, before the job is purged with its logs.
async fn report_last_failure(api: &Api, workers: &[AllocStub], reporter: &Reporter) {
    let failed = workers
        .iter()
        .filter(|worker| worker.client_status == ClientStatus::Failed);
    if let Some(worker) = failed.max_by_key(|worker| worker.create_index) {
        let stderr = stderr_tail(api, worker).await;
        reporter.message(&format!(
            "worker `{}` failed on `{}`: {stderr}",
            worker.name, worker.node_name
        ));
    }
}

struct Collector<'c> {
    api: &'c Api,
    spread: &'c FleetRuns<'c>,
    reporter: &'c Reporter,
    interrupt: Interrupt,
    /// Folder for the reports.
    folder: PathBuf,
    /// Folders that were already read: allocation and name.
    seen: BTreeSet<(String, String)>,
    /// Numbers of the runs without a report.
    left: BTreeSet<usize>,
}

impl Collector<'_> {
    /// Collects the reports of a job until it ends.
    async fn follow(&mut self, job: &FleetJob<'_>) -> Result<End, Failure> {
        let (api, reporter) = (self.api, self.reporter);
        let mut index = 0;
        let mut answered = Instant::now();
        loop {
            if self.interrupt.is_raised() {
                let FleetJob { id, namespace, .. } = job;
                reporter.message(&format!("the job `{id}` keeps running on your cluster"));
                reporter
                    .message("  to collect its reports: repeat this command with the same seed");
                reporter.message(&format!(
                    "  to stop it: nomad job stop -purge -namespace {namespace} {id}"
                ));
                return Ok(End::Interrupted);
            }
            // The status is read before the reports are collected: a run that ends in between is collected in the next
            // round.
            let state = async {
                let reply = api.job_allocations_since(&job.id, index, INTERVAL).await?;
                Ok::<_, ApiError>((reply, api.job(&job.id).await?))
            };
            let (allocations, state) = match state.await {
                Ok((reply, state)) => {
                    (index, answered) = (reply.index.unwrap_or(index), Instant::now());
                    (reply.value, state)
                }
                Err(error) if error.is_of_this_server() && answered.elapsed() < UNREACHABLE_MAX => {
                    poll::rest(INTERVAL).await;
                    continue;
                }
                Err(error) => return Err(Failure::environment(error)),
            };
            if let Some((worker, code)) = permanent_failure(&allocations) {
                let stderr = stderr_tail(api, worker).await;
                api.purge_job(&job.id, PURGE_WITHIN).await?;
                let problem = format!(
                    "worker `{}` ended with exit code {code}: {stderr}",
                    worker.name
                );
                return Err(Failure::input_line(&problem));
            }
            for allocation in &allocations {
                self.take_from(allocation).await?;
            }
            let is_over = state.status == JobStatus::Dead;
            if is_over && state.stop {
                return Ok(End::Stopped);
            }
            if is_over && !self.left.is_empty() {
                report_last_failure(api, &allocations, reporter).await;
            }
            if is_over || self.left.is_empty() {
                return Ok(End::Done);
            }
        }
    }

    /// Returns the names of the runs without a report.
    fn left(&self) -> Vec<String> {
        self.left
            .iter()
            .map(|&number| self.spread.runs[number].scenario.name.clone())
            .collect()
    }

    /// Reads the reports that an interrupted command has already collected from the same job.
    fn take_collected(&mut self) {
        let folders = std::fs::read_dir(&self.folder)
            .into_iter()
            .flatten()
            .flatten();
        for folder in folders {
            let json = std::fs::read(folder.path().join("result.json"));
            if let Ok(report) = serde_json::from_slice(&json.unwrap_or_default()) {
                self.add(report);
            }
        }
    }

    /// Returns the number of the run that a report is about. Returns `None` if the run already has a report.
    fn number(&self, report: &Report) -> Option<usize> {
        self.left.iter().copied().find(|&number| {
            let run = &self.spread.runs[number];
            run.seed == report.seed && run.scenario.name == report.scenario
        })
    }

    fn add(&mut self, report: Report) {
        let Some(number) = self.number(&report) else {
            return;
        };
        self.left.remove(&number);
        let (all, run) = (self.spread.runs.len(), &self.spread.runs[number]);
        let done = all - self.left.len();
        self.reporter.message(&format!(
            "{done} of {all}: {} {}",
            label(run),
            report.verdict
        ));
        self.reporter.add(number, report);
    }

    /// Collects the new reports of a worker. If it does not answer, the next round tries again, or Nomad replaces it.
    async fn take_from(&mut self, worker: &AllocStub) -> Result<(), Failure> {
        let Ok(files) = self.api.allocation_files(&worker.id, REPORTS).await else {
            return Ok(());
        };
        for run in files.into_iter().filter(|file| file.is_dir) {
            let key = (worker.id.clone(), run.name.clone());
            let remote = format!("{REPORTS}/{}", run.name);
            if self.seen.contains(&key) {
                continue;
            }
            let Ok(json) = self.file(worker, &format!("{remote}/result.json")).await else {
                continue;
            };
            let Ok(report) = serde_json::from_slice::<Report>(&json) else {
                continue;
            };
            if let Some(number) = self.number(&report) {
                let run = &self.spread.runs[number];
                let Some(report) = self.download(worker, &remote, report, run).await? else {
                    continue;
                };
                self.add(report);
            }
            self.seen.insert(key);
        }
        Ok(())
    }

    async fn file(&self, worker: &AllocStub, path: &str) -> Result<Vec<u8>, ApiError> {
        self.api.allocation_file(&worker.id, path).await
    }

    /// Writes the folder of a run on this machine: only the report if the run passed, otherwise all files. Returns
    /// `None` if the worker no longer answers.
    async fn download(
        &self,
        worker: &AllocStub,
        remote: &str,
        mut report: Report,
        run: &ScenarioRun,
    ) -> Result<Option<Report>, Failure> {
        let folder = self
            .folder
            .join(Path::new(remote).file_name().unwrap_or_default());
        let mut timeline = Timeline::default();
        if report.verdict > Verdict::Skipped {
            let Ok(files) = self.api.allocation_files(&worker.id, remote).await else {
                return Ok(None);
            };
            // The page and the report are written below.
            let others = files.into_iter().filter(|file| !file.is_dir);
            for file in others.filter(|file| file.name != PAGE && file.name != "result.json") {
                let Ok(text) = self.file(worker, &format!("{remote}/{}", file.name)).await else {
                    return Ok(None);
                };
                if file.name == "timeline.json" {
                    timeline = serde_json::from_slice(&text).unwrap_or_default();
                }
                write(&folder, &file.name, &String::from_utf8_lossy(&text))?;
            }
        }
        report.evidence = Some(format!("{}/", folder.display()));
        report.again = Some((self.spread.repeat_command)(run));
        write(&folder, PAGE, &report::run_page(&report, &timeline))?;
        // Written last: a folder with this file is complete.
        write(&folder, "result.json", &report::to_json(&report))?;
        Ok(Some(report))
    }
}

/// Writes a file. Its name comes from the cluster, so folders in it are removed.
fn write(folder: &Path, name: &str, text: &str) -> Result<(), Failure> {
    let name = Path::new(name).file_name().unwrap_or_default();
    write_whole(&folder.join(name), text)
        .map_err(|error| Failure::environment(error).hint("--report DIR"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_bug_or_a_wrong_command_line_ends_the_fleet() {
        let worker = |code: &str| -> AllocStub {
            let event = json!({ "Type": "Terminated", "Details": { "exit_code": code } });
            serde_json::from_value(json!({ "TaskStates": { "rehearse": { "Events": [event] } } }))
                .unwrap()
        };
        for (code, ends) in [
            ("0", false),
            ("1", true),
            ("2", true),
            ("10", false),
            ("20", false),
        ] {
            assert_eq!(
                permanent_failure(&[worker("0"), worker(code)]).is_some(),
                ends,
                "{code}"
            );
        }
    }
}
