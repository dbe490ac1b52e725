//! Does the cluster of a snapshot survive the loss of a node or a zone? Nomad's own scheduler answers that, on a
//! server without clients. Nothing here decides where an instance fits.

mod answer;
mod attempt;
mod census;
mod describe;
mod effects;
mod prepare;
mod refusal;
pub(crate) mod result;
mod search;
mod server;
mod stored;
mod submit;
mod zones;

use std::fmt;
use std::time::{Duration, Instant};

use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::lists::{first_few, quoted};
use rehearse_nomad::target::Capability;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};
use rehearse_nomad::twin::OriginalCluster;
use semver::Version;
use serde::Serialize;

use self::attempt::Baseline;
use self::census::Census;
use self::effects::Effects;
use self::result::{CapacityCase, CapacityEvent, CapacityResult};
use self::search::Search;
use self::server::SealedServer;
use self::zones::Zones;
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

/// The limits, for which docs/measured.md has a time.
const NODES_MAX: usize = 2_500;
const INSTANCES_MAX: usize = 30_000;
/// How many names a message lists.
const NAMES_MAX: usize = 8;
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "check_capacity",
    topic: Topic::Clients,
    about: "takes each node and each zone of `--snapshot` away, and fails if the scheduler finds no place for their instances",
    args: &[
        ArgumentSyntax::optional(
            "lose",
            ArgumentType::Text,
            "instead, the names or IDs of nodes that are lost together, with commas between them",
        ),
        ArgumentSyntax::optional(
            "zone",
            ArgumentType::Text,
            "the attribute that names a node's zone, e.g. `meta.rack`; default: the availability zone, else the datacenter",
        ),
    ],
    example: r#"check_capacity {
  zone = "meta.rack"
}"#,
    build: |statement| {
        let text = |name| statement.args.opt_text(name).unwrap_or_default();
        let lose = text("lose");
        let names = lose.split(',').map(str::trim);
        Step::CheckCapacity(CheckCapacity {
            lose: (names.filter(|name| !name.is_empty()).map(str::to_owned)).collect(),
            zone: text("zone").trim().to_owned(),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `check_capacity`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CheckCapacity {
    lose: Vec<String>,
    /// Empty for the default.
    zone: String,
}

impl fmt::Display for CheckCapacity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.lose.is_empty() {
            return f.write_str("lose each node and each zone of the snapshot");
        }
        write!(f, "lose {} of the snapshot", quoted(&self.lose))
    }
}

impl Action for CheckCapacity {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let mut findings = Vec::new();
        let mut result = self.examine(context, &mut findings).await?;
        let verdict = answer::give(&mut result, &context.inputs.criteria, &mut findings);

        let mut shared = context.lock();
        shared.findings.extend(findings);
        shared.capacity = Some(result);
        verdict
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Snapshot]
    }

    fn reconfigures(&self) -> bool {
        true
    }
}

