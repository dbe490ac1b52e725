//! Checks the files of this repository, without compiling them: `cargo test --workspace --test tidy`.

mod changes;
mod example;
mod forgotten_files;
mod layers;
mod links;
mod one_build;
mod promises;
mod rust_version;
mod test_jobs;
mod workflows;

use std::path::Path;

/// Returns the top of the repository.
fn root() -> &'static Path {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.ancestors().nth(2).expect("this crate is in `ci/`")
}

/// Returns the text of a file of the repository.
fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the paths and texts of the files that match a pattern, which starts at the top.
fn read_all(pattern: &str) -> Vec<(String, String)> {
    let top = glob::Pattern::escape(root().to_str().expect("the path is text"));
    let mut files = Vec::new();
    for path in glob::glob(&format!("{top}/{pattern}")).expect("the pattern is valid") {
        let path = path.expect("the folder can be read");
        let path = path.strip_prefix(root()).expect("it is below the top");
        let path = path.display().to_string();
        let text = read(&path);
        files.push((path, text));
    }
    assert!(!files.is_empty(), "no file matches `{pattern}`");
    files
}
