
# Archives and packages.

# keys_piped WORDS...: whether gpg reads its keys from a pipe.
keys_piped() {
  case " $* " in
    *' --dearmor '* | *' --import'* | *' --decrypt '* | *' -d '* | *' --verify '*) ;;
    *) return 1 ;;
  esac
  keyring=$(option --keyring "$@")
  for word in "$@"; do
    if [ -f "$word" ] && [ "$word" != "$to" ] && [ "$word" != "$keyring" ]; then return 1; fi
  done
}

# find_download WORDS...: whether an argument is the path of a "downloaded" file. Sets `fake` to it.
find_download() {
  for fake in "$@"; do
    if [ -f "$fake" ] && head -c 12 "$fake" 2> /dev/null | grep -q 'stand-in for'; then return 0; fi
  done
  return 1
}

# has_file_argument WORDS...: whether an argument is the path of an existing file, which must be the archive.
has_file_argument() {
  for word in "$@"; do [ ! -f "$word" ] || return 0; done
  return 1
}

# program NAME FOLDER: adds a shim for a program.
program() {
  mkdir -p "$2"
  cp $dir/shim "$2/$1"
  chmod 0755 "$2/$1"
}

# url_basename URL: prints the last part of a URL, without its query.
url_basename() {
  set -- "${1%%\?*}"
  set -- "${1%/}"
  echo "${1##*/}"
}

# archive FILE: prints the original name of a "downloaded" archive. For other files, prints their own name.
archive() {
  origin=$(sed -n '1s/^stand-in for //p' "$1" 2> /dev/null)
  case $origin in
    *.zip | *.tgz | *.txz | *.tar | *.tar.* | *.deb | *.rpm) url_basename "$origin" ;;
    *) url_basename "$1" ;;
  esac
}

# release FILE: prints the name of the program in an archive: `nomad` for `nomad_1.11.3_linux_amd64.zip` and `nomad.zip`.
release() {
  archive "$1" | sed -E 's/\.(zip|tgz|txz|tar(\.[a-z0-9]+)?)$//; s/[_-](v?[0-9]|linux).*//; s/^(nomad|consul|vault)-enterprise$/\1/'
}

# note_version FILE: notes the version in the name of an archive of Nomad.
note_version() {
  version=$(archive "$1" | sed -nE 's/^[a-z-]*[_-]v?([0-9][0-9.]*[0-9](\+ent)?).*/\1/p')
  [ "$(release "$1")" != nomad ] || [ -z "$version" ] || echo "$version" > $dir/nomad-version
}

# unpack FILE FOLDER: "unpacks" an archive, which is taken to contain a program with its name.
unpack() {
  name=$(release "$1")
  note_version "$1"
  # The AWS CLI has its own installer.
  case $name in awscli-exe | awscliv2) program install "$2/aws" && return ;; esac
  add_unpacked "$name" "$2"
  is_of_hashicorp "$1" || return 0
  assume program $me
  for file in $(licence_files "$1"); do echo 'stand-in for a licence' > "$2/$file"; done
}

