//! Why a configuration did not come up as it is written: a [`RunFindingKind::Problem`] if it fails on AWS, too, and a
//! [`RunFindingKind::Doubt`] if that is not known.

use rehearse_hcl::source::Site;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_plan::aws::PlannedMachine;

use crate::paths::without_our_paths;

/// The topic of a failure that no image could mend.
const ANY_IMAGE: &str = "any-image";

pub(crate) fn problem(machine: &PlannedMachine, text: String, place: &Site) -> RunFinding {
    RunFindingKind::Problem
        .with(text)
        .on(machine)
        .blaming(place)
}

pub(crate) fn doubt(machine: &PlannedMachine, text: String, place: &Site) -> RunFinding {
    RunFindingKind::Doubt.with(text).on(machine).blaming(place)
}

/// The ways in which a boot writes its findings.
pub trait BootFinding {
    fn is_fatal(&self) -> bool;
    fn on(self, machine: &PlannedMachine) -> Self;
    /// Adds a place, and ends the text with it.
    fn blaming(self, place: &Site) -> Self;
    /// Adds a line that ends with its place.
    fn with_line(self, text: String, place: &Site) -> Self;
    /// Adds a line for each finding about another place.
    fn with_findings_of_lint(self, findings: &[RunFinding]) -> Self;
    /// Makes it a doubt if the machine has something on AWS that it lacks here.
    fn excused_by(self, missing: Option<String>) -> Self;
    /// Marks a failure that no image could mend.
    fn on_any_image(self) -> Self;
    fn holds_on_any_image(&self) -> bool;
    /// Removes secrets, and the paths of the container in which the scripts have run.
    fn hiding(self, secrets: &RunSecrets) -> Self;
    /// Returns the text, after what it means for the cluster.
    fn verdict(&self) -> String;
}

impl BootFinding for RunFinding {
    fn is_fatal(&self) -> bool {
        self.kind == RunFindingKind::Problem
    }

    fn on(self, machine: &PlannedMachine) -> Self {
        let machine = RunFindingSubject::Machine(machine.address.clone());
        if self.subjects.contains(&machine) {
            self
        } else {
            self.about(machine)
        }
    }

    fn blaming(self, place: &Site) -> Self {
        self.followed_by(format!("  {place}")).at(place)
    }

    fn with_line(self, text: String, place: &Site) -> Self {
        self.followed_by(format!("\n  {text}")).blaming(place)
    }

    fn with_findings_of_lint(mut self, findings: &[RunFinding]) -> Self {
        for finding in findings {
            if !finding
                .places
                .iter()
                .any(|place| self.places.contains(place))
            {
                let line = format!("\n  `rehearse lint` finds: {}", finding.text);
                self = self.followed_by(line).at_all(&finding.places);
            }
        }
        self
    }

    fn excused_by(mut self, missing: Option<String>) -> Self {
        if let Some(missing) = missing {
            self.kind = RunFindingKind::Doubt;
            self.text += &format!("\n  this may differ on AWS, because {missing} is missing here");
        }
        self
    }

    fn on_any_image(self) -> Self {
        self.about(RunFindingSubject::Topic(ANY_IMAGE.to_owned()))
    }

    fn holds_on_any_image(&self) -> bool {
        self.subjects
            .contains(&RunFindingSubject::Topic(ANY_IMAGE.to_owned()))
    }

    fn hiding(mut self, secrets: &RunSecrets) -> Self {
        self.text = secrets.hidden(&without_our_paths(&self.text));
        self
    }

    fn verdict(&self) -> String {
        let meaning = match self.kind {
            RunFindingKind::Problem => "this cluster would not",
            _ => "cannot tell whether this cluster would",
        };
        format!("{meaning} come up on AWS: {}", self.text)
    }
}
