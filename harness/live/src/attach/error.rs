//! The reasons why a live cluster cannot be used.

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::escape;
use rehearse_nomad::journal::JournalError;

use crate::aws::AwsError;
use crate::cluster::{ApiConnectError, AttachmentError};

/// Why a live cluster cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum AttachError {
    /// The options, files or variables are wrong, or name a cluster that must not be changed.
    #[error("{problem}")]
    Input { problem: String, hint: String },
    /// The cluster or this machine does not work as it should.
    #[error("{problem}")]
    Environment { problem: String, hint: String },
    #[error(transparent)]
    Attachment(#[from] AttachmentError),
    #[error(transparent)]
    Access(#[from] ApiConnectError),
    #[error(transparent)]
    Aws(#[from] AwsError),
    #[error(transparent)]
    Journal(#[from] JournalError),
}

impl AttachError {
    pub(super) fn input(problem: impl AsRef<str>, hint: &str) -> Self {
        Self::Input {
            problem: escape::line(problem.as_ref()),
            hint: hint.to_owned(),
        }
    }

    pub(super) fn environment(problem: impl AsRef<str>, hint: &str) -> Self {
        Self::Environment {
            problem: escape::line(problem.as_ref()),
            hint: hint.to_owned(),
        }
    }
}

impl From<ApiError> for AttachError {
    fn from(error: ApiError) -> Self {
        if error.status() == Some(403) || error.is_unknown_token() {
            let hint = "export NOMAD_TOKEN=...    # a management token: no other may read Raft's configuration";
            return Self::input(with_causes(&error), hint);
        }
        let hint = "nomad node status    # the same variables must work for it";
        Self::environment(with_causes(&error), hint)
    }
}
