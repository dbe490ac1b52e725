//! User data that fails after it has started Nomad, for example when it bootstraps the ACLs.
//!
//! No service runs beside the script here, so it may fail although it works on AWS. A failure is fatal only if its
//! cause is known. Otherwise, the verdict is "cannot tell".

mod cause;

use rehearse_plan::aws::Step;

use super::Problem;
use super::agent::{Agent, last_words};
use super::doubts::Stop;
use crate::End;
use crate::scripts::asks_nomad;

impl Agent {
    /// Returns a failure that leaves some of the script's work undone.
    pub(super) fn failure_after_start(&self) -> Option<Problem> {
        let problems = [self.ignored_refusal(), self.stop(), self.refused_change()]
            .into_iter()
            .flatten();
        problems.min_by_key(|problem| !problem.is_fatal())
    }

    /// Returns what was not tested because of a failure that is not certain, or that the script may expect.
    pub(super) fn gap_after_start(&self) -> Option<String> {
        if let Some((number, line)) = &self.boot.ran.first.line {
            let place = self.lines.at(*number, line);
            return Some(format!(
                "the user data from {place} on, where it stops here"
            ));
        }
        let why = self.refused_request()?;
        Some(format!("whether a refused request matters ({why})"))
    }

    fn refused_request(&self) -> Option<&str> {
        self.boot.ran.disk.noted("refused-requests").lines().last()
    }

    /// Without `set -e`, a script goes on after a request that it needs.
    fn ignored_refusal(&self) -> Option<Problem> {
        let why = self.refused_request()?;
        for failure in self.boot.ran.first.went_on.iter().rev() {
            let place = self.place_in_step(failure.line, &failure.text);
            if asks_nomad(&failure.text)
                && !place.is_some_and(|(step, line)| {
                    step.only_prints(line..=line) || reads_exit_code(step, line)
                })
            {
                let text = self.fails_at(failure.line, &failure.text);
                let doubt = self.doubt_about_machine().or(self.doubt_about_answers());
                return Some(Problem::new(format!("{text}\n  note: {why}"), doubt));
            }
        }
        None
    }

    /// In a function or a pipeline, a request can fail unnoticed. The script may also expect that.
    fn refused_change(&self) -> Option<Problem> {
        let disk = &self.boot.ran.disk;
        let name = disk.names("/rehearse/refused-changes").pop()?;
        let (why, request) = disk
            .noted(&format!("refused-changes/{name}"))
            .split_once('\n')?;
        Some(Problem::Unknown(format!(
            "the user data of `{}` goes on after a request that fails here  {}\n  note: {why}",
            self.machine.name,
            self.lines.like(request)
        )))
    }

    fn stop(&self) -> Option<Problem> {
        let run = &self.boot.ran.first;
        let Some((number, command)) = &run.line else {
            if self.boot.ran.is_well() {
                return None;
            }
            return Some(Problem::Unknown(
                self.fails_somewhere() + &last_words(run, ""),
            ));
        };
        if let End::Exited(_) = run.end
            && let Some((step, line)) = self.place_in_step(*number, command)
            && step.only_prints(line..=usize::MAX)
        {
            // Only of the first part that fails is the line known.
            let has_other_failure = !self.boot.ran.disk.noted("later-failure").is_empty();
            return has_other_failure.then(|| Problem::Unknown(self.fails_somewhere()));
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
        Some(Problem::new(self.fails_at(*number, command) + &why, doubt))
    }

    fn fails_somewhere(&self) -> String {
        let (name, place) = (&self.machine.name, &self.machine.user_data.site);
        format!("the user data of `{name}` starts Nomad, but a part of it fails here  {place}")
    }

    fn fails_at(&self, number: usize, command: &str) -> String {
        let (name, place) = (&self.machine.name, self.lines.at(number, command));
        let command = match command {
            "" => "its end".to_owned(),
            command => format!("`{command}`"),
        };
        format!("the user data of `{name}` starts Nomad, but fails at {command}  {place}")
    }

    /// Returns the script that has this line of the user data, and the line's number in it.
    fn place_in_step(&self, number: usize, command: &str) -> Option<(&Step, usize)> {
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

/// Returns whether the script looks at how the command in this line has ended, so that it may expect a failure.
fn reads_exit_code(step: &Step, line: usize) -> bool {
    let rest = step.text.lines().skip(line - 1).map(str::trim);
    let ends =
        rest.filter(|text| !text.is_empty() && !text.starts_with('#') && !text.ends_with('\\'));
    ends.take(2)
        .any(|text| text.contains("$?") || text.contains("PIPESTATUS"))
}
