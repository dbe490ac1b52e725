//! Finds the job files that a script uses, and sets their variables. They are only parsed as far as the
//! script needs it. The cluster checks the job when it is submitted.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, Traversal};
use hcl_edit::structure::{Block, Body};
use rehearse_hcl::{encoding, text};
use rehearse_jobspec::jobspec::{self, Values, ValuesFile};
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::spelling::suggest;
use serde_json::{Map, Value as Json};

use super::library;
use super::problem::ScenarioProblem;
use super::reader::{Reader, Span};
use super::value::{kind_of, root_and_name};
use crate::grammar::{ScenarioJobText, SubmittedFile};
use crate::step::{Step, Submit};

/// What a script must know about a job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct JobFacts {
    pub(super) groups: BTreeSet<String>,
    pub(super) ports: BTreeSet<String>,
}

/// A job file that was found and parsed.
pub(super) struct JobFile {
    /// The file's name in messages.
    file: String,
    /// The job's name in steps.
    name: String,
    text: String,
    body: Body,
    pub(super) id: String,
    /// `None` if the file computes it.
    pub(super) namespace: Option<String>,
    pub(super) facts: JobFacts,
}

impl Reader<'_> {
    /// Finds the job that an expression refers to, and reads its file.
    pub(super) fn parse_job_file(&mut self, expr: &Expression) -> Option<JobFile> {
        let read = match expr {
            Expression::Traversal(traversal) if root_is(traversal, "builtin") => {
                self.find_built_in_job(traversal)
            }
            _ => match self.evaluate(expr)? {
                Json::String(path) => self.read_job_file(&path, expr.span()),
                other => {
                    let message = format!(
                        "expected a path in quotes or `builtin.NAME`, but this is {}",
                        kind_of(&other)
                    );
                    self.refuse(expr.span(), message)
                }
            },
        };
        self.jobs_unknown |= read.is_none();
        read
    }

    fn find_built_in_job(&mut self, traversal: &Traversal) -> Option<JobFile> {
        let name = root_and_name(traversal).map_or("", |(_, name)| name);
        if let Some(text) = library::find_job(name) {
            return self.parse_job(format!("builtin.{name}"), name, text);
        }
        let hint = suggest(name, library::job_names());
        self.refuse(
            traversal.span(),
            format!("unknown built-in job `{name}`{hint}"),
        )
    }

    fn read_job_file(&mut self, path: &str, place: Span) -> Option<JobFile> {
        let Some(folder) = self.folder else {
            if let Some((name, text)) = library::find_job_file(path) {
                return self.parse_job(path.to_owned(), name, text);
            }
            return self.refuse(place, "a built-in scenario can only use built-in jobs");
        };
        let at = folder.join(path);
        let shown = at.display().to_string();
        let message = match encoding::read_text(&at) {
            Ok(text) => {
                let name = at.file_name().unwrap_or_default().to_string_lossy();
                let name = name.split('.').next().unwrap_or_default();
                return self.parse_job(shown, name, &text);
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let hint = suggest_file(&at, path);
                format!("job file `{shown}` does not exist{hint}")
            }
            Err(error) => format!("cannot read the job file `{shown}`: {error}"),
        };
        self.refuse(place, message)
    }

    fn parse_job(&mut self, file: String, name: &str, text: &str) -> Option<JobFile> {
        let body = match text::parse_job(text) {
            Ok(body) => body,
            Err(error) => {
                self.problems.push(ScenarioProblem::syntax(&file, error));
                return None;
            }
        };
        let jobs: Vec<_> = body.get_blocks("job").collect();
        let label = jobs.first().and_then(|job| job.labels.first());
        let (Some(job), Some(id), 1) = (jobs.first(), label, jobs.len()) else {
            let message = "expected one `job \"NAME\" { ... }`";
            let problem = ScenarioProblem::at(&file, text, None, message);
            self.problems.push(problem);
            return None;
        };
        let (id, facts) = (id.as_str().to_owned(), job_facts(job));
        let namespace = match job.body.get_attribute("namespace") {
            Some(attribute) => attribute.value.as_str().map(str::to_owned),
            None => Some(DEFAULT_NAMESPACE.to_owned()),
        };
        Some(JobFile {
            namespace,
            file,
            name: name.to_owned(),
            text: text.to_owned(),
            body,
            id,
            facts,
        })
    }

    /// Sets the variables of a job, and returns its text.
    pub(super) fn set_job_variables(
        &mut self,
        job: JobFile,
        given: Map<String, Json>,
        place: Span,
    ) -> Option<ScenarioJobText> {
        let names = Vec::from_iter(job.body.get_blocks("variable").filter_map(first_label));
        let mut good = true;
        for name in given.keys().filter(|name| !names.contains(name)) {
            let hint = suggest(name, names.iter().map(String::as_str));
            let message = format!("`{}` has no variable `{name}`{hint}", job.file);
            self.add_problem(place.clone(), message);
            good = false;
        }
        for block in job.body.get_blocks("variable") {
            let name = block.labels.first().map_or("", |label| label.as_str());
            if !given.contains_key(name) && !block.body.has_attribute("default") {
                let message = format!(
                    "job variable `{name}` has no default: `submit` must give it in `variables`"
                );
                let problem = ScenarioProblem::at(&job.file, &job.text, block.span(), message);
                self.problems.push(problem);
                good = false;
            }
        }
        if !good {
            return None;
        }
        let values = Values {
            files: vec![ValuesFile::of("variables", given.clone())],
            ..Values::default()
        };
        let is_of_user = self.folder.is_some() && !library::is_built_in_job(&job.name, &job.text);
        match jobspec::complete(&job.text, &values) {
            Ok(hcl) => Some(ScenarioJobText {
                file: is_of_user.then_some(SubmittedFile {
                    path: job.file,
                    text: job.text,
                    variables: given,
                }),
                name: job.name,
                id: job.id,
                hcl,
            }),
            Err(errors) => {
                let problems = errors.into_iter().map(|error| ScenarioProblem {
                    file: job.file.clone(),
                    line: error.line,
                    column: error.column,
                    message: error.message,
                });
                self.problems.extend(problems);
                None
            }
        }
    }
}

