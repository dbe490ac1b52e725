//! Usual configuration files of the agent. They replace those that a machine's own image contains. In some images,
//! these files are incomplete, and the user data completes them.

use std::collections::BTreeSet;

use rehearse_nomad::spec::Role;

use super::{BootableMachine, BootedMachine};

/// Returns the agent's configuration files that the user data changes, but that neither the user data nor the image
/// used here provides. There are none if another file enables the agent.
pub(super) fn missing_files(booted: &BootedMachine) -> BTreeSet<String> {
    let files = super::agent_files(booted);
    if crate::agent::enables_anything(&files) {
        return BTreeSet::new();
    }
    let mut missing = super::missing_agent_files(booted);
    missing.retain(|path| path.ends_with(".hcl") || path.ends_with(".json"));
    missing
}

/// Returns the same machine with these files in its image.
pub(super) fn with_files(subject: &BootableMachine, paths: &BTreeSet<String>) -> BootableMachine {
    let mut subject = subject.clone();
    for path in paths {
        let text = configuration(path, &subject);
        subject.answers.insert(format!("usual{path}"), text);
    }
    subject
}

/// Returns the usual content of a file. The file's name determines the role, or else the machine's name.
fn configuration(path: &str, subject: &BootableMachine) -> String {
    let names_client = |text: &str| ["client", "worker"].iter().any(|word| text.contains(word));
    let file = path.rsplit('/').next().unwrap_or_default();
    let is_client =
        names_client(file) || (!file.contains("server") && names_client(&subject.label));
    let role = if is_client {
        Role::Client
    } else {
        Role::Server
    };
    let peers = subject.answers.get("own/count").map_or("1", String::as_str);
    match (role, path.ends_with(".json")) {
        (_, false) => usual_configuration(role, peers),
        (Role::Client, true) => "{\"client\": {\"enabled\": true}}\n".to_owned(),
        (Role::Server, true) => {
            format!("{{\"server\": {{\"enabled\": true, \"bootstrap_expect\": {peers}}}}}\n")
        }
    }
}

/// Returns the usual configuration of an agent, in a cluster with this number of servers.
pub(crate) fn usual_configuration(role: Role, servers: &str) -> String {
    match role {
        Role::Client => "client {\n  enabled = true\n}\n".to_owned(),
        Role::Server => {
            format!("server {{\n  enabled = true\n  bootstrap_expect = {servers}\n}}\n")
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::secrets::RunSecrets;

    use super::*;

    #[test]
    fn the_name_of_a_file_determines_its_role() {
        let subject = BootableMachine {
            label: "node-1".to_owned(),
            user_data: String::new(),
            secrets: RunSecrets::default(),
            arch: "amd64".to_owned(),
            region: "us-east-1".to_owned(),
            answers: [("own/count".to_owned(), "3".to_owned())].into(),
            setup: Vec::new(),
            image: None,
            is_agent: true,
            is_stock: false,
        };
        for (path, expected) in [
            (
                "/etc/nomad.d/nomad-server.hcl",
                "server {\n  enabled = true\n  bootstrap_expect = 3\n}\n",
            ),
            ("/etc/nomad.d/client.hcl", "client {\n  enabled = true\n}\n"),
            (
                "/etc/nomad.d/client.json",
                "{\"client\": {\"enabled\": true}}\n",
            ),
        ] {
            let paths = BTreeSet::from([path.to_owned()]);
            let changed = with_files(&subject, &paths);
            assert_eq!(changed.answers[&format!("usual{path}")], expected);
        }
    }
}
