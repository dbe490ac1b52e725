//! Reports for other programs: `result.json`, and `results.json` for several runs. Their format is described
//! in `docs/report-schema.json`.

use serde::Serialize;

/// Returns one or several reports as indented JSON with a newline at the end.
pub fn to_json<T: Serialize + ?Sized>(report: &T) -> String {
    let mut text =
        serde_json::to_string_pretty(report).expect("a report is plain data with text keys");
    text.push('\n');
    text
}
