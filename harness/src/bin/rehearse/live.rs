//! Live clusters, for `run`, `lever` and `heal`: reads the options, and shows what would be done.
//! Without `--yes` nothing is changed.

use std::path::{Path, PathBuf};

use clap::ValueEnum;
use nomad_harness::failure::Failure;
use nomad_harness::from::values::{data_dir, named_workspace};
use nomad_harness::live_runs::{LiveSession, PlannedRun};
use nomad_harness::mark::MissingMark;
use rehearse_hcl::encoding::{self, JSON_BYTES_MAX};
use rehearse_live::attach::{
    ApiCredentials, AttachedMachines, DiscoveredCluster, MachineSearch, OperatorAccess,
    TerraformDescription,
};
use rehearse_terraform::workspace;
use serde_json::{Value, json};

use crate::command_line::effect::{CommandInvocation, is_in};
use crate::command_line::repeat;
use crate::context::Context;
use crate::print::output::{self, OutputFormat};

/// Where a cluster runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Where {
    /// On this machine's Docker.
    Docker,
    /// As processes of this machine, without Docker.
    Process,
    /// On your machines on AWS.
    Aws,
    /// At `NOMAD_ADDR`, with only the faults that Nomad's API can make.
    Nomad,
}

impl Where {
    /// Returns whether it is the user's own cluster.
    pub fn is_live(self) -> bool {
        matches!(self, Self::Aws | Self::Nomad)
    }
}

/// The options that name a live cluster.
#[derive(clap::Args)]
pub struct MachineArgs {
    /// The machines on AWS: a Terraform directory with its selected workspace, a state file, or the output of
    /// `terraform show -json`; `-` reads standard input.
    #[arg(long, value_name = "FILE")]
    pub attach: Option<PathBuf>,
    /// Find the machines on AWS by this tag.
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_tag)]
    attach_tag: Option<(String, String)>,
    /// The configuration of `ssh`, which is used without Systems Manager, and for closed ports [default:
    /// ~/.ssh/config].
    #[arg(long, value_name = "FILE")]
    ssh_config: Option<PathBuf>,
}

/// The options of a command that changes a live cluster.
#[derive(clap::Args)]
pub struct AttachArgs {
    #[command(flatten)]
    machines: MachineArgs,
    /// Really do it. Otherwise, only show what would be done. A run or a fault needs such a dry run first.
    #[arg(long)]
    pub yes: bool,
}

fn parse_tag(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() && !value.is_empty() => {
            Ok((key.to_owned(), value.to_owned()))
        }
        _ => Err("expected KEY=VALUE, such as `Cluster=staging`"),
    }
}

impl std::ops::Deref for AttachArgs {
    type Target = MachineArgs;

    fn deref(&self) -> &MachineArgs {
        &self.machines
    }
}

impl MachineArgs {
    pub fn operator(&self, context: &Context) -> OperatorAccess {
        OperatorAccess {
            environment: context.environment.clone(),
            variables: ApiCredentials::variables_of(|name| std::env::var(name).ok()),
            ssh_config: self.ssh_config.clone(),
        }
    }

    /// Reads the description of the cluster, and asks AWS for its machines.
    pub async fn discover(&self, context: &Context) -> Result<AttachedMachines, Failure> {
        self.find(context, false).await
    }

    /// Like [`Self::discover`], but Nomad need not answer.
    pub async fn discover_for_healing(
        &self,
        context: &Context,
    ) -> Result<AttachedMachines, Failure> {
        self.find(context, true).await
    }

    pub fn search(&self, is_for_healing: bool) -> Result<MachineSearch, Failure> {
        Ok(MachineSearch {
            is_for_healing,
            description: self.attach.as_deref().map(read).transpose()?,
            tag: self.attach_tag.clone(),
        })
    }

    async fn find(
        &self,
        context: &Context,
        is_for_healing: bool,
    ) -> Result<AttachedMachines, Failure> {
        let source = self.search(is_for_healing)?;
        let attached = AttachedMachines::find(&source, &self.operator(context)).await?;
        let used = &attached.attachment.aws_region;
        if let Some(region) = context.environment.aws.region()
            && region != used
        {
            output::message(&format!(
                "note: using the region `{used}` of the cluster, not `{region}` from AWS_REGION"
            ));
        }
        Ok(attached)
    }
}

/// Returns the command that heals the cluster of a run.
pub fn heal_command(invocation: &CommandInvocation) -> String {
    let mut options = repeat::changed_options(invocation);
    options.retain(|(name, _)| {
        is_in("target attach attach-tag ssh-config", name) && invocation.has_effect(name)
    });
    let options = repeat::for_shell(&options, invocation);
    format!("rehearse heal{options} --yes")
}

fn read(path: &Path) -> Result<TerraformDescription, Failure> {
    let (file, name, bytes) = if path == Path::new("-") {
        (
            "standard input".to_owned(),
            "attached".to_owned(),
            encoding::read_to_end(std::io::stdin(), JSON_BYTES_MAX),
        )
    } else {
        let file = if path.is_dir() {
            state_in(path)?
        } else {
            path.to_owned()
        };
        (
            file.display().to_string(),
            cluster_name(&file),
            encoding::read_bytes(&file, JSON_BYTES_MAX),
        )
    };
    let text = bytes.and_then(|bytes| Ok(encoding::decode(&bytes)?.to_owned()));
    let text = text.map_err(|why| {
        Failure::input(format!("cannot read `{file}`: {why}"))
            .hint("terraform show -json | rehearse ... --attach -")
    })?;
    Ok(TerraformDescription { text, file, name })
}

/// Returns the name of the file, or that of its folder or workspace if the file has Terraform's usual name.
fn cluster_name(file: &Path) -> String {
    let mut path = file.canonicalize().unwrap_or_else(|_| file.to_owned());
    if path.ends_with("terraform.tfstate") {
        path.pop();
    }
    path.file_stem()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}

