//! Bad network connections: what an agent sends is delayed, partly lost or slow.

use rehearse_nomad::target::{Capability, Line};

use super::{Effect, FaultWord, Victims};

pub(super) const DELAY: FaultWord = FaultWord {
    name: "delay",
    about: "delays everything that an agent sends by 100 ms",
    needs: Some(Capability::Delay),
    victims: Victims::Agents,
    takes_down: false,
    inject: |target, agent, _| {
        Box::pin(async move { target.local()?.shape(agent, Line::Late { ms: 100 }).await })
    },
    heal: |target, agent| target.heal(agent),
    effect: Effect::Queue,
};

pub(super) const LOSS: FaultWord = FaultWord {
    name: "loss",
    about: "drops a tenth of the packets that an agent sends",
    needs: Some(Capability::Loss),
    inject: |target, agent, _| {
        Box::pin(async move {
            target
                .local()?
                .shape(agent, Line::Lossy { percent: 10 })
                .await
        })
    },
    ..DELAY
};

pub(super) const RATE: FaultWord = FaultWord {
    name: "rate",
    about: "limits an agent to sending 256 kbit/s; packets that wait for more than 2 s are dropped",
    needs: Some(Capability::Rate),
    inject: |target, agent, _| {
        Box::pin(async move {
            target
                .local()?
                .shape(agent, Line::Slow { kbit_per_s: 256 })
                .await
        })
    },
    ..DELAY
};
