//! Asks a real client of each version what it knows: its attributes, its template functions, and the options of its
//! drivers. It gets only names from the jobs, and none of their tasks, templates or values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use rehearse_job::adapt::has_word;
use rehearse_job::json::{list, text, texts};
use rehearse_jobspec::constraint::meets_constraint;
use rehearse_jobspec::types::{Constraint, Node};
use rehearse_nomad::finding::RunFindingKind;
use serde_json::{Value, json};

use super::jobs::StoredJob;
use super::{Forecast, Upgrade, one_line, some_of};
use crate::step::StepContext;

/// The drivers that work without root.
const DRIVERS: [&str; 2] = ["docker", "raw_exec"];
/// No version knows this name. Each probe has it, so that no task starts, and so that its answer shows that it works.
const NONSENSE: &str = "rehearse_nonsense";
const KEYWORDS: [&str; 13] = [
    "block", "break", "continue", "define", "else", "end", "false", "if", "nil", "range",
    "template", "true", "with",
];

struct Client {
    node: Node,
    /// The events of each probe, by its function or driver. Nomad names what it does not know only in these texts.
    answers: BTreeMap<String, String>,
}

impl Client {
    fn lacks_function(&self, name: &str) -> bool {
        self.answers
            .get(&format!("function-{name}"))
            .is_some_and(|answer| answer.contains(&format!("function \"{name}\" not defined")))
    }

    fn lacks_option(&self, driver: &str, name: &str) -> bool {
        self.answers
            .get(driver)
            .is_some_and(|answer| answer.contains(&format!("named \"{name}\"")))
    }
}

/// Returns the functions that a job's templates call.
pub(super) fn functions(job: &StoredJob) -> BTreeSet<&str> {
    static WORD: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?s)"(\\.|[^"\\])*"|`[^`]*`|'[^']*'|/\*.*?(\*/|$)|[$.\w]+"#)
            .expect("it is valid")
    });
    let mut names = BTreeSet::new();
    for template in job.tasks().flat_map(|task| list(task, "Templates")) {
        let [left, right] = [("LeftDelim", "{{"), ("RightDelim", "}}")].map(|(key, usual)| {
            Some(text(template, key))
                .filter(|own| !own.is_empty())
                .unwrap_or(usual)
        });
        for part in text(template, "EmbeddedTmpl").split(left).skip(1) {
            let action = part.split(right).next().unwrap_or_default();
            names.extend(
                WORD.find_iter(action)
                    .filter_map(|word| word.as_str().split('.').next()),
            );
        }
    }
    names.retain(|name| {
        name.starts_with(|letter: char| letter.is_ascii_alphabetic()) && !KEYWORDS.contains(name)
    });
    names
}

/// Adds the names of a driver's options to `names`, without their values.
fn add_options(names: &mut Value, config: &Value) {
    match config {
        Value::Array(blocks) => blocks.iter().for_each(|block| add_options(names, block)),
        Value::Object(options) => options
            .iter()
            .for_each(|(name, value)| add_options(&mut names[name], value)),
        _ => {}
    }
}

fn option_names(config: &Value) -> BTreeSet<&str> {
    match config {
        Value::Array(blocks) => blocks.iter().flat_map(option_names).collect(),
        Value::Object(options) => options
            .keys()
            .map(String::as_str)
            .chain(options.values().flat_map(option_names))
            .collect(),
        _ => BTreeSet::new(),
    }
}

fn probe_group(name: &str, driver: &str, config: &Value, templates: &Value) -> Value {
    json!({
        "Name": name,
        "RestartPolicy": { "Attempts": 0, "Mode": "fail" },
        "ReschedulePolicy": { "Attempts": 0, "Unlimited": false },
        "EphemeralDisk": { "SizeMB": 10 },
        "Tasks": [{
            "Name": "probe", "Driver": driver, "Config": config, "Templates": templates,
            "LogConfig": { "Disabled": true, "MaxFiles": 1, "MaxFileSizeMB": 1 },
            "Resources": { "CPU": 1, "MemoryMB": 10 },
        }],
    })
}

fn probe_job(jobs: &[StoredJob]) -> Value {
    let (mut groups, nonsense) = (Vec::new(), json!({ NONSENSE: true }));
    for name in BTreeSet::from_iter(jobs.iter().flat_map(functions).chain([NONSENSE])) {
        let templates = json!([{ "DestPath": "local/probe", "EmbeddedTmpl": format!("{{{{ {name} }}}}{{{{ {NONSENSE} }}}}") }]);
        groups.push(probe_group(
            &format!("function-{name}"),
            "raw_exec",
            &nonsense,
            &templates,
        ));
    }
    for driver in DRIVERS {
        let mut config = nonsense.clone();
        for task in jobs
            .iter()
            .flat_map(StoredJob::tasks)
            .filter(|task| task["Driver"] == driver)
        {
            add_options(&mut config, &task["Config"]);
        }
        groups.push(probe_group(driver, driver, &config, &Value::Null));
    }
    json!({ "Job": { "ID": "probe", "Type": "batch", "Datacenters": ["dc1"], "TaskGroups": groups } })
}

