#!/usr/bin/env bash
# Installs the programs that the tests start, where they are absent. test.sh calls it.
#   tests/install.sh MODE     the argument of test.sh: fast, slow, simulations and analyzers need fewer programs
# Debian's packages go into a layer that only tests/layer.sh shows: the exit code is 3 then. Where there can be no layer,
# as in a container without privileges, they go into the system. No service of them is started or stays enabled.
# A user who may not install is told what is missing, and the tests that need it are skipped.
set -uo pipefail
export PATH=$PATH:/usr/sbin:/sbin

missing=()
# need PROGRAM_OR_PATH PACKAGE
need() { [[ $1 = /* && -e $1 ]] || command -v "$1" > /dev/null || missing+=("$2"); }

# A contributor's run goes on and skips the tests. CI must not pass without them.
report_failure() {
  echo "could not install $1"
  [ -z "${CI:-}" ] || exit 1
}

need_docker_26() {
  local folder=${WEIR_DOCKER_26:-${XDG_CACHE_HOME:-$HOME/.cache}/weir/docker-26}
  if [ -z "${WEIR_LAYER:-}" ] && [ ! -d "$folder" ] && [ "$(id -u)" = 0 ] && grep -qx ID=debian /etc/os-release; then
    echo "unpacking Docker 26 into $folder"
    "$(dirname "$0")/unpack-docker.sh" "$folder" || report_failure "Docker 26"
  fi
}

# need_conda PROGRAM FOLDER PACKAGE…: for programs that Debian does not package. Does nothing without micromamba.
need_conda() {
  local folder=${XDG_CACHE_HOME:-$HOME/.cache}/weir/$2
  if [ -z "${WEIR_LAYER:-}" ] && [ ! -x "$folder/bin/$1" ] && ! command -v "$1" > /dev/null \
    && command -v micromamba > /dev/null; then
    echo "installing from conda-forge into $folder: ${*:3}"
    micromamba create -y -q -p "$folder" --override-channels -c conda-forge "${@:3}" > /dev/null || report_failure "$1"
  fi
}

need /usr/share/zoneinfo tzdata
if [[ ! ${1:-all} =~ ^(fast|slow|simulations|analyzers)$ ]]; then
  need dockerd docker.io
  need podman podman
  need busybox busybox-static
  need curl curl
  need iptables iptables
  need ip iproute2
  need nft nftables
  need pg_ctlcluster postgresql
  need /lib/systemd/systemd-journald systemd
  need /lib/systemd/systemd-journal-remote systemd-journal-remote
  need rabbitmq-server rabbitmq-server
  need prometheus-process-exporter prometheus-process-exporter
  need prometheus-node-exporter prometheus-node-exporter
  need prometheus-blackbox-exporter prometheus-blackbox-exporter
  need prometheus-pushgateway prometheus-pushgateway
  need promtool prometheus
  need prometheus-alertmanager prometheus-alertmanager
  need /usr/sbin/nginx nginx
  need caddy caddy
  need /usr/sbin/haproxy haproxy
  need tinyproxy tinyproxy-bin
  need kcat kcat
  need debootstrap debootstrap
  need systemd-nspawn systemd-container
  need logrotate logrotate
  need tmux tmux
  need faketime faketime
  need chromium chromium
  need npm npm
  need javac default-jdk-headless
  need /usr/share/mkdocs/themes/material mkdocs-material
  need shellcheck shellcheck
  need pyflakes3 pyflakes3
  need gcc gcc
  need /usr/include/zlib.h zlib1g-dev
  need /usr/lib/python3/dist-packages/yaml python3-yaml

  need_docker_26
  need_conda kube-apiserver kubernetes kubernetes-server etcd
  need_conda helm helm kubernetes-helm=4.2.0
  need_conda actionlint actionlint actionlint=1.7.12
elif [[ $1 =~ ^(fast|slow)$ && -n ${CI:-} ]]; then
  # A contributor's run may skip the tests that write journal files or rotate logs. In CI, a skip is a failure.
  need logrotate logrotate
  need /lib/systemd/systemd-journal-remote systemd-journal-remote
fi
[ "${#missing[@]}" -gt 0 ] || exit 0

as_root=()
if [ "$(id -u)" != 0 ]; then
  as_root=(sudo)
  # Only a member of the group is asked for a password.
  if ! sudo -n true 2> /dev/null && ! { [ -t 0 ] && [[ " $(id -Gn) " = *" sudo "* ]] && sudo -v; }; then as_root=(false); fi
fi
if [ "${as_root[*]}" = false ] || ! command -v apt-get > /dev/null; then
  echo "These packages of Debian are missing, and this user cannot install them: ${missing[*]}"
  echo "The tests that need them are skipped."
  exit 0
fi

layer=$(dirname "$0")/layer.sh
if [ -z "${WEIR_LAYER:-}" ] && "$layer" sh -c 'command -v dotnet && dpkg-query -W dpkg' > /dev/null; then
  "$layer" --keep "$0" "$@" && exit 3
  exit 1
fi

# The links that make systemd or init start a service.
enabled() { find /etc/systemd /etc/rc?.d -type l \( -path '*.wants/*' -o -path '/etc/rc?.d/S*' \) 2> /dev/null | sort; }
packages() { dpkg-query -W -f '${Package}\n' | sort; }
links_before=$(enabled)
packages_before=$(packages)

# While this file says 101, Debian starts no service. One that is there is the administrator's.
policy=/usr/sbin/policy-rc.d
[ ! -e "$policy" ] || policy=""
clean_up() {
  [ -z "$policy" ] || "${as_root[@]}" rm -f "$policy"
  comm -13 <(echo "$links_before") <(enabled) | xargs -r -d '\n' "${as_root[@]}" rm -f
}
trap clean_up EXIT
[ -z "$policy" ] || printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" sh -c "cat > $policy && chmod 755 $policy" || exit

echo "installing into ${WEIR_LAYER:-the system}, without starting or enabling a service: ${missing[*]}"
apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq)
if ! { "${apt[@]}" update && "${apt[@]}" install -y --no-install-recommends "${missing[@]}" > /dev/null; }; then
  echo "could not install ${missing[*]}: install them by hand and run again"
  exit 1
fi

if [ -n "${WEIR_LAYER:-}" ]; then
  apt-get clean
  echo "To remove them again: sudo rm -r $WEIR_LAYER"
  exit 0
fi

record=$(cd "$(dirname "$0")/.." && pwd)/artifacts/installed-packages.txt
mkdir -p "$(dirname "$record")"
comm -13 <(echo "$packages_before") <(packages) >> "$record"
echo "To remove them again, with their settings in /etc: xargs -o -a $record sudo apt-get purge"
