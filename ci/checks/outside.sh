#!/usr/bin/env bash
# Tests the library as a user would: with a copy of examples/cargo-test outside the workspace, and without `rehearse`.
#
#   ci/checks/outside.sh                  builds it in a temporary folder, and runs it on simulated agents
#   ci/checks/outside.sh FOLDER           the same in this folder, which is kept
#   ci/checks/outside.sh FOLDER --no-run  only builds it there
#   ci/checks/outside.sh FOLDER --nomad   runs it on Nomad 1.11.3
#   ci/checks/outside.sh FOLDER --inside  runs a rollout and a fault on Nomad from a container: with the socket, and TLS
#   ci/checks/outside.sh FOLDER --repeat  runs the tests that share a cluster 20 times under each runner
#   ci/checks/outside.sh FOLDER --bench   times a start of Nomad 1.11.3 after a one-line change to a test, and without
#   ci/checks/outside.sh FOLDER --lowest  runs its rollout and its database with the lowest `bollard` and `testcontainers`
#   ci/checks/outside.sh FOLDER --highest the same with the highest
#
# With `--in-workspace` in place of FOLDER, it uses the build of ci/example, as the job `variants` does. That has the library's
# default features, and no tests with a database. It also leaves out tests of a kind that another one has.
#
# Needs root, to make the image and to hide Docker from a test.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ci/lib/container.sh
. ci/lib/debian.sh
. ci/lib/tests.sh

