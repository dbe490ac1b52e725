//! The programs other than Nomad that the names and scripts of machines often mention.

/// What a program says about a machine that mentions it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Program {
    /// It has its own machines next to Nomad's, which may be called servers and clients too.
    Neighbour,
    /// It forms its own cluster, with names such as `manager` and `worker`.
    Cluster,
    /// It may run on its own machine, or on a client of Nomad that is named after it.
    Service,
}

const PROGRAMS: &[(Program, &str)] = &[
    (Program::Neighbour, "bastion boundary consul jump vault"),
    (
        Program::Cluster,
        "airflow ecs eks hadoop jenkins k3s k8s kube kubeadm kubectl kubelet kubernetes mesos microk8s spark swarm",
    ),
    (
        Program::Service,
        "database grafana haproxy kafka mysql nginx openvpn postgres postgresql prometheus redis vpn wireguard zookeeper",
    ),
];

/// What may follow a program in the same word, as in `jumphost` or `consulservers`.
const ENDINGS: &[&str] = &[
    "", "agent", "box", "client", "cluster", "host", "master", "node", "server", "worker",
];

/// Returns the programs in a name such as `vault-1`, `k8s_worker` or `ConsulServer`.
pub(crate) fn in_name(name: &str) -> Vec<Program> {
    let mut spaced = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(letter);
    }
    in_words(&spaced).collect()
}

pub(crate) fn in_words(text: &str) -> impl Iterator<Item = Program> {
    let words = text.split(|c: char| !c.is_alphanumeric());
    words.filter_map(|word| {
        let word = word.trim_end_matches(char::is_numeric).to_lowercase();
        let (program, _) = PROGRAMS
            .iter()
            .find(|(_, names)| names.split(' ').any(|name| is_form_of(&word, name)))?;
        Some(*program)
    })
}

/// Whether a word is this name with a usual ending, in the singular or the plural.
fn is_form_of(word: &str, name: &str) -> bool {
    word.strip_prefix(name)
        .is_some_and(|ending| ENDINGS.contains(&ending.strip_suffix('s').unwrap_or(ending)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_name_a_program() {
        for name in [
            "vault-1",
            "vault01",
            "prodConsulServer",
            "consulservers",
            "jumpbox",
            "BASTIONS",
        ] {
            assert_eq!(in_name(name), [Program::Neighbour], "{name}");
        }
        assert_eq!(in_name("ECSWorker"), [Program::Cluster]);
        for name in [
            "consulting",
            "jumpstart",
            "specs",
            "weeks",
            "sparkle",
            "redistribute",
            "",
        ] {
            assert_eq!(in_name(name), [], "{name}");
        }
    }
}
