//! Reads which versions of Terraform and of its providers a configuration requires.

use std::collections::BTreeMap;
use std::path::Path;

use crate::definition::Definition;
use crate::instance::ModuleInstance;
use crate::source::{self, Site, Source};
use crate::value::Value;
use crate::{Requirements, resource};

/// Returns the providers' versions in `.terraform.lock.hcl`, which `terraform init` keeps.
fn locked_versions(dir: &Path) -> BTreeMap<String, String> {
    let source = Source::read(&dir.join(".terraform.lock.hcl")).ok();
    let body = source.and_then(|source| source::parse_body(&source).ok());
    let blocks = body
        .into_iter()
        .flat_map(hcl_edit::structure::Body::into_blocks);
    let version = |block: hcl_edit::structure::Block| {
        // `registry.terraform.io/hashicorp/aws`
        let name = block
            .labels
            .first()?
            .as_str()
            .rsplit('/')
            .next()?
            .to_owned();
        let version = block.body.get_attribute("version")?.value.as_str()?;
        Some((name, version.to_owned()))
    };
    blocks.filter_map(version).collect()
}

pub(crate) fn requirements(definition: &Definition, root: &ModuleInstance) -> Requirements {
    let block = definition.settings.first().map(|declared| &declared.site);
    let file = definition
        .sources
        .first()
        .map(|source| Site::start_of(&source.path));
    let mut requirements = Requirements {
        site: block.cloned().or(file),
        locked: locked_versions(&definition.dir),
        ..Requirements::default()
    };
    for declared in &definition.settings {
        let site_of = |key: &hcl_edit::Decorated<hcl_edit::Ident>| {
            declared.origin.site(hcl_edit::Span::span(key))
        };
        if let Some(version) = declared.item.body.get_attribute("required_version") {
            let text = resource::eval_or_unknown(&version.value, &declared.origin, &root.scope())
                .to_text();
            requirements.terraform = text.map(|text| (text, site_of(&version.key)));
        }
        for block in declared.item.body.get_blocks("required_providers") {
            for attribute in block.body.attributes() {
                // `configuration_aliases` cannot be evaluated. Only the version is used.
                let value =
                    resource::eval_or_unknown(&attribute.value, &declared.origin, &root.scope());
                let version = value
                    .as_str()
                    .map(str::to_owned)
                    .or_else(|| value.attribute("version").and_then(Value::to_text));
                requirements.providers.insert(
                    attribute.key.value().to_string(),
                    (version, site_of(&attribute.key)),
                );
            }
        }
    }
    requirements
}
