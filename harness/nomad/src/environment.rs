//! Reads the environment of the process. All other code receives it as a value, so that tests do not
//! have to change the real one.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::path::PathBuf;

/// The environment variables that are used here.
#[derive(Clone, Debug, Default)]
pub struct Environment {
    pub home: Option<PathBuf>,
    /// Folder with the state of all clusters: `$XDG_STATE_HOME/rehearse`, `~/.local/state/rehearse`.
    pub state_root: PathBuf,
    /// Folder for caches: `$XDG_CACHE_HOME/rehearse`, `~/.cache/rehearse`.
    pub cache_root: PathBuf,
    /// `$XDG_RUNTIME_DIR`.
    pub runtime_dir: Option<PathBuf>,
    pub path: Option<OsString>,
    /// `$REHEARSE_AGENT`: the program for containers. Default: this program.
    pub agent: Option<PathBuf>,
    /// Whether this process is `rehearse`, which can also run in containers. Its file may have any
    /// name.
    pub is_program: bool,
    pub docker_host: Option<String>,
    pub docker_context: Option<String>,
    /// Whether `$DOCKER_TLS_VERIFY` is set.
    pub docker_tls: bool,
    pub docker_cert_path: Option<PathBuf>,
    pub docker_config: Option<PathBuf>,
    pub docker_auth_config: Option<DockerAuthConfig>,
    /// `$NOMAD_LICENSE_PATH`: the file with a licence for Nomad Enterprise.
    pub license_path: Option<PathBuf>,
    /// `$GITHUB_ACTIONS`: whether this is a job of GitHub Actions.
    pub github_actions: bool,
    /// The variables of AWS.
    pub aws: AwsEnvironment,
}

/// The variable with the path of the Docker daemon's socket on the daemon's own host.
pub const DOCKER_SOCKET: &str = "REHEARSE_DOCKER_SOCKET";

/// `$DOCKER_AUTH_CONFIG`: logins for registries, in the format of Docker's `config.json`.
#[derive(Clone)]
pub struct DockerAuthConfig(pub String);

impl fmt::Debug for DockerAuthConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DockerAuthConfig").finish_non_exhaustive()
    }
}

/// The environment variables that AWS's own tools use.
#[derive(Clone, Default)]
pub struct AwsEnvironment {
    /// `$AWS_ACCESS_KEY_ID`.
    pub access_key_id: Option<String>,
    /// `$AWS_SECRET_ACCESS_KEY`.
    pub secret_access_key: Option<String>,
    /// `$AWS_SECURITY_TOKEN`, `$AWS_SESSION_TOKEN`.
    pub session_token: Option<String>,
    /// `$AWS_DEFAULT_PROFILE`, `$AWS_PROFILE`.
    pub profile: Option<String>,
    /// `$AWS_REGION`, `$AWS_DEFAULT_REGION`.
    pub region: Option<String>,
    /// `$AWS_SHARED_CREDENTIALS_FILE`, `~/.aws/credentials`.
    pub credentials_file: Option<PathBuf>,
    /// `$AWS_CONFIG_FILE`, `~/.aws/config`.
    pub config_file: Option<PathBuf>,
    /// `$AWS_ENDPOINT_URL`: an address to use instead of all AWS services.
    pub endpoint: Option<String>,
    /// `$AWS_ENDPOINT_URL_EC2`, `_SSM`, `_STS`: the same for one service.
    pub endpoints: BTreeMap<String, String>,
    /// `$AWS_CA_BUNDLE`: trusted authorities, instead of the system's.
    pub ca_bundle: Option<PathBuf>,
    /// `$AWS_MAX_ATTEMPTS`: how many times a call is tried.
    pub max_attempts: Option<u32>,
    /// `$AWS_EC2_METADATA_DISABLED`.
    pub metadata_disabled: bool,
    /// `$AWS_EC2_METADATA_SERVICE_ENDPOINT`.
    pub metadata_endpoint: Option<String>,
    /// Whether `$AWS_WEB_IDENTITY_TOKEN_FILE` is set, which identifies a pod or a build.
    pub web_identity: bool,
    /// Whether `$AWS_CONTAINER_CREDENTIALS_RELATIVE_URI` or `..._FULL_URI` is set, which identifies a
    /// container.
    pub container: bool,
    /// `$AWS_IGNORE_CONFIGURED_ENDPOINT_URLS`.
    pub ignore_endpoints: bool,
    /// The command `aws`, if it is on `$PATH`.
    pub command: Option<PathBuf>,
}

impl fmt::Debug for AwsEnvironment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AwsEnvironment")
            .field("profile", &self.profile)
            .field("region", &self.region)
            .field("endpoint", &self.endpoint)
            .finish_non_exhaustive()
    }
}

