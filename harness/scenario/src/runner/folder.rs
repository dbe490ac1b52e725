//! The folder of one run. It contains `result.json`, `timeline.json`, `allocations.json`, the page `report.html` and, if the run
//! did not pass, `evaluations.json` and the last lines of each agent's log. It never contains tokens or keys.
//!
//! If the disk is full at the end of a run, the report is not lost: files that cannot be written to the folder are
//! written to the system's folder for temporary files, and the report contains a note about it.

use std::path::{Path, PathBuf};

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineRecorder;

use crate::files::{PAGE, ReportFolderError, write_whole};
use crate::report::allocations::ReportedAllocation;
use crate::report::{self, Report, Verdict};

/// How many lines of each agent's log are kept.
const LOG_LINES: usize = 500;
/// Written to test a folder. It is about as large as the files of a run without logs.
static TRIAL_CONTENT: [u8; 256 * 1024] = [0; 256 * 1024];

/// A folder for reports that exists and can be written to.
#[derive(Clone, Debug)]
pub struct ReportFolder {
    path: PathBuf,
    fallback: PathBuf,
    again: Option<String>,
    earlier: Option<EarlierRuns>,
}

/// What the report of a run that does not pass says about the runs that its cluster had before.
#[derive(Clone, Debug)]
struct EarlierRuns {
    note: String,
    /// The command that repeats them and this run.
    again: Option<String>,
}

impl ReportFolder {
    /// Creates `<parent>/<scenario>-<id>` with a unique ID. This is done before the run, so that a folder
    /// that cannot be written to is reported early.
    pub fn create(parent: &Path, scenario: &str) -> Result<Self, ReportFolderError> {
        let id = uuid::Uuid::new_v4().simple().to_string();
        let name = format!("{scenario}-{}", &id[..6]);
        let path = parent.join(&name);
        match std::fs::create_dir_all(&path) {
            Ok(()) => Ok(Self {
                path,
                // Not in a common folder, which would belong to the first user who needs it.
                fallback: std::env::temp_dir().join(format!("rehearse-reports-{name}")),
                again: None,
                earlier: None,
            }),
            Err(source) => Err(ReportFolderError { path, source }),
        }
    }

    /// Checks whether folders of runs can be created in a folder, and whether it has space for their files.
    pub fn try_out(parent: &Path) -> Result<(), ReportFolderError> {
        let name = format!(".trial-{}", uuid::Uuid::new_v4().simple());
        let path = parent.join(name);
        let tried =
            std::fs::create_dir_all(parent).and_then(|()| std::fs::write(&path, TRIAL_CONTENT));
        let removed = std::fs::remove_file(&path);
        let path = parent.to_owned();
        tried
            .and(removed)
            .map_err(|source| ReportFolderError { path, source })
    }

    /// Sets the command that repeats the run, for the report.
    pub fn with_repeat_command(self, command: String) -> Self {
        let again = Some(command);
        Self { again, ..self }
    }

    /// Sets a note about the runs that the cluster had before, and the command that also repeats them. The report gets
    /// both if the run does not pass.
    pub fn after_other_runs(self, note: String, again: Option<String>) -> Self {
        let earlier = Some(EarlierRuns { note, again });
        Self { earlier, ..self }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn repeat_command(&self) -> Option<String> {
        self.again.clone()
    }

    pub(super) fn display_path(&self) -> String {
        display_path(&self.path)
    }

    /// Writes the run's files. If that fails, writes them to another folder, and adds a note to the report. If that
    /// fails, too, the report has no `evidence`.
    pub(super) async fn save(
        &self,
        report: &mut Report,
        seen: (&TimelineRecorder, &[ReportedAllocation]),
        target: Option<&dyn Target>,
    ) {
        self.name_earlier_runs(report, seen.0.secrets());
        let Err(error) = self.write(&self.path, report, seen, target).await else {
            return;
        };
        report.add_notes([with_causes(&error)]);
        report.evidence = Some(display_path(&self.fallback));
        if let Err(error) = self.write(&self.fallback, report, seen, target).await {
            report.add_notes([with_causes(&error)]);
            report.evidence = None;
        }
    }

    fn name_earlier_runs(&self, report: &mut Report, secrets: &RunSecrets) {
        if let Some(earlier) = &self.earlier
            && matches!(report.verdict, Verdict::Failed | Verdict::Inconclusive)
        {
            report.add_notes([earlier.note.clone()]);
            report.again.clone_from(&earlier.again);
            super::hide::in_report(secrets, report);
        }
    }

    async fn write(
        &self,
        folder: &Path,
        report: &Report,
        (recorder, allocations): (&TimelineRecorder, &[ReportedAllocation]),
        target: Option<&dyn Target>,
    ) -> Result<(), ReportFolderError> {
        let timeline = &recorder.timeline();
        // The most important files come first.
        write_file(folder, "result.json", &report::to_json(report))?;
        let mut events = serde_json::to_string_pretty(timeline).expect("a timeline is plain data");
        events.push('\n');
        write_file(folder, "timeline.json", &events)?;
        if !allocations.is_empty() {
            let text = serde_json::to_string_pretty(allocations).expect("they are plain data");
            write_file(folder, "allocations.json", &(text + "\n"))?;
        }
        if !report.evaluations.is_empty() {
            write_file(
                folder,
                "evaluations.json",
                &report::to_json(&report.evaluations),
            )?;
        }
        let mut logs = Vec::new();
        // Servers log why they refuse a job, which may quote a secret of the snapshot.
        if matches!(report.verdict, Verdict::Failed | Verdict::Inconclusive)
            && let Some(target) = target.filter(|target| !target.has_snapshot())
        {
            for name in super::fitness::processes(target) {
                let mut log = match target.logs(&name, LOG_LINES).await {
                    Ok(log) => log,
                    Err(error) => format!("(no log: {})\n", with_causes(&error)),
                };
                recorder.secrets().hide(&mut log);
                logs.push((name, log));
            }
        }
        write_file(
            folder,
            PAGE,
            &report::html::with_evidence(report, timeline, allocations, &logs),
        )?;
        for (name, log) in logs {
            write_file(folder, &format!("{name}.log"), &log)?;
        }
        Ok(())
    }
}

fn display_path(path: &Path) -> String {
    format!("{}/", path.display())
}

fn write_file(folder: &Path, name: &str, text: &str) -> Result<(), ReportFolderError> {
    write_whole(&folder.join(name), text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unwritable_folder_is_reported_before_the_run() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        ReportFolder::try_out(&folder.path().join("new")).expect("it can be made");
        let left = std::fs::read_dir(folder.path().join("new")).expect("it is there");
        assert_eq!(left.count(), 0, "a trial leaves nothing");
        let file = folder.path().join("a-file");
        std::fs::write(&file, "").expect("it can be written");
        let error = ReportFolder::try_out(&file.join("below")).expect_err("a file is not a folder");
        assert!(error.to_string().contains("a-file/below"), "{error}");
    }

    #[test]
    fn a_file_is_written_completely_or_not_at_all() {
        let folder = tempfile::tempdir().expect("a folder of our own");
        let path = folder.path().join("below").join("x.json");
        write_whole(&path, "{}").expect("it can be written");
        assert_eq!(std::fs::read_to_string(&path).expect("it is there"), "{}");
        // There is already a folder with this name.
        let taken = folder.path().join("below");
        write_whole(&taken, "{}").expect_err("it is a folder");
        let names: Vec<_> = std::fs::read_dir(folder.path())
            .expect("it is there")
            .map(|entry| entry.expect("an entry").file_name())
            .collect();
        assert_eq!(names, ["below"], "nothing half is left");
    }
}
