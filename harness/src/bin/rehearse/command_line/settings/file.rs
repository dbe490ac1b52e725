//! Reads the file `rehearse.hcl`, after checking its owner.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use nomad_harness::settings::SettingsError;

/// Refuses a file of another user: it may have been placed in a parent folder, e.g. `/tmp`, to change what commands
/// do.
pub fn trusted(path: PathBuf) -> Result<PathBuf, SettingsError> {
    let owner = std::fs::metadata(&path).map(|meta| meta.uid());
    let ours = [0, nix::unistd::geteuid().as_raw()];
    match owner {
        Ok(owner) if !ours.contains(&owner) => Err(SettingsError(vec![format!(
            "refusing to read `{}`: it belongs to another user\n  hint: REHEARSE_CONFIG= rehearse ...    # ignores the file",
            path.display()
        )])),
        _ => Ok(path),
    }
}

/// Reads the file's text.
pub fn text(path: &Path) -> Result<String, SettingsError> {
    rehearse_hcl::encoding::read_text(path)
        .map_err(|error| SettingsError(vec![format!("cannot read `{}`: {error}", path.display())]))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;
    use nomad_harness::settings::{CLUSTER, SettingsError, read, top_level_text};

    use crate::Cli;

    fn problems(text: &str) -> Vec<String> {
        match read("rehearse.hcl", text, &Cli::command(), &|_| None) {
            Ok(settings) => panic!("{settings:?}"),
            Err(SettingsError(problems)) => problems,
        }
    }

    #[test]
    fn all_problems_are_reported_with_their_positions_and_suggestions() {
        let text = "engin = \"simulator\"\nservers = [1, 3]\n\nup {\n  keep = 1\n  timeout = \"soon\"\n  \
                    plant = \"x\"\n}\nupp {\n}\njob {\n  run {\n    timeout = 5\n  }\n  run {\n    timeout = 6\n  }\n}\nformat = \"xml\"\nyes = true\n";
        let found = problems(text);
        let heads = [
            "rehearse.hcl:1:1: unknown option `engin`: no command accepts it (did you mean `engine`?)",
            "rehearse.hcl:2:11: `servers` of `",
            "rehearse.hcl:5:10: `keep` takes `true` or `false`",
            "rehearse.hcl:6:13: `timeout` of `up` cannot be `soon`: ",
            "rehearse.hcl:7:3: unknown option `plant`: `up` does not accept it",
            "rehearse.hcl:9:1: unknown command `upp` (did you mean `up`?)",
            "rehearse.hcl:16:5: `timeout` is set twice",
            "rehearse.hcl:19:10: `format` cannot be `xml`: expected text, json",
            "rehearse.hcl:20:1: `yes` cannot be set here: it is a confirmation",
        ];
        assert_eq!(found.len(), heads.len(), "{found:#?}");
        for (line, head) in found.iter().zip(heads) {
            assert!(line.starts_with(head), "{line}\n{head}");
        }
    }

    #[test]
    fn a_syntax_error_is_reported_with_its_position() {
        assert!(problems("up {\n")[0].starts_with("rehearse.hcl:"));
    }

    #[test]
    fn the_cluster_can_be_set_outside_of_blocks() {
        let settings = read("f", "cluster = \"demo\"\n", &Cli::command(), &|_| None).unwrap();
        assert_eq!(settings[0].values, ["demo"]);
        assert_eq!(
            top_level_text("cluster = \"demo\"\n", CLUSTER).unwrap(),
            "demo"
        );
    }
}
