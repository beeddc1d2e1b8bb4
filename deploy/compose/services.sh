#!/usr/bin/env bash
# Deploys, breaks and repairs a project with real Compose in an isolated engine. After each step, the check must have
# the expected result, and must not pass while `docker compose ps` shows a container that does not work.
#   deploy/compose/services.sh WEIR    needs root, and WEIR_DOCKER_26 from tests/unpack-docker.sh
# shellcheck disable=SC2317 # trap calls a function by name
set -euo pipefail
binary=$(realpath "${1:?usage: deploy/compose/services.sh WEIR}")
isolated=$(cd "$(dirname "$0")/../.." && pwd)/tests/isolated-engine.sh
work=$(mktemp -d /tmp/weir-services.XXXXXX)
engine=$work/$(basename "$work")
address=127.0.0.1:$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
cd "$work"

docker() { "$isolated" docker-26 "$engine" cli "$@"; }
compose() { docker compose --progress quiet "$@"; }
weir() { "$binary" "$@" --addr "$address"; }

finish() {
  local status=$?
  set +e
  [ "$status" = 0 ] || { compose ps -a; cat check; }
  [ -z "${node:-}" ] || { kill "$node"; wait "$node"; }
  "$isolated" docker-26 "$engine" stop
  rm -rf --one-file-system "$work"
  exit "$status"
}

fail() { echo "FAILED: $*" >&2; exit 1; }

list_broken() {
  compose ps -a --format '{{.Service}} {{.State}} {{.ExitCode}} {{.Health}}' |
    grep -vE ' running 0 ?(healthy)?$|^assets exited 0' || true
}

# expect EXIT_CODE STEP
expect() {
  local limit=$((SECONDS + 60)) broken code
  while :; do
    broken=$(list_broken) code=0
    weir services shop --check > check 2>&1 || code=$?
    [[ $code != 0 || -z $broken || $broken != "$(list_broken)" ]] || fail "$2: the check passes beside $broken"
    [ "$code" != "$1" ] || break
    [ "$SECONDS" -lt "$limit" ] || fail "$2: the check exits with $code"
    sleep 1
  done
  echo "ok  $2"
}

cat > compose.yaml << 'END'
name: shop
x-box: &box {image: box, network_mode: none, stop_grace_period: 1s}
services:
  web:
    <<: *box
    command: [sh, -c, '${WEB:-until rm /tmp/crash 2> /dev/null; do sleep 1; done; exit 1}']
    scale: 2
  db:
    <<: *box
    command: [sh, -c, '${DB:-sleep 3600}']
    restart: always
    healthcheck: {test: '${HEALTH:-true}', interval: 2s, retries: 1, start_period: '${PERIOD:-0s}'}
  assets:
    <<: *box
    command: [sh, -c, 'until [ -e /flags/built ]; do sleep 1; done']
    volumes: ['./flags:/flags']
END
mkdir flags
echo "discovery.docker \"all\" { host = \"unix://$engine/api.sock\" }" > config.alloy

trap finish EXIT
"$isolated" docker-26 "$engine" start
"$binary" run config.alloy --storage.path=data "--server.http.listen-addr=$address" > weir.log 2>&1 &
node=$!

compose up -d
expect 0 "the first deploy"
compose down
touch flags/built
compose up -d
docker wait shop-assets-1 > /dev/null
expect 0 "a job that was interrupted has finished"
compose run --rm web false || true
compose restart db
expect 0 "a failed one-off run and a restart"
! weir alerts | grep '^firing.*Container' || fail "routine has raised an alert"

docker exec shop-web-2 touch /tmp/crash
expect 1 "one of two replicas has crashed"
WEB=true compose up -d web
expect 1 "both replicas of a server end with 0"
compose up -d web
expect 0 "a rollback"
compose pause db
expect 1 "a paused container"
compose unpause db
HEALTH=false PERIOD=1h compose up -d db
expect 2 "a health check that has not passed"
HEALTH=false compose up -d db
expect 1 "a health check that fails"
DB=false compose up -d db
expect 1 "a crash loop"
compose up -d
expect 0 "the repair"
