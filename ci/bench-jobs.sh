#!/usr/bin/env bash
# Measures `rehearse job test` on real Nomad. Fails unless each case has its exit code. Needs root on Debian, `curl` and
# `jq`, and an otherwise idle machine.
#
#   ci/bench-jobs.sh [--case CASE]... [--jobs N] [PROGRAM...]
#
# It measures each PROGRAM in turn; without any, it builds an optimised `rehearse`. Without `--case`, it runs them all:
#
#   green      one changed job of 50, beside `nomad agent -dev`, which starts and deploys the new version
#   crash      the same if the new version crashes; the agent is done when the task's event shows that
#   rejected   the time until a syntax error is printed: alone, and beside a changed job
#   directory  the time for N jobs with two instances each (30 by default), and the most memory that the machine lost
#   render     the CPU time of `--render` for 50 and for 500 files that have not changed
set -euo pipefail

all_cases=(green crash rejected directory render)
cases=()
programs=()
directory_size=30

usage() {
  echo "error: $1" >&2
  echo "  usage: ci/bench-jobs.sh [--case CASE]... [--jobs N] [PROGRAM...], where CASE is one of: ${all_cases[*]}" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case $1 in
    --case)
      [[ ${2:-} != *' '* && " ${all_cases[*]} " == *" ${2:-} "* ]] || usage "unknown case \`${2:-}\`"
      cases+=("$2")
      shift
      ;;
    --jobs)
      [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || usage "\`--jobs\` needs a number"
      directory_size=$2
      shift
      ;;
    -*) usage "unknown option \`$1\`" ;;
    *) programs+=("$(realpath -e "$1")") ;;
  esac
  shift
