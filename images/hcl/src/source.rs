//! Source files and positions in them. All values that are read have the file and line from which they
//! come.

use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, OnceLock};

use hcl_edit::expr::Expression;
use hcl_edit::structure::Body;
use regex::Regex;
use serde::{Deserialize, Serialize};

use super::provenance::LineSites;
use super::{duplicates, encoding, text};

/// A position in a file, or an option of the command line, which has no lines.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Site {
    /// The path of the file (`terraform/main.tf`), or the option (`--var size`).
    pub file: PathBuf,
    /// The line, from 1; 0 for an option.
    pub line: usize,
    /// The column in characters, from 1; 0 for an option.
    pub column: usize,
}

impl Site {
    /// Returns the beginning of a file.
    pub fn start_of(file: &Path) -> Self {
        Self::line_of(file, 1)
    }

    /// Returns the beginning of a line.
    pub fn line_of(file: &Path, line: usize) -> Self {
        Self {
            file: file.to_owned(),
            line,
            column: 1,
        }
    }

    /// Returns an option of the command line, or an environment variable.
    pub fn option(name: &str) -> Self {
        Self {
            file: PathBuf::from(name),
            line: 0,
            column: 0,
        }
    }

    /// Returns the position with its column, for errors.
    pub fn exact(&self) -> String {
        match self.line {
            0 => self.to_string(),
            _ => format!("{self}:{}", self.column),
        }
    }
}

impl fmt::Display for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => write!(f, "{}", self.file.display()),
            line => write!(f, "{}:{line}", self.file.display()),
        }
    }
}

/// A text with a syntax error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}:{}:{}: {message}", site.file.display(), site.line, site.column)]
pub struct SyntaxError {
    pub site: Site,
    /// What was expected.
    pub message: String,
}

/// The text of a file.
#[derive(Debug)]
pub struct Source {
    /// The path of the file.
    pub path: PathBuf,
    pub text: String,
}

impl Source {
    /// Returns a text with the path for messages.
    pub fn new(path: impl Into<PathBuf>, text: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            text: text.into(),
        }
    }

    /// Reads a file. Like Terraform, it ignores a byte order mark.
    ///
    /// Fails with errors of the operating system, and a text that is not UTF-8.
    pub fn read(path: &Path) -> std::io::Result<Arc<Self>> {
        Ok(Arc::new(Self::new(path, encoding::read_text(path)?)))
    }

    /// Returns the position of a byte in the text.
    pub fn site(&self, offset: usize) -> Site {
        Lines::of(&self.text).site(self, offset)
    }
}

/// The offsets at which the lines of a text begin.
#[derive(Debug)]
pub(crate) struct Lines(Vec<usize>);

impl Lines {
    pub(crate) fn of(text: &str) -> Self {
        let ends = text.match_indices('\n').map(|(at, _)| at + 1);
        Self(std::iter::once(0).chain(ends).collect())
    }

    /// Returns the line of a byte in the text, from 1.
    fn line(&self, offset: usize) -> usize {
        self.0.partition_point(|begin| *begin <= offset)
    }

    /// Returns the position of a byte in the text.
    pub(crate) fn site(&self, source: &Source, offset: usize) -> Site {
        let before = source.text.get(..offset).unwrap_or(&source.text);
        let line = self.line(before.len());
        let start = self.0.get(line - 1).copied().unwrap_or(0);
        Site {
            file: source.path.clone(),
            line,
            column: before[start..].chars().count() + 1,
        }
    }
}

/// The beginning of an expression's text. Expressions in templates are parsed from parts of a file, and
/// their spans are relative to the part.
#[derive(Clone, Debug)]
pub struct Origin {
    /// The file.
    pub source: Arc<Source>,
    /// The offset of the part in the file, in bytes.
    pub base: usize,
    /// Only computed once for all parts, because each value has a position.
    lines: Arc<OnceLock<Lines>>,
    /// If the text is a value and not a file: where its lines were written.
    written: Option<LineSites>,
}

impl Origin {
    /// Returns the origin of a whole file.
    pub fn whole(source: Arc<Source>) -> Self {
        Self {
            source,
            base: 0,
            lines: Arc::default(),
            written: None,
        }
    }

    /// Returns the origin of a template that is a value. Its errors are reported in `file`. `written` has the places
    /// of its lines, if they are known.
    pub fn of_value(text: String, file: &Path, written: Option<LineSites>) -> Self {
        Self {
            written: Some(written.unwrap_or_default()),
            ..Self::whole(Arc::new(Source::new(file, text)))
        }
    }

