//! Gives `nomad` a job file with the directory, the files and the values that the user's own command would have.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use regex::regex;
use rehearse_cluster::engine::NomadCall;
use rehearse_hcl::text;
use rehearse_jobspec::jobspec::{Values, ValuesFile};
use rehearse_nomad::listing::{self, ListingDepth};
use rehearse_plan::job_check;
use serde_json::{Map, Value};

use super::UserJob;

impl UserJob {
    /// Returns a call of `nomad job run -output` for each directory in which the user may run it, the likeliest first.
    pub(super) fn nomad_calls(&self, values: &Values) -> Vec<NomadCall> {
        let mut arguments = vec!["job", "run", "-output"];
        if self.is_in_api_format() {
            arguments.push("-json");
        } else if self.file.has_syntax_error && !self.file.is_hcl1 {
            // Its variables are not known, so it has got those of all jobs.
            arguments.push("-hcl2-strict=false");
        }

        // Nomad converts a value of the environment as it does one of `-var`, but prefers that of a file.
        let mut variables = values.environment.clone();
        variables.extend(values.arguments.clone());
        let call = NomadCall {
            arguments,
            job: self.source.bytes().to_vec(),
            variables,
            variable_files: variable_files(values),
            ..NomadCall::default()
        };
        Vec::from_iter(self.directories().into_iter().map(|directory| NomadCall {
            readable_files: self.readable_files(&directory),
            directory,
            ..call.clone()
        }))
    }

    /// The other kind of JSON is HCL's own syntax, with a key `job`.
    pub(super) fn is_in_api_format(&self) -> bool {
        let text = rehearse_hcl::without_mark(&self.source.text);
        self.file.job.is_some() || text::is_json(text) && !regex!(r#""job"\s*:"#).is_match(text)
    }

    pub(crate) fn may_read_files(&self) -> bool {
        regex!(r"\bfile\w*\s*\(").is_match(&self.source.text)
    }

    fn directories(&self) -> Vec<PathBuf> {
        let mut directories: Vec<PathBuf> = Vec::new();
        for folder in &self.file.values.folders {
            if let Ok(directory) = Path::new(".").join(folder).canonicalize()
                && !directories.contains(&directory)
            {
                directories.push(directory);
            }
        }
        if !self.may_read_files() {
            directories.truncate(1);
        }

        // In the wrong directory, `fileset` gives no error, but no files.
        let named = self.named_paths();
        directories.sort_by_key(|directory| {
            let is_missing = |path: &&&str| !directory.join(path).exists();
            named.iter().filter(is_missing).count()
        });
        directories
    }

    /// Returns the paths that are the first argument of a function for files, as far as they are constant.
    fn named_paths(&self) -> Vec<&str> {
        let calls = regex!(r#"\bfile\w*\s*\(\s*"([^"$]+)""#).captures_iter(&self.source.text);
        Vec::from_iter(calls.map(|call| call.extract::<1>().1[0]))
    }

    /// Returns the files that our parser has read, and those that the text names, in case it has not got that far.
    fn readable_files(&self, directory: &Path) -> BTreeSet<PathBuf> {
        let mut files = BTreeSet::from_iter(self.file.read_files().cloned());
        for path in self.named_paths() {
            let path = directory.join(path);
            if path.is_dir() {
                files.extend(listing::files(&path, ListingDepth::All).unwrap_or_default());
            }
            files.insert(path);
        }
        let files = files.into_iter().filter(|path| path.is_file());
        files.filter_map(|path| without_dots(&path)).collect()
    }
}

/// Go resolves `..` in the text of a path, whatever links there are.
fn without_dots(path: &Path) -> Option<PathBuf> {
    let mut plain = PathBuf::new();
    for part in &std::path::absolute(path).ok()? {
        if part == ".." {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    Some(plain)
}

/// Returns the contents of the variable files that set anything.
pub(crate) fn variable_files(values: &Values) -> Vec<Vec<u8>> {
    let files = values.files.iter();
    files
        .filter_map(|file| content(file, &values.arguments))
        .collect()
}

/// Returns a variable file as it is written, without the values that are for other jobs or that an argument overrides.
fn content(file: &ValuesFile, arguments: &BTreeMap<String, String>) -> Option<Vec<u8>> {
    let mut values = match file.to_json() {
        Value::Object(values) => values,
        _ => Map::new(),
    };
    values.retain(|name, _| !arguments.contains_key(name));
    if values.is_empty() {
        return None;
    }

    // A pipe cannot be read twice.
    let path = Path::new(&file.name);
    let written = path.is_file().then(|| job_check::read(path).ok()).flatten();
    if let Some(written) = written
        && let Ok(body) = text::parse_body(rehearse_hcl::without_mark(&written))
    {
        let written = rehearse_hcl::without_mark(&written);
        let kept = body
            .attributes()
            .filter(|attribute| values.contains_key(attribute.key.as_str()));
        let spans = kept.map(hcl_edit::Span::span);
        let lines: Option<Vec<&str>> = spans.map(|span| written.get(span?)).collect();
        if let Some(lines) = lines {
            return Some((lines.join("\n") + "\n").into_bytes());
        }
    }
    Some(Value::Object(values).to_string().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_file_keeps_its_bytes_and_loses_what_an_argument_overrides() {
        let written = "a = 1\r\nb = <<EOT\r\n$${x}\r\nEOT\r\nc = 0.1 + 0.2\r\nd = 4\r\n";
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.vars");
        std::fs::write(&path, written).unwrap();
        let values = crate::deploy::read_values(BTreeMap::new(), &[path]).unwrap();
        let values = values.for_variables(&["a", "b", "c"].map(str::to_owned).into());

        let kept = content(&values.files[0], &[("a".to_owned(), "2".to_owned())].into());
        assert_eq!(
            String::from_utf8(kept.unwrap()).unwrap(),
            "b = <<EOT\r\n$${x}\r\nEOT\nc = 0.1 + 0.2\n"
        );
    }
}
