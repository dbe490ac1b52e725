//! Rules about the boot script.

use std::sync::LazyLock;

use regex::Regex;

use super::commands::{self, Script};
use super::subject::{Subject, per_place};
use super::{Effect, Hit, Rule, Severity};
use crate::terraform::aws::{Machine, parts};

/// AWS's limit in bytes, before base64 (EC2 User Guide, "Instance user data").
const USER_DATA_BYTES_MAX: usize = 16 * 1024;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "user-data-ignored",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "cloud-init recognises user data by its first line, and a `#cloud-config` must be valid YAML. Otherwise the machine starts, but the user data is not run",
        mend: "begin a script with `#!/bin/bash`. In a `#cloud-config`, indent every line of a text (`- |`, `content: |`) deeper than its key, and check it with `cloud-init schema --config-file FILE`",
        check: ignored,
    },
    Rule {
        id: "user-data-file-missing",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "Terraform reads the file during the plan. Without it, Terraform creates nothing",
        mend: "create the file, or correct its path",
        check: |subject| {
            let machines = subject.machines().iter();
            per_place(machines.flat_map(|machine| {
                let causes = machine.user_data.unknown.iter();
                let missing = causes.filter(|cause| cause.missing_file().is_some());
                missing.map(move |cause| {
                    let message = format!("the user data is unknown: {}", cause.what);
                    (machine, cause.site.clone(), message)
                })
            }))
        },
    },
    Rule {
        id: "user-data-not-base64",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "the user data of a launch template must be in base64. Otherwise AWS refuses it with `InvalidUserData.Malformed`",
        mend: "write `user_data = base64encode(...)`. Only launch templates need this",
        check: |subject| {
            let refused = subject
                .machines()
                .iter()
                .filter(|one| one.user_data.is_refused);
            per_place(refused.map(|machine| {
                let message = "the user data of the launch template is plain text".to_owned();
                (machine, machine.user_data.site.clone(), message)
            }))
        },
    },
    Rule {
        id: "metadata-without-token",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "if tokens are required, the metadata service refuses requests without one (401). The script then continues without the value, or fails",
        mend: "get a token first: `TOKEN=$(curl -sX PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 300' http://169.254.169.254/latest/api/token)`, and send it: `-H \"X-aws-ec2-metadata-token: $TOKEN\"`",
        check: |subject| {
            per_place(subject.machines().iter().filter_map(|machine| {
                let required = machine.metadata.tokens.known()? == "required";
                let line = asks_without_token(machine).filter(|_| required)?;
                let message = format!("the metadata service requires a token, but the boot script sends none: `{line}`");
                Some((machine, machine.user_data.site.clone(), message))
            }))
        },
    },
    Rule {
        id: "user-data-too-large",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "AWS refuses user data of more than 16 KiB, in the plan or at the first start",
        mend: "download certificates and large files at boot instead of embedding them",
        check: |subject| {
            per_place(subject.machines().iter().filter_map(|machine| {
                let sent = machine.user_data.sent;
                let size = sent.filter(|size| *size > USER_DATA_BYTES_MAX)?;
                Some((
                    machine,
                    machine.user_data.site.clone(),
                    format!("the user data has {size} bytes; {USER_DATA_BYTES_MAX} are allowed"),
                ))
            }))
        },
    },
    Rule {
        id: "script-ignores-errors",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "if the script continues after a failed command, it reports success although nothing works",
        mend: "begin with `set -euo pipefail`",
        check: |subject| {
            check_shell_scripts(subject, |text| {
                let strict = text.lines().take(60).any(|line| {
                    enables_errexit(line) || (line.starts_with("#!") && has_errexit(line))
                });
                (!strict).then(|| "the boot script continues after a failed command".to_owned())
            })
        },
    },
    Rule {
        id: "script-swallows-errors",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "`set +e` without a later `set -e`, and `|| true`, hide all errors. The first sign is a cluster that does not start",
        mend: "handle the one command that may fail (`if ! command; then ...`), and leave `set -e` on",
        check: |subject| {
            check_shell_scripts(subject, |text| {
                let mut switches = text
                    .lines()
                    .filter(|line| line.trim() == "set +e" || enables_errexit(line));
                if switches
                    .next_back()
                    .is_some_and(|line| !enables_errexit(line))
                {
                    return Some("the boot script turns error handling off (`set +e`)".to_owned());
                }
                let whole = text.replace("\\\n", " ");
                let swallowed = whole.lines().find_map(swallowed)?;
                Some(format!("hides all errors of this command: `{swallowed}`"))
            })
        },
    },
    Rule {
        id: "acl-bootstrap-at-boot",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "all servers try to bootstrap the ACLs when they boot. Only one succeeds, and only that one has the token. Real errors look the same as losing this race",
        mend: "bootstrap once from the operator's machine, with a token that is saved first (`scripts/bootstrap-acl.sh`)",
        check: |subject| {
            check_all_commands(subject, |text| {
                text.lines()
                    .any(|line| {
                        !line.trim_start().starts_with('#') && line.contains("nomad acl bootstrap")
                    })
                    .then(|| "bootstraps the ACLs at boot".to_owned())
            })
        },
    },
    Rule {
        id: "download-piped-to-shell",
        severity: Severity::Error,
        effect: Effect::Open,
        why: "everything that the server sends runs as root. If the connection breaks, only a part of the script runs",
        mend: "download it to a file, check its SHA-256, then run it",
        check: |subject| {
            check_all_commands(subject, |text| {
                PIPED.find(text).map(|found| {
                    format!(
                        "runs a download without a check: `{}`",
                        found.as_str().trim()
                    )
                })
            })
        },
    },
    Rule {
        id: "download-not-verified",
        severity: Severity::Warning,
        effect: Effect::Open,
        why: "without a check, the program may have been changed on its way",
        mend: "compare the SHA-256 sum (`sha256sum --check`), or install a signed package",
        check: |subject| {
            check_all_commands(subject, |text| {
                let checks = ["sha256sum", "shasum", "sha512sum", "gpg --verify"];
                if checks.iter().any(|check| text.contains(check)) {
                    return None;
                }
                let mut lines = text.lines();
                let zip = lines.find(|line| {
                    (line.contains("curl") || line.contains("wget"))
                        && line.contains("releases.hashicorp.com")
                        && line.contains(".zip")
                });
                let found = zip.map(|line| line.trim().to_owned());
                let found = found.or_else(|| unverified_download_that_runs(text))?;
                Some(format!("does not check what it downloads: `{found}`"))
            })
        },
    },
    Rule {
        id: "script-not-repeatable",
        severity: Severity::Warning,
        effect: Effect::Later,
        why: "if the script runs again, e.g. after a repair, this command fails because its file exists. The commands after it do not run, or use old files",
        mend: "make it repeatable: `gpg --yes`, `mkdir -p`, `ln -sfn`, `useradd` only if `id` fails",
        check: not_repeatable,
    },
];

