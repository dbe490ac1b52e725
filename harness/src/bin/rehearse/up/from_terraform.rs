//! `rehearse up --from`: reads a Terraform configuration, runs its user data, and takes over the agents that result.

use std::path::Path;
use std::sync::Arc;

use nomad_harness::docker::DockerEngine;
use nomad_harness::lint::{self, Effect, Severity};
use nomad_harness::spec::{Adoption, CloudJoin, ClusterSpec, Role, Substitution};
use nomad_harness::terraform::Configuration;
use nomad_harness::terraform::aws::{
    AwsCluster, adopt, consul_join_problems, join_problems, joined_by_script,
};

use super::Args;
use crate::Context;
use crate::failure::Failure;
use crate::first_boot::{self, BootResults, assume_roles, take_out_others};
use crate::live::Where;
use crate::view::View;

/// Fills the specification with the agents of a Terraform configuration. Returns the engine that ran their user data.
pub async fn fill_spec(
    args: &Args,
    from: &Path,
    spec: &mut ClusterSpec,
    boot_results: &mut BootResults,
    context: &Context,
) -> Result<Arc<dyn DockerEngine>, Failure> {
    if args.target.target == Some(Where::Process) {
        let problem = "`--from` runs the machines' user data in a container: it needs Docker";
        return Err(Failure::input(problem));
    }
    let (configuration, mut aws, mut notes) = args.values.read_counted(from, false)?;
    check_accepted(&configuration, from)?;
    notes.extend(obstacles(&configuration, &aws, from));
    notes.extend(assume_roles(&mut aws, from));
    notes.extend(take_out_others(&mut aws, from));
    for machine in &args.leave_out {
        notes.push(aws.take_out(machine).map_err(Failure::input)?);
    }
    notes.extend(outdated(&configuration, from));
    args.values.stand_in(from, &mut aws)?;
    check_files(&configuration, &aws, from)?;
    let docker = context.docker().await?;
    let view = View::new();
    let booted = first_boot::read_agent_files(
        &mut aws,
        from,
        boot_results,
        docker.as_ref(),
        context,
        &view,
    )
    .await?;
    drop(view);
    let denied = booted.denied(&aws);
    let by_image = booted.joined_by_image();
    notes.extend(booted.lines());
    aws.count_out();
    notes.extend(aws.match_addresses(&configuration));
    let region = aws.keep_region(args.only_region.as_deref());
    notes.extend(region.map_err(Failure::input)?);
    take_over(spec, &configuration, &aws, from, notes)?;
    if args.open_ports
        && let Some(adoption) = &mut spec.adoption
    {
        adoption.filters.clear();
    }
    if let Some(adoption) = &mut spec.adoption {
        adoption.joined = joined_by_script(&aws).or(by_image);
        let mut by_consul = consul_join_problems(&configuration, &aws);
        by_consul.extend(denied);
        join(adoption, by_consul, args.static_join)?;
    }
    Ok(docker)
}

/// Returns a note if `lint` finds errors that may keep the cluster from starting on AWS, although it may start here.
fn obstacles(configuration: &Configuration, aws: &AwsCluster, from: &Path) -> Option<String> {
    let findings = lint::check(configuration, aws, &[]);
    // Outdated syntax has a note of its own.
    let mut errors = findings.iter().filter(|one| one.rule != lint::OUTDATED);
    let first =
        errors.find(|one| one.severity == Severity::Error && one.effect == Effect::Start)?;
    Some(format!(
        "warning: this may not start on AWS: {} (`rehearse lint {}` shows why)",
        first.message,
        from.display()
    ))
}

/// Returns an error if Terraform refuses the configuration: the cluster would not exist on AWS.
fn check_accepted(configuration: &Configuration, from: &Path) -> Result<(), Failure> {
    let refused = configuration.refused();
    let places = refused.iter().take(REFUSED_MAX).map(|open| {
        let (site, what) = (open.cause.site.exact(), &open.cause.what);
        format!("{site}: `{}`: {what}", open.address)
    });
    let places: Vec<String> = places.collect();
    if places.is_empty() {
        return Ok(());
    }
    let error = format!(
        "this cluster would not start on AWS: Terraform refuses its configuration: {}",
        places.join("\n  and: ")
    );
    Err(Failure::not_up(error).hint(format!("rehearse lint {}", from.display())))
}

