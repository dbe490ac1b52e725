#!/usr/bin/env bash
# Applies terraform/ to moto with the real AWS provider, and checks that no later change loses data or leaves a disk.
# moto's machines run nothing, so `curl` and `nomad` are replaced.
#
#   ci/checks/terraform-changes.sh [COMMIT]   with a commit, the cluster is first created by its version of terraform/
set -euo pipefail
cd "$(dirname "$0")/../.."
. ci/lib/debian.sh
install_if_missing aws awscli
root=$PWD terraform=$(ci/terraform.sh) moto=$(ci/moto.sh) work=$(mktemp -d)
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
# moto lacks an attribute that the provider sets on every Network Load Balancer. And it reports another root device
# than the image has, so the provider would not find a machine's disk.
MOTO_IAM_LOAD_MANAGED_POLICIES=true setpriv --pdeathsig KILL "${moto%/*}/python" -c '
import moto.elbv2.models, moto.server
from moto.ec2.responses import instances
instances.EC2_DESCRIBE_INSTANCES = instances.EC2_DESCRIBE_INSTANCES.replace("/dev/sda1", "/dev/xvda")
moto.elbv2.models.FakeLoadBalancer.VALID_ATTRS.add("secondary_ips.auto_assigned.per_subnet")
moto.server.main()' -H 127.0.0.1 -p "$port" >/dev/null 2>&1 &
trap 'kill $!; rm -rf "$work"' EXIT
curl -sf --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused -o /dev/null "http://127.0.0.1:$port/moto-api/"

# No setting of the user may send a request to AWS instead of moto.
run() {
  env -i PATH="$work/bin:${terraform%/*}:$PATH" HOME="$work" CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true \
    AWS_ENDPOINT_URL="http://127.0.0.1:$port" AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test \
    AWS_DEFAULT_REGION=eu-central-1 TIMEOUT=1 "$@"
}

# succeeds COMMAND...: its output is in the file `log`.
succeeds() { run "$@" >log 2>&1 || fail "$*"; }

# has TEXT: whether the last command has printed it. Terraform wraps its lines.
has() { tr -s ' \n' ' ' <log | grep -F -- "$1" >/dev/null; }

# refuses TEXT COMMAND...
refuses() {
  if run "${@:2}" >log 2>&1 || ! has "$1"; then fail "expected \`$1\` from: ${*:2}"; fi
  echo "ok: refused: ${*:2}"
}

fail() {
  tail -n 60 log >&2
  echo "error: $1" >&2
  exit 1
}

# Prints the name, ID, type and public address of each machine. The address changes if it is stopped.
machines() {
  python3 -c '
import json
for resource in json.load(open("terraform.tfstate"))["resources"]:
    for one in resource["instances"] if resource["type"] == "aws_instance" else []:
        print(one["index_key"], *(one["attributes"][key] for key in ("id", "instance_type", "public_ip")))'
}

id_of() { machines | awk -v name="$1" '$1 == name { print $2 }'; }

# volumes [FILTER]: prints the IDs of the disks in the account.
volumes() { run aws ec2 describe-volumes --query 'Volumes[].VolumeId' --output text ${1:+--filters "$1"}; }

# parameter NAME: prints its value in Parameter Store.
parameter() {
  run aws ssm get-parameter --with-decryption --name "/rehearse/rehearse/$1" --query Parameter.Value --output text
}

# Prints the version of the cluster in the outputs, and then that of each agent.
versions() {
  python3 -c '
import json
cluster = json.load(open("terraform.tfstate"))["outputs"]["cluster"]["value"]
print(cluster["nomad_version"], *(agent["nomad_version"] for agent in cluster["agents"].values()))'
}

