//! Why a scenario does not run on a live cluster.

use rehearse_nomad::escape;
use rehearse_scenario::scenario::Scenario;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SkipReason {
    /// The cluster is not what the scenario asks for. The text completes "the scenario ...".
    Unsuitable(String),
    /// It is too drastic to run unless the user names it.
    NotNamed {
        /// Completes "it ...".
        risk: String,
        /// The word that would name it.
        argument: String,
    },
    /// A sentence that does not name the scenario.
    Obstacle(String),
}

impl SkipReason {
    pub fn text(&self, scenario: &Scenario) -> String {
        match self {
            Self::Unsuitable(why) => format!("scenario `{}` {why}", scenario.name),
            Self::NotNamed { risk, argument } => name_it(risk, &escape::shell(argument)),
            Self::Obstacle(why) => why.clone(),
        }
    }

    /// Returns a text that fits every scenario with this reason.
    pub fn general_text(&self) -> String {
        match self {
            Self::Unsuitable(why) => format!("it {why}"),
            Self::NotNamed { risk, .. } => name_it(risk, "NAME"),
            Self::Obstacle(why) => why.clone(),
        }
    }
}

fn name_it(risk: &str, name: &str) -> String {
    format!(
        "other jobs run here, and it {risk}. To run it all the same, name it: rehearse run {name}"
    )
}
