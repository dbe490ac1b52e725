//! Rules about the Packer templates of the machines' images.

use rehearse_hcl::source::Site;
use rehearse_shell::BashSyntaxCheck;

use super::subject::{Subject, per_place};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::aws::{MergedAgentConfig, PlannedMachine, written_files};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "image-not-built",
        severity: LintSeverity::Warning,
        effect: LintImpact::Start,
        why: "unless something else builds an image with this name, Terraform finds none, or an old one",
        mend: "use the same name in `data \"aws_ami\"` and in Packer's `ami_name`",
        check: not_built,
    },
    Rule {
        id: "image-invalid",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "Packer builds no image, or a script in the image stops",
        mend: "correct it. `packer validate` or `bash -n FILE` shows the same problem",
        check: invalid,
    },
    Rule {
        id: "image-unreadable",
        severity: LintSeverity::Warning,
        effect: LintImpact::Start,
        why: "Packer probably builds no image from it, and its scripts are not checked here",
        mend: "correct it. `packer validate` shows whether Packer rejects it, too",
        check: unreadable,
    },
];

fn unreadable(subject: &Subject<'_>) -> Vec<Hit> {
    let templates = subject.templates().unreadable.iter();
    Vec::from_iter(templates.map(|template| Hit::new(&template.site, template.message())))
}

fn not_built(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for (machine, image) in subject.images() {
        if !image.has_name_for(machine)
            && let Some(site) = machine.image.site()
        {
            let wanted = machine.image_names.join("` or `");
            let message = format!(
                "no Packer template builds `{wanted}`; the nearest one builds `{}`",
                image.name
            );
            hits.push((*machine, site.clone(), message));
        }
    }
    per_place(hits)
}

fn invalid(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for (machine, image) in subject.images() {
        let (template, text) = &image.sources[0];
        for path in &image.missing {
            let name = rehearse_shell::file_name(path);
            let line = text
                .lines()
                .position(|line| line.contains(name))
                .unwrap_or(0)
                + 1;
            let site = Site::line_of(template, line);
            hits.push(Hit::new(&site, format!("`{path}` does not exist")));
        }
        for (path, text) in image.used_files(machine) {
            if rehearse_shell::is_shell_script(text)
                && let BashSyntaxCheck::Refused(line, why) =
                    BashSyntaxCheck::of(&text.replace('\r', ""))
            {
                let site = Site::line_of(path, line);
                hits.push(Hit::new(&site, format!("bash rejects the script: {why}")));
            }
        }
    }
    hits
}

/// Returns the files of agents in the images, each alone. Only a boot shows how they are combined and changed.
pub(super) fn agent_files<'a>(
    subject: &Subject<'a>,
) -> Vec<(&'a PlannedMachine, MergedAgentConfig)> {
    let mut found = Vec::new();
    for (machine, image) in subject
        .images()
        .iter()
        .filter(|(machine, _)| !machine.agent.executed)
    {
        for (path, text) in image.used_files(machine) {
            let written = written_files(text).into_iter();
            let texts = written.map(|file| "\n".repeat(file.first_line - 1) + &file.content);
            for text in texts.chain([text.clone()]) {
                let file = MergedAgentConfig::of(&[(path.display().to_string(), text)]);
                if file.role().is_some()
                    && machine.role.is_none_or(|role| Some(role) == file.role())
                {
                    found.push((*machine, file));
                }
            }
        }
    }
    found
}
