# For `--snapshot`. One server without clients gets the state of your cluster, and its scheduler shows what would
# find no place. No task runs.

scenario "capacity" {
  description = "each node and each zone of a snapshot is lost in turn: Nomad's scheduler finds a place for all their instances"

  needs {
    nomad = ">= 1.4"
  }
  cluster {
    servers = 1
    clients = 0
  }

  check_capacity {
    lose = var.lose
    zone = var.zone
  }
}

variable "lose" {
  type        = string
  default     = ""
  description = "Only lose these nodes, all at once: names or IDs, with commas between them."
}

variable "zone" {
  type        = string
  default     = ""
  description = "The attribute that names a node's zone, e.g. meta.rack. By default the availability zone, else the datacenter."
}
