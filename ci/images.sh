#!/usr/bin/env bash
# Builds images with real programs, for tests and trials, and prints their names. An image that exists is kept. Needs
# Docker and root on Debian, but no registry.
#
#   ci/images.sh [NAME...]   NAME: nginx, postgres, prometheus, redis, shop. The default is all of them
#
# The first four have the programs of Debian 12, with the ports, volumes, users and signals of their usual images.
# `shop` has Traefik, Redis and Python from conda-forge, for the jobs in jobs/shop.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh
. ci/lib/debian.sh
debian_suite=bookworm

repository=localhost/rehearse-test
declare -A versions=([nginx]=1 [postgres]=15 [prometheus]=2 [redis]=7 [shop]=1)
base=$repository/programs:12

exists() {
  docker image inspect "$1" >/dev/null 2>&1
}

# One layer has all four programs, because most of their size is Debian itself.
build_base() {
  local root=$work/base
  debian_bootstrap "$root" --include=nginx,postgresql-15,prometheus,redis-server

  rm "$root/etc/nginx/sites-enabled/default"
  echo 'server { listen 80; root /usr/share/nginx/html; }' >"$root/etc/nginx/conf.d/default.conf"
  ln -sf /dev/stdout "$root/var/log/nginx/access.log"
  ln -sf /dev/stderr "$root/var/log/nginx/error.log"

  rm -r "$root/var/lib/postgresql/15"
  install -m 0755 /dev/stdin "$root/usr/local/bin/start-postgres" <<'SCRIPT'
#!/bin/sh
set -eu
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  install -d -m 0700 -o postgres "$PGDATA"
  exec setpriv --reuid=postgres --regid=postgres --init-groups "$0" "$@"
fi
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  echo "${POSTGRES_PASSWORD:?a new database needs a password}" | initdb --no-sync --pwfile=/dev/stdin
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
SCRIPT

  chroot "$root" install -d -o postgres /var/lib/postgresql/data /run/postgresql
  chroot "$root" install -d -o nobody /prometheus
  chroot "$root" install -d -o redis /data
  tar --numeric-owner -C "$root" -c . |
    docker import --change 'ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/sbin:/usr/bin' - "$base"
}

# $1: the name of the image; others: instructions as in a Dockerfile.
build_on_base() {
  exists "$base" || build_base
  printf '%s\n' "FROM $base" "${@:2}" | docker build --quiet --tag "$1" -
}

build_shop() {
  local place root=$work/shop libraries
  place=$(conda_install shop "pull the images that the jobs name" traefik=3 redis-server python=3.12)
  # The packages bring all libraries but the C library.
  mapfile -t libraries < <(ldd "$place"/bin/{traefik,redis-server,python3} 2>/dev/null |
    grep -oE '\s/(usr/)?lib[^ ]*' | sed -E 's|^\s/||' | sort -u)
  mkdir -p "$root/opt"
  cp -a "$place"/{bin,lib} "$root/opt"
  tar -ch -C / "${libraries[@]}" | tar -x -C "$root"
  tar -c -C "$root" . | docker import --change 'ENV PATH=/opt/bin' - "$1"
}

# $1: the name of a program; $2: that of its image.
build() {
  case $1 in
    nginx) build_on_base "$2" 'EXPOSE 80' 'STOPSIGNAL SIGQUIT' 'CMD ["nginx", "-g", "daemon off;"]' ;;
    postgres)
      build_on_base "$2" 'EXPOSE 5432' 'STOPSIGNAL SIGINT' 'ENV PGDATA=/var/lib/postgresql/data' \
        'VOLUME /var/lib/postgresql/data' 'ENTRYPOINT ["start-postgres"]' 'CMD ["postgres"]'
      ;;
    prometheus)
      build_on_base "$2" 'EXPOSE 9090' 'USER nobody' 'VOLUME /prometheus' 'WORKDIR /prometheus' \
        'ENTRYPOINT ["prometheus"]' 'CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]'
      ;;
    redis) build_on_base "$2" 'EXPOSE 6379' 'VOLUME /data' 'WORKDIR /data' 'CMD ["redis-server", "--protected-mode", "no"]' ;;
    shop) build_shop "$2" ;;
  esac
}

[ $# != 0 ] || set -- "${!versions[@]}"
for name; do
  if [ -z "${versions[$name]:-}" ]; then
    echo "error: unknown image \`$name\`: use ${!versions[*]}" >&2
    exit 2
  fi
done
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
for name; do
  image=$repository/$name:${versions[$name]}
  exists "$image" || build "$name" "$image" >/dev/null
  echo "$image"
done
