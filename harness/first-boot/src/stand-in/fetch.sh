
# Downloads.

# host_of URL: prints the host of an address.
host_of() {
  set -- "${1#*://}"
  set -- "${1%%/*}"
  set -- "${1##*@}"
  echo "${1%:*}"
}

# get URL FILE: downloads a file, or prints it if no file is named. Sets `code` to the status of the answer.
get() {
  code=200 given=''
  case $(host_of "$1") in
    169.254.169.254 | instance-data | instance-data.* | *fd00:ec2*)
      note machine "$1"
      metadata "$1"
      ;;
    127.0.0.1 | localhost | "$(cat $dir/address)" | *.service.consul | "$(server_of "$1")")
      note agent "$1"
      text=$(agent_api "$1")
      ;;
    *)
      note download "$1"
      given=$(given "${1%%\?*}")
      text=$(site "$1")
      ;;
  esac
  if [ $me = wget ]; then
    [ $headers = no ] || headers "$1" | sed 's/^/  /' >&2
  elif [ $headers != no ]; then
    # The dot keeps the empty line at the end.
    before=$(headers "$1" && echo && echo .) before=${before%.}
    case $headers in only) given='' text=$before ;; *) text=$before$text ;; esac
  fi
  if [ "$code" -ge 400 ] && [ $fails = yes ]; then return 22; fi
  [ $exists = no ] || return 0
  case $2 in
    # The image already has this program.
    */bin/*) [ ! -x "$2" ] || made_up "$2" > /dev/null || return 0 ;;
  esac
  case $2 in
    '' | -) if [ -n "$given" ]; then cat "$given"; else printf '%s' "$text"; fi ;;
    *) if [ -n "$given" ]; then cat "$given" > "$2"; else printf '%s' "$text" > "$2"; fi || return 23 ;;
  esac
}

# server_of URL: prints the host of an address if it is one of the servers.
server_of() {
  host=$(host_of "$1")
  case " $(tr '\n' ' ' < $dir/servers)" in *" $host "*) echo "$host" ;; *) echo none ;; esac
}

# redirected URL: prints where an address leads. GitHub redirects from the latest release to its version.
redirected() {
  case $1 in */releases/latest) echo "${1%latest}tag/v0.0.0" ;; *) echo "$1" ;; esac
}

# headers URL: prints the first lines of an answer.
headers() {
  case $code in 200) reason=OK ;; 401) reason=Unauthorized ;; *) reason='Not Found' ;; esac
  echo "HTTP/1.1 $code $reason"
  [ "$(redirected "$1")" = "$1" ] || echo "location: $(redirected "$1")"
}

# written FORMAT URL: prints what `curl --write-out` adds to the answer.
written() {
  address=$(redirected "$2" | sed 's/[&|\\]/\\&/g')
  printf '%b' "$(printf '%s' "$1" | sed "s|%{http_code}|$code|g; s|%{response_code}|$code|g
    s|%{url_effective}|$address|g; s|%{redirect_url}|$address|g; s|%{[a-z_]*}|0|g")"
}

# given ADDRESS: prints the path of the real content, if it is known for this address or its end.
given() {
  while read -r address file; do
    case $1 in *"$address") echo "$file" && return ;; esac
  done < $dir/given/index
}

# site URL: prints what a website would answer: a stand-in, or a text in the form that scripts parse.
site() {
  case $1 in
    *//checkpoint-api.hashicorp.com/*) printf '{"product":"%s","current_version":"0.0.0"}' "$(last_of "$1")" ;;
    *//api.github.com/*/releases*) printf '{\n  "tag_name": "v0.0.0",\n  "name": "v0.0.0"\n}' ;;
    *//checkip.amazonaws.com* | *//ifconfig.* | *//icanhazip.com* | *//ipinfo.io/ip* | *//api.ipify.org* | *//ipecho.net/*)
      cat $dir/address
      ;;
    *//releases.hashicorp.com/*/index.json) printf '{"versions":{"0.0.0":{"version":"0.0.0"}}}' ;;
    *SHA256SUMS)
      name=${1##*/}
      for arch in amd64 arm64; do
        zip=${name%_SHA256SUMS}_linux_$arch.zip
        echo "$(printf 'stand-in for %s' "$zip" | sha256sum | cut -d ' ' -f 1)  $zip"
      done
      ;;
    *) printf 'stand-in for %s' "$(last_of "$1")" ;;
  esac
}

# file_of URL: prints the name of the file in which a program saves an address. Only wget decodes it.
file_of() {
  if [ $me = wget ]; then last_of "$1" | sed 's/%2[Bb]/+/g; s/%20/ /g'; else last_of "$1"; fi
}

# unused FILE: prints the name of the file that wget writes. It does not overwrite files.
unused() {
  one=$1 count=0
  while [ $kept = no ] && [ -e "$one" ]; do
    count=$((count + 1))
    one=$1.$count
  done
  echo "$one"
}

