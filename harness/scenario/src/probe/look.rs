//! The usual ways to end a check.

use rehearse_nomad::client::ApiError;
use rehearse_nomad::poll::Look;

/// Like `?` for the result of a request, in a function that returns a [`Look`].
macro_rules! answer {
    ($result:expr) => {
        match $result {
            Ok(answer) => answer,
            Err(error) => return Look::failed(&error),
        }
    };
}
pub(crate) use answer;

/// Is done as soon as a request has an answer.
pub(crate) fn answered<T>(answer: Result<T, ApiError>) -> Look<T> {
    or_error(answer.map(Look::Done))
}

pub(crate) fn or_error<T>(seen: Result<Look<T>, ApiError>) -> Look<T> {
    seen.unwrap_or_else(|error| Look::failed(&error))
}

pub(crate) fn done_if(is_true: bool, seen: String) -> Look<String> {
    if is_true {
        Look::Done(seen)
    } else {
        Look::NotYet(seen)
    }
}
