//! The parts of a URL that may give access to something.

use regex::{Captures, Regex};

use super::MASK;

/// A password may contain `@`, so the login ends at the last one before the path.
fn url() -> &'static Regex {
    regex::regex!(
        r#"(?<scheme>[a-zA-Z][a-zA-Z0-9+.-]*://)(?:(?<login>[^\s/"]*)@)?(?<host>[^\s/?#"]*)(?<path>[^\s?"]*)(?:\?(?<query>[^\s"]*))?"#
    )
}

/// Returns the password of an address such as `postgres://app:PASSWORD@db/shop`.
pub fn password_in(text: &str) -> Option<&str> {
    let login = url().captures(text)?.name("login")?;
    Some(login.as_str().split_once(':')?.1)
}

/// Returns the password of each URL in a text, or else its whole login, and the values of its query.
pub(super) fn secret_parts(text: &str) -> impl Iterator<Item = &str> {
    url().captures_iter(text).flat_map(|found| {
        let login = found.name("login").map(|login| after(':', login.as_str()));
        let query = found.name("query").into_iter();
        let parameters = query.flat_map(|query| query.as_str().split('&'));
        parameters
            .map(|parameter| after('=', parameter))
            .chain(login)
    })
}

fn after(separator: char, text: &str) -> &str {
    text.split_once(separator).map_or(text, |(_, rest)| rest)
}

fn has_more_than_host(found: &Captures<'_>) -> bool {
    found.name("login").or(found.name("query")).is_some() || found["path"].len() > "/".len()
}

/// Returns the URLs of a text that have a login, a path or a query.
pub(super) fn with_more_than_host(text: &str) -> impl Iterator<Item = &str> {
    let urls = url().captures_iter(text).filter(has_more_than_host);
    urls.map(|found| found.get_match().as_str())
}

/// Returns a text with `https://HOST/(secret)` in place of each URL that has more than a host.
pub fn with_hosts_only(text: &str) -> String {
    let shortened = url().replace_all(text, |found: &Captures<'_>| {
        if has_more_than_host(found) {
            format!("{}{}/{MASK}", &found["scheme"], &found["host"])
        } else {
            found[0].to_owned()
        }
    });
    shortened.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_host_of_a_url_is_left() {
        for (text, parts, shown) in [
            (
                "https://TOKEN@a.test",
                &["TOKEN"][..],
                "https://a.test/(secret)",
            ),
            (
                "db://me:p@ss@a:5432/shop",
                &["p@ss"],
                "db://a:5432/(secret)",
            ),
            ("x=http://a?k=1&v y", &["1", "v"], "x=http://a/(secret) y"),
            ("https://a.test/hooks/TOKEN", &[], "https://a.test/(secret)"),
            (
                "https://a.test/ me@a.test",
                &[],
                "https://a.test/ me@a.test",
            ),
        ] {
            assert_eq!(Vec::from_iter(secret_parts(text)), parts, "{text}");
            assert_eq!(with_hosts_only(text), shown);
        }
    }
}
