//! Which processes a fault can be injected into.

use rehearse_nomad::companion::Product;
use rehearse_nomad::spec::Role;

use super::Fault;
use crate::pick::AgentSelector;

/// The processes that a fault works on.
#[derive(Clone, Copy)]
pub(crate) enum Victims {
    /// Nomad's servers and clients.
    Agents,
    /// Nomad's agents, and the processes of Consul and Vault.
    Processes,
    /// Nomad's servers. The text says why it does not work on clients.
    Servers(&'static str),
    /// Nomad's clients. The text says why it does not work on servers.
    Clients(&'static str),
    /// All agents at once.
    Everyone,
    Vault,
}

impl Fault {
    pub(crate) fn victims(self) -> Victims {
        self.word().victims
    }

    /// Returns why it does not work on this product; `None` stands for Nomad.
    pub(crate) fn misfit(self, product: Option<Product>) -> Option<String> {
        match (self.victims(), product) {
            (Victims::Vault, Some(Product::Vault)) | (Victims::Processes, _) => None,
            (Victims::Vault, _) => Some(format!("`{self}` is for Vault")),
            (_, Some(product)) => Some(format!(
                "`{self}` is for Nomad's agents: {product} takes `kill`, `stop`, `restart` and `pause`"
            )),
            (_, None) => None,
        }
    }

    /// Returns why it does not work on this choice, as far as that is known before the run.
    pub(crate) fn misfit_of_choice(self, on: &AgentSelector) -> Option<String> {
        match self.victims() {
            Victims::Everyone if *on != AgentSelector::Everyone => {
                Some(format!("`{self}` affects every agent: use `on = everyone`"))
            }
            Victims::Servers(why) if on.may_choose(Role::Client) => {
                Some(format!("`{self}` is for servers: {why}"))
            }
            Victims::Clients(why) if on.may_choose(Role::Server) => Some(format!(
                "`{self}` is for clients: {why} (did you mean `any(client)`?)"
            )),
            _ if *on == AgentSelector::Last => None,
            _ => self.misfit(on.product()),
        }
    }
}
