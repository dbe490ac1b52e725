//! The error type of all commands: an error with its causes, a hint, and the exit code.

#[cfg(feature = "live")]
mod live;
#[cfg(feature = "terraform")]
mod terraform;

use std::error::Error;
use std::fmt;

use rehearse_cluster::cluster::StartError;
use rehearse_cluster::docker::{ConnectError, DockerError};
use rehearse_cluster::engine::EngineError;
use rehearse_cluster::engine::companion::CompanionError;
use rehearse_cluster::local::snapshot::SnapshotError;
use rehearse_cluster::local::{
    ClientDataError, ClusterFolderError, ClusterUnreachable, LifecycleError, OpenError, SweepError,
    UpError,
};
use rehearse_nomad::client::ApiError;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::journal::JournalError;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::{causes, escape};
use rehearse_scenario::scenario::ScenarioProblem;

use crate::excerpt::Excerpts;

/// An error that ends a command or a test. `Display` and `Debug` both show its causes and its hint.
///
/// [`Failure::kind`] says what has gone wrong. [`Error::source`] returns the error without its hint, e.g. an
/// [`ApiError`] with Nomad's status:
///
/// ```
/// use std::error::Error;
/// use nomad_harness::{Failure, FailureKind, nomad::ApiError};
///
/// fn status_of_rejection(failure: &Failure) -> Option<u16> {
///     if failure.kind() != FailureKind::WrongInput {
///         return None;
///     }
///     failure.source()?.downcast_ref::<ApiError>()?.status()
/// }
/// ```
pub struct Failure {
    code: Exit,
    error: Box<dyn Error + Send + Sync>,
    hint: Option<String>,
    /// What is shown in place of the error and its causes.
    wording: Option<String>,
}

/// What has gone wrong in a [`Failure`]. Each kind is one exit code of the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FailureKind {
    /// A file or an argument is invalid, or names something that does not exist.
    WrongInput,
    /// Docker, the disk or the network has a problem, or a request to Nomad has failed.
    MachineProblem,
    /// The cluster did not come up.
    NotUp,
    /// Something that must hold did not, e.g. a task has failed.
    Failed,
    /// Nothing was proved, e.g. because a deployment had no result in time.
    Inconclusive,
    /// A comparison has found differences.
    Findings,
    /// A signal has ended the work.
    Interrupted,
}

impl Failure {
    /// Returns what has gone wrong.
    pub fn kind(&self) -> FailureKind {
        match self.code {
            Exit::WrongInput => FailureKind::WrongInput,
            Exit::MachineProblem => FailureKind::MachineProblem,
            Exit::NotUp => FailureKind::NotUp,
            Exit::Inconclusive => FailureKind::Inconclusive,
            Exit::Findings => FailureKind::Findings,
            Exit::Interrupted => FailureKind::Interrupted,
            _ => FailureKind::Failed,
        }
    }
}

/// Problems in a user's files, each with an excerpt of the file, if it has one.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.iter().map(|(message, _)| message.as_str()).collect::<Vec<_>>().join("\n"))]
struct InFiles(Vec<(String, Option<String>)>);

#[doc(hidden)]
impl Failure {
    /// A problem of this machine: Docker, disk, network.
    pub fn environment(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::new(Exit::MachineProblem, None, error)
    }

    /// Wrong command line, or invalid input.
    pub fn input(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::new(Exit::WrongInput, None, error)
    }

    /// Like [`Self::input`], for one line that quotes names of the user or of a cluster. It is escaped.
    pub fn input_line(problem: &str) -> Self {
        Self::input(escape::line(problem))
    }

    /// Problems in a user's files: messages, each with its [excerpt](crate::excerpt). Only [`Self::text`] has the
    /// excerpts, so reports do not.
    pub fn in_files(problems: impl IntoIterator<Item = (String, Option<String>)>) -> Self {
        Self::input(InFiles(problems.into_iter().collect()))
    }

