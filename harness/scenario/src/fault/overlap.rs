//! The faults that cannot outlast something else that is done to their agent. All others are restored by the target.

use super::Fault;

/// What a step does to an agent.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AgentChange {
    /// Each step that stops and starts an agent injects `restart`.
    Inject(Fault),
    Heal(Fault),
    NewCertificate,
    NewAuthorities,
    NewTime,
}

const CERTIFICATES: [Fault; 2] = [Fault::ForeignCertificate, Fault::ExpiredCertificate];

impl AgentChange {
    /// Returns whether the agent runs afterwards, whatever its state was.
    fn starts_agent(self) -> bool {
        match self {
            Self::Inject(fault) => matches!(
                fault,
                Fault::Restart
                    | Fault::CorruptLog
                    | Fault::ForeignCertificate
                    | Fault::ExpiredCertificate
                    | Fault::WrongGossipKey
                    | Fault::Ec2Away
            ),
            Self::Heal(fault) => fault.takes_down() || fault == Fault::Seal,
            Self::NewCertificate | Self::NewAuthorities | Self::NewTime => false,
        }
    }

    fn wipes_data(self) -> bool {
        match self {
            Self::Inject(fault) => matches!(fault, Fault::Wipe | Fault::Ec2Away),
            _ => false,
        }
    }

    /// Returns whether it ends this fault of the same agent.
    pub(crate) fn ends(self, active: Fault) -> bool {
        match (active, self) {
            (Fault::Pause, Self::Heal(Fault::Pause)) => true,
            (Fault::Kill | Fault::Stop | Fault::Wipe | Fault::Pause | Fault::Seal, _) => {
                self.starts_agent()
            }
            (Fault::ForeignCertificate | Fault::ExpiredCertificate, change) => match change {
                Self::Inject(other) => other != active && CERTIFICATES.contains(&other),
                Self::Heal(other) => CERTIFICATES.contains(&other),
                _ => matches!(change, Self::NewCertificate),
            },
            (Fault::Ineligible | Fault::Drain, Self::Heal(other)) => other.is_of_node(),
            // A client without its data is a new node.
            (Fault::Ineligible | Fault::Drain | Fault::CorruptLog, _) => self.wipes_data(),
            (Fault::BrokenReload, Self::NewAuthorities) | (Fault::Clock, Self::NewTime) => true,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended_by(change: AgentChange) -> Vec<&'static str> {
        let ended = Fault::all().filter(|fault| change.ends(*fault));
        ended.map(Fault::name).collect()
    }

    #[test]
    fn a_start_ends_only_the_faults_that_halt_an_agent() {
        let halting = ["kill", "stop", "pause", "wipe", "seal"];
        assert_eq!(ended_by(AgentChange::Inject(Fault::Restart)), halting);
        assert_eq!(ended_by(AgentChange::Heal(Fault::FullDisk)), halting);
        assert!(ended_by(AgentChange::Heal(Fault::Isolate)).is_empty());
    }

    #[test]
    fn a_change_ends_the_faults_whose_state_it_replaces() {
        let wipe = AgentChange::Inject(Fault::Wipe);
        assert_eq!(ended_by(wipe), ["corrupt-log", "ineligible", "drain"]);
        let end_of_drain = AgentChange::Heal(Fault::Drain);
        assert_eq!(ended_by(end_of_drain), ["ineligible", "drain"]);
        assert_eq!(
            ended_by(AgentChange::NewCertificate),
            CERTIFICATES.map(Fault::name)
        );
        assert_eq!(ended_by(AgentChange::NewAuthorities), ["broken-reload"]);
        assert_eq!(ended_by(AgentChange::NewTime), ["clock"]);
    }
}
