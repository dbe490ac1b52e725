source "amazon-ebs" "base" {
  ami_name = "shop-${timestamp()}"
  source_ami_filter {
    filters = { name = "ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-*" }
  }
}

build {
  sources = ["source.amazon-ebs.base"]
  provisioner "shell" { inline = ["sudo mkdir /ops"] }
  provisioner "shell" {
    script = "server.sh"

    env             = { REVISION = "1" }
    execute_command = "{{ .Vars }} sudo -E bash '{{ .Path }}' 1.11.3"
  }
  provisioner "shell" {
    except = ["amazon-ebs.base"]
    inline = ["false"]
  }
}
