//! The rule for "would not come up": the boot has shown the failure on a known image, or no image could mend it.
//!
//! Every failure of a boot passes [`UnknownImages::weigh`]. It stays certain on an unknown image only if it is marked
//! with [`on_any_image`](crate::verdict::BootFinding::on_any_image).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingSubject};
use rehearse_plan::aws::{PackerImage, PlannedMachine};
use rehearse_plan::lists::joined;

use super::FinishedBoot;
use super::doubts::Stop;
use crate::verdict::BootFinding as _;

/// What is missing here if an image is not known.
pub(super) const OWN_IMAGE: &str = "the machine's own image";
/// How many templates are offered for an image.
const OFFERED_MAX: usize = 3;
const SYSTEM_EXAMPLE: &str = "ubuntu:24.04";

/// The machines whose images are not known, by their addresses. Each has the option that would name its image, if one
/// would help.
#[derive(Clone, Default)]
pub(crate) struct UnknownImages(BTreeMap<String, Option<String>>);

impl UnknownImages {
    pub fn of<'m>(
        machines: impl Iterator<Item = &'m PlannedMachine>,
        boots: &BTreeMap<String, Arc<FinishedBoot>>,
        dir: &Path,
    ) -> Self {
        let mut templates = None;
        let mut unknown = BTreeMap::new();
        for machine in machines {
            let boot = boots.get(&machine.address);
            if boot.map_or(machine.is_stock, |boot| boot.has_known_image()) {
                continue;
            }
            let templates = templates.get_or_insert_with(|| PackerImage::find_near(dir));
            let has_certain_template = boot.is_some_and(|boot| boot.has_certain_template);
            let option = match PackerImage::of(templates, machine) {
                Some(image) if image.is_named || has_certain_template => {
                    let base = image
                        .base_id
                        .as_deref()
                        .filter(|id| machine.named_system(id).is_none());
                    base.map(|id| {
                        how_to_name(
                            id,
                            "the system on which its template builds",
                            &[SYSTEM_EXAMPLE.to_owned()],
                        )
                    })
                }
                _ => Some(how_to_name_own(machine, templates)),
            };
            unknown.insert(machine.address.clone(), option);
        }
        Self(unknown)
    }

    /// Makes a failure a doubt if an image that is not known could mend it. A doubt gets the option that names the image.
    /// A finding that is about no machine is about all.
    pub fn weigh(&self, mut finding: RunFinding) -> RunFinding {
        let is_about = |address: &String| {
            let machine = RunFindingSubject::Machine(address.clone());
            finding.subjects.contains(&machine)
                || !finding
                    .subjects
                    .iter()
                    .any(|subject| matches!(subject, RunFindingSubject::Machine(_)))
        };
        let concerned = self.0.iter().filter(|(address, _)| is_about(address));
        let options = Vec::from_iter(concerned.map(|(_, option)| option));
        if options.is_empty() || finding.is_fatal() && finding.holds_on_any_image() {
            return finding;
        }
        if finding.is_fatal() {
            finding = finding.excused_by(Some(OWN_IMAGE.to_owned()));
        }
        match options.into_iter().flatten().next() {
            Some(option) => finding.followed_by(format!("\n  hint: {option}")),
            None => finding,
        }
    }

    /// Returns what is missing if any image is not known.
    pub(super) fn missing(&self) -> Option<String> {
        (!self.0.is_empty()).then(|| OWN_IMAGE.to_owned())
    }

    pub(super) fn option_for(&self, machine: &PlannedMachine) -> Option<&str> {
        self.0.get(&machine.address)?.as_deref()
    }
}

fn how_to_name_own(machine: &PlannedMachine, templates: &[Arc<PackerImage>]) -> String {
    let mut names = Vec::from_iter(
        templates
            .iter()
            .take(OFFERED_MAX)
            .map(|image| image.label()),
    );
    if names.is_empty() {
        names.push("TEMPLATE.pkr.hcl".to_owned());
    }
    names.push(SYSTEM_EXAMPLE.to_owned());
    how_to_name(
        machine.image_id(),
        "the image's Packer template or public system",
        &names,
    )
}

fn how_to_name(id: &str, what: &str, names: &[String]) -> String {
    let pairs = names
        .iter()
        .map(|name| escape::shell(&format!("{id}={name}")));
    let options = joined(pairs.map(|pair| format!("`--boot-image {pair}`")), " or ");
    format!("name {what}, e.g. with {options}")
}

impl FinishedBoot {
    /// Marks the stop of a script if no image could mend it.
    pub(super) fn marking_stop(&self, finding: RunFinding) -> RunFinding {
        if self.cause_of_stop() == Stop::Grammar || self.is_stopped_by_aws() {
            finding.on_any_image()
        } else {
            finding
        }
    }

    /// Returns whether it has run on what the machine has on AWS, as far as the configuration or the user says that.
    pub(super) fn has_known_image(&self) -> bool {
        self.own_image().is_none()
            && !self.has_guessed_image
            && (self.image.is_none() || self.has_certain_template)
    }
}
