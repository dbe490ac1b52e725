
# Requests to the machine's own Nomad. If there is a real program, a server of one answers them. It has the addresses,
# certificates and ACL settings that the machine's agent had at its last start. The other machines are missing, so
# what depends on them still gets the answers of agents.sh.
agent_dir=$dir/agent
# The container has no network, so this is the machine's private address.
private=127.0.0.2

# api_settings FILE: prints the top-level keys and blocks that decide who can use an agent's API.
api_settings() {
  sed -E "/^\s*(#|\/\/)/d; s/\s#[^\"]*$//; s/\{\{[^}]*(\blo\b|loopback)[^}]*\}\}/127.0.0.1/g; s/\{\{[^}]*\}\}/$private/g
    s/\b$(cat $dir/address)\b/$private/g" "$1" | awk '
    depth == 0 { is_kept = /^[ \t]*"?(region|bind_addr|addresses|ports|acl|tls)"?[ \t]*[={]/ }
    is_kept { print }
    { depth += gsub(/[{]/, "") - gsub(/[}]/, "") }'
}

# start_own_agent: starts the server, and waits until it leads. Fails if it cannot run, e.g. with a made-up certificate.
start_own_agent() (
  umask 0
  [ ! -s $agent_dir/pid ] || kill -9 "$(cat $agent_dir/pid)"
  rm -rf $agent_dir/config $agent_dir/refused-call
  mkdir -p $agent_dir/config $dir/refused-changes
  for file in $dir/at-start/*/*/* $dir/at-start/*/*/config/*; do
    case $file in *.json) return 1 ;; *.hcl) ;; *) continue ;; esac
    ! grep -q '^\s*/\*' "$file" || return 1
    api_settings "$file" >> "$agent_dir/config/${file##*/}"
  done
  printf '%s\n' 'disable_update_check = true' 'consul { auto_advertise = false, server_auto_join = false }' \
    'addresses { rpc = "127.0.0.1", serf = "127.0.0.1" }' \
    'advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }' > $agent_dir/alone.hcl
  ln -sf $dir/real/nomad $agent_dir/own-agent
  : > $agent_dir/log
  # From Nomad 1.4 on, the first leader makes a key. Until then, it refuses variables.
  ready='initialized keyring'
  if [ -e $agent_dir/data ] || $dir/real/nomad version | grep -q ' v1\.[0-3]\.'; then ready='leadership acquired'; fi
  env -i $agent_dir/own-agent agent -server -bootstrap-expect=1 -data-dir=$agent_dir/data -config=$agent_dir/config \
    -config=$agent_dir/alone.hcl >> $agent_dir/log 2>&1 &
  echo $! > $agent_dir/pid
  for _ in $(seq 300); do
    ! grep -q "$ready" $agent_dir/log || return 0
    kill -0 $! || break
    sleep 0.1
  done
  return 1
) < /dev/null > /dev/null 2>&1

# own_agent_runs: starts it for the first request after each start by the script, so that other scripts need not wait.
own_agent_runs() {
  [ -e $dir/absent ] && [ -x $dir/real/nomad ] && [ -x "$dir/real/$me" ] && [ -w $dir/at-start ] || return 1
  grep -qrs enabled $dir/at-start || return 1
  if [ ! -e $dir/at-start/answers ]; then
    if start_own_agent; then echo yes; else echo no; fi > $dir/at-start/answers
  fi
  grep -q yes $dir/at-start/answers
}

# send_request WORDS...: runs the real `nomad` or `curl`, and keeps its output in the folder `$reply`.
send_request() (
  own="s,(^|[=/])$(cat $dir/address):,\1$private:,"
  export NOMAD_ADDR CHECKPOINT_DISABLE=1
  NOMAD_ADDR=$(echo "$NOMAD_ADDR" | sed -E "$own")
  for word in "$@"; do
    shift
    case $word:$called_as in
      run:'nomad job run '* | run:'nomad run '*) set -- "$@" run -detach && continue ;; # No client would take the job.
    esac
    case $word in
      *:4646*) word=$(printf '%s\n' "$word" | sed -E "$own") ;;
    esac
    set -- "$@" "$word"
  done
  [ $me = nomad ] || set -- --dump-header $reply/headers "$@" --retry 0
  /usr/bin/timeout 20 "$dir/real/$me" "$@" < $reply/input > $reply/output 2> $reply/errors
)

