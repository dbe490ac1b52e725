//! Finds the resources to which the arguments of a plan refer. A plan lists these references separately,
//! without values. They are followed into and out of modules. A reference with `each.key` or `count.index`
//! means the instance with the same key as the resource, unless other references may change the key.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde_json::Value as Json;

use crate::address::without_keys;
use crate::resource::InstanceKey;

/// The maximum number of modules through which a reference is followed.
const DEPTH_MAX: usize = 16;

/// The references in the configuration of a plan. Modules are identified by their paths without keys,
/// e.g. `module.a.module.b.`. The path of the root module is empty.
#[derive(Debug, Default)]
pub(super) struct References {
    /// Address without keys, attribute, and its references. Attributes in blocks have names such as
    /// `launch_template.id`.
    attributes: BTreeMap<(String, String), Vec<String>>,
    /// Module, variable, and the references in the value that the caller passes.
    passed_variables: BTreeMap<(String, String), Vec<String>>,
    /// Module, output, and the references in its value.
    outputs: BTreeMap<(String, String), Vec<String>>,
    /// Addresses without keys of the resources whose arguments are known.
    configured: BTreeSet<String>,
    /// Address without keys, and address of the provider.
    providers: BTreeMap<String, String>,
}

impl References {
    /// Reads a module of the configuration, and the modules that it calls.
    pub(super) fn read(&mut self, prefix: &str, module: &Json) {
        for resource in module["resources"].as_array().into_iter().flatten() {
            let address = resource["address"].as_str().unwrap_or_default();
            let address = format!("{prefix}{address}");
            for (name, expression) in members(&resource["expressions"]) {
                let at = (address.clone(), name.clone());
                self.attributes.insert(at, references_in(expression));
                for (inner, expression) in members(&expression[0]) {
                    let at = (address.clone(), format!("{name}.{inner}"));
                    self.attributes.insert(at, references_in(expression));
                }
            }
            if let Some(provider) = resource["provider_config_key"].as_str() {
                let provider = provider.replace(':', ".");
                self.providers.insert(address.clone(), provider);
            }
            self.configured.insert(address);
        }
        for (name, output) in members(&module["outputs"]) {
            let references = references_in(&output["expression"]);
            self.outputs
                .insert((prefix.to_owned(), name.clone()), references);
        }
        for (name, call) in members(&module["module_calls"]) {
            let inner = format!("{prefix}module.{name}.");
            for (variable, expression) in members(&call["expressions"]) {
                let at = (inner.clone(), variable.clone());
                self.passed_variables.insert(at, references_in(expression));
            }
            self.read(&inner, &call["module"]);
        }
    }

    /// Returns whether the arguments of a resource are known.
    pub(super) fn has_resource(&self, address: &str) -> bool {
        self.configured.contains(&without_keys(address))
    }

    /// Returns the address of a resource's provider; `aws` if it is unknown.
    pub(super) fn provider(&self, address: &str) -> String {
        let known = self.providers.get(&without_keys(address));
        known.map_or("aws", String::as_str).to_owned()
    }

    /// Returns whether an attribute of a resource is configured.
    pub(super) fn is_configured(&self, address: &str, name: &str) -> bool {
        let at = (without_keys(address), name.to_owned());
        self.attributes.contains_key(&at)
    }

    /// Returns the resources to which an attribute certainly refers. `known` contains all existing resources.
    pub(super) fn targets(
        &self,
        (address, key): (&str, Option<&InstanceKey>),
        name: &str,
        known: &BTreeSet<String>,
    ) -> Vec<String> {
        let at = (without_keys(address), name.to_owned());
        let texts = self.attributes.get(&at).map_or(&[][..], Vec::as_slice);
        let module = module_of(address);
        if let Some(found) = instance_with_same_key(texts, &module, address, key, known) {
            return vec![found];
        }
        let mut named = Vec::new();
        let is_complete = self.follow(texts, &module, known, DEPTH_MAX, &mut named);
        // If some references are unknown, the list would be incomplete, so return nothing.
        if is_complete { named } else { Vec::new() }
    }

    /// Follows the references of a module, which is identified by its path with keys. Returns whether
    /// all of them led to a resource.
    fn follow(
        &self,
        texts: &[String],
        module: &str,
        known: &BTreeSet<String>,
        depth: usize,
        named: &mut Vec<String>,
    ) -> bool {
        let Some(depth) = depth.checked_sub(1) else {
            return false;
        };
        let mut is_complete = true;
        for text in texts {
            let address = format!("{module}{text}");
            if known.contains(&address) {
                if !named.contains(&address) {
                    named.push(address);
                }
            } else if let Some((texts, module)) = self.behind_module(text, module) {
                is_complete &= self.follow(texts, &module, known, depth, named);
            } else {
                // `a.b.id` is listed together with `a.b`, and so is `a.b[0]`.
                is_complete &= texts.iter().any(|other| {
                    is_prefix(text, other)
                        || (is_prefix(other, text) && known.contains(&format!("{module}{other}")))
                });
            }
        }
        is_complete
    }

