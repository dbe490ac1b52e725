//! A user's own [`Target`] is asked to record a drain, whichever of the method's two names it implements.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use async_trait::async_trait;
use nomad_harness::fault::Fault;
use nomad_harness::nomad::Api;
use nomad_harness::spec::{AgentName, Arch, Role};
use nomad_harness::target::{AgentInfo, AgentState, Capability, ControlError, EngineInfo, Target};

/// Defines a target with one client. Its journal is full, so a drain must end before it reaches Nomad.
macro_rules! target {
    ($name:ident, $record:ident) => {
        target!($name, $record, kill stop start pause resume heal);
    };
    ($name:ident, $record:ident, $($unused:ident)*) => {
        struct $name([AgentInfo; 1]);

        #[async_trait]
        impl Target for $name {
            async fn $record(&self, agent: &AgentName, draining: bool) -> Result<(), ControlError> {
                Err(ControlError {
                    action: stringify!($record),
                    agent: format!("{agent} {draining}"),
                    source: "the journal is full".into(),
                })
            }
            fn agents(&self) -> &[AgentInfo] {
                &self.0
            }
            fn name(&self) -> &str {
                "outside"
            }
            fn engine(&self) -> &EngineInfo {
                panic!("the drain was not recorded first")
            }
            fn api(&self, _: &AgentName) -> Api {
                panic!("the drain was not recorded first")
            }
            fn capabilities(&self) -> &BTreeSet<Capability> {
                unreachable!()
            }
            async fn state(&self, _: &AgentName) -> Result<AgentState, ControlError> {
                unreachable!()
            }
            async fn isolate(&self, _: &AgentName, _: &[AgentName]) -> Result<(), ControlError> {
                unreachable!()
            }
            async fn network_state(&self, _: &AgentName) -> Result<String, ControlError> {
                unreachable!()
            }
            async fn logs(&self, _: &AgentName, _: usize) -> Result<String, ControlError> {
                unreachable!()
            }
            $(async fn $unused(&self, _: &AgentName) -> Result<(), ControlError> {
                unreachable!()
            })*
        }
    };
}

target!(WithOldName, node_goes);
target!(WithNewName, record_drain);

#[tokio::test]
async fn a_drain_is_recorded_under_either_name() {
    let client = AgentInfo {
        name: AgentName::new(Role::Client, 1),
        role: Role::Client,
        region: None,
        address: Ipv4Addr::LOCALHOST,
        arch: Arch::Amd64,
        emulated: false,
        api_addr: String::new(),
    };
    let targets: [(&dyn Target, &str); 2] = [
        (&WithOldName([client.clone()]), "node_goes"),
        (&WithNewName([client.clone()]), "record_drain"),
    ];
    for (target, method) in targets {
        for fault in [Fault::Drain, Fault::Ineligible] {
            let error = fault.inject(target, &client.name, &[]).await.unwrap_err();
            assert_eq!((error.action, &*error.agent), (method, "client-1 true"));
        }
    }
}
