//! Finds the line in the user's files that is to blame.

use rehearse_plan::aws::{Machine, Places, Setting};
use rehearse_shell::Words;
use rehearse_terraform::source::Site;

use crate::scripts::written_scripts;

type Line = (String, Option<Site>);

/// The lines of a machine's user data, and then those of the scripts that it writes, each with its place.
pub(super) struct Lines {
    lines: Vec<Line>,
    user_data: Site,
}

impl Lines {
    pub fn of(machine: &Machine, places: &Places) -> Self {
        let text = machine.user_data.text.as_deref().unwrap_or_default();
        let mut lines = Vec::new();
        for text in std::iter::once(text.to_owned()).chain(written_scripts(text)) {
            let trimmed = text.lines().map(|line| line.trim().to_owned());
            let is_written = !lines.is_empty();
            let located = trimmed.zip(places.locate(&text));
            lines.extend(located.filter(|(_, site)| !is_written || site.is_some()));
        }
        Self {
            lines,
            user_data: machine.user_data.site.clone(),
        }
    }

    /// Returns the place of a line that ran. Values with several lines may have moved it.
    pub fn at(&self, number: usize, text: &str) -> Site {
        let same = self
            .lines
            .iter()
            .zip(1..)
            .filter(|((line, _), _)| line.ends_with(text));
        let nearest = same
            .min_by_key(|(_, at)| number.abs_diff(*at))
            .map(|(line, _)| line);
        let found = nearest.or(self.lines.get(number.saturating_sub(1)));
        self.or_user_data(found.and_then(|(_, site)| site.clone()))
    }

    /// Returns the place of the last line with this text.
    pub fn with(&self, text: &str) -> Site {
        let wanted = Vec::from_iter(text.split_whitespace()).join(" ");
        let found = self
            .commands()
            .rfind(|(command, _)| command.mention(&[&wanted]));
        let line = found.map(|(_, lines)| {
            lines
                .iter()
                .rfind(|(line, _)| line.contains(text))
                .unwrap_or(&lines[0])
        });
        line.and_then(|(_, site)| site.clone())
            .unwrap_or_else(|| self.like(text))
    }

    /// Returns the place of the first line that has most of these words. A command's variables are expanded, so its
    /// line may lack some.
    pub fn like(&self, text: &str) -> Site {
        let wanted = words(text);
        let (mut best, mut best_score) = (None, 0);
        for (command, lines) in self.commands() {
            let own = words(command.as_str());
            let score = wanted.iter().filter(|word| own.contains(word)).count();
            if score > best_score {
                (best, best_score) = (lines[0].1.clone(), score);
            }
        }
        self.or_user_data(best)
    }

    /// A value that the script computes only has a place on the machine.
    pub fn of_setting(&self, setting: &Setting) -> Site {
        let name = setting.key.rsplit('.').next().unwrap_or_default();
        let is_in_source = self
            .lines
            .iter()
            .any(|(_, site)| site.as_ref() == Some(&setting.site));
        if is_in_source {
            return setting.site.clone();
        }
        let line = self.lines.iter().rfind(|(line, _)| {
            let key = line.split(['=', ':']).next();
            key.is_some_and(|key| key.trim_matches([' ', '"']) == name)
        });
        line.and_then(|(_, site)| site.clone())
            .unwrap_or_else(|| setting.site.clone())
    }

    pub fn first(&self, is_wanted: impl Fn(&str) -> bool) -> Site {
        let found = self.lines.iter().find(|(line, _)| is_wanted(line));
        self.or_user_data(found.and_then(|(_, site)| site.clone()))
    }

    /// Returns each command with its lines. It may be a line of a file, so its words are there with and without quotes.
    /// A comment or a message is never to blame.
    fn commands(&self) -> impl DoubleEndedIterator<Item = (Words, &[Line])> {
        let commands = self
            .lines
            .split_inclusive(|(line, _)| !line.ends_with('\\'));
        commands.filter_map(|lines| {
            let text: String = lines.iter().flat_map(|(line, _)| [line, "\n"]).collect();
            let words = Words::of_script(&text);
            words.lines().next()?;
            Some((Words::from_iter([words, Words::of_file(&text)]), lines))
        })
    }

    fn or_user_data(&self, site: Option<Site>) -> Site {
        site.unwrap_or_else(|| self.user_data.clone())
    }
}

fn words(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
        .filter(|word| word.len() > 1)
        .collect()
}