    /// Returns the references behind a module's variable or output, and the module that contains them.
    fn behind_module(&self, text: &str, module: &str) -> Option<(&[String], String)> {
        if let Some(variable) = text.strip_prefix("var.") {
            let variable = variable.split(['.', '[']).next().unwrap_or_default();
            let references = self
                .passed_variables
                .get(&(without_keys(module), variable.to_owned()))?;
            return Some((references, calling_module(module)));
        }
        let (inner, output) = split_output(text)?;
        let inner = format!("{module}{inner}");
        let references = self.outputs.get(&(without_keys(&inner), output))?;
        Some((references, inner))
    }
}

/// Returns whether a reference is the beginning of a longer one.
fn is_prefix(text: &str, longer: &str) -> bool {
    let rest = longer.strip_prefix(text);
    rest.is_some_and(|rest| rest.starts_with(['.', '[']))
}

fn members(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    json.as_object().into_iter().flatten()
}

fn references_in(expression: &Json) -> Vec<String> {
    let references = expression["references"].as_array().into_iter().flatten();
    references
        .filter_map(Json::as_str)
        .map(str::to_owned)
        .collect()
}

/// Returns the module of a resource, as a path with keys.
fn module_of(address: &str) -> String {
    let length = module_steps(address).last().map_or(0, |step| step.end);
    address[..length].to_owned()
}

/// Returns the module that calls a module.
fn calling_module(module: &str) -> String {
    let length = module_steps(module).last().map_or(0, |step| step.start);
    module[..length].to_owned()
}

/// Returns the position of each `module.NAME.` in a path.
fn module_steps(path: &str) -> Vec<Range<usize>> {
    let mut steps = Vec::new();
    let mut start = 0;
    while let Some(inside) = path[start..].strip_prefix("module.") {
        let end = path.len() - inside.len() + segment_length(inside) + 1;
        if end > path.len() {
            break;
        }
        steps.push(start..end);
        start = end;
    }
    steps
}

/// Returns the number of bytes before the first dot that is not in a key.
fn segment_length(text: &str) -> usize {
    let (mut depth, mut quoted) = (0_usize, false);
    for (at, c) in text.char_indices() {
        match c {
            '"' => quoted = !quoted,
            '[' if !quoted => depth += 1,
            ']' if !quoted => depth = depth.saturating_sub(1),
            '.' if depth == 0 => return at,
            _ => {}
        }
    }
    text.len()
}

/// Returns the module and the name of an output, e.g. of `module.network["a"].group_id`.
fn split_output(text: &str) -> Option<(String, String)> {
    let inside = text.strip_prefix("module.")?;
    let at = segment_length(inside);
    let name = inside.get(at + 1..)?;
    let name = &name[..segment_length(name)];
    let name = name.split('[').next().unwrap_or(name);
    Some((format!("module.{}.", &inside[..at]), name.to_owned()))
}

