//! Writes the batch job of a fleet, as a job file that `nomad job run` also accepts.

use std::fmt::Write as _;
use std::str::FromStr;

use rehearse_nomad::secrets::with_hosts_only;

use super::share::Rest;
use crate::runs::ScenarioRun;

/// Where workers write their reports, relative to the folder of the allocation.
pub const REPORTS: &str = "alloc/data/rehearsals";

/// Key of the job's metadata: the folder for the reports, if an earlier job has already filled a part of it.
pub const FOLDER: &str = "reports";

/// Image for workers in containers. Any small one works, because the program is static.
const IMAGE: &str = "busybox:stable";

/// How workers are run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Driver {
    /// As processes of the node.
    RawExec,
    /// In containers with the node's network and Docker socket.
    Docker,
}

/// Where workers get the program `rehearse`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Program {
    /// This path on every node.
    Path(String),
    /// Nomad downloads it, and verifies its checksum.
    Artifact { source: String, checksum: String },
}

impl FromStr for Program {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.starts_with('/') {
            return Ok(Self::Path(text.to_owned()));
        }
        if !text.contains("://") {
            return Err("`--program`: expected an absolute path, or a URL".to_owned());
        }
        // The messages do not repeat the URL, which may contain a password.
        let (source, checksum) = text.split_once("checksum=").ok_or(
            "`--program` has no checksum: add `?checksum=sha256:...`, as `sha256sum` prints it",
        )?;
        let (checksum, others) = checksum.split_once('&').unwrap_or((checksum, ""));
        let source = format!("{source}{others}");
        Ok(Self::Artifact {
            source: source.trim_end_matches(['?', '&']).to_owned(),
            checksum: checksum.to_owned(),
        })
    }
}

impl Program {
    /// Returns it with only the host of its URL.
    pub fn redacted(&self) -> Self {
        match self {
            Self::Path(_) => self.clone(),
            Self::Artifact { source, checksum } => Self::Artifact {
                source: with_hosts_only(source),
                checksum: checksum.clone(),
            },
        }
    }
}

#[derive(Clone)]
pub struct FleetJob<'f> {
    pub id: String,
    pub namespace: &'f str,
    pub node_pool: &'f str,
    pub workers: u32,
    pub driver: Driver,
    pub program: Program,
    /// The command that workers run.
    pub command: &'f [String],
    /// Number of runs.
    pub runs: usize,
    /// The runs that an earlier job has not finished, and the name of the folder with the reports of the others.
    pub rest: Option<(Rest, String)>,
}

/// Returns the ID of the job. The same runs give the same ID, so that a repeated command finds its job.
pub fn id(command: &[String], runs: &[ScenarioRun]) -> String {
    let kind = command.first().map_or("run", String::as_str);
    let first = runs.first().map_or(0, |run| run.seed);
    format!("rehearse-{kind}-{first}-{}", runs.len())
}

