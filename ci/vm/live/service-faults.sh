#!/usr/bin/env bash
# Checks what the scripts for kill, pause and reload do to an agent under systemd, and to its task.
set -euo pipefail
# shellcheck source=ci/vm/live/expect.sh
. /share/expect.sh

property() { systemctl show --value --property "$1" nomad; }
is_frozen() { [[ $(ps -o stat= -p "$1") == T* ]]; }
has_logged() { [[ $(journalctl -u nomad --no-pager -o cat) == *"$1"* ]]; }
task_pid() { pgrep -xf '/bin/sleep 86400'; }

nomad job run -detach - <<'HCL'
job "sleeper" {
  task "sleep" {
    driver = "exec"
    config {
      command = "/bin/sleep"
      args    = ["86400"]
    }
  }
}
HCL
eventually "a task runs" api_has job/sleeper/allocations '"ClientStatus":"running"'
task=$(task_pid)
agent=$(property MainPID)

send pause
eventually "pause freezes the agent" is_frozen "$agent"
expect "pause does not freeze the task" not is_frozen "$task"
send resume
eventually "the agent answers after resume" agent_is_ready

send reload
eventually "reload reaches the agent" has_logged 'Reloading configuration'
expect "the agent survives reload" test "$(property MainPID)" = "$agent"

send kill
# If systemd were going to restart it, the state would be `activating`.
expect "a killed agent stays away" test "$(property ActiveState)" = failed
expect "the task survives kill" test "$(task_pid)" = "$task"
expect "resume works without an agent" send resume
send start
expect "start can run twice" send start
eventually "the agent answers after start" agent_is_ready
expect "systemd would restart the agent again" test "$(property Restart)" = on-failure

send stop
expect "the task survives stop" test "$(task_pid)" = "$task"
send start
eventually "a stopped agent answers after start" agent_is_ready
