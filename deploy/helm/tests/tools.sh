# shellcheck shell=bash
# Sourced by the other scripts: the location of the test tools, and their installation.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/weir
tools=$cache/kubelet
export PATH=$cache/helm/bin:$tools/conda/bin:$tools/debian/usr/bin:$tools/debian/usr/sbin:$PATH:/usr/sbin:/sbin
export LD_LIBRARY_PATH=$tools/debian/usr/lib/$HOSTTYPE-linux-gnu:$tools/debian/lib/$HOSTTYPE-linux-gnu
export XTABLES_LIBDIR=$tools/debian/usr/lib/$HOSTTYPE-linux-gnu/xtables
export PYTHONPATH=$tools/debian/usr/lib/python3/dist-packages PYTHONDONTWRITEBYTECODE=1

# unpack FOLDER APT_ARGUMENT...: extracts Debian packages with their missing dependencies, without installing them.
unpack() {
  local folder=$tools/$1 package
  [ "$(cat "$folder.packages" 2> /dev/null)" != "$*" ] || return 0
  echo "unpacking Debian packages into $folder"
  rm -rf "$folder" "$folder.packages" "$tools/archives"
  mkdir -p "$folder" "$tools"/{archives,lists}/partial
  local apt=(apt-get -qq -o "Dir::Cache=$tools" -o "Dir::State::lists=$tools/lists" -o Debug::NoLocking=1 -o APT::Sandbox::User=root)
  "${apt[@]}" update
  "${apt[@]}" install --download-only --reinstall --no-install-recommends "${@:2}"
  for package in "$tools"/archives/*.deb; do dpkg -x "$package" "$folder"; done
  rm -r "$tools/archives"
  echo "$*" > "$folder.packages"
}

install_tools() {
  local conda=(micromamba create -y -q --override-channels -c conda-forge -p)
  [ -x "$cache/helm/bin/helm" ] || "${conda[@]}" "$cache/helm" kubernetes-helm=4.2.0
  [ -x "$tools/conda/bin/kubectl" ] || "${conda[@]}" "$tools/conda" kubernetes-{server,node,client}=1.34.3 etcd=3.4
  unpack debian containerd runc containernetworking-plugins buildah busybox-static python3-snappy python3-dnslib iptables
  mkdir -p "$tools"/debian/{,usr/}"lib/$HOSTTYPE-linux-gnu"
  # The package leaves these links to update-alternatives.
  for program in ip{,6}tables{,-save,-restore}; do ln -sf xtables-nft-multi "$tools/debian/usr/sbin/$program"; done
}
