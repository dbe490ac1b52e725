//! Real incidents: the `incident` blocks of scenarios, and the group of all scenarios that have one.

use hcl_edit::Span as _;
use hcl_edit::structure::Block;
use rehearse_hcl::text;
use serde::{Deserialize, Serialize};

use super::library::ScenarioSource;
use super::reader::Reader;

/// The name that selects all scenarios with an incident.
pub(crate) const OUTAGES: &str = "outages";

/// The arguments of `incident`.
const KEYS: [&str; 2] = ["what", "link"];

/// An incident on a real cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RealIncident {
    /// What happened, in one sentence.
    pub what: String,
    /// A link to a description.
    pub link: String,
}

/// Returns whether a script has an incident. If it cannot be parsed, it counts if it contains the word. The
/// error is reported when the script is read.
pub(super) fn has_incident(script: &ScenarioSource) -> bool {
    match text::parse_body(rehearse_hcl::without_mark(&script.text)) {
        Ok(body) => body
            .get_blocks("scenario")
            .any(|scenario| scenario.body.has_blocks("incident")),
        Err(_) => script.text.contains("incident"),
    }
}

impl Reader<'_> {
    pub(super) fn parse_incident(&mut self, block: &Block) -> RealIncident {
        self.refuse_label(block);
        self.refuse_blocks(block);
        self.check_keys(block, "`incident`", &KEYS);
        let no_what = "`incident` lacks `what`, what happened, in a sentence";
        let no_link = "`incident` lacks `link`, where to read about it";
        let incident = RealIncident {
            what: self.parse_text(block, "what", no_what),
            link: self.parse_text(block, "link", no_link),
        };
        let is_web = incident.link.starts_with("https://") || incident.link.starts_with("http://");
        if let Some(link) = block.body.get_attribute("link")
            && !incident.link.is_empty()
            && !is_web
        {
            let message = "`link` takes an address that begins with `https://`";
            self.add_problem(link.value.span(), message);
        }
        incident
    }
}
