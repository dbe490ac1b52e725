//! Suggests a command for an agent that ended at its start.

/// Returns a command that fixes the cause, for this cluster.
pub(super) fn hint(cluster: &str, cause: &str) -> String {
    let up = format!("rehearse up {cluster}");
    let has = |words: &[&str]| words.iter().any(|word| cause.contains(word));
    if has(&["alloc mounts dir", "alloc_mounts_dir"]) {
        return format!("{up} --set client.alloc_mounts_dir=/opt/nomad/data/alloc_mounts");
    }
    if has(&["number of schedulers", "num_schedulers"]) {
        return format!("{up} --set server.num_schedulers=1");
    }
    if has(&["GLIBC", "shared librar", "no such file or directory"]) && has(&["nomad"]) {
        return format!(
            "{up} --base-image debian:12    # an image with the libraries that Nomad needs"
        );
    }
    if has(&["license"]) {
        return format!("{up} --license FILE");
    }
    format!("{up} --keep    # keeps the containers, for: rehearse logs {cluster} AGENT")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_cannot_be_created_is_moved_to_the_agents_data() {
        let cause = "failed creating alloc mounts dir: mkdir /srv/mounts: permission denied";
        assert_eq!(
            hint("demo", cause),
            "rehearse up demo --set client.alloc_mounts_dir=/opt/nomad/data/alloc_mounts"
        );
    }
}
