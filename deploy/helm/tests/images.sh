#!/usr/bin/env bash
# images.sh FOLDER: builds the Dockerfile without a registry, and saves the images in FOLDER. Needs root.
# The base images are made from Debian packages. The .NET SDK and the NuGet settings are those of this machine.
# With WEIR_BUILD (see ../test.sh), a script that copies the binaries replaces publish.sh. WEIR_OLD adds an image of that binary.
set -euo pipefail
[ $$ = 1 ] || exec unshare --mount --pid --fork --kill-child --mount-proc "$0" "$@"
context=$(cd "$(dirname "$0")/../../.." && pwd)
dockerfile=$context/Dockerfile
# shellcheck source=deploy/helm/tests/tools.sh
. "$context/deploy/helm/tests/tools.sh"
output=$(realpath -m "$1")
dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
work=$output/work
rm -rf "$work" "$output"/*.tar
mkdir -p "$work"

install_tools
runtime=(-o Dir::State::status=/dev/null bash dash coreutils libstdc++6 libssl3 zlib1g libsystemd0)
unpack runtime "${runtime[@]}"
[ -n "${WEIR_BUILD:-}" ] || unpack sdk "${runtime[@]}" dpkg findutils grep sed gcc libc6-dev zlib1g-dev libicu72

# Buildah's child processes do not inherit LD_LIBRARY_PATH.
libraries=/usr/lib/$HOSTTYPE-linux-gnu
mount -t overlay -o "lowerdir=$libraries:$LD_LIBRARY_PATH" libraries "$libraries"
# Buildah writes to these folders, whatever its --root is.
for folder in /var/lib /var/tmp; do mount -t tmpfs scratch "$folder"; done
mkdir /var/tmp/{etc,overlay}
mount -t overlay -o lowerdir=/etc,upperdir=/var/tmp/etc,workdir=/var/tmp/overlay etc /etc
trap 'umount -R "$work"; rm -rf "$work"' EXIT
mount --bind "$work" "$work"
echo '{"default": [{"type": "insecureAcceptAnything"}]}' > "$work/policy.json"
policy=(--signature-policy "$work/policy.json")
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver overlay "$@"; }
build() { buildah build "${policy[@]}" --isolation chroot --format docker --pull-never --ulimit "nofile=$(ulimit -Hn)" "$@"; }
save() { buildah push -q "${policy[@]}" "$1" "docker-archive:$output/$1.tar:docker.io/library/$1:test"; }

# base NAME FOLDER INSTRUCTION...
base() {
  printf '%s\n' 'FROM scratch' 'COPY . /' 'ENV PATH=/usr/local/bin:/usr/bin:/bin:/usr/share/dotnet' "${@:3}" > "$work/Dockerfile"
  build -q -t "$1" -f "$work/Dockerfile" -v "$dotnet:/dotnet:ro" "$2"
}

install -D "$tools/debian/bin/busybox" "$work/busybox/bin/busybox"
install "$context/deploy/helm/tests/reloader.sh" "$work/busybox/bin/reloader"
applets='RUN ["/bin/busybox", "--install", "-s", "/bin"]'
base busybox "$work/busybox" "$applets" 'CMD ["sleep", "inf"]'
base reloader "$work/busybox" "$applets" 'ENTRYPOINT ["reloader"]'
save busybox
save reloader

# Without /etc/passwd, NuGet hangs.
setup=('RUN mkdir -m 1777 -p /tmp && echo root:x:0:0::/root:/bin/sh > /etc/passwd')
if [ -n "${WEIR_BUILD:-}" ]; then
  # The output of `dotnet build` needs the .NET runtime, even after tests/precompile.sh.
  if [ -e "$WEIR_BUILD/weir.dll" ] || [ ! -e "${WEIR_WRITER_BUILD:-}/libcoreclr.so" ]; then
    setup+=('RUN mkdir /usr/share/dotnet && cp -r /dotnet/host /dotnet/shared /usr/share/dotnet')
  fi
  install -D -m 644 "$context/deploy/package/copyright" "$work/context/deploy/package/copyright"
  context=$work/context
  # shellcheck disable=SC2016 # the generated script expands it
  printf '#!/bin/sh\ncp -r "/prebuilt$1" "$1" && chmod -R a+rX "$1"\n' > "$context/deploy/package/publish.sh"
  chmod +x "$context/deploy/package/publish.sh"
  options=(--build-arg SDK=runtime -v "$(realpath "$WEIR_BUILD"):/prebuilt/weir:ro"
    -v "$(realpath "${WEIR_WRITER_BUILD:-$WEIR_BUILD}"):/prebuilt/weir-writer:ro")
else
  base sdk "$tools/sdk" "${setup[@]}" 'ENV HOME=/root NUGET_CERT_REVOCATION_MODE=offline DOTNET_GENERATE_ASPNET_CERTIFICATE=false'
  mkdir -p "$HOME/.nuget"
  options=(--build-arg SDK=sdk -v "$dotnet:/usr/share/dotnet:ro" -v "$HOME/.nuget:/root/.nuget"
    -v /etc/ssl/certs/ca-certificates.crt:/usr/lib/ssl/cert.pem:ro)
fi
base runtime "$tools/runtime" "${setup[@]}"

for target in weir alloy writer; do
  build --layers --build-arg RUNTIME=runtime "${options[@]}" --target "$target" -t "built-$target" -f "$dockerfile" "$context"
  save "built-$target"
done

if [ -n "${WEIR_OLD:-}" ]; then
  cat > "$work/Dockerfile" << 'END'
FROM runtime
RUN mkdir -p /usr/share/dotnet && cp -rn /dotnet/host /dotnet/shared /usr/share/dotnet
COPY --chmod=755 . /usr/lib/weir
ENV PATH=$PATH:/usr/lib/weir
USER 1654:1654
ENTRYPOINT ["/usr/lib/weir/weir"]
END
  build -q -t released-weir -f "$work/Dockerfile" -v "$dotnet:/dotnet:ro" "$(dirname "$WEIR_OLD")"
  save released-weir
fi
