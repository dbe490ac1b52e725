//! The steps from a Terraform configuration to the machines of a local cluster.

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::spec::Role;
use rehearse_plan::aws::TextOrigins;
use rehearse_plan::lint::{self, LintImpact, LintSeverity};

use super::{ClusterDraft, FromError, assume_roles, take_out_others};
use crate::as_written::UserDataLines;
use crate::verdict::BootFinding as _;

pub(super) fn before_boot(draft: &mut ClusterDraft<'_>) -> Result<(), FromError> {
    let dir = draft.options.dir;
    check_that_terraform_accepts_it(draft)?;
    // Before machines without a role are left out.
    assume_roles(&mut draft.aws, dir);
    leave_out_machines_without_agent(draft);
    leave_out_named_machines(draft)?;
    // User data can only be executed with a value for everything, also for what only AWS knows.
    if let Some(inputs) = &draft.options.inputs {
        draft.aws.fill_in_placeholders(dir, inputs);
    }
    // After the placeholders, which replace the files that only `terraform apply` creates.
    check_that_files_exist(draft)
}

pub(super) fn after_boot(draft: &mut ClusterDraft<'_>) -> Result<(), FromError> {
    find_sources_of_settings(draft);
    lint_the_booted_files(draft);
    for machine in &draft.aws.machines {
        if let Some(finding) = machine.cannot_start(&draft.configuration) {
            draft.finding = Some(finding.on(machine).on_any_image());
            break;
        }
    }
    // Only now, so that the user data of a group runs once.
    draft.aws.count_out();
    set_aside_consul_servers(draft);
    let note = draft.aws.match_addresses(&draft.configuration);
    draft.notes.extend(note);
    // Agents' regions are only known from the files that user data writes.
    let note = draft.aws.keep_region(draft.options.only_region);
    // It comes first, because only the first notes are printed.
    draft
        .notes
        .splice(0..0, note.map_err(FromError::WrongOption)?);
    Ok(())
}

/// How many places in a refused configuration are listed.
const REFUSED_MAX: usize = 5;

fn check_that_terraform_accepts_it(draft: &mut ClusterDraft<'_>) -> Result<(), FromError> {
    let refused = draft.configuration.refused();
    let reasons = refused.iter().take(REFUSED_MAX).map(|open| {
        let (site, what) = (open.cause.site.exact(), &open.cause.what);
        format!("{site}: `{}`: {what}", open.address)
    });
    refuse(draft, reasons.collect())
}

fn refuse(draft: &ClusterDraft<'_>, reasons: Vec<String>) -> Result<(), FromError> {
    if reasons.is_empty() {
        Ok(())
    } else {
        Err(FromError::Refused {
            dir: draft.options.dir.to_owned(),
            reasons,
        })
    }
}

/// Rules of `lint` that measure what Terraform or AWS refuses. There is no such machine to boot, on any image.
const OF_ANY_IMAGE: &[&str] = &[
    "group-tags-refused",
    "user-data-not-base64",
    "user-data-too-large",
];
/// Rules about one script or part. Only the boot shows whether the agents need it.
const OF_A_PART: &[&str] = &["image-invalid", "script-invalid", "user-data-ignored"];

/// Rules that guess from a script's text what the boot itself shows.
const SHOWN_BY_BOOT: &[&str] = &[
    "enterprise-without-licence",
    "join-absent",
    "join-address-wrong",
    "metadata-without-token",
    "package-configuration-left",
    "region-without-servers",
    "tls-files-missing",
    "user-data-file-missing",
];

fn find_sources_of_settings(draft: &mut ClusterDraft<'_>) {
    let places = TextOrigins::of(&draft.configuration, draft.options.dir);
    for machine in &mut draft.aws.machines {
        if let Some(boot) = draft.boots.get(&machine.address) {
            let lines = UserDataLines::of(machine, boot.image.as_deref(), &places);
            lines.relocate(&mut machine.agent, &boot.ran.disk);
        }
    }
}

