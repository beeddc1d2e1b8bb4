#!/bin/sh
# Generates a password for each tenant, and gives it to the writers and the gateway.
set -eu
cd "$(dirname "$0")"
# shellcheck source=/dev/null
. ../settings.sh

close_folder
umask 022
mkdir -p writer/passwords
touch gateway/htpasswd
for tenant in shop payroll search; do
  file=writer/passwords/$tenant
  # A password of the form TENANT-secret is public, so it is replaced.
  if [ ! -s "$file" ] || [ "$(cat "$file")" = "$tenant-secret" ]; then
    generate_secret > "$file"
    sed -i "/^$tenant:/d" gateway/htpasswd
  fi
  grep -q "^$tenant:" gateway/htpasswd || echo "$tenant:{PLAIN}$(cat "$file")" >> gateway/htpasswd
done
echo "The passwords of the tenants are in writer/passwords."
