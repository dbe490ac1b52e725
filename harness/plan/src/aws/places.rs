//! Finds the source of a line of rendered user data: the line of a template or heredoc that has the
//! same text around its interpolations. This only finds places, never values.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use crate::terraform::Configuration;
use crate::terraform::functions::cleaned;
use crate::terraform::source::Site;

/// The lines of all files that may contain user data.
#[derive(Debug, Default)]
pub struct Places {
    files: BTreeMap<PathBuf, Lines>,
}

/// The lines of a file. Lines with the same text are stored once, as one kind.
#[derive(Debug, Default)]
struct Lines {
    /// The text of each kind, without interpolations.
    kinds: Vec<Pieces>,
    /// For each kind, the numbers of its lines in ascending order.
    numbers: Vec<Vec<usize>>,
    /// Line number → kind.
    kind_of: HashMap<usize, usize>,
    /// Kinds without interpolations, by their text.
    constant: HashMap<String, usize>,
    /// The other kinds, by their first character; `None` if they begin with an interpolation.
    interpolated: HashMap<Option<char>, Vec<usize>>,
}

/// How well a place matches. See [`FileMatch::rank`].
type Rank = (usize, usize, bool, usize);
/// The text of a line between its interpolations, in order.
type Pieces = Vec<String>;

/// Larger files are not considered templates.
const TEMPLATE_BYTES_MAX: u64 = 256 * 1024;

impl Places {
    /// Reads the files of a configuration, and the templates in its folder.
    #[must_use]
    pub fn of(configuration: &Configuration, dir: &Path) -> Self {
        let mut places = Self::default();
        places.walk(dir, 0);
        for source in &configuration.sources {
            places.add(&source.path, &source.text);
        }
        places
    }

    fn walk(&mut self, dir: &Path, depth: usize) {
        let Ok(entries) = std::fs::read_dir(dir) else {
            return;
        };
        for entry in entries.flatten() {
            let (path, name) = (cleaned(&entry.path()), entry.file_name());
            let name = name.to_string_lossy();
            let Ok(metadata) = entry.metadata() else {
                continue;
            };
            if name.starts_with('.') {
                continue;
            }
            if metadata.is_dir() && depth < 4 {
                self.walk(&path, depth + 1);
            } else if metadata.is_file()
                && metadata.len() <= TEMPLATE_BYTES_MAX
                && is_template(&name)
                && let Ok(text) = std::fs::read_to_string(&path)
            {
                self.add(&path, &text);
            }
        }
    }

    fn add(&mut self, path: &Path, text: &str) {
        self.files.insert(path.to_owned(), Lines::of(text));
    }

    /// Returns the place of each line of a rendered text; `None` for lines that are in no file.
    #[must_use]
    pub fn locate(&self, text: &str) -> Vec<Option<Site>> {
        let texts: Vec<&str> = text.lines().map(str::trim).collect();
        let matches = self
            .files
            .iter()
            .map(|(path, known)| FileMatch::of(path, known, &texts));
        let mut matches: Vec<FileMatch<'_>> = matches.collect();
        let mut is_unique: Vec<bool> = Vec::with_capacity(texts.len());
        for index in 0..texts.len() {
            let files = matches
                .iter()
                .filter(|matches| !matches.kinds[index].is_empty());
            is_unique.push(files.take(2).count() == 1);
        }
        matches
            .iter_mut()
            .for_each(|matches| matches.count_unique_lines(&is_unique));
        let mut before: Option<(usize, usize)> = None;
        let mut places = Vec::with_capacity(texts.len());
        for index in 0..texts.len() {
            let mut best: Option<(Rank, usize, usize)> = None;
            for (file, matches) in matches.iter().enumerate() {
                let next = before.filter(|(last, _)| *last == file);
                let next = next.map(|(_, line)| line + 1);
                for line in matches.candidates(index, next) {
                    let rank = matches.rank(line, index, next == Some(line));
                    if best.as_ref().is_none_or(|(known, ..)| rank > *known) {
                        best = Some((rank, file, line));
                    }
                }
            }
            before = best.map(|(_, file, line)| (file, line));
            places.push(before.map(|(file, line)| Site {
                file: matches[file].path.clone(),
                line,
                column: 1,
            }));
        }
        places
    }
}

