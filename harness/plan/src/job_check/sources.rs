//! Finds jobs where teams keep them: in files, on standard input, in Terraform's `nomad_job` resources, and in packs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use rehearse_hcl::encoding;
use rehearse_hcl::provenance::LineSites;
use rehearse_hcl::source::Site;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::listing::{self, ListingDepth, UnreadFileReason};
use rehearse_nomad::secrets::RunSecrets;

use super::terraform::{self, ReadError};
use super::{FilePosition, JobFileReadError, JobFinding, is_job_file, read_bytes};
use crate::job_check::{JobFileError, JobFileToCheck};

/// The text of a job.
#[derive(Clone, Debug)]
pub struct JobSourceText {
    /// Its file, or where else it comes from.
    pub name: String,
    pub text: String,
    /// The file, if it is not UTF-8. Nomad accepts other bytes in comments.
    pub(super) undecoded: Option<Vec<u8>>,
    /// The values of its variables, if another program has rendered it. Those of the command line went to that one.
    pub values: Option<Values>,
    /// The place of its `jobspec` or its template, and those of the job's lines as far as they are known.
    pub(super) written: Option<(Site, Option<LineSites>)>,
    /// For the first file of a folder: the folder, and lines that name what was left out of it.
    pub(super) listed: Option<(PathBuf, Vec<String>)>,
    /// The files of Terraform, the directory of the pack, or the template from which it was rendered.
    pub rendered_from: Arc<[PathBuf]>,
    /// If it was rendered: what the user has written for each of its lines, as far as that is known.
    pub(super) written_lines: Option<Vec<Option<String>>>,
    /// The values that rendering has put into it.
    pub secrets: RunSecrets,
}

/// Why there are no jobs at a path.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SourceError {
    #[error(transparent)]
    File(#[from] JobFileReadError),
    #[error(transparent)]
    Rendered(#[from] JobFileError),
    #[error(transparent)]
    Terraform(#[from] ReadError),
    #[error("the directory `{0}` has no job files and no `nomad_job` resources, and is no pack")]
    NoJobs(String),
    #[error("{site}: {why}")]
    Unknown { site: Site, why: String },
    #[error(
        "`{folder}` is a Nomad Pack, and `nomad-pack render {folder}` did not give its jobs: {why}"
    )]
    Pack { folder: String, why: String },
}

impl JobSourceText {
    /// Reads the jobs at a path. `values` are those of the command line, and `environment` has Terraform's variables.
    pub fn read_all(
        path: &Path,
        values: &Values,
        environment: &BTreeMap<String, String>,
    ) -> Result<Vec<Self>, SourceError> {
        let name = path.display().to_string();
        if path == Path::new("-") {
            return Ok(vec![Self::read("standard input", Path::new("/dev/stdin"))?]);
        }
        if !path.is_dir() {
            return Ok(vec![Self::read(&name, path)?]);
        }
        let mut jobs = if is_pack(path) {
            of_pack(path, values)?
        } else if has_terraform_files(path) {
            terraform::read_jobs(path, values, environment)?
        } else {
            Vec::new()
        };
        if jobs.is_empty() {
            jobs = of_folder(path)?;
        }
        if jobs.is_empty() {
            Err(SourceError::NoJobs(name.trim_end_matches('/').to_owned()))
        } else {
            Ok(jobs)
        }
    }

