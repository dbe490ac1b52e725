//! Reports for other programs: `result.json`, and `results.json` for several runs. Their format is described
//! in `docs/report-schema.json`.

use rehearse_nomad::finding::RunFinding;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Report, notes};

/// Returns one or several reports as indented JSON with a newline at the end.
pub fn to_json<T: Serialize + ?Sized>(report: &T) -> String {
    let mut text =
        serde_json::to_string_pretty(report).expect("a report is plain data with text keys");
    text.push('\n');
    text
}

/// Writes the findings a second time, as `notes`.
impl Serialize for Report {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Written<'r> {
            #[serde(flatten, serialize_with = "Report::serialize")]
            report: &'r Report,
            notes: Vec<String>,
        }

        let written = Written {
            report: self,
            notes: self.notes(),
        };
        written.serialize(serializer)
    }
}

/// Reads the `notes` only if there are no `findings`.
impl<'de> Deserialize<'de> for Report {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct Stored {
            #[serde(flatten, deserialize_with = "Report::deserialize")]
            report: Report,
            notes: Option<Vec<String>>,
            findings: Option<Vec<RunFinding>>,
        }

        let stored = Stored::deserialize(deserializer)?;
        let findings = match (stored.findings, stored.notes) {
            (Some(findings), _) => findings,
            (None, Some(notes)) => notes::findings_of(&stored.report, &notes),
            (None, None) => return Err(D::Error::missing_field("notes")),
        };
        Ok(Self {
            findings,
            ..stored.report
        })
    }
}
