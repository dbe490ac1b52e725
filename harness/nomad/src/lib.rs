//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Everything about Nomad that all parts of `rehearse` need: the specification of a cluster, the
//! agents' configuration and certificates, a client for the HTTP API, and [`target::Target`], the
//! interface to a running cluster.
//!
//! This crate does not depend on Docker, AWS or scenarios.

pub mod accept;
pub mod advisories;
pub mod agent_config;
pub mod cause_of_end;
pub mod causes;
pub mod client;
pub mod companion;
pub mod directory;
pub mod emulation;
pub mod environment;
pub mod escape;
pub mod exit;
pub mod files;
pub mod finding;
pub mod interrupt;
pub mod inventory;
pub mod journal;
pub mod listing;
pub mod lists;
pub mod load;
pub mod measure;
pub mod mutex;
pub mod owner;
pub mod poll;
pub mod readable;
pub mod relay;
pub mod remedy;
pub mod secrets;
pub mod sentence;
pub mod setting;
pub mod slowness;
pub mod spec;
pub mod spelling;
pub mod spent;
pub mod target;
pub mod time_scale;
pub mod timeline;
pub mod tls;
pub mod token_wait;
pub mod twin;
pub mod width;
