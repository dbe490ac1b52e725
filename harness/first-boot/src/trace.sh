# Sourced by bash before the user data. Logs each line that runs, and each that fails without ending the script. A script
# with its own ERR trap replaces this one.
if [[ $0 != /rehearse/parts/* ]]; then
  # Of a script that the user data starts, only the line at which it stops is noted.
  trap '{ [[ $- != *e* ]] || /bin/sed -n "${LINENO}p" "${BASH_SOURCE[0]:-/dev/null}" >> /rehearse/inner || :; } 2> /dev/null' ERR
  return
fi
{ set +x; } 2> /dev/null
. /rehearse/ulimit.sh
export -f ulimit
exec {BASH_XTRACEFD}>> /rehearse/trace
PS4='+rehearse:${BASH_SOURCE[0]##*/}:${LINENO}:'
trap '{ printf "%s:%s:%s\n" "${BASH_SOURCE[0]##*/}" "$LINENO" "$?" >> /rehearse/failures; } 2> /dev/null' ERR
set -x