impl CheckCapacity {
    async fn examine(
        &self,
        context: &StepContext<'_>,
        findings: &mut Vec<RunFinding>,
    ) -> Result<CapacityResult, StepError> {
        let agents = context.untouched();
        let Some(agent) = agents.servers().next() else {
            return Err(StepError::inconclusive("each server has a fault"));
        };
        context.record_permanent_change("the server's scheduler has run");
        let server = SealedServer::take(&agent.api).await?;
        let were_stopping = prepare::bring_to_rest(&server, findings).await?;
        let mut census = Census::take(&server).await?;

        let mut cases = Vec::new();
        let jobs = &context.inputs.written_jobs;
        if !jobs.is_empty() {
            let (case, after) = submit::submit_all(&server, &census, jobs).await?;
            cases.push(case);
            census = after;
        } else if census.instances.is_empty() {
            return Err(StepError::inconclusive(
                "nothing runs in this snapshot, so no loss would show anything",
            ));
        }
        if census.nodes.is_empty() {
            return Err(StepError::inconclusive("the snapshot has no ready node"));
        }

        let original = context.inputs.twin_of.as_deref();
        let servers = original.and_then(OriginalCluster::server_places);
        let zones = Zones::find(&census.nodes, &self.zone, &servers.unwrap_or_default());
        let zones = zones.map_err(StepError::inconclusive)?;
        let effects = Effects {
            census: &census,
            holds_room: !census.stopping.is_subset(&were_stopping),
            // Users name the nodes of a drain, too.
            may_end_batch: !self.lose.is_empty() && !replaces_drained_batch(context),
        };
        let baseline = Baseline {
            snapshot: server.api().snapshot().await?,
            server: &server,
            census: &census,
        };
        let mut progress = progress(&context.recorder, census.nodes.len());
        let search = Search::new(&baseline, &census, context.new_rng(), &mut progress);
        if self.lose.is_empty() {
            findings.extend(describe::about_zones(&zones));
            cases.extend(each_loss(search, &zones, &effects).await?);
        } else {
            cases.push(self.named_loss(search, &effects).await?);
        }

        // For a further step, and for `--keep`.
        server.api().restore(&baseline.snapshot).await?;

        findings.push(describe::tested(&census, &cases));
        Ok(describe::result(&effects, &zones, cases))
    }

    async fn named_loss(
        &self,
        mut search: Search<'_, Baseline<'_>>,
        effects: &Effects<'_>,
    ) -> Result<CapacityCase, StepError> {
        let all = &effects.census.nodes;
        let nodes = zones::named_nodes(all, &self.lose).map_err(StepError::inconclusive)?;
        let attempts = search.together(&nodes).await?;
        let labels = nodes.iter().map(|&node| all[node].label.clone());
        let event = CapacityEvent::Nodes(labels.collect());
        Ok(effects.case(event, &nodes, &attempts))
    }
}

/// Before 1.11, Nomad replaces the batch work that a drain stops.
fn replaces_drained_batch(context: &StepContext<'_>) -> bool {
    let version = Version::parse(&context.target.engine().version);
    version.is_ok_and(|version| (version.major, version.minor) < (1, 11))
}

/// Returns the cases of the nodes, and then those of the zones.
async fn each_loss(
    mut search: Search<'_, Baseline<'_>>,
    zones: &Zones,
    effects: &Effects<'_>,
) -> Result<Vec<CapacityCase>, StepError> {
    let mut of_zones = Vec::new();
    if zones.has_several() {
        for (zone, nodes) in zones.all() {
            let attempts = search.together(&nodes).await?;
            of_zones.push(CapacityCase {
                servers: zones.majority_lost_with(zone),
                ..effects.case(CapacityEvent::Zone(zone.into()), &nodes, &attempts)
            });
        }
    }

    let mut cases = Vec::new();
    for (node, attempts) in search.each_node().await? {
        let event = CapacityEvent::Node(effects.census.nodes[node].label.clone());
        cases.push(effects.case(event, &[node], &attempts));
    }
    cases.extend(of_zones);
    Ok(cases)
}

/// Returns a function to call after each try.
fn progress(recorder: &TimelineRecorder, nodes: usize) -> impl FnMut(usize) + Send + use<> {
    let recorder = recorder.clone();
    let mut tries = 0;
    let mut last = Instant::now();
    move |decided| {
        tries += 1;
        if last.elapsed() >= PROGRESS_EVERY {
            last = Instant::now();
            let mut line = format!("progress: try {tries} is done");
            if decided > 0 {
                line += &format!(", and {decided} of {nodes} nodes are decided");
            }
            recorder.record(TimelineEventKind::Progress, None, line);
        }
    }
}

/// Lists the first few names.
fn some_of(names: impl IntoIterator<Item = impl fmt::Display>) -> String {
    first_few(NAMES_MAX, names.into_iter().map(|name| format!("`{name}`")))
}
