//! Reads `service` blocks and their `check` blocks.

use std::collections::BTreeMap;

use super::UnsimulatedPart;
use super::reader::BlockReader;
use crate::types::{Service, ServiceCheck};

/// Reads the `service` blocks of a group or task.
pub(super) fn read(parent: &BlockReader<'_>) -> Option<Vec<Service>> {
    let mut all = Vec::new();
    for block in parent.blocks("service") {
        let provider = block.string("provider").unwrap_or_default();
        if !matches!(provider.as_str(), "" | "nomad" | "consul") {
            block.report_at("provider", format!("unknown service provider `{provider}`"));
        }
        let checks = checks(&block);
        if checks.is_some() && provider != "nomad" {
            block.report_not_simulated_at("check", UnsimulatedPart::CheckOfOtherProvider);
        }
        all.push(Service {
            name: block.string("name").unwrap_or_default(),
            task_name: block.string("task").unwrap_or_default(),
            port_label: block.string("port").unwrap_or_default(),
            provider,
            tags: block.strings("tags"),
            on_update: block.string("on_update").unwrap_or_default(),
            checks,
        });
        block.finish();
    }
    (!all.is_empty()).then_some(all)
}

fn checks(service: &BlockReader<'_>) -> Option<Vec<ServiceCheck>> {
    let mut all = Vec::new();
    for block in service.blocks("check") {
        let protocol = block.string("protocol").unwrap_or_default();
        if !matches!(protocol.as_str(), "" | "http") {
            block.report_not_simulated_at(
                "protocol",
                UnsimulatedPart::CheckProtocol(protocol.clone()),
            );
        }
        all.push(ServiceCheck {
            name: block.string("name").unwrap_or_default(),
            check_type: block.string("type").unwrap_or_default(),
            path: block.string("path").unwrap_or_default(),
            protocol,
            method: block.string("method").unwrap_or_default(),
            header: headers(&block),
            body: block.string("body").unwrap_or_default(),
            port_label: block.string("port").unwrap_or_default(),
            task_name: block.string("task").unwrap_or_default(),
            interval: block.duration("interval").unwrap_or(0),
            timeout: block.duration("timeout").unwrap_or(0),
            on_update: block.string("on_update").unwrap_or_default(),
        });
        block.finish();
    }
    (!all.is_empty()).then_some(all)
}

/// Reads headers: `header { Accept = ["text/plain"] }`.
fn headers(check: &BlockReader<'_>) -> Option<BTreeMap<String, Vec<String>>> {
    let given = check.json("header")?;
    let mut headers = BTreeMap::new();
    for (name, values) in given {
        // Wrong types are already reported for all blocks.
        if let Ok(values) = serde_json::from_value(values) {
            headers.insert(name, values);
        }
    }
    Some(headers)
}
