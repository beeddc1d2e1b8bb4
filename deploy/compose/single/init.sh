#!/bin/sh
# Adds the group of the Docker socket, a token and Grafana's password to .env, and prints the last two.
set -eu
cd "$(dirname "$0")"
# shellcheck source=/dev/null
. ../settings.sh

add_docker_group
add WEIR_TOKEN "$(generate_secret)"
echo "The token for http://127.0.0.1:12345/ is $(get WEIR_TOKEN)"
add_grafana_password
