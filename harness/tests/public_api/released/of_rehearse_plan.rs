// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_plan::{aws as _, job_check as _, lint as _};
use ::rehearse_plan::aws::{AdoptError as _, AgentFiles as _, Agents as _, AwsCluster as _, Direction as _, Disk as _, Fact as _, Image as _, Machine as _, Metadata as _, Peer as _, Places as _, PossibleSubnet as _, Rollout as _, Rule as _, Secrets as _, Setting as _, Setup as _, Step as _, Unreadable as _, UserData as _, Witness as _, WrittenFile as _, adopt as _, affects_output as _, arch_of as _, cloud_config as _, consul_join_problems as _, image_downloads as _, join_problems as _, joined_by_script as _, may_not_describe as _, names_a_secret as _, parts as _, playbook_near as _, runs_ansible as _, steps as _};
use ::rehearse_plan::aws::cloud_config::{CloudConfig as _, CloudFile as _, read as _};
use ::rehearse_plan::aws::parts::{JINJA as _, Part as _, ignored as _, parts as _};
use ::rehearse_plan::job_check::{About as _, Checked as _, FileError as _, Finding as _, Ground as _, OLDEST as _, Place as _, REHEARSED_DRIVERS as _, SIZE_MAX as _, Severity as _, check as _, check_with as _, read as _, undeclared as _};
use ::rehearse_plan::lint::{Effect as _, Finding as _, JobFile as _, JobFileError as _, OUTDATED as _, Rule as _, Severity as _, check as _, nomad_version as _, rules as _, sarif as _, text as _};
fn aws_AdoptError(it: &rehearse_plan::aws::AdoptError) {
    match it {
        rehearse_plan::aws::AdoptError { problems: a0 } => {
            let _: &Vec<String> = a0; }
    }
}
fn aws_AdoptError_Traits() where rehearse_plan::aws::AdoptError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn aws_AgentFiles(it: &rehearse_plan::aws::AgentFiles) {
    match it {
        rehearse_plan::aws::AgentFiles { unreadable: a0, edited: a1, executed: a2, failed: a3, has_consul: a4, consul_joins: a5, .. } => {
            let _: &Vec<rehearse_plan::aws::Unreadable> = a0;
            let _: &Vec<(String, usize, rehearse_hcl::source::Site)> = a1;
            let _: &bool = a2;
            let _: &Option<String> = a3;
            let _: &bool = a4;
            let _: &Vec<String> = a5; }
    }
}
fn aws_AgentFiles_of(a0: &[(String, String)]) { let _: rehearse_plan::aws::AgentFiles = rehearse_plan::aws::AgentFiles::of(a0); }
fn aws_AgentFiles_left(a0: &[(String, String)], a1: &rehearse_plan::aws::AgentFiles) { let _: rehearse_plan::aws::AgentFiles = rehearse_plan::aws::AgentFiles::left(a0, a1); }
fn aws_AgentFiles_add(a0: &mut rehearse_plan::aws::AgentFiles, a1: &[(String, String)]) { let _: () = rehearse_plan::aws::AgentFiles::add(a0, a1); }
fn aws_AgentFiles_is_empty(a0: &rehearse_plan::aws::AgentFiles) { let _: bool = rehearse_plan::aws::AgentFiles::is_empty(a0); }
fn aws_AgentFiles_get(a0: &rehearse_plan::aws::AgentFiles, a1: &str) { let _: Option<rehearse_plan::aws::Setting> = rehearse_plan::aws::AgentFiles::get(a0, a1); }
fn aws_AgentFiles_flag(a0: &rehearse_plan::aws::AgentFiles, a1: &str) { let _: Option<bool> = rehearse_plan::aws::AgentFiles::flag(a0, a1); }
fn aws_AgentFiles_settings(a0: &rehearse_plan::aws::AgentFiles) { let _: Vec<rehearse_plan::aws::Setting> = rehearse_plan::aws::AgentFiles::settings(a0); }
fn aws_AgentFiles_by_file(a0: &rehearse_plan::aws::AgentFiles) { let _: &dyn Iterator<Item = (&str, Vec<rehearse_plan::aws::Setting>)> = &rehearse_plan::aws::AgentFiles::by_file(a0); }
fn aws_AgentFiles_empty_blocks(a0: &rehearse_plan::aws::AgentFiles, a1: &str) { let _: Vec<(String, rehearse_hcl::source::Site)> = rehearse_plan::aws::AgentFiles::empty_blocks(a0, a1); }
fn aws_AgentFiles_role(a0: &rehearse_plan::aws::AgentFiles) { let _: Option<rehearse_nomad::spec::Role> = rehearse_plan::aws::AgentFiles::role(a0); }
fn aws_AgentFiles_joins(a0: &rehearse_plan::aws::AgentFiles) { let _: Vec<(String, rehearse_hcl::source::Site)> = rehearse_plan::aws::AgentFiles::joins(a0); }
fn aws_AgentFiles_joins_as_written(a0: &rehearse_plan::aws::AgentFiles) { let _: Vec<(String, rehearse_hcl::source::Site)> = rehearse_plan::aws::AgentFiles::joins_as_written(a0); }
fn aws_AgentFiles_file_of(a0: &rehearse_plan::aws::AgentFiles, a1: &str) { let _: Option<&str> = rehearse_plan::aws::AgentFiles::file_of(a0, a1); }
fn aws_AgentFiles_paths(a0: &rehearse_plan::aws::AgentFiles) { let _: Vec<&str> = rehearse_plan::aws::AgentFiles::paths(a0); }
fn aws_AgentFiles_site(a0: &rehearse_plan::aws::AgentFiles) { let _: Option<rehearse_hcl::source::Site> = rehearse_plan::aws::AgentFiles::site(a0); }
fn aws_AgentFiles_Traits() where rehearse_plan::aws::AgentFiles: Clone + Default + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Agents(it: &rehearse_plan::aws::Agents) {
    match it {
        rehearse_plan::aws::Agents { adoption: a0, region: a1, datacenter: a2 } => {
            let _: &rehearse_nomad::spec::Adoption = a0;
            let _: &String = a1;
            let _: &String = a2; }
    }
}
fn aws_Agents_Traits() where rehearse_plan::aws::Agents: Clone + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_AwsCluster(it: &rehearse_plan::aws::AwsCluster) {
    match it {
        rehearse_plan::aws::AwsCluster { basis: a0, region: a1, workspace: a2, machines: a3, rules: a4, rules_are_whole: a5, groups: a6, outputs: a7, unevaluated: a8, remarks: a9, requirements: a10, secrets: a11, hosts: a12, available_downloads: a13, assumed: a14, refused: a15 } => {
            let _: &rehearse_terraform::Basis = a0;
            let _: &rehearse_plan::aws::Fact<String> = a1;
            let _: &Option<String> = a2;
            let _: &Vec<rehearse_plan::aws::Machine> = a3;
            let _: &Vec<rehearse_plan::aws::Rule> = a4;
            let _: &bool = a5;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::source::Site> = a6;
            let _: &Vec<String> = a7;
            let _: &Vec<rehearse_terraform::Unevaluated> = a8;
            let _: &Vec<rehearse_terraform::Remark> = a9;
            let _: &std::collections::BTreeMap<String, rehearse_plan::aws::Fact<String>> = a10;
            let _: &rehearse_plan::aws::Secrets = a11;
            let _: &std::collections::BTreeMap<String, String> = a12;
            let _: &Vec<(String, String)> = a13;
            let _: &Vec<(String, String)> = a14;
            let _: &Vec<rehearse_terraform::Unevaluated> = a15; }
    }
}
fn aws_AwsCluster_assume_roles(a0: &mut rehearse_plan::aws::AwsCluster, a1: impl Fn(&rehearse_plan::aws::Machine) -> bool) { let _: Option<String> = rehearse_plan::aws::AwsCluster::assume_roles(a0, a1); }
fn aws_AwsCluster_knows_rules_of(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_plan::aws::Machine) { let _: bool = rehearse_plan::aws::AwsCluster::knows_rules_of(a0, a1); }
fn aws_AwsCluster_opens(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_plan::aws::Machine, a2: &rehearse_plan::aws::Machine, a3: &str, a4: u16) { let _: bool = rehearse_plan::aws::AwsCluster::opens(a0, a1, a2, a3, a4); }
fn aws_AwsCluster_lets_out(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_plan::aws::Machine, a2: &rehearse_plan::aws::Machine, a3: &str, a4: u16) { let _: bool = rehearse_plan::aws::AwsCluster::lets_out(a0, a1, a2, a3, a4); }
fn aws_AwsCluster_closed_ports(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_plan::aws::Machine, a2: &rehearse_plan::aws::Machine) { let _: Option<Vec<rehearse_nomad::spec::Ports>> = rehearse_plan::aws::AwsCluster::closed_ports(a0, a1, a2); }
fn aws_AwsCluster_closed(a0: &rehearse_plan::aws::AwsCluster) { let _: Vec<String> = rehearse_plan::aws::AwsCluster::closed(a0); }
fn aws_AwsCluster_match_addresses(a0: &mut rehearse_plan::aws::AwsCluster, a1: &rehearse_terraform::Configuration) { let _: Option<String> = rehearse_plan::aws::AwsCluster::match_addresses(a0, a1); }
fn aws_AwsCluster_missing_provisioner_file(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_terraform::Configuration, a2: &std::path::Path) { let _: Option<rehearse_hcl::value::Cause> = rehearse_plan::aws::AwsCluster::missing_provisioner_file(a0, a1, a2); }
fn aws_AwsCluster_keep_region_of_cluster(a0: &mut rehearse_plan::aws::AwsCluster, a1: &str) { let _: Option<String> = rehearse_plan::aws::AwsCluster::keep_region_of_cluster(a0, a1); }
fn aws_AwsCluster_keep_region(a0: &mut rehearse_plan::aws::AwsCluster, a1: Option<&str>) { let _: Result<Option<String>, String> = rehearse_plan::aws::AwsCluster::keep_region(a0, a1); }
fn aws_AwsCluster_stand_in(a0: &mut rehearse_plan::aws::AwsCluster, a1: &std::path::Path, a2: &rehearse_terraform::Inputs) { let _: () = rehearse_plan::aws::AwsCluster::stand_in(a0, a1, a2); }
fn aws_AwsCluster_assume_unknown_lists(a0: &mut rehearse_plan::aws::AwsCluster, a1: &mut rehearse_terraform::Configuration, a2: &std::path::Path, a3: &rehearse_terraform::Inputs) { let _: Vec<String> = rehearse_plan::aws::AwsCluster::assume_unknown_lists(a0, a1, a2, a3); }
fn aws_AwsCluster_against(a0: &rehearse_plan::aws::AwsCluster, a1: &rehearse_plan::aws::AwsCluster) { let _: rehearse_plan::aws::Witness = rehearse_plan::aws::AwsCluster::against(a0, a1); }
fn aws_AwsCluster_of(a0: &rehearse_terraform::Configuration, a1: &std::path::Path) { let _: rehearse_plan::aws::AwsCluster = rehearse_plan::aws::AwsCluster::of(a0, a1); }
fn aws_AwsCluster_take_out_others(a0: &mut rehearse_plan::aws::AwsCluster) { let _: Vec<String> = rehearse_plan::aws::AwsCluster::take_out_others(a0); }
fn aws_AwsCluster_count_out(a0: &mut rehearse_plan::aws::AwsCluster) { let _: () = rehearse_plan::aws::AwsCluster::count_out(a0); }
fn aws_AwsCluster_take_out(a0: &mut rehearse_plan::aws::AwsCluster, a1: &str) { let _: Result<String, String> = rehearse_plan::aws::AwsCluster::take_out(a0, a1); }
fn aws_AwsCluster_of_role(a0: &rehearse_plan::aws::AwsCluster, a1: rehearse_nomad::spec::Role) { let _: &dyn Iterator<Item = &rehearse_plan::aws::Machine> = &rehearse_plan::aws::AwsCluster::of_role(a0, a1); }
fn aws_AwsCluster_arch(a0: &rehearse_plan::aws::AwsCluster) { let _: Option<rehearse_nomad::spec::Arch> = rehearse_plan::aws::AwsCluster::arch(a0); }
fn aws_AwsCluster_to_text(a0: &rehearse_plan::aws::AwsCluster, a1: bool) { let _: String = rehearse_plan::aws::AwsCluster::to_text(a0, a1); }
fn aws_AwsCluster_Traits() where rehearse_plan::aws::AwsCluster: Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Direction(it: &rehearse_plan::aws::Direction) {
    match it {
        rehearse_plan::aws::Direction::Ingress {  } => { }
        rehearse_plan::aws::Direction::Egress {  } => { }
    }
}
fn aws_Direction_Traits() where rehearse_plan::aws::Direction: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Disk(it: &rehearse_plan::aws::Disk) {
    match it {
        rehearse_plan::aws::Disk { device: a0, size_gib: a1, encrypted: a2, volume: a3, site: a4 } => {
            let _: &String = a0;
            let _: &rehearse_plan::aws::Fact<usize> = a1;
            let _: &rehearse_plan::aws::Fact<bool> = a2;
            let _: &Option<String> = a3;
            let _: &rehearse_hcl::source::Site = a4; }
    }
}
fn aws_Disk_Traits() where rehearse_plan::aws::Disk: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Fact<T>(it: &rehearse_plan::aws::Fact<T>) {
    match it {
        rehearse_plan::aws::Fact::Known { value: a0, site: a1 } => {
            let _: &T = a0;
            let _: &rehearse_hcl::source::Site = a1; }
        rehearse_plan::aws::Fact::Unknown { expression: a0, site: a1 } => {
            let _: &String = a0;
            let _: &rehearse_hcl::source::Site = a1; }
        rehearse_plan::aws::Fact::Absent {  } => { }
    }
}
fn aws_Fact_known<T>(a0: &rehearse_plan::aws::Fact<T>) { let _: Option<&T> = rehearse_plan::aws::Fact::<T>::known(a0); }
fn aws_Fact_site<T>(a0: &rehearse_plan::aws::Fact<T>) { let _: Option<&rehearse_hcl::source::Site> = rehearse_plan::aws::Fact::<T>::site(a0); }
fn aws_Image(it: &rehearse_plan::aws::Image) {
    match it {
        rehearse_plan::aws::Image { template: a0, setup: a1, unread: a2, .. } => {
            let _: &std::path::PathBuf = a0;
            let _: &Vec<rehearse_plan::aws::Setup> = a1;
            let _: &Vec<String> = a2; }
    }
}
fn aws_Image_find_near(a0: &std::path::Path) { let _: Vec<std::sync::Arc<rehearse_plan::aws::Image>> = rehearse_plan::aws::Image::find_near(a0); }
fn aws_Image_configures_agent(a0: &rehearse_plan::aws::Image) { let _: bool = rehearse_plan::aws::Image::configures_agent(a0); }
fn aws_Image_is_needed(a0: &rehearse_plan::aws::Image, a1: &str) { let _: bool = rehearse_plan::aws::Image::is_needed(a0, a1); }
fn aws_Image_of(a0: &[std::sync::Arc<rehearse_plan::aws::Image>], a1: &rehearse_plan::aws::Machine) { let _: Option<std::sync::Arc<rehearse_plan::aws::Image>> = rehearse_plan::aws::Image::of(a0, a1); }
fn aws_Image_Traits() where rehearse_plan::aws::Image: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_Machine(it: &rehearse_plan::aws::Machine) {
    match it {
        rehearse_plan::aws::Machine { address: a0, name: a1, count: a2, role: a3, role_from: a4, region: a5, instance_type: a6, other_types: a7, arch: a8, image: a9, is_stock: a10, place: a11, spots: a12, networks: a13, tags: a14, shown_tags: a15, tags_whole: a16, tags_site: a17, scaling_group: a18, groups: a19, metadata: a20, disks: a21, disks_site: a22, launch_template: a23, profile: a24, user_data: a25, setup: a26, agent: a27, rollout: a28, site: a29 } => {
            let _: &String = a0;
            let _: &rehearse_plan::aws::Fact<String> = a1;
            let _: &rehearse_plan::aws::Fact<usize> = a2;
            let _: &Option<rehearse_nomad::spec::Role> = a3;
            let _: &String = a4;
            let _: &rehearse_plan::aws::Fact<String> = a5;
            let _: &rehearse_plan::aws::Fact<String> = a6;
            let _: &Vec<String> = a7;
            let _: &Option<rehearse_nomad::spec::Arch> = a8;
            let _: &rehearse_plan::aws::Fact<String> = a9;
            let _: &bool = a10;
            let _: &rehearse_plan::aws::Fact<String> = a11;
            let _: &Vec<rehearse_plan::aws::PossibleSubnet> = a12;
            let _: &Vec<rehearse_nomad::spec::Subnet> = a13;
            let _: &std::collections::BTreeMap<String, String> = a14;
            let _: &std::collections::BTreeMap<String, String> = a15;
            let _: &bool = a16;
            let _: &rehearse_hcl::source::Site = a17;
            let _: &Option<String> = a18;
            let _: &Vec<String> = a19;
            let _: &rehearse_plan::aws::Metadata = a20;
            let _: &Vec<rehearse_plan::aws::Disk> = a21;
            let _: &rehearse_hcl::source::Site = a22;
            let _: &Option<String> = a23;
            let _: &rehearse_plan::aws::Fact<String> = a24;
            let _: &rehearse_plan::aws::UserData = a25;
            let _: &Vec<rehearse_plan::aws::Setup> = a26;
            let _: &rehearse_plan::aws::AgentFiles = a27;
            let _: &rehearse_plan::aws::Rollout = a28;
            let _: &rehearse_hcl::source::Site = a29; }
    }
}
fn aws_Machine_has_assumed_role(a0: &rehearse_plan::aws::Machine) { let _: bool = rehearse_plan::aws::Machine::has_assumed_role(a0); }
fn aws_Machine_each(a0: &rehearse_plan::aws::Machine) { let _: Vec<rehearse_plan::aws::Machine> = rehearse_plan::aws::Machine::each(a0); }
fn aws_Machine_zone(a0: &rehearse_plan::aws::Machine, a1: &str) { let _: String = rehearse_plan::aws::Machine::zone(a0, a1); }
fn aws_Machine_booted(a0: &mut rehearse_plan::aws::Machine, a1: &[(String, String)]) { let _: () = rehearse_plan::aws::Machine::booted(a0, a1); }
fn aws_Machine_Traits() where rehearse_plan::aws::Machine: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Metadata(it: &rehearse_plan::aws::Metadata) {
    match it {
        rehearse_plan::aws::Metadata { tokens: a0, hops: a1, endpoint: a2, without_effect: a3, tags: a4, site: a5 } => {
            let _: &rehearse_plan::aws::Fact<String> = a0;
            let _: &rehearse_plan::aws::Fact<usize> = a1;
            let _: &rehearse_plan::aws::Fact<String> = a2;
            let _: &bool = a3;
            let _: &rehearse_plan::aws::Fact<String> = a4;
            let _: &rehearse_hcl::source::Site = a5; }
    }
}
fn aws_Metadata_Traits() where rehearse_plan::aws::Metadata: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Peer(it: &rehearse_plan::aws::Peer) {
    match it {
        rehearse_plan::aws::Peer::Cidr { 0: a0 } => {
            let _: &String = a0; }
        rehearse_plan::aws::Peer::Group { 0: a0 } => {
            let _: &String = a0; }
        rehearse_plan::aws::Peer::Unknown { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn aws_Peer_Traits() where rehearse_plan::aws::Peer: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Places(it: &rehearse_plan::aws::Places) {
    match it {
        rehearse_plan::aws::Places { .. } => { }
    }
}
fn aws_Places_of(a0: &rehearse_terraform::Configuration, a1: &std::path::Path) { let _: rehearse_plan::aws::Places = rehearse_plan::aws::Places::of(a0, a1); }
fn aws_Places_locate(a0: &rehearse_plan::aws::Places, a1: &str) { let _: Vec<Option<rehearse_hcl::source::Site>> = rehearse_plan::aws::Places::locate(a0, a1); }
fn aws_Places_Traits() where rehearse_plan::aws::Places: Default + Send + Sync + std::fmt::Debug {}
fn aws_PossibleSubnet(it: &rehearse_plan::aws::PossibleSubnet) {
    match it {
        rehearse_plan::aws::PossibleSubnet { subnet: a0, zone: a1 } => {
            let _: &String = a0;
            let _: &Option<String> = a1; }
    }
}
fn aws_PossibleSubnet_Traits() where rehearse_plan::aws::PossibleSubnet: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn aws_Rollout(it: &rehearse_plan::aws::Rollout) {
    match it {
        rehearse_plan::aws::Rollout::Ignored {  } => { }
        rehearse_plan::aws::Rollout::InPlace {  } => { }
        rehearse_plan::aws::Rollout::ReplacedAtOnce {  } => { }
        rehearse_plan::aws::Rollout::Refreshed {  } => { }
        rehearse_plan::aws::Rollout::NewOnly {  } => { }
        rehearse_plan::aws::Rollout::Untold {  } => { }
    }
}
fn aws_Rollout_Traits() where rehearse_plan::aws::Rollout: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Rule(it: &rehearse_plan::aws::Rule) {
    match it {
        rehearse_plan::aws::Rule { group: a0, direction: a1, protocol: a2, from_port: a3, to_port: a4, is_unclear: a5, peer: a6, site: a7 } => {
            let _: &String = a0;
            let _: &rehearse_plan::aws::Direction = a1;
            let _: &String = a2;
            let _: &Option<i64> = a3;
            let _: &Option<i64> = a4;
            let _: &bool = a5;
            let _: &rehearse_plan::aws::Peer = a6;
            let _: &rehearse_hcl::source::Site = a7; }
    }
}
fn aws_Rule_covers(a0: &rehearse_plan::aws::Rule, a1: &str, a2: i64) { let _: bool = rehearse_plan::aws::Rule::covers(a0, a1, a2); }
fn aws_Rule_ports(a0: &rehearse_plan::aws::Rule) { let _: Option<(i64, i64)> = rehearse_plan::aws::Rule::ports(a0); }
fn aws_Rule_is_world(a0: &rehearse_plan::aws::Rule) { let _: bool = rehearse_plan::aws::Rule::is_world(a0); }
fn aws_Rule_is_network_of(a0: &rehearse_plan::aws::Rule, a1: &rehearse_plan::aws::Machine) { let _: bool = rehearse_plan::aws::Rule::is_network_of(a0, a1); }
fn aws_Rule_Traits() where rehearse_plan::aws::Rule: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Secrets(it: &rehearse_plan::aws::Secrets) {
    match it {
        rehearse_plan::aws::Secrets { .. } => { }
    }
}
fn aws_Secrets_of(a0: &rehearse_terraform::Configuration) { let _: rehearse_plan::aws::Secrets = rehearse_plan::aws::Secrets::of(a0); }
fn aws_Secrets_and_of(a0: &rehearse_plan::aws::Secrets, a1: &str) { let _: rehearse_plan::aws::Secrets = rehearse_plan::aws::Secrets::and_of(a0, a1); }
fn aws_Secrets_are_in(a0: &rehearse_plan::aws::Secrets, a1: &str) { let _: bool = rehearse_plan::aws::Secrets::are_in(a0, a1); }
fn aws_Secrets_hide(a0: &rehearse_plan::aws::Secrets, a1: &str) { let _: String = rehearse_plan::aws::Secrets::hide(a0, a1); }
fn aws_Secrets_Traits() where rehearse_plan::aws::Secrets: Clone + Default + Send + Sync + std::fmt::Debug {}
fn aws_Setting(it: &rehearse_plan::aws::Setting) {
    match it {
        rehearse_plan::aws::Setting { key: a0, value: a1, site: a2 } => {
            let _: &String = a0;
            let _: &rehearse_hcl::value::Value = a1;
            let _: &rehearse_hcl::source::Site = a2; }
    }
}
fn aws_Setting_Traits() where rehearse_plan::aws::Setting: Clone + Send + Sync + std::fmt::Debug {}
fn aws_Setup(it: &rehearse_plan::aws::Setup) {
    match it {
        rehearse_plan::aws::Setup::File { name: a0, text: a1, to: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2; }
        rehearse_plan::aws::Setup::Files { files: a0, to: a1 } => {
            let _: &Vec<(String, String)> = a0;
            let _: &String = a1; }
        rehearse_plan::aws::Setup::Script { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn aws_Setup_Traits() where rehearse_plan::aws::Setup: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_Step(it: &rehearse_plan::aws::Step) {
    match it {
        rehearse_plan::aws::Step { name: a0, text: a1, lines: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &Vec<usize> = a2; }
    }
}
fn aws_Step_Traits() where rehearse_plan::aws::Step: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn aws_Unreadable(it: &rehearse_plan::aws::Unreadable) {
    match it {
        rehearse_plan::aws::Unreadable { path: a0, reason: a1, site: a2, whole: a3, downloaded: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::source::Site = a2;
            let _: &bool = a3;
            let _: &Option<String> = a4; }
    }
}
fn aws_Unreadable_message(a0: &rehearse_plan::aws::Unreadable) { let _: String = rehearse_plan::aws::Unreadable::message(a0); }
fn aws_Unreadable_Traits() where rehearse_plan::aws::Unreadable: Clone + Send + Sync + std::fmt::Debug {}
fn aws_UserData(it: &rehearse_plan::aws::UserData) {
    match it {
        rehearse_plan::aws::UserData { text: a0, run: a1, sent: a2, sha1: a3, unknown: a4, stood_in: a5, is_refused: a6, files: a7, unread: a8, site: a9 } => {
            let _: &Option<String> = a0;
            let _: &Option<String> = a1;
            let _: &Option<usize> = a2;
            let _: &Option<String> = a3;
            let _: &Vec<rehearse_hcl::value::Cause> = a4;
            let _: &Option<String> = a5;
            let _: &bool = a6;
            let _: &Vec<rehearse_plan::aws::WrittenFile> = a7;
            let _: &Vec<String> = a8;
            let _: &rehearse_hcl::source::Site = a9; }
    }
}
fn aws_UserData_describe_unknown(a0: &rehearse_plan::aws::UserData) { let _: String = rehearse_plan::aws::UserData::describe_unknown(a0); }
fn aws_UserData_Traits() where rehearse_plan::aws::UserData: Clone + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_Witness(it: &rehearse_plan::aws::Witness) {
    match it {
        rehearse_plan::aws::Witness { alike: a0, alike_in_part: a1, differences: a2, not_compared: a3 } => {
            let _: &usize = a0;
            let _: &usize = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3; }
    }
}
fn aws_Witness_Traits() where rehearse_plan::aws::Witness: Default + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_WrittenFile(it: &rehearse_plan::aws::WrittenFile) {
    match it {
        rehearse_plan::aws::WrittenFile { path: a0, content: a1, first_line: a2, expands: a3, appends: a4, mode: a5, edited: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &usize = a2;
            let _: &bool = a3;
            let _: &bool = a4;
            let _: &Option<String> = a5;
            let _: &Option<usize> = a6; }
    }
}
fn aws_WrittenFile_Traits() where rehearse_plan::aws::WrittenFile: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_adopt(a0: &rehearse_terraform::Configuration, a1: &rehearse_plan::aws::AwsCluster, a2: &std::path::Path) { let _: Result<rehearse_plan::aws::Agents, rehearse_plan::aws::AdoptError> = rehearse_plan::aws::adopt(a0, a1, a2); }
fn aws_affects_output(a0: &rehearse_terraform::Configuration, a1: &str) { let _: bool = rehearse_plan::aws::affects_output(a0, a1); }
fn aws_arch_of(a0: &str) { let _: Option<rehearse_nomad::spec::Arch> = rehearse_plan::aws::arch_of(a0); }
fn aws_cloud_config_CloudConfig(it: &rehearse_plan::aws::cloud_config::CloudConfig) {
    match it {
        rehearse_plan::aws::cloud_config::CloudConfig { early: a0, files: a1, packages: a2, commands: a3, unread: a4, refused: a5, early_lines: a6, command_lines: a7, .. } => {
            let _: &Vec<String> = a0;
            let _: &Vec<rehearse_plan::aws::cloud_config::CloudFile> = a1;
            let _: &Vec<String> = a2;
            let _: &Vec<String> = a3;
            let _: &Vec<String> = a4;
            let _: &Vec<String> = a5;
            let _: &Vec<usize> = a6;
            let _: &Vec<usize> = a7; }
    }
}
fn aws_cloud_config_CloudConfig_written(a0: &rehearse_plan::aws::cloud_config::CloudConfig) { let _: Vec<rehearse_plan::aws::WrittenFile> = rehearse_plan::aws::cloud_config::CloudConfig::written(a0); }
fn aws_cloud_config_CloudConfig_script(a0: &rehearse_plan::aws::cloud_config::CloudConfig) { let _: String = rehearse_plan::aws::cloud_config::CloudConfig::script(a0); }
fn aws_cloud_config_CloudConfig_owners_too_early(a0: &rehearse_plan::aws::cloud_config::CloudConfig) { let _: Vec<String> = rehearse_plan::aws::cloud_config::CloudConfig::owners_too_early(a0); }
fn aws_cloud_config_CloudConfig_Traits() where rehearse_plan::aws::cloud_config::CloudConfig: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_cloud_config_CloudFile(it: &rehearse_plan::aws::cloud_config::CloudFile) {
    match it {
        rehearse_plan::aws::cloud_config::CloudFile { path: a0, content: a1, mode: a2, owner: a3, appends: a4, deferred: a5, first_line: a6 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &String = a2;
            let _: &Option<String> = a3;
            let _: &bool = a4;
            let _: &bool = a5;
            let _: &usize = a6; }
    }
}
fn aws_cloud_config_CloudFile_Traits() where rehearse_plan::aws::cloud_config::CloudFile: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_cloud_config_read(a0: &str) { let _: Result<rehearse_plan::aws::cloud_config::CloudConfig, String> = rehearse_plan::aws::cloud_config::read(a0); }
fn aws_consul_join_problems(a0: &rehearse_terraform::Configuration, a1: &rehearse_plan::aws::AwsCluster) { let _: Vec<String> = rehearse_plan::aws::consul_join_problems(a0, a1); }
fn aws_image_downloads(a0: &[std::sync::Arc<rehearse_plan::aws::Image>], a1: &std::path::Path) { let _: Vec<(String, String)> = rehearse_plan::aws::image_downloads(a0, a1); }
fn aws_join_problems(a0: &rehearse_nomad::spec::Adoption) { let _: Vec<String> = rehearse_plan::aws::join_problems(a0); }
fn aws_joined_by_script(a0: &rehearse_plan::aws::AwsCluster) { let _: Option<String> = rehearse_plan::aws::joined_by_script(a0); }
fn aws_may_not_describe(a0: &rehearse_terraform::Configuration, a1: &rehearse_plan::aws::Machine) { let _: Option<String> = rehearse_plan::aws::may_not_describe(a0, a1); }
fn aws_names_a_secret(a0: &str) { let _: bool = rehearse_plan::aws::names_a_secret(a0); }
fn aws_parts_JINJA() { let _: &&str = &rehearse_plan::aws::parts::JINJA; }
fn aws_parts_Part(it: &rehearse_plan::aws::parts::Part) {
    match it {
        rehearse_plan::aws::parts::Part::Script { 0: a0 } => {
            let _: &String = a0; }
        rehearse_plan::aws::parts::Part::Hook { 0: a0 } => {
            let _: &String = a0; }
        rehearse_plan::aws::parts::Part::CloudConfig { 0: a0 } => {
            let _: &rehearse_plan::aws::cloud_config::CloudConfig = a0; }
        rehearse_plan::aws::parts::Part::Unread { 0: a0 } => {
            let _: &String = a0; }
        rehearse_plan::aws::parts::Part::Ignored { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn aws_parts_Part_Traits() where rehearse_plan::aws::parts::Part: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn aws_parts_ignored(a0: &str) { let _: Vec<String> = rehearse_plan::aws::parts::ignored(a0); }
fn aws_parts_parts(a0: &str) { let _: Vec<(rehearse_plan::aws::parts::Part, usize)> = rehearse_plan::aws::parts::parts(a0); }
fn aws_playbook_near(a0: &std::path::Path) { let _: Option<std::path::PathBuf> = rehearse_plan::aws::playbook_near(a0); }
fn aws_runs_ansible(a0: &rehearse_plan::aws::Machine) { let _: bool = rehearse_plan::aws::runs_ansible(a0); }
fn aws_steps(a0: &str) { let _: Vec<rehearse_plan::aws::Step> = rehearse_plan::aws::steps(a0); }
fn job_check_About(it: &rehearse_plan::job_check::About) {
    match it {
        rehearse_plan::job_check::About::Names {  } => { }
        rehearse_plan::job_check::About::Values {  } => { }
        rehearse_plan::job_check::About::Variable {  } => { }
        rehearse_plan::job_check::About::Version {  } => { }
        rehearse_plan::job_check::About::Driver {  } => { }
        rehearse_plan::job_check::About::Datacenter {  } => { }
        rehearse_plan::job_check::About::Port {  } => { }
        rehearse_plan::job_check::About::OpenPort {  } => { }
        rehearse_plan::job_check::About::Rehearsal {  } => { }
    }
}
fn job_check_About_Traits() where rehearse_plan::job_check::About: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug {}
fn job_check_Checked(it: &rehearse_plan::job_check::Checked) {
    match it {
        rehearse_plan::job_check::Checked { file: a0, job: a1, from: a2, until: a3, drivers: a4, findings: a5 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &semver::Version = a2;
            let _: &Option<semver::Version> = a3;
            let _: &Vec<String> = a4;
            let _: &Vec<rehearse_plan::job_check::Finding> = a5; }
    }
}
fn job_check_Checked_is_refused(a0: &rehearse_plan::job_check::Checked) { let _: bool = rehearse_plan::job_check::Checked::is_refused(a0); }
fn job_check_Checked_Traits() where rehearse_plan::job_check::Checked: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_check_FileError(it: &rehearse_plan::job_check::FileError) {
    match it {
        rehearse_plan::job_check::FileError::Read { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_plan::job_check::FileError::TooLarge { path: a0, size: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &Option<u64> = a1; }
    }
}
fn job_check_FileError_Traits() where rehearse_plan::job_check::FileError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display, rehearse_plan::lint::JobFileError: From<rehearse_plan::job_check::FileError> {}
fn job_check_Finding(it: &rehearse_plan::job_check::Finding) {
    match it {
        rehearse_plan::job_check::Finding { file: a0, place: a1, severity: a2, message: a3, about: a4 } => {
            let _: &String = a0;
            let _: &Option<rehearse_plan::job_check::Place> = a1;
            let _: &rehearse_plan::job_check::Severity = a2;
            let _: &String = a3;
            let _: &rehearse_plan::job_check::About = a4; }
    }
}
fn job_check_Finding_Traits() where rehearse_plan::job_check::Finding: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug + std::fmt::Display {}
fn job_check_Ground<'a>(it: &rehearse_plan::job_check::Ground<'a>) {
    match it {
        rehearse_plan::job_check::Ground { version: a0, drivers: a1, variables: a2, aws: a3 } => {
            let _: &Option<semver::Version> = a0;
            let _: &Option<Vec<String>> = a1;
            let _: &std::collections::BTreeMap<String, String> = a2;
            let _: &Option<&'a rehearse_plan::aws::AwsCluster> = a3; }
    }
}
fn job_check_Ground_Traits() where rehearse_plan::job_check::Ground<'static>: Default + Send + Sync + std::fmt::Debug {}
fn job_check_OLDEST() { let _: &semver::Version = &rehearse_plan::job_check::OLDEST; }
fn job_check_Place(it: &rehearse_plan::job_check::Place) {
    match it {
        rehearse_plan::job_check::Place { line: a0, column: a1 } => {
            let _: &usize = a0;
            let _: &usize = a1; }
    }
}
fn job_check_Place_Traits() where rehearse_plan::job_check::Place: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_check_REHEARSED_DRIVERS() { let _: &&[&str] = &rehearse_plan::job_check::REHEARSED_DRIVERS; }
fn job_check_SIZE_MAX() { let _: &u64 = &rehearse_plan::job_check::SIZE_MAX; }
fn job_check_Severity(it: &rehearse_plan::job_check::Severity) {
    match it {
        rehearse_plan::job_check::Severity::Error {  } => { }
        rehearse_plan::job_check::Severity::Warning {  } => { }
        rehearse_plan::job_check::Severity::Note {  } => { }
    }
}
fn job_check_Severity_Traits() where rehearse_plan::job_check::Severity: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn job_check_check(a0: &str, a1: &str, a2: &rehearse_plan::job_check::Ground<'_>) { let _: rehearse_plan::job_check::Checked = rehearse_plan::job_check::check(a0, a1, a2); }
fn job_check_check_with(a0: &str, a1: &str, a2: &rehearse_plan::job_check::Ground<'_>, a3: &agent::jobspec::Values) { let _: rehearse_plan::job_check::Checked = rehearse_plan::job_check::check_with(a0, a1, a2, a3); }
fn job_check_read(a0: &std::path::Path) { let _: Result<String, rehearse_plan::job_check::FileError> = rehearse_plan::job_check::read(a0); }
fn job_check_undeclared(a0: &str, a1: &hcl_edit::structure::Body) { let _: String = rehearse_plan::job_check::undeclared(a0, a1); }
fn lint_Effect(it: &rehearse_plan::lint::Effect) {
    match it {
        rehearse_plan::lint::Effect::Start {  } => { }
        rehearse_plan::lint::Effect::Jobs {  } => { }
        rehearse_plan::lint::Effect::Later {  } => { }
        rehearse_plan::lint::Effect::Open {  } => { }
        rehearse_plan::lint::Effect::Stored {  } => { }
        rehearse_plan::lint::Effect::Unjudged {  } => { }
    }
}
fn lint_Effect_Traits() where rehearse_plan::lint::Effect: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug + std::hash::Hash {}
fn lint_Finding(it: &rehearse_plan::lint::Finding) {
    match it {
        rehearse_plan::lint::Finding { rule: a0, severity: a1, effect: a2, site: a3, in_file: a4, message: a5, why: a6, mend: a7 } => {
            let _: &&'static str = a0;
            let _: &rehearse_plan::lint::Severity = a1;
            let _: &rehearse_plan::lint::Effect = a2;
            let _: &rehearse_hcl::source::Site = a3;
            let _: &Option<rehearse_hcl::source::Site> = a4;
            let _: &String = a5;
            let _: &&'static str = a6;
            let _: &&'static str = a7; }
    }
}
fn lint_Finding_Traits() where rehearse_plan::lint::Finding: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn lint_JobFile(it: &rehearse_plan::lint::JobFile) {
    match it {
        rehearse_plan::lint::JobFile { path: a0, text: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn lint_JobFile_find(a0: &std::path::Path) { let _: Result<Vec<rehearse_plan::lint::JobFile>, rehearse_plan::lint::JobFileError> = rehearse_plan::lint::JobFile::find(a0); }
fn lint_JobFile_Traits() where rehearse_plan::lint::JobFile: Clone + Send + Sync + std::fmt::Debug {}
fn lint_JobFileError(it: &rehearse_plan::lint::JobFileError) {
    match it {
        rehearse_plan::lint::JobFileError::Folder { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_plan::lint::JobFileError::File { 0: a0 } => {
            let _: &rehearse_plan::job_check::FileError = a0; }
    }
}
fn lint_JobFileError_Traits() where rehearse_plan::lint::JobFileError: From<rehearse_plan::job_check::FileError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn lint_OUTDATED() { let _: &&str = &rehearse_plan::lint::OUTDATED; }
fn lint_Rule(it: &rehearse_plan::lint::Rule) {
    match it {
        rehearse_plan::lint::Rule { id: a0, severity: a1, effect: a2, why: a3, mend: a4, .. } => {
            let _: &&'static str = a0;
            let _: &rehearse_plan::lint::Severity = a1;
            let _: &rehearse_plan::lint::Effect = a2;
            let _: &&'static str = a3;
            let _: &&'static str = a4; }
    }
}
fn lint_Rule_Traits() where rehearse_plan::lint::Rule: Send + Sync + std::fmt::Debug {}
fn lint_Severity(it: &rehearse_plan::lint::Severity) {
    match it {
        rehearse_plan::lint::Severity::Error {  } => { }
        rehearse_plan::lint::Severity::Warning {  } => { }
        rehearse_plan::lint::Severity::Note {  } => { }
    }
}
fn lint_Severity_Traits() where rehearse_plan::lint::Severity: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug + std::hash::Hash {}
fn lint_check(a0: &rehearse_terraform::Configuration, a1: &rehearse_plan::aws::AwsCluster, a2: &[rehearse_plan::lint::JobFile]) { let _: Vec<rehearse_plan::lint::Finding> = rehearse_plan::lint::check(a0, a1, a2); }
fn lint_nomad_version(a0: &rehearse_terraform::Configuration, a1: &rehearse_plan::aws::AwsCluster) { let _: Option<(semver::Version, rehearse_hcl::source::Site)> = rehearse_plan::lint::nomad_version(a0, a1); }
fn lint_rules() { let _: &dyn Iterator<Item = &'static rehearse_plan::lint::Rule> = &rehearse_plan::lint::rules(); }
fn lint_sarif(a0: &[rehearse_plan::lint::Finding]) { let _: serde_json::Value = rehearse_plan::lint::sarif(a0); }
fn lint_text(a0: &[rehearse_plan::lint::Finding]) { let _: String = rehearse_plan::lint::text(a0); }
