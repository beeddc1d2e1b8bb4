#!/usr/bin/env bash
# Repackages a tarball of ../build.sh as an RPM in the same folder. Needs rpmbuild.
#   deploy/package/rpm/build.sh NAME-VERSION-linux-ARCH.tar.gz
set -euo pipefail
umask 022
here=$(cd "$(dirname "$0")" && pwd)
if [[ ! $(basename "${1:-}") =~ ^(weir|weir-writer)-([0-9.]+)-linux-(amd64|arm64)\.tar\.gz$ ]]; then
  echo "usage: deploy/package/rpm/build.sh NAME-VERSION-linux-ARCH.tar.gz" >&2
  exit 2
fi
name=${BASH_REMATCH[1]} version=${BASH_REMATCH[2]} arch=x86_64
[ "${BASH_REMATCH[3]}" = amd64 ] || arch=aarch64

work=$(mktemp -d /tmp/weir-rpm.XXXXXX) # rpmbuild does not support spaces in paths
trap 'rm -rf "$work"' EXIT
tree=$work/tree
mkdir "$tree"
tar -C "$tree" -xzf "$1"
SOURCE_DATE_EPOCH=$(stat -c %Y "$tree/usr/lib/$name/weir")
export SOURCE_DATE_EPOCH

# The tarball has Debian's layout.
mv "$tree/lib/systemd" "$tree/usr/lib"
rm -r "${tree:?}/lib" "$tree/usr/share/lintian" "$tree/usr/share/doc/$name/changelog.Debian.gz"
if [ -d "$tree/usr/share/zsh" ]; then mv "$tree"/usr/share/zsh/{vendor-completions,site-functions}; fi
# SELinux labels /usr/lib as lib_t, and a service started from there stays in init_t, which cannot connect to Loki.
# /usr/libexec is bin_t. The former path remains as a link: the drop-ins of `weir takeover` name it.
install -d "$tree/usr/libexec"
mv "$tree/usr/lib/$name" "$tree/usr/libexec"
install -d "$tree/usr/lib/$name"
ln -s "../../libexec/$name/weir" "$tree/usr/lib/$name/weir"
if [ "$name" = weir ]; then ln -sf ../libexec/weir/weir "$tree/usr/bin/weir"; fi
# RPM finds the dependencies of executable files only.
find "$tree/usr/libexec/$name" -name '*.so' -exec chmod 755 {} +
# The manual page and shell completions. A cross-compiled build has none.
find "$tree/usr/share" \( -name doc -o -path "$tree/usr/share/weir" \) -prune -o -type f -printf '/usr/share/%P\n' > "$work/shell-files"

rpmbuild -bb --quiet --target "$arch-linux" "$here/$name.spec" --define "_sourcedir $here" --define "_topdir $work" \
  --define "weir_date $(LC_ALL=C date -u -d "@$SOURCE_DATE_EPOCH" '+%a %b %d %Y')" \
  --define "weir_version $version" --define "weir_tree $tree" --define "weir_shell_files $work/shell-files"
mv "$work/RPMS/$arch"/*.rpm "$(dirname "$1")"
