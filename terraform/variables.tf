# --- Required ------------------------------------------------------------------------------------

variable "operator_cidrs" {
  description = "Networks that may reach the HTTP API (port 4646), e.g. [\"198.51.100.7/32\"]."
  type        = list(string)

  validation {
    condition     = length(var.operator_cidrs) > 0 && alltrue([for cidr in var.operator_cidrs : can(cidrhost(cidr, 0)) && !strcontains(cidr, ":")])
    error_message = "Give at least one IPv4 network in CIDR notation, e.g. [\"198.51.100.7/32\"]."
  }
  validation {
    condition     = alltrue([for cidr in var.operator_cidrs : !endswith(cidr, "/0")])
    error_message = "A network that ends in /0 opens the cluster's API to the whole internet."
  }
}

# --- The cluster ---------------------------------------------------------------------------------

variable "name" {
  description = "Name of the cluster. The names of all resources, the tag for joining and the path of the secrets contain it."
  type        = string
  default     = "rehearse"

  validation {
    condition     = can(regex("^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$", var.name))
    error_message = "Use lower-case letters, digits and dashes, at most 32 characters. Begin with a letter."
  }
}

variable "server_count" {
  description = "Number of servers."
  type        = number
  default     = 3

  validation {
    condition     = contains([1, 3, 5, 7], var.server_count)
    error_message = "Use 1, 3, 5 or 7. With 4 servers, the cluster survives no more failures than with 3."
  }
}

variable "client_count" {
  description = "Number of clients. After lowering it, run `scripts/roll.sh surplus`."
  type        = number
  default     = 3

  validation {
    condition     = var.client_count >= 0 && var.client_count <= 100 && floor(var.client_count) == var.client_count
    error_message = "Use a whole number from 0 to 100."
  }
}

variable "drained_clients" {
  description = "Instance IDs of the clients that a lower `client_count` may destroy. `scripts/roll.sh surplus` sets it. Set it yourself only for a client that is down."
  type        = set(string)
  default     = []
  nullable    = false
}

variable "allow_faults" {
  description = "Whether `rehearse` may inject faults into this cluster, or run workers of `--fleet` on it. Leave it off in production."
  type        = bool
  default     = false
  nullable    = false
}

variable "nomad_region" {
  description = "Nomad's region. The certificates contain it, so give `rehearse pki create` the same one."
  type        = string
  default     = "global"

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9-]*$", var.nomad_region))
    error_message = "Use lower-case letters, digits and dashes, because the names in the certificates contain it."
  }
}

variable "datacenter" {
  description = "Nomad's datacenter."
  type        = string
  default     = "dc1"

  validation {
    condition     = can(regex("^[A-Za-z0-9_-]+$", var.datacenter))
    error_message = "Use letters, digits, underscores and dashes."
  }
}

variable "raw_exec" {
  description = "Whether clients offer the driver `raw_exec`, whose tasks run as root, without isolation."
  type        = bool
  default     = false
  nullable    = false
}

variable "docker" {
  description = "Whether clients get Docker, and the CNI plugins for networks in mode `bridge`."
  type        = bool
  default     = true
  nullable    = false
}

variable "agent_settings" {
  description = <<-EOT
    Additions for all `servers`, all `clients`, or one agent such as `client-2`, which gets those of its role first. They
    are part of the user data, so they must not contain secrets.
      config                  Nomad's configuration, as HCL. It overrides ours.
      setup                   Bash commands that run as root before Nomad starts.
      host_network_uses_role  Whether root in a container with `network_mode = "host"` may use the machine's role.
  EOT
  type = map(object({
    config                 = optional(string, "")
    setup                  = optional(string, "")
    host_network_uses_role = optional(bool, false)
  }))
  default  = {}
  nullable = false

  validation {
    condition     = alltrue([for name in keys(var.agent_settings) : contains(concat(["servers", "clients"], keys(local.servers), keys(local.clients)), name)])
    error_message = "Use `servers`, `clients`, or the name of an agent of this cluster, e.g. client-1."
  }
  validation {
    condition     = alltrue([for settings in values(var.agent_settings) : !contains(split("\n", settings.config), "NOMAD_HCL")])
    error_message = "No line of `config` may be NOMAD_HCL, which ends the file in the boot script."
  }
}

variable "load_balancer" {
  description = "Whether the API gets an address that survives a server: a Network Load Balancer, open to `operator_cidrs`."
  type        = bool
  default     = false
  nullable    = false
}

