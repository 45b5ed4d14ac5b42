#!/usr/bin/env bash
# Builds the RPM package from the Debian package and the static binary's archive. It has the files
# and maintainer scripts of the former, and the binary and licences of the latter.
#
#   build.sh INPUT OUTPUT
#
# INPUT is a directory that scripts/package has filled, for any architecture. The RPM is written to
# the directory OUTPUT.
set -euo pipefail
shopt -s inherit_errexit
umask 022

top=$(mktemp -d)
trap 'rm -rf "$top"' EXIT
mkdir "$top/SOURCES"
dpkg-deb --raw-extract "$1"/duckduckgoose_*.deb "$top/SOURCES/debian"
tar -xzf "$1"/duckduckgoose-*.tar.gz -C "$top/SOURCES" --one-top-level=archive --strip-components=1

version=$(dpkg-deb --field "$1"/duckduckgoose_*.deb Version)
cpu=$(basename "$1"/duckduckgoose-*.tar.gz .tar.gz)
cpu=${cpu##*-}
# Like the other files of scripts/package, the RPM has the same name for every commit of a version.
rpmbuild -bb --quiet --target "$cpu-linux" "$(dirname "${BASH_SOURCE[0]}")/duckduckgoose.spec" \
  --define "ddg_version $version" --define "_rpmfilename duckduckgoose-${version%%+*}-1.$cpu.rpm" \
  --define "_topdir $top" --define "_tmppath $top" --define "_dbpath $top" >/dev/null
mv "$top"/RPMS/*.rpm "$2"
