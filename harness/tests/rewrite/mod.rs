//! Rewrites scripts without changing their meaning. It does not use the parser under test, and leaves alone what it is
//! not sure about. `REHEARSE_MUTATIONS_SEED` chooses other rewrites.

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};

/// Words that would matter in a command or a setting.
const TRIGGERS: &str = "in case of,nomad agent -dev -client,-servers=a,-bootstrap-expect=1,-region,retry_join,\
    nomad server join,systemctl start consul,kill nomad,nomad acl bootstrap,apt-get install nomad-enterprise,\
    nomad_0.9.1,NOMAD_LICENSE,intro_token,create-tags,AWS_ACCESS_KEY_ID=,usermod docker nomad,cpu_total_compute,\
    /etc/nomad.d/key.pem,ansible-playbook,enabled,tls,a stand-in.,stand-in,kubectl,java";
const KEYWORDS: &str = "case do done elif else esac fi for function if then time until while";

pub struct Rewriter {
    pub seed: u64,
    dice: StdRng,
}

impl Rewriter {
    pub fn new() -> Self {
        let seed = std::env::var("REHEARSE_MUTATIONS_SEED").map_or(7, |seed| seed.parse().unwrap());
        Self {
            seed,
            dice: StdRng::seed_from_u64(seed),
        }
    }

    pub fn noise(&mut self) -> String {
        let mut words = Vec::from_iter(TRIGGERS.split(','));
        words.shuffle(&mut self.dice);
        words[..words.len() * 2 / 3].join(" ")
    }

    /// Returns the new script, and for each of its lines the old number, or 0. The lines in `kept` only move.
    pub fn script(&mut self, text: &str, kept: &[&str]) -> (String, Vec<usize>) {
        let (mut script, mut origins) = (String::new(), Vec::new());
        let mut add = |text: &str, origin| {
            script.extend([text, "\n"]);
            origins.extend(text.split('\n').map(|_| origin));
        };
        let (mut has_begun, mut is_quoted, mut previous) = (false, false, "");
        let mut document_end = None;
        for (line, number) in text.lines().zip(1..) {
            if let Some(end) = document_end {
                document_end = document_end.filter(|_| line.trim() != end);
                add(line, number);
                continue;
            }
            let is_continued = ["\\", "|", "&&", "(", " in", ";;"]
                .iter()
                .any(|end| previous.ends_with(end));
            if has_begun && !is_quoted && !is_continued && line.starts_with(char::is_alphabetic) {
                if !line.contains("$?") && !line.starts_with("then") && !line.starts_with("do") {
                    add(&self.line_without_effect(), 0);
                }
                add(&self.command(line, kept), number);
            } else {
                add(line, number);
            }
            if let Some((_, rest)) = line.split_once("<<") {
                document_end = rest
                    .split(|c: char| !c.is_alphanumeric())
                    .find(|word| !word.is_empty());
            }
            has_begun |= number <= 2 && line.starts_with("#!");
            is_quoted ^= line.matches(['"', '\'']).count() % 2 == 1;
            previous = line;
        }
        (script, origins)
    }

    fn line_without_effect(&mut self) -> String {
        match self.dice.random_range(0..6) {
            0 => format!("# it's {}", self.noise()),
            1 => format!("echo \"{}\"", self.noise()),
            2 => format!("echo {} >&2", self.noise()),
            3 => "POOL=web-servers".to_owned(),
            _ => String::new(),
        }
    }

    /// Adds quotes, spaces, line breaks and a comment to a command with plain words.
    fn command(&mut self, line: &str, kept: &[&str]) -> String {
        let is_plain = line
            .chars()
            .all(|c| c.is_alphanumeric() || " -_./:=+>|".contains(c));
        let has_keyword = KEYWORDS
            .split(' ')
            .any(|keyword| line.split(' ').next() == Some(keyword));
        if !is_plain || has_keyword || line.ends_with('|') || kept.contains(&line) {
            return line.to_owned();
        }
        let mut new = String::new();
        for word in line.split_whitespace() {
            if !new.is_empty() {
                new += [" ", " ", "  ", " \\\n  "][self.dice.random_range(0..4)];
            }
            let choices = if word.contains(['=', '>', '|']) { 1 } else { 4 };
            let quote = ["", "", "'", "\""][self.dice.random_range(0..choices)];
            new.extend([quote, word, quote]);
        }
        if self.dice.random_bool(0.3) {
            new += &format!(" # {}", self.noise());
        }
        new
    }
}
