# Sourced by bash before the user data. Logs each line that runs, and each that fails without ending the script. A script
# with its own ERR trap replaces this one.
{ set +x; } 2> /dev/null
unset BASH_ENV
. /rehearse/ulimit.sh
export -f ulimit
exec {BASH_XTRACEFD}>> /rehearse/trace
PS4='+rehearse:${BASH_SOURCE[0]##*/}:${LINENO}:'
trap '{ printf "%s:%s:%s\n" "${BASH_SOURCE[0]##*/}" "$LINENO" "$?" >> /rehearse/failures; } 2> /dev/null' ERR
set -x
