//! Addresses of resources and modules.

/// Removes the keys of all instances from an address: `module.a["x"].aws_instance.b[0]` becomes
/// `module.a.aws_instance.b`.
pub fn without_keys(address: &str) -> String {
    let mut text = String::new();
    let (mut in_key, mut in_quotes) = (false, false);
    let mut chars = address.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' if in_quotes => _ = chars.next(),
            '"' if in_key => in_quotes = !in_quotes,
            '[' | ']' if !in_quotes => in_key = c == '[',
            c if !in_key => text.push(c),
            _ => {}
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_keys_are_removed_whatever_they_contain() {
        for key in [
            "",
            "[0]",
            "[*]",
            r#"["a.b"]"#,
            r#"["]"]"#,
            r#"["["]"#,
            r#"["\"]\\"]"#,
        ] {
            let address = format!("module.a{key}.aws_instance.b{key}");
            assert_eq!(without_keys(&address), "module.a.aws_instance.b", "{key}");
        }
    }
}
