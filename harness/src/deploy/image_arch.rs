//! Checks that a job's images exist for the architecture of the clients. The engine would run an image of any
//! architecture that it can, also for an emulated client.

use rehearse_cluster::local::LocalCluster;
use rehearse_job::adapt::{self, Assumption, FittedJob, TaskImage, WithheldParts};
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::spec::Pull;
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::step::{Step, Submit};

enum Mismatch {
    Mistake(String),
    Assumption(Assumption),
}

async fn mismatch(cluster: &LocalCluster, image: &TaskImage) -> Option<Mismatch> {
    let name = &image.name;
    let clients = super::nodes(cluster);
    let (client, docker) = (clients.first()?, cluster.docker());
    let wanted = Vec::from_iter(clients.iter().map(|client| client.arch.to_string()));
    let fits = |arch: &String| wanted.contains(arch);
    let local = docker.image(name).await.ok()?.map(|image| image.arch);
    if local.as_ref().is_some_and(fits) || docker.processes().is_some() {
        return None;
    }
    let mut archs = Vec::from_iter(local.clone());
    // On a laptop with arm64, images for amd64 are usual, and nobody has said that production has arm64.
    let is_usual = local.is_some() && !client.emulated;
    if !is_usual && !image.is_made_up && cluster.record().spec.pull != Pull::Never {
        let login = super::pull::login(image);
        archs = docker.registry_archs(name, login).await.unwrap_or(archs);
    }
    if !is_usual && !archs.is_empty() && !archs.iter().any(fits) {
        return Some(Mismatch::Mistake(format!(
            "the image `{name}` was found only for {}, and the clients have {}",
            archs.join(", "),
            client.arch
        )));
    }
    // A client's pull gets the image for the engine's own architecture.
    let ran = local.or_else(|| client.emulated.then(|| "its own architecture".to_owned()))?;
    Some(Mismatch::Assumption(Assumption::ImageArch([
        name.clone(),
        client.arch.to_string(),
        ran,
    ])))
}

/// Checks the images of one of the user's jobs. `is_named` says whether the user has named the clients' architecture.
pub(super) async fn check_job(
    cluster: &LocalCluster,
    images: &[TaskImage],
    is_named: bool,
    job: &mut FittedJob,
) {
    // Clients are emulated only on request.
    let is_named = is_named || super::nodes(cluster).iter().any(|client| client.emulated);
    for image in images {
        let Some(mismatch) = mismatch(cluster, image).await else {
            continue;
        };
        for setting_path in job.paths_of_image(&image.name) {
            match &mismatch {
                // Production may have the image's architecture. The pull has failed, so the task has a stand-in.
                Mismatch::Mistake(_) if !is_named => {}
                Mismatch::Mistake(why) => job.changes.mistake(setting_path, why),
                Mismatch::Assumption(_)
                    if job
                        .stand_ins
                        .iter()
                        .any(|task| task == setting_path.owner()) => {}
                Mismatch::Assumption(fact) => job.changes.assume(setting_path, fact.clone(), ""),
            }
        }
    }
}

/// Checks the jobs that a scenario submits itself.
pub(crate) async fn check_steps(cluster: &LocalCluster, steps: &[Step], request: &mut RunRequest) {
    let mut open = Vec::from_iter(steps);
    while let Some(step) = open.pop() {
        match step {
            Step::Submit(Submit { name, hcl, .. }) if hcl.contains("docker") => {
                let images = adapt::read(hcl, &Values::default())
                    .map(|job| job.images(&WithheldParts::default()))
                    .unwrap_or_default();
                for image in &images {
                    match mismatch(cluster, image).await {
                        Some(Mismatch::Mistake(why)) => request
                            .mistakes
                            .push(RunFindingKind::Problem.with(why).of_job(name)),
                        Some(Mismatch::Assumption(fact)) => {
                            let assumed =
                                RunFindingKind::Assumed.with(fact.statement()).of_job(name);
                            let remedy = "To test it, get the image with `docker pull --platform`";
                            request.findings.push(assumed.with_remedy(". ", remedy));
                        }
                        None => {}
                    }
                }
            }
            other => open.extend(other.inner()),
        }
    }
}