impl AwsEnvironment {
    /// Reads the variables. `text` returns the value of a variable if it is set and not empty.
    fn read(text: impl Fn(&str) -> Option<String>, home: Option<&std::path::Path>) -> Self {
        let file = |key: &str, name: &str| match text(key) {
            Some(path) => Some(with_home(path, home)),
            None => home.map(|home| home.join(".aws").join(name)),
        };
        let is_true = |key: &str| text(key).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let ignored = is_true("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
        let mut endpoints = BTreeMap::new();
        for service in ["ec2", "ssm", "sts", "auto_scaling"] {
            if let Some(url) = text(&format!("AWS_ENDPOINT_URL_{}", service.to_uppercase()))
                && !ignored
            {
                endpoints.insert(service.replace('_', ""), url);
            }
        }
        Self {
            access_key_id: text("AWS_ACCESS_KEY_ID"),
            secret_access_key: text("AWS_SECRET_ACCESS_KEY"),
            // The order is botocore's. With another one, requests would be signed as somebody else.
            session_token: text("AWS_SECURITY_TOKEN").or_else(|| text("AWS_SESSION_TOKEN")),
            profile: text("AWS_DEFAULT_PROFILE").or_else(|| text("AWS_PROFILE")),
            region: text("AWS_REGION").or_else(|| text("AWS_DEFAULT_REGION")),
            credentials_file: file("AWS_SHARED_CREDENTIALS_FILE", "credentials"),
            config_file: file("AWS_CONFIG_FILE", "config"),
            endpoint: text("AWS_ENDPOINT_URL").filter(|_| !ignored),
            endpoints,
            ca_bundle: text("AWS_CA_BUNDLE").map(PathBuf::from),
            max_attempts: text("AWS_MAX_ATTEMPTS").and_then(|text| text.parse().ok()),
            metadata_disabled: is_true("AWS_EC2_METADATA_DISABLED"),
            metadata_endpoint: text("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
            web_identity: text("AWS_WEB_IDENTITY_TOKEN_FILE").is_some(),
            container: ["RELATIVE", "FULL"]
                .into_iter()
                .any(|kind| text(&format!("AWS_CONTAINER_CREDENTIALS_{kind}_URI")).is_some()),
            ignore_endpoints: ignored,
            command: None,
        }
    }
}

/// Replaces the `~/` that a shell leaves in a quoted value.
fn with_home(path: String, home: Option<&std::path::Path>) -> PathBuf {
    match (path.strip_prefix("~/"), home) {
        (Some(rest), Some(home)) => home.join(rest),
        _ => path.into(),
    }
}

impl Environment {
    /// Reads the environment of this process.
    pub fn of_process() -> Self {
        let home = path_variable("HOME").or_else(std::env::home_dir);
        let mut aws = AwsEnvironment::read(text_variable, home.as_deref());
        let path = std::env::var_os("PATH");
        aws.command = path.as_ref().and_then(|path| program_in(path, "aws"));
        Self {
            state_root: xdg_folder("XDG_STATE_HOME", home.as_deref(), ".local/state"),
            cache_root: xdg_folder("XDG_CACHE_HOME", home.as_deref(), ".cache"),
            runtime_dir: path_variable("XDG_RUNTIME_DIR"),
            path,
            agent: path_variable("REHEARSE_AGENT"),
            is_program: false,
            docker_host: text_variable("DOCKER_HOST"),
            docker_context: text_variable("DOCKER_CONTEXT"),
            docker_tls: text_variable("DOCKER_TLS_VERIFY").is_some(),
            docker_cert_path: path_variable("DOCKER_CERT_PATH"),
            github_actions: text_variable("GITHUB_ACTIONS").is_some(),
            license_path: path_variable("NOMAD_LICENSE_PATH"),
            docker_auth_config: text_variable("DOCKER_AUTH_CONFIG").map(DockerAuthConfig),
            docker_config: path_variable("DOCKER_CONFIG")
                .or_else(|| home.as_ref().map(|home| home.join(".docker"))),
            aws,
            home,
        }
    }

    /// Returns the first executable file with this name on `$PATH`.
    pub fn find_program(&self, name: &str) -> Option<PathBuf> {
        program_in(self.path.as_ref()?, name)
    }
}

/// Reads an environment variable. An empty one is not set.
pub fn text_variable(key: &str) -> Option<String> {
    std::env::var(key).ok().filter(|value| !value.is_empty())
}

/// Like [`text_variable`], but the value need not be UTF-8.
pub fn path_variable(key: &str) -> Option<PathBuf> {
    std::env::var_os(key)
        .filter(|value| !value.is_empty())
        .map(PathBuf::from)
}

/// Returns our folder in the one that the variable names, or else in `default` below the home folder.
fn xdg_folder(key: &str, home: Option<&std::path::Path>, default: &str) -> PathBuf {
    let base = match (path_variable(key), home) {
        // According to the XDG specification, relative paths in these variables must be ignored.
        (Some(path), _) if path.is_absolute() => path,
        (_, Some(home)) => home.join(default),
        (_, None) => std::env::temp_dir(),
    };
    base.join("rehearse")
}

fn program_in(path: &OsStr, name: &str) -> Option<PathBuf> {
    std::env::split_paths(path)
        .map(|folder| folder.join(name))
        .find(|candidate| is_executable(candidate))
}

/// Returns whether the path is an executable file.
pub fn is_executable(path: &std::path::Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::metadata(path)
        .is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variables_of_aws_mean_what_they_do_for_botocore() {
        let variables = BTreeMap::from([
            ("AWS_PROFILE", "second"),
            ("AWS_DEFAULT_PROFILE", "first"),
            ("AWS_SESSION_TOKEN", "second"),
            ("AWS_SECURITY_TOKEN", "first"),
            ("AWS_SHARED_CREDENTIALS_FILE", "~/keys"),
            ("AWS_CONFIG_FILE", "/etc/~/config"),
        ]);
        let text = |key: &str| variables.get(key).map(|value| (*value).to_owned());
        let aws = AwsEnvironment::read(text, Some("/home/me".as_ref()));
        assert_eq!(aws.profile.as_deref(), Some("first"));
        assert_eq!(aws.session_token.as_deref(), Some("first"));
        assert_eq!(aws.credentials_file, Some("/home/me/keys".into()));
        assert_eq!(aws.config_file, Some("/etc/~/config".into()));
    }
}
