//! Adds agents to a running cluster, and removes servers for good.

use std::collections::BTreeMap;
use std::fmt;

use rehearse_nomad::lists::quoted;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::options::StopOptions;
use super::{Action, ActiveFault, Step, StepContext, StepError, StepSyntax, configure, inject};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, KeywordArguments, Topic};
use crate::pick::AgentSelector;

pub(super) const ADD_CLIENT: StepSyntax = StepSyntax {
    name: "add_client",
    topic: Topic::Clients,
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
    build: |statement| Step::AddClient(NewAgent::of(Role::Client, &statement.args)),
    ..StepSyntax::USUAL
};

pub(super) const ADD_SERVER: StepSyntax = StepSyntax {
    name: "add_server",
    topic: Topic::Servers,
    about: "starts one more server of real Nomad, up to `server-9`. The files of other agents do not name it. \
            It is skipped with `--cluster`",
    example: "add_server {}",
    build: |statement| Step::AddServer(NewAgent::of(Role::Server, &statement.args)),
    ..ADD_CLIENT
};

pub(super) const REMOVE_SERVER: StepSyntax = StepSyntax {
    name: "remove_server",
    topic: Topic::Servers,
    about: "stops servers of real Nomad with SIGTERM for good, as when their machines are terminated. Later steps leave \
            them out. It is skipped with `--cluster`",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which servers, all at once",
    )],
    example: "remove_server {\n  on = follower\n}",
    build: |statement| {
        Step::RemoveServer(RemoveServer {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

/// The steps `add_client` and `add_server`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NewAgent {
    #[serde(skip)]
    role: Role,
    /// Whether it has the version of `--upgrade-to`.
    is_next: bool,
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

    /// Returns whether it is a client like the others, which simulated clusters can add, too.
    fn is_ordinary_client(&self) -> bool {
        self.role == Role::Client && !self.is_next && self.set.is_empty()
    }
}

async fn add_ordinary_client(context: &StepContext<'_>) -> Result<String, StepError> {
    context.record_permanent_change("a client was added");
    let agent = context
        .target
        .local()?
        .add_agent(Role::Client, false, &BTreeMap::new())
        .await?;
    context
        .ledger
        .record_new_agent(&agent, context.everywhere());
    Ok(format!("`{agent}` has started"))
}

impl fmt::Display for NewAgent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "add a {}", self.role)?;
        if self.is_next {
            f.write_str(" with the next version")?;
        }
        Ok(())
    }
}

impl Action for NewAgent {
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        if self.is_ordinary_client() {
            return add_ordinary_client(context).await;
        }

        context.record_permanent_change(&format!("a {} was added", self.role));
        configure::warn_if_unsecured(context, &self.set);
        let agent = context
            .target
            .local()?
            .add_agent(self.role, self.is_next, &self.set)
            .await?;
        context
            .ledger
            .record_new_agent(&agent, context.everywhere());
        context
            .lock()
            .settings
            .insert(agent.clone(), self.set.clone());
        if self.is_next {
            context.lock().on_next_version.insert(agent.clone());
        }
        if self.is_next || !self.set.is_empty() {
            context
                .ledger
                .record_change(&agent, "its start with its own version or settings");
        }
        context
            .unless_cut(configure::wait_for_answer(context, &agent))
            .await?;
        Ok(format!("`{agent}` has started"))
    }

    fn needs(&self) -> Vec<Capability> {
        let mut needs = vec![Capability::AddClient];
        if !self.is_ordinary_client() {
            needs.push(Capability::RealNomad);
        }
        if self.is_next {
            needs.push(Capability::Upgrade);
        }
        needs
    }

    fn reconfigures(&self) -> bool {
        !self.is_ordinary_client()
    }
}

/// The step `remove_server`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RemoveServer {
    pub on: AgentSelector,
}

impl fmt::Display for RemoveServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "remove {} for good", self.on)
    }
}

impl Action for RemoveServer {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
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
        inject::inject_into(context, fault, &picked, StopOptions::default()).await?;
        for agent in picked {
            context.ledger.record_removal(&agent);
            context.mark_healed(&ActiveFault { fault, agent });
        }
        Ok(format!("removed {names}"))
    }

    /// Only a cluster that can get new agents may lose one, so never a live one.
    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad, Capability::AddClient]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn reconfigures(&self) -> bool {
        true
    }
}
