//! Parses MIME messages like Python's email package, which cloud-init uses: a line that is not a header
//! ends the headers, and the last part needs no boundary after it.

/// Maximum depth of nested messages.
const DEPTH_MAX: usize = 5;

/// A message, or a part of one.
pub(crate) struct Message {
    /// Names in lower case, with values.
    headers: Vec<(String, String)>,
    pub(crate) body: Body,
    /// Line at which the body begins, from 0, counted in the complete text.
    pub(crate) first_line: usize,
}

pub(crate) enum Body {
    Text(String),
    Parts(Vec<Message>),
    /// Several parts, but no boundary is defined.
    NoBoundary,
    /// It cannot be decoded. Contains a description of it for messages.
    Undecoded(&'static str),
}

impl Message {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.headers.iter();
        let found = headers.find(|(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Returns its type in lower case; `text/plain` if it has none.
    pub(crate) fn kind(&self) -> String {
        let header = self.header("content-type").unwrap_or_default();
        let kind = header.split(';').next().unwrap_or_default();
        let kind = kind.trim().to_lowercase();
        match kind.matches('/').count() {
            1 => kind,
            _ => "text/plain".to_owned(),
        }
    }

    /// Returns its file name, with only the characters that cloud-init keeps.
    pub(crate) fn file_name(&self) -> Option<String> {
        let name_in_header = self
            .header("content-disposition")
            .and_then(|header| parameter(header, "filename"))
            .or_else(|| parameter(self.header("content-type")?, "name"))?;
        let name: String = name_in_header
            .replace('/', "_")
            .chars()
            .filter(|c| c.is_ascii_alphanumeric() || "_-.()".contains(*c))
            .collect();
        Some(name).filter(|name| !name.is_empty())
    }
}

/// Returns whether a part of this type must be decompressed first.
pub(crate) fn is_zipped(kind: &str) -> bool {
    let words = [
        "gzip",
        "gzipped",
        "gzip-compressed",
        "x-compress",
        "x-compressed",
    ];
    let more = ["x-gunzip", "x-gzip", "x-gzip-compressed"];
    let kind = kind.strip_prefix("application/");
    kind.is_some_and(|kind| words.contains(&kind) || more.contains(&kind))
}

/// Parses a message. `first` is the number of its first line in the complete text, from 0.
pub(crate) fn read(lines: &[&str], first: usize) -> Message {
    read_at(lines, first, 0)
}

fn read_at(lines: &[&str], first: usize, depth: usize) -> Message {
    let mut headers: Vec<(String, String)> = Vec::new();
    let mut at = 0;
    while let Some(line) = lines.get(at) {
        if line.starts_with([' ', '\t']) && !line.trim().is_empty() && at > 0 {
            if let Some((_, value)) = headers.last_mut() {
                value.push(' ');
                value.push_str(line.trim());
            }
        } else if let Some((name, value)) = header(line) {
            headers.push((name, value));
        } else {
            break;
        }
        at += 1;
    }
    // An empty line separates headers and body. Any other line belongs to the body.
    if lines.get(at).is_some_and(|line| line.trim().is_empty()) {
        at += 1;
    }
    let mut message = Message {
        headers,
        body: Body::NoBoundary,
        first_line: first + at,
    };
    message.body = body(&message, &lines[at..], depth);
    message
}

fn header(line: &str) -> Option<(String, String)> {
    let (name, value) = line.split_once(':')?;
    let is_valid = !name.is_empty() && name.chars().all(|c| c.is_ascii_graphic());
    is_valid.then(|| (name.to_lowercase(), value.trim().to_owned()))
}

fn body(message: &Message, lines: &[&str], depth: usize) -> Body {
    let kind = message.kind();
    if kind.starts_with("multipart/") && depth < DEPTH_MAX {
        let content_type = message.header("content-type").unwrap_or_default();
        return match parameter(content_type, "boundary") {
            Some(boundary) => parts(lines, &boundary, message.first_line, depth),
            None => Body::NoBoundary,
        };
    }
    let text = format!("{}\n", lines.join("\n").trim_end_matches(['\r', '\n']));
    let encoding = message.header("content-transfer-encoding");
    let encoding = encoding.unwrap_or_default().to_lowercase();
    if encoding == "quoted-printable" {
        return Body::Undecoded("a part with the encoding `quoted-printable`");
    }
    let bytes = match encoding.as_str() {
        "base64" => match super::cloud_config::decode_base64(&text) {
            Some(bytes) => bytes,
            None => return Body::Undecoded("a part with invalid base64"),
        },
        _ => text.into_bytes(),
    };
    let text = if is_zipped(&kind) {
        crate::aws::gunzip(&bytes)
    } else {
        String::from_utf8(bytes).ok()
    };
    text.map_or(Body::Undecoded("a part that is not text"), Body::Text)
}

fn parts(lines: &[&str], boundary: &str, first: usize, depth: usize) -> Body {
    let delimiter = format!("--{boundary}");
    let end = format!("{delimiter}--");
    let mut found = Vec::new();
    let mut begin = None;
    for (at, line) in lines.iter().enumerate() {
        let line = line.trim_end();
        if line != delimiter && line != end {
            continue;
        }
        if let Some(begin) = begin {
            found.push(read_at(&lines[begin..at], first + begin, depth + 1));
        }
        begin = (line != end).then_some(at + 1);
        if line == end {
            return Body::Parts(found);
        }
    }
    if let Some(begin) = begin {
        found.push(read_at(&lines[begin..], first + begin, depth + 1));
    }
    Body::Parts(found)
}

/// Returns a parameter of a header, e.g. `boundary="B"`.
fn parameter(header: &str, name: &str) -> Option<String> {
    let mut pairs = header
        .split(';')
        .skip(1)
        .filter_map(|part| part.split_once('='));
    pairs.find_map(|(key, value)| {
        let value = value.trim().trim_matches('"');
        (key.trim().eq_ignore_ascii_case(name) && !value.is_empty()).then(|| value.to_owned())
    })
}
