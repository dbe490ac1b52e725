//! Chooses the requests that the user's jobs get, and how many of them may be lost.

use rehearse_job::http_check::PortCheck;
use rehearse_job::json::{count, field_texts};
use rehearse_job::{ScenarioJob, ServiceEndpoint, StoppedGroups};
use rehearse_scenario::step::{StartLoad, Step};
use rehearse_scenario::workload::load::{self, AllowedRequestLoss, HttpLoad};

use super::{Impact, JobSteps};

/// The fewest requests per second that each instance gets while one is stopped. Otherwise none might reach that one.
const RATE_FOR_STOP: usize = 5;

impl<'a> JobSteps<'a> {
    /// Returns the steps that start the user's requests. Without any, these ask what the script asks, or else the
    /// health checks.
    pub(super) fn loads(
        &mut self,
        rate: u32,
        loss: AllowedRequestLoss,
        of_script: Option<&PortCheck>,
    ) -> Vec<Step> {
        let scenario_jobs = self.scenario_jobs;
        let given = scenario_jobs.requests();
        let mut asked: Vec<(&ServiceEndpoint, Option<PortCheck>)> = given
            .map(|(to, request)| (to, Some(PortCheck::Http(request.clone()))))
            .collect();
        if let (true, Some(question), Some(job)) =
            (asked.is_empty(), of_script, scenario_jobs.aimed_at())
        {
            asked.extend(job.endpoints.first().map(|to| (to, Some(question.clone()))));
        }
        if asked.is_empty() {
            asked.extend(self.checked_endpoints().into_iter().map(|to| (to, None)));
        }
        let mut unlimited = Vec::new();
        let mut labels: Vec<String> = Vec::new();
        let mut steps = Vec::new();
        for (endpoint, question) in asked {
            let own = endpoint.service.measure_name("");
            let numbered = (2..).map(|number| format!("{own}{number}_"));
            let mut free = std::iter::once(own.clone()).chain(numbered);
            let label = free
                .find(|label| !labels.contains(label))
                .unwrap_or_default();
            labels.push(label.clone());
            let may_lack_instance = self.stops_alone_despite_canary(endpoint);
            let may_pause = !may_lack_instance && self.may_pause(endpoint, question.is_none());
            let loss = if may_pause {
                AllowedRequestLoss::Any
            } else {
                loss
            };
            let rate = self.rate_for(endpoint, rate);
            // A port that is not asked has no measurements. If it is asked, its load sets the limit.
            if may_pause || endpoint.is_optional && question.is_none() {
                unlimited.push(format!("{label}requests_lost"));
            }
            let load = |to: &ServiceEndpoint| {
                HttpLoad::of_user(to, question.clone(), label.clone(), rate, loss)
            };
            let mut first = load(&self.current(endpoint));
            first.may_lack_instance = may_lack_instance;
            first.next = scenario_jobs
                .next_of(endpoint)
                .map(|to| Box::new(load(&to)));
            steps.push(Step::Load(StartLoad {
                load: Box::new(first),
            }));
        }
        for name in load::measure_names() {
            let each = labels.iter().map(|label| (format!("{label}{name}"), None));
            let each = each.filter(|(name, _)| !unlimited.contains(name));
            self.measures.insert(name.to_owned(), each.collect());
        }
        steps
    }

    /// Returns whether the scenario may take away the only instance of a group.
    fn pauses(&self, job: &ScenarioJob, group: &str) -> bool {
        match self.impact {
            Impact::None => false,
            Impact::Rollout => {
                let is_scaled_to_zero = count(job.last().group(group)) == 0;
                self.updates(job)
                    && (is_scaled_to_zero || job.runs_alone(group) && !job.has_canary(group))
            }
            Impact::Stop(which) => match which {
                StoppedGroups::Redundant => self.stops_alone(job).iter().any(|own| own == group),
                StoppedGroups::All | StoppedGroups::Single => !self.stops_alone(job).is_empty(),
            },
            Impact::Tasks => self.scenario_jobs.is_aimed_at(job),
            Impact::Clients => job.is_single(group),
        }
    }

    /// Returns the groups of a job whose only instance the scenario stops.
    fn stops_alone(&self, job: &ScenarioJob) -> Vec<String> {
        let Impact::Stop(which) = self.impact else {
            return Vec::new();
        };
        if !self.scenario_jobs.is_aimed_at(job) {
            return Vec::new();
        }
        let mut groups = job.groups_to_stop(which);
        groups.retain(|group| job.runs_alone(group));
        groups
    }

    /// In a deployment, a canary takes over from such an instance. So it must answer for as long as it gets requests.
    fn stops_alone_despite_canary(&self, to: &ServiceEndpoint) -> bool {
        self.jobs.iter().any(|job| {
            job.id == to.service.job
                && job.has_canary(&to.group)
                && self.stops_alone(job) == [to.group.as_str()]
        })
    }

    fn rate_for(&self, to: &ServiceEndpoint, rate: u32) -> u32 {
        match self.jobs.iter().find(|job| job.id == to.service.job) {
            Some(job) if matches!(self.impact, Impact::Stop(_)) => {
                let least = RATE_FOR_STOP.saturating_mul(count(job.last().group(&to.group)));
                rate.max(u32::try_from(least).unwrap_or(rate))
            }
            _ => rate,
        }
    }

    /// Returns whether lost requests to a service are only measured. The user's requests may go through a proxy.
    fn may_pause(&self, to: &ServiceEndpoint, is_check: bool) -> bool {
        let scenario_jobs = self.scenario_jobs;
        let Some(own) = self.jobs.iter().find(|job| job.id == to.service.job) else {
            return false;
        };
        if !scenario_jobs.is_planned() {
            return is_check && self.pauses(own, &to.group);
        }
        let mut needed = self.jobs.iter().filter(|job| {
            if is_check {
                return own.needs.contains(&job.id);
            }
            job.id == own.id
                || scenario_jobs.is_aimed_at(job)
                || self.jobs.iter().any(|other| other.needs.contains(&job.id))
        });
        is_check && self.pauses(own, &to.group)
            || needed.any(|job| match self.impact {
                Impact::Clients if scenario_jobs.node.is_some() => {
                    scenario_jobs.singles_on_node.contains(&job.id)
                }
                Impact::Clients => {
                    scenario_jobs.is_aimed_at(job) && job.single_groups().next().is_some()
                }
                Impact::Tasks => scenario_jobs.is_aimed_at(job),
                Impact::None | Impact::Rollout | Impact::Stop(_) => {
                    let mut groups = field_texts(&job.first.job, "TaskGroups", "Name");
                    groups.any(|group| self.pauses(job, group))
                }
            })
    }

    /// Returns the services whose health checks are asked. In `app`, one stands for all single instances of its job.
    fn checked_endpoints(&self) -> Vec<&'a ServiceEndpoint> {
        let mut endpoints = Vec::new();
        for job in self
            .jobs
            .iter()
            .filter(|job| self.scenario_jobs.watches(job))
        {
            let (single, others): (Vec<_>, Vec<_>) = job.endpoints.iter().partition(|to| {
                self.scenario_jobs.is_planned()
                    && job.is_single(&to.group)
                    && !job.has_canary(&to.group)
            });
            endpoints.extend(others);
            endpoints.extend(single.into_iter().min_by_key(|to| to.is_optional));
        }
        endpoints
    }
}
