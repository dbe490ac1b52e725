//! The exit codes and hints of errors on a live cluster.

use rehearse_live::attach::AttachError;
use rehearse_live::aws::AwsError;
use rehearse_live::cluster::{ApiConnectError, AttachmentError, MachineError};
use rehearse_nomad::exit::Exit;

use super::Failure;

impl From<AttachError> for Failure {
    fn from(error: AttachError) -> Self {
        match error {
            AttachError::Input { problem, hint } => Self::input(problem).hint(hint),
            AttachError::Environment { problem, hint } => Self::environment(problem).hint(hint),
            AttachError::Attachment(error) => error.into(),
            AttachError::Access(error) => error.into(),
            AttachError::Aws(error) => error.into(),
            AttachError::Journal(error) => error.into(),
        }
    }
}

impl From<AttachmentError> for Failure {
    fn from(error: AttachmentError) -> Self {
        Self::new(Exit::WrongInput, error.hint(), error)
    }
}

impl From<AwsError> for Failure {
    fn from(error: AwsError) -> Self {
        Self::new(Exit::MachineProblem, error.hint(), error)
    }
}

impl From<ApiConnectError> for Failure {
    fn from(error: ApiConnectError) -> Self {
        Self::new(Exit::WrongInput, error.hint(), error)
    }
}

impl From<MachineError> for Failure {
    fn from(error: MachineError) -> Self {
        let code = match error {
            MachineError::Refused(_) | MachineError::NoAgent { .. } => Exit::WrongInput,
            MachineError::Journal(error) => return error.into(),
            _ => Exit::MachineProblem,
        };
        Self::new(code, error.hint(), error)
    }
}
