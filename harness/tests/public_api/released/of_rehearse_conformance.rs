// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_conformance::{Broken as _, Case as _, Counts as _, Kept as _, Law as _, Options as _, Outcome as _, Score as _, cases as _, run as _};
fn Broken(it: &rehearse_conformance::Broken) {
    match it {
        rehearse_conformance::Broken { seen: a0, not_simulated: a1 } => {
            let _: &String = a0;
            let _: &bool = a1; }
    }
}
fn Broken_Traits() where rehearse_conformance::Broken: Clone + Eq + From<rehearse_nomad::client::ApiError> + From<rehearse_nomad::poll::PollError> + PartialEq + Send + Sync + std::fmt::Debug {}
fn Case(it: &rehearse_conformance::Case) {
    match it {
        rehearse_conformance::Case { name: a0, section: a1, since: a2, until: a3, alone: a4, .. } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &Option<(u64, u64, u64)> = a2;
            let _: &Option<(u64, u64, u64)> = a3;
            let _: &bool = a4; }
    }
}
fn Case_is_named(a0: &rehearse_conformance::Case, a1: &str) { let _: bool = rehearse_conformance::Case::is_named(a0, a1); }
fn Case_exempt(a0: &rehearse_conformance::Case, a1: &semver::Version) { let _: Option<String> = rehearse_conformance::Case::exempt(a0, a1); }
fn Case_Traits() where rehearse_conformance::Case: Clone + Copy + Send + Sync + std::fmt::Debug {}
fn Counts(it: &rehearse_conformance::Counts) {
    match it {
        rehearse_conformance::Counts { kept: a0, broken: a1, not_simulated: a2, exempt: a3 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &usize = a3; }
    }
}
fn Counts_binding(a0: &rehearse_conformance::Counts) { let _: usize = rehearse_conformance::Counts::binding(a0); }
fn Counts_Traits() where rehearse_conformance::Counts: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Kept(it: &rehearse_conformance::Kept) {
    match it {
        rehearse_conformance::Kept::Yes {  } => { }
        rehearse_conformance::Kept::No { seen: a0 } => {
            let _: &String = a0; }
        rehearse_conformance::Kept::NotSimulated { seen: a0 } => {
            let _: &String = a0; }
        rehearse_conformance::Kept::Exempt { why: a0 } => {
            let _: &String = a0; }
    }
}
fn Kept_Traits() where rehearse_conformance::Kept: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Law() { let _: &Result<(), rehearse_conformance::Broken> = &*any::<&rehearse_conformance::Law>(); }
fn Options(it: &rehearse_conformance::Options) {
    match it {
        rehearse_conformance::Options { filter: a0, parallel: a1, authority: a2, datacenter: a3, region: a4, patience: a5, interrupt: a6 } => {
            let _: &Vec<String> = a0;
            let _: &usize = a1;
            let _: &String = a2;
            let _: &String = a3;
            let _: &String = a4;
            let _: &u32 = a5;
            let _: &rehearse_nomad::interrupt::Interrupt = a6; }
    }
}
fn Options_Traits() where rehearse_conformance::Options: Clone + Default + Send + Sync + std::fmt::Debug {}
fn Outcome(it: &rehearse_conformance::Outcome) {
    match it {
        rehearse_conformance::Outcome { name: a0, section: a1, kept: a2, took_ms: a3, left: a4 } => {
            let _: &&'static str = a0;
            let _: &&'static str = a1;
            let _: &rehearse_conformance::Kept = a2;
            let _: &u128 = a3;
            let _: &Vec<String> = a4; }
    }
}
fn Outcome_Traits() where rehearse_conformance::Outcome: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Score(it: &rehearse_conformance::Score) {
    match it {
        rehearse_conformance::Score { engine: a0, version: a1, outcomes: a2 } => {
            let _: &rehearse_nomad::target::EngineInfo = a0;
            let _: &String = a1;
            let _: &Vec<rehearse_conformance::Outcome> = a2; }
    }
}
fn Score_counts(a0: &rehearse_conformance::Score) { let _: rehearse_conformance::Counts = rehearse_conformance::Score::counts(a0); }
fn Score_is_full(a0: &rehearse_conformance::Score) { let _: bool = rehearse_conformance::Score::is_full(a0); }
fn Score_text(a0: &rehearse_conformance::Score) { let _: String = rehearse_conformance::Score::text(a0); }
fn Score_sentence(a0: &rehearse_conformance::Score) { let _: String = rehearse_conformance::Score::sentence(a0); }
fn Score_Traits() where rehearse_conformance::Score: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn cases() { let _: Vec<rehearse_conformance::Case> = rehearse_conformance::cases(); }
async fn run(a0: &dyn rehearse_nomad::target::Target, a1: &[rehearse_conformance::Case], a2: &semver::Version, a3: &rehearse_conformance::Options, a4: impl Fn(&rehearse_conformance::Outcome)) { let _: rehearse_conformance::Score = rehearse_conformance::run(a0, a1, a2, a3, a4).await; }