fn lint_the_booted_files(draft: &mut ClusterDraft<'_>) {
    let has_all_settings =
        draft.made_up_files.is_empty() && draft.boots.values().all(|boot| boot.has_all_settings());
    for finding in lint::folded(&lint::check(&draft.configuration, &draft.aws, &[])) {
        if draft
            .made_up_files
            .contains(&*finding.site.file.to_string_lossy())
        {
            continue;
        }
        let of_kind = |kind: RunFindingKind| kind.with(&finding.message).blaming(&finding.site);
        let is_in_agents_file = draft.aws.machines.iter().any(|machine| {
            let mut settings = machine.agent.iter();
            settings.any(|setting| setting.site == finding.site)
        });
        if OF_ANY_IMAGE.contains(&finding.rule) && finding.is_broken() {
            draft.finding = Some(of_kind(RunFindingKind::Problem).on_any_image());
            break;
        } else if OF_A_PART.contains(&finding.rule) && finding.is_broken() {
            draft.broken_parts.push(of_kind(RunFindingKind::Warning));
        } else if finding.rule == "image-unreadable" {
            draft.notes.insert(0, of_kind(RunFindingKind::Note).text);
        } else if finding.is_missing_module() {
            let doubt = of_kind(RunFindingKind::Doubt).after("`rehearse lint` finds: ");
            draft
                .finding
                .get_or_insert(doubt.followed_by(format!("\n  fix: {}", finding.mend)));
        } else if finding.effect == LintImpact::Start {
            if finding.is_broken() && !SHOWN_BY_BOOT.contains(&finding.rule) {
                draft.guesses.push(of_kind(RunFindingKind::Assumed));
            }
        } else if finding.severity == LintSeverity::Error
            && (is_in_agents_file || finding.effect == LintImpact::Exposed)
            && has_all_settings
        {
            draft.advice.push(of_kind(RunFindingKind::Note).text);
        }
    }
}

fn set_aside_consul_servers(draft: &mut ClusterDraft<'_>) {
    let others = draft.aws.machines.extract_if(.., |machine| {
        machine.role.is_none() && machine.agent.is_empty() && machine.agent.has_consul
    });
    for machine in others {
        let boot = draft.boots.get(&machine.address);
        if boot.is_some_and(|boot| boot.is_consul_server()) {
            draft.consul_servers.push(machine);
        } else {
            draft.notes.push(format!(
                "`{}` does not run Nomad, so it is left out",
                machine.name
            ));
        }
    }
    // The user data of such a machine may not have run.
    let notes = take_out_others(&mut draft.aws);
    draft.notes.extend(notes);
}

fn leave_out_machines_without_agent(draft: &mut ClusterDraft<'_>) {
    // The user data of Consul's servers runs, too.
    let of_consul = Vec::from_iter(draft.aws.machines.extract_if(.., |machine| {
        let words = machine.user_data.words();
        let is_named = format!("{} {}", machine.address, machine.name)
            .to_lowercase()
            .contains("consul");
        draft.options.has_consul && machine.role.is_none() && is_named && words.mention(&["consul"])
    }));
    let notes = take_out_others(&mut draft.aws);
    draft.aws.machines.extend(of_consul);
    draft.notes.extend(notes);
}

fn leave_out_named_machines(draft: &mut ClusterDraft<'_>) -> Result<(), FromError> {
    let servers = draft.aws.of_role(Role::Server).count();
    for machine in draft.options.leave_out {
        let note = draft.aws.take_out(machine);
        draft.notes.push(note.map_err(FromError::WrongOption)?);
    }
    draft.lacks_servers = draft.aws.of_role(Role::Server).count() < servers;
    Ok(())
}

/// Terraform stops if user data is read from a file that does not exist, or if a provisioner copies one.
fn check_that_files_exist(draft: &mut ClusterDraft<'_>) -> Result<(), FromError> {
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
