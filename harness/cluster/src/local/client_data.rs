//! The host volumes and files that the user gives to the clients, for a cluster or for a job.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_nomad::agent_config::volume_setting;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, ClusterSpec, Role};
use rehearse_nomad::spelling::suggest;

/// Stands for all clients.
const ALL: &str = "all";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientData {
    /// The clients of each host volume.
    pub volumes: BTreeMap<String, Vec<String>>,
    /// Files and folders of this machine, by their path on the clients, or the name of their host volume.
    pub files: BTreeMap<String, PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum ClientDataError {
    #[error("{}: {why}", UserOption::HostVolume.with(name))]
    Volume { name: String, why: String },
    #[error("{}: {why}", UserOption::ClientFiles.with(format!("{target}=...")))]
    Files { target: String, why: String },
}

impl ClientData {
    pub fn is_empty(&self) -> bool {
        self.volumes.is_empty() && self.files.is_empty()
    }

    pub fn add_volume(&mut self, name: String, clients: &[&str]) {
        let clients = clients.iter().map(|client| client.trim().to_owned());
        self.volumes.insert(name, clients.collect());
    }

    pub fn add_files(&mut self, target: &str, local: PathBuf) {
        self.files
            .insert(target.trim_end_matches('/').to_owned(), local);
    }

    pub fn check_files(&self) -> Result<(), ClientDataError> {
        for (target, local) in &self.files {
            check_copy(target, local).map_err(|why| ClientDataError::Files {
                target: target.clone(),
                why,
            })?;
        }
        Ok(())
    }

    /// Checks that a new cluster can get all of it.
    pub fn check_for(&self, spec: &ClusterSpec) -> Result<(), ClientDataError> {
        self.check_files()?;
        // The name becomes a part of a setting's key, and of a path.
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
        for name in self.all_volumes().into_keys() {
            if name.is_empty() || !name.chars().all(is_allowed) {
                let why = "expected a name of letters, digits, `-` and `_`".to_owned();
                return Err(ClientDataError::Volume { name, why });
            }
        }
        let clients = Vec::from_iter(spec.names(Role::Client).map(|name| name.0));
        clients_of_volumes(&self.volumes, &clients).map(drop)
    }

    /// Returns the clients of each host volume. All have one that is only named as the target of files.
    fn all_volumes(&self) -> BTreeMap<String, Vec<String>> {
        let mut volumes = self.volumes.clone();
        for target in self.files.keys().filter(|target| !target.starts_with('/')) {
            let clients = volumes.entry(target.clone());
            clients.or_insert_with(|| vec![ALL.to_owned()]);
        }
        volumes
    }

    /// Adds the host volumes to the settings of their clients.
    pub(super) fn add_settings(&self, spec: &mut ClusterSpec) {
        let clients: Vec<AgentName> = spec.names(Role::Client).collect();
        for (name, named) in self.all_volumes() {
            for client in &clients {
                if named == [ALL] || named.contains(&client.0) {
                    let settings = spec.agent_settings.entry(client.clone()).or_default();
                    settings.extend([volume_setting(&name)]);
                }
            }
        }
    }
}

/// Returns the volumes with the names of `clients` in place of `all`.
pub fn clients_of_volumes(
    volumes: &BTreeMap<String, Vec<String>>,
    clients: &[String],
) -> Result<BTreeMap<String, Vec<String>>, ClientDataError> {
    let mut volumes = volumes.clone();
    for (volume, named) in &mut volumes {
        if named == &[ALL] {
            *named = clients.to_vec();
        } else if let Some(name) = named.iter().find(|name| !clients.contains(name)) {
            let hint = suggest(name, clients.iter().map(String::as_str));
            return Err(ClientDataError::Volume {
                name: volume.clone(),
                why: format!("there is no client `{name}`{hint}"),
            });
        }
    }
    Ok(volumes)
}

fn check_copy(target: &str, local: &Path) -> Result<(), String> {
    let is_path = target.starts_with('/') && target.split('/').all(|part| part != "..");
    let is_volume = !target.contains('/') && !target.trim_matches('.').is_empty();
    if !is_path && !is_volume {
        return Err("expected a path below `/`, or the name of a host volume".to_owned());
    }
    let shown = local.display();
    match local.metadata() {
        Err(error) => Err(format!("cannot read `{shown}`: {error}")),
        Ok(found) if is_volume && !found.is_dir() => Err(format!(
            "a host volume needs a directory, and `{shown}` is none"
        )),
        Ok(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Arch;

    use super::*;

    #[test]
    fn a_volume_is_on_the_named_clients_and_one_with_files_on_all() {
        let mut data = ClientData::default();
        data.add_volume("db".to_owned(), &["client-2"]);
        data.add_files("docs/", PathBuf::from("src"));
        data.add_files("/srv", PathBuf::from("src"));
        let mut spec = ClusterSpec::new("test", Arch::Amd64);
        data.check_for(&spec).unwrap();
        data.add_settings(&mut spec);

        let of = |client: &str| {
            Vec::from_iter(spec.agent_settings[&AgentName(client.to_owned())].clone())
        };
        assert_eq!(of("client-1"), [volume_setting("docs")]);
        assert_eq!(of("client-2"), ["db", "docs"].map(volume_setting));
    }

    #[test]
    fn a_wrong_name_is_refused() {
        for (name, client, expected) in [
            ("db", "client-4", "there is no client `client-4`"),
            ("../db", "all", "expected a name"),
        ] {
            let mut data = ClientData::default();
            data.add_volume(name.to_owned(), &[client]);
            let error = data.check_for(&ClusterSpec::new("test", Arch::Amd64));
            assert!(error.unwrap_err().to_string().contains(expected), "{name}");
        }
    }
}
