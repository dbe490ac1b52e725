//! Starts the cluster of a Terraform configuration.

pub mod differences;
mod source;
pub mod user_data;
pub mod values;

use std::path::PathBuf;

use rehearse_cluster::engine::gateway::AllowedHost;
use rehearse_terraform::VariableOption;

pub(crate) use self::source::{BootedCluster, ExecutedConfiguration};
use self::values::TerraformValues;

/// A Terraform configuration for Nomad on AWS, as for `rehearse up --from`. It needs Docker, but neither Terraform nor
/// an AWS account.
#[derive(Clone)]
#[must_use = "a configuration does nothing until it is booted"]
pub struct Terraform {
    pub(crate) dir: PathBuf,
    pub(crate) settings: BootSettings,
}

/// The options of `--from`, with the same names.
#[derive(Clone, Default)]
pub struct BootSettings {
    pub values: TerraformValues,
    pub boot_image: Option<String>,
    /// The values of `--boot-image` that have the form `ID=NAME`.
    pub named_images: Vec<(String, String)>,
    pub real_packages: bool,
    pub allow_host: Vec<AllowedHost>,
    pub leave_out: Vec<String>,
    pub only_region: Option<String>,
    pub static_join: bool,
}

impl BootSettings {
    pub fn for_folder(self, dir: impl Into<PathBuf>) -> Terraform {
        Terraform {
            dir: dir.into(),
            settings: self,
        }
    }
}

impl Terraform {
    /// Uses the configuration in this folder.
    pub fn folder(dir: impl Into<PathBuf>) -> Self {
        BootSettings::default().for_folder(dir)
    }

    /// Sets a variable, as `terraform plan -var` does.
    pub fn var(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.settings
            .values
            .options
            .push(VariableOption::Var(name.into(), value.to_string()));
        self
    }

    /// Adds a file with values. Of this and [`Terraform::var`], the later one wins.
    pub fn var_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings
            .values
            .options
            .push(VariableOption::File(path.into()));
        self
    }

    /// Sets a value that only AWS knows, e.g. that of `data.aws_ami.ubuntu.id`.
    pub fn assume(mut self, address: impl Into<String>, value: impl ToString) -> Self {
        self.settings
            .values
            .assumptions
            .push((address.into(), value.to_string()));
        self
    }

    /// Says what the image with this ID is: the path of its Packer template, or a public system such as `ubuntu:24.04`.
    pub fn image(mut self, id: impl Into<String>, name: impl Into<String>) -> Self {
        self.settings.named_images.push((id.into(), name.into()));
        self
    }

    /// Leaves out a machine, e.g. a bastion, by its name or address.
    pub fn leave_out(mut self, machine: impl Into<String>) -> Self {
        self.settings.leave_out.push(machine.into());
        self
    }

    /// Runs the user data on the machines' own distributions, with real packages and downloads.
    pub fn real_packages(mut self) -> Self {
        self.settings.real_packages = true;
        self
    }
}
