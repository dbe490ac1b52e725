//! Converts byte offsets in a job file to line and column numbers, which begin with 1.

/// The text of a job file, with the positions of its lines.
pub struct LineIndex<'a> {
    text: &'a str,
    line_starts: Vec<usize>,
}

impl<'a> LineIndex<'a> {
    /// Finds the lines of `text`.
    pub fn new(text: &'a str) -> Self {
        let line_starts = std::iter::once(0)
            .chain(text.match_indices('\n').map(|(at, _)| at + 1))
            .collect();
        Self { text, line_starts }
    }

    /// Returns the line and column of a byte offset. Columns are counted in characters.
    pub fn position(&self, offset: usize) -> (usize, usize) {
        let line = self.line_starts.partition_point(|start| *start <= offset);
        let start = self.line_starts[line - 1];
        let column = self
            .text
            .get(start..offset)
            .map_or(offset - start, |before| before.chars().count());
        (line, column + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_become_lines_and_columns_from_one() {
        let lines = LineIndex::new("job \"ä\" {\n  count = 1\n}\n");
        assert_eq!(lines.position(0), (1, 1));
        // `ä` has two bytes, but is one column.
        assert_eq!(lines.position(7), (1, 7));
        assert_eq!(lines.position(13), (2, 3));
    }
}