/// Returns the instance of another resource with the same key, if there are only two references: the
/// resource and the key.
fn instance_with_same_key(
    texts: &[String],
    module: &str,
    address: &str,
    key: Option<&InstanceKey>,
    known: &BTreeSet<String>,
) -> Option<String> {
    let [first, other] = texts else { return None };
    let (target, key_source) = match (first.as_str(), other.as_str()) {
        (key_source @ ("each.key" | "count.index"), target) => (target, key_source),
        (target, key_source @ ("each.key" | "count.index")) => (target, key_source),
        _ => return None,
    };
    let target = format!("{module}{target}");
    let found = match (key?, key_source) {
        (InstanceKey::Name(name), "each.key") => format!("{target}[{}]", Json::from(name.as_str())),
        (InstanceKey::Index(index), "count.index") => {
            // If there are fewer instances of the other resource, the index is probably changed by an expression.
            let own = address.rsplit_once('[').map_or(address, |(own, _)| own);
            let count = |prefix: &str| {
                let prefix = format!("{prefix}[");
                known
                    .iter()
                    .filter(|address| address.starts_with(&prefix))
                    .count()
            };
            if count(&target) < count(own) {
                return None;
            }
            format!("{target}[{index}]")
        }
        _ => return None,
    };
    known.contains(&found).then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn known(all: &[&str]) -> BTreeSet<String> {
        all.iter().map(|address| (*address).to_owned()).collect()
    }

    fn read(module: &Json) -> References {
        let mut references = References::default();
        references.read("", module);
        references
    }

    #[test]
    fn module_paths_are_split_at_dots_outside_of_keys() {
        let address = "module.a[\"x.y]\"].module.b[0].aws_instance.c[1]";
        assert_eq!(module_of(address), "module.a[\"x.y]\"].module.b[0].");
        assert_eq!(
            calling_module("module.a[\"x.y]\"].module.b[0]."),
            "module.a[\"x.y]\"]."
        );
        assert_eq!(calling_module("module.a."), "");
        assert_eq!(module_of("aws_instance.c"), "");
        assert_eq!(
            split_output("module.a[\"x.y\"].id[0]").unwrap(),
            ("module.a[\"x.y\"].".to_owned(), "id".to_owned())
        );
        assert_eq!(split_output("module.a"), None);
    }

    #[test]
    fn a_reference_is_followed_into_and_out_of_modules() {
        let references = read(&json!({
            "module_calls": {
                "network": { "module": { "outputs": { "group": { "expression": {
                    "references": ["aws_security_group.all.id", "aws_security_group.all"] } } } } },
                "nomad": {
                    "expressions": { "groups": { "references": ["module.network.group", "module.network"] } },
                    "module": { "resources": [{ "address": "aws_instance.server", "expressions": {
                        "vpc_security_group_ids": { "references": ["var.groups", "aws_security_group.own.id", "aws_security_group.own"] } } }] } },
            },
        }));
        let all = known(&[
            "module.network.aws_security_group.all",
            "module.nomad[\"a\"].aws_security_group.own",
            "module.nomad[\"b\"].aws_security_group.own",
            "aws_security_group.own",
        ]);
        let server = "module.nomad[\"a\"].aws_instance.server[0]";
        let named = references.targets(
            (server, Some(&InstanceKey::Index(0))),
            "vpc_security_group_ids",
            &all,
        );
        assert_eq!(
            named,
            [
                "module.network.aws_security_group.all",
                "module.nomad[\"a\"].aws_security_group.own"
            ]
        );
    }

    #[test]
    fn no_resources_are_returned_if_a_reference_is_unknown() {
        let groups_for = |references: Json| {
            let parsed = read(&json!({ "resources": [{ "address": "aws_instance.a",
                "expressions": { "vpc_security_group_ids": { "references": references } } }] }));
            let all = known(&["aws_security_group.g", "aws_security_group.h[0]"]);
            parsed.targets(("aws_instance.a", None), "vpc_security_group_ids", &all)
        };
        let group = ["aws_security_group.g.id", "aws_security_group.g"];
        assert_eq!(groups_for(json!(group)), ["aws_security_group.g"]);
        let indexed = [
            "aws_security_group.h[0].id",
            "aws_security_group.h[0]",
            "aws_security_group.h",
        ];
        assert_eq!(groups_for(json!(indexed)), ["aws_security_group.h[0]"]);
        for more in [
            "var.further",
            "local.further",
            "each.value",
            "data.aws_security_group.d",
        ] {
            assert!(
                groups_for(json!([group[0], group[1], more])).is_empty(),
                "{more}"
            );
        }
    }

    #[test]
    fn a_key_selects_the_instance_with_the_same_key_unless_something_else_changes_it() {
        let subnets_for = |references: Json, key: &InstanceKey, all: &[&str]| {
            let parsed = read(&json!({ "resources": [{ "address": "aws_instance.a",
                "expressions": { "subnet_id": { "references": references } } }] }));
            let address = match key {
                InstanceKey::Name(name) => format!("aws_instance.a[\"{name}\"]"),
                InstanceKey::Index(index) => format!("aws_instance.a[{index}]"),
            };
            parsed.targets((&address, Some(key)), "subnet_id", &known(all))
        };
        let named = InstanceKey::Name("x".to_owned());
        let subnets = ["aws_subnet.s[\"x\"]", "aws_subnet.s[\"y\"]"];
        assert_eq!(
            subnets_for(json!(["aws_subnet.s", "each.key"]), &named, &subnets),
            ["aws_subnet.s[\"x\"]"]
        );
        // Another reference may change the key.
        assert!(
            subnets_for(
                json!(["aws_subnet.s", "local.map", "each.key"]),
                &named,
                &subnets
            )
            .is_empty()
        );
        assert!(subnets_for(json!(["aws_subnet.s", "each.value"]), &named, &subnets).is_empty());
        let both = [
            "aws_subnet.s[0]",
            "aws_subnet.s[1]",
            "aws_instance.a[0]",
            "aws_instance.a[1]",
        ];
        let index = json!(["aws_subnet.s", "count.index"]);
        assert_eq!(
            subnets_for(index.clone(), &InstanceKey::Index(1), &both),
            ["aws_subnet.s[1]"]
        );
        let fewer = ["aws_subnet.s[0]", "aws_instance.a[0]", "aws_instance.a[1]"];
        assert!(subnets_for(index, &InstanceKey::Index(0), &fewer).is_empty());
    }
}