/// Returns the state file of the workspace that is selected in a folder.
fn state_in(dir: &Path) -> Result<PathBuf, Failure> {
    let (named, data_dir) = (named_workspace(), data_dir());
    let name = workspace::selected(dir, data_dir.as_deref(), named.as_deref());
    let file = workspace::state_file(dir, data_dir.as_deref(), &name).map_err(|error| {
        let hint = error.hint();
        Failure::input(error).hint(hint)
    })?;
    if name != workspace::DEFAULT {
        output::message(&format!("note: using the Terraform workspace `{name}`"));
    }
    Ok(file)
}

/// The plan, which is all that a dry run prints.
pub struct Listing {
    lines: Vec<String>,
    json: Value,
    missing_mark: Option<MissingMark>,
}

impl Listing {
    pub fn of_machines(attached: &AttachedMachines) -> Self {
        Self {
            lines: attached.text().lines().map(str::to_owned).collect(),
            json: json!({
                "dry_run": true,
                "cluster": attached.attachment.name,
                "region": attached.attachment.aws_region,
                "account": attached.discovery.account,
                "agents": attached.discovery.rows(),
                "without_systems_manager": attached.discovery.without_ssm(),
                "would": [],
            }),
            missing_mark: None,
        }
    }

    pub fn of_address(discovered: &DiscoveredCluster) -> Self {
        let (name, engine) = (&discovered.name, discovered.engine());
        Self {
            lines: vec![format!(
                "cluster  `{name}`, {}, in the region `{}`",
                engine.label(),
                discovered.region()
            )],
            json: json!({ "dry_run": true, "cluster": name, "engine": engine, "would": [] }),
            missing_mark: None,
        }
    }

    pub fn would(mut self, actions: Vec<String>) -> Self {
        self.add("would", &actions);
        self
    }

    pub fn add(&mut self, word: &str, lines: &[String]) {
        self.lines
            .extend(lines.iter().map(|line| format!("{word:<8} {line}")));
        self.json[word] = json!(lines);
    }

    /// Adds what Nomad has said of the cluster.
    pub fn add_cluster(&mut self, session: &LiveSession<'_>) {
        self.add("nomad", &session.agent_lines());
        self.add("others", &session.other_jobs());
        self.missing_mark = session.missing_mark().cloned();
        self.json["marked"] = json!(self.missing_mark.is_none());
    }

    /// Adds the only fault of `lever`.
    pub fn add_lever(&mut self, plan: &PlannedRun) {
        self.add("would", std::slice::from_ref(&plan.run.scenario.name));
        self.add_effects(plan);
        self.json["effects"] = json!(plan.effects);
        self.add("note", &plan.notes());
    }

    fn add_effects(&mut self, plan: &PlannedRun) {
        for effect in &plan.effects {
            self.lines.push(format!("           {effect}"));
        }
    }

    pub fn add_plans(&mut self, plans: &[PlannedRun]) {
        self.json["would"] = plans.iter().map(description).collect();
        for plan in plans.iter().filter(|plan| plan.skipped.is_none()) {
            self.lines.push(format!("would    {}", description(plan)));
            self.add_effects(plan);
        }
        self.lines
            .extend(skips(plans).iter().map(|line| format!("would    {line}")));
        let mut notes: Vec<String> = plans.iter().flat_map(PlannedRun::notes).collect();
        notes.sort();
        notes.dedup();
        self.lines
            .extend(notes.iter().map(|note| format!("note     {note}")));
        let scenarios = plans.iter().map(|plan| json!({ "name": plan.run.scenario.name, "skipped": plan.why_skipped(), "effects": plan.effects, "notes": plan.notes() }));
        self.json["scenarios"] = scenarios.collect();
    }

    pub fn print(&self, format: OutputFormat) {
        self.print_list(format);
        if let Some(missing) = &self.missing_mark {
            output::each_message(&missing.after_dry_run());
        } else if format == OutputFormat::Text {
            output::text("dry run: nothing was changed; add --yes to do it");
        }
    }

    /// Prints the plan before the first change. Standard output is kept for the results.
    pub fn announce(&self) {
        self.lines.iter().for_each(|line| output::progress(line));
    }

    /// Prints what is known, also of a dry run that fails.
    pub fn print_list(&self, format: OutputFormat) {
        match format {
            OutputFormat::Json => output::json(&self.json),
            OutputFormat::Text => self.lines.iter().for_each(|line| output::line(line)),
        }
    }
}

/// Returns a line for each reason to skip scenarios.
fn skips(plans: &[PlannedRun]) -> Vec<String> {
    let mut by_reason = std::collections::BTreeMap::<String, Vec<&PlannedRun>>::new();
    for plan in plans {
        if let Some(why) = &plan.skipped {
            by_reason.entry(why.general_text()).or_default().push(plan);
        }
    }
    let lines = by_reason.into_iter().map(|(why, plans)| match plans[..] {
        [plan] => description(plan),
        _ => format!(
            "skip {}: {why}",
            rehearse_plan::lists::quoted(plans.iter().map(|plan| &plan.run.scenario.name))
        ),
    });
    lines.collect()
}

/// Returns a line about what a scenario would do.
fn description(plan: &PlannedRun) -> String {
    let name = &plan.run.scenario.name;
    let faults = Vec::from_iter(plan.run.scenario.needs().iter().map(|need| need.word()));
    match plan.why_skipped() {
        Some(why) => format!("skip `{name}`: {why}"),
        None if faults.is_empty() => format!("run `{name}` (only through Nomad's API)"),
        None => format!("run `{name}` ({})", faults.join(", ")),
    }
}
