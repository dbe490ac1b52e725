//! The usual ways to end a check.

use crate::poll::Look;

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

pub(crate) fn done_if(is_true: bool, seen: String) -> Look<String> {
    if is_true {
        Look::Done(seen)
    } else {
        Look::NotYet(seen)
    }
}
