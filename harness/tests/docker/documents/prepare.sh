#!/usr/bin/env bash
# Sets up what an example of the README takes for granted. The page calls it in `unseen` comments, as `prepare EXAMPLE`.
set -euo pipefail

case $1 in
  moved-volume)
    sed -i -E 's,"(traefik|python):[^"]*","localhost/rehearse-test/shop:1",; s,"redis:7","localhost/rehearse-test/redis:7",' jobs/shop/*.nomad.hcl
    cp jobs/shop/rehearse.hcl .
    git init --quiet
    git add jobs
    git -c user.name=a -c user.email=a@b.test commit --quiet --message jobs
    git update-ref refs/remotes/origin/main HEAD
    sed -i 's,destination = "/data",destination = "/srv",' jobs/shop/store.nomad.hcl
    ;;
  production)
    rm -f rehearse.hcl
    cat >db.nomad.hcl <<'JOB'
job "db" {
  group "db" {
    constraint {
      attribute = "${node.unique.name}"
      value     = "client-1"
    }
    task "db" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["3600"]
      }
    }
  }
}
JOB
    rehearse up --job db.nomad.hcl
    ;;
  *) exit 2 ;;
esac
