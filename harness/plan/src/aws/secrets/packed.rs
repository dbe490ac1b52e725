//! Finds text in base64, compressed or not, because it may contain secrets.

use std::ops::Range;

/// Returns the decoded parts of a text, each with its place. Only one level is decoded.
pub(crate) fn decoded_base64(text: &str) -> impl Iterator<Item = (Range<usize>, String)> {
    // Text in base64: a single line, or several long ones, as `base64` writes them.
    let base64 = regex::regex!(r"(?:[A-Za-z0-9+/]{60,}\r?\n[ \t]*)*[A-Za-z0-9+/]{10,}={0,2}");
    base64.find_iter(text).filter_map(|found| {
        let bytes = crate::aws::cloud_config::decode_base64(found.as_str())?;
        let inside = crate::aws::gunzip(&bytes).or_else(|| String::from_utf8(bytes).ok())?;
        Some((found.range(), inside))
    })
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    #[test]
    fn base64_texts_are_decoded_with_their_positions() {
        let long = "server { enabled = true } ".repeat(6);
        let word = STANDARD.encode(&long);
        let multiline = format!("{}\n  {}\n  {}", &word[..76], &word[76..152], &word[152..]);
        let zipped = STANDARD.encode(rehearse_hcl::functions::gzip(&long).unwrap());
        for (word, inside) in [
            (STANDARD.encode("hunter2hunter2"), "hunter2hunter2"),
            (word, long.as_str()),
            (multiline, &long),
            (zipped, &long),
        ] {
            let text = format!("echo '{word}' | base64 -d > /etc/nomad.d/key\n");
            let found: Vec<_> = decoded_base64(&text).collect();
            assert_eq!(found, [(6..6 + word.len(), inside.to_owned())], "{text}");
        }
        let none = "install -d /usr/local/share/ca-certificates\n";
        assert_eq!(decoded_base64(none).count(), 0);
    }
}
