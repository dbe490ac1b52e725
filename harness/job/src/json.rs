//! Functions to read and change a job in the API's format, where any value may be null.

use serde_json::Value;

use crate::adapt::JobSettingPath;

/// Returns the items of a list; an empty slice if there is no list.
pub fn list_mut<'v>(value: &'v mut Value, name: &str) -> &'v mut [Value] {
    match value.get_mut(name) {
        Some(Value::Array(list)) => list,
        _ => &mut [],
    }
}

/// Returns the items of a list, read-only.
pub fn list<'v>(value: &'v Value, name: &str) -> &'v [Value] {
    value[name].as_array().map_or(&[], Vec::as_slice)
}

/// Returns a text; an empty one if there is none.
pub fn text<'v>(value: &'v Value, name: &str) -> &'v str {
    value[name].as_str().unwrap_or_default()
}

/// Returns a text; `default` if there is none, or if it is empty.
pub fn text_or<'v>(value: &'v Value, name: &str, default: &'v str) -> &'v str {
    match text(value, name) {
        "" => default,
        own => own,
    }
}

/// Returns the items of a list that are texts.
pub fn strings<'v>(value: &'v Value, name: &str) -> Vec<&'v str> {
    list(value, name).iter().filter_map(Value::as_str).collect()
}

/// Returns one text of each item of a list.
pub fn field_texts<'v>(value: &'v Value, name: &str, field: &str) -> impl Iterator<Item = &'v str> {
    list(value, name).iter().map(move |item| text(item, field))
}

/// Adds an item to a list, which is created if there is none.
pub(crate) fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        other => *other = Value::Array(vec![item]),
    }
}

pub(crate) fn remove_fields(value: &mut Value, names: &[&str]) {
    if let Value::Object(fields) = value {
        for name in names {
            fields.remove(*name);
        }
    }
}

/// Returns a group and its tasks, each with its place in the file.
pub fn group_and_tasks(group: &Value) -> impl Iterator<Item = (JobSettingPath, &Value)> {
    std::iter::once((JobSettingPath::new(text(group, "Name"), ""), group)).chain(tasks(group))
}

/// Returns the tasks of a group, each with its place in the file.
pub fn tasks(group: &Value) -> impl Iterator<Item = (JobSettingPath, &Value)> {
    list(group, "Tasks").iter().map(|task| {
        let owner = format!("{}.{}", text(group, "Name"), text(task, "Name"));
        (JobSettingPath::new(&owner, ""), task)
    })
}

/// Returns the tasks of all groups of a job.
pub fn all_tasks(job: &Value) -> impl Iterator<Item = (JobSettingPath, &Value)> {
    list(job, "TaskGroups").iter().flat_map(tasks)
}

/// Returns the items of a list, each with the place of the block that it comes from.
pub fn blocks<'v>(
    owner: &'v Value,
    setting_path: &JobSettingPath,
    field: &str,
    block: &str,
) -> Vec<(JobSettingPath, &'v Value)> {
    list(owner, field)
        .iter()
        .enumerate()
        .map(|(index, item)| (setting_path.join(&format!("{block}[{index}]")), item))
        .collect()
}

/// Returns the services of a group and its tasks.
pub fn services(group: &Value) -> impl Iterator<Item = (JobSettingPath, &Value)> {
    group_and_tasks(group)
        .flat_map(|(setting_path, owner)| blocks(owner, &setting_path, "Services", "service"))
}

/// Returns the ports of a group's networks.
pub fn ports(group: &Value) -> impl Iterator<Item = &Value> {
    list(group, "Networks").iter().flat_map(network_ports)
}

/// Returns a label in a task's `config.ports` that its group does not define.
pub fn unknown_port<'t>(group: &Value, task: &'t Value) -> Option<&'t str> {
    let labels = Vec::from_iter(ports(group).map(|port| text(port, "Label")));
    let mut published = strings(&task["Config"], "ports").into_iter();
    published.find(|label| !label.contains("${") && !labels.contains(label))
}

pub(crate) fn network_ports(network: &Value) -> impl Iterator<Item = &Value> {
    list(network, "ReservedPorts")
        .iter()
        .chain(list(network, "DynamicPorts"))
}

/// Returns all texts in a value.
pub fn texts(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(fields) => fields.values().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

/// Replaces all texts in a value.
pub(crate) fn change_texts(value: &mut Value, change: &dyn Fn(&str) -> String) {
    let descend = |inner| change_texts(inner, change);
    match value {
        Value::String(text) => *text = change(text),
        Value::Array(items) => items.iter_mut().for_each(descend),
        Value::Object(fields) => fields.values_mut().for_each(descend),
        _ => {}
    }
}

/// Returns the texts that a task's program gets: its settings, its environment and its templates.
pub(crate) fn program_inputs(task: &Value) -> Vec<&str> {
    let mut inputs = [texts(&task["Config"]), texts(&task["Env"])].concat();
    inputs.extend(field_texts(task, "Templates", "EmbeddedTmpl"));
    inputs
}

/// Returns the `count` of a group.
pub fn count(group: &Value) -> usize {
    usize::try_from(group["Count"].as_u64().unwrap_or(1)).unwrap_or(usize::MAX)
}
