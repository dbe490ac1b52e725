//! Shows the measurements of a run, each as a bar with its limits.

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::measure::Measure;

use super::format_ms;
use super::tables::{enclosed, section};
use crate::report::text::{format_limits, format_number};

pub(super) fn measures(all: &[Measure]) -> String {
    // Measurements with limits come first.
    let (limited, unlimited): (Vec<_>, Vec<_>) =
        all.iter().partition(|measure| is_limited(measure));
    let mut html = String::new();
    for group in [limited, unlimited] {
        let rows: String = group.into_iter().map(row).collect();
        html += &enclosed("<div class=\"measures\">\n", &rows, "</div>\n");
    }
    section("Measured", &html)
}

/// The measurements whose names alone say too little. A name may begin with that of a job or a region.
const LABELS: [(&str, &str); 19] = [
    ("deploy_ms", "first deployment"),
    ("rollout_ms", "rollout"),
    ("drain_ms", "drain"),
    ("leaderless_ms", "time without a leader"),
    ("node_down_ms", "until the node is reported down"),
    ("node_ready_again_ms", "until the node is ready again"),
    ("replaced_ms", "until it is replaced"),
    ("voter_again_ms", "until the server votes again"),
    ("request_ms_p50", "median request"),
    ("request_ms_p99", "99 % of requests within"),
    ("write_ms_p50", "median write"),
    ("write_ms_p99", "99 % of writes within"),
    ("service_gap_ms", "longest time without a response"),
    ("write_gap_ms", "longest time without a write"),
    ("healthy_least", "fewest healthy instances"),
    ("replacing_most", "most instances replaced at once"),
    ("requests_answered", "requests answered"),
    ("requests_lost", "requests lost"),
    // Only stored reports have it.
    ("requests_lost_to_stops", "requests lost to stops"),
];

fn label(name: &str) -> String {
    for (ending, label) in LABELS {
        if name == ending {
            return label.to_owned();
        }
        if let Some(owner) = name.strip_suffix(&format!("_{ending}")) {
            return format!("{owner}: {label}");
        }
    }
    name.trim_end_matches("_ms").replace('_', " ")
}

fn is_limited(measure: &Measure) -> bool {
    measure.at_most.is_some() || measure.at_least.is_some()
}

fn row(measure: &Measure) -> String {
    let limited = is_limited(measure);
    let class = match (limited, measure.is_within()) {
        (false, _) => "free",
        (true, true) => "within",
        (true, false) => "beyond",
    };
    format!(
        "<div class=\"measure {class}\"><span class=\"name\">{}<small>{}</small></span>\
         <span class=\"value\">{}</span><span class=\"limit\">{}</span>{}</div>\n",
        escaped(&label(&measure.name)),
        escaped(&measure.name),
        format_value(measure, measure.value),
        limits(measure),
        if limited { bar(measure) } else { String::new() },
    )
}

/// Formats a value with its unit, which is determined from the name of the measurement.
pub(super) fn format_value(measure: &Measure, value: f64) -> String {
    let is_time = measure.name.split('_').any(|word| word == "ms");
    if is_time {
        format_ms(value)
    } else {
        format_number(value)
    }
}

fn limits(measure: &Measure) -> String {
    let sign = if measure.is_within() { "✓" } else { "✗" };
    let words = format_limits(measure, |limit| format_value(measure, limit));
    if words.is_empty() {
        return String::new();
    }
    format!("{sign} {words}")
}

/// Returns the value as a bar that starts at 0, with a mark at each limit.
fn bar(measure: &Measure) -> String {
    let limits = measure.at_least.into_iter().chain(measure.at_most);
    let longest = limits.clone().chain([measure.value]).fold(0.0, f64::max);
    // If the value and its limits are 0, there is nothing to draw.
    if longest <= 0.0 {
        return "<span class=\"bar none\"></span>".to_owned();
    }
    let percent = |value: f64| (value / longest * 92.0).clamp(0.0, 92.0);
    let marks: String = limits
        .map(percent)
        .map(|left| format!("<i class=\"mark\" style=\"left:{left:.2}%\"></i>"))
        .collect();
    format!(
        "<span class=\"bar\"><i class=\"fill\" style=\"width:{:.2}%\"></i>{marks}</span>",
        percent(measure.value)
    )
}
