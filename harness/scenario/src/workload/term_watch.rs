//! Checks that no Raft term has two leaders, which is the first guarantee of Raft. Each server reports its
//! own state and term.
//!
//! A server reads its state and its term one after the other, and may lose the leadership in between. So the
//! leadership only counts if the next answer is the same.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_nomad::client::types::AgentSelf;
use rehearse_nomad::directory::AgentWithApi;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;

use super::{Breach, Workload, WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{Keyword, MeasurementDefinition};

/// The syntax in scripts.
pub(super) const WORD: Keyword<Workload> = Keyword {
    name: "term_watch",
    about: "asks every server for its Raft state and term, every 200 ms, and checks that no term has \
            two leaders",
    args: &[],
    takes: &[MeasurementDefinition {
        name: "terms_led",
        about: "terms in which a leader was seen",
    }],
    build: |_| Workload::TermWatch,
};

/// How often each server is asked.
const INTERVAL: Duration = Duration::from_millis(200);
/// After this time, a server counts as not answering.
const ANSWER_WITHIN: Duration = Duration::from_millis(500);

/// The terms in which one server was the leader.
#[derive(Clone, Debug, Default)]
struct LedTerms {
    /// Whether it ever answered.
    has_answered: bool,
    last: Option<u64>,
    confirmed: Vec<u64>,
}

impl LedTerms {
    /// Adds an answer: the term in which the server is the leader, if it is.
    fn record_answer(&mut self, leads: Option<u64>) {
        self.has_answered = true;
        if let Some(term) = leads
            && self.last == leads
            && !self.confirmed.contains(&term)
        {
            self.confirmed.push(term);
        }
        self.last = leads;
    }
}

pub(super) async fn run(context: WorkloadContext) -> WorkloadOutcome {
    let led_terms = context.watch_each_server(|server| watch(&context, server));
    evaluate(&led_terms.await)
}

async fn watch(context: &WorkloadContext, server: AgentWithApi) -> (AgentName, LedTerms) {
    let api = server.api.stale().timeout(context.allowed(ANSWER_WITHIN));
    let mut led_terms = LedTerms::default();
    let polling = async {
        loop {
            // No answer changes nothing.
            if let Ok(agent) = api.agent_self().await
                && agent.stat("raft", "term").is_some()
            {
                led_terms.record_answer(led_term(&agent));
            }
            poll::rest(INTERVAL).await;
        }
    };
    tokio::select! {
        biased;
        () = context.stopped() => {}
        () = polling => {}
    }
    (server.info.name, led_terms)
}

fn led_term(agent: &AgentSelf) -> Option<u64> {
    if agent.stat("raft", "state") != Some("Leader") {
        return None;
    }
    agent.stat("raft", "term")?.parse().ok()
}

fn evaluate(led_terms: &[(AgentName, LedTerms)]) -> WorkloadOutcome {
    let mut terms: BTreeMap<u64, Vec<&AgentName>> = BTreeMap::new();
    for (server, led_terms) in led_terms {
        for term in &led_terms.confirmed {
            terms.entry(*term).or_default().push(server);
        }
    }
    let mut breaches: Vec<Breach> = Vec::new();
    for (term, leaders) in &terms {
        if leaders.len() > 1 {
            let names = quoted(leaders);
            let what = format!("term {term} had {} leaders: {names}", leaders.len());
            breaches.push(StepFailureKind::BrokenPromise.breach(what));
        }
    }
    if !led_terms.iter().any(|(_, terms)| terms.has_answered) {
        let what = "no server returned its term, so nothing is proved about leaders";
        breaches.push(StepFailureKind::NoAnswer.breach(what.to_owned()));
    }
    WorkloadOutcome {
        breaches,
        measures: vec![Measure::count("terms_led", terms.len())],
        summary: format!(
            "{} with a leader, never two in one",
            counted(terms.len(), "term")
        ),
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;

    use super::*;

    fn led_terms(all: &[(u16, &[u64])]) -> Vec<(AgentName, LedTerms)> {
        let led_by_server = |(number, terms): &(u16, &[u64])| {
            let led_terms = LedTerms {
                has_answered: true,
                last: None,
                confirmed: terms.to_vec(),
            };
            (AgentName::new(Role::Server, *number), led_terms)
        };
        all.iter().map(led_by_server).collect()
    }

    #[test]
    fn two_leaders_of_one_term_are_a_failure() {
        assert_eq!(
            evaluate(&led_terms(&[(1, &[2, 5]), (2, &[3])])).breaches,
            []
        );
        let outcome = evaluate(&led_terms(&[(1, &[2, 5]), (2, &[5])]));
        assert_eq!(
            outcome.breaches[0].what,
            "term 5 had 2 leaders: `server-1`, `server-2`"
        );
        assert!(!outcome.breaches[0].timed, "no slow machine excuses it");
    }

    #[test]
    fn servers_that_do_not_answer_prove_nothing() {
        let silent = (AgentName::new(Role::Server, 1), LedTerms::default());
        let outcome = evaluate(std::slice::from_ref(&silent));
        assert!(outcome.breaches[0].what.contains("nothing is proved"));
        let answering = led_terms(&[(2, &[])]);
        assert_eq!(evaluate(&[&answering[..], &[silent]].concat()).breaches, []);
    }

    #[test]
    fn a_term_counts_only_when_two_answers_in_a_row_agree() {
        let mut led_terms = LedTerms::default();
        for leads in [Some(2), Some(2), Some(3), None, Some(4), Some(4), Some(4)] {
            led_terms.record_answer(leads);
        }
        assert_eq!(led_terms.confirmed, [2, 4]);
    }
}
