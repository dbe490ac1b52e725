//! Why a configuration did not come up as it is written: a [`Kind::Problem`] if it fails on AWS, too, and a
//! [`Kind::Doubt`] if that is not known.

use rehearse_nomad::finding::{Finding, Kind, Subject};
use rehearse_plan::aws::{Machine, Secrets};
use rehearse_terraform::source::Site;

pub(crate) fn problem(machine: &Machine, text: String, place: &Site) -> Finding {
    Kind::Problem.with(text).on(machine).blaming(place)
}

pub(crate) fn doubt(machine: &Machine, text: String, place: &Site) -> Finding {
    Kind::Doubt.with(text).on(machine).blaming(place)
}

/// The ways in which a boot writes its findings.
pub trait BootFinding {
    fn is_fatal(&self) -> bool;
    fn on(self, machine: &Machine) -> Self;
    /// Adds a place, and ends the text with it.
    fn blaming(self, place: &Site) -> Self;
    /// Adds a line that ends with its place.
    fn with_line(self, text: String, place: &Site) -> Self;
    /// Makes it a doubt if the machine has something on AWS that it lacks here.
    fn excused_by(self, missing: Option<String>) -> Self;
    fn hiding(self, secrets: &Secrets) -> Self;
    /// Returns the text, after what it means for the cluster.
    fn verdict(&self) -> String;
}

impl BootFinding for Finding {
    fn is_fatal(&self) -> bool {
        self.kind == Kind::Problem
    }

    fn on(self, machine: &Machine) -> Self {
        self.about(Subject::Machine(machine.address.clone()))
    }

    fn blaming(self, place: &Site) -> Self {
        self.followed_by(format!("  {place}")).at(place)
    }

    fn with_line(self, text: String, place: &Site) -> Self {
        self.followed_by(format!("\n  {text}")).blaming(place)
    }

    fn excused_by(mut self, missing: Option<String>) -> Self {
        if let Some(missing) = missing {
            self.kind = Kind::Doubt;
            self.text += &format!("\n  this may differ on AWS, because {missing} is missing here");
        }
        self
    }

    fn hiding(mut self, secrets: &Secrets) -> Self {
        self.text = secrets.hide(&self.text);
        self
    }

    fn verdict(&self) -> String {
        let meaning = match self.kind {
            Kind::Problem => "this cluster would not",
            _ => "cannot tell whether this cluster would",
        };
        format!("{meaning} come up on AWS: {}", self.text)
    }
}
