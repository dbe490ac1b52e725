//! Results of user data that `rehearse up --from` has executed. They are kept in the cluster's folder, so that
//! `rehearse compare --with` need not execute the same user data again.

use std::collections::BTreeMap;

use rehearse_cluster::local::ClusterFolder;
use rehearse_plan::aws::{AwsCluster, words_of};
use serde::{Deserialize, Serialize};

use super::agents::AgentSetup;
use crate::as_written::MachineSystem;
use crate::recording::BootRecording;
use crate::scripts::asks_nomad;
use crate::{BootOptions, BootableMachine};

/// What the boots of all machines gave, stored with the cluster so that unchanged user data need not run again.
///
/// It has the agents that were set up, by the fingerprint of their machine's user data.
#[derive(Default, Serialize, Deserialize)]
pub struct BootResults {
    /// The image in which the user data ran, if the user named one.
    pub image: Option<String>,
    /// The IDs of images, each with what the user has said that it is.
    #[serde(default)]
    pub named_images: Vec<(String, String)>,
    agents: BTreeMap<String, AgentSetup>,
    /// The systems of the machines with a public image, by their addresses.
    #[serde(skip)]
    pub(crate) systems: BTreeMap<String, MachineSystem>,
    #[serde(skip)]
    pub(crate) real: Option<crate::real::RealPackages>,
    /// The image for scripts that ask their agent.
    #[serde(skip)]
    pub image_with_nomad: Option<String>,
    /// What this command has seen.
    #[serde(skip)]
    pub recording: BootRecording,
}

impl BootResults {
    /// Creates an empty list for user data that runs in this image; by default, in one that is made here.
    pub(crate) fn new(image: Option<String>) -> Self {
        Self {
            image,
            ..Self::default()
        }
    }

    /// Returns whether the quick boot of one of these machines has a use for the real Nomad.
    pub fn wants_nomad(&self, cluster: &AwsCluster) -> bool {
        cluster.machines.iter().any(|machine| {
            let data = &machine.user_data;
            let text = data.stood_in.as_deref().or(data.text.as_deref());
            self.systems.contains_key(&machine.address)
                && asks_nomad(&words_of(text.unwrap_or_default()))
        })
    }

    /// Reads the results of a cluster. There are none if the file is missing or has another format.
    pub fn read(folder: &ClusterFolder) -> Self {
        let text = folder.read_boot_results().unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_default()
    }

    /// Stores them with the cluster. Without them, the user data is executed again.
    pub fn write(&self, folder: &ClusterFolder) {
        if let Ok(text) = serde_json::to_string(self) {
            drop(folder.write_boot_results(&text));
        }
    }

    /// Returns the result for a machine, if the same user data was executed in the same way.
    pub(super) fn get(
        &self,
        subject: &BootableMachine,
        options: &BootOptions,
    ) -> Option<AgentSetup> {
        self.agents.get(&subject.fingerprint(options)).cloned()
    }

    /// Adds the result for a machine.
    pub(super) fn add(
        &mut self,
        subject: &BootableMachine,
        options: &BootOptions,
        agent: &AgentSetup,
    ) {
        self.agents
            .insert(subject.fingerprint(options), agent.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::time::Duration;

    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn subject(user_data: &str) -> BootableMachine {
        let scratch = tempfile::tempdir().unwrap();
        let text = format!("resource \"aws_instance\" \"a\" {{\n  user_data = {user_data:?}\n}}\n");
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let cluster = AwsCluster::of(&configuration, scratch.path());
        crate::subjects(&cluster, Path::new(".")).0.remove(0).1
    }

    #[test]
    fn only_the_same_user_data_in_the_same_image_has_a_result() {
        let options = |image: &str| BootOptions {
            image: image.to_owned(),
            platform: "linux/amd64".to_owned(),
            limit: Duration::from_secs(20),
            run: "boot-1".to_owned(),
            again: false,
            started_is_enough: true,
        };
        let agent = AgentSetup {
            files: vec![("/etc/nomad.d/nomad.hcl".to_owned(), "server {}".to_owned())],
            has_consul: false,
            consul_joins: Vec::new(),
            consul_denies: false,
            is_only_installed: false,
            is_configured_by_image: false,
            notes: Vec::new(),
        };
        let mut results = BootResults::default();
        results.add(&subject("#!/bin/sh\necho 1\n"), &options("a"), &agent);
        let stored = serde_json::to_string(&results).unwrap();
        let results: BootResults = serde_json::from_str(&stored).unwrap();
        let other_run = BootOptions {
            run: "boot-2".to_owned(),
            ..options("a")
        };
        let found = results.get(&subject("#!/bin/sh\necho 1\n"), &other_run);
        assert_eq!(found.unwrap().files, agent.files);
        assert!(
            results
                .get(&subject("#!/bin/sh\necho 2\n"), &options("a"))
                .is_none()
        );
        assert!(
            results
                .get(&subject("#!/bin/sh\necho 1\n"), &options("b"))
                .is_none()
        );
    }
}
