//! Decodes files that should be UTF-8 text.

/// Decodes a job file or a file with values. Bytes that are not valid UTF-8 become `\u{fffd}`, as on a
/// Nomad cluster.
///
/// # Errors
/// If the text is UTF-16, which Nomad does not support. The message says what to do.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    // The first character of such a file is always ASCII, so one of its two bytes is zero.
    let is_utf16 = match bytes.as_slice() {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => true,
        [0, other, ..] | [other, 0, ..] => *other != 0,
        _ => false,
    };
    if is_utf16 {
        return Err(
            "it is UTF-16 from line 1 on, and Nomad reads UTF-8 only: save it as UTF-8".to_owned(),
        );
    }
    String::from_utf8(bytes).or_else(|error| {
        let bytes = error.into_bytes();
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf_16_is_rejected_and_latin_1_is_accepted() {
        let text = "job \"é\" {}";
        assert_eq!(decode(text.into()).as_deref(), Ok(text));
        assert_eq!(
            decode(b"# caf\xe9\n".to_vec()).as_deref(),
            Ok("# caf\u{fffd}\n")
        );
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for wide in [[&[0xff, 0xfe], &*little].concat(), little, big] {
            let why = decode(wide).unwrap_err();
            assert!(why.contains("save it as UTF-8"), "{why}");
        }
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
        assert_eq!(decode(vec![0; 3]).as_deref(), Ok("\0\0\0"));
    }
}
