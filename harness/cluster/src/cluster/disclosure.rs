//! Says what a passing test has not proved, although test runners hide its output.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::sync::{Mutex, PoisonError};

use rehearse_nomad::escape;
use rehearse_nomad::owner::OwnerProcess;

use crate::local::saved_logs::{report_root, test_name};

/// Adds a text to the summary, and shows it unless this process has done that before.
pub fn disclose(text: &str) {
    static SAID: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let text = escape::lines(text);
    record(&text);
    let mut said = SAID.lock().unwrap_or_else(PoisonError::into_inner);
    if said.insert(text.clone()) {
        // `cargo test` would hide the output of `eprint!` when the test passes.
        drop(io::stderr().write_all(format!("rehearse: {text}\n").as_bytes()));
    }
}

/// Adds a text to `target/rehearsals/tests.txt`.
fn record(text: &str) {
    if let Err(error) = append(&format!("{}: {text}\n", test_name())) {
        eprintln!("warning: cannot write the summary of the tests: {error}");
    }
}

fn append(line: &str) -> io::Result<()> {
    fs::create_dir_all(report_root())?;
    let path = report_root().join("tests.txt");
    let mut file = File::options()
        .read(true)
        .append(true)
        .create(true)
        .open(path)?;
    file.lock()?;
    let mut before = String::new();
    file.read_to_string(&mut before)?;
    // The tests of one run have the same parent: cargo, or nextest.
    let title = format!(
        "# run {}\n",
        OwnerProcess::of_process(std::os::unix::process::parent_id())
    );
    if !before.starts_with(&title) {
        file.set_len(0)?;
        file.write_all(title.as_bytes())?;
    } else if before.contains(&format!("\n{line}")) {
        return Ok(());
    }
    file.write_all(line.as_bytes())
}
