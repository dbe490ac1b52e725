//! Makes the paths in `rehearse.hcl` work from another directory. A path that exists in the current directory stays.

use std::path::{Path, PathBuf};

use nomad_harness::settings::ProjectSetting;

/// Where the value of a setting has the path of an input.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Path,
    /// A path, or a pattern such as `jobs/*.hcl`.
    Pattern,
    /// `NAME=PATH`.
    Named,
    /// `[ARCH=]FILE`. A directory such as `nomad` is not meant.
    Program,
}

#[rustfmt::skip]
fn form(key: &str) -> Option<Form> {
    match key {
        "against" | "agent_config" | "attach" | "file" | "from" | "job_var_file" | "license" | "like"
        | "new_version" | "release_key" | "shrink" | "snapshot" | "ssh_config" | "var_file" | "with" | "with_var_file" => Some(Form::Path),
        "job" => Some(Form::Pattern),
        "acl_policy" | "boot_image" | "client_files" | "download" => Some(Form::Named),
        "consul_binary" | "nomad_binary" | "upgrade_to" | "vault_binary" => Some(Form::Program),
        _ => None,
    }
}

/// Changes the paths that exist only beside `file`, so that they start at the `current` directory.
pub(super) fn resolve(entries: &mut [ProjectSetting], file: &Path, current: &Path) {
    let directory = directory_of(file, current);
    for entry in entries {
        let Some(form) = form(&entry.key) else {
            continue;
        };
        for value in &mut entry.values {
            if let Some(resolved) = form.resolve(value, &directory) {
                *value = resolved;
            }
        }
    }
}

/// Returns the directory of a file. Messages and reports name the paths in it, so it stays relative if it can.
pub(super) fn directory_of(file: &Path, current: &Path) -> PathBuf {
    let directory = file.parent().unwrap_or(file);
    match current.strip_prefix(directory) {
        Ok(below) if directory.is_absolute() => below.iter().map(|_| "..").collect(),
        _ => directory.to_owned(),
    }
}

impl Form {
    fn resolve(self, value: &str, directory: &Path) -> Option<String> {
        let start = match self {
            Self::Path | Self::Pattern => 0,
            Self::Named => value.find('=')? + 1,
            Self::Program => value.find('=').map_or(0, |equals| equals + 1),
        };
        let (name, path) = value.split_at(start);
        let beside = directory.join(path);
        if path.is_empty() || self.exists(path.as_ref()) || !self.exists(&beside) {
            return None;
        }
        Some(format!("{name}{}", beside.to_str()?))
    }

    fn exists(self, path: &Path) -> bool {
        match self {
            Self::Path | Self::Named => path.exists(),
            Self::Program => path.is_file(),
            Self::Pattern => {
                path.exists()
                    || glob::glob(&path.to_string_lossy())
                        .is_ok_and(|mut paths| paths.next().is_some())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;
    use nomad_harness::settings::options_below;

    use super::*;
    use crate::command_line::effect::is_in;

    #[test]
    fn every_setting_that_names_an_input_is_resolved() {
        const OUTPUTS: &str = "dir folder html report tfvars";
        const NOT_ON_THIS_MACHINE: &str = "nomad_var program vault_secret";
        for (_, key, arg) in options_below(&crate::Cli::command(), &[]) {
            let names = format!("{:?}", arg.get_value_names());
            let is_path = arg.get_value_parser().type_id() == std::any::TypeId::of::<PathBuf>()
                || ["FILE", "DIR", "PATH"]
                    .iter()
                    .any(|word| names.contains(word));
            if is_path && !is_in(OUTPUTS, &key) && !is_in(NOT_ON_THIS_MACHINE, &key) {
                assert!(form(&key).is_some(), "{key}");
            }
        }
    }

    #[test]
    fn only_the_path_in_a_value_changes() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("vault")).unwrap();
        std::fs::write(directory.path().join("vault/a"), "").unwrap();
        for (key, value, expected) in [
            ("job", "vault/*", Some("@/vault/*")),
            ("client_files", "/srv=vault", Some("/srv=@/vault")),
            ("nomad_binary", "s390x=vault/a", Some("s390x=@/vault/a")),
            ("vault_binary", "vault", None),
            ("boot_image", "vault", None),
            ("var_file", "missing", None),
        ] {
            let expected =
                expected.map(|text| text.replace('@', directory.path().to_str().unwrap()));
            assert_eq!(
                form(key).unwrap().resolve(value, directory.path()),
                expected
            );
        }
    }
}