    /// Like [`Self::in_files`]. `text_of` returns the text of a file that was already read.
    pub fn of_problems<'t>(
        problems: &[ScenarioProblem],
        text_of: impl Fn(&str) -> Option<&'t str>,
    ) -> Self {
        let mut excerpts = Excerpts::default();
        Self::in_files(problems.iter().map(|problem| {
            let (line, column) = (problem.line, problem.column);
            let excerpt = match text_of(&problem.file) {
                Some(text) => excerpts.of_text(text, line, column),
                None => excerpts.of_file(problem.file.as_ref(), line, column),
            };
            (escape::line(&problem.to_string()), excerpt)
        }))
    }

    /// The command was interrupted, and has removed everything that it created.
    pub fn interrupted() -> Self {
        Self::new(
            Exit::Interrupted,
            None,
            "interrupted; nothing is left behind",
        )
    }

    /// A job, a scenario or a comparison has not passed.
    pub fn not_passed(code: Exit, text: impl Into<String>) -> Self {
        Self::new(code, None, text.into())
    }

    /// Adds a hint: a command to type next.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// Replaces the whole text, including the hint. The kind and the source stay.
    pub(crate) fn reworded(self, text: String) -> Self {
        Self {
            hint: None,
            wording: Some(text),
            ..self
        }
    }

    /// Removes secrets from its text. Its source may contain them, so it is dropped then.
    pub fn hiding(self, secrets: &RunSecrets) -> Self {
        if !secrets.are_in(&self.to_string()) {
            return self;
        }

        let hidden = |text: &String| secrets.hidden(text);
        let error: Box<dyn Error + Send + Sync> = match self.error.downcast_ref() {
            Some(InFiles(problems)) => {
                let problems = problems.iter();
                let problems =
                    problems.map(|(text, excerpt)| (hidden(text), excerpt.as_ref().map(hidden)));
                Box::new(InFiles(problems.collect()))
            }
            None => hidden(&causes::in_lines(self.error.as_ref(), None)).into(),
        };
        Self {
            code: self.code,
            error,
            hint: self.hint.as_ref().map(hidden),
            wording: self.wording.as_ref().map(hidden),
        }
    }

    /// Returns the error and its causes in one line.
    pub fn one_line(&self) -> String {
        let text = self
            .wording
            .clone()
            .unwrap_or_else(|| causes::with_causes(self.error.as_ref()));
        text.replace('\n', "; ")
    }

    /// Returns the name of the cluster, if the error is that there is none.
    pub fn missing_cluster(&self) -> Option<&str> {
        let folder = match (self.error.downcast_ref(), self.error.downcast_ref()) {
            (Some(LifecycleError::Absent { name }), _) => return Some(name),
            (Some(LifecycleError::Folder(error)), _) | (_, Some(OpenError::Folder(error))) => error,
            _ => self.error.downcast_ref()?,
        };
        match folder {
            ClusterFolderError::Absent { name } => Some(name),
            _ => None,
        }
    }

    pub fn code(&self) -> Exit {
        self.code
    }

    /// Returns the error, its causes and the hint, each on its own line.
    pub fn text(&self) -> String {
        format!("error: {self}\n")
    }

    pub(crate) fn new(
        code: Exit,
        hint: Option<String>,
        error: impl Into<Box<dyn Error + Send + Sync>>,
    ) -> Self {
        Self {
            code,
            error: error.into(),
            hint,
            wording: None,
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(wording) = &self.wording {
            f.write_str(wording)?;
        } else if let Some(InFiles(problems)) = self.error.downcast_ref() {
            for (index, (message, excerpt)) in problems.iter().enumerate() {
                let start = if index == 0 { "" } else { "\nerror: " };
                write!(f, "{start}{message}")?;
                if let Some(excerpt) = excerpt {
                    write!(f, "\n{excerpt}")?;
                }
            }
        } else {
            f.write_str(&causes::in_lines(self.error.as_ref(), None))?;
        }
        self.hint
            .iter()
            .try_for_each(|hint| write!(f, "\n  hint: {hint}"))
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Error for Failure {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(self.error.as_ref())
    }
}

/// For a live cluster, convert it to an `AttachError` first, which adds hints.
impl From<ApiError> for Failure {
    fn from(error: ApiError) -> Self {
        Self::environment(error)
    }
}

impl From<ClientDataError> for Failure {
    fn from(error: ClientDataError) -> Self {
        Self::input_line(&error.to_string())
    }
}

impl From<StartError> for Failure {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Connect(error) => error.into(),
            StartError::Up(error) => error.into(),
            StartError::SharedTwice => Self::input(error),
            _ => Self::environment(error),
        }
    }
}

fn engine_code(error: &EngineError) -> Exit {
    use rehearse_cluster::engine::ReleaseError;
    match error {
        EngineError::License(_)
        | EngineError::NoSuchFile { .. }
        | EngineError::IsFolder { .. }
        | EngineError::NotExecutable { .. }
        | EngineError::Elf { .. }
        | EngineError::OtherArch { .. }
        | EngineError::NotNomad { .. }
        | EngineError::OtherVersion { .. }
        | EngineError::NoImage
        | EngineError::SimulatorOnly { .. }
        | EngineError::SimulatorNotCompiled
        | EngineError::UnknownPlant(_)
        | EngineError::NoWorkbench { .. }
        | EngineError::ImageArch { .. } => Exit::WrongInput,
        EngineError::Release { source, .. } => match source.as_ref() {
            error if error.is_gap_in_mirror() => Exit::MachineProblem,
            ReleaseError::Unavailable(_)
            | ReleaseError::NoSuchVersion { .. }
            | ReleaseError::NotBuilt { .. } => Exit::WrongInput,
            _ => Exit::MachineProblem,
        },
        _ => Exit::MachineProblem,
    }
}

