//! Rules about the jobs for the cluster: whether its version of Nomad accepts them, and whether they
//! can be reached.

use std::path::Path;

use rehearse_hcl::source::Site;
use rehearse_terraform::TerraformConfiguration;

use super::subject::{FoundVersion, Subject};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::AwsCluster;
use crate::job_check::JobFindingSeverity::{Error, Note, Warning};
use crate::job_check::{self, CheckOptions, JobFileToCheck, JobFindingSubject, JobSourceText};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "job-refused",
        severity: LintSeverity::Error,
        effect: LintImpact::Jobs,
        why: "Nomad rejects the job or cannot start its task, so it does not run",
        mend: "fix the file. `rehearse job check FILE` shows the same problem, and which versions accept it",
        check: |subject| {
            hits_about(
                subject,
                Error,
                &[
                    JobFindingSubject::Names,
                    JobFindingSubject::Values,
                    JobFindingSubject::Task,
                ],
            )
        },
    },
    Rule {
        id: "job-of-another-version",
        severity: LintSeverity::Error,
        effect: LintImpact::Jobs,
        why: "the version of Nomad that the configuration installs rejects the job",
        mend: "install a version that accepts it, or change the job",
        check: |subject| hits_about(subject, Error, &[JobFindingSubject::Version]),
    },
    Rule {
        id: "job-partly-ignored",
        severity: LintSeverity::Warning,
        effect: LintImpact::Jobs,
        why: "the version of Nomad that the configuration installs accepts the job, but ignores this",
        mend: "write it as this version expects it",
        check: |subject| hits_about(subject, Warning, &[JobFindingSubject::Version]),
    },
    Rule {
        id: "job-driver-off",
        severity: LintSeverity::Error,
        effect: LintImpact::Jobs,
        why: "if no client has the driver of a task, the job stays pending",
        mend: "enable the driver in the clients' configuration (`plugin \"raw_exec\" { config { enabled = true } }`), or use another one",
        check: |subject| hits_about(subject, Error, &[JobFindingSubject::Driver]),
    },
    Rule {
        id: "job-driver-not-installed",
        severity: LintSeverity::Warning,
        effect: LintImpact::Jobs,
        why: "a client offers this driver only if it finds the driver's program",
        mend: "install the program in the clients' user data, or in their image",
        check: |subject| hits_about(subject, Warning, &[JobFindingSubject::Driver]),
    },
    Rule {
        id: "job-in-no-datacenter",
        severity: LintSeverity::Error,
        effect: LintImpact::Jobs,
        why: "a job only runs in the datacenters that it names. If no client is in one of them, it stays pending",
        mend: "name the clients' datacenter (`datacenter` in their configuration; the default is `dc1`), or `*` from Nomad 1.5 on",
        check: |subject| hits_about(subject, Error, &[JobFindingSubject::Datacenter]),
    },
    Rule {
        id: "job-port-unreachable",
        severity: LintSeverity::Warning,
        effect: LintImpact::Jobs,
        why: "the task cannot be reached on this port from other machines",
        mend: "declare the port in the group's `network`, and in the clients' security group, allow it from where it is used",
        check: |subject| hits_about(subject, Warning, &[JobFindingSubject::Port]),
    },
    Rule {
        id: "job-data-cannot-migrate",
        severity: LintSeverity::Warning,
        effect: LintImpact::Later,
        why: "after a drain, the new client fetches an ephemeral disk from the API of the old one. If it cannot, Nomad starts the tasks without the data",
        mend: "allow the port of the API (4646) from the clients' security groups to themselves",
        check: |subject| hits_about(subject, Warning, &[JobFindingSubject::OpenPort]),
    },
    Rule {
        id: "job-not-judged",
        severity: LintSeverity::Note,
        effect: LintImpact::Unjudged,
        why: "unknown values were not checked",
        mend: "`rehearse job check FILE --var NAME=VALUE --with DIR` checks it with values",
        check: unchecked_jobs,
    },
];

