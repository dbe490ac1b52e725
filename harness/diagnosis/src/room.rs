//! Judges the instances that found no node during a fault. Only a twin with production's room can fail a job for that.

use rehearse_job::json::count;
use rehearse_nomad::client::cause;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::twin::CAPACITY_COMMAND;
use rehearse_scenario::step::UnplacedGroup;

use crate::symptom::JobSymptom;

use crate::gaps::limiting_settings;
use crate::{Diagnosis, RunObservations};

/// Leaves out the jobs of which `known` says that they find no node.
pub(crate) fn unplaced_in_faults(seen: &RunObservations, known: &[Diagnosis]) -> Vec<Diagnosis> {
    let is_known = |job: &str| {
        let is_unplaced = |found: &&Diagnosis| found.symptom == Some(JobSymptom::Unplaced);
        let mut unplaced = known.iter().filter(is_unplaced);
        unplaced.any(|found| found.finding.is_about(job))
    };
    let new = seen.unplaced.iter().filter(|group| !is_known(&group.job));
    new.filter_map(|group| explain(seen, group)).collect()
}

fn explain(seen: &RunObservations, unplaced: &UnplacedGroup) -> Option<Diagnosis> {
    let job = seen.jobs.iter().find(|job| job.id == unplaced.job)?;
    let group = &unplaced.group;
    let why = cause::of_placement(&unplaced.why);
    let start = format!(
        "without {}, Nomad found no node for {} of the {} of `{}.{group}` (",
        quoted(&unplaced.without),
        unplaced.missing,
        counted(count(job.last().group(group)), "instance"),
        job.id,
    );
    let mut finding = limiting_settings(job, group, &why)
        .after(start)
        .followed_by(format!("): {why}"));

    let is_judged = job.last().lines.groups_with_real_room.contains(group);
    if !is_judged {
        let remedy = format!("`{CAPACITY_COMMAND}` judges the room in production");
        finding = finding.with_remedy(". ", remedy);
    }
    // A single instance that no other node may take has never promised to move.
    let is_pinned = seen.may_be_away(job, group) && unplaced.why["NodesExhausted"] == 0;
    let found = Diagnosis::new(&job.id, finding, is_judged && !is_pinned);
    Some(found.showing(JobSymptom::Unplaced))
}
