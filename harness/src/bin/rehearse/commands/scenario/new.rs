//! `rehearse scenario new`.

use std::path::{Component, Path, PathBuf};

use nomad_harness::deploy::launch::JobInputs;
use nomad_harness::deploy::{UserJob, VariableRecipients};
use nomad_harness::failure::Failure;
use rehearse_job::ScenarioJob;
use rehearse_scenario::scenario;

use crate::print::output;

const TEMPLATE: &str = include_str!("template.scenario.hcl");
/// As in the template.
const CLIENTS: usize = 3;

const STOP_LOAD: &str = r#"
  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests a second to the service."
}
"#;

/// What a new scenario says about its job, as HCL.
struct Subject {
    /// The block `submit`.
    submit: String,
    id: String,
    /// The probe that is true when the job is up, and its arguments besides `job`.
    wait: (&'static str, Option<(&'static str, usize)>),
    /// The label of the port that gets requests.
    port: Option<String>,
}

impl Subject {
    fn sample() -> Self {
        Self {
            submit: "  # For your own job: rehearse scenario new NAME --job FILE\n  submit {\n    job = builtin.whoami\n  }\n"
                .to_owned(),
            id: quoted("whoami"),
            wait: ("deployment", None),
            port: Some(quoted("http")),
        }
    }

    fn of_file(path: &Path, folder: &Path) -> Result<Self, Failure> {
        let files = UserJob::read(path, &JobInputs::default(), VariableRecipients::OneJob)?;
        let job = match &files[..] {
            [file] if path.is_file() => ScenarioJob::new(file.to_json()?, None, &[], CLIENTS),
            _ => {
                let problem = format!("`{}` is not the file of one job", path.display());
                return Err(Failure::input_line(&problem));
            }
        };

        let wait = if job.has_deployment(false) {
            ("deployment", None)
        } else if job.is_service() {
            ("allocations", Some(("running", job.instances)))
        } else if job.kind == rehearse_job::JobKind::Batch {
            ("completed", Some(("allocations", job.instances)))
        } else {
            ("registered", None)
        };
        let checked = job
            .endpoints
            .iter()
            .find(|to| !to.is_optional && job.is_service());
        let file = relative_to(folder, path).map_err(Failure::environment)?;
        Ok(Self {
            submit: format!(
                "  submit {{\n    job = {}\n  }}\n",
                quoted(&file.to_string_lossy())
            ),
            id: quoted(&job.id),
            wait,
            port: checked.map(|to| quoted(&to.service.port)),
        })
    }

    fn script(&self, name: &str) -> String {
        let Self {
            submit,
            id,
            wait: (probe, count),
            port,
        } = self;
        let arguments = match count {
            Some((key, count)) => format!("{:1$} = {id}\n    {key} = {count}", "job", key.len()),
            None => format!("job = {id}"),
        };
        let mut start = format!("{submit}  expect \"{probe}\" {{\n    {arguments}\n  }}\n");
        let mut end = "}\n";
        if let Some(port) = port {
            start += &format!(
                "\n  # Runs in the background until `stop`.\n  start \"load\" {{\n    job  = {id}\n    port = {port}\n    \
                 rate = var.requests\n  }}\n"
            );
            end = STOP_LOAD;
        }
        TEMPLATE
            .replace("NAME", name)
            .replace("${end}", end)
            .replace("${start}", &start)
    }
}

fn quoted(text: &str) -> String {
    hcl::Expression::from(text).to_string()
}

/// Returns the way from a folder, which it creates, to a file.
fn relative_to(folder: &Path, file: &Path) -> std::io::Result<PathBuf> {
    std::fs::create_dir_all(folder)?;
    let folder = folder.canonicalize()?;
    let file = file.canonicalize()?;

    let mut up = PathBuf::new();
    for above in folder.ancestors() {
        if let Ok(down) = file.strip_prefix(above) {
            return Ok(up.join(down));
        }
        up.push(Component::ParentDir);
    }
    Ok(file)
}

pub(super) fn write(name: &str, folder: &Path, job: Option<&Path>) -> Result<(), Failure> {
    let is_legal = name
        .chars()
        .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'));
    if name.is_empty() || !is_legal {
        return Err(Failure::input(format!(
            "invalid scenario name `{name}`: use lower-case letters, digits and dashes"
        )));
    }
    let path = folder.join(format!("{name}{}", scenario::ENDING));
    if path.exists() {
        let shown = path.display();
        return Err(Failure::input(format!("`{shown}` already exists")));
    }
    let subject = match job {
        Some(job) => Subject::of_file(job, folder)?,
        None => Subject::sample(),
    };
    let written =
        std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, subject.script(name)));
    written.map_err(|error| {
        Failure::environment(format!("cannot write `{}`: {error}", path.display()))
    })?;
    output::text(&format!(
        "{}\nrehearse scenario check {name}\nrehearse run {name}",
        path.display()
    ));
    Ok(())
}
