//! Finds the user's login for a registry, as `docker login` saved it: in the docker command's own file,
//! or in a credential helper that the file names.

use std::path::Path;
use std::process::Stdio;

use base64::Engine as _;
use serde_json::Value;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// The registry of images without a host name, as `docker login` calls it.
const DOCKER_HUB: &str = "https://index.docker.io/v1/";
/// The user name that credential helpers return for a token.
const TOKEN: &str = "<token>";

/// A registry login for pulling images. The login is never shown.
#[derive(Clone, PartialEq, Eq)]
pub struct RegistryLogin {
    /// The user; empty for a token.
    pub user: String,
    /// The password, or the token.
    pub secret: String,
}

/// Returns the registry that an image comes from.
fn registry(image: &str) -> &str {
    match image.split_once('/') {
        Some((host, _)) if host.contains(['.', ':']) || host == "localhost" => host,
        _ => DOCKER_HUB,
    }
}

/// Returns the login for an image; `None` if the user is not logged in.
pub(super) async fn find(folder: &Path, image: &str) -> Option<RegistryLogin> {
    let text = tokio::fs::read_to_string(folder.join("config.json"))
        .await
        .ok()?;
    let config: Value = serde_json::from_str(&text).ok()?;
    let registry = registry(image);
    let helper = [&config["credHelpers"][registry], &config["credsStore"]];
    if let Some(helper) = helper.into_iter().find_map(Value::as_str)
        && let Some(login) = from_helper(helper, registry).await
    {
        return Some(login);
    }
    from_file(&config["auths"][registry])
}

/// Reads a login that is in the file itself.
fn from_file(entry: &Value) -> Option<RegistryLogin> {
    if let Some(token) = entry["identitytoken"].as_str()
        && !token.is_empty()
    {
        return Some(RegistryLogin {
            user: String::new(),
            secret: token.to_owned(),
        });
    }
    let both = base64::engine::general_purpose::STANDARD
        .decode(entry["auth"].as_str()?)
        .ok()?;
    let both = String::from_utf8(both).ok()?;
    let (user, secret) = both.split_once(':')?;
    Some(RegistryLogin {
        user: user.to_owned(),
        secret: secret.trim_end_matches('\0').to_owned(),
    })
}

/// Asks a credential helper, as the docker command does.
async fn from_helper(helper: &str, registry: &str) -> Option<RegistryLogin> {
    let mut running = Command::new(format!("docker-credential-{helper}"))
        .arg("get")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .ok()?;
    let mut stdin = running.stdin.take()?;
    stdin.write_all(registry.as_bytes()).await.ok()?;
    drop(stdin);
    let output = running.wait_with_output().await.ok()?;
    let reply: Value = serde_json::from_slice(&output.stdout).ok()?;
    let user = reply["Username"].as_str()?;
    Some(RegistryLogin {
        user: if user == TOKEN {
            String::new()
        } else {
            user.to_owned()
        },
        secret: reply["Secret"].as_str()?.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_login_is_found_by_the_registry_of_the_image() {
        let folder = tempfile::tempdir().unwrap();
        let auth = |text: &str| base64::engine::general_purpose::STANDARD.encode(text);
        let config = serde_json::json!({ "auths": {
            DOCKER_HUB: { "auth": auth("me:one:1") },
            "registry.example.com": { "identitytoken": "two" },
        } });
        std::fs::write(folder.path().join("config.json"), config.to_string()).unwrap();
        for (image, expected) in [
            ("nginx:1", Some(("me", "one:1"))),
            ("library/nginx", Some(("me", "one:1"))),
            ("registry.example.com/a/b:2", Some(("", "two"))),
            ("localhost:5000/a", None),
        ] {
            let found = find(folder.path(), image).await;
            let found = found
                .as_ref()
                .map(|login| (login.user.as_str(), login.secret.as_str()));
            assert_eq!(found, expected, "{image}");
        }
    }
}