/// Returns the first job of these steps that Nomad accepts and simulated agents do not, and the reason.
pub(super) fn first_not_simulated(steps: &[Step]) -> Option<(&str, String)> {
    steps.iter().find_map(|step| {
        let Step::Submit(Submit { name, hcl, .. }) = step else {
            return first_not_simulated(step.inner());
        };
        let errors = jobspec::parse(hcl, &BTreeMap::new()).err()?;
        let is_only_missing = errors.iter().all(|error| error.kind.is_of_simulator());
        let first = errors.first().filter(|_| is_only_missing)?;
        Some((name.as_str(), first.message.clone()))
    })
}

/// Returns the ID of the job in a text.
pub(crate) fn job_id(hcl: &str) -> Option<String> {
    let body = text::parse_job(hcl).ok()?;
    body.get_blocks("job").find_map(first_label)
}

fn root_is(traversal: &Traversal, word: &str) -> bool {
    matches!(&traversal.expr, Expression::Variable(root) if root.as_str() == word)
}

fn job_facts(job: &Block) -> JobFacts {
    let mut facts = JobFacts::default();
    let groups = job.body.get_blocks("group");
    for group in groups {
        facts.groups.extend(first_label(group));
        for network in group.body.get_blocks("network") {
            let ports = network.body.get_blocks("port");
            facts.ports.extend(ports.filter_map(first_label));
        }
    }
    facts
}

fn first_label(block: &Block) -> Option<String> {
    Some(block.labels.first()?.as_str().to_owned())
}

/// Returns a suggestion: a file in the same folder or a built-in job with a similar name.
fn suggest_file(at: &Path, path: &str) -> String {
    let wanted = at.file_name().unwrap_or_default().to_string_lossy();
    let folder = at
        .parent()
        .and_then(|folder| std::fs::read_dir(folder).ok());
    let names: Vec<_> = folder
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    let near = rehearse_hcl::nearest(&wanted, names.iter().map(String::as_str));
    let built_in = library::job_names().find(|name| *name == path);
    match (near, built_in) {
        (_, Some(name)) => format!(" (did you mean `builtin.{name}`?)"),
        (Some(near), None) => format!(" (did you mean `{near}`?)"),
        (None, None) => String::new(),
    }
}
