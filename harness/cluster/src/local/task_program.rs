//! Brings a program of the user to the tasks that run it.

use std::fs;
use std::path::Path;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;

use super::LocalCluster;
use super::folder::disk;
use super::upgrade::UpgradeError;
use crate::engine::{EngineError, ProgramProvider};
use crate::progress::ProgressReporter;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// In the cluster's folder: the archives that all clients have got.
const UPLOADED: &str = "task-programs";

impl LocalCluster {
    /// Returns the path at which a task finds the program, and the image for a task in a container.
    pub async fn provide_program(
        &self,
        program: &Path,
        in_container: bool,
    ) -> Result<(String, Option<String>), Error> {
        static UPLOADING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let name = program.file_name().unwrap_or_default().to_string_lossy();
        let program = program.canonicalize()?;
        if self.docker.processes().is_some() {
            return Ok((program.display().to_string(), None));
        }
        let clients = Vec::from_iter(self.task_runners());
        let arch = clients.first().ok_or("the cluster has no client")?.arch;
        let (environment, progress) = (Environment::of_process(), ProgressReporter::silent());
        let supply = ProgramProvider::new(&environment, self.docker.as_ref(), &progress);
        if in_container {
            let at = format!("/usr/local/bin/{name}");
            let image = supply.task_image(arch, &program, &at).await;
            return Ok((at, Some(image.map_err(|error| with_advice(error, arch))?)));
        }
        let files = supply.task_files(arch, &program, &name);
        let (folder, archive) = files.map_err(|error| with_advice(error, arch))?;
        let uploaded = self.folder.path().join(UPLOADED);
        let copy = uploaded.join(folder.replace('/', "_"));
        let _alone = UPLOADING.lock().await;
        if !copy.exists() {
            for client in clients {
                self.upload(&client.name, archive.clone()).await?;
            }
            fs::create_dir_all(uploaded)?;
            fs::write(copy, archive)?;
        }
        Ok((format!("{folder}/{name}"), None))
    }

    /// Gives the programs to the container of an agent that is added or upgraded.
    pub(super) async fn upload_programs(&self, container: &str) -> Result<(), UpgradeError> {
        let uploaded = self.folder.path().join(UPLOADED);
        if !uploaded.exists() {
            return Ok(());
        }
        for copy in fs::read_dir(&uploaded).map_err(disk("read", &uploaded))? {
            let archive = copy.and_then(|copy| fs::read(copy.path()));
            let archive = archive.map_err(disk("read", &uploaded))?;
            self.docker.upload(container, archive.into()).await?;
        }
        Ok(())
    }
}

fn with_advice(error: EngineError, arch: Arch) -> Error {
    if !matches!(
        error,
        EngineError::Elf { .. } | EngineError::OtherArch { .. }
    ) {
        return error.into();
    }
    let target = match arch {
        Arch::Amd64 => "x86_64-unknown-linux-musl",
        Arch::Arm64 => "aarch64-unknown-linux-musl",
        Arch::S390x => "s390x-unknown-linux-gnu",
    };
    format!(
        "{}. Tasks run in Linux containers: link it statically for the target `{target}`, e.g. with `cargo zigbuild`, \
         and give that file to `Job::program`. On Linux, `ClusterBuilder::as_processes` runs `raw_exec` and `exec` tasks without them",
        with_causes(&error)
    )
    .into()
}
