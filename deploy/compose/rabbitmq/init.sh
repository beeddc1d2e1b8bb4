#!/bin/sh
# Adds the group of the Docker socket and the passwords of the brokers and Grafana to .env, and writes the file token.
set -eu
cd "$(dirname "$0")"
# shellcheck source=/dev/null
. ../settings.sh

close_folder
add_docker_group
add WEIR_BROKER_PASSWORD "$(generate_secret)"
add WEIR_ERLANG_COOKIE "$(generate_secret)"
[ -s token ] || generate_secret > token
chmod 644 token
echo "The token for http://127.0.0.1:12345/ is $(cat token)"
add_grafana_password
