#!/bin/sh
# Prints the path of each named program. Fails if one is not found. Options are ignored.
set -f
IFS=:
status=0
for name in "$@"; do
  case $name in
    -*) continue ;;
    */*) [ -f "$name" ] && [ -x "$name" ] && echo "$name" && continue ;;
    *) for folder in $PATH; do [ -f "$folder/$name" ] && [ -x "$folder/$name" ] && echo "$folder/$name" && continue 2; done ;;
  esac
  status=1
done
exit $status
