# Which ports are open, and for which machines. 4646 is the HTTP API, 4647 RPC and Raft, and 4648 gossip (TCP and UDP,
# only between servers). Clients open no port for servers, because servers use the connections that clients have made.
# SSH is closed. Use Session Manager, which needs no open port.

locals {
  agent_rules = {
    "servers-rpc-from-servers"     = { to = "server", from = "server", port = 4647, protocol = "tcp" }
    "servers-rpc-from-clients"     = { to = "server", from = "client", port = 4647, protocol = "tcp" }
    "servers-gossip-from-servers"  = { to = "server", from = "server", port = 4648, protocol = "tcp" }
    "servers-gossip-udp-of-theirs" = { to = "server", from = "server", port = 4648, protocol = "udp" }

    # For `ephemeral_disk { migrate = true }`, the new client fetches the data from the API of the old one.
    "clients-http-from-clients" = { to = "client", from = "client", port = 4646, protocol = "tcp" }
  }

  operator_rules = merge([
    for role in ["server", "client"] : {
      for cidr in var.operator_cidrs : "${role}-http-from-${cidr}" => { to = role, cidr = cidr }
    }
  ]...)

  task_rules = merge(
    {
      for name, rule in var.task_ports : "${name}-from-clients" => merge(rule, { cidr = null })
      if rule.from_clients
    },
    [
      for name, rule in var.task_ports : {
        for cidr in rule.cidrs : "${name}-from-${cidr}" => merge(rule, { cidr = cidr })
      }
    ]...
  )
}

resource "aws_security_group" "agent" {
  for_each = toset(["server", "client"])

  name        = "${var.name}-nomad-${each.key}"
  description = "Nomad ${each.key} agents of cluster ${var.name}"
  vpc_id      = local.own_vpc ? aws_vpc.cluster[0].id : var.existing_vpc.id

  tags = { Name = "${var.name}-nomad-${each.key}" }
}

resource "aws_vpc_security_group_ingress_rule" "agent" {
  for_each = local.agent_rules

  security_group_id            = aws_security_group.agent[each.value.to].id
  referenced_security_group_id = aws_security_group.agent[each.value.from].id
  description                  = each.key
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.port
  to_port                      = each.value.port
}

resource "aws_vpc_security_group_ingress_rule" "operator" {
  for_each = local.operator_rules

  security_group_id = aws_security_group.agent[each.value.to].id
  cidr_ipv4         = each.value.cidr
  description       = "HTTP API from the operator"
  ip_protocol       = "tcp"
  from_port         = 4646
  to_port           = 4646
}

resource "aws_vpc_security_group_ingress_rule" "task" {
  for_each = local.task_rules

  security_group_id            = aws_security_group.agent["client"].id
  cidr_ipv4                    = each.value.cidr
  referenced_security_group_id = each.value.cidr == null ? aws_security_group.agent["client"].id : null
  description                  = each.key
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.from_port
  to_port                      = each.value.to_port
}

# Servers may connect to other servers, and by HTTPS to everything, for downloads and AWS's API. DNS and time servers of
# the VPC need no rule.
resource "aws_vpc_security_group_egress_rule" "server" {
  for_each = { for name, rule in local.agent_rules : name => rule if rule.from == "server" }

  security_group_id            = aws_security_group.agent["server"].id
  referenced_security_group_id = aws_security_group.agent[each.value.to].id
  description                  = each.key
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.port
  to_port                      = each.value.port
}

resource "aws_vpc_security_group_egress_rule" "server_https" {
  security_group_id = aws_security_group.agent["server"].id
  cidr_ipv4         = "0.0.0.0/0"
  description       = "Downloads, Parameter Store, EC2, Session Manager"
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

# Clients may connect to everything, because their tasks may need it.
resource "aws_vpc_security_group_egress_rule" "client" {
  security_group_id = aws_security_group.agent["client"].id
  cidr_ipv4         = "0.0.0.0/0"
  description       = "Tasks and the agent"
  ip_protocol       = "-1"
}
