//! Replaces `namespaces.rs` on systems other than Linux, where agents always run in containers.

use std::io;
use std::process::ExitCode;

pub const HOLDER: &str = "namespaces";

pub fn namespaces(_: &[String]) -> ExitCode {
    crate::usage("only Linux has namespaces", "")
}

pub(super) fn join(_: &std::path::Path, _: &str) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
