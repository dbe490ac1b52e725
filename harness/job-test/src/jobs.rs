//! The user's jobs, together with the requests and the test that decide whether they work.

use std::collections::BTreeSet;

use hyper::Uri;
use rehearse_diagnosis::{JobStandard, JobsAtStart, WatchedJobs};
use rehearse_job::http_check::HttpCheck;
use rehearse_job::{GroupSetting, ScenarioJob, ServiceEndpoint, UserJobVersion, endpoint};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spelling::suggest;

use crate::RunPurpose;

/// The user's jobs that scenarios run in place of their sample service, with the requests and the test that decide
/// whether they work.
#[derive(Clone, Debug, Default)]
pub struct ScenarioJobs {
    pub jobs: Vec<ScenarioJob>,
    /// If there are none, the health checks of the jobs are asked.
    pub requests: Vec<UserRequest>,
    /// The command that tests the application before the fault and after the healing.
    pub check: Option<String>,
    /// The job that faults and rollouts are aimed at.
    pub aim: Option<String>,
    pub at_start: JobsAtStart,
    /// What is wrong with the jobs before they run. A job with a mistake is not registered.
    pub mistakes: Vec<RunFinding>,
    /// What the run is for. Its jobs take the place of `aim`.
    pub purpose: RunPurpose,
    /// Whether the cluster is a live one, where a run ends at its first failure.
    pub is_live: bool,
    /// Whether its scenario only starts the jobs.
    pub only_starts: bool,
    /// The client that gets its fault, if that is known already.
    pub node: Option<String>,
    /// The jobs that have their only instance of a group on that client.
    pub singles_on_node: Vec<String>,
}

/// A request to a service of the jobs.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct UserRequest {
    pub(crate) service: String,
    pub(crate) request: HttpCheck,
}

impl UserRequest {
    /// Reads an address such as `http://web/orders`, and headers such as `Host: shop.test`.
    ///
    /// Its error contains no value of a header.
    pub fn parse(url: &str, headers: &[String], expect: Option<&str>) -> Result<Self, String> {
        let wrong =
            || "expected the name of a service and a path, such as `http://web/orders`".to_owned();
        let uri: Uri = url.trim().parse().map_err(|_| wrong())?;
        let (Some(scheme @ ("http" | "https")), Some(host)) = (uri.scheme_str(), uri.authority())
        else {
            return Err(wrong());
        };
        if host.as_str() != host.host() {
            return Err(format!("{}, without a port or a user", wrong()));
        }
        let query = uri.query().map(|query| format!("?{query}"));
        let mut request = HttpCheck::get(&format!("{}{}", uri.path(), query.unwrap_or_default()));
        request.tls = scheme == "https";
        request.expect = expect.map(str::to_owned);
        for header in headers {
            let (name, value) = header
                .split_once(':')
                .ok_or("a header must have the form `NAME: VALUE`")?;
            request
                .headers
                .push((name.trim().to_owned(), value.trim().to_owned()));
        }
        if request.host().is_none() {
            request.headers.push(("Host".to_owned(), host.to_string()));
        }
        request.build("")?;
        let service = host.to_string();
        Ok(Self { service, request })
    }
}

impl ScenarioJobs {
    /// Checks that the services and the job that the user has named exist.
    pub fn check_names(&self) -> Result<(), String> {
        for UserRequest { service, .. } in &self.requests {
            if self.endpoint(service).is_none() {
                let hint = suggest(
                    service,
                    self.endpoints()
                        .map(|endpoint| endpoint.service.name.as_str()),
                );
                return Err(format!(
                    "{}: your jobs have no service `{service}`{hint}",
                    UserOption::Request
                ));
            }
        }
        for (to, _) in self.requests() {
            if let (Some(next), None) = (self.next_version(to), self.next_of(to)) {
                return Err(format!(
                    "{}: the new version of `{}` has no service `{}` ({}), so its users would find no instance",
                    UserOption::Request,
                    to.service.job,
                    to.service.name,
                    next.lines.of(&to.group, &GroupSetting::Service)
                ));
            }
        }
        match &self.aim {
            Some(aim) if self.services().all(|job| job.id != *aim) => {
                let hint = suggest(aim, self.services().map(|job| job.id.as_str()));
                Err(format!(
                    "{}: `{aim}` is none of your jobs that run all the time{hint}",
                    UserOption::Aim
                ))
            }
            _ => Ok(()),
        }
    }

