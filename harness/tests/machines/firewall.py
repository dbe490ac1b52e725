"""Translates the ingress rules of an instance's security groups into rules of nftables."""

from moto.ec2.models.instances import Instance
from moto.ec2.models.security_groups import SecurityGroupRule

import account
from network import Network


def rules(instance: Instance, private: Network, public: Network) -> str:
    lines = ["iif lo accept", "ct state established,related accept"]
    if instance.public_ip:
        # The operator of public machines has no way into the VPC.
        lines.append(f"ip saddr {private.host} drop")
    for group in instance.security_groups:
        for rule in group.ingress_rules:
            lines += [f"ip saddr {source} {ports(rule)} accept" for source in sources(rule)]
    return f"""table ip vpc {{
  chain public_address {{
    type nat hook prerouting priority dstnat
    ip daddr {public.addresses} dnat to {instance.private_ip}
  }}
  chain security_groups {{
    type filter hook input priority filter; policy drop;
    {"; ".join(lines)}
  }}
}}
"""


def sources(rule: SecurityGroupRule) -> list[str]:
    if rule.cidr_ipv4:
        return [rule.cidr_ipv4]
    id = rule.source_group.get("GroupId")
    return [other.private_ip for other in account.instances() if any(group.id == id for group in other.security_groups)]


def ports(rule: SecurityGroupRule) -> str:
    if rule.ip_protocol == "-1":
        return ""
    if rule.ip_protocol not in ("tcp", "udp"):
        return f"ip protocol {rule.ip_protocol}"
    return f"{rule.ip_protocol} dport >= {rule.from_port} {rule.ip_protocol} dport <= {rule.to_port}"
