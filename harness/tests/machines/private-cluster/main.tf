# A cluster that was not made for `rehearse`. It is reached through a VPN, and has no TLS, ACLs or Systems Manager.

provider "aws" {
  region = "eu-west-1"
}

variable "cidr" {
  default = "10.77.0.0/16"
}

variable "ubuntu_ami" {
  default = "ami-0123456789abcdef0"
}

variable "workers" {
  default = 3
}

variable "health_check" {
  default = "EC2"
}

variable "environment" {
  default = "staging"
}

locals {
  vpn         = cidrsubnet(var.cidr, 8, 0)
  subnet      = cidrsubnet(var.cidr, 8, 1)
  control_ips = [for number in range(3) : cidrhost(local.subnet, 100 + number)]
  tags        = { Stack = "batch", Environment = var.environment }
  key_file    = pathexpand("~/.ssh/id_ed25519.pub")
}

resource "aws_vpc" "main" {
  cidr_block = var.cidr
}

resource "aws_subnet" "private" {
  vpc_id            = aws_vpc.main.id
  cidr_block        = local.subnet
  availability_zone = "eu-west-1a"
}

resource "aws_key_pair" "ops" {
  key_name   = "ops"
  public_key = fileexists(local.key_file) ? file(local.key_file) : ""
}

resource "aws_security_group" "common" {
  name   = "batch-common"
  vpc_id = aws_vpc.main.id

  ingress {
    protocol    = "tcp"
    from_port   = 22
    to_port     = 22
    cidr_blocks = [local.vpn]
  }

  ingress {
    protocol  = "-1"
    from_port = 0
    to_port   = 0
    self      = true
  }

  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

resource "aws_security_group" "api" {
  name   = "batch-api"
  vpc_id = aws_vpc.main.id

  ingress {
    protocol    = "tcp"
    from_port   = 4646
    to_port     = 4646
    cidr_blocks = [local.vpn]
  }

  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = [local.vpn]
  }
}

resource "aws_instance" "control" {
  count = 3

  ami                    = var.ubuntu_ami
  instance_type          = "t3.small"
  subnet_id              = aws_subnet.private.id
  private_ip             = local.control_ips[count.index]
  key_name               = aws_key_pair.ops.key_name
  vpc_security_group_ids = [aws_security_group.common.id, aws_security_group.api.id]
  user_data              = templatefile("${path.module}/setup.sh.tpl", { control = true, peers = local.control_ips })
  tags                   = merge(local.tags, { Name = "batch-control-${count.index}" })
}

resource "aws_launch_template" "worker" {
  name                   = "batch-worker"
  image_id               = var.ubuntu_ami
  instance_type          = "t3.medium"
  key_name               = aws_key_pair.ops.key_name
  vpc_security_group_ids = [aws_security_group.common.id]
  user_data              = base64encode(templatefile("${path.module}/setup.sh.tpl", { control = false, peers = local.control_ips }))
}

resource "aws_autoscaling_group" "workers" {
  name                = "batch-workers"
  min_size            = var.workers
  max_size            = var.workers
  desired_capacity    = var.workers
  health_check_type   = var.health_check
  vpc_zone_identifier = [aws_subnet.private.id]

  launch_template {
    id      = aws_launch_template.worker.id
    version = "$Latest"
  }

  dynamic "tag" {
    for_each = merge(local.tags, { Name = "batch-worker" })
    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = true
    }
  }
}

output "vpc_id" {
  value = aws_vpc.main.id
}
