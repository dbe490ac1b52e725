//! Asks the machines' running Consul whether it has one leader, and whether Nomad has registered with it. Nomad's
//! agents can form a cluster without either.

use std::collections::BTreeSet;
use std::time::Duration;

use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::AgentName;

use super::ConfigurationBoot;
use super::consul::TOKEN_FILE;
use crate::from_terraform::ConfigurationCoverage;
use crate::verdict::BootFinding as _;

/// Consul's election takes up to 10 s, and Nomad repeats a registration that has failed after at most 30 s.
const WITHIN: Duration = Duration::from_secs(60);
const ASK_AGAIN: Duration = Duration::from_secs(1);

/// What Consul has answered, if that is not what it should.
#[derive(Debug, PartialEq, Eq)]
enum Trouble {
    /// The end of a sentence that begins with "your Consul".
    Wrong(String),
    /// The command has failed with this message.
    Refused(String),
}

impl ConfigurationBoot {
    /// Records whether the Consul of a cluster that has come up does its job.
    pub async fn cover_running_consul(
        &self,
        coverage: &mut ConfigurationCoverage,
        cluster: &LocalCluster,
    ) {
        if !self.runs_consul() {
            return;
        }
        let ask = || async {
            let leader = self.check_leader(cluster).await;
            (leader, self.check_registration(cluster).await)
        };
        let settled = eventually(WITHIN, ASK_AGAIN, "Consul works", || async {
            match ask().await {
                answers @ (Ok(()) | Err(Trouble::Refused(_)), Ok(_)) => PollOutcome::Done(answers),
                _ => PollOutcome::NotYet(String::new()),
            }
        });
        let (leader, registration) = match settled.await {
            Ok(answers) => answers,
            Err(_) => ask().await,
        };
        self.record(coverage, "that your Consul has one leader", leader);
        if registration != Ok(false) {
            self.record(
                coverage,
                "that Nomad registers with it",
                registration.map(drop),
            );
        }
    }

    fn record(
        &self,
        coverage: &mut ConfigurationCoverage,
        what: &str,
        outcome: Result<(), Trouble>,
    ) {
        match outcome {
            Ok(()) => coverage.add(true, what),
            Err(Trouble::Wrong(how)) => {
                let text = format!(
                    "your Consul {how}, {} s after Nomad has come up",
                    WITHIN.as_secs()
                );
                let flaw = RunFindingKind::Warning.with(text).hiding(&self.secrets);
                coverage.problem.get_or_insert(super::failing_part(flaw));
            }
            Err(Trouble::Refused(why)) => {
                coverage.add_unproven(what, Some(&self.secrets.hidden(&why)))
            }
        }
    }

    async fn check_leader(&self, cluster: &LocalCluster) -> Result<(), Trouble> {
        let mut answers = Vec::new();
        for (name, agent) in self.agents.iter().chain(&self.consul_servers) {
            if agent.boot.is_consul_server() {
                answers.push(ask(cluster, name, &["info"]).await?);
            }
        }
        one_leader(&answers)
    }

    /// Returns whether any server is set to register.
    async fn check_registration(&self, cluster: &LocalCluster) -> Result<bool, Trouble> {
        let mut servers = self.agents.iter().filter(|(_, agent)| agent.is_server());
        let Some((name, server)) = servers
            .find(|(_, agent)| agent.text("consul.auto_advertise").as_deref() != Some("false"))
        else {
            return Ok(false);
        };
        let service = server.text("consul.server_service_name");
        let service = service.as_deref().unwrap_or("nomad");
        let listed = ask(cluster, name, &["catalog", "services"]).await?;
        if listed.lines().any(|line| line.trim() == service) {
            Ok(true)
        } else {
            Err(Trouble::Wrong(format!(
                "does not list Nomad's service `{service}`"
            )))
        }
    }
}

async fn ask(
    cluster: &LocalCluster,
    machine: &AgentName,
    command: &[&str],
) -> Result<String, Trouble> {
    let token = format!("-token-file={TOKEN_FILE}");
    match cluster
        .run_consul(machine, &[command, &[&token]].concat())
        .await
    {
        Ok(output) if output.code == 0 => Ok(output.text),
        Ok(output) => Err(Trouble::Refused(
            output.text.lines().next().unwrap_or_default().to_owned(),
        )),
        Err(error) => Err(Trouble::Refused(error.to_string())),
    }
}

/// `answers` has the output of `consul info` on each server.
fn one_leader(answers: &[String]) -> Result<(), Trouble> {
    let named = Vec::from_iter(answers.iter().map(|answer| {
        let mut lines = answer.lines();
        lines.find_map(|line| line.trim().strip_prefix("leader_addr = "))
    }));
    let leaders = BTreeSet::from_iter(named.iter().flatten());
    match leaders.len() {
        0 => Err(Trouble::Wrong("has no leader".to_owned())),
        1 if named.contains(&None) => Err(Trouble::Wrong(
            "has a server that knows no leader".to_owned(),
        )),
        1 => Ok(()),
        count => Err(Trouble::Wrong(format!("has {count} leaders"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_servers_must_name_the_same_leader() {
        let judged = |leaders: &[&str]| {
            let answers = leaders
                .iter()
                .map(|leader| format!("consul:\n\tleader = false\n\tleader_addr = {leader}\n"));
            one_leader(&Vec::from_iter(answers))
        };
        assert_eq!(judged(&["a:8300", "a:8300"]), Ok(()));
        for (leaders, expected) in [
            (["", ""], "has no leader"),
            (["a:8300", ""], "has a server that knows no leader"),
            (["a:8300", "b:8300"], "has 2 leaders"),
        ] {
            assert_eq!(judged(&leaders), Err(Trouble::Wrong(expected.to_owned())));
        }
    }
}
