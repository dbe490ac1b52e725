//! Recognises templates of Levant and Nomad Pack, which are not job files yet.

use std::sync::LazyLock;

use regex::Regex;

/// The beginning of an action. Tests of the shell and tables of TOML begin with `[[`, too.
static ACTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\[\[-?\s*(\.[A-Za-z_]|(var|meta|template|if|range|with|or|env|consulKey)\s)")
        .expect("it is valid")
});

/// If a file is a template, returns the offset of its first action, and a message that says how to render it.
#[must_use]
pub fn find(file: &str, text: &str) -> Option<(usize, String)> {
    // Nomad's own templates may use these marks.
    let at = ACTION
        .find(text)
        .filter(|_| !text.contains("left_delimiter"))?
        .start();
    let message = match file
        .rsplit_once("/templates/")
        .filter(|_| file.ends_with(".tpl"))
    {
        Some((pack, _)) => format!(
            "`[[ ]]` shows a template of a Nomad Pack: name its folder `{pack}`, and `nomad-pack render` renders it"
        ),
        None => format!(
            "`[[ ]]` shows a template that is not rendered: use `levant render {} | rehearse job check -`, or for a pack, `nomad-pack render`",
            if file.contains(' ') { "FILE" } else { file }
        ),
    };
    Some((at, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_are_told_from_other_double_brackets() {
        for (text, is_template) in [
            ("count = [[ .count ]]", true),
            ("[[- var \"count\" . -]]", true),
            ("if [[ -f $A ]]; then", false),
            ("[[inputs.cpu]]", false),
            (
                "left_delimiter = \"[[\"\ndata = \"[[ env \\\"A\\\" ]]\"",
                false,
            ),
        ] {
            assert_eq!(find("a.nomad", text).is_some(), is_template, "{text}");
        }
    }
}
