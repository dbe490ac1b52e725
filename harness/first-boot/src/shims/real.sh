
# With `--real-packages`, a program has a shim only if it is installed, and most programs have none.

# adopt FILE: moves a program to where `real` finds it, and puts a shim in its place.
adopt() {
  [ -f "$1" ] && [ -w "${1%/*}" ] || return 0
  { read -r _ && read -r second_line; } < "$1" || second_line=''
  case $second_line in '# Shim for'*) return 0 ;; esac
  case ${1##*/} in
    nomad | consul | vault)
      version=$(CHECKPOINT_DISABLE=1 "$1" version 2> /dev/null | sed -n '1s/^[A-Za-z]* v//p')
      # It is for another architecture, or no program at all.
      [ -n "$version" ] || return 0
      echo "$version" > "$dir/${1##*/}-version"
      ;;
  esac
  if [ -L "$1" ]; then ln -sf "$(readlink -f "$1")" "$dir/real/${1##*/}"; else mv -f "$1" $dir/real/; fi
  install $dir/shim "$1"
}

adopt_all() {
  for name in $(cat $dir/real-packages); do
    for folder in /usr/local/bin /usr/sbin /usr/bin; do adopt "$folder/$name"; done
  done
}

# run_real WORDS...: runs the real program, and sets `code`. Its messages are also in the file `$errors`.
run_real() {
  errors=$(mktemp) code=0
  (export REHEARSE_INSIDE=yes && real "$@") 2> "$errors" || code=$?
  cat "$errors" >&2
  [ $code != 0 ] && [ $me != dpkg ] && [ $me != rpm ] || return 0
  note_failure "$(grep -m 1 -E '^(E|Error|dpkg|curl):|ERROR' "$errors" || echo "it ended with $code")"
}

# is_answered_here WORDS...: whether curl or wget asks AWS, an agent, or for a file of `--download`.
is_answered_here() {
  for word in "$@"; do
    case $word in --url=*) ;; -*) continue ;; *[.:/]*) ;; *) continue ;; esac
    [ "$(site_of "$word")" = internet ] && [ -z "$(known_file "${word%%\?*}")" ] || return 0
  done
  return 1
}

if [ -e $dir/real-packages ]; then
  # Programs that a package manager or cloud-init itself needs.
  [ -z "$REHEARSE_INSIDE" ] || [ ! -s "$dir/real/$me" ] || real "$@"
  case $me in ip | blkid | mount | systemctl) ! grep -qsx cloud-init /proc/$PPID/comm || real "$@" ;; esac
  case "$me $1 $2" in
    'shim '*) adopt_all && exit ;;
    'apt '* | 'apt-get '* | 'dpkg '* | 'dnf '* | 'yum '* | 'rpm '*)
      log_call install "$@"
      run_real "$@"
      case "$me $* " in apt*' update '* | *' --print-'*) exit $code ;; esac
      adopt_all
      case $me in apt*) start_installed "$@" ;; esac
      exit $code
      ;;
    'unzip '* | 'tar '*)
      run_real "$@"
      folder=$(option -d "$@")$(option -C "$@")
      for name in nomad consul vault; do adopt "${folder:-.}/$name"; done
      # The AWS CLI that this would install could not reach AWS.
      [ ! -f "${folder:-.}/aws/install" ] || program install "${folder:-.}/aws"
      exit $code
      ;;
    'curl '* | 'wget '*)
      if ! is_answered_here "$@"; then
        run_real "$@"
        for word in "$@"; do
          case $word in http*://*) log_call download "$word" ;; *) continue ;; esac
          [ $code != 0 ] || ! grep -qsxF "$word" $dir/not-found || note_failure 'the server answered 404'
        done
        exit $code
      fi
      ;;
    'nomad fmt '* | 'nomad -autocomplete'* | 'consul tls '*) real "$@" ;;
    'systemctl '* | 'service '*)
      for file in /usr/local/bin/nomad /usr/bin/nomad /opt/nomad/bin/nomad /opt/nomad/nomad; do adopt $file; done
      ;;
  esac
fi
