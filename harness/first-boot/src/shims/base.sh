#!/bin/sh
# Shim for programs that would change the machine or use the network. It logs each call, and responds as if the
# program had succeeded. The name by which it is called selects the program that it replaces.
#
# A "downloaded" file contains only `stand-in for` and the end of its URL, so it can be recognized even after it is
# renamed. Secrets have the same form.
me=${0##*/}
dir=/rehearse
called_as="$me $*"
# This script uses the image's own programs. Commands that it runs for the caller get the original search path.
path=$PATH
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# log_call KIND WORDS...: logs a call. log.rs lists the kinds. The character 037 separates fields, and 036 records.
log_call() {
  kind=$1
  shift
  record=$(printf '%s\037' "$(cat $dir/run)" "$kind" "$me" "$@" && printf '\036')
  # Use a single write, because two programs of a pipeline may log at the same time.
  printf '%s' "$record" >> $dir/log
  case $kind in
    # A loop may be killed while it waits for the same answer again.
    agent) [ "$called_as" = "$(cat $dir/agent/refused-call 2> /dev/null)" ] || : > $dir/last-refusal ;;
    account | cloud | download | install | start | unpack) : > $dir/last-refusal ;;
  esac
  case $kind in agent | service) ;; *) [ ! -s $dir/is-starting ] || : > $dir/is-starting ;; esac
  slow_down $kind
}

# assume KIND WHAT: notes something that only the real machine can show. as_written/assumed.rs lists the kinds.
assume() {
  printf '%s\t%s\n' "$1" "$2" >> $dir/assumed
}

# note_failure MESSAGE: notes that this call has failed, because a script may go on and fail somewhere else.
note_failure() {
  printf '%s\037%s\036' "$called_as" "$1" >> $dir/failed-calls
}

# slow_down KIND: slows down scripts that call programs in a loop, as the real programs would.
slow_down() {
  case $1 in wait) printf .......... ;; *) printf . ;; esac >> $dir/steps
  [ "$(wc -c < $dir/steps)" -lt 400 ] || [ -s $dir/refused-requests ] || sleep 0.1 2> /dev/null
}

# The folder with the accounts, and with three files that Docker mounts. These files can be changed, but not replaced or
# removed.
etc=/etc

# is_mounted FILE: whether a file is one of these three.
is_mounted() {
  case $1 in $etc/hosts | $etc/hostname | $etc/resolv.conf) ;; *) return 1 ;; esac
}

# run WORDS...: runs the command that was passed to a wrapper like `sudo`.
run() {
  # dash does not pass on the functions that bash has exported. `ulimit` is our own.
  if [ $me != sudo ] && grep -asz ^BASH_FUNC_ /proc/$$/environ | grep -qzv ^BASH_FUNC_ulimit; then
    functions=$(mktemp)
    grep -az ^BASH_FUNC_ /proc/$$/environ > "$functions"
    set -- bash -c 'while read -rd "" function; do set -- "$function" "$@"; done < "$0"; exec env "$@"' "$functions" "$@"
  fi
  PATH=$path
  exec "$@"
}

# reset_environment KEPT: removes the script's variables, as `sudo` does on a public image. Those stay that KEPT names,
# or that a file of the system may set again.
reset_environment() {
  [ -e $dir/absent ] && ! grep -qrsE '^[^#]*(!env_reset|env_keep.*\*)' $etc/sudoers* || return 0
  files="$etc/environment $etc/sudoers*"
  [ $starts_shell = no ] || files="$files $etc/profile* $etc/bash* $HOME/.bash* $HOME/.profile"
  for name in $(env | grep -oE '^[A-Z][A-Za-z0-9_]*=' | tr -d =); do
    case $name in BASH_ENV | HOME | LANG | LC_* | LOGNAME | PATH | PS4 | PWD | REHEARSE_* | SHELL | TERM | TZ | USER) continue ;; esac
    case $1 in *"$name"*) continue ;; esac
    grep -qrsw "$name" $files || unset "$name"
  done
}

# need_user NAME: refuses the login user of another system.
need_user() {
  case $1 in admin | ec2-user | ubuntu) ;; *) return 0 ;; esac
  grep -qsw "$1" $dir/absent && ! grep -q "^$1:" $etc/passwd || return 0
  refuse 1 "$me: user '$1' does not exist" "this system has no user \`$1\`"
}

