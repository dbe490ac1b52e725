//! Makes an image by installing packages in another one, through the gateway.

use std::sync::Mutex;

use futures::TryStreamExt as _;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{Arch, Pull};
use sha2::{Digest as _, Sha256};

use super::gateway::PackageGateway;
use super::{EngineError, ProgramProvider, image, images};
use crate::docker::{ContainerPlan, DockerError, LayerPlan, labels};

const BEFORE: &str = r#"until [ -e /rehearse/door/ready ]; do sleep 0.1; done
export DEBIAN_FRONTEND=noninteractive APT_CONFIG=/rehearse/door/apt.conf
echo 'Acquire::http { Proxy "http://127.0.0.80:80"; Pipeline-Depth 0; };' >$APT_CONFIG
"#;
const AFTER: &str =
    "\nrm -rf /rehearse /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb\n";

/// Why there is no image with the packages.
#[derive(Debug, thiserror::Error)]
pub enum PackagesError {
    #[error(
        "the image `{0}` is not here, and {never} forbids to pull it: `--boot-image REFERENCE` names another one",
        never = UserOption::Pull.with("never")
    )]
    NoBase(String),
    #[error("cannot install packages in `{base}`: {why}")]
    Install { base: String, why: String },
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Docker(#[from] DockerError),
}

impl ProgramProvider<'_> {
    /// Returns the image that `script` makes of `base`. It is built only once. `run` labels the container.
    pub async fn with_packages(
        &self,
        base: &str,
        arch: Arch,
        script: &str,
        gateway: &PackageGateway,
        run: &str,
    ) -> Result<String, PackagesError> {
        let context = self.context(arch);
        let found = if self.pull == Pull::Never {
            let found = self
                .docker
                .image(base)
                .await?
                .filter(|image| image.arch == arch.to_string());
            found.ok_or_else(|| PackagesError::NoBase(base.to_owned()))?
        } else {
            image::get_image(&context, base).await?
        };
        let script = [BEFORE, script, AFTER].concat();
        let hash = hex::encode(&Sha256::digest(format!("{} {script}", found.id))[..8]);
        let name = format!("localhost/rehearse/machine:{hash}-{arch}");
        // This takes minutes, so other images do not wait for it.
        let _lock = images::lock(&context, &format!("machine-{hash}.lock")).await;
        if self.docker.image(&name).await?.is_some() {
            return Ok(name);
        }
        self.progress.note(format!(
            "installing packages in `{base}`, which takes a few minutes once"
        ));
        let origin = format!("machine {arch} {base}");
        let layer = LayerPlan {
            name,
            base: base.to_owned(),
            platform: arch.platform(),
            env: Vec::new(),
            labels: [(labels::ORIGIN.to_owned(), origin.clone())].into(),
            tool: labels::of_tool(run),
        };
        let command = vec!["/bin/sh".to_owned(), "-ec".to_owned(), script];
        let plan = ContainerPlan {
            user: "0".to_owned(),
            labels: layer.tool.clone(),
            ..ContainerPlan::alone(
                format!("rehearse-{run}-{hash}"),
                found.id,
                arch.platform(),
                command,
            )
        };
        let id = self.docker.create_container(&plan).await?;
        let built = self.install(&id, &layer, gateway).await;
        self.docker.remove_container(&id).await?;
        built?;
        images::forget_older(&context, &origin, &layer.name).await;
        Ok(layer.name)
    }

    async fn install(
        &self,
        id: &str,
        layer: &LayerPlan,
        gateway: &PackageGateway,
    ) -> Result<(), PackagesError> {
        let missed = Mutex::default();
        self.docker.start_container(id).await?;
        gateway.serve(self.docker, id, &missed).await?;
        // If the door has ended first, the script would wait for ever.
        self.docker.stop_container(id, 5).await?;
        if self.docker.wait_container(id).await? == 0 {
            return Ok(self.docker.commit(id, layer).await?);
        }
        let log: Vec<_> = self.docker.logs(id, Some(3), false).try_collect().await?;
        let why = match missed.into_inner().expect("it is not poisoned").first() {
            Some(address) => format!("cannot fetch {address}"),
            None if log.is_empty() => "it has neither Python 3 nor Perl".to_owned(),
            None => log
                .iter()
                .map(|output| String::from_utf8_lossy(output.bytes()))
                .collect(),
        };
        Err(PackagesError::Install {
            base: layer.base.clone(),
            why,
        })
    }
}