# check_install WORDS...: refuses what apt, yum and dnf refuse whatever their lists say, and notes what is assumed.
check_install() {
  asks=no
  case $me in apt | apt-get | yum | dnf) asks=yes ;; esac
  for word in "$@"; do case $word in --*yes | *Assume-Yes*) asks=no ;; --*) ;; -*y* | -qq* | -q=2) asks=no ;; esac; done
  if [ -p /dev/stdin ] || [ ! -e $dir/absent ] || grep -qrsiE 'assume-?yes' $etc/apt $etc/yum.conf $etc/dnf; then asks=no; fi
  for word in "$@"; do
    case $word in -* | install | add | *::*) continue ;; esac
    # apt asks only if a package needs others.
    case $asks:$me:$word in
      yes:*:docker* | yes:*:podman | yes:*:*jdk* | yes:yum:nomad* | yes:dnf:nomad*)
        refuse 1 'Do you want to continue? [Y/n] Abort.' "$me asks, and nobody answers: add \`-y\`"
        ;;
    esac
    case $me:$word in
      *=*-* | *'*' | *=0.* | *=1.[0-3].* | *=1.[0-3]) ;;
      apt*:nomad=[0-9v]*) refuse 100 "E: Version '${word#*=}' for 'nomad' was not found" 'the version of a package has a revision, as in `1.11.3-1`' ;;
    esac
    assume package "$(url_basename "$word")"
  done
  for host in $(cat $etc/apt/sources.list.d/*.list $etc/apt/sources.list.d/*.sources 2> /dev/null | grep -oE 'https?://[^ ]+'); do
    assume repository "$(host_of "$host")"
  done
}

# restore NAME...: gives a public image programs that it lacked.
restore() {
  for lacked in "$@"; do
    ! grep -qsw "$lacked" $dir/absent || [ -e "/usr/bin/$lacked" ] || ln -s $dir/shim "/usr/bin/$lacked"
  done
}

# add_unpacked NAME FOLDER: adds a program to a folder. The archive may contain more programs, so the folder is recorded.
add_unpacked() {
  program "$1" "$2"
  (cd "$2" && pwd) >> $dir/unpacked
}

# complete_unpacked WORDS...: adds the programs that a script copies out of an "unpacked" archive.
complete_unpacked() {
  [ -e $dir/unpacked ] || return 0
  for last in "$@"; do :; done
  for word in "$@"; do
    case $word in -* | *.*/ | */) continue ;; esac
    [ ! -e "$word" ] && [ "$word" != "$last" ] || continue
    name=${word##*/} folder=${word%"${word##*/}"}
    folder=$(cd "${folder:-.}" 2> /dev/null && pwd) || continue
    # The content of a file with an extension is unknown. If a pattern matches no file, create one.
    case $name in
      *'*'*) ! grep -qxF "$folder" $dir/unpacked || echo "stand-in for $name" > "$word" ;;
      *.*) ;;
      *) ! grep -qxF "$folder" $dir/unpacked || program "$name" "$folder" ;;
    esac
  done
}

# add_services FOLDER WORDS...: records the services of a command as running or enabled.
add_services() {
  folder=$dir/$1
  shift 2
  for word in "$@"; do case $word in -*) ;; *) word=${word##*/} && : > "$folder/${word%.service}" ;; esac; done
}

# start_services COMMAND WORDS...: records services as running. Only the starts of Nomad and Consul are tested later.
start_services() {
  add_services services "$@"
  : > $dir/last-refusal
  shift
  for word in "$@"; do
    name=${word%.service}
    case $name in -* | nomad | consul) continue ;; esac
    grep -qs '^ *ExecStart.*nomad  *agent' "$etc/systemd/system/$name.service" || assume service "$name"
  done
}

