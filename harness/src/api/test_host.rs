//! A test as the program that calls the library. The test runner shows its lines only if it fails.

use rehearse_cluster::cluster::TestClusterSetup;
use rehearse_cluster::progress::ProgressReporter;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::remedy::{as_methods, as_methods_sync};
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineListener;
use rehearse_scenario::runner::{BusyWatch, TestInputs};

use crate::Failure;
use crate::host::{CallingProgram, Printer, test_inputs};

#[derive(Clone)]
pub(super) struct TestHost {
    pub(super) setup: TestClusterSetup,
    pub(super) inputs: TestInputs,
}

impl TestHost {
    pub(super) fn new(setup: TestClusterSetup) -> Self {
        Self {
            setup,
            inputs: test_inputs(),
        }
    }

    /// A signal ends a test at once. A handler would change that for the user's whole program.
    pub(super) fn host(&self) -> CallingProgram<'_> {
        CallingProgram {
            environment: &self.setup.environment,
            printer: self,
            interrupted: || Box::pin(std::future::pending()),
            test: &self.inputs,
        }
    }
}

pub(super) fn print(text: &str) {
    eprintln!("{}", escape::lines(text));
}

/// Runs work for a test, so that its messages name methods in place of options.
pub(super) async fn for_test<T>(
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    as_methods(work).await.map_err(|failure| {
        // The test displays it later, when nothing says any more who it is for.
        let text = as_methods_sync(|| failure.to_string());
        failure.reworded(text)
    })
}

/// Runs work that has a time limit. If it does not pass on a busy machine, the error says that, too.
pub(super) async fn noting_load<T>(
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let watch = BusyWatch::start(&test_inputs());
    match work.await {
        Err(failure) if failure.code() == Exit::Failed => Err(match watch.stop().await {
            Some(busy) => {
                let text = format!("{failure}\n  note: {busy}");
                failure.reworded(text)
            }
            None => failure,
        }),
        outcome => outcome,
    }
}

impl Printer for TestHost {
    fn message(&self, line: &str) {
        print(line);
    }

    fn progress(&self, line: &str) {
        print(line);
    }

    fn view(&self) -> Box<dyn AsRef<ProgressReporter> + Send + Sync> {
        Box::new(Box::new(self.setup.progress()))
    }

    /// The steps are in the report.
    fn listener(&self, _: &str, cluster: &dyn Target) -> Option<TimelineListener> {
        self.setup.announce(cluster);
        None
    }
}
