//! Generates `docs/scenario-reference.md` from the tables of the language.

use std::collections::BTreeSet;

use rehearse_nomad::lists::quoted;
use rehearse_nomad::sentence::capitalized;
use rehearse_nomad::target::Capability;

use super::library;
use crate::fault::Fault;
use crate::grammar::{ArgumentPresence, ArgumentSyntax, ArgumentType};
use crate::pick::PICKS;
use crate::probe::{PROBE_TOPICS, PROBES};
use crate::step::{ArgumentDependency, BlockLabelKind, FORMS, StepSyntax};
use crate::workload::WORKLOADS;

/// Returns the reference in Markdown.
pub(crate) fn reference() -> String {
    let mut text = String::new();
    write_index(&mut text);
    write_steps(&mut text);
    write_probes(&mut text);
    write_faults(&mut text);
    write_workloads(&mut text);
    write_picks(&mut text);
    text.push_str("## Built-in jobs\n\n");
    let jobs = library::job_names().map(|name| format!("builtin.{name}"));
    text.push_str(&format!("{}\n\n", quoted(jobs)));
    text.push_str("## Capabilities\n\n");
    let words = Capability::ALL.iter().map(|capability| capability.word());
    text.push_str(&format!("{}\n", quoted(words)));
    text
}

fn write_index(text: &mut String) {
    text.push_str("## Index\n\n| Topic | Steps | Probes |\n|---|---|---|\n");
    let of_steps = FORMS.iter().map(|form| form.topic);
    let of_probes = PROBE_TOPICS.iter().map(|(_, topic)| *topic);
    for topic in BTreeSet::from_iter(of_steps.chain(of_probes)) {
        let forms = FORMS.iter().filter(|form| form.topic == topic);
        let steps = Vec::from_iter(forms.map(|form| link(form.name, &heading(form))));
        let probes = PROBE_TOPICS.iter().filter(|(_, own)| *own == topic);
        let probes = Vec::from_iter(probes.map(|(name, _)| link(name, name)));
        text.push_str(&format!(
            "| {} | {} | {} |\n",
            topic.title(),
            steps.join(", "),
            probes.join(", ")
        ));
    }
    text.push('\n');
}

/// Returns a link to a heading on the same page.
fn link(name: &str, heading: &str) -> String {
    let anchor = heading.to_lowercase().replace('"', "").replace(' ', "-");
    format!("[`{name}`](#{anchor})")
}

fn write_steps(text: &mut String) {
    text.push_str("## Steps\n\n");
    let mut forms: Vec<_> = FORMS.iter().collect();
    forms.sort_by_key(|form| form.topic);
    for form in forms {
        write_heading(text, &heading(form), form.about);
        text.push_str(&format!("```hcl\n{}\n```\n\n", form.example));
        write_arguments(text, form.args);
        match form.choice {
            ArgumentDependency::Free => {}
            ArgumentDependency::AtMostOne(names) => {
                text.push_str(&format!("Give at most one of {}.\n\n", quoted(names)));
            }
            ArgumentDependency::AtLeastOne(names) => {
                text.push_str(&format!("Give at least one of {}.\n\n", quoted(names)));
            }
        }
    }
}

fn heading(form: &StepSyntax) -> String {
    let label = match form.label {
        BlockLabelKind::None => "",
        BlockLabelKind::Probe => " \"PROBE\"",
        BlockLabelKind::Fault => " \"FAULT\"",
        BlockLabelKind::Workload => " \"WORKLOAD\"",
        BlockLabelKind::Measure => " \"NUMBER\"",
        BlockLabelKind::Region => " \"REGION\"",
    };
    format!("{}{label}", form.name)
}

fn write_probes(text: &mut String) {
    text.push_str("## Probes\n\nWhat `expect` can check.\n\n");
    for word in PROBES {
        write_heading(text, word.name, word.about);
        write_arguments(text, word.args);
    }
}

fn write_faults(text: &mut String) {
    text.push_str("## Faults\n\nWhat `inject` can do, and `heal` undoes. A cluster or machine without the capability skips the scenario.\n\n");
    text.push_str("| Fault | What it does | Capability |\n|---|---|---|\n");
    for fault in Fault::all() {
        text.push_str(&format!(
            "| `{}` | {} | {} |\n",
            fault.name(),
            cell(fault.about()),
            quoted(fault.needs().iter().map(|need| need.word()))
        ));
    }
    text.push('\n');
}

fn write_workloads(text: &mut String) {
    text.push_str("## Workloads\n\nWhat `start` runs in the background.\n\n");
    for word in WORKLOADS {
        write_heading(text, word.name, word.about);
        write_arguments(text, word.args);
        text.push_str("| Measurement | Meaning |\n|---|---|\n");
        for number in word.takes {
            text.push_str(&format!("| `{}` | {} |\n", number.name, cell(number.about)));
        }
        text.push('\n');
    }
}

fn write_picks(text: &mut String) {
    text.push_str(
        "## Picks\n\nHow a step chooses its agents. Random choices depend on `--seed`.\n\n",
    );
    text.push_str("| Pick | Agents |\n|---|---|\n");
    for word in PICKS {
        let arg = word
            .args
            .first()
            .map_or_else(String::new, |arg| format!("({})", arg.name));
        text.push_str(&format!(
            "| `{}{arg}` | {} |\n",
            word.name,
            cell(word.about)
        ));
    }
    text.push_str("| `\"server-1\"` | the agent with this name |\n");
    text.push_str("| `[\"server-1\", \"client-2\"]` | the agents with these names |\n\n");
}

fn write_heading(text: &mut String, name: &str, about: &str) {
    text.push_str(&format!("### `{name}`\n\n{}.\n\n", capitalized(about)));
}

fn write_arguments(text: &mut String, args: &[ArgumentSyntax]) {
    if args.is_empty() {
        return;
    }
    text.push_str("| Argument | Takes | Meaning |\n|---|---|---|\n");
    for arg in args {
        let mark = match arg.need {
            ArgumentPresence::Required => " (required)",
            ArgumentPresence::Optional => "",
        };
        let bounds = match arg.of {
            ArgumentType::ExactCount { .. } => {
                ", or [`at_least` and `at_most`](#bounds) in its place"
            }
            _ => "",
        };
        text.push_str(&format!(
            "| `{}`{mark} | {}{bounds} | {} |\n",
            arg.name,
            cell(&arg.of.to_string()),
            cell(arg.about)
        ));
    }
    text.push('\n');
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}

impl crate::grammar::Topic {
    fn title(self) -> &'static str {
        match self {
            Self::Checks => "Check and wait",
            Self::Faults => "Faults",
            Self::Measurements => "Measurements",
            Self::Structure => "Structure",
            Self::Jobs => "Jobs",
            Self::Deployments => "Deployments",
            Self::Tasks => "Tasks and services",
            Self::Clients => "Clients",
            Self::Servers => "Servers",
            Self::Upgrades => "Upgrades",
            Self::Settings => "Settings and keys",
            Self::Companions => "Consul and Vault",
        }
    }
}
