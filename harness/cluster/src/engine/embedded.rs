//! Makes a program that uses this crate, e.g. a user's test, also the program in the containers. So nothing has to be
//! installed, and that program always has the library's version.
//!
//! The containers get a copy of the program, with a mark at its end. A function that runs before `main` looks for the
//! mark, and then runs a tool or the simulator instead of the tests.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

#[cfg(feature = "simulator")]
use agent::main as run_part;
#[cfg(not(feature = "simulator"))]
use rehearse_tools::program::main as run_part;
use tokio::signal::unix::{SignalKind, signal};

use super::elf;
use crate::docker::archive::named;

const MARK: &[u8; 24] = b"this is a rehearse-agent";
/// Where an ELF header says where the section headers are, and how many. They are not copied.
const SECTION_FIELDS: [(u64, usize); 2] = [(0x28, 8), (0x3c, 4)];

/// Whether [`before_main`] has run. If not, it would not run in a copy either.
static LOOKS_FOR_MARK: AtomicBool = AtomicBool::new(false);

ctor::declarative::ctor! {
    #[ctor(unsafe)]
    fn start() {
        before_main();
    }
}

fn before_main() {
    match has_mark(Path::new("/proc/self/exe")) {
        Ok(true) => std::process::exit(run_agent()),
        Ok(false) => LOOKS_FOR_MARK.store(true, Ordering::Relaxed),
        Err(_) => {}
    }
}

fn has_mark(program: &Path) -> io::Result<bool> {
    let (file, mut end) = (File::open(program)?, [0; MARK.len()]);
    let at = file.metadata()?.len().saturating_sub(MARK.len() as u64);
    file.read_exact_at(&mut end, at)?;
    Ok(end == *MARK)
}

fn run_agent() -> i32 {
    // Rust ignores SIGPIPE only from `main` on. Tokio's handler stays after its runtime is dropped.
    if let Ok(runtime) = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build()
    {
        drop(runtime.block_on(async { signal(SignalKind::pipe()) }));
    }
    // With musl, the standard library knows the arguments only from `main` on.
    let line = fs::read("/proc/self/cmdline").unwrap_or_default();
    let line = String::from_utf8_lossy(&line);
    let words = line.split_terminator('\0').map(str::to_owned);
    let code = run_part(&rehearse_tools::tools::arguments_of(words));
    let number = (0..=u8::MAX).find(|number| ExitCode::from(*number) == code);
    number.map_or(1, i32::from)
}

/// Returns the copy of this program, which is beside it, so that `cargo clean` removes it.
pub(super) fn program(this: &Path) -> io::Result<PathBuf> {
    if !LOOKS_FOR_MARK.load(Ordering::Relaxed) {
        return Err(io::Error::other(
            "a copy of this program cannot run in containers: set REHEARSE_AGENT to the path of `rehearse`",
        ));
    }
    let folder = this.with_extension("rehearse");
    up_to_date_copy(this, &folder).map_err(|error| named(&folder, &error))
}

/// Returns when the agent inside a program was compiled. The copy never runs the tests, so editing them must not replace
/// it and its image. Cargo keeps this crate and the agent's beside a test; elsewhere, the program's own time counts.
fn agent_built_at(this: &Path) -> io::Result<SystemTime> {
    let (linked, mut newest) = (fs::metadata(this)?.modified()?, None);
    for entry in fs::read_dir(this.with_file_name("."))?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.ends_with(".rlib")
            && (name.starts_with("libagent-") || name.starts_with("librehearse_cluster-"))
        {
            newest = newest.max(entry.metadata().and_then(|meta| meta.modified()).ok());
        }
    }
    Ok(newest.map_or(linked, |library| library.min(linked)))
}

fn up_to_date_copy(this: &Path, folder: &Path) -> io::Result<PathBuf> {
    fs::create_dir_all(folder)?;
    // Tests run at the same time.
    let lock = File::create(folder.join("lock"))?;
    lock.lock()?;
    let (copy, built) = (folder.join("rehearse-agent"), agent_built_at(this)?);
    if fs::metadata(&copy).and_then(|meta| meta.modified()).ok() == Some(built) {
        return Ok(copy);
    }
    // Most of a test program is information for debuggers, which would make every image slow to load.
    let loaded = elf::read(this).map_err(io::Error::other)?.loaded;
    let new = folder.join("new");
    let mut file = File::options()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o755)
        .open(&new)?;
    io::copy(&mut File::open(this)?.take(loaded), &mut file)?;
    file.write_all(MARK)?;
    for (at, length) in SECTION_FIELDS {
        file.write_all_at(&vec![0; length], at)?;
    }
    file.set_modified(built)?;
    drop(file);
    fs::rename(&new, &copy)?;
    Ok(copy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_library_makes_the_agent_a_new_one() {
        let folder = tempfile::tempdir().unwrap();
        let build = |name: &str, seconds| {
            let time = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
            File::create(folder.path().join(name))
                .unwrap()
                .set_modified(time)
                .unwrap();
            agent_built_at(&folder.path().join("test")).unwrap()
        };
        assert_ne!(build("test", 2), build("test", 3), "without the library");
        let first = build("libagent-1.rlib", 1);
        assert_eq!(build("test", 4), first);
        let not_linked_yet = build("libagent-1.rlib", 5);
        assert!(![first, not_linked_yet].contains(&build("test", 6)));
    }

    #[test]
    fn a_copy_of_a_test_program_is_the_agent() {
        let (this, folder) = (
            std::env::current_exe().unwrap(),
            tempfile::tempdir().unwrap(),
        );
        let copy = up_to_date_copy(&this, folder.path()).unwrap();
        let run = |args: &[&str]| {
            std::process::Command::new(&copy)
                .args(args)
                .output()
                .unwrap()
        };
        assert!(run(&["df", "-kP", "/"]).status.success());
        let has_simulator = run(&["agent", "-help"]).status.success();
        assert_eq!(has_simulator, cfg!(feature = "simulator"));
        assert_eq!(run(&["unknown"]).status.code(), Some(2));
        assert!(!has_mark(&this).unwrap());
    }
}
