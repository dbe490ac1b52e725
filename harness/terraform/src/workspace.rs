//! Finds the selected workspace of a folder, and the file with its state.

use std::path::{Path, PathBuf};

use serde::Deserialize;

/// The default workspace.
pub const DEFAULT: &str = "default";

/// Returns Terraform's own folder: `TF_DATA_DIR`, or `.terraform`.
pub(crate) fn data_folder(dir: &Path, given: Option<&Path>) -> PathBuf {
    dir.join(given.unwrap_or(Path::new(".terraform")))
}

/// Returns the selected workspace: `TF_WORKSPACE`, or the one that `terraform workspace select` stored.
pub fn selected(dir: &Path, data_dir: Option<&Path>, named: Option<&str>) -> String {
    let name = match named {
        Some(name) => name.to_owned(),
        None => std::fs::read_to_string(data_folder(dir, data_dir).join("environment"))
            .unwrap_or_default(),
    };
    match name.trim() {
        "" => DEFAULT.to_owned(),
        name => name.to_owned(),
    }
}

/// Why there is no state of the selected workspace in the folder.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StateError {
    /// It is stored elsewhere.
    #[error("the state of `{}` is not in the directory, but in the backend `{backend}`", dir.display())]
    Elsewhere {
        dir: PathBuf,
        /// Type of the backend, e.g. `s3`.
        backend: String,
    },
    /// The workspace's name is invalid, so there cannot be a file.
    #[error("`{workspace}` is not a valid name for a workspace")]
    Name { workspace: String },
    /// Nothing was applied in this workspace.
    #[error("the workspace `{workspace}`, which is selected in `{}`, has no state: `{}` does not exist", dir.display(), file.display())]
    None {
        dir: PathBuf,
        workspace: String,
        /// The expected path of its state.
        file: PathBuf,
    },
}

impl StateError {
    /// Returns a command that solves the problem.
    pub fn hint(&self) -> &'static str {
        match self {
            Self::Elsewhere { .. } => "terraform show -json | rehearse ... --attach -",
            Self::Name { .. } => "terraform workspace list",
            Self::None { .. } => "terraform workspace select NAME    # or: terraform apply",
        }
    }
}

/// The backend, as stored by `terraform init`.
#[derive(Default, Deserialize)]
struct Initialised {
    backend: Option<Backend>,
}

#[derive(Default, Deserialize)]
struct Backend {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    config: Option<Local>,
}

/// Settings of the backend `local`. Those of others are not used.
#[derive(Default, Deserialize)]
struct Local {
    #[serde(default)]
    path: Option<serde_json::Value>,
    #[serde(default)]
    workspace_dir: Option<serde_json::Value>,
}

/// Returns the file with the state of a workspace in the folder `dir`.
///
/// Fails if there is none, or it is stored elsewhere. The state of another workspace is never used, because it belongs
/// to other machines.
pub fn state_file(
    dir: &Path,
    data_dir: Option<&Path>,
    workspace: &str,
) -> Result<PathBuf, StateError> {
    let has_valid_characters = workspace
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_.~+:@=&$".contains(c));
    if !has_valid_characters || workspace.starts_with('.') {
        let workspace = workspace.to_owned();
        return Err(StateError::Name { workspace });
    }
    let initialised = data_folder(dir, data_dir).join("terraform.tfstate");
    let initialised = std::fs::read_to_string(initialised).unwrap_or_default();
    let initialised: Initialised = serde_json::from_str(&initialised).unwrap_or_default();
    let backend = initialised.backend.unwrap_or_default();
    if !["", "local"].contains(&backend.kind.as_str()) {
        return Err(StateError::Elsewhere {
            dir: dir.to_owned(),
            backend: backend.kind,
        });
    }
    let local = backend.config.unwrap_or_default();
    let path_or_default = |value: Option<serde_json::Value>, default: &str| {
        let value = value.as_ref().and_then(|value| value.as_str());
        dir.join(value.filter(|value| !value.is_empty()).unwrap_or(default))
    };
    let file = if workspace == DEFAULT {
        path_or_default(local.path, "terraform.tfstate")
    } else {
        let folder = path_or_default(local.workspace_dir, "terraform.tfstate.d");
        folder.join(workspace).join("terraform.tfstate")
    };
    if file.is_file() {
        return Ok(file);
    }
    Err(StateError::None {
        dir: dir.to_owned(),
        workspace: workspace.to_owned(),
        file,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(path: &Path, text: &str) {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    #[test]
    fn the_environment_variable_overrides_the_selected_workspace() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path();
        assert_eq!(selected(dir, None, None), "default");
        write(&dir.join(".terraform/environment"), "staging\n");
        assert_eq!(selected(dir, None, None), "staging");
        assert_eq!(selected(dir, None, Some("prod")), "prod");
        write(&dir.join("data/environment"), "");
        assert_eq!(selected(dir, Some(Path::new("data")), None), "default");
    }

    #[test]
    fn the_state_of_another_workspace_is_never_used() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path();
        write(&dir.join("terraform.tfstate"), "{}");
        let file = |workspace: &str| state_file(dir, None, workspace);
        assert_eq!(file("default"), Ok(dir.join("terraform.tfstate")));
        let error = file("staging").unwrap_err();
        assert!(matches!(error, StateError::None { .. }), "{error}");
        let staging = dir.join("terraform.tfstate.d/staging/terraform.tfstate");
        write(&staging, "{}");
        assert_eq!(file("staging"), Ok(staging));
        for odd in ["../x", "a/b", "..", "a b"] {
            assert!(matches!(file(odd), Err(StateError::Name { .. })), "{odd}");
        }
    }

    #[test]
    fn a_state_in_a_remote_backend_is_not_read_from_the_folder() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path();
        write(&dir.join("terraform.tfstate"), "{}");
        let initialised = dir.join(".terraform/terraform.tfstate");
        write(
            &initialised,
            r#"{"version":3,"backend":{"type":"s3","config":{"bucket":"b","path":3}}}"#,
        );
        let error = state_file(dir, None, "default").unwrap_err();
        assert!(
            error.to_string().ends_with("in the backend `s3`"),
            "{error}"
        );
        assert!(error.hint().starts_with("terraform show -json"));
        write(
            &initialised,
            r#"{"version":3,"backend":{"type":"local","config":{"path":"here/a.tfstate","workspace_dir":null}}}"#,
        );
        write(&dir.join("here/a.tfstate"), "{}");
        let file = state_file(dir, None, "default");
        assert_eq!(file, Ok(dir.join("here/a.tfstate")));
    }
}
