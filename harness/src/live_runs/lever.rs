//! Looks at a cluster's health before `lever` takes one more agent away.

use rehearse_live::attach::{AttachError, AttachedMachines};
use rehearse_live::cluster::AttachedAgent;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::Role;
use rehearse_scenario::guard::{ClusterHealth, ExistingJobs, Lease, LeasePurpose, listed};

use super::protected;
use super::risk::{OnStop, read_settings};
use crate::failure::Failure;

/// What the user should know about a live cluster's health before an action on one of its machines.
#[derive(Default)]
pub struct HealthBeforeAction {
    /// What is wrong with the cluster, or why that is not known.
    pub problems: Vec<String>,
    /// Says which jobs look like production, if they all run on other machines.
    pub warning: Option<String>,
    pub costs_majority: bool,
    /// Whether the agent drains its node when it is stopped.
    pub drains_itself: bool,
}

impl HealthBeforeAction {
    /// Fails if the machine runs a job that looks like production, or a run is using the cluster.
    pub async fn before_hitting(
        agent: &AttachedAgent,
        attached: &AttachedMachines,
    ) -> Result<Self, Failure> {
        let discovered = match attached.survey_again(&[]).await {
            Ok(discovered) => discovered,
            Err(error) => return Ok(Self::unknown(&error)),
        };
        let (cluster, existing_jobs) = match futures::try_join!(
            ClusterHealth::read(&discovered.api),
            ExistingJobs::take(&discovered.api)
        ) {
            Ok(answers) => answers,
            Err(error) => return Ok(Self::unknown(&error.into())),
        };
        Lease::check(&discovered.api, LeasePurpose::Lever)
            .await
            .map_err(|error| super::lease_failure(error, "rehearse heal"))?;
        refuse_protected_jobs(
            &existing_jobs,
            discovered.node_on(&agent.instance_id),
            agent,
        )?;
        let mut health = Self {
            problems: cluster.problems(&cluster.old_nodes(Some(&attached.addresses))),
            warning: protected::warning(&existing_jobs),
            costs_majority: discovered
                .server_on(&agent.instance_id)
                .is_some_and(|id| cluster.majority_needs(id)),
            drains_itself: false,
        };
        if health.costs_majority {
            let problem = format!("without `{}`, the servers lose their majority", agent.name);
            health.problems.push(problem);
        }
        if agent.role == Role::Client {
            let settings = read_settings(&discovered.connect(discovered.namespace()).await?).await;
            health.drains_itself = settings.contains(&(agent.name.clone(), OnStop::Drains));
        }
        Ok(health)
    }

    fn unknown(error: &AttachError) -> Self {
        let problems = vec![format!(
            "the cluster's health is not known: {}",
            with_causes(error)
        )];
        Self {
            problems,
            ..Self::default()
        }
    }
}

fn refuse_protected_jobs(
    existing_jobs: &ExistingJobs,
    node: Option<&str>,
    agent: &AttachedAgent,
) -> Result<(), Failure> {
    let mut names = Vec::new();
    for (name, job) in protected::jobs(existing_jobs) {
        if job
            .placed()
            .any(|alloc| Some(alloc.node_id.as_str()) == node)
        {
            names.push(name);
        }
    }
    if names.is_empty() {
        return Ok(());
    }
    let problem = format!(
        "nothing was changed, because `{}` runs jobs whose namespace looks like production: {}",
        agent.name,
        listed(names)
    );
    Err(Failure::input_line(&problem).hint("choose a machine without these jobs"))
}
