//! Gives clients the artifacts of a job: the files of the user's tree, and in a closed cluster, the downloads.

use std::path::Path;

use rehearse_cluster::local::LocalCluster;
use rehearse_job::adapt::FittedJob;
use rehearse_nomad::causes::with_causes;
use serde_json::Value;

use super::UserJob;
use super::launch::JobCluster;
use crate::failure::Failure;

/// Returns a source whose host and directories only a client knows, with a word in their place.
pub(crate) fn without_interpolations(source: &str) -> String {
    let interpolation = regex::regex!(r"\$\{[^}]*\}");
    interpolation.replace_all(source, "any").into_owned()
}

/// Returns whether a job has artifacts, and gets them all without a download.
pub(super) fn are_all_tracked(job: &UserJob, cluster: &LocalCluster) -> bool {
    if job.tracked_artifacts.is_empty() || !cluster.can_serve_artifacts() {
        return false;
    }
    let mut parsed = job.file.to_json().unwrap_or_default();
    artifacts_in(&mut parsed).all(|artifact| tracked_file(job, &artifact["GetterSource"]).is_some())
}

/// Returns whether an artifact comes from the user's tree, so that its URL gets no request.
pub(super) fn is_served(job: &UserJob, artifact: &Value, cluster: &LocalCluster) -> bool {
    cluster.can_serve_artifacts() && tracked_file(job, &artifact["GetterSource"]).is_some()
}

/// Points the artifacts at the cluster's own server. In a closed cluster, one that stays as it is needs `--allow-host`.
pub(super) async fn provide(
    site: &JobCluster<'_>,
    job: &UserJob,
    fitted: &mut FittedJob,
) -> Result<(), Failure> {
    let can_serve = site.target.can_serve_artifacts();
    for artifact in artifacts_in(&mut fitted.job) {
        // They have the token for a private repository.
        if is_served(job, artifact, site.target) {
            artifact["GetterHeaders"] = Value::Null;
        }
    }

    let mut warnings = Vec::new();
    let mut has_own_files = false;
    for (setting_path, source, setting) in fitted.artifacts_mut() {
        let source = site.offer.with_attributes(&source);
        match tracked_file(job, setting) {
            Some(file) if can_serve => {
                *setting = serve(site.target, &source, file).await?.into();
                has_own_files = true;
            }
            Some(_) => {
                let why = "this artifact is a file of your repository, but on this cluster it comes from its URL";
                warnings.push((setting_path, why.to_owned()));
            }
            None if site.offer.is_closed => match site.target.provide_artifact(&source).await {
                Ok(Some(inside)) => *setting = inside.into(),
                Ok(None) => {}
                Err(error) => {
                    let why = with_causes(error.as_ref());
                    warnings.push((
                        setting_path,
                        format!("this artifact was not downloaded: {why}"),
                    ));
                }
            },
            None => {}
        }
    }

    if has_own_files {
        fitted
            .changes
            .harmless("", "artifacts that Git tracks come from your files");
    }
    for (setting_path, why) in warnings {
        fitted.changes.warn(setting_path, why);
    }
    Ok(())
}

async fn serve(cluster: &LocalCluster, source: &str, file: &Path) -> Result<String, Failure> {
    let content = std::fs::read(file).map_err(|error| {
        Failure::environment(format!(
            "cannot read the artifact `{}`: {error}",
            file.display()
        ))
    })?;
    let source = without_interpolations(source);
    let served = cluster.serve_artifact(&source, &content).await;
    served.map_err(Failure::environment)
}

fn tracked_file<'j>(job: &'j UserJob, source: &Value) -> Option<&'j Path> {
    Some(job.tracked_artifacts.get(source.as_str()?)?)
}

fn artifacts_in(job: &mut Value) -> impl Iterator<Item = &mut Value> {
    let tasks = items(job, "TaskGroups").flat_map(|group| items(group, "Tasks"));
    tasks.flat_map(|task| items(task, "Artifacts"))
}

fn items<'v>(owner: &'v mut Value, key: &str) -> impl Iterator<Item = &'v mut Value> + use<'v> {
    let list = owner.get_mut(key).and_then(Value::as_array_mut);
    list.into_iter().flatten()
}