project=$PWD
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
if [[ $# = 0 || $1 = --in-workspace ]]; then
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
else
  scratch=$(realpath -m "$1")
fi
# The arguments of cargo that choose the two test programs.
programs=(--test shop --test scenarios)
runner=()
left_out=()

fail() {
  echo "error: $1" >&2
  exit 1
}

copy_example() {
  mkdir -p "$scratch/user"
  ln -sfn "$project" "$scratch/rehearse"
  # With our versions, our profile and our build folder, most dependencies are compiled already.
  cp -pr Cargo.lock examples/cargo-test/{image.sh,infra,jobs,scenarios,src,tests} "$scratch/user"
  {
    sed 's|\.\./\.\./harness|../rehearse/harness|; /^\[profile/,$d' examples/cargo-test/Cargo.toml
    printf '[lints.rust]\nwarnings = "deny"\n'
    awk '/^\[/ { on = /^\[profile\.dev(\]|\.package\.("\*"|sha2|ring))/ } on' Cargo.toml
  } >"$scratch/user/Cargo.toml"
  cd "$scratch/user"
}

# Locks `bollard` at one end of its range. $1: `--lowest` or `--highest`.
choose_bollard() {
  local expected
  if [ "$1" = --lowest ]; then
    expected=0.20.0
    # The library's feature has only the newest `testcontainers`, so the example gets its own.
    sed -i 's|"nomad-harness/testcontainers"||; /^\[dev-dependencies\]/a testcontainers = "=0.27.0"' Cargo.toml
    echo 'use testcontainers::{ContainerAsync, GenericImage, ImageExt, core::WaitFor, runners::AsyncRunner};' >>tests/shop/database.rs
    cargo update --quiet bollard --precise "$expected"
  else
    expected=0.22.
  fi
  cargo tree --quiet --invert bollard --depth 0 | grep -F " v$expected" || fail "Cargo has not chosen bollard $expected"
}

build() {
  local built name tree
  built=$(cargo test --quiet "${programs[@]}" --no-run --message-format json-render-diagnostics)
  for name in shop scenarios; do
    ln -sf "$(sed -n '/"kind":\["test"\]/s/.*"executable":"\([^"]*[_/]'"$name"'-[0-9a-f]*\)".*/\1/p' <<<"$built")" "$name-test"
  done
  tree=$(cargo tree --quiet --prefix none)
  ! grep -E '^(crossterm|indicatif|clap_complete) ' <<<"$tree" || fail "tests compile parts of the command"
}

# Runs tests, and keeps their output in the file `output`. $1: a text that it must have; others: the command.
expect() {
  "${@:2}" >output 2>&1 || true
  has "$1"
  echo "${*:2}: $(grep -E '^test result|Summary' output)"
}

has() {
  grep -qE -- "$1" output || fail "$(cat output)"$'\n'"the output above lacks \`$1\`"
}

passes() {
  expect '^test result: ok. [1-9]' "$@"
}

# Runs a command whose target/rehearsals is the folder `rehearsals`. Other tests of this build would replace its summary.
with_own_reports() {
  mkdir -p rehearsals "$target/rehearsals"
  unshare --mount sh -c 'mount --bind rehearsals "$0" && exec "$@"' "$target/rehearsals" "$@"
}

passes_in_nextest() {
  expect 'Summary.* ([1-9][0-9]*) tests? run: \1 passed(,|$)' "${runner[@]}" cargo nextest run "${programs[@]}" --test-threads 2 "$@"
}

check_failures() {
  local test
  for test in by_an_error by_a_panic; do
    expect '0 passed; 1 failed' ./shop-test --ignored "$test"
    has '^rehearse: SIMULATED agent'
    [ -s "$(sed -n 's/^logs of .*): //p' output)/server-1.log" ] || fail "\`$test\` has left no logs"
  done
  REHEARSE_KEEP_CLUSTER=1 expect 'kept: cluster' ./shop-test --ignored by_a_panic
  has 'rehearse::docker.*/containers/create'
  has 'rehearse::nomad.*/v1/nodes'
  local kept token
  kept=$(ls "$XDG_STATE_HOME/rehearse")
  token=$(cat "$XDG_STATE_HOME/rehearse/$kept/management.token")
  "$target/debug/rehearse" down "$kept"
  ! grep -qFf <(echo "$token") output || fail "the log of requests has the token"
}

# Prints how many milliseconds a start takes, in a test that contains the number $1.
time_start() {
  cat >tests/start.rs <<RUST
#[tokio::test]
async fn start() {
    let began = std::time::Instant::now();
    let _cluster = nomad_harness::Cluster::builder().servers(1).clients(1).start().await.unwrap();
    println!("edit $1 took {}", began.elapsed().as_millis());
}
RUST
  passes cargo test --test start -- --nocapture >/dev/null
  sed -n 's/.*edit [0-9]* took //p' output
}

# Makes a CA and a certificate for both sides in the folder `certs`.
make_certificates() (
  umask 077
  mkdir -p certs && cd certs
  new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 1)
  "${new[@]}" -subj /CN=ca -keyout ca.key -out ca.pem 2>/dev/null
  "${new[@]}" -subj /CN=docker -CA ca.pem -CAkey ca.key -keyout key.pem -out cert.pem \
    -addext subjectAltName=DNS:docker -addext basicConstraints=CA:FALSE 2>/dev/null
)

# Runs a command as the first process of a container, so that the reaper ends with it. $1: the path of the socket.
in_container() {
  local options
  mapfile -t options < <(container_options "$1" "$PWD" "$target" "${REHEARSE_NOMAD_BINARY%/bin/*}")
  docker run "${options[@]}" --workdir "$PWD" --add-host docker:127.0.0.1 \
    --env={XDG_STATE_HOME,REHEARSE_PULL,REHEARSE_TEST_LOAD,REHEARSE_NOMAD_BINARY} "$empty_image" "${@:2}"
}

with_socket() {
  in_container /var/run/docker.sock "$@"
}

# As with Docker-in-Docker, the test has only a TCP port with TLS. A forwarder beside it imitates that daemon.
with_remote_daemon() {
  local listen=OPENSSL-LISTEN:2376,bind=127.0.0.1,fork,nodelay,backlog=128,cert=certs/cert.pem,key=certs/key.pem,cafile=certs/ca.pem
  in_container /run/forwarded.sock env DOCKER_HOST=tcp://docker:2376 DOCKER_TLS_VERIFY=1 "DOCKER_CERT_PATH=$PWD/certs" \
    sh -c "socat $listen UNIX-CONNECT:/run/forwarded.sock 2>/dev/null &
      socat -u /dev/null TCP:127.0.0.1:2376,retry=100,interval=0.1 && exec \"\$@\"" sh "$@"
}

# A shared cluster is removed after its runner has ended.
check_nothing_is_left() {
  local limit=$((SECONDS + 60)) left
  while
    left=$(
      find "$XDG_STATE_HOME" -type f
      docker ps --all --quiet --filter "ancestor=$image"
      docker ps --all --format '{{.Label "rehearse.folder"}}' | grep -F "$XDG_STATE_HOME" || true
      docker network ls --format '{{.Label "rehearse.folder"}}' | grep -F "$XDG_STATE_HOME" || true
    )
    [ -n "$left" ]
  do
    [ "$SECONDS" -lt "$limit" ] || fail "the tests have left: $left"
    sleep 0.2
  done
}

unset "${!REHEARSE_@}"
export CARGO_TARGET_DIR=$target
if [ "${1:-}" = --in-workspace ]; then
  programs=(--manifest-path "$project/Cargo.toml" --workspace --locked --test 'shop*')
  left_out=(
    --skip=faults::{a_killed,the_api,a_healed} --skip=shared::small_{2..9}
    --skip=service::a_single_instance --skip=rehearsals::a_comparison
  )
else
  export RUSTC_WORKSPACE_WRAPPER=clippy-driver
fi
copy_example
[[ ! ${2:-} =~ ^--(lowest|highest)$ ]] || choose_bollard "$2"
build
[ "${2:-}" != --no-run ] || exit 0

# The library knows the build folder by this file, which cargo writes only if it creates the folder.
[ -e "$target/CACHEDIR.TAG" ] || echo 'Signature: 8a477f597d28d172789f06886806bc55' >"$target/CACHEDIR.TAG"
install_nextest_if_missing
image=$("$project/examples/cargo-test/image.sh")
export XDG_STATE_HOME=$scratch/state REHEARSE_PULL=never REHEARSE_TEST_LOAD=patient RUST_TEST_THREADS=2
case ${2:-} in
  --nomad)
    REHEARSE_NOMAD_BINARY=$("$project/ci/nomad.sh")
    export REHEARSE_NOMAD_BINARY
    passes ./shop-test --test-threads 1 # the shared cluster runs beside each test's own
    has '^(test .*)?rehearse: Nomad 1.11.3'
    passes ./shop-test --test-threads 1 --ignored rehearsals::
    PATH=$(dirname "$("$project/ci/consul.sh")"):$PATH passes ./shop-test --ignored consul::
    passes ./scenarios-test
    ;;
  --inside)
    REHEARSE_NOMAD_BINARY=$("$project/ci/nomad.sh")
    export REHEARSE_NOMAD_BINARY
    install_if_missing socat socat
    empty_image=localhost/rehearse-test/empty
    make_empty_image "$empty_image"
    make_certificates
    mkdir -p "$XDG_STATE_HOME"
    for place in with_socket with_remote_daemon; do
      passes "$place" ./shop-test service::a_rollout_loses_no_request
      has '^(test .*)?rehearse: Nomad 1.11.3'
      passes "$place" ./shop-test --test-threads 1 service::a_single_instance shared::small_1
      check_nothing_is_left
    done
    docker image rm "$empty_image" >/dev/null
    ;;
  --bench)
    REHEARSE_NOMAD_BINARY=$("$project/ci/nomad.sh")
    export REHEARSE_NOMAD_BINARY
    time_start 0 >/dev/null # builds the image
    for edit in {1..5}; do
      changed=$(time_start "$edit")
      unchanged=$(time_start "$edit")
      echo "after a change: $changed ms, unchanged: $unchanged ms"
    done
    ;;
  --lowest | --highest)
    export REHEARSE_ENGINE=simulator
    passes ./shop-test service::a_rollout_loses_no_request
    passes ./shop-test database::
    ;;
  --repeat)
    export REHEARSE_ENGINE=simulator
    for _ in {1..20}; do
      passes ./shop-test --test-threads 4 shared::
      passes_in_nextest shared::
    done
    ;;
  *)
    export REHEARSE_ENGINE=simulator
    runner=(with_own_reports)
    RUST_MIN_STACK=1500000 passes with_own_reports ./shop-test "${left_out[@]}" # the rest of a test's 2 MiB is for the user
    has 'rehearse: assumed: .*eu-west-1a'
    expect '^test result: ok. 1 passed' ./scenarios-test leader-freezes
    passes_in_nextest shared::small_{7..9} follower-dies
    cp rehearsals/tests.txt output
    has '^follower-dies: SIMULATED'
    has '^shared::small_9: assumed: .*Job::fact."datacenter=eu-west-1a"'
    ! grep '^service::' output || fail "the summary has lines of an earlier run"
    passes unshare --mount --net sh -c 'mount -t tmpfs none /run && ip link set lo up && PATH= REHEARSE_TARGET=process ./shop-test "$@"' \
      sh shared:: "${left_out[@]}"
    check_nothing_is_left
    check_failures
    ;;
esac
check_nothing_is_left
docker images --format '{{.Repository}}:{{.Tag}}' --filter label=rehearse.origin --filter dangling=false | while read -r tag; do
  origin=$(docker image inspect --format '{{index .Config.Labels "rehearse.origin"}}' "$tag")
  [[ ! $origin =~ " $target/debug/"(shop$|build/.*/out/(shop|scenarios|shop_scenarios|start)-) ]] || docker image rm "$tag" >/dev/null
done
docker image rm "$image" >/dev/null
