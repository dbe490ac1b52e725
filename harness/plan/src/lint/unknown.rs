//! Rules that report parts that could not be evaluated, and so were not checked.

use std::collections::BTreeMap;

use rehearse_hcl::value::{Cause, Why};

use super::needed::{is_missing, missing_variables};
use super::subject::{Subject, list_names};
use super::{Hit, LintImpact, LintSeverity, Rule};

/// The rule that reports missing modules.
pub(super) const NOT_DOWNLOADED: &str = "module-not-downloaded";
/// The rule that reports variables without a value that other rules need.
pub(super) const WITHOUT_VALUE: &str = "variable-without-value";

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: NOT_DOWNLOADED,
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "machines, rules and subnets in it were not checked. It may contain the whole cluster",
        mend: "run `terraform get` or `terraform init`, which need no account, and lint again",
        check: |subject| {
            let parts = subject.configuration.unevaluated.iter();
            let absent = parts.filter(|part| part.is_absent_module());
            let message = |address: &str| format!("`{address}` has not been downloaded");
            absent
                .map(|part| Hit::new(&part.site, message(&part.address)))
                .collect()
        },
    },
    Rule {
        id: WITHOUT_VALUE,
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "a rule needs the value, so what depends on it was not checked",
        mend: "set it with `-var NAME=VALUE` or `-var-file FILE`",
        check: variables,
    },
    Rule {
        id: "not-evaluated",
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "unknown values were not checked",
        mend: "set what AWS or a data source would return (`--assume ADDRESS=VALUE`), or lint the output of `terraform show -json PLAN`",
        check: unevaluated,
    },
    Rule {
        id: "configuration-refused",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "Terraform rejects this and creates nothing. What depends on it was not checked",
        mend: "correct it, or set the missing value. `terraform plan` reports the same problem",
        check: refused,
    },
];

/// Data sources that need no request to AWS. Their statements are read from the configuration
/// (`discovery-without-role`).
const WRITTEN_OUT: &str = "data.aws_iam_policy_document.";

fn variables(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for name in missing_variables(subject) {
        let parts = subject.configuration.unevaluated.iter();
        let parts = parts.filter(|part| is_missing(&part.cause, &name));
        let mut addresses = Vec::from_iter(parts.map(|part| part.address.clone()));
        addresses.dedup();
        let mut message = format!("variable `{name}` has no value");
        if !addresses.is_empty() {
            message += &format!("; therefore unknown: {}", list_names(&addresses));
        }
        hits.push(Hit::new(
            &subject.configuration.variables[&name].site,
            message,
        ));
    }
    hits
}

fn unevaluated(subject: &Subject<'_>) -> Vec<Hit> {
    addresses_by_cause(subject, |cause| {
        // Values that AWS chooses when it creates something cannot be in the configuration.
        let has_own_rule = cause.why.is_error() || cause.why == Why::RemoteModule;
        cause.why != Why::AfterApply && !has_own_rule && !cause.what.contains(WRITTEN_OUT)
    })
    .into_iter()
    .map(|(cause, addresses)| {
        let (what, why) = (&cause.what, &cause.why);
        let message = format!("{} unknown: {what} ({why})", list_names(&addresses));
        Hit::new(&cause.site, message)
    })
    .collect()
}

/// Keys and the like are rarely committed, and the files of user data have a rule of their own.
fn lacks_template(subject: &Subject<'_>, cause: &Cause) -> bool {
    let ending = cause
        .missing_file()
        .and_then(|path| path.extension()?.to_str());
    matches!(ending, Some("nomad" | "sh" | "tftpl" | "tpl"))
        && !subject
            .machines()
            .iter()
            .any(|machine| machine.user_data.unknown.contains(cause))
}

fn refused(subject: &Subject<'_>) -> Vec<Hit> {
    let mut refused = addresses_by_cause(subject, |cause| {
        cause.why.is_error() || lacks_template(subject, cause)
    });
    // In a workspace without values, all of them are missing. The first one is enough.
    let mut others = 0;
    let mut first = true;
    refused.retain(|cause, _| {
        let repeats = cause.why == Why::WrongWorkspace && !std::mem::take(&mut first);
        others += usize::from(repeats);
        !repeats
    });
    let mut hits = Vec::new();
    for (cause, addresses) in refused {
        let more = match others {
            1.. if cause.why == Why::WrongWorkspace => {
                format!(" ({others} more are missing there)")
            }
            _ => String::new(),
        };
        let message = format!("{}: {}{more}", list_names(&addresses), cause.what);
        hits.push(Hit::new(&cause.site, message));
    }
    hits
}

/// Returns the unknown addresses for each cause of a kind. Variables without values are reported by another rule.
fn addresses_by_cause<'a>(
    subject: &Subject<'a>,
    is_relevant: impl Fn(&Cause) -> bool,
) -> BTreeMap<&'a Cause, Vec<String>> {
    let mut causes: BTreeMap<&Cause, Vec<String>> = BTreeMap::new();
    for part in &subject.configuration.unevaluated {
        let mut variables = subject.configuration.variables.keys();
        if is_relevant(&part.cause) && !variables.any(|name| is_missing(&part.cause, name)) {
            let addresses = causes.entry(&part.cause).or_default();
            if !addresses.contains(&part.address) {
                addresses.push(part.address.clone());
            }
        }
    }
    causes
}
