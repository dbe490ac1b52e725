//! Checks the current version of a job.

use rehearse_nomad::directory::Directory;
use rehearse_nomad::poll::Look;

use super::Condition;
use crate::grammar::{Arg, Type, Word};
use crate::probe::look::answer;

/// The syntax in scripts.
pub const WORD: Word<Condition> = Word {
    name: "version",
    about: "the job has this version number; the first one is 0, and a revert makes a new one",
    args: &[
        Arg::required("job", Type::Job, "the job"),
        Arg::required("number", Type::Count, "the version number"),
    ],
    takes: &[],
    build: |args| Condition::Version {
        job: args.text("job"),
        number: args.count("number"),
    },
};

/// Checks that the job has this version. If its version is already higher, the condition can never become
/// true.
pub async fn look(agents: &Directory, job: &str, number: u64) -> Look<String> {
    let version = answer!(agents.ask(|api| async move { api.job(job).await }).await).version;
    let seen = format!("`{job}` is at version {version}");
    if version == number {
        Look::Done(seen)
    } else if version > number {
        Look::Never(seen)
    } else {
        Look::NotYet(seen)
    }
}
