//! Services with `provider = "nomad"`: an instance is registered while its allocation is running.
//!
//! In Nomad, the client registers and deregisters it. Here, the servers do this when they apply the
//! change of an allocation, so that both always match. An instance is removed as soon as its allocation
//! should stop. `check` blocks are not supported.

use std::collections::BTreeSet;
use std::sync::Arc;

use rehearse_jobspec::types::{
    AllocClientStatus, AllocDesiredStatus, Allocation, Service, ServiceInstance, service_port,
};
use rehearse_tools::plant::{self, Plant};

use super::Refusal;
use crate::state::{State, Table};

impl State {
    pub(super) fn delete_services(&mut self, index: u64, ids: &[String]) -> Result<(), Refusal> {
        let before = self.services.len();
        self.services.retain(|id, _| !ids.contains(id));
        if self.services.len() == before {
            return Err("service registration not found".to_owned());
        }
        self.touch(Table::Services, index);
        Ok(())
    }

    /// Updates the instances of the allocations that changed at `index`.
    pub(super) fn follow_services(&mut self, index: u64) {
        if self.index_of(Table::Allocs) != index {
            return;
        }
        let changed = self.allocs.values().filter(|a| a.modify_index == index);
        let mut removed = BTreeSet::new();
        let mut wanted = Vec::new();
        for alloc in changed {
            let runs = alloc.client_status == AllocClientStatus::Running;
            if !runs || alloc.desired_status != AllocDesiredStatus::Run {
                removed.insert(alloc.id.clone());
            // As in Nomad, nothing changes if one of its services has an unknown port.
            } else if let Some(instances) = self.instances(alloc) {
                removed.insert(alloc.id.clone());
                wanted.extend(instances);
            }
        }
        let before = self.services.len();
        if !plant::is(Plant::ServiceKept) {
            let kept: BTreeSet<&str> = wanted.iter().map(|service| service.id.as_str()).collect();
            self.services.retain(|id, service| {
                !removed.contains(&service.alloc_id) || kept.contains(id.as_str())
            });
        }
        let mut touched = self.services.len() != before;
        for mut service in wanted {
            service.create_index = index;
            if let Some(old) = self.services.get(&service.id) {
                service.create_index = old.create_index;
                service.modify_index = old.modify_index;
                if **old == service {
                    continue;
                }
            }
            service.modify_index = index;
            self.services.insert(service.id.clone(), Arc::new(service));
            touched = true;
        }
        if touched {
            self.touch(Table::Services, index);
        }
    }

    /// Returns the instances of an allocation; `None` if the port of one is unknown.
    fn instances(&self, alloc: &Allocation) -> Option<Vec<ServiceInstance>> {
        let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
        let Some(group) = groups.into_iter().find(|g| g.name == alloc.task_group) else {
            return Some(Vec::new());
        };
        let group_services = group.services.iter().flatten();
        let group_services =
            group_services.map(|service| (format!("group-{}", group.name), service));
        let task_services = group.tasks.iter().flat_map(|task| {
            let services = task.services.iter().flatten();
            services.map(|service| (task.name.clone(), service))
        });
        group_services
            .chain(task_services)
            .filter(|(_, service)| service.provider == "nomad")
            .map(|(owner, service)| self.instance(alloc, &owner, service))
            .collect()
    }

    fn instance(
        &self,
        alloc: &Allocation,
        owner: &str,
        service: &Service,
    ) -> Option<ServiceInstance> {
        let label = &service.port_label;
        let port = alloc.ports.iter().find(|port| port.label == *label);
        let number = service_port(alloc, label)?;
        let node = self.nodes.get(&alloc.node_id);
        let address = match (port, node) {
            (Some(port), _) => port.host_ip.clone(),
            (None, Some(node)) => node.node_resources.ip.clone(),
            (None, None) => String::new(),
        };
        Some(ServiceInstance {
            id: format!("_nomad-task-{}-{owner}-{}-{label}", alloc.id, service.name),
            service_name: service.name.clone(),
            namespace: alloc.namespace.clone(),
            node_id: alloc.node_id.clone(),
            datacenter: node.map(|node| node.datacenter.clone()).unwrap_or_default(),
            job_id: alloc.job_id.clone(),
            alloc_id: alloc.id.clone(),
            tags: service.tags.clone(),
            address,
            port: u64::from(number),
            create_index: 0,
            modify_index: 0,
        })
    }
}
