//! Warns about maps that take long to read, because the parser compares each key with all others.

use hcl_edit::Span as _;
use hcl_edit::expr::Object;
use hcl_edit::structure::Body;
use hcl_edit::visit::{Visit, visit_object};

use super::{About, FindingLog};

const SLOW_ABOVE: usize = 5_000;

/// The offset and the number of entries of each large map.
struct LargeMaps(Vec<(usize, usize)>);

impl Visit for LargeMaps {
    fn visit_object(&mut self, map: &Object) {
        if map.len() > SLOW_ABOVE {
            let at = map.span().map_or(0, |span| span.start);
            self.0.push((at, map.len()));
        }
        visit_object(self, map);
    }
}

pub(super) fn warn(body: &Body, log: &mut FindingLog<'_>) {
    let mut maps = LargeMaps(Vec::new());
    maps.visit_body(body);
    for (at, entries) in maps.0 {
        let message = format!(
            "this map has {entries} entries, which `rehearse` reads slowly: `jsondecode(file(...))` is faster"
        );
        log.warn(at, About::Rehearsal, message);
    }
}
