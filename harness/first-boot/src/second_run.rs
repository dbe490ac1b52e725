//! Compares the second run of user data with the first.

use std::collections::BTreeSet;

use super::Again;
use super::files::Files;
use super::log::{self, ShimCallKind};

/// Returns what the second run changed or restarted.
pub(super) fn compare_runs(first: &Files, second: &Files, calls: &[log::ShimCall]) -> Again {
    let paths: BTreeSet<&String> = first.keys().chain(second.keys()).collect();
    let files: Vec<String> = paths
        .into_iter()
        .filter(|path| first.get(*path) != second.get(*path))
        .cloned()
        .collect();
    let restarts: Vec<String> = calls
        .iter()
        .filter(|call| {
            let restarts = call.has_word("restart") || call.has_word("stop");
            call.run == 2
                && (call.kind == ShimCallKind::Start
                    || (call.kind == ShimCallKind::Service && restarts))
        })
        .map(log::ShimCall::line)
        .collect();
    if files.is_empty() && restarts.is_empty() {
        Again::Harmless
    } else {
        Again::Changes { files, restarts }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BootFile;

    #[test]
    fn a_second_run_is_harmless_only_if_nothing_changes() {
        let file = |mode: &str, sum: &str| BootFile {
            path: "/etc/a".to_owned(),
            mode: mode.to_owned(),
            owner: "root:root".to_owned(),
            bytes: 1,
            sha256: sum.to_owned(),
            text: None,
            program: false,
        };
        let map = |file: BootFile| Files::from([(file.path.clone(), file)]);
        let first = map(file("0600", "a"));
        assert_eq!(compare_runs(&first, &first, &[]), Again::Harmless);
        for other in [map(file("0600", "b")), map(file("0644", "a")), Files::new()] {
            assert!(
                matches!(compare_runs(&first, &other, &[]), Again::Changes { files, .. } if files == ["/etc/a"])
            );
        }
        let restart = log::read(
            "1\u{1f}service\u{1f}systemctl\u{1f}restart\u{1f}nomad\u{1e}2\u{1f}service\u{1f}systemctl\u{1f}restart\u{1f}nomad\u{1e}",
        );
        assert!(
            matches!(compare_runs(&first, &first, &restart), Again::Changes { restarts, .. } if restarts.len() == 1)
        );
        assert_eq!(compare_runs(&first, &first, &restart[..1]), Again::Harmless);
        let second_agent = log::read("2\u{1f}start\u{1f}nomad\u{1f}agent\u{1e}");
        assert!(
            matches!(compare_runs(&first, &first, &second_agent), Again::Changes { restarts, .. } if restarts == ["nomad agent"])
        );
    }
}