impl Lines {
    fn of(text: &str) -> Self {
        let mut lines = Self::default();
        let mut known: HashMap<Pieces, usize> = HashMap::new();
        for (index, line) in text.lines().enumerate() {
            let pieces = pieces(line.trim());
            // A line with fewer than three characters outside of interpolations, e.g. a brace, could be
            // from anywhere.
            let letters: usize = pieces.iter().map(|piece| piece.trim().len()).sum();
            if letters < 3 {
                continue;
            }
            let kind = *known.entry(pieces).or_insert_with_key(|pieces| {
                let kind = lines.kinds.len();
                lines.kinds.push(pieces.clone());
                lines.numbers.push(Vec::new());
                match pieces.as_slice() {
                    [whole] => drop(lines.constant.insert(whole.clone(), kind)),
                    _ => lines
                        .interpolated
                        .entry(pieces[0].chars().next())
                        .or_default()
                        .push(kind),
                }
                kind
            });
            lines.numbers[kind].push(index + 1);
            lines.kind_of.insert(index + 1, kind);
        }
        lines
    }

    /// Returns the kinds of lines that may result in this text.
    fn kinds_of(&self, text: &str) -> Vec<usize> {
        let whole = self.constant.get(text).copied();
        let begins = [text.chars().next(), None];
        let open = { begins.iter().take(if text.is_empty() { 1 } else { 2 }) }
            .filter_map(|begin| self.interpolated.get(begin))
            .flatten()
            .copied();
        whole
            .into_iter()
            .chain(open.filter(|kind| pieces_match(&self.kinds[*kind], text)))
            .collect()
    }
}

/// If a file contains more equal lines, only the first ones are considered, and the one after the last place.
const EQUAL_LINES_MAX: usize = 32;
/// How many lines before and after are used to find the right file, if the nearest ones are not sufficient.
const NEIGHBOURS_MAX: usize = 24;

/// Which lines of a text match which lines of one file.
struct FileMatch<'a> {
    path: &'a PathBuf,
    known: &'a Lines,
    /// For each line of the text, the matching kinds of lines.
    kinds: Vec<Rc<[usize]>>,
    /// For each line of the text, how many earlier lines match only this file.
    unique_lines: Vec<usize>,
    /// Which part of the file occurs in the text, in thousandths.
    used_permille: usize,
}

impl<'a> FileMatch<'a> {
    fn of(path: &'a PathBuf, known: &'a Lines, texts: &[&str]) -> Self {
        let mut seen: HashMap<&str, Rc<[usize]>> = HashMap::new();
        let kinds = texts.iter().map(|text| {
            let kinds = seen.entry(text);
            Rc::clone(kinds.or_insert_with(|| known.kinds_of(text).into()))
        });
        let kinds: Vec<Rc<[usize]>> = kinds.collect();
        let used: HashSet<usize> = seen
            .values()
            .flat_map(|kinds| kinds.iter().copied())
            .collect();
        let used: usize = used.iter().map(|kind| known.numbers[*kind].len()).sum();
        Self {
            path,
            used_permille: used * 1000 / known.kind_of.len().max(1),
            kinds,
            unique_lines: Vec::new(),
            known,
        }
    }

    /// Counts the lines that match only this file. `alone` says which lines match a single file.
    fn count_unique_lines(&mut self, is_unique: &[bool]) {
        let mut number = 0;
        self.unique_lines.push(number);
        for (kinds, is_unique) in self.kinds.iter().zip(is_unique) {
            number += usize::from(*is_unique && !kinds.is_empty());
            self.unique_lines.push(number);
        }
    }

    /// Returns the lines of the file from which a line of the text may come. `next` is the line after
    /// the last place.
    fn candidates(&self, index: usize, next: Option<usize>) -> impl Iterator<Item = usize> {
        let next = next.filter(|line| self.lines_match(Some(index), Some(*line)));
        let all = self.kinds[index].iter().flat_map(|kind| {
            let equal_lines = self.known.numbers[*kind].iter().copied();
            equal_lines.take(EQUAL_LINES_MAX)
        });
        all.chain(next)
    }

    /// Rates a place. The criteria are, in this order: the nearest lines, the number of lines nearby that only
    /// this file contains, whether it follows the last place, and how much of the file occurs in the text.
    fn rank(&self, line: usize, index: usize, follows: bool) -> Rank {
        let first = index.saturating_sub(NEIGHBOURS_MAX);
        let last = (index + NEIGHBOURS_MAX).min(self.kinds.len());
        let here = self.unique_lines[last] - self.unique_lines[first];
        (
            self.matching_neighbours(line, index),
            here,
            follows,
            self.used_permille,
        )
    }

    fn lines_match(&self, index: Option<usize>, line: Option<usize>) -> bool {
        let kinds = index.and_then(|index| self.kinds.get(index));
        let kind = line.and_then(|line| self.known.kind_of.get(&line));
        kinds
            .zip(kind)
            .is_some_and(|(kinds, kind)| kinds.contains(kind))
    }

