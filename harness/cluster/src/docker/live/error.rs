//! Names the action, the object and the kind of problem in errors of the client library.

use bollard::errors::Error;

use crate::docker::{DockerError, DockerErrorKind};

/// Adds the action, the object and the kind of problem to an error.
pub(in crate::docker) fn wrap(action: &'static str, object: &str, error: Error) -> DockerError {
    let message = match &error {
        Error::DockerResponseServerError { message, .. } => message.clone(),
        Error::DockerStreamError { error } => error.clone(),
        Error::RequestTimeoutError => "no response in time".to_owned(),
        other => innermost(other),
    };
    classify(&error, &message).error(action, object, message)
}

/// Like [`wrap`], for the pull of a job's image. The kind is `Permission` if the registry denies access, and `NotFound`
/// only if it says that the image does not exist.
pub(super) fn wrap_pull(image: &str, error: Error) -> DockerError {
    let status = match &error {
        Error::DockerResponseServerError { status_code, .. } => Some(*status_code),
        _ => None,
    };
    let mut error = wrap("pull image", image, error);
    let is_denied = match status {
        Some(401 | 403) => true,
        // Engines send 404 also for a private repository, and older ones 500 for a wrong password. An error in the
        // stream has no status.
        Some(404 | 500) | None => quotes_denial(&error.source.0),
        Some(_) => false,
    };
    if is_denied {
        error.trouble = DockerErrorKind::Permission;
    }
    error
}

/// Returns whether the engine quotes a registry that denies access. Parts of the image's name do not count.
fn quotes_denial(message: &str) -> bool {
    const PHRASES: [&str; 4] = [
        "access denied",
        "is denied",
        "401 unauthorized",
        "403 forbidden",
    ];
    let message = message.to_lowercase();
    PHRASES.iter().any(|phrase| message.contains(phrase))
        || message
            .lines()
            .flat_map(|line| line.split(": "))
            .any(|code| matches!(code, "denied" | "unauthorized"))
}

/// Waits for the answer to a request, and [wraps](wrap) its error.
pub(in crate::docker) async fn ask<T>(
    action: &'static str,
    object: &str,
    request: impl Future<Output = Result<T, Error>>,
) -> Result<T, DockerError> {
    request.await.map_err(|error| wrap(action, object, error))
}

/// Returns the text of the last cause, e.g. `No such file or directory` instead of
/// `client error (Connect)`.
fn innermost(error: &Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}

fn classify(error: &Error, message: &str) -> DockerErrorKind {
    let message = message.to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| message.contains(word));
    // The text is checked first: engines send all of these with status 500, some versions with 400 or
    // 409.
    if has(&["no space left on device"]) {
        return DockerErrorKind::DiskFull;
    }
    if has(&["pool overlaps", "address space", "conflicts with network"]) {
        return DockerErrorKind::SubnetTaken;
    }
    if has(&[
        "port is already allocated",
        "address already in use",
        "ports are not available",
    ]) {
        return DockerErrorKind::PortTaken;
    }
    if has(&[
        "found but",
        "does not match the specified platform",
        "no matching manifest",
    ]) {
        return DockerErrorKind::OtherPlatform;
    }
    // Sent with status 403, although it is not about permissions.
    if has(&["has active endpoints"]) {
        return DockerErrorKind::Conflict;
    }
    if has(&["unable to apply caps", "operation not permitted"]) {
        return DockerErrorKind::NotPermitted;
    }
    if has(&["container-init binary not found"]) {
        return DockerErrorKind::NoInit;
    }
    if has(&["unable to freeze"]) {
        return DockerErrorKind::NotFrozen;
    }
    match error {
        Error::DockerResponseServerError { status_code, .. } => match status_code {
            404 => DockerErrorKind::NotFound,
            409 => DockerErrorKind::Conflict,
            403 => DockerErrorKind::Permission,
            _ => DockerErrorKind::Other,
        },
        Error::SocketNotFoundError(_) => DockerErrorKind::Unreachable,
        other => system_trouble(other),
    }
}

/// Looks for an error of the operating system in the chain of causes.
fn system_trouble(error: &Error) -> DockerErrorKind {
    let mut cause: Option<&dyn std::error::Error> = Some(error);
    while let Some(current) = cause {
        if let Some(system) = current.downcast_ref::<std::io::Error>() {
            return match system.kind() {
                std::io::ErrorKind::PermissionDenied => DockerErrorKind::Permission,
                std::io::ErrorKind::StorageFull => DockerErrorKind::DiskFull,
                _ => DockerErrorKind::Unreachable,
            };
        }
        cause = current.source();
    }
    match error {
        Error::HyperResponseError { .. }
        | Error::HyperLegacyError { .. }
        | Error::RequestTimeoutError => DockerErrorKind::Unreachable,
        _ => DockerErrorKind::Other,
    }
}

/// Turns "not found" into success, for removals.
pub(super) fn ignore_not_found(outcome: Result<(), DockerError>) -> Result<(), DockerError> {
    match outcome {
        Err(error) if error.trouble == DockerErrorKind::NotFound => Ok(()),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_denied_pull_is_recognised_with_each_image_store() {
        use DockerErrorKind::{NotFound, Other, Permission};
        for (status_code, message, expected) in [
            (
                401,
                "authentication required - incorrect username",
                Permission,
            ),
            (403, "error from registry: no", Permission),
            (
                500,
                "Head \"a\": unauthorized: incorrect username",
                Permission,
            ),
            (404, "pull access denied for acme/private", Permission),
            (404, "manifest for acme/denied:1 not found", NotFound),
            (429, "toomanyrequests: access denied for now", Other),
            (500, "dial tcp: connect: permission denied", Other),
        ] {
            let error = Error::DockerResponseServerError {
                status_code,
                message: message.to_owned(),
            };
            assert_eq!(wrap_pull("a", error).trouble, expected, "{message}");
        }
    }

    #[test]
    fn the_kind_of_error_is_found_in_the_engines_message() {
        for (status_code, message, expected) in [
            (
                500,
                "write /x: no space left on device",
                DockerErrorKind::DiskFull,
            ),
            (
                500,
                "Pool overlaps with other one",
                DockerErrorKind::SubnetTaken,
            ),
            (
                500,
                "Cannot pause container 85: OCI runtime pause failed: unable to freeze: unknown",
                DockerErrorKind::NotFrozen,
            ),
            (
                500,
                "container create: container-init binary not found on the host: stat /usr/libexec/podman/catatonit",
                DockerErrorKind::NoInit,
            ),
            (
                403,
                "network x has active endpoints",
                DockerErrorKind::Conflict,
            ),
            (404, "No such container: x", DockerErrorKind::NotFound),
            (500, "whatever", DockerErrorKind::Other),
        ] {
            let message = message.to_owned();
            let error = Error::DockerResponseServerError {
                status_code,
                message,
            };
            assert_eq!(wrap("pause container", "x", error).trouble, expected);
        }
    }
}
