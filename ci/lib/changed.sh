#!/usr/bin/env bash
# Sourced by CI scripts. Ties tests, and parts of ci/nightly.sh, to the files that they protect.

# Prints filters of nextest for the tests of one file, one in each line.
tests_of_file() {
  local part
  case $1 in
    jobs/whoami-consul.* | jobs/whoami-vault.*) echo 'test(/^companions::/)' ;;&
    harness/scenario/src/step/capacity/*) echo 'test(/^capacity::/)' ;;&
    harness/scenario/src/step/upgrade*) echo 'test(/^upgrades::/)' ;;&
    scenarios/*.scenario.hcl)
      part=$(basename "$1" .scenario.hcl)
      echo "package(rehearse-scenario) or package(rehearse-job-test) or test(/^$part::|^companions::${part}_/)"
      ;;
    jobs/*) echo 'binary(scenarios) or test(/^jobs::/)' ;;
    terraform/*) echo 'test(/terraform|^first_boot::/)' ;;
    examples/* | ci/example/*) echo 'test(/^(example|matrix)::/)' ;;
    *.md | docs/*) echo 'package(tidy) or test(/document|docs/)' ;;
    harness/tests/*)
      # A module of tests is named after its file or folder.
      part=$(sed -E 's,^harness/tests/(docker/|files/|processes/)?([^/.]*).*,\2,' <<<"$1")
      case $part in
        aws | scenarios) echo "binary($part)" ;;
        fixtures | parsers | rewrite) echo 'binary(files)' ;;
        machines) echo 'test(/^live::/)' ;;
        recordings) echo 'test(/::(recorded|edited|rewritten)::/)' ;;
        main | needs | evidence) echo 'package(nomad-harness) and kind(test)' ;;
        *) echo "test(/^$part::/)" ;;
      esac
      ;;
    harness/src/*) echo '(package(nomad-harness) - kind(test)) or test(/^(applications|command|command_line)::/)' ;;
    harness/cluster/*) echo 'package(rehearse-cluster) or test(/^(companions|faults|leftovers|library|starts)::/)' ;;
    harness/conformance/*) echo 'package(rehearse-conformance) or test(/^conformance::/)' ;;
    harness/first-boot/*) echo 'package(rehearse-first-boot) or test(/^(adopted|as_written|first_boot)::/)' ;;
    harness/live/*) echo 'package(rehearse-live) or binary(aws) or test(/^live::/)' ;;
    harness/nomad/*) echo 'package(rehearse-nomad) or test(/^library::/)' ;;
    harness/compare/*) echo 'package(rehearse-compare) or test(/compar|^stored::/)' ;;
    harness/diagnosis/* | harness/job/* | harness/job-test/* | harness/scenario/*)
      echo "package(rehearse-$(cut -d/ -f2 <<<"$1")) or test(/^(applications|checks)::/)"
      ;;
    harness/plan/* | harness/shell/* | harness/terraform/* | images/hcl/* | images/jobspec/*)
      echo "package(rehearse-$(cut -d/ -f2 <<<"$1")) or binary(files)"
      ;;
    images/*) echo 'package(rehearse-agent) or package(rehearse-tools) or test(/^(conformance|faults)::/)' ;;
    *) echo 'package(tidy)' ;;
  esac
}

# Prints the parts of ci/nightly.sh that protect one file. A part that is not named here runs only before a release.
parts_of_file() {
  # The gate compiles neither the code for other systems nor that for a missing feature.
  if [[ $1 == *.rs && -f $1 ]]; then
    if grep -qE 'cfg.*(not\(.*target_os|"macos")' "$1"; then echo macos; fi
    if grep -qE 'cfg.*not\(.*feature' "$1"; then echo features; fi
  fi
  case $1 in
    Cargo.* | harness/* | images/* | examples/* | jobs/* | scenarios/* | terraform/*) echo variants ;;&
    Cargo.toml | harness/Cargo.toml | harness/cluster/Cargo.toml) echo features testcontainers bollard ;;&
    Cargo.toml | harness/*Cargo.toml | images/*/Cargo.toml | ci/checks/packages.sh) echo packages ;;&
    Cargo.lock | images/* | harness/cluster/src/emulation/* | ci/build-static.sh | ci/cross-image.sh | ci/qemu.sh) echo s390x ;;&
    images/agent/*) echo ignored-tests ;;
    harness/diagnosis/src/* | harness/job-test/src/* | harness/first-boot/src/* | harness/tests/recordings/*) echo recordings ;;&
    harness/first-boot/src/as_written/service/* | ci/checks/units.sh) echo units ;;
    harness/scenario/src/step/capacity/* | ci/bench-capacity.sh) echo capacity ;;
    harness/scenario/src/step/upgrade*) echo versions ;;
    harness/live/src/cluster/scripts/* | harness/live/src/attach/sample.rs | ci/vm-live.sh | ci/vm/live/*) echo vm-live ;;&
    harness/live/* | harness/src/live_runs/* | harness/tests/machines/*) echo live ;;
    harness/cluster/src/dev_agent.rs) echo testcontainers ;;
    examples/cargo-test/* | harness/src/api/* | harness/cluster/src/cluster/* | ci/checks/outside.sh) echo library ;;
    ci/checks/features.sh | ci/checks/without_features.rs) echo features ;;
    jobs/shop/*) echo shop ;;
    terraform/* | ci/checks/terraform-*) echo terraform ;;
    ci/action.yml | ci/install.sh | ci/release* | ci/checks/recipes.* | docs/in-ci.md | docs/install.md) echo recipes ;;
  esac
}

# Prints the ID of the commit $1, or ends the script.
commit_named() {
  git rev-parse --quiet --verify "$1^{commit}" && return 0
  echo "error: \`$1\` is not a commit" >&2
  exit 2
}

changed_files() {
  git diff --name-only "$1" -- && git ls-files --others --exclude-standard
}

# Prints a filter for all files that differ from the commit $1, or nothing if there are none.
tests_of_changes() {
  local file
  changed_files "$1" | while IFS= read -r file; do tests_of_file "$file"; done | sort -u | sed 's/.*/(&)/' | paste -s -d '|' -
}

# Prints the parts for all files that differ from the commit $1, one in each line.
parts_of_changes() {
  local file
  changed_files "$1" | while IFS= read -r file; do parts_of_file "$file"; done | tr ' ' '\n' | sort -u
}
