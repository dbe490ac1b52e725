//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use crate::target::Capability;

impl Capability {
    /// The old name of [`Capability::how_to_enable`].
    #[must_use]
    pub fn had_by(self) -> Option<&'static str> {
        self.how_to_enable()
    }
}

pub(crate) mod in_agent_config {
    #[doc(hidden)]
    pub use crate::agent_config::{ReportedConfig as Told, parse_agent_self as told};
}

pub(crate) mod in_client {
    #[doc(hidden)]
    pub use crate::client::SharedAddress as Place;
}

pub(crate) mod in_spec {
    #[doc(hidden)]
    pub use crate::spec::{
        PLACEHOLDER as STAND_IN, PLACEHOLDER_ADDRESS as STAND_IN_ADDRESS,
        PLACEHOLDER_INSTANCE as STAND_IN_INSTANCE,
    };
}

pub(crate) mod in_spelling {
    #[doc(hidden)]
    pub use rehearse_hcl::nearest;
}

pub(crate) mod in_target {
    #[doc(hidden)]
    pub use crate::target::{CertificateKind as Paper, ExecOutput as Said};
}