    /// Returns the line in which a byte of the part was written.
    pub(crate) fn written_at(&self, offset: usize) -> Option<Site> {
        let lines = self.lines.get_or_init(|| Lines::of(&self.source.text));
        let line = lines.line(self.base + offset);
        match &self.written {
            Some(sites) => sites.get(line - 1)?.clone(),
            None => Some(Site::line_of(&self.source.path, line)),
        }
    }

    /// Returns the position of a span in the part.
    pub fn site(&self, span: Option<Range<usize>>) -> Site {
        let lines = self.lines.get_or_init(|| Lines::of(&self.source.text));
        lines.site(&self.source, self.base + span.map_or(0, |span| span.start))
    }

    /// Returns the text of a span in the part.
    pub(crate) fn text(&self, span: Range<usize>) -> &str {
        self.source
            .text
            .get(self.base + span.start..self.base + span.end)
            .unwrap_or_default()
    }

    /// Returns the origin of a part that begins `offset` bytes after this one.
    pub fn inner(&self, offset: usize) -> Self {
        Self {
            base: self.base + offset,
            ..self.clone()
        }
    }
}

/// Parses a file's text as HCL.
///
/// Fails at the first character that does not match, with line and column.
pub fn parse_body(source: &Source) -> Result<Body, SyntaxError> {
    with_masks(&source.text, text::parse_body).map_err(|error| error.in_file(&source.path))
}

/// Matches a number.
static NUMBER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?").expect("a valid pattern")
});

/// Parses a text with syntax that Terraform supports, but the parser does not: numbers that are too
/// large for the parser, and duplicate keys in an object. They are replaced with a mask of the same
/// length, so that all positions stay the same. `eval` reads the original from the source.
pub(crate) fn with_masks<T>(
    text: &str,
    parse: impl Fn(&str) -> Result<T, text::SyntaxError>,
) -> Result<T, text::SyntaxError> {
    let mut masked = None;
    let mut keys = duplicates::Masks::default();
    loop {
        match parse(masked.as_deref().unwrap_or(text)) {
            Ok(parsed) => return Ok(parsed),
            Err(error) => {
                let known = masked.as_deref().unwrap_or(text);
                let next = if error.message.contains("unique object key") {
                    keys.without(known, error.offset)
                } else {
                    without_number_at(known, error.offset)
                };
                match next {
                    Some(next) => masked = Some(next),
                    None => return Err(error),
                }
            }
        }
    }
}

/// Parses the whole text from an offset on as one value.
pub fn parse_value(source: &Source, offset: usize) -> Result<Expression, SyntaxError> {
    let text = source.text[offset..].trim_end();
    with_masks(text, text::parse_expr).map_err(|error| SyntaxError {
        site: source.site(offset + error.offset),
        message: error.message,
    })
}

/// Replaces a number with 1 that begins in the line at an offset, if it is too large for the parser.
fn without_number_at(text: &str, offset: usize) -> Option<String> {
    let offset = offset.min(text.len());
    let start = text.get(..offset)?.rfind('\n').map_or(0, |at| at + 1);
    let too_large = |number: &str| {
        let whole = number.bytes().all(|byte| byte.is_ascii_digit());
        if whole {
            number.parse::<u64>().is_err()
        } else {
            number.parse::<f64>().is_ok_and(f64::is_infinite)
        }
    };
    let numbers = NUMBER.find_iter(text.get(start..)?);
    let number = numbers
        .take_while(|found| start + found.start() <= offset)
        .find(|found| start + found.end() >= offset && too_large(found.as_str()))?;
    let (begin, end) = (start + number.start(), start + number.end());
    let one = format!("1e{}", "0".repeat(end - begin - 2));
    Some(format!("{}{one}{}", &text[..begin], &text[end..]))
}

/// An expression with its position.
#[derive(Clone, Debug)]
pub struct Code {
    pub expr: Expression,
    /// The origin to which its spans are relative.
    pub origin: Origin,
}

/// Parses the first `length` bytes of a part of a file as an expression. Line breaks have no meaning in
/// it, as between the braces of a template.
///
/// Fails at the first character that does not match, with line and column.
pub(crate) fn parse_expression(origin: &Origin, length: usize) -> Result<Code, SyntaxError> {
    // The parser only ignores line breaks between parentheses, so these are added. Therefore, spans
    // begin one byte before the part. This byte always exists, because it is the opening brace of the
    // template.
    let text = format!("({})", origin.text(0..length));
    match with_masks(&text, text::parse_expr) {
        Ok(expr) => Ok(Code {
            expr,
            origin: Origin {
                base: origin.base.saturating_sub(1),
                ..origin.clone()
            },
        }),
        Err(error) => Err(SyntaxError {
            site: origin
                .source
                .site(origin.base + error.offset.saturating_sub(1).min(length)),
            message: error.message,
        }),
    }
}