/// Returns whether a line makes the script stop after a failed command.
fn enables_errexit(line: &str) -> bool {
    line.trim().starts_with("set -") && has_errexit(line)
}

/// Returns whether the options of a shell include this: `-e`, `-xeu`, `-o errexit`.
fn has_errexit(line: &str) -> bool {
    let words: Vec<&str> = line.split_whitespace().skip(1).collect();
    let short = |word: &&str| {
        let flags = word.strip_prefix('-');
        flags.is_some_and(|flags| !flags.starts_with('-') && flags.contains('e'))
    };
    words.iter().any(short) || words.windows(2).any(|pair| pair == ["-o", "errexit"])
}

/// An unknown part of a text: `<expression>`.
static UNKNOWN_PART: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"<[^<>\n]+>").expect("a valid pattern"));

/// One that begins a line. It may be a whole script.
static UNKNOWN_LINE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)^<[^<>\n]+>").expect("a valid pattern"));

/// Returns why the kernel cannot run a script that cloud-init accepts. cloud-init ignores spaces before
/// `#!`, but then writes the file with them.
fn missing_shebang_reason(text: &str) -> Option<&'static str> {
    let begins = text.trim_start().starts_with("#!") && !text.starts_with("#!");
    begins.then_some(
        "a script that does not begin with `#!` (`Exec format error`): remove the indentation, e.g. with `<<-`",
    )
}

fn ignored(subject: &Subject<'_>) -> Vec<Hit> {
    per_place(subject.machines().iter().flat_map(|machine| {
        let data = &machine.user_data;
        let text = data.text.as_deref().unwrap_or_default();
        let found = match text.split_once('\n') {
            // The real value may be valid where its expression is not.
            Some((first, rest)) if !data.unknown.is_empty() => parts::ignored(&format!(
                "{first}\n{}",
                UNKNOWN_PART.replace_all(&UNKNOWN_LINE.replace_all(rest, "#!unknown"), "unknown")
            )),
            _ => parts::ignored(text),
        };
        let message = |what| format!("cloud-init does not run {what}");
        let found = match missing_shebang_reason(text) {
            Some(what) => vec![what.to_owned()],
            None => found,
        };
        found
            .into_iter()
            .map(move |what| (machine, data.site.clone(), message(what)))
    }))
}

/// Returns the command of a line if its failure is ignored, but it is necessary for the agent: a
/// command that installs, downloads, unpacks, checks or starts something. Commands that only query or
/// remove something may fail.
fn swallowed(line: &str) -> Option<&str> {
    let line = line.trim();
    let at = [line.find("|| true"), line.find("|| :")]
        .into_iter()
        .flatten()
        .min()?;
    let before = line[..at].trim_end();
    // In `$(...)`, only the output matters.
    let inside = before.rfind("$(") > before.rfind(')');
    if inside || line.starts_with('#') {
        return None;
    }
    let command = before.rsplit(['&', ';', '|']).next()?.trim();
    let mut words = command
        .split_whitespace()
        .skip_while(|word| ["sudo", "then", "do", "else", "{"].contains(word));
    let program = words.next()?;
    let says = |wanted: &[&str]| words.clone().any(|word| wanted.contains(&word));
    let here = ["127.0.0.1", "localhost", "169.254."];
    let matters = match program {
        "unzip" | "tar" | "sha256sum" | "install" => true,
        "apt-get" | "apt" | "dnf" | "yum" => says(&["install"]),
        "systemctl" => says(&["start", "restart", "enable"]),
        "aws" => says(&["get-parameter", "get-secret-value", "cp", "sync"]),
        "curl" | "wget" => !here.iter().any(|host| command.contains(host)),
        _ => false,
    };
    matters.then_some(command)
}