done
[ ${#cases[@]} -gt 0 ] || cases=("${all_cases[@]}")

cd "$(dirname "$0")/.."
if [ ${#programs[@]} = 0 ]; then
  cargo build --release --locked -q
  programs=("$PWD/target/release/rehearse")
fi
image=$(examples/cargo-test/image.sh)
nomad=$(ci/nomad.sh)

# Not Nomad's usual ports, which another agent of this machine may have.
agent_port=14646
agent_address=http://127.0.0.1:$agent_port
agent=
sampler=
scratch=$(mktemp -d)

clean_up() {
  stop_agent
  [ -z "$sampler" ] || kill "$sampler"
  rm -rf "$scratch"
}
trap clean_up EXIT

now_ms() { date +%s%3N; }

quotient() { awk -v a="$1" -v b="$2" 'BEGIN { printf "%.1f", a / b }'; }

# Prints a job with one container and Nomad's default timers.
container_job() {
  cat <<JOB
job "NAME" {
  group "web" {
    network {
      port "http" { to = 8000 }
    }
    service {
      name     = "NAME"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/debian_version"
        interval = "5s"
        timeout  = "2s"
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
}

# Prints a job with two small processes and short timers.
process_job() {
  cat <<'JOB'
job "NAME" {
  update {
    min_healthy_time = "1s"
  }
  migrate {
    min_healthy_time = "1s"
  }
  group "web" {
    count          = 2
    shutdown_delay = "2s"
    spread {
      attribute = "${node.unique.id}"
    }
    network {
      port "http" {}
    }
    service {
      name     = "NAME"
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "web" {
      driver = "raw_exec"
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
      env {
        TAG = "@TAG@"
      }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
JOB
}

# Enters a new repository, whose `jobs/` has $2 copies of the job that the function $1 prints.
new_repository() {
  local job number
  job=$("$1")
  cd "$(mktemp -d -p "$scratch")"
  mkdir jobs
  for number in $(seq "$2"); do
    printf '%s\n' "${job//NAME/web-$number}" >"jobs/web-$number.nomad.hcl"
  done
  git init -q
  git add jobs
  git -c user.name=bench -c user.email=bench@example.com commit -qm 'Add the jobs'
}

# Runs `job test` of the program $1, with the arguments from $3 on. It must exit with $2. Sets `took_ms` and `cpu_ms`.
# Each line of its log begins with the milliseconds since the start.
job_test() {
  local program=$1 expected=$2 start line code=0 TIMEFORMAT='%3U %3S'
  shift 2
  start=$(now_ms)
  { time "$program" job test jobs "$@" --engine binary --nomad-binary "$nomad" --pull never 2>&1; } 2>"$scratch/cpu" |
    while IFS= read -r line; do echo "$(($(now_ms) - start)) $line"; done >"$scratch/log" || code=$?
  took_ms=$(($(now_ms) - start))
  cpu_ms=$(tr , . <"$scratch/cpu" | awk '{ printf "%d", ($1 + $2) * 1000 }')
  if [ "$code" != "$expected" ]; then
    cat "$scratch/log" >&2
    echo "error: $program exited with $code, expected $expected" >&2
    return 1
  fi
}

ask_agent() { curl --silent --fail --noproxy '*' --max-time 5 "$agent_address/v1/$1"; }

# Waits until the filter $2 of `jq` is true for the agent's response at the path $1.
wait_for() {
  local deadline=$((SECONDS + 60))
  until [ "$(ask_agent "$1" | jq "$2")" = true ]; do
    if [ "$SECONDS" -ge "$deadline" ] || ! kill -0 "$agent" 2>/dev/null; then
      tail -n 20 "$scratch/agent.log" >&2
      echo "error: the agent's \`$1\` did not show \`$2\` within 60 s" >&2
      return 1
    fi
    sleep 0.2
  done
}

# The agent asks nothing but Docker, and removes no image and no container that is not its own.
start_agent() {
  local name=bench-$$
  cat >"$scratch/agent.hcl" <<CONFIG
name                 = "$name"
bind_addr            = "127.0.0.1"
disable_update_check = true
ports {
  http = $agent_port
  rpc  = $((agent_port + 1))
  serf = $((agent_port + 2))
}
client {
  options = {
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce,consul,vault"
  }
}
consul {
  auto_advertise   = false
  client_auto_join = false
  server_auto_join = false
}
plugin "docker" {
  config {
    gc {
      image = false
      dangling_containers {
        enabled = false
      }
    }
  }
}
CONFIG
  "$nomad" agent -dev -config "$scratch/agent.hcl" >"$scratch/agent.log" 2>&1 &
  agent=$!
  wait_for nodes "any(.Name == \"$name\" and .Status == \"ready\" and .Drivers.docker.Healthy)"
}

stop_agent() {
  local allocations allocation
  [ -n "$agent" ] || return 0
  allocations=$(ask_agent allocations | jq -r ".[] | select(.NodeName == \"bench-$$\") | .ID") || true
  kill "$agent" 2>/dev/null || true
  wait "$agent" || true
  agent=
  for allocation in $allocations; do
    docker ps -aq --filter "label=com.hashicorp.nomad.alloc_id=$allocation" | xargs -r docker rm -fv >/dev/null
  done
}

# The user's `NOMAD_*` variables are meant for another cluster.
deploy() {
  env -i "$nomad" job run -address "$agent_address" "$@" jobs/web-1.nomad.hcl >"$scratch/log" 2>&1 ||
    { cat "$scratch/log" >&2; return 1; }
}

deploy_until_crash() {
  deploy -detach
  wait_for job/web-1/allocations 'any(.[].TaskStates.web.Events[]?; .Type == "Terminated")'
}

# Measures the case $1: the change $2 of `sed`, with which `job test` exits with $3. The function $4 deploys it.
compare_with_agent() {
  local start agent_ms program
  new_repository container_job 50
  sed -i "$2" jobs/web-1.nomad.hcl

  start=$(now_ms)
  start_agent
  "$4"
  agent_ms=$(($(now_ms) - start))
  stop_agent
  echo "$1, nomad agent -dev: $agent_ms ms"

  for program in "${programs[@]}"; do
    job_test "$program" "$3" --since HEAD
    echo "$1, $program: $took_ms ms, $(quotient "$took_ms" "$agent_ms") times the agent's"
  done
}

# Prints when each program names the line of the syntax error. $1 describes the other jobs.
time_rejection() {
  local program printed_ms
  for program in "${programs[@]}"; do
    job_test "$program" 30 --since HEAD
    printed_ms=$(awk '/web-2\.nomad\.hcl:[0-9]/ { print $1; exit }' "$scratch/log")
    echo "rejected $1, $program: printed after ${printed_ms:?no line names the error} ms, ended after $took_ms ms"
  done
}

measure_rejected() {
  new_repository process_job 2
  sed -i 's/"raw_exec"/"raw_exec/' jobs/web-2.nomad.hcl
  time_rejection alone
  sed -i 's/@TAG@/2/' jobs/web-1.nomad.hcl
  time_rejection 'beside a changed job'
}

available_mib() { awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo; }

measure_directory() {
  local program before least
  new_repository process_job "$directory_size"
  for program in "${programs[@]}"; do
    before=$(available_mib)
    while available_mib; do sleep 0.5; done >"$scratch/memory" &
    sampler=$!
    job_test "$program" 0
    kill "$sampler"
    sampler=
    least=$(sort -n "$scratch/memory" | sed -n 1p)
    echo "directory of $directory_size jobs, $program: $took_ms ms, at most $((before - least)) MiB"
  done
}

measure_render() {
  local program few_ms options=(--since HEAD --render 'sed s/@TAG@/1/ jobs/*')
  for program in "${programs[@]}"; do
    new_repository process_job 50
    job_test "$program" 0 "${options[@]}"
    few_ms=$cpu_ms
    new_repository process_job 500
    job_test "$program" 0 "${options[@]}"
    echo "render, $program: $few_ms ms of CPU for 50 files, $cpu_ms ms for 500, $(quotient "$cpu_ms" "$few_ms") times"
  done
}

for case in "${cases[@]}"; do
  case $case in
    green) compare_with_agent green 's/VERSION = "1"/VERSION = "2"/' 0 deploy ;;
    crash) compare_with_agent crash 's/"-f"/"-f", "-Z"/' 30 deploy_until_crash ;;
    rejected) measure_rejected ;;
    directory) measure_directory ;;
    render) measure_render ;;
  esac
done
