//! Everything about Nomad that all parts of `rehearse` need: the specification of a cluster, the
//! agents' configuration and certificates, a client for the HTTP API, and [`target::Target`], the
//! interface to a running cluster.
//!
//! This crate does not depend on Docker, AWS or scenarios.

#[doc(hidden)]
pub mod advisories;
#[doc(hidden)]
pub mod agent_config;
#[doc(hidden)]
pub mod cause_of_end;
#[doc(hidden)]
pub mod causes;
pub mod client;
pub mod companion;
pub mod directory;
#[doc(hidden)]
pub mod emulation;
#[doc(hidden)]
pub mod environment;
#[doc(hidden)]
pub mod escape;
#[doc(hidden)]
pub mod exit;
#[doc(hidden)]
pub mod files;
#[doc(hidden)]
pub mod finding;
#[doc(hidden)]
pub mod interrupt;
#[doc(hidden)]
pub mod inventory;
#[doc(hidden)]
pub mod journal;
#[doc(hidden)]
pub mod listing;
pub mod measure;
#[doc(hidden)]
pub mod owner;
pub mod poll;
#[doc(hidden)]
pub mod readable;
#[doc(hidden)]
pub mod relay;
#[doc(hidden)]
pub mod secrets;
#[doc(hidden)]
pub mod setting;
#[doc(hidden)]
pub mod slowness;
pub mod spec;
#[doc(hidden)]
pub mod spelling;
#[doc(hidden)]
pub mod spent;
pub mod target;
pub mod time_scale;
pub mod timeline;
#[doc(hidden)]
pub mod tls;
#[doc(hidden)]
pub mod token_wait;
#[doc(hidden)]
pub mod twin;
