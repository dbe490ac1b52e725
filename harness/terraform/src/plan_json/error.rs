//! Why a file cannot be read as output of Terraform.

use std::path::{Path, PathBuf};

use super::{FORMAT, STANDARD_INPUT, WITHOUT_PLAN};

/// Why a file cannot be read as output of Terraform.
#[derive(Debug, thiserror::Error)]
pub enum PlanJsonError {
    #[error("cannot read `{}`", path.display())]
    Io {
        path: PathBuf,
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
    #[error("{}:{line}:{column}: {message} (expected the JSON of a plan, a state or a test)", path.display())]
    Syntax {
        path: PathBuf,
        /// Line, from 1.
        line: usize,
        /// Column, from 1.
        column: usize,
        message: String,
    },
    #[error("`{}` is {found}; expected what `terraform show -json` or `terraform test -json -verbose` print", path.display())]
    Other {
        path: PathBuf,
        /// A description of its content.
        found: &'static str,
    },
    /// It is a binary plan from `terraform plan -out`.
    #[error("`{}` is a saved plan, which only Terraform can read", path.display())]
    Stored { path: PathBuf },
    /// Its format is newer than this program, or older than Terraform 1.0.
    #[error("`{}` has format version `{found}`; expected {FORMAT}.x", path.display())]
    Format { path: PathBuf, found: String },
    #[error("`{}` contains no resources: the cluster was destroyed, or never created", path.display())]
    Empty { path: PathBuf },
}

impl PlanJsonError {
    /// Returns a command that solves the problem.
    pub fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::Stored { path } if path == Path::new(STANDARD_INPUT) => {
                "terraform show -json cluster.tfplan | rehearse plan -"
            }
            Self::Stored { path } => {
                return Some(format!(
                    "terraform show -json {} > plan.json",
                    path.display()
                ));
            }
            Self::Other { found, .. } if *found == WITHOUT_PLAN => {
                "terraform test -json -verbose > test.jsonl"
            }
            Self::Syntax { .. } | Self::Other { .. } => {
                "terraform plan -out=cluster.tfplan && terraform show -json cluster.tfplan > plan.json"
            }
            Self::Format { .. } => "terraform version    # 1.0 or later writes format 1.x",
            Self::Empty { .. } => "terraform apply && terraform show -json > state.json",
            Self::Io { .. } => return None,
        };
        Some(hint.to_owned())
    }
}
