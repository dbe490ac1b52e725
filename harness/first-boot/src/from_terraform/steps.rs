//! The steps from a Terraform configuration to the machines of a local cluster.

use rehearse_nomad::finding::Kind;
use rehearse_nomad::spec::Role;
use rehearse_plan::lint::{self, Effect, Severity};

use super::{Draft, FromError, assume_roles, take_out_others};
use crate::verdict::BootFinding as _;

pub(super) type Step = fn(&mut Draft<'_>) -> Result<(), FromError>;

pub(super) const BEFORE_BOOT: &[Step] = &[
    check_that_terraform_accepts_it,
    // Before machines without a role are left out.
    assume_missing_roles,
    leave_out_machines_without_agent,
    leave_out_named_machines,
    find_what_no_boot_shows,
    check_that_machines_start,
    find_obstacles_in_the_text,
    note_outdated_syntax,
    fill_in_placeholders,
    // After the placeholders, which replace the files that only `terraform apply` creates.
    check_that_files_exist,
];

pub(super) const AFTER_BOOT: &[Step] = &[
    // Only now, so that the user data of a group runs once.
    make_a_machine_for_each_member_of_a_group,
    match_addresses,
    // Agents' regions are only known from the files that user data writes.
    keep_one_region,
];

/// How many places in a refused configuration are listed.
const REFUSED_MAX: usize = 5;

fn check_that_terraform_accepts_it(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let refused = draft.configuration.refused();
    let reasons = refused.iter().take(REFUSED_MAX).map(|open| {
        let (site, what) = (open.cause.site.exact(), &open.cause.what);
        format!("{site}: `{}`: {what}", open.address)
    });
    refuse(draft, reasons.collect())
}

fn refuse(draft: &Draft<'_>, reasons: Vec<String>) -> Result<(), FromError> {
    if reasons.is_empty() {
        Ok(())
    } else {
        Err(FromError::Refused {
            dir: draft.options.dir.to_owned(),
            reasons,
        })
    }
}

/// Rules of `lint` about things that are imitated here: AWS, cloud-init, the internet, and the user's own version.
const UNSEEN_BY_BOOT: &[&str] = &[
    "enterprise-without-licence",
    "key-of-another-version",
    "licence-not-written",
    "no-way-out",
    "user-data-ignored",
    "user-data-not-base64",
    "user-data-too-large",
];

/// Outdated syntax has a note of its own. The others are checked again, with the files that the scripts really write.
const REPORTED_LATER: &[&str] = &[
    lint::OUTDATED,
    "join-address-wrong",
    "region-without-servers",
];

fn find_obstacles_in_the_text(draft: &mut Draft<'_>) -> Result<(), FromError> {
    draft.obstacles_in_text = lint::obstacles(&draft.configuration, &draft.aws);
    Ok(())
}

fn find_what_no_boot_shows(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let findings = lint::check(&draft.configuration, &draft.aws, &[]);
    draft.finding = None;
    for finding in &findings {
        if finding.severity != Severity::Error || finding.effect != Effect::Start {
            continue;
        }
        let of_kind = |kind: Kind| kind.with(&finding.message).blaming(&finding.site);
        if UNSEEN_BY_BOOT.contains(&finding.rule) {
            draft.finding = Some(of_kind(Kind::Problem));
            break;
        }
        if draft.finding.is_none() && !REPORTED_LATER.contains(&finding.rule) {
            draft.finding = Some(of_kind(Kind::Doubt).after("`rehearse lint` finds: "));
        }
    }
    Ok(())
}

fn check_that_machines_start(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let mut machines = draft.aws.machines.iter();
    if let Some(finding) =
        machines.find_map(|machine| Some(machine.cannot_start(&draft.configuration)?.on(machine)))
    {
        draft.finding = Some(finding);
    }
    Ok(())
}

fn assume_missing_roles(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let note = assume_roles(&mut draft.aws, draft.options.dir);
    draft.notes.extend(note);
    Ok(())
}

fn leave_out_machines_without_agent(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let notes = take_out_others(&mut draft.aws, draft.options.dir);
    draft.notes.extend(notes);
    Ok(())
}

fn leave_out_named_machines(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let servers = draft.aws.of_role(Role::Server).count();
    for machine in draft.options.leave_out {
        let note = draft.aws.take_out(machine);
        draft.notes.push(note.map_err(FromError::WrongOption)?);
    }
    draft.lacks_servers = draft.aws.of_role(Role::Server).count() < servers;
    Ok(())
}

fn note_outdated_syntax(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let Some((first, others)) = draft.configuration.outdated.split_first() else {
        return Ok(());
    };
    let more = match others.len() {
        0 => String::new(),
        more => format!(
            ", and {more} more places (`rehearse lint {}` lists them)",
            draft.options.dir.display()
        ),
    };
    draft.notes.push(format!(
        "current Terraform refuses this configuration; it is read as Terraform 0.11 would: {}: {}{more}",
        first.site, first.message
    ));
    Ok(())
}

/// User data can only be executed with a value for everything, also for what only AWS knows.
fn fill_in_placeholders(draft: &mut Draft<'_>) -> Result<(), FromError> {
    if let Some(inputs) = &draft.options.inputs {
        draft.aws.fill_in_placeholders(draft.options.dir, inputs);
    }
    Ok(())
}

/// Terraform stops if user data is read from a file that does not exist, or if a provisioner copies one.
fn check_that_files_exist(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let machines = draft.aws.machines.iter();
    let open = machines.filter(|machine| machine.user_data.stood_in.is_none());
    let mut causes = open.flat_map(|machine| &machine.user_data.unknown);
    let missing = causes.find(|cause| cause.missing_file().is_some()).cloned();
    let dir = draft.options.dir;
    let missing = missing.or_else(|| {
        draft
            .aws
            .missing_provisioner_file(&draft.configuration, dir)
    });
    let reason = missing.map(|cause| format!("{}: {}", cause.site.exact(), cause.what));
    refuse(draft, reason.into_iter().collect())
}

fn make_a_machine_for_each_member_of_a_group(draft: &mut Draft<'_>) -> Result<(), FromError> {
    draft.aws.count_out();
    Ok(())
}

fn match_addresses(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let notes = draft.aws.match_addresses(&draft.configuration);
    draft.notes.extend(notes);
    Ok(())
}

fn keep_one_region(draft: &mut Draft<'_>) -> Result<(), FromError> {
    let notes = draft.aws.keep_region(draft.options.only_region);
    draft.notes.extend(notes.map_err(FromError::WrongOption)?);
    Ok(())
}
