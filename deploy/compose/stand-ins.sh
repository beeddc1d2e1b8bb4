# shellcheck shell=bash
# For test.sh, which defines docker, $source, $work, $socket and $example: copies the examples to $work/source, and
# imports images made of this machine's files in place of those that it would pull.
# Weir is WEIR_BINARY and WEIR_WRITER_BINARY, or the ordinary build. Loki is WEIR_LOKI, or Weir's embedded store.
# shellcheck disable=SC2154

ordinary=$source/src/Node/bin/Release/net10.0/weir
binary=${WEIR_BINARY:-$ordinary}
copy=$work/source
file=$copy/deploy/compose/$example/compose.yaml

# add_libraries ROOT FILE…: those that the files link to.
add_libraries() {
  { ldd "${@:2}" 2> /dev/null || true; } | grep -oE '/[^ ]+ \(' | cut -d ' ' -f 1 | sort -u | xargs -r cp -L --parents -t "$1"
}

# add_build BINARY FOLDER
add_build() {
  mkdir -p "$2"
  cp -rL "$(dirname "$1")/." "$2"
  chmod -R a+rX "$2"
}

import_runtime() {
  local root=$work/runtime dotnet loaded
  install -d "$root"/{bin,etc,usr/share/dotnet}
  install -d -m 1777 "$root/tmp"
  cp "$(command -v busybox)" "$root/bin"
  "$root/bin/busybox" --install "$root/bin"
  printf 'root:x:0:0::/:/bin/sh\napp:x:1654:1654::/tmp:/bin/sh\n' > "$root/etc/passwd"
  dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
  tar -C "$dotnet" -c host shared | tar -C "$root/usr/share/dotnet" -x
  loaded=(/usr/bin/install /lib/"$(uname -m)"-linux-gnu/lib{ssl.so.3,systemd.so.0,z.so.1})
  cp -L --parents -t "$root" "${loaded[@]}"
  add_libraries "$root" "${loaded[@]}" "$binary" "$dotnet"/shared/*/*/libcoreclr.so "$(command -v prometheus)"
  tar -C "$root" -c . | docker import -c 'ENV PATH=/usr/bin:/bin' - local/runtime > /dev/null
}

# build_image NAME INSTRUCTION…: adds the folder $work/files to the runtime.
build_image() {
  printf '%s\n' 'FROM local/runtime' 'COPY . /' "${@:2}" > "$work/files/Dockerfile"
  docker build -q -t "$1" "$work/files" > /dev/null
  rm -r "$work/files"
  mkdir "$work/files"
}

find_image() { grep -o "$1:.*" "$file"; }

build_loki() {
  mkdir -p "$work/files/etc/loki"
  if [ -n "${WEIR_LOKI:-}" ]; then
    cp "$WEIR_LOKI" "$work/files/server"
    cat > "$work/files/etc/loki/local-config.yaml" << END
auth_enabled: false
analytics: {reporting_enabled: false}
common:
  instance_addr: 127.0.0.1
  path_prefix: /loki
  replication_factor: 1
  ring: {kvstore: {store: inmemory}}
  storage: {filesystem: {chunks_directory: /loki/chunks, rules_directory: /loki/rules}}
schema_config:
  configs: [{from: 2024-01-01, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: i_, period: 24h}}]
ruler: {alertmanager_url: "http://localhost:9093", evaluation_interval: 10s}
END
  else
    add_build "$binary" "$work/files/store"
    echo 'logging { }' > "$work/files/etc/loki/store.alloy"
    # Like the example's Loki, it takes pushes and queries without a token.
    cat > "$work/files/server" << END
#!/bin/sh
nc -l -l -p 3100 -e sh -c 'until wget -q -O /dev/null 127.0.0.1:12345/-/ready; do sleep 1; done; exec nc 127.0.0.1 12345' &
exec /store/weir run /etc/loki/store.alloy --store.enabled --storage.path=/loki/data --server.http.allowed-hosts=loki
END
  fi
  chmod 755 "$work/files/server"
  build_image "$(find_image grafana/loki)" 'RUN install -d -o 10001 /loki /loki/rules' 'USER 10001' 'ENTRYPOINT ["/server"]'
}

mkdir "$copy" "$work"/{files,log}
cp -r "$source"/{deploy,Dockerfile,.dockerignore} "$copy"
chmod -R a+rX "$copy"
echo "a line" > "$work/log/app.log"
sed -i "s|- /var/run/docker.sock:|- $socket:|; s|- /var/log:|- $work/log:|" "$file"
sed -i 's|^ARG SDK=.*|ARG SDK=local/sdk|; s|^ARG RUNTIME=.*|ARG RUNTIME=local/runtime|' "$copy/Dockerfile"
# Beside other tests, a start can take minutes.
sed -i 's|--timeout=8s --start-period=30s|--timeout=1m --start-period=5m|' "$copy/Dockerfile"
# shellcheck disable=SC2016 # for the script
printf '#!/bin/sh\ncp -a "/made$1" "$1"\n' > "$copy/deploy/package/publish.sh"

import_runtime
add_build "$binary" "$work/files/made/weir"
[ "$example" != fleet ] || add_build "${WEIR_WRITER_BINARY:-$ordinary}" "$work/files/made/weir-writer"
build_image local/sdk
sed -i "s|/var/run/docker.sock|$socket|" "$copy"/deploy/compose/{standalone/init.sh,settings.sh}
rm -f "$copy/deploy/compose/$example/.env"
if [ "$example" != standalone ]; then
  build_loki
  cp "$(command -v prometheus)" "$work/files/server"
  build_image "$(find_image prom/prometheus)" 'RUN install -d -o 65534 /prometheus' 'USER 65534' 'ENTRYPOINT ["/server"]'
  printf '#!/bin/sh\nexec sleep 3600\n' > "$work/files/run.sh"
  chmod 755 "$work/files/run.sh"
  build_image "$(find_image grafana/grafana)"
fi

# On a busy machine, the kernel would give all containers together the CPU time of one process.
shares=/sys/fs/cgroup/cpu/$(basename "$work")/cpu.shares
[ ! -w "$shares" ] || echo 6144 > "$shares"
