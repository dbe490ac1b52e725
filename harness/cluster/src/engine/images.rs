//! Loads each image into the Docker engine only once. The names, sizes and times of its files show
//! whether it was already made, so a later start does not read the programs again.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rehearse_nomad::files;
use semver::Version;
use serde::{Deserialize, Serialize};

use super::{EngineContext, EngineError};
use crate::docker::archive::{ImageArchive, ImageRecipe};
use crate::docker::{LayerPlan, labels};
use crate::progress::ProgressEvent;

/// How many images are remembered. Older ones are made again.
const REMEMBERED_MAX: usize = 64;

/// What is remembered about an image that was made here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ImageRecord {
    pub(super) name: String,
    /// The version of Nomad in it, if it was checked.
    pub(super) version: Option<Version>,
    /// Whether the built-in program runs in it, if it was checked.
    #[serde(default)]
    pub(super) tools: Option<bool>,
}

/// The file that stores the records, by the fingerprints of the images.
pub(super) struct ImageCache {
    path: PathBuf,
}

impl ImageCache {
    pub(super) fn of(context: &EngineContext<'_>) -> Self {
        Self {
            path: context.environment.cache_root.join("images.json"),
        }
    }

    pub(super) fn get(&self, fingerprint: &str) -> Option<ImageRecord> {
        self.read().remove(fingerprint)
    }

    /// Stores a record. If the cache cannot be written, the next start only takes longer.
    pub(super) fn put(&self, fingerprint: &str, known: &ImageRecord) {
        let mut all = self.read();
        while all.len() >= REMEMBERED_MAX {
            all.pop_first();
        }
        all.insert(fingerprint.to_owned(), known.clone());
        let text = serde_json::to_string_pretty(&all).expect("text and versions are JSON");
        if let Err(error) = replace(&self.path, &text) {
            tracing::debug!(%error, path = %self.path.display(), "image cache not written");
        }
    }

    fn read(&self) -> BTreeMap<String, ImageRecord> {
        std::fs::read_to_string(&self.path)
            .ok()
            .and_then(|text| serde_json::from_str(&text).ok())
            .unwrap_or_default()
    }
}

/// Writes a file so that a reader sees either the old or the new text.
fn replace(path: &Path, text: &str) -> std::io::Result<()> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let new_file = path.with_extension(format!("{}.tmp", std::process::id()));
    std::fs::write(&new_file, text)?;
    std::fs::rename(&new_file, path)
}

/// Loads the image into the engine if it is not there yet, and returns its record.
pub(super) async fn ensure_image(
    context: &EngineContext<'_>,
    recipe: ImageRecipe,
) -> Result<ImageRecord, EngineError> {
    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let memory = ImageCache::of(context);
    if let Some(known) = memory.get(&fingerprint)
        && is_there(context, &known.name).await?
    {
        return Ok(known);
    }
    let origin = recipe.labels.get(labels::ORIGIN).cloned();
    let sealing = tokio::task::spawn_blocking(move || recipe.seal(super::assembly::REPOSITORY));
    let archive = sealing
        .await
        .expect("sealing an image does not panic")
        .map_err(EngineError::Assembly)?;
    let known = ImageRecord {
        name: archive.name().to_owned(),
        version: None,
        tools: None,
    };
    // Two processes that make the same image at the same time would disturb each other.
    let _lock = lock(context, "images.lock").await;
    if !is_there(context, &known.name).await? {
        load(context, archive).await?;
        if let Some(origin) = origin {
            forget_older(context, &origin, &known.name).await;
        }
    }
    memory.put(&fingerprint, &known);
    Ok(known)
}

/// How long to wait for another process that makes an image. After that, this process makes its own.
const MAKING_MAX: Duration = Duration::from_mins(10);

