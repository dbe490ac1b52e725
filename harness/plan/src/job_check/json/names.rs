//! The names that fields of a job have in the API's format (package `api` of Nomad).
//!
//! Most follow from the name in HCL: `kill_timeout` is `KillTimeout`, and the blocks `task` are the list `Tasks`.

use rehearse_jobspec::jobspec::Type;
use rehearse_jobspec::jobspec::fields::{Field, Form, fields};

/// The other names, by block: `JSON=HCL`. Without the first part, only HCL has the field.
const IRREGULAR: &[(&str, &str)] = &[
    ("affinity", CONDITION),
    (
        "artifact",
        "GetterSource=source GetterOptions=options GetterHeaders=headers GetterMode=mode GetterInsecure=insecure RelativeDest=destination",
    ),
    ("check", "PortLabel=port TaskName=task"),
    ("constraint", CONDITION),
    ("ephemeral_disk", "SizeMB=size"),
    ("expose", "Paths=path Path=path"),
    (
        "group",
        "RestartPolicy=restart ReschedulePolicy=reschedule =secret =vault",
    ),
    ("identity", "Audience=aud"),
    (
        "job",
        "TaskGroups=group ParameterizedJob=parameterized =id =secret =task =vault",
    ),
    ("logs", "MaxFileSizeMB=max_file_size"),
    (
        "network",
        "DynamicPorts=port ReservedPorts=port =reserved_ports",
    ),
    ("periodic", "Spec=cron Specs=crons"),
    ("port", "Value=static"),
    ("proxy", "Expose=expose ExposeConfig=expose"),
    (
        "resources",
        "MemoryMB=memory MemoryMaxMB=memory_max DiskMB=disk SecretsMB=secrets",
    ),
    ("service", "PortLabel=port TaskName=task"),
    ("spread", "SpreadTarget=target"),
    (
        "task",
        "CSIPluginConfig=csi_plugin Identities=identity Identity=identity LogConfig=logs RestartPolicy=restart ScalingPolicies=scaling",
    ),
    (
        "template",
        "DestPath=destination EmbeddedTmpl=data Envvars=env ErrMissingKey=error_on_missing_key LeftDelim=left_delimiter RightDelim=right_delimiter SourcePath=source",
    ),
];

const CONDITION: &str = "LTarget=attribute RTarget=value Operand=operator =distinct_hosts =distinct_property =is_not_set \
                         =is_set =regexp =semver =set_contains =set_contains_all =set_contains_any =version";

const INDEX: Type = Type::Integer(0, u64::MAX as i128);

/// Fields that HCL does not have, by block and type. Servers set most of them.
const ONLY_IN_JSON: &[(&str, Type, &str)] = &[
    ("job", Type::Any, "Payload VersionTag"),
    ("job", Type::Bool, "Dispatched Stable Stop"),
    (
        "job",
        INDEX,
        "CreateIndex JobModifyIndex ModifyIndex SubmitTime Version",
    ),
    (
        "job",
        Type::Text,
        "ConsulNamespace DispatchIdempotencyToken NomadTokenID ParentID Status StatusDescription VaultNamespace",
    ),
    ("periodic", Type::Text, "SpecType"),
    ("scaling", INDEX, "CreateIndex ModifyIndex"),
    ("scaling", Type::Map, "Target"),
    ("scaling", Type::Text, "ID Namespace"),
];

/// A field of an object.
pub(super) struct Name {
    /// Its name in JSON. Nomad ignores the case.
    pub json: String,
    pub meaning: Meaning,
}

/// How a field is checked.
#[derive(Clone, Copy)]
pub(super) enum Meaning {
    /// Like the field of HCL with this name.
    Hcl(&'static str, &'static Field),
    /// Only for its type.
    OnlyInJson(Type),
}

/// Returns the fields of the object that corresponds to the last block of a path.
pub(super) fn of(path: &[&str]) -> Vec<Name> {
    let Some(known) = fields(path) else {
        return Vec::new();
    };
    let lines = IRREGULAR
        .iter()
        .filter(|(block, _)| path.last() == Some(block));
    let entries = lines.flat_map(|(_, line)| line.split_whitespace());
    let irregular: Vec<_> = entries.filter_map(|entry| entry.split_once('=')).collect();
    let mut names = Vec::new();
    for (_, kind, line) in ONLY_IN_JSON
        .iter()
        .filter(|(block, ..)| path.last() == Some(block))
    {
        let meaning = Meaning::OnlyInJson(*kind);
        let all = line.split_whitespace().map(str::to_owned);
        names.extend(all.map(|json| Name { json, meaning }));
    }
    for (name, field) in known {
        let listed = irregular.iter().filter(|(_, hcl)| hcl == name);
        let mut all: Vec<String> = listed.map(|(json, _)| (*json).to_owned()).collect();
        if all.is_empty() {
            all.push(regular(name, field));
        }
        let meaning = Meaning::Hcl(name, field);
        all.retain(|json| !json.is_empty());
        names.extend(all.into_iter().map(|json| Name { json, meaning }));
    }
    names
}

/// Adds the API's names for the fields that a message quotes. It replaces nothing, because a quoted word may as well
/// be the user's. `path` has the blocks around the message's place.
pub(super) fn with_api_names(message: String, path: &[&str]) -> String {
    let mut pairs = Vec::new();
    for quoted in message.split('`').skip(1).step_by(2) {
        let word = quoted.split_once(" = ").map_or(quoted, |(name, _)| name);
        let around = || (2..=path.len()).rev().map(|depth| &path[..depth]);
        let own = around().find_map(|block| api_name(word, block));
        if let Some(json) = own.or_else(|| around().find_map(|block| api_name_below(word, block)))
            && !json.eq_ignore_ascii_case(word)
        {
            pairs.push(format!("`{word}` is `{json}`"));
        }
    }
    pairs.dedup();
    if pairs.is_empty() {
        return message;
    }
    format!("{message} (in JSON, {})", pairs.join(", "))
}

fn api_name(word: &str, path: &[&str]) -> Option<String> {
    let mut names = of(path);
    names.retain(|name| matches!(name.meaning, Meaning::Hcl(hcl, _) if hcl == word));
    let names = names.into_iter().map(|name| name.json);
    names.reduce(|first, second| format!("{first}` or `{second}"))
}

/// Looks in the blocks that the last one of `path` may have.
fn api_name_below(word: &str, path: &[&str]) -> Option<String> {
    of(path).into_iter().find_map(|name| match name.meaning {
        Meaning::Hcl(block, _) => api_name(word, &[path, &[block]].concat()),
        Meaning::OnlyInJson(_) => None,
    })
}

fn regular(name: &str, field: &Field) -> String {
    let words = name.split('_');
    let singular: String = words
        .map(|word| word[..1].to_uppercase() + &word[1..])
        .collect();
    match (&field.form, singular.strip_suffix('y')) {
        (Form::Block { repeats: true, .. }, Some(stem)) => format!("{stem}ies"),
        (Form::Block { repeats: true, .. }, None) if !singular.ends_with('s') => singular + "s",
        _ => singular,
    }
}

/// Returns the field that contains the label of a block.
pub(super) fn label(block: &str) -> &'static str {
    match block {
        "job" => "ID",
        "port" => "Label",
        "scaling" => "Type",
        "target" => "Value",
        _ => "Name",
    }
}

/// Returns whether blocks of this type are a map by their labels, not a list.
pub(super) fn is_map(block: &str) -> bool {
    matches!(block, "volume" | "envoy_gateway_bind_addresses")
}
