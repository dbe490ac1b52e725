//! Programs that use a released version of these crates must still compile, and work.
//!
//! `released/` uses every public path, function, field, variant and trait of every release. Nothing in it runs: the
//! test is that it compiles. If you move an item, re-export it at its old path; if you rename it, keep the old name as
//! an alias. Users may list all fields or variants of a type, so it gets no more unless it is `#[non_exhaustive]` or
//! has a private one. That includes `Step`, `Fault`, `Condition` and `Capability`.
//!
//! After a release, add to `released/` with `ci/public_api.py COMMIT`, which leaves out hidden items. Never edit it.

// Some of the items exist only there.
#![cfg(target_os = "linux")]
// A removed feature is an unknown `cfg`.
#![deny(unexpected_cfgs)]

mod outside_target;
#[allow(
    dead_code,
    deprecated,
    let_underscore_drop,
    non_snake_case,
    unreachable_code,
    unreachable_patterns,
    unused,
    clippy::all,
    clippy::too_many_lines
)]
#[rustfmt::skip]
mod released;

/// Returns a value of any type, for code that is compiled but never run.
fn any<T>() -> T {
    unreachable!("this code is only compiled")
}
