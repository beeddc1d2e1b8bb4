#!/bin/sh
# Stands in for prometheus-config-reloader in Alloy's chart: reloader --watched-dir=FOLDER --reload-url=URL
trap exit TERM
loaded=$(cat "${1#*=}"/*)
while sleep 1; do
  current=$(cat "${1#*=}"/*)
  if [ "$current" != "$loaded" ] && wget -q -O - --post-data '' "${2#*=}"; then loaded=$current; fi
done