is_only_server() {
  [ "$(wc -l < $dir/servers)" = 1 ]
}

# is_same_version: whether the real program has the minor version that the script has installed, if that is known.
is_same_version() {
  $dir/real/nomad version | grep -qF "v$(cut -d . -f 1-2 $dir/nomad-version 2> /dev/null)"
}

has_setting() {
  grep -qrsE "^[^#/]*\b$1\b" $dir/at-start
}

may_be_enterprise() {
  has_setting license_path || grep -qsiE 'nomad-enterprise|(\+|%2b)ent|NOMAD_LICENSE' $dir/log $dir/parts/*
}

unsure_if() {
  "$@" && echo unsure
}

# kind_of_reply CODE: prints what has happened to a request that ended with this exit code.
kind_of_reply() {
  # Nomad quotes the user's names, which may contain any word.
  case $me:$1:$(cat $reply/errors $reply/headers $reply/output 2> /dev/null | sed 's/"[^"]*"//g') in
    nomad:0:* | curl:0:*HTTP/*' 200'*) echo accepted ;;
    nomad:1:'+ Job: '*) echo new-job ;;
    curl:7:* | *'connection refused'*) echo no-listener ;;
    *'HTTP/1.0 400'* | *'HTTP request to an HTTPS'*) echo needs-https ;;
    *'HTTP response to HTTPS'* | curl:35:*) echo no-handshake ;;
    curl:5[568]:* | curl:60:* | curl:77:* | *x509:* | *' tls: '*) echo certificate ;;
    *'code: 403'* | *HTTP/*' 403'*) echo denied ;;
    *'Usage: nomad'* | *'flag provided but not defined'*) unsure_if may_be_enterprise || echo misused ;;
    *HTTP/*' 404'*[Cc]ontent-[Ll]'ength: 0'*) unsure_if may_be_enterprise || echo no-endpoint ;;
    *'not running in client mode'*) unsure_if has_setting client || echo no-client ;;
    *'Error getting job struct'*) echo invalid ;;
    # This server lacks the machine's licence, its `vault` block, and the limits in its `server` block.
    *'requires Nomad Enterprise'* | *'Enterprise only endpoint'* | *' unlicensed'* | *'using non-existent quota'*)
      unsure_if may_be_enterprise || echo invalid
      ;;
    *'not enabled but used in the job'* | *'Vault not enabled and'*) unsure_if has_setting vault || echo invalid ;;
    *'priority must be between'*) unsure_if has_setting job_max_priority || echo invalid ;;
    *'than configured job_max_count'*) unsure_if has_setting job_max_count || echo invalid ;;
    # Another machine may store it.
    *'nonexistent namespace'* | *'cannot find policy'*) if is_only_server; then echo invalid; else echo unsure; fi ;;
    *'nonexistent node pool'*) echo not-found ;;
    # This server has just started, and has no network.
    nomad:124:* | *'keyring has not been'* | *'keyring is not ready'* | *': dial tcp'* | *'No path to region'*) echo unsure ;;
    *'code: 400'* | *HTTP/*' 400'* | *' error occurred:'* | *' errors occurred:'*) echo invalid ;;
    *'code: 404'* | *HTTP/*' 404'* | *'not found'* | *'matched no'*) echo not-found ;;
    nomad:* | *HTTP/*' '[45]0[05]*) echo invalid ;;
    *) echo unsure ;;
  esac
}

# is_about_stored_data: whether the answer is the same with and without the other machines.
is_about_stored_data() {
  case $called_as in
    'nomad acl '* | 'nomad namespace '* | 'nomad var '* | 'nomad node pool apply'* | 'nomad job run '* | 'nomad run '*) ;;
    'nomad operator '*' set-config'* | 'nomad operator snapshot save '* | 'nomad quota '* | 'nomad sentinel '*) ;;
    */v1/acl/* | */v1/namespace* | */v1/var* | */v1/operator/scheduler/*) ;;
    */v1/jobs*) is_change ;;
    'nomad agent-info') is_only_server && grep -q " $(cat $dir/address)$" $dir/servers ;;
    *) return 1 ;;
  esac
}

