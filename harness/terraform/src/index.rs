//! Finds resources by address or type without searching all of them each time.

use std::collections::HashMap;
use std::sync::OnceLock;

use super::{Resource, TerraformConfiguration};

/// The positions of resources in the configuration's list.
#[derive(Debug, Default)]
pub(super) struct ResourceIndex {
    addresses: OnceLock<HashMap<String, usize>>,
    kinds: OnceLock<HashMap<String, Vec<usize>>>,
    /// The positions of the unevaluated parts that may stand for resources.
    gaps: OnceLock<Vec<usize>>,
}

impl TerraformConfiguration {
    /// Returns the resource or data source with this address and key.
    pub fn resource(&self, address: &str) -> Option<&Resource> {
        let places = self.index.addresses.get_or_init(|| {
            let all = self.resources.iter().enumerate().rev();
            all.map(|(at, resource)| (resource.address.clone(), at))
                .collect()
        });
        self.resources.get(*places.get(address)?)
    }

    /// Returns the resources of a type, e.g. `aws_instance`, in their order. Data sources are not included.
    pub fn resources_of_type(&self, kind: &str) -> impl Iterator<Item = &Resource> + use<'_> {
        let places = self.index.kinds.get_or_init(|| {
            let mut kinds: HashMap<String, Vec<usize>> = HashMap::new();
            for (at, resource) in self.resources.iter().enumerate() {
                if !resource.id.data {
                    kinds.entry(resource.id.kind.clone()).or_default().push(at);
                }
            }
            kinds
        });
        let places = places.get(kind).map(Vec::as_slice).unwrap_or_default();
        places.iter().filter_map(|at| self.resources.get(*at))
    }

    /// Returns whether it may have more resources whose type begins with this text, because a module is missing or a
    /// number of instances is unknown.
    pub fn may_lack(&self, kind: &str) -> bool {
        let gaps = self.index.gaps.get_or_init(|| {
            let parts = self.unevaluated.iter().enumerate();
            let gaps =
                parts.filter(|(_, part)| part.is_absent_module() || part.address.ends_with("[*]"));
            gaps.map(|(at, _)| at).collect()
        });
        gaps.iter().map(|at| &self.unevaluated[*at]).any(|part| {
            let is_module = part.address.rsplit('.').nth(1) == Some("module");
            part.is_absent_module() || is_module || part.address.contains(kind)
        })
    }

    /// Returns whether there is a resource of this type.
    pub fn has(&self, kind: &str) -> bool {
        self.resources_of_type(kind).next().is_some()
    }

    /// Returns the resources without the data sources.
    pub fn managed(&self) -> impl Iterator<Item = &Resource> {
        self.resources.iter().filter(|resource| !resource.id.data)
    }
}
