#!/usr/bin/env bash
# Sourced by CI scripts. Downloads packages of another Debian release than the installed one, from the mirror that this
# machine's apt uses. Only the functions that need root change this machine's packages.
#
# apt works in a separate folder, in which no packages are installed. So it downloads all dependencies, and does not
# need root.

# The Debian release whose QEMU and cross compiler are known to work (docs/s390x.md).
debian_suite=trixie

# Prints the folder where downloads are kept between runs.
rehearse_cache() {
  echo "${REHEARSE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/rehearse}"
}

# Prints the address of the Debian mirror that this machine's apt uses, or nothing if there is none.
debian_mirror() {
  command -v apt-get >/dev/null || return 0
  local id codename
  id=$(. /etc/os-release && echo "${ID:-}")
  codename=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
  [ "$id" = debian ] || return 0
  apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Component: main' \
    "Release: $codename" 2>/dev/null | head -n 1
}

# Runs apt-get with the packages of that release. $1: working folder; $2: architectures, separated by commas, this
# machine's first; others: arguments for apt-get.
debian_apt() {
  local dir=$1 archs=$2
  shift 2
  # Sandbox::User: apt's user may not be allowed to read the working folder.
  timeout "${REHEARSE_APT_TIMEOUT:-600}" apt-get -q \
    -o Dir::Etc::SourceList="$dir/sources.list" -o Dir::Etc::SourceParts=/dev/null \
    -o Dir::State="$dir/state" -o Dir::State::Status="$dir/status" \
    -o Dir::Cache="$dir/cache" -o Dir::Log="$dir/log" \
    -o APT::Architecture="${archs%%,*}" -o APT::Architectures="$archs" \
    -o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none -o Debug::NoLocking=1 "$@"
}

# Creates the working folder $1, and downloads the package lists of that release for the architectures $2.
debian_apt_update() {
  local dir=$1 archs=$2 mirror
  mirror=$(debian_mirror)
  if [ -z "$mirror" ]; then
    echo "error: cannot download packages: this machine's apt uses no Debian mirror" >&2
    return 1
  fi
  rm -rf "$dir"
  mkdir -p "$dir"/{state/lists/partial,cache/archives/partial,log}
  : >"$dir/status"
  # signed-by: apt's default keyring may not contain the key of a release that is newer than the installed one.
  local keys=/usr/share/keyrings/debian-archive-keyring.gpg
  echo "deb [signed-by=$keys target=Packages] $mirror $debian_suite main" >"$dir/sources.list"
  debian_apt "$dir" "$archs" update >"$dir/log/update" 2>&1 || {
    echo "error: cannot download the package lists of Debian $debian_suite from $mirror" >&2
    tail -n 5 "$dir/log/update" >&2
    return 1
  }
}

# Installs packages on this machine, unless it has the program $1. Others: the packages. Needs root.
install_if_missing() {
  command -v "$1" >/dev/null && return 0
  apt-get update -q >&2
  apt-get install -y -q --no-install-recommends -o DPkg::Lock::Timeout=300 "${@:2}" >&2
}

# Installs a minimal system of that release. $1: a folder or an archive; others: options of mmdebstrap. Needs root.
debian_bootstrap() (
  install_if_missing mmdebstrap mmdebstrap debian-archive-keyring
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  mirror=$(debian_mirror)
  # A mirror may serve lists that have expired. Accept them only if this machine's apt does.
  apt-config dump Acquire::Check-Valid-Until Acquire::Check-Date Acquire::http::Proxy >"$scratch/apt.conf"
  mmdebstrap --variant=minbase --aptopt="$scratch/apt.conf" \
    --keyring=/usr/share/keyrings/debian-archive-keyring.gpg --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' "${@:2}" \
    "$debian_suite" "$1" ${mirror:+"deb $mirror $debian_suite main"} >"$scratch/log" 2>&1 || {
    tail "$scratch/log" >&2
    exit 10
  }
)
