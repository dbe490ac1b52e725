//! Lists the parts of a job's file that simulated agents ignore: one note for each kind, with the line
//! numbers.

use std::collections::BTreeMap;
use std::ops::Range;

use hcl_edit::Span as _;
use hcl_edit::structure::{Block, Body};
use rehearse_jobspec::jobspec::{Problem, UnsimulatedPart};

use super::{Assumption, Content, FittedJob, JobSettingPath};
use crate::json::{all_tasks, list};

/// Returns whether a part is replaced by something else, which is reported elsewhere.
fn is_replaced(part: &UnsimulatedPart, has_artifacts: bool) -> bool {
    let UnsimulatedPart::Field { name, block } = part else {
        return true;
    };
    match (name.as_str(), block.as_str()) {
        ("artifact", _) => !has_artifacts,
        ("vault", _)
        | ("network", "resources")
        | ("connect", "service")
        | ("volume", "group")
        | ("volume_mount", "task") => true,
        _ => false,
    }
}

/// Records the ignored parts of a file. It leaves out tasks that are replaced by the built-in
/// workload, because their settings are not used anyway.
pub(super) fn list_ignored_parts(file: &Content, job: &mut FittedJob) {
    let replaced_lines = task_lines(&file.text, &file.body, &job.stand_ins);
    // The user's own program may have replaced the only download.
    let has_artifacts =
        all_tasks(&job.written).any(|(_, task)| !list(task, "Artifacts").is_empty());
    let mut ignored: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for problem in &file.problems {
        let what = match &problem.kind {
            Problem::NotSimulated(part) if !is_replaced(part, has_artifacts) => part.to_string(),
            Problem::Unevaluated(what) => what.clone(),
            _ => continue,
        };
        if !replaced_lines
            .iter()
            .any(|lines| lines.contains(&problem.line))
        {
            ignored.entry(what).or_default().push(problem.line);
        }
    }
    for (what, lines) in ignored {
        let word = if lines.len() == 1 { "line" } else { "lines" };
        let lines: Vec<String> = lines.iter().map(ToString::to_string).collect();
        let lines = lines.join(", ");
        let fact = Assumption::NotSimulated(format!("{what} in {word} {lines}"));
        let what = format!("{what}: left out ({word} {lines})");
        job.changes.assume(JobSettingPath::default(), fact, what);
    }
}

/// Returns the line ranges of the tasks with these names.
fn task_lines(source: &str, body: &Body, tasks: &[String]) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let groups = body
        .get_blocks("job")
        .flat_map(|job| job.body.get_blocks("group"));
    for group in groups {
        for task in group.body.get_blocks("task") {
            let name = format!("{}.{}", first_label(group), first_label(task));
            if tasks.contains(&name)
                && let Some(span) = task.span()
            {
                let line = |at: usize| source[..at.min(source.len())].matches('\n').count() + 1;
                found.push(line(span.start)..line(span.end) + 1);
            }
        }
    }
    found
}

fn first_label(block: &Block) -> &str {
    block.labels.first().map_or("", |label| label.as_str())
}
