# A state that has these resources at their earlier addresses keeps them.

moved {
  from = aws_vpc.cluster
  to   = aws_vpc.cluster[0]
}

moved {
  from = aws_default_security_group.unused
  to   = aws_default_security_group.unused[0]
}

moved {
  from = aws_internet_gateway.cluster
  to   = aws_internet_gateway.cluster[0]
}

moved {
  from = aws_route_table.public
  to   = aws_route_table.public[0]
}

moved {
  from = aws_route.internet
  to   = aws_route.internet[0]
}

moved {
  from = aws_ssm_parameter.secret["server/snapshot-token"]
  to   = aws_ssm_parameter.snapshot_token[0]
}
