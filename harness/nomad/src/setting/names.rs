//! The names that the fields of Nomad's API have in its configuration files.

use crate::spelling::snake_case;

/// Returns the name of a field of an agent's `config`. Most follow from a rule, so a new one needs no entry.
pub(super) fn of_field(field: &str) -> String {
    let irregular = match field {
        "Addr" => "address",
        "AdvertiseAddrs" => "advertise",
        "Audience" => "aud",
        "BaseUIURL" => "ui_url",
        "BlockQueryWaitTime" => "block_query_wait",
        "BridgeNetworkSubnetIPv6" => "bridge_network_subnet_ipv6",
        "CirconusAPIURL" => "circonus_api_url",
        "CirconusCheckSubmissionURL" => "circonus_submission_url",
        "DataDogAddr" => "datadog_address",
        "DataDogTags" => "datadog_tags",
        "EnableSSL" => "ssl",
        "Filters" => "filter",
        "Fingerprinters" => "fingerprint",
        "GRPCAddr" => "grpc_address",
        "HTTPAPIResponseHeaders" => "http_api_response_headers",
        "Imports" => "import",
        "KEKProviders" => "keyring",
        "MaxDynamicUser" => "dynamic_user_max",
        "MinDynamicUser" => "dynamic_user_min",
        "NodeName" => "name",
        "Plugins" => "plugin",
        "RaftLogStoreConfig" => "raft_logstore",
        "RetryMaxAttempts" => "retry_max",
        "Role" => "create_from_role",
        "ServiceIdentityAuthMethod" => "service_auth_method",
        "Sinks" => "sink",
        "StatsdAddr" => "statsd_address",
        "StatsiteAddr" => "statsite_address",
        "TLSCaPath" => "ca_path",
        "TLSConfig" => "tls",
        "TaskIdentityAuthMethod" => "task_auth_method",
        "TemplateConfig" => "template",
        _ if field.contains('*') => field,
        _ => return snake_case(field),
    };
    irregular.to_owned()
}

/// Returns the name of a block that is at another place in files.
pub(super) fn of_path(path: &str) -> Option<&'static str> {
    Some(match path {
        "agent" => "",
        "consuls.default" => "consul",
        "node.Datacenter" => "datacenter",
        "node.HostNetworks" => "client.host_network",
        "node.Meta" => "client.meta",
        "node.NodeClass" => "client.node_class",
        "node.NodePool" => "client.node_pool",
        "vaults.default" => "vault",
        _ => return None,
    })
}
