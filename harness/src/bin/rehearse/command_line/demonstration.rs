//! Decides whether a command only shows what `rehearse` does. Such a command judges nothing of the user's, so it may
//! use simulated agents if there is no Nomad, and host processes if there is no Docker.

use nomad_harness::runs::ScenarioRun;

use super::effect::is_in;
use super::repeat;
use super::settings::OptionOrigin;
use crate::context::{self, Context};

/// The options that say nothing about the user's cluster or jobs. A new option is not among them by accident.
const NEUTRAL: &str = "engine target time-scale pull releases release-key subnet timeout seed repeat jobs keep strict \
                       accept report format quiet verbose yes";

/// Returns whether this is `tour`, or `run` of built-in scenarios, and nothing describes the user's cluster or jobs.
pub fn is_demonstration(context: &Context, runs: &[ScenarioRun]) -> bool {
    let invocation = &context.invocation;
    match invocation.name.as_str() {
        "run" => {
            let options = repeat::changed_options(invocation);
            runs.iter().all(ScenarioRun::is_built_in)
                && options.iter().all(|(option, _)| is_in(NEUTRAL, option))
        }
        // Its steps are other commands, which get their options from the environment and `rehearse.hcl`.
        "tour" => {
            let mut presets = context.settings.shown(&context::variable);
            presets.retain(|preset| {
                preset.origin != OptionOrigin::Default
                    && ["up", "job run", "run"].contains(&preset.command.as_str())
                    && preset.key != "cluster"
            });
            presets.iter().all(|preset| is_in(NEUTRAL, &preset.option))
        }
        _ => false,
    }
}