# Copies terraform/ of a commit, or of the work tree without ignored files such as keys and states.
copy() {
  if [ $# = 1 ]; then git -C "$root" archive "$1:terraform"; else
    git -C "$root/terraform" ls-files -zco --exclude-standard | tar -c -C "$root/terraform" --null -T -
  fi | tar -x
  # moto does not report the security groups of a machine, so they would be pending for ever.
  sed -i 's/ignore_changes = \[/&vpc_security_group_ids, /' machines.tf
  # It also drops the description of a new rule between security groups.
  sed -i '/description *= each.key/d' firewall.tf
}

# A shell would split this name, or expand a part of it.
mkdir "$work/bin" "$work/broken" "$work/the team's \$cluster"
cd "$work/the team's \$cluster"
copy "$@"
cat >../bin/curl <<'PYTHON'
#!/usr/bin/env python3
import json, os, sys
if {"-", "@-"} & set(sys.argv):
    sys.stdin.read()
open(sys.argv[sys.argv.index("--cacert") + 1])
job = {"Type": "service", "TaskGroups": [{"Name": "notes", "EphemeralDisk": {"Migrate": True}}]}
old = {"ID": "old", "Name": "notes", "Job": job, "TaskGroup": "notes", "DesiredTransition": {"Migrate": True}}
status = os.environ.get("REPLACEMENT", "running")
tasks = {"notes": {"StartedAt": "2026-01-01T00:00:00Z" if status == "running" else None}}
agents = json.load(open("terraform.tfstate"))["outputs"]["cluster"]["value"]["agents"]
dead = [one for one in agents.values() if one["instance_id"] in os.environ.get("DEAD", "").split()]
if sys.argv[sys.argv.index("--connect-to") + 1].split(":")[2] in [one["public_ip"] for one in dead]:
    sys.exit(28)
servers = [
    {"Address": one["private_ip"] + ":4647", "Healthy": one not in dead, "Voter": True}
    for one in agents.values() if one["role"] == "server"
]
nodes = [
    {"ID": one["instance_id"], "Address": one["private_ip"], "Status": "down" if one in dead else "ready", "CreateIndex": 1}
    for one in agents.values()
]
is_healthy = all(one["Healthy"] for one in servers)
volumes = {name: {} for name in os.environ.get("VOLUMES", "").split()}
asked = sys.argv[-1].split("/")[-1]
print(json.dumps({
    **{one["instance_id"]: {"HostVolumes": volumes or None} for one in agents.values()},
    "allocations": [old | {"NextAllocation": "" if status == "none" else "new"}],
    "allocations?namespace=*": [{"ID": "new", "ClientStatus": status, "TaskStates": tasks}],
    "bootstrap": {},
    "leader": next(one["Address"] for one in servers if one["Healthy"]),
    "health": {"Healthy": is_healthy, "Servers": servers},
    "nodes": nodes,
}[asked]))
print(429 if asked == "health" and not is_healthy else 200, end="")
PYTHON
cat >../bin/nomad <<'SHELL'
#!/bin/sh
[ -r "$NOMAD_CACERT" ] && [ -r "$NOMAD_CLIENT_CERT" ] && [ -r "$NOMAD_CLIENT_KEY" ] && [ -n "$NOMAD_TOKEN" ] || exit 1
echo "nomad $*"
SHELL
ln -s /bin/false ../broken/aws
chmod +x ../bin/*
echo test | tee tests/pki/{bootstrap,snapshot}.token >/dev/null
printf '%s\n' 'operator_cidrs = ["198.51.100.7/32"]' 'pki_dir = "tests/pki"' 'client_count = 3' \
  'nomad_version = "1.9.7"' 'snapshots = { bucket = "backups" }' >terraform.tfvars
cp -r tests/pki ../other-pki
echo "another CA" >../other-pki/ca/nomad-agent-ca.pem
other_ca=(-var pki_dir=../other-pki) no_keys=(-var pki_dir=../nowhere)
apply=(terraform apply -auto-approve -input=false -no-color)
succeeds terraform init -plugin-dir="${terraform%/bin/*}/plugins"
succeeds "${apply[@]}"
before=$(machines)
[ "$(wc -l <<<"$before")" = 6 ] || fail "expected 6 machines"

copy
refuses "another CA than the cluster's" "${apply[@]}" "${other_ca[@]}"
succeeds "${apply[@]}" "${no_keys[@]}"
if grep -E '^aws_.*: (Creating|Modifying|Destroying)' log; then fail "without the keys, an apply has changed the account"; fi
succeeds "${apply[@]}"
[ "$(machines)" = "$before" ] || fail "the new configuration has changed machines"
if grep '^terraform_data.fault_mark.*nomad ' log; then fail "the new configuration needs the cluster's API"; fi
key=$(run aws ssm describe-parameters --query "Parameters[?Type=='SecureString'].[KeyId]" --output text | sort -u)
[[ $key =~ ^arn:aws:kms:[^[:space:]]*$ ]] || fail "the secrets have no key of their own: $key"
succeeds terraform plan -detailed-exitcode
echo "ok: the configuration applies once, and leaves the machines alone"

other_key=kms_key_id=arn:aws:kms:eu-central-1:123456789012:key/other
refuses "another CA than the cluster's" "${apply[@]}" "${other_ca[@]}" -var pki_version=2
refuses "where the cluster's keys are" "${apply[@]}" "${no_keys[@]}" -var pki_version=2
refuses "where the cluster's keys are" "${apply[@]}" "${no_keys[@]}" -replace=terraform_data.ca
rm tests/pki/snapshot.token
refuses 'stores the token for snapshots again' "${apply[@]}" -var "$other_key"
succeeds "${apply[@]}" "${other_ca[@]}" -replace=terraform_data.ca
[ "$(parameter client/ca)" = "another CA" ] || fail "the CA was not replaced"
refuses "another CA than the cluster's" "${apply[@]}"
succeeds aws ssm delete-parameter --name /rehearse/rehearse/server/key
refuses "where the cluster's keys are" "${apply[@]}" "${no_keys[@]}"
succeeds "${apply[@]}" -replace=terraform_data.ca
[ "$(parameter server/snapshot-token)" = test ] || fail "without its file, the token for snapshots was lost"
echo "ok: secrets change only where their files are, and the CA only on request"

succeeds "${apply[@]}" -var snapshots=null
succeeds "${apply[@]}"
has 'No snapshots are saved yet' || fail "nothing says that the token for snapshots is missing"
succeeds scripts/bootstrap-acl.sh
[ "$(parameter server/snapshot-token)" = "$(cat tests/pki/snapshot.token)" ] || fail "the token was not stored"
succeeds "${apply[@]}"
if has 'No snapshots are saved yet' || ! has '0 added, 0 changed, 0 destroyed'; then fail "the stored token is not accepted"; fi
if grep -E 'stand-in for .*key|acl token create' terraform.tfstate; then fail "the state contains a secret"; fi
echo "ok: bootstrap-acl.sh stores the token for snapshots"

sed -i 's/client_count = 3/client_count = 1/' terraform.tfvars
second=$(id_of client-2) third=$(id_of client-3)
refuses 'client_count = 1 would destroy' "${apply[@]}"
refuses 'client_count = 1 would destroy' "${apply[@]}" -target=aws_instance.client
refuses 'client_count = 1 would destroy' "${apply[@]}" -var "drained_clients=[\"$third\"]"
refuses 'but no replacement' env REPLACEMENT=none scripts/roll.sh surplus
refuses 'has host volumes' env VOLUMES=data scripts/roll.sh surplus
refuses 'aws_instance.client["client-1"]' env TF_VAR_client_disk_gib=60 scripts/roll.sh surplus
[ "$(machines)" = "$before" ] || fail "a refused change has changed machines"
succeeds scripts/roll.sh surplus
[ "$(machines)" = "$(grep -v '^client-[23]' <<<"$before")" ] || fail "roll.sh has left: $(machines)"
steps=$(awk '/^nomad node/ { print $3, $NF } /: Destroying/ { print "destroy" }' log | xargs)
[ "$steps" = "eligibility $second eligibility $third drain $second drain $third destroy destroy" ] ||
  fail "roll.sh has done: $steps"
echo "ok: roll.sh drains the surplus clients, and then removes them"
before=$(machines)

sed -i 's/1\.9\.7/1.11.3/' terraform.tfvars
cat >>terraform.tfvars <<'VALUES'
architecture         = "arm64"
server_instance_type = "m7g.large"
kms_key_id           = "arn:aws:kms:eu-central-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"
pki_version          = 2
load_balancer        = true
iam_policies         = { clients = ["arn:aws:iam::aws:policy/AmazonEC2ContainerRegistryReadOnly"] }
agent_settings       = { clients = { config = "client { node_pool = \"batch\" }" } }
VALUES
succeeds "${apply[@]}"
[ "$(machines)" = "$before" ] || fail "a plain apply has changed machines"
if grep ': Destroying' log | grep -vE '^(aws_ssm_parameter|aws_kms_key.secrets)'; then fail "a plain apply has destroyed something"; fi
grep -q '^nomad_addr = .*elb' log || fail "the address is not the load balancer's"
[ "$(versions)" = "1.9.7 1.9.7 1.9.7 1.9.7 1.9.7" ] || fail "no machine was replaced, but the versions are $(versions)"
succeeds aws iam list-attached-role-policies --role-name rehearse-nomad-client
has AmazonEC2ContainerRegistryReadOnly || fail "the clients' role lacks the added policy"
echo "ok: a plain apply leaves the machines alone"

succeeds terraform plan -no-color -var pki_version=3
grep -qF 'secret["server/key"] will be replaced' log || fail "a renewal would overwrite the secrets, without their key"
echo "ok: a renewal creates the secrets again"

refuses 'Changing zones' "${apply[@]}" -var zones=2
refuses 'Changing name, vpc_cidr' "${apply[@]}" -var vpc_cidr=10.30.0.0/16 -var name=other
refuses '3 servers exist' "${apply[@]}" -var server_count=1
succeeds terraform plan -var zones=2 -replace=terraform_data.fixed
refuses 'aws_instance.server["server-3"]' env TF_VAR_server_disk_gib=30 scripts/roll.sh servers
refuses 'has not started: pending' env REPLACEMENT=pending scripts/roll.sh client-1
refuses 'but no replacement' env REPLACEMENT=none scripts/roll.sh client-1
refuses 'has host volumes' env VOLUMES=data scripts/roll.sh client-1
[ "$(machines)" = "$before" ] || fail "a refused change has changed machines"

succeeds scripts/roll.sh server-2 client-1
replaced=$(machines | grep -vxF "$before" | cut -d ' ' -f 1,3 | xargs)
[ "$replaced" = "client-1 t4g.medium server-2 m7g.large" ] || fail "roll.sh has replaced: $replaced"
grep -q "^nomad node drain .* $(awk '/client/ { print $2 }' <<<"$before")" log || fail "the client was not drained"
[ "$(versions)" = "1.9.7 1.11.3 1.9.7 1.11.3 1.9.7" ] || fail "two machines were replaced, but the versions are $(versions)"
[ -z "$(volumes Name=status,Values=available)" ] || fail "roll.sh has left a disk"
echo "ok: roll.sh replaces only the named machines"

before=$(machines) dead="DEAD=$(id_of server-1) $(id_of client-1)"
refuses 'not healthy: server-1' env "$dead" scripts/roll.sh server-2 client-1
refuses 'not healthy: client-1' env "$dead" scripts/roll.sh server-1
refuses 'no majority' env "DEAD=$(id_of server-1) $(id_of server-2)" scripts/roll.sh server-1 server-2
refuses 'has host volumes' env "DEAD=$(id_of client-1)" VOLUMES=data scripts/roll.sh client-1
[ "$(machines)" = "$before" ] || fail "a refused change has changed machines"
echo 'allow_faults = true' >>terraform.tfvars
succeeds "${apply[@]}"
succeeds env "$dead" scripts/roll.sh server-3 client-1 server-1
steps=$(awk '/^replacing / { print $2 } /^nomad node drain/ { print "drain" } /^nomad namespace apply -description servers/ { print "mark" }' log | xargs)
[ "$steps" = "server-1 mark client-1 server-3 mark" ] || fail "roll.sh has done: $steps"
[ "$(machines | grep -cvxF "$before")" = 3 ] || fail "roll.sh has left: $(machines)"
echo "ok: roll.sh replaces dead machines first, without a drain, and renews the mark"

succeeds aws ec2 terminate-instances --instance-ids "$(id_of server-3)"
kept=$(volumes Name=status,Values=available)
[ -n "$kept" ] || fail "a terminated server has lost its disk"
delete="aws ec2 delete-volume --region eu-central-1 --volume-id"
succeeds "${apply[@]}"
has "$delete $kept" || fail "the apply does not name the disk $kept"
echo "ok: a terminated server keeps its disk"

disk=$(volumes "Name=attachment.instance-id,Values=$(id_of server-1)")
succeeds env PATH="$work/broken:$work/bin:${terraform%/*}:$PATH" "${apply[@]}" -replace='aws_instance.server["server-1"]'
grep -qF "$delete $disk" log || fail "without the AWS CLI, the disk $disk is left in silence"
succeeds aws ec2 delete-volume --volume-id "$disk"
echo "ok: without the AWS CLI, a replacement prints the command that deletes the disk"

succeeds terraform plan -destroy "${other_ca[@]}"
succeeds "${apply[@]}" -destroy -var client_count=0 "${no_keys[@]}"
[ "$(volumes)" = "$kept" ] || fail "expected only the disk $kept, but there are: $(volumes)"
succeeds sh -c "$(grep -o "$delete .*" log)"
[ -z "$(volumes)" ] || fail "the command that destroy has printed leaves $(volumes)"
echo "ok: destroy needs no keys, leaves only the disk that was kept, and prints the command that deletes it"
