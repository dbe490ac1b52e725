//! What `rehearse run` gives to a run, besides its options.

use std::collections::BTreeMap;

use crate::own_job::Application;

/// Shorter values would be found in harmless texts.
const SECRET_LENGTH_MIN: usize = 6;

/// The user's application, and the permission to run commands.
#[derive(Default)]
pub struct Extras {
    /// The user's jobs, if the scenario runs them.
    pub application: Option<Application>,
    /// Whether the user has given jobs that this scenario cannot run.
    pub ignores_jobs: bool,
    /// The environment variables for commands on this machine; `None` if no command may run.
    pub command_variables: Option<BTreeMap<String, String>>,
    /// The IDs of the existing jobs that the run may replace; `None` for all.
    pub replaceable_jobs: Option<Vec<String>>,
    /// Texts that the report must not contain.
    pub secrets: Vec<String>,
    /// The user's configurations that an upgrade must accept.
    pub agent_files: Vec<AgentFiles>,
    /// What Nomad does not support in the cluster's upgrade.
    pub unsupported: Vec<String>,
}

/// The configuration of one of the user's agents.
#[derive(Clone)]
pub struct AgentFiles {
    /// Its name in messages.
    pub name: String,
    /// Paths and texts, in the order in which the agent reads them.
    pub files: Vec<(String, String)>,
}

impl Extras {
    /// Returns the output of a program of the user without the secrets that are known.
    #[must_use]
    pub fn without_secrets(&self, text: &str) -> String {
        let secrets = self
            .secrets
            .iter()
            .filter(|one| one.len() >= SECRET_LENGTH_MIN);
        secrets.fold(text.to_owned(), |text, secret| {
            text.replace(secret, "(secret)")
        })
    }
}
