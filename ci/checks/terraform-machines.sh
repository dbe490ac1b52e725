#!/usr/bin/env bash
# Runs terraform/ on the test machines, with real systemd and Nomad. Checks who reaches the metadata service, that
# `agent_settings` take effect, and that `allow_faults` sets and removes its mark. The service is a mock, in a network
# that has no way out. Needs root.
#
#   ci/checks/terraform-machines.sh REHEARSE   the path of the command, which creates the certificates
set -euo pipefail
rehearse=$(realpath "$1")
cd "$(dirname "$0")/../.."
. ci/lib/debian.sh
install_if_missing aws awscli
python=$(ci/machines.sh) terraform=$(ci/terraform.sh) nomad=$(ci/nomad.sh) work=$(mktemp -d)
metadata=169.254.169.254
settings='{
  clients  = { config = "client { node_class = \"large\"\nnode_pool = \"all-clients\" }" }
  client-1 = { config = "client { node_pool = \"storage\"\nhost_volume \"data\" { path = \"/srv/data\" } }", setup = "mkdir -p /srv/data" }
}'

fail() {
  echo "error: $1" >&2
  exit 1
}

coproc MACHINES {
  exec "$python" harness/tests/machines/machines.py terraform "$work" --rehearse "$rehearse" \
    -var server_count=1 -var client_count=1 -var allow_faults=true -var "agent_settings=$settings"
}
started=("$MACHINES_PID")
trap 'kill "${started[@]}"; wait; rm -rf --one-file-system "$work"' EXIT
exec 3<&"${MACHINES[0]}" 4>&"${MACHINES[1]}"
read -r _ <&3 || fail "the machines did not start"
cd "$work/infra"
mapfile -t variables <../env

# Runs a command in the network of the machines' operator.
operator=(nsenter --net="$work/network" env -i PATH="${terraform%/*}:${nomad%/*}:$PATH" HOME="$work/home"
  CHECKPOINT_DISABLE=1 AWS_DEFAULT_REGION=eu-central-1 "${variables[@]}")

# on_client SCRIPT: runs it as root, and prints its output.
on_client() {
  local response
  python3 -c 'import json, sys; print(json.dumps({"on": [1], "script": sys.argv[1]}))' "$1" >&4
  read -r response <&3
  python3 -c 'import json, sys; print(json.loads(sys.argv[1])[0])' "$response"
}

# from_nomad PATH EXPRESSION: prints the items of a Python expression, in which `it` is the response of Nomad's API.
from_nomad() {
  local response
  printf '{"nomad": "%s"}\n' "$1" >&4
  read -r response <&3
  python3 -c "import json, sys; it = json.loads(sys.argv[1]); print(*($2))" "$response"
}

# wait_for SCRIPT: waits until it succeeds on the client.
wait_for() {
  local deadline=$((SECONDS + 120))
  until [ "$(on_client "{ $1; } >/dev/null && echo yes")" = yes ]; do
    [ "$SECONDS" -lt "$deadline" ] || fail "after 120 s, this still fails on the client: $1"
    sleep 0.5
  done
}

# The machines have neither `exec` nor Docker. So these run as their tasks would: as another user, as root in a scope
# that is named like a container's, and as root in a network behind the machine.
get="curl --silent --fail --max-time 3 --output /dev/null http://$metadata/"
attempts="
  ip netns add task
  ip link add to-task up type veth peer name eth0 netns task
  ip address add 172.26.64.1/20 dev to-task
  ip -n task address add 172.26.64.2/20 dev eth0
  ip -n task link set eth0 up
  ip -n task route add default via 172.26.64.1
  echo 1 >/proc/sys/net/ipv4/ip_forward
  nft 'add table ip task; add chain ip task out { type nat hook postrouting priority srcnat; }; add rule ip task out ip saddr 172.26.64.2 masquerade'
  $get && echo root
  setpriv --reuid nobody --regid nogroup --clear-groups $get && echo user
  systemd-run --quiet --scope --unit docker-\$\$.scope $get && echo container
  ip netns exec task $get && echo bridge"

# reached_by WHO WHEN
reached_by() {
  local seen
  seen=$(on_client "$attempts" | xargs)
  [ "$seen" = "$1" ] || fail "$2, the metadata service should answer \`$1\`, but answers \`$seen\`"
  echo "ok: $2, the metadata service answers: $1"
}

node=$(from_nomad "node/$(from_nomad nodes '[it[0]["ID"]]')" '[it["NodeClass"], it["NodePool"], *it["HostVolumes"]]')
[ "$node" = "large storage data" ] || fail "the client's class, pool and volumes are \`$node\`"
echo "ok: the client has the settings of its role, and its own override them"

[ -z "$("${operator[@]}" ip route show default)" ] || fail "the network of the machines has a way out"
"${operator[@]}" ip address add "$metadata/32" dev lo
mkdir ../metadata
"${operator[@]}" "$python" -m http.server --bind "$metadata" --directory ../metadata 80 >/dev/null 2>&1 &
started+=($!)
wait_for "$get"
reached_by root "after the first boot"

client=$(python3 -c '
import json
print(json.load(open("terraform.tfstate"))["outputs"]["cluster"]["value"]["agents"]["client-1"]["instance_id"])')
"${operator[@]}" aws ec2 reboot-instances --instance-ids "$client"
wait_for "test ! -e /run/netns/task && systemctl is-active nomad"
reached_by root "after a reboot"

on_client "nft delete table ip protect_metadata; rm -r /etc/systemd/system/docker-.scope.d; systemctl daemon-reload" >/dev/null
reached_by "root user container bridge" "without the rules"

# apply VALUE: of `allow_faults`.
apply() {
  "${operator[@]}" terraform apply -auto-approve -input=false -no-color -target=terraform_data.fault_mark \
    -var server_count=1 -var client_count=1 -var "allow_faults=$1" >../log 2>&1
}

# namespaces_are NAMES WHEN
namespaces_are() {
  local seen
  seen=$(from_nomad namespaces 'one["Name"] for one in it')
  [ "$seen" = "$1" ] || fail "$2, the namespaces should be \`$1\`, but are \`$seen\`"
  echo "ok: $2, the namespaces are: $1"
}

namespaces_are "default rehearse-faults-global" "after the bootstrap"
mv pki/bootstrap.token ..
if apply false; then fail "without the token, the apply succeeds, although the mark stays"; fi
grep -q 'the mark for faults has not changed' ../log || fail "$(cat ../log)"
mv ../bootstrap.token pki
apply false || fail "$(cat ../log)"
namespaces_are default "with allow_faults = false"
apply true || fail "$(cat ../log)"
namespaces_are "default rehearse-faults-global" "with allow_faults = true"

named=$(from_nomad namespace/rehearse-faults-global '[it["Description"]]')
[ "$named" = "servers $(from_nomad agent/members '[it["Members"][0]["Tags"]["id"][:8]]')" ] || fail "the mark names \`$named\`"
echo "ok: the mark names the server"
