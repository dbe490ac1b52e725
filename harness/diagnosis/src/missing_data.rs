//! Says what a template waits for. Nomad's event names it, also if the template computes the name.

use rehearse_hcl::nearest;
use rehearse_job::adapt::{Assumption, has_word, queries};
use rehearse_nomad::finding::RunFinding;

use crate::instance::Instance;
use crate::problem;

impl Instance<'_> {
    pub(crate) fn missing_data(&self) -> Option<RunFinding> {
        let (task, event) = self
            .tasks()
            .find_map(|task| task.seen.missing_data().map(|event| (task, event)))?;
        let missing = event.missing();
        let (function, named) = match missing {
            Some((function, path, _)) => (Some(function), path),
            None => (None, event.message.as_str()),
        };
        let mut asked = queries::of_job(&self.group.version(self.alloc).job);
        asked.retain(|query| {
            query.block.owner == task.spot.owner
                && function.is_none_or(|function| function == query.call.function)
        });
        // A path that is computed is empty, or differs from the one that is missing.
        let query = asked.iter().max_by_key(|query| {
            let path = query.path();
            (
                !path.is_empty() && has_word(named, path),
                path.is_empty(),
                path.len(),
            )
        });
        let setting = match query {
            Some(query) if query.path().is_empty() => {
                let call = query.template.embedded_tmpl.get(query.call.span.clone());
                query.block.with_text(call.unwrap_or_default())
            }
            Some(query) => query.spot(),
            None => task.spot.join("template"),
        };

        let what = match missing {
            Some((_, _, Assumption::Variable(path))) => self.missing_variable(&path),
            Some((_, _, Assumption::Key(key))) => format!("the Consul key `{key}`"),
            Some((_, path, _)) => {
                format!("the secret `{path}`, which does not exist or which it may not read")
            }
            None => format!("data: {named}"),
        };
        let waiting = format!("{} never started, because a template", self.title(&task));
        let waiting = problem(waiting).naming(self.place(&setting));
        Some(waiting.followed_by(format!(" waits for {what}")))
    }

    fn missing_variable(&self, path: &str) -> String {
        let why = match nearest(path, self.seen.variables.iter().map(String::as_str)) {
            Some(known) if known == path => "it may not read".to_owned(),
            Some(known) => format!("does not exist (did you mean `{known}`?)"),
            None => "does not exist".to_owned(),
        };
        format!("the variable `{path}`, which {why}")
    }
}
