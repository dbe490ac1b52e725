//! No dependency may need a newer Rust than our crates state.

use std::collections::BTreeSet;
use std::process::Command;

fn cargo(args: &[&str]) -> String {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(args)
        .current_dir(crate::root())
        .output()
        .expect("cargo starts");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{printed}");
    String::from_utf8(output.stdout).expect("names are text")
}

/// Returns the major and minor number of a Rust version.
fn rust(version: &str) -> (u32, u32) {
    let mut parts = version
        .split('.')
        .map(|part| part.parse().expect("a number"));
    let mut next = || parts.next().unwrap_or(0);
    (next(), next())
}

/// Returns the dependencies of the crate `name` that need a newer Rust than `limit`.
fn too_new(metadata: &serde_json::Value, name: &str, limit: (u32, u32)) -> Vec<String> {
    // `cargo metadata` has the features of the whole workspace, and so more dependencies than one crate's build.
    let tree = cargo(&[
        "tree",
        "--locked",
        "--edges=normal,build",
        "--prefix=none",
        "--package",
        name,
    ]);
    let built: BTreeSet<&str> = tree.lines().collect();
    assert!(built.len() > 50, "{name} is built of {built:?} only");

    let mut found = Vec::new();
    for package in metadata["packages"].as_array().expect("a list") {
        let text = |key: &str| package[key].as_str().unwrap_or_default();
        let id = format!("{} v{}", text("name"), text("version"));
        let is_built = built
            .iter()
            .any(|line| line.split(" (").next() == Some(&id));
        if is_built
            && let Some(wanted) = package["rust_version"].as_str()
            && rust(wanted) > limit
        {
            found.push(format!("{id} wants Rust {wanted}"));
        }
    }
    found
}

/// Returns the `rust-version` of a crate.
fn stated(metadata: &serde_json::Value, name: &str) -> (u32, u32) {
    let packages = metadata["packages"].as_array().expect("a list");
    let own = packages
        .iter()
        .find(|package| package["name"] == name && package["source"].is_null())
        .expect("a crate of ours");
    rust(own["rust_version"].as_str().expect("it states its Rust"))
}

#[test]
#[ignore = "downloads the crates of all features"]
fn no_dependency_needs_a_newer_rust_than_its_crate_states() {
    // Only for this platform, because crates for others are not downloaded.
    let platform = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
    let metadata = cargo(&[
        "metadata",
        "--format-version",
        "1",
        "--locked",
        "--filter-platform",
        &platform,
    ]);
    let metadata: serde_json::Value = serde_json::from_str(&metadata).expect("it is JSON");
    for name in ["rehearse-agent", "nomad-harness"] {
        let bad = too_new(&metadata, name, stated(&metadata, name));
        assert_eq!(
            bad,
            Vec::<String>::new(),
            "of {name}; cargo update --precise takes an older one"
        );
    }
    // Planted fault: a crate that states an older Rust than its dependencies need.
    assert!(!too_new(&metadata, "rehearse-agent", (1, 60)).is_empty());
}
