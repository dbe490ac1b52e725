# Sourced by shells before the user data. On a machine, root may raise its limits. In the container it may not.
ulimit() {
  case $(command ulimit "$@" 2>&1) in
    *'not permitted'*) ;;
    # With `return`, the failure is reported for the line of the script.
    *) command ulimit "$@" || return ;;
  esac
}
