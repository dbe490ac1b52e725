//! Stores what boots and runs have seen on real Nomad, so that other tests can judge it again without a cluster.
//!
//! `ci/nightly.sh recordings` makes all of them again, and fails if a verdict changes. With `REHEARSE_TEST_UPDATE=1`, it also
//! replaces the files in `tests/recordings/`.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::Sandbox;

const SHIM: &str = "#!/bin/sh\n# Shim for";

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/recordings/{name}.json"))
}

pub fn read(name: &str) -> Value {
    let text = std::fs::read(path(name)).unwrap_or_else(|error| {
        panic!("`{name}`: {error} (hint: REHEARSE_TEST_UPDATE=1 ci/nightly.sh recordings)")
    });
    serde_json::from_slice(&text).unwrap()
}

/// Replaces a stored recording, if that is wanted.
pub fn keep(name: &str, recording: &Value) {
    if std::env::var_os("REHEARSE_TEST_UPDATE").is_some() {
        std::fs::write(path(name), format!("{recording}\n")).unwrap();
    }
}

/// Runs a command. Returns its exit code, its output, and what it has seen.
pub async fn record(
    sandbox: &Sandbox,
    mut command: tokio::process::Command,
) -> (i32, String, Value) {
    let file = sandbox.folder.path().join("recording.json");
    command.env("REHEARSE_TEST_RECORDING", &file);
    let (code, out, err) = sandbox.texts(command).await;
    let printed = err + &out;
    let mut recording = serde_json::from_slice(&std::fs::read(&file).expect(&printed)).unwrap();
    shrink(&mut recording);
    (code, printed, recording)
}

/// Nomad lists every field of a job, and most are null. And each program that user data installs is a copy of our shims.
fn shrink(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(shrink);
        }
        Value::Array(items) => items.iter_mut().for_each(shrink),
        Value::String(text) if text.starts_with(SHIM) => text.truncate(SHIM.len()),
        _ => {}
    }
}
