//! Pulls the images of jobs.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rehearse_cluster::docker::{DockerError, DockerErrorKind, ImageFacts, RegistryLogin};
use rehearse_job::adapt::{self, ClusterFeatures, TaskImage};
use rehearse_nomad::escape;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Pull;
use tokio::sync::OnceCell;

use super::launch::JobCluster;
use crate::failure::Failure;

/// Time between two messages about a pull.
const MESSAGE_EVERY: Duration = Duration::from_secs(5);
const MB: u64 = 1_000_000;

type SharedResult = Arc<OnceCell<Result<(), DockerError>>>;

/// The pulls that have begun. All tasks with the same image and login share one.
#[derive(Default)]
pub(super) struct Pulls(Mutex<Vec<(TaskImage, SharedResult)>>);

impl Pulls {
    fn of(&self, image: &TaskImage) -> SharedResult {
        let mut all = lock(&self.0);
        if let Some((_, result)) = all.iter().find(|(other, _)| other == image) {
            return Arc::clone(result);
        }
        let result = SharedResult::default();
        all.push((image.clone(), Arc::clone(&result)));
        result
    }
}

/// Pulls the images that are missing. Records those that could not be pulled, with the reason. Fails if a
/// registry rejects the password in the job's file.
pub(super) async fn pull_images(
    site: &JobCluster<'_>,
    file: &str,
    images: Vec<TaskImage>,
    offer: &mut ClusterFeatures,
) -> Result<(), Failure> {
    for image in images {
        let name = &image.name;
        // If the engine does not respond, the client will report it.
        let Ok(local) = site.target.docker().image(name).await else {
            continue;
        };
        if let Some(ImageFacts { arch, .. }) = local {
            if site.target.lacks_emulator(&arch).await {
                let why = format!("it is for {arch}, for which this engine has no emulator");
                offer.no_image.insert(image.name, why);
            }
            continue;
        }
        if site.target.record().spec.pull == Pull::Never {
            let why = format!(
                "it is not on this machine, and {} was given",
                UserOption::Pull.with("never")
            );
            offer.no_image.insert(image.name, why.to_owned());
            continue;
        }
        if image.is_made_up {
            let why = "it is not on this machine, and a part of its name is a placeholder";
            offer.no_image.insert(image.name, why.to_owned());
            continue;
        }
        if image
            .login
            .as_ref()
            .is_some_and(adapt::TaskImageLogin::is_of_client)
        {
            continue;
        }
        let result = site.pulls.of(&image);
        let Err(error) = result.get_or_init(|| pull(site, &image)).await else {
            continue;
        };
        let why = error.source.to_string();
        if error.trouble == DockerErrorKind::Permission
            && let Some(adapt::TaskImageLogin { user, .. }) = &image.login
        {
            return Err(Failure::input(format!(
                "{file}: the registry of `{name}` rejects the password of `{user}` in `auth`: {why}"
            )));
        }
        if error.trouble == DockerErrorKind::NotFound {
            offer.unknown_images.insert(name.clone());
        }
        offer.no_image.insert(image.name, why);
    }
    Ok(())
}

/// Returns the login of the job, unless only a client knows it.
pub(super) fn login(image: &TaskImage) -> Option<RegistryLogin> {
    let known = image.login.clone().filter(|login| !login.is_of_client());
    known.map(|login| RegistryLogin {
        user: login.user,
        secret: login.password,
    })
}

/// Pulls an image, and prints the progress and the reason of a failure.
async fn pull(site: &JobCluster<'_>, image: &TaskImage) -> Result<(), DockerError> {
    let (name, docker) = (&image.name, site.target.docker());
    (site.progress)(&format!("pulling `{name}`"));
    let last_message = Mutex::new(Instant::now());
    let progress = |received: u64, total: u64| {
        let mut last = lock(&last_message);
        if last.elapsed() >= MESSAGE_EVERY {
            *last = Instant::now();
            let (received, total) = (received / MB, total / MB);
            (site.progress)(&format!("pulling `{name}`: {received} of {total} MB"));
        }
    };
    let Err(mut error) = docker.pull_for_job(name, login(image), &progress).await else {
        return Ok(());
    };
    if error.trouble == DockerErrorKind::OtherPlatform
        && let Some(archs) = docker.registry_archs(name, login(image)).await
        && let Some(arch) = archs.first()
    {
        error.source.0 += &format!("; try `docker pull --platform linux/{arch} {name}`");
    }
    let warning = format!("warning: cannot pull `{name}`: {}", error.source);
    (site.progress)(&escape::line(&warning));
    Err(error)
}