    /// Returns lines that name what [`JobSourceText::read_all`] leaves out of a folder. `jobs` are all that were read.
    pub fn left_out<'a>(
        folder: &Path,
        jobs: impl Iterator<Item = &'a Self> + Clone,
    ) -> Vec<String> {
        if is_pack(folder) {
            return Vec::new();
        }
        let mut listed = jobs.clone().flat_map(|job| &job.listed);
        if let Some((_, lines)) = listed.find(|(path, _)| path == folder) {
            return lines.clone();
        }
        let has_resources = jobs.clone().any(|job| job.written.is_some());
        listing::left_out(folder, |path| match is_job_file(path) {
            Ok(true) if has_resources => {
                let is_read = jobs
                    .clone()
                    .any(|job| Path::new(&job.name) == path || job.comes_from(path));
                (!is_read).then_some(UnreadFileReason::NoResource)
            }
            other => other.err(),
        })
    }

    pub fn read(name: &str, path: &Path) -> Result<Self, JobFileReadError> {
        let bytes = read_bytes(path)?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let is_text = encoding::decode_with_mark(&bytes).is_ok();
        // UTF-16 has zeros, and no parser finds a job in it.
        let has_zeros = bytes.contains(&0);
        let source = Self {
            undecoded: (!is_text).then_some(bytes),
            ..Self::of_file(name, text)
        };
        if has_zeros {
            source.check_encoding()?;
        }
        Ok(source)
    }

    /// Returns the job as Nomad gets it.
    pub fn bytes(&self) -> &[u8] {
        self.undecoded.as_deref().unwrap_or(self.text.as_bytes())
    }

    /// Fails if the text is not exactly what the file has.
    pub fn check_encoding(&self) -> Result<(), JobFileReadError> {
        match self.undecoded.as_deref().map(encoding::decode_with_mark) {
            Some(Err(error)) => Err(JobFileReadError::Read {
                path: self.name.clone().into(),
                source: error.into(),
            }),
            _ => Ok(()),
        }
    }

    pub fn of_file(name: &str, text: String) -> Self {
        Self {
            name: name.to_owned(),
            text,
            undecoded: None,
            values: None,
            written: None,
            listed: None,
            rendered_from: Arc::default(),
            written_lines: None,
            secrets: RunSecrets::default(),
        }
    }

    /// Notes that another program has made it. None of its lines may be shown.
    pub fn rendered(self) -> Self {
        Self {
            written_lines: Some(Vec::new()),
            ..self
        }
    }

    /// Notes the file from which the user's command has rendered it. `lines` has a line of that for each of its own.
    pub fn with_template(self, template: &Path, text: &str, lines: &[usize]) -> Self {
        let sites = lines
            .iter()
            .map(|line| Some(Site::line_of(template, *line)));
        let all = Vec::from_iter(rehearse_hcl::without_mark(text).lines());
        let written = lines
            .iter()
            .map(|line| Some((*all.get(line - 1)?).to_owned()));
        Self {
            written: Some((Site::start_of(template), Some(sites.collect()))),
            written_lines: Some(written.collect()),
            rendered_from: [template.to_owned()].into(),
            ..self
        }
    }

    /// Returns what the user has written for a line of the text. The first line is 1.
    pub fn written_line(&self, line: usize) -> Option<String> {
        match &self.written_lines {
            Some(lines) => lines.get(line.checked_sub(1)?)?.clone(),
            None => self.line(line).map(str::to_owned),
        }
    }

    fn line(&self, line: usize) -> Option<&str> {
        let mut lines = rehearse_hcl::without_mark(&self.text).lines();
        lines.nth(line.checked_sub(1)?)
    }

    /// Returns the column that a place of the text has in [`Self::written_line`]. Rendering moves what follows a value.
    pub fn written_column(&self, line: usize, column: usize) -> usize {
        let (Some(own), Some(written)) = (self.line(line), self.written_line(line)) else {
            return column;
        };
        let rest = String::from_iter(own.chars().skip(column.saturating_sub(1)));
        if let Some(before) = written.strip_suffix(&rest) {
            return before.chars().count() + 1;
        }
        let same = own
            .chars()
            .zip(written.chars())
            .take_while(|(one, other)| one == other);
        column.min(same.count() + 1)
    }

    /// If it was rendered, returns the lines that the user has written, by their places.
    pub fn written_by_place(&self) -> Option<BTreeMap<String, String>> {
        let lines = (1..).zip(self.written_lines.as_ref()?);
        let placed =
            lines.filter_map(|(line, text)| Some((self.site(line).to_string(), text.clone()?)));
        Some(placed.collect())
    }

    /// Replaces the path of each file that it comes from.
    pub fn rename_files(&mut self, rename: &dyn Fn(&Path) -> PathBuf) {
        let renamed = |site: &Site| Site {
            file: rename(&site.file),
            ..*site
        };
        self.name = rename(Path::new(&self.name)).display().to_string();
        self.rendered_from = self.rendered_from.iter().map(|path| rename(path)).collect();
        if let Some((whole, lines)) = &mut self.written {
            *whole = renamed(whole);
            if let Some(lines) = lines {
                *lines = lines
                    .iter()
                    .map(|site| site.as_ref().map(renamed))
                    .collect();
            }
        }
    }

    /// Returns where a line of the text was written. The first line is 1.
    pub fn site(&self, line: usize) -> Site {
        let Some((whole, lines)) = &self.written else {
            return Site::line_of(Path::new(&self.name), line);
        };
        let found = lines
            .as_ref()
            .and_then(|lines| lines.get(line.checked_sub(1)?)?.as_ref());
        found.unwrap_or(whole).clone()
    }

    /// Returns whether some of its lines were written in a file.
    pub(crate) fn comes_from(&self, file: &Path) -> bool {
        let lines = self.written.iter().filter_map(|(_, lines)| lines.as_ref());
        let mut files: Vec<&PathBuf> = lines
            .flat_map(|lines| lines.iter().flatten())
            .map(|site| &site.file)
            .collect();
        files.dedup();
        let file = file.canonicalize().ok();
        files
            .iter()
            .any(|path| file.is_some() && path.canonicalize().ok() == file)
    }

    /// Moves a finding about the text to the place where its line was written.
    pub fn relocate(&self, finding: &mut JobFinding) {
        if self.written.is_none() {
            return;
        }

        let site = self.site(finding.place.map_or(0, |place| place.line));
        let place = finding.place;
        let mut column = place.map_or(site.column, |at| self.written_column(at.line, at.column));
        let is_resource = self.values.is_some();
        if is_resource {
            column = site.column;
            finding.message = format!("`{}`: {}", self.name, finding.message);
        }
        finding.file = site.file.display().to_string();
        finding.place = Some(FilePosition {
            line: site.line,
            column,
        });
    }
}

