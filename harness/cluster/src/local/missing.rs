//! Finds out which parts of a cluster were removed without `rehearse`. Only a new cluster brings them
//! back.

use super::folder::{ClusterFolder, ClusterFolderError, ClusterRecord, StartPhase};
use super::sweep::ClusterObjects;

const NETWORK: &str = "its network";

/// Returns what is missing, e.g. `its network is gone`; `None` if everything exists, or if the folder
/// belongs to another run.
pub(super) fn find_missing(run: &ClusterObjects, folder: &ClusterFolder) -> Option<String> {
    let record = match folder.read() {
        Ok(record) if record.run == run.run => record,
        Err(ClusterFolderError::Absent { .. }) if run.folder.as_deref() == Some(folder.path()) => {
            return Some(format!("{} are gone", keys(folder)));
        }
        Ok(_) | Err(_) => return None,
    };
    let (mut missing, mut is_plural) = agents(run, &record);
    if run.networks.is_empty() {
        missing.push(NETWORK.to_owned());
    }
    if !has_keys(folder, &record) {
        missing.push(keys(folder));
        is_plural = true;
    }
    let last = missing.pop()?;
    Some(match missing.as_slice() {
        [] if !is_plural => format!("{last} is gone"),
        [] => format!("{last} are gone"),
        others => format!("{} and {last} are gone", others.join(", ")),
    })
}

/// Returns the agents that are gone, and whether one name stands for all of them.
fn agents(run: &ClusterObjects, record: &ClusterRecord) -> (Vec<String>, bool) {
    let mut gone = Vec::new();
    for agent in &record.agents {
        let is_there = run
            .containers
            .iter()
            .any(|container| container.name == agent.container);
        if !is_there {
            gone.push(format!("`{}`", agent.plan.name));
        }
    }
    if !gone.is_empty() && gone.len() == record.agents.len() {
        return (vec!["all its containers".to_owned()], true);
    }
    (gone, false)
}

fn has_keys(folder: &ClusterFolder, record: &ClusterRecord) -> bool {
    let files = folder.cli_files(&record.spec.region);
    let is_there = [&files.ca, &files.certificate, &files.key]
        .iter()
        .all(|path| path.exists());
    // A cluster that did not become ready may never have had a token.
    is_there && (record.phase != StartPhase::Ready || folder.has_token())
}

fn keys(folder: &ClusterFolder) -> String {
    format!("its keys (in `{}`)", folder.path().display())
}