impl FleetJob<'_> {
    /// Returns the path of the program, and the `artifact` block that downloads it.
    fn program(&self) -> Result<(String, String), String> {
        match (&self.program, self.driver) {
            (Program::Path(path), Driver::RawExec) => Ok((quoted(path), String::new())),
            (Program::Path(_), Driver::Docker) => {
                Err("the nodes can only run containers, so `--program` must be a URL".to_owned())
            }
            (Program::Artifact { source, checksum }, _) => {
                let artifact = format!(
                    "\n      artifact {{\n        source      = {}\n        destination = \"local/rehearse\"\n        \
                     mode        = \"file\"\n        options {{\n          checksum = {}\n        }}\n      }}\n",
                    quoted(source),
                    quoted(checksum)
                );
                Ok((r#""${NOMAD_TASK_DIR}/rehearse""#.to_owned(), artifact))
            }
        }
    }

    /// Returns the arguments of the program, one on each line.
    fn args(&self) -> String {
        let mut args = String::new();
        for word in self.command {
            writeln!(args, "          {},", quoted(word)).expect("writing to a string cannot fail");
        }
        let mut share = format!("${{NOMAD_ALLOC_INDEX}}/{}", self.workers);
        if let Some((rest, _)) = &self.rest {
            write!(share, ":{rest}").expect("writing to a string cannot fail");
        }
        for word in [
            "--share",
            &share,
            "--report",
            "${NOMAD_ALLOC_DIR}/data/rehearsals",
        ] {
            writeln!(args, "          \"{word}\",").expect("writing to a string cannot fail");
        }
        args
    }

    /// Returns the job file.
    ///
    /// Fails if containers are to run a program that is on the nodes.
    pub fn text(&self) -> Result<String, String> {
        let (program, artifact) = self.program()?;
        let args = self.args();
        let (runs, meta) = match &self.rest {
            None => (self.runs, String::new()),
            Some((rest, folder)) => {
                let meta = format!("\n  meta {{\n    {FOLDER} = {}\n  }}\n", quoted(folder));
                (rest.0.len(), meta)
            }
        };
        let (driver, more) = match self.driver {
            Driver::RawExec => ("raw_exec", String::new()),
            Driver::Docker => (
                "docker",
                format!(
                    "        image        = \"{IMAGE}\"\n        network_mode = \"host\"\n        \
                     volumes      = [\"/var/run/docker.sock:/var/run/docker.sock\"]\n"
                ),
            ),
        };
        Ok(format!(
            r#"# {runs} runs on {workers} workers.
job "{id}" {{
  type        = "batch"
  namespace   = {namespace}
  node_pool   = {pool}
  datacenters = ["*"]
{meta}
  group "workers" {{
    count = {workers}

    # A worker fails if its node is in trouble, and not if a run fails: Nomad tries another node.
    restart {{
      attempts = 0
      mode     = "fail"
    }}
    reschedule {{
      attempts       = 10
      interval       = "24h"
      delay          = "5s"
      delay_function = "constant"
      unlimited      = false
    }}

    task "rehearse" {{
      driver       = "{driver}"
      kill_timeout = "30s"
{artifact}
      config {{
{more}        command = {program}
        args = [
{args}        ]
      }}

      env {{
        HOME           = "${{NOMAD_TASK_DIR}}"
        XDG_STATE_HOME = "${{NOMAD_TASK_DIR}}/state"
      }}

      resources {{
        cpu    = 1000
        memory = 1500
      }}
    }}
  }}
}}
"#,
            workers = self.workers,
            id = self.id,
            namespace = quoted(self.namespace),
            pool = quoted(self.node_pool),
        ))
    }
}

/// Quotes a text for HCL, and escapes templates in it.
fn quoted(text: &str) -> String {
    let text = text.replace('\\', "\\\\").replace('"', "\\\"");
    let text = text
        .replace('\n', "\\n")
        .replace('\r', "\\r")
        .replace('\t', "\\t");
    format!("\"{}\"", rehearse_hcl::without_templates(&text))
}

#[cfg(test)]
mod tests {
    use rehearse_plan::job_check::{self, CheckOptions};

    use super::*;

    fn text(driver: Driver, program: &str) -> Result<String, String> {
        text_of(driver, program, None)
    }

    fn text_of(
        driver: Driver,
        program: &str,
        rest: Option<(Rest, String)>,
    ) -> Result<String, String> {
        let command = ["soak", "--for", "10m", "--set", "a=\"${b}\""].map(str::to_owned);
        let job = FleetJob {
            id: "rehearse-soak-1-500".to_owned(),
            namespace: "rehearsals",
            node_pool: "rehearsals",
            workers: 4,
            driver,
            program: program.parse()?,
            command: &command,
            runs: 500,
            rest,
        };
        job.text()
    }

    #[test]
    fn the_job_is_valid_with_both_drivers() {
        let program = format!(
            "https://example.com/rehearse?checksum=sha256:{}",
            "0f".repeat(32)
        );
        for (driver, program) in [
            (Driver::RawExec, "/usr/local/bin/rehearse"),
            (Driver::RawExec, program.as_str()),
            (Driver::Docker, program.as_str()),
        ] {
            let text = text(driver, program).unwrap();
            let checked = job_check::check("fleet", &text, &CheckOptions::default());
            assert!(!checked.is_refused(), "{text}\n{:#?}", checked.findings);
            assert!(text.contains(r#""a=\"$${b}\"","#), "{text}");
            assert!(text.contains(r#""${NOMAD_ALLOC_INDEX}/4","#), "{text}");
        }
        assert!(text(Driver::Docker, "/usr/local/bin/rehearse").is_err());
    }

    #[test]
    fn the_job_for_the_rest_names_the_runs_and_the_folder_of_the_others() {
        let rest = (Rest([7, 9].into()), "rehearse-soak-1-500-17".to_owned());
        let text = text_of(Driver::RawExec, "/rehearse", Some(rest)).unwrap();
        let checked = job_check::check("fleet", &text, &CheckOptions::default());
        assert!(!checked.is_refused(), "{text}\n{:#?}", checked.findings);
        assert!(text.starts_with("# 2 runs"), "{text}");
        assert!(text.contains(r#""${NOMAD_ALLOC_INDEX}/4:7,9","#), "{text}");
        assert!(
            text.contains(r#"reports = "rehearse-soak-1-500-17""#),
            "{text}"
        );
    }

    #[test]
    fn a_downloaded_program_needs_a_checksum() {
        let artifact = |source: &str| Program::Artifact {
            source: source.to_owned(),
            checksum: "sha256:00ff".to_owned(),
        };
        for (text, source) in [
            ("https://e.com/r?checksum=sha256:00ff", "https://e.com/r"),
            (
                "https://e.com/r?a=1&checksum=sha256:00ff",
                "https://e.com/r?a=1",
            ),
            (
                "https://e.com/r?checksum=sha256:00ff&a=1",
                "https://e.com/r?a=1",
            ),
        ] {
            assert_eq!(text.parse::<Program>().unwrap(), artifact(source), "{text}");
        }
        assert!(
            "https://e.com/r"
                .parse::<Program>()
                .unwrap_err()
                .contains("no checksum")
        );
        assert!(
            "rehearse"
                .parse::<Program>()
                .unwrap_err()
                .contains("absolute path")
        );
    }
}
