//! What the text of user data says, before it runs.

use std::sync::LazyLock;

use regex::Regex;
use rehearse_plan::aws::parts::{UserDataPart, cloud_configs, parts};
use rehearse_plan::aws::{steps, words_of};
use rehearse_shell::ScriptWords;

/// Returns the keys of `#cloud-config` that only the real cloud-init reads.
pub(crate) fn unread_keys(user_data: &str) -> Vec<String> {
    Vec::from_iter(cloud_configs(user_data).flat_map(|(config, _)| config.unread))
}

/// Returns a part that cloud-init would run, and that cannot run here.
pub(crate) fn unread_part(user_data: &str) -> Option<String> {
    parts(user_data)
        .into_iter()
        .find_map(|(part, _)| match part {
            UserDataPart::Unread(part) => Some(part.to_string()),
            _ => None,
        })
}

/// Returns the parts of user data that are not run, with the reason.
pub(crate) fn unsupported(user_data: &str) -> Vec<String> {
    let (_, unread) = rehearse_plan::aws::parts::read(user_data);
    unread.iter().map(ToString::to_string).collect()
}

/// Returns why no part of user data can be run; `None` if at least one can.
pub(crate) fn nothing_to_run(user_data: &str) -> Option<String> {
    steps(user_data)
        .is_empty()
        .then(|| match &unsupported(user_data)[..] {
            [] => "it is empty".to_owned(),
            skipped => skipped.join(", "),
        })
}

/// Returns whether user data seems to install Nomad or to create its user.
pub(crate) fn installs_nomad(user_data: &str) -> bool {
    let installs = [
        "install",
        "useradd",
        "adduser",
        "unzip",
        "download",
        "releases.",
    ];
    words_of(user_data).mention_with("nomad", &installs)
}

/// Returns problems that the container cannot show, because it contains things that the real machine
/// may not have yet.
pub(crate) fn notes(user_data: &str) -> Vec<String> {
    Vec::from_iter(cloud_configs(user_data).flat_map(|(config, _)| config.owners_too_early()))
}

/// Returns the scripts of `write_files`, which are often encoded in the user data.
pub(crate) fn written_scripts(user_data: &str) -> Vec<String> {
    let files = cloud_configs(user_data).flat_map(|(config, _)| config.files);
    let texts = files.map(|file| file.content);
    texts.filter(|text| text.starts_with("#!")).collect()
}

/// Returns whether a script may send a request to Nomad, or lets it make certificates.
pub(crate) fn asks_nomad(words: &ScriptWords) -> bool {
    static REQUEST: LazyLock<Regex> = LazyLock::new(|| {
        let commands = "acl|agent-info|job|namespace|node|operator|run|server|status|tls|var";
        Regex::new(&format!(r"[:/]4646|\bnomad ({commands})\b")).expect("a valid pattern")
    });
    REQUEST.is_match(words.as_str())
}
