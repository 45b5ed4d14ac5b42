# build.sh defines ddg_version, and unpacks the Debian package and the static binary's archive here.
%global debian %{_sourcedir}/debian
%global archive %{_sourcedir}/archive

# The binary is already stripped, and it can be for another architecture.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# Every supported system can read these formats, whatever the build machine's defaults are.
%global _binary_filedigest_algorithm 8
%global _binary_payload w6.xzdio
# The manual tells users to copy the examples, so they must be installed even with --excludedocs.
%global __docdir_path /usr/share/man

Name: duckduckgoose
Version: %{ddg_version}
Release: 1
Summary: Leader election and automatic failover for Linux
# DuckDuckGoose itself, and the libraries that are linked into the binary.
License: Apache-2.0 AND BSD-3-Clause AND BSL-1.0 AND LGPL-2.1-or-later AND MIT AND GPL-3.0-or-later WITH GCC-exception-3.1
Group: System Environment/Daemons
Packager: DuckDuckGoose maintainers
AutoReqProv: no
# The node's unit needs LoadCredential=. This is not Requires, because the binary needs no systemd.
Conflicts: systemd < 247

%description
%(sed -n 's/^ \.$//p; s/^ //p' %{debian}/DEBIAN/control)

%install
cp -a %{debian}/etc %{debian}/usr %{buildroot}
cd %{buildroot}/usr
install %{archive}/duckduckgoose bin
install -D -m 644 -t share/licenses/duckduckgoose %{archive}/LICENSE %{archive}/licences/*
rm share/doc/duckduckgoose/changelog.gz share/doc/duckduckgoose/copyright
mv share/zsh/vendor-completions share/zsh/site-functions

# Each scriptlet translates its argument into those of dpkg, then runs the Debian package's script.
# The argument is the number of versions that will be installed afterwards. During an upgrade, rpm
# runs the old version's preun and postun after the new version's post, so they must stop nothing.
%post
mkdir -p /etc/duckduckgoose/names.d
if [ "$1" -gt 1 ]; then set -- configure previous; else set -- configure; fi
%include %{debian}/DEBIAN/postinst

%preun
if [ "$1" -eq 0 ]; then set -- remove; else set -- upgrade; fi
%include %{debian}/DEBIAN/prerm

%postun
if [ "$1" -eq 0 ]; then set -- remove; else set -- upgrade; fi
%include %{debian}/DEBIAN/postrm

%files
# As ghosts, these keep their owner and mode during an upgrade, as they do with dpkg.
%ghost %dir %verify(not mode user group) /etc/duckduckgoose
%ghost %dir %verify(not mode user group) /etc/duckduckgoose/names.d
%dir /etc/needrestart
%dir /etc/needrestart/conf.d
%config(noreplace) /etc/needrestart/conf.d/duckduckgoose.conf
/usr/bin/duckduckgoose
/usr/lib/systemd/system/*
/usr/lib/systemd/system-generators/*
/usr/share/bash-completion/completions/*
%dir /usr/share/doc/duckduckgoose
%doc /usr/share/doc/duckduckgoose/*.md
%doc /usr/share/doc/duckduckgoose/docs
/usr/share/doc/duckduckgoose/examples
/usr/share/duckduckgoose
/usr/share/fish/vendor_completions.d/*
%license /usr/share/licenses/duckduckgoose
/usr/share/man/man1/*
/usr/share/zsh/site-functions/*
