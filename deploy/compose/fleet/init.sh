#!/bin/sh
# Adds the group of the Docker socket and Grafana's password to .env, and prints the password.
set -eu
cd "$(dirname "$0")"
# shellcheck source=/dev/null
. ../settings.sh

add_docker_group
add_grafana_password