fn of_folder(folder: &Path) -> Result<Vec<JobSourceText>, JobFileError> {
    let files = listing::files(folder, ListingDepth::All)
        .map_err(|(path, source)| JobFileError::Folder { path, source })?;
    let mut paths = Vec::new();
    let lines = listing::left_out_of(files, |path| {
        let is_job = is_job_file(path);
        if is_job == Ok(true) {
            paths.push(path.to_owned());
        }
        is_job.err()
    });
    let (mut jobs, mut listed) = (Vec::new(), Some((folder.to_owned(), lines)));
    for path in paths {
        jobs.push(JobSourceText {
            listed: listed.take(),
            ..JobSourceText::read(&path.display().to_string(), &path)?
        });
    }
    Ok(jobs)
}

fn is_pack(folder: &Path) -> bool {
    folder.join("metadata.hcl").is_file()
}

fn has_terraform_files(folder: &Path) -> bool {
    let files = listing::files(folder, ListingDepth::Top).unwrap_or_default();
    let mut names = files.iter().map(|path| path.to_string_lossy());
    names.any(|name| {
        [".tf", ".tf.json", ".tofu"]
            .iter()
            .any(|end| name.ends_with(end))
    })
}

fn of_pack(folder: &Path, values: &Values) -> Result<Vec<JobSourceText>, SourceError> {
    let failed = |why: String| SourceError::Pack {
        folder: folder.display().to_string(),
        why,
    };
    let rendered = tempfile::tempdir().map_err(|error| failed(error.to_string()))?;
    let files = values.files.iter();
    let arguments = values.arguments.iter();
    let output = Command::new("nomad-pack")
        .arg("render")
        // Without a folder in front, it would look for the name in a registry.
        .arg(Path::new(".").join(folder))
        .arg(format!("--to-dir={}", rendered.path().display()))
        .arg("--ignore-missing-vars")
        .args(files.map(|file| format!("--var-file={}", file.name)))
        .args(arguments.map(|(name, value)| format!("--var={name}={value}")))
        .stdin(Stdio::null())
        .output();
    let output = output.map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => failed("`nomad-pack` is not on PATH".to_owned()),
        _ => failed(error.to_string()),
    })?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        return Err(failed(
            rehearse_nomad::escape::words(&text)
                .chars()
                .take(500)
                .collect(),
        ));
    }
    let mut jobs = Vec::new();
    for JobFileToCheck { path, text } in JobFileToCheck::find(rendered.path())? {
        // A template whose condition is false gives an empty file.
        if !text.trim().is_empty() {
            let name = path.strip_prefix(rendered.path()).unwrap_or(&path);
            jobs.push(JobSourceText {
                values: Some(Values::default()),
                rendered_from: [folder.to_owned()].into(),
                ..JobSourceText::of_file(&format!("rendered {}", name.display()), text).rendered()
            });
        }
    }
    if jobs.is_empty() {
        Err(failed(
            "it has no template that ends in `.nomad.tpl`".to_owned(),
        ))
    } else {
        Ok(jobs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_of_a_rendered_line_is_moved_to_the_same_text_in_its_template() {
        let job = JobSourceText::of_file("a", "a = [OpenSesame42, b]".to_owned());
        let job = job.with_template(Path::new("a.tpl"), "a = [$X, b]", &[1]);
        // Before the value, inside it, and after it.
        assert_eq!([3, 10, 20].map(|at| job.written_column(1, at)), [3, 6, 10]);
    }
}
