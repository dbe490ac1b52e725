//! Why user data set up no agent when it was executed here.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use rehearse_plan::lists::quoted;

/// The reasons, by the address of their machine.
pub type NoAgents = BTreeMap<String, NoAgent>;

/// Why user data set up no agent. `missing` are the programs and files that only the machine's own image may have.
#[derive(Clone, Debug)]
pub enum NoAgent {
    /// It is no script, for this reason.
    NothingToRun(String),
    /// The recording lacks its machine.
    NotRecorded,
    /// It failed before it started an agent.
    Failed {
        ended: String,
        missing: BTreeSet<String>,
    },
    /// It succeeded, but wrote no configuration, or only a part of one.
    NoConfiguration {
        missing: BTreeSet<String>,
        has_own_image: bool,
    },
}

impl NoAgent {
    /// Returns whether the user data itself did not fail.
    pub fn is_silent(&self) -> bool {
        matches!(self, Self::NoConfiguration { .. })
    }

    /// Returns the first program or file that was missing.
    pub fn first_missing(&self) -> Option<&str> {
        match self {
            Self::Failed { missing, .. } | Self::NoConfiguration { missing, .. } => {
                missing.first().map(String::as_str)
            }
            Self::NothingToRun(_) | Self::NotRecorded => None,
        }
    }
}

impl fmt::Display for NoAgent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NothingToRun(why) => write!(f, "it has nothing to run: {why}"),
            Self::NotRecorded => f.write_str("it was not recorded"),
            Self::Failed { ended, missing } => {
                write!(f, "when executed here, it {ended}{}", image_hint(missing))
            }
            Self::NoConfiguration {
                missing,
                has_own_image,
            } => {
                f.write_str("when executed here, it writes no configuration files for the agent")?;
                if missing.is_empty() && *has_own_image {
                    f.write_str("; if its image contains them, name such an image with `--boot-image REFERENCE`")
                } else {
                    f.write_str(&image_hint(missing))
                }
            }
        }
    }
}

/// Returns a text about what the machine's own image must contain, with the option that helps.
fn image_hint(missing: &BTreeSet<String>) -> String {
    if missing.is_empty() {
        return String::new();
    }
    format!(
        "; the machine's own image must contain {}: use `--boot-image REFERENCE` with an image that does",
        quoted(missing)
    )
}
