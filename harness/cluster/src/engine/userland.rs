//! A small set of usual programs, copied from this machine into images. Scripts, and jobs with the
//! driver `raw_exec`, expect a shell and the usual programs.

use std::path::PathBuf;

use rehearse_nomad::spec::Arch;

use super::{EngineContext, assembly, shim};
use crate::docker::archive::{ArchiveContent, ImageRecipe};

/// Programs that scripts expect: those of POSIX, and others that every distribution has.
pub(super) const PROGRAMS: &[&str] = &[
    "sh",
    "bash",
    "awk",
    "base64",
    "basename",
    "cat",
    "chgrp",
    "chmod",
    "chown",
    "cmp",
    "cp",
    "comm",
    "cut",
    "date",
    "dd",
    "diff",
    "dirname",
    "echo",
    "env",
    "expr",
    "false",
    "find",
    "fold",
    "getent",
    "grep",
    "gzip",
    "head",
    "hostname",
    "id",
    "install",
    "join",
    "jq",
    "kill",
    "ln",
    "ls",
    "md5sum",
    "mkdir",
    "mkfifo",
    "mktemp",
    "mv",
    "nproc",
    "nl",
    "od",
    "openssl",
    "paste",
    "printf",
    "ps",
    "pwd",
    "readlink",
    "realpath",
    "rm",
    "rmdir",
    "sed",
    "seq",
    "sha1sum",
    "sha256sum",
    "sha512sum",
    "shuf",
    "sleep",
    "sort",
    "split",
    "stat",
    "sync",
    "tac",
    "tail",
    "tar",
    "tee",
    "test",
    "timeout",
    "touch",
    "tr",
    "true",
    "uname",
    "uniq",
    "wc",
    "whoami",
    "xargs",
];
/// Programs that are shell scripts on many machines, so that they cannot be copied: name and text.
const SCRIPTS: &[(&str, &str)] = &[
    ("gunzip", "#!/bin/sh\nexec gzip -d \"$@\"\n"),
    ("which", include_str!("which.sh")),
];
/// The folder for programs in an image.
pub(super) const BIN: &str = "/usr/bin";

/// Additional programs for jobs.
const FOR_JOBS: &[&str] = &["curl"];

/// The system's own programs are preferred, so that images do not depend on what is active in a shell.
const SYSTEM_FOLDERS: [&str; 2] = ["/usr/bin", "/bin"];

/// Returns whether the containers have this machine's architecture, but this machine has no shell for them.
pub(super) fn is_missing(context: &EngineContext<'_>) -> bool {
    Arch::host() == Some(context.arch)
        && !add_program(BIN, &mut ImageRecipe::new(context.arch), context, "sh")
}

/// Adds the programs to an image for agents, as far as this machine has them.
pub(super) fn add(recipe: &mut ImageRecipe, context: &EngineContext<'_>) {
    if !cfg!(target_os = "linux") || Arch::host() != Some(context.arch) {
        return;
    }
    for name in PROGRAMS.iter().chain(FOR_JOBS) {
        add_program(BIN, recipe, context, name);
    }
    add_scripts(recipe);
    recipe.link("/bin", "usr/bin");
}

/// Adds the programs that are short shell scripts.
pub(super) fn add_scripts(recipe: &mut ImageRecipe) {
    for (name, text) in SCRIPTS {
        let content = ArchiveContent::Text((*text).to_owned());
        recipe.file(&format!("{BIN}/{name}"), 0o755, content);
    }
}

/// Adds one program with its libraries to an image. Returns whether this machine has one that can run there. Scripts
/// cannot, because they need the programs that they call.
pub(super) fn add_program(
    destination: &str,
    recipe: &mut ImageRecipe,
    context: &EngineContext<'_>,
    name: &str,
) -> bool {
    let on_path = context
        .environment
        .path
        .iter()
        .flat_map(std::env::split_paths);
    let folders = SYSTEM_FOLDERS.iter().map(PathBuf::from).chain(on_path);
    let mut programs = folders
        .map(|folder| folder.join(name))
        .filter(|path| !shim::is_shim(path));
    programs.any(|program| {
        let added = assembly::check_program(context, &program).and_then(|head| {
            assembly::add_program(recipe, &format!("{destination}/{name}"), &program, &head)
        });
        added.is_ok()
    })
}
