//! Guesses what a machine's image contains: runs the user data again with more in the image until it works.

use rehearse_cluster::docker::DockerEngine;
use rehearse_plan::aws::Image;

use super::container::{Brings, boot_once};
use super::{BootError, Booted, Subject, Terms, runnable, usual};

/// Part of each note about the image that replaces the machine's own.
pub const RUNS_AS: &str = "so it runs as";

/// Programs of images that contain Consul or Vault.
const CONSUL_PROGRAMS: &[&str] = &["consul", "run-consul", "vault", "run-vault"];

/// Runs a machine's user data. Runs it a second time if `terms` requires that and the first run
/// succeeded. If the user data needs something that it does not install, the machine's image must
/// contain it. Then it runs again with the machine's Packer template, or with Nomad installed.
///
/// # Errors
///
/// [`BootError`]. A failure of the user data itself is not an error. The container is always removed.
pub async fn boot(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
) -> Result<Booted, BootError> {
    let leaves_none = |booted: &Booted| super::agent_files(booted).is_empty();
    let works = |made: &Booted| !leaves_none(made) && (made.is_well() || super::starts_agent(made));
    let image = subject.image.as_deref();
    let mut by_template = None;
    if let Some(image) = image.filter(|image| image.is_needed(&subject.user_data)) {
        let made = boot_made(docker, subject, terms, image).await?;
        if works(&made) {
            return Ok(made);
        }
        by_template = Some(made);
    }
    let plain = boot_once(docker, subject, terms, Brings::Usual).await?;
    // Without `set -e`, a script may succeed although a program is missing. It then creates no configuration.
    let names_nomad = subject.user_data.contains("nomad") || subject.user_data.is_empty();
    let by_image = subject.is_agent && image.is_some();
    let silent = (names_nomad || by_image) && leaves_none(&plain);
    if plain.is_well() && !silent {
        return Ok(plain);
    }
    if let Some(image) = image.filter(|_| by_template.is_none()) {
        let made = boot_made(docker, subject, terms, image).await?;
        if works(&made) {
            return Ok(made);
        }
        by_template = Some(made);
    }
    if runnable::installs_nomad(&subject.user_data) && plain.lacks_any_of(CONSUL_PROGRAMS) {
        let mut booted = boot_once(docker, subject, terms, Brings::Consul).await?;
        if works(&booted) {
            booted.notes.push(format!(
                "it does not install Consul, {RUNS_AS} if the image contained Consul and Vault"
            ));
            return Ok(booted);
        }
    }
    // If something is still missing with the template, the cause is the template or this program, not
    // the user data.
    let by_template = by_template.filter(|made| !made.is_well() && !plain.all_missing().is_empty());
    let lacks = silent || plain.lacks_nomad();
    let installs = runnable::installs_nomad(&subject.user_data);
    let is_folder = |path: &String| path.trim_end_matches('/') == "/etc/nomad.d";
    let lacks_folder =
        !subject.is_stock && super::missing_agent_files(&plain).iter().any(is_folder);
    if (!lacks || installs) && !lacks_folder {
        return Ok(by_template.unwrap_or(plain));
    }
    let mut booted = boot_once(docker, subject, terms, Brings::Nomad).await?;
    let wanted = usual::wanted(&booted);
    if !wanted.is_empty() {
        let subject = usual::with_files(subject, &wanted);
        let mut usual = boot_once(docker, &subject, terms, Brings::Agent).await?;
        usual.notes.push(usual::note(&wanted));
        return Ok(usual);
    }
    if leaves_none(&booted) {
        if let Some(made) = by_template {
            return Ok(made);
        }
        if plain.is_well() {
            return Ok(plain);
        }
    }
    let lacking = match installs {
        true => "create Nomad's folder",
        false => "install Nomad",
    };
    booted.notes.push(format!(
        "it does not {lacking}, {RUNS_AS} if the image contained Nomad, its user and its folders"
    ));
    Ok(booted)
}

/// Runs user data on a machine that was prepared by its Packer template.
async fn boot_made(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
    image: &Image,
) -> Result<Booted, BootError> {
    let mut made = boot_once(docker, subject, terms, Brings::Template).await?;
    made.notes.extend(of_template(image));
    Ok(made)
}

/// Returns the notes for a machine that was prepared by its Packer template.
fn of_template(image: &Image) -> Vec<String> {
    let template = image.template.display();
    let made =
        format!("it needs files of its image, {RUNS_AS} on the image that `{template}` creates");
    let unread = image.unread.iter();
    let unread = unread.map(|kind| format!("the provisioner `{kind}` of `{template}` is not run"));
    std::iter::once(made).chain(unread).collect()
}
