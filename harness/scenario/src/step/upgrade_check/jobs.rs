//! What would happen to each job if it were submitted again, unchanged? The servers only plan that.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use semver::Version;
use serde_json::{Value, json};

use super::{AT_ONCE, Findings, one_line, some_of, state};
use crate::adapt::json::{list, list_mut, text};
use crate::agent_config::{DOCKER_MODES, MODES_RESTRICTED};
use crate::nomad::{Api, ApiError, Exchange, segment};

/// Fields that are accepted, but have no effect from [`IGNORED_SINCE`] on: of groups, and of tasks.
const IGNORED: [(&str, &str); 4] = [
    ("/MaxClientDisconnect", "max_client_disconnect"),
    ("/StopAfterClientDisconnect", "stop_after_client_disconnect"),
    ("/PreventRescheduleOnLost", "prevent_reschedule_on_lost"),
    ("/Vault/Policies/0", "vault.policies"),
];
const IGNORED_SINCE: Version = Version::new(1, 10, 0);
/// The fields of a job whose texts may appear in a report.
const PUBLIC: [&str; 8] = [
    "ID",
    "Name",
    "Namespace",
    "Label",
    "PortLabel",
    "Driver",
    "Type",
    "Provider",
];
/// The fields whose keys are the user's, and may have any name.
const FREE: [&str; 4] = ["Env", "Meta", "Config", "Header"];

pub(super) struct Job {
    label: String,
    stored: Value,
    /// The request to parse its file, if the servers have that and it gives the same job.
    source: Option<Value>,
    /// What the first version says.
    answer: Answer,
}

/// A plan, or why the job is refused.
type Answer = Result<Plan, String>;

struct Plan {
    /// If allocations would be replaced: the fields that differ.
    restarts: Option<Vec<String>>,
    warnings: BTreeSet<String>,
}

/// Returns the answer, or the server's message. Nomad has no separate status for a job that it refuses.
async fn ask(api: &Api, request: Exchange) -> Result<Result<Value, String>, ApiError> {
    let answer = api.exchange(&request).await?;
    let (status, body) = (answer.status, answer.text());
    if status == 200 {
        return Ok(Ok(serde_json::from_str(&body).unwrap_or_default()));
    }
    let error = ApiError::Status {
        call: answer.call,
        status,
        body: body.clone(),
    };
    if error.is_of_this_server() {
        Err(error)
    } else {
        Ok(Err(body))
    }
}

fn path(namespace: &str, id: &str, end: &str) -> String {
    format!("job/{}{end}?namespace={}", segment(id), segment(namespace))
}

pub(super) async fn read(api: &Api, all: &[(String, String)]) -> Result<Vec<Job>, ApiError> {
    let reads = stream::iter(all.to_vec()).map(|(namespace, id)| async move {
        let stored = api.in_namespace(&namespace).job_whole(&id).await?;
        let submission = format!(
            "{}&version={}",
            path(&namespace, &id, "/submission"),
            stored["Version"]
        );
        let mut source = ask(api, Exchange::new("GET", &submission))
            .await?
            .ok()
            .and_then(parse_request);
        let mut answer = plan(api, &stored, source.as_ref()).await?;
        if !matches!(answer, Ok(Plan { restarts: None, .. })) && source.take().is_some() {
            answer = plan(api, &stored, None).await?;
        }
        Ok(Job {
            label: state::label(&namespace, &id),
            stored,
            source,
            answer,
        })
    });
    reads.buffered(AT_ONCE).try_collect().await
}

fn parse_request(submission: Value) -> Option<Value> {
    let flags = submission["VariableFlags"]
        .as_object()
        .into_iter()
        .flatten();
    let variables = flags.fold(
        text(&submission, "Variables").to_owned(),
        |all, (name, value)| format!("{all}\n{name} = {value}\n"),
    );
    let format = text(&submission, "Format");
    format.starts_with("hcl").then(|| json!({ "JobHCL": submission["Source"], "Variables": variables, "HCLv1": format == "hcl1" }))
}

