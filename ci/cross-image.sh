#!/usr/bin/env bash
# Creates the image in which ci/build-static.sh compiles for ARCH, unless it exists. Prints the name of the image as
# the last line.
#
#   ci/cross-image.sh ARCH           ARCH: s390x, arm64, amd64
#   ci/cross-image.sh --remove       removes all images that this script has created
#
# This is a cross compiler: it runs natively, at full speed, and produces programs for ARCH. The compiler, the linker
# and the standard library for ARCH must come from the same release. So all are taken from Debian, which has them for
# all supported architectures. On Debian 10 and later, the packages are only unpacked, not installed. That needs
# neither root nor an emulator, and runs none of their scripts. On other systems, a Dockerfile installs the same
# packages on top of Debian's image. The image takes about 0.9 GB. It is created again if this file changes.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/debian.sh

# Folders of /usr/share that a build does not need.
unneeded=(doc man locale info lintian gdb bash-completion)

# The Rust project's compiler includes this allocator, and is faster with it. Debian's does not.
allocator='ENV LD_PRELOAD=libjemalloc.so.2'

docker_arch() {
  docker version --format '{{.Server.Arch}}'
}

# Sets `tools` and `cross` to the packages that are needed to compile for architecture $1 on architecture $2.
choose_packages() {
  local gnu
  case $1 in
    amd64) gnu=x86-64-linux-gnu ;;
    arm64) gnu=aarch64-linux-gnu ;;
    s390x) gnu=s390x-linux-gnu ;;
    *)
      echo "error: unknown architecture \`$1\`: use amd64, arm64 or s390x" >&2
      exit 2
      ;;
  esac
  cross=()
  [ "$1" = "$2" ] || cross=("gcc-$gnu" "libc6-dev-$1-cross")
  tools=(rustc cargo gcc libc6-dev libjemalloc2 bash dash coreutils findutils sed grep)
}

# Unpacks all packages into the folder $1/root: a compiler that runs on architecture $3, and the standard library for
# architecture $2.
unpack() {
  local work=$1 arch=$2 host=$3 deb
  debian_apt_update "$work/apt" "$host,$arch" >&2
  debian_apt "$work/apt" "$host,$arch" install --download-only -y --no-install-recommends \
    "${tools[@]}" ${cross[@]+"${cross[@]}"} >"$work/apt/log/download" 2>&1 || {
    tail -n 5 "$work/apt/log/download" >&2
    return 1
  }
  # Download this package without its dependencies. They are for the target, and the cross packages replace them.
  (cd "$work/apt/cache/archives" &&
    debian_apt "$work/apt" "$host,$arch" download "libstd-rust-dev:$arch" >&2)
  local excludes=() name
  for name in "${unneeded[@]}"; do excludes+=("--exclude=./usr/share/$name"); done
  mkdir "$work/root"
  echo "unpacking $(find "$work/apt/cache/archives" -name '*.deb' | wc -l) packages" >&2
  for deb in "$work"/apt/cache/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$deb" |
      tar -x -C "$work/root" --keep-directory-symlink "${excludes[@]}"
  done
  # Create the links that the packages' installation scripts would have created, as far as they are needed.
  ln -sf gcc "$work/root/usr/bin/cc"
  ln -sf dash "$work/root/usr/bin/sh"
}

make_by_unpacking() {
  local tag=$1 arch=$2 host=$3
  mkdir -p "$(rehearse_cache)"
  work=$(mktemp -d "$(rehearse_cache)/cross-image.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  unpack "$work" "$arch" "$host"
  tar -C "$work/root" -c . | docker import --change "LABEL rehearse.build=$arch" --change "$allocator" - "$tag" >&2
}

make_by_dockerfile() {
  local tag=$1 arch=$2 host=$3
  docker build --platform "linux/$host" --label "rehearse.build=$arch" -t "$tag" - >&2 <<END
FROM debian:$debian_suite-slim
RUN dpkg --add-architecture $arch && apt-get update -q \\
 && apt-get install -y -q --no-install-recommends ${tools[*]} ${cross[*]-} \\
 && cd /tmp && apt-get download libstd-rust-dev:$arch && dpkg -x libstd-rust-dev_*.deb / \\
 && rm -rf /tmp/*.deb /var/lib/apt/lists/*
$allocator
END
}

main() {
  local arch=$1 host tag
  host=$(docker_arch) || {
    echo "error: no Docker engine answers, and a cross build needs one" >&2
    exit 10
  }
  choose_packages "$arch" "$host"
  tag=rehearse-build:$arch-on-$host-$(cat ci/cross-image.sh ci/lib/debian.sh | sha256sum | cut -c1-12)
  if ! docker image inspect "$tag" >/dev/null 2>&1; then
    echo "making the build image $tag" >&2
    if [ -n "$(debian_mirror)" ]; then
      make_by_unpacking "$tag" "$arch" "$host"
    else
      make_by_dockerfile "$tag" "$arch" "$host"
    fi
  fi
  echo "$tag"
}

case ${1:-} in
  --remove)
    docker image ls -q --filter label=rehearse.build | sort -u | while read -r image; do
      docker image rm -f "$image"
    done
    ;;
  -* | "")
    echo "error: missing architecture; usage: ci/cross-image.sh ARCH or ci/cross-image.sh --remove" >&2
    exit 2
    ;;
  *) main "$1" ;;
esac
