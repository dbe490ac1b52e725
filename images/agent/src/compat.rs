//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

#[doc(hidden)]
pub use rehearse_hcl::{nearest, text as hcl_text, without_mark, without_templates};
#[doc(hidden)]
pub use rehearse_jobspec::{BUILT_IN, TIME_SCALE, clock, jobspec, periodic, types, version};
#[doc(hidden)]
pub use rehearse_tools::{
    cloud, docker, grants, plant, processes, selftest, stand_in, tools, workload,
};

pub(crate) mod in_client {
    #[doc(hidden)]
    pub use rehearse_jobspec::template;
}

pub(crate) mod in_config {
    #[doc(hidden)]
    pub use rehearse_jobspec::config::{Part, hcl};
}

pub(crate) mod in_drivers_raw_exec {
    #[doc(hidden)]
    pub use rehearse_jobspec::RAW_EXEC_NOT_SIMULATED as NOT_SIMULATED;
    #[doc(hidden)]
    pub use rehearse_tools::proc::ProcessHandle;
}

pub(crate) mod in_rpc {
    #[doc(hidden)]
    pub use rehearse_tools::connection::{
        Caller, Kind, Listener, ListenerError, Tls, TlsError, TlsSettings,
    };
}

pub(crate) mod in_scheduler {
    #[doc(hidden)]
    pub use rehearse_jobspec::constraint::{matches_datacenter, meets_constraint, pattern_error};
}

pub(crate) mod in_state {
    #[doc(hidden)]
    pub use rehearse_jobspec::multierror;
}
