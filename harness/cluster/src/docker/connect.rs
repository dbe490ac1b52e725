//! Finds the engine: `DOCKER_HOST`, then the context that the docker command uses, then the usual
//! sockets. `ssh://` is not supported.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bollard::API_DEFAULT_VERSION;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::remedy::UserOption;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::net::UnixStream;

use super::live::Docker;
use super::login::UserLogins;
use super::{DockerErrorKind, host_socket, tcp};

pub(super) const USUAL_SOCKET: &str = "/var/run/docker.sock";
/// The oldest supported API: earlier engines ignore the platform of a container (Docker Engine 20.10).
const API_MIN: (usize, usize) = (1, 41);
/// How long an engine may take to answer its first request, for which systemd may have to start it.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(30);
/// How long any other request may take, in seconds. Requests that change containers take seconds on a
/// busy machine. If an engine hangs, the user should learn it before they lose patience.
const ANSWER_MAX_SECS: u64 = 120;

/// Where an engine's address comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// `DOCKER_HOST`.
    Variable,
    /// The context of the docker command.
    Context,
    /// The user configured nothing: it is one of the usual sockets.
    Usual,
}

/// The address of an engine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct DaemonAddress {
    pub(super) url: String,
    /// The folder with the files for TLS. As with the docker command, a socket ignores it.
    pub(super) certificates: Option<PathBuf>,
    pub(super) origin: Origin,
}

/// Why there is no engine.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// There is no answer.
    #[error("cannot reach a Docker daemon at `{address}`: {reason}")]
    Unreachable {
        address: String,
        /// The error of the system.
        reason: String,
        /// Where the address comes from.
        origin: Origin,
    },
    /// This user may not use the socket.
    #[error("no permission to talk to the Docker daemon at `{address}`")]
    Permission { address: String },
    #[error("Docker address `{address}` is not supported: expected unix://PATH or tcp://HOST:PORT")]
    Scheme { address: String },
    /// The engine is too old.
    #[error(
        "the Docker daemon at `{address}` supports API {found}, expected {}.{} or newer \
         (Docker Engine 20.10)", API_MIN.0, API_MIN.1
    )]
    TooOld {
        address: String,
        /// The engine's API version.
        found: String,
    },
    /// The configuration of the docker command, or one of its files for TLS, is wrong.
    #[error("the docker command's configuration {} cannot be used: {reason}", path.display())]
    Config { path: PathBuf, reason: String },
    #[error("docker context `{name}` cannot be read: {reason}")]
    Context { name: String, reason: String },
    #[error(
        "cannot verify the certificate of the daemon at `{address}`: the docker context has no CA, and `skip-tls-verify` is not supported"
    )]
    ContextWithoutCa { address: String },
    /// One of the others, for a cluster that could also run without Docker.
    #[error(transparent)]
    ForNewCluster(Box<ConnectError>),
}

impl ConnectError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::Unreachable {
                address,
                origin: Origin::Variable,
                ..
            } if !address.starts_with("unix://") => {
                "docker version    # then correct DOCKER_HOST, DOCKER_TLS_VERIFY or DOCKER_CERT_PATH"
            }
            Self::Unreachable { origin, .. } => match origin {
                Origin::Variable => "unset DOCKER_HOST    # or set it to the engine's address",
                Origin::Context => "docker context use default    # or start that context's engine",
                Origin::Usual if cfg!(target_os = "linux") => {
                    "sudo systemctl start docker    # or set DOCKER_HOST"
                }
                Origin::Usual => "start Docker Desktop, or set DOCKER_HOST",
            },
            Self::Permission { .. } => {
                "sudo usermod -aG docker $USER    # then log in again; a container needs `--group-add` for the socket"
            }
            Self::Scheme { .. } => "export DOCKER_HOST=unix:///var/run/docker.sock",
            Self::TooOld { .. } => "docker version    # then upgrade the engine",
            Self::Config { path, .. } if path.extension().is_some_and(|ending| ending == "pem") => {
                "export DOCKER_CERT_PATH=DIRECTORY    # with this daemon's ca.pem, cert.pem and key.pem; \
                 or update the context"
            }
            Self::Config { .. } => {
                "export DOCKER_HOST=unix:///var/run/docker.sock    # or fix the file"
            }
            Self::Context { .. } => "docker context use default",
            Self::ContextWithoutCa { .. } => {
                "docker context update NAME --docker host=ADDRESS,ca=FILE,cert=FILE,key=FILE"
            }
            Self::ForNewCluster(error) if cfg!(target_os = "linux") => {
                return Some(format!(
                    "{}; or {}, with which jobs run on this machine and can change your files",
                    error.hint()?,
                    UserOption::Target.with("process").in_hint()
                ));
            }
            Self::ForNewCluster(error) => return error.hint(),
        };
        Some(hint.to_owned())
    }
}