/// Returns an error if a machine's user data is read from a file that does not exist, or a provisioner copies one:
/// Terraform stops.
fn check_files(
    configuration: &Configuration,
    aws: &AwsCluster,
    from: &Path,
) -> Result<(), Failure> {
    let open = aws
        .machines
        .iter()
        .filter(|machine| machine.user_data.stood_in.is_none());
    let mut causes = open.flat_map(|machine| &machine.user_data.unknown);
    let missing = causes.find(|cause| cause.missing_file().is_some()).cloned();
    let copied = || aws.missing_provisioner_file(configuration, from);
    let Some(cause) = missing.or_else(copied) else {
        return Ok(());
    };
    let error = format!(
        "this cluster would not start on AWS: Terraform refuses its configuration: {}: {}",
        cause.site.exact(),
        cause.what
    );
    Err(Failure::not_up(error).hint(format!("rehearse lint {}", from.display())))
}

/// How many places in a refused configuration are listed.
const REFUSED_MAX: usize = 5;

/// Returns a note about a configuration that current Terraform refuses, but that this program can read.
fn outdated(configuration: &Configuration, from: &Path) -> Option<String> {
    let first = configuration.outdated.first()?;
    let more = match configuration.outdated.len() - 1 {
        0 => String::new(),
        more => format!(
            ", and {more} more places (`rehearse lint {}` lists them)",
            from.display()
        ),
    };
    Some(format!(
        "current Terraform refuses this configuration; it is read as Terraform 0.11 would: {}: {}{more}",
        first.site, first.message
    ))
}

/// With `--static-join`, lets the agents find each other by addresses. Otherwise fails if they would not find each
/// other on AWS.
fn join(
    adoption: &mut Adoption,
    by_consul: Vec<String>,
    by_addresses: bool,
) -> Result<(), Failure> {
    if by_addresses {
        let why = "because of `--static-join`".to_owned();
        if let Some(CloudJoin::Answered(_)) = adoption.cloud {
            adoption.cloud = Some(CloudJoin::Replaced(why.clone()));
        }
        adoption.joined = Some(why);
        return Ok(());
    }
    if adoption.joined.is_some() {
        return Ok(());
    }
    let mut problems = join_problems(adoption);
    problems.extend(by_consul);
    if problems.is_empty() {
        return Ok(());
    }
    let error = format!(
        "this cluster would not come up on AWS: {}",
        problems.join("\n  and: ")
    );
    let hint = "rehearse up --from DIR --static-join    # uses the servers' addresses instead";
    Err(Failure::not_up(error).hint(hint))
}

/// Fills the specification with the agents of the Terraform configuration.
fn take_over(
    spec: &mut ClusterSpec,
    configuration: &Configuration,
    cluster: &AwsCluster,
    from: &Path,
    reading: Vec<String>,
) -> Result<(), Failure> {
    let mut agents = adopt(configuration, cluster, from).map_err(|error| {
        let notes: String = reading.iter().map(|note| format!("\n  {note}")).collect();
        Failure::input(format!("{error}{notes}")).hint(format!("rehearse lint {}", from.display()))
    })?;
    agents.adoption.reading = reading;
    let version = lint::nomad_version(configuration, cluster);
    agents.adoption.version = version.map(|(version, site)| Substitution {
        key: "Nomad's version".to_owned(),
        why: format!(
            "this machine has another version (use `--nomad-version {version}` for the same one)"
        ),
        theirs: Some(version.to_string()),
        ours: None,
        place: Some(site.to_string()),
    });
    let number = |role: Role| {
        let of_role = agents.adoption.agents.iter().filter(|one| one.role == role);
        u16::try_from(of_role.count()).unwrap_or(u16::MAX)
    };
    (spec.servers, spec.clients) = (number(Role::Server), number(Role::Client));
    (spec.region, spec.datacenter) = (agents.region, agents.datacenter);
    spec.adoption = Some(agents.adoption);
    Ok(())
}
