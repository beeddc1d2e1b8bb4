#!/usr/bin/env bash
# Builds weir_VERSION-1_ARCH.deb and weir-VERSION-linux-ARCH.tar.gz: one tree with all that it needs, .NET included.
# Likewise weir-writer, which the writers of a fleet need beside it. A portable weir can be a writer by itself.
#   deploy/package/build.sh [--output DIR] [--portable|--quick] [amd64|arm64]      for these two, see publish.sh
# For tests, WEIR_BUILD and WEIR_WRITER_BUILD name existing builds to pack instead, as uncompressed debs only.
# The same commit gives the same bytes: rebuild.sh checks it. Needs the .NET SDK, binutils and dpkg-deb.
set -euo pipefail
umask 022 # the top folder of the tarball has its mode, whoever builds
here=$(cd "$(dirname "$0")" && pwd)
source=$(cd "$here/../.." && pwd)

output=$source/artifacts
if [ "${1:-}" = --output ]; then output=$(realpath -m "$2"); shift 2; fi
build=()
if [[ ${1:-} = --portable || ${1:-} = --quick ]]; then build=("$1"); shift; fi
host=$(dpkg --print-architecture)
arch=${1:-$host}

version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$source/Directory.Build.props")
maintainer=$(sed -n 's/^Maintainer: //p' "$here/control")
SOURCE_DATE_EPOCH=$(git -C "$source" log -1 --format=%ct 2>/dev/null || stat -c %Y "$source/Directory.Build.props")
export SOURCE_DATE_EPOCH

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$output"
compression=xz
[ -z "${WEIR_BUILD:-}" ] || compression=none

# pack NAME DIR LIBRARIES: makes the tarball and the package of $work/NAME. DIR has its control file and its scripts.
pack() {
  local name=$1 files=$2 libraries=$3 root=$work/$1 size script
  local documents=$root/usr/share/doc/$name
  install -D -m 644 "$here/copyright" "$documents/copyright"
  gzip -9n < "$source/CHANGELOG.md" > "$documents/changelog.gz"
  printf '%s (%s-1) unstable; urgency=medium\n\n  * See changelog.gz.\n\n -- %s  %s\n' "$name" "$version" "$maintainer" \
    "$(date -u -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n > "$documents/changelog.Debian.gz"
  install -D -m 644 "$files/lintian-overrides" "$root/usr/share/lintian/overrides/$name"

  if [[ $arch = "$host" && -z ${WEIR_BUILD:-} ]]; then strip --strip-unneeded "$root/usr/lib/$name"/lib{e_sqlite3,rdkafka}.so; fi
  chmod -R u=rwX,go=rX "$root/usr" "$root/lib"
  find "$root/usr/lib/$name" -type f ! -name weir -exec chmod 644 {} +
  find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +

  if [ -z "${WEIR_BUILD:-}" ]; then
    tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -C "$root" -cf - . \
      | gzip -9n > "$output/$name-$version-linux-$arch.tar.gz"
  fi

  # postinst creates the configuration, so that an upgrade neither replaces it nor asks about it.
  rm -f "$root/etc/weir/config.alloy"

  # In KiB, and 1 for a folder or a link: what `du` says depends on the file system that builds.
  size=$(find "$root" -printf '%y %s\n' | awk '{ size += $1 == "f" ? int(($2 + 1023) / 1024) : 1 } END { print size }')
  install -d "$root/DEBIAN"
  sed -e "s/@LIBRARIES@/$libraries/" -e "s/@VERSION@/$version-1/" -e "s/@ARCH@/$arch/" -e "s/@SIZE@/$size/" \
    "$files/control" > "$root/DEBIAN/control"
  if [ -d "$root/etc" ]; then find "$root/etc" -type f -printf '/etc/%P\n' | LC_ALL=C sort > "$root/DEBIAN/conffiles"; fi
  for script in postinst prerm postrm; do
    if [ -e "$files/$script" ]; then install -m 755 "$files/$script" "$root/DEBIAN"; fi
  done
  find "$root/DEBIAN" "$root" -maxdepth 0 -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group "-Z$compression" --build "$root" "$output/${name}_${version}-1_$arch.deb" > /dev/null
  (cd "$output" && ls -l "$name"[-_]"$version"-*"$arch".*)
}

# publish EXISTING DIR ARGUMENT…: copies an existing build, or makes one.
publish() {
  if [ -n "$1" ]; then mkdir -p "$2" && cp -r "$1/." "$2"; else "$here/publish.sh" "${@:2}"; fi
}

root=$work/weir
publish "${WEIR_BUILD:-}" "$root/usr/lib/weir" "${build[@]}" "$arch"

weir=$root/usr/lib/weir/weir
install -d "$root/usr/bin" "$root/usr/share/man/man1" "$root/usr/share/doc/weir" "$root/lib/systemd/system"
ln -s ../lib/weir/weir "$root/usr/bin/weir"
if [ "$arch" = "$host" ]; then
  install -d "$root/usr/share/bash-completion/completions" "$root/usr/share/zsh/vendor-completions" \
    "$root/usr/share/fish/vendor_completions.d"
  "$weir" manual | gzip -9n > "$root/usr/share/man/man1/weir.1.gz"
  "$weir" completion bash > "$root/usr/share/bash-completion/completions/weir"
  "$weir" completion zsh > "$root/usr/share/zsh/vendor-completions/_weir"
  "$weir" completion fish > "$root/usr/share/fish/vendor_completions.d/weir.fish"
fi
install -m 644 "$source"/deploy/systemd/weir.{service,socket} "$root/lib/systemd/system"
install -D -m 644 -t "$root/usr/share/weir/systemd" "$source"/deploy/systemd/opt-in/*.conf
install -m 755 "$here/move-storage" "$here/restart-takeover" "$root/usr/share/weir"
cp -r "$source/docs/reference" "$root/usr/share/doc/weir/reference"
rm "$root/usr/share/doc/weir/reference/generate.sh" # it needs the source tree
install -d "$root/etc/weir"
install -m 644 "$here/config.alloy" "$root/etc/weir/config.alloy"
install -m 644 "$here/config.alloy" "$root/usr/share/weir/config.alloy"
# A conffile: after any change to it, dpkg asks everybody who has edited their copy.
install -m 600 "$here/environment" "$root/etc/weir/environment"

of_portable="libc6 (>= 2.34), libgcc-s1, libstdc++6"
if [ -e "$root/usr/lib/weir/weir.dll" ]; then
  sed -i '/^MemoryDenyWriteExecute/d' "$root/lib/systemd/system/weir.service" # it compiles while it runs
  pack weir "$here" "$of_portable"
  exit
fi
pack weir "$here" "libc6 (>= 2.34)"

publish "${WEIR_WRITER_BUILD:-}" "$work/weir-writer/usr/lib/weir-writer" --portable "$arch"
install -D -m 644 "$source/deploy/systemd/writer.conf" "$work/weir-writer/lib/systemd/system/weir.service.d/writer.conf"
pack weir-writer "$here/writer" "$of_portable"
