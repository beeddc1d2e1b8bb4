#!/bin/sh
# Adds this host's name, the group of the Docker socket and a token to .env, and prints the token.
# Settings that are already there stay. A new installation gets the quick image, which builds on a small server.
set -eu
cd "$(dirname "$0")"
group=$(stat -L -c %g /var/run/docker.sock)
[ -s .env ] || echo IMAGE_KIND=quick > .env
chmod 600 .env
[ -z "$(tail -c 1 .env)" ] || echo >> .env

add() { grep -q "^$1=" .env || echo "$1=$2" >> .env; }
add HOST_NAME "$(uname -n)"
add DOCKER_GROUP "$group"
add WEIR_TOKEN "$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')"
echo "The token for http://127.0.0.1:12345/ is $(sed -n 's/^WEIR_TOKEN=//p' .env)"
if grep -qx IMAGE_KIND=quick .env; then
  echo "Using the quick image. To halve Weir's memory and idle CPU, set IMAGE_KIND=native in .env and build again (11 minutes, 5 GiB)."
fi
