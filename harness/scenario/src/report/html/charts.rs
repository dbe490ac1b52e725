//! Draws the two charts of a workload: the numbers of successful and failed requests, and how long the
//! successful ones took.

use rehearse_nomad::timeline::{RequestBucket, RequestSeries};

use super::lanes::lane;
use super::scale::Scale;
use super::{escaped_with_code, format_ms};

pub(super) fn lanes(scale: Scale, series: &RequestSeries) -> String {
    counts(scale, series) + &latencies(scale, series)
}

fn svg(inside: &str) -> String {
    format!(
        "<svg viewBox=\"0 0 1000 100\" preserveAspectRatio=\"none\" aria-hidden=\"true\">\
         {inside}</svg>"
    )
}

/// Returns the left and right edge of a slice, on a scale from 0 to 1000.
fn edges(scale: Scale, series: &RequestSeries, slice: &RequestBucket) -> (f64, f64) {
    let left = scale.position(slice.from_ms);
    let right = scale.position(slice.from_ms + series.slice_ms);
    (left * 10.0, right * 10.0)
}

#[expect(
    clippy::cast_precision_loss,
    reason = "requests of one slice stay far below 2^53"
)]
fn counts(scale: Scale, series: &RequestSeries) -> String {
    let most = series
        .slices
        .iter()
        .map(|slice| slice.ok + slice.failed)
        .max();
    let most = most.unwrap_or(0).max(1) as f64;
    let (mut ok, mut failed) = (String::new(), String::new());
    for slice in &series.slices {
        let (left, right) = edges(scale, series, slice);
        let good = 96.0 * slice.ok as f64 / most;
        let bad = 96.0 * slice.failed as f64 / most;
        if slice.ok > 0 {
            ok.push_str(&rectangle(left, right, 0.0, good));
        }
        if slice.failed > 0 {
            // A minimum height makes a single failure among thousands of requests visible.
            failed.push_str(&rectangle(left, right, good, good + bad.max(4.0)));
        }
    }
    let inside = format!("<path class=\"ok\" d=\"{ok}\"/><path class=\"failed\" d=\"{failed}\"/>");
    // The label has no totals. The measurements have them.
    let failures = if failed.is_empty() {
        ""
    } else {
        " and <b>failed</b>"
    };
    let label = format!(
        "{}<small><b class=\"ok\">successful</b>{failures}, up to {:.0}/s</small>",
        escaped_with_code(&series.name),
        most * 1_000.0 / series.slice_ms
    );
    lane(&label, "counts", &svg(&inside))
}

fn rectangle(left: f64, right: f64, from: f64, to: f64) -> String {
    let (low, high) = (100.0 - from, (100.0 - to).max(0.0));
    format!("M{left:.1} {low:.1}V{high:.1}H{right:.1}V{low:.1}Z")
}

fn latencies(scale: Scale, series: &RequestSeries) -> String {
    let (mut lowest, mut highest) = (f64::MAX, 0.0_f64);
    for slice in &series.slices {
        lowest = lowest.min(slice.p50_ms.unwrap_or(lowest));
        highest = highest.max(slice.worst_ms.unwrap_or(highest));
    }
    if highest <= 0.0 {
        return String::new();
    }
    let (low, high) = (
        (lowest / 1.3).max(0.01).ln(),
        (highest * 1.3).max(0.02).ln(),
    );
    let height = |ms: f64| 100.0 - 100.0 * (ms.max(0.01).ln() - low) / (high - low).max(0.1);
    let inside = format!(
        "<path class=\"worst\" d=\"{}\"/><path class=\"half\" d=\"{}\"/>",
        stepped_line(scale, series, |slice| slice.worst_ms.map(height)),
        stepped_line(scale, series, |slice| slice.p50_ms.map(height))
    );
    let label = format!(
        "<small>latency of successful requests: <b class=\"half\">median</b> and \
         <b class=\"worst\">slowest</b>, {} to {}</small>",
        format_ms(lowest),
        format_ms(highest)
    );
    lane(&label, "latency", &svg(&inside))
}

/// Returns an SVG path with one step for each slice. It has a gap where a slice has no height.
fn stepped_line(
    scale: Scale,
    series: &RequestSeries,
    height_of: impl Fn(&RequestBucket) -> Option<f64>,
) -> String {
    let mut path = String::new();
    let mut before: Option<f64> = None;
    for slice in &series.slices {
        let (left, right) = edges(scale, series, slice);
        let height = height_of(slice);
        match (before, height) {
            (None, Some(y)) => path.push_str(&format!("M{left:.1} {y:.1}H{right:.1}")),
            (Some(_), Some(y)) => path.push_str(&format!("V{y:.1}H{right:.1}")),
            (_, None) => {}
        }
        before = height;
    }
    path
}
