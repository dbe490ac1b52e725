//! One program for all tests, so that it is linked once.

mod choices;
mod consul;
#[cfg(feature = "database")]
mod database;
mod deployer;
mod failures;
mod faults;
mod rehearsals;
mod service;
mod shared;
mod terraform;

use nomad_harness::Job;

const PROGRAM: &str = env!("CARGO_BIN_EXE_shop");

fn shop() -> Job {
    Job::file("jobs/shop.nomad.hcl").program("shop", PROGRAM)
}
