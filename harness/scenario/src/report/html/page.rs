//! The common frame of all pages.

use rehearse_nomad::escape::html as escaped;

/// Returns a complete page. Its content security policy forbids scripts and external files, so a script that
/// somehow got into the page, e.g. in a name, would not run.
pub fn page(title: &str, body: &str) -> String {
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; \
         style-src 'unsafe-inline'\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n<title>{}</title>\n\
         <style>\n{}</style>\n</head>\n<body>\n<main>\n{body}</main>\n\
         <footer>rehearse {}</footer>\n</body>\n</html>\n",
        escaped(title),
        include_str!("style.css"),
        env!("CARGO_PKG_VERSION"),
    )
}

/// Like [`escaped`], but formats text between backticks as code.
pub fn escaped_with_code(raw: &str) -> String {
    let (mut html, mut rest) = (String::new(), raw);
    while let Some((before, after)) = rest.split_once('`')
        && let Some((code, after)) = after.split_once('`')
    {
        html += &format!("{}<code>{}</code>", escaped(before), escaped(code));
        rest = after;
    }
    // A single backtick is shown as it is.
    html + &escaped(rest)
}

/// Formats a duration, e.g. `83 ms`, `1.93 s` or `4 min 10 s`.
pub fn format_ms(ms: f64) -> String {
    if ms < 10.0 && ms.fract() != 0.0 {
        format!("{ms:.1} ms")
    } else if ms < 1_000.0 {
        format!("{ms:.0} ms")
    } else if ms < 10_000.0 {
        format!("{:.2} s", ms / 1_000.0)
    } else if ms < 120_000.0 {
        format!("{:.1} s", ms / 1_000.0)
    } else {
        let seconds = (ms / 1_000.0).round();
        format!(
            "{:.0} min {:.0} s",
            (seconds / 60.0).floor(),
            seconds % 60.0
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_between_backticks_is_shown_as_code() {
        assert_eq!(escaped_with_code("a `b<` c"), "a <code>b&lt;</code> c");
        assert_eq!(escaped_with_code("a ` b"), "a ` b");
        assert_eq!(escaped_with_code("`a``b`"), "<code>a</code><code>b</code>");
    }

    #[test]
    fn times_are_formatted_for_people() {
        let formatted: Vec<_> = [0.0, 2.34, 83.2, 1934.0, 12_340.0, 250_000.0]
            .into_iter()
            .map(format_ms)
            .collect();
        assert_eq!(
            formatted,
            ["0 ms", "2.3 ms", "83 ms", "1.93 s", "12.3 s", "4 min 10 s"]
        );
    }
}