/// Returns whether the user configured an engine with `DOCKER_HOST` or a context of the docker command.
/// This is also true if the configuration cannot be read.
pub fn is_named(environment: &Environment) -> bool {
    !daemon_address(environment).is_ok_and(|address| address.origin == Origin::Usual)
}

/// Returns whether the user has named no daemon, and the usual socket accepts no connection.
pub async fn is_absent(environment: &Environment) -> bool {
    let Ok(address) = daemon_address(environment) else {
        return false;
    };
    let (Origin::Usual, Some(path)) = (address.origin, address.socket()) else {
        return false;
    };
    // `WouldBlock` means that a daemon listens, and its queue is full.
    let connected = UnixStream::connect(path).await;
    connected.is_err_and(|error| error.kind() != ErrorKind::WouldBlock)
}

/// The name of Podman among the components of its version.
const PODMAN: &str = "Podman Engine";

/// Connects to the engine that the docker command would use, and negotiates an API version.
pub async fn connect(environment: &Environment) -> Result<Docker, ConnectError> {
    let address = daemon_address(environment)?;
    address.connect(Some(UserLogins::of(environment))).await
}

impl DaemonAddress {
    /// `config` is the folder of the docker command, with the user's logins.
    pub(crate) async fn connect(&self, logins: Option<UserLogins>) -> Result<Docker, ConnectError> {
        let negotiation = self.client()?.negotiate_version();
        let client = tokio::time::timeout(FIRST_ANSWER_MAX, negotiation)
            .await
            .map_err(|_| self.unreachable(format!("no response within {FIRST_ANSWER_MAX:?}")))?
            .map_err(|error| self.explain(error))?;
        let agreed = client.client_version();
        if (agreed.major_version, agreed.minor_version) < API_MIN {
            return Err(ConnectError::TooOld {
                address: self.url.clone(),
                found: agreed.to_string(),
            });
        }

        let (podman, host_socket) = tokio::join!(
            is_podman(&client),
            host_socket::find(&client, self.socket())
        );
        let uses_tcp = self.socket().is_none();
        Ok(Docker::new(client, host_socket, uses_tcp, podman, logins))
    }

    pub(crate) fn socket(&self) -> Option<&str> {
        self.url.strip_prefix("unix://")
    }

    fn client(&self) -> Result<bollard::Docker, ConnectError> {
        let client = if let Some(path) = self.socket() {
            bollard::Docker::connect_with_unix(path, ANSWER_MAX_SECS, API_DEFAULT_VERSION)
        } else if let Some(url) = tcp::api_url(self) {
            bollard::Docker::connect_with_custom_transport(
                tcp::transport(tcp::tls_config(self)?),
                Some(url),
                ANSWER_MAX_SECS,
                API_DEFAULT_VERSION,
            )
        } else {
            let address = self.url.clone();
            return Err(ConnectError::Scheme { address });
        };
        client.map_err(|error| self.explain(error))
    }

    fn explain(&self, error: bollard::errors::Error) -> ConnectError {
        if self.socket().is_none()
            && let Some(failure) = tcp::explain(self, &error)
        {
            return failure;
        }
        let error = super::live::wrap("reach", "engine", error);
        if error.trouble == DockerErrorKind::Permission {
            let address = self.url.clone();
            return ConnectError::Permission { address };
        }
        self.unreachable(first_line(&error.source.to_string()))
    }

    pub(super) fn unreachable(&self, reason: String) -> ConnectError {
        ConnectError::Unreachable {
            address: self.url.clone(),
            reason,
            origin: self.origin,
        }
    }
}

