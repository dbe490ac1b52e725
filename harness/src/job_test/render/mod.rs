//! `--render`: reads the jobs that the user's command prints, or else those that it leaves in a copy of their files.

mod command;
mod outside;
mod printed;
mod template;

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use rehearse_hcl::encoding::read_text;
use rehearse_job_test::ScenarioJobs;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::escape;
use rehearse_plan::job_check::{JobSourceText, is_job_file};
use rehearse_plan::lists::quoted;

pub use self::command::RenderCommand;
use self::outside::RenderedJob;
use self::template::{JobTemplate, JobTemplates};
use super::JobsUnderTest;
use super::tree_copy::TreeCopy;
use crate::deploy::launch::JobInputs;
use crate::deploy::{UserJob, UserJobFiles, VariableRecipients};
use crate::failure::Failure;

/// The name of a printed job that is like no file.
const WITHOUT_TEMPLATE: &str = "output of --render";

/// Today's files after the command has run. The jobs read files in it until the end.
pub(crate) struct RenderedTree {
    pub(crate) copy: TreeCopy,
    /// Whether the command has printed the jobs.
    pub(crate) is_printed: bool,
}

/// What the command has made of a copy.
#[derive(Default)]
pub(super) struct Rendering {
    printed: Vec<String>,
    templates: JobTemplates,
    /// The values of the command's environment.
    environment: Vec<String>,
}

impl Rendering {
    pub(super) fn of(command: &RenderCommand, copy: &TreeCopy) -> Result<Self, Failure> {
        let templates = JobTemplates::in_copy(copy);
        let printed = printed::split(&command.run_in(copy)?);
        Ok(Self {
            printed,
            templates,
            environment: command.environment(),
        })
    }

    /// Notes the values that the command has put into a job of the copy, or into the files that it reads there.
    pub(super) fn add_secrets(&self, job: &mut UserJob, copy: &TreeCopy) {
        // Terraform or a pack has made it, and knows its own secrets; or the command has failed.
        if job.source.values.is_some() || self.environment.is_empty() {
            return;
        }

        let templates = job.source.rendered_from.iter();
        let templates = templates.filter_map(|path| self.templates.at(path));
        let mut written = String::from_iter(templates.map(|template| template.text.as_str()));
        let mut rendered = job.source.text.clone();
        for path in job.file.read_files() {
            let own = copy.today(path).unwrap_or_else(|| path.clone());
            written += &format!("\n{}", read_text(&own).unwrap_or_default());
            rendered += &format!("\n{}", read_text(path).unwrap_or_default());
        }
        let compared = RenderedJob {
            written: &written,
            rendered: &rendered,
            parsed: job
                .file
                .is_understood()
                .then(|| job.file.to_json())
                .flatten(),
        };
        let secrets = &mut job.source.secrets;
        secrets.add_all(&compared.values_from_outside(&self.environment));
        secrets.add_public(&copy.original.to_string_lossy());
    }

    /// Returns the printed jobs, each named after its template. `paths` are those that the user has named.
    pub(super) fn printed_jobs(&self, paths: &[PathBuf]) -> Vec<JobSourceText> {
        let named = NamedPaths::of(paths);
        let mut used: HashSet<&Path> = HashSet::new();
        let mut jobs = Vec::new();
        for text in &self.printed {
            let rank = |path: &Path| (named.contain(path), !used.contains(path));
            let template = self.templates.most_like(text, rank);
            used.extend(template.map(|found| found.path.as_path()));
            let name = template.map_or(WITHOUT_TEMPLATE.into(), |found| {
                found.path.to_string_lossy()
            });
            let job = JobSourceText::of_file(&name, text.clone());
            jobs.push(with_template(job, template));
        }
        jobs
    }

    /// Gives a job that was read in the copy the file that it was made of.
    pub(super) fn with_its_template(&self, job: JobSourceText) -> JobSourceText {
        let file = Path::new(&job.name);
        // A resource of Terraform has no file.
        if !file.is_file() {
            return job;
        }
        let in_place = self.templates.at(file);
        let template = in_place.or_else(|| self.templates.most_like(&job.text, |_| ()));
        with_template(job, template)
    }

    /// Reads the jobs at a path of the copy.
    fn written_jobs(&self, path: &Path, given: &JobInputs) -> Result<Vec<JobSourceText>, Failure> {
        let read = JobSourceText::read_all(path, &given.values, &given.terraform_environment);
        let jobs = read.map_err(Failure::input)?.into_iter();
        Ok(jobs.map(|job| self.with_its_template(job)).collect())
    }

