//! Asks again if an answer comes too early, and gives up a log that stays silent.

use std::time::{Duration, Instant};

use bollard::errors::Error;
use futures::stream::{self, BoxStream, StreamExt as _};
use rehearse_nomad::poll;

use crate::docker::{DockerError, DockerErrorKind, ExecChunk};

/// How long an engine may send nothing while a log is read to its current end.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// How long Podman may take to clean up after a container that has ended.
const SETTLED_WITHIN: Duration = Duration::from_secs(5);
const SETTLED_INTERVAL: Duration = Duration::from_millis(50);

/// Repeats a request until the answer is valid for Docker's API. Podman reports the state `stopped` for
/// a container that has ended and is not cleaned up yet, which Docker's API does not have.
pub(super) async fn retry_unknown_state<T, F>(ask: impl Fn() -> F) -> Result<T, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let begin = Instant::now();
    loop {
        match ask().await {
            Err(Error::JsonDataError { .. }) if begin.elapsed() < SETTLED_WITHIN => {
                poll::rest(SETTLED_INTERVAL).await;
            }
            result => return result,
        }
    }
}

/// Ends a log with an error if nothing is received for [`SILENCE_MAX`].
pub(super) fn with_silence_limit(
    log: BoxStream<'static, Result<ExecChunk, DockerError>>,
    id: String,
) -> BoxStream<'static, Result<ExecChunk, DockerError>> {
    let pieces = stream::unfold(Some((log, id)), |open| async {
        let (mut log, id) = open?;
        match tokio::time::timeout(SILENCE_MAX, log.next()).await {
            Ok(piece) => Some((piece?, Some((log, id)))),
            Err(_) => {
                let why = format!("received nothing for {SILENCE_MAX:?}");
                let error =
                    DockerErrorKind::Unreachable.error("read the log of container", &id, why);
                Some((Err(error), None))
            }
        }
    });
    pieces.boxed()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[tokio::test]
    async fn a_request_is_repeated_if_the_answer_has_an_unknown_state() {
        let requests = std::cell::Cell::new(0);
        let stopped = || async {
            requests.set(requests.get() + 1);
            match requests.get() {
                1 => Err(Error::JsonDataError {
                    message: "unknown variant `stopped`".to_owned(),
                    column: 631,
                }),
                _ => Ok(()),
            }
        };
        retry_unknown_state(stopped).await.unwrap();
        assert_eq!(requests.get(), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn a_log_that_does_not_end_is_an_error() {
        let piece = || Ok(ExecChunk::Out(Bytes::from_static(b"line")));
        let whole = stream::iter([piece(), piece()]).boxed();
        let read = with_silence_limit(whole, "c".to_owned());
        assert_eq!(read.collect::<Vec<_>>().await.len(), 2);
        let stuck = stream::iter([piece()]).chain(stream::pending()).boxed();
        let read: Vec<_> = with_silence_limit(stuck, "c".to_owned()).collect().await;
        assert_eq!(read.len(), 2);
        let error = read[1].as_ref().unwrap_err();
        assert_eq!(error.trouble, DockerErrorKind::Unreachable);
        assert!(error.to_string().contains("log of container"), "{error}");
    }
}
