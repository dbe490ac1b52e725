# One agent, which is both server and client.
provider "aws" {
  region = "eu-west-1"
}

resource "aws_instance" "nomad" {
  ami           = "ami-1"
  instance_type = "t3.small"
  user_data     = <<-END
    #!/bin/bash
    apt-get install -y nomad docker.io
    cat > /etc/nomad.d/nomad.hcl <<EOF
    data_dir = "/opt/nomad/data"
    server {
      enabled          = true
      bootstrap_expect = 1
    }
    client {
      enabled = true
    }
    EOF
    systemctl enable --now nomad
  END
}
