//! The server for a configuration that has only clients.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_nomad::spec::{PLACEHOLDER, Role};
use rehearse_plan::aws::{AwsCluster, TerraformFact};

use crate::as_written::FinishedBoot;

pub(crate) const ADDRESS: &str = "rehearse.server";
pub(crate) const FILE: &str = "/etc/server.hcl";
pub(super) const NOTE: &str = "the configuration has only clients, so they get a server of ours";

/// Adds a copy of the first client, with the settings of a server that fits it.
pub(super) fn add(aws: &mut AwsCluster, boots: &mut BTreeMap<String, Arc<FinishedBoot>>) {
    let mut server = aws.machines[0].clone();
    let is_on = |key| server.agent.is_on(key);
    let mut text = format!(
        "region = {:?}\ndata_dir = \"/opt/nomad/data\"\nacl {{ enabled = {} }}\n{}",
        server.region_of_nomad(),
        is_on("acl.enabled"),
        crate::usual_configuration(Role::Server, "1")
    );
    let mut files = Vec::new();
    if is_on("tls.rpc") {
        text += "tls {\nrpc = true\n";
        for name in ["ca", "cert", "key"] {
            text += &format!("{name}_file = \"/etc/{name}.pem\"\n");
            files.push((format!("/etc/{name}.pem"), format!("{PLACEHOLDER} for it")));
        }
        text += "}\n";
    }
    files.insert(0, (FILE.to_owned(), text));
    server.booted(&files[..1]);
    if let Some(mut boot) = boots.get(&server.address).cloned() {
        Arc::make_mut(&mut boot).consul = None;
        let ran = &mut Arc::make_mut(&mut boot).ran;
        // The client's own boot is judged already.
        ran.disk
            .entries
            .retain(|path, _| !path.starts_with("/rehearse/"));
        ran.booted.calls.clear();
        (ran.booted.first.end, ran.booted.first.line) = (crate::ScriptEnd::Exited(0), None);
        for (path, text) in files {
            ran.disk.write(&path, 0o600, 0, text);
        }
        boots.insert(ADDRESS.to_owned(), boot);
    }
    (server.address, server.groups) = (ADDRESS.to_owned(), Vec::new());
    server.name = TerraformFact::new("our-server".to_owned(), &server.site);
    aws.machines.insert(0, server);
}
