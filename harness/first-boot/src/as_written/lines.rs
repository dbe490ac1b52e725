//! Finds the line in the user's files that is to blame: that of a command which the boot has run, or of a setting which
//! it has written. Without one, the place is that of the user data in the configuration.

use std::collections::BTreeSet;

use rehearse_hcl::source::Site;
use rehearse_plan::aws::{
    MergedAgentConfig, PackerImage, PlannedMachine, ProvisioningStep, TextOrigins,
};
use rehearse_plan::lists::joined;
use rehearse_shell::ScriptWords;

use crate::ShimCall;
use crate::agent::is_of_package;
use crate::disk::MachineDisk;
use crate::user_data::written_scripts;

/// The text of a line of user data, and its place in the user's files if that is known.
type UserDataLine = (String, Option<Site>);

/// The lines of a machine's user data, and then those of its other scripts and its image, each with its place.
#[derive(Clone)]
pub(crate) struct UserDataLines {
    /// Where those of the image begin.
    image_start: usize,
    lines: Vec<UserDataLine>,
    user_data: Site,
}

impl UserDataLines {
    pub fn of(machine: &PlannedMachine, image: Option<&PackerImage>, places: &TextOrigins) -> Self {
        let text = machine.user_data.text.as_deref().unwrap_or_default();
        let mut lines = Vec::new();
        let provisioned = machine
            .setup
            .iter()
            .filter_map(ProvisioningStep::text)
            .cloned();
        for text in std::iter::once(text.to_owned())
            .chain(written_scripts(text))
            .chain(provisioned)
        {
            let trimmed = text.lines().map(|line| line.trim().to_owned());
            let is_written = !lines.is_empty();
            let located = trimmed.zip(places.locate(&text));
            lines.extend(located.filter(|(_, site)| !is_written || site.is_some()));
        }
        let image_start = lines.len();
        let used = image
            .map(|image| image.used_files(machine))
            .unwrap_or_default();
        // Of equal lines, the last one counts.
        let all = image.iter().flat_map(|image| &image.sources);
        for (path, text) in all
            .filter(|file| !used.contains(file))
            .chain(used.iter().copied())
        {
            for (text, line) in text.lines().zip(1..) {
                lines.push((text.trim().to_owned(), Some(Site::line_of(path, line))));
            }
        }
        Self {
            image_start,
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

    /// Returns the place of a command of the image. In a template, it has quotes around it.
    pub fn in_image(&self, command: &str) -> Site {
        let mut lines = self.lines[self.image_start..].iter();
        let found = lines
            .clone()
            .rfind(|(line, _)| line == command)
            .or_else(|| lines.find(|(line, _)| line.replace('\\', "").contains(command)));
        found
            .and_then(|(_, site)| site.clone())
            .unwrap_or_else(|| self.like(command))
    }

    /// Returns the source of a line of a file on the machine: the line with the same key and the most equal neighbours.
    pub fn source_of(&self, text: &str, number: usize) -> Option<Site> {
        const NEIGHBOURS: usize = 20;
        let own = Vec::from_iter(text.lines().map(str::trim));
        let index = number.checked_sub(1).filter(|index| *index < own.len())?;
        let same_key =
            (0..self.lines.len()).filter(|at| key(&self.lines[*at].0) == key(own[index]));
        let best = same_key.max_by_key(|at| {
            let before = NEIGHBOURS.min(index).min(*at);
            let pairs = own[index - before..].iter().zip(&self.lines[at - before..]);
            pairs
                .take(2 * NEIGHBOURS)
                .filter(|(own, (line, _))| *own == line)
                .count()
        });
        self.lines[best?].1.clone()
    }

    /// Returns the place of the last command that reads like a call of the boot.
    pub fn of_call(&self, call: &ShimCall) -> Site {
        let words = std::iter::once(&call.program).chain(&call.words);
        self.or_user_data(self.all_with(&joined(words, " ")).pop())
    }

    /// Returns the place of the only command with this text. Of several, the boot does not show which one is to blame.
    pub fn with(&self, text: &str) -> Site {
        self.only(self.all_with(text))
    }

    /// Like [`Self::with`], for the commands that follow a place in its file.
    pub fn with_after(&self, text: &str, earlier: &Site) -> Site {
        let mut sites = self.all_with(text);
        sites.retain(|site| site.file == earlier.file && site.line > earlier.line);
        self.only(sites)
    }

    fn only(&self, sites: Vec<Site>) -> Site {
        let mut sites = BTreeSet::from_iter(sites);
        self.or_user_data(sites.pop_first().filter(|_| sites.is_empty()))
    }

    fn all_with(&self, text: &str) -> Vec<Site> {
        let wanted = joined(text.split_whitespace(), " ");
        let mut sites = Vec::new();
        for (command, lines) in self.commands() {
            if command.mention(&[&wanted]) {
                let exact = lines.iter().rfind(|(line, _)| line.contains(text));
                sites.extend(exact.unwrap_or(&lines[0]).1.clone());
            }
        }
        sites
    }

    /// Returns the place of a command that has run: the first one with its program and with most of its other words. Its
    /// variables are expanded, so its line may lack some.
    pub fn like(&self, text: &str) -> Site {
        let wanted = words(text);
        let (mut best, mut best_score) = (None, 0);
        for (command, lines) in self.commands() {
            let own = words(command.as_str());
            let score = wanted.iter().filter(|word| own.contains(word)).count();
            if score > best_score && own.contains(&wanted[0]) {
                (best, best_score) = (lines[0].1.clone(), score);
            }
        }
        self.or_user_data(best)
    }

    /// Gives the settings on a disk their places in the user's files.
    pub fn relocate(&self, agent: &mut MergedAgentConfig, disk: &MachineDisk) {
        agent.relocate(|site| {
            let text = disk.text(site.file.to_str()?);
            self.source_of(text.filter(|text| !is_of_package(text))?, site.line)
        });
    }

    pub fn first(&self, is_wanted: impl Fn(&str) -> bool) -> Site {
        let found = self.lines.iter().find(|(line, _)| is_wanted(line));
        self.or_user_data(found.and_then(|(_, site)| site.clone()))
    }

    /// Returns each command with its lines. It may be a line of a file, so its words are there with and without quotes.
    /// A comment or a message is never to blame.
    fn commands(&self) -> impl Iterator<Item = (ScriptWords, &[UserDataLine])> {
        let (own, of_image) = self.lines.split_at(self.image_start);
        let commands = [of_image, own]
            .into_iter()
            .flat_map(|lines| lines.split_inclusive(|(line, _)| !line.ends_with('\\')));
        commands.filter_map(|lines| {
            let text: String = lines.iter().flat_map(|(line, _)| [line, "\n"]).collect();
            let words = ScriptWords::of_script(&text);
            words.lines().next()?;
            Some((
                ScriptWords::from_iter([words, ScriptWords::of_file(&text)]),
                lines,
            ))
        })
    }

    fn or_user_data(&self, site: Option<Site>) -> Site {
        site.unwrap_or_else(|| self.user_data.clone())
    }
}

fn key(line: &str) -> &str {
    line.split(['=', ':'])
        .next()
        .unwrap_or(line)
        .trim_matches([' ', '"'])
}

fn words(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
        .filter(|word| word.len() > 1)
        .collect()
}
