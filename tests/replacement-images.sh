#!/usr/bin/env bash
# Runs the images `promtail` and `alloy` with real Compose, in the ways that people harden and mount them. Each service
# must keep its backlog across a recreation, and `docker exec` must reach its node. Needs root.
# shellcheck disable=SC2317 # await and trap call functions by name
set -euo pipefail
source=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d /tmp/weir-images.XXXXXX)
engine=$work/$(basename "$work")
# shellcheck disable=SC2034 # for stand-ins.sh
socket=$engine/api.sock example=standalone
export COMPOSE_PROJECT_NAME=weir COMPOSE_FILE=$work/compose.yaml
umask 022

docker() { "$source/tests/isolated-engine.sh" docker-26 "$engine" cli "$@"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

finish() {
  local status=$?
  set +e
  [ "$status" = 0 ] || docker compose logs --tail 8
  "$source/tests/isolated-engine.sh" docker-26 "$engine" stop
  rm -rf --one-file-system "$work"
  exit "$status"
}

await() {
  local limit=$((SECONDS + 240)) output
  until output=$("$@" 2>&1); do
    [ "$SECONDS" -lt "$limit" ] || fail "$*: $output"
    sleep 1
  done
}

# get SERVICE URL
get() { docker exec "weir-$1-1" wget -q -O - "$2"; }
has_read() { get "$1" "127.0.0.1:$2/metrics" | grep '^loki_source_file_read_lines_total.* 1$'; }
is_stored() { get loki "127.0.0.1:12345/loki/api/v1/query_range?query=%7Bjob=%22$1%22%7D" | grep "line of $1"; }

trap finish EXIT
"$source/tests/isolated-engine.sh" docker-26 "$engine" start
# shellcheck source=/dev/null
. "$source/deploy/compose/stand-ins.sh"
for name in promtail alloy; do docker build -q --target "$name" -t "weir:$name" "$work/source" > /dev/null; done

mkdir "$work/input"
cat > "$work/input/promtail.yaml" << 'END'
server: {http_listen_port: 9080}
positions: {filename: /tmp/positions.yaml}
clients: [{url: "http://loki:3100/loki/api/v1/push"}]
scrape_configs: [{job_name: app, static_configs: [{labels: {job: "${JOB}", __path__: "/input/${JOB}.log"}}]}]
END
cat > "$work/input/config.alloy" << 'END'
// Only this block, a habit from Promtail, opens the port to other containers.
server {
	http {
		listen_address = "0.0.0.0"
		listen_port    = 12345
	}
}

loki.source.file "app" {
	targets    = [{__path__ = "/input/alloy.log", job = "alloy"}]
	forward_to = [loki.write.default.receiver]
}

loki.write "default" {
	endpoint { url = "http://loki:3100/loki/api/v1/push" }
}
END
cat > "$work/input/store.alloy" << 'END'
loki.source.api "push" {
	http { listen_port = 3100 }
	forward_to = [loki.write.store.receiver]
}

loki.write "store" {
	endpoint { url = "http://127.0.0.1:12345/loki/api/v1/push" }
}
END
cat > "$COMPOSE_FILE" << 'END'
x-promtail: &promtail
  image: weir:promtail
  command: -config.file=/input/promtail.yaml -config.expand-env=true
  volumes: [./input:/input:ro]
services:
  capless: {<<: *promtail, environment: [JOB=capless], cap_drop: [ALL]}
  user: {<<: *promtail, environment: [JOB=user], user: "1000:1000", init: true}
  tmp: {<<: *promtail, environment: [JOB=tmp], volumes: [./input:/input:ro, tmp:/tmp]}
  lib: {<<: *promtail, environment: [JOB=lib], volumes: [./input:/input:ro, lib:/var/lib]}
  alloy:
    <<: *promtail
    image: weir:alloy
    user: "473"
    command: run /input/config.alloy
  loki: {<<: *promtail, image: "weir:alloy", command: run /input/store.alloy --store.enabled}
volumes: {tmp: {}, lib: {}}
END

declare -A storage=(
  [capless]=/var/lib/weir/weir-tmp-positions.yaml [user]=/var/lib/weir/weir-tmp-positions.yaml [tmp]=/tmp/weir
  [lib]=/var/lib/weir-tmp-positions.yaml [alloy]=/var/lib/weir/weir-data-alloy
)
for service in "${!storage[@]}"; do echo "line of $service" > "$work/input/$service.log"; done
docker compose up -d "${!storage[@]}"
for service in "${!storage[@]}"; do
  await has_read "$service" "$([ "$service" = alloy ] && echo 12345 || echo 9080)"
  docker exec "weir-$service-1" test -e "${storage[$service]}/spool/spool.db" || fail "the spool of $service"
done

# The log names the same command as the login page.
# shellcheck disable=SC2016 # backticks of the message
command=$(docker compose logs alloy | grep -o '`docker exec [^`]*`' | tr -d '`')
token=$($command)

# From here on, only the spools have the lines.
docker compose stop -t 120
[ -z "$(docker ps -a --format '{{.Status}}' | sed '/^Exited (0)/d')" ] || fail "a stop: $(docker ps -a)"
rm "$work"/input/*.log
docker compose up -d --force-recreate
for service in "${!storage[@]}"; do await is_stored "$service"; done
await docker exec weir-user-1 weir status
await docker exec weir-capless-1 weir health
[[ $(docker exec weir-user-1 weir giveback promtail 2>&1) = *"original image"* ]] || fail "the advice of a giveback"
docker exec weir-loki-1 wget -q -O /dev/null --header "Authorization: Bearer $token" alloy:12345/api/v1/overview \
  || fail "the token of the first container"
