//! Warns about maps that take long to read, because the parser compares each key with all others.

use hcl_edit::Span as _;
use hcl_edit::expr::Object;
use hcl_edit::structure::Body;
use hcl_edit::visit::{Visit, visit_object};

use super::{FindingLog, JobFindingSubject};

const SLOW_ABOVE: usize = 5_000;

struct LargeMaps<'l, 'a>(&'l mut FindingLog<'a>);

impl Visit for LargeMaps<'_, '_> {
    fn visit_object(&mut self, map: &Object) {
        let entries = map.len();
        if entries > SLOW_ABOVE {
            let at = map.span().map_or(0, |span| span.start);
            let message = format!(
                "this map has {entries} entries, which `rehearse` reads slowly: `jsondecode(file(...))` is faster"
            );
            self.0.warn(at, JobFindingSubject::Rehearsal, message);
        }
        visit_object(self, map);
    }
}

pub(super) fn warn(body: &Body, log: &mut FindingLog<'_>) {
    LargeMaps(log).visit_body(body);
}