/// Waits until no other process holds the lock file `name` in this cache. Returns `None` if locking is not
/// possible.
pub(super) async fn lock(context: &EngineContext<'_>, name: &str) -> Option<File> {
    std::fs::create_dir_all(&context.environment.cache_root).ok()?;
    let file = File::create(context.environment.cache_root.join(name)).ok()?;
    let is_ours = files::lock_within(&file, MAKING_MAX, || {}).await.ok()?;
    is_ours.then_some(file)
}

async fn is_there(context: &EngineContext<'_>, name: &str) -> Result<bool, EngineError> {
    Ok(context.docker.image(name).await?.is_some())
}

async fn load(context: &EngineContext<'_>, archive: ImageArchive) -> Result<(), EngineError> {
    let name = archive.name().to_owned();
    context.progress.report(ProgressEvent::Image {
        name: name.clone(),
        bytes: Some(archive.size()),
    });
    let recipe = archive.recipe();
    if let Some(base) = recipe.base.clone() {
        let plan = LayerPlan {
            name: name.clone(),
            base,
            platform: context.arch.platform(),
            env: recipe.env.clone(),
            labels: recipe.labels.clone(),
            tool: labels::of_tool(&uuid::Uuid::new_v4().simple().to_string()),
        };
        context.docker.layer_image(&plan, archive.layer()).await?;
    } else {
        context.docker.load_image(&name, archive.stream()).await?;
    }
    let loaded = context.docker.image(&name).await?;
    // Some engines report success although they refused the archive.
    let found = loaded.map_or_else(|| "nothing".to_owned(), |image| image.arch);
    if found == context.arch.to_string() {
        Ok(())
    } else {
        Err(EngineError::ImageArch {
            reference: name,
            found,
            expected: context.arch,
        })
    }
}

/// Returns whether an image contains a copy of a test program that is gone, or has not started a cluster for a while.
/// Its origin may never come again, because cargo gives a test program another name when its dependencies change.
fn is_of_old_test(origin: &str) -> bool {
    const UNUSED_MAX: Duration = Duration::from_hours(1);
    let Some((start, _)) = origin.split_once(".rehearse/rehearse-agent") else {
        return false;
    };
    let Some((_, program)) = start.rsplit_once(" /") else {
        return false;
    };
    // Each use of the copy writes this file.
    match std::fs::metadata(format!("/{program}.rehearse/lock")).and_then(|lock| lock.modified()) {
        Ok(used) => used.elapsed().is_ok_and(|unused| unused > UNUSED_MAX),
        Err(error) => error.kind() == std::io::ErrorKind::NotFound,
    }
}

/// Removes older images from the same source, because each build of the program makes a new one, and those of old
/// test programs. The engine keeps those that a container uses.
pub(super) async fn forget_older(context: &EngineContext<'_>, origin: &str, newest: &str) {
    let Ok(images) = context.docker.images(&[(labels::ORIGIN, None)]).await else {
        return;
    };
    let older = images
        .into_iter()
        .filter(|image| {
            labels::get(&image.labels, labels::ORIGIN)
                .is_some_and(|other| other == origin || is_of_old_test(other))
        })
        .flat_map(|image| image.tags)
        .filter(|tag| tag != newest && labels::is_own_tag(tag));
    for tag in older {
        if let Err(error) = context.docker.remove_image(&tag).await {
            tracing::debug!(%error, tag, "older image stays");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_test_program_that_is_gone_or_long_unused_is_old() {
        let target = tempfile::tempdir().unwrap();
        let folder = target.path().join("my crate/shop-1f.rehearse");
        let origin = format!(
            "binary amd64 /bin/nomad {}/rehearse-agent",
            folder.display()
        );
        assert!(is_of_old_test(&origin));
        std::fs::create_dir_all(&folder).unwrap();
        let lock = File::create(folder.join("lock")).unwrap();
        lock.set_modified(std::time::UNIX_EPOCH).unwrap();
        assert!(is_of_old_test(&origin));
        File::create(folder.join("lock")).unwrap();
        assert!(!is_of_old_test(&origin));
        assert!(!is_of_old_test("simulator amd64 /gone/rehearse"));
    }
}
