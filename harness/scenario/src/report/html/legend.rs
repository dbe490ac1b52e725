//! The symbols of the timeline, and the legend of those that a run has.

use std::collections::BTreeSet;

use super::tables::enclosed;

/// A kind of bar, band or dot. The legend has them in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Symbol {
    Leader,
    Follower,
    Ready,
    Ineligible,
    ReportsNoLeader,
    Silent,
    Fault,
    Leaderless,
    Running,
    Healthy,
    Unhealthy,
    Stopping,
    WaitsForRestart,
    Change,
    Reachability,
    Crash,
    Deployment,
}

impl Symbol {
    fn class_and_meaning(self) -> (&'static str, &'static str) {
        match self {
            Self::Leader => ("leader", "leader"),
            Self::Follower => ("follower", "follower"),
            Self::Ready => ("ready", "ready"),
            Self::Ineligible => ("ineligible", "ineligible"),
            Self::ReportsNoLeader => ("no-leader", "reports no leader"),
            Self::Silent => ("silent", "silent or down"),
            Self::Fault => ("fault", "fault"),
            Self::Leaderless => ("leaderless", "no leader"),
            Self::Running => ("unchecked", "allocation runs"),
            Self::Healthy => ("running", "allocation is healthy"),
            Self::Unhealthy => ("unhealthy", "allocation is unhealthy"),
            Self::Stopping => ("stopping", "allocation is being stopped"),
            Self::WaitsForRestart => ("waiting", "task waits for its restart"),
            Self::Change => ("dot", "leader, allocation or task changes"),
            Self::Reachability => ("dot reach", "agent stops or starts to respond"),
            Self::Crash => ("dot died", "agent or task crashes"),
            Self::Deployment => ("dot deployment", "deployment changes"),
        }
    }
}

/// The symbols that have been drawn.
#[derive(Default)]
pub(super) struct Legend(BTreeSet<Symbol>);

impl Legend {
    /// Adds a symbol, and returns the CSS class that draws it.
    pub(super) fn add(&mut self, symbol: Symbol) -> &'static str {
        self.0.insert(symbol);
        let (class, _) = symbol.class_and_meaning();
        class
    }

    pub(super) fn html(&self) -> String {
        let mut entries = String::new();
        for symbol in &self.0 {
            let (class, meaning) = symbol.class_and_meaning();
            entries += &format!("<span><i class=\"{class}\"></i>{meaning}</span>");
        }
        enclosed("<p class=\"legend\">", &entries, "</p>\n")
    }
}
