//! The paths that differ between the container and a real machine.

use regex::regex;

/// Folders of the kernel, and the copies that `boot.sh` makes of them. The container must not change the kernel, and
/// has no network interface.
const KERNEL_FOLDERS: &[(&str, &str)] = &[
    ("/proc/sys/", "/rehearse/kernel/"),
    ("/sys/kernel/mm/", "/rehearse/memory/"),
    ("/sys/class/net/", "/rehearse/interfaces/"),
];

/// Replaces the kernel's folders in a text with their copies in the container.
pub(crate) fn for_container(text: &str) -> String {
    let mut text = text.to_owned();
    for (real, copy) in KERNEL_FOLDERS {
        text = text.replace(real, copy);
    }
    text
}

/// Replaces the paths of the container in a text with those of a real machine.
pub(crate) fn from_container(text: &str) -> String {
    let mut text = text.to_owned();
    for (real, copy) in KERNEL_FOLDERS {
        text = text.replace(copy, real);
    }
    text
}

/// Removes the paths that scripts, their files and the shims have only here.
pub(crate) fn without_our_paths(text: &str) -> String {
    let message_start = regex!(r"\B/rehearse/(parts|shims)/[\w.-]+: ((line )?\d+: )?");
    let text = message_start.replace_all(text, "");
    let text = regex!(r"\B/rehearse/(shims|real|put/\d+)/").replace_all(&text, "");
    let text = regex!(r"\B/rehearse/parts/[\w.]+").replace_all(&text, "the script");
    text.into_owned()
}
