//! Packs a program of the user, so that a task can run it.

use std::path::Path;

use rehearse_nomad::spec::Arch;
use sha2::{Digest as _, Sha256};

use super::{EngineError, ProgramProvider, assembly, images, userland};
use crate::docker::archive;

impl ProgramProvider<'_> {
    /// Returns the name of an image that has the program at the path `at`, its libraries, and the usual tools.
    pub(crate) async fn task_image(
        &self,
        arch: Arch,
        program: &Path,
        at: &str,
    ) -> Result<String, EngineError> {
        let context = self.context(arch);
        let elf = assembly::check_program(&context, program)?;
        let mut recipe = assembly::base(arch);
        userland::add(&mut recipe, &context);
        assembly::add_program(&mut recipe, at, program, &elf)?;
        assembly::set_origin(&mut recipe, "task", &[program]);
        Ok(images::ensure_image(&context, recipe).await?.name)
    }

    /// Returns a folder for clients, and an archive that puts the program and its libraries there. Another build gets
    /// another folder, so that Nomad rolls it out.
    pub(crate) fn task_files(
        &self,
        arch: Arch,
        program: &Path,
        name: &str,
    ) -> Result<(String, bytes::Bytes), EngineError> {
        let elf = assembly::check_program(&self.context(arch), program)?;
        let read = |path: &Path| std::fs::read(path).map_err(EngineError::Assembly);
        let built = program.metadata().and_then(|meta| meta.modified());
        let hash = Sha256::digest(format!("{program:?} {built:?}"));
        let folder = format!("/usr/lib/rehearse/{}", hex::encode(&hash[..6]));
        let mut files = vec![(format!("{folder}/{name}"), read(program)?)];
        for (inside, library) in assembly::needs(name, program, &elf)?.files {
            let name = inside.file_name().unwrap_or_default().to_string_lossy();
            // These must fit the client's own loader.
            if !["ld-", "libc.", "libm."]
                .iter()
                .any(|start| name.starts_with(start))
            {
                files.push((format!("{folder}/{name}"), read(&library)?));
            }
        }
        let files = files.iter().map(|(path, data)| (&path[..], &data[..]));
        Ok((folder, archive::of_files(assembly::USER, 0o755, files)))
    }
}
