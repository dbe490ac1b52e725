//! Keeps what a failed test has seen: the logs of its agents, its reports and its files.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A temporary folder that is also the `XDG_STATE_HOME` of a test's commands. If the test fails, the logs of its
/// clusters and a copy of the folder are kept, and the clusters are removed so that they do not disturb the next test.
pub struct TestFolder(tempfile::TempDir);

impl TestFolder {
    pub fn new() -> Self {
        Self(tempfile::tempdir().expect("there is a place for temporary files"))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns the folder in which the evidence is now.
    fn keep_evidence(&self) -> io::Result<PathBuf> {
        let of_all = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("failed-tests");
        fs::create_dir_all(&of_all)?;
        let name = crate::needs::current_test().replace("::", "-") + "-";
        let place = tempfile::TempDir::with_prefix_in(name, of_all)?.keep();
        for cluster in self.clusters() {
            let log = File::create(place.join(format!("{cluster}.log")))?;
            self.rehearse(["logs", &cluster], &log)?;
            self.rehearse(["down", &cluster], &log)?;
        }

        // The clusters' keys have gone with them.
        let mut copy = Command::new("cp");
        copy.arg("-RP").arg(self.path().join(".")).arg(&place);
        copy.status()?;
        Ok(place)
    }

    fn clusters(&self) -> Vec<String> {
        let entries = fs::read_dir(self.path().join("rehearse"));
        let entries = entries.into_iter().flatten().flatten();
        let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
        names.filter(|name| !name.starts_with('.')).collect()
    }

    /// An error of the command is evidence, too.
    fn rehearse(&self, args: [&str; 2], log: &File) -> io::Result<()> {
        let mut command = Command::new(env!("CARGO_BIN_EXE_rehearse"));
        command.args(args).env("XDG_STATE_HOME", self.path());
        command.stdout(log.try_clone()?).stderr(log.try_clone()?);
        command.status().map(drop)
    }
}

impl Drop for TestFolder {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        match self.keep_evidence() {
            Ok(place) => eprintln!("logs and reports of this test: {}", place.display()),
            Err(error) => eprintln!("cannot keep the logs of this test: {error}"),
        }
    }
}