/// Returns the findings about the jobs.
pub(super) fn findings(
    jobs: &[JobFileToCheck],
    configuration: &TerraformConfiguration,
    cluster: &AwsCluster,
    version: Option<&FoundVersion>,
) -> Vec<job_check::JobFinding> {
    // Older versions are not supported.
    let version = version.map(|found_version| found_version.version.clone());
    let options = CheckOptions {
        version: version.filter(|version| *version >= job_check::OLDEST),
        aws: Some(cluster),
        ..CheckOptions::default()
    };
    let mut findings = Vec::new();
    let resources = JobSourceText::of_resources(configuration);
    for resource in &resources {
        match resource {
            Ok(job) => {
                for mut finding in check_job(job, &options) {
                    job.relocate(&mut finding);
                    findings.push(finding);
                }
            }
            Err((site, why)) => findings.push(not_checked(site, why.clone())),
        }
    }
    for job in jobs {
        if resources
            .iter()
            .flatten()
            .any(|resource| resource.comes_from(&job.path))
        {
            continue;
        }
        if is_template(&job.path, configuration) {
            let message = "it is a template, not a complete job file".to_owned();
            findings.push(not_checked(&Site::start_of(&job.path), message));
        } else {
            let job = JobSourceText::of_file(&job.path.display().to_string(), job.text.clone());
            findings.extend(check_job(&job, &options));
        }
    }
    findings
}

fn check_job(job: &JobSourceText, options: &CheckOptions<'_>) -> Vec<job_check::JobFinding> {
    let values = job.values.clone().unwrap_or_default();
    let mut findings = job_check::check_with(&job.name, &job.text, options, &values).findings;
    // Other findings may be caused by the missing value.
    if job_check::lacks_value(&findings) {
        findings.retain(|finding| finding.about != JobFindingSubject::Values);
    }
    findings
}

fn not_checked(site: &Site, message: String) -> job_check::JobFinding {
    let (file, place) = (site.file.display().to_string(), (site.line, site.column));
    job_check::JobFinding::new(&file, Some(place), Note, JobFindingSubject::Values, message)
}

/// Returns whether the file is a template that the configuration renders before it becomes a job.
fn is_template(path: &Path, configuration: &TerraformConfiguration) -> bool {
    let Some(name) = path.file_name().map(|name| name.to_string_lossy()) else {
        return false;
    };
    configuration
        .sources
        .iter()
        .flat_map(|source| source.text.lines())
        .any(|line| line.contains("templatefile(") && line.contains(name.as_ref()))
}

fn hits_about(
    subject: &Subject<'_>,
    severity: job_check::JobFindingSeverity,
    about: &[JobFindingSubject],
) -> Vec<Hit> {
    let findings = subject.jobs.iter();
    findings
        .filter(|finding| finding.severity == severity && about.contains(&finding.about))
        .map(hit)
        .collect()
}

fn unchecked_jobs(subject: &Subject<'_>) -> Vec<Hit> {
    let unchecked = subject.jobs.iter().filter(|finding| match finding.about {
        JobFindingSubject::Variable => true,
        JobFindingSubject::Values | JobFindingSubject::Port => finding.severity == Note,
        JobFindingSubject::Rehearsal => finding.severity == Error,
        JobFindingSubject::Task => finding.severity == Warning,
        JobFindingSubject::Names
        | JobFindingSubject::Simulator
        | JobFindingSubject::OpenPort
        | JobFindingSubject::Version
        | JobFindingSubject::Driver
        | JobFindingSubject::Datacenter => false,
    });
    unchecked.map(hit).collect()
}

fn hit(finding: &job_check::JobFinding) -> Hit {
    let mut site = Site::start_of(Path::new(&finding.file));
    if let Some(place) = finding.place {
        (site.line, site.column) = (place.line, place.column);
    }
    Hit::new(&site, finding.message.clone())
}
