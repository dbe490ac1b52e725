//! The machines' network on AWS: their subnets, addresses and security groups, and whether agents find each other.

pub(super) mod acls;
pub(super) mod admission;
pub(super) mod balancers;
pub(super) mod cloud;
pub(super) mod consul;
pub(super) mod firewall;
pub(super) mod grants;
pub(super) mod hosts;
pub(super) mod joining;
pub(super) mod permissions;
mod policy;
pub(super) mod subnets;
pub(super) mod written_rules;
