//! The usual ways to end a check.

use rehearse_nomad::client::ApiError;
use rehearse_nomad::poll::PollOutcome;

/// Like `?` for the result of a request, in a function that returns a [`PollOutcome`].
macro_rules! answer {
    ($result:expr) => {
        match $result {
            Ok(answer) => answer,
            Err(error) => return PollOutcome::failed(&error),
        }
    };
}
pub(crate) use answer;

/// Is done as soon as a request has an answer.
pub(crate) fn answered<T>(answer: Result<T, ApiError>) -> PollOutcome<T> {
    or_error(answer.map(PollOutcome::Done))
}

pub(crate) fn or_error<T>(seen: Result<PollOutcome<T>, ApiError>) -> PollOutcome<T> {
    seen.unwrap_or_else(|error| PollOutcome::failed(&error))
}

pub(crate) fn done_if(is_true: bool, seen: String) -> PollOutcome<String> {
    if is_true {
        PollOutcome::Done(seen)
    } else {
        PollOutcome::NotYet(seen)
    }
}
