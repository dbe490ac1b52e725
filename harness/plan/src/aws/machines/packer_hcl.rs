//! Reads Packer templates in HCL. Their expressions are the same as Terraform's, so they are converted to a
//! configuration and evaluated.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hcl_edit::Span as _;
use hcl_edit::structure::{Block, Body};
use regex::{Captures, regex};

use super::packer::Image;
use crate::spec::PLACEHOLDER;
use crate::terraform::{Inputs, read};

/// The relevant arguments of provisioners.
const ARGUMENTS: &[&str] = &[
    "source",
    "destination",
    "content",
    "inline",
    "script",
    "scripts",
    "environment_vars",
];

/// A file of a template.
struct File {
    path: PathBuf,
    text: String,
    body: Body,
}

impl File {
    fn read(path: PathBuf) -> Option<Self> {
        let folder = format!("\"{}\"", path.parent()?.display());
        let text = std::fs::read_to_string(&path).ok()?;
        let text = text
            .replace("path.root", &folder)
            .replace("path.cwd", &folder);
        let text = without_own_functions(&text);
        let body = rehearse_jobspec::hcl_text::parse_body(&text).ok()?;
        Some(Self { path, text, body })
    }

    fn builds(&self) -> impl Iterator<Item = &Block> {
        self.body.get_blocks("build")
    }

    /// Returns the names of its variables.
    fn variables(&self) -> impl Iterator<Item = &str> {
        let names = self.body.get_blocks("variable");
        names.filter_map(|block| Some(block.labels.first()?.as_str()))
    }
}

/// Replaces the functions that Packer has, but Terraform does not, because they read from somewhere else: environment
/// variables count as not set, and secrets are made up.
fn without_own_functions(text: &str) -> String {
    let call_pattern = regex!(
        r#"\b(env|consul_key|vault|aws_secretsmanager|aws_secretsmanager_raw)\s*\(\s*"[^()]*\)"#
    );
    call_pattern
        .replace_all(text, |call: &Captures<'_>| match &call[1] {
            "env" => "\"\"".to_owned(),
            _ => format!("{PLACEHOLDER:?}"),
        })
        .into_owned()
}

/// Returns the images that the templates in a folder create: one for each `build`.
pub(crate) fn images(folder: &Path) -> Vec<Image> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.retain(|path| path.to_string_lossy().ends_with(".pkr.hcl"));
    paths.sort();
    let files: Vec<File> = paths.into_iter().filter_map(File::read).collect();
    // Packer is started for the folder, unless its files declare the same variable: then, it is started for a file.
    let mut names = BTreeSet::new();
    let is_one_template = files
        .iter()
        .flat_map(File::variables)
        .all(|name| names.insert(name));
    let mut images = Vec::new();
    for file in &files {
        let parts: Vec<&File> = if is_one_template {
            files.iter().collect()
        } else {
            vec![file]
        };
        images.extend(builds_for_aws(file).filter_map(|build| image(folder, &parts, file, build)));
    }
    if let [only] = images.as_mut_slice()
        && is_one_template
    {
        folder.clone_into(&mut only.template);
    }
    images
}

/// Returns the builds of a file. If some are for AWS, the others are omitted.
fn builds_for_aws(file: &File) -> impl Iterator<Item = &Block> {
    let is_for_aws = |build: &Block| sources(build, &file.text).contains("amazon-");
    let some_are = file.builds().any(is_for_aws);
    file.builds()
        .filter(move |build| !some_are || is_for_aws(build))
}

/// Returns the text with the names of a build's sources.
fn sources(build: &Block, text: &str) -> String {
    let list = build.body.get_attribute("sources");
    let list = list.and_then(|list| text.get(list.value.span()?));
    let blocks = build.body.get_blocks("source");
    let labels = blocks.filter_map(|block| Some(block.labels.first()?.as_str()));
    labels.chain(list).collect::<Vec<_>>().join(" ")
}

