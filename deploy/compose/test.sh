#!/usr/bin/env bash
# Starts an example with real Compose. A container's lines must arrive once, also across a recreation of Weir, the
# status must be green, and no alert may fire.
#   deploy/compose/test.sh EXAMPLE           in an isolated engine, with the images of stand-ins.sh; needs root
#   deploy/compose/test.sh EXAMPLE --pull    on this machine's engine, with the real images
# shellcheck disable=SC2317 # await and trap call functions by name
set -euo pipefail
example=${1:?usage: deploy/compose/test.sh standalone|single|fleet [--pull]} pull=${2:-}
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d /tmp/weir-compose.XXXXXX)
engine=$work/$(basename "$work")
export COMPOSE_PROJECT_NAME=weir-test-$example
umask 022

finish() {
  local status=$?
  set +e
  [ "$status" = 0 ] || { docker compose ps -a; docker compose logs --tail 15; }
  if [ -n "$pull" ]; then docker rm -f "$talker"; docker compose down -v
  else "$source/tests/isolated-engine.sh" docker-26 "$engine" stop
  fi
  rm -rf --one-file-system "$work"
  exit "$status"
}

fail() { echo "FAILED: $*" >&2; exit 1; }

await() {
  local limit=$((SECONDS + 240)) output
  until output=$("$@" 2>&1); do
    [ "$SECONDS" -lt "$limit" ] || fail "$*: $output"
    sleep 2
  done
  echo "after $SECONDS s: $*"
}

compose() { docker compose "$@" > "$work/compose.log" 2>&1 || fail "compose $*: $(tail -30 "$work/compose.log")"; }
get() { docker exec "$talker" wget -q -O - "http://$1"; }
say() { docker exec "$talker" sh -c "seq $1 $2 | sed 's/^/row-/' > /proc/1/fd/1"; }
read_rows() {
  if [ "$example" = standalone ]; then weir logs "container=$talker" --limit 1000
  else get "loki:3100/loki/api/v1/query_range?limit=1000&query=%7Bcontainer=%22$talker%22%7D"
  fi
}
has_rows() { read_rows | grep -o 'row-[0-9]*' | cut -d - -f 2 | sort -n | diff - <(seq "$1") | head -5; }
has_own_log_once() {
  weir logs component=weir job=docker msg=listening && [ "$(weir logs msg=listening | wc -l)" = 1 ]
}
has_own_starts() { [ "$(weir logs component=weir msg=listening | wc -l)" = "$1" ]; }
has_no_follower() { ! docker top "$COMPOSE_PROJECT_NAME-weir-1" | grep 'weir logs'; }
has_samples() { get 'prometheus:9090/api/v1/query?query=up' | grep '"value"'; }

talker=$COMPOSE_PROJECT_NAME-talker
if [ "$example" = standalone ]; then
  collector=weir
  eval "$(sed -n "/^weir() {/,/^}/{s/weir-weir-1/$COMPOSE_PROJECT_NAME-weir-1/;p}" "$source/docs/compose.md")"
elif [ "$example" != fleet ]; then
  collector=weir
  weir() { docker compose exec -T weir weir "$@"; }
else
  collector=agent-1
  weir() { docker compose exec -T writer-1 weir "$@" --token-file /tokens/operator-token; }
fi

if [ -n "$pull" ]; then
  socket=/var/run/docker.sock box=busybox
  cd "$source/deploy/compose/$example"
  trap finish EXIT
else
  socket=$engine/api.sock box=box
  docker() { "$source/tests/isolated-engine.sh" docker-26 "$engine" cli "$@"; }
  trap finish EXIT
  "$source/tests/isolated-engine.sh" docker-26 "$engine" start
  # shellcheck source=/dev/null
  . "$source/deploy/compose/stand-ins.sh"
  cd "$work/source/deploy/compose/$example"
fi

DOCKER_GROUP=$(stat -c %g "$socket")
export DOCKER_GROUP
./init.sh > /dev/null
compose up --build -d
docker run -d --name "$talker" --network "${COMPOSE_PROJECT_NAME}_default" "$box" sleep 3600 > /dev/null
say 1 100
await has_rows 100
[ "$example" != standalone ] || await has_own_log_once
if [ "$example" = standalone ]; then # continues with a configuration file, as in docs/compose.md
  weir logs -f "container=$talker" | true || true # Docker's client dies of the closed pipe
  await has_no_follower
  weir config export > "$work/config.alloy"
  sed "s|- run$|&\n      - /etc/weir/config.alloy|; s|^    volumes:|&\n      - $work/config.alloy:/etc/weir/config.alloy:ro|" compose.yaml > "$work/own.yaml"
  export COMPOSE_FILE=$PWD/compose.yaml:$work/own.yaml
  sed -i '/group_add:/d' "$work/own.yaml" # Compose appends to this list
fi
compose stop "$collector"
say 101 200
compose up -d --force-recreate --no-deps "$collector"
say 201 300
await has_rows 300
await weir status --check
weir status | tee "$work/status"
! grep systemctl "$work/status" || fail "a remedy for systemd"

# The state of the machine is not the example's.
weir alerts > "$work/alerts"
! grep ^firing "$work/alerts" | grep -vE 'DiskSpaceLow|DiskInodesLow|OutOfMemoryKill' || fail "Weir has alerts"
if [ "$example" = standalone ]; then
  await weir services "$COMPOSE_PROJECT_NAME" --check
  await has_own_starts 2
  ! weir status | grep "$COMPOSE_PROJECT_NAME-weir-1 disappeared" || fail "a note about Weir's replaced container"
  ! weir config export || fail "the built-in configuration still runs"
  exit 0
fi

await has_samples
[ "$(docker compose exec -T grafana cat /proc/1/environ | tr '\0' '\n' | sed -n 's/^GF_SECURITY_ADMIN_PASSWORD=//p')" \
  = "$(sed -n 's/^GRAFANA_PASSWORD=//p' .env)" ] || fail "Grafana did not get the password of .env"
rulers=(prometheus:9090)
if [ -n "$pull${WEIR_LOKI:-}" ]; then
  rulers+=(loki:3100/prometheus)
  # The second evaluation sees what the first one has logged.
  has_evaluated_twice() { [ "$(docker compose logs loki | grep 'executing query' | grep -c superuser_login)" -ge 2 ]; }
  await has_evaluated_twice
fi
for ruler in "${rulers[@]}"; do
  get "$ruler/api/v1/alerts" > "$work/alerts"
  ! grep '"firing"' "$work/alerts" || fail "$ruler has alerts"
done