# would_fail_on_aws KIND WORDS...: whether nothing that is missing or made up here can have caused this kind of reply.
would_fail_on_aws() {
  case $1 in no-listener | needs-https | no-handshake | no-client | new-job) return 0 ;; accepted | not-found | unsure) return 1 ;; esac
  for word in "$@" $reply/input "$(env | grep -E '^NOMAD_(TOKEN|NAMESPACE|VAR_)')" "$NOMAD_CACERT" "$NOMAD_CLIENT_CERT"; do
    case $word in *stand-in*) return 1 ;; esac
    [ ! -f "${word#*[@=]}" ] || ! grep -q stand-in "${word#*[@=]}" || return 1
  done
  case $1 in misused | no-endpoint) is_same_version && return 0 || return 1 ;; esac
  if [ "$1" = certificate ]; then
    case $(cat $reply/errors) in
      *"valid for 127.0.0.1, not $private"* | *'contain any IP SANs'*) return 0 ;;
      # It may name the real private address.
      *"not $private"* | *"'$private'"*) return 1 ;;
    esac
    # Its authority may be in the system's list.
    ! grep -q update-ca- $dir/log
    return
  fi
  [ ! -e $agent_dir/lacks-data ] && grep -q " $(cat $dir/address)$" $dir/servers || return 1
  if [ "$1" = invalid ]; then
    is_about_stored_data && is_same_version
  elif ! is_only_server; then
    # Another server may have created the token, or a policy for requests without one.
    case $called_as in *-[Tt]oken* | *Bearer*) return 1 ;; esac
    [ -z "$NOMAD_TOKEN" ] && ! grep -qs anonymous $dir/parts/*
  fi
}

error_of_reply() {
  # `curl -sf` prints nothing.
  { grep -h . $reply/errors $reply/output || grep -s '^HTTP/' $reply/headers; } | head -n 2 | tr -d '\t\r' | paste -sd ' ' -
}

explain_reply() {
  case $1 in
    no-listener) echo 'Nomad does not listen on this address: look at `bind_addr`, `addresses` and `ports`' ;;
    needs-https) echo 'Nomad has `tls.http`, so its address begins with `https://`' ;;
    no-handshake) echo 'the request uses `https://`, but Nomad has no `tls.http`, or wants a certificate' ;;
    certificate) echo "a certificate is missing or wrong: $(head -n 1 $reply/errors)" ;;
    misused) grep -h -m 1 -E '^(flag|invalid) ' $reply/errors || echo 'Nomad has no such command' ;;
    no-endpoint) echo "Nomad's API has no path $request" ;;
    no-client) echo '`-self` needs an agent that is a client' ;;
    new-job) echo 'the plan of a new job ends with 1' ;;
    denied) echo 'ACLs are on, and the request has no token that allows it' ;;
    *) echo "Nomad refuses the request: $(error_of_reply)" ;;
  esac
}

# refuse_if_early: refuses a request right after the start. Only with `Type=notify` does systemd wait until Nomad listens.
refuse_if_early() {
  [ -e $dir/absent ] && [ -f $etc/systemd/system/nomad.service ] || return 0
  # The script tries again, so it has expected that.
  if [ "$called_as" = "$(cat $dir/early-request 2> /dev/null)" ]; then rm -f $dir/early-request && : > $dir/refused-requests; fi
  [ -s $dir/is-starting ] || return 0
  : > $dir/is-starting
  ! grep -qrsE '^ *(Type *= *notify|ExecStartPost)' $etc/systemd/system/nomad.service* || return 0
  # These wait without a shim.
  ! grep -qsE 'bin/sleep|/dev/tcp/|--retry-(conn|all)' $dir/parts/* || return 0
  printf %s "$called_as" > $dir/early-request
  echo 'Nomad does not listen yet: wait for it in a loop' | tee $dir/last-refusal >> $dir/refused-requests
  echo "$me: cannot connect to port 4646: connection refused" >&2
  [ $me = nomad ] || exit 7
  exit 1
}

# is_first_look: whether the script asks for the first time about something that does not exist. It then usually creates
# it. If it asks again, it waits for another machine.
is_first_look() {
  case $outcome:$called_as in
    'not-found:nomad namespace '* | 'not-found:nomad acl '*' info '* | not-found:*/v1/namespace/* | not-found:*/v1/acl/policy/*) ;;
    *) return 1 ;;
  esac
  ! grep -qsxF -- "$called_as" $agent_dir/looked-for && printf '%s\n' "$called_as" >> $agent_dir/looked-for
}

# is_change: whether the request stores something. Scripts often try a bootstrap that may be unnecessary.
is_change() {
  case "$outcome:$called_as " in
    invalid:*acl[\ /]bootstrap*) return 1 ;;
    *:nomad*' apply '* | *:nomad*' bootstrap '* | *:nomad*' create '* | *:nomad*' put '* | *:nomad*' run '*) ;;
    *:nomad*' set-config '* | *:curl*POST* | *:curl*PUT* | *:curl*' -d '* | *:curl*' --data'*) ;;
    *) return 1 ;;
  esac
}

# ask_own_agent NAME WORDS...: ends this script with the real answer to a request. Returns if that would say nothing
# about the real cluster.
ask_own_agent() {
  request=$1
  shift
  refuse_if_early
  own_agent_runs || return 0
  reply=$(mktemp -d $agent_dir/reply.XXXXXX) status=0
  case " $* " in *[\ @]'- '* | */dev/stdin*) cat ;; esac > $reply/input
  send_request "$@" || status=$?
  outcome=$(kind_of_reply $status)
  # Only the last attempt of a request counts.
  attempt=$dir/refused-changes/$(printf %s "$called_as" | md5sum | cut -c -32)
  rm -f "$attempt"
  if would_fail_on_aws $outcome "$@"; then
    why=$(explain_reply $outcome | sed "s/$private/the private address/g")
    printf '%s\n' "$why" >> $dir/refused-requests
    printf '%s\n' "$why" > $dir/last-refusal
    printf %s "$called_as" > $agent_dir/refused-call
    ! is_change || printf '%s\n%s' "$why" "$called_as" > "$attempt"
  else
    : > $dir/last-refusal
    is_about_stored_data || return 0
    if [ $outcome != accepted ] && ! is_first_look; then
      # Later errors may only follow from this one.
      [ -e $agent_dir/lacks-data ] || assume refusal "$request ($(error_of_reply))"
      : > $agent_dir/lacks-data
      return 0
    fi
    assume timing "$request"
  fi
  cat $reply/output
  sed "s/$private/$(cat $dir/address)/g" $reply/errors >&2
  exit $status
}

# run_real_tls WORDS...: ends this script with the result of the real `nomad tls`. Returns if there is no real program,
# or if it fails for a reason that AWS may not have, such as a made-up authority.
run_real_tls() {
  [ -x $dir/real/nomad ] || return 0
  if { errors=$($dir/real/nomad "$@" 2>&1 >&3); } 3>&1; then exit 0; fi
  case "$* $errors" in *stand-in* | *PEM-encoded* | *x509:* | *asn1:*) return 0 ;; esac
  [ -e $dir/real-packages ] || { [ -e $dir/absent ] && is_same_version; } || return 0
  # Unlike with `refuse`, a program that did not run here may excuse this: it could bring the authority.
  note_refusal "$(printf '%s\n' "$errors" | head -n 1)"
  cat $dir/last-refusal >&2
  exit 1
}
