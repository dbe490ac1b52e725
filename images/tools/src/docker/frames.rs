//! Parses the output of a container without a terminal. The engine sends it in frames, each with a
//! header that contains the stream and the length.

/// The stream of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// Standard output.
    Out,
    /// Standard error.
    Err,
}

/// The length of the header.
const HEADER: usize = 8;

/// Splits received bytes into frames.
#[derive(Debug, Default)]
pub struct Frames {
    buffer: Vec<u8>,
}

impl Frames {
    /// Adds bytes that the engine has sent.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the next frame; `None` if it is not complete yet.
    pub fn take(&mut self) -> Option<(Stream, Vec<u8>)> {
        let [stream, _, _, _, length @ ..] = *self.buffer.first_chunk::<HEADER>()?;
        let end = HEADER + usize::try_from(u32::from_be_bytes(length)).ok()?;
        let content = self.buffer.get(HEADER..end)?.to_vec();
        self.buffer.drain(..end);
        let stream = if stream == 2 {
            Stream::Err
        } else {
            Stream::Out
        };
        Some((stream, content))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_found_no_matter_how_the_bytes_are_split() {
        let sent = b"\x01\0\0\0\0\0\0\x02ab\x02\0\0\0\0\0\0\x01c";
        for size in 1..=sent.len() {
            let mut frames = Frames::default();
            let mut seen = Vec::new();
            for piece in sent.chunks(size) {
                frames.push(piece);
                seen.extend(std::iter::from_fn(|| frames.take()));
            }
            let expected = [(Stream::Out, b"ab".to_vec()), (Stream::Err, b"c".to_vec())];
            assert_eq!(seen, expected, "{size}");
        }
    }
}
