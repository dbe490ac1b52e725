//! Decides which items of a Nomad variable or a Vault secret are made up, and which names are misspelt.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_hcl::nearest;
use rehearse_jobspec::NAME_PLACEHOLDER;
use rehearse_nomad::companion::Store;
use serde_json::{Map, Value};

use super::Changes;
use super::queries::TemplateQuery;
use super::template_data::{MADE_UP, NomadVariables};

pub(super) type Items = Map<String, Value>;

/// The key that marks made-up items, if none of their values does. A template that goes through all keys gets it, too.
const MARK_KEY: &str = "EXAMPLE";

pub(super) fn of_object(object: &Value) -> Items {
    object.as_object().cloned().unwrap_or_default()
}

pub(crate) fn of_texts(texts: &BTreeMap<String, String>) -> Items {
    of_object(&serde_json::json!(texts))
}

impl TemplateQuery<'_> {
    /// Returns the keys that the template reads from a variable, each with a made-up value.
    pub(super) fn variable_items(&self) -> BTreeMap<String, String> {
        const METHODS: [&str; 6] = ["Tuples", "Keys", "Values", "Parent", "Metadata", "ItemsMap"];
        of_object(&self.call.answer)
            .into_iter()
            .filter(|(key, _)| key != MARK_KEY && !METHODS.contains(&key.as_str()))
            // `.password.Value` means the same as `.password`.
            .map(|(key, value)| (key, value.as_str().unwrap_or(MADE_UP).to_owned()))
            .collect()
    }

    /// Returns the version of Vault's store that the template expects.
    pub(super) fn store(&self) -> Option<Store> {
        let data = self.call.answer["Data"].as_object()?;
        let is_v2 = data.contains_key("data") || data.contains_key("metadata");
        Some(if is_v2 { Store::V2 } else { Store::V1 })
    }

    /// Returns the keys that the template reads from a variable or a secret, each with a made-up value.
    pub(super) fn items(&self) -> Items {
        let mut items = match self.store() {
            _ if self.call.function == "nomadVar" => of_texts(&self.variable_items()),
            Some(Store::V2) => of_object(&self.call.answer["Data"]["data"]),
            _ => of_object(&self.call.answer["Data"]),
        };
        items.remove(MARK_KEY);
        items
    }

    /// Returns whether all that the template reads is the user's own. `stored` is what its path has now.
    pub(super) fn reads_only_given(&self, stored: &Items, given: &NomadVariables) -> bool {
        let read = self.items();
        let mut real = real_keys(stored, &read);
        real.extend(
            given
                .get(self.path())
                .cloned()
                .unwrap_or_default()
                .into_keys(),
        );
        // A template that names no key goes through all.
        let used = if read.is_empty() { stored } else { &read };
        !real.is_empty() && used.keys().all(|key| real.contains(key))
    }

    /// Returns whether its path is created if it is missing. If not, the client decides whether the template can do
    /// without it. `all` has the queries of the whole job.
    pub(super) fn may_make_up_path<'g>(
        &self,
        given: impl IntoIterator<Item = &'g String>,
        all: &[Self],
    ) -> bool {
        let mut unread = given
            .into_iter()
            .filter(|path| all.iter().all(|query| query.path() != *path));
        !self.is_optional(self.path()) && !unread.any(|path| is_misspelling(self.path(), path))
    }

    /// Adds the missing keys that the template needs, and records a mistake for each misspelt one. Returns what the
    /// template gets that is made up, now or for an earlier job.
    pub(super) fn complete(
        &self,
        items: &mut Items,
        given: &NomadVariables,
        all: &[Self],
        changes: &mut Changes,
    ) -> Option<String> {
        let (path, read) = (self.path(), self.items());
        let mut real = real_keys(items, &read);
        real.extend(given.get(path).cloned().unwrap_or_default().into_keys());
        if real.is_empty() {
            add_made_up(items, read);
            return Some("made up".to_owned());
        }
        let mut unread = real.clone();
        for query in all.iter().filter(|query| query.path() == path) {
            let read = query.items();
            unread.retain(|key| !read.contains_key(key));
        }
        let mut made_up = Items::new();
        for (key, value) in read {
            if real.contains(&key) || self.is_optional(&key) && !items.contains_key(&key) {
                continue;
            }
            if unread.iter().any(|known| is_misspelling(&key, known)) {
                let real = Vec::from_iter(real.clone()).join("`, `");
                let why =
                    format!("a template reads the key `{key}`, but `{path}` has only `{real}`");
                changes.mistake(self.block.with_text(&key), why);
            } else {
                made_up.insert(key, value);
            }
        }
        if made_up.is_empty() {
            return None;
        }
        let keys = Vec::from_iter(made_up.keys().cloned()).join("`, `");
        add_made_up(items, made_up);
        Some(format!("made up `{keys}`"))
    }
}