/// Returns whether the engine is Podman, according to its version.
async fn is_podman(client: &bollard::Docker) -> bool {
    let version = client.version().await.unwrap_or_default();
    let parts = version.components.unwrap_or_default();
    parts.iter().any(|part| part.name == PODMAN)
}

/// Returns the first line of a reply. A server that is not Docker may send nothing or a whole page.
fn first_line(reply: &str) -> String {
    let line = reply.lines().map(str::trim).find(|line| !line.is_empty());
    match line {
        None => "no Docker daemon responds there".to_owned(),
        Some(line) if line.starts_with('<') => {
            "a web server responds there, not a Docker daemon".to_owned()
        }
        Some(line) => line.to_owned(),
    }
}

/// Returns the engine's address.
pub(crate) fn daemon_address(environment: &Environment) -> Result<DaemonAddress, ConnectError> {
    if let Some(host) = &environment.docker_host {
        let folder = environment
            .docker_cert_path
            .clone()
            .or_else(|| environment.docker_config.clone());
        return Ok(DaemonAddress {
            url: host.clone(),
            certificates: environment.docker_tls.then(|| folder.unwrap_or_default()),
            origin: Origin::Variable,
        });
    }
    if let Some(address) = context(environment)? {
        return Ok(address);
    }
    let home = environment.home.as_deref();
    let runtime_dir = environment.runtime_dir.as_deref();
    let candidates = [
        Some(PathBuf::from(USUAL_SOCKET)),
        // Rootless engines, then Docker Desktop's.
        runtime_dir.map(|dir| dir.join("docker.sock")),
        home.map(|home| home.join(".docker/run/docker.sock")),
        home.map(|home| home.join(".docker/desktop/docker.sock")),
        runtime_dir.map(|dir| dir.join("podman/podman.sock")),
        Some(PathBuf::from("/run/podman/podman.sock")),
    ];
    let found = candidates.into_iter().flatten().find(|path| path.exists());
    let path = found.unwrap_or_else(|| PathBuf::from(USUAL_SOCKET));
    Ok(DaemonAddress {
        url: format!("unix://{}", path.display()),
        certificates: None,
        origin: Origin::Usual,
    })
}

/// Returns the address of the docker CLI's current context, `None` for the default one.
fn context(environment: &Environment) -> Result<Option<DaemonAddress>, ConnectError> {
    let Some(folder) = &environment.docker_config else {
        return Ok(None);
    };
    let name = match &environment.docker_context {
        Some(name) => Some(name.clone()),
        None => current_context(&folder.join("config.json"))?,
    };
    match name {
        Some(name) if name != "default" && !name.is_empty() => {
            context_address(folder, &name).map(Some)
        }
        _ => Ok(None),
    }
}

/// Returns the context that is set in the configuration of the docker command.
fn current_context(path: &Path) -> Result<Option<String>, ConnectError> {
    let failed = |reason: String| ConnectError::Config {
        path: path.to_owned(),
        reason,
    };
    let text = match std::fs::read_to_string(path) {
        Ok(text) if text.trim().is_empty() => return Ok(None),
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(failed(error.to_string())),
    };
    let config: serde_json::Value =
        serde_json::from_str(&text).map_err(|error| failed(error.to_string()))?;
    let name = config.get("currentContext").and_then(|name| name.as_str());
    Ok(name.map(str::to_owned))
}

/// The docker command stores a context in a folder named after the SHA-256 of its name.
fn digest_of(name: &str) -> String {
    let digest = Sha256::digest(name);
    hex::encode(digest)
}

