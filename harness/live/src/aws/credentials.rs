//! Finds the credentials for AWS in the same order as AWS's own tools: environment, shared files,
//! instance metadata. For everything else (single sign-on, roles, identities of pods and containers)
//! `aws configure export-credentials` is used. If that is not available, it is an error, and no other
//! identity is used instead.

use std::fmt;
use std::path::PathBuf;

use rehearse_hcl::encoding::NotUtf8;
use rehearse_nomad::environment::AwsEnvironment;
use serde::Deserialize;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::shared_files::{Profile, Section};
use super::wire::Wire;

/// How long before they expire credentials are read again.
const MARGIN: time::Duration = time::Duration::minutes(2);
const METADATA: &str = "http://169.254.169.254";

/// AWS credentials with their source. They are never printed.
#[derive(Clone, Default)]
pub struct Credentials {
    pub(super) access_key_id: String,
    pub(super) secret_access_key: String,
    pub(super) session_token: Option<String>,
    pub(super) expires: Option<OffsetDateTime>,
    /// The source, for messages.
    pub(super) source: String,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials")
            .field("source", &self.source)
            .finish_non_exhaustive()
    }
}

impl Credentials {
    pub(super) fn expires_soon(&self) -> bool {
        let now = OffsetDateTime::now_utc();
        self.expires.is_some_and(|expires| expires - now < MARGIN)
    }
}

/// Why there are no credentials.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// They were not found anywhere.
    #[error("no AWS credentials: {}", .tried.join("; "))]
    None {
        /// The places that were searched, with the results.
        tried: Vec<String>,
    },
    /// One of the shared files is not UTF-8.
    #[error("cannot read `{}`: {why}", file.display())]
    Encoding { file: PathBuf, why: NotUtf8 },
    /// The requested profile does not exist.
    #[error("there is no AWS profile `{profile}` in {files}")]
    NoProfile {
        /// The name of the profile.
        profile: String,
        files: String,
    },
    /// The profile uses a method that only AWS's own tools support.
    #[error(
        "the AWS profile `{profile}` gets its credentials by `{by}`, which needs the command `aws`: it is not on PATH"
    )]
    NotRead {
        /// The name of the profile.
        profile: String,
        by: String,
    },
    /// The environment sets an identity whose credentials only AWS's own tools can get.
    #[error("`{variable}` sets the identity, which needs the command `aws`: it is not on PATH")]
    Identity { variable: &'static str },
    /// The command `aws` returned no credentials.
    #[error("`aws configure export-credentials` returned no credentials: {reason}")]
    Command { reason: String },
    /// Only one part of the credentials is there.
    #[error("the AWS credentials are incomplete: {missing}")]
    Half {
        /// The missing part.
        missing: String,
    },
    /// The program of a profile returned no credentials.
    #[error(
        "`credential_process` of the AWS profile `{profile}` returned no credentials: {reason}"
    )]
    Process { profile: String, reason: String },
}

impl CredentialsError {
    /// Returns the command that fixes it.
    pub(crate) fn hint(&self) -> Option<String> {
        Some(match self {
            Self::None { .. } | Self::Half { .. } => {
                "export AWS_PROFILE=NAME    # or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                    .to_owned()
            }
            Self::NoProfile { .. } => "aws configure list-profiles".to_owned(),
            Self::NotRead { .. } | Self::Identity { .. } => {
                "install AWS's command line, or export AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and \
                 AWS_SESSION_TOKEN"
                    .to_owned()
            }
            Self::Command { .. } => {
                "aws sts get-caller-identity    # sign in first: aws sso login, or aws login".to_owned()
            }
            Self::Encoding { .. } | Self::Process { .. } => return None,
        })
    }
}

