//! EC2 refuses requests while a new machine uses it to find the servers. A server of `rehearse` answers in
//! its place; AWS and its metadata service are not contacted.

use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims, failure};

pub(super) const WORD: FaultWord = FaultWord {
    name: "ec2-away",
    about: "replaces a client with a new one that finds the servers through EC2 (`provider=aws`). `rehearse` \
            responds instead of EC2, with an overload error. After healing, it responds with the servers",
    needs: Some(Capability::Ec2),
    victims: Victims::Agents,
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Traced(|target, _| Box::pin(trace(target))),
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    if target.agent(agent).map(|info| info.role) != Some(Role::Client) {
        let why = "it is a server; this fault only works on clients";
        return Err(failure(target, agent, "respond in EC2's place to", why));
    }
    super::stop_if_running(target, agent).await?;
    target.local()?.wipe(agent).await?;
    target.local()?.search_by_ec2(agent).await?;
    target.start(agent).await
}

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    if !target.local()?.ec2_answers(agent).await? {
        // The process that refused the requests has ended. The agent starts with a configuration that
        // contains the servers' addresses.
        super::stop_if_running(target, agent).await?;
    }
    super::start_if_ended(target, agent).await
}

async fn trace(target: &dyn Target) -> Option<String> {
    let refused = target.local().ok()?.ec2_refusals().await;
    (refused > 0).then(|| format!("{refused} requests to EC2 rejected"))
}
