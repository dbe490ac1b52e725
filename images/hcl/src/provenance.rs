//! Records the file and line from which each line of a computed text comes.
//!
//! Values contain no places, so the record is separate, and its key is the text itself. That way a text
//! keeps its places through locals, modules, maps and base64.

use std::collections::HashMap;
use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::source::Site;
use super::written::WrittenForms;

/// The place of each line of a text; `None` if it is unknown.
pub type LineSites = Arc<[Option<Site>]>;

/// Larger texts are not recorded. AWS accepts 16 kB of user data, which may be compressed.
pub(crate) const TEXT_BYTES_MAX: usize = 256 * 1024;

/// The texts with line breaks that were read or computed, with the places of their lines.
#[derive(Default)]
pub struct Provenance {
    texts: Mutex<HashMap<Arc<str>, LineSites>>,
    /// The texts that contain values of variables.
    pub written: WrittenForms,
}

/// The texts are left out, because they may contain secrets.
impl fmt::Debug for Provenance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Provenance").finish_non_exhaustive()
    }
}

impl Provenance {
    /// Returns the place of each line of a text, if the text was recorded.
    pub fn of(&self, text: &str) -> Option<LineSites> {
        self.texts().get(text).cloned()
    }

    /// Returns all recorded texts, in no particular order.
    pub fn all(&self) -> Vec<(Arc<str>, LineSites)> {
        self.texts().clone().into_iter().collect()
    }

    /// Records the content of a file.
    pub fn add_file(&self, text: &str, path: &Path) {
        self.add(text, (1..).map(|line| Some(Site::line_of(path, line))));
    }

    /// Records a text in which each line was made from the same line of `before`, as by `replace`. If the number of
    /// lines has changed, only the unchanged lines keep their places.
    pub fn add_edited(&self, text: &str, before: &str) {
        match self.of(before) {
            Some(sites) if sites.len() == text.lines().count() => {
                self.add(text, sites.iter().cloned());
            }
            _ => self.add_combined(text, &[before]),
        }
    }

    /// Records a text that contains the lines of `parts` in their order, with any indentation. A line has no place if
    /// it occurs more or less often than in the parts.
    pub fn add_combined(&self, text: &str, parts: &[&str]) {
        if !is_worth_recording(text) || parts.iter().all(|part| self.of(part).is_none()) {
            return;
        }
        // For each content of a line: its places in the parts, and its positions in the text.
        let mut lines: HashMap<&str, (Vec<Option<Site>>, Vec<usize>)> = HashMap::new();
        for (index, line) in text.lines().enumerate() {
            lines.entry(line.trim()).or_default().1.push(index);
        }
        for part in parts {
            let known = self.of(part).unwrap_or_default();
            for (index, line) in part.lines().enumerate() {
                if let Some((places, _)) = lines.get_mut(line.trim()) {
                    places.push(known.get(index).cloned().flatten());
                }
            }
        }
        let mut sites = vec![None; text.lines().count()];
        for (places, positions) in lines.into_values() {
            if places.len() == positions.len() {
                for (place, index) in places.into_iter().zip(positions) {
                    sites[index] = place;
                }
            }
        }
        self.add(text, sites);
    }

    /// Records a text. Equal texts cannot be told apart, so each line keeps its first place. If it had none, a
    /// comment that suppresses a finding in both copies of a text would have no effect.
    pub(crate) fn add(&self, text: &str, sites: impl IntoIterator<Item = Option<Site>>) {
        if !is_worth_recording(text) {
            return;
        }
        let known = self.of(text);
        let sites = sites.into_iter().chain(std::iter::repeat(None));
        let sites = sites.take(text.lines().count()).enumerate();
        let sites = sites.map(|(index, site)| {
            known
                .as_ref()
                .and_then(|known| known[index].clone())
                .or(site)
        });
        let sites = sites.collect();
        self.texts().insert(text.into(), sites);
    }

    fn texts(&self) -> MutexGuard<'_, HashMap<Arc<str>, LineSites>> {
        self.texts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A text without a line break is only a part of a line, and gets the place of that line.
fn is_worth_recording(text: &str) -> bool {
    text.len() <= TEXT_BYTES_MAX && text.contains('\n')
}
