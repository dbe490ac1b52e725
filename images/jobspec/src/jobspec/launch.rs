//! Reads `periodic`, `parameterized` and `scaling` blocks.

use super::reader::BlockReader;
use crate::types::{Parameterized, Periodic, Scaling};

/// Reads `periodic` of a job.
pub(super) fn periodic(job: &BlockReader<'_>) -> Option<Periodic> {
    let block = job.block("periodic")?;
    let default = Periodic::default();
    let read = Periodic {
        enabled: block.bool("enabled").unwrap_or(default.enabled),
        spec: block.string("cron").unwrap_or_default(),
        specs: block.strings("crons"),
        prohibit_overlap: block.bool("prohibit_overlap").unwrap_or(false),
        time_zone: block.string("time_zone").unwrap_or(default.time_zone),
        spec_type: default.spec_type,
    };
    block.finish();
    Some(read)
}

/// Reads `parameterized` of a job.
pub(super) fn parameterized(job: &BlockReader<'_>) -> Option<Parameterized> {
    let block = job.block("parameterized")?;
    let read = Parameterized {
        payload: block
            .string("payload")
            .unwrap_or(Parameterized::default().payload),
        meta_required: block.strings("meta_required"),
        meta_optional: block.strings("meta_optional"),
    };
    block.finish();
    Some(read)
}

/// Reads `scaling` of a group. Its `policy` is only used by autoscalers.
pub(super) fn scaling(group: &BlockReader<'_>) -> Option<Scaling> {
    let block = group.block("scaling")?;
    let read = Scaling {
        min: block.int("min"),
        max: block.int("max"),
        enabled: block.bool("enabled"),
        policy: block.json("policy"),
        ..Scaling::default()
    };
    block.finish();
    Some(read)
}