    /// Returns the job files at these paths that none of the jobs comes from.
    fn left_out(&self, paths: &[PathBuf], jobs: &[JobSourceText]) -> Vec<&PathBuf> {
        let named = NamedPaths::of(paths);
        let used: HashSet<_> = jobs.iter().flat_map(|job| &*job.rendered_from).collect();
        let mut files = Vec::from_iter(self.templates.all().iter().map(|template| &template.path));
        files.retain(|file| {
            named.contain(file) && !used.contains(file) && is_job_file(file) == Ok(true)
        });
        files
    }

    fn are_unchanged(&self, jobs: &[JobSourceText]) -> bool {
        let templates = self.templates.all().iter();
        let texts: HashSet<_> = templates.map(|template| &template.text).collect();
        jobs.iter().all(|job| texts.contains(&job.text))
    }
}

/// The files and directories that the user has named. A glob can name each file.
struct NamedPaths<'p>(HashSet<&'p Path>);

impl<'p> NamedPaths<'p> {
    fn of(paths: &'p [PathBuf]) -> Self {
        Self(paths.iter().map(PathBuf::as_path).collect())
    }

    fn contain(&self, file: &Path) -> bool {
        file.ancestors().any(|outer| self.0.contains(outer))
    }
}

fn with_template(job: JobSourceText, template: Option<&JobTemplate>) -> JobSourceText {
    let Some(template) = template else {
        return job.rendered();
    };
    let lines = template.lines_of(&job.text);
    job.with_template(&template.path, &template.text, &lines)
}

impl JobsUnderTest {
    /// Like [`Self::find`], after a command has run in a copy of the user's files. Also returns warnings.
    pub fn rendered(
        command: &RenderCommand,
        patterns: &[String],
        given: JobInputs,
        tests: ScenarioJobs,
    ) -> Result<(Self, Vec<String>), Failure> {
        let copy = TreeCopy::of_working_tree(&command.directory)?;
        let rendering = Rendering::of(command, &copy)?;
        let paths = paths_in(&copy, patterns)?;

        let mut sources = rendering.printed_jobs(&paths);
        let is_printed = !sources.is_empty();
        if !is_printed {
            for path in &paths {
                let jobs = rendering.written_jobs(path, &given);
                sources.extend(
                    jobs.map_err(|failure| Failure::input(copy.as_today(&failure.to_string())))?,
                );
            }
        }

        let mut warnings = Vec::new();
        let left_out = rendering.left_out(&paths, &sources);
        if is_printed && !left_out.is_empty() {
            let names = left_out
                .iter()
                .map(|path| name_of(path, &copy).display().to_string());
            let names = quoted(names);
            warnings.push(escape::line(&format!(
                "warning: left out jobs that `--render` did not print: {names}"
            )));
        } else if !is_printed && rendering.are_unchanged(&sources) {
            warnings.push("warning: `--render` has neither printed nor changed a job: its command must name the files".to_owned());
        }

        // A file may be named, and also be in a directory.
        let mut seen = HashSet::new();
        sources.retain(|source| seen.insert((source.name.clone(), source.text.clone())));
        let jobs = sources
            .into_iter()
            .map(|source| parse(source, &given.values, &rendering, &copy))
            .collect();
        let jobs_under_test = Self {
            files: UserJobFiles { jobs, given },
            tests,
            rendered: Some(RenderedTree { copy, is_printed }),
            ..Self::default()
        };
        Ok((jobs_under_test, warnings))
    }
}

fn paths_in(copy: &TreeCopy, patterns: &[String]) -> Result<Vec<PathBuf>, Failure> {
    let mut paths = Vec::new();
    for pattern in patterns {
        let found = copy.matches(pattern);
        if found.is_empty() {
            return Err(Failure::input_line(&format!(
                "there is no `{pattern}` after `--render`, which runs in a copy of `{}` without the files that Git ignores",
                copy.original.display()
            )));
        }
        paths.extend(found);
    }
    Ok(paths)
}

/// Returns how the user would name a file of the copy.
fn name_of(path: &Path, copy: &TreeCopy) -> PathBuf {
    let name = copy.name_today(path, &copy.outermost_paths());
    name.unwrap_or_else(|| path.to_owned())
}

/// Parses a job of the copy. It reads its files there, and names those of the user.
fn parse(
    mut source: JobSourceText,
    values: &Values,
    rendering: &Rendering,
    copy: &TreeCopy,
) -> UserJob {
    source.text = copy.as_today(&source.text);
    let folders = copy.folders_for(Path::new(&source.name));
    let values = Values {
        folders,
        ..values.clone()
    };
    let mut job = UserJob::of(source, &values, VariableRecipients::SeveralJobs);
    rendering.add_secrets(&mut job, copy);
    copy.adopt(&mut job, |_| true);
    job.source.rename_files(&|path| name_of(path, copy));
    job
}