fn context_address(folder: &Path, name: &str) -> Result<DaemonAddress, ConnectError> {
    let failed = |reason: String| ConnectError::Context {
        name: name.to_owned(),
        reason,
    };
    let digest = digest_of(name);
    let contexts = folder.join("contexts");
    let path = contexts.join("meta").join(&digest).join("meta.json");
    let text = std::fs::read_to_string(&path)
        .map_err(|error| failed(format!("{}: {error}", path.display())))?;
    let meta: serde_json::Value =
        serde_json::from_str(&text).map_err(|error| failed(error.to_string()))?;
    let host = meta.pointer("/Endpoints/docker/Host");
    let host = host.and_then(serde_json::Value::as_str);
    let host = host.ok_or_else(|| failed("it has no `Endpoints.docker.Host`".to_owned()))?;
    let certificates = contexts.join("tls").join(&digest).join("docker");
    // With this setting, the docker command uses TLS even without any file.
    let skips_verification = meta["Endpoints"]["docker"]["SkipTLSVerify"] == true;
    Ok(DaemonAddress {
        url: host.to_owned(),
        certificates: (certificates.exists() || skips_verification).then_some(certificates),
        origin: Origin::Context,
    })
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use serde_json::json;

    use super::*;
    use crate::docker::{AgentRuntime as _, ContainerPlan, VolumePlan};

    #[test]
    fn docker_host_has_priority_over_the_context() {
        let folder = tempfile::tempdir().unwrap();
        let mut environment = Environment {
            docker_config: Some(folder.path().to_owned()),
            docker_context: Some("colima".to_owned()),
            docker_host: Some("unix:///tmp/x.sock".to_owned()),
            ..Environment::default()
        };
        assert_eq!(
            daemon_address(&environment).unwrap().url,
            "unix:///tmp/x.sock"
        );
        environment.docker_host = None;
        let error = daemon_address(&environment).unwrap_err();
        assert!(
            error
                .to_string()
                .starts_with("docker context `colima` cannot be read"),
            "{error}"
        );
        let digest = "f24fd3749c1368328e2b149bec149cb6795619f244c5b584e844961215dadd16";
        let meta = folder.path().join("contexts/meta").join(digest);
        std::fs::create_dir_all(&meta).unwrap();
        std::fs::write(
            meta.join("meta.json"),
            r#"{"Name":"colima","Endpoints":{"docker":{"Host":"unix:///c.sock"}}}"#,
        )
        .unwrap();
        let found = daemon_address(&environment).unwrap();
        assert_eq!(found.url, "unix:///c.sock");
        assert_eq!(found.certificates, None);
        environment.docker_context = None;
        std::fs::write(
            folder.path().join("config.json"),
            r#"{"currentContext":"colima"}"#,
        )
        .unwrap();
        let found = daemon_address(&environment).unwrap();
        assert_eq!(
            (found.url.as_str(), found.origin),
            ("unix:///c.sock", Origin::Context)
        );
        // Certificates for this context.
        let tls = folder.path().join("contexts/tls").join(digest);
        std::fs::create_dir_all(tls.join("docker")).unwrap();
        let found = daemon_address(&environment).unwrap();
        assert_eq!(found.certificates, Some(tls.join("docker")));
        std::fs::remove_dir_all(&tls).unwrap();
        let skipping = r#"{"Endpoints":{"docker":{"Host":"tcp://c","SkipTLSVerify":true}}}"#;
        std::fs::write(meta.join("meta.json"), skipping).unwrap();
        assert!(daemon_address(&environment).unwrap().certificates.is_some());
    }

    #[test]
    fn a_damaged_configuration_is_reported_and_no_other_engine_is_used() {
        let folder = tempfile::tempdir().unwrap();
        let environment = Environment {
            docker_config: Some(folder.path().to_owned()),
            ..Environment::default()
        };
        assert_eq!(daemon_address(&environment).unwrap().origin, Origin::Usual);
        // The docker command accepts an empty file.
        std::fs::write(folder.path().join("config.json"), "\n").unwrap();
        assert_eq!(daemon_address(&environment).unwrap().origin, Origin::Usual);
        std::fs::write(folder.path().join("config.json"), "{bad").unwrap();
        let error = daemon_address(&environment).unwrap_err();
        assert!(matches!(error, ConnectError::Config { .. }), "{error}");
        assert!(error.to_string().contains("config.json"), "{error}");
    }

    #[tokio::test]
    async fn an_engine_that_does_not_answer_is_reported_with_its_address() {
        let environment = Environment {
            docker_host: Some("unix:///nonexistent/docker.sock".to_owned()),
            ..Environment::default()
        };
        let error = connect(&environment).await.err().unwrap();
        assert!(matches!(error, ConnectError::Unreachable { .. }), "{error}");
        assert!(
            error
                .to_string()
                .contains("unix:///nonexistent/docker.sock")
        );
        assert!(error.hint().unwrap().contains("unset DOCKER_HOST"));
    }

    /// Answers one request with a version, like an engine with this API.
    async fn engine_of(api: &'static str) -> String {
        use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = [0; 4096];
            let read = stream.read(&mut request).await.unwrap();
            assert!(read > 0);
            let body = format!(r#"{{"Version":"x","ApiVersion":"{api}"}}"#);
            let reply = format!(
                "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            );
            stream.write_all(reply.as_bytes()).await.unwrap();
        });
        format!("tcp://{address}")
    }

    #[tokio::test]
    async fn an_engine_that_is_too_old_is_refused() {
        for (api, good) in [("1.40", false), ("1.41", true), ("1.99", true)] {
            let environment = Environment {
                docker_host: Some(engine_of(api).await),
                ..Environment::default()
            };
            let outcome = connect(&environment).await;
            match outcome {
                Ok(_) => assert!(good, "{api}"),
                Err(ConnectError::TooOld { found, .. }) => {
                    assert!(!good, "{api}");
                    assert_eq!(found, api);
                }
                Err(other) => panic!("{api}: {other}"),
            }
        }
    }

    /// Answers like Podman 4.3. Returns its address and the volumes that it was asked to create.
    async fn fake_podman() -> (String, Arc<Mutex<Vec<String>>>) {
        let made = Arc::new(Mutex::new(Vec::new()));
        let recorded = made.clone();
        let answer = move |uri: axum::http::Uri, body: String| async move {
            let path = uri.path();
            let value = if path.ends_with("/version") {
                json!({ "ApiVersion": "1.41", "Version": "4.3.1",
                    "Components": [{ "Name": "Podman Engine", "Version": "4.3.1" }] })
            } else if path.ends_with("/info") {
                json!({ "ID": uuid::Uuid::new_v4().to_string(), "Name": "vm", "ServerVersion": "4.3.1",
                    "DockerRootDir": "/var/lib/containers/storage" })
            } else if path.ends_with("/volumes/create") {
                recorded.lock().unwrap().push(body);
                json!({ "Name": "data", "Driver": "local", "Mountpoint": "", "Labels": {},
                    "Options": {}, "Scope": "local" })
            } else {
                json!({ "Id": "c1", "Warnings": [] })
            };
            axum::Json(value)
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("tcp://{}", listener.local_addr().unwrap());
        let router = axum::Router::new().fallback(answer);
        tokio::spawn(async move { axum::serve(listener, router).await });
        (address, made)
    }

    #[tokio::test]
    async fn podman_keeps_its_id_and_gets_its_volumes_created_first() {
        let (address, made) = fake_podman().await;
        let environment = Environment {
            docker_host: Some(address),
            ..Environment::default()
        };
        let engine = connect(&environment).await.unwrap();
        let facts = engine.facts().await.unwrap();
        assert_eq!(facts.id, "podman vm /var/lib/containers/storage");
        assert_eq!(facts, engine.facts().await.unwrap());
        assert_eq!(facts.version, "4.3.1 (Podman)");
        assert!(!engine.has_link_local_addresses());

        let volume = VolumePlan {
            name: "data".to_owned(),
            path: "/data".to_owned(),
            labels: [("rehearse.run".to_owned(), "r1".to_owned())].into(),
            size: Some(64 << 20),
        };
        let mut plan = ContainerPlan::alone(
            "one".to_owned(),
            "image".to_owned(),
            "linux/amd64".to_owned(),
            vec!["/program".to_owned()],
        );
        plan.volumes = vec![volume];
        engine.create_container(&plan).await.unwrap();
        let request: serde_json::Value = serde_json::from_str(&made.lock().unwrap()[0]).unwrap();
        assert_eq!(request["Name"], "data");
        assert_eq!(request["Labels"]["rehearse.run"], "r1");
        assert_eq!(request["DriverOpts"]["type"], "tmpfs");
        assert_eq!(request["DriverOpts"]["o"], "size=67108864");
    }
}
