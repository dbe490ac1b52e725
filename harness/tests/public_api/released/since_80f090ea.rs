// Written by ci/public_api.py. Do not edit.
mod of_nomad_harness {
use crate::any;
fn TrafficReport_was_busy(a0: &nomad_harness::TrafficReport) { let _: bool = nomad_harness::TrafficReport::was_busy(a0); }
}
mod of_rehearse_scenario {
use crate::any;
fn step_Scene_jobs(a0: &rehearse_scenario::step::Scene<'_>) { let _: Vec<rehearse_scenario::step::Left> = rehearse_scenario::step::Scene::<'_>::jobs(a0); }
}
