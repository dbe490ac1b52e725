#!/usr/bin/env bash
# Runs what is too slow for every change, and installs what that needs. The program is optimised, but not for size, so
# that it builds within minutes. With REHEARSE_TEST_PROFILE=dev, the build of `cargo test` is used instead.
#
#   ci/nightly.sh              runs all parts, which takes hours. Do this before a release
#   ci/nightly.sh --continue   goes on after a failure or an interruption, with the parts and tests that have not passed
#   ci/nightly.sh PART...      runs these parts
#   ci/nightly.sh --list       prints the names of the parts
#   ci/nightly.sh ARGUMENT...  runs the tests that these arguments of nextest select, also slow ones, e.g. `planted`
#   ci/nightly.sh --nomad PATH [--consul PATH] [--vault PATH] [--upgrade-from PATH] [PART...]
#                              tests these programs with the parts `scenarios`, `conformance`, `consul`, `vault` and
#                              `upgrade`. The defaults are Consul 1.8.7, Vault 1.21, and an upgrade from Nomad 1.11.3
#
# Parts that are tied to files, so that `.ci/run --since COMMIT` runs them:
#   changed              with `--since COMMIT`: those tests of `tests` and `nomad-tests` that belong to the changed files
#   variants             the tests that are variants of those in the gate
#   s390x                a cluster of emulated agents
#   ignored-tests        the tests marked `#[ignore]`, such as 200 random histories of a cluster with faults
#   recordings           records all boots and runs of harness/tests/recordings again, and fails if a verdict changes.
#                        With REHEARSE_TEST_UPDATE=1, it replaces the files
#   capacity             whether `capacity` gives each of 20 nodes the verdict that it gets alone
#   packages             `cargo package`; installs the command from the packages and from git, and runs it
#   recipes              builds a release archive, and runs the recipes of the manual in a clean Debian; needs root
#   live                 on the test machines: every scenario that can run there, and the loss of the run; needs root
#   library              a copy of examples/cargo-test outside the workspace: on simulated agents, on real Nomad, also
#                        from a container, and its shared tests 20 times under each runner
#   features             each Cargo feature of the library alone, and a crate without any on real Nomad
#   testcontainers       the test of this optional feature, for which many crates are compiled again
#   bollard              the rollout of examples/cargo-test, with the lowest and the highest `bollard` and `testcontainers`
#   shop                 the application in jobs/shop on real Nomad, with requests through its proxy
#   terraform            changes of terraform/, and roll.sh, on a simulated AWS API and the test machines; needs root
#   units                in a virtual machine: whether systemd still starts units as the boot expects
#   versions             the tests that compare versions of Nomad: known bugs, and upgrades of snapshots
#   macos                compiles the command for macOS
#   vm-live              in a virtual machine: what a live cluster needs of `iptables` and of the driver `exec`
#
# Parts for a release:
#   tests                the slow tests without real Nomad: the commands of the manual, every planted defect,
#                        and a cluster with a hundred clients
#   nomad-tests          on real Nomad: the slow situations in which a check must fail, all documented commands,
#                        regions, Consul and Vault
#   scenarios-VERSION    all scenarios on real Nomad
#   conformance-VERSION  the conformance suite on real Nomad
#   upgrade-OLD-NEW      the scenarios that upgrade a cluster
#   vault-VERSION        the scenarios for Vault, on this version
#   vm                   faults and real Nomad in virtual machines that are like a laptop; needs root or sudo
#
# It ends with a table of the results. The reports of a part are in target/rehearsals/nightly/PART.
# Exit code: 0 if all parts passed, 2 for an unknown part.
set -euo pipefail
declare -A given=() # the paths of programs, by their options
since=
while [[ ${1:-} =~ ^--(nomad|consul|vault|upgrade-from|since|continue)$ ]]; do
  case $1 in
    --continue) export REHEARSE_CONTINUE=1 ;;
    --since)
      since=${2:-}
      shift
      ;;
    *)
      if [[ ! -f ${2:-} || ! -x $2 ]]; then
        echo "error: \`$1\` needs the path of a program" >&2
        exit 2
      fi
      given[${1#--}]=$(realpath "$2")
      shift
      ;;
  esac
  shift
done
cd "$(dirname "$0")/.."
. ci/lib/changed.sh
. ci/lib/results.sh
. ci/lib/tests.sh
export CHECKPOINT_DISABLE=1 # Nomad and Terraform would ask HashiCorp for newer versions

parts=(
  tests ignored-tests nomad-tests recordings variants s390x
  scenarios-{1.7.7,1.9.7,1.11.3}
  conformance-{1.7.7,1.9.7,1.11.3}
  upgrade-1.7.7-1.9.7 upgrade-1.9.7-1.11.3
  vault-2.0.1 capacity packages recipes versions live library features testcontainers bollard shop terraform macos vm vm-live units
)
upgrades=(server-upgrade client-upgrade upgrade-keeps-everything cluster-upgrade upgrade-and-back)
of_consul=(consul-{leader-lost,quorum-lost,agent-restarts})
of_processes=(servers-replaced new-addresses ec2-api-away) # containers cannot run them

target=${CARGO_TARGET_DIR:-target}
export REHEARSE_TEST_PROFILE=${REHEARSE_TEST_PROFILE:-nightly}

is_part() {
  printf '%s\n' "${parts[@]}" | grep -xF -- "$1" >/dev/null
}

# .config/nextest.toml defines which tests must run alone, and the time limits.
nextest() {
  install_nextest_if_missing
  cargo nextest run --workspace --locked --cargo-profile "$REHEARSE_TEST_PROFILE" --profile nightly "$@"
}

# Runs tests, and keeps their report. $1: a job of ci/test-jobs.txt; others: arguments of nextest.
run_job() {
  local code=0 junit=$target/nextest/$1.xml
  ci/test.sh "$@" || code=$?
  [ ! -e "$junit" ] || cp "$junit" "$reports"
  return "$code"
}

# Prints the path of Nomad. $1: that path, or a version that ci/nomad.sh installs.
path_of_nomad() {
  if [[ $1 == /* ]]; then echo "$1"; else ci/nomad.sh "$1"; fi
}

version_of_nomad() {
  "$(path_of_nomad "$1")" version | sed -n '1s/^Nomad v\([0-9.]*\).*/\1/p'
}

# Runs a command of rehearse on real Nomad. $1: its version or path; others: the command.
rehearse_on() {
  local nomad
  nomad=$(path_of_nomad "$1")
  shift
  cargo run --quiet --locked --profile "$REHEARSE_TEST_PROFILE" --bin rehearse -- "$@" \
    --engine binary --nomad-binary "$nomad" --pull never
}

# Fails if a scenario of the reports in the folder $1 did not pass, unless another argument allows that: NAME may be
# skipped, and NAME=STEP may fail at this step. The exit code of `rehearse run` does not show which were skipped.
all_passed_except() {
  python3 - "$@" <<'PYTHON'
import json, sys
folder, *expected = sys.argv[1:]
runs = json.load(open(f"{folder}/results.json"))
def is_expected(run: dict) -> bool:
    if run["verdict"] == "failed":
        step = next((step["number"] for step in run["steps"] if step["verdict"] == "failed"), None)
        return f"{run['scenario']}={step}" in expected
    return run["verdict"] == "passed" or (run["verdict"] == "skipped" and run["scenario"] in expected)
wrong = [
    f"error: `{run['scenario']}` did not pass: {run['verdict']}: {run.get('reason')}"
    for run in runs
    if not is_expected(run)
]
sys.exit("\n".join(wrong) or (0 if runs else f"error: no scenario ran in {folder}"))
PYTHON
}

run_scenarios() {
  local program=$1 version code=0
  version=$(version_of_nomad "$program")
  local skipped=(
    "${upgrades[@]}" "${of_processes[@]}"       # they have their own runs
    clock-jumps identity-renewal-after-failover # only simulated agents have their own clocks
    engine-restart                              # it would end all containers of this machine
    "${of_consul[@]}" vault-away secret-changes # `nomad-tests` runs them
    capacity                                    # and this one, with a snapshot
  )
  if may_lack netem; then skipped+=(lossy-line slow-line); else install_need netem; fi
  [ "$version" != 1.7.7 ] || skipped+=(client-reboots-offline) # it needs Nomad 1.8
  local may_fail=() # because of bugs in Nomad, which docs/nomad-versions.md explains
  [ "$version" != 1.7.7 ] || may_fail=(ec2-api-away=8)
  [ "$version" != 1.9.7 ] || may_fail=(disconnect-and-reconcile=9)

  # Runs scenarios, two at a time. $1: the folder of the report; others: arguments of `rehearse run`.
  run_and_judge() {
    # With exit code 30 or 31, a scenario has not passed or was skipped. `all_passed_except` decides about that.
    rehearse_on "$program" run "${@:2}" --jobs 2 --report "$reports/$1" || [[ $? = 3[01] ]] || code=1
    all_passed_except "$reports/$1" "${skipped[@]}" "${may_fail[@]}" || code=1
  }
  run_and_judge docker --target docker
  # These are in the group `bugs`, so they run only by their names.
  local by_chance=(follower-rpc-blocked full-disk)
  [ "$version" = 1.7.7 ] || by_chance+=(disconnect-and-reconcile) # it needs Nomad 1.8
  run_and_judge by-chance "${by_chance[@]}" --target docker

  skipped=()
  [ "$version" != 1.11.3 ] || skipped=(ec2-api-away) # this version refuses the address of a simulated EC2 API
  run_and_judge processes "${of_processes[@]}" --target process
  return "$code"
}

# $1, $2: the old and the new Nomad, each as a version or a path.
run_upgrades() {
  local nomad may_fail=()
  nomad=$(path_of_nomad "$2")
  [ "$(version_of_nomad "$1")" != 1.7.7 ] || may_fail=(upgrade-and-back=8) # it cannot read the snapshots of Nomad 1.9
  rehearse_on "$1" run "${upgrades[@]}" --upgrade-to "$nomad" --target docker --report "$reports" || [ $? = 30 ]
  all_passed_except "$reports" "${may_fail[@]}"
}

run_tests_of_changes() {
  REHEARSE_TEST_FILTER=$(tests_of_changes "$since")
  export REHEARSE_TEST_FILTER=${REHEARSE_TEST_FILTER:-none()}
  run_job tests,nomad-tests --no-tests=warn -- --skip ::record::
}

run_shop() {
  local image code=0
  image=$(ci/images.sh shop)
  rehearse_on 1.11.3 run app --target docker --var requests=10 \
    --fact=node.class={data,app} --host-volume store=client-1 \
    --job jobs/shop --job-var={proxy,store,web}_image="$image" --aim web \
    --request http://proxy/orders --request-header 'Host: shop.test' --request-expect orders \
    --check jobs/shop/check.sh --strict --report "$reports" || code=$?
  [ "$code" = 0 ] && all_passed_except "$reports"
}

run_part() {
  local kind old new as_root
  reports=$target/rehearsals/nightly/$1
  rm -rf "$reports"
  mkdir -p "$reports"
  unset REHEARSE_NOMAD_BINARY # each part chooses its own
  IFS=- read -r kind old new <<<"$1"
  case $kind in
    tests | versions | live | variants | s390x) run_job "$1" ;;
    nomad) run_job nomad-tests -- --skip ::record:: ;;
    recordings)
      run_job nomad ::record::
      run_job nomad-tests ::record::
      ;;
    # In the programs that are left out, `ignored` means that a need is missing.
    ignored) nextest --run-ignored only -E 'not (package(nomad-harness) and kind(test))' ;;
    capacity)
      cargo build --quiet --locked --profile "$REHEARSE_TEST_PROFILE" --bin rehearse
      PLAIN=1 NODES=20 FULL=85 ci/bench-capacity.sh "$target/${REHEARSE_TEST_PROFILE/#dev/debug}/rehearse"
      ;;
    testcontainers)
      cargo check --locked -p rehearse-cluster --no-default-features --features testcontainers
      REHEARSE_REQUIRE=long,docker cargo test --locked -p rehearse-cluster --no-default-features \
        --features simulator,testcontainers --test dev_agent
      ;;
    library)
      scratch=$(mktemp -d)
      trap 'rm -rf "$scratch"' EXIT
      ci/checks/outside.sh "$scratch"
      ci/checks/outside.sh "$scratch" --nomad
      ci/checks/outside.sh "$scratch" --inside
      ci/checks/outside.sh "$scratch" --repeat
      ;;
    bollard)
      scratch=$(mktemp -d)
      trap 'rm -rf "$scratch"' EXIT
      ci/checks/outside.sh "$scratch" --lowest
      ci/checks/outside.sh "$scratch" --highest
      ;;
    changed) run_tests_of_changes ;;
    shop) run_shop ;;
    features) ci/checks/features.sh ;;
    packages) ci/checks/packages.sh ;;
    recipes)
      ci/release.sh amd64
      ci/checks/recipes.sh "$reports"
      ;;
    consul)
      rehearse_on "${given[nomad]}" run "${of_consul[@]}" --consul-binary "${given[consul]:-$(ci/consul.sh)}" \
        --strict --report "$reports"
      ;;
    vault)
      rehearse_on "${given[nomad]:-1.11.3}" run vault-away secret-changes \
        --vault-binary "${given[vault]:-$(ci/vault.sh ${old:+"$old"})}" --strict --report "$reports"
      ;;
    terraform)
      ci/checks/terraform-changes.sh
      cargo build --quiet --locked --profile "$REHEARSE_TEST_PROFILE" --bin rehearse
      ci/checks/terraform-machines.sh "$target/${REHEARSE_TEST_PROFILE/#dev/debug}/rehearse"
      ;;
    units)
      [ "$(id -u)" = 0 ] || as_root=sudo
      ${as_root:-} ci/checks/units.sh
      ;;
    macos) ci/macos.sh ;;
    vm)
      cargo build --quiet --locked --profile "$REHEARSE_TEST_PROFILE" --bin rehearse
      [ "$(id -u)" = 0 ] || as_root=sudo
      ${as_root:-} env PATH="$PATH" "ci/$1.sh" "$target/${REHEARSE_TEST_PROFILE/#dev/debug}/rehearse" "$reports"
      ;;
    scenarios) run_scenarios "${given[nomad]:-$old}" ;;
    conformance) rehearse_on "${given[nomad]:-$old}" conformance --target docker | tee "$reports/conformance.txt" ;;
    upgrade) run_upgrades "${given[upgrade-from]:-${old:-1.11.3}}" "${given[nomad]:-$new}" ;;
  esac
}

if [ -n "${given[nomad]:-}" ]; then
  parts=(scenarios conformance consul vault upgrade)
elif [ ${#given[@]} != 0 ]; then
  echo "error: add \`--nomad PATH\`. \`ci/nomad.sh\` prints the path of Nomad 1.11.3" >&2
  exit 2
fi
if [ -n "$since" ]; then
  since=$(commit_named "$since")
  parts+=(changed)
fi
if [ "$*" = --list ]; then
  printf '%s\n' "${parts[@]}"
  exit 0
fi
[ $# -gt 0 ] || set -- "${parts[@]}"
if [ ${#given[@]} = 0 ] && ! is_part "$1" && ! [[ $1 =~ ^(scenarios|conformance|upgrade)-[0-9] ]]; then
  nextest --run-ignored all "$@"
  exit
fi
for part; do
  if ! is_part "$part"; then
    echo "error: unknown part \`$part\`: use ${parts[*]}" >&2
    exit 2
  fi
done

begin_run nightly
for part; do
  run_and_note "$part" run_part "$part"
done
print_results
