//! Guesses what a machine's image contains: runs the user data again with more in the image until it works.

use rehearse_cluster::docker::DockerEngine;
use rehearse_plan::aws::Image;

use super::container::{ImageContent, boot_once};
use super::{BootError, Booted, Subject, Terms, scripts, usual};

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
    let works = |booted: &Booted| {
        !has_no_config(booted) && (booted.is_well() || super::starts_agent(booted))
    };
    let image = subject.image.as_deref();
    let mut with_template = None;
    if let Some(image) = image.filter(|image| image.is_needed(&subject.user_data)) {
        let booted = boot_with_template(docker, subject, terms, image).await?;
        if works(&booted) {
            return Ok(booted);
        }
        with_template = Some(booted);
    }
    let plain = boot_once(docker, subject, terms, ImageContent::Usual).await?;
    // Without `set -e`, a script may succeed although a program is missing. It then creates no configuration.
    let mentions_nomad = subject.user_data.contains("nomad") || subject.user_data.is_empty();
    let agent_from_image = subject.is_agent && image.is_some();
    let fails_silently = (mentions_nomad || agent_from_image) && has_no_config(&plain);
    if plain.is_well() && !fails_silently {
        return Ok(plain);
    }
    if let Some(image) = image.filter(|_| with_template.is_none()) {
        let booted = boot_with_template(docker, subject, terms, image).await?;
        if works(&booted) {
            return Ok(booted);
        }
        with_template = Some(booted);
    }
    if scripts::installs_nomad(&subject.user_data) && plain.is_any_missing(CONSUL_PROGRAMS) {
        let mut booted = boot_once(docker, subject, terms, ImageContent::Consul).await?;
        if works(&booted) {
            booted.notes.push(format!(
                "it does not install Consul, {RUNS_AS} if the image contained Consul and Vault"
            ));
            return Ok(booted);
        }
    }
    // If something is still missing with the template, the cause is the template or this program, not
    // the user data.
    let with_template =
        with_template.filter(|booted| !booted.is_well() && !plain.all_missing().is_empty());
    let needs_nomad = fails_silently || plain.is_nomad_missing();
    let installs = scripts::installs_nomad(&subject.user_data);
    let is_config_folder = |path: &String| path.trim_end_matches('/') == "/etc/nomad.d";
    let needs_folder = !subject.is_stock
        && super::missing_agent_files(&plain)
            .iter()
            .any(is_config_folder);
    if (!needs_nomad || installs) && !needs_folder {
        return Ok(with_template.unwrap_or(plain));
    }
    let fallback = with_template.or_else(|| plain.is_well().then_some(plain));
    boot_with_nomad(docker, subject, terms, fallback).await
}

fn has_no_config(booted: &Booted) -> bool {
    super::agent_files(booted).is_empty()
}

/// Runs user data on a machine whose image contains Nomad. Returns `fallback`, if there is one, when the
/// agent still has no configuration.
async fn boot_with_nomad(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
    fallback: Option<Booted>,
) -> Result<Booted, BootError> {
    let mut booted = boot_once(docker, subject, terms, ImageContent::Nomad).await?;
    let missing = usual::missing_files(&booted);
    if !missing.is_empty() {
        let subject = usual::with_files(subject, &missing);
        let mut booted = boot_once(docker, &subject, terms, ImageContent::Agent).await?;
        booted.notes.push(usual::note(&missing));
        return Ok(booted);
    }
    if let Some(fallback) = fallback.filter(|_| has_no_config(&booted)) {
        return Ok(fallback);
    }
    let omitted = match scripts::installs_nomad(&subject.user_data) {
        true => "create Nomad's folder",
        false => "install Nomad",
    };
    booted.notes.push(format!(
        "it does not {omitted}, {RUNS_AS} if the image contained Nomad, its user and its folders"
    ));
    Ok(booted)
}

/// Runs user data on a machine that was prepared by its Packer template.
async fn boot_with_template(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
    image: &Image,
) -> Result<Booted, BootError> {
    let mut booted = boot_once(docker, subject, terms, ImageContent::Template).await?;
    booted.notes.extend(template_notes(image));
    Ok(booted)
}

/// Returns the notes for a machine that was prepared by its Packer template.
fn template_notes(image: &Image) -> Vec<String> {
    let template = image.template.display();
    let note =
        format!("it needs files of its image, {RUNS_AS} on the image that `{template}` creates");
    let skipped = image
        .unread
        .iter()
        .map(|kind| format!("the provisioner `{kind}` of `{template}` is not run"));
    std::iter::once(note).chain(skipped).collect()
}