# become USER LOGIN: sets HOME to the home folder of a user, and changes to that folder if LOGIN is `yes`. Sets `shell`
# to the user's shell.
become() {
  need_user "$1"
  export REHEARSE_USER="$1"
  [ "$1" = root ] || { echo "$1" >> $dir/became && assume user "$1"; }
  shell=$(command -v bash || echo sh)
  home=$(sed -n "s/^$1:[^:]*:[^:]*:[^:]*:[^:]*:\([^:]*\):.*/\1/p" $etc/passwd 2> /dev/null)
  [ -d "$home" ] || return 0
  export HOME="$home"
  [ $2 = no ] || cd "$home"
}

# note_refusal REASON: notes why a call fails, as it would on AWS.
note_refusal() {
  printf '%s\n' "$1" | tee $dir/last-refusal >> $dir/refused
}

# refuse CODE MESSAGE REASON: fails as the real program would.
refuse() {
  echo "$2" >&2
  note_refusal "$3"
  note_failure "$2"
  exit "$1"
}

# is_made_up FILE: whether a file is a shim for a program, or was "downloaded".
is_made_up() {
  [ -f "$1" ] && head -c 60 "$1" 2> /dev/null | grep -qE '^(# Shim|stand-in) for '
}

# real WORDS...: runs the image's own program instead of this shim.
real() {
  for folder in $dir/real /usr/local/sbin /usr/local/bin /usr/sbin /usr/bin /sbin /bin; do
    if [ -x "$folder/$me" ] && ! is_made_up "$folder/$me"; then
      exec "$folder/$me" "$@"
    fi
  done
  echo "$me: command not found (it is not in the image that stands for the machine's)" >&2
  exit 127
}

# discard_input: reads piped input, because the writing program would otherwise be killed. The amount is limited, because
# programs like `yes` never stop.
discard_input() {
  [ ! -p /dev/stdin ] || head -c 100000000 > /dev/null
}

# option FLAG WORDS...: prints the value of an option.
option() {
  flag=$1
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      "$flag") echo "$2" && return 0 ;;
      "$flag"=*) echo "${1#*=}" && return 0 ;;
    esac
    shift
  done
}

# group NAME: adds a group. Fails if it exists.
group() {
  ! grep -q "^$1:" $etc/group || return 1
  echo "$1:x:$(($(wc -l < $etc/group) + 900)):" >> $etc/group
}

# account NAME HOME: adds a user and its group. Fails if the user exists.
account() {
  ! grep -q "^$1:" $etc/passwd || return 1
  id=$(($(wc -l < $etc/passwd) + 900))
  echo "$1:x:$id:$id::${2:-/home/$1}:/sbin/nologin" >> $etc/passwd
  grep -q "^$1:" $etc/group || echo "$1:x:$id:" >> $etc/group
}

# add_account WORDS...: useradd, adduser, groupadd and addgroup.
add_account() {
  name='' second='' home='' with_home=no with_group=no lenient=no kind=account
  case $me in group* | addgroup) kind=group ;; adduser) with_home=yes ;; esac
  while [ $# -gt 0 ]; do
    case $1 in
      --home | --home-dir | -d) home=$2 && shift ;;
      --home=* | --home-dir=*) home=${1#*=} ;;
      --create-home) with_home=yes ;;
      --no-create-home | -M | -H) with_home=no ;;
      --force) lenient=yes ;;
      --system) [ $me = useradd ] || [ $me = groupadd ] || lenient=yes ;;
      --gid | --ingroup | -g) with_group=yes && shift ;;
      --gid=* | --ingroup=* | --no-user-group) with_group=yes ;;
      --uid | --gecos | --comment | --shell | --groups | --password | --base-dir | --expiredate | --inactive) shift ;;
      --skel | --key | --conf | --firstuid | --lastuid | --root | --prefix) shift ;;
      --*) ;;
      -*)
        case $1 in -*m*) with_home=yes ;; esac
        case $1 in -*N*) with_group=yes ;; esac
        case $1 in -*f*) [ $kind = account ] || lenient=yes ;; esac
        case $1 in -*g) with_group=yes ;; esac
        case $kind$1 in account-*[bcdefgGhkKpRsuZ] | group-*[gKpR]) shift ;; esac
        ;;
      *) if [ -z "$name" ]; then name=$1; else second=$1; fi ;;
    esac
    [ $# -eq 0 ] || shift
  done
  # `adduser USER GROUP` only adds a member.
  [ -z "$second" ] || return 0
  if [ $me = useradd ] && [ $with_group = no ] && grep -q "^$name:" $etc/group && ! grep -q "^$name:" $etc/passwd; then
    echo "useradd: group $name exists - if you want to add this user to that group, use -g." >&2
    return 9
  fi
  had_group=$(grep "^$name:" $etc/group)
  if ! $kind "$name" "$home"; then
    [ $lenient = no ] || return 0
    echo "$me: '$name' already exists" >&2
    return 9
  fi
  # On Debian and Ubuntu, a system user gets a group of its own only with `--group`.
  case "$called_as " in
    *' --gro'*) ;;
    'adduser '*'--system '*) [ -n "$had_group" ] || ! grep -qsw yum $dir/absent || sed -i "/^$name:/d" $etc/group ;;
  esac
  [ $kind = group ] || [ $with_home = no ] || [ -d "${home:=/home/$name}" ] || { mkdir -p "$home" && chown "$name:" "$home" 2> /dev/null; } || :
}

