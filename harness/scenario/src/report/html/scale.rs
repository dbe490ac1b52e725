//! Converts times to positions on the page, in percent of the run's length, and chooses the marks of the time
//! axis.

/// The possible distances between marks, in seconds.
const MARK_DISTANCES: [f64; 14] = [
    0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 1800.0,
];
/// The highest number of marks that fit on a phone's screen.
const MAX_MARKS: f64 = 7.0;

/// Converts the times of a run to positions in a chart.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scale {
    pub(super) end_ms: f64,
}

impl Scale {
    /// Creates the scale for a run with this length. A length of 0 is replaced, because it would cause a
    /// division by zero.
    pub(super) fn new(end_ms: f64) -> Self {
        Self {
            end_ms: end_ms.max(1.0),
        }
    }

    /// Returns the position of a time, in percent.
    pub(super) fn position(self, at_ms: f64) -> f64 {
        (at_ms / self.end_ms * 100.0).clamp(0.0, 100.0)
    }

    /// Returns the CSS for the position and width of a period. The width is never too small to be visible.
    pub(super) fn span(self, from_ms: f64, to_ms: f64) -> String {
        let from = self.position(from_ms);
        let width = (self.position(to_ms) - from).max(0.15);
        format!("left:{from:.3}%;width:{width:.3}%")
    }

    /// Returns an empty element that covers a period.
    pub(super) fn bar(self, class: &str, from_ms: f64, to_ms: f64) -> String {
        let span = self.span(from_ms, to_ms);
        format!("<i class=\"{class}\" style=\"{span}\"></i>")
    }

    /// Returns the marks of the axis, in seconds.
    pub(super) fn marks(self) -> Vec<f64> {
        let length = self.end_ms / 1_000.0;
        let step = MARK_DISTANCES
            .into_iter()
            .find(|step| length / step <= MAX_MARKS)
            .unwrap_or(length / MAX_MARKS);
        let mut marks = Vec::new();
        let mut mark = 0.0;
        // The last mark needs space for its label.
        while mark <= length * 0.97 {
            marks.push(mark);
            mark += step;
        }
        marks
    }
}

/// Formats the label of a mark.
pub(super) fn format_mark(seconds: f64) -> String {
    if seconds >= 120.0 {
        return format!("{:.0}:{:02.0}", (seconds / 60.0).floor(), seconds % 60.0);
    }
    let rounded = (seconds * 10.0).round() / 10.0;
    format!("{rounded} s")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_axis_has_few_and_round_marks() {
        assert_eq!(
            Scale::new(12_000.0).marks(),
            [0.0, 2.0, 4.0, 6.0, 8.0, 10.0]
        );
        assert_eq!(Scale::new(0.0).marks().len(), 1);
        for length in [300.0, 5_000.0, 61_000.0, 3_600_000.0, 90_000_000.0] {
            assert!(Scale::new(length).marks().len() <= 8, "{length}");
        }
        assert_eq!(
            (format_mark(0.2), format_mark(150.0)),
            ("0.2 s".into(), "2:30".into())
        );
    }

    #[test]
    fn times_outside_the_run_are_moved_to_its_edge() {
        let scale = Scale::new(1_000.0);
        assert_eq!(scale.position(2_000.0), 100.0);
        assert_eq!(scale.span(500.0, 500.0), "left:50.000%;width:0.150%");
    }
}