/// Returns the answers of a client, or why there are none.
async fn ask(context: &StepContext<'_>, is_next: bool, job: &Value) -> Result<Client, String> {
    let files = [("/probe.json".to_owned(), job.to_string().into_bytes())];
    let target = context.target.local().map_err(|error| error.to_string())?;
    let output = target
        .run_alone(is_next, include_str!("probe.sh"), &files)
        .await
        .map_err(|error| error.to_string())?;
    let printed: Vec<Value> = serde_json::Deserializer::from_str(&output.text)
        .into_iter()
        .map_while(Result::ok)
        .collect();
    let [node, Value::Array(allocations)] = &printed[..] else {
        return Err(crate::probe::service::shortened(&one_line(&output.text)));
    };
    let mut answers = BTreeMap::new();
    for allocation in allocations {
        let events = list(&allocation["TaskStates"]["probe"], "Events").iter();
        answers.insert(
            text(allocation, "TaskGroup").to_owned(),
            events.map(|event| text(event, "DisplayMessage")).collect(),
        );
    }
    let attributes =
        serde_json::from_value(node["Attributes"].clone()).map_err(|error| error.to_string())?;
    let client = Client {
        node: Node {
            attributes,
            ..Node::default()
        },
        answers,
    };
    let mut probes = list(&job["Job"], "TaskGroups")
        .iter()
        .map(|group| text(group, "Name"));
    if !client.lacks_function(NONSENSE)
        || probes.any(|name| !DRIVERS.contains(&name) && !client.answers.contains_key(name))
    {
        return Err("it does not say which functions it lacks".to_owned());
    }
    Ok(client)
}

pub(super) async fn compare(
    context: &StepContext<'_>,
    upgrade: &Upgrade<'_>,
    found: &mut Forecast,
) {
    if upgrade.jobs.is_empty() {
        return;
    }
    let job = probe_job(upgrade.jobs);
    // Both must end, so that their containers are removed.
    let (mut old, new) = match futures::join!(ask(context, false, &job), ask(context, true, &job)) {
        (Ok(old), Ok(new)) => (old, new),
        (Err(why), _) | (_, Err(why)) => {
            return found.add(RunFindingKind::Doubt, format!("it is not known whether clients of {} can run these jobs, because a client could not be asked: {why}", upgrade.new));
        }
    };
    if upgrade.oldest_client() < upgrade.old {
        // They may know what the servers' version has removed already.
        old.answers.clear();
    }
    for job in upgrade.jobs {
        for what in lost_by(job, &old, &new) {
            let start = format!("clients of Nomad {} {what}, which breaks ", upgrade.new);
            found.about_job(RunFindingKind::Problem, start, job, "");
        }
    }
    let tasks = Vec::from_iter(upgrade.jobs.iter().flat_map(StoredJob::tasks));
    let drivers = tasks.iter().map(|task| text(task, "Driver"));
    let unasked = BTreeSet::from_iter(drivers.filter(|driver| !new.lacks_option(driver, NONSENSE)));
    if !unasked.is_empty() {
        let names = some_of(unasked);
        let what = format!("the options of these drivers, which do not run here: {names}");
        found.add(RunFindingKind::NotTested, what);
    }
    let mut templates = tasks.iter().flat_map(|task| list(task, "Templates"));
    if templates.any(|template| !text(template, "SourcePath").is_empty()) {
        found.add(
            RunFindingKind::NotTested,
            "templates with a `source`, whose text is not in the snapshot",
        );
    }
}

/// Returns what a job needs, and only the old client has.
fn lost_by(job: &StoredJob, old: &Client, new: &Client) -> Vec<String> {
    let mut lost = Vec::new();
    for name in functions(job) {
        if new.lacks_function(name) && !old.lacks_function(name) {
            lost.push(format!("have no template function `{name}`"));
        }
    }
    for task in job.tasks() {
        let driver = text(task, "Driver");
        for name in option_names(&task["Config"]) {
            if new.lacks_option(driver, name) && !old.lacks_option(driver, name) {
                lost.push(format!(
                    "reject the option `{name}` of the driver `{driver}`"
                ));
            }
        }
    }
    let all_texts = texts(&job.stored);
    // Whether a driver works depends on the probe's machine.
    for name in old.node.attributes.keys() {
        let is_gone = !name.starts_with("driver.") && !new.node.attributes.contains_key(name);
        let word = format!("attr.{name}");
        if is_gone && all_texts.iter().any(|text| has_word(text, &word)) {
            lost.push(format!("have no attribute `{name}`"));
        }
    }
    for written in job.on_all_levels("Constraints") {
        if let Ok(constraint) = serde_json::from_value::<Constraint>(written.clone())
            && constraint.l_target.starts_with("${attr.nomad.")
            && meets_constraint(&constraint, &old.node)
            && !meets_constraint(&constraint, &new.node)
        {
            lost.push(format!(
                "do not satisfy a constraint on `{}`",
                constraint.l_target
            ));
        }
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_probe_has_the_names_of_a_job_and_none_of_its_values() {
        let data = r#"sesame {{ with $a := secret "sesame \" x" }}{{ .sesame | toUpper }}{{/* sesame */}}{{ end }}"#;
        let config = json!({ "args": ["sesame"], "auth": [{ "email": "sesame" }] });
        let task = json!({ "Driver": "docker", "Config": config, "Templates": [{ "EmbeddedTmpl": data }] });
        let job = StoredJob::of(json!({ "TaskGroups": [{ "Tasks": [task] }] }));
        assert_eq!(functions(&job), BTreeSet::from(["secret", "toUpper"]));
        let probe = probe_job(&[job]).to_string();
        assert!(
            probe.contains("email") && !probe.contains("sesame"),
            "{probe}"
        );
    }
}