/// Finds the credentials.
pub(super) async fn find(
    environment: &AwsEnvironment,
    wire: &Wire,
) -> Result<Credentials, CredentialsError> {
    let mut tried = Vec::new();
    if let Some(found) = from_environment(environment)? {
        return Ok(found);
    }
    tried.push("AWS_ACCESS_KEY_ID is not set".to_owned());
    if environment.web_identity {
        let variable = "AWS_WEB_IDENTITY_TOKEN_FILE";
        return from_command(environment, CredentialsError::Identity { variable }).await;
    }
    match from_files(environment).await {
        Ok(Ok(found)) => return Ok(found),
        Ok(Err(why)) => tried.push(why),
        Err(error @ CredentialsError::NotRead { .. }) => {
            return from_command(environment, error).await;
        }
        Err(error) => return Err(error),
    }
    if environment.container {
        let variable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or ..._FULL_URI";
        return from_command(environment, CredentialsError::Identity { variable }).await;
    }
    if environment.metadata_disabled {
        tried.push("AWS_EC2_METADATA_DISABLED is set".to_owned());
    } else {
        match from_metadata(environment, wire).await {
            Ok(found) => return Ok(found),
            Err(why) => tried.push(format!("no instance metadata ({why})")),
        }
    }
    Err(CredentialsError::None { tried })
}

fn from_environment(environment: &AwsEnvironment) -> Result<Option<Credentials>, CredentialsError> {
    match (&environment.access_key_id, &environment.secret_access_key) {
        (Some(id), Some(secret)) => Ok(Some(Credentials {
            access_key_id: id.clone(),
            secret_access_key: secret.clone(),
            session_token: environment.session_token.clone(),
            expires: None,
            source: "the environment".to_owned(),
        })),
        (Some(_), None) => Err(CredentialsError::Half {
            missing: "AWS_SECRET_ACCESS_KEY is not set".to_owned(),
        }),
        _ => Ok(None),
    }
}

/// Reads the shared files. The inner error says why they contain no credentials.
async fn from_files(
    environment: &AwsEnvironment,
) -> Result<Result<Credentials, String>, CredentialsError> {
    let name = environment.profile.as_deref().unwrap_or("default");
    let profile = Profile::read(environment)?;
    let files = [&environment.config_file, &environment.credentials_file];
    let shown: Vec<String> = files
        .iter()
        .filter_map(|file| file.as_ref().map(|path| format!("`{}`", path.display())))
        .collect();
    let shown = shown.join(" and ");
    if profile.in_config.is_none() && profile.in_credentials.is_none() {
        if environment.profile.is_some() {
            let profile = name.to_owned();
            return Err(CredentialsError::NoProfile {
                profile,
                files: shown,
            });
        }
        return Ok(Err(format!("no profile `{name}` in {shown}")));
    }
    // The order is botocore's. With another one, requests would be signed as somebody else.
    needs_command(
        &profile,
        name,
        &["role_arn", "sso_account_id", "sso_role_name"],
    )?;
    if let Some(keys) = from_section(profile.in_credentials.as_ref(), name)? {
        return Ok(Ok(keys));
    }
    needs_command(&profile, name, &["login_session"])?;
    if let Some(command) = profile.get("credential_process") {
        return from_process(name, command).await.map(Ok);
    }
    if let Some(keys) = from_section(profile.in_config.as_ref(), name)? {
        return Ok(Ok(keys));
    }
    needs_command(&profile, name, &["sso_session", "credential_source"])?;
    Ok(Err(format!("profile `{name}` has no keys")))
}

/// Returns an error if the profile has one of these settings, which only the command `aws` can use.
fn needs_command(profile: &Profile, name: &str, keys: &[&str]) -> Result<(), CredentialsError> {
    match keys.iter().find(|key| profile.get(key).is_some()) {
        Some(key) => Err(CredentialsError::NotRead {
            profile: name.to_owned(),
            by: (*key).to_owned(),
        }),
        None => Ok(()),
    }
}

