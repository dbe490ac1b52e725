#!/bin/bash
# Creates the cluster's first management token and the token for snapshots, and sets or removes the mark of
# `allow_faults`. Run it on your machine, after `terraform apply`, in the folder of the configuration:
#
#   scripts/bootstrap-acl.sh
#
# The token is generated here and written to a file before it is sent to the cluster, so it is not lost if the reply
# is. You can run the script again: it then checks that the cluster accepts the token in the file.
set -euo pipefail
umask 077

output() { terraform output -raw "$1"; }
die() {
  echo "error: $*" >&2
  exit 1
}

KEY="$(output key_file)"
[ -r "$KEY" ] || die "cannot read $KEY. If that is a path of another checkout, run: terraform apply -refresh-only"

TOKEN_FILE="$(output token_file)"
NAME="$(output tls_server_name)"
ADDRESS="$(output nomad_addr)"
HOST="${ADDRESS#https://}"
HOST="${HOST%:*}"
DEADLINE=$((SECONDS + ${TIMEOUT:-600}))

# call METHOD PATH [curl's options]: prints the body, then the status on a line of its own.
call() {
  local method="$1" path="$2"
  shift 2
  curl --silent --show-error --max-time 15 --request "$method" \
    --cacert "$(output ca_file)" --cert "$(output cert_file)" --key "$KEY" \
    --connect-to "$NAME:4646:$HOST:4646" --write-out '\n%{http_code}' "$@" "https://$NAME:4646$path"
}

if [ ! -s "$TOKEN_FILE" ]; then
  tr -d '\n' < /proc/sys/kernel/random/uuid > "$TOKEN_FILE" 2> /dev/null ||
    uuidgen | tr 'A-Z' 'a-z' | tr -d '\n' > "$TOKEN_FILE"
fi
TOKEN="$(cat "$TOKEN_FILE")"

# The machines need a minute or two to start Nomad, and the ACL system needs a leader.
until LEADER="$(call GET /v1/status/leader 2> /dev/null)" && [[ "$LEADER" == *:4647*$'\n'200 ]]; do
  [ "$SECONDS" -lt "$DEADLINE" ] || die "no leader at $ADDRESS. Look at a server: aws ssm start-session --target INSTANCE, then: journalctl -u nomad"
  sleep 5
done

# The token is sent through standard input, because every user of this machine can read the arguments of a program.
REPLY="$(printf '{"BootstrapSecret":"%s"}' "$TOKEN" | call PUT /v1/acl/bootstrap --data @-)"
STATUS="${REPLY##*$'\n'}"
case "$STATUS" in
  200) echo "done: the management token is in $TOKEN_FILE" ;;
  400)
    SELF="$(printf 'header = "X-Nomad-Token: %s"\n' "$TOKEN" | call GET /v1/acl/token/self --config -)"
    [ "${SELF##*$'\n'}" = 200 ] || die "the cluster already has another management token than the one in $TOKEN_FILE: ${REPLY%$'\n'*}"
    echo "done: the cluster accepts the token in $TOKEN_FILE"
    ;;
  *) die "the cluster answered $STATUS: ${REPLY%$'\n'*}" ;;
esac

eval "$(output environment)"
MARK_COMMAND="$(output mark_command)" || die "run terraform apply first"
sh -c "$MARK_COMMAND"

# The servers save snapshots with a token of their own, so that yours stays on your machine.
SNAPSHOT_TOKEN_FILE="$(output snapshot_token_file)"
[ -n "$SNAPSHOT_TOKEN_FILE" ] || exit 0
if [ -s "$SNAPSHOT_TOKEN_FILE" ]; then
  NOMAD_TOKEN="$(cat "$SNAPSHOT_TOKEN_FILE")" nomad acl token self > /dev/null ||
    die "the cluster refuses the token in $SNAPSHOT_TOKEN_FILE: delete the file, and run this again"
else
  SECRET="$(nomad acl token create -name snapshots -type management -t '{{.SecretID}}')"
  printf %s "$SECRET" > "$SNAPSHOT_TOKEN_FILE"
fi
STORE_COMMAND="$(output snapshot_token_command)" || die "run terraform apply first"
sh -c "$STORE_COMMAND" > /dev/null
echo "done: the servers have their token for snapshots"
