#!/usr/bin/env bash
# Sourced by CI scripts. Runs a program of this machine in a container with its own network, as a CI job would. It needs
# no registry.

# Makes the image $1, which has nothing but links into /usr.
make_empty_image() {
  local root
  root=$(mktemp -d)
  mkdir -m 1777 "$root/tmp"
  ln -s usr/{bin,sbin,lib,lib64} "$root"
  tar -C "$root" -c . | docker import - "$1" >/dev/null
  rm -rf "$root"
}

# Prints the options of `docker run` that give a container /usr, the daemon's socket at the path $1, and other paths.
container_options() {
  local socket path
  socket=$(docker context inspect --format '{{.Endpoints.docker.Host}}')
  printf '%s\n' --rm --pull=never --volume={/usr:/usr,/etc/alternatives:/etc/alternatives}:ro "--volume=${socket#unix://}:$1"
  for path in "${@:2}"; do echo "--volume=$path:$path"; done
}
