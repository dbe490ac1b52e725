//! Writes the logs of a test's agents and tasks into cargo's target folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{fs, io};

use futures::future::join_all;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::client::{Api, Stream};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target as _;

type Error = Box<dyn std::error::Error + Send + Sync>;
use super::LocalCluster;

const SECRETS: &str = "secrets.json";
const AGENT_LINES: usize = 2000;
const TASK_BYTES: usize = 256 * 1024;
/// Only the newest allocations are read.
const ALLOCATIONS_MAX: usize = 50;
/// The test may have frozen the agent.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Returns `target/rehearsals/PROGRAM/TEST/KIND-NUMBER`, and removes what an earlier run of the test has left there.
/// When nextest retries the test, `-try-NUMBER` follows.
pub fn folder_for_test(kind: &str) -> PathBuf {
    static COUNTS: Mutex<BTreeMap<PathBuf, usize>> = Mutex::new(BTreeMap::new());
    let program = std::env::current_exe().unwrap_or_default();
    // It ends with a hash, so two crates may have tests with the same name.
    let program = program.file_name().unwrap_or_default();
    let (folder, kind) = (
        report_root().join(program).join(file_name(&test_name())),
        file_name(kind),
    );
    let mut counts = COUNTS.lock().unwrap_or_else(PoisonError::into_inner);
    let count = counts.entry(folder.join(&kind)).or_default();
    *count += 1;
    let attempt = std::env::var("NEXTEST_ATTEMPT").ok();
    let attempt = attempt.and_then(|number| number.parse().ok());
    folder_for_attempt(&folder, &format!("{kind}-{count}"), attempt.unwrap_or(1))
}

fn folder_for_attempt(parent: &Path, name: &str, attempt: u32) -> PathBuf {
    let of_retry = format!("{name}-try-");
    if attempt > 1 {
        return parent.join(format!("{of_retry}{attempt}"));
    }
    // There are usually none. Other problems show when it is written.
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let old = entry.file_name();
        if old == name || old.to_string_lossy().starts_with(&of_retry) {
            drop(fs::remove_dir_all(entry.path()));
        }
    }
    parent.join(name)
}

pub(crate) fn report_root() -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let target = program
        .ancestors()
        .find(|folder| folder.join("CACHEDIR.TAG").exists());
    target.unwrap_or("target".as_ref()).join("rehearsals")
}

/// Rust's test runner names a thread after its test. With other runners, several processes could have the same name.
pub(crate) fn test_name() -> String {
    match std::thread::current().name() {
        Some(name) if name != "main" && !name.starts_with("tokio-") => name.to_owned(),
        _ => format!("process-{}", std::process::id()),
    }
}

fn file_name(text: &str) -> String {
    let name = text.replace("::", "-").replace(
        |letter: char| !letter.is_alphanumeric() && letter != '-',
        "_",
    );
    name.chars().take(120).collect()
}

/// Adds to what the saved logs must not show. It is in a file, because a reaper may write them.
pub fn store_secrets(cluster: &LocalCluster, secrets: &RunSecrets) -> io::Result<()> {
    let mut all = stored_secrets(cluster)?;
    all.add_all(secrets);
    rehearse_nomad::files::replace(
        &cluster.folder().path().join(SECRETS),
        &serde_json::to_string(&all)?,
    )
}

fn stored_secrets(cluster: &LocalCluster) -> io::Result<RunSecrets> {
    match fs::read(cluster.folder().path().join(SECRETS)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(RunSecrets::default()),
        json => Ok(serde_json::from_slice(&json?)?),
    }
}

/// Leaves out the allocations up to `first_index`.
pub(crate) async fn write(
    opened: &LocalCluster,
    first_index: u64,
    folder: &Path,
) -> Result<(), Error> {
    let agents = opened.named_with_companions(&[])?;
    let (of_agents, of_tasks) = futures::join!(
        join_all(agents.iter().map(|agent| agent_log(opened, agent))),
        task_logs(opened, first_index)
    );
    let secrets = stored_secrets(opened)?.with_tokens_of(opened);
    fs::create_dir_all(folder)?;
    for (name, mut text) in of_agents.into_iter().chain(of_tasks) {
        secrets.hide(&mut text);
        fs::write(folder.join(name), text)?;
    }
    Ok(())
}

async fn agent_log(cluster: &LocalCluster, agent: &AgentName) -> (String, String) {
    let log = cluster.logs(agent, AGENT_LINES).await;
    (
        format!("{agent}.log"),
        log.unwrap_or_else(|error| no_log(&error)),
    )
}

/// Returns a file for each job, with its name.
async fn task_logs(cluster: &LocalCluster, first_index: u64) -> BTreeMap<String, String> {
    let servers = AgentDirectory::of(cluster)
        .of_region(None)
        .in_namespace("*");
    let list = |api: Api| async move { api.all_allocations().await };
    let mut allocations = match servers.read_or_stale(ANSWER_WITHIN, list).await {
        Ok(allocations) => allocations.into_value(),
        Err(error) => return [("jobs.log".to_owned(), no_log(&error))].into(),
    };
    allocations.retain(|alloc| alloc.create_index > first_index);
    allocations.sort_by_key(|alloc| alloc.create_index);
    let newest = &allocations[allocations.len().saturating_sub(ALLOCATIONS_MAX)..];
    let texts = join_all(newest.iter().map(|alloc| allocation_log(cluster, alloc))).await;
    let mut files = BTreeMap::<String, String>::new();
    for (alloc, text) in newest.iter().zip(texts) {
        files
            .entry(format!("job-{}.log", file_name(&alloc.job_id)))
            .or_default()
            .push_str(&text);
    }
    files
}

async fn allocation_log(cluster: &LocalCluster, alloc: &AllocStub) -> String {
    // A client answers without a leader, too.
    let client = cluster
        .agent(&AgentName(alloc.node_name.clone()))
        .unwrap_or(&cluster.agents()[0]);
    let api = cluster.api(&client.name).timeout(ANSWER_WITHIN);
    let mut text = format!(
        "# {} on {}: {}\n",
        alloc.name, alloc.node_name, alloc.client_status
    );
    for (task, state) in &alloc.task_states {
        text.push_str(&format!("## {task}: events\n"));
        for event in &state.events {
            text.push_str(&format!(
                "{}: {}\n",
                event.event_type, event.display_message
            ));
        }
        for (stream, title) in [
            (Stream::Stdout, "standard output"),
            (Stream::Stderr, "standard error"),
        ] {
            let output = api
                .end_of_task_output(&alloc.id, task, stream, TASK_BYTES)
                .await;
            text.push_str(&format!(
                "## {task}: {title}\n{}\n",
                output.unwrap_or_else(|error| no_log(&error))
            ));
        }
    }
    text
}

fn no_log(error: &(dyn std::error::Error + 'static)) -> String {
    format!("(no log: {})\n", with_causes(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_try_keeps_its_logs_until_the_next_run() {
        let parent = tempfile::tempdir().unwrap();
        let start = |name, attempt| {
            let folder = folder_for_attempt(parent.path(), name, attempt);
            fs::create_dir(&folder).unwrap();
            folder
        };
        let other = start("cluster-10", 1);
        let tries = [1, 2, 3].map(|attempt| start("cluster-1", attempt));
        assert!(tries.iter().all(|folder| folder.exists()));
        start("cluster-1", 1);
        assert!(!tries[1].exists() && !tries[2].exists() && other.exists());
    }
}
