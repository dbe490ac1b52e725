//! Why the scheduler has found no place for a group.

use std::collections::BTreeMap;

use rehearse_job::JobName;
use rehearse_nomad::client::types::Evaluation;
use rehearse_nomad::client::{ApiError, Query, cause};
use serde_json::{Value, json};

use super::server::SealedServer;

/// A node with a CSI plugin that is missing, for example, has a message of its own.
const CONSTRAINTS_MAX: usize = 4;

#[derive(Clone, Debug)]
pub(super) struct Refusal {
    pub instances: usize,
    /// Whether a node would take the group if it had more room.
    pub lacks_room: bool,
    pub reason: String,
}

impl Refusal {
    /// Reads the metrics of a failed placement.
    pub fn of(metrics: &Value) -> Self {
        let count = |key: &str| metrics[key].as_u64().unwrap_or(0);
        let mut constraints = BTreeMap::<String, u64>::new();
        let filtered = metrics["ConstraintFiltered"].as_object();
        for (constraint, nodes) in filtered.into_iter().flatten() {
            *constraints.entry(without_value(constraint)).or_default() +=
                nodes.as_u64().unwrap_or(0);
        }
        let mut constraints = Vec::from_iter(constraints);
        constraints.sort_by_key(|(_, nodes)| std::cmp::Reverse(*nodes));
        constraints.truncate(CONSTRAINTS_MAX);

        let shown = json!({
            "NodesEvaluated": count("NodesEvaluated"),
            "ConstraintFiltered": BTreeMap::from_iter(constraints),
            "DimensionExhausted": metrics["DimensionExhausted"],
        });
        Self {
            instances: usize::try_from(count("CoalescedFailures") + 1).unwrap_or(usize::MAX),
            lacks_room: count("NodesExhausted") > 0,
            reason: cause::of_placement(&shown),
        }
    }
}

/// Keeps only the name of the attribute that a constraint compares. Its value may be a secret.
fn without_value(constraint: &str) -> String {
    let Some((before, rest)) = constraint.split_once("${") else {
        return constraint.to_owned();
    };
    let attribute = rest.split('}').next().unwrap_or_default();
    match before {
        "distinct_property: " => format!("distinct_property ${{{attribute}}}"),
        _ => format!("the constraint on ${{{attribute}}}"),
    }
}

/// Returns the evaluations that have found no place for something, the oldest first.
pub(super) async fn read(server: &SealedServer) -> Result<Vec<Evaluation>, ApiError> {
    let failed = Query::default().param("filter", "FailedTGAllocs is not empty");
    let mut evaluations: Vec<Evaluation> = server.list("evaluations", failed).await?;
    evaluations.sort_by_key(|evaluation| evaluation.create_index);
    Ok(evaluations)
}

/// Returns the latest refusal in these evaluations, by job and group.
pub(super) fn latest<'e>(
    evaluations: impl Iterator<Item = &'e Evaluation>,
) -> BTreeMap<(JobName, String), Refusal> {
    let mut all = BTreeMap::new();
    for evaluation in evaluations {
        for (group, metrics) in &evaluation.failed_tg_allocs {
            all.insert((job_of(evaluation), group.clone()), Refusal::of(metrics));
        }
    }
    all
}

pub(super) fn job_of(evaluation: &Evaluation) -> JobName {
    JobName::new(&evaluation.namespace, &evaluation.job_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_names_attributes_without_their_values() {
        let refusal = Refusal::of(&json!({
            "NodesEvaluated": 6,
            "CoalescedFailures": 1,
            "ConstraintFiltered": {
                "${meta.key} = sesame": 1,
                "sesame = ${meta.key}": 1,
                "distinct_property: ${meta.rack}=sesame used by 1 allocs": 1,
                "distinct_property: ${meta.rack}=poppy used by 1 allocs": 2,
                "distinct_hosts": 1,
            },
        }));
        assert_eq!(
            refusal.reason,
            "6 nodes evaluated, 1 filtered by distinct_hosts, 3 filtered by distinct_property ${meta.rack}, \
             2 filtered by the constraint on ${meta.key}"
        );
        assert_eq!((refusal.instances, refusal.lacks_room), (2, false));
    }
}
