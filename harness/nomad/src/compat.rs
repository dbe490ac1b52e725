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

pub(crate) mod in_advisories {
    #[doc(hidden)]
    pub use crate::advisories::AdvisoryKind as Kind;
}

pub(crate) mod in_agent_config {
    #[doc(hidden)]
    pub use crate::agent_config::ServerSecrets as Secrets;
    #[doc(hidden)]
    pub use crate::agent_config::{ReportedConfig as Told, parse_agent_self as told};
}

pub(crate) mod in_client {
    #[doc(hidden)]
    pub use crate::client::SharedAddress as Place;
}

pub(crate) mod in_directory {
    #[doc(hidden)]
    pub use crate::directory::{AgentDirectory as Directory, AgentWithApi as Entry};
}

pub(crate) mod in_emulation {
    #[doc(hidden)]
    pub use crate::emulation::{
        BrokenEmulation as NotWorking, EmulationFailure as Fault, EmulationProbeEnd as End,
        EmulationSpeed as Rates, WorkingEmulation as Working,
    };
}

pub(crate) mod in_escape {
    #[doc(hidden)]
    pub use crate::escape::EscapedLines as Lines;
}

pub(crate) mod in_journal {
    #[doc(hidden)]
    pub use crate::journal::{JournalFile as Journal, NumberedJournalEntry as Numbered};
}

pub(crate) mod in_owner {
    #[doc(hidden)]
    pub use crate::owner::OwnerProcess as Owner;
}

pub(crate) mod in_poll {
    #[doc(hidden)]
    pub use crate::poll::PollOutcome as Look;
}

pub(crate) mod in_slowness {
    #[doc(hidden)]
    pub use crate::slowness::EmulationSlowdown as Slowness;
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

pub(crate) mod in_spent {
    #[doc(hidden)]
    pub use crate::spent::TimeSpent as Spent;
}

pub(crate) mod in_target {
    #[doc(hidden)]
    pub use crate::target::{CertificateKind as Paper, ExecOutput as Said};
}

pub(crate) mod in_timeline {
    #[doc(hidden)]
    pub use crate::timeline::{
        AgentStatePeriod as Stretch, AgentStatePeriods as Stretches,
        ReportedAgentState as Standing, RequestBucket as Slice, RequestSample as Sample,
        RequestSeries as Series, TimelineEvent as Event, TimelineEventKind as Kind,
        TimelineListener as Listener, TimelineRecorder as Recorder,
    };
}

pub(crate) mod in_tls {
    #[doc(hidden)]
    pub use crate::tls::{CertificateAndKey as Pair, CertificateAuthority as Authority};
}
