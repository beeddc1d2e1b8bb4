# build.sh in this folder defines the weir_* macros.
%{load:%{_sourcedir}/macros}
Name: weir
Version: %{weir_version}
Release: 1
Summary: Collects logs and metrics of a host for Loki and Prometheus
# The project has not chosen a licence yet.
License: NOASSERTION
Group: System/Monitoring
Packager: The Weir developers
# .NET loads OpenSSL at run time, so the dependency generator does not see it.
Requires: (libssl.so.3()(64bit) or libssl.so.1.1()(64bit))
Requires(pre): /usr/sbin/useradd, /usr/sbin/usermod
# Earlier writers are in /usr/lib, where this binary does not look for them.
Conflicts: weir-writer < %{version}
Recommends: ca-certificates, tzdata

%description
Weir reads the journal, containers, files, syslog and the host's metrics,
runs the configuration files of Grafana Alloy and Promtail unchanged, and
writes data to disk before it sends it, so that stored data survives a crash
or an endpoint outage.

%install
cp -a "%{weir_tree}/." "%{buildroot}"
install -d "%{buildroot}/var/lib/weir"

%pre
getent passwd weir > /dev/null \
  || useradd --system --user-group --home-dir /var/lib/weir --no-create-home --shell /sbin/nologin weir || exit
if [ "$1" -eq 1 ]; then
  for group in adm systemd-journal docker; do
    if getent group "$group" > /dev/null; then usermod --append --groups "$group" weir; fi
  done
fi

# Only a first installation gets the default configuration: a newer one could change the labels of a running host.
%post
if [ "$1" -eq 1 ] && [ ! -e /etc/weir/config.alloy ] && [ ! -L /etc/weir/config.alloy ]; then
  (umask 022 && cat /usr/share/weir/config.alloy > /etc/weir/config.alloy)
fi
# After move-storage it is a link, which RPM itself would replace with a folder while the disk is missing.
if [ ! -L /var/lib/weir ]; then install -d -m 0700 -o weir -g weir /var/lib/weir; fi

# As usual for RPM, the first installation does not start the service.
# An upgrade restarts it at the end of the transaction, when weir-writer has been replaced too.
%posttrans
if [ -d /run/systemd/system ]; then
  # Adds the links that an earlier version of the socket did not have.
  if [ "$(systemctl is-enabled weir.socket 2> /dev/null)" = enabled ]; then systemctl --quiet enable weir.socket || :; fi
  systemctl daemon-reload || :
  touch /run/weir-upgrade # see restart-takeover
  systemctl try-restart weir.service || :
  rm -f /run/weir-upgrade
  for taken in /etc/systemd/system/*.service.d/weir.conf; do
    if [ -e "$taken" ]; then systemctl try-restart "$(basename "$(dirname "$taken")" .d)" || :; fi
  done
fi

%preun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
  for taken in /etc/systemd/system/*.service.d/weir.conf; do
    if [ -e "$taken" ]; then weir giveback --force "$(basename "$(dirname "$taken")" .service.d)" || :; fi
  done
  systemctl disable --now weir.socket weir.service || :
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%files -f %{weir_shell_files}
/usr/bin/weir
/usr/lib/weir
/usr/libexec/weir
/usr/share/weir
/usr/lib/systemd/system/weir.service
/usr/lib/systemd/system/weir.socket
%doc /usr/share/doc/weir
%dir /etc/weir
%ghost %config(noreplace) %attr(0644, root, root) /etc/weir/config.alloy
%config(noreplace) %attr(0600, root, root) /etc/weir/environment
%ghost %dir %attr(0700, weir, weir) /var/lib/weir

%changelog
* %{weir_date} %{packager} - %{version}-%{release}
- See changelog.gz.