variable "snapshots" {
  description = "An existing S3 bucket in which the leader saves snapshots, and when, as for systemd's `OnCalendar`. If null, none are saved."
  type        = object({ bucket = string, schedule = optional(string, "hourly") })
  default     = null

  validation {
    condition     = var.snapshots == null || can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.snapshots.bucket))
    error_message = "Use the name of the bucket, without s3:// and without a path."
  }
  validation {
    condition     = var.snapshots == null || can(regex("^(hourly|daily|weekly|(\\*|[01]?[0-9]|2[0-3]):[0-5]?[0-9](/([1-9]|[12][0-9]|30))?)$", var.snapshots.schedule))
    error_message = "Use hourly, daily, weekly, a time in UTC such as 03:30, or *:0/15 for every 15 minutes."
  }
}

# --- Nomad itself --------------------------------------------------------------------------------

variable "nomad_version" {
  description = "Version of Nomad, without `+ent`."
  type        = string
  default     = "2.1.1"

  validation {
    condition     = can(regex("^[0-9]+\\.[0-9]+\\.[0-9]+$", var.nomad_version))
    error_message = "Use three numbers, e.g. 2.1.1. To choose the edition, set `nomad_edition`."
  }
  validation {
    # Before 1.9.4, an agent stops looking for its servers after the first error. Such an error happens if AWS
    # attaches the machine's role a second too late.
    condition = try(
      tonumber(split(".", var.nomad_version)[0]) * 1000000 +
      tonumber(split(".", var.nomad_version)[1]) * 1000 +
      tonumber(split(".", var.nomad_version)[2]) >= 1009004,
      false
    )
    error_message = "Use 1.9.4 or later. Older agents never try again if they do not find the servers at the first attempt."
  }
}

variable "nomad_edition" {
  description = "Edition of Nomad: `ce` (Community) or `enterprise`, which also needs `nomad_license_file`."
  type        = string
  default     = "ce"

  validation {
    condition     = contains(["ce", "enterprise"], var.nomad_edition)
    error_message = "Use `ce` or `enterprise`."
  }
  validation {
    condition     = (var.nomad_edition == "enterprise") == (var.nomad_license_file != null)
    error_message = "Set `nomad_license_file` for `enterprise`, and only then."
  }
}

variable "nomad_license_file" {
  description = "Path of the Enterprise licence on your machine. It is stored in Parameter Store, and not in Terraform's state."
  type        = string
  default     = null
}

variable "nomad_sha256" {
  description = "SHA-256 of Nomad's zip file for each architecture. If empty, the release's SHA256SUMS is used, if HashiCorp has signed it."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for sum in values(var.nomad_sha256) : can(regex("^[0-9a-f]{64}$", sum))])
    error_message = "Use 64 hexadecimal digits in lower case, for `amd64` or `arm64`."
  }
}

variable "releases_url" {
  description = "Address from which Nomad is downloaded. Change it to use a mirror."
  type        = string
  default     = "https://releases.hashicorp.com"

  validation {
    condition     = startswith(var.releases_url, "https://")
    error_message = "Use an https:// address, because the machines run the program from there."
  }
}

# --- Machines ------------------------------------------------------------------------------------

variable "aws_region" {
  description = "AWS region."
  type        = string
  default     = "eu-central-1"

  validation {
    condition     = can(regex("^[a-z]{2}(-[a-z]+)+-[0-9]$", var.aws_region))
    error_message = "Use the code of a region, e.g. eu-central-1."
  }
}

variable "zones" {
  description = "Number of availability zones in which servers and clients run."
  type        = number
  default     = 3

  validation {
    condition     = contains([1, 2, 3], var.zones)
    error_message = "Use 1, 2 or 3."
  }
}

variable "vpc_cidr" {
  description = "Network of the cluster's VPC. Each zone gets one sixteenth of it."
  type        = string
  default     = "10.20.0.0/16"

  validation {
    condition     = can(cidrsubnet(var.vpc_cidr, 4, 0)) && try(tonumber(split("/", var.vpc_cidr)[1]) <= 24, false)
    error_message = "Use an IPv4 network of size /24 or larger, e.g. 10.20.0.0/16."
  }
  validation {
    condition     = var.existing_vpc != null || (!strcontains(var.vpc_cidr, ":") && try(tonumber(split("/", var.vpc_cidr)[1]) >= 16, false))
    error_message = "AWS allows only IPv4 networks of size /16 or smaller for a VPC, e.g. 10.20.0.0/16."
  }
}

variable "existing_vpc" {
  description = "A VPC to use, with one public subnet for each of `zones`. If null, the cluster gets its own."
  type        = object({ id = string, subnet_ids = list(string) })
  default     = null

  validation {
    condition     = var.existing_vpc == null ? true : length(distinct(var.existing_vpc.subnet_ids)) == var.zones
    error_message = "Give as many different subnets as `zones` says, each in another zone."
  }
}