# short_options WORD NEXT: reads several short options in one word, e.g. `-fsSLo`. The first one with a value uses the rest
# of the word, or the next word. Returns 1 if it uses the next word.
short_options() {
  rest=${1#-} next=$2
  while [ -n "$rest" ]; do
    letter=${rest%"${rest#?}"} rest=${rest#?}
    case $me in
      curl)
        case $letter in
          O) named=yes ;;
          f) fails=yes ;;
          I) headers=only ;;
          i) headers=also ;;
          [AbcCdDeEFHKmoPQrtTuUwxXyYz]) ;;
          *) continue ;;
        esac
        case $letter in [OfIi]) continue ;; esac
        ;;
      *)
        case $letter in
          N | c) kept=yes && continue ;;
          S) headers=also && continue ;;
          [aeiBtOTwQPUlARDIXo]) ;;
          # These have two letters: -nv, -nc, -nd.
          n) [ "${rest%"${rest#?}"}" != c ] || kept=yes && return 0 ;;
          *) continue ;;
        esac
        ;;
    esac
    value=${rest:-$next}
    case $me-$letter in
      curl-o | wget-O) to=$value ;;
      curl-w) format=$value ;;
      wget-P) folder=$value ;;
      curl-H) header "$value" ;;
    esac
    [ -z "$rest" ] || return 0
    return 1
  done
}

# header TEXT: notes whether a request for metadata has a token, as in version 2 of the service.
header() {
  case $(printf '%s' "$1" | tr 'A-Z' 'a-z' | tr -d ' ') in x-aws-ec2-metadata-token:?*) token=yes ;; esac
}

# long_option NAME NEXT: reads an option with a long name. Returns 1 if it uses the next word.
long_option() {
  case $1 in
    --*=*) value=${1#*=} next=0 ;;
    *) value=$2 next=1 ;;
  esac
  case ${1%%=*} in
    --output | --output-document) to=$value ;;
    --write-out) format=$value ;;
    --output-dir | --directory-prefix) folder=$value ;;
    --header) header "$value" ;;
    --url) urls="$urls $value" ;;
    --remote-name | --remote-name-all) named=yes && return 0 ;;
    --fail | --fail-with-body) fails=yes && return 0 ;;
    --timestamping | --continue | --no-clobber) kept=yes && return 0 ;;
    --head) headers=only && return 0 ;;
    --include | --server-response) headers=also && return 0 ;;
    --spider) exists=yes && return 0 ;;
    --request | --data* | --form* | --max-time | --retry | --retry-delay | --retry-max-time | --connect-timeout | --user | --user-agent | --cacert | --cert | --cert-type | --key | --tries | --timeout | --proto | --proto-default | --proxy | --noproxy | --resolve | --cookie | --cookie-jar | --referer | --upload-file | --range | --limit-rate | --max-redirs | --unix-socket | --interface | --ciphers | --output-file | --append-output | --password | --wait | --waitretry | --ca-certificate | --certificate | --private-key | --post-data | --post-file | --http-user | --http-password | --level | --dump-header | --config | --max-filesize | --speed-time | --speed-limit | --aws-sigv4 | --oauth2-bearer) ;;
    *) return 0 ;;
  esac
  return $next
}

# is_plain_word TEXT: succeeds for a word like `none`, which scripts pass instead of an address to skip a download.
is_plain_word() {
  case $1 in localhost | *[!A-Za-z]*) return 1 ;; esac
}

# fetch WORDS...: curl and wget.
fetch() {
  urls='' to='' format='' folder='' named=no kept=yes fails=no token=no headers=no exists=no
  [ "$me" = curl ] || named=yes kept=no fails=yes
  while [ $# -gt 0 ]; do
    taken=0
    case $1 in
      --?*) long_option "$1" "$2" || taken=1 ;;
      -?*) short_options "$1" "$2" || taken=1 ;;
      *) urls="$urls $1" ;;
    esac
    shift
    [ $taken = 0 ] || [ $# -eq 0 ] || shift
  done
  [ -z "$folder" ] || mkdir -p "$folder"
  result=0
  for url in $urls; do
    if is_plain_word "$url"; then
      echo "$me: cannot resolve host: $url" >&2
      result=6 code=000
      continue
    fi
    # The default is HTTP.
    case $url in *://*) ;; *) url=http://$url ;; esac
    into=$to
    [ -n "$to" ] || [ $named = no ] || into=$(unused "${folder:+$folder/}$(file_of "$url")")
    [ -z "$to" ] || [ "$to" = - ] || into=${folder:+$folder/}$to
    get "$url" "$into" || result=$?
  done
  [ -z "$format" ] || written "$format" "$url"
  case $me-$result in *-0 | curl-*) ;; wget-6) result=4 ;; *) result=8 ;; esac
  return $result
}