# domain_name: prints the machine's name. Names that AWS chooses have a domain.
domain_name() {
  name=$(cat $etc/hostname)
  region=$(cat $dir/metadata/meta-data/placement/region 2> /dev/null)
  case $name in
    *.*) echo "$name" ;;
    ip-*) case $region in us-east-1) echo "$name.ec2.internal" ;; *) echo "$name.$region.compute.internal" ;; esac ;;
    *) echo "$name" ;;
  esac
}

# print_field LABEL VALUE: prints a line of `lsb_release`.
print_field() {
  if [ $labels = yes ]; then printf '%s:\t%s\n' "$1" "$2"; else echo "$2"; fi
}

# disks WORDS...: prints the disks of the machine like `lsblk`.
disks() {
  for disk in $dir/nvme/nvme0n1 $dir/nvme/*; do
    [ "${disk##*/}" != '*' ] || continue
    case " $* " in
      *' NAME '* | *=NAME' '*) echo "${disk##*/}" ;;
      *) echo "${disk##*/} 259:0    0    8G  0 disk" ;;
    esac
  done
}

# add_partitions WORDS...: adds two partitions to each disk in the arguments, because scripts wait for their devices.
add_partitions() {
  for disk in "$@"; do
    case $disk in /dev/*) [ -b "$disk" ] || continue ;; *) continue ;; esac
    # Scripts may have followed a link to the NVMe device, whose partitions have a `p` in their names.
    for suffix in 1 2 p1 p2; do [ -e "$disk$suffix" ] || cp -a "$disk" "$disk$suffix"; done
  done
}

# file_system WORDS...: `blkid`, `lsblk` and `file`. Devices are empty until the script formats them.
file_system() {
  device=''
  for word in "$@"; do case $word in /dev/*) device=$word ;; esac; done
  [ $me != file ] || [ -n "$device" ] || real "$@"
  log_call machine "$@"
  type=$(sed -n "s|^$device ||p" $dir/formatted 2> /dev/null | tail -n 1)
  id=00000000-0000-0000-0000-000000000001
  if [ -z "$device" ]; then
    [ $me = blkid ] || disks "$@"
    return 0
  fi
  case "$me-$type $*" in
    blkid-\ *) return 2 ;;
    file-\ *) echo "$device: data" ;;
    file-*) echo "$device: Linux $type filesystem data, UUID=$id" ;;
    lsblk-\ *) echo ;;
    *UUID*) echo "$id" ;;
    *TYPE*) echo "$type" ;;
    *) echo "$device: UUID=\"$id\" TYPE=\"$type\"" ;;
  esac
}

# log_missing FILE...: logs files of the agent that a script needs, but that do not exist. The script's own message may
# be hidden.
log_missing() {
  for file in "$@"; do
    case $file in /*nomad*.hcl | /*nomad*.json | /*nomad*.service | /*nomad*.sh) [ -e "$file" ] || echo "$file" >> $dir/missing-files ;; esac
  done
}

# print_if_made_up FILE: prints a file if a shim made up its content. Fails otherwise.
print_if_made_up() {
  case $(head -c 9 "$1" | tr -d '"') in stand-in*) cat "$1" ;; *) return 1 ;; esac
}
