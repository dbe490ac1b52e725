//! Summarizes the requests of a workload over time in slices: how many succeeded and failed, and how
//! long they took. Single requests are not stored, because the report of an hour must fit on one page.

use serde::{Deserialize, Serialize};

use crate::measure::quantile;

/// Possible lengths of a slice in milliseconds. The first one is used that gives at most [`SLICES_MAX`]
/// slices.
const WIDTHS: [f64; 10] = [
    100.0, 200.0, 250.0, 500.0, 1_000.0, 2_000.0, 5_000.0, 10_000.0, 30_000.0, 60_000.0,
];
/// The number of slices that a page can show.
const SLICES_MAX: f64 = 240.0;

/// One request of a workload.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RequestSample {
    /// When it ended, in milliseconds since the start of the run.
    pub at_ms: f64,
    /// How long it took; `None` if it failed.
    pub took_ms: Option<f64>,
}

/// The requests of a workload over time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RequestSeries {
    /// A description of the requests, e.g. `requests to whoami`.
    pub name: String,
    /// The length of a slice.
    pub slice_ms: f64,
    /// The slices, oldest first, without gaps.
    pub slices: Vec<RequestBucket>,
}

/// The requests of a workload that ended in one slice of time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RequestBucket {
    /// When the slice begins, in milliseconds since the start of the run.
    pub from_ms: f64,
    /// The number of successful requests.
    pub ok: usize,
    /// The number of failed requests.
    pub failed: usize,
    /// The median duration of successful requests.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub p50_ms: Option<f64>,
    /// The longest duration of successful requests.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub worst_ms: Option<f64>,
}

impl RequestSeries {
    /// Divides the requests into slices. The start of the first slice is a multiple of the length.
    pub fn of(name: impl Into<String>, mut samples: Vec<RequestSample>) -> Self {
        samples.sort_by(|a, b| a.at_ms.total_cmp(&b.at_ms));
        let first = samples.first().map_or(0.0, |sample| sample.at_ms);
        let last = samples.last().map_or(0.0, |sample| sample.at_ms);
        let slice_ms = WIDTHS
            .into_iter()
            .find(|width| (last - first) / width <= SLICES_MAX)
            .unwrap_or(WIDTHS[9]);
        let mut series = Self {
            name: name.into(),
            slice_ms,
            slices: Vec::new(),
        };
        let mut from_ms = (first / slice_ms).floor() * slice_ms;
        let mut rest = samples.as_slice();
        while !rest.is_empty() {
            let end = rest.partition_point(|sample| sample.at_ms < from_ms + slice_ms);
            series.slices.push(slice(from_ms, &rest[..end]));
            rest = &rest[end..];
            from_ms += slice_ms;
        }
        series
    }
}

fn slice(from_ms: f64, samples: &[RequestSample]) -> RequestBucket {
    let mut took: Vec<f64> = samples.iter().filter_map(|sample| sample.took_ms).collect();
    took.sort_by(f64::total_cmp);
    RequestBucket {
        from_ms,
        ok: took.len(),
        failed: samples.len() - took.len(),
        p50_ms: quantile(&took, 0.5),
        worst_ms: took.last().copied(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples(all: &[(f64, Option<f64>)]) -> Vec<RequestSample> {
        let sample = |&(at_ms, took_ms)| RequestSample { at_ms, took_ms };
        all.iter().map(sample).collect()
    }

    #[test]
    fn each_request_is_in_the_right_slice_and_gaps_are_empty_slices() {
        let series = RequestSeries::of(
            "writes",
            samples(&[
                (350.0, Some(9.0)),
                (120.0, Some(1.0)),
                (130.0, None),
                (199.9, Some(5.0)),
            ]),
        );
        let counts: Vec<_> = series
            .slices
            .iter()
            .map(|slice| (slice.from_ms, slice.ok, slice.failed))
            .collect();
        assert_eq!(counts, [(100.0, 2, 1), (200.0, 0, 0), (300.0, 1, 0)]);
        assert_eq!(series.slices[0].worst_ms, Some(5.0));
        assert_eq!(series.slices[1].p50_ms, None);
    }

    #[test]
    fn a_long_run_has_longer_slices_with_all_requests() {
        let all = (0..7200).map(|n| (f64::from(n) * 500.0, Some(1.0)));
        let series = RequestSeries::of("writes", samples(&all.collect::<Vec<_>>()));
        assert!(series.slices.len() <= 241, "{}", series.slices.len());
        let count: usize = series.slices.iter().map(|slice| slice.ok).sum();
        assert_eq!(count, 7200);
        assert_eq!(RequestSeries::of("none", Vec::new()).slices, []);
    }
}