variable "architecture" {
  description = "Architecture of all machines: `amd64` or `arm64`."
  type        = string
  default     = "amd64"

  validation {
    condition     = contains(["amd64", "arm64"], var.architecture)
    error_message = "Use `amd64` or `arm64`. AWS has no s390x."
  }
}

variable "server_instance_type" {
  description = "Instance type of servers. If null, t3.small (amd64) or t4g.small (arm64)."
  type        = string
  default     = null

  validation {
    # Graviton (arm64) types have a `g` after the digit of their generation, except a1, the first one.
    condition = (
      var.server_instance_type == null ||
      can(regex("^([a-z]+[0-9]+g[a-z]*|a1)\\.", coalesce(var.server_instance_type, "none"))) == (var.architecture == "arm64")
    )
    error_message = "This instance type does not match `architecture`."
  }
}

variable "client_instance_type" {
  description = "Instance type of clients. If null, t3.medium (amd64) or t4g.medium (arm64)."
  type        = string
  default     = null

  validation {
    condition = (
      var.client_instance_type == null ||
      can(regex("^([a-z]+[0-9]+g[a-z]*|a1)\\.", coalesce(var.client_instance_type, "none"))) == (var.architecture == "arm64")
    )
    error_message = "This instance type does not match `architecture`."
  }
}

variable "server_disk_gib" {
  description = "Size of the servers' disks, in GiB."
  type        = number
  default     = 20

  validation {
    condition     = var.server_disk_gib >= 8 && var.server_disk_gib <= 16384
    error_message = "Use a size from 8 to 16384."
  }
}

variable "client_disk_gib" {
  description = "Size of the clients' disks, in GiB."
  type        = number
  default     = 50

  validation {
    condition     = var.client_disk_gib >= 8 && var.client_disk_gib <= 16384
    error_message = "Use a size from 8 to 16384."
  }
}

variable "task_ports" {
  description = "Ports of jobs to open on the clients, for some networks (`cidrs`), the other clients (`from_clients`), or both."
  type = map(object({
    from_port    = number
    to_port      = number
    protocol     = optional(string, "tcp")
    cidrs        = optional(list(string), [])
    from_clients = optional(bool, false)
  }))
  default = {}

  validation {
    condition     = alltrue([for rule in values(var.task_ports) : rule.from_port >= 1 && rule.from_port <= rule.to_port && rule.to_port <= 65535])
    error_message = "Use ports from 1 to 65535. `from_port` must not be higher than `to_port`."
  }
  validation {
    condition     = alltrue([for rule in values(var.task_ports) : rule.to_port < 4646 || rule.from_port > 4648])
    error_message = "Ports 4646 to 4648 belong to Nomad. They are already open where they are needed."
  }
  validation {
    condition     = alltrue([for cidr in flatten(values(var.task_ports)[*].cidrs) : can(cidrhost(cidr, 0)) && !strcontains(cidr, ":")])
    error_message = "Use IPv4 networks in CIDR notation for `cidrs`, e.g. [\"198.51.100.7/32\"]."
  }
}

variable "iam_policies" {
  description = "ARNs of further IAM policies for the roles of the `servers` and the `clients`. Other parameters of Parameter Store stay denied."
  type        = map(set(string))
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for role in keys(var.iam_policies) : contains(["servers", "clients"], role)])
    error_message = "Use `servers` or `clients`. All machines of a role have the same permissions."
  }
  validation {
    condition     = alltrue([for arns in values(var.iam_policies) : alltrue([for arn in arns : can(regex("^arn:[a-z-]+:iam::[^:]+:policy/", arn))])])
    error_message = "Use the ARNs of policies, e.g. arn:aws:iam::aws:policy/AmazonEC2ContainerRegistryReadOnly."
  }
}

# --- Secrets -------------------------------------------------------------------------------------

variable "pki_dir" {
  description = "Folder that `rehearse pki create` has created. If null, the folder `pki` beside this file."
  type        = string
  default     = null
}

variable "pki_version" {
  description = "`rehearse pki rotate` increases this number. Terraform sends the secrets to AWS again only if it changes."
  type        = number
  default     = 1

  validation {
    condition     = var.pki_version >= 1 && floor(var.pki_version) == var.pki_version
    error_message = "Use a whole number from 1."
  }
}

variable "kms_key_id" {
  description = "ARN of the KMS key that encrypts secrets and disks. If null, the secrets get a key of their own, and the disks the account's default key for EBS."
  type        = string
  default     = null

  validation {
    condition     = var.kms_key_id == null || can(regex("^arn:[a-z-]+:kms:", coalesce(var.kms_key_id, "none")))
    error_message = "Use the ARN of the key, because the machines' permission to decrypt needs it."
  }
}
