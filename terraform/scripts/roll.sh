#!/bin/bash
# Replaces machines one at a time, after a change of version, image, configuration or certificates. Before the next
# one, it waits until the cluster is healthy. The leader is replaced last, so that there is only one election.
#
#   scripts/roll.sh servers|clients|AGENT...     e.g. scripts/roll.sh servers, or scripts/roll.sh client-2
#   scripts/roll.sh surplus                      removes the clients that a lower `client_count` no longer includes
#
# A client is drained first, for at most DRAIN_DEADLINE (10m). Its machine stays until the new allocations have
# started, because they may still copy data from it. A client with host volumes is refused. DISCARD_DATA=yes leaves out
# that wait and that check. Each wait ends after TIMEOUT seconds (900). The script stops if Terraform would change
# anything else.
#
# A machine that you name may be dead or hung. Such machines are replaced first, and are not drained. All others must be
# healthy, and so must a majority of the servers.
#
# A new server starts with an empty disk and copies the data from the others. Autopilot removes the old server from
# Raft when it is reported as failed (after 40 to 50 s).
set -euo pipefail

output() { terraform output -raw "$1"; }
die() {
  echo "error: $*" >&2
  exit 1
}
[ $# -gt 0 ] || die "name the machines to replace: servers, clients, or single ones, e.g. server-2. Or remove clients: surplus"

NAME="$(output tls_server_name)"
CA="$(output ca_file)" CERT="$(output cert_file)" KEY="$(output key_file)"
TOKEN_FILE="$(output token_file)"
LIMIT="${TIMEOUT:-900}"
for file in "$CA" "$CERT" "$KEY" "$TOKEN_FILE"; do
  [ -r "$file" ] || die "cannot read $file. If that is a path of another checkout, run: terraform apply -refresh-only"
done

agents() { terraform output -json cluster | python3 -c '
import json, sys
wanted = sys.argv[1]
for name, agent in sorted(json.load(sys.stdin)["agents"].items()):
    if wanted in ("any", agent["role"]):
        print(name, agent["private_ip"], agent["public_ip"])
' "$1"; }

# get PATH: prints the answer of the first server that has one. Autopilot's has the status 429 if a server is unhealthy.
get() {
  local public reply
  while read -r _ _ public; do
    [ -n "$public" ] || continue # A stopped machine has no address.
    reply="$(printf 'header = "X-Nomad-Token: %s"\n' "$(cat "$TOKEN_FILE")" |
      curl --silent --max-time 10 --cacert "$CA" --cert "$CERT" --key "$KEY" --config - --write-out '\n%{http_code}' \
        --connect-to "$NAME:4646:$public:4646" "https://$NAME:4646$1")" || continue
    case "$reply" in
      *$'\n'200 | \{*$'\n'429)
        printf '%s\n' "${reply%$'\n'*}"
        return 0
        ;;
    esac
  done < <(agents server)
  return 1
}

# unhealthy: prints each server of Terraform's state that is no healthy voter, the address of each other server that Raft
# still has, and each client that is no ready node. Compares addresses, because Nomad may report a replaced machine as
# alive for half a minute. Fails if the healthy servers are no majority.
unhealthy() {
  get /v1/operator/autopilot/health > "$WORK/health" && get /v1/nodes > "$WORK/nodes" || return 1
  agents server > "$WORK/servers" && agents client > "$WORK/clients" || return 1
  (cd "$WORK" && python3 -c '
import json, sys
def names_by_address(file: str) -> dict[str, str]:
    return {line.split()[1]: line.split()[0] for line in open(file)}
servers, clients = names_by_address("servers"), names_by_address("clients")
peers = json.load(open("health")).get("Servers") or []
listed = {peer["Address"].split(":")[0] for peer in peers}
failing = {peer["Address"].split(":")[0] for peer in peers if not (peer["Healthy"] and peer["Voter"])}
voters = (listed - failing) & servers.keys()
ready = {node["Address"] for node in json.load(open("nodes")) if node["Status"] == "ready"}
for address in sorted((listed | servers.keys()) - voters):
    print(servers.get(address, address))
for address in sorted(clients.keys() - ready):
    print(clients[address])
sys.exit(0 if 2 * len(voters) > len(servers) else 1)
')
}

# wait_until_healthy WHEN [AGENTS]: these agents, one on each line, may be unhealthy. Sets BROKEN to those that are.
wait_until_healthy() {
  local deadline=$((SECONDS + LIMIT)) others problem
  while true; do
    problem="no majority of healthy servers has answered"
    if BROKEN="$(unhealthy)"; then
      others="$(without "${2:-}" <<< "$BROKEN")"
      [ -n "$others" ] || return 0
      problem="not healthy: ${others//$'\n'/ }"
    fi
    [ "$SECONDS" -lt "$deadline" ] || die "$1: the cluster is not healthy after $LIMIT s, so no more machines are changed ($problem)"
    sleep 5
  done
}

# without LINES: copies the other lines of standard input.
without() { grep -vxF -e "$1" || true; }

# plan OPTION...: saves a plan, and prints the actions and the address of each change. With -target, it would still
# change all that the target needs.
plan() {
  terraform plan -input=false -out="$WORK/plan" "$@" > /dev/null || return
  terraform show -json "$WORK/plan" | python3 -c '
import json, sys
for one in json.load(sys.stdin)["resource_changes"]:
    if one["change"]["actions"] not in (["no-op"], ["read"]):
        print(" ", ",".join(one["change"]["actions"]), one["address"])
'
}

# plan_replacement AGENT
plan_replacement() {
  local changes others
  changes="$(plan -replace="aws_instance.${1%-*}[\"$1\"]")"
  others="$(grep -vF "[\"$1\"]" <<< "$changes" || true)"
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

# wait_until_moved CLIENT: a drain ends when the old allocations have stopped. Their data is copied after that.
wait_until_moved() {
  local deadline=$((SECONDS + LIMIT)) node left
  node="$(node_of "$1")"
  while true; do
    left="  no server has listed the allocations"
    if get "/v1/node/$node/allocations" > "$WORK/old" && get '/v1/allocations?namespace=*' > "$WORK/all"; then
      left="$(unmoved)"
    fi
    [ -n "$left" ] || return 0
    [ "$SECONDS" -lt "$deadline" ] || die "\`$1\` is drained, but its machine was kept, because after $LIMIT s:
$left
Save what you need from /opt/nomad/data/alloc on its machine. Then run: DISCARD_DATA=yes $0 ${AGAIN:-$1}"
    sleep 5
  done
}

# node_of CLIENT: prints its node ID, if it has ever joined. A replaced machine may still be listed under the same name.
node_of() {
  python3 -c '
import json, sys
nodes = [node for node in json.load(sys.stdin) if node["Address"] == sys.argv[1]]
if nodes:
    print(max(nodes, key=lambda node: (node["Status"] == "ready", node["CreateIndex"]))["ID"])
' "$(awk -v name="$1" '$1 == name { print $2 }' "$WORK/clients")" < "$WORK/nodes"
}

# refuse_host_volumes CLIENT: a drain does not move them.
refuse_host_volumes() {
  local node volumes
  [ "${DISCARD_DATA:-no}" != yes ] || return 0
  node="$(node_of "$1")"
  [ -n "$node" ] || return 0
  volumes="$(get "/v1/node/$node" | python3 -c '
import json, sys
print(*json.load(sys.stdin).get("HostVolumes") or {}, sep=", ")
')"
  [ -z "$volumes" ] || die "\`$1\` has host volumes, which would be lost with its machine: $volumes
Save their data. Then run: DISCARD_DATA=yes $0 ${AGAIN:-$1}"
}

# operate COMMAND...: runs it with the cluster's address and token.
operate() (
  eval "$(output environment)"
  "$@"
)

# drain CLIENT: moves its tasks to other clients.
drain() (
  umask 077 # The lists of allocations contain jobs, which may contain secrets.
  node="$(node_of "$1")"
  operate nomad node drain -enable -yes -deadline "${DRAIN_DEADLINE:-10m}" "$node"
  [ "${DISCARD_DATA:-no}" = yes ] || wait_until_moved "$1"
)

# The plan is made as if all clients were drained. It is applied only when those that it destroys are.
remove_surplus() {
  local AGAIN=surplus removal='^  delete aws_instance\.client\["\(.*\)"\]$' ids changes surplus others client node
  ids="$(terraform output -json cluster | python3 -c '
import json, sys
print(json.dumps([agent["instance_id"] for agent in json.load(sys.stdin)["agents"].values()]))
')"
  changes="$(plan -var "drained_clients=$ids")"
  surplus="$(sed -n "s/$removal/\1/p" <<< "$changes")"
  others="$(sed "/$removal/d" <<< "$changes")"
  [ -n "$surplus" ] || die "no client is surplus: lower client_count in terraform.tfvars first"
  [ -z "$others" ] || die "no client was removed, because other changes are pending. Apply them first, with the old client_count:"$'\n'"$others"

  wait_until_healthy "before the first drain"
  for client in $surplus; do refuse_host_volumes "$client"; done
  # Otherwise tasks would move to a client that is drained next.
  for client in $surplus; do
    node="$(node_of "$client")"
    operate nomad node eligibility -disable "$node"
  done
  for client in $surplus; do
    echo "draining $client"
    drain "$client"
  done
  terraform apply -input=false "$WORK/plan"
  echo "done: $(wc -w <<< "$surplus") removed"
}

WORK="$(mktemp -d)"
trap 'rm -rf "$WORK"' EXIT
ALL="$(agents any)"
SERVERS="$(agents server)"

if [ "$*" = surplus ]; then
  remove_surplus
  exit
fi

case "$1" in
  servers | clients) LIST="$(agents "${1%s}" | cut -d ' ' -f 1)" NAMED="" ;;
  *) LIST="$(printf '%s\n' "$@")" NAMED="$LIST" ;;
esac
for agent in $LIST; do
  grep -q "^$agent " <<< "$ALL" || die "there is no agent \`$agent\`. The cluster has: $(cut -d ' ' -f 1 <<< "$ALL" | tr '\n' ' ')"
  # The disk is lost with its machine, so a majority of other servers must have the data.
  if grep -q "^$agent " <<< "$SERVERS" && [ "$(wc -l <<< "$SERVERS")" -lt 3 ]; then
    die "replacing \`$agent\` could lose the cluster's data, because fewer than two other servers have it: take a snapshot, and set server_count to 3 first"
  fi
done

wait_until_healthy "before the first replacement" "$NAMED"
LEADER="$(get /v1/status/leader | tr -d '"' | cut -d : -f 1)"
LEADING="$(awk -v ip="$LEADER" '$2 == ip { print $1 }' <<< "$ALL")"
LEFT="$(without "$LEADING" <<< "$LIST"; grep -x "$LEADING" <<< "$LIST" || true)"

while [ -n "$LEFT" ]; do
  # Nomad needs up to a minute to notice a dead machine, so one may join the broken ones at any time.
  agent="$(head -n 1 <<< "${BROKEN:-$LEFT}")"
  LEFT="$(without "$agent" <<< "$LEFT")" NAMED="$(without "$agent" <<< "$NAMED")"
  echo "replacing $agent"
  plan_replacement "$agent"
  if [ "${agent%-*}" = client ]; then
    refuse_host_volumes "$agent"
    grep -qx "$agent" <<< "$BROKEN" || drain "$agent"
  fi
  terraform apply -input=false "$WORK/plan"
  wait_until_healthy "after replacing $agent" "$NAMED"
  # The mark names the servers, and would end with the last of them. The cluster's address may be that of a broken one.
  if [ "${agent%-*}" = server ] && ! grep -q ^server <<< "$BROKEN"; then
    operate sh -c "$(output mark_command)"
  fi
done
echo "done: $(wc -w <<< "$LIST") replaced"
