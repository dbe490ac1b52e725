# Tests of the plan. They need the schema of the AWS provider, but no account and no network, because all calls are
# mocked.

mock_provider "aws" {
  override_during = plan

  mock_data "aws_availability_zones" {
    defaults = { names = ["eu-central-1c", "eu-central-1a", "eu-central-1b"] }
  }
  mock_data "aws_ec2_instance_type_offerings" {
    defaults = { locations = ["eu-central-1a", "eu-central-1b", "eu-central-1c"] }
  }
  mock_data "aws_iam_policy_document" {
    defaults = { json = "{}" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-central-1:123456789012:key/of-the-cluster" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_ssm_parameter" {
    defaults = { insecure_value = "ami-0123456789abcdef0" }
  }
}

variables {
  operator_cidrs = ["198.51.100.7/32"]
  pki_dir        = "tests/pki"
}

run "three_servers_and_three_clients_over_three_zones" {
  command = plan

  assert {
    condition     = length(aws_instance.server) == 3 && length(aws_instance.client) == 3
    error_message = "the default is 3 servers and 3 clients"
  }
  assert {
    condition     = length(distinct([for subnet in aws_subnet.zone : subnet.availability_zone])) == 3
    error_message = "each zone must have one subnet"
  }
  assert {
    condition     = length(distinct([for name, place in local.servers : place.zone])) == 3
    error_message = "no zone may have two servers"
  }
}

run "only_servers_carry_the_join_tag" {
  command = plan

  assert {
    condition     = alltrue([for machine in aws_instance.server : machine.tags["rehearse-join"] == "rehearse"])
    error_message = "agents cannot find a server without the tag"
  }
  assert {
    condition     = alltrue([for machine in aws_instance.client : !contains(keys(machine.tags), "rehearse-join")])
    error_message = "agents would use a client with the tag as a server"
  }
}

run "no_secret_is_in_user_data_or_in_a_readable_argument" {
  command = plan

  assert {
    condition     = alltrue([for text in values(local.user_data) : !strcontains(text, "stand-in") && !strcontains(text, "PRIVATE KEY")])
    error_message = "user data must not contain secrets, because every process of the machine can read it"
  }
  assert {
    condition     = alltrue([for secret in aws_ssm_parameter.secret : secret.type == "SecureString"])
    error_message = "secrets must be encrypted"
  }
  assert {
    condition     = alltrue([for secret in aws_ssm_parameter.secret : secret.key_id == aws_kms_key.secrets[0].arn])
    error_message = "with AWS's default key, other roles of the account can read the secrets"
  }
}

run "each_role_is_denied_all_parameters_but_its_own" {
  command = plan

  assert {
    condition = alltrue([
      for role, policy in data.aws_iam_policy_document.agent : anytrue([
        for rule in policy.statement : endswith(one(rule.not_resources), ":parameter/rehearse/rehearse/${role}/*")
        if rule.effect == "Deny" && contains(rule.actions, "ssm:GetParameter*")
      ])
    ])
    error_message = "without a denial, Session Manager's policy lets clients read the servers' keys"
  }
}

run "metadata_needs_a_session_token_and_disks_are_encrypted" {
  command = plan

  assert {
    condition = alltrue([
      for machine in concat(values(aws_instance.server), values(aws_instance.client)) :
      machine.metadata_options[0].http_tokens == "required" && machine.metadata_options[0].http_put_response_hop_limit == 1
    ])
    error_message = "version 1 of the metadata service must be off, because it gives credentials to everyone who can make the machine fetch a page"
  }
  assert {
    condition = alltrue([
      for machine in concat(values(aws_instance.server), values(aws_instance.client)) : machine.root_block_device[0].encrypted
    ])
    error_message = "disks must be encrypted"
  }
}

run "by_default_servers_keep_their_disks_and_faults_are_not_allowed" {
  command = plan

  assert {
    condition     = alltrue([for machine in aws_instance.server : !machine.root_block_device[0].delete_on_termination])
    error_message = "a server that is terminated by mistake must keep its disk"
  }
  assert {
    condition     = strcontains(output.mark_command, "namespace delete rehearse-faults-global") && !strcontains(output.mark_command, "namespace apply")
    error_message = "a cluster must not be marked for faults by default"
  }
  assert {
    condition     = alltrue([for name, text in local.user_data : strcontains(text, "Requires=protect-metadata.service") == startswith(name, "client")])
    error_message = "clients must keep tasks from the metadata service. Servers have no tasks, and their agent is not root"
  }
}

run "clients_that_are_not_drained_are_not_removed" {
  command = plan
  variables {
    client_count    = 1
    drained_clients = ["i-3"]
  }

  override_data {
    target = data.aws_instances.surplus_clients
    values = { ids = ["i-2", "i-3"] }
  }

  expect_failures = [data.aws_instances.surplus_clients]
}

run "nothing_but_the_agents_ports_is_open" {
  command = plan

  assert {
    condition = toset([
      for rule in values(aws_vpc_security_group_ingress_rule.agent) : "${rule.ip_protocol}/${rule.from_port}-${rule.to_port}"
    ]) == toset(["tcp/4646-4646", "tcp/4647-4647", "tcp/4648-4648", "udp/4648-4648"])
    error_message = "agents may reach each other only on Nomad's ports"
  }
  assert {
    condition     = join(", ", [for rule in values(local.agent_rules) : "${rule.from} to ${rule.to}" if rule.port == 4646]) == "client to client"
    error_message = "clients need each other's API to migrate data, and no other agent needs an API"
  }
  assert {
    condition = alltrue([
      for rule in values(aws_vpc_security_group_ingress_rule.operator) : rule.from_port == 4646 && rule.to_port == 4646 && rule.cidr_ipv4 == "198.51.100.7/32"
    ])
    error_message = "only the operator may reach the agents from outside, and only their API"
  }
  assert {
    condition     = length(aws_vpc_security_group_ingress_rule.task) == 0
    error_message = "ports of jobs must be closed by default"
  }
}

run "arm64_machines_get_a_matching_image_and_type" {
  command = plan
  variables {
    architecture = "arm64"
  }

  assert {
    condition     = data.aws_ssm_parameter.image.name == "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-arm64"
    error_message = "the image must have the chosen architecture"
  }
  assert {
    condition     = alltrue([for machine in aws_instance.server : startswith(machine.instance_type, "t4g.")])
    error_message = "the instance type must have the chosen architecture"
  }
}

run "arm64_clients_get_dmidecode_without_docker_too" {
  command = plan
  variables {
    architecture = "arm64"
    docker       = false
  }

  assert {
    condition     = strcontains(local.user_data["client-1"], "dnf install -y -q dmidecode")
    error_message = "without dmidecode, an arm64 client offers 0 MHz"
  }
}

run "each_role_may_decrypt_only_its_own_parameters" {
  command = plan
  variables {
    kms_key_id = "arn:aws:kms:eu-central-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"
  }

  assert {
    condition = alltrue([
      for role, policy in data.aws_iam_policy_document.agent : one([
        for rule in policy.statement : endswith(one(one(rule.condition).values), ":parameter/rehearse/rehearse/${role}/*")
        if contains(rule.actions, "kms:Decrypt")
      ])
    ])
    error_message = "without a condition, a machine can decrypt all that the key has encrypted"
  }
}

run "enterprise_servers_get_the_licence" {
  command = plan
  variables {
    nomad_edition      = "enterprise"
    nomad_license_file = "tests/pki/license.hclic"
  }

  assert {
    condition     = output.cluster.nomad_version == "2.1.1+ent" && strcontains(local.user_data["server-1"], "license.hclic")
    error_message = "servers must install the Enterprise edition and the licence"
  }
  assert {
    condition     = !strcontains(local.user_data["client-1"], "license.hclic")
    error_message = "clients must not get the licence"
  }
}

run "jobs_ports_are_opened_on_demand" {
  command = plan
  variables {
    task_ports = {
      web = { from_port = 8080, to_port = 8080, cidrs = ["203.0.113.0/24"], from_clients = true }
    }
  }

  assert {
    condition     = join(" ", sort(keys(aws_vpc_security_group_ingress_rule.task))) == "web-from-203.0.113.0/24 web-from-clients"
    error_message = "there must be one rule for each source"
  }
}

run "only_clients_get_docker" {
  command = plan

  assert {
    condition     = alltrue([for name, text in local.user_data : strcontains(text, "docker") == startswith(name, "client")])
    error_message = "clients need Docker, and servers do not"
  }
}

run "the_options_for_production_work_together" {
  command = plan
  variables {
    docker             = false
    load_balancer      = true
    snapshots          = { bucket = "backups", schedule = "*:0/15" }
    existing_vpc       = { id = "vpc-1", subnet_ids = ["subnet-1", "subnet-2", "subnet-3"] }
    nomad_edition      = "enterprise"
    nomad_license_file = "tests/pki/license.hclic"
  }
  expect_failures = [check.snapshots_have_a_token]

  assert {
    condition     = length(aws_vpc.cluster) + length(aws_subnet.zone) == 0 && aws_instance.server["server-3"].subnet_id == "subnet-3"
    error_message = "the existing VPC must be used, and no other created"
  }
  assert {
    condition     = length(aws_lb_target_group_attachment.server) == 3 && one(keys(aws_vpc_security_group_ingress_rule.api)) == "198.51.100.7/32"
    error_message = "the load balancer must lead from the operator to all servers"
  }
  assert {
    condition     = alltrue([for name, text in local.user_data : strcontains(text, "s3://backups/") == startswith(name, "server") && !strcontains(text, "docker")])
    error_message = "only servers save snapshots, and no machine gets Docker"
  }
}

run "an_agent_gets_the_settings_of_its_role_and_then_its_own" {
  command = plan
  variables {
    agent_settings = {
      clients  = { config = "client { node_class = \"all\" }", setup = "mkdir /srv/all" }
      client-2 = { config = "client { node_class = \"own\" }", host_network_uses_role = true }
    }
    iam_policies = { clients = ["arn:aws:iam::aws:policy/service-role/AmazonEBSCSIDriverPolicy"] }
  }

  assert {
    condition     = can(regex("(?s)mkdir /srv/all.*settings-1.hcl.*\"all\".*settings-2.hcl.*\"own\".*start nomad", local.user_data["client-2"]))
    error_message = "Nomad reads its files in the order of their names, and must start after the setup"
  }
  assert {
    condition = alltrue([
      for name, text in local.user_data :
      strcontains(text, "\"all\"") == startswith(name, "client") && strcontains(text, "\"own\"") == (name == "client-2")
    ])
    error_message = "no agent may get the settings of another"
  }
  assert {
    condition     = alltrue([for name in keys(local.clients) : strcontains(local.user_data[name], "IPAddressDeny") == (name != "client-2")])
    error_message = "containers may reach the metadata service only where that was asked for"
  }
  assert {
    condition     = one(values(aws_iam_role_policy_attachment.added)).role == "rehearse-nomad-client"
    error_message = "only the named role may get the policy"
  }
}

run "additions_for_nobody_are_refused" {
  command = plan
  variables {
    agent_settings = { client-4 = { config = "log_level = \"DEBUG\"" } }
    iam_policies   = { client = ["arn:aws:iam::aws:policy/ReadOnlyAccess"] }
  }
  expect_failures = [var.agent_settings, var.iam_policies]
}

run "an_even_number_of_servers_is_refused" {
  command = plan
  variables {
    server_count = 4
  }
  expect_failures = [var.server_count]
}

run "the_whole_internet_is_refused" {
  command = plan
  variables {
    operator_cidrs = ["0.0.0.0/0"]
  }
  expect_failures = [var.operator_cidrs]
}

run "a_version_that_stops_looking_for_servers_is_refused" {
  command = plan
  variables {
    nomad_version = "1.8.3"
  }
  expect_failures = [var.nomad_version]
}

run "a_licence_without_enterprise_is_refused" {
  command = plan
  variables {
    nomad_license_file = "tests/pki/license.hclic"
  }
  expect_failures = [var.nomad_edition]
}

run "a_processor_of_another_architecture_is_refused" {
  command = plan
  variables {
    client_instance_type = "m7g.large"
  }
  expect_failures = [var.client_instance_type]
}

run "missing_certificates_are_reported" {
  command = plan
  variables {
    pki_dir = "tests/nowhere"
  }
  expect_failures = [aws_ssm_parameter.secret]
}

run "one_zone_with_the_majority_is_reported" {
  command = plan
  variables {
    zones = 1
  }
  expect_failures = [check.one_zone_may_fail]
}

run "a_zone_without_the_instance_type_is_left_out" {
  command = plan

  override_data {
    target = data.aws_availability_zones.available
    values = { names = ["eu-central-1a", "eu-central-1b", "eu-central-1c", "eu-central-1d"] }
  }
  override_data {
    target = data.aws_ec2_instance_type_offerings.role
    values = { locations = ["eu-central-1d", "eu-central-1b", "eu-central-1c"] }
  }

  assert {
    condition     = join(" ", aws_subnet.zone[*].availability_zone) == "eu-central-1b eu-central-1c eu-central-1d"
    error_message = "machines cannot start in a zone that does not offer their type"
  }
}

run "too_few_zones_with_the_instance_type_are_reported" {
  command = plan

  override_data {
    target = data.aws_ec2_instance_type_offerings.role
    values = { locations = ["eu-central-1b"] }
  }

  expect_failures = [check.zones_offer_the_instance_types]
}

run "a_region_with_too_few_zones_is_reported" {
  command = plan

  override_data {
    target = data.aws_availability_zones.available
    values = { names = ["eu-central-1a", "eu-central-1b"] }
  }

  expect_failures = [aws_subnet.zone, check.zones_offer_the_instance_types]
}

run "networks_that_aws_would_refuse_are_refused" {
  command = plan

  variables {
    operator_cidrs = ["2001:db8::/64"]
    vpc_cidr       = "10.0.0.0/8"
    task_ports     = { web = { from_port = 80, to_port = 80, cidrs = ["2001:db8::/64"] } }
  }

  expect_failures = [var.operator_cidrs, var.vpc_cidr, var.task_ports]
}
