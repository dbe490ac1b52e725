#!/usr/bin/env bash
# Measures `rehearse job test` on real Nomad: a pull request that changes only comments in a directory of 50 jobs, one
# that changes one of them, one that breaks that job, and a directory of 12 jobs. Each job is a web server of BusyBox
# with two instances. Fails unless each case has its exit code. Needs root on Debian.
#
#   ci/bench-jobs.sh [PROGRAM...]    measures each `rehearse` in turn; without any, it builds an optimised one
set -euo pipefail
cd "$(dirname "$0")/.."

if [ $# -gt 0 ]; then
  mapfile -t programs < <(realpath "$@")
else
  cargo build --release --locked -q
  programs=("$PWD/target/release/rehearse")
fi
image=$(examples/cargo-test/image.sh)
nomad=$(ci/nomad.sh)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# Writes $2 jobs into the folder $1.
write_jobs() {
  local number
  mkdir "$1"
  for number in $(seq "$2"); do
    cat >"$1/web-$number.nomad.hcl" <<JOB
job "web-$number" {
  group "web" {
    count          = 2
    shutdown_delay = "1s"
    spread {
      attribute = "\${node.unique.id}"
    }
    network {
      port "http" { to = 8000 }
    }
    service {
      name     = "web-$number"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/debian_version"
        interval = "2s"
        timeout  = "5s"
      }
    }
    task "web" {
      driver = "docker"
      config {
        image = "$image"
        args  = ["busybox", "httpd", "-f", "-p", "8000", "-h", "/etc"]
        ports = ["http"]
        init  = true
      }
      env {
        VERSION = "1"
      }
      resources {
        memory = 32
      }
    }
  }
}
JOB
  done
}

# Prints the title $1, and the time of `job test` with the arguments from $3 on. It must exit with $2.
measure() {
  local title=$1 expected=$2 program start code
  shift 2
  for program in "${programs[@]}"; do
    start=$(date +%s%3N) code=0
    "$program" job test "$@" --engine binary --nomad-binary "$nomad" --pull never >log 2>&1 || code=$?
    [ "$code" = "$expected" ] || { cat log >&2; return 1; }
    printf '%s, %s: %s ms; %s\n' "$title" "${program##*/}" $(($(date +%s%3N) - start)) "$(grep '^jobs:\|^no job' log)"
  done
}

write_jobs many 50
write_jobs few 12
git init -q
git add many
git -c user.name=bench -c user.email=bench@example.com commit -qm 'Add the jobs'
sed -i '1i # A comment.' many/*
# Only the last program, because a release may roll out all 50.
(
  programs=("${programs[-1]}")
  measure 'comments in 50 jobs' 0 many --since HEAD
)
git checkout -q many
sed -i 's/VERSION = "1"/VERSION = "2"/' many/web-1.nomad.hcl
measure 'one changed job of 50' 0 many --since HEAD
sed -i 's/"-f"/"-f", "-Z"/' many/web-1.nomad.hcl
measure 'one broken job of 50' 30 many --since HEAD
measure '12 jobs' 0 few
