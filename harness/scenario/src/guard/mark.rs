//! The mark with which its owner allows faults on a live cluster.
//!
//! It is a namespace, because every Nomad has those, with or without ACLs and variables. A federation replicates its
//! namespaces, so the name contains the region. A snapshot carries them to other clusters, so the description names the
//! servers by their IDs, which a restore does not change. One server is enough, so that others can be replaced.

use rehearse_nomad::client::types::{Member, MemberStatus, Members};
use rehearse_nomad::client::{Api, ApiError, Query};

const PREFIX: &str = "rehearse-faults-";
/// The length of the short IDs that `nomad` prints. Seven whole ones exceed the 256 characters of a description.
const SHORT_ID: usize = 8;

/// The mark of one region of Nomad.
#[derive(Clone)]
pub struct FaultMark {
    region: String,
    namespace: String,
}

/// Why a region is not marked for faults.
#[derive(Debug, PartialEq, Eq)]
pub struct Unmarked {
    pub why: String,
    /// The command that marks it.
    pub command: String,
}

impl FaultMark {
    pub fn of_region(region: &str) -> Self {
        // The name of a namespace may have no other characters.
        let name = region.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
        Self {
            region: region.to_owned(),
            namespace: format!("{PREFIX}{name}"),
        }
    }

    /// Returns whether a namespace is the mark of any region.
    pub(crate) fn is_one(namespace: &str) -> bool {
        namespace.starts_with(PREFIX)
    }

    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// Returns `None` if the region is marked.
    pub async fn missing(&self, api: &Api) -> Result<Option<Unmarked>, ApiError> {
        // From the list of namespaces, Nomad silently drops those that the token may not see.
        let path = format!("namespace/{}", self.namespace);
        let namespace = match api.get_value(&path, &Query::default()).await {
            Ok(reply) => Some(reply.value).filter(|found| found["Name"] == self.namespace.as_str()),
            Err(error) if error.status() == Some(404) => None,
            Err(error) => return Err(error),
        };
        let description = namespace
            .as_ref()
            .map(|found| found["Description"].as_str().unwrap_or_default());
        Ok(self.judge(description, &api.members().await?))
    }

    fn judge(&self, description: Option<&str>, members: &Members) -> Option<Unmarked> {
        let namespace = &self.namespace;
        let why = match description {
            Some(text) if self.servers(members).any(|(_, id)| text.contains(id)) => return None,
            Some(_) => format!("the namespace `{namespace}` names none of its servers"),
            None => format!("there is no namespace `{namespace}`"),
        };

        let mut alive: Vec<&str> = self
            .servers(members)
            .filter(|(server, _)| server.status == MemberStatus::Alive)
            .map(|(_, id)| id)
            .collect();
        alive.sort_unstable();
        let alive = alive.join(" ");
        Some(Unmarked {
            why,
            command: format!("nomad namespace apply -description 'servers {alive}' {namespace}"),
        })
    }

    /// Returns the servers of this region, with their short IDs.
    fn servers<'m>(&self, members: &'m Members) -> impl Iterator<Item = (&'m Member, &'m str)> {
        members.members.iter().filter_map(|server| {
            let id = server.tags.get("id")?.get(..SHORT_ID)?;
            let is_id = id.chars().all(|digit| digit.is_ascii_hexdigit());
            let is_own = server.tags.get("region") == Some(&self.region);
            (is_id && is_own).then_some((server, id))
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_name_has_the_region_in_the_characters_of_a_namespace() {
        assert_eq!(
            FaultMark::of_region("EU_west-1.é").namespace(),
            "rehearse-faults-EU-west-1--"
        );
    }

    #[test]
    fn a_mark_counts_only_while_it_names_a_server_of_its_region() {
        let server = |id: &str, region, status| {
            let id = format!("{id}-0000-0000-0000-000000000000");
            json!({ "Status": status, "Tags": { "id": id, "region": region } })
        };
        let members = json!({ "Members": [
            server("bbbbbbbb", "north", "alive"),
            server("aaaaaaaa", "north", "alive"),
            server("cccccccc", "north", "failed"),
            server("dddddddd", "south", "alive"),
        ] });
        let members = serde_json::from_value(members).unwrap();
        let command =
            "nomad namespace apply -description 'servers aaaaaaaa bbbbbbbb' rehearse-faults-north";

        for (description, is_marked) in [
            (Some("servers aaaaaaaa bbbbbbbb"), true),
            (Some("servers 11111111 22222222 bbbbbbbb"), true),
            (Some("servers cccccccc"), true),
            (Some("servers 11111111 22222222 33333333"), false),
            (Some("servers dddddddd"), false),
            (Some(""), false),
            (None, false),
        ] {
            let unmarked = FaultMark::of_region("north").judge(description, &members);
            let hint = unmarked.as_ref().map(|unmarked| unmarked.command.as_str());
            assert_eq!(hint, (!is_marked).then_some(command), "{description:?}");
        }
    }
}
