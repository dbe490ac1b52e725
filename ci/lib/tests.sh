#!/usr/bin/env bash
# Sourced by CI scripts. Installs what the jobs of ci/test-jobs.txt need, and builds the tests.
. ci/lib/conda.sh
. ci/lib/debian.sh
. ci/lib/docker.sh

install_nextest_if_missing() {
  install_cargo_command nextest 0.9.132
}

# Builds the tests, and lists their programs in the file `$BUILT_TESTS`. With that list, nextest does not wait for other
# builds in the same folder.
build_tests() {
  local folder=${CARGO_TARGET_DIR:-target}/nextest
  install_nextest_if_missing
  mkdir -p "$folder"
  export BUILT_TESTS=$folder/binaries.json
  cargo nextest list --workspace --locked --cargo-profile "${REHEARSE_TEST_PROFILE:-test}" --list-type binaries-only \
    --message-format json >"$BUILT_TESTS"
}

# Returns whether tests are skipped if this machine lacks the need $1. Many kernels cannot get netem.
may_lack() {
  [[ ,${REHEARSE_REQUIRE:-}, == *,-$1,* ]] || [[ $1 = netem && ,${REHEARSE_REQUIRE:-}, != *,netem,* ]]
}

# Prints the needs that the job $1 must have here, one in each line. Several jobs are separated by commas.
needs_of() {
  local job needs need
  while read -r job needs; do
    [[ ,$1, == *,$job,* ]] || continue
    for need in $needs; do may_lack "$need" || echo "$need"; done
  done <ci/test-jobs.txt | awk '!seen[$0]++'
}

install_need() {
  local version
  case $1 in
    docker | routes) start_docker_if_possible ;;
    namespaces) install_if_missing ip iproute2 ;;
    netem) modprobe sch_netem || apt-get install -y -q "linux-modules-extra-$(uname -r)" ;;
    nomad) [ -n "${REHEARSE_NOMAD_BINARY:-}" ] || ci/nomad.sh ;;
    consul | vault | moto | machines | repositories | images) "ci/$1.sh" ;;
    terraform | providers) ci/terraform.sh ;;
    versions) for version in 1.6.3 1.7.7 1.9.7 1.11.3; do ci/nomad.sh "$version"; done ;;
    emulation)
      ci/qemu.sh s390x
      ci/build-static.sh s390x --debug
      ;;
  esac >/dev/null
}

install_needs_of() {
  local need
  for need in $(needs_of "$1"); do install_need "$need"; done
}
