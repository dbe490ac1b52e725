//! Lets a run change what templates write, without touching a value that the program reads: each template gets an
//! empty last line as soon as a Nomad variable exists.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{FittedJob, queries};
use crate::json::{list_mut, text, text_or};

/// A run does not wait for a template with a longer `splay`.
const LONGEST_SPLAY: Duration = Duration::from_secs(30);

/// A task whose templates change when a variable is written.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TemplateChange {
    pub group: String,
    pub task: String,
    pub variable: String,
}

impl FittedJob {
    /// Prepares the templates whose values can change, and that then do something to their task.
    pub fn prepare_template_changes(&mut self) -> Vec<TemplateChange> {
        let (id, all) = (self.id().to_owned(), queries::of_job(&self.written));
        let mut prepared = Vec::new();
        for query in &all {
            let (group, task) = (query.group.to_owned(), text(query.task, "Name").to_owned());
            if self.stand_ins.contains(&query.block.owner) {
                continue;
            }
            // A task may read these without a policy.
            let paths = [
                format!("nomad/jobs/{id}/{group}/{task}"),
                format!("nomad/jobs/{id}/{group}"),
            ];
            let Some(variable) = paths.into_iter().find(|path| is_free(path, &all)) else {
                continue;
            };
            let groups = list_mut(&mut self.job, "TaskGroups")
                .iter_mut()
                .filter(|other| other["Name"] == group);
            let tasks = groups
                .flat_map(|group| list_mut(group, "Tasks"))
                .filter(|other| other["Name"] == task);
            let mut templates = tasks.flat_map(|task| list_mut(task, "Templates"));
            let template =
                templates.find(|template| template["DestPath"] == query.template.dest_path);
            if template.is_some_and(|template| add_line(template, &variable, query.reloads())) {
                prepared.push(TemplateChange {
                    group,
                    task,
                    variable,
                });
            }
        }
        prepared.dedup();
        prepared
    }
}

/// Returns whether a variable can have this path, and the job would not notice it.
fn is_free(path: &str, all: &[queries::TemplateQuery<'_>]) -> bool {
    path.len() <= 128
        && path
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-_~/".contains(letter))
        && !all
            .iter()
            .any(|query| query.path() == path || query.call.function.starts_with("nomadVarList"))
}

fn add_line(template: &mut Value, variable: &str, reloads: bool) -> bool {
    let open = text_or(template, "LeftDelim", "{{");
    let close = text_or(template, "RightDelim", "}}");
    let data = text(template, "EmbeddedTmpl");
    let line = format!("{open} if nomadVarExists \"{variable}\" {close}\n{open} end {close}");
    // A file of one line may be a password, which the empty line would change.
    let has_room = reloads
        || template["Envvars"] == true
        || data
            .lines()
            .any(|line| !line.trim_start().starts_with(open))
            && data.contains('\n');
    let delay = [&template["Splay"], &template["Wait"]["Min"]]
        .map(|nanos| Duration::from_nanos(nanos.as_u64().unwrap_or(0)));
    let follows = template["ChangeMode"] != "noop"
        && template["Once"] != true
        && delay.iter().all(|time| *time <= LONGEST_SPLAY);
    if !has_room || !follows || data.ends_with(&line) {
        return false;
    }
    template["EmbeddedTmpl"] = json!(format!("{data}{line}"));
    true
}
