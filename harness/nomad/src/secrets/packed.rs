//! Finds base64 in a text, because it may contain secrets.

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// Returns the parts of a text that decode to text or to gzip, each with its place. Only one level is decoded.
pub fn decoded_base64(text: &str) -> impl Iterator<Item = (Range<usize>, Vec<u8>)> {
    // Several long lines and the rest, as `base64` writes them, or a single word.
    let base64 = regex::regex!(
        r"(?<lines>[A-Za-z0-9+/]{60,}(?:\r?\n[ \t]*[A-Za-z0-9+/]{60,})*)(?:\r?\n[ \t]*[A-Za-z0-9+/]+)?={0,2}|[A-Za-z0-9+/]{8,}={0,2}"
    );
    base64.captures_iter(text).filter_map(|found| {
        // What looks like the rest may be the next word, such as `EOF`.
        let mut candidates = [found.get(0), found.name("lines")].into_iter().flatten();
        candidates.find_map(|candidate| Some((candidate.range(), decode(candidate.as_str())?)))
    })
}

fn decode(encoded: &str) -> Option<Vec<u8>> {
    let encoded: String = encoded.split_whitespace().collect();
    let bytes = STANDARD.decode(encoded).ok()?;
    let is_gzip = bytes.starts_with(&[0x1f, 0x8b]);
    (is_gzip || str::from_utf8(&bytes).is_ok()).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn base64_texts_are_decoded_with_their_positions() {
        let long = "server { enabled = true } ".repeat(6);
        let word = STANDARD.encode(&long);
        let multiline = format!("{}\n  {}\n  {}", &word[..76], &word[76..152], &word[152..]);
        for (word, inside) in [
            (STANDARD.encode("hunter2hunter2"), "hunter2hunter2"),
            (word, long.as_str()),
            (multiline, &long),
        ] {
            let text = format!("echo '{word}' | base64 -d > /etc/nomad.d/key\n");
            let found: Vec<_> = decoded_base64(&text).collect();
            assert_eq!(found, [(6..6 + word.len(), inside.into())], "{text}");
        }
        let none = "install -d /usr/local/share/ca-certificates\n";
        assert_eq!(decoded_base64(none).count(), 0);
    }

    #[test]
    fn a_last_line_of_any_length_is_decoded_and_the_next_word_is_not() {
        for length in 110..=171 {
            let inside = "x".repeat(length);
            let word = STANDARD.encode(&inside);
            let lines = word.as_bytes().chunks(76).map(String::from_utf8_lossy);
            let lines = Vec::from_iter(lines).join("\n");
            let text = format!("{lines}\nEOF\n");
            let found: Vec<_> = decoded_base64(&text).collect();
            assert_eq!(found, [(0..lines.len(), inside.into())], "{text}");
        }
    }
}