/// Compares word by word, because names such as `db_host` and `db_port`, or `web1` and `web2`, differ on purpose.
fn is_misspelling(name: &str, known: &str) -> bool {
    let [name, known] = [name, known].map(str::to_lowercase);
    let [words, known_words] =
        [&name, &known].map(|name| Vec::from_iter(name.split(['/', '_', '-', '.'])));
    if words.len() != known_words.len() {
        return words.concat() == known_words.concat();
    }
    let mut pairs = words.into_iter().zip(known_words);
    pairs.all(|(word, known)| word == known || nearest(word, [known]).is_some())
        && name
            .matches(char::is_numeric)
            .eq(known.matches(char::is_numeric))
}

pub(super) fn is_marked(value: &Value) -> bool {
    let text = value.to_string();
    text.contains(MADE_UP) || text.contains(NAME_PLACEHOLDER)
}

/// Adds the keys that are missing, so that they can be recognised later.
pub(crate) fn add_made_up(items: &mut Items, made_up: Items) {
    for (key, value) in made_up {
        items.entry(key).or_insert(value);
    }
    if !items.values().any(is_marked) {
        items.insert(MARK_KEY.to_owned(), MADE_UP.into());
    }
}

/// Returns the keys whose values were not made up, for an earlier job or as in `own`.
fn real_keys(items: &Items, own: &Items) -> BTreeSet<String> {
    const USUAL: [&str; 4] = ["1", "8080", "127.0.0.1", "http://127.0.0.1:8080"];
    let mut real = items.clone();
    if items.values().any(is_marked) {
        real.retain(|key, value| {
            own.get(key) != Some(value)
                && !is_marked(value)
                && USUAL.iter().all(|usual| value != usual)
        });
    }
    real.keys().cloned().collect()
}

/// Returns whether a variable or a secret has only items that were made up.
pub(crate) fn is_made_up(items: &Items, own: &Items) -> bool {
    real_keys(items, own).is_empty()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::adapt::queries::of_job;

    fn job(template: &str) -> Value {
        let task = json!({ "Name": "t", "Templates": [{ "EmbeddedTmpl": template, "DestPath": "local/a" }] });
        json!({ "ID": "web", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] })
    }

    #[test]
    fn keys_beside_a_given_one_are_made_up_unless_they_are_misspelt() {
        for (given, actions, made_up, mistakes) in [
            ("mode", "{{ @mode }}", None, 0),
            ("mode", "{{ @mode }}{{ @token }}", Some("token"), 0),
            ("mode", "{{ @port }}", Some("port"), 0),
            ("port", "{{ @port }}{{ @token }}", Some("token"), 0),
            ("mode", "{{ if @debug }}a{{ end }}", None, 0),
            ("color", "{{ @colour }}", None, 1),
            ("user", "{{ @user }}{{ @users }}", Some("users"), 0),
        ] {
            for (function, prefix) in [
                ("nomadVar", "."),
                ("secret", ".Data."),
                ("secret", ".Data.data."),
            ] {
                let actions = actions.replace('@', prefix);
                let job = job(&format!(
                    "{{{{ with {function} `a/b` }}}}{actions}{{{{ end }}}}"
                ));
                let all = of_job(&job);
                let texts = BTreeMap::from([(given.to_owned(), "8080".to_owned())]);
                let mut items = of_texts(&texts);
                let variables = NomadVariables::from([("a/b".to_owned(), texts)]);
                // What was made up for one run is still an assumption in the next.
                for _ in 0..2 {
                    let mut changes = Changes::default();
                    let what = all[0].complete(&mut items, &variables, &all, &mut changes);
                    assert_eq!(
                        what,
                        made_up.map(|key| format!("made up `{key}`")),
                        "{actions}"
                    );
                    assert_eq!(changes.all().len(), mistakes, "{actions}");
                    assert_eq!(items[given], "8080");
                    assert!(made_up.map_or(items.len() == 1, |key| items.contains_key(key)));
                }
            }
        }
    }

    #[test]
    fn a_path_is_made_up_unless_it_is_misspelt() {
        for (read, given, is_made_up) in [
            ("nomad/jobs/wait", "nomad/jobs/waits", false),
            ("shop/db-host", "shop/DB_HOST", false),
            ("shop/apikey", "shop/api_key", false),
            ("shop/passwd", "shop/password", false),
            ("nomad/jobs/web", "nomad/jobs/api", true),
            ("nomad/jobs/web1", "nomad/jobs/web2", true),
            ("shop/db_port", "shop/db_host", true),
            ("shop/sizes", "shop/size", true),
        ] {
            let job = job(&format!("{{{{ key `{read}` }}}}{{{{ key `shop/size` }}}}"));
            let all = of_job(&job);
            assert_eq!(
                all[0].may_make_up_path([&given.to_owned()], &all),
                is_made_up,
                "{read}"
            );
        }
    }

    #[test]
    fn only_marked_items_count_as_made_up() {
        let (mut items, none) = (of_object(&json!({ "port": "8080" })), Items::new());
        assert!(!is_made_up(&items, &none));
        add_made_up(&mut items, Items::new());
        assert!(is_made_up(&items, &none));
        items.insert("user".to_owned(), "shop".into());
        assert!(!is_made_up(&items, &none));
    }
}
