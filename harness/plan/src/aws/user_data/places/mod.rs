//! Finds the source of a line of user data in the record that was made while it was rendered.

use std::collections::HashMap;
use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use rehearse_hcl::provenance::Provenance;
use rehearse_hcl::source::Site;
use rehearse_terraform::TerraformConfiguration;

/// The places in the source files of the lines of all texts that a Terraform configuration computes.
#[derive(Default)]
pub struct TextOrigins {
    provenance: Arc<Provenance>,
    /// The place of each line without its indentation; `None` if it has several.
    lines: OnceLock<HashMap<String, Option<Site>>>,
}

/// The lines are left out, because they may contain secrets.
impl fmt::Debug for TextOrigins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Places").finish_non_exhaustive()
    }
}

impl TextOrigins {
    /// Returns the places of a configuration's texts. Its folder is not read.
    pub fn of(configuration: &TerraformConfiguration, _dir: &Path) -> Self {
        Self {
            provenance: Arc::clone(configuration.provenance()),
            lines: OnceLock::new(),
        }
    }

    /// Returns the place of each line of a rendered text; `None` if it is unknown or ambiguous.
    pub fn locate(&self, text: &str) -> Vec<Option<Site>> {
        if let Some(sites) = self.provenance.of(text) {
            return sites.to_vec();
        }
        // Functions such as `format` and `split` do not pass on places. Single lines may still be known.
        let lines = self.lines.get_or_init(|| lines_of(&self.provenance));
        text.lines()
            .map(|line| lines.get(line.trim())?.clone())
            .collect()
    }

    /// Returns ` (FILE:LINE)` for a line of a text, from 0, or nothing if its place is unknown. A value with several
    /// lines has no place, and follows the last line that has one.
    pub fn mention(&self, text: &str, line: usize) -> String {
        let mut sites = self.locate(text);
        sites.truncate(line + 1);
        let is_exact = sites.last().is_some_and(Option::is_some);
        let Some(mut site) = sites.into_iter().flatten().last() else {
            return String::new();
        };
        site.line += usize::from(!is_exact);
        format!(" ({site})")
    }

    /// Like [`TextOrigins::locate`], with the place of `user_data` for the other lines. If no line of any text is known, as
    /// with a plan, no line gets a place.
    pub(crate) fn locate_or(&self, text: &str, user_data: &Site) -> Vec<Option<Site>> {
        let mut sites = self.locate(text);
        if self.provenance.of(text).is_some() || sites.iter().any(Option::is_some) {
            for site in &mut sites {
                site.get_or_insert_with(|| user_data.clone());
            }
        }
        sites
    }
}

fn lines_of(provenance: &Provenance) -> HashMap<String, Option<Site>> {
    let mut lines: HashMap<String, Option<Site>> = HashMap::new();
    for (text, sites) in provenance.all() {
        for (line, site) in text.lines().zip(sites.iter()) {
            let known = lines.entry(line.trim().to_owned());
            let known = known.or_insert_with(|| site.clone());
            if known != site {
                *known = None;
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests;
