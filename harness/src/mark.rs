//! Refuses to change a live cluster that its owner has not marked, for runs, `lever` and `--fleet`.

use rehearse_nomad::client::Api;
use rehearse_nomad::escape;
use rehearse_scenario::guard::{FaultMark, Unmarked};

use crate::failure::Failure;

/// Why a cluster gets no faults and no workers.
#[derive(Clone)]
pub struct MissingMark {
    pub problem: String,
    pub hint: String,
}

impl MissingMark {
    /// Returns `None` if the region of this cluster is marked.
    pub(crate) async fn find(api: &Api, region: &str) -> Result<Option<Self>, Failure> {
        let mark = FaultMark::of_region(region);
        let (region, namespace) = (escape::line(region), mark.namespace());
        match mark.missing(api).await {
            Ok(None) => Ok(None),
            Ok(Some(Unmarked { why, command })) => Ok(Some(Self {
                problem: format!("the cluster's region `{region}` is not marked for faults: {why}"),
                hint: format!("{command}    # never in production"),
            })),
            Err(error) if error.status() == Some(403) => Ok(Some(Self {
                problem: format!(
                    "the token may not see whether the cluster's region `{region}` is marked for faults"
                ),
                hint: format!(
                    "add to its policy: namespace \"{namespace}\" {{ policy = \"read\" }}"
                ),
            })),
            Err(error) => {
                Err(Failure::environment(error).hint(format!("nomad namespace status {namespace}")))
            }
        }
    }

    /// Returns the error for a command with `--yes`.
    pub(crate) fn refusal(&self) -> Failure {
        Failure::input(format!("nothing was changed, because {}", self.problem)).hint(&self.hint)
    }

    /// Returns the last lines of a dry run.
    pub fn after_dry_run(&self) -> [String; 2] {
        [
            format!(
                "dry run: nothing was changed; --yes would be refused, because {}",
                self.problem
            ),
            format!("  hint: {}", self.hint),
        ]
    }
}
