//! Checks that templates parse. Servers do not check this, so a mistake appears only on the client.

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_jobspec::template::syntax_error;
use rehearse_jobspec::types::Template;

use super::FindingLog;
use super::refused::below;

/// Checks a file in which all values are known.
pub(super) fn check(file: &JobFileBlock, log: &mut FindingLog<'_>) {
    let in_groups = below(file, &["job", "group", "task", "template"]);
    let without_group = below(file, &["job", "task", "template"]);
    for block in in_groups.into_iter().chain(without_group) {
        if let Some(why) = read(block).as_ref().and_then(syntax_error) {
            let why = format!("this template does not parse ({why})");
            log.task_fails(block.place("data"), &why);
        }
    }
}

fn read(block: &JobFileBlock) -> Option<Template> {
    Some(Template {
        embedded_tmpl: block.text("data")?,
        left_delim: block.text("left_delimiter")?,
        right_delim: block.text("right_delimiter")?,
        ..Template::default()
    })
}
