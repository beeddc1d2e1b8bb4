#!/usr/bin/env bash
# Runs a command with the packages that tests/install.sh has put into a layer above /etc, /usr and /var.
#   tests/layer.sh COMMAND…          what it writes there is gone when it ends
#   tests/layer.sh --keep COMMAND…   as root; what it writes there stays in the layer
# Only the command sees the layer. The host's own folders do not change. Needs root or sudo, and overlayfs.
set -euo pipefail
layers=${XDG_CACHE_HOME:-$HOME/.cache}/weir/layers

if [ "${1:?usage: tests/layer.sh [--keep] COMMAND…}" != --mount ]; then
  [ -z "${WEIR_LAYER:-}" ] || exec "$@" # it is there already
  # Mounted over, these would take the results of the tests with them.
  for folder in "$PWD" "$HOME" "$layers"; do
    case $(realpath -m "$folder")/ in /etc/* | /usr/* | /var/*) echo "no layer: it would hide $folder" >&2; exit 1 ;; esac
  done
  mkdir -p "$layers"
  as_root=()
  [ "$(id -u)" = 0 ] || as_root=(sudo --preserve-env env "PATH=$PATH" "HOME=$HOME")
  exec "${as_root[@]}" unshare --mount "$0" --mount "$(id -u)" "$(id -g)" "$@"
fi

user=$2 group=$3 keep=""
shift 3
[ "$1" != --keep ] || { keep=1; shift; }

# A layer has its own copy of these files. When the host's have changed, it is made anew.
layer=$layers/$(cat /var/lib/dpkg/status /etc/passwd /etc/group | cksum | cut -d ' ' -f 1)
[ -d "$layer" ] || find "$layers" -mindepth 1 -delete
mkdir -p "$layer/scratch"
mount -t tmpfs weir-layer "$layer/scratch"

for name in bin boot etc lib lib64 sbin usr var; do
  if [ ! -d "/$name" ] || [ -L "/$name" ]; then continue; fi
  kept=$layer/$name scratch=$layer/scratch/$name
  install -d "$kept"/{files,work} "$scratch"/{files,work,merged}
  if [ -n "$keep" ]; then parts=lowerdir=/$name,upperdir=$kept/files,workdir=$kept/work
  else parts=lowerdir=$kept/files:/$name,upperdir=$scratch/files,workdir=$scratch/work
  fi
  mount -t overlay -o "$parts" weir-layer "$scratch/merged"
  # In a container, hosts and resolv.conf are mounts of their own.
  while read -r file; do
    if [[ $file = /$name/* && -f $file ]]; then mount --bind "$file" "$scratch/merged/${file#"/$name/"}"; fi
  done < <(findmnt --raw --noheadings --output TARGET)
  mount --move "$scratch/merged" "/$name"
done

export WEIR_LAYER=$layers
if [ -n "$keep" ] || [ "$user" = 0 ]; then exec "$@"; fi
exec setpriv --reuid "$user" --regid "$group" --init-groups env "USER=$(id -nu "$user")" "LOGNAME=$(id -nu "$user")" "$@"