/// Reads the keys of one file. They are never mixed with those of the other.
fn from_section(
    section: Option<&Section>,
    name: &str,
) -> Result<Option<Credentials>, CredentialsError> {
    let get = |key: &str| section?.get(key).cloned();
    let Some(access_key_id) = get("aws_access_key_id") else {
        return Ok(None);
    };
    let Some(secret_access_key) = get("aws_secret_access_key") else {
        let missing = format!("profile `{name}` has no `aws_secret_access_key`");
        return Err(CredentialsError::Half { missing });
    };
    let token = get("aws_security_token").or(get("aws_session_token"));
    Ok(Some(Credentials {
        access_key_id,
        secret_access_key,
        session_token: token.filter(|token| !token.is_empty()),
        expires: None,
        source: format!("profile `{name}`"),
    }))
}

/// The format of credentials from programs and from the instance metadata service.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CredentialsReply {
    access_key_id: String,
    secret_access_key: String,
    #[serde(alias = "SessionToken")]
    token: Option<String>,
    expiration: Option<String>,
}

impl CredentialsReply {
    fn parse(text: &str, source: String) -> Result<Credentials, String> {
        let reply: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let expires = reply.expiration.as_deref();
        Ok(Credentials {
            access_key_id: reply.access_key_id,
            secret_access_key: reply.secret_access_key,
            session_token: reply.token.filter(|token| !token.is_empty()),
            expires: expires.and_then(|expires| OffsetDateTime::parse(expires, &Rfc3339).ok()),
            source,
        })
    }
}

async fn from_process(profile: &str, command: &str) -> Result<Credentials, CredentialsError> {
    let mut shell = tokio::process::Command::new("/bin/sh");
    shell.args(["-c", command]);
    let source = format!("`credential_process` of profile `{profile}`");
    from_output(&mut shell, source)
        .await
        .map_err(|reason| CredentialsError::Process {
            profile: profile.to_owned(),
            reason,
        })
}

/// Runs AWS's own command, which supports all ways to sign in. `without` is the error if it is not
/// installed.
async fn from_command(
    environment: &AwsEnvironment,
    without: CredentialsError,
) -> Result<Credentials, CredentialsError> {
    let program = environment.command.as_ref().ok_or(without)?;
    let mut command = tokio::process::Command::new(program);
    command.args(["configure", "export-credentials", "--format", "process"]);
    if let Some(profile) = &environment.profile {
        command.args(["--profile", profile]);
    }
    let source = "`aws configure export-credentials`".to_owned();
    from_output(&mut command, source)
        .await
        .map_err(|reason| CredentialsError::Command { reason })
}

/// Runs a program and parses the credentials in its output.
async fn from_output(
    command: &mut tokio::process::Command,
    source: String,
) -> Result<Credentials, String> {
    let output = command.kill_on_drop(true).output().await;
    let output = output.map_err(|error| error.to_string())?;
    if !output.status.success() {
        let message = String::from_utf8_lossy(&output.stderr);
        let message = message.trim().lines().last().unwrap_or_default();
        return Err(format!("{}: {message}", output.status));
    }
    CredentialsReply::parse(&String::from_utf8_lossy(&output.stdout), source)
}

