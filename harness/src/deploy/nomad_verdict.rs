//! Puts Nomad's verdict about a file in place of that of our checks, which then only supply lines and better words.

use regex::regex;
use rehearse_cluster::engine::NomadCall;
use rehearse_job::adapt::NomadReading;
use rehearse_nomad::escape;
use rehearse_plan::job_check::{FilePosition, JobFinding, JobFindingSeverity, JobFindingSubject};

use super::UserJob;

/// Nomad's words about one mistake.
#[derive(Debug, PartialEq, Eq)]
struct Complaint {
    place: Option<FilePosition>,
    message: String,
}

impl UserJob {
    /// Corrects the findings about its text, if Nomad has read it. Returns the errors that only servers can confirm.
    pub fn defer_to_nomad(&self, findings: &mut Vec<JobFinding>) -> Vec<JobFinding> {
        let Some(reading) = self.file.by_nomad() else {
            return Vec::new();
        };
        let mut own = Vec::from_iter(findings.extract_if(.., |finding| imitates_nomad(finding)));
        if reading.rejection.is_some() {
            findings.extend(self.errors_for(&reading, &own));
            findings.sort();
            findings.dedup();
            return Vec::new();
        }

        // Our rules for servers mean nothing for a job that our parser has misread.
        let is_understood = self.file.job.is_some() || self.file.for_simulator().is_ok();
        own.retain(|error| is_understood && error.about == JobFindingSubject::Values);
        own
    }

    fn errors_for(&self, reading: &NomadReading, own: &[JobFinding]) -> Vec<JobFinding> {
        let line = |place: Option<FilePosition>| place.map(|place| place.line);
        let mut errors = Vec::new();
        for complaint in complaints(reading.rejection.as_deref().unwrap_or_default()) {
            let words = complaint.message.to_lowercase();
            let same = own.iter().filter(|error| match complaint.place {
                Some(_) => line(error.place) == line(complaint.place),
                None => words.contains(&error.message.to_lowercase()),
            });
            let same = Vec::from_iter(same.cloned());
            if same.is_empty() {
                // Validation names no line, and our check has probably found the same.
                let guess = own.first().filter(|_| reading.printed.is_some());
                errors.push(JobFinding {
                    file: self.name().to_owned(),
                    place: complaint.place.or(guess.and_then(|error| error.place)),
                    severity: JobFindingSeverity::Error,
                    message: format!("Nomad rejects the job: {}", complaint.message),
                    about: JobFindingSubject::Values,
                });
            }
            errors.extend(same);
        }
        errors
    }
}

/// An error without a place is about the user's options.
fn imitates_nomad(finding: &JobFinding) -> bool {
    finding.severity == JobFindingSeverity::Error
        && finding.place.is_some()
        && matches!(
            finding.about,
            JobFindingSubject::Names
                | JobFindingSubject::Values
                | JobFindingSubject::Version
                | JobFindingSubject::Rehearsal
        )
}

/// Splits what `nomad` has printed. There is at least one.
fn complaints(printed: &str) -> Vec<Complaint> {
    let heading = regex!(
        r"\A(Error getting job struct: (Error parsing job file from [^\n]*?:\s)?|Job validation errors:)"
    );
    let printed = heading.replace(printed, "");
    // A panic of the parser is followed by its stack.
    let printed = printed.split("\ngoroutine ").next().unwrap_or_default();

    let position = regex!(r"(\S+):(\d+),(\d+)[-,\d]*: (.*)");
    let mut complaints = Vec::new();
    for found in position.captures_iter(printed) {
        let (_, [file, line, column, message]) = found.extract();
        if let (NomadCall::FILE_NAME, Ok(line), Ok(column)) = (file, line.parse(), column.parse()) {
            complaints.push(Complaint {
                place: Some(FilePosition { line, column }),
                message: escape::words(message),
            });
        }
    }
    if complaints.is_empty() {
        let counts = regex!(r"\d+ errors? occurred:\s*\*|<nil>:");
        complaints.push(Complaint {
            place: None,
            message: escape::words(counts.replace_all(printed, "").trim()),
        });
    }
    complaints
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_keeps_its_line_and_loses_the_heading() {
        let parser = "Error getting job struct: Error parsing job file from -:\nstdin:3,5-9: First; Why.\nstdin:7,1-8,2: Second\n";
        let found = Vec::from_iter(
            complaints(parser)
                .into_iter()
                .map(|complaint| (complaint.place.unwrap().line, complaint.message)),
        );
        assert_eq!(found, [(3, "First; Why.".into()), (7, "Second".into())]);

        let validation = "Job validation errors:\n1 error occurred:\n\t* Missing job task groups\n";
        let expected = Complaint {
            place: None,
            message: "Missing job task groups".to_owned(),
        };
        assert_eq!(complaints(validation), [expected]);
    }
}
