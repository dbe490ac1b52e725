//! Parses which agents a step is about, e.g. `leader`, `any(client)`, `node_running("web")` or `"server-1"`.

use std::collections::BTreeMap;

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, FuncCall};
use rehearse_nomad::lists::counted;
use rehearse_nomad::spelling::suggest;
use serde_json::Value as Json;

use super::reader::{Reader, Span};
use super::value::kind_of;
use crate::grammar::{ArgumentSyntax, ArgumentType, ArgumentValue, KeywordArguments};
use crate::pick::{AgentSelector, BY_NAME, PICKS};

impl Reader<'_> {
    /// Parses an expression that chooses agents.
    pub(super) fn parse_agents(&mut self, expr: &Expression) -> Option<ArgumentValue> {
        let read = match expr {
            Expression::Variable(word) => self.parse_pick_word(word.as_str(), expr.span()),
            Expression::FuncCall(call) => self.parse_pick_call(call),
            _ => {
                let quoted = matches!(expr, Expression::String(_));
                match self.evaluate(expr)? {
                    Json::String(text) => self.parse_agent_text(&text, quoted, expr.span()),
                    Json::Array(names) => self.parse_agent_names(&names, expr.span()),
                    other => {
                        let message = format!(
                            "expected {}, but this is {}",
                            ArgumentType::Agents,
                            kind_of(&other)
                        );
                        self.refuse(expr.span(), message)
                    }
                }
            }
        };
        self.remember_pick(match &read {
            Some(ArgumentValue::Word(word, args)) => Some(AgentSelector::of((word, args))),
            _ => None,
        });
        read
    }

    fn parse_pick_word(&mut self, word: &str, place: Span) -> Option<ArgumentValue> {
        let known = self.find_word("pick", PICKS, word, place.clone())?;
        if let Some(arg) = known.args.first() {
            let example = match arg.of {
                ArgumentType::Role => "server",
                ArgumentType::Job => "\"JOB\"",
                _ => "\"NAME\"",
            };
            let message = format!("`{word}` takes {}: `{word}({example})`", arg.of);
            return self.refuse(place, message);
        }
        if known.name == "each" && self.each.is_empty() {
            return self.refuse(place, "`each` can only be used inside `for_each`");
        }
        if known.name == "last" && self.last.is_none() {
            return self.refuse(place, "`last` needs an earlier step that chooses agents");
        }
        Some(ArgumentValue::Word(known.name, KeywordArguments::default()))
    }

    fn parse_pick_call(&mut self, call: &FuncCall) -> Option<ArgumentValue> {
        let place = call.name.name.span();
        let known = self.find_word("pick", PICKS, call.name.name.as_str(), place.clone())?;
        let name = known.name;
        let mut given = call.args.iter();
        let (Some(arg), Some(expr), None) = (known.args.first(), given.next(), given.next()) else {
            let takes = counted(known.args.len(), "argument");
            let message = format!("`{name}` takes {takes}, not {}", call.args.iter().count());
            return self.refuse(place, message);
        };
        let value = self.parse_pick_argument(arg, expr)?;
        let mut args = KeywordArguments::default();
        args.put(arg.name, value);
        Some(ArgumentValue::Word(name, args))
    }

    fn parse_pick_argument(
        &mut self,
        arg: &ArgumentSyntax,
        expr: &Expression,
    ) -> Option<ArgumentValue> {
        if arg.of == ArgumentType::Role {
            return self.parse_role(expr);
        }
        match self.evaluate(expr)? {
            Json::String(name) if arg.of == ArgumentType::Text => Some(ArgumentValue::Text(name)),
            Json::String(job) => match self.check_job(job) {
                Ok(job) => Some(ArgumentValue::Text(job)),
                Err(message) => self.refuse(expr.span(), message),
            },
            other => {
                let message = format!("expected {}, but this is {}", arg.of, kind_of(&other));
                self.refuse(expr.span(), message)
            }
        }
    }

    /// Parses `server` or `client`.
    pub(super) fn parse_role(&mut self, expr: &Expression) -> Option<ArgumentValue> {
        const ROLES: [&str; 2] = ["server", "client"];
        let word = match expr {
            Expression::Variable(word) => word.as_str().to_owned(),
            other => self
                .evaluate(other)?
                .as_str()
                .unwrap_or_default()
                .to_owned(),
        };
        if ROLES.contains(&word.as_str()) {
            return Some(ArgumentValue::Text(word));
        }
        let hint = suggest(&word, ROLES);
        self.refuse(expr.span(), format!("unknown role `{word}`{hint}"))
    }

    /// Parses a text. In quotes, it is the name of an agent; in a variable, it can also be a word like
    /// `leader`.
    fn parse_agent_text(&mut self, text: &str, quoted: bool, place: Span) -> Option<ArgumentValue> {
        if PICKS.iter().any(|known| known.name == text) {
            if quoted {
                let message = format!("`{text}` is a word, not a name: write it without quotes");
                return self.refuse(place, message);
            }
            return self.parse_pick_word(text, place);
        }
        self.parse_agent_names(&[Json::from(text)], place)
    }

    fn parse_agent_names(&mut self, names: &[Json], place: Span) -> Option<ArgumentValue> {
        let mut texts = BTreeMap::new();
        if names.is_empty() {
            return self.refuse(place, "an empty list chooses no agents");
        }
        for (number, name) in names.iter().enumerate() {
            let name = name.as_str().unwrap_or_default();
            let further = self.regions.iter().skip(1);
            let mut inside =
                further.filter_map(|region| name.strip_prefix(region)?.strip_prefix('-'));
            let plain = inside.next().unwrap_or(name);
            let numbers =
                ["server-", "client-"].map(|role| plain.strip_prefix(role)?.parse::<usize>().ok());
            let (of_role, there) = match numbers {
                [Some(number), _] => (number, self.servers),
                [_, Some(number)] => (number, self.clients),
                _ => {
                    let words = PICKS.iter().map(|known| known.name);
                    let hint = rehearse_hcl::nearest(name, words)
                        .map_or_else(String::new, |near| format!(", or the word `{near}`"));
                    let message = format!(
                        "`{name}` is not the name of an agent (expected e.g. `server-1` or `client-2`{hint})"
                    );
                    return self.refuse(place, message);
                }
            };
            if !(1..=there).contains(&of_role) {
                let message = format!(
                    "`{name}` may not exist: the scenario needs {} and {}",
                    counted(self.servers, "server"),
                    counted(self.clients, "client")
                );
                return self.refuse(place, message);
            }
            texts.insert(format!("{number:03}"), name.to_owned());
        }
        let mut args = KeywordArguments::default();
        args.put("names", ArgumentValue::Texts(texts));
        Some(ArgumentValue::Word(BY_NAME, args))
    }
}