/// Reads the credentials from the instance metadata service, version 2.
async fn from_metadata(environment: &AwsEnvironment, wire: &Wire) -> Result<Credentials, String> {
    let base = environment.metadata_endpoint.as_deref().unwrap_or(METADATA);
    let base = base.trim_end_matches('/');
    let ttl = [("x-aws-ec2-metadata-token-ttl-seconds", "21600")];
    let url = format!("{base}/latest/api/token");
    let token = wire.metadata("PUT", &url, &ttl).await?;
    if token.status != 200 {
        return Err(format!("HTTP {}", token.status));
    }
    let list = format!("{base}/latest/meta-data/iam/security-credentials/");
    let shown = [("x-aws-ec2-metadata-token", token.text.as_str())];
    let role = wire.metadata("GET", &list, &shown).await?;
    if role.status != 200 {
        return Err("the machine has no role".to_owned());
    }
    let role = role.text.lines().next().unwrap_or_default().trim();
    let keys = wire
        .metadata("GET", &format!("{list}{role}"), &shown)
        .await?;
    CredentialsReply::parse(&keys.text, format!("the machine's role `{role}`"))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::{Path, PathBuf};

    use super::*;

    fn environment(credentials: &str, config: &str) -> (tempfile::TempDir, AwsEnvironment) {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| -> Option<PathBuf> {
            let path = folder.path().join(name);
            std::fs::write(&path, text).unwrap();
            Some(path)
        };
        let environment = AwsEnvironment {
            credentials_file: file("credentials", credentials),
            config_file: file("config", config),
            metadata_disabled: true,
            ..AwsEnvironment::default()
        };
        (folder, environment)
    }

    async fn find_credentials(
        environment: &AwsEnvironment,
    ) -> Result<Credentials, CredentialsError> {
        find(environment, &Wire::new(environment).unwrap()).await
    }

    const FILES: &str = "# mine\n[default]\naws_access_key_id = A\naws_secret_access_key=S # not T\n\n[half]\naws_access_key_id = A\n[named]\naws_access_key_id=B\naws_secret_access_key=T\naws_session_token = K\n";

    #[tokio::test]
    async fn the_environment_has_priority_over_the_files() {
        let (_folder, mut environment) = environment(FILES, "");
        let keys = find_credentials(&environment).await.unwrap();
        assert_eq!(
            (keys.access_key_id.as_str(), keys.secret_access_key.as_str()),
            ("A", "S")
        );
        environment.profile = Some("named".to_owned());
        assert_eq!(
            find_credentials(&environment)
                .await
                .unwrap()
                .session_token
                .as_deref(),
            Some("K")
        );
        environment.access_key_id = Some("E".to_owned());
        let half = find_credentials(&environment)
            .await
            .unwrap_err()
            .to_string();
        assert!(half.contains("AWS_SECRET_ACCESS_KEY is not set"), "{half}");
        environment.secret_access_key = Some("hush".to_owned());
        let keys = find_credentials(&environment).await.unwrap();
        assert_eq!(keys.source, "the environment");
        assert!(!format!("{keys:?}{environment:?}").contains("hush"));
    }

    #[tokio::test]
    async fn missing_credentials_are_reported_with_a_hint() {
        let (_folder, mut environment) = environment(
            FILES,
            "[profile sso]\nsso_session = work\n[profile bare]\nregion = x\n",
        );
        for (profile, expected, hint) in [
            (
                "half",
                "profile `half` has no `aws_secret_access_key`",
                "AWS_PROFILE",
            ),
            ("none", "there is no AWS profile `none`", "list-profiles"),
            (
                "sso",
                "by `sso_session`, which needs the command `aws`",
                "install AWS's command line",
            ),
            ("bare", "profile `bare` has no keys", "AWS_PROFILE"),
        ] {
            environment.profile = Some(profile.to_owned());
            let error = find_credentials(&environment).await.unwrap_err();
            assert!(error.to_string().contains(expected), "{error}");
            assert!(error.hint().unwrap().contains(hint), "{error}");
        }
        environment.profile = None;
        environment.credentials_file = None;
        environment.config_file = None;
        let error = find_credentials(&environment)
            .await
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("AWS_ACCESS_KEY_ID is not set; no profile `default`"),
            "{error}"
        );
    }

    #[tokio::test]
    async fn the_program_of_a_profile_is_used_and_its_errors_are_reported() {
        let text = "[default]\ncredential_process = echo '{\"Version\":1,\"AccessKeyId\":\"P\",\"SecretAccessKey\":\"Q\",\"SessionToken\":\"R\",\"Expiration\":\"2001-01-01T00:00:00Z\"}'\n[profile bad]\ncredential_process = echo sorry >&2; exit 3\n";
        let (_folder, mut environment) = environment("", text);
        let keys = find_credentials(&environment).await.unwrap();
        assert_eq!(keys.session_token.as_deref(), Some("R"));
        assert!(keys.expires_soon());
        environment.profile = Some("bad".to_owned());
        let error = find_credentials(&environment)
            .await
            .unwrap_err()
            .to_string();
        assert!(error.contains("exit status: 3: sorry"), "{error}");
    }

    /// The expected identities are those that botocore chooses.
    #[tokio::test]
    async fn of_several_identities_in_a_profile_the_one_of_botocore_is_used() {
        let keys = |id: &str| format!("aws_access_key_id = {id}\naws_secret_access_key = s\n");
        let process =
            "credential_process = echo\n  '{\"AccessKeyId\":\"P\",\"SecretAccessKey\":\"s\"}'\n";
        let sign_on = "sso_session = w\nsso_account_id = 1\nsso_role_name = r\n";
        let indented = "  AWS_ACCESS_KEY_ID: A\r\n  aws_secret_access_key: s\r\n";
        for (credentials, config, expected) in [
            (keys("A"), sign_on.to_owned(), "X"),
            (keys("A"), process.to_owned(), "A"),
            (String::new(), keys("C") + process, "P"),
            (keys("A"), keys("C") + "aws_session_token = of-c\n", "A"),
            (indented.to_owned(), keys("C"), "A"),
            (format!("[profile p]\n{}", keys("B")), keys("C"), "C"),
            (format!("[DEFAULT]\n{}", keys("D")), keys("C"), "D"),
        ] {
            let config = format!("[profile p]\nregion = eu-west-3\n{config}");
            let (folder, mut environment) =
                environment(&format!("\u{feff}[p]\n{credentials}"), &config);
            environment.profile = Some("p".to_owned());
            environment.command = command(folder.path(), PRINTS);
            let found = find_credentials(&environment).await.unwrap();
            assert_eq!(found.access_key_id, expected, "{credentials}{config}");
            assert_ne!(found.session_token.as_deref(), Some("of-c"));
            assert_eq!(
                crate::aws::region(&environment).unwrap().unwrap(),
                "eu-west-3"
            );
        }
    }

    #[tokio::test]
    async fn of_two_headings_for_the_default_profile_the_last_one_counts() {
        for [first, last] in [
            ["default", "profile default"],
            ["profile default", "default"],
        ] {
            let config = format!(
                "[{first}]\naws_access_key_id = FIRST\naws_secret_access_key = s\n\
                 [{last}]\naws_access_key_id = LAST\naws_secret_access_key = s\n"
            );
            let (_folder, environment) = environment("", &config);
            let found = find_credentials(&environment).await.unwrap();
            assert_eq!(found.access_key_id, "LAST", "{config}");
        }
    }

    #[tokio::test]
    async fn an_empty_session_token_is_not_sent() {
        for config in [
            "[default]\naws_access_key_id = A\naws_secret_access_key = s\naws_session_token =\n",
            "[default]\ncredential_process = echo '{\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"s\",\"SessionToken\":\"\"}'\n",
        ] {
            let (_folder, environment) = environment("", config);
            let found = find_credentials(&environment).await.unwrap();
            assert_eq!(found.session_token, None, "{config}");
        }
    }

    /// Creates a program that is used as `aws`. It prints credentials with its own arguments as the
    /// secret.
    fn command(folder: &Path, script: &str) -> Option<PathBuf> {
        let path = folder.join("aws");
        std::fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
        Some(path)
    }

    const PRINTS: &str = r#"echo "{\"Version\":1,\"AccessKeyId\":\"X\",\"SecretAccessKey\":\"$*\",\"SessionToken\":\"Y\"}""#;

    #[tokio::test]
    async fn the_identity_of_a_pod_or_container_is_never_replaced() {
        // The default profile has credentials for another identity.
        let (folder, mut environment) = environment(FILES, "");
        environment.web_identity = true;
        let error = find_credentials(&environment).await.unwrap_err();
        assert!(
            error
                .to_string()
                .contains("`AWS_WEB_IDENTITY_TOKEN_FILE` sets the identity"),
            "{error}"
        );
        environment.command = command(folder.path(), PRINTS);
        let keys = find_credentials(&environment).await.unwrap();
        assert_eq!(
            keys.secret_access_key,
            "configure export-credentials --format process"
        );
        assert_eq!(keys.source, "`aws configure export-credentials`");
        // Without the check, the machine's own role would be used next.
        environment.web_identity = false;
        environment.container = true;
        environment.credentials_file = None;
        assert_eq!(
            find_credentials(&environment).await.unwrap().access_key_id,
            "X"
        );
        environment.command = None;
        let error = find_credentials(&environment).await.unwrap_err();
        assert!(
            error.to_string().contains("AWS_CONTAINER_CREDENTIALS"),
            "{error}"
        );
    }

    #[tokio::test]
    async fn the_command_aws_is_used_for_methods_that_only_it_supports() {
        let profiles = "[profile sso]\nsso_session = work\n[profile role]\nrole_arn = r\nsource_profile = default\n[profile in]\nlogin_session = s\n";
        let (folder, mut environment) = environment(FILES, profiles);
        environment.command = command(folder.path(), PRINTS);
        for profile in ["sso", "role", "in"] {
            environment.profile = Some(profile.to_owned());
            let keys = find_credentials(&environment).await.unwrap();
            let arguments =
                format!("configure export-credentials --format process --profile {profile}");
            assert_eq!(keys.secret_access_key, arguments);
        }
        environment.command = command(folder.path(), "echo the token has expired >&2; exit 255");
        let error = find_credentials(&environment).await.unwrap_err();
        assert!(
            error
                .to_string()
                .ends_with("exit status: 255: the token has expired"),
            "{error}"
        );
        assert!(error.hint().unwrap().contains("aws sso login"));
    }

    #[tokio::test]
    async fn the_credentials_of_a_machines_role_are_read_with_a_metadata_token() {
        use axum::http::{HeaderMap, StatusCode, Uri};
        let answer = |method: axum::http::Method, uri: Uri, headers: HeaderMap| async move {
            let shown = headers
                .get("x-aws-ec2-metadata-token")
                .map(|value| value.as_bytes().to_vec());
            let list = "/latest/meta-data/iam/security-credentials/";
            match (method.as_str(), uri.path(), shown.as_deref()) {
                ("PUT", "/latest/api/token", None) => (StatusCode::OK, "t0ken".to_owned()),
                ("GET", path, Some(b"t0ken")) if path == list => (StatusCode::OK, "nomad\n".to_owned()),
                ("GET", path, Some(b"t0ken")) if path == format!("{list}nomad") => (
                    StatusCode::OK,
                    r#"{"Code":"Success","AccessKeyId":"M","SecretAccessKey":"N","Token":"O","Expiration":"2199-01-01T00:00:00Z"}"#.to_owned(),
                ),
                _ => (StatusCode::UNAUTHORIZED, String::new()),
            }
        };
        let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0))
            .await
            .unwrap();
        let environment = AwsEnvironment {
            metadata_endpoint: Some(format!("http://{}", listener.local_addr().unwrap())),
            ..AwsEnvironment::default()
        };
        let router = axum::Router::new().fallback(answer);
        tokio::spawn(async move { axum::serve(listener, router).await });
        let keys = find_credentials(&environment).await.unwrap();
        assert_eq!(keys.source, "the machine's role `nomad`");
        assert_eq!(keys.session_token.as_deref(), Some("O"));
        assert!(!keys.expires_soon());
    }
}
