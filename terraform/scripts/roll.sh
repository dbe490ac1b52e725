#!/bin/bash
# Replaces machines one at a time, after a change of version, image, configuration or certificates. Before the next
# one, it waits until the cluster is healthy. The leader is replaced last, so that there is only one election.
#
#   scripts/roll.sh servers|clients|AGENT...     e.g. scripts/roll.sh servers, or scripts/roll.sh client-2
#
# A client is drained first, for at most DRAIN_DEADLINE (10m). Its machine stays until the new allocations have
# started, because they may still copy data from it. DISCARD_DATA=yes leaves out that wait. Each wait ends after TIMEOUT
# seconds (900). The script stops if Terraform would change anything else.
#
# A new server starts with an empty disk and copies the data from the others. Autopilot removes the old server from
# Raft when it is reported as failed (after 40 to 50 s).
set -euo pipefail

output() { terraform output -raw "$1"; }
die() {
  echo "error: $*" >&2
  exit 1
}
[ $# -gt 0 ] || die "name the machines to replace: servers, clients, or single ones, e.g. server-2"

NAME="$(output tls_server_name)"
CA="$(output ca_file)" CERT="$(output cert_file)" KEY="$(output key_file)"
TOKEN_FILE="$(output token_file)"
LIMIT="${TIMEOUT:-900}"

agents() { terraform output -json cluster | python3 -c '
import json, sys
wanted = sys.argv[1]
for name, agent in sorted(json.load(sys.stdin)["agents"].items()):
    if wanted in ("any", agent["role"]):
        print(name, agent["private_ip"], agent["public_ip"])
' "$1"; }

# get PATH: prints the answer of the first server that returns 200.
get() {
  local public
  while read -r _ _ public; do
    printf 'header = "X-Nomad-Token: %s"\n' "$(cat "$TOKEN_FILE")" |
      curl --silent --fail --max-time 10 --cacert "$CA" --cert "$CERT" --key "$KEY" --config - \
        --connect-to "$NAME:4646:$public:4646" "https://$NAME:4646$1" && return 0
  done < <(agents server)
  return 1
}

# healthy: succeeds if the healthy voters are exactly the servers in Terraform's state, and each client is a ready
# node. Compares addresses, because Nomad may report a replaced machine as alive for half a minute.
healthy() {
  get /v1/operator/autopilot/health > "$WORK/health" && get /v1/nodes > "$WORK/nodes" || return 1
  agents server > "$WORK/servers" && agents client > "$WORK/clients"
  (cd "$WORK" && python3 -c '
import json, sys
def addresses(file):
    return {line.split()[1] for line in open(file)}
health, nodes = json.load(open("health")), json.load(open("nodes"))
servers = health.get("Servers") or []
voters = {s["Address"].split(":")[0] for s in servers if s["Healthy"] and s["Voter"]}
ready = {n["Address"] for n in nodes if n["Status"] == "ready"}
healthy = health["Healthy"] and len(servers) == len(voters) and voters == addresses("servers")
sys.exit(0 if healthy and addresses("clients") <= ready else 1)
')
}

wait_until_healthy() {
  local deadline=$((SECONDS + LIMIT))
  until healthy; do
    [ "$SECONDS" -lt "$deadline" ] || die "$1: the cluster is not healthy after $LIMIT s, so no more machines are replaced"
    sleep 5
  done
}

# plan AGENT: saves the plan that replaces its machine. With -target, it would still change all that the machine needs.
plan() {
  local others
  terraform plan -input=false -out="$WORK/plan" -replace="aws_instance.${1%-*}[\"$1\"]" > /dev/null
  others="$(terraform show -json "$WORK/plan" | python3 -c '
import json, sys
for one in json.load(sys.stdin)["resource_changes"]:
    if one.get("index") != sys.argv[1] and one["change"]["actions"] not in (["no-op"], ["read"]):
        print(" ", one["address"])
' "$1")"
  [ -z "$others" ] || die "\`$1\` was not replaced, because other changes are pending. Run terraform apply first:"$'\n'"$others"
}

# unmoved: prints the allocations for which a drained node must stay. One without data to migrate need not have a
# replacement, because there may be no room for it before the new machine runs.
unmoved() {
  python3 -c '
import json, sys
old_allocations, all_allocations = (json.load(open(file)) for file in sys.argv[1:])
by_id = {allocation["ID"]: allocation for allocation in all_allocations}
for old in old_allocations:
    job = old["Job"]
    disk = next(group["EphemeralDisk"] for group in job["TaskGroups"] if group["Name"] == old["TaskGroup"])
    has_data = disk["Migrate"] and old["DesiredTransition"].get("Migrate") and job["Type"] in ("service", "batch")
    new = by_id.get(old.get("NextAllocation"))
    if new:
        # No task starts before the copy has ended.
        times = [task["StartedAt"] for task in (new["TaskStates"] or {}).values()]
        has_started = any(time and not time.startswith("0001-") for time in times)
        if not has_started and (has_data or new["ClientStatus"] == "pending"):
            print(" ", old["Name"], old["ID"], "has a replacement that has not started:", new["ClientStatus"])
    elif has_data and not old.get("NextAllocation"):
        print(" ", old["Name"], old["ID"], "has data to migrate, but no replacement")
' "$WORK/old" "$WORK/all"
}

# wait_until_moved CLIENT NODE: a drain ends when the old allocations have stopped. Their data is copied after that.
wait_until_moved() {
  local deadline=$((SECONDS + LIMIT)) left
  while true; do
    left="  no server has listed the allocations"
    if get "/v1/node/$2/allocations" > "$WORK/old" && get '/v1/allocations?namespace=*' > "$WORK/all"; then
      left="$(unmoved)"
    fi
    [ -n "$left" ] || return 0
    [ "$SECONDS" -lt "$deadline" ] || die "\`$1\` is drained, but was not replaced, because after $LIMIT s:
$left
Save what you need from /opt/nomad/data/alloc on its machine. Then run: DISCARD_DATA=yes $0 $1"
    sleep 5
  done
}

# drain CLIENT: moves its tasks to other clients. A replaced machine may still be listed under the same name.
drain() (
  umask 077 # The lists of allocations contain jobs, which may contain secrets.
  address="$(awk -v name="$1" '$1 == name { print $2 }' "$WORK/clients")"
  node="$(python3 -c '
import json, sys
print(next(n["ID"] for n in json.load(sys.stdin) if n["Address"] == sys.argv[1] and n["Status"] == "ready"))
' "$address" < "$WORK/nodes")"
  eval "$(output environment)"
  nomad node drain -enable -yes -deadline "${DRAIN_DEADLINE:-10m}" "$node"
  [ "${DISCARD_DATA:-no}" = yes ] || wait_until_moved "$1" "$node"
)

WORK="$(mktemp -d)"
trap 'rm -rf "$WORK"' EXIT
ALL="$(agents any)"
SERVERS="$(agents server)"

case "$1" in
  servers | clients) LIST="$(agents "${1%s}" | cut -d ' ' -f 1)" ;;
  *) LIST="$(printf '%s\n' "$@")" ;;
esac
for agent in $LIST; do
  grep -q "^$agent " <<< "$ALL" || die "there is no agent \`$agent\`. The cluster has: $(cut -d ' ' -f 1 <<< "$ALL" | tr '\n' ' ')"
  # The disk is lost with its machine, so a majority of other servers must have the data.
  if grep -q "^$agent " <<< "$SERVERS" && [ "$(wc -l <<< "$SERVERS")" -lt 3 ]; then
    die "replacing \`$agent\` could lose the cluster's data, because fewer than two other servers have it: take a snapshot, and set server_count to 3 first"
  fi
done

wait_until_healthy "before the first replacement"
LEADER="$(get /v1/status/leader | tr -d '"' | cut -d : -f 1)"
LEADING="$(awk -v ip="$LEADER" '$2 == ip { print $1 }' <<< "$ALL")"
LIST="$(grep -vx "$LEADING" <<< "$LIST" || true) $(grep -x "$LEADING" <<< "$LIST" || true)"

for agent in $LIST; do
  echo "replacing $agent"
  plan "$agent"
  [ "${agent%-*}" = server ] || drain "$agent"
  terraform apply -input=false "$WORK/plan"
  wait_until_healthy "after replacing $agent"
done
echo "done: $(wc -w <<< "$LIST") replaced"
