# One address for the API, if `load_balancer` is set. It passes TCP on, so the servers still check each certificate.

resource "aws_lb" "api" {
  count = var.load_balancer ? 1 : 0

  name_prefix        = "nomad-"
  load_balancer_type = "network"
  subnets            = local.own_vpc ? aws_subnet.zone[*].id : var.existing_vpc.subnet_ids
  security_groups    = [aws_security_group.api[0].id]

  # A zone may have only one server.
  enable_cross_zone_load_balancing = true

  # AWS refuses a public load balancer in a VPC that has no gateway yet.
  depends_on = [aws_internet_gateway.cluster]
}

resource "aws_lb_target_group" "api" {
  count = var.load_balancer ? 1 : 0

  name_prefix          = "nomad-"
  vpc_id               = aws_security_group.api[0].vpc_id
  protocol             = "TCP"
  port                 = 4646
  deregistration_delay = 10

  health_check {
    protocol            = "TCP"
    interval            = 10
    timeout             = 5
    healthy_threshold   = 2
    unhealthy_threshold = 2
  }
}

resource "aws_lb_listener" "api" {
  count = var.load_balancer ? 1 : 0

  load_balancer_arn = aws_lb.api[0].arn
  protocol          = "TCP"
  port              = 4646

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.api[0].arn
  }
}

resource "aws_lb_target_group_attachment" "server" {
  for_each = toset(var.load_balancer ? keys(local.servers) : [])

  target_group_arn = aws_lb_target_group.api[0].arn
  target_id        = aws_instance.server[each.key].id
  port             = 4646
}

resource "aws_security_group" "api" {
  count = var.load_balancer ? 1 : 0

  name        = "${var.name}-nomad-api"
  description = "Load balancer of cluster ${var.name}"
  vpc_id      = aws_security_group.agent["server"].vpc_id
}

resource "aws_vpc_security_group_ingress_rule" "api" {
  for_each = toset(var.load_balancer ? var.operator_cidrs : [])

  security_group_id = aws_security_group.api[0].id
  cidr_ipv4         = each.key
  ip_protocol       = "tcp"
  from_port         = 4646
  to_port           = 4646
}

resource "aws_vpc_security_group_egress_rule" "api" {
  count = var.load_balancer ? 1 : 0

  security_group_id            = aws_security_group.api[0].id
  referenced_security_group_id = aws_security_group.agent["server"].id
  ip_protocol                  = "tcp"
  from_port                    = 4646
  to_port                      = 4646
}

resource "aws_vpc_security_group_ingress_rule" "server_from_api" {
  count = var.load_balancer ? 1 : 0

  security_group_id            = aws_security_group.agent["server"].id
  referenced_security_group_id = aws_security_group.api[0].id
  ip_protocol                  = "tcp"
  from_port                    = 4646
  to_port                      = 4646
}
