//! The program in which clusters are started: the command, or a test.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use futures::future::BoxFuture;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_cluster::local::{ClusterRequest, StateRoot};
use rehearse_cluster::process;
use rehearse_cluster::progress::ProgressReporter;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::escape;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineListener;
use rehearse_scenario::runner::{HostProblems, TestInputs};

use crate::failure::Failure;

static PROGRAM: OnceLock<String> = OnceLock::new();

/// Notes how the user has called the command, which may not be on their `PATH`.
pub fn set_program(name: &str) {
    PROGRAM.get_or_init(|| escape::shell(name));
}

/// Returns the first word of a command that the user can paste.
pub fn program() -> &'static str {
    PROGRAM.get().map_or("rehearse", String::as_str)
}

/// Shows the user what happens.
pub trait Printer: Send + Sync {
    /// Shows a line that matters.
    fn message(&self, line: &str);
    /// Shows a line about a wait, which may be left out.
    fn progress(&self, line: &str);
    /// Returns whether the user wants all details.
    fn is_verbose(&self) -> bool {
        false
    }
    /// Shows how a cluster is created or removed, until the result is dropped.
    fn view(&self) -> Box<dyn AsRef<ProgressReporter> + Send + Sync>;
    /// Returns what shows the events of a run, if they are shown.
    fn listener(&self, scenario: &str, cluster: &dyn Target) -> Option<TimelineListener>;
}

/// What the library needs of the program that calls it.
#[derive(Clone, Copy)]
pub struct CallingProgram<'h> {
    pub environment: &'h Environment,
    pub printer: &'h dyn Printer,
    /// Returns a future that ends when the user interrupts the program.
    pub interrupted: fn() -> BoxFuture<'static, ()>,
    pub test: &'h TestInputs,
}

impl CallingProgram<'_> {
    pub(crate) fn root(&self) -> StateRoot {
        StateRoot::new(&self.environment.state_root)
    }

    /// Returns the engine for a new cluster.
    pub async fn connect(
        &self,
        request: &ClusterRequest,
    ) -> Result<Arc<dyn AgentRuntime>, Failure> {
        Ok(process::connect(request.runtime, self.environment, request.timeout).await?)
    }
}

/// Reads the variables that the tests of `rehearse` itself set.
pub fn test_inputs() -> TestInputs {
    let word = std::env::var("REHEARSE_TEST_LOAD");
    let load = match word.as_deref() {
        Ok("calm" | "patient") => Some(HostProblems::calm()),
        Ok("busy") => Some(HostProblems::busy()),
        _ => None,
    };
    let recording = std::env::var_os("REHEARSE_TEST_RECORDING").map(Into::into);
    TestInputs {
        load,
        is_patient: word.is_ok_and(|word| word == "patient"),
        recording,
        ..TestInputs::default()
    }
}

/// Returns the values of Terraform variables in the environment (`TF_VAR_NAME`).
pub fn terraform_environment() -> BTreeMap<String, String> {
    variables_with("TF_VAR_")
}

/// Returns the variables of the environment that have a prefix, without it.
pub(crate) fn variables_with(prefix: &str) -> BTreeMap<String, String> {
    let mut variables = BTreeMap::new();
    // Not `vars`, which panics if any variable is not UTF-8.
    for (name, value) in std::env::vars_os() {
        if let Some(name) = name.to_str().and_then(|name| name.strip_prefix(prefix))
            && let Ok(value) = value.into_string()
        {
            variables.insert(name.to_owned(), value);
        }
    }
    variables
}
