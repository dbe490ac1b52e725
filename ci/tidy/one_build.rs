//! Nothing is compiled twice, or for a crate that does not need it.

use std::collections::BTreeSet;
use std::process::Command;

/// Returns each dependency with its version and features, as cargo resolves them.
fn dependencies(args: &[&str]) -> BTreeSet<String> {
    let output = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(["tree", "--locked", "--prefix=none", "--format={p} [{f}]"])
        .args(args)
        .current_dir(crate::root())
        .output()
        .expect("cargo runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let text = String::from_utf8(output.stdout).expect("cargo writes UTF-8");
    text.lines()
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

#[test]
#[ignore = "downloads the crates of all features"]
fn cargo_build_and_the_tests_use_the_same_features() {
    let build = dependencies(&["--edges=normal,build"]);
    let tests = dependencies(&["--edges=normal,build,dev", "--workspace"]);
    assert!(build.len() > 100, "{build:?}");
    let differ: Vec<_> = build.difference(&tests).collect();
    assert!(
        differ.is_empty(),
        "the tests build these with other features: {differ:#?}"
    );
    let of_users = dependencies(&["--edges=normal", "--package=nomad-harness"]);
    // `aws-config` enables that feature of its own crates.
    let mut others = of_users.iter().filter(|line| !line.starts_with("aws-"));
    assert!(others.all(|line| !line.contains("test-util")));
}

#[test]
#[ignore = "downloads the crates of all features"]
fn only_the_crates_that_start_it_compile_the_simulator() {
    let of_simulator = |package: &str| {
        let all = dependencies(&[
            "--edges=normal,build,dev",
            "--all-features",
            "--package",
            package,
        ]);
        let names = all.iter().filter_map(|line| line.split(' ').next());
        names
            .filter(|name| ["rehearse-agent", "foca", "openraft"].contains(name))
            .count()
    };
    assert_eq!(of_simulator("nomad-harness"), 3);
    assert_eq!(of_simulator("rehearse-cluster"), 3);
    for name in [
        "conformance",
        "first-boot",
        "live",
        "nomad",
        "plan",
        "scenario",
        "shell",
    ] {
        assert_eq!(of_simulator(&format!("rehearse-{name}")), 0, "{name}");
    }
}

#[test]
#[ignore = "downloads the crates of all features"]
fn the_library_without_features_is_small() {
    let lines = dependencies(&[
        "--edges=normal,build",
        "--package=nomad-harness",
        "--no-default-features",
    ]);
    let crates: BTreeSet<(&str, &str)> = lines
        .iter()
        .filter_map(|line| {
            let mut words = line.split(' ');
            words.next().zip(words.next())
        })
        .collect();
    assert!((100..=320).contains(&crates.len()), "{crates:#?}");

    for optional in [
        "clap",
        "rehearse-agent",
        "rehearse-conformance",
        "rehearse-first-boot",
        "rehearse-live",
        "rehearse-terraform",
    ] {
        let is_compiled = crates.iter().any(|(name, _)| *name == optional);
        assert!(!is_compiled, "{optional}");
    }
}
