//! User data that fails after it has started Nomad, for example when it bootstraps the ACLs.
//!
//! No service runs beside the script here, so it may fail although it works on AWS. A failure is fatal only if its
//! cause is known. Otherwise, the verdict is "cannot tell".

mod cause;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_plan::aws::CloudInitScript;
use rehearse_shell::ScriptWords;

use super::agent::{BootedAgent, failure_of_image, last_words, with_inner_line};
use super::doubts::Stop;
use crate::ScriptEnd;
use crate::user_data::asks_nomad;
use crate::verdict::{BootFinding as _, doubt, problem};

impl BootedAgent {
    /// Returns a failure that leaves some of the script's work undone.
    pub(super) fn failure_after_start(&self) -> Option<RunFinding> {
        if self.boot.has_failed_image() {
            return failure_of_image(self);
        }
        let problems = [self.ignored_refusal(), self.stop(), self.refused_change()]
            .into_iter()
            .flatten();
        problems.min_by_key(|problem| !problem.is_fatal())
    }

    /// Returns what was not tested because of a failure that is not certain, or that the script may expect.
    pub(super) fn gap_after_start(&self) -> Option<RunFinding> {
        if let Some((number, line)) = &self.boot.ran.first.line
            && !self.boot.has_failed_image()
        {
            let place = self.lines.at(*number, line);
            let text = format!("the user data from {place} on, where it stops here");
            return Some(RunFindingKind::BootNotTested.with(text).at(place));
        }
        let why = self.refused_request()?;
        Some(
            RunFindingKind::BootNotTested
                .with(format!("whether a rejected request matters ({why})")),
        )
    }

    fn refused_request(&self) -> Option<&str> {
        self.boot.notes("refused-requests").last()
    }

    /// Without `set -e`, a script goes on after a request that it needs.
    fn ignored_refusal(&self) -> Option<RunFinding> {
        let why = self.refused_request()?;
        for failure in self.boot.ran.first.went_on.iter().rev() {
            let place = self.place_in_step(failure.line, &failure.text);
            let rest = place
                .map(|(step, line)| from_command(step, line))
                .unwrap_or_default();
            let command = rest.lines().next().unwrap_or(&failure.text);
            // A script that looks at how the command has ended may expect a failure.
            let reads_exit_code = rest
                .lines()
                .take(2)
                .any(|line| line.contains("$?") || line.contains("PIPESTATUS"));
            if asks_nomad(&ScriptWords::of_script(command))
                && !reads_exit_code
                && !place.is_some_and(|(step, line)| step.only_prints(line..=line))
            {
                let finding =
                    self.fails_at(failure.line, &failure.text, &format!("\n  note: {why}"));
                let doubt = self.doubt_about_machine().or(self.doubt_about_answers());
                return Some(finding.excused_by(doubt));
            }
        }
        None
    }

    /// In a function or a pipeline, a request can fail unnoticed. The script may also expect that.
    fn refused_change(&self) -> Option<RunFinding> {
        let disk = self.disk();
        let name = disk.names("/rehearse/refused-changes").pop()?;
        let (why, request) = disk
            .noted(&format!("refused-changes/{name}"))
            .split_once('\n')?;
        let (name, place) = (&self.machine.name, self.lines.like(request));
        let text = format!("the user data of `{name}` goes on after a request that fails here");
        Some(doubt(&self.machine, text, &place).followed_by(format!("\n  note: {why}")))
    }

    fn stop(&self) -> Option<RunFinding> {
        let run = &self.boot.ran.first;
        let Some((number, command)) = &run.line else {
            if self.boot.ran.is_well() {
                return None;
            }
            return Some(self.fails_somewhere().followed_by(last_words(run, "")));
        };
        if let ScriptEnd::Exited(_) = run.end
            && let Some((step, line)) = self.place_in_step(*number, command)
            && step.only_prints(line..=usize::MAX)
        {
            // Only of the first part that fails is the line known.
            let has_other_failure = self.boot.has_note("later-failure");
            return has_other_failure.then(|| self.fails_somewhere());
        }
        let refusal = self.refusal_before_stop(command);
        let doubt = match (self.boot.cause_of_stop(), refusal) {
            (Stop::Grammar, _) => None,
            (Stop::Refusal, Some(_)) => self.doubt_about_machine(),
            (_, Some(_)) => self.doubt_about_machine().or(self.doubt_about_answers()),
            (_, None) => self
                .doubt_about_machine()
                .or(self.doubt_about_command(command)),
        };
        let why = match refusal {
            Some(refusal) => format!("\n  note: {refusal}"),
            None => last_words(run, command),
        };
        let finding = self
            .boot
            .marking_stop(self.fails_at(*number, command, &why));
        Some(finding.excused_by(doubt))
    }

    fn fails_somewhere(&self) -> RunFinding {
        let (name, place) = (&self.machine.name, &self.machine.user_data.site);
        let text = format!("the user data of `{name}` starts Nomad, but a part of it fails here");
        doubt(&self.machine, text, place)
    }

    fn fails_at(&self, number: usize, command: &str, why: &str) -> RunFinding {
        let (name, place) = (&self.machine.name, self.lines.at(number, command));
        let command = match command {
            "" => "its end".to_owned(),
            command => format!("`{command}`"),
        };
        let text = format!("the user data of `{name}` starts Nomad, but fails at {command}");
        with_inner_line(problem(&self.machine, text, &place).followed_by(why), self)
    }

    /// Returns the script that has this line of the user data, and the line's number in it.
    fn place_in_step(&self, number: usize, command: &str) -> Option<(&CloudInitScript, usize)> {
        for step in &self.boot.steps {
            for (index, text) in step.text.lines().enumerate() {
                if step.lines.get(index) == Some(&number) && text.trim() == command {
                    return Some((step, index + 1));
                }
            }
        }
        None
    }
}

/// Returns the lines of a script from the command on that has this line, which may be a continued one.
fn from_command(step: &CloudInitScript, line: usize) -> ScriptWords {
    let lines = Vec::from_iter(step.text.lines());
    let before = lines[..line - 1]
        .iter()
        .rposition(|text| !text.ends_with('\\'));
    ScriptWords::of_file(&lines[before.map_or(0, |at| at + 1)..].join("\n"))
}
