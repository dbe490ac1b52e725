//! Reads what a call is about from its place in Nomad's API.

use serde_json::Value;

use super::ApiCallStep;

impl ApiCallStep {
    /// Returns the parts of the path after `/v1/`, without the query.
    pub fn segments(&self) -> Vec<&str> {
        let path = self.path.split('?').next().unwrap_or_default();
        path.split('/').skip(2).collect()
    }

    /// Returns the value of a parameter of the query.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        let mut pairs = self.path.split_once('?')?.1.split('&');
        pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
    }

    /// Returns the job that it registers, unless it expects a refusal.
    pub(super) fn registered_job(&self) -> Option<&Value> {
        match (self.method.as_str(), &self.segments()[..], self.status) {
            ("PUT" | "POST", ["jobs"] | ["job", _], Some(200)) => self.body.as_ref()?.get("Job"),
            _ => None,
        }
    }

    /// Returns what stands where the API takes or returns the ID of a job, or the name of its service.
    pub(super) fn named_jobs(&self) -> Vec<&str> {
        let mut jobs = Vec::from_iter(self.at.as_ref().and_then(|pick| pick.job()));
        if let Some(body) = &self.body {
            jobs.extend(body["Job"]["ID"].as_str().or(body["JobID"].as_str()));
        }
        match self.segments()[..] {
            ["job" | "service", id, ..] | ["var", "nomad", "jobs", id, ..] => jobs.push(id),
            [
                "jobs" | "allocations" | "deployments" | "evaluations" | "services",
                ..,
            ]
            | ["allocation" | "deployment" | "evaluation" | "search", ..]
            | ["node", _, "allocations"] => {
                jobs.extend(self.parameter("job").or(self.parameter("prefix")));
                jobs.extend(self.check.values().filter_map(Value::as_str));
                // These have IDs in quotes, or consist of one.
                for text in self
                    .parameter("filter")
                    .into_iter()
                    .chain(self.contains.as_deref())
                {
                    jobs.extend(text.split('"').flat_map(|part| part.split("%22")));
                }
            }
            _ => {}
        }
        jobs
    }
}
