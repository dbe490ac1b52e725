//! Checks the current version of a job.

use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;

use super::Condition;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;

/// The syntax in scripts.
pub const WORD: Keyword<Condition> = Keyword {
    name: "version",
    about: "the job has this version number; the first one is 0, and a revert makes a new one",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("number", ArgumentType::Count, "the version number"),
    ],
    takes: &[],
    build: |args| Condition::Version {
        job: args.text("job"),
        number: args.count("number"),
    },
};

/// Checks that the job has this version. If its version is already higher, the condition can never become
/// true.
pub async fn look(agents: &AgentDirectory, job: &str, number: u64) -> PollOutcome<String> {
    let version = answer!(agents.ask(|api| async move { api.job(job).await }).await).version;
    let seen = format!("`{job}` is at version {version}");
    if version == number {
        PollOutcome::Done(seen)
    } else if version > number {
        PollOutcome::Never(seen)
    } else {
        PollOutcome::NotYet(seen)
    }
}
