#!/usr/bin/env bash
# Sourced by CI scripts. Lets a build use the time in which tests wait.

# Starts a command in the background, so that it only uses processors that have nothing else to do. `$!` is then its
# process ID and its process group.
start_when_idle() {
  local -x STARTED_WHEN_IDLE=1 # for its containers, which do not inherit the priority
  if command -v setsid >/dev/null && command -v chrt >/dev/null; then
    # Linux divides the processors between sessions and control groups first, whatever the priorities in them are (see
    # "autogroup" in sched(7)). Without a session of low priority, the command would get as much as all containers.
    setsid chrt --idle 0 sh -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec "$@"' sh "$@" </dev/null &
  else
    set -m
    nice -n 19 "$@" </dev/null &
    set +m
  fi
}