fn folder_code(error: &ClusterFolderError) -> Exit {
    match error {
        ClusterFolderError::Absent { .. } | ClusterFolderError::Busy { .. } => Exit::WrongInput,
        _ => Exit::MachineProblem,
    }
}

impl From<UpError> for Failure {
    fn from(error: UpError) -> Self {
        let code = match &error {
            UpError::Spec(_)
            | UpError::Settings(_)
            | UpError::NoFederation { .. }
            | UpError::NameTaken { .. } => Exit::WrongInput,
            UpError::Folder(error) => folder_code(error),
            UpError::Engine(error) => engine_code(error),
            UpError::Companion(error) => match error {
                CompanionError::Program { source, .. } => engine_code(source),
                CompanionError::Release { .. } | CompanionError::DownloadForbidden { .. } => {
                    Exit::MachineProblem
                }
                CompanionError::Ended { .. }
                | CompanionError::Login { .. }
                | CompanionError::NotReady(_) => Exit::NotUp,
                _ => Exit::WrongInput,
            },
            UpError::Snapshot(SnapshotError::NoAccess(_)) => Exit::NotUp,
            UpError::Snapshot(_) | UpError::CloseNetwork(_) | UpError::ClientData(_) => {
                Exit::WrongInput
            }
            UpError::Died { .. } | UpError::NotReady { .. } | UpError::RefusedSetting(_) => {
                Exit::NotUp
            }
            UpError::Interrupted { .. } => Exit::Interrupted,
            _ => Exit::MachineProblem,
        };
        Self::new(code, error.hint(), error)
    }
}

impl From<OpenError> for Failure {
    fn from(error: OpenError) -> Self {
        let code = match &error {
            OpenError::Folder(error) => folder_code(error),
            OpenError::HalfMade { .. } => Exit::NotUp,
            _ => Exit::MachineProblem,
        };
        Self::new(code, error.hint(), error)
    }
}

impl From<ClusterUnreachable> for Failure {
    fn from(error: ClusterUnreachable) -> Self {
        Self::new(Exit::MachineProblem, Some(error.hint()), error)
    }
}

impl From<LifecycleError> for Failure {
    fn from(error: LifecycleError) -> Self {
        let code = match &error {
            LifecycleError::Absent { .. }
            | LifecycleError::Elsewhere { .. }
            | LifecycleError::OtherEngine { .. }
            | LifecycleError::NoAgent { .. } => Exit::WrongInput,
            LifecycleError::Folder(error) => folder_code(error),
            LifecycleError::NotReady { .. } => Exit::NotUp,
            _ => Exit::MachineProblem,
        };
        Self::new(code, error.hint(), error)
    }
}

impl From<ClusterFolderError> for Failure {
    fn from(error: ClusterFolderError) -> Self {
        Self::new(folder_code(&error), error.hint(), error)
    }
}

impl From<ConnectError> for Failure {
    fn from(error: ConnectError) -> Self {
        Self::new(Exit::MachineProblem, error.hint(), error)
    }
}

impl From<DockerError> for Failure {
    fn from(error: DockerError) -> Self {
        Self::new(Exit::MachineProblem, error.hint(), error)
    }
}

impl From<EngineError> for Failure {
    fn from(error: EngineError) -> Self {
        Self::new(engine_code(&error), error.hint(), error)
    }
}

impl From<SweepError> for Failure {
    fn from(error: SweepError) -> Self {
        Self::new(Exit::MachineProblem, error.hint(), error)
    }
}

impl From<JournalError> for Failure {
    fn from(error: JournalError) -> Self {
        match error {
            JournalError::Busy { .. } => Self::input(error),
            error => Self::environment(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("cannot kill `server-1`")]
    struct Outer(#[source] Inner);

    #[derive(Debug, thiserror::Error)]
    #[error("no such container")]
    struct Inner;

    #[test]
    fn causes_and_the_hint_are_printed_on_separate_lines() {
        let failure = Failure::environment(Outer(Inner)).hint("rehearse doctor");
        assert_eq!(
            failure.text(),
            "error: cannot kill `server-1`\n  cause: no such container\n  hint: rehearse doctor\n"
        );
    }

    #[test]
    fn another_wording_keeps_the_kind_and_the_source() {
        let failure = Failure::environment(Outer(Inner)).hint("rehearse doctor");
        let failure = failure.reworded("no Docker".to_owned());
        assert_eq!(failure.to_string(), "no Docker");
        assert_eq!(failure.kind(), FailureKind::MachineProblem);
        assert!(failure.source().is_some_and(<dyn Error>::is::<Outer>));
    }
}