# start_installed WORDS...: starts and enables the services of new packages, as Debian and Ubuntu do, except HashiCorp's.
start_installed() {
  for word in "$@"; do
    case $word in
      -* | */* | nomad* | consul* | vault* | boundary*) continue ;;
      docker.io* | docker-ce | docker-ce=*) word=docker ;;
    esac
    add_services services start "${word%%=*}"
    add_services enabled enable "${word%%=*}"
  done
}

# remove_services FOLDER WORDS...: the opposite of `add_services`.
remove_services() {
  folder=$dir/$1
  shift 2
  for word in "$@"; do case $word in -*) ;; *) rm -f "$folder/${word%.service}" ;; esac; done
}

# unit_files WORDS...: `systemctl list-unit-files`.
unit_files() {
  {
    echo systemd-resolved.service
    for folder in $etc /lib /usr/lib; do
      (cd $folder/systemd/system && ls -d -- *.service *.timer) 2> /dev/null
    done
  } | sort -u | while read -r file; do
    state=disabled
    [ ! -e "$dir/enabled/${file%.service}" ] || state=enabled
    case $last in list-unit-files | -*) pattern='*' ;; *) pattern=$last ;; esac
    case $file in $pattern | $pattern.*) echo "$file $state enabled" ;; esac
  done
}

# unit NAME: adds the service of a package, without the command that it runs.
unit() {
  mkdir -p /lib/systemd/system
  [ -e "/lib/systemd/system/$1.service" ] || printf '[Unit]\nDescription=%s\n\n[Service]\nType=notify\nUser=%s\nGroup=%s\nLimitNOFILE=65536\n' \
    "$1" "$1" "$1" > "/lib/systemd/system/$1.service"
}

# compare_versions ONE RELATION OTHER: `dpkg --compare-versions`.
compare_versions() {
  order=lt
  [ "$(printf '%s\n' "$1" "$3" | sort -V | head -n 1)" = "$1" ] || order=gt
  [ "$1" != "$3" ] || order=eq
  case $order-$2 in lt-l[te] | lt-ne | gt-g[te] | gt-ne | eq-[lg]e | eq-eq) ;; *) return 1 ;; esac
}

# add_folders NAME: adds a package's folders that scripts write to.
add_folders() {
  case $1 in
    dnsmasq*) mkdir -p /etc/dnsmasq.d ;;
    nginx*)
      mkdir -p /etc/nginx/conf.d /etc/nginx/sites-enabled /var/www/html
      case $me in apt*) mkdir -p /etc/nginx/sites-available && : >> /etc/nginx/sites-enabled/default ;; esac
      ;;
    apache2 | httpd) mkdir -p /var/www/html ;;
    supervisorctl) mkdir -p /etc/supervisor/conf.d /var/log/supervisor && program supervisord /usr/bin ;;
    iptables-persistent) mkdir -p /etc/iptables ;;
    haproxy | keepalived | prometheus | filebeat | metricbeat | elasticsearch | fail2ban) mkdir -p "/etc/$1" ;;
    amazon-cloudwatch-agent)
      program amazon-cloudwatch-agent-ctl /opt/aws/amazon-cloudwatch-agent/bin
      mkdir -p /opt/aws/amazon-cloudwatch-agent/etc
      ;;
  esac
}

# package WORD: installs a package: a program with its name, if the image has none. HashiCorp's packages also add a user and
# folders, and Nomad's a configuration for an agent that is both server and client.
package() {
  case $1 in
    # The file of a package, or its URL: `nomad_1.11.3-1_amd64.deb` is `nomad=1.11.3-1`.
    *.deb | *.rpm)
      set -- "$(archive "$1" | sed -E 's/\.(deb|rpm)$//; s/[._-](amd64|arm64|all|x86_64|aarch64|noarch)$//; s/_/=/')"
      ;;
  esac
  case $1 in
    nomad | nomad=* | nomad-[0-9]* | nomad-enterprise*) ;;
    consul | consul[=-][0-9e]* | vault | vault[=-][0-9e]* | boundary | boundary[=-][0-9e]*)
      name=${1%%[=-]*}
      program "$name" /usr/bin
      account "$name"
      unit "$name"
      [ $name != consul ] || grep -q ExecStart /lib/systemd/system/consul.service \
        || sed -i -e '1a ConditionFileNotEmpty=/etc/consul.d/consul.hcl' \
          -e '$a ExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d/' /lib/systemd/system/consul.service
      mkdir -p "/etc/$name.d" "/opt/$name"
      [ $name != consul ] || [ -e /etc/consul.d/consul.hcl ] || echo 'data_dir = "/opt/consul"' > /etc/consul.d/consul.hcl
      [ $name != vault ] || mkdir -p /opt/vault/data /opt/vault/tls
      [ -e "/etc/$name.d/$name.hcl" ] || echo "# The configuration that comes with the package." > "/etc/$name.d/$name.hcl"
      return
      ;;
    # Docker's packages contain a folder for settings, and a service.
    docker*)
      mkdir -p /etc/docker
      group docker
      # Its path depends on the system.
      for folder in /lib/systemd/system /usr/lib/systemd/system; do
        mkdir -p $folder
        [ -e $folder/docker.service ] || printf '[Unit]\nDescription=docker\n\n[Service]\nType=notify\nExecStart=%s\n' \
          '/usr/bin/dockerd -H fd:// --containerd=/run/containerd/containerd.sock' > $folder/docker.service
      done
      return 0
      ;;
    -* | install | add | *[!a-z0-9.+=-]* | containerd* | lib* | *-dev) return 0 ;;
    *)
      case $1 in
        openjdk* | default-j* | java-*) set -- java ;;
        nfs-common | nfs-utils) set -- mount.nfs ;;
        dnsutils | bind9-* | bind-utils) set -- dig ;;
        awscli* | aws-cli) set -- aws ;;
        net-tools) set -- netstat ;;
        nodejs*) set -- node ;;
        python3-pip) set -- pip3 ;;
        golang*) set -- go ;;
        redis-tools) set -- redis-cli ;;
        postgresql-client*) set -- psql ;;
        build-essential) set -- make ;;
        apache2-utils | httpd-tools) set -- htpasswd ;;
        supervisor) set -- supervisorctl ;;
        amazon-ecr-credential-helper) set -- docker-credential-ecr-login ;;
      esac
      name=$(echo "$1" | sed -E 's/[=-][0-9].*//')
      add_folders "$name"
      # Many packages bring these along.
      case $name in
        gpg | gnupg* | software-*) restore gpg ;;
        jq | unzip) restore "$name" ;;
        curl | wget | ca-* | apt-* | lsb-*) ;;
        *) restore unzip gpg ;;
      esac
      command -v "$name" > /dev/null || program "$name" /usr/bin
      return
      ;;
  esac
  version=$(echo "$1" | sed -n 's/^nomad[a-z-]*[=-]\([0-9][0-9.]*\(+ent\)\{0,1\}\).*/\1/p')
  [ -z "$version" ] || echo "$version" > $dir/nomad-version
  is_new=yes
  [ ! -e /usr/bin/nomad ] || is_new=no
  program nomad /usr/bin
  account nomad
  mkdir -p /etc/nomad.d /opt/nomad/data /lib/systemd/system
  [ -e /lib/systemd/system/nomad.service ] || printf '%s\n' '[Unit]' Description=Nomad '[Install]' WantedBy=multi-user.target \
    '[Service]' User=root Group=root EnvironmentFile=-/etc/nomad.d/nomad.env 'ExecStart=/usr/bin/nomad agent -config /etc/nomad.d' \
    LimitNOFILE=65536 > /lib/systemd/system/nomad.service
  [ -e /etc/nomad.d/nomad.hcl ] || cat > /etc/nomad.d/nomad.hcl << 'HCL'
