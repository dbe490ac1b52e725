//! Lets a `rerun:` line work without showing its secrets. The line has `(secret:NAME:ID)` in place of each, and the
//! file `.rerun/ID` of the state directory has the values for a day.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use nomad_harness::failure::Failure;
use rehearse_nomad::mutex::lock;

const LIFETIME: Duration = Duration::from_hours(24);

/// The secrets that the `rerun:` lines of this command refer to.
pub struct RerunSecrets {
    id: String,
    values: Mutex<BTreeMap<String, String>>,
}

impl Default for RerunSecrets {
    fn default() -> Self {
        Self {
            id: format!("{:08x}", rand::random::<u32>()),
            values: Mutex::default(),
        }
    }
}

impl RerunSecrets {
    /// Returns what stands for a value. Its name is `USER` for `nomad/jobs/web:user=`, with a number if that is taken.
    pub fn reference(&self, owner: &str, value: &str) -> String {
        let key = owner.trim_end_matches(['=', ':']).rsplit(':').next();
        let key = key.unwrap_or_default().to_uppercase();
        let key = key.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");

        let mut values = lock(&self.values);
        let mut name = key.clone();
        let mut number = 1;
        while values.get(&name).is_some_and(|other| other != value) {
            number += 1;
            name = format!("{key}_{number}");
        }
        let reference = format!("(secret:{name}:{})", self.id);
        values.insert(name, value.to_owned());
        reference
    }

    /// Writes the values to a file that only the user can read.
    pub fn store(&self, state_root: &Path) -> io::Result<()> {
        let values = lock(&self.values);
        if values.is_empty() {
            return Ok(());
        }

        let folder = folder(state_root);
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&folder)?;
        let mut options = File::options();
        let file = options.write(true).create_new(true).mode(0o600);
        Ok(serde_json::to_writer(
            file.open(folder.join(&self.id))?,
            &*values,
        )?)
    }
}

fn folder(state_root: &Path) -> PathBuf {
    state_root.join(".rerun")
}

/// Removes the files that have expired. One that cannot be removed is tried again by the next command.
pub fn remove_expired(state_root: &Path) {
    for entry in fs::read_dir(folder(state_root))
        .into_iter()
        .flatten()
        .flatten()
    {
        let written = entry.metadata().and_then(|file| file.modified());
        if written.is_ok_and(|time| time.elapsed().is_ok_and(|age| age > LIFETIME)) {
            let _removed = fs::remove_file(entry.path());
        }
    }
}

/// The end of an option's value that stands for a secret.
pub struct SecretReference<'t> {
    /// The text before it.
    pub start: &'t str,
    name: &'t str,
    id: Option<&'t str>,
}

impl<'t> SecretReference<'t> {
    pub fn in_argument(text: &'t str) -> Option<Self> {
        let found = regex::regex!(r"(?s)^(.*)\(secret:(\w*):([0-9a-f]{8})\)$").captures(text)?;
        let (_, [start, name, id]) = found.extract();
        let id = Some(id);
        Some(Self { start, name, id })
    }

    /// The line of a stored report may have `${SECRET_NAME:?}` instead.
    pub fn in_report(text: &'t str) -> Option<Self> {
        Self::in_argument(text).or_else(|| {
            let (start, name) = text.strip_suffix(":?}")?.rsplit_once("${SECRET_")?;
            Some(Self {
                start,
                name,
                id: None,
            })
        })
    }

    /// Returns the environment variable that has the value where no file has it.
    pub fn variable(&self) -> String {
        format!("SECRET_{}", self.name)
    }

    /// Returns the whole value of the option.
    pub fn resolve(
        &self,
        state_root: &Path,
        environment: &dyn Fn(&str) -> Option<String>,
    ) -> Option<String> {
        let stored = self.id.and_then(|id| {
            let bytes = fs::read(folder(state_root).join(id)).ok()?;
            let mut values: BTreeMap<String, String> = serde_json::from_slice(&bytes).ok()?;
            values.remove(self.name)
        });
        let secret = stored.or_else(|| environment(&self.variable()))?;
        Some(format!("{}{secret}", self.start))
    }
}

/// Puts the secret into an argument that refers to one.
pub fn resolve(argument: OsString, state_root: &Path) -> Result<OsString, Failure> {
    let Some(reference) = argument.to_str().and_then(SecretReference::in_argument) else {
        return Ok(argument);
    };
    match reference.resolve(state_root, &crate::context::variable) {
        Some(text) => Ok(text.into()),
        None => Err(Failure::input_line(&format!(
            "the secret of `{}` is kept only for a day, and only where the run has failed",
            argument.display()
        ))
        .hint(format!("export {}=VALUE", reference.variable()))),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn a_secret_comes_from_a_private_file_for_a_day_and_then_from_the_environment() {
        let root = tempfile::tempdir().unwrap();
        let secrets = RerunSecrets::default();
        let references = ["x", "y", "x"].map(|value| secrets.reference("jobs/web:user=", value));
        secrets.store(root.path()).unwrap();
        let resolved = || {
            remove_expired(root.path());
            let environment = |name: &str| (name == "SECRET_USER").then(|| "typed".to_owned());
            references.each_ref().map(|text| {
                let reference = SecretReference::in_argument(text).unwrap();
                reference
                    .resolve(root.path(), &environment)
                    .unwrap_or_default()
            })
        };
        assert_eq!(resolved(), ["x", "y", "x"]);

        let file = File::open(folder(root.path()).join(&secrets.id)).unwrap();
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        file.set_modified(SystemTime::now() - LIFETIME * 2).unwrap();
        assert_eq!(resolved(), ["typed", "", "typed"]);
    }
}
