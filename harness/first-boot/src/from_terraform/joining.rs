//! Decides what the obstacles to joining mean for the verdict.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{Adoption, CloudJoin};
use rehearse_plan::aws::consul_join_problems;
use rehearse_plan::lint::{self, JoinObstacle, JoinObstacleKind};

use super::{ClusterDraft, FromError};
use crate::as_written::{ConfigurationBoot, UnknownImages};
use crate::verdict::BootFinding as _;

impl ClusterDraft<'_> {
    /// Returns the obstacles that no option removes. `denied` says why Consul refuses the agents.
    pub(super) fn obstacles(
        &self,
        machines: Option<&ConfigurationBoot>,
        denied: Option<String>,
        is_joined_otherwise: bool,
    ) -> Vec<JoinObstacle> {
        let mut all = lint::obstacles(&self.configuration, &self.aws);
        for message in consul_join_problems(&self.configuration, &self.aws)
            .into_iter()
            .chain(denied)
        {
            let with_consul = self.aws.machines.iter().filter(|all| all.agent.has_consul);
            let addresses = with_consul.map(|machine| machine.address.clone());
            all.push(JoinObstacleKind::Search.with(message, None, addresses.collect()));
        }
        if let Some(finding) =
            machines.and_then(|machines| machines.closed_public_address(&self.aws))
        {
            all.push(JoinObstacle {
                kind: JoinObstacleKind::Address,
                finding,
            });
        }
        all.retain(|obstacle| match obstacle.kind {
            JoinObstacleKind::Address | JoinObstacleKind::Search => {
                !self.options.static_join && !is_joined_otherwise
            }
            JoinObstacleKind::ClosedPort
            | JoinObstacleKind::Region
            | JoinObstacleKind::ServerCount => true,
        });
        for obstacle in &mut all {
            self.secrets().hide(&mut obstacle.finding.text);
        }
        all
    }

    /// Returns the doubt that the obstacles raise, or the error if one of them is certain.
    pub(super) fn verdict(
        &self,
        obstacles: &[JoinObstacle],
        machines: &Result<ConfigurationBoot, RunFinding>,
        unknown_images: &UnknownImages,
    ) -> Result<RunFinding, FromError> {
        let (mut certain, mut doubt) = (Vec::new(), None);
        for obstacle in obstacles {
            let own = machines
                .as_ref()
                .ok()
                .and_then(|machines| machines.doubt_about_obstacle(obstacle));
            if let Some((list, _)) = self.aws.assumed.first()
                && obstacle.kind == JoinObstacleKind::ServerCount
            {
                doubt = Some(format!(
                    "the real length of a list ({})",
                    UserOption::Assume.with(format!("{list}=..."))
                ));
                continue;
            }
            if self.is_certain(obstacle, machines.is_ok() && own.is_none()) {
                certain.push(obstacle.clone());
            }
            doubt = doubt.or(own);
        }
        if !certain.is_empty() {
            return Err(FromError::NoJoin(listed(&certain)));
        }
        if let Err(problem) = machines {
            return Ok(problem.clone());
        }
        let doubt =
            doubt.unwrap_or_else(|| format!("a server that {} names", UserOption::LeaveOut));
        Ok(unknown_images.weigh(listed(obstacles).excused_by(Some(doubt))))
    }

    /// If a part of the boot did not run, the settings here may not be those on AWS. Then an obstacle only counts if
    /// what the user wrote contradicts the resources.
    fn is_certain(&self, obstacle: &JoinObstacle, knows_settings: bool) -> bool {
        let agents = self.aws.machines.iter().map(|machine| &machine.agent);
        let on_machines = Vec::from_iter(agents.flat_map(|agent| agent.paths()));
        let mut places = obstacle.finding.places.iter();
        let is_written = places.any(|place| !on_machines.contains(&place.file.as_str()));
        !self.lacks_servers
            && match obstacle.kind {
                JoinObstacleKind::Address | JoinObstacleKind::Region => knows_settings,
                JoinObstacleKind::ServerCount
                | JoinObstacleKind::Search
                | JoinObstacleKind::ClosedPort => knows_settings || is_written,
            }
    }

    /// Gives the agents the servers' addresses, if the user asks for that.
    pub(super) fn apply_static_join(&self, adoption: &mut Adoption) {
        if !self.options.static_join {
            return;
        }
        let why = "because of `--static-join`";
        if let Some(CloudJoin::Answered(_)) = adoption.cloud {
            adoption.cloud = Some(CloudJoin::Replaced(why.to_owned()));
        }
        adoption.joined = Some(why.to_owned());
    }
}

fn listed(obstacles: &[JoinObstacle]) -> RunFinding {
    let findings = obstacles.iter().map(|obstacle| &obstacle.finding);
    let lines = Vec::from_iter(findings.clone().map(|finding| finding.text.as_str()));
    let mut all = RunFindingKind::Problem.with(lines.join("\n  and: "));
    all.remedy = obstacles.first().map(|first| hint(first.kind).to_owned());
    for subject in findings.clone().flat_map(|finding| &finding.subjects) {
        all = all.about(subject.clone());
    }
    all.at_all(findings.flat_map(|finding| &finding.places))
}

fn hint(kind: JoinObstacleKind) -> String {
    let hint = match kind {
        JoinObstacleKind::Address | JoinObstacleKind::Search => {
            let boot = UserOption::From.with("DIR").in_command("up");
            return format!("{boot} --static-join    # uses the servers' addresses instead");
        }
        JoinObstacleKind::ClosedPort => "allow that port in the security groups",
        JoinObstacleKind::ServerCount => "set `bootstrap_expect` to the number of servers",
        JoinObstacleKind::Region => "set the same `region` on servers and clients",
    };
    hint.to_owned()
}
