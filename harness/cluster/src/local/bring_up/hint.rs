//! Hints for a cluster that does not start. They name only an option to add, because a whole command would lack the
//! user's other options, and start another cluster.

use rehearse_nomad::remedy::UserOption;

/// Returns the option that fixes why an agent has ended.
pub(super) fn for_cause(cause: &str) -> Option<String> {
    let has = |words: &[&str]| words.iter().any(|word| cause.contains(word));
    if has(&["alloc mounts dir", "alloc_mounts_dir"]) {
        return Some(
            UserOption::Set
                .with("client.alloc_mounts_dir=/opt/nomad/data/alloc_mounts")
                .in_hint(),
        );
    }
    if has(&["number of schedulers", "num_schedulers"]) {
        return Some(UserOption::Set.with("server.num_schedulers=1").in_hint());
    }
    if has(&["GLIBC", "shared librar", "no such file or directory"]) && has(&["nomad"]) {
        return Some(format!(
            "{}    # an image with the libraries that Nomad needs",
            UserOption::BaseImage.with("debian:12").in_hint()
        ));
    }
    has(&["license"]).then(|| UserOption::License.with("FILE").in_hint())
}

pub(super) fn keep(cluster: &str) -> String {
    format!(
        "{}    # keeps the containers, for: rehearse logs {cluster} AGENT",
        UserOption::Keep.in_hint()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_cannot_be_created_is_moved_to_the_agents_data() {
        let cause = "failed creating alloc mounts dir: mkdir /srv/mounts: permission denied";
        assert_eq!(
            for_cause(cause).as_deref(),
            Some("--set client.alloc_mounts_dir=/opt/nomad/data/alloc_mounts")
        );
    }
}