    /// Aims them at the jobs of a planned run. Those in `rolled_out` have their next version already.
    pub fn aim_at(&mut self, purpose: &RunPurpose, rolled_out: &BTreeSet<String>, clients: usize) {
        if *purpose == RunPurpose::Alone {
            return;
        }

        self.aim = None;
        self.purpose = purpose.clone();
        for job in &mut self.jobs {
            let keeps_next = *purpose == RunPurpose::Start
                || matches!(purpose, RunPurpose::Rollout(jobs) if jobs.contains(&job.id));
            if !keeps_next || rolled_out.contains(&job.id) {
                job.end_rollout(rolled_out.contains(&job.id), clients);
            }
        }
    }

    /// Returns whether the run is part of a plan, which asks of each job only what its file promises.
    pub(crate) fn is_planned(&self) -> bool {
        self.purpose != RunPurpose::Alone
    }

    /// Returns whether the other jobs go on if one fails. The user's tests judge all jobs together.
    pub(crate) fn judges_each(&self) -> bool {
        let are_apart = self.is_planned() && !self.is_live && !self.has_tests();
        self.jobs.len() > 1 && (self.only_starts || are_apart)
    }

    /// Returns what the diagnosis of the run must know.
    pub(crate) fn watched(&self) -> WatchedJobs {
        let aimed = self.jobs.iter().filter(|job| self.is_aimed_at(job));
        let requests = self
            .requests()
            .map(|(to, request)| (to.clone(), request.clone()));
        WatchedJobs {
            jobs: self.jobs.clone(),
            aims: aimed.map(|job| job.id.clone()).collect(),
            mistakes: self.mistakes.clone(),
            requests: requests.collect(),
            has_check: self.check.is_some(),
            at_start: self.at_start,
            standard: if self.is_planned() {
                JobStandard::JobFile
            } else {
                JobStandard::Script
            },
            judges_each: self.judges_each(),
            is_follow_up: self.is_planned() && !self.only_starts,
            ..WatchedJobs::default()
        }
    }

    pub(crate) fn is_aimed_at(&self, job: &ScenarioJob) -> bool {
        match &self.aim {
            Some(aim) => *aim == job.id,
            None => self.purpose.aims().is_empty() || self.purpose.aims().contains(&job.id),
        }
    }

    /// Returns whether a run watches a job while it disturbs the jobs that it is aimed at.
    pub(crate) fn watches(&self, job: &ScenarioJob) -> bool {
        !self.is_planned()
            || self.is_aimed_at(job)
            || job.needs.iter().any(|id| self.purpose.aims().contains(id))
    }

    /// Returns whether the user has given a request or a check.
    pub fn has_tests(&self) -> bool {
        !self.requests.is_empty() || self.check.is_some()
    }

    /// Returns the jobs that run all the time.
    pub(crate) fn services(&self) -> impl Iterator<Item = &ScenarioJob> + Clone {
        self.jobs.iter().filter(|job| job.is_service())
    }

    pub(crate) fn endpoints(&self) -> impl Iterator<Item = &ServiceEndpoint> + Clone {
        self.services().flat_map(|job| &job.endpoints)
    }

    /// Finds a service by its name, or by the name of a job that has no other.
    fn endpoint(&self, name: &str) -> Option<&ServiceEndpoint> {
        let named = self.endpoints().find(|to| to.service.name == name);
        let job = self
            .services()
            .find(|job| job.id == name && job.endpoints.len() == 1);
        named.or_else(|| job?.endpoints.first())
    }

    fn next_version(&self, of: &ServiceEndpoint) -> Option<&UserJobVersion> {
        self.services()
            .find(|job| job.id == of.service.job)?
            .next
            .as_ref()
    }

    /// Returns a service as the next version of its job has it: maybe with another group, port or check.
    pub(crate) fn next_of(&self, old: &ServiceEndpoint) -> Option<ServiceEndpoint> {
        let all = endpoint::of_job(&self.next_version(old)?.job, &[]).into_iter();
        all.filter(|new| new.service.name == old.service.name)
            .min_by_key(|new| new.group != old.group)
    }

    /// Returns each request with the service that gets it.
    pub(crate) fn requests(&self) -> impl Iterator<Item = (&ServiceEndpoint, &HttpCheck)> {
        let all = self.requests.iter();
        all.filter_map(|wanted| Some((self.endpoint(&wanted.service)?, &wanted.request)))
    }

    /// Returns the job on whose node faults are injected.
    pub(crate) fn aimed_at(&self) -> Option<&ScenarioJob> {
        self.services().find(|job| self.is_aimed_at(job))
    }

    /// Returns the jobs that a rollout updates.
    pub(crate) fn updated(&self) -> impl Iterator<Item = &ScenarioJob> {
        let has_next = self.services().any(|job| job.next.is_some());
        self.services().filter(move |job| {
            if has_next && !self.is_planned() {
                job.next.is_some()
            } else {
                self.is_aimed_at(job)
            }
        })
    }
}
