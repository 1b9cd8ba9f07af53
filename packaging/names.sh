# What the scripts that write a release share: its names and settings. They set `packaging` to this folder before they read this file.

release_constant() { sed -n "s/.* let $1 = \"\(.*\)\"/\1/p" "$packaging/../Sources/Records/Release.swift"; }

release=$(release_constant productVersion)
version=$release
# The time of the commit orders the builds between two releases. dpkg and rpm sort a tilde before the end of a version.
if ! git -C "$packaging" describe --tags --exact-match --match "v$release" > /dev/null 2>&1; then
  version=$release$(TZ=UTC git -C "$packaging" log -1 --date=format-local:%Y%m%d.%H%M%S --format=~%cd 2> /dev/null || true)
fi
version=${PACKAGE_VERSION:-$version}
# For Helm and the image's tag. Both forbid the tilde, and Helm forbids a time such as .093000, a number with a leading zero.
semantic_version=$(echo "$version" | sed 's/~\([0-9]*\)\./-\1-/')
architecture=$(dpkg --print-architecture)

name=proconsul_${version}_$architecture
image=${IMAGE_NAME:-proconsul}:$semantic_version

maintainer="${DEBFULLNAME:-The Proconsul maintainers} <${DEBEMAIL:-maintainers@proconsul.example}>"
summary='service discovery, configuration and service mesh'
description='One binary that speaks the HTTP API, the DNS names, the command line and the
configuration files of Consul.'
level=${GZIP_LEVEL:-9}

umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
