//! The user's jobs, together with the requests and the test that decide whether they work.

use hyper::Uri;
use rehearse_job::http_check::HttpCheck;
use rehearse_job::{
    GroupSetting, ScenarioJob, ServiceEndpoint, StoppedGroups, UserJobVersion, endpoint,
};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spelling::suggest;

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
    pub mode: JobTestMode,
    /// Whether its scenario only starts the jobs.
    pub only_starts: bool,
    /// The jobs that a run of `app` disturbs, in place of `aim`.
    pub aims: Vec<String>,
    /// The groups of these jobs that `job-stop` is about.
    pub stopped_groups: StoppedGroups,
    /// The client that gets its fault, if that is known already.
    pub node: Option<String>,
    /// The jobs that have their only instance of a group on that client.
    pub singles_on_node: Vec<String>,
    /// Is told which jobs are not ready, when the run only waits for their distant `healthy_deadline`.
    pub stragglers: Option<tokio::sync::mpsc::Sender<Vec<String>>>,
}

/// How the user's jobs are tested.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobTestMode {
    /// By scenarios that the user has named, each of which asks what its script says.
    #[default]
    Scenario,
    /// By `run app`, which asks of each job only what its file promises. The runs decide the exit code.
    App,
    /// The same on a live cluster, where a run ends at its first failure.
    LiveApp,
    /// By `job test`: like `app`, but the jobs decide the exit code.
    JobTest,
}

impl JobTestMode {
    /// Returns whether it runs the scenarios of `app`.
    pub fn is_app(self) -> bool {
        self != Self::Scenario
    }
}

/// Whether a run starts the jobs itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum JobsAtStart {
    #[default]
    Absent,
    /// An earlier run has left them running, on a cluster that has had no election.
    Running,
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
                    "`--request`: your jobs have no service `{service}`{hint}"
                ));
            }
        }
        for (to, _) in self.requests() {
            if let (Some(next), None) = (self.next_version(to), self.next_of(to)) {
                return Err(format!(
                    "`--request`: the new version of `{}` has no service `{}` ({}), so its users would find no instance",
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
                    "`--aim`: `{aim}` is none of your jobs that run all the time{hint}"
                ))
            }
            _ => Ok(()),
        }
    }

    /// Returns whether the other jobs go on if one fails. The user's tests judge all jobs together.
    pub fn judges_each(&self) -> bool {
        let is_local_app = self.mode == JobTestMode::App;
        self.jobs.len() > 1 && (self.only_starts || is_local_app && !self.has_tests())
    }

    /// Returns the jobs that a report is about.
    pub fn names(&self) -> RunFinding {
        let aimed = self.jobs.iter().filter(|job| self.is_aimed_at(job));
        RunFindingKind::Jobs.listing(&Vec::from_iter(aimed.map(|job| job.id.clone())))
    }

    pub fn is_aimed_at(&self, job: &ScenarioJob) -> bool {
        match &self.aim {
            Some(aim) => *aim == job.id,
            None => self.aims.is_empty() || self.aims.contains(&job.id),
        }
    }

    /// Returns whether a run watches a job while it disturbs the jobs that it is aimed at.
    pub fn watches(&self, job: &ScenarioJob) -> bool {
        !self.mode.is_app()
            || self.is_aimed_at(job)
            || job.needs.iter().any(|id| self.aims.contains(id))
    }

    /// Returns whether the user has given a request or a check.
    pub fn has_tests(&self) -> bool {
        !self.requests.is_empty() || self.check.is_some()
    }

    /// Returns the jobs that run all the time.
    pub fn services(&self) -> impl Iterator<Item = &ScenarioJob> + Clone {
        self.jobs.iter().filter(|job| job.is_service())
    }

    pub fn endpoints(&self) -> impl Iterator<Item = &ServiceEndpoint> + Clone {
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
    pub fn next_of(&self, old: &ServiceEndpoint) -> Option<ServiceEndpoint> {
        let all = endpoint::of_job(&self.next_version(old)?.job, &[]).into_iter();
        all.filter(|new| new.service.name == old.service.name)
            .min_by_key(|new| new.group != old.group)
    }

    /// Returns each request with the service that gets it.
    pub fn requests(&self) -> impl Iterator<Item = (&ServiceEndpoint, &HttpCheck)> {
        let all = self.requests.iter();
        all.filter_map(|wanted| Some((self.endpoint(&wanted.service)?, &wanted.request)))
    }

    /// Returns the job on whose node faults are injected.
    pub fn aimed_at(&self) -> Option<&ScenarioJob> {
        self.services().find(|job| self.is_aimed_at(job))
    }

    /// Returns the jobs that a rollout updates.
    pub fn updated(&self) -> impl Iterator<Item = &ScenarioJob> {
        let has_next = self.services().any(|job| job.next.is_some());
        self.services().filter(move |job| {
            if has_next && !self.mode.is_app() {
                job.next.is_some()
            } else {
                self.is_aimed_at(job)
            }
        })
    }
}
