//! Removes a run's secrets from its results, before they are printed or written.

use rehearse_nomad::finding::{RunFinding, RunFindingSubject};
use rehearse_nomad::inventory::{Inventory, InventoryDetails};
use rehearse_nomad::secrets::RunSecrets;
use serde_json::Value;

use crate::report::{Configuration, Report};
use crate::scenario::Scenario;
use crate::step::capacity::result::CapacityResult;
use crate::step::{PutVariable, Secret, Step};

impl Scenario {
    /// Returns the texts that the user has given to its variables, and the values that its steps write to Nomad's
    /// variables and to Vault.
    pub fn secrets(&self) -> RunSecrets {
        let mut secrets = RunSecrets::default();
        let mut names = vec![self.name.clone()];
        let mut has_values = false;
        for variable in self.variables.iter().filter(|variable| variable.is_secret) {
            if let Some(Value::String(text)) = &variable.value {
                has_values = true;
                secrets.add(text);
            }
        }
        for step in self.all_steps() {
            names.extend(step.jobs());
            if let Step::PutVariable(PutVariable { path, items })
            | Step::Secret(Secret {
                path,
                values: items,
            }) = step
            {
                has_values = true;
                names.push(path.clone());
                names.extend(items.keys().cloned());
                items.values().for_each(|value| secrets.add(value));
            }
        }
        // No part of a public name is hidden, even if it is the value of an option.
        if has_values {
            names.iter().for_each(|name| secrets.add_public(name));
        }
        secrets
    }
}

pub(super) fn in_report(secrets: &RunSecrets, report: &mut Report) {
    in_findings(secrets, &mut report.findings);
    for violation in &mut report.scheduler.violations {
        for text in violation
            .allocations
            .iter_mut()
            .chain(violation.scheduled.iter_mut().map(|(_, text)| text))
            .chain([&mut violation.job, &mut violation.text])
        {
            secrets.hide(text);
        }
    }
    // A constraint, with its values, is a key of the placement metrics.
    report
        .evaluations
        .retain(|eval| !secrets.are_in(&serde_json::json!(eval).to_string()));
    for text in report.reason.iter_mut().chain(&mut report.again) {
        secrets.hide(text);
    }
    for step in &mut report.steps {
        secrets.hide(&mut step.step);
        secrets.hide(&mut step.seen);
    }
    for text in report
        .capacity
        .iter_mut()
        .flat_map(CapacityResult::texts_of_jobs)
    {
        secrets.hide(text);
    }
    if let Some(configuration) = &mut report.configuration {
        in_configuration(secrets, configuration);
    }
    if let Some(details) = &mut report.inventory {
        in_details(secrets, details);
    }
    if let Some(twin) = &mut report.twin {
        in_inventory(secrets, &mut twin.original.0);
    }
}

pub fn in_inventory(secrets: &RunSecrets, inventory: &mut Inventory) {
    in_findings(secrets, &mut inventory.findings);
    in_configuration(secrets, &mut inventory.configuration);
    if let Some(details) = &mut inventory.details {
        in_details(secrets, details);
    }
    if let Some(twin) = &mut inventory.twin {
        in_inventory(secrets, &mut twin.original.0);
    }
}

fn in_details(secrets: &RunSecrets, details: &mut InventoryDetails) {
    in_configuration(secrets, &mut details.machines);
    let of_settings = secrets.for_settings();
    for value in details.cluster.values_mut() {
        of_settings.hide_in_json(value);
    }
    for why in details.not_read.values_mut() {
        secrets.hide(why);
    }
}

fn in_configuration(secrets: &RunSecrets, configuration: &mut Configuration) {
    let of_settings = secrets.for_settings();
    for agent in &mut configuration.agents {
        for value in agent.settings.values_mut() {
            of_settings.hide_in_json(value);
        }
    }
    // The error page of a proxy may repeat the request's token.
    for unread in &mut configuration.not_read {
        secrets.hide(&mut unread.why);
    }
}

pub fn in_findings(secrets: &RunSecrets, findings: &mut [RunFinding]) {
    let of_settings = secrets.for_settings();
    for finding in findings {
        for text in finding.remedy.iter_mut().chain([&mut finding.text]) {
            secrets.hide(text);
        }
        finding.subjects.retain(
            |subject| !matches!(subject, RunFindingSubject::Fact(fact) if secrets.are_in(fact)),
        );
        for subject in &mut finding.subjects {
            match subject {
                RunFindingSubject::Job(name) | RunFindingSubject::Entry(name) => secrets.hide(name),
                RunFindingSubject::Setting {
                    value: Some(value), ..
                } => of_settings.hide_in_json(value),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::finding::RunFindingKind;

    use crate::fake::{Defects, FakeTarget};
    use crate::runner::RunRequest;
    use crate::runner::tests::run_plain;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_run_hides_the_values_of_its_steps_but_not_its_names() {
        let text = r#"scenario "shopfront" {
          description = "a"
          submit { job = builtin.whoami }
          put_variable {
            path  = "nomad/jobs/whoami"
            items = { password = "OpenSesame42", job = "whoami", site = "shopfront" }
          }
          parallel {
            secret {
              path   = "kv/data/shop"
              values = { password = "Swordfish7" }
            }
          }
        }"#;
        let scenario = crate::scenario::read("a", text, None, &[].into()).unwrap();
        let target = FakeTarget::start(std::time::Duration::ZERO, Defects::default()).await;
        let request = RunRequest {
            findings: vec![
                RunFindingKind::Note.with("shopfront whoami password OpenSesame42 Swordfish7"),
            ],
            ..RunRequest::with_seed(1)
        };
        let notes = run_plain(&scenario, &target, request).await.notes();
        assert_eq!(notes[0], "shopfront whoami password (secret) (secret)");
    }
}