    /// Returns how many of the neighbouring lines also match.
    fn matching_neighbours(&self, line: usize, index: usize) -> usize {
        (1..=6_usize)
            .map(|step| {
                let before = self.lines_match(index.checked_sub(step), line.checked_sub(step));
                usize::from(before)
                    + usize::from(self.lines_match(Some(index + step), Some(line + step)))
            })
            .sum()
    }
}

/// Returns whether a line with interpolations may result in this text, which must be trimmed.
fn pieces_match(pieces: &[String], text: &str) -> bool {
    let Some((first, rest)) = pieces.split_first() else {
        return false;
    };
    let Some(mut remaining) = text.strip_prefix(first.as_str()) else {
        return false;
    };
    for (index, piece) in rest.iter().enumerate() {
        let found = match index + 1 == rest.len() {
            true => remaining.rfind(piece.as_str()),
            false => remaining.find(piece.as_str()),
        };
        match found {
            Some(at) => remaining = &remaining[at + piece.len()..],
            None => return false,
        }
    }
    remaining.is_empty()
}

/// Returns the text of a line between its interpolations and directives.
fn pieces(line: &str) -> Vec<String> {
    let mut pieces = vec![String::new()];
    let mut rest = line;
    while let Some(c) = rest.chars().next() {
        let escaped = rest.starts_with("$${") || rest.starts_with("%%{");
        if escaped {
            pieces
                .last_mut()
                .expect("begins with one")
                .push_str(&rest[1..3]);
            rest = &rest[3..];
        } else if rest.starts_with("${") || rest.starts_with("%{") {
            let end = rest.find('}').map_or(rest.len(), |end| end + 1);
            pieces.push(String::new());
            rest = &rest[end..];
        } else {
            pieces.last_mut().expect("begins with one").push(c);
            rest = &rest[c.len_utf8()..];
        }
    }
    pieces
}

fn is_template(name: &str) -> bool {
    [
        ".tpl", ".tftpl", ".tmpl", ".sh", ".hcl", ".yaml", ".yml", ".cfg", ".json", ".service",
    ]
    .iter()
    .any(|end| name.ends_with(end))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn located(files: &[(&str, &str)], text: &str) -> Vec<String> {
        let mut places = Places::default();
        for (name, text) in files {
            places.add(Path::new(name), text);
        }
        let place = |site: Option<Site>| {
            site.map_or_else(String::new, |site| {
                format!("{}:{}", site.file.display(), site.line)
            })
        };
        places.locate(text).into_iter().map(place).collect()
    }

    #[test]
    fn a_line_in_several_templates_belongs_to_the_one_with_the_same_neighbours() {
        let shared = "addresses {\n  rpc = \"${ip}\"\n}\n";
        let client = format!("client = \"yes\"\n\n\n\n\n\n\n\n{shared}");
        let server = format!("server = \"yes\"\n{shared}\n");
        let text = client.replace("${ip}", "10.0.0.1");
        // The text uses a smaller part of the right template than of the wrong one.
        let client = client + &"a branch that was not taken\n".repeat(9);
        let found = located(&[("client", &client), ("server", &server)], &text);
        assert_eq!(found[8..], ["client:9", "client:10", ""]);
        let text = server.replace("${ip}", "10.0.0.1");
        let found = located(&[("server", &server), ("client", &client)], &text);
        assert_eq!(found[1..3], ["server:2", "server:3"]);
    }

    #[test]
    fn a_line_is_found_regardless_of_its_interpolated_values() {
        let template = "  a = \"${x}\" # ${y}\n${z}-end\n$${kept} ${x}\n}\n";
        let text = "a = \"1\" # 2\nthe-end\n${kept} 1\n}\nother\n";
        assert_eq!(
            located(&[("t", template)], text),
            ["t:1", "t:2", "t:3", "", ""]
        );
    }

    #[test]
    fn many_equal_lines_are_located_in_order_and_quickly() {
        let lines = 4000;
        let text = "echo ready\n".repeat(lines);
        let begun = std::time::Instant::now();
        let found = located(&[("t", &text)], &text);
        // This takes one second. It took many minutes when each line was compared with all others.
        assert!(begun.elapsed() < std::time::Duration::from_secs(60));
        assert_eq!(found[lines - 1], format!("t:{lines}"));
        assert_eq!(found[lines / 2], format!("t:{}", lines / 2 + 1));
    }
}
