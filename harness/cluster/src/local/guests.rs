//! Faults for a container of the user that has joined the cluster's network.

use super::LocalCluster;
use super::plan::network_name;

type Error = Box<dyn std::error::Error + Send + Sync>;

impl LocalCluster {
    pub(crate) fn network_for_guests(&self) -> Result<String, Error> {
        if self.docker.processes().is_some() {
            return Err("its agents are processes of this machine, not containers".into());
        }
        Ok(network_name(&self.record.spec.name))
    }

    /// Blocks the traffic between a container and all others in the network, also those that start later.
    pub(crate) async fn cut_off_guest(&self, container: &str) -> Result<(), Error> {
        let network = self.network_for_guests()?;
        let own = self.docker.address_in(container, &network).await?;
        let own = own.ok_or_else(|| format!("it is not in the network `{network}`"))?;
        let subnet = self.record.subnet;
        let mut arguments = vec!["cut".to_owned()];
        for number in 1..(1 << (32 - subnet.prefix())) - 1 {
            let address = subnet.host(number);
            if address != own && address != subnet.gateway() {
                arguments.push(address.to_string());
            }
        }
        self.net_tool_of(&self.agents[0].name, container, &arguments)
            .await?;
        Ok(())
    }

    pub(crate) async fn heal_guest(&self, container: &str) -> Result<(), Error> {
        if self.runs(container).await {
            self.net_tool_of(&self.agents[0].name, container, &["heal".to_owned()])
                .await?;
        }
        Ok(())
    }
}
