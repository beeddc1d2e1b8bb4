# build.sh in this folder defines the weir_* macros.
%{load:%{_sourcedir}/macros}
Name: weir-writer
Version: %{weir_version}
Release: 1
Summary: Lets Weir be a writer of a fleet
# The project has not chosen a licence yet.
License: NOASSERTION
Group: System/Monitoring
Packager: The Weir developers
Requires: weir >= %{version}-%{release}

%description
Writers receive the logs and metrics of many hosts, hold the credentials of
the endpoints, and push. This build of Weir includes their cluster. The binary
of the package weir hands over to it on a node that is a writer.

%install
cp -a "%{weir_tree}/." "%{buildroot}"

%post
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  if [ "$1" -ge 1 ]; then systemctl try-restart weir.service || :; fi
fi

%files
/usr/lib/weir-writer
/usr/libexec/weir-writer
/usr/lib/systemd/system/weir.service.d
%doc /usr/share/doc/weir-writer

%changelog
* %{weir_date} %{packager} - %{version}-%{release}
- See changelog.gz.