static PIPED: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?m)^[^#\n]*\b(?:curl|wget)\b[^|\n]*\|\s*(?:sudo\s+)?(?:ba)?sh\b.*$")
        .expect("a valid pattern")
});
/// `gpg` itself does not overwrite files. A shell's `>` and `tee` do.
static GPG: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:^|[\s|;&(]|/bin/)gpg(?: [^|>;&]*)? (?:-o|--output)\b").expect("a valid pattern")
});
/// A test whether something exists.
static EXISTENCE_TEST: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:\[|\btest) .*-[defhLsx] |\bcommand -v\b|\bwhich\b").expect("a valid pattern")
});
/// A download to a file.
static DOWNLOAD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?m)^[^#\n]*\b(?:curl|wget)\b[^|;&\n]*?\s(?:-[A-Za-z]*[oO]|--output|--output-document)[ =]["']?(?<file>[\w./-]+)"#)
        .expect("a valid pattern")
});

/// Checks the shell scripts of each machine.
fn check_shell_scripts(
    subject: &Subject<'_>,
    problem: impl Fn(&str) -> Option<String>,
) -> Vec<Hit> {
    in_scripts(subject, |script| script.is_whole, problem)
}

/// Checks the shell scripts of each machine, and the commands of its `#cloud-config`.
fn check_all_commands(subject: &Subject<'_>, problem: impl Fn(&str) -> Option<String>) -> Vec<Hit> {
    in_scripts(subject, |_| true, problem)
}

fn in_scripts(
    subject: &Subject<'_>,
    is_included: impl Fn(&Script) -> bool,
    problem: impl Fn(&str) -> Option<String>,
) -> Vec<Hit> {
    per_place(subject.machines().iter().filter_map(|machine| {
        let scripts = commands::scripts(machine).into_iter();
        let mut problems = scripts
            .filter(&is_included)
            .filter_map(|script| problem(&script.text));
        Some((machine, machine.user_data.site.clone(), problems.next()?))
    }))
}

/// Returns the first request to the metadata service in a machine's scripts, if none of them uses a token.
fn asks_without_token(machine: &Machine) -> Option<String> {
    let all = commands::all_commands(machine);
    if all.to_lowercase().contains("x-aws-ec2-metadata-token") {
        return None;
    }
    let requests_metadata = |line: &&str| {
        let hosts = ["169.254.169.254/", "http://instance-data/"];
        let fetches = line.contains("curl") || line.contains("wget");
        fetches && hosts.iter().any(|host| line.contains(host))
    };
    Some(all.lines().find(requests_metadata)?.trim().to_owned())
}

/// Returns the command that downloads a file which the script later runs.
fn unverified_download_that_runs(text: &str) -> Option<String> {
    DOWNLOAD.captures_iter(text).find_map(|download| {
        let file = &download["file"];
        let after = &text[download.get(0)?.end()..];
        let run = format!(
            r#"(?m)(?:^|[;&|]|\b(?:then|do|sudo|sh|bash|source|exec)\b)[ \t]*["']?{}["']?(?:[ \t;]|$)"#,
            regex::escape(file)
        );
        let run = Regex::new(&run).expect("a valid pattern");
        run.is_match(after)
            .then(|| download[0].trim().to_owned() + " ...")
    })
}

fn not_repeatable(subject: &Subject<'_>) -> Vec<Hit> {
    check_all_commands(subject, |text| {
        let commands = text
            .lines()
            .map(str::trim)
            .filter(|line| !line.starts_with('#'));
        // For each open `if`, whether its condition tests that something exists.
        let mut existence_tests: Vec<bool> = Vec::new();
        let bad = commands.clone().find(|line| {
            let tests_existence = EXISTENCE_TEST.is_match(line);
            if line.starts_with("if ") && !line.ends_with("fi") {
                existence_tests.push(tests_existence);
            } else if *line == "fi" || line.starts_with("fi ") || line.starts_with("fi;") {
                existence_tests.pop();
            }
            let handles_failure = line.contains("||") || line.starts_with("if ");
            let unprotected =
                !handles_failure && !tests_existence && !existence_tests.contains(&true);
            let gpg = GPG.is_match(line) && !line.contains("--yes");
            let mkdir = line.trim_start_matches("sudo ").starts_with("mkdir /")
                || line.contains("&& mkdir /");
            let link = line.trim_start_matches("sudo ").starts_with("ln -s /");
            unprotected && (gpg || mkdir || link)
        })?;
        Some(format!("a second run fails at `{bad}`"))
    })
}
