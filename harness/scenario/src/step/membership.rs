//! Adds agents to a running cluster, and removes servers for good.

use std::collections::BTreeMap;

use rehearse_nomad::spec::Role;
use serde::{Deserialize, Serialize};

use super::{ActiveFault, AddedStep, Step, StepContext, StepError, StepSyntax, configure, inject};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, KeywordArguments};
use crate::lists::quoted;
use crate::pick::AgentSelector;

pub(super) const ADD_CLIENT: StepSyntax = StepSyntax {
    name: "add_client",
    about: "starts one more client; its arguments need real Nomad. This cannot be undone: the next scenario gets a new cluster",
    args: &[
        ArgumentSyntax::optional(
            "version",
            ArgumentType::Choice(&["first", "next"]),
            "the cluster's own, or that of `--upgrade-to`; default: `\"first\"`",
        ),
        ArgumentSyntax::optional(
            "set",
            ArgumentType::Texts,
            "its own settings, as for `configure`",
        ),
    ],
    example: "add_client {}",
    build: |statement| match NewAgent::of(Role::Client, &statement.args) {
        new if new.is_next || !new.set.is_empty() => Step::carrying(AddedStep::AddAgent(new)),
        _ => Step::AddClient,
    },
    ..StepSyntax::USUAL
};

pub(super) const ADD_SERVER: StepSyntax = StepSyntax {
    name: "add_server",
    about: "starts one more server of real Nomad, up to `server-9`. The files of other agents do not name it. \
            It is skipped with `--cluster`",
    example: "add_server {}",
    build: |statement| {
        Step::carrying(AddedStep::AddAgent(NewAgent::of(
            Role::Server,
            &statement.args,
        )))
    },
    ..ADD_CLIENT
};

pub(super) const REMOVE_SERVER: StepSyntax = StepSyntax {
    name: "remove_server",
    about: "stops servers of real Nomad with SIGTERM for good, as when their machines are terminated. Later steps leave \
            them out. It is skipped with `--cluster`",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which servers, all at once",
    )],
    example: "remove_server {\n  on = follower\n}",
    build: |statement| {
        Step::carrying(AddedStep::RemoveServer {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct NewAgent {
    pub role: Role,
    pub is_next: bool,
    set: BTreeMap<String, String>,
}

impl NewAgent {
    fn of(role: Role, args: &KeywordArguments) -> Self {
        Self {
            role,
            is_next: args.opt_text("version").as_deref() == Some("next"),
            set: args.opt_texts("set").unwrap_or_default(),
        }
    }
}

pub(super) async fn add_client(context: &StepContext<'_>) -> Result<String, StepError> {
    context.record_permanent_change("a client was added");
    let agent = context.target.add_client().await?;
    context
        .ledger
        .record_new_agent(&agent, context.everywhere());
    Ok(format!("`{agent}` has started"))
}

pub(super) async fn add(context: &StepContext<'_>, new: &NewAgent) -> Result<String, StepError> {
    context.record_permanent_change(&format!("a {} was added", new.role));
    configure::warn_if_unsecured(context, &new.set);
    let agent = context
        .target
        .add_agent(new.role, new.is_next, &new.set)
        .await?;
    context
        .ledger
        .record_new_agent(&agent, context.everywhere());
    context
        .lock()
        .settings
        .insert(agent.clone(), new.set.clone());
    if new.is_next {
        context.lock().on_next_version.insert(agent.clone());
    }
    if new.is_next || !new.set.is_empty() {
        context
            .ledger
            .record_change(&agent, "its start with its own version or settings");
    }
    context
        .unless_cut(configure::wait_for_answer(context, &agent))
        .await?;
    Ok(format!("`{agent}` has started"))
}

pub(super) async fn remove(
    context: &StepContext<'_>,
    on: &AgentSelector,
) -> Result<String, StepError> {
    let picked = context.pick(on).await?;
    let working = context.untouched();
    for name in &picked {
        if working.servers().all(|server| server.info.name != *name) {
            return Err(StepError::inconclusive(format!(
                "`{name}` cannot be removed: it is not a server without a fault"
            )));
        }
    }
    let (names, fault) = (quoted(&picked), Fault::Stop);
    context.record_permanent_change("a server was removed");
    inject::inject_into(context, fault, &picked).await?;
    for agent in picked {
        context.ledger.record_removal(&agent);
        context.mark_healed(&ActiveFault { fault, agent });
    }
    Ok(format!("removed {names}"))
}
