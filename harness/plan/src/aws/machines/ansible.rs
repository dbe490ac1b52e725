//! Finds Ansible playbooks that set up Nomad. Ansible does not run here, but a machine that it sets up is not empty.

use std::path::{Path, PathBuf};

use rehearse_shell::ScriptWords;

use super::packer::{ending_with, folders_near};
use crate::aws::{PlannedMachine, ProvisioningStep};

/// The maximum size of a playbook, in bytes.
const PLAYBOOK_MAX: u64 = 64 * 1024;

/// Returns the nearest playbook that mentions Nomad, in the configuration's folder, its subfolders and its parents up
/// to the root of the repository.
pub fn playbook_near(dir: &Path) -> Option<PathBuf> {
    folders_near(dir)
        .flatten()
        .find_map(|folder| ending_with(&folder, "").find(|path| is_playbook(path)))
}

/// Returns whether a file is a playbook that mentions Nomad.
fn is_playbook(path: &Path) -> bool {
    let ending = path.extension().and_then(|ending| ending.to_str());
    if !matches!(ending, Some("yml" | "yaml"))
        || !path.metadata().is_ok_and(|file| file.len() <= PLAYBOOK_MAX)
    {
        return false;
    }
    let text = rehearse_hcl::encoding::searchable(&std::fs::read(path).unwrap_or_default());
    let has_key = |key: &str| {
        let mut lines = text.lines();
        lines.any(|line| line.trim_start_matches([' ', '-']).starts_with(key))
    };
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    has_key("hosts:")
        && (has_key("roles:") || has_key("tasks:"))
        && (text.contains("nomad") || name.contains("nomad"))
}

/// Returns whether a machine's user data or provisioners run Ansible.
pub fn runs_ansible(machine: &PlannedMachine) -> bool {
    let scripts = machine.setup.iter().filter_map(|step| match step {
        ProvisioningStep::Script(text) => Some(ScriptWords::of_script(text)),
        ProvisioningStep::File { .. } | ProvisioningStep::Files { .. } => None,
    });
    let words: ScriptWords = scripts.chain([machine.user_data.words()]).collect();
    words.mention(&["ansible-playbook", "ansible-pull"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_playbook_with_nomad_is_found() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("terraform/prod");
        for folder in [
            &dir,
            &root.path().join("ansible"),
            &root.path().join(".git"),
        ] {
            std::fs::create_dir_all(folder).unwrap();
        }
        std::fs::write(root.path().join("compose.yml"), "services:\n  nomad: {}\n").unwrap();
        let other = "- hosts: all\n  roles: [docker]\n";
        std::fs::write(root.path().join("ansible/docker.yml"), other).unwrap();
        assert_eq!(playbook_near(&dir), None);
        let site = root.path().join("ansible/site.yml");
        std::fs::write(&site, "- name: a\n  hosts: all\n  roles:\n    - nomad\n").unwrap();
        assert_eq!(playbook_near(&dir), Some(site));
    }
}
