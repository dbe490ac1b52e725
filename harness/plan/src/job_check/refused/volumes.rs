//! Checks the volumes of a group, and the mounts of its tasks.

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_nomad::spelling::suggest;

use super::ValidationResult;
use super::group::Group;

/// Access modes that do not allow writing.
const READ_ONLY_MODES: &[&str] = &["single-node-reader-only", "multi-node-reader-only"];
const SINGLE_ALLOCATION_MODES: &[&str] = &["single-node-reader-only", "single-node-writer"];
const HOST_VOLUME_MODES: &[&str] = &[
    "",
    "single-node-reader-only",
    "single-node-writer",
    "single-node-single-writer",
    "single-node-multi-writer",
];

pub(super) fn validate(group: &Group<'_>, verdict: &mut ValidationResult) {
    let mut known = Vec::new();
    for volume in group.block.blocks("volume") {
        if let Some(kind) = volume.str("type")
            && !matches!(kind, "host" | "csi")
        {
            let message =
                format!("Nomad silently ignores a volume of type {kind:?}: use host or csi");
            verdict.warn(volume.place("type"), message);
            continue;
        }
        known.push(volume.label());
        validate_volume(volume, group, verdict);
    }
    for task in &group.tasks {
        for mount in task.blocks("volume_mount") {
            validate_mount(mount, &known, verdict);
        }
    }
}

fn validate_volume(volume: &JobFileBlock, group: &Group<'_>, verdict: &mut ValidationResult) {
    if volume.str("source") == Some("") {
        verdict.refuse(volume.place("source"), "volume has an empty source");
    }
    if volume.bool("per_alloc") == Some(true) {
        validate_per_alloc(volume, group, verdict);
    }
    match volume.str("type") {
        Some("host") => validate_host_volume(volume, verdict),
        Some("csi") => validate_csi_volume(volume, group, verdict),
        _ => {}
    }
}

/// Checks `per_alloc`, which creates a volume for each allocation.
fn validate_per_alloc(volume: &JobFileBlock, group: &Group<'_>, verdict: &mut ValidationResult) {
    let (at, kind) = (volume.place("per_alloc"), volume.str("type"));
    // At first, host volumes did not support it. Later, the rules became the same for both types.
    let same = verdict.since(&[(1, 3, 10), (1, 4, 5)]);
    let never_of_host = verdict.since(&[(1, 1, 13), (1, 2, 7)]) && !verdict.since(&[(1, 5, 0)]);
    if never_of_host && kind == Some("host") {
        verdict.refuse(at, "host volumes cannot have `per_alloc`");
    }
    if group.canaries().is_some_and(|canaries| canaries > 0) {
        let message =
            "`per_alloc` cannot be used with canaries: remove it, or `canary` in `update`";
        verdict.refuse_if(same || kind == Some("csi"), at, message);
    }
    if let Some(kind) = group.job_type()
        && matches!(kind.as_str(), "system" | "sysbatch")
    {
        let message = format!("`per_alloc` cannot be used in a {kind} job");
        verdict.refuse_if(same, at, message);
    }
    let message = "a volume cannot have both `per_alloc` and `sticky`";
    verdict.refuse_if(volume.bool("sticky") == Some(true), at, message);
}

fn validate_host_volume(volume: &JobFileBlock, verdict: &mut ValidationResult) {
    if let Some(options) = volume.block("mount_options") {
        let message = "host volumes cannot have `mount_options`";
        verdict.refuse_if(verdict.since(&[(1, 1, 1)]), options.at, message);
    }
    let Some(mode) = volume.text("access_mode") else {
        return;
    };
    let at = volume.place("access_mode");
    if verdict.since(&[(1, 10, 0)]) {
        let modes = HOST_VOLUME_MODES[1..].join("`, `");
        let message =
            format!("host volumes cannot have access mode `{mode}`: use one of `{modes}`");
        verdict.refuse_if(!HOST_VOLUME_MODES.contains(&mode.as_str()), at, message);
        validate_read_only(volume, &mode, verdict);
        return;
    }
    for name in ["access_mode", "attachment_mode"] {
        let is_set = volume.text(name).is_some_and(|mode| !mode.is_empty());
        let message = format!("host volumes cannot have `{name}`");
        verdict.refuse_if(is_set, volume.place(name), message);
    }
}

fn validate_csi_volume(volume: &JobFileBlock, group: &Group<'_>, verdict: &mut ValidationResult) {
    match (volume.str("attachment_mode"), volume.block("mount_options")) {
        (Some(""), _) => {
            let message = "CSI volumes must have an attachment mode";
            verdict.refuse(volume.place("attachment_mode"), message);
        }
        (Some("block-device"), Some(options)) => {
            verdict.refuse(options.at, "block devices cannot have `mount_options`");
        }
        _ => {}
    }
    let Some(mode) = volume.text("access_mode") else {
        return;
    };
    let at = volume.place("access_mode");
    verdict.refuse_if(mode.is_empty(), at, "CSI volumes must have an access mode");
    validate_read_only(volume, &mode, verdict);
    let writes = volume.bool("read_only") == Some(false);
    let is_exclusive = SINGLE_ALLOCATION_MODES.contains(&mode.as_str())
        || (mode == "multi-node-single-writer" && writes);
    let shared = volume.bool("per_alloc") == Some(false);
    if let Some(count @ 2..) = group.count().filter(|_| is_exclusive && shared) {
        let message = format!(
            "a volume with access mode `{mode}` is for one allocation, but the group has {count}: use `per_alloc = true`, or another mode"
        );
        verdict.refuse_if(verdict.since(&[(1, 1, 13), (1, 2, 7)]), at, message);
    }
}

fn validate_read_only(volume: &JobFileBlock, mode: &str, verdict: &mut ValidationResult) {
    let writes = volume.bool("read_only") == Some(false);
    let message = format!("a volume with access mode `{mode}` needs `read_only = true`");
    let wrong = writes && READ_ONLY_MODES.contains(&mode);
    verdict.refuse_if(wrong, volume.place("access_mode"), message);
}

fn validate_mount(mount: &JobFileBlock, known: &[&str], verdict: &mut ValidationResult) {
    // Nomad ignores a mount without `volume`.
    if !mount.has("volume") {
        verdict.warn(mount.at, "Nomad ignores a `volume_mount` without `volume`");
        return;
    }
    match mount.text("volume") {
        Some(volume) if volume.is_empty() => {
            let message = "volume mount references an empty volume";
            verdict.refuse(mount.place("volume"), message);
        }
        Some(volume) if !known.contains(&volume.as_str()) => {
            let hint = suggest(&volume, known.iter().copied());
            let message = format!("volume mount references undefined volume `{volume}`{hint}");
            verdict.refuse(mount.place("volume"), message);
        }
        _ => {}
    }
    if !mount.has("destination") {
        verdict.refuse(mount.at, "`volume_mount` needs a `destination`");
    }
    let known = ["", "private", "host-to-task", "bidirectional"];
    verdict.one_of(mount, "propagation_mode", &known, |mode| {
        format!("invalid propagation mode `{mode}`: use private, host-to-task or bidirectional")
    });
    verdict.one_of(mount, "selinux_label", &["", "z", "Z"], |label| {
        format!("invalid SELinux label `{label}`: use `z` (shared) or `Z` (private)")
    });
}
