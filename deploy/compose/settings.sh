# shellcheck shell=sh
# The init.sh of an example reads this file, in the example's folder. Settings that are already there stay.

generate_secret() { od -An -N24 -tx1 /dev/urandom | tr -d ' \n'; }

# add NAME VALUE: adds a setting to .env, unless it has one of that name.
add() {
  [ -e .env ] || (umask 077 && : > .env)
  chmod 600 .env
  [ -z "$(tail -c 1 .env)" ] || echo >> .env
  grep -q "^$1=" .env || echo "$1=$2" >> .env
}

get() { sed -n "s/^$1=//p" .env; }

# The group of the Docker socket has another id on each host.
add_docker_group() {
  group=$(stat -L -c %g /var/run/docker.sock)
  add DOCKER_GROUP "$group"
}

add_grafana_password() {
  add GRAFANA_PASSWORD "$(generate_secret)"
  echo "Sign in to http://127.0.0.1:3000/ as admin, with the password $(get GRAFANA_PASSWORD)"
}

# Containers run as other users, so a mounted secret must be readable for all. The folder keeps this host's users out.
close_folder() { chmod 700 .; }
