//! Checks the argument `set` of a step: its keys, their types, and the role of the agents that get them.

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::Block;
use rehearse_nomad::agent_config::changes::{role_of, wrong_key, wrong_value};
use rehearse_nomad::spec::Role;

use crate::grammar::KeywordArguments;
use crate::pick::AgentSelector;
use crate::scenario::ScenarioProblem;
use crate::scenario::reader::{Reader, Span};

impl Reader<'_> {
    pub(super) fn check_settings(&mut self, block: &Block, args: &KeywordArguments) {
        let Some(attribute) = block.body.get_attribute("set") else {
            return;
        };
        let step = block.ident.as_str();
        let agents = match step {
            "add_server" => Some(AgentSelector::Any(Role::Server)),
            "add_client" => Some(AgentSelector::Any(Role::Client)),
            _ => args.opt_word("on").map(AgentSelector::of),
        };
        let agents =
            agents.filter(|pick| !matches!(pick, AgentSelector::Each | AgentSelector::Last));
        for (key, value) in args.opt_texts("set").unwrap_or_default() {
            let place = self
                .place_of_key(&attribute.value, &key)
                .or(attribute.value.span());
            let at = |message| ScenarioProblem::at(self.file, self.text, place, message);
            if let Some(error) = wrong_key(&key, step == "cluster") {
                self.wrong_settings.push(at(error.to_string()));
            } else if let Some(expected) = wrong_value(&key, &value) {
                // Simulated agents start with a value that they do not read.
                let all = if step == "cluster" {
                    &mut self.warnings
                } else {
                    &mut self.wrong_settings
                };
                all.push(at(format!("`{key}` has a wrong value: {expected}")));
            } else if let (Some(role), Some(agents)) = (role_of(&key), &agents)
                && !agents.may_choose(role)
            {
                // With `--from`, an agent may have both roles.
                self.warnings.push(at(format!(
                    "`{key}` has no effect on {agents}: it is a setting of {role}s"
                )));
            }
        }
    }

    fn place_of_key(&self, set: &Expression, key: &str) -> Span {
        let mut places = set.as_object()?.iter().filter_map(|(key, _)| key.span());
        places.find(|place| {
            self.text
                .get(place.clone())
                .is_some_and(|text| text.trim_matches('"') == key)
        })
    }
}