/// Evaluates the provisioners of a build in `file`, with the variables of all `parts` of its template.
fn image(folder: &Path, parts: &[&File], file: &File, build: &Block) -> Option<Image> {
    let mut terraform_text = String::new();
    for part in parts {
        let declarations = part.body.blocks();
        let declarations =
            declarations.filter(|block| ["variable", "locals"].contains(&block.ident.as_str()));
        for block in declarations {
            terraform_text.push_str(part.text.get(block.span()?).unwrap_or_default());
            terraform_text.push('\n');
        }
    }
    let mut kinds: Vec<&str> = Vec::new();
    for block in build.body.get_blocks("provisioner") {
        terraform_text.push_str(&outputs(block, &file.text, kinds.len()));
        kinds.push(block.labels.first().map_or("", |label| label.as_str()));
    }
    let scratch = tempfile::tempdir().ok()?;
    std::fs::write(scratch.path().join("main.tf"), terraform_text).ok()?;
    let inputs = Inputs {
        missing_is_unknown: true,
        ..Inputs::default()
    };
    let outputs = read(scratch.path(), &inputs).ok()?.outputs;
    let mut image = Image::empty(&file.path);
    image.names += &format!(" {}", sources(build, &file.text));
    for (number, kind) in kinds.into_iter().enumerate() {
        let mut arguments = BTreeMap::new();
        for name in ARGUMENTS {
            if let Some(value) = outputs.get(&format!("p{number}_{name}")) {
                arguments.insert((*name).to_owned(), value.clone());
            }
        }
        image.add_provisioner(kind, &arguments, folder);
    }
    Some(image)
}

/// Returns an output for each argument of a provisioner.
fn outputs(block: &Block, text: &str, number: usize) -> String {
    let mut outputs = String::new();
    for attribute in block.body.attributes() {
        let name = attribute.key.value().as_str();
        if ARGUMENTS.contains(&name) {
            let written = attribute.value.span().and_then(|span| text.get(span));
            let value = written.unwrap_or("null");
            outputs += &format!("output \"p{number}_{name}\" {{\n  value = {value}\n}}\n");
        }
    }
    outputs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aws::Setup;

    /// Returns the template and the first script of each image.
    fn scripts(files: &[(&str, &str)]) -> Vec<(String, String)> {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let images = images(folder.path()).into_iter();
        let first = images.map(|image| {
            let template = image.template.strip_prefix(folder.path()).unwrap();
            let Setup::Script(script) = &image.setup[0] else {
                panic!("{image:?}");
            };
            let script = script.lines().nth(1).unwrap_or_default();
            (template.display().to_string(), script.to_owned())
        });
        first.collect()
    }

    fn template(role: &str, source: &str) -> String {
        format!(
            "build {{\n  sources = [\"source.{source}.a\"]\n  provisioner \"shell\" {{\n    inline = [\"{role} ${{var.version}}\"]\n  }}\n}}\n"
        )
    }

    #[test]
    fn each_build_creates_an_image() {
        let variable = "variable \"version\" { default = \"1\" }\n";
        let (server, client) = (
            template("server", "amazon-ebs"),
            template("client", "amazon-ebs"),
        );
        let named = |file: &str, script: &str| (file.to_owned(), script.to_owned());
        let both = [
            named("client.pkr.hcl", "client 1"),
            named("server.pkr.hcl", "server 1"),
        ];
        let files = [
            ("client.pkr.hcl", client.as_str()),
            ("server.pkr.hcl", server.as_str()),
            ("variables.pkr.hcl", variable),
        ];
        assert_eq!(scripts(&files), both);
        // Each file is a template of its own.
        let (own_client, own_server) =
            (variable.to_owned() + &client, variable.to_owned() + &server);
        let files = [
            ("client.pkr.hcl", own_client.as_str()),
            ("server.pkr.hcl", own_server.as_str()),
        ];
        assert_eq!(scripts(&files), both);
        // Packer has functions that Terraform does not have.
        let own = "variable \"version\" { default = env(\"VERSION\") != \"\" ? env(\"VERSION\") : \"2\" }\n";
        let with_own = own.to_owned() + &template("server", "amazon-ebs");
        assert_eq!(
            scripts(&[("a.pkr.hcl", with_own.as_str())]),
            [named("", "server 2")]
        );
        // Images for other clouds do not matter.
        let clouds = variable.to_owned() + &template("other", "azure-arm") + &server;
        assert_eq!(
            scripts(&[("a.pkr.hcl", clouds.as_str())]),
            [named("", "server 1")]
        );
    }
}
