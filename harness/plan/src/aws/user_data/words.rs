//! The words of user data that have an effect.

use std::cell::RefCell;
use std::collections::HashMap;

use rehearse_shell::ScriptWords;

use super::parts::{UserDataPart, parts};
use crate::aws::UserData;

impl UserData {
    pub fn words(&self) -> ScriptWords {
        let text = self.run.as_ref().or(self.stood_in.as_ref());
        words_of(text.map_or("", String::as_str))
    }
}

/// Returns the words of the commands and files of all parts. Of a part that is not understood, all lines count.
pub fn words_of(user_data: &str) -> ScriptWords {
    const KEPT_MAX: usize = 64;
    thread_local! {
        /// Many rules ask for the same words.
        static KEPT: RefCell<HashMap<String, ScriptWords>> = RefCell::default();
    }
    KEPT.with_borrow_mut(|kept| {
        if kept.len() > KEPT_MAX {
            kept.clear();
        }
        let entry = kept.entry(user_data.to_owned());
        entry.or_insert_with(|| read(user_data)).clone()
    })
}

fn read(user_data: &str) -> ScriptWords {
    let mut all = Vec::new();
    for (part, first) in parts(user_data) {
        match part {
            UserDataPart::Script(text) | UserDataPart::Hook(text) => {
                all.push(ScriptWords::of_file(&text))
            }
            UserDataPart::Unread(_) | UserDataPart::Ignored(_) => {
                all.push(ScriptWords::of_file(user_data))
            }
            UserDataPart::CloudConfig(config) => {
                for key in &config.unread {
                    all.push(section(user_data.lines().skip(first), key));
                }
                for file in &config.files {
                    all.push(ScriptWords::of_file(&format!("path: {}", file.path)));
                    all.push(ScriptWords::of_file(&file.content));
                }
                for package in &config.packages {
                    all.push(ScriptWords::of_file(&format!("apt-get install {package}")));
                }
                all.extend(
                    [config.early, config.commands]
                        .map(|list| ScriptWords::of_script(&list.join("\n"))),
                );
            }
        }
    }
    all.into_iter().collect()
}

/// Returns a key of a `#cloud-config` with its value. A remark may follow the key's name.
fn section<'a>(lines: impl Iterator<Item = &'a str>, key: &str) -> ScriptWords {
    let name = key.split(' ').next().unwrap_or(key);
    let is_start = |line: &str| line.trim_start_matches([' ', '"']).starts_with(name);
    let lines = lines
        .skip_while(|line| !is_start(line) && !line.starts_with('{'))
        .take_while(|line| {
            is_start(line) || !line.starts_with(|c: char| c.is_alphabetic() || c == '"')
        });
    ScriptWords::of_file(&Vec::from_iter(lines).join("\n"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_cloud_config_has_the_words_of_all_keys_but_no_messages() {
        let text = "#cloud-config\nsnap:\n  commands: [a] # b\npackages: [c]\nruncmd:\n- echo d\n- [e, 'f']\n\
            write_files:\n- {path: /g, encoding: b64, content: aA==}\n";
        assert_eq!(
            super::words_of(text).as_str(),
            "snap:\ncommands: [a]\npath: /g\nh\napt-get install c\ne f\n"
        );
    }
}
