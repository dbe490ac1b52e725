//! Writes a task's templates before its process starts.

use std::collections::BTreeSet;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Component, Path, PathBuf};

use rehearse_jobspec::template::{self, Answers, Outcome, Question};
use rehearse_jobspec::types::{Task, Template};

use super::taskenv::{TaskDirs, TaskEnv};

/// The result of writing templates.
pub(super) enum Written {
    /// All were written. Contains the environment, including variables from `env` templates.
    All(TaskEnv),
    /// None was written, because data from the servers is missing.
    NeedsData(BTreeSet<Question>),
}

/// Writes new and changed files as soon as all templates can be rendered.
pub(super) fn write(
    task: &Task,
    dirs: &TaskDirs,
    mut env: TaskEnv,
    answers: &Answers,
) -> Result<Written, String> {
    let mut missing = BTreeSet::new();
    let mut texts = Vec::new();
    for template in task.templates.iter().flatten() {
        let template = with_source(template, dirs, &env)?;
        let text = match template::render(&template, &|name| env.template_value(name), answers)? {
            Outcome::Text(text) => text,
            Outcome::NeedsData(wanted) => {
                missing.extend(wanted);
                continue;
            }
        };
        if template.envvars {
            env.add(template::variables(&text)?);
        }
        texts.push((template, text));
    }
    if !missing.is_empty() {
        return Ok(Written::NeedsData(missing));
    }
    for (template, text) in texts {
        let path = resolve_path(&template.dest_path, dirs, &env)?;
        let failed = |e| format!("failed to write template to {}: {e}", path.display());
        if std::fs::read(&path).is_ok_and(|old| old == text.as_bytes()) {
            continue;
        }
        let parent = path.parent().unwrap_or(&dirs.task);
        let mode = u32::from_str_radix(&template.perms, 8).unwrap_or(0o644);
        std::fs::create_dir_all(parent)
            .and_then(|()| std::fs::write(&path, &text))
            .and_then(|()| std::fs::set_permissions(&path, Permissions::from_mode(mode)))
            .map_err(failed)?;
    }
    Ok(Written::All(env))
}

/// Returns the current text of each template, together with the template.
pub(super) fn texts(
    task: &Task,
    dirs: &TaskDirs,
    env: &TaskEnv,
    answers: &Answers,
) -> Vec<(Template, Option<String>)> {
    let text = |template: &Template| {
        let template = with_source(template, dirs, env).ok()?;
        match template::render(&template, &|name| env.template_value(name), answers) {
            Ok(Outcome::Text(text)) => Some(text),
            _ => None,
        }
    };
    let all = task.templates.iter().flatten();
    all.map(|template| (template.clone(), text(template)))
        .collect()
}

/// Returns the template with its text, which may be in a file of the task.
fn with_source(template: &Template, dirs: &TaskDirs, env: &TaskEnv) -> Result<Template, String> {
    let mut template = template.clone();
    if !template.source_path.is_empty() {
        let path = resolve_path(&template.source_path, dirs, env)?;
        let text = std::fs::read_to_string(&path);
        template.embedded_tmpl =
            text.map_err(|e| format!("failed to read template {}: {e}", path.display()))?;
    }
    Ok(template)
}

/// Returns a path in the task's directory, or in the allocation's directory if the path begins with it.
fn resolve_path(wanted: &str, dirs: &TaskDirs, env: &TaskEnv) -> Result<PathBuf, String> {
    let wanted = env.replace(wanted);
    let wanted = Path::new(&wanted);
    let root = dirs.shared.parent().unwrap_or(&dirs.shared);
    let path = if wanted.starts_with(root) {
        wanted.to_owned()
    } else if let Ok(rest) = wanted.strip_prefix("/alloc") {
        // This is the path in a container.
        dirs.shared.join(rest)
    } else {
        dirs.task.join(wanted.strip_prefix("/").unwrap_or(wanted))
    };
    // Resolve `..` in the text, because the path may not exist yet.
    let mut clean = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => drop(clean.pop()),
            other => clean.push(other),
        }
    }
    if !clean.starts_with(root) {
        return Err(format!("template path {} escapes", wanted.display()));
    }
    Ok(clean)
}
