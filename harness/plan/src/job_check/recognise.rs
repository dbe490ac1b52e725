//! Decides which files of a folder are jobs. A job with a mistake is one, too, so that it is refused.

use std::path::Path;

use regex::regex;
use rehearse_nomad::listing::UnreadFileReason;
use serde::de::IgnoredAny;

use super::file::searchable_text;
use super::json;

/// Returns whether a file is a job.
///
/// Fails if it is none, although its name would allow one.
pub fn is_job_file(path: &Path) -> Result<bool, UnreadFileReason> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let name = name.to_ascii_lowercase();
    let ends_with = |endings: &[&str]| endings.iter().any(|end| name.ends_with(end));
    if ends_with(&[".nomad.j2", ".nomad.hcl.j2"]) {
        return Err(UnreadFileReason::Jinja);
    }
    if ends_with(&[".nomad.hcl", ".nomad", ".nomad.json"]) {
        // `nomad node pool init` writes `pool.nomad.hcl`.
        if searchable_text(path).is_some_and(|text| is_node_pool(&text)) {
            return Err(UnreadFileReason::NoJob);
        }
        return Ok(!path.is_dir());
    }
    if !ends_with(&[".hcl", ".json", ".job"]) {
        return Ok(false);
    }
    let text = searchable_text(path).ok_or(UnreadFileReason::Unreadable)?;
    let is_broken = ends_with(&[".json"])
        && text.contains("\"TaskGroups\"")
        && serde_json::from_str::<IgnoredAny>(&text).is_err();
    // The first line of a block `job`, or the beginning of a job as `nomad job run -output` writes it.
    let beginning =
        regex!(r#"(?mR)^\s*job(\s*"|\s+[\w-]+\s*\{)|\A\s*\{\s*"Job"\s*:\s*\{[^{}]*"ID""#);
    if is_broken || json::is_job(&text) || beginning.is_match(&text) {
        Ok(true)
    } else if name == "rehearse.hcl" || ends_with(&[".scenario.hcl", ".tf.json"]) {
        Ok(false)
    } else {
        Err(UnreadFileReason::NoJob)
    }
}

fn is_node_pool(text: &str) -> bool {
    text.contains("node_pool")
        && rehearse_hcl::text::parse_body(text)
            .is_ok_and(|body| body.has_blocks("node_pool") && !body.has_blocks("job"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_case_of_an_ending_does_not_matter() {
        let folder = tempfile::tempdir().unwrap();
        for (name, is_job) in [("NEW.HCL", true), ("Web.Nomad", true), ("NEW.TXT", false)] {
            let path = folder.path().join(name);
            std::fs::write(&path, "job \"a\" {}\n").unwrap();
            assert_eq!(is_job_file(&path).ok(), Some(is_job), "{name}");
        }
    }
}