async fn plan(api: &Api, stored: &Value, source: Option<&Value>) -> Result<Answer, ApiError> {
    let parsed = match source {
        Some(source) => ask(api, Exchange::new("POST", "jobs/parse").json(source)).await?,
        None => Ok(stored.clone()),
    };
    let mut job = match parsed {
        Ok(job) => job,
        Err(_) if source.is_some_and(|one| one["HCLv1"] == true) => {
            return Ok(Err(
                "it no longer reads HCL 1 (`rehearse job check FILE` shows what to change)"
                    .to_owned(),
            ));
        }
        Err(why) => return Ok(Err(why)),
    };
    // These servers have no Vault, and would refuse the job for that alone.
    for task in list_mut(&mut job, "TaskGroups")
        .iter_mut()
        .flat_map(|group| list_mut(group, "Tasks"))
    {
        task["Vault"] = Value::Null;
    }
    let request = Exchange::new(
        "POST",
        &path(text(stored, "Namespace"), text(stored, "ID"), "/plan"),
    );
    Ok(ask(api, request.json(&json!({ "Job": job, "Diff": true })))
        .await?
        .map(|plan| {
            let mut groups = plan["Annotations"]["DesiredTGUpdates"]
                .as_object()
                .into_iter()
                .flatten();
            let restarts = groups.any(|(_, counts)| {
                ["DestructiveUpdate", "Canary"]
                    .iter()
                    .any(|key| counts[key].as_u64() > Some(0))
            });
            let warnings = text(&plan, "Warnings")
                .lines()
                .filter(|line| !line.ends_with(':'))
                .map(one_line);
            Plan {
                restarts: restarts.then(|| changed_fields(&plan["Diff"], "")),
                warnings: warnings.filter(|line| !line.is_empty()).collect(),
            }
        }))
}

fn changed_fields(diff: &Value, above: &str) -> Vec<String> {
    let parts = ["Fields", "Objects", "TaskGroups", "Tasks"]
        .iter()
        .flat_map(|key| list(diff, key));
    let changed = parts
        .filter(|part| part["Type"] != "None")
        .flat_map(|part| {
            let path = format!("{above}{}", text(part, "Name"));
            if part["Type"] == "Edited" && part.get("Fields").is_some() {
                changed_fields(part, &format!("{path}."))
            } else {
                vec![path]
            }
        });
    changed.collect::<BTreeSet<_>>().into_iter().collect()
}

/// What an upgrade does to a job. Jobs with the same result share a line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    Refused(String),
    Restarted(Vec<String>),
    Ignored(&'static str),
    Warning(String),
    RefusedBefore,
    RestartedBefore,
}

pub(super) async fn compare(
    api: &Api,
    all: &[Job],
    (old, new): (&Version, &Version),
    found: &mut Findings,
) -> Result<(), ApiError> {
    let plans =
        stream::iter(0..all.len()).map(|at| plan(api, &all[at].stored, all[at].source.as_ref()));
    let answers: Vec<Answer> = plans.buffered(AT_ONCE).try_collect().await?;
    let (mut by_effect, mut fine) = (BTreeMap::<Effect, Vec<&str>>::new(), 0);
    for (job, answer) in all.iter().zip(answers) {
        let mut effects = job.effects(answer, *old < IGNORED_SINCE && *new >= IGNORED_SINCE);
        effects.extend(restricted_mode(&job.stored, old, new).map(Effect::Warning));
        fine += usize::from(effects.iter().all(|one| matches!(one, Effect::Warning(_))));
        for effect in effects {
            by_effect.entry(effect).or_default().push(&job.label);
        }
    }
    for (effect, labels) in by_effect {
        let plural = if labels.len() == 1 { "" } else { "s" };
        let jobs = format!("job{plural} `{}`", labels.join("`, `"));
        let some = some_of(&labels);
        let (list, text) = match effect {
            Effect::Refused(why) => (
                &mut found.problems,
                format!("Nomad {new} would refuse {jobs}: {why}"),
            ),
            Effect::Restarted(fields) if fields.is_empty() => (
                &mut found.problems,
                format!("Nomad {new} would restart the unchanged {jobs}; its plan names no field"),
            ),
            Effect::Restarted(fields) => (
                &mut found.problems,
                format!(
                    "Nomad {new} would restart the unchanged {jobs}; its plan changes {}",
                    some_of(&fields)
                ),
            ),
            Effect::Ignored(field) => (
                &mut found.problems,
                format!("Nomad {new} ignores `{field}` in {jobs}"),
            ),
            Effect::Warning(text) => (&mut found.warnings, format!("{some}: {text}")),
            Effect::RefusedBefore => (
                &mut found.not_tested,
                format!("jobs that {old} already refuses here: {some}"),
            ),
            Effect::RestartedBefore => (
                &mut found.not_tested,
                format!(
                    "restarts of jobs that {old} would restart here, e.g. for lack of Vault: {some}"
                ),
            ),
        };
        list.push(text);
    }
    let with_source = all.iter().filter(|job| job.source.is_some()).count();
    found.facts.push(format!(
        "no problem was found in {fine} of {} jobs",
        all.len()
    ));
    let without = all.len() - with_source;
    found.not_tested.extend((without > 0).then(|| {
        format!(
            "the files of {without} of {} jobs. Only the stored jobs were checked, and Nomad {new} may read a file \
             differently, and then refuse or restart its job",
            all.len()
        )
    }));
    Ok(())
}

