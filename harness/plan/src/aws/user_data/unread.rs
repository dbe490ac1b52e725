//! The parts of user data whose effect is not known here.

use std::fmt;

use serde::{Serialize, Serializer};

use super::jinja::OPERATORS_MAX;

/// A part of user data that is not read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnreadPart {
    /// A key of `#cloud-config`.
    Key(String),
    /// A Jinja template that is too long to be rendered.
    LongTemplate,
    /// Anything else, with a description.
    Other(String),
}

impl UnreadPart {
    /// Returns whether it only sets up users, groups or SSH.
    pub(crate) fn is_about_accounts(&self) -> bool {
        matches!(self, Self::Key(key) if key == "users" || key == "groups" || key.starts_with("ssh_"))
    }
}

impl fmt::Display for UnreadPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => write!(f, "`{key}` of `#cloud-config`"),
            Self::LongTemplate => write!(
                f,
                "a Jinja template with more than {OPERATORS_MAX} operators and branches"
            ),
            Self::Other(description) => f.write_str(description),
        }
    }
}

impl Serialize for UnreadPart {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
