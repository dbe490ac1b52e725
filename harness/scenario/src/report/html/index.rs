//! The page for several runs, with a link to the page of each run.

use std::cmp::Reverse;

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::finding::RunFindingKind;

use super::tables::{list, section};
use super::{escaped_with_code, format_ms, page};
use crate::report::text::accepted_entries;
use crate::report::{Report, Verdict, distinct, outages, verdict_counts};

/// The result of `job test`, which the page shows in place of the list of runs.
pub struct JobTableHtml {
    pub title: String,
    pub tally: String,
    /// The colour, the result and its subject.
    pub headline: (Verdict, &'static str, String),
    pub html: String,
}

/// Returns a page for several runs, each with the address of its own page if it has one. `verdict` is
/// the result of the command.
pub fn index_page(
    runs: &[(&Report, Option<String>)],
    jobs: Option<&JobTableHtml>,
    verdict: Verdict,
) -> String {
    let reports = runs.iter().map(|(report, _)| *report);
    let tally = verdict_counts(reports.clone());
    let simulated = runs.iter().any(|(report, _)| report.engine.simulated);
    let tally = jobs.map_or(tally, |table| table.tally.clone());
    let headline = jobs.map(|table| table.headline.clone());
    let (verdict, word, mut lead) = match headline {
        Some((of_jobs, word, subject)) if of_jobs > Verdict::Passed && of_jobs >= verdict => {
            let lead = format!("{word}: {}<br>{tally}", escaped_with_code(&subject));
            (of_jobs, word, lead)
        }
        Some((Verdict::Passed, word, _)) if verdict == Verdict::Passed => {
            (verdict, word, tally.clone())
        }
        // What did not run is not grey, like that which was left out.
        _ if verdict == Verdict::Skipped => (Verdict::Inconclusive, verdict.word(), tally.clone()),
        _ => (verdict, verdict.word(), tally.clone()),
    };
    if let Some(accepted) = accepted_entries(distinct(RunFindingKind::Accepted, reports.clone())) {
        lead += &format!("<br>{}", escaped_with_code(&accepted));
    }
    let title = jobs.map_or("Rehearsal".to_owned(), |table| {
        format!("Rehearsal of {}", table.title)
    });
    let mut body = format!(
        "<header class=\"hero {verdict}\">\n<p class=\"verdict\">{word}</p>\n\
         <h1>{}</h1>\n<p class=\"lead\">{}</p>\n{}</header>\n",
        escaped(&title),
        lead,
        if simulated {
            "<p class=\"banner simulated\"><strong>SIMULATED</strong> These runs did not use Nomad itself, but the built-in simulator.</p>\n"
        } else {
            ""
        },
    );
    body.push_str(&other_jobs(reports.clone()));
    if let Some(table) = jobs {
        return page(&format!("{title}: {tally}"), &(body + &table.html));
    }
    body.push_str(&crate::report::scheduler::broken_rules(reports.clone()));
    body.push_str(&crate::report::scheduler::accepted_actions(reports.clone()));
    body.push_str("<section class=\"runs\">\n");
    // Those that count against the result come first.
    let mut runs: Vec<_> = runs.iter().collect();
    runs.sort_by_key(|(report, _)| Reverse(report.counts_as().unwrap_or(Verdict::Passed)));
    for (report, address) in runs {
        body.push_str(&card(report, address.as_deref()));
    }
    body.push_str("</section>\n");
    body.push_str(&outages::html(reports.clone()));
    page(&format!("Rehearsal: {}", tally), &body)
}

/// Lists what has happened to other people's jobs, because a run that has passed may have cost them something.
fn other_jobs<'r>(reports: impl Iterator<Item = &'r Report>) -> String {
    let mut items = Vec::new();
    for report in reports {
        // The first one only counts the others.
        for fate in report.all(RunFindingKind::OtherJobs).skip(1) {
            let (title, fate) = (escaped(&report.title()), escaped_with_code(&fate.text));
            items.push(format!("<b>{title}</b>: {fate}"));
        }
    }
    section("Other people's jobs", &list(items))
}

fn card(report: &Report, address: Option<&str>) -> String {
    let (tag, link) = match address {
        Some(address) => ("a", format!(" href=\"{}\"", escaped(address))),
        None => ("div", String::new()),
    };
    let why = report.reason.as_ref().map_or_else(String::new, |reason| {
        format!(
            "<span class=\"reason\">{}</span>",
            escaped_with_code(reason)
        )
    });
    let arch = match report.arch_label() {
        none if none.is_empty() => none,
        arch => format!(" · {arch}"),
    };
    format!(
        "<{tag} class=\"card run {verdict}\"{link}><span class=\"pill\">{word}</span>\
         <b>{}</b><span class=\"took\">{}</span><span class=\"on\">{}{} · seed {}</span>{why}\
         </{tag}>\n",
        escaped(&report.title()),
        format_ms(report.took_ms),
        escaped(&report.engine_label),
        escaped(&arch),
        report.seed,
        verdict = report.verdict,
        word = report.word(),
    )
}