impl Job {
    fn effects(&self, answer: Answer, begins_to_ignore: bool) -> Vec<Effect> {
        let mut all: Vec<_> = self
            .ignored_fields()
            .into_iter()
            .filter(|_| begins_to_ignore)
            .map(Effect::Ignored)
            .collect();
        match (&self.answer, answer) {
            (Err(_), _) => all.push(Effect::RefusedBefore),
            (_, Err(why)) => all.push(Effect::Refused(self.without_values(&why))),
            (Ok(before), Ok(after)) => {
                if all.is_empty() {
                    all.extend(
                        after
                            .warnings
                            .difference(&before.warnings)
                            .map(|text| Effect::Warning(self.without_values(text))),
                    );
                }
                all.extend(
                    before
                        .restarts
                        .as_ref()
                        .map(|_| Effect::RestartedBefore)
                        .or(after.restarts.map(Effect::Restarted)),
                );
            }
        }
        all
    }

    fn ignored_fields(&self) -> Vec<&'static str> {
        let parts = list(&self.stored, "TaskGroups")
            .iter()
            .flat_map(|group| list(group, "Tasks").iter().chain([group]));
        let is_set = |path| {
            parts
                .clone()
                .filter_map(|part| part.pointer(path))
                .any(|value| !value.is_null() && *value != false)
        };
        IGNORED
            .into_iter()
            .filter(|(path, _)| is_set(*path))
            .map(|(_, name)| name)
            .collect()
    }

    /// Hides what a message quotes from the job, except names.
    fn without_values(&self, message: &str) -> String {
        let (mut values, mut names, mut open) =
            (Vec::new(), BTreeSet::new(), vec![("", false, &self.stored)]);
        while let Some((key, is_free, value)) = open.pop() {
            match value {
                Value::String(text) if PUBLIC.contains(&key) && !is_free => {
                    names.extend([text.as_str()])
                }
                Value::String(text) => values.push(text.as_str()),
                Value::Array(items) => open.extend(items.iter().map(|item| (key, is_free, item))),
                Value::Object(all) => open.extend(
                    all.iter()
                        .map(|(name, item)| (name.as_str(), is_free || FREE.contains(&key), item)),
                ),
                _ => {}
            }
        }
        values.retain(|value| !names.contains(value));
        values.sort_by_key(|value| std::cmp::Reverse(value.len()));
        let is_value = |part: &str| {
            !names.contains(part)
                && values
                    .iter()
                    .any(|value| value.contains(part) || json!(value).to_string().contains(part))
        };
        let parts = message.split('"').enumerate().map(|(at, part)| {
            if at % 2 == 1 && is_value(part) {
                "(value)"
            } else {
                part
            }
        });
        let message = parts.collect::<Vec<_>>().join("\"");
        // Short words, such as `restart`, are also those of the message.
        let unusual = values.iter().filter(|value| {
            value.len() > 11
                || value.len() > 5 && !value.chars().all(|one| one.is_ascii_lowercase())
        });
        one_line(&unusual.fold(message, |message, value| message.replace(value, "(value)")))
    }
}

/// Returns a warning if the new version's clients need a setting to run one of a job's containers.
fn restricted_mode(job: &Value, old: &Version, new: &Version) -> Option<String> {
    if *old >= MODES_RESTRICTED || *new < MODES_RESTRICTED {
        return None;
    }
    let mut containers = list(job, "TaskGroups")
        .iter()
        .flat_map(|group| list(group, "Tasks"))
        .filter(|task| task["Driver"] == "docker");
    let mode = containers.find_map(|task| {
        DOCKER_MODES
            .into_iter()
            .find(|mode| !text(&task["Config"], mode).is_empty())
    })?;
    Some(format!(
        "on Nomad {new}, a task with `{mode}` starts only on clients with `allowed_modes` or `allow_privileged`"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_keeps_the_names_of_a_job_and_loses_its_values() {
        let stored = json!({ "ID": "invoices", "Env": { "Name": "Open-Sesame", "URL": "db://me:abc@host" } });
        let job = Job {
            label: String::new(),
            stored,
            source: None,
            answer: Err(String::new()),
        };
        let message = "1 error occurred:\n\t* Job \"invoices\": bad Open-Sesame, bad \"abc\"";
        assert_eq!(
            job.without_values(message),
            "Job \"invoices\": bad (value), bad \"(value)\""
        );
    }

    #[test]
    fn a_mode_of_a_container_is_named_only_by_the_upgrade_that_restricts_it() {
        let job = json!({ "TaskGroups": [{ "Tasks": [{ "Driver": "docker", "Config": { "pid_mode": "host" } }] }] });
        for (old, new, is_named) in [(3, 4, true), (2, 3, false), (4, 5, false)] {
            assert_eq!(
                restricted_mode(&job, &Version::new(2, 0, old), &Version::new(2, 0, new)).is_some(),
                is_named
            );
        }
    }
}