data_dir  = "/opt/nomad/data"
bind_addr = "0.0.0.0"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true
  servers = ["127.0.0.1"]
}
HCL
  [ -e /etc/nomad.d/nomad.env ] || : > /etc/nomad.d/nomad.env
  [ $is_new = no ] || chown -R nomad:nomad /etc/nomad.d /opt/nomad/data
}

# check_repository WORDS...: refuses HashiCorp's packages on a system that has not read a repository that may have them.
check_repository() {
  case "$me $* " in
    *docker.com*) ;;
    *-repository* | *config-manager*) : > $dir/has-repository ;;
    apt*' update '* | yum* | dnf*)
      if cat $etc/apt/sources.list $etc/apt/sources.list.d/* $etc/yum.repos.d/* 2> /dev/null | grep -E '://|stand-in' | grep -qv docker; then
        : > $dir/has-repository
      fi
      ;;
  esac
  [ ! -e $dir/has-repository ] || return 0
  for word in "$@"; do
    case $word in *.deb | *.rpm) continue ;; nomad | nomad=* | nomad-[0-9e]*) ;; *) continue ;; esac
    case "$me $* " in
      apt*' install '*) refuse 100 "E: Unable to locate package ${word%%=*}" "add HashiCorp's repository first, and run \`apt-get update\`" ;;
      yum*' install '* | dnf*' install '*) refuse 1 "No match for argument: $word" "add HashiCorp's repository first" ;;
    esac
  done
}

# git_clone WORDS...: `git clone`. Adds a program for each path of the repository that occurs in a script.
git_clone() {
  for last in "$@"; do :; done
  case $last in
    *://* | git@*) into=$(url_basename "$last") && into=$PWD/${into%.git} ;;
    /*) into=$last ;;
    *) into=$PWD/$last ;;
  esac
  mkdir -p "$into"
  # Create the folders that scripts change to with `cd`.
  grep -ohE "cd +[^ ;&|]*${into##*/}/[A-Za-z0-9_./-]+" $dir/parts/* 2> /dev/null | while read -r command; do
    mkdir -p "$into/${command#*"${into##*/}/"}"
  done
  grep -ohE "$into/[A-Za-z0-9_./-]+" $dir/parts/* 2> /dev/null | sort -u | while read -r used_path; do
    case $used_path in */ | *.*) ;; *) program "${used_path##*/}" "${used_path%/*}" ;; esac
  done
}
