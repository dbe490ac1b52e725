//! One program for all tests, so that it is linked once.

mod choices;
mod database;
mod failures;
mod faults;
mod jobs;
mod rehearsals;
mod shared;
mod terraform;
