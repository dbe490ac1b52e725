//! Runs the tests of examples/cargo-test, as one test beside the others.

use crate::Sandbox;

crate::tests! {
    the_tests_of_the_example_pass_and_leave_nothing: [Docker, Namespaces, Machines, Variant],
}

/// What the runner tells this test. It would mislead the example's runners, and make cargo compile again.
const OF_THE_RUNNER: [&str; 5] = [
    "NEXTEST",
    "__NEXTEST",
    "CARGO_MANIFEST_",
    "CARGO_PKG_",
    "CARGO_BIN_",
];

async fn the_tests_of_the_example_pass_and_leave_nothing() {
    let _sandbox = Sandbox::new().await;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../ci/checks/outside.sh");
    let mut command = tokio::process::Command::new(script);
    for (name, _) in std::env::vars() {
        if OF_THE_RUNNER.iter().any(|start| name.starts_with(start)) {
            command.env_remove(name);
        }
    }
    assert!(
        command
            .arg("--in-workspace")
            .status()
            .await
            .unwrap()
            .success()
    );
}
