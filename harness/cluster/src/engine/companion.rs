//! Gets Consul or Vault in the same ways as Nomad. Each has an image of its own, for the engine's own architecture.

use std::path::{Path, PathBuf};

use rehearse_nomad::companion::Product;
use rehearse_nomad::spec::{Arch, Pull};
use semver::Version;
use serde::{Deserialize, Serialize};

pub use super::companion_error::CompanionError;
use super::images::{self, ImageCache};
use super::{
    EngineContext, EngineError, EngineRequest, ProgramProvider, ReleaseError, assembly, binary,
    image, shim,
};

/// Where Consul or Vault comes from. Default: the program on `PATH`, or else the newest known release.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Source {
    /// A program for Linux.
    pub binary: Option<PathBuf>,
    /// The release to download, or the version that the program must have.
    pub version: Option<Version>,
}

impl Source {
    /// Uses this program.
    pub fn binary(path: impl Into<PathBuf>) -> Self {
        Self {
            binary: Some(path.into()),
            version: None,
        }
    }

    /// Downloads and verifies this release.
    pub fn version(version: Version) -> Self {
        Self {
            binary: None,
            version: Some(version),
        }
    }
}

/// A Consul or Vault program in a Docker image.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct InstalledCompanion {
    pub image: String,
    pub arch: Arch,
    pub version: Version,
}

/// Returns the oldest version that Nomad works with, and the newest known release.
fn versions(product: Product) -> (Version, Version) {
    match product {
        Product::Consul => (Version::new(1, 8, 0), Version::new(2, 0, 4)),
        Product::Vault => (Version::new(1, 11, 0), Version::new(2, 0, 4)),
    }
}

/// Returns the program's path in its image.
pub(crate) fn path_of(product: Product) -> String {
    format!("/usr/local/bin/{}", product.command())
}

impl ProgramProvider<'_> {
    pub(crate) async fn companion(
        &self,
        product: Product,
        source: &Source,
        request: &EngineRequest,
        arch: Arch,
    ) -> Result<InstalledCompanion, CompanionError> {
        let context = self.context(arch);
        let mut local = source.binary.clone();
        if local.is_none() && source.version.is_none() {
            local = binary::on_path(&context, product.command());
        }
        let mut path = match local {
            Some(path) => shim::resolve(context.environment, context.time_limit(), path).await,
            None => download(&context, product, source, request).await?,
        };
        if path.is_dir() {
            path.push(product.command());
        }
        let path = path.canonicalize().unwrap_or(path);
        let loaded = load(&context, product, &path).await;
        let (image, version) = loaded.map_err(|source| CompanionError::Program {
            product,
            source: source.into(),
        })?;
        let (oldest, _) = versions(product);
        let problem = match (version, &source.version) {
            (Err(said), _) => format!("is not {product}: `version` printed `{said}`"),
            (Ok(found), Some(expected)) if found != *expected => {
                format!("is {product} {found}, expected {expected}")
            }
            (Ok(found), _) if found < oldest => {
                format!("is {product} {found}, but Nomad needs {oldest} or later")
            }
            (Ok(version), _) => {
                return Ok(InstalledCompanion {
                    image,
                    arch,
                    version,
                });
            }
        };
        Err(CompanionError::Unusable(format!(
            "`{}` {problem}",
            path.display()
        )))
    }
}

async fn download(
    context: &EngineContext<'_>,
    product: Product,
    source: &Source,
    request: &EngineRequest,
) -> Result<PathBuf, CompanionError> {
    let version = source.version.clone().unwrap_or(versions(product).1);
    let (releases, arch) = (request.releases(), context.arch);
    let cached = releases.cached_product(product.command(), &version, arch);
    if cached.is_none() && context.pull == Pull::Never {
        return Err(CompanionError::DownloadForbidden { product, version });
    }

    let report = |progress| context.report_download(progress);
    let fetched = releases
        .fetch_product(product.command(), &version, arch, &report)
        .await;
    fetched.map_err(|error| match error {
        ReleaseError::NoSuchVersion { base, .. } | ReleaseError::NotBuilt { base, .. } => {
            CompanionError::Unusable(format!(
                "{product} {version} does not exist for {arch} at {base}"
            ))
        }
        error => CompanionError::Release {
            product,
            version,
            source: error.into(),
        },
    })
}

/// Returns the image, and the program's version or what it printed instead.
async fn load(
    context: &EngineContext<'_>,
    product: Product,
    path: &Path,
) -> Result<(String, Result<Version, String>), EngineError> {
    let elf = assembly::check_program(context, path)?;
    let mut recipe = assembly::base(context.arch);
    assembly::add_program(&mut recipe, &path_of(product), path, &elf)?;
    assembly::set_origin(&mut recipe, product.command(), &[path]);
    let fingerprint = recipe.fingerprint().map_err(EngineError::Assembly)?;
    let mut known = images::ensure_image(context, recipe).await?;
    if let Some(version) = known.version {
        return Ok((known.name, Ok(version)));
    }
    let output = image::run_once(context, &known.name, &[&path_of(product), "version"]).await?;
    let version = binary::version_in(&product.to_string(), &output);
    known.version = version.clone().ok();
    ImageCache::of(context).put(&fingerprint, &known);
    Ok((known.name, version))
}
